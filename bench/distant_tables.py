#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Syncs many small tables between two distant PostgreSQL databases, beside `pg_dump | psql`.
docs/reference/benchmarks.md describes the method."""

import argparse
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from typing import Any

import matrix_ends as ends
from copy_runs import Runner
from processes import table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
TABLE = """
CREATE TABLE t{0} (id int PRIMARY KEY, name varchar(40), total numeric(10,2), at timestamptz);
INSERT INTO t{0} SELECT n, md5(n::text), n / 7.0, now() FROM generate_series(1, 100) n"""


def dump_and_restore(source: str, target: str) -> float:
    start = time.monotonic()
    with subprocess.Popen(["pg_dump", "--no-owner", source], stdout=subprocess.PIPE) as dump:
        subprocess.run(["psql", "-q", "-v", "ON_ERROR_STOP=1", "-o", os.devnull, target], stdin=dump.stdout, check=True)
    return time.monotonic() - start


def race(folder: pathlib.Path, options: argparse.Namespace) -> None:
    postgresql, runner = ends.library("postgresql"), Runner(options.binary.resolve(), folder, None)
    runs: dict[str, list[tuple[float, ...]]] = {"first load": [], "nothing changed": []}
    with postgresql.Server(durable=True) as server:
        url = f"postgresql://postgres:{postgresql.PASSWORD}@127.0.0.1:{server.port}/"
        for number in range(options.tables):
            server.run("postgres", TABLE.format(number))
        with ends.library("distant_server").DistantServer(url, options.milliseconds / 1000) as proxy:
            source = proxy.route(url + "postgres")
            for number in range(options.rounds):
                for name in ("ours", "peer"):
                    server.run("postgres", f"CREATE DATABASE {name}{number}")
                peer = dump_and_restore(source, proxy.route(f"{url}peer{number}"))
                for results in runs.values():
                    before = proxy.round_trips
                    seconds = runner.sync([source, proxy.route(f"{url}ours{number}")]).seconds
                    results.append((seconds, peer / seconds, (proxy.round_trips - before) / options.tables))
    rows: list[list[Any]] = []
    for title, results in runs.items():
        seconds, ratio, round_trips = (statistics.median(figures) for figures in zip(*results, strict=True))
        rows.append([title, f"{seconds:.1f}", f"{ratio:.2f}", f"{round_trips:.1f}"])
    table(["run", "seconds", "× `pg_dump` and `psql`", "round trips for each table"], rows)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("--tables", type=int, default=300)
    parser.add_argument("--milliseconds", type=float, default=20, help="of a round trip (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Many distant tables\n")
    race(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        race(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
