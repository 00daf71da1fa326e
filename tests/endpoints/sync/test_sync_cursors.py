# SPDX-License-Identifier: Apache-2.0
"""`sync --cursor`."""

import contextlib
import datetime

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from sync_servers import numbers
from syncing import db, dwh, refusal, rows, sync  # noqa: F401


@pytest.fixture
def out(request):
    return open_database(request, "sqlite", "out")


def test_it_reads_what_has_changed_and_a_full_run_repairs_the_rest(db, out, tmp_path):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, n integer, changed timestamp NULL)")
    db.sql(
        "INSERT INTO t VALUES (1, 0, '2024-01-01'), (2, 0, '2024-01-02'), (3, 0, '2024-01-03T10:00:00'), (4, 0, NULL)"
    )
    command = [tmp_path, db.address(), out.address()]
    sync(*command, "--cursor=changed")
    db.sql("UPDATE t SET n = 1, changed = '2024-01-03 11:00:00' WHERE id = 1")
    db.sql("UPDATE t SET n = 1 WHERE id IN (2, 4)")
    db.sql("DELETE FROM t WHERE id = 3")
    assert sync(*command, "--cursor=changed")["read"] == 2
    assert rows(out, "id, n") == [(1, 1), (2, 0), (3, 0), (4, 1)]
    assert sync(*command).counts == (0, 1, 1, 2)


@pytest.mark.parametrize("db", ["mysql"], indirect=True)
@pytest.mark.parametrize("column", ["date", "datetime", "datetime(6) NOT NULL", "timestamp NULL"])
@pytest.mark.parametrize("index", ["", ", INDEX (changed)"])
@pytest.mark.parametrize("option", ["", "?zero_dates=null"])
def test_a_zero_date_is_no_value(db, out, tmp_path, column, index, option):
    db.sql(f"CREATE TABLE t (id integer PRIMARY KEY, n integer, changed {column}{index})")
    db.sql("SET sql_mode = ''; INSERT INTO t VALUES (1, 0, '2020-01-01'), (2, 0, '2024-01-01'), (3, 0, '0000-00-00')")
    command = [tmp_path, db.address() + option, out.address(), "--cursor=changed"]
    sync(*command)
    db.sql("SET sql_mode = ''; UPDATE t SET n = 1 WHERE id = 3; INSERT INTO t VALUES (4, 1, '0000-00-00')")
    assert sync(*command)["read"] == 3
    assert rows(out, "id, n") == [(1, 0), (2, 0), (3, 1), (4, 1)]


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
@pytest.mark.parametrize("cursor", ["id", "changed"])
def test_it_finds_a_late_commit(db, out, tmp_path, cursor):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, changed timestamp(6) NULL)")
    db.sql("INSERT INTO t VALUES (1, '2024-01-01')")
    command = [tmp_path, db.address(), out.address(), f"--cursor={cursor}", "--overlap=1s"]
    with db.connect() as late:
        late.cursor().execute("BEGIN")
        late.cursor().execute("INSERT INTO t VALUES (2, CURRENT_TIMESTAMP(6))")
        if cursor == "changed":
            db.sql("SELECT pg_sleep(1.1)" if db.engine == "postgres" else "DO sleep(1.1)")  # beyond the overlap
        db.sql("INSERT INTO t VALUES (3, '2037-01-01')")
        sync(*command)
        late.commit()
    assert not sync(*command).table["full_read"]
    assert rows(out, "id") == [(1,), (2,), (3,)]


def create_times(db):
    db.sql(f"CREATE TABLE t (id integer PRIMARY KEY, changed {'datetime' if db.engine == 'mysql' else 'timestamp'}(6))")


def utc_and(**difference):
    return datetime.datetime.now(datetime.UTC).replace(tzinfo=None) + datetime.timedelta(**difference)


