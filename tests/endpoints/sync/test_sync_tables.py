# SPDX-License-Identifier: Apache-2.0
"""What `sync` writes into a table, and what it refuses, in every database."""

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401

WITH_TRIGGERS = pytest.mark.parametrize("db", ["postgres", "mysql", "sqlite"], indirect=True)
IN_POSTGRES = pytest.mark.parametrize("db", ["postgres"], indirect=True)


def load(folder, db, lines, *flags, name="t.csv", command=sync):
    return command(folder, csv_file(folder, *lines.split("|"), name=name), db.address("t"), *flags)


def refuse(*arguments, **options):
    return load(*arguments, **options, command=refusal)


@WITH_TRIGGERS
def test_triggers_see_only_real_changes(db, tmp_path):
    load(tmp_path, db, "id,name|1,Ada|2,Alan|3,Grace", "--key=id")
    db.sql("CREATE TABLE seen (id integer, what varchar(9))")
    for what, row in (("INSERT", "NEW"), ("UPDATE", "NEW"), ("DELETE", "OLD")):
        body = f"BEGIN INSERT INTO seen VALUES ({row}.id, '{what}'); END"
        if db.engine == "postgres":
            db.sql(
                f"CREATE FUNCTION on_{what}() RETURNS trigger LANGUAGE plpgsql AS $$ {body[:-3]} RETURN NULL; END $$"
            )
            body = f"EXECUTE FUNCTION on_{what}()"
        db.sql(f"CREATE TRIGGER on_{what} AFTER {what} ON t FOR EACH ROW {body}")
    assert load(tmp_path, db, "name,id|Ada,1|alan,2|Edsger,4").counts == (1, 1, 1, 1)
    assert rows(db, table="seen") == [(2, "UPDATE"), (3, "DELETE"), (4, "INSERT")]


def test_a_table_of_the_users_own_keeps_its_columns_and_advances_its_ids(db, tmp_path):
    ids = {
        "postgres": "GENERATED ALWAYS AS IDENTITY PRIMARY KEY",
        "mysql": "AUTO_INCREMENT PRIMARY KEY",
        "sqlite": "PRIMARY KEY",
        "duckdb": "DEFAULT nextval('ids') PRIMARY KEY",
    }
    if db.engine == "duckdb":
        db.sql("CREATE SEQUENCE ids")
    db.sql(
        f"CREATE TABLE t (id integer {ids[db.engine]}, name varchar(9) UNIQUE, own varchar(9) NOT NULL DEFAULT 'new')"
    )
    load(tmp_path, db, 'id,name|1,Ada|2,|3,""|4,Alan')
    db.sql("UPDATE t SET own = 'mine'")
    assert load(tmp_path, db, 'id,name|1,Eve|2,|3,""|7,Alan').counts == (1, 1, 1, 2)
    assert rows(db) == [(1, "Eve", "mine"), (2, None, "mine"), (3, "", "mine"), (7, "Alan", "new")]
    db.sql("INSERT INTO t (name) VALUES ('next')")
    assert rows(db, "id, name")[-1][1] == "next"


def test_an_absent_field_gets_the_default_every_night(db, tmp_path):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, n integer NOT NULL DEFAULT 7)")
    load(tmp_path, db, '{"id":1,"n":1}|{"id":2}', name="t.jsonl")
    assert load(tmp_path, db, '{"id":1}|{"id":2}|{"id":3,"n":3}', name="t.jsonl").counts == (1, 1, 0, 1)
    assert rows(db) == [(1, 7), (2, 7), (3, 3)]


