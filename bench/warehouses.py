#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Loads Parquet into a database with `sync` through its ADBC driver, and exports it again, beside pyarrow with the same
driver. docs/reference/benchmarks.md describes the method."""

import argparse
import concurrent.futures
import dataclasses
import multiprocessing
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
import urllib.parse
from typing import Any

import matrix_ends as ends
from copy_runs import Run, environment, watch
from matrix_tables import TABLES, Column, select_rows
from processes import table

sys.path += [
    str(pathlib.Path(__file__).resolve().parents[1] / "tests" / name) for name in ("support", "endpoints", "system")
]


@dataclasses.dataclass
class PeerRun:
    start: float  # seconds for loading the driver and its first connection, which each of our runs includes
    work: float


@dataclasses.dataclass
class Warehouse:
    title: str
    driver: str
    uri: str
    entrypoint: str | None = None
    has_decimals: bool = True
    python_driver: str = ""  # if a Python process needs another file

    @property
    def address(self) -> str:
        return f"adbc:{self.driver}?uri={urllib.parse.quote(self.uri)}&table=ours"

    def connect(self) -> Any:
        return ends.library("adbc_driver_manager.dbapi").connect(
            driver=self.python_driver or self.driver,
            entrypoint=self.entrypoint,
            db_kwargs={"uri": self.uri},
            autocommit=True,
        )

    def start_driver(self) -> float:
        start = time.monotonic()
        if self.python_driver:  # without its package, it does not survive a disconnect
            package = pathlib.Path(self.python_driver).parent
            sys.path.append(str(package.parent))
            ends.library(package.name)
        self.connect().close()
        return time.monotonic() - start

    def drop(self, name: str) -> None:
        with self.connect() as connection, connection.cursor() as cursor:
            cursor.execute(f"DROP TABLE {name}")

    def load_with_pyarrow(self, file: pathlib.Path) -> float:
        start = time.monotonic()
        rows = ends.library("pyarrow.parquet").read_table(file)
        for index, field in enumerate(rows.schema):
            if str(field.type).startswith("decimal") and not self.has_decimals:
                rows = rows.set_column(index, field.name, rows[index].cast("double"))
        with self.connect() as connection, connection.cursor() as cursor:
            cursor.adbc_ingest("theirs", rows)
        return time.monotonic() - start

    def export_with_pyarrow(self, file: pathlib.Path) -> float:
        start = time.monotonic()
        with self.connect() as connection, connection.cursor() as cursor:
            cursor.execute("SELECT * FROM theirs")
            ends.library("pyarrow.parquet").write_table(cursor.fetch_arrow_table(), file)
        with file.open("rb") as written:
            os.fsync(written)
        return time.monotonic() - start


def sync(binary: pathlib.Path, folder: pathlib.Path, source: object, destination: object) -> Run:
    log, start = folder / "sync.log", time.monotonic()
    with log.open("wb") as output:
        command = [str(binary), "sync", str(source), str(destination)]
        process = subprocess.Popen(command, stdout=output, stderr=output, env=environment())
    return watch(process, start, None, log, ends=True)


def checksum(file: pathlib.Path, columns: list[Column]) -> Any:
    values = ", ".join(f"{column.name}::{column.type}" for column in columns)
    return ends.duckdb_run(f"SELECT count(*), sum(hash({values})) FROM '{file}'").to_pylist()


def time_pyarrow(warehouse: Warehouse, source: pathlib.Path, target: pathlib.Path) -> list[PeerRun]:
    for name in ("pyarrow.parquet", "pyarrow.dataset", "adbc_driver_manager.dbapi"):
        ends.library(name)  # imports are not timed
    start = warehouse.start_driver()
    warehouse.drop("ours")
    seconds = [warehouse.load_with_pyarrow(source), warehouse.export_with_pyarrow(target)]
    warehouse.drop("theirs")
    return [PeerRun(start, work) for work in seconds]


def run_round(
    binary: pathlib.Path, source: pathlib.Path, columns: list[Column], warehouse: Warehouse
) -> list[tuple[Run, PeerRun]]:
    """Our run and the peer's, of the load and of the export."""
    ours, theirs = source.with_stem("ours"), source.with_stem("theirs")
    load, export = (
        sync(binary, source.parent, source, warehouse.address),
        sync(binary, source.parent, warehouse.address, ours),
    )
    if checksum(ours, columns) != checksum(source, columns):
        sys.exit(f"the rows from {warehouse.title} differ from their source")
    # ClickHouse locks its folder until the process ends.
    with concurrent.futures.ProcessPoolExecutor(1, multiprocessing.get_context("spawn")) as process:
        peer = process.submit(time_pyarrow, warehouse, source, theirs).result()
    ours.unlink()
    theirs.unlink()
    return list(zip([load, export], peer, strict=True))


def warehouses(binary: pathlib.Path, folder: pathlib.Path, columns: list[Column], server: Any) -> list[Warehouse]:
    def apache(name: str) -> str:
        return str(pathlib.Path(ends.library(f"adbc_driver_{name}").__file__).with_name(f"libadbc_driver_{name}.so"))

    duckdb = str(ends.library("parquet_support").install_duckdb(binary))
    clickhouse = ends.library("adbc_system").Clickhouse(folder / "clickhouse")
    return [
        Warehouse("PostgreSQL", apache("postgresql"), f"{ends.Postgres(folder, columns, server).uri}?sslmode=disable"),
        Warehouse("DuckDB", duckdb, str(folder / "warehouse.duckdb"), "duckdb_adbc_init"),
        Warehouse("SQLite", apache("sqlite"), str(folder / "warehouse.sqlite"), has_decimals=False),
        Warehouse(
            "ClickHouse",
            str(clickhouse.driver),
            f"chdb://{clickhouse.folder}",
            "chdb_adbc_init",
            python_driver=str(clickhouse.package / "chdb/_chdb.abi3.so"),
        ),
    ]


def figures_of(ours: Run, peer: PeerRun) -> tuple[float, ...]:
    seconds = peer.start + peer.work
    return ours.seconds, seconds, seconds / ours.seconds, peer.work / ours.seconds, ours.peak_mib


def race(folder: pathlib.Path, options: argparse.Namespace) -> None:
    binary, source, rows = options.binary.resolve(), folder / "orders.parquet", []
    columns = TABLES[options.table]
    ends.duckdb_run(f"COPY ({select_rows(columns, options.count)}) TO '{source}'")
    with ends.library("postgresql").Server(durable=True) as server:
        for warehouse in warehouses(binary, folder, columns, server):
            rounds = [run_round(binary, source, columns, warehouse) for _ in range(options.rounds)]
            titles = [f"Parquet → {warehouse.title}", f"{warehouse.title} → Parquet"]
            for title, *pairs in zip(titles, *rounds, strict=True):
                figures = [figures_of(*pair) for pair in pairs]
                *times, peak = map(statistics.median, zip(*figures, strict=True))
                rows.append([title, *(f"{each:.2f}" for each in times), peak])
    table(["route", "seconds", "pyarrow", "× pyarrow", "× pyarrow with a warm driver", "peak MiB"], rows)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("--count", type=int, default=500_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--table", choices=TABLES, default="orders")
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Warehouses\n")
    race(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        race(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
