# SPDX-License-Identifier: Apache-2.0
"""--mask and --where of `mirror` and `verify`, and an action's `masks` and `where`."""

import json

import pytest
from change_support import logical_server, mongo, other, shop  # noqa: F401, I001  first: it extends the import path
from duckdb_system import connect_duckdb
from flow_support import action, serve, until  # noqa: F401
from mirror_support import mirror  # noqa: F401
from mirroring import run, verify
from mongodb_support import databases  # noqa: F401
from mysql_mirror_support import MysqlDatabase, binlog_server  # noqa: F401
from test_mirror_steps import ROWS, USERS, VISITS, check_random_writes, sha, sqlite
from test_verify import VALUES

MASK, FILTER = "users.email=sha256($.email)", "users:$.country = 'PT'"
RULES = ["--mask", MASK, "--where", FILTER]


def sync(folder, *flags, status=0):
    return run(folder, "mirror", "shop.db", "out.db", "--drain", *flags, status=status).stderr


def emails(folder, table="users"):
    return {email for (email,) in sqlite(folder / "out.db", f"SELECT email FROM {table}")}


@pytest.fixture
def source(tmp_path):
    sqlite(tmp_path / "shop.db", USERS, ROWS, USERS.replace("users", "staff"), ROWS.replace("users", "staff"))
    return lambda *statements: sqlite(tmp_path / "shop.db", *statements)


def test_rules_concern_one_table_and_are_remembered(source, tmp_path):
    assert "warning" not in sync(tmp_path, *RULES)
    assert (emails(tmp_path), emails(tmp_path, "staff")) == ({sha("ana"), sha("abel")}, {"ana", "abel", "eva"})
    source("DELETE FROM users WHERE email = 'ana'", "UPDATE users SET country = iif(country = 'PT', 'ES', 'PT')")
    for flags in ([], RULES[2:] + RULES[:2], ["--restart"]):
        assert "warning" not in sync(tmp_path, *flags)
        assert emails(tmp_path) == {sha("eva")}
    assert verify(tmp_path, "shop.db", "out.db")["users"]["rows"] == 1
    verify(tmp_path, "shop.db", "out.db", "--data-dir=other", *RULES)
    verify(tmp_path, "shop.db", "out.db", "--no-rules", "--wait=0", status=1)
    sqlite(tmp_path / "out.db", "UPDATE users SET notes = 'planted'")
    assert verify(tmp_path, "shop.db", "out.db", "--wait=1", status=1)["users"]["different"] == 1


@pytest.mark.extended
def test_other_rules_need_a_new_snapshot(source, tmp_path):
    sync(tmp_path)
    assert "--snapshot users or --restart" in sync(tmp_path, *RULES, status=1)
    sync(tmp_path, *RULES, "--snapshot=users")
    said = sync(tmp_path, "--where", FILTER, status=1)
    assert "differ from those of the last run" in said and "the real values of users.email" in said
    assert emails(tmp_path) == {sha("ana"), sha("abel")}
    sync(tmp_path, "--no-rules", "--restart")
    assert emails(tmp_path) == {"ana", "abel", "eva"}


def test_remembered_rules_keep_their_stored_format(source, tmp_path):
    sync(tmp_path, *RULES)
    [record] = tmp_path.glob("**/copy.json")
    assert json.loads(record.read_text())["table_steps"] == [
        "table 'users' where $.after.country = 'PT'",
        """table 'users' mask $.after."email" = sha256($.after.email)""",
    ]


def test_mistakes_copy_nothing(source, tmp_path):
    for flag, advice in {
        "--mask=user.email=1": "did you mean users?",
        "--mask=users.Email='x'": "did you mean email?",
        "--mask=users.notes=$.note": "did you mean notes?",
        "--mask=users.notes=$.after.notes": "write $.name",
        "--mask=email=1": "write TABLE.COLUMN=EXPRESSION",
        "--mask=users.notes=": "the mask `users.notes=`",
        "--mask=users.notes=sha256(": "the mask `users.notes=sha256(`",
        "--mask=users.email='x'": "the same value",
        "--mask=users.email=substr($.email, 1, 1)": "the same key",
        "--mask=users.email=$.notes": "another column",
        "--where=usres:true": "did you mean users?",
        "--where=users:$.contry = 1": "did you mean country?",
        "--where=users:id > 1": "as $.id",
        "--where=$.country = 'a:b'": "write TABLE:CONDITION",
    }.items():
        assert advice in sync(tmp_path, flag, status=1), flag
    assert not (tmp_path / "out.db").exists()
    sync(tmp_path, *RULES)
    assert "did you mean" in run(tmp_path, "verify", "shop.db", "out.db", "--where=usres:true", status=3).stderr


