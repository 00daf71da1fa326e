# SPDX-License-Identifier: Apache-2.0
"""The journal is rewound to a backup. Nothing that comes afterwards is lost."""

import postgresql
import pytest

from cluster_support import Feeder, cluster, database_url, named, own_cluster  # noqa: F401, isort: skip
from flow_support import action, expect_lines, numbered
from waiting import eventually

TABLES = "CREATE TABLE outbox (id serial PRIMARY KEY, payload json); CREATE TABLE plain (place serial, n int)"
INSERT = "INSERT INTO outbox (payload) SELECT json_build_object('n', n) FROM generate_series(%s, %s - 1) n"


def start_copying(cluster, **fields):
    cluster.sql(TABLES)
    return cluster.start(
        action(sources=[cluster.table("outbox?poll=50ms")], to=named(out=cluster.table("plain")), **fields), count=2
    )


def delivered_up_to(cluster, last):
    eventually(lambda: cluster.sql("SELECT 1 FROM plain WHERE n = %s", last), f"row {last} has arrived")
    return [n for (n,) in cluster.sql("SELECT n FROM plain ORDER BY place")]


def send(node, number, name="orders"):
    eventually(
        lambda: node.post({"n": number}, name, key=f"key-{number}").status_code == 202, "the message is accepted"
    )


@pytest.mark.parametrize("how", ["running", "stopped", "in_sections", "unmarked"])
@pytest.mark.extended_unless(how=["running"])
def test_nothing_later_is_lost(cluster, how):
    nodes = start_copying(cluster)
    nodes[0].cli("flows", "pause", "orders@out")
    cluster.sql(INSERT, 0, 10)
    nodes[0].expect_ledger(accepted=10)
    cluster.run_from_manual("pg_dump")
    nodes[0].cli("flows", "resume", "orders@out")
    cluster.sql(INSERT, 10, 40)
    nodes[0].expect_ledger(stored=40)

    if how == "running":
        cluster.restore()
    elif how == "stopped":
        for node in nodes:
            node.terminate()
        cluster.run_from_manual("pg_restore")
        for node in nodes:
            node.start()
    else:
        cluster.restore("--clean --section=pre-data --section=data")
        if how == "unmarked":  # as in a backup from 0.2.0
            cluster.sql("DELETE FROM flexi_journal_leases WHERE endpoint = 0")
        cluster.await_readiness("being restored")
        assert nodes[0].post({"n": -1}).status_code == 503
        cluster.restore("--section=post-data")

    send(nodes[0], 100)
    send(nodes[1], 101)
    nodes[0].cli("flows", "resume", "orders@out")
    cluster.sql(INSERT, 40, 100)
    rows = delivered_up_to(cluster, 99)
    # The backlog of the backup is recognised. The table has no ids by which it could recognise the rows that are read
    # again.
    assert [n for n in rows if n < 100] == [*range(40), *range(10, 100)]
    assert [n for n in rows if n >= 100] == [100, 101]
    nodes[1].expect_ledger(accepted=102, stored=102)
    assert how == "stopped" or any("the journal was rewound" in node.log_files[-1].read_text() for node in nodes)


@pytest.mark.extended
def test_flows_and_destinations_that_the_backup_lacks_are_added_again(cluster, tmp_path):
    def flow(name, *files):
        return action(name, to=[f"file:{tmp_path}/{file}" for file in files])

    [node] = cluster.start(flow("orders", "old"), count=1)
    cluster.run_from_manual("pg_dump")
    # After the restore, these are added in another order, and so exchange their ids.
    node.reload(flow("orders", "old") + flow("second", "second"))
    node.reload(flow("first", "first") + flow("orders", "old", "new") + flow("second", "second"))
    files = {"first": ["first"], "orders": ["old", "new"], "second": ["second"]}
    for turn in range(3):
        for index, name in enumerate(files):
            send(node, 10 * index + turn, name)
            for file in files[name]:
                expect_lines(tmp_path / file, numbered(10 * index, 10 * index + turn + 1))
        node.expect_ledger(accepted=4, stored=4)
        cluster.restore()


