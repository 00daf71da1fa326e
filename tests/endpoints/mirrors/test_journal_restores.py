# SPDX-License-Identifier: Apache-2.0
"""A restored backup of the journal never moves a mirror backwards, and doubles none of its rows."""

import shutil

import pytest
from change_support import logical_server, mongo, remedy  # noqa: F401, I001  first: it extends the import path
from flow_support import action, serve, until  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from program import run_cli
from sql_databases import open_database

TABLES = (
    "CREATE TABLE keyed (id int PRIMARY KEY, n int)",
    "CREATE TABLE bare (n int)",
    "INSERT INTO keyed VALUES (1, 0)",
)


class Scenario:
    """A server whose backup has changes in its backlog, which the mirror has applied since."""

    def __init__(self, request, source, mirror):
        self.source = open_database(request, source, "a")
        for statement in TABLES:
            self.source.sql(statement)
        if source == "postgres":
            self.source.sql("ALTER TABLE bare REPLICA IDENTITY FULL")
        if mirror == "mongodb":
            system = request.getfixturevalue("mongo")
            to = system.url("", "apply=changes&create=yes")
            self.values = lambda table: [document["n"] for document in system.database[table].find()]
        else:
            self.mirror = open_database(request, mirror, "b")
            to = self.mirror.address(options="apply=changes&create=yes")
            self.values = lambda table: [n for (n,) in self.mirror.sql(f"SELECT n FROM {table}")]
        sources = [{"name": "shop", "url": self.source.address(options="changes=*")}]
        self.settings = action(sources=sources, to=[{"name": "mirror", "url": to}])
        self.server = request.getfixturevalue("serve")(self.settings)
        until(lambda: self.server.get("/ledger")["stored"] >= 4, "the snapshot has arrived")
        self.server.cli("flows", "pause", "orders@mirror")
        self.change(1)
        until(lambda: self.server.get("/ledger")["in_flight"] >= 2, "the changes wait")
        self.backup = self.server.folder / "saved.db"
        assert run_cli("backup", self.backup, "--data-dir", self.server.data_dir).returncode == 0
        self.server.cli("flows", "resume", "orders@mirror")
        self.expect(1)

    def change(self, number):
        self.source.sql(f"UPDATE keyed SET n = {number}")
        self.source.sql(f"INSERT INTO bare VALUES ({number})")

    def has(self, number):
        return (self.values("keyed"), sorted(self.values("bare"))) == ([number], list(range(1, number + 1)))

    def expect(self, number):
        until(lambda: self.has(number), f"the mirror has changes 1 to {number}, once")

    def restore(self):
        self.server.terminate()
        shutil.rmtree(self.server.data_dir)
        assert run_cli("restore", self.backup, "--data-dir", self.server.data_dir).returncode == 0
        self.server.start()
        self.server.cli("flows", "resume", "orders@mirror")

    def refusal(self):
        def find():
            return [
                row["because"]
                for row in self.server.get("/system")["destinations"]
                if "ahead of" in row.get("because", "")
            ]

        return until(find, "the mirror refuses older changes")[0]


def test_a_backlog_that_was_applied_is_skipped(request):
    scenario = Scenario(request, "postgres", "postgres")
    scenario.change(2)
    scenario.expect(2)
    for _ in range(2):
        scenario.restore()
        until(lambda: scenario.server.get("/ledger")["stored"] >= 6, "the backlog is finished")
        assert scenario.has(2)


def test_a_mirror_continues_if_the_backup_has_all_its_changes(request):
    scenario = Scenario(request, "mysql", "sqlite")
    scenario.restore()
    scenario.change(2)
    scenario.expect(2)


@pytest.mark.parametrize(
    ("source", "mirror"), [("mysql", "postgres"), ("mysql", "mysql"), ("mysql", "mongodb"), ("sqlite", "sqlite")]
)
def test_changes_that_are_read_again_are_refused_until_a_new_snapshot(request, source, mirror):
    scenario = Scenario(request, source, mirror)
    scenario.change(2)
    scenario.change(3)
    scenario.expect(3)
    scenario.restore()
    assert "After restoring a backup" in scenario.refusal()
    assert scenario.has(3)

    server = scenario.server
    server.cli("flows", "pause", "orders@shop")
    server.reload("")
    server.cli("backlog", "discard", "orders@mirror", "--yes")
    server.reload(scenario.settings)
    scenario.change(4)
    server.cli("sources", "reset", "orders@shop", "--yes")
    server.cli("flows", "resume", "orders@shop")
    scenario.expect(4)
    scenario.change(5)
    scenario.expect(5)


def test_the_user_can_apply_older_changes_anyway(request):
    scenario = Scenario(request, "mysql", "sqlite")
    scenario.source.sql("UPDATE keyed SET n = 7")
    until(lambda: scenario.values("keyed") == [7], "the update has arrived")
    scenario.restore()
    scenario.mirror.sql(remedy(scenario.refusal()))
    scenario.change(2)
    scenario.expect(2)
