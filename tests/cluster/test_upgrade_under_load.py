# SPDX-License-Identifier: Apache-2.0
"""A cluster of the last release, whose program FLEXI_RELEASED_BINARY names, is upgraded one process at a time, and
rolled back."""

import os

import pytest

from cluster_support import own_cluster  # noqa: F401, isort: skip
from failover_story import Story
from flow_support import make_webhook  # noqa: F401
from program import BINARY

RELEASED = os.environ.get("FLEXI_RELEASED_BINARY")


@pytest.mark.skipif(
    not RELEASED,
    reason="not run: the upgrade of a cluster (FLEXI_RELEASED_BINARY names no earlier program)",
)
@pytest.mark.parametrize("has_faults", [False, True])
def test_an_upgrade_and_its_rollback_lose_and_double_nothing(own_cluster, make_webhook, has_faults):
    cluster = own_cluster
    cluster.binary = RELEASED
    with Story(cluster, make_webhook()) as story:
        for node in cluster.nodes:
            node.command[0] = str(BINARY)
            node.restart()
            cluster.settle()
            story.progress()
            if has_faults and node is cluster.nodes[0]:
                cluster.restart_database(meanwhile=story.progress)
                cluster.respell_hosts(node, story.progress)
                cluster.replace(cluster.nodes[1], story.progress)
        for node in cluster.nodes:
            node.command[0] = RELEASED
            node.restart()
            cluster.settle()
            story.progress()
        story.check(faults=2 * has_faults)
