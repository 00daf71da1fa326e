# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect copy` between a file and each system that has a real server, beside `mqb copy` of mq-bridge where that is installed: messages a second,
each on disk before its source is told."""

import importlib
import os
import pathlib
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

from processes import table

TESTS = pathlib.Path(__file__).parent.parent / "tests"
sys.path += [str(TESTS / folder) for folder in ("support", "system", "endpoints")]
SYSTEMS = {"file": "File", "nats": "Nats", "redis": "Redis", "mqtt": "Mqtt", "amqp": "Amqp", "postgres": "Postgres"}
MESSAGES = 50_000
LONGEST = 120
HOW_TO_HAVE_IT = "cargo install mq-bridge-app --version 1.3.0 --no-default-features --features amqp,http,nats,redis-streams,sqlx,mimalloc"


def lines(file: pathlib.Path) -> int:
    return file.read_bytes().count(b"\n") if file.exists() else 0


def postgres_of(system: Any) -> str:
    return str(system.source("")).rstrip("/")


# How mqb writes the addresses of `name`, as a source and as a destination, with the guarantees that it has. It has no MQTT session that waits for it, and
# fills tables by columns alone.
PEER: dict[str, tuple[Callable[[Any, str], str], Callable[[Any, str], str] | None]] = {
    "file": (lambda system, name: f"file://{system.folder}/{name}?format=raw", lambda system, name: f"file://{system.folder}/{name}?format=raw&fsync=batch"),
    "nats": (
        lambda system, name: f"nats://127.0.0.1:{system.port}?subject={name}&stream={name}",
        lambda system, name: f"nats://127.0.0.1:{system.port}?subject={name}&stream={name}&deduplicate=true",
    ),
    "redis": (
        lambda system, name: f"redis://127.0.0.1:{system.port}?stream={name}&read_from_start=true",
        lambda system, name: f"redis://127.0.0.1:{system.port}?stream={name}",
    ),
    "amqp": (
        lambda system, name: f"{system.server.url}?queue={name}&prefetch_count=1000",
        lambda system, name: f"{system.server.url}?queue={name}&no_declare_queue=true",
    ),
    "postgres": (lambda system, name: f"{postgres_of(system)}?table={name}&cursor_column=id&cursor_id={name}", None),
}


class Bridge:
    """One program that copies."""

    def __init__(self, name: str, from_address: Callable[[Any, str], str], to_address: Callable[[Any, str], str] | None, command: Callable[..., Any]) -> None:
        self.name, self.from_address, self.to_address, self.command = name, from_address, to_address, command

    def rate(self, folder: pathlib.Path, source: str, destination: str, out: pathlib.Path | None = None) -> float:
        """Messages a second from its start to its end, or until `out` has them all: a server's queue has no end."""
        from program import clean_environment  # once the program and the path to it are known

        folder.mkdir()
        log = folder / "log"
        command = self.command(folder, source, destination, out is None)
        start = time.monotonic()
        with log.open("ab") as said:
            process = subprocess.Popen(command, stdin=subprocess.DEVNULL, stdout=said, stderr=said, cwd=folder, env=clean_environment({}))
        try:
            while process.poll() is None and (out is None or lines(out) < MESSAGES):
                if time.monotonic() - start > LONGEST:
                    sys.exit(f"{self.name}: {source} to {destination} takes more than {LONGEST} s: {log.read_text()}")
                time.sleep(0.005)
            seconds = time.monotonic() - start
            if process.poll():
                sys.exit(f"{self.name}: {source} to {destination} failed: {log.read_text()}")
        finally:
            process.kill()
            process.wait()
        return MESSAGES / seconds


def bridges(build: pathlib.Path, scheme: str) -> list[Bridge]:
    def ours(folder: pathlib.Path, source: str, destination: str, _ends: bool) -> list[Any]:
        return [build / "flexiconnect", "copy", source, destination, "--data-dir", folder / "data"]

    def theirs(_folder: pathlib.Path, source: str, destination: str, ends: bool) -> list[Any]:
        return ["mqb", "copy", source, destination, *(["--drain"] if ends else [])]

    all_of_them = [Bridge("flexiconnect", lambda system, name: str(system.source(name)), lambda system, name: str(system.destination(name)), ours)]
    if scheme in PEER and shutil.which("mqb"):
        all_of_them.append(Bridge("mqb", *PEER[scheme], theirs))
    return all_of_them


def measure_one(folder: pathlib.Path, system: Any, scheme: str, build: pathlib.Path, rounds: int) -> list[list[float]]:
    """Of each bridge the rates to a file, then those from one. They take turns."""
    from system import Message

    messages = [Message(b'{"n":%d,"text":"%s"}' % (number, b"x" * 80)) for number in range(MESSAGES)]
    given = folder / "given.jsonl"
    given.write_bytes(b"".join(message.body + b"\n" for message in messages))
    both = bridges(build, scheme)
    comes: list[list[float]] = [[] for _ in both]
    goes: list[list[float]] = [[] for _ in both]
    peer_file = "?format=raw"
    for number in range(rounds):
        for at, bridge in enumerate(both):
            is_peer = bridge.name == "mqb"
            name, out = f"in{number}{bridge.name}", folder / f"out{number}{bridge.name}.jsonl"
            system.create(name)
            system.put(name, messages)
            to = f"file://{out}" + (f"{peer_file}&fsync=batch" if is_peer else "")
            comes[at].append(bridge.rate(folder / f"comes{name}", bridge.from_address(system, name), to, out))
            if bridge.to_address:
                name = f"out{number}{bridge.name}"
                system.create(name)
                source = f"file://{given}" + (peer_file if is_peer else "")
                goes[at].append(bridge.rate(folder / f"goes{name}", source, bridge.to_address(system, name)))
    return comes + goes


def cells(rates: list[list[float]]) -> list[Any]:
    """Our median, and how many times the peer's that is, pair by pair."""
    ours, theirs = rates[0], rates[1] if len(rates) > 1 else []
    return [statistics.median(ours), f"{statistics.median(a / b for a, b in zip(ours, theirs, strict=True)):.2f}" if theirs else "–"]


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    os.environ["FLEXI_BINARY"] = str(build / "flexiconnect")
    rows = []
    for scheme, name in SYSTEMS.items():
        kind = getattr(importlib.import_module(f"{scheme}_system"), name)
        if missing := kind.missing():
            print(f"{scheme} was not measured: {missing}")
            continue
        own = folder / scheme
        own.mkdir()
        system = kind(own)
        system.start()
        try:
            rates = measure_one(own, system, scheme, build, rounds)
            half = len(rates) // 2
            rows.append([scheme, *cells(rates[:half]), *cells(rates[half:])])
        finally:
            system.end()
    print("### Copies\n")
    if not shutil.which("mqb"):
        print(f"There is no mqb to compare with: {HOW_TO_HAVE_IT}\n")
    table([f"messages a second, {MESSAGES:,} of 100 bytes", "to a file", "× mqb", "from a file", "× mqb"], rows)
