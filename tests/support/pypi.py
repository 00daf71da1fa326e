# SPDX-License-Identifier: Apache-2.0
"""Packages of PyPI's that only tests want."""

import fcntl
import os
import pathlib
import shutil
import subprocess
import sys

INSTALL_SECONDS = 300


def folder_of(package, *options, platform=None):
    """Where "name==version" is, fetched once into the user's cache; None: it can't be had. `options` are pip's.
    `platform` is a wheel's tag for another processor."""
    folder = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "flexiconnect-tests" / package.replace("==", "-")
    if platform:
        folder = folder.parent / platform / folder.name
        options += (f"--platform={platform}", "--only-binary=:all:")
    folder.parent.mkdir(parents=True, exist_ok=True)
    with folder.with_suffix(".lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not folder.exists():
            new = folder.with_suffix(".new")
            shutil.rmtree(new, ignore_errors=True)
            command = [sys.executable, "-m", "pip", "install", "--quiet", "--disable-pip-version-check", *options, "--target", str(new), package]
            try:
                if subprocess.run(command, capture_output=True, timeout=INSTALL_SECONDS).returncode != 0:
                    return None
            except subprocess.TimeoutExpired:
                return None
            new.rename(folder)
    return folder


def venv_of(*packages, overrides=()):
    """A virtual environment with each "name==version", created once in the user's cache; None: they can't be had.
    `overrides` are installed afterwards, whatever versions the packages ask for."""
    cache = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache")) / "flexiconnect-tests"
    folder = cache / "+".join([*packages, *overrides]).replace("==", "-")
    folder.mkdir(parents=True, exist_ok=True)
    venv = folder / "venv"
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "installed").exists():  # a marker, because a virtual environment cannot be renamed
            subprocess.run([sys.executable, "-m", "venv", "--clear", "--without-pip", venv], check=True)
            pip = [sys.executable, "-m", "pip", f"--python={venv}/bin/python", "--disable-pip-version-check"]
            try:
                for wanted in filter(None, (packages, overrides)):
                    subprocess.run([*pip, "install", "--quiet", *wanted], timeout=3 * INSTALL_SECONDS, check=True)
            except subprocess.SubprocessError:
                return None
            (folder / "installed").touch()
    return venv
