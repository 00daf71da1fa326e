# SPDX-License-Identifier: Apache-2.0
"""Values whose meaning depends on their column, such as a number for an interval."""

import contextlib
import datetime
import json
import sqlite3

import pytest
from change_support import logical_server, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, run_copy
from mirror_support import Mirror
from mirroring import run, verify
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from waiting import eventually


def seconds(shop):
    return [span / datetime.timedelta(seconds=1) for (span,) in shop.sql("SELECT span FROM t ORDER BY id")]


@pytest.mark.parametrize(
    ("unit", "converted"), [("none", []), ("s", [1_500_000, -2000]), ("us", [1.5, -0.002]), ("ns", [0.0015, -0.000002])]
)
def test_durations_in_rows(shop, tmp_path, unit, converted):
    shop.sql("CREATE TABLE t (id serial, span interval)")
    (tmp_path / "in.jsonl").write_text('{"span":0}\n{"span":"00:01:30"}\n{"span":1.5e6}\n{"span":"-2000"}\n')
    url = shop.url(f"/t?durations={unit}" if converted else "/t")
    said = run_copy(tmp_path, "in.jsonl", url, status=0 if converted else 1).said
    assert ("?durations=" in said) == (not converted)
    assert seconds(shop) == [0, 90, *converted]


def test_a_mirror_waits_for_the_unit(shop, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "app.db")) as source:
        source.executescript("CREATE TABLE t (id integer PRIMARY KEY, span bigint); INSERT INTO t VALUES (1, 90500000)")
    shop.sql("CREATE TABLE t (id bigint PRIMARY KEY, span interval)")
    mirror = Mirror(shop, shop, tmp_path)
    mirror.source_url = str(tmp_path / "app.db")
    mirror.waits("?durations=")
    mirror.target_url += "?durations=us"
    mirror.drain()
    assert seconds(shop) == [90.5]
    assert mirror.verify().returncode == 0
    shop.sql("UPDATE t SET span = '90500000 s'")
    assert mirror.verify().returncode == 1


