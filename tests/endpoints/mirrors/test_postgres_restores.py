# SPDX-License-Identifier: Apache-2.0
"""Crashes, restores and failovers of the servers on either side of a mirror."""

import pathlib
import shutil
import subprocess

import postgresql
import psycopg2.extras
import pytest
from change_support import Database, Pair, logical_server, pair, remedy, shop, start_logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY)"


@pytest.fixture
def own_server():
    with start_logical_server() as server:
        yield server


def copy_data(server, source, target):
    """Copies the data folder with its slots, as a disk snapshot does."""
    folder = pathlib.Path(server.made["folder"])
    server.stop()
    shutil.rmtree(folder / target, ignore_errors=True)
    subprocess.run(["cp", "-a", folder / source, folder / target], check=True)
    server.start()


def test_written_rows_survive_a_crash_despite_asynchronous_commit(own_server, tmp_path):
    database = Database(own_server)
    for statement in (
        TABLE,
        "ALTER SYSTEM SET wal_writer_delay = '10s'",
        "ALTER SYSTEM SET synchronous_commit = off",
        "SELECT pg_reload_conf()",
    ):
        database.sql(statement)
    for options, lines, count in (
        ("?upsert=id", ['{"id":1}'], 1),
        ("", [f'{{"id":{n}}}' for n in range(2, 101)], 100),
        ("?apply=changes", ['{"op":"d","key":{"id":1}}'], 99),
    ):
        run_copy(tmp_path, "-", database.url(f"/t{options}"), stdin="".join(line + "\n" for line in lines).encode())
        own_server.kill()
        own_server.start()
        assert database.sql("SELECT count(*) FROM t") == [(count,)], options


@pytest.mark.parametrize("is_running", [False, True])
def test_a_restored_mirror_makes_changes_wait(pair, is_running):
    pair.both(TABLE)
    pair.source.sql("INSERT INTO t VALUES (1)")
    pair.sync()
    dsn, programs = pair.mirror.server.dsn_of(pair.mirror.name), postgresql.programs()
    dump = subprocess.check_output([programs / "pg_dump", "-Fc", dsn])
    with pair.running() as copy:
        pair.source.sql("INSERT INTO t VALUES (2)")
        eventually(pair.is_equal, "the row has arrived")
        if not is_running:
            assert copy.stop() == 0
        subprocess.run([programs / "pg_restore", "--clean", "-d", dsn], input=dump, check=True)
        pair.source.sql("INSERT INTO t VALUES (3)")
        if is_running:
            eventually(lambda: "has lost changes" in copy.said(), "it notices", seconds=20)
    said = pair.waits("has lost changes")
    assert pair.mirror.sql("TABLE t") == [(1,)]
    pair.mirror.sql(remedy(said))
    pair.run("--drain")
    pair.mirror.sql("TRUNCATE t")
    pair.sync("--restart")


@pytest.mark.parametrize(
    "lost, new, seen_early", [(True, True, True), (True, True, False), (True, False, False), (False, True, False)]
)
@pytest.mark.extended_unless(lost=[True], new=[True], seen_early=[False])
def test_a_restored_source_stays_stopped(own_server, shop, tmp_path, lost, new, seen_early):
    pair = Pair(Database(own_server), shop, tmp_path)
    pair.both(TABLE)
    pair.sync()
    copy_data(own_server, "data", "backup")
    pair.source.sql("CREATE TABLE filler AS SELECT generate_series(1, 10000);" + "INSERT INTO t VALUES (1)" * lost)
    pair.sync()
    copy_data(own_server, "backup", "data")
    if new:
        pair.source.sql("INSERT INTO t VALUES (2)")
    if seen_early:
        assert "restored" in pair.run("--drain", status=1)
    pair.source.sql("CREATE TABLE filler AS SELECT generate_series(1, 50000)")
    for _ in range(2):
        assert "restored" in pair.run("--drain", status=1)
    pair.mirror.sql("TRUNCATE t")
    pair.sync("--restart")


def test_a_slot_that_is_merely_behind_repeats_nothing(pair):
    pair.both("CREATE TABLE t (n int); ALTER TABLE t REPLICA IDENTITY FULL")
    pair.sync()
    [slot] = pair.source.slots()
    pair.source.sql("SELECT pg_copy_logical_replication_slot(%s, 'earlier')", slot)
    for _ in range(3):
        for change in ("INSERT INTO t VALUES (1)", "INSERT INTO t VALUES (2), (3), (4)", "CREATE TEMP TABLE filler ()"):
            pair.source.sql(change)
        for flags in (("--limit", "2"), ("--drain",), ("--drain",)):
            eventually(
                lambda: not pair.source.sql("SELECT 1 FROM pg_replication_slots WHERE active"), "the slot is free"
            )
            pair.source.sql(
                "SELECT pg_drop_replication_slot(%s); SELECT pg_copy_logical_replication_slot('earlier', %s)",
                slot,
                slot,
            )
            pair.run(*flags)
        assert pair.is_equal()


def test_an_existing_slot_becomes_a_failover_slot(pair):
    pair.source.require_version(17)
    pair.both(TABLE)
    pair.sync()
    [slot] = pair.source.slots()
    connection = psycopg2.connect(
        pair.source.server.dsn_of(pair.source.name), connection_factory=psycopg2.extras.LogicalReplicationConnection
    )
    connection.cursor().execute(f"ALTER_REPLICATION_SLOT {slot} (FAILOVER false)")
    connection.close()
    pair.sync()
    assert pair.source.sql("SELECT failover FROM pg_replication_slots WHERE slot_name = %s", slot) == [(True,)]


def test_a_source_continues_on_a_promoted_standby(shop, request, tmp_path):
    shop.require_version(17)
    primary = request.getfixturevalue("own_server")
    source = Database(primary)
    shop.sql(TABLE)
    source.sql(TABLE)
    source.sql("SELECT pg_create_physical_replication_slot('standby', true)")
    with postgresql.Server(standby_of=primary) as standby:
        for setting in ("primary_slot_name = standby", "hot_standby_feedback = on", "sync_replication_slots = on"):
            standby.run("postgres", f"ALTER SYSTEM SET {setting}")
        standby.stop()
        standby.start()
        copy = (
            source.url("?changes=t").replace("@", f"@127.0.0.1:{standby.port},"),
            shop.url("?apply=changes"),
            "--drain",
        )

        def is_synchronised():
            source.sql("INSERT INTO t SELECT count(*) FROM t; SELECT pg_log_standby_snapshot()")
            run_copy(tmp_path, *copy)
            return standby.run("postgres", "SELECT 1 FROM pg_replication_slots WHERE synced AND NOT temporary")

        eventually(is_synchronised, "the standby has the slot")
        source.sql("INSERT INTO t VALUES (-1)")
        primary.stop()
        standby.promote()
        standby.run(source.name, "DELETE FROM t WHERE id = 0")
        assert "snapshot" not in run_copy(tmp_path, *copy).said
        assert sorted(shop.sql("TABLE t")) == sorted(standby.run(source.name, "TABLE t"))
