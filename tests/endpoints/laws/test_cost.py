# SPDX-License-Identifier: Apache-2.0
"""Cost follows the number of values, not their arrangement. The servers count the statements that write the rows."""

import fnmatch
import json
import pathlib
import random

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database

ROWS, MAX_STATEMENTS, STATEMENTS_PER_BAD_ROW = 1_500, 75, 30
EXCEPTIONS = [
    line.partition(":")[0].split()
    for line in pathlib.Path(__file__).with_name("cost_exceptions.txt").read_text().splitlines()
    if not line.startswith("#")
]
ARRANGEMENTS = {
    "absent fields": {"absent": 0.5},
    "shuffled fields": {"shuffled": True},
    "wide": {"width": 120, "absent": 0.9},
    "created": {"absent": 0.5, "flags": ["--create"]},
    "defaults": {"absent": 0.5, "default": 7},
    "upsert": {"absent": 0.5, "flags": ["--upsert=id"]},
    "bad rows": {"bad": (100, 700, 1_300)},
}
# sync has no --upsert, and ends at a bad row.
RUNS = [
    *(("copy", name) for name in ARRANGEMENTS),
    *(("sync", name) for name in ARRANGEMENTS if name not in ("upsert", "bad rows")),
]
COUNT_IN_POSTGRES = """
CREATE SEQUENCE statements;
CREATE FUNCTION count_one() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN PERFORM nextval('statements'); RETURN NULL; END $$;
CREATE TRIGGER counted BEFORE INSERT ON t EXECUTE FUNCTION count_one()"""


def rows_of(width=12, absent=0, shuffled=False, bad=(), **_):
    generator = random.Random(1)
    for number in range(ROWS):
        fields = [(f"c{i}", number * i) for i in range(width) if generator.random() >= absent]
        if shuffled:
            generator.shuffle(fields)
        yield dict([("id", number), *fields]) | ({"c1": "no number"} if number in bad else {})


def statements_of(database, engine):
    """None: it has no round trips."""
    if engine == "postgres":
        return database.sql("SELECT last_value FROM statements")[0][0]
    if engine == "mysql":
        counts = database.sql("SHOW GLOBAL STATUS WHERE variable_name IN ('Com_insert', 'Com_stmt_execute')")
        return sum(int(count) for _, count in counts)
    return None


@pytest.mark.extended_unless(arrangement=["absent fields", "defaults"])
@pytest.mark.parametrize(("command", "arrangement"), RUNS)
@pytest.mark.parametrize("engine", ENGINES)
def test_rows_arrive_in_few_statements(request, tmp_path, engine, command, arrangement):
    case, database = ARRANGEMENTS[arrangement], open_database(request, engine)
    names, default, bad = [f"c{i}" for i in range(case.get("width", 12))], case.get("default"), case.get("bad", ())
    declared = "bigint" + (f" DEFAULT {default}" if default else "")
    columns = [] if "--create" in case.get("flags", []) else [f"{name} {declared}" for name in names]
    checks = ["CHECK (c1 < 1000000)"] if bad else []  # SQLite would take the text
    database.sql(f"CREATE TABLE t ({', '.join(['id bigint PRIMARY KEY', *columns, *checks])})")
    if engine == "postgres":
        database.sql(COUNT_IN_POSTGRES)
    rows = list(rows_of(**case))
    (tmp_path / "in.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))

    before = statements_of(database, engine)
    flags = case.get("flags", []) if command == "copy" else []
    run(tmp_path, command, "in.jsonl", database.address("t"), *flags, status=1 if bad else 0)

    wanted = [(row["id"], *(row.get(name, default) for name in names)) for row in rows if row["id"] not in bad]
    assert list(database.sql(f"SELECT id, {', '.join(names)} FROM t ORDER BY id")) == wanted
    if before is not None:
        is_excepted = any(
            all(map(fnmatch.fnmatch, [command, engine, arrangement], line, strict=True)) for line in EXCEPTIONS
        )
        statements = statements_of(database, engine) - before
        assert (statements > MAX_STATEMENTS + STATEMENTS_PER_BAD_ROW * len(bad)) == is_excepted, statements


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_sparse_rows_do_not_add_their_columns_one_by_one(request, tmp_path, engine):
    """Each transaction would pay for that again, and slow round trips make transactions short."""
    database, names = open_database(request, engine), [f"c{i}" for i in range(100)]
    database.sql(f"CREATE TABLE t (id bigint, kept bigint DEFAULT 7, {', '.join(f'{name} bigint' for name in names)})")
    if engine == "postgres":
        database.sql(COUNT_IN_POSTGRES)
    rows = [{"id": number, name: number} for number, name in enumerate(names)]
    rows[-1]["kept"] = 8
    (tmp_path / "in.jsonl").write_text("".join(json.dumps(row) + "\n" for row in rows))

    before = statements_of(database, engine)
    run(tmp_path, "copy", "in.jsonl", database.address("t"))

    wanted = [(row["id"], row.get("kept", 7), *map(row.get, names)) for row in rows]
    assert list(database.sql("SELECT * FROM t ORDER BY id")) == wanted
    assert statements_of(database, engine) - before <= len(names) // 4
