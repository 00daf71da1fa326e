# SPDX-License-Identifier: Apache-2.0
"""`postgres://…?changes=` as a source, and `apply=changes` on a table."""

import json
import os
import pathlib
import signal
import subprocess
import time

import postgresql
import pytest
from change_support import brief, drain, logical_server, other, shop  # noqa: F401, I001  first: it extends the import path
from copying import copying, run_copy
from flow_support import action, lines, make_webhook, received, serve  # noqa: F401
from program import BINARY, clean_environment
from waiting import eventually

ORDERS = "CREATE TABLE orders (id int PRIMARY KEY, note text)"
PARTITIONED = "CREATE TABLE t (id int PRIMARY KEY, k int NOT NULL) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF t DEFAULT"
LARGE = "(SELECT string_agg(md5(n::text), '') FROM generate_series(1, 500) n)"  # too large to stay in its row


def command(folder, *arguments):
    done = subprocess.run(
        [BINARY, *arguments],
        cwd=folder,
        env=clean_environment({}),
        stdin=subprocess.DEVNULL,
        capture_output=True,
        text=True,
        timeout=30,
    )
    return done.returncode, done.stdout + done.stderr


def test_a_snapshot_is_followed_by_every_change(shop, tmp_path):
    shop.sql(
        f'{ORDERS}; CREATE SCHEMA crm; CREATE TABLE crm."Big Customers" (a text, b int, PRIMARY KEY (b, a)); CREATE TABLE unread (n int)'
    )
    shop.sql("INSERT INTO orders VALUES (2, NULL), (1, 'old')")
    url = shop.url("?changes=orders,crm.Big Customers")
    snapshot = drain(tmp_path, url)
    assert brief(snapshot) == [("r", None, {"id": 1, "note": "old"}), ("r", None, {"id": 2, "note": None})]
    assert (
        snapshot[0]["source"].items()
        >= {"connector": "postgresql", "db": shop.name, "schema": "public", "table": "orders", "snapshot": True}.items()
    )
    shop.sql(
        "INSERT INTO unread VALUES (1); INSERT INTO crm.\"Big Customers\" VALUES ('x', 7); UPDATE orders SET note = 'new' WHERE id = 1"
    )
    shop.sql(
        "UPDATE orders SET id = 3 WHERE id = 2; DELETE FROM orders WHERE id = 1; TRUNCATE orders, unread; UPDATE unread SET n = 2"
    )
    events = drain(tmp_path, url)
    assert brief(events) == [
        ("c", None, {"a": "x", "b": 7}),
        ("u", None, {"id": 1, "note": "new"}),
        ("d", {"id": 2}, None),
        ("c", None, {"id": 3, "note": None}),
        ("d", {"id": 1}, None),
        ("t", None, None),
    ]
    assert [event["key"] for event in events] == [{"a": "x", "b": 7}, {"id": 1}, {"id": 2}, {"id": 3}, {"id": 1}, None]
    assert drain(tmp_path, url) == []


def test_values_are_exact_and_the_same_in_snapshot_and_stream(shop, other, tmp_path):
    cells = {
        "numeric": ("12345678901234567890.10", "12345678901234567890.10"),
        "float8": ("'NaN'", '"NaN"'),
        "real": ("0.1", "0.1"),
        "bigint": ("9007199254740993", "9007199254740993"),
        "boolean": ("true", "true"),
        "text": (r"E'a\tb\\N\n\"ü'", r'"a\tb\\N\n\"ü"'),
        "varchar(5)": ("''", '""'),
        "timestamptz": ("'2026-04-03 17:30:00.5+02'", '"2026-04-03T15:30:00.5Z"'),
        "timestamp": ("'infinity'", '"infinity"'),
        "date": ("'2026-04-03'", '"2026-04-03"'),
        "interval": ("'-1 day 2 hours'", '"P-1DT2H"'),
        "bytea": (r"'\x00ff'", r'"\\x00ff"'),
        "jsonb": ("""'{"a": [1.10]}'""", '{"a": [1.10]}'),
        "json": ("'null'", "null"),
        "int[]": ("'{{1,NULL},{3,4}}'", "[[1,null],[3,4]]"),
        "text[]": (r"""ARRAY['a,"b', 'NULL', '']""", r'["a,\"b","NULL",""]'),
        "smallint[]": ("'[0:1]={1,2}'", '"[0:1]={1,2}"'),
        "price": ("19.90", "19.90"),
        "bit varying": ("''", '""'),
        "int4range": ("'[1,5)'", '"[1,5)"'),
    }
    for database in (shop, other):
        database.sql(
            f"CREATE DOMAIN price AS numeric; CREATE TABLE t (id int PRIMARY KEY, {', '.join(f'c{n} {kind}' for n, kind in enumerate(cells))})"
        )
        database.sql(
            f"ALTER DATABASE {database.name} SET DateStyle = German; ALTER DATABASE {database.name} SET TimeZone = 'Asia/Tokyo'"
        )
    out = tmp_path / "out.jsonl"
    for number in (1, 2):
        shop.sql(f"INSERT INTO t VALUES ({number}, {', '.join(literal for literal, _ in cells.values())})")
        run_copy(tmp_path, shop.url("?changes=t"), out, other.url("?apply=changes"), "--drain")
        assert (
            f'"after":{{"id":{number},' + ",".join(f'"c{n}":{text}' for n, (_, text) in enumerate(cells.values())) + "}"
            in lines(out)[-1]
        )
    assert other.sql("SELECT t::text FROM t ORDER BY id") == shop.sql("SELECT t::text FROM t ORDER BY id")


