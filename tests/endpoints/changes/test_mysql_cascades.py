# SPDX-License-Identifier: Apache-2.0
"""A mirror repeats the actions of MySQL's foreign keys, and takes a new snapshot where it could get them wrong."""

import random

import mysql_server
import pymysql
import pytest
from mysql_mirror_support import MysqlDatabase, binlog_server, feed, mirror  # noqa: F401, I001  first: it extends the import path
from mirroring import run, verify
from test_mysql_changes import numbers, snapshots
from waiting import eventually

CASCADE, SET_NULL = "ON DELETE CASCADE ON UPDATE CASCADE", "ON DELETE SET NULL ON UPDATE SET NULL"
KEY_TYPES = {
    "int": "{}",
    "bigint unsigned": "18446744073709550000 + {}",
    "varchar(20)": r"concat('k''\\', {})",
    "binary(16)": "unhex(md5({}))",
}
DUPLICATE_IN_CHILD = 1761
TABLES = ("a", "b", "c", "tree", "keyless", "pairs", "notes")


def create_family(sql, kind="int"):
    sql(f"""CREATE TABLE a (id {kind} PRIMARY KEY, p {kind});
        CREATE TABLE b (id {kind} PRIMARY KEY, p {kind}, FOREIGN KEY (p) REFERENCES a (id) {CASCADE});
        CREATE TABLE c (id {kind} PRIMARY KEY, p {kind}, FOREIGN KEY (p) REFERENCES b (id) {SET_NULL});
        CREATE TABLE tree (id {kind} PRIMARY KEY, p {kind}, FOREIGN KEY (p) REFERENCES tree (id) ON DELETE CASCADE,
            FOREIGN KEY (id) REFERENCES b (id) ON DELETE CASCADE);
        CREATE TABLE keyless (id {kind}, p {kind}, FOREIGN KEY (p) REFERENCES b (id) {CASCADE});
        CREATE TABLE pairs (id {kind}, p {kind}, PRIMARY KEY (p, id), FOREIGN KEY (p) REFERENCES c (id) ON DELETE CASCADE);
        CREATE TABLE notes (id {kind}, p {kind}, PRIMARY KEY (id, p), FOREIGN KEY (p, id) REFERENCES pairs (p, id) {CASCADE})""")
    for table in TABLES:
        sql(fill(table, kind))


def fill(table, kind):
    key = KEY_TYPES[kind].format
    return f"INSERT IGNORE INTO {table} SELECT {key('n')}, {key('n DIV 2')} FROM {numbers(0, 30)} ORDER BY n"


def write_randomly(database, chance, kind, count):
    with database.connect() as connection:
        for _ in range(count):
            table = chance.choice(TABLES)
            one, other = (KEY_TYPES[kind].format(chance.randrange(limit)) for limit in (20, 60))
            statements = [
                f"DELETE FROM {table} WHERE id IN ({one}, {other})",
                f"UPDATE {table} SET id = {other} WHERE id = {one}",
                f"UPDATE {table} SET p = {one} WHERE id = {other}",
                f"REPLACE INTO {table} VALUES ({other}, {one})",
                fill(table, kind),
            ]
            try:
                connection.query(chance.choice(statements))
            except pymysql.DatabaseError as error:
                assert isinstance(error, pymysql.IntegrityError) or error.args[0] == DUPLICATE_IN_CHILD, error


@pytest.mark.extended_unless(kind="int", engine="postgres")
@pytest.mark.parametrize("kind", KEY_TYPES)
@pytest.mark.parametrize("engine", ["postgres", "mysql", "db", "duckdb"])
def test_random_cascades_need_no_snapshot(mirror, tmp_path, engine, kind):
    servers = {"postgres": mirror.target_url, "mysql": MysqlDatabase(mirror.source.server).url()}
    mirror.target_url = servers.get(engine, f"out.{engine}")
    create_family(mirror.source.sql, kind)
    mirror.drain("--no-wait")
    for turn in range(2):
        write_randomly(mirror.source, random.Random(f"{engine} {kind} {turn}"), kind, 80)
        said = mirror.drain("--no-wait", "--silence=server-not-durable")
        assert not snapshots(said) and "warning" not in said, said
        verify(tmp_path, mirror.source_url, mirror.target_url, "--wait=0")


