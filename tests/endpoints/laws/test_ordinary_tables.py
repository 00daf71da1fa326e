# SPDX-License-Identifier: Apache-2.0
"""Every built-in type, long names and wide rows load into every database. The source judges what has arrived: it reads
the destination's text of each value as a value of its own type."""

import json
import re

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from builtin_types import DUCKDB, DUCKDB_CATALOG, MYSQL, POSTGRES, POSTGRES_CATALOG
from created_types import column_types
from history_ends import parquet
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from syncing import csv_file, db, rows, sync  # noqa: F401
from value_ends import SqlEnd

SAMPLES = {"postgres": POSTGRES, "mysql": MYSQL, "duckdb": DUCKDB}
GEOMETRIES = ("point", "geometry")


def test_every_type_of_the_catalogs_has_a_sample(request):
    assert {name for (name,) in open_database(request, "postgres").sql(POSTGRES_CATALOG)} <= POSTGRES.keys()
    listed = {name for (name,) in open_database(request, "duckdb").sql(DUCKDB_CATALOG)}
    assert listed - {name.partition("(")[0] for name in DUCKDB} <= {"list", "array", "null", "type", "tuple"}


def sample_sql(source, declared, value):
    if source.engine == "mysql" and declared in GEOMETRIES:
        return f"ST_GeomFromText('{value}')"
    return source.literal(value)


def stored_texts(destination, ask, name, declared, keeps_arrays):
    """Bytes stay bytes, and nested values are JSON."""
    declared = declared.lower()
    if "blob" in declared or "binary" in declared or declared == "bytea":
        return [value if value is None else bytes(value) for (value,) in ask(f"SELECT {name} FROM t ORDER BY id")]
    if declared.startswith(GEOMETRIES) and destination.engine == "mysql":
        return [value for (value,) in ask(f"SELECT {name} FROM t ORDER BY id")]
    if declared.startswith("bit(") and destination.engine == "mysql":
        name += " + 0"
    is_nested = declared.endswith("]") or declared.startswith(("struct", "map"))
    value = f"to_json({name})" if is_nested and not keeps_arrays else name
    if destination.engine != "sqlite":
        value = f"CAST({value} AS {'char' if destination.engine == 'mysql' else 'text'})"
    return [text if text is None else str(text) for (text,) in ask(f"SELECT {value} FROM t ORDER BY id")]


def same_value_sql(source, name, declared, text):
    if isinstance(text, bytes):
        return f"{'CAST(' + name + ' AS binary)' if source.engine == 'mysql' else name} = {source.literal(text)}"
    if source.engine == "mysql":
        if declared.startswith(("bit", "decimal", "bigint")):
            return f"{name} + 0 = CAST({text} AS decimal(65,30))"
        if declared == "json":  # MySQL would take the text for a JSON string
            return f"CAST({name} AS char) = {source.literal(text)}"
        return f"{name} = {source.literal(re.sub(r'(Z|[+]00)$', '', text))}"
    if source.engine == "duckdb":
        is_nested = declared.endswith("]") or declared.startswith(("struct", "map", "variant"))
        value = source.literal(text.replace(" BC", " (BC)")) + ("::json" if is_nested else "")
        return f"{name} IS NOT DISTINCT FROM {value}::{declared}"
    text = text.replace(" (BC)", "") + " BC" * ("(BC)" in text)
    if declared.endswith("[]") and text.startswith('"'):
        text = json.loads(text)
    if declared.endswith("[]") and text.startswith("[") and "]={" not in text:
        text = text.replace("[", "{").replace("]", "}")
    form = {"numeric": "", "json": "::jsonb"}.get(re.sub(r"\(.*", "", declared), "::text")
    return f"{name}{form} = {source.literal(text)}::{declared}{form}"


