# SPDX-License-Identifier: Apache-2.0
"""Generated Avro schemas and values, and Apache's library as their judge. FLEXI_TEST_SEED varies the cases."""

import datetime
import decimal
import io
import itertools
import json
import os
import random
import struct
import uuid

import avro.datafile
import avro.io
import avro.schema

EPOCH = datetime.datetime(1970, 1, 1, tzinfo=datetime.UTC)
NUMBERS = ("int", "long", "float", "double", "decimal", "fixed-decimal")
TEXTS = (
    "string",
    "enum",
    "bytes",
    "fixed",
    "uuid",
    "date",
    "time-millis",
    "time-micros",
    "timestamp-millis",
    "timestamp-micros",
)
SCALARS = ("null", "boolean", *NUMBERS, *TEXTS)


def record(name="Order", /, **fields):
    """A tuple is a type with further attributes of its field."""
    pairs = {key: value if isinstance(value, tuple) else (value, {}) for key, value in fields.items()}
    return {
        "type": "record",
        "name": name,
        "fields": [{"name": key, "type": kind, **more} for key, (kind, more) in pairs.items()],
    }


def logical(base, name, /, **attributes):
    return {"type": base, "logicalType": name, **attributes}


def parse(schema):
    return avro.schema.parse(json.dumps(schema))


def encode(schema, datum):
    buffer = io.BytesIO()
    avro.io.DatumWriter(parse(schema)).write(datum, avro.io.BinaryEncoder(buffer))
    return buffer.getvalue()


def decode(schema, data, reader=None):
    buffer = io.BytesIO(data)
    datum = avro.io.DatumReader(parse(schema), parse(reader or schema)).read(avro.io.BinaryDecoder(buffer))
    assert not buffer.read()
    return datum


def write_file(path, schema, data, codec="null", block_records=3):
    with avro.datafile.DataFileWriter(path.open("wb"), avro.io.DatumWriter(), parse(schema), codec) as writer:
        for number, datum in enumerate(data, 1):
            writer.append(datum)
            if number % block_records == 0:
                writer.flush()


def read_file(path):
    with avro.datafile.DataFileReader(path.open("rb"), avro.io.DatumReader()) as reader:
        return json.loads(reader.schema), list(reader)


def exact_lines(text):
    return [json.loads(line, parse_float=decimal.Decimal) for line in text.splitlines()]


def json_form(datum):
    """As the manual says, and as exact_lines() reads it."""
    match datum:
        case dict():
            return {key: json_form(value) for key, value in datum.items()}
        case list():
            return [json_form(value) for value in datum]
        case bytes():
            return "\\x" + datum.hex()
        case float():
            return json.dumps(datum) if abs(datum) == float("inf") else decimal.Decimal(repr(datum))
        case datetime.datetime():
            return f"{datum.date()}T{json_form(datum.time())}Z"
        case datetime.time():
            return datum.isoformat("microseconds").rstrip("0").rstrip(".")
        case datetime.date():
            return str(datum)
    return datum


