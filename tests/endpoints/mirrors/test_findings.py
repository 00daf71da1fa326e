# SPDX-License-Identifier: Apache-2.0
"""What `verify --strict` finds in a mirror whose rows are equal, and what `own=yes` says before it deletes rows."""

import json
import re

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from test_cut_over import CUT_OVER, command, cut_over, shop_between
from test_mirror_schemas import WORDS, between  # noqa: F401
from waiting import eventually

CONSTRAINTS = """SELECT conrelid::regclass::text, conname, pg_get_constraintdef(oid) FROM pg_constraint
WHERE conrelid::regclass::text IN ('clients', 'orders') AND conname <> 'clients_pkey' AND contype <> 'n'"""


def findings(mirror, *flags, status=1):
    done = run(
        mirror.folder, "verify", mirror.source_url, mirror.target_url, "--strict", "--json", *flags, status=status
    )
    result = json.loads(done.stdout)
    assert result["result"] == ("incomplete" if status else "equal")
    return "\n".join(f"{each['code']}: {each['problem']}" for each in result["findings"])


@pytest.mark.parametrize("source", WORDS)
@pytest.mark.extended
def test_each_missing_constraint_is_found_and_may_return_under_another_name(between, source):
    mirror = shop_between(between, source)
    command(mirror, "--once")
    constraints = mirror.target.sql(CONSTRAINTS)
    assert len(constraints) == 5
    for table, name, definition in constraints:
        mirror.target.sql(f"ALTER TABLE {table} DROP CONSTRAINT {name}")
        assert re.fullmatch(f"constraint-missing: {table} lacks .*", findings(mirror))
        mirror.target.sql(f"ALTER TABLE {table} ADD CONSTRAINT new_{name} {definition}")
    assert findings(mirror, status=0) == ""
    mirror.target.sql("ALTER TABLE orders ALTER total DROP NOT NULL, ALTER n DROP DEFAULT; DROP INDEX by_state")
    assert re.search(r"(?s)NOT NULL \(total\).*DEFAULT \(n\), INDEX \(state, total\)", findings(mirror))
    assert mirror.verify().returncode == 0


@pytest.mark.extended
def test_a_constraint_that_is_not_validated(between):
    mirror = shop_between(between, "sqlite")
    command(mirror, "--once")
    mirror.target.sql("""ALTER TABLE orders DROP CONSTRAINT orders_client_fkey,
        ADD CONSTRAINT lax FOREIGN KEY (client) REFERENCES clients NOT VALID""")
    assert findings(mirror).endswith("validation of lax")


def test_sequences(between):
    mirror = shop_between(between, "sqlite")
    command(mirror, "--drain")
    mirror.target.sql("SELECT setval('orders_id_seq', 2, false), setval('clients_id_seq', 2); CREATE SEQUENCE stream")
    assert re.fullmatch(
        r"sequence-behind: .* clients_id_seq .*\nsequence-behind: .* orders_id_seq .*\nsequence-unmatched: .*: stream",
        findings(mirror),
    )
    assert "note: [sequence-unmatched]" in mirror.verify().stderr
    cut_over(mirror, "--silence=sequence-unmatched")
    assert mirror.target.sql("SELECT nextval('clients_id_seq'), nextval('orders_id_seq')") == [(4, 3)]
    mirror.target.sql("DROP SEQUENCE stream; ALTER TABLE orders ALTER id DROP IDENTITY")
    assert findings(mirror).endswith("no counterpart in the mirror: orders.id")


@pytest.mark.extended
def test_sequences_of_no_column_are_compared_with_the_source(between):
    mirror = between("postgres")
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE SEQUENCE up; CREATE SEQUENCE down INCREMENT -5")
    command(mirror, "--once")
    assert findings(mirror, status=0) == ""
    mirror.source.sql("SELECT nextval('up'), nextval('down')")
    assert findings(mirror).count("sequence-behind") == 2


def test_dates_that_became_text(between):
    mirror = between("sqlite")
    mirror.source.sql("""CREATE TABLE t (id int PRIMARY KEY, good date, bad datetime);
        INSERT INTO t VALUES (1, '2020-01-02', '0000-00-00 00:00:00')""")
    command(mirror, "--once")
    assert re.fullmatch("date-as-text: .*: t.bad", findings(mirror))
    findings(mirror, "--silence=date-as-text", status=0)


