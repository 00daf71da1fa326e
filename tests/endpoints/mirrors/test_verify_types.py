# SPDX-License-Identifier: Apache-2.0
"""`verify` of mirrors whose columns have other types than the source's."""

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from mirroring import verify
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database

# The source's type and value, the mirror's type, and a value that differs.
CASES = [
    ("boolean", True, "boolean", "false"),
    ("smallint", 1, "boolean", "false"),
    ("text", "yes", "boolean", "false"),
    ("int", 5, "decimal(12,4)", "5.0001"),
    ("int", 5, "float8", "5.5"),
    ("int", 5, "text", "'6'"),
    ("decimal(10,2)", 19.9, "decimal(12,4)", "19.9001"),
    ("decimal(10,2)", 19.9, "float8", "19.91"),
    ("float8", 0.5, "decimal(12,4)", "0.5001"),
    ("text", "1.5", "decimal(12,4)", "1.5001"),
    ("text", "ab", "char(5)", "' ab'"),
    ("text", "2026-04-13", "date", "'2026-04-14'"),
    ("text", "2026-04-03 17:30", "timestamp", "'2026-04-03 17:30:01'"),
    ("date", "2026-04-03", "timestamp", "'2026-04-03 00:00:01'"),
    ("time", "17:30:00", "time(6)", "'17:30:00.000001'"),
    ("json", '{"b": 1, "a": 2}', "jsonb", """'{"a": 2}'"""),
]
SPELLINGS = {"mysql": {"timestamp": "datetime(6)", "jsonb": "json"}, "duckdb": {"time(6)": "time", "jsonb": "json"}}


def create_table(database, engine, types):
    columns = ", ".join(f"c{n} {SPELLINGS.get(engine, {}).get(name, name)}" for n, name in enumerate(types))
    database.sql(f"CREATE TABLE t (id int PRIMARY KEY, {columns})")


def filled_source(request, engine):
    values = [case[1] for case in CASES]
    if engine == "mongodb":
        server = request.getfixturevalue("mongo")
        server.database.t.replace_one({"_id": 1}, {f"c{n}": value for n, value in enumerate(values)}, upsert=True)
        return server.url("", "changes=t")
    database = open_database(request, engine, "source")
    create_table(database, engine, [case[0] for case in CASES])
    database.sql(f"INSERT INTO t VALUES (1, {', '.join(map(repr, values))})")
    return database.address(options="changes=t")


@pytest.mark.parametrize("to", ENGINES)
@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite", "mongodb"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_converted_values_are_equal_and_changed_ones_are_not(request, tmp_path, engine, to):
    source, mirror = filled_source(request, engine), open_database(request, to)
    create_table(mirror, to, [case[2] for case in CASES])
    run_copy(tmp_path, source, mirror.address(options="apply=changes"), "--drain")
    assert verify(tmp_path, source, mirror.address(), "--wait=0")["t"]["rows"] == 1
    mirror.sql("UPDATE t SET " + ", ".join(f"c{n} = {case[3]}" for n, case in enumerate(CASES)))
    [row] = verify(tmp_path, source, mirror.address(), "--wait=0", status=1)["t"]["differences"]
    assert set(row["columns"]) == {f"c{n}" for n in range(len(CASES))}


@pytest.mark.parametrize("engine", ENGINES)
def test_values_that_have_changed_places_differ(request, tmp_path, engine):
    source, mirror = open_database(request, engine, "source"), open_database(request, engine)
    source.sql("CREATE TABLE t (a text, id int PRIMARY KEY, b text)")
    mirror.sql("CREATE TABLE t (b text, id int PRIMARY KEY, a text)")
    source.sql("INSERT INTO t VALUES ('x', 1, 'y'), ('x', 2, 'y'), ('', 3, NULL), ('p', 4, 'p'), ('q', 5, 'q')")
    mirror.sql("INSERT INTO t VALUES ('y', 1, 'x'), ('x', 2, 'y'), ('', 3, NULL), ('q', 4, 'q'), ('p', 5, 'p')")
    found = verify(tmp_path, source.address(), mirror.address(), "--wait=0", status=1)["t"]["differences"]
    assert [(row["kind"], row["key"]["id"]) for row in found] == [("different", n) for n in (2, 3, 4, 5)]
