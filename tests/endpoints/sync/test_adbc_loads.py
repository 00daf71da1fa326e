# SPDX-License-Identifier: Apache-2.0
"""`sync` into a warehouse, through real ADBC drivers."""

import decimal
import json
import random
import signal

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from adbc_system import ADBC_ENDS
from sql_databases import open_database
from syncing import csv_file, refusal, rows, sync, syncing
from waiting import eventually

pytestmark = pytest.mark.extended_if(warehouse=["adbc_sqlite", "adbc_duckdb"])


@pytest.fixture(params=[*ADBC_ENDS, pytest.param("adbc_clickhouse", marks=pytest.mark.slow)])
def warehouse(request):
    return open_database(request, request.param)


@pytest.fixture
def postgres(request):
    return open_database(request, "adbc_postgres")


def tables_of(database):
    return {name for (name,) in database.sql("SELECT tablename FROM pg_tables WHERE schemaname = 'public'")}


def test_changes_are_counted_exactly(tmp_path, warehouse):
    command = ["t.csv", warehouse.address(), "--key=k,n"]
    csv_file(tmp_path, "k,n,v", "a,1,x", "A,1,x", "b,1,", "c,1,", "d,1,x")
    assert sync(tmp_path, *command, "--dry-run").counts == sync(tmp_path, *command).counts == (5, 0, 0, 0)
    csv_file(tmp_path, "k,n,v", "a,1,X", "A,1,x", 'b,1,""', "c,1,", "d,2,x")
    assert sync(tmp_path, *command, "--dry-run").counts == sync(tmp_path, *command).counts == (1, 2, 1, 2)
    assert sorted(rows(warehouse)) == [("A", 1, "x"), ("a", 1, "X"), ("b", 1, ""), ("c", 1, None), ("d", 2, "x")]


def test_a_cast_changes_a_column_of_text_whose_rows_stay(tmp_path, warehouse):
    command = ["t.csv", warehouse.address(), "--key=id"]
    csv_file(tmp_path, "id,n", "1,7")
    sync(tmp_path, *command, "--cast=n=text")
    csv_file(tmp_path, "id,n", "2,8")
    assert "would change from text to int32" in refusal(tmp_path, *command, "--keep", "--cast=n=int32")
    sync(tmp_path, *command, "--keep", "--cast=n=int32", "--force")
    assert rows(warehouse) == [(1, 7), (2, 8)]


def test_the_last_row_decides_types_too(tmp_path, warehouse):
    lines = [json.dumps({"id": n, "price": n, "late": None}) for n in range(10_000)]
    csv_file(tmp_path, *lines, '{"id":5000000000,"price":0.25,"late":7,"new":"x"}', name="t.jsonl")
    sync(tmp_path, "t.jsonl", warehouse.address())
    [sums] = warehouse.sql('SELECT count(*), max(id), sum(price), sum(late), count("new") FROM t')
    assert list(map(float, sums)) == [10_001, 5_000_000_000, sum(range(10_000)) + 0.25, 7, 1]


@pytest.mark.extended
def test_random_decimals_arrive_exactly(tmp_path, warehouse):
    dice, scales = random.Random(1), range(1, 10)

    def number(scale):
        digits = "".join(dice.choice("0000123456789") for _ in range(dice.randint(1, 15)))
        return decimal.Decimal(dice.choice([-1, 1]) * int(digits)).scaleb(-scale)

    wanted = [(decimal.Decimal(n), *map(number, scales)) for n in range(300)]
    header = ",".join(f"c{scale}" for scale in [0, *scales])
    sync(
        tmp_path, csv_file(tmp_path, header, *(",".join(f"{v:f}" for v in row) for row in wanted)), warehouse.address()
    )
    assert [tuple(decimal.Decimal(str(v)) for v in row) for row in rows(warehouse)] == wanted


@pytest.mark.extended
def test_edge_values_come_back(request, tmp_path, warehouse):
    source = open_database(request, "duckdb", "source")
    source.sql("""CREATE TABLE t AS SELECT DATE '0001-01-01' a, TIMESTAMPTZ '9999-12-31 23:59:59.999999Z' b,
        TIMESTAMPTZ '1000-01-01 00:00:00Z' c, TIME '23:59:59.5' d, uuid() e, 'inf'::double f, 0.1::float g, (-128)::tinyint h,
        4294967295::uinteger i, '' j, NULL::date k""")
    sync(tmp_path, source.address(), warehouse.address())
    sync(tmp_path, source.address("t"), "direct.jsonl")
    sync(tmp_path, warehouse.address("t"), "back.jsonl")
    assert (tmp_path / "back.jsonl").read_text() == (tmp_path / "direct.jsonl").read_text()


