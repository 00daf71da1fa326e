# SPDX-License-Identifier: Apache-2.0
"""What `flexiconnect mirror` creates, copies again, keeps and refuses. test_generated_mirrors.py proves the rows
equal."""

import pytest
from change_support import Database, logical_server, remedy  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mirror_support import Mirror, mirror  # noqa: F401
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int)"
ROWS = "INSERT INTO t VALUES (1, 1), (2, 2)"


def ids(database, table="t"):
    return [number for (number,) in database.sql(f"SELECT id FROM {table} ORDER BY 1")]


def test_a_drained_mirror_is_ready_for_a_cut_over(mirror):
    mirror.source.sql("""
        CREATE EXTENSION citext; CREATE SEQUENCE invoices START 100; CREATE TABLE empty (id int PRIMARY KEY); CREATE VIEW names AS SELECT 1;
        CREATE TABLE parent (id int GENERATED ALWAYS AS IDENTITY PRIMARY KEY, name citext UNIQUE, code text COLLATE "C");
        CREATE TABLE child (id serial PRIMARY KEY, parent int NOT NULL REFERENCES parent CHECK (parent > 0)); CREATE INDEX ON child (parent);
        INSERT INTO parent (name) VALUES ('a'), ('b'); INSERT INTO child (parent) VALUES (1); SELECT nextval('invoices')""")
    assert "views: names" in mirror.drain("--dry-run")
    assert mirror.source.slots() == []
    assert "warning" not in mirror.sync()
    assert mirror.differences("rules") == {}
    assert mirror.target.sql(
        "INSERT INTO parent (name) VALUES ('c') RETURNING id, nextval('invoices'), nextval('child_id_seq')"
    ) == [(3, 101, 2)]

    # Running it again by mistake sets no sequence back, and from another folder it clears no table.
    mirror.drain()
    assert mirror.target.sql("INSERT INTO parent (name) VALUES ('d') RETURNING id, nextval('invoices')") == [(4, 102)]
    (mirror.folder / "data").rename(mirror.folder / "elsewhere")
    mirror.waits("another data folder")
    assert ids(mirror.target, "parent") == [1, 2, 3, 4]


def test_renamed_sequences_types_indexes_and_referenced_tables_are_followed(mirror):
    mirror.source.sql("""
        CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id serial PRIMARY KEY, a int REFERENCES a);
        CREATE INDEX first ON b (a); CREATE TABLE c (id int PRIMARY KEY, mood mood DEFAULT 'sad'); INSERT INTO c VALUES (1)""")
    mirror.sync()
    mirror.source.sql("""
        ALTER SEQUENCE b_id_seq RENAME TO s; ALTER TYPE mood RENAME TO temper; ALTER TABLE a RENAME TO n; ALTER INDEX a_pkey RENAME TO n_pkey;
        ALTER INDEX first RENAME TO second; INSERT INTO b DEFAULT VALUES""")
    assert "lacks" not in mirror.sync()
    assert mirror.differences("rules") == {}
    assert mirror.target.sql("INSERT INTO b DEFAULT VALUES RETURNING id, to_regclass('second')::text") == [
        (2, "second")
    ]


def test_it_warns_of_an_unmatched_pattern_a_missing_privilege_and_spaces_around_json(mirror):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, j json); INSERT INTO t VALUES (1, ' null')")
    mirror.target_url += "?own=no"
    said = mirror.drain("--exclude=sceret*")
    assert all(warning in said for warning in ("no table matches sceret", "GRANT SET ON PARAMETER", "white space")), (
        said
    )
    assert mirror.target.sql("SELECT j::text FROM t") == [("null",)]


@pytest.mark.parametrize("key", ["PRIMARY KEY", ""])
def test_a_large_snapshot_is_killed_and_loses_no_row(mirror, key):
    for table in "ab":
        mirror.source.sql(f"CREATE TABLE {table} (id int {key}, v text); ALTER TABLE {table} REPLICA IDENTITY FULL")
        mirror.source.sql(f"INSERT INTO {table} SELECT n, repeat(E'{table}\\t', 50) FROM generate_series(1, 4000) n")
    mirror.target.sql("CREATE TABLE a (id int CONSTRAINT half CHECK (id < 2000), v text)")
    with mirror.running(FLEXI_QUEUE_MAX_MESSAGES=700) as running:
        eventually(lambda: "Changes wait" in running.said(), "half of the table is copied")
    mirror.target.sql(remedy(running.said()))
    mirror.source.sql("UPDATE a SET id = 9000 - id WHERE id IN (1, 3999); DELETE FROM a WHERE id IN (2, 3998)")
    assert ("resuming the snapshot" in mirror.sync()) == bool(key)


