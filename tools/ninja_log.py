# SPDX-License-Identifier: Apache-2.0
"""Reads compile times from Ninja's log."""

import re
from pathlib import Path


def compile_seconds(build: Path) -> dict[str, float]:
    """The elapsed time of each unit's latest compilation."""
    seconds = {}
    for line in (build / ".ninja_log").read_text().splitlines()[1:]:
        start, end, _, output, *_ = line.split("\t")
        if output.endswith((".o", ".pch")):
            seconds[re.sub(r"CMakeFiles/(\w+)\.dir/", r"\1: ", output)] = (int(end) - int(start)) / 1000
    return seconds
