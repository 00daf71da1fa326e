# SPDX-License-Identifier: Apache-2.0
"""DuckDB files as sources, destinations and mirrors. DuckDB's own client is the judge."""

import json
import random
import subprocess
import sys
from decimal import Decimal

import pypi
import pytest
from change_support import drain, logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from duckdb_system import connect_duckdb, load_duckdb
from mirroring import run, verify
from sql_databases import open_database
from waiting import eventually


@pytest.fixture
def db(request):
    return open_database(request, "duckdb", "a")


def load(folder, options, *rows, status=0):
    append_lines(folder / "in.jsonl", [(row if isinstance(row, str) else json.dumps(row)).encode() for row in rows])
    return run_copy(folder, "in.jsonl", f"a.duckdb?{options}", status=status).said


def types_of(db, table="t"):
    return [row[1] for row in db.sql(f"DESCRIBE {table}")]


def test_mistakes_are_named(db, tmp_path):
    db.sql("CREATE TABLE orders (n int)")
    (tmp_path / "in.csv").write_text("n\n1\n")
    (tmp_path / "other.csv").write_text("n\n1\n")
    for arguments, advice in {
        "in.csv new.duckdb": "add ?table=NAME",
        "in.csv new.duckdb?table=t": "add ?create=yes",
        "in.csv a.duckdb?table=ordres": "did you mean orders",
        "in.csv a.duckdb?table=orders&upsert=n": "CREATE UNIQUE INDEX",
        "in.csv duckdb:other.csv?table=t&create=yes": "not a DuckDB database",
        "a.duckdb?table=ordres -": "did you mean orders",
        "a.duckdb?query=SELEKT -": "Error",
        "new.duckdb?table=t -": "no such file",
    }.items():
        assert advice in run_copy(tmp_path, *arguments.split(), status=1).said, arguments
    assert not (tmp_path / "new.duckdb").exists()


def test_a_created_table_widens_without_changing_values(db, tmp_path):
    options = "table=t&create=yes&upsert=id"
    load(tmp_path, options, '{"id":1,"price":5,"score":0.1,"big":9007199254740993,"late":null,"tags":["a"]}')
    load(tmp_path, options, '{"id":1,"price":19.90}', '{"id":2,"score":0.00012345678901234567,"late":true,"big":1e-30}')
    load(tmp_path, options, '{"id":"007","new":"x"}')
    assert db.sql("FROM t ORDER BY rowid") == [
        ("1", Decimal("19.90"), 0.1, "9007199254740993", None, '["a"]', None),
        ("2", None, 0.00012345678901234567, "1e-30", True, None, None),
        ("007", None, None, None, None, None, "x"),
    ]


def test_all_types_are_read_and_written_exactly(db, tmp_path):
    db.sql(r"""CREATE TABLE t AS SELECT 18446744073709551615::UBIGINT u, 19.90::DECIMAL(6, 2) d, 0.1::FLOAT f, 'NaN'::DOUBLE n,
        '\x00\xff'::BLOB b, 'a' || chr(0) s, uuid() id, DATE '2026-04-03' dt, TIME '10:00:00.5' tm, now() tz,
        TIMESTAMP_NS '2026-04-03 10:00:00.123456789' ns, 'null'::JSON j, NULL::JSON nj, [[1], NULL] l,
        {'a b': 1.5, 'c': ['x']} st, MAP {1: 'one'} m""")
    run_copy(tmp_path, "a.duckdb?table=t", "a.duckdb?table=u&create=yes")
    assert types_of(db, "u") == types_of(db)
    assert db.sql("SELECT count(*) FROM (FROM t INTERSECT FROM u)") == [(1,)]
    query = "SELECT sum(2) n, 'a'::ENUM('a') e, INTERVAL 1 MICROSECOND i, [1,2]::INT[2] v"
    assert drain(tmp_path, f"a.duckdb?query={query};") == [{"n": 2, "e": "a", "i": "00:00:00.000001", "v": [1, 2]}]


def test_nothing_is_rounded_and_refused_rows_are_found(db, tmp_path):
    db.sql(
        "CREATE TABLE t (n int CHECK (n <> 77), d DECIMAL(4, 2), s STRUCT(a int), ts TIMESTAMP_S, k int DEFAULT 5, message_id text)"
    )
    bad = [{"n": 1.5}, {"d": 1.005}, {"s": {"a": 1, "b": 2}}, {"ts": "2026-04-03 10:00:00.5"}]
    assert " 5 failed" in load(tmp_path, "table=t", *bad, *({"n": n} for n in range(3000)), status=1)
    assert db.sql("SELECT n, k FROM t") == [(n, 5) for n in range(3000) if n != 77]


