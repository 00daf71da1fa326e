# SPDX-License-Identifier: Apache-2.0
"""After a migration between two related types, a created column takes the new values and keeps the old ones."""

import itertools

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from created_types import column_types
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from sql_databases import ENGINES, open_database
from syncing import rows, sync

# For each engine, groups of types. Each has a value that few of the others hold.
TYPES = {
    "mysql": {
        "members": {
            "enum('a','b')": "'b'",
            "enum('a','it''s','b')": "'it''s'",
            "enum('A','c')": "'A'",
            "set('a','b')": "'a,b'",
            "set('b','c','a')": "'b,c,a'",
            "varchar(9)": "'other'",
            "text": "'1'",
        },
        "texts": {
            "char(3)": "'abc'",
            "varchar(3)": "'a  '",
            "varchar(3) CHARSET latin1": "'é'",
            "varchar(9) CHARSET utf8mb3": "'東京'",
            "varchar(300) CHARSET utf8mb4": "repeat('😀', 300)",
            "tinytext": "repeat('x', 255)",
            "text CHARSET latin1": "repeat('é', 999)",
            "mediumtext CHARSET utf8mb4": "repeat('😀', 20000)",
        },
        "bytes": {
            "binary(2)": "x'ff00'",
            "binary(4)": "x'ff000100'",
            "varbinary(4)": "x'fe'",
            "tinyblob": "repeat(x'fd', 255)",
            "mediumblob": "repeat(x'fc', 70000)",
        },
        "moments": {"datetime": "'2020-01-02 03:04:05'", "datetime(3)": "'2020-01-02 03:04:05.678'"},
        "durations": {"time": "'03:04:05'", "time(6)": "'03:04:05.678901'"},
        "integers": {"year": "2020", "smallint": "-7", "mediumint": "8000000", "int": "2000000000"},
        "floats": {"double(8,2)": "1.25", "double": "1.0625", "double unsigned": "0.5"},
        "decimals": {"decimal(8,2) unsigned": "1.25", "decimal(8,2)": "-1.25"},
    },
    "postgres": {
        "texts": {"varchar(3)": "'a  '", "varchar(9)": "'abcdefghi'", "text": "repeat('x', 99)"},
        "moments": {"timestamp(0)": "'2020-01-02 03:04:05'", "timestamp": "'2020-01-02 03:04:05.678901'"},
        "clocks": {"time(0)": "'03:04:05'", "time": "'03:04:05.678901'"},
        "durations": {"interval(0)": "'1 second'", "interval": "'1.5 seconds'"},
        "lists": {"varchar(2)[]": "'{ab}'", "text[]": "'{abc}'"},
    },
}


@pytest.fixture(scope="module", autouse=True)
def duckdb_library():
    install_duckdb(BINARY)


def migrations(origin):
    """For each table, the old and the new type of each column."""
    return {table: list(itertools.permutations(types, 2)) for table, types in TYPES[origin].items()}


def fill(source, origin, night):
    """The tables have one row, whose key is the night."""
    for table, pairs in migrations(origin).items():
        declared = ", ".join(f"c{number} {pair[night]}" for number, pair in enumerate(pairs))
        values = ", ".join(TYPES[origin][table][pair[night]] for pair in pairs)
        source.sql(f"DROP TABLE IF EXISTS {table}")
        source.sql(f"CREATE TABLE {table} (id int PRIMARY KEY, {declared})")
        source.sql(f"INSERT INTO {table} VALUES ({night}, {values})")


def values(database, origin, night):
    return {
        (table, *pair): value
        for table, pairs in migrations(origin).items()
        for row in rows(database, table=table)
        if row[0] == night
        for pair, value in zip(pairs, row[1:], strict=True)
    }


@pytest.mark.parametrize("command", ["sync", "keep", "copy"])
@pytest.mark.parametrize("engine", TYPES)
@pytest.mark.extended_unless(command=["keep"])
def test_within_one_kind_of_database(request, tmp_path, engine, command):
    def load():
        if command != "copy":
            return sync(tmp_path, source.address(), target.address(), *["--keep"] * (command == "keep"))
        for table in TYPES[engine]:
            run(tmp_path, "copy", source.address(table), target.address(table), "--create", "--drain")
        return None

    source, target = open_database(request, engine, "in"), open_database(request, engine, "out")
    fill(source, engine, 0)
    old = values(source, engine, 0)
    load()
    fill(source, engine, 1)
    load()
    assert values(target, engine, 1) == values(source, engine, 1)
    assert values(target, engine, 0) == ({} if command == "sync" else old)
    if command != "copy":
        again = load()
        assert (again.counts, again.codes) == ((0, 0, 0, len(TYPES[engine])), [])
        assert not any(table["widened"] for table in again["tables"])


@pytest.mark.parametrize("origin, engine", [pair for pair in itertools.product(TYPES, ENGINES) if len(set(pair)) > 1])
@pytest.mark.extended
def test_in_another_kind_of_database(request, tmp_path, origin, engine):
    source, nightly, first_run = (
        open_database(request, *each) for each in [(origin, "in"), (engine, "nightly"), (engine, "first")]
    )
    for night in (0, 1):
        fill(source, origin, night)
        sync(tmp_path, source.address(), nightly.address())
    sync(tmp_path, source.address(), first_run.address())
    assert values(nightly, origin, 1) == values(first_run, origin, 1)


def test_mysql_takes_the_exact_type_if_that_holds_the_stored_values(request, tmp_path):
    source, target = open_database(request, "mysql", "in"), open_database(request, "mysql", "out")
    source.sql("CREATE TABLE t (id enum('a','c') PRIMARY KEY, note text, at datetime, wide datetime(3))")
    source.sql("INSERT INTO t VALUES ('c', 'x', '2020-01-02', '2020-01-02')")
    sync(tmp_path, source.address(), target.address())
    source.sql(
        "ALTER TABLE t MODIFY id enum('a','b','c'), MODIFY note mediumtext, MODIFY at datetime(3), MODIFY wide datetime"
    )
    assert sync(tmp_path, source.address(), target.address()).table["widened"] == ["id", "note", "at"]
    assert column_types(target, "mysql", "t") == column_types(source, "mysql", "t") | {"wide": "datetime(3)"}


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_text_column_keeps_the_json_that_its_source_has_become(request, tmp_path, engine):
    source, target = open_database(request, "postgres", "in"), open_database(request, engine, "out")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
    source.sql("""INSERT INTO t VALUES (1, 'null'), (2, '"12"'), (3, '12'), (4, '"abc"'), (5, 'true'), (6, NULL)""")
    texts = rows(source)
    sync(tmp_path, source.address(), target.address())
    source.sql("ALTER TABLE t ALTER v TYPE jsonb USING v::jsonb")
    sync(tmp_path, source.address(), target.address())
    assert rows(target) == texts


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
@pytest.mark.parametrize("origin", ["postgres", "mysql"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_mirrors_text_column_keeps_the_json_of_its_source(request, tmp_path, origin, engine):
    source, target = open_database(request, origin, "in"), open_database(request, engine, "out")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, v json)")
    target.sql("CREATE TABLE t (id int PRIMARY KEY, v text)")
    expected = []
    for _ in ("the snapshot", "the changes"):
        for text in ("null", '"12"', "12", '"abc"', "true", None):
            source.sql(f"INSERT INTO t VALUES ({len(expected)}, {'NULL' if text is None else f"'{text}'"})")
            expected.append((len(expected), text))
        run(tmp_path, "mirror", source.address(), target.address(), "--once")
        assert rows(target) == expected
    run(tmp_path, "verify", source.address(), target.address())
