# SPDX-License-Identifier: Apache-2.0
"""Redis Streams."""

import pathlib
import shutil
import subprocess

import conda_forge
from rabbitmq import Ports
from system import Message, System
from waiting import eventually

try:
    import redis
except ImportError:
    redis = None


DIES_WITH_US = ("setpriv", "--pdeathsig", "KILL")
VALKEY = conda_forge.prefix("valkey-server")
SERVER = VALKEY / "bin/valkey-server" if VALKEY else "redis-server"


def away(ask):
    """Whether it can't be asked."""
    try:
        return not ask()
    except redis.RedisError:
        return True


class Redis(System):
    scheme = "redis"

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder)
        self.ports = Ports()
        self.port = self.ports.take()
        self.process = None
        self.client = redis.Redis(port=self.port)
        self.options = {}  # more of the server's

    @staticmethod
    def missing() -> str:
        return "" if redis and shutil.which(SERVER) else "redis-server or its client is missing: tools/deps test"

    def start(self) -> None:
        options = {
            "bind": "127.0.0.1",
            "port": self.port,
            "dir": self.folder,
            "appendonly": "yes",
            "appendfsync": "always",
            "save": "",
        } | self.options
        self.launch([word for name, value in options.items() for word in (f"--{name}", str(value))])

    def start_as_sentinel(self) -> None:
        config = self.folder / "sentinel.conf"
        config.write_text(f"bind 127.0.0.1\nport {self.port}\ndir {self.folder}\n")
        self.launch([str(config), "--sentinel"])

    def launch(self, words: list[str]) -> None:
        with (self.folder / "server.log").open("ab") as log:
            self.process = subprocess.Popen([*DIES_WITH_US, SERVER, *words], stdout=log, stderr=log)
        eventually(lambda: not away(self.client.ping), "redis-server answers")

    def kill(self) -> None:
        self.process.kill()
        self.process.wait()

    def source(self, name: str) -> str:
        return f"redis://127.0.0.1:{self.port}/{name}?claim_after=5s"

    def destination(self, name: str) -> str:
        return f"redis://127.0.0.1:{self.port}/{name}"

    def recreate(self, name: str) -> None:
        self.client.delete(name)

    def put(self, name: str, messages: list[Message]) -> None:
        with self.client.pipeline(transaction=False) as pipeline:
            for message in messages:
                key = {"key": message.key} if message.key else {}
                # A stream that is made anew has the same ids again.
                pipeline.xadd(name, {"data": message.body} | key | dict(message.headers), id="1-*")
            pipeline.execute()

    def read(self, name: str) -> list[Message]:
        return [self.message(fields) for _, fields in self.client.xrange(name)]

    @staticmethod
    def message(fields: dict[bytes, bytes]) -> Message:
        headers = tuple((name.decode(), value) for name, value in fields.items() if name not in (b"data", b"key"))
        return Message(fields[b"data"], fields.get(b"key", b""), headers)
