# SPDX-License-Identifier: Apache-2.0
"""A table in a DuckDB file of its own, read by DuckDB's Python client."""

import contextlib
import functools
import sys
import time

import pypi
from parquet_support import install_duckdb
from payloads import message_of
from program import BINARY
from system import System
from waiting import eventually


@functools.cache
def load_duckdb():
    install_duckdb(BINARY)
    folder = pypi.folder_of("duckdb==2.0.1", "--no-deps", "--no-compile")
    assert folder, "DuckDB's client could not be installed"
    sys.path.append(str(folder))
    import duckdb

    return duckdb


def connect_duckdb(path):
    """Waits while the program has the file."""
    duckdb = load_duckdb()

    def attempt():
        with contextlib.suppress(duckdb.IOException):
            return duckdb.connect(path, config={"threads": 1})

    return eventually(attempt, "the database is not locked")


class Duckdb(System):
    scheme = "duckdb"
    is_source = False  # it is only read once, which test_duckdb.py covers
    has_server = False
    has_templates = False

    def destination(self, name):
        return f"duckdb://{self.folder}/{name}?table=messages&payload=payload"

    def create(self, name):
        with connect_duckdb(self.folder / name) as database:
            database.execute("CREATE TABLE messages (message_id VARCHAR UNIQUE, payload VARCHAR)")

    def read(self, name):
        time.sleep(0.2)  # polling without a pause would lock the program out
        with connect_duckdb(self.folder / name) as database:
            rows = database.execute("SELECT payload FROM messages ORDER BY rowid").fetchall()
        return [message_of(payload) for (payload,) in rows]
