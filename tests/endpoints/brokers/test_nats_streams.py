# SPDX-License-Identifier: Apache-2.0
"""JetStream with limits, shared consumers, several subjects and restricted logins."""

import base64
import json

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from frozen_server import stop_while_frozen
from system import Message
from test_nats import lines, nats, numbered, serving  # noqa: F401
from waiting import eventually


def bodies(messages):
    return [message.body for message in messages]


def api(server, operation, **body):
    reply = json.loads(
        server.ask(
            lambda connection, _: connection.request(
                f"$JS.API.{operation}", json.dumps(body).encode() if body else b"", 10
            )
        ).data
    )
    assert "error" not in reply, reply
    return reply


def create_stream(server, **config):
    api(server, "STREAM.CREATE.orders", **{"name": "orders", "subjects": ["orders"]} | config)


def create_team(server, **config):
    api(
        server,
        "CONSUMER.DURABLE.CREATE.orders.team",
        stream_name="orders",
        config={"durable_name": "team", "ack_policy": "explicit"} | config,
    )


def take_without_ack(server, consumer, count, nak_from=None):
    async def take(_, jetstream):
        subscription = await jetstream.pull_subscribe_bind(consumer, "orders")
        messages = await subscription.fetch(count)
        assert len(messages) == count
        for message in messages[nak_from or count :]:
            await message.nak()

    server.ask(take)


def file_of(folder, messages):
    append_lines(folder / "in.jsonl", bodies(messages))
    return f"file://{folder}/in.jsonl"


def read_until(folder, source, messages):
    """Copies until out.jsonl holds exactly these messages. Returns the log."""
    out = folder / "out.jsonl"
    with copying(folder, source, f"file://{out}") as copy:
        eventually(lambda: len(lines(out)) >= len(messages), "the messages have arrived", seconds=20)
        assert copy.stop() == 0, copy.said()
    assert lines(out) == bodies(messages)
    return copy.said()


@pytest.mark.parametrize("options", ["", "?id=n"])
def test_two_subjects_of_one_stream_both_receive_everything(nats, tmp_path, options):
    create_stream(nats, subjects=["orders.*"])
    with copying(
        tmp_path, file_of(tmp_path, numbered(50)) + options, nats.destination("orders.a"), nats.destination("orders.b")
    ) as copy:
        copy.finish()
    assert api(nats, "STREAM.INFO.orders", subjects_filter=">")["state"]["subjects"] == {"orders.a": 50, "orders.b": 50}


def test_ids_with_a_subject_are_found_after_the_duplicate_window(nats, tmp_path):
    create_stream(nats, subjects=["orders", "other"], duplicate_window=10**8)
    kill_behind_a_delivery(tmp_path, nats.destination("orders"), bodies(numbered(900)))
    assert nats.read("orders") == numbered(900)


def test_a_source_respects_the_limits_of_the_server(tmp_path):
    (tmp_path / "server.conf").write_text("jetstream { limits { max_request_batch: 7, max_ack_pending: 20 } }")
    with serving(tmp_path / "nats", "-c", tmp_path / "server.conf") as server:
        create_stream(server)
        server.put("orders", numbered(200))
        assert "can't be read" not in read_until(tmp_path, server.source("orders"), numbered(200))


@pytest.mark.parametrize(
    "limits",
    [{"max_batch": 3, "max_waiting": 1}, {"max_ack_pending": 1}, {"max_bytes": 1000, "max_expires": 10**8}],
    ids=" ".join,
)
def test_a_source_respects_the_limits_of_its_consumer(nats, tmp_path, limits):
    create_stream(nats)
    create_team(nats, **limits)
    nats.put("orders", numbered(100))
    assert "can't be read" not in read_until(tmp_path, nats.source("orders") + "?group=team", numbered(100))


