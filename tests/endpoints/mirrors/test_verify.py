# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect verify`."""

import collections
import contextlib
import datetime
import json
import random
import sqlite3
import subprocess

import bson
import postgresql
from change_support import logical_server, mongo, other, shop  # noqa: F401, I001  first: it extends the import path
from mirroring import mirroring, run, verify
from waiting import eventually

VALUES = {
    "numeric": ["1.0", "1.00", "NaN", "12345678901234567890123456789.5"],
    "float8": ["0", "-0", "0.1", "0.10000000000000002", "Infinity"],
    "text": ["", "null", "a", "A", "a ", "\\N", "é\t\n"],
    "jsonb": ["null", '"null"', "1", '"1"', '{"a": [1.0]}', '{"a": [1.00]}'],
    "json": ['{"a":1,"b":2}', '{"b":2,"a":1}'],
    "text[]": ["{}", "{NULL}", '{"NULL"}', "[0:0]={a}", "{a}", "{{a}}"],
    "timestamptz": ["2026-04-03 10:00+00", "2026-04-03 10:00:00.000001+00", "infinity"],
    "interval": ["1 day", "24 hours"],
    "bytea": ["", "\\x00"],
    "bool": ["t", "f"],
}


def differences(table):
    return sorted((row["kind"], tuple(row["key"].values()), row["columns"]) for row in table["differences"])


def insert(database, table, rows):
    database.sql(f"INSERT INTO {table} VALUES " + ",".join(["%s"] * len(rows)), *map(tuple, rows))


def plant(rng, source, mirror, table, has_key):
    types = rng.sample(list(VALUES), 4)
    columns = ", ".join(f"c{n} {name}" for n, name in enumerate(types))
    source.sql(f"CREATE TABLE {table} (a text, b int, {columns} {', PRIMARY KEY (a, b)' * has_key})")
    mirror.sql(f'CREATE TABLE {table} (a text COLLATE "und-x-icu", b int, {columns})')
    rows = [
        [rng.choice("aBé'\\"), n if has_key else n % 2, *(rng.choice([*VALUES[name], None]) for name in types)]
        for n in range(200)
    ]
    insert(source, table, rows[3:])
    for row in rng.sample(rows, 60):
        column = rng.randrange(4)
        row[2 + column] = rng.choice([*VALUES[types[column]], None])
    insert(mirror, table, rng.sample(rows, 195))


def test_finds_exactly_the_planted_differences(shop, other, tmp_path):
    for seed in range(8):
        plant(random.Random(seed), shop, other, f"t{seed}", has_key=seed < 6)
    other.sql(
        f"ALTER DATABASE {other.name} SET timezone = 'Asia/Tokyo'; ALTER DATABASE {other.name} SET extra_float_digits = -5"
    )
    found = verify(tmp_path, shop.url(), other.url(), "--max-rows=1000", status=1)
    other.sql(f"ALTER DATABASE {other.name} RESET ALL")
    for seed in range(8):
        table = found[f"t{seed}"]
        sides = [
            side.sql(f"SELECT a, b, c0::text, c1::text, c2::text, c3::text FROM t{seed}") for side in (shop, other)
        ]
        if seed >= 6:
            ours, theirs = map(collections.Counter, sides)
            assert (table["missing"], table["extra"]) == ((ours - theirs).total(), (theirs - ours).total())
            continue
        ours, theirs = ({row[:2]: row[2:] for row in rows} for rows in sides)
        expected = [("missing", key, []) for key in ours.keys() - theirs] + [
            ("extra", key, []) for key in theirs.keys() - ours
        ]
        expected += [
            ("different", key, [f"c{n}" for n in range(4) if ours[key][n] != row[n]])
            for key, row in theirs.items()
            if ours.get(key, row) != row
        ]
        assert differences(table) == sorted(expected)


