# SPDX-License-Identifier: Apache-2.0
"""Loads and reads that are long enough for blocks, pages and background threads."""

import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, rows, sync

COUNT = 6_000
ROWS = [(n, None if n % 7 == 0 else n + 0.5, f'"{n}" é\\' + "x" * (n % 200)) for n in range(1, COUNT + 1)]
OBJECTS = [dict(zip(["id", "price", "note"], row, strict=True)) for row in ROWS]


def write_input(folder, objects=OBJECTS):
    return csv_file(folder, *map(json.dumps, objects), name="t.jsonl")


@pytest.fixture
def sqlite(request):
    return open_database(request, "sqlite")


@pytest.mark.parametrize("command", [["copy"], ["copy", "--replace"], ["sync"]], ids=" ".join)
def test_sqlite_keeps_the_order_of_rows_whose_fields_change(tmp_path, sqlite, command):
    sqlite.sql("CREATE TABLE t (id integer, price real, note text, late text DEFAULT 'no')")
    objects = [each | {"late": "yes"} if each["id"] % 2_500 == 0 else each for each in OBJECTS]
    run(tmp_path, *command, write_input(tmp_path, objects), sqlite.address("t"))
    assert sqlite.sql("SELECT * FROM t ORDER BY rowid") == [(*row, "no" if row[0] % 2_500 else "yes") for row in ROWS]


@pytest.mark.parametrize(
    ("definition", "wrong"),
    [
        ("(id integer, price real, note text NOT NULL)", {"note": None}),
        ("(id integer UNIQUE, price real, note text)", {"id": 1}),
        ("(id integer, price real check(price > 0), note text)", {"price": -1}),
        ("(id integer, price real, note text) STRICT", {"id": 0.5}),
    ],
)
def test_sqlite_names_a_refused_row_among_many(tmp_path, sqlite, definition, wrong):
    sqlite.sql(f"CREATE TABLE t {definition}")
    name = write_input(tmp_path, [*OBJECTS[:3_000], OBJECTS[3_000] | wrong, *OBJECTS[3_001:]])
    assert "row 3001" in run_copy(tmp_path, name, sqlite.address("t"), "--replace", status=1).said


def test_a_failed_insert_in_the_background_commits_nothing(tmp_path, sqlite):
    """The default fails in each row that lacks the field."""
    sqlite.sql("CREATE TABLE t (id integer, price real, note text, late DEFAULT (abs(-9223372036854775807 - 1)))")
    sqlite.sql("INSERT INTO t (id, late) VALUES (0, 0)")
    assert "overflow" in run_copy(tmp_path, write_input(tmp_path), sqlite.address("t"), "--replace", status=1).said
    assert rows(sqlite, "id") == [(0,)]


def test_sqlite_resumes_a_read_with_or_without_a_temporary_file(tmp_path, sqlite):
    sync(tmp_path, write_input(tmp_path), sqlite.address("t"))
    command, without = ["copy", sqlite.address("t"), "-"], {"TMPDIR": str(tmp_path / "missing")}
    printed = run(tmp_path, *command, "--limit=2000").stdout
    printed += run(tmp_path, *command, "--limit=2000", **without).stdout
    printed += run(tmp_path, *command).stdout
    assert json_lines(printed) == OBJECTS


def test_a_long_result_of_an_adbc_driver_is_whole(request, tmp_path):
    warehouse = open_database(request, "adbc_sqlite")
    sync(tmp_path, write_input(tmp_path), warehouse.address("t"))
    sync(tmp_path, warehouse.address("t"), "back.jsonl")
    assert json_lines((tmp_path / "back.jsonl").read_text()) == OBJECTS


@pytest.mark.parametrize("engine", ["mysql", "postgres"])
def test_a_cursor_knows_the_last_row_of_a_long_page(request, tmp_path, engine):
    source = open_database(request, engine)
    objects = [each | {"note": each["note"] * 4} for each in OBJECTS]  # several batches
    sync(tmp_path, write_input(tmp_path, objects), source.address("t"), "--key=id")
    command = [source.address("t"), "-", "--drain"]
    assert json_lines(run_copy(tmp_path, *command).stdout) == objects
    again = run_copy(tmp_path, *command)
    assert (again.stdout, "cursor-row-changed" in again.said) == (b"", False)
    source.sql(f"UPDATE t SET note = 'other' WHERE id = {COUNT}")
    assert "cursor-row-changed" in run_copy(tmp_path, *command).said
