# SPDX-License-Identifier: Apache-2.0
"""Order and isolation where a request queue is the buffer: RabbitMQ for actions with `to`, the embedded queue for `url`
actions."""

import json
import uuid

import pika
import pytest
from flow_support import (  # noqa: F401
    REJECTED,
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
from gate import Gate

SOURCE = ["file:in.jsonl?follow=yes"]
COPY = action(sources=SOURCE, to=[{"name": "out", "url": "file:out/orders.jsonl"}])
QUEUE = "flexi.action.orders@out"
RETRYING = "message is retried in place"


@pytest.fixture
def gate(vhost):
    with Gate(("127.0.0.1", vhost.port)) as opened:
        yield opened


@pytest.fixture
def start(serve, vhost, gate, tmp_path):
    (tmp_path / "in.jsonl").touch()
    (tmp_path / "out").mkdir()
    fast = {"FLEXI_AMQP_RETRY_DELAY": "100ms", "FLEXI_AMQP_RETRY_STEPS": "1", "FLEXI_AMQP_MAX_RECONNECT_DELAY": "200ms"}
    return lambda text, **settings: serve(text, FLEXI_AMQP_URL=vhost.url_through(gate), **fast, **settings)


@pytest.fixture
def channel(vhost):
    with pika.BlockingConnection(pika.URLParameters(vhost.url)) as connection:
        yield connection.channel()


def logged(server, text):
    return sum(file.read_text().count(text) for file in server.log_files)


def depth(channel, queue=QUEUE):
    return channel.queue_declare(queue, passive=True).method.message_count


def begin_outage(server, count):
    """Reads messages while the destination's folder is a file."""
    (server.folder / "out").rmdir()
    (server.folder / "out").touch()
    append(server.folder / "in.jsonl", numbered(0, count))
    until(lambda: logged(server, RETRYING), "the delivery has failed")


def end_outage(server):
    (server.folder / "out").unlink()
    (server.folder / "out").mkdir(exist_ok=True)
    return server.folder / "out/orders.jsonl"


@pytest.mark.parametrize("interruption", [None, "restart", "crash_and_restart"])
def test_a_connector_keeps_order_through_an_outage(start, interruption):
    server = start(COPY, FLEXI_AMQP_MAX_ATTEMPTS="1", FLEXI_AMQP_ATTEMPT_TIMEOUT="200ms")
    begin_outage(server, 1000)
    if interruption:
        getattr(server, interruption)()
    expect_lines(end_outage(server), numbered(0, 1000))


def restart_behind_a_consumer(server, channel):
    """To RabbitMQ, a listener whose host has failed is a consumer that holds messages and does nothing."""
    begin_outage(server, 1000)
    until(lambda: depth(channel) == 800, "all are queued")
    server.kill()
    until(lambda: depth(channel) == 1000, "the held messages are back")
    channel.basic_qos(prefetch_count=200)
    channel.basic_consume(QUEUE, lambda *_: None)
    until(lambda: depth(channel) == 800, "the other consumer holds the oldest")
    out = end_outage(server)
    server.start()
    return out


def test_a_listener_does_not_overtake_its_dead_predecessor(start, vhost):
    server = start(COPY)
    with Gate(("127.0.0.1", vhost.port)) as network:
        predecessor = pika.BlockingConnection(pika.URLParameters(vhost.url_through(network))).channel()
        out = restart_behind_a_consumer(server, predecessor)
        until(lambda: lines(out) or logged(server, "waiting for the previous consumer"), "it has found the queue")
        until(lambda: server.http.get("/readyz").is_success, "it is ready meanwhile")
    expect_lines(out, numbered(0, 1000))


def test_a_listener_joins_a_consumer_that_stays(start, channel):
    server = start(COPY, FLEXI_AMQP_HEARTBEAT="2s")
    out = restart_behind_a_consumer(server, channel)
    until(lambda: len(lines(out)) >= 800, "the others are delivered")
    assert logged(server, "its order is not kept") == 1


def test_lost_connections_during_an_outage_do_not_exhaust_the_delivery_limit(start, gate):
    server = start(COPY, FLEXI_AMQP_DELIVERY_LIMIT="3")
    begin_outage(server, 500)
    for _ in range(5):
        before = logged(server, "RabbitMQ is available again")
        gate.cut()
        until(
            lambda before=before: (
                logged(server, "RabbitMQ is available again") > before and server.http.get("/readyz").is_success
            ),
            "it has reconnected",
        )
    expect_lines(end_outage(server), numbered(0, 500))
    server.expect_dead_letters(0)


def test_restarts_during_an_outage_make_no_dead_letters(start, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    server = start(action(to=[webhook.address]), FLEXI_AMQP_DELIVERY_LIMIT="3")
    for number in range(5):
        server.send(json.loads(keyed("a", number)))
    for _ in range(5):
        webhook.requests.clear()
        until(lambda: len(webhook.requests) > 5, "the listener is retrying")
        server.restart()
    webhook.requests.clear()
    until(lambda: len(webhook.requests) > 5, "the listener is retrying")
    server.expect_dead_letters(0)


def test_order_survives_an_outage_of_rabbitmq(start, gate, tmp_path):
    server = start(COPY)
    out = tmp_path / "out/orders.jsonl"
    append(tmp_path / "in.jsonl", numbered(0, 3000))
    until(lambda: lines(out), "the copy has begun")
    gate.refuse()
    append(tmp_path / "in.jsonl", numbered(3000, 4000))
    until(lambda: logged(server, "the spool waits for the queue"), "messages are spooled")
    gate.heal()
    append(tmp_path / "in.jsonl", numbered(4000, 5000))
    expect_lines(out, numbered(0, 5000))


def test_a_webhook_keeps_order_per_key(start, make_webhook, tmp_path):
    webhook = make_webhook()
    webhook.script.extend([UNAVAILABLE, (500, b"", {})] * 4 + [REJECTED])
    server = start(action(sources=SOURCE, to=[webhook.address]), FLEXI_AMQP_MAX_ATTEMPTS="20")
    append(tmp_path / "in.jsonl", [keyed(str(number % 3), number) for number in range(60)])
    until(lambda: len(webhook.requests) == 68, "all have arrived")
    numbers = [json.loads(body)["n"] for body in received(webhook)]
    assert set(numbers) == set(range(60))
    for key in range(3):
        of_key = [number for number in numbers if number % 3 == key]
        assert of_key == sorted(of_key)
    server.expect_dead_letters(1)
    server.cli("dlq", "replay", "--all", "--action", "orders")
    until(lambda: len(webhook.requests) == 69, "the action's name selects the dead letters of its destinations")


def test_a_callers_key_has_its_action_in_webhook_id(start, make_webhook):
    webhook = make_webhook()
    webhook.script.append(UNAVAILABLE)
    server = start(action(to=[webhook.address]) + action("refunds", to=[webhook.address]))
    for name in ("orders", "refunds"):
        server.send({"n": 17}, action=name, key="order-17")
    until(lambda: len(webhook.requests) == 3, "both have arrived, one after a retry")
    assert {request["headers"]["webhook-id"] for request in webhook.requests} == {"orders:order-17", "refunds:order-17"}
    assert {request["headers"]["idempotency-key"] for request in webhook.requests} == {"order-17"}


def test_a_message_that_an_earlier_release_queued_keeps_its_webhook_id(start, make_webhook, channel):
    webhook = make_webhook()
    server = start(action(to=[{"name": "erp", "url": webhook.address}]))
    until(lambda: server.http.get("/readyz").is_success, "its queues are declared")
    properties = pika.BasicProperties(
        message_id="order-17", headers={"x-flexi-hops": "broker@1795000000000000", "idempotency-key": "order-17"}
    )
    channel.basic_publish("", "flexi.action.orders@erp", b'{"n":17}', properties)
    until(lambda: webhook.requests, "it has arrived")
    assert webhook.requests[0]["headers"]["webhook-id"] == "order-17"


def test_a_slow_webhook_delays_no_other_queue(start, make_webhook, tmp_path):
    webhook = make_webhook("late")
    start(action(sources=SOURCE, to=[webhook.address, "file:out.jsonl"]))
    append(tmp_path / "in.jsonl", numbered(0, 500))
    expect_lines(tmp_path / "out.jsonl", numbered(0, 500))
    webhook.release.set()


def test_outer_whitespace_survives_rabbitmq(start, make_webhook, tmp_path):
    webhook = make_webhook()
    start(action(sources=SOURCE, to=[webhook.address]))
    texts = [' {"a": 1}\n', " 5"]
    append(tmp_path / "in.jsonl", [json.dumps({"$message": {"key": "k", "text": text}}) for text in texts])
    until(lambda: len(webhook.requests) == 2, "both have arrived")
    assert received(webhook) == texts


def test_the_backlog_of_a_removed_destination_stays_and_can_be_moved(start, gate, channel, tmp_path):
    server = start(COPY)
    begin_outage(server, 3)
    gate.refuse()
    server.expect_receipt(server.send({"n": 3}, key=uuid.uuid4().hex), "spooled")
    server.terminate()
    gate.heal()
    server.configure(action(sources=SOURCE, to=[{"name": "new", "url": "file:new.jsonl"}]))
    server.start()
    until(lambda: depth(channel) == 4, "the spooled message has joined the backlog")
    assert depth(channel, QUEUE + ".dlq") == 0
    server.expect_dead_letters(0)
    for _ in range(4):
        _, properties, body = channel.basic_get(QUEUE, auto_ack=True)
        channel.basic_publish("", "flexi.action.orders@new", body, properties)
    until(
        lambda: [json.loads(line)["n"] for line in lines(tmp_path / "new.jsonl")] == [0, 1, 2, 3],
        "the new destination has the backlog",
    )


def test_messages_of_a_removed_url_action_wait(serve, make_webhook):
    service = make_webhook(UNAVAILABLE)
    server = serve(action(url=service.address), FLEXI_QUEUE_MAX_ATTEMPTS="1")
    message = server.send({"n": 1}, via="amqp", ack="accepted")
    server.reload("")
    until(
        lambda: "not configured" in server.get(f"/receipts/{message}").get("reason", ""),
        "the receipt says why it waits",
    )
    service.always = None
    server.reload(action(url=service.address))
    server.expect_receipt(message, "stored")


def test_a_url_action_reports_filtered_messages(serve, make_webhook):
    server = serve(action(url=make_webhook().address, when="payload ->> 'n' > 1"))
    server.expect_receipt(server.send({"n": 1}, via="amqp", ack="accepted"), "filtered")


@pytest.fixture
def impatient_rabbitmq(own_rabbitmq):
    """Takes unacknowledged messages back after 5 s."""
    change = (
        "application:set_env(rabbit, consumer_timeout, {}), application:set_env(rabbit, channel_tick_interval, {})."
    )
    own_rabbitmq.eval(change.format(5000, 200))
    yield own_rabbitmq
    own_rabbitmq.eval(change.format(1_800_000, 60_000))


def test_order_survives_an_outage_beyond_the_consumer_timeout(impatient_rabbitmq, serve, tmp_path):
    (tmp_path / "in.jsonl").touch()
    (tmp_path / "out").mkdir()
    server = serve(COPY, FLEXI_AMQP_URL=impatient_rabbitmq.url, FLEXI_AMQP_RETRY_STEPS="1")
    begin_outage(server, 500)
    until(lambda: logged(server, "RabbitMQ closed its channel"), "the consumer has timed out")
    expect_lines(end_outage(server), numbered(0, 500))


def test_a_renamed_destination_causes_one_warning(start):
    server = start(COPY)
    renamed = action(sources=SOURCE, to=[{"name": "new", "url": "file:out/orders.jsonl"}])
    for text in (COPY, renamed, renamed):
        server.restart(text)
    server.terminate()
    assert [file.read_text().count("nothing consumes its queue") for file in server.log_files] == [0, 0, 1, 0]
