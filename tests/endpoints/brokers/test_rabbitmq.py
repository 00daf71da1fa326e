# SPDX-License-Identifier: Apache-2.0
"""External RabbitMQ brokers: queue types, message properties, and which failures concern a message or the
destination."""

import datetime
import json
import subprocess
import time

import pika
import pytest
import running  # noqa: F401, I001  where the next ones are
from copying import append_lines, copying, run_copy
from gate import Gate
from program import BINARY, clean_environment
from waiting import eventually


@pytest.fixture
def channel(vhost):
    with pika.BlockingConnection(pika.URLParameters(vhost.url)) as connection:
        yield connection.channel()


def write(folder, *lines):
    file = folder / "in.jsonl"
    file.write_bytes(b"".join(line + b"\n" for line in lines))
    return f"file://{file}"


def unquoted(copy):
    """What it said, without the backslashes of the log's JSON."""
    return copy.said().replace("\\", "")


def copied(folder, source, destination):
    with copying(folder, source, destination) as copy:
        copy.wait(60)
        return unquoted(copy)


def numbers(first, end):
    return [b"%d" % number for number in range(first, end)]


def lines(file):
    return file.read_bytes().splitlines() if file.exists() else []


def depth(channel, queue):
    return channel.queue_declare(queue, passive=True).method.message_count


def drain(channel, queue):
    return list(iter(lambda: channel.basic_get(queue, auto_ack=True)[2], None))


def publish(channel, queue, bodies):
    for body in bodies:
        channel.basic_publish("", queue, body)


@pytest.mark.parametrize("kind", ["queue", "exchange"])
def test_messages_wait_for_a_missing_queue_or_exchange(vhost, channel, tmp_path, kind):
    source, url = write(tmp_path, *numbers(0, 50)), f"{vhost.url}?{kind}=orders"
    with copying(tmp_path, source, url) as copy:
        eventually(
            lambda: f'there is no {kind} "orders" in the virtual host' in unquoted(copy), "it says what is missing"
        )
        channel.queue_declare("orders", durable=True)
        channel.queue_bind("orders", "amq.fanout")
        # Routes from the moment it exists.
        channel.exchange_declare("orders", arguments={"alternate-exchange": "amq.fanout"})
        copy.finish()
    assert drain(channel, "orders") == numbers(0, 50)


def test_an_unroutable_message_is_a_dead_letter(vhost, tmp_path):
    log = copied(tmp_path, write(tmp_path, b"1", b"2"), f"{vhost.url}?exchange=amq.topic&key=orders.new")
    assert 'no queue is bound for the key "orders.new": bind one to the exchange "amq.topic"' in log
    assert "2 failed" in log


def test_one_that_no_queue_takes_holds_up_no_other(vhost, channel, tmp_path):
    """Between two exchanges a message keeps its routing key."""
    for queue, exchange, key in (("in", "amq.topic", "#"), ("orders", "amq.direct", "known")):
        channel.queue_declare(queue, durable=True)
        channel.queue_bind(queue, exchange, key)
    for number in range(10):
        channel.basic_publish("amq.topic", "unknown" if number == 5 else "known", str(number).encode())
    with copying(tmp_path, f"{vhost.url}?queue=in", f"{vhost.url}?exchange=amq.direct") as copy:
        eventually(
            lambda: channel.queue_declare("orders", passive=True).method.message_count == 9, "the others have come"
        )
        eventually(
            lambda: 'no queue is bound for the key "unknown"' in unquoted(copy), "and it is said why one has not"
        )
        copy.stop()


def test_check_config_looks_whether_it_is_there(vhost, channel, tmp_path):
    config = tmp_path / "tried.toml"
    config.write_text(
        f'[actions.orders]\nfrom = ["{vhost.url}?queue=orders"]\nto = ["{vhost.url}?exchange=amq.topic", "{vhost.url}?exchange=none"]\n'
    )

    def said():
        command = [BINARY, "--config", config, "check-config", "--connect"]
        run = subprocess.run(command, env=clean_environment({}), capture_output=True, text=True, timeout=30)
        return run.stdout + run.stderr

    missing = said()
    assert 'there is no queue "orders"' in missing and 'there is no exchange "none"' in missing
    assert "?exchange=amq.topic is there" in missing
    channel.queue_declare("orders", durable=True)
    assert "?queue=orders is there" in said()


def test_a_refused_login_is_named_without_its_password(vhost, tmp_path):
    url = f"{vhost.url.replace('guest:guest', 'guest:wrongsecret')}?queue=orders"
    with copying(tmp_path, write(tmp_path, b"1"), url) as copy:
        eventually(lambda: "refuses the user name or password" in copy.said(), "it says why the message waits")
        copy.stop()
    assert "1 waiting, 0 failed" in copy.said()
    assert "wrongsecret" not in copy.said()


