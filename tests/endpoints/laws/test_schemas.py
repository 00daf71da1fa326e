# SPDX-License-Identifier: Apache-2.0
"""A table has one schema: batches, partitions, files and kills do not change the types that one run creates.

Each column has a usual value, and another in the last row. One run gets that row first, and all rows in one batch. The
other gets it last, in many batches or files, and is killed on the way."""

import csv
import fnmatch
import io
import json
import pathlib
import threading

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from avro_cases import read_file
from copying import copying, execute_sql, run_copy
from duckdb_system import load_duckdb
from mysql_mirror_support import binlog_server  # noqa: F401
from s3_server import error
from sql_databases import ENGINES, open_database
from syncing import sync
from test_parquet import pa  # noqa: F401
from test_s3 import mock, store  # noqa: F401
from waiting import eventually

# ruff: noqa: F811

EXCEPTIONS = [
    line.partition(":")[0].split()
    for line in pathlib.Path(__file__).with_name("schema_exceptions.txt").read_text().splitlines()
    if not line.startswith("#")
]
# As JSON. None: the field is absent, or the cell is empty.
VALUES = {
    "int": "5",
    "long": "9223372036854775808",
    "cents": "5.75",
    "mills": "0.125",
    "float": "1.5e-05",
    "flag": "true",
    "day": '"2026-04-03"',
    "local": '"2026-04-03T10:00:00"',
    "zoned": '"2026-04-03T10:00:00Z"',
    "zip": '"01067"',
    "word": '"n/a"',
    "none": None,
}
FORMS = [
    *(("int", late) for late in ("long", "cents", "float", "flag", "zip", "word", "none")),
    *(("cents", late) for late in ("int", "mills", "float", "word")),
    *(("none", late) for late in ("int", "cents", "flag", "day", "zoned", "word", "none")),
    *(("day", late) for late in ("local", "word")),
    *(("local", late) for late in ("zoned", "word")),
    ("flag", "int"),
    ("word", "int"),
]
ROWS = 120


def forms_for(end, source):
    """By the names of their columns."""

    def is_excepted(name):
        return any(all(map(fnmatch.fnmatch, [end, source, name], patterns, strict=True)) for patterns in EXCEPTIONS)

    return {name: form for form in FORMS if not is_excepted(name := "_".join(form))}


def write_input(file, end, numbers):
    forms = forms_for(end, file.suffix[1:])
    table = [
        {"id": str(n), "part": str(n % 20)} | {name: VALUES[form[n == ROWS - 1]] for name, form in forms.items()}
        for n in numbers
    ]
    with file.open("w", newline="") as output:
        if file.suffix == ".csv":
            csv.writer(output).writerows([table[0], *([(v or "").strip('"') for v in row.values()] for row in table)])
        else:
            members = (",".join(f'"{name}":{value}' for name, value in row.items() if value) for row in table)
            output.writelines(f"{{{each}}}\n" for each in members)


def copy_at_once(folder, end, source, destination):
    (folder := folder / "at-once").mkdir()
    write_input(folder / source, end, reversed(range(ROWS)))
    run_copy(folder, source, destination)
    return folder


def copy_despite_a_kill(folder, end, source, destination, settings=None):
    """The kill follows the first delivery, and precedes its commit."""
    (folder / source).touch()
    with copying(folder, source, destination) as copy:
        copy.finish()
    execute_sql(folder, "CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries BEGIN SELECT raise(ABORT, 'x'); END")
    write_input(folder / source, end, range(ROWS))
    with copying(folder, source, destination, settings=settings) as copy:
        eventually(lambda: "progress cannot be saved" in copy.said(), "the commit of a delivery fails", seconds=60)
        copy.kill()
    execute_sql(folder, "DROP TRIGGER stuck")
    with copying(folder, source, destination, settings=settings) as copy:
        copy.finish()
        return copy.said()


def content_of(pa, file):
    """Its types and its rows."""
    if file.suffix == ".avro":
        schema, rows = read_file(file)
        return {field["name"]: json.dumps(field["type"]) for field in schema["fields"]}, rows
    table = pa.parquet.ParquetFile(file).read()
    return {field.name: str(field.type) for field in table.schema}, table.to_pylist()