def test_changes_come_in_commit_order_with_unique_positions(shop, tmp_path):
    shop.sql(ORDERS)
    url = shop.url("?changes=orders")
    assert drain(tmp_path, url) == []
    with shop.connect() as slow, slow.cursor() as cursor:
        cursor.execute("INSERT INTO orders VALUES (1)")
        shop.sql("COPY orders (id) FROM PROGRAM 'seq 100 599'")
        assert [event["key"]["id"] for event in drain(tmp_path, url, "--limit", 200)] == list(range(100, 300))
        slow.commit()
    events = drain(tmp_path, url)
    assert [event["key"]["id"] for event in events] == [*range(300, 600), 1]
    positions = [(event["source"]["lsn"], event["source"]["ordinal"]) for event in events]
    assert positions == sorted(set(positions))


def test_an_interrupted_snapshot_continues_and_misses_nothing(shop, other, tmp_path):
    for database in (shop, other):
        database.sql("CREATE TABLE t (name text, n int, v int, PRIMARY KEY (n, name))")
    shop.sql("INSERT INTO t SELECT E'it''s\\\\' || n, n % 7, 0 FROM generate_series(1, 300) n")
    copy = (shop.url("?changes=t"), other.url("/t?apply=changes"))
    run_copy(tmp_path, *copy, "--limit", 100)
    assert other.sql("SELECT count(*) FROM t") == [(100,)]
    shop.sql("DELETE FROM t WHERE n IN (0, 6); UPDATE t SET v = 1 WHERE n IN (1, 5); UPDATE t SET n = -1 WHERE n = 4")
    assert "resuming the snapshot" in run_copy(tmp_path, *copy, "--drain").said
    assert sorted(other.sql("TABLE t")) == sorted(shop.sql("TABLE t"))
    eventually(lambda: len(shop.slots()) == 1, "the temporary slot has gone")


@pytest.mark.parametrize(
    "definition, said",
    [
        ("CREATE TABLE t (n int)", "ALTER TABLE t REPLICA IDENTITY FULL"),
        ("CREATE TABLE t (n int PRIMARY KEY DEFERRABLE)", "REPLICA IDENTITY FULL"),
        (
            "CREATE TABLE t (n int) PARTITION BY LIST (n); CREATE TABLE part PARTITION OF t DEFAULT",
            "ALTER TABLE part REPLICA IDENTITY FULL",
        ),
        (
            f"{PARTITIONED}; CREATE UNIQUE INDEX other ON part (k); ALTER TABLE part REPLICA IDENTITY USING INDEX other",
            "another replica identity",
        ),
        (f"{PARTITIONED}; ALTER TABLE t REPLICA IDENTITY FULL", "another replica identity"),
        (f"{PARTITIONED}; ALTER TABLE part SET UNLOGGED", "unlogged or foreign"),
        (
            "CREATE TABLE t (n int PRIMARY KEY); CREATE TABLE child (PRIMARY KEY (n)) INHERITS (t)",
            "child inherits from",
        ),
        ("CREATE UNLOGGED TABLE t (n int PRIMARY KEY)", "SET LOGGED"),
        ("CREATE VIEW t AS SELECT 1 n", "is not a table"),
        ('CREATE TABLE "T" (n int PRIMARY KEY)', "there is no table"),
    ],
)
def test_a_table_that_cannot_be_published_is_refused_before_anything_is_created(shop, tmp_path, definition, said):
    shop.sql(f"{ORDERS}; {definition}")
    assert said in run_copy(tmp_path, shop.url("?changes=orders,t"), "-", "--drain", status=1).said
    assert (shop.slots(), shop.sql("TABLE pg_publication")) == ([], [])


