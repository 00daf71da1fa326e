# SPDX-License-Identifier: Apache-2.0
"""MySQL and MariaDB tables as sources, destinations and mirrors. The server's defaults are lax: see mysql_server.py."""

import contextlib
import itertools
import json
import random
import re
import sqlite3

import mysql_server
import pytest
from change_support import Database as PostgresDatabase, logical_server  # noqa: F401, I001  first: it extends the import path
from copying import Copy, append_lines, copying, json_lines, kill_behind_a_delivery, run_copy
from frozen_server import stop_while_frozen
from mirroring import run, verify
from mysql_system import Mysql
from waiting import eventually

pytestmark = pytest.mark.skipif(bool(Mysql.missing()), reason=Mysql.missing())
RETRIES = {"FLEXI_QUEUE_RETRY_DELAY": "100ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"}


class Database:
    numbers = itertools.count()

    def __init__(self, server):
        self.server, self.name = server, f"db{next(self.numbers)}"
        server.run(None, f"CREATE DATABASE {self.name}")

    def sql(self, statement, *values):
        return self.server.run(self.name, statement, *values)

    def url(self, rest="", **login):
        return self.server.url(self.name + rest, **login)


@pytest.fixture(scope="module")
def mysql(tmp_path_factory):
    system = Mysql(tmp_path_factory.mktemp("mysql"))
    system.start()
    yield system
    system.end()


@pytest.fixture
def db(mysql):
    return Database(mysql.server)


def load(folder, url, rows, failed=0):
    append_lines(folder / "in.jsonl", [(row if isinstance(row, str) else json.dumps(row)).encode() for row in rows])
    said = run_copy(folder, "in.jsonl", url, status=int(failed > 0)).said
    assert not failed or f" {failed} failed" in said, said
    return said


def read(folder, url, *flags):
    return json_lines(run_copy(folder, url, "-", *flags).stdout)


def wait_until_said(copy, text):
    eventually(lambda: text in copy.said() or copy.process.poll() is not None, f"it says {text}")
    assert text in copy.said()


def change(op, key, after=None, table="t", **more):
    return {
        "op": op,
        "key": key,
        "after": after,
        "source": {"connector": "mysql", "table": table, "snapshot": False},
    } | more


# A type, a value in SQL, and its JSON.
VALUES = [
    ("bigint unsigned", "18446744073709551615", "18446744073709551615"),
    ("int(5) zerofill", "42", "42"),
    ("tinyint(1)", "2", "2"),
    ("year", "0", "0"),
    ("decimal(40,2)", "-12345678901234567890123456789.90", "-12345678901234567890123456789.90"),
    ("float", "1.2345678", "1.2345678"),
    ("float(7,2)", "19.9", "19.9"),
    ("double", "1.7976931348623157e308", "1.7976931348623157e+308"),
    ("bit(1)", "1", "true"),
    ("bit(64)", "~0", "18446744073709551615"),
    ("time(3)", "'-838:02:03.5'", '"-838:02:03.5"'),
    ("date", "'0000-00-00'", '"0000-00-00"'),
    ("datetime(6)", "'2026-00-00 10:00:00'", '"2026-00-00T10:00:00"'),
    ("timestamp(3) NULL", "'2026-04-03 01:00:00.250'", '"2026-04-02T23:00:00.25Z"'),
    ("timestamp NULL", "0", '"0000-00-00T00:00:00Z"'),
    ("varchar(9) CHARSET latin1", "'Größe €'", '"Größe €"'),
    ("text CHARSET utf16", r"'😀\0\\'' '", r'''"😀\u0000\\' "'''),
    ("binary(3)", "x'ff'", r'"\\xff0000"'),
    ("enum('2','1')", "'1'", '"1"'),
    ("set('a','b')", "'b,a'", '"a,b"'),
    ("json", """'{"a": [1]}'""", '{"a": [1]}'),
    ("json", "'null'", "null"),
    ("json", "NULL", "null"),
    ("json", """'"1"'""", '"1"'),
    ("point", "point(0, 0)", r'"\\x0000000001010' + "0" * 37 + '"'),
    ("float", "123456790", "1.2345679e+08"),
]
ROW = "{" + ",".join(f'"c{i}":{text}' for i, (_, _, text) in enumerate(VALUES)) + "}"


