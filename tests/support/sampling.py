# SPDX-License-Identifier: Apache-2.0
"""pytest's option `--sample=SEED`, with which CI runs a fifth of the cases of each test.

A case's rank depends only on the seed and its id, so a new case displaces at most a few others. Tests keep all their
cases if docs/reference/guarantees.md names them, or if they open the data of a release."""

import collections
import hashlib
import math
import pathlib
import re

GUARANTEES = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/guarantees.md"
ALWAYS_WHOLE = ("released/",)
SHARE = 1 / 5


def tests_of_guarantees():
    return {f"test_{name}" for name in re.findall(r"`([a-z0-9_]+)`", GUARANTEES.read_text())}


def values_of(item):
    return set(item.callspec.indices.items()) if hasattr(item, "callspec") else set()


def choose(cases, seed):
    """Prefers cases with values that the chosen ones lack, so that they differ in every parameter."""
    left = sorted(cases, key=lambda item: hashlib.sha256(f"{seed} {item.nodeid}".encode()).digest())
    chosen, covered = [], set()
    while left and len(chosen) < math.ceil(len(cases) * SHARE):
        best = max(left, key=lambda item: len(values_of(item) - covered))
        left.remove(best)
        chosen.append(best)
        covered |= values_of(best)
    return chosen


def sample(items, seed):
    whole = tests_of_guarantees()
    tests = collections.defaultdict(list)
    for item in items:
        tests[item.nodeid.partition("[")[0]].append(item)
    kept = set()
    for name, cases in tests.items():
        is_whole = name.startswith(ALWAYS_WHOLE) or name.rpartition("::")[2] in whole
        kept.update(cases if is_whole else choose(cases, seed))
    return [item for item in items if item in kept]
