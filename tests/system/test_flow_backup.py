# SPDX-License-Identifier: Apache-2.0
"""Backup and restore of the journal."""

import contextlib
import shutil
import socket
import sqlite3

import pytest
from flow_support import action, append, expect_lines, in_seconds, numbered, serve  # noqa: F401  fixture
from program import run_cli


def epoch_of(database):
    with contextlib.closing(sqlite3.connect(database)) as connection:
        return connection.execute("SELECT epoch FROM journal_state").fetchone()[0]


@pytest.fixture
def saved(serve, tmp_path):  # noqa: F811
    """A running server whose backup has three pending messages and a delayed one."""
    append(tmp_path / "in", numbered(0, 3))
    server = serve(action(sources=["file:in?follow=yes"], to=[{"name": "erp", "url": "file:later/out"}]))
    server.send({}, at=in_seconds(3600))
    server.expect_ledger(in_flight=4)
    assert run_cli("backup", tmp_path / "saved.db", "--data-dir", server.data_dir).returncode == 0
    return server


def restore(server, *options):
    """Replaces the server's data by the backup, and returns what `restore` reported."""
    server.terminate()
    shutil.rmtree(server.data_dir)
    backup = server.folder / "saved.db"
    before = backup.read_bytes()
    restored = run_cli("restore", backup, "--data-dir", server.data_dir, *options)
    assert restored.returncode == 0, restored.stderr
    assert backup.read_bytes() == before
    assert epoch_of(backup) != epoch_of(server.data_dir / "flexiconnect.db")
    (server.folder / "later").mkdir(exist_ok=True)
    server.start()
    return restored.stderr


def test_a_restored_backlog_is_delivered_and_its_source_resumes(saved, tmp_path):
    report = restore(saved)
    assert all(part in report for part in ("4 orders@erp", "source orders@file:in", "destination orders@erp")), report
    append(tmp_path / "in", numbered(3, 5))
    expect_lines(tmp_path / "later/out", numbered(0, 5))
    saved.expect_ledger(accepted=6, stored=5, in_flight=1)


def test_a_backlog_can_be_restored_as_dead_letters(saved, tmp_path):
    restore(saved, "--queued", "park")
    assert all("backup was restored" in letter["reason"] for letter in saved.expect_dead_letters(4))
    saved.expect_ledger(dead_lettered=4, stored=0, in_flight=0)
    append(tmp_path / "in", numbered(3, 5))
    expect_lines(tmp_path / "later/out", numbered(3, 5))


def test_a_destination_that_has_moved_on_neither_skips_nor_repeats(saved, tmp_path):
    (tmp_path / "later").mkdir()
    append(tmp_path / "in", numbered(3, 6))
    expect_lines(tmp_path / "later/out", numbered(0, 6))
    restore(saved, "--queued", "keep")
    append(tmp_path / "in", numbered(6, 8))
    expect_lines(tmp_path / "later/out", numbered(0, 8))


def test_restore_says_what_each_source_will_do(serve, tmp_path):  # noqa: F811
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        host = f"127.0.0.1:{closed.getsockname()[1]}"
        resumes, tracked = "resumes at the position in the backup", "its server tracks the position"
        expected = {
            "file:100%25?follow=yes": resumes,
            "file:/dev/null": "has no position",
            "cron:0 7 1 1 *": "may repeat the last scheduled time",
            f"events://{host}": resumes,
            f"http://{host}/orders?changes=a#every=1h": resumes,
            f"s3://id:secret@lake/in/?endpoint=http://{host}": resumes,
            f"postgres://{host}/shop/orders": resumes,
            f"postgresql://{host}/shop?changes=orders": "stops if its replication slot has advanced",
            f"mysql://{host}/shop/orders": resumes,
            f"mysql://{host}/shop?changes=orders": "reads the changes since the backup again if the binary log",
            f"mongodb://{host}/shop/orders": "reads the changes since the backup again if the oplog",
            "sqlite:shop.db?table=orders&cursor=id": resumes,
            "sqlite:shop.db?changes=orders": "reads the rows appended since the backup again",
            f"amqp://{host}?queue=orders": "a queue does not repeat",
            **{f"{scheme}://{host}/orders": tracked for scheme in ("kafka", "nats", "redis", "mqtt")},
            **{f"{scheme}://127.0.0.1:0": "has no position" for scheme in ("syslog", "otlp")},
        }
        server = serve(
            action(sources=[{"name": f"s{number}", "url": url} for number, url in enumerate(expected)], to=["file:out"])
        )
        assert run_cli("backup", tmp_path / "saved.db", "--data-dir", server.data_dir).returncode == 0
        server.kill()
    report = run_cli("restore", tmp_path / "saved.db", "--queued", "keep", "--data-dir", tmp_path / "new").stderr
    assert [
        url for number, (url, text) in enumerate(expected.items()) if f"source orders@s{number}: {text}" not in report
    ] == [], report


def test_a_backup_that_is_copied_into_place_begins_a_new_epoch(saved, tmp_path):
    database, epoch = saved.data_dir / "flexiconnect.db", epoch_of(tmp_path / "saved.db")
    saved.restart()
    assert epoch_of(database) == epoch
    restore(saved)
    saved.terminate()
    assert "copied into place" not in saved.log()
    shutil.rmtree(saved.data_dir)
    saved.data_dir.mkdir()
    shutil.copy(tmp_path / "saved.db", database)
    saved.start()
    saved.restart()
    assert epoch_of(database) != epoch
    assert saved.log().count("copied into place") == 1


@pytest.mark.parametrize("has_server", [False, True])
def test_a_backup_names_the_copies_that_it_omits(serve, tmp_path, has_server):  # noqa: F811
    folder = serve("").data_dir if has_server else tmp_path / "own"
    assert "not included" not in run_cli("backup", tmp_path / "first.db", "--data-dir", folder).stderr
    (tmp_path / "in").write_text("one\n")
    assert run_cli("copy", tmp_path / "in", "-", "--data-dir", folder).stdout == "one\n"
    assert f"save the folder {folder}/copies" in run_cli("backup", tmp_path / "second.db", "--data-dir", folder).stderr

    shutil.copytree(folder / "copies", tmp_path / "new/copies")
    append(tmp_path / "in", ["two"])
    assert run_cli("copy", tmp_path / "in", "-", "--data-dir", tmp_path / "new").stdout == "two\n"
