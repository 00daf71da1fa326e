# SPDX-License-Identifier: Apache-2.0
"""Changes of several collections are sent together, and still take effect in order."""

import socket
import ssl

import pytest
from change_support import mongo  # noqa: F401, I001  first: it extends the import path
from copying import copying, run_copy
from mongodb_backlogs import append_changes, check_an_interrupted_transaction, gate_to_mirror, round_trips_of_a_copy
from mongodb_support import databases  # noqa: F401
from round_trip_support import TABLES, final_rows, random_changes, stored_documents
from waiting import eventually


@pytest.fixture
def tables(databases):
    return [databases.mirror.create_collection(name).name for name in "abc"]


@pytest.fixture
def without_bulk_write(mongo):
    if mongo.client.server_info()["versionArray"][0] >= 8:
        pytest.skip("MongoDB 8 needs no transaction")


@pytest.mark.timing
def test_a_whole_copy_takes_few_round_trips(databases):
    if databases.client.server_info()["versionArray"] < [4, 4]:  # its transactions cannot create them
        for table in TABLES:
            databases.mirror.create_collection(table)
    changes = random_changes(1)
    assert 5 < round_trips_of_a_copy(databases, changes) <= 50
    assert stored_documents(databases.mirror) == final_rows(changes)


@pytest.mark.timing
def test_so_does_one_over_tls(mongo, databases, tables):
    changes = random_changes(2, tables, 200)
    options = f"&tls=true&tlsCAFile={mongo.server.made['folder']}/tls/ca.pem"
    assert 5 < round_trips_of_a_copy(databases, changes, options) <= 50
    assert stored_documents(databases.mirror, tables) == final_rows(changes)


def test_a_reader_sees_the_order_of_the_source(databases, tables):
    append_changes(databases, [(tables[n % 3], n % 7, f"{n:04}" * 2000) for n in range(300)])
    with databases.mirror.watch([{"$match": {"ns.coll": {"$in": tables}}}]) as stream:
        run_copy(databases.folder, "in", databases.url(databases.mirror, "apply=changes"))
        assert [int(stream.try_next()["fullDocument"]["v"][:4]) for _ in range(300)] == list(range(300))


def test_no_collection_overtakes_a_refused_change(databases, tables):
    changes = [(tables[n % 3], n, n) for n in range(300)]
    databases.mirror.command("collMod", "a", validator={"v": {"$ne": 150}})
    append_changes(databases, changes)
    databases.origin, databases.to = "in", databases.url(databases.mirror, "apply=changes")
    databases.waits("until you relax its validator")
    assert stored_documents(databases.mirror, tables) == final_rows(changes[:150])
    databases.mirror.command("collMod", "a", validator={})
    databases.run()
    assert stored_documents(databases.mirror, tables) == final_rows(changes)


def test_an_invalid_change_is_the_only_dead_letter(databases, tables):
    changes = [(tables[n % 3], n, n) for n in range(60)]
    append_changes(databases, [*changes[:30], ("a", [1, 2], 0), *changes[30:]])
    assert (
        "1 failed" in run_copy(databases.folder, "in", databases.url(databases.mirror, "apply=changes"), status=1).said
    )
    assert stored_documents(databases.mirror, tables) == final_rows(changes)


@pytest.mark.usefixtures("without_bulk_write")
@pytest.mark.parametrize("kills", [True, False])
def test_an_interrupted_transaction_is_ended_and_repeated(databases, tables, kills):
    check_an_interrupted_transaction(databases, tables, kills)


@pytest.mark.usefixtures("without_bulk_write")
def test_a_commit_of_unknown_result_is_an_outage_that_is_followed_by_plain_writes(databases, tables):
    changes, endings = random_changes(6, tables, 60), []

    def spoil_commits(chunk):
        endings.extend(verb for verb in (b"commitTransaction", b"abortTransaction", b"killSessions") if verb in chunk)
        return chunk.replace(b"commitTransaction", b"commitTransactio_")

    append_changes(databases, changes)
    with gate_to_mirror(databases) as gate:
        url = gate.url()
        gate.filter(lambda: spoil_commits)
        run_copy(databases.folder, "in", url)
    assert endings == [b"commitTransaction", b"killSessions"]
    assert stored_documents(databases.mirror, tables) == final_rows(changes)


def test_one_connection_suffices(databases, tables):
    changes = [("a", 0, 0), *random_changes(5, tables, 60)]
    append_changes(databases, changes[:1])
    with gate_to_mirror(databases) as gate, copying(databases.folder, "in?follow=yes", gate.url()):
        eventually(databases.mirror.a.find_one, "the first change arrives")
        gate.stop_listening()
        append_changes(databases, changes[1:])
        eventually(lambda: stored_documents(databases.mirror, tables) == final_rows(changes), "the others arrive")


@pytest.mark.usefixtures("without_bulk_write")
def test_the_second_connection_verifies_the_certificate(mongo, databases, tables):
    folder, context = f"{mongo.server.made['folder']}/tls", ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(f"{folder}/other-client.pem", f"{folder}/other-client.key")
    append_changes(databases, [("a", 0, 0)])
    with (
        socket.create_server(("127.0.0.1", 0)) as untrusted,
        gate_to_mirror(databases, f"&tls=true&tlsCAFile={folder}/ca.pem") as gate,
        copying(databases.folder, "in?follow=yes", gate.url().replace("127.0.0.1", "localhost")),
    ):
        eventually(databases.mirror.a.find_one, "the first change arrives")
        gate.target = untrusted.getsockname()
        append_changes(databases, random_changes(6, tables, 60))
        untrusted.settimeout(30)
        with untrusted.accept()[0] as connection, pytest.raises(ssl.SSLError, match="UNKNOWN_CA"):
            context.wrap_socket(connection, server_side=True)
