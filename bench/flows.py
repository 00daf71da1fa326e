# SPDX-License-Identifier: Apache-2.0
"""The pipeline within a server: large backlogs, latency while it is idle or busy, and search."""

import contextlib
import copy
import http.client
import http.server
import json
import pathlib
import shutil
import statistics
import subprocess
import sys
import threading
import time
import urllib.parse
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from typing import Any

from copy_data import size_of, verify_file, write_input
from copy_runs import POLL_SECONDS, TIMEOUT_SECONDS, environment, peak_mib
from processes import Server, log_body, median, table

LIMITS = '[queue]\nmax_messages = 100000000\nmax_bytes = "16GiB"\n'


class FlowServer(Server):
    def __init__(self, binary: pathlib.Path, folder: pathlib.Path, actions: str) -> None:
        self.settings = folder / "flows.toml"
        self.settings.write_text(LIMITS + actions)
        listeners = {f"FLEXI_{transport}_LISTEN": "127.0.0.1:0" for transport in ("HTTP", "GRPC", "RPC")}
        super().__init__(
            [binary, "--config", self.settings],
            environment(FLEXI_DATA_DIR=str(folder / "data"), FLEXI_PRODUCTION="false", **listeners),
            r"ready at http://(\S+)",
        )
        self.connection = http.client.HTTPConnection(self.url, timeout=TIMEOUT_SECONDS)

    def call(self, method: str, path: str, body: str = "") -> Any:
        self.connection.request(method, path, body.encode(), {"Content-Type": "application/json"})
        answer = json.load(self.connection.getresponse())
        if answer["error"]:
            sys.exit(f"{method} {path}: {answer['message']}")
        return answer.get("data")

    def reload(self, actions: str) -> None:
        self.settings.write_text(LIMITS + actions)
        self.call("POST", "/system/reload")

    def latency(
        self, method: str, path: str, body: str = "", until: Callable[[], bool] | None = None, count: int = 500
    ) -> list[float]:
        """p50 and p99 in milliseconds of one request at a time: `count` of them, or as many as fit before `until`
        holds."""
        times: list[float] = []
        deadline = time.monotonic() + TIMEOUT_SECONDS
        while len(times) < (2 if until else count) or (until and not until() and time.monotonic() < deadline):
            start = time.monotonic()
            self.call(method, path, body)
            times.append((time.monotonic() - start) * 1000)
            time.sleep(0.001)
        return [statistics.median(times), statistics.quantiles(times, n=100, method="inclusive")[98]]


def wait_until(condition: Callable[[], Any], what: str, pause: float = POLL_SECONDS) -> None:
    deadline = time.monotonic() + TIMEOUT_SECONDS
    while not condition():
        if time.monotonic() > deadline:
            sys.exit(f"timed out waiting for {what}")
        time.sleep(pause)


