# SPDX-License-Identifier: Apache-2.0
"""Maps a changed path to the tests that cover it most directly. A path without a rule selects everything."""

import dataclasses
import re
from collections.abc import Iterable
from pathlib import Path

ROOT = Path(__file__).resolve().parents[1]
MANUAL = "system/test_manual.py"
# What tests call a folder, where that is more than its name.
PATTERNS = {
    "amqp": "amqp|rabbitmq|vhost",
    "file": "file|csv|test_copy_",
    "mongodb": "mongo|mirror",
    "postgres": "postgres|pg_|mirror|copy_tables|logical_server",
    "rpc": "(?<!g)rpc",
    "ws": "(?<![a-z])wss?(?![a-z])|websocket",
}
# Tests of a connector that its pattern does not find.
FURTHER_TESTS = {"file": {"chaos/test_delivery_kills.py"}, "postgres": {"cluster/test_tables.py"}}


@dataclasses.dataclass
class Selection:
    cpp_folders: set[str] = dataclasses.field(default_factory=set)
    python: set[str] = dataclasses.field(default_factory=set)  # in the syntax of tests/support/selection.py
    benchmarks: bool = False
    unknown_paths: list[str] = dataclasses.field(default_factory=list)


def python_modules() -> dict[str, str]:
    """The text of each module, by its path below tests/."""
    return {
        str(file.relative_to(ROOT / "tests")): file.read_text()
        for file in ROOT.glob("tests/*/[!.]*.py")
        if file.parent.name != "containers"
    }


def tests_using(modules: Iterable[str]) -> set[str]:
    """The test files among these modules and those that import them. A conftest.py selects its folder."""
    texts, found = python_modules(), set(modules)
    pending = list(found)
    while pending:
        imports = re.compile(rf"^ *(from|import) {re.escape(Path(pending.pop()).stem)}\b", re.M)
        new = {name for name, text in texts.items() if imports.search(text)} - found
        found |= new
        pending += new
    return {
        name.removesuffix("conftest.py")
        for name in found
        if name in texts and Path(name).name.startswith(("test_", "conftest."))
    }


def tests_naming(path: str) -> set[str]:
    return tests_using(name for name, text in python_modules().items() if f'{path}"' in text)


def tests_about(name: str, *prefixes: str) -> set[str]:
    return {f"{prefix}@{PATTERNS.get(name, name)}" for prefix in prefixes}


def cmake_folder(path: str) -> str:
    return next(str(folder) for folder in Path(path).parents if (ROOT / folder / "CMakeLists.txt").exists())


def select_source(path: str) -> Selection | None:
    folder = "/".join(cmake_folder(path).split("/")[:3])  # a nested CMake folder is built and tested with its component
    if re.search(r"(test|_fuzz)\.cpp$|/corpus/", path):
        return Selection(cpp_folders={folder})
    if folder == "src/steps":
        return Selection(cpp_folders={folder}, python=tests_about("steps|preview", "system/") | {MANUAL})
    if layer_and_name := re.fullmatch(r"src/(\w+)/(\w+)", folder):
        layer, name = layer_and_name.groups()
        if layer == "connectors":
            about = tests_about(
                name, "endpoints/", "chaos/test_power", "cluster/test_failover.py", "system/test_flow_", "released/"
            )
            about |= FURTHER_TESTS.get(name, set())
            return Selection(
                cpp_folders={folder}, python=about | {f"cluster/test_{name}_", "endpoints/test_addresses.py", MANUAL}
            )
        everywhere = ("system/", "chaos/", "endpoints/", "released/")
        if (layer == "transports" and name not in ("http", "inproc")) or (
            layer == "stores" and name not in ("sqlite", "journal")
        ):
            about = tests_about(name, *everywhere)
            return Selection(
                cpp_folders={folder, f"tests/conformance/{layer}"}, python=about | {"system/test_matrix.py", MANUAL}
            )
        if layer == "mailers" or folder == "src/services/mail":
            about = tests_about("(?<!e)mail|smtp", *everywhere)
            return Selection(
                cpp_folders={folder, "tests/conformance/mailers", "tests/conformance/stores"}, python=about | {MANUAL}
            )
    return None


def select_path(path: str) -> Selection | None:
    if path.endswith(".md") or re.match(r"docs/|examples/.*\.(toml|csv)$", path):
        return Selection(python={MANUAL} | tests_naming(path))
    if path.startswith("bench/") or path.endswith("_bench.cpp"):
        return Selection(benchmarks=True, python=tests_naming(path))
    if path.startswith("src/"):
        return select_source(path)
    if path in ("tools/test-changed", "tools/changed_tests.py", "tools/test-all"):
        return Selection(python={"tools/"})
    if path.startswith("web/"):
        return Selection(
            cpp_folders={"src/services/frontend"}, python={"system/test_page", "deploy/test_proxy_page.py"}
        )
    if path.startswith("deploy/"):
        return Selection(python={"deploy/", MANUAL})
    if path.startswith(("tests/conformance/", "tests/simulation/")):
        return Selection(cpp_folders={cmake_folder(path)})
    # running.py finds these without importing them by name.
    if system := re.fullmatch(r"tests/(endpoints/(\w+)_system\.py)", path):
        return Selection(python=tests_about(system[2], "endpoints/", "cluster/") | tests_using([system[1]]))
    if re.fullmatch(r"tests/(?!support/|containers/)\w+/\w+\.py", path):
        return Selection(python=tests_using([path.removeprefix("tests/")]) | {f"{MANUAL}@each_guarantee"})
    return None


def select(paths: Iterable[str]) -> Selection:
    total = Selection(python={"layers/"})
    for path in paths:
        if one := select_path(path):
            total.cpp_folders |= one.cpp_folders
            total.python |= one.python
            total.benchmarks |= one.benchmarks
        else:
            total.unknown_paths.append(path)
    return total