@contextlib.contextmanager
def in_japan(db):
    if db.engine == "postgres":
        db.sql(f"ALTER DATABASE {db.sql('SELECT current_database()')[0][0]} SET timezone = 'Asia/Tokyo'")
        yield
        return
    [(zone,)] = db.sql("SELECT @@global.time_zone")
    db.sql("SET GLOBAL time_zone = '+09:00'")
    try:
        yield
    finally:
        db.sql(f"SET GLOBAL time_zone = '{zone}'")


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
@pytest.mark.parametrize("hours", [0, 9], ids=["utc", "local"])
def test_east_of_utc_it_finds_a_late_commit(db, out, tmp_path, hours):
    def row(key, seconds_ago=0):
        return f"INSERT INTO t VALUES ({key}, '{utc_and(hours=hours, seconds=-seconds_ago)}')"

    create_times(db)
    db.sql(row(1, seconds_ago=36_000))
    command = [tmp_path, db.address(), out.address(), "--cursor=changed", "--overlap=1s"]
    with in_japan(db):
        with db.connect() as late:
            late.cursor().execute("BEGIN")
            late.cursor().execute("INSERT INTO t VALUES (0, '2024-01-01')")
            late.cursor().execute(row(2))
            db.sql(row(3, seconds_ago=-10))
            sync(*command)
            late.commit()
        assert sync(*command)["read"] == 2
    assert rows(out, "id") == [(1,), (2,), (3,)]


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
@pytest.mark.parametrize(("count", "hours"), [(3, 9), (3_000, 50_000)], ids=["local", "far"])
def test_future_times_among_utc_hide_no_later_row(db, out, tmp_path, count, hours):
    create_times(db)
    db.sql(f"INSERT INTO t SELECT n, '{utc_and(hours=hours)}' FROM {numbers(db, count)}")
    command = [tmp_path, db.address(), out.address(), "--cursor=changed"]
    with in_japan(db):
        sync(*command)
        db.sql(f"INSERT INTO t VALUES (0, '{utc_and()}')")
        assert sync(*command)["inserted"] == 1


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
def test_many_local_times_are_not_read_again(db, out, tmp_path):
    create_times(db)
    db.sql(f"INSERT INTO t SELECT n, '{utc_and(hours=8)}' FROM {numbers(db, 3_000)}")
    db.sql(f"INSERT INTO t VALUES (0, '{utc_and(hours=9)}')")
    command = [tmp_path, db.address(), out.address(), "--cursor=changed"]
    with in_japan(db):
        assert [sync(*command)["read"] for _ in range(3)] == [3_001, 1, 1]


def test_a_longer_overlap_reaches_before_the_position(db, out, tmp_path):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, changed timestamp NULL)")
    db.sql("INSERT INTO t VALUES (1, '2024-01-09'), (2, '2024-01-01')")
    command = [tmp_path, db.address(), out.address(), "--cursor=changed"]
    sync(*command)
    db.sql("INSERT INTO t VALUES (3, '2024-01-08')")
    assert sync(*command, "--overlap=2d")["inserted"] == 1
    assert out.sql("SELECT state ->> 'overlap_ms' FROM flexiconnect_syncs") == [(172_800_000,)]
    assert [sync(*command, f"--overlap={overlap}").table["full_read"] for overlap in ("2d", "1d")] == [False, False]


LOOSE_TEXT = {
    "postgres": "citext",
    "mysql": "varchar(9) CHARSET utf8mb4 COLLATE utf8mb4_general_ci",
    "sqlite": "text COLLATE NOCASE",
    "duckdb": "varchar COLLATE NOCASE",
}


@pytest.mark.parametrize("count", [3, 3_000])
@pytest.mark.extended_unless(count=[3])
def test_a_collation_of_the_destination_merges_no_rows(request, db, tmp_path, count):
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (code text PRIMARY KEY, rev integer)")
    shop.sql("INSERT INTO t VALUES " + ", ".join(f"('k{n}', {n})" for n in range(count)))
    if db.engine == "postgres":
        db.sql("CREATE EXTENSION citext")
    db.sql(f"CREATE TABLE t (code {LOOSE_TEXT[db.engine]} PRIMARY KEY, rev integer)")
    command = [tmp_path, shop.address(), db.address(), "--cursor=rev"]
    sync(*command)
    before = sorted(rows(shop))
    shop.sql(f"INSERT INTO t VALUES ('K0', {count})")
    if db.engine == "duckdb":  # whose primary key ignores the collation
        sync(*command)
        assert sorted(rows(db)) == sorted(rows(shop))
        return
    assert ("UNIQUE" if db.engine == "sqlite" else "binary collation") in refusal(*command)
    assert sorted(rows(db)) == before
    shop.sql("DELETE FROM t WHERE code = 'k0'")
    if db.engine == "sqlite":  # where the old key is another row
        command.append("--deletes")
    sync(*command)
    assert sorted(rows(db)) == sorted(rows(shop))
    assert not sync(*command).table["full_read"]


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
@pytest.mark.parametrize("key_type", ["text COLLATE loose", "loose_text"])
def test_a_nondeterministic_collation_merges_no_rows(request, db, tmp_path, key_type):
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (code text PRIMARY KEY, rev integer)")
    shop.sql("INSERT INTO t VALUES ('a', 1), ('b', 2)")
    db.sql("CREATE COLLATION loose (provider = icu, locale = 'und-u-ks-level2', deterministic = false)")
    db.sql("CREATE DOMAIN loose_text AS text COLLATE loose")
    db.sql(f"CREATE TABLE t (code {key_type} PRIMARY KEY, rev integer)")
    command = [tmp_path, shop.address(), db.address(), "--cursor=rev"]
    sync(*command)
    shop.sql("INSERT INTO t VALUES ('A', 3)")
    assert "binary collation" in refusal(*command)
    assert sorted(rows(db)) == [("a", 1), ("b", 2)]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("cursor", ["id", "changed"])
