# SPDX-License-Identifier: Apache-2.0
"""Finds the systems, and gives each test one of them with its server. No conftest.py: there is one in tests/system, and
modules have one name."""

import contextlib
import importlib
import pathlib
import sys

import pytest

HERE = pathlib.Path(__file__).parent
sys.path.insert(0, str(HERE.parent / "system"))

from system import System  # noqa: E402


def systems():
    for module in sorted(HERE.glob("*_system.py")):
        members = vars(importlib.import_module(module.stem)).values()
        yield from (
            each
            for each in members
            if isinstance(each, type) and issubclass(each, System) and each.__module__ == module.stem
        )


def all_systems_except(*names):
    return {kind.__name__.lower() for kind in systems()} - set(names)


@contextlib.contextmanager
def started(kind, folder):
    if missing := kind.missing():
        pytest.skip(missing)
    system = kind(folder)
    system.start()
    try:
        yield system
    finally:
        system.end()


@pytest.fixture(params=list(systems()), ids=lambda kind: kind.__name__.lower(), scope="module")
def running(request, tmp_path_factory, connector_servers):
    if missing := request.param.missing():
        pytest.skip(missing)
    if request.param not in connector_servers:
        while connector_servers:  # an idle server still uses CPU
            connector_servers.popitem()[1].end()
        system = request.param(tmp_path_factory.mktemp(request.param.__name__.lower()))
        system.start()
        connector_servers[request.param] = system
    return connector_servers[request.param]


@pytest.fixture
def system(running, request):
    """With a name that no other test uses, for what it makes there."""
    running.name = request.node.name.split("[")[0].removeprefix("test_").replace("_", "-")
    if mode := request.node.callspec.params.get("run"):
        running.name = f"{mode}-{running.name}"
    running.mode = mode
    return running
