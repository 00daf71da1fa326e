# SPDX-License-Identifier: Apache-2.0
"""Packs and unpacks the working folders of journal_samples.py, with dumps of their PostgreSQL databases.

Each intent in a file's journal starts with a hash of that file's device, inode and birth time, which unpack() rewrites.
Sources find their position by content."""

import base64
import contextlib
import ctypes
import re
import sqlite3
import subprocess
import tarfile
import time

from copying import execute_sql
from relocation import identity_of


def pack(folder, archive):
    with tarfile.open(archive, "w:xz") as packed:
        for pattern in ("*.in", "*.out", "*.out?wal", "*.sql", ".*.flexiconnect*", "data"):
            for path in sorted(folder.glob(pattern)):
                packed.add(path, path.name)


def fingerprint(text):
    xxh3 = ctypes.CDLL("libxxhash.so.0").XXH3_64bits
    xxh3.restype, xxh3.argtypes = ctypes.c_uint64, (ctypes.c_char_p, ctypes.c_size_t)
    return xxh3(text.encode(), len(text))


def murmur64(data):
    """MurmurHash64A with the seed 0."""
    multiplier, mask = 0xC6A4A7935BD1E995, (1 << 64) - 1

    def scrambled(value):
        product = value * multiplier & mask
        return product ^ product >> 47

    state = len(data) * multiplier & mask
    for start in range(0, len(data), 8):
        word = int.from_bytes(data[start : start + 8], "little")
        is_whole = start + 8 <= len(data)
        state = (state ^ (scrambled(word) * multiplier if is_whole else word)) * multiplier & mask
    return scrambled(state ^ state >> 47)


def varint(number):
    return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)


def unpack(archive, folder):
    with tarfile.open(archive) as packed:
        packed.extractall(folder)
    for journal in folder.glob(".*.flexiconnect"):
        if not journal.read_bytes().startswith(b"v2 "):
            continue
        file = varint(fingerprint(identity_of(folder / journal.stem.removeprefix("."))))
        intents = [base64.b64decode(line.removeprefix(b"v2 ")) for line in journal.read_bytes().splitlines()]
        journal.write_bytes(
            b"".join(
                b"v2 %s\n" % base64.b64encode(file + re.sub(rb"\A[\x80-\xff]*[\x00-\x7f]", b"", intent))
                for intent in intents
            )
        )


def dump(database, file):
    text = subprocess.check_output(
        ["pg_dump", "--no-owner", "--rows-per-insert=1000", database.server.dsn_of(database.name)], text=True
    )
    file.write_text("".join(line for line in text.splitlines(True) if not line.startswith("\\")))


def restore(database, file):
    database.server.run(database.name, file.read_text())


def renew_ids(folder, database):
    """Ids are remembered for a day after their delivery, so those times move forward by the age of the sample."""
    prefix, now = "flexi_journal" if database else "journal", time.time_ns() // 1000
    script = "".join(
        f"UPDATE {prefix}_{table} SET at = at + {now} - (SELECT max(at) FROM {prefix}_deliveries);"
        for table in ("keys", "deliveries")
    )
    if database:
        database.server.run(database.name, script)
    else:
        with contextlib.closing(sqlite3.connect(folder / "data/flexiconnect.db")) as embedded:
            embedded.executescript(script)


def replace_in_cursors(folder, old, new):
    assert len(old) == len(new), "texts are stored with their length"
    for column in ("identity", "progress"):
        for cursor, value in execute_sql(folder, f"SELECT id, {column} FROM journal_cursors"):
            replaced = value.replace(old.encode(), new.encode())
            execute_sql(folder, f"UPDATE journal_cursors SET {column} = x'{replaced.hex()}' WHERE id = {cursor}")
