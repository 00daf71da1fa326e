# SPDX-License-Identifier: Apache-2.0
"""A column that a word has made text gets the type of a first run once the word is gone. Gaps and decimal commas do
not make it text."""

import decimal
import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from created_types import column_types
from history_ends import parquet
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401

VALUES = {
    "whole": ["9", "100", "5"],
    "price": ["9.5", "100.25", "0.1"],
    "day": ["2026-01-02", "2025-12-31", "2024-02-29"],
    "moment": ["2026-01-02T03:04:05", "2025-12-31 23:59:59.5", "2024-02-29T00:00:00"],
    "zoned": ["2026-01-02T03:04:05Z", "2025-12-31T23:59:59+02:00", "2024-02-29T00:00:00Z"],
    "flag": ["True", "False", "True"],
}
UNREAD_BY_MYSQL = ["zoned", "flag"]
CLEANING_STEPS = [
    "--step=set $.n = number(replace(replace($.n, '.', ''), ',', '.'), '.')",
    "--step=set $.n = try_number(trim($.n), ',')",
]


def load(folder, database, columns, *flags, first_id=1, separator=",", options=""):
    lines = [["id", *columns], *([key, *row] for key, row in enumerate(zip(*columns.values(), strict=True), first_id))]
    quoted = [separator.join(f'"{cell}"' if separator in str(cell) else str(cell) for cell in line) for line in lines]
    (folder / "t.csv").write_text("\n".join(quoted) + "\n")
    address = database if isinstance(database, str) else database.address("t")
    return sync(folder, f"t.csv{options}", address, *flags, *([] if isinstance(database, str) else ["--key=id"]))


def codes(result):
    return {each["code"] for each in result["diagnostics"]}


def types(database):
    return column_types(database, database.engine, "t")


def numbers(database, column):
    values = [value for _, value in rows(database, f"id, {column}")]
    assert not any(isinstance(value, str) for value in values)
    return [None if value is None else float(value) for value in values]


@pytest.mark.parametrize("began_as_text", [False, True])
def test_a_corrected_file_gives_the_table_of_a_first_run(request, db, tmp_path, began_as_text):
    first_run = open_database(request, db.engine, "first")
    columns = {name: values for name, values in VALUES.items() if name != "flag" or not began_as_text}
    load(tmp_path, first_run, columns)
    wanted = column_types(first_run, db.engine, "t")
    if not began_as_text:
        load(tmp_path, db, columns)
    for _ in range(2):
        spoiled = load(tmp_path, db, {name: ["tbc", *values[1:]] for name, values in columns.items()})
        assert "column-restored" not in codes(spoiled) and rows(db, "max(whole)") == [("tbc",)]
    load(tmp_path, db, columns, "--dry-run")
    assert rows(db, "max(whole)") == [("tbc",)]
    result = load(tmp_path, db, columns)
    stuck = [name for name in UNREAD_BY_MYSQL if db.engine == "mysql" and name in columns]
    assert "column-restored" in codes(result) and ("column-change-waits" in codes(result)) == bool(stuck)
    assert types(db) == wanted | dict.fromkeys(stuck, "longtext")
    recovered = ", ".join(f"CAST({name} AS char(40))" for name in ["id", *columns] if name not in stuck)
    assert rows(db, recovered) == rows(first_run, recovered) and rows(db, "max(whole)") == [(100,)]
    assert load(tmp_path, db, columns, "--strict").counts == (0, 0, 0, 3)


def test_deleting_the_row_with_the_word_restores_the_type(db, tmp_path):
    load(tmp_path, db, {"n": [9, 100, "tbc"]})
    assert "column-restored" in codes(load(tmp_path, db, {"n": [9, 100]}))
    assert numbers(db, "n") == [9, 100]


@pytest.mark.parametrize("db", ["mysql", "duckdb"], indirect=True)
def test_the_type_returns_after_a_run_that_has_failed_with_the_word(db, tmp_path):
    """These databases commit the widened column before the rows."""
    load(tmp_path, db, {"n": [9, 100], "m": [1, 2]})
    before = types(db)
    db.sql("ALTER TABLE t ADD CHECK (m IS NOT NULL)" if db.engine == "mysql" else "ALTER TABLE t ALTER m SET NOT NULL")
    refusal(tmp_path, csv_file(tmp_path, "id,n,m", "1,9,1", "2,tbc,"), db.address("t"), "--key=id")
    assert types(db) != before
    load(tmp_path, db, {"n": [9, 101], "m": [1, 2]})
    assert (types(db), numbers(db, "n")) == (before, [9, 101])


def test_a_declared_type_returns_too(db, tmp_path):
    arrow, price = parquet(), decimal.Decimal("1.50")
    for night in [(9, price), ("tbc", "tbc"), (100, price)]:
        arrow.parquet.write_table(arrow.table({"id": [1], "n": night[:1], "price": night[1:]}), tmp_path / "t.parquet")
        sync(tmp_path, "t.parquet", db.address("t"), "--key=id")
        assert rows(db, "n, price") == [night]


