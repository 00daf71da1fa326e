# SPDX-License-Identifier: Apache-2.0
"""A cursor reads a table in full after a migration that changes its rows without writing them."""

import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import refusal, sync

TABLE = "CREATE TABLE t (id int PRIMARY KEY, version int, v {})"
ROWS = "INSERT INTO t (id, version) VALUES (1, 1), (2, 2), (3, 3)"
FILL = "UPDATE t SET v = {} WHERE id = 1"
VIEW = "CREATE VIEW report AS SELECT id, version, id * {} AS v FROM t"
ENUM = "CREATE TYPE status AS ENUM ('new')"
RENAME = "ALTER TYPE status RENAME VALUE 'new' TO 'open'"
READD = ["ALTER TABLE t DROP COLUMN v", "ALTER TABLE t ADD COLUMN v int DEFAULT 9"]
BACKFILL = "UPDATE t SET v = 0"

# The engine, what is read, the statements that create it, and the migration.
MIGRATIONS = {
    **{
        f"view-{engine}": (
            engine,
            "report",
            [TABLE.format("int"), ROWS, VIEW.format(2)],
            ["DROP VIEW report", VIEW.format(3)],
        )
        for engine in ("postgres", "mysql", "sqlite")
    },
    **{
        f"added-again-{engine}": (engine, "t", [TABLE.format("int"), ROWS], READD)
        for engine in ("postgres", "mysql", "sqlite")
    },
    "required-postgres": (
        "postgres",
        "t",
        [TABLE.format("int"), ROWS],
        [BACKFILL, "ALTER TABLE t ALTER v SET NOT NULL"],
    ),
    "required-mysql": ("mysql", "t", [TABLE.format("int"), ROWS], [BACKFILL, "ALTER TABLE t MODIFY v int NOT NULL"]),
    "generated-mysql": (
        "mysql",
        "t",
        [TABLE.format("int AS (id * 2)"), ROWS],
        ["ALTER TABLE t MODIFY v int AS (id * 3)"],
    ),
    "label": ("postgres", "t", [ENUM, TABLE.format("status"), ROWS, FILL.format("'new'")], [RENAME]),
}


def values(database, relation):
    return [(key, str(value)) for key, value in database.sql(f"SELECT id, v FROM {relation} ORDER BY id")]


@pytest.mark.parametrize("case", MIGRATIONS)
def test_a_migration_that_changes_old_rows_causes_one_full_read(request, tmp_path, case):
    engine, relation, creation, migration = MIGRATIONS[case]
    source, target = open_database(request, engine, "in"), open_database(request, "sqlite", "out")
    for statement in creation:
        source.sql(statement)
    command = [tmp_path, source.address(relation), target.address("copied"), "--key=id", "--cursor=version"]
    sync(*command)
    assert sync(*command).counts == (0, 0, 0, 1)
    for statement in migration:
        source.sql(statement)
    assert values(target, "copied") != values(source, relation)
    assert "read in full, because its definition in the source has changed" in sync(*command).table["remarks"]
    assert values(target, "copied") == values(source, relation)
    assert sync(*command).counts == (0, 0, 0, 1)


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
def test_an_index_a_rebuilt_table_or_an_older_state_causes_no_full_read(request, tmp_path, engine):
    source, target = open_database(request, engine, "in"), open_database(request, "sqlite", "out")
    source.sql(TABLE.format("int"))
    source.sql(ROWS)
    command = [tmp_path, source.address("t"), target.address("t"), "--cursor=version"]
    sync(*command)
    for statement in ("DROP TABLE t", TABLE.format("int"), ROWS, "CREATE INDEX by_version ON t (version)"):
        source.sql(statement)
    assert sync(*command).counts == (0, 0, 0, 1)
    assert json.loads(target.sql("SELECT state FROM flexiconnect_syncs")[0][0])["definition"].isdigit()
    target.sql("UPDATE flexiconnect_syncs SET state = json_remove(state, '$.definition')")
    assert sync(*command).counts == (0, 0, 0, 1)


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
def test_a_dropped_primary_key_causes_a_full_read_that_finds_a_repeated_key(request, tmp_path, engine):
    source, target = open_database(request, engine, "in"), open_database(request, "sqlite", "out")
    source.sql("CREATE TABLE t (id int NOT NULL PRIMARY KEY, version int)")
    source.sql(ROWS)
    command = [tmp_path, source.address("t"), target.address("t"), "--cursor=version"]
    sync(*command)
    for statement in ("DROP TABLE t", "CREATE TABLE t (id int NOT NULL, version int)", ROWS + ", (1, 4)"):
        source.sql(statement)
    assert "repeats the key" in refusal(*command)
