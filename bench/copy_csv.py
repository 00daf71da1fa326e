# SPDX-License-Identifier: Apache-2.0
"""Copies from CSV, and with a filter."""

import pathlib
import random
import subprocess
import sys
import time
import uuid
from collections.abc import Callable

from copy_data import size_of, verify_file, write_input
from copy_lake import measure_lake
from copy_parquet import measure_parquet
from copy_runs import Row, Run, Runner
from copy_steps import measure_steps, measure_unchanged, measure_wide_csv

COLUMNS = "id bigint PRIMARY KEY, name text, city text, total numeric(10,2), day date"
INDEXED_COLUMNS = "id bigint PRIMARY KEY, customer uuid, total numeric(12,2), created timestamptz, note text"


def write_table(folder: pathlib.Path, count: int) -> tuple[pathlib.Path, pathlib.Path]:
    """A table, and its rows as JSON lines. Every tenth row has a quoted cell."""
    generator, table, lines = random.Random(count), folder / "in.csv", folder / "wanted.jsonl"
    with table.open("w") as rows, lines.open("w") as objects:
        rows.write("id,name,city,total,day\n")
        for number in range(count):
            name, total, day = (
                generator.randbytes(12).hex(),
                f"{number % 9973}.{number % 97:02}",
                f"2026-{number % 12 + 1:02}-{number % 28 + 1:02}",
            )
            city = "Frankfurt, Main" if number % 10 == 0 else "Berlin"
            cell = f'"{city}"' if "," in city else city
            rows.write(f"{number},{name},{cell},{total},{day}\n")
            objects.write(f'{{"id":"{number}","name":"{name}","city":"{city}","total":"{total}","day":"{day}"}}\n')
    return table, lines


def write_indexed_table(folder: pathlib.Path, count: int) -> pathlib.Path:
    generator, table = random.Random(count), folder / "in.csv"
    customers = [str(uuid.UUID(bytes=generator.randbytes(16))) for _ in range(50_000)]
    with table.open("w") as rows:
        rows.write("id,customer,total,created,note\n")
        for n in range(count):
            created = f"2026-{n % 12 + 1:02}-{n % 28 + 1:02} {n % 24:02}:{n % 59:02}:{n % 53:02}+00"
            rows.write(f"{n},{generator.choice(customers)},{n % 9973}.{n % 97:02},{created},order {n}\n")
    return table


def copy_to_file(runner: Runner, source: str, wanted: pathlib.Path, *flags: str) -> Run:
    output, size = runner.folder / "out.jsonl", size_of(wanted)
    run = runner.ours([source, f"file:{output}", *flags], lambda: size_of(output) >= size)
    verify_file(output, wanted)
    for file in (output, *runner.folder.glob(".out.jsonl.*")):
        file.unlink()
    return run


def measure_lines(runner: Runner, count: int, rounds: int) -> list[Row]:
    row, (table, wanted), output = (
        Row("CSV → JSON Lines", count),
        write_table(runner.folder, count),
        runner.folder / "peer.jsonl",
    )
    for _ in range(rounds):
        row.ours.append(copy_to_file(runner, f"file:{table}?format=csv", wanted))
        if runner.peer_folder:
            source, destination = (
                {"file": {"path": str(table), "format": "csv"}},
                {"file": {"path": str(output), "format": "raw", "fsync": "batch"}},
            )
            row.peer.append(runner.peer(source, destination, lambda: size_of(output) >= size_of(wanted)))
            verify_file(output, wanted)
            output.unlink()
    table.unlink()
    wanted.unlink()
    return [row]


def measure_avro(runner: Runner, count: int, rounds: int) -> list[Row]:
    """Writing is timed until the copy exits, because the file appears only then."""
    writing, reading = Row("JSON Lines → Avro", count), Row("Avro → JSON Lines", count)
    (table, lines), container = write_table(runner.folder, count), runner.folder / "out.avro"
    for _ in range(rounds):
        writing.ours.append(runner.ours([str(lines), str(container)], None))
        reading.ours.append(copy_to_file(runner, str(container), lines))
        for file in (container, *runner.folder.glob(".out.avro.*")):
            file.unlink()
    table.unlink()
    lines.unlink()
    return [writing, reading]


