# SPDX-License-Identifier: Apache-2.0
"""Folders of lines in a bucket: on a mock, or on SeaweedFS with FLEXI_TEST_ON=services."""

import importlib.util
import itertools
import os
import shutil

from payloads import message_of, payload_of
from s3_server import Mock, SeaweedFs
from system import System

SERVER = SeaweedFs if os.environ.get("FLEXI_TEST_ON") == "services" else Mock


class S3(System):
    scheme = "s3"
    keeps = frozenset({"bytes"})
    needs_journal = True

    def __init__(self, folder):
        super().__init__(folder)
        self.server, self.numbers = SERVER(folder), itertools.count()
        self.start, self.kill = self.server.start, self.server.kill

    @staticmethod
    def missing():
        if not importlib.util.find_spec("botocore"):
            return "botocore is missing: run the tests with tools/python"
        return "" if SERVER is Mock or shutil.which("micromamba") else "micromamba installs SeaweedFS, and is missing"

    def source(self, name):
        return self.server.url(f"{name}/", "format=lines&follow=yes&interval=50ms")

    def destination(self, name):
        return self.server.url(f"{name}/", "format=lines&max_age=20ms")

    def recreate(self, name):
        for key in self.server.list(f"{name}/"):
            self.server.delete(key)

    def put(self, name, messages):
        self.server.put(
            f"{name}/{next(self.numbers):06}", "".join(payload_of(message) + "\n" for message in messages).encode()
        )

    def read(self, name):
        return [message_of(line.decode()) for line in self.server.read(f"{name}/").split(b"\n")[:-1]]