def test_rows_from_elsewhere_need_force(db, tmp_path):
    load(tmp_path, db, "id,n|1,1", "--key=id", name="jan.csv")
    assert "came from file:jan.csv" in refuse(tmp_path, db, "id,n,new|2,2,x", name="feb.csv")
    assert rows(db) == [(1, 1)]
    assert load(tmp_path, db, "id,n|2,2", "--keep", name="feb.csv").counts == (1, 0, 0, 0)
    assert "delete 1 row" in refuse(tmp_path, db, "id,n|2,2", name="feb.csv")
    assert load(tmp_path, db, "id,n|2,2", "--force", name="feb.csv").counts == (0, 0, 1, 1)
    db.sql("INSERT INTO t VALUES (9, 9)")
    assert "did not come from" in refuse(tmp_path, db, "id,n|2,2", name="feb.csv")


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_an_unrelated_source_overwrites_nothing(db, tmp_path):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, n integer)")
    db.sql("INSERT INTO t VALUES (1, 9)")
    assert load(tmp_path, db, "id,n|1,1|2,0", name="draft.csv").counts == (1, 1, 0, 0)
    assert "draft.csv, and this run would overwrite 1 row" in refuse(tmp_path, db, "id,n|1,1|2,1", name="jan.csv")
    assert load(tmp_path, db, "id,n|1,1|2,1", "--force", name="jan.csv").counts == (0, 1, 0, 1)
    assert "jan.csv, and this run would overwrite 2 rows" in refuse(tmp_path, db, "id,n|1,2|2,2|3,2", name="feb.csv")
    assert rows(db) == [(1, 1), (2, 1)]
    assert load(tmp_path, db, "id,n|1,2|2,2|3,2", "--force", name="feb.csv").counts == (1, 2, 0, 0)
    assert load(tmp_path, db, "id,n|3,3", "--keep", name="mar.csv").counts == (0, 1, 0, 0)


@pytest.mark.parametrize("db", ["postgres", pytest.param("mysql", marks=pytest.mark.extended)], indirect=True)
def test_a_trigger_may_not_change_the_key(db, tmp_path):
    db.sql("CREATE TABLE t (email varchar(9) PRIMARY KEY)")
    body = "SET NEW.email = trim('x' FROM NEW.email)"
    if db.engine == "postgres":
        db.sql(f"CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {body[4:]}; RETURN NEW; END $$")
        body = "EXECUTE FUNCTION f()"
    db.sql(f"CREATE TRIGGER f BEFORE INSERT ON t FOR EACH ROW {body}")
    assert "changes the key (email)" in refuse(tmp_path, db, "email|adax|bob")
    assert rows(db) == []
    load(tmp_path, db, "email|adax|bob", "--step=set $.email = trim($.email, 'x')")
    assert rows(db) == [("ada",), ("bob",)]


@pytest.mark.parametrize("db", ["sqlite"], indirect=True)
def test_a_repeated_primary_key_needs_another_table(db, tmp_path):
    assert "another --key" in refuse(tmp_path, db, "id,shop|1,1|1,2", "--key=id")
    load(tmp_path, db, "id,shop|1,1", "--key=id")
    assert "drop that table" in refuse(tmp_path, db, "id,shop|1,1|1,2")
    db.sql("DROP TABLE t")
    assert load(tmp_path, db, "id,shop|1,1|1,2", "--key=id,shop")["inserted"] == 2


def test_a_doubled_copy_is_repaired(db, tmp_path):
    db.sql("CREATE TABLE t (id integer, n integer)")
    db.sql("INSERT INTO t VALUES (1, 1), (1, 1), (NULL, 2)")
    assert "did not come from a sync" in refuse(tmp_path, db, "id,n|1,1|2,2")
    load(tmp_path, db, "id,n|1,1|2,2", "--key=id", "--force")
    assert load(tmp_path, db, "id,n|1,5|3,3", "--key=id").counts == (1, 1, 1, 0)
    assert rows(db) == [(1, 5), (3, 3)]


def test_a_wrong_key_leaves_nothing_behind(db, tmp_path):
    assert "repeats the key (shop) = (a)" in refuse(tmp_path, db, "shop,id|a,1|a,2", "--key=shop")
    assert 't.csv:3: the key "id" is empty' in refuse(tmp_path, db, "shop,id|a,1|a,", "--key=id")
    assert load(tmp_path, db, "shop,id|a,1|a,2|A,2", "--key=shop,id").table["created"]


def test_drift_is_named_and_strict_stops_before_it(db, tmp_path):
    load(tmp_path, db, "id,old,n|1,x,1", "--key=id")
    changed = "id,new,n|1,y,many"
    assert "added new; widened n" in refuse(tmp_path, db, changed, "--strict")
    assert "missing old" in refuse(tmp_path, db, "id,n|1,1", "--strict")
    for flags in (["--dry-run"], []):
        assert rows(db) == [(1, "x", 1)]
        table = load(tmp_path, db, changed, *flags).table
        assert (table["added"], table["widened"], table["missing"]) == (["new"], ["n"], ["old"])
    assert rows(db) == [(1, None, "many", "y")]
    assert load(tmp_path, db, changed, "--strict").counts == (0, 0, 0, 1)


