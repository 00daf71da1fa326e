#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Is a change slower? Measures two builds in turn, and prints for each row the median of new / old, with its quartiles.

Many short pairs say more than a few long ones: a machine's pace drifts within seconds. The same build twice shows how
much.
"""

import argparse
import functools
import pathlib
import statistics
import tempfile
from collections.abc import Callable

import embedded
import keys
import roles
import transports
from processes import flexiconnect, table, wrk

# Calls a second, by a folder for its data, a build and seconds.
Row = Callable[[pathlib.Path, pathlib.Path, int], float]


def one_process(
    path: str, body: str, connections: int, folder: pathlib.Path, build: pathlib.Path, seconds: int
) -> float:
    with flexiconnect(build / "flexiconnect", folder / "data") as server:
        return float(wrk(folder, server.url, path, body, connections, seconds)[0])


def two_processes(way: str, kind: str, folder: pathlib.Path, build: pathlib.Path, seconds: int) -> float:
    with transports.Path(build, f"{way}://", folder / "store.db" if kind == "SQLite" else "null") as path:
        return float(path.peak(folder, "hit" if kind == "broker alone" else "stored", seconds)[0])


ROWS: dict[str, Row] = {
    "embedded: `POST /`": functools.partial(one_process, "/", "", 64),
    "embedded: log `stored`": functools.partial(one_process, "/handle", embedded.STORED, 64),
    "embedded: one at a time": functools.partial(one_process, "/handle", embedded.STORED, 1),
    "embedded: with a key": lambda folder, build, seconds: keys.rate(
        folder, build / "flexiconnect", embedded.STORED, seconds, with_key=True
    ),
    "embedded: with a user's token": lambda folder, build, seconds: roles.rate(
        folder, build / "flexiconnect", seconds, with_role=False
    ),
    **{
        f"{way}: {kind}": functools.partial(two_processes, way, kind)
        for way in transports.DIRECT
        for kind in ("broker alone", "null store", "SQLite")
    },
}


def ratios(row: Row, old: pathlib.Path, new: pathlib.Path, pairs: int, seconds: int) -> list[float]:
    def rate(build: pathlib.Path) -> float:
        with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=".") as folder:
            return row(pathlib.Path(folder).resolve(), build.resolve(), seconds)

    # Each goes first in every other pair.
    return [rate(new) / rate(old) if pair % 2 else 1 / (rate(old) / rate(new)) for pair in range(pairs)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("old", type=pathlib.Path, help="a release's build folder with `flexiconnect` and `path`")
    parser.add_argument("new", type=pathlib.Path, help="another")
    parser.add_argument("rows", nargs="*", default=[""], help="how their names begin, as `grpc`; all unless said")
    parser.add_argument("--pairs", type=int, default=15)
    parser.add_argument("--seconds", type=int, default=1, help="of each measurement")
    arguments = parser.parse_args()
    names = [name for name in ROWS if name.startswith(tuple(arguments.rows))]
    if not names:
        parser.error(f"no row begins so; there are {', '.join(ROWS)}")
    if arguments.pairs < 2:
        parser.error("--pairs must be 2 at least")
    programs = ["flexiconnect"] if all(name.startswith("embedded") for name in names) else ["flexiconnect", "path"]
    for build in (arguments.old, arguments.new):
        if not all((build / program).exists() for program in programs):
            parser.error(f"{build} is not built: ninja -C {build} {' '.join(programs)}")
    lines = []
    for name in names:
        low, middle, high = statistics.quantiles(
            ratios(ROWS[name], arguments.old, arguments.new, arguments.pairs, arguments.seconds), method="inclusive"
        )
        lines.append([name, middle, f"{low:.2f} to {high:.2f}"])
    table(["", "new / old", "quartiles"], lines)


if __name__ == "__main__":
    main()
