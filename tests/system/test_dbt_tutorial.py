# SPDX-License-Identifier: Apache-2.0
"""The dbt tutorial runs as written, with the real dbt, on both of its warehouses."""

import json
import os
import re

import pypi
import pytest
from conftest import BINARY, ROOT
from parquet_support import install_duckdb
from postgresql import PASSWORD
from transcript import Transcript

pytestmark = pytest.mark.slow

PAGE = ROOT / "docs/tutorials/dbt.md"
# dbt-core 1.12 downloads a parser from outside PyPI while it is installed.
DBT = ("dbt-core==1.11.17", "dbt-postgres==1.11.0", "dbt-duckdb==1.12.0")
DBT_OVERRIDES = ("mashumaro==3.17",)  # the version that dbt-core 1.11 asks for fails on Python 3.14
# Only `dbt --version` asks for the latest release, and nothing here runs it.
DBT_SETTINGS = {"DBT_SEND_ANONYMOUS_USAGE_STATS": "false", "DBT_VERSION_CHECK": "false", "DBT_USE_COLORS": "false"}


@pytest.fixture(params=["DuckDB", "PostgreSQL"])
def warehouse(request):
    return request.param


@pytest.fixture
def transcript(tmp_path, warehouse, postgresql, pg_database):
    venv = pypi.venv_of(*DBT, overrides=DBT_OVERRIDES)
    assert venv, f"{DBT} could not be installed"
    server = f"postgres://postgres:{PASSWORD}@127.0.0.1:{postgresql.port}"
    shop = postgresql.add_database()
    made = Transcript(tmp_path)
    made.variables |= DBT_SETTINGS | {"SHOP": f"{server}/{shop}"}
    made.variables["PATH"] = f"{venv / 'bin'}{os.pathsep}{made.variables['PATH']}"
    if warehouse == "DuckDB":
        install_duckdb(BINARY)
        made.variables["DWH"] = re.search(r"`export DWH=(\S+\.duckdb)`", PAGE.read_text())[1]
    else:
        made.variables["DWH"] = f"{server}/{pg_database.name}"
        login = "host: localhost, port: 5432, user: me, password: secret, dbname: dwh"
        assert login in PAGE.read_text(), "dbt must connect to the test's own server"
        made.replacements[login] = (
            f"host: 127.0.0.1, port: {postgresql.port}, user: postgres, password: {PASSWORD}, "
            f"dbname: {pg_database.name}"
        )
    yield made
    postgresql.delete_database(shop)


def rows(transcript, query):
    done = transcript.run(f'dbt show -q --limit -1 --output json --inline "{query}"')
    assert done.returncode == 0, done.stdout
    return json.loads(done.stdout)["show"]


def freshness(transcript):
    transcript.check("dbt source freshness -q", "")
    results = json.loads((transcript.folder / "target/sources.json").read_text())["results"]
    return {result["unique_id"]: result["max_loaded_at"] for result in results}


def test_the_nights_of_the_page_and_a_quiet_one(transcript, warehouse):
    other_warehouse = re.compile(rf"^### (?!{warehouse}\n).*?(?=^##)", re.MULTILINE | re.DOTALL)
    transcript.follow(other_warehouse.sub("", PAGE.read_text()))

    customers = rows(transcript, "select * from raw.customers order by id")
    assert set(customers[0]) == {"id", "name", "city", "phone", "updated_at", "_loaded_at"}

    # A night without changes writes no row, and still makes each source fresh.
    before = freshness(transcript)
    transcript.check("flexiconnect sync shop && dbt build", "… Done. PASS=3 WARN=0 ERROR=0 …")
    after = freshness(transcript)
    assert [after[source] > before[source] for source in before] == [True, True]
    assert rows(transcript, "select * from raw.customers order by id") == customers
