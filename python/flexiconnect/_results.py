# SPDX-License-Identifier: Apache-2.0
"""The types of what the commands print with --json."""

from typing import Any, TypedDict


class Diagnostic(TypedDict):
    code: str
    severity: str
    subject: str
    problem: str
    remedy: str
    count: int


class Outcome(TypedDict):
    end: str
    error: str
    diagnostics: list[Diagnostic]


class RowCounts(TypedDict):
    read: int
    filtered: int
    inserted: int
    updated: int
    deleted: int
    unchanged: int
    kept: int
    superseded: int


class SyncedTable(RowCounts):
    name: str
    key: list[str]
    created: bool
    full_read: bool
    added: list[str]
    widened: list[str]
    missing: list[str]
    remarks: list[str]
    error: str


class SyncResult(Outcome, RowCounts):
    dry_run: bool
    seconds: float
    tables: list[SyncedTable]


class CopyResult(Outcome):
    read: int
    written: int
    filtered: int
    duplicates: int
    failed: int
    waiting: int
    seconds: float


class MirroredTable(TypedDict):
    name: str
    state: str
    copied_rows: int
    changes: int


class MirrorResult(CopyResult):
    tables: list[MirroredTable]


class VerifiedTable(TypedDict):
    name: str
    state: str
    rows: int


class Finding(TypedDict):
    code: str
    problem: str
    remedy: str


class VerifyResult(TypedDict):
    result: str
    tables: list[VerifiedTable]
    extra_tables: list[str]
    findings: list[Finding]
    notes: list[Finding]


class Column(TypedDict):
    name: str
    type: str
    inferred: bool


class InspectedTable(TypedDict):
    name: str
    rows: int
    count: str
    bytes: int | None
    key: list[str]
    columns: list[Column]
    first_rows: list[Any]


class InspectResult(Outcome):
    tables: list[InspectedTable]
