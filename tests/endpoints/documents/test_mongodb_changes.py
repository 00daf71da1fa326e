# SPDX-License-Identifier: Apache-2.0
"""A MongoDB collection as a source of change events, and as a destination of documents and changes."""

import contextlib
import datetime
import decimal
import json
import re
import sqlite3
import uuid

import bson
import pytest
from bson.raw_bson import RawBSONDocument
from change_support import brief, drain, logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, run_copy
from waiting import eventually


def raw(mongo, name):
    options = bson.CodecOptions(document_class=RawBSONDocument)
    return [document.raw for document in mongo.database.get_collection(name, options).find().sort("_id")]


def needs_version(mongo, major):
    if mongo.client.server_info()["versionArray"][0] < major:
        pytest.skip(f"it needs MongoDB {major}")


def test_a_snapshot_is_followed_by_every_change(mongo, tmp_path):
    orders, url = mongo.database["orders"], mongo.url("orders")
    orders.insert_many([{"_id": "b"}, {"_id": 1, "n": 1}, {"_id": {"x": 1}}])
    assert [event["key"] for event in drain(tmp_path, url, "--limit", 1)] == [{"_id": 1}]
    assert brief(drain(tmp_path, url)) == [("r", None, {"_id": "b"}), ("r", None, {"_id": {"x": 1}})]
    orders.insert_one({"_id": 2})
    orders.replace_one({"_id": 2}, {"n": 2})
    orders.delete_one({"_id": "b"})
    orders.drop()
    orders.insert_one({"_id": 3})
    assert brief(drain(tmp_path, url)) == [
        ("c", None, {"_id": 2}),
        ("u", None, {"_id": 2, "n": 2}),
        ("d", {"_id": "b"}, None),
        ("t", None, None),
        ("c", None, {"_id": 3}),
    ]
    mongo.database["replacement"].insert_one({"_id": 4})
    mongo.database["replacement"].rename("orders", dropTarget=True)
    assert brief(drain(tmp_path, url))[-2:] == [("t", None, None), ("r", None, {"_id": 4})]
    assert drain(tmp_path, url) == []


def test_an_update_says_when_its_document_was_looked_up(mongo, tmp_path):
    counters, url = mongo.database["counters"], mongo.url("counters")
    counters.insert_many([{"_id": 1, "n": 0}, {"_id": 2, "n": 0}])
    drain(tmp_path, url)
    for key in (1, 1, 2):
        counters.update_one({"_id": key}, {"$inc": {"n": 1}})
    counters.delete_one({"_id": 2})
    events = drain(tmp_path, url)[:3]
    assert [event["after"] for event in events] == [{"_id": 1, "n": 2}, {"_id": 1, "n": 2}, None]
    assert [(event["updateDescription"]["updatedFields"], event["source"]["lookup"]) for event in events] == [
        ({"n": n}, True) for n in (1, 2, 1)
    ]
    needs_version(mongo, 7)
    mongo.database.command("collMod", "counters", changeStreamPreAndPostImages={"enabled": True})
    for _ in range(2):
        counters.update_one({"_id": 1}, {"$inc": {"n": 1}})
    assert brief(drain(tmp_path, url)) == [("u", {"_id": 1, "n": n}, {"_id": 1, "n": n + 1}) for n in (2, 3)]


@pytest.mark.parametrize("images", [False, True])
def test_an_event_may_exceed_16_megabytes(mongo, tmp_path, images):
    name = f"large-{images}"
    needs_version(mongo, 7 if images else 4)
    large = mongo.database.create_collection(
        name, **({"changeStreamPreAndPostImages": {"enabled": True}} if images else {})
    )
    large.insert_one({"_id": 1, "text": "a" * 9_000_000})
    copy = (mongo.url(name), mongo.url(f"{name}-mirror", "apply=changes"), "--drain")
    run_copy(tmp_path, *copy)
    large.update_one({"_id": 1}, {"$set": {"text": "b" * 9_000_000}})
    large.insert_one({"_id": 2})
    run_copy(tmp_path, *copy)
    assert raw(mongo, f"{name}-mirror") == raw(mongo, name)


