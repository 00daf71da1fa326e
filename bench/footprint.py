#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Passes a table from end to end with `sync`, and reports each run's peak memory and temporary disk.
docs/reference/benchmarks.md describes the method."""

import argparse
import contextlib
import itertools
import os
import pathlib
import sys
import tempfile
from typing import Any

import matrix_ends as ends
from copy_runs import MIB, Runner
from matrix import NAMES, open_end
from matrix_tables import TABLES, Column, select_checksum, select_rows
from processes import median, table

LARGE_VALUES = [Column("id", "bigint", "n + 1"), Column("body", "text", "'x' || repeat(md5(n::text), 31250)")]
CHAIN = ["postgres", "parquet", "duckdb", "mariadb", "sqlite"]


def pass_table(folder: pathlib.Path, options: argparse.Namespace) -> list[list[Any]]:
    columns = LARGE_VALUES if options.large_values else TABLES["orders"]
    runner, csv, rows = Runner(options.binary.resolve(), folder, None), ends.Csv(folder, columns), []
    ends.library("parquet_support").install_duckdb(runner.binary)
    ends.duckdb_run(f"COPY ({select_rows(columns, options.count)}) TO '{csv.path('source')}'")
    text_mib = csv.path("source").stat().st_size / MIB
    with contextlib.ExitStack() as stack:
        chain = [csv, *(stack.enter_context(open_end(name, folder, columns)) for name in options.ends), csv]
        for source, target in itertools.pairwise(chain):
            addresses = [source.address("source" if source is csv else "target"), target.address("target")]
            for night in ["", ", again"] if target.is_database and options.again else [""]:
                run = runner.sync(addresses + ["--key=id"] * target.is_database, watches_disk=True)
                title = f"{source.title} → {target.title}{night}"
                output_mib = target.path("target").stat().st_size / MIB if isinstance(target, ends.Format) else 0
                rows.append([title, f"{options.count:,}", run.peak_mib, (run.temporary_mib - output_mib) / text_mib])
    given, written = (
        ends.duckdb_run(select_checksum(columns, f"read_csv('{csv.path(name)}', all_varchar = true)"))
        for name in ("source", "target")
    )
    if given != written:
        sys.exit("the rows differ from their source")
    return rows


def report(parent: pathlib.Path, options: argparse.Namespace) -> None:
    rounds = []
    for _ in range(options.rounds):
        with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=parent) as scratch:
            rounds.append(pass_table(pathlib.Path(scratch).resolve(), options))
    rows = [[*runs[0][:2], *median([run[2:] for run in runs])] for runs in zip(*rounds, strict=True)]
    if options.large_values:  # they repeat themselves, so the spool is tiny
        table(["sync, values of 1 MB", "rows", "peak MiB"], [row[:-1] for row in rows])
    else:
        table(["sync", "rows", "peak MiB", "temporary disk / CSV"], rows)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument("ends", nargs="*", default=CHAIN, help=f"between two CSV files, of {', '.join(NAMES[1:])}")
    parser.add_argument("--count", type=int, default=10_000_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--large-values", action="store_true", help="a text of 1 MB in each row; lower --count")
    parser.add_argument("--again", action="store_true", help="repeat each run into a database")
    return parser.parse_args(arguments)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Memory and temporary disk of `sync`\n")
    for flags in (["--again"], ["--again", "--large-values", "--count=600"]):
        report(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}", *flags]))


if __name__ == "__main__":
    report(pathlib.Path(os.curdir), parse(sys.argv[1:]))
