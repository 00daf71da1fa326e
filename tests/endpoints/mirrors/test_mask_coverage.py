# SPDX-License-Identifier: Apache-2.0
"""A masked mirror stops before a copied table or a renamed column takes real values past its masks."""

import json
import shutil

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from duckdb_system import load_duckdb
from flow_support import action, serve, until  # noqa: F401
from mirroring import run
from mongodb_support import databases  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database

MASK = "users.email=sha256($.email)"
REAL = "ana@example.org"
BACKUP = "CREATE TABLE users_bak AS SELECT * FROM users"
STOPPED = "the new table users_bak has the columns of users"
SOURCES = ["sqlite", "postgres", "mysql"]
FOLDERS = ["csv", "jsonl", "parquet", "avro"]
DESTINATIONS = [*SOURCES, "duckdb", "mongodb", *FOLDERS]
LIST_TABLES = {
    "sqlite": "SELECT name FROM sqlite_schema WHERE type = 'table'",
    "postgres": "SELECT tablename FROM pg_tables WHERE schemaname = 'public'",
    "mysql": "SHOW TABLES",
    "duckdb": "SHOW TABLES",
}
# Each migration, what the mirror says, and the mask with which it continues.
LEAKS = {
    "backup": ([BACKUP], STOPPED, "users_bak.email='-'"),
    "renamed table": (
        ["ALTER TABLE users RENAME TO users_bak", "CREATE TABLE users AS SELECT * FROM users_bak"],
        STOPPED,
        "users_bak.email='-'",
    ),
    "backup and migration": ([BACKUP, "ALTER TABLE users ADD zip text"], STOPPED, "users_bak.email='-'"),
    "renamed column": (
        ["ALTER TABLE users RENAME COLUMN email TO former", "ALTER TABLE users ADD email text"],
        '"email" seems to have been renamed to "former"',
        "users.former='-'",
    ),
}


class Staging:
    """A mirror of the table `users`, and of `staff`, which has had the same columns from the start."""

    def __init__(self, request, source="sqlite", destination="sqlite"):
        self.folder, self.kind = request.getfixturevalue("tmp_path"), destination
        self.source = open_database(request, source, "shop")
        for table, email in (("users", REAL), ("staff", "desk")):
            self.source.sql(f"CREATE TABLE {table} (id int PRIMARY KEY, email text, country text)")
            self.source.sql(f"INSERT INTO {table} VALUES (1, '{email}', 'PT')")
        if destination in FOLDERS:
            load_duckdb()
            self.url = f"lake/?format={destination}"
        elif destination == "mongodb":
            pair = request.getfixturevalue("databases")
            self.target, self.url = pair.mirror, pair.url(pair.mirror)
        else:
            self.target = open_database(request, destination, "staging")
            self.url = self.target.address()

    def migrate(self, *statements):
        for statement in statements:
            self.source.sql(statement)

    def mirror(self, *flags, status=0):
        done = run(self.folder, "mirror", self.source.address(), self.url, *flags, status=status)
        assert REAL not in str(self.content())
        return done.stdout + done.stderr

    def content(self):
        """By table."""
        if self.kind in FOLDERS:
            return {file.parent.name: file.read_bytes() for file in self.folder.glob("lake/*/snapshot.*")}
        if self.kind == "mongodb":
            names = self.target.list_collection_names()
            return {name: list(self.target[name].find()) for name in names if not name.startswith("flexiconnect_")}
        names = [name for (name,) in self.target.sql(LIST_TABLES[self.kind]) if not name.startswith("flexiconnect_")]
        return {name: self.target.sql(f"SELECT * FROM {name}") for name in names}


def routes(*essential):
    pairs = [("sqlite", each) for each in DESTINATIONS] + [(each, each) for each in SOURCES[1:]]
    pairs += [("postgres", "sqlite"), ("mysql", "postgres"), ("postgres", "parquet")]
    return [pair if pair in essential else pytest.param(*pair, marks=pytest.mark.slow) for pair in pairs]


@pytest.mark.extended_unless(leak=["backup", "renamed column"])
@pytest.mark.parametrize("leak", LEAKS)
@pytest.mark.parametrize(("source", "destination"), routes(("sqlite", "sqlite"), ("sqlite", "csv")))
def test_a_repeated_snapshot_stops_at_a_leak(request, source, destination, leak):
    staging = Staging(request, source, destination)
    statements, reason, remedy = LEAKS[leak]
    assert "staff has the columns of users" in staging.mirror("--once", "--mask", MASK)
    before = staging.content()
    staging.migrate(*statements)
    assert reason in staging.mirror("--once", status=1)
    assert reason in staging.mirror("--once", "--mask", MASK, "--data-dir=new", status=1)
    assert staging.content() == before
    staging.mirror("--once", "--mask", MASK, "--mask", remedy, "--mask=users.zi*=NULL")
    assert staging.content() != before


