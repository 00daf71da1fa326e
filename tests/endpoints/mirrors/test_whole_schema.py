# SPDX-License-Identifier: Apache-2.0
"""A move between PostgreSQL databases as a plain owner, judged by pg_dump and by queries."""

import contextlib
import json
import pathlib
import re
import subprocess

import conda_forge
import psycopg2
import pytest
from change_support import Database, logical_server, start_logical_server  # noqa: F401, I001  first: it extends the import path
from mirror_support import Mirror
from mirroring import run
from test_cut_over import CUT_OVER, command, cut_over
from test_findings import findings
from waiting import eventually

TABLE = "CREATE TABLE t (id int PRIMARY KEY, n int, s varchar(9)); INSERT INTO t VALUES (1, 100, 'a'), (2, 200, 'b');"
TAXED = """CREATE OR REPLACE FUNCTION tax() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.n = NEW.n + {0}; RETURN NEW; END';
CREATE OR REPLACE TRIGGER tax BEFORE INSERT ON t FOR EACH ROW WHEN (NEW.s IN ('a', 'b')) EXECUTE FUNCTION tax();
CREATE OR REPLACE VIEW gross AS SELECT n + {0} AS n FROM t WHERE s IN ('a', 'b');"""
CHARGE = "INSERT INTO t VALUES (9, 100, 'a') RETURNING n"
APPLICATION = """
CREATE EXTENSION pg_trgm; CREATE SCHEMA "My App"; CREATE TYPE mood AS ENUM ('up', 'down');
CREATE COLLATION plain (LOCALE = 'C'); CREATE TYPE pair AS (m mood, n int);
CREATE FUNCTION twice(int) RETURNS int IMMUTABLE LANGUAGE sql RETURN $1 * 2;
CREATE DOMAIN small AS int DEFAULT twice(1) CHECK (twice(VALUE) < 99);
CREATE OPERATOR ## (FUNCTION = twice, RIGHTARG = int);
CREATE FUNCTION "json"("json" mood) RETURNS json LANGUAGE sql RETURN to_json(1); CREATE CAST (mood AS json) WITH FUNCTION "json";
CREATE TEXT SEARCH CONFIGURATION words (COPY = simple);
CREATE AGGREGATE product(int) (SFUNC = int4mul, STYPE = int);
CREATE TABLE "My App".u (id serial PRIMARY KEY, d int GENERATED ALWAYS AS (twice(id)) STORED, k small,
  w text COLLATE plain, e int DEFAULT twice(2) REFERENCES t) WITH (fillfactor = 80);
CREATE INDEX ON "My App".u USING gin (to_tsvector('words', w)); INSERT INTO "My App".u (e) VALUES (1);
CREATE TABLE parts (id int PRIMARY KEY, n int) PARTITION BY RANGE (id); CREATE TABLE rest PARTITION OF parts DEFAULT;
ALTER TABLE rest ADD FOREIGN KEY (n) REFERENCES t; CREATE INDEX ON rest (n); INSERT INTO parts VALUES (1, 1);
CREATE TRIGGER tax BEFORE UPDATE ON parts FOR EACH ROW EXECUTE FUNCTION tax();
CREATE VIEW "My App"."it's" WITH (security_barrier) AS SELECT product(## n) FROM gross;
CREATE RULE keep AS ON DELETE TO gross DO INSTEAD NOTHING; ALTER VIEW gross ALTER n SET DEFAULT 1;
CREATE FUNCTION best(mood) RETURNS SETOF gross SECURITY DEFINER LANGUAGE sql AS 'TABLE public.gross';
CREATE MATERIALIZED VIEW kept AS SELECT id FROM t WHERE s IN ('a', 'b'); CREATE UNIQUE INDEX ON kept (id);
CREATE VIEW who AS SELECT 1 AS n FROM (SELECT 1 AS "system_user") s WHERE "system_user" = 1;
REVOKE USAGE ON SCHEMA public FROM PUBLIC; GRANT USAGE ON SCHEMA public TO {reader};
CREATE STATISTICS pairs ON id, n FROM t; ALTER TABLE t ENABLE ROW LEVEL SECURITY;
CREATE POLICY few ON t TO {reader} USING (s IN ('a', 'c'));
COMMENT ON COLUMN gross.n IS 'it''s'; COMMENT ON FUNCTION best IS 'b'; COMMENT ON POLICY few ON t IS 'c';
REVOKE ALL ON FUNCTION best FROM PUBLIC; GRANT EXECUTE ON FUNCTION best TO {reader} WITH GRANT OPTION;
GRANT SELECT, UPDATE (n) ON t, gross TO {reader}; GRANT USAGE ON SCHEMA "My App" TO {reader};
GRANT USAGE ON "My App".u_id_seq TO {reader}; ALTER DEFAULT PRIVILEGES GRANT SELECT ON TABLES TO {reader};
ALTER DEFAULT PRIVILEGES REVOKE EXECUTE ON FUNCTIONS FROM PUBLIC"""
NIGHTLY = ("--once", "--whole-schema")


