# SPDX-License-Identifier: Apache-2.0
"""Large tables in SQLite and DuckDB, which are loaded while their source is read."""

import contextlib
import itertools
import json
import os
import pathlib
import re
import subprocess

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from program import BINARY, SANITIZER, clean_environment
from syncing import FLAGS, csv_file, db, refusal, rows, sync, syncing  # noqa: F401
from waiting import eventually

pytestmark = pytest.mark.extended
EMBEDDED = pytest.mark.parametrize("db", ["sqlite", "duckdb"], indirect=True)
DUCKDB = pytest.mark.parametrize("db", ["duckdb"], indirect=True)
SQLITE = pytest.mark.parametrize("db", ["sqlite"], indirect=True)
COUNT = 120_000


def large_file(folder, *last_lines):
    return csv_file(folder, "id,total,code", *(f"{n},{n % 9}.5,{n}" for n in range(COUNT)), *last_lines)


def types_of(database, table):
    return database.sql(f"SELECT name, type FROM pragma_table_info('{table}')")


@EMBEDDED
@pytest.mark.parametrize("last_line", ["-1,0.5,SW1A", "-1,12345.678,1"])
def test_the_last_row_decides_a_type_as_the_first_would(db, tmp_path, last_line):
    sync(
        tmp_path,
        csv_file(tmp_path, "id,total,code", last_line, "0,0.5,0", name="few.csv"),
        db.address("few"),
        "--key=id",
    )
    assert sync(tmp_path, large_file(tmp_path, last_line), db.address("t"), "--key=id").counts == (COUNT + 1, 0, 0, 0)
    assert types_of(db, "t") == types_of(db, "few")
    assert rows(db)[:2] == rows(db, table="few")


@EMBEDDED
def test_a_bad_last_row_leaves_no_table(db, tmp_path):
    db.sql("CREATE TABLE other (id int)")
    assert f"t.csv:{COUNT + 2}" in refusal(tmp_path, large_file(tmp_path, "1,2,3,4"), db.address("t"), "--key=id")
    assert db.sql("SELECT 1 FROM sqlite_master WHERE name = 't'") == []


@EMBEDDED
def test_a_large_table_is_synced_within_its_file(db, tmp_path):
    sync(tmp_path, large_file(tmp_path), db.address("a"), "--key=id")
    done = subprocess.run(
        [BINARY, "sync", *FLAGS, db.address("a"), db.address("t")],
        env=clean_environment({}),
        capture_output=True,
        text=True,
        check=True,
    )
    assert "locked" not in done.stderr and rows(db) == rows(db, table="a")


def succeeds(database, statement):
    with contextlib.suppress(Exception):  # the file is locked
        database.sql(statement)
        return True
    return False


@EMBEDDED
def test_a_source_that_stalls_leaves_the_file_to_others(db, tmp_path):
    db.sql("CREATE TABLE other (id int)")
    command = [BINARY, "sync", *FLAGS, "file:-?format=csv", db.address("t"), "--key=id"]
    pipes = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "text": True}
    with subprocess.Popen(command, env=clean_environment({}), **pipes) as process:
        process.stdin.write((tmp_path / large_file(tmp_path)).read_text())
        process.stdin.flush()
        eventually(lambda: succeeds(db, "INSERT INTO other VALUES (1)"), "the file is free")
        assert json.loads(process.communicate("-1,0.5,1\n", timeout=100)[0])["inserted"] == COUNT + 1


# Each pair differs as little as its type allows.
VALUES = {
    "boolean": ("true", "false"),
    "tinyint": ("-1", "127"),
    "ubigint": ("1", "4294967297"),
    "bigint": ("-1", "4294967295"),
    "float": ("0.5", "0.25"),
    "double": ("0.1", "0.10000000000000002"),
    "decimal(4,1)": ("-0.1", "0.1"),
    "decimal(38,2)": ("1", "184467440737095517.16"),
    "date": ("2026-01-01", "infinity"),
    "time": ("00:00:00", "00:00:00.000001"),
    "timestamp": ("1969-12-31 23:59:59.999999", "1970-01-01"),
    "timestamp_ns": ("2026-01-01", "2026-01-01 00:00:00.000000001"),
    "timestamptz": ("2026-01-01 00:00+00", "2026-01-01 00:00+01"),
    "uuid": ("00000000-0000-0000-0000-000000000001", "80000000-0000-0000-0000-000000000001"),
    "varchar": ("", " "),
    "text": ("a text of over twelve bytes", "a text of over twelve byteS"),
    "blob": ("\\x00", "\\x00\\x00"),
    "json": ('{"a":1}', '{"a":1.0}'),
}


