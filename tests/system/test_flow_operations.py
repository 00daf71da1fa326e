# SPDX-License-Identifier: Apache-2.0
"""Seeing, searching, pausing, resetting and replaying flows, by the API and the CLI."""

import json
import subprocess

import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    in_seconds,
    lines,
    make_webhook,
    numbered,
    serve,
    until,
)
from program import BINARY, clean_environment, run_cli
from test_openapi import check

SHOP, ARCHIVE = {"name": "shop", "url": "file:in?follow=yes"}, {"name": "archive", "url": "file:out"}


@pytest.fixture
def server(serve, tmp_path):
    """Has delivered 100 lines of a file."""
    append(tmp_path / "in", numbered(0, 100))
    server = serve(action(sources=[SHOP], to=[ARCHIVE]))
    server.expect_ledger(stored=100)
    return server


def search(server, **query):
    """The payloads of all pages."""
    found, cursor = [], {}
    while True:
        answer = server.http.get("/flows/messages", params=query | cursor)
        check(answer, "get", "/flows/messages")
        assert answer.status_code == 200, answer.text
        found += [message["payload"] for message in answer.json()["data"]["messages"]]
        if not answer.json().get("next"):
            return found
        cursor = {"cursor": answer.json()["next"]}


def replay(server, *arguments):
    return json.loads(server.cli("messages", "replay", "--json", *arguments))


def test_the_overview_has_backlog_lag_and_errors(serve, make_webhook, tmp_path):
    append(tmp_path / "in", numbered(0, 10))
    server = serve(action(sources=[SHOP], to=[ARCHIVE, {"name": "erp", "url": make_webhook(UNAVAILABLE).url}]))
    server.expect(
        lambda: server.get("/flows")[0]["destinations"][1], {"label": "orders@erp", "state": "failing", "pending": 10}
    )
    server.expect(
        lambda: server.get("/flows")[0]["sources"][0], {"state": "read", "lag": 0, "position": "after line 10, byte 90"}
    )
    until(
        lambda: sum(minute["delivered"] for minute in server.get("/flows/history", action="orders")) == 10,
        "the history has the deliveries",
    )
    for path in ("/flows", "/flows/history", "/system"):
        check(server.http.get(path), "get", path)
    row = next(line for line in server.cli("top").splitlines() if "orders@erp" in line)
    assert row.split()[2:5] == ["failing", "0", "10"]
    assert "503" in row
    assert json.loads(server.cli("flows", "list", "--json"))[0]["action"] == "orders"
    wanted = {
        f'flexi_destination_{name}{{action="orders",destination="erp"}} {value}'
        for name, value in (("backlog_messages", 10), ("failing", 1))
    }
    until(lambda: wanted <= set(server.http.get("/metrics").text.splitlines()), "the metrics say the same")


def test_search_by_text_key_field_time_and_page(server):
    before = in_seconds(0).isoformat()
    order = {"order": {"id": 17}, "name": "Jürgen MÜLLER", "note": '50% "off"'}
    server.send({"$message": {"key": "customer 7", "json": order}})
    server.send({"order": {"id": 170}})
    assert search(server, limit=7)[2:] == numbered(0, 100)[::-1]
    for query in (
        {"q": "jürgen"},
        {"q": "OFF 50%"},
        {"key": "customer 7"},
        {"field": "order.id=17"},
        {"field": "$.name=Jürgen MÜLLER"},
    ):
        assert [json.loads(each) for each in search(server, **query)] == [order], query
    assert search(server, key="customer") == search(server, q="nobody") == []
    assert (len(search(server, since=before)), len(search(server, until=before))) == (2, 100)
    assert [each["payload"] for each in json.loads(server.cli("messages", "search", "--field", "n=42", "--json"))] == [
        '{"n": 42}'
    ]


