# SPDX-License-Identifier: Apache-2.0
"""The binary log as a source. FLEXI_TEST_MYSQL selects the server, and FLEXI_MIRROR_SEEDS=FIRST-LAST the generated
mirrors."""

import concurrent.futures
import os
import random
import re
import threading

import pytest
from mysql_mirror_support import LOG_STATUS, MysqlDatabase, binlog_server, differing_rules, feed, mirror  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mirroring import run
from mysql_server import IS_MARIADB
from random_mysql_application import COMPRESSION, Application
from test_generated_mirrors import work, work_and_kill
from waiting import eventually

FIRST, LAST = (int(seed) for seed in os.environ.get("FLEXI_MIRROR_SEEDS", "1-3").split("-"))
# MySQL reports a next key for every MyISAM table, also without such a column.
NEXT_KEYS = """
SELECT table_name, auto_increment FROM information_schema.tables JOIN information_schema.columns USING (table_schema, table_name)
WHERE table_schema = DATABASE() AND auto_increment > 0 AND extra LIKE '%auto_increment%'"""
# With GTIDs, MySQL refuses a MyISAM write in such a transaction.
LOG_ROLLED_BACK_ROWS = "INSERT INTO plain VALUES (1)" if IS_MARIADB else "DO 0"
TIMES = ["'-01:02:03.5'", "'-00:00:00.000001'", "'838:59:59'", "'-838:59:59'", "'12:00:00.123456'", "'-00:00:01'", "0"]
DATES = [
    "'0000-00-00'",
    "'2026-00-00'",
    "'2026-04-03 15:30:00.012345'",
    "'9999-12-31 23:59:59'",
    "'1970-01-01 02:00:01'",
]
NUMBERS = ["-1e30", "1e30", "0", "-1", "19.90", "-0.000000001", "1000000000.000000001", "16777217", "1e-20"]
TEXTS = ["''", "'a '", "'é€ж日本😀'", r"""'"\\\n\0~'""", "REPEAT('é', 100)"]
DOCUMENTS = [
    "'null'",
    r"""'{"b": [1, -70000, 5000000000, 18446744073709551615, true, null, {}], "é": "\\n\\u0001\\"", "": [[]]}'""",
    "'[1.0, 0.1, 1e14, 1e15, 1e16, 1e-5, 1e-15, 1e-16, 1.2345678901234567e-15, 1234567890123456.5, 1.5e300, -0.0]'",
    "JSON_OBJECT('large', REPEAT('x', 70000), 'n', -70000, 'a', JSON_ARRAY(REPEAT('y', 70000), 70000))",
    "JSON_ARRAY(19.90, TIME'-01:02:03.5', DATE'2026-04-03', TIMESTAMP'2026-04-03 01:02:03', x'41', CAST(REPEAT('a', 114) AS BINARY))",
]
VALUES = {
    "year": ["0", "1901", "2155"],
    "bit(1)": ["0", "1"],
    "geometry": ["POINT(1, 2)"],
    "json": DOCUMENTS,
    **{f"{size}int{sign}": NUMBERS for size in ("tiny", "small", "medium", "", "big") for sign in ("", " unsigned")},
    **dict.fromkeys(
        [
            "int(5) zerofill",
            "decimal(65,30)",
            "decimal(9,9)",
            "decimal(18)",
            "decimal(5,2)",
            "float",
            "double",
            "float(7,2)",
        ],
        NUMBERS,
    ),
    **dict.fromkeys(["bit(9)", "bit(64)", "double(12,3)"], NUMBERS),
    **{f"time({scale})": TIMES for scale in range(7)},
    **dict.fromkeys(["date", "datetime", "datetime(1)", "datetime(6)", "timestamp NULL", "timestamp(3) NULL"], DATES),
    **{
        f"char(100) CHARSET {name}": TEXTS
        for name in ("utf8mb4", "utf8mb3", "latin1", "ascii", "cp1251", "sjis", "gbk", "utf16", "utf32")
    },
    **dict.fromkeys(
        [
            "varchar(9)",
            "varchar(300) COLLATE utf8mb4_bin",
            "tinytext",
            "longtext",
            "binary(4)",
            "varbinary(9)",
            "mediumblob",
        ],
        TEXTS,
    ),
    **dict.fromkeys(
        ["enum('a','é')", "enum('a','é') CHARSET utf16", "set('a','é') CHARSET utf8mb4"], ["'é'", "'a,é'", "'invalid'"]
    ),
}
if IS_MARIADB:
    VALUES |= dict.fromkeys(
        ["text COMPRESSED", "varchar(255) COMPRESSED", "varchar(9) COLLATE utf8mb4_uca1400_ai_ci"], TEXTS
    ) | {
        "uuid": ["'123e4567-e89b-12d3-a456-426614174000'", "'019e4567-e89b-72d3-a456-426614170000'"],
        "inet4": ["'192.0.2.0'"],
        "inet6": [
            "'::'",
            "'2001:db8::1'",
            "'::ffff:192.0.2.1'",
            "'::192.0.2.1'",
            "'1:0:2:3:4:5:0:7'",
            "'0:1:2:3:4:5:6:7'",
            "'1:2:3:4:5:6:7:0'",
        ],
        "text UNIQUE": ["'hashed'"],
    }


