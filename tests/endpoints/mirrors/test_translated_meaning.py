# SPDX-License-Identifier: Apache-2.0
"""The same statements have the same results on a source and its mirror, unless the mirror has named what it lacks."""

import contextlib
import datetime
import itertools
import random
import re
import sqlite3
import time
from decimal import Decimal

import psycopg2
import pymysql
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from waiting import eventually

PAIRS = list(itertools.permutations(["postgres", "mysql", "sqlite"], 2))
TYPES = {
    "postgres": {"local": "timestamp", "instant": "timestamptz", "folded": "text", "bytes": "bytea"},
    "mysql": {
        "local": "datetime",
        "instant": "timestamp NULL",
        "folded": "varchar(9) COLLATE utf8mb4_general_ci",
        "bytes": "varbinary(9)",
    },
    "sqlite": {"local": "datetime", "instant": "timestamp", "folded": "text COLLATE NOCASE", "bytes": "blob"},
}
TEXTS = ["''", "' '", "'a'", "'A'", "'a '", "'ab'", "'B'", "'10'", "'9'", "'ж'"]
COLUMNS = {
    "i": ("int", ["0", "1", "2", "-3", "10"]),
    "j": ("smallint", ["0", "1", "3", "-1"]),
    "m": ("decimal(6,2)", ["0", "0.1", "0.3", "2.5", "10"]),
    "s": ("varchar(9)", TEXTS),
    "f": ("{folded}", TEXTS),
    "c": ("char(3)", TEXTS),
    "b": ("boolean", ["true", "false"]),
    "d": ("date", ["'2020-01-31'", "'2020-02-01'"]),
    "t": ("{local}", ["'2020-01-31 23:00:00'", "'2020-02-01 00:00:00'", "'2020-02-01 12:00:00'"]),
}
# A word in capitals stands for one of its alternatives.
GRAMMAR = {
    "RULE": "TEST|TEST|not TEST|TEST or TEST|TEST and (TEST or TEST)|(TEST) = (TEST)|(TEST) is not true",
    "TEST": "NUMBER OP NUMBER|TEXT OP TEXT|TEXT = WORD|TEXT <> WORD|TEXT like PATTERN|TEXT not like PATTERN|TEXT in (WORD, WORD)"
    "|NUMBER not in (1, 2)|NUMBER between 1 and 3|b|i|TEXT is null|TIME OP TIME|TEXT OP NUMBER",
    "NUMBER": "i|i|j|m|m|b|1|0.3|-i|NUMBER + NUMBER|i - (j - 1)|NUMBER * 3|NUMBER % 2|i % j|i / 2|abs(NUMBER)|length(TEXT)"
    "|coalesce(NUMBER, 0)|nullif(i, j)|case when TEST then i else 2 end|case f when WORD then 1 end",
    "TEXT": "s|s|f|f|c|lower(TEXT)|upper(TEXT)|trim(TEXT)|coalesce(TEXT, WORD)|nullif(TEXT, WORD)|replace(TEXT, 'a', 'B')",
    "TIME": "d|t|t|'2020-02-01'|'2020-02-01 12:00:00'|d + 1",
    "WORD": "|".join(TEXTS),
    "PATTERN": "'a%'|'_'|'%B'|'1%'",
    "OP": "=|<>|<|<=|>|>=",
}
USUAL_CHECKS = [
    "m >= 0 and i <> 0",
    "f in ('a', 'ab')",
    "length(trim(s)) > 0",
    "s <> ''",
    "b or d is null",
    "t >= '2020-02-01'",
]
USUAL_DEFAULTS = [
    *(f"{kind} DEFAULT CURRENT_TIMESTAMP" for kind in ("{local}", "{instant}")),
    *(f"{kind} DEFAULT {values[1]}" for kind, values in COLUMNS.values()),
    "date DEFAULT (CURRENT_DATE)",
    "int DEFAULT -1",
    "int DEFAULT '7'",
    "{bytes} DEFAULT ''",
    "{instant} DEFAULT '2020-02-01 12:00:00'",
]
OTHER_DEFAULTS = [
    "int DEFAULT (7 / 2)",
    "int DEFAULT 1.5",
    "int DEFAULT (2 * (3 + 4))",
    "varchar(9) DEFAULT true",
    "varchar(9) DEFAULT 5",
    "varchar(40) DEFAULT (CURRENT_TIMESTAMP)",
    "{local} DEFAULT (now() AT TIME ZONE 'utc')",
    "{local} DEFAULT (utc_timestamp())",
    "{local} DEFAULT (datetime('now', 'localtime'))",
    "{bytes} DEFAULT 'ab'",
    "date DEFAULT (CURRENT_DATE + 1)",
]
ZONE = {
    "postgres": "SET TIME ZONE INTERVAL '{}' HOUR TO MINUTE",
    "mysql": "SET time_zone = '{}'",
    "sqlite": "SELECT '{}'",
}


