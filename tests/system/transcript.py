# SPDX-License-Identifier: Apache-2.0
"""Runs the `console` blocks of a page, and compares what each command prints with what the page shows."""

import os
import re
import subprocess

from conftest import BINARY, Instance, clean_environment, eventually

BLOCK = re.compile(r"([^\n]*)\n\n```(\w*)\n(.*?)^```$", re.MULTILINE | re.DOTALL)
COMMAND = re.compile(r"^\$ ((?:.*\\\n)*.*)\n((?:(?!\$ ).*\n)*)", re.MULTILINE)
TIME = r"(?:\d{4}-\d\d-\d\d[T ])?\d\d:\d\d:\d\d(?:\.\d+)?(?:Z|[+-]\d\d:\d\d)?"
VARYING = re.compile(rf"{TIME}|\b[0-9a-f]{{8}}[0-9a-f-]*\b|\b[\d.]+ ?(?:ms|KiB|bytes)\b")
RATE_AND_AGE = re.compile(r"^((?:from|to) +\S+ +\w+) +[\d.]+( +\d+(?: B)?)(?: +(?:-|\d+[sm]))?", re.MULTILINE)
# These only read, so they are repeated until the server has caught up.
READING = ("cat ", "sqlite3 ", "flexiconnect tail ", "flexiconnect messages search ")


def comparable(output):
    """Without the times, ids, sizes, rates and spacing that differ between runs."""
    return " ".join(VARYING.sub("#", RATE_AND_AGE.sub(r"\1\2", output)).split())


def matches(shown, printed):
    """A page shortens output with "…"."""
    return re.fullmatch(
        ".*".join(re.escape(part.strip()) for part in comparable(shown).split("…")), comparable(printed)
    )


class Transcript:
    """`$ flexiconnect` starts the server. Another kind of block is written to the first file that the paragraph
    before it names. `replacements` maps the page's ports and clients to those of the test."""

    def __init__(self, folder):
        self.folder = folder
        self.variables = {"PATH": f"{BINARY.parent}{os.pathsep}{os.environ['PATH']}"}
        self.replacements = {}
        self.server = None

    def start(self):
        settings = {"FLEXI_PRODUCTION": ""} | self.variables
        self.server = Instance(self.folder, data_dir=self.folder / "flexiconnect-data", settings=settings).start()
        # With FLEXI_URL, commands would not read admin_token_file.
        self.variables["FLEXI_HTTP_LISTEN"] = self.replacements["localhost:8080"] = f"127.0.0.1:{self.server.port}"

    def adapted(self, text):
        for shown, actual in self.replacements.items():
            text = text.replace(shown, actual)
        return text

    def run(self, command):
        return subprocess.run(
            ["bash", "-eo", "pipefail", "-c", self.adapted(command)],
            cwd=self.folder,
            env=clean_environment(self.variables),
            stdin=subprocess.DEVNULL,
            stdout=subprocess.PIPE,
            stderr=subprocess.STDOUT,
            text=True,
            timeout=120,
        )

    def check(self, command, shown):
        runs = []

        def agrees():
            runs.append(self.run(command))
            return runs[-1].returncode == 0 and matches(shown, runs[-1].stdout)

        repeats = self.server and (command.startswith(READING) or command == "flexiconnect flows")
        try:
            eventually(agrees, "the output is the page's", seconds=60 if repeats else 0, interval=0.2)
        except AssertionError:
            last = runs[-1]
            raise AssertionError(
                f"$ {command}\n{last.stdout}(status {last.returncode})\nThe page has:\n{shown}"
            ) from None

    def save(self, paragraph, block):
        name = re.search(r"`((?:\w+/)*\w+\.(?:toml|sh|py|cnf|sql|yml))`", paragraph)[1]
        with (self.folder / name).open("a" if "to the end of" in paragraph else "w") as file:
            file.write(self.adapted(block))

    def follow(self, text):
        assert "```console\n$ " in text
        for paragraph, language, block in BLOCK.findall(text):
            if language != "console":
                self.save(paragraph, block)
                continue
            for command, shown in COMMAND.findall(block):
                if command == "flexiconnect":
                    self.start()
                else:
                    self.check(command, shown)
