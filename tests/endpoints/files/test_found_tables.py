# SPDX-License-Identifier: Apache-2.0
"""`sync` finds the tables in archives, wrapped JSON and text, and the types that a whole column shows."""

import datetime
import gzip
import io
import json
import re
import random
import zipfile

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from copying import json_lines, run_copy
from mirroring import run
from mock_api import make_api  # noqa: F401
from parquet_support import load_pyarrow
from syncing import bucket, csv_file, refusal, sync  # noqa: F401
from workbooks import archive, tables_in, workbook

TABLE, CSV = [["n", "s"], [1, "a"], [2, ']}"\\']], 'n,s\n1,a\n2,"]}""\\"\n'
ITEMS = [dict(zip(TABLE[0], row, strict=True)) for row in TABLE[1:]]


def synced(folder, source, *flags):
    (folder / "x.db").unlink(missing_ok=True)
    sync(folder, source, "x.db", *flags)
    return tables_in(folder / "x.db")


@pytest.mark.parametrize("place", ["disk", "s3", "http"])
def test_an_archive_reads_like_a_folder(request, tmp_path, place):
    members = {
        "a/t.csv": CSV,
        "b/t.csv.gz": gzip.compress(CSV.encode()),
        "../up [1].json": json.dumps({"data": ITEMS}),
        "stops.txt": CSV,
        "book.xlsx": workbook({"x": TABLE, "y": TABLE}),
        "datapackage.json": "{}",
        "README.txt": "Hello",
        "__MACOSX/a/._t.csv": b"\0\5",
    }
    data, source = archive(members), "in.zip"
    if place == "disk":
        (tmp_path / source).write_bytes(data)
    elif place == "s3":
        request.getfixturevalue("bucket").put(source, data)
        source = request.getfixturevalue("bucket").url(source)
    else:
        source = request.getfixturevalue("make_api")(lambda _: data).url + "/in.zip"
        assert b"$message" in run_copy(tmp_path, source, "-").stdout
    assert synced(tmp_path, source) == dict.fromkeys(["a_t", "b_t", "up [1]", "stops", "book_x", "book_y"], TABLE)
    separator = {"disk": "?", "s3": "&", "http": "#"}[place]
    assert synced(tmp_path, f"{source}{separator}member=*.csv*") == {"a_t": TABLE, "b_t": TABLE}


def test_an_archive_may_hold_a_workbook_with_macros(tmp_path):
    (tmp_path / "in.zip").write_bytes(archive({"b.xlsm": workbook({"x": TABLE, "y": TABLE})}))
    assert synced(tmp_path, "in.zip") == {"b_x": TABLE, "b_y": TABLE}


def test_a_bad_archive_is_refused(tmp_path):
    stored = archive({"t.csv": CSV}, zipfile.ZIP_STORED)
    size_at = stored.index(b"PK\1\2") + 24
    for data, reason in [
        (stored.replace(b"1,a", b"1,b"), "damaged"),
        (stored[:size_at] + b"\xff\xff\xff\x7f" + stored[size_at + 4 :], "more than 268435456 bytes"),
        (stored[:size_at] + b"\4\0\0\0" + stored[size_at + 4 :], "damaged"),
        (archive({"t.csv": CSV + "3\n"}), "in.zip/t.csv:4: the row has 1 cell"),
        (archive({"a.shp": bytes(99), "a.prj": 'GEOGCS["a",DATUM["b",1]]\n'}), "no file with data"),
        (archive({"inner.zip": stored}), 'no file with data, but only "inner.zip"'),
    ]:
        (tmp_path / "in.zip").write_bytes(data)
        assert reason in refusal(tmp_path, "in.zip", "x.db")


@pytest.mark.parametrize("source", ["t.zip", "t.xlsx", "t.json?items=$.a.b"])
def test_a_copy_resumes_after_any_row(tmp_path, source):
    (tmp_path / "t.zip").write_bytes(archive(dict.fromkeys(["a.json", "b.json"], json.dumps(ITEMS))))
    (tmp_path / "t.xlsx").write_bytes(workbook({"S": TABLE + TABLE[1:]}))
    (tmp_path / "t.json").write_text(json.dumps({"b": [0], "a": {"b": ITEMS, "c": [{}]}}, indent=1) * 2)
    parts = [json_lines(run_copy(tmp_path, source, "-", "--limit=1").stdout) for _ in range(5)]
    assert parts == [[item] for item in ITEMS * 2] + [[]]


