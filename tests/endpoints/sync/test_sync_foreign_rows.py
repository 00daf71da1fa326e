# SPDX-License-Identifier: Apache-2.0
"""Without `--force`, a run deletes no rows of the user's, and overwrites none of another source."""

from pathlib import Path
from typing import Any

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import dwh, refusal, rows, sync  # noqa: F401


def open_shop(request: pytest.FixtureRequest, region: str) -> Any:
    shop = open_database(request, "sqlite", region)
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY, region text)")
    shop.sql(f"INSERT INTO t VALUES (1, '{region}'), (2, '{region}')")
    return shop


def test_rows_that_the_first_run_has_updated_stay_the_users(dwh: Any) -> None:
    if dwh.engine.startswith("adbc"):
        pytest.skip("through ADBC, sync writes only the tables that it has created")
    dwh.sql("CREATE TABLE t (id bigint PRIMARY KEY, score bigint)")
    dwh.sql("INSERT INTO t VALUES (1, 0), (2, 0), (3, 0)")
    force = ["--key=id", "--force"]
    assert dwh.load("id,score|1,1|2,1|3,1", "--key=id")["updated"] == 3
    dwh.load("id,score|1,2|2,2|3,2")
    assert "delete 2 rows" in dwh.refuse("id,score|1,3")
    assert len(rows(dwh)) == 3
    dwh.load("id,score|1,2|2,2|3,2", *force)
    assert dwh.load("id,score|1,3")["deleted"] == 2


def test_two_shops_with_the_same_ids_stay_apart(request: pytest.FixtureRequest, tmp_path: Path, dwh: Any) -> None:
    eu, us = ([tmp_path, open_shop(request, name).address(), dwh.address()] for name in ("eu", "us"))
    sync(*eu, "--partition=region=eu")
    assert "--key region,id" in refusal(*us, "--partition=region=us")
    assert dwh.texts("region, id") == ["eu 1", "eu 2"]
    dwh.sql("DROP TABLE t")
    sync(*eu, "--partition=region=eu", "--key=region,id")
    sync(*us, "--partition=region=us", "--key=region,id")
    assert len(rows(dwh)) == 4


def test_a_row_moves_within_its_own_table(request: pytest.FixtureRequest, tmp_path: Path, dwh: Any) -> None:
    shop = open_shop(request, "eu")
    command = [tmp_path, shop.address("t"), dwh.address("t")]
    sync(*command, "--partition=region=eu")
    shop.sql("UPDATE t SET region = 'us' WHERE id = 2")
    query = [tmp_path, shop.address(), dwh.address("t"), "--query=SELECT * FROM t WHERE id = 2"]
    assert "--key region,id" in refusal(*query, "--partition=region=us", "--key=id")
    assert sync(*command, "--partition=region=us", "--where=$.region = 'us'")["updated"] == 1
    assert dwh.texts("region, id") == ["eu 1", "us 2"]


def test_keep_lets_no_database_overwrite_another(request: pytest.FixtureRequest, tmp_path: Path, dwh: Any) -> None:
    eu, us = ([tmp_path, open_shop(request, name).address(), dwh.address(), "--keep"] for name in ("eu", "us"))
    sync(*eu)
    error = refusal(*us)
    assert "overwrite 2 rows" in error and "--partition" in error
    assert dwh.texts("region, id") == ["eu 1", "eu 2"]
