# SPDX-License-Identifier: Apache-2.0
"""Avro files, as Apache's library writes and reads them."""

import datetime
import json
import struct
import zlib
from decimal import Decimal

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from avro_cases import Cases, encode, exact_lines, json_form, logical, read_file, record, write_file
from copying import run_copy
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from test_postgres import server  # noqa: F401

pytestmark = pytest.mark.filterwarnings("ignore::avro.errors.IgnoredLogicalType")
MARKER = b"0123456789abcdef"


def raw_file(schema, *blocks, codec=b"null"):
    """Each block is a count and its bytes."""
    header = encode(
        {"type": "map", "values": "bytes"}, {"avro.schema": json.dumps(schema).encode(), "avro.codec": codec}
    )
    return (
        b"Obj\1"
        + header
        + MARKER
        + b"".join(encode("long", count) + encode("bytes", data) + MARKER for count, data in blocks)
    )


def types_of(schema):
    """The branches of each field besides null."""
    return {
        field["name"]: [
            each if isinstance(each, str) else each.get("logicalType", each["type"]) for each in field["type"][1:]
        ]
        for field in schema["fields"]
    }


@pytest.mark.parametrize(
    "codec, option", [("null", "none"), ("deflate", "deflate"), ("snappy", "snappy"), ("zstandard", "zstd")]
)
@pytest.mark.extended_if(codec=["null"])
def test_generated_records_keep_their_values_and_schema(tmp_path, codec, option):
    cases = Cases(codec)
    schema = cases.wide_record()
    data = [cases.datum(schema) for _ in range(40)]
    write_file(tmp_path / "in.avro", schema, data, codec)
    assert exact_lines(run_copy(tmp_path, "in.avro", "-", f"out.avro?codec={option}").stdout) == json_form(data)
    assert read_file(tmp_path / "out.avro") == (read_file(tmp_path / "in.avro")[0], data)
    assert b"avro.codec" + encode("string", codec) in (tmp_path / "out.avro").read_bytes()


def test_types_that_the_library_lacks_and_extreme_values(tmp_path):
    cases = [
        (logical("long", "timestamp-nanos"), encode("long", -(2**63)), '"1677-09-21T00:12:43.145224192Z"'),
        (logical("long", "local-timestamp-millis"), encode("long", -1), '"1969-12-31T23:59:59.999"'),
        (logical("long", "timestamp-millis"), encode("long", 2**63 - 1), str(2**63 - 1)),
        (logical("int", "date"), encode("int", -719163), '"0001-12-31 BC"'),
        (logical("fixed", "uuid", name="U", size=16), bytes(range(16)), '"00010203-0405-0607-0809-0a0b0c0d0e0f"'),
        (
            logical("fixed", "duration", name="D", size=12),
            struct.pack("<III", 1, 2, 2**32 - 1),
            '{"months":1,"days":2,"milliseconds":4294967295}',
        ),
        (logical("bytes", "big-decimal"), encode("bytes", b"\x04\x07\xc6\x04"), "19.90"),
        (logical("bytes", "decimal", precision=2, scale=3), b"\x02\x01", r'"\\x01"'),
        (logical("long", "unknown"), b"\x02", "1"),
        ("float", struct.pack("<f", 0.1), "0.1"),
        ("double", struct.pack("<d", float("nan")), '"NaN"'),
        ("float", struct.pack("<f", float("-inf")), '"-Infinity"'),
        (["double", "long"], b"\x02\x0a", "5"),
        (["long", "double"], b"\x02" + struct.pack("<d", 5), "5.0"),
        (record("List", next=["null", "List"]), b"\x02\x00", '{"next":{"next":null}}'),
    ]
    schema, data = record(**{f"f{n}": case[0] for n, case in enumerate(cases)}), b"".join(case[1] for case in cases)
    (tmp_path / "in.avro").write_bytes(raw_file(schema, (0, b""), (1, data)))
    line = run_copy(tmp_path, "in.avro", "-", "out.avro?codec=none").stdout.decode()
    assert line == "{" + ",".join(f'"f{n}":{case[2]}' for n, case in enumerate(cases)) + "}\n"
    assert (tmp_path / "out.avro").read_bytes()[:-16].endswith(data)


