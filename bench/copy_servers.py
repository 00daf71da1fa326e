# SPDX-License-Identifier: Apache-2.0
"""The servers of the copy benchmark: mq-bridge's settings for each, and a bare client.

A bare client stores nothing. It encodes its requests before the clock starts and searches responses instead of parsing
them, so the server limits its rate. Kafka's is the exception: it makes one Python call per message.
"""

import io
import json
import re
import socket
import time
import zlib
from collections.abc import Callable
from typing import Any

from copy_data import SUFFIX

BATCH = 1000
TIMEOUT_SECONDS = 120


def id_of(number: int, message: bytes) -> bytes:
    return b"%016x%016x" % (number, zlib.crc32(message))


class Wire:
    """A connection to a server on loopback that keeps what it receives."""

    def __init__(self, port: int) -> None:
        self.socket = socket.create_connection(("127.0.0.1", port), TIMEOUT_SECONDS)
        self.socket.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        self.send = self.socket.sendall
        self.data = bytearray()
        self.seen = 0

    def receive(self) -> None:
        chunk = self.socket.recv(1 << 18)
        if not chunk:
            raise ConnectionError(f"the server closed the connection after {bytes(self.data[-200:])!r}")
        self.data += chunk

    def wait_for(self, marker: bytes, count: int) -> None:
        """Receives until the marker has occurred `count` times in all."""
        while self.seen < count:
            start = max(len(self.data) - len(marker) + 1, 0)
            self.receive()
            self.seen += self.data.count(marker, start)

    def pipeline(self, requests: list[bytes], wait_confirmed: Callable[[int], None]) -> float:
        """Sends the requests with four batches in flight, and closes. Returns the seconds until all were confirmed."""
        batches = {first: b"".join(requests[first : first + BATCH]) for first in range(0, len(requests), BATCH)}
        start = time.monotonic()
        with self.socket:
            for first, batch in batches.items():
                self.send(batch)
                wait_confirmed(first - 3 * BATCH)
            wait_confirmed(len(requests))
        return time.monotonic() - start


class Server:
    """Wraps a running System of tests/endpoints, by default with that system's own client."""

    default_count = 50_000
    has_bare_client = False
    peer_wraps_messages = False

    def __init__(self, system: Any) -> None:
        self.system = system

    def write(self, name: str, messages: list[bytes]) -> float:
        """Returns the seconds until the server had confirmed all."""
        from system import Message

        start = time.monotonic()
        self.system.put(name, [Message(message) for message in messages])
        return time.monotonic() - start

    def read(self, name: str, count: int) -> bytes | bytearray:
        """The first `count` messages, in any framing."""
        return b"".join(message.body for message in self.system.read(name)[:count])

    def count(self, name: str) -> int:
        return len(self.system.read(name))

    def clear(self, name: str) -> None:
        self.system.recreate(name)

    def destination(self, name: str) -> str:
        return str(self.system.destination(name))

    def peer_endpoints(self, _name: str) -> tuple[dict[str, Any], dict[str, Any]] | None:
        """mq-bridge's input and output."""
        return None


class Mqtt(Server):
    """Has no peer: mq-bridge keeps no session in which messages would wait for it."""

    def count(self, name: str) -> int:
        return len(self.system.came[name])


