# SPDX-License-Identifier: Apache-2.0
"""What a database loses or changes without an error causes one warning, and correct use causes none."""

import contextlib
import json
import sqlite3
import types
import uuid

import mysql_server
import pymongo
import pytest
from change_support import Database, logical_server, mongo, pair, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, json_lines, run_copy
from debezium_cases import apply
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY)"
NOT_EMPTY, SHARED = "is not empty at the start of a snapshot", "several source tables"


@pytest.fixture(params=["postgres", "sqlite", "mongodb", "mysql"])
def table(request, tmp_path):
    """An empty table `t`: its address as a mirror and as a change source, and a function that inserts ids."""
    if request.param == "mongodb":
        system, name = request.getfixturevalue("mongo"), uuid.uuid4().hex
        url = system.url(name)
        return types.SimpleNamespace(
            to=f"{url}&apply=changes",
            changes=url,
            insert=lambda ids: system.database[name].insert_many({"_id": n} for n in ids),
        )
    if request.param == "sqlite":
        to, changes = "sqlite:t.db?table=t&apply=changes", "sqlite:t.db?changes=t"

        def sql(statement):
            with contextlib.closing(sqlite3.connect(tmp_path / "t.db")) as connection:
                connection.executescript(statement)
    else:
        kind, server = (Database, "logical_server") if request.param == "postgres" else (MysqlDatabase, "binlog_server")
        database = kind(request.getfixturevalue(server))
        to, changes, sql = database.url("/t?apply=changes"), database.url("?changes=t"), database.sql
    sql(TABLE)
    return types.SimpleNamespace(
        to=to, changes=changes, insert=lambda ids: sql("INSERT INTO t VALUES " + ",".join(f"({n})" for n in ids))
    )


def event(op, key=None, db="a", lsn=1):
    row = key and {"id": key}
    return {
        "op": op,
        "key": row,
        "after": row,
        "source": {"connector": "postgresql", "db": db, "table": "t", "snapshot": op == "r", "lsn": lsn},
    }


def send(folder, url, *messages, status=0):
    append_lines(folder / "in.jsonl", [json.dumps(message).encode() for message in messages])
    return run_copy(folder, "in.jsonl", url, status=status).said


def test_a_new_snapshot_meets_earlier_rows(table, tmp_path):
    said = send(tmp_path, table.to, event("r", 1), event("r", 2))
    said += send(tmp_path, table.to, event("r", 3), event("c", 4, lsn=2), event("t", lsn=3), event("r", 1, lsn=3))
    assert NOT_EMPTY not in said and SHARED not in said
    assert send(tmp_path, table.to, event("r", 2, lsn=4), event("r", 3, lsn=5)).count(NOT_EMPTY) == 1


def test_sources_share_a_table(table, tmp_path):
    table.insert([9])  # as from a dump, with snapshot=no
    assert "own=no" not in send(tmp_path, table.to, event("c", 1))
    assert send(tmp_path, table.to, event("c", 2, db="b"), event("c", 3), event("c", 4, db="b")).count(SHARED) == 1
    assert "add ?own=no" not in send(tmp_path, table.to + "&own=no", event("r", 5, db="c"))


def test_a_resumed_snapshot_is_not_new_but_a_restarted_one_is(table, shop, tmp_path):
    table.insert([1, 2, 3])
    shop.sql(TABLE)
    arguments = (tmp_path, table.changes, shop.url("/t?apply=changes"))
    said = run_copy(*arguments, "--limit", 1).said
    assert shop.sql("TABLE t") == [(1,)]
    assert NOT_EMPTY not in said + run_copy(*arguments, "--drain").said
    table.insert([4])
    assert NOT_EMPTY in run_copy(*arguments, "--drain", "--restart").said


