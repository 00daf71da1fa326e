# SPDX-License-Identifier: Apache-2.0
"""A row that an integer cursor reads has exactly the text of the server's row_to_json(), on which its id depends."""

import math
import random
import struct

import pytest
from change_support import Database, logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run

VALUES = {
    "boolean": ["true", "false"],
    "smallint": ["-32768", "0"],
    "bigint": ["-9223372036854775808", "9223372036854775807"],
    "positive": ["1"],
    "numeric": ["0", "0.000", "-0.00001", "1e30", "123456789.123456789", "NaN", "Infinity", "-Infinity"],
    "numeric(12,2)": ["19.9", "-10000"],
    "double precision": ["0.1", "1e300", "-0", "NaN", "-Infinity"],
    "real": ["0.1", "1e-45", "0", "Infinity"],
    "text": ["", 'a"b\\c/', "\b\f\n\r\t\x01\x1f\x7f", "Zürich 北 😀", "null"],
    "char(4)": ["a"],
    "varchar(9)": [" a "],
    "date": ["2026-02-28", "0001-01-01", "0044-03-15 BC", "12026-01-01", "infinity", "-infinity"],
    "timestamp": ["2026-01-01 00:00", "1969-12-31 23:59:59.00012", "0044-03-15 12:00 BC", "infinity", "-infinity"],
    "timestamptz": ["2026-07-01 12:00:00.5+02", "0044-03-15 12:00Z BC", "12026-01-01Z", "infinity"],
    "uuid": ["0E8400AB-e29b-41d4-a716-446655440000"],
    "bytea": ["\\x00ff", ""],
    "json": ['{"a": 1,  "a": 2}', "null"],
    "jsonb": ['{"b": [1.0], "a": null}', '"text"', "null"],
    "integer[]": ["{{1,2},{3,NULL}}", "{}"],
    "interval": ["1 day 02:00"],
}


def expect_text_of_server(database, folder):
    run(folder, "copy", database.url("/t"), "out.jsonl", "--drain")
    wanted = [text for (text,) in database.sql("SELECT row_to_json(t.*)::text FROM t ORDER BY id")]
    assert (folder / "out.jsonl").read_text().split("\n")[:-1] == wanted


@pytest.mark.parametrize("zone", ["Asia/Kolkata", "UTC"])
def test_rows_have_the_text_of_the_server(logical_server, tmp_path, zone):  # noqa: F811
    database = Database(logical_server)
    names = ["number", "t", '"a ""b"" é"', *(f"column_{number}" for number in range(len(VALUES) - 3))]
    columns = ", ".join(f"{name} {declared}" for name, declared in zip(names, VALUES, strict=True))
    database.sql(f"ALTER DATABASE {database.name} SET TimeZone = '{zone}'")
    database.sql(f"CREATE DOMAIN positive AS int; CREATE TABLE t (id serial PRIMARY KEY, {columns})")
    for number in range(max(map(len, VALUES.values())) + 1):
        row = [values[number] if number < len(values) else None for values in VALUES.values()]
        database.sql(f"INSERT INTO t VALUES (DEFAULT, {', '.join(['%s'] * len(row))})", *row)
    database.sql(
        "INSERT INTO t (id, column_1) SELECT n, round((n * 7919 % 20011 - 9000) * 10.0 ^ (n % 19 - 9), n % 13) FROM generate_series(11, 400) n"
    )
    expect_text_of_server(database, tmp_path)


@pytest.mark.parametrize(
    ("declared", "code", "max_bits", "max_digits"), [("real", "f", 127, 38), ("float8", "d", 1023, 308)]
)
def test_floats_have_the_digits_of_the_server(logical_server, tmp_path, declared, code, max_bits, max_digits):  # noqa: F811
    """The server avoids a text that is exactly between two values, which short texts of large numbers can be."""
    source, size = random.Random(1), struct.calcsize(code)
    values = [struct.unpack(code, source.randbytes(size))[0] for _ in range(10_000)]
    values += [2.0**bits for bits in range(-max_bits, max_bits + 1)]
    values += [float(f"{head}e{digits}") for digits in range(-max_digits, max_digits) for head in (1, 0.99999999)]
    values += [
        float(f"{source.randrange(10 ** source.randint(1, 2 * size))}e{source.randint(-9, 22)}") for _ in range(30_000)
    ]
    database = Database(logical_server)
    database.sql(f"CREATE TABLE t (id serial PRIMARY KEY, v {declared})")
    database.sql(
        f"INSERT INTO t (v) SELECT unnest(%s::text[])::{declared}",
        [repr(value) for value in values if math.isfinite(value)],
    )
    expect_text_of_server(database, tmp_path)
