# SPDX-License-Identifier: Apache-2.0
"""A source keeps its position when it is renamed. If a rename is only suspected, the source waits for a decision."""

import pytest
from flow_support import (  # noqa: F401
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    suggested_command,
)
from program import run_cli

SOURCE, ALIAS = "file:in?follow=yes", "file:alias?follow=yes"
OUT = ["file:out?once=no"]  # shows every repeat
on_reload_and_restart = pytest.mark.parametrize("change", ["reload", "restart"])


@pytest.fixture
def read_three(serve, tmp_path):
    """Starts a server that has delivered three lines. The file also has a second name."""

    def start(source=SOURCE):
        append(tmp_path / "in", numbered(0, 3))
        (tmp_path / "alias").hardlink_to(tmp_path / "in")
        server = serve(action(sources=[source], to=OUT))
        server.expect_ledger(stored=3)
        return server

    return start


RENAMES = {
    "named": ({"name": "shop", "url": SOURCE}, action(sources=[{"name": "shop", "url": ALIAS}], to=OUT)),
    "name": (
        {"name": "shop", "url": SOURCE},
        action(sources=[{"name": "store", "url": ALIAS, "renamed_from": "shop"}], to=OUT),
    ),
    "address": (SOURCE, action(sources=[{"name": "shop", "url": ALIAS, "renamed_from": "file:in"}], to=OUT)),
    "action": (SOURCE, action("sales", sources=[SOURCE], to=OUT, renamed_from="orders")),
    "first-name": (SOURCE, action(sources=[{"name": "shop", "url": SOURCE}], to=OUT)),
    "spelling": (SOURCE, action(sources=["file:./in?follow=yes"], to=OUT)),
}
SUSPECTED = {"address": action(sources=[ALIAS], to=OUT), "action": action("sales", sources=[SOURCE], to=OUT)}


@on_reload_and_restart
@pytest.mark.parametrize("rename", RENAMES)
def test_a_renamed_source_keeps_its_position(read_three, tmp_path, rename, change):
    before, after = RENAMES[rename]
    server = read_three(before)
    getattr(server, change)(after)
    append(tmp_path / "in", numbered(3, 5))
    expect_lines(tmp_path / "out", numbered(0, 5))
    server.expect_ledger(accepted=5, stored=5, duplicates=0)


@on_reload_and_restart
@pytest.mark.parametrize("rename", SUSPECTED)
@pytest.mark.parametrize("choice", ["--from", "--fresh"])
def test_a_source_that_replaces_another_waits_for_the_suggested_command(read_three, tmp_path, rename, change, choice):
    server = read_three()
    getattr(server, change)(SUSPECTED[rename])
    append(tmp_path / "in", numbered(3, 5))
    assert server.rows("sources", "waiting")
    server.crash_and_restart()
    [waiting] = server.rows("sources", "waiting")
    assert lines(tmp_path / "out") == numbered(0, 3)
    server.cli(*suggested_command(waiting["because"], choice))
    wanted = numbered(0, 3) + numbered(0 if choice == "--fresh" else 3, 5)
    expect_lines(tmp_path / "out", wanted)
    server.restart()
    append(tmp_path / "in", numbered(5, 6))
    expect_lines(tmp_path / "out", wanted + numbered(5, 6))


@pytest.mark.parametrize("rename", SUSPECTED)
@pytest.mark.parametrize("remedy", ["renamed_from", "undo"])
def test_a_waiting_source_is_released_by_the_configuration(read_three, tmp_path, rename, remedy):
    server = read_three()
    server.reload(SUSPECTED[rename])
    server.reload(RENAMES[rename][1] if remedy == "renamed_from" else action(sources=[SOURCE], to=OUT))
    append(tmp_path / "in", numbered(3, 5))
    expect_lines(tmp_path / "out", numbered(0, 5))


def test_resuming_from_an_unknown_source_is_refused(read_three):
    server = read_three()
    server.reload(SUSPECTED["address"])
    refused = run_cli("sources", "resume", "orders@file:alias", "--from", "orders@typo", "--url", server.url)
    assert (refused.returncode, "orders@file:in" in refused.stderr) == (1, True), refused.stderr
    assert server.rows("sources", "waiting")


def test_an_additional_source_does_not_wait(read_three, tmp_path):
    append(tmp_path / "second", numbered(3, 5))
    read_three().reload(action(sources=[SOURCE, "file:second"], to=OUT))
    expect_lines(tmp_path / "out", numbered(0, 5))


def test_a_source_feeds_an_action_with_a_url(serve, make_webhook, tmp_path):
    service = make_webhook(UNAVAILABLE)
    append(tmp_path / "in", numbered(0, 20))
    server = serve(action(sources=[SOURCE], url=service.url))
    server.expect_ledger(in_flight=20)
    server.restart()
    service.always = None
    server.expect_ledger(accepted=20, stored=20)
    assert set(received(service)) == set(numbered(0, 20))
    assert len(set(service.ids())) == 20
    assert server.post({}).json()["data"]["by"] == "service", "callers still get the service's reply"
