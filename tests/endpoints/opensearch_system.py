# SPDX-License-Identifier: Apache-2.0
"""An index of OpenSearch or Elasticsearch, with one shard, whose sequence numbers show the order."""

import json
import os

import search_server
from system import Message, System


class Opensearch(System):
    scheme = "opensearch"
    is_source = False
    server = None

    @staticmethod
    def missing():
        return (
            "" if os.environ.get("FLEXI_TEST_ON") == "services" else "not run: `make test-services` starts OpenSearch"
        )

    def start(self):
        self.server = self.server or search_server.Server(self.folder)
        self.server.start()

    def kill(self):
        self.server.kill()

    def destination(self, name):
        return self.server.url(name)

    def create(self, name):
        self.server.create(name)

    def read(self, name):
        return [
            Message(json.dumps(document, separators=(",", ":")).encode())
            for document in self.server.documents(name).values()
        ]
