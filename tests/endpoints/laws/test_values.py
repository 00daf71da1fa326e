# SPDX-License-Identifier: Apache-2.0
"""A value arrives with its meaning: the destination's own `=`, `<`, `sum` and date functions give the source's answers.

A route is one table and one run. Each row has one value, so that a refusal concerns only that value. Refusals are
differences too, and must be listed in value_exceptions.txt."""

import decimal
import fnmatch
import itertools
import pathlib
import subprocess

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from mysql_mirror_support import binlog_server  # noqa: F401
from program import BINARY, clean_environment
from sql_databases import ENGINES
from value_cases import CASES
from value_ends import FILES, open_end

EXCEPTIONS = [
    [word.split(",") for word in line.partition(":")[0].split()]
    for line in pathlib.Path(__file__).with_name("value_exceptions.txt").read_text().splitlines()
    if line and not line.startswith("#")
]
MIRRORED = ["postgres", "mysql", "sqlite"]
ROUTES = [
    *itertools.product(["copy", "sync"], ENGINES + FILES, ENGINES + FILES, ["created"]),
    *itertools.product(["copy", "sync"], ENGINES + FILES, ENGINES, ["own"]),
    *itertools.product(["mirror"], MIRRORED, ENGINES, ["created", "own"]),
    *itertools.product(["sync"], ["postgres", "duckdb", "csv"], ADBC_ENDS, ["created"]),
    *itertools.product(["sync"], ADBC_ENDS, ["postgres", "duckdb"], ["created"]),
]
USUAL_ROUTES = [
    "sync-postgres-adbc_postgres-created",
    "sync-adbc_duckdb-postgres-created",
    "sync-postgres-parquet-created",
    "sync-parquet-mysql-own",
    "sync-mysql-duckdb-created",
    "copy-postgres-mysql-own",
    "copy-mysql-sqlite-own",
    "copy-sqlite-mysql-created",
    "copy-csv-postgres-created",
    "copy-xlsx-postgres-created",
    "copy-postgres-xlsx-created",
    "mirror-mysql-postgres-own",
    "mirror-sqlite-postgres-created",
]


def is_excepted(*names):
    def matches(name, patterns):
        return any(fnmatch.fnmatch(name, pattern) for pattern in patterns)

    return any(all(map(matches, names, line, strict=True)) for line in EXCEPTIONS)


def cases_of(source, destination, columns):
    def applies(case):
        return case.own_type(destination.engine) if columns == "own" else case.is_created

    return [case for case in CASES if case.source_type(source.engine) and applies(case)]


def run(folder, *arguments):
    return subprocess.run(
        [BINARY, *arguments], cwd=folder, env=clean_environment({}), capture_output=True, text=True, timeout=60
    )


def questions(end, case, keys):
    """Each is a name, a query, and the source's answer."""
    column, rows = end.column(case), f"FROM t WHERE id BETWEEN {keys[0]} AND {keys[-1]}"
    yield "refused", f"SELECT id {rows} ORDER BY id", keys
    tests = " OR ".join(
        f"(id = {key} AND {end.equals(case, value)})" for key, value in zip(keys, case.values, strict=True)
    )
    yield "equal", f"SELECT id {rows} AND ({tests}) ORDER BY id", keys
    if case.meaning not in ("text", "json"):
        yield "order", f"SELECT id {rows} ORDER BY {column}, id DESC", keys
    if case.meaning == "number":
        with decimal.localcontext(prec=65):
            total = sum(case.values)
        yield "sum", f"SELECT count(*) {rows} HAVING sum({column}) = {total}", [len(keys)]
    if case.meaning in ("date", "timestamp", "instant"):
        yield "year", f"SELECT {end.year(case)} {rows} ORDER BY id", [value.year for value in case.values]


def first_difference(ask, end, case, keys):
    for name, query, expected in questions(end, case, keys):
        try:
            answer = [value for (value,) in ask(query)]
        except Exception as error:  # noqa: BLE001  each client has its own
            answer = str(error).splitlines()[0]
        if answer != expected:
            stored = ask(
                f"SELECT CAST({case.name} AS {'char' if end.engine == 'mysql' else 'text'}) FROM t WHERE {case.name} IS NOT NULL"
            )
            return f"{name}: {answer} instead of {expected}; it has {stored}"
    return None


@pytest.mark.parametrize("route", ["-".join(route) for route in ROUTES])
@pytest.mark.extended_unless(route=USUAL_ROUTES)
def test_values_keep_their_meaning(request, tmp_path, route):
    command, source_name, destination_name, columns = route.split("-")
    source, destination = open_end(request, source_name, "in"), open_end(request, destination_name, "out")
    cases = [case for case in cases_of(source, destination, columns) if not is_excepted(*route.split("-"), case.name)]
    keys = {case.name: [100 * number + at for at in range(len(case.values))] for number, case in enumerate(cases)}
    rows = [
        (key, case.name, value)
        for case in cases
        for key, value in zip(keys[case.name], case.stored or case.values, strict=True)
    ]
    source.create({case.name: case.source_type(source.engine) for case in cases})
    if columns == "own":
        destination.create({case.name: case.own_type(destination.engine) for case in cases})

    if command == "copy":
        source.insert(rows)
        creates = ["--create"] if columns == "created" and destination_name not in FILES else []
        done = run(tmp_path, "copy", source.as_source(), destination.as_destination(), "--drain", "--no-wait", *creates)
    elif command == "sync":
        source.insert(rows)
        done = run(tmp_path, "sync", source.as_source(), destination.as_destination())
        assert done.returncode == 0, done.stderr
    else:
        addresses = [source.database.address(), destination.database.address()]
        for part in (rows[::2], rows[1::2]):  # the snapshot, and changes
            source.insert(part)
            done = run(tmp_path, "mirror", *addresses, "--drain", "--no-wait")
            assert done.returncode == 0, done.stderr
    if destination_name in FILES:
        destination.load(cases)

    with destination.session() as ask:
        found = {case.name: first_difference(ask, destination, case, keys[case.name]) for case in cases}
    differences = [f"{name}: {difference}" for name, difference in found.items() if difference]
    assert not differences, "\n".join([*differences, done.stderr])
    assert done.returncode == 0, done.stderr
    if command == "mirror":
        verified = run(tmp_path, "verify", *addresses, "--wait=0")
        assert verified.returncode == 0, verified.stdout + verified.stderr
