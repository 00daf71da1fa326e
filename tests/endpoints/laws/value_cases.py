# SPDX-License-Identifier: Apache-2.0
"""Edge values of each type, and the columns that hold them in each database."""

import dataclasses
import datetime
import uuid
from decimal import Decimal

from mysql_server import IS_MARIADB
from sql_databases import ENGINES


@dataclasses.dataclass
class Case:
    name: str
    meaning: str  # how the destination is asked about the values
    values: list  # in ascending order
    source: str  # the types in the order of ENGINES, where - is none
    own: str = ""  # likewise, of the user's own column, if it has another type than the source's
    stored: list | None = None  # what the source holds, if that differs from the values
    is_created: bool = True  # whether a created column has this meaning too

    def source_type(self, engine):
        return type_in(self.source, engine)

    def own_type(self, engine):
        return type_in(self.own or self.source, engine)


def type_in(types, engine):
    name = dict(zip(ENGINES, types.split("|"), strict=True))[engine].strip("-")
    is_only_in_mariadb = engine == "mysql" and name == "uuid"
    return "" if is_only_in_mariadb and not IS_MARIADB else name


def times(*texts):
    return [datetime.datetime.fromisoformat(text) for text in texts]


def decimals(*texts):
    return [Decimal(text) for text in texts]


def converted(name, meaning, values, source, own, stored=None):
    return Case(name, meaning, values, source, own, stored, is_created=False)


def sqlite_times(name, stored, *texts):
    return Case(name, "instant", times(*texts), "-|-|datetime|-", INSTANT, stored)


BOOLEAN = "boolean|boolean|boolean|boolean"
INTEGER = "integer|int|integer|integer"
BIGINT = "bigint|bigint|bigint|bigint"
MONEY = "numeric(12,2)|decimal(12,2)|decimal(12,2)|decimal(12,2)"
DOUBLE = "double precision|double|real|double"
TEXT = "text|text|text|varchar"
BYTES = "bytea|varbinary(40)|blob|blob"
DATE = "date|date|date|date"
TIMESTAMP = "timestamp|datetime(6)|datetime|timestamp"
INSTANT = "timestamptz|timestamp(6) NULL|timestamptz|timestamptz"
UUID = "uuid|uuid|uuid|uuid"
JSON = "jsonb|json|json_text|json"

DAYS = [datetime.date(1, 1, 1), datetime.date(1969, 12, 31), datetime.date(2024, 2, 29), datetime.date(9999, 12, 31)]
IDS = [uuid.UUID("00000000-0000-4000-8000-000000000001"), uuid.UUID("f81d4fae-7dec-41d0-a765-00a0c91e6bf6")]
NAMES = ["007", "Ada", "Zoë 🙂", "\\x41"]
NOON, LATER = "2026-01-01 12:00:00+00:00", "2026-01-01 12:30:00.123+00:00"

