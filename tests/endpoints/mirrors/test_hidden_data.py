# SPDX-License-Identifier: Apache-2.0
"""What is meant to hide data either works or is refused, in `sync`, `mirror` and `copy`."""

import json
import re

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database

SECRET = "ana@real.org"
EMAILS = "--mask=*.email=fake_email()"
COMMANDS = {"sync": ["sync"], "once": ["mirror", "--once"], "live": ["mirror", "--drain", "--no-wait"]}
SERVERS = [pytest.param(name, marks=pytest.mark.extended) for name in ("postgres", "mysql")]


class Shop:
    def __init__(self, request, command, source="sqlite", destination="sqlite"):
        self.folder, self.command = request.getfixturevalue("tmp_path"), COMMANDS[command]
        self.source = open_database(request, source, "shop")
        self.target = open_database(request, destination, "staging")
        self.change(
            "CREATE TABLE users (id int PRIMARY KEY, email varchar(20), city text)",
            f"INSERT INTO users VALUES (1, '{SECRET}', 'Porto'), (2, NULL, 'Faro')",
        )

    def change(self, *statements):
        for statement in statements:
            self.source.sql(statement)

    def add_column(self, name, value, declared="text"):
        self.change(f"ALTER TABLE users ADD {name} {declared}", f"UPDATE users SET {name} = '{value}' WHERE id = 1")

    def run(self, *flags, status=0, command=None, to=None):
        name, *own = command or self.command
        addresses = self.source.address(), to or self.target.address()
        done = run(self.folder, name, *addresses, *own, *flags, status=status, FLEXI_MASK_KEY="an example key only")
        assert SECRET not in done.stdout + done.stderr
        return done.stdout + done.stderr

    def first(self, column, table="users"):
        return self.target.sql(f"SELECT {column} FROM {table} WHERE id = 1")[0][0]

    def has_leaked(self):
        files = [file for file in self.folder.glob("staging*") if file.is_file()]
        files += [file for file in self.folder.glob("lake/**/*") if file.is_file()]
        return any(SECRET.encode() in file.read_bytes().lower() for file in files)


@pytest.fixture(params=COMMANDS)
def shop(request):
    return Shop(request, request.param)


def test_remove_is_refused_after_its_column_was_renamed(shop):
    step = "--step=remove $.password" if shop.command == ["sync"] else "--step=remove $.after.password"
    shop.add_column("password_hash", "x")
    assert 'hides the column "password"' in shop.run(step, status=1)
    assert not shop.has_leaked()
    shop.run(step + "_hash")


def test_a_mirror_refuses_remove_outside_the_row(request):
    assert "$.after.email" in Shop(request, "live").run("--step=remove $.email", status=1)


@pytest.mark.parametrize("command", ["sync", "copy"])
@pytest.mark.parametrize("source", ["table", "query", "csv", "parquet", "folder"])
def test_remove_needs_its_column_in_any_source_with_columns(request, tmp_path, command, source):
    shop = Shop(request, "sync")
    address = {"table": shop.source.address("users"), "query": shop.source.address(), "folder": "in/"}
    address = [address.get(source, f"users.{source}"), *(["--query=SELECT * FROM users"] if source == "query" else [])]
    if source == "folder":
        (tmp_path / "in").mkdir()
        (tmp_path / "in/a.csv").write_text("id\n3\n")
        (tmp_path / "in/b.csv").write_text(f"id,email\n1,{SECRET}\n")
    elif source in ("csv", "parquet"):
        run(tmp_path, "sync", shop.source.address("users"), address[0])
    words = [command, address[0], "staging.jsonl", *address[1:], *(["--drain"] if command == "copy" else [])]
    for step in ("remove $.emial", "set $.emial = sha256($.emial)"):
        assert "did you mean email?" in run(tmp_path, *words, f"--step={step}", status=1).stderr
    assert not shop.has_leaked()
    run(tmp_path, *words, "--step=set $.made = 1", "--step=remove $.email, $.made")
    assert (tmp_path / "staging.jsonl").read_text() and not shop.has_leaked()


