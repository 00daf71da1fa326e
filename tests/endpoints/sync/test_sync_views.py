# SPDX-License-Identifier: Apache-2.0
"""A view on a PostgreSQL table does not stop its load, and loses nothing when a column needs another type."""

import pytest
from change_support import Database, logical_server  # noqa: F401, I001  first: it extends the import path
from created_types import column_types
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, refusal, rows, sync, syncing

DESCRIBE_VIEWS = """
SELECT oid::regclass::text, relowner::regrole::text, reloptions, obj_description(oid, 'pg_class'),
  (SELECT array_agg(item::text ORDER BY item::text) FROM unnest(coalesce(relacl, acldefault('r', relowner))) item),
  (SELECT array_agg(concat_ws('|', attname, attacl, col_description(attrelid, attnum), atthasdef) ORDER BY attnum)
   FROM pg_attribute WHERE attrelid = c.oid)
FROM pg_class c WHERE relkind IN ('v', 'm') AND oid >= 16384 ORDER BY 1"""
ACCEPT = "--silence=view-may-change"
VIEW_IDS = "SELECT oid FROM pg_class WHERE relkind IN ('v', 'm') AND oid >= 16384 ORDER BY 1"


@pytest.fixture
def warehouse(logical_server):
    return Database(logical_server)


def roles(warehouse, *names):
    own = [f"{name}_{warehouse.name}" for name in names]
    for name in own:
        warehouse.sql(f"CREATE ROLE {name} LOGIN PASSWORD 'x'; GRANT ALL ON SCHEMA public TO {name}")
    return own


def notes(result, code):
    return " ".join(str(each) for each in result["diagnostics"] if each["code"] == code)


def types(warehouse, relation="t"):
    return column_types(warehouse, "postgres", relation)


def night(folder, url, *values):
    return folder, csv_file(folder, "id,n", *(f"{key},{value}" for key, value in enumerate(values))), url, "--key=id"


@pytest.mark.parametrize("origin", ["postgres", "mysql"])
def test_a_longer_varchar_changes_nothing(request, tmp_path, warehouse, origin):
    source = open_database(request, origin, "in")
    source.sql(
        "CREATE TABLE t (id int PRIMARY KEY, name varchar(3), fixed varchar(3)); INSERT INTO t VALUES (1, 'Ada', 'a')"
    )
    command = (tmp_path, source.address("t"), warehouse.url("/t"), "--cast=fixed=text(3)")
    sync(*command)
    assert types(warehouse) == {"id": "integer", "name": "text", "fixed": "character varying(3)"}
    warehouse.sql("CREATE MATERIALIZED VIEW m AS TABLE t")
    source.sql("ALTER TABLE t " + ("ALTER name TYPE" if origin == "postgres" else "MODIFY name") + " varchar(9)")
    source.sql("UPDATE t SET name = 'Grace'")
    assert sync(*command, "--strict")["diagnostics"] == []
    assert rows(warehouse, "name") == [("Grace",)]


@pytest.mark.parametrize("origin", ["postgres", "mysql"])
@pytest.mark.extended_unless(origin=["postgres"])
def test_a_wider_type_waits_for_a_value_that_needs_it(request, tmp_path, warehouse, origin):
    source = open_database(request, origin, "in")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, n int, total decimal(5,2), name varchar(3), free int)")
    source.sql("INSERT INTO t VALUES (1, 1, 1.5, 'Ada', 1)")
    run(tmp_path, "copy", source.address("t"), warehouse.url("/t"), "--create", "--replace")
    command = (tmp_path, source.address("t"), warehouse.url("/t"), "--key=id")
    warehouse.sql("CREATE VIEW v AS SELECT n, total, name FROM t")
    before, ids = types(warehouse), warehouse.sql(VIEW_IDS)
    assert sync(*command, "--strict", "--force")["diagnostics"] == []
    wider = {"n": "bigint", "total": "decimal(9,4)", "name": "varchar(9)", "free": "bigint"}
    clause = "ALTER {} TYPE {}" if origin == "postgres" else "MODIFY {} {}"
    source.sql("ALTER TABLE t " + ", ".join(clause.format(*each) for each in wider.items()))
    source.sql("INSERT INTO t VALUES (2, 2147483647, 2.25, 'Bob', 2)")
    waiting = notes(sync(*command), "column-change-waits")
    assert [name for name in wider if f'"{name}"' in waiting] == ["n", "total", "name"] and "public.v" in waiting
    assert (types(warehouse), warehouse.sql(VIEW_IDS)) == (before | {"free": "bigint"}, ids)
    assert sync(*command, "--strict").counts == (0, 0, 0, 2)

    source.sql("INSERT INTO t VALUES (3, 3, 0.125, 'Grace', 3)")
    assert "public.v" in notes(sync(*command), "views-recreated")
    total, name = ("numeric", "character varying") if origin == "postgres" else ("numeric(9,4)", "text")
    assert types(warehouse, "v") == {"n": "integer", "total": total, "name": name}
    assert rows(warehouse, "n, total, name", "v") == rows(source, "n, total, name")
    warehouse.sql("DROP VIEW v")
    assert sync(*command).table["widened"] == ["n"]


