# SPDX-License-Identifier: Apache-2.0
"""Generated records go from Kafka through each system and back. They must come out as the table in docs/guides/flows.md
says.

Kafka is at both ends because it can hold every record. FLEXI_TEST_SEED selects other records."""

import os
import pathlib
import random
import re

import pytest
from running import running, system  # noqa: F401, I001  fixtures, and where the next ones are
from copying import copying, run_copy
from kafka_system import Kafka
from waiting import eventually

SEED = int(os.environ.get("FLEXI_TEST_SEED", 1))
RECORDS_PER_CASE = 25
PAGE = pathlib.Path(__file__).parents[3] / "docs/guides/flows.md"
ROW_OF = {
    "Nats": "NATS",
    "NatsCore": "NATS",
    "Amqp": "RabbitMQ",
    "Mqtt": "MQTT 5",
    "MqttOld": "MQTT 3.1.1",
    "Postgres": "PostgreSQL",
    "Mongodb": "MongoDB",
    "Sqlite": "SQLite",
    "Mysql": "MySQL",
    "File": "file",
}
HEADER = "x-generated"
# Pieces that some format or protocol treats specially.
PIECES = (
    *(
        b" ",
        b"\t",
        b"\n",
        b"\r",
        b"\r\n",
        b"\0",
        b"\xff",
        b"\xef\xbb\xbf",
        b"\x1f\x8b",
        b"\\",
        b'"',
        b"'",
        b",",
        b"\\u0000",
        b"\\ud800",
        b"\\x41",
    ),
    *(
        b"null",
        b"true",
        b"5",
        b"1.10",
        b"1e400",
        b"18446744073709551617",
        b"{}",
        b"[]",
        b'""',
        b'"\\u0000"',
        b'"\\ud800"',
        b'{"a": 1, "a": 2}',
    ),
    *(b'{"$message":{"text":"x"}}', b'{"$message":1}', "Größe 😀".encode(), b"+OK\r\n", b"MSG a 1 0\r\n"),
)


def documented_table():
    section = PAGE.read_text().split("### What each connector carries")[1].split("\n#")[0]
    head, *rows = (
        [cell.strip() for cell in line.split("|")] for line in re.findall(r"^\| (.*) \|$", section, re.MULTILINE)
    )
    return {name: dict(zip(head[1:], row[1:], strict=True)) for row in rows for name in row[0].split(", ")}


def any_value(rng):
    if rng.random() < 0.2:
        return rng.randbytes(rng.randint(1, 2000))
    return b"".join(rng.choices(PIECES, k=rng.choice((1, 1, 2, 3, 8))))


def generate(rng, kind):
    if kind == "text":
        return ("a" + "".join(rng.choices("ab7 .:*#/+=\"'\\{ß😀", k=rng.randint(0, 30))) + "z").encode()
    return {"binary": rng.randbytes(rng.randint(0, 20)) + b"\xff\0", "empty": b"", "null": None}[kind]


def record_with(value, part=None, content=None):
    record = {"value": value, "key": None, "headers": []}
    return (
        record | {part: content}
        if part in ("value", "key")
        else record | {"headers": [(HEADER, content)]}
        if part
        else record
    )


def generate_records(row):
    """Pairs of what is sent and what must come back, which is None for a dead letter."""
    rng = random.Random(SEED)
    pairs = [(record_with(piece), record_with(piece)) for piece in PIECES]
    for case, outcome in [*row.items()] * RECORDS_PER_CASE:
        kind, part = case.split()
        value = any_value(rng)
        sent = record_with(value, part, generate(rng, kind))
        pairs.append(
            (
                sent,
                {
                    "kept": sent,
                    "empty": record_with(value, part, b""),
                    "dropped": record_with(value),
                    "dead letter": None,
                }[outcome],
            )
        )
    rng.shuffle(pairs)
    return pairs


@pytest.fixture
def kafka(tmp_path):
    if missing := Kafka.missing():
        pytest.skip(missing)
    server = Kafka(tmp_path / "kafka")
    server.folder.mkdir()
    server.start()
    for topic in ("sent", "returned"):
        server.create(topic)
    yield server
    server.end()


def test_records_come_back_as_documented(system, kafka, tmp_path):
    if not (system.is_source and system.is_destination):
        pytest.skip("it cannot be both written and read")
    kind = type(system).__name__
    pairs = generate_records(documented_table()[ROW_OF.get(kind, kind)])
    expected = [back for _, back in pairs if back]
    kafka.produce("sent", [sent for sent, _ in pairs])
    system.create(system.name)

    with copying(tmp_path, system.source(system.name), kafka.destination("returned")) as back:
        if kind == "NatsCore":
            eventually(lambda: system.listens("flexiconnect", system.name), "the copy has subscribed")
        failed = len(pairs) - len(expected)
        there = run_copy(
            tmp_path,
            kafka.source("sent"),
            system.destination(system.name),
            "--limit",
            len(pairs),
            status=int(failed > 0),
        )
        assert f" {failed} failed" in there.said
        eventually(lambda: len(kafka.consume("returned")) >= len(expected), "all records have come back")
        assert back.stop() == 0, back.said()

    returned = [
        {
            "value": each.value(),
            "key": each.key(),
            "headers": [header for header in each.headers() if header[0] == HEADER],
        }
        for each in kafka.consume("returned")
    ]
    assert [(got, wanted) for got, wanted in zip(returned, expected, strict=True) if got != wanted] == [], (
        f"seed {SEED}"
    )
