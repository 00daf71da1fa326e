# SPDX-License-Identifier: Apache-2.0
"""A created column has the nearest type that holds the source's, whatever the command."""

import decimal
import fnmatch
import itertools
import pathlib

import avro.datafile
import avro.io
import avro.schema
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from avro_cases import logical
from created_types import column_types
from mirroring import run, verify
from mysql_mirror_support import binlog_server  # noqa: F401
from nearest_types import PAGE, TITLES, TYPES, with_current_table
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import ENGINES, open_database

EXCEPTIONS = [
    line.partition(":")[0].split()
    for line in pathlib.Path(__file__).with_name("type_exceptions.txt").read_text().splitlines()
    if not line.startswith("#")
]
DESTINATIONS = [*ENGINES, "parquet"]
SQLITE_SOURCES = {"decimal": "DECIMAL(12,2)", "varchar": "VARCHAR(40)"}
AVRO_SOURCES = {
    "boolean": "boolean",
    "int32": "int",
    "int64": "long",
    "float": "float",
    "double": "double",
    "decimal": logical("bytes", "decimal", precision=12, scale=2),
    "text": "string",
    "bytes": "bytes",
    "date": logical("int", "date"),
}
SAMPLE = [
    ("copy", "mysql", "postgres"),
    ("replace", "parquet", "postgres"),
    ("copy", "postgres", "mysql"),
    ("mirror", "postgres", "mysql"),
    ("mirror", "mysql", "postgres"),
    ("copy", "mysql", "sqlite"),
    ("sync", "postgres", "parquet"),
    ("sync", "parquet", "duckdb"),
    ("sync", "mysql", "postgres"),
]
ROUTES = [
    pytest.param(*route, marks=[] if route in SAMPLE else [pytest.mark.extended])
    for route in itertools.product(["copy", "replace", "sync", "mirror"], [*DESTINATIONS, "avro"], DESTINATIONS)
    if route[0] != "mirror" or route[1] in ("postgres", "mysql", "sqlite")
]


def nearest(name, end):
    return TYPES[name][1 + DESTINATIONS.index(end)]


def declared_by(end):
    if end == "avro":
        return AVRO_SOURCES
    exact = {name: nearest(name, end) for name in TYPES if not nearest(name, end).startswith("~")}
    return exact | SQLITE_SOURCES if end == "sqlite" else exact


def literal(value, end):
    if isinstance(value, bytes):
        return "x'6162'" if end == "sqlite" else "'ab'"
    return str(value) if isinstance(value, bool | int | float) else f"'{value}'"


def make_file(path, declared):
    row = {"id": 1} | {f"c_{name}": TYPES[name][0] for name in declared}
    if path.suffix == ".avro":
        fields = [{"name": f"c_{name}", "type": each} for name, each in declared.items()]
        record = {"type": "record", "name": "t", "fields": [{"name": "id", "type": "long"}, *fields]}
        with avro.datafile.DataFileWriter(
            path.open("wb"), avro.io.DatumWriter(), avro.schema.make_avsc_object(record)
        ) as file:
            file.append(row)
        return
    pa = load_pyarrow()
    types = {
        f"c_{name}": pa.decimal128(12, 2) if name == "decimal" else pa.type_for_alias(each)
        for name, each in declared.items()
    }
    pa.parquet.write_table(pa.Table.from_pylist([row], pa.schema({"id": pa.int64()} | types)), path)


def make_source(request, end, folder, whole):
    declared = declared_by(end)
    if end not in ENGINES:
        make_file(folder / f"t.{end}", declared)
        return f"t.{end}"
    source = open_database(request, end, "source")
    source.sql(
        f"CREATE TABLE t (id bigint PRIMARY KEY, {', '.join(f'c_{name} {each}' for name, each in declared.items())})"
    )
    source.sql(f"INSERT INTO t VALUES (1, {', '.join(literal(TYPES[name][0], end) for name in declared)})")
    return source.address("" if whole else "t").rstrip("?")


def comparable(value):
    if isinstance(value, memoryview | bytes):
        return bytes(value)
    if isinstance(value, float | decimal.Decimal):
        return pytest.approx(float(value), rel=1e-7)
    return int(value) if isinstance(value, int) else str(value).replace("T", " ")


def is_excepted(*names):
    return any(all(map(fnmatch.fnmatch, names, patterns, strict=True)) for patterns in EXCEPTIONS)


@pytest.mark.parametrize(("command", "source", "destination"), ROUTES)
def test_a_created_column_has_the_nearest_type(request, tmp_path, command, source, destination):
    install_duckdb(BINARY)
    address = make_source(request, source, tmp_path, whole=command == "mirror")
    flags = {"copy": ["--drain"], "replace": ["--replace"], "sync": [], "mirror": ["--once"]}[command]
    verb = "copy" if command == "replace" else command
    if destination == "parquet":
        run(tmp_path, verb, address, "out/?format=parquet", *flags)
        [file] = (tmp_path / "out").rglob("*.parquet")
        table = load_pyarrow().parquet.read_table(file)
        created, [row] = {field.name: str(field.type) for field in table.schema}, table.to_pylist()
    else:
        database = open_database(request, destination)
        if command == "mirror":
            run(tmp_path, verb, address, database.address().rstrip("?"), *flags)
            assert verify(tmp_path, address, database.address().rstrip("?"))["t"]["state"] == "equal"
        else:
            run(tmp_path, verb, address, database.address("t", "create=yes"), *flags)
        created = column_types(database, destination, "t")
        row = dict(zip(created, *database.sql("SELECT * FROM t"), strict=True))

    names = list(declared_by(source))
    wanted = (
        declared_by(source)
        if source == destination
        else {name: nearest(name, destination).lstrip("~") for name in names}
    )
    excepted = {name for name in names if is_excepted(command, source, destination, name)}
    differing = {name: (created[f"c_{name}"], wanted[name]) for name in names if created[f"c_{name}"] != wanted[name]}
    assert differing.keys() == excepted, differing
    changed = {name: row[f"c_{name}"] for name in names if comparable(row[f"c_{name}"]) != plain(TYPES[name][0])}
    assert changed == {}


@pytest.mark.extended_unless(source=["duckdb"])
@pytest.mark.parametrize(
    ("source", "destination"),
    [*itertools.product(["duckdb", "postgres"], ADBC_ENDS), *itertools.product(ADBC_ENDS, ["postgres"])],
)
def test_a_column_has_the_nearest_type_through_adbc(request, tmp_path, source, destination):
    engine, declared = destination.removeprefix("adbc_"), declared_by(source.removeprefix("adbc_"))
    origin, database = open_database(request, source, "source"), open_database(request, destination)
    origin.sql(f"CREATE TABLE t ({', '.join(f'c_{name} {each}' for name, each in declared.items())})")
    run(tmp_path, "sync", origin.address("t"), database.address("t"))
    created = {name.removeprefix("c_"): each for name, each in column_types(database, engine, "t").items()}
    assert created.keys() == declared.keys()
    differing = {name: each for name, each in created.items() if each != nearest(name, engine).lstrip("~")}
    assert differing.keys() == {name for name in declared if is_excepted("sync", source, destination, name)}, differing


def test_the_manual_has_the_nearest_types():
    """In docs/reference/types.md."""
    page = PAGE.read_text()
    assert list(TITLES) == DESTINATIONS
    assert page == with_current_table(page), "run `python3 tests/endpoints/laws/nearest_types.py`"


def plain(value):
    return float(value) if isinstance(value, float | decimal.Decimal) else comparable(value)
