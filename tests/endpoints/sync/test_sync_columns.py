# SPDX-License-Identifier: Apache-2.0
"""`--exclude-column`, `--loaded-at`, and the time of a table's last success."""

import datetime
import json
import re
import uuid

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from sync_servers import source  # noqa: F401
from syncing import csv_file, db, dwh, refusal, rows, sync  # noqa: F401


def moment(value):
    time = datetime.datetime.fromisoformat(str(value))
    return time if time.tzinfo else time.replace(tzinfo=datetime.UTC)


def test_an_exclusion_erases_the_column_and_is_dropped_only_by_force(request, db, tmp_path):
    out = open_database(request, "sqlite", "out")
    for name in ("t", "unused"):
        db.sql(f"CREATE TABLE {name} (id integer PRIMARY KEY, pin varchar(9), v integer)")
    db.sql("INSERT INTO t VALUES (1, 'secret', 2)")
    command = [tmp_path, db.address(), out.address(), "--cursor=id"]
    sync(*command, "--include=t")
    for typo in ("t.pim", "u.pin", "*.pim"):
        assert "matches no column" in refusal(*command, f"--exclude-column={typo}")
    sync(*command, "--exclude-column=*.pin")
    assert rows(out, "name", "pragma_table_info('unused')") == [("id",), ("v",)]
    assert 'excluded "pin"' in refusal(*command)
    assert rows(out) == [(1, None, 2)]
    sync(*command, "--force")
    assert rows(out) == [(1, "secret", 2)]


def test_a_grant_on_the_other_columns_is_enough(request, source, tmp_path):
    user, out = f"u{uuid.uuid4().hex[:8]}", open_database(request, "sqlite", "out")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, pin text, v int); INSERT INTO t VALUES (1, 'a', 2), (3, 'b', 4)")
    source.sql(f"CREATE USER {user} {'PASSWORD' if source.engine == 'postgres' else 'IDENTIFIED BY'} 'x'")
    source.sql(f"GRANT SELECT (id, v) ON t TO {user}")
    address = re.sub("//[^/]*@", f"//{user}:x@", source.address())
    command = [tmp_path, address, out.address(), "--exclude-column=t.pin", "--cursor=v", "--deletes"]
    assert sync(*command).table["key"] == ["id"]
    source.sql("DELETE FROM t WHERE id = 1")
    assert not sync(*command).table["full_read"]
    assert rows(out) == [(3, 4)]


@pytest.mark.parametrize("flags", [[], ["--step=set $.id = $.id"]])
@pytest.mark.parametrize("destination", ["out.csv", "out.jsonl", "out.db"])
def test_a_field_of_a_file_is_excluded_in_any_case(tmp_path, destination, flags):
    name = csv_file(tmp_path, '{"id":1,"pin":"secret"}', '{"PIN":"secret","id":2,"v":"shown"}', name="t.jsonl")
    assert "no row of t has" in refusal(tmp_path, name, destination, "--exclude-column=pim", *flags)
    sync(tmp_path, name, destination, "--exclude-column=t.pin", *flags)
    content = (tmp_path / destination).read_bytes()
    assert b"shown" in content and b"secret" not in content


@pytest.mark.parametrize("flag", ["--exclude-column=*.pin", "--mask=*.pin='x'"])
def test_a_renamed_field_of_one_file_stays_hidden(tmp_path, flag):
    for name in ("a.jsonl", "b.jsonl"):
        csv_file(tmp_path, '{"id":1,"pin":"secret"}', name=name)
    csv_file(tmp_path, '{"id":1}', name="c.jsonl")
    command = [tmp_path, "*.jsonl", "out.db", flag]
    for _ in range(2):
        sync(*command)
    csv_file(tmp_path, '{"id":1,"code":"secret"}', name="a.jsonl")
    assert 'field "pin". If it was renamed' in refusal(*command)
    assert b"secret" not in (tmp_path / "out.db").read_bytes()
    sync(*command, "--force", "--silence=not-masked")
    sync(*command)


def test_a_mask_stays_when_the_last_row_with_its_field_is_deleted(db, tmp_path):
    def command(*lines):
        return tmp_path, csv_file(tmp_path, *lines, name="t.jsonl"), db.address("t"), "--key=id", "--mask=email='x'"

    sync(*command('{"id":1,"email":"a@example.com"}', '{"id":2}'))
    assert "--force" in refusal(*command('{"id":2}'))
    assert sync(*command('{"id":2}'), "--force").counts == (0, 0, 1, 1)
    sync(*command('{"id":2}'))
    sync(*command('{"id":2,"email":"b@example.com"}'))
    assert rows(db) == [(2, "x")]


def test_a_flag_adds_to_the_exclusions_of_a_job(tmp_path):
    csv_file(tmp_path, "a,b,c", "1,2,3")
    settings = ["[actions.j]", "sync = true", 'from = ["t.csv"]', 'to = ["out.csv"]', 'exclude_columns = ["a"]']
    csv_file(tmp_path, *settings, name="flexiconnect.toml")
    sync(tmp_path, "j", "--exclude-column=b")
    assert (tmp_path / "out.csv").read_text().split() == ["c", "3"]


