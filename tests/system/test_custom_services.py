# SPDX-License-Identifier: Apache-2.0
"""What an application needs from the broker: whole answers, repeats, the verified caller, and a backlog that outlasts
an outage."""

import concurrent.futures
import base64
import contextlib
import datetime
import json
import shutil
import subprocess
import types

import pytest
from amqp_support import Foreign, ready
from conftest import envelope, eventually, post_log, run_cli
from gate import Gate
from ingresses import FORGED, Ingresses, stream_to
from rabbitmq import reserved_port
from scripted_service import Service
from test_custom_actions import EXACT, ask, instance_for
from test_custom_targets import GrpcService, RpcService

LAYOUTS = pytest.mark.parametrize("layout", ["embedded", "rabbitmq", "separate"])
VIAS = ("auto", "amqp")
ORDER = (200, b'{"error":false,"order_id":4711}', {})
PROBLEM = {"detail": [{"loc": ["body", "sku"], "msg": "field required"}]}
REJECTED = (422, json.dumps(PROBLEM).encode(), {})
BAD_GATEWAY = (502, b"<h1>Bad Gateway</h1>", {})
SETTINGS = {
    "FLEXI_QUEUE_RETRY_DELAY": "20ms",
    "FLEXI_QUEUE_RETRY_FACTOR": "1",
    "FLEXI_AMQP_RETRY_DELAY": "20ms",
    "FLEXI_AMQP_RETRY_FACTOR": "1",
    "FLEXI_AMQP_RETRY_STEPS": "1",
    "FLEXI_AMQP_MAX_RECONNECT_DELAY": "300ms",
    "FLEXI_AMQP_RECONNECT_PATIENCE": "200ms",
    "FLEXI_SPOOL_MAX_RETRY_DELAY": "300ms",
    "FLEXI_ALERTS_AFTER": "0",
    "FLEXI_ALERTS_INTERVAL": "50ms",
    "FLEXI_ALERTS_DISK_PERCENT": "100",
}


@pytest.fixture
def service():
    with contextlib.closing(Service()) as made:
        yield made


@pytest.fixture(scope="module")
def nats_url():
    program = (
        shutil.which("nats-server")
        or shutil.which("/usr/sbin/nats-server")
        or pytest.skip("not run: nats-server is missing")
    )
    port = reserved_port()
    with subprocess.Popen([program, "-a", "127.0.0.1", "-p", str(port)], stderr=subprocess.PIPE, text=True) as server:
        assert any("Server is ready" in line for line in server.stderr)
        yield f"nats://127.0.0.1:{port}"
        server.kill()


@pytest.fixture
def start(make_instance, service, nats_url, request, tmp_path):
    def started(layout="embedded", **more):
        amqp_url = None if layout == "embedded" else request.getfixturevalue("vhost").url
        settings = {
            name: value
            for name, value in (
                SETTINGS | {"FLEXI_ACTIONS_DO_URL": service.url, "FLEXI_AMQP_URL": amqp_url} | more
            ).items()
            if value
        }
        if layout == "separate":
            (tmp_path / "key").write_text("k" * 32)
            for role, own in {
                "logger": {"FLEXI_STORAGE": "embedded"},
                "authentication": {
                    "FLEXI_STORAGE": "embedded",
                    "FLEXI_AUTHENTICATION_TOKEN_KEY_FILE": tmp_path / "key",
                },
            }.items():
                settings[f"FLEXI_PEERS_{role.upper()}"] = make_instance(role=role, settings=own).start().url
            ready(make_instance(role="listener", settings=settings).start())
        settings = settings | {"FLEXI_WS_LISTEN": "127.0.0.1:0", "FLEXI_NATS_LISTEN": f"{nats_url}/flexi"}
        instance = ready(
            make_instance(settings=settings, **({"role": "broker"} if layout == "separate" else {})).start()
        )
        client = clients.enter_context(instance.client())
        return client, Ingresses(client, amqp_url)

    with contextlib.ExitStack() as clients:
        yield started


def log_in(client, email="ada+shop@example.com"):
    credentials = {"email": email, "password": "analytical-engine"}
    user_id = envelope(client.post("/users", json=credentials), 200)["data"]["id"]
    envelope(client.put(f"/users/{user_id}/roles", json={"roles": ["staff", "billing"]}), 200)
    name = f"user:{user_id}"
    token = ask(client, credentials, "auth", {"X-Flexi-Timeout-Ms": "30000"}).headers["x-flexi-token"]
    return types.SimpleNamespace(
        name=name,
        caller=(name, email, "billing,staff"),
        token=token,
        headers={"Authorization": f"Bearer {token}"} | FORGED,
    )