@pytest.mark.parametrize("source", ["sqlite", *SERVERS])
def test_a_misspelt_exclusion_copies_nothing(request, tmp_path, source):
    shop = Shop(request, "live", source)
    for command in (*COMMANDS.values(), ["mirror", "--dry-run"]):
        assert "did you mean users?" in shop.run("--exclude=user", command=command, status=1)
    changes = shop.source.address(options="changes=*&exclude=user")
    assert "did you mean users?" in run(tmp_path, "copy", changes, "staging.jsonl", "--drain", status=1).stderr
    assert not shop.has_leaked()
    shop.run("--exclude=audit_*")


def test_a_column_that_repeats_a_masked_one_is_refused(shop):
    shop.add_column("login", SECRET.upper())
    assert "users.login has the same values as the masked column users.email" in shop.run(EMAILS, status=1)
    assert not shop.has_leaked()
    shop.run(EMAILS, "--mask=users.login=$.login")
    assert shop.first("login") == SECRET.upper()


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("source", ["sqlite", *SERVERS])
def test_a_json_member_with_a_masked_name_is_refused(request, command, source):
    shop = Shop(request, command, source)
    shop.change("CREATE TABLE events (id int PRIMARY KEY, data json)")
    shop.change(f"""INSERT INTO events VALUES (1, '{json.dumps({"to": {"email": SECRET}, "n": 1})}')""")
    assert 'events.data holds JSON with the member "email"' in shop.run(EMAILS, status=1)
    assert not shop.has_leaked()
    shop.run(EMAILS, "--mask=events.data=NULL")
    assert shop.first("data", "events") is None


@pytest.mark.parametrize("source", ["sqlite", *SERVERS])
def test_a_later_json_member_becomes_a_dead_letter(request, source):
    shop = Shop(request, "live", source)
    shop.change("CREATE TABLE events (id int PRIMARY KEY, data json)")
    shop.run(EMAILS)
    shop.change(f"""INSERT INTO events VALUES (1, '{{"email": true}}'), (2, '{{"email": "{SECRET}"}}')""")
    assert 'the member "email"' in shop.run(status=1)
    assert shop.target.sql("SELECT id FROM events") == [(1,)] and not shop.has_leaked()


@pytest.mark.parametrize("command", ["sync", "once"])
@pytest.mark.parametrize("to", [None, "lake/?format=csv", "lake/?format=jsonl"])
def test_new_text_needs_a_decision(request, command, to):
    shop = Shop(request, command)
    shop.run(EMAILS, to=to)
    shop.add_column("age", 30, "int")
    shop.change("CREATE TABLE visits (id int PRIMARY KEY, email text)")
    assert "new " not in shop.run(EMAILS, to=to)

    shop.add_column("recovery_email", f"other.{SECRET}")
    assert "the new column users.recovery_email could hold text" in shop.run(EMAILS, to=to, status=1)
    masks = [EMAILS, "--mask=users.recovery_email=NULL"]
    shop.change("CREATE TABLE notes (id int PRIMARY KEY, body text)", f"INSERT INTO notes VALUES (1, '{SECRET}')")
    assert "the new table notes could hold text" in shop.run(*masks, to=to, status=1)
    shop.run(*masks, "--exclude=notes", to=to)
    assert not shop.has_leaked()

    shop.add_column("bio", "hello")
    shop.run(*masks, "--mask=users.bio=$.bio", "--where=notes:true", to=to)
    shop.add_column("motto", "hi")
    shop.run(*masks, "--silence=not-masked", to=to)
    shop.run(*masks, to=to)
    assert shop.has_leaked()


def test_a_new_field_of_a_file_needs_a_decision(tmp_path):
    def sync(row, *flags, status=0):
        (tmp_path / "users.jsonl").write_text(json.dumps({"id": 1, "email": SECRET} | row) + "\n")
        return run(tmp_path, "sync", "users.jsonl", "out.db", "--mask=email=NULL", *flags, status=status).stderr

    sync({})
    sync({"age": 30})
    assert "the new column users.phone" in sync({"phone": "1"}, status=1)
    sync({"phone": "1"}, "--exclude-column=phone")