@pytest.mark.extended
def test_translated_objects_are_recognised(between):
    mirror = between("mysql")
    mirror.source.sql("""CREATE TABLE t (id int PRIMARY KEY); CREATE VIEW Totals AS SELECT 1;
        CREATE TRIGGER stamp BEFORE INSERT ON t FOR EACH ROW SET NEW.id = 1""")
    command(mirror, "--once", "--schema=app")
    assert findings(mirror, "--schema=app").count("not-copied") == 2
    mirror.target.sql("""CREATE VIEW app.totals AS SELECT 1;
        CREATE TRIGGER stamp BEFORE UPDATE ON app.t FOR EACH ROW EXECUTE FUNCTION suppress_redundant_updates_trigger()""")
    findings(mirror, "--schema=app", status=0)


def test_the_tables_of_an_application_in_its_own_schema(between):
    mirror = between("sqlite")
    tables = "".join(f"CREATE TABLE {name} (id int PRIMARY KEY, v text);" for name in ("pages", "roles", "applied"))
    tables += "INSERT INTO roles VALUES (1, 'admin'); INSERT INTO applied VALUES (1, 'a.{0}'), (2, 'b');"
    mirror.source.sql(tables.format("sqlite") + "INSERT INTO pages VALUES (1, ''); INSERT INTO roles VALUES (2, '')")
    mirror.target.sql("CREATE SCHEMA wiki; SET search_path = wiki;" + tables.format("postgres"))
    command(mirror, "--once")
    assert re.fullmatch("table-left-empty: .*: wiki.pages", findings(mirror))
    mirror.target_url += "?own=yes"
    for flag in ("--dry-run", "--once"):
        said = command(mirror, "--schema=wiki", flag)
        assert re.findall(r"existing rows of (\w+), including (\d of \d)", said) == [("applied", "1 of 2")]
    mirror.source.sql("DELETE FROM roles")
    assert "rows-replaced" not in cut_over(mirror, "--schema=wiki", "--once")


def test_columns_that_only_the_triggers_of_the_mirror_fill(between):
    mirror = between("sqlite")
    mirror.source.sql("CREATE TABLE d (id int PRIMARY KEY, body text); INSERT INTO d VALUES (1, 'cat')")
    mirror.target.sql("""CREATE SCHEMA app;
        CREATE TABLE app.d (id int PRIMARY KEY, body text, v tsvector, "Size" int, len int, edited int);
        CREATE TRIGGER a BEFORE INSERT OR UPDATE ON app.d FOR EACH ROW
          EXECUTE FUNCTION tsvector_update_trigger(v, 'pg_catalog.simple', body);
        CREATE FUNCTION app.f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW."Size" = length(NEW.body); RETURN NEW; END';
        CREATE TRIGGER b BEFORE INSERT ON app.d FOR EACH ROW EXECUTE FUNCTION app.f();
        CREATE FUNCTION app.g() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN NEW.edited = 1; RETURN NEW; END';
        CREATE TRIGGER c BEFORE UPDATE ON app.d FOR EACH ROW EXECUTE FUNCTION app.g()""")
    mirror.target_url += "?own=yes"
    said = cut_over(mirror, "--once", "--schema=app", status=1)
    assert re.search(r"trigger-column-null.*NULLs: app.d.v, app.d.Size[^,].*triggers=all", said)
    mirror.target_url += "&triggers=all"
    command(mirror, "--drain", "--schema=app", "--restart")
    cut_over(mirror, "--schema=app")
    assert mirror.target.sql('SELECT v, "Size" FROM app.d') == [("'cat':1", 3)]


def test_a_key_implies_the_unique_constraints_that_contain_it(between):
    mirror = between("sqlite")
    table = "CREATE TABLE t (a text, b int, c int, PRIMARY KEY (a, b))"
    mirror.target.sql(f"{table}; CREATE UNIQUE INDEX ON t (c) WHERE c > 0")
    mirror.source.sql(f"{table}; CREATE UNIQUE INDEX wide ON t (a, b, c)")
    assert findings(mirror, status=0) == ""
    mirror.source.sql("CREATE UNIQUE INDEX folded ON t (lower(a), b, c); CREATE UNIQUE INDEX other ON t (b, c)")
    assert findings(mirror).count("UNIQUE") == 2


