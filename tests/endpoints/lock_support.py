# SPDX-License-Identifier: Apache-2.0
"""A table `t` that an ordinary user owns, and the server's own view of who waits for its locks."""

import contextlib

import pgbouncer
import psycopg2
import pymysql
import pytest
from change_support import Database
from mysql_mirror_support import MysqlDatabase
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY, note text); INSERT INTO t VALUES (1, 'one')"
POOL_SIZE = 20  # PgBouncer's default. A lock is named only while a connection is free.


class PostgresTable:
    def __init__(self, server):
        self.database = Database(server)
        self.sql, self.name = self.database.sql, self.database.name
        self.login, self.port = f"{self.name}:secret", server.port
        self.sql(f"CREATE ROLE {self.name} LOGIN REPLICATION PASSWORD 'secret'")
        self.sql(f"ALTER DATABASE {self.name} OWNER TO {self.name}; SET ROLE {self.name}; {TABLE}")

    def url(self, rest=""):
        return f"postgres://{self.login}@127.0.0.1:{self.port}/{self.name}{rest}"

    @contextlib.contextmanager
    def locked(self, statement="LOCK t"):
        """Yields what a status must say of the holder."""
        with self.database.connect() as holder:
            holder.cursor().execute(statement)
            yield f"held by process {holder.get_backend_pid()} (user postgres"

    def sessions(self, condition):
        own = "datname = current_database() AND pid <> pg_backend_pid()"
        return {pid for (pid,) in self.sql(f"SELECT pid FROM pg_stat_activity WHERE {own} AND {condition}")}

    def waiting(self):
        return self.sessions("wait_event_type = 'Lock'")

    def sleeping(self):
        return self.sessions("wait_event = 'PgSleep' AND query ~ 'pg_sleep.[0-9]{2}'")

    def is_free(self):
        with contextlib.suppress(psycopg2.errors.LockNotAvailable):
            self.sql("BEGIN; LOCK t NOWAIT; COMMIT")
            return True
        return False


class MysqlTable:
    def __init__(self, server):
        self.database = MysqlDatabase(server)
        self.sql, self.name = self.database.sql, self.database.name
        self.sql(f"CREATE USER {self.name} IDENTIFIED BY 'secret'; GRANT ALL ON {self.name}.* TO {self.name}; {TABLE}")

    def url(self, rest=""):
        return self.database.url(rest, login=f"{self.name}:secret")

    @contextlib.contextmanager
    def locked(self, statement="LOCK TABLES t WRITE"):
        with self.database.connect() as holder:
            holder.begin()
            holder.query(statement)
            self.holder = holder.thread_id()
            yield "held by"

    def sessions(self, condition):
        found = self.sql(f"SELECT id FROM information_schema.processlist WHERE user = '{self.name}' AND {condition}")
        return {number for (number,) in found}

    def waiting(self):
        return self.sessions("state LIKE 'Waiting for%lock'")

    def sleeping(self):
        return self.sessions("info LIKE '%benchmark(%'")

    def is_free(self):
        with contextlib.suppress(pymysql.OperationalError):
            self.sql("SET lock_wait_timeout = 1; LOCK TABLES t WRITE")
            return True
        return False


@contextlib.contextmanager
def open_table(request, engine):
    """`pooler` is PostgreSQL behind PgBouncer. The test module imports the servers' fixtures."""
    if engine == "mysql":
        yield MysqlTable(request.getfixturevalue("binlog_server"))
        return
    if engine == "pooler" and pgbouncer.why_not():
        pytest.skip(pgbouncer.why_not())
    table = PostgresTable(request.getfixturevalue("logical_server"))
    with contextlib.ExitStack() as stack:
        if engine == "pooler":
            users = {table.name: "secret"}
            pooler = stack.enter_context(pgbouncer.Pooler(table.database.server, POOL_SIZE, users=users))
            table.port = pooler.port
        yield table


def expect_none(find, what, seconds=10):
    """By default, sooner than any of the server's own time-outs."""
    eventually(lambda: not find(), f"the server has no {what}", seconds)
