# SPDX-License-Identifier: Apache-2.0
"""A web address that takes webhooks: a program of its own, which checks their signature as a receiver does, and keeps
what it has answered."""

import base64
import ctypes
import json
import signal
import subprocess
import sys

import webhook_receiver
from mock_api import MockApi
from system import Message, System


class Http(System):
    scheme = "http"
    is_source = False  # what comes in over POST /hooks/<action> is in tests/system/test_webhooks.py
    in_order = False  # many are under way at once

    process = None

    def start(self):
        port = getattr(self, "port", 0)
        command = [sys.executable, webhook_receiver.__file__, str(self.folder / "received.jsonl"), str(port)]
        self.process = subprocess.Popen(command, stdout=subprocess.PIPE, text=True, preexec_fn=end_with_me)
        self.port = int(self.process.stdout.readline())

    def kill(self):
        if self.process and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def destination(self, name):
        return f"http://127.0.0.1:{self.port}/{name}"

    def read(self, name):
        file = self.folder / "received.jsonl"
        # The receiver may be writing the last line.
        complete = file.read_text().split("\n")[:-1] if file.exists() else []
        lines = [json.loads(line) for line in complete]
        return [Message(base64.b64decode(line["body"])) for line in lines if line["path"] == f"/{name}"]


class HttpApi(System):
    """An API that lists its items in pages with a Link header, and is polled."""

    scheme = "http"
    is_destination = False
    api = None

    def start(self):
        self.items = self.items if self.api else {}
        self.api = MockApi(self.answer, self.api and self.api.server_port)

    def kill(self):
        self.api.close()

    def answer(self, request):
        first = int(request.query.get("from", 0))
        rest = self.items[request.path[1:]][first:]
        return (
            200,
            b"[%s]" % b",".join(rest[:128]),
            {"Link": f"<?from={first + 128}>; rel=next"} if len(rest) > 128 else {},
        )

    def source(self, name):
        return f"{self.api.url}/{name}#every=50ms&poll=last"

    def create(self, name):
        self.items[name] = []

    recreate = create

    def put(self, name, messages):
        self.items[name] += [message.body for message in messages]


def end_with_me():
    ctypes.CDLL(None).prctl(1, signal.SIGKILL)  # PR_SET_PDEATHSIG