def test_the_mark_keeps_its_stored_format(shop, tmp_path):
    shop.sql(TABLE)
    send(tmp_path, shop.url("/t?apply=changes"), event("r", 1))
    assert shop.sql("SELECT * FROM flexiconnect_cursors WHERE writer ~ '^source:'") == [
        ("source:2155060347672357624", 6843587503338612345, 373381414563750981)
    ]


@pytest.mark.parametrize("table", ["sqlite", "mysql"], indirect=True)
def test_ids_of_several_types(table, tmp_path):
    events = [
        {"op": "c", "key": {"_id": key}, "after": {"_id": key}, "source": {"connector": "mongodb", "collection": "t"}}
        for key in (1, 2, "1", "2")
    ]
    assert "several types" not in send(tmp_path, table.to, *events[:2])
    assert send(tmp_path, table.to, *events).count("several types") == 1


@pytest.mark.parametrize("form", ['("a,""b",{})', ['("a,",{})'], {"n": "{}"}], ids=["literal", "array", "object"])
def test_a_field_of_a_composite_type_is_rounded(shop, tmp_path, form):
    shop.sql("CREATE TYPE price AS (gone int, note text, n numeric(6,2)); ALTER TYPE price DROP ATTRIBUTE gone")
    shop.sql(f"CREATE TABLE t (v price{'[]' * isinstance(form, list)})")
    for number, count in (("1.23", 0), ("1.234", 1)):
        assert (
            send(tmp_path, shop.url("/t"), {"v": json.loads(json.dumps(form).replace("{}", number))}).count(
                "was rounded"
            )
            == count
        )


@pytest.mark.parametrize(
    ("column", "options", "count"),
    [("v jsonb", "", 1), ("payload jsonb", "", 1), ("v json", "", 0), ("v jsonb", "?round=yes", 0)],
)
def test_jsonb_drops_a_repeated_member(shop, tmp_path, column, options, count):
    shop.sql(f"CREATE TABLE t ({column})")
    for name, expected in (("b", 0), ("a", count)):
        (tmp_path / f"{name}.jsonl").write_text(f'{{"v":[{{"a":1,"{name}":2}},{{"a":3}}]}}\n' * 2)
        assert (
            run_copy(tmp_path, f"{name}.jsonl", shop.url(f"/t{options}")).said.count("repeats a member's name")
            == expected
        )


@pytest.mark.parametrize(
    ("column", "options", "count"), [("jsonb", "", 1), ("jsonb[]", "", 1), ("json", "", 0), ("jsonb", "&round=yes", 0)]
)
def test_jsonb_of_a_mirror_drops_a_repeated_member(pair, column, options, count):
    pair.source.sql("CREATE TABLE t (id serial PRIMARY KEY, v json)")
    pair.mirror.sql(f"CREATE TABLE t (id int PRIMARY KEY, v {column})")
    pair.to += options
    for name, expected in (("b", 0), ("a", count)):
        pair.source.sql("INSERT INTO t (v) SELECT %s::json FROM generate_series(1, 2)", f'[{{"a":1,"{name}":2}}]')
        assert pair.run("--drain").count("repeats a member's name") == expected


def test_a_change_waits_at_a_composite_type_that_would_round(pair):
    for database, scale in ((pair.source, 3), (pair.mirror, 2)):
        database.sql(f"CREATE TYPE price AS (n numeric(6,{scale})); CREATE TABLE t (id int PRIMARY KEY, v price)")
    pair.source.sql("INSERT INTO t VALUES (1, '(1.234)')")
    pair.waits("would round")


def test_an_integer_cursor_drops_array_bounds(shop, tmp_path):
    shop.sql("CREATE TABLE t (id serial, j json, a int[])")
    for arrays, count in ((["{1}", "{}", None, "{{1},{2}}"], 0), (["[0:1]={1,2}"] * 2, 1), (["[1:1][10:10]={{1}}"], 1)):
        shop.sql("INSERT INTO t (a) SELECT unnest(%s)::int[]", arrays)
        done = run_copy(tmp_path, shop.url("/t"), "-", "--drain")
        assert (len(json_lines(done.stdout)), done.said.count("loses its bounds")) == (len(arrays), count)


