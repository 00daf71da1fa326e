# SPDX-License-Identifier: Apache-2.0
"""A lock is named, an abandoned statement is cancelled, and a frozen process loses its locks."""

import contextlib
import json
import signal
import sqlite3
import time

import mysql_server
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import Copy, handles_signal, run_copy
from flow_support import action, lines, serve  # noqa: F401
from lock_support import expect_none, open_table
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from waiting import eventually

ENGINES = ["postgres", "pooler", "mysql"]
TABLE_LOCK = "waits for a lock on the table"
STALL_SECONDS = 30


@pytest.fixture
def table(request, engine):
    with open_table(request, engine) as opened:
        yield opened


def running(folder, *arguments, command="copy"):
    return contextlib.closing(Copy(folder, *arguments, command=command))


def expect_said(copy, *texts):
    with contextlib.suppress(AssertionError):  # the next one shows what it has said
        eventually(lambda: all(text in copy.said() for text in texts) or copy.process.poll() is not None, "", 25)
    assert all(text in copy.said() for text in texts), copy.said()


def shown_flows(server):
    return " ".join(server.cli("flows").split())


def write_rows(folder, ids, note="new"):
    file = folder / "in.jsonl"
    file.write_text("".join(json.dumps({"id": number, "note": note}) + "\n" for number in ids))
    return file


def slow_query(engine):
    """It keeps the server busy for minutes, and sends nothing."""
    if engine == "mysql":
        return "?query=SELECT benchmark(10000000000, id %2B 1) AS n FROM t"
    return "?query=SELECT pg_sleep(600)::text AS n FROM t"


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("rest", ["/t", "/t?cursor=none", "?query=SELECT * FROM t", "?changes=t&follow=no"])
@pytest.mark.extended_unless(rest=["/t"])
def test_a_reader_names_the_lock_and_a_stop_cancels_its_statement(table, rest, tmp_path):
    with table.locked() as holder, running(tmp_path, table.url(rest), "out.jsonl") as copy:
        expect_said(copy, TABLE_LOCK + " t, ", holder)
        copy.stop()
        expect_none(table.waiting, "waiting statement")


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("command", ["copy", "verify", "replace"])
@pytest.mark.parametrize("number", [signal.SIGTERM, signal.SIGKILL])
@pytest.mark.extended_unless(command=["verify"])
def test_no_statement_waits_on_after_its_process(table, engine, command, number, tmp_path):
    words = {
        "copy": ["copy", table.url("?query=SELECT * FROM t"), "out.jsonl"],
        "verify": ["verify", table.url(), "other.db"],
        "replace": ["copy", write_rows(tmp_path, [2]), table.url("/t"), "--replace"],
    }[command]
    with contextlib.closing(sqlite3.connect(tmp_path / "other.db")) as other:
        other.execute("CREATE TABLE t (id integer PRIMARY KEY, note text)")
    is_unnoticed = engine == "mysql" and not mysql_server.IS_MARIADB and number == signal.SIGKILL
    with table.locked(), running(tmp_path, *words[1:], command=words[0]) as process:
        eventually(lambda: table.waiting() or process.process.poll() is not None, "it waits")
        eventually(lambda: handles_signal(process.process.pid, signal.SIGTERM), "it would cancel its statement", 5)
        assert process.process.poll() is None, process.said()
        process.process.send_signal(number)
        assert process.wait() != 0
        expect_none(table.waiting, "waiting statement", 70 if is_unnoticed else 10)
    assert table.sql("SELECT id FROM t") == [(1,)]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_stop_cancels_a_long_query(table, engine, tmp_path):
    with running(tmp_path, table.url(slow_query(engine)), "out.jsonl") as copy:
        eventually(table.sleeping, "the query runs")
        copy.stop()
    expect_none(table.sleeping, "running query")


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres"])
def test_flows_names_the_lock_and_a_pause_cancels_the_statement(table, serve, tmp_path):
    server = serve(action(sources=[table.url("/t")], to=["file:out"]))
    eventually(lambda: lines(tmp_path / "out"), "the first row has come")
    [source] = server.get("/sources")
    with table.locked() as holder:
        eventually(lambda: holder in shown_flows(server), "the holder is named", 25)
        assert TABLE_LOCK in server.rows("sources", "failing")[0]["because"]
        server.cli("flows", "pause", source["label"])
        expect_none(table.waiting, "waiting statement")
        server.cli("flows", "resume", source["label"])
        eventually(lambda: holder in shown_flows(server), "it waits again", 25)
    table.sql("INSERT INTO t VALUES (2, 'two')")
    eventually(
        lambda: len(lines(tmp_path / "out")) == 2 and "for a lock" not in shown_flows(server), "it has recovered"
    )


