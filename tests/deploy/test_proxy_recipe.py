# SPDX-License-Identifier: Apache-2.0
"""The webhook recipe behind Caddy, with the body limit that its page names."""

import contextlib
import hmac
import re
import shutil
import sys

import pytest
from edge import BACKEND, ROOT, Caddy
from fixtures import TOKEN
from parts import eventually

sys.path.append(str(ROOT / "tests/system"))

from program import Instance
from scripted_service import Service

RECIPE = ROOT / "examples/webhook-relay"
LIMIT = 25 * 2**20
SECRET = b"s" * 40


@pytest.fixture(scope="module")
def app():
    with contextlib.closing(Service()) as service:
        yield service


@pytest.fixture(scope="module")
def server(app, tmp_path_factory):
    folder = tmp_path_factory.mktemp("recipe")
    shutil.copy(RECIPE / "flexiconnect.toml", folder)
    (folder / "admin.token").write_text(TOKEN)
    (folder / "github.secret").write_bytes(SECRET)
    # An unoptimised build on a busy machine needs seconds for such a body.
    instance = Instance(folder, settings={"APP_URL": app.url, "FLEXI_HTTP_DEFAULT_TIMEOUT": "1m"}).start()
    yield instance
    instance.terminate()


@pytest.fixture(scope="module")
def proxy(server):
    [limit] = re.findall(r"MAX_BODY_BYTES=(\d+)", (RECIPE / "README.md").read_text())
    upstreams = {
        "BROKER_HOST": "127.0.0.1",
        "BROKER_PORT": server.port,
        "FRONT_END_HOST": "127.0.0.1",
        "FRONT_END_PORT": server.port,
    }
    caddy = Caddy(server.folder / "caddy", upstreams | {"MAX_BODY_BYTES": limit})
    try:
        yield caddy.start()
    finally:
        caddy.stop()


def test_25_mib_reach_both_destinations(proxy, server, app):
    body = b'{"ref":"'.ljust(LIMIT - 2, b"x") + b'"}'
    signature = "sha256=" + hmac.new(SECRET, body, "sha256").hexdigest()
    headers = {
        "Content-Type": "application/json",
        "X-GitHub-Event": "push",
        "X-GitHub-Delivery": "1",
        "X-Hub-Signature-256": signature,
    }
    with proxy.client() as client:
        answer = client.post("/hooks/github", content=body, headers=headers, timeout=60)
    assert answer.status_code == 200, answer.text
    archive = server.folder / "events.jsonl"
    eventually(
        lambda: app.requests and archive.exists() and archive.stat().st_size > LIMIT,
        "both destinations have it",
        seconds=180,
    )
    # Pytest would diff the bodies.
    intact = [copy == body for copy in (app.requests[0]["body"], archive.read_bytes().rstrip())]
    assert intact == [True, True]


def test_the_proxy_refuses_one_byte_more(proxy, tmp_path):
    (tmp_path / "body").write_bytes(b"x" * (LIMIT + 1))
    # The proxy answers without reading the body, so the client must wait for that.
    waiting = ("--http1.1", "-H", "Expect: 100-continue", "--expect100-timeout", "20")
    answer = proxy.curl(
        BACKEND, "/hooks/github", *waiting, "--data-binary", f"@{tmp_path}/body", "-w", "%{http_code}"
    ).stdout
    assert answer.endswith("413")
    assert f"at most {LIMIT} bytes" in answer


def test_anonymous_callers_are_refused(proxy):
    mail = {"to": "you@example.com", "subject": "s", "message": "m"}
    with proxy.client() as client:
        assert client.post("/send", json=mail).status_code == 401
        for action, payload in {
            "mail": mail,
            "github": {"ref": "x"},
            "auth": {"email": "admin@example.com", "password": "verysecret"},
        }.items():
            assert client.post("/handle", json={"action": action, action: payload}).status_code == 401, action