CASES = [
    Case("flag", "boolean", [False, True], BOOLEAN),
    Case("small", "number", [-32768, 9, 10, 32767], "smallint|smallint|smallint|smallint"),
    Case("big", "number", [-(2**63) + 1, 9, 2**53 + 1, 2**63 - 2**54], BIGINT),
    Case("big_limits", "number", [-(2**63), 2**63 - 1], BIGINT),
    Case("unsigned_big", "number", [9, 10, 2**64 - 1], "numeric(20)|bigint unsigned|-|ubigint"),
    Case("price", "number", decimals("-0.50", "9.00", "10.25", "9999999999.75"), MONEY),
    Case(
        "long_decimal",
        "number",
        decimals("9.0000000001", "10", "12345678901234567890.0123456789"),
        "numeric(30,10)|decimal(30,10)|-|decimal(30,10)",
    ),
    Case("fraction", "float", [-1.5, 1e-7, 0.1, 0.30000000000000004, 1e15], DOUBLE),
    Case("extreme", "float", [2.2250738585072014e-308, 9.0, 10.0, 1.7976931348623157e308], DOUBLE),
    Case("single", "float", [-0.25, 9.5, 16777216.0], "real|float|real|float"),
    Case("infinite", "float", [float("-inf"), 1.5, float("inf")], "double precision|-|real|double"),
    Case("words", "text", [" a ", "007", "1e3", "NULL", "\\N", "\\x41", "a\tb\r\nc", 'it\'s "q", \\', "é🙂"], TEXT),
    Case("no_words", "text", ["", "a"], TEXT),
    Case("octets", "bytes", [b"", b"\x00\xff", b"Ada", b"\\x41"], BYTES),
    Case("day", "date", DAYS, DATE),
    Case(
        "moment",
        "timestamp",
        times("1000-01-01", "1969-12-31 23:59:59.500", "2026-03-29 02:30:00.123456", "9999-12-31 23:59:59"),
        TIMESTAMP,
    ),
    Case("zoned", "instant", times("2026-01-01 14:00:00+05:30", NOON, "2026-01-01 05:00:00.250-08:00"), INSTANT),
    Case(
        "clock",
        "time",
        [datetime.time(0), datetime.time(9, 30), datetime.time(23, 59, 59, 500000)],
        "time|time(6)|time|time",
    ),
    Case("ident", "uuid", IDS, UUID),
    Case("document", "json", ['{"a":[1,null],"k":"é\\""}'], JSON),
    converted("flag_as_integer", "number", [0, 1], BOOLEAN, INTEGER, [False, True]),
    converted("integer_as_flag", "boolean", [False, True], INTEGER, BOOLEAN, [0, 1]),
    converted("integer_as_price", "number", [-1, 9, 10], INTEGER, MONEY),
    converted("integer_as_text", "text", ["-1", "10"], INTEGER, TEXT, [-1, 10]),
    converted("price_as_integer", "number", decimals("9.00", "10.00"), MONEY, INTEGER),
    converted("float_as_integer", "number", [9, 10**15], DOUBLE, BIGINT, [9.0, 1e15]),
    converted("text_as_price", "number", decimals("9.5", "10"), TEXT, MONEY, ["9.5", "10"]),
    converted("day_as_moment", "timestamp", times("2024-02-29"), DATE, TIMESTAMP, [DAYS[2]]),
    converted("zoned_as_moment", "timestamp", times("2026-01-01 12:00"), INSTANT, TIMESTAMP, times(NOON)),
    converted("text_as_bytes", "bytes", [b"Ada", "Zoë".encode()], TEXT, BYTES, ["Ada", "Zoë"]),
    converted("bytes_as_text", "text", NAMES, BYTES, TEXT, [name.encode() for name in NAMES]),
    converted("bytes_as_document", "json", ['{"k":"é\\""}'], BYTES, JSON, ['{"k":"é\\""}'.encode()]),
    converted("bytes_as_uuid", "uuid", IDS, "bytea|binary(16)|blob|blob", "uuid|uuid|-|uuid", [id.bytes for id in IDS]),
    converted("uuid_as_bytes", "bytes", [each.bytes for each in IDS], UUID, "-|binary(16)|-|-", IDS),
    converted("uuid_as_text", "text", [str(each) for each in IDS], UUID, TEXT, IDS),
    sqlite_times("sequelize", ["2026-01-01 12:00:00.000 +00:00", "2026-01-01 12:30:00.123 +00:00"], NOON, LATER),
    sqlite_times("javascript", ["2026-01-01T12:00:00.000Z", "2026-01-01T12:30:00.123Z"], NOON, LATER),
    sqlite_times("go_driver", ["2026-01-01 14:00:00+02:00", "2026-01-01 12:30:00.123000000+00:00"], NOON, LATER),
    sqlite_times(
        "go_string", ["2026-01-01 13:00:00 +0100 CET m=+0.001", "2026-01-01 12:30:00.123 +0000 UTC"], NOON, LATER
    ),
    sqlite_times("unix_seconds", [999999999, 1767268800], "2001-09-09 01:46:39+00:00", NOON),
    sqlite_times("unix_millis", [1767268800000, 1767270600123], NOON, LATER),
    sqlite_times("prisma", ["2026-01-01 12:00:00", 1767270600123], NOON, LATER),
]
