# SPDX-License-Identifier: Apache-2.0
"""A mirror does not wait for one of the source's locks while it holds another, so it cannot deadlock with a
migration."""

import contextlib

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirror_support import mirror  # noqa: F401
from waiting import eventually


@pytest.fixture(autouse=True)
def tables(mirror):
    """Without deadlock detection, the migration always loses: it times out."""
    mirror.source.sql(f"ALTER DATABASE {mirror.source.name} SET deadlock_timeout = '1h'")
    for name in "abc":
        mirror.source.sql(
            f"CREATE TABLE {name} (id serial PRIMARY KEY CHECK (id > 0), twice int GENERATED ALWAYS AS (2 * id) STORED)"
        )
        mirror.source.sql(f"CREATE INDEX ON {name} (twice); INSERT INTO {name} SELECT generate_series(1, 3000)")


@contextlib.contextmanager
def transaction(database, statement):
    with database.connect() as connection:
        cursor = connection.cursor()
        cursor.execute(f"SET lock_timeout = '10s'; {statement}")
        yield cursor


def wait_until_blocked(mirror):
    waiting = "SELECT 1 FROM pg_locks JOIN pg_database d ON d.oid = database WHERE NOT granted AND datname = current_database()"
    eventually(lambda: mirror.source.sql(waiting), "the mirror waits for the migration")


def test_a_migration_of_several_tables_during_the_snapshot(mirror):
    mirror.load_schema()
    with (
        transaction(mirror.target, "LOCK a IN SHARE MODE") as brake,
        mirror.running("--jobs=1", FLEXI_QUEUE_MAX_MESSAGES=200) as running,
    ):
        eventually(lambda: "snapshot of" in running.said(), "the snapshot has begun")
        with transaction(mirror.source, "LOCK c") as migration:
            brake.connection.rollback()
            wait_until_blocked(mirror)
            migration.execute("LOCK b, a")
        eventually(lambda: not mirror.differences(), "the mirror is equal")


def test_a_migration_of_several_sequences(mirror):
    mirror.sync()
    mirror.source.sql("SELECT setval('c_id_seq', 7000)")
    with (
        transaction(mirror.source, "ALTER SEQUENCE c_id_seq RENAME TO third") as migration,
        mirror.running("--drain") as running,
    ):
        wait_until_blocked(mirror)
        migration.execute("ALTER SEQUENCE a_id_seq RENAME TO first")
        migration.connection.rollback()
        assert running.wait(60) == 0, running.said()
    assert mirror.target.sql("SELECT last_value FROM c_id_seq") == [(7000,)]


def test_publishing_a_new_table_locks_no_other(mirror):
    mirror.sync()
    mirror.source.sql("CREATE TABLE d (id int PRIMARY KEY); INSERT INTO d VALUES (1)")
    with transaction(mirror.source, "LOCK c IN SHARE MODE"), mirror.running():
        eventually(
            lambda: mirror.source.sql("SELECT 1 FROM pg_publication_tables WHERE tablename = 'd'"), "it is published"
        )


def test_an_enum_value_is_renamed_during_the_snapshot_of_its_table(mirror):
    """RENAME VALUE takes no lock on the table, and later rows of the snapshot are printed with the new label."""
    mirror.source.sql("""
        CREATE TYPE mood AS ENUM ('low', 'so so', 'high'); CREATE TABLE t (id int PRIMARY KEY, one mood, many mood[], pad text);
        INSERT INTO t SELECT n, 'low', '[0:1]={low,NULL}', repeat('x', 10000) FROM generate_series(1, 3000) n;
        INSERT INTO t VALUES (3001, 'so so', '{{high},{"so so"}}'); DROP TABLE a, b, c""")
    mirror.load_schema()
    is_sending = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'ClientWrite' AND datname = current_database()"
    with (
        transaction(mirror.target, "LOCK t IN SHARE MODE") as brake,
        mirror.running("--drain", FLEXI_QUEUE_MAX_MESSAGES=200) as running,
    ):
        eventually(lambda: mirror.source.sql(is_sending), "the snapshot has begun")
        mirror.source.sql("ALTER TYPE mood RENAME VALUE 'so so' TO 'fair'")
        brake.connection.rollback()
        assert running.wait(60) == 0, running.said()
    assert not mirror.differences()
    assert mirror.target.sql("SELECT 'fair'::mood BETWEEN 'low' AND 'high'") == [(True,)]
