# SPDX-License-Identifier: Apache-2.0
"""Hooks and CSV files fill a PostgreSQL table with the same values, whatever buffers their records."""

import pathlib
import re
import subprocess

import pytest

from cluster_support import cluster  # noqa: F401, isort: skip
from flow_support import action, copy, serve, until  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY

MANUAL = pathlib.Path(__file__).parents[2] / "docs/connectors/webhooks.md"


@pytest.fixture
def start(request, buffer, cluster, serve):
    if buffer == "shared":
        return lambda text: cluster.add(text).start()
    settings = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if buffer == "rabbitmq" else {}
    return lambda text: serve(text, **settings)


def rows(cluster, query, count):
    return until(lambda: len(found := cluster.sql(query)) >= count and found, f"{query} has {count} rows")


@pytest.mark.parametrize("buffer", ["embedded", "shared"])
def test_a_sensors_get_becomes_a_row_as_in_the_manual(start, cluster):
    table, settings, command = re.findall(
        r"```\w+\n(.*?)```", MANUAL.read_text().partition("### GET and HTML forms")[2], re.DOTALL
    )[:3]
    assert len(settings.splitlines()) <= 10
    cluster.sql(table)
    server = start(re.sub(r'postgres://[^"]+', cluster.table("readings"), settings))
    for _ in range(2):
        subprocess.run(["sh", "-c", command.replace("localhost:8080", server.url)], check=True, capture_output=True)
    assert rows(cluster, "SELECT sensor, temperature::text FROM readings", 2) == [("attic", "21.50")] * 2


@pytest.mark.parametrize("buffer", ["copy", "embedded", "shared", "rabbitmq"])
def test_cells_are_read_as_their_source_says(start, buffer, cluster, tmp_path):
    for table in ("plain", "own", "guessed"):
        cluster.sql(f"CREATE TABLE {table} (message_id text UNIQUE, amount numeric, day date, note text, tags jsonb)")
    (tmp_path / "in.csv").write_text("amount;day;note;tags\n1.234;03.04.2026;n/a;[1]\n")
    (tmp_path / "mixed-1.csv").write_text("amount,note\n1.234,commas\n")
    (tmp_path / "mixed-2.csv").write_text("amount;note\n1.234;ambiguous\n5;semicolons\n")
    flows = {
        "named": [
            f"file:{tmp_path}/in.csv?format=csv&decimal=,&dates=dmy&null=n/a",
            cluster.table("plain"),
            cluster.table("own?decimal=."),
        ],
        "mixed": [f"file:{tmp_path}/mixed-*.csv?format=csv", cluster.table("guessed")],
    }
    if buffer == "copy":
        assert [copy(tmp_path, *addresses).returncode for addresses in flows.values()] == [0, 1]
    else:
        server = start("".join(action(name, sources=[source], to=to) for name, (source, *to) in flows.items()))
        assert "is ambiguous" in server.expect_dead_letters(1)[0]["reason"]
    for table, amount in (("plain", "1234"), ("own", "1.234")):
        assert rows(cluster, f"SELECT amount::text, day::text, note, tags FROM {table}", 1) == [
            (amount, "2026-04-03", None, [1])
        ]
    assert rows(cluster, "SELECT amount::text, note FROM guessed ORDER BY 1", 2) == [
        ("1.234", "commas"),
        ("5", "semicolons"),
    ]
    if buffer != "copy":
        server.cli("dlq", "replay", "--all")
        assert "is ambiguous" in server.expect_dead_letters(1)[0]["reason"], "a dead letter keeps its format"


@pytest.mark.parametrize("buffer", ["shared"])
def test_rows_pass_through_a_folder_of_parquet_files(start, cluster, tmp_path):
    install_duckdb(BINARY)
    (tmp_path / "in.csv").write_text("amount,day\n19.90,2026-04-03\n")
    export = action(
        "export",
        sources=[f"file:{tmp_path}/in.csv?format=csv"],
        to=[f"file:{tmp_path}/lake/?format=parquet&max_age=1s"],
    )
    cluster.sql("CREATE TABLE loaded (amount numeric, day date)")
    start(
        export
        + action(
            "load", sources=[f"file:{tmp_path}/lake/*.parquet?format=parquet&follow=yes"], to=[cluster.table("loaded")]
        )
    )
    assert rows(cluster, "SELECT amount::text, day::text FROM loaded", 1) == [("19.90", "2026-04-03")]