@pytest.mark.parametrize("to", ["out.csv", "file:-?format=csv", "out-{{ $.id % 2 }}.csv"])
def test_csv_merges_null_and_empty_text(shop, tmp_path, to):
    shop.sql("CREATE TABLE t (id serial, a text, b text); INSERT INTO t (a, b) VALUES (NULL, ''), ('x', 'x')")
    assert "warning" not in run_copy(tmp_path, shop.url("/t"), to, "--drain").said
    shop.sql("INSERT INTO t (a) VALUES (NULL), (NULL), (''), ('')")
    assert run_copy(tmp_path, shop.url("/t"), to, "--drain").said.count('"a" has both null and empty text') == 1


@pytest.mark.parametrize("option", ["", "apply=changes"])
def test_mongodb_truncates_a_date(mongo, tmp_path, option):
    url = mongo.url(uuid.uuid4().hex, option)
    for fractions, count in ((["", ".1", ".123000"], 0), ([".1234", ".123001"], 1)):
        events = [
            event("c", 1)
            | {"after": {"n": {"$numberDecimal": "1.2345"}, "at": {"$date": f"2026-04-03T09:30:00{each}+02:00"}}}
            for each in fractions
        ]
        assert send(tmp_path, url, *events).count("truncated to milliseconds") == count


@pytest.mark.slow
def test_a_long_snapshot_of_an_outbox_overlaps_with_its_stream(mongo, tmp_path):
    def insert():
        return mongo.database.command("insert", "outbox", documents=[{"payload": "1"}])["operationTime"]

    def has_expired(time):
        insert()
        try:
            mongo.database.command("find", "outbox", readConcern={"level": "snapshot", "atClusterTime": time})
        except pymongo.errors.OperationFailure:
            return True
        return False

    insert()
    assert "warning" not in run_copy(tmp_path, mongo.source("outbox"), "-", "--limit", 1).said
    time = insert()
    with contextlib.suppress(pymongo.errors.OperationFailure):  # before version 5.0, no snapshot is exact
        mongo.client.admin.command("setParameter", minSnapshotHistoryWindowInSeconds=0)
    eventually(lambda: has_expired(time), "the snapshot's time has expired")
    assert run_copy(tmp_path, mongo.source("outbox"), "-", "--drain").said.count("may be read twice") == 1


@pytest.mark.parametrize(
    ("name", "value", "setting"),
    [
        ("io.debezium.time.MicroDuration", 86_400_000_000, ""),
        ("io.debezium.time.MicroDuration", -2_629_800_000_000, "interval.handling.mode"),
        ("io.debezium.time.MicroTimestamp", 1, ""),
        ("org.apache.kafka.connect.data.Timestamp", 1, "time.precision.mode"),
    ],
)
def test_an_event_shows_a_lossy_setting_of_debezium(shop, tmp_path, name, value, setting):
    shop.sql(f"CREATE TABLE t (id int PRIMARY KEY, v {'interval' if 'Duration' in name else 'timestamp'})")
    fields = [{"field": "id", "type": "int32"}, {"field": "v", "type": "int64", "name": name}]
    schema = {"type": "struct", "fields": [{"field": "after", "type": "struct", "fields": fields}]}
    payload = {
        "op": "c",
        "after": {"id": 1, "v": value},
        "source": {"version": "3.7.1.Final", "connector": "postgresql", "table": "t"},
    }
    said = apply(
        tmp_path, [('{"id":1}', json.dumps({"schema": schema, "payload": payload}))] * 2, shop.url("/t?apply=changes")
    )
    assert setting in said and said.count("warning") == bool(setting)


