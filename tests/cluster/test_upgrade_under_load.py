# SPDX-License-Identifier: Apache-2.0
"""A cluster of an earlier release, whose program FLEXI_RELEASED_BINARY names, is upgraded one process at a time."""

import os
import subprocess

import pytest

from cluster_support import own_cluster  # noqa: F401, isort: skip
from failover_story import Story
from flow_support import make_webhook  # noqa: F401
from program import BINARY
from waiting import eventually

RELEASED = os.environ.get("FLEXI_RELEASED_BINARY")


def released_format():
    version = subprocess.check_output([RELEASED, "--version"], text=True).split()[-1]
    return {"0.2.0": 1, "0.3.0": 2, "0.4.0": 2, "0.5.0": 2}[version]


@pytest.mark.skipif(
    not RELEASED,
    reason="not run: the upgrade of a cluster (FLEXI_RELEASED_BINARY names no earlier program)",
)
@pytest.mark.parametrize("has_faults", [False, True])
def test_an_upgrade_loses_and_doubles_nothing(own_cluster, make_webhook, has_faults):
    cluster = own_cluster
    cluster.binary = RELEASED
    with Story(cluster, make_webhook()) as story:
        for node in cluster.nodes:
            assert cluster.sql("SELECT format FROM flexi_journal_state") == [(released_format(),)]
            node.command[0] = str(BINARY)
            node.restart()
            cluster.settle()
            story.progress()
            if has_faults and node is cluster.nodes[0]:
                cluster.restart_database(meanwhile=story.progress)
                cluster.respell_hosts(node, story.progress)
                cluster.replace(cluster.nodes[1], story.progress)
        eventually(lambda: cluster.sql("SELECT format FROM flexi_journal_state") == [(2,)], "the format is raised")
        story.progress()
        story.check(faults=2 * has_faults)