@pytest.mark.parametrize("refused", [7, 2100])
def test_a_refused_row_is_found_after_later_rows_were_sent(db, tmp_path, refused):
    count, names = 4200, [f"c{number}" for number in range(32)]
    db.sql(f"CREATE TABLE t (n int CHECK (n <> {refused}), {', '.join(f'{name} int' for name in names)})")
    assert " 1 failed" in load(
        tmp_path, "table=t", *({"n": n} | dict.fromkeys(names, 1) for n in range(count)), status=1
    )
    assert db.sql("SELECT n FROM t") == [(n,) for n in range(count) if n != refused]
    db.sql("DELETE FROM t")
    assert f"in.jsonl:{refused + 1}: " in run(tmp_path, "sync", "in.jsonl", "a.duckdb", "--table=t", status=1).stderr
    assert db.sql("SELECT count(*) FROM t") == [(0,)]


def test_a_locked_file_makes_the_copy_wait(db, tmp_path):
    append_lines(tmp_path / "in.jsonl", [b'{"n":1}'])
    with connect_duckdb(db.path) as other, copying(tmp_path, "in.jsonl", db.address("t", "create=yes")) as copy:
        eventually(lambda: "locked by another program" in copy.said(), "it waits", seconds=30)
        other.close()
        copy.finish()
    assert db.sql("FROM t") == [(1,)]


def test_the_cursor_row_alone_stores_once(db, tmp_path):
    kill_behind_a_delivery(tmp_path, db.address("t", "create=yes"), [b'{"n":%d}' % n for n in range(300)])
    assert db.sql("FROM t") == [(n,) for n in range(300)]


def test_an_interrupted_read_continues_or_stops(db, tmp_path):
    db.sql("CREATE TABLE t AS SELECT range n FROM range(5000)")
    rows = drain(tmp_path, "a.duckdb?table=t", "--limit", 2500) + drain(tmp_path, "a.duckdb?table=t", "--limit", 5)
    assert rows == [{"n": n} for n in range(2505)]
    db.sql("DELETE FROM t WHERE n = 1")
    assert "cannot resume" in run_copy(tmp_path, "a.duckdb?table=t", "-", status=1).said


def test_generated_changes_keep_their_order(db, tmp_path):
    db.sql("CREATE TABLE t (id int PRIMARY KEY, n int, big text NOT NULL)")
    rng, wanted = random.Random(1), {}
    for _ in range(2):
        events = []
        for n in range(300):
            key, op = rng.randrange(30), rng.choice("ccccccdddu")
            event = {"op": op, "key": {"id": key}, "source": {"table": "t"}}
            if op == "d":
                wanted.pop(key, None)
            elif op == "u" and key in wanted:
                wanted[key] = (key, n, wanted[key][2])
                event |= {"after": {"n": n}, "unchanged": ["big"]}
            else:
                wanted[key] = (key, n, str(n))
                event |= {"after": {"n": n, "big": str(n)}}
            events.append(event)
        assert "warning" not in load(tmp_path, "apply=changes", *events)
        assert db.sql("FROM t ORDER BY id") == sorted(wanted.values())


def test_postgresql_is_mirrored_through_migrations(db, shop, tmp_path):
    def migrate(statements):
        shop.sql(statements)
        run(tmp_path, "mirror", shop.url(), "a.duckdb", "--drain")
        verify(tmp_path, shop.url(), "a.duckdb")

    migrate(r"""CREATE TABLE t (k text PRIMARY KEY, a int, b int, n numeric(6,2), free numeric, f real, yes bool, raw bytea,
          moment timestamptz, clock time, j jsonb, list text[], u uuid, span interval);
        INSERT INTO t SELECT k, a, -a, 19.9, 1 / 3.0, 0.1, true, '\x00ff', now(), '10:00:00.5', j::jsonb, '{a,NULL}', gen_random_uuid(), '1 day'
          FROM (VALUES ('a', 1, 'null'), ('A', 2, '"s"'), ('a ', 3, '{"b": 1.50}'), ('ä', 4, NULL)) v(k, a, j);
        CREATE SCHEMA sales; CREATE TABLE sales.bare AS TABLE t; ALTER TABLE sales.bare REPLICA IDENTITY FULL""")
    assert db.sql("SELECT n, list, raw FROM t LIMIT 1") == [(Decimal("19.90"), ["a", None], b"\0\xff")]
    migrate("""UPDATE sales.bare SET b = 0; UPDATE sales.bare SET b = 1; DELETE FROM t WHERE k = 'A';
        ALTER TABLE t ALTER n TYPE numeric(12,2), ADD c text; UPDATE t SET n = 1e9""")
    migrate(
        "ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME x TO b; TRUNCATE sales.bare"
    )
    migrate("ALTER TABLE t ALTER a TYPE bigint, ADD d int DEFAULT 3")
    migrate("ALTER TABLE t DROP k, ADD PRIMARY KEY (a, b), DROP c, ADD c int; INSERT INTO t (a, b) VALUES (9, 9)")
    db.sql("UPDATE t SET n = 5")
    verify(tmp_path, shop.url(), "a.duckdb", "--wait=0", status=1)


