# SPDX-License-Identifier: Apache-2.0
"""Debezium's types, as Kafka Connect's Avro converter declares them."""

import datetime
from decimal import Decimal

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from avro_cases import encode, exact_lines, read_file, record, write_file
from copying import run_copy
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES, open_database
from test_kafka_avro import Topic, kafka, registry  # noqa: F401

DAY, MICROS = 20546, 1775237400000001
MOMENT = datetime.datetime(2026, 4, 3, 17, 30, 0, 1)
NUMERIC_NAME = "io.debezium.data.VariableScaleDecimal"
NUMERIC = record(NUMERIC_NAME, scale="int", value="bytes") | {"connect.name": NUMERIC_NAME}


def temporal(name):
    base = {"Date": "int", "Time": "int", "ZonedTimestamp": "string"}.get(name, "long")
    return ["null", {"type": base, "connect.version": 1, "connect.name": f"io.debezium.time.{name}"}]


def test_values_are_read_and_written_again(tmp_path):
    cases = [
        (temporal("Date"), DAY, "2026-04-03"),
        (temporal("Time"), 1, "00:00:00.001"),
        (temporal("MicroTime"), -(838 * 3600 + 61) * 10**6, "-838:01:01"),
        (temporal("NanoTime"), 86400 * 10**9, "24:00:00"),
        (temporal("Timestamp"), -1, "1969-12-31T23:59:59.999"),
        (temporal("MicroTimestamp"), MICROS, MOMENT.isoformat()),
        (temporal("MicroTimestamp"), 9223372036825200000, "infinity"),
        (temporal("NanoTimestamp"), 1, "1970-01-01T00:00:00.000000001"),
        (temporal("MicroDuration"), -3723500000, "PT-1H-2M-3.5S"),
        (["null", NUMERIC], {"scale": 2, "value": b"\x07\xc6"}, Decimal("19.90")),
    ]
    types, datum, wanted = ({f"c{n}": case[part] for n, case in enumerate(cases)} for part in range(3))
    write_file(tmp_path / "in.avro", record(**types), [datum])
    assert exact_lines(run_copy(tmp_path, "in.avro", "-", "out.avro").stdout) == [wanted]
    assert read_file(tmp_path / "out.avro") == read_file(tmp_path / "in.avro")


def test_flattened_rows_get_typed_columns(request, tmp_path):
    schema = record(day=temporal("Date"), at=temporal("MicroTimestamp"), utc=temporal("ZonedTimestamp"), total=NUMERIC)
    datum = {"day": DAY, "at": MICROS, "utc": MOMENT.isoformat() + "Z", "total": {"scale": 1, "value": b"\x0f"}}
    write_file(tmp_path / "in.avro", schema, [datum])
    database = open_database(request, "postgres")
    run_copy(tmp_path, "in.avro", database.address("t", "create=yes"))
    assert database.sql("SELECT * FROM t") == [(MOMENT.date(), MOMENT, MOMENT.replace(tzinfo=datetime.UTC), 1.5)]


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.parametrize("create", ["no", "yes"])
def test_events_are_applied(request, kafka, registry, tmp_path, engine, create):
    topic, database = Topic(kafka, registry, f"events-{engine}-{create}", tmp_path), open_database(request, engine)
    timestamp, binary = "datetime(6)" if engine == "mysql" else "timestamp", "bytea" if engine == "postgres" else "blob"
    if create == "no":
        database.sql(f"CREATE TABLE t (day date PRIMARY KEY, seen {timestamp}, source text, photo {binary})")
    key = record("Key", day=temporal("Date"))
    value = record("Value", day=temporal("Date"), seen=temporal("MicroTimestamp"), source="string", photo="bytes")
    source = {"version": "3.0.0.Final", "connector": "postgresql", "schema": "public", "table": "t"}
    envelope = record(
        "Envelope",
        before=["null", value],
        after=["null", "Value"],
        source=record("Source", **dict.fromkeys(source, "string")),
        op="string",
    )
    key_prefix, prefix = registry.register(f"{topic.name}-key", key), registry.register(topic.subject, envelope)

    def event(op, day, seen=0, photo=b"\1"):
        after = None if op == "d" else {"day": day, "seen": seen, "source": "web", "photo": photo}
        datum = {"before": None, "after": after, "source": source, "op": op}
        return {"key": key_prefix + encode(key, {"day": day}), "value": prefix + encode(envelope, datum)}

    kafka.produce(
        topic.name,
        [event("c", DAY), event("c", 0), event("u", DAY, MICROS, b"__debezium_unavailable_value"), event("d", 0)],
    )
    topic.copy_out("&key_format=avro", database.address("t", f"apply=changes&create={create}"))
    [(day, seen, text, photo)] = database.sql("SELECT * FROM t")
    assert (str(day), str(seen).replace("T", " "), text, bytes(photo)) == ("2026-04-03", str(MOMENT), "web", b"\1")
