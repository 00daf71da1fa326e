# SPDX-License-Identifier: Apache-2.0
"""create=yes for rows, and the round trips of inserts."""

import contextlib
import csv
import json
import os
import random
import uuid

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from gate import Gate
from test_postgres import server, transaction  # noqa: F401
from waiting import eventually


def types(server, table):
    sql = "SELECT attname, format_type(atttypid, atttypmod) FROM pg_attribute WHERE attrelid = to_regclass(%s) AND attnum > 0 ORDER BY attnum"
    return dict(server.run(sql, table))


def count(server, table):
    return server.run(f"SELECT count(*) FROM {table}")[0][0] if types(server, table) else 0


def load(server, folder, table, rows, options="", suffix="jsonl", status=0):
    file = folder / f"{uuid.uuid4()}.{suffix}"
    with file.open("w", newline="") as out:
        if suffix == "csv":
            csv.writer(out).writerows(rows)
        else:
            out.writelines(json.dumps(row) + "\n" for row in rows)
    return run_copy(folder, file, f"{server.destination(table)}?create=yes{options}", status=status).said


def day(r):
    return f"{r.randint(1, 9999):04}-{r.randint(1, 12):02}-{r.randint(1, 28):02}"


LOOKALIKES = ["007", "+4930123", "1e5", "1,50", ".5", "5.", "0x1f", "TRUE", "yes", "NaN", "1.2.3", "03.04.2026"]
LOOKALIKES += ["2026-02-30", "0000-01-01", "2026-04-03T24:00:00", "2016-12-31T23:59:60Z", "[1]"]
LOOKALIKES += [
    " 1",
    " ",
    "1 234",
    "2026-04-03T10:00:00.1234567Z",
    "2026-04-03T10:00:00+25:00",
    "A0EEBC99-9C0B-4EF8-BB6D-6BB9BD380A11",
]
CELLS = [
    ("bigint", lambda r: str(r.choice([0, -(2**63), 2**63 - 1, r.randint(-999, 999)]))),
    ("numeric", lambda r: r.choice([str(2**63), "19.90", "0.000", f"-1.{r.getrandbits(90)}0"])),
    ("boolean", lambda r: r.choice(["true", "false"])),
    ("uuid", lambda r: str(uuid.UUID(int=r.getrandbits(128)))),
    ("date", day),
    *(("timestamp without time zone", lambda r, time=time: day(r) + time) for time in (" 23:59", "T01:02:03.450")),
    *(
        ("timestamp with time zone", lambda r, time=time: day(r) + time)
        for time in ("T00:00:00Z", " 01:02:03.000010+02", "T23:00:00-09:30")
    ),
    ("text", lambda r: ""),
]


@pytest.mark.parametrize("seed", range(int(os.environ.get("FLEXI_TEST_SEEDS", "1"))))
def test_widening_gives_back_every_cell(server, tmp_path, seed):
    """Each column gets one kind of cell, then another, and then text. The table must then equal the files."""
    r, table = random.Random(seed), f"widened{seed}"
    pairs = [(a, b) for a in CELLS for b in CELLS if a is b or a[0] != b[0]] + [
        (("text", lambda r, text=text: text),) * 2 for text in LOOKALIKES
    ]
    names, rows = [f"c{i}" for i in range(len(pairs))], []

    def add(makers):
        part = [
            [str(len(rows) + n), *(make(r) if n == 0 or r.random() < 0.8 else "" for make in makers)]
            for n in range(r.choice([2, 70]))
        ]
        load(server, tmp_path, table, [["n", *names], *part], suffix="csv")
        rows.extend(part)
        return list(types(server, table).values())[1:]

    def common(pair):
        found = {kind[0] for kind in pair if kind is not CELLS[-1]}
        return found.pop() if len(found) == 1 else "numeric" if found == {"bigint", "numeric"} else "text"

    assert add([a[1] for a, _ in pairs]) == [a[0] for a, _ in pairs]
    assert add([b[1] for _, b in pairs]) == [common(pair) for pair in pairs]
    add([lambda r: r.choice(LOOKALIKES)] * len(pairs))
    assert server.run(f"SELECT * FROM {table} ORDER BY n") == [
        (int(n), *(cell or None for cell in cells)) for n, *cells in rows
    ]


