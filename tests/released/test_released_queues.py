# SPDX-License-Identifier: Apache-2.0
"""What a broker with RabbitMQ leaves: the messages of flows in their queues, and delayed requests in its data folder."""

import json
import os
import pathlib

import data_folders
import pika
import promises
import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    in_seconds,
    make_webhook,
    received,
    serve,
    until,
)

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/queued_flows.tar.xz"))
WAITING = [{"n": number} for number in range(1, 6)]
DEAD, DELAYED = {"n": 0}, {"n": 6}

pytestmark = pytest.mark.parametrize("version", VERSIONS)


@pytest.fixture
def channel(vhost):
    with pika.BlockingConnection(pika.URLParameters(vhost.url)) as connection:
        yield connection.channel()


def start(serve, vhost, webhook):
    server = serve(action(to=[{"name": "erp", "url": webhook.address}]), FLEXI_AMQP_URL=vhost.url)
    until(lambda: server.http.get("/readyz").is_success, "RabbitMQ is connected")
    return server


def take_messages(channel, queue):
    while (message := channel.basic_get(queue))[0]:
        yield {"queue": queue, "properties": b"".join(message[1].encode()).hex(), "body": message[2].decode()}


@pytest.mark.skipif(not RECORDED, reason="records")
def test_record(version, serve, vhost, channel, make_webhook, tmp_path):
    webhook = make_webhook(REJECTED)
    server = start(serve, vhost, webhook)
    server.send(DEAD, key="dead", ack="accepted")
    server.expect_dead_letters(1)
    webhook.always = UNAVAILABLE
    for order in WAITING:
        server.send(order, ack="accepted")
    for name, payload in {"orders": DELAYED, "log": promises.ENTRY, "mail": promises.MAIL}.items():
        server.send(payload, name, key=f"delayed-{name}", at=in_seconds(15))
    server.kill()

    queues = {row["name"]: row["arguments"] for row in vhost.listed("queues", "name", "arguments")}
    queues = {name: {each[0]: each[-1] for each in arguments} for name, arguments in queues.items() if "orders" in name}
    messages = []

    def has_all():
        messages.extend(message for queue in queues for message in take_messages(channel, queue))
        return len(messages) == len(WAITING) + 1

    until(has_all, "RabbitMQ has taken back what the program held")
    (server.data_dir / "rabbitmq.json").write_text(json.dumps({"queues": queues, "messages": messages}))
    data_folders.pack(HERE / version / "queued_flows.tar.xz", server.data_dir)


@pytest.mark.skipif(bool(RECORDED), reason="is being recorded")
def test_queued_flows_and_delayed_requests_arrive_once(version, serve, vhost, channel, make_webhook, tmp_path):
    data = data_folders.unpack(HERE / version / "queued_flows.tar.xz", tmp_path)
    stored = json.loads((data / "rabbitmq.json").read_text())
    channel.confirm_delivery()
    for name, arguments in stored["queues"].items():
        channel.queue_declare(name, durable=True, arguments=arguments)
    for message in stored["messages"]:
        properties = pika.BasicProperties().decode(bytes.fromhex(message["properties"]))
        channel.basic_publish("", message["queue"], message["body"].encode(), properties)

    webhook = make_webhook()
    server = start(serve, vhost, webhook)
    until(lambda: len(webhook.requests) > len(WAITING), "the orders arrive")
    server.expect_dead_letters(1)
    server.cli("dlq", "replay", "--all")
    until(lambda: len(webhook.requests) > len(WAITING) + 1, "the dead letter arrives")
    assert sorted(map(json.loads, received(webhook)), key=lambda order: order["n"]) == [DEAD, *WAITING, DELAYED]
    until(lambda: server.get("/mails") and server.get("/logs", name=promises.ENTRY["name"]), "the others are done")
    assert [mail["subject"] for mail in server.get("/mails")] == [promises.MAIL["subject"]]
    assert [entry["data"] for entry in server.get("/logs", name=promises.ENTRY["name"])] == [promises.ENTRY["data"]]
