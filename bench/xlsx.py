#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Loads a workbook into Parquet and SQLite with `sync`, beside Polars with calamine. The workbook has the table
`orders` of the matrix, with shared strings as Excel writes them. Python's start and imports are not timed."""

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
from copy_runs import Run, environment, watch
from matrix_tables import TABLES, Column, select_checksum, select_rows
from processes import table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
PACKAGES = ("fastexcel==0.22.0", "xlsxwriter==3.3.8")


def write_workbook(path: pathlib.Path, columns: list[Column], count: int) -> Any:
    """Returns the checksum of its rows. A spreadsheet has no microseconds."""
    times = ", ".join(f"date_trunc('second', {c.name}) AS {c.name}" for c in columns if c.type == "timestamp")
    rows = ends.duckdb_run(f"SELECT * REPLACE ({times}) FROM ({select_rows(columns, count)})")
    with ends.library("xlsxwriter").Workbook(path, {"strings_to_urls": False}) as book:
        codes = {"date": "yyyy-mm-dd", "timestamp": "yyyy-mm-dd hh:mm:ss"}
        formats = [book.add_format({"num_format": codes[c.type]}) if c.type in codes else None for c in columns]
        sheet = book.add_worksheet()
        sheet.write_row(0, 0, rows.column_names)
        for number, row in enumerate((row for batch in rows.to_batches(10_000) for row in batch.to_pylist()), 1):
            for column, value in enumerate(row.values()):
                sheet.write(number, column, value, formats[column])
    return checksum(rows, columns)


def checksum(rows: Any, columns: list[Column]) -> Any:
    return ends.duckdb_run(select_checksum(columns, "given"), rows).to_pylist()


def rows_in(path: pathlib.Path, columns: list[Column]) -> Any:
    if path.suffix == ".parquet":
        return ends.library("pyarrow.parquet").read_table(path)
    with ends.library("adbc_driver_sqlite.dbapi").connect(str(path)) as connection, connection.cursor() as cursor:
        cursor.execute(f"SELECT {', '.join(f'CAST({c.name} AS text) AS {c.name}' for c in columns)} FROM orders")
        return cursor.fetch_arrow_table()


def run_ours(binary: pathlib.Path, source: pathlib.Path, output: pathlib.Path) -> Run:
    log, start = output.with_suffix(".log"), time.monotonic()
    with log.open("wb") as said:
        process = subprocess.Popen([binary, "sync", source, output], stdout=said, stderr=said, env=environment())
    return watch(process, start, None, log, ends=True)


def run_polars(source: pathlib.Path, output: pathlib.Path) -> float:
    polars, sqlite, _ = map(ends.library, ("polars", "adbc_driver_sqlite.dbapi", "fastexcel"))
    start = time.monotonic()
    frame = polars.read_excel(source, engine="calamine")
    if output.suffix == ".parquet":
        frame.write_parquet(output)
    else:
        with sqlite.connect(str(output)) as connection, connection.cursor() as cursor:
            cursor.adbc_ingest("orders", frame.to_arrow())
            connection.commit()
    return time.monotonic() - start


def race(folder: pathlib.Path, options: argparse.Namespace) -> None:
    for package in PACKAGES:
        found = ends.library("pypi").folder_of(package, "--no-deps") or sys.exit(f"{package} could not be installed")
        sys.path.insert(0, str(found))
    source, results = folder / "orders.xlsx", []
    columns = TABLES[options.table]
    expected = write_workbook(source, columns, options.count)
    for title, suffix in (("Parquet", "parquet"), ("SQLite", "db")):
        rounds = []
        for number in range(options.rounds):
            output = folder / f"ours{number}.{suffix}"
            ours = run_ours(options.binary.resolve(), source, output)
            if checksum(rows_in(output, columns), columns) != expected:
                sys.exit(f"the rows in {title} differ from their source")
            peer = run_polars(source, folder / f"peer{number}.{suffix}")
            rounds.append((ours.seconds, peer, peer / ours.seconds, ours.peak_mib))
        results.append([title, *(f"{statistics.median(each):.2f}" for each in zip(*rounds, strict=True))])
    table(["xlsx to", "seconds", "Polars", "× Polars", "peak MiB"], results)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("--count", type=int, default=500_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--table", choices=TABLES, default="orders")
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Spreadsheets\n")
    race(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        race(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