def test_a_time_cursor_on_a_mysql_replica(binlog_server, tmp_path):
    database = MysqlDatabase(binlog_server)
    database.sql("CREATE TABLE t (at datetime)")
    database.sql("SET GLOBAL read_only = 1")
    try:
        for minutes in (1, 30):
            database.sql(f"INSERT INTO t VALUES (now() - INTERVAL {minutes} MINUTE)")
            assert "warning" not in run_copy(tmp_path, database.url("/t?cursor=at"), "out.jsonl", "--drain").said
    finally:
        database.sql("SET GLOBAL read_only = 0")
    assert len((tmp_path / "out.jsonl").read_text().splitlines()) == 2


def test_a_replay_into_mysql(binlog_server, tmp_path):
    database = MysqlDatabase(binlog_server)
    database.sql(TABLE)
    assert "overwrites later" not in send(
        tmp_path, database.url("/t?upsert=id"), {"id": 1}, {"id": 2, "n": 1}, status=1
    )
    database.sql("ALTER TABLE t ADD n int")
    assert "overwrites later" in run_copy(tmp_path, "in.jsonl", database.url("/t?upsert=id"), "--retry-failed").said


def test_a_mysql_user_who_cannot_see_triggers(binlog_server, tmp_path):
    database = MysqlDatabase(binlog_server)
    user = database.name
    database.sql(f"{TABLE}; CREATE USER {user} IDENTIFIED BY '{mysql_server.PASSWORD}'")
    for privileges, count in (
        ("SELECT, INSERT, UPDATE, DELETE, CREATE", int(not mysql_server.IS_MARIADB)),
        ("TRIGGER", 0),
    ):
        database.sql(f"GRANT {privileges} ON {database.name}.* TO {user}")
        said = send(tmp_path, database.url("/t?apply=changes", login=f"{user}:{mysql_server.PASSWORD}"), event("c", 1))
        assert said.count("cannot see triggers") == count


@pytest.mark.parametrize("count", [1, 300], ids=["insert", "copy"])
@pytest.mark.parametrize("option", ["id=none", "id=message_id", "upsert=n"])
def test_a_postgres_trigger_drops_a_row(shop, tmp_path, option, count):
    shop.sql("""CREATE TABLE t (n int UNIQUE, message_id text UNIQUE);
        CREATE FUNCTION sift() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN IF NEW.n < 0 THEN RETURN NULL; END IF; RETURN NEW; END';
        CREATE TRIGGER sift BEFORE INSERT ON t FOR EACH ROW EXECUTE FUNCTION sift()""")

    def copy(numbers):
        rows = "".join(
            json.dumps({"n": n} | ({"message_id": f"m{n}"} if "message_id" in option else {})) + "\n" for n in numbers
        )
        return run_copy(tmp_path, "-", shop.url(f"/t?{option}"), stdin=rows.encode()).said

    for _ in range(1 if option == "id=none" else 2):  # a duplicate is not a dropped row
        assert "dropped" not in copy(range(count))
    assert copy(range(-count, 0)).count("has dropped a row") == 1


@pytest.mark.parametrize(("name", "warnings"), [("sifted", 1), ("ignoring", 1), ("routed", 0), ("plain", 0)])
def test_sqlite_drops_a_row(tmp_path, name, warnings):
    with contextlib.closing(sqlite3.connect(tmp_path / "t.db")) as connection:
        connection.executescript("""CREATE TABLE plain (n int); CREATE TABLE ignoring (n int UNIQUE ON CONFLICT IGNORE);
            create table sifted (n int); CREATE TRIGGER sift BEFORE INSERT ON sifted BEGIN SELECT RAISE(IGNORE); END;
            CREATE VIEW routed AS SELECT n FROM plain; CREATE TRIGGER route INSTEAD OF INSERT ON routed BEGIN INSERT INTO plain VALUES (NEW.n); END""")
    assert (
        run_copy(tmp_path, "-", f"sqlite:t.db?table={name}", stdin=b'{"n":1}\n' * 3).said.count("has dropped a row")
        == warnings
    )
