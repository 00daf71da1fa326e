# SPDX-License-Identifier: Apache-2.0
"""Every operation that the program lists, by every ingress, from every kind of caller. The expected outcome is computed
here, from the manual's rules."""

import contextlib
import itertools
import json
import re
import subprocess

import access_ingresses as ingresses
import pytest
from access_ingresses import PROXY, bearer, kind_of
from conftest import all_logs, envelope, eventually
from flow_support import action
from program import Instance, run_cli
from scripted_service import Service
from services import Destinations, Services

TOKEN = "token-of-the-administrator"
USER = {"email": "ada@example.com", "password": "correct horse battery"}
ADMINISTRATOR = USER | {"email": "root@example.com"}
PAYLOADS = {
    "auth": USER,
    "log": {"name": "matrix", "data": "x"},
    "mail": {"from": "a@example.com", "to": "b@example.com", "subject": "s", "message": "m"},
}
INVALID = {"no_such_field": "1"}  # administration that passes the access check then changes nothing
CUSTOM = {
    "plain": {},
    "guarded": {"protected": True},
    "signed": {"hook": "github"},
    "public": {"callers": ["anyone"]},
    "members": {"callers": ["users"]},
    "partner": {"callers": ["key:shop"]},
    "staff": {"callers": ["administrators"]},
    "closed": {"callers": ["nobody"]},
}
PROBES = {"GET /ping", "GET /healthz", "GET /readyz"}
BY_ACTION = {
    "POST /handle",
    "POST /actions/{action}",
    "POST /hooks/{action}",
    "GET /hooks/{action}",
    "POST /hooks/signed",
}
REFUSED = {"unauthenticated", "permission_denied"}

ADMINISTRATORS, KEYS = {"admin token", "admin login"}, {"shop", "billing"}
UNIDENTIFIED = {"anonymous", "wrong token", "forged login"}
EVERYONE = ADMINISTRATORS | KEYS | UNIDENTIFIED | {"user", "reader", "revoked"}


def admitted(name, production, place):
    """The callers who may use an action. `place` is local, remote or queue."""
    anyone = EVERYONE - {"revoked"}
    trusted = place == "local" and not production
    default = ADMINISTRATORS | KEYS if production else anyone
    protected = ADMINISTRATORS | KEYS | {"user"}
    rules = {
        **dict.fromkeys(("log", "mail", "plain"), default),
        "auth": EVERYONE,
        "hit": default | {"reader"},
        "POST /": default | {"reader"} if production else EVERYONE,
        "guarded": protected,
        "signed": default if production or trusted else protected,
        "public": anyone,
        "members": ADMINISTRATORS | {"user"},
        "partner": ADMINISTRATORS | {"shop"},
        "staff": ADMINISTRATORS,
        "closed": set(),
        "me.get": KEYS | {"reader", "user", "admin login"},
        "GET /metrics": {"admin token"} | ({"anonymous"} if trusted else set()),
        **dict.fromkeys(PROBES, EVERYONE),
    }
    if name in rules:
        return rules[name]
    if name.startswith(("me.", "account.")):
        return {"user", "admin login"} if name.startswith("me.") else EVERYONE
    assert re.fullmatch(r"\w+(\.\w+)+", name), f"{name} has no rule in this test"
    if place == "queue":
        return {"admin token"}
    return ADMINISTRATORS | ({"reader"} if name == "receipts.get" else set()) | ({"anonymous"} if trusted else set())


def payload_of(name):
    return PAYLOADS.get(name, INVALID if "." in name and name != "me.get" else {})


