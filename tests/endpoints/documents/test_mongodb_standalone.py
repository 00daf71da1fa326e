# SPDX-License-Identifier: Apache-2.0
"""A standalone server has no transactions. Its backlogs still take few round trips, and keep their order."""

import contextlib
import random
import socket
import struct
import threading

import bson
import mongodb
import pymongo
import pytest
from bson import json_util
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying
from mongodb_backlogs import append_changes, gate_to_mirror, round_trips_of_a_copy
from mongodb_support import MongoPair
from mongodb_system import Mongodb
from round_trip_support import TABLES, final_rows, random_changes, stored_documents
from standalone_mongodb import StandaloneServer
from test_many_tables import round_trips_of_a_backlog
from waiting import eventually


@pytest.fixture(scope="module", params=["login", pytest.param("open", marks=pytest.mark.slow)])
def server(request):
    if missing := Mongodb.missing():
        pytest.skip(missing)
    with contextlib.closing(StandaloneServer(request.param == "login")) as made:
        if made.version[0] >= 8:
            pytest.skip("MongoDB 8 needs no pipeline")
        yield made


@pytest.fixture
def databases(server, tmp_path):
    pair = MongoPair(server.client, server.url, tmp_path)
    pair.origin, pair.to = "in", pair.url(pair.mirror, "apply=changes")
    yield pair
    for database in (pair.source, pair.mirror):
        server.client.drop_database(database)


def watch_commands(gate, on_command):
    """Calls on_command(command, message) for each OP_MSG, and forwards the bytes that it returns."""

    def make():
        pending = bytearray()

        def split(chunk):
            pending.extend(chunk)
            forwarded = b""
            while len(pending) >= 16 and len(pending) >= (header := struct.unpack_from("<4i", pending))[0]:
                message = bytes(pending[: header[0]])
                del pending[: header[0]]
                forwarded += on_command(bson.decode(message[21:]), message) if header[3] == 2013 else message
            return forwarded

        return split

    url = gate.url()
    gate.filter(make)
    return url


@pytest.mark.timing
@pytest.mark.parametrize("has_indexes", [False, pytest.param(True, marks=pytest.mark.slow)])
def test_a_whole_copy_takes_few_round_trips(databases, has_indexes):
    kinds = [{}, {"sparse": True}, {"partialFilterExpression": {"v": {"$gt": 500}}}]
    for n, table in enumerate(TABLES if has_indexes else []):
        unique = pymongo.IndexModel("v", unique=True, **kinds[n % 3])
        databases.mirror[table].create_indexes([unique, pymongo.IndexModel([("id", 1), ("w", -1)])])
    changes = random_changes(1)
    assert 5 < round_trips_of_a_copy(databases, changes) <= 50
    assert stored_documents(databases.mirror) == final_rows(changes)


@pytest.mark.slow
@pytest.mark.timing
def test_so_does_the_backlog_of_a_mirror(logical_server, databases):
    url, mirror = databases.url(databases.mirror), databases.mirror
    assert 5 < round_trips_of_a_backlog(logical_server, databases.folder, url, lambda: stored_documents(mirror)) <= 50


def index(*fields, kind=1, **options):
    return lambda database: database.x.create_index([(field, kind) for field in fields], **options)


def collection(**options):
    return lambda database: database.create_collection("x", **options)


CASELESS = {"locale": "en", "strength": 2}
# How the collection x is made, and the fields that its documents are drawn from.
HAZARDS = {
    "validator": (collection(validator={"v": {"$ne": 2}}), [{"v": 1}, {"v": 2}]),
    "unique": (index("v", unique=True), [{"v": n} for n in range(8)]),
    "unique numbers": (index("v", unique=True), [{"v": v} for v in (1, 1.0, bson.Int64(1), bson.Decimal128("1"))]),
    "unique null": (index("v", unique=True), [{}, {"v": None}, {"v": 1}]),
    "unique arrays": (index("v.w", unique=True), [{"v": [{"w": 1}, {"w": 2}]}, {"v": {"w": 1}}, {"v": {"w": 2}}]),
    "unique sparse": (index("v", "w", unique=True, sparse=True), [{}, {"v": 1}, {"v": 1, "w": 1}]),
    "unique partial": (index("v", unique=True, partialFilterExpression={"w": 1}), [{"v": 1}, {"v": 1, "w": 1}]),
    "unique caseless": (index("v", unique=True, collation=CASELESS), [{"v": v} for v in ("ab", "Ab", "aB", "AB")]),
    "parallel arrays": (index("v", "w.x"), [{"v": [1]}, {"v": [1], "w": [{"x": 1}]}]),
    "position": (index("v.0"), [{"v": [1]}, {"v": [{"0": 1}]}]),
    "geo": (index("v", kind="2dsphere"), [{"v": [1, 1]}, {"v": "here"}]),
    "text": (index("v", kind="text"), [{"v": "a"}, {"v": "a", "language": "elvish"}]),
    "hashed": (index("v", kind="hashed"), [{"v": 1}, {"v": [1]}]),
    "view": (collection(viewOn="a"), [{}]),
    "ids": (collection(), [{"_id": v} for v in ([1], {"$a": 1}, bson.Regex("a"), None, {"a.b": [1]}, {}, {"": 1})]),
    "names": (index("v"), [{"$v": 1}, {"v": {"$w": 1}}, {"": {"": 1}, "v.w": 1}, {"v": {"_id": [1]}}]),
}


