# SPDX-License-Identifier: Apache-2.0
"""Steps and `when` before a mirror. Python computes from the source's rows what the mirror must hold."""

import collections
import contextlib
import hashlib
import json
import random
import sqlite3

import pytest
from change_support import logical_server, mongo, shop  # noqa: F401, I001  first: it extends the import path
from copying import execute_sql
from flow_support import action, make_webhook, serve, until  # noqa: F401
from mirror_support import mirror  # noqa: F401
from mirroring import run
from mongodb_support import databases  # noqa: F401
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401

MASK, FILTER = "set $.after.email = sha256($.after.email)", "where $.after.country = 'PT'"
COLUMNS = ("email", "country", "notes")
USERS = "CREATE TABLE users (email varchar(80) PRIMARY KEY, country varchar(9), notes text)"
VISITS = "CREATE TABLE visits (email varchar(80), country varchar(9), notes text)"
ROWS = "INSERT INTO users VALUES ('ana', 'PT', 'a'), ('abel', 'PT', 'b'), ('eva', 'ES', 'c')"


def sha(text):
    return text and hashlib.sha256(text.encode()).hexdigest()


def masked(row):
    return row | {"email": sha(row["email"])}


def filtered(row):
    return row if row["country"] == "PT" else None


def masked_and_filtered(row):
    return filtered(masked(row))


def flags(*steps):
    return [step if step.startswith("--") else f"--step={step}" for step in steps]


def sqlite(path, *statements):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None, timeout=30)) as database:
        return [database.execute(statement).fetchall() for statement in statements][-1]


def judged(rows, judge):
    results = (judge(dict(zip(COLUMNS, row, strict=True))) for row in rows)
    return collections.Counter(tuple(result[name] for name in COLUMNS) for result in results if result)


def stored(path, table="users"):
    return collections.Counter(sqlite(path, f"SELECT email, country, notes FROM {table}"))


def event(op, key=None, before=None, after=None, table="users", **members):
    source = {"connector": "postgresql", "schema": "public", "table": table, "snapshot": False}
    return {"op": op, "key": key, "before": before, "after": after, **members, "source": source}


def random_changes(chance, table, omits_notes=False):
    """The events of random writes, and the rows that remain."""
    has_key, rows, events = table == "users", [], []

    def add(op, old=None, new=None):
        key = {"email": (new or old)["email"]} if has_key else None
        if has_key and chance.random() < 0.7:
            if omits_notes and op == "u" and old["notes"] == new["notes"]:
                events.append(event(op, key, None, key | {"country": new["country"]}, unchanged=["notes"]))
                return
            old = key if op == "d" else None
        events.append(event(op, key, old, new, table))

    for number in range(300):
        new = {
            "email": f"u{number if has_key else number % 4}",
            "country": chance.choice(["PT", "PT", "ES", None]),
            "notes": chance.choice(["a", "b", None]),
        }
        if number == 40:
            rows.clear()
            events.append(event("t", table=table))
        if not rows or chance.random() < 0.35:
            rows.append(new)
            add("c", new=new)
            continue
        old, column = rows.pop(chance.randrange(len(rows))), chance.choice([*COLUMNS, "country", None])
        if column is None:
            add("d", old)
            continue
        rows.append(old | {column: new[column]})
        if column == "email" and has_key:
            add("d", old)
            add("c", new=rows[-1])
        else:
            add("u", old, rows[-1])
    return events, [tuple(row.values()) for row in rows]


def apply_events(folder, events, *steps, options="", status=0):
    sqlite(folder / "out.db", *(table.replace("text)", "text, extra)") for table in (USERS, VISITS)))
    (folder / "regions.csv").write_text("code,region\nPT,west\nES,east\n")
    (folder / "in.jsonl").write_text("".join(json.dumps(each) + "\n" for each in events))
    to = f"sqlite:out.db?apply=changes{options}"
    return run(folder, "copy", "in.jsonl", to, "all.jsonl", "--data-dir=data", *flags(*steps), status=status).stderr