class Cases(random.Random):
    def __init__(self, seed):
        super().__init__(seed + os.environ.get("FLEXI_TEST_SEED", ""))
        self.names = (f"n{number}" for number in itertools.count())

    def wide_record(self):
        """Has every scalar type, and random nested ones."""
        kinds = [*SCALARS, *["array", "map", "record", "union"] * 6]
        return record("shop.Wide", **{next(self.names): self.schema(kind) for kind in kinds})

    def schema(self, kind=None, depth=0):
        kind = kind or self.choice([*SCALARS, *["array", "map", "record", "union"] * 4 * (depth < 3)])
        name = self.choice(["", "a.b."]) + next(self.names)
        if kind in ("array", "map"):
            return {"type": kind, "items" if kind == "array" else "values": self.schema(None, depth + 1)}
        if kind == "record":
            return record(name, **{next(self.names): self.schema(None, depth + 1) for _ in range(self.randrange(1, 5))})
        if kind == "union":  # of branches that JSON tells apart
            groups = self.sample(
                [["null"], ["int", "long", "double"], ["string", "enum", "fixed"], ["array"], ["map", "record"]],
                self.randrange(1, 5),
            )
            return [self.schema(self.choice(group), depth + 1) for group in groups]
        if kind.endswith("decimal"):
            digits = {"precision": (precision := self.randrange(1, 39)), "scale": self.randrange(precision + 1)}
            return (
                logical("bytes", kind, **digits)
                if kind == "decimal"
                else logical("fixed", "decimal", name=name, size=17, **digits)
            )
        if kind.startswith(("time", "date", "uuid")):
            return logical({"uuid": "string", "date": "int", "time-millis": "int"}.get(kind, "long"), kind)
        attributes = {"enum": {"symbols": ["A", "B", "c_1"]}, "fixed": {"size": self.randrange(1, 9)}}.get(kind)
        return {"type": kind, "name": name, **attributes} if attributes else kind

    def integer(self, low, high):
        return self.choice(
            [low, high, 0, self.randint(low, high), self.randint(low, high) >> self.randrange(high.bit_length())]
        )

    def text(self):
        return "".join(self.choices('ab \0\n"\\/ä上😀', k=self.choice([0, 1, 5, 70])))

    def datum(self, schema):
        if isinstance(schema, list):
            return self.datum(self.choice(schema))
        kind = schema if isinstance(schema, str) else schema.get("logicalType", schema["type"])
        if kind.startswith(("time", "date")):
            micros = self.integer(-62135596800 * 10**6, 253402300800 * 10**6 - 1)
            moment = EPOCH + datetime.timedelta(microseconds=micros - micros % 1000 * kind.endswith("millis"))
            return moment.date() if kind == "date" else moment if "stamp" in kind else moment.time()
        return {
            "null": lambda: None,
            "boolean": lambda: self.random() < 0.5,
            "int": lambda: self.integer(-(2**31), 2**31 - 1),
            "long": lambda: self.integer(-(2**63), 2**63 - 1),
            "float": lambda: self.integer(-9999, 9999) / 8,
            "double": lambda: self.choice(
                [
                    5e-324,
                    -0.0,
                    5.0,
                    0.1,
                    struct.unpack("d", self.randbytes(7) + self.choice([b"\x01", b"\xbf", b"\x7e"]))[0],
                ]
            ),
            "decimal": lambda: decimal.Decimal(
                f"{self.integer(1 - 10 ** schema['precision'], 10 ** schema['precision'] - 1)}e-{schema['scale']}"
            ),
            "string": self.text,
            "bytes": lambda: self.randbytes(self.randrange(5)),
            "fixed": lambda: self.randbytes(schema["size"]),
            "uuid": lambda: str(uuid.UUID(bytes=self.randbytes(16), version=4)),
            "enum": lambda: self.choice(schema["symbols"]),
            "array": lambda: [self.datum(schema["items"]) for _ in range(self.randrange(3))],
            "map": lambda: {self.text(): self.datum(schema["values"]) for _ in range(self.randrange(3))},
            "record": lambda: {field["name"]: self.datum(field["type"]) for field in schema["fields"]},
        }[kind]()

    def evolved(self, schema):
        """A reader's schema: fields are dropped, added, reordered, promoted and made optional."""
        if isinstance(schema, list):
            return [*map(self.evolved, reversed(schema)), "boolean"]
        if isinstance(schema, str):
            return {"int": self.choice(["int", "long", "double"]), "float": "double"}.get(schema, schema)
        if schema["type"] == "enum":
            return schema | {"symbols": ["New", *reversed(schema["symbols"])]}
        if schema["type"] != "record":
            # The library does not promote the items of arrays and maps.
            return schema | {
                key: self.evolved(schema[key])
                for key in ("items", "values")
                if not isinstance(schema.get(key, ""), str)
            }
        fields = [field | {"type": self.evolved(field["type"])} for field in schema["fields"] if self.random() < 0.8]
        fields = [
            field | {"type": ["null", field["type"]]} if field["type"] in ("long", "string") else field
            for field in fields
        ]
        defaults = [
            ("long", 2**60 + 1),
            ("string", "ä"),
            (["null", "int"], None),
            ({"type": "array", "items": "double"}, [1.5, 2.0]),
            ("boolean", True),
        ]
        fields += [
            {"name": next(self.names), "type": kind, "default": value} for kind, value in self.sample(defaults, 2)
        ]
        return schema | {"fields": self.sample(fields, len(fields))}
