# SPDX-License-Identifier: Apache-2.0
"""The outputs of `copy` and `mirror` get their folders and the user's umask. All else stays private."""

import os
import stat

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from parquet_support import install_duckdb
from program import BINARY, run_cli
from test_table_flags import write

FILES = ["a.jsonl", "a.csv.gz", "a.avro", "a.parquet", "parts/?format=avro", "by/k={{ $.k }}/a.csv", "a.db"]


@pytest.fixture(params=[0o022, pytest.param(0o007, marks=pytest.mark.extended)])
def umask(request):
    former = os.umask(request.param)
    yield request.param
    os.umask(former)


def mode(path):
    return stat.S_IMODE(path.stat().st_mode)


def expect_modes(folder, umask):
    """Everything below out/ is an output, unless it is hidden."""
    for path in folder.rglob("*"):
        is_output = path.relative_to(folder).parts[0] == "out" and not path.name.startswith(".")
        if is_output:
            assert mode(path) == (0o777 if path.is_dir() else 0o666) & ~umask, path
        elif path.name != "in.csv":
            assert mode(path) & 0o077 == 0, path


@pytest.mark.parametrize("flags", [[], ["--replace"]])
@pytest.mark.parametrize("names", [FILES, pytest.param(["a.duckdb"], marks=pytest.mark.slow)])
def test_outputs_follow_the_umask(tmp_path, umask, names, flags):
    if "a.duckdb" in names:
        install_duckdb(BINARY)
    write(tmp_path, {"in.csv": "k,n\na,1\n"})
    outputs = [f"out/{number}/new/{name}" for number, name in enumerate(names)]
    run_copy(tmp_path, "in.csv", *outputs, "--create", "--rejects", "rejects.jsonl", *flags)
    assert len([path for path in (tmp_path / "out").rglob("[!.]*") if path.is_file()]) == len(names)
    expect_modes(tmp_path, umask)


def test_a_mirror_does_likewise(tmp_path, umask):
    write(tmp_path, {"in.csv": "k,n\na,1\n"})
    run_copy(tmp_path, "in.csv", "out/shop.db", "--create")
    assert run_cli("mirror", "out/shop.db", "out/new/a.db", "--dry-run", cwd=tmp_path).returncode == 0
    assert not (tmp_path / "out/new").exists()
    for to in ("out/new/a.db", "out/lake/?format=csv"):
        done = run_cli("mirror", "out/shop.db", to, "--once", cwd=tmp_path)
        assert done.returncode == 0, done.stderr
    assert (tmp_path / "out/new/a.db").exists() and (tmp_path / "out/lake/in/snapshot.csv").exists()
    expect_modes(tmp_path, umask)


def test_existing_files_keep_their_modes(tmp_path, umask):
    arguments = ["in.csv", "a.csv", "a.avro", "by/{{ $.k }}/a.csv", "a.db", "--create"]
    write(tmp_path, {"in.csv": "k\na\n"})
    run_copy(tmp_path, *arguments)
    modes = {"a.csv": 0o600, "a.avro": 0o604, "by": 0o711, "by/a": 0o700, "by/a/a.csv": 0o600, "a.db": 0o600}
    for name, wanted in modes.items():
        (tmp_path / name).chmod(wanted)
    for text, flags in (("k\na\na\n", []), ("k\na\nb\n", ["--replace"])):
        write(tmp_path, {"in.csv": text})
        run_copy(tmp_path, *arguments, *flags)
        assert {name: mode(tmp_path / name) for name in modes} == modes
    assert mode(tmp_path / "by/b/a.csv") == 0o666 & ~umask


def test_a_mistake_creates_no_folder(tmp_path):
    write(tmp_path, {"in.csv": "k\na\n"})
    run_copy(tmp_path, "missing.csv", "out/a.jsonl", status=1)
    assert "name a file" in run_copy(tmp_path, "in.csv", "out/", status=1).said
    assert "Not a directory" in run_copy(tmp_path, "in.csv", "in.csv/a.jsonl", status=1).said
    assert not (tmp_path / "out").exists()