LOOKUP = "lookup coalesce($.after.country, 'ES') in 'regions.csv' by code"
CASES = {
    "mask": ([MASK], masked),
    "filter": ([FILTER], filtered),
    "both": ([FILTER, MASK], masked_and_filtered),
    "null": (["where $.after.country IS NULL"], lambda row: None if row["country"] else row),
    "key-filter": ([MASK, "where $.after.email < '8'"], lambda row: masked(row) if sha(row["email"]) < "8" else None),
    "operators": (
        ["where NOT ($.after.country BETWEEN 'A' AND 'F' AND $.source.schema = 'public') OR $.source.table = 'x'"],
        filtered,
    ),
    "when": ([MASK, "--when=$.after.country = 'PT'"], masked_and_filtered),
    "when-payload": (["--when=payload ->> '$.after.country' = 'PT'"], filtered),
    "remove": (["remove $.after.notes"], lambda row: row | {"notes": None}),
    "select": (
        ["select $.op, $.key, $.source, sha256($.after.email) as $.after.email, $.after.country as $.after.country"],
        lambda row: masked(row) | {"notes": None},
    ),
    "whole-row": (["set $.after = json_remove($.after, '$.notes')"], lambda row: row | {"notes": None}),
    "whole-event": (["set $ = json_set($, '$.after.email', sha256($.after.email))", FILTER], masked_and_filtered),
    "lookup": ([LOOKUP, "where $.region = 'west'"], filtered),
    "parse": (
        ["parse regex 'u(?P<n>.*)' from $.after.email as $.parts", "set $.after.email = 'n' || $.parts.n"],
        lambda row: row | {"email": "n" + row["email"][1:]},
    ),
    "key-and-header": (["key $.after.email", "header c = $.after.country", MASK], masked),
    "added-column": ([f"{MASK}, $.after.extra = random()"], masked),
    "added-op": (["set $.after.extra = upper($.op)", FILTER, MASK], masked_and_filtered),
}


@pytest.mark.parametrize("case", CASES)
def test_the_mirror_holds_the_result_of_the_steps_for_each_row(tmp_path, case):
    steps, judge = CASES[case]
    tables = {table: random_changes(random.Random(case), table) for table in ("users", "visits")}
    apply_events(tmp_path, [each for events, _ in tables.values() for each in events], *steps)
    for table, (_, rows) in tables.items():
        assert stored(tmp_path / "out.db", table) == judged(rows, judge)


def test_a_mask_keeps_unchanged_values_and_shows_no_real_one(tmp_path):
    events, rows = random_changes(random.Random(1), "users", omits_notes=True)
    assert "warning" not in apply_events(tmp_path, events, MASK, "set $.after.notes = sha256($.after.notes)")
    assert stored(tmp_path / "out.db") == judged(rows, lambda row: masked(row) | {"notes": sha(row["notes"])})
    written = (tmp_path / "all.jsonl").read_text()
    assert '"email":"u' not in written and '"notes":"a"' not in written


def test_a_filter_warns_if_it_cannot_get_unchanged_values(tmp_path):
    events, _ = random_changes(random.Random(1), "users", omits_notes=True)
    assert apply_events(tmp_path, events, FILTER).count("REPLICA IDENTITY FULL") == 1


def test_a_key_that_the_steps_mask_themselves_is_masked_once(tmp_path):
    events, rows = random_changes(random.Random(1), "users")
    apply_events(tmp_path, events, MASK, "set $.key.email = sha256($.key.email)")
    assert stored(tmp_path / "out.db") == judged(rows, masked)


def insert(email):
    return event("c", {"email": email}, after={"email": email, "country": "PT"})


HISTORY = [
    insert("moved"),
    insert("gone"),
    event("u", {"email": "moved"}, after={"email": "moved", "country": "ES"}),
    event("d", {"email": "gone"}, {"email": "gone"}),
]


