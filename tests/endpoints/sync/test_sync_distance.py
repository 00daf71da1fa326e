# SPDX-License-Identifier: Apache-2.0
"""A slow or faltering network delays a load, and does not end or repeat it."""

import json
import threading
import time

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from distant_server import once_at
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sync_servers import BETWEEN_POSTGRES, SAME_ENGINE, ends, numbers, source, target  # noqa: F401
from syncing import FLAGS, rows, syncing
from waiting import eventually

pytestmark = pytest.mark.extended


def fill(database, count, note="'marked'"):
    database.sql(f"CREATE TABLE t (id int PRIMARY KEY, note {'text' if database.engine == 'postgres' else 'longtext'})")
    database.sql(f"INSERT INTO t SELECT n, {note} FROM {numbers(database, count)}")


@SAME_ENGINE
@pytest.mark.parametrize("command", [["sync", *FLAGS], ["copy", "--create", "--drain"]], ids=["sync", "copy"])
def test_large_rows_arrive_over_a_slow_network(tmp_path, source, target, command):
    fill(source, 60, "repeat(md5(n), 31250)" if source.engine == "mysql" else "repeat(md5(n::text), 31250)")
    target.proxy.rate = 12_500_000
    done = run(tmp_path, *command, source.address("t"), target.far("t"))
    assert "trying again" not in done.stderr and "in time" not in done.stderr
    assert rows(target, "id, md5(note)") == rows(source, "id, md5(note)")


@SAME_ENGINE
def test_a_pause_does_not_restart_the_table(tmp_path, source, target):
    fill(source, 1_000)
    target.proxy.on_request = once_at(b"marked", lambda: time.sleep(6))
    done = run(tmp_path, "sync", *FLAGS, source.address("t"), target.far("t"))
    assert target.proxy.on_request.seen and "trying again" not in done.stderr
    assert rows(target) == rows(source)


@ends(("postgres", "mysql"))
def test_a_new_column_waits_until_the_first_attempt_is_undone(tmp_path, source, target):
    """The server frees a session's lock only after its rollback, which is long for a large table."""
    fill(source, 10)
    run(tmp_path, "sync", *FLAGS, source.address("t"), target.address("t"))
    source.sql("ALTER TABLE t ADD n int DEFAULT 1")
    quit_command = b"\x01\0\0\0\x01"
    target.proxy.on_request = once_at(quit_command, lambda: time.sleep(4))
    done = run(tmp_path, "sync", *FLAGS, source.address("t"), target.far("t"))
    assert target.proxy.on_request.seen and "trying again" not in done.stderr
    assert rows(target) == rows(source)


@SAME_ENGINE
def test_a_retry_does_not_read_the_source_again(tmp_path, source, target):
    fill(source, 1_000)
    source.proxy.on_request = once_at(b"WHERE 1 = 1", lambda: None)
    target.proxy.on_request = once_at(b"marked", target.proxy.cut)
    done = run(tmp_path, "sync", *FLAGS, source.far("t"), target.far("t"))
    assert "trying again" in done.stderr and len(source.proxy.on_request.seen) == 1
    assert rows(target) == rows(source)


@pytest.mark.slow
@SAME_ENGINE
def test_a_statement_that_the_server_is_running_is_no_silence(tmp_path, source, target):
    fill(source, 1)
    target.sql("CREATE TABLE t (id int PRIMARY KEY, note text)")
    if target.engine == "postgres":
        target.sql(
            "CREATE FUNCTION nap() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN PERFORM pg_sleep(70); RETURN NEW; END'"
        )
    action = "EXECUTE FUNCTION nap()" if target.engine == "postgres" else "SET @slept = sleep(70)"
    target.sql(f"CREATE TRIGGER nap BEFORE INSERT ON t FOR EACH ROW {action}")
    with syncing(tmp_path, source.address("t"), target.address("t")) as process:
        output, said = process.communicate(timeout=200)
    assert json.loads(output)["inserted"] == 1 and "trying again" not in said


@pytest.mark.slow
@SAME_ENGINE
def test_a_connection_that_has_gone_silent_is_replaced(tmp_path, source, target):
    fill(source, 1_000)
    has_ended = threading.Event()
    target.proxy.on_request = once_at(b"marked", has_ended.wait)
    with syncing(tmp_path, source.address("t"), target.far("t")) as process:
        output, said = process.communicate(timeout=200)
    has_ended.set()
    assert json.loads(output)["inserted"] == 1_000 and "trying again" in said


@BETWEEN_POSTGRES
def test_a_source_that_stalls_keeps_no_transaction_open(tmp_path, source, target):
    query = "SELECT n AS id, CASE n WHEN 60000 THEN pg_advisory_xact_lock(1)::text END FROM generate_series(1, 60001) n"
    own = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid() AND "
    with source.connect() as holder:
        holder.cursor().execute("SELECT pg_advisory_lock(1)")
        with syncing(tmp_path, source.address(), target.far("t"), f"--query={query}") as process:
            eventually(lambda: source.sql(own + "wait_event = 'advisory'"), "the source stalls")
            time.sleep(1)
            eventually(lambda: not target.sql(own + "backend_xid IS NOT NULL"), "the destination is free")
            holder.cursor().execute("SELECT pg_advisory_unlock(1)")
            output, said = process.communicate(timeout=100)
    assert json.loads(output)["inserted"] == 60_001 and "trying again" not in said
