#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""Loads a table into PostgreSQL with `sync`, and again after 1 % of its rows have changed, beside `copy --create` and
dlt. docs/reference/benchmarks.md describes the method."""

import argparse
import contextlib
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import matrix_ends as ends
from copy_runs import MIB, Run, Runner, environment, watch
from matrix_tables import TABLES, select_rows
from processes import table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
DLT_PACKAGE = "dlt[postgres,sql-database,parquet]==1.31.0"
# Only `replace` sees deleted rows, and it is dlt's fastest way.
DLT_SCRIPT = """
import sys, time, dlt, pyarrow, sqlalchemy
from dlt.sources.sql_database import sql_table
start = time.monotonic()
source = sql_table(sys.argv[1].replace("postgresql:", "postgresql+psycopg2:"), "source", backend="pyarrow")
pipeline = dlt.pipeline("bench", pipelines_dir="dlt", destination=dlt.destinations.postgres(sys.argv[1]), dataset_name="dlt")
pipeline.run(source, write_disposition="replace", loader_file_format="csv")
print(time.monotonic() - start)
"""
UPDATES = {"orders": "quantity = quantity + 1, status = 'changed'", "readings": "serial = serial + 1"}
CHANGES = """
UPDATE source SET {update} WHERE mod(id, 1000) BETWEEN 1 AND 8;
UPDATE source SET id = id + 1000000000 WHERE mod(id, 1000) = 0"""
CHECKSUM = "SELECT count(*), sum(hashtext(t::text)) FROM {} t"


class Race:
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, end: ends.Postgres, with_peer: bool) -> None:
        self.binary, self.folder, self.end, self.with_peer = binary, folder, end, with_peer
        self.runs: dict[str, list[tuple[Run, float]]] = {}

    def sql(self, statement: str) -> Any:
        return self.end.server.run("postgres", statement)

    def measure(self, title: str, run: Callable[[], Run]) -> None:
        self.sql("VACUUM ANALYZE")
        self.sql("CHECKPOINT")
        [(before,)] = self.sql("SELECT pg_current_wal_lsn()")
        result = run()
        [(wal,)] = self.sql(f"SELECT pg_current_wal_lsn() - '{before}'")
        self.runs.setdefault(title, []).append((result, float(wal) / MIB))

    def sync(self) -> Run:
        log, start = self.folder / "sync.log", time.monotonic()
        with log.open("wb") as output:
            command = [str(self.binary), "sync", self.end.address("source"), self.end.address("target")]
            process = subprocess.Popen(command, stdout=output, stderr=output, env=environment())
        return watch(process, start, None, log, ends=True)

    def copy(self) -> Run:
        command = [self.end.address("source"), self.end.address("target"), "--create", "--drain"]
        return Runner(self.binary, self.folder, None).ours(command, None)

    def dlt(self) -> Run:
        packages = ends.library("pypi").folder_of(DLT_PACKAGE, "numpy")
        settings = environment(
            PYTHONPATH=str(packages), RUNTIME__DLTHUB_TELEMETRY="false", DLT_DATA_DIR=str(self.folder)
        )
        command = [sys.executable, "-c", DLT_SCRIPT, f"{self.end.uri}?sslmode=disable"]
        return Run(float(subprocess.check_output(command, cwd=self.folder, env=settings)), 0, 0)

    def run_round(self, update: str) -> None:
        self.measure("`copy --create`", self.copy)
        self.sql("DROP TABLE target")
        self.measure("`sync`, first run", self.sync)
        self.sql(CHANGES.format(update=update))
        self.measure("`sync`, 1 % changed", self.sync)
        if self.sql(CHECKSUM.format("target")) != self.sql(CHECKSUM.format("source")):
            sys.exit("the synced rows differ from their source")
        self.sql("DROP TABLE target")
        if self.with_peer:
            self.measure("dlt", self.dlt)

    def print_results(self) -> None:
        def ratio(title: str, other: str) -> str:
            pairs = list(zip(self.runs[title], self.runs.get(other, []), strict=False))
            return f"{statistics.median(b[0].seconds / a[0].seconds for a, b in pairs):.2f}" if pairs else "–"

        rows = []
        for title, runs in self.runs.items():
            columns = zip(*((run.seconds, wal, run.peak_mib) for run, wal in runs), strict=True)
            seconds, wal, peak = map(statistics.median, columns)
            rows.append(
                [title, f"{seconds:.2f}", ratio(title, "`copy --create`"), ratio(title, "dlt"), wal, peak or "–"]
            )
        table(["run", "seconds", "× `copy`", "× dlt", "WAL MiB", "peak MiB"], rows)


def race(folder: pathlib.Path, options: argparse.Namespace) -> None:
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(ends.library("postgresql").Server(durable=True))
        server.run("postgres", "ALTER SYSTEM SET full_page_writes = off")
        server.run("postgres", "SELECT pg_reload_conf()")
        end = ends.Postgres(folder, TABLES[options.table], server)
        end.fill(ends.duckdb_run(select_rows(end.columns, options.count)))
        rounds = Race(options.binary.resolve(), folder, end, not options.alone)
        for _ in range(options.rounds):
            rounds.run_round(UPDATES[options.table])
        rounds.print_results()


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("--count", type=int, default=1_000_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--table", choices=TABLES, default="orders")
    parser.add_argument("--alone", action="store_true", help="without dlt")
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Nightly loads\n")
    race(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        race(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
