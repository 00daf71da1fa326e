# SPDX-License-Identifier: Apache-2.0
"""Actions with destinations of their own: each gets every message, for itself; and messages for later."""

import datetime
import hashlib
import json
import signal
import time

import pytest
from conftest import ON_SERVICES, embedded_only, eventually, run_cli
from flow_support import suggested_command
from scripted_service import Service

QUICK = {
    "FLEXI_QUEUE_RETRY_DELAY": "20ms",
    "FLEXI_QUEUE_RETRY_FACTOR": "1",
    "FLEXI_BROKER_CIRCUIT_FAILURES": "0",
    "FLEXI_HTTP_CLIENT_FAILURES": "0",
}

needs_journal = embedded_only("RabbitMQ keeps neither receipts nor the keys of delivered messages")
needs_one_process = embedded_only("the broker and the listener each have their own settings and destination states")


@pytest.fixture
def services():
    made = [Service(), Service()]
    yield made
    for each in made:
        each.close()


def deliver(client, headers=None, **payload):
    return client.post("/handle", json={"action": "orders", "orders": payload}, headers=headers)


def receipt_of(client, answer):
    return client.get(f"/receipts/{answer.headers['X-Flexi-Id']}").json()["data"]


@needs_journal
def test_each_destination_gets_each_message_for_itself(make_instance, services, tmp_path):
    """One that refuses keeps its dead letter, one that is down is tried until it is back, and neither holds up the
    others."""
    up, refusing = services
    down = Service()
    port = down.port
    down.close()
    refusing.always = (400, b'{"message":"never"}', {})
    to = ",".join(
        [up.url, refusing.url.replace("?x=1", "/2"), f"http://127.0.0.1:{port}/late", f"file://{tmp_path}/orders.jsonl"]
    )
    instance = make_instance(settings=QUICK | {"FLEXI_ACTIONS_ORDERS_TO": to}).start()
    with instance.client() as client:
        answer = deliver(client, n=1)
        assert (answer.status_code, answer.json()["message"]) == (202, "queued")
        eventually(lambda: len(up.requests) == 1 and len(refusing.requests) == 1, "those that are there have it")
        states = eventually(
            lambda: (
                (found := {each["destination"]: each for each in receipt_of(client, answer)["destinations"]})
                and sorted(each["state"] for each in found.values()) == ["dead_lettered", "queued", "stored", "stored"]
                and found.get(f"http://127.0.0.1:{port}/late", {}).get("reason")
                and found
            ),
            "each has its own state",
        )
        assert len(states) == 4
        assert receipt_of(client, answer)["state"] == "queued"
        back = Service(port=port)
        eventually(lambda: len(back.requests) == 1, "it is back, and gets it")
        back.close()
        eventually(lambda: receipt_of(client, answer)["state"] == "dead_lettered", "one lacks it for good")
        letters = client.get("/dlq").json()["data"]
        assert [letter["action"] for letter in letters] == [f"orders@http://127.0.0.1:{refusing.port}/v1/do/2"]
        refusing.always = None
        assert client.post(f"/dlq/{answer.headers['X-Flexi-Id']}/replay").status_code < 300
        eventually(lambda: receipt_of(client, answer)["state"] == "stored", "all have it")
    assert (tmp_path / "orders.jsonl").read_text() == '{"n": 1}\n'
    assert len(up.requests) == 1
    assert up.requests[0]["headers"]["x-flexi-id"] == answer.headers["X-Flexi-Id"]


@needs_journal
def test_the_same_key_again_is_the_same_message_everywhere(make_instance, services):
    instance = make_instance(
        settings=QUICK | {"FLEXI_ACTIONS_ORDERS_TO": ",".join(service.url for service in services)}
    ).start()
    with instance.client() as client:
        for _ in range(3):
            assert deliver(client, {"Idempotency-Key": "order-7"}, n=1).status_code == 202
        assert deliver(client, {"Idempotency-Key": "order-7"}, n=2).status_code == 409
        eventually(lambda: all(service.requests for service in services), "both have it")
        stored = client.post("/handle", json={"action": "orders", "ack": "stored", "orders": {}})
        assert (stored.status_code, "several destinations" in stored.json()["message"]) == (400, True)
    assert [len(service.requests) for service in services] == [1, 1]