def test_a_pattern_gives_a_table_for_each_file_and_partitions_give_one(tmp_path, bucket):
    files = {"lake/day=1/a.csv": CSV, "lake/day=2/b.csv": CSV, "two/a.csv": CSV, "two/b.csv": CSV}
    for name, text in files.items():
        bucket.put(name, text.encode())
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text(text)
    (tmp_path / "lake.zip").write_bytes(archive(dict(list(files.items())[:2])))

    def inspected(source):
        return len(json.loads(run(tmp_path, "inspect", source, "--json").stdout)["tables"])

    for source in ("two/*.csv", bucket.url("two/*.csv")):
        assert (synced(tmp_path, source), inspected(source)) == ({"a": TABLE, "b": TABLE}, 2)
    lake = [["n", "s", "day"], *([*row, day] for day in (1, 2) for row in TABLE[1:])]
    for source in ("lake", bucket.url("lake/"), "lake.zip"):
        assert (synced(tmp_path, source), inspected(source)) == ({"lake": lake}, 1)
    assert "to load the partitions as one" in run_copy(tmp_path, "lake", "a.db", "--create").said
    run_copy(tmp_path, bucket.url("two/*.csv"), "b.db", "--create")
    assert tables_in(tmp_path / "b.db") == {"a": TABLE, "b": TABLE}


def test_wrapped_json_gives_a_row_for_each_item(tmp_path):
    documents = {
        "plain": {"data": ITEMS},
        "named": {"about": '"data":[', "tags": ["x"], "people": ITEMS, "count": 2},
        "nested": {"hits": {"total": 2, "hits": ITEMS}},
        "pandas": {"schema": {"fields": [{"name": "n"}]}, "data": ITEMS},
    }
    for name, document in documents.items():
        (tmp_path / f"{name}.json").write_text(json.dumps(document))
        (tmp_path / f"{name}16.json").write_text(json.dumps(document, indent=2), "utf-16")
    assert list(synced(tmp_path, "*.json").values()) == [TABLE] * 8
    done = run_copy(tmp_path, "plain.json", "-")
    assert json_lines(done.stdout) == [documents["plain"]] and "add ?items=$.data" in done.said
    assert "warning" not in done.said


def test_a_wrapped_list_of_plain_values_is_a_column(tmp_path):
    words = [*"abcde", '"]', None]
    documents = {
        "long": ({"about": "x", "words": words}, [["words"], *([word] for word in words)]),
        "only": ({"a": {"ids": [1, 2]}}, [["ids"], [1], [2]]),
        "usual": ({"count": 1, "data": [5]}, [["data"], [5]]),
        "tags": ({"name": "x", "tags": [1, 2]}, [["name", "tags"], ["x", "[1, 2]"]]),
        "two": ({"data": [1, 2], "y": [3, 4]}, [["data", "y"], ["[1, 2]", "[3, 4]"]]),
    }
    for name, (document, _) in documents.items():
        (tmp_path / f"{name}.json").write_text(json.dumps(document))
    assert synced(tmp_path, "*.json") == {name: table for name, (_, table) in documents.items()}
    assert json_lines(run_copy(tmp_path, "long.json", "-").stdout) == [documents["long"][0]]


def test_western_csv_is_read_with_a_note(tmp_path):
    texts = ["Müller", "São João", "crème brûlée", "5 €", "£3", "España", "Søren", "it\u2019s “so”", "20 °C"]
    (tmp_path / "t.csv").write_text("n;Größe\r\n" + "".join(f"1;{text}\r\n" for text in texts), "cp1252")
    assert "note: [charset-guessed]" in run(tmp_path, "sync", "t.csv", "x.db").stderr
    assert tables_in(tmp_path / "x.db") == {"t": [["n", "Größe"], *([1, text] for text in texts)]}
    assert "?charset=" in refusal(tmp_path, "t.csv?charset=utf-8", "y.db")
    assert "?charset=" in run_copy(tmp_path, "t.csv", "-", status=1).said


