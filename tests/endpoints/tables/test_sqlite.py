# SPDX-License-Identifier: Apache-2.0
"""SQLite files as sources, destinations and mirrors. FLEXI_TEST_SEED selects other generated values."""

import contextlib
import json
import math
import os
import random
import re
import shutil
import sqlite3
from decimal import Decimal

import pytest
from change_support import MirrorCopy, brief, drain, logical_server, mongo, remedy, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, execute_sql, json_lines, kill_behind_a_delivery, run_copy
from mirroring import run, verify
from waiting import eventually

SEED = int(os.environ.get("FLEXI_TEST_SEED", 1))
MIRROR = "b.db?apply=changes&create=yes"


class File:
    def __init__(self, path):
        self.path = path

    def connect(self, timeout=30):
        return contextlib.closing(sqlite3.connect(self.path, isolation_level=None, timeout=timeout))

    def run(self, script):
        with self.connect() as database:
            database.executescript(script)

    def sql(self, statement, *values):
        with self.connect() as database:
            return database.execute(statement, values).fetchall()

    def rows(self, table="t"):
        return self.sql(f'SELECT * FROM "{table}"') if self.types(table) else []

    def types(self, table="t"):
        return dict(self.sql("SELECT name, type FROM pragma_table_info(?)", table))

    def content(self):
        """With storage classes, so that 1 differs from 1.0."""
        tables = self.sql("SELECT name FROM sqlite_schema WHERE type = 'table' AND name NOT GLOB 'flexiconnect_*'")
        return {table: sorted(map(repr, self.rows(table))) for (table,) in tables}


@pytest.fixture
def a(tmp_path):
    return File(tmp_path / "a.db")


@pytest.fixture
def b(tmp_path):
    return File(tmp_path / "b.db")


def series(count):
    return f"(WITH RECURSIVE s(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM s WHERE n < {count}) SELECT n FROM s)"


def load(folder, address, *lines, status=0, name="in.jsonl"):
    append_lines(folder / name, [line.encode() for line in lines])
    return run_copy(folder, name, address, status=status).said


def running(folder, *arguments, **settings):
    (folder / "copy.log").unlink(missing_ok=True)
    return contextlib.closing(
        MirrorCopy(
            folder,
            *arguments,
            settings={"FLEXI_QUEUE_RETRY_DELAY": "100ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"} | settings,
        )
    )


def sync(folder, *arguments):
    with running(folder, *arguments, "--drain") as copy:
        assert copy.wait(30) == 0, copy.said()


@contextlib.contextmanager
def waiting_for(cause, folder, *arguments):
    with running(folder, *arguments, "--drain") as copy:
        eventually(lambda: cause in copy.said() or copy.process.poll() is not None, f"it says {cause}")
        assert copy.process.poll() is None, copy.said()
        yield copy


def test_a_database_is_never_taken_for_text(tmp_path):
    database = File(tmp_path / "app.log")
    database.run("CREATE TABLE t (n INTEGER)")
    before = database.path.read_bytes()
    (tmp_path / "in.jsonl").write_text('{"n":1}\n')
    for arguments, advice in {
        "in.jsonl app.log": "add ?table=NAME",
        "in.jsonl new.sqlite": "add ?table=NAME",
        "in.jsonl file:app.log": "sqlite:PATH",
        "file:app.log -": "sqlite:PATH",
        "in.jsonl - --rejects app.log": "overwrite",
        "in.jsonl app.log?table=u": "add ?create=yes",
        "in.jsonl app.log?table=t&upsert=n": "CREATE UNIQUE INDEX",
        "in.jsonl sqlite:in.jsonl?table=t": "would be read again",
        "app.log?table=u -": 'has "t"',
        "app.log?table=t&cursor=n ./app.log?table=T": "would be read again",
        "sqlite:new.sqlite?table=t -": "No such file",
    }.items():
        assert advice in run_copy(tmp_path, *arguments.split(), status=1).said, arguments
    assert database.path.read_bytes() == before
    assert not (tmp_path / "new.sqlite").exists()


