# SPDX-License-Identifier: Apache-2.0
"""HTTP clients for tests. httpx reads all certificate authorities anew for each client, 50 ms of work; here they are
read once."""

import json as json_module
import socket

import httpx

AUTHORITIES = httpx.create_ssl_context()


def connect_without_delay(*arguments, connect=socket.create_connection, **options):
    """httpx writes a request's head and body apart, and has no option for TCP_NODELAY. Each POST would wait 40 ms for a
    delayed ACK."""
    connection = connect(*arguments, **options)
    connection.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
    return connection


socket.create_connection = connect_without_delay


class Client(httpx.Client):
    def build_request(self, method, url, *, json=None, content=None, headers=None, **options):
        """Writes JSON with spaces and escapes. httpx writes it without, which would hide that a payload was rewritten."""
        if json is not None:
            content = json_module.dumps(json).encode()
            headers = httpx.Headers(headers)
            headers.setdefault("Content-Type", "application/json")
        return super().build_request(method, url, content=content, headers=headers, **options)


def http_client(url, timeout=30, verify=AUTHORITIES, **options):
    return Client(base_url=url, timeout=timeout, trust_env=False, verify=verify, **options)