@pytest.mark.parametrize(("authority", "said"), [("ca.pem", " 0 failed"), ("other-ca.pem", "certificate")])
def test_over_tls_the_server_is_looked_at(vhost, channel, tmp_path, authority, said):
    channel.queue_declare("orders", durable=True)
    url = f"amqps://guest:guest@localhost:{vhost.tls_port}/{vhost.name}?queue=orders&ca_file={vhost.tls(authority)}"
    with copying(tmp_path, write(tmp_path, b"1"), url) as copy:
        eventually(lambda: said in copy.said(), "it is taken, or it is said why not")
        copy.stop()
    assert channel.queue_declare("orders", passive=True).method.message_count == (authority == "ca.pem")


def test_a_queue_that_is_made_later_is_read_then(vhost, channel, tmp_path):
    out = tmp_path / "out.jsonl"
    with copying(tmp_path, f"{vhost.url}?queue=orders", f"file://{out}") as copy:
        eventually(lambda: 'there is no queue "orders"' in unquoted(copy), "it says what is missing")
        channel.queue_declare("orders", durable=True)
        channel.basic_publish("", "orders", b"1")
        eventually(lambda: out.exists() and out.read_bytes() == b"1\n", "it has come")
        assert copy.stop() == 0, copy.said()
    assert channel.queue_declare("orders", passive=True).method.message_count == 0, "it is acknowledged"


def test_a_message_is_stored_once_by_its_id(vhost, channel, tmp_path):
    out = tmp_path / "out.jsonl"
    channel.queue_declare("orders", durable=True)
    for identifier in ("a", "a", "b", None, None):
        channel.basic_publish("", "orders", b"1", pika.BasicProperties(message_id=identifier))
    channel.basic_publish("", "orders", b"last")
    with copying(tmp_path, f"{vhost.url}?queue=orders", f"file://{out}") as copy:
        eventually(lambda: out.exists() and b"last" in out.read_bytes(), "all have come")
        assert copy.stop() == 0, copy.said()
    assert out.read_bytes().count(b"1\n") == 4


def test_while_rabbitmq_takes_nothing_messages_wait(own_rabbitmq, tmp_path):
    """An alarm is no fault of theirs: none becomes a dead letter."""
    with pika.BlockingConnection(pika.URLParameters(own_rabbitmq.url)) as connection:
        connection.channel().queue_declare("orders", durable=True)
    own_rabbitmq.server.disk_alarm(on=True)
    try:
        with copying(tmp_path, write(tmp_path, b"1", b"2", b"3"), f"{own_rabbitmq.url}?queue=orders") as copy:
            eventually(lambda: "RabbitMQ is not accepting messages" in copy.said(), "it says why they wait")
            own_rabbitmq.server.disk_alarm(on=False)
            assert copy.wait(60) == 0, copy.said()
    finally:
        own_rabbitmq.server.disk_alarm(on=False)
    with pika.BlockingConnection(pika.URLParameters(own_rabbitmq.url)) as connection:
        channel = connection.channel()
        count = channel.queue_declare("orders", passive=True).method.message_count
        assert {channel.basic_get("orders")[2] for _ in range(count)} == {b"1", b"2", b"3"}


def test_properties_and_header_types_are_kept_between_queues(vhost, channel, tmp_path):
    headers = {
        "text": "17",
        "number": -17,
        "flag": True,
        "null": None,
        "time": datetime.datetime(2020, 1, 2, tzinfo=datetime.UTC),
        "table": {"list": [1, "b", None]},
    }
    headers |= {"type": "a header", "reply-to": 5, "correlation-id": "another header"}  # named like properties
    texts = {
        name: name
        for name in ("content_type", "content_encoding", "correlation_id", "reply_to", "message_id", "type", "app_id")
    }
    sent = pika.BasicProperties(
        headers=headers, priority=7, expiration="600000", timestamp=1_700_000_000, delivery_mode=2, **texts
    )
    for queue in ("in", "out"):
        channel.queue_declare(queue, durable=True)
    channel.basic_publish("", "in", b" 5", sent)
    with copying(tmp_path, f"{vhost.url}?queue=in&properties=all", f"{vhost.url}?queue=out"):
        eventually(lambda: depth(channel, "out"), "the message has arrived")
    _, received, body = channel.basic_get("out")
    assert len(received.headers.pop("X-Flexi-Id")) == 32
    assert (body, vars(received)) == (b" 5", vars(sent))


