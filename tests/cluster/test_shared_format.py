# SPDX-License-Identifier: Apache-2.0
"""A stored shared journal stays readable. FLEXI_RECORD_JOURNAL=1 records the sample. Once a format is released, add a sample for the next one and keep this one."""

import lzma
import os
import pathlib
import subprocess

from cluster_support import cluster, database_url  # noqa: F401, isort: skip
from flow_support import action, append, expect_lines, make_webhook, numbered, until  # noqa: F401

SAMPLE = pathlib.Path(__file__).parent / "data/shared_journal.sql.xz"


def configuration(folder, webhook):
    destinations = [{"name": "archive", "url": f"file:{folder}/later/out?shared=yes"}, {"name": "erp", "url": webhook.url}]
    return action(sources=[{"name": "shop", "url": f"file:{folder}/in?follow=yes&shared=yes"}], to=destinations)


class TestRecord:
    __test__ = "FLEXI_RECORD_JOURNAL" in os.environ

    def test_record(self, cluster, make_webhook, tmp_path):
        append(tmp_path / "in", numbered(0, 3))
        [node] = cluster.start(configuration(tmp_path, make_webhook((422, b"no", {}))), count=1)
        node.expect_ledger(dead_lettered=3, in_flight=3)
        node.send({"n": 3}, key="known")
        node.expect_ledger(dead_lettered=4, in_flight=4)
        node.terminate()
        dump = subprocess.check_output(["pg_dump", "--no-owner", "--inserts", database_url(cluster.server.port, cluster.database)], text=True)
        SAMPLE.write_bytes(lzma.compress("".join(line for line in dump.splitlines(True) if not line.startswith("\\")).encode()))


def test_a_restored_shared_journal_is_resumed(cluster, make_webhook, tmp_path):
    subprocess.run(
        ["psql", "-qv", "ON_ERROR_STOP=1", database_url(cluster.server.port, cluster.database)], input=lzma.decompress(SAMPLE.read_bytes()), check=True
    )
    append(tmp_path / "in", numbered(0, 3))
    (tmp_path / "later").mkdir()
    webhook = make_webhook()
    [node] = cluster.start(configuration(tmp_path, webhook), count=1)
    expect_lines(tmp_path / "later/out", numbered(0, 4))
    node.send({"n": 3}, key="known")
    append(tmp_path / "in", numbered(4, 5))
    node.cli("dlq", "replay", "--all")
    node.expect_ledger(accepted=10, stored=10)
    expect_lines(tmp_path / "later/out", numbered(0, 5))
    assert len(webhook.requests) == 5