@pytest.mark.slow
@pytest.mark.parametrize("engine", ENGINES)
def test_scheduled_reports_do_not_use_up_connections(table, serve, tmp_path):
    reports = [f"report{number}" for number in range(6)]
    job = {"query": "SELECT * FROM t", "replace": True, "schedule": "@daily"}
    server = serve("".join(action(name, sources=[table.url()], to=[f"{name}.csv"], **job) for name in reports))
    with table.locked() as holder:
        for name in reports:
            server.send({}, action=name)
        seen = set()

        def has_retried():
            waiting = table.waiting()
            assert len(waiting) <= len(reports) + 2  # a cancel may be on its way
            seen.update(waiting)
            return len(seen) >= 3 * len(reports)

        eventually(has_retried, "each has been tried three times", 150, interval=0.2)
        assert holder in shown_flows(server)
    eventually(lambda: all((tmp_path / f"{name}.csv").exists() for name in reports), "the reports are written")


@pytest.mark.slow
@pytest.mark.parametrize("engine", ["postgres"])
def test_a_replacement_outwaits_a_short_lock_on_its_source(table, tmp_path):
    with contextlib.ExitStack() as lock:
        lock.enter_context(table.locked())
        with running(tmp_path, table.url("?query=TABLE t"), "out.csv", "--replace", "--strict") as copy:
            is_old = "wait_event_type = 'Lock' AND query_start < now() - interval '14 s'"
            eventually(lambda: table.sessions(is_old), "it waits for longer than it would retry")
            lock.close()
            copy.finish()
    assert lines(tmp_path / "out.csv") == ["id,note", "1,one"]


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("flags", [[], ["--replace"]], ids=["append", "replace"])
@pytest.mark.extended
def test_a_destination_names_the_lock(table, flags, tmp_path):
    with contextlib.ExitStack() as lock:
        holder = lock.enter_context(table.locked())
        with running(tmp_path, write_rows(tmp_path, [2, 3]), table.url("/t"), *flags) as copy:
            expect_said(copy, TABLE_LOCK + " t, ", holder)
            eventually(lambda: len(table.waiting()) <= 1, "earlier attempts have ended", 3)
            lock.close()
            copy.finish()
    assert table.sql("SELECT id FROM t ORDER BY id") == [(1,)] * (not flags) + [(2,), (3,)]


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended
def test_a_locked_row_is_named(table, engine, tmp_path):
    if engine == "mysql":
        table.sql(f"GRANT PROCESS ON *.* TO {table.name}; GRANT SELECT ON performance_schema.* TO {table.name}")
    with (
        table.locked("UPDATE t SET note = 'mine'") as holder,
        running(tmp_path, write_rows(tmp_path, [1]), table.url("/t?upsert=id")) as copy,
    ):
        if engine == "mysql":
            expect_said(copy, f"a row of {table.name}.t, held by connection {table.holder} (user root)")
        else:
            expect_said(copy, "a row of t, " + holder)


@pytest.mark.parametrize("engine", ["mysql"])
@pytest.mark.skipif(mysql_server.IS_MARIADB, reason="MariaDB does not list metadata locks by default")
def test_mysql_names_the_holder_of_a_table_to_a_privileged_user(table, tmp_path):
    with table.locked(), running(tmp_path, table.database.url("/t"), "out.jsonl") as copy:
        expect_said(copy, f"the table {table.name}.t, held by connection {table.holder} (user root)")


@pytest.mark.parametrize("engine", ["postgres"])
@pytest.mark.parametrize(
    "flags", [["--drain"], ["--once"], ["--once", "--mask=t.note=1"]], ids=["drain", "once", "masked"]
)
@pytest.mark.extended
def test_a_mirror_names_the_lock(table, flags, tmp_path):
    table.login = table.database.url().split("//")[1].split("@")[0]  # a publication needs a superuser
    with table.locked() as holder, running(tmp_path, table.url(), "mirror.db", *flags, command="mirror") as mirror:
        expect_said(mirror, "waits for a lock on", holder)
        mirror.stop()
        expect_none(table.waiting, "waiting statement")


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
@pytest.mark.extended
def test_a_frozen_server_does_not_hold_up_a_stop(table, engine, tmp_path):
    server = table.database.server
    with running(tmp_path, table.url(slow_query(engine)), "out.jsonl") as copy:
        [session] = eventually(table.sleeping, "the query runs")
        server.process.send_signal(signal.SIGSTOP) if engine == "mysql" else server.freeze()
        try:
            began = time.monotonic()
            copy.stop()
            assert time.monotonic() - began < 6
        finally:
            server.process.send_signal(signal.SIGCONT) if engine == "mysql" else server.thaw()
    if engine == "mysql":
        table.sql(f"KILL {session}")