@pytest.mark.parametrize(
    ("steps", "countries"),
    [
        (["where $.op != 'd'"], {"moved": "ES", "gone": "PT"}),
        (["where $.after IS NOT NULL"], {"moved": "ES", "gone": "PT"}),
        (["where ($.after) IS NOT NULL"], {"moved": "ES", "gone": "PT"}),
        (["where 'PT' = (coalesce($.after.country, ($.before.country)))"], {}),
        (["where $.op != 'd'", FILTER], {"moved": "PT", "gone": "PT"}),
        (["where $.op = 'd' OR $.after.country = 'PT'"], {"moved": "PT"}),
        (["--when=$.op = 'd' OR $.after.country = 'PT'"], {"moved": "PT"}),
        (["where $.op != 'u'", "set $.after.country = lower($.after.country)"], {"moved": "pt"}),
        (
            ["set $.after.country = iif($.op = 'd', 'none', $.after.country)", "set $.op = 'u'"],
            {"moved": "ES", "gone": "none"},
        ),
    ],
)
def test_steps_that_test_the_operation_see_events_as_they_are(tmp_path, steps, countries):
    apply_events(tmp_path, HISTORY, *steps)
    assert dict(sqlite(tmp_path / "out.db", "SELECT email, country FROM users")) == countries


def test_a_filter_that_falls_back_to_before_selects_rows(tmp_path):
    apply_events(tmp_path, [insert("ana"), *HISTORY], "where coalesce($.after.country, $.before.country) = 'PT'")
    assert list(stored(tmp_path / "out.db")) == [("ana", "PT", None)]


def test_a_filter_passes_no_delete_of_a_table_that_it_excludes(tmp_path):
    others = [event("d", {"email": "ana"}, {"email": "ana"}, table="other"), event("t", table="other")]
    apply_events(tmp_path, [insert("ana"), *others], f"{FILTER} AND $.source.table = 'users'", options="&table=users")
    assert list(stored(tmp_path / "out.db")) == [("ana", "PT", None)]


def test_without_a_mirror_a_filter_selects_events(tmp_path):
    (tmp_path / "in.jsonl").write_text("".join(json.dumps(each) + "\n" for each in HISTORY))
    written = run(tmp_path, "copy", "in.jsonl", "-", "--data-dir=data", *flags(FILTER)).stdout
    assert [json.loads(line) for line in written.splitlines()] == HISTORY[:2]


def test_events_from_a_file_fail_instead_of_storing_real_keys(tmp_path):
    assert 'key column "email"' in apply_events(tmp_path, HISTORY, "set $.after.email = hex(random())", status=1)
    assert not stored(tmp_path / "out.db")


def mirror_file(folder, *steps, source="shop.db", status=0):
    done = run(folder, "mirror", source, "out.db", "--drain", "--data-dir=data", *flags(*steps), status=status)
    return done.stdout + done.stderr


@pytest.mark.parametrize(
    ("step", "problem"),
    [
        ("remove $.after.email", "remove the key column"),
        ("set $.after.email = 'hidden'", "the same value"),
        ("set $.after.email = substr($.after.email, 1, 1)", "the same key"),
        ("set $.after.email = hex(randomblob(8))", "a changing value"),
        ("set $.after.email = $.after.email || date('now')", "a changing value"),
        ("set $.after.email = sha256($.after.email || $.after.country)", "another column"),
        ("set $.source.table = $.after.country", "choose its table"),
        ("split split($.after.notes, ',') as $.after.notes", "split a row"),
    ],
)
def test_a_new_mirror_is_refused_until_its_steps_are_corrected(tmp_path, step, problem):
    rows = sqlite(tmp_path / "shop.db", USERS, ROWS, "SELECT * FROM users")
    assert problem in mirror_file(tmp_path, step, "--dry-run", status=1)
    assert problem in mirror_file(tmp_path, step, status=1)
    assert not (tmp_path / "out.db").exists()
    assert "warning" not in mirror_file(tmp_path, MASK)
    assert stored(tmp_path / "out.db") == judged(rows, masked)


@pytest.mark.parametrize(
    ("column", "other", "problem"), [("emial", "name", "no table has"), ("email", "Email", "the table staff spells")]
)
def test_a_mirror_copies_nothing_past_a_misspelt_mask(tmp_path, column, other, problem):
    sqlite(tmp_path / "shop.db", USERS, ROWS, f"CREATE TABLE staff ({other} text)")
    for extra in (["--dry-run"], [], []):
        assert problem in mirror_file(tmp_path, MASK.replace("email", column), *extra, status=1)
    assert not (tmp_path / "out.db").exists()


