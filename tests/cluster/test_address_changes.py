# SPDX-License-Identifier: Apache-2.0
"""Processes with old and new addresses restart in any order, and nothing is doubled."""

import pytest

from cluster_support import cluster, named  # noqa: F401, isort: skip
from flow_support import action, append, expect_lines, numbered, until

TABLES = "".join(
    f"CREATE TABLE {age}_in (id serial PRIMARY KEY, payload json); CREATE TABLE {age}_out (place serial, n int);"
    for age in ("old", "new")
)


def insert(cluster, table, first, end):
    cluster.sql(
        f"INSERT INTO {table} (payload) SELECT json_build_object('n', n) FROM generate_series({first}, {end} - 1) n"
    )


def expect_rows(cluster, table, wanted):
    until(lambda: cluster.sql(f"SELECT 1 FROM {table} WHERE n = {wanted[-1]}"), f"{table} has row {wanted[-1]}")
    cluster.nodes[0].expect_ledger(in_flight=0)
    assert [n for (n,) in cluster.sql(f"SELECT n FROM {table} ORDER BY place")] == list(wanted)


def await_owner(cluster, node):
    until(lambda: all(pids == {node.process.pid} for pids in cluster.owners(node).values()), "it runs all endpoints")


def test_old_settings_return_only_with_the_last_process_and_resume(cluster):
    cluster.sql(TABLES)
    old, new = (
        action(sources=named(input=cluster.table(f"{age}_in?poll=50ms")), to=named(out=cluster.table(f"{age}_out")))
        for age in ("old", "new")
    )
    first, second = cluster.start(old, count=2)
    insert(cluster, "old_in", 0, 20)
    expect_rows(cluster, "old_out", range(20))
    first.reload(new)
    await_owner(cluster, first)
    insert(cluster, "new_in", 100, 120)
    expect_rows(cluster, "new_out", range(100, 120))

    insert(cluster, "old_in", 20, 30)
    first.terminate()  # a process that is being restarted still counts
    second.restart()
    first.start()
    second.restart()
    insert(cluster, "new_in", 120, 140)
    expect_rows(cluster, "new_out", range(100, 140))
    expect_rows(cluster, "old_out", range(20))

    first.restart(old)
    expect_rows(cluster, "old_out", range(30))
    second.reload(new)
    await_owner(cluster, second)
    insert(cluster, "new_in", 140, 150)
    expect_rows(cluster, "new_out", range(100, 150))


def test_a_respelled_host_delivers_once(cluster):
    cluster.sql(TABLES)
    old = action(sources=named(input=cluster.table("old_in?poll=50ms")), to=[cluster.table("old_out")])
    new = old.replace("127.0.0.1", "localhost")
    first, second = cluster.start(old, count=2)
    for turn, (node, settings) in enumerate(
        [(first, old), (first, new), (second, old), (second, new), (first, old), (second, old)]
    ):
        node.reload(settings)
        insert(cluster, "old_in", 10 * turn, 10 * turn + 10)
        expect_rows(cluster, "old_out", range(10 * turn + 10))
    assert "may share a position" in first.log()
    assert len(first.get("/system")["destinations"]) == 1


@pytest.mark.parametrize("is_link", [False, True])
@pytest.mark.extended
def test_a_file_has_its_own_position_unless_it_is_the_same_file(cluster, tmp_path, is_link):
    if is_link:
        (tmp_path / "b").symlink_to("a")
    [node] = cluster.start("", count=1)
    for number, name in enumerate("abab"):
        node.reload(action(sources=named(input=f"file:{tmp_path}/{name}?follow=yes"), to=[f"file:{tmp_path}/out"]))
        append(tmp_path / name, numbered(number, number + 1))
        expect_lines(tmp_path / "out", numbered(0, number + 1))
        node.expect_ledger(accepted=number + 1)


@pytest.mark.extended
def test_old_steps_do_not_return_with_a_restart(cluster, tmp_path):
    old, new = (action(to=[f"file:{tmp_path}/out"], steps=[f"set $.v = {version}"]) for version in (1, 2))
    first, second = cluster.start(old, count=2)
    first.reload(new)
    second.restart()
    second.send({})
    expect_lines(tmp_path / "out", ['{"v":2}'])


@pytest.mark.extended
def test_the_stored_formats_of_generations_and_addresses(cluster, tmp_path):
    [node] = cluster.start(action(to=named(out=f"file:{tmp_path}/a")), count=1)
    node.reload(action(to=named(out=f"file:{tmp_path}/b")))
    rows = cluster.sql("SELECT id, identity FROM flexi_journal_sources WHERE flow = 0 AND retired = 1 ORDER BY id")
    assert [number for number, _ in rows] == [3, 4]
    for (_, identity), name in zip(rows, "ab", strict=True):
        assert bytes(identity).startswith(b"\x012\x07address") and bytes(identity).endswith(
            f"file:{tmp_path}/{name}".encode() + bytes(5)
        )
    assert cluster.sql(
        "SELECT slot, token, retries = xmin::text::bigint FROM flexi_journal_leases WHERE endpoint = 0"
    ) == [(0, 0, True)]
