# SPDX-License-Identifier: Apache-2.0
"""What the sources that listen have in common."""

import contextlib
import socket

from rabbitmq import Ports
from system import System
from waiting import eventually

PORTS = Ports()


def connect(port):
    """Waits until our program listens."""

    def attempt():
        with contextlib.suppress(ConnectionRefusedError):
            return socket.create_connection(("127.0.0.1", port), timeout=30)

    return eventually(attempt, "our program listens")


class Listening(System):
    is_destination = resumes = stores_once = survives = has_server = False
    keeps = frozenset()

    def start(self):
        self.port = PORTS.take()

    def source(self, name):
        return f"{self.scheme}://127.0.0.1:{self.port}?format=text"
