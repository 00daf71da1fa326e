# SPDX-License-Identifier: Apache-2.0
"""A followed log loses and repeats no line, however it is rotated, linked or piped."""

import gzip
import os
import shutil
import signal
import time

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, run_copy
from waiting import eventually


class Log:
    def __init__(self, folder):
        self.folder, self.path, self.out = folder / "logs", folder / "logs/app.log", folder / "out"
        self.folder.mkdir()
        self.written, self.rotations = [], 0

    def write(self, path=None, count=3):
        with (path or self.path).open("a") as file:
            for _ in range(count):
                self.written.append(f"line {len(self.written)}")
                file.write(self.written[-1] + "\n")
        time.sleep(0.01)  # files are ordered by their time, which has a tick of several milliseconds

    def read(self):
        return self.out.read_text().splitlines() if self.out.exists() else []

    def wait(self):
        eventually(lambda: len(self.read()) >= len(self.written), f"{len(self.written)} lines", seconds=20)

    def next_name(self, pattern):
        self.rotations += 1
        return self.folder / pattern.format(self.rotations)


def rename(log):
    log.path.rename(log.next_name("app.log.{}"))


def rename_with_date(log):
    log.path.rename(log.next_name("app-2026-12-0{}.log"))


def compress(log):
    log.next_name("app.log.{}.gz").write_bytes(gzip.compress(log.path.read_bytes()))
    log.path.unlink()


def truncate(log):
    shutil.copy(log.path, log.next_name("app.log.{}"))
    os.truncate(log.path, 0)


def relink(log):
    (log.folder / "new").symlink_to(log.next_name("app.{}.log"))
    (log.folder / "new").rename(log.path)


def move_away(log):
    log.path.rename(log.folder.parent / log.next_name("old-{}").name)


def delete(log):
    log.path.unlink()


def start(log, rotate):
    if rotate is relink:
        relink(log)
    log.write()


@pytest.mark.parametrize(
    ("rotate", "source"),
    [
        *((rotate, "app.log") for rotate in (rename, compress, truncate, relink, move_away, delete)),
        (rename, "*.log"),
        (rename, "*"),
        (truncate, "*"),
        (compress, "*"),
    ],
)
def test_while_it_runs(tmp_path, rotate, source):
    log = Log(tmp_path)
    start(log, rotate)
    with copying(tmp_path, f"logs/{source}?follow=yes", "out") as copy:
        for _ in range(2):
            log.wait()
            log.write()
            rotate(log)
            log.write()
        log.wait()
        assert copy.stop() == 0, copy.said()
    assert log.read() == log.written


@pytest.mark.parametrize("rotate", [rename, rename_with_date, compress, truncate, relink])
@pytest.mark.parametrize("was_empty", [False, True])
def test_twice_while_it_is_down(tmp_path, rotate, was_empty):
    log = Log(tmp_path)
    start(log, rotate)
    if was_empty:
        os.truncate(log.path, 0)
        log.written.clear()
    with copying(tmp_path, "logs/app.log?follow=yes", "out", "--drain") as copy:
        copy.finish()
    for _ in range(2):
        log.write()
        rotate(log)
    log.write()
    with copying(tmp_path, "logs/app.log?follow=yes", "out") as copy:
        log.wait()
        assert copy.stop() == 0, copy.said()
    assert log.read() == log.written


def rotate_as_the_kubelet(log):
    for plain in log.folder.glob("app.log.*[0-9]"):
        plain.with_name(plain.name + ".gz").write_bytes(gzip.compress(plain.read_bytes()))
        plain.unlink()
    log.path.rename(log.next_name("app.log.20261221-07000{}"))


@pytest.mark.parametrize("source", ["logs/*.log", "containers/*.log"])
@pytest.mark.parametrize("follow", ["no", "yes"])
def test_the_kubelet_rotates_while_it_is_down(tmp_path, source, follow):
    log = Log(tmp_path)
    (tmp_path / "containers").mkdir()
    (tmp_path / "containers/web.log").symlink_to(log.path)
    for rotations in (0, 2, 3):
        for _ in range(rotations):
            log.write()
            rotate_as_the_kubelet(log)
        log.write()
        said = run_copy(tmp_path, f"{source}?follow={follow}", "out", "--drain", "--strict").said
        assert log.read() == log.written, said


def test_a_slow_worker_writes_to_the_renamed_file(tmp_path):
    log = Log(tmp_path)
    log.write()
    for _ in range(2):
        with copying(tmp_path, "logs/app.log?follow=yes", "out") as copy:
            log.wait()
            if not log.rotations:
                rename(log)
            log.write()
            log.wait()
            time.sleep(1.5)
            log.write(log.folder / "app.log.1")
            log.wait()
            assert copy.stop() == 0, copy.said()
        log.write(log.folder / "app.log.1")
    assert log.read() == log.written[:-3]


