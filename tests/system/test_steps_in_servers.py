# SPDX-License-Identifier: Apache-2.0
"""Steps in a server, with the embedded journal and with the shared one. The examples are read from the manual."""

import contextlib
import json
import pathlib
import re
import sys
import threading

import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    until,
)
from test_custom_targets import GrpcService, RpcService
from test_openapi import check

sys.path.append(str(pathlib.Path(__file__).parents[1] / "cluster"))

from cluster_support import cluster  # noqa: F401
from kafka_system import Kafka
from mqtt_system import Mqtt
from system import Message

GUIDES = pathlib.Path(__file__).parents[2] / "docs/guides"


@pytest.fixture(params=["embedded", "shared"])
def start(request, serve):
    if request.param == "embedded":
        return serve
    return lambda text, **settings: request.getfixturevalue("cluster").add(text, **settings).start()


def example(heading, page="step-examples.md", language="toml"):
    text = re.search(f"```{language}\n(.*?)```", (GUIDES / page).read_text().partition(f"# {heading}")[2], re.DOTALL)[1]
    assert len(text.splitlines()) <= 10
    return text


@contextlib.contextmanager
def running(kind, folder):
    if missing := kind.missing():
        pytest.skip(missing)
    folder.mkdir()
    system = kind(folder)
    system.start()
    try:
        yield system
    finally:
        system.end()


def test_orders_by_country(start, tmp_path):
    order = '{"id":%d,"status":"%s","country":"%s","email":"ÉVA@example.com","lines":[{"sku":"a","price":19.90},{"sku":"b","price":5}]}'
    email = "éva@example.com"
    with running(Kafka, tmp_path / "kafka") as kafka:
        kafka.create("orders")
        kafka.put(
            "orders",
            [
                Message((order % fields).encode())
                for fields in [(1, "paid", "DE"), (2, "open", "DE"), (3, "paid", "FR")]
            ],
        )
        server = start(example("Steps", "steps.md").replace("kafka://kafka/orders", kafka.source("orders")))
        server.expect_ledger(accepted=7, stored=7, filtered=1)
        server.terminate()
    for number, country in ((1, "DE"), (3, "FR")):
        rows = [
            f'{{"id":{number},"country":"{country}","email":"{email}","sku":"{sku}","price":{price}}}'
            for sku, price in (("a", "19.90"), ("b", 5))
        ]
        assert lines(server.folder / f"out/{country}.jsonl") == rows


def test_mqtt_to_line_protocol(start, make_webhook, tmp_path):
    influx = make_webhook((204, b"", {}))
    with running(Mqtt, tmp_path / "mqtt") as mqtt:
        start(
            example("MQTT")
            .replace("mosquitto", f"127.0.0.1:{mqtt.port}")
            .replace("influx:8086", f"127.0.0.1:{influx.port}"),
            INFLUX_TOKEN="secret",
        )
        until(lambda: "house/+" in (mqtt.folder / "server.log").read_text(), "the source has subscribed")
        mqtt.put("house/living room", [Message(b'{"temperature":21.50,"time":"2026-12-24T18:00:00Z"}')])
        assert until(lambda: received(influx), "the point arrives") == [
            r"climate,room=living\ room temperature=21.50 1798135200000000000"
        ]
    assert influx.requests[0]["headers"]["content-type"].startswith("text/plain")


def test_a_form_to_a_mail(start):
    server = start(example("An HTML form"))
    for website in ("spam", ""):
        assert server.http.post(
            "/hooks/contact",
            data={"name": "Zoë & Co", "email": "zoe@example.com", "message": "1 + 1", "website": website},
        ).is_success
    [mail] = until(lambda: server.get("/mails"), "the mail is sent")
    assert mail["subject"] == "Message from Zoë & Co" and "1 + 1" in json.dumps(server.get(f"/mails/{mail['id']}"))
    server.expect_ledger(filtered=1, in_flight=0)


def test_posted_lines_to_a_table(start, cluster):
    cluster.sql(example("Posted log lines", language="sql"))
    server = start(re.sub(r'postgres://[^"]+', cluster.table("hits"), example("Posted log lines")))
    line = '192.0.2.1 - - [24/Dec/2026:19:00:00 +0100] "GET /a HTTP/1.1" %d 5 "-" "curl"\r\n'
    assert server.http.post("/hooks/hits", content=line % 200 * 2 + line % 404).is_success
    server.expect_ledger(stored=4)
    assert cluster.sql("SELECT path, status FROM hits WHERE time = '2026-12-24T18:00Z' ORDER BY 2") == [
        ("/a", 200),
        ("/a", 200),
        ("/a", 404),
    ]


