# SPDX-License-Identifier: Apache-2.0
"""The severity of a log entry: sent by each transport, stored, found, followed and moved. An entry without one has no
such field anywhere."""

import itertools
import json
import pathlib
import sqlite3
import typing

import httpx
import ways_in
from conftest import DIRECT, all_logs, embedded_only, envelope, eventually, run_cli
from program import Instance


def add(client: httpx.Client, name: str, data: str, **more: typing.Any) -> None:
    envelope(
        client.post("/handle", json={"action": "log", "via": DIRECT, "log": {"name": name, "data": data} | more}), 202
    )


def severities(client: httpx.Client, **query: str) -> dict[str, str | None]:
    return {entry["data"]: entry.get("severity") for entry in all_logs(client, **query)}


def test_it_comes_by_every_transport_and_goes_on_by_every_other(
    shared: Instance, http: httpx.Client, unique: str
) -> None:
    callers = ways_in.all_ways_in(shared)
    expected: dict[str, str | None] = {}
    for caller in callers:
        for via in ("http", "grpc", "rpc", "amqp"):
            with_and_without: list[dict[str, str]] = [{"severity": f"by {via}"}, {}]
            for more in with_and_without:
                data = f"{caller.name} {via} {len(more)}"
                answer = caller.call(
                    "log", {"name": unique, "data": data} | more, via, "stored", f"{unique}-{len(expected)}"
                )
                assert answer.ok, answer
                expected[data] = more.get("severity")
        caller.close()
    assert len(callers) >= 3
    eventually(lambda: severities(http, name=unique) == expected, "all are stored as they were sent")
    assert len(all_logs(http, name=unique, severity="by grpc,by amqp")) == 2 * len(callers)


def test_the_contracts_calls_take_it(http: httpx.Client, unique: str) -> None:
    entry = {"name": unique, "data": "x", "severity": "error"}
    for path, body in (("/log", entry), ("/log-gRPC", entry), ("/log-gRPC", {"action": "log", "log": entry})):
        answer = http.post(path, json=body)
        envelope(answer, 202)
        assert "x-flexi-ignored" not in answer.headers
    eventually(lambda: len(all_logs(http, name=unique, severity="error")) == 3, "all have it")


def test_what_older_clients_sent_under_its_name_is_no_mistake(http: httpx.Client, unique: str) -> None:
    for number, severity in enumerate((None, "", 3, 2.5, True, [3])):
        add(http, unique, str(number), severity=severity)
    assert severities(http, name=unique) == {"0": None, "1": None, "2": "3", "3": "2.5", "4": "true", "5": "[3]"}
    for wrong in ("a\0b", "x" * 1025):
        refused = http.post("/handle", json={"action": "log", "log": {"name": unique, "data": "x", "severity": wrong}})
        assert "severity" in envelope(refused, 400)["message"], "before it is queued"


def test_it_is_a_filter(http: httpx.Client, unique: str) -> None:
    for data, severity in {"v": "error", "w": "Error", "x": "a, b", "y": "fatal", "z": ""}.items():
        add(http, unique, data, severity=severity)

    def found(severity: str, **query: str) -> str:
        listed = "".join(sorted(entry["data"] for entry in all_logs(http, name=unique, severity=severity, **query)))
        assert envelope(http.get("/logs/count", params={"name": unique, "severity": severity, **query}), 200)[
            "data"
        ] == {"count": len(listed)}
        return listed

    assert found("error") == "v" and found("error,fatal") == found(" fatal , error,") == "vy"
    assert found('["a, b"]') == "x" and found("a") == "" and found("") == "vwxyz"
    assert found("error,fatal", q="y") == "y"
    assert "severity" in envelope(http.get("/logs", params={"severity": "x" * 1025}), 400)["message"]


def test_the_command_line_sends_and_shows_it(shared: Instance, http: httpx.Client, unique: str) -> None:
    for fields in (["data=loud", "severity=error"], ["data=quiet"]):
        sent = run_cli("send", "log", f"name={unique}", *fields, "--ack", "stored", "--url", shared.url)
        assert sent.returncode == 0, sent.stderr
    shown = run_cli("tail", "--no-follow", "--name", unique, "--url", shared.url).stdout.splitlines()
    assert [line.split("  ", 1)[1] for line in shown] == [f"{unique}  severity=error  loud", f"{unique}  quiet"]
    only = run_cli(
        "tail", "--no-follow", "--name", unique, "--severity", "fatal,error", "--json", "--url", shared.url
    ).stdout.splitlines()
    assert [json.loads(line)["data"] for line in only] == ["loud"]


def test_a_tail_follows_one(shared: Instance, http: httpx.Client, unique: str) -> None:
    with (
        shared.client() as client,
        client.stream("GET", "/logs/tail", params={"name": unique, "severity": "error,fatal"}) as stream,
    ):
        for number, severity in enumerate(("info", "fatal", "", "error")):
            add(http, unique, str(number), severity=severity)
        events = (json.loads(line.removeprefix("data:")) for line in stream.iter_lines() if line.startswith("data:"))
        entries = (event for event in events if "id" in event)
        assert [(entry["data"], entry["severity"]) for entry in itertools.islice(entries, 2)] == [
            ("1", "fatal"),
            ("3", "error"),
        ]


@embedded_only("about two data folders")
def test_it_moves_with_its_entry(make_instance: typing.Callable[..., Instance], tmp_path: pathlib.Path) -> None:
    old = make_instance().start()
    with old.client() as client:
        add(client, "n", "with", severity="error")
        add(client, "n", "without")
    file = tmp_path / "moving.jsonl"
    assert run_cli("export", "logs", file, "--data-dir", old.data_dir).returncode == 0
    lines = {line["data"]: line for line in map(json.loads, file.read_text().splitlines()) if line["type"] == "log"}
    assert lines["with"]["severity"] == "error" and "severity" not in lines["without"]
    assert run_cli("import", file, "--to", tmp_path / "new").returncode == 0
    with make_instance(data_dir=tmp_path / "new").start().client() as client:
        assert severities(client) == {"with": "error", "without": None}
        assert severities(client, severity="error") == {"with": "error"}
    with sqlite3.connect(tmp_path / "new/flexiconnect.db") as database:
        assert dict(database.execute("SELECT data, extras FROM log_entries")) == {
            "with": '{"severity":"error"}',
            "without": None,
        }