def test_migrations_that_change_no_rows_need_no_snapshot(mirror):
    mirror.source.sql("""
        CREATE TYPE mood AS ENUM ('sad'); CREATE TABLE t (id int PRIMARY KEY, n int, name varchar(2), mood mood, old text) PARTITION BY RANGE (id);
        CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10); INSERT INTO t VALUES (1, 1, 'a', 'sad', 'kept');
        CREATE TABLE plain (id int PRIMARY KEY); INSERT INTO plain VALUES (1)""")
    mirror.sync()
    for statements in (
        [
            "ALTER TABLE t ADD note text, ALTER name TYPE text; ALTER TABLE t RENAME n TO m",
            "UPDATE t SET note = 'x', name = 'longer'",
            "TRUNCATE plain",
        ],
        [
            "ALTER TYPE mood ADD VALUE 'glad' BEFORE 'sad'; CREATE TABLE high PARTITION OF t DEFAULT",
            "INSERT INTO t (id, mood) VALUES (11, 'glad')",
        ],
        ["ALTER TABLE t DROP old", "VACUUM FULL plain"],
    ):
        for statement in ("UPDATE t SET mood = mood", *statements):
            mirror.source.sql(statement)
        assert "snapshot" not in mirror.sync()
    assert mirror.target.sql("SELECT old, enum_range(mood)::text FROM low") == [("kept", "{glad,sad}")]


def test_tables_without_a_replica_identity_are_never_published_and_stop_no_other(mirror):
    mirror.source.sql(
        f"{TABLE}; CREATE TABLE a (id int); CREATE TABLE b (id int) PARTITION BY LIST (id); CREATE TABLE b1 PARTITION OF b DEFAULT"
    )
    mirror.source.sql(remedy(mirror.drain(status=1)))
    mirror.sync()
    mirror.source.sql("CREATE TABLE late (id int); INSERT INTO late VALUES (1)")
    with mirror.running() as running:
        eventually(lambda: "late has no replica identity" in running.said(), "it names the table")
        mirror.source.sql(f"UPDATE late SET id = 2; {ROWS}")
        eventually(lambda: ids(mirror.target) == [1, 2], "the others are mirrored")
        mirror.source.sql(remedy(running.said()))
        eventually(
            lambda: mirror.target.sql("SELECT to_regclass('late')")[0][0] and not mirror.differences(),
            "it picks up the table",
        )


@pytest.mark.parametrize(("option", "expected"), [("own=yes", [1, 2]), ("own=no", [1, 2, 9])])
def test_rows_of_others_are_cleared_only_on_request(mirror, option, expected):
    mirror.source.sql(f"{TABLE}; {ROWS}")
    mirror.target.sql(f"{TABLE}; INSERT INTO t VALUES (1, 0), (9, 9)")
    assert option in mirror.waits("did not write")
    assert ids(mirror.target) == [1, 9]
    mirror.target_url += f"?{option}"
    mirror.drain()
    assert ids(mirror.target) == expected


@pytest.mark.parametrize("writer", ["mirror", "changes", "rows"])
@pytest.mark.extended_unless(writer=["mirror"])
def test_a_table_that_another_flow_writes_is_not_cleared(mirror, writer):
    mirror.source.sql(f"{TABLE}; {ROWS}")
    mirror.sync()
    second = Mirror(Database(mirror.source.server), mirror.target, mirror.folder)
    second.source.sql(f"{TABLE}; INSERT INTO t VALUES (9, 9)")
    if writer == "mirror":
        second.waits("another flow writes it")
        second.target_url += "?own=no"
        second.drain()
    else:
        source, target = ("/t", "/t") if writer == "rows" else ("?changes=t", "?apply=changes")
        run_copy(mirror.folder, second.source.url(source), mirror.target.url(target), "--drain")
    mirror.source.sql("TRUNCATE t")
    mirror.waits("another flow writes it")
    mirror.target_url += "?truncate=no"
    mirror.drain()
    assert ids(mirror.target) == [1, 2, 9]


@pytest.mark.parametrize("column", ["n smallint", "n int CHECK (n < 9)", "n int UNIQUE", "n int NOT NULL"])
@pytest.mark.extended_unless(column=["n smallint"])
def test_a_change_that_the_mirror_refuses_waits_and_names_the_statement(mirror, column):
    mirror.source.sql(f"{TABLE}; INSERT INTO t VALUES (1, 70000), (2, 70000), (3, NULL)")
    mirror.target.sql(f"CREATE TABLE t (id int PRIMARY KEY, {column})")
    mirror.target.sql(remedy(mirror.waits("Changes wait")))
    mirror.sync()


def test_a_change_of_a_composite_type_waits(mirror):
    mirror.source.sql(
        "CREATE TYPE pair AS (a int); CREATE TABLE t (id int PRIMARY KEY, p pair); INSERT INTO t VALUES (1, ROW(1))"
    )
    mirror.sync()
    mirror.source.sql(migration := "ALTER TYPE pair ADD ATTRIBUTE b text")
    assert "(a integer, b text)" in mirror.waits("repeat its ALTER TYPE")
    mirror.target.sql(migration)
    mirror.sync()


