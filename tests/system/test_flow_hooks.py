# SPDX-License-Identifier: Apache-2.0
"""Inbound webhooks of other senders: Svix's header names, a configurable HMAC, and a body limit per hook."""

import base64
import hashlib
import hmac
import os
import time

import pytest
from flow_support import action, expect_lines, serve  # noqa: F401
from webhook_receiver import signature

SECRET = "whsec_" + base64.b64encode(os.urandom(32)).decode()
BODY = b'{"order":17}'


def hooked(tmp_path, **fields):
    (tmp_path / "secret").write_text(SECRET)
    return action(to=["file:out"], hook_secret_file="secret", **fields)


def test_svix_headers_are_standard_webhooks(serve, tmp_path):
    server = serve(hooked(tmp_path, hook="standard"))
    now = str(int(time.time()))
    headers = {"svix-id": "msg_1", "svix-timestamp": now, "svix-signature": signature(SECRET, "msg_1", now, BODY)}
    assert [server.http.post("/hooks/orders", content=body, headers=headers).status_code for body in (BODY, BODY, BODY + b" ")] == [200, 200, 401]
    server.expect_ledger(stored=1)


@pytest.mark.parametrize(
    ("scheme", "write"),
    [
        ({"encoding": "base64"}, lambda digest: base64.b64encode(digest).decode()),
        ({"algorithm": "sha1", "prefix": "sha1="}, lambda digest: "sha1=" + digest.hex()),
        ({"algorithm": "sha512"}, lambda digest: digest.hex().upper()),
    ],
)
def test_a_configured_hmac(serve, tmp_path, scheme, write):
    server = serve(hooked(tmp_path, hook="hmac", hook_hmac={"header": "X-Signature", "id_header": "X-Delivery"} | scheme))
    signed = write(hmac.digest(SECRET.encode(), BODY, scheme.get("algorithm", "sha256")))

    def status(body, **headers):
        return server.http.post("/hooks/orders", content=body, headers={"X-Delivery": "d-1"} | headers).status_code

    assert [status(BODY), status(BODY + b" ", **{"X-Signature": signed}), status(BODY, **{"X-Signature": signed[:-2]})] == [401] * 3
    assert [status(BODY, **{"X-Signature": signed}) for _ in range(2)] == [200, 200]
    assert status(b"other", **{"X-Signature": write(hmac.digest(SECRET.encode(), b"other", scheme.get("algorithm", "sha256")))}) == 200
    server.expect_ledger(stored=2)
    expect_lines(tmp_path / "out", [BODY.decode(), "other"])


def test_a_hook_has_its_own_body_limit(serve, tmp_path):
    limits = {"large": 25_000_000, "small": 2000}
    server = serve("".join(action(name, to=[f"file:{name}"], hook="open", hook_max_body_bytes=limit) for name, limit in limits.items()))
    large = b'{"text":"' + b"x" * (limits["large"] - 11) + b'"}'
    json_type = {"Content-Type": "application/json"}
    assert server.http.post("/hooks/large", content=large, headers=json_type, timeout=60).status_code == 200
    assert [server.http.post("/hooks/small", content=b"x" * size).status_code for size in (2000, 2001)] == [200, 413]
    assert server.http.post("/handle", content=large[:2_000_000], headers=json_type).status_code == 400
    server.expect_ledger(stored=2)
    assert hashlib.sha256((tmp_path / "large").read_bytes()).digest() == hashlib.sha256(large + b"\n").digest()
