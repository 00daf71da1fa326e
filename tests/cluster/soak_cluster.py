# SPDX-License-Identifier: Apache-2.0
"""The faults of this folder's tests at random. `make soak` runs it, with FLEXI_SOAK_MINUTES and FLEXI_SOAK_SEED as in
tests/chaos/soak_faults.py."""

import os
import random
import time

from cluster_support import own_cluster  # noqa: F401, isort: skip
from failover_story import Story
from flow_support import make_webhook  # noqa: F401
from test_restores import restore_under_load

MINUTES = float(os.environ.get("FLEXI_SOAK_MINUTES") or 10)
SEED = int(os.environ.get("FLEXI_SOAK_SEED") or random.SystemRandom().randrange(10**6))


def test_a_cluster_loses_and_doubles_nothing(own_cluster, make_webhook):
    print(f"\nFLEXI_SOAK_SEED={SEED}, {MINUTES:g} minutes", flush=True)
    chance, end, faults = random.Random(SEED), time.monotonic() + 60 * MINUTES, 0
    kinds = (
        own_cluster.replace,
        own_cluster.freeze,
        own_cluster.cut_off,
        own_cluster.restart_database,
        own_cluster.roll,
    )
    kinds += (own_cluster.lose_standby, own_cluster.fill_disk, own_cluster.respell_hosts)
    with Story(own_cluster, make_webhook()) as story:
        while time.monotonic() < end:
            chance.choice(kinds)(chance.choice(own_cluster.nodes), story.progress)
            own_cluster.settle()
            faults += 1
        story.check(faults)
    print(f"{faults} faults: {story.rows.count} rows and {story.calls.count} calls; 0 lost, 0 doubled", flush=True)


def test_restores_lose_no_row_of_a_source(own_cluster):
    chance, end = random.Random(SEED), time.monotonic() + 15 * MINUTES
    restore_under_load(own_cluster, iter(lambda: chance.random() < 0.5 if time.monotonic() < end else None, None))
