# SPDX-License-Identifier: Apache-2.0
"""Webhooks in `to`: what their statuses mean, their options, and what is recorded of failed attempts."""

import base64
import json
import os
import urllib.parse

import pytest
from flow_support import REJECTED, UNAVAILABLE, action, keyed, make_webhook, received, serve, until  # noqa: F401
from program import run_cli
from webhook_receiver import signature

SLOW_RETRIES = {"FLEXI_QUEUE_RETRY_DELAY": "1h"}


def erp(webhook, **fields):
    return action(to=[{"name": "erp", "url": webhook.url, **fields}])


def destination(server, index=0):
    return server.get("/flows")[0]["destinations"][index]


def expect_destination(server, **fields):
    return server.expect(lambda: destination(server), fields)


def failures(server, message_id):
    return [
        event
        for event in server.get(f"/flows/messages/{message_id}")["destinations"][0]["timeline"]
        if event["event"] == "failed"
    ]


def token(value, seconds=3600):
    return (
        200,
        json.dumps({"access_token": value, "token_type": "Bearer", "expires_in": seconds}).encode(),
        {"Content-Type": "application/json"},
    )


@pytest.mark.parametrize("status", [307, 401, 403, 408, 500, 502, 503])
def test_messages_outlast_the_queues_attempts_and_the_destination_is_failing(serve, make_webhook, status):
    webhook = make_webhook((status, b"<html>not now</html>", {}))
    server = serve(erp(webhook))
    message = server.send({"n": 1})
    assert str(status) in expect_destination(server, state="failing")["because"]
    until(lambda: len(webhook.requests) > 8, "it is tried more often than queue.max_attempts")
    webhook.always = None
    server.expect_receipt(message, "stored")
    assert str(status) in expect_destination(server, state="ok", dead_letters=0)["last_error"]


def test_configured_attempts_end_in_a_dead_letter(serve, make_webhook):
    webhook = make_webhook((500, b"", {}))
    server = serve(erp(webhook, retry={"attempts": 2}))
    server.send({})
    assert server.expect_dead_letters(1)[0]["attempts"] == len(webhook.requests) == 2
    assert "500" in server.get("/dlq")[0]["reason"]


def test_a_destination_that_answers_404_is_failing(serve, make_webhook):
    server = serve(erp(make_webhook((404, b"", {}))))
    server.send({})
    assert "404" in expect_destination(server, state="failing", dead_letters=1)["because"]


def test_a_destination_that_times_out_is_failing(serve, make_webhook):
    server = serve(erp(make_webhook("silence"), timeout="200ms"))
    message = server.send({})
    expect_destination(server, state="failing", pending=1)
    assert until(lambda: failures(server, message), "the attempt is stored")[0]["duration_ms"] >= 190


@pytest.mark.parametrize("after", ["120", "9" * 20])
def test_retry_after_holds_the_whole_destination(serve, make_webhook, after):
    webhook, other = make_webhook(), make_webhook()
    webhook.script.append((429, b"", {"Retry-After": after}))
    server = serve(action(to=[{"name": "erp", "url": webhook.url}, {"name": "other", "url": other.url}]))
    server.send(1)
    until(lambda: "held_until" in destination(server), "it is held")
    server.send(2)
    until(lambda: len(other.requests) == 2, "the other destination has both")
    assert received(webhook) == ["1"]
    assert server.cli("flows", "retry", "orders@erp").split() == ["retrying", "orders@erp"]
    expect_destination(server, state="ok", pending=0)
    assert sorted(received(webhook)) == ["1", "1", "2"]


def test_410_pauses_the_destination_until_it_is_resumed(serve, make_webhook):
    webhook = make_webhook((410, b"", {}))
    server = serve(erp(webhook))
    message = server.send({})
    paused = expect_destination(server, state="paused", paused_by="receiver", pending=1, dead_letters=0)
    assert "410" in paused["because"]
    webhook.always = None
    server.restart()
    expect_destination(server, state="paused", pending=1)
    server.cli("flows", "resume", "orders@erp")
    server.expect_receipt(message, "stored")


