# SPDX-License-Identifier: Apache-2.0
"""The same cases of reading by a cursor, on every database. src/tables/read/time_cursor_test.cpp has generated
histories, and test_reused_numbers.py has refilled tables."""

import contextlib
import datetime
import itertools
import os
import random
import re

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import copying, json_lines, run_copy
from cursor_databases import ENGINES, SERVERS, open_cursor_database
from mysql_mirror_support import binlog_server  # noqa: F401
from test_stored_formats import checkpoint
from waiting import eventually

on_servers = pytest.mark.parametrize("engine", SERVERS)

# Ascending values of each kind of cursor. The third is the `begin` of the tests.
VALUES = {
    "integer": [-5, 9, 10, 11, 12],
    "date": ["1999-12-31", "2020-02-29", "2020-03-01", "2020-03-02", "2020-03-03"],
    "local": [
        "1999-12-31 23:00:00",
        "2020-03-01 09:29:59",
        "2020-03-01 09:30:00",
        "2020-03-01 09:30:01",
        "2020-03-02 00:00:00",
    ],
}
VALUES["zoned"] = VALUES["local"]
BEGIN = {"integer": "10", "date": "2020-03-01", "local": "2020-03-01T09:30", "zoned": "2020-03-01T11:30:00+02:00"}


@pytest.fixture(params=ENGINES)
def engine(request):
    return request.param


@pytest.fixture
def db(request, engine, tmp_path):
    return open_cursor_database(request, engine, tmp_path)


def values_of(engine, kind):
    """Only its text can tell that a time in SQLite has a zone."""
    return [f"{value}Z" for value in VALUES[kind]] if (engine, kind) == ("sqlite", "zoned") else VALUES[kind]


def utc_now():
    return datetime.datetime.now(datetime.UTC).replace(tzinfo=None, microsecond=0)


@pytest.mark.parametrize("kind", VALUES)
@pytest.mark.extended_if(engine=["postgres", "sqlite"], kind=["zoned"])
@pytest.mark.extended_if(engine=["postgres", "mysql"], kind=["date"])
def test_begin_is_the_lowest_value_that_is_read(db, engine, kind):
    values, begin = values_of(engine, kind), f"begin={BEGIN[kind]}"
    db.create(kind, *values[:2])
    assert db.drain(begin) == []
    db.insert((3, values[2]), (4, values[3]))
    assert db.drain(begin) == [3, 4]
    db.insert((5, values[4]))
    assert db.drain("begin=latest") == [5], "a source that has a position resumes there"
    assert db.drain(begin, "--restart") == [3, 4, 5]


@pytest.mark.parametrize("kind", VALUES)
@pytest.mark.parametrize("existing", [0, 3])
@pytest.mark.extended_unless(kind=["integer", "date"])
@pytest.mark.extended_if(kind=["date"], existing=[0])
def test_latest_skips_the_rows_that_exist_at_the_first_run(db, engine, kind, existing):
    values = values_of(engine, kind)
    db.create(kind, *values[:existing])
    assert db.drain("begin=latest") == []
    db.insert((8, values[3] if kind == "integer" else values[2]), (9, values[4]))
    done = run_copy(db.folder, db.source("begin=latest"), "-", "--drain")
    assert [row["n"] for row in json_lines(done.stdout)] == [8, 9]
    assert "row " not in done.said


@pytest.mark.parametrize(
    ("kind", "begin", "said"),
    [
        ("integer", "2020-03-01", "has numbers, so begin=2020-03-01 does not fit"),
        ("date", "2020-03-01T09:30", "has dates"),
        ("local", "2020-03-01T09:30Z", "has times without a zone"),
        ("zoned", "10", "has times, so"),
    ],
)
@pytest.mark.extended_unless(kind=["integer", "local"])
def test_a_begin_that_does_not_fit_is_an_error(db, engine, kind, begin, said):
    db.create(kind, *values_of(engine, kind))
    done = run_copy(db.folder, db.source(f"begin={begin}"), "-", "--drain", status=1)
    assert said in done.said
    assert done.stdout == b""


