# SPDX-License-Identifier: Apache-2.0
"""A restore of one table of an SQL mirror causes a warning if it loses a change. Maintenance causes none."""

import contextlib
import json
import re
import sqlite3
import uuid

import pytest
from change_support import Database, logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from flow_support import action, lines, serve  # noqa: F401
from mirror_support import LOST_CHANGES
from mirroring import run
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401

from waiting import eventually

KEY = "o'\\\"é$1?"
TABLE = "CREATE TABLE t (id int, part varchar(20), v decimal(9, 2), own int, PRIMARY KEY (id, part))"
BACKUP, RELOAD = "CREATE TABLE backup AS SELECT * FROM t", "INSERT INTO t SELECT * FROM backup"
RESTORES = {"recreated": f"DROP TABLE t; {TABLE}; {RELOAD}", "reloaded": f"DELETE FROM t; {RELOAD}"}
MAINTENANCE = {
    "postgres": ["VACUUM FULL t", "ALTER TABLE t ALTER v TYPE decimal(12, 4)"],
    "mysql": ["OPTIMIZE TABLE t", "ALTER TABLE t MODIFY v decimal(12, 4)"],
    "sqlite": ["VACUUM"],
}


def change(op, number=0, value=0):
    key = {"id": number, "part": KEY}
    return json.dumps(
        {"op": op, "key": key, "after": key | {"v": value}, "source": {"connector": "postgresql", "table": "t"}}
    ).encode()


class Target:
    def __init__(self, engine, database, folder):
        self.engine, self.database, self.folder = engine, database, folder
        self.url = database.url("?apply=changes") if database else "sqlite:t.db?apply=changes"

    def sql(self, statements):
        if self.database:
            return self.database.sql(statements)
        with contextlib.closing(sqlite3.connect(self.folder / "t.db", isolation_level=None)) as connection:
            return [connection.execute(statement).fetchall() for statement in statements.split(";")][-1]

    def warnings(self, *changes):
        append_lines(self.folder / "in.jsonl", changes)
        return run_copy(self.folder, "in.jsonl", self.url).said.count(LOST_CHANGES)


@pytest.fixture(params=MAINTENANCE)
def target(request, tmp_path):
    kind, server = (Database, "logical_server") if request.param == "postgres" else (MysqlDatabase, "binlog_server")
    return Target(request.param, None if request.param == "sqlite" else kind(request.getfixturevalue(server)), tmp_path)


@pytest.mark.parametrize("restore", RESTORES)
def test_a_restore_that_loses_a_change(target, restore):
    target.sql(TABLE)
    target.warnings(change("r", 1), change("r", 2))
    target.sql(BACKUP)
    for lost in ([change("c", 3)], [change("u", 1, 5)], [change("d", 2)], [change("c", 4), change("d", 9)]):
        assert target.warnings(*lost) == 0
        target.sql(RESTORES[restore])
        assert target.warnings(change("c", 8), change("c", 9)) == 1


@pytest.mark.parametrize("in_one_run", [True, False])
@pytest.mark.parametrize("lost", [change("u", 1, 5), change("d", 2)], ids=["update", "delete"])
def test_rows_that_came_and_went_hide_no_restore(target, lost, in_one_run):
    target.sql(TABLE)
    target.warnings(change("c", 1), change("c", 2))
    target.sql(BACKUP)
    changes = [lost, change("c", 3), change("d", 3), change("c", 4), change("d", 4)]
    assert (target.warnings(*changes) if in_one_run else sum(map(target.warnings, changes))) == 0
    target.sql(RESTORES["recreated"])
    assert target.warnings(change("c", 9)) == 1


def test_a_restored_table_without_a_key(target, shop, tmp_path):
    def warnings(statement):
        shop.sql(statement)
        return run_copy(tmp_path, shop.url("?changes=*"), target.url + "&create=yes", "--drain").said.count(
            LOST_CHANGES
        )

    warnings("CREATE TABLE t (n int); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1), (1)")
    target.sql(BACKUP)
    for statement in ("INSERT INTO t VALUES (2), (3)", "UPDATE t SET n = 4 WHERE n = 3", "DELETE FROM t WHERE n = 2"):
        assert warnings(statement) == 0
    target.sql(RESTORES["reloaded"])
    assert warnings("INSERT INTO t VALUES (5)") == 1
    assert warnings("TRUNCATE t") + warnings("INSERT INTO t VALUES (6)") == 0


def test_each_restore_of_a_running_mirror_is_reported(target, tmp_path):
    target.sql(TABLE)
    (tmp_path / "in.jsonl").touch()
    with copying(tmp_path, "in.jsonl?follow=yes", target.url) as copy:
        for number in range(3):
            target.sql("DELETE FROM t")
            append_lines(tmp_path / "in.jsonl", [change("c", number)])
            eventually(lambda: target.sql("SELECT id FROM t"), "the change is applied")
        assert copy.stop() == 0
        assert copy.said().count(LOST_CHANGES) == 2