def create_values(db):
    db.sql(f"CREATE TABLE t ({', '.join(f'c{i} {kind}' for i, (kind, _, _) in enumerate(VALUES))})")
    db.sql(f"INSERT INTO t VALUES ({', '.join(value for _, value, _ in VALUES)})")


def test_values_are_read_copied_and_verified_exactly(db, tmp_path):
    create_values(db)
    other = Database(db.server)
    assert run_copy(tmp_path, db.url("/t"), "-", other.url("/t?create=yes")).stdout.decode() == ROW + "\n"
    assert other.sql("SELECT * FROM t") == db.sql("SELECT * FROM t")
    assert run_copy(tmp_path, other.url("?query=SELECT * FROM t;"), "-").stdout.decode() == ROW + "\n"
    verify(tmp_path, db.url(), other.url())
    [row] = read(tmp_path, db.url("/t?zero_dates=null"), "--peek")
    assert [row[f"c{i}"] is None for i in range(11, 15)] == [True, True, False, True]


@pytest.mark.extended
def test_verify_sees_the_last_digit_of_a_float_and_the_case_of_a_key(db, tmp_path):
    other = Database(db.server)
    for side, number, key in ((db, 1.2345678, "a"), (other, 1.2345679, "A")):
        side.sql(
            f"CREATE TABLE f (id int PRIMARY KEY, f float) SELECT 1 id, {number} f; CREATE TABLE k (k varchar(5) PRIMARY KEY) SELECT '{key}' k"
        )
    assert "different: 2 of 2 tables" in run(tmp_path, "verify", db.url(), other.url(), status=1).stdout


def test_a_row_without_a_key_is_found_by_all_its_values(db, tmp_path):
    create_values(db)
    db.sql("INSERT INTO t SELECT * FROM t")
    event = json.dumps(change("d", None, before="ROW", before_json_nulls=["c21"])).replace('"ROW"', ROW)
    load(tmp_path, db.url("?apply=changes"), [event.replace("Größe", "größe"), event], failed=1)
    assert db.sql("SELECT count(*) FROM t") == [(1,)]


# A type, JSON that it would change, JSON that it takes, and the stored text of that.
CONVERSIONS = [
    ("tinyint", ["128", "1.5", '"1x"', "1e999", "[]"], "1.20e2", "120"),
    ("int unsigned", ["-1"], "true", "1"),
    ("decimal(22,2)", ["1.005", "1e-3", "1e20"], "1.2345678901234567891e19", "12345678901234567891.00"),
    ("float", ["16777217", "1e39", "1e-60"], "0.1", "0.1"),
    ("double", ["9007199254740993", '"NaN"'], "0.10000000000000001", "0.1"),
    ("double(5,2)", ["1.005"], "1.14", "1.14"),
    ("year", ["26"], "2026", "2026"),
    ("varchar(3)", ['"abcd"', '"abc "', '"😀"'], '"äö "', "äö "),
    ("char(3)", ['"a "'], "1.0", "1.0"),
    ("binary(2)", ['"a"', '"abc"'], r'"\\x4142"', "AB"),
    ("enum('a','b')", ['"c"', '"1"', "2"], '"b"', "b"),
    ("date", ['"2026-02-30"', '"2026-01-01 10:00"', '"03.04.2026"', '""'], '"13.04.2026"', "2026-04-13"),
    (
        "datetime",
        ['"2026-01-01 10:00:00.5"', '"2026-01-01 10:00 PM"'],
        '"2026-01-01T01:00:00.000+02:30"',
        "2025-12-31 22:30:00",
    ),
    ("time(1)", ['"839:00:00"', '"1:00:00.25"', "90"], '"-0:00:00.5"', "-00:00:00.5"),
    ("json", [] if mysql_server.IS_MARIADB else ["[0.12345678901234567890]", '[{"a":1,"a":2}]'], '"x"', '"x"'),
]


