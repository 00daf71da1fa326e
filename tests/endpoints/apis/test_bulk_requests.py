# SPDX-License-Identifier: Apache-2.0
"""Requests that carry many records, against scripted servers. services_opensearch.py has the real search engines."""

import json
import pathlib
import re

import pytest
from running import System  # noqa: F401, I001  first: it extends the import path
from certificates import Authority
from copying import copying, execute_sql, json_lines, run_copy
from flow_support import action, append, serve, until  # noqa: F401
from mock_api import make_api  # noqa: F401
from program import run_cli

STORED = {"status": 201}
BUSY = {"status": 429, "error": {"type": "rejected_execution_exception", "reason": "the queue is full"}}
INVALID = {"status": 400, "error": {"type": "document_parsing_exception", "reason": "failed to parse field [v]"}}


def scripted(*answers):
    """A list is the items of a 200."""
    left = [
        {"items": [{"index": item} for item in answer]} if isinstance(answer, list) else answer for answer in answers
    ]
    return lambda request: left.pop(0) if request.method == "POST" else {"version": {"number": "2"}}


def test_only_the_failed_items_of_a_200_are_sent_again(make_api, tmp_path):
    api = make_api(scripted([BUSY, STORED, INVALID], [STORED, STORED]))
    append(tmp_path / "in.jsonl", [json.dumps({"k": key, "v": value}) for value, key in enumerate("abcac")])
    done = run_copy(tmp_path, "in.jsonl", f"opensearch://{api.host}/x?key=k", status=1)
    assert "failed to parse field [v]" in done.said
    assert " 1 failed" in done.said
    bodies = [json_lines(request.body) for request in api.requests if request.body]
    assert [[document["v"] for document in body[1::2]] for body in bodies] == [[3, 1, 4], [3, 2]]
    versions = [body[0]["index"]["version"] for body in bodies]
    assert versions == sorted(set(versions))


def test_a_document_in_the_failure_store_is_a_dead_letter(make_api, tmp_path):
    api = make_api(scripted([STORED, STORED | {"failure_store": "used"}]))
    said = run_copy(tmp_path, "-", f"elasticsearch://{api.host}/x", stdin=b"{}\n{}\n", status=1).said
    assert all(text in said for text in ("1 written", "1 failed", "failure store"))
    assert "items.*.failure_store" in api.requests[-1].query["filter_path"]


def test_text_is_batched_as_lines(make_api, serve, tmp_path):
    api = make_api(lambda _: (204, b"", {}))
    lines = b'cpu,host=a load=0.5 1\ncpu,host=b note="x" 2\n'
    (tmp_path / "in.txt").write_bytes(lines)
    serve(action("metrics", ["file:in.txt"], to=[{"url": api.url, "batch": 10}]))
    until(lambda: b"".join(request.body for request in api.requests) == lines, "the lines arrive")
    assert api.requests[0].headers["Content-Type"] == "text/plain; charset=utf-8"


def test_logins_tls_and_a_second_host(make_api, tmp_path):
    certificate = Authority(tmp_path).sign("own", "IP:127.0.0.1")
    down, api = (
        make_api(lambda _: (503, b"", {}), certificate=certificate),
        make_api(scripted([STORED], [STORED]), certificate=certificate),
    )
    for url, login in (
        (f"opensearchs://me:pw@{down.host},{api.host}/x?", "Basic bWU6cHc="),
        (f"elasticsearchs://{api.host}/x?api_key=a2V5&", "ApiKey a2V5"),
    ):
        run_copy(tmp_path, "-", f"{url}ca_file=ca.pem&prefix=search", stdin=b"{}\n")
        assert (api.requests[-1].path, api.requests[-1].headers["Authorization"]) == ("/search/_bulk", login)


def test_mistakes_in_a_search_address(make_api, tmp_path):
    host = make_api(scripted()).host
    for source, rest, said in (
        ("-", "", "names no index"),
        ("-", "Orders", "lower case"),
        ("-", "logs-*?apply=changes", "contains '*'"),
        (f"postgres://{host}/shop?changes=a,b", "x?apply=changes", "several tables"),
    ):
        assert said in run_copy(tmp_path, source, f"opensearch://{host}/{rest}", status=1).said


