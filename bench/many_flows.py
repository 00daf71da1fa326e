# SPDX-License-Identifier: Apache-2.0
"""Start-up, threads and memory of idle flows from a hook to a webhook or a table."""

import os
import pathlib
import tempfile
import time

from copy_runs import peak_mib
from flows import FlowServer
from processes import free_port, median, table

IDLE_SECONDS = 6


def idle_figures(binary: pathlib.Path, folder: pathlib.Path, count: int) -> list[float]:
    port = free_port()
    destinations = [
        f"http://127.0.0.1:{port}/{n}" if n % 2 else f"postgres://127.0.0.1:{port}/db/t{n}" for n in range(count)
    ]
    actions = "".join(f'[actions.f{n}]\nhook = "open"\nto = ["{to}"]\n' for n, to in enumerate(destinations))
    with tempfile.TemporaryDirectory(dir=folder) as own, FlowServer(binary, pathlib.Path(own), actions) as server:
        time.sleep(IDLE_SECONDS)
        return [server.ready_ms, len(os.listdir(f"/proc/{server.process.pid}/task")), peak_mib(server.process.pid)]


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, _seconds: int) -> None:
    print("### Idle flows\n")
    rows = [
        [f"{count:,}", *median([idle_figures(build / "flexiconnect", folder, count) for _ in range(rounds)])]
        for count in (100, 1000)
    ]
    table(["flows", "start-up ms", "threads", "peak MiB"], rows)