def test_check_config_prints_what_is_missing(shop, pg_database, tmp_path):
    shop.sql(f"{ORDERS}; ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE ROLE reader LOGIN PASSWORD 'secret'")

    def check(url):
        (tmp_path / "flexiconnect.toml").write_text(action(sources=[url], to=["file:out"]))
        return command(tmp_path, "check-config", "--connect")

    default = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{pg_database.server.port}/postgres?changes=orders"
    assert "ALTER SYSTEM SET wal_level = logical" in check(default)[1]
    url = shop.url("?changes=orders&publication=shop", "reader:secret")
    for _ in ("GRANT", "BYPASSRLS", "REPLICATION", "CREATE PUBLICATION"):
        code, said = check(url)
        assert code == 3, said
        shop.sql(said.split("To fix it: ")[1].splitlines()[0].split(" (PostgreSQL")[0])
    assert check(url)[0] == 0
    assert shop.slots() == []
    shop.sql("INSERT INTO orders VALUES (1, 'a')")
    assert len(drain(tmp_path, url)) == 1


def test_the_snapshot_shows_no_more_than_a_publication_allows(shop, tmp_path):
    shop.sql(
        'CREATE TABLE t (id int PRIMARY KEY, secret text); CREATE PUBLICATION "it\'s" FOR TABLE t (id) WHERE (id > 1)'
    )
    for rows, wanted in (
        ("(1, 'a'), (2, 'b')", ("r", None, {"id": 2})),
        ("(0, 'a'), (3, 'b')", ("c", None, {"id": 3})),
    ):
        shop.sql(f"INSERT INTO t VALUES {rows}")
        assert brief(drain(tmp_path, shop.url("?changes=t&publication=it's"))) == [wanted]


def test_a_mirror_keeps_unchanged_large_values(shop, other, tmp_path):
    for database in (shop, other):
        database.sql("CREATE TABLE t (id int PRIMARY KEY, n int, body text NOT NULL)")
    shop.sql(f"INSERT INTO t SELECT n, 0, {LARGE} FROM generate_series(1, 3) n")
    out = tmp_path / "out.jsonl"
    copy = (shop.url("?changes=t"), out, other.url("?apply=changes"), "--drain")
    run_copy(tmp_path, *copy)
    shop.sql(
        "UPDATE t SET n = 1 WHERE id = 1; UPDATE t SET id = 20 WHERE id = 2; UPDATE t SET id = 30 WHERE id = 3; UPDATE t SET id = 31 WHERE id = 30"
    )
    run_copy(tmp_path, *copy)
    assert json.loads(lines(out)[3]).items() >= {"after": {"id": 1, "n": 1}, "unchanged": ["body"]}.items()
    assert sorted(other.sql("TABLE t")) == sorted(shop.sql("TABLE t"))


def test_a_mirror_waits_for_a_new_column_or_key(shop, other, tmp_path):
    for database in (shop, other):
        database.sql(ORDERS)
    addresses = shop.url("?changes=orders"), other.url("?apply=changes")
    # A later snapshot would give the first row the new column too.
    with copying(tmp_path, *addresses, "--drain") as copy:
        copy.finish()
    with copying(tmp_path, *addresses) as copy:
        shop.sql("INSERT INTO orders VALUES (1, 'a')")
        shop.sql("ALTER TABLE orders ADD COLUMN region int DEFAULT 0; INSERT INTO orders VALUES (2, 'b', 0)")
        eventually(lambda: 'ADD COLUMN "region"' in copy.said().replace("\\", ""), "it asks for the column")
        assert other.sql("TABLE orders") == [(1, "a")]
        other.sql("ALTER TABLE orders ADD COLUMN region int DEFAULT 0")
        eventually(lambda: len(other.sql("TABLE orders")) == 2, "the row has come")
        new_key = "ALTER TABLE orders DROP CONSTRAINT orders_pkey, ADD PRIMARY KEY (id, region)"
        shop.sql(f"{new_key}; INSERT INTO orders VALUES (2, 'c', 1)")
        eventually(lambda: "CREATE UNIQUE INDEX" in copy.said(), "it asks for the key")
        other.sql(new_key)
        eventually(lambda: sorted(other.sql("TABLE orders")) == sorted(shop.sql("TABLE orders")), "they are equal")
        assert copy.stop() == 0, copy.said()


