# SPDX-License-Identifier: Apache-2.0
"""CSV, JSON and compressed files, read and written by `copy`."""

import csv
import gzip
import io
import json
import random
import shutil
import subprocess

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from waiting import eventually

needs_zstd = pytest.mark.skipif(not shutil.which("zstd"), reason="zstd is not installed")


def rows_of(folder, name, content, options=""):
    (folder / name).write_bytes(content if isinstance(content, bytes) else content.encode())
    return json_lines(run_copy(folder, name + options, "-").stdout)


def zstd(data, *flags):
    return subprocess.run(["zstd", "-c", *flags], input=data, capture_output=True, check=True).stdout


@pytest.mark.parametrize(
    ("name", "content", "options", "rows"),
    [
        (
            "a.csv",
            'id,name\n1,Monitor 24"\n2,Cable\n3,Monitor 27"\n',
            "",
            [("1", 'Monitor 24"'), ("2", "Cable"), ("3", 'Monitor 27"')],
        ),
        ("a.csv", "id|name\n1|a,b\n", "", [("1", "a,b")]),
        ("a.CSV", "Customers\nid,name\n1,a\n2,b\n", "", [("1", "a"), ("2", "b")]),
        ("a.csv", "Report, December\n\nid;name\n1;a\n2;b\n", "", [("1", "a"), ("2", "b")]),
        ("a.csv", 'one\n"two\nid,name\n1,a\n', "?skip=2", [("1", "a")]),
        ("a.csv", "1:a\n", "?delimiter=:&header=no&columns=id,name", [("1", "a")]),
        ("a.csv", "Nr.,Name\n1,a", "?columns=id,name", [("1", "a")]),
        ("a.csv", 'id,name\r1,"a\nb"\r2,c\r', "", [("1", "a\nb"), ("2", "c")]),
        ("a.tsv", 'id\tname\n1\t"Heroes" live\n2\t"a\tb"\n', "", [("1", '"Heroes" live'), ("2", "a\tb")]),
        ("a.tsv", 'id\tname\n1\t"Heroes"\n', "?quotes=no", [("1", '"Heroes"')]),
        ("a.txt", "id,name\n1,a\n", "?format=csv", [("1", "a")]),
        ("50%20 a?b.csv", "id,name\n1,a\n", "", [("1", "a")]),
    ],
)
def test_reads_tables(tmp_path, name, content, options, rows):
    assert rows_of(tmp_path, name, content, options) == [{"id": number, "name": text} for number, text in rows]


def test_quotes_decide_the_delimiter(tmp_path):
    assert rows_of(tmp_path, "a.csv", '"Name, first";Amount\nAnna;1,50\n') == [
        {"Name, first": "Anna", "Amount": "1,50"}
    ]


@pytest.mark.parametrize(
    ("content", "advice", "row"),
    [
        ("Name, first;Amount\nAnna;1,50\n", "?delimiter=;", {"Name, first": "Anna", "Amount": "1,50"}),
        ("People\nfirst,last\nA,B\n", "?skip=1", {"first": "A", "last": "B"}),
    ],
)
def test_an_ambiguous_table_is_refused_with_advice_that_works(tmp_path, content, advice, row):
    (tmp_path / "a.csv").write_text(content)
    done = run_copy(tmp_path, "a.csv", "-", status=1)
    assert (done.stdout, "ambiguous" in done.said, advice in done.said) == (b"", True, True)
    assert json_lines(run_copy(tmp_path, "a.csv" + advice, "-").stdout) == [row]