def test_search_by_state(serve, make_webhook):
    webhook = make_webhook()
    server = serve(action(to=[{"name": "erp", "url": webhook.url}], when="payload != '\"filtered\"'"))
    server.expect_receipt(server.send("delivered"), "stored")
    server.expect_receipt(server.send("filtered"), "filtered")
    webhook.always = REJECTED
    server.expect_receipt(server.send("dead"), "dead_lettered")
    webhook.always = UNAVAILABLE
    server.send("waiting")
    server.send("delayed", at=in_seconds(3600))
    for state in ("delivered", "filtered", "dead", "waiting", "delayed"):
        assert search(server, state=state) == search(server, state=state, destination="orders@erp") == [f'"{state}"']


@pytest.mark.parametrize(
    "query",
    [
        {"state": "lost"},
        {"field": "n"},
        {"field": "l[1]=2"},
        {"since": "soon"},
        {"action": "ordres"},
        {"destination": "orders@nowhere"},
    ],
)
def test_a_wrong_search_is_an_error(server, query):
    answer = server.http.get("/flows/messages", params=query)
    assert answer.status_code in (400, 404)
    check(answer, "get", "/flows/messages")


def test_tail_prints_new_matching_messages(server, tmp_path):
    command = [BINARY, "messages", "tail", "wanted", "--json", "--url", server.url]
    with subprocess.Popen(
        command, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True, env=clean_environment({})
    ) as tail:
        try:
            assert tail.stderr.readline() == "waiting for messages\n"
            append(tmp_path / "in", ["wanted 1", "other", "wanted 2"])
            assert [json.loads(tail.stdout.readline())["payload"] for _ in range(2)] == ["wanted 1", "wanted 2"]
        finally:
            tail.kill()


def test_one_message_has_its_origin_headers_and_exact_bytes(server):
    from_file = server.get("/flows/messages", field="n=4")["messages"][0]
    shown = server.get(f"/flows/messages/{from_file['id']}")
    assert "shop" in shown["origin"]
    assert [event["event"] for event in shown["destinations"][0]["timeline"]] == ["accepted", "delivered"]
    binary = server.send({"$message": {"headers": {"trace": "17"}, "base64": "G1sySv8="}})
    answer = server.http.get(f"/flows/messages/{binary}")
    check(answer, "get", "/flows/messages/{id}")
    assert {
        "origin": "caller",
        "payload_base64": "G1sySv8=",
        "headers": [{"name": "trace", "value": "17"}],
    }.items() <= answer.json()["data"].items()
    assert "\x1b" not in server.cli("messages", "show", binary) + server.cli("messages", "search")


@pytest.mark.parametrize(
    ("label", "table"), [("orders@shop", "sources"), ("orders@archive", "destinations"), ("orders", "destinations")]
)
def test_a_pause_survives_a_crash(server, tmp_path, label, table):
    check(server.http.post("/flows/pause", json={"label": label}), "post", "/flows/pause")
    append(tmp_path / "in", numbered(100, 110))
    server.crash_and_restart()
    assert len(server.rows(table, "paused")) == 1
    server.expect_ledger(stored=100, in_flight=0 if table == "sources" else 10)
    server.cli("flows", "resume", label)
    expect_lines(tmp_path / "out", numbered(0, 110))


def test_a_source_is_reset(server, tmp_path):
    server.cli("sources", "reset", "orders@shop", "--new-ids", "--yes")
    expect_lines(tmp_path / "out", numbered(0, 100) * 2)
    assert len({message["id"] for message in server.get("/flows/messages", limit=500)["messages"]}) == 200


def test_a_reset_that_keeps_ids_doubles_nothing(server, tmp_path):
    server.cli("flows", "pause", "orders")
    append(tmp_path / "in", numbered(100, 101))
    server.expect_ledger(in_flight=1)
    assert "still has a backlog" in server.http.post("/sources/reset", json={"label": "orders@shop"}).json()["message"]
    server.cli("flows", "resume", "orders")
    server.expect_ledger(stored=101)
    server.cli("flows", "pause", "orders@shop")
    append(tmp_path / "in", numbered(101, 110))
    since = in_seconds(0).isoformat()
    server.cli("sources", "reset", "orders@shop", "--yes")
    server.cli("flows", "resume", "orders@shop")
    server.expect_ledger(stored=211)
    assert lines(tmp_path / "out") == numbered(0, 110)
    for conditions in ([], ["--since", since], ["--state", "delivered"]):
        assert replay(server, "--to", "orders@archive", "--dry-run", *conditions)["matching"] == 110


