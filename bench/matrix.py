#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Copies a table between every pair of seven ends, beside the fastest other tool, and checks each output's rows and
types. docs/reference/benchmarks.md describes the method."""

import argparse
import contextlib
import fnmatch
import os
import pathlib
import statistics
import sys
import tempfile
from collections.abc import Iterator

import matrix_ends as ends
from copy_runs import Row, Runner
from matrix_peers import fastest_peer, seconds_of
from matrix_tables import TABLES, Column, family_of, select_checksum, select_rows
from processes import table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))
FILES = {
    "csv": ends.Csv,
    "jsonl": ends.JsonLines,
    "parquet": ends.Parquet,
    "sqlite": ends.Sqlite,
    "duckdb": ends.Duckdb,
}
NAMES = [*FILES, "postgres", "mariadb"]
ROUTES = [f"{source}-{target}" for source in NAMES for target in NAMES if source != target or source == "postgres"]
ROUTES += ["sparse-postgres"]  # which is no plain route
HEAD = ["route", "rows", "per second", "ratio", "CPU µs each", "peak MiB"]


@contextlib.contextmanager
def open_end(name: str, folder: pathlib.Path, columns: list[Column]) -> Iterator[ends.End]:
    if name == "postgres":
        with ends.library("postgresql").Server(durable=True) as server:
            yield ends.Postgres(folder, columns, server)
    elif name == "mariadb":
        with ends.library("mysql_server").Server("--local-infile=1", "--innodb-log-file-size=512M") as server:
            yield ends.Mariadb(folder, columns, server)
    else:
        yield (FILES | {"sparse": ends.SparseJsonLines})[name](folder, columns)


def check_target(target: ends.End, checksum: object) -> None:
    read = next(iter(target.readers("target").values()))
    if ends.duckdb_run(select_checksum(target.columns, "given"), read()).to_pylist() != checksum:
        sys.exit(f"the rows in {target.title} differ from their source")
    types = target.target_types()
    for column in target.columns if types else []:
        declared = types[column.name]
        # MariaDB's booleans are integers.
        if family_of(declared) not in (column.family, "integer" if column.family == "boolean" else ""):
            sys.exit(f"the column {column.name} is {declared} in {target.title}")


def measure_route(
    runner: Runner, source: ends.End, target: ends.End, checksum: object, options: argparse.Namespace
) -> Row:
    row = Row(f"{source.title} → {target.title}", options.count)
    command = [source.address("source"), target.address("target")]
    flags = ["--drain"] * source.is_database + ["--create"] * target.is_database
    target.needs_key = options.sync and isinstance(source, ends.Loaded)
    if not options.alone:
        row.bare_name, peer = fastest_peer(source, target)
    for _ in range(options.rounds):
        if not options.alone:
            row.bare_seconds.append(seconds_of(peer, target))
        target.drop_target()
        row.ours.append(runner.sync(command) if options.sync else runner.ours(command + flags, None))
    check_target(target, checksum)
    target.drop_target()
    return row


def print_results(rows: list[Row], with_peers: bool) -> None:
    table(HEAD, [[*cells[:5], cells[6]] for cells in (row.cells() for row in rows)])
    if not with_peers:
        return
    ratios = {
        row.title: statistics.median(peer / run.seconds for peer, run in zip(row.bare_seconds, row.ours, strict=True))
        for row in rows
        if not row.title.startswith(ends.SparseJsonLines.title)
    }
    if not ratios:
        return
    worst = min(ratios, key=ratios.__getitem__)
    mean = statistics.geometric_mean(ratios.values())
    print(
        f"The geometric mean of the plain routes is {mean:.2f}, and the worst route is {worst} with {ratios[worst]:.2f}.\n"
    )


def run_routes(folder: pathlib.Path, options: argparse.Namespace) -> None:
    binary, columns = options.binary.resolve(), TABLES[options.table]
    ends.library("parquet_support").install_duckdb(binary)
    routes = [route.split("-") for route in ROUTES if any(fnmatch.fnmatch(route, one) for one in options.routes)]
    given = ends.duckdb_run(select_rows(columns, options.count))
    checksum = ends.duckdb_run(select_checksum(columns, "given"), given).to_pylist()
    runner, rows = Runner(binary, folder, None), []
    with contextlib.ExitStack() as stack:
        used = dict.fromkeys(name for route in routes for name in route)
        opened = {name: stack.enter_context(open_end(name, folder, columns)) for name in used}
        for name in dict.fromkeys(source for source, _ in routes):
            opened[name].fill(given)
        try:
            for source, target in routes:
                rows.append(measure_route(runner, opened[source], opened[target], checksum, options))
        finally:
            if rows:
                print_results(rows, not options.alone)


def parse(arguments: list[str]) -> argparse.Namespace:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("binary", type=pathlib.Path)
    parser.add_argument(
        "routes", nargs="*", default=["*"], help=f"such as csv-postgres or '*-duckdb', of {', '.join(NAMES)}"
    )
    parser.add_argument("--count", type=int, default=500_000, help="rows (default: %(default)s)")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--table", choices=TABLES, default="orders")
    parser.add_argument("--alone", action="store_true", help="without the peers")
    parser.add_argument("--sync", action="store_true", help="with `sync` instead of `copy`")
    options = parser.parse_args(arguments)
    if unknown := [pattern for pattern in options.routes if not fnmatch.filter(ROUTES, pattern)]:
        parser.error(f"unknown routes: {', '.join(unknown)}")
    return options


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### The same tables through `copy`\n")
    run_routes(folder, parse([str(build / "flexiconnect"), f"--rounds={rounds}"]))


def measure_sync(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### `sync` between files and databases\n")
    run_routes(folder, parse([str(build / "flexiconnect"), "--sync", f"--rounds={rounds}"]))


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        run_routes(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
