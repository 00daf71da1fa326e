# SPDX-License-Identifier: Apache-2.0
"""Snapshots that read several tables and key ranges at once."""

import collections
import concurrent.futures
import contextlib
import itertools
import json
import sqlite3
import threading

import psycopg2
import pytest
from change_support import MirrorCopy, drain, logical_server  # noqa: F401, I001  first: it extends the import path
from mirror_support import mirror  # noqa: F401
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from waiting import eventually

ROWS = 32_000  # three ranges
on_servers = pytest.mark.parametrize("engine", ["postgres", "mysql"])
NUMBERS = "(" + " UNION ALL ".join(f"SELECT {n} AS n" for n in range(200)) + ")"
BLOCKED = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'relation' AND datname = current_database()"


def add_large_table(database, engine, name="t"):
    key = "name, id" if engine == "postgres" else "id, name"
    # The estimated rows decide the number of ranges, and InnoDB's default sample of 20 pages can be off by 40%.
    options = "STATS_SAMPLE_PAGES = 10000" if engine == "mysql" else ""
    database.sql(f"CREATE TABLE {name} (id bigint, name varchar(20), v int, pad text, PRIMARY KEY ({key})) {options}")
    database.sql(f"""
        INSERT INTO {name} SELECT a.n * 1000 - 9000, concat('it''s "', b.n), 0, repeat('x', 100)
        FROM {NUMBERS} a, {NUMBERS} b WHERE a.n < {ROWS // 200}""")
    database.sql(f"ANALYZE {'TABLE' if engine == 'mysql' else ''} {name}")


@contextlib.contextmanager
def writing(write):
    done = threading.Event()

    def repeat():
        for n in itertools.count():
            write(n)
            if done.is_set():
                return

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writer = pool.submit(repeat)
        try:
            yield
        finally:
            done.set()
        writer.result()


@on_servers
def test_ranges_resume_with_any_number_of_jobs_and_repeat_no_row(engine, request, tmp_path):
    source = open_database(request, engine)
    add_large_table(source, engine)
    events = drain(tmp_path, source.address(options="changes=t&jobs=3"), "--limit", 7001)
    with contextlib.closing(sqlite3.connect(next(tmp_path.glob("**/copies/*/flexiconnect.db")))) as journal:
        [(checkpoint,)] = journal.execute("SELECT checkpoint FROM journal_sources")
    assert json.loads(checkpoint).keys() & {"partial_snapshots", "ranges"}
    for jobs, limit in ((1, 3000), (2, ROWS)):
        events += drain(tmp_path, source.address(options=f"changes=t&jobs={jobs}"), "--limit", limit)
    assert {event["op"] for event in events} == {"r"}
    keys = [(event["key"]["id"], event["key"]["name"]) for event in events]
    assert collections.Counter(keys) == collections.Counter(source.sql("SELECT id, name FROM t"))


@pytest.mark.slow
@on_servers
def test_a_copy_under_writes_resumes_after_kills(engine, request, tmp_path):
    source, target = open_database(request, engine), open_database(request, "postgres")
    for name in "tu":
        add_large_table(source, engine, name)
    arguments = source.address(), target.address(), "--jobs=4"

    def write(n):
        table, where = "tu"[n % 2], f"WHERE id = {n * 37 % 150}000 AND name = 'it''s \"{n % 199}'"
        edit = f"UPDATE {table} SET v = v + 1" if n % 3 else f"UPDATE {table} SET id = 150001 - id"
        source.sql(f"{edit} {where}" if n % 7 else f"DELETE FROM {table} {where}")

    def copied():
        tables = target.sql("SELECT tablename FROM pg_tables WHERE tablename IN ('t', 'u')")
        return sum(target.sql(f"SELECT count(*) FROM {name}")[0][0] for (name,) in tables)

    with writing(write):
        for least in (5000, 20_000):
            with copying_slowly(tmp_path, arguments):
                eventually(lambda least=least: copied() > least, "a part is copied")
    summary = json.loads(run(tmp_path, "mirror", *arguments, "--drain", "--json", "--data-dir=data").stdout)
    assert sum(table["copied_rows"] for table in summary["tables"]) < 2 * ROWS - 19_000
    for name in "tu":
        assert sorted(target.sql(f"SELECT id, name, v FROM {name}")) == sorted(
            source.sql(f"SELECT id, name, v FROM {name}")
        )


