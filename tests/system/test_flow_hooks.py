# SPDX-License-Identifier: Apache-2.0
"""Inbound webhooks of other senders: Svix's header names, a configurable HMAC, a body limit per hook, queries, headers
and GET."""

import base64
import gzip
import hashlib
import hmac
import json
import os
import time

import pytest
from flow_support import action, expect_lines, lines, serve  # noqa: F401
from program import run_cli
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
    assert [
        server.http.post("/hooks/orders", content=body, headers=headers).status_code
        for body in (BODY, BODY, BODY + b" ")
    ] == [200, 200, 401]
    server.expect_ledger(accepted=1, stored=1, duplicates=1)


@pytest.mark.parametrize(
    ("scheme", "write"),
    [
        ({"encoding": "base64"}, lambda digest: base64.b64encode(digest).decode()),
        ({"algorithm": "sha1", "prefix": "sha1="}, lambda digest: "sha1=" + digest.hex()),
        ({"algorithm": "sha512"}, lambda digest: digest.hex().upper()),
    ],
)
def test_a_configured_hmac(serve, tmp_path, scheme, write):
    server = serve(
        hooked(tmp_path, hook="hmac", hook_hmac={"header": "X-Signature", "id_header": "X-Delivery"} | scheme)
    )
    signed = write(hmac.digest(SECRET.encode(), BODY, scheme.get("algorithm", "sha256")))

    def status(body, **headers):
        return server.http.post("/hooks/orders", content=body, headers={"X-Delivery": "d-1"} | headers).status_code

    assert [
        status(BODY),
        status(BODY + b" ", **{"X-Signature": signed}),
        status(BODY, **{"X-Signature": signed[:-2]}),
    ] == [401] * 3
    assert [status(BODY, **{"X-Signature": signed}) for _ in range(2)] == [200, 200]
    assert (
        status(
            b"other",
            **{"X-Signature": write(hmac.digest(SECRET.encode(), b"other", scheme.get("algorithm", "sha256")))},
        )
        == 200
    )
    server.expect_ledger(stored=2)
    expect_lines(tmp_path / "out", [BODY.decode(), "other"])


def test_a_hook_has_its_own_body_limit(serve, tmp_path):
    limits = {"large": 25_000_000, "small": 2000}
    server = serve(
        "".join(
            action(name, to=[f"file:{name}"], hook="open", hook_max_body_bytes=limit) for name, limit in limits.items()
        )
    )
    large = b'{"text":"' + b"x" * (limits["large"] - 11) + b'"}'
    json_type = {"Content-Type": "application/json"}
    assert server.http.post("/hooks/large", content=large, headers=json_type, timeout=60).status_code == 200
    assert [server.http.post("/hooks/small", content=b"x" * size).status_code for size in (2000, 2001)] == [200, 413]
    assert server.http.post("/handle", content=large[:2_000_000], headers=json_type).status_code == 400
    server.expect_ledger(stored=2)
    assert hashlib.sha256((tmp_path / "large").read_bytes()).digest() == hashlib.sha256(large + b"\n").digest()


def log_of(server):
    return "".join(file.read_text() for file in server.log_files)


@pytest.mark.parametrize(("proxies", "sender"), [("127.0.0.1", "192.0.2.7"), ("192.0.2.1", "127.0.0.1")])
def test_expressions_read_the_query_the_headers_and_the_sender(serve, tmp_path, proxies, sender):
    shape = (
        "json_array(payload ->> '$.order', origin('query.Shop'), origin('header.X-Shopify-Topic'), origin('sender'))"
    )
    server = serve(action(hook="open", to=["file:out"], shape=shape), FLEXI_HTTP_TRUSTED_PROXIES=proxies)
    headers = [
        ("x-shopify-TOPIC", "a"),
        ("X-Shopify-Topic", "b"),
        ("X-Forwarded-For", "192.0.2.7"),
        ("Idempotency-Key", "k"),
        ("Content-Encoding", "gzip"),
    ]
    queries = {
        "Shop=K%C3%B6ln+1": 200,
        "Shop=2&unread=%FF": 200,
        "unread=hidden&Shop=2": 200,
        "shop=3": 200,
        "Shop=4&Shop=5": 400,
        "Shop=%FF": 400,
    }
    body = gzip.compress(BODY)
    assert {
        query: server.http.post(f"/hooks/orders?{query}", content=body, headers=headers).status_code
        for query in queries
    } == queries
    server.expect_ledger(accepted=3, stored=3)
    assert [json.loads(line) for line in lines(tmp_path / "out")] == [
        [17, shop, "a, b", sender] for shop in ("Köln 1", "2", None)
    ]
    assert log_of(server).count("the hook drops the query field") == 1