def test_rules_see_the_sources_row_and_precede_steps(source, tmp_path):
    source("""CREATE TABLE "it's" (notes text PRIMARY KEY, "a""b" text)""", """INSERT INTO "it's" VALUES ('n', 'x')""")
    masks = ["users.country=$.notes", "users.notes=$.country || '$.x' -- note", "staff.notes='-'", "it's.a\"b=NULL"]
    flags = [f"--mask={each}" for each in masks] + ["--where", FILTER, "--where=users:$.notes = 'a' OR $.notes = 'c'"]
    sync(tmp_path, *flags, "--step=set $.after.country = upper($.after.country)")
    assert sqlite(tmp_path / "out.db", "SELECT * FROM users") == [("ana", "A", "PT$.x")]
    assert sqlite(tmp_path / "out.db", 'SELECT * FROM "it\'s"') == [("n", None)]


@pytest.mark.extended
def test_a_renamed_column_is_refused(source, tmp_path):
    sync(tmp_path, "--mask=users.notes='-'")
    source("ALTER TABLE staff RENAME notes TO remarks")
    sync(tmp_path)
    source("ALTER TABLE users RENAME notes TO remarks")
    assert 'the column "notes"' in sync(tmp_path, status=1)
    sync(tmp_path, "--mask=users.remarks='-'", "--snapshot=users")
    assert sqlite(tmp_path / "out.db", "SELECT DISTINCT remarks FROM users") == [("-",)]


@pytest.mark.parametrize("change", ["RENAME TO people", "RENAME email TO mail"])
def test_a_server_masks_all_destinations_and_stops_at_a_rename(source, serve, tmp_path, change):
    log = tmp_path / "events.jsonl"
    to = [f"sqlite:{tmp_path}/out.db?apply=changes&create=yes", f"file:{log}"]
    sources = [f"sqlite:{tmp_path}/shop.db?changes=*&exclude=staff"]
    server = serve(action("shop", sources, masks=[MASK], where=[FILTER], to=to))
    until(lambda: log.exists() and sha("ana") in log.read_text(), "the snapshot has arrived")
    source("DELETE FROM users WHERE email = 'abel'")
    until(lambda: '"op":"d"' in log.read_text(), "the delete has arrived")
    source(f"ALTER TABLE users {change}")
    assert "masks and filters" in until(lambda: server.rows("destinations", "failing"), "it stops")[0]["because"]
    assert not [name for name in ("ana", "abel", "eva") if f'"{name}' in log.read_text()]


def test_a_configuration_is_checked(tmp_path):
    for fields, advice in (({"masks": ["email"]}, "shop.masks"), ({"where": [FILTER]}, "?changes=")):
        (tmp_path / "flexiconnect.toml").write_text(action("shop", ["sqlite:a.db?table=t"], to=["file:b"], **fields))
        assert advice in run(tmp_path, "check-config", status=1).stderr


def test_between_postgres_databases(mirror, tmp_path):
    mirror.source.sql("""CREATE SCHEMA hr; CREATE TABLE plain (n int PRIMARY KEY); INSERT INTO plain VALUES (1);
        CREATE TABLE hr.users (id int PRIMARY KEY, email text, country text, pay numeric(8,2), born timestamptz, zip text,
            tags jsonb, secret jsonb, pin text, notes text, folded text GENERATED ALWAYS AS (upper(email)) STORED);
        ALTER TABLE hr.users ALTER notes SET STORAGE EXTERNAL;
        INSERT INTO hr.users SELECT n, 'e' || n, c, 9, now(), 'z', 'null', '{"a":1}', 'p', repeat('x', 9000)
        FROM unnest('{PT,PT,ES}'::text[]) WITH ORDINALITY t(c, n)""")
    masks = ["id=$.id + 10", "email=sha256($.email)", "pay=0", "born='2000-01-01'", "zip=0", "secret=NULL"]
    masks.append("pin=hex(randomblob(4))")
    mirror.drain(*(f"--mask=hr.users.{each}" for each in masks), f"--where=hr.{FILTER}")
    mirror.source.sql(
        "DELETE FROM hr.users WHERE id = 1; UPDATE hr.users SET country = translate(country, 'PTES', 'ESPT')"
    )
    mirror.drain()
    assert mirror.target.sql("SELECT id, email, pay, length(notes) FROM hr.users") == [(13, sha("e3"), 0, 9000)]
    arguments = ["verify", mirror.source_url, mirror.target_url, "--data-dir=data", "--wait=0"]
    assert "hr.users.pin is not compared" in run(tmp_path, *arguments).stderr
    mirror.target.sql("UPDATE hr.users SET email = 'e3'")
    assert '{"id":13}: email' in run(tmp_path, *arguments, status=1).stdout


