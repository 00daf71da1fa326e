# SPDX-License-Identifier: Apache-2.0
"""What a run costs its servers: round trips, connections and scanned rows."""

import functools
import time

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from distant_server import once_at
from mysql_mirror_support import binlog_server  # noqa: F401
from sync_servers import BETWEEN_POSTGRES, SAME_ENGINE, ends, numbers, source, target  # noqa: F401
from syncing import refusal, rows, sync
from waiting import eventually

MAX_ROUND_TRIPS, MAX_SCANNED_ROWS = 20, 10_000
COLUMNS = "id int PRIMARY KEY, name varchar(40), total decimal(10,2), at timestamp NULL, note text"


def traffic(*databases):
    return sum(each.proxy.round_trips for each in databases), sum(each.proxy.connections for each in databases)


def cost_of_further_table(folder, source, target, few, many):
    costs = []
    for prefix in ("few", "many"):
        before = traffic(source, target)
        sync(folder, source.far(), target.far(), f"--include={prefix}*", "--jobs=1")
        costs.append([now - earlier for now, earlier in zip(traffic(source, target), before, strict=True)])
    return [(more - less) / (many - few) for less, more in zip(*costs, strict=True)]


@SAME_ENGINE
@pytest.mark.parametrize("row_count", [10, 500])
def test_a_further_table_takes_few_round_trips_and_no_connection(tmp_path, source, target, row_count):
    few, many = 2, 14
    names = [*(f"few{n}" for n in range(few)), *(f"many{n}" for n in range(many))]
    for name in names:
        source.sql(f"CREATE TABLE {name} ({COLUMNS})")
        source.sql(f"INSERT INTO {name} SELECT n, 'x', n, '2026-01-01', 'y' FROM {numbers(source, row_count)}")
    for night in ("first", "unchanged", "changed"):
        for name in names if night == "changed" else []:
            source.sql(f"UPDATE {name} SET name = 'new' WHERE id = 1")
            source.sql(f"UPDATE {name} SET id = -id WHERE id = 2")
        round_trips, connections = cost_of_further_table(tmp_path, source, target, few, many)
        print(night, round_trips, connections)
        # A check of locks may connect on a busy machine.
        assert round_trips <= MAX_ROUND_TRIPS and connections < 0.3, night
    assert all(rows(target, table=name) == rows(source, table=name) for name in names)


@SAME_ENGINE
def test_tables_with_foreign_keys_take_few_round_trips_too(tmp_path, source, target):
    few, many = 2, 14
    for prefix, count in (("few", few), ("many", many)):
        for n in range(count):
            parent = f"FOREIGN KEY (id) REFERENCES {prefix}{n - 1} (id)" if n else "CHECK (id > 0)"
            for database in (source, target):
                database.sql(f"CREATE TABLE {prefix}{n} (id int PRIMARY KEY, name text, {parent})")
            source.sql(f"INSERT INTO {prefix}{n} VALUES (1, 'a'), (2, 'b')")
    round_trips, connections = cost_of_further_table(tmp_path, source, target, few, many)
    print(round_trips, connections)
    assert round_trips <= MAX_ROUND_TRIPS and connections < 0.3
    assert rows(target, table=f"many{many - 1}") == [(1, "a"), (2, "b")]


@BETWEEN_POSTGRES
def test_the_connection_that_lists_the_tables_also_reads_them(tmp_path, source, target):
    source.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    source.proxy.on_request = once_at(b"client_encoding\0", lambda: None)
    assert sync(tmp_path, source.far("t"), target.address("copied")).counts == (1, 0, 0, 0)
    assert len(source.proxy.on_request.seen) == 1


@ends(("postgres", "mysql"), ("mysql", "postgres"))
def test_the_destination_connects_while_the_source_is_listed(tmp_path, source, target):
    source.sql("CREATE TABLE t (id int PRIMARY KEY)")
    source.sql("INSERT INTO t VALUES (1)")
    counts = []

    def count_connections():
        # It waits for less than the time limit of the source's login.
        counts.append(eventually(lambda: target.proxy.connections, "the destination connects", seconds=2))

    source.proxy.on_request = once_at(b"", count_connections)
    assert sync(tmp_path, source.far(), target.far()).counts == (1, 0, 0, 0)
    assert counts == [1]


