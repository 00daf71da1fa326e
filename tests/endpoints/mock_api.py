# SPDX-License-Identifier: Apache-2.0
"""An HTTP server whose answers come from a function of the test."""

import contextlib
import http.server
import json
import socket
import ssl
import threading
import time
import types
import urllib.parse

import pytest
from rabbitmq import RESERVED


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self):
        with contextlib.suppress(OSError):
            super().handle()

    def do_GET(self):
        path, _, query = self.path.partition("?")
        size = int(self.headers.get("Content-Length", 0))
        request = types.SimpleNamespace(
            method=self.command, target=self.path, path=path, headers=self.headers, body=self.rfile.read(size)
        )
        request.query, request.time = dict(urllib.parse.parse_qsl(query)), time.monotonic()
        if len(request.body) < size:
            return
        self.server.requests.append(request)
        answer = self.server.answer(request)
        status, body, headers = answer if isinstance(answer, tuple) else (200, answer, {})
        body = body if isinstance(body, bytes) else json.dumps(body).encode()
        self.send_response(status)
        for name, value in ({"Content-Type": "application/json", "Content-Length": len(body)} | headers).items():
            self.send_header(name, str(value))
        self.end_headers()
        self.wfile.write(body)

    def do_POST(self):
        self.do_GET()

    def log_message(self, *_):
        pass


class MockApi(http.server.ThreadingHTTPServer):
    """`answer(request)` returns a body, or (status, body, headers). A body that is not bytes is sent as JSON."""

    def __init__(self, answer, port=None, certificate=None, client_authority=None):
        super().__init__(("127.0.0.1", port or RESERVED.take()), Handler)
        self.answer, self.requests, self.connections = answer, [], []
        self.host = f"127.0.0.1:{self.server_port}"
        self.url = f"{'https' if certificate else 'http'}://{self.host}"
        if certificate:
            context = ssl.create_default_context(ssl.Purpose.CLIENT_AUTH, cafile=client_authority)
            context.verify_mode = ssl.CERT_REQUIRED if client_authority else ssl.CERT_NONE
            context.load_cert_chain(certificate["certificate"], certificate["key"])
            self.socket = context.wrap_socket(self.socket, server_side=True)
        threading.Thread(target=self.serve_forever, args=(0.02,), daemon=True).start()

    def process_request(self, request, address):
        self.connections.append(request)
        super().process_request(request, address)

    def close(self):
        self.shutdown()
        self.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)


@pytest.fixture
def make_api():
    with contextlib.ExitStack() as stack:
        yield lambda answer, **options: stack.enter_context(contextlib.closing(MockApi(answer, **options)))