@pytest.mark.extended
def test_a_mask_that_is_too_long_ends_a_finite_run(mirror):
    mirror.source.sql(f"{USERS.replace('80', '50')}; {ROWS}")
    mirror.target.sql(USERS.replace("80", "50"))  # the mirror widens only tables that it has created
    assert "too long" in mirror.drain("--no-wait", "--mask", MASK, status=1)
    mirror.target.sql("ALTER TABLE users ALTER email TYPE text")
    mirror.drain("--no-wait")
    assert (sha("ana"),) in mirror.target.sql("SELECT email FROM users")


@pytest.mark.slow
def test_random_writes_in_mysql(binlog_server, tmp_path):
    source = MysqlDatabase(binlog_server)
    source.sql(f"{USERS}; {VISITS}")
    rules = RULES + [word.replace("users", "visits") for word in RULES]
    check_random_writes(
        source.sql,
        lambda: run(tmp_path, "mirror", source.url(), "out.db", "--drain", *rules).stderr,
        lambda select: sqlite(tmp_path / "out.db", select),
    )
    verify(tmp_path, source.url(), "out.db")


@pytest.mark.slow
def test_from_mongodb(databases):
    users = databases.source.users
    users.insert_many([{"_id": 1, "country": "PT"}, {"_id": 2, "country": "PT", "email": "a"}, {"_id": 3}])
    addresses = [databases.url(databases.source), databases.url(databases.mirror)]
    assert "no document" in databases.command("mirror", *addresses, "--mask=users.emial=1", status=1)
    databases.command("mirror", *addresses, "--drain", *RULES)
    users.update_one({"_id": 2}, {"$set": {"email": "b"}})
    databases.command("mirror", *addresses, "--drain")
    databases.command("verify", *addresses)
    assert {each["_id"]: each.get("email", "none") for each in databases.mirror.users.find()} == {
        1: "none",
        2: sha("b"),
    }


@pytest.mark.parametrize("declared", ["text", "date"])
def test_verify_reads_dates_as_the_mirror_does(shop, tmp_path, declared):
    sqlite(
        tmp_path / "a.db",
        f"CREATE TABLE t (id int PRIMARY KEY, d {declared})",
        "INSERT INTO t VALUES (1, '03/04/2026')",
    )
    shop.sql("CREATE TABLE t (id int PRIMARY KEY, d date)")
    run(tmp_path, "mirror", "a.db", shop.url("?dates=dmy"), "--drain")
    verify(tmp_path, "a.db", shop.url("?dates=dmy"))
    verify(tmp_path, "a.db", shop.url("?dates=mdy"), "--wait=0", status=1)


def test_a_mask_on_another_column_changes_no_comparison(shop, other, tmp_path):
    for number, (declared, values) in enumerate(VALUES.items()):
        shop.sql(f"CREATE TABLE t{number} (id serial PRIMARY KEY, email text DEFAULT 'ana', v {declared})")
        for value in values:
            shop.sql(f"INSERT INTO t{number} (v) VALUES (%s)", value)
    shop.sql("CREATE TABLE t (id serial PRIMARY KEY, email text DEFAULT 'ana', v json, list jsonb[])")
    shop.sql("""INSERT INTO t (v, list) VALUES ('{"a": "b c",  "d": [1, 2]}', ARRAY['[1, 2]'::jsonb])""")
    run(tmp_path, "mirror", shop.url(), other.url(), "--once", "--mask=*.email=sha256($.email)")
    verify(tmp_path, shop.url(), other.url(), "--wait=0")
    other.sql("""UPDATE t SET v = '{"a": "bc",  "d": [1, 2]}'""")
    assert verify(tmp_path, shop.url(), other.url(), "--wait=0", status=1)["t"]["different"] == 1


@pytest.mark.slow
def test_verify_names_a_locked_file_once(source, tmp_path):
    with connect_duckdb(tmp_path / "a.duckdb"):
        done = run(tmp_path, "verify", "shop.db", "a.duckdb", status=3)
    assert (done.stdout + done.stderr).count("locked by another program") == 1


def test_a_further_snapshot_drops_no_mask_unasked(source, tmp_path):
    sync(tmp_path, "--once", "--mask", MASK)
    assert "users.email" in sync(tmp_path, "--once", "--where", FILTER, status=1)
    sync(tmp_path, "--once", *RULES)
    assert emails(tmp_path) == {sha("ana"), sha("abel")}
    sync(tmp_path, "--once", "--where", FILTER, "--restart")
    assert emails(tmp_path) == {"ana", "abel"}


def test_a_generated_column_does_not_reveal_a_masked_one(source, tmp_path):
    source("ALTER TABLE users ADD shouted text AS (upper(EMAIL))", "ALTER TABLE users ADD land AS (lower(country))")
    assert "shouted" in sync(tmp_path, "--once", "--mask", MASK, status=1)
    sync(tmp_path, "--once", "--mask", MASK, "--mask", "users.shouted=NULL")
    assert b"ABEL" not in (tmp_path / "out.db").read_bytes()