@pytest.mark.parametrize(("zone", "summer"), [("+01:00", "13:00"), ("Europe/London", "13:00"), ("+00:00", None)])
@pytest.mark.extended
def test_instants_in_columns_without_a_zone(between, zone, summer):
    is_mysql = zone.startswith("+")
    mirror = between("mysql" if is_mysql else "postgres")
    instant = "timestamp(3) NULL" if is_mysql else "timestamptz"
    mirror.source.sql(f"""SET {"time_zone" if is_mysql else "timezone"} = '+00:00';
        CREATE TABLE job (id int PRIMARY KEY, due {instant}, kept {instant}, day date);
        INSERT INTO job VALUES (1, '2027-07-01 12:00', '2027-07-01 12:00', '2027-07-01')""")
    mirror.target.sql("CREATE TABLE job (id int PRIMARY KEY, due timestamp, kept timestamptz, day date)")
    setting = "SET GLOBAL time_zone" if is_mysql else f"ALTER DATABASE {mirror.source.name} SET timezone"
    mirror.source.sql(f"{setting} = '{zone}'")
    try:
        assert ("[times-shifted]" in command(mirror, "--once", "--dry-run")) == bool(summer)
        said = cut_over(mirror, "--once", status=1 if summer else 0)
        if not summer:
            return
        (update,) = re.findall(r"finding: .times-shifted.*: job.due\. .* run: (.*)", said)
        cut_over(mirror, "--once", "--silence=times-shifted")
    finally:
        mirror.source.sql(f"{setting} = DEFAULT")
    mirror.target.sql(update)
    assert mirror.target.sql("SELECT to_char(due, 'HH24:MI') FROM job") == [(summer,)]


@pytest.mark.extended
def test_what_the_cut_over_of_a_running_mirror_restores_is_no_finding(between):
    mirror = shop_between(between, "mysql")
    command(mirror, "--drain")
    with mirror.running() as running:

        def is_suspended():
            mirror.source.sql("INSERT INTO orders (client) VALUES (1)")
            return not mirror.target.sql("SELECT 1 FROM pg_constraint WHERE contype = 'f'")

        eventually(is_suspended, "the key is dropped")
        assert findings(mirror, "--data-dir=data", status=0) == ""
        mirror.target.sql("ALTER TABLE orders DROP CONSTRAINT known")
        assert re.fullmatch(
            r"constraint-missing: orders lacks the source's CHECK [^\n]*", findings(mirror, "--data-dir=data")
        )
        mirror.target.sql("UPDATE flexiconnect_tables SET is_settled = false")
        assert findings(mirror, "--data-dir=data", status=0) == ""
        running.kill()
    assert "has not restored" in findings(mirror, "--data-dir=data")


@pytest.mark.parametrize("is_derived", [True, False])
def test_types_from_another_engine_are_not_called_safe(between, is_derived):
    mirror = between("sqlite")
    mirror.source.sql("CREATE TABLE job (id int PRIMARY KEY, active integer); INSERT INTO job VALUES (1, 1)")
    if not is_derived:
        mirror.target.sql("CREATE TABLE job (id int PRIMARY KEY, active boolean)")
    last = cut_over(mirror, "--once").splitlines()[-1]
    assert ("safe to switch" in last) != is_derived
    assert ("chose the types" in last and "--lower-case" in last) == is_derived
    result = json.loads(command(mirror, *CUT_OVER, "--once", "--json").splitlines()[-1])
    assert (result["safe_to_switch"], result["derived_tables"]) == (True, is_derived)


@pytest.mark.extended
def test_names_flags_and_zero_dates_follow_their_options(between):
    mirror = between("mysql")
    mirror.source.sql("""CREATE TABLE JOB (ID int PRIMARY KEY, ACTIVE tinyint, day date DEFAULT '2020-00-00',
        due datetime NOT NULL DEFAULT '0000-00-00 00:00:00', word char(10) DEFAULT '0000-00-00',
        kept date DEFAULT '2020-01-02'); INSERT INTO JOB (ID, ACTIVE) VALUES (1, 1)""")
    mirror.source_url += "?zero_dates=null"
    assert "warning" not in cut_over(mirror, "--once", "--lower-case", "--cast=tinyint=boolean")
    inserted = mirror.target.sql("INSERT INTO JOB (ID, ACTIVE) VALUES (2, true) RETURNING day, due, word, kept::text")
    assert inserted == [(None, None, "0000-00-00", "2020-01-02")]


@pytest.mark.parametrize(
    ("source", "target"), [*((each, "postgres") for each in WORDS), ("mysql", "mysql"), ("sqlite", "sqlite")]
)
@pytest.mark.extended_unless(source=["postgres"])
def test_a_dropped_table_does_not_restrict_its_parent(between, source, target):
    mirror = between(source, target)
    mirror.source.sql("""CREATE TABLE p (id int PRIMARY KEY); INSERT INTO p VALUES (1), (2);
        CREATE TABLE c (id int PRIMARY KEY, FOREIGN KEY (id) REFERENCES p (id)); INSERT INTO c VALUES (1), (2)""")
    command(mirror, "--drain")
    mirror.source.sql("DROP TABLE c")
    assert findings(mirror).startswith("foreign-key-kept: the source no longer has the table c")
    mirror.source.sql("DELETE FROM p WHERE id = 2")
    if target == "sqlite":
        assert "drop that table" in cut_over(mirror, status=1)
        return
    cut_over(mirror)
    mirror.target.sql("DELETE FROM p")
    assert mirror.target.sql("SELECT count(*) FROM c") == [(2,)]