def test_log_files_by_level(start):
    server = start(example("Log files"))
    (server.folder / "logs/a/b").mkdir(parents=True)
    for file, level, text in (("logs/top.log", "error", "12:00 ERROR full"), ("logs/a/b/deep.log", "other", "hello")):
        append(server.folder / file, [text])
        expect_lines(
            server.folder / f"by-level/{level}.jsonl", [f'{{"message":"{text}","file":"{file}","level":"{level}"}}']
        )


def test_receipts_link_inputs_and_outputs_and_failures_are_replayed(start):
    flow = action(steps=["split $", "set $ = $ * 2"], to=[{"name": "out", "url": "file:out"}])
    server = start(flow)
    server.cli("flows", "pause", "orders@out")
    good, bad, empty = server.send([1, 1]), server.send([3, "4"]), server.send([])
    assert "has steps" in server.post([1], ack="stored").text
    server.expect_receipt(empty, "filtered")
    steps, out = server.expect_receipt(good, "queued")["destinations"]
    assert (steps["state"], out["reason"]) == ("stored", "2 of 2 outputs")
    assert [server.get(f"/receipts/{output}")["input"] for output in set(steps["outputs"])] == [good, good]
    assert "step 2, column 9" in server.expect_receipt(bad, "dead_lettered")["reason"]
    for path in ("/receipts/{id}", "/flows/messages/{id}"):
        for message in (good, steps["outputs"][0]):
            check(server.http.get(path.format(id=message)), "get", path)

    corrected = flow.replace("$ * 2", "number($) * 2")
    server.configure(corrected)
    assert server.cli("try", "orders", "--id", bad).endswith("to orders@out\n    6\n    8\n")
    server.reload(corrected)
    server.cli("dlq", "replay", "--all")
    server.cli("flows", "resume", "orders@out")
    server.expect_receipt(bad, "stored")
    server.expect_ledger(accepted=7, stored=7, dead_lettered=0)
    assert lines(server.folder / "out") == ["2", "2", "6", "8"]
    for label, count in (("out", 4), ("steps", 3)):
        assert (
            server.http.post("/flows/replay", json={"to": f"orders@{label}", "confirm": True}).json()["data"][
                "messages"
            ]
            == count
        )
    server.expect_ledger(accepted=18, in_flight=0)
    assert lines(server.folder / "out") == ["2", "2", "6", "8"], "replays keep their ids"


def test_a_replay_through_a_wider_filter_adds_only_the_new_outputs(serve, tmp_path):
    flow = action(steps=["split $", "where $ > 1"], to=["file:out"])
    server = serve(flow)
    server.expect_receipt(server.send([1, 2, 2]), "stored")
    server.reload(flow.replace("> 1", "> 0"))
    server.cli("messages", "replay", "--to", "orders@steps", "--yes")
    server.expect_ledger(accepted=7, in_flight=0)
    assert lines(tmp_path / "out") == ["2", "2", "1"]


def test_a_servers_preview_reads_no_other_files(serve, tmp_path):
    for name in ("known", "secret"):
        (tmp_path / f"{name}.json").write_text(json.dumps({"a": name}))
    server = serve(action(steps=["lookup $.k in 'known.json' as $.v"], to=["file:out"]))
    for steps, said in (
        ({}, r"\"v\":\"known\""),
        ({"steps": ["lookup $.k in 'secret.json' as $.v"]}, "reads only the files"),
    ):
        answer = server.http.post("/flows/try", json={"action": "orders", "payload": '{"k":"a"}'} | steps)
        check(answer, "post", "/flows/try")
        assert said in answer.text
    assert server.get("/ledger")["accepted"] == 0


def test_messages_wait_for_a_missing_lookup_file(serve, tmp_path):
    (tmp_path / "names.json").write_text('{"a":"old"}')
    server = serve(action(steps=["lookup $.k in 'names.json' as $.k"], to=["file:out"]))
    (tmp_path / "names.json").unlink()
    server.send({"k": "a"})
    assert "names.json" in until(lambda: server.rows("destinations", "failing"), "the steps are failing")[0]["because"]
    (tmp_path / "names.json").write_text('{"a":"new"}')
    expect_lines(tmp_path / "out", ['{"k":"new"}'])


