# SPDX-License-Identifier: Apache-2.0
"""The tests' own programs in Go, built once."""

import fcntl
import hashlib
import os
import pathlib
import shutil
import subprocess

SOURCES = pathlib.Path(__file__).resolve().parents[1] / "go"
BUILD_SECONDS = 300


def go() -> str | None:
    return shutil.which("go")


def environment() -> dict[str, str]:
    """For a build, which asks no version control."""
    return os.environ | {"GOFLAGS": "-buildvcs=false"}


def tool_environment() -> dict[str, str]:
    """For a tool that runs only briefly, so that inlining and debug information would cost more than they give."""
    return os.environ | {"GOFLAGS": "-buildvcs=false -gcflags=all=-l -ldflags=-w", "GOGC": "400"}


def program(name: str) -> tuple[pathlib.Path | None, str | None]:
    """tests/go/<name>, built into the user's cache; or why there is none."""
    compiler = go()
    if not compiler:
        return None, "not run: no go (install Go 1.27)"
    sources = [SOURCES / "go.mod", *sorted((SOURCES / name).glob("*.go"))]
    digest = hashlib.sha256(b"".join(source.read_bytes() for source in sources)).hexdigest()[:16]
    folder = (
        pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
        / "flexiconnect-tests"
        / f"{name}-{digest}"
    )
    folder.mkdir(parents=True, exist_ok=True)
    binary = folder / name
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not binary.exists():
            built = subprocess.run(
                [compiler, "build", "-o", str(binary) + ".new", f"./{name}"],
                cwd=SOURCES,
                env=tool_environment(),
                capture_output=True,
                text=True,
                timeout=BUILD_SECONDS,
            )
            assert built.returncode == 0, f"{compiler} build: {built.stderr}"
            pathlib.Path(str(binary) + ".new").rename(binary)
    return binary, None
