# SPDX-License-Identifier: Apache-2.0
"""Steady load by every way while faults are injected at random. `make soak` runs it; pytest does not collect it by
itself.

FLEXI_SOAK_MINUTES (make soak MINUTES=…) says how long, FLEXI_SOAK_SEED (SEED=…) repeats a run's choices: it is printed
at the beginning."""

import collections
import contextlib
import http.server
import json
import os
import random
import sys
import threading

import faults
import gate as gates
from load import Load, MailLoad
from parts import ROOT, System, eventually
from systems import make_system  # noqa: F401  fixture

sys.path.insert(0, str(ROOT / "tests/system"))
MINUTES = float(os.environ.get("FLEXI_SOAK_MINUTES", "10"))
SEED = int(os.environ.get("FLEXI_SOAK_SEED") or random.SystemRandom().randrange(10**6))


class OrderLoad(Load):
    """An action of the user's own."""

    action = "orders"

    def payload(self, marker):
        return {"order": marker}


class Orders(http.server.ThreadingHTTPServer):
    """The user's own service: remembers under which id each order came, and how often."""

    def __init__(self):
        self.came = collections.defaultdict(list)
        super().__init__(("127.0.0.1", 0), self.Answer)
        threading.Thread(target=self.serve_forever, daemon=True).start()

    class Answer(http.server.BaseHTTPRequestHandler):
        protocol_version = "HTTP/1.1"

        def do_POST(self):  # noqa: N802
            order = json.loads(self.rfile.read(int(self.headers["Content-Length"])))["order"]
            self.server.came[order].append(self.headers["X-Flexi-Id"])
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_):
            pass


@contextlib.contextmanager
def gates_of(part):
    """Gates to a part's gRPC and RPC, which stay where they are when it starts again."""
    with gates.Gate(("127.0.0.1", 1)) as grpc, gates.Gate(("127.0.0.1", 1)) as rpc:
        start = part.start

        def start_and_find():
            start()
            ready = next(
                json.loads(line)
                for line in (part.folder / f"log-{part.starts}.jsonl").read_text().splitlines()
                if '"event":"ready"' in line
            )
            for gate, url in zip((grpc, rpc), ready["also"].split(), strict=True):
                gate.target = ("127.0.0.1", int(url.rsplit(":", 1)[1]))
            return part

        part.start = start_and_find
        yield grpc, rpc


def copies_are_explained(came, load, by_faults, what):
    """At least once each; again only with the same id, and not more often than something was broken off."""
    assert load.accepted <= came.keys(), f"{what} lost: {len(load.accepted - came.keys())}"
    assert came.keys() <= load.sent, f"{what} that nobody sent"
    assert [ids for ids in came.values() if len(set(ids)) != 1] == [], f"{what} came again under another id"
    again = sum(len(ids) - 1 for ids in came.values())
    # A fault may catch all that are under way at the time.
    assert again <= 64 * by_faults, f"{again} {what} again for {by_faults} faults"
    return again