def test_created_columns_keep_each_value_and_give_it_back(tmp_path, b):
    row = '{"id":1,"zip":"007","price":19.90,"big":18446744073709551617,"ok":true,"day":"2026-04-03","tags":["a",1.0],"a\\"b":null}'
    load(tmp_path, "b.db?table=t&create=yes&upsert=id&numbers=text", row.replace("007", "008"), '{"id":1,"zip":"007"}')
    assert b.rows() == [(1, "007", "19.90", "18446744073709551617", 1, "2026-04-03", '["a",1.0]', None)]
    assert run_copy(tmp_path, "b.db?table=t", "-").stdout.decode() == row + "\n"


def test_columns_are_added_and_widened(tmp_path, b):
    address = "b.db?table=t&create=yes&upsert=id"
    load(tmp_path, address, "id,n,ok,late", "7,5,true,", name="in.csv")
    assert b.rows() == [(7, 5, 1, None)]
    b.run("CREATE INDEX by_n ON t (n); CREATE VIEW v AS SELECT n FROM t")
    load(tmp_path, address, '{"id":7,"extra":1}')
    load(tmp_path, address, "007,19.90,maybe,3", name="in.csv")
    assert b.rows() == [("7", 5, "true", None, 1), ("007", 19.9, "maybe", 3, None)]
    assert b.sql("SELECT count(*) FROM v, t INDEXED BY by_n") == [(4,)]


def test_a_long_number_that_comes_later_makes_its_column_text(tmp_path, b):
    rng = random.Random(SEED)
    numbers = [f"{rng.randrange(-(10**14), 10**14)}e{rng.randint(-30, 0)}" for _ in range(200)] + [
        "0.30000000000000004",
        "1e300",
    ]
    load(tmp_path, "b.db?table=t&create=yes", *(f'{{"n":{n},"price":19.90}}' for n in numbers))
    assert b.sql("SELECT count(*) FROM t WHERE typeof(n) = 'text' OR price <> 19.9") == [(0,)]
    numbers.append("0.12345678901234567890")
    load(tmp_path, "b.db?table=t&create=yes", f'{{"n":{numbers[-1]},"price":12345678901234567.89}}')
    assert [Decimal(n) for n, _ in b.rows()] == [Decimal(n) for n in numbers]
    assert {price for _, price in b.rows()} == {"19.90", "12345678901234567.89"}


def test_a_mirror_has_numeric_columns_until_a_number_is_too_long(tmp_path, shop, b):
    shop.sql("CREATE TABLE t (k numeric(30, 2) PRIMARY KEY, n numeric); INSERT INTO t VALUES (9.5, 1.5), (100, 'NaN')")
    sync(tmp_path, shop.url("?changes=*"), MIRROR)
    assert b.rows() == [(9.5, 1.5), (100, "NaN")]
    shop.sql("INSERT INTO t VALUES (1e20 + 0.01, 1 / 3.0); DELETE FROM t WHERE k = 100")
    sync(tmp_path, shop.url("?changes=*"), MIRROR)
    assert b.rows() == [("9.50", "1.5"), ("100000000000000000000.01", "0.33333333333333333333")]
    verify(tmp_path, shop.url(), "sqlite:b.db")


def test_whole_numbers_among_fractions_are_not_divided_as_integers(tmp_path, b):
    load(tmp_path, "b.db?table=t&create=yes", '{"n":130.0,"late":3,"long":9007199254740993,"m":0.5}')
    load(tmp_path, "b.db?table=t&create=yes", '{"n":1,"late":0.5,"long":0.5,"m":9007199254740993}')
    assert b.sql("SELECT n / 4, late / 2 FROM t") == [(32.5, 1.5), (0.25, 0.25)]
    assert b.sql("SELECT long, m FROM t") == [("9007199254740993", "0.5"), ("0.5", "9007199254740993")]


def test_an_existing_column_of_number_texts_stays(tmp_path, b):
    load(tmp_path, "b.db?table=t&create=yes&numbers=text", '{"n":1.50}')
    load(tmp_path, "b.db?table=t&create=yes", '{"n":2.50,"m":2.50}')
    assert b.rows() == [("1.50", None), ("2.50", 2.5)]


def test_an_automatic_decimal_keeps_its_stored_format(tmp_path, b):
    load(tmp_path, "b.db?table=t&create=yes", '{"n":1.50}')
    assert b.types() == {"n": "DECIMAL_REAL(2)"}
    assert b.sql("SELECT inferred FROM flexiconnect_tables") == [('{"n":"decimal; padded"}',)]