def scanned_rows(database):
    """Of the table t, or in MySQL of the whole server."""
    if database.engine == "mysql":
        return sum(int(count) for _, count in database.sql("SHOW GLOBAL STATUS LIKE 'Handler_read%'"))
    others = (
        "SELECT 1 FROM pg_stat_activity WHERE datname = current_database() AND application_name LIKE 'flexiconnect%'"
    )
    eventually(lambda: not database.sql(others), "the sessions have ended, and have reported their counts")
    time.sleep(0.2)
    indexes = "SELECT coalesce(sum(idx_tup_read), 0) FROM pg_stat_user_indexes WHERE relname = 't'"
    return database.sql(f"SELECT seq_tup_read + ({indexes}) FROM pg_stat_user_tables WHERE relname = 't'")[0][0]


def fill_followed_table(folder, source, target, count):
    source.sql("CREATE TABLE t (id int PRIMARY KEY, version int NOT NULL, note varchar(9))")
    source.sql(f"INSERT INTO t SELECT n, n, 'old' FROM {numbers(source, count)}")
    source.sql("CREATE INDEX by_version ON t (version)")
    source.sql("ANALYZE t" if source.engine == "postgres" else "ANALYZE TABLE t")
    command = [folder, source.address("t"), target.address("t"), "--cursor=version"]
    sync(*command)
    return command


@SAME_ENGINE
def test_a_run_by_an_indexed_cursor_scans_neither_table(tmp_path, source, target):
    count = 60_000
    command = fill_followed_table(tmp_path, source, target, count)
    source.sql(f"UPDATE t SET version = {count} + id / 1000, note = 'new' WHERE mod(id, 1000) = 0")
    source.sql(f"INSERT INTO t SELECT {count} + n, {count} + 60 + n, 'new' FROM {numbers(source, 40)}")
    databases = [target] if source.engine == "mysql" else [source, target]
    before = sum(map(scanned_rows, databases))
    assert sync(*command).counts[:3] == (40, 60, 0)
    assert sum(map(scanned_rows, databases)) - before < MAX_SCANNED_ROWS
    assert rows(target) == rows(source)


def hold_read(sessions, further, fetches, expected, counts):
    """Notes how many batches are fetched before the reader begins."""
    eventually(lambda: len(sessions.seen) >= further and len(fetches.seen) >= expected, "the first batches are fetched")
    time.sleep(0.3)  # no event shows that a further batch is not coming
    counts.append(len(fetches.seen))


@ends(("mysql", "postgres"))
@pytest.mark.parametrize("key", ["id", "code, id"])
def test_further_sessions_fetch_the_pages_of_many_changed_rows_a_little_ahead(tmp_path, source, target, key):
    count, window = 200_000, 12
    columns = "id int, version int NOT NULL, code varchar(9), note varchar(9)"
    source.sql(f"CREATE TABLE t ({columns}, PRIMARY KEY ({key}), KEY (version))")
    source.sql(f"INSERT INTO t SELECT n, n, concat('o', char(39), mod(n, 7)), 'old' FROM {numbers(source, count)}")
    command = [tmp_path, source.far("t"), target.address("t"), "--cursor=version"]
    sync(*command)
    newest = count
    for changed, jobs, further, expected in [(100, 4, 0, 0), (6_000, 4, 3, window), (6_000, 1, 0, 0)]:
        source.sql(f"UPDATE t SET version = {newest} + id, note = '{newest}' WHERE id <= {changed}")
        source.sql("ANALYZE TABLE t")
        newest += changed
        fetches, counts = once_at(b"FORCE INDEX (PRIMARY)", lambda: None), []
        sessions = once_at(b"READ UNCOMMITTED", lambda: None)
        wait = functools.partial(hold_read, sessions, further, fetches, expected, counts)
        hold = once_at(b"\x03SELECT `id`, `version`", wait)
        source.proxy.on_request = lambda chunk, each=(sessions, fetches, hold): [note(chunk) for note in each]
        before = scanned_rows(source)
        assert sync(*command, f"--jobs={jobs}").counts[:3] == (0, changed, 0)
        assert counts == [expected]
        assert len(sessions.seen) == further
        assert scanned_rows(source) - before < MAX_SCANNED_ROWS + 3 * changed
    assert rows(target) == rows(source)


@SAME_ENGINE
def test_a_full_run_scans_a_table_no_more_often_when_it_is_larger(tmp_path, source, target):
    """The wide rows exceed the memory that a server has for a join."""
    count, scans = 2_000, []
    source.sql("CREATE TABLE t (id int PRIMARY KEY, version int, note text)")
    for width in (1, 40_000):
        source.sql("DELETE FROM t")
        source.sql(f"INSERT INTO t SELECT n, 0, repeat('x', {width}) FROM {numbers(source, count)}")
        target.sql("DROP TABLE IF EXISTS t")
        sync(tmp_path, source.address("t"), target.address("t"))
        source.sql("UPDATE t SET version = 1 WHERE id > 1")
        source.sql("DELETE FROM t WHERE id = 1")
        before = scanned_rows(target)
        assert sync(tmp_path, source.address("t"), target.address("t")).counts == (0, count - 1, 1, 0)
        scans.append((scanned_rows(target) - before) / count)
    assert scans[1] < scans[0] + 2


