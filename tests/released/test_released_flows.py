# SPDX-License-Identifier: Apache-2.0
"""Sources, destinations and copies of a killed be9ed59 resume with nothing lost or repeated. flow_samples.py describes
the samples.

All tests except `test_order_…` also pass with be9ed59 itself, which shows that the samples are relocated faithfully."""

import os
import pathlib

import flow_samples as samples  # first: it extends the import path
import pytest
import relocation
from copying import copying
from flow_samples import COPIES, COPY_LINES, SOURCE_ACTIONS, SOURCE_LINES
from flow_support import (  # noqa: F401
    UNAVAILABLE,
    action,
    append,
    digest,
    expect_lines,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    until,
)

FOLDER = pathlib.Path(__file__).parent / "be9ed59"
RECORDING = os.environ.get("FLEXI_RECORD_RELEASED") == FOLDER.name


class TestRecord:
    __test__ = RECORDING

    def test_sources(self, serve, tmp_path):
        samples.record_sources(serve, tmp_path, FOLDER / "sources.tar.xz")

    def test_callers(self, serve, tmp_path, make_webhook):
        samples.record_callers(serve, tmp_path, FOLDER / "callers.tar.xz", make_webhook())

    @pytest.mark.parametrize("name", COPIES)
    def test_copy(self, tmp_path, name):
        samples.record_copy(tmp_path, FOLDER / f"{name}.tar.xz", COPIES[name])


class TestSources:
    OUTPUTS = (*(f"{name}.out" for name in SOURCE_ACTIONS), "missing/late.out")

    @pytest.fixture
    def server(self, serve, tmp_path):
        relocation.unpack(FOLDER / "sources.tar.xz", tmp_path)
        return serve(samples.SOURCES)

    def extend_and_drain(self, server, first, end):
        (server.folder / "missing").mkdir(exist_ok=True)
        for name in SOURCE_ACTIONS:
            append(server.folder / f"{name}.in", numbered(first, end))
        for name in self.OUTPUTS:
            until(lambda name=name: set(lines(server.folder / name)) >= set(numbered(0, end)), f"{name} is complete")
        server.expect_ledger(in_flight=0, dead_lettered=0)
        assert {name: len(lines(server.folder / name)) for name in self.OUTPUTS} == dict.fromkeys(self.OUTPUTS, end)
        server.expect_ledger(accepted=len(self.OUTPUTS) * end, stored=len(self.OUTPUTS) * end)

    @pytest.mark.parametrize("killed_again", [False, True])
    def test_every_line_is_delivered_once(self, server, killed_again):
        if killed_again:
            server.crash_and_restart()
        self.extend_and_drain(server, SOURCE_LINES, SOURCE_LINES + 10)
        server.restart()
        self.extend_and_drain(server, SOURCE_LINES + 10, SOURCE_LINES + 20)

    def test_order_is_kept_across_the_upgrade(self, server, tmp_path):
        self.extend_and_drain(server, SOURCE_LINES, SOURCE_LINES + 10)
        assert [name for name in self.OUTPUTS if lines(tmp_path / name) != numbered(0, SOURCE_LINES + 10)] == []

    def test_old_ids_have_receipts(self, server, tmp_path):
        receipt = server.expect_receipt(relocation.line_ids("saved", tmp_path / "saved.in")[50], "stored")
        assert [row["destination"] for row in receipt["destinations"]] == ["file:saved.out"]
        server.expect_receipt(digest("keyed", "50"), "stored")
        server.expect_receipt(relocation.line_ids("intent", tmp_path / "intent.in")[samples.UNNOTED_LINE], "stored")
        waiting = relocation.line_ids("late", tmp_path / "late.in")[50]
        states = {row["destination"]: row["state"] for row in server.expect_receipt(waiting, "queued")["destinations"]}
        assert states == {"file:late.out": "stored", "file:missing/late.out": "queued"}
        (tmp_path / "missing").mkdir()
        server.expect_receipt(waiting, "stored")

    def test_an_old_id_field_is_still_a_duplicate(self, server, tmp_path):
        append(tmp_path / "keyed.in", numbered(SOURCE_LINES - 10, SOURCE_LINES + 1))
        expect_lines(tmp_path / "keyed.out", numbered(0, SOURCE_LINES + 1))


LATE = {"sources": ["file:late.in?follow=yes"], "to": ["file:late.out?once=no", "file:missing/late.out?once=no"]}
NAMED = {
    field: [{"name": f"{field}{index}", "url": url} for index, url in enumerate(urls)] for field, urls in LATE.items()
}
RECONFIGURATIONS = {
    "named": [action("late", **NAMED)],
    "renamed": [action("sales", renamed_from="late", **LATE)],
    "absent-at-first": ["", action("late", **LATE)],
}


