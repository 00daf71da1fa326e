# SPDX-License-Identifier: Apache-2.0
"""The product as six processes on real servers, in an Instance's place: authentication, logger, mail, listener, broker and front end. A
test that asks for an instance gets this one where FLEXI_TEST_ON=services; containers.py has them in containers."""

import concurrent.futures
import contextlib
import os
import uuid

import httpx
import pytest
from http_client import AUTHORITIES, Client
from rabbitmq import Ports
from waiting import eventually

ON = os.environ.get("FLEXI_TEST_ON", "embedded")
ON_SERVICES = ON in ("services", "containers")
HAS_MONGODB = os.environ.get("FLEXI_TEST_SCOPE") != "essential"  # Debian has no package of it
ROLES = ("authentication", "logger", "mail", "listener", "broker", "front-end")
ALL = ("HTTP", "GRPC", "RPC")
LISTENERS = {"authentication": ALL, "logger": ALL, "mail": ALL, "broker": ALL, "listener": ("HTTP",), "front-end": ("HTTP",)}
QUICK = {"FLEXI_AMQP_RETRY_DELAY": "20ms", "FLEXI_AMQP_RETRY_FACTOR": "1", "FLEXI_AMQP_MAX_ATTEMPTS": "3", "FLEXI_AMQP_MAX_RECONNECT_DELAY": "300ms",
         "FLEXI_AMQP_RECONNECT_PATIENCE": "200ms", "FLEXI_SPOOL_MAX_RETRY_DELAY": "300ms"}
# Enough attempts for a database that is being reached while the services start.
PATIENT = QUICK | {"FLEXI_AMQP_RETRY_DELAY": "50ms", "FLEXI_AMQP_RETRY_FACTOR": "3", "FLEXI_AMQP_MAX_ATTEMPTS": "10"}
SERVICE_OF = {"/authenticate": "authentication", "/log": "logger", "/send": "mail"}


def role_of(method, path):
    """Where the contract has a call."""
    if path in SERVICE_OF:
        return SERVICE_OF[path]
    page = method in ("GET", "HEAD") and (path == "/" or path.startswith("/app/") or path == "/openapi.yaml")
    return "front-end" if page else "broker"


def embedded_only(why):
    """Marks what is about the embedded default itself: with FLEXI_TEST_ON=services it is left out, and counted."""
    return pytest.mark.embedded_only(why)


# What differs in words only: a way straight to a service, the way inside one process as a parameter, what the queue is called.
DIRECT = "http" if ON_SERVICES else "inproc"
INPROC = pytest.param("inproc", marks=embedded_only("a way inside one process"))
QUEUE_WAY = "amqp" if ON_SERVICES else "amqp;queue=embedded"


class Router(httpx.BaseTransport):
    """Sends each call to the process that owns it."""

    def __init__(self, services, **options):
        self.services, self.inner = services, httpx.HTTPTransport(**{"trust_env": False, "verify": AUTHORITIES} | options)

    def handle_request(self, request):
        part = self.services.parts[role_of(request.method, request.url.path)]
        request.url = request.url.copy_with(port=part.port)
        return self.inner.handle_request(request)

    def close(self):
        self.inner.close()


class Destinations:
    """Databases, a virtual host and a mail catcher of one system's own, on the servers of this run."""

    def __init__(self, request):
        from smtp_support import SmtpServer
        self.rabbitmq = request.getfixturevalue("rabbitmq")
        self.vhost = "test-" + uuid.uuid4().hex
        self.amqp_url = self.rabbitmq.add_vhost(self.vhost)
        self.postgresql = request.getfixturevalue("postgresql")
        self.mongodb = request.getfixturevalue("mongodb") if HAS_MONGODB else None
        self.users = self.postgresql.add_database()
        self.dsn = self.postgresql.dsn_of(self.users)
        self.logs = "test-" + uuid.uuid4().hex
        self.smtp = SmtpServer()
        logger = {"FLEXI_STORAGE": "embedded"}
        if self.mongodb:
            logger = {"MONGO_URI": self.mongodb.url, "FLEXI_MONGO_DATABASE": self.logs}
        self.settings = {"authentication": {"DSN": self.dsn}, "logger": logger,
                         "mail": {"MAIL_HOST": "127.0.0.1", "MAIL_PORT": self.smtp.port}, "listener": {"AMQP_URI": self.amqp_url}, "broker": {"AMQP_URI": self.amqp_url},
                         "front-end": {}}

    def close(self):
        self.smtp.stop()
        self.rabbitmq.delete_vhost(self.vhost)
        self.postgresql.delete_database(self.users)
        if self.mongodb:
            with contextlib.closing(self.mongodb.client()) as client:
                client.drop_database(self.logs)