def test_affinity_changes_no_value(tmp_path, b):
    rng = random.Random(SEED)
    numbers = [
        "19.90",
        "9007199254740993",
        "9223372036854775808",
        "1.234567890123456e18",
        "1e400",
        "1e-400",
        "0.1234567890123456789",
    ]
    numbers += [f"{rng.randrange(10 ** rng.randint(1, 20))}e{rng.randint(-20, 5)}" for _ in range(10)]
    texts = ["007", " 1", "+1", "1.", ".5", "1\n", "NaN", "0x10"]
    b.run("PRAGMA journal_mode = WAL; CREATE TABLE t (sent TEXT, i INTEGER, r REAL, s STRING, x TEXT, u)")
    lines = [
        f'{{"sent":{json.dumps(value)},"{column}":{value}}}'
        for value in numbers + [json.dumps(text) for text in texts]
        for column in "irsxu"
    ]
    load(tmp_path, "b.db?table=t", *lines, '{"sent":"\\"1e5\\"","s":"1e5"}', status=1)
    for sent, stored in b.sql("SELECT sent, coalesce(i, r, s, x, u) FROM t"):
        assert stored == json.loads(sent) if sent.startswith('"') else Decimal(str(stored)) == Decimal(sent)
    assert b.sql("SELECT count(x), count(u), sum(r = 19.9) FROM t") == [(25, 25, 1)]


def test_a_refused_row_leaves_no_trace_and_a_lock_waits(tmp_path, b):
    b.run("""PRAGMA journal_mode = WAL; CREATE TABLE t (n INTEGER UNIQUE ON CONFLICT ROLLBACK);
             CREATE TRIGGER three AFTER INSERT ON t WHEN NEW.n = 3 BEGIN SELECT raise(FAIL, 'not three'); END""")
    append_lines(tmp_path / "in.jsonl", [b'{"n":%d}' % n for n in (1, 2, 1, 3, 4)])
    with b.connect() as application:
        application.execute("BEGIN IMMEDIATE")
        with waiting_for("locked", tmp_path, "in.jsonl", "b.db?table=t") as copy:
            application.execute("COMMIT")
            assert copy.wait() == 1
            assert "not three" in copy.said()
    assert b.rows() == [(1,), (2,), (4,)]


def test_the_cursor_row_alone_stores_once(tmp_path, b):
    kill_behind_a_delivery(tmp_path, "sqlite:b.db?table=t&create=yes", [b'{"n":%d}' % n for n in range(300)])
    assert b.rows() == [(n,) for n in range(300)]


def test_an_interrupted_read_continues_or_stops(tmp_path, a):
    a.run(f"PRAGMA encoding = 'UTF-16'; PRAGMA page_size = 1024; CREATE TABLE t AS SELECT n, 'ß' s FROM {series(6)}")
    source = "a.db?query=SELECT s || n AS v FROM t;"
    assert drain(tmp_path, source, "--limit", 2) + drain(tmp_path, source, "--limit", 2) == [
        {"v": f"ß{n}"} for n in (1, 2, 3, 4)
    ]
    a.run("DELETE FROM t WHERE n = 1")
    stopped = run_copy(tmp_path, source, "-", status=1)
    assert "interrupted after row 4" in stopped.said
    assert not stopped.stdout
    assert [len(drain(tmp_path, source, *flags)) for flags in (["--restart"], [])] == [5, 0]


@pytest.mark.parametrize("options", ["table=t", "table=t&cursor=n", "changes=*"])
def test_a_blocked_source_blocks_no_writer(tmp_path, a, b, options):
    a.run(f"CREATE TABLE t AS SELECT n FROM {series(1000)}")
    b.run("CREATE TABLE t (payload TEXT); CREATE TRIGGER blocked AFTER INSERT ON t BEGIN DELETE FROM missing; END")
    with running(tmp_path, f"a.db?{options}", "b.db?table=t&payload=payload", FLEXI_QUEUE_MAX_MESSAGES="10") as copy:
        eventually(lambda: "no such table" in copy.said(), "the destination waits")
        with a.connect(timeout=5) as application:
            application.execute("DELETE FROM t")


