# SPDX-License-Identifier: Apache-2.0
"""The systemd journal as a source."""

import contextlib
import json
import sqlite3

import pytest
from running import started  # noqa: I001  first: it extends the import path
from copying import copying, json_lines, run_copy
from flow_support import expect_lines
from journald_system import Journald


@pytest.fixture
def journal(tmp_path):
    with started(Journald, tmp_path) as system:
        yield system


def write(journal, *texts):
    journal.send("shop", [[f"MESSAGE={text}".encode()] for text in texts])


def drain(journal, options=""):
    return run_copy(journal.folder, journal.source("shop", f"format=text&{options}"), "-", "--drain")


def test_an_entry_keeps_all_its_fields(journal, tmp_path):
    text = "two\nlines " * 10_000
    journal.send("shop", [[b"MESSAGE=" + text.encode(), b"PRIORITY=3", b"TAG=a", b"TAG=b", b"RAW=\xff\0"]])
    [entry] = json_lines(run_copy(tmp_path, journal.source("shop", "follow=no"), "-").stdout)
    theirs = json.loads(journal.control("-t", "shop", "-o", "json"))
    assert (entry["message"], entry["severity"], entry["app"]) == (text, "error", "shop")
    assert (entry["pid"], entry["host"]) == (theirs["_PID"], theirs["_HOSTNAME"])
    assert entry["time"][:-1] in journal.control("-t", "shop", "-o", "short-iso-precise", "--utc")
    assert entry["fields"].items() >= {"TAG": ["a", "b"], "RAW": r"\xff\x00", "_UID": theirs["_UID"]}.items()


def test_entries_are_selected(journal):
    entries = ["MESSAGE=a UNIT=web.service PRIORITY=4", "MESSAGE=b UNIT=web-2.service", "MESSAGE=c PRIORITY=2"]
    journal.send("shop", [entry.encode().split() for entry in entries])
    for options, wanted in {
        "unit=web": b"a",
        "unit=web*": b"a b",
        "unit=!web": b"b c",
        "severity=warning": b"a c",
    }.items():
        assert drain(journal, options).stdout.split() == wanted.split()


def test_it_can_begin_at_the_end(journal):
    write(journal, "old")
    assert drain(journal, "begin=latest").stdout == b""
    write(journal, "new")
    assert drain(journal, "begin=latest").stdout == b"new\n"


def test_rotations_lose_nothing(journal, tmp_path):
    texts = [str(number) for number in range(600)]
    with copying(tmp_path, journal.source("shop"), "file:out") as copy:
        for first in range(0, len(texts), 100):
            write(journal, *texts[first : first + 100])
            journal.control("--rotate")
        expect_lines(tmp_path / "out", texts)
        assert "no longer has" not in copy.said()


@pytest.mark.parametrize("unread", [[], ["unread"]])
def test_only_the_deletion_of_unread_entries_is_a_loss(journal, unread):
    write(journal, "read")
    drain(journal)
    if unread:
        write(journal, *unread)
    journal.control("--rotate")
    for file in journal.directory.glob("*/*@*.journal"):
        file.unlink()
    write(journal, "next")
    done = drain(journal)
    assert (done.stdout, "no longer has" in done.said) == (b"next\n", bool(unread))


DAY = 86_400


@pytest.mark.parametrize("renumbers", [False, True])
def test_a_boot_whose_clock_is_behind_is_read(journal, renumbers):
    write(journal, "a")
    assert drain(journal).stdout == b"a\n"
    write(journal, "b")
    journal.reboot(-DAY, renumbers)
    write(journal, "c")
    done = drain(journal)
    assert (done.stdout, "no longer has" in done.said) == (b"b\nc\n", False)
    for shift, text in [(-2 * DAY, "d"), (-3 * DAY, "e")]:
        journal.reboot(shift, renumbers)
        write(journal, text)
    assert drain(journal).stdout == b"d\ne\n"
    assert drain(journal).stdout == b""


def test_boots_are_followed_whatever_their_clocks(journal, tmp_path):
    texts = []
    with copying(tmp_path, journal.source("shop"), "file:out"):
        for shift in (DAY, 0, -DAY, 0):
            journal.reboot(shift, renumbers=True)
            texts.append(str(len(texts)))
            write(journal, texts[-1])
            expect_lines(tmp_path / "out", texts)


def test_beginning_at_the_end_skips_all_boots(journal):
    write(journal, "old")
    journal.reboot(-DAY, renumbers=True)
    write(journal, "old too")
    assert drain(journal, "begin=latest").stdout == b""
    write(journal, "new")
    assert drain(journal, "begin=latest").stdout == b"new\n"


@pytest.mark.parametrize("unread", [[], ["unread"]])
def test_a_deleted_boot_is_a_loss_only_if_it_was_unread(journal, unread):
    write(journal, "read")
    if not unread:
        journal.reboot()
    drain(journal)
    if unread:
        write(journal, *unread)
        journal.reboot()
    journal.control("--rotate")
    for file in journal.directory.glob("*/*@*.journal*"):
        file.unlink()
    write(journal, "next")
    done = drain(journal)
    assert (done.stdout, "no longer has" in done.said) == (b"next\n", bool(unread))


def test_a_cursor_of_0_4_0_repeats_no_boot(journal, tmp_path):
    def copy_new():
        with copying(tmp_path, journal.source("shop"), "file:out", "--drain") as copy:
            copy.finish()
        return (tmp_path / "out").read_text().split()

    write(journal, "a")
    journal.reboot(renumbers=True)
    write(journal, "b")
    copy_new()
    cursor = json.loads(journal.control("-t", "shop", "-n", "1", "-o", "json"))["__CURSOR"]
    [state] = tmp_path.glob("data/**/flexiconnect.db")
    with contextlib.closing(sqlite3.connect(state)) as database, database:
        assert database.execute("UPDATE journal_sources SET checkpoint = ?", [cursor.encode()]).rowcount == 1
    write(journal, "c")
    journal.reboot(-DAY, renumbers=True)
    write(journal, "d")
    assert copy_new() == ["a", "b", "c", "d"]


def test_the_checkpoint_is_systemds_cursor(journal, tmp_path):
    write(journal, "one")
    with copying(tmp_path, journal.source("shop"), "file:out", "--drain") as copy:
        copy.finish()
    cursor = json.loads(journal.control("-n", "1", "-o", "json"))["__CURSOR"]
    assert any(cursor.encode() in file.read_bytes() for file in tmp_path.glob("data/**/flexiconnect.db*"))


def test_a_folder_without_a_journal_is_an_error(tmp_path):
    assert "no journal files" in run_copy(tmp_path, f"journald:?directory={tmp_path}", "-", "--no-wait", status=1).said
