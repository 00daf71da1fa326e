# SPDX-License-Identifier: Apache-2.0
"""A write that waits for a lock names it, and is killed when it is abandoned."""

import contextlib
import uuid

import pytest
from change_support import mongo  # noqa: F401, I001  first: it extends the import path
from copying import copying
from waiting import eventually

pytestmark = pytest.mark.extended


@contextlib.contextmanager
def locked_server(mongo):
    mongo.client.admin.command("fsync", lock=True)
    try:
        yield
    finally:
        mongo.client.admin.command("fsyncUnlock")


def waiting(mongo):
    ours = {"appName": {"$regex": "^flexiconnect"}, "waitingForLock": True}
    return {each["opid"] for each in mongo.client.admin.command({"currentOp": 1} | ours)["inprog"]}


@pytest.fixture
def job(mongo, tmp_path):
    """A collection, and the arguments of a copy into it by a user who may only read and write."""
    name = "c" + uuid.uuid4().hex[:8]
    mongo.create(name)
    mongo.client.admin.command("createUser", name, pwd="secret", roles=[{"role": "readWrite", "db": "shop"}])
    (tmp_path / "in.jsonl").write_text('{"n":1}\n{"n":2}\n')
    return mongo.database[name], (tmp_path, "in.jsonl", f"mongodb://{name}:secret@" + mongo.url(name).split("@")[1])


def test_attempts_do_not_pile_up_behind_a_lock(mongo, job):
    collection, arguments = job
    seen = set()

    def has_retried():
        seen.update(waiting(mongo))
        return len(seen) >= 3

    with contextlib.ExitStack() as lock:
        lock.enter_context(locked_server(mongo))
        with copying(*arguments) as copy:
            eventually(has_retried, "it has tried three times")
            assert len(waiting(mongo)) <= 1
            assert "waits for a lock on the" in copy.said()
            lock.close()
            copy.finish()
    assert sorted(each["n"] for each in collection.find()) == [1, 2]


@pytest.mark.parametrize("end", ["stop", "kill"])
def test_no_write_waits_on_after_its_process(mongo, job, end):
    with locked_server(mongo), copying(*job[1]) as copy:
        eventually(lambda: waiting(mongo), "it waits")
        getattr(copy, end)()
        eventually(lambda: not waiting(mongo), "the server has no waiting write", 2 if end == "stop" else 15)


def test_a_privileged_user_learns_the_holder(mongo, job):
    collection, (folder, source, _) = job
    with locked_server(mongo), copying(folder, source, mongo.url(collection.name)) as copy:
        eventually(lambda: "waits for a lock" in copy.said(), "it names the lock", 20)
        assert "(fsyncLockWorker)" in copy.said()


def test_a_document_of_an_open_transaction_is_named(mongo, job):
    collection, (folder, source, url) = job
    collection.create_index("n", unique=True)
    collection.insert_one({"n": 1})
    with mongo.client.start_session() as session, session.start_transaction():
        collection.update_one({"n": 1}, {"$set": {"mine": True}}, session=session)
        (folder / source).write_text('{"n":1,"new":true}\n')
        with copying(folder, source, url + "&upsert=n") as copy:
            expected = f"a document of shop.{collection.name}, held by an open transaction"
            eventually(lambda: expected in copy.said(), "it names the lock", 20)
