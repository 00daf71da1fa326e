# SPDX-License-Identifier: Apache-2.0
"""Commands print the numbers in users' data as they were written."""

import contextlib
import json

import pytest
from flow_support import action, append, serve, until  # noqa: F401
from program import BINARY, clean_environment, run_cli
from scripted_service import Service
from terminal import Terminal

NUMBERS = '{"total":19.90,"ratio":0.1234567890123456789,"account":123456789012345678901234567890}'


@pytest.mark.parametrize("flags", [[], ["--json"]], ids=["text", "json"])
def test_listed_and_live_log_entries(serve, tmp_path, flags):
    def log(message):
        append(tmp_path / "in", [f'{{"msg":"{message}",' + NUMBERS[1:]])

    log("listed")
    server = serve(action(sources=["file:in?format=lines&follow=yes"], to=["log:"]))
    until(lambda: server.get("/logs"), "it is stored")
    assert NUMBERS in server.cli("tail", "--no-follow", *flags)
    with Terminal([BINARY, "tail", "--url", server.url, *flags], env=clean_environment({})) as tail:
        tail.expect("listed")
        log("live")
        log("last")
        tail.expect("last")
        [line] = [line for line in tail.said().splitlines() if "live" in line]
        assert NUMBERS in line


def test_responses_of_a_service(make_instance):
    with contextlib.closing(Service()) as service:
        instance = make_instance(settings={"FLEXI_ACTIONS_PRICE_URL": service.url}).start()

        def printed(*arguments):
            return run_cli(*arguments, "--url", instance.url).stdout

        service.always = (200, NUMBERS.encode(), {})
        assert NUMBERS in printed("send", "price", "item=1")
        whole = printed("send", "price", "item=1", "--json")
        assert NUMBERS in whole
        assert list(json.loads(whole)) == ["error", "message", "data", "id", "way"]

        service.always = (422, NUMBERS.encode(), {})
        queued = json.loads(printed("send", "price", "item=1", "--ack", "accepted", "--json"))
        until(lambda: queued["id"] in printed("dlq", "list"), "it is a dead letter")
        assert NUMBERS in printed("dlq", "show", queued["id"])
