# SPDX-License-Identifier: Apache-2.0
"""Go's net/rpc in both directions, with programs in Go that know nothing of this one (tests/go/rpcpeer), and gRPC to a
logger that has the contract's service alone."""

import concurrent.futures
import contextlib
import json
import queue as queues
import socket
import subprocess
import threading

import go_programs
import pytest
from conftest import all_logs, embedded_only, envelope, eventually, post_log
from rabbitmq import reserved_port

pytestmark = embedded_only("about one process and its RPC port")
PROTOCOLS = ("gob", "json", "http")
MANY = 10_000
NO_RETRY_PAUSE = {"FLEXI_QUEUE_RETRY_DELAY": "20ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"}


@pytest.fixture(scope="module")
def rpcpeer():
    program, why_not = go_programs.program("rpcpeer")
    if why_not:
        pytest.skip(why_not)
    return str(program)


@pytest.fixture
def logger(make_instance):
    """Ours, with its RPC address."""
    address = f"127.0.0.1:{reserved_port()}"
    instance = make_instance(settings={"FLEXI_RPC_LISTEN": address}).start()
    instance.rpc = address
    return instance


class GoLogger:
    """RPCServer.LogInfo as the contract's logger has it; what it was asked stands in `entries`."""

    def __init__(self, program, *arguments):
        self.program, self.arguments, self.address = program, arguments, "127.0.0.1:0"
        self.entries = queues.Queue()
        self.start()

    def start(self):
        self.process = subprocess.Popen(
            [self.program, "serve", self.address, *self.arguments], stdout=subprocess.PIPE, text=True
        )
        self.address = self.process.stdout.readline().split()[1]
        threading.Thread(
            target=lambda lines: [self.entries.put(json.loads(line)) for line in lines],
            args=(self.process.stdout,),
            daemon=True,
        ).start()

    def kill(self):
        self.process.kill()
        self.process.wait()

    def next(self):
        return self.entries.get(timeout=30)


@pytest.fixture
def go_logger(rpcpeer):
    made = GoLogger(rpcpeer)
    yield made
    made.kill()


def broker_of(make_instance, *peers, **settings):
    return make_instance(
        role="broker", settings=NO_RETRY_PAUSE | {"FLEXI_PEERS_LOGGER": ",".join(peers)} | settings
    ).start()


def ask(rpcpeer, protocol, address, *calls):
    """Calls over one connection, one after another."""
    lines = "".join(json.dumps({"method": method, "args": args}) + "\n" for method, args in calls)
    done = subprocess.run([rpcpeer, "call", protocol, address], input=lines, capture_output=True, text=True, timeout=60)
    assert done.returncode == 0, done.stderr
    return [json.loads(line) for line in done.stdout.splitlines()]


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_program_in_go_finds_its_logger(rpcpeer, logger, unique, protocol):
    entry, long = {"Name": unique, "Data": "Grüße, 李"}, {"Name": unique, "Data": "x" * 900_000}
    answers = ask(
        rpcpeer,
        protocol,
        logger.rpc,
        ("RPCServer.LogInfo", entry),
        ("Nope.X", {}),
        ("RPCServer.X", {}),
        ("RPCServer.LogInfo", long),
        ("RPCServer.LogInfo", {}),
    )
    stored = {"result": f"Processed payload via RPC:{unique}"}
    assert answers[0] == answers[3] == stored
    assert answers[1] == {"error": "rpc: can't find service Nope.X", "server_error": True}
    assert answers[2] == {"error": "rpc: can't find method RPCServer.X", "server_error": True}
    assert answers[4] == ask(rpcpeer, "gob", logger.rpc, ("RPCServer.LogInfo", {}))[0], "the logger's own words"
    with logger.client() as client:
        assert sorted(each["data"] for each in all_logs(client, name=unique)) == sorted([entry["Data"], long["Data"]])


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_a_struct_in_go_may_have_a_severity(rpcpeer, logger, unique, protocol):
    entries = [
        {"Name": unique, "Data": "one", "Severity": "error"},
        {"Name": unique, "Data": "two", "Severity": ""},
        {"Name": unique, "Data": "three"},
    ]
    ask(rpcpeer, protocol, logger.rpc, *(("RPCServer.LogInfo", entry) for entry in entries))
    with logger.client() as client:
        assert {entry["data"]: entry.get("severity") for entry in all_logs(client, name=unique)} == {
            "one": "error",
            "two": None,
            "three": None,
        }