@pytest.mark.parametrize("engine", ["sqlite", "duckdb"])
@pytest.mark.extended
def test_a_stop_ends_a_long_query_of_a_file(request, engine, tmp_path):
    def has_computed():
        ticks = (tmp_path / f"/proc/{copy.process.pid}/stat").read_text().split()[13]
        return int(ticks) > 100

    database = open_database(request, engine)
    database.sql("CREATE TABLE t (id int)")
    endless = "WITH RECURSIVE n(i) AS (SELECT 1 UNION ALL SELECT 1 FROM n) SELECT count(*) AS total FROM n"
    with running(tmp_path, database.address(options=f"query={endless}"), "out.jsonl") as copy:
        eventually(has_computed, "the query has run for a second")
        copy.stop()
    assert not lines(tmp_path / "out.jsonl")


@pytest.mark.slow
@pytest.mark.parametrize(
    ("engine", "mode", "moment"),
    [
        ("postgres", "append", "in a statement"),
        ("postgres", "upsert", "between statements"),
        ("postgres", "replace", "in a statement"),
        ("pooler", "upsert", "between statements"),
        ("pooler", "replace", "in a statement"),
        ("mysql", "append", "between statements"),
        ("mysql", "replace", "between statements"),
    ],
)
def test_a_frozen_process_loses_its_locks_and_no_row(table, engine, mode, moment, tmp_path):
    count = 200_000
    key = "" if mode == "append" else "PRIMARY KEY"
    table.sql(f"DELETE FROM t; ALTER TABLE t DROP {'PRIMARY KEY' if engine == 'mysql' else 'CONSTRAINT t_pkey'}")
    if key:
        table.sql(f"ALTER TABLE t ADD {key} (id)")
    state = "active" if moment == "in a statement" else "idle in transaction"

    def is_waiting_for_client():
        if engine == "mysql":
            return table.sessions("command = 'Sleep'")
        return table.sessions(f"wait_event = 'ClientRead' AND state = '{state}'")

    def is_settled():
        if engine == "mysql":
            return not table.sessions("command <> 'Sleep'")
        return not table.sessions("state = 'active' AND application_name !~ 'guard' AND wait_event_type IS NULL")

    def freeze_with_lock():
        assert copy.process.poll() is None, copy.said()
        if table.is_free() if engine != "mysql" else not table.sessions("command <> 'Sleep'"):
            return False
        if moment == "in a statement" and not table.sessions("application_name ~ 'guard' AND state = 'active'"):
            return False
        copy.process.send_signal(signal.SIGSTOP)
        eventually(is_settled, "the server has done what it has received")
        if is_waiting_for_client() and not table.is_free() and is_waiting_for_client():
            return True
        copy.process.send_signal(signal.SIGCONT)
        return False

    rest = "/t?upsert=id" if mode == "upsert" else "/t"
    flags = ["--replace"] * (mode == "replace")
    with running(tmp_path, write_rows(tmp_path, range(count), "x" * 100), table.url(rest), *flags) as copy:
        eventually(freeze_with_lock, "it is frozen with a lock", interval=0.01)
        eventually(table.is_free, "the server has ended its transaction", STALL_SECONDS + 20, interval=0.5)
        copy.process.send_signal(signal.SIGCONT)
        assert copy.wait(180) == 0, copy.said()
    assert table.sql("SELECT count(*), count(DISTINCT id) FROM t") == [(count, count)]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_destination_s_transaction_has_a_time_limit(table, engine, tmp_path):
    """The quick part of the test above."""
    if engine == "mysql":
        table.sql("CREATE TRIGGER noting BEFORE INSERT ON t FOR EACH ROW SET NEW.note = concat(@@wait_timeout, 's')")
    else:
        table.sql("ALTER TABLE t ALTER note SET DEFAULT current_setting('idle_in_transaction_session_timeout')")
    run_copy(tmp_path, "-", table.url("/t"), stdin=b'{"id":2}\n')
    assert table.sql("SELECT note FROM t WHERE id = 2") == [(f"{STALL_SECONDS}s",)]
    if engine == "postgres":
        table.sql(f"ALTER ROLE {table.name} SET idle_in_transaction_session_timeout = '9s'")
        run_copy(tmp_path, "-", table.url("/t"), stdin=b'{"id":3}\n')
        assert table.sql("SELECT note FROM t WHERE id = 3") == [("9s",)]
