# SPDX-License-Identifier: Apache-2.0
"""A data frame's types follow its values, and it has none for JSON. Its values arrive unchanged all the same."""

import datetime
import itertools
import json
from decimal import Decimal

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import ENGINES, open_database
from syncing import rows, sync

COMMANDS = {
    "sync": ["sync", "--key=id"],
    "keep": ["sync", "--key=id", "--keep"],
    "copy": ["copy", "--create", "--no-wait"],
}


@pytest.fixture(scope="module", autouse=True)
def duckdb_library():
    install_duckdb(BINARY)


def load(folder, command, database, values, first_id=1, status=0):
    pyarrow = load_pyarrow()
    frame = pyarrow.table({"id": range(first_id, first_id + len(values)), "x": values})
    (folder / "t.parquet").unlink(missing_ok=True)
    pyarrow.parquet.write_table(frame, folder / "t.parquet")
    return run(folder, *COMMANDS[command], "t.parquet", database.address(), "--table=t", status=status)


def column_type(database, engine):
    if engine == "sqlite":
        return database.sql("SELECT type FROM pragma_table_info('t') WHERE name = 'x'")[0][0]
    schema = "database()" if engine == "mysql" else "current_schema()"
    where = f"table_schema = {schema} AND table_name = 't' AND column_name = 'x'"
    return database.sql(f"SELECT data_type FROM information_schema.columns WHERE {where}")[0][0]


def load_twice(folder, command, database, first, second):
    """Returns the table's values, and those that it should have."""
    load(folder, command, database, first)
    load(folder, command, database, second, first_id=len(first) + 1)
    return [x for _, x in rows(database, "id, x")], second if command == "sync" else first + second


@pytest.mark.parametrize(
    ("command", "engine"),
    [*itertools.product(COMMANDS, ENGINES), *itertools.product(["sync", "keep"], ["adbc_postgres", "adbc_duckdb"])],
)
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_column_of_nulls_takes_its_later_type(request, tmp_path, command, engine):
    found, expected = load_twice(tmp_path, command, open_database(request, engine), [None], [9, 10])
    assert found == expected


EMPTY_COLUMNS = {
    "pandas_flags": ("float64", True),
    "pandas_times": ("float64", datetime.datetime.fromisoformat("2024-01-02 03:04:05")),
    "pandas_words": ("float64", "word"),
    "polars_numbers": ("string", 9),
}


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("case", EMPTY_COLUMNS)
@pytest.mark.extended_unless(engine=["postgres"], case=["pandas_flags", "polars_numbers"])
def test_a_night_without_values_leaves_no_trace_in_the_type(request, tmp_path, command, engine, case):
    guessed, value = EMPTY_COLUMNS[case]
    empty = load_pyarrow().array([None], guessed)
    database, first_run = open_database(request, engine), open_database(request, engine, "first")
    load(tmp_path, command, first_run, [value])
    load(tmp_path, command, database, empty)
    for first_id, values in [(10, [None, value]), (20, empty), (30, [value])]:
        load(tmp_path, command, database, values, first_id)
        assert column_type(database, engine) == column_type(first_run, engine)
    expected = rows(first_run, "x") * (1 if command == "sync" else 2)
    assert rows(database, "x", "t WHERE x IS NOT NULL") == expected


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["sqlite"])
def test_first_values_of_the_declared_type_change_no_column(request, tmp_path, engine):
    pyarrow = load_pyarrow()
    times = {"at": [datetime.datetime.now(datetime.UTC)], "day": [datetime.date.min], "time": [datetime.time()]}
    others = {"total": [Decimal("1.50")], "list": [[1]], "struct": [{"a": 1}], "flag": [True], "raw": [b"x"]}
    frame = pyarrow.table({"id": [1], **times, **others})
    address = open_database(request, engine).address(options="numbers=text" if engine == "sqlite" else "")
    for night in (pyarrow.Table.from_pylist([{"id": 1}], frame.schema), frame):
        pyarrow.parquet.write_table(night, tmp_path / "t.parquet")
        result = sync(tmp_path, "t.parquet", address, "--key=id", "--strict")
    assert (result["updated"], result["diagnostics"]) == (1, [])