def test_nothing_is_truncated_or_rounded_in_silence(db, tmp_path):
    db.sql(f"CREATE TABLE t (id serial, {', '.join(f'c{i} {each[0]}' for i, each in enumerate(CONVERSIONS))})")
    rows = [f'{{"c{i}":{value}}}' for i, (_, bad, good, _) in enumerate(CONVERSIONS) for value in (*bad, good)]
    load(tmp_path, db.url("/t"), rows, failed=len(rows) - len(CONVERSIONS))
    stored = db.sql(
        f"SELECT concat_ws('', {', '.join(f'CAST(c{i} AS CHAR)' for i in range(len(CONVERSIONS)))}) FROM t ORDER BY id"
    )
    assert stored == [(each[3],) for each in CONVERSIONS]


@pytest.mark.extended
def test_rounding_on_request(db, tmp_path):
    db.sql("CREATE TABLE t (n decimal(4,2), at datetime)")
    load(tmp_path, db.url("/t?round=yes"), [{"n": 1.005, "at": "2026-01-01 10:00:00.9"}])
    assert db.sql("SELECT concat(n, ' ', at) FROM t") == [("1.01 2026-01-01 10:00:00",)]


def test_refused_rows_are_found_in_a_large_batch(db, tmp_path):
    db.sql("CREATE TABLE t (id serial, n int CHECK (n MOD 1000 <> 7), pad text)")
    load(tmp_path, db.url("/t"), [{"n": n, "pad": "x" * 100} for n in range(3000)], failed=3)
    assert db.sql("SELECT n FROM t ORDER BY id") == [(n,) for n in range(3000) if n % 1000 != 7]


def test_an_upsert_never_overwrites_the_row_of_another_key(db, tmp_path):
    db.sql("CREATE TABLE t (k varchar(9) PRIMARY KEY, u int UNIQUE, n int)")
    rows = [
        {"k": "a", "u": 1, "n": 1},
        {"k": "a", "n": 2},
        {"k": "A", "n": 3},
        {"k": "a ", "n": 4},
        {"k": "b", "u": 1, "n": 5},
        {"n": 6},
    ]
    assert "has another key" in load(tmp_path, db.url("/t?upsert=k"), rows, failed=4)
    assert db.sql("SELECT * FROM t") == [("a", 1, 2)]


@pytest.mark.extended
def test_a_cursor_row_stores_once(db, tmp_path):
    db.sql("CREATE TABLE t (n int)")
    kill_behind_a_delivery(tmp_path, db.url("/t"), [b'{"n":%d}' % n for n in range(90)])
    assert db.sql("SELECT n FROM t") == [(n,) for n in range(90)]
    assert [name for name, *_ in db.sql("DESCRIBE flexiconnect_cursors")] == ["writer", "last_offset", "accepted_until"]


def test_a_created_table_widens_without_changing_values(db, tmp_path):
    file, to = tmp_path / "in.csv", db.url("/t?create=yes&upsert=k")
    file.write_text("k,code,total,later,paid\na,7,1.5,,true\nA,8,2.5,,false\n")
    run_copy(tmp_path, file, to)
    append_lines(file, [b"b,007,0.125,2026-04-03,", b"c,1,1,,maybe"])
    assert " 1 failed" in run_copy(tmp_path, file, to, status=1).said
    assert db.sql("SELECT concat_ws(' ', k, code, total, later, paid) FROM t ORDER BY k") == [
        ("A 8 2.500 0",),
        ("a 7 1.500 1",),
        ("b 007 0.125 2026-04-03",),
    ]
    comments = ["text", "text", "decimal, rewritten", "date", "boolean, rewritten"]
    assert [column[-1] for column in db.sql("SHOW FULL COLUMNS FROM t")] == [
        f"flexiconnect: {each}" for each in comments
    ]


