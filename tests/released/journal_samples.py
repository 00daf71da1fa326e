# SPDX-License-Identifier: Apache-2.0
"""Drives a version that has the journal (eb534be1 and later) into each state that an upgrade must resume from, kills
it, and packs its state.

The techniques are those of flow_samples.py. Endpoints are named and retention is long, so that no state depends on a
folder, a port or the date."""

import contextlib
import fcntl
import json

from flow_samples import ENVELOPE, allow_writes, fail_writes  # isort: skip  (it extends the import path)

import journal_archive
from copying import copying, execute_sql
from flow_support import REJECTED, UNAVAILABLE, action, append, expect_lines, in_seconds, lines, numbered, until

UNCOMMITTED = "delivery progress cannot be saved"
LINES = 300
COPIES = {"copy_torn": ("file:copy.out",), "copy_waiting": ("file:copy.out?once=no", "file:locked.out")}
MIRROR_TABLES = (
    "CREATE TABLE customers (id int PRIMARY KEY, name text); CREATE TABLE items (id int PRIMARY KEY, name text)"
)
CUSTOMERS, ITEMS = 20, 1000


def flow(name, source=None, **destinations):
    to = [{"name": label, "url": url} for label, url in destinations.items()]
    return action(name, source and [{"name": "source", "url": source}], to=to, retention="36500d")


def flows(folder, webhook):
    def file(name, options=""):
        return f"file:{folder}/{name}?shared=yes{options}"

    outputs = {
        "current": file("current.out", "&once=no"),
        "down": file("missing/down.out", "&once=no"),
        "paused": file("paused.out", "&once=no"),
    }
    return (
        flow("lines", file("lines.in", "&follow=yes"), **outputs)
        + flow("keyed", file("keyed.in", "&follow=yes&id=n"), out=file("keyed.out", "&once=no"))
        + flow("uncommitted", file("uncommitted.in", "&follow=yes"), whole=file("whole.out"), torn=file("torn.out"))
        + flow("orders", erp=webhook.url)
    )


def tear(file):
    file.write_bytes(file.read_bytes()[:-5])


def locked(path):
    file = path.open()
    fcntl.flock(file, fcntl.LOCK_EX)
    return file


def fail_shared_deliveries(database):
    [(table,)] = database.run(
        "SELECT oid::regclass::text FROM pg_class WHERE relkind = 'r' AND relname LIKE '%deliveries'"
    )
    database.run("CREATE FUNCTION fail() RETURNS trigger LANGUAGE plpgsql AS $$BEGIN RAISE 'held for a sample'; END$$")
    database.run(f"CREATE TRIGGER fail BEFORE INSERT ON {table} FOR EACH ROW EXECUTE FUNCTION fail()")


def record_flows(start, folder, archive, webhook, database=None):
    """Each destination's name and each caller's key names its state. With `database`, the journal is shared, and its
    leases are still held."""
    for name in ("lines", "keyed", "uncommitted"):
        append(folder / f"{name}.in", numbered(0, 20))
    server = start()
    server.expect_ledger(stored=5 * 20, in_flight=20)
    server.cli("flows", "pause", "lines@paused")
    for name in ("lines", "keyed"):
        append(folder / f"{name}.in", numbered(20, LINES))
    server.expect_ledger(stored=2 * LINES + 3 * 20)

    server.expect_receipt(server.send({"n": 0}, key="delivered"), "stored")
    webhook.always = REJECTED
    server.expect_receipt(server.send({"n": 1}, key="dead"), "dead_lettered")
    server.expect_receipt(server.send({"n": 2}, key="discarded"), "dead_lettered")
    assert server.http.delete("/dlq/discarded").status_code == 200
    webhook.always = UNAVAILABLE
    server.send({"n": 3}, key="waiting")
    server.send(ENVELOPE, key="envelope")

    if database:
        fail_shared_deliveries(database)
    else:
        fail_writes(folder, "deliveries", "INSERT ON journal_deliveries")
    append(folder / "uncommitted.in", numbered(20, LINES))
    for name in ("whole", "torn"):
        expect_lines(folder / f"{name}.out", numbered(0, LINES))
    server.send({"n": 4}, key="delayed", at=in_seconds(3))
    server.kill()
    if database:
        database.run("DROP FUNCTION fail CASCADE")
        journal_archive.dump(database, folder / "journal.sql")
    else:
        allow_writes(folder)
    tear(folder / "torn.out")
    journal_archive.pack(folder, archive)