@pytest.mark.parametrize(
    ("charset", "words"),
    [
        ("cp1250", "Dvořák Plzeň Novák Jiří Budějovice Černý Růžička Tomáš Kučera"),
        ("cp1250", "Łódź Kraków Wiśniewski Gdańsk Michał Wrocław Dąbrowski Poznań Żaneta Śląsk"),
        ("cp1250", "Győr Szűcs Kovács Pécs Tóth Gergő Hódmezővásárhely László Erzsébet"),
        ("cp1250", "Győr"),
        ("cp1250", "Málaga Córdoba León Mérida Cádiz Bogotá Panamá Querétaro Północny"),
        ("cp1254", "Açores São Côte Réunion Curaçao Tomé Príncipe Adaları"),
        ("cp1254", "Eskişehir İstanbul Yılmaz Çelik Şahin Muğla Öztürk Ayşe Doğan"),
        ("cp1251", "Москва Иванов Казань Ольга"),
        ("shift_jis", "東京 大阪 さとう すずき 田中 やまだ"),
    ],
    ids=[
        "czech",
        "polish",
        "hungarian",
        "one-hungarian-name",
        "one-polish-name",
        "one-turkish-name",
        "turkish",
        "russian",
        "japanese",
    ],
)
def test_another_charset_is_refused_with_the_option_that_reads_it(tmp_path, charset, words):
    (tmp_path / "t.csv").write_text("n,s\n" + "".join(f"1,{word}\n" for word in words.split()), charset)
    [option] = set(re.findall(r"\?charset=[\w-]+", refusal(tmp_path, "t.csv", "y.db")))
    assert option in run_copy(tmp_path, "t.csv", "-", status=1).said
    assert synced(tmp_path, "t.csv" + option) == {"t": [["n", "s"], *([1, word] for word in words.split())]}


@pytest.mark.parametrize("word", ["Müller", "café", "Zürich"])
def test_a_letter_that_code_pages_share_is_read(tmp_path, word):
    (tmp_path / "t.csv").write_text(f"n,s\n1,{word}\n", "cp1252")
    assert synced(tmp_path, "t.csv") == {"t": [["n", "s"], [1, word]]}


@pytest.mark.parametrize("rows", [0, 300])
def test_mixed_charsets_are_refused(tmp_path, rows):
    western = "n,s\n1,Müller\n1,Köln\n1,Größe\n1,Düsseldorf\n".encode("cp1252")
    (tmp_path / "t.csv").write_bytes(western + (b"1," + b"x" * 999 + b"\n") * rows + "2,café\n".encode())
    assert "?charset=" in refusal(tmp_path, "t.csv", "x.db")


@pytest.mark.parametrize("charset", ["macintosh", "MacRoman"])
def test_mac_roman_can_be_named(tmp_path, charset):
    (tmp_path / "t.csv").write_text("s\nGarcía\n", "mac_roman")
    assert synced(tmp_path, f"t.csv?charset={charset}") == {"t": [["s"], ["García"]]}


def test_a_header_of_years_is_found_below_labels(tmp_path):
    table = ["land,code,1960,1961", "Aruba,ABW,,", "Chad,TCD,5,6"]
    csv_file(tmp_path, "Source,WDI,,", ",,,", "Updated,18/10/2018,,", ",,,", *table, name="padded.csv")
    csv_file(tmp_path, "Source,WDI,", "", "Updated,2018,", "", *(f"{row}," for row in table), name="commas.csv")
    csv_file(tmp_path, "Population,,,", *table, name="title.csv")
    rows = [table[0].split(","), ["Aruba", "ABW", None, None], ["Chad", "TCD", 5, 6]]
    assert synced(tmp_path, "*.csv") == dict.fromkeys(["padded", "commas", "title"], rows)
    csv_file(tmp_path, "name,job,,", "", "Ada,poet,1815,1852", "Alan,runner,1912,1954")
    assert len(synced(tmp_path, "t.csv")["t"]) == 3


def test_a_repeated_name_is_numbered_in_sync(tmp_path):
    assert synced(tmp_path, csv_file(tmp_path, "a,a,,a", "1,2,3,4"))["t"][0] == ["a", "a 2", "column 3", "a 3"]
    assert "column 2" in json_lines(run_copy(tmp_path, "t.csv", "-").stdout)[0]


def test_nan_in_json_is_named(tmp_path):
    for document in ([{"s": "Infinity", "v": float("nan")}], {"data": [{"v": float("nan")}]}):
        (tmp_path / "t.json").write_text(json.dumps(document))
        assert "no number NaN" in refusal(tmp_path, "t.json", "x.db")


def test_a_record_with_a_list_stays_a_row(tmp_path):
    (tmp_path / "order.json").write_text(json.dumps({"id": 7, "items": ITEMS}))
    (tmp_path / "lines.json").write_text(json.dumps({"items": ITEMS}) * 2)
    headers = {name: table[0] for name, table in synced(tmp_path, "*.json").items()}
    assert headers == {"order": ["id", "items"], "lines": ["items"]}