@DUCKDB
@pytest.mark.parametrize("more", [{}, {"int[]": ("[1]", "[1,1]")}], ids=["flat", "nested"])
def test_each_edited_value_is_found_among_unchanged_rows(db, tmp_path, more):
    values = VALUES | more
    selected = ", ".join(f"'{first}'::{kind} AS c{n}" for n, (kind, (first, _)) in enumerate(values.items()))
    db.sql(f"CREATE TABLE a AS SELECT range AS id, {selected} FROM range(5000)")
    command = [tmp_path, db.address("a"), db.address("t"), "--key=id"]
    sync(*command)
    assert sync(*command).counts == (0, 0, 0, 5_000)
    edits = [f"UPDATE t SET c{n} = '{other}' WHERE id = {n}" for n, (_, other) in enumerate(values.values())]
    edits += [f"UPDATE t SET c{n} = NULL WHERE id = {3000 + n}" for n in range(len(values))]
    db.sql("; ".join([*edits, "UPDATE a SET id = -1 WHERE id = 4999"]))
    assert sync(*command).counts == (1, len(edits), 1, 4_999 - len(edits))
    assert rows(db, "id, t::varchar") == rows(db, "id, a::varchar", "a")


SQLITE_VALUES = ["NULL", "0", "1", "1.0", "1.5", "9007199254740993", "''", "'a'", "'A'", "'a '", "x''", "x'61'"]


@SQLITE
@pytest.mark.parametrize("declared", ["", "text COLLATE NOCASE", "text COLLATE RTRIM", "numeric", "real", "blob"])
@pytest.mark.parametrize("table_option", ["", "WITHOUT ROWID"])
def test_each_edited_value_is_found_in_sqlite(db, tmp_path, declared, table_option):
    pairs = list(itertools.product(SQLITE_VALUES, repeat=2))
    for side, name in enumerate("at"):
        db.sql(f"CREATE TABLE {name} (id integer PRIMARY KEY, v {declared}) {table_option}")
        db.sql(f"INSERT INTO {name} VALUES " + ", ".join(f"({n - 9}, {pair[side]})" for n, pair in enumerate(pairs)))
    wanted = rows(db, "id, quote(v)", "a")
    differing = len(set(wanted) - set(rows(db, "id, quote(v)")))
    counts = sync(tmp_path, db.address("a"), db.address("t"), "--force").counts
    assert counts == (0, differing, 0, len(pairs) - differing)
    assert rows(db, "id, quote(v)") == wanted


@SQLITE
@pytest.mark.parametrize("columns", ["id text PRIMARY KEY, n int", "id text, n int, PRIMARY KEY (id, n)"])
def test_a_row_whose_primary_key_is_null_is_deleted(db, tmp_path, columns):
    db.sql(f"CREATE TABLE t ({columns})")
    command = [tmp_path, csv_file(tmp_path, "id,n", "a,1", "b,2"), db.address("t"), "--force"]
    sync(*command)
    db.sql("INSERT INTO t VALUES (NULL, 3)")
    assert sync(*command).counts == (0, 0, 1, 2)
    assert rows(db) == [("a", 1), ("b", 2)]


def written_bytes(folder, *arguments):
    with subprocess.Popen([BINARY, "sync", *arguments], cwd=folder, env=clean_environment({})) as process:
        os.waitid(os.P_PID, process.pid, os.WEXITED | os.WNOWAIT)
        counts = pathlib.Path(f"/proc/{process.pid}/io").read_text()
    assert process.returncode == 0
    return int(re.search(r"wchar: (\d+)", counts)[1])


