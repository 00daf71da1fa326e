# SPDX-License-Identifier: Apache-2.0
"""be9ed59 is killed with messages in flight and the current program continues, for each connector as source and as
destination.

It needs that program in FLEXI_RELEASED_BINARY, so pytest runs this file only when it is named. See
tests/released/README.md."""

import os

import pytest
from running import running, system, systems  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, execute_sql
from flow_support import FAST_RETRIES, UNAVAILABLE, FlowServer, action, make_webhook, received, serve  # noqa: F401
from test_conformance import bodies, check_delivered, destination_of, lines, numbered, source_of, wait_for
from waiting import eventually

RELEASED = os.environ["FLEXI_RELEASED_BINARY"]
RELEASED_SYSTEMS = {"Amqp", "File", "Http", "Kafka", "Mqtt", "MqttOld", "Nats", "NatsCore", "Postgres", "Redis"}
IN_OPEN_INTENT = "EXISTS (SELECT 1 FROM source_positions WHERE source GLOB '* directly' AND instr(position, new.id))"
FAILING_WRITES = {
    "intent": f"INSERT ON queue_ids WHEN new.seq > 1500 OR {IN_OPEN_INTENT}",  # delivered directly, but not noted
    "queued": "DELETE ON queue_messages",  # delivered from the queue, but not removed
    "late": "INSERT ON source_positions",  # noted, but the position is not saved
}
on_released_systems = pytest.mark.parametrize(
    "running", [kind for kind in systems() if kind.__name__ in RELEASED_SYSTEMS], indirect=True, scope="module"
)


def upgrade(folder, source, destination, put, read, moment):
    messages, end = numbered(4100), 150 if moment == "queued" else 4000  # fewer than 64 messages pass through the queue
    put(messages[:100])
    with copying(folder, source, destination, binary=RELEASED) as old:
        wait_for(read, 100, old)
        assert old.stop() == 0, old.said()
    execute_sql(folder, f"CREATE TRIGGER stuck BEFORE {FAILING_WRITES[moment]} BEGIN SELECT raise(ABORT, 'stuck'); END")
    put(messages[100:end])
    with copying(folder, source, destination, binary=RELEASED) as old:
        if moment == "intent":
            eventually(lambda: "a source waits for the queue" in old.said(), "nothing more can be noted")
        else:
            wait_for(read, 101, old)
        old.kill()
    execute_sql(folder, "DROP TRIGGER stuck")
    put(messages[end:])
    with copying(folder, source, destination) as new:
        wait_for(read, len(messages), new)
        assert new.stop() == 0, new.said()
    return messages


@on_released_systems
@pytest.mark.parametrize("moment", FAILING_WRITES)
def test_source(system, tmp_path, moment):
    if not system.resumes:
        pytest.skip("it keeps no messages for a disconnected reader")
    system.name += f"-{moment}"
    out = tmp_path / "out.jsonl"
    messages = upgrade(
        tmp_path,
        source_of(system),
        f"file://{out}",
        lambda step: system.put(system.name, step),
        lambda: lines(out),
        moment,
    )
    check_delivered(system, lines(out), messages)


@on_released_systems
@pytest.mark.parametrize("moment", FAILING_WRITES)
def test_destination(system, tmp_path, moment):
    system.name += f"-{moment}"
    url, file = destination_of(system), tmp_path / "in.jsonl"
    messages = upgrade(
        tmp_path,
        f"file://{file}?follow=yes",
        url,
        lambda step: append_lines(file, bodies(step)),
        lambda: system.read(system.name),
        moment,
    )
    check_delivered(system, bodies(system.read(system.name)), messages)


@pytest.mark.parametrize("queue", ["embedded", "rabbitmq"])
@pytest.mark.parametrize("field", ["to", "url"])
def test_server(serve, make_webhook, tmp_path, request, queue, field):
    """Half of the lines are delivered and half are queued, and no position is saved."""
    webhook, file = make_webhook((200, b"", {})), tmp_path / "in"
    settings = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if queue == "rabbitmq" else {}
    file.touch()
    old = FlowServer(tmp_path, settings=FAST_RETRIES | settings)
    old.command = [RELEASED]
    old.configure(action(sources=["file:in?follow=yes"], **{field: [webhook.url]}))
    try:
        old.start()
        execute_sql(
            tmp_path, f"CREATE TRIGGER stuck BEFORE {FAILING_WRITES['late']} BEGIN SELECT raise(ABORT, 'stuck'); END"
        )
        append_lines(file, bodies(numbered(10)))
        eventually(lambda: len(webhook.requests) == 10, "the first lines have arrived")
        webhook.always = UNAVAILABLE
        append_lines(file, bodies(numbered(10, 10)))
        old.expect(lambda: old.get("/system")["sources"][0], {"taken": 20})
        eventually(lambda: len(webhook.requests) > 10, "a delivery has failed")
    finally:
        old.kill()
    execute_sql(tmp_path, "DROP TRIGGER stuck")
    append_lines(file, bodies(numbered(10, 20)))
    webhook.always = (200, b"", {})
    new = serve(**settings)
    eventually(lambda: len(set(received(webhook))) == 30, "all lines have arrived")
    new.expect_ledger(in_flight=0, dead_lettered=0, **({"stored": 30} if queue == "embedded" else {}))
    new.terminate()
    assert len(set(webhook.ids())) == 30, "a line that is read again keeps its id"
