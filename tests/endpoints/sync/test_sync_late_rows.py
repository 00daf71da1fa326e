# SPDX-License-Identifier: Apache-2.0
"""A cursor waits for the rows of an open transaction, and for those that another server has written."""

import contextlib
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from copying import json_lines, run_copy
from sql_databases import open_database
from sync_servers import numbers
from syncing import db, sync  # noqa: F401

pytestmark = pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)


def test_a_large_import_that_commits_late(request: pytest.FixtureRequest, tmp_path: Path, db: Any) -> None:
    out = open_database(request, "sqlite", "out")
    db.sql("CREATE TABLE t (id integer PRIMARY KEY)")
    db.sql("INSERT INTO t VALUES (1)")
    command = [tmp_path, db.address(), out.address(), "--cursor=id"]
    sync(*command)
    with db.connect() as late:
        late.cursor().execute("BEGIN")
        late.cursor().execute(f"INSERT INTO t SELECT n + 1 FROM {numbers(db, 12_000)}")
        db.sql("INSERT INTO t VALUES (12002)")
        sync(*command)
        [(pending,)] = out.sql("SELECT state ->> 'pending' FROM flexiconnect_syncs")
        sync(*command)
        late.commit()
    assert sync(*command)["inserted"] == 12_000
    assert pending.startswith("12002 20"), "its stored format"
    assert sync(*command)["read"] == 1


@contextlib.contextmanager
def as_replica(request: pytest.FixtureRequest, db: Any) -> Iterator[None]:
    """It receives nothing, so the test writes the rows itself."""
    if db.engine == "postgres":
        primary = open_database(request, "postgres")
        primary.sql("CREATE TABLE t (id integer PRIMARY KEY); CREATE PUBLICATION p FOR TABLE t")
        options = "enabled = false, create_slot = false, slot_name = NONE"
        begin = [f"CREATE SUBSCRIPTION s CONNECTION '{primary.address()}' PUBLICATION p WITH ({options})"]
        end = ["DROP SUBSCRIPTION s"]
    else:
        [(port,)] = db.sql("SELECT @@port")
        begin = [f"CHANGE MASTER TO master_host = '127.0.0.1', master_port = {port}", "START SLAVE SQL_THREAD"]
        end = ["STOP SLAVE", "RESET SLAVE ALL"]
    try:
        for statement in begin:
            db.sql(statement)
        yield
    finally:
        for statement in end:
            db.sql(statement)


def test_a_row_that_reaches_a_replica_late(request: pytest.FixtureRequest, tmp_path: Path, db: Any) -> None:
    def insert(key: int, minutes_ago: int) -> None:
        db.sql(f"INSERT INTO t VALUES ({key}, now() - INTERVAL '{minutes_ago}' MINUTE)")

    def run_both() -> tuple[int, list[int]]:
        synced = sync(tmp_path, db.address(), "out.db", "--cursor=at")
        run_copy(tmp_path, db.address("t", "cursor=at"), "out.jsonl", "--drain")
        return synced["inserted"], [row["id"] for row in json_lines((tmp_path / "out.jsonl").read_text())]

    db.sql("CREATE TABLE t (id integer PRIMARY KEY, at timestamp NULL)")
    with as_replica(request, db):
        insert(1, minutes_ago=2)
        insert(2, minutes_ago=1)
        assert run_both() == (2, [1, 2])
        insert(3, minutes_ago=30)
        assert run_both() == (1, [1, 2, 3])
