# SPDX-License-Identifier: Apache-2.0
"""Values whose meaning depends on their column, such as a number for an interval."""

import contextlib
import datetime
import sqlite3

import pytest
from change_support import logical_server, shop  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from mirror_support import Mirror


def seconds(shop):
    return [span / datetime.timedelta(seconds=1) for (span,) in shop.sql("SELECT span FROM t ORDER BY id")]


@pytest.mark.parametrize(
    ("unit", "converted"), [("none", []), ("s", [1_500_000, -2000]), ("us", [1.5, -0.002]), ("ns", [0.0015, -0.000002])]
)
def test_durations_in_rows(shop, tmp_path, unit, converted):
    shop.sql("CREATE TABLE t (id serial, span interval)")
    (tmp_path / "in.jsonl").write_text('{"span":0}\n{"span":"00:01:30"}\n{"span":1.5e6}\n{"span":"-2000"}\n')
    url = shop.url(f"/t?durations={unit}" if converted else "/t")
    said = run_copy(tmp_path, "in.jsonl", url, status=0 if converted else 1).said
    assert ("?durations=" in said) == (not converted)
    assert seconds(shop) == [0, 90, *converted]


def test_a_mirror_waits_for_the_unit(shop, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "app.db")) as source:
        source.executescript("CREATE TABLE t (id integer PRIMARY KEY, span bigint); INSERT INTO t VALUES (1, 90500000)")
    shop.sql("CREATE TABLE t (id bigint PRIMARY KEY, span interval)")
    mirror = Mirror(shop, shop, tmp_path)
    mirror.source_url = str(tmp_path / "app.db")
    mirror.waits("?durations=")
    mirror.target_url += "?durations=us"
    mirror.drain()
    assert seconds(shop) == [90.5]
    assert mirror.verify().returncode == 0
    shop.sql("UPDATE t SET span = '90500000 s'")
    assert mirror.verify().returncode == 1


def test_documents_and_paths_in_text_columns_of_sqlite(shop, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "app.db")) as source:
        source.execute("CREATE TABLE t (id integer PRIMARY KEY, a text, b json, path text)")
        source.executemany(
            "INSERT INTO t VALUES (?, ?, ?, ?)", [(1, '{"k":1.5}', "[1]", '$."a"'), (2, "[x", None, None)]
        )
        source.commit()
    shop.sql("CREATE TABLE t (id bigint PRIMARY KEY, a jsonb, b jsonb, path jsonpath)")
    mirror = Mirror(shop, shop, tmp_path)
    mirror.source_url = str(tmp_path / "app.db")
    mirror.drain()
    assert shop.sql("SELECT a, b, path::text FROM t ORDER BY id") == [({"k": 1.5}, [1], '$."a"'), ("[x", None, None)]
    assert mirror.verify().returncode == 0
    shop.sql("UPDATE t SET b = to_jsonb(b::text)")
    assert mirror.verify().returncode == 1


def test_an_ambiguous_date_in_a_change_needs_its_order(shop, tmp_path):
    shop.sql("CREATE TABLE t (id int PRIMARY KEY, day date)")
    change = b'{"op":"c","key":{"id":1},"after":{"id":1,"day":"03/04/2026"}}\n'
    assert "dates=" in run_copy(tmp_path, "-", shop.url("/t?apply=changes"), stdin=change, status=1).said
    (tmp_path / "again").mkdir()
    run_copy(tmp_path / "again", "-", shop.url("/t?apply=changes&dates=dmy"), stdin=change)
    assert shop.sql("SELECT day::text FROM t") == [("2026-04-03",)]