def numbers(first, last):
    digits = "(SELECT 0 d" + "".join(f" UNION SELECT {digit}" for digit in range(1, 10)) + ")"
    return f"(SELECT {first} + a.d + 10 * b.d + 100 * c.d + 1000 * e.d n FROM {digits} a, {digits} b, {digits} c, {digits} e HAVING n <= {last}) numbers"


def brief(events):
    return " ".join(event["op"] + "".join(str(value) for value in (event["key"] or {}).values()) for event in events)


def snapshots(said):
    return set(re.findall(r"reading a snapshot of (\w+)", said))


def test_logged_values_equal_selected_ones(feed):
    columns = ", ".join(f"`{kind}` {kind}" for kind in VALUES)
    feed.source.sql(
        f"CREATE TABLE t (id int PRIMARY KEY, n int, {columns}, v int AS (id + 1) VIRTUAL, s int AS (id + 2) STORED, i int DEFAULT 3 INVISIBLE)"
    )
    if not IS_MARIADB:
        feed.source.sql("CREATE INDEX computed ON t ((n + 1))")
    rows = [
        ", ".join([str(n), *(values[n] if n < len(values) else "NULL" for values in VALUES.values())])
        for n in range(10)
    ]
    insert = f"INSERT IGNORE INTO t (id, `{'`, `'.join(VALUES)}`) VALUES ({'), ('.join(rows)})"
    feed.source.sql(insert)
    selected = [event["after"] for event in feed.drain()]
    expected = {
        "time(3)": "-01:02:03.5",
        "date": "0000-00-00",
        "bigint": -(2**63),
        "binary(4)": "\\x00000000",
        "enum('a','é')": "é",
    }
    assert expected.items() <= selected[0].items() and selected[1]["bigint unsigned"] == 2**64 - 1

    for compression in ("ON", "OFF"):
        feed.source.sql(f"SET {COMPRESSION} = {compression}; UPDATE t SET n = 1; DELETE FROM t; {insert}")
    events = feed.drain()
    assert [event["op"] for event in events] == list("u" * 10 + "d" * 10 + "c" * 10) * 2, feed.said
    for event in events:
        for row in filter(None, (event["before"], event["after"])):
            assert {
                name: (row[name], value)
                for name, value in selected[row["id"]].items()
                if name != "n" and row[name] != value
            } == {}, event["op"]
    assert events[0]["json_nulls"] == ["json"]


def test_only_committed_rows_become_events(feed):
    sql = feed.source.sql
    sql(
        "CREATE TABLE t (id varchar(9) PRIMARY KEY); CREATE TABLE plain (n int) ENGINE = MyISAM; INSERT INTO t VALUES ('a')"
    )
    feed.url += "&exclude=pl*"
    assert brief(feed.drain()) == "ra"
    sql("UPDATE t SET id = 'A'")
    sql(
        f"BEGIN; INSERT INTO t VALUES (1); SAVEPOINT s; INSERT INTO t VALUES (2); {LOG_ROLLED_BACK_ROWS}; ROLLBACK TO S; COMMIT"
    )
    for n, end in ((3, "PREPARE 'x'; XA ROLLBACK 'x'"), (4, "PREPARE 'x'; XA COMMIT 'x'"), (5, "COMMIT 'x' ONE PHASE")):
        sql(f"XA START 'x'; INSERT INTO t VALUES ({n}); XA END 'x'; XA {end}")
    sql("FLUSH LOGS; /* a comment */ TRUNCATE `t`")
    sql(("SET gtid_domain_id = 7" if IS_MARIADB else "SET gtid_next = 'AUTOMATIC:tag'") + "; INSERT INTO t VALUES (6)")
    with feed.source.connect() as connection:
        for statement in ("XA START 'y'", "INSERT INTO t VALUES (7)", "XA END 'y'", "XA PREPARE 'y'"):
            connection.query(statement)
        try:
            assert brief(feed.drain()) == "da cA c1 c4 c5 t c6"
        finally:
            connection.query("XA COMMIT 'y'")
    assert brief(feed.drain()) == "t r6 r7"