def caller_in(headers):
    return headers.get("x-flexi-caller"), headers.get("x-flexi-caller-email"), headers.get("x-flexi-caller-roles")


def callers(service):
    return [caller_in(request["headers"]) for request in service.requests]


def dead_letter(client):
    return eventually(lambda: client.get("/dlq").json()["data"], "a dead letter")[0]


# --- whole answers


@LAYOUTS
@pytest.mark.extended_if(layout=["separate"])
def test_a_text_answer_means_done(start, service, layout):
    client, ingresses = start(layout)
    service.always = (200, b"OK", {"Content-Type": "text/html; charset=utf-8"})
    for via in VIAS:
        assert envelope(ask(client, {}, via=via), 202)["data"] == "OK"
        assert all(call(via).ok for call in ingresses)
    queued = ask(client, {}, ack="accepted").headers["x-flexi-id"]
    eventually(lambda: queued in service.ids(), "the queued message arrives")
    eventually(lambda: client.get("/system").json()["data"]["queue"]["depth"] == 0, "it is done")
    assert client.get("/dlq").json()["data"] == []
    assert len(service.ids()) == len(set(service.ids()))


def test_the_command_line_takes_a_text_answer_for_no_error(make_instance, service):
    service.always = (200, b"OK", {})
    sent = run_cli("send", "do", "--payload", "{}", "--url", instance_for(make_instance, service.url).url)
    assert (sent.returncode, "not JSON" in sent.stderr) == (0, False), sent.stderr


def test_which_answers_that_are_not_json_mean_done(start, service):
    client, _ = start()
    for text in ('Créé "7"\n', "<p>Thanks</p>", "<header>7</header>", '<?xml version="1.0"?><ok/>', "{'id': 7}"):
        service.always = (201, text.encode(), {})
        assert envelope(ask(client, {}), 202)["data"] == text
    for body, content_type in (
        (b"\x89PNG\r\n", "image/png"),
        (b"%PDF-1.4\n%\xe2\xe3", "application/pdf;charset=UTF-8"),
        (b"a\0b\0", "application/octet-stream"),
        ("Créé".encode("latin-1"), "text/plain"),
    ):
        service.always = (200, body, {"Content-Type": content_type})
        arrived = {"content_type": content_type, "base64": base64.b64encode(body).decode()}
        assert envelope(ask(client, {}), 202) == {"error": False, "message": "done", "data": arrived}
    for body in (
        b"\xef\xbb\xbf\n<!DOCTYPE HTML>\n<title>Sign in</title>",
        b'<?xml version="1.0"?>\n<!-- proxy -->\n<HTML lang="fr">acc\xe8s</HTML>',
        b'Warning: line 3\n{"error": true}',
    ):
        service.always = (200, body, {})
        assert "data" not in envelope(ask(client, {}), 500)


@LAYOUTS
@pytest.mark.extended_if(layout=["separate"])
def test_the_whole_answer_arrives(start, service, layout):
    client, ingresses = start(layout)
    for call in ingresses:
        for via in VIAS:
            service.script.extend([ORDER, REJECTED])
            assert call(via).rest == {"order_id": 4711}, (call, via)
            rejected = call(via)
            assert not rejected.ok and rejected.rest == (None if call == ingresses.go else PROBLEM), (call, via)

    service.always = REJECTED
    envelope(ask(client, {}, ack="accepted"), 202)
    letter = dead_letter(client)
    assert (letter["reason"], letter["answer"]) == ("invalid_argument: the service answered 422", PROBLEM)
    assert "field required" in run_cli("dlq", "show", letter["id"], "--url", str(client.base_url)).stdout
    assert "field required" in run_cli("send", "do", "a=1", "--url", str(client.base_url)).stderr

    large = {"errors": ['"é'] * 30_000}
    service.always = (422, json.dumps(large, ensure_ascii=False).encode(), {})
    assert ingresses.http("amqp").rest == large
    assert ingresses.grpc("auto").rest["truncated"]
    envelope(client.post(f"/dlq/{letter['id']}/replay"), 200)
    eventually(
        lambda: dead_letter(client)["answer"].get("bytes") == len(service.always[1]), "the new answer, truncated"
    )


