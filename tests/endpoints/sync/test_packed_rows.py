# SPDX-License-Identifier: Apache-2.0
"""Between typed ends, `sync` without steps renders and parses no row as JSON."""

import itertools
import json
import os
import re
import subprocess

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from history_ends import comparable, open_history_end
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY, clean_environment
from sql_databases import ENGINES

ENDS = [*ENGINES, "adbc_duckdb", "parquet", "csv"]
COLUMNS = {"id": "integer PRIMARY KEY", "name": "varchar(20)"}
ROWS = 50


def json_rows(folder, *arguments):
    said = run(folder, "sync", *arguments, FLEXI_LOG_LEVEL="debug").stderr
    return int(re.search(r"(\d+) rows passed as JSON", said)[1])


@pytest.mark.parametrize("route", ["-".join(route) for route in itertools.product(ENDS, [*ENDS, "xlsx"])])
@pytest.mark.extended_unless(route=[f"{source}-{to}" for source, to in zip(ENDS, [*ENDS[1:], ENDS[0]], strict=True)])
def test_no_row_is_json(request, tmp_path, route):
    source, destination = map(open_history_end, [request] * 2, route.split("-"), ["in", "out"], strict=True)
    for night in ("first", "second"):
        rows = [{"id": number, "name": night if number % 2 else "same"} for number in range(ROWS)]
        source.put(COLUMNS, rows)
        assert json_rows(tmp_path, source.address, destination.address) == 0
        assert comparable(destination.read()) == comparable(rows)


def test_a_step_takes_json(request, tmp_path):
    source = open_history_end(request, "sqlite", "in")
    source.put(COLUMNS, [{"id": number, "name": "a"} for number in range(ROWS)])
    assert json_rows(tmp_path, source.address, "out.db", "--step=set $.name = upper($.name)") >= ROWS


@pytest.mark.parametrize("separators", [(",", ":"), (", ", ": "), (", ", ":")])
def test_json_lines_keep_their_bytes(tmp_path, separators):
    values = ["é", 'a"/\n', "x" * 300, None, 1.5, True, [1, {"a": None}], {}]
    rows = [{"id": number, "value": value} for number, value in enumerate(values)]
    text = "".join(json.dumps(row, separators=separators) + "\n" for row in [*rows, {"id": -1}, {"other": 1}, *rows])
    (tmp_path / "in.jsonl").write_text(text)
    run(tmp_path, "sync", "in.jsonl", "out.jsonl")
    assert (tmp_path / "out.jsonl").read_text() == text


def test_a_line_of_spaces_between_rows_is_no_row(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"a":1}\n  \n\t\n{"a":2}\n ')
    run(tmp_path, "sync", "in.jsonl", "out.db")
    run(tmp_path, "sync", "out.db", "out.csv")
    assert (tmp_path / "out.csv").read_text() == "a\n1\n2\n"


def test_json_text_in_avro_keeps_its_escapes(tmp_path):
    text = '{"value":1e9999}\n{"value":"\\u00e9"}\n'
    (tmp_path / "in.jsonl").write_text(text)
    run(tmp_path, "sync", "in.jsonl", "out.avro")
    assert run(tmp_path, "copy", "out.avro", "-").stdout == text


def test_a_field_after_many_batches_gets_a_column(tmp_path):
    count = 10_000
    (tmp_path / "in.jsonl").write_text('{"a":"x"}\n' * count + '{"b":2}\n' * count + '{"c":3}\n')
    run(tmp_path, "sync", "in.jsonl", "out.csv")
    assert (tmp_path / "out.csv").read_text() == "a,b,c\n" + "x,,\n" * count + ",2,\n" * count + ",,3\n"


@pytest.mark.slow
def test_duckdb_holds_large_values_less_than_three_times(tmp_path):
    count = 300
    install_duckdb(BINARY)
    with (tmp_path / "in.jsonl").open("w") as file:
        file.writelines(json.dumps({"id": number, "body": "x" * (1 << 20)}) + "\n" for number in range(count))
    command = [BINARY, "sync", "in.jsonl", "out.duckdb", "--key=id"]
    with subprocess.Popen(command, cwd=tmp_path, env=clean_environment({})) as process:
        _, status, usage = os.wait4(process.pid, 0)
    assert status == 0
    assert usage.ru_maxrss >> 10 < 3 * count
