#!/usr/bin/env -S sh -c 'exec "$(dirname "$0")/../tools/python" "$0" "$@"'
# SPDX-License-Identifier: Apache-2.0
"""Shows where the runs of sync.py spend their CPU time, and how much more cores could shorten them.
It takes the arguments of sync.py. A thread's last sample can be SAMPLE_SECONDS old, so short runs are imprecise."""

import argparse
import contextlib
import dataclasses
import itertools
import os
import pathlib
import statistics
import subprocess
import sys
import tempfile
import time
from collections.abc import Callable
from typing import Any

import matrix_ends as ends
from copy_runs import Run, Runner, environment
from matrix import open_end
from matrix_tables import TABLES
from processes import table
from sync import NIGHTS, Race, parse

SAMPLE_SECONDS = 0.01
HEAD = ["source", "run", "source's server", "`sync`", "destination's server", "busiest thread", "greatest speed-up"]
SIDES = ("the source", "`sync`", "the destination")


class ThreadTimes:
    """The CPU seconds that the threads of a process and of its children have used since this object was made."""

    def __init__(self, pid: int) -> None:
        self.pid = pid
        self.latest: dict[pathlib.Path, float] = {}
        self.sample()
        self.before = dict(self.latest)

    def sample(self) -> None:
        with contextlib.suppress(OSError):  # it has ended
            children = pathlib.Path(f"/proc/{self.pid}/task/{self.pid}/children").read_text().split()
            for pid in (self.pid, *children):
                self.sample_process(pathlib.Path(f"/proc/{pid}"))

    def sample_process(self, process: pathlib.Path) -> None:
        with contextlib.suppress(OSError):
            for thread in (process / "task").iterdir():
                self.latest[thread] = int((thread / "schedstat").read_text().split()[0]) / 1e9

    def seconds(self) -> list[float]:
        return [now - self.before.get(thread, 0) for thread, now in self.latest.items()]


@dataclasses.dataclass
class ProfiledRun(Run):
    sides: list[list[float]] = dataclasses.field(default_factory=list)  # the seconds of each thread, by SIDES

    def share(self, side: int, of_threads: Callable[[list[float]], float]) -> float:
        return of_threads(self.sides[side]) / sum(itertools.chain(*self.sides))

    def greatest_speed_up(self) -> float:
        return self.seconds / max(itertools.chain(*self.sides))


class ProfiledRace(Race):
    def sync(self, name: str, *flags: str) -> Run:
        self.settle()
        os.sync()
        source, target = (ThreadTimes(server_pid(end)) for end in (self.source, self.target))
        command = [str(self.runner.binary), "sync", self.source.address("source"), self.target.address(name), *flags]
        log = self.runner.folder / "sync.log"
        start = time.monotonic()
        with (
            log.open("wb") as output,
            subprocess.Popen(command, stdout=output, stderr=output, env=environment()) as process,
        ):
            sides = [source, ThreadTimes(process.pid), target]
            while process.poll() is None:
                time.sleep(SAMPLE_SECONDS)
                for side in sides:
                    side.sample()
        if process.returncode:
            sys.exit(f"the run failed: {log.read_text()}")
        seconds = time.monotonic() - start
        return ProfiledRun(seconds, cpu_seconds=0, peak_mib=0, sides=[side.seconds() for side in sides])

    def row_of(self, night: str) -> list[str]:
        runs = [run for run, _ in self.pairs[night] if isinstance(run, ProfiledRun)]

        def share(side: int, of_threads: Callable[[list[float]], float]) -> float:
            return statistics.median(run.share(side, of_threads) for run in runs)

        shares = [f"{share(side, sum) * 100:.0f} %" for side in range(len(SIDES))]
        busiest = max(range(len(SIDES)), key=lambda side: share(side, max))
        thread = f"{share(busiest, max) * 100:.0f} %, in {SIDES[busiest]}"
        speed_up = statistics.median(run.greatest_speed_up() for run in runs)
        return [self.source.title, night, *shares, thread, f"{speed_up:.1f}"]


def server_pid(end: Any) -> int:
    return int(end.server.made["pid"] if isinstance(end, ends.Postgres) else end.server.process.pid)


def profile(folder: pathlib.Path, options: argparse.Namespace) -> None:
    """The source has a server of its own, so that its sessions can be told from the destination's."""
    options.alone = True
    columns, rows = TABLES[options.table], []
    runner = Runner(options.binary.resolve(), folder, None)
    for name in options.sources:
        with open_end("postgres", folder, columns) as target, open_end(name, folder, columns) as source:
            assert isinstance(target, ends.Postgres)
            rounds = ProfiledRace(runner, source, target, options)
            rounds.prepare()
            for _ in range(options.rounds):
                rounds.run_round()
            rounds.check("target", "followed")
            rows += [rounds.row_of(night) for night in NIGHTS]
    table(HEAD, rows)


if __name__ == "__main__":
    with tempfile.TemporaryDirectory(prefix="flexi-bench-", dir=os.curdir) as scratch:
        profile(pathlib.Path(scratch).resolve(), parse(sys.argv[1:]))