@pytest.mark.parametrize("engine", ["sqlite", *SERVERS])
def test_a_live_mirror_leaves_new_text_out_until_it_is_accepted(request, engine):
    shop = Shop(request, "live", engine, engine)
    shop.run(EMAILS)
    shop.add_column("age", 30, "int")
    shop.add_column("recovery_email", f"other.{SECRET}", "varchar(40) NOT NULL DEFAULT ''")
    shop.change("CREATE TABLE notes (id int PRIMARY KEY, body text)", f"INSERT INTO notes VALUES (1, '{SECRET}')")
    for number in (3, 4):
        shop.change(f"INSERT INTO users VALUES ({number}, NULL, 'Beja', 40, '{SECRET}')")
        said = shop.run()
        assert "warning: [mask-needed] the new column users.recovery_email" in said and "users.age" not in said
        assert number == 4 or "the new table notes" in said
    assert shop.first("age") == 30 and len(shop.target.sql("SELECT id FROM users")) == 4
    assert SECRET not in str(shop.target.sql("SELECT * FROM users")) and not shop.target.sql("SELECT * FROM notes")
    assert "the new table notes" in shop.run("--restart", status=1)

    accepted = [EMAILS, "--mask=users.recovery_email=$.recovery_email", "--where=notes:true"]
    assert "mask-needed" not in shop.run(*accepted, "--snapshot=users", "--snapshot=notes")
    assert (shop.first("recovery_email"), shop.first("body", "notes")) == (f"other.{SECRET}", SECRET)
    shop.run(command=["verify"])


def test_a_pattern_masks_present_and_future_columns(shop):
    shop.add_column("apiToken", SECRET + "1")
    shop.add_column("token_kind", "bearer")
    masks = ["--mask=*.*token*=fake_token()", "--mask=users.token_kind=$.token_kind", "--mask=users.e*=NULL"]
    shop.run(*masks)
    shop.add_column("reset_token", SECRET + "1")
    assert "warning" not in shop.run(*masks)
    assert shop.first("apiToken") == shop.first("reset_token") is not None and shop.first("token_kind") == "bearer"
    assert not shop.has_leaked()
    if shop.command != ["sync"]:
        shop.run(command=["verify"])
    assert "token" in shop.run(*masks[1:], status=1).lower()


@pytest.mark.parametrize("flag", ["--mask=*token*=fake_token()", "--exclude-column=*.*token*"])
@pytest.mark.parametrize("source", ["users.csv", "table"])
def test_sync_takes_patterns_for_any_source(request, tmp_path, flag, source):
    shop = Shop(request, "sync")
    shop.change("ALTER TABLE users RENAME email TO apiToken")
    run(tmp_path, "sync", shop.source.address("users"), "users.csv")
    words = ["sync", shop.source.address("users") if source == "table" else source, "staging.jsonl"]
    for _ in range(2):
        run(tmp_path, *words, flag, FLEXI_MASK_KEY="an example key only")
    assert "the last run" in run(tmp_path, *words, status=1).stderr
    assert "Porto" in (tmp_path / "staging.jsonl").read_text() and not shop.has_leaked()


@pytest.mark.parametrize("command", COMMANDS)
@pytest.mark.parametrize("destination", ["sqlite", pytest.param("postgres", marks=pytest.mark.extended)])
def test_a_mask_covers_the_tables_that_inherit(request, command, destination):
    shop, mask = Shop(request, command, "postgres", destination), "--mask=users.email=fake_email()"
    parents = {"admins": "users", "guests": "users"} | ({"roots": "admins"} if destination == "sqlite" else {})
    for table, parent in parents.items():
        shop.change(f"CREATE TABLE {table} (PRIMARY KEY (id)) INHERITS ({parent})")
        shop.change(f"INSERT INTO {table} VALUES (1, '{SECRET}', 'Beja')")
        assert not re.search("not-masked|mask-needed", shop.run(mask))
        assert shop.first("email", table).endswith("@example.com")
    if command == "sync":
        assert "users has the rows of admins" in shop.run("--exclude=admins", "--mask=admins.city=NULL", status=1)
        shop.run("--exclude-column=users.email", to="staging2.db")
    else:
        shop.run(command=["verify"])
    assert not shop.has_leaked()