def test_a_time_cursor_finds_rows_that_share_its_value(tmp_path, a):
    def read(*flags):
        return [row["id"] for row in drain(tmp_path, "a.db?table=t&cursor=at", *flags)]

    a.run(
        f"CREATE TABLE t (id INTEGER PRIMARY KEY, at DATETIME, v); INSERT INTO t SELECT n, '2026-01-01 10:00', 0 FROM {series(1500)}"
    )
    assert read("--limit", 1200) + read() == list(range(1, 1501))
    a.run("INSERT INTO t VALUES (2000, '2026-01-01 10:01', 0), (2001, '2026-01-01 10:01', 0)")
    assert read() == [2000, 2001]
    a.run("UPDATE t SET at = '2026-01-01 10:01', v = 1 WHERE id IN (3, 2001); ALTER TABLE t ADD COLUMN w")
    assert read() == [3, 2001]
    a.run("UPDATE t SET at = unixepoch() WHERE id = 4")
    assert "only numbers or only text" in run_copy(tmp_path, "a.db?table=t&cursor=at", "-", "--drain", status=1).said


def test_reused_row_ids_are_noticed(tmp_path, a):
    source = "a.db?table=t&cursor=id"
    a.run("CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t (v) VALUES ('a'), ('b')")
    drain(tmp_path, source)
    a.run("DELETE FROM t WHERE id = 2")
    assert "AUTOINCREMENT" in run_copy(tmp_path, source, "-", "--drain").said
    a.run("INSERT INTO t (v) VALUES ('c')")
    assert drain(tmp_path, source) == [{"id": 2, "v": "c"}]


def test_changes_are_the_difference_between_two_scans(tmp_path, a):
    def events():
        return json_lines(out.read_bytes().rpartition(b"\n")[0]) if out.exists() else []

    out = tmp_path / "out.jsonl"
    a.run(
        "CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (1, 'a'), (2, 'b'), (3, 'c'); CREATE TABLE skipped AS SELECT 1"
    )
    before = a.path.read_bytes()
    with running(tmp_path, "a.db?changes=*&exclude=skip*&poll=10ms", out):
        eventually(lambda: len(events()) == 3, "the snapshot has arrived")
        assert a.path.read_bytes() == before
        a.run("BEGIN; UPDATE t SET v = 'x' WHERE id = 1; UPDATE t SET id = 4 WHERE id = 2; COMMIT")
        eventually(lambda: len(events()) >= 6, "the changes have arrived")
    assert brief(events()[3:]) == [
        ("d", {"id": 2}, None),
        ("u", None, {"id": 1, "v": "x"}),
        ("c", None, {"id": 4, "v": "b"}),
    ]


def test_a_mirror_of_generated_tables_is_equal_after_kills(tmp_path, a, b):
    rng = random.Random(SEED)
    types = [
        "",
        "INTEGER",
        "REAL",
        "TEXT COLLATE NOCASE",
        "BLOB",
        "NUMERIC(10,2)",
        "BOOLEAN",
        "DATETIME",
        "DECIMAL_TEXT",
        "JSON_TEXT",
    ]
    values = [
        None,
        0,
        1,
        2,
        2**63 - 1,
        1.0,
        0.1 + 0.2,
        1e300,
        2.0**60,
        "",
        "a",
        "A",
        "007",
        "19.90",
        "NaN",
        "[1, 2]",
        "2026-04-03 10:00:00",
        "a\0b",
        b"",
        b"\xff",
    ]
    pools = [rng.sample(values, rng.choice((2, 3, len(values)))) for _ in range(12)]
    endings = [")", ", PRIMARY KEY (k))", ", PRIMARY KEY (v, k))", ", PRIMARY KEY (k)) WITHOUT ROWID"]
    a.run(f"PRAGMA journal_mode = {rng.choice(['WAL', 'DELETE'])}")
    a.run(
        ";".join(
            f"CREATE TABLE t{n} (k {rng.choice(types)}, v {rng.choice(types)}{endings[n % 4]}"
            for n in range(len(pools))
        )
    )

    def write():
        statements = ["REPLACE INTO t{} (k, v) VALUES (?, ?)"] * 3 + [
            "UPDATE t{} SET v = ? WHERE k IS ?",
            "DELETE FROM t{} WHERE k IS ? OR v IS ?",
        ]
        with a.connect() as application:
            application.execute("BEGIN IMMEDIATE")
            for n in rng.choices(range(len(pools)), k=40):
                with contextlib.suppress(sqlite3.IntegrityError):
                    application.execute(rng.choice(statements).format(n), rng.choices(pools[n], k=2))
            application.execute("COMMIT")

    for turn in range(2):
        write()
        sync(tmp_path, "a.db?changes=*", MIRROR, "--limit", str(rng.randint(1, 30)))
        with running(tmp_path, "a.db?changes=*&poll=10ms", MIRROR) as copy:
            for _ in range(4):
                eventually(
                    lambda copy=copy: a.content() == b.content() or "table t" in copy.said(), "the mirror is equal"
                )
                assert a.content() == b.content(), copy.said()
                write()
            a.run(f"ALTER TABLE t{turn} ADD COLUMN extra DEFAULT 5")
            copy.kill()
    sync(tmp_path, "a.db?changes=*", MIRROR)
    assert a.content() == b.content()