class Services:
    """What Instance is, from outside."""

    def __init__(self, make_part, folder, destinations, settings=None):
        self.folder, self.destinations, self.settings = folder, destinations, settings or {}
        self.ports = Ports()
        listen = {role: {name: f"127.0.0.1:{self.ports.take()}" for name in names} for role, names in LISTENERS.items()}
        peers = {f"FLEXI_PEERS_{role.upper()}": ",".join(f"{name.lower()}://{listen[role][name]}" for name in ("HTTP", "GRPC", "RPC"))
                 for role in ("authentication", "logger", "mail")}
        self.parts = {}
        for role in ROLES:
            own = {f"FLEXI_{name}_LISTEN": address for name, address in listen[role].items()} | {"FLEXI_DATA_DIR": folder / role / "data"} | PATIENT | peers
            if role == "front-end":
                own["BROKER_URL"] = f"http://{listen['broker']['HTTP']}"
            if role == "broker":  # as docs/deployment/services.md has it
                own["FLEXI_HTTP_ALLOWED_ORIGINS"] = f"http://{listen['front-end']['HTTP']}"
            (folder / role).mkdir(parents=True, exist_ok=True)
            if role == "authentication":  # alone it makes itself no key
                own["FLEXI_AUTHENTICATION_TOKEN_KEY_FILE"] = folder / role / "token.key"
                own["FLEXI_AUTHENTICATION_TOKEN_KEY_FILE"].write_text("k" * 32)
            self.parts[role] = make_part(folder / role, settings=own | destinations.settings[role] | self.settings, role=role)
            if "GRPC" not in LISTENERS[role]:
                for name in ("FLEXI_GRPC_LISTEN", "FLEXI_RPC_LISTEN"):
                    self.parts[role].settings.pop(name, None)

    def each(self, act, parts=None):
        """All at once: they come up, and go, in any order."""
        with concurrent.futures.ThreadPoolExecutor(len(ROLES)) as pool:
            for done in [pool.submit(act, part) for part in parts or self.parts.values()]:
                done.result()

    def start(self):
        self.each(lambda part: part.start())
        for role in ROLES:
            with self.parts[role].client() as client:
                eventually(lambda: client.get("/readyz").status_code == 200, f"the {role} is ready", seconds=60)
        if not self.has_token():
            with self.parts["authentication"].client() as client:
                eventually(lambda: client.get("/users").json().get("data"), "the example user is there", seconds=60)
        return self

    def has_token(self):
        return "FLEXI_ADMIN_TOKEN_ALWAYS" in self.settings or "FLEXI_PRODUCTION" in self.settings

    @property
    def broker(self):
        return self.parts["broker"]

    @property
    def url(self):
        return self.broker.url

    @property
    def page_url(self):
        return self.parts["front-end"].url

    @property
    def port(self):
        return self.broker.port

    @property
    def log_files(self):
        return [file for part in self.parts.values() for file in part.log_files]

    @property
    def data_dirs(self):
        return [part.data_dirs[0] for part in self.parts.values()]

    def users(self, *arguments, stdin=""):
        """`flexiconnect users …` on this system's accounts."""
        from conftest import hashing, run_cli
        return run_cli("users", *arguments, stdin=stdin, settings=self.destinations.settings["authentication"] | hashing(self.parts["authentication"].settings))

    def client(self, **options):
        own = {name: options.pop(name) for name in ("http2", "verify") if name in options}
        return Client(base_url=self.url, timeout=30, transport=Router(self, **own), **options)

    def at(self, path):
        return self.parts[role_of("POST", path)]

    def kill(self):
        for part in self.parts.values():
            part.kill()

    def terminate(self):
        running = [part for part in self.parts.values() if part.running()]
        if running:
            self.each(lambda part: part.terminate(), running)

    def running(self):
        return any(part.running() for part in self.parts.values())

    def log(self):
        return "\n".join(part.log() for part in self.parts.values())