def test_words_are_found_behind_json_escapes(server, tmp_path):
    written = r'{"url":"http:\/\/x\/m\u00fcller","path":"C:\\tmp","say":"\"hi\""}'
    append(tmp_path / "in", [written])
    server.expect_ledger(stored=101)
    found = json.loads(server.cli("messages", "search", "http://x/müller", r"C:\tmp", '"hi"', "--json"))
    assert [message["payload"] for message in found] == [written]
    assert json.loads(server.cli("messages", "search", "nobody", "müller", "--json")) == []


def test_replay_counts_first_and_reaches_only_the_new_destination(server, tmp_path):
    server.reload(action(sources=[SHOP], to=[ARCHIVE, {"name": "new", "url": "file:new"}]))
    counted = server.http.post("/flows/replay", json={"to": "orders@new"})
    check(counted, "post", "/flows/replay")
    assert {"messages": 100, "ids": "kept", "replayed": False}.items() <= counted.json()["data"].items()
    refused = run_cli("messages", "replay", "--to", "orders@new", "--url", server.url)
    assert (refused.returncode != 0, "100 messages match" in refused.stderr, lines(tmp_path / "new")) == (
        True,
        True,
        [],
    )
    assert replay(server, "--to", "orders@new", "--since", "1h", "--yes") == {
        "matching": 100,
        "replayed": 100,
        "ids": "kept",
    }
    expect_lines(tmp_path / "new", numbered(0, 100))
    assert replay(server, "--to", "orders@new", "--dry-run")["matching"] == 100, "copies are not replayed again"
    server.expect_ledger(accepted=200, stored=200)
    assert lines(tmp_path / "out") == numbered(0, 100)


def test_replay_keeps_or_renews_ids(serve, make_webhook):
    webhook = make_webhook()
    server = serve(action(to=[{"name": "erp", "url": webhook.url}]))
    for key in ("order-17", "order-18"):
        server.expect_receipt(server.send({"id": key}, key=key), "stored")
    for stored, flags in ((3, []), (4, ["--new-ids"])):
        assert replay(server, "order-17", "--to", "orders@erp", "--yes", *flags)["replayed"] == 1
        server.expect_ledger(stored=stored)
    first, _, kept, renewed = (request["headers"]["webhook-id"] for request in webhook.requests)
    assert first == kept != renewed
    assert webhook.requests[3]["body"] == webhook.requests[0]["body"]


def correct(server, message_id, label, amount):
    server.expect_dead_letters(1)
    answer = server.http.post(f"/dlq/{message_id}/replay", params={"action": label}, json={"payload": {"n": amount}})
    assert answer.status_code < 300, answer.text


@pytest.mark.parametrize("origin", ["caller", "source"])
def test_a_correction_stays_with_its_destination(serve, make_webhook, tmp_path, origin):
    def amounts(webhook):
        return [json.loads(request["body"])["n"] for request in webhook.requests]

    erp, bank = make_webhook(), make_webhook()
    erp.script.append(REJECTED)
    append(tmp_path / "in", ['{"n":5000}'] if origin == "source" else [])
    server = serve(action(sources=[SHOP], to=[{"name": "bank", "url": bank.url}, {"name": "erp", "url": erp.url}]))
    if origin == "caller":
        server.send({"n": 5000})
    message_id = server.expect_dead_letters(1)[0]["id"]
    correct(server, message_id, "orders@erp", 500)
    server.expect_ledger(stored=2)
    replays = [["orders@erp"], ["orders@bank"], ["orders@erp", "--new-ids"], ["orders@erp"]]
    for stored, arguments in enumerate(replays, start=3):
        assert replay(server, "--yes", "--to", *arguments)["replayed"] == 1
        server.expect_ledger(stored=stored)
    assert (amounts(erp), amounts(bank)) == ([5000, 500, 500, 500, 500], [5000, 5000])

    answer = server.http.get(f"/flows/messages/{message_id}")
    check(answer, "get", "/flows/messages/{id}")
    message = answer.json()["data"]
    assert [json.loads(each.get("payload", message["payload"]))["n"] for each in message["destinations"]] == [5000, 500]
    assert 'payload{"n":500}' in server.cli("messages", "show", message_id).replace(" ", "")


