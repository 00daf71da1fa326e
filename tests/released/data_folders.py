# SPDX-License-Identifier: Apache-2.0
"""Data folders as a released program leaves them when it is killed: with what it had stored, and with what still
waited."""

import socket
import tarfile

from promises import ENTRY, MAIL, eventually, something_of_each

USER = {
    "email": "released@example.com",
    "first_name": "R",
    "last_name": "L",
    "password": "a long password",
    "active": 1,
}
ORDERS = [{"order": 1, "price": 19.9}, {"order": 2, "note": "Grüße"}, {"order": 3}]
TEXTS = [f"waited {number}" for number in range(3)]


def closed_port():
    with socket.socket() as one:
        one.bind(("127.0.0.1", 0))
        return one.getsockname()[1]


def embedded_settings(port):
    return {
        "FLEXI_ACTIONS_ORDERS_URL": f"http://127.0.0.1:{port}/orders",
        "FLEXI_QUEUE_RETRY_DELAY": "100ms",
        "FLEXI_QUEUE_RETRY_FACTOR": "1",
    }


def fill_embedded(client):
    """Accounts, entries, mails, a dead letter, and orders for a service that is away."""
    something_of_each(client)
    assert client.post("/users", json=USER).is_success
    for order in ORDERS:
        answer = client.post("/handle", json={"action": "orders", "orders": order, "ack": "accepted"})
        assert answer.status_code == 202, answer.text


def fill_spool(client):
    """What waits for a RabbitMQ that is away."""
    for text in TEXTS:
        answer = client.post(
            "/handle", json={"action": "log", "log": ENTRY | {"data": text}, "via": "amqp", "ack": "accepted"}
        )
        assert answer.status_code == 202 and answer.headers["x-flexi-way"] == "amqp;queue=spool", answer.headers
    assert (
        client.post("/handle", json={"action": "mail", "mail": MAIL, "via": "amqp", "ack": "accepted"}).status_code
        == 202
    )


KINDS = {
    "embedded": (embedded_settings, fill_embedded),
    "spool": (lambda port: {"FLEXI_AMQP_URL": f"amqp://127.0.0.1:{port}"}, fill_spool),
}


def record(make_instance, archive, kind):
    settings, fill = KINDS[kind]
    instance = make_instance(settings=settings(closed_port())).start()
    with instance.client() as client:
        eventually(lambda: client.get("/users").json().get("data"), "the example user is there")
        fill(client)
    instance.kill()
    pack(archive, instance.data_dir)


def pack(archive, data_dir):
    with tarfile.open(archive, "w:xz") as packed:
        packed.add(data_dir, "data")


def unpack(archive, folder):
    with tarfile.open(archive) as packed:
        packed.extractall(folder)
    return folder / "data"
