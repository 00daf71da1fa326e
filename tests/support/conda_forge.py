# SPDX-License-Identifier: Apache-2.0
"""Servers that Debian 12 lacks, or has in an older version only. micromamba installs each from conda-forge, once.

FLEXI_TEST_VERSIONS names a row of VERSIONS. A server that the row does not name is the system's.
"""

import fcntl
import functools
import os
import pathlib
import shutil
import subprocess

VERSIONS = {
    "default": {"mongodb": "7.0"},
    "newest": {"mongodb": "8.3", "rabbitmq-server": "4.2", "postgresql": "18", "valkey-server": "9.1"},
    "oldest": {"mongodb": "4.2"},
}
SELECTED = os.environ.get("FLEXI_TEST_VERSIONS", "default")
INSTALL_SECONDS = 600


def cache():
    # PostgreSQL does not run as root, and its user cannot read root's home folder.
    home = pathlib.Path(os.environ.get("XDG_CACHE_HOME", pathlib.Path.home() / ".cache"))
    return (pathlib.Path("/var/cache") if os.geteuid() == 0 else home) / "flexiconnect-tests"


def install(package, version):
    folder = cache() / f"{package}-{version}"
    folder.mkdir(parents=True, exist_ok=True)
    with (folder / "lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if not (folder / "installed").exists():
            shutil.rmtree(folder / "prefix", ignore_errors=True)
            command = [
                "micromamba",
                "create",
                "--yes",
                "--prefix",
                folder / "prefix",
                "--channel",
                "conda-forge",
                f"{package}={version}",
            ]
            subprocess.run(command, capture_output=True, timeout=INSTALL_SECONDS, check=True)
            (folder / "installed").touch()
    return folder / "prefix"


@functools.cache
def prefix(package):
    """Where the selected version is installed, or None for the system's server. Only the default row may fall back to
    that."""
    version = VERSIONS[SELECTED].get(package)
    try:
        return install(package, version) if version else None
    except (OSError, subprocess.SubprocessError) as error:
        if SELECTED == "default":
            return None
        raise RuntimeError(
            f"FLEXI_TEST_VERSIONS={SELECTED} needs {package} {version}, and micromamba could not install it: {error}"
        ) from error