def test_tables_without_the_masked_column_cause_no_warning(tmp_path):
    sqlite(tmp_path / "shop.db", USERS, "CREATE TABLE albums (id integer PRIMARY KEY)", "INSERT INTO albums VALUES (1)")
    assert "warning" not in mirror_file(tmp_path, MASK, "--strict")


def test_a_shape_that_masks_the_key_is_refused(tmp_path):
    sqlite(tmp_path / "shop.db", USERS)
    addresses = "sqlite:shop.db?changes=*", "sqlite:out.db?apply=changes&create=yes"
    shape = "--shape=json_set(payload, '$.after.email', hex(payload ->> '$.after.email'))"
    assert "the step `set`" in run(tmp_path, "copy", *addresses, shape, "--drain", "--data-dir=data", status=1).stderr


def test_an_existing_mirror_warns(tmp_path):
    sqlite(tmp_path / "shop.db", USERS)
    mirror_file(tmp_path)
    rows = sqlite(tmp_path / "shop.db", ROWS, "SELECT * FROM users")
    for _ in range(2):
        assert mirror_file(tmp_path, "remove $.after.email").count("remove the key column") == 1
    assert stored(tmp_path / "out.db") == collections.Counter(rows)
    assert execute_sql(tmp_path, "SELECT 1 FROM journal_cursors WHERE instr(identity, CAST('steps:changed' AS BLOB))")
    assert "take a new snapshot" in mirror_file(tmp_path, MASK)


def test_a_mirror_from_0_3_0_keeps_its_keys_until_it_is_restarted(tmp_path):
    sqlite(tmp_path / "shop.db", USERS)
    mirror_file(tmp_path, FILTER, MASK)
    identities = execute_sql(tmp_path, "SELECT id, identity FROM journal_cursors")
    [(cursor, identity)] = [row for row in identities if b"steps:initial" in row[1]]
    released = identity.replace(b"\x0dsteps:initial", b"\x05steps")
    execute_sql(tmp_path, f"UPDATE journal_cursors SET identity = x'{released.hex()}' WHERE id = {cursor}")
    rows = sqlite(tmp_path / "shop.db", ROWS, "SELECT * FROM users")
    for _ in range(2):
        said = mirror_file(tmp_path, FILTER, MASK)
        assert "do not apply to the key column" in said and "left its filter" in said
    assert stored(tmp_path / "out.db") == judged(rows, filtered)
    assert "warning" not in mirror_file(tmp_path, FILTER, MASK, "--restart")
    assert stored(tmp_path / "out.db") == judged(rows, masked_and_filtered)


RENAME, NEW_MASK = "ALTER TABLE users RENAME COLUMN email TO mail", MASK.replace("email", "mail")
RENAMED = 'table users: the column "email" seems to have been renamed to "mail"'


def check_renamed_mask(folder, sql, source, *migration):
    """The table is empty until the migration, and another one keeps the former name."""
    for table in ("users", "staff"):
        sql(f"CREATE TABLE {table} (id int PRIMARY KEY, email text)")
    mirror_file(folder, MASK, source=source)
    for statement in (RENAME, *migration, "INSERT INTO users (id, mail) VALUES (1, 'ana')"):
        sql(statement)
    for steps in ([MASK], [MASK, "where $.after.mail != ''"]):
        assert mirror_file(folder, *steps, source=source, status=1).count(RENAMED) == 1
        assert sqlite(folder / "out.db", "SELECT * FROM users") == []
    mirror_file(folder, MASK, NEW_MASK, source=source)
    assert sqlite(folder / "out.db", "SELECT mail FROM users") == [(sha("ana"),)]


@pytest.mark.parametrize("migration", [[], ["ALTER TABLE users ADD email text"]], ids=["renamed", "replaced"])
def test_a_renamed_column_waits_for_its_mask(tmp_path, migration):
    check_renamed_mask(tmp_path, lambda sql: sqlite(tmp_path / "shop.db", sql), "shop.db", *migration)


