# SPDX-License-Identifier: Apache-2.0
"""MariaDB before 2026 hides triggers from a user without the privilege TRIGGER, and a mirror must not fire them."""

import mysql_server
import pytest
from mysql_mirror_support import MysqlDatabase  # noqa: I001  first: it extends the import path
from gate import Gate
from mirroring import run
from sql_databases import open_database


def hide_triggers(sent):
    """The installed server would list them."""
    return sent.replace(b"event_object_schema = DATABASE()", b"event_object_schema = 'no such '")


@pytest.fixture
def old_server():
    if reason := mysql_server.why_not():
        pytest.skip(reason)
    with mysql_server.Server("--version=10.11.15-MariaDB", version="") as server:
        yield server


@pytest.mark.extended
def test_a_hidden_trigger_stops_the_mirror(request, old_server, tmp_path):
    source, target = open_database(request, "sqlite"), MysqlDatabase(old_server)
    source.sql("CREATE TABLE t (id int PRIMARY KEY)")
    target.sql(f"""CREATE TABLE audit (id int); CREATE USER writer IDENTIFIED BY '{mysql_server.PASSWORD}';
        GRANT SELECT, INSERT, UPDATE, DELETE, CREATE, ALTER, DROP, INDEX ON {target.name}.* TO writer""")
    with Gate(("127.0.0.1", old_server.port)) as gate:
        gate.filter(lambda: hide_triggers)
        url = f"mysql://writer:{mysql_server.PASSWORD}@127.0.0.1:{gate.port}/{target.name}?sslmode=disable"

        def add_row(number, option="", status=0):
            source.sql(f"INSERT INTO t VALUES ({number})")
            command = ["mirror", source.address(), url + option, "--drain", "--no-wait"]
            return run(tmp_path, *command, status=status).stderr

        assert "trigger" not in add_row(1)
        target.sql("CREATE TRIGGER note AFTER INSERT ON t FOR EACH ROW INSERT INTO audit VALUES (NEW.id)")
        assert "a trigger that this user cannot see has fired" in add_row(2, status=1)
        assert (target.sql("SELECT id FROM t"), target.sql("SELECT id FROM audit")) == ([(1,)], [])
        add_row(3, "&triggers=all")
    assert target.sql("SELECT id FROM audit ORDER BY id") == [(2,), (3,)]
