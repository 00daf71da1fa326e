# SPDX-License-Identifier: Apache-2.0
"""Migrations of a change source's tables: the application's writes keep working, and the mirror ends equal or the copy
names a remedy."""

import contextlib
import subprocess

import psycopg2
import pytest
from change_support import brief, drain, logical_server, pair, remedy, shop  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from flow_support import action, serve  # noqa: F401
from program import BINARY
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int NOT NULL)"
PARTITIONED = f"{TABLE} PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10)"
ROWS = "INSERT INTO t VALUES (1, 1), (2, 2)"
FULL = "ALTER TABLE t REPLICA IDENTITY FULL"
STORED = "ALTER TABLE t ADD twice int GENERATED ALWAYS AS (n * 2) STORED"
VIRTUAL = "ALTER TABLE t ADD twice int GENERATED ALWAYS AS (n * 2) VIRTUAL"
SWAP = "CREATE TABLE fresh (LIKE t INCLUDING ALL); INSERT INTO fresh VALUES (7, 7); ALTER TABLE t RENAME TO former; ALTER TABLE fresh RENAME TO t"


def can_update(database):
    with contextlib.suppress(psycopg2.errors.ObjectNotInPrerequisiteState, psycopg2.errors.InvalidColumnReference):
        return database.sql("UPDATE t SET n = n + 10 RETURNING 1")


@contextlib.contextmanager
def paused_snapshot(pair, tables):
    """Back-pressure holds the snapshot in the table `slow`, which the mirror gets only at the end."""
    pair.tables = tables
    pair.source.sql("CREATE TABLE slow (id int PRIMARY KEY); INSERT INTO slow SELECT generate_series(1, 3000)")
    with pair.running("--drain", FLEXI_QUEUE_MAX_MESSAGES=200) as copy:
        eventually(lambda: 'no table "slow"' in copy.said(), "the snapshot has begun")
        yield copy
        pair.mirror.sql("CREATE TABLE slow (id int PRIMARY KEY)")
        copy.finish()
    assert pair.rows(pair.mirror) == pair.rows(pair.source), copy.said()


@pytest.mark.parametrize("added", ["before", "later", "under 0.2.0"])
def test_a_stored_generated_column_breaks_no_writes_and_is_in_no_event(shop, tmp_path, added):
    url, migration = shop.url("?changes=t"), f"{STORED}, ADD note text"
    shop.sql(f"{TABLE}; {ROWS}; {FULL}; {migration if added != 'later' else ''}")
    drain(tmp_path, url)
    if added == "later":
        shop.sql(migration)
    elif added == "under 0.2.0":
        shop.require_version(18)
        shop.sql(f"ALTER PUBLICATION {shop.slots()[0]} SET (publish_generated_columns = none)")
        assert not can_update(shop)
        assert drain(tmp_path, url) == []
    shop.sql("UPDATE t SET note = 'x' WHERE id = 1; DELETE FROM t WHERE id = 2")
    assert brief(drain(tmp_path, url)) == [
        ("u", {"id": 1, "n": 1, "note": None}, {"id": 1, "n": 1, "note": "x"}),
        ("d", {"id": 2, "n": 2, "note": None}, None),
    ]


@pytest.mark.parametrize(
    "definition",
    [f"{TABLE}; {FULL}", f"{PARTITIONED}; ALTER TABLE low REPLICA IDENTITY FULL"],
    ids=["table", "partition"],
)
def test_a_virtual_column_in_the_replica_identity_is_refused(pair, definition):
    pair.source.require_version(18)
    pair.both(f"{definition}; {VIRTUAL}")
    pair.source.sql(ROWS)
    said = pair.run("--drain", status=1)
    assert pair.source.sql("TABLE pg_publication") == []
    pair.source.sql(remedy(said))
    pair.sync()
    assert can_update(pair.source)
    pair.sync()


@pytest.mark.parametrize("existing", ["", "CREATE PUBLICATION theirs", "CREATE PUBLICATION theirs FOR TABLE t"])
def test_the_advice_for_an_existing_publication_breaks_no_writes(shop, tmp_path, existing):
    shop.require_version(18)
    shop.sql(f"{TABLE}; {ROWS}; {FULL}; {STORED}; {existing}")
    url = shop.url("?changes=t&publication=theirs")
    shop.sql(remedy(run_copy(tmp_path, url, "-", "--drain", status=0 if "FOR" in existing else 1).said))
    assert can_update(shop)
    assert len(drain(tmp_path, url)) == 2