def test_one_destination_may_be_waited_for(make_instance, services):
    instance = make_instance(settings=QUICK | {"FLEXI_ACTIONS_ORDERS_TO": services[0].url}).start()
    with instance.client() as client:
        answer = client.post("/handle", json={"action": "orders", "ack": "stored", "orders": {"n": 1}})
        assert (answer.status_code, answer.json()["data"]["n"]) == (202, 1)


def test_an_action_has_attempts_of_its_own(make_instance, services):
    services[0].always = (500, b"", {})
    settings = {
        "FLEXI_ACTIONS_ORDERS_TO": services[0].url,
        "FLEXI_ACTIONS_ORDERS_RETRY_ATTEMPTS": "3",
        "FLEXI_ACTIONS_ORDERS_RETRY_FIRST": "10ms",
    }
    with (
        make_instance(settings=settings | {"FLEXI_QUEUE_RETRY_DELAY": "1h", "FLEXI_QUEUE_MAX_RETRY_DELAY": "2h"})
        .start()
        .client() as client
    ):
        answer = deliver(client, n=1)
        eventually(lambda: receipt_of(client, answer)["state"] == "dead_lettered", "after three")
        assert receipt_of(client, answer)["attempts"] == 3
    assert len(services[0].requests) == 3


@needs_journal
def test_sources_bring_messages_of_an_action(make_instance, services, tmp_path):
    (tmp_path / "in.jsonl").write_text('{"n":1}\n{"n":2}\n')
    settings = {
        "FLEXI_ACTIONS_ORDERS_TO": services[0].url,
        "FLEXI_ACTIONS_ORDERS_FROM": f"file://{tmp_path}/in.jsonl?follow=yes",
    }
    instance = make_instance(settings=QUICK | settings).start()
    eventually(lambda: len(services[0].requests) == 2, "both lines")
    instance.terminate()
    with (tmp_path / "in.jsonl").open("a") as file:
        file.write('{"n":3}\n')
    instance.start()
    eventually(lambda: len(services[0].requests) == 3, "and the third, once")
    assert sorted(json.loads(request["body"])["n"] for request in services[0].requests) == [1, 2, 3], (
        "the web keeps no order"
    )
    with instance.client() as client:
        hops = client.get(f"/receipts/{services[0].ids()[-1]}").json()["data"]["hops"]
        assert hops[0]["at"] == f"from:file://{tmp_path}/in.jsonl"


@needs_journal
def test_each_message_of_a_large_batch_has_its_receipt(make_instance, tmp_path):
    count, orders, out = 3000, tmp_path / "in.jsonl", tmp_path / "out.jsonl"
    orders.write_text("".join(f'{{"n":{n}}}\n' for n in range(count)))
    settings = {"FLEXI_ACTIONS_ORDERS_FROM": f"file://{orders}?id=n", "FLEXI_ACTIONS_ORDERS_TO": f"file://{out}"}
    instance = make_instance(settings=settings).start()
    with instance.client() as client:
        eventually(lambda: out.exists() and out.read_text() == orders.read_text(), "all are there, in their order")
        name = hashlib.sha256(b"6:orders4:1234").hexdigest()[:32]  # of the action and of what tells the message apart
        receipt = eventually(lambda: client.get(f"/receipts/{name}").json().get("data"), "it has a receipt")
        assert receipt["state"] == "stored"
        assert [each["destination"] for each in receipt["destinations"]] == [f"file://{out}"]
        assert f"from:file://{orders}" in json.dumps(receipt)
        ledger = eventually(
            lambda: (found := client.get("/ledger").json()["data"])["stored"] == count and found, "all are counted"
        )
        assert (ledger["adds_up"], ledger["accepted"]) == (True, count)


