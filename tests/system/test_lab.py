# SPDX-License-Identifier: Apache-2.0
"""The transport lab: a race by every transport, over HTTP and by command line."""

import json

import httpx
import jsonschema
import pytest
import yaml
from conftest import ROOT, envelope, eventually, run_cli

DOCUMENT = yaml.safe_load((ROOT / "schemas/openapi.yaml").read_text())
EVENT = jsonschema.Draft202012Validator(DOCUMENT["components"]["schemas"]["LabEvent"], resolver=jsonschema.RefResolver.from_schema(DOCUMENT))
WAYS = ["http", "grpc", "rpc", "amqp"]


def events(response):
    for line in response.iter_lines():
        if line.startswith("data:"):
            event = json.loads(line[5:])
            EVENT.validate(event)
            yield event


def race(client, **plan):
    with client.stream("POST", "/lab/runs", json=plan, timeout=60) as response:
        assert response.status_code == 200, response.read()
        assert response.headers["content-type"] == "text/event-stream"
        return list(events(response))


@pytest.mark.parametrize("ack", ["stored", "accepted"])
def test_every_transport_is_raced_and_stores_each_message_once(http, unique, ack):
    first, *progress, last = race(http, ways=WAYS, payload={"name": unique, "data": "four"}, ack=ack, rate=40, seconds=1, in_flight=64)
    assert first["type"] == "started" and [way["via"] for way in first["ways"]] == WAYS
    assert progress and {event["type"] for event in progress} == {"progress"}
    assert last["type"] == "done"
    for begun, way in zip(first["ways"], last["ways"], strict=True):
        # There is a place for every call, so none is missed however slow the machine is.
        sent = way["sent"]
        assert way["answered"] == sent == 40 and way["missed"] == way["errors"] == 0, way
        assert way["copies_stored"] == sent and way["unfinished"] == 0, way
        assert sum(way["buckets"]) == sent and len(way["buckets"]) == len(first["bounds_ms"]) + 1
        assert 0 < way["p50_ms"] <= way["p95_ms"] <= way["p99_ms"]
        assert way["bytes"] == sent * (len(unique) + 4)
        entries = envelope(http.get("/logs", params={"trace": begun["trace_id"], "limit": 100}), 200)["data"]
        assert len(entries) == sent and {(entry["name"], entry["way"]) for entry in entries} == {(unique, way["via"])}


def test_a_race_counts_in_the_ledger(own):
    def accepted():
        ledger = envelope(client.get("/ledger"), 200)["data"]
        return ledger["adds_up"] and ledger["in_flight"] == 0 and sum(line["accepted"] for line in ledger["lines"])

    with own.client() as client:
        before = eventually(lambda: (count := accepted()) is not False and [count], "the ledger adds up")[0]
        race(client, ways=["http", "amqp"], rate=30, seconds=1)
        eventually(lambda: accepted() == before + 60, "each message is accepted and stored")


def test_one_at_a_time_and_closing_the_connection_ends_it(http):
    with http.stream("POST", "/lab/runs", json={"ways": ["http"], "rate": 10, "seconds": 30}) as response:
        assert next(events(response))["type"] == "started"
        refused = http.post("/lab/runs", json={})
        assert "one at a time" in envelope(refused, 429)["message"] and refused.headers["retry-after"]
    eventually(lambda: http.post("/lab/runs", json={"ways": ["http"], "rate": 1, "seconds": 1}).status_code == 200, "another may begin long before 30 s are over", seconds=10)


def test_what_is_wrong_is_named(http):
    for plan, word in (({"ways": ["pigeon"]}, "ways"), ({"rate": 10**9}, "lab.max_rate"), ({"seconds": 10**6}, "lab.max_seconds"), ({"in_flight": 10**6}, "lab.max_in_flight"),
                       ({"payload": {"name": "n", "data": "x" * 70_000}}, "lab.max_payload_bytes"), ({"payload": {"name": "", "data": "d"}}, "payload: name"), ({"ack": "maybe"}, "ack")):
        assert word in envelope(http.post("/lab/runs", json=plan), 400)["message"]
    assert http.get("/lab/runs").status_code == 405


@pytest.mark.parametrize("own", [{"FLEXI_LAB_ENABLED": "false"}], indirect=True)
def test_it_can_be_switched_off(own):
    with own.client() as client:
        assert "lab.enabled" in envelope(client.post("/lab/runs", json={}), 403)["message"]


@pytest.mark.parametrize("own", [{"FLEXI_BROKER_LOG_FORBIDDEN": "rpc"}], indirect=True)
def test_what_the_broker_refuses_are_errors_that_say_why(own):
    with own.client() as client:
        well, refused = race(client, ways=["http", "rpc"], rate=20, seconds=1)[-1]["ways"]
    assert well["errors"] == 0 and well["answered"] == 20
    assert refused["answered"] == 0 and refused["errors"] == 20 and "forbidden" in refused["last_error"] and refused["p50_ms"] is None


def test_a_stop_cuts_a_race(make_instance):
    instance = make_instance().start()
    with instance.client() as client, client.stream("POST", "/lab/runs", json={"rate": 100, "seconds": 30}) as response:
        stream = events(response)
        assert next(stream)["type"] == "started"
        instance.terminate()  # fails where it takes longer than a stop may
        try:
            assert all(event["type"] != "done" for event in stream)
        except httpx.RemoteProtocolError:
            pass  # the end of the connection is the end of the stream


def test_the_command_line_prints_a_table(own):
    done = run_cli("bench", "--ways", "http,grpc", "--rate", 20, "--seconds", 1, "--url", own.url)
    assert done.returncode == 0, done.stderr
    head, *rows = done.stdout.splitlines()
    assert head.split()[:3] == ["way", "sent", "answered"]
    assert [row.split()[:3] for row in rows] == [["http", "20", "20"], ["grpc", "20", "20"]]
    as_json = run_cli("bench", "--ways", "amqp", "--rate", 20, "--seconds", 1, "--ack", "accepted", "--json", "--url", own.url)
    assert as_json.returncode == 0 and json.loads(as_json.stdout)["ways"][0]["copies_stored"] == 20
    refused = run_cli("bench", "--rate", 10**9, "--url", own.url)
    assert refused.returncode == 1 and "lab.max_rate" in refused.stderr