@pytest.mark.slow
@pytest.mark.parametrize("seed", range(3))
def test_cascades_during_snapshots_and_kills(mirror, seed):
    create_family(mirror.source.sql)
    chance = random.Random(seed)
    mirror.sync()
    for table in chance.sample(TABLES, 4):
        write_randomly(mirror.source, chance, "int", 20)
        with mirror.running(f"--snapshot={table}") as running:
            eventually(
                lambda: write_randomly(mirror.source, chance, "int", 5) or snapshots(running.said()), "it copies"
            )
            write_randomly(mirror.source, chance, "int", 20)
            running.process.kill()
        mirror.sync()


def create_large_family(sql):
    """The small table `leaf` is copied before `middle`, whose last rows it refers to."""
    sql(f"""CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a SELECT n FROM {numbers(0, 999)};
        CREATE TABLE middle (id int PRIMARY KEY, p int, FOREIGN KEY (p) REFERENCES a (id) {CASCADE});
        CREATE TABLE leaf (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES middle (id) {CASCADE});
        INSERT INTO middle SELECT x.id * 1000 + a.id, a.id FROM a, a x WHERE x.id < 100;
        INSERT INTO leaf SELECT id FROM middle WHERE id >= 99000; ANALYZE TABLE middle""")


@pytest.mark.slow
def test_a_cascade_through_rows_that_a_resumed_snapshot_lacks(mirror, tmp_path):
    create_large_family(mirror.source.sql)
    copy = ["copy", mirror.source.url("?changes=*"), mirror.target.url("?apply=changes&create=yes"), "--drain"]
    run(tmp_path, *copy, "--limit=30000")
    mirror.source.sql("DELETE FROM a WHERE id = 1")
    assert "resuming the snapshot of middle" in run(tmp_path, *copy).stderr
    mirror.source.sql("DELETE FROM a WHERE id > 100")
    assert not snapshots(run(tmp_path, *copy).stderr)
    assert not mirror.differences()


@pytest.mark.slow
def test_cascades_while_a_large_table_is_copied(mirror):
    create_large_family(mirror.source.sql)
    with mirror.running("--drain") as running, mirror.source.connect() as connection:
        for _ in range(900):
            if running.process.poll() is None:
                connection.query("DELETE FROM a LIMIT 1")
    mirror.sync()


@pytest.mark.extended
@pytest.mark.parametrize("spelling", ["JOSE", "josé", "jose "])
@pytest.mark.parametrize("is_logged", [False, True])
def test_a_reference_that_only_the_collation_matches(mirror, spelling, is_logged):
    sql = mirror.source.sql
    sql("CREATE TABLE a (id varchar(9) PRIMARY KEY); INSERT INTO a VALUES ('jose')")
    sql(f"CREATE TABLE b (id int PRIMARY KEY, p varchar(9), FOREIGN KEY (p) REFERENCES a (id) {CASCADE})")
    if is_logged:
        mirror.sync()
    sql("INSERT INTO b VALUES (1, %s)", spelling)
    mirror.sync()
    sql("DELETE FROM a")
    assert snapshots(mirror.sync()) == {"b"}


@pytest.mark.extended
@pytest.mark.parametrize(
    ("flags", "copied"),
    [
        (["--where=keyless:$.id > 4", "--mask=c.id=$.id + 100"], set()),
        (["--where=b:$.id > 2"], {"c", "tree", "keyless"}),
        (["--where=c:$.p IS NULL"], {"c"}),
        (["--mask=keyless.p=$.p + 1"], {"keyless"}),
        (["--exclude=b"], {"c", "tree", "keyless"}),
    ],
)
def test_masks_and_filters(mirror, tmp_path, flags, copied):
    create_family(mirror.source.sql)
    mirror.drain(*flags)
    mirror.source.sql("DELETE FROM a WHERE id = 1")
    assert snapshots(mirror.drain(*flags)) == copied
    verify(tmp_path, mirror.source_url, mirror.target_url, *flags)


@pytest.mark.extended
def test_a_foreign_key_acts_only_while_it_exists_and_is_checked(mirror):
    sql = mirror.source.sql
    sql("CREATE TABLE a (id int PRIMARY KEY); INSERT INTO a VALUES (1), (2), (3); CREATE TABLE b AS SELECT * FROM a")
    mirror.sync()
    sql("DELETE FROM a WHERE id = 1; INSERT INTO a VALUES (1)")
    sql(f"ALTER TABLE b ADD FOREIGN KEY (id) REFERENCES a (id) {CASCADE}")
    mirror.sync()
    sql("DELETE FROM a WHERE id = 2; SET foreign_key_checks = 0; DELETE FROM a WHERE id = 3")
    assert not snapshots(mirror.sync())