@pytest.mark.parametrize("setting", [{"headers_only": True}, {"ack_policy": "none"}, {"max_deliver": 1}], ids=" ".join)
def test_a_consumer_that_would_lose_messages_is_refused(nats, tmp_path, setting):
    create_stream(nats)
    create_team(nats, **setting)
    nats.put("orders", numbered(3))
    assert (
        next(iter(setting)) in run_copy(tmp_path, nats.source("orders") + "?group=team", "-", "--drain", status=1).said
    )
    assert api(nats, "CONSUMER.INFO.orders.team")["num_pending"] == 3


@pytest.mark.parametrize(
    ("setting", "warning"),
    [({"max_deliver": 5, "filter_subject": "orders"}, "max_deliver 5"), ({}, "no filter_subject")],
)
def test_a_risky_consumer_is_reported(nats, tmp_path, setting, warning):
    create_stream(nats, subjects=["orders", "other"])
    create_team(nats, **setting)
    nats.put("orders", numbered(3))
    done = run_copy(tmp_path, nats.source("orders") + "?group=team", "-", "--drain")
    assert warning in done.said and done.stdout.split() == bodies(numbered(3))


def test_restart_leaves_the_copy_of_a_work_queue_intact(nats, tmp_path):
    create_stream(nats, retention="workqueue")
    nats.put("orders", numbered(4))
    run_copy(tmp_path, nats.source("orders"), "out", "--limit", 2)
    assert (
        "cannot be peeked or read again" in run_copy(tmp_path, nats.source("orders"), "out", "--restart", status=1).said
    )
    run_copy(tmp_path, nats.source("orders"), "out", "--drain")
    assert lines(tmp_path / "out") == bodies(numbered(4))


def test_joining_a_group_leaves_other_members_alone(nats, tmp_path):
    create_stream(nats)
    create_team(nats)
    nats.put("orders", numbered(20))
    take_without_ack(nats, "team", 5)
    config = api(nats, "CONSUMER.INFO.orders.team")["config"]
    read_until(tmp_path, nats.source("orders") + "?group=team", numbered(20)[5:])
    eventually(
        lambda: api(nats, "CONSUMER.INFO.orders.team")["num_ack_pending"] == 5, "only our messages are acknowledged"
    )
    info = api(nats, "CONSUMER.INFO.orders.team")
    assert (info["config"], info["num_redelivered"]) == (config, 0)


@pytest.mark.parametrize(("group", "retention"), [("", "limits"), ("", "workqueue"), ("team", "limits")])
def test_unacknowledged_messages_come_first(nats, tmp_path, group, retention):
    """The test's client leaves the consumer as a killed process does."""
    create_stream(nats, retention=retention)
    if group:
        create_team(nats, ack_wait=10**9)
    source, messages = f"{nats.source('orders')}?group={group}", numbered(100)
    nats.put("orders", messages[:10])
    read_until(tmp_path, source, messages[:10])
    nats.put("orders", messages[10:])
    [consumer] = api(nats, "CONSUMER.NAMES.orders")["consumers"]
    take_without_ack(nats, consumer, 40, nak_from=None if group else 20)
    assert "removed" not in read_until(tmp_path, source, messages)


def test_messages_removed_before_they_were_read_are_reported(nats, tmp_path):
    create_stream(nats, max_msgs=10)
    messages = numbered(27)
    nats.put("orders", messages[:10])
    assert "the stream removed" not in read_until(tmp_path, nats.source("orders"), messages[:10])
    nats.put("orders", messages[10:])
    assert "the stream removed" in read_until(tmp_path, nats.source("orders"), messages[:10] + messages[17:])


def test_a_binary_key_survives(nats, tmp_path):
    key = base64.b64encode(b"\0\r\n\xff")
    nats.create("orders")
    nats.create("relayed")
    with copying(
        tmp_path,
        file_of(tmp_path, [Message(b'{"$message":{"key":{"base64":"%s"},"json":1}}' % key)]),
        nats.destination("orders"),
    ) as copy:
        copy.finish()
    with copying(tmp_path, nats.source("orders"), nats.destination("relayed")):
        eventually(lambda: nats.read("relayed"), "the message has arrived")
    assert nats.read("relayed") == [Message(b"1", headers=(("X-Flexi-Key-Base64", key),))]


