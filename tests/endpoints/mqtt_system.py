# SPDX-License-Identifier: Apache-2.0
"""MQTT, on mosquitto."""

import collections
import getpass
import pathlib
import shutil
import socket
import subprocess
import uuid

from rabbitmq import Ports
from system import Message, System
from waiting import eventually

try:
    from paho.mqtt import client as paho
    from paho.mqtt.packettypes import PacketTypes
    from paho.mqtt.properties import Properties
except ImportError:
    paho = None

CONFIGURATION = """
per_listener_settings true
user {user}
persistence true
persistence_location {folder}/
max_queued_messages {queue_limit}
log_type all
listener {port} 127.0.0.1
allow_anonymous true
"""


class Mqtt(System):
    """A topic holds nothing, so that a reader of the test's own keeps what comes; and a session is there before our
    program first comes."""

    scheme = "mqtt"
    version = "5"
    stores_once = False
    survives = False  # mosquitto writes what it holds every half hour, and when it is stopped

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder)
        self.ports = Ports()
        self.port = self.ports.take()
        self.process = None
        self.reader = None
        self.subscribed_at = {}  # the server's process, by client; is_connected() stays true for a while after a kill
        self.queue_limit = 0  # none
        self.extra = ""  # more of the server's configuration
        self.came = collections.defaultdict(list)

    @staticmethod
    def missing() -> str:
        return "" if paho and shutil.which("mosquitto") else "mosquitto or paho-mqtt is missing: tools/deps test"

    def start(self) -> None:
        file = self.folder / "mosquitto.conf"
        file.write_text(
            CONFIGURATION.format(
                port=self.port, folder=self.folder, user=getpass.getuser(), queue_limit=self.queue_limit
            )
            + self.extra
        )
        with (self.folder / "server.log").open("ab") as log:
            self.process = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", "mosquitto", "-c", file], stdout=log, stderr=log
            )
        eventually(self.answers, "mosquitto listens")
        if not self.reader:
            self.reader = self.client(
                "the-test", lambda message: self.came[message.topic].append(self.read_one(message)), "#"
            )

    def answers(self) -> bool:
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def stop(self) -> None:
        """As an administrator does: it keeps what it has."""
        self.process.terminate()
        self.process.wait()
        eventually(lambda: not self.reader.is_connected(), "the test's client has noticed")

    def end(self) -> None:
        self.reader.loop_stop()
        self.kill()

    def client(self, name: str, take: collections.abc.Callable[[paho.MQTTMessage], object], topics: str) -> paho.Client:
        """Subscribed, also after a restart of the server, with a thread of its own."""
        client = paho.Client(paho.CallbackAPIVersion.VERSION2, name, protocol=paho.MQTTv5)
        self.subscribed_at.pop(name, None)
        client.on_connect = lambda *_: client.subscribe(topics, qos=1)
        client.on_subscribe = lambda *_: self.subscribed_at.update({name: self.process})
        client.on_message = lambda _client, _data, message: take(message)
        session = Properties(PacketTypes.CONNECT)
        session.SessionExpiryInterval = 3600
        client.connect("127.0.0.1", self.port, clean_start=False, properties=session)
        client.loop_start()
        eventually(lambda: name in self.subscribed_at, "the test's client has its topics")
        return client

    def source(self, name: str) -> str:
        return f"mqtt://127.0.0.1:{self.port}/{name}?client_id={name}&version={self.version}"

    def destination(self, name: str) -> str:
        return f"mqtt://127.0.0.1:{self.port}/{name}?version={self.version}"

    def create(self, name: str) -> None:
        """A session like our program's, which it finds there."""
        client = self.client(name, lambda _: None, name)
        client.disconnect()
        client.loop_stop()
        self.came.pop(name, None)

    def recreate(self, name: str) -> None:
        pass

    def put(self, name: str, messages: list[Message]) -> None:
        eventually(
            lambda: self.subscribed_at["the-test"] is self.process and self.reader.is_connected(),
            "the test's client is connected",
        )
        sent = []
        for message in messages:
            properties = Properties(PacketTypes.PUBLISH)
            headers = [*([("key", message.key)] if message.key else []), *message.headers]
            if headers:
                properties.UserProperty = [(header, value.decode()) for header, value in headers]
            sent.append(self.reader.publish(name, message.body, qos=1, properties=properties))
        eventually(lambda: all(one.is_published() for one in sent), "mosquitto has them")

    def read(self, name: str) -> list[Message]:
        # What the server took before this comes before it.
        mark = f"mark/{uuid.uuid4()}"
        self.reader.publish(mark, qos=1)
        eventually(lambda: self.came.get(mark), "the test's client has all", interval=0.005)
        del self.came[mark]
        return list(self.came[name])

    @staticmethod
    def read_one(message: paho.MQTTMessage) -> Message:
        properties = getattr(message.properties, "UserProperty", [])
        headers = tuple((name, value.encode()) for name, value in properties if name != "key")
        return Message(message.payload, dict(properties).get("key", "").encode(), headers)


class MqttOld(Mqtt):
    """Version 3.1.1, which has no headers."""

    version = "3.1.1"
    keeps = frozenset({"bytes"})
