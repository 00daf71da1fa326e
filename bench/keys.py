# SPDX-License-Identifier: Apache-2.0
"""Requests with an API key in production, beside anonymous ones without it."""

import pathlib
import statistics
import subprocess
import tempfile

from processes import flexiconnect, log_body, table, wrk

BODIES = {"log `stored`": log_body(), "no action, so only the check adds work": '{"action":"hit"}'}


def rate(folder: pathlib.Path, binary: pathlib.Path, body: str, seconds: int, with_key: bool) -> float:
    with (
        tempfile.TemporaryDirectory(dir=folder) as data,
        flexiconnect(binary, data, f"--production={with_key}") as server,
    ):
        key = subprocess.run(
            [binary, "keys", "add", "bench", "--actions", "log", "--data-dir", data],
            capture_output=True,
            text=True,
            check=True,
        ).stdout
        return float(wrk(folder, server.url, "/handle", body, 64, seconds, key=key.strip() if with_key else None)[0])


def measure(folder: pathlib.Path, build: pathlib.Path, rounds: int, seconds: int) -> None:
    print("### API keys\n")
    rows = []
    for name, body in BODIES.items():
        orders = [(False, True) if number % 2 else (True, False) for number in range(rounds)]
        pairs = [
            {with_key: rate(folder, build / "flexiconnect", body, seconds, with_key) for with_key in order}
            for order in orders
        ]
        ratios = [pair[True] / pair[False] for pair in pairs]
        rows.append(
            [
                name,
                statistics.median(pair[True] for pair in pairs),
                statistics.median(ratios),
                f"{min(ratios):.2f} to {max(ratios):.2f}",
            ]
        )
    table(["`POST /handle`, 64 connections", "per second with a key", "ratio to anonymous", "range"], rows)
