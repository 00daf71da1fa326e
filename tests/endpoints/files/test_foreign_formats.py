# SPDX-License-Identifier: Apache-2.0
"""Rows are not written under the name of another format, and nothing is appended to a binary file."""

import gzip
import lzma
import tarfile

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from copying import run_copy

ROW = b'{"name":"Ada"}\n'
BINARY_FILES = {
    "duckdb": b"checksumDUCK@" + bytes(4083),
    "xz": lzma.compress(b"text\n"),
    "tar": tarfile.TarInfo("empty").tobuf(),
    "pdf": b"%PDF-1.4\n1 0 obj\n",
    "compressed": gzip.compress(b"PK\3\4" + bytes(30)),
    "unknown": bytes(range(256)) * 4,
}


@pytest.fixture
def folder(tmp_path):
    (tmp_path / "in.csv").write_text("name\nAda\n")
    return tmp_path


@pytest.mark.parametrize(
    "name",
    [
        "out.duckdb.gz",
        "out.xml",
        "OUT.XML",
        "out.Yaml.GZ",
        "out.arrow.zst",
        "out.db.gz",
        "out/{{ $.name }}.html",
    ],
)
def test_rows_are_refused_before_anything_is_written(folder, name):
    assert "rows cannot be written as" in run_copy(folder, "in.csv", name, status=1).said
    assert [file.name for file in folder.iterdir()] == ["in.csv"]


def test_rows_from_a_pipe_fail_one_by_one(folder):
    assert "rows cannot be written as .xml" in run_copy(folder, "-", "out.xml", stdin=ROW + b"<a/>\n", status=1).said
    assert (folder / "out.xml").read_bytes() == b"<a/>\n"


def test_text_other_extensions_and_explicit_addresses_are_written(folder):
    run_copy(folder, "in.csv", "a.dat", "file:b.xml", "c.xml?format=jsonl")
    assert [(folder / name).read_bytes() for name in ("a.dat", "b.xml", "c.xml")] == [ROW] * 3
    run_copy(folder, "in.csv", "d.xml", "--step", "text '<' || $.name || '/>'")
    run_copy(folder, "d.xml", "e.xml")
    assert (folder / "e.xml").read_text() == "<Ada/>\n"


@pytest.mark.parametrize("kind", BINARY_FILES)
def test_nothing_is_appended_to_a_binary_file(folder, kind):
    (folder / "out").write_bytes(BINARY_FILES[kind])
    for address in ("file:out", "out?format=jsonl&once=no"):
        assert "binary file of another format" in run_copy(folder, "in.csv", address, status=1).said
    assert (folder / "out").read_bytes() == BINARY_FILES[kind]


@pytest.mark.parametrize(
    "text",
    [b"caf\xe9 \x1b[0m\n", bytes(100) + b"caf\xe9\n", b"one\0\1" + "ü".encode() * 300 + b"\n"],
    ids=["latin-1", "truncated", "controls"],
)
def test_unusual_text_is_appended_to(folder, text):
    (folder / "out").write_bytes(text)
    run_copy(folder, "in.csv", "out")
    assert (folder / "out").read_bytes() == text + ROW


def test_a_first_line_with_a_signature_does_not_make_the_file_binary(folder):
    run_copy(folder, "-", "out", stdin=b"%PDF-1.4\n")
    run_copy(folder, "in.csv", "out")
    assert (folder / "out").read_bytes() == b'{"$message":{"text":"%PDF-1.4"}}\n' + ROW
