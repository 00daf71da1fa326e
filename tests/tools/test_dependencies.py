# SPDX-License-Identifier: Apache-2.0
"""tools/deps and CMake on systems other than Debian 12. Package managers are fakes."""

import shutil

import pytest
from tool_tree import ROOT, tree  # noqa: F401


@pytest.fixture
def bare(tree):
    """A system with only a shell and fakes on its PATH."""
    tree.fake("id", "echo 1000")
    tree.fake("cmake")
    tree.fake("c++")
    for program in ("bash", "grep", "mktemp"):
        (tree.root / "build/bin" / program).symlink_to(shutil.which(program))
    tree.environment |= {"PATH": str(tree.root / "build/bin"), "TMPDIR": str(tree.root / "build")}
    return tree


def fake_apt(tree, offered):
    tree.fake("dpkg-query", "[[ $3 == lld* || $3 == libboost1* ]] || echo installed")
    tree.fake("apt-get")
    tree.fake(
        "apt-cache",
        f'for name in "${{@:2}}"; do [[ " {offered} " == *" $name "* ]] && version=1.0 || version="(none)"; '
        'printf "%s\\n" "$name:" "  Installed: (none)" "  Candidate: $version"; done',
    )


def test_without_dpkg_only_the_build_programs_are_required(bare):
    for program in ("pkg-config", "protoc", "capnp"):
        bare.fake(program)
    assert "missing: ninja." in bare.run("tools/deps", "build", status=1)
    bare.fake("ninja")
    assert bare.run("tools/deps", "build", "test") == ""
    fake_apt(bare, "")
    assert bare.run("tools/deps", "build", DEPS="no") == ""
    assert bare.calls() == []


def test_a_wrong_purpose_and_a_missing_compiler_are_named(bare):
    for purposes in ([], ["build", "tset"]):
        assert "name one or more of" in bare.run("tools/deps", *purposes, status=2)
    assert "GCC 16" in bare.run("tools/deps", "build", "test", status=1, CXX="g++-16")


def test_a_missing_python_is_named(tree):
    shutil.copy(ROOT / "tools/python", tree.root / "tools")
    tree.write(".python-version", "3.99")
    tree.write("tests/requirements.txt")
    assert "python3.99 is missing" in tree.run("tools/python", "-m", "pytest", status=1)


@pytest.mark.parametrize("offered", ["lld-22 libboost1.81-dev", "lld libboost1.83-dev"])
def test_the_suggested_command_names_this_releases_packages(bare, offered):
    fake_apt(bare, offered)
    assert bare.run("tools/deps", "build", status=1).endswith(f"--no-install-recommends {offered}\n")


def test_the_suggested_command_names_a_server_once_and_warns_that_it_starts(bare):
    fake_apt(bare, "")
    bare.fake("dpkg-query", "[ $3 = postgresql ] || echo installed")
    output = bare.run("tools/deps", "test", "bench", status=1)
    assert "apt starts the servers" in output
    assert output.endswith("--no-install-recommends postgresql\n")


def test_all_packages_that_a_release_lacks_are_named(bare):
    fake_apt(bare, "")
    bare.fake("id", "echo 0")
    output = bare.run("tools/deps", "build", status=1)
    assert "lld-22|lld libboost1.81-dev|libboost1.83-dev" in output
    assert "DEPS=no" in output


def test_cmake_names_all_missing_libraries(tree):
    tree.write("prefix/include/zlib.h")
    output = tree.run("cmake", f"-DCMAKE_PREFIX_PATH={tree.root}/prefix", "-P", ROOT / "cmake/Requirements.cmake")
    assert "Argon2 (argon2.h)" in output
    assert "Zstandard (zstd.h)" in output
    assert "zlib" not in output


def test_chart_js_may_come_from_npm(tree):
    command = (
        "cmake",
        f"-DCMAKE_FIND_ROOT_PATH={tree.root}",
        "-DCMAKE_FIND_ROOT_PATH_MODE_INCLUDE=ONLY",
        "-P",
        ROOT / "cmake/ChartJs.cmake",
    )
    assert "npm install --prefix build chart.js@" in tree.run(*command, status=1)
    tree.write("build/node_modules/chart.js/dist/chart.min.js")
    assert "-DCHART_JS_LICENCE=" in tree.run(*command, status=1)
    tree.write("build/node_modules/chart.js/LICENSE.md")
    tree.run(*command)
