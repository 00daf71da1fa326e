# SPDX-License-Identifier: Apache-2.0
"""What a source that cannot go on costs its database: open snapshots, and retained WAL."""

import collections
import contextlib
import json
import re
import signal
import sqlite3

import pytest
from change_support import logical_server, other, shop  # noqa: F401, I001  first: it extends the import path
from copying import copying
from flow_support import UNAVAILABLE, action, make_webhook, received, serve  # noqa: F401
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from program import run_cli
from waiting import eventually

ROWS = 2000
WIDE = 12_000  # the rows then exceed the sockets' buffers
LIMITS = {"FLEXI_QUEUE_MAX_MESSAGES": "100", "FLEXI_QUEUE_SNAPSHOT_WAIT": "2s"}


class PostgresTable:
    def __init__(self, request):
        database = request.getfixturevalue("shop")
        self.sql, self.url = database.sql, database.url

    def is_held(self):
        return self.sql(
            "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND xact_start IS NOT NULL"
            " AND application_name ~ 'flexiconnect' UNION ALL SELECT 1 FROM pg_stat_activity"
            " WHERE datname = current_database() AND backend_type = 'walsender' AND backend_xmin IS NOT NULL"
        )


class MysqlTable:
    def __init__(self, request):
        database = MysqlDatabase(request.getfixturevalue("binlog_server"))
        self.sql, self.url = database.sql, database.url

    def is_held(self):
        return self.sql(
            "SELECT 1 FROM information_schema.innodb_trx JOIN information_schema.processlist"
            " ON id = trx_mysql_thread_id WHERE db = DATABASE()"
        )


class SqliteTable:
    def __init__(self, request):
        self.path = request.getfixturevalue("tmp_path") / "shop.db"
        self.sql("PRAGMA journal_mode = WAL")

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.path, isolation_level=None, timeout=0.5)) as connection:
            connection.create_function("repeat", 2, str.__mul__)
            return connection.execute(statement).fetchall()

    def url(self, rest):
        return f"sqlite:{self.path}" + rest.replace("/t?", "?table=t&")

    def is_held(self):
        self.sql("PRAGMA user_version = 1")
        return self.sql("PRAGMA wal_checkpoint(TRUNCATE)")[0][0]


def fill(table, key="PRIMARY KEY", width=1):
    table.sql(f"CREATE TABLE t (id int {key}, v int DEFAULT 0, at timestamp DEFAULT '2020-01-01 00:00:00', pad text)")
    table.sql("INSERT INTO t (id, pad) VALUES " + ",".join(f"({n}, repeat('x', {width}))" for n in range(ROWS)))
    if isinstance(table, PostgresTable) and not key:
        table.sql("ALTER TABLE t REPLICA IDENTITY FULL")
    return table


def serve_with_full_backlog(serve, url, **settings):
    server = serve(action(to=["file:out"]), **LIMITS | settings)
    server.cli("flows", "pause", "orders")
    server.reload(action(sources=[{"name": "shop", "url": url}], to=["file:out"]))
    eventually(lambda: server.get("/sources")[0]["taken"] >= 100, "the backlog is full")
    return server


def await_release(table):
    # MySQL refreshes innodb_trx only after 100 ms without a reader.
    eventually(lambda: not table.is_held(), "the snapshot has ended", seconds=20, interval=0.2)


def delivered(folder):
    file = folder / "out"
    return [json.loads(line) for line in file.read_bytes().split(b"\n")[:-1]] if file.exists() else []


def replayed(events):
    """The table that change events add up to."""
    rows = collections.defaultdict(list)
    for event in events:
        if event["op"] == "t":
            rows.clear()
        elif event["key"]:
            rows.pop(event["key"]["id"], None)
        elif event["before"]:
            rows[event["before"]["id"]].remove(event["before"]["v"])
        if event["after"]:
            rows[event["after"]["id"]].append(event["after"]["v"])
    return sorted((number, value) for number, values in rows.items() for value in values)


def change_and_expect_mirror(table, server):
    table.sql(f"UPDATE t SET v = 1 WHERE id IN (1, {ROWS - 1})")
    table.sql(f"DELETE FROM t WHERE id IN (2, {ROWS - 2})")
    table.sql("INSERT INTO t (id) VALUES (-1)")
    server.cli("flows", "resume", "orders")
    wanted = sorted(table.sql("SELECT id, v FROM t"))
    eventually(lambda: replayed(delivered(server.folder)) == wanted, "the events add up to the table", interval=0.5)


def expect_original_rows(server):
    server.cli("flows", "resume", "orders")
    eventually(lambda: len(delivered(server.folder)) >= ROWS, "all rows have come", interval=0.5)
    assert sorted((row["id"], row["v"]) for row in delivered(server.folder)) == [(n, 0) for n in range(ROWS)]


@contextlib.contextmanager
def frozen(server):
    server.process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        server.process.send_signal(signal.SIGCONT)


with_and_without_key = pytest.mark.parametrize("key", ["PRIMARY KEY", ""], ids=["key", "keyless"])
on_servers = pytest.mark.parametrize("kind", [PostgresTable, MysqlTable])
on_all = pytest.mark.parametrize("kind", [PostgresTable, MysqlTable, SqliteTable])


@on_all
@with_and_without_key
def test_a_change_source_ends_a_snapshot_that_waits(kind, key, request, serve):
    table = fill(kind(request), key)
    server = serve_with_full_backlog(serve, table.url("?changes=t"))
    await_release(table)
    change_and_expect_mirror(table, server)
    if key or kind is not SqliteTable:  # which copies a changed table without a key again
        assert "t" not in {event["op"] for event in delivered(server.folder)}