@pytest.mark.parametrize("target", ["postgres"], indirect=True)
def test_other_output_settings_are_no_restore(target):
    target.sql(TABLE.replace("decimal(9, 2)", "timestamptz"))
    for setting in ("DateStyle = ISO", "DateStyle = German", "TimeZone = 'America/Lima'"):
        target.sql(f"ALTER DATABASE {target.database.name} SET {setting}")
        assert target.warnings(change("c", 0, "2026-04-03T09:30:00Z")) == 0


def test_maintenance_loses_nothing(target):
    target.sql(TABLE)
    target.warnings(change("c"))
    statements = [
        f"{BACKUP}; {RESTORES['recreated']}",
        "UPDATE t SET own = 1",
        "ALTER TABLE t ADD extra int",
        *MAINTENANCE[target.engine],
    ]
    for value, statement in enumerate(statements):
        target.sql(statement)
        assert target.warnings(change("u", 0, value)) == 0, statement
    assert target.warnings(change("t")) + target.warnings(change("c"), change("t"), change("c", 1)) == 0
    target.sql("DELETE FROM t")
    assert target.warnings(change("r", 2), change("c", 3)) == 0


def test_a_shared_table_is_not_checked(target):
    target.url += "&own=no"
    target.sql(TABLE)
    target.warnings(change("c"))
    target.sql("DELETE FROM t")
    assert target.warnings(change("c")) == 0


def test_a_commit_that_the_journal_missed_is_no_restore(target, tmp_path):
    target.sql(TABLE)
    kill_behind_a_delivery(tmp_path, target.url, [change("u", 0, value) for value in range(40)])
    assert LOST_CHANGES not in (tmp_path / "copy.log").read_text()


def test_a_created_table_is_restored_and_repaired(target, shop, tmp_path):
    def warnings(statement, *flags):
        shop.sql(statement)
        return run_copy(tmp_path, shop.url("?changes=*"), target.url + "&create=yes", "--drain", *flags).said.count(
            LOST_CHANGES
        )

    warnings(f"{TABLE}; INSERT INTO t VALUES (1, 'a')")
    target.sql(BACKUP)
    assert warnings("UPDATE t SET v = 1") + warnings("CREATE TABLE other (id int PRIMARY KEY)") == 0
    target.sql(RESTORES["reloaded"])
    assert warnings("INSERT INTO t VALUES (2, 'a')") == 1
    assert warnings("DELETE FROM t", "--restart") + warnings("INSERT INTO t VALUES (3, 'a')") == 0


@pytest.fixture
def server(target, shop, serve):
    """Has mirrored the only row of a table without a key."""
    for database in (shop, target):
        database.sql("CREATE TABLE t (n int)")
    shop.sql("ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1)")
    started = serve(
        action(
            sources=[{"name": "shop", "url": shop.url("?changes=*")}],
            to=[{"name": "mirror", "url": target.url + "&create=yes"}],
        )
    )
    eventually(lambda: target.sql("SELECT n FROM t"), "the row has arrived")
    return started


def test_the_documented_steps_unblock_a_server(target, shop, server):
    target.sql("UPDATE t SET n = 9")
    shop.sql("UPDATE t SET n = 2")
    eventually(lambda: "Restored tables" in server.log_files[-1].read_text(), "it names the section")
    configuration = (server.folder / "flexiconnect.toml").read_text()
    server.cli("flows", "pause", "orders@shop")
    server.reload("")
    shop.sql("UPDATE t SET n = 3")  # the application keeps writing
    server.cli("backlog", "discard", "orders@mirror", "--yes")
    server.reload(configuration)
    server.cli("sources", "reset", "orders@shop", "--yes")
    server.cli("flows", "resume", "orders@shop")
    eventually(lambda: list(target.sql("SELECT n FROM t")) == [(3,)], "the table is copied again")


def test_a_reset_keeps_the_slot_of_a_source_that_has_gained_a_table(shop, serve):
    shop.sql("CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY); INSERT INTO a VALUES (1)")
    shop.sql("INSERT INTO b VALUES (2)")

    def flow(tables):
        return action(sources=[{"name": "shop", "url": shop.url(f"?changes={tables}")}], to=["file:out.jsonl"])

    def slots():
        return list(shop.sql("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()"))

    def expect_rows(count):
        eventually(lambda: len(lines(server.folder / "out.jsonl")) == count, f"{count} rows have arrived")
        server.expect_ledger(stored=count)

    server = serve(flow("a"))
    expect_rows(1)
    server.reload(flow("a,b"))
    expect_rows(2)
    before = slots()
    assert "without a truncate" in server.http.post("/sources/reset", json={"label": "orders@shop"}).json()["message"]
    expect_rows(4)
    shop.sql("INSERT INTO a VALUES (3)")
    expect_rows(5)
    eventually(lambda: slots() == before, "no further slot remains")


