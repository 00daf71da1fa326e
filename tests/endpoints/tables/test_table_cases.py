# SPDX-License-Identifier: Apache-2.0
"""Every database and typed format gives the results of tests/tables/cases, as its own client reads them."""

import csv
import datetime
import functools
import pathlib
import re
import tomllib

import avro.datafile
import avro.io
import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from avro_cases import logical, record
from copying import run_copy
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import ENGINES, open_database
from test_kafka_avro import Topic, kafka, registry  # noqa: F401

TABLE = tomllib.loads((pathlib.Path(__file__).parents[2] / "tables/cases/values.toml").read_text())
CASES = TABLE["cases"]
STORES = [*ENGINES, "parquet", "avro", "mongodb"]


def sql_type(column, engine):
    return {"decimal": "decimal(10, 2)", "timestamp": "datetime" if engine == "mysql" else "timestamp"}.get(
        column, column
    )


def write_input(path, form, cases):
    """Case N is row N, and has the column cN."""
    with path.open("w", newline="") as file:
        if form == "json":
            file.writelines(f'{{"n":{n},"c{n}":{case["json"]}}}\n' for n, case in enumerate(cases))
            return
        writer = csv.DictWriter(file, ["n", *(f"c{n}" for n in range(len(cases)))], quoting=csv.QUOTE_ALL)
        writer.writeheader()
        writer.writerow({"n": -1} | {f"c{n}": "text" for n, case in enumerate(cases) if case["column"] == "created"})
        writer.writerows({"n": n, f"c{n}": case["csv"]} for n, case in enumerate(cases))


def as_text(value):
    return "NULL" if value is None else str(int(value) if isinstance(value, bool) else value)


def store_in_table(database, engine, file, options, columns, status):
    if "create=yes" not in options:
        listed = ", ".join(f"{name} {sql_type(column, engine)}" for name, column in columns.items())
        database.sql(f"CREATE TABLE {file.stem} (n int, {listed})")
    run_copy(file.parent, file, database.address(file.stem, options), status=status)
    return [dict(zip(["n", *columns], row, strict=True)) for row in database.sql(f"SELECT * FROM {file.stem}")]


def on_source(file, *options):
    """Other destinations take the conventions of cells from the source."""
    return f"{file}?{'&'.join(each for each in options if each not in ('', 'create=yes'))}".rstrip("?")


def store_in_parquet(file, options, columns, status):
    install_duckdb(BINARY)
    spelled, output = {"bigint": "int64", "decimal": "decimal(10,2)"}, file.with_suffix(".parquet")
    types = "".join(f",{name}:{spelled.get(column, column)}" for name, column in columns.items() if column != "created")
    run_copy(file.parent, on_source(file, options), f"{output}?types=n:int32{types}", status=status)
    return load_pyarrow().parquet.read_table(output).to_pylist()


def store_in_avro(request, file, options, columns, status):
    types = {
        "bigint": "long",
        "text": "string",
        "date": logical("int", "date"),
        "timestamp": logical("long", "local-timestamp-micros"),
        "decimal": logical("bytes", "decimal", precision=10, scale=2),
    }
    topic = Topic(*map(request.getfixturevalue, ["kafka", "registry"]), file.stem, file.parent)
    if "create=yes" not in options:
        topic.put(
            record(n="int", **{name: ["null", types.get(column, column)] for name, column in columns.items()}), []
        )
    run_copy(file.parent, on_source(file, options), topic.url, status=status)
    rows = topic.data()
    for row in rows:
        for name, column in columns.items():
            if column == "timestamp" and row[name]:  # the library does not know this type
                row[name] = datetime.datetime(1970, 1, 1) + datetime.timedelta(microseconds=row[name])
    return rows


def store_in_mongodb(request, file, options, columns, status):
    """A collection declares no types, so the source does."""
    server = request.getfixturevalue("mongo")
    spelled = {"bigint": "integer", "decimal": "number", "timestamp": "date", "created": "text"}
    types = "types=n:integer" + "".join(f",{name}:{spelled.get(column, column)}" for name, column in columns.items())
    run_copy(file.parent, on_source(file, options, types), server.url(file.stem), status=status)
    return list(server.database[file.stem].find())


def open_store(request, engine):
    if engine in ENGINES:
        return functools.partial(store_in_table, open_database(request, engine), engine)
    if engine == "parquet":
        return store_in_parquet
    return functools.partial(store_in_avro if engine == "avro" else store_in_mongodb, request)


def is_omitted(engine, form, options):
    return any(
        engine in rule["in"] and rule.get("form", form) == form and rule.get("option", "") in options
        for rule in TABLE["omitted"]
    )