def test_a_deleted_correction_does_not_bring_the_original_back(serve, make_webhook):
    erp = make_webhook()
    erp.script.append(REJECTED)
    to = [{"name": "bank", "url": make_webhook(UNAVAILABLE).url}, {"name": "erp", "url": erp.url}]
    server = serve(action(to=to, retention="0s"))
    correct(server, server.send({"n": 5000}), "orders@erp", 500)
    server.expect_ledger(stored=1)
    until(lambda: len(search(server)) == 1, "only the original is left, for which the bank waits")
    refused = server.http.post("/flows/replay", json={"to": "orders@erp", "confirm": True})
    assert (refused.status_code, "deleted the correction" in refused.text) == (409, True)


def test_a_discarded_letter_keeps_its_time_and_payload(serve, make_webhook):
    server = serve(action(to=[make_webhook(REJECTED).url]))
    message_id = server.send(17)
    [letter] = server.expect_dead_letters(1)
    server.cli("dlq", "discard", "--all", "--yes")
    message = server.get(f"/flows/messages/{message_id}")
    assert (message["destinations"][0]["timeline"][0]["at"], message["payload"]) == (letter["accepted_at"], "17")


def test_dead_letters_are_handled_by_group(serve, make_webhook):
    webhook = make_webhook()
    webhook.script.extend(
        [(400, b'{"message":"no customer %d"}' % number, {}) for number in range(30)]
        + [(422, b'{"message":"too old"}', {})] * 2
    )
    server = serve(
        action(to=[{"name": "erp", "url": webhook.url, "ordered": True}])
        + action("refunds", to=[make_webhook(REJECTED).url])
    )
    for number in range(32):
        server.send(number)
    server.send(0, "refunds")
    server.expect_dead_letters(33)
    check(server.http.get("/dlq/groups"), "get", "/dlq/groups")
    customers, old = json.loads(server.cli("dlq", "groups", "--action", "orders", "--json"))
    assert [(group["action"], group["count"]) for group in (customers, old)] == [("orders@erp", 30), ("orders@erp", 2)]
    assert len(server.get("/dlq", action="orders@erp", reason=old["reason"])) == 2
    server.cli("dlq", "discard", "--all", "--action", "orders@erp", "--reason", old["reason"], "--yes")
    server.cli("dlq", "replay", "--all", "--action", "orders", "--reason", customers["reason"])
    server.expect_ledger(stored=30, discarded=2, dead_lettered=1)


def test_only_administrators_see_and_control_flows(serve, tmp_path):
    (tmp_path / "token").write_text("t" * 32)
    server = serve(action(to=[ARCHIVE]), FLEXI_ADMIN_TOKEN_FILE=tmp_path / "token")
    remote = {"Forwarded": "for=unknown"}
    for path in ("/flows", "/flows/history", "/flows/messages", "/flows/messages/1", "/dlq/groups"):
        assert server.http.get(path, headers=remote).status_code == 401, path
    for path in ("/flows/pause", "/flows/resume", "/flows/retry", "/flows/replay", "/sources/reset"):
        assert server.http.post(path, json={"label": "orders"}, headers=remote).status_code == 401, path
    assert server.http.post(
        "/handle", json={"action": "flows.pause", "flows.pause": {"label": "orders"}}, headers=remote
    ).status_code in (400, 401)
    assert server.rows("destinations", "paused") == []


def test_what_needs_the_journal_is_refused_with_rabbitmq(serve, vhost):
    server = serve(action(to=[ARCHIVE]), FLEXI_AMQP_URL=vhost.url)
    assert server.get("/flows")[0]["destinations"][0]["label"] == "orders@archive"
    for command in (
        ["messages", "search"],
        ["flows", "pause", "orders"],
        ["messages", "replay", "--to", "orders@archive", "--yes"],
    ):
        refused = run_cli(*command, "--url", server.url)
        assert refused.returncode != 0
        assert "RabbitMQ holds the messages" in refused.stderr