def test_doubtful_or_cut_wrappers_are_refused(tmp_path):
    long = [{"s": "x" * 300_000}]
    for text, options, reason in [
        (json.dumps({"nodes": ITEMS, "links": ITEMS}), "", "?items=$.nodes"),
        (json.dumps({"nodes": long, "links": ITEMS}), "", "?items=$.nodes"),
        (json.dumps({"x": ["x" * 300_000], "y": [1]}), "", "?items=$.x"),
        (json.dumps({"data": long}) * 2, "", "several objects"),
        (json.dumps({"data": ITEMS}), "?items=$.dta", "no array $.dta"),
        *((json.dumps({"data": ITEMS})[:-cut], "", "incomplete") for cut in (1, 2, 3)),
    ]:
        (tmp_path / "t.json").write_text(text)
        assert reason in refusal(tmp_path, f"t.json{options}", "x.db")


@pytest.mark.slow
def test_a_wrapper_may_exceed_the_largest_message(tmp_path):
    (tmp_path / "t.json").write_text(json.dumps({"data": [{"s": "x" * 10_000}] * 7_000}))
    assert sync(tmp_path, "t.json", "x.db")["inserted"] == 7_000


def test_the_properties_of_geojson_are_columns(tmp_path):
    point = '{"type":"Point","coordinates":[1.5,2]}'
    features = [
        {"type": "Feature", "id": 1, "geometry": json.loads(point), "properties": {"type": "inn", "ID": "x"}},
        {"type": "Feature", "id": 2, "geometry": None, "properties": None},
    ]
    (tmp_path / "t.geojson").write_text(json.dumps({"type": "FeatureCollection", "features": features}))
    table = [["id", "type", "properties_ID", "geometry"], [1, "inn", "x", point], [2, None, None, None]]
    assert synced(tmp_path, "t.geojson") == {"t": table}
    assert "add ?items=$.features" in run_copy(tmp_path, "t.geojson", "-").said
    assert len(json_lines(run_copy(tmp_path, "t.geojson?items=$.features", "-").stdout)) == 2


def test_dates_in_any_clear_spelling_get_their_type(tmp_path):
    days = ["%d/%m/%Y", "%-m/%-d/%Y", "%Y/%-m/%-d", "%Y-%-m-%-d", "%d.%m.%Y", "%d-%b-%Y", "%B %-d %Y"]
    times, dice = ["%-m/%-d/%Y %-H:%M", "%m/%d/%Y %I:%M:%S %p"], random.Random(3)
    moments = [datetime.datetime(1950, 1, 1) + datetime.timedelta(minutes=dice.randrange(10**8)) for _ in range(200)]
    lines = [moment.strftime(",".join(days + times)) for moment in moments]
    table = synced(tmp_path, csv_file(tmp_path, ",".join("abcdefghi"), *lines))["t"]
    assert table[1:] == [[str(moment.date())] * 7 + [moment.isoformat()] * 2 for moment in moments]


def test_padded_values_and_zones_without_a_colon_get_their_types(tmp_path):
    lines = [
        "n,day,at,mixed,code",
        " 1,20/12/2018,2015-09-13T10:43:50+0000,2015-09-13T10:43:50+0000, 01",
        "20 ,21/12/2018 ,2015-09-13 09:00:00 -0330,2015-09-13, 02",
    ]
    assert synced(tmp_path, csv_file(tmp_path, *lines))["t"][1:] == [
        [1, "2018-12-20", "2015-09-13T10:43:50+00:00", "2015-09-13T10:43:50+0000", " 01"],
        [20, "2018-12-21", "2015-09-13T09:00:00-03:30", "2015-09-13", " 02"],
    ]


def test_the_last_row_can_decide_a_column(tmp_path):
    first = ["03/04/2022"] * 4 + ["True", "True", "2020.1.3", ""]
    last = ["24/03/2022", "03/24/2022", "04/03/2022", "soon", "FALSE", "maybe", "2021.2.4", "2020/2/4"]
    csv_file(tmp_path, "dmy,mdy,open,word,flag,answer,version,late", *[",".join(first)] * 4200, ",".join(last))
    said = run(tmp_path, "sync", "t.csv", "x.db").stderr
    assert tables_in(tmp_path / "x.db")["t"][1:] == [
        *[["2022-04-03", "2022-03-04", "03/04/2022", "03/04/2022", 1, "True", "2020.1.3", None]] * 4200,
        ["2022-03-24", "2022-03-24", "04/03/2022", "soon", 0, "maybe", "2021.2.4", "2020-02-04"],
    ]
    assert "dmy date" in said and "flag boolean" in said and "?dates=dmy or ?dates=mdy" in said


def test_numbers_may_lack_their_first_zero(tmp_path):
    table = synced(tmp_path, csv_file(tmp_path, "rate,code", "1.5,007", ".097,.5", "-.5,1"))["t"]
    assert table[1:] == [[1.5, "007"], [0.097, ".5"], [-0.5, "1"]]