SERVER_VALUES = {
    "varchar(9)[]": "{a}",
    "int[]": "{1}",
    "numeric": "1.5",
    "uuid": "00000000-0000-0000-0000-000000000001",
    "interval": "1 day",
    "inet": "192.0.2.1",
    "jsonb": "{}",
    "timetz": "01:02:03+00",
    "char(2)": "ab",
}


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["duckdb"])
def test_first_values_from_a_server_change_no_column(request, tmp_path, engine):
    source, database = open_database(request, "postgres", "in"), open_database(request, engine, "out")
    columns = ", ".join(f"c{i} {declared}" for i, declared in enumerate(SERVER_VALUES))
    source.sql(f"CREATE TABLE t (id int PRIMARY KEY, {columns}); INSERT INTO t (id) VALUES (1)")
    sync(tmp_path, source.address(), database.address())
    source.sql(f"INSERT INTO t VALUES {(2, *SERVER_VALUES.values())}")
    result = sync(tmp_path, source.address(), database.address(), "--strict")
    assert (result["inserted"], result["diagnostics"]) == (1, [])


@pytest.mark.parametrize("engine", ["adbc_postgres", "adbc_duckdb"])
@pytest.mark.extended_unless(engine=["adbc_duckdb"])
def test_a_night_without_values_changes_no_type_in_a_warehouse(request, tmp_path, engine):
    database = open_database(request, engine)
    for first_id, values in enumerate([[9], load_pyarrow().array([None], "string"), [10]]):
        load(tmp_path, "keep", database, values, first_id)
    assert rows(database, "id, x") == [(0, 9), (1, None), (2, 10)]


@pytest.mark.parametrize("destination", ["out/?format=parquet", "out.parquet"])
def test_a_night_without_values_changes_no_type_in_parquet(tmp_path, destination):
    pyarrow = load_pyarrow()
    for night, values in enumerate([[9], pyarrow.array([None], "string"), [10]]):
        pyarrow.parquet.write_table(pyarrow.table({"id": [night], "x": values}), tmp_path / f"{night}.parquet")
        run(tmp_path, "copy", f"{night}.parquet", destination, "--strict")
    found = pyarrow.parquet.read_table(tmp_path / destination.partition("?")[0]).sort_by("id")
    assert found["x"].to_pylist() == [9, None, 10]


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("stored", [None, "007"])
@pytest.mark.extended_unless(engine=["postgres"], stored=["007"])
def test_a_late_number_changes_a_text_column_only_if_that_is_empty(request, tmp_path, command, engine, stored):
    database, nulls = open_database(request, engine), [None] * 40_000
    load(tmp_path, command, database, load_pyarrow().array([stored], "string"))
    load(tmp_path, command, database, [*nulls, 9, *nulls], first_id=2)
    found = [x for (x,) in database.sql("SELECT x FROM t WHERE x IS NOT NULL ORDER BY id")]
    assert found == ([9] if not stored else ["9"] if command == "sync" else [stored, "9"])
    assert database.sql("SELECT count(*) FROM t WHERE id > 1")[0][0] == 2 * len(nulls) + 1


@pytest.mark.parametrize("command", COMMANDS)
def test_a_struct_in_duckdb_gains_a_field(request, tmp_path, command):
    database = open_database(request, "duckdb")
    load(tmp_path, command, database, [{"a": 1}])
    load(tmp_path, command, database, [{"a": 2, "b c": "x"}], first_id=2)
    kept = [] if command == "sync" else [(1, None)]
    assert rows(database, 'x.a, x."b c"') == [*kept, (2, "x")]


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize(
    "nights",
    [([1.5, 0.1 + 0.2], [3, 2**53]), ([3], [1.5, 0.1 + 0.2]), ([2**53 + 1], [1.5])],
    ids=["integers", "fractions", "stored_id"],
)
@pytest.mark.extended_unless(engine=["postgres"])
def test_integers_and_doubles_share_a_column(request, tmp_path, command, engine, nights):
    found, expected = load_twice(tmp_path, command, open_database(request, engine), *nights)
    assert [Decimal(str(each)) for each in found] == [Decimal(str(each)) for each in expected]


