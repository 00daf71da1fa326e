# SPDX-License-Identifier: Apache-2.0
"""Programs in Go: the newest Go of this machine, and the tests' own programs, built once."""

import fcntl
import functools
import glob
import hashlib
import os
import pathlib
import re
import subprocess

SOURCES = pathlib.Path(__file__).resolve().parents[1] / "go"
BUILD_SECONDS = 300
PLACES = ("/usr/local/go/bin/go", "/usr/lib/go/bin/go", "/usr/lib/go-*/bin/go")


def version_of(program: str) -> tuple[int, ...]:
    """(1, 19, 8) of "go version go1.19.8 linux/amd64"; nothing where it does not run."""
    try:
        said = subprocess.run([program, "version"], capture_output=True, text=True, timeout=60).stdout
    except OSError:
        return ()
    found = re.search(r"go(\d+(?:\.\d+)*)", said)
    return tuple(int(part) for part in found.group(1).split(".")) if found else ()


@functools.cache
def go() -> str | None:
    """The newest one: Debian's is too old for some of what the tests build."""
    on_path = [str(pathlib.Path(folder) / "go") for folder in os.get_exec_path()]
    found = {
        os.path.realpath(program)
        for pattern in (*on_path, *PLACES)
        for program in glob.glob(pattern)
        if os.access(program, os.X_OK)
    }
    return max(found, key=version_of, default=None)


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
        return None, "not run: no go (apt install golang-go)"
    sources = sorted((SOURCES / name).glob("*.go"))
    digest = hashlib.sha256(
        b"".join(source.read_bytes() for source in sources) + str(version_of(compiler)).encode()
    ).hexdigest()[:16]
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
