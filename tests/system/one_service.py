# SPDX-License-Identifier: Apache-2.0
"""One service alone, or all of them, as a process of its own."""

import contextlib
import json
import pathlib
import subprocess
from collections.abc import Iterator

from program import BINARY, CHEAP_HASHES, DEVELOPMENT, clean_environment
from waiting import eventually


@contextlib.contextmanager
def part(
    folder: pathlib.Path, role: str, **settings: object
) -> Iterator[tuple[subprocess.Popen[bytes], dict[str, str]]]:
    """Gives the process, and where it listens, by transport. Without a role it has all services."""
    folder.mkdir()
    listen = {f"FLEXI_{transport}_LISTEN": "127.0.0.1:0" for transport in ("HTTP", "GRPC", "RPC")}
    environment = clean_environment(
        listen
        | {"FLEXI_DATA_DIR": folder / "data", "FLEXI_STORAGE": "embedded", "FLEXI_LOG_FORMAT": "json"}
        | CHEAP_HASHES
        | DEVELOPMENT
        | settings
    )
    log = folder / "log.jsonl"
    with log.open("wb") as stderr:
        process = subprocess.Popen(
            [str(BINARY), *filter(None, [role])],
            stdout=subprocess.DEVNULL,
            stderr=stderr,
            stdin=subprocess.DEVNULL,
            cwd=folder,
            env=environment,
        )
    try:
        ready = eventually(
            lambda: next(
                (line for line in map(json.loads, log.read_text().splitlines()) if line["event"] == "ready"), None
            ),
            f"the {role or 'program'} is ready",
        )
        yield process, {end.split(":")[0]: end for end in [ready["url"], *ready.get("also", "").split()]}
    finally:
        process.terminate()
        process.wait(20)
