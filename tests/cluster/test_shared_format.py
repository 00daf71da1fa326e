# SPDX-License-Identifier: Apache-2.0
"""A stored shared journal stays readable. FLEXI_RECORD_JOURNAL=1 records the sample. Once a format is released, add a
sample for the next one and keep this one."""

import lzma
import os
import pathlib
import subprocess

from cluster_support import cluster, database_url  # noqa: F401, isort: skip
from flow_support import action, append, expect_lines, make_webhook, numbered, serve  # noqa: F401
from program import run_cli

SAMPLE = pathlib.Path(__file__).parent / "data/shared_journal.sql.xz"
PINGS = action("pings", to=["file:out"])


def configuration(folder, webhook):
    destinations = [
        {"name": "archive", "url": f"file:{folder}/later/out?shared=yes"},
        {"name": "erp", "url": webhook.url},
    ]
    return action(
        sources=[{"name": "shop", "url": f"file:{folder}/in?follow=yes&shared=yes"}],
        to=destinations,
        retention="36500d",
    )


class TestRecord:
    __test__ = "FLEXI_RECORD_JOURNAL" in os.environ

    def test_record(self, cluster, make_webhook, tmp_path):
        append(tmp_path / "in", numbered(0, 3))
        [node] = cluster.start(configuration(tmp_path, make_webhook((422, b"no", {}))), count=1)
        node.expect_ledger(dead_lettered=3, in_flight=3)
        node.send({"n": 3}, key="known")
        node.expect_ledger(dead_lettered=4, in_flight=4)
        node.terminate()
        dump = subprocess.check_output(
            ["pg_dump", "--no-owner", "--inserts", database_url(cluster.server.port, cluster.database)], text=True
        )
        SAMPLE.write_bytes(
            lzma.compress("".join(line for line in dump.splitlines(True) if not line.startswith("\\")).encode())
        )


def restore(cluster):
    subprocess.run(
        ["psql", "-qv", "ON_ERROR_STOP=1", database_url(cluster.server.port, cluster.database)],
        input=lzma.decompress(SAMPLE.read_bytes()),
        check=True,
    )


def test_a_restored_shared_journal_is_resumed(cluster, make_webhook, tmp_path):
    restore(cluster)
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
    assert (len(webhook.requests), stored_format(cluster)) == (5, 3)


def stored_format(cluster):
    return cluster.sql("SELECT format FROM flexi_journal_state")[0][0]


def test_a_move_raises_the_format_of_an_empty_journal(cluster, serve, tmp_path):
    restore(cluster)
    for (table,) in cluster.sql("SELECT tablename FROM pg_tables WHERE tablename ~ '^flexi_journal_(?!state)'"):
        cluster.sql(f"DELETE FROM {table}")
    server = serve(PINGS)
    server.terminate()
    journal = {"FLEXI_JOURNAL_URL": database_url(cluster.server.port, cluster.database)}
    done = run_cli("journal", "move", "--data-dir", str(server.data_dir), cwd=tmp_path, settings=journal)
    assert (done.returncode, stored_format(cluster)) == (0, 3), done.stderr