def test_every_waiver_has_a_reason():
    waivers = [case for case in CASES if case.keys() & set(STORES)] + TABLE["omitted"]
    assert [waiver for waiver in waivers if "reason" not in waiver] == []


@pytest.mark.filterwarnings("ignore::avro.errors.IgnoredLogicalType")
@pytest.mark.parametrize("engine", STORES)
def test_values(request, tmp_path, engine):
    store, groups, wrong = open_store(request, engine), {}, []
    for case in CASES:
        groups.setdefault(("csv" if "csv" in case else "json", case.get("options", "")), []).append(case)
    for number, ((form, options), cases) in enumerate(groups.items()):
        if is_omitted(engine, form, options):
            continue
        file = tmp_path / f"t{number}.{'csv' if form == 'csv' else 'jsonl'}"
        write_input(file, form, cases)
        wanted = [case.get(engine, case["is"]) for case in cases]
        columns = {f"c{n}": case["column"] for n, case in enumerate(cases)}
        rows = store(file, options, columns, int("REFUSED" in wanted))
        stored = {row["n"]: as_text(row.get(f"c{row['n']}")) for row in rows}
        wrong += [(case, stored.get(n)) for n, case in enumerate(cases) if stored.get(n, "REFUSED") != wanted[n]]
    assert not wrong, "\n".join(map(str, wrong))


@pytest.mark.parametrize("engine", ENGINES)
def test_created_numbers_compare_as_numbers(request, tmp_path, engine):
    database = open_database(request, engine)
    (tmp_path / "in.csv").write_text("id,price\n1,9.50\n2,100.00\n3,250\n")
    run_copy(tmp_path, "in.csv", database.address("t", "create=yes"))
    assert database.sql("SELECT id FROM t WHERE price > 50 ORDER BY price DESC") == [(3,), (2,)]


@pytest.mark.parametrize("engine", ENGINES)
def test_numbers_that_become_text_get_their_texts_back(request, tmp_path, engine):
    database = open_database(request, engine)
    for name, rows in (("a.csv", "1,9.50\n2,100.00\n3,-0.01\n"), ("b.csv", "4,free\n")):
        (tmp_path / name).write_text("id,price\n" + rows)
        run_copy(tmp_path, name, database.address("t", "create=yes"))
    assert database.sql("SELECT price FROM t ORDER BY id") == [("9.50",), ("100.00",), ("-0.01",), ("free",)]


@pytest.mark.parametrize("destination", [*ENGINES, "parquet", "avro"])
def test_a_declared_type_wins_over_inference(request, tmp_path, destination):
    (tmp_path / "in.csv").write_text("zip,code,day,n\n10115,17,2026-04-03,1\n80331,18,2026-04-04,2\n")
    database = open_database(request, destination) if destination in ENGINES else None
    file = tmp_path / f"out.{destination}"
    install_duckdb(BINARY)
    steps = ["--step", "set $.code = string($.code)", "--step", "set $.day = string($.day)"]
    run_copy(tmp_path, "in.csv?types=zip:text", database.address("t", "create=yes") if database else file, *steps)
    rows = database.sql("SELECT * FROM t ORDER BY n") if database else rows_of_file(file)
    assert rows == [("10115", "17", "2026-04-03", 1), ("80331", "18", "2026-04-04", 2)]


@pytest.mark.parametrize("engine", ENGINES)
def test_a_copy_tells_its_columns_and_why_one_is_text(request, tmp_path, engine):
    address = open_database(request, engine).address("t", "create=yes")
    (tmp_path / "a.csv").write_text('n,size,total,name\n1,5,"1,200.75",Ada\n2,n/a,"3,000.00",Alan\n3,6,,7\n')
    said = run_copy(tmp_path, "a.csv", address, "--strict", "--silence=server-not-durable").said
    assert said.count("created with the columns n ") == 1
    assert re.findall(r'column "(.*)": "(.*)" has made', said) == [("size", "n/a"), ("total", "1,200.75")]
    (tmp_path / "b.csv").write_text("n,name\nnone,Grace\n")
    said = run_copy(tmp_path, "b.csv", address).said
    assert "table-created" not in said
    assert 'column "n": "none" has made' in said