@pytest.mark.parametrize("is_superuser", [True, False])
def test_views_return_with_their_owners_options_rights_and_comments(tmp_path, warehouse, is_superuser):
    loader, dbt, lead, analyst, stranger = roles(warehouse, "loader", "dbt", "lead", "analyst", "stranger")
    warehouse.sql(f"GRANT {dbt}, {lead} TO {loader}; ALTER ROLE {loader} {'' if is_superuser else 'NO'}SUPERUSER")
    url = warehouse.url("/t", login=f"{loader}:x")
    sync(*night(tmp_path, url, "", ""))
    warehouse.sql(f"""CREATE SCHEMA "My Marts" AUTHORIZATION {dbt}; GRANT ALL ON t TO {dbt}; SET LOCAL ROLE {dbt};
        CREATE VIEW z WITH (security_barrier) AS SELECT * FROM t WHERE id >= 0 WITH LOCAL CHECK OPTION;
        CREATE VIEW "My Marts"."it's" AS SELECT n, n AS twice FROM z; ALTER VIEW "My Marts"."it's" RENAME twice TO "N 2";
        CREATE VIEW a AS SELECT max(z.n) FROM z, "My Marts"."it's" b; CREATE VIEW untouched AS SELECT id FROM t;
        COMMENT ON VIEW z IS 'it''s; staged'; COMMENT ON COLUMN z.n IS 'a number'; ALTER VIEW z ALTER id SET DEFAULT 7;
        GRANT SELECT ON z TO {lead} WITH GRANT OPTION; GRANT UPDATE (n) ON z TO {analyst}; GRANT SELECT ON a TO PUBLIC;
        REVOKE DELETE ON a FROM {dbt}; SET LOCAL ROLE {lead}; GRANT SELECT ON z TO {analyst}; RESET ROLE;
        ALTER DEFAULT PRIVILEGES FOR ROLE {loader} GRANT SELECT ON TABLES TO {stranger}""")
    before, untouched = warehouse.sql(DESCRIBE_VIEWS), warehouse.sql("SELECT 'untouched'::regclass::oid")
    assert "from text to bigint" in refusal(*night(tmp_path, url, 9, 100))
    assert "public.a" in notes(sync(*night(tmp_path, url, 9, 100), ACCEPT), "views-recreated")
    assert warehouse.sql("TABLE a") == [(100,)]
    assert warehouse.sql(DESCRIBE_VIEWS) == before
    assert warehouse.sql("SELECT 'untouched'::regclass::oid") == untouched


OBSTACLES = {
    "materialized": ("CREATE MATERIALIZED VIEW m AS TABLE v", "public.m is materialized"),
    "function": ("CREATE FUNCTION f() RETURNS SETOF v LANGUAGE sql AS 'TABLE v'", "function public.f()"),
    "rule": ("CREATE RULE r AS ON DELETE TO v DO INSTEAD NOTHING", "rule r on public.v"),
    "trigger": (
        """CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NEW; END';
        CREATE TRIGGER g INSTEAD OF INSERT ON v FOR EACH ROW EXECUTE FUNCTION f()""",
        "trigger g on public.v",
    ),
    "definition": ("CREATE VIEW total AS SELECT sum(n) FROM v", "function sum(text) does not exist"),
    "owner": ("ALTER VIEW v OWNER TO postgres", "public.v belongs to postgres"),
}


@pytest.mark.parametrize("obstacle", OBSTACLES)
def test_an_error_names_what_is_in_the_way_and_what_to_run(tmp_path, warehouse, obstacle):
    statement, reason = OBSTACLES[obstacle]
    [loader] = roles(warehouse, "loader")
    url = warehouse.url("/t", login=f"{loader}:x")
    sync(*night(tmp_path, url, 1))
    warehouse.sql(
        f"SET LOCAL ROLE {loader}; CREATE VIEW v AS TABLE t; {'RESET ROLE;' * (obstacle == 'owner')} {statement}"
    )
    ids = warehouse.sql(VIEW_IDS)
    error = refusal(*night(tmp_path, url, "tbc"))
    assert reason in error and "CASCADE" not in error
    assert (warehouse.sql(VIEW_IDS), rows(warehouse, "n", "v")) == (ids, [(1,)])
    warehouse.sql(error[error.index("DROP ") :])
    sync(*night(tmp_path, url, "tbc"))
    assert rows(warehouse, "n") == [("tbc",)]


def test_first_values_stay_text_under_a_view_that_needs_text(tmp_path, warehouse):
    url = warehouse.url("/t")
    sync(*night(tmp_path, url, ""))
    warehouse.sql("CREATE VIEW v AS SELECT nullif(trim(n), '')::int AS n FROM t")
    for _ in range(2):
        assert "public.v" in notes(sync(*night(tmp_path, url, 9, 100)), "column-change-waits")
        assert rows(warehouse, "n", "v") == [(9,), (100,)]
    warehouse.sql("DROP VIEW v")
    sync(*night(tmp_path, url, 9, 100))
    assert rows(warehouse, "max(n)") == [(100,)]