def test_kept_rows_survive_new_types(tmp_path, warehouse):
    command = ["t.csv", warehouse.address(), "--key=id", "--keep"]
    csv_file(tmp_path, "id,price,later,code", "7,300,,x")
    sync(tmp_path, *command)
    csv_file(tmp_path, "id,price,later,code,extra", "007,1.239,5,12,y")
    assert "--strict" in refusal(tmp_path, *command, "--strict")
    assert sync(tmp_path, *command).counts == (1, 0, 0, 0)
    stored = [(key, float(price), *rest) for key, price, *rest in rows(warehouse)]
    assert stored == [("007", 1.239, 5, "12", "y"), ("7", 300, None, "x", None)]
    csv_file(tmp_path, "id,price,later,code,extra", "8,n/a,5,12,y")
    assert '"price" would change' in refusal(tmp_path, *command)


def test_kept_values_do_not_take_the_type_of_unlike_ones(tmp_path, warehouse):
    command = ["t.csv", warehouse.address(), "--key=id", "--keep"]
    csv_file(tmp_path, "id,count,day,price,cost", "1,250,2026-01-01,1.5,2.5")
    sync(tmp_path, *command)
    csv_file(tmp_path, "id,count,day,price,cost", "2,true,0,true,x")
    said = refusal(tmp_path, *command)
    assert '"price" would change' in said
    assert '"cost" would change' in said
    sync(tmp_path, *command, "--force")
    assert rows(warehouse) == [(1, "250", "2026-01-01", "1.5", "2.5"), (2, "true", "0", "true", "x")]


def test_the_widest_decimal_gains_a_digit(tmp_path, warehouse):
    command = ["t.csv", warehouse.address(), "--key=id", "--keep"]
    csv_file(tmp_path, "id,price", "1,1.5", "2,2.5")
    sync(tmp_path, *command, "--cast=price=decimal(38,1)")
    csv_file(tmp_path, "id,price", "2,2.5", "3,3.25")
    assert sync(tmp_path, *command, "--cast=price=decimal(38,2)").counts == (1, 0, 0, 1)
    assert [float(price) for _, price in rows(warehouse)] == [1.5, 2.5, 3.25]


@pytest.mark.extended
def test_names_stay_names(request, tmp_path, warehouse):
    name = "a\"b`c'd\\e; {stage}? é"
    # chDB takes a table's name with these characters for a pattern of files.
    table = name.replace("{stage}?", "") if "clickhouse" in request.node.name else name
    row = {name: 1, "order": "'; DROP TABLE t; --", "t": 1, "s": 2, "n": 3, "q": 4}
    for count in (1, 2):
        wanted = [row | {name: n, "s": count} for n in range(count)]
        csv_file(tmp_path, *map(json.dumps, wanted), name="t.jsonl")
        sync(tmp_path, "t.jsonl", warehouse.address(), "--table", table, "--key", name)
    sync(tmp_path, warehouse.address(), "back.jsonl", "--table", table)
    assert sorted(map(json.loads, (tmp_path / "back.jsonl").read_text().splitlines()), key=str) == wanted


@pytest.mark.slow
def test_a_query_that_chdb_cannot_stream_is_not_retried(request, tmp_path, monkeypatch):
    monkeypatch.setattr("adbc_system.Clickhouse.release", "chdb-core==26.11.1")  # later ones stream this query
    address = open_database(request, "adbc_clickhouse").address()
    said = refusal(tmp_path, address, "t.csv", "--query=SELECT 1 AS x, count() AS n GROUP BY x WITH TOTALS")
    assert "chdb_" in said
    assert "trying again" not in said


def test_only_its_own_tables_are_written(tmp_path, warehouse):
    warehouse.sql("CREATE TABLE mine (id integer, PRIMARY KEY (id))")
    assert "has not created" in refusal(tmp_path, csv_file(tmp_path, "id", 1), warehouse.address("mine"), "--force")
    sync(tmp_path, "t.csv", warehouse.address())
    warehouse.sql("ALTER TABLE t ADD COLUMN note text")
    assert "changed its columns" in refusal(tmp_path, csv_file(tmp_path, "id", 2), warehouse.address())
    sync(tmp_path, "t.csv", warehouse.address(), "--force")
    sync(tmp_path, "t.csv", warehouse.address())
    assert (rows(warehouse), rows(warehouse, table="mine")) == ([(2, None)], [])