@pytest.mark.parametrize("layout", ["embedded", "rabbitmq"])
def test_shapes_of_answers(start, service, layout):
    client, _ = start(layout)
    whole = {"message": "m", "data": [1], "next": 2, "none": None, 'a"},\\': {"b": ["]", {}]}}
    nested = {"error": True, "message": ["sku is missing"]}
    for status, body, expected_status, expected in [
        (200, whole | {"error": False}, 202, whole),
        (
            200,
            {"error": False, "message": {"a": 1}},
            202,
            {"message": "done", "data": {"error": False, "message": {"a": 1}}},
        ),
        (200, whole | {"error": True}, 500, whole),
        (409, whole | {"error": True}, 409, whole),
        (422, {"message": "m"}, 400, {"message": "m"}),
        (422, {"error": "sold_out"}, 400, {"message": "the service answered 422", "data": {"error": "sold_out"}}),
        (422, nested, 400, {"message": "the service answered 422", "data": nested}),
        (403, b"not yours", 403, {"message": "the service answered 403", "data": "not yours"}),
        (500, b"Traceback", 500, {"message": "the service answered 500"}),
    ]:
        service.always = (status, body if isinstance(body, bytes) else json.dumps(body).encode(), {})
        for via in VIAS:
            response = ask(client, {}, via=via)
            assert (response.status_code, response.json()) == (
                expected_status,
                {"error": expected_status != 202} | expected,
            ), via
    service.always = (200, f'{{"error":false,"exact":{EXACT}}}'.encode(), {})
    assert all(EXACT in ask(client, {}, via=via).text for via in VIAS)


@pytest.mark.parametrize("scheme", ["grpc", "rpc", "gorpc", "ws"])
def test_the_whole_answer_of_other_transports(start, make_instance, service, scheme):
    """A second broker is the service. It must not believe the caller that the first one names."""
    _, inner = start()
    url = inner.urls[scheme] if scheme != "gorpc" else "go" + inner.urls["rpc"]
    with make_instance(settings={"FLEXI_ACTIONS_DO_URL": url}).start().client() as client:
        service.script.extend([ORDER, REJECTED])
        assert ask(client, {}, via="amqp", headers=log_in(client).headers).json()["order_id"] == 4711
        assert ask(client, {}, via="amqp").json().get("data") == (None if scheme == "gorpc" else PROBLEM)
    assert callers(service) == [(None, None, None)] * 2


def test_a_json_rpc_service(start, nats_url):
    client, _ = start(FLEXI_ACTIONS_DO_URL=f"{nats_url}/orders")
    ada = log_in(client)
    with stream_to(nats_url) as stream, concurrent.futures.ThreadPoolExecutor() as pool:
        print("CONNECT {}\r\nSUB orders 1\r\nPING\r", file=stream, flush=True)
        assert "PONG\r\n" in stream
        for answer, expected in [
            ({"result": {"order_id": 4711}}, ("order_id", 4711)),
            ({"error": {"code": 1, "message": "no", "data": PROBLEM}}, ("data", PROBLEM)),
        ]:
            response = pool.submit(ask, client, {}, headers=ada.headers)
            inbox = next(line for line in stream if "MSG orders" in line).split()[3]
            call = json.loads(next(line for line in stream if line.startswith("{")))
            assert (call["meta"]["caller"], call["meta"]["caller_email"], call["meta"]["caller_roles"]) == ada.caller
            text = json.dumps({"id": call["id"]} | answer)
            print(f"PUB {inbox} {len(text)}\r\n{text}\r", file=stream, flush=True)
            assert expected in response.result().json().items()


def test_the_dead_letter_of_a_source_has_the_answer(start, service, tmp_path):
    service.always = REJECTED
    (tmp_path / "in.jsonl").write_text("{}\n")
    client, _ = start(FLEXI_ACTIONS_DO_FROM=f"file:{tmp_path}/in.jsonl")
    assert client.get(f"/dlq/{dead_letter(client)['id']}").json()["data"]["answer"] == PROBLEM


# --- repeats


@LAYOUTS
@pytest.mark.extended_if(layout=["separate"])
def test_a_repeat_gets_the_answer_without_a_second_call(start, service, layout):
    client, ingresses = start(layout)
    for first in VIAS:
        service.requests.clear()
        service.script.extend([(500, b"", {}), ORDER])
        assert not ingresses.http(first, first).ok
        retried = ingresses.http(first, first)
        assert retried.ok and not retried.duplicate, "a failure can be retried"
        for call in ingresses:
            for via in VIAS:
                repeat = call(via, first)
                assert (repeat.rest, repeat.duplicate) == ({"order_id": 4711}, True), (call, via)
        envelope(ask(client, {"other": 1}, id=first), 409)
        assert service.ids() == [first] * 2

    for _ in range(3):
        envelope(ask(client, {}, id="queued", ack="accepted"), 202)
    envelope(ask(client, {}, id="queued", via="amqp"), 202)
    assert service.ids().count("queued") == 1


