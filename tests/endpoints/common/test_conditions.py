# SPDX-License-Identifier: Apache-2.0
"""A condition selects the rows that the end's own WHERE selects: in a step, `--when`, `--where` and `verify`.

One run tests many conditions. The table repeats its rows for each, and `c` says which condition applies to a row."""

import collections
import dataclasses
import datetime
import decimal
import fnmatch
import itertools
import json
import pathlib
import random

import bson
import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from mirroring import run, verify
from mongodb_support import databases  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from test_mirror_steps import sqlite

FILES = {"csv": "FORMAT csv", "jsonl": "FORMAT json", "parquet": "FORMAT parquet"}
EXCEPTIONS = [
    line.partition(":")[0].split()
    for line in pathlib.Path(__file__).with_name("condition_exceptions.txt").read_text().splitlines()
    if not line.startswith("#")
]

MIDNIGHT = datetime.datetime(2026, 3, 1)  # noqa: DTZ001  in UTC
TIMES = [MIDNIGHT + datetime.timedelta(seconds=each) for each in (-0.001, 0, 0.5, 36000, 86399, 86400)]
VALUES = {
    "plain": TIMES,
    "zoned": TIMES,
    "day": [MIDNIGHT + datetime.timedelta(days=each) for each in (-1, 0, 1)],
    "clock": [datetime.time(9, 30), datetime.time(10), datetime.time(10, 0, 1)],
    "price": [decimal.Decimal(each) for each in ("-0.50", "9.00", "10.00", "19.90")],
    "fine": [decimal.Decimal(each) for each in ("0.99999999999999999999", "1", "1.00000000000000000001")],
    "flag": [True, False],
}
TYPES = {
    "postgres": ["timestamp", "timestamptz", "date", "time", "numeric(9,2)", "numeric(30,20)", "boolean"],
    "mysql": ["datetime(3)", "timestamp(3) NULL", "date", "time", "decimal(9,2)", "decimal(30,20)", "boolean"],
    "sqlite": ["datetime", "text", "date", "text", "decimal(9,2)", "real", "boolean"],
    "duckdb": ["timestamp", "timestamptz", "date", "time", "decimal(9,2)", "decimal(30,20)", "boolean"],
}
# These have a path of their own in the program, if the whole condition consists of them.
SIMPLE_FORMS = ["{0} = {1}", "{0} <> {1}", "{0} >= {1} AND {0} < {2}"]
OTHER_FORMS = ["({1} < {0})", "{0} BETWEEN {1} AND {2}", "{0} NOT IN ({1}, {2})", "NOT (({0}) > ({1}))"]


@dataclasses.dataclass
class Case:
    form: str
    operands: list  # a string is a column
    kind: str = ""

    def text(self, column, constant):
        return self.form.format(*(column(each) if isinstance(each, str) else constant(each) for each in self.operands))


def is_excepted(*names):
    return any(all(map(fnmatch.fnmatch, names, patterns, strict=True)) for patterns in EXCEPTIONS)


def generated_cases(chance, forms):
    for column, form in itertools.product(VALUES, forms):
        constants = sorted(chance.sample(TIMES if column == "day" and "BETWEEN" in form else VALUES[column], 2))
        yield Case(form, [column, *constants], "long-decimal" if column == "fine" else column)


def further_cases():
    for left, right in itertools.combinations(["plain", "zoned", "day"], 2):
        yield Case("{0} < {1}", [left, right])
        yield Case("{0} = {1}", [left, right], "two-nulls" if right == "zoned" else "")
    yield Case("CASE {0} WHEN {1} THEN 1 ELSE 0 END = 1", ["zoned", MIDNIGHT])
    yield Case("{0} IN (SELECT {1})", ["plain", "zoned"], "two-nulls")
    yield Case("{0} IS NULL", ["clock"], "null-test")
    yield Case("({0} IS NULL OR {0} < {1})", ["zoned", MIDNIGHT])
    yield Case("coalesce({0}, {1}) > {2}", ["price", 20, 10])
    yield Case("NOT {0}", ["flag"])


def generated_rows():
    """Each column has all its values and NULL, and the times are often equal."""
    columns = [[*values, None] for values in VALUES.values()]
    rows = [[values[number % len(values)] for values in columns] for number in range(len(TIMES) + 1)]
    return rows + [[TIMES[1], TIMES[3], MIDNIGHT, *rows[0][3:]], [TIMES[4], TIMES[1], MIDNIGHT, *rows[1][3:]]]


def literal(value):
    if isinstance(value, datetime.datetime | datetime.time):
        return f"'{value}'"
    return "NULL" if value is None else str(value)


def any_spelling(chance, value):
    if isinstance(value, datetime.time) and value.second == 0:
        return f"'{value:%H:%M}'"
    if not isinstance(value, datetime.datetime):
        return literal(value)
    spellings = [str(value), f"{value.isoformat()}Z", f"{value:%F %T.%f}000+00"]
    spellings.append(f"{(value - datetime.timedelta(hours=8)).isoformat()}-08:00")
    if value.time() == datetime.time():
        spellings += [f"{value:%F}", f"{value:%F %R}"]
    return f"'{chance.choice(spellings)}'"


