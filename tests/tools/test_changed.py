# SPDX-License-Identifier: Apache-2.0
"""What `make test-changed` selects."""

import subprocess
import sys

import pytest
from tool_tree import ROOT, tree  # noqa: F401

sys.path.append(str(ROOT / "tools"))

from changed_tests import FLOW_TESTS_OF, FLOWS, FURTHER_TESTS, REQUESTS, select  # noqa: E402


@pytest.mark.parametrize(
    "path",
    [
        "src/core/record.hpp",
        "src/connectors/CMakeLists.txt",
        "src/connectors/deleted/source.cpp",
        "tests/conftest.py",
        "tests/support/gate.py",
        "tests/system/data/journal.db.xz",
        "new/folder/file",
    ],
)
def test_a_shared_or_unknown_path_selects_everything(path):
    assert select(["README.md", path]).unknown_paths == [path]


def test_a_connector_selects_its_own_tests():
    selection = select(["src/connectors/redis/source.cpp"])
    assert selection.cpp_folders == {"src/connectors/redis"}
    command = [
        sys.executable,
        "-m",
        "pytest",
        "tests",
        "--collect-only",
        "-q",
        *(f"--select={selector}" for selector in selection.python),
    ]
    ids = subprocess.run(command, cwd=ROOT, capture_output=True, text=True, check=True, timeout=300).stdout
    for wanted in (
        "test_redis_recovery.py::",
        "test_goes_out[redis-copy]",
        "test_round_trip.py::",
        "test_stored_formats.py::",
        "test_layers.py::",
    ):
        assert wanted in ids
    for unwanted in ("test_goes_out[kafka-copy]", "test_a_record_has_its_origin[kafka]", "test_contract.py"):
        assert unwanted not in ids


@pytest.mark.parametrize(
    ("path", "wanted"),
    [
        (
            "tests/endpoints/brokers/test_nats.py",
            "endpoints/common/test_stored_formats.py",
        ),  # through test_nats_streams.py
        ("tests/endpoints/syslog_system.py", "endpoints/@syslog"),
        ("tests/system/smtp_support.py", "system/"),  # through conftest.py
        ("docs/reference/matrix.md", "system/test_matrix.py"),
        ("src/connectors/file/journal.cpp", "chaos/test_delivery_kills.py"),
        ("src/connectors/mysql/destination.cpp", "cluster/test_mysql_"),
        ("src/connectors/postgres/write/store.cpp", "cluster/test_tables.py"),
        ("tools/test-all", "tools/"),
        ("web/index.html", "system/test_page"),
        ("src/connectors/postgres/changes/slots.cpp", "src/connectors/postgres"),
        ("src/runtime/config/config_fuzz.cpp", "src/runtime"),
        ("src/transports/grpc/server.cpp", "tests/conformance/transports"),
    ],
)
def test_a_path_selects_the_tests_that_depend_on_it(path, wanted):
    selection = select([path])
    assert not selection.unknown_paths
    assert wanted in selection.python | selection.cpp_folders


def test_committed_moved_and_untracked_files_count(tree):
    for tool in ("check-style", "check-headers", "run-tests"):
        tree.fake(f"tools/{tool}", f'[ "$FAIL" != {tool} ]')
    tree.fake("ninja")
    for name in "abcde":
        tree.write(f"src/connectors/{name}/CMakeLists.txt", f"flexi_library(flexi_{name})")
    tree.write("src/connectors/a/moved.cpp", "int moved;\n")
    tree.commit()
    assert "BASE must be one commit" in tree.run("tools/test-changed", "--base", "typo", status=1)
    tree.run("git", "switch", "--create", "work", "--track", "main")
    assert "no test ran" in tree.run("tools/test-changed")

    tree.run("git", "mv", "src/connectors/a/moved.cpp", "src/connectors/b")
    tree.commit()
    tree.write("src/connectors/c/CMakeLists.txt", "flexi_library(flexi_c)  # edited\n")
    tree.write("src/connectors/d/untracked.hpp")
    assert "failed: tools/check-style" in tree.run("tools/test-changed", status=1, FAIL="check-style")
    style, _, tests = tree.calls()
    assert style.endswith(
        "build/quick src/connectors/b/moved.cpp src/connectors/c/CMakeLists.txt src/connectors/d/untracked.hpp"
    )
    assert "--only src/connectors/a src/connectors/b src/connectors/c src/connectors/d --select" in tests

    tree.write("unknown")
    tree.run("tools/test-changed")
    assert tree.calls()[-1] == "tools/run-tests build/quick"


def test_the_named_tests_exist():
    selectors = FLOWS.union(REQUESTS, *FURTHER_TESTS.values(), *FLOW_TESTS_OF.values())
    assert [each for each in selectors if not (ROOT / "tests" / each.partition("@")[0]).exists()] == []


@pytest.mark.parametrize(
    ("path", "requests", "flows"),
    [
        ("src/transports/http/server.cpp", True, False),
        ("src/apps/server/serve.cpp", True, False),
        ("src/apps/cli/send.cpp", True, False),
        ("src/apps/cli/add_mirror.cpp", False, True),
        ("src/stores/journal/new.cpp", False, True),
        ("src/expressions/new.cpp", False, True),
        ("src/drivers/sqlite/database.cpp", True, True),
        ("src/drivers/mysql/new.cpp", False, False),
    ],
)
def test_a_library_selects_the_halves_that_link_it(path, requests, flows):
    selected = select([path]).python
    assert (selected >= REQUESTS, selected >= FLOWS) == (requests, flows)


def test_a_driver_selects_its_database():
    selection = select(["src/drivers/mysql/new.cpp"])
    assert selection.cpp_folders == {"src/drivers/mysql", "src/connectors/mysql"}
    assert "endpoints/@mysql" in selection.python


@pytest.mark.parametrize(
    "command",
    ["status", "push --set-upstream origin work", "switch --detach", "branch -D main", "remote remove origin"],
)
def test_a_branch_is_compared_with_main(tree, command):
    tree.commit()
    for setup in (
        "init --bare build/remote",
        "remote add origin build/remote",
        "push --set-upstream origin main",
        "switch --create work",
    ):
        tree.run("git", *setup.split())
    tree.write("docs/new page.md")
    tree.commit()
    tree.run("git", *command.split())
    assert "'docs/new page.md'" in tree.run("tools/test-changed", "--list")


def test_editor_files_and_undecodable_names_do_not_disturb_the_selection(tree):
    tree.commit()
    for path in (
        "docs/page.md",
        "docs/\udce9.md",
        ".README.md.swp",
        ".vscode/settings.json",
        "tests/system/#test_cli.py#",
    ):
        tree.write(path)
    (tree.root / "tests/system/.#test_cli.py").symlink_to("emacs-lock")
    assert "check-style --build build/quick docs/page.md\n" in tree.run("tools/test-changed", "--list")


def test_a_named_folder_selects_its_files_and_a_typo_is_refused(tree):
    tree.write("src/connectors/a/CMakeLists.txt", "flexi_library(flexi_a)")
    assert "--only src/connectors/a --select" in tree.run("tools/test-changed", "--list", "src/connectors/a")
    for path in ("tests/system/test_typo.py", ".."):
        assert "is not a file or folder" in tree.run("tools/test-changed", "--list", path, status=1)


def test_no_source_of_a_connector_selects_everything():
    assert select(str(file.relative_to(ROOT)) for file in ROOT.glob("src/connectors/*/**/*.[ch]pp")).unknown_paths == []