@pytest.mark.parametrize("options", ["", "payload=payload", "payload=none"])
def test_columns_that_stay_empty_beside_a_payload_are_named(request, tmp_path, options):
    database = open_database(request, "postgres")
    database.sql("CREATE TABLE t (id serial, event_id text, type text, payload jsonb)")
    (tmp_path / "in.jsonl").write_text('{"id":1,"event_id":"e","type":"paid","payload":{}}\n')
    said = run_copy(tmp_path, "in.jsonl", database.address("t", options)).said
    assert ('do not fill "event_id", "type"' in said) == (options == "")
    assert database.sql("SELECT type FROM t") == [("paid" if options == "payload=none" else None,)]


def rows_of_file(file):
    if file.suffix == ".parquet":
        return [tuple(row.values()) for row in load_pyarrow().parquet.read_table(file).to_pylist()]
    with avro.datafile.DataFileReader(file.open("rb"), avro.io.DatumReader()) as reader:
        return [tuple(row.values()) for row in reader]


@pytest.mark.parametrize("destination", [*ENGINES, "parquet", "avro"])
def test_printed_floats_are_numbers_but_codes_keep_their_text(request, tmp_path, destination):
    floats = ["3", "0.25", "1.5e-05", "1e+05", "-2E-07", "1.0E10", "0.000e+00", "1.2345678901234568e-05"]
    codes = ["1E10", "12e4", "4E-101"]
    mixed = [*floats[1:], "none"]
    lines = [",".join([str(n), cell, mixed[n], *codes]) + "\n" for n, cell in enumerate(floats)]
    (tmp_path / "in.csv").write_text("n,p,mixed,a,b,c\n" + "".join(lines))
    database = open_database(request, destination) if destination in ENGINES else None
    file = tmp_path / f"out.{destination}"
    install_duckdb(BINARY)
    run_copy(tmp_path, "in.csv", database.address("t", "create=yes") if database else file)
    rows = database.sql("SELECT * FROM t ORDER BY n") if database else rows_of_file(file)
    assert [float(row[1]) for row in rows if not isinstance(row[1], str)] == [float(cell) for cell in floats]
    assert [row[2:] for row in rows] == [(cell, *codes) for cell in mixed]


@pytest.mark.parametrize("engine", ENGINES)
def test_later_exponents_enter_a_column_of_fractions(request, tmp_path, engine):
    database = open_database(request, engine)
    for n, rows in enumerate(["1,0.5\n2,0.25\n", "3,1.5e-05\n", "4,1e3\n"]):
        (tmp_path / f"{n}.csv").write_text("n,p\n" + rows)
        run_copy(tmp_path, f"{n}.csv", database.address("t", "create=yes"))
    assert [float(p + 0) for (p,) in database.sql("SELECT p FROM t ORDER BY n")] == [0.5, 0.25, 1.5e-05, 1000]


def test_a_number_beyond_the_decimals_of_mysql_is_named(request, tmp_path):
    database = open_database(request, "mysql")
    (tmp_path / "in.csv").write_text("n,p\n1,1e-05\n2,1e-40\n")
    assert '"1e-40" has made it a text' in run_copy(tmp_path, "in.csv", database.address("t", "create=yes")).said
    assert database.sql("SELECT p FROM t ORDER BY n") == [("1e-05",), ("1e-40",)]


@pytest.mark.parametrize("output", ["out.parquet", "out.avro", "out/?format=parquet", "out/?format=avro"])
def test_a_typed_file_tells_why_a_column_is_text(tmp_path, output):
    key = "123e4567-e89b-12d3-a456-426614174000"
    rows = [f'{size},"1,200.75",Ada,{size},{key}\n' for size in [*range(300), "n/a", "n/a"]]
    (tmp_path / "a.csv").write_text("size,total,name,zip,key\n" + "".join(rows))
    said = run_copy(tmp_path, "a.csv?types=zip:text", output).said
    assert re.findall(r'column "(\w+)": "(\S+)" has made', said) == [("size", "n/a"), ("total", "1,200.75")]
    assert "column-is-text" not in run_copy(tmp_path, "a.csv?null=n/a&decimal=.", output, "--replace").said


@pytest.mark.parametrize("engine", ENGINES)
def test_a_mistyped_key_is_one_error_that_names_the_columns(request, tmp_path, engine):
    database = open_database(request, engine)
    (tmp_path / "in.csv").write_text("id,name\n1,Ada\n2,Alan\n")
    command = ["in.csv", database.address("t", "create=yes"), "--upsert"]
    for lacking in ("source", "table"):
        [line] = run_copy(tmp_path, *command, "idd", status=1).said.splitlines()
        assert line.endswith(f"the {lacking} does not have (did you mean id?). Its columns are id, name")
        run_copy(tmp_path, *command, "ID")
    assert database.sql("SELECT count(*) FROM t") == [(2,)]
