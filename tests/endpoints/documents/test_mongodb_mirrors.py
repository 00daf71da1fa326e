# SPDX-License-Identifier: Apache-2.0
"""Whole MongoDB databases as sources, and as destinations with create=yes."""

import contextlib
import json
import sqlite3

import bson
import pytest
from change_support import drain, logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from mongodb_support import databases  # noqa: F401


def definition(collection):
    return collection.options(), {name: index | {"ns": None} for name, index in collection.index_information().items()}


def assert_rows_equal_documents(shop, mirror, *tables):
    for table in tables:
        rows = [row for (row,) in shop.sql(f"SELECT to_json(r) FROM {table} r")]
        assert sorted(map(json.dumps, mirror[table].find({}, {"_id": 0}))) == sorted(map(json.dumps, rows))


def test_a_database_is_followed_through_new_renamed_and_dropped_collections(databases):
    source = databases.source
    for name in ("a", "a_new", "b.c", "gone", "skipped", "skipped_too"):
        source[name].insert_many({"_id": n, "from": name} for n in range(3))
    source.create_collection("recent", viewOn="a")
    assert "views: recent" in databases.sync()
    source.a.update_one({"_id": 1}, {"$set": {"n": 1}})
    source["b.c"].update_one({"_id": 1}, {"$set": {"n": 2}})
    source.a.rename("a_old")
    source.a_new.rename("a")
    source.a.insert_one({})
    source.skipped_too.rename("passing")
    source.passing.rename("included")
    source.gone.drop()
    source.recent.drop()
    source.new.insert_one({})
    source.skipped.insert_one({})
    source.create_collection("empty")
    source.a.aggregate([{"$out": "result"}])
    databases.sync()
    names = {name for name in databases.mirror.list_collection_names() if not name.startswith("flexiconnect_")}
    assert names == {"a", "a_new", "a_old", "b.c", "gone", "included", "new", "empty", "result"}
    databases.client.drop_database(source)
    source.a.insert_one({"again": True})
    databases.sync()


def test_verify_finds_a_difference_that_a_new_snapshot_removes(databases):
    urls = databases.url(databases.source), databases.url(databases.mirror)
    databases.source.orders.insert_many([{"_id": "kept"}, {"_id": "damaged", "n": 1}])
    databases.source.create_collection("recent", viewOn="orders")
    plan = databases.command("mirror", *urls, "--dry-run")
    assert "orders" in plan and "views: recent" in plan and databases.mirror.list_collection_names() == []
    assert "orders" in databases.command("mirror", *urls, "--drain")
    databases.mirror.orders.update_one({"_id": "damaged"}, {"$set": {"n": "1"}})
    databases.mirror.orders.insert_one({"_id": "stray"})
    report = databases.command("verify", *urls, "--wait", "0", status=1)
    assert "damaged" in report and "stray" in report and '"kept"' not in report
    databases.command("mirror", *urls, "--drain", "--snapshot", "orders")
    databases.command("verify", *urls)


@pytest.mark.extended
def test_sqlite_is_mirrored_in_both_directions(databases, tmp_path):
    databases.source.t.insert_many([{"_id": 1}, {"_id": "1", "ref": bson.ObjectId()}])
    with contextlib.closing(sqlite3.connect(tmp_path / "in.db")) as file:
        file.executescript(
            "CREATE TABLE t (id INTEGER PRIMARY KEY, a TEXT); INSERT INTO t VALUES (1, 'a'); CREATE TABLE log (n); INSERT INTO log VALUES (1), (1)"
        )
    for urls in ((databases.url(databases.source), "sqlite:out.db"), ("sqlite:in.db", databases.url(databases.mirror))):
        databases.command("mirror", *urls, "--drain")
        databases.command("verify", *urls)
    assert list(databases.mirror.log.find({}, {"_id": 0})) == [{"n": 1}] * 2


@pytest.mark.extended
def test_other_destinations_get_only_change_events(databases, tmp_path):
    def events(exclude):
        return [
            (each["op"], each["source"]["collection"])
            for each in drain(tmp_path, databases.url(databases.source, f"changes=*&exclude={exclude}"))
        ]

    databases.source.a.insert_one({})
    assert events("none*") == [("r", "a")]
    databases.source.a.insert_one({})
    databases.source.b.insert_one({})
    assert events("a") == [("c", "b")]
    databases.source.a.delete_one({})
    assert events("none*") == [("t", "a"), ("r", "a")]


