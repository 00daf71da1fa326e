# SPDX-License-Identifier: Apache-2.0
"""Drives be9ed59 into each state that an upgrade must resume from, kills it, and packs its working folder.

A temporary trigger makes one kind of write fail, which holds the program at a moment that otherwise lasts milliseconds.
Destinations below `missing/` are unavailable until a test creates that folder. Destinations with `once=no` cannot hide
a repeat.
"""

import os
import pathlib
import sys

sys.path += [str(pathlib.Path(__file__).parents[1] / name) for name in ("system", "endpoints")]

import relocation  # noqa: E402
from copying import copying, execute_sql  # noqa: E402
from flow_support import REJECTED, UNAVAILABLE, append, expect_lines, in_seconds, lines, numbered, until  # noqa: E402

SOURCES = """
[actions.saved]
from = ["file:saved.in?follow=yes"]
to = ["file:saved.out?once=no"]
[actions.late]
from = ["file:late.in?follow=yes"]
to = ["file:late.out?once=no", "file:missing/late.out?once=no"]
[actions.unsaved]
from = ["file:unsaved.in?follow=yes"]
to = ["file:unsaved.out?once=no"]
[actions.keyed]
from = ["file:keyed.in?follow=yes&id=n"]
to = ["file:keyed.out?once=no"]
[actions.intent]
from = ["file:intent.in?follow=yes"]
to = ["file:intent.out"]
[actions.torn]
from = ["file:torn.in?follow=yes"]
to = ["file:torn.out"]
"""
SOURCE_ACTIONS = ("saved", "late", "unsaved", "keyed", "intent", "torn")
SOURCE_LINES, UNNOTED_LINE = 300, 150

CALLERS = """
[actions.orders]
to = ["file:orders.out?once=no", "{webhook}"]
[actions.unnoted]
to = ["file:unnoted.out"]
"""
ENVELOPE = {"$message": {"key": "customer 7", "type": "text/csv", "headers": {"trace": "17"}, "text": "a;b"}}

COPIES = {"copy_intent": ("file:copy.out",), "copy_waiting": ("file:copy.out?once=no", "file:missing/copy.out?once=no")}
COPY_LINES = 3000

IN_OPEN_INTENT = "EXISTS (SELECT 1 FROM source_positions WHERE source GLOB '* directly' AND instr(position, new.id))"


def fail_writes(folder, name, event, condition="1"):
    execute_sql(
        folder,
        f"CREATE TRIGGER fail_{name} BEFORE {event} WHEN {condition} BEGIN SELECT raise(ABORT, 'held for a sample'); END",
    )


def allow_writes(folder):
    for (name,) in execute_sql(folder, "SELECT name FROM sqlite_schema WHERE type = 'trigger' AND name GLOB 'fail_*'"):
        execute_sql(folder, f"DROP TRIGGER {name}")


def position(folder, action, suffix=""):
    return dict(execute_sql(folder, "SELECT * FROM source_positions")).get(f"{action} file:{action}.in{suffix}", "")


def wait_until_saved(folder, action):
    until(
        lambda: position(folder, action).split()[2:3] == [str((folder / f"{action}.in").stat().st_size)],
        f"the position of {action} is saved",
    )