def test_nothing_is_lost_or_doubled_whatever_fails(tmp_path, own_rabbitmq, make_gate):
    from smtp_support import SmtpServer

    print(f"\nFLEXI_SOAK_SEED={SEED}, {MINUTES:g} minutes", flush=True)
    chance = random.Random(SEED)
    smtp, orders = SmtpServer(), Orders()
    rabbit_gate, smtp_gate = make_gate(("127.0.0.1", own_rabbitmq.port)), make_gate(("127.0.0.1", smtp.port))
    own_action = {"FLEXI_ACTIONS_ORDERS_URL": f"http://127.0.0.1:{orders.server_port}/"}
    system = System(
        tmp_path / "system",
        amqp_url=own_rabbitmq.url_of("/", rabbit_gate.port),
        listeners=2,
        mail=True,
        amqp_settings=own_action,
        listener_settings=own_action,
        on={"mail": {"MAIL_HOST": "127.0.0.1", "MAIL_PORT": smtp_gate.port}},
    )
    mails = collections.defaultdict(list)
    with contextlib.ExitStack() as stack:
        stack.callback(smtp.stop)
        stack.callback(orders.shutdown)
        grpc, rpc = stack.enter_context(gates_of(system.logger))
        for part in (system.broker, *system.listeners):
            part.settings |= {
                "FLEXI_PEERS_LOGGER": f"{system.logger.gate_url},grpc://127.0.0.1:{grpc.port},rpc://127.0.0.1:{rpc.port}"
            }
        stack.callback(system.close)
        system.start()
        with system.broker.client() as client:
            eventually(lambda: client.get("/readyz").status_code == 200, "the broker is ready", seconds=60)
        logs = [
            Load(system.broker, threads=2, fields=fields, pause=0.02)
            for fields in (
                {"via": "amqp"},
                {"via": "amqp", "ack": "stored"},
                {"via": "http", "ack": "stored"},
                {"via": "grpc", "ack": "stored"},
                {"via": "rpc", "ack": "stored"},
                {"via": "auto"},
            )
        ]
        posted = MailLoad(system.broker, threads=2, fields={"via": "amqp", "ack": "accepted"}, pause=0.1)
        ordered = OrderLoad(system.broker, threads=2, fields={"via": "amqp", "ack": "accepted"}, pause=0.05)
        storm = faults.Storm(
            [
                fault
                for kind in (
                    faults.of_process("the logger", system.logger, chance),
                    faults.of_process("the broker", system.broker, chance),
                    faults.of_process("mail", system.mail, chance),
                    *(faults.of_process("a listener", listener, chance) for listener in system.listeners),
                    faults.of_gate("the logger's HTTP", system.logger.gate, chance),
                    faults.of_gate("the logger's gRPC", grpc, chance),
                    faults.of_gate("the logger's RPC", rpc, chance),
                    faults.of_gate("mail's HTTP", system.mail.gate, chance),
                    faults.of_gate("RabbitMQ's connections", rabbit_gate, chance),
                    faults.of_gate("SMTP's connections", smtp_gate, chance),
                    faults.of_rabbitmq(own_rabbitmq, chance),
                    faults.of_smtp(smtp),
                )
                for fault in kind
            ],
            SEED,
        )
        with contextlib.ExitStack() as loads:
            for load in (*logs, posted, ordered):
                loads.enter_context(load)
            storm.blow(MINUTES * 60)
        system.check(*logs)
        for load in (posted, ordered):
            load.settle(system.broker)

        def all_mails_are_there():
            for mail in smtp.all_taken():
                mails[str(mail.message["subject"])].append(mail.message["Message-ID"])
            return posted.accepted <= mails.keys()

        eventually(all_mails_are_there, "every accepted mail was sent", seconds=120)
        eventually(lambda: ordered.accepted <= orders.came.keys(), "every accepted order came", seconds=120)
        eventually(system.queue_is_empty, "nothing waits", seconds=120)
        again = {
            "mails": copies_are_explained(mails, posted, storm.hits("mail", "SMTP", "listener", "RabbitMQ"), "mails"),
            "orders": copies_are_explained(orders.came, ordered, storm.hits("listener", "RabbitMQ"), "orders"),
        }
        with system.broker.client() as client:
            ledger = eventually(
                lambda: (lambda read: read["in_flight"] == 0 and not read["moving"] and read)(
                    client.get("/ledger").json()["data"]
                ),
                "the ledger is at rest",
                seconds=120,
            )
        assert ledger["adds_up"] and ledger["unaccounted"] == 0, ledger
    print(
        f"{sum(storm.injected.values())} faults (seed {SEED}): {sum(len(load.accepted) for load in logs)} log entries, {len(posted.accepted)} mails and {len(ordered.accepted)} orders "
        f"accepted; 0 lost; log entries doubled: 0; came again under their id: {again}\n{dict(storm.injected)}",
        flush=True,
    )
