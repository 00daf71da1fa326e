# SPDX-License-Identifier: Apache-2.0
"""An integer cursor warns of reused numbers, even where the database hides that its table was refilled."""

import contextlib
import itertools
import json
import sqlite3

import mysql_server
import pytest
from change_support import logical_server, shop  # noqa: F401, I001  first: it extends the import path
from copying import copying, run_copy
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from waiting import eventually

WARNING = ": row 2 "


@pytest.mark.parametrize("relation", ["t", "shown"])
def test_postgres_without_system_columns(shop, tmp_path, relation):
    role = f"reader_of_{relation}"
    shop.sql(f"""CREATE TABLE t (id serial PRIMARY KEY, payload int, secret int); CREATE VIEW shown AS SELECT id, payload FROM t;
        CREATE ROLE {role} LOGIN PASSWORD 'pw'; GRANT SELECT (id, payload) ON t TO {role}; GRANT SELECT ON shown TO {role}""")
    for reset, values in (("", "(1)"), ("", "(2)"), ("TRUNCATE t RESTART IDENTITY;", "(3), (4), (5)")):
        shop.sql(f"{reset} INSERT INTO t (payload) VALUES {values}")
        said = run_copy(tmp_path, shop.url(f"/{relation}?payload=payload", login=f"{role}:pw"), "-", "--drain").said
        assert said.count("has changed") == said.count(WARNING) == bool(reset)


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_view_is_refilled_with_fewer_rows(request, tmp_path, engine):
    database = (
        request.getfixturevalue("shop")
        if engine == "postgres"
        else MysqlDatabase(request.getfixturevalue("binlog_server"))
    )
    database.sql("CREATE TABLE t (id serial); CREATE VIEW shown AS SELECT id FROM t")
    for statement, warnings in (
        ("INSERT INTO t VALUES (1), (2)", 0),
        ("DELETE FROM t WHERE id = 1", 0),
        ("TRUNCATE t", 0),
        ("INSERT INTO t VALUES (1)", 1),
    ):
        database.sql(statement)
        assert (
            run_copy(tmp_path, database.url("/shown?cursor=id"), "-", "--drain").said.count("row 2 is gone") == warnings
        )


def test_a_replaced_postgres_view_is_read_again(shop, tmp_path):
    for columns, rows, warnings in (("1 AS id", 1, 0), ("1 AS id", 0, 0), ("1 AS id, 2 AS v", 1, 1)):
        shop.sql(f"DROP VIEW IF EXISTS shown; CREATE VIEW shown AS SELECT {columns}")
        done = run_copy(tmp_path, shop.url("/shown"), "-", "--drain")
        assert (done.stdout.count(b"\n"), done.said.count("all its rows are read")) == (rows, warnings)


def test_mysql_without_the_process_privilege(binlog_server, tmp_path):
    database, out = MysqlDatabase(binlog_server), tmp_path / "out.jsonl"
    user = database.name
    database.sql("CREATE TABLE t (id serial, v int); INSERT INTO t (v) VALUES (1), (2)")
    database.sql(f"CREATE USER {user} IDENTIFIED BY '{mysql_server.PASSWORD}'; GRANT SELECT ON t TO {user}")
    with copying(tmp_path, database.url("/t?poll=20ms", login=f"{user}:{mysql_server.PASSWORD}"), out) as copy:
        eventually(lambda: out.exists() and '"v":2' in out.read_text(), "the first rows arrive")
        database.sql("BEGIN; DELETE FROM t; INSERT INTO t VALUES (1, 3), (2, 4), (3, 5); COMMIT")
        eventually(lambda: '"v":5' in out.read_text(), "the newest row arrives")
        assert copy.stop() == 0
        assert copy.said().count(WARNING) == 1


@pytest.mark.parametrize(
    ("column", "rows", "warnings"),
    [
        ("INTEGER PRIMARY KEY AUTOINCREMENT", "(1, 3), (2, 4), (3, 5)", 1),
        ("INTEGER PRIMARY KEY AUTOINCREMENT", "(1, 1), (2, 2), (3, 5)", 0),
        ("INTEGER PRIMARY KEY AUTOINCREMENT", "(3, 5)", 0),
        ("int", "(1, 3)", 1),
        ("int", "(1, 1), (2, 3)", 1),
        ("int", "(1, 1), (3, 2)", 0),
    ],
)
def test_sqlite_within_one_file(tmp_path, column, rows, warnings):
    for values, expected in (("(1, 1), (2, 2)", 0), (rows, warnings)):
        with contextlib.closing(sqlite3.connect(tmp_path / "t.db")) as connection:
            connection.executescript(
                f"DROP TABLE IF EXISTS t; CREATE TABLE t (id {column}, v); INSERT INTO t VALUES {values}"
            )
        assert run_copy(tmp_path, "t.db?table=t&cursor=id", "-", "--drain").said.count(WARNING) == expected


@pytest.fixture(params=["postgres", "mysql", "sqlite"])
def engine(request):
    return request.param


@pytest.fixture
def database(request, engine, tmp_path):
    """The address of a table or view, as a function, and a function that runs SQL."""

    def run_on_sqlite(statements):
        with contextlib.closing(sqlite3.connect(tmp_path / "t.db")) as connection:
            connection.executescript(statements)

    if engine == "sqlite":
        return lambda name: f"t.db?table={name}&cursor=id", run_on_sqlite
    server = (
        request.getfixturevalue("shop")
        if engine == "postgres"
        else MysqlDatabase(request.getfixturevalue("binlog_server"))
    )
    return lambda name: server.url(f"/{name}?cursor=id"), server.sql


