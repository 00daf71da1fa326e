# SPDX-License-Identifier: Apache-2.0
"""JSON Lines → Parquet. The bare client is the same DuckDB library with its defaults, on all cores, without the time to
load it."""

import ctypes
import os
import pathlib
import random
import sys
import time

from copy_runs import Row, Runner


def write_orders(file: pathlib.Path, count: int) -> pathlib.Path:
    """About 200 bytes each, with a decimal, a timestamp, an object and an array."""
    generator = random.Random(count)
    with file.open("w") as output:
        for n in range(count):
            output.write(
                f'{{"id":{n},"created":"2026-{n % 12 + 1:02}-{n % 28 + 1:02}T{n % 24:02}:{n % 59:02}:{n % 53:02}","total":{n % 9973}.{n % 97:02},'
                f'"paid":{"true" if n % 3 else "false"},"customer":{{"id":{n % 50021},"city":"city {n % 211}"}},"tags":["web","tag {n % 7}"],'
                f'"note":"{generator.randbytes(24).hex()}"}}\n'
            )
    return file


def duckdb_seconds(library: pathlib.Path, given: pathlib.Path, output: pathlib.Path) -> float:
    duckdb, database, connection = ctypes.CDLL(str(library)), ctypes.c_void_p(), ctypes.c_void_p()
    sql = f"SET autoinstall_known_extensions = false; COPY (FROM read_json('{given}')) TO '{output}' (FORMAT parquet)"
    os.sync()
    start = time.monotonic()
    if duckdb.duckdb_open(None, ctypes.byref(database)) or duckdb.duckdb_connect(database, ctypes.byref(connection)):
        sys.exit("DuckDB did not start")
    if duckdb.duckdb_query(connection, sql.encode(), None):
        sys.exit(f"DuckDB failed: {sql}")
    with output.open("rb") as written:
        os.fsync(written)
    seconds = time.monotonic() - start
    duckdb.duckdb_disconnect(ctypes.byref(connection))
    duckdb.duckdb_close(ctypes.byref(database))
    return seconds


def measure_parquet(runner: Runner, count: int, rounds: int) -> list[Row]:
    import parquet_support

    library, pyarrow = parquet_support.install_duckdb(runner.binary), parquet_support.load_pyarrow()
    row, given = Row("JSON Lines → Parquet", count, bare_name="DuckDB"), write_orders(runner.folder / "in.jsonl", count)
    ours, theirs = runner.folder / "out.parquet", runner.folder / "bare.parquet"
    for _ in range(rounds):
        row.ours.append(runner.ours([f"file:{given}", f"file:{ours}"], None))
        row.bare_seconds.append(duckdb_seconds(library, given, theirs))
        for name in pyarrow.parquet.read_schema(theirs).names:
            written, wanted = (pyarrow.parquet.ParquetFile(file).read([name])[name] for file in (ours, theirs))
            if not written.equals(wanted.cast(written.type)):  # DuckDB takes the decimals for doubles
                sys.exit(f"the column {name} of {ours} differs from DuckDB's")
        for file in (ours, theirs, *runner.folder.glob(".out.parquet.*")):
            file.unlink()
    given.unlink()
    return [row]