@contextlib.contextmanager
def unavailable_webhook() -> Iterator[tuple[str, list[str]]]:
    """The address of a receiver that answers 503, and the ids that it has seen."""
    ids: list[str] = []

    class Handler(http.server.BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            self.rfile.read(int(self.headers["Content-Length"]))
            ids.append(self.headers["X-Flexi-Id"])
            with contextlib.suppress(ConnectionError):
                self.send_error(503)

        def log_message(self, *_: Any) -> None:
            pass

    class Receiver(http.server.ThreadingHTTPServer):
        request_queue_size = 256

    with Receiver(("127.0.0.1", 0), Handler) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield f"http://127.0.0.1:{server.server_port}/", ids
        finally:
            server.shutdown()


def backlog_row(binary: pathlib.Path, folder: pathlib.Path, count: int) -> list[float]:
    """Builds a backlog during an outage, restarts, and then points the destination at a file."""
    folder.mkdir()
    given, output = write_input(folder / "in.jsonl", count), folder / "out.jsonl"

    def action(url: str) -> str:
        return f'[actions.orders]\nfrom = ["file:{given}"]\nto = [{{ name = "out", url = "{url}" }}]\n'

    with unavailable_webhook() as (webhook, ids):
        with FlowServer(binary, folder, action(webhook)) as server:
            wait_until(lambda: ids and server.call("GET", "/system")["queue"]["depth"] == count, "the backlog", 0.1)
            filling_mib = peak_mib(server.process.pid)
        with FlowServer(binary, folder, action(webhook)) as server:
            if (state := server.call("GET", f"/receipts/{ids[0]}")["state"]) != "queued":
                sys.exit(f"the receipt of a pending message says {state}")
            receipt_ms = server.latency("GET", f"/receipts/{ids[0]}", count=20)[0]
            start = time.monotonic()
            server.reload(action(f"file:{output}"))
            wait_until(lambda: size_of(output) >= size_of(given), "the backlog to drain")
            row = [
                count / (time.monotonic() - start),
                filling_mib,
                peak_mib(server.process.pid),
                server.ready_ms,
                receipt_ms,
            ]
    verify_file(output, given)
    shutil.rmtree(folder)
    return row


def measure_backlogs(binary: pathlib.Path, folder: pathlib.Path, count: int, rounds: int) -> None:
    rows = [
        [f"{size:,}", *median([backlog_row(binary, folder / "backlog", size) for _ in range(rounds)])]
        for size in (count, 10 * count)
    ]
    table(["backlog", "drained/s", "peak MiB, filling", "peak MiB, draining", "start-up ms", "receipt ms"], rows)


def latencies(binary: pathlib.Path, folder: pathlib.Path, given: pathlib.Path) -> dict[str, list[float]]:
    folder.mkdir()
    output = folder / "out.jsonl"
    idle = f'[actions.single]\nto = ["file:{folder}/single.jsonl"]\n'
    message = json.dumps({"action": "single", "ack": "stored", "single": {"text": "x" * 88}})
    with FlowServer(binary, folder, idle) as server:
        rows = {
            "one message to a file, `stored`": server.latency("POST", "/handle", message),
            "`POST /`": server.latency("POST", "/"),
            "log `stored`": server.latency("POST", "/handle", log_body()),
        }
        server.reload(f'{idle}[actions.bulk]\nfrom = ["file:{given}"]\nto = ["file:{output}"]\n')
        rows["log `stored` beside a busy flow"] = server.latency(
            "POST", "/handle", log_body(), lambda: size_of(output) >= size_of(given)
        )
    verify_file(output, given)
    shutil.rmtree(folder)
    return rows


def measure_latency(binaries: list[pathlib.Path], folder: pathlib.Path, count: int, rounds: int) -> None:
    """A second binary is the baseline; the two take turns."""
    given = write_input(folder / "busy.jsonl", count)
    results = [[latencies(binary, folder / "latency", given) for binary in binaries] for _ in range(rounds)]
    rows = [
        [name, *median([[value for each in result for value in each[name]] for result in results])]
        for name in results[0][0]
    ]
    table(["latency in ms", "p50", "p99", "baseline p50", "baseline p99"][: len(rows[0])], rows)
    given.unlink()


def search_seconds(server: FlowServer, query: dict[str, str], expected: int) -> float:
    """Follows the cursor through all retained messages."""
    start, found, cursor = time.monotonic(), 0, {"cursor": ""}
    while True:
        server.connection.request("GET", "/flows/messages?" + urllib.parse.urlencode(query | cursor))
        answer = json.load(server.connection.getresponse())
        found += len(answer["data"]["messages"])
        if not (cursor := {"cursor": answer.get("next", "")})["cursor"]:
            break
    if found != expected:
        sys.exit(f"the search {query} found {found} messages instead of {expected}")
    return time.monotonic() - start


def measure_search(binary: pathlib.Path, folder: pathlib.Path, count: int, rounds: int) -> None:
    """The peer is `grep -ic` on the same messages in a file. Meanwhile, another client sends single messages through
    the same action."""
    folder.mkdir()
    given, output = folder / "in.jsonl", folder / "out.jsonl"
    with given.open("w") as file:
        for number in range(count):
            file.write(
                json.dumps(
                    {
                        "order": {"id": number},
                        "customer": f"c{number}x",
                        "state": "paid",
                        "note": f"{number * 7919:040x}",
                    }
                )
                + "\n"
            )
    queries = {
        "a word": ({"q": "c17x"}, 1),
        "a JSON field": ({"field": "order.id=17"}, 1),
        "a JSON field whose value is in every message": ({"field": "customer=paid"}, 0),
        "a key": ({"key": "17"}, 0),
        "a state": ({"state": "filtered"}, 0),
    }
    message = json.dumps({"action": "orders", "ack": "stored", "orders": {}})
    with (
        FlowServer(binary, folder, f'[actions.orders]\nfrom = ["file:{given}"]\nto = ["file:{output}"]\n') as server,
        ThreadPoolExecutor(1) as pool,
    ):
        wait_until(lambda: size_of(output) >= size_of(given), "the messages")
        caller = copy.copy(server)
        caller.connection = http.client.HTTPConnection(server.url, timeout=TIMEOUT_SECONDS)
        rows: list[list[Any]] = [["none", "", "", *caller.latency("POST", "/handle", message)]]
        for name, (query, expected) in queries.items():
            results = []
            for _ in range(rounds):
                start = time.monotonic()
                subprocess.run(["grep", "-ic", "c17x", given], capture_output=True, check=True)
                peer = time.monotonic() - start
                search = pool.submit(search_seconds, server, query, expected)
                delivery = caller.latency("POST", "/handle", message, search.done)
                results.append([search.result(), search.result() / peer, *delivery])
            rows.append([name, *median(results)])
    table([f"search of {count:,} messages for", "seconds", "× grep's time", "delivery p50 ms", "p99"], rows)
    shutil.rmtree(folder)
