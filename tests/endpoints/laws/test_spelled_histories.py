# SPDX-License-Identifier: Apache-2.0
"""A program writes a column in one notation, night after night. Whatever `sync` has guessed on earlier nights, each
value is stored with its meaning or as it was written, or else the run fails. A filter that passes every row changes
none of that. FLEXI_SPELLING_SEEDS sets the number of histories."""

import datetime
import json
import os
import random
import sqlite3
from decimal import Decimal

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from syncing import csv_file, syncing

NIGHTS = 4
SWAPPED_SIGNS = str.maketrans(",.", ".,")
# The delimiter, and how a value is written.
NOTATIONS = {
    "plain": (",", str),
    "grouped": (",", lambda number: f"{number:,}"),
    "comma": (";", lambda number: str(number).translate(SWAPPED_SIGNS)),
    "quoted comma": (",", lambda number: str(number).translate(SWAPPED_SIGNS)),
    "grouped comma": (";", lambda number: f"{number:,}".translate(SWAPPED_SIGNS)),
    "point": (";", str),
    "day first": (";", lambda day: day.strftime("%d/%m/%Y")),
    "month first": (",", lambda day: day.strftime("%m/%d/%Y")),
}
MODES = [[], ["--keep"], ["--partition=night={night}"]]
FILTERS = [[], ["--where=$.id >= 0"], ["--step=set $.other = 1"]]


def generate_value(rng, notation):
    if notation.endswith("first"):
        return datetime.date(2024, rng.randint(1, 12), rng.randint(1, 16))
    places = rng.choice([0, 1, 2, 3, 3, 3])
    whole = rng.choice([0, rng.randint(1, 999), rng.randint(1, 999), rng.randint(1_000, 2_000_000)])
    return Decimal(whole * 10**places + rng.randrange(10**places)).scaleb(-places) * rng.choice([1, 1, -1])


def has_meaning(stored, value):
    if isinstance(value, datetime.date):
        return stored == value.isoformat()
    try:
        return Decimal(str(stored)) == value
    except ArithmeticError:
        return False


@pytest.mark.parametrize("seed", range(int(os.environ.get("FLEXI_SPELLING_SEEDS", "24"))))
def test_a_value_keeps_its_meaning_or_its_text(tmp_path, seed):
    rng = random.Random(seed)
    notation = list(NOTATIONS)[seed % len(NOTATIONS)]
    delimiter, spell = NOTATIONS[notation]
    flags = MODES[seed // len(NOTATIONS) % len(MODES)] + rng.choice(FILTERS)
    values, history = [], []
    for night in range(NIGHTS):
        first = len(values)
        values += [generate_value(rng, notation) for _ in range(rng.randint(1, 3))]
        cells = {key: spell(values[key]) for key in range(first, len(values))}
        lines = [f'{key}{delimiter}"{cell}"' for key, cell in cells.items()]
        name = csv_file(tmp_path, f"id{delimiter}v", *lines)
        with syncing(tmp_path, name, "a.db", "--key=id", *(flag.format(night=night) for flag in flags)) as process:
            error = json.loads(process.communicate(timeout=100)[0]).get("error")
        history.append((list(cells.values()), error))
        if error:
            assert night > 0 and '"v"' in error, (flags, history)
            continue
        with sqlite3.connect(tmp_path / "a.db") as database:
            stored = dict(database.execute("SELECT id, v FROM t"))
        assert cells.keys() <= stored.keys()
        for key, found in stored.items():
            assert has_meaning(found, values[key]) or found == spell(values[key]), (found, flags, history)
