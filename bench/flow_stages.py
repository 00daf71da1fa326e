# SPDX-License-Identifier: Apache-2.0
"""The steps in a server: their rate, the CPU time of each stage, and the rate to which the serial stages limit them."""

import pathlib
import re
import shutil
import statistics
import time
import json

from copy_data import size_of, verify_file
from copy_runs import peak_mib
from copy_steps import STEPS, write_orders
from flows import FlowServer, wait_until
from processes import table

CORES = 16
MAX_STEP_WORKERS = 12
RETENTIONS = {"default retention": "", "no retention": 'retention = "0s"\n'}


def cpu_seconds(server: FlowServer) -> dict[str, float]:
    """By stage. "SQLite" stands for all threads that are not the pipeline's."""
    seconds = {"source": 0.0, "SQLite": 0.0}
    for thread in pathlib.Path(f"/proc/{server.process.pid}/task").iterdir():
        name = (thread / "comm").read_text().strip()
        if name != "flow worker":
            seconds[name if name == "source" else "SQLite"] += int((thread / "schedstat").read_text().split()[0]) / 1e9
    server.connection.request("GET", "/metrics")
    metrics = server.connection.getresponse().read().decode()
    stages = re.findall(r'^flexi_flow_cpu_seconds_total\{stage="(\w+)"\} (\S+)', metrics, re.MULTILINE)
    return seconds | {stage: float(value) for stage, value in stages}


def one_round(binary: pathlib.Path, given: pathlib.Path, wanted: pathlib.Path, count: int, setting: str) -> list[float]:
    folder = given.parent / "server"
    folder.mkdir()
    output = folder / "out.jsonl"
    action = f'[actions.orders]\nsteps = {json.dumps(STEPS)}\nto = ["file:{output}"]\n{setting}'
    with FlowServer(binary, folder, action) as server:
        before, start = cpu_seconds(server), time.monotonic()
        server.reload(f'{action}from = ["file:{given}"]\n')
        wait_until(lambda: size_of(output) >= size_of(wanted), "the outputs")
        rate = count / (time.monotonic() - start)
        each = {stage: (seconds - before.get(stage, 0)) * 1e6 / count for stage, seconds in cpu_seconds(server).items()}
        peak = peak_mib(server.process.pid)
    verify_file(output, wanted)
    shutil.rmtree(folder)
    serial = [each["source"], each["commit"] + each["SQLite"], each["delivery"]]
    return [rate, *serial, each["steps"], 1e6 / max(*serial, each["steps"] / MAX_STEP_WORKERS), peak]


def measure(binary: pathlib.Path, folder: pathlib.Path, count: int, rounds: int) -> None:
    given, wanted = write_orders(folder, count)
    rows = []
    for title, setting in RETENTIONS.items():
        results = [one_round(binary, given, wanted, count, setting) for _ in range(rounds)]
        rows.append([title, *map(statistics.median, zip(*results, strict=True))])
    stages = ["read µs", "commit µs", "delivery µs", "steps µs, in parallel"]
    table(["steps in a server", "per second", *stages, f"ceiling on {CORES} cores", "peak MiB"], rows)
    given.unlink()
    wanted.unlink()