@SAME_ENGINE
@pytest.mark.parametrize("key", ["id", "code", "id,code"])
@pytest.mark.parametrize("flags", [[], ["--cursor=version", "--deletes"]])
def test_a_key_without_an_index_causes_no_scan_for_each_row(tmp_path, source, target, key, flags):
    count, max_scans = 2_000, 50
    for database in (source, target):
        database.sql("CREATE TABLE t (id int, code text, version int NOT NULL)")
    source.sql(f"INSERT INTO t SELECT n, concat('c', n), n FROM {numbers(source, count)}")
    command = [tmp_path, source.address("t"), target.address("t"), f"--key={key}", *flags]
    sync(*command)
    source.sql(f"UPDATE t SET version = {count} + id WHERE id <= 500")
    source.sql(f"INSERT INTO t SELECT -n, concat('d', n), 2 * {count} FROM {numbers(source, 500)}")
    source.sql(f"DELETE FROM t WHERE id > {count} - 200")
    before = scanned_rows(target)
    assert sync(*command).counts[:3] == (500, 500, 200)
    assert scanned_rows(target) - before < max_scans * count
    assert rows(target) == rows(source)


@BETWEEN_POSTGRES
@pytest.mark.parametrize("has_trigger", [False, True])
def test_a_few_rows_of_a_large_table_are_written_only_if_they_differ(tmp_path, source, target, has_trigger):
    command = fill_followed_table(tmp_path, source, target, 3_000)
    if has_trigger:
        target.sql(
            "CREATE TRIGGER idle BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()"
        )
    source.sql("UPDATE t SET version = 3000 + id, note = CASE id WHEN 1 THEN NULL ELSE note END WHERE id <= 3")
    source.sql("INSERT INTO t VALUES (0, 3004, 'new')")
    target.sql("UPDATE t SET version = 3003 WHERE id = 3")
    before = rows(target, "id, xmin::text")
    trial = sync(*command, "--dry-run").counts
    assert rows(target, "id, xmin::text") == before
    counts = sync(*command).counts
    assert counts == trial and counts[:3] == (1, 2, 0) and counts[3] >= 1
    assert {key for key, _ in set(rows(target, "id, xmin::text")) - set(before)} == {0, 1, 2}
    assert rows(target) == rows(source)


@BETWEEN_POSTGRES
@pytest.mark.parametrize("count", [1, 1_000])
def test_a_trigger_that_changes_keys_of_a_large_table_is_noticed(tmp_path, source, target, count):
    command = fill_followed_table(tmp_path, source, target, 30_000)
    target.sql("""
        CREATE FUNCTION negate() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.id = -NEW.id; RETURN NEW; END';
        CREATE TRIGGER negate BEFORE UPDATE ON t FOR EACH ROW EXECUTE FUNCTION negate()""")
    source.sql(f"UPDATE t SET version = 30000 + id WHERE id <= {count}")
    assert "changes the key" in refusal(*command)
    assert target.sql("SELECT min(id), max(version) FROM t") == [(1, 30_000)]


@SAME_ENGINE
def test_a_large_table_that_is_not_counted_stays_protected(tmp_path, source, target):
    command = fill_followed_table(tmp_path, source, target, 3_000)
    for statement in ("DELETE FROM t", "DROP TABLE t"):
        target.sql(statement)
        assert sync(*command).counts == (3_000, 0, 0, 0)
    target.sql("INSERT INTO t VALUES (-1, 0, 'mine')")
    source.sql("INSERT INTO t VALUES (3001, 3001, 'new')")
    assert sync(*command).counts[0] == 1
    assert "delete 1 row" in refusal(*command[:-1])


@BETWEEN_POSTGRES
def test_a_full_read_into_a_table_asks_for_no_order(tmp_path, source, target):
    source.sql("CREATE TABLE t AS SELECT md5(n::text)::uuid AS id FROM generate_series(1, 100) n")
    source.sql("ALTER TABLE t ADD PRIMARY KEY (id)")
    scans = []
    source.proxy.on_request = lambda chunk: b"COPY (" in chunk and scans.append(b"ORDER BY" in chunk)
    sync(tmp_path, source.far("t"), target.address("t"))
    sync(tmp_path, source.far("t"), "t.csv")
    assert scans == [False, True]
    assert (tmp_path / "t.csv").read_text().split()[1:] == [str(key) for (key,) in rows(target)]