def test_a_source_that_has_gone_back_is_read_in_full(db, out, tmp_path, cursor):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, v text, changed timestamp)")
    db.sql("INSERT INTO t VALUES (1, 'old', NULL), (2, 'old', '2024-01-02'), (3, 'old', '2024-01-03')")
    command = [tmp_path, db.address(), out.address(), f"--cursor={cursor}"]
    sync(*command)
    db.sql("DELETE FROM t")
    db.sql("INSERT INTO t VALUES (1, 'new', NULL), (2, 'new', '2024-01-01')")
    assert "no longer has a row at or after" in sync(*command).table["remarks"][0]
    assert rows(out, "id, v") == [(1, "new"), (2, "new"), (3, "old")]
    assert not sync(*command).table["full_read"]


@pytest.mark.parametrize("flags", [[], pytest.param(["--key=id"], marks=pytest.mark.extended)])
def test_rows_that_the_source_tells_apart_never_become_one(request, dwh, tmp_path, flags):
    shop = open_database(request, "sqlite", "shop")
    command = [tmp_path, shop.address(), dwh.address(), "--cursor=rev", *flags]
    for key in ("id", "region, id"):
        shop.sql("DROP TABLE IF EXISTS t")
        shop.sql(f"CREATE TABLE t (id integer, region text, rev integer, PRIMARY KEY ({key}))")
        shop.sql("INSERT INTO t VALUES (1, 'eu', 1), (2, 'eu', 2)")
        sync(*command)
    shop.sql("UPDATE t SET rev = 3 WHERE id = 2")
    shop.sql("INSERT INTO t VALUES (3, 'us', 4)")
    night = sync(*command)
    assert (night["read"], night.counts) == (2, (1, 1, 0, 0))
    shop.sql("INSERT INTO t VALUES (1, 'us', 5)")
    if flags or not dwh.engine.startswith("adbc"):  # a warehouse's table has no primary key, and takes the source's
        assert "repeats the key" in refusal(*command)
        assert dwh.texts("id, region") == ["1 eu", "2 eu", "3 us"]
        dwh.sql("DROP TABLE t")
    sync(*command[:4])
    assert dwh.texts("id, region") == ["1 eu", "1 us", "2 eu", "3 us"]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize(("cursor", "problem"), [("w", "no table has w"), ("t:w", "t has no column w")])
def test_a_mistyped_cursor_is_refused(db, out, tmp_path, cursor, problem):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, v integer)")
    assert problem in run(tmp_path, "sync", db.address(), out.address(), f"--cursor={cursor}", status=1).stderr


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_the_summary_says_why_a_table_is_read_in_full(db, out, tmp_path):
    for table in ("t (id integer PRIMARY KEY, v integer)", "keyless (id, v)", "plain (id integer PRIMARY KEY, w)"):
        db.sql(f"CREATE TABLE {table}")
        db.sql(f"INSERT INTO {table.split()[0]} VALUES (1, 1), (2, 2)")

    def reasons(*flags):
        tables = sync(tmp_path, db.address(), out.address(), "--cursor=v", *flags)["tables"]
        return {table["name"]: table["remarks"][0].partition("because ")[2] for table in tables if table["full_read"]}

    reasons()
    assert reasons() == {"keyless": "it has no key", "plain": "it has no column v"}
    own = ["--key=keyless:id", "--cursor=plain:w"]
    reasons(*own)
    assert reasons(*own) == {}
    out.sql("DELETE FROM t")
    assert reasons(*own) == {"t": "the table was changed"}
    assert list(reasons(*own, "--where=t:$.id > 1")) == ["t"]
    assert rows(out) == [(2, 2)]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_a_lost_position_concerns_only_its_own_table(db, out, tmp_path):
    for end in (db, out):
        end.sql("CREATE TABLE a (id integer PRIMARY KEY)")
        end.sql("CREATE TABLE b (id integer PRIMARY KEY, a integer REFERENCES a)")
    db.sql("INSERT INTO a VALUES (1), (2)")
    db.sql("INSERT INTO b VALUES (1, 1), (2, 2)")
    command = [tmp_path, db.address(), out.address(), "--cursor=id"]
    sync(*command)
    db.sql("DELETE FROM b WHERE id = 2")
    assert {table["name"]: table["full_read"] for table in sync(*command)["tables"]} == {"a": False, "b": True}