def assert_one_table(pa, files, single):
    contents = [content_of(pa, file) for file in files]
    types, rows = content_of(pa, single)
    assert len({json.dumps(each) for each, _ in contents}) == 1, "the same columns, in the same order"
    assert contents[0][0] == {name: kind for name, kind in types.items() if name in contents[0][0]}
    assert types.keys() - contents[0][0].keys() <= {"part"}
    found = sorted((row for _, part in contents for row in part), key=lambda row: row["id"])
    assert [row | {"part": row["id"] % 20} for row in found] == rows[::-1]


def download(server, prefix, folder):
    for key in server.list(prefix):
        (folder / key).parent.mkdir(parents=True, exist_ok=True)
        (folder / key).write_bytes(server.get(key))


@pytest.mark.parametrize("source", ["in.csv", "in.jsonl"])
@pytest.mark.parametrize("extension", ["parquet", "avro"])
@pytest.mark.parametrize("place", ["disk", "s3"])
@pytest.mark.extended_unless(place=["disk"], source=["in.csv"])
def test_the_files_of_a_folder_have_the_types_of_one_file(request, pa, tmp_path, place, extension, source):
    path, options = tmp_path.name + "/part={{ $.part }}/", f"format={extension}&max_bytes=12000"
    server = request.getfixturevalue("store") if place == "s3" else None
    said = copy_despite_a_kill(
        tmp_path, extension, source, server.url(path, options) if server else f"{path}?{options}"
    )
    assert "warning: [" not in said
    if server:
        download(server, tmp_path.name, tmp_path)
    files = sorted((tmp_path / tmp_path.name).glob(f"*/*.{extension}"))
    assert len(files) > 40
    assert_one_table(pa, files, copy_at_once(tmp_path, extension, source, f"one.{extension}") / f"one.{extension}")
    if extension == "parquet":
        query = f"SELECT sum(int_cents), sum(none_cents) FROM '{tmp_path}/{tmp_path.name}/*/*.parquet'"
        assert load_duckdb().sql(query).fetchall() == [(5 * ROWS + 0.75, 5.75)]


@pytest.mark.parametrize("kills", [2, pytest.param(6, marks=pytest.mark.extended)])
def test_kills_do_not_divide_a_file(pa, mock, tmp_path, kills):
    """Each kill counts as a crash that a row may have caused, because it comes while the first one is being added."""
    is_listing = threading.Event()
    (tmp_path / "in.csv").write_text("n\n" + "5\n" * 1500 + "5.75\n")
    address = mock.url("out/", "format=parquet")
    for _ in range(kills):
        is_killed = threading.Event()

        def hold(request, is_killed=is_killed):
            if request.query.get("prefix") != "out/":
                return None
            is_listing.set()
            is_killed.wait(60)
            return error(503, "SlowDown")

        is_listing.clear()
        mock.intercept = hold
        with copying(tmp_path, "in.csv", address) as copy:
            assert is_listing.wait(60), copy.said()
            copy.kill()
        is_killed.set()
    mock.intercept = lambda _: None
    with copying(tmp_path, "in.csv", address) as copy:
        copy.finish()
    [key] = mock.list("out/")
    assert pa.parquet.read_table(io.BytesIO(mock.get(key)))["n"].to_pylist() == [5] * 1500 + [5.75]


@pytest.mark.parametrize("extension", ["parquet", "avro"])
@pytest.mark.parametrize("place", ["disk", pytest.param("s3", marks=pytest.mark.extended)])
def test_a_later_run_keeps_the_schema_while_its_values_fit(request, pa, tmp_path, place, extension):
    server = request.getfixturevalue("store") if place == "s3" else None

    def copy(day, text):
        path, options = f"{tmp_path.name}/day={day}/", f"format={extension}"
        (tmp_path / f"{day}.csv").write_text(text)
        said = run_copy(tmp_path, f"{day}.csv", server.url(path, options) if server else f"{path}?{options}").said
        if server:
            download(server, path, tmp_path)
        [file] = (tmp_path / path).glob(f"*.{extension}")
        types, [row] = content_of(pa, file)
        return list(types.items()), row, "[column-types-vary]" in said

    first, _, has_warned = copy(1, "total,zip,since,gone\n5.75,01067,2026-04-03,true\n")
    assert not has_warned
    assert copy(2, "since,zip,total\n,10115,6\n") == (
        first,
        {"total": 6, "zip": "10115", "since": None, "gone": None},
        False,
    )
    third, row, has_warned = copy(3, "total,zip\n0.125,1\n")
    assert (third[1:], row["total"], has_warned) == (first[1:], 0.125, True)