class ApplicationDatabase(Database):
    """sql() runs as its plain owner."""

    def __init__(self, server, owner=None):
        super().__init__(server)
        self.owner = owner or f"o{self.name[-9:]}"
        self.reader = f"{self.owner}_reader"
        if not self.as_admin("SELECT 1 FROM pg_roles WHERE rolname = %s", self.owner):
            self.as_admin(f"CREATE ROLE {self.owner} LOGIN PASSWORD 'x'; CREATE ROLE {self.reader}")
        self.as_admin(f"ALTER DATABASE {self.name} OWNER TO {self.owner}")

    def as_admin(self, statement, *values):
        return super().sql(statement, *values)

    def as_reader(self, statement):
        return self.as_admin(f"SET ROLE {self.reader}; {statement}")

    def sql(self, statement, *values):
        return self.as_admin(f"SET ROLE {self.owner}; {statement}", *values)


@pytest.fixture(scope="module")
def old_server(logical_server):
    """With FLEXI_TEST_VERSIONS=newest, the source is still the system's version."""
    if not conda_forge.prefix("postgresql"):
        yield logical_server
        return
    with contextlib.ExitStack() as stack:
        with pytest.MonkeyPatch.context() as patch:
            patch.setenv("FLEXI_TEST_VERSIONS", "default")
            server = stack.enter_context(start_logical_server())
        yield server


@pytest.fixture
def move(old_server, logical_server, tmp_path):
    source = ApplicationDatabase(old_server)
    made = Mirror(source, ApplicationDatabase(logical_server, source.owner), tmp_path)
    made.target_url = made.target.url(login=f"{source.owner}:x")
    source.sql(TABLE)
    return made


def dump(database):
    (folder,) = database.as_admin("SELECT setting FROM pg_config WHERE name = 'BINDIR'")[0]
    words = [pathlib.Path(folder, "pg_dump"), "--schema-only", "--no-publications", "--quote-all-identifiers"]
    words += ["--exclude-table=*.flexiconnect_*"]
    text = subprocess.run([*words, database.url()], capture_output=True, text=True, check=True).stdout
    text = re.sub(r'CONSTRAINT "\w+_not_null" ', "", text)  # since version 18, a partition inherits that name
    return "\n".join(line for line in text.splitlines() if line and not line.startswith(("\\", "--")))


def check_dumps(move):
    """A restore changes how some expressions are printed, so the source's dump is restored first."""
    restored = ApplicationDatabase(move.target.server, move.target.owner)
    restored.as_admin(dump(move.source))
    assert dump(move.target) == dump(restored)


def test_one_command_moves_the_whole_schema(move):
    move.source.sql(TAXED.format(19) + APPLICATION.format(reader=move.source.reader))
    move.source_url = move.source.url(login=f"{move.source.owner}:x")
    said = cut_over(move, "--once")
    assert "warning" not in said and "not-copied" not in said
    check_dumps(move)
    for query in ("TABLE t", "SELECT best('up') ORDER BY 1"):
        assert move.target.as_reader(query) == move.source.as_reader(query)
    assert move.target.sql("SELECT count(*) FROM kept") == [(2,)]
    assert findings(move, status=0) == ""