def test_calls_are_concurrent_ordered_and_outlast_an_outage(start, make_webhook, tmp_path):
    overtaken = threading.Event()

    def answer(body):
        number = json.loads(body)
        if number == 9:
            overtaken.set()
        if number == 2:
            assert overtaken.wait(20)
        return {5: REJECTED, 7: (500, b"", {})}.get(number, (200, b'{"double":%d}' % (2 * number), {}))

    service = make_webhook(UNAVAILABLE)
    append(tmp_path / "in", numbered(0, 10))
    server = start(
        action(sources=[f"file:{tmp_path}/in"], steps=["call geo with $.n"], to=["file:out"])
        + action("geo", url=[service.url])
    )
    until(
        lambda: received(service).count("0") > 12 and server.rows("destinations", "failing"),
        "more attempts than max_attempts",
    )
    server.kill()
    service.always = answer
    server.start()
    expect_lines(server.folder / "out", [f'{{"n":{n},"double":{2 * n}}}' for n in range(10) if n not in (5, 7)])
    assert sorted(letter["attempts"] for letter in server.expect_dead_letters(2)) == [1, 10]
    assert len(set(service.ids())) == 10 and received(service).count("9") <= 2


@pytest.mark.parametrize("kind", [GrpcService, RpcService])
def test_calls_use_any_transport(serve, tmp_path, kind):
    with contextlib.closing(kind()) as service:
        server = serve(action(steps=["call geo as $.answer"], to=["file:out"]) + action("geo", url=[service.url]))
        direct = server.post({"a": 1}, "geo").json()["data"]
        server.expect_receipt(server.send({"a": 1}), "stored")
    assert json.loads(lines(tmp_path / "out")[0]) == {"a": 1, "answer": direct}


def test_the_ids_of_outputs_and_calls_never_change(serve, make_webhook):
    service = make_webhook((200, b"{}", {}))
    server = serve(
        action(steps=["call geo"], to=["action:next"])
        + action("geo", url=[service.url])
        + action("next", to=["file:out"])
    )
    [output] = server.expect_receipt(server.send({"a": 1}, key="17"), "stored")["destinations"][0]["outputs"]
    [chained] = server.get(f"/receipts/{output}")["destinations"][0]["outputs"]
    assert (service.ids(), output) == (["c292e0f9058d2f3af22e8f82c07c7434"], "a24b1d542cede2db45f5cb80dfa6c611")
    assert chained == "a24b1d542cede2dbb97a5d872f03f1c6"


def test_kills_lose_and_double_no_output(start, tmp_path):
    rows = [[f"{number}"] * (number % 4) for number in range(6000)]
    append(tmp_path / "in", map(json.dumps, rows))
    flows = action(sources=[f"file:{tmp_path}/in"], steps=["split $"], to=["action:next"]) + action(
        "next", steps=["text $"], to=["file:out"]
    )
    server = start(flows, FLEXI_QUEUE_MAX_MESSAGES=300)
    for count in (1000, 4000):
        until(lambda count=count: len(lines(server.folder / "out")) > count, "some outputs are written")
        server.crash_and_restart()
    expect_lines(server.folder / "out", [text for row in rows for text in row])
    server.expect_ledger(accepted=6000 + 3 * 9000, in_flight=0)


def test_an_origin_that_was_not_kept_causes_one_warning(serve, tmp_path):
    def settings(*names):
        return action(
            sources=["file:in?follow=yes"],
            steps=[f"set $.{name} = origin('{name}')" for name in names],
            to=["file:out"],
        )

    append(tmp_path / "in", numbered(0, 2))
    server = serve(settings("topic"))
    server.send({})
    until(lambda: len(lines(tmp_path / "out")) == 3, "all have arrived")
    server.reload(settings("topic", "line", "file"))
    server.cli("messages", "replay", "--to", "orders@steps", "--yes")
    until(lambda: len(lines(tmp_path / "out")) == 6, "all are replayed")
    server.terminate()
    assert re.findall(r"origin\('(\w+)'\) is null", server.log()) == ["file"]


def test_a_call_needs_json_but_does_not_repeat_what_is_done(serve, make_webhook, tmp_path):
    service = make_webhook(lambda body: (200, b"OK" if body == b"0" else b'"OK"', {}))
    append(tmp_path / "in", numbered(0, 2))
    server = serve(
        action(sources=[f"file:{tmp_path}/in"], steps=["call geo with $.n as $.place"], to=["file:out"])
        + action("geo", url=[service.url])
    )
    expect_lines(server.folder / "out", ['{"n":1,"place":"OK"}'])
    [letter] = server.expect_dead_letters(1)
    assert "the service's answer is not JSON" in letter["reason"]
    assert sorted(received(service)) == ["0", "1"]


@pytest.mark.parametrize("role", ["url", "to"])
def test_a_flow_delivers_once_to_a_service_that_answers_text(serve, make_webhook, tmp_path, role):
    service = make_webhook((200, b"OK", {}))
    append(tmp_path / "in", numbered(0, 3))
    server = serve(action(sources=[f"file:{tmp_path}/in"], **{role: [service.url]}))
    until(lambda: [row["delivered"] for row in server.rows("destinations", "ok")] == [3], "all are delivered")
    assert len(service.requests) == 3