class Deployment:
    def __init__(self, request, stack, folder, separate, production):
        self.production, self.service, self.places = production, Service(), Destinations(request)
        self.service.always = (200, b"", {})
        stack.callback(self.service.close)
        stack.callback(self.places.close)
        self.nats = self.start_nats(stack, folder) + "/flexi"
        (folder / "token").write_text(TOKEN)
        secret = {"hook_secret_file": str(folder / "token")}
        tables = [
            action(name, url=self.service.url, **fields, **(secret if "hook" in fields else {}))
            for name, fields in CUSTOM.items()
        ]
        (folder / "settings.toml").write_text("".join(tables))
        settings = {
            "FLEXI_CONFIG": folder / "settings.toml",
            "FLEXI_ADMIN_TOKEN_FILE": folder / "token",
            "FLEXI_PRODUCTION": json.dumps(production),
            "FLEXI_AUTHENTICATION_LINK_URL": "https://example.com/account/link",
            "FLEXI_AUTHENTICATION_SIGN_UP": "true",
        }
        self.rows = json.loads(run_cli("access", "--routes", "--json", settings=settings).stdout)
        self.actions = sorted({row["action"] or "hit" for row in self.rows})

        settings["FLEXI_AUTHENTICATION_ADMINISTRATORS"] = ADMINISTRATOR["email"]
        self.system = (
            Services(Instance, folder, self.places, settings)
            if separate
            else Instance(
                folder, settings=settings | {"AMQP_URI": self.places.amqp_url, "FLEXI_MAIL_DELIVERY": "mailbox"}
            )
        )
        self.broker = self.system.at("/handle")
        self.broker.settings |= {"FLEXI_NATS_LISTEN": self.nats}
        for path in ("/handle", "/authenticate", "/log", "/send"):
            self.system.at(path).settings["FLEXI_WS_LISTEN"] = "127.0.0.1:0"
        stack.callback(self.system.terminate)
        self.system.start()
        self.admin = stack.enter_context(self.broker.client(headers=bearer(TOKEN)))
        eventually(lambda: self.admin.get("/readyz").is_success, "it is ready", 60)
        self.tokens = self.add_callers()

    @staticmethod
    def start_nats(stack, folder):
        server = stack.enter_context(
            subprocess.Popen(
                ["nats-server", "-a", "127.0.0.1", "-p", "-1", "--ports_file_dir", folder], stderr=subprocess.DEVNULL
            )
        )
        stack.callback(server.terminate)
        return json.loads(
            eventually(lambda: "".join(file.read_text() for file in folder.glob("*.ports")), "NATS listens")
        )["nats"][0]

    def add_callers(self):
        tokens = {"anonymous": "", "wrong token": "wrong", "admin token": TOKEN}
        for name, account in (("user", USER), ("admin login", ADMINISTRATOR)):
            envelope(self.admin.post("/users", json=account), 200)
            tokens[name] = self.admin.post("/handle", json={"action": "auth", "auth": account}).headers["x-flexi-token"]
        tokens["forged login"] = tokens["admin login"].rpartition(".")[0] + "." + tokens["user"].rpartition(".")[2]
        for name in (*KEYS, "reader", "revoked"):
            actions = ["receipts.get"] if name == "reader" else ["log", "mail", *CUSTOM]
            tokens[name] = envelope(self.admin.post("/keys", json={"name": name, "actions": actions}), 200)["data"][
                "key"
            ]
        envelope(self.admin.delete("/keys/revoked"), 200)
        assert set(tokens) == EVERYONE
        return tokens

    def endpoints(self, process):
        with process.client(headers=bearer(TOKEN)) as client:
            return {row["via"]: row["endpoint"] for row in client.get("/system").json()["data"]["listening"]}

    def check(self, call, names, place, process=None):
        """Also compares what reached the custom service with what was admitted."""
        wrong, expected_calls, calls_before = [], 0, len(self.service.requests)
        for name, (caller, token) in itertools.product(names, self.tokens.items()):
            allowed = admitted(name, self.production, place)
            if process not in (None, self.broker, self.system.at("/authenticate")) and not self.production:
                allowed = allowed - {"admin login"} if "." in name else EVERYONE  # an open service verifies nothing
            may_fail = {"invalid_argument", "not_found", "unimplemented"} if "." in name else set()
            kind = call(name, payload_of(name), token)
            if kind not in ({"ok"} | may_fail if caller in allowed else REFUSED):
                wrong.append(f"{name} by {caller}: {kind}")
            expected_calls += name in CUSTOM and caller in allowed
        assert not wrong, "\n".join(wrong)
        assert len(self.service.requests) - calls_before == expected_calls


FURTHER_DEPLOYMENTS = [
    pytest.param(name, marks=pytest.mark.slow) for name in ("one-default", "separate-production", "separate-default")
]


@pytest.fixture(scope="module", params=["one-production", *FURTHER_DEPLOYMENTS])
def deployment(request, tmp_path_factory):
    with contextlib.ExitStack() as stack:
        yield Deployment(
            request,
            stack,
            tmp_path_factory.mktemp("access"),
            "separate" in request.param,
            "production" in request.param,
        )


