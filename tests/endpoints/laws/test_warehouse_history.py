# SPDX-License-Identifier: Apache-2.0
"""Law 4 for a warehouse: tenants share a table under a view, and purge rows. After random nights, each partition has
the rows that its command asks for. FLEXI_HISTORY_SEED chooses other nights."""

import contextlib
import itertools
import os
import random
import subprocess

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from adbc_system import ADBC_ENDS
from sql_databases import ENGINES, open_database
from syncing import rows, sync, syncing

MODES = {"full": [], "deletes": ["--cursor=rev", "--deletes"], "archive": ["--cursor=rev"]}
EVENTS = ["rest", "purge", "add_column", "widen_column", "kill", "overlap", "drop_table"]
SAMPLE = {("mysql", "postgres"), ("sqlite", "adbc_sqlite")}


class Tenant:
    def __init__(self, name, database, engine, destination, dice):
        self.name, self.database, self.engine, self.dice = name, database, engine, dice
        self.revisions, self.scale, self.expected, self.times = itertools.count(1), 1, {}, {}
        self.command = [database.address("t"), destination.address("t"), f"--partition=tenant={name}", *MODES[name]]
        self.command += ["--loaded-at=loaded", "--exclude-column=t.pin"]
        database.sql("CREATE TABLE t (id integer PRIMARY KEY, rev integer, n integer, pin text)")

    def write(self):
        gone, *written = self.dice.sample(range(20), 6)
        self.database.sql(f"DELETE FROM t WHERE id IN {gone, *written}")
        values = [(key, next(self.revisions), self.dice.randrange(1, 99) * self.scale, "x") for key in written]
        self.database.sql(f"INSERT INTO t (id, rev, n, pin) VALUES {', '.join(map(str, values))}")

    def check(self, stored):
        before, old_times = self.expected, self.times
        present = {row[0]: row for row in rows(self.database, "id, rev, n")}
        self.expected = before | present if self.name == "archive" else present
        assert sorted(row[:3] for row in stored) == sorted(self.expected.values())
        self.times = {row[0]: row[3] for row in stored}
        for key, row in self.expected.items():
            assert (self.times[key] == old_times.get(key)) == (row == before.get(key))


class Warehouse:
    def __init__(self, request, source, destination, dice):
        self.folder, self.dice, self.engine = request.getfixturevalue("tmp_path"), dice, destination
        self.database, self.has_view = open_database(request, destination, "dwh"), False
        self.tenants = [
            Tenant(name, open_database(request, source, name), source, self.database, dice) for name in MODES
        ]

    def night(self, event):
        self.dice.shuffle(self.tenants)
        for tenant in self.tenants:
            tenant.write()
        getattr(self, event)()
        results = {tenant.name: sync(self.folder, *tenant.command) for tenant in self.tenants}
        time = "CAST(loaded AS text)" if "duckdb" in self.engine else "loaded"
        query = f"SELECT id, rev, n, {time} AS loaded, tenant FROM t"
        # Through ADBC, a wider column recreates the table, which PostgreSQL refuses under a view.
        if not self.has_view and self.engine != "adbc_postgres":
            self.database.sql(f"CREATE VIEW v AS {query}")
            self.has_view = True
        stored = rows(self.database, table="v" if self.has_view else f"({query}) AS v")
        for tenant in self.tenants:
            tenant.check([row for row in stored if row[4] == tenant.name])
        assert "x" not in rows(self.database, "* EXCLUDE loaded" if "duckdb" in self.engine else "*")[0]
        return results

    def rest(self):
        pass

    def purge(self):
        for tenant in self.tenants:
            tenant.database.sql(f"DELETE FROM t WHERE id < {self.dice.choice([10, 20])} AND rev % 5 <> 1")

    def add_column(self):
        for tenant in self.tenants[1:]:
            tenant.database.sql("ALTER TABLE t ADD extra integer")

    def widen_column(self):
        tenant = self.tenants[0]
        if tenant.engine != "sqlite":
            tenant.database.sql(f"ALTER TABLE t {'MODIFY n' if tenant.engine == 'mysql' else 'ALTER n TYPE'} bigint")
        tenant.scale = 2**33
        tenant.write()

    def kill(self):
        for tenant in self.tenants:
            with syncing(self.folder, *tenant.command) as process, contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(self.dice.uniform(0.05, 0.4))

    def overlap(self):
        with contextlib.ExitStack() as stack:
            runs = [stack.enter_context(syncing(self.folder, *tenant.command)) for tenant in self.tenants]
            said = [run.communicate(timeout=120) for run in runs]
        assert [run.returncode for run in runs] == [0] * len(runs), said

    def drop_table(self):
        self.database.sql("DROP VIEW IF EXISTS v")
        self.database.sql("DROP TABLE t")
        self.has_view = False
        for tenant in self.tenants:
            tenant.expected = {}


@pytest.mark.parametrize(
    ("source", "destination"),
    [
        pytest.param(*route, marks=[] if route in SAMPLE else pytest.mark.extended)
        for route in [*itertools.product(ENGINES, ENGINES), *itertools.product(["postgres", "sqlite"], ADBC_ENDS)]
    ],
)
def test_each_partition_follows_its_own_source(request, source, destination):
    dice = random.Random(f"{source} {destination} {os.environ.get('FLEXI_HISTORY_SEED', '')}")
    warehouse = Warehouse(request, source, destination, dice)
    for event in ["rest", *dice.sample(EVENTS, len(EVENTS))]:
        print(event)
        warehouse.night(event)
    last = warehouse.night("rest")
    assert not last["archive"].table["full_read"]
    assert last["deletes"].table["full_read"] == (source == "duckdb" or destination in ADBC_ENDS)
