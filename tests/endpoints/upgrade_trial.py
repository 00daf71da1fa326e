# SPDX-License-Identifier: Apache-2.0
"""be9ed59 is killed with messages in flight and the current program continues, for each connector as source and as destination.

It needs that program in FLEXI_RELEASED_BINARY, so pytest runs this file only when it is named. See tests/released/README.md."""

import os

import pytest
from running import running, system  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, execute_sql
from test_conformance import bodies, check_delivered, destination_of, lines, numbered, source_of, wait_for
from waiting import eventually

RELEASED = os.environ["FLEXI_RELEASED_BINARY"]
IN_OPEN_INTENT = "EXISTS (SELECT 1 FROM source_positions WHERE source GLOB '* directly' AND instr(position, new.id))"
FAILING_WRITES = {
    "intent": f"INSERT ON queue_ids WHEN new.seq > 1500 OR {IN_OPEN_INTENT}",  # delivered directly, but not noted
    "queued": "DELETE ON queue_messages",  # delivered from the queue, but not removed
    "late": "INSERT ON source_positions",  # noted, but the position is not saved
}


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


@pytest.mark.parametrize("moment", FAILING_WRITES)
def test_source(system, tmp_path, moment):
    if not system.resumes:
        pytest.skip("it keeps no messages for a disconnected reader")
    system.name += f"-{moment}"
    out = tmp_path / "out.jsonl"
    messages = upgrade(tmp_path, source_of(system), f"file://{out}", lambda step: system.put(system.name, step), lambda: lines(out), moment)
    check_delivered(system, lines(out), messages)


@pytest.mark.parametrize("moment", FAILING_WRITES)
def test_destination(system, tmp_path, moment):
    system.name += f"-{moment}"
    url, file = destination_of(system), tmp_path / "in.jsonl"
    messages = upgrade(tmp_path, f"file://{file}?follow=yes", url, lambda step: append_lines(file, bodies(step)), lambda: system.read(system.name), moment)
    check_delivered(system, bodies(system.read(system.name)), messages)
