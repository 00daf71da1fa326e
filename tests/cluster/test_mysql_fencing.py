# SPDX-License-Identifier: Apache-2.0
"""A former owner of a MySQL destination neither blocks its successor nor writes again."""

import json
import signal

import mysql_server
import pytest

from cluster_support import cluster, clustering, database_url  # noqa: F401, isort: skip
from flow_support import action
from waiting import eventually


@pytest.mark.skipif(bool(mysql_server.why_not()), reason=mysql_server.why_not())
@pytest.mark.extended
def test_an_owner_that_freezes_within_a_transaction_is_fenced(cluster):
    with mysql_server.Server() as server, server.connect(None) as blocker:

        def read():
            return [n for (n,) in server.run("shop", "SELECT n FROM t ORDER BY place")]

        server.run(None, "CREATE DATABASE shop; CREATE TABLE shop.t (place serial, n int)")
        settings = action(to=[{"name": "out", "url": server.url("shop/t")}])
        [first] = cluster.start(settings, count=1)
        first.send({"n": 0}, ack="stored")
        blocker.begin()
        blocker.query("SELECT * FROM shop.flexiconnect_cursors FOR UPDATE")
        first.send({"n": 1})
        eventually(
            lambda: server.run(
                None, "SELECT 1 FROM information_schema.processlist WHERE info LIKE 'INSERT INTO flexi%'"
            ),
            "it is writing",
        )
        first.process.send_signal(signal.SIGSTOP)
        blocker.rollback()
        second = cluster.add(settings).start()
        second.send({"n": 2})
        eventually(lambda: read()[-1] == 2, "the successor has delivered")
        first.process.send_signal(signal.SIGCONT)
        eventually(lambda: cluster.owners(first)["orders@out"] == {second.process.pid}, "the former owner has noticed")
        eventually(lambda: "the lease expired during a delivery" in first.log(), "it reports its late batch")
        assert "the lease expired" not in second.log()

        server.run(
            "shop", "UPDATE flexiconnect_cursors SET last_offset = last_offset + 1000 WHERE writer LIKE '%/fence'"
        )
        second.send({"n": 3})
        eventually(
            lambda: "another process now owns" in json.dumps(second.get("/flows")),
            "a write with an earlier token is refused",
        )
        assert read() == [0, 1, 2]
