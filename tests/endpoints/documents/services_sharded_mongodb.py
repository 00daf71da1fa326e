# SPDX-License-Identifier: Apache-2.0
"""A sharded MongoDB as a source and as a destination. `make test-services` runs it."""

import contextlib
import json

import mongodb
import pytest
from mongodb_support import MongoPair  # noqa: I001  first: it extends the import path
from copying import append_lines, copying, run_copy
from mongodb_backlogs import append_changes, check_an_interrupted_transaction, round_trips_of_a_copy
from mongodb_system import Mongodb
from round_trip_support import TABLES, final_rows, random_changes, stored_documents
from sharded_mongodb import ShardedCluster
from waiting import eventually


@pytest.fixture(scope="module")
def cluster(tmp_path_factory):
    if missing := Mongodb.missing():
        pytest.skip(missing)
    with contextlib.closing(ShardedCluster(tmp_path_factory.mktemp("sharded"))) as made:
        made.start()
        yield made


@pytest.fixture
def databases(cluster, tmp_path):
    return MongoPair(cluster.client, cluster.url, tmp_path)


def test_a_document_that_moves_to_another_shard_stays_in_the_mirror(cluster, databases):
    source = cluster.shard(databases.source.name, "t", "k", 60)
    source.insert_many({"_id": n, "k": n} for n in range(50, 70))
    databases.use_one_collection()
    with databases.running():
        eventually(databases.is_equal, "the snapshot has come")
        for n in range(50, 70):
            with cluster.client.start_session() as session, session.start_transaction():
                if n % 2:  # puts the delete later in its shard's transaction than the insert is in the other's
                    source.update_one({"_id": n, "k": n}, {"$set": {"seen": True}}, session=session)
                source.update_one({"_id": n, "k": n}, {"$set": {"k": 119 - n}}, session=session)
        source.insert_one({"_id": "last", "k": 0})
        eventually(lambda: databases.mirror.t.find_one("last"), "the last change has come", seconds=60)
    assert databases.mirror.t.count_documents({}) == 21
    assert databases.is_equal()


def test_a_drain_waits_for_idle_shards(cluster, databases):
    source = cluster.shard(databases.source.name, "t", "k", 60)
    databases.use_one_collection()
    databases.sync()
    source.insert_many({"k": n} for n in range(10))
    databases.sync()


@pytest.mark.parametrize("option", ["apply=changes", "upsert=yes"])
def test_upserts_may_change_the_shard_key(cluster, databases, tmp_path, option):
    mirror = cluster.shard(databases.mirror.name, "t", "k", 50)
    documents = [
        {"_id": n, "k": k(n)}
        for k in (lambda n: n, lambda n: n + n % 2, lambda n: 99 - n if n % 3 else n)
        for n in range(0, 100, 5)
    ]
    documents += [{"_id": 1, "k": 1}, {"_id": 1, "k": 90, "large": "x"}, {"_id": 2}]
    lines = documents
    if option == "apply=changes":
        lines = [{"op": "u", "key": {"_id": each["_id"]}, "after": each} for each in documents]
        lines += [
            {"op": "u", "key": {"_id": 1}, "after": {"k": 2}, "unchanged": ["large"]},
            {"op": "c", "key": {"_id": 3}, "after": {"k": 70}},
        ]
        lines += [{"op": "d", "key": {"_id": 3}}]
        documents.append({"_id": 1, "k": 2, "large": "x"})
    append_lines(tmp_path / "in.jsonl", [json.dumps(line).encode() for line in lines])
    run_copy(tmp_path, "in.jsonl", databases.url(databases.mirror, option, "t"))
    assert list(mirror.find().sort("_id")) == [
        each for _, each in sorted({each["_id"]: each for each in documents}.items())
    ]


