# SPDX-License-Identifier: Apache-2.0
"""`make install` and the relocatable archive give a program that needs no file of the checkout."""

import json
import os
import pathlib
import shutil
import subprocess

import httpx
import pytest
from deb_package import BINARY, ENVIRONMENT, ROOT
from installed_manual import check_links
from readme_examples import check_readme

FREE_PORTS = [f"--{transport}-listen=127.0.0.1:0" for transport in ("http", "grpc", "rpc")]


def run(*command, cwd=None, umask=-1, **variables):
    done = subprocess.run(
        command, capture_output=True, text=True, cwd=cwd, umask=umask, env=ENVIRONMENT | variables, timeout=600
    )
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def files_in(folder):
    return {str(path.relative_to(folder)) for path in folder.rglob("*") if path.is_file()}


def check_first_request(command, cwd):
    with subprocess.Popen(
        [*command, *FREE_PORTS], stdout=subprocess.PIPE, text=True, cwd=cwd, env=ENVIRONMENT
    ) as server:
        try:
            url = next(line for line in server.stdout if " is ready at " in line).split(" is ready at ")[1].split()[0]
            with httpx.Client(base_url=url, trust_env=False, timeout=30) as client:
                assert (
                    client.post(
                        "/handle", json={"action": "log", "ack": "stored", "log": {"name": "event", "data": "hello"}}
                    ).status_code
                    == 202
                )
                assert "<title>FlexiConnect</title>" in client.get("/").text
            assert pathlib.Path(f"/proc/{server.pid}/comm").read_text() == "flexiconnect\n"
        finally:
            server.terminate()
    assert server.returncode == 0


def test_install_and_uninstall(tmp_path):
    prefix = tmp_path / "stage/opt/my tools"
    (prefix / "bin").mkdir(parents=True)
    (prefix / "bin/other").touch()
    for _ in range(2):  # the second replaces the first
        run(ROOT / "tools/install", BINARY.parent, "/opt/my tools", DESTDIR=str(tmp_path / "stage"))
    assert files_in(prefix) >= {
        "share/man/man1/flexiconnect.1.gz",
        "share/bash-completion/completions/flexiconnect",
        "share/doc/flexiconnect/docs/guides/copy.md",
        "share/doc/flexiconnect/LICENSE.passwords",
        "share/flexiconnect/schemas/openapi.yaml",
    }
    check_links(prefix / "share/doc/flexiconnect")
    check_first_request([prefix / "bin/flexiconnect"], tmp_path)
    check_readme(prefix / "bin/flexiconnect")
    run(ROOT / "tools/install", "--remove", "/opt/my tools", DESTDIR=str(tmp_path / "stage"))
    assert files_in(tmp_path / "stage") == {"opt/my tools/bin/other"}


def test_the_program_uses_its_own_runtime_libraries_and_never_the_working_directory(tmp_path):
    run(ROOT / "tools/install", BINARY.parent, tmp_path)
    program = tmp_path / "bin/flexiconnect"
    loaded = run("ldd", program)
    for name in ("libstdc++.so.6", "libgcc_s.so.1"):
        assert f"{name} => {tmp_path}/bin/../lib/flexiconnect/{name} " in loaded
    for each in (program, BINARY):
        assert "runpath: [$ORIGIN/../lib/flexiconnect]" in run("readelf", "--dynamic", each)


def test_what_a_recipe_leaves_in_the_clone_is_not_installed(tmp_path):
    script = tmp_path / "install.cmake"
    script.write_text(
        (BINARY.parent / "cmake_install.cmake").read_text().replace(f'"{ROOT}/examples"', f'"{tmp_path}/examples"')
    )
    examples = shutil.copytree(ROOT / "examples", tmp_path / "examples")
    for name in ("github.secret", "events.jsonl", "added.md"):
        (examples / "webhook-relay" / name).touch()
    run("cmake", "-DCOMPONENT=local", f"-DCMAKE_INSTALL_PREFIX={tmp_path}/local", "-P", script)
    installed = tmp_path / "local/share/doc/flexiconnect/examples"
    assert files_in(installed / "webhook-relay") == {"README.md", "flexiconnect.toml", "added.md"}
    assert files_in(installed / "csv-to-table") == {"README.md", "customers.csv"}


def test_a_strict_umask_does_not_hide_the_installation_from_other_users(tmp_path):
    prefix = tmp_path / "local"
    run(ROOT / "tools/install", BINARY.parent, prefix, umask=0o077)
    assert {path.stat().st_mode & 0o777 for path in (prefix, *prefix.rglob("*"))} == {0o755, 0o644}


@pytest.mark.extended
def test_the_archive_runs_in_a_root_without_libraries(tmp_path):
    if os.geteuid() != 0:
        pytest.skip("chroot needs root")
    root = tmp_path / "root"
    for folder in ("bin", "opt", "tmp"):
        (root / folder).mkdir(parents=True)
    for name in ("sh", "readlink"):
        shutil.copy("/bin/busybox", root / "bin" / name)
    run(ROOT / "tools/archive", BINARY.parent, tmp_path, umask=0o077)
    [archive] = tmp_path.glob("flexiconnect-*.tar.gz")
    run("tar", "-xzf", archive, "--strip-components=1", "-C", root / "opt")
    assert {path.stat().st_mode & 0o777 for path in (root / "opt").rglob("*")} == {0o755, 0o644}
    (root / "bin/flexiconnect").symlink_to("/opt/bin/flexiconnect")
    assert files_in(root / "opt") >= {
        "lib/librdkafka.so.1",
        "lib/libpq.so.5",
        "lib/libmosquitto.so.1",
        "share/doc/flexiconnect/licences/librdkafka1",
    }
    assert "Chart.js" in (root / "opt/share/doc/flexiconnect/licences/libjs-chart.js").read_text()
    check_links(root / "opt/share/doc/flexiconnect")

    check_readme(root / "opt/bin/flexiconnect")
    program = ["chroot", root, "/bin/flexiconnect"]
    check_first_request(program, tmp_path)
    (root / "people.csv").write_bytes("id,name\n1,Müller €\n".encode("cp1252"))
    run(*program, "copy", "people.csv?charset=windows-1252", "people.jsonl")
    assert json.loads((root / "people.jsonl").read_text()) == {"id": "1", "name": "Müller €"}
    (root / "empty.jsonl").touch()
    run(*program, "copy", "empty.jsonl", "unused.parquet")  # loads DuckDB, whose further work needs /proc
    run(root / "opt/bin/flexiconnect", "copy", root / "people.jsonl", "people.parquet", cwd=tmp_path)
    assert (
        run(root / "opt/bin/flexiconnect", "copy", "people.parquet", "-", cwd=tmp_path)
        == (root / "people.jsonl").read_text()
    )
    (root / "flexiconnect.toml").write_text(
        '[actions.a]\nto = ["kafka://127.0.0.1:1/a", "mqtt://127.0.0.1:1/a", "postgres://127.0.0.1:1/a/b"]\n'
    )
    run(*program, "check-config")

    shutil.copy(root / "opt/bin/flexiconnect", tmp_path / "copied")
    for launcher, advice in (
        (tmp_path / "copied", "instead of copying"),
        ((root / "opt").rename(root / "a:b") / "bin/flexiconnect", "without a colon"),
    ):
        refused = subprocess.run([launcher, "version"], capture_output=True, text=True, timeout=60)
        assert (refused.returncode, advice in refused.stderr) == (1, True), refused.stderr
