# SPDX-License-Identifier: Apache-2.0
"""The folders of src/apps are libraries without cycles, and each includes only those that it links."""

import graphlib
import pathlib
import re

APPS = pathlib.Path(__file__).resolve().parents[2] / "src/apps"
FOLDERS = {source.parent.name for source in APPS.glob("*/*.?pp")}


def linked_by(folder):
    return set(re.findall(r"flexi_apps_(\w+)", (APPS / folder / "CMakeLists.txt").read_text())) - {folder}


def test_includes_follow_links_that_have_no_cycle():
    assert len(FOLDERS) > 5
    visible, wrong = {}, []
    for folder in graphlib.TopologicalSorter({folder: linked_by(folder) for folder in FOLDERS}).static_order():
        visible[folder] = {folder}.union(*(visible[linked] for linked in linked_by(folder)))
        for source in (APPS / folder).rglob("*.?pp"):
            included = set(re.findall(r'^#include "apps/(\w+)/', source.read_text(), re.M))
            wrong += [f"{folder}/{source.name} includes apps/{other}" for other in included - visible[folder]]
    assert wrong == []
