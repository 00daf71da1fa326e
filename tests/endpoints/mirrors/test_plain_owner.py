# SPDX-License-Identifier: Apache-2.0
"""A mirror whose role owns its PostgreSQL database, and may not set session_replication_role."""

import psycopg2
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirror_support import mirror  # noqa: F401
from mirroring import run
from waiting import eventually

SCHEMA = """
CREATE TABLE "Team" (id int PRIMARY KEY, boss int, n int DEFAULT 0);
CREATE TABLE people (id int PRIMARY KEY, team int CONSTRAINT "in team" REFERENCES "Team" ON DELETE CASCADE ON UPDATE CASCADE);
ALTER TABLE "Team" ADD FOREIGN KEY (boss) REFERENCES people DEFERRABLE NOT VALID;
CREATE TABLE visits (id int PRIMARY KEY, who int REFERENCES people ON DELETE SET NULL) PARTITION BY LIST (id);
CREATE TABLE other_visits PARTITION OF visits DEFAULT"""
TRIGGERS = """
COMMENT ON CONSTRAINT "in team" ON people IS 'it''s kept';
CREATE FUNCTION bump() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN UPDATE "Team" SET n = n + 1; RETURN NULL; END';
CREATE TRIGGER bump AFTER INSERT ON visits FOR EACH ROW EXECUTE FUNCTION bump();
CREATE TRIGGER wiped AFTER TRUNCATE ON people EXECUTE FUNCTION bump();
CREATE TRIGGER off AFTER INSERT ON people EXECUTE FUNCTION bump(); ALTER TABLE people DISABLE TRIGGER off;
CREATE RULE counted AS ON INSERT TO people DO ALSO UPDATE "Team" SET n = n + 10"""
ROWS = """INSERT INTO "Team" VALUES (1), (2); INSERT INTO people VALUES (1, 1), (2, 2); INSERT INTO visits VALUES (1, 1), (2, 2);
UPDATE "Team" SET boss = 1"""
CHANGES = """UPDATE "Team" SET id = 7 WHERE id = 1; DELETE FROM "Team" WHERE id = 2; INSERT INTO people VALUES (3, 7);
INSERT INTO visits VALUES (3, 3)"""
OBJECTS = """
SELECT conrelid::regclass::text, conname, concat(pg_get_constraintdef(oid), obj_description(oid, 'pg_constraint'))
FROM pg_constraint WHERE contype = 'f' UNION ALL
SELECT tgrelid::regclass::text, tgname, tgenabled::text FROM pg_trigger WHERE NOT tgisinternal UNION ALL
SELECT ev_class::regclass::text, rulename, ev_enabled::text FROM pg_rewrite WHERE oid >= 16384 ORDER BY 1, 2"""


def prepare(mirror, has_own_tables=True):
    schema = f"{SCHEMA}; {TRIGGERS}" if has_own_tables else SCHEMA
    mirror.source.sql(f"{schema}; {ROWS}")
    if has_own_tables:
        mirror.target.sql(schema)


def sync(mirror, *flags):
    assert "warning" not in (said := mirror.sync("--no-wait", *flags)), said
    assert mirror.target.sql(OBJECTS) == mirror.source.sql(OBJECTS)


def test_the_role_of_these_tests_may_not_write_as_a_replica(mirror):
    with pytest.raises(psycopg2.errors.InsufficientPrivilege):
        psycopg2.connect(mirror.target_url).cursor().execute("SET session_replication_role = replica")


@pytest.mark.parametrize("has_own_tables", [False, True])
@pytest.mark.extended_if(has_own_tables=[False])
def test_a_nightly_refresh_keeps_keys_and_triggers(mirror, has_own_tables):
    prepare(mirror, has_own_tables)
    sync(mirror, "--once")
    mirror.source.sql(CHANGES)
    sync(mirror, "--once")


