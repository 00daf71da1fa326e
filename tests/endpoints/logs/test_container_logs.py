# SPDX-License-Identifier: Apache-2.0
"""The file formats docker and cri."""

import json
import pathlib
import random
import re
import sys

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import json_lines, run_copy
from flow_support import append, serve, until  # noqa: F401

sys.path.append(str(pathlib.Path(__file__).parents[2] / "cluster"))

from cluster_support import cluster  # noqa: F401

TIME = "2026-04-03T15:30:00.123456789Z"
MANUAL = pathlib.Path(__file__).resolve().parents[3] / "docs/connectors/log.md"


def docker(text, stream="stdout", last=True):
    return json.dumps({"log": text + "\n" * last, "stream": stream, "time": TIME})


def cri(text, stream="stdout", last=True):
    return f"{TIME} {stream} {'F' if last else 'P'} {text}"


@pytest.mark.parametrize("journal", ["embedded", "shared"])
def test_the_example_of_the_manual(request, serve, tmp_path, journal):
    example = re.search(r"## Container logs.*?```toml\n(.*?)```", MANUAL.read_text(), re.S)[1]
    assert len(example.splitlines()) <= 10
    files = {
        docker: tmp_path / "var/lib/docker/containers/1/1-json.log",
        cri: tmp_path / "var/log/pods/shop_web-1_uid/app/0.log",
    }
    for line, file in files.items():
        file.parent.mkdir(parents=True)
        append(
            file,
            [
                line("plain"),
                " ",
                line('{"msg":"jo', last=False),
                line("level=warn msg=slow stream=7", "stderr"),
                line('ined","level":"error","n":1}'),
            ],
        )
    (files[docker].parent / "config.v2.json").write_text('{"Name":"/app"}')
    example = example.replace("/var/", f"{tmp_path}/var/")
    server = serve(example) if journal == "embedded" else request.getfixturevalue("cluster").add(example).start()
    until(lambda: len(server.get("/logs")) >= 6, "all are stored")
    assert server.get("/dlq") == []
    entries = sorted(server.get("/logs"), key=lambda entry: entry["data"])
    owners = [
        {name: entry["fields"].pop(name, None) for name in ("container", "namespace", "pod", "labels")}
        for entry in entries
    ]
    assert {(owner["container"], owner["pod"]) for owner in owners} == {("app", None), ("app", "web-1")}
    assert {entry["name"] for entry in entries} == {"app"}
    wanted = [
        ("joined", "error", {"n": 1, "stream": "stdout"}),
        ("plain", None, {"stream": "stdout"}),
        ("slow", "warn", {"stream": "7", "container_stream": "stderr"}),
    ]
    assert [(entry["data"], entry.get("severity"), entry["fields"]) for entry in entries] == [
        each for each in wanted for _ in files
    ]
    assert {entry["created_at"] for entry in entries} == {"2026-04-03T15:30:00.123456Z"}


@pytest.mark.parametrize("line", [docker, cri])
def test_interleaved_parts_are_joined_across_restarts(tmp_path, line):
    generator, begun, wanted, written = random.Random(1), {}, [], []
    while len(written) < 300 or begun:
        stream, last = generator.choice(["stdout", "stderr"]), generator.random() < 0.5
        text = f' "ä" {len(written)}' + ("" if last else generator.choice(" \r"))
        written.append(line(text, stream, last))
        begun[stream] = begun.get(stream, "") + text
        if last:
            wanted.append({"time": TIME, "stream": stream, "message": begun.pop(stream)})
    data = "".join(each + "\n" for each in written).encode()
    cuts = [0, *sorted(generator.sample(range(len(data)), 6)), len(data)]
    for begin, end in zip(cuts, cuts[1:], strict=False):
        with (tmp_path / "in").open("ab") as file:
            file.write(data[begin:end])
        run_copy(tmp_path, f"in?format={line.__name__}&follow=yes", "out", "--drain")
    assert json_lines((tmp_path / "out").read_bytes()) == wanted


def test_a_split_character_is_joined_and_an_unfinished_message_is_marked(tmp_path):
    data = "".join(cri(text, last=False) + "\n" for text in "\xc3\xa4").encode("latin-1")
    assert json_lines(run_copy(tmp_path, "file:-?format=cri", "-", stdin=data).stdout) == [
        {"time": TIME, "stream": "stdout", "message": "ä", "partial": True}
    ]


@pytest.mark.parametrize("line", [docker, cri])
def test_a_log_that_was_saved_again_with_crlf(tmp_path, line):
    parts = [
        line("a", last=False),
        line("whole", "stderr"),
        line("b\r", last=False),
        line("c\r"),
        line("d", last=False),
        line("e"),
    ]
    done = run_copy(tmp_path, f"file:-?format={line.__name__}", "-", stdin="\r\n".join(parts).encode())
    assert [record["message"] for record in json_lines(done.stdout)] == ["whole", "ab\rc", "de"]