def test_a_note_names_a_lost_column_once(db, tmp_path):
    load(tmp_path, db, "id,old|1,x", "--key=id")
    [note] = load(tmp_path, db, "id,n|1,1")["diagnostics"][-1:]
    assert note["code"] == "column-missing" and "old" in note["problem"]
    assert load(tmp_path, db, "id,n|1,2").codes == []


def test_a_late_value_decides_the_type(db, tmp_path):
    lines = "|".join(f"{n},1.5{'0' * (n % 2)}" for n in range(9_000))
    load(tmp_path, db, f"id,n|{lines}|9000,many", "--key=id")
    assert rows(db)[-3:] == [(8998, "1.5"), (8999, "1.50"), (9000, "many")]


def test_a_column_follows_the_sources_new_type(request, db, tmp_path):
    source = open_database(request, "postgres")
    source.sql("CREATE TABLE t (id int PRIMARY KEY, zip int, n numeric); INSERT INTO t VALUES (1, 2134, 1.5)")
    sync(tmp_path, source.address(), db.address())
    source.sql("ALTER TABLE t ALTER zip TYPE text; UPDATE t SET zip = '02134', n = 1234567890.0123456789012")
    assert "zip" in sync(tmp_path, source.address(), db.address()).table["widened"]
    assert [(code, str(n).rstrip("0")) for code, n in rows(db, "zip, n")] == [("02134", "1234567890.0123456789012")]


@WITH_TRIGGERS
def test_foreign_keys_hold_and_never_cascade(db, tmp_path):
    cascade = "REFERENCES t (id) ON DELETE CASCADE"
    db.sql(f"CREATE TABLE t (id integer PRIMARY KEY, boss integer, FOREIGN KEY (boss) {cascade})")
    db.sql(f"CREATE TABLE bills (id integer PRIMARY KEY, t integer, FOREIGN KEY (t) {cascade})")
    csv_file(tmp_path, "id,t", "1,1", "2,2", name="bills.csv")
    csv_file(tmp_path, "id,boss", "1,2", "2,3", "3,3")
    sync(tmp_path, "*.csv", db.address())
    assert "foreign key" in refuse(tmp_path, db, "id,boss|1,4|4,", "--force")
    assert rows(db, table="bills") == [(1, 1), (2, 2)]
    csv_file(tmp_path, "id,t", "2,4", name="bills.csv")
    sync(tmp_path, "*.csv", db.address())
    assert (rows(db), rows(db, table="bills")) == ([(1, 4), (4, None)], [(2, 4)])


@IN_POSTGRES
def test_an_update_never_cascades(db, tmp_path):
    db.sql("CREATE TABLE t (id int PRIMARY KEY, code text UNIQUE); INSERT INTO t VALUES (1, 'a')")
    db.sql("CREATE TABLE bills (code text REFERENCES t (code) ON UPDATE CASCADE); INSERT INTO bills VALUES ('a')")
    assert 'other values in "code"' in refuse(tmp_path, db, "id,code|1,b")


def test_a_value_that_the_table_would_change_fails_the_run(db, tmp_path):
    db.sql(f"CREATE TABLE t (id integer PRIMARY KEY, n {'real' if db.engine == 'sqlite' else 'decimal(5,1)'})")
    db.sql("INSERT INTO t VALUES (1, 1)")
    assert "1.2345678901234567890123" in refuse(tmp_path, db, "id,n|1,2|2,1.2345678901234567890123")
    assert rows(db) == [(1, 1)]


def test_it_writes_neither_its_source_nor_a_mirror(request, db, tmp_path):
    source = open_database(request, "sqlite", "source")
    source.sql("CREATE TABLE t (id integer PRIMARY KEY)")
    source.sql("INSERT INTO t VALUES (1)")
    run(tmp_path, "mirror", source.address(), db.address(), "--drain")
    assert "a mirror writes this table" in refuse(tmp_path, db, "id|2", "--force")
    alias = db.address().replace("127.0.0.1", "localhost")
    assert "its own source" in refusal(tmp_path, alias, db.address(), "--force")
    assert "its own source" in refusal(tmp_path, alias, db.address("t"), "--query=SELECT * FROM t", "--force")
    assert sync(tmp_path, alias, db.address("total"), "--query=SELECT count(*) AS total FROM t")["inserted"] == 1


