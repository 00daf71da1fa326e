# SPDX-License-Identifier: Apache-2.0
"""`--deletes` finds the rows that a cursor cannot see."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from distant_server import once_at
from sql_databases import open_database
from sync_servers import BETWEEN_POSTGRES, numbers, source, target  # noqa: F401
from syncing import db, dwh, refusal, rows, sync  # noqa: F401

FLAGS = ["--cursor=rev", "--deletes"]


def fill(database, count):
    database.sql("CREATE TABLE t (id int PRIMARY KEY, rev int, v varchar(9))")
    database.sql(f"INSERT INTO t SELECT n, n, 'a' FROM {numbers(database, count)}")


@pytest.mark.extended_unless(db=["postgres"])
def test_only_changed_rows_and_keys_are_read(tmp_path, source, db):
    fill(source, 2_100)
    command = [tmp_path, source.address(), db.address(), *FLAGS]
    sync(*command)
    source.sql("DELETE FROM t WHERE id = 7; INSERT INTO t VALUES (0, 2101, 'b')")
    night = sync(*command)
    assert (night["read"], night.counts) == (2, (1, 0, 1, 1))
    # The counts stay equal, and the cursor misses the new row.
    source.sql("UPDATE t SET id = -8 WHERE id = 8")
    assert "missed rows" in str(sync(*command).table["remarks"])
    assert rows(db) == rows(source)
    db.sql("INSERT INTO t VALUES (9999, 1, 'mine')")
    assert "--force" in refusal(*command)
    assert sync(*command, "--force")["deleted"] == 1
    assert "exclude each other" in refusal(*command, "--keep")


@pytest.mark.parametrize("flag", ["--where=$.v = 'a'", "--step=where $.v = 'a'"])
def test_without_it_a_row_that_leaves_the_filter_is_deleted(tmp_path, request, dwh, flag):
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY, rev integer, v text)")
    shop.sql("INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'a'), (3, 3, 'b'), (4, 3, 'a')")
    command = [tmp_path, shop.address(), dwh.address("t"), "--cursor=rev", flag]
    sync(*command)
    shop.sql("UPDATE t SET rev = 4 WHERE id = 3")
    assert sync(*command).table["remarks"] == []
    shop.sql("UPDATE t SET rev = 5, v = 'b' WHERE id = 1")
    assert sync(*command, "--keep", "--dry-run")["deleted"] == 0
    is_adbc = dwh.engine.startswith("adbc")
    assert sync(*command).table["full_read"] == is_adbc
    assert rows(dwh, "id, v") == [(2, "a"), (4, "a")]

    # A full read does so too, and the purged row stays.
    shop.sql("DELETE FROM t WHERE id = 4")
    shop.sql("UPDATE t SET rev = 6, v = 'b' WHERE id = 2")
    shop.sql("ALTER TABLE t ADD extra integer")
    if is_adbc:
        assert "add --deletes" in refusal(*command)
    else:
        sync(*command)
    assert rows(dwh, "id") == ([(2,), (4,)] if is_adbc else [(4,)])


@pytest.mark.parametrize("flag", ["--step=set $.id = $.id + 1", "--mask=id=$.id + 1"])
def test_the_key_of_a_filtered_row_deletes_no_other_row(request, tmp_path, flag):
    shop, out = (open_database(request, "sqlite", name) for name in ("shop", "out"))
    shop.engine = "sqlite"
    fill(shop, 3)
    command = [tmp_path, shop.address(), out.address(), "--cursor=rev", "--where=$.v = 'a'", flag]
    sync(*command)
    shop.sql("UPDATE t SET v = 'b', rev = 4 WHERE id = 2")
    assert "add --deletes" in refusal(*command)
    sync(*command, "--deletes")
    assert rows(out, "id") == [(2,), (4,)]


def test_a_table_may_require_its_other_columns(tmp_path, request, db):
    shop = open_database(request, "sqlite", "shop")
    for database in (shop, db):
        database.sql("CREATE TABLE t (id bigint PRIMARY KEY, rev bigint NOT NULL, v varchar(9) NOT NULL)")
    shop.sql("INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b')")
    command = [tmp_path, shop.address(), db.address(), *FLAGS]
    sync(*command)
    shop.sql("DELETE FROM t WHERE id = 1")
    assert sync(*command)["deleted"] == 1
    assert rows(db) == [(2, 2, "b")]


@pytest.mark.parametrize(
    ("flag", "ids", "is_full"),
    [
        ("--where=$.v = 'a'", [3], True),
        ("--mask=id=$.id + 1", [3, 4], True),
        ("--step=set $.id = $.id + 1", [3, 4], True),
        ("--mask=v='x'", [2, 3], False),
    ],
)
def test_keys_count_after_filters_masks_and_steps(request, tmp_path, flag, ids, is_full):
    shop, out = (open_database(request, "sqlite", name) for name in ("shop", "out"))
    shop.engine = "sqlite"
    fill(shop, 3)
    command = [tmp_path, shop.address(), out.address(), *FLAGS, flag]
    sync(*command)
    shop.sql("DELETE FROM t WHERE id = 1")
    shop.sql("UPDATE t SET v = 'b', rev = 4 WHERE id = 2")
    assert sync(*command).table["full_read"] == is_full
    assert [row[0] for row in rows(out)] == ids


@BETWEEN_POSTGRES
@pytest.mark.parametrize("change", ["DELETE FROM t", "TRUNCATE t; INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'a')"])
def test_the_keys_show_the_moment_of_the_rows(tmp_path, source, target, change):
    fill(source, 2)
    command = [tmp_path, source.far(), target.address(), *FLAGS]
    sync(*command)
    source.proxy.on_request = once_at(b'SELECT "id" FROM', lambda: source.sql(change))
    assert sync(*command)["deleted"] == 0
    assert source.proxy.on_request.seen and len(rows(target)) == 2
