# SPDX-License-Identifier: Apache-2.0
"""A run shows one moment of its source, and no migration during it deletes a row. A proxy holds the request for a
table while the source changes."""

import json
import sqlite3
import threading
import time

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from distant_server import once_at
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from mysql_server import MYSQL_VERSION
from sync_servers import BETWEEN_POSTGRES, SAME_ENGINE, ends, numbers, source, target  # noqa: F401
from syncing import FLAGS, rows, sync, syncing
from waiting import eventually

TABLES = ["a", "b", "c", "d", "e", "f"]
RENEWED = "[snapshot-renewed]"


def create_tables(database):
    for name in TABLES:
        database.sql(f"CREATE TABLE {name} (id int PRIMARY KEY, v int)")
        database.sql(f"INSERT INTO {name} VALUES (1, 1), (2, 2)")


def before_reading(source, table, action):
    """The first statement that names the table in a snapshot locks it."""
    marker = f'"{table}" AS t LIMIT 0' if source.engine == "postgres" else f"1 FROM `{table}` LIMIT 0"
    source.proxy.on_request = once_at(marker.encode(), action)


def sync_all(folder, source, target, *flags):
    done = run(folder, "sync", *FLAGS, source.far(), target.address(), "--include=" + ",".join(TABLES), *flags)
    assert source.proxy.on_request.seen and "warning" not in done.stderr
    return done.stderr


@SAME_ENGINE
@pytest.mark.parametrize("jobs", [1, 4])
def test_all_tables_show_one_moment(tmp_path, source, target, jobs):
    create_tables(source)
    before_reading(source, "a", lambda: [source.sql(f"UPDATE {name} SET v = 0") for name in TABLES])
    assert RENEWED not in sync_all(tmp_path, source, target, f"--jobs={jobs}")
    assert [rows(target, table=name) for name in TABLES] == [[(1, 1), (2, 2)]] * len(TABLES)


@SAME_ENGINE
def test_rows_that_a_cursor_has_missed_show_the_same_moment(tmp_path, source, target):
    create_tables(source)
    flags = ["--cursor=v", "--deletes"]
    sync(tmp_path, source.far(), target.address(), *flags)
    source.sql("INSERT INTO f VALUES (0, 0)")
    before_reading(source, "a", lambda: [source.sql(f"INSERT INTO {name} VALUES (3, 3)") for name in TABLES])
    assert RENEWED not in sync_all(tmp_path, source, target, *flags)
    assert (rows(target, "id", "e"), rows(target, "id", "f")) == ([(1,), (2,)], [(0,), (1,), (2,)])


@pytest.mark.parametrize("target", ["postgres"], indirect=True)
@pytest.mark.parametrize("journal", ["wal", "delete"])
def test_the_tables_of_a_busy_sqlite_file_show_one_moment(tmp_path, target, journal):
    shop = sqlite3.connect(tmp_path / "shop.db", timeout=60, check_same_thread=False)
    shop.executescript(f"PRAGMA journal_mode = {journal}; PRAGMA synchronous = off")
    shop.executescript(";".join(f"CREATE TABLE {name} (id integer PRIMARY KEY)" for name in TABLES))
    is_done = threading.Event()

    def write():
        while not is_done.wait(0.002):
            shop.executescript(f"BEGIN; {''.join(f'INSERT INTO {name} VALUES (NULL);' for name in TABLES)} COMMIT")

    writer = threading.Thread(target=write)
    writer.start()
    try:
        result = sync(tmp_path, "shop.db", target.address(), "--jobs=1")
    finally:
        is_done.set()
        writer.join()
    assert len({table["read"] for table in result["tables"]}) == 1


MIGRATIONS = {
    "truncated": ["TRUNCATE e", "INSERT INTO e VALUES (1, 1), (2, 2)"],
    "rewritten": ["ALTER TABLE e {retype}"],
    "swapped": ["INSERT INTO spare SELECT * FROM e", "ALTER TABLE e RENAME TO old", "ALTER TABLE spare RENAME TO e"],
    "column swapped": [
        "ALTER TABLE e ADD w int",
        "UPDATE e SET w = v",
        "ALTER TABLE e DROP v",
        "ALTER TABLE e ADD v int",
    ],
}