def test_an_integer_cursor_waits_for_late_commits_and_notices_a_truncate(db, tmp_path):
    """There are more gaps than stay open without a row in them."""
    late_ids = [*range(-150, 0), *range(3, 500, 2)]
    db.sql("CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY)")
    with db.server.connect(db.name) as late:
        late.begin()
        late.query("INSERT INTO t VALUES " + ",".join(f"({n})" for n in late_ids))
        db.sql("INSERT INTO t VALUES " + ",".join(f"({n})" for n in range(2, 2402, 2)))
        assert len(read(tmp_path, db.url("/t"), "--drain")) == 1200
        late.commit()
    assert read(tmp_path, db.url("/t"), "--drain") == [{"id": n} for n in late_ids]
    db.sql("DELETE FROM t WHERE id = 2400; OPTIMIZE TABLE t")
    assert read(tmp_path, db.url("/t"), "--drain") == []
    db.sql("TRUNCATE t; INSERT INTO t VALUES ()")
    assert read(tmp_path, db.url("/t"), "--drain") == [{"id": 1}]


@pytest.mark.parametrize("kind", ["varchar(5)", "varbinary(5)", "enum('c','B','a')"])
@pytest.mark.extended_unless(kind=["varchar(5)"])
def test_a_single_read_resumes(db, tmp_path, kind):
    db.sql(f"CREATE TABLE t (k {kind}, big bigint, n int, PRIMARY KEY (k, big))")
    db.sql("INSERT INTO t VALUES " + ",".join(f"('{'aBc'[n // 3]}', {2**62 + n}, {n})" for n in range(9)))
    rows = read(tmp_path, db.url("/t"), "--limit", 4) + read(tmp_path, db.url("/t"))
    assert sorted(row["n"] for row in rows) == list(range(9))


def test_a_query_keeps_its_order_and_limit(db, tmp_path):
    db.sql("CREATE TABLE t (f float); INSERT INTO t VALUES (1), (3), (2)")
    for query, wanted in [
        ("SELECT f FROM t ORDER BY f DESC", [3, 2, 1]),
        ("WITH w AS (SELECT f FROM t) SELECT f FROM w ORDER BY f LIMIT 2", [1, 2]),
    ]:
        assert [row["f"] for row in read(tmp_path, db.url(f"?query={query}"))] == wanted


def test_mistakes_are_named(db, tmp_path):
    db.sql("CREATE TABLE t (n int); CREATE TABLE old (n int) ENGINE = MyISAM")
    db.sql("CREATE TABLE keyed (id int PRIMARY KEY, tenant int)")
    sources = {db.url("?query=DELETE FROM t"): "one SELECT", db.url("/t?cursor=at"): "`at` is missing"}
    destinations = {
        db.url("/a", login="flexi:wrong"): "Access denied",
        db.url("/b?sslmode=verify-full"): "certificate",
        db.url("/c"): "create=yes",
        db.url("/old"): "ENGINE = InnoDB",
        db.url("/t?upsert=n"): "ADD UNIQUE (`n`)",
        db.url("/keyed?upsert=id,tenant"): "DROP PRIMARY KEY, ADD PRIMARY KEY (`id`, `tenant`)",
    }
    actions = f'[actions.a]\nfrom = {json.dumps(list(sources))}\nto = ["-"]\n[actions.b]\nto = {json.dumps(list(destinations))}\n'
    (tmp_path / "flexiconnect.toml").write_text(actions)
    # Each connection would parse all system certificates, which takes most of the command's time limit on a busy
    # machine.
    done = run(tmp_path, "check-config", "--connect", status=3, SSL_CERT_FILE="/dev/null")
    assert [text for text in (sources | destinations).values() if text not in done.stdout + done.stderr] == [], (
        done.stdout + done.stderr
    )