LOST_IDENTITIES = {
    "key": (TABLE, "ALTER TABLE t DROP CONSTRAINT t_pkey"),
    "nothing": (TABLE, "ALTER TABLE t REPLICA IDENTITY NOTHING"),
    "index": (f"{TABLE}; CREATE UNIQUE INDEX i ON t (n); ALTER TABLE t REPLICA IDENTITY USING INDEX i", "DROP INDEX i"),
    "partition": (
        f"{PARTITIONED.replace('PRIMARY KEY', '')}; {FULL}; ALTER TABLE low REPLICA IDENTITY FULL",
        "CREATE TABLE rest PARTITION OF t DEFAULT",
    ),
    "virtual": (f"{TABLE}; {FULL}", VIRTUAL),
}


@pytest.mark.parametrize("case, is_running", [*((case, True) for case in LOST_IDENTITIES), ("key", False)])
@pytest.mark.extended_unless(case=["key"])
def test_a_table_that_loses_its_identity_leaves_the_publication(pair, case, is_running):
    pair.source.require_version(18 if case == "virtual" else 13)
    definition, migration = LOST_IDENTITIES[case]
    pair.both(definition)
    pair.source.sql(ROWS)
    with pair.running() as copy:
        eventually(pair.is_equal, "the snapshot has arrived")
        if not is_running:
            copy.stop()
        pair.both(migration)
        if is_running:
            eventually(lambda: can_update(pair.source), "the application can write", seconds=20)
    said = pair.run("--drain", status=1)
    pair.source.sql("DELETE FROM t WHERE id = 1")
    pair.source.sql(remedy(said))
    pair.sync()


def test_the_publication_is_also_guarded_during_a_snapshot(pair):
    pair.both(TABLE)
    pair.source.sql(ROWS)
    with paused_snapshot(pair, "t,slow"):
        pair.source.sql("SET lock_timeout = '10s'; ALTER TABLE t REPLICA IDENTITY NOTHING")
        eventually(lambda: can_update(pair.source), "the application can write", seconds=20)
        pair.source.sql("ALTER TABLE t REPLICA IDENTITY DEFAULT")


def test_a_publication_without_its_slot_can_be_dropped(shop):
    shop.sql("CREATE PUBLICATION flexiconnect_orders_1; CREATE PUBLICATION theirs")
    for name, status in (("flexiconnect_orders_1", 0), ("theirs", 1)):
        assert (
            subprocess.run(
                [BINARY, "slots", "drop", shop.url(), name, "--yes"], capture_output=True, timeout=30
            ).returncode
            == status
        )
    assert shop.sql("SELECT pubname FROM pg_publication") == [("theirs",)]


DURING_SNAPSHOT = {
    "type": (TABLE, "ALTER TABLE t ALTER n TYPE bigint"),
    "using": (TABLE, "UPDATE t SET n = 5; ALTER TABLE t ALTER n TYPE int USING n * 100"),
    "truncate": (TABLE, "TRUNCATE t; INSERT INTO t VALUES (3, 3)"),
    "vacuum": (TABLE, "VACUUM FULL t"),
    "volatile default": (TABLE, "ALTER TABLE t DROP n, ADD n serial"),
    "constant default": (TABLE, "UPDATE t SET n = 5; ALTER TABLE t DROP n, ADD n int DEFAULT 9"),
    "swap": (TABLE, SWAP),
    "create again": (TABLE, f"DROP TABLE t; {TABLE}; INSERT INTO t VALUES (3, 3)"),
    "partition type": (PARTITIONED, "ALTER TABLE t ALTER n TYPE bigint"),
    "partition truncate": (PARTITIONED, "UPDATE t SET n = 5; TRUNCATE low; INSERT INTO t VALUES (3, 3)"),
    "attach": (
        PARTITIONED,
        "CREATE TABLE rest (LIKE t); INSERT INTO rest VALUES (20, 20); ALTER TABLE t ATTACH PARTITION rest DEFAULT",
    ),
    "detach": (PARTITIONED, "UPDATE t SET n = 5; ALTER TABLE t DETACH PARTITION low"),
    "attach again": (
        PARTITIONED,
        "ALTER TABLE t DETACH PARTITION low; UPDATE low SET n = 5; ALTER TABLE t ATTACH PARTITION low DEFAULT",
    ),
}


