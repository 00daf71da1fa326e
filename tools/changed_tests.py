# SPDX-License-Identifier: Apache-2.0
"""Maps a changed path to the tests that cover it most directly. A path without a rule selects everything."""

import dataclasses
import functools
import re
from collections.abc import Iterable
from pathlib import Path

from link_graph import LinkGraph, includes_of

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
# The two halves of the program.
REQUESTS = {"system/", "chaos/", "deploy/", "released/test_released.py"}
FLOWS = {
    "endpoints/",
    "cluster/",
    "released/",
    "chaos/test_delivery_kills.py",
    "chaos/test_power_cuts.py",
    r"system/@flow|steps|hook|deliveries|\bserve\b|\bcopy\b",
    MANUAL,
}
FLOW_FOLDERS = ("src/pipeline", "src/stores/journal", "src/apps/flows", "src/apps/copy")
REQUEST_FOLDERS = ("src/transports", "src/queues", "src/stores", "src/services", "src/apps")
# Parts of the request half that flows use outside tests/system.
FLOW_TESTS_OF = {
    "src/transports/http": {"endpoints/@http|hook"},
    "src/queues/rabbitmq": {"endpoints/@rabbitmq|vhost"},
    "src/apps/server": {"cluster/", "released/", "endpoints/commands/test_copy_command.py"},
    "src/apps/config": {"endpoints/common/test_addresses.py", "cluster/test_deployed_settings.py"},
    "src/apps/cli": {"cluster/test_operations.py"},
}


@dataclasses.dataclass
class Selection:
    cpp_folders: set[str] = dataclasses.field(default_factory=set)
    python: set[str] = dataclasses.field(default_factory=set)  # in the syntax of tests/support/selection.py
    benchmarks: bool = False
    unknown_paths: list[str] = dataclasses.field(default_factory=list)

    def add(self, other: Selection) -> None:
        self.cpp_folders |= other.cpp_folders
        self.python |= other.python
        self.benchmarks |= other.benchmarks


def python_modules() -> dict[str, str]:
    """The text of each module, by its path below tests/."""
    return {
        str(file.relative_to(ROOT / "tests")): file.read_text()
        for file in (*ROOT.glob("tests/*/[!.]*.py"), *ROOT.glob("tests/endpoints/*/[!.]*.py"))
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


def component_of(folder: str) -> str:
    """A nested CMake folder is built and tested with its component."""
    return "src/apps" if folder.startswith("src/apps/") else "/".join(folder.split("/")[:3])


@functools.cache
def link_graph() -> LinkGraph:
    return LinkGraph(ROOT)


def select_library(folder: str) -> Selection:
    """The tests outside a library's folder that run it. A lower layer is tested through the libraries above it."""
    _, layer, name, *_ = f"{folder}/".split("/")
    everywhere = ("system/", "chaos/", "endpoints/", "released/")
    if folder in FLOW_FOLDERS:
        return Selection({"src/apps", "tests/simulation", "tests/released", "tests/conformance/stores"}, set(FLOWS))
    if layer == "steps":
        return Selection({"tests/simulation"}, tests_about("step|preview", *everywhere))
    if folder in ("src/engine", "src/apps/sync"):
        return Selection(python={"endpoints/sync/", "endpoints/laws/test_history.py", "system/test_scheduled_jobs.py"})
    if folder == "src/apps/mirror" or layer in ("rows", "tables"):
        return Selection(python=tests_about("mirror|verify", "endpoints/", "released/"))
    if layer == "connectors":
        places = ("endpoints/", "chaos/test_power", "cluster/test_failover.py", "system/test_flow_", "released/")
        about = tests_about(name, *places) | FURTHER_TESTS.get(name, set())
        return Selection(python=about | {f"cluster/test_{name}_", "endpoints/common/test_addresses.py"})
    if layer in ("transports", "stores") and name not in ("http", "inproc", "sqlite", ""):
        return Selection({f"tests/conformance/{layer}"}, tests_about(name, *everywhere) | {"system/test_matrix.py"})
    if layer == "mailers" or folder == "src/services/mail":
        about = tests_about("(?<!e)mail|smtp", *everywhere)
        return Selection({"tests/conformance/mailers", "tests/conformance/stores"}, about)
    if folder.startswith(REQUEST_FOLDERS):
        return Selection({"src/apps", "tests/conformance"}, REQUESTS | FLOW_TESTS_OF.get(folder, set()))
    return Selection()


def is_flow_command(path: str) -> bool:
    """The command line links both halves, so the includes of a command tell which half it belongs to."""
    included = [name for suffix in (".cpp", ".hpp") for name in includes_of((ROOT / path).with_suffix(suffix))]
    return any(name.startswith((*FLOW_FOLDERS, "src/apps/mirror", "src/connectors")) for name in included)


def select_source(path: str) -> Selection | None:
    if re.search(r"(test|_fuzz)\.cpp$|/corpus/", path):
        return Selection(cpp_folders={component_of(cmake_folder(path))})
    folders = link_graph().affected_folders(path)
    if not folders or path.startswith(("src/core/", "src/runtime/")):
        return None
    if folders == {"src/apps/cli"} and is_flow_command(path):
        folders = {"src/apps/flows"}
    total = Selection({component_of(folder) for folder in folders}, {MANUAL})
    for folder in folders:
        total.add(select_library(folder))
    return total


def select_path(path: str) -> Selection | None:
    if path.endswith(".md") or re.match(r"docs/|examples/.*\.(toml|csv)$", path):
        return Selection(python={MANUAL} | tests_naming(path))
    if path.startswith("bench/") or path.endswith("_bench.cpp"):
        return Selection(benchmarks=True, python=tests_naming(path))
    if path.startswith("src/"):
        return select_source(path)
    if path in ("tools/test-changed", "tools/changed_tests.py", "tools/link_graph.py", "tools/test-all"):
        return Selection(python={"tools/"})
    if path.startswith("python/") or path == "tools/wheel":
        return Selection(python={"python/", "deploy/test_wheel.py"})
    if path.startswith("web/"):
        return Selection(
            cpp_folders={"src/services/frontend"}, python={"system/test_page", "deploy/test_proxy_page.py"}
        )
    if path.startswith("deploy/"):
        return Selection(python={"deploy/", MANUAL})
    if path.startswith(("tests/conformance/", "tests/simulation/")):
        return Selection(cpp_folders={cmake_folder(path)})
    if path.startswith("tests/released/") and not path.endswith(".py"):
        return Selection(cpp_folders={"tests/released"}, python={"released/"})
    if path.startswith("schemas/") and path.endswith(".yaml"):
        return Selection(python=set(REQUESTS))
    # running.py finds these without importing them by name.
    if system := re.fullmatch(r"tests/(endpoints/(\w+)_system\.py)", path):
        return Selection(python=tests_about(system[2], "endpoints/", "cluster/") | tests_using([system[1]]))
    if re.fullmatch(r"tests/(?!support/|containers/)(endpoints/)?\w+/\w+\.py", path):
        return Selection(python=tests_using([path.removeprefix("tests/")]) | {f"{MANUAL}@each_guarantee"})
    return None


def select(paths: Iterable[str]) -> Selection:
    total = Selection(python={"layers/"})
    for path in paths:
        if one := select_path(path):
            total.add(one)
        else:
            total.unknown_paths.append(path)
    # ctest would run the tests of a nested folder twice.
    parents = tuple(f"{folder}/" for folder in total.cpp_folders)
    total.cpp_folders = {folder for folder in total.cpp_folders if not folder.startswith(parents)}
    return total