def test_a_database_is_mirrored_to_other_shard_keys(cluster, databases):
    source = cluster.shard(databases.source.name, "t", "k", 50)
    cluster.shard(databases.mirror.name, "t", "other", 50)
    source.insert_many({"_id": n, "k": n, "other": 99 - n} for n in range(100))
    databases.sync()
    source.update_many({"k": {"$lt": 5}}, {"$set": {"other": 1}})
    source.aggregate([{"$out": "copied"}])
    databases.sync()
    source.rename("renamed")
    databases.sync()


@contextlib.contextmanager
def commits_confirmed_early(cluster):
    """Shard a confirms the commits that it coordinates, and does not apply them yet."""
    option = "coordinateCommitReturnImmediatelyAfterPersistingDecision"
    with contextlib.closing(mongodb.client(f"mongodb://{cluster.hosts['a']}/?directConnection=true")) as shard:
        if option not in shard.admin.command("getParameter", "*"):
            pytest.skip("this version cannot be told to confirm early")
        former = shard.admin.command({"setParameter": 1, option: True})["was"]
        shard.admin.command("configureFailPoint", "hangBeforeSendingCommit", mode="alwaysOn")
        try:
            yield shard
        finally:
            shard.admin.command("configureFailPoint", "hangBeforeSendingCommit", mode="off")
            shard.admin.command({"setParameter": 1, option: former})


def test_a_document_whose_commit_is_pending_is_not_inserted_twice(cluster, databases):
    for table in "ab":
        cluster.shard(databases.mirror.name, table, "v", 10).insert_many([{"v": 0}, {"v": 10}])
        databases.mirror[table].delete_many({})
    # The second part is too long for the transaction, and moves a document to the other shard.
    changes = [("ab"[n % 2], n, n) for n in range(20)] + [("a", n * 100, 50) for n in range(70)]
    append_changes(databases, changes)
    url, waits = databases.url(databases.mirror, "apply=changes"), {"prepareReadConflicts": {"$gt": 0}}
    with contextlib.ExitStack() as stack:
        with commits_confirmed_early(cluster) as shard:
            copy = stack.enter_context(copying(databases.folder, "in", url))
            eventually(
                lambda: copy.process.poll() is not None or shard.admin.command("currentOp", **waits)["inprog"],
                "a read waits for the commit",
            )
        copy.finish()
    assert sorted(each["v"] for each in databases.mirror.a.find({"_id": 0})) == [50]
    assert stored_documents(databases.mirror, "ab") == final_rows(changes)


@pytest.mark.timing
def test_a_backlog_takes_few_round_trips(cluster, databases):
    changes = random_changes(1)
    for table, key in zip(TABLES, ["_id", "id", "id"], strict=False):
        sharded = cluster.shard(databases.mirror.name, table, key, 5)
        sharded.insert_many({"_id": n, "id": n, "v": -1} for n in {n for name, n, _ in changes[:500] if name == table})
    for table in TABLES[3:]:
        databases.mirror.create_collection(table)
    assert 5 < round_trips_of_a_copy(databases, changes) <= 50
    assert stored_documents(databases.mirror) == final_rows(changes)


def test_a_backlog_may_change_shard_keys(cluster, databases):
    for table in "ab":
        cluster.shard(databases.mirror.name, table, "v", 10)
    changes = [("ab"[n % 2], n % 5, n) for n in range(20)]
    round_trips_of_a_copy(databases, changes)
    assert stored_documents(databases.mirror, "ab") == final_rows(changes)


def test_the_transaction_of_a_killed_backlog_is_ended(cluster, databases):
    for table in "ab":
        cluster.shard(databases.mirror.name, table, "id", 5)
    check_an_interrupted_transaction(databases, "ab", kills=True)


def test_one_id_on_two_shards_is_not_merged_silently(cluster, databases):
    cluster.shard(databases.source.name, "t", "k", 50).insert_many([{"_id": 7, "k": 1}, {"_id": 7, "k": 99}])
    databases.waits("two shards have a document with the _id 7")
