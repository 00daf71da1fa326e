# SPDX-License-Identifier: Apache-2.0
"""Law 4 for a busy source with several tables: whatever happens during a run, each table gets rows that its source has
had, and all have those of one moment unless a note says otherwise. FLEXI_HISTORY_SEED chooses other nights."""

import itertools
import os
import random
import threading

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sync_servers import SERVERS, source, target  # noqa: F401
from syncing import FLAGS, rows

TABLES = [f"t{number}" for number in range(6)]
EVENTS = ["write", "cut_source", "cut_target", "truncate", "rewrite", "add_column"]


class Shop:
    """A write changes the same row of all tables in one transaction, so equal tables show one moment."""

    def __init__(self, source, target, dice):
        self.source, self.target, self.dice = source, target, dice
        self.numbers, self.lock = itertools.count(1), threading.Lock()
        self.rows, self.moments = {}, []
        for name in TABLES:
            source.sql(f"CREATE TABLE {name} (id int PRIMARY KEY, v int)")
        for _ in range(8):
            self.write()

    def write(self):
        key, value = self.dice.randrange(12), next(self.numbers)
        removed = self.dice.choice(list(self.rows)) if len(self.rows) > 5 else key
        changes = "DELETE FROM {0} WHERE id IN ({1}, {3}); INSERT INTO {0} (id, v) VALUES ({1}, {2});"
        self.source.sql(f"BEGIN; {''.join(changes.format(name, key, value, removed) for name in TABLES)} COMMIT")
        self.rows.pop(removed, None)
        self.rows[key] = value
        self.moments.append(sorted(self.rows.items()))

    def cut_source(self):
        self.source.proxy.cut()

    def cut_target(self):
        self.target.proxy.cut()

    def truncate(self):
        """MySQL commits it, so the empty table would be a moment of its own."""
        if self.source.engine == "mysql":
            return self.rewrite()
        name, values = self.dice.choice(TABLES), ", ".join(map(str, self.rows.items()))
        return self.source.sql(f"BEGIN; TRUNCATE {name}; INSERT INTO {name} (id, v) VALUES {values}; COMMIT")

    def rewrite(self):
        change = "ALTER v TYPE int USING v + 0" if self.source.engine == "postgres" else "FORCE"
        self.source.sql(f"ALTER TABLE {self.dice.choice(TABLES)} {change}")

    def add_column(self):
        self.source.sql(f"ALTER TABLE {self.dice.choice(TABLES)} ADD c{next(self.numbers)} int")

    def night(self, folder, event, jobs):
        """The event happens just before a table is locked, and between two writes."""
        due, requests = self.dice.randrange(len(TABLES) - 1), itertools.count()
        marker = b"AS t LIMIT 0" if self.source.engine == "postgres" else b"` LIMIT 0;SELECT create_time"

        def on_request(chunk):
            # Other requests go on, because the event may wait for a lock that their session has yet to release.
            if marker in chunk and next(requests) == due:
                with self.lock:
                    for step in (self.write, getattr(self, event), self.write):
                        step()

        self.moments = self.moments[-1:]
        self.source.proxy.on_request = on_request
        done = run(folder, "sync", *FLAGS, self.source.far(), self.target.far(), f"--jobs={jobs}")
        with self.lock:  # the event has ended
            stored = [rows(self.target, "id, v", name) for name in TABLES]
        assert len(self.moments) >= 3
        assert all(table in self.moments for table in stored)
        assert "[snapshot-renewed]" in done.stderr or stored == [stored[0]] * len(TABLES)
        assert event not in ("write", "cut_target") or stored == [self.moments[0]] * len(TABLES)


@pytest.mark.extended
@pytest.mark.parametrize("has_foreign_keys", [False, True])
@pytest.mark.parametrize(("source", "target"), itertools.product(SERVERS, SERVERS), indirect=True)
def test_a_busy_source_leaves_rows_that_it_has_had(tmp_path, source, target, has_foreign_keys):
    dice = random.Random(f"{source.engine} {target.engine} {has_foreign_keys} {os.environ.get('FLEXI_HISTORY_SEED')}")
    shop = Shop(source, target, dice)
    for parent, child in itertools.pairwise(TABLES[:3] if has_foreign_keys else []):
        target.sql(f"CREATE TABLE IF NOT EXISTS {parent} (id int PRIMARY KEY, v int)")
        target.sql(f"CREATE TABLE {child} (id int PRIMARY KEY, v int, FOREIGN KEY (id) REFERENCES {parent} (id))")
    run(tmp_path, "sync", *FLAGS, source.far(), target.far())
    for event in dice.sample(EVENTS, len(EVENTS)):
        print(event)
        shop.night(tmp_path, event, dice.choice([1, 2, 4]))
    source.proxy.on_request = lambda _: None
    run(tmp_path, "sync", *FLAGS, source.far(), target.far())
    assert all(rows(target, "id, v", name) == shop.moments[-1] for name in TABLES)
