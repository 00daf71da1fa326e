#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures the pipeline beside mq-bridge and bare clients, and verifies every output. docs/reference/benchmarks.md
describes the method."""

import argparse
import importlib
import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import copy_csv
import copy_opensearch
import copy_s3
import flow_stages
import flows
from copy_data import LineCounter, size_of, verify_file, verify_messages, verify_peer, write_input
from copy_runs import MIB, PEER_PACKAGE, Row, Run, Runner
from copy_servers import SERVERS, Server
from processes import median, table

TESTS = pathlib.Path(__file__).resolve().parents[1] / "tests"
sys.path += [str(TESTS / folder) for folder in ("support", "system", "endpoints")]
MESSAGES = 1_000_000
LARGE_MESSAGES, LARGE_BYTES = 1500, 500_000
FILE_ROWS = {
    "file": "file → file",
    "two": "file → two files",
    "stdin": "stdin → file",
    "large": "file → file, 500 kB each",
}
ROWS = [*FILE_ROWS, *copy_csv.ROWS, *SERVERS, "s3", "opensearch", "backlog", "latency", "search", "stages", "growth"]
HEAD = ["copy", "messages", "per second", "ratio", "CPU µs each", "peer's", "peak MiB", "state MiB"]


def peer_file(file: pathlib.Path) -> dict[str, Any]:
    return {"file": {"path": str(file), "format": "raw", "fsync": "batch"}}


def copy_to_files(
    runner: Runner, source: str, given: pathlib.Path, files: int = 1, stdin: Any = subprocess.DEVNULL
) -> Run:
    folder, size = runner.folder / "output", size_of(given)
    folder.mkdir()
    outputs = [folder / f"{number}.jsonl" for number in range(files)]
    run = runner.ours(
        [source, *(f"file:{file}" for file in outputs)], lambda: all(size_of(file) >= size for file in outputs), stdin
    )
    for file in outputs:
        verify_file(file, given)
    run.state_mib += sum(size_of(file) for file in folder.iterdir() if file not in outputs) / MIB
    shutil.rmtree(folder)
    return run


def peer_to_file(runner: Runner, source: dict[str, Any], given: pathlib.Path, wrapped_lines: int = 0) -> Run:
    output, size = runner.folder / "peer.jsonl", size_of(given)
    lines = LineCounter(output)
    run = runner.peer(
        source, peer_file(output), lambda: lines() >= wrapped_lines if wrapped_lines else size_of(output) >= size
    )
    verify_peer(output.read_bytes(), given)
    output.unlink()
    return run


def measure_files(runner: Runner, kind: str, count: int, rounds: int) -> Row:
    row = Row(FILE_ROWS[kind], max(count * LARGE_MESSAGES // MESSAGES, 1) if kind == "large" else count)
    given = write_input(runner.folder / "in.jsonl", row.count, LARGE_BYTES if kind == "large" else 100)
    for _ in range(rounds):
        if kind == "stdin":
            with subprocess.Popen(["cat", given], stdout=subprocess.PIPE) as cat:
                row.ours.append(copy_to_files(runner, "-", given, stdin=cat.stdout))
        else:
            row.ours.append(copy_to_files(runner, f"file:{given}", given, 2 if kind == "two" else 1))
        if kind in ("two", "stdin"):
            row.file_seconds.append(copy_to_files(runner, f"file:{given}", given).seconds)
        if kind == "file" and runner.peer_folder:
            row.peer.append(peer_to_file(runner, peer_file(given), given))
    given.unlink()
    return row


def read_round(runner: Runner, server: Server, name: str, given: pathlib.Path, row: Row) -> None:
    messages, peer_name = given.read_bytes().splitlines(), f"peer_{name}"
    server.system.create(name)
    server.write(name, messages)
    row.ours.append(copy_to_files(runner, server.system.source(name), given))
    server.clear(name)
    if runner.peer_folder and (endpoints := server.peer_endpoints(peer_name)):
        server.system.create(peer_name)
        server.write(peer_name, messages)
        row.peer.append(peer_to_file(runner, endpoints[0], given, row.count if server.peer_wraps_messages else 0))
        server.clear(peer_name)


def write_round(runner: Runner, server: Server, name: str, given: pathlib.Path, row: Row) -> None:
    peer_name = f"peer_{name}"
    server.system.create(name)
    row.ours.append(runner.ours([f"file:{given}", server.destination(name)], lambda: server.count(name) >= row.count))
    verify_messages(server.read(name, server.count(name)), given)
    server.clear(name)
    if runner.peer_folder and (endpoints := server.peer_endpoints(peer_name)):
        server.system.create(peer_name)
        row.peer.append(runner.peer(peer_file(given), endpoints[1], lambda: server.count(peer_name) >= row.count))
        verify_peer(server.read(peer_name, server.count(peer_name)), given)
        server.clear(peer_name)


def bare_round(server: Server, name: str, given: pathlib.Path, reading: Row, writing: Row) -> None:
    server.system.create(name)
    writing.bare_seconds.append(server.write(name, given.read_bytes().splitlines()))
    start = time.monotonic()
    received = server.read(name, reading.count)
    reading.bare_seconds.append(time.monotonic() - start)
    verify_messages(received, given)
    server.clear(name)


def measure_server(runner: Runner, scheme: str, options: argparse.Namespace) -> list[Row]:
    kind = getattr(importlib.import_module(f"{scheme}_system"), scheme.capitalize())
    if missing := kind.missing():
        print(f"{scheme} was not measured: {missing}\n")
        return []
    count, folder = options.count or SERVERS[scheme].default_count, runner.folder / scheme
    folder.mkdir()
    given = write_input(folder / "in.jsonl", count)
    reading, writing = Row(f"{scheme} → file", count), Row(f"file → {scheme}", count)
    system = kind(folder)
    system.start()
    try:
        server = SERVERS[scheme](system)
        for number in range(options.rounds):
            if server.has_bare_client and not options.alone:
                bare_round(server, f"bare{number}", given, reading, writing)
            if options.only != "write":
                read_round(runner, server, f"in{number}", given, reading)
            if options.only != "read":
                write_round(runner, server, f"out{number}", given, writing)
    finally:
        system.end()
    shutil.rmtree(folder)
    return [row for row in (reading, writing) if row.ours]


def measure_growth(runner: Runner, count: int, rounds: int) -> None:
    rows = []
    for name in ("steps", "csv", "avro", "parquet"):
        smaller, larger = (copy_csv.ROWS[name](runner, size, rounds) for size in (count, 10 * count))
        for small, large in zip(smaller, larger, strict=True):
            pairs = zip(small.ours, large.ours, strict=True)
            figures = [[big.seconds / base.seconds, base.peak_mib, big.peak_mib] for base, big in pairs]
            rows.append([large.title, f"{large.count:,}", *median(figures)])
    table(["copy", "messages", "× the time of a tenth", "peak MiB of a tenth", "peak MiB"], rows)


def run_rows(folder: pathlib.Path, options: argparse.Namespace) -> None:
    import pypi

    binary, count = options.binary.resolve(), options.count or MESSAGES
    # The test modules read these when they are imported; "services" selects a real Kafka.
    os.environ.update(FLEXI_BINARY=str(binary), FLEXI_TEST_ON="services")
    runner = Runner(binary, folder, None if options.alone else pypi.folder_of(PEER_PACKAGE))
    if not runner.peer_folder and not options.alone:
        print(f"There is no peer: {PEER_PACKAGE} could not be installed.\n")
    rows = []
    try:
        for name in options.rows:
            if name in FILE_ROWS:
                rows.append(measure_files(runner, name, count, options.rounds))
            elif name in copy_csv.ROWS:
                rows += copy_csv.ROWS[name](runner, count, options.rounds)
            elif name == "s3":
                rows += copy_s3.measure(runner, count, options.rounds)
            elif name in SERVERS:
                rows += measure_server(runner, name, options)
            elif name == "opensearch":
                rows.append(copy_opensearch.measure(runner, count, options.rounds))
    finally:
        if rows:
            table(HEAD, [row.cells() for row in rows])
    if "growth" in options.rows:
        measure_growth(Runner(binary, folder, None), count, options.rounds)
    if "stages" in options.rows:
        flow_stages.measure(binary, folder, count // 2, options.rounds)
    if "backlog" in options.rows:
        flows.measure_backlogs(binary, folder, count, options.rounds)
    if "search" in options.rows:
        flows.measure_search(binary, folder / "search", count, options.rounds)
    if "latency" in options.rows:
        flows.measure_latency(
            [binary, *([options.baseline.resolve()] if options.baseline else [])], folder, 2 * count, options.rounds
        )


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("rows", nargs="*", default=ROWS, help=f"any of {', '.join(ROWS)}; by default all")
    parser.add_argument("--count", type=int, help="messages per copy; by default 1,000,000, or fewer for slow servers")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--only", choices=("read", "write"), help="one direction of a server's two")
    parser.add_argument("--alone", action="store_true", help="without mq-bridge and bare clients")
    parser.add_argument("--baseline", type=pathlib.Path, help="an earlier binary to compare latency with")
    options = parser.parse_args(arguments)
    if unknown := set(options.rows) - set(ROWS):
        parser.error(f"unknown rows: {', '.join(sorted(unknown))}")
    return options


def part(title: str, *rows: str) -> Callable[[pathlib.Path, pathlib.Path, int, int], None]:
    def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
        print(f"### {title}\n")
        run_rows(folder, parse([str(build / "flexiconnect"), *rows, f"--rounds={rounds}"]))

    return measure


# The routes of the matrix have their rates there. Their rows here have other data, with which tools/profile trains.
PARTS = {
    "files": part("Files and formats", *FILE_ROWS, "lines", "when", "steps", "avro", "lake", "stages"),
    "large": part("Ten times the size", "growth"),
    "stores": part("Tables, objects and indexes", "csv-indexed", "s3", "opensearch"),
    "servers": part("Servers", *SERVERS),
    "backlog": part("Backlogs", "backlog"),
    "latency": part("Latency", "latency"),
    "search": part("Search", "search"),
}


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=".") as scratch:
        run_rows(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
