# SPDX-License-Identifier: Apache-2.0
"""A number or a time is one key however it is written, and texts are never normalised."""

import json
from datetime import UTC, date, datetime

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import ENGINES, open_database
from syncing import csv_file, refusal, rows, sync, syncing

pytestmark = [
    pytest.mark.parametrize("engine", [*ENGINES, *ADBC_ENDS]),
    pytest.mark.extended_unless(engine=["sqlite", "mysql", "adbc_sqlite"]),
]


def file_of(folder, kind, keys):
    if kind == "csv":
        return csv_file(folder, "id,v", *(f"{key},x" for key in keys))
    if kind == "jsonl":
        return csv_file(folder, *(json.dumps({"id": key, "v": "x"}) for key in keys), name="t.jsonl")
    install_duckdb(BINARY)
    load_pyarrow()
    import pyarrow.parquet

    pyarrow.parquet.write_table(pyarrow.table({"id": keys, "v": ["x"] * len(keys)}), folder / "t.parquet")
    return "t.parquet"


@pytest.mark.parametrize("kind", ["csv", "jsonl", "parquet"])
def test_a_number_is_not_stored_twice(request, tmp_path, engine, kind):
    out = open_database(request, engine)
    histories = [([1], [1.0]), ([1.0], [1]), (["1", "A"], [1.0]), ([1.0], ["1", "A"]), (["A"], [1.0], ["1"])]
    for number, nights in enumerate(histories):
        for keys in nights:
            with syncing(
                tmp_path, file_of(tmp_path, kind, keys), out.address(f"t{number}"), "--key=id", "--keep"
            ) as run:
                said = run.communicate(timeout=120)
            assert run.returncode == 0 or (run.returncode == 1 and keys is nights[-1]), said
        stored = [key for (key,) in rows(out, "id", f"t{number}") if key != "A"]
        assert len(stored) == 1, (nights, stored)


@pytest.mark.parametrize(("kind", "flags"), [("jsonl", []), ("parquet", []), ("csv", ["--cast=id=text"])])
def test_texts_stay_different_keys(request, tmp_path, engine, kind, flags):
    out = open_database(request, engine)
    for keys in (["1", "1.1"], ["1.0", "1.10", "01"]):
        sync(tmp_path, file_of(tmp_path, kind, keys), out.address(), "--key=id", "--keep", *flags)
    assert sorted(rows(out, "id")) == [("01",), ("1",), ("1.0",), ("1.1",), ("1.10",)]


def test_a_day_is_not_stored_again_with_its_midnight(request, tmp_path, engine):
    out = open_database(request, engine)
    for clock in ("", " 00:00:00"):
        file = csv_file(tmp_path, "day,v", f"2012-01-03{clock},x", f"2012-01-04{clock},x")
        with syncing(tmp_path, file, out.address("t"), "--key=day", "--keep") as run:
            said = run.communicate(timeout=120)
        assert run.returncode == 0 or (run.returncode == 1 and clock), said
        assert rows(out, "count(*)") == [(2,)]


def stores_once(folder, kind, out, table, nights):
    """Each night has one key in another spelling, which must update its row or be refused."""
    for number, key in enumerate(nights):
        with syncing(folder, file_of(folder, kind, [key]), out.address(table), "--key=id", "--keep") as run:
            said = run.communicate(timeout=120)
        assert run.returncode == 0 or (run.returncode == 1 and number > 0), said
        assert "as 1.0" not in said[0]
        assert rows(out, "count(*)", table) == [(1,)], (nights[0], key)


# As pandas, Polars, DuckDB, JavaScript and spreadsheets write them.
SPELLINGS = [
    ["2026-03-01 10:00:00", "2026-03-01T10:00:00", "2026-03-01T10:00:00.000000", "2026-03-01 10:00"],
    ["2026-03-01 10:00:00", "2026-03-01 10:00:00+00:00", "2026-03-01T10:00:00.000Z", "2026-03-01 10:00:00-05:00"],
    ["2026-03-01 10:00:00.5+01:00", "2026-03-01T10:00:00.500000+0100", "2026-03-01 10:00:00.5+01"],
    ["2026-03-01T00:00:00.000000", "2026-03-01"],
]


