# SPDX-License-Identifier: Apache-2.0
"""Records which C++ files have passed a check, by content, in the user's cache. All clones share the records."""

import functools
import hashlib
import os
import re
import shutil
import subprocess
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
FOLDER = Path(os.environ.get("XDG_CACHE_HOME", Path.home() / ".cache")) / "flexiconnect-tests/passed"


@functools.cache
def direct_includes(file: Path) -> list[Path]:
    """The project's files that `file` includes. A generated header is represented by all schemas."""
    found = []
    for name in re.findall(r'^\s*#\s*include\s*["<](.+?)[">]', file.read_text(errors="replace"), re.M):
        if name.endswith((".pb.h", ".capnp.h")):
            found += [
                *ROOT.glob("schemas/**/*.proto"),
                *ROOT.glob("schemas/*.capnp"),
                *ROOT.glob("tests/grpc/**/*.proto"),
            ]
        found += [path.resolve() for folder in (file.parent, ROOT / "src", ROOT) if (path := folder / name).is_file()][
            :1
        ]
    return found


def with_includes(file: Path) -> set[Path]:
    """The file and the project's files that it includes, directly or not."""
    found, pending = {file}, [file]
    while pending:
        new = set(direct_includes(pending.pop())) - found
        found |= new
        pending += new
    return found


@functools.cache
def digest(file: Path) -> str:
    return hashlib.sha256(file.read_bytes()).hexdigest()


@functools.cache
def toolchain_versions() -> str:
    """The versions of the compilers and the system's headers; empty if they are unknown."""
    if not shutil.which("dpkg-query"):
        return ""
    commands = (["dpkg-query", "--show", "clang*", "*-dev"], [os.environ.get("CXX", "c++"), "--version"])
    return "".join(subprocess.run(command, capture_output=True, text=True, check=False).stdout for command in commands)


class Check:
    """One check of one file. `rules` are the files that define the check."""

    def __init__(self, file: Path, flags: Iterable[str], rules: Iterable[Path]) -> None:
        inputs = [f"{path} {digest(path)}" for path in (*rules, *sorted(with_includes(file)))]
        text = "\0".join([str(file), *flags, *inputs, toolchain_versions()])
        self.key = hashlib.sha256(text.replace(str(ROOT), "").encode()).hexdigest()

    def has_passed(self) -> bool:
        return bool(toolchain_versions()) and (FOLDER / self.key).exists()

    def record_pass(self) -> None:
        FOLDER.mkdir(parents=True, exist_ok=True)
        (FOLDER / self.key).touch()