@SAME_ENGINE
@pytest.mark.parametrize("migration", MIGRATIONS)
def test_a_migration_during_the_run_deletes_nothing(tmp_path, source, target, migration):
    create_tables(source)
    if source.engine == "mysql" and migration == "swapped":
        time.sleep(1.1)  # it tells tables apart by the second of their creation
    source.sql("CREATE TABLE spare (id int PRIMARY KEY, v int)")
    sync(tmp_path, source.far(), target.address())
    retype = "ALTER v TYPE bigint" if source.engine == "postgres" else "MODIFY v bigint"

    def migrate():
        source.sql("UPDATE f SET v = 0")
        for statement in MIGRATIONS[migration]:
            source.sql(statement.format(retype=retype))

    before_reading(source, "e", migrate)
    assert RENEWED in sync_all(tmp_path, source, target, "--jobs=1")
    assert rows(target, "id, v", "e") == rows(source, "id, v", "e") != []
    assert rows(target, table="f") == [(1, 1), (2, 2)], "the other tables stay in the first snapshot"


@pytest.mark.skipif(not MYSQL_VERSION, reason="only MySQL 8 reads the catalog on a second connection")
@ends(("mysql", "mysql"))
def test_a_swapped_table_is_noticed_although_the_catalogs_connection_fails(tmp_path, source, target):
    create_tables(source)
    time.sleep(1.1)  # it tells tables apart by the second of their creation
    source.sql("CREATE TABLE spare (id int PRIMARY KEY, v int)")
    sync(tmp_path, source.far(), target.address())
    before_reading(source, "e", lambda: [source.sql(statement) for statement in MIGRATIONS["swapped"]])
    swap, killed = source.proxy.on_request, []
    newest = "SELECT max(id) FROM information_schema.processlist WHERE db = database() AND id <> connection_id()"

    def swap_and_kill(chunk):
        swap(chunk)
        if swap.seen and len(killed) < 2 and chunk[5:].startswith(b"SELECT create_time") and b"'e'" in chunk:
            killed.append(source.sql(newest)[0][0])
            source.sql(f"KILL {killed[-1]}")

    source.proxy.on_request = swap_and_kill
    sync(tmp_path, source.far(), target.address(), "--include=" + ",".join(TABLES), "--jobs=1")
    assert len(killed) == 2
    assert rows(target, table="e") == [(1, 1), (2, 2)]


@BETWEEN_POSTGRES
@pytest.mark.parametrize(
    ("definition", "migration"),
    [
        ("CREATE VIEW e AS SELECT * FROM part", "TRUNCATE part; INSERT INTO part VALUES (1, 1)"),
        ("CREATE MATERIALIZED VIEW e AS SELECT * FROM part", "REFRESH MATERIALIZED VIEW e"),
        (
            "CREATE TABLE e (LIKE part) PARTITION BY LIST (id); ALTER TABLE e ATTACH PARTITION part DEFAULT",
            "INSERT INTO spare TABLE part; ALTER TABLE e DETACH PARTITION part; ALTER TABLE e ATTACH PARTITION spare DEFAULT",
        ),
    ],
    ids=["view", "materialized view", "partition"],
)
def test_a_migration_below_a_table_deletes_nothing(tmp_path, source, target, definition, migration):
    create_tables(source)
    source.sql("DROP TABLE e; CREATE TABLE part AS SELECT 1 AS id, 1 AS v; CREATE TABLE spare (LIKE part)")
    source.sql(definition)
    before_reading(source, "e", lambda: source.sql(migration))
    assert RENEWED in sync_all(tmp_path, source, target)
    assert rows(target, table="e") == [(1, 1)]


@SAME_ENGINE
def test_a_table_is_unlocked_once_it_is_read(tmp_path, source, target):
    create_tables(source)
    limit = "SET lock_timeout = 2000" if source.engine == "postgres" else "SET lock_wait_timeout = 2"
    dropped = []
    before_reading(source, "f", lambda: dropped.append(source.sql(f"{limit}; DROP TABLE a")))
    assert RENEWED not in sync_all(tmp_path, source, target, "--jobs=1", "--timeout=60")
    assert dropped and rows(target, table="a") == [(1, 1), (2, 2)]