@pytest.mark.parametrize("kind", ["csv", "jsonl"])
def test_a_time_is_not_stored_again_in_another_spelling(request, tmp_path, engine, kind):
    out = open_database(request, engine)
    for number, nights in enumerate(SPELLINGS):
        stores_once(tmp_path, kind, out, f"t{number}", nights)


def test_a_time_is_not_stored_again_with_another_type(request, tmp_path, engine):
    out = open_database(request, engine)
    instant = datetime(2026, 3, 1, tzinfo=UTC)
    stores_once(tmp_path, "parquet", out, "days", [date(2026, 3, 1), instant.replace(tzinfo=None)])
    stores_once(tmp_path, "parquet", out, "times", [instant.replace(tzinfo=None), instant])


def test_near_times_stay_different_keys(request, tmp_path, engine):
    out = open_database(request, engine)
    clocks = ["02:00:00+02:00", "02:00:00+01:00", "02:00:00.5+01:00", "02:00:00.05+01:00", "20:00:00+01:00"]
    for clock in clocks:
        sync(tmp_path, file_of(tmp_path, "csv", [f"2026-10-25 {clock}"]), out.address("t"), "--key=id", "--keep")
    assert rows(out, "count(*)") == [(len(clocks),)]


def test_a_text_key_refuses_only_the_times_that_it_has_already(request, tmp_path, engine):
    out = open_database(request, engine)
    command = [tmp_path, "t.csv", out.address("t"), "--key=id", "--keep"]
    for keys in (["tbc", "2026-03-01 10:00:00"], ["2026-03-01T01:00:00"]):
        file_of(tmp_path, "csv", keys)
        sync(*command)
    file_of(tmp_path, "csv", ["2026-03-01T10:00:00.000Z"])
    assert "1 of its rows would be stored twice" in refusal(*command)
    assert rows(out, "count(*)") == [(3,)]


@pytest.mark.parametrize("types", [("varchar(36)", "uuid"), ("uuid", "varchar(36)")], ids="-".join)
def test_a_key_that_becomes_a_uuid_or_text_is_not_stored_twice(request, tmp_path, engine, types):
    source, out = open_database(request, "postgres", "in"), open_database(request, engine)
    for night, declared in enumerate(types):
        source.sql(f"DROP TABLE IF EXISTS t; CREATE TABLE t (id {declared} PRIMARY KEY)")
        source.sql("INSERT INTO t VALUES ('A0EEBC999C0B4EF8BB6D6BB9BD380A11')")
        with syncing(tmp_path, source.address("t"), out.address("t"), "--keep") as run:
            said = run.communicate(timeout=120)
        assert run.returncode == 0 or (run.returncode == 1 and night == 1), said
        assert rows(out, "count(*)") == [(1,)]


def test_a_key_that_becomes_a_uuid_in_the_same_spelling_keeps_its_rows(request, tmp_path, engine):
    source, out = open_database(request, "postgres", "in"), open_database(request, engine)
    for night, declared in enumerate(["text", "uuid"]):
        source.sql(f"DROP TABLE IF EXISTS t; CREATE TABLE t (id {declared} PRIMARY KEY)")
        source.sql(f"INSERT INTO t VALUES (md5('stays')::uuid), (md5('{night}')::uuid)")
        sync(tmp_path, source.address("t"), out.address("t"), "--keep")
    assert rows(out, "count(*)") == [(3,)]


def test_a_cursor_keeps_purged_rows_when_the_key_becomes_an_unsigned_bigint(request, tmp_path, engine):
    source, out = open_database(request, "mysql", "in"), open_database(request, engine)
    source.sql("CREATE TABLE t (id int unsigned PRIMARY KEY, version int)")
    source.sql("INSERT INTO t VALUES (1, 1), (2, 2)")
    command = [tmp_path, source.address("t"), out.address("t"), "--cursor=version"]
    sync(*command)
    source.sql("DELETE FROM t WHERE id = 1")
    source.sql("ALTER TABLE t MODIFY id bigint unsigned")
    source.sql("INSERT INTO t VALUES (3, 3)")
    sync(*command)
    assert [int(key) for (key,) in rows(out, "id")] == [1, 2, 3]