class Client:
    """One session, in a zone where it is another day than in UTC."""

    def __init__(self, request, stack, engine, name, zone):
        self.engine, self.database = engine, open_database(request, engine, name)
        if engine == "postgres":
            connection = stack.enter_context(self.database.connect())
            connection.autocommit = True
        else:
            opened = self.database.connect(self.database.path) if engine == "sqlite" else self.database.connect()
            connection = stack.enter_context(contextlib.closing(opened) if engine == "sqlite" else opened)
        self.cursor = connection.cursor()
        if engine == "mysql":
            self.cursor.execute("SET autocommit = 1, sql_mode = 'STRICT_ALL_TABLES'")
            self.cursor.execute("ALTER DATABASE COLLATE utf8mb4_bin")
        self.set_zone(zone)

    def set_zone(self, zone):
        self.cursor.execute(ZONE[self.engine].format(zone))

    def accepts(self, statement):
        try:
            self.cursor.execute(statement.format(**TYPES[self.engine]))
        except psycopg2.Error, pymysql.Error, sqlite3.Error:
            return False
        return True

    def values(self, query):
        self.cursor.execute(query)
        return [value for (value,) in self.cursor.fetchall()]


@pytest.fixture
def clients(request, source, target):
    is_morning = datetime.datetime.now(datetime.UTC).hour < 12
    with contextlib.ExitStack() as stack:
        stack.callback(time.tzset)
        stack.enter_context(pytest.MonkeyPatch.context()).setenv("TZ", "FAR+12:30" if is_morning else "FAR-12:30")
        time.tzset()
        zone = "-12:30" if is_morning else "+12:30"
        yield Client(request, stack, source, "old", zone), Client(request, stack, target, "new", zone)


def move(folder, old, new):
    """The names of the rules that were not copied."""
    said = run(folder, "mirror", old.database.address(), new.database.address(), "--once").stderr
    said += "".join(file.read_text() for file in folder.glob("*/not-copied-*.sql"))
    lines = [line for line in said.splitlines() if "citext" not in line and "ignore case" not in line]
    return set(re.findall(r"\.(rule\d+)", " ".join(lines)))


def expand(symbol, chance):
    return re.sub(r"[A-Z]{2,}", lambda word: expand(word[0], chance), chance.choice(GRAMMAR[symbol].split("|")))


def columns_of(check):
    return sorted(set(re.findall(r"\b[a-z]\b(?!')", check)) & COLUMNS.keys())