@pytest.mark.parametrize("engine", [*ENGINES, "parquet"])
@pytest.mark.parametrize("origin", SAMPLES)
@pytest.mark.extended_unless(origin=["postgres"], engine=["mysql", "duckdb"])
def test_every_type_arrives_with_its_value(request, tmp_path, origin, engine):
    source, destination = SqlEnd(request, origin, "in"), SqlEnd(request, engine.replace("parquet", "duckdb"), "out")
    samples = dict(SAMPLES[origin])
    if engine == "parquet" and origin == "postgres":  # which refuses them, and names a cast
        samples |= {"numeric": samples["numeric"][:-2], "numeric(10,2)": samples["numeric(10,2)"][:-1]}
    # The first column of a type has only its usual value, and so keeps the nearest type.
    columns = [(declared, values[:1]) for declared, values in samples.items()]
    columns += [(declared, [values[0], value]) for declared, values in samples.items() for value in values[1:]]
    named = {f"c{number}": column for number, column in enumerate(columns)}
    source.create({name: declared for name, (declared, _) in named.items()})
    with source.session() as ask:
        for key in (0, 1):
            values = [sample_sql(source, declared, each[key]) if each[key:] else "NULL" for declared, each in columns]
            ask(f"INSERT INTO t VALUES ({key}, {', '.join(values)})")

    address = "t.parquet" if engine == "parquet" else destination.as_destination()
    parquet()
    sync(tmp_path, source.as_source(), address)
    if engine == "parquet":
        destination.database.sql(f"CREATE TABLE t AS FROM '{tmp_path}/t.parquet'")
    else:
        assert sync(tmp_path, source.as_source(), address, "--strict").counts == (0, 0, 0, 2)
    created = column_types(destination.database, destination.engine, "t")
    with destination.session() as ask:
        texts = {
            name: stored_texts(destination, ask, name, created[name], origin == engine == "postgres") for name in named
        }
    differences = []
    with source.session() as ask:
        for name, (declared, values) in named.items():
            for key, (value, text) in enumerate(zip(values, texts[name], strict=False)):
                is_same = (
                    text is not None
                    and ask(f"SELECT {same_value_sql(source, name, declared, text)} FROM t WHERE id = {key}")[0][0]
                )
                if not is_same:
                    differences.append(f"{declared} {value} is {created[name]} {text}")
    assert differences == []
    dates = [created[name].lower() for name, (declared, _) in named.items() if declared == "date"]
    lacks_unusual_dates = (origin == "mysql") != (engine == "mysql") and engine != "sqlite"
    assert dates[0] == "date" and (dates[1] != "date") == lacks_unusual_dates


@pytest.mark.parametrize("flags", [[], ["--cursor=version"]], ids=["full", "cursor"])
def test_a_late_zero_date_arrives_and_leaves(request, db, tmp_path, flags):
    source = open_database(request, "mysql", "in")
    source.sql(
        "CREATE TABLE t (id int PRIMARY KEY, due datetime, version int); INSERT INTO t VALUES (1, '2026-01-02 03:04:05', 1)"
    )
    command = (tmp_path, source.address("t"), db.address("t"), *flags)
    sync(*command)
    before = column_types(db, db.engine, "t")
    source.sql("SET sql_mode = ''; INSERT INTO t VALUES (2, '0000-00-00', 2)")
    result = sync(*command)
    separator = " " if db.engine == "mysql" else "T"
    assert rows(db, "CAST(due AS char(19))") == [
        (f"0000-00-00{separator}00:00:00",),
        (f"2026-01-02{separator}03:04:05",),
    ]
    assert ("zero_dates=null" in str(result["diagnostics"])) == (db.engine in ("postgres", "duckdb"))
    source.sql("UPDATE t SET due = '2026-02-03', version = 3 WHERE id = 2")
    sync(*command)
    assert column_types(db, db.engine, "t") == before
    assert [str(due).replace("T", " ") for (due,) in rows(db, "due")] == ["2026-01-02 03:04:05", "2026-02-03 00:00:00"]