def measure_filter(runner: Runner, count: int, rounds: int) -> list[Row]:
    """The filter passes every second message."""
    row, given, wanted = (
        Row("file → file, `--when`", count),
        write_input(runner.folder / "in.jsonl", count),
        runner.folder / "wanted.jsonl",
    )
    wanted.write_bytes(b"".join(given.read_bytes().splitlines(keepends=True)[1::2]))
    for _ in range(rounds):
        row.ours.append(copy_to_file(runner, f"file:{given}", wanted, "--when", "$.n % 2 = 1"))
        row.file_seconds.append(copy_to_file(runner, f"file:{given}", given).seconds)
    given.unlink()
    wanted.unlink()
    return [row]


def measure_table(runner: Runner, count: int, rounds: int, indexed: bool = False) -> list[Row]:
    """The bare client is psql's \\copy. Both are timed until they exit."""
    from postgres_system import Postgres

    row = Row("CSV → PostgreSQL" + (", two indexes" if indexed else ""), count, bare_name="`psql \\copy`")
    if indexed:
        table = write_indexed_table(runner.folder, count)
    else:
        table, lines = write_table(runner.folder, count)
        lines.unlink()
    server = Postgres(runner.folder)
    server.start()
    try:
        for _ in range(rounds):
            for name in ("ours", "bare"):
                server.run(f"DROP TABLE IF EXISTS {name}")
                server.run(f"CREATE TABLE {name} ({INDEXED_COLUMNS if indexed else COLUMNS})")
                if indexed:
                    server.run(f"CREATE INDEX ON {name} (customer)")
            server.run("CHECKPOINT")
            start = time.monotonic()
            subprocess.run(
                ["psql", "-q", server.source("").rstrip("/"), "-c", f"\\copy bare FROM '{table}' CSV HEADER"],
                check=True,
            )
            row.bare_seconds.append(time.monotonic() - start)
            server.run("CHECKPOINT")
            row.ours.append(runner.ours([f"file:{table}?format=csv", server.destination("ours")], None))
            if server.run(
                "SELECT count(*), count(*) FILTER (WHERE ours::text = bare::text) FROM ours LEFT JOIN bare USING (id)"
            ) != [(count, count)]:
                sys.exit(f"the table differs from {table}")
    finally:
        server.end()
    table.unlink()
    return [row]


def measure_mysql(runner: Runner, count: int, rounds: int) -> list[Row]:
    """The bare client is LOAD DATA LOCAL. Neither uses TLS."""
    import mysql_server

    row, (table, lines) = (
        Row("CSV → MariaDB" if mysql_server.IS_MARIADB else "CSV → MySQL", count, bare_name="`LOAD DATA`"),
        write_table(runner.folder, count),
    )
    redo_log = "--innodb-log-file-size=512M" if mysql_server.IS_MARIADB else "--innodb-redo-log-capacity=512M"
    with mysql_server.Server("--local-infile=1", redo_log) as server:
        server.run(None, "CREATE DATABASE bench CHARSET utf8mb4")
        for _ in range(rounds):
            server.run(
                "bench",
                f"DROP TABLE IF EXISTS ours, bare; CREATE TABLE ours ({COLUMNS}); CREATE TABLE bare ({COLUMNS})",
            )
            with server.connect("bench", local_infile=True) as connection:
                start = time.monotonic()
                connection.query(
                    f"LOAD DATA LOCAL INFILE '{table}' INTO TABLE bare FIELDS TERMINATED BY ',' ENCLOSED BY '\"' IGNORE 1 LINES"
                )
                row.bare_seconds.append(time.monotonic() - start)
            row.ours.append(runner.ours([f"file:{table}?format=csv", server.url("bench/ours?sslmode=disable")], None))
            if server.run("bench", "SELECT count(*), count(bare.id) FROM ours NATURAL LEFT JOIN bare") != [
                (count, count)
            ]:
                sys.exit(f"the table differs from {table}")
    table.unlink()
    lines.unlink()
    return [row]


ROWS: dict[str, Callable[[Runner, int, int], list[Row]]] = {
    "avro": measure_avro,
    "lines": lambda runner, count, rounds: measure_unchanged(runner, count // 2, rounds),
    "lake": measure_lake,
    "when": measure_filter,
    "steps": lambda runner, count, rounds: measure_steps(runner, count // 2, rounds),
    "parquet": measure_parquet,
    "csv": measure_lines,
    "csv-wide": measure_wide_csv,
    "csv-table": measure_table,
    "csv-indexed": lambda runner, count, rounds: measure_table(runner, count, rounds, indexed=True),
    "csv-mysql": measure_mysql,
}