def test_each_refill_of_a_running_source_is_reported(database, tmp_path):
    (url, sql), out = database, tmp_path / "out.jsonl"
    sql(
        "CREATE TABLE t (id int PRIMARY KEY, v int); CREATE VIEW shown AS SELECT id, v FROM t; INSERT INTO t VALUES (1, 0), (2, 0)"
    )

    def refill(last):
        rows = ", ".join(f"({number}, {last})" for number in range(1, last + 1))
        sql(f"BEGIN; DELETE FROM t; INSERT INTO t VALUES {rows}; COMMIT")

    with copying(tmp_path, url("shown") + "&poll=20ms", out) as copy:
        for last in (2, 3, 4):
            eventually(lambda last=last: out.exists() and f'"id":{last}' in out.read_text(), "the newest row arrives")
            refill(last + 1 if last < 4 else 1)
        eventually(lambda: "row 4 is gone" in copy.said(), "the shorter table is noticed", seconds=20)
        assert copy.stop() == 0
        assert [copy.said().count(f"row {finding}") for finding in ("2 has changed", "3 has changed", "4 is gone")] == [
            1,
            1,
            1,
        ]


def test_a_finding_is_reported_again_after_the_cursor_has_moved_back(shop, tmp_path):
    out = tmp_path / "out.jsonl"
    shop.sql("CREATE TABLE t (id serial PRIMARY KEY, v int)")
    with copying(tmp_path, shop.url("/t?poll=20ms"), out) as copy:
        for count in (1, 2):
            shop.sql("TRUNCATE t RESTART IDENTITY; INSERT INTO t (v) VALUES (0), (0)")
            eventually(lambda count=count: out.exists() and out.read_text().count('"id":2') == count, "the rows arrive")
            shop.sql("UPDATE t SET v = 1")
            eventually(
                lambda count=count: copy.said().count("/t: row 2 has changed") == count, "the update is reported"
            )


def key_column(engine, has_counter):
    if not has_counter:
        return "int PRIMARY KEY"
    return "INTEGER PRIMARY KEY AUTOINCREMENT" if engine == "sqlite" else "serial PRIMARY KEY"


def read_values(folder, url):
    done = run_copy(folder, url, "-", "--drain")
    return [json.loads(line)["v"] for line in done.stdout.splitlines()], "warning: " in done.said


@pytest.mark.parametrize("has_counter", [True, False])
def test_a_refill_is_read_or_reported(engine, database, tmp_path, has_counter):
    url, sql = database
    statements = ["DELETE FROM"] if engine == "sqlite" else ["DELETE FROM", "TRUNCATE"]
    for number, case in enumerate(itertools.product(statements, [True, False], [2, 3, 4])):
        (statement, polls_when_empty, size), name = case, f"t{number}"
        sql(
            f"CREATE TABLE {name} (id {key_column(engine, has_counter)}, v int); INSERT INTO {name} VALUES (1, 1), (2, 2), (3, 3)"
        )
        assert read_values(tmp_path, url(name)) == ([1, 2, 3], False)
        sql(f"{statement} {name}")
        if polls_when_empty:
            read_values(tmp_path, url(name))
        sql(f"INSERT INTO {name} VALUES " + ", ".join(f"({n}, {10 + n})" for n in range(1, size + 1)))
        values, has_warned = read_values(tmp_path, url(name))
        assert has_warned or values == [10 + n for n in range(1, size + 1)], case


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_truncated_table_gets_the_same_last_row(engine, database, tmp_path):
    url, sql = database
    sql("CREATE TABLE t (id serial PRIMARY KEY, v int); INSERT INTO t (v) VALUES (1), (0)")
    read_values(tmp_path, url("t"))
    sql("TRUNCATE t; INSERT INTO t VALUES (1, 2), (2, 0)")
    assert [read_values(tmp_path, url("t")) for _ in range(2)] == [([], True), ([], False)]


@pytest.mark.parametrize("engine", ["postgres"])
@pytest.mark.parametrize(("has_counter", "polls_when_empty"), list(itertools.product([True, False], repeat=2)))
def test_an_emptied_postgres_table_gets_the_same_last_row(engine, database, tmp_path, has_counter, polls_when_empty):
    url, sql = database
    sql(f"CREATE TABLE t (id {key_column(engine, has_counter)}, v int); INSERT INTO t VALUES (1, 1), (2, 0)")
    read_values(tmp_path, url("t"))
    sql("DELETE FROM t")
    if polls_when_empty:
        read_values(tmp_path, url("t"))
    sql("INSERT INTO t VALUES (1, 2), (2, 0)")
    assert [read_values(tmp_path, url("t")) for _ in range(2)] == [([], True), ([], False)]
    for statement in ("VACUUM FREEZE t", "VACUUM FULL t", "SELECT * FROM t FOR UPDATE"):
        sql(statement)
        assert read_values(tmp_path, url("t")) == ([], False), statement


@pytest.mark.parametrize("engine", ["postgres"])
def test_cleaning_up_a_postgres_table_is_no_refill(engine, database, tmp_path):
    url, sql = database
    sql("CREATE TABLE t (id serial PRIMARY KEY, v int); INSERT INTO t (v) VALUES (1), (2), (3)")
    read_values(tmp_path, url("t"))
    for statement in ("DELETE FROM t WHERE id = 3", "VACUUM FULL t", "TRUNCATE t"):
        sql(statement)
        assert read_values(tmp_path, url("t")) == ([], False), statement
    sql("TRUNCATE t; INSERT INTO t (v) VALUES (4)")
    assert read_values(tmp_path, url("t")) == ([4], False)
    assert "(did you mean id?)" in run_copy(tmp_path, url("t") + "d", "-", "--drain", status=1).said
