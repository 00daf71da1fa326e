# SPDX-License-Identifier: Apache-2.0
"""NATS: subjects of JetStream's streams, and those of core NATS."""

import asyncio
import json
import pathlib
import shutil
import subprocess
import sys
import threading
import urllib.request
from collections.abc import Awaitable, Callable
from typing import Any

import pypi
from system import Message, System
from waiting import eventually

CLIENT = "nats-py==2.17.0"
KEY = "X-Flexi-Key"  # NATS has no place for a key


def to_headers(message: Message) -> dict[str, str]:
    headers = {name: value.decode() for name, value in message.headers}
    return headers | ({KEY: message.key.decode()} if message.key else {})


def from_nats(message: Any) -> Message:
    headers = {name: value for name, value in (message.headers or {}).items() if not name.startswith("Nats-")}
    key = headers.pop(KEY, "")
    return Message(message.data, key.encode(), tuple(sorted((name, value.encode()) for name, value in headers.items())))


class Nats(System):
    scheme = "nats"

    def __init__(self, folder: pathlib.Path, *arguments: str | pathlib.Path) -> None:
        super().__init__(folder)
        self.arguments = arguments
        self.port = -1  # the first start picks a free one
        self.server: subprocess.Popen[bytes] | None = None

    @staticmethod
    def missing() -> str:
        if not shutil.which("nats-server"):
            return "nats-server is missing: tools/deps test"
        client = pypi.folder_of(CLIENT, "--no-deps")
        if client and str(client) not in sys.path:
            sys.path.append(str(client))
        return "" if client else f"{CLIENT} can't be had from PyPI"

    def start(self) -> None:
        command = ["nats-server", "-a", "127.0.0.1", "-p", str(self.port), "-js", "-sd", str(self.folder / "server")]
        command += ["-m", "-1", "--ports_file_dir", str(self.folder), *map(str, self.arguments)]
        with (self.folder / "server.log").open("ab") as log:
            self.server = subprocess.Popen(command, stdout=log, stderr=log)
        ports = self.folder / f"nats-server_{self.server.pid}.ports"
        eventually(lambda: ports.exists() and ports.read_text(), "the server listens")
        listens = json.loads(ports.read_text())
        self.port = int(listens["nats"][0].rsplit(":", 1)[1])
        self.monitor = listens["monitoring"][0]

    def kill(self) -> None:
        if self.server:
            self.server.kill()
            self.server.wait()

    def source(self, name: str) -> str:
        return f"nats://127.0.0.1:{self.port}/{name}"

    destination = source

    def ask(self, question: Callable[[Any, Any], Awaitable[Any]]) -> Any:
        """What `question(connection, jetstream)` answers, over a connection of its own."""
        import nats

        async def run() -> Any:
            connection = await nats.connect(f"nats://127.0.0.1:{self.port}", name="hears", allow_reconnect=False)
            try:
                return await question(connection, connection.jetstream())
            finally:
                await connection.close()

        return asyncio.run(run())

    def create(self, name: str) -> None:
        self.ask(lambda _, jetstream: jetstream.add_stream(name=name, subjects=[name]))

    def create_targets(self, name: str, template: str, values: list[str]) -> str:
        """The duplicate window is too short to hide a fault in recovery."""
        self.ask(
            lambda _, jetstream: jetstream.add_stream(
                name=name, subjects=[f"{name}.{value}" for value in values], duplicate_window=0.1
            )
        )
        return self.destination(f"{name}.{template}")

    def read_target(self, name: str, value: str) -> list[Message]:
        async def collect(_: Any, jetstream: Any) -> list[Message]:
            subject = f"{name}.{value}"
            count = ((await jetstream.stream_info(name, subjects_filter=subject)).state.subjects or {}).get(subject, 0)
            subscription = await jetstream.subscribe(subject, ordered_consumer=True)
            return [from_nats(await subscription.next_msg(timeout=10)) for _ in range(count)]

        return self.ask(collect)

    def recreate(self, name: str) -> None:
        self.ask(lambda _, jetstream: jetstream.delete_stream(name))
        self.create(name)

    def put(self, name: str, messages: list[Message]) -> None:
        async def publish(_: Any, jetstream: Any) -> None:
            for message in messages:
                await jetstream.publish_async(name, message.body, headers=to_headers(message) or None)
            await jetstream.publish_async_completed()

        self.ask(publish)

    def read(self, name: str) -> list[Message]:
        async def collect(_: Any, jetstream: Any) -> list[Message]:
            found: list[Message] = []
            wanted = (await jetstream.stream_info(name)).state.messages
            if wanted:
                subscription = await jetstream.subscribe(name, ordered_consumer=True)
                while len(found) < wanted:
                    found.append(from_nats(await subscription.next_msg(timeout=10)))
            return found

        return self.ask(collect)


class NatsCore(Nats):
    """Subjects that no stream has: who listens hears them."""

    resumes = False
    stores_once = False
    survives = False
    create_targets = System.create_targets
    read_target = System.read_target

    def __init__(self, folder: pathlib.Path) -> None:
        super().__init__(folder)
        self.heard: dict[str, list[Message]] = {}
        self.over = threading.Event()

    def kill(self) -> None:
        self.over.set()
        super().kill()

    def create(self, name: str) -> None:
        """Listens from now on."""
        self.heard[name] = []
        self.over.clear()
        threading.Thread(target=self.ask, args=[lambda connection, _: self.hear(connection, name)], daemon=True).start()
        eventually(lambda: self.listens("hears", name), "the subject is heard")

    async def hear(self, connection: Any, name: str) -> None:
        async def keep(message: Any) -> None:
            self.heard[name].append(from_nats(message))

        await connection.subscribe(name, cb=keep)
        while not self.over.is_set():
            await asyncio.sleep(0.05)

    def listens(self, who: str, name: str) -> bool:
        with urllib.request.urlopen(f"{self.monitor}/connz?subs=1") as answer:
            connections = json.load(answer)["connections"]
        return any(each.get("name") == who and name in each.get("subscriptions_list", []) for each in connections)

    def put(self, name: str, messages: list[Message]) -> None:
        if not messages:
            return
        eventually(lambda: self.listens("flexiconnect", name), "our program listens")

        async def publish(connection: Any, _: Any) -> None:
            for message in messages:
                await connection.publish(name, message.body, headers=to_headers(message) or None)
            await connection.flush()

        self.ask(publish)

    def read(self, name: str) -> list[Message]:
        return list(self.heard[name])