@pytest.mark.extended
def test_a_deployment_during_a_live_move(move):
    move.source.sql(TAXED.format(16) + "COMMENT ON TABLE t IS 'old'")
    with move.running():
        eventually(lambda: move.target.sql("SELECT 1 FROM pg_constraint WHERE conname = 't_pkey'"), "it has caught up")
        move.source.sql(f"""{TAXED.format(19)} CREATE FUNCTION one() RETURNS int LANGUAGE sql RETURN 1;
            ALTER TABLE t ALTER n SET DEFAULT one(); INSERT INTO t VALUES (3)""")
        refused = "SELECT 1 FROM flexiconnect_tables WHERE omitted ~ 'one'"
        eventually(lambda: move.target.sql(refused), "the default is refused")
        move.source.sql("COMMENT ON TABLE t IS 'new'")
        cut_over(move)
    check_dumps(move)
    assert move.target.sql(CHARGE) == [(119,)]


@pytest.mark.extended
def test_a_live_move_does_not_call_its_objects_not_copied(move):
    move.source.sql(f"{TAXED.format(19)} CREATE PUBLICATION outgoing")
    with move.running("--whole-schema") as mirror:
        eventually(lambda: "caught up" in mirror.said(), "it has caught up")
        said = mirror.said()
    assert "publications: outgoing" in said and "gross" not in said and "tax()" not in said


@pytest.mark.extended
def test_a_cut_over_drops_the_columns_that_the_source_has_dropped(move):
    move.source.sql("CREATE VIEW v AS TABLE t")
    command(move, "--drain", "--whole-schema")
    move.target.sql("ALTER TABLE t ADD own int")
    for migration in (
        "ALTER TABLE t ADD wide bigint; UPDATE t SET wide = n",
        "DROP VIEW v; ALTER TABLE t DROP n, DROP s; ALTER TABLE t RENAME wide TO n; CREATE VIEW v AS TABLE t",
    ):
        move.source.sql(migration)
        command(move, "--drain", "--no-wait")
    assert "column-kept: the mirror still has columns that the source has dropped: t.n_former_1, t.s" in findings(move)
    move.target.sql("CREATE VIEW mine AS SELECT s FROM t")
    assert "the source has dropped: t.s (" in cut_over(move, status=1)
    move.target.sql("DROP VIEW mine")
    cut_over(move)
    move.target.sql("ALTER TABLE t DROP own")
    check_dumps(move)


@pytest.mark.extended
def test_a_nightly_copy_drops_a_kept_column_by_its_stored_format_unless_silenced(move):
    command(move, *NIGHTLY)
    move.source.sql("ALTER TABLE t DROP n")
    command(move, *NIGHTLY, "--silence=column-kept")
    assert move.target.sql("TABLE t ORDER BY id") == [(1, None, "a"), (2, None, "b")]
    assert move.target.sql("""SELECT 1 FROM flexiconnect_tables WHERE strpos(omitted, '["kept column","2",') > 0""")
    command(move, *NIGHTLY)
    check_dumps(move)


@pytest.mark.extended
def test_a_dropped_child_table_leaves_its_parent(move):
    move.source.sql("CREATE TABLE old (PRIMARY KEY (id)) INHERITS (t); INSERT INTO old VALUES (3)")
    command(move, "--drain")
    move.source.sql("DROP TABLE old")
    assert "only the mirror has these child tables: old" in findings(move)
    cut_over(move)
    assert move.target.sql("TABLE t ORDER BY id") == move.source.sql("TABLE t ORDER BY id")
    assert move.target.sql("SELECT id FROM old") == [(3,)]


@pytest.mark.extended
def test_a_dropped_child_table_needs_no_repair(move):
    move.source.sql("CREATE TABLE old (PRIMARY KEY (id)) INHERITS (t)")
    command(move, "--drain")
    move.source.sql("DROP TABLE old; ALTER TABLE t RENAME TO u; ALTER TABLE u ADD x int")
    assert "INHERIT" not in cut_over(move)


