# SPDX-License-Identifier: Apache-2.0
"""History does not matter: after random nights, a successful `sync` leaves the source's rows, and any other run leaves
the old rows or the new ones. FLEXI_HISTORY_SEED chooses other nights."""

import contextlib
import datetime
import decimal
import itertools
import os
import random
import subprocess
import time

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from history_ends import Table, comparable, open_history_end
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES
from syncing import bucket, refusal, sync, syncing  # noqa: F401

SOURCES = [*ENGINES, "csv", "jsonl", "parquet", "xlsx", "s3", "api", "mongodb"]
DESTINATIONS = [*ENGINES, "csv", "jsonl", "parquet", "xlsx", "partitions", "s3"]
ROUTES = [
    *itertools.product(SOURCES, DESTINATIONS, ["full"]),
    *itertools.product(ENGINES, ENGINES, ["cursor"]),
    *itertools.product(["postgres", "csv"], ENGINES, ["keyless", "keep"]),
    *itertools.product(["postgres", "csv"], ADBC_ENDS, ["full", "keyless", "keep"]),
    *itertools.product(ADBC_ENDS, ["postgres", "parquet"], ["full"]),
    *zip(ADBC_ENDS, ADBC_ENDS, itertools.repeat("cursor")),
]
SLOW_ROUTES = [("csv", "adbc_clickhouse", "full"), ("postgres", "adbc_clickhouse", "cursor")]
SAMPLE = {
    ("csv", "adbc_sqlite", "full"),
    ("mysql", "postgres", "cursor"),
    ("csv", "mysql", "full"),
    ("postgres", "duckdb", "full"),
    ("api", "sqlite", "full"),
    ("sqlite", "partitions", "full"),
    ("jsonl", "s3", "full"),
    ("xlsx", "xlsx", "full"),
}
FLAGS = {"full": ["--key=id"], "cursor": ["--key=id", "--cursor=at"], "keyless": [], "keep": ["--key=id", "--keep"]}
NAMES = ["Ada", "ada", "Ada ", "Zoë", "O'Neil", 'the "old" one', "a,b", "two\nlines", "北", None]


class History:
    def __init__(self, source, destination, mode, folder, dice):
        self.source, self.destination, self.mode, self.folder, self.dice = source, destination, mode, folder, dice
        self.columns = {
            "id": "integer",
            "name": "varchar(20)",
            "total": "decimal(8,2)",
            "at": "timestamp",
            "note": "text",
        }
        self.rows, self.kept, self.ids = {}, {}, itertools.count(1)
        self.clock, self.scale, self.seconds = datetime.datetime(2024, 1, 1), 2, 0
        self.command = [source.address, destination.address, *FLAGS[mode]]
        if mode == "cursor" and source.address.startswith("adbc:"):
            self.command.append("--overlap=5s")  # instead of an hour

    def write_row(self, key):
        self.clock += datetime.timedelta(minutes=1)
        total = decimal.Decimal(self.dice.randrange(10 ** (3 * self.scale))).scaleb(-self.scale)
        texts = {name: self.dice.choice(NAMES) for name in self.columns}
        self.rows[key] = texts | {"id": key, "total": total, "at": self.clock}

    def change_rows(self, inserts=3):
        for key in itertools.islice(self.ids, inserts):
            self.write_row(key)
        for key in self.dice.sample(sorted(self.rows), 3):
            self.write_row(key)
        for key in self.dice.sample(sorted(self.rows), 0 if self.mode == "cursor" else 2):
            del self.rows[key]
        self.publish()

    def publish(self, *further):
        self.source.put(self.columns, [*self.dice.sample(list(self.rows.values()), len(self.rows)), *further])

    def expected(self):
        return comparable((self.kept | self.rows).values())

    def stored(self):
        return comparable(self.destination.read())

    def new_folder(self):
        folder = self.folder / f"night{self.dice.random()}"
        folder.mkdir()
        return folder

    def run(self):
        folder, began = self.new_folder(), time.monotonic()
        result = sync(folder, *self.command)
        self.seconds = time.monotonic() - began
        assert self.stored() == self.expected()
        assert list(folder.iterdir()) == []
        if self.mode == "keep":
            self.kept |= self.rows
        return result

    # What can happen before a night's run.

    def add_column(self):
        self.columns["extra"] = "text"
        self.rows = {key: row | {"extra": self.dice.choice(NAMES)} for key, row in self.rows.items()}
        self.publish()

    def drop_column(self):
        del self.columns["note"]
        self.rows = {key: {name: row[name] for name in self.columns} for key, row in self.rows.items()}
        self.publish()

    def widen_columns(self):
        self.columns |= {"id": "bigint", "total": "decimal(14,4)"}
        self.ids, self.scale = itertools.count(5_000_000_000), 4
        self.change_rows()

    def drop_destination(self):
        self.destination.drop()
        self.kept = {}

    def tamper(self):
        if isinstance(self.destination, Table) and self.mode != "keep":
            self.destination.tamper()

    def give_bad_input(self):
        before = self.stored()
        if hasattr(self.source, "put_bytes"):
            self.source.put_bytes(self.dice.choice([b"404: Not Found", b'{"message":"try later"}', b"[]"]))
            assert refusal(self.folder, *self.command)
        if isinstance(self.destination, Table) and self.mode != "keyless":
            newest = max(self.rows.values(), key=lambda row: row["at"])
            self.publish(newest | {"id": self.dice.choice([newest["id"], None]), "name": "other"})
            assert "key" in refusal(self.folder, *self.command)
        assert self.stored() == before
        self.publish()

    def kill(self):
        before = self.stored()
        with syncing(self.new_folder(), *self.command) as process, contextlib.suppress(subprocess.TimeoutExpired):
            process.wait(self.seconds * self.dice.uniform(0.4, 1))
        assert self.stored() in (before, self.expected())

    def overlap(self):
        with syncing(self.new_folder(), *self.command) as one, syncing(self.new_folder(), *self.command) as other:
            said = [process.communicate(timeout=120) for process in (one, other)]
        assert (one.returncode, other.returncode) == (0, 0), said
        assert self.stored() == self.expected()

    def rehearse(self):
        before = self.stored()
        planned = sync(self.folder, *self.command, "--dry-run")
        assert self.stored() == before
        done = self.run()
        assert planned.counts == done.counts or "compared" in str(planned.table["remarks"])


EVENTS = [
    "add_column",
    "drop_column",
    "widen_columns",
    "drop_destination",
    "tamper",
    "give_bad_input",
    "kill",
    "overlap",
    "rehearse",
]


@pytest.mark.parametrize(
    ("source", "destination", "mode"),
    [pytest.param(*route, marks=[] if route in SAMPLE else pytest.mark.extended) for route in ROUTES]
    + [pytest.param(*route, marks=pytest.mark.slow) for route in SLOW_ROUTES],
)
def test_history_does_not_matter(request, tmp_path, source, destination, mode):
    dice = random.Random(f"{source} {destination} {mode} {os.environ.get('FLEXI_HISTORY_SEED', '')}")
    ends = open_history_end(request, source, "source"), open_history_end(request, destination, "destination")
    history = History(*ends, mode, tmp_path, dice)
    history.change_rows(inserts=30)
    history.run()
    for event in dice.sample(EVENTS, len(EVENTS)):
        print(event)
        history.change_rows()
        getattr(history, event)()
        history.run()
    if isinstance(history.destination, Table):
        quiet = history.run()
        assert quiet.counts[:3] == (0, 0, 0) and (mode != "cursor" or quiet["read"] == 1)