def test_converted_cells_are_never_turned_into_other_text(server, tmp_path):
    header, options = ["total", "day", "at", "ip"], "&decimal=,&dates=dmy&null=n/a"
    rows = [
        ["1.234,50", "03.04.2026", "2026-04-03T10:00:00Z", "192.168.100.200"],
        ["n/a", "", "2026-04-03T10:00:00+02:00", ""],
    ]
    load(server, tmp_path, "converted", [header, *rows], options, "csv")
    rows = [["x", "", "", ""], ["", "x", "", ""], ["", "", "x", ""], ["2", "", "", ""]]
    said = load(server, tmp_path, "converted", [header, *rows], options, "csv", status=1)
    assert "3 failed" in said
    assert 'column "total": "x" does not fit' in said
    server.run("ALTER TABLE converted ALTER total TYPE text")
    load(server, tmp_path, "converted", [header, rows[0]], options, "csv")
    wanted = [("1234.50", "2026-04-03", "192.168.100.200"), (None, None, None), ("2", None, None), ("x", None, None)]
    assert server.run("SELECT total, day::text, ip FROM converted") == wanted


def test_every_field_gets_its_own_column(server, tmp_path):
    names = [
        "",
        "a",
        "A",
        "a b",
        "a_b",
        'q"\\',
        "x" + "ü" * 40 + "1",
        "x" + "ü" * 40 + "2",
        "payload",
        "message_id",
        "xmin",
        "xmin_",
        "ctid",
        "n\0l",
    ]
    row = {name: str(n) for n, name in enumerate(names)} | {"nested": {"b": [1], "a": "\0"}}
    assert "1 failed" in load(server, tmp_path, "fresh.odd", [[1], {"": "0", "a": "1"}], status=1)
    load(server, tmp_path, "fresh.odd", [row, row])
    assert server.run("SELECT * FROM fresh.odd")[1:] == [tuple(row.values())] * 2
    load(server, tmp_path, "headers", [["a", "", "a", "b"], *[[1, 2, 3, 4]] * 3], suffix="csv")
    assert server.run("SELECT * FROM headers") == [(1, 2, 3, 4)] * 3


def test_a_row_beyond_the_column_limit_is_a_dead_letter(server, tmp_path):
    rows = [{f"c{n}": True for n in range(1599)}, {"c0": "text", "a": 1, "b": 1}, {"last": 1}]
    assert "at most 1,600" in load(server, tmp_path, "wide", rows, status=1)
    assert server.run("SELECT c0, last FROM wide") == [(True, None), (None, 1)]


def test_options_make_the_key_and_the_columns_of_messages(server, tmp_path):
    assert 'names the field "idd"' in load(server, tmp_path, "keyed", [{"id": 1}], "&upsert=idd", status=1)
    load(server, tmp_path, "keyed", [["ID", "v"], [1, "a"], [1, "b"]], "&upsert=id", "csv")
    load(server, tmp_path, "keyed", [["ID", "v"], [1, "c"], ["1.1", "d"], ["1.10", "e"]], "&upsert=id", "csv")
    assert sorted(server.run("SELECT * FROM keyed")) == [("1", "c"), ("1.1", "d"), ("1.10", "e")]
    load(server, tmp_path, "whole", [{"a": 1}, 2], "&payload=body&id=ref")
    assert server.run("SELECT length(ref), body FROM whole") == [(32, {"a": 1}), (32, 2)]
    assert "require apply=changes" in load(server, tmp_path, "whole", [1], "&own=yes", status=1)


def test_values_of_other_writers_survive(server, tmp_path):
    load(server, tmp_path, "edited", [{"later": None, "at": "2026-04-03 10:00"}])
    server.run("UPDATE edited SET later = '007', at = at + interval '5 s'")
    load(server, tmp_path, "edited", [{"later": 1, "at": "never"}])
    assert server.run("SELECT * FROM edited") == [("007", "2026-04-03T10:00:05"), ("1", "never")]


def test_rows_are_stored_once_across_kills(server, tmp_path):
    rows = [{"n": n, "v": n if n < 50 else f"x{n}", f"f{n // 20}": True} for n in range(90)]
    kill_behind_a_delivery(
        tmp_path, server.destination("killed") + "?create=yes", [json.dumps(row).encode() for row in rows]
    )
    assert server.run("SELECT jsonb_strip_nulls(to_jsonb(k)) FROM killed k ORDER BY n") == [
        (row | {"v": str(row["v"])},) for row in rows
    ]


def test_two_flows_create_and_alter_one_table(server, tmp_path):
    first, second, time = tmp_path / "a/in", tmp_path / "b/in", b'{"at":"2026-04-03T10:00:00Z"}'
    with contextlib.ExitStack() as stack:
        with transaction(server) as holder:
            holder.cursor().execute("SELECT pg_advisory_lock(hashtext('flexiconnect create'))")
            for file in (first, second):
                file.parent.mkdir()
                append_lines(file, [time])
                stack.enter_context(
                    copying(file.parent, f"file://{file}?follow=yes", server.destination("shared") + "?create=yes")
                )
            eventually(
                lambda: len(server.run("SELECT 1 FROM pg_locks WHERE NOT granted")) == 2, "both want to create it"
            )
        for before, (file, line) in enumerate([(first, b'{"at":"never"}'), (second, time)], 2):
            eventually(lambda before=before: count(server, "shared") == before, "the rows arrive")
            append_lines(file, [line])
        eventually(lambda: count(server, "shared") == 4, "the last row arrives")
    assert server.run("SELECT at FROM shared ORDER BY 1") == [("2026-04-03T10:00:00Z",)] * 3 + [("never",)]


