# SPDX-License-Identifier: Apache-2.0
"""`apply=changes` on tables with triggers, rules, foreign keys, narrower types or no key."""

import json

import pytest
from change_support import logical_server, pair, remedy  # noqa: F401, I001  first: it extends the import path
from copying import run_copy

STOCK = """CREATE TABLE stock (id int PRIMARY KEY, n int);
CREATE TABLE t (id int PRIMARY KEY, n int) PARTITION BY RANGE (id); CREATE TABLE part PARTITION OF t DEFAULT;
CREATE FUNCTION take() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN UPDATE stock SET n = n - NEW.n; RETURN NEW; END $$"""
TRIGGER = "CREATE TRIGGER take AFTER INSERT ON part FOR EACH ROW EXECUTE FUNCTION take()"
RULE = "CREATE RULE take AS ON UPDATE TO t DO ALSO UPDATE stock SET n = stock.n - 1"
FAMILY = """CREATE TABLE a (id int PRIMARY KEY); CREATE TABLE b (id int PRIMARY KEY, a int REFERENCES a ON UPDATE CASCADE ON DELETE CASCADE);
CREATE TABLE c (id int PRIMARY KEY, b int REFERENCES b ON DELETE CASCADE)"""


def stock_of_seven(pair, definition):
    pair.tables = "stock,t"
    pair.both(f"{STOCK}; {definition}")
    pair.source.sql("INSERT INTO t VALUES (1, 3); INSERT INTO stock VALUES (1, 7)")


@pytest.mark.parametrize(
    "definition", [TRIGGER, RULE, RULE.replace("ON UPDATE", "ON INSERT"), RULE.replace("ON UPDATE", "ON DELETE")]
)
@pytest.mark.extended_unless(definition=[TRIGGER])
def test_triggers_and_rules_do_not_fire(pair, definition):
    stock_of_seven(pair, definition)
    pair.sync()
    pair.source.sql("INSERT INTO t VALUES (2, 1); UPDATE t SET n = 2; UPDATE t SET id = 5 WHERE id = 1")
    assert "warning" not in pair.sync()


def test_foreign_keys_neither_cascade_nor_refuse(pair):
    pair.tables = "c,b,a"
    pair.both(FAMILY)
    for change in (
        "INSERT INTO a VALUES (1); INSERT INTO b VALUES (1, 1); INSERT INTO c VALUES (1, 1)",
        "UPDATE a SET id = 2",
    ):
        pair.source.sql(change)
        pair.sync()
    pair.mirror.sql("INSERT INTO a SELECT generate_series(10, 50000)")  # more than one DELETE removes
    pair.source.sql("TRUNCATE a CASCADE; INSERT INTO a VALUES (3)")
    pair.sync()


@pytest.mark.parametrize("mode", ["ALWAYS", "REPLICA"])
@pytest.mark.parametrize(
    "definition",
    [
        TRIGGER + "; ALTER TABLE part ENABLE {} TRIGGER take",
        pytest.param(RULE + "; ALTER TABLE t ENABLE {} RULE take", marks=pytest.mark.extended),
    ],
    ids=["trigger", "rule"],
)
def test_what_is_enabled_for_replicas_makes_changes_wait(pair, definition, mode):
    stock_of_seven(pair, definition.format(mode))
    pair.mirror.sql(remedy(pair.waits("triggers=replica")))
    pair.sync()


@pytest.mark.parametrize("option, mode, stock", [("all", "", 4), ("replica", "REPLICA", 4), ("replica", "", 7)])
def test_an_option_keeps_triggers(pair, option, mode, stock):
    stock_of_seven(pair, f"{TRIGGER}; ALTER TABLE part ENABLE {mode} TRIGGER take")
    pair.to += f"&triggers={option}"
    assert "warning" not in pair.run("--drain")
    assert pair.mirror.sql("SELECT n FROM stock") == [(stock,)]


@pytest.mark.parametrize(
    "definition", ["", TRIGGER, RULE, "CREATE TABLE child (id int REFERENCES stock ON DELETE CASCADE)"]
)
@pytest.mark.extended_if(definition=[RULE])
def test_without_the_privilege_only_bare_tables_are_written(pair, definition):
    stock_of_seven(pair, definition)
    role = pair.mirror.name
    pair.mirror.sql(
        f"CREATE ROLE {role} LOGIN PASSWORD 'secret'; GRANT ALL ON stock, t TO {role}; GRANT CREATE ON SCHEMA public TO {role}"
    )
    pair.to = pair.mirror.url("?apply=changes", f"{role}:secret")
    if definition:
        pair.mirror.sql(remedy(pair.waits("session_replication_role")))
    pair.sync()


def test_a_view_that_depends_on_its_trigger_makes_changes_wait(pair):
    stock_of_seven(pair, "")
    pair.mirror.sql(
        "DROP TABLE t; CREATE VIEW t AS SELECT 1 id, 1 n; CREATE TRIGGER take INSTEAD OF INSERT ON t FOR EACH ROW EXECUTE FUNCTION take()"
    )
    pair.waits("To write through this view")


