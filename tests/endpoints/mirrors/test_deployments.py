# SPDX-License-Identifier: Apache-2.0
"""A deployment during a move, into tables that the application has created in another engine."""

import decimal
import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from test_cut_over import command, cut_over
from test_mirror_schemas import between, move  # noqa: F401

BEFORE = "id int PRIMARY KEY, score int NOT NULL, price decimal(10,2) NOT NULL, name varchar(10) NOT NULL"
AFTER = "id int PRIMARY KEY, score bigint NOT NULL, price decimal(12,4) NOT NULL, name varchar(100)"
TYPES = """SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute
WHERE attrelid = 't'::regclass AND attnum > 0 AND NOT attisdropped"""
SOURCES = ["mysql", "sqlite"]


def begin_move(between, source, target="postgres", columns=BEFORE):
    mirror = between(source, target)
    mirror.source.sql(f"CREATE TABLE t ({BEFORE}); INSERT INTO t VALUES (1, 1, 1.5, 'a')")
    mirror.target.sql(f"CREATE TABLE t ({columns})")
    return mirror


def redefine(mirror, source, columns, kept):
    """As a framework migrates a table in each engine."""
    if source == "mysql":
        changes = [f"MODIFY {each}" for each in columns.split(", ")[1:]]
        changes += [f"DROP {name}" for name in ("score", "price", "name") if name not in kept]
        mirror.source.sql(f"ALTER TABLE t {', '.join(changes)}")
    else:
        mirror.source.sql(f"""CREATE TABLE new ({columns}); INSERT INTO new SELECT {kept} FROM t;
            DROP TABLE t; ALTER TABLE new RENAME TO t""")


@pytest.mark.parametrize("source", SOURCES)
@pytest.mark.parametrize("flags", [[], ["--once"]])
@pytest.mark.extended_unless(flags=[[]])
def test_columns_take_what_the_source_now_allows(between, source, flags):
    mirror = begin_move(between, source)
    command(mirror, *flags or ["--drain"])
    redefine(mirror, source, AFTER, "id, score, price, name")
    assert "FlexiConnect chose the types" in cut_over(mirror, *flags)
    row = (2, 2**40, decimal.Decimal("1.2345"), None)
    mirror.target.sql(f"INSERT INTO t VALUES (2, {2**40}, 1.2345, NULL), (3, 1, 1, repeat('x', 100))")
    assert mirror.target.sql("SELECT * FROM t WHERE id = 2") == [row]


@pytest.mark.parametrize("source", SOURCES)
def test_the_applications_types_stay_where_nothing_has_changed(between, source):
    own = "id int PRIMARY KEY, score smallint NOT NULL, price numeric(6,2) NOT NULL, name varchar(5) NOT NULL"
    mirror = begin_move(between, source, columns=own)
    before = dict(mirror.target.sql(TYPES))
    move(mirror)
    mirror.source.sql("CREATE INDEX by_name ON t (name)")
    if source == "mysql":  # SQLite shows a rename as a new column
        mirror.source.sql("ALTER TABLE t RENAME COLUMN score TO points")
        before["points"] = before.pop("score")
    assert "safe to switch" in cut_over(mirror)
    assert dict(mirror.target.sql(TYPES)) == before


@pytest.mark.parametrize("source", SOURCES)
def test_a_dropped_column_is_no_longer_required(between, source):
    mirror = begin_move(between, source)
    move(mirror)
    redefine(mirror, source, BEFORE.rsplit(", ", 1)[0], "id, score, price")
    mirror.source.sql("INSERT INTO t VALUES (2, 2, 2)")
    mirror.drain("--no-wait")
    assert mirror.target.sql("SELECT name FROM t WHERE id = 2") == [(None,)]


@pytest.mark.parametrize("source", SOURCES)
def test_a_column_that_only_becomes_optional_takes_null(between, source):
    mirror = begin_move(between, source)
    move(mirror)
    redefine(mirror, source, BEFORE.removesuffix(" NOT NULL"), "id, score, price, name")
    assert "safe to switch" in cut_over(mirror)
    mirror.target.sql("INSERT INTO t VALUES (2, 2, 2, NULL)")


