# SPDX-License-Identifier: Apache-2.0
"""The journal's database answers, but cannot commit."""

import contextlib
import os
import pathlib
import shutil
import subprocess

import pgbouncer
import postgresql
import pytest

from cluster_support import database_url, own_cluster  # noqa: F401, isort: skip
from flow_support import action, append, expect_lines, numbered
from waiting import eventually


@pytest.mark.parametrize("is_pooled", [False, True])
def test_a_missing_standby_is_named_and_leaks_no_connections(own_cluster, tmp_path, is_pooled):
    if is_pooled and (reason := pgbouncer.why_not()):
        pytest.skip(reason)
    with (
        pgbouncer.Pooler(own_cluster.server, connections=20)
        if is_pooled
        else contextlib.nullcontext(own_cluster.server) as server
    ):
        own_cluster.url = database_url(server.port, "postgres")
        [node] = own_cluster.start(action(to=[f"file:{tmp_path}/out"]), count=1)
        own_cluster.lose_standby()
        node.send({"n": 0})
        expect_lines(tmp_path / "out", numbered(0, 1))


@pytest.fixture
def small_disk(own_cluster):
    """The journal's tables are created on it."""
    folder = pathlib.Path(own_cluster.server.made["folder"]) / "small"
    folder.mkdir()
    if subprocess.run(["mount", "-t", "tmpfs", "-o", "size=4m", "tmpfs", folder], capture_output=True).returncode:
        pytest.skip("not run: can't mount a tmpfs here")
    try:
        shutil.chown(folder, postgresql.servant().pw_uid)
        own_cluster.sql(f"CREATE TABLESPACE small LOCATION '{folder}'")
        own_cluster.sql("ALTER DATABASE postgres SET default_tablespace = small")
        yield folder
    finally:
        subprocess.run(["umount", "-l", folder], check=True)


def test_a_full_disk_is_named_by_every_process(own_cluster, small_disk, tmp_path):
    source, out, large = tmp_path / "in", tmp_path / "out", os.urandom(200_000).hex()
    append(source, ["first"])
    nodes = own_cluster.start(action(sources=[f"file:{source}?follow=yes"], to=[f"file:{out}"]), count=2)
    nodes[0].expect_ledger(stored=1)
    # Nothing repeats a caller's commit, so only a trial can show that there is room again.
    for is_caller in (True, False):
        with contextlib.suppress(OSError):
            (small_disk / "filler").write_bytes(bytes(4 << 20))
        if is_caller:
            assert nodes[0].post(large).status_code == 503
        else:
            append(source, [large * 2])
        own_cluster.await_readiness("disk is full")
        (small_disk / "filler").unlink()
        own_cluster.await_readiness()
    expect_lines(out, ["first", large * 2])
    assert not own_cluster.sql("SELECT 1 FROM flexi_journal_batches WHERE flow = 0")


def test_a_revoked_privilege_is_named_until_it_is_granted(own_cluster, tmp_path):
    own_cluster.sql(
        f"CREATE ROLE journal LOGIN PASSWORD '{postgresql.PASSWORD}'; GRANT CREATE ON SCHEMA public TO journal"
    )
    own_cluster.url = database_url(own_cluster.server.port, "postgres").replace("//postgres:", "//journal:")
    [node] = own_cluster.start(action(to=[f"file:{tmp_path}/out"]), count=1)
    own_cluster.sql("REVOKE INSERT ON flexi_journal_batches FROM journal")
    assert node.post({"n": 0}).status_code == 503
    log = pathlib.Path(own_cluster.server.made["folder"]) / "log"
    eventually(lambda: log.read_text().count("RAISE 'undo'") > 1, "two trial writes have failed")
    own_cluster.await_readiness("privilege")
    own_cluster.sql("GRANT INSERT ON flexi_journal_batches TO journal")
    own_cluster.await_readiness()
