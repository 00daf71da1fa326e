#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Loads a table into PostgreSQL with `sync`, and again after 1 % of its rows have changed, beside apitap.
docs/reference/benchmarks.md describes the method."""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
from typing import Any

import matrix_ends as ends
from copy_runs import Run, Runner, environment
from matrix import open_end
from matrix_peers import seconds_of
from matrix_tables import TABLES, select_checksum, select_rows
from processes import table

PEER_PACKAGE = "apitap==0.63.0"
PEER_SCRIPT = """
import sys, time, apitap
source, destination, table, mode = sys.argv[1:]
start = time.monotonic()
apitap.transfer(source, destination, "source", dest_table=table, mode=mode, cursor="version" if mode == "merge" else None)
print(time.monotonic() - start)
"""
UPDATES = {"orders": "quantity = quantity + 1, status = 'changed'", "readings": "serial = serial + 1"}
NIGHTS = ("first load", "1 % changed", "the same by cursor")


class Race:
    def __init__(self, runner: Runner, source: Any, target: ends.Postgres, options: argparse.Namespace) -> None:
        self.runner, self.source, self.target, self.options = runner, source, target, options
        self.pairs: dict[str, list[tuple[Run, float | None]]] = {night: [] for night in NIGHTS}

    def in_target(self, statement: str) -> Any:
        return self.target.server.run("postgres", statement)

    def in_source(self, statement: str) -> Any:
        return self.source.server.run("postgres" if isinstance(self.source, ends.Postgres) else "bench", statement)

    def prepare(self) -> None:
        self.in_target("ALTER SYSTEM SET full_page_writes = off")
        self.in_target("SELECT pg_reload_conf()")
        self.source.fill(ends.duckdb_run(select_rows(self.source.columns, self.options.count)))
        self.in_source("ALTER TABLE source ADD version bigint NOT NULL DEFAULT 0")
        self.in_source("UPDATE source SET version = id")
        self.in_source("CREATE INDEX by_version ON source (version)")
        is_postgres = isinstance(self.source, ends.Postgres)
        self.in_source("CLUSTER source USING source_pkey" if is_postgres else "ANALYZE TABLE source")

    def settle(self) -> None:
        self.in_target("VACUUM ANALYZE")
        self.in_target("CHECKPOINT")

    def sync(self, name: str, *flags: str) -> Run:
        self.settle()
        return self.runner.sync([self.source.address("source"), self.target.address(name), *flags])

    def peer(self, name: str, mode: str) -> float | None:
        if self.options.alone:
            return None
        self.settle()
        packages = ends.library("pypi").folder_of(PEER_PACKAGE)
        target = f"{self.target.uri}?sslmode=disable"
        source = target if self.source is self.target else self.source.server.url("bench?ssl-mode=disabled")
        command = [sys.executable, "-c", PEER_SCRIPT, source, target, name, mode]
        seconds = float(subprocess.check_output(command, env=environment(PYTHONPATH=str(packages))))
        has_key = self.in_target(f"SELECT 1 FROM pg_index WHERE indrelid = '{name}'::regclass AND indisprimary")
        return (
            seconds
            if has_key
            else seconds + seconds_of(lambda: self.in_target(f"ALTER TABLE {name} ADD PRIMARY KEY (id)"))
        )

    def change_rows(self) -> None:
        """A cursor sees no deletes, so there are none."""
        [(newest,)] = self.in_source("SELECT max(version) FROM source")
        update = UPDATES[self.options.table]
        self.in_source(f"UPDATE source SET {update}, version = {newest} + 1 + id / 100 WHERE mod(id, 100) = 0")

    def check(self, *names: str) -> None:
        checksum = select_checksum(self.source.columns, "given")
        wanted = ends.duckdb_run(checksum, next(iter(self.source.readers().values()))()).to_pylist()
        for name in names:
            if ends.duckdb_run(checksum, self.target.readers(name)["ADBC"]()).to_pylist() != wanted:
                sys.exit(f"the rows of {name} differ from their source")

    def run_round(self) -> None:
        self.in_target("DROP TABLE IF EXISTS target, followed, peer, merged, _apitap_state, flexiconnect_syncs")
        self.pairs["first load"].append((self.sync("target"), self.peer("peer", "replace")))
        self.sync("followed", "--cursor=version")
        self.peer("merged", "merge")
        self.change_rows()
        self.pairs["1 % changed"].append((self.sync("target"), self.peer("peer", "replace")))
        self.pairs["the same by cursor"].append(
            (self.sync("followed", "--cursor=version"), self.peer("merged", "merge"))
        )

    def results(self) -> list[list[Any]]:
        rows = []
        for night, pairs in self.pairs.items():
            ratios = [seconds / run.seconds for run, seconds in pairs if seconds]
            columns = zip(*((run.seconds, run.cpu_seconds, run.peak_mib) for run, _ in pairs), strict=True)
            seconds, cpu, peak = map(statistics.median, columns)
            ratio = f"{statistics.median(ratios):.2f}" if ratios else "–"
            rows.append(
                [self.source.title, f"{self.options.count:,}", night, f"{seconds:.2f}", ratio, f"{cpu:.2f}", peak]
            )
        return rows


def race(folder: pathlib.Path, options: argparse.Namespace) -> None:
    columns, rows = TABLES[options.table], []
    runner = Runner(options.binary.resolve(), folder, None)
    with contextlib.ExitStack() as stack:
        target: Any = stack.enter_context(open_end("postgres", folder, columns))
        for name in options.sources:
            source = target if name == "postgres" else stack.enter_context(open_end(name, folder, columns))
            rounds = Race(runner, source, target, options)
            rounds.prepare()
            for _ in range(options.rounds):
                rounds.run_round()
            rounds.check("target", "followed")
            rows += rounds.results()
    table(["source", "rows", "run", "seconds", "× apitap", "CPU seconds", "peak MiB"], rows)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("sources", nargs="*", default=["postgres", "mariadb"], help="postgres, mariadb or both")
    parser.add_argument("--count", type=int, default=500_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--table", choices=TABLES, default="orders")
    parser.add_argument("--alone", action="store_true", help="without apitap")
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Nightly loads\n")
    for count in (500_000, 5_000_000):
        race(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}", f"--count={count}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        race(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