BROKER_INGRESSES = {
    "http": ("local", lambda d, _: ingresses.HttpHandle(d.broker)),
    "http through a proxy": ("remote", lambda d, _: ingresses.HttpHandle(d.broker, PROXY)),
    "grpc": ("local", lambda _, at: ingresses.GrpcHandle(at["grpc"])),
    "grpc stream": ("local", lambda _, at: ingresses.GrpcStream(at["grpc"])),
    "rpc": ("local", lambda _, at: ingresses.CapnProto(at["rpc"], via="auto")),
    "rpc of go": ("local", lambda _, at: ingresses.GoRpc(at["rpc"])),
    "ws": ("local", lambda _, at: ingresses.WebSocket(at["ws"])),
    "nats": ("remote", lambda d, _: ingresses.Nats(d.nats)),
    "amqp": ("queue", lambda d, _: ingresses.RequestQueue(d.places.amqp_url)),
}
SERVICE_INGRESSES = {
    "http": lambda process, _: ingresses.HttpActions(process),
    "grpc": lambda _, at: ingresses.GrpcActions(at["grpc"]),
    "rpc": lambda _, at: ingresses.CapnProto(at["rpc"]),
    "rpc of go": lambda _, at: ingresses.GoRpc(at["rpc"]),
    "ws": lambda _, at: ingresses.WebSocket(at["ws"] + "/services"),
}


def test_every_route_has_a_rule_and_every_listener_a_caller(deployment):
    assert [row for row in deployment.rows if not row["callers"]] == []
    assert {row["route"] for row in deployment.rows if not row["action"]} <= PROBES | BY_ACTION | {
        "POST /",
        "GET /metrics",
    }
    assert set(deployment.endpoints(deployment.broker)) <= set(BROKER_INGRESSES)


@pytest.mark.parametrize("ingress", BROKER_INGRESSES)
def test_actions_at_the_broker(deployment, ingress):
    place, make = BROKER_INGRESSES[ingress]
    with contextlib.closing(make(deployment, deployment.endpoints(deployment.broker))) as caller:
        deployment.check(caller.call, deployment.actions, place)


@pytest.mark.parametrize("ingress", SERVICE_INGRESSES)
def test_actions_at_the_services(deployment, ingress):
    for path, prefixes in (
        ("/authenticate", ("auth", "users.", "keys.", "me.", "account.")),
        ("/log", "log"),
        ("/send", "mail"),
    ):
        process = deployment.system.at(path)
        with contextlib.closing(SERVICE_INGRESSES[ingress](process, deployment.endpoints(process))) as caller:
            deployment.check(
                caller.call, [name for name in deployment.actions if name.startswith(prefixes)], "local", process
            )


@pytest.mark.parametrize("place", ["local", "remote"])
def test_http_routes(deployment, place):
    for row in deployment.rows:
        if not row["route"] or row["route"] in BY_ACTION:
            continue
        method, path = re.sub(r"\{\w+\}", "424242", row["route"]).split()
        process = deployment.system.at(path)
        with process.client(headers=PROXY if place == "remote" else {}) as client:

            def call(_, payload, token, client=client, method=method, path=path):
                return kind_of(
                    client.request(
                        method, path, headers=bearer(token), **{"params" if method == "GET" else "json": payload}
                    )
                )

            deployment.check(call, [row["action"] or row["route"]], place, process)


def test_a_log_of_the_go_system_has_no_credential(deployment):
    for process in (deployment.broker, deployment.system.at("/log")):
        with contextlib.closing(ingresses.GoRpc(deployment.endpoints(process)["rpc"])) as caller:
            assert caller.invoke("RPCServer.LogInfo", Name="go", Data="x") == (
                "permission_denied" if deployment.production else "ok"
            )


@pytest.mark.parametrize("via", ["http", "grpc", "rpc", "amqp"])
def test_the_services_own_calls_work(deployment, via):
    entries = len(all_logs(deployment.admin, name="authentication"))
    with deployment.broker.client(headers=PROXY) as client:
        for name, payload in PAYLOADS.items():
            token = "" if name == "auth" else deployment.tokens["shop"]
            envelope(
                client.post(
                    "/handle", json={"action": name, name: payload, "via": via, "ack": "stored"}, headers=bearer(token)
                ),
                202,
            )
    eventually(
        lambda: len(all_logs(deployment.admin, name="authentication")) == entries + 1, "the login has its log entry"
    )
