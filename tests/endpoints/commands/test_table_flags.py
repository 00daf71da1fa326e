# SPDX-License-Identifier: Apache-2.0
"""The flags of `copy` that name tables and queries."""

import gzip

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mysql_mirror_support import binlog_server  # noqa: F401
from program import run_cli
from sql_databases import ENGINES, open_database


@pytest.fixture(params=[pytest.param(name, marks=[pytest.mark.slow] if name == "duckdb" else []) for name in ENGINES])
def db(request):
    return open_database(request, request.param)


def rows(db, table):
    return [tuple(map(str, row)) for row in db.sql(f"SELECT * FROM {table} ORDER BY 1")]


def write(folder, files):
    for name, text in files.items():
        (folder / name).parent.mkdir(exist_ok=True)
        (folder / name).write_text(text)


def test_sql_passes_untouched(db, tmp_path):
    text = "%2026% a&b=c+d ${HOME} {{ x }} #?@é; -- x"
    sql = f"-- it's a report\r\nSELECT '{text}' AS t; -- that's all\n"
    (tmp_path / "q.sql").write_text(sql, encoding="utf-8-sig")
    db.sql("CREATE TABLE t (n int)")
    for flags in ([f"--query={sql}"], ["--query-file", "q.sql"]):
        assert json_lines(run_copy(tmp_path, db.address(), "-", *flags, "--peek", "--strict").stdout) == [{"t": text}]


def test_a_table_for_each_file_or_one_for_all(db, tmp_path):
    write(tmp_path, {"in/a.csv": "id,v\n1,x\n"})
    (tmp_path / "in/b.2026.csv.gz").write_bytes(gzip.compress(b"id,v\n1,y\n2,z\n"))
    for read in (3, 0):
        assert json_lines(run_copy(tmp_path, "in", db.address(), "--create", "--json").stdout)[0]["read"] == read
    assert (rows(db, "a"), len(rows(db, "b_2026"))) == ([("1", "x")], 2)
    run_copy(tmp_path, "in", db.address(), "--create", "--table", "t", "--upsert", "id")
    run_copy(tmp_path, db.address(), "out.csv", "--table", "t", "--replace")
    assert (tmp_path / "out.csv").read_text() == "id,v\n1,y\n2,z\n"


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_advice_fits_the_flags(db, tmp_path):
    def error(*arguments):
        done = run_cli("copy", *arguments, "--no-wait", cwd=tmp_path)
        assert done.returncode == 1
        return done.stderr

    write(tmp_path, {"t.csv": "id\n1\n"})
    assert "--create" in error("t.csv", db.address())
    assert "--table" in error(db.address(), "-")
    assert error(db.address(), "-", "--query", "SELECT * FROM t").endswith('"t" does not exist\n')


def test_an_unencoded_query_warns(tmp_path):
    cases = {"'%2026%'": 1, "'%2026'": 1, "'%abc'": 1, "7%10": 1, "'%25x%26'": 0, "'%x%'": 0, "'%C3%A9'": 0}
    for value, count in cases.items():
        write(tmp_path, {"flexiconnect.toml": f'[actions.a]\nfrom=["sqlite:a?query=SELECT {value}"]\nto=["file:o"]'})
        assert run_cli("check-config", cwd=tmp_path).stderr.count("[query-not-encoded]") == count, value


def test_a_replaced_export_passes_strict(tmp_path):
    for value in "xy":
        write(tmp_path, {"t.csv": f"id,v\n1,{value}\n"})
        run_copy(tmp_path, "t.csv", "a.db", "--create", "--upsert", "id", "--strict")
    assert json_lines(run_copy(tmp_path, "a.db", "-", "--table", "t").stdout) == [{"id": 1, "v": "y"}]


def test_mistakes_are_named(tmp_path):
    write(tmp_path, {"a.csv": "n\n1\n", "b.csv": "n\n2\n", "a.jsonl": "", "empty.sql": ";\n"})
    for arguments, advice in {
        "a.csv o.csv --query x": "needs a database as the source",
        "a.csv o.csv --create": "need a database",
        "a.csv o.csv --table t": "needs a database",
        "a.csv o.db?table=u --table t": "already has the option table",
        "a.csv o.db": "--create",
        "o.db - --query-file none.sql": "none.sql",
        "o.db - --query-file empty.sql": "no SELECT",
        "a.* o.db --create": "would both be the table a",
        "a.csv b.csv o.db --create --replace": "quote the pattern",
        "a.csv a.csv --replace": "is also a source",
        "a.csv o.csv --replace --discard-failed": "needs every row",
        "a.csv - --replace": "applies only to",
        "a.csv {{$.n}}.jsonl --replace": "working directory",
        "cron:@daily o.csv --replace": "cannot be read again",
    }.items():
        assert advice in run_copy(tmp_path, *arguments.split(), status=1).said, arguments
    assert not list(tmp_path.glob("o.*"))
