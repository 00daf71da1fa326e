# SPDX-License-Identifier: Apache-2.0
"""A table in an SQLite file of its own."""

import contextlib
import sqlite3

from payloads import message_of, payload_of
from system import System


class Sqlite(System):
    scheme = "sqlite"
    has_server = False
    has_templates = False

    def connect(self, name):
        return contextlib.closing(sqlite3.connect(self.folder / name, timeout=30))

    def destination(self, name):
        return f"sqlite://{self.folder}/{name}?table=messages&payload=payload"

    def source(self, name):
        return self.destination(name) + "&cursor=id&poll=20ms"

    def create(self, name):
        with self.connect(name) as database:
            database.execute(
                "CREATE TABLE messages (id INTEGER PRIMARY KEY AUTOINCREMENT, message_id TEXT UNIQUE, payload TEXT)"
            )

    def recreate(self, name):
        (self.folder / name).unlink()
        self.create(name)

    def put(self, name, messages):
        with self.connect(name) as database, database:
            database.executemany(
                "INSERT INTO messages (payload) VALUES (?)", [(payload_of(message),) for message in messages]
            )

    def read(self, name):
        with self.connect(name) as database:
            rows = database.execute("SELECT payload FROM messages ORDER BY id").fetchall()
        return [message_of(payload) for (payload,) in rows]