def test_a_partitioned_table_is_mirrored_into_an_identity_column(shop, other, tmp_path):
    shop.sql(f"{PARTITIONED}; INSERT INTO t VALUES (1, 10), (2, 20)")
    other.sql("CREATE TABLE t (id int PRIMARY KEY, k int GENERATED ALWAYS AS IDENTITY)")
    for change in ("SELECT", "DELETE FROM t WHERE id = 1; UPDATE t SET id = 3 WHERE id = 2"):
        shop.sql(change)
        run_copy(tmp_path, shop.url("?changes=t"), other.url("?apply=changes"), "--drain")
    assert other.sql("TABLE t") == [(3, 20)]


def test_row_security_on_a_mirror_makes_changes_wait(shop, other, tmp_path):
    shop.sql(f"{ORDERS}; INSERT INTO orders VALUES (1)")
    other.sql(
        f"{ORDERS}; CREATE ROLE writer LOGIN PASSWORD 'secret'; GRANT ALL ON orders TO writer; GRANT CREATE ON SCHEMA public TO writer"
    )
    other.sql(
        "ALTER TABLE orders ENABLE ROW LEVEL SECURITY; CREATE POLICY most ON orders USING (true); CREATE POLICY stay ON orders AS RESTRICTIVE FOR DELETE USING (false)"
    )
    with copying(tmp_path, shop.url("?changes=orders"), other.url("?apply=changes", "writer:secret")) as copy:
        eventually(lambda: "row-level security" in copy.said(), "it says why it waits")


def test_a_refused_change_is_one_dead_letter(shop, other, tmp_path):
    shop.sql(
        f"{ORDERS}; INSERT INTO orders SELECT n, repeat('x', CASE n WHEN 40 THEN 9 ELSE 1 END) FROM generate_series(1, 100) n"
    )
    other.sql("CREATE TABLE copied (id int PRIMARY KEY, note varchar(3))")
    said = run_copy(tmp_path, shop.url("?changes=orders"), other.url("/copied?apply=changes"), "--drain", status=1).said
    assert "1 failed" in said and "too long" in said
    assert other.sql("SELECT count(*) FROM copied") == [(99,)]
    assert (
        "several tables"
        in run_copy(tmp_path, shop.url("?changes=a,b"), other.url("/copied?apply=changes"), status=1).said
    )


def test_a_table_that_is_created_again_gets_a_new_snapshot(shop, tmp_path):
    shop.sql(f"{ORDERS}; INSERT INTO orders VALUES (1)")
    url = shop.url("?changes=orders")
    drain(tmp_path, url)
    shop.sql(f"DROP TABLE orders; {ORDERS}; INSERT INTO orders VALUES (2)")
    assert [(event["op"], event["key"]) for event in drain(tmp_path, url)] == [("t", None), ("r", {"id": 2})]


def test_a_lost_slot_stops_the_source_until_it_is_restarted(shop, tmp_path):
    shop.sql(f"{ORDERS}; INSERT INTO orders VALUES (1)")
    url = shop.url("?changes=orders")
    assert len(drain(tmp_path, url, "--peek")) == 1 and shop.slots() == []
    drain(tmp_path, url)
    assert len(drain(tmp_path, url, "--restart")) == 1
    assert "taking over the existing replication slot" in run_copy(tmp_path, url, "-", "--drain", "--restart").said
    [slot] = shop.slots()
    eventually(lambda: "inactive" in command(tmp_path, "slots", "list", url)[1], "the slot is free")
    shop.sql("INSERT INTO orders VALUES (2)")
    shop.sql("SELECT pg_replication_slot_advance(%s, pg_current_wal_lsn())", slot)
    assert "advanced by another reader" in run_copy(tmp_path, url, "-", "--drain", status=1).said
    assert command(tmp_path, "slots", "drop", url, slot)[0] == 1
    assert command(tmp_path, "slots", "drop", url, slot, "--yes") == (0, f"dropped {slot}\n")
    assert (shop.slots(), shop.sql("TABLE pg_publication")) == ([], [])
    assert "no longer exists" in run_copy(tmp_path, url, "-", "--drain", status=1).said
    assert len(drain(tmp_path, url, "--restart")) == 2


