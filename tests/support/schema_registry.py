# SPDX-License-Identifier: Apache-2.0
"""Schema registries: a mock of Confluent's interface, and Apicurio, which Maven fetches on first use."""

import contextlib
import http.server
import json
import ssl
import subprocess
import tarfile
import threading
import urllib.parse

import avro.compatibility
import avro.schema
import httpx
import maven
from kafka_server import die_with_the_test
from rabbitmq import Ports
from waiting import eventually

APICURIO = "2.3.1.Final"


class Registry:
    """What tests ask of either."""

    def ask(self, method, path, body=None):
        answer = httpx.request(method, self.url + path, json=body, trust_env=False, verify=False, timeout=60)
        assert answer.status_code == 200, answer.text
        return answer.json()

    def register(self, subject, schema, **more):
        """The prefix of its messages."""
        return b"\0" + self.ask("POST", f"/subjects/{subject}/versions", {"schema": json.dumps(schema), **more})[
            "id"
        ].to_bytes(4, "big")

    def schema_of(self, message):
        assert message[0] == 0
        return json.loads(self.ask("GET", f"/schemas/ids/{int.from_bytes(message[1:5], 'big')}")["schema"])

    def require(self, subject, compatibility):
        self.ask("PUT", f"/config/{subject}", {"compatibility": compatibility})


class Handler(http.server.BaseHTTPRequestHandler):
    def respond(self):
        mock, body = self.server.mock, json.loads(self.rfile.read(int(self.headers.get("Content-Length", 0))) or "{}")
        with mock.lock:
            if mock.failure:
                status, answer = mock.failure
            elif self.headers.get("Authorization") != mock.authorization:
                status, answer = 401, {"error_code": 401, "message": "Unauthorized"}
            else:
                status, answer = mock.answer([self.command, *map(urllib.parse.unquote, self.path.split("/")[1:])], body)
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.send_header("Content-Length", len(text := json.dumps(answer).encode()))
            self.end_headers()
            self.wfile.write(text)

    do_GET = do_POST = do_PUT = respond

    def log_message(self, *_):
        pass


def can_read(reader, writer):
    schemas = [avro.schema.parse(each["schema"]) for each in (reader, writer)]
    return not avro.compatibility.ReaderWriterCompatibilityChecker().get_compatibility(*schemas).incompatibilities


class Mock(Registry):
    """`failure` is a status and a body that replace every answer."""

    def __init__(self, tls=None, authorization=None):
        self.schemas, self.subjects, self.rules = [], {}, {}
        self.failure, self.authorization, self.lock = None, authorization, threading.Lock()
        self.server = http.server.ThreadingHTTPServer(("127.0.0.1", 0), Handler)
        self.server.mock = self
        if tls:
            context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
            context.load_cert_chain(tls["certificate"], tls["key"])
            self.server.socket = context.wrap_socket(self.server.socket, server_side=True)
        self.url = f"{'https' if tls else 'http'}://127.0.0.1:{self.server.server_port}/api"
        threading.Thread(target=self.server.serve_forever, args=[0.02], daemon=True).start()

    def close(self):
        self.server.shutdown()
        self.server.server_close()

    def found(self, schema):
        return 200, schema | {"id": self.schemas.index(schema) + 1000}

    def answer(self, request, body):
        match request:
            case ["GET", "api", "schemas", "ids", number]:
                return (
                    (200, self.schemas[int(number) - 1000])
                    if 0 <= int(number) - 1000 < len(self.schemas)
                    else (404, {"error_code": 40403})
                )
            case ["PUT", "api", "config", subject]:
                self.rules[subject] = body["compatibility"]
                return 200, body
            case ["POST", "api", "subjects", subject, "versions"]:
                versions, rule = self.subjects.setdefault(subject, []), self.rules.get(subject)
                if rule and not (can_read(body, versions[-1]) and (rule == "BACKWARD" or can_read(versions[-1], body))):
                    return 409, {"error_code": 409, "message": "incompatible with an earlier schema"}
                versions.append(body)
                self.schemas.append(body)
                return self.found(body)
            case [_, "api", "subjects", subject, *_] if subject not in self.subjects:
                return 404, {"error_code": 40401}
            case ["POST", "api", "subjects", subject]:
                return self.found(body) if body in self.subjects[subject] else (404, {"error_code": 40403})
            case ["GET", "api", "subjects", subject, "versions", version]:
                return self.found(self.subjects[subject][-1 if version == "latest" else int(version) - 1])
        return 404, {"error_code": 404}


class Apicurio(Registry):
    def __init__(self, folder):
        home, self.ports = maven.BUILD / f"apicurio-{APICURIO}", Ports()
        if not home.exists():
            artifact = f"-Dartifact=io.apicurio:apicurio-registry-app:{APICURIO}:tar.gz:all"
            subprocess.run(
                ["mvn", "--batch-mode", "--quiet", "dependency:copy", artifact, f"-DoutputDirectory={folder}"],
                cwd=folder,
                check=True,
            )
            with tarfile.open(next(folder.glob("*.tar.gz"))) as archive:
                archive.extractall(home.with_suffix(".new"))
            home.with_suffix(".new").rename(home)
        port = self.ports.take()
        disabled = (
            "registry.enable.sentry",
            "registry.auth.enabled",
            "quarkus.oidc.tenant-enabled",
            "quarkus.jaeger.enabled",
        )
        options = [
            "-Xmx400m",
            "-XX:TieredStopAtLevel=1",
            "-Dquarkus.http.host=127.0.0.1",
            f"-Dquarkus.http.port={port}",
            *(f"-D{name}=false" for name in disabled),
        ]
        log = folder / "apicurio.log"
        with log.open("w") as output:
            command = ["java", *options, "-jar", next(home.rglob("*-runner.jar"))]
            self.process = subprocess.Popen(
                command, cwd=folder, stdout=output, stderr=output, preexec_fn=die_with_the_test
            )
        eventually(lambda: "Listening on" in log.read_text(), "Apicurio has started", seconds=300)
        self.url = f"http://127.0.0.1:{port}/apis/ccompat/v6"

    def close(self):
        self.process.kill()
        self.process.wait()
