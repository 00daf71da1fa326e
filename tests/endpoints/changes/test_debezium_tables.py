# SPDX-License-Identifier: Apache-2.0
"""Tables that are created from Debezium's events, MySQL's events, and the options of `events=debezium`."""

import decimal
import json

import pytest
from change_support import drain, logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from debezium_cases import COMMON, MYSQL_ROW, MYSQL_TABLE, TYPES, definition, insert
from mysql_mirror_support import MysqlDatabase, binlog_server, feed  # noqa: F401
from sql_databases import ENGINES, open_database


def relay(folder, source, target, *flags):
    run_copy(folder, source.url("?changes=*&events=debezium"), "events.jsonl", "--drain")
    return run_copy(folder, "events.jsonl", target, *flags).said


@pytest.mark.parametrize("engine", ENGINES)
def test_events_create_and_extend_tables(request, shop, tmp_path, engine):
    target = open_database(request, engine)
    url = target.address(options="apply=changes&create=yes")
    shop.sql("CREATE TABLE t (id int PRIMARY KEY, total numeric(4,1), n int); CREATE TABLE later (id int PRIMARY KEY)")
    shop.sql("CREATE TABLE keyless (d date); ALTER TABLE keyless REPLICA IDENTITY FULL")
    shop.sql("INSERT INTO t VALUES (1, 1.5, 1), (2, 2.5, 2); INSERT INTO keyless VALUES ('2026-04-03'), ('2026-04-03')")
    relay(tmp_path, shop, url, "--strict", "--silence=server-not-durable")
    shop.sql(
        "TRUNCATE later; INSERT INTO later VALUES (1); TRUNCATE later; INSERT INTO later VALUES (2); DELETE FROM t WHERE id = 2"
    )
    shop.sql("ALTER TABLE t ADD note text, ALTER total TYPE numeric(9,3), ALTER n TYPE numeric(5,2)")
    shop.sql("INSERT INTO t VALUES (3, 123456.125, 0.25, 'new')")
    relay(tmp_path, shop, url, "--strict", "--silence=server-not-durable")
    assert list(target.sql("SELECT * FROM t ORDER BY id")) == [(1, 1.5, 1, None), (3, 123456.125, 0.25, "new")]
    assert list(target.sql("SELECT * FROM later")) == [(2,)]
    assert [str(day) for (day,) in target.sql("SELECT * FROM keyless")] == ["2026-04-03"] * 2
    shop.sql("ALTER TABLE t RENAME note TO remark; INSERT INTO t (id, remark) VALUES (4, 'r')")
    assert "[column-unfilled]" in relay(tmp_path, shop, url)
    assert list(target.sql("SELECT remark FROM t WHERE id = 4")) == [("r",)]
    run_copy(tmp_path, shop.url("?changes=t&events=debezium"), "again.jsonl", "--drain")
    assert "[table-not-empty]" in run_copy(tmp_path, "again.jsonl", url).said


def test_a_created_table_takes_every_type(request, shop, tmp_path):
    target = open_database(request, "postgres")
    shop.sql(f"{TYPES}; {definition('t', COMMON)}")
    insert(shop, "t", COMMON, 0)
    relay(tmp_path, shop, target.address("renamed", "apply=changes&create=yes"))
    columns = "SELECT attname, atttypid::regtype::text FROM pg_attribute WHERE attrelid = %s::regclass AND attnum > 0"
    alike = set(shop.sql(columns, "t")) & set(target.sql(columns, "renamed"))
    assert {kind for _, kind in alike} >= {"numeric", "uuid", "bytea", "date", "timestamp with time zone", "text[]"}
    selected = ", ".join(f'"{name}"::text' for name, kind in alike if not kind.startswith("json"))
    assert set(target.sql(f"SELECT {selected} FROM renamed")) == set(shop.sql(f"SELECT {selected} FROM t"))


def test_mysql_values_pass_through_a_file(feed, tmp_path):
    source, target = feed.source, MysqlDatabase(feed.source.server)
    for database in (source, target):
        database.sql(f"{MYSQL_TABLE}; CREATE TABLE keyless (d date, p point)")
    for key in (1, 2):
        source.sql(
            f"INSERT INTO t VALUES ({key}, {MYSQL_ROW}); INSERT INTO t (id) VALUES (-{key}); UPDATE t SET id = id * 10"
        )
        source.sql("TRUNCATE keyless; INSERT INTO keyless VALUES ('0000-00-00', POINT(1, 2)), ('2026-00-00', NULL)")
        relay(tmp_path, source, target.url("?apply=changes"))
        for table in ("t", "keyless"):
            assert list(target.rows(table)) == list(source.rows(table))


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.slow
def test_mysql_events_create_a_table(request, feed, tmp_path, engine):
    target = open_database(request, engine)
    feed.source.sql(f"{MYSQL_TABLE}; INSERT INTO t VALUES (1, {MYSQL_ROW})")
    relay(tmp_path, feed.source, target.address(options="apply=changes&create=yes"))
    [(huge, span)] = target.sql("SELECT huge, span FROM t")
    assert (decimal.Decimal(huge), span) == (2**64 - 1, "-838:59:58.5")


@pytest.mark.parametrize(("mode", "value"), [("precise", "B8Y="), ("string", "19.90"), ("double", 19.9)])
def test_the_prefix_and_the_decimal_mode(shop, feed, tmp_path, mode, value):
    for source, middle in ((shop, "public"), (feed.source, feed.source.name)):
        source.sql("CREATE TABLE t (id int PRIMARY KEY, total decimal(5,2)); INSERT INTO t VALUES (1, 19.90)")
        url = source.url(f"?changes=t&events=debezium&topic_prefix=erp&decimal_mode={mode}")
        step = "--step=select origin('topic') as topic, $.payload.source.name, $.payload.after.total"
        assert json.loads(run_copy(tmp_path, url, "-", "--drain", step).stdout) == {
            "topic": f"erp.{middle}.t",
            "name": "erp",
            "total": value,
        }
        assert "requires events=debezium" in run_copy(tmp_path, url.replace("&events=debezium", ""), "-", status=1).said


@pytest.mark.slow
def test_the_prefix_of_a_collection(mongo, tmp_path):
    mongo.database["t"].insert_one({"_id": 1})
    [event] = drain(tmp_path, mongo.url("t", "events=debezium&topic_prefix=erp"))
    assert event["schema"]["name"] == f"erp.{mongo.database.name}.t.Envelope"
