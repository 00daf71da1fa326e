# SPDX-License-Identifier: Apache-2.0
"""A result that may be wrong causes one warning, and ordinary use causes none."""

import pytest
from flow_support import action, append, copy, in_seconds, lines, make_webhook, serve, until  # noqa: F401
from program import run_cli


def count_after_stop(server, text):
    server.terminate()
    return server.log_files[-1].read_text().count(text)


@pytest.mark.parametrize(
    ("step", "warnings"),
    [
        ("header plain = 'a', traceparent = 'b'", 0),
        ("header note = char(97, 10, 98)", 1),
        ("header Host = 'a'", 1),
        ("key char(1)", 1),
    ],
)
def test_a_header_that_a_webhook_does_not_get(make_webhook, tmp_path, step, warnings):
    done = copy(tmp_path, "-", make_webhook().address, "--step", step, stdin="{}\n{}\n")
    assert (done.returncode, done.stderr.count("does not get a header")) == (0, warnings), done.stderr


def test_an_id_that_only_the_destination_remembers(serve, tmp_path):
    append(tmp_path / "in", ['{"k":17,"n":1}'])
    server = serve(
        action(sources=["file:in?follow=yes&id=k"], to=[{"name": "out", "url": "file:out"}]), FLEXI_QUEUE_KEEP_IDS="1s"
    )
    server.expect_ledger(stored=1)
    server.cli("messages", "replay", "--to", "orders@out", "--yes")
    server.expect_ledger(stored=2)
    assert "already had the id" not in server.log()

    def is_accepted_again():
        append(tmp_path / "in", ['{"k":17,"n":2}'])
        return server.get("/ledger")["stored"] > 2

    until(is_accepted_again, "the id is forgotten")
    assert (count_after_stop(server, "already had the id"), len(lines(tmp_path / "out"))) == (1, 1)


@pytest.mark.parametrize(("days", "warnings"), [(1, 0), (3, 1)])
def test_log_lines_beyond_the_retention(serve, days, warnings):
    server = serve(action(to=["log:"]), FLEXI_LOGS_RETENTION_AGE="2d")
    for _ in range(2):
        server.send({"message": "a", "time": in_seconds(-days * 86_400).isoformat()}, ack="stored")
    assert count_after_stop(server, "older than the retention") == warnings


@pytest.mark.parametrize("query", ["", "?heartbeat=5"])
def test_the_query_of_amqp_uri(tmp_path, query):
    done = run_cli("check-config", cwd=tmp_path, settings={"AMQP_URI": f"amqp://me:a%3Fb@127.0.0.1/{query}"})
    assert (done.returncode, "has a query" in done.stderr) == (0, bool(query))


def test_a_new_data_folder_away_from_the_configuration(tmp_path):
    file, elsewhere = tmp_path / "flexiconnect.toml", tmp_path / "elsewhere"
    file.write_text(action(sources=["file:in?follow=yes"], to=["file:out"]))
    elsewhere.mkdir()

    def warns(folder, **settings):
        return "without positions" in run_cli("check-config", "--config", file, cwd=folder, settings=settings).stderr

    assert warns(elsewhere)
    assert not warns(tmp_path) and not warns(elsewhere, FLEXI_DATA_DIR=str(tmp_path / "data"))
    (elsewhere / "flexiconnect-data").mkdir()
    assert not warns(elsewhere)
