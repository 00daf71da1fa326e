# SPDX-License-Identifier: Apache-2.0
"""A server whose `production` is not written, and the delayed requests of users and keys."""

import contextlib
import pathlib
import re
import smtplib
import subprocess
from collections.abc import Callable

import pytest
import websocket
from access_ingresses import PROXY, bearer, json_rpc_call, json_rpc_kind
from conftest import BINARY, EXAMPLE_USER, clean_environment, envelope, run_cli
from flow_support import FlowServer, action, in_seconds, make_webhook, serve, until  # noqa: F401
from scripted_service import Service

Serve = Callable[..., FlowServer]
MAIL = {"from": "me@example.com", "to": "you@example.com", "subject": "Hi", "message": "Hello"}
STRANGERS = [
    PROXY,
    {"Origin": "https://shop.example"},
    {"Origin": "http://localhost.shop.example"},
    {"Origin": "null"},
    {"Origin": "http://rebound.example:8080", "Host": "rebound.example:8080"},
]


def address(server: FlowServer, scheme: str) -> str:
    return re.findall(rf"{scheme}://([\d.:]+)", server.log())[0]


def test_only_a_direct_caller_needs_no_key(serve: Serve) -> None:
    server = serve(FLEXI_PRODUCTION="", FLEXI_WS_LISTEN="127.0.0.1:0", FLEXI_SMTP_SERVER_LISTEN="127.0.0.1:0")
    calls = {"/handle": {"action": "mail", "mail": MAIL}, "/send": MAIL, "/authenticate": EXAMPLE_USER, "/": {}}
    for path, body in calls.items():
        for headers in STRANGERS:
            refusal = envelope(server.http.post(path, json=body, headers=headers), 401)["message"]
            assert path == "/authenticate" or ("keys add" in refusal and "production = false" in refusal)
        for headers in ({}, {"Origin": "http://localhost:3000"}, {"Origin": "http://[::1]:3000"}):
            assert server.http.post(path, json=body, headers=headers).is_success, (path, headers)
    for via in ("http", "grpc", "rpc", "ws", "amqp"):
        envelope(server.post(MAIL, "mail", via=via), 202)
    for origin, kind in ((None, "ok"), ("https://shop.example", "unauthenticated")):
        with contextlib.closing(websocket.create_connection(f"ws://{address(server, 'ws')}", origin=origin)) as page:
            page.send(json_rpc_call("mail", MAIL, None))
            assert json_rpc_kind(page.recv()) == kind
    with smtplib.SMTP(address(server, "smtp"), local_hostname="test") as client:
        client.sendmail(MAIL["from"], MAIL["to"], "Subject: Hi\r\n\r\nHello")

    key = run_cli("keys", "add", "shop", "--actions", "mail", "--data-dir", server.data_dir).stdout.strip()
    envelope(server.http.post("/send", json=MAIL, headers=PROXY | bearer(key)), 202)


def test_administration_needs_the_generated_token(serve: Serve, tmp_path: pathlib.Path) -> None:
    data = tmp_path / "flexiconnect-data"
    server = serve(FLEXI_PRODUCTION="", FLEXI_DATA_DIR=data)
    assert [server.http.get(path).status_code for path in ("/users", "/mails", "/metrics")] == [401] * 3
    token = (data / "admin.token").read_text().strip()
    assert (data / "admin.token").stat().st_mode & 0o077 == 0 and token not in server.log()
    assert (data / "admin.url").read_text() == server.url + "\n"
    envelope(server.http.get("/users", headers=bearer(token)), 200)
    server.cli("status")
    with contextlib.closing(Service()) as other:
        other.always = (404, b"", {})
        run_cli("send", "log", "name=a", "data=b", "--url", other.url.partition("?")[0], cwd=tmp_path)
        assert other.requests and token not in str(other.requests)

    server.kill()
    server.settings["FLEXI_PRODUCTION"] = "false"
    server.settings["FLEXI_HTTP_LISTEN"] = f"127.0.0.1:{server.port}"
    server.start().cli("status")  # it does not accept the token, so the command sends none
    server.terminate()

    environment = clean_environment(server.settings | {"FLEXI_PRODUCTION": ""})
    with subprocess.Popen([BINARY], cwd=tmp_path, env=environment, stdout=subprocess.PIPE, text=True) as process:
        assert process.stdout
        try:
            assert process.stdout.readline().endswith(f" is ready at {server.url}\n")
            assert process.stdout.readline().endswith(f" {server.url}/#token={token}\n")
        finally:
            process.terminate()


def add_staff(server: FlowServer, name: str) -> tuple[str, str]:
    """Returns the user's path and token."""
    login = {"email": f"{name}@example.com", "password": "analytical-engine"}
    path = f"/users/{envelope(server.http.post('/users', json=login), 200)['data']['id']}"
    envelope(server.http.put(f"{path}/roles", json={"roles": ["staff"]}), 200)
    return path, server.http.post("/authenticate", json=login).headers["X-Flexi-Token"]


def delay(server: FlowServer, token: str, at: str, name: str = "refund") -> int:
    headers = bearer(token) | {"X-Flexi-Deliver-At": at}
    return int(server.http.post("/handle", json={"action": name, name: {}}, headers=headers).status_code)


def test_users_delay_only_within_a_quota(serve: Serve, make_webhook: Callable[[], Service]) -> None:
    text = action("refund", url=make_webhook().url, callers=["users"])
    server = serve(text)
    (_, ada), (_, bob) = add_staff(server, "ada"), add_staff(server, "bob")
    later = in_seconds(3600).isoformat()
    assert delay(server, ada, later) == 403
    server.reload(text + "max_delayed_per_user = 2")
    assert [delay(server, token, later) for token in (ada, ada, ada, bob)] == [202, 202, 429, 202]
    server.restart()
    assert [delay(server, token, later) for token in (ada, bob, bob)] == [429, 202, 429]


@pytest.mark.parametrize("queue", ["embedded", "rabbitmq"])
def test_the_caller_of_a_due_request_is_checked_again(
    serve: Serve, make_webhook: Callable[..., Service], request: pytest.FixtureRequest, queue: str
) -> None:
    service = make_webhook((200, b"", {}))
    settings = {"AMQP_URI": request.getfixturevalue("vhost").url} if queue == "rabbitmq" else {}
    text = action("refund", url=service.url, callers=["role:staff", "keys"], max_delayed_per_user=1)
    server = serve(text, **settings)
    users = {name: add_staff(server, name) for name in ("disabled", "demoted", "promoted")}
    key = envelope(server.http.post("/keys", json={"name": "shop", "actions": ["refund"]}), 200)["data"]["key"]
    soon = in_seconds(4).isoformat()
    assert {delay(server, token, soon) for token in (key, *(token for _, token in users.values()))} == {202}
    envelope(server.http.put(users["disabled"][0], json={"active": 0}), 200)
    envelope(server.http.put(users["demoted"][0] + "/roles", json={"roles": []}), 200)
    envelope(server.http.put(users["promoted"][0] + "/roles", json={"roles": ["boss", "staff"]}), 200)
    envelope(server.http.post("/me/logout-all", headers=bearer(users["promoted"][1])), 200)
    envelope(server.http.delete("/keys/shop"), 200)

    reasons = " ".join(letter["reason"] for letter in server.expect_dead_letters(3))
    assert all(words in reasons for words in ("has been disabled", "requires a role", "has been revoked"))
    until(lambda: service.requests, "the remaining request arrives")
    assert [each["headers"]["x-flexi-caller-roles"] for each in service.requests] == ["boss,staff"]
