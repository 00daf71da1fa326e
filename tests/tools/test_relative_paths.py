# SPDX-License-Identifier: Apache-2.0
"""The release's profile fits every checkout only if the compiler sees the same paths in each."""

import subprocess

from tool_tree import ROOT


def test_only_the_paths_of_the_checkout_become_relative(tmp_path):
    sources, build = tmp_path / "src", tmp_path / "src/build/release"
    build.mkdir(parents=True)
    expected = {
        f"-I{sources}": "-I../..",
        f"-I{sources}/src": "-I../../src",
        f"{sources}/src/a b.cpp": "../../src/a b.cpp",
        f"{build}{sources}/unit.cxx": f".{sources}/unit.cxx",
        f"{sources}-other/a.cpp": f"{sources}-other/a.cpp",
        f"-I/usr{sources}": f"-I/usr{sources}",
    }
    command = [ROOT / "cmake/with-relative-paths", sources, build, "printf", r"%s\n", *expected]
    assert subprocess.check_output(command, text=True).splitlines() == list(expected.values())