@needs_one_process
def test_the_system_says_which_destination_is_down(make_instance, services, tmp_path):
    file = tmp_path / "there" / "orders.jsonl"
    settings = {"FLEXI_ACTIONS_ORDERS_TO": f"{services[0].url},file://{file}"}
    with make_instance(settings=QUICK | settings).start().client() as client:

        def states():
            return {
                row["destination"].partition(":")[0]: (row["state"], row["delivered"], row.get("because"))
                for row in client.get("/system").json()["data"]["destinations"]
            }

        assert states() == {"http": ("ok", 0, None), "file": ("ok", 0, None)}
        deliver(client, n=1)
        eventually(lambda: states()["file"][0] == "failing", "the file has no folder")
        assert states()["file"][2] == "can't be written: No such file or directory"
        assert eventually(lambda: states()["http"] == ("ok", 1, None), "the other has it")
        file.parent.mkdir()
        eventually(lambda: states()["file"] == ("ok", 1, None), "it is back")


def at(seconds):
    return (datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=seconds)).isoformat()


def test_a_message_for_later_waits_also_through_a_restart(make_instance, services):
    instance = make_instance(settings=QUICK | {"FLEXI_ACTIONS_ORDERS_URL": services[0].url}).start()
    with instance.client() as client:
        began = time.monotonic()
        answer = deliver(client, {"X-Flexi-Deliver-At": at(2)}, n=1)
        assert answer.status_code == 202
        late = deliver(client, {"X-Flexi-Deliver-At": at(3600)}, n=2)
        found = receipt_of(client, late)
        assert (found["state"], found["attempts"]) == ("queued", 0)
        assert found["at"] > found["accepted_at"]
    instance.kill()
    instance.start()
    eventually(lambda: services[0].requests, "it is delivered")
    assert time.monotonic() - began >= 1.9
    assert len(services[0].requests) == 1


@pytest.mark.parametrize(
    ("action", "fields", "header", "said"),
    [
        ("auth", {"email": "a@example.com", "password": "x"}, None, "auth can't be delayed: it never waits in a queue"),
        (
            "log",
            {"name": "a", "data": "b"},
            "tomorrow",
            "X-Flexi-Deliver-At must be an RFC 3339 time such as 2026-11-24T09:30:00Z",
        ),
        ("log", {"name": "a", "data": "b"}, "2999-01-01T00:00:00Z", "X-Flexi-Deliver-At must be within a year"),
    ],
)
def test_what_cant_be_delayed_says_why(http, action, fields, header, said):
    answer = http.post(
        "/handle", json={"action": action, action: fields}, headers={"X-Flexi-Deliver-At": header or at(60)}
    )
    assert (answer.status_code, answer.json()["message"]) == (400, said)


@pytest.mark.skipif(ON_SERVICES, reason="the command line asks one process")
def test_the_command_line_sends_for_later(own, unique):
    begun = time.monotonic()
    sent = run_cli("send", "log", f"name={unique}", "data=later", "--in", "1500ms", "--url", own.url)
    assert sent.returncode == 0, sent.stderr
    with own.client() as client:
        eventually(lambda: client.get("/logs", params={"name": unique}).json()["data"], "it comes")
    assert time.monotonic() - begun >= 1.4
    assert run_cli("send", "log", "name=a", "data=b", "--at", "yesterday", "--url", own.url).returncode == 2


SHAPED = """
[actions.orders]
to = ["{url}"]
when = "payload ->> '$.total' > 100"
shape = "json_object('order', payload -> '$.id')"
"""


@needs_journal
def test_messages_are_left_out_and_shaped(make_instance, services, tmp_path):
    file = tmp_path / "shaped.toml"
    file.write_text(SHAPED.format(url=services[0].url))
    instance = make_instance(settings=QUICK | {"FLEXI_CONFIG": file}).start()
    with instance.client() as client:
        small = deliver(client, id=1, total=5)
        large = client.post(
            "/handle",
            content='{"action":"orders","orders":{"id":12345678901234567890123,"total":500}}',
            headers={"Content-Type": "application/json"},
        )
        eventually(
            lambda: receipt_of(client, large)["state"] == "stored" and receipt_of(client, small)["state"] == "filtered",
            "both are done",
        )
        assert 'flexi_filtered_total{action="orders"} 1' in client.get("/metrics").text
        text = client.post("/handle", json={"action": "orders", "orders": "no object"})
        eventually(lambda: receipt_of(client, text)["state"] == "filtered", "what is no object has no total")
    assert [request["body"] for request in services[0].requests] == [b'{"order":12345678901234567890123}']


