# SPDX-License-Identifier: Apache-2.0
"""One node of OpenSearch on loopback, from its Maven artifacts; with FLEXI_TEST_SEARCH=elasticsearch, of that. It has
no login or TLS."""

import contextlib
import decimal
import http.client
import json
import os
import pathlib
import subprocess
from typing import Any

import maven
from rabbitmq import RESERVED

PRODUCT = os.environ.get("FLEXI_TEST_SEARCH", "opensearch")
VERSION = {"opensearch": "2.19.6", "elasticsearch": "7.17.29"}[PRODUCT]
ARTIFACTS = [
    f"org.{PRODUCT}:{PRODUCT}:{VERSION}",
    f"org.{PRODUCT}.plugin:transport-netty4-client:{VERSION}",
    "org.apache.logging.log4j:log4j-core:2.26.1",
    "org.apache.logging.log4j:log4j-api:2.26.1",
]


class Server:
    java_options = ["-Xmx400m", "-XX:TieredStopAtLevel=1", "-XX:+UseSerialGC"]

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder, self.port = folder, RESERVED.take()

    def start(self) -> None:
        program = self.folder / "SearchNode.java"
        program.write_text(
            pathlib.Path(__file__).with_name(program.name).read_text().replace("org.opensearch", f"org.{PRODUCT}")
        )
        settings = [
            f"path.home={self.folder}",
            "network.host=127.0.0.1",
            f"http.port={self.port}",
            "transport.port=0",
            "discovery.type=single-node",
        ]
        settings += [
            "cluster.routing.allocation.disk.threshold_enabled=false",
            "http.max_content_length=8mb",
            "action.auto_create_index=-manual*,+*",
        ]
        command = [
            "java",
            *self.java_options,
            "-cp",
            maven.classpath(f"{PRODUCT}-{VERSION}", *ARTIFACTS),
            str(program),
            *settings,
        ]
        with (self.folder / "server.log").open("ab") as log:
            self.process = subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=log)
        assert self.process.stdout
        assert b"ready\n" in self.process.stdout, (self.folder / "server.log").read_text()
        assert not self.call("GET", "_cluster/health?wait_for_status=yellow&timeout=120s")["timed_out"]

    def kill(self) -> None:
        if self.process.poll() is None:
            self.process.kill()
            self.process.communicate()

    def url(self, rest: str) -> str:
        return f"{PRODUCT}://127.0.0.1:{self.port}/{rest}"

    def send(self, method: str, target: str, body: bytes | None) -> tuple[int, bytes]:
        with contextlib.closing(http.client.HTTPConnection("127.0.0.1", self.port, timeout=150)) as connection:
            connection.request(method, target, body, {"Content-Type": "application/json"})
            response = connection.getresponse()
            return response.status, response.read()

    def call(self, method: str, path: str, body: Any = None) -> Any:
        status, answer = self.send(method, f"/{path}", None if body is None else json.dumps(body).encode())
        assert status < 300, answer
        return json.loads(answer, parse_float=decimal.Decimal)

    def create(self, index: str, **mappings: Any) -> None:
        self.call(
            "PUT", index, {"settings": {"number_of_replicas": 0, "max_result_window": 100_000}, "mappings": mappings}
        )

    def documents(self, index: str) -> dict[str, Any]:
        """By id, in the order in which they were written."""
        self.call("POST", f"{index}/_refresh")
        found = self.call(
            "POST",
            f"{index}/_search",
            {"size": self.call("GET", f"{index}/_count")["count"], "seq_no_primary_term": True},
        )
        return {hit["_id"]: hit["_source"] for hit in sorted(found["hits"]["hits"], key=lambda hit: hit["_seq_no"])}
