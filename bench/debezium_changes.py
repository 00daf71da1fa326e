# SPDX-License-Identifier: Apache-2.0
"""A backlog of changes to a file, beside embedded Debezium. FLEXI_BENCH_CHANGES sets its size, and FLEXI_TEST_MYSQL=8.4
replaces MariaDB.

Our time includes the start and syncs. Debezium's leaves out its start and the first fifth of the events, which it
writes without schemas or syncs.
"""

import os
import pathlib
import shutil
import subprocess
import sys
import tempfile
from collections.abc import Callable

from captures import TEXT, TRANSACTION_ROWS, Row, line_counter, row_of, run_seconds
from processes import median, table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))

import maven
import mysql_server
import postgresql
from debezium import VERSION

ROWS = int(os.environ.get("FLEXI_BENCH_CHANGES", "1000000"))
STATEMENTS_PER_CALL = 100


def debezium_rate(folder: pathlib.Path, connector: str, events: int, settings: dict[str, object]) -> float:
    artifacts = [
        f"io.debezium:debezium-{name}:{VERSION}"
        for name in ("api", "embedded", "storage-file", f"connector-{connector}")
    ]
    classes = maven.classpath(f"debezium-{connector}-{VERSION}", *artifacts, "org.slf4j:slf4j-simple:1.7.36")
    properties = settings | {
        "name": "peer",
        "topic.prefix": "peer",
        "peer.events": events,
        "peer.output": folder / "peer.jsonl",
        "database.hostname": "127.0.0.1",
        "converter.schemas.enable": "false",
        "poll.interval.ms": 5,
        "offset.storage.file.filename": folder / "offsets",
        "offset.flush.interval.ms": 0 if events == 1 else 1000,
    }
    java = [
        "java",
        "-Xmx1g",
        "-Dorg.slf4j.simpleLogger.defaultLogLevel=error",
        "-cp",
        classes,
        str(pathlib.Path(__file__).with_name("DebeziumPeer.java")),
    ]
    return float(
        subprocess.check_output([*java, *(f"{name}={value}" for name, value in properties.items())], timeout=1800)
    )


def compare(
    binary: pathlib.Path, folder: pathlib.Path, url: str, sql: Callable[[str], object], peer: Callable[[int], float]
) -> Row:
    """Both first store a position, after a snapshot of one row."""

    def copy() -> tuple[float, float]:
        return run_seconds(
            binary,
            "copy",
            f"{url}?sslmode=disable&changes=orders",
            folder / "ours.jsonl",
            "--drain",
            "--data-dir",
            folder / "data",
        )

    def insert(first: int) -> str:
        return f"BEGIN; INSERT INTO orders SELECT {first} + n, concat('customer ', n), ({first} + n) / 100.0, now(), '{TEXT}' FROM numbers; COMMIT"

    sql(
        "CREATE TABLE orders (id bigint PRIMARY KEY, customer text, total decimal(12,2), placed timestamp, note text); INSERT INTO orders (id) VALUES (-1)"
    )
    sql(
        "CREATE TABLE numbers (n int); INSERT INTO numbers VALUES "
        + ", ".join(f"({n})" for n in range(TRANSACTION_ROWS))
    )
    copy()
    peer(1)
    starts = range(0, ROWS, TRANSACTION_ROWS)
    for at in range(0, len(starts), STATEMENTS_PER_CALL):
        sql("; ".join(map(insert, starts[at : at + STATEMENTS_PER_CALL])))
    peer_rate, (seconds, peak) = peer(ROWS), copy()
    with (folder / "peer.jsonl").open() as events:
        if line_counter(folder / "ours.jsonl")() != ROWS + 1 or sum('"op":"c"' in event for event in events) != ROWS:
            sys.exit("an output lacks changes, or has too many")
    return row_of(ROWS / seconds, peer_rate, peak)


def measure_mysql(binary: pathlib.Path, folder: pathlib.Path) -> Row:
    name = "MariaDb" if mysql_server.IS_MARIADB else "MySql"
    with mysql_server.Server() as server:
        server.run(None, "CREATE DATABASE shop CHARSET utf8mb4")
        settings = {
            "connector.class": f"io.debezium.connector.{name.lower()}.{name}Connector",
            "database.port": server.port,
            "database.user": mysql_server.USER,
            "database.password": mysql_server.PASSWORD,
            "database.server.id": 2,
            "database.ssl.mode": "disable" if mysql_server.IS_MARIADB else "disabled",
            "table.include.list": "shop.orders",
            "include.schema.changes": "false",
            "schema.history.internal": "io.debezium.storage.file.history.FileSchemaHistory",
            "schema.history.internal.file.filename": folder / "history",
        }
        return compare(
            binary,
            folder,
            server.url("shop"),
            lambda sql: server.run("shop", sql),
            lambda n: debezium_rate(folder, name.lower(), n, settings),
        )


def measure_postgres(binary: pathlib.Path, folder: pathlib.Path) -> Row:
    with postgresql.Server(durable=True) as server:
        server.run("postgres", "ALTER SYSTEM SET wal_level = logical")
        server.stop()
        server.start()
        settings = {
            "connector.class": "io.debezium.connector.postgresql.PostgresConnector",
            "database.port": server.port,
            "database.user": "postgres",
            "database.password": postgresql.PASSWORD,
            "database.dbname": "postgres",
            "database.sslmode": "disable",
            "table.include.list": "public.orders",
            "plugin.name": "pgoutput",
        }
        url = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{server.port}/postgres"
        return compare(
            binary,
            folder,
            url,
            lambda sql: server.run("postgres", sql),
            lambda n: debezium_rate(folder, "postgres", n, settings),
        )


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Changes beside Debezium\n")
    if postgresql.why_not() or mysql_server.why_not() or not shutil.which("mvn"):
        print("not run: it needs PostgreSQL, MariaDB and Maven\n")
        return
    rows = []
    for name, measure_once in (
        ("MariaDB" if mysql_server.IS_MARIADB else "MySQL", measure_mysql),
        ("PostgreSQL", measure_postgres),
    ):
        measured = []
        for _ in range(rounds):
            with tempfile.TemporaryDirectory(dir=folder) as own:
                measured.append(measure_once(build / "flexiconnect", pathlib.Path(own)))
        rate, peer_rate, ratio, peak = median(measured)
        # The part `captures` has PostgreSQL's rate.
        figures = [rate, peer_rate, ratio, peak] if measure_once is measure_mysql else ["–", "–", ratio, "–"]
        rows.append([f"{name} changes → file; embedded Debezium", *figures])
    table(["flow; peer", "per second", "peer", "× peer", "peak MiB"], rows)
