# SPDX-License-Identifier: Apache-2.0
"""Nested JSON of 500 bytes, with and without steps, and CSV, beside the DuckDB command line."""

import os
import pathlib
import random
import subprocess
import sys
import time

from copy_data import verify_file
from copy_runs import Row, Run, Runner, watch

DUCKDB_PACKAGE = "duckdb-cli==2.0.1"
CONDITION = "$.status = 'paid' AND $.total >= 250"
FIELDS = "$.id, $.total, $.customer.name, $.customer.email, $.customer.address.city, $.customer.address.country"
STEPS = [f"where {CONDITION}", f"select {FIELDS}"]


def write_orders(folder: pathlib.Path, count: int) -> tuple[pathlib.Path, pathlib.Path]:
    """The orders, and the fields of the half that meets the condition."""
    generator, given, wanted = random.Random(count), folder / "in.jsonl", folder / "wanted.jsonl"
    with given.open("w") as orders, wanted.open("w") as results:
        for number in range(count):
            noise, total, status = (
                generator.randbytes(36).hex(),
                f"{generator.randrange(1000)}.25",
                "paid" if number % 3 else "open",
            )
            person, place = (
                f'"name":"Customer {noise[:8]}","email":"{noise[8:20]}@example.com"',
                f'"city":"City {number % 977}","country":"DE"',
            )
            orders.write(
                f'{{"id":{number},"status":"{status}","total":{total},"currency":"EUR","created":"2026-{number % 12 + 1:02}-15T10:{number % 60:02}:00Z",'
                f'"customer":{{{person},"address":{{"street":"{number % 200} Harbour Street","zip":"{number % 99991:05}",{place}}}}},'
                f'"lines":[{{"sku":"{noise[20:30]}","quantity":{number % 7},"price":19.9}},{{"sku":"{noise[30:40]}","quantity":1,"price":5.5}}],'
                f'"trace":"{noise[40:]}","gift":false,"note":"Please leave the parcel with a neighbour if nobody is at home."}}\n'
            )
            if status == "paid" and float(total) >= 250:
                results.write(f'{{"id":{number},"total":{total},{person},{place}}}\n')
    return given, wanted


def run_duckdb(folder: pathlib.Path, query: str) -> Run:
    import pypi

    package = pypi.folder_of(DUCKDB_PACKAGE) or sys.exit(f"{DUCKDB_PACKAGE} could not be installed")
    log = folder / "peer.log"
    os.sync()
    start = time.monotonic()
    with log.open("wb") as output:
        process = subprocess.Popen(
            [package / "duckdb_cli/duckdb", "-c", query], stdin=subprocess.DEVNULL, stdout=output, stderr=output
        )
    return watch(process, start, None, log, ends=True)


def write_customers(folder: pathlib.Path, count: int) -> tuple[pathlib.Path, pathlib.Path]:
    """A table of eight columns, and its rows as JSON lines. Every tenth row has a quoted cell."""
    generator, given, wanted = random.Random(count), folder / "in.csv", folder / "wanted.jsonl"
    names = ["id", "name", "email", "city", "country", "total", "day", "status"]
    with given.open("w") as rows, wanted.open("w") as objects:
        rows.write(",".join(names) + "\n")
        for number in range(count):
            noise = generator.randbytes(10).hex()
            city = "Frankfurt, Main" if number % 10 == 0 else "Berlin"
            cells = [str(number), f"Customer {noise[:8]}", f"{noise[8:]}@example.com", city, "DE"]
            cells += [f"{number % 9973}.{number % 97:02}", f"2026-{number % 12 + 1:02}-15", "paid"]
            rows.write(",".join(f'"{cell}"' if "," in cell else cell for cell in cells) + "\n")
            objects.write("{" + ",".join(f'"{name}":"{cell}"' for name, cell in zip(names, cells, strict=True)) + "}\n")
    return given, wanted


def compare(
    runner: Runner, row: Row, rounds: int, files: tuple[pathlib.Path, pathlib.Path], steps: list[str], query: str
) -> list[Row]:
    """Both programs are timed until they exit. Removes the files, which are the input and the wanted output."""
    (given, wanted), output = files, runner.folder / "out.jsonl"
    source = f"file:{given}?format=csv" if given.suffix == ".csv" else f"file:{given}"
    for _ in range(rounds):
        row.ours.append(runner.ours([source, f"file:{output}", *(f"--step={step}" for step in steps)], None))
        verify_file(output, wanted)
        for file in (output, *runner.folder.glob(".out.jsonl.*")):
            file.unlink()
        if runner.peer_folder:
            row.peer.append(run_duckdb(runner.folder, query.format(given=given, output=output)))
            verify_file(output, wanted)
            output.unlink()
    given.unlink()
    wanted.unlink(missing_ok=True)
    return [row]


def measure_steps(runner: Runner, count: int, rounds: int) -> list[Row]:
    query = f"COPY (SELECT {FIELDS} FROM '{{given}}' WHERE {CONDITION}) TO '{{output}}' (FORMAT json)".replace("$.", "")
    return compare(
        runner,
        Row("nested JSON, `where` and `select`", count, "DuckDB"),
        rounds,
        write_orders(runner.folder, count),
        STEPS,
        query,
    )


def measure_unchanged(runner: Runner, count: int, rounds: int) -> list[Row]:
    query = "COPY (FROM read_ndjson_objects('{given}')) TO '{output}' (FORMAT csv, HEADER false, QUOTE '', ESCAPE '')"
    given, selected = write_orders(runner.folder, count)
    selected.unlink()
    return compare(runner, Row("file → file, 500 bytes each", count, "DuckDB"), rounds, (given, given), [], query)


def measure_wide_csv(runner: Runner, count: int, rounds: int) -> list[Row]:
    query = "COPY (FROM read_csv('{given}', all_varchar = true)) TO '{output}' (FORMAT json)"
    row = Row("CSV of 8 columns → JSON Lines", count, "DuckDB")
    return compare(runner, row, rounds, write_customers(runner.folder, count), [], query)
