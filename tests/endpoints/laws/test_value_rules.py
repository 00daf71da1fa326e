# SPDX-License-Identifier: Apache-2.0
"""What is refused, noted or left as it is where a value cannot simply arrive, and what `verify` says about it."""

import datetime
import uuid

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from duckdb_system import connect_duckdb
from mirroring import run, verify
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database

NOON = datetime.datetime(2026, 1, 1, 12, tzinfo=datetime.UTC)
NANOS = "2026-01-01 12:00:00.000000001+00:00"


def rows(database, query):
    return [tuple(row) for row in database.sql(query)]


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["sqlite"])
def test_an_empty_cell_is_no_upsert_key(request, tmp_path, engine):
    database = open_database(request, engine)
    (tmp_path / "in.csv").write_text("shop,sku,n\nx,a,1\nx,,2\nx,,3\n")
    for table, key in {"own": "sku", "own_pair": "shop, sku"}.items():
        database.sql(f"CREATE TABLE {table} (shop varchar(9), sku varchar(9), n int, PRIMARY KEY ({key}))")
    for table, options, stored in [
        ("created", "create=yes&upsert=sku", [(1,)]),
        ("created_pair", "create=yes&upsert=shop,sku", [(1,)]),
        ("own", "upsert=sku", [(1,)]),
        ("own_pair", "upsert=shop,sku", [(1,), (3,)]),
        ("asked", "create=yes&upsert=sku&empty=text", [(1,), (3,)]),
    ]:
        is_refused = len(stored) == 1
        said = run_copy(tmp_path, "in.csv", database.address(table, options), status=int(is_refused)).said
        assert ('"sku": the upsert key has no value' in said) == is_refused
        assert rows(database, f"SELECT n FROM {table} ORDER BY n") == stored


@pytest.mark.parametrize("engine", ["postgres", "mysql", "duckdb"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_bytes_that_are_no_text_are_refused(request, tmp_path, engine):
    source, destination = open_database(request, "sqlite", "in"), open_database(request, engine)
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, name blob)")
    source.sql("INSERT INTO t VALUES (1, x'416461'), (2, x'41ff')")
    destination.sql("CREATE TABLE t (id integer, name text)")
    assert "is binary data" in run_copy(tmp_path, source.address("t"), destination.address("t"), status=1).said
    assert rows(destination, "SELECT * FROM t") == [(1, "Ada")]


def test_binary_keys_in_columns_of_text_and_uuids(request, tmp_path):
    source, mirror = open_database(request, "mysql"), open_database(request, "postgres")
    source.sql("CREATE TABLE users (id binary(16) PRIMARY KEY, name varbinary(9) UNIQUE)")
    mirror.sql("CREATE TABLE users (id uuid PRIMARY KEY, name text)")
    for table, column, own in [("posts", "id binary(16)", "uuid"), ("likes", "name varbinary(9)", "text")]:
        name, kind = column.split()
        reference = f"FOREIGN KEY (who) REFERENCES users ({name}) ON DELETE CASCADE"
        source.sql(f"CREATE TABLE {table} (n int PRIMARY KEY, who {kind}, {reference})")
        mirror.sql(f"CREATE TABLE {table} (n int PRIMARY KEY, who {own})")
    ids = [uuid.uuid4(), uuid.uuid4()]
    for number, (key, name) in enumerate(zip(ids, [b"Ada", b"Bob"], strict=True)):
        source.sql("INSERT INTO users VALUES (%s, %s)", key.bytes, name)
        source.sql("INSERT INTO posts VALUES (%s, %s)", number, key.bytes)
        source.sql("INSERT INTO likes VALUES (%s, %s)", number, name)
    addresses = [source.address(), mirror.address()]
    run(tmp_path, "mirror", *addresses, "--drain", "--no-wait")
    source.sql("DELETE FROM users WHERE name = 'Bob'")
    run(tmp_path, "mirror", *addresses, "--drain", "--no-wait")

    assert rows(mirror, "SELECT who::text FROM posts UNION ALL SELECT who FROM likes") == [(str(ids[0]),), ("Ada",)]
    verify(tmp_path, *addresses, "--wait=0")
    mirror.sql(r"UPDATE likes SET who = '\x416461'")
    verify(tmp_path, *addresses, "--wait=0", status=1)


@pytest.mark.parametrize("command", ["copy", "mirror"])
def test_times_that_stay_as_they_are_stored_have_a_note(request, tmp_path, command):
    source, destination = open_database(request, "sqlite", "in"), open_database(request, "postgres")
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, fine datetime, odd datetime, mixed datetime, good datetime)")
    source.sql(f"INSERT INTO t VALUES (1, '{NANOS}', 'soon', 1767268800, 1767268800)")
    source.sql("INSERT INTO t (id, mixed) VALUES (2, 1767268800000)")

    def load(options):
        if command == "copy":
            return run_copy(tmp_path, source.address("t"), destination.address("t", options), "--create").said
        return run(tmp_path, "mirror", source.address(), destination.address("", options), "--drain").stderr

    notes = [line for line in load("").splitlines() if "times-kept-as-stored" in line]
    assert [name for name in ("fine", "odd", "mixed", "good") for note in notes if f"t.{name} " in note] == [
        "fine",
        "odd",
        "mixed",
    ]
    assert rows(destination, "SELECT * FROM t WHERE id = 1") == [(1, NANOS, "soon", 1767268800, NOON)]
    verify(tmp_path, source.address(), destination.address(), "--wait=0")
    destination.sql("UPDATE t SET good = good + '1 ms'")
    verify(tmp_path, source.address(), destination.address(), "--wait=0", status=1)

    destination = open_database(request, "postgres")
    load("round=yes")
    assert rows(destination, "SELECT fine FROM t WHERE id = 1") == [(NOON,)]