def test_mysql_times_as_intervals(binlog_server, shop, tmp_path):
    source = MysqlDatabase(binlog_server)
    source.sql("CREATE TABLE t (id serial, span time(3), PRIMARY KEY (id))")
    source.sql("INSERT INTO t (span) VALUES ('00:00'), ('10:38'), ('838:59:59'), ('-33:02:00.5'), ('-00:00:01')")
    run(tmp_path, "mirror", source.url(), shop.url(), "--once", "--cast=t.span=interval")
    assert seconds(shop) == [span.total_seconds() for (span,) in source.sql("SELECT span FROM t ORDER BY id")]
    verify(tmp_path, source.url(), shop.url(), "--wait=0")
    shop.sql("UPDATE t SET span = span + '1 ms'")
    assert verify(tmp_path, source.url(), shop.url(), "--wait=0", status=1)["t"]["different"] == 5


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("options", ["", "upsert=id", "create=yes"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_running_flow_writes_for_the_present_types(request, engine, options, tmp_path):
    database, file = open_database(request, engine), tmp_path / "in.jsonl"
    database.sql("CREATE TABLE t (id int PRIMARY KEY, code int)")
    append_lines(file, [b'{"id":1,"code":1}'])

    def attempt(statement):
        """DuckDB's file opens only while the flow is idle."""
        try:
            return [tuple(row) for row in database.sql(statement) or [()]]
        except Exception as error:
            if "lock" not in str(error):
                raise
            return None

    with copying(tmp_path, f"{file}?follow=yes", database.address("t", options)):
        eventually(lambda: attempt("SELECT id FROM t") == [(1,)], "the first row arrives")
        for statement in ["ALTER TABLE t DROP code", "ALTER TABLE t ADD code text"]:
            eventually(lambda statement=statement: attempt(statement), statement)
        append_lines(file, [b'{"id":2,"code":"00420"}'])
        eventually(lambda: attempt("SELECT count(*) FROM t") == [(2,)], "the second row arrives")
    assert attempt("SELECT code FROM t WHERE id = 2") == [("00420",)]


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
@pytest.mark.parametrize("cursor", ["id", "at"])
@pytest.mark.extended
def test_a_running_flow_reads_the_present_types(request, engine, cursor, tmp_path):
    database, file = open_database(request, engine), tmp_path / "out.jsonl"
    database.sql("CREATE TABLE t (id integer PRIMARY KEY, at timestamp DEFAULT CURRENT_TIMESTAMP, code int)")
    database.sql("INSERT INTO t (id, code) VALUES (1, 1)")

    def codes():
        rows = map(json.loads, file.read_text().splitlines()) if file.exists() else []
        return {row["id"]: row.get("code") for row in rows}

    with copying(tmp_path, database.address("t", f"cursor={cursor}&poll=20ms"), file):
        eventually(lambda: 1 in codes(), "the first row arrives")
        database.sql("ALTER TABLE t DROP code")
        database.sql("ALTER TABLE t ADD code text")
        database.sql("INSERT INTO t (id, code) VALUES (2, '420')")
        eventually(lambda: 2 in codes(), "the second row arrives")
    assert codes()[2] == "420"


def test_a_role_with_privileges_on_columns_writes_for_the_present_types(shop, tmp_path):
    role, file = f"{shop.name}_writer", tmp_path / "in.jsonl"
    shop.sql(f"CREATE TABLE t (id int PRIMARY KEY, at timestamp, own text); CREATE ROLE {role} LOGIN PASSWORD 'secret'")
    shop.sql(f"GRANT INSERT (id, at), UPDATE (id, at), SELECT (id, at) ON t TO {role}")
    append_lines(file, [b'{"id":1}'])
    with copying(tmp_path, f"{file}?follow=yes", shop.url("/t?upsert=id", f"{role}:secret")):
        eventually(lambda: shop.sql("SELECT id FROM t"), "the first row arrives")
        shop.sql("ALTER TABLE t ALTER at TYPE timestamptz")
        append_lines(file, [b'{"id":2,"at":"2026-03-01T10:00:00+02:00"}'])
        eventually(lambda: shop.sql("SELECT id FROM t WHERE id = 2"), "the second row arrives")
    assert shop.sql("SELECT at = '2026-03-01 08:00Z' FROM t WHERE id = 2") == [(True,)]


def test_documents_and_paths_in_text_columns_of_sqlite(shop, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "app.db")) as source:
        source.execute("CREATE TABLE t (id integer PRIMARY KEY, a text, b json, path text)")
        source.executemany(
            "INSERT INTO t VALUES (?, ?, ?, ?)", [(1, '{"k":1.5}', "[1]", '$."a"'), (2, "[x", None, None)]
        )
        source.commit()
    shop.sql("CREATE TABLE t (id bigint PRIMARY KEY, a jsonb, b jsonb, path jsonpath)")
    mirror = Mirror(shop, shop, tmp_path)
    mirror.source_url = str(tmp_path / "app.db")
    mirror.drain()
    assert shop.sql("SELECT a, b, path::text FROM t ORDER BY id") == [({"k": 1.5}, [1], '$."a"'), ("[x", None, None)]
    assert mirror.verify().returncode == 0
    shop.sql("UPDATE t SET b = to_jsonb(b::text)")
    assert mirror.verify().returncode == 1


def test_an_ambiguous_date_in_a_change_needs_its_order(shop, tmp_path):
    shop.sql("CREATE TABLE t (id int PRIMARY KEY, day date)")
    change = b'{"op":"c","key":{"id":1},"after":{"id":1,"day":"03/04/2026"}}\n'
    assert "dates=" in run_copy(tmp_path, "-", shop.url("/t?apply=changes"), stdin=change, status=1).said
    (tmp_path / "again").mkdir()
    run_copy(tmp_path / "again", "-", shop.url("/t?apply=changes&dates=dmy"), stdin=change)
    assert shop.sql("SELECT day::text FROM t") == [("2026-04-03",)]
