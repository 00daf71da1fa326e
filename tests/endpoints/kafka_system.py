# SPDX-License-Identifier: Apache-2.0
"""Kafka: librdkafka's own imitation of one, since Debian has no server; with FLEXI_TEST_ON=services a real one, which
`make test-services` does."""

import importlib.util
import os
import subprocess

import kafka_server
import pytest
from program import BINARY, SANITIZER
from rabbitmq import Ports
from system import Message, System
from waiting import eventually

REAL = os.environ.get("FLEXI_TEST_ON") == "services"
MOCK = BINARY.parent / "kafka_mock"
ID_HEADER = "X-Flexi-Id"  # our own, on every message
ANSWER_SECONDS = 30


class Kafka(System):
    scheme = "kafka"
    survives = REAL  # the imitation forgets all
    fences = REAL  # the imitation lets a former producer commit its transaction

    def __init__(self, folder):
        super().__init__(folder)
        self.ports = Ports()
        self.port = 0 if REAL else self.ports.take()
        self.process = self.server = None

    @staticmethod
    def missing():
        if importlib.util.find_spec("confluent_kafka") is None:
            return "confluent-kafka is missing: run the tests with tools/python"
        if SANITIZER == "tsan":
            return "ThreadSanitizer crashes in threads that librdkafka starts by C11's thrd_create"
        if REAL:
            return kafka_server.why_not()
        return "" if MOCK.exists() else f"{MOCK} is not built"

    def start(self):
        if REAL:
            self.server = self.server or kafka_server.Server(self.folder)
            self.server.start()
            self.port = self.server.port
            return
        self.process = subprocess.Popen(
            [MOCK, str(self.port)], stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=subprocess.DEVNULL, text=True
        )
        assert self.process.stdout.readline() == f"{self.address}\n"

    def kill(self):
        if REAL:
            self.server.kill()
            return
        self.process.kill()
        self.process.communicate()

    @property
    def address(self):
        return f"127.0.0.1:{self.port}"

    def source(self, name):
        return f"kafka://{self.address}/{name}"

    destination = source

    def create(self, name, partitions=1, config=None):
        """The mock ignores `config`."""
        if REAL:
            self.server.create(name, partitions, config)
            return
        self.process.stdin.write(f"{name} {partitions}\n")
        self.process.stdin.flush()
        assert self.process.stdout.readline() == "0\n"

    def keep_missing(self, name):
        """The mock otherwise creates every topic that it is asked for."""
        if not REAL:
            self.create(name, partitions=0)

    def recreate(self, name):
        if REAL:
            self.server.delete(name)
        else:
            self.kill()
            self.start()
        self.create(name)

    def put(self, name, messages):
        self.produce(
            name, [{"value": each.body, "key": each.key or None, "headers": list(each.headers)} for each in messages]
        )

    def produce(self, name, records):
        """Each record is a dictionary of arguments for Producer.produce."""
        from confluent_kafka import Producer

        failures = []
        producer = Producer({"bootstrap.servers": self.address, "partitioner": "murmur2_random", "max.in.flight": 1})
        producer.list_topics(name, timeout=ANSWER_SECONDS)
        for record in records:
            producer.produce(name, **record, on_delivery=lambda error, _: error and failures.append(error))
        assert producer.flush(ANSWER_SECONDS) == 0
        assert not failures, failures[0]

    def read(self, name, partitions=1):
        return [
            Message(
                record.value(),
                record.key() or b"",
                tuple(header for header in record.headers() or () if header[0] != ID_HEADER),
            )
            for record in self.consume(name, partitions)
        ]

    def consume(self, name, partitions=1):
        """All records as the client library returns them, ordered by partition."""
        from confluent_kafka import OFFSET_BEGINNING, Consumer, KafkaError, TopicPartition

        settings = {
            "group.id": "test",
            "enable.auto.commit": False,
            "enable.partition.eof": True,
            "fetch.wait.max.ms": 10,
        }
        consumer = Consumer({"bootstrap.servers": self.address, **settings})
        consumer.assign([TopicPartition(name, partition, OFFSET_BEGINNING) for partition in range(partitions)])
        records, finished = [], set()
        while len(finished) < partitions:
            record = consumer.poll(ANSWER_SECONDS)
            assert record is not None, f"{self.address} does not answer"
            if not record.error():
                records.append(record)
            elif record.error().code() == KafkaError._PARTITION_EOF:
                finished.add(record.partition())
        consumer.close()
        return sorted(records, key=lambda record: record.partition())

    def committed(self, name, group):
        """Where the group goes on in the first partition; negative: it has not begun."""
        from confluent_kafka import Consumer, KafkaError, KafkaException, TopicPartition

        consumer = Consumer({"bootstrap.servers": self.address, "group.id": group})

        def offsets():
            try:
                return consumer.committed([TopicPartition(name, 0)], timeout=ANSWER_SECONDS)
            except KafkaException as error:
                if error.args[0].code() not in (KafkaError.NOT_COORDINATOR, KafkaError.COORDINATOR_LOAD_IN_PROGRESS):
                    raise
                return None

        offset = eventually(offsets, "the group has a coordinator")[0].offset
        consumer.close()
        return offset


@pytest.fixture(scope="module")
def kafka(tmp_path_factory):
    if missing := Kafka.missing():
        pytest.skip(missing)
    system = Kafka(tmp_path_factory.mktemp("kafka"))
    system.start()
    yield system
    system.end()
