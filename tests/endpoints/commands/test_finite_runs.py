# SPDX-License-Identifier: Apache-2.0
"""With --no-wait, a finite run ends at an error that retrying cannot fix, and continues once it is fixed."""

import json

import pytest
from mysql_mirror_support import MysqlDatabase, binlog_server, mirror  # noqa: F401, I001  first: it extends the import path
from change_support import logical_server, shop  # noqa: F401
from mirroring import run, verify
from test_mirror_steps import sqlite
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY, a text)"


def finite(folder, *arguments, status=1, command="mirror"):
    return run(folder, command, *arguments, "--drain", "--no-wait", status=status).stderr


@pytest.fixture
def source(tmp_path):
    sqlite(tmp_path / "a.db", TABLE, "INSERT INTO t VALUES (1, 'long text')")
    return "a.db"


@pytest.mark.parametrize(("option", "stored"), [("remove", "ab"), ("replace", "a\ufffdb")])
@pytest.mark.extended_unless(option="replace")
def test_nul_characters(mirror, tmp_path, option, stored):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, a text, j json, b blob); CREATE TABLE keyless (a text)")
    mirror.source.sql("INSERT INTO t VALUES (1, %s, %s, %s)", "a\0b", json.dumps(["a\0b", "\\u0000"]), b"\0")
    mirror.source.sql("INSERT INTO keyless VALUES (%s)", "a\0b")
    mirror.target.sql("CREATE TABLE t (id int PRIMARY KEY, a text, j jsonb, b bytea)")
    for _ in range(2):
        assert mirror.drain("--no-wait", status=1).count("nul=replace or nul=remove") == 1
    mirror.target_url += f"?nul={option}"
    mirror.drain("--no-wait")
    assert mirror.target.sql("SELECT a, j, length(b) FROM t") == [(stored, [stored, "\\u0000"], 1)]
    mirror.source.sql("DELETE FROM keyless")
    mirror.drain("--no-wait")
    verify(tmp_path, mirror.source_url, mirror.target_url)


@pytest.mark.extended
def test_nul_characters_in_keys_and_rows(shop, tmp_path):
    sqlite(tmp_path / "a.db", "CREATE TABLE t (a text PRIMARY KEY)", "INSERT INTO t VALUES ('a'), ('a' || char(0))")
    assert "use ?nul=replace" in finite(tmp_path, "a.db", shop.url("?nul=remove"))
    finite(tmp_path, "a.db", shop.url("?nul=replace"), status=0)
    assert "nul=replace" in finite(tmp_path, "a.db?table=t", shop.url("/refused?create=yes"), command="copy")
    finite(tmp_path, "a.db?table=t", shop.url("/loaded?create=yes&nul=replace"), command="copy", status=0)
    assert set(shop.sql("TABLE t")) == set(shop.sql("TABLE loaded")) == {("a",), ("a\ufffd",)}


@pytest.mark.parametrize("target", ["", pytest.param("a.duckdb", marks=pytest.mark.slow)])
def test_zero_dates(mirror, tmp_path, target):
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, d datetime NOT NULL); INSERT INTO t VALUES (1, 0)")
    assert "zero_dates=null" in finite(tmp_path, mirror.source_url, target or mirror.target_url)
    addresses = [mirror.source.url("?zero_dates=null"), target or mirror.target_url]
    finite(tmp_path, *addresses, "--restart", status=0)
    verify(tmp_path, *addresses)


@pytest.mark.parametrize(
    ("obstacle", "cause"),
    [
        (f"{TABLE}; INSERT INTO t VALUES (2, '')", "own=yes"),
        (TABLE.replace("text", "text CHECK (a = '')"), "check constraint"),
        (TABLE.replace("text", "varchar(2)"), "too long"),
    ],
)
@pytest.mark.extended
def test_a_table_that_refuses(source, shop, tmp_path, obstacle, cause):
    shop.sql(obstacle)
    assert cause in finite(tmp_path, source, shop.url())


@pytest.mark.extended
def test_a_revoked_privilege_in_postgres(source, shop, tmp_path):
    role = f"r{shop.name}"
    shop.sql(f"CREATE ROLE {role} LOGIN PASSWORD 'p'; GRANT ALL ON SCHEMA public TO {role}")
    url = shop.url(login=f"{role}:p")
    finite(tmp_path, source, url, status=0)
    rows = [f"{source}?table=t&cursor=id", url + "/loaded?create=yes"]
    finite(tmp_path, *rows, command="copy", status=0)
    shop.sql(f"REVOKE INSERT ON t, loaded FROM {role}")
    sqlite(tmp_path / source, "INSERT INTO t VALUES (2, '')")
    assert "permission denied" in finite(tmp_path, source, url)
    assert "needs INSERT" in finite(tmp_path, *rows, command="copy")


@pytest.mark.extended
def test_missing_privileges_in_mysql(source, binlog_server, tmp_path):
    target = MysqlDatabase(binlog_server)
    target.sql(f"CREATE USER {target.name} IDENTIFIED BY 'p'; {TABLE.replace(' t ', ' loaded ')}")
    url = target.url(login=f"{target.name}:p")
    for granted, status in (("SELECT", 1), ("CREATE", 1), ("ALL", 0)):
        target.sql(f"GRANT {granted} ON {target.name}.* TO {target.name}")
        finite(tmp_path, source, url, status=status)
        run(tmp_path, "copy", f"{source}?table=t", url + "/loaded", "--no-wait", *["--drain"][status:], status=status)
    assert target.sql("SELECT * FROM t") == target.sql("SELECT * FROM loaded") == [(1, "long text")]
    assert "REPLICATION SLAVE" in finite(tmp_path, url, "b.db")
    target.sql(f"REVOKE SELECT ON {target.name}.* FROM {target.name}")
    assert "denied" in finite(tmp_path, url + "/t", "t.jsonl", command="copy")


@pytest.mark.slow
def test_a_lock_is_waited_for(mirror):
    mirror.source.sql(TABLE)
    mirror.sync()
    mirror.source.sql("INSERT INTO t VALUES (1, '')")
    with mirror.target.connect() as other:
        other.cursor().execute("LOCK t")
        with mirror.running("--drain", "--no-wait") as running:
            eventually(lambda: "flexiconnect: postgres" in running.said(), "a delivery has failed")
            other.rollback()
            assert running.wait(60) == 0, running.said()
    assert not mirror.differences()
