# SPDX-License-Identifier: Apache-2.0
"""Tests that run make must also pass inside a recursive make, as in `make test-all`."""

import pathlib
import subprocess
import sys


def test_the_flags_of_an_outer_make_do_not_reach_a_test():
    test = "test_swarm_files.py::test_how_the_proxy_is_published_decides_how_it_is_updated"
    makefile = f"all:\n\t{sys.executable} -m pytest -q -p no:cacheprovider {test}\n"
    command = ["make", "--print-directory", "-f", "-"]
    done = subprocess.run(
        command, input=makefile, capture_output=True, text=True, timeout=120, cwd=pathlib.Path(__file__).parent
    )
    assert done.returncode == 0, done.stdout + done.stderr
