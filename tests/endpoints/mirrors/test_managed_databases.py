# SPDX-License-Identifier: Apache-2.0
"""The restrictions of hosting providers, imitated on local servers."""

import contextlib
import json

import pytest
from mysql_mirror_support import MysqlDatabase, binlog_server, feed  # noqa: F401, I001  first: it extends the import path
from certificates import Authority
from change_support import Database, logical_server, shop  # noqa: F401
from mirroring import run, verify
from mysql_server import IS_MARIADB, Server
from test_mirror_steps import sqlite

TABLE = "CREATE TABLE t (id int PRIMARY KEY, a text)"


def finite(folder, *arguments, status=0):
    return run(folder, *arguments, "--drain", "--no-wait", status=status)


@contextlib.contextmanager
def changed(server, statements, undo):
    server.run("mysql", statements)
    try:
        yield
    finally:
        server.run("mysql", undo)


@pytest.mark.extended
def test_the_housekeeping_of_rds_causes_no_snapshot(feed):
    server = feed.source.server
    setup = f"CREATE TABLE rds_sysinfo (name text) ENGINE = InnoDB; CREATE DATABASE db; USE db; {TABLE}"
    with changed(server, setup, "DROP TABLE rds_sysinfo; DROP DATABASE db"):
        feed.url = server.url("db?changes=*")
        feed.drain()
        server.run(None, "SET binlog_format = STATEMENT; INSERT INTO `mysql`.rds_sysinfo VALUES ('innodb_txn_key')")
        assert feed.drain() == [] and "warning" not in feed.said
        server.run("mysql", "SET binlog_format = STATEMENT; INSERT INTO `db` . t VALUES (1, '')")
        assert [event["op"] for event in feed.drain()] == ["t", "r"]


@pytest.mark.parametrize("kind", ["TABLE rds_configuration", "PROCEDURE rds_show_configuration"])
@pytest.mark.extended
def test_advice_for_rds(feed, tmp_path, kind):
    feed.source.sql(TABLE)
    server = feed.source.server
    create = f"CREATE {kind}{'()' * ('PROC' in kind)} SELECT 'binlog retention hours' name, NULL value"
    with changed(server, create, f"DROP {kind}"):
        feed.drain()
        assert "[binlog-not-retained]" in feed.said
        with changed(server, "SET GLOBAL binlog_row_metadata = MINIMAL", "SET GLOBAL binlog_row_metadata = FULL"):
            plan = run(tmp_path, "mirror", feed.url, "out.db", "--dry-run", status=1).stdout
    assert "parameter group: binlog_row_metadata = 'FULL'" in plan and "CALL mysql.rds_set_configuration" in plan
    with changed(server, create.replace("NULL", "24"), f"DROP {kind}"):
        feed.drain("--strict")


@pytest.mark.parametrize("setting", ["rds.logical_replication", "cloudsql.logical_decoding"])
@pytest.mark.extended
def test_advice_where_alter_system_is_refused(postgresql, tmp_path, setting):
    source = Database(postgresql)
    source.sql(f"{TABLE}; ALTER DATABASE {source.name} SET {setting} = off")
    said = finite(tmp_path, "mirror", source.url(), "out.db", status=1).stderr
    assert setting in said and "ALTER SYSTEM" not in said
    postgresql.delete_database(source.name)


@pytest.mark.extended
def test_tls_options_with_a_certificate_for_another_name(tmp_path):
    own, other = Authority(tmp_path / "own"), Authority(tmp_path / "other")
    signed, ca, wrong = own.sign("instance", "DNS:instance.invalid"), own.file("ca.pem"), other.file("ca.pem")
    sqlite(tmp_path / "a.db", TABLE)
    with Server(f"--ssl-ca={ca}", f"--ssl-cert={signed['certificate']}", f"--ssl-key={signed['key']}") as server:
        source = MysqlDatabase(server)
        source.sql(f"{TABLE}; ALTER USER flexi REQUIRE SSL")
        accepted = ["ssl=true", "useSSL=true&requireSSL=false", "sslMode=REQUIRED", "tls=skip-verify"]
        refused = ["sslmode=verify-ca", "tls=true", 'ssl={"rejectUnauthorized":true}']
        refused += [f"ssl_ca={ca}&ssl_verify_identity=true&ssl_verify_cert=true"]
        for options in ("sslmode=verify-ca&sslrootcert=", "ssl-mode=VERIFY_CA&ssl-ca=", "ssl-mode=REQUIRED&ssl_ca="):
            accepted.append(f"{options}{ca}")
            refused.append(f"{options}{wrong}")
        for options in accepted:
            verify(tmp_path, source.url(f"?{options}"), "a.db")
        for options in refused:
            assert "SSL" in run(tmp_path, "verify", source.url(f"?{options}"), "a.db", status=3).stderr, options


@pytest.fixture(scope="module")
def mysql_8():
    with Server(version="8.4") as server:
        yield server