def test_a_repeat_waits_for_the_running_call(start, service):
    client, _ = start()
    service.script.append("late")
    with concurrent.futures.ThreadPoolExecutor(6) as pool:
        calls = [pool.submit(ask, client, {}, id="k", via=via) for via in VIAS * 3]
        eventually(lambda: service.requests, "the first call")
        envelope(ask(client, {}, id="k", headers={"X-Flexi-Timeout-Ms": "300"}), 504)
        service.release.set()
        assert [call.result().status_code for call in calls] == [202] * 6
    assert service.ids() == ["k"]


@LAYOUTS
@pytest.mark.extended_unless(layout=["embedded"])
def test_equal_keys_of_two_users_are_two_messages(start, service, layout):
    client, ingresses = start(layout)
    ada, bob = log_in(client), log_in(client, "bob@example.com")
    for call in ingresses:
        for via in VIAS:
            key = f"{call.__name__}-{via}"
            service.requests.clear()
            service.script.append(REJECTED)
            ids = [f"~{ada.name}~{key}", f"~{bob.name}~{key}"]
            assert call(via, key, ada.token).id == (None if call == ingresses.go else ids[0])
            assert [call(via, key, user.token).id for user in (ada, bob, ada, bob)] == ids * 2
            assert not call(via, key).duplicate
            assert service.ids() == [ids[0], *ids, key]
    for token in (None, bob.token):
        assert not any(call("auto", ids[0], token).ok for call in ingresses), "an id is not a key"
    if ingresses.amqp_url:
        assert ingresses.amqp("auto", message_id=ids[0]).ok and service.ids()[-1] != ids[0]
        assert ingresses.amqp("auto", token=bob.token, message_id="m").id == f"~{bob.name}~m"

    for key, via in (("k", "http"), ("k" * 200, "amqp")):
        for user in (ada, bob):
            response = post_log(client, "n", user.name, user.headers, id=key, via=via, ack="stored")
            envelope(response, 202)
            assert client.get(f"/receipts/{response.headers['x-flexi-id']}").json()["data"]["state"] == "stored"
    service.always = "silence"
    late = ask(client, {}, id="late", headers=ada.headers | {"X-Flexi-Timeout-Ms": "1000"})
    assert (late.status_code, late.headers["x-flexi-id"]) == (504, f"~{ada.name}~late")


# --- the caller


@LAYOUTS
@pytest.mark.extended_if(layout=["rabbitmq"])
def test_the_service_is_told_who_called(start, service, layout):
    client, ingresses = start(layout)
    ada = log_in(client)
    for call in ingresses:
        for via in VIAS:
            assert call(via, token=ada.token).ok and call(via).ok
            assert callers(service)[-2:] == [ada.caller, (None, None, None)], (call, via)
    assert ada.token not in str(service.requests)
    key = envelope(client.post("/keys", json={"name": "shop", "actions": ["do"]}), 200)["data"]["key"]
    for call in ingresses:
        assert call("amqp", call.__name__, key).id == f"~key:shop~{call.__name__}"
        assert callers(service)[-1] == ("key:shop", None, None)

    service.requests.clear()
    service.script.extend([(503, b"", {}), REJECTED])
    soon = datetime.datetime.now(datetime.UTC) + datetime.timedelta(seconds=1)
    envelope(ask(client, {}, id="k", headers=ada.headers | {"X-Flexi-Deliver-At": soon.isoformat()}), 202)
    envelope(client.post(f"/dlq/{dead_letter(client)['id']}/replay", json={"payload": {"sku": 1}}), 200)
    eventually(lambda: len(service.requests) == 3, "delayed, retried and replayed")
    assert callers(service) == [ada.caller] * 3


def test_the_caller_on_other_transports(start, service):
    with contextlib.closing(GrpcService()) as grpc, contextlib.closing(RpcService()) as rpc:
        client, _ = start(FLEXI_ACTIONS_DO_URL=f"{grpc.url},{rpc.url}", FLEXI_ACTIONS_FLOW_TO=service.url)
        ada = log_in(client)
        for via in ("grpc", "rpc"):
            envelope(ask(client, {}, via=via, headers=ada.headers), 202)
        seen = rpc.seen()
        assert caller_in(grpc.calls[0]["metadata"]) == ada.caller
        assert (seen["caller"], seen["caller_email"], seen["caller_roles"]) == ada.caller
    envelope(ask(client, {}, "flow", ada.headers, ack="stored"), 202)
    assert callers(service) == [(ada.name, None, None)], "a webhook gets no e-mail address or roles"


