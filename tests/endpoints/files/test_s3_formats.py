# SPDX-License-Identifier: Apache-2.0
"""Parquet and Avro in a bucket, judged by pyarrow and Apache's Avro library."""

import datetime
import io
from decimal import Decimal

import pytest
import running  # noqa: F401, I001  where the next ones are
from avro_cases import encode, logical, read_file, record
from copying import copying, execute_sql, run_copy
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from s3_system import S3
from test_kafka_avro import kafka, registry  # noqa: F401
from test_s3 import store  # noqa: F401
from waiting import eventually

pytestmark = pytest.mark.skipif(bool(S3.missing()), reason=S3.missing())


@pytest.fixture
def read_parquet(store):
    install_duckdb(BINARY)
    return lambda prefix: [
        row
        for key in store.list(prefix)
        for row in load_pyarrow().parquet.ParquetFile(io.BytesIO(store.get(key))).read().to_pylist()
    ]


def test_binary_objects_are_written_and_resumed(store, read_parquet, tmp_path):
    lines = [b'{"n":%d,"text":"a"}\n' % number for number in range(5)]
    run_copy(tmp_path, "-", store.url("binary/a.avro"), store.url("binary/b/", "format=parquet"), stdin=b"".join(lines))
    (tmp_path / "a.avro").write_bytes(store.get("binary/a.avro"))
    assert (
        read_file(tmp_path / "a.avro")[1]
        == read_parquet("binary/b/")
        == [{"n": number, "text": "a"} for number in range(5)]
    )

    store.put("binary/c.parquet", store.read("binary/b/")[:-9])
    store.put("binary/without-extension", store.read("binary/b/"))
    parts = [run_copy(tmp_path, store.url("binary/**"), "-", "--limit", 4).stdout for _ in range(2)]
    rest = run_copy(tmp_path, store.url("binary/**"), "-", status=1)
    assert b"".join(parts) + rest.stdout == b"".join(lines) * 3
    assert "s3://lake/binary/c.parquet: " in rest.said


@pytest.mark.extended
def test_avro_on_kafka_becomes_parquet_by_day_despite_a_kill(kafka, registry, store, read_parquet, tmp_path):
    """The process is killed after it has stored objects, and before it has committed that."""
    schema = record(
        id="long", created=logical("long", "timestamp-micros"), total=logical("bytes", "decimal", precision=9, scale=2)
    )
    start = datetime.datetime(2026, 1, 1, 23, 59, 59, 5, tzinfo=datetime.UTC)
    orders = [
        {
            "id": 2**53 + number,
            "created": start + datetime.timedelta(days=number % 3),
            "total": Decimal("19.90") + number,
        }
        for number in range(300)
    ]
    prefix = registry.register("orders-value", schema)
    kafka.create("orders")
    kafka.produce("orders", [{"value": prefix + encode(schema, order)} for order in orders])
    source, lake = (
        f"{kafka.source('orders')}?format=avro&registry={registry.url}",
        store.url("orders/day={{ date($.created) }}/", "format=parquet"),
    )

    with copying(tmp_path, source, lake, "--limit=30") as copy:
        copy.finish()
    execute_sql(
        tmp_path, "CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries BEGIN SELECT raise(ABORT, 'stuck'); END"
    )
    with copying(tmp_path, source, lake, "--limit=120") as copy:
        eventually(lambda: "delivery progress cannot be saved" in copy.said(), "the commit of a range fails")
        copy.kill()
    assert len(read_parquet("orders/")) == 150
    execute_sql(tmp_path, "DROP TRIGGER stuck")
    with copying(tmp_path, source, lake, "--drain") as copy:
        copy.finish()
    assert [read_parquet(f"orders/day=2026-01-0{day + 1}/") for day in range(3)] == [orders[day::3] for day in range(3)]