def test_a_logger_in_go_may_know_severities(make_instance, rpcpeer, go_logger, unique):
    knowing = GoLogger(rpcpeer, "severity")
    for logger, told in ((go_logger, {}), (knowing, {"Severity": "error"})):
        with broker_of(make_instance, f"gorpc://{logger.address}").client() as client:
            for severity in ({}, {"severity": "error"}):
                body = {"action": "log", "via": "rpc", "log": {"name": unique, "data": "event"} | severity}
                envelope(client.post("/handle", json=body), 202)
                assert logger.next() == {"Name": unique, "Data": "event"} | (
                    told if severity else dict.fromkeys(told, "")
                )
    knowing.kill()


@pytest.mark.parametrize("protocol", PROTOCOLS)
def test_actions_by_go(rpcpeer, logger, unique, protocol):
    log = {"Action": "log", "Payload": json.dumps({"name": unique, "data": "d"}), "Id": unique, "Ack": "stored"}
    login = {"Action": "auth", "Payload": json.dumps({"email": "admin@example.com", "password": "wrong"})}
    answers = ask(
        rpcpeer,
        protocol,
        logger.rpc,
        *(
            ("Actions.Call", call)
            for call in (
                log,
                log,
                log | {"Payload": '{"name":"other","data":"d"}'},
                login,
                {"Action": "logs.list", "Payload": json.dumps({"name": unique})},
                log | {"Id": "", "Via": "grpc"},
                {},
            )
        ),
    )
    assert [answers[i]["result"]["Duplicate"] for i in (0, 1)] == [False, True]
    assert answers[0]["result"]["Id"] == unique
    assert answers[2]["server_error"] and answers[3]["error"] == "invalid credentials"
    assert [entry["data"] for entry in json.loads(answers[4]["result"]["Data"])] == ["d"]
    assert answers[5]["result"]["Way"] == "grpc"
    assert answers[6] == {"error": "action is required", "server_error": True}


def test_other_types_than_expected(rpcpeer, logger):
    done = subprocess.run([rpcpeer, "strange", logger.rpc], capture_output=True, text=True, timeout=60)
    told = done.stdout.splitlines()
    assert told[:2] == ["Processed payload via RPC:strange"] * 2, done
    assert told[2] in ("Processed payload via RPC:without data", "error: data is required")
    assert told[3] == "error: gob: type mismatch: no fields matched compiling decoder for RPCPayload"
    assert told[4] == "error: gob: decoding into local type *RPCPayload, received remote type string"
    assert told[5] == "Processed payload via RPC:usual"


@pytest.mark.parametrize("protocol", PROTOCOLS)
@pytest.mark.extended_unless(protocol=["gob"])
def test_ten_thousand_calls_at_once_keep_their_answers(rpcpeer, logger, protocol):
    done = subprocess.run(
        [rpcpeer, "many", protocol, logger.rpc, str(MANY)], capture_output=True, text=True, timeout=110
    )
    assert done.stdout == f"right {MANY}\n", done.stderr[-2000:]
    with logger.client() as client:
        assert client.get("/logs/count", params={"q": "one of many"}).json()["data"]["count"] == MANY