def test_a_derived_schema_holds_every_json_value(tmp_path):
    template = '{"id":%s,"total":%s,"mixed":%s,"a b":"\\ud83d\\ude00\\n","a_b":[[1],[]],"o":{"x":[{"y":%s}]},"huge":%s,"wide":%s,"pad":"%s"}\n'
    text = template % (1, 5, 1, "null", 1, "{}", "x" * 3000) * 200
    text += template % (
        9007199254740993,
        "19.90",
        '"n/a"',
        "true",
        "1e9999",
        json.dumps({f"k{n}": n for n in range(300)}),
        "",
    )
    (tmp_path / "in.jsonl").write_text(text)
    run_copy(tmp_path, "in.jsonl", "out.avro")
    schema, data = read_file(tmp_path / "out.avro")
    assert [types_of(schema)[name] for name in ("id", "total", "mixed", "huge", "wide")] == [
        ["long"],
        ["decimal"],
        ["long", "string"],
        ["string"],
        ["string"],
    ]
    assert [data[-1][name] for name in ("id", "total", "a_b_4", "o")] == [
        9007199254740993,
        Decimal("19.90"),
        "😀\n",
        {"x": [{"y": True}]},
    ]
    assert exact_lines(run_copy(tmp_path, "out.avro", "-").stdout) == exact_lines(text)


def test_derived_schemas_keep_their_stored_format(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"a b":[{"c":1e9999}]}\n')
    run_copy(tmp_path, "in.jsonl", "out.avro")
    inner = record("Record", c=(["null", {"type": "string", "flexiconnect.json": True}], {"default": None})) | {
        "namespace": "flexiconnect.f1.item"
    }
    outer = record(
        "Record",
        a_b=(["null", {"type": "array", "items": ["null", inner]}], {"default": None, "flexiconnect.name": "a b"}),
    )
    assert read_file(tmp_path / "out.avro")[0] == outer | {"namespace": "flexiconnect"}


def test_cells_get_their_types(tmp_path):
    (tmp_path / "in.csv").write_text("n;zip;total;day;ok\n1;12345;1,50;03.04.2026;true\n;01234;2;;false\n")
    run_copy(tmp_path, "in.csv?decimal=,&dates=dmy", "out.avro")
    rows = [list(row.values()) for row in read_file(tmp_path / "out.avro")[1]]
    assert rows == [[1, "12345", Decimal("1.50"), datetime.date(2026, 4, 3), True], [None, "01234", 2, None, False]]


@pytest.mark.extended
def test_a_table_keeps_its_types_through_a_file(server, tmp_path):  # noqa: F811
    server.run("""CREATE TABLE typed (id bigint PRIMARY KEY, total numeric, ratio float8, data bytea, day date, clock time, moment timestamptz,
                                      plain timestamp, uid uuid, tags text[], doc json, code text, unused date);
        INSERT INTO typed VALUES (1, 19.90, 'NaN', '\\x0100', '0044-03-15 BC', '01:02:03.5', '2026-04-03 17:30:00.000001+02', '2026-04-03 17:30',
                                  gen_random_uuid(), '{a,NULL}', '{"a":[1.10]}', '2026-04-03');
        INSERT INTO typed VALUES (2)""")
    run_copy(tmp_path, server.source("typed") + "?cursor=none", "out.avro")
    run_copy(tmp_path, "out.avro", server.destination("copied") + "?create=yes")
    for query in (
        "SELECT t::text FROM {} t ORDER BY id",
        "SELECT attname, atttypid FROM pg_attribute WHERE attrelid = '{}'::regclass ORDER BY attnum",
    ):
        assert server.run(query.format("copied")) == server.run(query.format("typed"))


def test_types_pass_through_parquet(tmp_path):
    install_duckdb(BINARY)
    schema = record(
        total=logical("bytes", "decimal", precision=9, scale=2),
        at=logical("long", "timestamp-millis"),
        data="bytes",
        o=record("O", n="long"),
    )
    data = [
        {
            "total": Decimal("19.90"),
            "at": datetime.datetime(2026, 4, 3, tzinfo=datetime.UTC),
            "data": b"\0\1",
            "o": {"n": 1},
        }
    ]
    write_file(tmp_path / "in.avro", schema, data)
    run_copy(tmp_path, "in.avro", "out.parquet")
    table = load_pyarrow().parquet.ParquetFile(tmp_path / "out.parquet").read()
    assert (table.to_pylist(), table.schema.field("total").type.precision) == (data, 9)
    run_copy(tmp_path, "out.parquet", "out.avro")
    assert read_file(tmp_path / "out.avro")[1] == data