@ends(("mysql", "postgres"))
def test_a_reader_without_privileges_stalls_no_migration(tmp_path, source, target):
    create_tables(source)
    name = source.address().rpartition("/")[2]
    source.sql(f"CREATE USER {name} IDENTIFIED BY 'secret'; GRANT SELECT ON {name}.* TO {name}")
    dropped = []
    before_reading(source, "f", lambda: dropped.append(source.sql("SET lock_wait_timeout = 30; DROP TABLE a")))
    address = f"mysql://{name}:secret@{source.far().partition('@')[2]}"
    assert sync(tmp_path, address, target.address(), "--jobs=1", "--timeout=60")["inserted"] == 2 * len(TABLES)
    assert dropped


@SAME_ENGINE
@pytest.mark.parametrize("jobs", [1, 4])
def test_a_lost_snapshot_is_replaced_with_a_note(tmp_path, source, target, jobs):
    create_tables(source)

    def lose_snapshot():
        source.sql("DELETE FROM f WHERE id = 1")
        source.proxy.cut()

    before_reading(source, "f", lose_snapshot)
    assert RENEWED in sync_all(tmp_path, source, target, f"--jobs={jobs}")
    assert all(rows(target, table=name) == rows(source, table=name) for name in TABLES)


@SAME_ENGINE
def test_older_rows_do_not_replace_those_of_a_later_run(tmp_path, source, target):
    create_tables(source)

    def overtake():
        source.sql("UPDATE f SET v = 0")
        sync(tmp_path, source.far(), target.address(), "--include=f")

    before_reading(source, "a", overtake)
    sync_all(tmp_path, source, target, "--jobs=1")
    assert rows(target, table="f") == [(1, 0), (2, 0)]


@BETWEEN_POSTGRES
def test_the_snapshot_ends_with_the_last_read(tmp_path, source, target):
    create_tables(source)
    sync(tmp_path, source.address(), target.address())
    others = "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND pid <> pg_backend_pid() AND "
    source.sql("INSERT INTO a VALUES (3, 3)")  # only a run that writes takes the lock
    with target.connect() as holder:
        holder.cursor().execute("BEGIN; LOCK a IN SHARE MODE")
        with syncing(tmp_path, source.address(), target.address(), "--jobs=1") as process:
            eventually(lambda: target.sql(others + "wait_event_type = 'Lock'"), "the first table waits")
            eventually(lambda: not source.sql(others + "xact_start IS NOT NULL"), "the source is free")
            eventually(lambda: target.sql(others + "wait_event_type = 'Lock'"), "the first table still waits")
            holder.cursor().execute("COMMIT")
            assert json.loads(process.communicate(timeout=60)[0])["unchanged"] == 2 * len(TABLES)


def limited_address(database, connections):
    name = database.address().rpartition("/")[2]
    if database.engine == "postgres":
        database.sql(f"CREATE ROLE {name} LOGIN PASSWORD 'secret' CONNECTION LIMIT {connections}")
        database.sql(f"GRANT ALL ON SCHEMA public TO {name}; GRANT SELECT ON ALL TABLES IN SCHEMA public TO {name}")
    else:
        database.sql(f"CREATE USER {name} IDENTIFIED BY 'secret' WITH MAX_USER_CONNECTIONS {connections}")
        database.sql(f"GRANT ALL ON {name}.* TO {name}")
    database.proxy.delay = 0.01
    scheme, _, rest = database.far().partition("://")
    return f"{scheme}://{name}:secret@{rest.partition('@')[2]}"


@ends(("postgres", "postgres"), ("postgres", "mysql"))
def test_roles_with_fewer_connections_than_jobs(tmp_path, source, target):
    create_tables(source)
    # The server may not have ended the previous session yet.
    addresses = [limited_address(database, 2) for database in (source, target)]
    assert sync(tmp_path, *addresses, "--jobs=6").counts == (2 * len(TABLES), 0, 0, 0)


@SAME_ENGINE
@pytest.mark.parametrize("tables", ["a", "*"])
def test_a_destination_that_allows_one_connection(tmp_path, source, target, tables):
    create_tables(source)
    run(tmp_path, "sync", *FLAGS, source.address(), limited_address(target, 1), f"--include={tables}", "--timeout=20")
    assert rows(target, table="a") == [(1, 1), (2, 2)]


