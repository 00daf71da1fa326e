# SPDX-License-Identifier: Apache-2.0
"""Debezium's and Kafka Connect's own classes, in one Java process that ends with its standard input."""

import json
import pathlib
import subprocess

import maven
import postgresql

VERSION = "3.8.0.Final"
ARTIFACTS = [f"io.debezium:debezium-{name}:{VERSION}" for name in ("api", "embedded", "connector-postgres")]
BINLOG_ARTIFACTS = [f"io.debezium:debezium-connector-{name}:{VERSION}" for name in ("mysql", "mariadb")]
JAVA = [
    "java",
    "-Xmx400m",
    "-XX:TieredStopAtLevel=1",
    "-XX:+UseSerialGC",
    "-Dfile.encoding=UTF-8",
    "-Dorg.slf4j.simpleLogger.defaultLogLevel=warn",
]


class Debezium:
    def __init__(self) -> None:
        classes = maven.classpath(
            f"debezium-connectors-{VERSION}",
            *ARTIFACTS,
            *BINLOG_ARTIFACTS,
            "org.mongodb:bson:5.17.0",
            "org.slf4j:slf4j-simple:1.7.36",
        )
        program = pathlib.Path(__file__).with_name("Debezium.java")
        self.process = subprocess.Popen(
            [*JAVA, "-cp", classes, program], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True
        )

    def ask(self, command: str, argument: str) -> str:
        """convert: through JsonConverter and back; unwrap: also through ExtractNewRecordState; legacy: a document as
        the MongoDB connector writes it."""
        assert self.process.stdin and self.process.stdout
        print(json.dumps([command, argument]), file=self.process.stdin, flush=True)
        answer = self.process.stdout.readline()
        assert answer, f"Java failed on {argument}"
        return answer.strip()

    def capture(self, port: int, database: str, output: pathlib.Path, settings: dict[str, str]) -> None:
        """Starts a connector on the publication `everything`. It appends a line [KEY, VALUE] to the output for each
        record."""
        properties = {
            "name": output.stem,
            "output": str(output),
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            "offset.storage.file.filename": f"{output}.offsets",
            "database.hostname": "127.0.0.1",
            "database.port": str(port),
            "database.user": "postgres",
            "database.password": postgresql.PASSWORD,
            "database.dbname": database,
            "topic.prefix": database,
            "custom.metric.tags": f"instance={output.stem}",
            "plugin.name": "pgoutput",
            "slot.name": output.stem,
            "publication.name": "everything",
            "skipped.operations": "none",
            "status.update.interval.ms": "500",
        }
        self.ask("capture", json.dumps(properties | settings))

    def close(self) -> None:
        self.process.kill()
        self.process.communicate()