@pytest.mark.parametrize("change", RECONFIGURATIONS)
def test_order_and_state_survive_a_configuration_change_with_the_upgrade(serve, tmp_path, change):
    relocation.unpack(FOLDER / "sources.tar.xz", tmp_path)
    append(tmp_path / "late.in", numbered(SOURCE_LINES, SOURCE_LINES + 10))
    (tmp_path / "missing").mkdir()
    first, *later = RECONFIGURATIONS[change]
    server = serve(first)
    for configuration in later:
        server.reload(configuration)
    for name in ("late.out", "missing/late.out"):
        expect_lines(tmp_path / name, numbered(0, SOURCE_LINES + 10))
    server.expect_ledger(in_flight=0, dead_lettered=0)


class TestCallers:
    @pytest.fixture
    def webhook(self, make_webhook):
        return make_webhook()

    @pytest.fixture
    def start(self, serve, tmp_path, webhook):
        relocation.unpack(FOLDER / "callers.tar.xz", tmp_path, webhook.address)
        return lambda: serve(samples.CALLERS.format(webhook=webhook.address))

    def test_waiting_and_delayed_messages_are_delivered_once(self, start, webhook, tmp_path):
        server = start()
        server.expect_receipt("soon", "stored")
        server.restart()
        server.expect_ledger(accepted=17, stored=13, dead_lettered=1, discarded=1, in_flight=2)
        assert sorted(received(webhook)) == ["a;b", *numbered(3, 6)]
        assert {"waiting", "envelope", "soon"} < set(webhook.ids())
        headers = webhook.requests[webhook.ids().index("envelope")]["headers"]
        assert (headers["x-flexi-key"], headers["content-type"], headers["trace"]) == ("customer 7", "text/csv", "17")
        assert lines(tmp_path / "orders.out") == [*numbered(0, 5), "a;b", *numbered(5, 6)]
        assert lines(tmp_path / "unnoted.out") == numbered(0, 1)

    def test_old_keys_have_receipts(self, start, webhook):
        webhook.always = UNAVAILABLE
        server = start()
        for key, state in {
            "delivered": "stored",
            "dead": "dead_lettered",
            "waiting": "queued",
            "later": "queued",
        }.items():
            states = {row["destination"]: row["state"] for row in server.get(f"/receipts/{key}")["destinations"]}
            assert states == {"file:orders.out": "queued" if key == "later" else "stored", webhook.address: state}, key

    def test_old_keys_are_still_known(self, start):
        server = start()
        for key, number in {"delivered": 0, "waiting": 3, "later": 6}.items():
            assert server.post({"n": number}, key=key).status_code == 202, key
            assert server.post({"n": -1}, key=key).status_code == 409, key
        server.expect_ledger(accepted=17)

    def test_an_old_dead_letter_is_replayed_to_its_destination_only(self, start, webhook, tmp_path):
        server = start()
        [letter] = server.get("/dlq")
        assert (letter["id"], letter["action"], letter["attempts"]) == ("dead", f"orders@{webhook.address}", 1)
        assert "no such customer" in letter["reason"]
        server.cli("dlq", "replay", "dead")
        server.expect_receipt("dead", "stored")
        server.expect_ledger(accepted=17, dead_lettered=0)
        assert received(webhook).count('{"n": 1}') == lines(tmp_path / "orders.out").count('{"n": 1}') == 1


@pytest.mark.parametrize("name", COPIES)
class TestCopies:
    def resume(self, folder, name):
        """Runs the same command twice, and yields the lines of each destination with the expected ones."""
        relocation.unpack(FOLDER / f"{name}.tar.xz", folder)
        (folder / "missing").mkdir()
        for _ in range(2):
            with copying(folder, "file:copy.in", *COPIES[name]) as copy:
                copy.finish()
        yield lines(folder / "copy.out"), numbered(0, COPY_LINES)
        if len(COPIES[name]) > 1:
            yield lines(folder / "missing/copy.out"), numbered(20, COPY_LINES)

    def test_a_half_finished_copy_is_completed(self, tmp_path, name):
        for got, wanted in self.resume(tmp_path, name):
            assert len(got) == len(wanted)
            assert set(got) == set(wanted)

    def test_order_is_kept_across_the_upgrade(self, tmp_path, name):
        for got, wanted in self.resume(tmp_path, name):
            assert got == wanted
