# SPDX-License-Identifier: Apache-2.0
"""Tables and queries that are read once, or by a time cursor."""

import contextlib
import datetime
import os
import random
import urllib.parse

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from test_postgres import lines, server, transaction  # noqa: F401
from test_postgres_create import types
from waiting import eventually

VALUES = {
    "numeric(30,4)": ["12345678901234567890.1230", "NaN"],
    "float8": ["0.30000000000000004", "-Infinity", "-0", "1e-300"],
    "real": ["0.1"],
    "char(3)": ["a", ""],
    "varchar(20)": ["", "\\N\t\n\"'ü", "007"],
    "bytea": ["\\x00ff", ""],
    "date": ["infinity", "0044-03-15 BC", "12345-01-02"],
    "timestamp(3)": ["2026-04-03 17:30:00.5", "-infinity"],
    "timestamptz": ["2026-04-03 17:30:00.000001+02", "0044-03-15 10:00Z BC", "infinity"],
    "timetz": ["24:00+05:30"],
    "interval": ["-1 year 2 days -00:00:00.5"],
    "jsonb": ["null", '"1"', '{"a": [1.50]}', '""'],
    "json": ['{"b":1, "a":1e2,"b":2}', "null"],
    "text[]": ['{{a,NULL},{"NULL",""}}', "{}"],
    "money": ["-1234.56"],
    "bit(3)": ["010"],
    "tstzrange": ["[2026-01-01,)", "empty"],
    "mood": ["", "ok"],
    "mood[]": ["{ok}"],
    "couple": ['(1,"a b")', "(,)"],
}
EXACT_IN_SCANS = {"int[]": ["[0:1]={1,2}"], "jsonb[]": ['{"[1, 2]","null"}']}


def query(server, sql):
    return server.source("").rstrip("/") + "?query=" + urllib.parse.quote(sql)


def texts(server, table, database="postgres"):
    return sorted(server.server.run(database, f"SELECT t::text FROM {table} t"))


def test_every_way_of_reading_copies_types_and_values(server, tmp_path):
    values = VALUES | EXACT_IN_SCANS
    columns = ", ".join(f"c{n} {name}" for n, name in enumerate(values))
    server.run("CREATE TYPE mood AS ENUM ('', 'ok'); CREATE TYPE couple AS (a int, b text)")
    server.run(f"CREATE TABLE every (id serial, at timestamptz DEFAULT now(), {columns})")
    for n in range(5):
        server.run(
            f"INSERT INTO every VALUES (DEFAULT, DEFAULT{', %s' * len(values)})",
            *((each + [None] * 5)[n] for each in values.values()),
        )
    server.run(f"CREATE VIEW most AS SELECT id{''.join(f', c{n}' for n in range(len(VALUES)))} FROM every")
    sources = [
        server.source("every") + "?cursor=none",
        server.source("every") + "?cursor=at",
        query(server, "TABLE every -- all\n;"),
        server.source("most"),
    ]
    for n, (source, table) in enumerate(zip(sources, ["every"] * 3 + ["most"], strict=True)):
        run_copy(tmp_path, source, server.destination(f"every{n}") + "?create=yes", "--drain")
        assert (types(server, f"every{n}"), texts(server, f"every{n}")) == (types(server, table), texts(server, table))
    server.run("CREATE DATABASE without_types")
    run_copy(tmp_path, sources[0], server.destination("every").replace("/postgres/", "/without_types/") + "?create=yes")
    assert texts(server, "every", "without_types") == texts(server, "every")