@pytest.mark.extended_unless(engine=["postgres"])
def test_begin_needs_a_value_and_a_cursor(db):
    db.create("integer", 1)
    for source, said in [
        (db.source("begin=1' OR true"), "option begin must be earliest, latest, or a value of the cursor"),
        (db.url(f"{db.table_path}cursor=none&begin=1"), "begin requires ?cursor="),
        (db.url("?changes=t&begin=1"), "begin"),
    ]:
        with copying(db.folder, source, "out.jsonl", "--drain") as copy:
            assert copy.wait(60) != 0
            assert said in copy.said()
        copy.log.unlink()


@on_servers
def test_numbers_above_begin_may_commit_late(db):
    db.create("integer", 1)
    with db.writer() as late:
        late.cursor().execute("INSERT INTO t (n, at) VALUES (2, 9), (3, 10)")
        db.insert((4, 12))
        assert db.drain("begin=10") == [4]
        late.commit()
    assert db.drain("begin=10") == [3]


@on_servers
def test_begin_may_be_ahead_of_the_counter_of_the_default_cursor(db):
    db.sql("CREATE TABLE t (id serial PRIMARY KEY, n int)")
    for wanted in ([], [4]):
        db.sql("INSERT INTO t (n) VALUES (0), (0)")
        done = run_copy(db.folder, db.url("/t?begin=4"), "-", "--drain", "--strict")
        assert [row["id"] for row in json_lines(done.stdout)] == wanted


@on_servers
def test_begin_hides_no_row_of_a_table_that_was_replaced(db):
    db.create("integer", 9, 10)
    assert db.drain("begin=10") == [2]
    db.sql("DROP TABLE t")
    db.sql("CREATE TABLE t (n int PRIMARY KEY, at bigint, other int)")
    assert db.drain("begin=10") == []
    db.insert((3, 1))
    assert db.drain("begin=10") == [3]


@pytest.mark.parametrize("query", ["", "SELECT * FROM t"], ids=["table", "query"])
@pytest.mark.parametrize("days_ago", [0, 1000])
@pytest.mark.extended_if(query=["SELECT * FROM t"])
@pytest.mark.extended_if(days_ago=[1000])
def test_a_date_cursor_reads_what_changes_on_the_same_day(db, query, days_ago):
    """The day has more rows than a time cursor remembers."""
    day = utc_now().date() - datetime.timedelta(days_ago)
    db.create("date", "1999-01-01", *[day] * 4500)
    first = db.drain("", "--limit", 3000, query=query)
    assert sorted(first + db.drain(query=query)) == list(range(1, 4502))
    db.insert((0, day))
    db.sql("UPDATE t SET v = 1 WHERE n = 7")
    assert sorted(db.drain(query=query)) == [0, 7]
    db.sql("UPDATE t SET v = 0 WHERE n = 7")
    assert db.drain(query=query) == [7], "the row is as it was at first"
    db.sql("UPDATE t SET v = 1 WHERE n = 9")
    db.insert((-1, day + datetime.timedelta(1)))
    assert db.drain(query=query) == [9, -1]


