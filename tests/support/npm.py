# SPDX-License-Identifier: Apache-2.0
"""Packages of npm's that only tests want."""

import fcntl
import os
import pathlib
import shutil
import subprocess

INSTALL_SECONDS = 300


def modules_of(package: str) -> pathlib.Path | None:
    """The node_modules with "name@version", fetched once into the user's cache; None: it can't be had."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "flexiconnect-tests"
    cache.mkdir(parents=True, exist_ok=True)
    folder = cache / f"npm-{package}"
    with (cache / f"npm-{package}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            new = cache / f"npm-{package}.new"
            shutil.rmtree(new, ignore_errors=True)
            command = ["npm", "install", "--ignore-scripts", "--no-audit", "--no-fund", "--prefix", str(new), package]
            try:
                subprocess.run(command, capture_output=True, timeout=INSTALL_SECONDS, check=True)
            except OSError, subprocess.SubprocessError:
                return None
            new.rename(folder)
    return folder / "node_modules"
