#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Measures FlexiConnect beside its peers on one machine in one run, and prints ratios. `make bench` runs it.

Every figure is the median of rounds, because absolute figures drift with the machine.
"""
import argparse, os, pathlib, sys, tempfile

import captures, cluster, copies, debezium_changes, distant_tables, embedded, footprint, go_rpc, keys, log_batches, logins, logs_mongodb, mails, many_flows, matrix, mirrors, page, parallelism, roles, smtp_port, sync, transports, users, warehouses, xlsx

PARTS = {"matrix": matrix.measure, "sync_matrix": matrix.measure_sync, "sync": sync.measure, "footprint": footprint.measure, "distant_tables": distant_tables.measure, "xlsx": xlsx.measure, "warehouses": warehouses.measure, **copies.PARTS, "captures": captures.measure, "debezium": debezium_changes.measure, "mirrors": mirrors.measure, "cluster": cluster.measure, "parallelism": parallelism.measure, "many_flows": many_flows.measure,
         "embedded": embedded.measure, "log_batches": log_batches.measure, "transports": transports.measure, "go_rpc": go_rpc.measure, "rabbitmq": transports.measure_rabbitmq, "logins": logins.measure,
         "keys": keys.measure, "roles": roles.measure, "postgresql": users.measure, "mongodb": logs_mongodb.measure, "mails": mails.measure, "smtp_port": smtp_port.measure}


def main():
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("build", type=pathlib.Path, help="the build folder")
    parser.add_argument("parts", nargs="*", default=list(PARTS), help="which of: " + ", ".join(PARTS))
    parser.add_argument("--rounds", type=int, default=3)
    parser.add_argument("--seconds", type=int, default=4, help="of each measurement")
    parser.add_argument("--page", type=pathlib.Path, help="rewrite this page's results once every part has run today on this program; finished parts are not repeated")
    arguments = parser.parse_intermixed_args()
    if unknown := set(arguments.parts) - set(PARTS):
        sys.exit(f"there is no part {', '.join(sorted(unknown))}; there are {', '.join(PARTS)}")
    print(f"{arguments.rounds} rounds of {arguments.seconds} s, {os.cpu_count()} cores shared by load and servers, medians\n", flush=True)
    if arguments.page:
        results = page.Results(arguments.build)
        for part in arguments.parts:
            results.measure(part, arguments.rounds, arguments.seconds)
        results.write(arguments.page, list(PARTS))
        return
    for part in arguments.parts:
        with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=".", ignore_cleanup_errors=True) as folder:
            PARTS[part](pathlib.Path(folder).resolve(), arguments.build.resolve(), arguments.rounds, arguments.seconds)


if __name__ == "__main__":
    main()