def test_a_renamed_column_of_postgresql_waits_for_its_mask(shop, tmp_path):
    check_renamed_mask(tmp_path, shop.sql, shop.url(), "ALTER TABLE users ADD email text, ADD age int")


def test_a_renamed_column_of_mysql_waits_for_its_mask(binlog_server, tmp_path):
    source = MysqlDatabase(binlog_server)
    check_renamed_mask(tmp_path, source.sql, source.url())


@pytest.mark.parametrize("step", ["remove $.after.country", "set $.after.country = 'none'", FILTER])
def test_events_without_definitions_stop_at_a_renamed_column(tmp_path, step):
    renamed = event("c", {"email": "eva"}, after={"email": "eva", "notes": "PT"})
    assert 'renamed to "notes"' in apply_events(tmp_path, [insert("ana"), renamed], step, status=1)
    assert sqlite(tmp_path / "out.db", "SELECT email FROM users") == [("ana",)]


def test_other_migrations_pass_a_mask(tmp_path):
    sqlite(tmp_path / "shop.db", USERS, ROWS)
    for change in ("ADD age int", "RENAME country TO region", "DROP notes", "ADD city text"):
        sqlite(tmp_path / "shop.db", f"ALTER TABLE users {change}")
        if change == "DROP notes":
            assert "take it out of the step" in mirror_file(tmp_path, MASK, MASK.replace("email", "notes"), status=1)
        mirror_file(tmp_path, MASK)
    assert sqlite(tmp_path / "out.db", "SELECT region, city FROM users WHERE region = 'ES'") == [("ES", None)]


def test_a_server_continues_once_a_renamed_column_has_a_mask(serve, tmp_path):
    source, out = tmp_path / "shop.db", tmp_path / "out.db"
    sqlite(source, VISITS.replace("visits", "users"), ROWS)

    def configuration(step):
        to = [f"sqlite:{out}?apply=changes&create=yes"]
        return action("read", [f"sqlite:{source}?changes=*"], steps=[step], to=to)

    def copied():
        has_table = sqlite(out, "SELECT 1 FROM sqlite_schema WHERE name = 'users'")
        return {value for row in has_table and sqlite(out, "SELECT * FROM users") for value in row}

    server = serve(configuration(MASK))
    until(lambda: sha("ana") in copied(), "the snapshot has arrived")
    sqlite(source, RENAME, "INSERT INTO users (mail) VALUES ('ivo')")
    assert until(lambda: server.rows("destinations", "failing"), "the steps stop")[0]["because"].startswith(RENAMED)
    assert not {"ana", "ivo"} & copied()
    server.reload(configuration(NEW_MASK))
    until(lambda: sha("ivo") in copied(), "the waiting row has arrived")


def test_the_columns_of_masked_tables_keep_their_stored_format(tmp_path):
    sqlite(tmp_path / "shop.db", "CREATE TABLE users (email text)")
    mirror_file(tmp_path, MASK)
    line = b'{"engine":"sqlite","table":"users","columns":[{"name":"email","type":"other"}]}\n'
    assert line in b"".join(progress for (progress,) in execute_sql(tmp_path, "SELECT progress FROM journal_cursors"))


def random_statements(chance, table):
    """For any SQL database. The notes are large enough for TOAST."""
    emails = []
    while True:
        new, country = f"u{chance.getrandbits(40)}", chance.choice(["PT", "ES"])
        if len(emails) < 5 or chance.random() < 0.2:
            emails.append(new)
            yield f"INSERT INTO {table} VALUES ('{new}', '{country}', '{chance.randbytes(3000).hex()}')"
        elif chance.random() < 0.7:
            yield f"UPDATE {table} SET country = '{country}' WHERE email = '{chance.choice(emails)}'"
        elif chance.random() < 0.5:
            emails.append(new)
            yield f"UPDATE {table} SET email = '{new}' WHERE email = '{emails.pop(0)}'"
        else:
            yield f"DELETE FROM {table} WHERE email = '{emails.pop(0)}'"