def test_compares_what_a_mirror_copies(shop, other, tmp_path):
    both = """CREATE SCHEMA s; CREATE TABLE s."A b" (id int PRIMARY KEY); CREATE TABLE child () INHERITS (s."A b"); INSERT INTO s."A b" VALUES (1);"""
    shop.sql(f"""{both} INSERT INTO child VALUES (2); CREATE TABLE absent (); CREATE TABLE narrow (id int PRIMARY KEY, secret text);
        CREATE TABLE p (id int PRIMARY KEY, g int GENERATED ALWAYS AS (id) STORED) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF p DEFAULT;
        CREATE TABLE computed (LIKE p INCLUDING ALL); INSERT INTO computed VALUES (1); INSERT INTO p VALUES (1); INSERT INTO narrow VALUES (1, 'x'), (2, 'y')""")
    other.sql(f"""{both} CREATE TABLE own (); CREATE TABLE narrow AS SELECT 2 id; CREATE TABLE p AS SELECT 'x' note, 1 id;
        CREATE TABLE computed AS SELECT 1 id, 5 g""")
    found = verify(tmp_path, shop.url(), other.url(), "--wait=0", status=1)
    states = {
        "absent": "missing",
        "child": "different",
        "computed": "different",
        "narrow": "different",
        "p": "equal",
        "s.A b": "equal",
    }
    assert {name: table["state"] for name, table in found.items()} == states
    assert (found["narrow"]["missing_columns"], found["p"]["extra_columns"], found["p"]["rows"]) == (
        ["secret"],
        ["note"],
        1,
    )
    assert (found["p"]["omitted_columns"], found["computed"]["omitted_columns"]) == (["g"], [])
    said = run(tmp_path, "verify", shop.url("?exclude=absent"), other.url(), "--exclude=c*", "--exclude=narrow").stdout
    assert "tables that only the mirror has: own\n" in said and "equal: 2 tables" in said
    assert list(verify(tmp_path, shop.url("/part"), shop.url("/computed"))) == ["part"]
    shop.require_version(15)
    shop.sql("CREATE PUBLICATION few FOR TABLE narrow (id) WHERE (id > 1)")
    assert list(verify(tmp_path, shop.url("?publication=few"), other.url())) == ["narrow"]


def test_rechecks_keep_rows_whose_keys_are_unusual(shop, other, tmp_path):
    for n, (kind, key) in enumerate(
        [
            ("int", None),
            ("int", 1),
            ("jsonb", '"1"'),
            ("int[]", "{1}"),
            ("real", "0.1"),
            ("char(3)", "a"),
            ("bytea", "\\x00"),
        ]
    ):
        shop.sql(f"CREATE TABLE t{n} (id {kind} PRIMARY KEY)")
        other.sql(f"CREATE TABLE t{n} (id {kind}); INSERT INTO t{n} VALUES (%s)", key)
    for side in (shop, other):
        side.sql("INSERT INTO t1 VALUES (1)")
    assert [table["extra"] for table in verify(tmp_path, shop.url(), other.url(), "--wait=1", status=1).values()] == [
        1
    ] * 7


def test_what_cannot_be_compared_is_never_equal(shop, other, tmp_path):
    def failure(*arguments, **settings):
        done = run(tmp_path, "verify", *arguments, status=3, **settings)
        return done.stdout + done.stderr

    assert "no table to compare" in failure(shop.url(), other.url())
    shop.sql(f"CREATE ROLE {shop.name} LOGIN PASSWORD 'x'")
    for side in (shop, other):
        side.sql(
            "CREATE TABLE t AS SELECT generate_series(1, 5000) n; ALTER TABLE t ENABLE ROW LEVEL SECURITY; GRANT SELECT ON t TO PUBLIC"
        )
    assert "BYPASSRLS" in failure(*(side.url(login=f"{shop.name}:x") for side in (shop, other)))
    assert "no table typo" in failure(shop.url(), other.url(), "--include=t,typo")
    assert "exclude" in failure(shop.url("?exclud=t"), other.url())
    assert "same database" in failure(shop.url(), shop.url().replace("127.0.0.1", "localhost"))
    assert "no database" in failure(shop.url(), other.url("x"))
    assert "not a database" in failure(shop.url(), "out.jsonl")
    run(tmp_path, "verify", shop.url(), other.url(), TMPDIR=str(tmp_path / "absent"))  # equal tables are not sorted
    other.sql("UPDATE t SET n = -n")
    assert "TMPDIR" in failure(shop.url(), other.url(), TMPDIR=str(tmp_path / "absent"))


def fill_with_all_types(database):
    database.sql(f"CREATE TABLE t (id uuid PRIMARY KEY, {', '.join(f'c{n} {name}' for n, name in enumerate(VALUES))})")
    insert(
        database,
        "t",
        [[f"{n:032}", *(values[n] if n < len(values) else None for values in VALUES.values())] for n in range(7)],
    )


