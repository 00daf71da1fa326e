#!/usr/bin/python3
# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect mirror` on a pgbench database: the first copy beside `pg_dump | psql`, and a backlog beside
PostgreSQL's own subscription.

Two durable servers run on this machine, without TLS. Each figure includes the program's start, and the first copy
includes the indexes.
The subscription keeps its default, synchronous_commit = off, and its time begins when its worker exists.
"""

import argparse
import pathlib
import subprocess
import sys
import tempfile
import time

from captures import Row, row_of, run_seconds
from flows import wait_until
from processes import median, table

sys.path.append(str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))

import postgresql

SCALE, TRANSACTIONS = 10, 50_000
TABLES = ("pgbench_accounts", "pgbench_branches", "pgbench_tellers", "pgbench_history")


class Database:
    def __init__(self, server: postgresql.Server) -> None:
        self.server, self.name = server, server.add_database()
        self.url = f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{server.port}/{self.name}?sslmode=disable"

    def sql(self, statement: str) -> list[tuple[int, ...]]:
        return list(self.server.run(self.name, statement) or [])

    def checksums(self) -> list[tuple[int, ...]]:
        return [self.sql(f"SELECT count(*), sum(hashtextextended(r::text, 0)) FROM {name} r")[0] for name in TABLES]


def check_equal(source: Database, *copies: Database) -> int:
    """The number of rows."""
    expected = source.checksums()
    if any(copy.checksums() != expected for copy in copies):
        sys.exit("a copy differs from its source")
    return sum(count for count, _ in expected)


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


def measure_round(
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

    wait_until(lambda: not source.sql("SELECT 1 FROM pg_replication_slots WHERE active"), "free slots")
    for database in (source, ours, peer):
        database.server.delete_database(database.name)
    return [
        row_of(rows / first, rows / dump, first_peak),
        row_of(transactions / backlog, transactions / subscription, backlog_peak),
        row_of(verified_rows / verify, verified_rows / checksums, verify_peak),
    ]


def measure(
    folder: pathlib.Path,
    build: pathlib.Path,
    rounds: int,
    _seconds: int,
    scale: int = SCALE,
    transactions: int = TRANSACTIONS,
) -> None:
    print(f"### Mirrors\n\npgbench at scale {scale}, with a backlog of {transactions:,} transactions\n")
    if reason := postgresql.why_not():
        print(f"not run: {reason}\n")
        return
    with postgresql.Server(durable=True) as old, postgresql.Server(durable=True) as new:
        old.run("postgres", "ALTER SYSTEM SET wal_level = logical")
        old.stop()
        old.start()
        measured = [
            measure_round(build / "flexiconnect", folder, [old, new], scale, transactions) for _ in range(rounds)
        ]
    titles = [
        ("first copy, rows; `pg_dump` into `psql`", "0.7"),
        ("backlog, transactions; a subscription", "1"),
        ("`verify`, rows; checksums in SQL", "1"),
    ]
    rows = [
        [title, *median(results), target]
        for (title, target), results in zip(titles, zip(*measured, strict=True), strict=True)
    ]
    table(["task; peer", "per second", "peer", "× peer", "peak MiB", "target"], rows)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--scale", type=int, default=SCALE, help="pgbench's: 100,000 rows each")
    parser.add_argument("--transactions", type=int, default=TRANSACTIONS, help="in the backlog: four changes each")
    arguments = parser.parse_args()
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=".") as folder:
        measure(
            pathlib.Path(folder).resolve(),
            arguments.build.resolve(),
            arguments.rounds,
            0,
            arguments.scale,
            arguments.transactions,
        )


if __name__ == "__main__":
    main()