def test_the_caller_passes_the_spool_to_an_own_consumer(start, rabbitmq, vhost):
    with Gate(("127.0.0.1", rabbitmq.port)) as gate:
        url = vhost.url.replace(f":{rabbitmq.port}", f":{gate.port}")
        client, _ = start(FLEXI_AMQP_URL=url, FLEXI_ACTIONS_DO_URL="amqp:action.do", FLEXI_ACTIONS_DO_ACK="accepted")
        ada = log_in(client)
        gate.refuse()
        gate.cut()
        assert "spool" in ask(client, {}, headers=ada.headers).headers["x-flexi-way"]
        gate.heal()
        with Foreign(vhost.url) as foreign:
            assert caller_in(foreign.get("flexi.action.do")[1].headers) == ada.caller
            foreign.publish("", "flexi.requests", {"action": "do"}, headers=FORGED, app_id="flexiconnect")
            assert caller_in(foreign.get("flexi.action.do")[1].headers) == (None, None, None)


# --- outages


def resets_at(marker):
    def inspect(chunk):
        if marker in chunk:
            raise ConnectionResetError
        return chunk

    return lambda: inspect


@LAYOUTS
@pytest.mark.parametrize("failure", ["502", "close", "reset"])
@pytest.mark.extended_if(layout=["separate"])
@pytest.mark.extended_if(layout=["rabbitmq"], failure=["close", "reset"])
def test_the_backlog_waits_behind_a_failing_proxy(start, service, layout, failure):
    with Gate(("127.0.0.1", service.port)) as proxy, contextlib.closing(Service()) as alerts:
        client, _ = start(layout, FLEXI_ACTIONS_DO_URL=f"http://127.0.0.1:{proxy.port}/", FLEXI_ALERTS_TO=alerts.url)

        def outage_alerts():
            return [
                alert["over"]
                for alert in (json.loads(request["body"]) for request in alerts.requests)
                if alert["cause"] == "outage: do"
            ]

        service.always = {"502": BAD_GATEWAY, "close": "cut"}.get(failure)
        if failure == "reset":
            proxy.filter(resets_at(b"POST"))
        ids = [ask(client, number, ack="accepted").headers["x-flexi-id"] for number in range(3)]
        eventually(lambda: max(proxy.connections, len(service.requests)) > 45, "more attempts than max_attempts", 60)
        assert eventually(outage_alerts, "the alert") == [False]
        service.requests.clear()
        service.always = None
        proxy.filter(None)
        eventually(lambda: outage_alerts() == [False, True], "the end of the alert")
        eventually(lambda: client.get("/system").json()["data"]["queue"]["depth"] == 0, "the backlog is delivered")
        assert client.get("/dlq").json()["data"] == [] and set(service.ids()) == set(ids)


@pytest.mark.parametrize("layout", ["embedded", "rabbitmq"])
@pytest.mark.parametrize("setting", ["URL", "TO"])
@pytest.mark.extended_if(layout=["rabbitmq"], setting=["TO"])
def test_the_backlog_of_a_grpc_service_waits(start, layout, setting):
    with contextlib.closing(GrpcService()) as grpc, Gate(("127.0.0.1", grpc.port)) as proxy:
        proxy.filter(resets_at(b"the order"))
        client, _ = start(layout, **{f"FLEXI_ACTIONS_ORDERS_{setting}": f"grpc://127.0.0.1:{proxy.port}"})
        envelope(ask(client, "the order", "orders", ack="accepted"), 202)
        eventually(lambda: proxy.connections > 15, "more attempts than max_attempts", 60)
        proxy.filter(None)
        eventually(lambda: grpc.calls, "the delivery")


@pytest.mark.parametrize(("layout", "default"), [("embedded", 10), ("rabbitmq", 8)])
@pytest.mark.extended_if(layout=["rabbitmq"])
def test_other_answers_and_explicit_attempts_count(start, service, layout, default):
    client, _ = start(layout, FLEXI_ACTIONS_FEW_URL=service.url, FLEXI_ACTIONS_FEW_RETRY_ATTEMPTS="3")
    for action, answer, attempts in [
        ("few", BAD_GATEWAY, 3),
        ("do", (500, b"", {}), default),
        ("do", (504, b"", {}), default),
    ]:
        service.always = answer
        sent = ask(client, {}, action, ack="accepted").headers["x-flexi-id"]
        assert dead_letter(client)["attempts"] == service.ids().count(sent) == attempts
        envelope(client.delete(f"/dlq/{sent}"), 200)
