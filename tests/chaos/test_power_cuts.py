# SPDX-License-Identifier: Apache-2.0
"""Everything that was acknowledged survives a simulated power cut (disk.py). Each test starts without a data folder."""

import concurrent.futures
import contextlib
import csv
import gzip
import itertools
import json
import random
import signal
import sqlite3
import subprocess
import sys

import httpx
import pytest
from disk import Disk  # isort: skip  (it extends the import path)
from flow_support import UNAVAILABLE, action, append, lines, make_webhook, received, serve, until  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY, EXAMPLE_USER, run_cli


@pytest.fixture
def disk(tmp_path):
    return Disk(tmp_path)


@pytest.fixture
def outputs(tmp_path):
    """Another file system's root, so that syncing it does not also save the data folder's name."""
    return Disk(tmp_path, "outputs")


@pytest.fixture
def start(serve, disk):
    return lambda text="", **settings: serve(text, FLEXI_DATA_DIR=disk.root / "lib/data", **settings)


def acknowledged_before_a_kill(server, send):
    """Calls `send(text)` from several threads, and kills the server while they run."""
    acknowledged = []

    def call_repeatedly(caller):
        with contextlib.suppress(httpx.TransportError):
            for number in itertools.count():
                send(text := f"{caller}-{number}")
                acknowledged.append(text)

    with concurrent.futures.ThreadPoolExecutor() as pool:
        callers = [pool.submit(call_repeatedly, caller) for caller in "abc"]
        try:
            until(
                lambda: len(acknowledged) >= 30 or any(caller.done() for caller in callers), "messages are acknowledged"
            )
        finally:
            server.kill()
    for caller in callers:
        caller.result()
    assert len(acknowledged) >= 30
    return set(acknowledged)


def logged(server):
    return [entry["data"] for entry in server.get("/logs", name="event", limit=500)]


def expect_once(found, acknowledged):
    assert acknowledged - set(found) == set(), "lost"
    assert len(found) == len(set(found)), "repeated"


def test_the_simulation_discards_unsynced_writes_creations_and_renames(disk):
    script = """if True:
        import os
        def create(name):
            file = os.open(name, os.O_WRONLY | os.O_CREAT)
            os.write(file, b"synced")
            os.fdatasync(file)
            os.write(file, b" and more")
        create("kept")
        os.fsync(os.open(".", os.O_RDONLY))
        os.rename("kept", "renamed")
        create("created")
    """
    subprocess.run([sys.executable, "-c", script], cwd=disk.root, env=disk.settings(), check=True)
    disk.cut_power()
    assert {file.name: file.read_text() for file in disk.root.iterdir()} == {"kept": "synced"}


def test_stored_entries_and_login_tokens_survive(start, disk):
    server = start(**disk.settings())
    token = server.http.post("/authenticate", json=EXAMPLE_USER).headers["X-Flexi-Token"]
    acknowledged = acknowledged_before_a_kill(
        server, lambda text: server.send({"name": "event", "data": text}, "log", ack="stored")
    )
    disk.cut_power()
    server = start()
    expect_once(logged(server), acknowledged)
    assert server.http.get("/me", headers={"Authorization": f"Bearer {token}"}).status_code == 200


@pytest.mark.parametrize("buffer", ["queue", "journal"])
def test_waiting_messages_survive(start, disk, make_webhook, buffer):
    service = make_webhook(UNAVAILABLE)

    def configuration():
        return action(url=service.url) if buffer == "queue" else action(to=[{"name": "erp", "url": service.url}])

    server = start(configuration(), **disk.settings())
    acknowledged = acknowledged_before_a_kill(
        server, lambda text: server.send({"text": text}, ack="accepted", via="amqp")
    )
    disk.cut_power()
    service = make_webhook()
    start(configuration()).expect_ledger(in_flight=0, dead_lettered=0)
    expect_once([json.loads(body)["text"] for body in received(service)], acknowledged)


@pytest.mark.parametrize("buffer", ["queue", "journal"])
def test_nothing_is_acknowledged_before_its_commit(start, disk, make_webhook, buffer):
    """A kill rarely falls between an early answer and the commit, so this holds the commit up."""
    url = make_webhook().url
    server = start(action(url=url) if buffer == "queue" else action(to=[url]))
    request = {"action": "orders", "orders": {}, "ack": "accepted", "via": "amqp"}
    with contextlib.closing(sqlite3.connect(disk.root / "lib/data/flexiconnect.db", timeout=20)) as database:
        database.execute("BEGIN IMMEDIATE")
        assert server.http.post("/handle", json=request, headers={"X-Flexi-Timeout-Ms": "500"}).status_code in (
            503,
            504,
        )
    assert server.http.post("/handle", json=request).status_code == 202