def test_a_failing_message_holds_back_only_its_key(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.append((500, b"", {}))
    server = serve(erp(webhook), **SLOW_RETRIES)
    first = server.send(json.loads(keyed("a", 1)))
    until(lambda: failures(server, first), "it has failed")
    server.send(json.loads(keyed("a", 2)))
    server.expect_receipt(server.send(json.loads(keyed("b", 3))), "stored")
    assert [json.loads(body)["n"] for body in received(webhook)] == [1, 3]


def test_failed_attempts_are_recorded(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.extend([(500, b"Traceback: " + b"x" * 5000, {}), "cut", REJECTED])
    server = serve(erp(webhook))
    message = server.send({})
    server.expect_dead_letters(1)
    server.restart()
    first, cut, last = failures(server, message)
    assert (first["status"], first["response"]) == (500, ("Traceback: " + "x" * 5000)[:1024])
    assert first["duration_ms"] > 0
    assert "status" not in cut
    assert (last["attempt"], last["status"], last["response"]) == (3, 400, REJECTED[1].decode())
    assert first["at"] < cut["at"] < last["at"]


def test_a_callers_key_has_its_action_in_webhook_id(serve, make_webhook):
    webhook = make_webhook()
    server = serve(action("orders", to=[webhook.url]) + action("refunds", to=[webhook.url]))
    for name in ("orders", "refunds"):
        server.send({}, name, key="order-17")
    until(lambda: len(webhook.requests) == 2, "both arrive")
    headers = [request["headers"] for request in webhook.requests]
    assert {each["webhook-id"] for each in headers} == {"orders:order-17", "refunds:order-17"}
    assert {each[name] for each in headers for name in ("x-flexi-id", "idempotency-key")} == {"order-17"}


def test_headers_login_method_and_references(serve, make_webhook, tmp_path):
    webhook = make_webhook()
    (tmp_path / "key").write_text("from-a-file\n")
    url = f"http://me:${{PASSWORD}}@127.0.0.1:{webhook.port}/in?timeout=1&tag=a%20b"
    headers = {"X-Api-Key": "${file:key}", "X-Literal": "$${PASSWORD}"}
    server = serve(action(to=[{"url": url, "method": "put", "headers": headers}]), PASSWORD="p@ss/word")
    server.expect_receipt(server.send({}), "stored")
    request = webhook.requests[0]
    assert (request["method"], request["path"]) == ("PUT", "/in?timeout=1&tag=a%20b")
    assert request["headers"]["authorization"] == "Basic " + base64.b64encode(b"me:p@ss/word").decode()
    assert (request["headers"]["x-api-key"], request["headers"]["x-literal"]) == ("from-a-file", "${PASSWORD}")


@pytest.mark.parametrize(
    ("fields", "complaint"),
    [
        ({"url": "http://127.0.0.1:1/${NOT_SET}"}, "NOT_SET"),
        ({"headers": {"X-Key": "${file:missing}"}}, "missing"),
        ({"headers": {"X-Key": "a\r\nX-Other: b"}}, "X-Key"),
        ({"headers": {"Content-Length": "3"}}, "Content-Length"),
        ({"secret_file": "missing"}, "missing"),
        ({"method": "get"}, "post, put"),
        ({"timout": "1s"}, "timeout"),
        ({"ordered": True, "concurrency": 4}, "one request at a time"),
        ({"oauth": {"client_id": "me"}}, "token_url"),
        ({"url": "file:out", "method": "put"}, "method"),
    ],
)
def test_a_wrong_option_is_refused(tmp_path, fields, complaint):
    (tmp_path / "flexiconnect.toml").write_text(action(to=[{"name": "erp", "url": "http://127.0.0.1:1/in"} | fields]))
    checked = run_cli("check-config", cwd=tmp_path)
    assert checked.returncode != 0
    assert complaint in checked.stdout + checked.stderr


def test_an_oauth_token_is_reused_and_replaced_after_401(serve, make_webhook):
    webhook, tokens = make_webhook(), make_webhook()
    tokens.script.extend([UNAVAILABLE, token("first"), token("second")])
    server = serve(
        erp(
            webhook,
            oauth={"token_url": tokens.url, "client_id": "me", "client_secret": "s3cret", "scope": "read write"},
        )
    )
    for message in [server.send(number) for number in range(5)]:
        server.expect_receipt(message, "stored")
    webhook.script.append((401, b"", {}))
    server.expect_receipt(server.send(5), "stored")
    assert [request["headers"]["authorization"] for request in webhook.requests] == ["Bearer first"] * 6 + [
        "Bearer second"
    ]
    asked = tokens.requests[-1]
    assert urllib.parse.parse_qs(asked["body"].decode()) == {
        "grant_type": ["client_credentials"],
        "scope": ["read write"],
    }
    assert asked["headers"]["authorization"] == "Basic " + base64.b64encode(b"me:s3cret").decode()


def test_each_destination_has_its_own_filter_shape_and_secret(serve, make_webhook, tmp_path):
    large, plain = make_webhook(), make_webhook()
    secret = "whsec_" + base64.b64encode(os.urandom(32)).decode()
    (tmp_path / "secret").write_text(secret)
    own = {
        "when": "payload ->> '$.total' > 100",
        "shape": "json_object('sum', payload ->> '$.total')",
        "secret_file": "secret",
    }
    server = serve(action(to=[{"url": large.url} | own, plain.url]))
    for total in (5, 500):
        server.send({"total": total})
    server.expect_ledger(stored=4, filtered=1)
    assert (received(large), len(plain.requests)) == (['{"sum":500}'], 2)
    headers = large.requests[0]["headers"]
    assert headers["webhook-signature"] == signature(
        secret, headers["webhook-id"], headers["webhook-timestamp"], b'{"sum":500}'
    )
    assert "webhook-signature" not in plain.requests[0]["headers"]


def send_while_paused(server, payloads):
    server.cli("flows", "pause", "orders")
    for payload in payloads:
        server.send(payload)
    server.cli("flows", "resume", "orders")


def test_an_ordered_destination_waits_for_each_message(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.extend([(200, b"", {}), (500, b"", {}), (500, b"", {})])
    server = serve(erp(webhook, ordered=True))
    send_while_paused(server, range(5))
    server.expect_ledger(stored=5)
    assert received(webhook) == ["0", "1", "1", "1", "2", "3", "4"]


def test_batches_are_json_lines_and_a_repeated_one_has_the_same_id(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.append((500, b"", {}))
    server = serve(erp(webhook, batch=3))
    send_while_paused(server, [{"n": number} for number in range(7)])
    server.expect_ledger(stored=7)
    assert [[json.loads(line)["n"] for line in body.splitlines()] for body in received(webhook)] == [
        [0, 1, 2],
        [0, 1, 2],
        [3, 4, 5],
        [6],
    ]
    ids = webhook.ids()
    assert (ids[0], len(set(ids))) == (ids[1], 3)
    assert "ndjson" in webhook.requests[0]["headers"]["content-type"]


def test_concurrency_limits_the_requests_in_flight(serve, make_webhook):
    webhook, other = make_webhook("late"), make_webhook()
    server = serve(action(to=[{"url": webhook.url, "concurrency": 2}, other.url]))
    for number in range(8):
        server.send(number)
    until(lambda: len(other.requests) == 8 and len(webhook.requests) >= 2, "the other destination has all")
    assert len(webhook.requests) == 2
    webhook.release.set()
    server.expect_ledger(stored=16)


def test_rate_spaces_the_requests(serve, make_webhook):
    webhook = make_webhook()
    server = serve(erp(webhook, rate=2))
    send_while_paused(server, range(7))
    server.expect_ledger(stored=7)
    sent = [int(request["headers"]["webhook-timestamp"]) for request in webhook.requests]
    assert max(sent) - min(sent) >= 2


def test_one_refused_message_of_a_batch_is_the_only_dead_letter(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.extend([REJECTED] * 3)
    server = serve(erp(webhook, batch=4))
    send_while_paused(server, range(4))
    server.expect_ledger(stored=3, dead_lettered=1)
    assert [body.split() for body in received(webhook)[:3]] == [["0", "1", "2", "3"], ["0", "1"], ["0"]]


def test_a_batch_wraps_what_is_not_plain_json(serve, make_webhook):
    webhook = make_webhook()
    server = serve(erp(webhook, batch=5))
    lookalike = {"$message": {"text": "a;b"}}
    table = {"$message": {"type": "text/csv", "text": "a;b"}}
    send_while_paused(server, [table, {"$message": {"json": lookalike}}, {"$message": {"text": ' {\n"n": 1}\n'}}])
    server.expect_ledger(stored=3)
    assert [json.loads(line) for line in received(webhook)[0].splitlines()] == [
        table,
        {"$message": {"json": lookalike}},
        {"n": 1},
    ]


def test_a_reload_reads_references_again(serve, make_webhook, tmp_path):
    webhook = make_webhook()
    (tmp_path / "key").write_text("old")
    server = serve(erp(webhook, headers={"X-Key": "${file:key}"}))
    (tmp_path / "key").write_text("new")
    assert [server.http.post("/system/reload").json()["data"]["changed"] for _ in range(2)] == [["orders"], []]
    server.expect_receipt(server.send({}), "stored")
    assert webhook.requests[0]["headers"]["x-key"] == "new"


def test_a_destination_is_still_failing_after_a_restart(serve, make_webhook):
    webhook = make_webhook((429, b"", {"Retry-After": "3600"}))
    server = serve(erp(webhook))
    message = server.send({})
    until(lambda: failures(server, message), "it has failed")
    server.restart()
    assert "429" in expect_destination(server, state="failing")["because"]
    assert len(webhook.requests) == 1


@pytest.mark.parametrize("seconds", [1.0, "1"])
def test_an_oauth_token_is_renewed_when_it_expires(serve, make_webhook, seconds):
    tokens = make_webhook(token("short", seconds))
    server = serve(erp(make_webhook(), oauth={"token_url": tokens.url, "client_id": "me", "client_secret": "s3cret"}))
    until(lambda: server.send({}) and len(tokens.requests) >= 2, "another token is fetched")