def test_the_slot_of_quiet_tables_advances(shop, other, tmp_path):
    shop.sql(ORDERS)
    with copying(tmp_path, shop.url("?changes=orders"), "file:out"):
        eventually(
            lambda: shop.sql("SELECT 1 FROM pg_replication_slots WHERE active AND database = current_database()"),
            "the slot is read",
        )
        other.sql("CREATE TABLE busy AS SELECT generate_series(1, 10000)")
        [(end,)] = other.sql("SELECT pg_current_wal_lsn()::text")
        eventually(
            lambda: shop.sql(
                "SELECT 1 FROM pg_replication_slots WHERE database = current_database() AND confirmed_flush_lsn >= %s",
                end,
            ),
            "it advances",
        )


def test_a_drain_ends_although_a_quiet_server_has_flushed_half_a_record(shop, tmp_path):
    shop.sql(ORDERS)
    url = shop.url("?changes=orders")
    drain(tmp_path, url)
    [(background_writer,)] = shop.sql("SELECT pid FROM pg_stat_activity WHERE backend_type = 'background writer'")
    os.kill(background_writer, signal.SIGSTOP)  # its own record would end the wait after 15 seconds
    try:
        shop.sql("INSERT INTO orders VALUES (1, 'new')")
        with shop.connect() as connection, connection.cursor() as uncommitted:
            uncommitted.execute("SELECT pg_logical_emit_message(false, 'x', repeat('x', 20000))::text")
            [end] = uncommitted.fetchone()
            eventually(
                lambda: shop.sql("SELECT 1 WHERE %s::pg_lsn - pg_current_wal_flush_lsn() < 8192", end),
                "the whole pages are flushed",
            )
            assert brief(drain(tmp_path, url)) == [("c", None, {"id": 1, "note": "new"})]
    finally:
        os.kill(background_writer, signal.SIGCONT)


@pytest.mark.extended
def test_back_pressure_keeps_the_connection_and_raises_an_alert(shop, serve, make_webhook, tmp_path):
    shop.sql(ORDERS)
    webhook, reader = (
        make_webhook(),
        "SELECT active_pid FROM pg_replication_slots WHERE active AND database = current_database()",
    )
    settings = {
        "FLEXI_QUEUE_MAX_MESSAGES": 10,
        "FLEXI_ALERTS_TO": webhook.url,
        "FLEXI_ALERTS_AFTER": 0,
        "FLEXI_ALERTS_INTERVAL": "100ms",
    }
    server = serve(
        action(sources=[shop.url("?changes=orders")], to=["file:out"]), FLEXI_ALERTS_RETAINED_BYTES="100kB", **settings
    )
    server.cli("flows", "pause", "orders")
    eventually(lambda: server.get("/sources")[0].get("lag") == 0, "it streams")
    before = shop.sql(reader)
    shop.sql("INSERT INTO orders SELECT n FROM generate_series(1, 2000) n")
    eventually(lambda: any("of WAL" in body for body in received(webhook)), "there is an alert")
    time.sleep(4)  # longer than wal_sender_timeout
    assert shop.sql(reader) == before != []
    server.cli("flows", "resume", "orders")
    eventually(lambda: len(lines(tmp_path / "out")) >= 2000, "all have come")
    assert [json.loads(line)["key"]["id"] for line in lines(tmp_path / "out")] == list(range(1, 2001))


@pytest.mark.long
@pytest.mark.extended
def test_a_large_transaction_passes_in_bounded_memory_and_survives_a_kill(shop, tmp_path):
    rows, out = 1_000_000, tmp_path / "out"
    shop.sql(f"{ORDERS}; ALTER DATABASE {shop.name} SET wal_sender_timeout = 0")
    copy = (shop.url("?changes=orders"), f"file:{out}")
    run_copy(tmp_path, *copy, "--drain")
    shop.sql("INSERT INTO orders SELECT n FROM generate_series(1, %s) n", rows)
    with copying(tmp_path, *copy) as first:
        eventually(lambda: out.exists() and out.stat().st_size > 0, "it has begun", seconds=120)
        first.kill()
    with copying(tmp_path, *copy) as second, out.open("rb") as file:

        def has_last_row():
            file.seek(max(out.stat().st_size - 400, 0))
            return b'"id":%d,' % rows in file.read()

        eventually(has_last_row, "all rows have come", seconds=240)
        status = pathlib.Path(f"/proc/{second.process.pid}/status").read_text()
        assert second.stop() == 0
        file.seek(0)
        assert [int(line.split(b"}", 1)[0].rpartition(b":")[2]) for line in file] == list(range(1, rows + 1))
    if b"sanitizer" not in subprocess.check_output([BINARY, "version"]):
        assert int(status.split("VmHWM:")[1].split()[0]) < 160 << 10
    out.unlink()