@pytest.mark.extended
@pytest.mark.parametrize(
    "migration",
    [
        "ALTER TABLE keyless DROP FOREIGN KEY to_b",
        "ALTER TABLE b DROP FOREIGN KEY to_a",
        "RENAME TABLE a TO new_a",
        "RENAME TABLE a TO swapped, keyless TO a, swapped TO keyless",
    ],
    ids=["own key", "parent's key", "rename", "swap"],
)
@pytest.mark.extended_unless(migration=["ALTER TABLE b DROP FOREIGN KEY to_a"])
def test_a_table_without_a_key_follows_an_action_whose_foreign_key_is_gone(mirror, migration):
    mirror.source.sql(f"""CREATE TABLE a (id int PRIMARY KEY);
        CREATE TABLE b (id int PRIMARY KEY, p int, CONSTRAINT to_a FOREIGN KEY (p) REFERENCES a (id) {CASCADE});
        CREATE TABLE keyless (n int, p int, CONSTRAINT to_b FOREIGN KEY (p) REFERENCES b (id) {SET_NULL});
        INSERT INTO a VALUES (1), (2); INSERT INTO b VALUES (1, 1), (2, 2); INSERT INTO keyless VALUES (1, 1), (2, 2)""")
    mirror.drain()
    mirror.source.sql(f"DELETE FROM a WHERE id = 1; UPDATE keyless SET n = n + 10; {migration}")
    mirror.drain("--no-wait")
    assert (verified := mirror.verify()).returncode == 0, verified.stdout + verified.stderr
    mirror.source.sql("UPDATE b SET p = NULL")
    assert not snapshots(mirror.sync())


def test_a_mirror_in_mysql_keeps_its_times(binlog_server, tmp_path):
    source, target = MysqlDatabase(binlog_server), MysqlDatabase(binlog_server)
    for side in (source, target):
        side.sql(f"""CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY, p int,
            at datetime ON UPDATE CURRENT_TIMESTAMP, FOREIGN KEY (p) REFERENCES a (id) {SET_NULL})""")
    for statement in ("INSERT INTO a VALUES (1); INSERT INTO b VALUES (1, 1, '2020-01-01')", "DELETE FROM a"):
        source.sql(statement)
        run(tmp_path, "mirror", source.url(), target.url(), "--drain")
    assert target.sql("SELECT p, year(at) FROM b") == [(None, 2020)]


@pytest.mark.extended
@pytest.mark.parametrize(("option", "copied"), [("snapshot", {"notes"}), ("ignore", set())])
def test_an_explicit_option_applies_no_cascade(mirror, option, copied):
    create_family(mirror.source.sql)
    mirror.source_url += f"?cascades={option}"
    mirror.sync()
    mirror.source.sql("DELETE FROM pairs")
    assert snapshots(mirror.drain()) == copied
    assert bool(mirror.differences()) == (option == "ignore")


@pytest.mark.extended
def test_a_file_beside_the_mirror_gets_a_snapshot(feed):
    create_family(feed.source.sql)
    feed.drain("out.db?apply=changes&create=yes")
    feed.source.sql("DELETE FROM pairs WHERE id = 1")
    assert [event["op"] for event in feed.drain("out.db?apply=changes&create=yes")[:3]] == ["d", "t", "r"]


@pytest.fixture(scope="module")
def server_that_logs_cascades():
    with mysql_server.Server("--innodb-flush-log-at-trx-commit=2", "--sync-binlog=0", version="9.6") as server:
        yield server


@pytest.mark.slow
@pytest.mark.parametrize("flags", [[], ["--exclude=b"], ["--step=set $.after.p = $.after.p"]])
@pytest.mark.parametrize("kind", ["int", "varchar(20)"])
def test_cascades_that_the_server_logs_are_not_repeated(server_that_logs_cascades, tmp_path, kind, flags):
    source = MysqlDatabase(server_that_logs_cascades)
    create_family(source.sql, kind)
    run(tmp_path, "mirror", source.url(), "out.db", "--drain", *flags)
    for turn in range(2):
        write_randomly(source, random.Random(f"{kind} {turn}"), kind, 80)
        said = run(tmp_path, "mirror", source.url(), "out.db", "--drain", "--no-wait", *flags).stderr
        assert not snapshots(said) and "cascade-not-logged" not in said, said
        verify(tmp_path, source.url(), "out.db", "--wait=0", *[flag for flag in flags if "exclude" in flag])