@pytest.mark.extended_unless(destination="sqlite")
@pytest.mark.parametrize("destination", LIST_TABLES)
def test_a_command_that_takes_over_the_tables_stops_at_a_backup(request, destination):
    staging = Staging(request, destination=destination)
    staging.mirror("--once", "--mask", MASK)
    staging.target.sql("DELETE FROM flexiconnect_tables")
    staging.migrate(BACKUP)
    staging.url = staging.target.address(options="own=yes")
    assert STOPPED in staging.mirror("--once", "--mask", MASK, "--data-dir=new", status=1)
    staging.mirror("--once", "--mask", MASK, "--mask", "users_bak.email='-'", "--data-dir=third")
    assert "users_bak" in staging.content()


@pytest.mark.parametrize(("source", "destination"), routes(("sqlite", "sqlite")))
def test_other_tables_and_columns_are_refused(request, source, destination):
    staging = Staging(request, source, destination)
    assert "new" not in staging.mirror("--once", "--mask", MASK)
    staging.migrate("CREATE TABLE notes (id int PRIMARY KEY, body text)", "ALTER TABLE users ADD phone text")
    staging.migrate("ALTER TABLE staff RENAME COLUMN country TO land")
    said = staging.mirror("--once", "--mask", MASK, "--data-dir=new", status=1)
    for name in ("the new table notes", "the new column users.phone", "the new column staff.land"):
        assert said.count(name) == 1, said
    staging.mirror("--once", "--mask", MASK, "--data-dir=new", "--silence=not-masked")
    assert "new " not in staging.mirror("--once", "--mask", MASK, "--data-dir=third")


def test_a_mirror_with_only_filters_names_what_is_new(request):
    staging = Staging(request)
    staging.mirror("--once", "--where=users:false")
    staging.migrate("CREATE TABLE notes (body text)", "ALTER TABLE staff ADD phone text")
    said = staging.mirror("--once")
    assert said.count("the new table notes is copied") == said.count("without masks: staff.phone\n") == 1


@pytest.mark.extended_unless(source="sqlite")
@pytest.mark.parametrize("source", SOURCES)
def test_a_mirror_that_follows_changes(request, source):
    staging = Staging(request, source)
    staging.mirror("--drain", "--mask", MASK)
    staging.migrate("CREATE TABLE notes (id int PRIMARY KEY)", "ALTER TABLE users ADD phone text")
    said = staging.mirror("--drain")
    assert "the new table notes" not in said and "[mask-needed] the new column users.phone" in said
    staging.migrate("CREATE TABLE users_bak (id int PRIMARY KEY, email text, country text, phone text)")
    staging.migrate("INSERT INTO users_bak SELECT * FROM users")
    for flags in (["--drain"], ["--drain"], ["--drain", "--restart"], ["--dry-run", "--restart"]):
        assert STOPPED in staging.mirror(*flags, status=1)
    staging.mirror("--drain", "--mask", MASK, "--mask=users_bak.email='-'", "--snapshot=users_bak")
    assert staging.content()["users_bak"] == [(1, "-", "PT", None)]


def test_the_data_folder_remembers_what_an_emptied_destination_had(request, tmp_path):
    staging = Staging(request)
    staging.mirror("--once", "--where=users:false")
    [record] = tmp_path.glob("**/tables.jsonl")
    assert [json.loads(line)["table"] for line in record.read_text().splitlines()] == ["staff", "users"]
    staging.migrate(BACKUP)
    staging.target.path.unlink()
    assert STOPPED in staging.mirror("--once", status=1)
    staging.mirror("--once", "--exclude=users_bak")
    assert staging.content().keys() == {"staff", "users"}


@pytest.mark.extended
def test_a_table_that_was_removed_from_the_mirror_is_new_again(request, tmp_path):
    staging = Staging(request)
    staging.mirror("--once", "--mask", MASK)
    staging.target.sql("DROP TABLE staff")
    shutil.rmtree(tmp_path / "flexiconnect-data")
    assert "the new table staff" in staging.mirror("--once", "--mask", MASK, status=1)