class Redis(Server):
    default_count = 1_000_000
    has_bare_client = True

    @staticmethod
    def command(*words: bytes) -> bytes:
        return b"*%d\r\n" % len(words) + b"".join(b"$%d\r\n%s\r\n" % (len(word), word) for word in words)

    def write(self, name: str, messages: list[bytes]) -> float:
        field = b"payload" if name.startswith("peer") else b"data"
        requests = [self.command(b"XADD", name.encode(), b"*", field, message) for message in messages]
        wire = Wire(self.system.port)
        return wire.pipeline(requests, lambda count: wire.wait_for(b"$", count))

    def read(self, name: str, count: int) -> bytes | bytearray:
        self.system.client.xgroup_create(name, "bare", "0")
        fetch = self.command(*f"XREADGROUP GROUP bare bare COUNT {BATCH} STREAMS {name} >".encode().split())
        wire = Wire(self.system.port)
        with wire.socket:
            wire.send(fetch)
            while wire.seen < count:
                start = len(wire.data)
                wire.wait_for(SUFFIX, min(wire.seen + BATCH, count))
                wire.send(fetch)
                ids = re.findall(rb"\$1\d\r\n\d+-\d+\r\n", wire.data[start:])
                wire.send(
                    b"*%d\r\n" % (3 + len(ids))
                    + self.command(b"XACK", name.encode(), b"bare").removeprefix(b"*3\r\n")
                    + b"".join(ids)
                )
        return wire.data

    def count(self, name: str) -> int:
        return int(self.system.client.xlen(name))

    def peer_endpoints(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        stream = {"url": f"redis://127.0.0.1:{self.system.port}", "stream": name}
        return {"redis_streams": stream | {"read_from_start": True}}, {"redis_streams": stream}


class Nats(Server):
    default_count = 500_000
    has_bare_client = True

    def connect(self) -> Wire:
        wire = Wire(self.system.port)
        wire.send(b'CONNECT {"verbose":false,"headers":true}\r\nSUB inbox 1\r\n')
        return wire

    @staticmethod
    def request(subject: str, body: str) -> bytes:
        return f"PUB $JS.API.{subject} inbox {len(body)}\r\n{body}\r\n".encode()

    def call(self, subject: str, body: str = "") -> Any:
        wire = self.connect()
        with wire.socket:
            wire.send(self.request(subject, body))
            while not (reply := re.search(rb"MSG inbox 1 \d+\r\n(.*)\r\n", wire.data)):
                wire.receive()
        return json.loads(reply.group(1))

    def write(self, name: str, messages: list[bytes]) -> float:
        requests = []
        for number, message in enumerate(messages):
            head = b"NATS/1.0\r\nNats-Msg-Id: %s\r\n\r\n" % id_of(number, message)
            requests.append(
                b"HPUB %s inbox %d %d\r\n%s%s\r\n" % (name.encode(), len(head), len(head) + len(message), head, message)
            )
        wire = self.connect()
        return wire.pipeline(requests, lambda count: wire.wait_for(b'"seq"', count))

    def read(self, name: str, count: int) -> bytes | bytearray:
        consumer = {"durable_name": "bare", "ack_policy": "all", "max_ack_pending": 8 * BATCH}
        self.call(f"CONSUMER.DURABLE.CREATE.{name}.bare", json.dumps({"stream_name": name, "config": consumer}))
        wire = self.connect()
        with wire.socket:
            wire.send(self.request(f"CONSUMER.MSG.NEXT.{name}.bare", str(count)))
            while wire.seen < count:
                wire.wait_for(SUFFIX, min(wire.seen + BATCH, count))
                wire.send(b"PUB %s 0\r\n\r\n" % re.findall(rb"(\$JS\.ACK\S+) ", wire.data[-2000:])[-1])
        return wire.data

    def count(self, name: str) -> int:
        time.sleep(0.01)  # each call connects, which costs the server time
        return int(self.call(f"STREAM.INFO.{name}")["state"]["messages"])

    def peer_endpoints(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        stream = {"url": f"nats://127.0.0.1:{self.system.port}", "subject": name, "stream": name}
        return {"nats": stream}, {"nats": stream | {"deduplicate": True}}


class Kafka(Server):
    default_count = 1_000_000
    has_bare_client = True

    def __init__(self, system: Any) -> None:
        import confluent_kafka

        super().__init__(system)
        self.library = confluent_kafka
        self.settings = {"bootstrap.servers": system.address, "log_level": 0}
        self.observer = confluent_kafka.Consumer(self.settings | {"group.id": "observer"})

    def write(self, name: str, messages: list[bytes]) -> float:
        producer = self.library.Producer(
            self.settings | {"enable.idempotence": True, "queue.buffering.max.messages": len(messages)}
        )
        producer.list_topics(name, TIMEOUT_SECONDS)
        start = time.monotonic()
        for message in messages:
            producer.produce(name, message)
        producer.flush(TIMEOUT_SECONDS)
        return time.monotonic() - start

    def read(self, name: str, count: int) -> bytes | bytearray:
        # librdkafka pauses for a second whenever its queue is full.
        queue = {"queued.min.messages": 10_000_000, "queued.max.messages.kbytes": 1 << 20, "fetch.wait.max.ms": 10}
        consumer = self.library.Consumer(
            self.settings | queue | {"group.id": f"bare-{name}", "auto.offset.reset": "earliest"}
        )
        consumer.subscribe([name])
        values: list[bytes] = []
        while len(values) < count and (records := consumer.consume(min(BATCH, count - len(values)), TIMEOUT_SECONDS)):
            values += [record.value() or b"" for record in records]
        consumer.close()
        return b"".join(values)

    def count(self, name: str) -> int:
        time.sleep(0.005)  # each call is two requests
        return int(self.observer.get_watermark_offsets(self.library.TopicPartition(name, 0), TIMEOUT_SECONDS)[1])

    def peer_endpoints(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        topic = {"url": self.system.address, "topic": name}
        producer = {"create_topic": False, "producer_options": [["acks", "all"], ["enable.idempotence", "true"]]}
        return {"kafka": topic | {"group_id": name}}, {"kafka": topic | producer}


class Amqp(Server):
    default_count = 200_000
    has_bare_client = True

    def __init__(self, system: Any) -> None:
        import pika

        super().__init__(system)
        self.spec, self.frame = pika.spec, pika.frame
        self.parameters: Any = pika.URLParameters(system.server.url)
        self.parameters.heartbeat = 0
        self.observer = pika.BlockingConnection(self.parameters).channel()

    def encode(self, method: Any, channel: int = 1) -> bytes:
        return bytes(self.frame.Method(channel, method).marshal())

    def next_method(self, wire: Wire) -> Any:
        while not (decoded := self.frame.decode_frame(bytes(wire.data)))[0]:
            wire.receive()
        del wire.data[: decoded[0]]
        assert isinstance(decoded[1], self.frame.Method)
        return decoded[1].method

    def connect(self, setup: Any) -> Wire:
        wire, connection, login = Wire(self.parameters.port), self.spec.Connection, self.parameters.credentials
        for request in (
            self.frame.ProtocolHeader().marshal(),
            self.encode(connection.StartOk({}, response=f"\0{login.username}\0{login.password}"), 0),
            self.encode(connection.TuneOk(1, 131072), 0) + self.encode(connection.Open(), 0),
            self.encode(self.spec.Channel.Open()),
            self.encode(setup),
        ):
            wire.send(request)
            self.next_method(wire)
        return wire

    def write(self, name: str, messages: list[bytes]) -> float:
        publish, requests = self.encode(self.spec.Basic.Publish(routing_key=name, mandatory=True)), []
        for number, message in enumerate(messages):
            properties = self.spec.BasicProperties(delivery_mode=2, message_id=id_of(number, message))
            requests.append(
                publish
                + self.frame.Header(1, len(message), properties).marshal()
                + self.frame.Body(1, message).marshal()
            )
        wire = self.connect(self.spec.Confirm.Select())

        def wait_confirmed(count: int) -> None:
            while wire.seen < count:
                wire.seen = max(wire.seen, self.next_method(wire).delivery_tag)

        return wire.pipeline(requests, wait_confirmed)

    def read(self, name: str, count: int) -> bytes | bytearray:
        wire = self.connect(self.spec.Basic.Qos(prefetch_count=BATCH))
        with wire.socket:
            wire.send(self.encode(self.spec.Basic.Consume(queue=name)))
            while wire.seen < count:
                wire.wait_for(SUFFIX, min(wire.seen + BATCH // 4, count))
                wire.send(self.encode(self.spec.Basic.Ack(wire.seen, multiple=True)))
        return wire.data

    def count(self, name: str) -> int:
        time.sleep(0.02)  # each call interrupts the queue's process
        return self.observer.queue_declare(name, passive=True).method.message_count or 0

    def destination(self, name: str) -> str:
        """The queue itself, as for the peer and the bare client: a topic exchange would cost the server more."""
        return str(self.system.source(name))

    def peer_endpoints(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        queue = {"url": self.system.server.url, "queue": name}
        return {"amqp": queue | {"prefetch_count": BATCH}}, {"amqp": queue | {"no_declare_queue": True}}


class Postgres(Server):
    default_count = 500_000
    has_bare_client = True
    peer_wraps_messages = True

    def __init__(self, system: Any) -> None:
        import psycopg2

        super().__init__(system)
        self.url = system.source("").rstrip("/")
        connection = psycopg2.connect(self.url)
        connection.autocommit = True
        self.cursor = connection.cursor()

    def write(self, name: str, messages: list[bytes]) -> float:
        rows = [b"%s\t%s\n" % (id_of(number, message), message) for number, message in enumerate(messages)]
        batches = [io.BytesIO(b"".join(rows[first : first + 10 * BATCH])) for first in range(0, len(rows), 10 * BATCH)]
        start = time.monotonic()
        for batch in batches:
            self.cursor.copy_expert(f"COPY {name} (message_id, payload) FROM STDIN", batch)
        seconds = time.monotonic() - start
        self.cursor.execute(f"ANALYZE {name}")
        return seconds

    def read(self, name: str, count: int) -> bytes | bytearray:
        output = io.BytesIO()
        self.cursor.copy_expert(f"COPY (SELECT id, payload FROM {name} ORDER BY id LIMIT {count}) TO STDOUT", output)
        return output.getvalue()

    def count(self, name: str) -> int:
        time.sleep(0.01)  # each call steps over the uncommitted rows
        self.cursor.execute(f"SELECT coalesce(max(id), 0) FROM {name}")
        return int(self.cursor.fetchone()[0])

    def peer_endpoints(self, name: str) -> tuple[dict[str, Any], dict[str, Any]]:
        table = {"url": self.url, "table": name}
        # It fills columns from fields only, so it stores a number and a text where we store an id and the JSON.
        insert = f"INSERT INTO {name} (message_id, payload) VALUES (${{payload:n}}, to_json(${{payload:text}}::text))"
        return {"sqlx": table | {"cursor_column": "id", "cursor_id": name}}, {"sqlx": table | {"insert_query": insert}}


SERVERS: dict[str, type[Server]] = {
    "redis": Redis,
    "nats": Nats,
    "kafka": Kafka,
    "amqp": Amqp,
    "postgres": Postgres,
    "mqtt": Mqtt,
}