@pytest.mark.parametrize(
    ("delimiter", "end", "encoding"),
    [(",", "\r\n", "utf-8"), (";", "\n", "utf-8-sig"), ("\t", "\r\n", "utf-16"), ("|", "\n", "utf-8")],
)
def test_agrees_with_the_csv_module_of_python(tmp_path, delimiter, end, encoding):
    generator, pieces = (
        random.Random(delimiter),
        ["a", " ", '"', ",", ";", "\t", "|", "\n", "\r\n", "ä", "上", "\\", "=", "x" * 200],
    )
    rows = [
        {"n": str(n)} | {name: "".join(generator.choices(pieces, k=generator.randrange(5))) for name in "abc"}
        for n in range(4000)
    ]
    text = io.StringIO()
    writer = csv.DictWriter(
        text,
        list(rows[0]),
        delimiter=delimiter,
        lineterminator=end,
        quoting=csv.QUOTE_ALL if delimiter == "|" else csv.QUOTE_MINIMAL,
    )
    writer.writeheader()
    writer.writerows(rows)
    assert rows_of(tmp_path, "a.csv", text.getvalue().encode(encoding)) == rows
    run_copy(tmp_path, "a.csv", "b.csv?escape_formulas=no")
    with (tmp_path / "b.csv").open(newline="") as written:
        assert list(csv.DictReader(written)) == rows


@pytest.mark.parametrize(
    ("row", "reason"),
    [
        (b"2,b,c", "3 cells instead of 2"),
        (b"2", "1 cell instead of 2"),
        (b'2,"b', "a quote is not closed"),
        (b"2,\xff", "not valid UTF-8"),
    ],
)
def test_a_malformed_row_is_reported_and_later_rows_continue(tmp_path, row, reason):
    (tmp_path / "a.csv").write_bytes(b'id,name\n1,"two\nlines"\n' + row + b'\n3,c\n4,"d"\n')
    done = run_copy(tmp_path, "a.csv", "-", "--rejects", "rejects.jsonl", status=1)
    assert [each["id"] for each in json_lines(done.stdout)] == ["1", "3", "4"]
    [reject] = json_lines((tmp_path / "rejects.jsonl").read_bytes())
    assert reject["reason"].startswith("a.csv:4: ")
    assert reason in reject["reason"]
    assert reject["reason"] in done.said
    assert run_copy(tmp_path, "a.csv", "-", "--retry-failed", status=1).stdout == b""


@pytest.mark.parametrize(
    ("source", "text", "wanted"),
    [("-", b"a\rb\rc", b"a\nb\nc\n"), ("file:-?format=csv", b"a,b\r1,2\r", b'{"a":"1","b":"2"}\n')],
)
def test_reads_cr_line_ends_from_stdin(tmp_path, source, text, wanted):
    assert run_copy(tmp_path, source, "-", stdin=text).stdout == wanted


@pytest.mark.parametrize("extension", ["gz", pytest.param("zst", marks=needs_zstd)])
def test_compresses_both_ways(tmp_path, extension):
    pack, unpack = (gzip.compress, gzip.decompress) if extension == "gz" else (zstd, lambda data: zstd(data, "-d"))
    first, second = (
        b"".join(b"%d,text\r\n" % number for number in part) for part in (range(40_000), range(40_000, 40_010))
    )
    source, out = tmp_path / f"a.csv.{extension}", tmp_path / f"b.csv.{extension}"
    source.write_bytes(pack(b"n,t\r\n" + first))
    run_copy(tmp_path, source, out)
    source.write_bytes(source.read_bytes() + pack(second))
    assert "resuming at line 40002" in run_copy(tmp_path, source, out).said
    assert unpack(out.read_bytes()) == b"n,t\r\n" + first + second
    assert run_copy(tmp_path, "-", "-", stdin=pack(b"a\nb\n")).stdout == b"a\nb\n"


