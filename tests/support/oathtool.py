# SPDX-License-Identifier: Apache-2.0
"""Codes of a second factor."""

import shutil
import subprocess
import time

import pytest


def totp_code(secret, steps_ahead=0):
    """As oathtool computes it. The server accepts one step ahead, so a test gets a second code without waiting."""
    if not shutil.which("oathtool"):
        pytest.skip("not run: oathtool is not installed (make deps-test)")
    command = ["oathtool", "--totp", "--base32", f"--now=@{int(time.time()) + 30 * steps_ahead}", secret]
    return subprocess.run(command, capture_output=True, text=True, check=True).stdout.strip()
