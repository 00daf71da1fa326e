# SPDX-License-Identifier: Apache-2.0
"""After a migration has given a column another kind of type, `sync` leaves what a first run would leave."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from created_types import column_types
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from sql_databases import ENGINES, open_database
from syncing import refusal, rows, sync

UUID = "a0eebc99-9c0b-4ef8-bb6d-6bb9bd380a11"
# The type in PostgreSQL, that in MySQL, and a value.
TYPES = {
    "int": ("int", "int", "7"),
    "long": ("bigint", "bigint", "1"),
    "flag": ("boolean", "boolean", "1"),
    "money": ("numeric(8,2)", "decimal(8,2)", "1.50"),
    "text": ("text", "text", "hello"),
    "uuid": ("uuid", None, UUID),
    "day": ("date", "date", "2020-01-02"),
    "time": ("time", None, "13:00:01"),
    "local": ("timestamp", "datetime", "2020-01-02 13:00:00"),
    "instant": ("timestamptz", None, "2020-01-02 14:00:00Z"),
    "document": ("jsonb", None, '{"a": 1}'),
    "bytes": ("bytea", "varbinary(9)", "ab"),
    "list": ("int[]", None, "{1,2}"),
}
MIGRATIONS = [
    *((old, new) for old in ("int", "uuid", "document", "bytes") for new in ("text", "day", "time", "local")),
    *((old, "int") for old in ("uuid", "day", "local", "time", "document")),
    ("int", "uuid"),
    ("int", "instant"),
    ("bytes", "uuid"),
    ("local", "money"),
    ("instant", "local"),
    ("list", "text"),
]


@pytest.fixture(scope="module", autouse=True)
def duckdb_library():
    install_duckdb(BINARY)


def fill(source, origin, columns, key="id"):
    """@param columns the name in TYPES of each"""
    position = 0 if origin == "postgres" else 1
    declared = ", ".join(f"{name} {TYPES[kind][position]}" for name, kind in columns.items())
    values = ", ".join(f"'{TYPES[kind][2]}'" for kind in columns.values())
    source.sql("DROP TABLE IF EXISTS t")
    source.sql(f"CREATE TABLE t (id int, {declared}, PRIMARY KEY ({key}))")
    source.sql(f"INSERT INTO t VALUES (1, {values})")
    if key == "id":
        source.sql("INSERT INTO t (id) VALUES (2)")


def texts(database, engine, columns):
    cast = "CAST({} AS char)" if engine == "mysql" else "CAST({} AS text)"
    first, second = rows(database, ", ".join(["id", *map(cast.format, columns)]))
    return {name: values for name, *values in zip(columns, first[1:], second[1:], strict=True)}


@pytest.mark.parametrize("origin", ["postgres", "mysql"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(origin=["postgres"])
def test_a_column_follows_its_source_to_another_kind_of_type(request, tmp_path, origin, engine):
    source, nightly, first_run = (
        open_database(request, *each) for each in [(origin, "in"), (engine, "nightly"), (engine, "first")]
    )
    migrations = {
        f"{old}_to_{new}": (old, new)
        for old, new in MIGRATIONS
        if origin == "postgres" or (TYPES[old][1] and TYPES[new][1])
    }
    if engine == "mysql":  # which reads no zone in a text
        migrations.pop("int_to_instant", None)
    if engine == "sqlite":  # where the column keeps such numbers as text
        del migrations["local_to_money"]
    for night in (0, 1):
        fill(source, origin, {name: kinds[night] for name, kinds in migrations.items()})
        sync(tmp_path, source.address("t"), nightly.address("t"))
    sync(tmp_path, source.address("t"), first_run.address("t"))
    assert texts(nightly, engine, migrations) == texts(first_run, engine, migrations)
    if engine != "sqlite":  # whose columns take any value
        assert column_types(nightly, engine, "t") == column_types(first_run, engine, "t")
    again = sync(tmp_path, source.address("t"), nightly.address("t"), "--strict")
    assert (again.counts, again.codes) == ((0, 0, 0, 2), [])


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["mysql"])
def test_a_run_that_fails_after_such_a_migration_keeps_the_old_values(request, tmp_path, engine):
    source, database = open_database(request, "postgres", "in"), open_database(request, engine, "out")
    fill(source, "postgres", {"v": "int"})
    sync(tmp_path, source.address("t"), database.address("t"))
    database.sql("INSERT INTO t VALUES (3, 8)")
    fill(source, "postgres", {"v": "local"})
    assert "--force" in refusal(tmp_path, source.address("t"), database.address("t"))
    assert [str(value) for _, value in rows(database)] == ["7", "None", "8"]


@pytest.mark.parametrize("engine", ["mysql", "sqlite", "duckdb"])
@pytest.mark.extended_unless(engine=["sqlite"])
def test_an_integer_key_becomes_a_uuid(request, tmp_path, engine):
    source, database = open_database(request, "postgres", "in"), open_database(request, engine, "out")
    for kind in ("int", "uuid"):
        fill(source, "postgres", {"v": kind}, key="v")
        sync(tmp_path, source.address("t"), database.address("t"))
    assert [str(value) for (value,) in rows(database, "v")] == [UUID]


@pytest.mark.parametrize("origin", ["postgres", "mysql"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres"])
def test_numbers_and_flags_replace_each_other(request, tmp_path, origin, engine):
    source, database = open_database(request, origin, "in"), open_database(request, engine, "out")
    for kinds in (("long", "money", "flag"), ("flag", "flag", "long")):
        fill(source, origin, dict(zip("abc", kinds, strict=True)))
        sync(tmp_path, source.address("t"), database.address("t"))
    assert rows(database) == [(1, 1, 1, 1), (2, None, None, None)]