def test_through_sqlite_and_back(shop, other, tmp_path):
    fill_with_all_types(shop)
    pairs = (shop.url(), "shop.db"), ("shop.db", other.url())
    for pair in pairs:
        run(tmp_path, "mirror", *pair, "--drain")
        verify(tmp_path, *pair, "--wait=0")
    with contextlib.closing(sqlite3.connect(tmp_path / "shop.db", isolation_level=None)) as file:
        file.execute("UPDATE t SET c0 = '1.01', c3 = NULL, c5 = '[1]', c8 = x'01', c9 = 0 WHERE c9")
    for pair in pairs:
        assert [row[2] for row in differences(verify(tmp_path, *pair, "--wait=0", status=1)["t"])] == [
            ["c0", "c3", "c5", "c8", "c9"]
        ]


def test_with_mongodb_on_either_side(shop, other, mongo, tmp_path):
    fill_with_all_types(shop)
    values = {
        "at": datetime.datetime(1960, 1, 2),
        "list": [bson.Int64(5), bson.Decimal128("1.50"), b"\0", 1e30],
        "none": None,
    }
    ids = 1, "1", bson.ObjectId("0" * 24), "0" * 24, {"b": 1, "a": 2}
    mongo.database.documents.insert_many({"_id": each, "n": 1, **values} for each in ids)
    copy = mongo.url("").replace("/shop", "/copy")
    pairs = [
        (shop.url(), mongo.url("")),
        (mongo.url(""), other.url()),
        (mongo.url(""), copy),
        (mongo.url("documents"), "shop.db"),
    ]
    for pair in pairs:
        run(tmp_path, "mirror", *pair, "--drain")
        verify(tmp_path, *pair, "--wait=0")
    mongo.database.t.update_one({"c9": True}, {"$set": {"c1": 7}, "$unset": {"c2": 1}})
    mongo.database.documents.update_one({"_id": "1"}, {"$set": {"n": "1"}, "$unset": {"none": 1}})
    for pair in pairs:
        for name, table in verify(tmp_path, *pair, "--wait=0", status=1).items():
            assert [row[2] for row in differences(table)] == [["c1", "c2"] if name == "t" else ["n", "none"]]
    other.sql(
        "CREATE TABLE flat (id text PRIMARY KEY, at timestamptz, note text); INSERT INTO flat VALUES (repeat('0', 24), '1960-01-02Z', 'own')"
    )
    mongo.database.flat.insert_one({"_id": ids[2], "At": values["at"], "new": 1})
    flat = verify(tmp_path, mongo.url("flat"), other.url(), "--wait=0", status=1)["flat"]
    assert (flat["differences"], flat["missing_columns"], flat["extra_columns"]) == ([], ["new"], ["note"])


def test_tells_lag_from_damage_under_pgbench(shop, other, tmp_path):
    pgbench = postgresql.programs() / "pgbench"
    subprocess.run([pgbench, "-iq", shop.url()], check=True)
    shop.sql(
        "ALTER TABLE pgbench_history REPLICA IDENTITY FULL; INSERT INTO pgbench_branches VALUES (0, 0); INSERT INTO pgbench_history VALUES (0)"
    )
    run(tmp_path, "mirror", shop.url(), other.url(), "--drain")
    with (
        mirroring(tmp_path, shop.url(), other.url()),
        subprocess.Popen([pgbench, "-n", "-T600", "-R200", shop.url()]) as load,
    ):
        try:
            eventually(lambda: other.sql("SELECT count(*) > 100 FROM pgbench_history")[0][0], "changes arrive")
            verify(tmp_path, shop.url(), other.url())
            other.sql(
                "UPDATE pgbench_branches SET bbalance = 1 WHERE bid = 0; DELETE FROM pgbench_history WHERE tid = 0"
            )
            found = verify(tmp_path, shop.url(), other.url(), status=1)
        finally:
            load.kill()
    expected = [("different", (0,), ["bbalance"]), ("missing", (0, *[None] * 5), [])]
    assert [row for table in found.values() for row in differences(table)] == expected, json.dumps(found)


def test_a_pattern_that_matches_no_table_is_warned_of(tmp_path):
    for name in ("a.db", "b.db"):
        with contextlib.closing(sqlite3.connect(tmp_path / name)) as database:
            database.executescript("CREATE TABLE orders (id int); CREATE TABLE audit (id int)")
    done = run(tmp_path, "verify", "a.db", "b.db", "--json", "--include=ord*,Aud*", "--exclude=audit,audits")
    assert [line.split(" (")[0] for line in done.stderr.splitlines()] == [
        "warning: [pattern-unmatched] no table matches Aud*",
        "warning: [pattern-unmatched] no table matches audits",
    ]
    assert json.loads(done.stdout)["result"] == "equal"