def test_control_events_pass_steps_and_reach_no_other_destination(mirror):
    mirror.source.sql(f"{TABLE}; {ROWS}")
    source, target = mirror.source.url("?changes=t"), mirror.target.url("/renamed?apply=changes&create=yes")
    events = json_lines(
        run_copy(mirror.folder, source, target, "-", "--drain", "--step", "where $.after.id = 2").stdout
    )
    assert [event["after"] for event in events] == [{"id": 2, "n": 2}]
    assert ids(mirror.target, "renamed") == [2]


def test_without_create_a_replayed_change_is_reported(mirror):
    mirror.source.sql(f"{TABLE}; INSERT INTO t VALUES (1, 70000), (2, 2)")
    mirror.target.sql("CREATE TABLE t (id int PRIMARY KEY, n smallint)")
    arguments = mirror.folder, mirror.source.url("?changes=t"), mirror.target.url("?apply=changes"), "--drain"
    assert "overwrites later changes" not in run_copy(*arguments, status=1).said
    mirror.target.sql("ALTER TABLE t ALTER n TYPE int")
    assert "overwrites later changes" in run_copy(*arguments, "--retry-failed").said


def test_without_create_a_migration_that_sends_no_events_is_reported(mirror):
    mirror.source.sql(f"{TABLE}; {ROWS}")
    arguments = mirror.folder, mirror.source.url("?changes=t"), "-", "--drain"
    run_copy(*arguments)
    mirror.source.sql("ALTER TABLE t ALTER n TYPE int USING n * 2")
    ran = run_copy(*arguments)
    assert not ran.stdout
    assert "may have rewritten it" in str(ran.stderr)


@pytest.mark.parametrize("is_published_later", [False, True])
def test_a_detached_partition_follows_its_own_definition(mirror, is_published_later):
    mirror.source.sql(f"""{TABLE} PARTITION BY RANGE (id); CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO (10); {ROWS};
        ALTER TABLE t ADD CONSTRAINT positive CHECK (n > 0), ALTER n SET DEFAULT 1; CREATE INDEX ON t (n);
        CREATE PUBLICATION own FOR TABLE t WITH (publish_via_partition_root = true)""")
    mirror.source_url += "?publication=own"
    mirror.sync()
    mirror.target.sql("CREATE INDEX mine ON low (n, id)")
    mirror.source.sql("""ALTER TABLE t DETACH PARTITION low; DROP INDEX low_n_idx;
        ALTER TABLE low ALTER n TYPE bigint, ALTER n SET NOT NULL, ALTER n SET DEFAULT 2, ADD UNIQUE (n), DROP CONSTRAINT positive""")
    if is_published_later:
        mirror.drain()
    mirror.source.sql("ALTER PUBLICATION own ADD TABLE low")
    mirror.sync()
    mirror.target.sql("DROP INDEX mine")
    assert not mirror.differences("rules")


def test_a_former_table_gives_up_the_names_of_its_indexes(mirror):
    partition = "CREATE TABLE low PARTITION OF t FOR VALUES FROM (0) TO ({})"
    mirror.source.sql(f"{TABLE} PARTITION BY RANGE (id); {partition.format(10)}")
    for statement in (
        ROWS,
        f"DROP TABLE low; {partition.format(20)}; {ROWS}",
        "ALTER TABLE t DETACH PARTITION low",
        "UPDATE low SET n = 5",
    ):
        mirror.source.sql(statement)
        mirror.sync()
        assert not mirror.differences("rules")


def test_the_sql_file_creates_aggregates_and_the_indexes_of_materialized_views(mirror):
    mirror.source.sql("""
        CREATE TABLE t AS SELECT 2 AS a, 3 AS b; CREATE STATISTICS pairs ON a, b FROM t;
        SET check_function_bodies = off;
        CREATE FUNCTION first(int) RETURNS int LANGUAGE sql AS 'SELECT second($1)';
        CREATE FUNCTION second(int) RETURNS int LANGUAGE sql AS 'SELECT $1 + 1';
        CREATE AGGREGATE product(int) (SFUNC = int4mul, STYPE = int, INITCOND = '10', FINALFUNC = first);
        CREATE AGGREGATE tally(*) (SFUNC = second, STYPE = int, INITCOND = '0');
        CREATE VIEW totals AS SELECT product(a), tally(*) FROM t;
        CREATE MATERIALIZED VIEW kept AS TABLE t; CREATE UNIQUE INDEX by_a ON kept (a)""")
    said = mirror.sync("--once")
    assert "indexes of materialized views: by_a" in said and "extended statistics: pairs" in said
    (script,) = mirror.folder.rglob("not-copied-*.sql")
    mirror.target.sql(script.read_text())
    mirror.target.sql("REFRESH MATERIALIZED VIEW CONCURRENTLY kept")
    assert mirror.target.sql("TABLE totals") == [(21, 1)]
