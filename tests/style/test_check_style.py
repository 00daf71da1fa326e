# SPDX-License-Identifier: Apache-2.0
"""tools/check-style in a repository of the test's own: what it names, and what it leaves alone."""

import json
import pathlib
import shutil
import subprocess
import sys

import pytest

ROOT = pathlib.Path(__file__).resolve().parents[2]
TOOL = (
    "tools/check-style",
    "tools/check_cache.py",
    "tests/support/pypi.py",
    ".clang-format",
    ".clang-tidy",
    ".ruff.toml",
)
FAULTS = {
    "src/core/{}.cpp": "int  twice(int x) {\n      return x+x; }\n",
    "src/core/{}_swap.cpp": "#include <string>\nstd::size_t f(std::string a) { std::string b = std::move(a); return a.size() + b.size(); }\n",
    "tools/{}.py": "import os\n\n\ndef half(x: int) -> str:\n    return x / 2\n",
    "web/app/{}.js": "export const half = (x) => {\n  let y = x / 2;\n};\n",
}


class Tree:
    def __init__(self, root):
        self.root = root
        for name in TOOL:
            (root / name).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(ROOT / name, root / name)
        (root / "tools/python").write_text(f'#!/bin/sh\nexec {sys.executable} "$@"\n')
        (root / "tools/python").chmod(0o755)
        self.write_faults("old")
        self.configure()
        self.git("init", "--quiet")
        self.git("add", ".")
        self.git("-c", "user.name=Test", "-c", "user.email=test@example.com", "commit", "--quiet", "--message", "Old")

    def write_faults(self, name):
        for path, text in FAULTS.items():
            (self.root / path.format(name)).parent.mkdir(parents=True, exist_ok=True)
            (self.root / path.format(name)).write_text(text)

    def configure(self):
        """As much of a build folder as C++ files are checked with."""
        build = self.root / "build/some"
        build.mkdir(parents=True)
        (build / "build.ninja").write_text("build build.ninja cmake_object_order_depends_target_core: phony\n")
        entry = {
            "directory": str(build),
            "command": "g++ -std=c++23 -o src/core/CMakeFiles/core.dir/old.cpp.o -c old.cpp",
            "file": str(self.root / "src/core/old.cpp"),
        }
        (build / "compile_commands.json").write_text(json.dumps([entry]))
        (self.root / ".gitignore").write_text("/build/\n")

    def git(self, *arguments):
        subprocess.run(["git", *arguments], cwd=self.root, check=True)

    def check(self, *arguments):
        command = [self.root / "tools/check-style", *arguments, "--build", "build/some", "--since", "HEAD"]
        done = subprocess.run(command, capture_output=True, text=True, timeout=600)
        assert not done.stderr
        return done.returncode, done.stdout


@pytest.fixture
def tree(tmp_path):
    return Tree(tmp_path)


def test_names_the_faults_of_new_files_alone(tree):
    assert tree.check() == (0, "style: 0 new files, nothing found\n")
    tree.write_faults("new")
    status, said = tree.check()
    assert status == 1
    for fault in (
        "src/core/new.cpp:1: not laid out",
        "src/core/new_swap.cpp:2: 'a' used after it was moved",
        "tools/new.py:1:8: F401",
        "tools/new.py:5: error: Incompatible return value type",
        "web/app/new.js:2: `y` is never used",
        "web/app/new.js:1: Parameter 'x' implicitly has an 'any' type.",
    ):
        assert fault in said
    assert "old" not in said


def test_a_file_that_moved_is_old(tree):
    for path in FAULTS:
        (tree.root / path.format("old")).rename(tree.root / path.format("moved"))
    assert tree.check() == (0, "style: 0 new files, nothing found\n")


def test_fixes_the_layout_of_new_files_alone(tree):
    tree.write_faults("new")
    assert tree.check("--fix")[0] == 0
    assert (tree.root / "src/core/new.cpp").read_text() == "int twice(int x) { return x + x; }\n"
    assert "not laid out" not in tree.check()[1]
    for path, text in FAULTS.items():
        assert (tree.root / path.format("old")).read_text() == text


def test_says_where_new_files_cannot_be_told_from_old_ones(tree):
    shutil.rmtree(tree.root / ".git")
    status, said = tree.check()
    assert status == 3
    assert said.startswith("style: not checked, ") and "clone" in said


def test_checks_only_the_named_files_and_folders(tree):
    tree.write_faults("new")
    status, said = tree.check(tree.root / "src/core/new.cpp", tree.root / "src/core/old.cpp", tree.root / "web")
    assert status == 1
    assert {line.partition(":")[0] for line in said.splitlines()} == {"src/core/new.cpp", "web/app/new.js", "style"}


def test_a_file_is_linted_again_when_an_indirect_include_changes(tree, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tree.root / "build/cache"))
    core = tree.root / "src/core"
    (core / "inner.hpp").write_text("using Number = double;\n")
    (core / "outer.hpp").write_text('#include "inner.hpp"\n')
    (core / "half.cpp").write_text('#include "outer.hpp"\ndouble half(Number x) { return 1.0 * (x / 2); }\n')
    assert tree.check(core / "half.cpp")[0] == 0
    [record] = tree.root.glob("build/cache/*/passed/*")
    recorded = record.stat().st_mtime_ns
    assert tree.check(core / "half.cpp")[0] == 0
    assert record.stat().st_mtime_ns == recorded
    (core / "inner.hpp").write_text("using Number = int;\n")
    for _ in range(2):
        assert "bugprone-integer-division" in tree.check(core / "half.cpp")[1]


def test_a_new_use_finds_the_fault_of_a_template_that_has_passed(tree, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tree.root / "build/cache"))
    (tree.root / "src/core/half.hpp").write_text("#pragma once\ndouble half(auto x) { return 1.0 * (x / 2); }\n")
    assert tree.check()[0] == 0
    (tree.root / "src/core/use.cpp").write_text('#include "half.hpp"\ndouble use() { return half(1); }\n')
    for _ in range(2):
        assert "src/core/half.hpp:2: result of integer division" in tree.check()[1]


def test_files_that_conflict_are_all_linted(tree, monkeypatch):
    monkeypatch.setenv("XDG_CACHE_HOME", str(tree.root / "build/cache"))
    for name in "abc":
        (tree.root / f"src/core/{name}.cpp").write_text("static double half(int x) { return 1.0 * (x / 2); }\n")
    (tree.root / "src/core/d.cpp").write_text("int broken() { return missing; }\n")
    for _ in range(2):
        said = tree.check()[1]
        assert said.count("bugprone-integer-division") == 3 and "redefinition" not in said
        assert "d.cpp:1: use of undeclared identifier" in said
