# SPDX-License-Identifier: Apache-2.0
"""Which of several rows with one key is stored."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, dwh, refusal, sync  # noqa: F401


def test_equal_rows_are_one_and_others_name_both_places(dwh):
    first = dwh.load("id,v|1,a|2,b|1,a", "--key=id")
    assert (first.counts, first["superseded"]) == ((2, 0, 0, 0), 1)
    for flags in ([], ["--keep", "--cursor=v"]):
        assert "(id) = (1) in t.csv:2 and t.csv:4" in dwh.refuse("id,v|1,5|2,6|1,7", *flags)
    assert dwh.texts("id, v") == ["1 a", "2 b"]


def test_the_newest_row_wins_between_files_and_runs(dwh, tmp_path):
    csv_file(tmp_path, "id,seen,v", "1,2026-03-01 09:00:00,b", "2,2026-03-02 09:00:00,b", name="in2.csv")
    csv_file(tmp_path, "id,seen,v", "1,2026-03-01 10:00:00,a", "2,2026-03-02 09:00:00,a", name="in1.csv")
    command = [tmp_path, "in*.csv", dwh.address("t"), "--key=id"]
    assert "add --cursor" in refusal(*command)
    assert sync(*command, "--keep")["superseded"] == 2
    assert dwh.texts("id, v") == ["1 b", "2 b"]
    sync(*command, "--cursor=seen")
    assert dwh.texts("id, v") == ["1 a", "2 b"]
    late = dwh.load("id,seen,v|1,2026-02-01 09:00:00,c|2,2026-03-02 09:00:00,c|3,,c", "--cursor=seen", "--keep")
    assert (late.counts, late["superseded"]) == ((1, 1, 0, 0), 1)
    assert dwh.texts("id, v") == ["1 a", "2 c", "3 c"]


def test_an_older_row_also_loses_while_columns_change_and_rows_are_deleted(dwh):
    dwh.load("id,rev,v|1,10,1|2,10,2|3,10,3", "--key=id", "--cursor=rev")
    assert dwh.load("id,rev,v|1,9,old|2,11,new", "--cursor=rev").counts == (0, 1, 1, 0)
    assert dwh.texts("id, v") == ["1 1", "2 new"]


@pytest.mark.parametrize("seen", ["2026-01-02", ""])
def test_a_note_tells_how_to_correct_a_mistyped_cursor(dwh, seen):
    assert (
        "rows-outdated"
        not in dwh.load("id,seen,v|1,2062-01-02,wrong|1,2062-01-02,wrong", "--key=id", "--cursor=seen").codes
    )
    corrected = f"id,seen,v|1,{seen},right|2,2026-01-01,b"
    assert "rows-outdated" in dwh.load(corrected, "--cursor=seen").codes
    dwh.load(corrected)
    assert dwh.texts("id, v") == ["1 right", "2 b"]


def test_the_present_row_of_a_database_always_wins(request, dwh, tmp_path):
    shop = open_database(request, "sqlite")
    shop.sql("CREATE TABLE t AS SELECT 1 AS id, 10 AS rev UNION ALL SELECT 1, 10")
    command = [tmp_path, shop.address("t"), dwh.address("t"), "--key=id", "--cursor=rev", "--keep"]
    assert sync(*command)["superseded"] == 1
    shop.sql("UPDATE t SET rev = 9")
    sync(*command)
    shop.sql("INSERT INTO t VALUES (1, 12)")
    assert "in row 2 and row 3" in refusal(*command)
    assert dwh.texts("id, rev") == ["1 9"]


@pytest.mark.parametrize(
    ("destination", "flags", "expected"),
    [("out/t.csv", [], ["1,2,c"]), ("out/?format=csv", ["--keep"], ["1,1,b", "1,2,c"])],
)
def test_files_get_the_newest_row_or_each_version(tmp_path, destination, flags, expected):
    (tmp_path / "out").mkdir()
    for number, line in enumerate(["1,2,a", "1,1,b", "1,2,c"]):
        csv_file(tmp_path, "id,rev,v", line, name=f"in{number}.csv")
    sync(tmp_path, "in*.csv", destination, "--table=t", "--key=id", "--cursor=rev", *flags)
    [file] = (tmp_path / "out").rglob("*.csv")
    assert sorted(file.read_text().split()[1:]) == expected


def test_an_equal_table_without_a_key_is_not_written(dwh):
    dwh.load("a,b|x,1|x,1|y,")
    assert dwh.load("a,b|y,|x,1|x,1").counts == (0, 0, 0, 3)
    for lines in ("a,b|y,|y,|x,1", "a,b|y,|Y,|x,1", "a,b|y,|Y ,|x,1", 'a,b|y,|"",2|x,1', "a,b|y,|,2|x,1"):
        assert dwh.load(lines).counts == (3, 0, 3, 0), lines
    if dwh.engine != "adbc_clickhouse":
        dwh.sql("UPDATE t SET b = 5 WHERE b = 1")
        assert dwh.load("a,b|y,|,2|x,1").counts == (3, 0, 3, 0)


def test_a_cursor_that_cannot_order_the_rows_is_refused(dwh, tmp_path):
    dwh.load("id,seen,v|1,2026-01-05,new", "--key=id")
    old = "id,seen,v|1,2026-01-01,old"
    assert "has no column sen" in dwh.refuse(old, "--cursor=sen")
    csv_file(tmp_path, "id", "1", name="u.csv")
    assert "no table has sen" in refusal(tmp_path, "*.csv", dwh.address(), "--cursor=sen")
    assert 't.csv:3: column "seen": "unknown"' in dwh.refuse(f"{old}|2,unknown,x", "--cursor=seen", "--keep")
    assert "older rows could" in dwh.refuse(f"{old}|2,2026-Q1,x", "--cursor=seen")
    assert dwh.texts("id, v") == ["1 new"]
    dwh.load("id,seen,v|1,2026-01-06,newer|2,2026-01-01,x", "--cursor=seen")
    assert dwh.texts("id, v") == ["1 newer", "2 x"]


@pytest.mark.parametrize("dwh", ["sqlite"], indirect=True)
@pytest.mark.parametrize("options", ["", "?dates=dmy"])
def test_local_dates_are_compared_as_dates(dwh, tmp_path, options):
    csv_file(tmp_path, "id;day;seen;v", "1;31.01.2026;24.03.2026 09:30;new", name="in1.csv")
    csv_file(tmp_path, "id;day;seen;v", "1;31.01.2026;25.02.2026 09:30;old", name="in2.csv")
    sync(tmp_path, f"in*.csv{options}", dwh.address("t"), "--key=id", "--cursor=seen", "--partition=day=2026-01-31")
    assert dwh.texts("v") == ["new"]


def test_a_microsecond_decides_which_row_is_newer(dwh):
    dwh.load("id,seen,v|1,2026-03-01 09:00:00.000002,new", "--key=id", "--cursor=seen", "--keep")
    assert dwh.load("id,seen,v|1,2026-03-01 09:00:00.000001,old", "--cursor=seen", "--keep")["superseded"] == 1
    assert dwh.texts("v") == ["new"]
