# SPDX-License-Identifier: Apache-2.0
"""The temporary folder holds the rows once, and compressed."""

import contextlib
import pathlib
import random
import subprocess

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from parquet_support import install_duckdb
from program import BINARY, clean_environment
from syncing import csv_file, sync

pytestmark = pytest.mark.extended
MAX_SHARE_OF_TEXT = 0.8


def bytes_in(folder, process):
    size = 0
    with contextlib.suppress(OSError):  # it has closed a file, or ended
        for file in pathlib.Path(f"/proc/{process.pid}/fd").iterdir():
            size += file.stat().st_size if file.readlink().parent == folder else 0
    return size


def peak_bytes(folder, *arguments):
    temporary = folder / "temporary"
    temporary.mkdir()
    peak = 0
    environment = clean_environment({}) | {"TMPDIR": str(temporary)}
    with subprocess.Popen([BINARY, "sync", *arguments], cwd=folder, env=environment) as process:
        while process.poll() is None:
            peak = max(peak, bytes_in(temporary, process))
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(0.005)
    assert process.returncode == 0
    return peak


@pytest.mark.parametrize(
    ("source", "destination"),
    [("t.csv", "out.csv"), ("t.csv", "new/out.jsonl"), ("t.csv", "out.parquet"), ("t.db", "out.csv")],
)
def test_less_than_the_table_as_text(tmp_path, source, destination):
    install_duckdb(BINARY)
    choices = random.Random(1)
    lines = (f"{n},ref-{choices.randbytes(100).hex()},{'a rather long remark ' * 7}" for n in range(120_000))
    text_bytes = (tmp_path / csv_file(tmp_path, "id,reference,note", *lines)).stat().st_size
    if source == "t.db":
        sync(tmp_path, "t.csv", source)
    assert 0 < peak_bytes(tmp_path, source, destination) < MAX_SHARE_OF_TEXT * text_bytes