@pytest.mark.extended
def test_kills_repeat_and_lose_no_event(feed):
    feed.source.sql(
        f"CREATE TABLE t (a char(1), n int, PRIMARY KEY (a, n)); INSERT INTO t SELECT ELT(1 + n % 3, 'a', 'B', 'é'), n FROM {numbers(1, 3000)}"
    )
    for op in "rd":
        with feed.running(FLEXI_QUEUE_MAX_MESSAGES=5) as copy:
            feed.wait_for("op", copy)
            copy.kill()
        assert sorted((event["op"], event["key"]["n"]) for event in feed.drain()) == [(op, n) for n in range(1, 3001)]
        feed.source.sql("DELETE FROM t")


@pytest.mark.parametrize("engine", ["InnoDB", "MyISAM"])
@pytest.mark.extended
def test_a_snapshot_of_a_busy_table_meets_its_changes_exactly(feed, engine):
    feed.source.sql(f"CREATE TABLE t (id int AUTO_INCREMENT PRIMARY KEY) ENGINE = {engine}")
    done = threading.Event()

    def write():
        with feed.source.connect() as connection:
            while not done.wait(0.0005):
                connection.query("INSERT INTO t VALUES ()")

    with concurrent.futures.ThreadPoolExecutor() as pool:
        writers = [pool.submit(write) for _ in range(3)]
        try:
            events = feed.drain()
        finally:
            done.set()
    assert not any(writer.exception() for writer in writers)
    assert sorted((event["key"]["id"],) for event in events + feed.drain()) == feed.source.sql(
        "SELECT id FROM t ORDER BY id"
    )


@pytest.mark.extended
def test_a_snapshot_locks_briefly_while_a_commit_is_pending(feed):
    sql, user = feed.source.sql, feed.source.name
    sql("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE other (id int); INSERT INTO t VALUES (1)")
    sql(
        f"CREATE USER {user} IDENTIFIED BY 'x'; GRANT SELECT ON t TO {user}; GRANT REPLICATION SLAVE, REPLICATION CLIENT ON *.* TO {user}"
    )
    feed.url = feed.source.url("?changes=t", login=f"{user}:x")
    prepare = ["XA START 'z'", "INSERT INTO other VALUES (1)", "XA END 'z'", "XA PREPARE 'z'"]
    with feed.source.connect() as connection:
        for statement in prepare if IS_MARIADB else ["SET gtid_next = '11111111-1111-1111-1111-111111111111:1'"]:
            connection.query(statement)
        with feed.running() as copy:
            sql(eventually(lambda: re.search("GRANT LOCK TABLES .*'%'", copy.said()), "it names the privilege")[0])
        assert brief(feed.drain()) == "r1"
        connection.query("XA ROLLBACK 'z'" if IS_MARIADB else "ROLLBACK")


IN_PLACE = [
    "ALTER TABLE {t} ADD c integer DEFAULT NULL FIRST, ADD (d bool, e decimal(5, 2)); UPDATE {t} SET c = 1; ALTER TABLE {t} ADD f text",
    "ALTER TABLE {t} RENAME COLUMN a TO b, RENAME COLUMN b TO a",
    "ALTER TABLE {t} CHANGE a `é` bigint, MODIFY b varchar(300)",
    "ALTER TABLE {t} DROP a; ALTER TABLE {t} ADD a int",
    "CREATE UNIQUE INDEX i ON {t} (id, a); ALTER TABLE {t} ALTER a SET DEFAULT 1, COMMENT 'x, DROP a'; CREATE TABLE IF NOT EXISTS {t} (n int)",
]
WITH_SNAPSHOT = [
    "ALTER TABLE {t} ADD c int /*!50000 DEFAULT 5 */",
    "ALTER TABLE {t} MODIFY b varchar(1); ALTER TABLE {t} MODIFY b varchar(9)",
    "ALTER TABLE {t} MODIFY a int NOT NULL",
    "ALTER TABLE {t} DROP PRIMARY KEY; INSERT INTO {t} SELECT * FROM {t}",
    "CREATE TABLE next LIKE {t}; RENAME TABLE {t} TO former, next TO {t}; DROP TABLE former",
    "SET sql_log_bin = 0; ALTER TABLE {t} ADD c int DEFAULT 5; SET sql_log_bin = 1",
    "SET binlog_row_image = MINIMAL; UPDATE {t} SET a = 9",
]