@pytest.mark.extended
def test_a_user_with_a_certificate_and_few_privileges(db, tmp_path):
    db.sql(
        "CREATE TABLE t (id serial, j json, at timestamp DEFAULT now()); CREATE USER few REQUIRE X509; GRANT SELECT, INSERT ON t TO few"
    )
    signed = db.server.authority.sign("few", "DNS:few")
    url = db.url(f"/t?sslmode=require&sslcert={signed['certificate']}&sslkey={signed['key']}", login="few")
    large = "x" * 900_000
    append_lines(tmp_path / "in.jsonl", [json.dumps({"j": [large]}).encode()])
    with copying(tmp_path, "in.jsonl", url, settings=RETRIES) as copy:
        wait_until_said(copy, "TO USER")
        db.sql(re.search("CREATE TABLE.*? TO ", copy.said())[0] + "few")
        copy.finish()
    assert read(tmp_path, url, "--drain")[0]["j"] == [large]
    assert "PROCESS" in run_copy(tmp_path, url + "&cursor=at", "out.jsonl", "--drain").said


@pytest.mark.extended
def test_a_server_without_tls(tmp_path):
    with mysql_server.Server("--skip-ssl" if mysql_server.IS_MARIADB else "--tls-version=") as server:
        with copying(
            tmp_path, server.url("mysql?query=SELECT 2&sslmode=require", login="flexi:never-tried"), "out.jsonl"
        ) as copy:
            wait_until_said(copy, "offers no TLS")
        assert read(tmp_path, server.url("mysql?query=SELECT 1 n")) == [{"n": 1}]


@pytest.mark.timing
@pytest.mark.extended
def test_a_frozen_server_does_not_hold_up_a_stop(mysql, tmp_path):
    stop_while_frozen(mysql, mysql.server.process, tmp_path)


def test_changes_keep_their_order_and_start_no_cascade_or_trigger(db, tmp_path):
    db.sql("CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, n int, big text NOT NULL)")
    db.sql("CREATE TABLE child (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES t (id) ON DELETE CASCADE)")
    db.sql("CREATE TRIGGER doubles BEFORE INSERT ON t FOR EACH ROW SET NEW.n = 2 * NEW.n")
    events, wanted, rng = (
        [change("c", {"id": 99}, {"big": ""}), change("t", None), change("c", {"id": 1}, {"id": 1}, "child")],
        {},
        random.Random(1),
    )
    for n in range(300):
        key, op = rng.randrange(20), rng.choice("cud")
        if op == "d":
            wanted.pop(key, None)
            events.append(change("d", {"id": key}))
        else:
            is_partial = op == "u" and key in wanted
            wanted[key] = (key, n, wanted[key][2] if is_partial else str(n))
            events.append(
                change("u", {"id": key}, {"n": n}, unchanged=["big"])
                if is_partial
                else change("c", {"id": key}, {"n": n, "big": str(n)})
            )
    append_lines(tmp_path / "in.jsonl", [json.dumps(event).encode() for event in events])
    with copying(tmp_path, "in.jsonl", db.url("?apply=changes"), settings=RETRIES) as copy:
        wait_until_said(copy, "DROP TRIGGER `doubles`")
        db.sql("DROP TRIGGER doubles")
        copy.finish()
    assert db.sql("SELECT * FROM t ORDER BY id") == sorted(wanted.values())
    assert db.sql("SELECT * FROM child") == [(1,)]

    db.sql("UPDATE flexiconnect_cursors SET last_offset = 0")
    append_lines(tmp_path / "in.jsonl", [json.dumps(events[0]).encode()])
    with copying(tmp_path, "in.jsonl", db.url("?apply=changes")) as copy:
        wait_until_said(copy, "was restored")