@pytest.mark.extended
def test_tables_that_somebody_else_has_created(request):
    staging = Staging(request)
    for table in ("users", "staff", "users_bak"):
        staging.target.sql(f"CREATE TABLE {table} (id int PRIMARY KEY, email text, country text)")
    for option in ("create=no", "create=yes&own=yes"):
        staging.url = staging.target.address(options=option)
        staging.migrate("DROP TABLE IF EXISTS users_bak")
        staging.mirror("--once", "--mask", MASK, f"--data-dir={option}")
        staging.migrate(BACKUP)
        assert STOPPED in staging.mirror("--once", "--mask", MASK, "--data-dir=new", status=1)
        staging.target.sql("DROP TABLE IF EXISTS flexiconnect_tables")


@pytest.mark.extended
@pytest.mark.parametrize("destination", ["sqlite", "postgres"])
def test_names_in_lower_case(request, destination):
    staging = Staging(request, "sqlite", destination)
    staging.migrate("ALTER TABLE users RENAME email TO Email", "ALTER TABLE staff RENAME TO x")
    staging.migrate("ALTER TABLE x RENAME TO Staff")
    flags = ["--once", "--lower-case", "--mask=users.Email='-'"]
    staging.mirror(*flags)
    assert "new " not in staging.mirror(*flags, "--data-dir=second")
    staging.migrate(BACKUP)
    assert STOPPED in staging.mirror(*flags, "--data-dir=third", status=1)


def test_a_column_that_a_step_masks(request):
    staging = Staging(request)
    flags = ["--once", "--step=set $.after.email = sha256($.after.email)"]
    staging.mirror(*flags)
    staging.migrate("ALTER TABLE users RENAME email TO mail")
    assert 'renamed to "mail"' in staging.mirror(*flags, "--data-dir=new", status=1)
    staging.mirror(*flags, "--step=set $.after.mail = sha256($.after.mail)")


@pytest.mark.slow
@pytest.mark.parametrize("destination", ["mongodb", "sqlite"])
@pytest.mark.parametrize("mode", ["--once", "--drain"])
def test_from_mongodb(databases, tmp_path, destination, mode):
    source = databases.source
    source.users.insert_many([{"_id": 1, "email": REAL}, {"_id": 2, "country": "PT"}])
    source.staff.insert_one({"_id": 1, "email": "desk", "country": "PT"})
    target = databases.url(databases.mirror) if destination == "mongodb" else "out.db"
    command = ["mirror", databases.url(source), target, mode, "--mask", MASK]
    databases.command(*command)
    source.notes.insert_one({"_id": 1})
    assert "the new table notes could hold text" in databases.command(*command, status=int(mode == "--once"))
    source.users_bak.insert_many(source.users.find())
    for flags in ([], [], ["--data-dir=new"]):
        assert STOPPED in databases.command(*command, *flags, status=1)
    assert "users_bak" not in databases.mirror.list_collection_names()
    assert not [file for file in tmp_path.glob("out.db*") if REAL.encode() in file.read_bytes()]


def test_a_server_without_a_mirror_stops_at_a_new_table(request, serve, tmp_path):
    staging, log = Staging(request), tmp_path / "events.jsonl"
    server = serve(action("shop", [staging.source.address(options="changes=*")], masks=[MASK], to=[f"file:{log}"]))
    until(lambda: log.exists() and "desk" in log.read_text() and '"users"' in log.read_text(), "the rows have arrived")
    staging.migrate(BACKUP)
    assert STOPPED in until(lambda: server.rows("destinations", "failing"), "it stops")[0]["because"]
    assert REAL not in log.read_text()


@pytest.mark.extended
def test_a_server_finds_what_was_copied_in_its_destination(request, serve):
    staging = Staging(request)
    staging.mirror("--once", "--mask", MASK)
    before = staging.content()
    staging.migrate(BACKUP)
    sources = [staging.source.address(options="changes=*&follow=no")]
    to = [staging.target.address(options="apply=changes&create=yes")]
    server = serve(action("shop", sources, masks=[MASK], to=to))
    assert STOPPED in until(lambda: server.rows("destinations", "failing"), "it stops")[0]["because"]
    assert staging.content() == before


@pytest.mark.extended
def test_a_scheduled_snapshot_stops(request, serve, tmp_path):
    staging = Staging(request, "sqlite", "csv")
    sources = [staging.source.address(options="changes=*&follow=no")]
    to = [f"file:{tmp_path}/lake/?format=csv&apply=changes"]
    server = serve(action("lake", sources, masks=[MASK], to=to, replace=True, schedule="@yearly"))
    server.send({}, "lake")
    until(lambda: len(staging.content()) == 2, "the first run has ended")
    staging.migrate(BACKUP)
    assert STOPPED in str(server.expect_receipt(server.send({}, "lake"), "dead_lettered"))
    assert staging.content().keys() == {"staff", "users"}