def test_migrations_take_a_snapshot_only_if_rows_may_have_changed(mirror):
    cases = {f"t{n}": statements for n, statements in enumerate(IN_PLACE + WITH_SNAPSHOT)}
    for t in cases:
        mirror.source.sql(
            f"CREATE TABLE {t} (id int PRIMARY KEY, a int, b varchar(9)); INSERT INTO {t} VALUES (1, NULL, 'one'), (2, 2, 'two')"
        )
    mirror.sync()
    for t, statements in cases.items():
        mirror.source.sql(
            f"INSERT INTO {t} VALUES (3, 3, 'three'); {statements.format(t=t)}; INSERT INTO {t} (id) VALUES (4)"
        )
    assert snapshots(mirror.sync()) == {t for t, statements in cases.items() if statements in WITH_SNAPSHOT}


@pytest.mark.extended
def test_a_value_that_the_mirror_cannot_store_names_the_remedy(mirror):
    mirror.source.sql(
        "CREATE TABLE t (id int PRIMARY KEY, d date, f float); INSERT INTO t VALUES (1, '0000-00-00', 1.23457e10)"
    )
    with mirror.running() as copy:
        eventually(
            lambda: "add zero_dates=null to its address), and use --restart" in copy.said(), "it names the remedy"
        )
    mirror.source.sql("UPDATE t SET d = NULL")
    mirror.sync("--restart")


@pytest.mark.extended
def test_changes_that_are_not_logged_as_rows_reach_the_mirror(mirror):
    sql, other = mirror.source.sql, MysqlDatabase(mirror.source.server)
    other.sql("CREATE TABLE root (id int PRIMARY KEY, n int); INSERT INTO root VALUES (1, 0), (2, 0), (3, 0), (4, 0)")
    for table, parent, actions in (
        ("child", f"{other.name}.root", "CASCADE ON UPDATE CASCADE"),
        ("leaf", "child", "SET NULL"),
    ):
        sql(
            f"CREATE TABLE {table} (id int PRIMARY KEY, p int, CONSTRAINT {table} FOREIGN KEY (p) REFERENCES {parent} (id) ON DELETE {actions})"
        )
        sql(f"INSERT INTO {table} SELECT id, id FROM {parent}")
    mirror.sync()
    for statement, tables in (("UPDATE root SET n = 1", set()), ("UPDATE root SET id = 9 WHERE id = 1", {"child"})):
        other.sql(statement)
        assert snapshots(mirror.sync()) == tables
    with mirror.running():
        for statement in (
            f"DELETE FROM {other.name}.root WHERE id = 2",
            "SET binlog_format = STATEMENT; INSERT INTO leaf VALUES (7, 3)",
        ):
            sql(statement)
            eventually(lambda: not mirror.differences(), "the mirror is equal")
    sql(f"DELETE FROM {other.name}.root WHERE id = 3; ALTER TABLE child DROP FOREIGN KEY child")
    mirror.sync()


@pytest.mark.extended
def test_large_transactions_that_are_undecided_or_partly_rolled_back(mirror):
    sql = mirror.source.sql
    sql(
        "CREATE TABLE t (id int PRIMARY KEY, a text); CREATE TABLE x LIKE t; CREATE TABLE plain (n int) ENGINE = MyISAM"
    )
    mirror.sync()
    rows = f"SELECT n, REPEAT('x', 60000) FROM {numbers(1, 150)}"
    sql(
        f"BEGIN; INSERT INTO t VALUES (0, ''); SAVEPOINT s; INSERT INTO t {rows}; {LOG_ROLLED_BACK_ROWS}; ROLLBACK TO s; COMMIT"
    )
    sql(f"XA START 'x'; INSERT INTO x {rows}; XA END 'x'; XA PREPARE 'x'; XA COMMIT 'x'")
    mirror.sync()