def test_an_empty_header_value_survives(nats, tmp_path):
    message = Message(b"1", headers=(("a", b""), ("b", b"2")))
    nats.create("orders")
    nats.create("relayed")
    nats.put("orders", [message])
    with copying(tmp_path, nats.source("orders"), nats.destination("relayed")):
        eventually(lambda: nats.read("relayed"), "the message has arrived")
    assert nats.read("relayed") == [message]


def test_messages_wait_for_the_named_stream(nats, tmp_path):
    api(nats, "STREAM.CREATE.other", name="other", subjects=["orders"])
    with copying(tmp_path, file_of(tmp_path, numbered(10)), nats.destination("orders") + "?stream=orders") as copy:
        eventually(lambda: "expected stream does not match" in copy.said(), "the failure is reported")
        api(nats, "STREAM.DELETE.other")
        create_stream(nats)
        copy.finish()
    assert nats.read("orders") == numbered(10)


def test_a_small_message_does_not_overtake_one_that_a_full_stream_refused(nats, tmp_path):
    create_stream(nats, discard="new", max_bytes=5000)
    messages = [Message(b"1" * 3000), Message(b"2" * 3000), Message(b"3")]
    with copying(tmp_path, file_of(tmp_path, messages), nats.destination("orders")) as copy:
        eventually(lambda: "maximum bytes exceeded" in copy.said(), "the failure is reported")
        api(nats, "STREAM.UPDATE.orders", name="orders", subjects=["orders"])
        copy.finish()
    assert nats.read("orders") == messages


@pytest.mark.parametrize("login", ["admin", "publisher"])
def test_only_the_message_above_the_size_limit_of_the_stream_fails(tmp_path, login):
    """The publisher may not use the JetStream API, so it learns the limit from a refusal."""
    users = '{user: admin, password: secret}, {user: publisher, password: secret, permissions: {publish: orders, subscribe: "_INBOX.>"}}'
    (tmp_path / "server.conf").write_text(f"authorization {{ users: [{users}] }}\nno_auth_user: admin\n")
    with serving(tmp_path / "nats", "-c", tmp_path / "server.conf") as server:
        create_stream(server, max_msg_size=1000)
        source = file_of(tmp_path, [*numbered(5), Message(b"1" * 2000), *numbered(10)[5:]])
        with copying(tmp_path, source, f"nats://{login}:secret@127.0.0.1:{server.port}/orders?stream=orders") as copy:
            copy.wait(30)
        assert "1 failed" in copy.said()
        assert server.read("orders") == numbered(10)


def test_stops_while_the_server_is_frozen(nats, tmp_path):
    stop_while_frozen(nats, nats.server, tmp_path)


def test_begin_latest_reads_a_recreated_stream_from_its_start(nats, tmp_path):  # noqa: F811
    messages = numbered(6)
    create_stream(nats)
    nats.put("orders", messages[:3])
    read_until(tmp_path, nats.source("orders"), messages[:3])
    api(nats, "STREAM.DELETE.orders")
    create_stream(nats)
    nats.put("orders", messages[3:])
    read_until(tmp_path, nats.source("orders") + "?begin=latest", messages)


def test_overtaking_at_the_limit_of_an_account_causes_a_warning(tmp_path):
    (tmp_path / "server.conf").write_text(
        "accounts { A { jetstream { max_file: 5000 }, users: [{user: a, password: b}] } }\nno_auth_user: a\n"
    )
    with serving(tmp_path / "nats", "-c", tmp_path / "server.conf") as server:
        create_stream(server)
        with copying(
            tmp_path, file_of(tmp_path, [Message(b"1" * 6000), Message(b"2")]), server.destination("orders")
        ) as copy:
            eventually(lambda: "resource limits exceeded" in copy.said(), "the refusal is reported")
        assert copy.said().count("have overtaken") == len(server.read("orders"))
