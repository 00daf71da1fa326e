# SPDX-License-Identifier: Apache-2.0
"""Default consumer groups and sessions keep the names that be9ed59 gave them. Under a new name, a source would be read
again or lose its backlog."""

import contextlib

import pytest
import running  # noqa: F401  first: it extends the import path
from copying import copying
from flow_support import serve, until  # noqa: F401
from kafka_system import Kafka
from mqtt_system import Mqtt
from nats_system import Nats
from redis_system import Redis
from system import Message

TOPIC = "incoming"
TOPIC_FNV1A = 2108323241


def libstdcxx_hash(text):
    """std::hash<std::string> of 64-bit libstdc++ (MurmurHash64A), which names the folder of a released copy."""
    data, factor, mask = text.encode(), 0xC6A4A7935BD1E995, 2**64 - 1
    state = 0xC70F6907 ^ (len(data) * factor & mask)
    for start in range(0, len(data), 8):
        word = int.from_bytes(data[start : start + 8], "little")
        if start + 8 <= len(data):
            word = word * factor & mask
            word = (word ^ word >> 47) * factor & mask
        state = (state ^ word) * factor & mask
    state = (state ^ state >> 47) * factor & mask
    return state ^ state >> 47


HAS_CONSUMER = {
    Redis: lambda redis, name: [group["name"].decode() for group in redis.client.xinfo_groups(TOPIC)] == [name],
    Kafka: lambda kafka, name: kafka.committed(TOPIC, name) == 1,
    Nats: lambda nats, name: (
        [consumer.name for consumer in nats.ask(lambda _, jetstream: jetstream.consumers_info(TOPIC))]
        == [f"{name}-{TOPIC}"]
    ),
    Mqtt: lambda mqtt, name: (
        f"Received SUBSCRIBE from {name}-{TOPIC_FNV1A}\n" in (mqtt.folder / "server.log").read_text()
    ),
}


@pytest.mark.parametrize("mode", ["copy", "embedded"])
@pytest.mark.parametrize("kind", HAS_CONSUMER, ids=lambda kind: kind.scheme)
def test_the_default_name_is_unchanged(kind, mode, serve, tmp_path):
    if missing := kind.missing():
        pytest.skip(missing)
    (tmp_path / "system").mkdir()
    system = kind(tmp_path / "system")
    with contextlib.ExitStack() as cleanup:
        system.start()
        cleanup.callback(system.end)
        system.create(TOPIC)
        system.put(TOPIC, [Message(b"1")])
        source = system.source(TOPIC).partition("?")[0]
        if mode == "copy":
            cleanup.enter_context(copying(tmp_path, source, "file:out"))
            name = f"flexiconnect-{libstdcxx_hash(f'copy@{source} @file:out'):016x}-copy"
        else:
            cleanup.callback(serve(f'[actions.orders]\nfrom = ["{source}"]\nto = ["file:out"]').terminate)
            name = "flexiconnect-orders"
        until(lambda: HAS_CONSUMER[kind](system, name), f"the consumer is named after {name}")