def test_a_mirror_keeps_every_type(mongo, tmp_path):
    values = {
        "small long": bson.Int64(5),
        "long": 2**62,
        "doubles": [1.0, 0.1, -0.0, 1e300, 1.2345678901234568e20, 5e-324, float("inf")],
        "decimal": bson.Decimal128("19.90"),
        "dates": [datetime.datetime(2026, 4, 3, 17, 30, 0, 5000), datetime.datetime(1950, 1, 1)],
        "binary": [b"\0\xff", bson.Binary(uuid.uuid4().bytes, 4)],
        "text": 'a\0"ü😀',
        "regex": re.compile("a b", re.I),
        "others": [bson.Timestamp(1, 2), bson.MinKey(), bson.Code("f ( )"), None, True, {}, []],
        "like wrappers": {"a": {"type": 1, "regex": "x"}},
    }
    mongo.database["types"].insert_one(values)
    run_copy(tmp_path, mongo.url("types"), mongo.url("types-mirror", "apply=changes"), "--drain")
    assert raw(mongo, "types-mirror") == raw(mongo, "types")


def test_a_field_that_is_named_like_a_wrapper_is_not_changed_silently(mongo, tmp_path):
    needs_version(mongo, 5)
    mongo.database["literal"].insert_one(RawBSONDocument(bson.encode({"_id": 1, "a": {"$numberLong": "7"}})))
    assert (
        "cannot express"
        in run_copy(
            tmp_path, mongo.url("literal"), mongo.url("literal-mirror", "apply=changes"), "--drain", status=1
        ).said
    )


def test_the_position_of_a_quiet_collection_advances(mongo, tmp_path):
    def position():
        drain(tmp_path, mongo.url("quiet"))
        [file] = tmp_path.glob("**/flexiconnect.db")
        with contextlib.closing(sqlite3.connect(file)) as database:
            return json.loads(database.execute("SELECT checkpoint FROM journal_sources").fetchone()[0])["resume_token"]

    mongo.create("quiet")
    before = position()
    mongo.database["busy"].insert_one({})
    assert position() != before


def test_documents_are_stored_once_with_their_digits(mongo, tmp_path):
    file, people = tmp_path / "in.jsonl", mongo.database["people"]
    first = (
        '{"name":"Ada","_id":{"$oid":"5f1d7f3e9b1e8a3c4d5e6f70"},"n":[1,19.9,12345678901234567890.12,{"$regex":"a"}]}\n'
    )
    file.write_text(
        first
        + '{"name":"Grace"}\n[1]\n'
        + first
        + first.replace("Ada", "Other")
        + '{"bad":{"$oid":"x"}}\n{"name":"Last"}\n'
    )
    said = run_copy(tmp_path, file, mongo.url("people"), status=1).said
    assert "3 failed" in said and "?payload=" in said and "?upsert=yes" in said
    run_copy(tmp_path, file, mongo.url("people"), "--restart", status=1)
    assert [document["name"] for document in people.find().sort("$natural")] == ["Ada", "Grace", "Last"]
    assert people.find_one({"name": "Ada"})["n"] == [
        1,
        19.9,
        bson.Decimal128("12345678901234567890.12"),
        {"$regex": "a"},
    ]
    file.write_text('{"sku":"a","price":1.10}\n{"sku":"a","price":2.50}\n{"sku":{"$ne":1}}\n')
    run_copy(tmp_path, file, mongo.url("prices", "key=sku&upsert=yes&fractions=decimal"), status=1)
    assert list(mongo.database["prices"].find()) == [{"_id": "a", "sku": "a", "price": bson.Decimal128("2.50")}]


def test_invalid_extended_json_is_not_stored_as_another_value(mongo, tmp_path):
    invalid = [
        {"$numberDecimal": "19,90"},
        {"$numberDecimal": "1" * 40},
        {"$numberDouble": "19,90"},
        {"$numberDouble": "abc"},
        {"$numberLong": "1,5"},
    ]
    invalid += [{"$oid": "z" * 24}, {"$date": "2026-02-30T00:00:00Z"}, {"$date": "2026-01-01T00:00:00"}]
    when = datetime.datetime(2026, 1, 1, 0, 0, 0, 123000)
    valid = [
        ({"$date": text}, when)
        for text in ("2026-01-01T02:00:00.123+02:00", "2026-01-01T02:00:00.123+0200", "2026-01-01T00:00:00.123456Z")
    ]
    valid += [
        ({"$date": "1969-12-31T23:59:59.5Z"}, datetime.datetime(1969, 12, 31, 23, 59, 59, 500000)),
        ({"$date": "9999-01-01T10:30Z"}, datetime.datetime(9999, 1, 1, 10, 30)),
    ]
    valid += [({"$numberDouble": "-Infinity"}, float("-inf")), ({"$numberDecimal": "19.90"}, bson.Decimal128("19.90"))]
    append_lines(
        tmp_path / "in.jsonl", [json.dumps({"v": value}).encode() for value in invalid + [value for value, _ in valid]]
    )
    assert f"{len(invalid)} failed" in run_copy(tmp_path, "in.jsonl", mongo.url("values"), status=1).said
    assert [document["v"] for document in mongo.database["values"].find().sort("$natural")] == [
        stored for _, stored in valid
    ]