def test_a_file_has_no_column_for_a_field_that_its_folder_holds(tmp_path):
    rows = b'{"n":1,"c":"DE"}\n{"n":2,"c":"de"}\n{"n":3,"c":"fr"}\n'
    run_copy(tmp_path, "-", "lake/c={{ lower($.c) }}/?format=parquet", stdin=rows)
    assert sorted(run_copy(tmp_path, "lake", "-").stdout.splitlines()) == rows.splitlines()


@pytest.mark.slow
def test_a_copy_looks_beyond_the_usual_quota(pa, tmp_path):
    (tmp_path / "in.csv").write_text("n\n" + "5\n" * 1_100_000 + "5.75\n")
    with copying(tmp_path, "in.csv", "out/?format=parquet&max_bytes=4000000") as copy:
        assert copy.wait(300) == 0, copy.said()
    assert [str(pa.parquet.read_schema(file).types[0]) for file in tmp_path.glob("out/*")] == ["decimal128(18, 2)"] * 3


CATALOGS = {
    "postgres": "SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = '{}'::regclass",
    "mysql": "SELECT column_name, column_type FROM information_schema.columns"
    " WHERE table_schema = database() AND table_name = '{}'",
    "sqlite": "SELECT name, type FROM pragma_table_info('{}')",
    "duckdb": "SELECT name, type FROM pragma_table_info('{}')",
}


@pytest.mark.parametrize("source", ["in.csv", "in.jsonl"])
@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["sqlite"])
def test_a_table_has_the_types_of_one_batch(request, tmp_path, engine, source):
    database = open_database(request, engine)
    small_batches = {"FLEXI_QUEUE_MAX_MESSAGES": "25"}
    copy_despite_a_kill(tmp_path, engine, source, database.address("late", "create=yes"), small_batches)
    copy_at_once(tmp_path, engine, source, database.address("early", "create=yes"))
    assert database.sql("SELECT count(*), count(DISTINCT id) FROM late")[0] == (ROWS, ROWS)
    late, early = (dict(database.sql(CATALOGS[engine].format(table))) for table in ("late", "early"))
    assert late == early


@pytest.mark.parametrize("source", ["in.csv", "in.jsonl"])
@pytest.mark.parametrize("end", [*ENGINES, "adbc_postgres", "parquet", "avro"])
@pytest.mark.extended_unless(end=["sqlite", "parquet"])
def test_the_types_of_a_sync_do_not_depend_on_the_order_of_its_rows(request, pa, tmp_path, end, source):
    """The unusual row is in the first batch, or follows many others."""
    database, types = None if end in ("parquet", "avro") else open_database(request, end), {}
    for table, numbers in {"early": [ROWS - 1, *range(ROWS, 5_000)], "late": [*range(ROWS, 5_000), ROWS - 1]}.items():
        write_input(tmp_path / source, f"sync_{end}", numbers)
        if database:
            sync(tmp_path, source, database.address(table))
            types[table] = dict(database.sql(CATALOGS[end.removeprefix("adbc_")].format(table)))
            continue
        sync(tmp_path, source, f"{table}/part={{{{ $.part }}}}/?format={end}")
        [text] = {json.dumps(content_of(pa, file)[0]) for file in (tmp_path / table).glob(f"*/*.{end}")}
        types[table] = json.loads(text)
    assert types["late"] == types["early"]
    assert len(types["late"]) >= len(FORMS) - 1


@pytest.mark.parametrize("end", [*ENGINES, "adbc_postgres", "adbc_duckdb", "parquet"])
@pytest.mark.extended_unless(end=["duckdb", "adbc_postgres", "parquet"])
def test_a_word_among_numbers_makes_plain_text(request, pa, tmp_path, end):
    (tmp_path / "in.jsonl").write_text('{"zip":10115}\n{"zip":"SW1A"}\n')
    if end == "parquet":
        sync(tmp_path, "in.jsonl", "out.parquet")
        stored = pa.parquet.read_table(tmp_path / "out.parquet")["zip"].to_pylist()
    else:
        database = open_database(request, end)
        sync(tmp_path, "in.jsonl", database.address("t"))
        stored = [value for (value,) in database.sql("SELECT zip FROM t ORDER BY 1")]
    assert stored == ["10115", "SW1A"]
