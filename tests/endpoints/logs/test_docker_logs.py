# SPDX-License-Identifier: Apache-2.0
"""The logs of a real Docker engine."""

import pathlib
import shutil
import sys
import tarfile
import tempfile

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from flow_support import lines, until

sys.path.append(str(pathlib.Path(__file__).parents[2] / "containers"))

import engine

pytestmark = pytest.mark.slow


@pytest.fixture
def dockerd(tmp_path):
    if reason := engine.why_not():
        pytest.skip(reason)
    with tarfile.open(tmp_path / "image.tar", "w", dereference=True) as image:
        image.add(shutil.which("busybox"), "busybox")
    with tempfile.TemporaryDirectory(dir="/var/tmp") as folder, engine.Engine(pathlib.Path(folder)) as own:
        own.run("docker", "import", tmp_path / "image.tar", "shop/app:1", check=True)
        yield own


def test_containers_are_named_and_selected(dockerd, tmp_path):
    def run(name, script, *flags):
        dockerd.run(
            "docker",
            "run",
            "--network=none",
            f"--name={name}",
            *flags,
            "shop/app:1",
            "/busybox",
            "sh",
            "-c",
            script,
            check=True,
        )

    def read(options):
        return json_lines(run_copy(tmp_path, f"{url}&{options}", "-", "--peek").stdout)

    url = f"file:{dockerd.kept}/docker/containers/*/*-json.log?format=docker"
    run("web", "echo hello", "--label=tier=front", "--label=logs", "--env=PASSWORD=hidden")
    run("db", "echo ready", "--label=tier=back")
    [record] = read("container=w*")
    listed = dockerd.run("docker", "ps", "-aq", "--filter=name=web", capture_output=True, text=True).stdout
    del record["time"]
    assert record == {
        "stream": "stdout",
        "message": "hello",
        "container": "web",
        "container_id": listed.strip(),
        "image": "shop/app:1",
        "labels": {"tier": "front", "logs": ""},
    }
    for options, wanted in {
        "image=shop/app": "db web",
        "image=shop/app:2": "",
        "label=tier=back": "db",
        "label=tier,logs": "web",
        "label=!logs": "db",
    }.items():
        assert sorted(each["container"] for each in read(options)) == wanted.split()

    with copying(tmp_path, f"{url}&follow=yes&container=job", "file:out"):
        run("job", "trap 'echo last; exit' TERM; echo first; /busybox sleep 600 & wait", "--rm", "--detach")
        until(lambda: lines(tmp_path / "out"), "the new container is found")
        dockerd.run("docker", "stop", "job", check=True)
        until(lambda: len(lines(tmp_path / "out")) == 2, "the last line of the removed container is read")
    assert [each["container"] for each in json_lines((tmp_path / "out").read_bytes())] == ["job", "job"]
