# SPDX-License-Identifier: Apache-2.0
"""A listener on a lost node closes no connection, so RabbitMQ gives it messages until its heartbeats are missed."""

import time

import pytest
import yaml
from parts import ROOT, eventually
from systems import make_system  # noqa: F401  fixture

# Swarm misses a node's heartbeats after at least 8 s, waits 2 s, and checks a new task's health after 5 s.
REPLACEMENT_SECONDS = 15
MAIL = {"from": "me@example.com", "to": "you@example.com", "subject": "hello", "message": "hello"}


@pytest.mark.slow
@pytest.mark.timing
def test_no_mail_goes_to_a_lost_listener_once_swarm_has_replaced_it(make_system, vhost, make_gate):  # noqa: F811
    deployed = yaml.safe_load((ROOT / "deploy/swarm.yml").read_text())["services"]["listener-service"]["environment"]
    settings = {name: value for name, value in deployed.items() if name.startswith("FLEXI_AMQP_")}
    system = make_system(amqp_url=vhost.url, mail=True, listeners=2, listener_settings=settings)
    lost, cable = system.listeners[0], make_gate(("127.0.0.1", vhost.port))
    lost.terminate()
    lost.settings["FLEXI_AMQP_URL"] = vhost.url_through(cable)
    lost.start()
    for part in system.parts:
        with part.client() as client:
            eventually(lambda client=client: client.get("/readyz").status_code == 200, f"{part.role} is ready")

    with system.broker.client() as client:

        def send_to_each_listener():
            request = {"action": "mail", "via": "amqp", "mail": MAIL}
            headers = {"X-Flexi-Timeout-Ms": "2000"}
            return {client.post("/handle", json=request, headers=headers).status_code for _ in system.listeners}

        assert send_to_each_listener() == {202}
        cable.freeze()
        replaced = time.monotonic() + REPLACEMENT_SECONDS
        assert send_to_each_listener() == {202, 504}
        eventually(lambda: send_to_each_listener() == {202} or time.monotonic() > replaced, "the replacement")
        assert send_to_each_listener() == {202}
    lost.kill()
