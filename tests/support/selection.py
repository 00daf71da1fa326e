# SPDX-License-Identifier: Apache-2.0
"""pytest's option `--select=PREFIX[@PATTERN]`, which tools/test-changed and tools/check use.

It selects the tests whose path below tests/ starts with PREFIX, and whose id, fixtures or code match the regular
expression PATTERN.
A test that runs for every connector is matched by its id alone."""

import inspect
import re


def selects_file(selectors, path):
    return any(path.startswith(selector.partition("@")[0]) for selector in selectors)


def selects_test(selectors, item):
    text = (
        item.nodeid
        if "connector_servers" in item.fixturenames
        else " ".join([item.nodeid, *item.fixturenames, inspect.getsource(item.function)])
    )
    parts = (selector.partition("@") for selector in selectors)
    return any(
        item.nodeid.startswith(prefix) and re.search(pattern, text, re.IGNORECASE) for prefix, _, pattern in parts
    )