@pytest.mark.parametrize(
    ("command", "target"), [("copy", "t.parquet"), ("copy", "t/?format=parquet"), ("sync", "t.parquet")]
)
def test_parquet_gets_stored_times_in_every_run(request, tmp_path, command, target):
    source = open_database(request, "sqlite", "in")
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, seen datetime, counted datetime, odd datetime)")
    arguments = (
        [source.address("t", "cursor=id"), target, "--drain"] if command == "copy" else [source.address("t"), target]
    )
    source.sql("INSERT INTO t VALUES (1, '2026-01-01 13:00:00.000 +01:00', 1767268800000, 'soon')")
    assert "the column odd is copied as text" in run(tmp_path, command, *arguments).stderr
    source.sql("INSERT INTO t VALUES (2, '2026-01-01 12:00:00', 1767268800000, 'later')")
    run(tmp_path, command, *arguments)
    files = tmp_path / target.replace("?format=parquet", "*.parquet")
    with connect_duckdb(tmp_path / "judge.duckdb") as judge:
        found = judge.execute(f"SELECT epoch(seen), epoch(counted), odd FROM '{files}' ORDER BY id").fetchall()
    assert found == [(NOON.timestamp(), NOON.timestamp(), odd) for odd in ("soon", "later")]


@pytest.mark.parametrize("command", ["copy", "mirror"])
@pytest.mark.parametrize("engine", ["postgres", "mysql"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_column_of_text_or_numbers_does_not_become_one_of_times(request, tmp_path, engine, command):
    source, destination = open_database(request, "sqlite", "in"), open_database(request, engine)
    sequelize = "2026-01-01 12:00:00.000 +00:00"
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, a datetime, b datetime)")
    if command == "copy":
        arguments = [source.address("t"), destination.address("t"), "--create", "--upsert=id"]
    else:
        arguments = [source.address(), destination.address(), "--drain"]
    for values in ["'soon', 7", f"'{sequelize}', 1767268800"]:
        source.sql(f"REPLACE INTO t VALUES (1, {values})")
        run(tmp_path, command, *arguments, "--no-wait")
    assert rows(destination, "SELECT * FROM t") == [(1, sequelize, 1767268800)]
    verify(tmp_path, source.address(), destination.address(), "--wait=0")


@pytest.mark.extended_unless(engine=["postgres"])
@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_cursor_keeps_the_type_of_its_first_times(request, tmp_path, engine):
    source, destination = open_database(request, "sqlite", "in"), open_database(request, engine)
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, early datetime, late datetime, counted datetime)")
    zoned, millis = "'2026-01-01 13:00:00.000 +01:00'", 1767268800000
    for values in [
        f"(1, {zoned}, NULL, {millis}), (2, {zoned}, {zoned}, NULL)",
        f"(3, NULL, {millis}, NULL)",
        f"(5, {zoned}, {zoned}, {millis})",
    ]:
        source.sql(f"INSERT INTO t VALUES {values}")
        addresses = source.address("t", "cursor=id"), destination.address("t")
        strict = ["--strict", "--silence=server-not-durable"]
        run(tmp_path, "copy", *addresses, "--create", "--drain", "--no-wait", *strict)
    for column, ids in {"early": [1, 2, 5], "late": [2, 3, 5], "counted": [1, 5]}.items():
        at_noon = f"{column} = '2026-01-01 12:00:00{'+00:00' if engine != 'mysql' else ''}'"
        assert rows(destination, f"SELECT id FROM t WHERE {at_noon} ORDER BY id") == [(each,) for each in ids], column


@pytest.mark.extended_unless(engine=["postgres"])
@pytest.mark.parametrize("engine", ["postgres", "mysql", "duckdb"])
def test_a_later_value_that_is_no_time_makes_its_column_text(request, tmp_path, engine):
    source, destination = open_database(request, "sqlite", "in"), open_database(request, engine)
    source.sql("CREATE TABLE t (id integer PRIMARY KEY, early datetime, late datetime, counted datetime)")
    zoned, millis = "2026-01-01 12:00:00.000 +00:00", 1767268800000
    for values in [
        f"(1, '{zoned}', '{zoned}', {millis}), (2, 'never', '{zoned}', {millis})",
        f"(3, NULL, '{zoned}', {millis}), (4, NULL, 'soon', 7)",
        f"(5, '{zoned}', '{zoned}', {millis})",
    ]:
        source.sql(f"INSERT INTO t VALUES {values}")
        run(
            tmp_path,
            "copy",
            source.address("t", "cursor=id"),
            destination.address("t"),
            "--create",
            "--drain",
            "--no-wait",
        )
    early, late, counted = zip(*rows(destination, "SELECT early, late, counted FROM t ORDER BY id"), strict=True)
    assert early[1:] == ("never", None, None, zoned)
    assert (late[3:], counted[3:]) == (("soon", zoned), ("7", str(millis)))
    for converted in (early[0], late[0], counted[0]):
        time = datetime.datetime.fromisoformat(converted.replace(" +", "+"))
        assert time.replace(tzinfo=time.tzinfo or datetime.UTC) == NOON