def test_a_run_waits_for_a_reader_of_a_view(tmp_path, warehouse):
    sync(*night(tmp_path, warehouse.url("/t"), 1))
    warehouse.sql("CREATE VIEW v AS TABLE t")
    with warehouse.connect() as reader:
        reader.cursor().execute("TABLE v")
        with syncing(*night(tmp_path, warehouse.url("/t"), 1.5)) as process:
            assert any("trying again" in line for line in process.stderr)
            reader.commit()
            assert process.wait(60) == 0
    assert rows(warehouse, "n", "v") == [(1.5,)]


def test_a_failed_run_leaves_the_views_as_they_were(tmp_path, warehouse):
    sync(*night(tmp_path, warehouse.url("/t"), 1))
    warehouse.sql("CREATE VIEW v AS TABLE t")
    ids = warehouse.sql(VIEW_IDS)
    assert "key" in refusal(tmp_path, csv_file(tmp_path, "id,n", "1,1.5", "1,2.5"), warehouse.url("/t"), "--key=id")
    assert (warehouse.sql(VIEW_IDS), types(warehouse, "v")["n"]) == (ids, "bigint")


@pytest.mark.parametrize(
    ("origin", "command"),
    [
        ("postgres", ["mirror", "--drain"]),
        ("mysql", ["mirror", "--drain"]),
        ("postgres", ["copy", "--create", "--drain", "--upsert=id", "--restart"]),
    ],
    ids=["mirror", "mirror_of_mysql", "copy"],
)
def test_other_commands_recreate_views_too(request, tmp_path, warehouse, origin, command):
    source, table = open_database(request, origin, "in"), "t" if command[0] == "copy" else ""
    source.sql("CREATE TABLE t (id int PRIMARY KEY, name varchar(3)); INSERT INTO t VALUES (1, 'Ada')")
    arguments = (*command, "--no-wait", source.address(table), warehouse.url(table and "/t"))
    run(tmp_path, *arguments)
    warehouse.sql("CREATE VIEW v AS SELECT name FROM t; GRANT SELECT ON v TO PUBLIC; COMMENT ON VIEW v IS 'mine'")
    before = warehouse.sql(DESCRIBE_VIEWS)
    source.sql("ALTER TABLE t " + ("ALTER name TYPE" if origin == "postgres" else "MODIFY name") + " varchar(9)")
    source.sql("INSERT INTO t VALUES (2, 'Grace')")
    assert "[views-recreated]" in run(tmp_path, *arguments).stderr
    assert (rows(warehouse, "name", "v"), warehouse.sql(DESCRIBE_VIEWS)) == ([("Ada",), ("Grace",)], before)


@pytest.mark.parametrize(
    ("origin", "command"),
    [
        ("postgres", ["sync"]),
        ("postgres", ["mirror", "--drain", "--no-wait"]),
        ("mysql", ["mirror", "--drain", "--no-wait"]),
        ("postgres", ["copy", "--create", "--drain", "--upsert=id", "--restart", "--no-wait"]),
        ("postgres", ["copy", "--create", "--replace", "--no-wait"]),
    ],
    ids=["sync", "mirror", "mirror_of_mysql", "copy", "replace"],
)
@pytest.mark.extended_unless(command=[["sync"]])
def test_another_kind_of_type_needs_consent(request, tmp_path, warehouse, origin, command):
    source, table = open_database(request, origin, "in"), "" if command[0] == "mirror" else "t"
    source.sql("CREATE TABLE t (id int PRIMARY KEY, day date); INSERT INTO t VALUES (1, '2024-03-01')")
    arguments = (*command, source.address(table), warehouse.url(table and "/t"))
    run(tmp_path, *arguments)
    warehouse.sql("CREATE VIEW v AS SELECT day::date, count(*) FROM t GROUP BY day::date")
    before = warehouse.sql(VIEW_IDS), types(warehouse), rows(warehouse, table="v")
    source.sql("ALTER TABLE t " + ("ALTER day TYPE timestamp" if origin == "postgres" else "MODIFY day datetime"))
    source.sql("INSERT INTO t VALUES (2, '2024-03-01 12:00')")
    said = run(tmp_path, *arguments, status=1).stderr
    assert (
        '"day" from date to timestamp' in said and "--silence view-may-change" in said and "DROP VIEW public.v" in said
    )
    assert (warehouse.sql(VIEW_IDS), types(warehouse), rows(warehouse, table="v")) == before
    assert "[views-recreated]" in run(tmp_path, *arguments, ACCEPT).stderr
    assert rows(warehouse, "id") == [(1,), (2,)]


def test_only_a_column_that_a_view_reads_needs_consent(tmp_path, warehouse):
    url = warehouse.url("/t")
    sync(tmp_path, csv_file(tmp_path, "id,n,free", "1,1,1"), url, "--key=id")
    warehouse.sql("CREATE VIEW v AS SELECT n FROM t")
    sync(tmp_path, csv_file(tmp_path, "id,n,free", "1,1.5,tbc"), url, "--key=id")
    assert rows(warehouse, "n", "v") == [(1.5,)]
