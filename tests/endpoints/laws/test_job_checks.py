# SPDX-License-Identifier: Apache-2.0
"""`check-config --connect` tries both ends of a job with `sync`, and writes nothing."""

import json
import re

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from history_ends import open_history_end
from mirroring import run
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import ENGINES
from syncing import bucket  # noqa: F401

ENDS = [*ENGINES, *ADBC_ENDS, "csv", "parquet", "xlsx", "s3"]
SAMPLE = {"postgres", "sqlite", "csv"}


def check(folder, source, destination, status, settings=""):
    job = f"[actions.job]\nsync = true\nfrom = {json.dumps(source)}\nto = {json.dumps(destination)}\n{settings}"
    (folder / "flexiconnect.toml").write_text(job)
    return run(folder, "check-config", "--connect", status=status)


def filled_source(request, name):
    source = open_history_end(request, name, "source")
    source.put({"id": "integer PRIMARY KEY"}, [{"id": 1}])
    return source


@pytest.mark.parametrize(
    ("source_name", "destination_name"),
    [
        pytest.param(*route, marks=[] if set(route) <= SAMPLE else pytest.mark.extended)
        for route in [*zip(ENDS, ENDS, strict=True), ("api", "partitions"), ("mongodb", "postgres")]
    ],
)
def test_a_job_that_can_run_passes(request, tmp_path, source_name, destination_name):
    source = filled_source(request, source_name)
    destination = open_history_end(request, destination_name, "destination")
    assert "actions.job: each end of the job is there" in check(tmp_path, source.address, destination.address, 0).stdout
    assert destination_name.startswith("adbc") or not list(tmp_path.glob("*destination*"))
    assert destination.read() == []


@pytest.mark.parametrize("engine", ["postgres", "mysql"])
def test_a_missing_database_fails(request, tmp_path, engine):
    there = filled_source(request, engine).database.address()
    missing = re.sub(r"(:\d+)/\w+", r"\1/missing", there)
    for ends, settings in (
        ((missing, "out.db"), ""),
        ((missing, "out.csv"), 'query = "SELECT 1 AS n"'),
        ((there, missing), ""),
    ):
        assert re.search("actions.job: .*missing", check(tmp_path, *ends, 3, settings).stderr)
