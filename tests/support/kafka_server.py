# SPDX-License-Identifier: Apache-2.0
"""A real Kafka of one node on loopback, from its Maven artifacts: Debian has no package of it."""

import ctypes
import os
import pathlib
import shutil
import signal
import socket
import struct
import subprocess
import time
import uuid
from base64 import urlsafe_b64encode

import maven
from certificates import Authority
from rabbitmq import PR_SET_PDEATHSIG, Ports

VERSION = os.environ.get("FLEXI_TEST_KAFKA", "3.9.1")
START_SECONDS = 90
USER, PASSWORD = "erp", "secret"

CONFIGURATION = """process.roles=broker,controller
node.id=1
controller.quorum.voters=1@127.0.0.1:{controller}
controller.listener.names=CONTROLLER
listeners=PLAINTEXT://127.0.0.1:{port},CONTROLLER://127.0.0.1:{controller},SASL_SSL://127.0.0.1:{secure}
advertised.listeners=PLAINTEXT://127.0.0.1:{port},SASL_SSL://localhost:{secure}
listener.security.protocol.map=PLAINTEXT:PLAINTEXT,CONTROLLER:PLAINTEXT,SASL_SSL:SASL_SSL
ssl.keystore.type=PEM
ssl.keystore.location={keystore}
sasl.enabled.mechanisms=PLAIN,SCRAM-SHA-512,OAUTHBEARER
listener.name.sasl_ssl.oauthbearer.sasl.jaas.config=org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;
listener.name.sasl_ssl.plain.sasl.jaas.config=org.apache.kafka.common.security.plain.PlainLoginModule required user_{user}="{password}";
listener.name.sasl_ssl.scram-sha-512.sasl.jaas.config=org.apache.kafka.common.security.scram.ScramLoginModule required;
log.dirs={folder}/kafka
log.retention.check.interval.ms=1000
log.initial.task.delay.ms=1000
auto.create.topics.enable=false
offsets.topic.replication.factor=1
offsets.topic.num.partitions=1
group.initial.rebalance.delay.ms=0
transaction.state.log.replication.factor=1
transaction.state.log.min.isr=1
"""


def why_not() -> str:
    """What this machine lacks for it; empty: nothing."""
    missing = [program for program in ("java", "mvn") if not shutil.which(program)]
    return f"a real Kafka wants {' and '.join(missing)}" if missing else ""


def classpath() -> str:
    """Where Maven keeps the server's classes; the first time it fetches them."""
    return maven.classpath(
        f"kafka-{VERSION}", f"org.apache.kafka:kafka_2.13:{VERSION}", "org.slf4j:slf4j-simple:1.7.36"
    )


def die_with_the_test() -> None:
    ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)


class Server:
    """`port` is open to everybody; `secure_port` of "localhost" is over TLS, signed by `authority`, and wants USER with
    PASSWORD."""

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder
        self.ports = Ports()
        self.port, self.secure_port, controller = (self.ports.take() for _ in range(3))
        self.authority = Authority(folder / "tls")
        signed = self.authority.sign("server", "DNS:localhost")
        keystore = folder / "tls" / "keystore.pem"
        keystore.write_text(signed["key"].read_text() + signed["certificate"].read_text())
        self.process: subprocess.Popen[bytes] | None = None
        self.settings = folder / "kafka.properties"
        values = {
            "port": self.port,
            "secure": self.secure_port,
            "controller": controller,
            "folder": folder,
            "keystore": keystore,
            "user": USER,
            "password": PASSWORD,
        }
        self.settings.write_text(CONFIGURATION.format(**values))
        cluster = urlsafe_b64encode(uuid.uuid4().bytes).decode().rstrip("=")  # may begin with a hyphen
        login = ["--add-scram", f"SCRAM-SHA-512=[name={USER},password={PASSWORD}]"]
        self.run(
            "kafka.tools.StorageTool", "format", f"--cluster-id={cluster}", "--config", str(self.settings), *login
        ).wait()

    def run(self, main: str, *words: str) -> subprocess.Popen[bytes]:
        with (self.folder / "kafka.log").open("ab") as log:
            command = [
                "java",
                "-Xmx512m",
                "-XX:+UseSerialGC",
                "-XX:TieredStopAtLevel=1",
                "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
                "-cp",
                classpath(),
                main,
                *words,
            ]
            return subprocess.Popen(
                command, cwd=self.folder, stdin=subprocess.DEVNULL, stdout=log, stderr=log, preexec_fn=die_with_the_test
            )

    def start(self) -> None:
        self.process = self.run("kafka.Kafka", str(self.settings))
        deadline = time.monotonic() + START_SECONDS
        while not self.answers():
            assert self.process.poll() is None, (self.folder / "kafka.log").read_text()[-3000:]
            assert time.monotonic() < deadline, f"Kafka was not ready within {START_SECONDS} s"

    def kill(self) -> None:
        if self.process:
            self.process.kill()
            self.process.wait()

    def client(self):  # type: ignore[no-untyped-def]  # the package has no types
        from confluent_kafka.admin import AdminClient

        return AdminClient({"bootstrap.servers": f"127.0.0.1:{self.port}", "log_level": 0})

    def answers(self) -> bool:
        from confluent_kafka import KafkaException

        try:
            return bool(self.client().list_topics(timeout=1).brokers)
        except KafkaException:
            return False

    def create(self, topic: str, partitions: int, config: dict[str, str] | None = None) -> None:
        from confluent_kafka.admin import NewTopic

        client = self.client()
        client.create_topics([NewTopic(topic, partitions, 1, config=config or {})])[topic].result(30)
        while topic not in client.list_topics(timeout=10).topics:
            time.sleep(0.05)

    def configure(self, topic: str, config: dict[str, str]) -> None:
        from confluent_kafka.admin import ConfigResource

        client, resource = self.client(), ConfigResource("topic", topic, set_config=config)
        client.alter_configs([resource])[resource].result(30)

    def delete(self, topic: str) -> None:
        client = self.client()
        client.delete_topics([topic], operation_timeout=30)[topic].result(30)
        while topic in client.list_topics(timeout=10).topics:
            time.sleep(0.05)

    def delete_group(self, group: str) -> None:
        """DeleteGroups, version 0, which older Python clients lack."""
        request = struct.pack(">hhihih", 42, 0, 1, -1, 1, len(group)) + group.encode()
        with socket.create_connection(("127.0.0.1", self.port), timeout=30) as connection:
            connection.sendall(struct.pack(">i", len(request)) + request)
            with connection.makefile("rb") as answer:
                [size] = struct.unpack(">i", answer.read(4))
                assert answer.read(size).endswith(group.encode() + b"\0\0")
