# SPDX-License-Identifier: Apache-2.0
"""A backlog before and after steps (df10e19e and later) is delivered once and in order."""

import json
import os
import pathlib

from journal_samples import UNCOMMITTED, allow_writes, fail_writes  # isort: skip  (it extends the import path)

import journal_archive
import pytest
from copying import execute_sql
from flow_support import action, append, lines, serve, until  # noqa: F401

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/steps.tar.xz"))
# The cells of CSV count as numbers only if the journal keeps their format, and origin() needs their stored origin.
STEPS = [
    "where $.n % 10 != 0",
    "split json_array(1, 2) as $.part",
    "select $.n + 0 as n, $.part, origin('file') LIKE '%orders.in' as has_origin",
]
FAILING_ROW = "many"

pytestmark = pytest.mark.parametrize("version", VERSIONS)


def flows():
    def named(**urls):
        return [{"name": name, "url": url} for name, url in urls.items()]

    source = named(source="file:orders.in?follow=yes&format=csv")
    to = named(current="file:current.out?once=no", down="file:missing/down.out?once=no", next="action:chained")
    chained = named(down="file:missing/chained.out?once=no")
    return action("orders", source, steps=STEPS, to=to, retention="36500d") + action(
        "chained", steps=["where $.part = 2"], to=chained, retention="36500d"
    )


def outputs(end, parts=(1, 2)):
    return [{"n": n, "part": part, "has_origin": True} for n in range(end) if n % 10 for part in parts]


class TestRecord:
    __test__ = RECORDED not in (None, "27efd14", "be9ed59", "eb534be1")

    def test_steps(self, version, serve, tmp_path):
        """A third of the rows has passed the steps, a third waits for them, and a third is unread."""
        source = tmp_path / "orders.in"
        append(source, ["n", FAILING_ROW, *map(str, range(100))])
        server = serve(flows())

        def wait_for_backlogs(*counts):
            query = "SELECT pending FROM journal_cursors WHERE pending ORDER BY 1"
            until(lambda: execute_sql(tmp_path, query) == [(count,) for count in counts], f"{counts} are waiting")

        wait_for_backlogs(90, 180)
        server.terminate()  # only the first batch of a process is committed before its steps have run
        fail_writes(tmp_path, "deliveries", "INSERT ON journal_deliveries")
        append(source, map(str, range(100, 200)))
        server.start()
        until(lambda: UNCOMMITTED in server.log(), "the steps are held")
        wait_for_backlogs(90, 100, 180)
        server.kill()
        allow_writes(tmp_path)
        append(source, map(str, range(200, 300)))
        journal_archive.pack(tmp_path, HERE / version / "steps.tar.xz")


class TestResume:
    __test__ = not RECORDED

    def test_every_output_is_delivered_once_and_in_order(self, version, serve, tmp_path):
        journal_archive.unpack(HERE / version / "steps.tar.xz", tmp_path)
        (tmp_path / "missing").mkdir()
        server = serve(flows())
        until(lambda: len(lines(tmp_path / "missing/chained.out")) >= len(outputs(300, [2])), "the last row arrives")
        server.expect_ledger(in_flight=0, dead_lettered=1)
        for name, parts in {"current": [1, 2], "missing/down": [1, 2], "missing/chained": [2]}.items():
            assert [json.loads(line) for line in lines(tmp_path / f"{name}.out")] == outputs(300, parts), name
        [letter] = server.expect_dead_letters(1)
        assert server.get(f"/dlq/{letter['id']}")["payload"] == {"n": FAILING_ROW}
