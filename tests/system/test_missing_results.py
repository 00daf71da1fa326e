# SPDX-License-Identifier: Apache-2.0
"""When a command does less than its user expects, it says why."""

import contextlib
import sqlite3

import pytest
from flow_support import action, append, copy, lines, serve, until  # noqa: F401
from program import BINARY, clean_environment, run_cli
from terminal import Terminal

ROWS = ["id,state", "1,TX", "2,CA"]


def query(file, sql):
    with contextlib.closing(sqlite3.connect(file)) as database:
        return database.execute(sql).fetchall()


def test_a_repeated_load_names_a_table_that_is_gone(tmp_path):
    def says_missing():
        return "does not exist (--restart" in copy(tmp_path, "t.csv", "a.db", "--create").stderr

    append(tmp_path / "t.csv", ROWS)
    assert [says_missing(), says_missing()] == [False, False]
    query(tmp_path / "a.db", "DROP TABLE t")
    assert says_missing()
    (tmp_path / "a.db").unlink()
    assert says_missing()


@pytest.mark.parametrize("flag", ["--step=where ", "--when="])
@pytest.mark.parametrize(
    ("condition", "flags", "status", "rows"),
    [
        ("$.stat = 'TX'", [], 1, 2),
        ("$.stat = 'TX'", ["--silence=field-never-found"], 0, 0),
        ("$.state = 'NY'", [], 0, 0),
        ("$.stat = 'CA' OR $.state = 'TX'", [], 0, 1),
    ],
)
def test_a_misspelled_filter_does_not_empty_a_replaced_table(tmp_path, flag, condition, flags, status, rows):
    append(tmp_path / "t.csv", ROWS)
    copy(tmp_path, "t.csv", "a.db", "--create")
    done = copy(tmp_path, "t.csv", "a.db", "--replace", flag + condition, *flags)
    assert (done.returncode, len(query(tmp_path / "a.db", "SELECT * FROM t"))) == (status, rows), done.stderr


@pytest.mark.parametrize("end", ["\n", "\r\n"])
@pytest.mark.parametrize(("name", "content"), [("in.csv", ROWS), ("in.log", ["a", "b"]), ("in.jsonl", ["1", "2"])])
def test_a_followed_file_says_that_its_last_line_waits(tmp_path, name, content, end):
    def drain(text):
        with (tmp_path / name).open("ab") as file:
            file.write(text.encode())
        said = copy(tmp_path, f"{name}?follow=yes", "out", "--drain").stderr
        return "[last-line-waits]" in said, len(lines(tmp_path / "out"))

    assert drain(end.join(content)) == (True, 1)
    assert drain(end) == (False, 2)


def test_a_log_search_without_a_match_has_a_hint(serve):
    server = serve(action(to=["log:"]))
    server.send({"level": "ERROR", "msg": "failed", "status": 502})
    until(lambda: server.get("/logs"), "it is stored")
    hints = {"--field=level=error": "--severity", "--severity=ERROR": "lower case", "--field=status=>500": ">="}
    for flag, hint in hints.items():
        done = run_cli("tail", "--no-follow", flag, "--url", server.url)
        assert (done.returncode, done.stdout) == (0, "") and hint in done.stderr
    assert run_cli("tail", "--no-follow", "--severity=error", "--url", server.url).stderr == ""


def test_a_log_search_says_that_it_shows_only_the_newest_matches(serve, tmp_path):
    def search(*flags):
        done = run_cli("tail", "--no-follow", *flags, "--url", server.url)
        return [line.split()[-1] for line in done.stdout.splitlines()], "only the newest 10" in done.stderr

    texts = [f"fail{number}" for number in range(1200)]
    append(tmp_path / "in", texts)
    server = serve(action(sources=["file:in?follow=yes&format=lines"], to=["log:"]))
    until(lambda: search("-n1")[0] == texts[-1:], "all are stored")
    assert search("-q", "fail") == search("--since=1h") == (texts[-10:], True)
    assert search() == search("-q", "fail", "-n10") == (texts[-10:], False)
    assert search("-q", "fail1199") == (texts[-1:], False)
    assert search("-n1100") == (texts[-1100:], False)
    assert search("-n50000") == (texts, False)


def test_starting_a_copy_again_is_advised_only_with_its_conditions(tmp_path):
    append(tmp_path / "in", ['{"n":1}'])
    copy(tmp_path, "in", "a.jsonl", "b.jsonl")
    said = copy(tmp_path, "in", "a.jsonl", "b.jsonl", "--step", "where true").stderr
    assert "if the source still has all its messages, empty every destination and add --restart" in said


def test_only_a_terminal_gets_shortened_payloads(serve):
    server = serve(action(to=["log:"]))
    server.send({"msg": "x" * 500 + "finis"})
    until(lambda: "finis" in server.cli("messages", "search"), "it is listed whole")
    with Terminal([BINARY, "messages", "search", "--url", server.url], env=clean_environment({})) as terminal:
        terminal.expect("…")
        assert "finis" not in terminal.said()


@pytest.mark.parametrize(
    ("typed", "advice"),
    [
        ("serve", "without a command"),
        ("start", "without a command"),
        ("keys create x", "`flexiconnect keys add`"),
        ("users create x", "`flexiconnect users add`"),
        ("copy a b --craete", "mean --create?"),
        ("messages search --limt=3", "mean --limit?"),
    ],
)
def test_a_guessed_command_or_flag_gets_advice(tmp_path, typed, advice):
    done = run_cli(*typed.split(), cwd=tmp_path)
    assert done.returncode == 2 and advice in done.stderr, done.stderr