def test_a_mirror_waits_instead_of_losing_rows(tmp_path, a, b):
    a.run("CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (1, 'x'), (2, 'x')")
    b.run("""CREATE TABLE t (id INTEGER PRIMARY KEY, v REFERENCES t); INSERT INTO t VALUES (9, 'mine'); CREATE UNIQUE INDEX narrow ON t (v);
             CREATE TRIGGER changes AFTER INSERT ON t BEGIN UPDATE t SET v = id; END""")
    with waiting_for("own=yes", tmp_path, "a.db?changes=*", MIRROR):
        assert b.rows() == [(9, "mine")]
    with waiting_for("UNIQUE constraint failed: t.v", tmp_path, "a.db?changes=*", MIRROR + "&own=yes") as copy:
        b.run("DROP INDEX narrow")
        copy.finish()
    assert a.content() == b.content()
    backup = shutil.copy(b.path, tmp_path / "backup.db")
    with waiting_for("another flow writes it", tmp_path, "backup.db?changes=*", MIRROR + "&own=yes"):
        a.run("INSERT INTO t VALUES (3, 'x')")
    sync(tmp_path, "a.db?changes=*", MIRROR)
    shutil.copy(backup, b.path)
    a.run("INSERT INTO t VALUES (4, 'x')")
    with waiting_for("has lost changes", tmp_path, "a.db?changes=*", MIRROR):
        assert len(b.rows()) == 2
    sync(tmp_path, "a.db?changes=*", MIRROR, "--restart")
    assert a.content() == b.content()


@pytest.mark.parametrize(
    "other", [("c.db?changes=*", "b.db?apply=changes"), ("c.db?table=t", "b.db?table=t")], ids=["changes", "rows"]
)
def test_a_table_that_another_flow_writes_is_not_cleared(tmp_path, a, b, other):
    a.run("CREATE TABLE t (id INTEGER PRIMARY KEY, v); INSERT INTO t VALUES (9, 'x')")
    shutil.copy(a.path, tmp_path / "c.db")
    a.run("UPDATE t SET id = 1")
    sync(tmp_path, "a.db?changes=*", MIRROR)
    sync(tmp_path, *other)
    with waiting_for("another flow writes it", tmp_path, "a.db?changes=*", MIRROR, "--restart"):
        assert b.rows() == [(1, "x"), (9, "x")]


def test_verify_finds_damage_and_a_snapshot_repairs_it(tmp_path, a, b):
    a.run("CREATE TABLE t (id TEXT PRIMARY KEY, v); INSERT INTO t VALUES ('a', 1), (NULL, 2), (NULL, x'00')")
    run(tmp_path, "mirror", "a.db", "b.db", "--drain")
    b.run("UPDATE t SET v = '1' WHERE v = 1")
    verify(tmp_path, "a.db", "b.db", "--wait=0", status=1)
    run(tmp_path, "mirror", "a.db", "b.db", "--drain", "--snapshot", "t")
    verify(tmp_path, "a.db", "b.db")


