# SPDX-License-Identifier: Apache-2.0
"""One function for each command. A keyword argument is the flag of the same name (docs/reference/cli.md)."""

from __future__ import annotations

import datetime
import os
import tempfile
from collections.abc import Mapping, Sequence
from typing import TYPE_CHECKING

from ._addresses import Address
from ._frames import Frame, load_pyarrow
from ._process import run
from ._records import Records
from ._results import CopyResult, InspectResult, MirrorResult, SyncResult, VerifyResult

if TYPE_CHECKING:
    import pyarrow

Path = str | os.PathLike[str]
Texts = str | Sequence[str]
Rules = str | Sequence[str] | Mapping[str, str]  # by table or column
Duration = str | float | datetime.timedelta  # a number is in seconds


def sync(
    source: Address | Frame | Records,
    destination: Address | None = None,
    *,
    key: Texts | Mapping[str, Texts] | None = None,
    cursor: Rules | None = None,
    overlap: Duration | None = None,
    deletes: bool = False,
    keep: bool = False,
    max_deletes: int | str | None = None,
    partition: str | Mapping[str, str | int | datetime.date] | None = None,
    loaded_at: str | None = None,
    include: Texts | None = None,
    exclude: Texts | None = None,
    exclude_column: Texts | None = None,
    table: str | None = None,
    schema: str | None = None,
    query: str | None = None,
    query_file: Path | None = None,
    where: Rules | None = None,
    mask: Rules | None = None,
    step: Texts | None = None,
    cast: Rules | None = None,
    jobs: int | None = None,
    force: bool = False,
    dry_run: bool = False,
    strict: bool = False,
    silence: Texts | None = None,
    timeout: Duration | None = None,
    config: Path | None = None,
) -> SyncResult:
    """Makes tables or files equal to their source. It deletes the rows that the source lacks, unless `keep` is set.

    Without a destination, the source is the name of a job in the configuration file."""
    arguments = dict(locals())
    if destination is None:
        if not isinstance(source, str):
            raise TypeError("sync needs a destination, unless its source is the name of a job")
        del arguments["destination"]
    return run("sync", **arguments)


def read(
    source: Address,
    *,
    table: str | None = None,
    schema: str | None = None,
    query: str | None = None,
    query_file: Path | None = None,
    where: Rules | None = None,
    mask: Rules | None = None,
    step: Texts | None = None,
    cast: Rules | None = None,
    strict: bool = False,
    silence: Texts | None = None,
    timeout: Duration | None = None,
) -> pyarrow.Table:
    """Returns all rows of one table, query, file or API."""
    arguments = dict(locals())
    parquet = load_pyarrow().parquet
    with tempfile.TemporaryDirectory(prefix="flexiconnect-") as folder:
        path = os.path.join(folder, "result.parquet")
        run("sync", destination=path, **arguments)
        with parquet.ParquetFile(path) as file:
            return file.read()


def copy(
    source: Address | Frame | Records,
    destination: Address | Sequence[Address],
    *,
    table: str | None = None,
    schema: str | None = None,
    query: str | None = None,
    query_file: Path | None = None,
    create: bool = False,
    upsert: Texts | None = None,
    replace: bool = False,
    cast: Rules | None = None,
    step: Texts | None = None,
    when: str | None = None,
    shape: str | None = None,
    drain: bool = False,
    limit: int | None = None,
    peek: bool = False,
    restart: bool = False,
    rejects: Path | None = None,
    retry_failed: bool = False,
    discard_failed: bool = False,
    store_input: bool = False,
    take_over: str | None = None,
    strict: bool = False,
    silence: Texts | None = None,
    no_wait: bool = True,
    timeout: Duration | None = None,
    data_dir: Path | None = None,
) -> CopyResult:
    """Copies rows or messages, and resumes an earlier copy. It follows a queue or a cursor unless `drain` is set."""
    return run("copy", **locals())


def mirror(
    source: Address,
    destination: Address,
    *,
    once: bool = False,
    drain: bool = False,
    cut_over: bool = False,
    whole_schema: bool = False,
    quiet_period: Duration | None = None,
    wait: int | None = None,
    include: Texts | None = None,
    exclude: Texts | None = None,
    schema: str | None = None,
    lower_case: bool = False,
    cast: Rules | None = None,
    where: Rules | None = None,
    mask: Rules | None = None,
    no_rules: bool = False,
    step: Texts | None = None,
    jobs: int | None = None,
    restart: bool = False,
    snapshot: Texts | None = None,
    rejects: Path | None = None,
    discard_failed: bool = False,
    strict: bool = False,
    silence: Texts | None = None,
    no_wait: bool = True,
    data_dir: Path | None = None,
) -> MirrorResult:
    """Copies a database's tables to another. It follows their changes unless `once`, `drain` or `cut_over` is set."""
    return run("mirror", **locals())


def verify(
    source: Address,
    destination: Address,
    *,
    include: Texts | None = None,
    exclude: Texts | None = None,
    schema: str | None = None,
    lower_case: bool = False,
    cast: Rules | None = None,
    where: Rules | None = None,
    mask: Rules | None = None,
    no_rules: bool = False,
    wait: int | None = None,
    max_rows: int | None = None,
    strict: bool = False,
    silence: Texts | None = None,
    data_dir: Path | None = None,
) -> VerifyResult:
    """Compares a database with its mirror, and raises MismatchError unless they are equal."""
    return run("verify", **locals())


def inspect(
    source: Address,
    *,
    include: Texts | None = None,
    exclude: Texts | None = None,
    table: str | None = None,
    query: str | None = None,
    query_file: Path | None = None,
    rows: int | None = None,
    timeout: Duration | None = None,
) -> InspectResult:
    """Returns a source's tables, with their columns, keys, sizes and first rows."""
    return run("inspect", **locals())