@IN_POSTGRES
def test_all_types_compare_exactly_in_another_schema_of_the_source(db, tmp_path):
    db.sql(
        "CREATE TABLE t (id int PRIMARY KEY, payload json, p point, n numeric, i interval, a text[], message_id text)"
    )
    db.sql("INSERT INTO t SELECT n, '{\"a\":1}', '(1,2)', 1.0, '1 day', '{a}' FROM generate_series(1, 6) n")
    sync(tmp_path, db.address(), db.address(), "--schema=raw")
    for key, change in enumerate(["payload = 'null'", "p = NULL", "n = 1.00", "i = '24 hours'", "a = '{A}'"], 1):
        db.sql(f"UPDATE t SET {change} WHERE id = {key}")
    assert sync(tmp_path, db.address(), db.address(), "--schema=raw").counts == (0, 5, 0, 1)
    assert rows(db, "t::text", "raw.t") == rows(db, "t::text")


def test_replacing_rows_erases_no_column_of_the_users(db, tmp_path):
    db.sql("CREATE TABLE t (code varchar(9), note text)")
    load(tmp_path, db, "code|a")
    load(tmp_path, db, "code|b")
    db.sql("UPDATE t SET note = 'mine'")
    assert 'would erase the column "note"' in refuse(tmp_path, db, "code|c")
    assert load(tmp_path, db, "code|b").counts == (0, 0, 0, 1)
    load(tmp_path, db, "code|b", "--key=code")
    load(tmp_path, db, "code|b|c")
    assert rows(db) == [("b", "mine"), ("c", None)]


@pytest.mark.parametrize("key", ["id", "none"])
@pytest.mark.parametrize("db", ["postgres", "mysql", "duckdb"], indirect=True)
def test_a_row_that_the_server_refuses_is_named(db, tmp_path, key):
    db.sql("CREATE TABLE t (id integer, day date)")
    lines = "|".join(f"{n},2024-02-{30 if n == 77 else 10}" for n in range(2, 2500))
    error = refuse(tmp_path, db, f"id,day|{lines}", f"--key={key}")
    assert "t.csv:77: " in error and "day" in error and "staged" not in error
    assert rows(db) == []


@pytest.mark.parametrize(
    "lines", ["1,,1|2,b,2", "1,b,1|2,b,2", "1,a,-1|2,b,2", "1,a,1|2,b,2|3,,3", "1,a,1|2,b,2|3,a,3"]
)
@pytest.mark.extended_unless(lines=["1,,1|2,b,2"])
def test_a_violated_constraint_is_no_outage(db, tmp_path, lines):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY, code varchar(9) NOT NULL UNIQUE, n integer CHECK (n > 0))")
    load(tmp_path, db, "id,code,n|1,a,1|2,b,2")
    refuse(tmp_path, db, f"id,code,n|{lines}")
    assert rows(db) == [(1, "a", 1), (2, "b", 2)]


@pytest.mark.parametrize("db", ["postgres", "mysql", "duckdb"], indirect=True)
def test_a_refused_row_of_a_database_is_named_by_its_key(request, db, tmp_path):
    shop = open_database(request, "sqlite", "shop")
    shop.sql("CREATE TABLE t (region text, id integer, n text, PRIMARY KEY (region, id))")
    shop.sql("INSERT INTO t VALUES ('eu', 5, '2026-01-01'), ('eu', 7, 'soon')")
    db.sql("CREATE TABLE t (region varchar(9), id integer, n date)")
    assert 'row 2 (region = "eu", id = 7): ' in refusal(tmp_path, shop.address("t"), db.address("t"))


@WITH_TRIGGERS
def test_the_summary_says_that_tables_fail_together(db, tmp_path):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY)")
    db.sql("CREATE TABLE bills (id integer PRIMARY KEY, t integer, FOREIGN KEY (t) REFERENCES t (id))")
    csv_file(tmp_path, "id", "1")
    csv_file(tmp_path, "id,t", "1,2", name="bills.csv")
    summary = run(tmp_path, "sync", "*.csv", db.address(), status=1).stdout
    assert summary.count("failed; shares its transaction with another table") == 2
    assert rows(db) == []


@IN_POSTGRES
def test_a_policy_that_blocks_a_wider_column_is_no_outage(db, tmp_path):
    load(tmp_path, db, "n|1")
    db.sql("CREATE POLICY p ON t USING (n > 0)")
    assert "Drop the object" in refuse(tmp_path, db, "n|1.5")