def test_numbers_may_have_gaps_and_thousands_separators(tmp_path):
    typed = {
        "r": (["NA", "9", "100"], [None, 9, 100]),
        "typed": (["1", "N/A", "2"], [1, None, 2]),
        "sql": (["1.5e-05", "NULL", "2"], [1.5e-05, None, 2]),
        "millions": (["1,234,567", "#N/A", "2,300"], [1234567, None, 2300]),
        "cents": (["1,234.50", "7", "-2,300"], [1234.5, 7, -2300]),
    }
    texts = {
        "country": ["NA", "DE", "1"],
        "word": ["1", "none", "2"],
        "only": ["NA", "NA", "NA"],
        "two": ["NA", "NULL", "1"],
        "zip": ["NA", "01234", "1"],
        "comma": ["2,300", "NA", "1.250"],
        "ids": ["101,102,103", "104", "105,106"],
    }
    columns = {name: cells for name, (cells, _) in typed.items()} | texts
    lines = [",".join(f'"{cell}"' for cell in row) for row in zip(*columns.values(), strict=True)]
    names, *rows = synced(tmp_path, csv_file(tmp_path, ",".join(columns), *lines))["t"]
    found = dict(zip(names, map(list, zip(*rows, strict=True)), strict=True))
    assert found == {name: values for name, (_, values) in typed.items()} | texts
    assert synced(tmp_path, "t.csv", "--cast=r=text")["t"][1][0] == "NA"
    assert synced(tmp_path, "t.csv?detect=no")["t"][1:] == list(map(list, zip(*columns.values(), strict=True)))
    assert synced(tmp_path, csv_file(tmp_path, "v", *"1" * 5000, "NA"))["t"][-2:] == [[1], [None]]
    (tmp_path / "t.xlsx").write_bytes(workbook({"S": [["v"], [1], ["NA"]]}))
    assert synced(tmp_path, "t.xlsx") == {"t": [["v"], [1], [None]]}


def test_columns_with_one_cause_share_a_note(tmp_path):
    names = [f"c{n}" for n in range(30)]
    csv_file(tmp_path, ",".join(names), *(",".join(row * 10) for row in (["1", "2", "5%"], ["NA", "?", "$5.00"])))
    said = run(tmp_path, "sync", "t.csv", "x.db").stderr
    assert (said.count("[values-respelled]"), said.count("[column-is-text]"), said.count("and 4 more")) == (1, 2, 3)
    assert "?null=" in said and "--restart" not in said
    step = said[said.index("set $.price") : said.index("''))") + 4].replace("price", "c2")
    assert [row[2] for row in synced(tmp_path, "t.csv", f"--step={step}")["t"][1:]] == [5, 5]


def test_spellings_stay_where_text_is_meant(tmp_path):
    table = [["day", "ok"], ["24/03/2022", "True"], ["01/04/2022", "True"]]
    csv_file(tmp_path, *map(",".join, table))
    assert synced(tmp_path, "t.csv?types=day:text", "--cast=ok=text") == {"t": table}
    sync(tmp_path, "t.csv", "out.csv")
    assert (tmp_path / "out.csv").read_text() == (tmp_path / "t.csv").read_text()
    said = run_copy(tmp_path, "t.csv", "c.db", "--create").said
    assert tables_in(tmp_path / "c.db") == {"t": table} and "?types=ok:boolean" in said and "?dates=" in said
    assert synced(tmp_path, "t.csv", "--where=$.day > '2022-03-31' and $.ok = 'True'")["t"][1:] == [["2022-04-01", 1]]
    [inspected] = json.loads(run(tmp_path, "inspect", "t.csv", "--json").stdout)["tables"]
    assert [column["type"] for column in inspected["columns"]] == ["date", "boolean"]


def test_parquet_goes_to_standard_output(tmp_path):
    (tmp_path / "t.csv").write_text(CSV)
    for source in ("t.csv", "file:-?format=csv"):
        data = run_copy(tmp_path, source, "file:-?format=parquet", stdin=CSV.encode()).stdout
        assert load_pyarrow().parquet.read_table(io.BytesIO(data)).to_pylist() == ITEMS


@pytest.mark.parametrize("name", ["t.arrow", "t.pkl", "t.unknown", "t.csv"])
def test_other_binary_formats_are_not_cut_into_lines(tmp_path, name):
    start = b"ARROW1\0\0" if name in ("t.arrow", "t.csv") else b"\x80\4\x95"
    (tmp_path / name).write_bytes(start + bytes(range(256)))
    done = run_copy(tmp_path, name, "-", status=1)
    assert done.stdout == b"" and "binary format" in done.said
    assert run_copy(tmp_path, f"{name}?format=lines", "-").stdout