@pytest.mark.parametrize("is_stopped", [False, True])
@pytest.mark.extended
def test_a_physical_backup_reuses_no_offset(own_cluster, pg_database, is_stopped):
    """A replayed dead letter keeps its time of acceptance, so at a used offset the table would skip it."""
    primary, table = own_cluster.server, f"{database_url(pg_database.server.port, pg_database.name)}/plain"

    def sql(statement):
        return pg_database.server.run(pg_database.name, statement)

    sql("CREATE TABLE plain (place serial, n int CONSTRAINT positive CHECK (n > 0))")
    with postgresql.Server(standby_of=primary) as backup:
        own_cluster.url = database_url(f"{primary.port},127.0.0.1:{backup.port}", "postgres")
        [node] = own_cluster.start(action(to=[table]), count=1)
        send(node, 0)
        node.expect_dead_letters(1)
        [(position,)] = own_cluster.sql("SELECT pg_current_wal_lsn()")
        eventually(
            lambda: backup.run("postgres", "SELECT 1 WHERE pg_last_wal_replay_lsn() >= %s", position),
            "the backup has it",
        )
        backup.stop()
        for number in (1, 2):
            send(node, number)
        node.expect_ledger(stored=2)
        if is_stopped:
            node.terminate()
        primary.kill()
        backup.start()
        backup.promote()
        if is_stopped:
            node.start()
        eventually(
            lambda: node.http.get("/ledger").json().get("data", {}).get("accepted") == 1, "it has the backup's state"
        )
        sql("ALTER TABLE plain DROP CONSTRAINT positive")
        node.cli("dlq", "replay", "--all")
        node.expect_ledger(stored=1)
        assert sql("SELECT n FROM plain ORDER BY place") == [(1,), (2,), (0,)]


@pytest.mark.extended
def test_keys_outlive_the_gap_in_the_offsets(cluster, tmp_path):
    [node] = cluster.start(action(to=[f"file:{tmp_path}/out"], retention="0s"), count=1)
    send(node, 0)
    cluster.run_from_manual("pg_dump")
    cluster.restore()
    for number in (1, 2):  # keys are purged after batches, so the second trim shows that the first has ended
        send(node, number)
        eventually(lambda: not cluster.sql("SELECT 1 FROM flexi_journal_batches"), "the batches are trimmed")
    assert node.post({"n": -1}, key="key-0").status_code == 409
    assert node.state_of("key-0") == node.state_of("key-2") == "stored"


@pytest.mark.extended
def test_rows_that_go_back_under_the_same_marker_are_noticed(cluster, tmp_path):
    [node] = cluster.start(action(to=[f"file:{tmp_path}/out"]), count=1)
    send(node, 0)
    node.expect_ledger(stored=1)
    cluster.sql("UPDATE flexi_journal_cursors SET version = 1")
    eventually(lambda: "the journal was rewound" in node.log_files[-1].read_text(), "it is noticed")
    send(node, 1)
    expect_lines(tmp_path / "out", numbered(0, 2))


def restore_under_load(cluster, renews_backup):
    """Restores once for each element, from a new backup if it is true."""
    start_copying(cluster, steps=["where true"])
    cluster.run_from_manual("pg_dump")
    with Feeder(lambda first, end: cluster.sql(INSERT, first, end), step=5) as rows:
        for renews in renews_backup:
            if renews:
                cluster.run_from_manual("pg_dump")
            delivered_up_to(cluster, rows.count + 10)
            cluster.restore()
            delivered_up_to(cluster, rows.count + 10)
    assert list(dict.fromkeys(delivered_up_to(cluster, rows.count - 1))) == list(range(rows.count))


@pytest.mark.extended
def test_restores_under_load(cluster):
    restore_under_load(cluster, [False, True, False])
