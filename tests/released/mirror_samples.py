# SPDX-License-Identifier: Apache-2.0
"""Drives mirrors that create their tables (df10e19e and later) into each state that an upgrade must resume from.

A source's checkpoint depends on its slot and on the catalog's oids and transaction ids, which no dump keeps. So the
archive has the files of one PostgreSQL cluster with a source for each sample, and beside it each sample's folder."""

import collections
import decimal
import pathlib
import shutil
import sqlite3
import subprocess

from journal_samples import UNCOMMITTED, allow_writes, fail_writes, flow  # isort: skip  (it extends the import path)

import psycopg2
import pymysql
from copying import execute_sql
from flow_support import FAST_RETRIES, FlowServer
from waiting import eventually

ENGINES = ("postgres", "mysql", "sqlite", "mongodb")
# Each state, and the table whose snapshot it interrupts. The tables before it in TABLES are complete.
STATES = {"keyed_snapshot": "items", "keyless_snapshot": "notes", "changes": None}
TABLES = {
    "customers": "PRIMARY KEY (id)",
    "events": None,
    "items": "PRIMARY KEY (id)",
    "notes": None,
    "prices": "PRIMARY KEY (total, id)",
}
COLUMNS = ("id", "total", "name")
FEW_ROWS, MANY_ROWS = 20, 1000
MASK_RULES = 'masks = ["items.name=sha256($.name)"]\nwhere = ["items:$.id % 7 != 0"]\n'


class Mirror:
    def __init__(self, folder, state, source, target):
        self.folder, self.state, self.source, self.target = folder, state, source, target
        self.server = None

    def start(self, has_flow=True, rules="", **settings):
        source, target = self.source.url("?changes=*"), self.target.url("?apply=changes&create=yes")
        self.server = FlowServer(self.folder, settings=FAST_RETRIES | settings)
        self.server.configure(flow(self.folder.name, source, replica=target) + rules if has_flow else "")
        return self.server.start()

    def count(self, name):
        return execute_sql(self.folder, f"SELECT coalesce(sum({name}), 0) FROM journal_cursors")[0][0]

    def wait_for(self, name, count):
        eventually(lambda: self.count(name) >= count, f"{count} records are {name}")

    def change(self, number):
        """Changes each table so that a loss or, without a key, a repeat shows. Returns the number of events."""
        self.source.sql(
            "".join(
                f"INSERT INTO {table} VALUES ({MANY_ROWS + number}, 0.25, NULL);"
                f"UPDATE {table} SET name = 'changed' WHERE ctid = (SELECT min(ctid) FROM {table} WHERE id = {number});"
                f"DELETE FROM {table} WHERE ctid = (SELECT min(ctid) FROM {table} WHERE id = {10 - number});"
                for table in sorted(TABLES, key=lambda table: table != "events")  # a batch may end after any event
            )
        )
        return 3 * len(TABLES)

    def differing_tables(self, tables=TABLES, columns=COLUMNS):
        def rows(database, table):
            found = database.rows(table, columns)
            return collections.Counter((key, decimal.Decimal(str(total)), *rest) for key, total, *rest in found)

        return [table for table in tables if rows(self.source, table) != rows(self.target, table)]

    def create_tables(self):
        """Tables without a key have each row twice."""
        for table, key in TABLES.items():
            count, repeats = (MANY_ROWS, 1000) if table == STATES.get(self.state) else (FEW_ROWS, 1)
            self.source.sql(
                f"CREATE TABLE {table} (id int, total numeric(10, 2), name text);"
                f"ALTER TABLE {table} {f'ADD {key}' if key else 'REPLICA IDENTITY FULL'};"
                f"INSERT INTO {table} SELECT n, n + 0.1, repeat('Grüße', {repeats}) || n "
                f"FROM (SELECT i / {1 if key else 2} AS n FROM generate_series(0, {count - 1}) i) numbers"
            )
        self.source.sql("CREATE INDEX by_total ON customers (total)")

    def count_applied_rows(self, table):
        try:
            return len(self.target.rows(table, COLUMNS))
        except psycopg2.Error, pymysql.Error, sqlite3.Error:  # its snapshot has not begun
            return 0

    def hold_snapshot(self):
        self.start(has_flow=False).terminate()
        fail_writes(self.folder, "deliveries", "INSERT ON journal_deliveries", "new.first_offset >= 100")
        server = self.start(FLEXI_QUEUE_MAX_MESSAGES=400)
        eventually(lambda: UNCOMMITTED in server.log(), "the mirror is held")
        eventually(lambda: self.count("pending") >= 400 and server.get("/flows")[0]["full"], "the quota is full")
        server.kill()
        earlier = FEW_ROWS * list(TABLES).index(STATES[self.state])
        applied = sum(map(self.count_applied_rows, TABLES))
        counts = [earlier, self.count("delivered"), applied, self.count("accepted"), MANY_ROWS]
        assert counts == sorted(set(counts)), f"{counts} depend on timing: record again"

    def hold_changes(self):
        server = self.start()
        self.wait_for("delivered", FEW_ROWS * len(TABLES))
        self.change(1)
        eventually(lambda: not self.differing_tables() and not self.count("pending"), "the changes are committed")
        fail_writes(self.folder, "deliveries", "INSERT ON journal_deliveries")
        accepted = self.count("accepted") + self.change(2)
        eventually(lambda: UNCOMMITTED in server.log(), "the mirror is held")
        assert (MANY_ROWS + 2,) in self.target.rows("events", ["id"]), "a row without a key is applied but uncommitted"
        self.wait_for("accepted", accepted + self.change(3))
        server.kill()
        assert self.differing_tables() == list(TABLES)

    def record(self):
        """The records are in four parts: applied, applied but uncommitted, in the journal, and unread."""
        self.create_tables()
        if STATES[self.state]:
            self.hold_snapshot()
        else:
            self.hold_changes()
        allow_writes(self.folder)
        self.change(4)
        self.target.save()

    def record_masked(self):
        """The snapshot is applied. Of the changes, a part has passed the masks and waits in the journal, and a part is
        unread."""
        self.create_tables()
        server = self.start(rules=MASK_RULES)
        eventually(lambda: sum(map(self.count_applied_rows, TABLES)) == 5 * FEW_ROWS - 3, "the snapshot is applied")
        server.expect_ledger(in_flight=0)
        with self.target.connect() as blocker:
            blocker.cursor().execute("LOCK events")
            waiting = self.change(1) - 1  # the filter drops one insert
            eventually(lambda: self.count("pending") >= waiting, "the changes wait")
            server.kill()
        self.change(2)


def data_of(cluster):
    return pathlib.Path(cluster.made["folder"]) / "data"


def pack(folder, cluster, archive):
    cluster.stop()
    shutil.copytree(data_of(cluster), folder / "cluster")
    omitted = [f"--exclude={name}" for name in ("*.log", "*.toml", "postgresql.conf", "postmaster.opts")]
    subprocess.run(["tar", "-c", "--sort=name", "-I", "xz -7", "-f", archive, *omitted, "-C", folder, "."], check=True)


def unpack(archive, folder, cluster):
    """Replaces the data of a running cluster, except for its configuration."""
    data = data_of(cluster)
    subprocess.run(["tar", "-x", "--no-same-owner", "-f", archive, "-C", folder], check=True)
    cluster.stop()
    shutil.copy(data / "postgresql.conf", folder / "cluster")
    shutil.rmtree(data)
    shutil.move(folder / "cluster", data)
    subprocess.run(["chown", "-R", f"--reference={data.parent}", data], check=True)
    cluster.start()