def is_accepted(database, table, document):
    entry = {"q": {"_id": {"$eq": document["_id"]}}, "u": document, "upsert": True}
    return "writeErrors" not in database.command("update", table, updates=[entry])


def document_event(table, document):
    change = {"op": "u", "key": {"_id": document["_id"]}, "after": document, "source": {"table": table}}
    return json_util.dumps(change, json_options=json_util.CANONICAL_JSON_OPTIONS).encode()


def write_until_refused(databases, chance, choices):
    """The judge: it writes one change at a time to the other database. Returns them, including the refused one."""
    changes = [("ab"[n % 2], {"_id": n}) for n in range(10)]
    assert all(is_accepted(databases.source, *change) for change in changes)
    for n in range(300):
        table = chance.choice("abx")
        changes.append((table, {"_id": chance.randrange(6), "n": n} | chance.choice(choices if table == "x" else [{}])))
        if not is_accepted(databases.source, *changes[-1]):
            return changes
    raise AssertionError("the server refuses nothing")


@pytest.mark.parametrize("seed", [0, *(pytest.param(n, marks=pytest.mark.slow) for n in (1, 2, 3))])
@pytest.mark.parametrize("hazard", HAZARDS)
def test_exactly_the_changes_before_a_refused_one_take_effect(databases, hazard, seed):
    (create, choices), chance = HAZARDS[hazard], random.Random(f"{hazard}{seed}")
    stored = {"_id": 9} | chance.choice(choices)
    for database in (databases.source, databases.mirror):
        create(database)
        is_accepted(database, "x", stored)
    changes = write_until_refused(databases, chance, choices)
    changes += [("ab"[n % 2], {"_id": n, "is_late": True}) for n in range(20)]
    append_lines(databases.folder / "in", [document_event(*change) for change in changes])
    seen = []

    def read_at_the_retry(command, message):
        """Only the first connection has sessions. A dead letter lets the later changes pass afterwards."""
        if command.get("update") == "x" and "lsid" in command and not seen:
            seen.append(databases.rows(databases.mirror))
        return message

    with gate_to_mirror(databases) as gate, copying(databases.folder, "in", watch_commands(gate, read_at_the_retry)):
        eventually(lambda: seen, "the refused change is tried alone")
    assert seen[0] == databases.rows(databases.source)


@pytest.mark.slow
@pytest.mark.parametrize("options", [{}, {"sparse": True}, {"partialFilterExpression": {"v": {"$gt": 0}}}])
def test_changes_wait_at_a_key_that_a_stored_document_has(databases, options):
    changes = [("abc"[n % 3], n, n) for n in range(60)]
    databases.mirror.a.create_index("v", unique=True, **options)
    databases.mirror.a.insert_one({"_id": "other", "v": [-1, 30.0]})
    append_changes(databases, changes)
    databases.waits("until you drop that index")
    databases.mirror.a.delete_one({"_id": "other"})
    assert stored_documents(databases.mirror, "abc") == final_rows(changes[:30])
    databases.run()
    assert stored_documents(databases.mirror, "abc") == final_rows(changes)


@pytest.mark.parametrize("missing", ["insert", "update", "remove"])
def test_changes_wait_at_a_missing_privilege(server, databases, missing):
    if not server.has_login:
        pytest.skip("the server has no access control")
    name, writes = databases.mirror.name, {"insert", "update", "remove"}
    granted = dict.fromkeys(["a", "b", "flexiconnect_cursors"], writes)
    granted |= {"x": writes - {missing}, "": ["find", "listCollections", "listIndexes"]}
    privileges = [{"resource": {"db": name, "collection": on}, "actions": list(may)} for on, may in granted.items()]
    server.client.admin.command("createRole", name, privileges=privileges, roles=[])
    server.client.admin.command("createUser", name, pwd=mongodb.PASSWORD, roles=[name])
    changes = [("ab"[n % 2], n, n) for n in range(60)]
    append_changes(databases, [*changes[:30], ("x", 1, None if missing == "remove" else 1), *changes[30:]])
    databases.to = databases.to.replace(server.url, server.url_of(name))
    databases.waits("not authorized")
    assert stored_documents(databases.mirror, "abx") == final_rows(changes[:30])


