# SPDX-License-Identifier: Apache-2.0
"""Receipts report what happened and when, for the whole retention period."""

import datetime
import os

import pytest
from flow_support import (  # noqa: F401
    action,
    append,
    copy,
    digest,
    expect_lines,
    in_seconds,
    lines,
    make_webhook,
    numbered,
    serve,
    until,
)

NO_KEPT_IDS = {"FLEXI_QUEUE_KEEP_IDS": 0, "FLEXI_QUEUE_MAX_KEPT_IDS": 0}


def time_of(receipt, field="at"):
    return datetime.datetime.fromisoformat(receipt[field])


def test_the_receipt_and_the_ledger_follow_a_message(serve, tmp_path):
    server = serve(action(to=["file:out", "file:missing/out"]))
    message = server.send({})
    server.expect_ledger(accepted=2, stored=1, in_flight=1)
    server.crash_and_restart()
    assert sorted(row["state"] for row in server.expect_receipt(message, "queued")["destinations"]) == [
        "queued",
        "stored",
    ]
    (tmp_path / "missing").mkdir()
    server.expect_receipt(message, "stored")
    server.expect_ledger(accepted=2, stored=2, in_flight=0)


def test_a_filtered_message_has_its_own_state(serve, make_webhook, tmp_path):
    append(tmp_path / "in", numbered(0, 10))
    server = serve(
        action(sources=["file:in?id=n"], to=["file:out", make_webhook().url], when="payload ->> '$.n' % 2 = 1")
    )
    server.expect_ledger(accepted=20, stored=20, filtered=10)
    server.crash_and_restart()
    for number, state in ((4, "filtered"), (5, "stored")):
        assert [
            row["state"] for row in server.expect_receipt(digest("orders", str(number)), state)["destinations"]
        ] == [state, state]
    assert "filtered" in server.cli("receipt", digest("orders", "4"))
    assert lines(tmp_path / "out") == numbered(0, 10)[1::2]


@pytest.mark.parametrize("cause", ["delay", "outage"])
def test_a_receipt_has_the_time_of_the_delivery(serve, tmp_path, cause):
    server = serve(action(to=["file:missing/out"]))
    due = in_seconds(1)
    message = server.send({}, at=due if cause == "delay" else None)
    accepted = in_seconds(0)
    if cause == "outage":
        until(lambda: in_seconds(0) > due, "the outage is over")
    (tmp_path / "missing").mkdir()
    receipt = server.expect_receipt(message, "stored")
    assert time_of(receipt, "accepted_at") <= accepted
    assert due - datetime.timedelta(milliseconds=1) <= time_of(receipt) <= in_seconds(0)


def test_a_receipt_names_the_source_and_the_time_of_its_hop(serve, tmp_path):
    append(tmp_path / "in", numbered(0, 1))
    [hop] = serve(action(sources=["file:in?id=n"], to=["file:out"])).expect_receipt(digest("orders", "0"), "stored")[
        "hops"
    ]
    assert hop["at"] == "from:file:in"
    assert in_seconds(-60) < time_of(hop, "time") <= in_seconds(0)


def test_receipts_are_not_limited_by_the_number_of_kept_ids(serve, make_webhook, tmp_path):
    webhook = make_webhook()
    append(tmp_path / "in", numbered(0, 20))
    server = serve(
        action(sources=["file:in"], to=[webhook.url]) + action("brief", to=["file:brief"], retention="0"), **NO_KEPT_IDS
    )
    server.send({}, key="caller")
    server.expect_ledger(stored=21)
    server.expect_receipt(server.send({}, "brief"), "unknown")  # trimming has run
    server.restart()
    assert [server.state_of(message) for message in webhook.ids()] == ["stored"] * 21


@pytest.mark.parametrize("retention", ["0", "1s"])
def test_retention_removes_delivered_records_only(serve, tmp_path, retention):
    server = serve(
        action(to=["file:out", "file:missing/out"], retention=retention)
        + action("done", to=["file:done"], retention=retention),
        **NO_KEPT_IDS,
    )
    waiting = server.send({"n": 0})
    server.expect_receipt(server.send({}, "done"), "unknown")
    server.restart()
    server.expect_receipt(waiting, "queued")
    (tmp_path / "missing").mkdir()
    expect_lines(tmp_path / "missing/out", numbered(0, 1))
    server.expect_ledger(accepted=3, stored=3)


def test_retention_by_size_removes_the_oldest_records(serve):
    server = serve(action(to=["file:out"], retention_max_bytes="1MiB"), **NO_KEPT_IDS)
    messages = [server.send({"noise": os.urandom(100_000).hex()}, ack="stored") for _ in range(15)]
    server.expect_receipt(messages[0], "unknown")
    assert server.state_of(messages[-1]) == "stored"


def test_a_finished_copy_keeps_no_records(tmp_path):
    append(tmp_path / "in", [os.urandom(100).hex() for _ in range(50_000)])
    assert copy(tmp_path, "file:in", "file:out").returncode == 0
    assert (tmp_path / "out").read_bytes() == (tmp_path / "in").read_bytes()
    assert sum(file.stat().st_size for file in (tmp_path / "data").rglob("*")) < 5 << 20
