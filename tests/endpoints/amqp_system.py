# SPDX-License-Identifier: Apache-2.0
"""Any queue of a RabbitMQ, and any exchange: here each queue has one of its name in front, so that a routing key can be
seen."""

import itertools
import uuid

import pika
import rabbitmq
from system import Message, System


class Amqp(System):
    scheme = "amqp"
    stores_once = False  # RabbitMQ takes a message again whose confirmation was lost: its message_id is the same

    @staticmethod
    def missing():
        return rabbitmq.why_not() or ""

    def start(self):
        if server := getattr(self, "server", None):
            server.start()
            return
        self.server = rabbitmq.Server().begin()
        self.at = self.server.url.removesuffix("/%2F")

    def kill(self):
        self.server.kill()

    def end(self):
        self.server.__exit__()

    def source(self, name):
        return f"{self.at}?queue={name}"

    def destination(self, name):
        return f"{self.at}?exchange={name}"

    def channel(self):
        connection = pika.BlockingConnection(pika.URLParameters(self.server.url))
        channel = connection.channel()
        channel.confirm_delivery()
        return connection, channel

    def create(self, name):
        connection, channel = self.channel()
        with connection:
            channel.queue_declare(name, durable=True)
            channel.exchange_declare(name, "topic", durable=True)
            channel.queue_bind(name, name, "#")

    def create_targets(self, name, template, values):
        self.create(name)
        return f"{self.destination(name)}&key=to.{template}"

    def read_target(self, name, value):
        return [message for message in self.read(name) if message.key.decode() == f"to.{value}"]

    def recreate(self, name):
        connection, channel = self.channel()
        with connection:
            channel.queue_delete(name)
        self.create(name)

    def put(self, name, messages):
        with pika.BlockingConnection(pika.URLParameters(self.server.url)) as connection:
            channel = connection.channel()
            channel.tx_select()  # one sync for all messages
            for message in messages:
                properties = pika.BasicProperties(
                    delivery_mode=2,
                    message_id=str(uuid.uuid4()),
                    headers={key: value.decode() for key, value in message.headers},
                )
                channel.basic_publish(name, message.key.decode(), message.body, properties, mandatory=True)
            channel.tx_commit()

    def read(self, name):
        """They stay there."""
        connection, channel = self.channel()
        with connection:
            count = channel.queue_declare(name, passive=True).method.message_count
            channel.basic_qos(prefetch_count=count)  # any further message would be requeued on its own, which is slow
            got = list(itertools.islice(channel.consume(name), count)) if count else []
            channel.close()  # unlike a nack, this returns only when all messages are back in the queue
            return [
                Message(
                    body,
                    method.routing_key.encode(),
                    tuple((key, value.encode()) for key, value in (properties.headers or {}).items()),
                )
                for method, properties, body in got
            ]
