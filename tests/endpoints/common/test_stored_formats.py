# SPDX-License-Identifier: Apache-2.0
"""What connectors store keeps its format. A later release resumes from these values, so a change to one needs a
migration."""

import calendar
import contextlib
import ctypes
import json
import sqlite3
import time

import pytest
import running  # noqa: F401  first: it extends the import path
from copying import append_lines, copying, run_copy
from kafka_system import Kafka
from mqtt_system import Mqtt
from nats_system import Nats
from redis_system import Redis
from system import Message
from test_nats_streams import api
from waiting import eventually


@pytest.fixture
def start(tmp_path):
    with contextlib.ExitStack() as cleanup:

        def start_with_topic(kind):
            if missing := kind.missing():
                pytest.skip(missing)
            (tmp_path / "system").mkdir()
            system = kind(tmp_path / "system")
            system.start()
            cleanup.callback(system.end)
            system.create("orders")
            return system

        yield start_with_topic


def checkpoint(folder):
    (file,) = folder.glob("*data/copies/*/flexiconnect.db")
    with contextlib.closing(sqlite3.connect(file, timeout=30)) as database:
        return database.execute("SELECT CAST(checkpoint AS TEXT) FROM journal_sources").fetchone()[0]


def test_nats_checkpoint(start, tmp_path):
    """The stream's creation time in nanoseconds, the consumer's sequence and the stream's."""
    nats = start(Nats)
    nats.put("orders", [Message(b"1"), Message(b"2"), Message(b"3")])
    api(nats, "STREAM.MSG.DELETE.orders", seq=1)
    run_copy(tmp_path, nats.source("orders"), "out", "--drain")
    seconds, _, fraction = api(nats, "STREAM.INFO.orders")["created"].removesuffix("Z").partition(".")
    created = calendar.timegm(time.strptime(seconds, "%Y-%m-%dT%H:%M:%S"))
    assert checkpoint(tmp_path) == f"{created}{fraction:0<9}:2:3"


def test_mqtt_checkpoint(start, tmp_path):
    mqtt = start(Mqtt)
    with copying(tmp_path, f"mqtt://127.0.0.1:{mqtt.port}/orders/+?client_id=shop", "file:out"):
        eventually(lambda: "Sending SUBACK to shop" in (mqtt.folder / "server.log").read_text(), "it has subscribed")
        eventually(lambda: checkpoint(tmp_path) == "shop orders/+", "the checkpoint is the client id and the filter")


def test_kafka_checkpoint(start, tmp_path):
    kafka = start(Kafka)
    kafka.put("orders", [Message(b"1")])
    run_copy(tmp_path, kafka.source("orders") + "?begin=latest", "out", "--drain")
    assert checkpoint(tmp_path) == "begun"


def test_redis_id_lists(start, tmp_path):
    """An 8-byte owner, then the XXH3-64 of each id, little-endian."""
    redis = start(Redis)
    append_lines(tmp_path / "in", [b"1", b"2", b"3"])
    run_copy(tmp_path, "in", redis.destination("orders"), "--shape", "json_array(id)")
    ids = [json.loads(message.body)[0].encode() for message in redis.read("orders")]
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    xxh3.restype, xxh3.argtypes = ctypes.c_uint64, [ctypes.c_char_p, ctypes.c_size_t]
    fingerprints = b"".join(xxh3(each, len(each)).to_bytes(8, "little") for each in ids)
    cursor, block = sorted(key.decode() for key in redis.client.keys("flexiconnect:*"))
    assert cursor.startswith("flexiconnect:{orders}:copy@cursor:")
    assert block == f"flexiconnect:{{orders}}:copy@ids:{int(ids[0][:16], 16) >> 14}"
    assert (len(ids), redis.client.get(cursor)[8:], redis.client.get(block)[8:]) == (3, fingerprints, fingerprints)