@pytest.mark.parametrize("cursor", ["", "?cursor=at"])
@pytest.mark.parametrize("key", ["u", "name, n", None])
def test_an_interrupted_read_resumes(server, tmp_path, key, cursor):
    server.run("""DROP TABLE IF EXISTS parts; CREATE TABLE parts AS SELECT gen_random_uuid() AS u, E'\\\\''"\\n' || mod(n, 7) AS name, n,
        timestamp '2020-01-01' + mod(n, 3) * interval '1 h' AS at FROM generate_series(1, 90) n""")
    server.run(f"ALTER TABLE parts ADD PRIMARY KEY ({key})" if key else "INSERT INTO parts TABLE parts")
    wanted, read = server.run("SELECT n FROM parts ORDER BY n"), []
    for flags in (["--limit", 7], ["--limit", len(wanted) * 2 // 3], ["--drain"] if cursor else [], ["--drain"]):
        read += json_lines(run_copy(tmp_path, server.source("parts") + cursor, "-", *flags).stdout)
        if key or cursor:
            server.run("DELETE FROM parts WHERE n = %s", read[0]["n"])
    assert sorted((row["n"],) for row in read) == wanted


def test_changed_rows_without_a_key_are_not_resumed(server, tmp_path):
    server.run("CREATE TABLE heap AS SELECT generate_series(1, 9) AS n")
    assert "read only once" in run_copy(tmp_path, server.source("heap"), "-", "--limit", 3).said
    server.run("DELETE FROM heap WHERE n = 2")
    done = run_copy(tmp_path, server.source("heap"), "-", status=1)
    assert (done.stdout, "--restart" in done.said) == (b"", True)
    assert len(json_lines(run_copy(tmp_path, server.source("heap"), "-", "--restart").stdout)) == 8


def test_a_stopped_read_is_no_success_and_survives_a_kill(server, tmp_path):
    sql = "SELECT n, repeat('x', 500) AS pad, CASE n WHEN 3000 THEN pg_advisory_xact_lock(1)::text END AS waits FROM generate_series(1, 3100) n"
    with transaction(server) as holder:
        holder.cursor().execute("SELECT pg_advisory_lock(1)")
        with copying(tmp_path, query(server, sql), "out.jsonl") as copy:
            eventually(lambda: lines(tmp_path / "out.jsonl"), "the first rows arrive")
            copy.kill()
        with copying(tmp_path, query(server, sql), "out.jsonl") as copy:
            eventually(lambda: len(server.run("SELECT 1 FROM pg_locks WHERE NOT granted")) == 2, "it waits again")
            assert copy.stop() != 0
    with copying(tmp_path, query(server, sql), "out.jsonl") as copy:
        copy.finish()
    assert [row["n"] for row in json_lines((tmp_path / "out.jsonl").read_bytes())] == list(range(1, 3101))


def test_a_query_only_reads(server, tmp_path):
    server.run(
        "CREATE TABLE safe AS SELECT 1 AS n; CREATE FUNCTION wipe() RETURNS void LANGUAGE sql AS 'DELETE FROM safe'"
    )
    for sql, problem in [
        ("SELECT wipe()", "read-only"),
        ("SELECT 1; DELETE FROM safe", "one SELECT"),
        ("SELECT n, n FROM safe", "two columns"),
    ]:
        assert problem in run_copy(tmp_path, query(server, sql), "-", status=1).said
    for n in (1, 2):  # each query has its own position
        assert json_lines(run_copy(tmp_path, query(server, f"SELECT n + {n} AS n FROM safe"), "-").stdout) == [
            {"n": n + 1}
        ]


def test_ties_future_times_and_nulls(server, tmp_path):
    server.run("CREATE TABLE dated (n serial PRIMARY KEY, at timestamptz)")
    source = server.source("dated") + "?cursor=at"
    for n, time in enumerate(["2020-01-01", "2020-01-01", "infinity", "now"], 1):
        server.run("INSERT INTO dated (at) VALUES (%s)", time)
        assert [row["n"] for row in json_lines(run_copy(tmp_path, source, "-", "--drain").stdout)] == [n]
    server.run("INSERT INTO dated DEFAULT VALUES")
    assert "is NULL in some rows" in run_copy(tmp_path, source, "-", "--drain", status=1).said


@pytest.mark.parametrize("seed", range(int(os.environ.get("FLEXI_TEST_SEEDS", "2"))))
def test_a_time_cursor_reads_late_commits_once(server, tmp_path, seed):
    """Transactions commit in a random order, long after the lag. With an odd seed, the reader's role cannot see when
    they began."""
    r, table, out = random.Random(seed), f"live{seed}", tmp_path / "out.jsonl"
    server.run(
        f"CREATE TABLE {table} (u uuid PRIMARY KEY DEFAULT gen_random_uuid(), writer int, version serial, at timestamptz DEFAULT now())"
    )
    source = server.source(table) + "?cursor=at&lag=100ms&poll=10ms"
    if seed % 2:
        server.run(
            f"CREATE ROLE {table} LOGIN PASSWORD %s; GRANT SELECT ON {table} TO {table}",
            urllib.parse.urlsplit(source).password,
        )
        source = source.replace("//postgres:", f"//{table}:")
    with contextlib.ExitStack() as stack:
        writers = [stack.enter_context(transaction(server)) for _ in range(3)]
        for _ in range(2):
            with copying(tmp_path, source, out) as copy:
                for _ in range(3):
                    for n, writer in enumerate(writers):
                        insert = f"INSERT INTO {table} (writer) SELECT {n} FROM generate_series(1, {r.randint(1, 40)})"
                        writer.cursor().execute(
                            r.choice(
                                [
                                    "SELECT",
                                    insert,
                                    insert,
                                    f"UPDATE {table} SET version = DEFAULT, at = now() WHERE writer = {n}",
                                ]
                            )
                        )
                    r.choice(writers[1:]).commit()
                    [(version,)] = server.run(
                        f"INSERT INTO {table} (at) SELECT clock_timestamp() FROM pg_sleep(0.11) RETURNING version"
                    )
                    eventually(
                        lambda version=version: f'"version":{version},' in "".join(lines(out)),
                        "open transactions delay no other row",
                    )
                copy.kill()
        for n, writer in enumerate(writers):
            writer.cursor().execute(f"INSERT INTO {table} (writer) SELECT {n} FROM generate_series(1, 900)")
            writer.commit()
    with copying(tmp_path, source, out, "--drain") as copy:
        copy.finish()
    rows = json_lines(out.read_bytes())
    assert len({row["version"] for row in rows}) == len(rows)
    assert {row["u"]: row["version"] for row in rows} == dict(server.run(f"SELECT u::text, version FROM {table}"))


def test_a_time_cursor_reads_the_hour_that_the_clocks_repeat(server, tmp_path):
    now = datetime.datetime.now(datetime.UTC).replace(tzinfo=None) + datetime.timedelta(hours=1)
    start, end = now - datetime.timedelta(days=100), now + datetime.timedelta(minutes=30)
    zone = "STD0DST," + ",".join(f"{time.timetuple().tm_yday - 1}/{time:%H:%M}" for time in (start, end))
    server.run("CREATE TABLE autumn (n int PRIMARY KEY, at timestamp)")
    source = (
        server.source("autumn").split("?")[0]
        + "?cursor=at&options="
        + urllib.parse.quote(f"-c TimeZone={zone}", safe="")
    )
    for number, time in enumerate([now - datetime.timedelta(minutes=1), now, end - datetime.timedelta(minutes=55)]):
        server.run(f"INSERT INTO autumn VALUES ({number}, '{time}')")
        assert [row["n"] for row in json_lines(run_copy(tmp_path, source, "-", "--drain").stdout)] == [number]
