# SPDX-License-Identifier: Apache-2.0
"""Rules of the table engine that hold for every database."""

import contextlib
import sqlite3

import running  # isort: skip  # noqa: F401  (it extends the import path)

from copying import run_copy


def test_an_upsert_stores_the_id_of_its_message(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"k":1}\n')
    with contextlib.closing(sqlite3.connect(tmp_path / "a.db")) as database:
        database.execute("CREATE TABLE t (k integer PRIMARY KEY, message_id text)")
        run_copy(tmp_path, "in.jsonl", "a.db?table=t&upsert=k")
        assert database.execute("SELECT k, message_id IS NOT NULL FROM t").fetchall() == [(1, 1)]


def test_a_mirror_waits_at_a_message_that_is_no_change(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"k":1}\n')
    done = run_copy(tmp_path, "in.jsonl", "a.db?apply=changes&create=yes", "--no-wait", status=1)
    assert "1 waiting, 0 failed" in done.said, done.said
