# SPDX-License-Identifier: Apache-2.0
"""Swarm counts the tasks of a lost node as running, and deploy/swarm-wait must not."""

import os
import pathlib
import subprocess

import pytest

SCRIPT = pathlib.Path(__file__).resolve().parents[2] / "deploy/swarm-wait"
DOCKER = """#!/bin/sh
case "$*" in
  "node ls"*) printf 'first Ready\\nsecond %s\\n' "$SECOND_NODE" ;;
  "stack services"*Replicas*) echo "s_broker $REPLICAS" ;;
  "service ps --filter node=second"*) printf 'Running 4 minutes ago\\nShutdown 9 minutes ago\\n' ;;
esac
"""


@pytest.mark.parametrize(
    ("node", "replicas", "status"), [("Down", "3/2", 0), ("Down", "2/2", 1), ("Ready", "2/2", 0), ("Ready", "3/2", 1)]
)
def test_only_tasks_on_living_nodes_count(tmp_path, node, replicas, status):
    (tmp_path / "docker").write_text(DOCKER)
    (tmp_path / "docker").chmod(0o755)
    variables = {"PATH": f"{tmp_path}:{os.environ['PATH']}", "SECOND_NODE": node, "REPLICAS": replicas}
    done = subprocess.run([SCRIPT, "s", "0"], env=variables, capture_output=True, text=True, timeout=30, check=False)
    assert done.returncode == status, done.stderr