@pytest.mark.slow
@pytest.mark.parametrize("name", ["x.system.y", "x$y", "x" * 300], ids=["system", "dollar", "long"])
def test_changes_wait_at_an_invalid_name(databases, name):
    changes = [("ab"[n % 2], n, n) for n in range(60)]
    append_changes(databases, [*changes[:30], (name, 1, 1), *changes[30:]])
    databases.waits("later ones wait behind it")
    assert stored_documents(databases.mirror, "ab") == final_rows(changes[:30])


def test_a_refusal_after_the_preflight_loses_nothing(databases):
    changes, is_altered = [("abc"[n % 3], n % 12, n) for n in range(60)], threading.Event()
    changes.insert(30, ("a", 99, 30))

    def add_a_validator(command, message):
        if command.get("update") == "a" and not is_altered.is_set():
            is_altered.set()
            databases.mirror.create_collection("a", validator={"v": {"$ne": 30}})
        return message

    append_changes(databases, changes)
    with gate_to_mirror(databases) as gate:
        databases.to = watch_commands(gate, add_a_validator)
        databases.waits("until you relax its validator")
        assert databases.mirror.c.find_one({"v": 59})
        databases.mirror.command("collMod", "a", validator={})
        databases.run()
    assert stored_documents(databases.mirror, "abc") == final_rows(changes)


@pytest.mark.slow
def test_a_repeated_move_of_a_unique_key_waits_until_its_index_is_dropped(databases):
    changes = [*(("ab"[n % 2], n, n) for n in range(20)), ("x", 1, 1), ("x", 1, 2), ("x", 2, 1)]
    databases.mirror.x.create_index("v", unique=True)
    written = []

    def drop_the_position(command, message):
        written.append(command.get("update"))
        return b"" if written[-1] == "flexiconnect_cursors" and "x" in written else message

    append_changes(databases, changes)
    with gate_to_mirror(databases) as gate:
        databases.to = watch_commands(gate, drop_the_position)
        with databases.running() as copy:
            eventually(lambda: stored_documents(databases.mirror, "abx") == final_rows(changes), "all are written")
            copy.kill()
        gate.filter(None)
        databases.waits("until you drop that index")
        databases.mirror.x.drop_indexes()
        databases.run()
    assert stored_documents(databases.mirror, "abx") == final_rows(changes)


@pytest.mark.parametrize("is_closed", [True, pytest.param(False, marks=pytest.mark.slow)])
def test_the_commands_of_a_killed_process_do_not_overwrite_later_ones(databases, is_closed):
    """Its connection looks idle. Its commands run once the successor has asked three times, or else has ended."""
    old, new = ([("abc"[n % 3], n, value) for n in range(30)] for value in (1, 2))
    held, questions, is_killed = [], [], threading.Event()

    def hold_the_pipeline(command, message):
        if is_killed.is_set():
            questions.extend([command] * (b"idleConnections" in message))
        elif "lsid" not in command and command.keys() & {"update", "delete"}:
            held.append(message)
            return b""
        return message

    append_changes(databases, old)
    with gate_to_mirror(databases) as gate:
        url = watch_commands(gate, hold_the_pipeline)
        with copying(databases.folder, "in", url) as copy:
            eventually(lambda: len(held) > len(old), "it has sent the pipeline")
            lost = gate.detach_latest()
            copy.kill()
        is_killed.set()
        append_changes(databases, new)
        with lost, copying(databases.folder, "in", url) as copy:
            eventually(lambda: len(questions) >= 3 or copy.process.poll() is not None, "the successor waits")
            for message in held:
                lost.sendall(message)
                (size,) = struct.unpack("<i", lost.recv(4, socket.MSG_WAITALL))
                assert bson.decode(lost.recv(size - 4, socket.MSG_WAITALL)[17:])["ok"]
            if is_closed:
                lost.close()
            copy.finish()
    assert stored_documents(databases.mirror, "abc") == final_rows(new)


@pytest.mark.slow
def test_a_pipeline_survives_a_crash_before_the_position_is_saved(server, databases):
    changes, written = [("abc"[n % 3], n, n) for n in range(30)], []
    for table in "abc":
        databases.mirror.create_collection(table)

    def crash(command, message):
        written.append(command.get("update"))
        if written[-1] == "flexiconnect_cursors" and "a" in written:
            server.kill()
        return message

    append_changes(databases, changes)
    with gate_to_mirror(databases) as gate, copying(databases.folder, "in", watch_commands(gate, crash)):
        eventually(lambda: server.process.returncode, "the server has crashed")
    server.start()
    assert stored_documents(databases.mirror, "abc") == final_rows(changes)
