# SPDX-License-Identifier: Apache-2.0
"""The round trips of a mirror do not grow with the number of its tables."""

import pytest
from change_support import Database, logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, run_copy
from mirror_support import LOST_CHANGES, Mirror
from mysql_mirror_support import binlog_server  # noqa: F401
from round_trip_support import TABLES, CountingGate, event, final_rows, random_changes, stored_documents
from sql_databases import open_database
from waiting import eventually


def stored_rows(database):
    return sorted(map(tuple, database.sql(" UNION ALL ".join(f"SELECT '{t}', id, v FROM {t}" for t in TABLES))))


def statement(table, key, value):
    if value is None:
        return f"DELETE FROM {table} WHERE id = {key}"
    return f"INSERT INTO {table} VALUES ({key}, {value}) ON CONFLICT (id) DO UPDATE SET v = {value}"


def round_trips_of_a_backlog(server, folder, url, read_rows):
    source, applied = Database(server), []
    source.sql(";".join(f"CREATE TABLE {table} (id serial PRIMARY KEY, v int)" for table in TABLES))
    mirror = Mirror(source, source, folder)
    with CountingGate(url) as gate:
        mirror.target_url = gate.url()
        mirror.drain()
        with mirror.running() as running:
            for changes in (random_changes(1), random_changes(2)):
                applied.extend(changes)
                gate.round_trips = 0
                gate.delay(0.01)
                source.sql(";".join(statement(*change) for change in changes))
                eventually(lambda: read_rows() == final_rows(applied), "it is equal", interval=0.5)
            assert LOST_CHANGES not in running.said()
    return gate.round_trips


@pytest.mark.timing
@pytest.mark.extended
@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_mirror_catches_up_in_few_round_trips(request, logical_server, tmp_path, engine):
    database = open_database(request, engine)
    url = database.address(options="sslmode=disable")
    round_trips = round_trips_of_a_backlog(logical_server, tmp_path, url, lambda: stored_rows(database))
    assert 5 < round_trips <= 50


@pytest.mark.timing
@pytest.mark.extended
def test_a_mirror_in_mongodb_does_too(logical_server, mongo, tmp_path):
    url = mongo.url("", "directConnection=true")
    round_trips = round_trips_of_a_backlog(logical_server, tmp_path, url, lambda: stored_documents(mongo.database))
    assert 5 < round_trips <= 50


@pytest.mark.timing
@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_changes_for_existing_tables_take_few_round_trips(request, tmp_path, engine):
    database, changes = open_database(request, engine), random_changes(3)
    for table in TABLES:
        database.sql(f"CREATE TABLE {table} (id int PRIMARY KEY, v int UNIQUE)")
    with CountingGate(database.address(options="apply=changes&sslmode=disable")) as gate:
        for part in (changes[-100:], [(table, key, value and -value) for table, key, value in changes]):
            append_lines(tmp_path / "in", [event(*change) for change in part])
            gate.round_trips = 0
            assert LOST_CHANGES not in run_copy(tmp_path, "in", gate.url()).said
    assert stored_rows(database) == final_rows(part)
    assert 5 < gate.round_trips <= 50


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_refused_change_among_several_tables_is_the_only_dead_letter(request, tmp_path, engine):
    database = open_database(request, engine)
    for table in "abc":
        database.sql(f"CREATE TABLE {table} (id int PRIMARY KEY, v int CHECK (v <> 40))")
    append_lines(tmp_path / "in", [event("abc"[n % 3], n, n) for n in range(90)])
    said = run_copy(tmp_path, "in", database.address(options="apply=changes"), status=1).said
    assert "1 failed" in said
    assert "table b refuses" in said.replace('"', "")
    assert sorted(v for table in "abc" for (v,) in database.sql(f"SELECT v FROM {table}")) == [
        n for n in range(90) if n != 40
    ]


def test_a_column_that_was_widened_meanwhile_refuses_nothing(request, tmp_path):
    database = open_database(request, "postgres")
    database.sql("CREATE TABLE t (id int PRIMARY KEY, v int)")
    append_lines(tmp_path / "in", [event("t", 1, 1)])
    with copying(tmp_path, "in?follow=yes", database.address(options="apply=changes")) as copy:
        eventually(lambda: database.sql("SELECT id FROM t"), "the first change arrives")
        database.sql("ALTER TABLE t ALTER v TYPE text")
        append_lines(tmp_path / "in", [event("t", 1, "one")])
        eventually(lambda: database.sql("SELECT v FROM t") == [("one",)], "the second arrives")
        assert copy.stop() == 0