def test_a_mirror_of_the_previous_release_keeps_its_triggers_and_warns(pair):
    stock_of_seven(pair, "")
    pair.sync()
    # 0.2.0 wrote only the cursor row.
    pair.mirror.sql(f"{TRIGGER}; DELETE FROM flexiconnect_cursors WHERE writer LIKE 'triggers:%'")
    for key, option, stock in ((2, "", 6), (3, "", 5), (4, "&triggers=none", 5)):
        pair.source.sql(f"INSERT INTO t VALUES ({key}, 1)")
        pair.to += option
        assert ("the trigger take of part acts on the changes" in pair.run("--drain")) == (not option)
        assert pair.mirror.sql("SELECT n FROM stock") == [(stock,)]


def test_changes_of_a_parent_leave_its_children_alone(pair):
    pair.tables = "t,child"
    pair.both("CREATE TABLE t (id int PRIMARY KEY); CREATE TABLE child (PRIMARY KEY (id)) INHERITS (t)")
    for change in (
        "INSERT INTO t VALUES (1), (2); INSERT INTO child VALUES (1)",
        "DELETE FROM ONLY t WHERE id = 1",
        "TRUNCATE ONLY t",
    ):
        pair.source.sql(change)
        pair.sync()


@pytest.mark.parametrize(
    "narrow, wide, fitting, value",
    [
        ("numeric(6,2)", "numeric(10,4)", "1.2300", "1.2345"),
        ("numeric(6,-2)", "numeric", "1200", "1230"),
        ("numeric(6,2)", "float8", "NaN", "1e-7"),
        ("price[]", "numeric[]", "{1.23,NULL}", "{{1},{1.234}}"),
        ("numeric(6,2)[]", "numeric[]", "[0:0]={1.23}", "[0:0]={1.234}"),
        ("real", "float8", "0.5", "0.100000001"),
        ("float8", "numeric", "0.5", "9007199254740993"),
        ("timestamptz(1)", "timestamptz", "2026-04-03 10:00:00.5", "2026-04-03 10:00:00.55"),
        ("interval(0)", "interval", "1 s", "1.5 s"),
        ("date", "timestamp", "2026-04-03", "2026-04-03 00:00:01"),
    ],
)
@pytest.mark.extended_unless(narrow=["numeric(6,2)", "numeric(6,2)[]"])
def test_a_value_that_would_be_rounded_waits_for_a_wider_column(pair, narrow, wide, fitting, value):
    pair.both(f"CREATE DOMAIN price AS numeric(6,2); CREATE TABLE t (id int PRIMARY KEY, v {narrow})")
    pair.source.sql(f"ALTER TABLE t ALTER v TYPE {wide}; INSERT INTO t VALUES (1, %s), (2, %s)", fitting, value)
    said = pair.waits("would round")
    assert pair.mirror.sql("SELECT id FROM t") == [(1,)]
    pair.mirror.sql(remedy(said).replace("…", wide))
    pair.sync()


def test_no_float_waits_for_a_column_of_its_own_type(pair):
    pair.both("CREATE TABLE t (id serial PRIMARY KEY, a real, b float8)")
    pair.source.sql(
        "SELECT setseed(0); INSERT INTO t (a, b) SELECT random() * 10 ^ (n % 50 - 20), -random() * 10 ^ (n % 50 - 20) FROM generate_series(1, 20000) n"
    )
    pair.source.sql(
        "INSERT INTO t (a, b) SELECT 2 ^ (n % 127), 2 ^ n FROM generate_series(-1074, 1023) n UNION SELECT 10 ^ (n % 38), 10 ^ n FROM generate_series(-320, 308) n"
    )
    pair.sync()


def test_an_option_allows_rounding(pair):
    pair.source.sql("CREATE TABLE t (id int PRIMARY KEY, v numeric); INSERT INTO t VALUES (1, 1.2345)")
    pair.mirror.sql("CREATE TABLE t (id int PRIMARY KEY, v numeric(6,2))")
    pair.to += "&round=yes"
    pair.run("--drain")
    assert pair.mirror.sql("SELECT v::text FROM t") == [("1.23",)]
    assert "requires apply=changes" in run_copy(pair.folder, "-", pair.mirror.url("/t?triggers=all"), status=1).said


@pytest.mark.parametrize("kind, value", [("mood", "%s"), ("mood[]", "ARRAY['ok', NULL, %s]::mood[]")])
def test_a_new_enum_value_makes_changes_wait(pair, kind, value):
    label = 'it\'s "new", ü'
    pair.both(f"CREATE TYPE mood AS ENUM ('ok'); CREATE TABLE t (id int PRIMARY KEY, v {kind})")
    pair.sync()
    pair.source.sql("ALTER TYPE mood ADD VALUE %s", label)
    pair.source.sql(f"INSERT INTO t VALUES (1, {value}), (2, {value}); DELETE FROM t WHERE id = 1", label, label)
    pair.mirror.sql(remedy(pair.waits("ADD VALUE")))
    pair.sync("--retry-failed")


