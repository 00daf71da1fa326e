# SPDX-License-Identifier: Apache-2.0
"""DuckDB's library for the program under test, and pyarrow as the judge."""

import functools
import pathlib
import subprocess
import sys

import pypi

ROOT = pathlib.Path(__file__).resolve().parents[2]
PYARROW = "pyarrow==27.0.0"


@functools.cache
def install_duckdb(binary):
    """Puts the library where this program finds it, and returns its path."""
    folder = pathlib.Path(binary).resolve().parents[1] / "lib/flexiconnect"
    subprocess.run([ROOT / "tools/duckdb", folder], check=True, timeout=600)
    return folder / "libduckdb.so"


@functools.cache
def load_pyarrow():
    """The module, with `parquet` in it."""
    folder = pypi.folder_of(PYARROW, "--no-deps", "--no-compile")
    assert folder, f"{PYARROW} could not be installed"
    sys.path.append(str(folder))
    import pyarrow.parquet

    return pyarrow