@pytest.mark.extended
@pytest.mark.parametrize("flags", [NIGHTLY, CUT_OVER], ids=["nightly", "cut-over"])
def test_a_run_does_not_warn_of_what_it_then_drops(move, flags):
    move.source.sql("CREATE TABLE k (id int PRIMARY KEY REFERENCES t); INSERT INTO k VALUES (1)")
    command(move, "--once" if flags == NIGHTLY else "--drain")
    move.source.sql("DROP TABLE k; ALTER TABLE t DROP n; DELETE FROM t WHERE id = 1")
    said = command(move, *flags)
    assert not re.findall("column-kept|VALIDATE|foreign-key-kept", said)
    assert "without its foreign key to t" in said
    assert findings(move, status=0) == ""


@pytest.mark.extended
def test_a_dropped_partition_is_empty_and_named(move):
    move.source.sql("""CREATE TABLE p (id int PRIMARY KEY) PARTITION BY LIST (id);
        CREATE TABLE p1 PARTITION OF p FOR VALUES IN (1); INSERT INTO p VALUES (1)""")
    command(move, "--drain")
    move.source.sql("DROP TABLE p1")
    assert "tables that the source has dropped: p1" in cut_over(move)
    assert move.target.sql("TABLE p1") == []


@pytest.mark.extended
@pytest.mark.parametrize(
    ("successor", "finding"),
    [
        ("TABLE app.k (id int PRIMARY KEY)", "in the search path: public.k (drop or rename"),
        ("VIEW k AS TABLE t", "views: k (the mirror has kept a dropped table of that name: drop"),
    ],
    ids=["table", "view"],
)
def test_a_dropped_table_must_make_way_for_its_successor(move, successor, finding):
    move.source.sql("CREATE SCHEMA app; CREATE TABLE k (id int PRIMARY KEY); CREATE TABLE app.t (id int PRIMARY KEY)")
    move.source.sql("INSERT INTO app.t VALUES (1)")
    command(move, "--drain")
    move.source.sql(f"DROP TABLE k, app.t; CREATE {successor}")
    assert finding in cut_over(move, status=1)
    move.target.sql("DROP TABLE k")
    assert "tables that the source has dropped: app.t" in cut_over(move)


@pytest.mark.extended
@pytest.mark.parametrize(
    ("migration", "finding"),
    [
        ("ALTER TABLE t ADD n2 int DEFAULT 1, DROP n; ALTER TABLE t RENAME n2 TO n", "columns in another order: t"),
        ("ALTER TYPE mood RENAME VALUE 'up' TO 'high'", "mood has ('up', 'high') instead of ('high')"),
    ],
    ids=["order", "labels"],
)
def test_what_the_mirror_cannot_alter_stops_a_cut_over_until_it_is_copied_again(move, migration, finding):
    move.source.sql("""CREATE TYPE mood AS ENUM ('up'); ALTER TABLE t ADD m mood; CREATE VIEW v AS SELECT id FROM t;
        CREATE TABLE k (id int PRIMARY KEY REFERENCES t)""")
    command(move, "--drain")
    move.source.sql(migration)
    assert finding in command(move, "--drain", "--whole-schema")
    assert finding in cut_over(move, status=1)
    move.target.sql("DROP TABLE t CASCADE; DROP TYPE mood")
    command(move, "--drain", "--no-wait", "--snapshot=t")
    cut_over(move)
    check_dumps(move)


@pytest.mark.extended
def test_the_schema_public_gets_its_owner_and_follows_its_grants(move):
    move.source.sql(f"ALTER SCHEMA public OWNER TO {move.source.owner}")
    for change in ("GRANT ALL ON SCHEMA public TO PUBLIC", "REVOKE CREATE ON SCHEMA public FROM PUBLIC"):
        move.source.sql(change)
        command(move, *NIGHTLY)
        check_dumps(move)


@pytest.mark.extended
@pytest.mark.parametrize("is_superuser", [False, True])
def test_the_schema_public_stays_closed_beside_a_dropped_table(move, is_superuser):
    if is_superuser:
        move.target.as_admin(f"ALTER DATABASE {move.target.name} OWNER TO CURRENT_USER")
        move.target_url = move.target.url()
    move.source.sql("REVOKE ALL ON SCHEMA public FROM PUBLIC; CREATE TABLE k (id serial PRIMARY KEY)")
    command(move, "--drain")
    move.source.sql("DROP TABLE k")
    cut_over(move)
    assert move.target.as_reader("SELECT has_schema_privilege('public', 'USAGE')") == [(False,)]
    move.target.sql("CREATE TABLE later AS TABLE t")


