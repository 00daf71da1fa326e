# SPDX-License-Identifier: Apache-2.0
"""A first copy between PostgreSQL databases opens connections ahead, and builds keys beside other indexes."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirror_support import mirror  # noqa: F401
from waiting import eventually

FILL = "INSERT INTO {0} SELECT n, n, n FROM generate_series(1, 30000) n; CREATE INDEX ON {0} (b); ANALYZE {0}"
INDEXES = """
SELECT pg_get_indexdef(indexrelid), indisprimary, indimmediate, conname, pg_get_constraintdef(k.oid)
FROM pg_index LEFT JOIN pg_constraint k ON conindid = indexrelid WHERE indrelid::regclass::text ~ '^t' ORDER BY 1"""
HOLD_BUILDS = """
CREATE FUNCTION hold() RETURNS event_trigger LANGUAGE plpgsql
  AS 'BEGIN SET LOCAL lock_timeout = 0; PERFORM pg_advisory_xact_lock_shared(1); END';
CREATE EVENT TRIGGER hold ON ddl_command_end WHEN TAG IN ('CREATE INDEX') EXECUTE FUNCTION hold()"""
HELD = "SELECT 1 FROM pg_stat_activity WHERE wait_event = 'advisory' AND datname = current_database()"


def test_a_key_is_built_beside_an_index_and_a_kill_leaves_no_half_of_it(mirror):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int);" + FILL.format("t"))
    mirror.target.sql(HOLD_BUILDS)
    with mirror.target.connect() as brake:
        brake.cursor().execute("SELECT pg_advisory_xact_lock(1)")
        with mirror.running("--drain") as running:
            eventually(lambda: len(mirror.target.sql(HELD)) == 2, "both are being built")
            running.process.kill()
    assert "warning" not in mirror.sync()
    assert mirror.target.sql(INDEXES) == mirror.source.sql(INDEXES)


def test_keys_of_all_kinds_equal_those_of_the_source(mirror):
    tables = {
        "t1": '("I d" int, a int UNIQUE DEFERRABLE, b int, CONSTRAINT "a ""Key" PRIMARY KEY (b, "I d"))',
        "t2": '(id int, "a)" int UNIQUE, b int UNIQUE, PRIMARY KEY (id) INCLUDE (b), EXCLUDE (b WITH =))',
        "t3": "(id int PRIMARY KEY, a int, b int) PARTITION BY LIST (id); CREATE TABLE t4 PARTITION OF t3 DEFAULT",
    }
    for name, definition in tables.items():
        mirror.source.sql(f"CREATE TABLE {name} {definition};" + FILL.format(name))
    assert "warning" not in mirror.sync("--jobs=2")
    assert mirror.target.sql(INDEXES) == mirror.source.sql(INDEXES)


def test_a_key_that_the_rows_violate_leaves_the_others(mirror):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, a int UNIQUE, b int);" + FILL.format("t"))
    assert "t_a_key" in mirror.drain("--mask=t.a=1")
    assert mirror.target.sql(INDEXES) == [row for row in mirror.source.sql(INDEXES) if "t_a_key" not in row]


@pytest.mark.parametrize("limit", [2, 3])
def test_a_role_with_few_connections_suffices(mirror, limit):
    role = mirror.source.name
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, a int, b int);" + FILL.format("t"))
    mirror.source.sql(f"""CREATE ROLE {role} LOGIN REPLICATION PASSWORD 'x' CONNECTION LIMIT {limit};
        GRANT CREATE ON DATABASE {role} TO {role}; ALTER TABLE t OWNER TO {role}""")
    mirror.source_url = mirror.source.url(login=f"{role}:x")
    mirror.sync()


@pytest.mark.parametrize("declared", ["orders", "orders[]", "wrapped"])
def test_a_table_is_created_before_a_column_of_its_row_type(mirror, declared):
    mirror.source.sql("CREATE TABLE orders (id int PRIMARY KEY, a int, b int);" + FILL.format("orders"))
    if declared == "wrapped":
        mirror.source.sql("CREATE DOMAIN wrapped AS orders")
    mirror.source.sql(f"CREATE TABLE audit (id int PRIMARY KEY, old {declared}); INSERT INTO audit VALUES (1)")
    assert "warning" not in mirror.sync("--jobs=2", "--no-wait")


def test_one_connection_to_the_destination_suffices_for_the_report(mirror):
    role = mirror.target.name
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE VIEW v AS TABLE t")
    mirror.target.sql(f"CREATE ROLE {role} LOGIN PASSWORD 'x' CONNECTION LIMIT 1; GRANT ALL ON SCHEMA public TO {role}")
    mirror.target_url = mirror.target.url(login=f"{role}:x")
    assert "edit and run" in mirror.drain()
