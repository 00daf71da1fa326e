# SPDX-License-Identifier: Apache-2.0
"""The scripts that run the suites report every failure, and skip only what they should."""

import json
import re
import shutil
import subprocess

import pytest
from tool_tree import ROOT, tree  # noqa: F401

PYTHON_TESTS = """
import os, pytest
def test_plain(): assert os.environ["FAIL"] != os.environ.get("FLEXI_TEST_ON", "python")
def test_timing(): assert os.environ["FAIL"] != "alone"
@pytest.mark.slow
def test_slow(): pass
"""


@pytest.fixture
def project(tree):
    """Real ctest and pytest, without a compiler or servers."""
    tree.fake("ninja", '[ "$FAIL" != build ]')
    for script in (
        "support/rabbitmq",
        "support/postgresql",
        "support/mongodb",
        "support/grpc_peers",
        "containers/images",
        "deploy/edge",
        "deploy/kubernetes",
    ):
        tree.write(f"tests/{script}.py", "raise SystemExit(1)")
    tree.write("tests/system/test_some.py", PYTHON_TESTS)
    tree.write("pytest.ini")  # or a file above the temporary folder would name the tests
    tree.write("build/some/.ninja_log", "# ninja log v5\n0\t7000\t0\tsrc/CMakeFiles/core.dir/big.cpp.o\t0\n")
    tree.write("build/some/CTestTestfile.cmake", "subdirs(part)\nadd_test(Timing.One /bin/true)\n")
    tree.write("build/some/part/CTestTestfile.cmake", 'add_test(Part.One /bin/sh -c "test $FAIL != cpp")\n')
    return tree


@pytest.mark.parametrize(
    ("options", "failing", "last_line"),
    [
        ([], "services", "7 passed, 1 failed"),
        (["--once"], "cpp", "4 passed, 1 failed"),
        (["--once"], "python", "4 passed, 1 failed"),
        (["--only", "part"], "alone", "3 passed, 1 failed"),
        (["--only", ""], "cpp", "3 passed, 0 failed"),
    ],
)
def test_a_run_counts_its_tests_and_prints_its_times(project, options, failing, last_line):
    output = project.run(
        "tools/run-tests",
        "build/some",
        *options,
        status=int("1 failed" in last_line),
        FAIL=failing,
        OMP_NUM_THREADS="1",
    )
    assert output.splitlines()[-1] == last_line
    for line in (
        "7 s  src/core: big.cpp.o",
        "s  pytest: tests.system.test_some",
        "s CPU  build",
        "s CPU  C++ tests",
        "s CPU  Python tests",
    ):
        assert line in output


@pytest.mark.parametrize(
    ("linters", "failing", "status"), [(0, "none", 0), (3, "none", 0), (1, "none", 1), (0, "benchmarks", 1)]
)
def test_the_linters_count_and_end_before_the_timing_tests(project, linters, failing, status):
    project.fake("ninja", '[ "$FAIL $5" != "benchmarks benchmarks" ]')
    project.fake(
        "tools/check-style",
        f"until [ -e $2/reports/pytest.xml ]; do sleep 0.1; done; sleep 1; echo seen: $2/reports/*timing*; exit {linters}",
    )
    output = project.run(
        "tools/run-tests", "build/some", "--once", "--lint", status=status, FAIL=failing, OMP_NUM_THREADS="1"
    )
    assert "seen: build/some/reports/*timing*" in output
    assert ("failed: the linters" in output) == bool(status)
    assert output.splitlines()[-1] == f"5 passed, {status} failed"


@pytest.mark.parametrize(("failing", "first", "both"), [("none", 0, 0), ("cpp", 1, 1), ("python", 0, 1)])
def test_ci_runs_each_test_once_and_counts_both_runs(project, failing, first, both):
    (project.root / "build/some").rename(project.root / "build/quick")
    project.write(".ci/run", (ROOT / ".ci/run").read_text())
    project.fake("make", "tools/run-tests build/quick --essential")
    project.fake("tools/deps", "touch installed_later.py")
    project.fake("tools/check-style")
    project.write("tests/system/test_some.py", "import installed_later" + PYTHON_TESTS)
    project.write("tests/system/test_contract.py", "import pytest\n@pytest.mark.essential\ndef test_one(): pass")
    with (project.root / "build/quick/CTestTestfile.cmake").open("a") as file:
        file.write("add_test(Mongo.One /bin/true)\n")
    output = project.run("bash", ".ci/run", status=both, FAIL=failing, OMP_NUM_THREADS="1")
    assert f"{3 - first} passed, {first} failed" in output.splitlines()
    assert output.splitlines()[-1] == f"{7 - both} passed, {both} failed"


@pytest.mark.parametrize("other", ["checkout", "removed"])
def test_a_new_checkout_is_built_at_the_path_that_the_cache_knows(tree, tmp_path_factory, other):
    if subprocess.run(["unshare", "--mount", "true"], check=False).returncode:
        pytest.skip("mount namespaces require root")
    machine = tmp_path_factory.mktemp("machine")
    shutil.copytree(ROOT / "tools", machine / "checkout/tools")
    (machine / "flexiconnect-checkout").write_text(f"{machine / other}\n")
    tree.fake("ccache", f"echo {machine}")
    tree.commit()
    tree.run("tools/with-build-cache", "sh", "-c", "pwd -P >place; exit 3", status=3)
    assert (tree.root / "place").read_text() == f"{machine / other if other == 'checkout' else tree.root}\n"
    assert not (machine / "checkout/place").exists()


