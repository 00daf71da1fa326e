# SPDX-License-Identifier: Apache-2.0
"""Calls over core NATS: between services, and of any program that speaks NATS."""

import asyncio
import json
import pathlib
import threading
from collections.abc import Iterator
from typing import Any

import httpx
import pytest
import running  # noqa: F401, I001  where the next ones are
from http_client import http_client
from nats_system import Nats
from one_service import part
from program import EXAMPLE_USER
from waiting import eventually

EXAMPLE_USER_EXISTS = {"FLEXI_EXAMPLE_USER": "yes"}


@pytest.fixture
def nats(tmp_path: pathlib.Path) -> Iterator[Nats]:
    if missing := Nats.missing():
        pytest.skip(missing)
    folder = tmp_path / "nats"
    folder.mkdir()
    server = Nats(folder)
    server.start()
    yield server
    server.kill()


@pytest.fixture
def token(tmp_path: pathlib.Path) -> dict[str, object]:
    file = tmp_path / "token"
    file.write_text("secret")
    return {"FLEXI_ADMIN_TOKEN_FILE": file}


def ask(nats: Nats, subject: str, call: dict[str, Any]) -> dict[str, Any]:
    async def request(connection: Any, _: Any) -> bytes:
        return (await connection.request(subject, json.dumps(call).encode(), timeout=10)).data

    answer: dict[str, Any] = json.loads(nats.ask(request))
    return answer


def handle(client: httpx.Client, action: str, payload: dict[str, Any], **options: str) -> httpx.Response:
    return client.post("/handle", json={"action": action, action: payload} | options)


def test_every_action_of_one_process_goes_by_it(nats: Nats, tmp_path: pathlib.Path) -> None:
    mail = {"from": "me@example.com", "to": "you@example.com", "subject": "By", "message": "NATS"}
    with (
        part(tmp_path / "all", "", FLEXI_NATS_LISTEN=nats.source("flexi"), **EXAMPLE_USER_EXISTS) as (_, ends),
        http_client(ends["http"]) as client,
    ):
        for action, payload in (("log", {"name": "by", "data": "NATS"}), ("auth", EXAMPLE_USER), ("mail", mail)):
            answer = handle(client, action, payload, via="nats", ack="stored")
            assert (answer.status_code, answer.headers["x-flexi-way"]) == (202, "nats"), answer.text
        assert 'flexi_requests_total{action="log",outcome="ok",way="nats"} 1' in client.get("/metrics").text


def test_any_program_calls_the_broker(nats: Nats, tmp_path: pathlib.Path) -> None:
    with (
        part(tmp_path / "all", "", FLEXI_NATS_LISTEN=nats.source("flexi")) as (_, ends),
        http_client(ends["http"]) as client,
    ):
        stored = ask(
            nats,
            "flexi",
            {
                "method": "log",
                "params": {"name": "asked", "data": "by nats-py"},
                "meta": {"ack": "stored", "id": "first"},
            },
        )
        again = ask(
            nats,
            "flexi",
            {
                "id": 7,
                "method": "log",
                "params": {"name": "asked", "data": "by nats-py"},
                "meta": {"ack": "stored", "id": "first"},
            },
        )
        assert (stored["id"], again["id"], again["result"]["duplicate"]) == (None, 7, True)
        assert [entry["data"] for entry in client.get("/logs").json()["data"]] == ["by nats-py"]
        refused = ask(nats, "flexi", {"method": "log", "params": {"data": "nameless"}})
        assert refused["error"]["data"]["kind"] == "invalid_argument"
        assert ask(nats, "flexi", {"method": "users.list"})["error"]["data"]["kind"] == "permission_denied", (
            "who reads and administers says who he is"
        )


