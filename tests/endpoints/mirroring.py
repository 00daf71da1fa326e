# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect mirror` and `verify`, run as a user does."""

import contextlib
import json
import subprocess

from program import BINARY, clean_environment


def run(folder, *arguments, status=0, **settings):
    done = subprocess.run(
        [BINARY, *arguments], cwd=folder, env=clean_environment(settings), capture_output=True, text=True, timeout=150
    )
    assert done.returncode == status, done.stdout + done.stderr
    return done


def verify(folder, *arguments, status=0):
    """The report of each table, by its name."""
    return {
        table["name"]: table
        for table in json.loads(run(folder, "verify", "--json", *arguments, status=status).stdout)["tables"]
    }


@contextlib.contextmanager
def mirroring(folder, *arguments, stderr=None):
    with subprocess.Popen(
        [BINARY, "mirror", *arguments], cwd=folder, env=clean_environment({}), stderr=stderr
    ) as process:
        try:
            yield process
        finally:
            process.kill()
