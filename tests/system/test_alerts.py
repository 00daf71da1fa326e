# SPDX-License-Identifier: Apache-2.0
"""Who is told when something goes wrong: once, and when it is over."""

import json
import re
import subprocess

import pytest
from conftest import BINARY, clean_environment, embedded_only, eventually, run_cli
from rabbitmq import reserved_port
from scripted_service import Service
from services import ON_SERVICES

QUICK = {
    "FLEXI_ALERTS_AFTER": "0",
    "FLEXI_ALERTS_INTERVAL": "50ms",
    "FLEXI_ALERTS_WAITING": "1s",
    "FLEXI_ALERTS_DISK_PERCENT": "100",
    "FLEXI_QUEUE_RETRY_DELAY": "20ms",
    "FLEXI_QUEUE_RETRY_FACTOR": "1",
    "FLEXI_BROKER_CIRCUIT_FAILURES": "0",
    "FLEXI_HTTP_CLIENT_FAILURES": "0",
}
ONE_SENDER = embedded_only("each process sends its own alerts")


@pytest.fixture
def told():
    made = Service()
    made.always = (200, b"ok", {"Content-Type": "text/plain"})  # as Slack answers
    yield made
    made.close()


def texts(service):
    return [json.loads(request["body"])["text"] for request in service.requests]


@ONE_SENDER
def test_a_new_kind_of_dead_letter_is_told_once(make_instance, told):
    refusing = Service()
    refusing.always = (400, b'{"message":"no such customer"}', {})
    instance = make_instance(
        settings=QUICK | {"FLEXI_ALERTS_TO": told.url, "FLEXI_ACTIONS_DO_URL": refusing.url}
    ).start()
    with instance.client() as client:
        for number in range(5):
            client.post("/handle", json={"action": "do", "ack": "accepted", "via": "amqp", "do": number})
        eventually(lambda: told.requests, "it is told")
        eventually(lambda: client.get("/system").json()["data"]["queue"]["dead_letters"] == 5, "all have failed")
        assert texts(told)[0].startswith("a message of do failed permanently: invalid_argument: no such customer (id ")
        listed = client.get("/system/alerts").json()["data"]
        assert [alert["text"] for alert in listed] == texts(told)
    assert len(told.requests) == 1
    refusing.close()


def test_a_dead_letter_and_an_outage_raise_alerts_in_any_deployment(make_instance, told):
    refusing = Service()
    refusing.always = (400, b'{"message":"no such customer"}', {})
    down = f"http://127.0.0.1:{reserved_port()}"
    actions = {"FLEXI_ACTIONS_DO_URL": refusing.url, "FLEXI_ACTIONS_WAIT_URL": down}
    instance = make_instance(settings=QUICK | actions | {"FLEXI_ALERTS_TO": told.url}).start()
    with instance.client() as client:
        for name in ("do", "wait"):
            assert (
                client.post("/handle", json={"action": name, "ack": "accepted", "via": "amqp", name: 1}).status_code
                == 202
            )
        eventually(lambda: any("no such customer" in text for text in texts(told)), "the dead letter is reported")
        eventually(lambda: f"{down} can't be reached" in texts(told), "the outage is reported")
    refusing.close()


@ONE_SENDER
def test_what_lasts_is_told_when_it_begins_and_when_it_is_over(make_instance, told):
    """And again and again to who is away himself."""
    port = reserved_port()
    told.script.append((503, b"", {}))
    instance = make_instance(
        settings=QUICK | {"FLEXI_ALERTS_TO": told.url, "FLEXI_ACTIONS_DO_TO": f"http://127.0.0.1:{port}/"}
    ).start()
    with instance.client() as client:
        client.post("/handle", json={"action": "do", "do": {}})
        eventually(lambda: len(told.requests) == 2, "the first try was refused, and it comes again", seconds=30)
        assert any(text.startswith("1 messages of do@") or "can't be reached" in text for text in texts(told))
        back = Service(port=port)
        eventually(lambda: json.loads(told.requests[-1]["body"])["over"], "it is over", seconds=60)
        back.close()


@ONE_SENDER
def test_everybody_can_be_tried(make_instance, told, make_smtp):
    inbox = make_smtp()
    settings = {
        "FLEXI_ALERTS_TO": f"{told.url},mailto:ops@example.com,http://127.0.0.1:1/secret-path",
        "MAIL_HOST": "127.0.0.1",
        "MAIL_PORT": str(inbox.port),
    }
    instance = make_instance(settings=QUICK | settings).start()
    tried = run_cli("alerts", "try", "--url", instance.url)
    assert tried.returncode == 1, "one of them was not reached"
    lines = tried.stdout.splitlines()
    assert lines[0] == f"http://127.0.0.1:{told.port}  taken"
    assert lines[1] == "mailto:ops@example.com  taken"
    assert lines[2].startswith("http://127.0.0.1:1  ")
    assert "secret-path" not in tried.stdout
    assert texts(told)[0] == "this is a test: alerts are sent here"
    assert set(texts(told)[1:]) <= {"http://127.0.0.1:1 can't be reached"}, "that may be known by now"


def test_alerts_are_a_source(make_instance, told, tmp_path):
    instance = make_instance(settings=QUICK | {"FLEXI_ACTIONS_DO_URL": told.url}).start()
    told.always = (400, b'{"message":"never"}', {})
    out = tmp_path / "alerts.jsonl"
    copy = subprocess.Popen(
        [BINARY, "copy", f"events://127.0.0.1:{instance.port}", f"file://{out}", "--data-dir", tmp_path / "copies"],
        env=clean_environment({}),
        cwd=tmp_path,
    )
    try:
        with instance.client() as client:
            numbers = iter(range(100))

            def another():
                client.post("/handle", json={"action": "do", "ack": "accepted", "via": "amqp", "do": next(numbers)})
                told.always = (400, json.dumps({"message": "never " + "x" * next(numbers)}).encode(), {})
                return out.exists() and "failed permanently" in out.read_text()

            eventually(another, "an alert comes", interval=0.5)
    finally:
        copy.terminate()
        copy.wait(20)
    alerts = [json.loads(line)["text"] for line in out.read_text().splitlines()]
    if ON_SERVICES:  # they also report the servers and services that they have not reached yet
        alerts = [
            text
            for text in alerts
            if not re.search(r"\b(rabbitmq|postgresql|mongodb): |(http|grpc|rpc)://127\.0\.0\.1:", text)
        ]
    assert alerts[0].startswith("a message of do failed permanently")
