# SPDX-License-Identifier: Apache-2.0
"""A job that is repeated after its source's columns have changed keeps each value under its own name."""

from datetime import datetime

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from duckdb_system import connect_duckdb
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from sql_databases import ENGINES, open_database
from syncing import csv_file
from workbooks import sheets_of


@pytest.fixture(scope="module", autouse=True)
def duckdb_library():
    install_duckdb(BINARY)


@pytest.mark.parametrize("command", [["mirror", "--once"], ["sync"]], ids=["mirror", "sync"])
@pytest.mark.parametrize("origin", ["mysql", "sqlite"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres"], origin=["mysql"])
def test_a_dropped_column_renames_no_other(request, tmp_path, command, origin, engine):
    source, destination = open_database(request, origin, "in"), open_database(request, engine, "out")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, spare int, qty int, price int)")
    source.sql("INSERT INTO t VALUES (1, 2, 3, 4)")
    run(tmp_path, *command, source.address(), destination.address())
    destination.sql("CREATE VIEW report AS SELECT qty, price FROM t")
    source.sql("ALTER TABLE t DROP COLUMN spare")
    run(tmp_path, *command, source.address(), destination.address())
    for relation in ("t", "report"):
        assert list(destination.sql(f"SELECT qty, price FROM {relation}")) == [(3, 4)]


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
def test_an_added_column_is_no_changed_row(request, tmp_path, engine):
    source = open_database(request, engine)
    source.sql("CREATE TABLE t (id int PRIMARY KEY, qty int)")
    source.sql("INSERT INTO t VALUES (1, 2)")
    arguments = ["copy", source.address("t", "cursor=id"), "-", "--drain", "--strict", "--data-dir=data"]
    run(tmp_path, *arguments)
    source.sql("ALTER TABLE t ADD COLUMN note varchar(9) DEFAULT 'none'")
    source.sql("INSERT INTO t VALUES (2, 3, 'new')")
    assert run(tmp_path, *arguments).stdout == '{"id":2,"qty":3,"note":"new"}\n'


@pytest.mark.parametrize(
    ("engine", "key", "migration", "row"),
    [
        ("postgres", "serial", "ALTER qty TYPE bigint", "2.5"),
        ("postgres", "serial", "ALTER fare TYPE numeric(9,3)", "2.500"),
        ("postgres", "int", "ALTER fare TYPE numeric(9,3)", "2.500"),
        ("mysql", "int", "MODIFY qty bigint", "2.5"),
    ],
)
def test_a_widened_column_is_no_changed_row(request, tmp_path, engine, key, migration, row):
    source = open_database(request, engine)
    source.sql(f"CREATE TABLE t (id {key} PRIMARY KEY, qty int, fare decimal(5,1))")
    source.sql(f"INSERT INTO t VALUES ({'DEFAULT' if key == 'serial' else 1}, 2, 1.5)")
    arguments = ["copy", source.address("t", "cursor=id"), "-", "--drain", "--data-dir=data"]
    run(tmp_path, *arguments, "--strict")
    source.sql(f"ALTER TABLE t {migration}")
    assert run(tmp_path, *arguments, "--strict").stdout == ""
    source.sql(f"INSERT INTO t VALUES ({'DEFAULT' if key == 'serial' else 2}, 3, 2.5)")
    assert run(tmp_path, *arguments, "--strict").stdout == f'{{"id":2,"qty":3,"fare":{row}}}\n'
    source.sql("UPDATE t SET qty = 4")
    assert "row 2 has changed" in run(tmp_path, *arguments).stderr


@pytest.mark.parametrize("command", ["sync", "copy"])
def test_a_duckdb_column_gains_its_sources_time_zone(request, tmp_path, command):
    source = open_database(request, "postgres")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, at timestamp); INSERT INTO t VALUES (1, '2020-01-01 10:00')")
    arguments = [command, source.address("t"), "t.duckdb", *(["--create", "--drain"] if command == "copy" else [])]
    run(tmp_path, *arguments)
    source.sql("ALTER TABLE t ALTER at TYPE timestamptz USING at AT TIME ZONE 'UTC'")
    source.sql("INSERT INTO t VALUES (2, '2020-01-01 10:00+02')")
    run(tmp_path, *arguments)
    with connect_duckdb(tmp_path / "t.duckdb") as judge:
        found = judge.execute('SELECT typeof("at"), epoch("at") FROM t ORDER BY id').fetchall()
    assert found == [("TIMESTAMP WITH TIME ZONE", 1577872800), ("TIMESTAMP WITH TIME ZONE", 1577865600)]


def test_a_time_among_dates_is_named_when_it_makes_a_parquet_column_text(tmp_path):
    file = csv_file(tmp_path, "id,day", "1,2019-03-15", "2,2019-03-16", "3,2019-03-17T13:30:00")
    said = run(tmp_path, "copy", file, "t.parquet").stderr
    assert "2019-03-17T13:30:00" in said
    assert "does not fit date, so the column is text" in said


def test_parquet_columns_follow_their_source_to_text(request, tmp_path):
    source = open_database(request, "postgres")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, zip int, code int); INSERT INTO t VALUES (1, 2, 3)")
    arguments = ["copy", source.address("t", "cursor=id"), "t.parquet", "--drain"]
    run(tmp_path, *arguments)
    source.sql("ALTER TABLE t ALTER zip TYPE text, ALTER code TYPE text; INSERT INTO t VALUES (2, 'SW1A', 'x')")
    said = run(tmp_path, *arguments).stderr
    assert said.count("so the column is text") == 2
    with connect_duckdb(tmp_path / "judge.duckdb") as judge:
        found = judge.execute(f"SELECT zip, code, typeof(zip) FROM '{tmp_path}/t.parquet' ORDER BY id").fetchall()
    assert found == [("2", "3", "VARCHAR"), ("SW1A", "x", "VARCHAR")]


def test_dates_become_timestamps_beyond_sqlite(request, tmp_path):
    warehouse = open_database(request, "adbc_duckdb")
    for lines in (["1,2019-03-15"], ["1,2019-03-15", "2,2019-03-17T13:30:00"]):
        run(tmp_path, "sync", csv_file(tmp_path, "id,day", *lines), "t.db", "--key=id")
        run(tmp_path, "sync", "t.db", warehouse.address())
    times = [(datetime(2019, 3, 15),), (datetime(2019, 3, 17, 13, 30),)]
    assert list(warehouse.sql("SELECT day FROM t ORDER BY id")) == times
    run(tmp_path, "sync", "t.db", "t.xlsx", "--table=t")
    assert [(day,) for _, day in sheets_of((tmp_path / "t.xlsx").read_bytes())["t"][1:]] == times
