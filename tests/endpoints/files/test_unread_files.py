# SPDX-License-Identifier: Apache-2.0
"""A file that a source names is read, or else reported."""

import gzip
import os
import subprocess

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import run_copy
from flow_support import action, expect_lines, lines, make_webhook, received, serve, until  # noqa: F401
from program import BINARY, clean_environment


def make_files(folder, *names):
    for name in names:
        (folder / name).parent.mkdir(parents=True, exist_ok=True)
        (folder / name).write_text(name + "\n")


def test_two_stars_match_every_depth(tmp_path):
    wanted = ["logs/a.log", "logs/b/a.log", "logs/b/c/d/a.log"]
    make_files(tmp_path, *wanted, "logs/.hidden/a.log")
    (tmp_path / "logs/b/loop").symlink_to("..")
    for pattern in ("logs/**/*.log", "logs/**", "**.log", f"{tmp_path}/**/*/**/a.log"):
        assert sorted(run_copy(tmp_path, pattern, "-", "--peek").stdout.decode().split()) == wanted, pattern
    run_copy(tmp_path, "logs/**/*.log", "logs/b/c/out.log", status=1)
    assert not (tmp_path / "logs/b/c/out.log").exists()


@pytest.mark.parametrize(
    ("source", "mode"), [("logs/*/*.log", 0), ("logs/*/x.log", 0), ("logs/**/*.log?follow=yes", 0o400)]
)
def test_an_unreadable_folder_is_an_error(tmp_path, source, mode):
    make_files(tmp_path, "logs/a/x.log", "logs/b/x.log")
    unprivileged = ["setpriv", "--bounding-set=-all", "--inh-caps=-all"] if os.geteuid() == 0 else []
    (tmp_path / "logs/a").chmod(mode)
    done = subprocess.run(
        [*unprivileged, BINARY, "copy", source, "-", "--drain"],
        cwd=tmp_path,
        env=clean_environment({}),
        capture_output=True,
        text=True,
        timeout=60,
    )
    (tmp_path / "logs/a").chmod(0o700)
    assert (done.returncode, done.stdout) == (1, "logs/b/x.log\n"), done.stderr
    assert "logs/a" in done.stderr and "Permission denied" in done.stderr
    assert run_copy(tmp_path, source, "-", "--drain").stdout == b"logs/a/x.log\n"


@pytest.mark.parametrize(
    ("name", "broken", "whole", "reason"),
    [
        ("a.csv", b"\xe4\n1\n", b"n\n1\n", "not valid UTF-8"),
        pytest.param(
            "a.gz",
            gzip.compress(b'{"n":"1"}\n')[:-8],
            gzip.compress(b'{"n":"1"}\n'),
            "ends too early",
            marks=pytest.mark.long,
        ),
    ],
    ids=["csv", "gzip"],
)
def test_a_followed_file_fails_visibly_and_recovers(serve, make_webhook, tmp_path, name, broken, whole, reason):
    recipient = make_webhook()
    make_files(tmp_path, "in/b")
    (tmp_path / "in" / name).touch()
    server = serve(
        action(sources=["file:in?follow=yes&format=auto"], to=["file:out"]),
        FLEXI_ALERTS_AFTER="0",
        FLEXI_ALERTS_INTERVAL="50ms",
        FLEXI_ALERTS_TO=recipient.url,
    )
    expect_lines(tmp_path / "out", ["in/b"])
    (tmp_path / "in" / name).write_bytes(broken)
    [row] = until(lambda: server.rows("sources", "failing"), "the source is failing")
    assert name in row["because"] and reason in row["because"]
    until(lambda: any(reason in alert for alert in received(recipient)), "it alerts")
    until(
        lambda: any(
            row.startswith("flexi_source_failing") and row.endswith(" 1")
            for row in server.http.get("/metrics").text.splitlines()
        ),
        "the metric",
    )
    make_files(tmp_path, "in/c")
    until(lambda: "in/c" in lines(tmp_path / "out"), "other files are still read")
    with (tmp_path / "in" / name).open("r+b") as file:
        file.write(whole)
    until(lambda: not server.rows("sources", "failing"), "it recovers")
    server.expect_ledger(stored=3)
    assert sorted(lines(tmp_path / "out")) == ["in/b", "in/c", '{"n":"1"}']


def test_a_followed_json_file_is_read_after_a_cut_line(serve, tmp_path):
    (tmp_path / "a.json").write_text('{"n":1}\n{"n":\n{"n":3}\n{"n":4}\n')
    server = serve(action(sources=["file:a.json?follow=yes&format=json"], to=["file:out"]))
    expect_lines(tmp_path / "out", ['{"n":1}', '{"n":3}', '{"n":4}'])
    assert "a.json:2" in server.expect_dead_letters(1)[0]["reason"]
