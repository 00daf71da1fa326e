# SPDX-License-Identifier: Apache-2.0
"""Runs the README's examples with an installed program."""

import os
import subprocess
import sys

from deb_package import ROOT


def check_readme(program):
    """In another process, because the system tests choose their program when they are imported."""
    done = subprocess.run(
        [sys.executable, "-m", "pytest", "-q", f"{ROOT}/tests/system/test_tutorials.py::test_the_readme"],
        env=os.environ | {"FLEXI_BINARY": str(program)},
        capture_output=True,
        text=True,
        timeout=600,
    )
    assert done.returncode == 0 and "1 passed" in done.stdout, done.stdout + done.stderr