@pytest.mark.extended
def test_documents_are_applied(db, tmp_path):
    db.sql("CREATE TABLE t (id varchar(24) PRIMARY KEY, at datetime(3), n bigint DEFAULT 5, whole json)")
    key, source = {"_id": {"$oid": "a" * 24}}, {"connector": "mongodb", "collection": "t", "snapshot": False}
    documents = [key | {"n": {"$numberLong": "7"}}, key | {"at": {"$date": {"$numberLong": "-1"}}, "other": [1]}]
    load(
        tmp_path, db.url("?apply=changes&document=whole"), [change("u", key, each, source=source) for each in documents]
    )
    [(*values, whole)] = db.sql("SELECT id, CAST(at AS CHAR), n, whole FROM t")
    assert (values, json.loads(whole)) == (["a" * 24, "1969-12-31 23:59:59.999", 5], documents[1])


def test_a_mirror_clears_only_its_own_tables(db, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "shop.db")) as source:
        source.executescript(
            "CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT); INSERT INTO t VALUES (1, '😀'); CREATE TABLE u AS SELECT 1.5 r, x'00' b"
        )
    db.sql("CREATE TABLE t (id int PRIMARY KEY) SELECT 7 id")
    with contextlib.closing(Copy(tmp_path, "sqlite:shop.db", db.url(), command="mirror")) as mirror:
        wait_until_said(mirror, "own=yes")
    assert db.sql("SELECT * FROM t") == [(7,)]
    run(tmp_path, "mirror", "sqlite:shop.db", db.url("?own=yes"), "--drain")
    verify(tmp_path, "sqlite:shop.db", db.url())
    assert [name for name, *_ in db.sql("DESCRIBE flexiconnect_tables")] == [
        "name",
        "owner",
        "other_writer",
        "definition",
        "renaming_from",
    ]


@pytest.mark.extended
def test_postgresql_is_mirrored_through_migrations(db, logical_server, tmp_path):
    source = PostgresDatabase(logical_server)

    def mirror():
        return contextlib.closing(Copy(tmp_path, source.url(), db.url(), "--drain", command="mirror", settings=RETRIES))

    def migrate(statement):
        source.sql(statement)
        with mirror() as running:
            running.finish()
        verify(tmp_path, source.url(), db.url())

    migrate(r"""CREATE TABLE t (k text PRIMARY KEY, a int, b int, n numeric(6,2), free numeric, f real, yes bool, raw bytea, at timestamptz, clock time,
          j jsonb, list text[], u uuid, span interval, pad char(3));
        INSERT INTO t SELECT k, a, -a, 19.9, 1 / 3.0, 0.1, true, '\x00ff', now(), '10:00:00.5', j::jsonb, '{a,NULL}', gen_random_uuid(), '1 day', 'x'
          FROM (VALUES ('a', 1, 'null'), ('A', 2, '"s"'), ('a ', 3, '{"b": 1.50}'), ('ä', 4, NULL)) v(k, a, j);
        CREATE SCHEMA sales; CREATE TABLE sales.bare AS TABLE t; ALTER TABLE sales.bare REPLICA IDENTITY FULL""")
    migrate(
        "UPDATE sales.bare SET b = 0; DELETE FROM t WHERE k = 'A'; ALTER TABLE t ALTER n TYPE numeric(12,2), ADD c text; UPDATE t SET n = 1e9"
    )

    # The columns are swapped once, although recording that fails at first.
    db.sql("""CREATE TRIGGER stuck BEFORE INSERT ON flexiconnect_tables FOR EACH ROW
        IF NEW.name = 't' AND NEW.renaming_from = '' THEN SIGNAL SQLSTATE '45000' SET MESSAGE_TEXT = 'stuck'; END IF""")
    source.sql("ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME x TO b")
    with mirror() as running:
        wait_until_said(running, "stuck")
    db.sql("DROP TRIGGER stuck")
    migrate("TRUNCATE sales.bare")
    migrate("ALTER TABLE t DROP k, ADD PRIMARY KEY (a, b), DROP c, ADD c int; INSERT INTO t (a, b) VALUES (9, 9)")
    migrate("ALTER TABLE t DROP c")
    migrate("ALTER TABLE t ADD c text DEFAULT 'x'")
