# SPDX-License-Identifier: Apache-2.0
"""Files as they really are: rotated under way, saved by spreadsheets and editors, piped."""

import base64
import contextlib
import json
import os
import random
import shutil
import subprocess

import pytest
import running  # noqa: F401, I001  where the next ones are
from copying import append_lines, copying
from payloads import message_of
from program import BINARY, clean_environment
from waiting import eventually


def lines(file):
    return file.read_text().splitlines() if file.exists() else []


def copied(folder, source, destination="-", stdin=None):
    """What a copy that ends has written to standard output."""
    run = subprocess.run(
        [BINARY, "copy", source, destination, "--data-dir", folder / "data"],
        cwd=folder,
        env=clean_environment({}),
        input=stdin,
        capture_output=True,
        timeout=30,
    )
    assert run.returncode == 0, run.stderr.decode()
    return run.stdout.decode()


class Writer:
    """A program with a log."""

    def __init__(self, path):
        self.path = path
        self.written = []
        self.file = path.open("a")

    def write(self, count):
        for _ in range(count):
            self.written.append(f"line {len(self.written)}")
            self.file.write(self.written[-1] + "\n")
        self.file.flush()

    def rename(self):
        """As logrotate does unless told otherwise: the program goes on in the old file until it is told."""
        for number in (2, 1):
            with contextlib.suppress(FileNotFoundError):
                self.path.with_name(f"{self.path.name}.{number}").rename(
                    self.path.with_name(f"{self.path.name}.{number + 1}")
                )
        self.path.rename(self.path.with_name(self.path.name + ".1"))
        self.write(3)
        self.file = self.path.open("a")

    def empty(self):
        """As its copytruncate does."""
        copy = self.path.with_name(self.path.name + ".1")
        with contextlib.suppress(FileNotFoundError):
            copy.rename(self.path.with_name(self.path.name + ".2"))
        shutil.copy(self.path, copy)
        os.truncate(self.path, 0)


@pytest.mark.parametrize("rotate", [Writer.rename, Writer.empty], ids=["renamed", "emptied"])
def test_no_line_is_lost_when_a_log_is_rotated(rotate, tmp_path):
    log, out = Writer(tmp_path / "app.log"), tmp_path / "out.txt"
    source, destination = f"file://{log.path}?follow=yes", f"file://{out}"
    log.write(50)
    with copying(tmp_path, source, destination) as copy:
        eventually(lambda: len(lines(out)) >= 50, "what was there has come")
        for _ in range(2):
            log.write(20)
            rotate(log)
            log.write(30)
            eventually(lambda: len(lines(out)) >= len(log.written), "all of both files has come")
        copy.kill()
    log.write(10)  # and twice while nobody looks
    rotate(log)
    log.write(100)
    rotate(log)
    log.write(10)
    with copying(tmp_path, source, destination) as copy:
        eventually(lambda: len(lines(out)) >= len(log.written), "what came meanwhile, too")
        assert copy.stop() == 0, copy.said()
    assert lines(out) == log.written


def test_a_log_that_is_emptied_may_begin_as_before(tmp_path):
    log, out = tmp_path / "app.log", tmp_path / "out.txt"
    log.write_text("started\n" + "working\n" * 5)
    with copying(tmp_path, f"file://{log}?follow=yes", f"file://{out}") as copy:
        eventually(lambda: len(lines(out)) >= 6, "the first run's lines")
        log.write_text("started\n")
        eventually(lambda: len(lines(out)) >= 7, "the same line is another one")
        assert copy.stop() == 0, copy.said()
    assert lines(out) == ["started", *["working"] * 5, "started"]


TABLE = 'id;name;note\r\n1;Müller;"two\r\nlines"\r\n2;"Jo ""J"" Doe";\r\n'
ROWS = ['{"id":"1","name":"Müller","note":"two\\r\\nlines"}', '{"id":"2","name":"Jo \\"J\\" Doe","note":""}']


@pytest.mark.parametrize(
    ("encoding", "option"),
    [("utf-8", ""), ("utf-8-sig", ""), ("utf-16", ""), ("utf-16-be", ""), ("cp1252", "&charset=windows-1252")],
)
def test_reads_a_table_as_it_was_saved(encoding, option, tmp_path):
    (tmp_path / "people.csv").write_bytes(TABLE.encode(encoding))
    assert copied(tmp_path, f"file:people.csv?format=csv{option}").splitlines() == ROWS


def test_says_that_a_table_has_another_charset(tmp_path):
    (tmp_path / "people.csv").write_bytes(TABLE.encode("cp1252"))
    with copying(tmp_path, "file:people.csv?format=csv", "-") as copy:
        eventually(lambda: "name its charset, as in ?charset=windows-1252" in copy.said(), "it says what to do")


