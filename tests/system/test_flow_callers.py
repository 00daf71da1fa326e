# SPDX-License-Identifier: Apache-2.0
"""What the request queue promised to callers and operators also holds on the journal."""

import concurrent.futures
import json
import time

import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    expect_lines,
    in_seconds,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    until,
)

FAILED = (500, b"", {})


def test_ack_stored_is_answered_after_the_delivery(serve, tmp_path):
    server = serve(action(to=["file:out"]))
    for number in range(5):
        for _ in range(2):
            server.send({"n": number}, ack="stored", key=f"key-{number}")
            assert lines(tmp_path / "out") == numbered(0, number + 1)
    server.expect_ledger(accepted=5, stored=5)


def test_ack_stored_reports_a_rejection_and_frees_the_key(serve, make_webhook):
    webhook = make_webhook(REJECTED)
    server = serve(action(to=[webhook.url]))
    answer = server.post({}, ack="stored", key="one")
    assert (answer.status_code, answer.json()["message"]) == (400, "no such customer")
    server.expect_ledger(in_flight=0, dead_lettered=0)
    webhook.always = None
    server.send({}, ack="stored", key="one")
    assert len(webhook.requests) == 2


def test_a_message_whose_caller_was_told_of_a_failure_is_not_delivered_later(serve, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    server = serve(action(to=[webhook.url]))
    answer = server.http.post(
        "/handle", json={"action": "orders", "orders": {}, "ack": "stored"}, headers={"X-Flexi-Timeout-Ms": "500"}
    )
    assert answer.status_code in (503, 504)
    server.expect_ledger(in_flight=0)
    server.terminate()
    webhook.always = None
    webhook.requests.clear()
    server.start().send({"n": 0})
    server.expect_ledger(stored=1, in_flight=0)
    assert received(webhook) == numbered(0, 1)


@pytest.mark.parametrize(
    ("answer", "state", "repeat"),
    [(None, "stored", 202), (UNAVAILABLE, "queued", 202), (REJECTED, "dead_lettered", 409)],
)
def test_a_reused_key_is_recognised_after_a_crash(serve, make_webhook, answer, state, repeat):
    server = serve(action(to=[make_webhook(answer).url]))
    server.expect_receipt(server.send({"n": 0}, key="one"), state)
    server.crash_and_restart()
    assert server.post({"n": 0}, key="one").status_code == repeat
    assert server.post({"n": 1}, key="one").status_code == 409
    server.expect_ledger(accepted=1)


def test_concurrent_callers_with_one_key_make_one_message(serve, tmp_path):
    server = serve(action(to=["file:out?once=no"]))
    with concurrent.futures.ThreadPoolExecutor(8) as callers:
        list(callers.map(lambda call: server.send({"n": call // 8}, key=f"key-{call // 8}"), range(80)))
    server.expect_ledger(accepted=10, stored=10)
    assert sorted(lines(tmp_path / "out")) == numbered(0, 10)


def test_a_key_is_forgotten_after_keep_ids(serve, make_webhook):
    webhook = make_webhook()
    server = serve(action(to=[webhook.url]), FLEXI_QUEUE_KEEP_IDS="1s")
    began = time.monotonic()
    until(lambda: server.send({}, key="one") and len(webhook.requests) == 2, "the key is accepted as a new message")
    assert time.monotonic() - began >= 1


@pytest.mark.parametrize(
    "limit", [{"FLEXI_QUEUE_MAX_MESSAGES": 3}, {"FLEXI_QUEUE_MAX_BYTES": "1MiB"}], ids=["messages", "bytes"]
)
def test_a_full_action_answers_429_until_it_has_drained(serve, tmp_path, limit):
    server, payload = serve(action(to=["file:missing/out"]), **limit), {"text": "x" * 300_000}
    assert [server.post(payload).status_code for _ in range(4)] == [202, 202, 202, 429]
    server.restart()
    refused = server.post(payload)
    assert (refused.status_code, "retry-after" in refused.headers) == (429, True)
    (tmp_path / "missing").mkdir()
    for count in range(3, 8):  # delivered history does not count
        server.expect_ledger(accepted=count, stored=count)
        server.send(payload)


def test_a_delayed_message_survives_a_crash_and_holds_up_no_other(serve, tmp_path):
    server = serve(action(to=["file:out", "file:second"]))
    due = in_seconds(2)
    server.send({"n": 2}, key="later", at=in_seconds(3600))
    server.send({"n": 1}, at=due)
    server.expect_receipt(server.send({"n": 0}), "stored")
    server.crash_and_restart()
    expect_lines(tmp_path / "out", numbered(0, 2))
    assert in_seconds(0) >= due
    server.expect_ledger(stored=4, in_flight=2)
    server.expect_receipt("later", "queued")


@pytest.mark.parametrize(("fields", "attempts"), [({}, 2), ({"retry": {"attempts": 4, "first": "10ms"}}, 4)])
def test_only_failed_attempts_count_towards_the_limit(serve, make_webhook, fields, attempts):
    webhook = make_webhook(FAILED)
    webhook.script.extend([UNAVAILABLE] * 5)
    server = serve(action(to=[webhook.url], **fields), FLEXI_QUEUE_MAX_ATTEMPTS=2)
    message = server.send({})
    server.expect_receipt(message, "dead_lettered")
    assert webhook.ids() == [message] * (5 + attempts)


def test_retry_after_is_respected(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.append((429, b"", {"Retry-After": "1"}))
    server = serve(action(to=[webhook.url]))
    began = time.monotonic()
    server.expect_receipt(server.send({}), "stored")
    assert time.monotonic() - began >= 1


def test_a_message_that_is_in_flight_at_every_crash_is_set_aside(serve, make_webhook):
    webhook = make_webhook("silence")
    server = serve(action(to=[webhook.url]), FLEXI_QUEUE_DELIVERY_LIMIT=2)
    message = server.send({})
    for crash in range(4):
        until(
            lambda crash=crash: len(webhook.requests) > crash or server.get("/dlq"),
            "the message is in flight or set aside",
        )
        server.crash_and_restart()
    server.expect_receipt(message, "dead_lettered")
    webhook.always = None
    server.expect_receipt(server.send({}), "stored")


def test_a_dead_letter_is_replayed_with_an_edited_payload(serve, tmp_path):
    server = serve(action(to=["file:out?format=csv"]))
    server.send([1], key="one")
    [letter] = server.expect_dead_letters(1)
    assert set(letter) == {"id", "action", "payload", "reason", "attempts", "accepted_at", "dead_at"}
    assert (letter["id"], letter["action"], letter["attempts"]) == ("one", "orders@file:out", 1)
    server.crash_and_restart()
    assert server.get("/dlq/one") == letter
    replayed = server.http.post("/dlq/one/replay", json={"payload": {"n": 1}})
    assert replayed.status_code == 200, replayed.text
    server.expect_receipt("one", "stored")
    assert (server.post([1], key="one").status_code, server.post({"n": 1}, key="one").status_code) == (409, 202)
    assert server.http.post("/dlq/one/replay").status_code == 404
    server.expect_ledger(accepted=1, stored=1)
    assert lines(tmp_path / "out") == ["n", "1"]


def test_dead_letters_of_one_message_are_selected_by_destination(serve, make_webhook):
    first, second = make_webhook(REJECTED), make_webhook(REJECTED)
    server = serve(action(to=[first.url, second.url]))
    server.send({}, key="one")
    server.expect_dead_letters(2)
    assert server.http.delete("/dlq/one").status_code == 409
    first.always = None
    server.cli("dlq", "replay", "one", "--action", f"orders@{first.address}")
    server.cli("dlq", "discard", "one")
    server.expect_ledger(accepted=2, stored=1, discarded=1)
    assert (len(first.requests), len(second.requests)) == (2, 1)


def test_pages_and_sweeps_cover_destinations_and_the_request_queue(serve, make_webhook):
    webhook = make_webhook(REJECTED)
    server = serve(action(to=[webhook.url]) + action("calls", url=webhook.url))
    messages = []
    for name in ("orders", "calls", "orders", "orders", "calls"):
        messages.append(server.send({}, name, via="amqp", ack="accepted"))
        server.expect_dead_letters(len(messages))
    assert server.get("/system")["queue"]["dead_letters"] == 5
    pages = [server.http.get("/dlq", params={"limit": 2}).json()]
    while "next" in pages[-1]:
        pages.append(server.http.get("/dlq", params={"limit": 2, "cursor": pages[-1]["next"]}).json())
    assert [letter["id"] for page in pages for letter in page["data"]] == messages[::-1]

    def sweep(method, path, **query):
        return server.http.request(method, path, params={"all": "true"} | query).json()["data"]["letters"]

    assert sweep("DELETE", "/dlq", before="2020-01-01T00:00:00Z") == 0
    assert sweep("POST", "/dlq/replay") == 5
    server.expect_dead_letters(5)
    assert len(webhook.requests) == 10
    assert sweep("DELETE", "/dlq", action=f"orders@{webhook.address}") == 3
    server.expect_ledger(accepted=5, discarded=3, dead_lettered=2)


def test_the_command_line_shows_a_dead_letters_numbers_unchanged(serve, make_webhook, tmp_path):
    payload = '{"total":19.90,"account":12345678901234567890123}'
    (tmp_path / "in").write_text(payload + "\n")
    server = serve(action(sources=["file:in"], to=[make_webhook(REJECTED).url]))
    server.expect_dead_letters(1)
    letter = json.loads(server.cli("dlq", "list", "--json"))[0]["id"]
    assert server.cli("dlq", "show", letter, "--payload-only") == payload + "\n"
    assert payload in server.cli("dlq", "show", letter) and payload in server.cli("dlq", "show", letter, "--json")