def test_only_written_rows_get_a_new_time(dwh):
    def times():
        selected = "CAST(loaded AS text)" if "duckdb" in dwh.engine else "loaded"
        return [moment(time) for _, time in rows(dwh, f"id, {selected}")]

    dwh.load("id,v|1,1|2,2", "--key=id")
    began = datetime.datetime.now(datetime.UTC)
    assert dwh.load("id,v|1,1|2,2", "--loaded-at=loaded").counts == (0, 2, 0, 0)
    first = times()
    assert began <= first[0] == first[1] <= datetime.datetime.now(datetime.UTC)
    assert dwh.load("id,v|1,1|2,5|3,3", "--loaded-at=loaded").counts == (1, 1, 0, 1)
    assert first[0] == times()[0] < times()[1] == times()[2]
    assert 'already has the column "v"' in dwh.refuse("id,v|1,1", "--loaded-at=v")


@pytest.mark.parametrize(
    "arguments",
    ["out.db", "out.csv", "out.xlsx", "out/?format=jsonl --partition=p=1", "out/?format=csv --keep --key=id"],
)
def test_the_time_alone_changes_no_table_or_file(tmp_path, arguments):
    command = [tmp_path, csv_file(tmp_path, "id,v", "1,a"), *arguments.split(), "--loaded-at=loaded"]
    sync(*command)
    assert sync(*command).counts == (0, 0, 0, 1)
    csv_file(tmp_path, "id,v", "1,b")
    assert sync(*command)["unchanged"] == 0


def test_the_last_success_can_be_queried(dwh):
    def last_success():
        query = "SELECT state FROM flexiconnect_syncs WHERE name = 't'"
        if dwh.engine.startswith("adbc"):
            query = "SELECT sync_state FROM flexiconnect_loads WHERE table_name = 't'"
        return max(moment(json.loads(state)["synced_at"]) for (state,) in dwh.sql(query))

    dwh.load("id,v|1,a", "--key=id")
    first = last_success()
    dwh.refuse("id,v|1,a|1,b")
    assert last_success() == first
    dwh.load("id,v|1,a")
    assert first < last_success() <= datetime.datetime.now(datetime.UTC)


@pytest.mark.parametrize("count", [2, 3_000])
def test_rows_are_updated_from_a_source_that_lacks_a_required_column(db, tmp_path, count):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, name varchar(9) NOT NULL, price integer NOT NULL)")
    db.sql("INSERT INTO t VALUES " + ", ".join(f"({n}, 'n{n}', 0)" for n in range(count + 1)))
    prices = csv_file(tmp_path, "id,price", *(f"{n},5" for n in range(count)))
    sync(tmp_path, prices, db.address(), "--keep", "--force")
    expected = [(n, f"n{n}", 5 if n < count else 0) for n in range(count + 1)]
    assert rows(db) == expected
    prices = csv_file(tmp_path, "id,price", "0,6", "-1,6")
    assert "name" in refusal(tmp_path, prices, db.address(), "--keep")
    assert rows(db) == expected


def test_a_key_that_has_outgrown_the_primary_key_is_explained(db, tmp_path):
    sync(tmp_path, csv_file(tmp_path, "id,region", "1,eu"), db.address(), "--key=id")
    regions = csv_file(tmp_path, "id,region", "1,eu", "1,us")
    assert "primary key is only (id)" in refusal(tmp_path, regions, db.address(), "--key=id,region")
    assert rows(db) == [(1, "eu")]


@pytest.mark.parametrize("flags", [[], ["--cursor=rev"]])
@pytest.mark.parametrize("key", ["id", "id, rev"])
def test_a_renamed_key_is_refused_until_it_is_renamed_in_the_table(tmp_path, request, db, key, flags):
    shop = open_database(request, "sqlite", "shop")
    shop.sql(f"CREATE TABLE t (id integer, rev integer, PRIMARY KEY ({key}))")
    shop.sql("INSERT INTO t VALUES (5, 1), (7, 2)")
    command = [tmp_path, shop.address(), db.address(), *flags]
    sync(*command)
    rename = "ALTER TABLE t RENAME COLUMN id TO t_id"
    shop.sql(rename)
    assert 'no longer have "id", which is in this table\'s primary key' in refusal(*command)
    assert rows(db) == [(5, 1), (7, 2)]
    db.sql(rename)
    shop.sql("INSERT INTO t VALUES (9, 3)")
    for counts in ((1, 0, 0), (0, 0, 0)):
        assert sync(*command).counts[:3] == counts
    assert rows(db) == rows(shop)


def test_a_type_that_postgres_cannot_convert_fails_at_once(tmp_path, request):
    shop, out = (open_database(request, "postgres") for _ in range(2))
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY); INSERT INTO t VALUES (1)")
    command = [tmp_path, shop.address(), out.address()]
    sync(*command)
    shop.sql("ALTER TABLE t ALTER id TYPE uuid USING gen_random_uuid()")
    assert "Drop the table" in refusal(*command)
    out.sql("DROP TABLE t")
    sync(*command)
    assert rows(out) == rows(shop)