def test_a_second_snapshot_without_a_key_doubles_no_row(tmp_path, a, b):
    a.run("CREATE TABLE t (v); INSERT INTO t VALUES (1), (1)")
    b.run("CREATE TABLE t (v)")
    sync(tmp_path, "a.db?changes=*", "b.db?apply=changes")
    with waiting_for("would repeat", tmp_path, "a.db?changes=*", "b.db?apply=changes", "--restart") as copy:
        b.run(remedy(copy.said()))
        copy.finish()
    assert b.rows() == [(1,), (1,)]


def test_a_mirror_of_postgres_follows_its_migrations(tmp_path, shop, b):
    def migrate(statements):
        shop.sql(statements)
        sync(tmp_path, shop.url("?changes=*"), MIRROR)
        return [dict(zip(b.types(), row, strict=True)) for row in b.rows()]

    assert (
        migrate(r"""
        CREATE TABLE t (id int PRIMARY KEY, x text, y text, twice int GENERATED ALWAYS AS (2) STORED); INSERT INTO t VALUES (1, 'x', 'y');
        CREATE SCHEMA s; CREATE TABLE s.bag (n numeric, f float8, b bytea, j jsonb, a int[], t text, ok bool); ALTER TABLE s.bag REPLICA IDENTITY FULL;
        INSERT INTO s.bag SELECT 19.90, 'NaN', '\x00ff', 'null', '{1,2}', '\x00', true FROM generate_series(1, 2)""")
        == [{"id": 1, "x": "x", "y": "y"}]
    )
    assert migrate("""UPDATE s.bag SET f = '-Infinity', j = '"1"' WHERE ctid = '(0,1)';
        ALTER TABLE t RENAME x TO z; ALTER TABLE t RENAME y TO x; ALTER TABLE t RENAME z TO y""") == [
        {"id": 1, "x": "y", "y": "x"}
    ]
    assert b.rows("s.bag") == [
        ("19.90", f, b"\0\xff", j, "[1,2]", "\\x00", 1) for f, j in (("NaN", "null"), (-math.inf, '"1"'))
    ]
    assert migrate("ALTER TABLE t DROP y") == [{"id": 1, "x": "y", "y": "x"}]
    assert migrate("ALTER TABLE t ADD y int") == [{"id": 1, "x": "y", "y_dropped": "x", "y": None}]
    rows = migrate(
        "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (x), ALTER id TYPE numeric(4,2); INSERT INTO t (id, x) VALUES (1, 'z')"
    )
    assert [(row["id"], row["x"]) for row in rows] == [(1, "y"), (1, "z")]
    verify(tmp_path, shop.url(), "sqlite:b.db")
    b.run("UPDATE t SET y = 5")
    verify(tmp_path, shop.url(), "sqlite:b.db", "--wait=0", status=1)


def test_postgres_gets_only_types_that_the_values_have(tmp_path, a, shop):
    a.run("""CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER, at DATETIME, day DATE, ok BOOLEAN, price NUMERIC(4,2), data BLOB); CREATE VIEW v AS SELECT 1;
             INSERT INTO t VALUES (1, 5, '2026-04-03 10:00:00', '2026-02-30', 1, 123456.789, x'00ff')""")
    assert "views: v" in run(tmp_path, "mirror", "a.db", shop.url(), "--dry-run").stdout
    types = "SELECT udt_name::text FROM information_schema.columns WHERE table_name = 't' ORDER BY ordinal_position"
    for change, wanted in (
        ("", "int8 int8 timestamp text bool numeric bytea"),
        ("INSERT INTO t VALUES (2, 'n/a', 17, '', 2, 1, 'x')", "int8 text text text int8 numeric text"),
    ):
        a.run(change)
        run(tmp_path, "mirror", "a.db", shop.url(), "--drain")
        assert [name for (name,) in shop.sql(types)] == wanted.split()
        verify(tmp_path, "a.db", shop.url())