@pytest.mark.extended
def test_an_open_schema_public_with_a_table_of_the_user_is_a_finding(move):
    move.source.sql("REVOKE ALL ON SCHEMA public FROM PUBLIC")
    move.target.sql("CREATE TABLE mine (id int)")
    assert "only the mirror has: GRANT USAGE ON SCHEMA public TO PUBLIC" in cut_over(move, "--once", status=1)


@pytest.mark.extended
def test_another_locale_is_named_before_any_row(move):
    name = f"{move.target.name}_ascii"
    subprocess.run(
        ["psql", move.target.url(), "-c", f"CREATE DATABASE {name} TEMPLATE template0 ENCODING SQL_ASCII LOCALE 'C'"],
        check=True,
    )
    assert "locales differ" not in command(move, *NIGHTLY, "--dry-run")
    move.target_url = move.target.url().replace(move.target.name, name)
    assert "but SQL_ASCII, C in the mirror" in command(move, *NIGHTLY, "--dry-run")


def test_a_replaced_object_of_the_user_is_found_and_not_overwritten(move):
    move.source.sql(TAXED.format(16))
    move.target.as_admin(dump(move.source))
    command(move, "--drain")
    move.source.sql(TAXED.format(19))
    before = dump(move.target)
    said = cut_over(move, status=1)
    assert "functions differ from the source's: tax()" in said and "views differ from the source's: gross" in said
    assert dump(move.target) == before
    move.target.sql(TAXED.format(19))
    cut_over(move)
    assert move.target.sql(CHARGE) == [(119,)]


@pytest.mark.extended
def test_each_kind_is_compared_whatever_the_search_paths(move):
    move.source.sql(TAXED.format(19) + APPLICATION.format(reader=move.source.reader))
    move.target.as_admin(dump(move.source))
    move.target.sql(f'ALTER DATABASE {move.target.name} SET search_path = "My App"')
    command(move, "--once")
    assert findings(move) == "view-not-refreshed: these materialized views are not populated: kept"
    move.source.sql("""ALTER POLICY few ON t USING (s IN ('a', 'd')); ALTER TABLE t DISABLE TRIGGER tax;
        ALTER VIEW "My App"."it's" RESET (security_barrier); ALTER FUNCTION best SECURITY INVOKER;
        ALTER TABLE "My App".u ALTER e SET DEFAULT 1; DROP RULE keep ON gross; ALTER DOMAIN small SET DEFAULT 3""")
    names = {line.split(": ")[-1] for line in findings(move, "--silence=view-not-refreshed").splitlines()}
    assert names == {"few on t", "tax on t", '"My App"."it\'s"', "best(mood)", '"My App".u.e', "keep on gross", "small"}


def test_materialized_views_from_a_dump_are_populated(move):
    move.source.sql("""CREATE MATERIALIZED VIEW z AS TABLE t; CREATE MATERIALIZED VIEW unused AS TABLE t WITH NO DATA;
        CREATE FUNCTION total() RETURNS bigint LANGUAGE sql AS 'SELECT sum(n) FROM public.z';
        CREATE MATERIALIZED VIEW a AS SELECT total()""")
    move.target.as_admin(dump(move.source))
    move.target.sql("REFRESH MATERIALIZED VIEW z")
    cut_over(move, "--once")
    assert move.target.sql("TABLE a") == [(300,)]
    assert move.target.sql("SELECT matviewname FROM pg_matviews WHERE NOT ispopulated") == [("unused",)]


