# SPDX-License-Identifier: Apache-2.0
"""The three ways to run a source and a destination: `copy`, a server with its journal (`embedded`), and a server that
queues in RabbitMQ (`rabbitmq`)."""

import contextlib
import os
import signal
import uuid

import pytest
from copying import copying
from program import Instance
from waiting import eventually

FULL_MATRIX = os.environ.get("FLEXI_TEST_MATRIX") == "full"  # set by `make soak`


class Server:
    """One run of a server, with the interface of copying.Copy."""

    def __init__(self, instance):
        self.instance = instance
        self.process = instance.start().process

    def stop(self):
        with self.instance.client() as client:
            assert client.get("/dlq").json()["data"] == []
        self.instance.terminate()
        return self.process.returncode

    def finish(self):
        """Waits until a finite source has been delivered, then stops the server."""
        with self.instance.client() as client:
            eventually(
                lambda: [row["state"] for row in client.get("/system").json()["data"]["sources"]] == ["ended"],
                "the source has ended",
            )
            eventually(
                lambda: is_settled(client.get("/ledger").json()["data"]), "the ledger adds up with nothing in flight"
            )
        self.stop()

    def reset_source(self, delivered):
        """Resets the source once that many messages are delivered, and waits until they have been read and delivered
        again."""
        with self.instance.client() as client:
            eventually(
                lambda: client.get("/ledger").json()["data"]["stored"] == delivered, "the first reading is delivered"
            )
            answer = client.post("/sources/reset", json={"label": client.get("/sources").json()["data"][0]["label"]})
            assert answer.status_code == 200, answer.text
            eventually(
                lambda: client.get("/ledger").json()["data"]["stored"] == 2 * delivered,
                "the second reading is delivered",
            )

    def kill(self):
        self.close()
        assert self.process.returncode == -signal.SIGKILL, (
            f"the server ended with {self.process.returncode} before it was killed\n{self.said()}"
        )

    def close(self):
        self.instance.kill()

    def said(self):
        return "".join(file.read_text(errors="replace") for file in self.instance.log_files)


def is_settled(ledger):
    return ledger["adds_up"] and not ledger["moving"] and ledger["in_flight"] == 0


def in_modes(*modes, in_soak=()):
    return pytest.mark.parametrize("run", modes + (in_soak if FULL_MATRIX else ()), indirect=True)


@pytest.fixture
def run(request):
    """`with run(folder, source, destination) as flow`. Another run in the same folder resumes the previous one."""
    if request.param == "copy":
        return copying
    queue = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if request.param == "rabbitmq" else {}
    action = f"FLEXI_ACTIONS_FLOW{uuid.uuid4().hex[:8].upper()}"  # unique, because consumer groups are named after it
    log_files = {}

    def serve(folder, source, destination, settings=None, steps=(), shape=""):
        settings = (
            (settings or {})
            | ({f"{action}_STEPS": "\n".join(steps)} if steps else {})
            | ({f"{action}_SHAPE": shape} if shape else {})
        )
        instance = Instance(folder, settings=queue | {f"{action}_FROM": source, f"{action}_TO": destination} | settings)
        instance.log_files = log_files.setdefault(folder, [])
        return contextlib.closing(Server(instance))

    return serve