class SqlEnd:
    def __init__(self, request, engine):
        self.engine, self.database = engine, open_database(request, engine)
        columns = ", ".join(f"{name} {kind}" for name, kind in zip(VALUES, TYPES[engine], strict=True))
        self.sql(f"CREATE TABLE t (id integer PRIMARY KEY, c integer, {columns})")

    def sql(self, statement):
        if self.engine == "mysql":
            with self.database.connect() as connection, connection.cursor() as cursor:
                cursor.execute("SET time_zone = '+00:00', autocommit = 1")
                cursor.execute(statement)
                return cursor.fetchall()
        return self.database.sql(statement if self.engine == "sqlite" else f"SET TimeZone = 'UTC'; {statement}")

    def insert(self, rows):
        def cell(column, value):
            return literal(value)[:11] + "'" if column == "day" and value else literal(value)

        names = ["id", "c", *VALUES]
        self.sql(
            "INSERT INTO t VALUES " + ", ".join(f"({', '.join(map(cell, names, row, strict=True))})" for row in rows)
        )

    def selected(self, cases):
        def constant(value):
            if not isinstance(value, datetime.datetime | datetime.time):
                return literal(value)
            if self.engine == "sqlite":
                return f"julianday({literal(value)})"
            return ("TIMESTAMP " if isinstance(value, datetime.datetime) else "TIME ") + literal(value)

        def column(name):
            is_time = name in ("plain", "zoned", "day", "clock")
            return f"julianday({name})" if is_time and self.engine == "sqlite" else name

        terms = [f"(c = {number} AND ({case.text(column, constant)}))" for number, case in enumerate(cases)]
        return {key for (key,) in self.sql("SELECT id FROM t WHERE " + " OR ".join(terms))}

    def table(self):
        return self.database.address("t")

    def whole(self):
        return str(self.database.path) if self.engine == "sqlite" else self.database.address()


class FileEnd(SqlEnd):
    """DuckDB writes the file, and is its judge."""

    def __init__(self, request, kind):
        super().__init__(request, "duckdb")
        self.kind, self.file = kind, self.database.path.with_name(f"t.{kind}")

    def table(self):
        self.sql(f"COPY t TO '{self.file}' ({FILES[self.kind]})")
        return str(self.file)


class MongoEnd(SqlEnd):
    """MongoDB has no SQL, so PostgreSQL judges the same rows."""

    def __init__(self, request):
        super().__init__(request, "postgres")
        self.pair = request.getfixturevalue("databases")

    def insert(self, rows):
        def stored(value):
            if isinstance(value, decimal.Decimal):
                return bson.Decimal128(value)
            return str(value) if isinstance(value, datetime.time) else value

        super().insert(rows)
        names = ["_id", "id", "c", *VALUES]
        self.pair.source.t.insert_many(dict(zip(names, map(stored, [row[0], *row]), strict=True)) for row in rows)

    def table(self):
        return self.pair.url(self.pair.source, collection="t")

    def whole(self):
        return self.pair.url(self.pair.source)


def open_end(request, name):
    if name == "mongodb":
        return MongoEnd(request)
    return FileEnd(request, name) if name in FILES else SqlEnd(request, name)


@pytest.mark.parametrize("forms", ["simple", "other"])
@pytest.mark.parametrize("name", [*ENGINES, "mongodb", *FILES])
@pytest.mark.extended_unless(name=["postgres", "sqlite", "csv"])
def test_a_condition_selects_what_the_end_selects(request, tmp_path, name, forms):
    chance, end = random.Random(name), open_end(request, name)
    cases = list(generated_cases(chance, SIMPLE_FORMS if forms == "simple" else OTHER_FORMS))
    cases = [case for case in cases if case.kind != "flag"] if forms == "simple" else [*cases, *further_cases()]
    cases = [case for case in cases if not is_excepted(name, "step", case.kind)]
    texts = [case.text(lambda column: f"$.{column}", lambda value: any_spelling(chance, value)) for case in cases]
    condition = " OR ".join(f"$.c = {number} AND {text}" for number, text in enumerate(texts))
    pairs = itertools.product(range(len(cases)), generated_rows())
    rows = [[key, number, *row] for key, (number, row) in enumerate(pairs)]

    def differences(keys):
        wrong = collections.defaultdict(list)
        for key in expected.symmetric_difference(keys):
            wrong[texts[rows[key][1]]].append(rows[key])
        return dict(wrong)

    has_mirror = not is_excepted(name, "where", "")
    end.insert(rows[::2])
    if has_mirror:  # half of the rows are in the snapshot, and the others are changes
        run(tmp_path, "mirror", end.whole(), "out.db", "--drain", f"--where=t:{condition}")
    end.insert(rows[1::2])
    expected = end.selected(cases)
    assert 0 < len(expected) < len(rows)

    for place, flag in {"step": "--step=where ", "when": "--when="}.items():
        text = condition.replace("$.", "$.after.") if name == "mongodb" else condition
        done = run(tmp_path, "copy", end.table(), "-", "--drain", f"--data-dir={place}", flag + text)
        messages = [json.loads(line) for line in done.stdout.splitlines()]
        assert differences(int(each.get("after", each)["id"]) for each in messages) == {}, place
    if has_mirror:
        run(tmp_path, "mirror", end.whole(), "out.db", "--drain")
        key = "_id" if name == "mongodb" else "id"
        assert differences(int(each) for (each,) in sqlite(tmp_path / "out.db", f"SELECT {key} FROM t")) == {}, "where"
    if not is_excepted(name, "verify", ""):  # the mirror is right, so `verify` must select the same rows
        assert verify(tmp_path, end.whole(), "out.db", "--wait=0")["t"]["rows"] == len(expected)
