# SPDX-License-Identifier: Apache-2.0
"""A journal on a real, small file system pauses before the disk is full, and recovers by itself."""

import contextlib
import json
import random
import shutil
import sqlite3
import subprocess
import time

import pytest
from flow_support import FAST_RETRIES, action, append, lines, serve  # noqa: F401
from program import run_cli
from test_openapi import check
from waiting import eventually
from webhook_receiver import signature

MB = 1 << 20
SECONDS = 90
SOURCES = ["file:in.jsonl?follow=yes"]
OUT = "late/out.jsonl"  # unavailable until its folder exists
FLOWS = {
    "plain": action(sources=SOURCES, to=[f"file:{OUT}"]),
    "steps": action(sources=SOURCES, steps=["where $.n >= 0"], to=[f"file:{OUT}"]),
    "chain": action(sources=SOURCES, to=["action:next"]) + action("next", to=[f"file:{OUT}"]),
}


@pytest.fixture
def mount(tmp_path):
    """Makes the data folder a file system of this many bytes."""
    folder = tmp_path / "data"

    def make(size):
        folder.mkdir()
        if subprocess.run(
            ["mount", "-t", "tmpfs", "-o", f"size={size}", "tmpfs", folder], capture_output=True
        ).returncode:
            pytest.skip("not run: can't mount a tmpfs here")
        return folder

    yield make
    if folder.is_mount():
        subprocess.run(["umount", "-l", folder], check=True)


def add_input(folder, megabytes):
    """Lines that the journal cannot compress."""
    generator = random.Random(megabytes)
    append(
        folder / "in.jsonl", (f'{{"n":{n},"v":"{generator.randbytes(2040).hex()}"}}' for n in range(megabytes * 256))
    )


def expect_delivery(folder):
    """Ends the outage. The output must then become equal to the input."""
    source, out = folder / "in.jsonl", folder / OUT
    out.parent.mkdir(exist_ok=True)
    eventually(lambda: out.exists() and out.stat().st_size >= source.stat().st_size, "all is delivered", SECONDS)
    is_equal = out.read_bytes() == source.read_bytes()  # too large for pytest's diff
    assert is_equal


def expect_pause(server):
    [source] = eventually(lambda: server.rows("sources", "waiting"), "the source is paused", SECONDS)
    assert "disk is nearly full" in source["because"]


@pytest.mark.parametrize(("megabytes", "flow"), [(40, "plain"), (16, "plain"), (16, "steps"), (16, "chain")])
def test_an_outage_pauses_sources_before_the_disk_is_full(mount, serve, tmp_path, megabytes, flow):
    mount(megabytes * MB)
    add_input(tmp_path, megabytes + 8)
    server = serve(FLOWS[flow])
    expect_pause(server)
    expect_delivery(tmp_path)
    server.expect_ledger(in_flight=0, dead_lettered=0)
    eventually(lambda: server.rows("sources", "read"), "the source has resumed")
    assert "commit failed" not in server.log()


def test_only_the_callers_of_an_action_with_a_backlog_are_refused(mount, serve, tmp_path):
    mount(16 * MB)
    add_input(tmp_path, 20)
    secret = "whsec_" + "A" * 32
    (tmp_path / "secret").write_text(secret)
    server = serve(
        FLOWS["plain"] + 'hook = "standard"\nhook_secret_file = "secret"\n' + action("other", to=["file:other"])
    )
    expect_pause(server)
    server.crash_and_restart()
    expect_pause(server)

    now = str(int(time.time()))
    headers = {"webhook-id": "a", "webhook-timestamp": now, "webhook-signature": signature(secret, "a", now, b"{}")}
    for answer in (server.post({}), server.http.post("/hooks/orders", content=b"{}", headers=headers)):
        assert (answer.status_code, answer.headers["Retry-After"]) == (503, "5")
        assert "disk is nearly full" in answer.text
    for path in ("/flows", "/system"):
        check(server.http.get(path), "get", path)
    assert "disk is nearly full" in server.cli("top")
    server.send({}, "other", ack="stored")

    expect_delivery(tmp_path)
    server.expect_ledger(in_flight=0)
    server.send({})


def test_retained_messages_give_way_to_another_actions_backlog(mount, serve, tmp_path):
    mount(16 * MB)
    add_input(tmp_path, 7)
    server = serve(FLOWS["plain"] + action("other", sources=["file:late/more?follow=yes"], to=["file:missing/out"]))
    expect_delivery(tmp_path)

    def is_retained(number):
        return bool(server.get("/flows/messages", action="orders", field=f"n={number}")["messages"])

    assert is_retained(0)
    append(tmp_path / "late/more", lines(tmp_path / "in.jsonl")[: 5 * 256])
    server.expect_ledger(in_flight=5 * 256)
    eventually(lambda: "retention-shortened" in server.log(), "it warns")
    assert not is_retained(0)
    assert is_retained(7 * 256 - 1)