def test_a_message_may_be_tried_beforehand(tmp_path):
    file = tmp_path / "shaped.toml"
    file.write_text(SHAPED.format(url="http://127.0.0.1:1/"))
    tried = run_cli("try", "orders", stdin='{"id":7,"total":101}', settings={"FLEXI_CONFIG": file})
    assert (tried.returncode, tried.stdout) == (0, '{"order":7}\n')
    small = run_cli("try", "orders", stdin='{"id":7,"total":1}', settings={"FLEXI_CONFIG": file})
    assert (small.returncode, small.stderr) == (1, "flexiconnect: it is left out: `when` is not true\n")
    file.write_text(SHAPED.format(url="http://127.0.0.1:1/").replace("payload ->>", "paylod ->>"))
    wrong = run_cli("check-config", settings={"FLEXI_CONFIG": file})
    assert wrong.returncode == 1
    assert "actions.orders: when is not an SQL expression: no such column: paylod" in wrong.stderr + wrong.stdout


TWO = """
[actions.orders]
to = ["{0}"]
"""


@needs_one_process
def test_actions_change_without_a_restart(make_instance, services, tmp_path):
    file = tmp_path / "changed.toml"
    file.write_text(TWO.format(services[0].url))
    instance = make_instance(settings=QUICK | {"FLEXI_CONFIG": file}).start()
    with instance.client() as client:
        assert deliver(client, n=1).status_code == 202
        eventually(lambda: services[0].requests, "the first goes to the first")
        services[0].always = "silence"  # one is under way by the old set, while it goes
        held = deliver(client, n=2)
        eventually(lambda: len(services[0].requests) == 2, "it is under way")

        (tmp_path / "in.jsonl").write_text('{"n":3}\n')
        source = f'from = ["file://{tmp_path}/in.jsonl?follow=yes"]\n'
        file.write_text(TWO.format(services[1].url) + source + f'[actions.others]\nurl = "{services[1].url}"\n')
        assert client.post("/handle", json={"action": "others", "others": {}}).status_code == 400
        changed = client.post("/system/reload").json()
        [note] = changed["data"].pop("notes")
        assert "backlog of 1 is parked" in note
        assert changed["data"] == {"added": ["others"], "changed": ["orders"], "removed": [], "needs_restart": []}
        assert client.post("/handle", json={"action": "others", "others": {}}).status_code == 202
        eventually(
            lambda: any(json.loads(request["body"]) == {"n": 3} for request in services[1].requests),
            "the new source is read",
        )
        services[0].always = None
        services[0].release.set()
        assert run_cli(*suggested_command(note, "discard"), "--url", instance.url).returncode == 0
        assert receipt_of(client, held)["state"] == "discarded"

        file.write_text(TWO.format("gopher://x") + "[http]\nmax_connections = 17\n")
        wrong = client.post("/system/reload")
        assert wrong.status_code == 400
        assert "actions.orders.to" in wrong.json()["message"]
        assert deliver(client, n=4).status_code == 202

        file.write_text("[http]\nmax_connections = 17\n")
        assert run_cli("reload", "--url", instance.url).stdout.splitlines() == [
            "removed  orders",
            "removed  others",
            "needs_restart  http.max_connections",
        ]
        assert deliver(client, n=5).status_code == 400
        assert client.post("/handle", json={"action": "log", "log": {"name": "a", "data": "b"}}).status_code == 202


@needs_one_process
def test_a_hang_up_signal_reads_the_settings_again(make_instance, services, tmp_path):
    file = tmp_path / "changed.toml"
    file.write_text("")
    instance = make_instance(settings=QUICK | {"FLEXI_CONFIG": file}).start()
    file.write_text(TWO.format(services[0].url))
    instance.process.send_signal(signal.SIGHUP)
    with instance.client() as client:
        eventually(lambda: deliver(client, n=1).status_code == 202, "the action is there")
    instance.terminate()