def record_copy(folder, archive, destinations):
    """A copy with a torn, uncommitted batch, or with a backlog for its second destination. Half of its source is
    unread."""
    append(folder / "copy.in", numbered(0, 20))
    with copying(folder, "file:copy.in", *destinations) as copy:
        copy.finish()
    torn = len(destinations) == 1
    if torn:
        fail_writes(folder, "deliveries", "INSERT ON journal_deliveries")
    append(folder / "copy.in", numbered(20, LINES))
    lock = contextlib.nullcontext() if torn else locked(folder / ".locked.out.flexiconnect")
    with lock, copying(folder, "file:copy.in", *destinations) as copy:
        until(
            lambda: (
                UNCOMMITTED in copy.said() or (LINES,) in execute_sql(folder, "SELECT delivered FROM journal_cursors")
            ),
            "the batch is written",
        )
        copy.kill()
    allow_writes(folder)
    assert len(lines(folder / "copy.out")) == LINES
    if torn:
        tear(folder / "copy.out")
    append(folder / "copy.in", numbered(LINES, 2 * LINES))
    journal_archive.pack(folder, archive)


def mirror_flow(source, mirror):
    return flow("mirror", source.url("?changes=customers,items"), replica=mirror.url("?apply=changes"))


def record_mirror(serve, folder, archive, source, mirror):
    """The snapshot of `customers` is complete. That of `items` is in four parts: applied, applied but uncommitted, in
    the journal, and unread."""
    serve().terminate()
    fail_writes(folder, "deliveries", "INSERT ON journal_deliveries", "new.first_offset >= 200")
    for database in (source, mirror):
        database.sql(MIRROR_TABLES)
    for table, count in (("customers", CUSTOMERS), ("items", ITEMS)):
        source.sql(f"INSERT INTO {table} SELECT n, repeat('Grüße', 1000) || n FROM generate_series(1, {count}) n")
    server = serve(mirror_flow(source, mirror), FLEXI_QUEUE_MAX_MESSAGES=200)
    until(
        lambda: UNCOMMITTED in server.log() and server.get("/flows")[0]["full"],
        "the mirror is held, and its quota is full",
    )
    server.kill()
    allow_writes(folder)
    [(accepted, committed)] = execute_sql(folder, "SELECT accepted, delivered FROM journal_cursors")
    [(applied,)] = mirror.sql(f"SELECT {CUSTOMERS} + count(*) FROM items")
    assert CUSTOMERS < committed < applied < accepted < ITEMS, "this depends on timing: record again"
    journal_archive.dump(source, folder / "source.sql")
    journal_archive.dump(mirror, folder / "mirror.sql")
    journal_archive.pack(folder, archive)


def restore_mirror(folder, source, mirror):
    """A dump has neither replication slots nor oids, so this creates the slot again, and puts its LSN and the new oids
    into the checkpoint."""
    journal_archive.restore(source, folder / "source.sql")
    journal_archive.restore(mirror, folder / "mirror.sql")
    [(checkpoint,)] = execute_sql(folder, "SELECT checkpoint FROM journal_sources")
    position = json.loads(checkpoint)

    def with_oid(entry, table):
        return f"{source.sql('SELECT %s::regclass::oid', table)[0][0]} {entry.partition(' ')[2]}"

    [(position["lsn"],)] = source.sql(
        "SELECT (lsn - '0/0')::bigint FROM pg_create_logical_replication_slot(%s, 'pgoutput')", position["slot"]
    )
    position["tables"] = [with_oid(entry, "customers") for entry in position["tables"]]
    position["partial_snapshot"] = with_oid(position["partial_snapshot"], "items")
    execute_sql(folder, f"UPDATE journal_sources SET checkpoint = x'{json.dumps(position).encode().hex()}'")
