# SPDX-License-Identifier: Apache-2.0
"""What programs and settings of users rest on, as facts that can be compared: {name: {name: … value}}."""

import functools
import pathlib
import re
import subprocess
import sys
import tempfile
import tomllib
import uuid

import yaml

ROOT = pathlib.Path(__file__).resolve().parents[2]
sys.path.append(str(ROOT / "tests/system"))

import program  # noqa: E402
import ways_in  # noqa: E402
from waiting import eventually  # noqa: E402

OPTION = re.compile(r"^  (?:(-\w),)?(--[\w-]+)(?: (\w+))?", re.M)
COMMAND = re.compile(r"^  ([a-z][a-z-]+) {2,}\S", re.M)
ENTRY = {"name": "released", "data": "an entry"}
MAIL = {"from": "me@example.com", "to": "you@example.com", "subject": "released", "message": "Hello"}


def help_of(*command):
    done = program.run_cli(*command, "--help")
    assert done.returncode == 0, done.stderr
    return done.stdout


@functools.cache
def command_line():
    """Every command with its options, and what kind of value each takes."""
    found, todo = {"": {name: kind for _, name, kind in OPTION.findall(program.run_cli("--help-all").stdout)}}, [()]
    while todo:
        above = todo.pop()
        text = help_of(*above).partition("Examples:")[0]
        for name in COMMAND.findall(text):
            command = (*above, name)
            shown = help_of(*command)
            found[" ".join(command)] = {
                either: kind for short, name, kind in OPTION.findall(shown) for either in (short, name) if either
            }
            if "Commands:" in shown:
                todo.append(command)
    return found


def kinds(value):
    """Of a setting, of an answer: its form without what differs from run to run."""
    if isinstance(value, dict):
        return {name: kinds(one) for name, one in value.items()}
    if isinstance(value, list):
        return [kinds(one) for one in value[:1]]
    return "number" if isinstance(value, (int, float)) and not isinstance(value, bool) else type(value).__name__


def settings_file():
    return program.run_cli("print-config", settings={"FLEXI_PRODUCTION": "false"}).stdout


def settings():
    """The keys of the file, and the variables."""
    text = settings_file()
    names = re.findall(r"\b[A-Z][A-Z0-9]*(?:_[A-Z0-9]+)+\b|\bDSN\b", " ".join(re.findall(r"\(([^()]*)\)$", text, re.M)))
    return {"file": kinds(tomllib.loads(text)), "variables": dict.fromkeys(names, "known")}


def scoped(lines):
    """Declarations by the scope that they stand in."""
    found, scopes = {}, []
    for line in lines:
        text = line.partition("#")[0].strip()
        if text.endswith("{"):
            scopes.append(text.removesuffix("{").strip())
        elif text == "}":
            scopes.pop()
        elif text:
            found.setdefault(" / ".join(scopes), {})[text] = "declared"
    return found


def protocol_buffers(folder):
    from google.protobuf import descriptor_pb2

    with tempfile.TemporaryDirectory() as made:
        out = pathlib.Path(made) / "set"
        subprocess.run(
            [
                "protoc",
                f"-I{folder}",
                "-I/usr/include",
                f"--descriptor_set_out={out}",
                "logs.proto",
                "flexiconnect/v1/flexiconnect.proto",
            ],
            check=True,
            cwd=folder,
        )
        described = descriptor_pb2.FileDescriptorSet.FromString(out.read_bytes())
    found = {}
    for file in described.file:
        for message in file.message_type:
            found[f"{file.package}.{message.name}"] = {
                str(field.number): f"{field.name} {field.type} {field.type_name} {field.label}"
                for field in message.field
            }
        for enum in file.enum_type:
            found[f"{file.package}.{enum.name}"] = {str(value.number): value.name for value in enum.value}
        for service in file.service:
            found[f"{file.package}.{service.name}"] = {
                method.name: f"{method.input_type} {method.output_type} {method.client_streaming} {method.server_streaming}"
                for method in service.method
            }
    return found


def open_api(value):
    """Without its prose. Lists are what something may be, or has to have."""
    if isinstance(value, dict):
        return {
            str(name): open_api(one)
            for name, one in value.items()
            if name not in ("description", "summary", "example", "examples", "title", "info", "tags", "servers")
        }
    return [open_api(one) for one in value] if isinstance(value, list) else value