@pytest.mark.extended
def test_settings_move_and_a_mirror_continues_after_a_failed_cut_over(move):
    for setting in ('search_path = "My; App", public', "timezone = 'Asia/Tokyo'", "app.key = 'hunter2'"):
        move.source.as_admin(f"ALTER DATABASE {move.source.name} SET {setting}")
    move.source.sql(f"""CREATE SCHEMA "My; App"; {TAXED.format(19)} CREATE PUBLICATION outgoing;
        CREATE MATERIALIZED VIEW m AS SELECT 1 / n FROM t; UPDATE t SET n = 0 WHERE id = 1""")
    said = command(move, "--drain") + cut_over(move, status=1) + cut_over(move, "--silence=never-copied", status=1)
    assert "cannot be refreshed: division by zero" in said
    move.source.sql(f"UPDATE t SET n = 1; {CHARGE}")
    said += cut_over(move, "--silence=never-copied")
    assert "app.key" in said and "publications: outgoing" in said and "warning" not in said
    assert "hunter2" not in said + "".join(path.read_text() for path in move.folder.rglob("*.sql"))
    for query in ("SHOW search_path", "SHOW timezone", "TABLE gross ORDER BY 1"):
        assert move.target.sql(query) == move.source.sql(query)
    assert move.target.sql("SELECT current_setting('app.key', true), count(*) FROM pg_publication") == [(None, 0)]
    assert move.target.sql("SELECT schemaname FROM pg_tables WHERE tablename = 'flexiconnect_cursors'") == [("public",)]


@pytest.mark.extended
def test_what_reaches_beyond_the_tables_stops_a_cut_over_until_it_is_accepted(move):
    move.source.sql("CREATE FUNCTION audit() RETURNS event_trigger LANGUAGE plpgsql AS 'BEGIN END'")
    move.source.as_admin("""CREATE EVENT TRIGGER audited ON ddl_command_end EXECUTE FUNCTION audit();
        COMMENT ON EVENT TRIGGER audited IS 'c'; CREATE EXTENSION postgres_fdw;
        CREATE SERVER far FOREIGN DATA WRAPPER postgres_fdw;
        CREATE USER MAPPING FOR PUBLIC SERVER far OPTIONS (password 'hunter2');
        CREATE SUBSCRIPTION incoming CONNECTION 'password=hunter2' PUBLICATION p WITH (connect = false, slot_name = NONE)""")
    move.target.as_admin("CREATE EXTENSION postgres_fdw")
    said = cut_over(move, "--once", status=1) + cut_over(move, "--once", "--silence=never-copied")
    for named in ("event triggers: audited", "foreign servers: far", "public on far", "subscriptions: incoming"):
        assert named in said
    assert "warning" not in said
    assert "hunter2" not in said + "".join(path.read_text() for path in move.folder.rglob("*.sql"))
    counts = ", ".join(f"(SELECT count(*) FROM pg_{name})" for name in ("event_trigger", "foreign_server"))
    assert move.target.sql(f"SELECT {counts}, to_regproc('audit')::text") == [(0, 0, "audit")]
    assert findings(move, status=0) == ""
    move.source.as_admin("DROP SUBSCRIPTION incoming")


@pytest.mark.extended
def test_grants_and_settings_stop_a_cut_over_and_are_notes_in_verify(move):
    command(move, "--once")
    move.target.sql(f"GRANT DELETE ON t TO PUBLIC; ALTER DATABASE {move.target.name} SET timezone = 'Asia/Tokyo'")
    result = json.loads(run(move.folder, "verify", move.source_url, move.target_url, "--strict", "--json").stdout)
    assert [note["code"] for note in result["notes"]] == ["grants-differ", "settings-differ"]
    assert "--silence grants-differ,settings-differ" in cut_over(move, "--once", status=1)


@pytest.mark.extended
def test_another_owner_stops_a_cut_over_and_is_a_note_in_verify(move):
    reader = move.source.reader
    move.source.as_admin(f"CREATE TABLE theirs (id int PRIMARY KEY); ALTER TABLE theirs OWNER TO {reader}")
    assert f"takes the place of {reader} as the owner of: theirs" in cut_over(move, "--once", status=1)
    assert move.target.sql("SELECT to_regclass('t')") == [(None,)]
    command(move, "--once")
    result = json.loads(run(move.folder, "verify", move.source_url, move.target_url, "--strict", "--json").stdout)
    assert [note["code"] for note in result["notes"]] == ["owner-differs"]
    move.target.as_admin(f"GRANT {reader} TO {move.target.owner}; GRANT CREATE ON SCHEMA public TO {reader}")
    move.source.as_admin(f"GRANT CREATE ON SCHEMA public TO {reader}")
    cut_over(move, "--once")
    assert move.target.sql("SELECT tableowner FROM pg_tables WHERE tablename = 'theirs'") == [(reader,)]