def test_a_collection_is_mirrored(db, mongo, tmp_path):
    mongo.database.t.insert_many([{"_id": 1, "a": 1}, {"_id": "1"}, {"_id": 2}])
    run(tmp_path, "mirror", mongo.url(""), "a.duckdb", "--drain")
    mongo.database.t.replace_one({"_id": 1}, {"b": 1})
    mongo.database.t.replace_one({"_id": 1}, {"b": 2})
    mongo.database.t.delete_one({"_id": 2})
    run(tmp_path, "mirror", mongo.url(""), "a.duckdb", "--drain")
    assert db.sql("SELECT _id, document ->> 'b' FROM t ORDER BY 1") == [('"1"', None), ("1", "2")]
    verify(tmp_path, mongo.url(""), "a.duckdb")


def test_stored_formats_stay(db, tmp_path):
    db.sql("""CREATE TABLE flexiconnect_cursors (writer VARCHAR PRIMARY KEY, last_offset BIGINT, accepted_until BIGINT);
        CREATE TABLE flexiconnect_tables (name VARCHAR PRIMARY KEY, owner VARCHAR, other_writer VARCHAR, definition VARCHAR);
        INSERT INTO flexiconnect_tables VALUES ('t', 'mirror', '', '{}');
        CREATE TABLE T (n DECIMAL(38, 1)); COMMENT ON COLUMN t.n IS 'flexiconnect: decimal; 20 1 0; DECIMAL(38,1)'""")
    load(tmp_path, "table=T&create=yes", '{"n":1.25}')
    assert types_of(db) == ["DECIMAL(38,2)"]
    assert db.sql("SELECT owner FROM flexiconnect_tables WHERE other_writer <> ''") == [("mirror",)]


def test_copied_columns_and_schemas_stay(db, tmp_path):
    db.sql("""CREATE TABLE flexiconnect_tables (name VARCHAR PRIMARY KEY, owner VARCHAR, other_writer VARCHAR, definition VARCHAR);
        INSERT INTO flexiconnect_tables VALUES ('"raw"."t"', 'mirror', '', '{}'); CREATE SCHEMA raw;
        CREATE TABLE raw.t (n DECIMAL(38, 9)); COMMENT ON COLUMN raw.t.n IS 'flexiconnect: copied; DECIMAL(38,9)'""")
    load(tmp_path, "table=Raw.T", '{"n":0.0000000001}')
    assert types_of(db, "raw.t") == ["DECIMAL(38,12)"]
    assert db.sql("SELECT owner FROM flexiconnect_tables WHERE other_writer <> ''") == [("mirror",)]


READ_AND_ADD = """import duckdb, sys
with duckdb.connect(sys.argv[1]) as database:
    print(database.execute("SELECT * FROM t ORDER BY id").fetchall())
    database.execute("INSERT INTO t (id) VALUES (0) ON CONFLICT DO NOTHING")"""


@pytest.mark.extended_unless(version="1.4.5")
@pytest.mark.parametrize("version", ["1.4.5", "1.5.6"])
def test_older_clients_open_a_created_file(tmp_path, version):
    load_duckdb()
    client = pypi.folder_of(f"duckdb=={version}", "--no-deps", "--no-compile")
    assert client, "DuckDB's client could not be installed"
    command = [sys.executable, "-c", READ_AND_ADD, tmp_path / "a.duckdb"]
    for row, expected in (({"id": 1, "n": 1}, [(1, 1)]), ({"id": 1, "n": "x"}, [(0, None), (1, "x")])):
        load(tmp_path, "table=t&create=yes&upsert=id", row)
        done = subprocess.run(command, env={"PYTHONPATH": str(client)}, capture_output=True, text=True)
        assert done.stdout == f"{expected}\n", done.stderr


def test_an_existing_file_keeps_its_format(db, tmp_path):
    db.sql("CREATE TABLE t (n int, v variant)")
    load(tmp_path, "table=t", {"n": 1})
    assert db.sql("SELECT n FROM t") == [(1,)]
    assert db.sql("SELECT tags['storage_version'] FROM duckdb_databases() WHERE NOT internal") == [("v2.0.0+",)]