@SQLITE
@pytest.mark.parametrize("flags", [[], ["--loaded-at=seen"]])
def test_unchanged_rows_are_not_staged_in_sqlite(db, tmp_path, flags):
    count = 20_000
    lines = [f"k{n},{n % 9}.{n % 2 * 5},2026-01-01T12:00:00+00,{n % 2 == 0},{'x' * 900}" for n in range(count)]
    header = "id,total,at,flag,body"
    sync(tmp_path, csv_file(tmp_path, header, *lines), db.address("t"), "--key=id", *flags)
    lines[0] += "y"
    path = csv_file(tmp_path, header, "new,1.5,,,", *reversed(lines[:-1]))
    assert written_bytes(tmp_path, path, db.address("t"), *flags) < (tmp_path / path).stat().st_size / 4
    changed = "SELECT id FROM t WHERE body LIKE '%y' OR id IN ('new', 'k19999') ORDER BY id"
    assert db.sql(changed) == [("k0",), ("new",)]
    assert db.sql("SELECT count(*) FROM t") == [(count,)]


def peak_mib(folder, *arguments):
    """The result of wait4() would include this process's memory, which the child has until it starts the program."""
    peak_kib = 0
    with subprocess.Popen([BINARY, "sync", *arguments], cwd=folder, env=clean_environment({})) as process:
        while process.poll() is None:
            found = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{process.pid}/status").read_text())
            peak_kib = int(found[1]) if found else peak_kib
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.01)
    assert process.returncode == 0
    return peak_kib >> 10


def export(database, folder, query):
    database.sql(f"COPY ({query}) TO '{folder}/in.parquet'")
    return "in.parquet"


@DUCKDB
@pytest.mark.slow
@pytest.mark.skipif(SANITIZER is not None, reason="a sanitizer needs memory of its own")
def test_memory_does_not_follow_the_table(db, tmp_path):
    text = "concat(md5(range::text), md5((-range)::text), repeat(md5((range + 0.5)::text), 9))"
    query = f"SELECT range AS id, {{}} AS n, {text} AS body FROM range(1500000)"
    for value in ("0", "(range % 100 = 0)::int", "2"):
        assert 0 < peak_mib(tmp_path, export(db, tmp_path, query.format(value)), db.address("t"), "--key=id") < 512
        assert db.sql(f"SELECT count(*) FROM (FROM t INTERSECT {query.format(value)})") == [(1_500_000,)]


@DUCKDB
@pytest.mark.slow
def test_stored_values_that_exceed_the_limit_on_memory(db, tmp_path):
    sync(tmp_path, export(db, tmp_path, "SELECT range AS id, '' AS body FROM range(250)"), db.address("t"), "--key=id")
    db.sql("UPDATE t SET body = repeat(md5(id::text), 32768) WHERE id > 0")
    assert sync(tmp_path, "in.parquet", db.address("t")).counts == (0, 249, 0, 1)
    assert not list(tmp_path.rglob("*.wal"))
    assert db.sql("SELECT DISTINCT body FROM t") == [("",)]


@DUCKDB
@pytest.mark.slow
def test_a_kill_during_a_large_commit_leaves_the_old_or_the_new_rows(db, tmp_path):
    query = "SELECT range AS id, {0} AS night, repeat(md5((range + {0})::text), 8) AS body FROM range(80000)"
    sync(tmp_path, export(db, tmp_path, query.format(0)), db.address("t"), "--key=id")
    [file] = tmp_path.rglob("*.duckdb")
    for night in range(1, 5):
        export(db, tmp_path, query.format(night))
        written_at = file.stat().st_mtime_ns
        with syncing(tmp_path, "in.parquet", db.address("t")) as process:
            while file.stat().st_mtime_ns == written_at and process.poll() is None:
                pass
        [(stored, count)] = db.sql("SELECT night, count(*) FROM t GROUP BY night")
        assert count == 80_000 and db.sql(f"FROM t EXCEPT {query.format(stored)}") == []
    sync(tmp_path, "in.parquet", db.address("t"))
    assert db.sql(f"FROM t EXCEPT {query.format(night)}") == []