def test_a_truncated_archive_delivers_no_partial_line_and_resumes(tmp_path):
    text = b"".join(b"line %d\n" % number for number in range(20_000))
    packed = gzip.compress(text)
    (tmp_path / "a.gz").write_bytes(packed[: len(packed) // 2])
    assert "ends too early" in run_copy(tmp_path, "a.gz", "out", status=1).said
    (tmp_path / "a.gz").write_bytes(packed)
    run_copy(tmp_path, "a.gz", "out")
    assert (tmp_path / "out").read_bytes() == text


def test_a_line_beyond_the_limit_is_refused(tmp_path):
    chunk = gzip.compress(b"x" * (1 << 20))
    (tmp_path / "a.gz").write_bytes(gzip.compress(b"1\n") + chunk * 70 + gzip.compress(b"\n3\n") + chunk * 10_000)
    done = run_copy(tmp_path, "a.gz", "-", status=1)
    assert done.stdout == b"1\n3\n"
    assert "a.gz:2: the line has more than 64 MiB" in done.said
    assert "a.gz:4: the line has more than 64 MiB" in done.said


@pytest.mark.parametrize("indent", [None, 2])
@pytest.mark.parametrize("encoding", ["utf-8", "utf-16"])
def test_reads_json_arrays_and_sequences(tmp_path, indent, encoding):
    values = [{"n": number, "text": ['a "]" ä\\', {}]} for number in range(5000)]
    assert rows_of(tmp_path, "a.json", json.dumps(values, indent=indent).encode(encoding)) == values
    assert (
        rows_of(tmp_path, "b.json", "\n".join(json.dumps(value, indent=indent) for value in values).encode(encoding))
        == values
    )


def test_an_array_resumes_and_reports_a_missing_end(tmp_path):
    (tmp_path / "a.json").write_text('[\n{"n": 1},\n{"n": oops},\n{"n": 3}')
    done = run_copy(tmp_path, "a.json", "-", "--discard-failed", status=1)
    assert json_lines(done.stdout) == [{"n": 1}, {"n": 3}]
    assert "a.json:3: the value is not valid JSON" in done.said
    assert "the JSON array is not closed" in done.said
    (tmp_path / "a.json").write_text('[\n{"n": 1},\n{"n": oops},\n{"n": 3},\n[4]]')
    assert json_lines(run_copy(tmp_path, "a.json", "-").stdout) == [[4]]


@pytest.mark.parametrize("name", ["out.json", "out.json.gz"])
def test_a_json_file_is_an_array_after_every_run(tmp_path, name):
    read = (
        (lambda: json.loads(gzip.decompress((tmp_path / name).read_bytes())))
        if name.endswith("gz")
        else lambda: json.loads((tmp_path / name).read_bytes())
    )
    for count in (1, 20_000, 20_001):
        (tmp_path / "in").write_text("".join(f"{number}\n" for number in range(count)))
        run_copy(tmp_path, "in", name)
        assert read() == list(range(count))


def test_an_array_is_closed_after_an_interruption_and_on_stdout(tmp_path):
    (tmp_path / "in").write_text("1\n")
    run_copy(tmp_path, "in", "out.json")
    with (tmp_path / "out.json").open("r+") as out:
        out.truncate(len("[\n1"))
    (tmp_path / "in").write_text("1\n2\n")
    run_copy(tmp_path, "in", "out.json")
    assert json.loads((tmp_path / "out.json").read_text()) == [1, 2]
    assert json.loads(run_copy(tmp_path, "in", "file:-?format=json").stdout) == [1, 2]


def test_indented_json_becomes_one_line(tmp_path):
    message = json.dumps({"$message": {"text": '{\n  "a": "x y",\n  "b": 1.50\n}\n'}}).encode()
    run_copy(tmp_path, "-", "file:out.jsonl", stdin=message)
    assert (tmp_path / "out.jsonl").read_text() == '{"a":"x y","b":1.50}\n'


def test_formulas_stay_text(tmp_path):
    formulas, plain = (
        ["=1+1", "@SUM(A1)", "+cmd|x", "-2+3", "\t=1"],
        ["-5", "+1.5e3", "+49 (30) 123-456", "-", "a=b", -7],
    )
    (tmp_path / "in").write_text("".join(json.dumps({"=name": cell}) + "\n" for cell in formulas + plain))
    assert "6 cells escaped" in run_copy(tmp_path, "in", "a.csv?bom=yes").said
    with (tmp_path / "a.csv").open(newline="") as table:
        assert [cell for [cell] in csv.reader(table)] == [
            "\ufeff'=name",
            *("'" + cell for cell in formulas),
            *map(str, plain),
        ]
    assert "escaped" not in run_copy(tmp_path, "in", "b.csv?escape_formulas=no").said
    assert (tmp_path / "b.csv").read_text().startswith("=name\n=1+1\n")


def test_typed_cells_and_the_refusal_without_them(tmp_path):
    (tmp_path / "a.csv").write_text("total;paid;day;tags\n9,50;yes;03.04.2026;[]\n1.200,00;false;;[1, 2]\nn/a;no;;\n")
    when = ("--when", "payload ->> '$.total' > 100")
    refused = run_copy(tmp_path, "a.csv", "-", "--peek", *when, status=1)
    assert (refused.stdout, "not a number (write $.total)" in refused.said) == (b"", True), refused.said
    source = "a.csv?types=total:number,paid:boolean,day:date,tags:json&decimal=,&dates=dmy"
    done = run_copy(tmp_path, source + "&null=n/a", "-", "--peek", *when)
    assert (done.stdout, "not a number" in done.said) == (
        b'{"total":1200.00,"paid":false,"day":null,"tags":[1,2]}\n',
        False,
    )
    done = run_copy(tmp_path, source, "-", status=1)
    assert json_lines(done.stdout)[0] == {"total": 9.5, "paid": True, "day": "2026-04-03", "tags": []}
    assert 'a.csv:4: column "total": "n/a" is not a number (to load it as NULL, add ?null=n/a)' in done.said


@pytest.mark.parametrize(
    ("shape", "wanted"),
    [("payload", b'{"a": 1.0}'), ("iif(1, payload, 2)", b'{"a": 1.0}'), ("json_quote(payload)", rb'"{\"a\": 1.0}"')],
)
def test_the_shape_payload_is_the_payload(tmp_path, shape, wanted):
    assert run_copy(tmp_path, "-", "-", "--shape", shape, stdin=b'{"a": 1.0}\n').stdout == wanted + b"\n"


@pytest.mark.parametrize(
    ("name", "text", "advice"), [("a.csv", "a,b\n1,2\n", "format=csv"), ("a", "[\n1\n]\n", "format=json")]
)
def test_an_address_without_a_format_reads_lines_and_warns(tmp_path, name, text, advice):
    (tmp_path / name).write_text(text)
    done = run_copy(tmp_path, f"file:{name}", "-")
    assert (done.stdout.decode(), advice in done.said) == (text, True)
    assert "warning" not in run_copy(tmp_path, f"file:{name}?format=lines", "-", "--peek").said


@pytest.mark.long
def test_an_unclosed_quote_does_not_block_a_followed_file(tmp_path):
    (tmp_path / "a.csv").write_text('id,name\n1,"a\n2,b\n')
    with copying(tmp_path, "a.csv?follow=yes", "out") as copy:
        eventually(
            lambda: (
                (tmp_path / "out").exists()
                and json_lines((tmp_path / "out").read_bytes()) == [{"id": "2", "name": "b"}]
            ),
            "the next row",
        )
        eventually(lambda: "a.csv:2: a quote is not closed" in copy.said(), "the warning")


def test_a_padded_preamble_is_not_the_header(tmp_path):
    (tmp_path / "a.csv").write_text("Account;DE12;\nOwner;Ann;\n;;\nDate;Text;Amount\n01.02.2026;x;1,5\n")
    done = run_copy(tmp_path, "a.csv", "-")
    assert (
        json_lines(done.stdout) == [{"Date": "01.02.2026", "Text": "x", "Amount": "1,5"}]
        and "the header is in line 4" in done.said
    )


def test_a_comment_as_the_header_draws_a_warning(tmp_path):
    (tmp_path / "a.csv").write_text("# exported, by tool\nid,n\n1,a\n")
    assert "add ?skip=1" in run_copy(tmp_path, "a.csv", "-", "--peek").said
    assert json_lines(run_copy(tmp_path, "a.csv?delimiter=,?skip=1", "-").stdout) == [{"id": "1", "n": "a"}]


def test_the_header_of_a_concatenated_export_is_not_data(tmp_path):
    (tmp_path / "a.csv").write_text("\ufeffid,n\n1,a\n\ufeffid,n\n2,b\n")
    done = run_copy(tmp_path, "a.csv", "-", status=1)
    assert [row["id"] for row in json_lines(done.stdout)] == [
        "1",
        "2",
    ] and "a.csv:3: the row repeats the header" in done.said


@pytest.mark.parametrize("name", ["a.ods", "a.csv.bz2", "a.tar.gz"])
def test_spreadsheets_and_archives_are_refused(tmp_path, name):
    (tmp_path / "in").write_text("1\n")
    assert "are not supported" in run_copy(tmp_path, "in", name, status=1).said and not (tmp_path / name).exists()
    (tmp_path / name).write_bytes(b"PK\x03\x04\n")
    done = run_copy(tmp_path, name, "-", status=1)
    assert "are not supported" in done.said and done.stdout == b""


def test_a_rotated_table_keeps_its_format(tmp_path):
    (tmp_path / "a.csv.2026-12-21.1").write_text("id,n\n1,a\n")
    assert json_lines(run_copy(tmp_path, "a.csv*", "-").stdout) == [{"id": "1", "n": "a"}]


def test_utf8_is_not_appended_to_a_table_in_another_encoding(tmp_path):
    (tmp_path / "in").write_text('{"name":"ö"}\n')
    (tmp_path / "out.csv").write_bytes(b"name\nM\xfcller\n")
    with copying(tmp_path, "in", "out.csv") as copy:
        eventually(lambda: "is not UTF-8" in copy.said(), "it refuses the file")
    assert (tmp_path / "out.csv").read_bytes() == b"name\nM\xfcller\n"


@pytest.mark.parametrize("charset", ["utf-16le", "UTF-16BE", "utf-8"])
def test_a_unicode_charset_may_be_named(tmp_path, charset):
    assert rows_of(tmp_path, "a.csv", "名前,id\n花子,1\n".encode(charset), f"?charset={charset}") == [
        {"名前": "花子", "id": "1"}
    ]


@pytest.mark.parametrize(
    ("content", "option", "cells"),
    [
        ("1,5;2,5\n", "delimiter=;", ["1,5", "2,5"]),
        ("Lee, Ann\t2,5\n", "delimiter=tab", ["Lee, Ann", "2,5"]),
        (r'1,"say \"hi\" \\ \d"' + "\n", "escape=backslash", ["1", r'say "hi" \ \d']),
        (r'1,"24\""' + "\n", "escape=backslash", ["1", '24"']),
        (r'"C:\","C:\" drive' + "\n", "escape=none", ["C:\\", r'"C:\" drive']),
    ],
)
def test_an_ambiguous_row_names_its_option(tmp_path, content, option, cells):
    (tmp_path / "a.csv").write_text(content)
    done = run_copy(tmp_path, "a.csv?header=no", "-", status=1)
    assert done.stdout == b"" and f"?{option}" in done.said
    assert [list(row.values()) for row in rows_of(tmp_path, "b.csv", content, f"?header=no&{option}")] == [cells]


def test_cr_cr_lf_is_one_line_end(tmp_path):
    assert rows_of(tmp_path, "a.csv", 'sep=;\r\r\nid;n\r\r\n1;a\r\r\n2;"b\r"\r\r\n') == [
        {"id": "1", "n": "a"},
        {"id": "2", "n": "b\r"},
    ]


@pytest.mark.parametrize("header", ["n,id,x,y", '\ufeff"N","ID","x","y"', "n,id,x,z"])
def test_reading_stops_at_a_reordered_header(tmp_path, header):
    (tmp_path / "a.csv").write_text(f"id,n,x,y\n1,a,y,x\n{header}\nb,2,0,0\n")
    for wanted in (["1"], []):
        done = run_copy(tmp_path, "a.csv", "-", status=1)
        assert [row["id"] for row in json_lines(done.stdout)] == wanted and "a.csv:3: the row is a header" in done.said


def test_a_single_column_is_read_back(tmp_path):
    rows = [{"v": text} for text in ("a;b;c", "d;e;f", "g;h;i", "j|k\tl")]
    run_copy(tmp_path, "-", "a.csv", stdin="".join(json.dumps(row) + "\n" for row in rows).encode())
    assert json_lines(run_copy(tmp_path, "a.csv", "-").stdout) == rows
    (tmp_path / "unquoted.csv").write_text("v\na;b;c\nd;e;f\n")
    assert "only one column, add ?delimiter=," in run_copy(tmp_path, "unquoted.csv", "-", "--peek").said
    assert json_lines(run_copy(tmp_path, "unquoted.csv?delimiter=,", "-").stdout) == rows[:2]