@pytest.mark.extended
def test_a_query_fills_a_table_beside_its_source(tmp_path, warehouse):
    sync(tmp_path, csv_file(tmp_path, "id", *range(10_000)), warehouse.address())
    sync(tmp_path, warehouse.address(), warehouse.address("u"), "--query=SELECT id + 1 AS m FROM t;")
    assert rows(warehouse, "count(*), max(m)", "u") == [(10_000, 10_000)]
    assert "own source" in refusal(tmp_path, warehouse.address("t"), warehouse.address("t"))


@pytest.mark.extended
def test_a_schema_is_created(request, tmp_path, warehouse):
    command = [csv_file(tmp_path, "id", 1), warehouse.address(), "--schema=raw"]
    if "sqlite" in request.node.name:
        assert "no schemas" in refusal(tmp_path, *command)
        return
    sync(tmp_path, *command)
    csv_file(tmp_path, "id", "x")
    sync(tmp_path, *command)
    sync(tmp_path, warehouse.address("raw.t"), "back.csv")
    assert rows(warehouse, table="raw.t") == [("x",)] and (tmp_path / "back.csv").read_text() == "id\nx\n"


@pytest.mark.parametrize(
    ("name", "lines", "said"),
    [
        ("feb.csv", ["id,v", "2,b"], "would delete 1 row"),
        ("feb.csv", ["id", "1"], "would overwrite 1 row"),
        ("t.csv", ["id,v"], "would empty"),
        ("t.csv", ["id,v", "1,b", "1,c"], "repeats the key (id) = (1)"),
        ("t.csv", ["id,v", "1,b", ",c"], 't.csv:3: the key "id" is empty'),
        ("t.csv", ["id,v,at", "1,b,2026-01-01T00:00:00.123456789"], 't.csv:2: column "at"'),
        ("t.csv", ["id,v", "1,a\0b"], "0x00"),
        ("t.csv", ["id,v," + "w" * 64, "1,b,c"], "63 bytes"),
    ],
)
def test_a_refusal_changes_and_leaves_nothing(tmp_path, postgres, name, lines, said):
    sync(tmp_path, csv_file(tmp_path, "id,v", "1,a"), postgres.address(), "--key=id")
    assert said in refusal(tmp_path, csv_file(tmp_path, *lines, name=name), postgres.address("t"))
    assert (rows(postgres), tables_of(postgres)) == ([(1, "a")], {"t", "flexiconnect_loads"})


def test_keep_erases_no_values_of_another_source(tmp_path, postgres):
    sync(tmp_path, csv_file(tmp_path, "id,v", "1,a"), postgres.address(), "--key=id")
    other = csv_file(tmp_path, "id", "1", name="feb.csv")
    assert "erase values of v" in refusal(tmp_path, other, postgres.address("t"), "--keep")
    assert rows(postgres) == [(1, "a")]


def test_views_stay_and_deletes_never_cascade(tmp_path, postgres):
    sync(tmp_path, csv_file(tmp_path, "id", 1), postgres.address(), "--key=id")
    postgres.sql("ALTER TABLE t ADD PRIMARY KEY (id); CREATE VIEW v AS TABLE t")
    postgres.sql("CREATE TABLE child (id bigint REFERENCES t ON DELETE CASCADE); INSERT INTO child VALUES (1)")
    sync(tmp_path, csv_file(tmp_path, "id,more", "1,a", "2,b"), postgres.address())
    assert "foreign key" in refusal(tmp_path, csv_file(tmp_path, "id,more", "2,b"), postgres.address())
    assert (rows(postgres, table="v"), rows(postgres, table="child")) == ([(1,), (2,)], [(1,)])


def test_rows_that_the_database_loses_are_noticed(tmp_path, postgres):
    postgres.sql("""
        CREATE FUNCTION skip() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RETURN NULL; END';
        CREATE FUNCTION spoil() RETURNS event_trigger LANGUAGE plpgsql AS $$ DECLARE name text; BEGIN
          FOR name IN SELECT tablename FROM pg_tables WHERE tablename ~ '_stage_' LOOP
            EXECUTE 'CREATE TRIGGER s BEFORE INSERT ON ' || name || ' FOR EACH ROW WHEN (new.id = 2) EXECUTE FUNCTION skip()';
          END LOOP; END $$;
        CREATE EVENT TRIGGER spoil ON ddl_command_end WHEN tag IN ('CREATE TABLE') EXECUTE FUNCTION spoil()""")
    assert "stored 1 of 2 rows" in refusal(tmp_path, csv_file(tmp_path, "id", 1, 2), postgres.address())
    assert "t" not in tables_of(postgres)