def test_a_table_comes_out_as_it_went_in(tmp_path):
    (tmp_path / "people.csv").write_bytes(TABLE.encode())
    copied(tmp_path, "file:people.csv?format=csv", "file:out.csv?format=csv")
    assert (
        tmp_path / "out.csv"
    ).read_bytes() == 'id,name,note\r\n1,Müller,"two\r\nlines"\r\n2,"Jo ""J"" Doe",\r\n'.encode()


def test_a_table_that_grows_is_taken_up_in_its_middle(tmp_path):
    table = tmp_path / "in.csv"
    table.write_text("a,b\n1,2\n")
    assert copied(tmp_path, "file:in.csv?format=csv") == '{"a":"1","b":"2"}\n'
    with table.open("a") as more:
        more.write('3,"4\n5"\n')
    assert copied(tmp_path, "file:in.csv?format=csv") == '{"a":"3","b":"4\\n5"}\n'


def test_reads_what_is_piped(tmp_path):
    assert copied(tmp_path, "-", stdin=b'{"a":1}\r\n\r\nplain text') == '{"a":1}\nplain text\n'


def test_stops_while_nothing_is_piped(tmp_path):
    reading, writing = os.pipe()
    with open(writing, "w") as keyboard, open(reading) as stdin:
        process = subprocess.Popen(
            [BINARY, "copy", "-", "file:out", "--data-dir", "data"],
            stdin=stdin,
            cwd=tmp_path,
            env=clean_environment({}),
        )
        try:
            keyboard.write("one\n")
            keyboard.flush()
            eventually(lambda: lines(tmp_path / "out") == ["one"], "it reads")
            process.terminate()
            assert process.wait(10) == 0
        finally:
            process.kill()
            process.wait()


def test_lines_are_copied_unchanged(tmp_path):
    text = "".join(
        line + "\n"
        for line in (
            ' {"a": 1.0} ',
            " 5",
            " ",
            "a\rb\0c",
            "\ufeffnot the first line",
            '{"$message":5}',
            '{"$message":{"text":"a"},"more":1}',
            '{"$message":{"unknown":1}}',
            '{"$message":{"text":""}}',
            '{"$message":{"text":"a\\r"}}',
            '{"$message":{"text":"{\\n}"}}',
            '{"$message":{"base64":"/w=="}}',
            r'{"$message":{"text":"{\"$message\":{\"text\":\"a\"}}"}}',
        )
    )
    (tmp_path / "in").write_bytes(text.encode())
    copied(tmp_path, "file:in", "file:out")
    assert (tmp_path / "out").read_bytes() == text.encode()


@pytest.mark.parametrize("first", [b"\xef\xbb\xbfa", b"a\0"], ids=["bom", "utf16"])
def test_any_value_survives_being_written_and_read(first, tmp_path):
    pieces, generator = (
        [b"\0", b"\r", b"\n", b" ", b"\xff", b"\xef\xbb\xbf", b"1", b"{}", b'"', b"\\"],
        random.Random(1),
    )
    values = [first, *(b"".join(generator.choices(pieces, k=generator.randrange(5))) for _ in range(2000))]
    append_lines(
        tmp_path / "in",
        [json.dumps({"$message": {"base64": base64.b64encode(value).decode()}}).encode() for value in values],
    )
    copied(tmp_path, "file:in", "file:between")
    assert [message_of(line).body for line in copied(tmp_path, "file:between").split("\n")[:-1]] == values


def test_two_copies_append_to_one_file(tmp_path):
    wanted = {name: [f"{name} {number}" for number in range(80_000)] for name in "ab"}
    for name, own in wanted.items():
        (tmp_path / name).mkdir()
        (tmp_path / name / "in").write_text("\n".join(own))
    with (
        copying(tmp_path / "a", "file:in", "file:../out") as one,
        copying(tmp_path / "b", "file:in", "file:../out") as other,
    ):
        one.finish()
        other.finish()
    assert sorted(lines(tmp_path / "out"), key=lambda line: line[0]) == wanted["a"] + wanted["b"]
    assert (tmp_path / ".out.flexiconnect").stat().st_size <= 1 << 20


def test_a_stalled_reader_gets_each_line_once(tmp_path):
    text = b"".join(b"line %d\n" % number for number in range(30_000))
    (tmp_path / "in").write_bytes(text)
    os.mkfifo(tmp_path / "pipe")
    with copying(tmp_path, "file:in", "file:pipe") as copy:
        eventually(lambda: "its reader is not reading" in copy.said(), "the stall is reported", seconds=20)
        assert subprocess.check_output(["cat", tmp_path / "pipe"], timeout=30) == text
        copy.finish()
