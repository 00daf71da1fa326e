# SPDX-License-Identifier: Apache-2.0
"""Destinations share no worker slots, and actions share no quota."""

import fcntl

import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    make_webhook,
    numbered,
    received,
    serve,
    until,
)

OTHERS = action("others", to=["file:others"])


def expect_others_to_work(server):
    server.expect_receipt(server.send({"n": 0}, "others"), "stored")
    server.expect_receipt(server.send({"name": "a", "data": "b"}, "log", via="amqp", ack="accepted"), "stored")


def test_a_stalled_webhook_delays_nothing_else(serve, make_webhook, tmp_path):
    stalled, healthy = make_webhook("late"), make_webhook((200, b"", {}))
    append(tmp_path / "in", numbered(0, 400))
    server = serve(action(sources=["file:in"], to=[stalled.url, healthy.url, "file:out"]) + OTHERS)
    expect_lines(tmp_path / "out", numbered(0, 400))
    server.expect_ledger(stored=800, in_flight=400)
    expect_others_to_work(server)
    pending = {row["destination"]: row["pending"] for row in server.get("/system")["destinations"]}
    assert pending == {stalled.address: 400, healthy.address: 0, "file:out": 0, "file:others": 0}
    stalled.release.set()
    server.expect_ledger(in_flight=0, dead_lettered=0)


@pytest.mark.parametrize("answer", [REJECTED, UNAVAILABLE], ids=["dead", "pending"])
def test_a_full_action_leaves_room_for_the_others(serve, make_webhook, answer):
    webhook = make_webhook(answer)
    server = serve(action(to=[webhook.url]) + OTHERS, FLEXI_QUEUE_MAX_MESSAGES=5)
    for number in range(5):
        server.send({"n": number})
    server.expect_dead_letters(5 if answer == REJECTED else 0)
    assert server.post({"n": 5}).status_code == 429
    expect_others_to_work(server)


def test_a_full_action_pauses_its_source_and_alerts(serve, make_webhook, tmp_path):
    operator = make_webhook()
    alerts = {
        "FLEXI_ALERTS_TO": operator.url,
        "FLEXI_ALERTS_AFTER": 0,
        "FLEXI_ALERTS_INTERVAL": "50ms",
        "FLEXI_ALERTS_DISK_PERCENT": 100,
    }
    append(tmp_path / "in", numbered(0, 40_000))
    server = serve(
        action(sources=["file:in"], to=["file:missing/out"]) + OTHERS, FLEXI_QUEUE_MAX_MESSAGES=1000, **alerts
    )
    until(
        lambda: any("orders" in text and "paused" in text for text in received(operator)),
        "an alert names the paused action",
    )
    assert server.post({}).status_code == 429
    expect_others_to_work(server)
    assert server.get("/ledger")["in_flight"] <= 1000 + 16_384, "the quota is exceeded by at most one batch"
    (tmp_path / "missing").mkdir()
    expect_lines(tmp_path / "missing/out", numbered(0, 40_000))


@pytest.mark.timing
def test_a_blocked_connector_delays_no_other_destination(serve, tmp_path):
    """Unlike a webhook, a connector blocks its thread. This one waits up to four seconds for a lock in each attempt."""
    with (tmp_path / ".blocked.flexiconnect").open("w") as journal:
        fcntl.flock(journal, fcntl.LOCK_EX)
        server = serve(action(to=["file:blocked", "file:out"]))
        first = server.send({"n": 0})
        until((tmp_path / "blocked").exists, "the first attempt has begun")
        server.send({"n": 1})
        expect_lines(tmp_path / "out", numbered(0, 2))
        assert not any("last_error" in row for row in server.get("/backlogs")), (
            "the other destination waited until the attempt had failed"
        )
    server.expect_receipt(first, "stored")
