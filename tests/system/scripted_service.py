# SPDX-License-Identifier: Apache-2.0
"""A service of the user's own, for actions that the broker hands to it."""

import collections
import contextlib
import http.server
import json
import socket
import threading


class Service:
    """A service of somebody else's: answers what it is told to, and keeps what it was asked."""

    def __init__(self, address="127.0.0.1", port=0, name="service"):
        self.requests, self.connections = [], []
        # Answers to come: (status, body, headers), "cut", "silence" or "late"; then 200 {"n": count}.
        self.script = collections.deque()
        self.always = None
        self.release = threading.Event()
        outer = self

        class Handler(http.server.BaseHTTPRequestHandler):
            protocol_version = "HTTP/1.1"
            disable_nagle_algorithm = True

            def setup(self):
                super().setup()
                outer.connections.append(self.connection)

            def do_POST(self):
                body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
                outer.requests.append(
                    {
                        "method": self.command,
                        "path": self.path,
                        "headers": {key.lower(): value for key, value in self.headers.items()},
                        "body": body,
                    }
                )
                answer = (
                    outer.script.popleft()
                    if outer.script
                    else outer.always or (200, json.dumps({"n": len(outer.requests), "by": name}).encode(), {})
                )
                if callable(answer):
                    answer = answer(body)
                if answer in ("silence", "late"):
                    outer.release.wait(60)
                if answer == "late":
                    answer = (200, b"", {})
                if answer in ("cut", "silence"):
                    self.close_connection = True
                    return
                status, content, headers = answer
                self.send_response(status)
                for key, value in {"Content-Length": str(len(content)), **headers}.items():
                    self.send_header(key, value)
                self.end_headers()
                self.wfile.write(content)

            do_PUT = do_POST

            def log_message(self, *_):
                pass

        self.server = http.server.ThreadingHTTPServer((address, port), Handler)
        self.server.daemon_threads = True
        self.port = self.server.server_port
        self.url = f"http://{address}:{self.port}/v1/do?x=1"
        threading.Thread(target=self.server.serve_forever, args=(0.05,), daemon=True).start()

    def ids(self):
        return [request["headers"]["x-flexi-id"] for request in self.requests]

    def close(self):
        self.release.set()
        self.server.shutdown()
        self.server.server_close()
        for connection in self.connections:
            with contextlib.suppress(OSError):
                connection.shutdown(socket.SHUT_RDWR)
