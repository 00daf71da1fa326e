# SPDX-License-Identifier: Apache-2.0
"""A binary log source moves between processes while its table is written."""

import pytest

from cluster_support import Feeder, cluster, named  # noqa: F401, isort: skip
from flow_support import action
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from waiting import eventually


@pytest.mark.slow
def test_each_change_arrives_once_and_in_order(cluster, binlog_server):
    shop = MysqlDatabase(binlog_server)
    shop.sql("CREATE TABLE t (n int PRIMARY KEY); INSERT INTO t VALUES (-1)")
    cluster.sql("CREATE TABLE events (place serial, op text, key jsonb, before jsonb, after jsonb, source jsonb)")

    def insert(first, end):
        shop.sql("INSERT INTO t VALUES " + ", ".join(f"({n})" for n in range(first, end)))

    def events():
        return cluster.sql("SELECT op, (after->>'n')::int FROM events ORDER BY place")

    def await_new_changes():
        shop.sql("FLUSH BINARY LOGS")
        wanted = ("c", feeder.count + feeder.step)
        eventually(lambda: wanted in events(), "the owner reads new changes")

    cluster.start(action(sources=named(log=shop.url("?changes=t")), to=named(out=cluster.table("events"))), count=2)
    eventually(events, "the snapshot has arrived")
    with Feeder(insert, step=5, pause=0.1) as feeder:
        await_new_changes()
        for fault in (cluster.replace, cluster.freeze, cluster.cut_off):
            fault(cluster.owner("orders@log"), await_new_changes)
            cluster.settle()
            await_new_changes()
    eventually(lambda: ("c", feeder.count - 1) in events(), "the last change has arrived")
    assert events() == [("r", -1), *(("c", n) for n in range(feeder.count))]