@on_all
def test_a_read_without_a_key_keeps_its_rows_although_they_change(kind, request, serve):
    table = fill(kind(request), key="", width=WIDE)
    server = serve_with_full_backlog(serve, table.url("/t?cursor=none"))
    await_release(table)
    table.sql("UPDATE t SET v = 1")
    expect_original_rows(server)
    eventually(lambda: server.rows("sources", "ended"), "the source has ended")


@on_servers
@pytest.mark.parametrize("rest", ["/t?cursor=none", "/t?cursor=at", "?query=SELECT * FROM t"])
def test_other_reads_end_a_snapshot_that_waits(kind, rest, request, serve):
    table = fill(kind(request))
    server = serve_with_full_backlog(serve, table.url(rest))
    await_release(table)
    expect_original_rows(server)


@on_servers
@pytest.mark.parametrize(("key", "width"), [("PRIMARY KEY", 1), ("", WIDE)], ids=["idle", "sending"])
def test_the_server_ends_the_snapshot_of_a_frozen_change_source(kind, key, width, request, serve):
    table = fill(kind(request), key, width)
    server = serve_with_full_backlog(serve, table.url("?changes=t"))
    with frozen(server):
        await_release(table)
    change_and_expect_mirror(table, server)


@on_servers
def test_the_server_ends_the_snapshot_of_a_frozen_read(kind, request, serve):
    table = fill(kind(request), width=WIDE)
    server = serve_with_full_backlog(serve, table.url("/t?cursor=none"))
    with frozen(server):
        await_release(table)
    expect_original_rows(server)


def test_without_a_temporary_folder_the_server_ends_the_snapshot(request, serve, tmp_path):
    table = fill(PostgresTable(request), key="")
    server = serve_with_full_backlog(serve, table.url("/t?cursor=none"), TMPDIR=str(tmp_path / "absent"))
    await_release(table)
    expect_original_rows(server)


def test_rows_in_the_temporary_file_are_read_again_after_a_restart(request, serve):
    table = fill(PostgresTable(request), key="")
    server = serve_with_full_backlog(serve, table.url("/t?cursor=none"))
    await_release(table)
    server.restart()
    expect_original_rows(server)


@pytest.mark.parametrize("flag", ["--drain", "--peek"])
def test_a_limited_copy_delivers_each_row_once_after_it_has_waited(flag, request, make_webhook, tmp_path):
    table, webhook = fill(PostgresTable(request)), make_webhook(UNAVAILABLE)
    settings = LIMITS | {"FLEXI_QUEUE_MAX_MESSAGES": "5", "FLEXI_QUEUE_RETRY_FACTOR": "1"}
    with copying(tmp_path, table.url("?changes=t"), webhook.url, "out", flag, "--limit=200", settings=settings) as copy:
        eventually(lambda: webhook.requests, "it has begun")
        await_release(table)
        webhook.always = None
        copy.finish()
    assert [event["key"]["id"] for event in delivered(tmp_path)] == list(range(200))


def test_verify_limits_how_long_the_server_waits_for_it(shop, other, tmp_path):
    names = "'tcp_user_timeout', 'idle_in_transaction_session_timeout'"
    shop.sql(f"CREATE VIEW t AS SELECT setting FROM pg_settings WHERE name IN ({names})")
    other.sql("CREATE TABLE t AS SELECT '300000' AS setting FROM generate_series(1, 2)")
    done = run_cli("verify", shop.url("/t"), other.url("/t"), "--wait=0s", cwd=tmp_path)
    assert done.returncode == 0, done.stdout + done.stderr


@pytest.mark.parametrize("is_shared", [False, True], ids=["embedded", "shared"])
def test_retained_wal_is_measured_and_alerted_in_every_state(is_shared, request, other, serve, make_webhook):
    table, webhook = fill(PostgresTable(request)), make_webhook()
    server = serve_with_full_backlog(
        serve,
        table.url("?changes=t"),
        FLEXI_ALERTS_TO=webhook.url,
        FLEXI_ALERTS_AFTER=0,
        FLEXI_ALERTS_INTERVAL="100ms",
        FLEXI_ALERTS_RETAINED_BYTES="500kB",
        **{"FLEXI_JOURNAL_URL": other.url()} if is_shared else {},
    )

    def gauge():
        values = re.findall(r"^flexi_source_retained_bytes\S* (\S+)", server.http.get("/metrics").text, re.M)
        return sum(map(float, values))

    def expect_growth():
        table.sql("SELECT pg_logical_emit_message(true, 'test', repeat('x', 1000000))")
        [(least,)] = table.sql(
            "SELECT pg_current_wal_lsn() - min(restart_lsn) FROM pg_replication_slots"
            " WHERE database = current_database()"
        )
        eventually(lambda: gauge() >= least, "the gauge follows the slot", seconds=20, interval=0.3)

    def alerts(cause):
        return [alert["over"] for alert in map(json.loads, received(webhook)) if alert["cause"] == cause]

    expect_growth()  # in the first snapshot
    eventually(lambda: alerts("retained: orders@shop"), "there is an alert")
    server.cli("flows", "pause", "orders@shop")
    expect_growth()
    server.restart()
    expect_growth()
    table.sql("ALTER TABLE t RENAME TO gone")
    server.cli("flows", "resume", "orders@shop")
    eventually(lambda: server.rows("sources", "failing"), "the source fails")
    expect_growth()
    assert alerts("retained: orders@shop") == [False, False]  # one from each process