@BETWEEN_POSTGRES
@pytest.mark.parametrize("layout", ["", "PARTITION BY HASH (id)"], ids=["plain", "partitioned"])
def test_a_large_table_is_read_in_ranges_of_one_moment(tmp_path, source, target, layout):
    source.sql(f"CREATE TABLE t (id int PRIMARY KEY, version int, note text) {layout}")
    for part in range(2) if layout else []:
        source.sql(f"CREATE TABLE t{part} PARTITION OF t FOR VALUES WITH (MODULUS 2, REMAINDER {part})")
    source.sql(f"INSERT INTO t SELECT n, n, repeat(md5(n::text), 55) FROM {numbers(source, 18_000)}")
    digest = "SELECT count(*), sum(hashtext(t::text)) FROM t"
    before = source.sql(digest)
    change = "UPDATE t SET version = version + 18000 WHERE mod(id, 100) = 0"
    source.proxy.on_request = once_at(b"t.ctid >=", lambda: source.sql(change), skipped=1)
    command = [tmp_path, source.far("t"), target.address("t"), "--cursor=version"]
    assert sync(*command).table["read"] == 18_000
    assert len(source.proxy.on_request.seen) > 2 and target.sql(digest) == before
    assert sync(*command).counts[1] == 180 and target.sql(digest) == source.sql(digest)


CURSOR_VALUES = {
    "bigint": "n * n",
    "numeric": "n * 1.5",
    "date": "DATE '1900-01-01' + n::int / 3",
    "timestamptz": "TIMESTAMPTZ '2020-01-01 00:00Z' + n * INTERVAL '13 minutes 0.000007 seconds'",
}


@BETWEEN_POSTGRES
@pytest.mark.parametrize(("kind", "index"), [*((kind, "btree") for kind in CURSOR_VALUES), ("bigint", None)])
@pytest.mark.extended_unless(kind=["bigint", "timestamptz"])
def test_many_changed_rows_are_read_in_ranges_of_one_moment(tmp_path, source, target, kind, index):
    def insert(first, last):
        series = f"generate_series({first}::bigint, {last}) AS n"
        source.sql(f"INSERT INTO t SELECT n, {CURSOR_VALUES[kind]}, repeat('x', 200) FROM {series}")

    source.sql(f"CREATE TABLE t (id int PRIMARY KEY, version {kind}, note text)")
    if index:
        source.sql(f"CREATE INDEX ON t USING {index} (version)")
        source.sql(f"ALTER DATABASE {source.address().rpartition('/')[2]} SET enable_seqscan = off")
    insert(1, 60_000)
    command = [tmp_path, source.far("t"), target.address("t"), "--cursor=version"]
    sync(*command)
    insert(60_001, 80_000)
    source.sql("UPDATE t SET version = NULL WHERE mod(id, 10000) = 7; ANALYZE t")
    digest = "SELECT count(*), sum(hashtext(t::text)) FROM t"
    before = source.sql(digest)
    change = "UPDATE t SET note = 'later' WHERE mod(id, 100) = 0"
    marker = b"COPY (SELECT" if index else b"t.ctid >="
    source.proxy.on_request = once_at(marker, lambda: source.sql(change))
    result = sync(*command)
    assert result.counts[:3] == (20_000, 6, 0) and result.table["read"] < 31_000
    assert len(source.proxy.on_request.seen) > 1 and target.sql(digest) == before


@BETWEEN_POSTGRES
def test_a_commit_whose_answer_is_lost_is_not_repeated(tmp_path, source, target):
    source.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    sync(tmp_path, source.far(), target.far())
    source.sql("INSERT INTO t VALUES (2)")

    def cut_after_commit():
        if len(rows(target)) == 2 and len(rows(source)) == 2:
            source.sql("INSERT INTO t VALUES (3)")
            target.proxy.cut()

    target.proxy.on_answer = cut_after_commit
    assert sync(tmp_path, source.far(), target.far()).counts == (1, 0, 0, 1)
    assert (len(rows(source)), len(rows(target))) == (3, 2)
