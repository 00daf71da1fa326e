# SPDX-License-Identifier: Apache-2.0
"""Repeating a copy from a query, an API or a table, and what it then says."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from test_table_flags import rows

UPSERT = ["--create", "--upsert", "k", "--strict", "--silence", "server-not-durable"]


@pytest.fixture
def target(request):
    return open_database(request, "sqlite", "target")


@pytest.mark.parametrize("kind", ["query", "table"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres", "sqlite"])
def test_each_run_brings_the_current_rows(request, target, tmp_path, engine, kind):
    db = open_database(request, engine)
    db.sql("CREATE TABLE t (k int PRIMARY KEY, v text)")
    db.sql("INSERT INTO t VALUES (1, 'a')")
    source = [db.address(), "--query", "SELECT * FROM t"] if kind == "query" else [db.address("t")]
    for value in "aba":
        db.sql(f"UPDATE t SET v = '{value}'")
        said = run_copy(tmp_path, *source, target.address("t"), *UPSERT).said
        assert rows(target, "t") == [("1", value)]
    assert "reading the source again" in said and "nothing new" not in said
    assert len(rows(target, "flexiconnect_cursors")) == 1


@pytest.mark.parametrize("options", ["", "#id=k"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres"])
def test_each_database_gets_the_changes_of_an_api(request, make_api, tmp_path, engine, options):
    db = open_database(request, engine)
    items = []
    api = make_api(lambda _: items)
    for value in "aba":
        items[:] = [{"k": 1, "v": value}, {"k": 2, "v": "same"}]
        assert "0 duplicates (2 read, 2 written" in run_copy(tmp_path, api.url + options, db.address("t"), *UPSERT).said
        assert rows(db, "t") == [("1", value), ("2", "same")]
        db.sql("DELETE FROM t WHERE k = 2")


def test_an_unfinished_run_resumes_and_other_steps_apply_to_all_rows(make_api, target, tmp_path):
    api = make_api(lambda _: [{"k": k, "v": "a"} for k in range(3)])
    arguments = [api.url, target.address("t"), *UPSERT]
    run_copy(tmp_path, *arguments, "--limit", "2")
    assert "(1 read" in run_copy(tmp_path, *arguments).said
    assert "(3 read" in run_copy(tmp_path, *arguments, "--step", "set $.v = 'b'").said
    assert rows(target, "t") == [(str(k), "b") for k in range(3)]


def test_a_failed_row_is_kept_and_holds_up_no_other(make_api, target, tmp_path):
    target.sql("CREATE TABLE t (k int PRIMARY KEY, v text NOT NULL)")
    items = [{"k": 1, "v": "a"}, {"k": 2, "v": None}]
    arguments = [make_api(lambda _: items).url + "#id=k", target.address("t"), "--upsert", "k"]
    run_copy(tmp_path, *arguments, status=1)
    assert "run the copy again" not in run_copy(tmp_path, *arguments, "--retry-failed", status=1).said
    items[:] = [{"k": 1, "v": "b"}, {"k": 2, "v": "fixed"}]
    assert "1 message failed in earlier runs" in run_copy(tmp_path, *arguments, status=1).said
    assert rows(target, "t") == [("1", "b"), ("2", "fixed")]
    run_copy(tmp_path, *arguments, "--discard-failed")


def test_it_reads_again_after_a_replacement(make_api, target, tmp_path):
    items = []
    arguments = [make_api(lambda _: items).url, target.address("t"), *UPSERT]
    for value, flags in (("a", ["--replace"]), ("b", []), ("c", [])):
        items[:] = [{"k": 1, "v": value}]
        run_copy(tmp_path, *arguments, *flags)
        assert rows(target, "t") == [("1", value)]


def test_a_destination_that_appends_keeps_the_source_from_being_read_again(make_api, target, tmp_path):
    api = make_api(lambda _: [{"k": 1}])
    for _ in range(2):
        said = run_copy(tmp_path, api.url, target.address("t"), "out.jsonl", *UPSERT).said
    assert "the source was not read again" in said and "nothing new" not in said
    assert (len(api.requests), (tmp_path / "out.jsonl").read_text()) == (1, '{"k":1}\n')


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
@pytest.mark.extended_if(engine=["mysql"])
def test_the_default_cursor_says_what_it_has_looked_for(request, target, tmp_path, engine):
    db = open_database(request, engine)
    db.sql("CREATE TABLE t (id serial PRIMARY KEY, k int)")
    arguments = [db.address("t"), target.address("t"), *UPSERT, "--drain"]
    db.sql("INSERT INTO t (k) VALUES (1)")
    run_copy(tmp_path, *arguments)
    for change, read in {"INSERT INTO t (k) VALUES (2)": 1, "UPDATE t SET k = 3 WHERE k = 1": 0}.items():
        db.sql(change)
        said = run_copy(tmp_path, *arguments).said
        assert "looked only for new ids" in said and f"({read} read" in said and "nothing new" not in said