def test_options_and_indexes_are_copied_and_followed(databases):
    source, mirror = (
        databases.source.create_collection("t", collation={"locale": "en", "strength": 2}),
        databases.mirror.t,
    )
    source.insert_many([{"_id": 1, "email": "a"}, {"_id": 2, "email": "b"}])
    databases.source.command("collMod", "t", validator={"name": {"$exists": True}}, validationLevel="moderate")
    source.create_index("email", unique=True)
    source.create_index([("name", "text")], collation={"locale": "simple"})
    source.create_index("at", expireAfterSeconds=60)
    source.create_index("n", partialFilterExpression={"n": {"$gt": 1}})
    databases.sync()
    assert definition(mirror) == definition(source)
    # The first is looked up as "b", which the mirror's other document still has.
    for key, email in ((1, "c"), (2, "a"), (1, "b")):
        source.update_one({"_id": key}, {"$set": {"email": email}})
    source.drop_index("n_1")
    databases.source.command("collMod", "t", validationAction="warn")
    databases.sync()
    assert definition(mirror) == definition(source)
    mirror.delete_one({})  # as if it had expired under the former rule
    databases.source.command("collMod", "t", index={"name": "at_1", "expireAfterSeconds": 600})
    databases.sync()
    assert definition(mirror) == definition(source)


def test_only_owned_collections_are_cleared(databases, tmp_path):
    databases.source.t.insert_one({"_id": 1})
    databases.mirror.t.insert_one({"_id": "foreign"})
    databases.waits("add ?own=yes")
    databases.to += "&own=yes"
    databases.sync()
    (tmp_path / "in.jsonl").write_text('{"_id":2}\n')
    databases.command("copy", "in.jsonl", databases.url(databases.mirror, collection="t"))
    databases.source.t.drop()
    databases.waits("another flow writes it")
    databases.to += "&truncate=no"
    databases.run("--drain")
    assert databases.mirror.t.distinct("_id") == [1, 2]


def test_tables_are_followed_through_their_migrations(databases, shop):
    def sync(*statements):
        for statement in statements:
            shop.sql(statement)
        databases.run("--drain")
        assert_rows_equal_documents(shop, databases.mirror, "t", "history")

    databases.origin = shop.url("?changes=*")
    sync(
        "CREATE TABLE t (id int, region int, a text, b text, old int, PRIMARY KEY (id, region)); INSERT INTO t VALUES (1, 1, 'a', 'b', 5), (2, 1, 'c', 'd', 6)",
        "CREATE TABLE history (n int, note text); ALTER TABLE history REPLICA IDENTITY FULL; INSERT INTO history VALUES (1, NULL), (1, NULL), (1, NULL), (2, '$n')",
    )
    sync(
        "ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME x TO b; ALTER TABLE t RENAME region TO zone",
        """ALTER TABLE t DROP old, ADD old int, ADD "x.y" int; UPDATE t SET a = 'new' WHERE id = 1""",
        "DELETE FROM history WHERE ctid IN ('(0,1)', '(0,2)'); INSERT INTO history VALUES (3); UPDATE history SET n = n + 1; UPDATE history SET n = n + 1",
    )
    sync("UPDATE t SET old = 1 WHERE id = 2", "ALTER TABLE history ADD filled int DEFAULT 7")
    sync(
        "ALTER TABLE t DROP CONSTRAINT t_pkey, ADD PRIMARY KEY (id); UPDATE t SET zone = 3 WHERE id = 1",
        "TRUNCATE history; INSERT INTO history VALUES (9)",
    )
    shop.sql("ALTER TABLE t DROP b")
    databases.run("--drain")
    databases.command("verify", shop.url(), databases.url(databases.mirror))


def test_ids_of_different_types_are_different_rows(databases, shop):
    key = bson.ObjectId()
    databases.source.t.insert_many(
        {"_id": each, "n": 1} for each in (1, "1", '"1"', key, str(key), "plain", None, {"a": 1}, bson.Int64(2))
    )
    databases.to = shop.url("?apply=changes&create=yes")
    databases.run("--drain")
    databases.source.t.delete_one({"_id": 1})
    databases.source.t.update_many({}, {"$set": {"n": 2}})
    databases.run("--drain")
    ids = ('"1"', r'"\"1\""', str(key), f'"{key}"', "plain", "null", '{"a":1}', "2")
    assert dict(shop.sql("SELECT _id, document -> 'n' FROM t")) == dict.fromkeys(ids, 2)
    databases.command("verify", databases.url(databases.source), shop.url())
