# SPDX-License-Identifier: Apache-2.0
"""What `sync` guesses from a file does not change the meaning of a table that it has filled."""

import datetime
import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401
from workbooks import archive, tables_in, workbook

KEEP, SINCE = ("--key=day", "--keep"), "--where=$.day >= '2012-01-01'"
PRODUCTS = [{"id": 1, "status": "open"}, {"id": 2, "status": "sold"}]


def nights(folder, to, texts, *flags):
    for text in texts:
        sync(folder, csv_file(folder, "day", *text.split("|")), to, *flags)


def stored(folder):
    return {name: sorted(row[0] for row in table[1:]) for name, table in tables_in(folder / "x.db").items()}


def test_the_order_of_day_and_month_is_remembered(db, tmp_path):
    nights(tmp_path, db.address("t"), ["31/01/2012", "2012-01-31", "01/02/2012", "01/02/2012|13/02/2012"], *KEEP)
    assert [str(day) for (day,) in rows(db)] == ["2012-01-31", "2012-02-01", "2012-02-13"]


@pytest.mark.parametrize(("shown", "other"), [("3/24/2012", "01.04.2012"), ("24.03.2012", "4/1/2012")])
def test_the_order_of_one_country_is_not_applied_to_another(tmp_path, shown, other):
    nights(tmp_path, "x.db", [shown], *KEEP)
    assert "?dates=" in refusal(tmp_path, csv_file(tmp_path, "day", other), "x.db", *KEEP)
    sync(tmp_path, "t.csv?dates=" + ("dmy" if "." in other else "mdy"), "x.db", *KEEP)
    nights(tmp_path, "x.db", [shown.replace("24", "02")], *KEEP)
    assert stored(tmp_path) == {"t": ["2012-03-02", "2012-03-24", "2012-04-01"]}
    assert "dates-ambiguous" in sync(tmp_path, csv_file(tmp_path, "day", shown, other), "y.db").codes


def test_a_new_partition_of_a_folder_remembers_the_spellings(tmp_path):
    install_duckdb(BINARY)
    for night, row in enumerate(["24.03.2012;19,99", "02.04.2012;1,250"]):
        sync(tmp_path, csv_file(tmp_path, "day;n", row), "lake/?format=parquet", f"--partition=night={night}")
    sync(tmp_path, "lake/", "out.jsonl", "--where=$.night = 1")
    row = json.loads((tmp_path / "out.jsonl").read_text())
    assert (row["day"], float(row["n"])) == ("2012-04-02", 1.25)


@pytest.mark.parametrize(
    ("cells", "condition"),
    [
        ("24.03.2012|02.04.2012|-", ">= '2012-04-01'"),
        ("02.03.2012|02.04.2012", ">= '2012-04-01'"),
        ("02.03.2012|02.04.2012", "BETWEEN '2012-04-01' AND '2012-04-30'"),
        ("24.03.2012|02.04.2012", ">= '01.04.2012'"),
        ("24.03.2012|02.04.2012", "= '02.04.2012'"),
    ],
)
def test_a_date_is_not_compared_with_a_time_by_its_bytes(tmp_path, cells, condition):
    name, flag = csv_file(tmp_path, "day", *cells.split("|")), f"--where=$.day {condition}"
    assert "?dates=dmy" in refusal(tmp_path, name, "x.db", flag)
    sync(tmp_path, f"{name}?dates=dmy&null=-", "x.db", flag)
    assert stored(tmp_path) == {"t": ["2012-04-02"]}


def test_a_file_that_lacks_the_column_of_a_filter_is_named(tmp_path):
    csv_file(tmp_path, "id,total", "1,150", "2,50", name="a1.csv")
    command = ["a*.csv", "x.db", "--table=t", "--where=$.total > 100"]
    csv_file(tmp_path, "id,total,note", "3,300,x", name="a2.csv")
    sync(tmp_path, *command)
    csv_file(tmp_path, "id,amount", "4,300", name="a3.csv")
    assert 'a3.csv has no column "total"' in run(tmp_path, "sync", *command).stderr


def test_the_note_on_a_text_column_names_the_placeholder(tmp_path):
    said = run(tmp_path, "sync", csv_file(tmp_path, "id;n", "1;1,5", "2;2,5", "3;-", "4;3,5"), "x.db").stderr
    assert '"-" has made it a text column' in said and "?null=" in said


