# SPDX-License-Identifier: Apache-2.0
"""A decimal that declares more digits than the destination has stays an exact number while its values fit."""

from decimal import Decimal

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import open_database
from syncing import sync

AMOUNTS = ["0.1", "0", "-100", "100000000.5", "-123456789012345678.123456789", "1000000000000"]


@pytest.fixture(params=["postgres", "mysql"])
def source(request):
    database = open_database(request, request.param, "in")
    database.sql("CREATE TABLE t (id int PRIMARY KEY, v decimal(65,30))")
    return database


def nights(source):
    """Adds one amount after another, and yields those so far."""
    for number, amount in enumerate(AMOUNTS):
        source.sql(f"INSERT INTO t VALUES ({number}, {amount})")
        yield [Decimal(each) for each in AMOUNTS[: number + 1]]


@pytest.mark.parametrize("engine", ["postgres", "mysql", "duckdb", "adbc_duckdb"])
@pytest.mark.parametrize("flags", [[], ["--cast=v=decimal(38,10)"]])
@pytest.mark.extended_unless(engine=["duckdb"])
def test_in_a_table(request, source, engine, flags, tmp_path):
    target = open_database(request, engine, "out")
    for amounts in nights(source):
        sync(tmp_path, source.address("t"), target.address("t"), *flags)
        assert [value for (value,) in target.sql("SELECT v FROM t ORDER BY id")] == amounts


@pytest.mark.parametrize(("flags", "scale"), [([], 18), (["--cast=v=decimal(38,10)"], 10)])
def test_in_parquet(source, flags, scale, tmp_path):
    install_duckdb(BINARY)
    arrow = load_pyarrow()
    for amounts in nights(source):
        sync(tmp_path, source.address("t"), "t.parquet", *flags)
        column = arrow.parquet.read_table(tmp_path / "t.parquet").sort_by("id")["v"]
        assert (column.type, column.to_pylist()) == (arrow.decimal128(38, scale), amounts)


def test_parquet_keeps_a_longer_fraction(source, tmp_path):
    install_duckdb(BINARY)
    fraction = "0." + "123" * 10
    source.sql(f"INSERT INTO t VALUES (1, 1.5), (2, {fraction})")
    sync(tmp_path, source.address("t"), "t.parquet")
    column = load_pyarrow().parquet.read_table(tmp_path / "t.parquet").sort_by("id")["v"]
    assert column.to_pylist() == [Decimal("1.5"), Decimal(fraction)]