def test_a_webhook_batch_in_a_body_as_in_the_manual(make_api, serve, tmp_path):
    api = make_api(lambda request: (400 if b"refused" in request.body else 204, b"", {}))
    manual = (pathlib.Path(__file__).parents[3] / "docs/connectors/webhooks.md").read_text()
    [entry] = [block for block in re.findall(r"```toml\n(.*?)```", manual, re.DOTALL) if "batch_body" in block]
    texts = [f'line "{number}"\n' for number in range(20)]
    append(
        tmp_path / "app.jsonl",
        [json.dumps({"time": "2026-01-01T00:00:00Z", "message": text}) for text in [*texts[:7], "refused", *texts[7:]]],
    )
    serve(entry.replace("http://loki:3100", api.url)).expect_dead_letters(1)

    def values():
        return [
            value
            for request in api.requests
            if b"refused" not in request.body
            for value in json.loads(request.body)["streams"][0]["values"]
        ]

    until(lambda: len(values()) >= len(texts), "the others arrive")
    assert values() == [["1767225600000000000", text] for text in texts]
    assert len(api.requests) < len(texts)
    assert {request.headers["Content-Type"] for request in api.requests} == {"application/json"}
    for batch, body, said in (
        (0, "{{messages}}", "requires batch"),
        (5, '{"a":"{{ messages }}"}', "must be JSON"),
        (5, "[]", "must be JSON"),
    ):
        (tmp_path / "flexiconnect.toml").write_text(action(to=[{"url": api.url, "batch": batch, "batch_body": body}]))
        assert said in run_cli("check-config", cwd=tmp_path).stderr


def test_a_200_without_an_outcome_stores_nothing(make_api, tmp_path):
    api = make_api(scripted(b"<html>", [], [STORED]))
    assert "is not from OpenSearch" in run_copy(tmp_path, "-", f"opensearch://{api.host}/x", stdin=b"{}\n").said
    first, *again = (request.body for request in api.requests if request.body)
    assert again == [first, first]


def test_the_history_of_an_index_keeps_its_stored_format(make_api, tmp_path):
    def answer(request):
        if request.method == "GET":
            return {"version": {"number": "2"}, "x": {"settings": {"index": {"uuid": "U1"}}}}
        if request.path == "/_mget":
            return {"docs": [{"_source": {"big": 1}}]}
        return {
            "items": [
                {"index": INVALID if "big" in document else STORED} for document in json_lines(request.body)[1::2]
            ]
        }

    append(
        tmp_path / "in.jsonl",
        [
            '{"op":"c","key":{"id":1},"after":{"id":1}}',
            '{"op":"u","key":{"id":2},"after":{"id":2},"unchanged":["big"]}',
        ],
    )
    with copying(tmp_path, "in.jsonl", f"opensearch://{make_api(answer).host}/x?apply=changes") as copy:
        assert copy.wait(60) == 1
    [(progress,)] = execute_sql(tmp_path, "SELECT progress FROM journal_cursors")
    assert b"\x16\x01\x01x\x02U1\x90\xb8\x97\xdd\xef\xa9\xdc\x92\xfa\x01\x01\x01\x03big" in progress


@pytest.mark.parametrize("may_read", [True, False])
def test_a_retry_looks_for_its_documents_before_a_rollover(make_api, tmp_path, may_read):
    written = []

    def answer(request):
        if request.method == "GET":
            created = {"x-1": 1, "x-2": 2, "x-3": 10**13}
            return {"version": {"number": "2"}} | {
                name: {"settings": {"index": {"creation_date": str(time)}}} for name, time in created.items()
            }
        if request.path.endswith("/_mget"):
            documents = [
                {"_id": each, "found": request.path == "/x-2/_mget" and each in written}
                for each in json.loads(request.body)["ids"]
            ]
            return {"docs": documents} if may_read else (403, b"", {})
        written.append(json_lines(request.body)[0]["create"]["_id"])
        return (504, b"", {}) if len(written) == 1 else {"items": [{"create": STORED}]}

    api = make_api(answer)
    said = run_copy(tmp_path, "-", f"opensearch://{api.host}/x", stdin=b"{}\n").said
    assert (len(written), "may be stored twice" in said) == ((1, False) if may_read else (2, True))
    assert [request.path for request in api.requests if request.body][:3] == ["/_bulk", "/x-2/_mget", "/x-3/_mget"]


def test_a_login_that_may_only_write_still_stores(make_api, tmp_path):
    api = make_api(lambda request: {"items": [{"create": STORED}]} if request.body else (403, b"", {}))
    assert "[mapping-unavailable]" in run_copy(tmp_path, "-", f"opensearch://{api.host}/x", stdin=b'{"n":1}\n').said
    assert json_lines(api.requests[-1].body)[1] == {"n": 1}