@pytest.mark.parametrize("flags", [[], ["--where=$.id > 0"], ["--step=set $.n = $.n + 0"]])
@pytest.mark.parametrize("options", ["?null=-&null=tbc", "?null=-?null=tbc"])
def test_every_placeholder_counts(tmp_path, db, options, flags):
    sync(tmp_path, csv_file(tmp_path, "id,n", "1,5", "2,-", "3,tbc") + options, db.address(), "--key=id", *flags)
    assert rows(db) == [(1, 5), (2, None), (3, None)]


def test_the_report_names_the_table_that_a_repeated_option_selects(tmp_path):
    said = run(tmp_path, "sync", csv_file(tmp_path, "id", "1"), "sqlite:x.db?table=a&table=b", "--json").stdout
    assert [table["name"] for table in json.loads(said)["tables"]] == list(stored(tmp_path)) == ["b"]


def test_a_filter_gets_dates_every_night(tmp_path):
    nights(tmp_path, "x.db", ["01/31/2012", "02/02/2012", "02/01/2012|02/01/2011"], SINCE)
    assert stored(tmp_path) == {"t": ["2012-02-01"]}
    assert '"soon"' in refusal(tmp_path, csv_file(tmp_path, "day", "02/01/2012", "soon"), "x.db", SINCE)


@pytest.mark.parametrize("texts", [["01/02/2012", "01/02/2012|13/02/2012"], ["N/A|True", "True"]])
def test_kept_text_is_not_respelled_later(tmp_path, texts):
    nights(tmp_path, "x.db", texts, *KEEP)
    assert stored(tmp_path) == {"t": max(texts, key=len).split("|")}


@pytest.mark.parametrize("value", ["True", "31/01/2012", ".5"])
def test_kept_values_do_not_become_text(tmp_path, value):
    flags = ("x.db", "--key=id", "--keep")
    sync(tmp_path, csv_file(tmp_path, "id,v", f"1,{value}"), *flags)
    assert '"tbc"' in refusal(tmp_path, csv_file(tmp_path, "id,v", f"2,{value}", "3,tbc"), *flags)
    sync(tmp_path, "t.csv?null=tbc", *flags)
    first, second, third = (row[1] for row in tables_in(tmp_path / "x.db")["t"][1:])
    assert first == second != value and third is None
    sync(tmp_path, "t.csv", "x.db")
    assert tables_in(tmp_path / "x.db")["t"][1:] == [[2, value], [3, "tbc"]]


def test_gaps_and_thousands_are_remembered(tmp_path):
    for line in ('1,"1,234,567"', '2,"2,300"', "3,NA"):
        sync(tmp_path, csv_file(tmp_path, "id,v", line), "x.db", "--key=id", "--keep")
    assert tables_in(tmp_path / "x.db")["t"][1:] == [[1, 1234567], [2, 2300], [3, None]]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
@pytest.mark.parametrize("form", ["{:.17g}", "{:.18e}"])
def test_printed_doubles_are_doubles(db, tmp_path, form):
    values = [9.5, 15226.4, 797.5443380563499, 1e-07]
    for night in (values, values[:1], values):
        nights(tmp_path, db.address("t"), ["|".join(map(form.format, night))])
        found = [value for (value,) in db.sql("SELECT day FROM t ORDER BY day")]
        assert [float(value) for value in found if not isinstance(value, str)] == sorted(night)


def test_doubles_in_json_are_doubles(tmp_path):
    (tmp_path / "t.json").write_text('[{"v":0.10000000000000001,"n":1},{"n":2}]')
    sync(tmp_path, "t.json", "x.db")
    assert tables_in(tmp_path / "x.db")["t"] == [["v", "n"], [0.1, 1], [None, 2]]


def test_long_decimals_keep_their_digits(tmp_path):
    printed, exact = "0.10000000000000001", "0.12345678901234567891"
    for flags, texts in [((), [f"{printed}|{exact}"]), ((), [printed, f"{printed}|{exact}"]), (KEEP, [exact, printed])]:
        (tmp_path / "x.db").unlink(missing_ok=True)
        nights(tmp_path, "x.db", texts, *flags)
        assert stored(tmp_path) == {"t": [printed, exact]}


def test_the_note_names_the_word_among_booleans(tmp_path):
    assert '"N/A" has made' in run(tmp_path, "sync", csv_file(tmp_path, "ok", "True", "N/A"), "x.db").stderr


@pytest.mark.parametrize("first", [0, 1])
def test_days_and_times_share_a_timestamp_column(db, tmp_path, first):
    values = ["2020-01-01", "2020-01-02 12:30:00"]
    nights(tmp_path, db.address("t"), [values[first], "|".join(values), *values], *KEEP)
    found, parse = [day for (day,) in rows(db)], datetime.datetime.fromisoformat
    assert [parse(str(day)) for day in found] == list(map(parse, values))
    assert db.engine == "sqlite" or "00:00:00" in str(found[0])