def test_rows_of_postgres_keep_their_types(tmp_path, shop, b):
    shop.sql(r"""CREATE TABLE t (id serial PRIMARY KEY, n int, f float8, b bytea, j jsonb);
                 INSERT INTO t VALUES (DEFAULT, 5, 0.1::float8 + 0.2, '\x00ff', 'null')""")
    sync(tmp_path, shop.url("/t"), "b.db?table=t&create=yes&upsert=id")
    shop.sql("ALTER TABLE t ALTER n TYPE numeric, ALTER f TYPE text; INSERT INTO t (n, f) VALUES (19.90, '007')")
    sync(tmp_path, shop.url("/t"), "b.db?table=t&create=yes&upsert=id")
    assert b.rows() == [(1, 5, 0.1 + 0.2, b"\0\xff", "null"), (2, 19.9, "007", None, None)]


def test_a_mirror_of_a_collection_has_whole_documents(tmp_path, mongo, b):
    mongo.database.t.insert_many([{"_id": 1, "a": 1}, {"_id": "1", "document": 2, "_ID": 3}, {"_id": 2}])
    sync(tmp_path, mongo.url("", "changes=*"), MIRROR)
    mongo.database.t.replace_one({"_id": 1}, {"b": [1.5]})
    mongo.database.t.delete_one({"_id": 2})
    sync(tmp_path, mongo.url("", "changes=*"), MIRROR)
    assert {key: json.loads(document) for key, document in b.rows()} == {
        "1": {"_id": 1, "b": [1.5]},
        '"1"': {"_id": "1", "document": 2, "_ID": 3},
    }
    verify(tmp_path, mongo.url(""), "b.db")


@pytest.mark.parametrize(
    ("options", "checkpoint"),
    [
        ("table=t", "once 1 17617764108892247042 0"),
        ("table=t&cursor=v", r'cursor \d+ 0 3 "a" 1 17617764108892247042 13084864552770394807'),
        ("changes=t", r'changes 0 "t" \d+ \d+ 1 17617764108892247042 0'),
    ],
    ids=["once", "cursor", "changes"],
)
def test_stored_formats_stay(tmp_path, a, b, options, checkpoint):
    a.run("CREATE TABLE t (id INTEGER PRIMARY KEY, v, w, x); INSERT INTO t VALUES (1, 'a', 1.5, x'00'), (2, 'b', 0, 0)")
    b.run("""CREATE TABLE flexiconnect_cursors (writer TEXT PRIMARY KEY, last_offset INTEGER, accepted_until INTEGER);
             CREATE TABLE flexiconnect_tables (name TEXT COLLATE NOCASE PRIMARY KEY, owner TEXT, other_writer TEXT, definition TEXT, inferred TEXT);
             CREATE TABLE "t" ("n" INTEGER); INSERT INTO flexiconnect_tables VALUES ('t', '', '', '{}', '{"n":"integer"}')""")
    sync(tmp_path, f"a.db?{options}", "b.db?table=t&create=yes", "--limit=1", "--shape=json_object('n', '007')")
    assert re.fullmatch(checkpoint, execute_sql(tmp_path, "SELECT checkpoint FROM journal_sources")[0][0].decode())
    assert b.rows() == [("007",)]


def test_a_replayed_upsert_is_warned_of(b, tmp_path):
    b.run("CREATE TABLE t (id int PRIMARY KEY)")
    assert "overwrites later changes" not in load(
        tmp_path, "b.db?table=t&upsert=id", '{"id":1,"n":1}', '{"id":1}', status=1
    )
    b.run("ALTER TABLE t ADD n int")
    assert "overwrites later changes" in run_copy(tmp_path, "in.jsonl", "b.db?table=t&upsert=id", "--retry-failed").said


@pytest.mark.parametrize(
    ("second", "is_mixed"),
    [("2026-04-03T09:00:00", True), ("2026-04-03 11:00:00+02:00", True), ("2026-04-03 11:00:00.5Z", False)],
)
def test_a_cursor_with_mixed_time_formats_is_warned_of(a, tmp_path, second, is_mixed):
    a.run(f"CREATE TABLE t (at text); INSERT INTO t VALUES ('2026-04-03 10:00:00'), ('{second}')")
    assert ("several formats or zones" in run_copy(tmp_path, "a.db?table=t&cursor=at", "-", "--drain").said) == is_mixed
    rows = json_lines(
        run_copy(tmp_path, "a.db?query=SELECT at, julianday(at) AS day FROM t&cursor=day", "-", "--drain").stdout
    )
    assert rows[0 if is_mixed else 1]["at"] == second