@pytest.mark.parametrize(("seed", "count"), [(0, 30), (1, 250)])
@pytest.mark.parametrize(("source", "target"), PAIRS)
@pytest.mark.extended_unless(source="mysql", target="postgres", seed=[0])
def test_checks_accept_the_same_rows(clients, tmp_path, seed, count):
    old, new = clients
    chance, checks = random.Random(seed), {}
    for n, check in enumerate(USUAL_CHECKS + [expand("RULE", chance) for _ in range(count)]):
        columns = ", ".join(f"{name} {COLUMNS[name][0]}" for name in columns_of(check))
        if old.accepts(f"CREATE TABLE t{n} ({columns}, CONSTRAINT rule{n} CHECK ({check}))"):
            checks[n] = check
    named = move(tmp_path, old, new)
    copied = {n: check for n, check in checks.items() if f"rule{n}" not in named}
    assert copied.keys() > set(range(len(USUAL_CHECKS)))
    differences = {}
    for n, check in copied.items():
        names = columns_of(check)
        for row in {", ".join(chance.choice([*COLUMNS[name][1], "NULL"]) for name in names) for _ in range(40)}:
            insert = f"INSERT INTO t{n} ({', '.join(names)}) VALUES ({row})"
            if old.accepts(insert) != new.accepts(insert):
                differences[check] = insert
    assert not differences, "\n".join(map(str, differences.items()))


def meaning(value):
    """A time without a zone counts as UTC."""
    if isinstance(value, bytes | memoryview):
        return bytes(value).decode()
    if isinstance(value, int | float | Decimal):
        return float(value)
    if not re.match(r"\d{4}-", str(value)):
        return value
    moment = datetime.datetime.fromisoformat(str(value))
    return moment.replace(tzinfo=moment.tzinfo or datetime.UTC)


@pytest.mark.parametrize(("source", "target"), PAIRS)
@pytest.mark.extended_unless(source="postgres", target="mysql")
def test_defaults_give_the_values_of_the_source_and_of_copied_rows(clients, tmp_path):
    old, new = clients
    defaults = {}
    for n, default in enumerate(USUAL_DEFAULTS + OTHER_DEFAULTS):
        if old.accepts(f"CREATE TABLE t{n} (id int, rule{n} {default})") and old.accepts(
            f"INSERT INTO t{n} (id) VALUES (1)"
        ):
            defaults[n] = default
    second = int(time.time())
    named = move(tmp_path, old, new)
    # Within one second, a source that stores no fractions has no order either.
    eventually(lambda: int(time.time()) > second, "the next second begins")
    copied = [n for n in defaults if f"rule{n}" not in named]
    assert set(copied) > set(range(len(USUAL_DEFAULTS))), named
    for client in clients:
        assert all(client.accepts(f"INSERT INTO t{n} (id) VALUES (2)") for n in copied)
        client.set_zone("+00:00")
    for n in copied:
        query = f"SELECT rule{n} FROM t{n} ORDER BY id"
        for expected, value in zip(map(meaning, old.values(query)), map(meaning, new.values(query)), strict=True):
            is_near = isinstance(value, datetime.datetime) and abs(value - expected) < datetime.timedelta(minutes=10)
            assert is_near or value == expected, defaults[n]
        assert new.values(f"SELECT id FROM t{n} ORDER BY rule{n}, id") == [1, 2], defaults[n]


@pytest.mark.parametrize(("source", "target"), [("postgres", "mysql")])
def test_clauses_that_the_destination_lacks_are_named(clients, tmp_path):
    assert clients[0].accepts("""CREATE TABLE t (id int PRIMARY KEY, a int CONSTRAINT rule1 REFERENCES t ON DELETE SET DEFAULT,
        b int CONSTRAINT rule2 REFERENCES t INITIALLY DEFERRED, c int CONSTRAINT rule3 UNIQUE DEFERRABLE, UNIQUE (a, b),
        CONSTRAINT rule4 FOREIGN KEY (b, c) REFERENCES t (a, b) MATCH FULL, d int CONSTRAINT rule0 REFERENCES t);
        CREATE TABLE u (rule5 int PRIMARY KEY GENERATED ALWAYS AS IDENTITY (INCREMENT 5))""")
    assert move(tmp_path, *clients) == {f"rule{n}" for n in range(1, 6)}