@pytest.mark.parametrize(
    "headers", [{"amqp-expiration": "soon"}, {"CC": "not an array"}, {"x" * 256: "1"}], ids=["expiration", "cc", "name"]
)
def test_an_invalid_message_holds_up_no_other(vhost, channel, tmp_path, headers):
    channel.queue_declare("orders", durable=True)
    invalid = json.dumps({"$message": {"headers": headers, "text": "invalid"}}).encode()
    assert " 1 failed" in copied(
        tmp_path, write(tmp_path, *numbers(0, 10), invalid, *numbers(10, 20)), f"{vhost.url}?queue=orders"
    )
    assert list(dict.fromkeys(drain(channel, "orders"))) == numbers(0, 20)


def test_a_quorum_queue_redelivers_under_the_same_id(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True, arguments={"x-queue-type": "quorum"})
    out = tmp_path / "out.jsonl"
    with (
        Gate(("127.0.0.1", vhost.port)) as gate,
        copying(tmp_path, f"{vhost.url_of(vhost.name, gate.port)}?queue=orders&prefetch=500", f"file://{out}"),
    ):
        eventually(
            lambda: channel.queue_declare("orders", passive=True).method.consumer_count, "the source has subscribed"
        )
        gate.freeze("up")  # holds back the acknowledgements
        for body in numbers(0, 1000):
            channel.basic_publish("", "orders", body, pika.BasicProperties(message_id=body.decode()))
        eventually(lambda: len(lines(out)) == 500, "the prefetched messages have arrived")
        gate.cut()
        gate.heal()
        eventually(lambda: b"999" in lines(out), "all messages have arrived")
    assert lines(out) == numbers(0, 1000)


def test_a_full_buffer_consumes_nothing(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True, arguments={"x-queue-type": "quorum", "x-delivery-limit": 2})
    publish(channel, "orders", numbers(0, 200))
    arguments, settings = (
        (tmp_path, f"{vhost.url}?queue=orders&prefetch=20", f"{vhost.url}?queue=out"),
        {"FLEXI_QUEUE_MAX_MESSAGES": "10"},
    )
    for run in range(5):
        with copying(*arguments, settings=settings) as copy:
            eventually(lambda copy=copy, run=run: copy.said().count("is down") > run, "the destination is missing")
            time.sleep(0.2)  # time in which a source would subscribe
            copy.stop()
    assert depth(channel, "orders") > 100
    channel.queue_declare("out", durable=True)
    with copying(*arguments, settings=settings):
        eventually(lambda: depth(channel, "out") >= 200, "all messages have arrived")
    assert sorted(drain(channel, "out"), key=int) == numbers(0, 200)


@pytest.mark.parametrize(("limit", "prefetch"), [(1, 1000), (7, 3)])
def test_a_limit_does_not_use_up_the_deliveries_of_later_messages(vhost, channel, tmp_path, limit, prefetch):
    channel.queue_declare("orders", durable=True, arguments={"x-queue-type": "quorum", "x-delivery-limit": 1})
    channel.confirm_delivery()
    publish(channel, "orders", numbers(0, 40))
    for _ in range(4):
        run_copy(tmp_path, f"{vhost.url}?queue=orders&prefetch={prefetch}", "out", "--limit", limit)
    assert lines(tmp_path / "out") == numbers(0, 4 * limit)
    assert channel.basic_get("orders", auto_ack=True)[0].redelivered is False
    assert drain(channel, "orders") == numbers(4 * limit + 1, 40)


def test_a_copy_below_its_limit_acknowledges_while_it_waits(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True)
    publish(channel, "orders", numbers(0, 3))
    with Gate(("127.0.0.1", vhost.port)) as gate:
        command = [BINARY, "copy", f"{vhost.url_of(vhost.name, gate.port)}?queue=orders", "out", "--limit", "5"]
        with subprocess.Popen(command, cwd=tmp_path, env=clean_environment({}), stderr=subprocess.DEVNULL) as copy:
            try:
                eventually(lambda: gate.connections > 1, "it has subscribed again", seconds=30)
                publish(channel, "orders", numbers(3, 8))
                assert copy.wait(30) == 0
            finally:
                copy.kill()
    assert (lines(tmp_path / "out"), drain(channel, "orders")) == (numbers(0, 5), numbers(5, 8))


def test_large_messages_are_read_in_bounded_batches(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True)
    bodies, out = [body.ljust(500_000, b"x") for body in numbers(0, 30)], tmp_path / "out.jsonl"
    publish(channel, "orders", bodies)
    with copying(tmp_path, f"{vhost.url}?queue=orders", f"file://{out}"):
        eventually(lambda: lines(out) == bodies, "reading resumes after each full batch")


