# SPDX-License-Identifier: Apache-2.0
"""A few values that do not have the type of their column."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import load_pyarrow
from sql_databases import ENGINES, open_database
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401


@pytest.mark.parametrize("engine", [*ENGINES, *ADBC_ENDS])
def test_a_word_among_sqlites_numbers_arrives_as_it_is(request, tmp_path, engine):
    source, target = open_database(request, "sqlite", "source"), open_database(request, engine)
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, n integer)")
    source.sql("INSERT INTO t VALUES (1, 7)")
    sync(tmp_path, source.address(), target.address())
    source.sql("INSERT INTO t VALUES (2, '12A')")
    sync(tmp_path, source.address(), target.address())
    assert [str(n) for _, n in rows(target)] == ["7", "12A"]


@pytest.mark.parametrize("command", ["copy", "sync"])
@pytest.mark.parametrize("engine", ["sqlite", "adbc_sqlite"])
def test_such_a_column_is_text_in_parquet(request, tmp_path, engine, command):
    source = open_database(request, engine)
    source.sql("CREATE TABLE t (n integer)")
    source.sql("INSERT INTO t VALUES (7), ('12A'), ('')")
    run(tmp_path, command, source.address("t"), "t.parquet")
    assert load_pyarrow().parquet.read_table(tmp_path / "t.parquet")["n"].to_pylist() == ["7", "12A", ""]


def test_a_column_follows_sqlite_from_times_to_text(tmp_path, db):
    for lines in (["1,2013-01-01T10:00:00Z"], ["1,2013-01-01T10:00:00Z", "2,unknown"]):
        sync(tmp_path, csv_file(tmp_path, "id,seen", *lines), "between.db", "--key=id")
        sync(tmp_path, "between.db", db.address())
    assert rows(db) == [(1, "2013-01-01T10:00:00Z"), (2, "unknown")]


def test_a_bare_exponent_is_a_number_only_among_fractions(tmp_path, db):
    sync(tmp_path, csv_file(tmp_path, "id,pressure,code", "1,1e3,1e3", "2,999.5,17", "3,NA,18"), db.address())
    assert rows(db) == [(1, 1000, "1e3"), (2, 999.5, "17"), (3, None, "18")]


@pytest.mark.parametrize("before", [["1", "NA", "2"], ["0.5"] * 20_000], ids=["a gap", "many numbers"])
def test_the_word_that_makes_a_column_text_is_named(tmp_path, before):
    said = run(tmp_path, "sync", csv_file(tmp_path, "n", *before, "tbd"), "t.db").stderr
    assert '"tbd" has made it a text column' in said


@pytest.mark.parametrize("output", ["t.db", "t.csv", "t.parquet", "t.xlsx"])
@pytest.mark.parametrize("line", [2, 500])
def test_a_line_that_was_cut_off_is_called_so(tmp_path, output, line):
    source = csv_file(tmp_path, *(f'{{"id":{n}}}' for n in range(1, line)), '{"id":', '{"id":0}', name="t.jsonl")
    said = refusal(tmp_path, source, output)
    assert f"t.jsonl:{line}: it is not a valid JSON object" in said and "ends too soon" in said


@pytest.mark.parametrize("word", ["NaN", "Infinity", "-Infinity"])
def test_a_number_that_only_python_writes_is_named(tmp_path, word):
    source = csv_file(tmp_path, '{"id": 1, "x": 1.5}', f'{{"id": 2, "x": {word}}}', name="t.jsonl")
    assert f"JSON has no {word.lstrip('-')}" in refusal(tmp_path, source, "t.db")