@pytest.mark.parametrize("key", ["PRIMARY KEY (n)", "PRIMARY KEY (name, n)", None])
@pytest.mark.parametrize("kind", ["local", "date"])
@pytest.mark.extended_if(kind=["date"])
@pytest.mark.extended_if(engine=["mysql", "sqlite"], key=["PRIMARY KEY (n)", "PRIMARY KEY (name, n)"])
def test_an_interrupted_read_resumes_among_equal_values(db, engine, kind, key):
    db.sql(f"CREATE TABLE t (name varchar(9), n int, at {db.types[kind]}{f', {key}' if key else ''})")
    rows = [(f"\\'\"\n{n % 7}", n, VALUES[kind][n % 3]) for n in range(90) for _ in range(1 if key else 2)]
    escaped = {"'": "''", "\\": "\\\\"} if engine == "mysql" else {"'": "''"}
    texts = [f"('{name.translate(str.maketrans(escaped))}', {n}, '{at}')" for name, n, at in rows]
    db.sql("INSERT INTO t VALUES " + ", ".join(texts))
    read = []
    for flags in (["--limit", 7], ["--limit", len(rows) * 2 // 3], [], []):
        read += db.drain("", *flags)
        db.sql(f"DELETE FROM t WHERE n = {read[0]}")
    assert sorted(read) == sorted(n for _, n, _ in rows)


@on_servers
def test_ties_future_times_and_nulls(db):
    db.create("zoned")
    for n, time in enumerate(["2020-01-01", "2020-01-01", db.highest_time, utc_now()], 1):
        db.insert((n, time))
        assert db.drain() == [n]
    db.sql("INSERT INTO t (n, at) VALUES (5, NULL)")
    assert "is NULL in some rows" in run_copy(db.folder, db.source(), "-", "--drain", status=1).said


@on_servers
@pytest.mark.parametrize(("kind", "query"), [("zoned", ""), ("local", "SELECT * FROM t")], ids=["table", "query"])
@pytest.mark.extended_if(kind=["local"])
def test_a_time_cursor_reads_updates_and_late_commits(db, engine, kind, query):
    lag, lowest = ("lag=0s", "0") if engine == "mysql" else ("lag=10ms", "'-infinity'")
    db.sql(f"CREATE TABLE t (id int PRIMARY KEY, n int, at {db.precise_types[kind]} DEFAULT {db.now})")
    db.sql(f"INSERT INTO t VALUES (0, 0, '2020-01-01'), (9, 9, {lowest})")
    sql = db.database.sql  # in the server's zone
    with db.writer() as late:
        late.cursor().execute("INSERT INTO t (id, n) VALUES (1, 1)")
        sql("INSERT INTO t (id, n) VALUES (2, 2)")
        eventually(
            lambda: sql("SELECT 1 FROM t WHERE id = 2 AND at < now() - INTERVAL '1' SECOND"),
            "only the transaction holds the position back",
        )
        assert db.drain(lag, query=query) == [9, 0, 2]
        late.commit()
    sql(f"UPDATE t SET n = 3, at = {db.now} WHERE id = 0")
    assert db.drain(lag, query=query) == [1, 3]


@on_servers
@pytest.mark.parametrize("seed", range(int(os.environ.get("FLEXI_TEST_SEEDS", "2"))))
@pytest.mark.extended_if(engine=["mysql"])
def test_late_commits_are_read_once_across_kills(db, engine, seed):
    """Transactions commit in a random order, long after the lag. With an odd seed, PostgreSQL hides from the reader
    when they began."""
    r, out, numbers, login = random.Random(seed), db.folder / "out.jsonl", itertools.count(), {}
    time = f"at {db.precise_types['zoned']} DEFAULT {db.now}"
    db.sql(f"CREATE TABLE t (n int PRIMARY KEY, writer int, version int DEFAULT 0, {time})")
    if engine == "postgres" and seed % 2:
        db.sql(f"CREATE ROLE reader{seed} LOGIN PASSWORD 'pw'; GRANT SELECT ON t TO reader{seed}")
        login = {"login": f"reader{seed}:pw"}
    source = db.source("lag=100ms&poll=10ms", **login)

    def insert(writer, count):
        return "INSERT INTO t (n, writer) VALUES " + ", ".join(f"({next(numbers)}, {writer})" for _ in range(count))

    def write_after_the_lag():
        [(start,)] = db.sql(f"SELECT {db.now}")
        eventually(lambda: db.sql(f"SELECT {db.now}")[0][0] - start > datetime.timedelta(seconds=0.11), "time passes")
        number = next(numbers)
        db.sql(f"INSERT INTO t (n) VALUES ({number})")
        eventually(lambda: out.exists() and f'"n":{number},' in out.read_text(), "open transactions delay no other row")

    with contextlib.ExitStack() as stack:
        writers = [stack.enter_context(db.writer()) for _ in range(3)]
        for _ in range(2):
            with copying(db.folder, source, out) as copy:
                for _ in range(3):
                    for n, writer in enumerate(writers):
                        update = f"UPDATE t SET version = version + 1, at = {db.now} WHERE writer = {n}"
                        writer.cursor().execute(r.choice(["SELECT 1", update, *[insert(n, r.randint(1, 40))] * 2]))
                    r.choice(writers[1:]).commit()
                    write_after_the_lag()
                copy.kill()
        for n, writer in enumerate(writers):
            writer.cursor().execute(insert(n, 900))
            writer.commit()
    with copying(db.folder, source, out, "--drain") as copy:
        copy.finish()
    rows = [(row["n"], row["version"]) for row in json_lines(out.read_bytes())]
    assert len(set(rows)) == len(rows)
    assert dict(rows) == dict(db.sql("SELECT n, version FROM t"))


@on_servers
@pytest.mark.parametrize("query", ["", "SELECT * FROM t"], ids=["table", "query"])
@pytest.mark.extended_if(query=["SELECT * FROM t"])
def test_a_time_cursor_reads_the_hour_that_the_clocks_repeat(db, query):
    now, minute = utc_now() + datetime.timedelta(hours=1), datetime.timedelta(minutes=1)
    end = now + 30 * minute
    db.create("local")
    with db.summer_time(now - datetime.timedelta(days=100), end):
        for n, time in enumerate([now - minute, now, end - 55 * minute]):
            db.insert((n, time))
            assert db.drain(query=query) == [n]


# What 0.4.0 stores after the first of three rows, and after all. A # is a number that depends on the server or the file.
CHECKPOINTS = {
    ("postgres", "integer"): (
        "# 0 -9223372036854775808 -5 -9223372036854775807 -6 | # # 0 0 2120844589334584302 #",
        "# 0 -9223372036854775808 10 -4 8 | # # 0 0 3769857998197109018 #",
    ),
    ("postgres", "zoned"): (
        r'scan 1 0 0 1 "t.\"n\" integer" 2 "1999-12-31 23:00:00+00" "1"',
        r'scan 3 0 1 1 "t.\"n\" integer" 1 "1999-12-31 23:00:00+00" 7772162029746534940 17105413464938636333',
    ),
    ("mysql", "integer"): (
        "number 0 -5 17307338991269483227 # # -9223372036854775807 -6",
        "number 0 10 7405204427851479646 # # -9223372036854775807 -6 -4 8",
    ),
    ("mysql", "zoned"): (
        """scan 1 0 0 1 "`n` INT" 2 "'1999-12-31 23:00:00'" "1\"""",
        """scan 3 0 1 1 "`n` INT" 1 "'1999-12-31 23:00:00'" 297266788015677725 7480377713848662364""",
    ),
    ("sqlite", "integer"): (
        'cursor # 0 1 "-5" 1 4549639454512131100 5361582723858338115',
        'cursor # 0 1 "10" 1 13663016591544526466 15698332140843687375',
    ),
    ("sqlite", "zoned"): (
        'cursor # 0 3 "1999-12-31 23:00:00" 1 16246806370011574270 12272103326496472856',
        'cursor # 0 3 "2020-03-01 09:30:00" 1 12044847897499457088 14570370815254823828',
    ),
}


def pattern_of(stored):
    return re.escape(stored).replace(r"\#", r"\d+").replace("INT", r"int(\(11\))?")


@pytest.mark.parametrize("kind", ["integer", "zoned"])
@pytest.mark.extended_if(engine=["sqlite"])
def test_checkpoints_keep_the_formats_of_0_4_0(db, engine, kind):
    interrupted, caught_up = map(pattern_of, CHECKPOINTS[engine, kind])
    db.create(kind, *VALUES[kind][:3])
    assert db.drain("", "--limit", 1) == [1]
    assert re.fullmatch(interrupted, checkpoint(db.folder))
    assert db.drain() == [2, 3]
    assert re.fullmatch(caught_up, checkpoint(db.folder))
