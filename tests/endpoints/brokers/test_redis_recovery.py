# SPDX-License-Identifier: Apache-2.0
"""Redis Streams through crashes, new data folders, missing permissions and trimming."""

import shutil

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, execute_sql
from frozen_server import stop_while_frozen
from redis_system import Redis
from system import Message
from test_redis import bodies, lines, server  # noqa: F401
from waiting import eventually


def stored(server, stream):
    return [message.body for message in server.read(stream)]


def copy_file(folder, destination, options=""):
    with copying(folder, f"file://{folder}/in.jsonl{options}", destination) as copy:
        copy.finish()


@pytest.mark.parametrize(("stream", "options", "max_keys"), [("by-position", "", 10), ("by-id", "?id=n", 3003)])
def test_a_new_data_folder_adds_only_new_messages(server, tmp_path, stream, options, max_keys):
    wanted = bodies(3000)
    for part in (wanted[:2000], wanted[2000:], []):
        append_lines(tmp_path / "in.jsonl", part)
        copy_file(tmp_path, server.destination(stream), options)
        shutil.rmtree(tmp_path / "data")
    assert stored(server, stream) == wanted
    keys = server.client.keys(f"flexiconnect:{{{stream}}}*")
    assert len(keys) <= max_keys
    assert all(server.client.ttl(key) > 0 for key in keys)


def test_a_rolled_back_data_folder_skips_no_new_message(server, tmp_path):
    """The same writer uses the same offsets for different records."""
    wanted = bodies(30)

    def relay(first, end):
        server.put("live", [Message(body) for body in wanted[first:end]])
        with copying(tmp_path, server.source("live"), server.destination("rolled-back")) as copy:
            eventually(lambda: stored(server, "rolled-back") == wanted[:end], "the messages have arrived")
            assert copy.stop() == 0, copy.said()

    relay(0, 10)
    shutil.copytree(tmp_path / "data", tmp_path / "snapshot")
    relay(10, 20)
    shutil.rmtree(tmp_path / "data")
    (tmp_path / "snapshot").rename(tmp_path / "data")
    relay(20, 30)


def test_an_interrupted_batch_is_recognised_after_its_ids_expired(server, tmp_path):
    source, destination, wanted = tmp_path / "in.jsonl", server.destination("expired") + "?remember=1s", bodies(12_000)
    source.touch()
    copy_file(tmp_path, destination)
    execute_sql(
        tmp_path, "CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries BEGIN SELECT raise(ABORT, 'stuck'); END"
    )
    append_lines(source, wanted)
    with copying(tmp_path, f"file://{source}", destination) as copy:
        eventually(lambda: "delivery progress cannot be saved" in copy.said(), "a batch is stored but not committed")
        copy.kill()
    execute_sql(tmp_path, "DROP TRIGGER stuck")
    eventually(lambda: not server.client.keys("flexiconnect:{expired}*@ids:*"), "the id blocks have expired")
    copy_file(tmp_path, destination)
    assert stored(server, "expired") == wanted


@pytest.mark.parametrize("command", ["eval", "xadd", "set", "append"])
def test_messages_wait_for_a_missing_permission(server, tmp_path, command):
    server.client.execute_command("ACL", "SETUSER", command, "on", ">secret", "~*", "+@all", f"-{command}")
    append_lines(tmp_path / "in.jsonl", bodies(10))
    with copying(
        tmp_path, f"file://{tmp_path}/in.jsonl", f"redis://{command}:secret@127.0.0.1:{server.port}/{command}"
    ) as copy:
        eventually(lambda: "a destination is down" in copy.said(), "the failure is reported")
        assert stored(server, command) == []
        server.client.execute_command("ACL", "SETUSER", command, "+@all")
        copy.finish()
    assert stored(server, command) == bodies(10)


def test_messages_wait_while_the_server_has_no_password(server, tmp_path):
    append_lines(tmp_path / "in.jsonl", bodies(10))
    with copying(tmp_path, f"file://{tmp_path}/in.jsonl", f"redis://:secret@127.0.0.1:{server.port}/open") as copy:
        eventually(lambda: "without any password configured" in copy.said(), "the failure is reported")
        copy.kill()
    copy_file(tmp_path, server.destination("open"))
    assert stored(server, "open") == bodies(10)


def test_max_length_trims_the_stream(server, tmp_path):
    append_lines(tmp_path / "in.jsonl", bodies(1000))
    copy_file(tmp_path, server.destination("short") + "?max_length=100")
    kept = stored(server, "short")
    assert 100 <= len(kept) <= 200
    assert kept == bodies(1000)[-len(kept) :]


def test_entries_trimmed_before_they_were_read_are_reported_once(server, tmp_path):
    out = tmp_path / "out.jsonl"
    for keep, total, reports in ((10, 10, 0), (10, 20, 0), (3, 23, 1), (10, 33, 1)):
        server.put("trimmed", [Message(body) for body in bodies(10)])
        server.client.xtrim("trimmed", keep, approximate=False)
        with copying(tmp_path, server.source("trimmed"), f"file://{out}") as copy:
            eventually(lambda total=total: len(lines(out)) == total, "the remaining entries have arrived")
            assert copy.stop() == 0, copy.said()
        assert copy.said().count("the stream was trimmed") == reports


def test_equal_entries_with_large_ids_are_distinct(server, tmp_path):
    out = tmp_path / "out.jsonl"
    for entry_id in ("1-1", f"1-{2**20 + 1}", f"{2**44 + 1}-1"):
        server.client.xadd("wide", {"data": "1"}, id=entry_id)
    with copying(tmp_path, server.source("wide"), f"file://{out}"):
        eventually(lambda: len(lines(out)) == 3, "all entries have arrived")


def test_a_sentinel_is_refused_by_name(server, tmp_path):
    sentinel = Redis(tmp_path)
    sentinel.start_as_sentinel()
    try:
        with copying(tmp_path, sentinel.source("orders"), f"file://{tmp_path}/out.jsonl") as copy:
            eventually(lambda: "is a Sentinel" in copy.said(), "the reason is reported")
    finally:
        sentinel.kill()


def test_stops_while_the_server_is_frozen(server, tmp_path):
    stop_while_frozen(server, server.process, tmp_path)


def test_many_outputs_of_one_input_are_recognised(server, tmp_path):
    """They share a position, and fill several scripts."""
    for first in (0, 20_000):
        append_lines(tmp_path / "in.jsonl", [b'{"all":%a}' % list(range(first, first + 20_000))])
        with copying(
            tmp_path, "in.jsonl", server.destination("siblings"), steps=["split $.all as $.n", "select $.n"]
        ) as copy:
            copy.finish()
        shutil.rmtree(tmp_path / "data")
        assert server.client.xlen("siblings") == first + 20_000
        if first == 0:  # one pass has written them, without searching its own list
            [key] = server.client.keys("flexiconnect:{siblings}*@ids:*")
            assert server.client.getrange(key, 0, 7) != b"multiple"