@pytest.mark.parametrize("source", SOURCES)
def test_an_added_column_gets_the_type_of_a_created_table(between, source):
    mirror, derived = begin_move(between, source), between(source)
    derived.source, derived.source_url, derived.folder = mirror.source, mirror.source_url, mirror.folder / "derived"
    derived.folder.mkdir()
    mirror.source.sql("CREATE TABLE django_content_type (id int PRIMARY KEY)")
    mirror.drain()
    added = ["active bool", "seen datetime", "code varchar(5)", "rank_of smallint"]
    for column in added:
        mirror.source.sql(f"ALTER TABLE t ADD {column}")
    mirror.source.sql("UPDATE t SET active = 1, seen = '2026-01-02 03:04:05'")
    for each in (mirror, derived):
        each.drain()
    assert mirror.target.sql(TYPES)[-len(added) :] == derived.target.sql(TYPES)[-len(added) :]
    assert dict(mirror.target.sql(TYPES))["seen"] == "timestamp with time zone"
    assert mirror.target.sql("SELECT id FROM t WHERE active AND seen = '2026-01-02 03:04:05Z'") == [(1,)]


@pytest.mark.parametrize("source", SOURCES)
def test_a_day_becomes_a_time_with_the_zone_that_django_expects(between, source):
    mirror = between(source)
    mirror.source.sql("CREATE TABLE django_content_type (id int PRIMARY KEY)")
    for side in (mirror.source, mirror.target):
        side.sql("CREATE TABLE t (id int PRIMARY KEY, seen date)")
    mirror.source.sql("INSERT INTO t VALUES (1, '2026-01-02')")
    mirror.drain()
    mirror.source.sql("DROP TABLE t; CREATE TABLE t (id int PRIMARY KEY, seen datetime)")
    mirror.source.sql("INSERT INTO t VALUES (1, '2026-01-02 03:04:05')")
    mirror.drain()
    assert mirror.target.sql(TYPES)[-1] == ("seen", "timestamp with time zone")
    assert mirror.target.sql("SELECT id FROM t WHERE seen = '2026-01-02 03:04:05Z'") == [(1,)]


@pytest.mark.parametrize("migration", ["ALTER score SET DEFAULT 5", "ADD active bool DEFAULT 0"])
def test_a_new_default_stops_the_cut_over(between, migration):
    mirror = begin_move(between, "mysql")
    move(mirror)
    mirror.source.sql(f"ALTER TABLE t {migration}; UPDATE t SET score = 2")
    assert "lacks the source's DEFAULT" in cut_over(mirror, status=1)


def test_an_added_column_still_widens_for_a_value_after_a_rename(between):
    mirror = begin_move(between, "mysql")
    move(mirror)
    for migration in ("ADD flag bool", "RENAME COLUMN flag TO level"):
        mirror.source.sql(f"ALTER TABLE t {migration}; UPDATE t SET score = score + 1")
        move(mirror)
        assert mirror.target.sql(TYPES)[-1][1] == "boolean"
    mirror.source.sql("UPDATE t SET level = 3")
    move(mirror, "--no-wait")
    assert mirror.target.sql("SELECT level FROM t") == [(3,)]


@pytest.mark.parametrize(("source", "target"), [("mysql", "postgres"), ("postgres", "mysql"), ("postgres", "sqlite")])
@pytest.mark.extended_unless(target=["postgres"])
def test_the_stored_format_of_chosen_types_ends_safe_to_switch(between, source, target):
    mirror = begin_move(between, source, target)
    command(mirror, "--drain")
    mirror.source.sql("ALTER TABLE t ADD n int; UPDATE t SET n = 1")
    assert "safe to switch" not in cut_over(mirror)
    [(definition,)] = mirror.target.sql("SELECT definition FROM flexiconnect_tables WHERE definition LIKE '%score%'")
    assert ["chosen types", "", "yes"] in json.loads(definition)["objects"]
