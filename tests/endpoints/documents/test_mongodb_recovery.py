# SPDX-License-Identifier: Apache-2.0
"""MongoDB mirrors after restores, refusals and kills."""

import contextlib
import json
import pathlib
import random
import re
import shutil

import pymongo
import pytest
from change_support import logical_server, mongo, remedy, shop  # noqa: F401, I001  first: it extends the import path
from copying import execute_sql
from mongodb_support import databases  # noqa: F401
from waiting import eventually


def test_a_restored_mirror_does_not_keep_its_gap(databases):
    databases.use_one_collection()
    databases.source.t.insert_one({})
    databases.sync()
    backup = {name: list(databases.mirror[name].find()) for name in databases.mirror.list_collection_names()}
    databases.source.t.insert_one({})
    databases.sync()
    for name, documents in backup.items():
        databases.mirror[name].drop()
        databases.mirror[name].insert_many(documents)
    databases.source.t.insert_one({})
    name, arguments = re.fullmatch(
        r"db\.(\w+)\.updateOne\((.*)\)", remedy(databases.waits("the mirror has lost changes"))
    ).groups()
    query, update, options = json.loads(f"[{arguments}]")
    databases.mirror[name].update_one(query, update, **options)
    databases.run("--drain")
    databases.client.drop_database(databases.mirror)
    databases.sync("--restart")


@pytest.mark.parametrize("read_from", ["snapshot", "stream"])
def test_a_restored_source_stops(mongo, databases, tmp_path, read_from):
    def copy_files(source, target):
        mongo.kill()
        shutil.rmtree(target, ignore_errors=True)
        shutil.copytree(source, target, ignore=shutil.ignore_patterns("*Preplog*"))
        mongo.start()

    data = pathlib.Path(mongo.server.made["folder"]) / "data"
    databases.use_one_collection()
    databases.to = "events.jsonl"
    databases.source.t.insert_one({})
    copy_files(data, tmp_path / "backup")
    if read_from == "stream":
        databases.run("--drain")
    databases.source.t.insert_one({"lost": True})
    databases.source.other.insert_one({})  # the resume token is then no event's
    databases.run("--drain")
    copy_files(tmp_path / "backup", data)
    shutil.rmtree(tmp_path / "backup")
    for _ in range(2):
        assert "it was restored or replaced" in databases.run("--drain", status=1)
        databases.source.t.insert_one({})
    databases.run("--drain", "--restart")


def test_a_collection_that_is_renamed_in_the_mirror_is_not_started_again(databases):
    databases.source.t.insert_one({})
    databases.sync()
    databases.mirror.t.rename("moved")
    databases.source.t.insert_one({})
    databases.waits("was dropped or renamed in the mirror")
    databases.mirror.moved.rename("t")
    databases.sync()


def test_a_collection_that_is_restored_alone_causes_one_warning(databases):
    databases.source.t.insert_one({})
    databases.sync()
    databases.mirror.t.aggregate([{"$out": "backup"}])
    for is_restored in (False, True, False):
        if is_restored:
            databases.mirror.backup.rename("t", dropTarget=True)
        databases.source.t.insert_one({})
        assert ("may lack earlier changes" in databases.run("--drain")) == is_restored


def test_the_stored_formats_of_a_mirror(mongo, databases, tmp_path):
    databases.source.t.insert_one({})
    databases.sync()
    cursor, owner, table = (
        databases.mirror[f"flexiconnect_{name}"].find_one() for name in ("cursors", "tables", "definitions")
    )
    # The copy's own number.
    flow = f"copy {int(owner['owner'].split()[1])} of t in 127.0.0.1:{mongo.server.address[1]}/{databases.source.name}"
    assert list(cursor) == ["_id", "accepted_until", "last_offset"]
    assert owner == {"_id": "t", "owner": flow}
    assert json.loads(table.pop("definition"))["document"] == "document"
    assert table == {
        "_id": {"collection": "t", "flow": flow},
        "writer": cursor["_id"],
        "id_names": [],
        "steps_done": 0,
        "needs_indexes": False,
    }
    [listed] = databases.mirror.list_collections(filter={"name": "t"})
    identity = listed["info"]["uuid"]
    # A UUID or a Binary, by pymongo's version.
    member = f'"$uuid:t":"{getattr(identity, "bytes", identity).hex()}"'.encode()
    assert any(member in progress for (progress,) in execute_sql(tmp_path, "SELECT progress FROM journal_cursors"))


def test_later_changes_do_not_overtake_a_refused_one(databases):
    databases.use_one_collection()
    databases.mirror.create_collection("t", validator={"n": {"$lt": 5}}).create_index("n", unique=True)
    databases.source.t.insert_many({"_id": key, "n": n} for key, n in enumerate([1, 1, 9, 2]))
    databases.waits("until you drop that index")
    databases.mirror.t.drop_index("n_1")
    databases.waits("until you relax its validator")
    assert databases.mirror.t.distinct("_id") == [0, 1]
    databases.mirror.command("collMod", "t", validator={})
    databases.sync()