def test_a_filter_must_find_its_column(tmp_path, request, db):
    out = open_database(request, "sqlite", "out")
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, removed_at integer)")
    db.sql("INSERT INTO t VALUES (1, NULL), (2, 1)")
    for address, table in ((db.address(), "t:"), (db.address("t"), "")):
        error = refusal(tmp_path, address, out.address(), f"--where={table}$.deleted_at IS NULL")
        assert 'a filter names the column "deleted_at", which the table t does not have' in error
    sync(tmp_path, db.address(), out.address(), "--where=t:$.removed_at IS NULL")
    assert rows(out) == [(1, None)]


@pytest.mark.parametrize(
    ("engine", "old", "new", "value"),
    [
        ("postgres", "date", "timestamp", "2024-01-01"),
        ("postgres", "timestamp", "timestamptz", "2024-01-01"),
        ("postgres", "integer", "boolean", "1"),
        ("sqlite", "date", "timestamp", "2024-01-01"),
        ("sqlite", "timestamp", "timestamptz", "2024-01-01"),
        ("sqlite", "datetime", "datetime", "soon"),
    ],
)
def test_a_new_type_is_drift_at_most_once(tmp_path, request, db, engine, old, new, value):
    shop = open_database(request, engine, "shop")
    for kind in (old, new):
        shop.sql("DROP TABLE IF EXISTS t")
        shop.sql(f"CREATE TABLE t (id integer PRIMARY KEY, v {kind})")
        shop.sql(f"INSERT INTO t VALUES (1, '{value}')")
        sync(tmp_path, shop.address(), db.address())
    assert sync(tmp_path, shop.address(), db.address(), "--strict").counts == (0, 0, 0, 1)


@pytest.mark.parametrize(
    ("old", "new", "value"),
    [("integer", "text", "'007'"), ("decimal(9, 2)", "text", "'1.50'"), ("real", "integer", "9007199254740993")],
)
def test_sqlite_follows_a_new_type_of_sqlite(tmp_path, request, old, new, value):
    shop, out = (open_database(request, "sqlite", name) for name in ("shop", "out"))
    for kind, stored in ((old, "1"), (new, value)):
        shop.sql("DROP TABLE IF EXISTS t")
        shop.sql(f"CREATE TABLE t (id integer PRIMARY KEY, v {kind})")
        shop.sql(f"INSERT INTO t VALUES (1, {stored})")
        sync(tmp_path, shop.address(), out.address())
        assert rows(out, "quote(v)") == rows(shop, "quote(v)")
    assert sync(tmp_path, shop.address(), out.address(), "--strict").counts == (0, 0, 0, 1)


def test_the_advice_for_a_new_zone_keeps_the_moments(tmp_path, request):
    shop, out = (open_database(request, "postgres") for _ in range(2))
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY, at timestamp)")
    shop.sql("INSERT INTO t VALUES (1, '2024-01-01 10:00'), (2, '2024-01-01 10:00')")
    command = [tmp_path, shop.address(), out.address(), "--keep"]
    sync(*command)
    shop.sql("DELETE FROM t WHERE id = 1; ALTER TABLE t ALTER at TYPE timestamptz USING at AT TIME ZONE 'UTC'")
    out.sql("SET timezone = 'Europe/Berlin'; " + refusal(*command).partition("To fix it: ")[2])
    assert sync(*command).counts == (0, 0, 0, 1)
    assert rows(out, "at = '2024-01-01 10:00Z'") == [(True,), (True,)]


def test_an_empty_table_gets_new_columns(request, dwh, tmp_path):
    origin = open_database(request, "sqlite", "in")
    origin.sql("CREATE TABLE t (id integer PRIMARY KEY, a text)")
    command = [tmp_path, origin.address("t"), dwh.address("t")]
    sync(*command)
    origin.sql("ALTER TABLE t ADD b integer")
    assert "added b" in refusal(*command, "--strict")
    assert sync(*command).table["added"] == ["b"]
    assert rows(dwh, "b") == []
    assert sync(*command, "--strict").codes == []
    origin.sql("INSERT INTO t VALUES (1, 'x', 2)")
    sync(*command, "--strict")
    assert rows(dwh, "id, a, b") == [(1, "x", 2)]


def test_an_empty_table_that_loses_its_key_is_told_to_be_dropped(request, db, tmp_path):
    origin = open_database(request, "sqlite", "in")
    origin.sql("CREATE TABLE t (code integer PRIMARY KEY, a text)")
    command = [tmp_path, origin.address("t"), db.address("t")]
    sync(*command)
    origin.sql("DROP TABLE t")
    origin.sql("CREATE TABLE t (id integer PRIMARY KEY, a text)")
    assert "drop the table, and the next run creates it with the new key" in refusal(*command)
    db.sql("DROP TABLE t")
    assert sync(*command).table["key"] == ["id"]
