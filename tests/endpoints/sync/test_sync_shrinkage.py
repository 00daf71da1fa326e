# SPDX-License-Identifier: Apache-2.0
"""A source that was cut off does not shrink its table, and `--max-deletes` sets another limit."""

from pathlib import Path
from typing import Any

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from mock_api import make_api  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, dwh, refusal, rows, sync  # noqa: F401


def lines(count: int) -> str:
    return "|".join(["id,v", *(f"{n},a" for n in range(count))])


@pytest.mark.parametrize("flags", [["--key=id"], []])
def test_a_file_that_was_cut_off_deletes_nothing(dwh: Any, flags: list[str]) -> None:
    dwh.load(lines(1_000), *flags)
    assert "from 1000 rows to 5" in dwh.refuse(lines(5), *flags)
    assert len(rows(dwh)) == 1_000
    dwh.load(lines(5), *flags, "--max-deletes=none")
    assert len(rows(dwh)) == 5


@pytest.mark.parametrize("destination", ["out.csv", "out.xlsx", "lake/?format=jsonl"])
def test_it_does_not_shrink_a_file_either(tmp_path: Path, destination: str) -> None:
    sync(tmp_path, csv_file(tmp_path, *lines(300).split("|")), destination)
    command = [tmp_path, csv_file(tmp_path, *lines(5).split("|")), destination]
    assert "from 300 rows to 5" in refusal(*command)
    assert sync(*command, "--force")["deleted"] == 300


def test_nor_does_an_api(tmp_path: Path, make_api: Any) -> None:
    items = [{"id": n} for n in range(300)]
    command = [tmp_path, make_api(lambda _: items).url + "/t", "out.db", "--key=id"]
    sync(*command)
    del items[5:]
    assert "--max-deletes none" in refusal(*command)


def test_a_database_has_a_limit_only_in_its_job(request: pytest.FixtureRequest, tmp_path: Path) -> None:
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (id integer PRIMARY KEY)")
    shop.sql("INSERT INTO t VALUES " + ", ".join(f"({n})" for n in range(300)))
    job = f'[actions.shop]\nsync = true\nfrom = ["{shop.address()}"]\nto = ["out.db"]\nmax_deletes = "10"\n'
    (tmp_path / "flexiconnect.toml").write_text(job)
    sync(tmp_path, "shop", "--cursor=id")
    shop.sql("DELETE FROM t WHERE id < 290")
    assert "delete 290 of its 300 rows" in refusal(tmp_path, "shop", "--cursor=id", "--deletes")
    assert "is 50%" in refusal(tmp_path, "shop", "--max-deletes=50%", "--force")
    assert "such as 10%" in refusal(tmp_path, "shop", "--max-deletes=many")
    assert sync(tmp_path, shop.address(), "out.db")["deleted"] == 290