def schemas(folder=ROOT / "schemas"):
    rpc = subprocess.run(
        ["capnp", "compile", "-ocapnp", "flexiconnect.capnp"], check=True, capture_output=True, text=True, cwd=folder
    ).stdout
    return {
        "gRPC": protocol_buffers(folder),
        "RPC": scoped(rpc.splitlines()),
        "HTTP": open_api(yaml.safe_load((folder / "openapi.yaml").read_text()))["paths"],
    }


def requests(existing):
    """(name, method, path, body): each route once as it should be asked, and once as it should not."""
    user = {
        "email": f"{uuid.uuid4().hex}@example.com",
        "first_name": "A",
        "last_name": "B",
        "password": "a long password",
        "active": 1,
    }
    log, mail, login = ENTRY, MAIL, program.EXAMPLE_USER
    return [
        ("hit", "post", "/", None), ("page", "get", "/", None),
        ("handle log", "post", "/handle", {"action": "log", "log": log}),
        ("handle log, stored", "post", "/handle", {"action": "log", "log": log, "ack": "stored", "via": "http"}),
        ("handle mail", "post", "/handle", {"action": "mail", "mail": mail}),
        ("handle auth", "post", "/handle", {"action": "auth", "auth": login}),
        ("handle auth, wrong", "post", "/handle", {"action": "auth", "auth": login | {"password": "wrong"}}),
        ("handle unknown", "post", "/handle", {"action": "nothing"}), ("handle without a body", "post", "/handle", None),
        ("handle log without its payload", "post", "/handle", {"action": "log"}),
        ("handle an unknown way", "post", "/handle", {"action": "log", "log": log, "via": "pigeon"}),
        ("log-gRPC", "post", "/log-gRPC", log), ("log-gRPC, wrapped", "post", "/log-gRPC", {"action": "log", "log": log}), ("log-gRPC, empty", "post", "/log-gRPC", {}),
        ("authenticate", "post", "/authenticate", login), ("authenticate, wrong", "post", "/authenticate", login | {"password": "wrong"}),
        ("authenticate without an address", "post", "/authenticate", {"password": "x"}),
        ("log", "post", "/log", log), ("log a number", "post", "/log", {"name": 1, "data": "x"}),
        ("send", "post", "/send", mail), ("send to nobody", "post", "/send", mail | {"to": ""}),
        ("action", "post", "/actions/logs.list", {}), ("unknown action", "post", "/actions/nothing", {}),
        ("logs", "get", "/logs?limit=1", None), ("logs, no limit", "get", "/logs?limit=0", None),
        ("a log", "get", f"/logs/{existing['log']}", None), ("no log", "get", "/logs/424242", None),
        ("count", "get", "/logs/count?name=released", None), ("count, a bad time", "get", "/logs/count?from=never", None),
        ("mails", "get", "/mails?limit=1", None), ("mails, a bad cursor", "get", "/mails?cursor=***", None),
        ("a mail", "get", f"/mails/{existing['mail']}", None), ("no mail", "get", "/mails/424242", None),
        ("a mail away", "delete", f"/mails/{existing['mail']}", None), ("no mail away", "delete", "/mails/424242", None),
        ("release no mail", "post", "/mails/424242/release", {}),
        ("me", "get", "/me", None),
        ("users", "get", "/users?limit=1", None), ("a new user", "post", "/users", user), ("the same again", "post", "/users", user),
        ("a user without an address", "post", "/users", {"password": "a long password"}),
        ("a user", "get", "/users/1", None), ("no user", "get", "/users/424242", None),
        ("a user changed", "put", "/users/2", {"first_name": "C"}), ("no user changed", "put", "/users/424242", {"first_name": "C"}),
        ("a password", "post", "/users/2/password", {"password": "another password"}), ("a short password", "post", "/users/2/password", {"password": "x"}),
        ("a user away", "delete", "/users/2", None), ("no user away", "delete", "/users/424242", None),
        ("dead letters", "get", "/dlq", None), ("a dead letter", "get", f"/dlq/{existing['letter']}", None), ("no dead letter", "get", "/dlq/424242", None),
        ("replay", "post", f"/dlq/{existing['letter']}/replay", None), ("replay none", "post", "/dlq/424242/replay", None),
        ("discard none", "delete", "/dlq/424242", None), ("replay all", "post", "/dlq/replay", {}), ("discard all", "delete", "/dlq", None),
        ("receipt", "get", f"/receipts/{existing['log']}", None), ("no receipt", "get", "/receipts/424242", None),
        ("ledger", "get", "/ledger", None), ("system", "get", "/system", None),
        ("ping", "get", "/ping", None), ("lives", "get", "/healthz", None), ("ready", "get", "/readyz", None),
        ("figures", "get", "/metrics", None), ("description", "get", "/openapi.yaml", None),
        ("no route", "get", "/nothing", None), ("no method", "patch", "/users/1", None),
    ]  # fmt: skip