def test_a_hook_stores_only_what_is_named(serve, tmp_path):
    server = serve(action(hook="open", to=["file:out"], hook_keep=["query.a", "Header.X-A"]))
    answer = server.http.post("/hooks/orders?a=1&b=2", content=BODY, headers={"X-A": "3", "X-B": "4"})
    expect_lines(tmp_path / "out", [BODY.decode()])
    step = "text json_array(origin('query.a'), origin('query.b'), origin('header.x-a'), origin('header.x-b'), origin('sender'))"
    tried = server.http.post(
        "/flows/try", json={"action": "orders", "id": answer.headers["X-Flexi-Id"], "steps": [step]}
    ).json()
    assert tried["data"]["inputs"][0]["steps"][0]["records"][0]["payload"] == '["1",null,"3",null,null]'


def test_a_query_becomes_the_message_of_a_get(serve, tmp_path):
    server = serve(action(hook="open", hook_get=True, to=["file:out"]) + action("form", hook="open", to=["file:form"]))
    answers = [
        server.http.get(f"/hooks/orders?{query}", headers={"Idempotency-Key": "k"})
        for query in ("t=1.50&on&PASSWORD=hidden", "t=2", "t=2", "")
    ]
    answers += [server.http.head("/hooks/orders?t=3"), server.http.request("GET", "/hooks/orders?t=4", content=BODY)]
    assert [answer.status_code for answer in answers] == [200, 200, 200, 400, 200, 400]
    assert {answer.headers["Cache-Control"] for answer in answers} == {"no-store"}
    refused = server.http.get("/hooks/form?t=5")
    assert (refused.status_code, refused.headers["Allow"]) == (405, "POST, OPTIONS")
    assert server.http.patch("/hooks/orders").headers["Allow"] == "POST, GET, HEAD, OPTIONS"
    from_another_site = {"Origin": "https://shop.example", "Sec-Fetch-Site": "cross-site", "Sec-Fetch-Mode": "navigate"}
    assert server.http.post("/hooks/form", data={"name": "Ada"}, headers=from_another_site).status_code == 200
    server.expect_ledger(accepted=3, stored=3)
    assert (lines(tmp_path / "out"), lines(tmp_path / "form")) == (['{"t":"1.50","on":""}', '{"t":"2"}'], ["name=Ada"])
    assert "hidden" not in log_of(server)


@pytest.mark.parametrize("queue", ["embedded", "rabbitmq"])
def test_the_values_of_a_query_are_cells(request, serve, tmp_path, queue):
    (tmp_path / "in.csv").write_text("t;n\n9,5;1\n20,5;2\n")
    settings = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if queue == "rabbitmq" else {}
    condition = {"when": "$.t > 20"} if settings else {"steps": ["where $.t > 20"]}
    server = serve(
        action(sources=["file:in.csv?format=csv&decimal=,"], hook="open", hook_get=True, to=["file:out"], **condition),
        **settings,
    )
    expect_lines(tmp_path / "out", ['{"t":"20,5","n":"2"}'])
    assert [server.http.get(f"/hooks/orders?t={value}").status_code for value in ("9", "", "100.50")] == [200] * 3
    expect_lines(tmp_path / "out", ['{"t":"20,5","n":"2"}', '{"t":"100.50"}'])
    assert server.get("/dlq") == []


def test_a_delivery_id_finds_the_receipt_of_a_message_with_a_query(serve, tmp_path):
    server = serve(action(hook="open", hook_keep=["query.shop"], to=["file:out"]))
    for key, shop in (("k", 1), ("k", 2), ("long" * 30, 1)):
        full_id = server.http.post(
            f"/hooks/orders?shop={shop}", content=BODY, headers={"Idempotency-Key": key}
        ).headers["X-Flexi-Id"]
        server.expect_receipt(full_id, "stored")
        assert server.get(f"/receipts/{key}") == server.get(f"/receipts/{full_id}")
        assert server.get(f"/flows/messages/{key}")["action"] == "orders"
    assert server.get("/receipts/k")["id"] == "k-qa72657d14e8d46fa", "the stored format"
    server.expect_ledger(accepted=3, stored=3)


def test_a_field_without_its_dollar_sign_draws_a_warning(serve, tmp_path):
    server = serve(action(hook="open", when="id != ''", to=["file:out/{{ action }}"]))
    for _ in range(2):
        server.http.post("/hooks/orders", content=b'{"action":"opened","id":1}')
    server.expect_ledger(stored=2)
    assert len(lines(tmp_path / "out/orders")) == 2
    assert [
        log_of(server).count(f"{place} is not the message's field") for place in ("template: action", "shape: id")
    ] == [1, 1]


def test_credentials_and_signed_gets_are_configuration_errors(tmp_path):
    kept = ["header.Cookie", "header.X-Mac", "query.Token"]
    fields = {"hook_get": True, "hook_keep": [*kept, "order"], "when": "origin('header.Authorization') = 'x'"}
    (tmp_path / "flexiconnect.toml").write_text(hooked(tmp_path, hook="hmac", hook_hmac={"header": "x-MAC"}, **fields))
    done = run_cli("check-config", cwd=tmp_path)
    wanted = [
        *(f'"{name}" is a credential' for name in kept),
        '"order" must be',
        "no signature covers a query",
        "remove origin('header.authorization')",
    ]
    assert done.returncode != 0
    assert [text for text in wanted if text not in done.stdout + done.stderr] == []
