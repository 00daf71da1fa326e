# SPDX-License-Identifier: Apache-2.0
"""Webhooks in, as GitHub, Stripe, Slack and others sign them, and out, as a receiver checks them."""

import base64
import contextlib
import ctypes
import hashlib
import hmac
import json
import signal
import subprocess
import sys
import time

import pytest
import webhook_receiver
from conftest import ON_SERVICES, envelope, eventually, run_cli

OLD, NEW = (f"whsec_{base64.b64encode(key).decode()}" for key in (b"the old key of 32 bytes, as it is", b"the new one"))
QUICK_RETRIES = {"FLEXI_QUEUE_RETRY_DELAY": "20ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"}


@contextlib.contextmanager
def receiving(file, port=0, secret=""):
    def end_with_me():
        ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG

    command = [sys.executable, webhook_receiver.__file__, str(file), str(port), *([secret] if secret else [])]
    process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=end_with_me)
    try:
        yield int(process.stdout.readline())
    finally:
        process.kill()
        process.wait()


def received(file):
    return [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []


def write(folder, action):
    """Settings with one action of the test's own, `orders`."""
    file = folder / "settings.toml"
    file.write_text("[actions.orders]\n" + "".join(f"{name} = {json.dumps(value)}\n" for name, value in action.items()))
    return file


def start(make_instance, folder, action, settings=None):
    file = write(folder, action)
    return make_instance(settings={"FLEXI_CONFIG": file} | QUICK_RETRIES | (settings or {})).start()


def secret(folder, *lines, name="secret"):
    file = folder / name
    file.write_text("\n".join(lines) + "\n")
    return str(file)


# --- out


def test_a_webhook_gets_the_message_itself_signed(make_instance, tmp_path):
    got = tmp_path / "got.jsonl"
    with receiving(got, secret=OLD) as port:
        instance = start(
            make_instance, tmp_path, {"to": [f"http://127.0.0.1:{port}/in?a=1"], "secret_file": secret(tmp_path, OLD)}
        )
        with instance.client() as client:
            message = {
                "key": "customer 7",
                "type": "text/csv",
                "headers": {"trace": "17", "Host": "elsewhere"},
                "base64": base64.b64encode(b"a;b\0\xff\r\n").decode(),
            }
            envelope(
                client.post(
                    "/handle",
                    json={"action": "orders", "orders": {"$message": message}},
                    headers={"Idempotency-Key": "m-1"},
                ),
                202,
            )
            client.post(
                "/handle", content=b'{"action":"orders","orders":{"n": 1.0}}', headers={"Idempotency-Key": "m-2"}
            )
            csv, plain = sorted(
                eventually(lambda: len(received(got)) == 2 and received(got), "both have come"),
                key=lambda one: one["id"],
            )
    assert base64.b64decode(csv["body"]) == b"a;b\0\xff\r\n"
    headers = {name.lower(): value for name, value in csv["headers"].items()}
    assert (headers["content-type"], headers["trace"], headers["x-flexi-key"], headers["x-flexi-action"]) == (
        "text/csv",
        "17",
        "customer 7",
        "orders",
    )
    assert headers["host"] == f"127.0.0.1:{port}"
    assert (csv["path"], csv["id"]) == ("/in?a=1", "orders:m-1")
    assert base64.b64decode(plain["body"]) == b'{"n": 1.0}'
    assert plain["headers"]["Content-Type"] == "application/json"


def failure_of(instance, client, port):
    """Why the destination at this port fails. With separate services, only the listener knows."""
    if ON_SERVICES:
        return " ".join(
            json.loads(line)["message"]
            for line in instance.log().splitlines()
            if f":{port}/" in line and '"message not handled"' in line and line.startswith('{"time"')
        )
    return next(row for row in client.get("/backlogs").json()["data"] if f":{port}/" in row["label"]).get("because", "")


def test_while_a_secret_is_changed_both_sign(make_instance, tmp_path):
    """Without a restart: the file is read again."""
    old, new = tmp_path / "old.jsonl", tmp_path / "new.jsonl"
    with receiving(old, secret=OLD) as one, receiving(new, secret=NEW) as two:
        file = secret(tmp_path, OLD)
        instance = start(
            make_instance,
            tmp_path,
            {"to": [f"http://127.0.0.1:{one}/", f"http://127.0.0.1:{two}/"], "secret_file": file},
        )
        with instance.client() as client:
            envelope(client.post("/handle", json={"action": "orders", "orders": 1}), 202)
            eventually(lambda: received(old), "the old secret signs")
            eventually(
                lambda: "401" in failure_of(instance, client, two), "who knows the new one alone does not believe it"
            )
            secret(tmp_path, OLD, NEW)
            eventually(
                lambda: (
                    client.post("/handle", json={"action": "orders", "orders": 2}).status_code == 202 and received(new)
                ),
                "now both do",
            )
            eventually(lambda: len(received(old)) > 1, "and the old one still does")
            eventually(lambda: len(received(new)) == len(received(old)), "the refused message has waited")


def test_it_is_tried_until_its_receiver_is_back(make_instance, tmp_path):
    got = tmp_path / "got.jsonl"
    with receiving(tmp_path / "other.jsonl") as port:
        pass
    instance = start(make_instance, tmp_path, {"to": [f"http://127.0.0.1:{port}/"]})
    with instance.client() as client:
        envelope(client.post("/handle", json={"action": "orders", "orders": 1}), 202)
        with receiving(got, port):
            eventually(lambda: received(got), "it has come")


def test_an_address_that_is_not_public_can_be_refused(make_instance, tmp_path):
    """By what is dialled: `localhost` says nothing of an address."""
    got = tmp_path / "got.jsonl"
    with receiving(got) as port:
        instance = start(make_instance, tmp_path, {"to": [f"http://localhost:{port}/"], "public_only": True})
        with instance.client() as client:
            envelope(client.post("/handle", json={"action": "orders", "orders": 1}), 202)
            letter = eventually(lambda: client.get("/dlq").json()["data"], "it is a dead letter")[0]
            assert "127.0.0.1 is not public" in json.dumps(letter)
    assert not received(got)


# --- in


def sign(key, *parts):
    return hmac.new(
        key.encode(),
        b"".join(part if isinstance(part, bytes) else str(part).encode() for part in parts),
        hashlib.sha256,
    )


def github(key, body, at, number):
    return {
        "X-Hub-Signature-256": "sha256=" + sign(key, body).hexdigest(),
        "X-GitHub-Delivery": f"d-{number}",
        "X-GitHub-Event": "push",
    }


def stripe(key, body, at, number):
    return {"Stripe-Signature": f"t={at},v1={sign(key, at, '.', body).hexdigest()}"}


def slack(key, body, at, number):
    return {
        "X-Slack-Request-Timestamp": str(at),
        "X-Slack-Signature": "v0=" + sign(key, "v0:", at, ":", body).hexdigest(),
    }


def standard(key, body, at, number):
    return {
        "webhook-id": f"d-{number}",
        "webhook-timestamp": str(at),
        "webhook-signature": webhook_receiver.signature(key, f"d-{number}", at, body),
    }


BODIES = {
    github: b'{"ref": 1.0}',
    stripe: b'{"id":"d-1","type":"push"}',
    slack: b'{"event_id":"d-1","event":{"type":"push"}}',
    standard: b'{"type":"push"}',
}


@pytest.mark.parametrize("provider", BODIES, ids=lambda provider: provider.__name__)
def test_a_signed_webhook_is_a_message_once(make_instance, tmp_path, provider):
    body, got = BODIES[provider], tmp_path / "got.jsonl"
    key = OLD if provider is standard else "secret"
    file = secret(tmp_path, key)
    with receiving(got) as port:
        action = {
            "to": [f"http://127.0.0.1:{port}/"],
            "hook": provider.__name__,
            "hook_secret_file": file,
            "protected": True,
        }
        with start(make_instance, tmp_path, action).client() as client:

            def send(key=key, body=body, signed=body, at=None, **headers):
                headers = (
                    provider(key, signed, at or int(time.time()), 1) | {"Content-Type": "application/json"} | headers
                )
                return client.post("/hooks/orders", content=body, headers=headers)

            for refused in (send(key=NEW), send(body=body + b" "), client.post("/hooks/orders", content=body)):
                assert (refused.status_code, refused.headers["x-flexi-error"]) == (401, "unauthenticated")
            if provider is not github:
                assert "5 minutes" in send(at=int(time.time()) - 400).json()["message"]
            for _ in range(2):
                taken = send()
                assert (taken.status_code, taken.content, taken.headers["x-flexi-id"]) == (200, b"", "d-1")
            assert client.post("/handle", json={"action": "orders", "orders": 1}).status_code == 401, (
                "it is protected from everybody else"
            )
            message = eventually(lambda: received(got), "it has come")[0]
            assert client.get("/ledger").status_code == 200
    assert len(received(got)) == 1
    assert (message["id"], base64.b64decode(message["body"]), message["headers"]["event"]) == ("d-1", body, "push")


@pytest.mark.timing
def test_any_bytes_are_taken_within_a_second_while_the_destination_is_away(make_instance, tmp_path):
    with receiving(tmp_path / "other.jsonl") as port:
        pass
    got, picture = tmp_path / "got.jsonl", bytes(range(256)) * 100
    with start(make_instance, tmp_path, {"to": [f"http://127.0.0.1:{port}/"], "hook": "open"}).client() as client:
        began = time.monotonic()
        assert client.post("/hooks/orders", content=picture, headers={"Content-Type": "image/x-own"}).status_code == 200
        assert time.monotonic() - began < 1
        with receiving(got, port):
            message = eventually(lambda: received(got), "it has come")[0]
    assert (base64.b64decode(message["body"]), message["headers"]["Content-Type"]) == (picture, "image/x-own")


def test_slack_is_told_that_the_address_is_right(make_instance, tmp_path):
    body = b'{"type":"url_verification","challenge":"3eZbrw1aB"}'
    action = {
        "to": ["file:" + str(tmp_path / "out.jsonl")],
        "hook": "slack",
        "hook_secret_file": secret(tmp_path, "secret"),
    }
    with start(make_instance, tmp_path, action).client() as client:
        answer = client.post("/hooks/orders", content=body, headers=slack("secret", body, int(time.time()), 1))
        assert (answer.status_code, answer.text) == (200, "3eZbrw1aB")
        assert client.post("/hooks/orders", content=body).status_code == 401


def test_other_actions_have_no_such_path(make_instance, tmp_path):
    with start(make_instance, tmp_path, {"to": ["file:" + str(tmp_path / "out.jsonl")]}).client() as client:
        for action in ("orders", "log", "nothing"):
            assert client.post(f"/hooks/{action}", content=b"1").status_code == 404


def test_an_action_gets_and_loses_the_path_without_a_restart(make_instance, tmp_path):
    out = {"to": ["file:" + str(tmp_path / "out.jsonl")]}
    with start(make_instance, tmp_path, out).client() as client:
        for action, status in ((out | {"hook": "open"}, 200), (out, 404)):
            write(tmp_path, action)
            envelope(client.post("/system/reload"), 200)
            assert client.post("/hooks/orders", content=b"1").status_code == status


@pytest.mark.parametrize(
    ("settings", "said"),
    [
        ({"hook": "github"}, "actions.orders.hook_secret_file: is required"),
        ({"hook": "githup"}, "actions.orders.hook: must be"),
        ({"hook": "open", "hook_secret_file": "x"}, "requires a signature scheme"),
        ({"hook": "open", "protected": True}, "the action is protected"),
        ({"secret_file": "x"}, "`to` has none"),
        ({"hook": "github", "hook_secret_file": "/nowhere"}, "/nowhere"),
    ],
)
def test_wrong_settings_are_named(tmp_path, settings, said):
    file = write(tmp_path, {"to": ["file:out.jsonl"]} | settings)
    run = run_cli("check-config", "--config", file)
    assert run.returncode != 0
    assert said in run.stdout + run.stderr
