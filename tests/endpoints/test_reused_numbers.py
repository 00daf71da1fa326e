# SPDX-License-Identifier: Apache-2.0
"""An integer cursor warns of reused numbers, even where the database hides that its table was refilled."""

import contextlib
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
    database = request.getfixturevalue("shop") if engine == "postgres" else MysqlDatabase(request.getfixturevalue("binlog_server"))
    database.sql("CREATE TABLE t (id serial); CREATE VIEW shown AS SELECT id FROM t")
    for statement, warnings in (("INSERT INTO t VALUES (1), (2)", 0), ("DELETE FROM t WHERE id = 1", 0), ("TRUNCATE t", 0), ("INSERT INTO t VALUES (1)", 1)):
        database.sql(statement)
        assert run_copy(tmp_path, database.url("/shown?cursor=id"), "-", "--drain").said.count("row 2 is gone") == warnings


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
            connection.executescript(f"DROP TABLE IF EXISTS t; CREATE TABLE t (id {column}, v); INSERT INTO t VALUES {values}")
        assert run_copy(tmp_path, "t.db?table=t&cursor=id", "-", "--drain").said.count(WARNING) == expected


@pytest.fixture(params=["postgres", "mysql", "sqlite"])
def view(request, tmp_path):
    """The address of a view of the table t, and a function that runs SQL there."""
    if request.param == "sqlite":

        def sql(statements):
            with contextlib.closing(sqlite3.connect(tmp_path / "t.db")) as connection:
                connection.executescript(statements)

        url = "t.db?table=shown&"
    else:
        database = request.getfixturevalue("shop") if request.param == "postgres" else MysqlDatabase(request.getfixturevalue("binlog_server"))
        url, sql = database.url("/shown?"), database.sql
    sql("CREATE TABLE t (id int PRIMARY KEY, v int); CREATE VIEW shown AS SELECT id, v FROM t; INSERT INTO t VALUES (1, 0), (2, 0)")
    return url + "cursor=id&poll=20ms", sql


def test_each_refill_of_a_running_source_is_reported(view, tmp_path):
    (url, sql), out = view, tmp_path / "out.jsonl"

    def refill(last):
        rows = ", ".join(f"({number}, {last})" for number in range(1, last + 1))
        sql(f"BEGIN; DELETE FROM t; INSERT INTO t VALUES {rows}; COMMIT")

    with copying(tmp_path, url, out) as copy:
        for last in (2, 3, 4):
            eventually(lambda last=last: out.exists() and f'"id":{last}' in out.read_text(), "the newest row arrives")
            refill(last + 1 if last < 4 else 1)
        eventually(lambda: "row 4 is gone" in copy.said(), "the shorter table is noticed", seconds=20)
        assert copy.stop() == 0
        assert [copy.said().count(f"row {finding}") for finding in ("2 has changed", "3 has changed", "4 is gone")] == [1, 1, 1]