@pytest.mark.parametrize("has_own_tables", [False, True])
@pytest.mark.extended_if(has_own_tables=[False])
def test_what_a_killed_mirror_has_suspended_follows_migrations_and_returns(mirror, has_own_tables):
    prepare(mirror, has_own_tables)
    sync(mirror)
    with mirror.running() as running:
        mirror.source.sql(CHANGES)

        def is_suspended():
            mirror.source.sql("UPDATE people SET team = team")
            return mirror.target.sql("SELECT 1 FROM pg_constraint HAVING NOT bool_or(contype = 'f')")

        eventually(is_suspended, "the keys are dropped")
        eventually(lambda: not mirror.differences(), "the changes have arrived")
        running.kill()
    mirror.source.sql('ALTER TABLE people RENAME team TO squad; ALTER TABLE "Team" DROP CONSTRAINT "Team_boss_fkey"')
    mirror.source.sql("INSERT INTO people VALUES (4, 7)")
    sync(mirror)
    assert mirror.target.sql("TABLE flexiconnect_suspended") == []


@pytest.mark.extended
def test_another_table_loses_no_rows_and_its_orphans_are_reported(mirror):
    prepare(mirror)
    sync(mirror, "--once")
    mirror.target.sql("CREATE TABLE notes (who int REFERENCES people ON DELETE CASCADE); INSERT INTO notes VALUES (2)")
    mirror.source.sql(CHANGES)
    assert "VALIDATE CONSTRAINT notes_who_fkey" in mirror.sync("--once")
    assert mirror.target.sql("TABLE notes") == [(2,)]
    with pytest.raises(psycopg2.errors.ForeignKeyViolation):
        mirror.target.sql("INSERT INTO notes VALUES (99)")
    said = run(mirror.folder, "verify", mirror.source_url, mirror.target_url, "--strict", status=1).stderr
    assert "not restored notes_who_fkey" in said


@pytest.mark.parametrize("cause", ["shared", "another owner", "always"])
@pytest.mark.extended
def test_nothing_is_suspended_where_that_is_not_safe(mirror, cause):
    prepare(mirror)
    if cause == "shared":
        mirror.target_url += "?own=no"
    elif cause == "always":
        mirror.target.sql(
            'CREATE TRIGGER t AFTER INSERT ON "Team" EXECUTE FUNCTION bump(); ALTER TABLE "Team" ENABLE ALWAYS TRIGGER t'
        )
    else:
        mirror.target.sql('CREATE TABLE notes (team int REFERENCES "Team"); ALTER TABLE notes OWNER TO postgres')
    before = mirror.target.sql(OBJECTS)
    assert "would act on the changes" in mirror.drain("--once", "--include=Team", status=1)
    assert mirror.target.sql(OBJECTS) == before


def test_the_stored_format_of_suspended_objects(mirror):
    prepare(mirror)
    mirror.target.sql("""ALTER TABLE people DROP CONSTRAINT "in team", DISABLE RULE counted;
        CREATE TABLE flexiconnect_suspended (relation regclass, kind text, name text, cause regclass, definition text,
          comment text, was_valid boolean, PRIMARY KEY (relation, kind, name));
        INSERT INTO flexiconnect_suspended VALUES ('people', 'RULE', 'counted', 'people', NULL, NULL, false),
          ('people', 'CONSTRAINT', 'in team', '"Team"',
           'FOREIGN KEY (team) REFERENCES public."Team"(id) ON UPDATE CASCADE ON DELETE CASCADE', 'it''s kept', true)""")
    mirror.target_url = mirror.target.url()
    sync(mirror, "--once")


@pytest.mark.parametrize("has_own_tables", [False, True])
@pytest.mark.parametrize(
    "migration",
    [
        "ALTER TABLE visits DETACH PARTITION other_visits",
        "DELETE FROM notes; ALTER TABLE visits DETACH PARTITION other_visits",
    ],
    ids=["referencing", "referenced"],
)
@pytest.mark.extended_unless(has_own_tables=[False])
def test_a_partition_with_its_parents_keys_is_detached(mirror, migration, has_own_tables):
    prepare(mirror, has_own_tables)
    if "notes" in migration:
        notes = "CREATE TABLE notes (id int PRIMARY KEY, visit int REFERENCES visits ON DELETE CASCADE)"
        mirror.source.sql(f"{notes}; INSERT INTO notes VALUES (1, 1)")
    sync(mirror)
    mirror.source.sql(f"{migration}; INSERT INTO other_visits VALUES (3, 1)")
    sync(mirror)
    assert mirror.target.sql("TABLE flexiconnect_suspended") == []