def test_the_named_statement_lets_a_restored_database_drain(target, shop, server):
    server.terminate()
    target.sql("UPDATE flexiconnect_cursors SET last_offset = 0")
    shop.sql("UPDATE t SET n = 2")
    server.start()
    advice = eventually(
        lambda: re.search(r'To let it drain, run: ((?:[^"\\]|\\.)*)"', server.log_files[-1].read_text()),
        "it names a statement",
    )
    target.sql(json.loads(f'"{advice[1]}"'))
    eventually(lambda: list(target.sql("SELECT n FROM t")) == [(2,)], "the backlog has drained")


def test_a_dropped_column_stays_with_one_warning(target, shop, tmp_path):
    migrations = {
        TABLE: 0,
        "ALTER TABLE t RENAME own TO mine": 0,
        "ALTER TABLE t DROP v": 1,
        "ALTER TABLE t ADD extra int": 0,
    }
    for number, (statement, warnings) in enumerate(migrations.items()):
        shop.sql(f"{statement}; INSERT INTO t VALUES ({number}, 'a')")
        said = run_copy(tmp_path, shop.url("?changes=*"), target.url + "&create=yes", "--drain").said
        assert said.count("keeps it until you drop it") == warnings and LOST_CHANGES not in said


GENERATED = "CREATE TABLE g (id int PRIMARY KEY, w int GENERATED ALWAYS AS (id * 2) STORED); INSERT INTO g VALUES (1)"
NOT_COPIED = 'the generated column "w" is not copied'


def test_a_generated_column_is_created_or_reported(target, shop, tmp_path):
    shop.sql(GENERATED)
    said = run_copy(tmp_path, shop.url("?changes=*"), target.url + "&create=yes", "--drain").said
    assert (list(target.sql("SELECT * FROM g")), said.count(NOT_COPIED)) == (
        ([(1, 2)], 0) if target.engine == "postgres" else ([(1,)], 1)
    )


def test_a_first_child_table_is_no_restore_of_its_parent(logical_server, shop, tmp_path):
    mirror, insert = Database(logical_server), "INSERT INTO t VALUES (1)"
    create = "CREATE TABLE t (n int); ALTER TABLE t REPLICA IDENTITY FULL"
    inherit = (
        "CREATE TABLE child () INHERITS (t); ALTER TABLE child REPLICA IDENTITY FULL; INSERT INTO child VALUES (2)"
    )
    for statement in (create, insert, inherit, insert, insert):
        shop.sql(statement)
        assert (
            LOST_CHANGES
            not in run_copy(tmp_path, shop.url("?changes=*"), mirror.url("?apply=changes&create=yes"), "--drain").said
        )
    assert mirror.sql("SELECT count(*) FROM t") == [(4,)]
    mirror.sql("DELETE FROM ONLY t")
    shop.sql(insert)
    assert (
        LOST_CHANGES
        in run_copy(tmp_path, shop.url("?changes=*"), mirror.url("?apply=changes&create=yes"), "--drain").said
    )


def test_a_collection_reports_a_dropped_column(mongo, shop, tmp_path):
    url = mongo.url(uuid.uuid4().hex, "apply=changes&create=yes")
    shop.sql("CREATE TABLE t (id int PRIMARY KEY, a int, b int); INSERT INTO t VALUES (1, 2, 3)")
    for statement, dropped in (
        ("SELECT", []),
        ("ALTER TABLE t RENAME a TO c", []),
        ("ALTER TABLE t DROP b", ["b"]),
        ("ALTER TABLE t ADD d int", []),
    ):
        shop.sql(f"{statement}; UPDATE t SET id = id")
        said = run_copy(tmp_path, shop.url("?changes=t"), url, "--drain").said
        assert re.findall(r'no longer has the column "(\w+)"', said) == dropped


def test_a_collection_reports_a_generated_column(mongo, shop, tmp_path):
    shop.sql(GENERATED)
    assert (
        NOT_COPIED
        in run_copy(
            tmp_path, shop.url("?changes=g"), mongo.url(uuid.uuid4().hex, "apply=changes&create=yes"), "--drain"
        ).said
    )
    assert (
        "generated columns, except into PostgreSQL: g.w"
        in run(tmp_path, "mirror", shop.url(), "new.db", "--dry-run").stdout
    )


def test_a_collection_without_a_definition_is_replaced(mongo, tmp_path):
    name = uuid.uuid4().hex
    for op, is_dropped, warnings in (("c", False, 0), ("c", True, 1), ("c", False, 0), ("r", True, 0)):
        if is_dropped:
            mongo.database.drop_collection(name)
        append_lines(tmp_path / "in.jsonl", [change(op)])
        assert run_copy(tmp_path, "in.jsonl", mongo.url(name, "apply=changes")).said.count(LOST_CHANGES) == warnings