def test_a_followed_file_that_an_editor_replaces_is_not_repeated(tmp_path):
    log = Log(tmp_path)
    log.write()
    with copying(tmp_path, "logs/app.log?follow=yes", "out") as copy:
        log.wait()
        backup = log.path.rename(log.folder / "app.log~")
        shutil.copy(backup, log.path)
        log.write()
        log.wait()
        assert copy.stop() == 0, copy.said()
    assert log.read() == log.written


def test_a_named_pipe_outlives_its_writers(tmp_path):
    log = Log(tmp_path)
    os.mkfifo(log.path)
    with copying(tmp_path, "logs/app.log?follow=yes", "out") as copy:
        for _ in range(3):
            log.write()
            log.wait()
        assert copy.stop() == 0, copy.said()
    assert log.read() == log.written


@pytest.mark.parametrize("rotate", [rename, compress, truncate])
@pytest.mark.parametrize("follow", ["no", "yes"])
def test_a_pattern_that_includes_the_rotated_files_repeats_nothing(tmp_path, rotate, follow):
    log = Log(tmp_path)
    log.write()
    for _ in range(3):
        run_copy(tmp_path, f"logs/app.log*?follow={follow}", "out", "--drain")
        assert sorted(log.read()) == sorted(log.written)
        log.write()
        rotate(log)
        log.write()


def test_a_rotated_file_that_is_compressed_later_is_not_repeated(tmp_path):
    log = Log(tmp_path)
    log.write()
    with copying(tmp_path, "logs?follow=yes", "out") as copy:
        log.wait()
        rename(log)
        log.write()
        log.wait()
        rotated = log.folder / "app.log.1"
        (log.folder / "app.log.1.gz").write_bytes(gzip.compress(rotated.read_bytes()))
        rotated.unlink()
        time.sleep(2.5)  # a new file beside a log is given 2 s
        log.write()
        log.wait()
        assert copy.stop() == 0, copy.said()
    assert log.read() == log.written


def test_a_log_that_is_deleted_and_starts_alike_loses_no_line(tmp_path):
    log = Log(tmp_path)
    log.path.write_text("started\n")
    with copying(tmp_path, "logs/app.log?follow=yes", "out") as copy:
        eventually(log.read, "the first line")
        delete(log)
        time.sleep(3)
        log.path.write_text("started\nagain\n")
        eventually(lambda: "again" in log.read(), "the new log")
        assert copy.stop() == 0, copy.said()
    assert log.read() == ["started", "started", "again"]


@pytest.mark.parametrize(("count", "restarts"), [(2, True), (300, False)])
def test_an_idle_file_gets_a_line_and_leaves(tmp_path, count, restarts):
    log = Log(tmp_path)
    for number in range(count):
        log.written.append(f"first {number}")
        (log.folder / f"{number}.log").write_text(f"first {number}\n")
    if restarts:
        eventually(lambda: time.time() > (log.folder / "1.log").stat().st_ctime + 0.1, "the files count as idle")
        run_copy(tmp_path, "logs/*.log?follow=yes", "out", "--drain", "--data-dir", "data")
    log.write()
    with copying(tmp_path, "logs/*.log?follow=yes", "out") as copy:
        log.wait()
        copy.process.send_signal(signal.SIGSTOP)
        for number, leave in enumerate([move_away, delete], count - 2):
            log.path = log.folder / f"{number}.log"
            log.write()
            leave(log)
        copy.process.send_signal(signal.SIGCONT)
        log.wait()
    assert sorted(log.read()) == sorted(log.written)


@pytest.mark.parametrize(
    ("rotate", "source"),
    [
        *((each, "app.log") for each in (rename, rename_with_date, compress, truncate, relink)),
        (rename, "*.log"),
        (truncate, "*.log"),
    ],
)
def test_between_two_plain_copies(tmp_path, rotate, source):
    log = Log(tmp_path)
    start(log, rotate)
    for rotations in (0, 2, 1, 0):
        for _ in range(rotations):
            log.write()
            rotate(log)
        log.write()
        said = run_copy(tmp_path, f"logs/{source}", "out").said
        assert log.read() == log.written, said


def test_a_plain_copy_warns_if_the_former_file_is_gone_and_does_not_read_its_output(tmp_path):
    log = Log(tmp_path)
    for _ in range(3):
        log.write()
        said = run_copy(tmp_path, "logs/app.log", "logs/app.log.gz").said
        move_away(log)
    assert "after line 3 is not read" in said
    assert gzip.decompress((log.folder / "app.log.gz").read_bytes()).decode().splitlines() == log.written


@pytest.mark.parametrize("is_unfinished", [False, True])
def test_an_unfinished_file_that_is_moved_away_causes_one_warning(tmp_path, is_unfinished):
    log = Log(tmp_path)
    log.write()
    eventually(lambda: time.time() > log.path.stat().st_ctime + 0.1, "the file is old enough to count as read")
    arguments = (tmp_path, "logs/*.log?follow=yes", "out", "--drain")
    run_copy(*arguments)
    if is_unfinished:
        log.write()
        run_copy(*arguments, "--limit", 1)
    move_away(log)
    log.write(log.folder / "other.log")
    assert ["before it was read to its end" in run_copy(*arguments).said for _ in range(2)] == [is_unfinished, False]