def check_tables_without_keys(server, setting, folder):
    target = MysqlDatabase(server)
    target.sql(f"CREATE USER {target.name} IDENTIFIED BY 'p'; GRANT ALL ON {target.name}.* TO {target.name}")
    url = target.url(login=f"{target.name}:p")
    with changed(server, f"SET GLOBAL {setting} = ON", f"SET GLOBAL {setting} = OFF"):
        for key in ("", "PRIMARY KEY", ""):
            sqlite(
                folder / "a.db", "DROP TABLE IF EXISTS t", f"CREATE TABLE t (n int {key})", "INSERT INTO t VALUES (1)"
            )
            finite(folder, "mirror", "a.db", url)
            assert target.sql("SELECT * FROM t") == [(1,)]
            verify(folder, "a.db", url)
        (folder / "in.csv").write_text("my_row_id,flexiconnect_row_id\n7,8\n7,8\n")
        finite(folder, "copy", "in.csv", url + "/loaded?create=yes")
    assert target.sql("SELECT * FROM loaded") == [(7, 8), (7, 8)]


@pytest.mark.skipif(not IS_MARIADB, reason="a setting of MariaDB")
@pytest.mark.extended
def test_mariadb_that_requires_primary_keys(binlog_server, tmp_path):
    check_tables_without_keys(binlog_server, "innodb_force_primary_key", tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("setting", ["sql_require_primary_key", "sql_generate_invisible_primary_key"])
def test_mysql_that_requires_primary_keys(mysql_8, tmp_path, setting):
    check_tables_without_keys(mysql_8, setting, tmp_path)


@pytest.mark.slow
@pytest.mark.parametrize("shown", ["ON", "OFF"])
def test_generated_invisible_keys_on_both_sides(mysql_8, tmp_path, shown):
    source, target = MysqlDatabase(mysql_8), MysqlDatabase(mysql_8)
    source.sql(f"CREATE USER {source.name} IDENTIFIED BY 'p'")
    source.sql(f"GRANT SELECT, REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {source.name}")
    url = source.url(login=f"{source.name}:p")
    settings = "SET GLOBAL sql_generate_invisible_primary_key = {}, GLOBAL show_gipk_in_create_table_and_information_schema = {}"
    with changed(mysql_8, settings.format("ON", shown), settings.format("OFF", "ON")):
        source.sql("CREATE TABLE t (n int); INSERT INTO t VALUES (1), (1); CREATE TABLE u AS TABLE t")
        target.sql("CREATE TABLE u (n int)")
        finite(tmp_path, "mirror", url, target.url())
        source.sql("UPDATE t SET n = 2 LIMIT 1; ALTER TABLE u ADD a text; DELETE FROM u LIMIT 1")
        assert "snapshot" not in finite(tmp_path, "mirror", url, target.url()).stderr
        verify(tmp_path, url, target.url())
        finite(tmp_path, "copy", url + "/t", target.url("/loaded?create=yes"))
    assert target.sql("SELECT n FROM t ORDER BY n") == target.sql("SELECT n FROM loaded ORDER BY n") == [(1,), (2,)]


@pytest.mark.slow
def test_mysql_5_7(tmp_path):
    with Server(version="5.7") as server:
        old = MysqlDatabase(server)
        old.sql("CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY, j json, at datetime)")
        old.sql("INSERT INTO t VALUES (1, '[1]', '2020-01-01'); CREATE TABLE keyless AS SELECT * FROM t")
        for rest in ("/t", "/t?cursor=none", "/t?cursor=at", "/keyless?cursor=none", "?query=SELECT * FROM t"):
            row = json.loads(finite(tmp_path, "copy", old.url(rest), "-").stdout)
            assert row == {"id": 1, "j": [1], "at": "2020-01-01T00:00:00"}, rest
        assert "require MySQL 8.0" in finite(tmp_path, "mirror", old.url(), "b.db", status=1).stderr
        target = MysqlDatabase(server)
        for statement in (TABLE, "INSERT INTO t VALUES (1, 'a')", "UPDATE t SET a = '😀'"):
            sqlite(tmp_path / "a.db", statement)
            finite(tmp_path, "mirror", "a.db", target.url())
        verify(tmp_path, "a.db", target.url())


def test_supabase_allows_the_replica_role_only_with_set(shop, tmp_path):
    shop.sql(f"""CREATE FUNCTION set_config(text, text, boolean) RETURNS text LANGUAGE plpgsql AS $$ BEGIN
          IF $1 = 'session_replication_role' THEN RAISE insufficient_privilege; END IF;
          RETURN pg_catalog.set_config($1, $2, $3); END $$;
        ALTER DATABASE {shop.name} SET search_path = public, pg_catalog;
        CREATE TABLE tree (id int PRIMARY KEY, up int REFERENCES tree)""")
    sqlite(tmp_path / "old.db", "CREATE TABLE tree (id int PRIMARY KEY, up int)")
    sqlite(tmp_path / "old.db", "INSERT INTO tree VALUES (1, 2)")
    assert "replica-role-denied" not in finite(tmp_path, "mirror", "old.db", shop.url()).stderr
    assert shop.sql("TABLE tree") == [(1, 2)]