def test_our_broker_calls_a_logger_in_go(make_instance, go_logger, unique):
    with broker_of(make_instance, f"gorpc://{go_logger.address}").client() as client:
        for fields in ({"via": "rpc"}, {"ack": "stored"}):
            answer = post_log(client, unique, "event", **fields)
            assert envelope(answer, 202)["message"] == f"Processed payload via RPC:{unique}"
            assert answer.headers["x-flexi-way"].split(";")[0] == "rpc"
            assert go_logger.next() == {"Name": unique, "Data": "event"}
        assert envelope(post_log(client, unique, "by the queue"), 202)
        assert go_logger.next()["Data"] == "by the queue"


def test_what_a_logger_in_go_says_is_told_and_not_repeated(make_instance, go_logger, unique):
    with broker_of(make_instance, f"gorpc://{go_logger.address}").client() as client:
        refused = post_log(client, unique, "fail", via="rpc")
        assert envelope(refused, 503)["message"] == "error writing"
        assert refused.headers["x-flexi-sent"] == "maybe"
        assert envelope(post_log(client, unique, "last", via="rpc"), 202)
        assert [go_logger.next()["Data"] for _ in range(2)] == ["fail", "last"], "once"
        # The queue is at least once.
        assert envelope(post_log(client, unique, "fail"), 202)
        assert [go_logger.next()["Data"] for _ in range(3)] == ["fail"] * 3


def test_a_killed_logger_in_go_leaves_no_second_entry_and_heals(make_instance, go_logger, unique):
    ours = make_instance(role="logger", settings={"FLEXI_STORAGE": "embedded"}).start()
    broker = broker_of(
        make_instance, f"gorpc://{go_logger.address}", ours.url, FLEXI_BROKER_LOG_STORED_ORDER="rpc,http"
    )
    with broker.client() as client, ours.client() as logs, concurrent.futures.ThreadPoolExecutor(1) as others:
        late = others.submit(post_log, client, unique, "wait", ack="stored")
        assert go_logger.next()["Data"] == "wait"
        go_logger.kill()
        lost = late.result()
        assert "would store it once more" in envelope(lost, 503)["message"]
        assert lost.headers["x-flexi-sent"] == "maybe"
        assert all_logs(logs, name=unique) == [], "it may have arrived: no other way"
        away = post_log(client, unique, "certainly not sent", ack="stored")
        assert envelope(away, 202) and away.headers["x-flexi-way"] == "http;fallback-from=rpc"
        go_logger.start()
        eventually(
            lambda: post_log(client, unique, "healed", ack="stored").headers.get("x-flexi-way") == "rpc",
            "the way is back",
        )
        assert go_logger.next()["Data"] == "healed"


def raw_calls(port, names):
    """Pipelined on one connection; the messages of the answers."""
    with socket.create_connection(("127.0.0.1", port), timeout=100) as connection:
        for name in names:
            body = json.dumps({"action": "log", "via": "rpc", "log": {"name": name, "data": "one of many"}})
            connection.sendall(
                f"POST /handle HTTP/1.1\r\nHost: localhost\r\nX-Flexi-Timeout-Ms: 30000\r\nContent-Length: {len(body)}\r\n\r\n{body}".encode()
            )
        answers, told = connection.makefile("rb"), []
        for _ in names:
            size = 0
            while line := answers.readline().strip():
                if line.lower().startswith(b"content-length:"):
                    size = int(line.split(b":")[1])
            told.append(json.loads(answers.read(size))["message"])
        return told


def test_ten_thousand_calls_to_a_logger_in_go_keep_their_answers(make_instance, rpcpeer):
    go_logger = GoLogger(rpcpeer, "quiet")
    with contextlib.closing(contextlib.ExitStack()) as stack:
        stack.callback(go_logger.kill)
        at_once = 100
        settings = {
            "FLEXI_THREADS": "1",  # one connection
            "FLEXI_BROKER_CONCURRENCY_MIN": str(at_once),  # the limit falls when the machine slows down
        }
        port = broker_of(make_instance, f"gorpc://{go_logger.address}", **settings).port
        names = [[f"call {i}" for i in range(first, MANY, at_once)] for first in range(at_once)]
        with concurrent.futures.ThreadPoolExecutor(at_once) as callers:
            told = list(callers.map(lambda mine: raw_calls(port, mine), names))
        assert [answer for mine in told for answer in mine if not answer.startswith("Processed")] == []
        assert told == [[f"Processed payload via RPC:{name}" for name in mine] for mine in names]


