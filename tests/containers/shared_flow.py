# SPDX-License-Identifier: Apache-2.0
"""A flow between two tables of a stack's PostgreSQL, for the tests of deploy/shared-journal."""

import contextlib
from concurrent.futures import ThreadPoolExecutor

from engine import ROOT
from waiting import eventually

SHOP = "postgres://shop:shop@postgres/shop"
# `inbox` has no unique column, so a repeated message would be a second row.
TABLES = """SET ROLE shop;
CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, payload json);
CREATE TABLE inbox (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, payload json);
CREATE TABLE stop_feeding ()"""
FEED = """DO $$ BEGIN
  WHILE NOT EXISTS (SELECT FROM stop_feeding) LOOP
    INSERT INTO outbox (payload) SELECT json_build_object('n', (SELECT coalesce(max(id), 0) FROM outbox) + n) FROM generate_series(0, 4) n;
    COMMIT;
    PERFORM pg_sleep(0.05);
  END LOOP;
END $$"""
ORDERS = f"""
[actions.orders]
from = [{{ name = "outbox", url = "{SHOP}/outbox" }}]
to = [{{ name = "inbox", url = "{SHOP}/inbox" }}]
"""


class SharedFlow:
    """`in_postgres(*command)` runs a command in PostgreSQL's container, and returns its output. `file` also has the
    example flow."""

    def __init__(self, in_postgres, folder):
        self.in_postgres, self.file = in_postgres, folder / "flows.toml"
        self.file.write_text((ROOT / "deploy/shared-journal/flows.toml").read_text() + ORDERS)
        self.file.chmod(0o644)
        self.settings = ("SHARED_JOURNAL=yes", f"FLOWS={self.file}")
        self.sql("CREATE ROLE shop LOGIN PASSWORD 'shop'", "postgres")
        self.sql("CREATE DATABASE shop OWNER shop", "postgres")
        self.sql(TABLES)

    def sql(self, statement, database="shop"):
        return self.in_postgres("psql", "-U", "postgres", "-d", database, "-qAt", "-c", statement).split()

    def count(self, table):
        return int(self.sql(f"SELECT count(*) FROM {table}")[0])

    def expect_journal_role(self):
        """The role owns the journal's tables, and has no other privilege."""
        eventually(
            lambda: (
                self.sql("SELECT DISTINCT tableowner FROM pg_tables WHERE schemaname = 'public'", "flexi_journal")
                == ["flexi_journal"]
            ),
            "the journal's tables",
            60,
            1,
        )
        assert self.sql(
            "SELECT rolsuper OR rolcreatedb OR rolcreaterole FROM pg_roles WHERE rolname = 'flexi_journal'"
        ) == ["f"]
        assert self.sql("SELECT has_table_privilege('flexi_journal', 'users', 'SELECT')", "users") == ["f"]
        assert self.sql("SELECT has_database_privilege('shop', 'flexi_journal', 'CONNECT')") == ["f"]

    @contextlib.contextmanager
    def feeding(self):
        """Inserts about 100 numbered rows a second until the block ends."""
        with ThreadPoolExecutor(1) as pool:
            feeder = pool.submit(self.sql, FEED)
            try:
                yield
            finally:
                self.sql("INSERT INTO stop_feeding DEFAULT VALUES")
            feeder.result()

    def expect_progress(self):
        """Waits for a row that is inserted after this call."""
        inserted = self.count("outbox")
        eventually(lambda: self.count("inbox") > inserted, "a new row is delivered", 90, 0.5)

    def expect_each_once_in_order(self):
        """@return the number of rows"""
        inserted = self.count("outbox")
        eventually(
            lambda: self.sql(f"SELECT 1 FROM inbox WHERE payload ->> 'n' = '{inserted - 1}'"),
            "the last row is delivered",
            60,
            0.5,
        )
        assert list(map(int, self.sql("SELECT payload ->> 'n' FROM inbox ORDER BY id"))) == list(range(inserted))
        return inserted