def test_a_change_that_cannot_be_stored_waits(databases, shop):
    shop.sql("""CREATE TABLE t (id int PRIMARY KEY, v json); INSERT INTO t VALUES (1, '{"$oid":"x"}'), (2, '1')""")
    databases.origin = shop.url("?changes=*")
    databases.waits('with the key {"id":1}')
    assert databases.mirror.t.count_documents({}) == 0
    shop.sql("UPDATE t SET v = '1'")
    databases.run("--drain", "--restart")
    assert databases.mirror.t.count_documents({}) == 2


def test_the_privileges_and_the_checkpoint_of_version_0_2_0_suffice(databases, tmp_path):
    admin, name = databases.client.admin, databases.source.name
    allowed = {name: ["find", "changeStream"], databases.mirror.name: ["find", "insert", "update", "remove"]}
    admin.command(
        "createRole",
        name,
        roles=[],
        privileges=[{"resource": {"db": db, "collection": "t"}, "actions": each} for db, each in allowed.items()],
    )
    admin.command("createUser", name, pwd="password", roles=[name])
    databases.server_url = databases.server_url.replace("//admin:", f"//{name}:")
    databases.use_one_collection()
    databases.source.t.insert_many({"_id": n} for n in range(3))
    assert "would go unnoticed" in databases.run("--limit", "1")
    for expected in (3, 1):
        [(stored,)] = execute_sql(tmp_path, "SELECT checkpoint FROM journal_sources")
        released = json.dumps(dict(list(json.loads(stored).items())[:6]))
        execute_sql(tmp_path, f"UPDATE journal_sources SET checkpoint = CAST('{released}' AS BLOB)")
        databases.source.t.insert_one({})
        assert re.search(rf"\b{expected} (record|message)", databases.sync())


@pytest.mark.parametrize(
    "change",
    [
        "INSERT INTO t VALUES (1, 2)",
        "DELETE FROM t WHERE ctid = '(0,1)'",
        "ALTER TABLE t RENAME a TO x; ALTER TABLE t RENAME b TO a; ALTER TABLE t RENAME x TO b",
    ],
)
def test_a_repeated_delivery_takes_effect_once(databases, shop, tmp_path, change):
    def is_equal():
        return [(each.get("a"), each.get("b")) for each in databases.mirror.t.find()] == shop.sql("SELECT a, b FROM t")

    shop.sql(
        "CREATE TABLE t (a int, b int); ALTER TABLE t REPLICA IDENTITY FULL; INSERT INTO t VALUES (1, 2), (1, 2), (1, 2)"
    )
    databases.origin = shop.url("?changes=*")
    databases.run("--drain")
    shop.sql(change)
    execute_sql(
        tmp_path, "CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries BEGIN SELECT raise(ABORT, 'stuck'); END"
    )
    with databases.running() as copy:
        eventually(is_equal, "the change is applied, but its outcome is not committed")
        copy.kill()
    execute_sql(tmp_path, "DROP TRIGGER stuck")
    databases.run("--drain")
    assert is_equal()


def test_a_command_may_take_longer_than_a_delivery(databases):
    def is_overdue():
        return list(
            databases.client.admin.aggregate(
                [{"$currentOp": {}}, {"$match": {"ns": databases.mirror.t.full_name, "secs_running": {"$gte": 6}}}]
            )
        )

    databases.source.t.insert_one({})
    databases.sync()
    databases.source.t.drop()
    databases.source.t.insert_one({})
    with databases.client.start_session() as session:
        session.start_transaction()
        databases.mirror.t.update_one({}, {"$set": {"locked": True}}, session=session)
        with databases.running("--drain") as copy:
            eventually(is_overdue, "the clearing waits for the transaction", seconds=30)
            assert "timed out" not in copy.said()
            copy.stop()
        with databases.running("--drain") as copy:
            eventually(
                lambda: "an earlier write is still running" in copy.said(), "the next process waits for it", seconds=30
            )
            session.abort_transaction()
            copy.finish()
    assert databases.is_equal()


@pytest.mark.parametrize("seed", range(3))
def test_random_writes_renames_and_kills_leave_an_equal_mirror(databases, seed):
    chance, names = random.Random(seed), ["a", "b", "c", "skipped"]
    changes = [
        (20, lambda t: t.update_one({"_id": chance.randrange(8)}, {"$set": {"u": chance.randrange(12)}}, upsert=True)),
        (4, lambda t: t.delete_one({"_id": chance.randrange(8)})),
        (1, lambda t: t.insert_many({} for _ in range(300))),
        (1, lambda t: t.create_index("u", unique=True, sparse=True)),
        (0.5, lambda t: t.drop_indexes()),
        (1, lambda t: t.rename(chance.choice(names), dropTarget=True)),
        (0.5, lambda t: t.aggregate([{"$out": chance.choice(names)}])),
        (0.5, lambda t: t.drop()),
    ]

    def write(count):
        for _, change in chance.choices(changes, [weight for weight, _ in changes], k=count):
            with contextlib.suppress(pymongo.errors.OperationFailure):
                change(databases.source[chance.choice(names)])

    for _ in range(2):
        for _ in range(3):
            write(15)
            with databases.running() as copy:
                write(chance.randrange(80))
                copy.kill()
        databases.sync()
        for name in databases.rows(databases.source):
            assert (
                databases.mirror[name].index_information().keys() == databases.source[name].index_information().keys()
            )