def test_types_follow_the_source_through_steps(server, tmp_path):
    server.run("CREATE TABLE priced (id serial, price numeric(6,2), tags int[], gone inet, doc jsonb, n smallint)")
    server.run("INSERT INTO priced VALUES (DEFAULT, 19.90, '{}', NULL, 'null', 0)")
    step = "select $.id, $.price as cost, $.tags, $.gone, $.doc as body, $.n * 100000 as n"
    with copying(
        tmp_path, server.source("priced") + "?poll=20ms", server.destination("costs") + "?create=yes", steps=[step]
    ) as copy:
        eventually(lambda: count(server, "costs") == 1, "the first row arrives")
        assert types(server, "costs") == {
            "id": "integer",
            "cost": "numeric(6,2)",
            "tags": "integer[]",
            "gone": "inet",
            "body": "jsonb",
            "n": "bigint",
        }
        server.run("ALTER TABLE priced ALTER price TYPE numeric(10,4)")
        server.run("INSERT INTO priced (price, n, gone) VALUES (1.2345, 1, '192.0.2.1')")
        eventually(lambda: count(server, "costs") == 2, "the second row arrives")
        assert server.run("SELECT cost::text, body::text, n FROM costs ORDER BY id") == [
            ("19.90", "null", 0),
            ("1.2345", None, 100000),
        ]
        server.run("ALTER TABLE priced ALTER gone TYPE text; INSERT INTO priced (gone) VALUES ('x')")
        eventually(lambda: "To fix it: " in copy.said(), "it names the statement")
        server.run(copy.said().split("To fix it: ")[1].split("::text")[0].replace("\\", ""))
        eventually(lambda: count(server, "costs") == 3, "the third row arrives")


class RoundTrips:
    """Counts the messages after which a client waits for the server: start-up, password, Query, Sync and CopyDone."""

    count = 0

    def connection(self):
        unread = bytearray(b"p")  # the start-up message has no type

        def watch(chunk):
            unread.extend(chunk)
            while len(unread) >= 5 and len(unread) > (size := int.from_bytes(unread[1:5], "big")):
                self.count += unread[0] in b"pQSc"
                del unread[: size + 1]
            return chunk

        return watch


@pytest.mark.timing
@pytest.mark.parametrize("option", ["id=none", "id=message_id", "upsert=k"])
def test_mixed_rows_take_few_round_trips(server, tmp_path, option):
    r, is_upsert, trips = random.Random(1), option == "upsert=k", RoundTrips()
    server.run("""DROP TABLE IF EXISTS mixed, fired; CREATE TABLE mixed (k int UNIQUE, n int, note text DEFAULT 'none', message_id text UNIQUE);
        CREATE TABLE fired (place serial, n int, note text);
        CREATE OR REPLACE FUNCTION fire() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN INSERT INTO fired VALUES (DEFAULT, NEW.n, NEW.note); RETURN NULL; END';
        CREATE TRIGGER fire AFTER INSERT OR UPDATE ON mixed FOR EACH ROW EXECUTE FUNCTION fire()""")
    rows = [
        {"k": n % 5 if is_upsert else n, "n": n} | ({"note": r.choice([None, str(n)])} if n % 2 else {})
        for n in range(1000)
    ]
    append_lines(tmp_path / "in", [json.dumps(row).encode() for row in rows])
    with Gate(("127.0.0.1", server.server.port)) as gate:
        gate.filter(trips.connection)
        run_copy(
            tmp_path,
            "in",
            server.destination("mixed").replace(f":{server.server.port}/", f":{gate.port}/")
            + f"?sslmode=disable&{option}",
        )
    notes, wanted = {}, []
    for row in rows:
        notes[row["k"]] = row.get("note", notes.get(row["k"], "none"))
        wanted.append((row["n"], notes[row["k"]]))
    assert server.run("SELECT n, note FROM fired ORDER BY place") == wanted
    assert 5 < trips.count <= 50


def test_refused_rows_in_a_pipeline_are_the_only_dead_letters(server, tmp_path):
    server.run("CREATE TABLE picky (place serial, n int CHECK (mod(n, 97) > 0), note text)")
    assert "4 failed" in load(
        server, tmp_path, "picky", [{"n": n} | ({"note": ""} if n % 3 else {}) for n in range(300)], status=1
    )
    assert server.run("SELECT n FROM picky ORDER BY place") == [(n,) for n in range(300) if n % 97]
