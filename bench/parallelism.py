# SPDX-License-Identifier: Apache-2.0
"""One flow from Kafka to a table, in parts: its rate behind a slow service, its WAL, and its queries.

Kafka and two PostgreSQL servers, one for the journal and one for the table, run on the same machine.
"""

import contextlib
import http.server
import json
import os
import pathlib
import statistics
import sys
import threading
import time
from collections.abc import Callable
from typing import Any

from cluster import LOGGED_QUERY, Bench, Cluster
from copy_data import size_of
from flows import FlowServer, wait_until
from processes import median, table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))

import kafka_server
import postgresql

PARTITIONS, MESSAGE_BYTES, WAL_MESSAGES = 16, 500, 100_000
# With few calls at a time, the service limits the flow even if all processes share two cores.
SERVICE_SECONDS, CALLS_PER_PART = 0.02, 1
BUSY_PER_SECOND = 800


class SlowService(http.server.BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"
    calls: list[float]

    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        time.sleep(SERVICE_SECONDS)
        self.calls.append(time.monotonic())
        with contextlib.suppress(ConnectionError):
            self.wfile.write(b"HTTP/1.1 200 OK\r\nContent-Type: application/json\r\nContent-Length: 2\r\n\r\n{}")

    def log_message(self, *_: Any) -> None:
        pass


class Flow:
    def __init__(self, cluster: Cluster, kafka: kafka_server.Server, tables: postgresql.Server) -> None:
        from confluent_kafka import Producer

        self.cluster, self.tables, self.name, self.sent = cluster, tables, cluster.folder.name, 0
        kafka.create(self.name, PARTITIONS)
        tables.run("postgres", f"CREATE TABLE {self.name} (n int, text text)")
        self.producer = Producer({"bootstrap.servers": f"127.0.0.1:{kafka.port}", "log_level": 0})
        database = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{tables.port}/postgres"
        self.action = (
            f'[actions.orders]\nretention = "0s"\nto = ["{database}/{self.name}?sslmode=disable"]\n'
            f'from = ["kafka://127.0.0.1:{kafka.port}/{self.name}?group={self.name}"]\n'
        )

    def start(self, processes: int, parts: int, more: str = "") -> None:
        def is_ready(node: FlowServer) -> bool:
            system = node.call("GET", "/system")
            leases = [row["leases"] for row in system["processes"]]
            return len(leases) == processes and min(leases) == max(leases) and "lag" in system["sources"][0]

        self.cluster.journal = f"concurrency = {CALLS_PER_PART}\n{self.cluster.journal}"  # it follows [queue]
        nodes = [self.cluster.start("") for _ in range(processes)]
        for node in nodes:
            node.reload(f"{self.cluster.journal}{self.action}parallelism = {parts}\n{more}")
        wait_until(lambda: is_ready(nodes[-1]), "the parts to spread", 1)

    def send(self, count: int) -> None:
        for n in range(self.sent, self.sent + count):
            text = os.urandom(MESSAGE_BYTES // 2).hex()[len(json.dumps({"n": n, "text": ""})) :]
            self.producer.produce(self.name, json.dumps({"n": n, "text": text}), partition=n % PARTITIONS)
        self.producer.flush()
        self.sent += count

    def verify(self) -> None:
        sql = f"SELECT count(*), count(DISTINCT n) FROM {self.name}"
        wait_until(lambda: self.tables.run("postgres", sql) == [(self.sent, self.sent)], "each message once", 2)


def service_rate(flow: Flow, processes: int, parts: int, seconds: int) -> float:
    calls = SlowService.calls = []
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), SlowService) as service:
        threading.Thread(target=service.serve_forever, daemon=True).start()
        url = f"http://127.0.0.1:{service.server_port}/"
        flow.start(processes, parts, f'steps = ["call slow"]\n[actions.slow]\nurl = "{url}"\n')
        flow.send(int(parts * CALLS_PER_PART * seconds / SERVICE_SECONDS))
        flow.verify()
        service.shutdown()
    return flow.sent / (calls[-1] - calls[0] + SERVICE_SECONDS)


def wal_per_byte(flow: Flow, parts: int) -> float:
    """Of a backlog, including the creation of the journal's tables."""
    position = "SELECT (pg_current_wal_insert_lsn() - '0/0')::bigint"
    flow.send(WAL_MESSAGES)
    [(before,)] = flow.cluster.sql(position)
    flow.start(1, parts)
    flow.verify()
    [(after,)] = flow.cluster.sql(position)
    return float(after - before) / (WAL_MESSAGES * MESSAGE_BYTES)


def query_rates(flow: Flow, processes: int, seconds: int) -> list[float]:
    """Per process, idle and busy. Each process has one part."""
    assert flow.cluster.server and flow.cluster.server.made
    log = pathlib.Path(flow.cluster.server.made["folder"]) / "log"
    for setting in ("log_statement = 'all'", "log_parameter_max_length = 0"):
        flow.cluster.sql(f"ALTER DATABASE {flow.cluster.database} SET {setting}")
    flow.start(processes, processes)
    time.sleep(3)
    rates = []
    for per_tick in (0, BUSY_PER_SECOND // 2):
        offset, start = size_of(log), time.monotonic()
        for tick in range(1, 2 * seconds + 1):
            flow.send(per_tick)
            time.sleep(max(start + tick / 2 - time.monotonic(), 0))
        rates.append(len(LOGGED_QUERY.findall(log.read_bytes(), offset)) / (time.monotonic() - start) / processes)
    flow.verify()
    return rates


def measure_flows(
    bench: Bench, kafka: kafka_server.Server, tables: postgresql.Server, rounds: int, seconds: int
) -> None:
    def each_round[Figures](measure_flow: Callable[..., Figures], *arguments: int) -> list[Figures]:
        results = []
        for _ in range(rounds):
            with bench.cluster() as cluster:
                results.append(measure_flow(Flow(cluster, kafka, tables), *arguments))
        return results

    rows: list[list[Any]] = []
    for processes, parts in ((1, 1), (1, 4), (4, 4)):
        rate = statistics.median(each_round(service_rate, processes, parts, seconds))
        rows.append([str(processes), str(parts), rate, rate / (rows[0][2] if rows else rate)])
    table(["processes that call a 20 ms service", "parts", "messages/s", "× one part"], rows)

    rows = [[f"parallelism = {parts}", f"{statistics.median(each_round(wal_per_byte, parts)):.3f}"] for parts in (0, 2)]
    table([f"{WAL_MESSAGES:,} messages of {MESSAGE_BYTES} bytes", "journal's WAL per byte"], rows)

    rows = [[str(processes), *median(each_round(query_rates, processes, seconds))] for processes in (2, 16)]
    table(["processes", "queries/s of each, idle", f"at {BUSY_PER_SECOND} messages/s in all"], rows)


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, seconds: int) -> None:
    print("### One flow in parts\n")
    if why := postgresql.why_not() or kafka_server.why_not():
        print(f"{why}\n")
        return
    kafka = kafka_server.Server(folder)
    try:
        kafka.start()
        with postgresql.Server(durable=True) as journal, postgresql.Server() as tables:
            measure_flows(Bench(build / "flexiconnect", folder, journal), kafka, tables, rounds, seconds)
    finally:
        kafka.kill()