def test_a_time_series_is_refused_as_a_destination(mongo, tmp_path):
    needs_version(mongo, 5)
    mongo.database.create_collection("series", timeseries={"timeField": "t"})
    append_lines(tmp_path / "in.jsonl", [b'{"t":{"$date":"2026-01-01T00:00:00Z"}}'])
    with copying(tmp_path, f"file://{tmp_path}/in.jsonl", mongo.url("series")) as copy:
        eventually(lambda: "has no unique _id to prevent duplicates" in copy.said(), "it says why the message waits")
    assert mongo.database["series"].count_documents({}) == 0


@pytest.mark.parametrize("limit", [1, 3])
def test_a_resumed_snapshot_includes_the_highest_id(mongo, tmp_path, limit):
    mongo.database[f"edges{limit}"].insert_many([{"_id": key, "n": n} for n, key in enumerate([1, 2, bson.MaxKey()])])
    for flags in (["--limit", limit], []):
        run_copy(tmp_path, mongo.url(f"edges{limit}", "follow=no"), "out", "--shape", "payload -> '$.after.n'", *flags)
    assert (tmp_path / "out").read_text().split() == ["0", "1", "2"]


def test_a_copy_of_a_missing_collection_ends(mongo, tmp_path):
    assert "there is no such collection" in run_copy(tmp_path, mongo.url("missing", "follow=no"), "-", status=1).said


def test_documents_become_rows(mongo, shop, tmp_path):
    shop.sql(
        "CREATE TABLE items (id text PRIMARY KEY, at timestamptz, price numeric, n bigint, data bytea, tags text[], whole jsonb)"
    )
    items, born = mongo.database["items"], datetime.datetime(1950, 1, 1, 0, 0, 0, 5000, datetime.UTC)
    key = items.insert_one(
        {"at": born, "price": bson.Decimal128("19.90"), "n": bson.Int64(5), "data": b"\xff", "tags": ["a"], "extra": 1}
    ).inserted_id
    copy = (mongo.url("items"), shop.url("?apply=changes&document=whole"), "--drain")
    run_copy(tmp_path, *copy)
    assert shop.sql("SELECT id, at, price, n, data::text, tags, whole -> 'extra' FROM items") == [
        (str(key), born, decimal.Decimal("19.90"), 5, "\\xff", ["a"], 1)
    ]
    items.update_one({}, {"$unset": {"price": 1}, "$set": {"n": 2.0}})
    run_copy(tmp_path, *copy)
    assert shop.sql("SELECT price, n FROM items") == [(None, 2)]


def test_the_elements_of_arrays_are_converted(mongo, shop, tmp_path):
    shop.sql(
        "CREATE TABLE lists (_id int PRIMARY KEY, ids text[], times timestamptz[], numbers bigint[], objects jsonb[])"
    )
    key, text, times = (
        bson.ObjectId(),
        '"}, ] \\',
        [datetime.datetime(year, 1, 1, tzinfo=datetime.UTC) for year in (1950, 2026)],
    )
    mongo.database["lists"].insert_one(
        {"_id": 1, "ids": [text, key, None], "times": times, "numbers": [[bson.Int64(5)], [2.0]], "objects": [key]}
    )
    run_copy(tmp_path, mongo.url("lists"), shop.url("?apply=changes"), "--drain")
    assert shop.sql("SELECT * FROM lists") == [(1, [text, str(key), None], times, [[5], [2]], [{"$oid": str(key)}])]


def test_a_changed_key_does_not_double_the_documents(mongo, shop, tmp_path):
    shop.sql("CREATE TABLE keyed (id int PRIMARY KEY, region int NOT NULL); INSERT INTO keyed VALUES (1, 1)")
    with copying(tmp_path, shop.url("?changes=keyed"), mongo.url("", "apply=changes")) as copy:
        eventually(
            lambda: list(mongo.database["keyed"].find()) == [{"_id": 1, "id": 1, "region": 1}], "the row has come"
        )
        shop.sql("ALTER TABLE keyed DROP CONSTRAINT keyed_pkey, ADD PRIMARY KEY (id, region); UPDATE keyed SET id = id")
        eventually(lambda: "has changed from (id) to (id,region)" in copy.said(), "it says why it waits")
    assert mongo.database["keyed"].count_documents({}) == 1