def test_generated_records_keep_their_values_in_parquet(tmp_path):
    install_duckdb(BINARY)
    cases = Cases("parquet")
    schema = cases.wide_record()
    data = [cases.datum(schema) for _ in range(20)]
    write_file(tmp_path / "in.avro", schema, data)
    run_copy(tmp_path, "in.avro", "out.parquet")
    assert exact_lines(run_copy(tmp_path, "out.parquet", "-").stdout) == json_form(data)


def test_a_record_that_is_not_text_fails_alone(tmp_path):
    """The array has a block with a negative count, and a second block."""
    (tmp_path / "in.avro").write_bytes(
        raw_file({"type": "array", "items": "string"}, (3, b"\x01\x04\x02a\x02\x02b\0" + b"\x02\x02\xff\0" + b"\0"))
    )
    done = run_copy(tmp_path, "in.avro", "-", status=1)
    assert exact_lines(done.stdout) == [["a", "b"], []]
    assert "not UTF-8" in done.said


def test_a_copy_resumes_within_a_block(tmp_path):
    write_file(tmp_path / "in.avro", "long", range(10), "deflate")
    for flags in (["--limit", "4"], []):
        run_copy(tmp_path, "in.avro", "out.jsonl", *flags)
    assert exact_lines((tmp_path / "out.jsonl").read_text()) == list(range(10))


DAMAGED = {
    "cut": (lambda: raw_file("long", (1, b"\2"))[:-1], "is incomplete"),
    "header": (lambda: raw_file("long")[:20], "header is incomplete"),
    "marker": (lambda: raw_file("long", (1, b"\2"))[:-1] + b"?", "sync marker"),
    "count": (lambda: raw_file("long", (1, b"\2\2")), "more data than its records"),
    "schema": (lambda: raw_file(record(a="Money")), 'undefined type "Money"'),
    "codec": (lambda: raw_file("long", codec=b"xz"), 'codec "xz" is not supported'),
    "checksum": (lambda: raw_file("long", (1, b"\1\0\2" + bytes(4)), codec=b"snappy"), "is damaged"),
    "length": (lambda: raw_file("string", (1, encode("long", 2**60))), "data is damaged"),
    "recursion": (lambda: raw_file(record("Loop", next="Loop"), (1, b"")), "100 levels"),
    "nulls": (
        lambda: raw_file({"type": "array", "items": record(**{"n" * 200: "null"})}, (1, encode("long", 2**60))),
        "16 MiB",
    ),
    "records": (lambda: raw_file("null", (2**60, b"")), "damaged"),
    "bomb": (
        lambda: raw_file("long", (1, zlib.compress(bytes(65 << 20), 1)[2:-4]), codec=b"deflate"),
        "64 MiB when decompressed",
    ),
}


@pytest.mark.parametrize("case", DAMAGED)
@pytest.mark.extended_if(case=["nulls", "bomb"])
def test_a_damaged_file_is_reported(tmp_path, case):
    content, message = DAMAGED[case]
    (tmp_path / "in.avro").write_bytes(content())
    said = run_copy(tmp_path, "in.avro", "-", status=1).said
    assert "in.avro" in said and message in said, said


@pytest.mark.parametrize("is_alike", [True, False])
@pytest.mark.parametrize(
    ("kind", "member", "own", "alike", "distinct"),
    [("enum", "symbols", ["A", "B"], ["C", "A"], ["C"]), ("fixed", "size", 1, 1, 2)],
)
def test_named_branches_with_equal_values_cause_a_warning(tmp_path, is_alike, kind, member, own, alike, distinct):
    schema = record(
        v=[
            {"type": kind, "name": "One", member: own},
            {"type": kind, "name": "Two", member: alike if is_alike else distinct},
        ]
    )
    (tmp_path / "in.avro").write_bytes(raw_file(schema, (2, bytes(4))))
    assert run_copy(tmp_path, "in.avro", "out.jsonl").said.count("One and Two of a union") == is_alike


@pytest.mark.parametrize("field", ["id", "other"])
def test_a_record_is_never_written_as_another_branch_of_its_union(tmp_path, field):
    schema = record(event=[record("Created", id="long"), record("Deleted", **{field: "long"})])
    (tmp_path / "in.avro").write_bytes(raw_file(schema, (2, 2 * (encode("long", 1) + encode("long", 7)))))
    said = run_copy(tmp_path, "in.avro", "out.avro").said
    written, rows = read_file(tmp_path / "out.avro")
    assert rows == [{"event": {field: 7}}] * 2
    assert (said.count("Created and Deleted of a union"), "Created" in str(written)) == (
        (1, False) if field == "id" else (0, True)
    )