# Whole files, and single cases, that are left out likewise.
ONE_PROCESS, OWN, FILES, MAILBOX = "the doors of one process", "starts its processes itself", "the embedded store's files", "the mailbox"
LEFT_OUT = {
    **dict.fromkeys(("test_amqp.py", "test_amqp_outage.py", "test_amqp_tls.py", "test_ledger_rabbitmq.py", "test_custom_targets.py", "test_mongodb.py", "test_postgresql.py",
                     "test_sent_mails_postgresql.py", "test_smtp.py", "test_smtp_relays.py", "test_page_elsewhere.py", "test_replicas.py"), OWN),
    **dict.fromkeys(("test_durability.py", "test_failures_in_log.py", "test_upgrade.py", "test_transfer.py"), FILES),
    **dict.fromkeys(("test_system.py", "test_stop.py", "test_grpc_h2spec.py"), ONE_PROCESS),
    "test_mail_release.py": MAILBOX,
    "test_custom_services.py": OWN,
    "test_openapi.py::test_every_operation_answers_as_documented[post-/actions/{action}]": ONE_PROCESS,
    "test_openapi.py::test_every_operation_answers_as_documented[get-/mails": MAILBOX,
    "test_openapi.py::test_every_operation_answers_as_documented[delete-/mails": MAILBOX,
    "test_openapi.py::test_every_operation_answers_as_documented[get-/api/": MAILBOX,
    "test_openapi.py::test_every_operation_answers_as_documented[delete-/api/": MAILBOX,
    "test_openapi.py::test_what_is_deleted_answers_as_documented": MAILBOX,
    "test_openapi.py::test_other_methods_are_refused_with_the_documented_ones[/]": ONE_PROCESS,
    "test_openapi.py::test_other_methods_are_refused_with_the_documented_ones[/actions/{action}]": ONE_PROCESS,
    "test_openapi.py::test_other_methods_are_refused_with_the_documented_ones[/openapi.yaml]": ONE_PROCESS,
    "test_security.py::test_administration_does_not_pass_as_a_message": ONE_PROCESS,
    "test_security.py::test_a_proxy_that_says_nothing_is_no_administrator": ONE_PROCESS,
    "test_limits.py::test_a_key_of_the_brokers_holds_at_the_services_door": ONE_PROCESS,
    "test_security.py::test_through_a_proxy_administration_wants_the_token": ONE_PROCESS,
    "test_security.py::test_from_another_address_administration_wants_the_token": ONE_PROCESS,
    "test_security.py::test_off_loopback_there_is_no_example_user": ONE_PROCESS,
    "test_security.py::test_the_data_folder_is_private": FILES,
}

# What real servers can change, in files and beginnings of names. `make test SLOW=yes` runs no more than this on them, `make test-services` all.
CHANGED_BY_SERVERS = (
    "test_contract.py", "test_accounts.py", "test_receipts.py", "test_idempotency.py", "test_dead_letters.py",
    "test_openapi.py::test_every_operation_answers_as_documented",
    "test_bad_input.py::test_hostile_text_is_data", "test_bad_input.py::test_what_its_service_would_refuse", "test_bad_input.py::test_a_payload",
    "test_cli.py::test_users_beside_a_running_server", "test_cli.py::test_all_are_discarded", "test_cli.py::test_a_long_list_of_failed_messages",
    "test_custom_actions.py::test_the_queue_tries_again", "test_custom_actions.py::test_after_the_last_attempt", "test_custom_actions.py::test_nothing_accepted_is_lost",
    "test_grpc_product.py::test_every_service_answers_for_real", "test_grpc_product.py::test_what_a_stream_acknowledged_outlives_the_process",
    "test_lab.py::test_a_race_counts_in_the_ledger", "test_limits.py::test_a_key_is_one_message_at_every_door", "test_security.py::test_secrets_are_not_logged",
    "test_page.py::test_what_is_down_is_named_and_the_page_lives_on",
)
ONLY_CHANGED = os.environ.get("FLEXI_TEST_SCOPE") == "servers"


def why_left_out(item):
    if mark := item.get_closest_marker("embedded_only"):
        return mark.args[0]
    name = f"{item.path.name}::{item.name}"
    if why := next((why for key, why in LEFT_OUT.items() if name.startswith(key)), None):
        return why
    if ONLY_CHANGED and not name.startswith(CHANGED_BY_SERVERS):
        return "no server can change it (make test-services runs it)"
    return None if {"own", "shared", "make_instance", "accounts", "answering"} & set(item.fixturenames) else "starts no instance"


def leave_out(config, items, or_else=lambda item: None):
    """Of a run on services: what is embedded_only, and what starts nothing that would differ."""
    reasons, kept, left = {}, [], []
    for item in items:
        why = why_left_out(item) or or_else(item)
        (left if why else kept).append(item)
        if why:
            reasons[why] = reasons.get(why, 0) + 1
    items[:] = kept
    config.flexi_left_out = reasons
    if left:
        config.hook.pytest_deselected(items=left)


def summary(config):
    """For the last lines of a run."""
    reasons = getattr(config, "flexi_left_out", {})
    return [f"on {ON} not run: {count}: {why}" for why, count in sorted(reasons.items(), key=lambda item: -item[1])]
