# SPDX-License-Identifier: Apache-2.0
"""`events=debezium`. services_debezium.py compares it with Debezium itself."""

import contextlib
import json
import sqlite3

import pytest
from change_support import drain, logical_server, mongo, pair, shop  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from debezium_cases import COMMON, DOCUMENT, HARD, LARGE, TYPES, apply, definition, insert, large_definition, raw
from kafka_system import kafka  # noqa: F401

TOMBSTONE = {"$message": {"text": ""}}


def test_every_value_passes_through_a_file(pair, tmp_path):
    large = LARGE | {"numeric": "1" * 9000, "float8[]": LARGE["int[]"]}
    pair.tables = "t,hard,large,keyless"
    pair.both(f"{TYPES}; {definition('t', COMMON)}; {definition('hard', HARD)}; {large_definition(large)}")
    pair.both(
        "CREATE TABLE keyless (j jsonb, b bytea); ALTER TABLE keyless REPLICA IDENTITY FULL; ALTER TABLE hard REPLICA IDENTITY FULL"
    )
    pair.source.sql(
        "INSERT INTO large VALUES %s; INSERT INTO keyless VALUES (NULL, 'a'), ('null', 'a')", (1, *large.values())
    )
    for first_id in (0, 10):
        insert(pair.source, "t", COMMON, first_id)
        insert(pair.source, "hard", HARD, first_id)
        pair.source.sql("UPDATE large SET n = %s; UPDATE keyless SET b = b || 'b' WHERE j = 'null'", first_id)
        pair.source.sql("UPDATE t SET id = id + 0.1 WHERE id < 1; UPDATE hard SET float8 = -float8")
        run_copy(tmp_path, pair.source.url(f"?changes={pair.tables}&events=debezium"), "events.jsonl", "--drain")
        run_copy(tmp_path, "events.jsonl", pair.to)
        assert pair.rows(pair.mirror) == pair.rows(pair.source)


def test_each_table_has_a_kafka_topic_with_its_tombstones(shop, kafka, tmp_path):
    shop.sql('CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE "b é" (id int PRIMARY KEY)')
    topics = [f"{shop.name}.public.{name}" for name in ("a", "b__")]
    for topic in topics:
        kafka.create(topic)
    for change in ("INSERT INTO {} VALUES (1)", "DELETE FROM {}"):
        shop.sql(";".join(change.format(table) for table in ("a", '"b é"')))
        run_copy(
            tmp_path, shop.url("?changes=*&events=debezium"), kafka.destination("{{ origin('topic') }}"), "--drain"
        )
    for topic in topics:
        records = kafka.read(topic)
        assert [record.body and json.loads(record.body)["payload"]["op"] for record in records] == ["r", "d", None]
        [key] = {record.key for record in records}
        assert json.loads(key)["payload"] == {"id": 1}


def test_no_checkpoint_falls_between_a_delete_and_its_tombstone(shop, tmp_path):
    shop.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
    url = shop.url("?changes=t&events=debezium")
    drain(tmp_path, url)
    shop.sql("DELETE FROM t")
    for key in (1, 2):
        delete, tombstone = drain(tmp_path, url, "--limit", 1)
        assert (delete["payload"]["before"], tombstone) == ({"id": key}, TOMBSTONE)


