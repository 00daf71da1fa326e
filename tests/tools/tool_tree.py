# SPDX-License-Identifier: Apache-2.0
"""A temporary repository with a copy of tools/, in which fake programs record their arguments."""

import os
import pathlib
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]


class ToolTree:
    def __init__(self, root):
        self.root = root
        self.environment = {"PATH": f"{root}/build/bin:{os.environ['PATH']}", "HOME": str(root / "build/home")}
        shutil.copytree(ROOT / "tools", root / "tools")
        self.write("tools/python", f'#!/bin/sh\nexec {sys.executable} "$@"\n')
        self.write(".gitignore", "/build/\n__pycache__/\n")
        self.write("build/calls")
        self.run("git", "init", "--quiet", "--initial-branch=main")

    def write(self, path, text=""):
        (self.root / path).parent.mkdir(parents=True, exist_ok=True)
        (self.root / path).write_text(text)

    def fake(self, name, script=""):
        path = name if "/" in name else f"build/bin/{name}"
        self.write(path, f'#!/bin/bash\necho {name} "$@" >>{self.root}/build/calls\n{script}\n')
        (self.root / path).chmod(0o755)

    def calls(self):
        """Those since the last call of this method."""
        lines = (self.root / "build/calls").read_text().splitlines()
        self.write("build/calls")
        return lines

    def run(self, *command, status=0, **environment):
        done = subprocess.run(
            command,
            cwd=self.root,
            env=self.environment | environment,
            stdin=subprocess.DEVNULL,
            capture_output=True,
            text=True,
            timeout=300,
        )
        assert done.returncode == status, done.stdout + done.stderr
        return done.stderr + done.stdout

    def commit(self):
        self.run("git", "add", ".")
        self.run(
            "git",
            "-c",
            "user.name=Test",
            "-c",
            "user.email=test@example.com",
            "commit",
            "--allow-empty",
            "--message",
            "Change",
        )
        return self.run("git", "rev-parse", "--short", "HEAD").strip()


@pytest.fixture
def tree(tmp_path):
    return ToolTree(tmp_path)
