# SPDX-License-Identifier: Apache-2.0
"""A stored journal stays readable: data/journal.db.xz holds waiting, delayed and dead messages and the checkpoint of a
source.

data/journal_2.db.xz holds a pause and a failed attempt. FLEXI_RECORD_JOURNAL=1 records it. Once a format is released,
add a sample for the next one and keep this one."""

import contextlib
import lzma
import os
import pathlib
import sqlite3

from flow_support import action, append, lines, make_webhook, numbered, received, serve, until  # noqa: F401

SAMPLE = pathlib.Path(__file__).parent / "data/journal.db.xz"
SAMPLE_2 = SAMPLE.with_name("journal_2.db.xz")
ENVELOPE = {"$message": {"key": "customer 7", "type": "text/csv", "headers": {"trace": "17"}, "text": "a;b"}}


def configuration(webhook):
    """The endpoints are named, so their state does not depend on a folder or a port."""
    destinations = [{"name": "archive", "url": "file:missing/out"}, {"name": "erp", "url": webhook.url}]
    return action(sources=[{"name": "shop", "url": "file:in?follow=yes"}], to=destinations, retention="36500d")


class TestRecord:
    __test__ = "FLEXI_RECORD_JOURNAL" in os.environ

    def test_record(self, serve, make_webhook, tmp_path):
        server = serve(action(to=[{"name": "erp", "url": make_webhook((410, b"moved", {})).url}]))
        server.send("paused", key="paused")
        until(lambda: server.rows("destinations", "paused"), "it is paused")
        server.terminate()
        with contextlib.closing(sqlite3.connect(server.data_dir / "flexiconnect.db")) as database:
            database.execute("VACUUM INTO ?", (str(tmp_path / "sample.db"),))
        SAMPLE_2.write_bytes(lzma.compress((tmp_path / "sample.db").read_bytes()))


def restore(sample, folder):
    (folder / "data").mkdir(mode=0o700)
    (folder / "data/flexiconnect.db").write_bytes(lzma.decompress(sample.read_bytes()))


def test_stored_pauses_and_attempts_are_read(serve, make_webhook, tmp_path):
    restore(SAMPLE_2, tmp_path)
    webhook = make_webhook()
    server = serve(action(to=[{"name": "erp", "url": webhook.url}], retention="36500d"))
    assert "410" in server.rows("destinations", "paused")[0]["because"]
    assert server.rows("destinations", "paused")[0]["paused_by"] == "receiver"
    assert server.get("/flows/messages/paused")["destinations"][0]["timeline"][1]["response"] == "moved"
    server.cli("flows", "resume", "orders")
    server.expect_ledger(accepted=1, stored=1)
    assert webhook.requests[0]["headers"]["webhook-id"] == "orders:paused"


def test_a_stored_journal_is_resumed(serve, make_webhook, tmp_path):
    restore(SAMPLE, tmp_path)
    # The recorded inode no longer exists, so the source finds its checkpoint by content in a rotated file.
    append(tmp_path / "in.1", numbered(0, 101))
    append(tmp_path / "in", [])
    webhook = make_webhook()
    server = serve(configuration(webhook))
    server.expect_ledger(accepted=208, stored=103, dead_lettered=1, in_flight=104)
    assert sorted(received(webhook)) == ['"delayed"', "a;b", '{"n": 100}']
    headers = webhook.requests[webhook.ids().index("waiting")]["headers"]
    assert (headers["x-flexi-key"], headers["content-type"], headers["trace"]) == ("customer 7", "text/csv", "17")
    assert headers["webhook-id"] == "waiting", "a message that was accepted without the action's prefix keeps its id"
    assert (server.post(ENVELOPE, key="waiting").status_code, server.post({}, key="waiting").status_code) == (202, 409)

    assert "no such customer" in server.get("/dlq/dead")["reason"]
    server.cli("dlq", "replay", "dead")
    (tmp_path / "missing").mkdir()
    server.expect_ledger(accepted=208, stored=208)
    assert received(webhook)[3:] == ['"dead"']
    archived = lines(tmp_path / "missing/out")
    assert archived[:102] == [*numbered(0, 100), '"dead"', "a;b"]
    assert sorted(archived[102:]) == ['"delayed"', '{"n": 100}']
