# SPDX-License-Identifier: Apache-2.0
"""Unfinished copies to S3 and Parquet (df10e19e and later) end with each row once, in order."""

import decimal
import json
import os
import pathlib

from journal_samples import UNCOMMITTED, allow_writes, fail_writes, locked  # isort: skip  (it extends the import path)

import journal_archive
import pytest
from copying import copying, execute_sql
from flow_support import append, digest
from s3_server import Stored, error
from test_parquet import pa, read  # noqa: F401
from test_s3 import mock  # noqa: F401
from waiting import eventually

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/copy_s3.tar.xz"))
SOURCE, KEY = "file:copy.in", "{{ $.part }}/"
PARQUET = {"copy_parquet_file": "file:copy.out?format=parquet", "copy_parquet_folder": "file:parts.out/?format=parquet"}

pytestmark = pytest.mark.parametrize("version", VERSIONS)


def rows(first, end):
    return [f'{{"n":{n},"part":{n % 2},"total":{n}.10,"name":"Grüße {n}"}}' for n in range(first, end)]


def finish(folder, destination):
    with copying(folder, SOURCE, destination) as copy:
        copy.finish()


def interrupt(folder, destination, is_held):
    """Adds a third of the rows, kills the copy while it delivers them, and adds the last third."""
    append(folder / "copy.in", rows(100, 200))
    with copying(folder, SOURCE, destination) as copy:
        eventually(lambda: is_held(copy), "the copy is held")
        copy.kill()
    allow_writes(folder)
    append(folder / "copy.in", rows(200, 300))


def restore_bucket(folder, mock):
    """The server's port is part of the copy's identity and of its cursor's."""
    saved = json.loads((folder / "bucket.out").read_text())
    mock.objects = {key: Stored(body.encode(), 0, metadata) for key, (body, metadata) in saved["objects"].items()}
    journal_archive.replace_in_cursors(folder, saved["endpoint"], mock.endpoint)
    [file] = folder.glob("data/copies/*/identity")
    old, new = (
        digest(digest("..", SOURCE), f"s3://lake/{KEY}?endpoint={url}") for url in (saved["endpoint"], mock.endpoint)
    )
    assert old in file.read_text()
    file.write_text(file.read_text().replace(old, new))


class TestRecord:
    __test__ = RECORDED not in (None, "27efd14", "be9ed59", "eb534be1")

    def test_s3(self, version, mock, tmp_path):
        """Of two planned objects, one is stored."""
        append(tmp_path / "copy.in", rows(0, 100))
        finish(tmp_path, mock.url(KEY))
        mock.intercept = lambda request: request.command == "PUT" and request.key[0] == "1" and error(503, "SlowDown")
        interrupt(tmp_path, mock.url(KEY), lambda _: len(mock.list("0/")) == 2)
        objects = {key: (stored.body.decode(), stored.metadata) for key, stored in mock.objects.items()}
        (tmp_path / "bucket.out").write_text(json.dumps({"endpoint": mock.endpoint, "objects": objects}))
        journal_archive.pack(tmp_path, HERE / version / "copy_s3.tar.xz")

    @pytest.mark.parametrize("name", PARQUET)
    def test_parquet(self, version, pa, tmp_path, name):
        """The last rows are staged or written to a part, but uncommitted. The file also has committed, staged rows."""
        append(tmp_path / "copy.in", rows(0, 50))
        finish(tmp_path, PARQUET[name])
        append(tmp_path / "copy.in", rows(50, 100))
        if name == "copy_parquet_file":
            with locked(tmp_path / ".copy.out.flexiconnect"), copying(tmp_path, SOURCE, PARQUET[name]) as copy:
                query = "SELECT delivered FROM journal_cursors"
                eventually(lambda: execute_sql(tmp_path, query) == [(100,)], "the rows are staged")
                copy.kill()
        fail_writes(tmp_path, "deliveries", "INSERT ON journal_deliveries")
        interrupt(tmp_path, PARQUET[name], lambda copy: UNCOMMITTED in copy.said())
        journal_archive.pack(tmp_path, HERE / version / f"{name}.tar.xz")


class TestResume:
    __test__ = not RECORDED

    def test_s3(self, version, mock, tmp_path):
        journal_archive.unpack(HERE / version / "copy_s3.tar.xz", tmp_path)
        restore_bucket(tmp_path, mock)
        for _ in range(2):
            finish(tmp_path, mock.url(KEY))
        for part in (0, 1):
            assert mock.read(f"{part}/").decode().splitlines() == rows(0, 300)[part::2]

    @pytest.mark.parametrize("name", PARQUET)
    def test_parquet(self, version, pa, tmp_path, name):
        journal_archive.unpack(HERE / version / f"{name}.tar.xz", tmp_path)
        for _ in range(2):
            finish(tmp_path, PARQUET[name])
        files = sorted(tmp_path.glob("parts.out/*.parquet")) or [tmp_path / "copy.out"]
        found = [row for file in files for row in read(pa, file).to_pylist()]
        assert found == [json.loads(row, parse_float=decimal.Decimal) for row in rows(0, 300)]
