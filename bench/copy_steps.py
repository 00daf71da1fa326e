# SPDX-License-Identifier: Apache-2.0
"""Steps on nested JSON of 500 bytes, beside the DuckDB command line."""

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


def write_orders(folder: pathlib.Path, count: int) -> tuple[pathlib.Path, pathlib.Path]:
    """The orders, and the fields of the half that meets the condition."""
    generator, given, wanted = random.Random(count), folder / "in.jsonl", folder / "wanted.jsonl"
    with given.open("w") as orders, wanted.open("w") as results:
        for number in range(count):
            noise, total, status = generator.randbytes(36).hex(), f"{generator.randrange(1000)}.25", "paid" if number % 3 else "open"
            person, place = f'"name":"Customer {noise[:8]}","email":"{noise[8:20]}@example.com"', f'"city":"City {number % 977}","country":"DE"'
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
        process = subprocess.Popen([package / "duckdb_cli/duckdb", "-c", query], stdin=subprocess.DEVNULL, stdout=output, stderr=output)
    return watch(process, start, None, log, ends=True)


def measure_steps(runner: Runner, count: int, rounds: int) -> list[Row]:
    """Both programs are timed until they exit."""
    row, (given, wanted), output = Row("nested JSON, `where` and `select`", count), write_orders(runner.folder, count), runner.folder / "out.jsonl"
    for _ in range(rounds):
        row.ours.append(runner.ours([f"file:{given}", f"file:{output}", "--step", f"where {CONDITION}", "--step", f"select {FIELDS}"], None))
        verify_file(output, wanted)
        for file in (output, *runner.folder.glob(".out.jsonl.*")):
            file.unlink()
        if runner.peer_folder:
            row.peer.append(run_duckdb(runner.folder, f"COPY (SELECT {FIELDS} FROM '{given}' WHERE {CONDITION}) TO '{output}' (FORMAT json)".replace("$.", "")))
            verify_file(output, wanted)
            output.unlink()
    given.unlink()
    wanted.unlink()
    return [row]