@pytest.mark.parametrize("path", ["pods/{}_{}_0f3a-77/{}/0.log", "containers/{1}_{0}_{2}-" + "ab" * 32 + ".log"])
def test_kubernetes_logs_are_named_and_selected(tmp_path, path):
    for owner in [("shop", "web-1.a", "my-app"), ("shop", "web-1.a", "proxy"), ("kube-system", "dns", "my-app")]:
        file = tmp_path / path.format(*owner)
        file.parent.mkdir(parents=True, exist_ok=True)
        append(file, [cri(" ".join(owner))])
    done = run_copy(tmp_path, "file:**/*.log?format=cri&namespace=!kube-*&container=my-app", "-")
    record = {"time": TIME, "stream": "stdout", "message": "shop web-1.a my-app"}
    assert json_lines(done.stdout) == [record | {"namespace": "shop", "pod": "web-1.a", "container": "my-app"}]
    assert record in json_lines(run_copy(tmp_path, "file:**/*.log?format=cri", "-", "--peek").stdout)


def test_a_log_without_its_container_is_not_skipped(tmp_path):
    append(tmp_path / "1-json.log", [docker("a")])
    url = "file:1-json.log?format=docker"
    assert "[container-unknown]" in run_copy(tmp_path, url + "&metadata=yes", "all").said
    assert "config.v2.json" in run_copy(tmp_path, url + "&image=host:5000/web", "out", status=1).said
    (tmp_path / "config.v2.json").write_text('{"Name":"/web","Config":{"Image":"host:5000/web:1","Labels":null}}')
    run_copy(tmp_path, url + "&image=host:5000/web", "out")
    assert [record["container"] for record in json_lines((tmp_path / "out").read_bytes())] == ["web"]


TRACES = [
    '\njava.io.IOException: "é"\n\tat a.B.c(B.java:1)\nCaused by: x\n\t... 2 more',
    '\nTraceback (most recent call last):\n  File "a.py", line 1\nValueError: no',
    '\nTraceback (most recent call last):\n  File "a.py", line 1\n    order()\nshop.OutOfStock: sku 7',
    '\nTraceback (most recent call last):\n  File "a.py", line 1\nStopIteration',
    "\n\ngoroutine 1 [running]:\nmain.main()\n\t/a.go:5",
    "",
]


def test_traces_stay_whole_in_a_plain_log(tmp_path):
    entries = [f"{start}{trace}" for start in ("12:00 failed", "ERROR: failed") for trace in TRACES]
    (tmp_path / "a.log").write_text("\n".join(entries) + "\n")
    copied = run_copy(tmp_path, "a.log?multiline=yes", "-", "--step=select payload as text")
    assert [record["text"] for record in json_lines(copied.stdout)] == entries


@pytest.mark.parametrize("mode", ["yes", "time"])
@pytest.mark.parametrize("line", [docker, cri])
def test_traces_stay_whole_between_other_lines_and_across_runs(tmp_path, line, mode):
    chance = random.Random(1)
    wanted = {name: [f"12:00 {n}{chance.choice(TRACES)}" for n in range(600)] for name in ("stdout", "stderr")}
    parts = {name: [] for name in wanted}
    for name, entries in wanted.items():
        for text in "\n".join(entries).split("\n"):
            is_split = len(text) > 3 and chance.random() < 0.2
            parts[name] += [line(text[:3], name, False), line(text[3:], name)] if is_split else [line(text, name)]
    order = [name for name in parts for _ in parts[name]]
    chance.shuffle(order)
    append(tmp_path / "a.log", [parts[name].pop(0) for name in order])
    command = [tmp_path, f"file:a.log?format={line.__name__}&multiline={mode}", "-"]
    runs = [json_lines(run_copy(*command, *flags).stdout) for flags in (["--limit=7"], ["--limit=500"], [])]
    assert all(runs)
    for name, entries in wanted.items():
        assert [each["message"] for run in runs for each in run if each["stream"] == name] == entries


def test_a_damaged_line_or_a_long_silence_ends_a_trace(tmp_path):
    late = cri("late").replace("15:30", "15:31")
    append(
        tmp_path / "a.log", [cri("a"), cri(" b"), "damaged", cri(" c"), cri("d", "stderr"), late, cri(" e", "stderr")]
    )
    done = run_copy(tmp_path, "file:a.log?format=cri&multiline=yes", "-", status=1)
    assert [each["message"] for each in json_lines(done.stdout)] == ["a\n b", " c", "d", "late", " e"]
    assert "a.log:3" in done.said
