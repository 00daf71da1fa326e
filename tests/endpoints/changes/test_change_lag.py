# SPDX-License-Identifier: Apache-2.0
"""The lag of a mirror is the age of the change that it reads, even if that is older than the process."""

import time

import pytest
from change_support import logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from flow_support import action, serve, until  # noqa: F401
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401


@pytest.fixture(params=["postgres", "mysql", "mongodb"])
def source(request):
    """Its address, and a function that inserts a row."""
    fixture = request.getfixturevalue
    if request.param == "mongodb":
        server = fixture("mongo")
        return server.url("t"), lambda n: server.database["t"].insert_one({"_id": n})
    database = fixture("shop") if request.param == "postgres" else MysqlDatabase(fixture("binlog_server"))
    database.sql("CREATE TABLE t(id int PRIMARY KEY)")
    return database.url("?changes=t"), lambda n: database.sql(f"INSERT INTO t VALUES ({n})")


@pytest.mark.slow
def test_a_mirror_that_is_behind_says_how_far(source, serve):
    url, insert = source
    insert(0)
    flow = action(sources=[url], to=[{"name": "copy", "url": "sqlite:copy.db?apply=changes&create=yes"}])
    server = serve(flow, FLEXI_QUEUE_MAX_MESSAGES=10, FLEXI_ALERTS_WAITING="1s")

    def row():
        return server.get("/system")["sources"][0]

    server.expect(row, {"state": "read", "lag": 0, "lag_seconds": 0})
    server.cli("flows", "pause", "orders@copy")
    for n in range(1, 100):
        insert(n)
    until(lambda: row()["lag_seconds"] >= 4 and row()["state"] == "lagging", "the lag grows")
    server.terminate()
    started = time.monotonic()
    server.settings["FLEXI_QUEUE_MAX_MESSAGES"] = 40
    server.start()
    until(lambda: row().get("lag_seconds", 0) > time.monotonic() - started + 2, "the lag outlasts a restart")
    server.cli("flows", "resume", "orders@copy")
    server.expect(row, {"state": "read", "lag": 0, "lag_seconds": 0})