@pytest.mark.extended
def test_a_packet_above_16_mib(feed):
    feed.source.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE large (a longblob, b longblob)")
    feed.url += "&exclude=large"
    feed.drain()
    feed.source.sql(
        "BEGIN; INSERT INTO large VALUES (REPEAT('x', 9000000), REPEAT('y', 9000000)); INSERT INTO t VALUES (1); COMMIT"
    )
    assert brief(feed.drain()) == "c1"


@pytest.mark.skipif(IS_MARIADB, reason="only MySQL logs parts of documents")
@pytest.mark.extended
def test_a_partial_json_update_takes_a_snapshot(feed):
    feed.source.sql(
        "CREATE TABLE t (id int PRIMARY KEY, j json); INSERT INTO t VALUES (1, JSON_ARRAY(1, REPEAT('x', 99)))"
    )
    feed.drain()
    feed.source.sql("SET binlog_row_value_options = PARTIAL_JSON; UPDATE t SET j = JSON_SET(j, '$[0]', 2)")
    assert feed.drain()[-1]["after"]["j"] == [2, "x" * 99]


@pytest.mark.extended
def test_without_snapshots_a_gap_is_reported(feed):
    feed.source.sql("CREATE TABLE t (id int PRIMARY KEY, d date); INSERT INTO t VALUES (1, 0)")
    assert '"0000-00-00"' in run(feed.folder, "copy", feed.url, "-", "--peek").stdout
    feed.url += "&snapshot=no&zero_dates=null"
    assert feed.drain() == []
    feed.source.sql(
        "ALTER TABLE t ADD a int DEFAULT 5; INSERT INTO t VALUES (2, 0, 6); ALTER TABLE t DROP a; CREATE TABLE u SELECT 3 id"
    )
    feed.source.sql("SET binlog_format = STATEMENT; DELETE FROM t")
    assert [event["after"] for event in feed.drain()] == [{"id": 2, "d": None, "a": 6}, {"id": 3}]
    assert "binlog_format" in feed.said


@pytest.mark.extended
def test_a_logged_statement_in_another_database_causes_a_warning(feed):
    other, name = MysqlDatabase(feed.source.server), feed.source.name
    feed.source.sql("CREATE TABLE t (id int PRIMARY KEY)")
    other.sql(
        f"CREATE TABLE u (id int); CREATE TRIGGER copy_id AFTER INSERT ON u FOR EACH ROW INSERT INTO {name}.t VALUES (NEW.id)"
    )
    feed.drain()
    other.sql("INSERT INTO u VALUES (1)")
    assert (brief(feed.drain()), "binlog_format" in feed.said) == ("c1", False)
    other.sql("SET binlog_format = STATEMENT; INSERT INTO u VALUES (2); INSERT INTO u VALUES (3)")
    feed.drain()
    assert feed.said.count(f"If it wrote to {name} through a trigger") == 1


def test_check_config_prints_what_is_missing(feed):
    sql, user = feed.source.sql, feed.source.name
    sql(
        f"CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1); CREATE USER {user} IDENTIFIED BY 'x'; GRANT SELECT ON t TO {user}"
    )
    sql(
        f"GRANT REPLICATION CLIENT ON *.* TO {user}; SET GLOBAL binlog_row_metadata = MINIMAL, GLOBAL binlog_format = MIXED"
    )
    feed.url = feed.source.url("?changes=t", login=f"{user}:x")
    (feed.folder / "check.toml").write_text(f'[actions.a]\nfrom = ["{feed.url}"]\nto = ["file:out"]\n')
    try:
        checked = run(feed.folder, "check-config", "--connect", "--config", "check.toml", status=3)
        for remedy in re.findall(r"To fix it: (.*?')(?:\. |$)", checked.stdout + checked.stderr, re.MULTILINE):
            sql(remedy)
        assert brief(feed.drain()) == "r1"
    finally:
        sql("SET GLOBAL binlog_row_metadata = FULL, GLOBAL binlog_format = ROW")


