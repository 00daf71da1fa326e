# SPDX-License-Identifier: Apache-2.0
"""Flows, copies and a mirror of a killed version resume in order, with nothing lost or repeated. journal_samples.py
describes the samples.

The tests also pass with the recorded version itself, which shows that the samples are restored faithfully."""

import os
import pathlib

import journal_samples as samples  # isort: skip  (it extends the import path)

import journal_archive
import postgresql
import pytest
from change_support import logical_server, other, shop  # noqa: F401
from copying import copying
from flow_support import UNAVAILABLE, append, expect_lines, lines, make_webhook, numbered, received, serve, until  # noqa: F401
from journal_samples import COPIES, CUSTOMERS, ITEMS, LINES

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/journal.tar.xz"))

each_version = pytest.mark.parametrize("version", VERSIONS)
each_journal = pytest.mark.parametrize("journal", ["journal", "shared_journal"])


@pytest.fixture
def webhook(make_webhook):
    return make_webhook()


@pytest.fixture
def database(request, journal):
    return request.getfixturevalue("pg_database") if journal == "shared_journal" else None


@pytest.fixture
def start(serve, tmp_path, webhook, database):
    settings = {"FLEXI_IDEMPOTENCY_TTL": "36500d"}
    if database:
        url = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{database.server.port}/{database.name}"
        settings |= {"FLEXI_JOURNAL_URL": url, "FLEXI_JOURNAL_LEASE": "3s"}
    return lambda: serve(samples.flows(tmp_path, webhook), **settings)


@each_version
class TestRecord:
    __test__ = RECORDED not in (None, "27efd14", "be9ed59")

    @each_journal
    def test_flows(self, version, journal, start, tmp_path, webhook, database):
        samples.record_flows(start, tmp_path, HERE / version / f"{journal}.tar.xz", webhook, database)

    @pytest.mark.parametrize("name", COPIES)
    def test_copy(self, version, tmp_path, name):
        samples.record_copy(tmp_path, HERE / version / f"{name}.tar.xz", COPIES[name])

    @pytest.mark.skipif(RECORDED != "eb534be1", reason="test_released_mirrors.py records later versions")
    def test_mirror(self, version, serve, tmp_path, shop, other):
        samples.record_mirror(serve, tmp_path, HERE / version / "mirror.tar.xz", shop, other)


class TestResume:
    __test__ = not RECORDED

    @pytest.fixture
    def server(self, version, journal, start, tmp_path, webhook, database):
        journal_archive.unpack(HERE / version / f"{journal}.tar.xz", tmp_path)
        if database:
            journal_archive.restore(database, tmp_path / "journal.sql")
        journal_archive.renew_ids(tmp_path, database)
        webhook.always = UNAVAILABLE
        return start()

    @each_version
    @each_journal
    def test_every_line_is_delivered_once_and_in_order(self, server, tmp_path, webhook):
        webhook.always, end = None, LINES + 10
        (tmp_path / "missing").mkdir()
        for name, first in {"lines": LINES, "uncommitted": LINES, "keyed": LINES - 10}.items():
            append(tmp_path / f"{name}.in", numbered(first, end))
        expect_lines(tmp_path / "current.out", numbered(0, end))
        assert [row["label"] for row in server.rows("destinations", "paused")] == ["lines@paused"]
        assert lines(tmp_path / "paused.out") == numbered(0, 20)
        server.restart()
        server.cli("flows", "resume", "lines@paused")
        server.expect_ledger(accepted=6 * end + 6, stored=6 * end + 4, dead_lettered=1, discarded=1, in_flight=0)
        for name in ("current", "missing/down", "paused", "keyed", "whole", "torn"):
            assert lines(tmp_path / f"{name}.out") == numbered(0, end), name

    @each_version
    @each_journal
    def test_messages_of_callers_keep_their_state(self, server, tmp_path, make_webhook):
        for key, state in {
            "delivered": "stored",
            "dead": "dead_lettered",
            "discarded": "discarded",
            "waiting": "queued",
            "delayed": "queued",
        }.items():
            assert server.state_of(key) == state, key
        for key, number in {"delivered": 0, "waiting": 3}.items():
            assert server.post({"n": -1}, key=key).status_code == 409, key
            assert server.post({"n": number}, key=key).status_code == 202, key
        assert "no such customer" in server.get("/dlq/dead")["reason"]

        receiver = make_webhook()
        server.restart(samples.flows(tmp_path, receiver))
        server.cli("dlq", "replay", "dead")
        for key in ("dead", "waiting", "envelope", "delayed"):
            server.expect_receipt(key, "stored")
        server.expect_ledger(accepted=6 * LINES + 6)
        assert sorted(received(receiver)) == ["a;b", *numbered(1, 2), *numbered(3, 5)]
        headers = receiver.requests[receiver.ids().index("envelope")]["headers"]
        assert [headers[name] for name in ("webhook-id", "x-flexi-key", "content-type", "trace")] == [
            "orders:envelope",
            "customer 7",
            "text/csv",
            "17",
        ]

    @each_version
    @pytest.mark.parametrize("name", COPIES)
    def test_a_half_finished_copy_is_completed(self, version, tmp_path, name):
        journal_archive.unpack(HERE / version / f"{name}.tar.xz", tmp_path)
        for _ in range(2):
            with copying(tmp_path, "file:copy.in", *COPIES[name]) as copy:
                copy.finish()
        assert lines(tmp_path / "copy.out") == numbered(0, 2 * LINES)
        assert lines(tmp_path / "locked.out") == (numbered(0, 2 * LINES) if name == "copy_waiting" else [])

    @pytest.mark.parametrize("version", ["eb534be1"])
    def test_a_half_finished_mirror_ends_equal_without_a_new_snapshot(self, version, serve, tmp_path, shop, other):
        journal_archive.unpack(HERE / version / "mirror.tar.xz", tmp_path)
        samples.restore_mirror(tmp_path, shop, other)
        [slot] = shop.slots()
        shop.sql(
            f"UPDATE items SET name = 'changed' WHERE id IN (1, {ITEMS}); DELETE FROM items WHERE id = 2; INSERT INTO customers VALUES (0, 'new')"
        )
        server = serve(samples.mirror_flow(shop, other))
        until(lambda: other.sql("SELECT 1 FROM customers WHERE id = 0"), "the last change is applied")
        server.expect_ledger(accepted=CUSTOMERS + ITEMS + 4, stored=CUSTOMERS + ITEMS + 4)
        for query in (f"SELECT id, md5(name) FROM {table} ORDER BY id" for table in ("customers", "items")):
            assert other.sql(query) == shop.sql(query)
        until(lambda: shop.slots() == [slot], "only the recorded slot remains")
        server.terminate()
        shop.sql(
            "SELECT pg_terminate_backend(active_pid, 10000), pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE slot_name = %s",
            slot,
        )
