# SPDX-License-Identifier: Apache-2.0
"""The bytes of a record do not change on any path to its destination."""

import base64

import pytest
from flow_support import REJECTED, action, append, expect_lines, in_seconds, make_webhook, serve  # noqa: F401

BODIES = [b' {"a": 1}\n', b" 5", b"1.50\t", b'{"a":1,"a":"\\u00e9"}', b"null ", b"\xff\x00"]


@pytest.mark.parametrize("metadata", [{}, {"key": "k"}, {"headers": {"trace": "17"}}], ids=["bare", "key", "header"])
@pytest.mark.parametrize("path", ["direct", "delayed", "replayed"])
def test_a_webhook_receives_the_bytes_of_an_envelope(serve, make_webhook, metadata, path):
    webhook = make_webhook(REJECTED if path == "replayed" else None)
    server = serve(action(to=[webhook.url]))
    for body in BODIES:
        server.send(
            {"$message": metadata | {"base64": base64.b64encode(body).decode()}},
            at=in_seconds(0.2) if path == "delayed" else None,
        )
    if path == "replayed":
        server.expect_dead_letters(len(BODIES))
        webhook.always = None
        webhook.requests.clear()
        server.cli("dlq", "replay", "--all")
    server.expect_ledger(stored=len(BODIES))
    assert sorted(request["body"] for request in webhook.requests) == sorted(BODIES)


@pytest.mark.parametrize("content_type", ["application/json", "application/octet-stream"])
def test_the_body_of_a_hook_is_passed_on_unchanged(serve, make_webhook, content_type):
    webhook = make_webhook()
    server = serve(action(to=[webhook.url], hook="open"))
    for body in BODIES:
        assert (
            server.http.post("/hooks/orders", content=body, headers={"Content-Type": content_type}).status_code == 200
        )
    server.expect_ledger(stored=len(BODIES))
    assert sorted(request["body"] for request in webhook.requests) == sorted(BODIES)


def test_lines_keep_their_outer_whitespace_through_a_filter(serve, tmp_path):
    texts = [' {"a": 1} ', " 5", "1.50\t"]
    append(tmp_path / "in", texts)
    serve(action(sources=["file:in"], to=["file:out"], when="payload IS NOT NULL"))
    expect_lines(tmp_path / "out", texts)