def record_sources(serve, folder, archive):
    """Positions that are current (saved, keyed), behind (late) or absent (unsaved); a batch that is written wholly
    (intent) or partly (torn) but not noted."""
    started = [action for action in SOURCE_ACTIONS if action != "unsaved"]
    for action in SOURCE_ACTIONS:
        append(folder / f"{action}.in", numbered(0, 20 if action in started else 0))
    server = serve(SOURCES, FLEXI_QUEUE_RETRY_DELAY="2s")
    for action in started:
        wait_until_saved(folder, action)
        expect_lines(folder / f"{action}.out", numbered(0, 20))
    fail_writes(
        folder,
        "positions",
        "INSERT ON source_positions",
        "new.source IN ('late file:late.in', 'unsaved file:unsaved.in')",
    )
    for action in ("saved", "keyed", "unsaved", "late"):
        append(folder / f"{action}.in", numbered(20 if action in started else 0, SOURCE_LINES))
        expect_lines(folder / f"{action}.out", numbered(0, SOURCE_LINES))
    server.expect_ledger(in_flight=SOURCE_LINES)
    fail_writes(folder, "notes", "INSERT ON queue_ids", IN_OPEN_INTENT)
    for action in ("intent", "torn"):
        append(folder / f"{action}.in", numbered(20, SOURCE_LINES))
        until(
            lambda action=action: len(lines(folder / f"{action}.out")) > UNNOTED_LINE,
            "a batch is written directly (this depends on timing: record again)",
        )
    until(
        lambda: server.log_files[-1].read_text().count("a source waits for the queue") >= 2,
        "neither batch can be noted",
    )
    server.kill()
    allow_writes(folder)
    os.truncate(folder / "torn.out", (folder / "torn.out").stat().st_size - 5)
    assert (
        position(folder, "intent", " directly")
        and position(folder, "torn", " directly")
        and not position(folder, "unsaved")
    )
    relocation.pack(folder, archive, {f"{action}.in": action for action in SOURCE_ACTIONS})


def record_callers(serve, folder, archive, webhook):
    """Messages with caller keys that name their state at the webhook, and one that its file has but the queue still
    holds."""
    server = serve(CALLERS.format(webhook=webhook.address))
    server.expect_receipt(server.send({"n": 0}, key="delivered"), "stored")
    webhook.always = REJECTED
    server.expect_receipt(server.send({"n": 1}, key="dead"), "dead_lettered")
    server.expect_receipt(server.send({"n": 2}, key="discarded"), "dead_lettered")
    assert server.http.delete("/dlq/discarded").status_code == 200
    webhook.always = UNAVAILABLE
    server.send({"n": 3}, key="waiting")
    server.send({"n": 4})
    server.send(ENVELOPE, key="envelope")
    server.expect_ledger(in_flight=3)
    server.send({"n": 5}, key="soon", at=in_seconds(3))
    server.send({"n": 6}, key="later", at=in_seconds(3600))
    fail_writes(folder, "notes", "DELETE ON queue_messages")
    server.send({"n": 0}, "unnoted", key="unnoted")
    expect_lines(folder / "unnoted.out", numbered(0, 1))
    server.kill()
    allow_writes(folder)
    relocation.pack(folder, archive, {}, webhook.address)


def record_copy(folder, archive, destinations):
    """A copy that has read part of its source, and whose saved position is behind what it has queued or delivered."""
    append(folder / "copy.in", numbered(0, 20))
    (folder / "missing").mkdir()
    with copying(folder, "file:copy.in", *destinations) as copy:
        copy.finish()
    (folder / "missing/copy.out").unlink(missing_ok=True)
    (folder / "missing").rmdir()
    fail_writes(folder, "positions", "INSERT ON source_positions", "new.source = 'copy file:copy.in'")
    fail_writes(folder, "notes", "INSERT ON queue_ids", IN_OPEN_INTENT if len(destinations) == 1 else "new.seq > 1200")
    append(folder / "copy.in", numbered(20, COPY_LINES))
    with copying(folder, "file:copy.in", *destinations) as copy:
        until(lambda: "a source waits for the queue" in copy.said(), "nothing more can be noted")
        until(
            lambda: not execute_sql(folder, "SELECT 1 FROM queue_messages WHERE action = 'copy@file:copy.out'"),
            "the available destination has caught up",
        )
        copy.kill()
    allow_writes(folder)
    assert 20 < len(lines(folder / "copy.out")) < COPY_LINES, "this depends on timing: record again"
    assert position(folder, "copy", " directly") or len(destinations) > 1
    relocation.pack(folder, archive, {"copy.in": "copy"})