def test_changes_that_an_election_may_have_rolled_back_are_written_again(mongo, make_gate, tmp_path):
    gate, commands = make_gate(mongo.server.address), []

    def elect_before_the_last_command(chunk):
        if b"writeConcern" in chunk:
            commands.append(chunk)
            if len(commands) == 3:  # the upsert, the delete without the majority, and the wait for it
                mongo.client.admin.command("replSetStepDown", 1, force=True, secondaryCatchUpPeriodSecs=0)
                eventually(lambda: mongo.client.admin.command("isMaster")["ismaster"], "it is the primary again")
        return chunk

    needs_version(mongo, 5)
    gate.filter(lambda: elect_before_the_last_command)
    mongo.database["elected"].insert_one({"_id": 2})
    (tmp_path / "in.jsonl").write_text('{"op":"c","key":{"id":1},"after":{"id":1}}\n{"op":"d","key":{"id":2}}\n')
    url = mongo.url("elected", "apply=changes&directConnection=true&w=0&journal=false").replace(
        f":{mongo.server.address[1]}/", f":{gate.port}/"
    )
    assert "an election may have rolled back" in run_copy(tmp_path, "in.jsonl", url).said
    assert len(commands) == 7  # after an unknown outcome the batch shrinks, so each change has its own wait
    assert b"majority" in commands[-1] and b"\x08j\x00\x01" in commands[-1]
    assert list(mongo.database["elected"].find()) == [{"_id": 1, "id": 1}]


@pytest.mark.parametrize("option", ["apply=changes", "upsert=yes"])
def test_a_command_that_outlives_its_process_does_not_overwrite_later_writes(option, mongo, tmp_path):
    def put(*documents):
        events = [{"op": "u", "key": {"_id": each["_id"]}, "after": each} for each in documents]
        append_lines(
            tmp_path / "in.jsonl",
            [json.dumps(each).encode() for each in (events if option == "apply=changes" else documents)],
        )

    def running():
        return list(
            mongo.client.admin.aggregate(
                [{"$currentOp": {}}, {"$match": {"appName": "flexiconnect", "op": "update", "ns": items.full_name}}]
            )
        )

    items = mongo.database[f"outlived-{option}"]
    items.insert_one({"_id": 1})
    urls = ("in.jsonl", mongo.url(items.name, option))
    with mongo.client.start_session() as session:
        session.start_transaction()
        items.update_one({"_id": 1}, {"$set": {"locked": True}}, session=session)
        put({"_id": 1, "n": 1}, {"_id": 2, "n": 1})
        with copying(tmp_path, *urls):
            eventually(running, "the command waits for the transaction")
        put({"_id": 2, "n": 2})
        with copying(tmp_path, *urls) as copy:
            eventually(lambda: "an earlier write is still running" in copy.said() or len(running()) > 1, "it has tried")
            assert len(running()) == 1
            session.abort_transaction()
            copy.finish()
    assert list(items.find().sort("_id")) == [{"_id": 1, "n": 1}, {"_id": 2, "n": 2}]


def test_a_wrong_address_or_login_is_explained(mongo, tmp_path):
    assert "names no collection" in run_copy(tmp_path, mongo.url(""), "-", status=1).said
    assert "did you mean follow" in run_copy(tmp_path, mongo.url("a", "folow=no"), "-", status=1).said
    assert "no such collection" in run_copy(tmp_path, mongo.url("nothing", "follow=no"), "-", "--drain", status=1).said
    with copying(tmp_path, mongo.url("a").partition("?")[0], "-") as copy:
        eventually(lambda: "authSource=admin" in copy.said(), "it names the option")
        assert ":password@" not in copy.said()


@pytest.mark.parametrize("option", ["apply=changes", "upsert=yes"])
def test_a_replay_that_may_overwrite_is_warned_of(option, mongo, tmp_path):
    (tmp_path / "in.jsonl").write_text('{"op":"c","key":{"id":1},"after":{"id":1}}\n[]\n')
    arguments = tmp_path, "in.jsonl", mongo.url("replayed", option)
    assert "overwrites later changes" not in run_copy(*arguments, status=1).said
    assert "overwrites later changes" in run_copy(*arguments, "--retry-failed", status=1).said
