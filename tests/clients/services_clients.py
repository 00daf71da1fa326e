# SPDX-License-Identifier: Apache-2.0
"""Generated clients are complete, and work against a real server. `make test-services` runs this file.

Each program in programs/ takes a URL, an order as JSON, and `operationId` or `operationId=ID` for each resource to
read. It prints one JSON object with what its client decoded."""

import json
import pathlib
import sys

import pytest
import yaml
from generators import CLIENTS, DESCRIPTION, run

sys.path.append(str(pathlib.Path(__file__).parents[1] / "system"))

from flow_support import REJECTED, action, append, make_webhook, numbered, serve  # noqa: E402, F401
from waiting import eventually  # noqa: E402

PATHS = yaml.safe_load(DESCRIPTION.read_text())["paths"]
OPERATIONS = [
    operation["operationId"] for item in PATHS.values() for name, operation in item.items() if name != "parameters"
]
READS = {
    item["get"]["operationId"]: path
    for path, item in PATHS.items()
    if "administration" in item.get("get", {}).get("tags", [])
    and "application/json" in item["get"]["responses"]["200"].get("content", {})
    and not any(each.get("in") == "query" and each.get("required") for each in item["get"].get("parameters", []))
}
IDS = {
    "getLog": "entry",
    "getMail": "letter",
    "mailHogGet": "letter",
    "getUser": "1",
    "getRoles": "1",
    "getDeadLetter": "dead",
    "getMessage": "dead",
    "getReceipt": "entry",
}
ORDER = {"id": 4711, "total": 19.9, "note": "Grüße", "paid": False, "coupon": None, "items": [{"sku": "a", "tags": []}]}
ANSWER = {"error": False, "message": "ordered", "data": ORDER, "order_id": 4711}


def normalised(name):
    return name.replace("_", "").lower()


def members(value, path=""):
    """The paths of all values but null, which some clients omit."""
    if isinstance(value, dict):
        return {found for name, each in value.items() for found in members(each, f"{path}.{normalised(name)}")}
    if isinstance(value, list):
        return {found for each in value for found in members(each, path)}
    return set() if value is None else {path}


@pytest.mark.parametrize("language", CLIENTS)
def test_a_generated_client(language, serve, make_webhook, tmp_path):
    (tmp_path / "client").mkdir()
    command = CLIENTS[language](tmp_path / "client")
    service = make_webhook((200, json.dumps(ANSWER).encode(), {}))
    append(tmp_path / "in", numbered(0, 1))
    flow = action("events", sources=["file:in?follow=yes"], to=["file:out", make_webhook(REJECTED).url])
    server = serve(
        action(url=service.url, protected=True) + flow, FLEXI_AUTHENTICATION_ADMINISTRATORS="admin@example.com"
    )
    server.send({"n": 1}, "events", key="dead")
    server.expect_dead_letters(2)
    # Percentiles are null until they are first sampled, which could happen between the two reads below.
    eventually(lambda: ".data.actions.ways.p50ms" in members(server.http.get("/system").json()), "they are sampled")

    reads = [f"{name}={IDS[name]}" if name in IDS else name for name in READS]
    seen = json.loads(run(*command, server.url, json.dumps(ORDER), *reads))

    assert set(map(normalised, OPERATIONS)) - set(map(normalised, seen["operations"])) == set()
    assert seen["login"]["data"]["email"] == seen["me"] == "admin@example.com"
    assert server.get("/logs/entry")["data"] == "Grüße"
    assert seen["receipt"] == "stored"
    assert server.get("/mails/letter")["to"][:2] == ["ann@example.com", "bob@example.com"]
    assert seen["mail"] == "sent to ann@example.com, bob@example.com"
    assert seen["anonymous"] == 401
    assert [json.loads(request["body"]) for request in service.requests] == [ORDER]
    assert seen["order"] == ANSWER
    assert seen["new_user_active"] == 0
    for name, path in READS.items():
        if name not in ("getFlowHistory", "listAlerts"):  # these grow with time
            assert members(seen[name]) == members(server.http.get(path.replace("{id}", IDS.get(name, ""))).json()), name
