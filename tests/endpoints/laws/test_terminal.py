# SPDX-License-Identifier: Apache-2.0
"""A command on a terminal has the same result as in a script, although it also prepares and shows its progress."""

import datetime
import decimal
import re
import signal
import subprocess

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from history_ends import comparable, open_history_end
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from program import BINARY, clean_environment
from sql_databases import ENGINES
from syncing import bucket  # noqa: F401
from terminal import Terminal
from waiting import eventually

COLUMNS = {"id": "integer PRIMARY KEY", "name": "varchar(20)", "total": "decimal(8,2)", "at": "timestamp"}
ROWS = [
    {"id": n, "name": "Zoë", "total": decimal.Decimal(n) / 4, "at": datetime.datetime(2024, 1, n, 12)}
    for n in range(1, 4)
]
FILES = ["csv", "jsonl", "parquet", "xlsx"]
SAMPLE = {"postgres", "mysql", "sqlite", "csv"}


def routes(names):
    """From each end into PostgreSQL, and into each from SQLite."""
    for name in names:
        marks = [] if name in SAMPLE else [pytest.mark.extended]
        yield pytest.param(name, "postgres", marks=marks)
        if name not in ("api", "mongodb"):
            yield pytest.param("sqlite", name, marks=marks)


def open_ends(request, source_name, destination_name):
    source = open_history_end(request, source_name, "source")
    source.put(COLUMNS, ROWS)
    return source, open_history_end(request, destination_name, "destination")


def on_terminal(folder, *arguments):
    with Terminal([BINARY, *arguments], columns=200, cwd=folder, env=clean_environment({})) as terminal:
        assert terminal.wait() == 0, terminal.said()
        return terminal.said()


@pytest.mark.parametrize(
    ("source_name", "destination_name"), routes([*ENGINES, *ADBC_ENDS, *FILES, "s3", "api", "mongodb"])
)
def test_sync(request, tmp_path, source_name, destination_name):
    source, destination = open_ends(request, source_name, destination_name)
    command = [tmp_path, "sync", source.address, destination.address, "--key=id"]
    cursor = ["--cursor=at"] if source_name in ENGINES and destination_name in ENGINES else []
    on_terminal(*command, "--dry-run")
    assert destination.read() == []
    for flags in ([], cursor, cursor, []):
        on_terminal(*command, *flags)
        assert comparable(destination.read()) == comparable(ROWS)


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
def test_sync_of_a_database_estimates_its_rows(request, tmp_path, engine):
    source, destination = open_ends(request, engine, "sqlite")
    source.database.sql("ANALYZE TABLE t" if engine == "mysql" else "ANALYZE t")
    said = on_terminal(tmp_path, "sync", source.database.address(), destination.database.address())
    assert "0 of about 3 rows" in said
    assert comparable(destination.read()) == comparable(ROWS)


@pytest.mark.parametrize(("source_name", "destination_name"), routes([*ENGINES, *FILES, "api"]))
def test_inspect_and_copy(request, tmp_path, source_name, destination_name):
    source, destination = open_ends(request, source_name, destination_name)
    assert "total" in on_terminal(tmp_path, "inspect", source.address)
    creation = [] if destination_name in FILES else ["--create"]
    on_terminal(tmp_path, "copy", source.address, destination.address, "--replace", *creation)
    assert comparable(destination.read()) == comparable(ROWS)


@pytest.mark.parametrize("source_name", ["postgres", "mysql"])
@pytest.mark.parametrize("destination_name", ["postgres", "sqlite"])
def test_mirror_and_verify(request, tmp_path, source_name, destination_name):
    source, destination = open_ends(request, source_name, destination_name)
    databases = [source.database.address(), destination.database.address()]
    on_terminal(tmp_path, "mirror", *databases, "--dry-run")
    on_terminal(tmp_path, "mirror", *databases, "--drain")
    assert comparable(destination.read()) == comparable(ROWS)
    on_terminal(tmp_path, "verify", *databases)


@pytest.mark.parametrize(("command", "table", "destination"), [("copy", "t", "t.csv"), ("mirror", "", "sqlite:new.db")])
def test_ctrl_c_before_it_has_caught_up_is_reported(request, tmp_path, command, table, destination):
    source, _ = open_ends(request, "postgres", "csv")
    arguments = [BINARY, command, source.database.address(table), destination]
    for has_caught_up in (False, True):
        with source.database.connect() as blocker:
            if not has_caught_up:
                blocker.cursor().execute("BEGIN; LOCK t")
            with Terminal(arguments, columns=200, cwd=tmp_path, env=clean_environment({})) as terminal:
                terminal.expect("caught up; following" if has_caught_up else " read, ")
                terminal.process.send_signal(signal.SIGINT)
                terminal.wait()
                assert ("run the same command again" in terminal.said()) != has_caught_up, terminal.said()
            blocker.cursor().execute("ROLLBACK")


def test_a_progress_line_fits_the_window(request, tmp_path):
    source, destination = open_ends(request, "postgres", "sqlite")
    source.database.sql(f"ALTER TABLE t RENAME TO {'t' * 60}")
    databases = [source.database.address(), destination.database.address()]
    for command in (["sync", "--dry-run"], ["mirror", "--drain"], ["verify"]):
        with Terminal([BINARY, *command, *databases], columns=40, cwd=tmp_path, env=clean_environment({})) as terminal:
            assert terminal.wait() == 0, terminal.said()
            overwritten = re.findall(r"\x1b\[K([^\r\n]*)\r", terminal.said())
        assert 0 < max(map(len, overwritten)) <= 37, command


def test_a_password_stays_hidden_and_echo_returns(tmp_path, make_api):
    arguments = [BINARY, "send", "auth", "email=ada@example.com", f"--url={make_api(lambda _: b'{}').url}"]
    with Terminal(arguments, cwd=tmp_path, env=clean_environment({})) as terminal:
        terminal.expect("assword")
        assert not terminal.echoes()
        terminal.process.send_signal(signal.SIGSTOP)
        subprocess.run(["stty", "echo"], stdin=terminal.device, check=True)  # as a shell does after Ctrl-Z
        terminal.process.send_signal(signal.SIGCONT)
        eventually(lambda: not terminal.echoes(), "echo is off again")
        terminal.process.send_signal(signal.SIGINT)
        assert terminal.wait() == -signal.SIGINT
        assert terminal.echoes()
