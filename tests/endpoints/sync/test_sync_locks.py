# SPDX-License-Identifier: Apache-2.0
"""A run keeps other writers out only if it changes rows, and does not make them queue for long."""

import contextlib
import json
import sqlite3
import time
from pathlib import Path
from typing import Any

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, db, rows, sync, syncing  # noqa: F401
from waiting import eventually

MODES = {
    "key": [],
    "keyless": ["--key=none"],
    "cursor": ["--cursor=n"],
    "deletes": ["--cursor=n", "--deletes"],
    "partition": ["--partition=p=1"],
}


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
@pytest.mark.parametrize("mode", MODES)
def test_an_unchanged_run_waits_for_no_writer(
    request: pytest.FixtureRequest, tmp_path: Path, db: Any, mode: str
) -> None:
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY, n integer)")
    shop.sql("INSERT INTO t VALUES (1, 1), (2, 2)")
    command = [tmp_path, shop.address(), db.address(), *MODES[mode]]
    sync(*command)
    with db.connect() as writer:
        writer.cursor().execute("BEGIN")
        writer.cursor().execute("SELECT * FROM t FOR UPDATE")
        assert sync(*command, "--timeout=3").counts[:3] == (0, 0, 0)


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_writers_pass_a_run_that_waits_for_its_lock(tmp_path: Path, db: Any) -> None:
    sync(tmp_path, csv_file(tmp_path, "id,n", "1,1", "2,2"), db.address("t"), "--key=id")
    with db.connect() as writer:
        writer.cursor().execute("BEGIN; SELECT * FROM t WHERE id = 1 FOR UPDATE")
        with syncing(tmp_path, csv_file(tmp_path, "id,n", "1,1", "2,3"), db.address("t")) as process:
            waits = "SELECT 1 FROM pg_locks WHERE relation = 't'::regclass AND NOT granted"
            eventually(lambda: db.sql(waits), "it waits")
            db.sql("SET lock_timeout = '3s'; UPDATE t SET n = 0 WHERE id = 2")
            writer.cursor().execute("COMMIT")
            assert json.loads(process.communicate(timeout=60)[0])["updated"] == 1
    assert rows(db) == [(1, 1), (2, 3)]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("journal", ["wal", "delete"])
def test_an_application_writes_a_file_while_it_is_compared(tmp_path: Path, db: Any, journal: str) -> None:
    lines = [f"{n},a" for n in range(100_000)]
    command = [tmp_path, csv_file(tmp_path, "id,v", *lines), db.address("t"), "--key=id"]
    sync(*command)
    db.sql(f"PRAGMA journal_mode = {journal}")
    db.sql("CREATE TABLE own (n integer)")

    def write_during_run() -> tuple[float, dict[str, Any]]:
        began, longest = time.monotonic(), 0.0
        with contextlib.closing(sqlite3.connect(db.path, isolation_level=None, timeout=60)) as application:
            application.execute("PRAGMA synchronous = OFF")
            with syncing(*command) as process:
                while process.poll() is None:
                    asked = time.monotonic()
                    application.execute("INSERT INTO own VALUES (1)")
                    longest = max(longest, time.monotonic() - asked)
                    time.sleep(0.01)
                return longest / (time.monotonic() - began), json.loads(process.communicate()[0])

    # On a busy machine, a single wait says little.
    assert any(write_during_run()[0] < 0.25 for _ in range(3))
    csv_file(tmp_path, "id,v", *lines[1:], "0,b")
    assert write_during_run()[1]["updated"] == 1
    assert db.sql("SELECT v FROM t WHERE id = 0") == [("b",)]
