# SPDX-License-Identifier: Apache-2.0
"""Folders of many files, most of which the source keeps only in packed form."""

import gzip
import os
import shutil

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import append_lines, copying, execute_sql, run_copy
from waiting import eventually


def fill(folder, count, lines_each=1):
    """Returns the files and all their lines, in the order of reading."""
    files, lines = [], []
    for number in range(count):
        files.append(folder / f"lake/day={number // 100}/part{number % 100}.log")
        files[-1].parent.mkdir(parents=True, exist_ok=True)
        lines += [b"file %d line %d" % (number, line) for line in range(lines_each)]
        append_lines(files[-1], lines[-lines_each:])
    return files, lines


def read(folder, *flags, source="lake"):
    return run_copy(folder, source, "-", "--data-dir=data", *flags).stdout.splitlines()


def test_a_file_adds_a_few_dozen_bytes_to_the_position(tmp_path):
    _, lines = fill(tmp_path, 1000)
    assert read(tmp_path) == lines
    [[size]] = execute_sql(tmp_path, "SELECT length(CAST(checkpoint AS BLOB)) FROM journal_sources")
    assert size < 45 * 1000


@pytest.mark.parametrize("source", ["lake", "lake/*/*"])
def test_changes_among_finished_and_unread_files_are_noticed(tmp_path, source):
    files, lines = fill(tmp_path, 300, 2)
    os.link(files[0], files[0].with_name("same.log"))
    assert read(tmp_path, "--limit=301", source=source) == lines[:301]

    append_lines(files[1], [b"appended"])
    files[2].with_name("part2b.log").write_bytes(b"late\n")
    files[3].write_bytes(b"overwritten\n")
    (tmp_path / "new").write_bytes(files[4].read_bytes() + b"extended\n")
    (tmp_path / "new").replace(files[4])
    files[5].rename(files[5].with_name("renamed.log"))
    files[6].with_suffix(".log.gz").write_bytes(gzip.compress(files[6].read_bytes()))
    files[6].unlink()
    files[7].rename(tmp_path / "away")
    files[299].rename(files[0].with_name("first.log"))
    files[298].unlink()
    changes = [b"appended", b"late", b"overwritten", b"extended"]
    assert read(tmp_path, source=source) == lines[-2:] + changes + lines[301:-4]

    (tmp_path / "away").rename(files[7])
    assert read(tmp_path, source=source) == []


def test_finished_and_unread_files_may_be_rotated_out_of_the_pattern(tmp_path):
    files, lines = fill(tmp_path, 9)
    assert read(tmp_path, "--limit=4", source="lake/*/*.log") == lines[:4]
    append_lines(files[1], [b"last"])
    shutil.copy(files[1], files[1].with_suffix(".log.1"))
    files[1].write_bytes(b"after copying\n")
    files[7].rename(files[7].with_suffix(".log.1"))
    files[7].write_bytes(b"after renaming\n")
    expected = [lines[7], b"last", b"after copying", *lines[4:7], b"after renaming", lines[8]]
    assert read(tmp_path, source="lake/*/*.log") == expected
    assert read(tmp_path, source="lake/*/*.log") == []


def test_many_followed_files_may_still_grow(tmp_path):
    files, lines = fill(tmp_path, 200)
    output = tmp_path / "out.log"
    with copying(tmp_path, "lake?follow=yes", "out.log"):
        for number in range(3):
            eventually(lambda: output.exists() and output.read_bytes().splitlines() == lines, "all lines arrive")
            lines.append(b"more %d" % number)
            append_lines(files[5], lines[-1:])


@pytest.mark.slow
def test_kills_in_more_files_than_can_be_followed_lose_and_double_nothing(tmp_path):
    _, lines = fill(tmp_path, 10_001, 100)
    output = tmp_path / "out.log"
    output.touch()
    for _ in range(3):
        size = output.stat().st_size
        with copying(tmp_path, "lake", "out.log") as copy:
            eventually(lambda size=size: output.stat().st_size > size or copy.process.poll() == 0, "the output grows")
    run_copy(tmp_path, "lake", "out.log", "--data-dir=data")
    assert output.read_bytes().splitlines() == lines
    assert "without follow" in run_copy(tmp_path, "lake?follow=yes", "-", "--drain", status=1).said