def check_random_writes(source_sql, drain, target_sql):
    writers = {table: random_statements(random.Random(table), table) for table in ("users", "visits")}
    for turn in range(3):
        for table, statements in writers.items():
            if turn == 2:
                source_sql(f"TRUNCATE {table}")
            for _ in range(60):
                source_sql(next(statements))
        assert "warning" not in drain()
        for select in (f"SELECT * FROM {table}" for table in writers):
            assert collections.Counter(target_sql(select)) == judged(source_sql(select), masked_and_filtered)


def test_from_postgresql(mirror):
    mirror.source.sql(f"{USERS}; {VISITS}; ALTER TABLE visits REPLICA IDENTITY FULL")
    mirror.source.sql("ALTER TABLE users ALTER notes SET NOT NULL; CREATE TABLE tags (id int PRIMARY KEY)")
    mirror.source.sql("INSERT INTO tags VALUES (1)")
    assert "give the table a primary key" in mirror.drain(*flags("set $.after.notes = hex(random())"), status=1)
    assert not mirror.source.slots()
    steps = flags(f"{FILTER} OR $.source.table = 'tags'", MASK)
    check_random_writes(mirror.source.sql, lambda: mirror.drain(*steps), mirror.target.sql)
    assert mirror.target.sql("SELECT * FROM tags") == [(1,)]


def test_from_postgresql_in_debeziums_format(mirror):
    for database in (mirror.source, mirror.target):
        database.sql(f"{USERS}; {VISITS}; ALTER TABLE visits REPLICA IDENTITY FULL")
    addresses = mirror.source.url("?changes=*&events=debezium"), mirror.target.url("?apply=changes")
    steps = flags(*(step.replace("$.", "$.payload.") for step in (FILTER, MASK)))
    command = mirror.folder, "copy", *addresses, "--drain", "--data-dir=data", *steps
    check_random_writes(mirror.source.sql, lambda: run(*command).stderr, mirror.target.sql)


def test_from_mysql(binlog_server, tmp_path):
    source = MysqlDatabase(binlog_server)
    source.sql(USERS)
    source.sql(VISITS)
    check_random_writes(
        source.sql,
        lambda: mirror_file(tmp_path, FILTER, MASK, source=source.url()),
        lambda select: sqlite(tmp_path / "out.db", select),
    )


def test_from_mongodb(databases):
    users, steps = databases.source.users, flags(FILTER, "set $.after._id = sha256($.after._id)")
    users.insert_many({"_id": name, "country": "PT"} for name in ("stays", "leaves", "gone"))
    users.insert_one({"_id": "enters", "country": "ES"})
    databases.run("--drain", *steps)
    for name, country in (("leaves", "ES"), ("enters", "PT"), ("gone", "FR")):
        users.update_one({"_id": name}, {"$set": {"country": country}})
    users.delete_one({"_id": "gone"})
    databases.run("--drain", *steps)
    assert {each["_id"] for each in databases.mirror.users.find()} == {sha("stays"), sha("enters")}


def test_from_sqlite_through_a_servers_actions_and_a_service(serve, make_webhook, tmp_path):
    shop, out, service = tmp_path / "shop.db", tmp_path / "out.db", make_webhook()
    sqlite(shop, USERS, ROWS)
    sqlite(out, USERS)

    def configuration(*steps):
        return (
            action("read", [f"sqlite:{shop}?changes=*"], steps=list(steps), to=["action:write"])
            + action("write", to=[f"sqlite:{out}?apply=changes"], when="$.after.country = 'PT'")
            + action("check", url=[service.url])
        )

    def is_current():
        return stored(out) == judged(sqlite(shop, "SELECT * FROM users"), masked_and_filtered)

    server = serve(configuration("call check with $.after.email as $.after.email"))
    assert "a service" in str(until(lambda: server.rows("sources", "failing"), "the source is refused"))
    server.reload(configuration("call check with $.after.notes as $.answer", MASK))
    until(is_current, "the snapshot has arrived")
    swap = "UPDATE users SET country = iif(country = 'PT', 'ES', 'PT')"
    sqlite(shop, "BEGIN", "DELETE FROM users WHERE email = 'ana'", swap, "COMMIT")
    until(is_current, "the changes have arrived")
    assert len(service.requests) == 5