@pytest.mark.parametrize("kept", ["tbc", "007", "-0", '""'])
@pytest.mark.extended_unless(kept=["007"])
def test_a_kept_value_that_would_change_keeps_the_text(db, tmp_path, kept):
    load(tmp_path, db, {"n": [1, 2, 3]}, "--keep")
    load(tmp_path, db, {"n": ["tbc", kept]}, "--keep")
    load(tmp_path, db, {"n": [9]}, "--keep")
    assert rows(db, "id, n") == [(1, "9"), (2, kept.strip('"')), (3, "3")]
    load(tmp_path, db, {"n": ["2.25"]}, "--keep", first_id=2)
    assert numbers(db, "n") == [9, 2.25, 3]
    load(tmp_path, db, {"n": ["N/A", 4]}, "--keep", first_id=3)
    assert numbers(db, "n") == [9, 2.25, None, 4]


def test_kept_fractions_widen_the_type_that_returns(db, tmp_path):
    for night, flags in [([1, 2], []), (["tbc", "0.125"], []), ([9], ["--keep"])]:
        load(tmp_path, db, {"n": night}, *flags)
    assert numbers(db, "n") == [9, 0.125]


def test_a_number_in_another_notation_is_not_read_as_ours(db, tmp_path):
    for night, flags in [([1, 2], []), (["tbc", "1.200"], []), ([9], ["--keep"])]:
        load(tmp_path, db, {"n": night}, *flags, options="?decimal=,")
    assert rows(db, "id, n") == [(1, "9"), (2, "1.200")]


def test_only_a_column_that_was_widened_returns(db, tmp_path):
    load(
        tmp_path, db, {"words": ["a", "b", 1], "zip": ["01067", 10115, 10117], "cast_": [1, 2, 3]}, "--cast=cast_=text"
    )
    before = types(db)
    load(tmp_path, db, {"words": [1, 2, 3], "zip": [10115, 10117, 10119], "cast_": [1, 2, 3]})
    assert types(db) == before


def test_a_key_stays_text(db, tmp_path):
    for key in ("1", "tbc", "1"):
        (tmp_path / "t.csv").write_text(f"id,n\n2,1\n{key},1\n")
        said = str(sync(tmp_path, "t.csv", db.address("t"), "--key=id"))
        assert ("A key stays text" in said) == (key == "tbc")
    assert rows(db, "id") == [("1",), ("2",)]


def test_under_a_view_the_type_waits(db, tmp_path):
    load(tmp_path, db, {"n": [9, 100]})
    load(tmp_path, db, {"n": [9, "tbc"]})
    db.sql("CREATE VIEW known AS SELECT n FROM t WHERE n <> 'tbc'")
    db.sql("CREATE VIEW other AS SELECT 1 AS total")
    [note] = load(tmp_path, db, {"n": [9, 100]}, "--strict")["diagnostics"]
    assert note["code"] == "column-change-waits" and "known" in str(note) and "other" not in str(note)
    assert rows(db, "n", "known") == [("100",), ("9",)]
    db.sql("DROP VIEW known")
    assert codes(load(tmp_path, db, {"n": [9, 100]})) == {"column-restored"}
    assert numbers(db, "n") == [9, 100]


SPELLED = {
    "typed": (["N/A", 9, "n/a"], [None, 9, None]),
    "script": (["null", "1.5", 2], [None, 1.5, 2]),
    "frame": ([1, "NaN", "2.5"], [1, None, 2.5]),
    "comma": (["1200,75", "9,5", 100], [1200.75, 9.5, 100]),
    "groups": (["1.200,75", "1.300", "N/A"], [1200.75, 1300, None]),
    "small": (["0,125", "1,250", "-3,5"], [0.125, 1.25, -3.5]),
}
AMBIGUOUS = {
    "lists": ["1,2", "10,20", "3"],
    "years": ["2019,2020", "2021", "2022"],
    "thousands": ["1,200", "2,300", "3"],
    "both": ["1200,75", "1.5", "3"],
    "points": ["1200,75", "1.300", "3"],
    "codes": ["01,05", "1200,75", "3"],
    "two": ["N/A", "NaN", "3"],
}


def test_gaps_and_decimal_commas_are_read_in_new_columns(db, tmp_path):
    columns = {f"c_{name}": cells for name, (cells, _) in SPELLED.items()} | {
        f"c_{name}": cells for name, cells in AMBIGUOUS.items()
    }
    assert "values-respelled" in codes(load(tmp_path, db, columns))
    assert {name: numbers(db, f"c_{name}") for name in SPELLED} == {name: each for name, (_, each) in SPELLED.items()}
    assert {name: [text for _, text in rows(db, f"id, c_{name}")] for name in AMBIGUOUS} == AMBIGUOUS
    assert load(tmp_path, db, columns, "--strict").counts == (0, 0, 0, 3)


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("separator", [",", ";"])
def test_a_decimal_comma_is_remembered(db, tmp_path, separator):
    nights = [["19,99" if separator == ";" else "1200,75"], [7], ["1,250"], ["1,5"]]
    for key, night in enumerate(nights):
        load(tmp_path, db, {"n": night}, "--keep", first_id=key, separator=separator)
    assert numbers(db, "n")[1:] == [7, 1.25, 1.5]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("separator", [",", ";"])