@pytest.mark.extended
def test_a_cut_over_creates_nothing_that_is_silenced(move):
    move.source.sql(f"{TAXED.format(19)} GRANT SELECT ON t TO {move.source.reader}")
    move.source.as_admin(f"ALTER DATABASE {move.source.name} SET timezone = 'Asia/Tokyo'")
    cut_over(move, "--once", "--silence=not-copied,grants-differ,settings-differ")
    assert move.target.sql("SELECT to_regclass('gross'), to_regproc('tax'), count(*) FROM t") == [(None, None, 2)]
    assert move.target.sql("SHOW timezone") != [("Asia/Tokyo",)]
    with pytest.raises(psycopg2.errors.InsufficientPrivilege):
        move.target.as_reader("TABLE t")


@pytest.mark.extended
def test_what_cannot_be_created_is_named_before_any_row(move):
    move.source.sql(TAXED.format(19))
    move.source.as_admin(f"""CREATE EXTENSION pg_buffercache;
        CREATE FUNCTION who() RETURNS name SECURITY DEFINER LANGUAGE sql RETURN current_user;
        ALTER FUNCTION who OWNER TO {move.source.reader}""")
    empty = dump(move.target)
    for said in (command(move, *NIGHTLY, "--dry-run", status=1), cut_over(move, "--once", status=1)):
        assert "extensions: pg_buffercache" in said and "functions: who()" in said
        assert dump(move.target) == empty
    command(move, *NIGHTLY, "--silence=not-created")
    assert move.target.sql("SELECT to_regproc('who'), count(*) FROM gross") == [(None, 2)]
    move.target.as_admin(f"CREATE EXTENSION pg_buffercache; GRANT {move.target.reader} TO {move.target.owner}")
    cut_over(move, "--once")
    assert move.target.sql("SELECT who()") == [(move.source.reader,)]
    check_dumps(move)


@pytest.mark.extended
@pytest.mark.parametrize("is_superuser", [False, True])
def test_a_server_that_lacks_the_roles(move, is_superuser):
    owner, reader = move.source.owner, move.source.reader
    move.source.sql(
        f"{TAXED.format(19)} CREATE POLICY p ON t TO {reader} USING (true); GRANT SELECT ON gross TO {reader}"
    )
    with start_logical_server() as server:
        move.target = ApplicationDatabase(server)
        move.target_url = move.target.url() if is_superuser else move.target.url(login=f"{move.target.owner}:x")
        said = cut_over(move, "--once", status=1)
        assert said.count(f"the role {reader} is missing") == 2
        assert (f"gross (the role {owner} is missing)" in said) == is_superuser
        assert move.target.sql("SELECT to_regclass('t')") == [(None,)]
        move.target.as_admin(f"CREATE ROLE {reader}; CREATE ROLE {owner}")
        if not is_superuser:
            assert f"takes the place of {owner}" in cut_over(move, "--once", status=1)
        cut_over(move, "--once", *["--silence=owner-differs"] * (not is_superuser))
        assert move.target.as_admin(f"SET ROLE {reader}; SELECT min(n) FROM gross") == [(119,)]
        owners = move.target.sql(
            "SELECT DISTINCT relowner::regrole::text FROM pg_class WHERE relname IN ('t', 'gross')"
        )
        assert owners == [(owner if is_superuser else move.target.owner,)]


@pytest.mark.extended
def test_excluded_tables_get_nothing_and_no_grant_precedes_its_policies(move):
    move.source.sql(f"""CREATE TABLE x (id int); CREATE VIEW of_x AS TABLE x; CREATE POLICY p ON x USING (true);
        ALTER TABLE t ENABLE ROW LEVEL SECURITY; CREATE POLICY every ON t USING (true);
        CREATE POLICY few ON t AS RESTRICTIVE USING (id IN (TABLE x)); GRANT SELECT ON t, x TO {move.source.reader}""")
    said = cut_over(move, "--once", "--exclude=x", status=1)
    assert "need an excluded table: of_x" in said and "policies: few on t " in said and "p on x" not in said
    command(move, *NIGHTLY, "--exclude=x", "--silence=not-created")
    with pytest.raises(psycopg2.errors.InsufficientPrivilege):
        move.target.as_reader("TABLE t")


