#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect mirror` on a pgbench database: the first copy beside `pg_dump | psql`, and a backlog beside
PostgreSQL's own subscription. Further parts copy a table with two indexes, many tables over a slow link, and MariaDB
beside pgloader. A cut-over should take at most twice the time of `verify`, besides its quiet period.

Two durable servers run on this machine, without TLS. Each figure includes the program's start, and the first copy
includes the indexes.
The subscription keeps its default, synchronous_commit = off, and its time begins when its worker exists.
"""

import argparse
import pathlib
import shutil
import subprocess
import sys
import tempfile
import time
from collections.abc import Sequence

from captures import Row, row_of, run_seconds
from flows import wait_until
from processes import median, table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))

import mysql_server
import postgresql
from gate import Gate

SCALE, TRANSACTIONS = 10, 50_000
TABLES = ("pgbench_accounts", "pgbench_branches", "pgbench_tellers", "pgbench_history")
ROWS_PER_SCALE, SMALL_TABLES_PER_SCALE, ROUND_TRIP_SECONDS = 100_000, 10, 0.02
QUIET_SECONDS = 5  # the default
# The titles of each part's rows.
PARTS = {
    "pgbench": [
        "first copy, rows; `pg_dump` into `psql`",
        "backlog, transactions; a subscription",
        "`verify`, rows; checksums in SQL",
    ],
    "indexed": ["first copy of a table with two indexes, rows; `pg_dump` into `psql`"],
    "masked": ["the same table with one mask, rows; a query piped between two `psql`"],
    "cut-over": ["`--cut-over` of that table as a plain owner, beyond its quiet period, rows; `verify`"],
    "jobs": ["small tables 20 ms away with `--jobs 4`, tables; `--jobs 1`"],
    "pgloader": ["MariaDB → PostgreSQL with `--once`, rows; pgloader"],
}

INDEXED_TABLE = """
CREATE TABLE orders AS SELECT n::bigint AS id, md5((n % 50000)::text)::uuid AS customer,
  (n % 99991 / 100.0)::numeric(12,2) AS total, timestamptz '2026-01-01Z' + n * interval '1.000123 s' AS placed,
  'order number ' || n AS note FROM generate_series(1, {rows}) n;
ALTER TABLE orders ADD PRIMARY KEY (id); CREATE INDEX ON orders (customer)"""
SMALL_TABLE = """
CREATE TABLE {name} (id serial PRIMARY KEY, note text); CREATE INDEX ON {name} (note);
INSERT INTO {name} (note) SELECT md5(n::text) FROM generate_series(1, 100) n;"""
MARIADB_SHOP = """
CREATE TABLE customers (id int AUTO_INCREMENT PRIMARY KEY, email varchar(80) NOT NULL UNIQUE, name varchar(80));
CREATE TABLE orders (id bigint AUTO_INCREMENT PRIMARY KEY, customer int NOT NULL, total decimal(10,2), placed datetime,
  note text, INDEX (placed), FOREIGN KEY (customer) REFERENCES customers (id));
INSERT INTO customers SELECT seq, concat('user', seq, '@example.com'), concat('Name ', seq) FROM seq_1_to_{customers};
INSERT INTO orders SELECT seq, 1 + seq * 7919 % {customers}, seq % 99991 / 100, '2026-01-01' + INTERVAL seq SECOND,
  concat('order number ', seq) FROM seq_1_to_{orders};