@pytest.mark.parametrize("case", DURING_SNAPSHOT)
@pytest.mark.extended_unless(case=["using", "truncate", "detach"])
def test_a_table_is_altered_during_the_snapshot_of_another(pair, case):
    definition, migration = DURING_SNAPSHOT[case]
    pair.source.sql(f"{definition}; {ROWS}")
    pair.mirror.sql(TABLE)
    with paused_snapshot(pair, "slow,t"):
        pair.source.sql(migration)
        pair.source.sql("DELETE FROM slow WHERE id = 1")


@pytest.mark.parametrize("case", ["using", "swap", "create again", "constant default"])
@pytest.mark.extended_unless(case=["using"])
def test_a_table_is_altered_while_its_snapshot_is_interrupted(pair, case):
    pair.both(TABLE)
    pair.source.sql("INSERT INTO t SELECT n, n FROM generate_series(1, 300) n")
    pair.run("--limit", "100")
    pair.source.sql(DURING_SNAPSHOT[case][1])
    pair.sync()


@pytest.mark.parametrize("then", ["", "INSERT INTO former VALUES (9, 9); TRUNCATE former"])
def test_a_running_source_follows_a_swap(pair, then):
    pair.both(TABLE)
    pair.sync()
    with pair.running():
        pair.source.sql(ROWS)
        eventually(pair.is_equal, "it streams")
        pair.source.sql(f"{SWAP}; INSERT INTO t VALUES (8, 8); {then}")
        eventually(pair.is_equal, "the mirror has the new table", seconds=30)


def named_flow(pair, tables):
    pair.tables = tables
    return action(sources=[{"name": "shop", "url": pair.source.url(f"?changes={tables}")}], to=[pair.to])


def test_a_table_that_is_renamed_on_both_sides_stops_the_source_until_it_is_named(pair, serve):
    pair.both(TABLE)
    pair.source.sql(ROWS)
    server = serve(named_flow(pair, "t"))
    eventually(pair.is_equal, "the snapshot has arrived")
    pair.both("ALTER TABLE t RENAME TO u")
    pair.source.sql("DELETE FROM u WHERE id = 1")
    eventually(lambda: "was renamed to u" in str(server.get("/sources")), "it names the cause", seconds=30)
    server.restart(named_flow(pair, "u"))
    eventually(pair.is_equal, "they are equal")


def test_a_table_that_is_removed_and_added_again_loses_its_deleted_rows(pair, serve):
    pair.both(f"{TABLE}; CREATE TABLE u (id int PRIMARY KEY)")
    pair.source.sql(ROWS)
    server = serve(named_flow(pair, "u,t"))
    eventually(pair.is_equal, "the snapshot has arrived")
    server.restart(named_flow(pair, "u"))
    eventually(lambda: len(pair.source.sql("TABLE pg_publication_tables")) == 1, "the table has left")
    pair.source.sql("DELETE FROM t WHERE id = 1")
    server.restart(named_flow(pair, "u,t"))
    eventually(pair.is_equal, "they are equal", seconds=30)


@pytest.mark.parametrize("identity", ["DEFAULT", "FULL"])
@pytest.mark.parametrize("mirror_first", [False, True])
@pytest.mark.extended_if(mirror_first=[True], identity=["FULL"])
@pytest.mark.extended_if(mirror_first=[False], identity=["DEFAULT"])
def test_the_key_changes_while_changes_are_unread(pair, identity, mirror_first):
    new_key = "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (n)"
    pair.both(TABLE)
    pair.source.sql(f"{ROWS}; ALTER TABLE t REPLICA IDENTITY {identity}")
    pair.sync()
    # Row 4 needs the former key. Row 3 does not if its insert and delete share a batch.
    pair.source.sql(
        f"INSERT INTO t VALUES (4, 4), (3, 1); DELETE FROM t WHERE id = 3; {new_key}; INSERT INTO t VALUES (2, 5)"
    )
    if mirror_first:
        pair.mirror.sql(new_key)
    if mirror_first and identity == "DEFAULT":
        pair.mirror.sql(remedy(pair.waits('PRIMARY KEY ("id")')))
    if not mirror_first or identity == "DEFAULT":
        pair.mirror.sql(remedy(pair.waits('PRIMARY KEY ("n")')))
    pair.sync()