@pytest.mark.parametrize("command", ["keep", "copy"])
@pytest.mark.parametrize("engine", ["postgres", "mysql", "duckdb"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_kept_doubles_refuse_an_integer_that_they_would_round(request, tmp_path, command, engine):
    database = open_database(request, engine)
    load(tmp_path, command, database, [1.5])
    assert str(2**53 + 1) in load(tmp_path, command, database, [2**53 + 1], first_id=2, status=1).stderr
    assert rows(database, "x") == [(1.5,)]


def test_sync_changes_a_column_of_doubles_only_for_an_integer_that_it_would_round(request, tmp_path):
    database = open_database(request, "postgres")
    load(tmp_path, "sync", database, [1.5])
    database.sql("CREATE VIEW report AS SELECT x FROM t")
    load(tmp_path, "sync", database, [3, None])
    assert rows(database, "x", "report") == [(3,), (None,)]
    database.sql("DROP VIEW report")
    load(tmp_path, "sync", database, [3, 2**53 + 1])
    assert rows(database, "x") == [(3,), (2**53 + 1,)]


def test_a_column_of_nulls_keeps_its_place_in_a_file(tmp_path):
    pyarrow = load_pyarrow()
    pyarrow.parquet.write_table(pyarrow.table({"id": [1], "x": [None], "name": ["Ada"]}), tmp_path / "t.parquet")
    for name in ("out.parquet", "out.avro", "out.xlsx", "out.duckdb"):
        run(tmp_path, "sync", "t.parquet", name, "--table=t")
        run(tmp_path, "sync", name, f"{name}.csv", "--table=t")
        assert (tmp_path / f"{name}.csv").read_text().splitlines() == ["id,x,name", "1,,Ada"]


DOCUMENTS = ['{"a": 1}', "[1]", '"text"', "12", "true"]
ORIGINS = ["parquet", "postgres", "mysql", "duckdb", "sqlite"]
JSON_ROUTES = [
    *itertools.product(["sync", "copy"], ORIGINS, ["postgres", "mysql", "duckdb"]),
    *itertools.product(["mirror"], ["postgres", "mysql", "sqlite"], ["postgres", "mysql", "duckdb"]),
]


@pytest.mark.parametrize(("command", "origin", "engine"), JSON_ROUTES)
@pytest.mark.extended_unless(engine=["postgres"], origin=["parquet", "postgres"])
def test_json_in_a_text_column_enters_a_json_column_as_that_json(request, tmp_path, command, origin, engine):
    database = open_database(request, engine, "out")
    database.sql("CREATE TABLE t (id int PRIMARY KEY, x json)")
    if origin == "parquet":
        load(tmp_path, command, database, DOCUMENTS)
    else:
        source = open_database(request, origin, "in")
        source.sql("CREATE TABLE t (id int PRIMARY KEY, x text)")
        source.sql("INSERT INTO t VALUES " + ", ".join(f"({i}, '{text}')" for i, text in enumerate(DOCUMENTS)))
        if command == "mirror":
            run(tmp_path, command, source.address(), database.address(), "--once")
            run(tmp_path, "verify", source.address(), database.address())
        else:
            run(
                tmp_path,
                command,
                source.address("t"),
                database.address("t"),
                *(["--drain"] if command == "copy" else []),
            )
    texts = rows(database, "id, CAST(x AS char(40))")
    assert [json.loads(text) for _, text in texts] == [json.loads(text) for text in DOCUMENTS]


@pytest.mark.parametrize("engine", ["postgres", "duckdb", "adbc_postgres", "adbc_duckdb"])
@pytest.mark.extended_unless(engine=["postgres"])
def test_a_cast_to_json_reads_the_json_in_a_text(request, tmp_path, engine):
    database = open_database(request, engine)
    pyarrow = load_pyarrow()
    pyarrow.parquet.write_table(pyarrow.table({"id": range(len(DOCUMENTS)), "x": DOCUMENTS}), tmp_path / "t.parquet")
    run(tmp_path, "sync", "t.parquet", database.address(), "--cast=x=json")
    texts = rows(database, "id, CAST(x AS char(40))")
    assert [json.loads(text) for _, text in texts] == [json.loads(text) for text in DOCUMENTS]