def test_an_action_of_ones_own_may_be_a_program_in_go(make_instance, rpcpeer):
    service = GoLogger(rpcpeer, "actions")
    instance = make_instance(settings={"FLEXI_ACTIONS_WORDS_URL": f"gorpc://{service.address}"}).start()
    with instance.client() as client:
        answer = client.post(
            "/handle", json={"action": "words", "words": {"count": "me"}}, headers={"Idempotency-Key": "key-7"}
        )
        assert envelope(answer, 202)["message"] == "did words"
        call = service.next()
        assert json.loads(call["Payload"]) == {"count": "me"} and call["Id"].endswith("key-7") and not call["Token"]
    service.kill()


class ContractsLogger:
    """logs.LogService/WriteLog and nothing else, with grpcio; by bytes, so that nothing of our schemas stands in
    between."""

    def __init__(self, service="logs.LogService"):
        import grpc

        self.seen, self.fail = queues.Queue(), None
        handlers = {"WriteLog": grpc.unary_unary_rpc_method_handler(self.write)}
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
        self.server.add_generic_rpc_handlers((grpc.method_handlers_generic_handler(service, handlers),))
        self.url = f"grpc://127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def write(self, request, context):
        self.seen.put(request)
        if self.fail:
            raise RuntimeError(self.fail)
        return b"\x0a\x07logged!"

    def close(self):
        self.server.stop(0).wait()


@pytest.fixture
def contracts_logger():
    pytest.importorskip("grpc", reason="not run: grpcio is missing")
    made = ContractsLogger()
    yield made
    made.close()


def log_request(name, data):
    """logs.LogRequest{Log logEntry = 1}, Log{string name = 1; string data = 2}; for short ones."""
    entry = b"\x0a" + bytes([len(name)]) + name.encode() + b"\x12" + bytes([len(data)]) + data.encode()
    return b"\x0a" + bytes([len(entry)]) + entry


def test_a_logger_with_the_contracts_grpc_alone(make_instance, contracts_logger, unique):
    with broker_of(make_instance, contracts_logger.url).client() as client:
        for answer in (
            post_log(client, unique, "a", via="grpc"),
            client.post("/log-gRPC", json={"name": unique, "data": "a"}),
            post_log(client, unique, "a", ack="stored"),
        ):
            assert envelope(answer, 202)["message"] == "logged" and answer.headers["x-flexi-way"] == "grpc"
            assert contracts_logger.seen.get(timeout=20) == log_request(unique, "a")
        long = "x" * 70_000
        assert envelope(post_log(client, unique, long, via="grpc"), 202)
        assert contracts_logger.seen.get(timeout=20).endswith(b"\x12\xf0\xa2\x04" + long.encode())
        contracts_logger.fail = "can't write"
        refused = post_log(client, unique, "b", via="grpc")
        assert envelope(refused, 503)["message"] == "the service failed" and refused.headers["x-flexi-sent"] == "maybe"
        assert contracts_logger.seen.get(timeout=20) == log_request(unique, "b") and contracts_logger.seen.empty(), (
            "not repeated"
        )


def test_who_has_no_service_for_logs_is_passed_over(make_instance, unique):
    pytest.importorskip("grpc", reason="not run: grpcio is missing")
    stranger = ContractsLogger("some.Other")
    ours = make_instance(role="logger", settings={"FLEXI_STORAGE": "embedded"}).start()
    with broker_of(make_instance, stranger.url, ours.url, FLEXI_BROKER_LOG_STORED_ORDER="grpc,http").client() as client:
        answer = post_log(client, unique, "a", ack="stored")
        assert envelope(answer, 202) and answer.headers["x-flexi-way"] == "http;fallback-from=grpc"
    stranger.close()
