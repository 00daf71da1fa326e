# SPDX-License-Identifier: Apache-2.0
"""A long run of rows continues in PostgreSQL's binary COPY or MariaDB's bulk protocol, with the same results."""

import contextlib
import datetime
import json
import random
import sqlite3
import uuid

import mysql_server
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from gate import Gate
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from test_mysql import ROW, change, create_values, load
from waiting import eventually

COUNT = 1500
TEXTS = ["", "NULL", "\\N", "it's \\ '' \\\\'", "a\tb\r\n\\.\n", "Größe 😀", "x" * 250, "x" * 251, "?,?"]
IS_BINARY = "is_binary boolean DEFAULT (current_query() LIKE '%(FORMAT binary)')"
on_servers = pytest.mark.parametrize("engine", ["postgres", "mysql"])


@pytest.fixture
def postgres(request):
    return open_database(request, "postgres")


@pytest.fixture
def mysql(request):
    return open_database(request, "mysql")


def load_in_bulk(database, folder, address, rows):
    executions = "SHOW GLOBAL STATUS LIKE 'Com_stmt_execute'"
    before = database.sql(executions)
    load(folder, address, rows)
    assert (database.sql(executions) != before) == mysql_server.IS_MARIADB


def random_cells(chance):
    def digits(most):
        return "".join(chance.choices("000123456789", k=chance.randint(1, most)))

    day = datetime.date.fromordinal(chance.randint(1, datetime.date.max.toordinal()))
    clock = datetime.time(*map(chance.randrange, (24, 60, 60)))
    time = f"{day}{chance.choice('T ')}{clock}{chance.choice(['', '.' + digits(6)])}"
    number = f"{chance.choice(['', '-'])}{int(digits(14))}{chance.choice(['', '.' + digits(14)])}"
    cells = {f"int{size}": chance.randrange(256**size) - 256**size // 2 for size in (2, 4, 8)}
    cells |= dict.fromkeys(["numeric", "numeric(20,3)"], number)
    cells |= dict.fromkeys(["float4", "float8"], chance.uniform(-1, 1) * 10 ** chance.randint(-30, 30))
    cells |= dict.fromkeys(["text", "varchar(251)", "char(251)"], chance.choice(TEXTS))
    cells |= dict.fromkeys(["timestamp", "timestamp(2)"], time)
    cells |= {
        "date": day,
        "timestamptz": time + chance.choice(["Z", "+00", "-08", "+05:45", "-00:30"]),
        "boolean": chance.choice(["true", "false", "t", "f", "1", "0"]),
        "uuid": chance.choice([str.lower, str.upper])(str(uuid.UUID(bytes=chance.randbytes(16)))),
    }
    cells = {kind: str(cell) for kind, cell in cells.items()} | {"json": [number], "jsonb": {"a": time}}
    return {kind: cell if chance.random() < 0.9 else None for kind, cell in cells.items()}


def test_binary_values_are_those_that_postgresql_reads_from_text(postgres, tmp_path):
    rows = [random_cells(random.Random(n)) for n in range(COUNT)]
    columns = ", ".join(f'"{kind}" {kind}' for kind in rows[0])
    texts = ", ".join(f'"{kind}"::text' for kind in rows[0])
    postgres.sql(f"CREATE TABLE t (n serial, {columns}, {IS_BINARY})")
    load(tmp_path, postgres.address("t"), rows)
    wanted = postgres.sql(f"SELECT {texts} FROM json_populate_recordset(NULL::t, %s)", json.dumps(rows))
    assert postgres.sql(f"SELECT {texts} FROM t ORDER BY n") == wanted
    assert postgres.sql("SELECT count(*) FROM t WHERE is_binary")[0][0] > COUNT / 3


def test_a_first_copy_from_another_engine_is_binary_too(postgres, tmp_path):
    rows = [(n, f"{n / 8:.3f}", f"2026-04-03 17:30:{n % 60:02}", TEXTS[n % len(TEXTS)]) for n in range(COUNT)]
    with contextlib.closing(sqlite3.connect(tmp_path / "a.db")) as source, source:
        source.execute("CREATE TABLE t (n integer PRIMARY KEY, total decimal(9,3), at datetime, note text)")
        source.executemany("INSERT INTO t VALUES (?, ?, ?, ?)", rows)
    postgres.sql(f"CREATE TABLE t (n int PRIMARY KEY, total numeric(9,3), at timestamp, note text, {IS_BINARY})")
    run(tmp_path, "mirror", "a.db", postgres.address(), "--once")
    assert postgres.sql("SELECT n, total::text, at::text, note FROM t ORDER BY n") == rows
    assert postgres.sql("SELECT count(*) FROM t WHERE is_binary")[0][0] > COUNT / 3


def test_a_type_that_changes_between_deliveries_gets_no_bytes_of_the_old_one(postgres, tmp_path):
    postgres.sql(f"CREATE TABLE t (n bigint, {IS_BINARY})")
    append_lines(tmp_path / "in.jsonl", [b'{"n":7}'] * COUNT)
    with copying(tmp_path, "in.jsonl?follow=yes", postgres.address("t")):
        eventually(lambda: postgres.sql("SELECT count(*) FROM t") == [(COUNT,)], "the first rows arrive")
        postgres.sql("TRUNCATE t; ALTER TABLE t ALTER n TYPE float8")
        append_lines(tmp_path / "in.jsonl", [b'{"n":7}'] * COUNT)
        eventually(lambda: postgres.sql("SELECT count(*) FROM t") == [(COUNT,)], "the later rows arrive")
    assert postgres.sql("SELECT n, bool_or(is_binary) FROM t GROUP BY n") == [(7, True)]


def test_bulk_values_are_those_that_mariadb_reads_from_sql(mysql, tmp_path):
    create_values(mysql)
    nulls = dict.fromkeys(json.loads(ROW))
    mysql.sql("UPDATE t SET c21 = NULL")  # a file cannot tell JSON's null from NULL
    [wanted] = mysql.sql("SELECT * FROM t")
    mysql.sql("TRUNCATE t")
    load_in_bulk(mysql, tmp_path, mysql.address("t"), [ROW, nulls] * 300)
    assert mysql.sql("SELECT * FROM t") == [wanted, tuple(nulls.values())] * 300


def test_bulk_upserts_keep_their_order_and_their_text(mysql, tmp_path):
    mysql.sql("CREATE TABLE t (k int PRIMARY KEY, s text, first int DEFAULT (k * 2)) CHARSET utf8mb4")
    rows = [{"k": n % 700 - 350, "s": TEXTS[n % len(TEXTS)]} for n in range(COUNT)]
    load_in_bulk(mysql, tmp_path, mysql.address("t", "upsert=k"), rows)
    latest = {row["k"]: row["s"] for row in rows}
    assert mysql.sql("SELECT * FROM t ORDER BY k") == [(k, s, k * 2) for k, s in sorted(latest.items())]


@on_servers
def test_rows_that_interrupt_a_run_keep_their_place(request, tmp_path, engine):
    database = open_database(request, engine)
    database.sql(
        f"CREATE TABLE t (n int, d decimal(9,1), s {'longtext' if engine == 'mysql' else 'text, place serial'})"
    )
    rows = [{"n": n, "d": 1, "s": ""} for n in range(6000)]
    rows[500]["d"] = "104e-2"
    rows[2000]["s"] = "x" * 70_000
    del rows[5500]["s"]
    load(tmp_path, database.address("t", "round=yes"), rows)
    stored = database.sql("SELECT n, d, s FROM t" + ("" if engine == "mysql" else " ORDER BY place"))
    assert stored == [(row["n"], 1, row.get("s")) for row in rows]


@pytest.mark.parametrize(
    ("engine", "bad"),
    [
        *(
            (engine, bad)
            for engine in ("postgres", "mysql")
            for bad in ({"n": 3}, {"n": 2**31}, {"s": None}, {"s": "abcd"}, {"d": 1000}, {"day": "2026-02-30"})
        ),
        ("mysql", {"s": "abc "}),  # only a note
        ("mysql", {"s": "😀"}),
        ("postgres", {"s": "a\0"}),
    ],
)
def test_a_refused_row_within_a_run_is_the_only_dead_letter(request, tmp_path, engine, bad):
    database = open_database(request, engine)
    database.sql("CREATE TABLE t (n int PRIMARY KEY, s varchar(3) NOT NULL, d decimal(4,1), day date)")
    rows = [{"n": n, "s": "a", "d": 1, "day": "2026-01-01"} for n in range(COUNT)]
    rows[700] |= bad
    assert "in.jsonl:701: " in load(tmp_path, database.address("t"), rows, failed=1)
    assert database.sql("SELECT n FROM t ORDER BY n") == [(n,) for n in range(COUNT) if n != 700]


@on_servers
@pytest.mark.parametrize("ids", ["", ", message_id varchar(255) UNIQUE"])
def test_a_run_is_stored_once_after_a_kill(request, tmp_path, engine, ids):
    database = open_database(request, engine)
    database.sql(f"CREATE TABLE t (n int{ids})")
    kill_behind_a_delivery(tmp_path, database.address("t"), [b'{"n":%d}' % n for n in range(COUNT)])
    assert database.sql("SELECT n FROM t ORDER BY n") == [(n,) for n in range(COUNT)]


@pytest.mark.parametrize("given", [{}, {"id": None}])
def test_generated_numbers_have_no_gaps(mysql, tmp_path, given):
    mysql.sql("CREATE TABLE t (id serial, n int)")
    load(tmp_path, mysql.address("t"), [given | {"n": n} for n in range(COUNT)])
    assert mysql.sql("SELECT * FROM t ORDER BY id") == [(n + 1, n) for n in range(COUNT)]


def test_a_trigger_fires_for_each_row(mysql, tmp_path):
    mysql.sql("CREATE TABLE t (n int); CREATE TABLE audit (n int)")
    mysql.sql("CREATE TRIGGER copied AFTER INSERT ON t FOR EACH ROW INSERT INTO audit VALUES (NEW.n)")
    load(tmp_path, mysql.address("t"), [{"n": n} for n in range(COUNT)])
    assert mysql.sql("SELECT n FROM t") == mysql.sql("SELECT n FROM audit") == [(n,) for n in range(COUNT)]


@pytest.mark.parametrize(
    ("setting", "value"),
    [
        ("binlog_format", "STATEMENT"),
        ("binlog_format", "MIXED"),
        ("max_prepared_stmt_count", 0),
        ("max_allowed_packet", 200 << 10),
    ],
)
def test_no_setting_of_the_server_stops_a_load(mysql, tmp_path, setting, value):
    [(former,)] = mysql.sql(f"SELECT @@global.{setting}")
    mysql.sql(f"CREATE TABLE t (n int, s text); SET GLOBAL {setting} = %s", value)
    try:
        load(tmp_path, mysql.address("t"), [{"n": n, "s": "x" * 500} for n in range(COUNT)])
        loaded = mysql.sql("SELECT n FROM t")
        run_copy(tmp_path, "in.jsonl", mysql.address("t"), "--replace")
    finally:
        mysql.sql(f"SET GLOBAL {setting} = %s", former)
    assert loaded == mysql.sql("SELECT n FROM t") == [(n,) for n in range(COUNT)]


@pytest.mark.skipif(not mysql_server.IS_MARIADB, reason="MySQL has no bulk protocol")
@pytest.mark.parametrize("command", [b"\x13", b"\x01"], ids=["unknown command", "closed connection"])
def test_a_proxy_need_not_understand_the_bulk_protocol(request, mysql, tmp_path, command):
    port, replaced = request.getfixturevalue("binlog_server").port, []

    def replace_command(sent):
        if sent[3:5] != b"\0\xfa":
            return sent
        replaced.append(sent)
        return sent[:4] + command + sent[5:]

    mysql.sql("CREATE TABLE t (n int)")
    with Gate(("127.0.0.1", port)) as gate:
        gate.filter(lambda: replace_command)
        address = mysql.address("t", "sslmode=disable").replace(f":{port}/", f":{gate.port}/")
        load(tmp_path, address, [{"n": n} for n in range(COUNT)])
    assert len(replaced) == 1
    assert mysql.sql("SELECT n FROM t") == [(n,) for n in range(COUNT)]


@pytest.mark.skipif(not mysql_server.IS_MARIADB, reason="MySQL has no bulk protocol")
def test_a_bulk_command_that_loses_a_row_is_repeated_as_sql(request, mysql, tmp_path):
    port, shortened, row = request.getfixturevalue("binlog_server").port, [], b"\0\1x"

    def drop_a_row(sent):
        if sent[3:5] != b"\0\xfa":
            return sent
        shortened.append(sent)
        size = int.from_bytes(sent[:3], "little") - len(row)
        return size.to_bytes(3, "little") + sent[3:].replace(row, b"", 1)

    mysql.sql("CREATE TABLE t (s text)")
    with Gate(("127.0.0.1", port)) as gate:
        gate.filter(lambda: drop_a_row)
        address = mysql.address("t", "sslmode=disable").replace(f":{port}/", f":{gate.port}/")
        load(tmp_path, address, [{"s": "x"}] * COUNT)
    assert mysql.sql("SELECT count(*) FROM t") == [(COUNT,)]
    assert len(shortened) == 1


@pytest.mark.slow
@pytest.mark.skipif(not mysql_server.IS_MARIADB, reason="MySQL has no bulk protocol")
def test_an_old_release_gets_bulk_only_from_a_user_who_sees_triggers(tmp_path):
    executions = "SHOW GLOBAL STATUS LIKE 'Com_stmt_execute'"
    with mysql_server.Server("--version=10.11.10-MariaDB") as server:
        server.run(None, "CREATE DATABASE d; CREATE TABLE d.t (n int)")
        for n, scope in enumerate(["other.*", "*.*", "d.*", "d.t"]):
            server.run(None, f"CREATE USER u{n} IDENTIFIED BY 'p'; GRANT TRIGGER ON {scope} TO u{n}")
            server.run(None, f"GRANT SELECT, INSERT, UPDATE, DELETE, CREATE ON d.* TO u{n}")
            before = server.run(None, executions)
            load(tmp_path, server.url("d/t", f"u{n}:p"), [{"n": n}] * COUNT)
            assert (server.run(None, executions) != before) == (scope != "other.*"), scope


@pytest.mark.parametrize("engine", ENGINES)
def test_two_fields_of_a_change_may_fill_one_column_only_with_one_value(request, tmp_path, engine):
    database = open_database(request, engine)
    database.sql("CREATE TABLE t (id int PRIMARY KEY, name text)")
    events = [change("c", {"id": n}, {"id": n, "name": "a", "NAME": other}) for n, other in enumerate("ab")]
    assert "both match the column" in load(tmp_path, database.address("t", "apply=changes"), events, failed=1)
    assert database.sql("SELECT * FROM t") == [(0, "a")]