@pytest.mark.parametrize("db", ["postgres", "duckdb"], indirect=True)
def test_a_column_of_your_own_refuses_a_zero_date(request, db, tmp_path):
    source = open_database(request, "mysql", "in")
    source.sql(
        "SET sql_mode = ''; CREATE TABLE t (id int PRIMARY KEY, due date); INSERT INTO t VALUES (1, '0000-00-00')"
    )
    db.sql("CREATE TABLE t (id int PRIMARY KEY, due date)")
    assert "zero_dates=null" in run(tmp_path, "sync", source.address("t"), db.address("t"), status=1).stderr
    assert column_types(db, db.engine, "t")["due"].lower() == "date"


def test_long_and_odd_names_get_a_column_each(db, tmp_path):
    names = ["k" * 70, "k" * 70 + "2", "é" * 70, "mood 🙂", "mood 🙁", "total "]
    for night in ("1,2,3,4,5,6", "1,2,3,4,5,7"):
        result = sync(
            tmp_path,
            csv_file(tmp_path, ",".join(f'"{name}"' for name in names), night),
            db.address("t"),
            f"--key={names[0]}",
        )
    assert (result.counts, rows(db)) == ((0, 1, 0, 0), [(1, 2, 3, 4, 5, 7)])


def test_names_that_differ_in_case_get_a_column_each(db, tmp_path):
    for header, row in [("id,total,Total,TOTAL", "1,2,3,4"), ("TOTAL,id,Total,total", "4,1,3,2")]:
        result = sync(tmp_path, csv_file(tmp_path, header, row), db.address("t"), "--key=id")
        assert rows(db) == [(1, 2, 3, 4)]
    assert result.counts == (0, 0, 0, 1)


def test_a_survey_with_hundreds_of_text_columns_loads(db, tmp_path):
    header = ",".join(["id", *(f"q{number}" for number in range(400))])
    for answer in ("yes", "maybe"):
        sync(tmp_path, csv_file(tmp_path, header, "1" + f",{answer}" * 400), db.address("t"), "--key=id")
        assert rows(db) == [(1, *[answer] * 400)]


def documents(folder, *texts):
    (folder / "t.jsonl").write_text("".join(f'{{"id":{key},"doc":{text}}}\n' for key, text in enumerate(texts)))
    return "t.jsonl"


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
@pytest.mark.parametrize("odd", ['{"a":1,"a":2}', '["\\u0000"]', "[1e999999]"])
def test_nested_values_are_jsonb_while_that_holds_them(db, tmp_path, odd):
    usual = ['{"b":1,"a":"\\\\u0000 \\ud83d\\ude42 1e999999"}'] * 2
    for _ in range(2):
        result = sync(tmp_path, documents(tmp_path, *usual), db.address("t"), "--key=id")
    assert result.counts == (0, 0, 0, 2) and db.sql("SELECT DISTINCT doc FROM t") == [(json.loads(usual[0]),)]
    assert db.sql("SELECT col_description('t'::regclass, 2)") == [("flexiconnect: inferred json; binary",)]
    for table in ("t", "fresh"):
        sync(tmp_path, documents(tmp_path, *usual, odd), db.address(table), "--key=id")
        assert rows(db, "doc::text", f"{table} WHERE id = 2") == [(odd,)]


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_declared_nested_values_are_jsonb_but_a_released_column_stays(db, tmp_path):
    arrow = parquet()
    arrow.parquet.write_table(
        arrow.table({"id": [1], "doc": [{"a": 1}], "items": [[{"a": 1}]]}), tmp_path / "t.parquet"
    )
    run(tmp_path, "copy", "t.parquet", db.address("copied"), "--create", "--replace")
    for table in ("t", "t", "copied"):
        sync(tmp_path, "t.parquet", db.address(table), "--key=id", "--strict")
    assert db.sql("SELECT DISTINCT doc, items FROM t") == [({"a": 1}, [{"a": 1}])]
    assert column_types(db, "postgres", "copied")["doc"] == "json"