ANALYZE TABLE customers, orders"""
SHOP_SUMS = """
SELECT count(*), sum(o.id), sum(total), sum(extract(second FROM placed)), sum(length(concat(email, name, note)))
FROM {schema}.orders o JOIN {schema}.customers c ON c.id = customer"""
INDEXES_AND_FOREIGN_KEYS = """
SELECT count(*), (SELECT count(*) FROM pg_constraint WHERE contype = 'f')
FROM pg_indexes WHERE schemaname <> 'pg_catalog' AND tablename !~ '^flexiconnect_'"""


class Database:
    def __init__(self, server: postgresql.Server) -> None:
        self.server, self.name = server, server.add_database()
        self.url = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{server.port}/{self.name}?sslmode=disable"

    def sql(self, statement: str) -> list[tuple[int, ...]]:
        return list(self.server.run(self.name, statement) or [])

    def url_through(self, gate: Gate) -> str:
        return self.url.replace(f":{self.server.port}/", f":{gate.port}/")

    def checksums(self, tables: Sequence[str]) -> list[tuple[int, ...]]:
        return [self.sql(f"SELECT count(*), sum(hashtextextended(r::text, 0)) FROM {name} r")[0] for name in tables]


def check_equal(source: Database, *copies: Database, tables: Sequence[str] = TABLES) -> int:
    """The number of rows."""
    expected = source.checksums(tables)
    if any(copy.checksums(tables) != expected for copy in copies):
        sys.exit("a copy differs from its source")
    return sum(count for count, _ in expected)


def check_indexes(model: Database, *copies: Database) -> None:
    if any(copy.sql(INDEXES_AND_FOREIGN_KEYS) != model.sql(INDEXES_AND_FOREIGN_KEYS) for copy in copies):
        sys.exit("a copy lacks an index or a foreign key")


def delete(*databases: Database) -> None:
    wait_until(lambda: not databases[0].sql("SELECT 1 FROM pg_replication_slots WHERE active"), "free slots")
    for database in databases:
        database.server.delete_database(database.name)


def pgbench(database: Database, *flags: str) -> None:
    subprocess.run(
        [postgresql.programs() / "pgbench", *flags, database.url + "&options=-csynchronous_commit%3Doff"],
        check=True,
        capture_output=True,
    )


def dump_seconds(source: Database, peer: Database) -> float:
    peer.sql("CHECKPOINT")
    script = 'set -o pipefail; "$0/pg_dump" "$1" | "$0/psql" -Xq -v ON_ERROR_STOP=1 "$2"'
    return run_seconds("bash", "-c", script, postgresql.programs(), source.url, peer.url)[0]


def subscription_seconds(peer: Database) -> float:
    """Until the backlog's last transaction, which adds branch 0, is visible. The server waits, because polling over new
    connections would slow it."""
    wait = "DO $$ BEGIN WHILE NOT EXISTS (SELECT FROM {}) LOOP PERFORM pg_sleep(0.01); COMMIT; END LOOP; END $$"
    peer.sql(f"ALTER DATABASE {peer.name} SET statement_timeout = '30min'")
    peer.sql("CHECKPOINT")
    peer.sql("ALTER SUBSCRIPTION peer ENABLE")
    peer.sql(wait.format("pg_stat_subscription WHERE pid IS NOT NULL"))
    start = time.monotonic()
    peer.sql(wait.format("pgbench_branches WHERE bid = 0"))
    return time.monotonic() - start


def measure_pgbench(
    binary: pathlib.Path, folder: pathlib.Path, servers: list[postgresql.Server], scale: int, transactions: int
) -> list[Row]:
    source, ours, peer = Database(servers[0]), Database(servers[1]), Database(servers[1])

    def mirror() -> tuple[float, float]:
        ours.sql("CHECKPOINT")
        return run_seconds(binary, "mirror", source.url, ours.url, "--drain", "--data-dir", folder / source.name)

    pgbench(source, "-i", f"-s{scale}")
    source.sql("ALTER TABLE pgbench_history REPLICA IDENTITY FULL")
    source.sql("CHECKPOINT")
    dump = dump_seconds(source, peer)
    first, first_peak = mirror()
    rows = check_equal(source, ours, peer)
    for copy in (ours, peer):
        copy.sql("VACUUM ANALYZE")

    source.sql(f"CREATE PUBLICATION peer FOR TABLE {', '.join(TABLES)}")
    peer.sql(
        f"CREATE SUBSCRIPTION peer CONNECTION '{source.url}' PUBLICATION peer WITH (copy_data = false, enabled = false)"
    )
    pgbench(source, "-n", "-Mprepared", f"-t{transactions}")
    source.sql("INSERT INTO pgbench_branches VALUES (0, 0)")
    source.sql("CHECKPOINT")
    subscription = subscription_seconds(peer)
    peer.sql("DROP SUBSCRIPTION peer")
    backlog, backlog_peak = mirror()
    verified_rows = check_equal(source, ours, peer)
    verify, verify_peak = run_seconds(binary, "verify", source.url, ours.url)
    start = time.monotonic()
    check_equal(source, ours)
    checksums = time.monotonic() - start

    delete(source, ours, peer)
    return [
        row_of(rows / first, rows / dump, first_peak),
        row_of(transactions / backlog, transactions / subscription, backlog_peak),
        row_of(verified_rows / verify, verified_rows / checksums, verify_peak),
    ]


def measure_indexed(binary: pathlib.Path, folder: pathlib.Path, servers: list[postgresql.Server], scale: int) -> Row:
    source, ours, peer = Database(servers[0]), Database(servers[1]), Database(servers[1])
    for statement in (INDEXED_TABLE.format(rows=scale * ROWS_PER_SCALE), "VACUUM ANALYZE", "CHECKPOINT"):
        source.sql(statement)
    dump = dump_seconds(source, peer)
    ours.sql("CHECKPOINT")
    seconds, peak = run_seconds(binary, "mirror", source.url, ours.url, "--drain", "--data-dir", folder / ours.name)
    rows = check_equal(source, ours, peer, tables=["orders"])
    check_indexes(source, ours, peer)
    delete(source, ours, peer)
    return row_of(rows / seconds, rows / dump, peak)


def measure_masked(binary: pathlib.Path, folder: pathlib.Path, servers: list[postgresql.Server], scale: int) -> Row:
    source, ours, peer = Database(servers[0]), Database(servers[1]), Database(servers[1])
    for statement in (INDEXED_TABLE.format(rows=scale * ROWS_PER_SCALE), "VACUUM ANALYZE", "CHECKPOINT"):
        source.sql(statement)
    create, indexes = INDEXED_TABLE.format(rows=0).split(";", 1)
    query = "SELECT id, customer, total, placed, encode(sha256(convert_to(note, 'UTF8')), 'hex') FROM orders"
    script = 'set -o pipefail; "$0/psql" -Xq "$1" -c "$2" | "$0/psql" -Xq -v ON_ERROR_STOP=1 "$3" -c "$4"'
    export, load = f"COPY ({query}) TO STDOUT BINARY", f"{create}; COPY orders FROM STDIN BINARY; {indexes}"
    peer.sql("CHECKPOINT")
    piped, _ = run_seconds("bash", "-c", script, postgresql.programs(), source.url, export, peer.url, load)
    ours.sql("CHECKPOINT")
    flags = ["--drain", "--mask=orders.note=sha256($.note)", f"--data-dir={folder / ours.name}"]
    seconds, peak = run_seconds(binary, "mirror", source.url, ours.url, *flags)
    rows = check_equal(peer, ours, tables=["orders"])
    check_indexes(source, ours, peer)
    delete(source, ours, peer)
    return row_of(rows / seconds, rows / piped, peak)


def measure_cut_over(binary: pathlib.Path, folder: pathlib.Path, servers: list[postgresql.Server], scale: int) -> Row:
    source, ours = Database(servers[0]), Database(servers[1])
    source.sql(INDEXED_TABLE.format(rows=scale * ROWS_PER_SCALE))
    ours.sql(f"CREATE ROLE {ours.name} LOGIN PASSWORD '{postgresql.PASSWORD}'")
    ours.sql(f"ALTER DATABASE {ours.name} OWNER TO {ours.name}")
    arguments = source.url, ours.url.replace("//postgres:", f"//{ours.name}:"), f"--data-dir={folder / ours.name}"
    run_seconds(binary, "mirror", *arguments, "--drain")
    for database in (source, ours):
        database.sql("VACUUM ANALYZE")
        database.sql("CHECKPOINT")
    verify, _ = run_seconds(binary, "verify", *arguments)
    source.sql("UPDATE orders SET total = total + 1 WHERE id <= 1000")
    seconds, peak = run_seconds(binary, "mirror", *arguments, "--cut-over", f"--quiet-period={QUIET_SECONDS}")
    rows = check_equal(source, ours, tables=["orders"])
    delete(source, ours)
    return row_of(rows / (seconds - QUIET_SECONDS), rows / verify, peak)


def measure_jobs(binary: pathlib.Path, folder: pathlib.Path, servers: list[postgresql.Server], scale: int) -> Row:
    source, by_four, by_one = Database(servers[0]), Database(servers[1]), Database(servers[1])
    names = [f"t{number}" for number in range(scale * SMALL_TABLES_PER_SCALE)]
    source.sql("".join(SMALL_TABLE.format(name=name) for name in names))

    def mirror(copy: Database, jobs: int) -> tuple[float, float]:
        with Gate(("127.0.0.1", source.server.port)) as old, Gate(("127.0.0.1", copy.server.port)) as new:
            for gate in (old, new):
                gate.delay(ROUND_TRIP_SECONDS / 2)
            urls = source.url_through(old), copy.url_through(new)
            return run_seconds(binary, "mirror", *urls, "--drain", f"--jobs={jobs}", "--data-dir", folder / copy.name)

    four, peak = mirror(by_four, 4)
    one, _ = mirror(by_one, 1)
    check_equal(source, by_four, by_one, tables=names)
    check_indexes(source, by_four, by_one)
    delete(source, by_four, by_one)
    return row_of(len(names) / four, len(names) / one, peak)


def measure_pgloader(binary: pathlib.Path, folder: pathlib.Path, server: postgresql.Server, scale: int) -> Row:
    ours, peer, rows = Database(server), Database(server), scale * ROWS_PER_SCALE
    with mysql_server.Server("--skip-log-bin", "--innodb-buffer-pool-size=512M", "--innodb-log-file-size=512M") as old:
        old.run(None, "CREATE DATABASE shop CHARACTER SET utf8mb4")
        old.run("shop", MARIADB_SHOP.format(customers=rows // 10, orders=rows - rows // 10))
        expected = old.run("shop", SHOP_SUMS.format(schema="shop"))
        peer.sql("CHECKPOINT")
        loaded, _ = run_seconds("pgloader", "--root-dir", folder / peer.name, old.url("shop"), peer.url)
        ours.sql("CHECKPOINT")
        source = old.url("shop?sslmode=disable")
        seconds, peak = run_seconds(binary, "mirror", source, ours.url, "--once", "--data-dir", folder / ours.name)
    if any(
        copy.sql(SHOP_SUMS.format(schema=schema)) != expected for copy, schema in ((ours, "public"), (peer, "shop"))
    ):
        sys.exit("a copy differs from its source")
    check_indexes(peer, ours)
    delete(ours, peer)
    return row_of(rows / seconds, rows / loaded, peak)


def measure(
    folder: pathlib.Path,
    build: pathlib.Path,
    rounds: int,
    _seconds: int,
    scale: int = SCALE,
    transactions: int = TRANSACTIONS,
    parts: Sequence[str] = tuple(PARTS),
) -> None:
    print(f"### Mirrors\n\npgbench at scale {scale}, with a backlog of {transactions:,} transactions\n")
    if reason := postgresql.why_not():
        print(f"not run: {reason}\n")
        return
    if "pgloader" in parts and (mysql_server.why_not() or not mysql_server.IS_MARIADB or not shutil.which("pgloader")):
        print("not run: the race against pgloader needs it and MariaDB (tools/deps bench)\n")
        parts = [part for part in parts if part != "pgloader"]
    binary = build / "flexiconnect"
    with postgresql.Server(durable=True) as old, postgresql.Server(durable=True) as new:
        old.run("postgres", "ALTER SYSTEM SET wal_level = logical")
        old.stop()
        old.start()
        runs = {
            "pgbench": lambda: measure_pgbench(binary, folder, [old, new], scale, transactions),
            "indexed": lambda: [measure_indexed(binary, folder, [old, new], scale)],
            "masked": lambda: [measure_masked(binary, folder, [old, new], scale)],
            "cut-over": lambda: [measure_cut_over(binary, folder, [old, new], scale)],
            "jobs": lambda: [measure_jobs(binary, folder, [old, new], scale)],
            "pgloader": lambda: [measure_pgloader(binary, folder, new, scale)],
        }
        measured = [[row for part in parts for row in runs[part]()] for _ in range(rounds)]
    titles = [title for part in parts for title in PARTS[part]]
    rows = [[title, *median(results)] for title, results in zip(titles, zip(*measured, strict=True), strict=True)]
    table(["task; peer", "per second", "peer", "× peer", "peak MiB"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=int, default=SCALE, help="100,000 rows or ten small tables each")
    parser.add_argument("--transactions", type=int, default=TRANSACTIONS, help="in the backlog: four changes each")
    parser.add_argument("--part", action="append", choices=PARTS, help="only this one; repeatable")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=".") as folder:
        measure(
            pathlib.Path(folder).resolve(),
            arguments.build.resolve(),
            arguments.rounds,
            0,
            arguments.scale,
            arguments.transactions,
            arguments.part or tuple(PARTS),
        )


if __name__ == "__main__":
    main()
