# SPDX-License-Identifier: Apache-2.0
"""The configuration of `init mirror`, and what `mirror` says once it has caught up."""

import pytest
from change_support import logical_server, shop  # noqa: F401, I001  first: it extends the import path
from flow_support import serve, until  # noqa: F401
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from program import BINARY, clean_environment, run_cli
from terminal import Terminal

pytestmark = pytest.mark.slow


def test_the_starter_mirrors_mysql_to_postgresql(binlog_server, shop, serve):
    old = MysqlDatabase(binlog_server)
    old.sql("CREATE TABLE t(id int PRIMARY KEY)")
    old.sql("INSERT INTO t VALUES (1), (2)")
    text = run_cli("init", "mirror", "--print").stdout.replace("mysql://app@localhost/shop", old.url(""))
    serve(text.replace("postgres://app@localhost/shop", shop.url("")))
    until(lambda: run_cli("verify", old.url(""), shop.url("")).returncode == 0, "the databases are equal")


@pytest.mark.parametrize(("command", "table", "to"), [("mirror", "", "sqlite:new.db"), ("copy", "/t", "t.csv")])
def test_following_a_database_names_drain(shop, tmp_path, command, table, to):
    shop.sql("CREATE TABLE t(id serial PRIMARY KEY); INSERT INTO t DEFAULT VALUES")
    arguments = [BINARY, command, shop.url(table), to, "--data-dir", "data"]
    with Terminal(arguments, cwd=tmp_path, env=clean_environment({})) as terminal:
        terminal.expect("caught up; following the source until Ctrl-C (--drain")
