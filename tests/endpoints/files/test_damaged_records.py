# SPDX-License-Identifier: Apache-2.0
"""For each reader and listener: a damaged or oversized record is reported, and its neighbours arrive intact.
FLEXI_TEST_SEED varies the cases."""

import gzip
import json
import os
import random
import socket

import httpx
import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from flow_support import lines, until
from listening import PORTS, connect
from otlp_system import export_request
from test_container_logs import TIME, cri, docker
from test_copy_formats import zstd


@pytest.fixture
def generator(request):
    return random.Random(request.node.name + os.environ.get("FLEXI_TEST_SEED", ""))


def make_texts(generator, count):
    return [
        f"t{number}" + "".join(generator.choices('ab ä上"{}[],;:\\', k=generator.randrange(8))) + "."
        for number in range(count)
    ]


def nested(text):
    return {"t": text, "list": [1, {"o": {}}]}


def encode(kind, text):
    """The record in a file, and the message that it becomes."""
    if kind in ("csv", "tsv"):
        return ("," if kind == "csv" else "\t").join(["1", '"' + text.replace('"', '""') + '"']), {"n": "1", "t": text}
    if kind in ("docker", "cri"):
        return (docker if kind == "docker" else cri)(text), {"time": TIME, "stream": "stdout", "message": text}
    return json.dumps(nested(text), indent=2 if kind == "indented" else None) + "," * (kind == "array"), nested(text)


def damage(generator, kind, record):
    if kind in LINES:  # they are not parsed, so only their encoding can be wrong
        return record + "\udc00"
    if kind in ("csv", "tsv"):
        return generator.choice(
            [record[:-1], record[:1], record[:4], record + record[1] + "x", record.replace("t", "\udcff")]
        )
    if kind == "cri":
        return record[: generator.randrange(1, len(TIME) + 8)]
    return generator.choice(
        [record[: generator.randrange(1, len(record) - 2)]] * 3
        + [record.replace("t", "\udcff", 1), record.replace('"', "", 1)]
    )


def make_file(kind, records):
    head, tail = {"csv": ("n,t\n", ""), "tsv": ("n\tt\n", ""), "array": ("[\n", "]")}.get(kind, ("", ""))
    return head + "\n".join(records).removesuffix(",") + "\n" + tail


LINES = ("lines", "jsonl", "multiline")
OPTIONS = {kind: f"format={kind}" for kind in ("lines", "jsonl", "json", "csv", "tsv", "docker", "cri")}
OPTIONS |= {"array": "format=json", "indented": "format=json", "multiline": "multiline=yes"}


@pytest.mark.parametrize("kind", OPTIONS)
def test_a_damaged_record_in_files_and_on_stdin(tmp_path, generator, kind):
    (tmp_path / "in").mkdir()
    wanted, places = [], []
    for number in range(60):
        records, messages = map(list, zip(*(encode(kind, text) for text in make_texts(generator, 8)), strict=True))
        at = generator.randrange(len(records))
        records[at] = damage(generator, kind, records[at])
        del messages[at]
        text = make_file(kind, records)
        data = text.encode("utf-16", "surrogatepass") if kind in LINES else text.encode(errors="surrogateescape")
        (tmp_path / f"in/{number}").write_bytes([gzip.compress, zstd, bytes, bytes][number % 4](data))
        wanted += messages
        places.append(f"in/{number}:" + str(make_file(kind, [*records[:at], "@"]).partition("@")[0].count("\n") + 1))
    done = run_copy(tmp_path, f"in?{OPTIONS[kind]}", "-", "--rejects", "rejects", status=1)
    assert json_lines(done.stdout) == wanted
    reported = [reject["reason"].partition(": ")[0] for reject in json_lines((tmp_path / "rejects").read_bytes())]
    # A JSON value that is cut at the end of its file is left for the next run.
    assert [
        place for place in places if place not in reported and f"{place}: the last line is incomplete" not in done.said
    ] == []
    assert set(reported) <= set(places)
    assert json_lines(run_copy(tmp_path, f"file:-?{OPTIONS[kind]}", "-", stdin=data, status=1).stdout) == messages


@pytest.mark.long
@pytest.mark.parametrize("kind", ["multiline", "array", "csv", "docker", "cri"])
def test_an_oversized_record(tmp_path, generator, kind):
    texts, at = make_texts(generator, 5), generator.randrange(1, 5)
    before, after = (
        make_file(kind, [encode(kind, text)[0] for text in [*texts[:at], "@", *texts[at:]]]).encode().split(b"@")
    )
    (tmp_path / "in").write_bytes(gzip.compress(before) + gzip.compress(b"x" * (1 << 20)) * 65 + gzip.compress(after))
    done = run_copy(tmp_path, f"in?{OPTIONS[kind]}", "-", status=1)
    assert json_lines(done.stdout) == [encode(kind, text)[1] for text in texts] and "more than 64 MiB" in done.said


@pytest.mark.parametrize("framing", ["udp", "lines", "counted"])
def test_syslog(tmp_path, generator, framing):
    port, texts = PORTS.take(), make_texts(generator, 40)
    frames = [f"<13>1 - host app - - - {text}".encode() for text in texts]
    damaged = [f'<13>1 {TIME} host app - - [id a="b"]'[: generator.randrange(7, 60)] for _ in range(10)]
    # Where it is divided, the long message looks like the start of a counted one.
    oversized = [] if framing == "udp" else ["<13>".ljust(256 << 10, "x") + "90 <13>x"]
    for text in damaged + oversized:
        frames.insert(generator.randrange(len(frames)), text.encode())
    with (
        copying(tmp_path, f"syslog://127.0.0.1:{port}", "file:out") as copy,
        connect(port) as stream,
        socket.socket(type=socket.SOCK_DGRAM) as datagrams,
    ):
        stream.sendall(b"<13>ready\n")
        until(lambda: lines(tmp_path / "out"), "both sockets are open")
        for frame in frames:
            if framing == "udp":
                datagrams.sendto(frame, ("127.0.0.1", port))
            else:
                stream.sendall(frame + b"\n" if framing == "lines" else b"%d %s" % (len(frame), frame))
        until(lambda: len(lines(tmp_path / "out")) == 1 + len(frames) + len(oversized), "all have come")
        assert "from 127.0.0.1 is not syslog" in copy.said() and ("more than 256 KiB" in copy.said()) == bool(oversized)
    got = lines(tmp_path / "out")
    assert [json.loads(line)["message"] for line in got if '"host":' in line] == texts
    assert set(damaged) <= set(got)


def test_otlp(tmp_path, generator):
    """The unit is a request, and its sender gets the report."""
    port, texts = PORTS.take(), make_texts(generator, 30)
    with (
        copying(tmp_path, f"otlp://127.0.0.1:{port}?format=text&max_body_bytes=10kB", "file:out"),
        httpx.Client(trust_env=False) as client,
    ):
        connect(port).close()
        for text in texts:
            pack, encoding = generator.choice([(bytes, {}), (gzip.compress, {"content-encoding": "gzip"})])
            body, large = (pack(json.dumps(export_request([each])).encode()) for each in (text, "x" * 20_000))
            for content, status in (
                generator.choice([(body[: generator.randrange(1, len(body))], 400)] * 3 + [(large, 413)]),
                (body, 200),
            ):
                answer = client.post(
                    f"http://127.0.0.1:{port}/v1/logs",
                    content=content,
                    headers={"content-type": "application/json"} | encoding,
                )
                assert answer.status_code == status, content
        until(lambda: len(lines(tmp_path / "out")) >= len(texts), "all have come")
    assert lines(tmp_path / "out") == texts
