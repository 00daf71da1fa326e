# SPDX-License-Identifier: Apache-2.0
"""Into PostgreSQL, `sync` stages none of the rows that the table already has."""

import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from distant_server import DistantServer, once_at
from syncing import csv_file, db, refusal, rows, sync, syncing  # noqa: F401
from waiting import eventually

pytestmark = pytest.mark.parametrize("db", ["postgres"], indirect=True)


def test_only_the_changed_rows_are_staged(db, tmp_path):
    db.sql("""
        CREATE TYPE mood AS ENUM ('calm');
        CREATE TABLE a AS SELECT n::text AS name, n AS id, (n - 9) * 10.0 ^ (n - 12) AS total, n / 7.0::float AS share,
            'calm'::mood, nullif(n > 3, true) AS flag, now() AS at, now()::date AS day, md5(n::text)::uuid AS code,
            '{"a": [1, "x"]}'::jsonb AS doc, 'ab'::bytea AS data FROM generate_series(1, 20) n;
        CREATE TABLE t (LIKE a, PRIMARY KEY (id, name))""")
    sync(tmp_path, db.address("a"), db.address("t"))
    db.sql("""
        UPDATE a SET total = total * 1.0 WHERE id = 1; UPDATE a SET id = 0 WHERE id = 2;
        UPDATE t SET flag = true WHERE id = 3;
        CREATE TABLE seen (id int);
        CREATE FUNCTION look() RETURNS trigger LANGUAGE plpgsql AS
            'BEGIN INSERT INTO seen SELECT id FROM flexiconnect_staged_0; RETURN NULL; END';
        CREATE TRIGGER look AFTER UPDATE ON t EXECUTE FUNCTION look()""")
    assert sync(tmp_path, db.address("a"), db.address("t")).counts == (1, 2, 1, 17)
    assert rows(db, "t::text") == rows(db, "a::text", "a")
    assert rows(db, table="seen") == [(0,), (1,), (3,)]


def test_the_key_of_an_unchanged_row_repeats_only_in_an_equal_row(db, tmp_path):
    sync(tmp_path, csv_file(tmp_path, "id,n", "1,1"), db.address("t"), "--key=id")
    assert "repeats the key" in refusal(tmp_path, csv_file(tmp_path, "id,n", "1,1", "1,2"), db.address("t"))
    assert sync(tmp_path, csv_file(tmp_path, "id,n", "1,1", "1,1"), db.address("t")).counts == (0, 0, 0, 1)


def test_a_field_of_a_later_row_is_compared_in_all_rows(db, tmp_path):
    db.sql("CREATE TABLE t (id int PRIMARY KEY, n int); INSERT INTO t VALUES (1, 1), (2, 2)")
    sync(tmp_path, csv_file(tmp_path, '{"id":1}', '{"id":2,"n":2}', name="t.jsonl"), db.address("t"))
    assert rows(db) == [(1, None), (2, 2)]


@pytest.mark.parametrize("count", [2, 100_000])
@pytest.mark.extended_unless(count=[2])
def test_a_row_that_is_edited_during_the_run_is_repaired(db, tmp_path, count):
    path = csv_file(tmp_path, "id,n", *(f"{n},{n}" for n in range(1, count + 1)))
    sync(tmp_path, path, db.address("t"), "--key=id")
    csv_file(tmp_path, "id,n", *(f"{n},{n}" for n in range(1, count + 2)))  # only a run that writes takes the lock
    with db.connect() as connection, connection.cursor() as editor:
        editor.execute("BEGIN; UPDATE t SET n = 0 WHERE id = 1")
        with syncing(tmp_path, path, db.address("t")) as process:
            eventually(
                lambda: db.sql("SELECT 1 FROM pg_locks WHERE relation = 't'::regclass AND NOT granted"), "it waits"
            )
            editor.execute("COMMIT")
            assert json.loads(process.communicate(timeout=60)[0])["updated"] == 1
    assert rows(db) == [(n, n) for n in range(1, count + 2)]


def test_a_column_that_begins_with_null_does_not_end_the_scan_early(db, tmp_path):
    db.sql("""
        CREATE TYPE mood AS ENUM ('calm');
        CREATE TABLE a (id int PRIMARY KEY, note varchar(9), mood mood);
        INSERT INTO a SELECT generate_series(1, 9); INSERT INTO a VALUES (10, 'x', 'calm')""")
    sync(tmp_path, db.address("a"), db.address("t"))
    with DistantServer(db.address()) as proxy:
        proxy.on_request = once_at(b"to_regtype", lambda: None)
        assert sync(tmp_path, db.address("a"), proxy.route(db.address("t"))).counts == (0, 0, 0, 10)
        assert not proxy.on_request.seen


def test_a_table_in_another_order_than_its_source(db, tmp_path):
    db.sql("""
        CREATE TABLE a AS SELECT id, nullif(repeat('x', mod(id, 2) * 9000), '') AS note FROM generate_series(1, 2000) id;
        INSERT INTO a SELECT generate_series(2001, 14000);
        CREATE TABLE t (LIKE a, PRIMARY KEY (id)); INSERT INTO t SELECT * FROM a ORDER BY id DESC;
        UPDATE a SET note = 'new' WHERE mod(id, 1000) = 0; UPDATE a SET id = -id WHERE mod(id, 1000) IN (1, 2)""")
    assert sync(tmp_path, db.address("a"), db.address("t"), "--force").counts == (28, 14, 28, 13958)
    assert rows(db, "id, md5(note)") == rows(db, "id, md5(note)", "a")