@pytest.mark.extended
def test_only_a_purge_of_unread_changes_stops_the_source(feed):
    sql = feed.source.sql

    def purge():
        sql("FLUSH LOGS")
        eventually(
            lambda: len(sql(f"PURGE BINARY LOGS TO '{sql(LOG_STATUS)[0][0]}'; SHOW BINARY LOGS")) == 1,
            "one file is left",
        )

    sql("CREATE TABLE t (id int PRIMARY KEY)")
    feed.drain()
    purge()
    sql("INSERT INTO t VALUES (1)")
    assert brief(feed.drain()) == "c1"
    sql("INSERT INTO t VALUES (2)")
    purge()
    assert feed.drain(status=1) == [] and "purged" in feed.said and "--restart" in feed.said


@pytest.mark.extended
def test_a_restored_server_stays_refused_when_it_has_used_the_gtids_again(feed):
    sql = feed.source.sql

    def restore():
        eventually(
            lambda: not sql("SELECT 1 FROM information_schema.processlist WHERE command LIKE 'Binlog%'"),
            "no reader is left",
        )
        sql("RESET MASTER" if IS_MARIADB else "RESET BINARY LOGS AND GTIDS")

    restore()
    sql("CREATE TABLE t (id int PRIMARY KEY); SET timestamp = 1700000000; INSERT INTO t VALUES (1)")
    feed.drain()
    restore()
    for statements in ("DELETE FROM t", "INSERT INTO t VALUES (2); INSERT INTO t VALUES (3)"):
        sql(statements)
        assert feed.drain(status=1) == [] and "restored" in feed.said


@pytest.mark.extended
def test_invalid_enum_values_are_mirrored_and_excuse_no_other_value(mirror):
    sql, target = mirror.source.sql, MysqlDatabase(mirror.source.server)
    postgres_url, mirror.target_url = mirror.target_url, target.url()
    sql("""CREATE TABLE t (id int, k enum('a'), e enum('0','it''s') NOT NULL, blank enum('a',''), v varchar(9), PRIMARY KEY (id, k));
           CREATE TABLE keyless (e enum('a')); INSERT INTO t VALUES (1, 'x', 'x', '', ''), (2, 'a', '0', NULL, ''), (3, 'x', 'x', 'a', '')""")
    for change in (
        "INSERT INTO keyless VALUES (NULL), ('a')" + ", ('x')" * 1100,
        "UPDATE t SET e = 'x', v = 'v'; DELETE FROM t WHERE id = 3; DELETE FROM keyless WHERE e = 0 LIMIT 1",
    ):
        sql(change)
        said = mirror.drain()
        for rows in (
            "SELECT id, k + 0, e + 0, blank + 0, v FROM t ORDER BY id",
            "SELECT e + 0 FROM keyless ORDER BY 1",
        ):
            assert target.sql(rows) == sql(rows)
    assert "innodb_flush_log_at_trx_commit = 1" in said
    assert mirror.verify().returncode == 0
    target.sql("ALTER TABLE t MODIFY v varchar(1)")
    sql("UPDATE t SET v = 'too long'")
    mirror.waits("column 'v'")
    assert target.sql("SELECT DISTINCT v FROM t") == [("v",)]
    mirror.target_url = postgres_url
    mirror.sync()


@pytest.mark.extended
def test_it_resumes_after_the_server_has_crashed(feed):
    feed.source.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    feed.drain()
    with feed.running() as copy:
        feed.source.sql("INSERT INTO t VALUES (2); FLUSH LOGS")
        feed.wait_for('"id":2', copy)
        feed.source.server.kill()
        feed.source.server.start()
        feed.source.sql("INSERT INTO t VALUES (3)")
        feed.wait_for('"id":3', copy)
        assert copy.stop() == 0, copy.said()
    assert brief(feed.drain()) == "c2 c3"