def test_a_stream_resumes_by_offset_until_it_is_recreated(vhost, channel, tmp_path):
    out = tmp_path / "out.jsonl"
    channel.confirm_delivery()
    for first, end, recreate in ((0, 30, False), (30, 60, False), (60, 130, True)):
        if recreate:
            channel.queue_delete("events")
        channel.queue_declare("events", durable=True, arguments={"x-queue-type": "stream"})
        publish(channel, "events", numbers(first, end))
        with copying(tmp_path, f"{vhost.url}?queue=events&begin=earliest&prefetch=10", f"file://{out}") as copy:
            eventually(lambda end=end: len(lines(out)) >= end, "the new messages have arrived")
            copy.kill()
    assert lines(out) == numbers(0, 130)


def test_a_stream_resumes_before_its_first_delivery(vhost, channel, tmp_path):
    channel.confirm_delivery()
    channel.queue_declare("events", durable=True, arguments={"x-queue-type": "stream"})
    publish(channel, "events", [b"old"])
    time.sleep(1)  # AMQP timestamps have whole seconds
    url, out = f"{vhost.url}?queue=events", tmp_path / "out.jsonl"
    with copying(tmp_path, url, f"file://{out}") as copy:
        subscribed = f'length([x || Row <- ets:tab2list(consumer_created), element(2, element(1, element(1, Row))) == <<"{vhost.name}">>])'
        eventually(lambda: vhost.eval(subscribed) == "1", "the source has subscribed")
        assert copy.stop() == 0, copy.said()
    publish(channel, "events", [b"1"])
    with copying(tmp_path, url, f"file://{out}"):
        assert eventually(lambda: lines(out), "the message has arrived") == [b"1"]


def test_a_full_queue_does_not_flood_its_neighbour(vhost, channel, tmp_path):
    channel.queue_declare("full", durable=True, arguments={"x-max-length": 1, "x-overflow": "reject-publish"})
    channel.queue_declare("healthy", durable=True)
    for queue in ("full", "healthy"):
        channel.queue_bind(queue, "amq.fanout")
    publish(channel, "full", [b"filler"])
    with copying(tmp_path, write(tmp_path, *numbers(0, 20)), f"{vhost.url}?exchange=amq.fanout") as copy:
        eventually(lambda: "its queue may be full" in copy.said(), "the refusal is reported")
        time.sleep(2)  # time for several ordinary retries
        channel.queue_delete("full")
        copy.finish()
    assert drain(channel, "healthy") == [b"0", *numbers(0, 20)]


def test_late_confirms_repeat_nothing(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True)
    source = write(tmp_path, b"0") + "?follow=yes"
    with (
        Gate(("127.0.0.1", vhost.port)) as gate,
        copying(tmp_path, source, f"{vhost.url_of(vhost.name, gate.port)}?queue=orders") as copy,
    ):
        eventually(lambda: depth(channel, "orders"), "the destination is connected")
        gate.freeze("down")
        append_lines(tmp_path / "in.jsonl", numbers(1, 100))
        eventually(lambda: "did not confirm in time" in copy.said(), "the delivery times out")
        gate.heal()
        append_lines(tmp_path / "in.jsonl", [b"100"])
        eventually(lambda: depth(channel, "orders") > 100, "delivery resumes")
    assert drain(channel, "orders") == numbers(0, 101)


def test_stops_while_the_broker_is_frozen(vhost, channel, tmp_path):
    for queue in ("in", "out"):
        channel.queue_declare(queue, durable=True)
    publish(channel, "in", numbers(0, 2000))
    with Gate(("127.0.0.1", vhost.port)) as gate:
        url = vhost.url_of(vhost.name, gate.port)
        with copying(tmp_path, f"{url}?queue=in", f"{url}?queue=out&max_in_flight=1") as copy:
            eventually(lambda: depth(channel, "out"), "both ends are connected")
            gate.freeze()
            copy.process.terminate()
            copy.wait(12)


@pytest.mark.parametrize(("value", "warnings"), [("ü\ufffd", 0), (b"\xff", 1)])
def test_binary_data_within_a_header_causes_one_warning(vhost, channel, tmp_path, value, warnings):
    channel.queue_declare("orders", durable=True)
    for body in numbers(0, 2):
        channel.basic_publish(
            "", "orders", body, pika.BasicProperties(headers={"plain": b"\xff", "nested": {"list": [value]}})
        )
    assert run_copy(tmp_path, f"{vhost.url}?queue=orders", "out", "--limit", 2).said.count("U+FFFD") == warnings


def test_overtaking_a_refused_message_causes_a_warning(vhost, channel, tmp_path):
    channel.queue_declare("orders", durable=True, arguments={"x-max-length-bytes": 100, "x-overflow": "reject-publish"})
    with copying(tmp_path, write(tmp_path, b"1", *[b"2" * 200, b"3"] * 5), f"{vhost.url}?queue=orders") as copy:
        eventually(lambda: "its queue may be full" in copy.said(), "the refusal is reported")
    assert copy.said().count("have overtaken") == (b"3" in drain(channel, "orders"))
