#!/usr/bin/env python3
# SPDX-License-Identifier: Apache-2.0
"""Takes webhooks on this machine, each once by its webhook-id, and appends what came to a file before it answers.

webhook_receiver.py FILE PORT [SECRET]     prints its port; 0: a free one. With a secret it believes no other's signature
"""

import base64
import hashlib
import hmac
import http.server
import json
import pathlib
import sys
import threading
import time


def signature(secret, identifier, timestamp, body):
    """As Standard Webhooks have it."""
    key = base64.b64decode(secret.removeprefix("whsec_"))
    return (
        "v1,"
        + base64.b64encode(
            hmac.new(key, f"{identifier}.{timestamp}.".encode() + body, hashlib.sha256).digest()
        ).decode()
    )


class Receiver(http.server.ThreadingHTTPServer):
    daemon_threads = True
    request_queue_size = 128

    def __init__(self, file, port, secret):
        super().__init__(("127.0.0.1", port), Handler)
        self.secret, self.lock = secret, threading.Lock()
        self.known = {json.loads(line)["id"] for line in file.read_text().splitlines()} if file.exists() else set()
        self.file = file.open("a")

    def take(self, received):
        with self.lock:
            if received["id"] in self.known:
                return
            self.known.add(received["id"])
            self.file.write(json.dumps(received) + "\n")
            self.file.flush()


class Handler(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def do_POST(self):
        body = self.rfile.read(int(self.headers["Content-Length"]))
        identifier, timestamp = self.headers["webhook-id"], self.headers["webhook-timestamp"]
        signatures = self.headers.get("webhook-signature", "").split()
        believed = not self.server.secret or signature(self.server.secret, identifier, timestamp, body) in signatures
        if believed and abs(time.time() - int(timestamp)) < 300:
            self.server.take(
                {
                    "id": identifier,
                    "path": self.path,
                    "body": base64.b64encode(body).decode(),
                    "headers": dict(self.headers),
                }
            )
            self.answer(200, b"thank you")
        else:
            self.answer(401, b"who are you?")

    def answer(self, status, text):
        self.send_response(status)
        self.send_header("Content-Type", "text/plain")
        self.send_header("Content-Length", str(len(text)))
        self.end_headers()
        self.wfile.write(text)

    def log_message(self, *_):
        pass


def main():
    file, port, *secret = sys.argv[1:]
    receiver = Receiver(pathlib.Path(file), int(port), secret[0] if secret else "")
    print(receiver.server_port, flush=True)
    receiver.serve_forever()


if __name__ == "__main__":
    main()
