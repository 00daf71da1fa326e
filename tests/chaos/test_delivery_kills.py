# SPDX-License-Identifier: Apache-2.0
"""The process is killed at an exact point between writing a batch to a file and committing that delivery."""

import signal

import pytest
from disk import Disk  # isort: skip  (it extends the import path)
from flow_support import append, lines, numbered, until
from modes import in_modes, run  # noqa: F401

POINTS = {
    "first-batch-written": {"kill_before": 1},
    "first-batch-synced": {"kill_after": 1},
    "third-batch-written": {"kill_before": 3},
    "third-batch-synced": {"kill_after": 3},
}


def kill_and_resume(run, folder, point, options=""):
    """Returns the lines of the destination and of the source."""
    source, out = folder / "in", folder / "out"
    addresses = (f"file:{source}?follow=yes", f"file:{out}{options}")

    def deliver_more(flow):
        more = numbered(len(lines(source)), len(lines(source)) + 50)
        append(source, more)
        until(lambda: more[-1] in lines(out) or flow.process.poll() is not None, "the new lines are delivered")

    source.touch()
    with run(folder, *addresses, settings=Disk(folder).settings(path="*/out", **POINTS[point])) as flow:
        for _ in range(3):
            deliver_more(flow)
        assert flow.process.wait(20) == -signal.SIGKILL, flow.said()
    with run(folder, *addresses) as flow:
        deliver_more(flow)
        assert flow.stop() == 0, flow.said()
    return lines(out), lines(source)


@in_modes("copy", "embedded", "rabbitmq")
@pytest.mark.parametrize("point", POINTS)
@pytest.mark.extended_if(run=["rabbitmq"], point=["first-batch-written", "first-batch-synced", "third-batch-written"])
def test_an_uncommitted_delivery_is_not_repeated(run, tmp_path, point):
    delivered, sent = kill_and_resume(run, tmp_path, point)
    assert delivered == sent


@in_modes("copy", "embedded", "rabbitmq")
def test_without_deduplication_it_is_repeated(run, tmp_path):
    """Shows that the kill falls before the commit."""
    delivered, sent = kill_and_resume(run, tmp_path, "third-batch-synced", "?once=no")
    assert len(delivered) > len(sent)
    assert list(dict.fromkeys(delivered)) == sent
