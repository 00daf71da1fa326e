# SPDX-License-Identifier: Apache-2.0
"""The WebSocket port as programs and browsers meet it."""

import json
import pathlib
import typing

from certificates import Authority
from conftest import all_logs, embedded_only, envelope, eventually
from program import Instance

import websocket

pytestmark = embedded_only("the WebSocket port of one process")
LISTEN = {"FLEXI_WS_LISTEN": "127.0.0.1:0"}


def endpoint_of(instance: Instance, **client_options: object) -> str:
    with instance.client(**client_options) as client:
        return next(row["endpoint"] for row in client.get("/system").json()["data"]["listening"] if row["via"] == "ws")


def ask(connection: websocket.WebSocket, call: dict[str, typing.Any]) -> dict[str, typing.Any]:
    connection.send(json.dumps({"jsonrpc": "2.0"} | call))
    answer: dict[str, typing.Any] = json.loads(connection.recv())
    return answer


def test_a_log_entry_is_stored_and_followed(make_instance: typing.Callable[..., Instance], unique: str) -> None:
    instance = make_instance(settings=LISTEN).start()
    connection = websocket.create_connection(endpoint_of(instance), timeout=20)
    assert "result" in ask(connection, {"id": 1, "method": "logs.tail", "params": {"name": unique}})
    entry = {"name": unique, "data": "by WebSocket"}
    connection.send(json.dumps({"id": 2, "method": "log", "params": entry, "meta": {"ack": "stored"}}))
    said = [json.loads(connection.recv()) for _ in range(2)]
    assert next(one["result"] for one in said if one.get("id") == 2)["way"] == "inproc", "the broker answers"
    stored = next(one["result"] for one in said if one.get("id") == 2)
    event = next(one["params"]["event"] for one in said if one.get("method") == "$/event")
    assert (event["id"], event["data"]) == (stored["id"], entry["data"])
    connection.close()
    with instance.client() as client:
        assert [log["data"] for log in all_logs(client, name=unique)] == [entry["data"]]


def test_it_is_a_way_between_services(make_instance: typing.Callable[..., Instance], unique: str) -> None:
    instance = make_instance(settings=LISTEN).start()
    with instance.client() as client:
        for ack in ("stored", "accepted"):
            answer = client.post(
                "/handle", json={"action": "log", "log": {"name": unique, "data": ack}, "via": "ws", "ack": ack}
            )
            envelope(answer, 202)
            assert answer.headers["x-flexi-way"] == "ws"
        eventually(lambda: len(all_logs(client, name=unique)) == 2, "both are stored")


def test_over_tls(make_instance: typing.Callable[..., Instance], tmp_path: pathlib.Path, unique: str) -> None:
    authority = Authority(tmp_path / "certificates")
    files = authority.sign("server", "DNS:localhost,IP:127.0.0.1")
    instance = make_instance(
        settings=LISTEN | {"FLEXI_TLS_CERTIFICATE_FILE": files["certificate"], "FLEXI_TLS_KEY_FILE": files["key"]}
    ).start()
    believed = authority.believed()
    endpoint = endpoint_of(instance, verify=believed)
    assert endpoint.startswith("wss://")
    connection = websocket.create_connection(endpoint, timeout=20, sslopt={"context": believed})
    assert "result" in ask(connection, {"id": 1, "method": "log", "params": {"name": unique, "data": "d"}})
    connection.close()
    with instance.client(verify=believed) as client:
        assert (
            client.post("/handle", json={"action": "log", "log": {"name": unique, "data": "e"}, "via": "ws"}).headers[
                "x-flexi-way"
            ]
            == "ws"
        )