@pytest.mark.parametrize("column", ["id", "n"])
def test_the_advice_for_a_renamed_column_keeps_its_values(pair, column):
    pair.both("CREATE TABLE t (id int PRIMARY KEY, n int)")
    pair.source.sql("INSERT INTO t VALUES (1, 1)")
    pair.sync()
    pair.source.sql(f"ALTER TABLE t RENAME {column} TO renamed; INSERT INTO t VALUES (2, 2)")
    pair.mirror.sql(remedy(pair.waits("has no column")))
    pair.sync()


@pytest.mark.parametrize("more", ["", ", id int GENERATED ALWAYS AS IDENTITY", ", id serial PRIMARY KEY DEFERRABLE"])
@pytest.mark.extended_unless(more=[""])
def test_a_table_without_a_key_is_mirrored(pair, more):
    pair.both(
        f"CREATE TABLE t (n numeric, j json, p point, a int[], body text{more}); ALTER TABLE t REPLICA IDENTITY FULL"
    )
    insert = "INSERT INTO t VALUES (1.0, NULL, '(1,2)', '{1}'), (1.00, NULL, '(1,2)', '{1}'), (NULL, NULL, NULL, NULL), (NULL, 'null', NULL, NULL)"
    for change in (
        f"{insert}; {insert}",
        f"{insert}; DELETE FROM t WHERE ctid = '(0,1)'; DELETE FROM t WHERE n::text = '1.00' OR j IS NOT NULL",
        "UPDATE t SET j = '{\"a\":  1}', body = (SELECT string_agg(md5(i::text), '') FROM generate_series(1, 500) i); UPDATE t SET n = n + 1",
    ):
        pair.source.sql(change)
        pair.sync()
    pair.mirror.sql("TRUNCATE t")
    pair.source.sql("DELETE FROM t")
    assert "lacks the row" in pair.run("--drain", status=1)


@pytest.mark.extended
def test_a_repeated_snapshot_without_a_key_duplicates_nothing(pair):
    pair.both("CREATE TABLE t (n int); ALTER TABLE t REPLICA IDENTITY FULL")
    pair.source.sql("INSERT INTO t SELECT n / 2 FROM generate_series(1, 3000) n")
    pair.run("--limit", "100")
    pair.source.sql("INSERT INTO t VALUES (1); DELETE FROM t WHERE n = 2")
    pair.sync()
    pair.mirror.sql(remedy(pair.waits("would duplicate", "--restart")))
    pair.sync()


@pytest.mark.parametrize("option", ["", "&create=yes", "&triggers=all"])
def test_a_new_value_of_an_identity_column_is_mirrored(pair, option):
    pair.both("""CREATE TABLE t (id int PRIMARY KEY, n int GENERATED ALWAYS AS IDENTITY UNIQUE, twice int GENERATED ALWAYS AS (n * 2) STORED, v int, notes text);
        ALTER TABLE t ALTER notes SET STORAGE EXTERNAL""")
    pair.source.sql("INSERT INTO t (id, notes) VALUES (1, repeat('x', 9000)), (2, 'short'), (3, 'short')")
    pair.mirror.sql("ALTER TABLE t ADD own text")
    pair.to += option
    pair.run("--drain")
    pair.mirror.sql("UPDATE t SET own = 'kept'")
    pair.source.sql("UPDATE t SET n = DEFAULT, v = 1 WHERE id < 3; UPDATE t SET v = 2 WHERE id = 3")
    if "triggers" in option:
        pair.mirror.sql(remedy(pair.waits("SET GENERATED BY DEFAULT")))
    pair.run("--drain")
    assert pair.mirror.sql("TABLE t ORDER BY id") == pair.source.sql("SELECT *, 'kept' FROM t ORDER BY id")


@pytest.mark.parametrize(
    ("second", "warning"), [({"_id": 2, "v": 1.234}, "rounds some values"), ({"_id": "2"}, "ids of several types")]
)
def test_documents_that_a_table_cannot_hold_exactly_are_warned_of(pair, second, warning):
    pair.mirror.sql("CREATE TABLE t (id text PRIMARY KEY, v numeric(6,2))")
    source = {"connector": "mongodb", "db": "shop", "collection": "t"}
    events = [
        {"op": "c", "key": {"_id": each["_id"]}, "after": each, "source": source}
        for each in ({"_id": 1, "v": 1.5}, second, second)
    ]
    said = run_copy(
        pair.folder, "-", pair.to, stdin="".join(json.dumps(event) + "\n" for event in events).encode()
    ).said
    assert said.count("warning") == said.count(warning) == 1, said
