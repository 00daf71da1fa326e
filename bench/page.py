# SPDX-License-Identifier: Apache-2.0
"""Writes the results of one run into the benchmarks page, between its markers, and the charts beside it."""

import hashlib
import os
import pathlib
import re
import subprocess
import sys
import time

import chart
import heat_map

BEGIN, END = "<!-- make bench writes the following -->\n", "<!-- end of what make bench writes -->\n"
HEAT_MAP = "matrix.svg"


class Results:
    """The output of each part is kept, so that a failure repeats only that part. Results of another program or day are
    never mixed in."""

    def __init__(self, build: pathlib.Path) -> None:
        self.build, self.day = build, time.strftime("%Y-%m-%d")
        digest = hashlib.sha256((build / "flexiconnect").read_bytes()).hexdigest()
        self.folder = build / "bench-results" / f"{self.day}-{digest[:12]}"
        self.folder.mkdir(parents=True, exist_ok=True)

    def measure(self, part: str, rounds: int, seconds: int) -> None:
        if (self.folder / part).exists():
            return
        command = [
            sys.executable,
            str(pathlib.Path(__file__).with_name("run.py")),
            str(self.build),
            part,
            f"--rounds={rounds}",
            f"--seconds={seconds}",
        ]
        done = subprocess.run(command, stdout=subprocess.PIPE, text=True, check=False)
        text = done.stdout.partition("\n\n")[2]
        print(text, flush=True)
        if done.returncode == 0 and "\n|" in text:
            (self.folder / part).write_text(f"{text}`bench/run.py build/release {' '.join(command[3:])}`\n\n")

    def write(self, page: pathlib.Path, parts: list[str]) -> None:
        if missing := [part for part in parts if not (self.folder / part).exists()]:
            sys.exit(f"{page} is unchanged, because these parts have no result: {' '.join(missing)}")
        texts, image = {part: (self.folder / part).read_text() for part in parts}, page.with_suffix(".svg")
        matrix, copy_matrix = texts.pop("sync_matrix"), texts.pop("matrix")
        image.write_text(chart.draw(chart.ratios_in("".join(texts.values()))))
        page.with_name(HEAT_MAP).write_text(heat_map.draw(heat_map.ratios_in(matrix)))
        title, _, routes = matrix.partition("\n\n")
        tables = f"{title}\n\n![The ratio of each route to its fastest peer]({HEAT_MAP})\n\n{routes}{copy_matrix}"
        tables += "".join(texts.values())
        memory_gib = os.sysconf("SC_PHYS_PAGES") * os.sysconf("SC_PAGE_SIZE") / (1 << 30)
        machine = f"Measured on {self.day}, with {os.cpu_count()} cores and {memory_gib:.0f} GiB that load generators and servers share."
        before, _, after = re.split(f"{BEGIN}|{END}", page.read_text())
        page.write_text(
            f"{before}{BEGIN}{machine}\n\n![The rate of each flow as a multiple of its peer's]({image.name})\n\n{tables}{END}{after}"
        )