@pytest.mark.extended
def test_bytes_that_are_not_utf8_stay_distinct_and_cause_a_warning(mirror):
    mirror.source.sql("CREATE TABLE t (id int, e enum('é', 'ü'), fine text, PRIMARY KEY (id, e)) COLLATE latin1_bin")
    # The labels keep their bytes.
    mirror.source.sql("ALTER TABLE t CONVERT TO CHARACTER SET utf8mb4 COLLATE utf8mb4_bin")
    for number in (1, 2):  # the snapshot, then the log
        mirror.source.sql(f"INSERT INTO t VALUES ({number}, 1, 'é'), ({number}, 2, '\ufffd')")
        assert re.findall(r"warning: .*column `(\w+)` has bytes that are not UTF-8", mirror.sync()) == ["e"]
    assert mirror.verify().returncode == 0
    assert run_copy(mirror.folder, mirror.source.url("/t?cursor=none"), "out.jsonl").said.count("not UTF-8") == 1
    assert {row["e"] for row in json_lines((mirror.folder / "out.jsonl").read_text())} == {r"\xe9", r"\xfc"}


@pytest.mark.parametrize(("charset", "known", "unknown"), [("cp1250", "e9", "81"), ("sjis", "82a0", "8740")])
@pytest.mark.extended
def test_a_character_that_unicode_lacks_causes_a_warning(feed, charset, known, unknown):
    def named_columns(said):
        return re.findall(r"warning: .*column `(\w+)` has characters that the server cannot convert", said)

    feed.source.sql(f"CREATE TABLE t (id serial PRIMARY KEY, fine text, odd text) CHARSET {charset}")
    for _ in ("snapshot", "log"):
        feed.source.sql(f"INSERT INTO t (fine, odd) VALUES (x'3f{known}', x'3f{unknown}'), (NULL, x'{unknown}')")
        assert [event["after"]["odd"] for event in feed.drain()] == ["??", "?"]
        assert named_columns(feed.said) == ["odd"]
    for cursor in ("id", "none"):
        assert named_columns(
            run_copy(feed.folder, feed.source.url(f"/t?cursor={cursor}"), f"{cursor}.jsonl", "--drain").said
        ) == ["odd"]
    query = feed.source.url("?query=SELECT id, lower(fine), odd AS größe FROM t ORDER BY id DESC")
    assert named_columns(run_copy(feed.folder, query, "query.jsonl").said) == ["größe"]
    assert [row["id"] for row in json_lines((feed.folder / "query.jsonl").read_text())] == [4, 3, 2, 1]


def next_keys(database):
    """MySQL would answer from statistics that it keeps for a day by a table's name, even through a rename."""
    with database.connect() as connection, connection.cursor() as cursor:
        if not IS_MARIADB:
            cursor.execute("SET information_schema_stats_expiry = 0")
        cursor.execute(NEXT_KEYS)
        return cursor.fetchall()


def insert_planted_row(mirror, table, key):
    """As an application does after the cut-over. Returns its id."""
    required = [row for row in mirror.source.sql(f"SHOW COLUMNS FROM {table}") if row[0][0] == "c" and row[2] == "NO"]
    names = "".join(f", {name}" for name, *_ in required)
    values = "".join(", 'a'" if kind.startswith(("enum", "set")) else ", '1'" for _, kind, *_ in required)
    return mirror.target.sql(f"INSERT INTO {table} (id, name{names}) VALUES ({key}, 'planted'{values}) RETURNING id")[
        0
    ][0]


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
@pytest.mark.extended
def test_a_generated_mirror_ends_equal_and_verify_finds_a_planted_difference(mirror, seed):
    def has_marker(turn):
        return mirror.target.sql(f"SELECT 1 FROM pg_tables WHERE tablename = 'marker{turn}'")

    with mirror.source.connect() as connection:
        application = Application(mirror.source, connection, random.Random(seed))
        try:
            work_and_kill(mirror, application, lambda running: "snapshot of" in running.said())
            for turn in range(4):
                if turn % 2:
                    application.run(f"CREATE TABLE marker{turn} LIKE {mirror.source.tables()[-1]}")
                    work_and_kill(mirror, application, lambda _, turn=turn: has_marker(turn))
                else:
                    work(application)
                application.history.append(said := mirror.sync())
                assert differing_rules(mirror, said) == (set(), set()), said
        finally:
            (mirror.folder / "history.sql").write_text(";\n".join(application.history))
    assert (equal := mirror.verify()).returncode == 0, equal.stdout + equal.stderr
    table = application.random.choice(mirror.source.tables())
    insert_planted_row(mirror, table, "-1")
    assert mirror.verify().returncode == 1
    assert snapshots(mirror.sync(f"--snapshot={table}")) == {table}
    for table, next_key in next_keys(mirror.source):
        assert insert_planted_row(mirror, table, "DEFAULT") >= next_key