@pytest.mark.extended
@pytest.mark.parametrize(
    "remedy",
    ["CREATE EXTENSION citext; ALTER TABLE t ALTER email TYPE citext", "CREATE UNIQUE INDEX ON t (lower(email))"],
    ids=["citext", "index"],
)
def test_a_unique_key_must_still_ignore_case(between, remedy):
    mirror = between("sqlite")
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, email text COLLATE NOCASE UNIQUE, s text COLLATE NOCASE)")
    assert "t lacks the source's UNIQUE (email) with NOCASE" in cut_over(mirror, "--once", status=1)
    mirror.target.sql(remedy)
    cut_over(mirror, "--once")


@pytest.mark.extended
def test_an_added_equivalent_is_not_asked_for_again(between):
    mirror = between("sqlite")
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY, d int AS (id * 2) STORED, s text CHECK (s GLOB '[a-c]*'))")
    assert command(mirror, "--once").count("add an equivalent") == 2
    mirror.target.sql("ALTER TABLE t DROP d, ADD d bigint GENERATED ALWAYS AS (id * 2) STORED")
    assert command(mirror, "--once").count("add an equivalent") == 1
    mirror.target.sql("ALTER TABLE t ADD CHECK (s ~ '^[a-c]')")
    assert not re.findall("add an equivalent|not-copied", cut_over(mirror, "--once"))


def test_the_materialized_views_of_an_application_get_the_rows_of_any_source(between):
    mirror = between("sqlite")
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY); INSERT INTO t VALUES (1)")
    mirror.target.sql("CREATE TABLE t (id int PRIMARY KEY); CREATE MATERIALIZED VIEW m AS TABLE t")
    cut_over(mirror, "--once")
    assert mirror.target.sql("TABLE m") == [(1,)]


DEFINITIONS = {
    "mysql": {
        "VIEW v": "AS SELECT id * {} + 1 AS n, 'a' AS a FROM t WHERE id > 0",
        "TRIGGER g": "BEFORE INSERT ON t FOR EACH ROW SET NEW.id = {} + 1",
        "FUNCTION f": "(a int) RETURNS text DETERMINISTIC RETURN concat('it''s #', a * {} + 1)",
        "PROCEDURE p": "(a decimal({} , 2)) SELECT a",
        "EVENT e": "ON SCHEDULE EVERY 1 YEAR DO DELETE FROM t WHERE id = {} + 1",
    },
    "sqlite": {
        "VIEW v": "AS SELECT id * {} + 1 AS n FROM t",
        "TRIGGER g": "AFTER INSERT ON t BEGIN DELETE FROM t WHERE id = {} + 1; END",
    },
}


@pytest.mark.parametrize("engine", DEFINITIONS)
@pytest.mark.extended_unless(engine=["sqlite"])
def test_definitions_are_compared_within_an_engine(between, engine):
    mirror = between(engine, engine)
    mirror.source.sql("CREATE TABLE t (id int PRIMARY KEY)")
    command(mirror, "--drain")
    for name, body in DEFINITIONS[engine].items():
        mirror.source.sql(f"CREATE {name} " + body.format("19 -- it's the tax\n"))
        mirror.target.sql(f"CREATE {name} " + body.format(16))
        assert re.fullmatch(f"definition-differs: .*: {name[-1]}", findings(mirror))
        mirror.target.sql(f"DROP {name}; create {name} " + body.format(19).lower())
    assert findings(mirror, status=0) == ""
    mirror.source.sql("DROP TRIGGER g")
    assert "only the mirror has triggers: g" in cut_over(mirror, status=1)


def test_the_keys_of_replaced_rows_are_named_unless_they_may_be_masked(between):
    mirror = between("sqlite")
    tables = "CREATE TABLE p (name text PRIMARY KEY, v int); CREATE TABLE keyless (v text);"
    mirror.source.sql(tables + "INSERT INTO p VALUES ('version', 7), ('next', 2), ('new', 1)")
    mirror.target.sql(
        tables + "INSERT INTO p VALUES ('version', 7), ('next', 1); INSERT INTO keyless VALUES ('secret')"
    )
    mirror.target_url += "?own=yes"
    assert re.findall(r"such as (.*) \(", command(mirror, "--dry-run")) == ['{"name":"next"}']
    said = command(mirror, "--dry-run", "--mask=p.name=sha256($.name)")
    assert "rows-replaced" in said and "next" not in said
