# SPDX-License-Identifier: Apache-2.0
"""The databases that have cursors, behind one interface. The test module imports the servers' fixtures."""

import calendar
import contextlib
import sqlite3
import urllib.parse

from change_support import Database
from copying import json_lines, run_copy
from mysql_mirror_support import MysqlDatabase

SERVERS = ["postgres", "mysql"]
ENGINES = [*SERVERS, "sqlite"]


class CursorDatabase:
    """`types` has its names for the kinds of cursors. Statements read and write times with a zone in UTC."""

    def __init__(self, folder):
        self.folder, self.options = folder, ""

    def create(self, kind, *values, key="PRIMARY KEY"):
        """The table t, with an index on the cursor `at`, and a row for each value, numbered from 1."""
        self.sql(f"CREATE TABLE t (n int {key}, at {self.types[kind]}, v int DEFAULT 0)")
        self.sql("CREATE INDEX by_cursor ON t (at)")
        if values:
            self.insert(*enumerate(values, 1))

    def insert(self, *rows):
        self.sql("INSERT INTO t (n, at) VALUES " + ", ".join(f"({n}, '{value}')" for n, value in rows))

    def source(self, options="", query="", **login):
        rest = f"?query={urllib.parse.quote(query)}&" if query else self.table_path
        return self.url(rest + "&".join(filter(None, ["cursor=at", self.options, options])), **login)

    def drain(self, options="", *flags, query=""):
        """The numbers of the rows that one more run delivers."""
        done = run_copy(self.folder, self.source(options, query), "-", "--drain", *flags)
        return [row["n"] for row in json_lines(done.stdout)]


class Postgres(CursorDatabase):
    types = {"integer": "bigint", "date": "date", "local": "timestamp(0)", "zoned": "timestamptz(0)"}
    precise_types = {"local": "timestamp", "zoned": "timestamptz"}
    table_path, now, highest_time = "/t?", "now()", "infinity"

    def __init__(self, server, folder):
        super().__init__(folder)
        self.database = Database(server)
        self.url = self.database.url

    def sql(self, statement):
        return self.database.sql(f"SET TimeZone = 'UTC'; {statement}")

    @contextlib.contextmanager
    def writer(self):
        """A connection whose statements wait for its commit()."""
        with self.database.connect() as connection:
            yield connection

    @contextlib.contextmanager
    def summer_time(self, start, end):
        """The server's clocks are an hour ahead of UTC between these times, which are on those clocks."""
        zone = "STD0DST," + ",".join(f"{time.timetuple().tm_yday - 1}/{time:%H:%M}" for time in (start, end))
        self.options = "options=" + urllib.parse.quote(f"-c TimeZone={zone}", safe="")
        yield


class Mysql(CursorDatabase):
    types = {"integer": "bigint", "date": "date", "local": "datetime", "zoned": "timestamp NULL"}
    precise_types = {"local": "datetime(6)", "zoned": "timestamp(6) NULL"}
    table_path, now, highest_time = "/t?", "now(6)", "2038-01-01"

    def __init__(self, server, folder):
        super().__init__(folder)
        self.database = MysqlDatabase(server)
        self.url = self.database.url

    def sql(self, statement):
        return self.database.sql(f"SET time_zone = '+00:00'; {statement}")

    @contextlib.contextmanager
    def writer(self):
        with self.database.connect() as connection:
            connection.query("SET SESSION TRANSACTION ISOLATION LEVEL READ COMMITTED")
            connection.autocommit(False)
            yield connection

    @contextlib.contextmanager
    def summer_time(self, start, end):
        name = self.database.name
        first, last = (calendar.timegm(time.timetuple()) - 3600 for time in (start, end))
        self.sql(f"""INSERT INTO mysql.time_zone (Use_leap_seconds) VALUES ('N'); SET @zone = last_insert_id();
            INSERT INTO mysql.time_zone_name VALUES ('{name}', @zone);
            INSERT INTO mysql.time_zone_transition_type VALUES (@zone, 0, 0, 0, 'STD'), (@zone, 1, 3600, 1, 'DST');
            INSERT INTO mysql.time_zone_transition VALUES (@zone, {first}, 1), (@zone, {last}, 0)""")
        [(former,)] = self.sql("SELECT @@global.time_zone")
        self.sql(f"SET GLOBAL time_zone = '{name}'")
        try:
            yield
        finally:
            self.sql(f"SET GLOBAL time_zone = '{former}'")


class Sqlite(CursorDatabase):
    types = {"integer": "bigint", "date": "date", "local": "datetime", "zoned": "text"}
    table_path = "?table=t&"

    def url(self, rest):
        return f"sqlite://{self.folder}/t.db{rest}"

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.folder / "t.db", isolation_level=None, timeout=30)) as connection:
            return connection.execute(statement).fetchall()


def open_cursor_database(request, engine, folder):
    if engine == "postgres":
        return Postgres(request.getfixturevalue("logical_server"), folder)
    if engine == "mysql":
        return Mysql(request.getfixturevalue("binlog_server"), folder)
    return Sqlite(folder)