@pytest.mark.parametrize("flag", ["--where=$.id > 0", "--step=set $.other = 1", *CLEANING_STEPS])
def test_a_number_is_respelled_only_once_on_its_way_through_steps(db, tmp_path, separator, flag):
    for key, night in enumerate(["1200,75", "1,250", "12,125"], 1):
        load(tmp_path, db, {"n": [night]}, "--keep", flag, first_id=key, separator=separator)
    assert numbers(db, "n") == [1200.75, 1.25, 12.125]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("flags", [[], ["--keep"], ["--where=$.id > 0"]], ids=["replace", "keep", "filter"])
@pytest.mark.parametrize(("decimal_sign", "wanted"), [(".", 1.125), (",", 1125)])
def test_a_remembered_comma_does_not_decide_what_a_point_means(db, tmp_path, flags, decimal_sign, wanted):
    load(tmp_path, db, {"n": ["1.200,5"]}, *flags, separator=";")
    assert "?decimal=" in refusal(tmp_path, csv_file(tmp_path, "id,n", "1,1.125"), db.address("t"), *flags)
    assert numbers(db, "n") == [1200.5]
    load(tmp_path, db, {"n": ["1.125"]}, *flags, options=f"?decimal={decimal_sign}")
    assert numbers(db, "n") == [wanted]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize(("value", "options"), [("1.5", ""), ("1.125", "?decimal=.")])
def test_a_decimal_point_replaces_the_remembered_comma(db, tmp_path, value, options):
    load(tmp_path, db, {"n": ["1.200,5"]}, separator=";")
    load(tmp_path, db, {"n": [value]}, options=options)
    load(tmp_path, db, {"n": ["2.125"]})
    assert numbers(db, "n") == [2.125]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("name", ["a.csv", "z.csv"])
def test_a_decimal_comma_does_not_apply_to_a_file_with_another_delimiter(db, tmp_path, name):
    csv_file(tmp_path, "id,n", "1,1.125", name="m.csv")
    csv_file(tmp_path, "id;n", "2;1.200,5", name=name)
    assert "column-is-text" in sync(tmp_path, "*.csv", db.address("t"), "--key=id").codes
    assert rows(db) == [(1, "1.125"), (2, "1.200,5")]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_a_step_gets_a_gap_as_earlier_releases_gave_it(db, tmp_path):
    step = "--step=set $.n = iif($.n = 'N/A', 0, number($.n))"
    for _ in range(2):
        load(tmp_path, db, {"n": [1, "N/A"], "m": [2, "N/A"]}, step)
        assert (numbers(db, "n"), numbers(db, "m")) == ([1, 0], [2, None])


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_a_night_without_passing_rows_forgets_no_comma(db, tmp_path):
    for key, night in [(2, "19,99"), (1, "5,5"), (3, "1,250")]:
        load(tmp_path, db, {"n": [night]}, "--keep", "--where=$.id > 1", first_id=key, separator=";")
    assert numbers(db, "n") == [19.99, 1.25]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_the_state_keeps_its_form(db, tmp_path):
    days = {"us": ["3/24/2024"] * 3, "de": ["24.03.2024"] * 3}
    load(tmp_path, db, {"n": [1, 2, "tbc"], "price": ["1200,75", 1, 2], **days})
    state = json.loads(db.sql("SELECT state FROM flexiconnect_syncs")[0][0])
    assert state["made_text"] == ["n"]
    assert state["spellings"] == ["dotted-dmy:de", "widened:n", "comma:price", "undotted-mdy:us"]


def test_a_file_recovers_although_it_has_gaps(tmp_path):
    for night in ([9, "N/A", 1], [9, "N/A", "tbc"], [9, "N/A", 100]):
        load(tmp_path, "t.parquet", {"n": night})
    assert parquet().parquet.read_table(tmp_path / "t.parquet")["n"].to_pylist() == [9, None, 100]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_a_text_column_keeps_the_words_that_it_has_stored(db, tmp_path):
    columns = {"n": [9, "N/A"], "price": ["1200,75", "9,5"]}
    load(tmp_path, db, columns, options="?detect=no")
    for _ in range(2):
        assert load(tmp_path, db, columns).counts == (0, 0, 0, 2)


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
@pytest.mark.parametrize("is_cast", [False, True])
def test_nan_stays_a_value_in_a_column_of_doubles(db, tmp_path, is_cast):
    if not is_cast:
        db.sql("CREATE TABLE t (id int PRIMARY KEY, n float8)")
    for _ in range(2):
        load(tmp_path, db, {"n": ["1.5", "NaN"]}, *(["--cast=n=double"] if is_cast else []))
        assert rows(db, "n::text") == [("1.5",), ("NaN",)]