@pytest.mark.parametrize(
    ("table", "condition"), [("flexiconnect_loads", "run <> 3"), ("t", "id = 1"), ("flexiconnect_loads", "run <> 4")]
)
def test_a_run_that_ends_at_any_step_can_be_repeated(tmp_path, postgres, table, condition):
    sync(tmp_path, csv_file(tmp_path, "id", 1), postgres.address(), "--key=id")
    postgres.sql(f"ALTER TABLE {table} ADD CONSTRAINT obstacle CHECK ({condition})")
    assert "obstacle" in refusal(tmp_path, csv_file(tmp_path, "id,v", "2,a", "3,b"), postgres.address())
    assert rows(postgres) == ([(2, "a"), (3, "b")] if condition == "run <> 4" else [(1,)])
    postgres.sql(f"ALTER TABLE {table} DROP CONSTRAINT obstacle")
    sync(tmp_path, csv_file(tmp_path, "id,v", "4,c"), postgres.address())
    assert (rows(postgres), rows(postgres, "count(*)", "flexiconnect_loads")) == ([(4, "c")], [(1,)])


@pytest.mark.extended
def test_a_frozen_run_cannot_publish_older_rows(tmp_path, postgres):
    sync(tmp_path, csv_file(tmp_path, "v"), postgres.address())
    csv_file(tmp_path, "v", "older")
    with postgres.connect() as blocker:
        blocker.cursor().execute("LOCK flexiconnect_loads IN SHARE MODE")
        with syncing(tmp_path, "t.csv", postgres.address()) as frozen:
            eventually(lambda: postgres.sql("SELECT 1 FROM pg_locks WHERE NOT granted"), "it makes its claim")
            frozen.send_signal(signal.SIGSTOP)
            blocker.rollback()
            sync(tmp_path, csv_file(tmp_path, "v", "newer"), postgres.address())
            assert tables_of(postgres) == {"t", "flexiconnect_loads"}
            frozen.send_signal(signal.SIGCONT)
            assert "another sync" in frozen.communicate(timeout=60)[1] and frozen.returncode == 0
    assert rows(postgres) == [("newer",)]


def test_a_run_whose_staging_table_disappears_before_its_load_tries_again(tmp_path, postgres):
    """The trigger stands for another run, which has met an open claim."""
    sync(tmp_path, csv_file(tmp_path, "v", "older"), postgres.address())
    postgres.sql("""
        CREATE SEQUENCE stages;
        CREATE FUNCTION take_stage() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
          IF nextval('public.stages') = 1 THEN
            EXECUTE 'ALTER TABLE ' || (SELECT min(object_identity) FROM pg_event_trigger_ddl_commands())
                    || ' RENAME TO taken';
          END IF;
        END $$;
        CREATE EVENT TRIGGER take_stage ON ddl_command_end WHEN TAG IN ('CREATE TABLE') EXECUTE FUNCTION take_stage()
    """)
    sync(tmp_path, csv_file(tmp_path, "v", "newer"), postgres.address())
    assert "taken" in tables_of(postgres)
    assert rows(postgres) == [("newer",)]


def test_two_runs_that_are_about_to_publish_do_not_mix(tmp_path, postgres):
    def waiting(count):
        eventually(lambda: len(postgres.sql("SELECT 1 FROM pg_locks WHERE NOT granted")) == count, "it publishes")

    sync(tmp_path, csv_file(tmp_path, "v"), postgres.address())
    with postgres.connect() as blocker:
        blocker.cursor().execute("LOCK t IN SHARE MODE")
        with syncing(tmp_path, csv_file(tmp_path, "v", "older"), postgres.address()) as first:
            waiting(1)
            with syncing(tmp_path, csv_file(tmp_path, "v", "newer"), postgres.address()) as second:
                waiting(2)
                blocker.rollback()
                assert (first.wait(60), second.wait(60)) == (0, 0)
    assert rows(postgres) == [("newer",)]


def test_the_first_format_of_the_load_log_is_read(tmp_path, postgres):
    state = {"version": 1, "run": 2, "rows": 1, "source": "it%27s.csv", "key": ["id"], "columns": ["id", "v"]}
    postgres.sql("""CREATE TABLE t AS SELECT 1::bigint AS id, NULL::text AS v; CREATE TABLE flexiconnect_loads
        (run bigint, table_name text, stage_name text, sync_state text, column_types text, signature text)""")
    values = json.dumps(state), '"id":int64', "5601226963347721091"
    postgres.sql("INSERT INTO flexiconnect_loads VALUES (2, 't', 'gone', %s, %s, %s)", *values)
    assert "came from it's.csv" in refusal(tmp_path, csv_file(tmp_path, "id,v", "2,5"), postgres.address())
    sync(tmp_path, "t.csv", postgres.address(), "--keep")
    assert rows(postgres) == [(1, None), (2, 5)]