def seen(response):
    """An answer, but for ids and times."""
    found = {"status": response.status_code, "type": response.headers.get("content-type", "").split(";")[0]}
    found |= {name: "there" for name in response.headers if name.startswith("x-flexi-")}
    found |= {
        name: response.headers[name].split(";")[0]
        for name in ("x-flexi-way", "x-flexi-error")
        if name in response.headers
    }
    if found["type"] == "application/json":
        body = response.json()
        found |= {"body": kinds(body)}
        if response.is_success and "message" in body:  # what is said of a mistake may become clearer
            found |= {"message": re.sub(r"[0-9a-f]{8}[0-9a-f-]{24,}", "ID", body["message"])}
    return found


def something_of_each(client):
    """A log entry, a mail and a dead letter, for the routes that want one."""
    key = uuid.uuid4().hex
    assert client.post("/log", json=ENTRY, headers={"X-Flexi-Id": key}).status_code == 202
    assert client.post("/send", json=MAIL).status_code == 202
    other = {"action": "log", "log": {"name": "another", "data": "of the same key"}, "via": "amqp", "ack": "accepted"}
    assert client.post("/handle", json=other, headers={"Idempotency-Key": key}).status_code == 202
    letter = eventually(lambda: client.get("/dlq").json()["data"], "a dead letter")[0]["id"]
    return {"log": key, "mail": client.get("/mails").json()["data"][0]["id"], "letter": letter}


def is_queue_at_rest(client):
    return client.get("/system").json()["data"]["queue"]["depth"] == 0


def answers(instance):
    """Of every route."""
    with instance.client() as client:
        found = {}
        for name, method, path, body in requests(something_of_each(client)):
            if name == "system":
                eventually(
                    lambda: client.get("/system").json()["data"]["actions"][0]["p50_ms"] is not None,
                    "the calls so far are sampled",
                )
                eventually(lambda: is_queue_at_rest(client), "the replayed letter has died again")
            found[name] = seen(client.request(method.upper(), path, **({"json": body} if body is not None else {})))
        return found


def ways(instance, amqp_url):
    """What a caller by each transport is told."""
    found = {}
    good = [
        ("log", ENTRY, "auto", "accepted"),
        ("log", ENTRY, "grpc", "stored"),
        ("mail", MAIL, "auto", "accepted"),
        ("auth", program.EXAMPLE_USER, "auto", "stored"),
    ]
    bad = [
        ("log", {"name": "", "data": ""}, "auto", "stored"),
        ("mail", MAIL | {"to": ""}, "auto", "stored"),
        ("auth", program.EXAMPLE_USER | {"password": "x"}, "auto", "stored"),
    ]
    bad.append(("nothing", {}, "auto", "accepted"))
    for way in ways_in.all_ways_in(instance, amqp_url):
        for outcome, calls in (("good", good), ("bad", bad)):
            for action, payload, via, ack in calls:
                answer = way.call(action, payload, via, ack, uuid.uuid4().hex)
                said = (
                    {"message": answer.message, "way": answer.way_name, "data": kinds(answer.data)}
                    if answer.ok
                    else {"kind": answer.kind}
                )
                found.setdefault(way.name, {})[f"{outcome} {action} {via} {ack}"] = said
        way.close()
    return found


def declared(vhost):
    """What RabbitMQ has after the start: other arguments would make the next version's declaration fail."""

    def rows(what, *columns):
        return {
            row["name"]: row
            for row in vhost.listed(what, "name", *columns)
            if not row["name"].startswith("amq.") and not row["name"].startswith("flexi.reply.")
        }

    bound = vhost.listed("bindings", "source_name", "destination_name", "routing_key")
    return {
        "queues": rows("queues", "durable", "auto_delete", "arguments"),
        "exchanges": rows("exchanges", "type", "durable", "arguments"),
        "bindings": {
            f"{row['source_name']} {row['routing_key']} {row['destination_name']}": "bound"
            for row in bound
            if row["source_name"]
        },
    }
