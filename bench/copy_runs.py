# SPDX-License-Identifier: Apache-2.0
"""Times one copy by FlexiConnect or by mq-bridge."""

import contextlib
import dataclasses
import json
import os
import pathlib
import re
import resource
import select
import shutil
import statistics
import subprocess
import sys
import time
from collections.abc import Callable
from typing import Any

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "tests/support"))

from pidfd import pidfd_open  # noqa: E402

TIMEOUT_SECONDS = 600
POLL_SECONDS = 0.003
MEMORY_POLL_SECONDS = 0.02  # each poll takes time from a process that uses all cores
MIB = 1 << 20
PEER_PACKAGE = "mq-bridge==1.2.0"
PEER_SCRIPT = """
import json, sys, time, mq_bridge
# The first route initialises the library.
open("empty", "w").close()
mq_bridge.Route.from_config({"input": {"file": {"path": "empty"}}, "exit_on_empty": True}).run()
route = mq_bridge.Route.from_config(json.loads(sys.argv[1]))
print(time.process_time(), flush=True)
sys.stdin.readline()
route.run()
"""


@dataclasses.dataclass
class Run:
    seconds: float
    cpu_seconds: float
    peak_mib: float
    state_mib: float = 0
    temporary_mib: float = 0


@dataclasses.dataclass
class Row:
    """The lists have one entry per round. Ratios are taken within a round."""

    title: str
    count: int
    peer_name: str = "mq-bridge"
    bare_name: str = "a bare client"
    ours: list[Run] = dataclasses.field(default_factory=list)
    peer: list[Run] = dataclasses.field(default_factory=list)
    bare_seconds: list[float] = dataclasses.field(default_factory=list)
    file_seconds: list[float] = dataclasses.field(default_factory=list)

    def cells(self) -> list[Any]:
        others = {
            self.peer_name: [run.seconds for run in self.peer],
            self.bare_name: self.bare_seconds,
            "file → file": self.file_seconds,
        }
        ratios = [
            f"{statistics.median(seconds / run.seconds for seconds, run in zip(other, self.ours, strict=True)):.2f} × {name}"
            for name, other in others.items()
            if other
        ]
        columns = [
            [self.count / run.seconds for run in self.ours],
            *([run.cpu_seconds * 1e6 / self.count for run in runs] for runs in (self.ours, self.peer)),
            [run.peak_mib for run in self.ours],
            [run.state_mib for run in self.ours],
        ]
        rate, *costs = (statistics.median(column) if column else "–" for column in columns)
        return [self.title, f"{self.count:,}", rate, ", ".join(ratios) or "–", *costs]


def environment(**more: str) -> dict[str, str]:
    return {name: value for name, value in os.environ.items() if not name.startswith("FLEXI_")} | more


def peak_mib(pid: int) -> float:
    """0 once the process has ended. getrusage() would include the memory of this process, from which it was forked."""
    found = re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{pid}/status").read_text())
    return int(found.group(1)) / 1024 if found else 0


def temporary_mib(pid: int) -> float:
    """Of its open files that have no name or a hidden one, and of those to which DuckDB spills."""
    blocks = 0
    with contextlib.suppress(OSError):  # it has closed one, or ended
        for file in pathlib.Path(f"/proc/{pid}/fd").iterdir():
            status = file.stat()
            path = file.readlink()
            is_temporary = status.st_nlink == 0 or path.name.startswith(".") or path.parent.suffix == ".tmp"
            blocks += status.st_blocks if is_temporary else 0
    return blocks * 512 / MIB


def children_cpu_seconds() -> float:
    usage = resource.getrusage(resource.RUSAGE_CHILDREN)
    return usage.ru_utime + usage.ru_stime


def watch(
    process: subprocess.Popen[bytes],
    start: float,
    complete: Callable[[], bool] | None,
    log: pathlib.Path,
    *,
    ends: bool,
    watches_disk: bool = False,
) -> Run:
    """The clock stops when the destination has all messages or, without `complete`, when the process exits. One that
    does not end by itself is then stopped."""
    cpu_before, peak, disk = children_cpu_seconds(), 0.0, 0.0
    ended = pidfd_open(process.pid)
    try:
        while True:
            running = process.poll() is None
            if running:
                peak = max(peak, peak_mib(process.pid))
                disk = max(disk, temporary_mib(process.pid) if watches_disk else 0)
            if complete() if complete else process.returncode == 0:
                break
            if process.returncode or time.monotonic() - start > TIMEOUT_SECONDS:
                sys.exit(f"the copy did not complete: {log.read_text()}")
            if complete:
                time.sleep(POLL_SECONDS)
            else:
                select.select([ended], [], [], MEMORY_POLL_SECONDS)
        seconds = time.monotonic() - start
        if not ends:
            process.terminate()
        if process.wait(TIMEOUT_SECONDS) and ends:
            sys.exit(f"the copy failed: {log.read_text()}")
    finally:
        os.close(ended)
        process.kill()
        process.wait()
    return Run(seconds, children_cpu_seconds() - cpu_before, peak, temporary_mib=disk)


@dataclasses.dataclass
class Runner:
    binary: pathlib.Path
    folder: pathlib.Path
    peer_folder: pathlib.Path | None

    def ours(self, addresses: list[str], complete: Callable[[], bool] | None, stdin: Any = subprocess.DEVNULL) -> Run:
        data, log = self.folder / "data", self.folder / "copy.log"
        command = [str(self.binary), "copy", *addresses, "--data-dir", str(data)]
        os.sync()
        start = time.monotonic()
        with log.open("wb") as output:
            process = subprocess.Popen(
                command, stdin=stdin, stdout=output, stderr=output, cwd=self.folder, env=environment()
            )
        run = watch(process, start, complete, log, ends=not complete or addresses[0].startswith(("file:", "-")))
        run.state_mib = sum(file.stat().st_size for file in data.rglob("*") if file.is_file()) / MIB
        shutil.rmtree(data)
        return run

    def sync(self, arguments: list[str], *, watches_disk: bool = False) -> Run:
        log = self.folder / "sync.log"
        os.sync()
        start = time.monotonic()
        with log.open("wb") as output:
            command = [str(self.binary), "sync", *arguments]
            process = subprocess.Popen(command, stdout=output, stderr=output, cwd=self.folder, env=environment())
        return watch(process, start, None, log, ends=True, watches_disk=watches_disk)

    def peer(self, source: dict[str, Any], destination: dict[str, Any], complete: Callable[[], bool]) -> Run:
        """Starting Python and initialising the library count neither as time nor as CPU time."""
        log = self.folder / "peer.log"
        command = [
            sys.executable,
            "-c",
            PEER_SCRIPT,
            json.dumps({"input": source, "output": destination, "batch_size": 1024}),
        ]
        variables = environment(PYTHONPATH=str(self.peer_folder))
        with (
            log.open("wb") as errors,
            subprocess.Popen(
                command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, stderr=errors, cwd=self.folder, env=variables
            ) as process,
        ):
            assert process.stdin
            assert process.stdout
            startup_cpu = process.stdout.readline()
            if not startup_cpu:
                sys.exit(f"mq-bridge did not start: {log.read_text()}")
            os.sync()
            process.stdin.close()
            run = watch(process, time.monotonic(), complete, log, ends=False)
        run.cpu_seconds -= float(startup_cpu)
        return run