def test_a_source_resumes_when_another_program_frees_the_disk(mount, serve, tmp_path):
    disk = mount(16 * MB)
    add_input(tmp_path, 0)
    server = serve(FLOWS["plain"])
    with pytest.raises(OSError, match="No space"):
        (disk / "filler").write_bytes(bytes(16 * MB))
    add_input(tmp_path, 2)
    expect_pause(server)
    (disk / "filler").unlink()
    expect_delivery(tmp_path)


@pytest.mark.parametrize("flow", ["plain", "steps"])
def test_a_disk_that_the_database_and_its_log_have_filled_recovers(mount, serve, tmp_path, flow):
    """0.3.0 left this state: the log cannot grow, and the database has no room for the log's pages."""
    add_input(tmp_path, 6)
    server = serve(FLOWS[flow])
    server.expect_ledger(in_flight=6 * 256)
    server.restart()
    with contextlib.closing(sqlite3.connect(tmp_path / "data/flexiconnect.db")) as reader:
        reader.executescript("BEGIN; SELECT * FROM journal_state")  # prevents checkpoints
        add_input(tmp_path, 4)
        server.expect_ledger(in_flight=10 * 256)
        server.kill()
        filled = shutil.copytree(tmp_path / "data", tmp_path / "filled")
    shutil.rmtree(tmp_path / "data")
    disk = mount(sum(-(-file.stat().st_size // 4096) * 4096 for file in filled.iterdir()))
    shutil.copytree(filled, disk, dirs_exist_ok=True)
    assert shutil.disk_usage(disk).free == 0

    add_input(tmp_path, 5)
    server.start()
    expect_delivery(tmp_path)
    server.terminate()
    with contextlib.closing(sqlite3.connect(disk / "flexiconnect.db")) as database:
        assert database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]


def test_the_space_of_a_backlog_returns_to_the_disk(mount, serve, tmp_path):
    disk = mount(16 * MB)
    add_input(tmp_path, 14)
    server = serve(FLOWS["plain"] + 'retention = "0s"\n')
    expect_pause(server)
    expect_delivery(tmp_path)
    eventually(lambda: shutil.disk_usage(disk).free > 6 * MB, "a part returns by itself")
    assert "stop it" in run_cli("journal", "compact", "--data-dir", disk).stderr
    server.terminate()
    assert run_cli("journal", "compact", "--data-dir", disk).returncode == 0
    assert (disk / "flexiconnect.db").stat().st_size < MB
    server.start()
    add_input(tmp_path, 1)
    expect_delivery(tmp_path)


def test_dead_letters_leave_room_to_discard_them(mount, serve, tmp_path):
    mount(16 * MB)
    append(tmp_path / "in.jsonl", ["not a row " * 400] * 4500 + ['{"n":1}'])
    server = serve(action(sources=SOURCES, to=["file:out.csv?format=csv"]))
    eventually(
        lambda: "no more dead letters fit" in json.dumps(server.rows("destinations", "failing")), "it stops", SECONDS
    )
    server.cli("dlq", "discard", "--all", "--yes")
    server.expect_ledger(accepted=4501, stored=1, in_flight=0)


def copy(folder, *arguments):
    return run_cli(
        "copy", "in.jsonl", *arguments, "--data-dir", "data", cwd=folder, settings=FAST_RETRIES, timeout=SECONDS
    )


@pytest.mark.parametrize("steps", [[], ["--step", "where $.n >= 0"]], ids=["plain", "steps"])
def test_a_copy_may_be_larger_than_the_disk(mount, tmp_path, steps):
    disk = mount(16 * MB)
    add_input(tmp_path, 30)
    (tmp_path / OUT).parent.mkdir()
    done = copy(tmp_path, OUT, *steps)
    assert done.returncode == 0, done.stderr
    expect_delivery(tmp_path)
    assert shutil.disk_usage(disk).used < 3 * MB


def test_objects_are_written_early_if_their_messages_fill_the_disk(mount, tmp_path):
    mount(16 * MB)
    add_input(tmp_path, 20)
    done = copy(tmp_path, "parts/?format=avro&codec=none&max_age=1h", "--json")
    assert json.loads(done.stdout)["written"] == 20 * 256, done.stderr


def test_a_copy_ends_if_its_failures_fill_the_disk(mount, tmp_path):
    mount(16 * MB)
    append(tmp_path / "in.jsonl", [json.dumps("not a row " * 400)] * 4500)
    done = copy(tmp_path, "out.csv")
    assert done.returncode != 0
    assert "have filled the data folder's disk" in done.stderr