def copying_slowly(folder, arguments):
    return contextlib.closing(
        MirrorCopy(folder, *arguments, command="mirror", settings={"FLEXI_QUEUE_MAX_MESSAGES": 500})
    )


@pytest.mark.slow
def test_the_ranges_of_a_single_snapshot_are_read_at_once_and_keep_migrations_away(mirror):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, pad text); CREATE TABLE later AS SELECT 1 AS n")
    mirror.source.sql("INSERT INTO t SELECT n, repeat('x', 1200) FROM generate_series(1, 20000) n; ANALYZE t")
    mirror.load_schema()
    reading = "SELECT 1 FROM pg_stat_activity WHERE query ~ '^COPY .*\"t\"' AND datname = current_database()"
    with mirror.target.connect() as brake:
        brake.cursor().execute("LOCK t")
        with mirror.running("--once", "--jobs=3", FLEXI_QUEUE_MAX_MESSAGES=1000) as running:
            eventually(lambda: len(mirror.source.sql(reading)) == 2, "two ranges are being read")
            with pytest.raises(psycopg2.errors.LockNotAvailable):
                mirror.source.sql("SET lock_timeout = 10; TRUNCATE later")
            brake.rollback()
            assert running.wait(60) == 0, running.said()
    assert mirror.target.sql("SELECT count(*), (TABLE later) FROM t") == [(20_000, 1)]


@on_servers
def test_all_jobs_of_a_single_snapshot_show_one_moment(engine, request, tmp_path):
    source, target = open_database(request, engine), open_database(request, "sqlite")
    names = [f"t{n}" for n in range(20)]
    source.sql(";".join(f"CREATE TABLE {name} AS SELECT 0 AS v" for name in names))
    with writing(lambda n: source.sql("BEGIN;" + "".join(f"UPDATE {name} SET v = {n};" for name in names) + "COMMIT")):
        run(tmp_path, "mirror", source.address(), target.address(), "--once", "--jobs=4")
    assert len(target.sql(" UNION ".join(f"SELECT v FROM {name}" for name in names))) == 1


def test_a_migration_of_several_tables_meets_several_jobs(mirror):
    for name in "abcd":
        mirror.source.sql(f"CREATE TABLE {name} (id int PRIMARY KEY, pad text)")
        mirror.source.sql(f"INSERT INTO {name} SELECT n, repeat('x', 4000) FROM generate_series(1, 400) n")
    mirror.load_schema()
    with mirror.target.connect() as brake, mirror.source.connect() as migration:
        brake.cursor().execute("LOCK a, b IN SHARE MODE")
        with mirror.running("--drain", "--jobs=2", FLEXI_QUEUE_MAX_MESSAGES=50) as running:
            eventually(lambda: "snapshot of" in running.said(), "the snapshot has begun")
            migration.cursor().execute("SET lock_timeout = '30s'; ALTER TABLE c ALTER id TYPE bigint")
            brake.rollback()
            eventually(
                lambda: mirror.source.sql(BLOCKED) and mirror.target.sql("SELECT 1 FROM d"), "only one job waits"
            )
            migration.cursor().execute("LOCK d, b, a")
            migration.commit()
            assert running.wait(60) == 0 and "needs a newer one" in running.said(), running.said()
    assert not mirror.differences()


def test_many_tables_arrive_whole_although_connections_are_refused(mirror):
    role = mirror.source.name
    tables = (
        f"CREATE TABLE t{n} (id serial PRIMARY KEY, m mood UNIQUE, up int REFERENCES t0); INSERT INTO t{n} DEFAULT VALUES;"
        for n in range(12)
    )
    mirror.source.sql("CREATE TYPE mood AS ENUM ('sad');" + "".join(tables))
    mirror.source.sql(f"CREATE ROLE {role} LOGIN PASSWORD 'x' CONNECTION LIMIT 4 IN ROLE pg_read_all_data")
    mirror.source_url = mirror.source.url(login=f"{role}:x")
    mirror.sync("--once", "--jobs=8")
    assert not mirror.differences("rules")