@pytest.mark.extended
def test_a_nightly_copy_follows_deployments(move):
    reader = move.source.reader
    move.source.sql(TAXED.format(16) + APPLICATION.format(reader=reader))
    for deployment in (
        "ALTER TABLE t FORCE ROW LEVEL SECURITY, ENABLE ALWAYS TRIGGER tax",
        f"""{TAXED.format(19)} REVOKE SELECT ON gross FROM {reader}; DROP RULE keep ON gross;
            DROP MATERIALIZED VIEW kept; DROP OPERATOR ## (NONE, int) CASCADE;
            CREATE TABLE secret (id int); REVOKE ALL ON secret FROM {reader}; ALTER POLICY few ON t USING (id = 2);
            CREATE VIEW kept AS TABLE secret""",
        "DROP VIEW kept; ALTER TABLE secret ALTER id TYPE bigint; CREATE VIEW kept AS SELECT 1 AS n, id FROM secret",
    ):
        move.source.sql(deployment)
        assert "warning" not in command(move, *NIGHTLY)
        check_dumps(move)
    cut_over(move, "--once")
    check_dumps(move)


@pytest.mark.extended
def test_an_object_that_the_user_has_edited_is_no_longer_ours(move):
    move.source.sql(TAXED.format(16))
    command(move, *NIGHTLY)
    move.target.sql(TAXED.format(0))
    assert "definition-differs" in command(move, *NIGHTLY, status=1)
    command(move, *NIGHTLY, "--silence=definition-differs")
    assert move.target.sql(CHARGE) == [(100,)]


@pytest.mark.extended
def test_a_snapshot_widens_a_column_under_the_views_of_the_source(move):
    views = "CREATE VIEW v AS SELECT s FROM t; CREATE MATERIALIZED VIEW m AS TABLE v;"
    move.source.sql(f"{views} CREATE TABLE a (id int PRIMARY KEY REFERENCES t)")
    command(move, "--once")
    move.target.sql(f"{views} GRANT SELECT ON m TO {move.target.reader}; CREATE VIEW own AS TABLE v")
    move.source.sql(f"""DROP VIEW v CASCADE; ALTER TABLE t ALTER s TYPE varchar(20); {views}
        UPDATE t SET s = 'a longer text'; INSERT INTO a VALUES (1)""")
    before = dump(move.target)
    assert "(views: own). No table was changed" in command(move, "--once", status=1)
    assert (dump(move.target), move.target.sql("TABLE a")) == (before, [])
    move.target.sql("DROP VIEW own")
    command(move, "--once")
    assert move.target.as_reader("SELECT DISTINCT s FROM m") == [("a longer text",)]


@pytest.mark.extended
def test_a_later_cut_over_leaves_sealed_tables_their_objects(move):
    move.source.sql(TAXED.format(19) + "CREATE TABLE later (id int PRIMARY KEY)")
    cut_over(move, "--once", "--include=t")
    move.source.sql("DROP TABLE t CASCADE; DROP FUNCTION tax")
    cut_over(move, "--once", "--include=later")
    assert move.target.sql(f"{CHARGE}; SELECT n FROM gross WHERE n = 138") == [(138,)]


def test_the_stored_format_of_created_objects(move):
    move.source.sql("CREATE VIEW v AS SELECT 1")
    move.target.sql(f"""CREATE TABLE flexiconnect_objects (source text, object text, fingerprint text, owner text, grants text[]);
        INSERT INTO flexiconnect_objects
        VALUES ('{move.source.name}', 'views: v', '', '{move.target.owner}', '{{GRANT SELECT ON TABLE public.v TO PUBLIC}}')""")
    command(move, "--once")
    assert move.target.as_reader("TABLE v") == [(1,)]


def test_the_flag_needs_postgresql_on_both_sides(tmp_path):
    assert "two whole PostgreSQL" in run(tmp_path, "mirror", "a.db", "b.db", *NIGHTLY, status=1).stderr