def test_spooled_messages_survive(start, disk, vhost, make_gate):
    gate = make_gate(("127.0.0.1", vhost.server.port))
    gate.refuse()
    server = start(FLEXI_AMQP_URL=vhost.url_through(gate), **disk.settings())
    acknowledged = acknowledged_before_a_kill(
        server, lambda text: server.send({"name": "event", "data": text}, "log", ack="accepted", via="amqp")
    )
    disk.cut_power()
    server = start(FLEXI_AMQP_URL=vhost.url)
    until(lambda: acknowledged <= set(logged(server)), "the spooled entries are stored")
    expect_once(logged(server), acknowledged)


def test_lines_that_were_reported_as_stored_survive(start, disk, outputs):
    def texts():
        return [json.loads(line) for line in lines(outputs.root / "out")]

    configuration = action(to=[f"file:{outputs.root}/out"])
    server = start(configuration, **disk.settings())
    acknowledged = acknowledged_before_a_kill(server, lambda text: server.send(text, ack="stored"))
    disk.cut_power()
    outputs.cut_power()
    expect_once(texts(), acknowledged)
    start(configuration).expect_ledger(in_flight=0)
    expect_once(texts(), acknowledged)


def test_a_later_batch_that_was_synced_but_not_committed_is_not_repeated(tmp_path, disk, outputs):
    source, out = tmp_path / "in", outputs.root / "out"
    rows = [str(number) for number in range(20_000)]  # more than one batch
    append(source, rows)
    command = ("copy", source, out, "--data-dir", disk.root / "data")
    assert run_cli(*command, settings=disk.settings(kill_after=2, path="*/out")).returncode == -signal.SIGKILL
    disk.cut_power()
    outputs.cut_power()
    assert run_cli(*command).returncode == 0
    expect_once(lines(out), set(rows))


def read_rotated(folder):
    files = sorted(folder.glob("out.jsonl*"), key=lambda file: (file.name == "out.jsonl", file.name))
    return [json.loads(line) for file in files for line in lines(file)]


def read_parquet(folder):
    return [
        row
        for file in sorted(folder.rglob("*.parquet"))
        for row in load_pyarrow().parquet.ParquetFile(file).read().to_pylist()
    ]


OUTPUTS = {
    "out.parquet": read_parquet,
    "parts/out.parquet?max_bytes=100KB": read_parquet,
    "out.jsonl?max_bytes=100KB": read_rotated,
    "out.jsonl.gz": lambda folder: [
        json.loads(line) for line in gzip.decompress((folder / "out.jsonl.gz").read_bytes()).splitlines()
    ],
    "out.json": lambda folder: json.loads((folder / "out.json").read_text()),
    "out.csv": lambda folder: list(csv.DictReader(lines(folder / "out.csv"))),
}


@pytest.mark.parametrize("torn", [False, True], ids=["clean", "torn"])
@pytest.mark.parametrize("output", OUTPUTS)
@pytest.mark.extended_if(output=["out.parquet", "parts/out.parquet?max_bytes=100KB"])
@pytest.mark.extended_if(output=["out.json", "out.jsonl.gz", "out.csv"], torn=[False])
def test_a_copy_loses_power_at_each_sync(tmp_path, output, torn):
    """The copy runs again, and its output is exact. The last round cuts the power after the copy has succeeded."""
    rows = [{"n": str(number), "text": random.Random(number).randbytes(500).hex()} for number in range(150)]
    append(tmp_path / "in.jsonl", map(json.dumps, rows))
    if "parquet" in output:
        install_duckdb(BINARY)
    # The data folder is the same for every text format.
    counted = "*" if output in ("out.csv", "out.parquet") and torn else "*/outputs*"
    for sync in itertools.count(1):
        data, outputs = Disk(tmp_path / str(sync)), Disk(tmp_path / str(sync), "outputs")
        command = ("copy", tmp_path / "in.jsonl", outputs.root / output, "--data-dir", data.root / "data")
        first = run_cli(*command, settings=data.settings(kill_before=sync, path=counted))
        assert first.returncode in (0, -signal.SIGKILL), first.stderr
        data.cut_power(torn)
        outputs.cut_power(torn)
        if first.returncode == 0:
            assert OUTPUTS[output](outputs.root) == rows
        second = run_cli(*command)
        assert second.returncode == 0, f"sync {sync}: {second.stderr}"
        found = OUTPUTS[output](outputs.root)
        assert len(found) == len(rows), f"sync {sync}"
        assert found == rows, f"sync {sync}"
        if first.returncode == 0:
            break
    assert sync > 2
