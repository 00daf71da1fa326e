# SPDX-License-Identifier: Apache-2.0
"""A stored shared journal stays readable. FLEXI_RECORD_JOURNAL=1 records the sample. Once a format is released, add a
sample for the next one and keep this one."""

import contextlib
import lzma
import os
import pathlib
import subprocess

import psycopg2
import pytest

from cluster_support import cluster, database_url  # noqa: F401, isort: skip
from flow_support import action, append, expect_lines, make_webhook, numbered, serve, until  # noqa: F401
from program import run_cli

SAMPLE = pathlib.Path(__file__).parent / "data/shared_journal.sql.xz"
NOW = "(extract(epoch FROM clock_timestamp()) * 1000000)::bigint"
# The columns that 0.2.0 writes.
FORMER_HEARTBEAT = f"INSERT INTO flexi_journal_nodes SELECT %s, 'old', '', '', '', {NOW}, {NOW} + %s * 1000000 ON CONFLICT (id) DO UPDATE SET expires_at = EXCLUDED.expires_at"
FORMER_LEASE = "INSERT INTO flexi_journal_leases SELECT endpoint, slot, 'old', 1, 1 FROM flexi_journal_leases ON CONFLICT (endpoint, slot) DO UPDATE SET node = 'old'"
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
    assert len(webhook.requests) == 5


def stored_format(cluster):
    return cluster.sql("SELECT format FROM flexi_journal_state")[0][0]


def format_after_a_second_of_heartbeats(cluster):
    [(start,)] = cluster.sql(f"SELECT {NOW}")
    until(
        lambda: cluster.sql(f"SELECT 1 FROM flexi_journal_nodes WHERE seen_at > {start} + 1100000"), "heartbeats go on"
    )
    return stored_format(cluster)


def test_the_format_is_raised_once_the_last_former_member_is_replaced(cluster):
    restore(cluster)
    cluster.sql("UPDATE flexi_journal_nodes SET expires_at = 0")
    cluster.sql(FORMER_HEARTBEAT, b"old", 600)
    epoch = cluster.sql("SELECT epoch::text FROM flexi_journal_state")
    node = cluster.add(PINGS).start()
    node.send(1, "pings")
    for needs_format_2 in ('steps = ["where true"]', 'hook = "open"\nhook_keep = ["sender"]'):
        node.configure(PINGS + needs_format_2)
        assert "first upgrade all processes" in node.http.post("/system/reload").text
    cluster.sql(FORMER_HEARTBEAT, b"old", 0)
    assert format_after_a_second_of_heartbeats(cluster) == 1, "it has only just expired"

    same_place = "(SELECT substring(id FOR 16) || 'old' FROM flexi_journal_nodes ORDER BY seen_at DESC LIMIT 1)"
    with contextlib.closing(psycopg2.connect(database_url(cluster.server.port, cluster.database))) as joining:
        joining.cursor().execute(FORMER_HEARTBEAT, (b"late", 600))
        cluster.sql(f"UPDATE flexi_journal_nodes SET id = {same_place} WHERE id = 'old'")
        assert format_after_a_second_of_heartbeats(cluster) == 1, "another one is joining"
    until(lambda: stored_format(cluster) == 2, "the format is raised")

    with pytest.raises(psycopg2.errors.CheckViolation):
        cluster.sql(FORMER_HEARTBEAT, b"old", 600)
    with pytest.raises(psycopg2.errors.NotNullViolation):
        cluster.sql(FORMER_LEASE)
    assert cluster.sql("SELECT epoch::text FROM flexi_journal_state") != epoch, "0.2.0 compares it in every commit"
    node.send(2, "pings")
    node.restart(PINGS + 'steps = ["where true"]')
    node.send(3, "pings")
    expect_lines(node.folder / "out", ["1", "2", "3"])


def test_a_move_raises_the_format_of_an_empty_journal(cluster, serve, tmp_path):
    restore(cluster)
    for (table,) in cluster.sql("SELECT tablename FROM pg_tables WHERE tablename ~ '^flexi_journal_(?!state)'"):
        cluster.sql(f"DELETE FROM {table}")
    server = serve(PINGS)
    server.terminate()
    journal = {"FLEXI_JOURNAL_URL": database_url(cluster.server.port, cluster.database)}
    done = run_cli("journal", "move", "--data-dir", str(server.data_dir), cwd=tmp_path, settings=journal)
    assert (done.returncode, stored_format(cluster)) == (0, 2), done.stderr
