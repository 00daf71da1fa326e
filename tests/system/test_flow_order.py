# SPDX-License-Identifier: Apache-2.0
"""Order is kept through outages, restarts and partial failures."""

import json
import time

import pytest
from flow_support import (  # noqa: F401
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    keyed,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    until,
)
from waiting import OUTAGE_SECONDS

SOURCE = ["file:in?follow=yes"]


@pytest.mark.outage
@pytest.mark.parametrize("interruption", ["restart", "crash_and_restart"])
def test_a_file_receives_its_backlog_in_order(serve, tmp_path, interruption):
    append(tmp_path / "in", [])
    server = serve(
        action(sources=SOURCE, to=["file:missing/out", "file:healthy"]),
        FLEXI_QUEUE_RETRY_FACTOR=2,
        FLEXI_QUEUE_MAX_RETRY_DELAY="1s",
    )
    for step in range(40):
        append(tmp_path / "in", numbered(10 * step, 10 * step + 10))
        time.sleep(OUTAGE_SECONDS / 30)
        if step == 10:
            getattr(server, interruption)()
        if step == 35:
            (tmp_path / "missing").mkdir()
    expect_lines(tmp_path / "missing/out", numbered(0, 400))
    expect_lines(tmp_path / "healthy", numbered(0, 400))
    server.expect_ledger(accepted=800, stored=800)


def test_reloads_under_load_lose_and_repeat_nothing(serve, tmp_path):
    """Each reload reopens the source and the destination. The destination has no file journal that could hide a
    repeat."""

    def configuration(step):
        return action(
            sources=[SOURCE[0] + "&format=lines" * (step % 2)],
            to=[f"file:out?once=no&max_bytes={100 + step}MB"],
            retention="0",
        )

    append(tmp_path / "in", [])
    server = serve(configuration(0))
    for step in range(20):
        append(tmp_path / "in", numbered(5000 * step, 5000 * step + 5000))
        server.reload(configuration(step + 1))
    server.expect_ledger(accepted=100_000, stored=100_000)
    expect_lines(tmp_path / "out", numbered(0, 100_000))


def test_messages_of_callers_keep_the_order_of_their_acceptance(serve, tmp_path):
    server = serve(action(to=["file:missing/out"]))
    for number in range(60):
        server.send({"n": number})
        if number == 40:
            (tmp_path / "missing").mkdir()
    expect_lines(tmp_path / "missing/out", numbered(0, 60))


@pytest.mark.parametrize("failure", [UNAVAILABLE, (500, b"", {}), "cut"], ids=["503", "500", "cut"])
def test_a_webhook_receives_each_key_in_order(serve, make_webhook, tmp_path, failure):
    webhook = make_webhook()
    webhook.script.extend([(200, b"", {}), failure, failure] * 15)
    append(tmp_path / "in", [keyed(str(number % 5), number) for number in range(100)])
    serve(action(sources=SOURCE, to=[webhook.url]), FLEXI_QUEUE_MAX_ATTEMPTS=100).expect_ledger(stored=100)
    for key in range(5):
        attempts = [
            json.loads(request["body"])["n"]
            for request in webhook.requests
            if request["headers"]["x-flexi-key"] == str(key)
        ]
        assert attempts == sorted(attempts)
        assert set(attempts) == set(range(key, 100, 5))


def test_a_stalled_key_holds_up_only_itself_also_after_a_crash(serve, make_webhook, tmp_path):
    webhook = make_webhook()
    webhook.script.append("silence")
    append(tmp_path / "in", [keyed("slow", 0)])
    server = serve(action(sources=SOURCE, to=[webhook.url]))
    until(lambda: webhook.requests, "the first request is in flight")
    append(tmp_path / "in", [keyed("slow", 1), keyed("fast", 2), keyed("fast", 3)])
    server.expect_ledger(stored=2, in_flight=2)
    server.crash_and_restart()
    server.expect_ledger(stored=4)
    assert [json.loads(body)["n"] for body in received(webhook)] == [0, 2, 3, 0, 1]


def test_records_without_a_key_are_posted_concurrently(serve, make_webhook, tmp_path):
    webhook = make_webhook("late")
    append(tmp_path / "in", numbered(0, 8))
    server = serve(action(sources=SOURCE, to=[webhook.url]))
    until(lambda: len(webhook.requests) == 8, "all requests are in flight")
    webhook.release.set()
    server.expect_ledger(stored=8)


def test_a_rejected_record_does_not_disturb_its_batch(serve, tmp_path):
    append(tmp_path / "in", [*numbered(0, 100), "[1]", *numbered(100, 200), "[2]"])
    serve(action(sources=SOURCE, to=["file:out?format=csv"])).expect_ledger(stored=200, dead_lettered=2)
    assert lines(tmp_path / "out") == ["n", *map(str, range(200))]
