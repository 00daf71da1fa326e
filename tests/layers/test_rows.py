# SPDX-License-Identifier: Apache-2.0
"""The readers, writers, type planners and spools of rows. A new one must be added here, with its reason."""

import re

import pytest
from test_diagnostics import find

SOURCES = {
    "apps/sync/part_scans.cpp": "any other connector's source, and an API",
    "tables/read/snapshot_source.cpp": "PostgreSQL, MySQL and SQLite, whose tables show one moment",
    "engine/api_scan.hpp": "the port of an API",
    "engine/child_rows.cpp": "rows that are made from those of a parent",
}
SINKS = {
    "tables/sync/sql_sink.cpp": "PostgreSQL, MySQL, SQLite and DuckDB",
    "connectors/adbc/warehouse.cpp": "a warehouse may lack transactions, locks and cheap statements",
    "formats/sinks/file_sink.cpp": "files, folders and S3",
    "formats/sinks/workbook_sink.cpp": "one file for several tables",
}
PLANNERS = {
    "rows/column_plan.hpp": "decides the type of a column",
    "formats/table_layout.hpp": "assigns fields to those plans, for Parquet and ADBC",
    "tables/write/rows_plan.hpp": "likewise, for a SQL table",
    "tables/structure/table_plan.cpp": "a mirror's defaults, indexes and constraints",
    # test_a_derived_schema_holds_every_json_value needs its unions.
    "formats/avro/scalar_types.hpp": "Avro keeps mixed values in unions, which no column type describes",
    "connectors/opensearch/field_profile.hpp": "the mapping of an index, which sync does not write",
}
SPOOLS = {
    "rows/row_spool.hpp": "the rows of a table or file",
    "rows/spool_set.hpp": "several of those in one temporary file",
    "tables/verify/sorter.hpp": "the sorted digests of verify",
}
ENGINE_FOLDERS = ("engine/", "tables/sync/", "rows/", "core/scan_request", "core/input_observer")
SINK_FOLDERS = ("engine/", "tables/sync/", "formats/sinks/", "connectors/adbc/")


@pytest.mark.parametrize(
    ("pattern", "listed"),
    [
        (r"public (?:\w+::)?(?:TableSource|TableScan|ApiScan)\b", SOURCES),
        (r"public (?:tables::)?TableSink\b", SINKS),
        (r"(?m)^class (?:\w+Plan|TablePlanner|\w+Layout|\w+Profile|ScalarTypes)\b[^;]*\{", PLANNERS),
        (r"(?m)^class \w*Spool(?:Set)?\b[^;:]*[{:]", SPOOLS),
    ],
)
def test_each_is_listed(pattern, listed):
    assert {name for name in find(pattern) if not re.match("queues/|pipeline/|apps/(?!sync)", name)} == listed.keys()


@pytest.mark.parametrize(
    ("pattern", "folders"),
    [
        (r"dynamic_(?:pointer_)?cast", ENGINE_FOLDERS),
        (r'#include "connectors/', ENGINE_FOLDERS),
        (r"\bOutgoing\b", SINK_FOLDERS),
    ],
)
def test_the_engine_and_its_sinks_use_only_the_ports(pattern, folders):
    assert [name for name in find(pattern) if name.startswith(folders)] == []