@pytest.mark.parametrize(
    ("source", "parts", "table"),
    [
        ("in/b.xlsx", ["orders returns", "orders", "orders returns"], "orders"),
        ("in/b.xlsx", ["orders", "orders returns", "orders"], "b"),
        ("in/*.xlsx", ["orders returns", "orders"], "b_orders"),
        ("in/*.zip", ["orders", "orders returns"], "b"),
        ("in/b.zip", ["a/orders b/orders", "a/orders"], "a_orders"),
        ("in/b.zip", ["2026-01-01/orders", "2026-01-02/orders"], "orders"),
    ],
)
def test_a_sheet_or_member_keeps_its_table(tmp_path, source, parts, table):
    (tmp_path / "in").mkdir()
    for night, names in enumerate(map(str.split, parts), 1):
        if source.endswith("xlsx"):
            (tmp_path / "in/b.xlsx").write_bytes(workbook({name: [["id"], [0], [night]] for name in names}))
        else:
            (tmp_path / "in/b.zip").write_bytes(archive({f"{name}.csv": f"id\n0\n{night}\n" for name in names}))
        sync(tmp_path, source, "x.db", f"--key={table}:id")
        assert stored(tmp_path)[table] == [0, night]


@pytest.mark.parametrize("source", ["t.json", "*.json", "t.zip", "http"])
def test_the_path_of_the_rows_is_kept(tmp_path, make_api, source):
    def publish(document):
        (tmp_path / "t.json").write_text(json.dumps(document))
        (tmp_path / "t.zip").write_bytes(archive({"t.json": json.dumps(document)}))

    if source == "http":
        source = make_api(lambda _: (tmp_path / "t.json").read_bytes()).url + "/t.json"
    command = (tmp_path, source, "x.db", "--table=t", "--silence=json-wrapped")
    publish({"products": PRODUCTS, "errors": []})
    sync(*command)
    (tmp_path / "a.json").write_text(json.dumps({"products": PRODUCTS}))
    sync(*command)
    before = stored(tmp_path)
    for document in ({"status": "error", "message": "x"}, [{"id": 7}], {"products": [], "gone": [{"id": 7}]}):
        publish(document)
        assert "had its rows in $.products" in refusal(*command)
    assert stored(tmp_path) == before
    sync(*command, "--force")
    sync(*command)
    assert 7 in stored(tmp_path)["t"]


def test_a_download_gives_the_rows_of_the_same_file(tmp_path, make_api):
    features = [{"type": "Feature", "geometry": None, "properties": each} for each in PRODUCTS]
    for name, document, items in [
        ("p.json", {"count": 2, "data": PRODUCTS}, "$.data"),
        ("g.geojson", {"type": "FeatureCollection", "features": features}, "$.features"),
    ]:
        (tmp_path / name).write_text(json.dumps(document))
        url = make_api(lambda _, body=document: body).url + "/" + name
        for source, to in ((name, "x.db"), (url, "y.db"), (f"{url}#items={items}", "z.db")):
            assert sync(tmp_path, source, to)["inserted"] == 2
            assert tables_in(tmp_path / to) == tables_in(tmp_path / "x.db")
        assert sync(tmp_path, url, "s.db", f"--step=split {items}")["inserted"] == 2


def test_a_guess_hides_no_pages(tmp_path, make_api):
    page = {"data": PRODUCTS, "tags": []}
    assert "$.count" in refusal(tmp_path, make_api(lambda _: {**page, "count": 9}).url + "/p", "x.db")
    paged = make_api(lambda _: {**page, "next": None}).url + "/p#cursor=$.next"
    assert "#items=$.data" in run(tmp_path, "sync", paged, "x.db", status=1).stderr


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_the_first_format_of_the_guesses_is_read(db, tmp_path):
    (tmp_path / "t.json").write_text('[{"day":"2012-01-31"}]')
    sync(tmp_path, "t.json", db.address("t"))
    sample = '{"spellings":["mdy:day"],"items":["$.days"]}'
    db.sql(f"UPDATE flexiconnect_syncs SET state = json_patch(state, '{sample}')")
    (tmp_path / "t.json").write_text('{"days":[{"day":"02/01/2012"}]}')
    sync(tmp_path, "t.json", db.address("t"))
    assert rows(db) == [("2012-02-01",)]
