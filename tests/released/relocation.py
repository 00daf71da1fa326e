# SPDX-License-Identifier: Apache-2.0
"""Packs the working folder of a killed be9ed59, and unpacks it as if that program had been killed here a moment ago.

The stored state depends on its surroundings in four ways, and unpack() rewrites each in the databases and file
journals:

- Source positions and file journals contain the device, inode and birth time of a file.
- The id of a line is a digest that covers the same identity.
- The name of a webhook contains its port.
- Remembered ids expire and delayed messages become due, so timestamps move forward by the age of the sample.

File addresses in the samples are relative, so their names and the folder names of copies need no change.
"""

import contextlib
import json
import re
import sqlite3
import subprocess
import tarfile
import time

from flow_support import digest

MANIFEST = "sample.json"
DAY_MICROSECONDS = 86_400_000_000


def identity_of(file):
    fields = subprocess.run(
        ["stat", "--format=%Hd.%Ld.%i.%.9W", file], env={"LC_ALL": "C"}, check=True, capture_output=True, text=True
    ).stdout
    return ".".join(str(int(field)) for field in fields.split("."))


def line_ids(action, file, identity=None):
    """The ids that be9ed59 gives to the JSON lines of the source `file:NAME`."""
    identity, ids, offset = identity or identity_of(file), [], 0
    for line in file.read_text().splitlines():
        whole = digest(action, f"file:{file.name}", f"{identity} 0 {offset}", line)
        ids.append(f"{offset:016x}{whole[16:]}" if offset else whole)
        offset += len(line.encode()) + 1
    return ids


def pack(folder, archive, sources, webhook=None):
    """`sources` maps the name of each source file to its action; `webhook` is the address of a receiver."""
    files = {file.name: identity_of(file) for file in folder.iterdir() if file.suffix in (".in", ".out", ".csv")}
    (folder / MANIFEST).write_text(
        json.dumps(
            {"killed_at": time.time_ns() // 1000, "files": files, "sources": sources, "webhook": webhook}, indent=1
        )
    )
    with tarfile.open(archive, "w:xz") as packed:
        for name in sorted((*files, *(journal.name for journal in folder.glob(".*.flexiconnect")), MANIFEST, "data")):
            packed.add(folder / name, name)


def unpack(archive, folder, webhook=None):
    with tarfile.open(archive) as packed:
        packed.extractall(folder)
    sample = json.loads((folder / MANIFEST).read_text())
    age = time.time_ns() // 1000 - sample["killed_at"]
    words = {identity: identity_of(folder / name) for name, identity in sample["files"].items()}
    for name, action in sample["sources"].items():
        words.update(
            zip(line_ids(action, folder / name, sample["files"][name]), line_ids(action, folder / name), strict=True)
        )

    def relocate(value):
        if isinstance(value, int) and abs(value - sample["killed_at"]) < DAY_MICROSECONDS:
            return value + age
        if not isinstance(value, str):
            return value
        value = re.sub(r"\b[0-9a-f]{32}\b|\b\d+(?:\.\d+){4}\b", lambda word: words.get(word[0], word[0]), value)
        value = re.sub(r"\b\d{16}\b", lambda word: str(relocate(int(word[0]))), value)
        return value.replace(sample["webhook"], webhook) if webhook else value

    for journal in folder.glob(".*.flexiconnect"):
        journal.write_text(relocate(journal.read_text()))
    for file in folder.glob("data/**/flexiconnect.db"):
        rewrite_database(file, relocate)


def rewrite_database(file, relocate):
    with contextlib.closing(sqlite3.connect(file)) as database, database:
        database.create_function("relocate", 1, relocate)
        for (table,) in database.execute(
            "SELECT name FROM sqlite_schema WHERE type = 'table' AND (name GLOB 'queue_*' OR name = 'source_positions')"
        ).fetchall():
            columns = [name for (name,) in database.execute("SELECT name FROM pragma_table_info(?)", (table,))]
            database.execute(f"UPDATE {table} SET " + ", ".join(f"{name} = relocate({name})" for name in columns))
