# SPDX-License-Identifier: Apache-2.0
"""A foreign system that messages come from and go to. Each has a module here, `<scheme>_system.py`, with a class that
test_conformance.py finds by itself."""

import dataclasses
import pathlib


@dataclasses.dataclass(frozen=True, order=True)
class Message:
    body: bytes
    key: bytes = b""
    headers: tuple[tuple[str, bytes], ...] = ()


class System:
    """Its real server, on a free port with a folder of its own, and a client of it that is not ours.

    What it can't do by nature is said here, and in docs/guides/flows.md; the suite tests the rest. There are no
    waivers.
    """

    scheme: str
    is_source = True
    is_destination = True
    keeps = frozenset({"key", "headers", "bytes"})  # of a message, beside text
    in_order = True
    # As a source: what our process had not taken when it was killed comes again, and nothing is stored twice.
    resumes = True
    stores_once = True  # as a destination: likewise
    fences = True  # its server refuses the late writes of a former owner
    survives = True  # its server may be killed at any time and keeps what it had confirmed
    has_server = True
    has_templates = True
    needs_journal = False  # as a destination: it is refused where RabbitMQ is the buffer

    def __init__(self, folder: pathlib.Path) -> None:
        self.folder = folder

    @staticmethod
    def missing() -> str:
        """What this machine lacks for it; empty: nothing."""
        return ""

    def start(self) -> None:
        """Starts the server, also again after kill(), with all that it had."""

    def kill(self) -> None:
        """kill -9, and waits for it."""

    def end(self) -> None:
        """Ends all that start() began, for good."""
        self.kill()

    def source(self, name: str) -> str:
        """The address from which our program reads `name`."""
        raise NotImplementedError

    def destination(self, name: str) -> str:
        raise NotImplementedError

    def create(self, name: str) -> None:
        """Makes the topic, stream, queue, table or file, where that is not the client's work."""

    def recreate(self, name: str) -> None:
        """Deletes it and makes it anew, empty, under the same name: its numbers begin again."""

    def put(self, name: str, messages: list[Message]) -> None:
        """Where it keeps nothing for who is away, it waits for our program."""
        raise NotImplementedError

    def read(self, name: str) -> list[Message]:
        """All that it holds, oldest first."""
        raise NotImplementedError

    def create_targets(self, name: str, template: str, values: list[str]) -> str:
        """Creates a target for each value, and returns the address with the template."""
        for value in values:
            self.create(f"{name}.{value}")
        return self.destination(f"{name}.{template}")

    def read_target(self, name: str, value: str) -> list[Message]:
        return self.read(f"{name}.{value}")
