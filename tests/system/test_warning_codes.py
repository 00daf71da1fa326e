# SPDX-License-Identifier: Apache-2.0
"""A warning has the same code everywhere, fails a strict copy, and can be silenced."""

import contextlib
import json
import sqlite3

import pytest
from flow_support import action, append, copy, lines, numbered, serve, until  # noqa: F401
from program import run_cli

CODE = "csv-null-ambiguous"
AMBIGUOUS = ['{"a":1,"note":null}', '{"a":2,"note":""}']
TYPO = ("--step", "where $.typo IS NULL")


def codes(answer):
    return [each["code"] for each in answer["diagnostics"]]


def execute(file, script):
    with contextlib.closing(sqlite3.connect(file)) as database:
        database.executescript(script)


@pytest.mark.parametrize(("flags", "status", "end"), [([], 0, "complete"), (["--strict"], 1, "warned")])
def test_a_copy_prints_and_lists_it(tmp_path, flags, status, end):
    append(tmp_path / "in.jsonl", AMBIGUOUS)
    done = copy(tmp_path, "in.jsonl", "out.csv", "--json", *flags)
    summary = json.loads(done.stdout)
    assert (done.returncode, summary["end"], summary["written"], codes(summary)) == (status, end, 2, [CODE])
    line = "warning: [{code}] {subject}: {problem} ({remedy})".format(**summary["diagnostics"][0])
    assert done.stderr.splitlines().count(line) == 1 and "out.csv" in line


def test_a_strict_copy_stops_following_and_loses_nothing(tmp_path):
    append(tmp_path / "in", numbered(0, 20_000))
    arguments = ("file:in?follow=yes", "out", "--strict", *TYPO)
    stopped = copy(tmp_path, *arguments)
    assert stopped.returncode == 1 and "--strict has stopped" in stopped.stderr
    append(tmp_path / "in", numbered(20_000, 20_010))
    resumed = copy(tmp_path, *arguments, "--drain", "--silence", "field-never-found")
    assert resumed.returncode == 0 and "warning:" not in resumed.stderr
    assert lines(tmp_path / "out") == numbered(0, 20_010)


def test_a_strict_copy_reads_a_pipe_to_its_end(tmp_path):
    done = copy(tmp_path, "-", "-", "--strict", *TYPO, stdin="\n".join(numbered(0, 100_000)))
    assert (done.returncode, len(done.stdout.splitlines())) == (1, 100_000)


def test_a_strict_copy_that_does_not_start_keeps_its_position(tmp_path):
    append(tmp_path / "in", numbered(0, 1))
    copy(tmp_path, "in", "out")
    append(tmp_path / "in", numbered(1, 2))
    for _ in range(2):
        done = copy(tmp_path, "in", "out", "--strict", "--step", "where true")
        assert done.returncode == 1 and "[copy-options-changed]" in done.stderr
    assert lines(tmp_path / "out") == numbered(0, 1)
    copy(tmp_path, "in", "out", "--step", "where true")
    assert lines(tmp_path / "out") == numbered(0, 2)


def test_a_note_does_not_fail_a_strict_copy(tmp_path):
    append(tmp_path / "in.csv", ["name,2026", "a,1"])
    done = copy(tmp_path, "in.csv", "-", "--strict")
    assert done.returncode == 0 and "note: [csv-header-guessed] in.csv: " in done.stderr


@pytest.mark.parametrize("mode", ["--drain", "--dry-run"])
def test_a_strict_mirror_does_not_start_with_a_mistyped_pattern(tmp_path, mode):
    execute(tmp_path / "a.db", "CREATE TABLE secrets (id INTEGER PRIMARY KEY)")
    command = ("mirror", "a.db", "b.db", "--strict", "--json", "--data-dir", "data", mode)
    for _ in range(2):
        done = run_cli(*command, "--exclude=secret_*", cwd=tmp_path)
        assert (done.returncode, codes(json.loads(done.stdout))) == (1, ["pattern-unmatched"])
    assert not (tmp_path / "b.db").exists()
    assert run_cli(*command, cwd=tmp_path).returncode == 0


def test_cell_options_do_not_hide_the_warning_of_a_replay(tmp_path):
    execute(tmp_path / "a.db", "CREATE TABLE t (id INTEGER PRIMARY KEY, n INTEGER CHECK (typeof(n) <> 'text'))")
    append(tmp_path / "in.csv", ["id,n", "1,none", "1,2"])
    to = "a.db?table=t&upsert=id"
    assert copy(tmp_path, "in.csv", to).returncode == 1
    done = copy(tmp_path, "in.csv?null=none", to, "--retry-failed")
    assert done.returncode == 0 and "a replayed message overwrites" in done.stderr, done.stderr


def test_a_retry_with_new_cell_options_says_that_earlier_rows_stay(tmp_path):
    execute(tmp_path / "a.db", "CREATE TABLE t (name TEXT, n INTEGER CHECK (typeof(n) <> 'text'))")
    append(tmp_path / "in.csv", ["name,n", "NA,1", "Ada,NA"])
    notice = "do not change the rows that earlier runs wrote"
    for flags in ([], ["--retry-failed"]):
        assert notice not in copy(tmp_path, "in.csv", "a.db?table=t", *flags).stderr
    done = copy(tmp_path, "in.csv?null=NA", "a.db?table=t", "--retry-failed")
    assert done.returncode == 0 and notice in done.stderr, done.stderr


@pytest.mark.parametrize(
    ("command", "code"), [("check-config", "expression-overridden"), ("try orders", "name-ambiguous")]
)
def test_checks_print_it_unless_it_is_silenced(tmp_path, command, code):
    flow = action(to=[{"url": "file:out", "when": "id != ''"}], when="false")

    def count(setting):
        (tmp_path / "flexiconnect.toml").write_text(setting + flow)
        done = run_cli(*command.split(), cwd=tmp_path, stdin='{"id":1}')
        assert done.returncode == 0, done.stderr
        return done.stderr.count(f"warning: [{code}] ")

    assert (count(""), count(f'silence_warnings = ["{code}"]\n')) == (1, 0)


def test_an_unknown_code_is_refused(tmp_path):
    for done in (
        copy(tmp_path, "-", "-", "--silence", "value-rouned"),
        run_cli("check-config", cwd=tmp_path, settings={"FLEXI_SILENCE_WARNINGS": "value-rouned"}),
        run_cli("warnings", "value-rouned"),
    ):
        assert done.returncode != 0 and "did you mean value-rounded?" in done.stderr


def test_a_server_shows_it_until_the_action_changes(serve, tmp_path):
    append(tmp_path / "in", AMBIGUOUS)
    source = {"sources": ["file:in?follow=yes"], "steps": [TYPO[1]]}
    server = serve(action(to=["file:out.csv?format=csv"], **source), FLEXI_SILENCE_WARNINGS="field-never-found")
    server.expect(lambda: {"codes": codes(server.get("/flows")[0])}, {"codes": [CODE]})
    assert CODE in codes(server.get("/system"))
    assert f"warning: [{CODE}] actions.orders: " in server.cli("status")
    [event] = until(lambda: [json.loads(line) for line in server.log().splitlines() if CODE in line], "it is logged")
    assert (event["level"], event["code"], event["action"]) == ("warning", CODE, "orders")
    server.reload(action(to=["file:out.jsonl"], **source))
    assert codes(server.get("/flows")[0]) == []