def test_without_a_schema_only_ambiguous_values_are_refused(shop, tmp_path):
    ambiguous = [
        ("jsonb", '{"a": 1}'),
        ("jsonb", "null"),
        ("bytea", "AP8="),
        ("bytea", "00"),
        ("bytea[]", ["AP8="]),
        ("interval", 1000000),
    ]
    ambiguous += [("interval[]", [1]), ("time", 120000), ("date", 200101), ("numeric(9,2)", "1234")]
    clear = [
        ("jsonb", {"a": 1}),
        ("jsonb", "text"),
        ("bytea", "\\x00"),
        ("bytea", ""),
        ("interval", "PT1S"),
        ("interval", 0),
        ("time", "12:00"),
    ]
    clear += [
        ("date", "2020-01-01"),
        ("numeric(9,2)", "12.34"),
        ("numeric(9,2)", 1234),
        ("numeric(6)", "1234"),
        ("numeric", "1234"),
        ("text", "AP8="),
    ]
    clear += [("hstore", '{"a":"1"}'), ("hstore", "a=>1")]
    cases = ambiguous + clear
    shop.sql(f"{TYPES}; {definition('t', dict(cases))}")
    source = {"version": "3.7.1.Final", "connector": "postgresql", "table": "t"}
    records = [
        (json.dumps({"id": n}), json.dumps({"op": "c", "after": {name: value}, "source": source}))
        for n, (name, value) in enumerate(cases)
    ]

    def refused(option, status, count=None):
        (tmp_path / option).mkdir()
        said = apply(tmp_path / option, records[:count], shop.url(f"?apply=changes&events={option}"), status)
        assert status == 0 or ("is ambiguous" in said and "schemas.enable" in said)
        stored = shop.sql("SELECT id FROM t")
        return [case for n, case in enumerate(cases) if (n,) not in stored]

    assert refused("auto", 1) == ambiguous
    assert refused("debezium", 1) == ambiguous[2:]
    assert shop.sql("SELECT jsonb::text FROM t WHERE id < 2 ORDER BY id") == [('{"a": 1}',), ("null",)]
    assert refused("plain", 0, len(ambiguous)) == []


def test_values_that_a_schema_leaves_open_are_refused(shop, tmp_path):
    shop.sql(definition("t", ["bytea", "varbit"]))
    fields = [{"field": "id", "type": "int32"}, {"field": "bytea", "type": "string"}]
    fields += [{"field": "varbit", "type": "bytes", "name": "io.debezium.data.Bits", "parameters": {"length": "12"}}]
    schema = {"type": "struct", "fields": [{"field": "after", "type": "struct", "fields": fields}]}
    records = [
        ('{"id":1}', json.dumps({"schema": schema, "payload": {"op": "c", "after": {name: "Ag=="}}}))
        for name in ("bytea", "varbit")
    ]
    said = apply(tmp_path, records, shop.url("/t?apply=changes"), 1)
    assert "binary.handling.mode" in said and "leading zeros" in said


def test_a_misplaced_option_says_where_it_belongs(shop, kafka, tmp_path):
    for url in ("file:out.jsonl", kafka.destination("t"), shop.url("/t")):
        assert "on the change source" in run_copy(tmp_path, "-", f"{url}?events=debezium", status=1).said


def test_sqlite_converts_by_the_schema_and_refuses_without_it(shop, tmp_path):
    shop.sql(
        "CREATE TABLE t (id int PRIMARY KEY, b bytea, n numeric(4,2), d date); INSERT INTO t VALUES (1, 'a', 1.5, '2026-01-02')"
    )
    [event] = drain(tmp_path, shop.url("?changes=t&events=debezium"))
    with contextlib.closing(sqlite3.connect(tmp_path / "mirror.db")) as mirror:
        mirror.execute("CREATE TABLE t (id INTEGER PRIMARY KEY, b BLOB, n DECIMAL(4,2), d DATE)")
        records = [('{"id":1}', json.dumps(value)) for value in (event, event["payload"])]
        assert "is ambiguous" in apply(tmp_path, records, "sqlite:mirror.db?apply=changes&events=debezium", 1)
        assert mirror.execute("SELECT * FROM t").fetchall() == [(1, b"a", 1.5, "2026-01-02")]


@pytest.mark.extended
def test_documents_pass_through_a_file(mongo, tmp_path):
    source, url = mongo.database["original"], mongo.url("original", "events=debezium")
    source.insert_many([DOCUMENT, {"_id": "1"}, {"_id": 1}])
    run_copy(tmp_path, url, "events.jsonl", "--drain")
    source.update_one({"_id": 1}, {"$set": {"n": 1}})
    source.delete_one({"_id": "1"})
    run_copy(tmp_path, url, "events.jsonl", "--drain")
    assert json.loads((tmp_path / "events.jsonl").read_text().splitlines()[-1]) == TOMBSTONE
    run_copy(tmp_path, "events.jsonl", mongo.url("mirror", "apply=changes&events=debezium"))
    assert raw(mongo.database["mirror"]) == raw(source)
