# SPDX-License-Identifier: Apache-2.0
"""The databases of the tests of change data capture."""

import contextlib

import postgresql
import psycopg2
import pytest
from running import System  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mongodb_system import Mongodb


class Database:
    """One test's database on a server with logical replication."""

    def __init__(self, server):
        self.server, self.name = server, server.add_database()

    def sql(self, statement, *values):
        return self.server.run(self.name, statement, *values)

    def connect(self):
        return contextlib.closing(psycopg2.connect(self.server.dsn_of(self.name)))

    def url(self, rest="", login=f"postgres:{postgresql.PASSWORD}"):
        return f"postgres://{login}@127.0.0.1:{self.server.port}/{self.name}{rest}"

    def slots(self):
        return [name for (name,) in self.sql("SELECT slot_name FROM pg_replication_slots WHERE database = current_database()")]


@pytest.fixture(scope="module")
def logical_server():
    if reason := postgresql.why_not():
        pytest.skip(reason)
    with postgresql.Server() as server:
        for setting in ("wal_level = logical", "max_replication_slots = 100", "wal_sender_timeout = '3s'"):
            server.run("postgres", f"ALTER SYSTEM SET {setting}")
        server.stop()
        server.start()
        yield server


@pytest.fixture
def shop(logical_server):
    return Database(logical_server)


@pytest.fixture
def other(logical_server):
    return Database(logical_server)


@pytest.fixture(scope="module")
def mongo(tmp_path_factory):
    if missing := Mongodb.missing():
        pytest.skip(missing)
    system = Mongodb(tmp_path_factory.mktemp("mongodb"))
    system.start()
    yield system
    system.end()


def drain(folder, url, *flags):
    """The events since the last call."""
    return json_lines(run_copy(folder, url, "-", "--drain", *flags).stdout)


def brief(events):
    return [(event["op"], event["before"], event["after"]) for event in events]
