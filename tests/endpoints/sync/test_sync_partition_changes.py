# SPDX-License-Identifier: Apache-2.0
"""What a table has learnt from one partition holds for the others, whichever is migrated first."""

import datetime

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from history_ends import parquet
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from sql_databases import open_database
from syncing import csv_file, dwh, refusal, sync  # noqa: F401

MASK = "--mask=*.email='x'"
FOLDERS = ["lake/?format=parquet", "lake/?format=csv", "lake/?format=parquet --keep"]
DAY, MORNING = datetime.date(2026, 1, 2), datetime.datetime(2026, 1, 3, 9, 30)


@pytest.fixture(scope="module", autouse=True)
def duckdb_library():
    install_duckdb(BINARY)


@pytest.fixture(
    params=[
        *FOLDERS,
        "postgres",
        "sqlite",
        "adbc_sqlite",
        *(pytest.param(name, marks=pytest.mark.extended) for name in ["mysql", "duckdb"]),
    ]
)
def command(request, tmp_path):
    """Gives the arguments that load CSV lines, which are separated by |, into a partition."""
    is_folder = request.param in FOLDERS
    destination = request.param.split() if is_folder else [open_database(request, request.param, "dwh").address("t")]

    def arguments(partition, lines, *flags):
        file = csv_file(tmp_path, *lines.split("|"), name=f"{partition}.csv")
        return tmp_path, file, *destination, "--key=id", f"--partition=p={partition}", *flags

    return arguments


def test_a_new_partition_needs_the_masks_and_exclusions_of_the_others(command):
    row, exclusion = "1,ada@example.com,1234", "--exclude-column=pin"
    sync(*command("a", f"id,email,pin|{row}", MASK, exclusion))
    assert 'masked "email"' in refusal(*command("b", f"id,email,pin|{row}", exclusion))
    assert 'excluded "pin"' in refusal(*command("b", f"id,email,pin|{row}", MASK))
    sync(*command("b", f"id,email,pin|{row}", "--force"))
    sync(*command("c", f"id,email,pin|{row}"))


def test_a_column_that_is_new_to_a_partition_needs_a_mask(command):
    before, after = "id,email|1,a", "id,email,phone|1,a,555 1234"
    for tenant in "ab":
        sync(*command(tenant, before, MASK))
    sync(*command("a", after, MASK, "--mask=phone='x'"))
    sync(*command("b", before, MASK))
    assert ".phone could hold text" in refusal(*command("b", after, MASK))
    sync(*command("b", after, MASK, "--mask=phone=$.phone"))
    sync(*command("b", after, MASK))
    assert ".street could hold text" in refusal(*command("c", "id,email,phone,street|1,a,b,c", MASK))


def test_a_run_that_has_forgotten_its_partition_is_not_told_to_drop_the_table(dwh):
    dwh.load("id,v|1,a", "--key=id", "--partition=region=eu")
    error = dwh.refuse("id,v|1,a", "--key=id")
    assert "--partition region" in error
    assert "drop" not in error


@pytest.fixture
def shop(request, tmp_path):
    """A database with two tables. `to_lake` has the arguments that sync it into a folder."""
    database = open_database(request, "sqlite", "in")
    for table in ("users", "orders"):
        database.sql(f"CREATE TABLE {table} AS SELECT 1 AS id, 'ada@example.com' AS email")
    database.to_lake = [tmp_path, database.address("users").split("?")[0], FOLDERS[0]]
    return database


def test_a_new_day_does_not_get_the_values_of_a_renamed_column(shop, tmp_path):
    sync(*shop.to_lake, MASK, "--partition=day=2026-03-01")
    shop.sql("ALTER TABLE users RENAME email TO contact")
    assert 'lost the masked field "email"' in refusal(*shop.to_lake, MASK, "--partition=day=2026-03-02")
    assert [each.name for each in tmp_path.glob("lake/users/*")] == ["day=2026-03-01"]


def test_a_note_names_the_table_that_a_tenant_has_lost(shop):
    sync(*shop.to_lake, "--partition=tenant=us")
    shop.sql("DROP TABLE orders")
    assert sync(*shop.to_lake, "--partition=tenant=us").codes == ["table-left"]


def write_times(folder, form, value):
    if form == "csv":
        return csv_file(folder, "id,at", f"1,{value.isoformat()}")
    arrow = parquet()
    arrow.parquet.write_table(arrow.table({"id": [1], "at": [value]}), folder / "t.parquet")
    return "t.parquet"


def stored_times(folder):
    return [parquet().parquet.ParquetFile(file).read()["at"][0].as_py() for file in sorted(folder.glob("lake/*/*"))]


@pytest.mark.parametrize("values", [(DAY, MORNING, DAY), (MORNING, DAY, DAY)])
@pytest.mark.parametrize("form", ["parquet", "csv"])
def test_days_join_the_timestamps_of_other_partitions(tmp_path, form, values):
    for number, value in enumerate(values):
        sync(tmp_path, write_times(tmp_path, form, value), FOLDERS[0], f"--partition=p={number}")
    assert stored_times(tmp_path) == [datetime.datetime.fromisoformat(value.isoformat()) for value in values]


@pytest.mark.parametrize(("old", "new"), [(MORNING, MORNING.replace(tzinfo=datetime.UTC)), (7, DAY), (True, 7)])
def test_no_partition_makes_the_others_text_unasked(tmp_path, old, new):
    sync(tmp_path, write_times(tmp_path, "parquet", old), FOLDERS[0], "--partition=p=1")
    error = refusal(tmp_path, write_times(tmp_path, "parquet", new), FOLDERS[0], "--partition=p=2")
    assert "to text in all partitions" in error
    assert stored_times(tmp_path) == [old]


def test_a_cast_gives_the_older_partitions_its_type(tmp_path):
    instant = MORNING.replace(tzinfo=datetime.UTC)
    sync(tmp_path, write_times(tmp_path, "parquet", DAY), FOLDERS[0], "--partition=p=1")
    command = [tmp_path, write_times(tmp_path, "parquet", instant), FOLDERS[0], "--partition=p=2"]
    assert "--cast" in refusal(*command)
    sync(*command, "--cast=at=timestamptz")
    assert stored_times(tmp_path) == [datetime.datetime(2026, 1, 2, tzinfo=datetime.UTC), instant]