def test_a_program_of_any_language_is_a_service(nats: Nats, tmp_path: pathlib.Path) -> None:
    over = threading.Event()
    asked: list[dict[str, Any]] = []

    async def serve(connection: Any, _: Any) -> None:
        async def resize(message: Any) -> None:
            asked.append(json.loads(message.data))
            result = {"message": "resized", "data": {"width": asked[-1]["params"]["width"] // 2}}
            await message.respond(json.dumps({"id": asked[-1]["id"], "result": result}).encode())

        subscription = await connection.subscribe("resizer", cb=resize)
        await connection.flush()
        listening.set()
        while not over.is_set():
            await asyncio.sleep(0.05)
        # The server may notice a closed connection only after it has passed on the next request.
        await subscription.unsubscribe()
        for _ping in range(2):  # nats-py's first ping overtakes the commands that it has buffered
            await connection.flush()

    listening = threading.Event()
    service = threading.Thread(target=nats.ask, args=[serve])
    service.start()
    assert listening.wait(20)
    config = tmp_path / "flexiconnect.toml"
    config.write_text(f'[actions.resize]\nurl = "{nats.source("resizer")}"\nack = "stored"\n')
    with part(tmp_path / "all", "", FLEXI_CONFIG=config) as (_, ends), http_client(ends["http"]) as client:
        answer = handle(client, "resize", {"width": 640})
        assert (answer.status_code, answer.json()["data"], answer.headers["x-flexi-way"]) == (
            202,
            {"width": 320},
            "nats",
        ), answer.text
        over.set()
        service.join()
        assert handle(client, "resize", {"width": 640}, via="nats").status_code == 503
    assert asked[0]["method"] == "resize"


def store(client: httpx.Client, number: int) -> None:
    answer = handle(client, "log", {"name": "shared", "data": str(number)}, ack="stored")
    assert (answer.status_code, answer.headers["x-flexi-way"]) == (202, "nats"), answer.text


def count(ends: dict[str, str]) -> int:
    with http_client(ends["http"]) as logger:
        found: int = logger.get("/logs/count").json()["data"]["count"]
        return found


def test_replicas_share_a_subject(nats: Nats, tmp_path: pathlib.Path, token: dict[str, object]) -> None:
    subject = nats.source("flexi.logger")
    first, second = (
        part(tmp_path / f"logger-{number}", "logger", FLEXI_NATS_LISTEN=subject, **token) for number in range(2)
    )
    broker = part(tmp_path / "broker", "broker", FLEXI_PEERS_LOGGER=subject, **token)
    with first as (process, one), second as (_, two), broker as (_, ends), http_client(ends["http"]) as client:
        for number in range(40):
            store(client, number)
        assert count(one) + count(two) == 40
        assert min(count(one), count(two)) > 0
        process.terminate()
        process.wait(20)
        with client.stream("GET", "/logs/tail", headers={"Authorization": "Bearer secret"}) as tail:
            store(client, 40)
            assert any('"data":"40"' in line for line in tail.iter_lines())


def test_a_server_that_restarts_is_found_again(nats: Nats, tmp_path: pathlib.Path) -> None:
    with (
        part(tmp_path / "all", "", FLEXI_NATS_LISTEN=nats.source("flexi")) as (_, ends),
        http_client(ends["http"]) as client,
    ):
        entry = {"name": "n", "data": "d"}
        assert handle(client, "log", entry, via="nats", ack="stored").status_code == 202
        nats.kill()
        assert handle(client, "log", entry, via="nats", ack="stored").status_code == 503
        assert handle(client, "log", entry, ack="stored").status_code == 202, "the other ways are there"
        nats.start()
        eventually(
            lambda: handle(client, "log", entry, via="nats", ack="stored").status_code == 202, "it is a way again"
        )


def test_no_stream_keeps_a_password(nats: Nats, tmp_path: pathlib.Path) -> None:
    nats.ask(lambda _, jetstream: jetstream.add_stream(name="everything", subjects=["flexi", "flexi.>"]))
    with (
        part(tmp_path / "all", "", FLEXI_NATS_LISTEN=nats.source("flexi.calls"), **EXAMPLE_USER_EXISTS) as (_, ends),
        http_client(ends["http"]) as client,
    ):
        assert handle(client, "auth", EXAMPLE_USER, via="nats").status_code == 202
    with part(
        tmp_path / "authentication",
        "authentication",
        FLEXI_NATS_LISTEN=nats.source("flexi.authentication"),
        **EXAMPLE_USER_EXISTS,
    ):
        peers = {"FLEXI_PEERS_AUTHENTICATION": nats.source("flexi.authentication")}
        with part(tmp_path / "broker", "broker", **peers) as (_, ends), http_client(ends["http"]) as client:
            assert handle(client, "auth", EXAMPLE_USER).status_code == 202
    assert nats.ask(lambda _, jetstream: jetstream.stream_info("everything")).state.messages == 0