def test_no_test_runs_after_a_failed_build(project):
    assert project.run("tools/run-tests", "build/some", status=1, FAIL="build") == ""


def test_a_missing_report_is_a_failure(project):
    project.write("build/some/reports/phases.txt")
    assert project.run("tools/test-report", "build/some", "pytest", status=1).endswith("0 passed, 1 failed\n")


def test_only_failed_parts_are_run_again(tree):
    tree.fake("make", '[ "$1" != "$FAIL" ]')
    first = tree.commit()
    assert f"soak: failed at {first} in" in tree.run("tools/test-all", status=1, FAIL="soak")
    assert len(tree.calls()) == 10
    tree.run("tools/test-all", "--status", status=1)
    second = tree.commit()
    output = tree.run("tools/test-all", "--failed")
    assert tree.calls() == ["make soak ARGS="]
    assert f"soak: passed at {second} in" in output
    assert re.search(f"fuzz: passed at {first} .*the tree is now at {second}", output)


def test_an_interrupted_run_keeps_no_earlier_pass_of_its_parts(tree):
    tree.fake("make", '[ "$1" != "$INTERRUPT" ] || kill -TERM 0')
    tree.commit()
    tree.run("tools/test-all")
    tree.run("setsid", "tools/test-all", "soak", "tsan", status=-15, INTERRUPT="soak")
    tree.calls()
    tree.run("tools/test-all", "--failed")
    assert tree.calls() == ["make soak ARGS=", "make check ARGS=tsan"]


def test_parts_that_never_ran_have_not_passed(tree):
    tree.fake("make")
    commit = tree.commit()
    tree.write("uncommitted")
    assert "there is no part typo" in tree.run("tools/test-all", "style", "typo", status=2)
    assert "there is no part" in tree.run("tools/test-all", "style headers", status=2)
    assert f"style: passed at {commit}+changes" in tree.run("tools/test-all", "style")
    assert len(tree.calls()) == 1
    assert "soak: not started" in tree.run("tools/test-all", "--status", status=1)
    tree.run("tools/test-all", "--failed")
    assert len(tree.calls()) == 9


@pytest.mark.parametrize("path", ["tracked", "untracked"])
def test_a_pass_is_marked_after_a_further_uncommitted_edit(tree, path):
    tree.fake("make")
    tree.write("tracked")
    tree.commit()
    tree.write(path, "first")
    assert "the tree is now" not in tree.run("tools/test-all")
    tree.write(path, "second")
    assert "the tree is now" in tree.run("tools/test-all", "--status")


def test_a_second_run_is_refused_and_keeps_the_records(tree):
    tree.fake("make", '[ "$1$NESTED" != soak ] || { NESTED=yes tools/test-all; cd tools; ./test-all --status; true; }')
    tree.commit()
    output = tree.run("tools/test-all", "style", "soak")
    assert "another run is in progress" in output
    assert "soak: unfinished" in output
    assert len(tree.calls()) == 2


@pytest.mark.parametrize("sanitizer", ["asan", "tsan"])
def test_the_files_selected_for_a_sanitizer_exist(tree, sanitizer):
    tree.fake("cmake")
    tree.fake("tools/run-tests", 'rm -rf "$1/reports"; mkdir -p "$1/reports"')
    tree.run("tools/check", "1", sanitizer)
    selected = re.findall(r"--select=(\S+)", tree.calls()[-1])
    assert selected
    assert [path for path in selected if not (ROOT / "tests" / path).exists()] == []
    tree.run("tools/check", "1", sanitizer, SLOW="yes")
    assert "--select" not in tree.calls()[-1]


def test_neither_the_cache_nor_a_precompiled_header_hides_a_missing_include(tree):
    tree.fake("ninja")
    command = f"g++ -std=c++23 -I{tree.root}/src -o src/core/CMakeFiles/core.dir/a.cpp.o -c a.cpp"
    tree.write("build/quick/compile_commands.json", json.dumps([{"command": command}]))
    tree.write("src/core/reply.hpp", "#pragma once\nstruct Reply {};\n")
    for name in "abc":
        tree.write(f"src/core/{name}.hpp", '#pragma once\n#include "core/reply.hpp"\n')
    tree.write("src/other/user.hpp", '#pragma once\n#include "core/a.hpp"\nReply reply();\n')
    assert "5 compiled, 0 unchanged" in tree.run("tools/check-headers")
    assert "0 compiled, 5 unchanged" in tree.run("tools/check-headers")
    tree.write("src/core/a.hpp", "#pragma once\n")
    for _ in range(2):
        assert "src/other/user.hpp does not compile alone" in tree.run(
            "tools/check-headers", "src/core/a.hpp", status=1
        )
