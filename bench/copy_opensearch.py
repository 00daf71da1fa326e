# SPDX-License-Identifier: Apache-2.0
"""JSON Lines into OpenSearch, beside a bare client that sends prepared bulk requests of the same size, one at a time
and with ids of the same form."""

import importlib
import json
import random
import sys
import time
from typing import Any

from copy_data import write_input
from copy_runs import Row, Runner

REQUEST_DOCUMENTS = 16_384
WARM_UP_DOCUMENTS = 200_000


def bare_load(server: Any, index: str, lines: list[bytes]) -> float:
    actions = [
        b'{"create":{"_id":"%016x%016x"}}\n%s\n' % (number * len(line), random.getrandbits(64), line)
        for number, line in enumerate(lines)
    ]
    bodies = [
        b"".join(actions[first : first + REQUEST_DOCUMENTS]) for first in range(0, len(actions), REQUEST_DOCUMENTS)
    ]
    start = time.monotonic()
    for body in bodies:
        if server.send("POST", f"/{index}/_bulk?filter_path=errors", body) != (200, b'{"errors":false}'):
            sys.exit("a bulk request of the bare client failed")
    return time.monotonic() - start


def verify_and_drop(server: Any, index: str, lines: list[bytes]) -> None:
    """By the count, the sum of the numbers, and a sample."""
    server.call("POST", f"{index}/_refresh")
    found = server.call("POST", f"{index}/_search", {"size": 1000, "aggs": {"n": {"stats": {"field": "n"}}}})
    numbers, sample = found["aggregations"]["n"], [hit["_source"] for hit in found["hits"]["hits"]]
    if (numbers["count"], numbers["sum"]) != (len(lines), sum(range(len(lines)))) or any(
        each != json.loads(lines[each["n"]]) for each in sample
    ):
        sys.exit(f"the index {index} differs from the input")
    server.call("DELETE", index)


def measure(runner: Runner, count: int, rounds: int) -> Row:
    row, folder = Row("JSON Lines → OpenSearch", count), runner.folder / "opensearch"
    folder.mkdir()
    given = write_input(folder / "in.jsonl", count)
    lines = given.read_bytes().splitlines()
    server = importlib.import_module("search_server").Server(folder)
    server.java_options = ["-Xms1g", "-Xmx1g"]
    server.start()
    try:
        # Both, because they take different paths through the server.
        warm_up = write_input(folder / "warm.jsonl", min(count, WARM_UP_DOCUMENTS))
        bare_load(server, "warm", warm_up.read_bytes().splitlines())
        runner.ours([f"file:{warm_up}", server.url("warm")], None)
        server.call("DELETE", "warm")
        for number in range(rounds):
            for index in ("bare", "ours") if number % 2 else ("ours", "bare"):
                server.create(index)
                if index == "bare":
                    row.bare_seconds.append(bare_load(server, index, lines))
                else:
                    row.ours.append(runner.ours([f"file:{given}", server.url(index)], None))
                verify_and_drop(server, index, lines)
    finally:
        server.kill()
    return row
