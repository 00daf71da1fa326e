# SPDX-License-Identifier: Apache-2.0
"""Between PostgreSQL databases, a snapshot's rows stay cells. Nothing but the speed may show that."""

import json

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from flow_support import action, lines, serve  # noqa: F401
from mirror_support import mirror  # noqa: F401
from mirroring import run
from waiting import eventually

ROWS = 400
DAYS = ["infinity", "-infinity", "4713-01-01 BC", "0001-12-31 BC", "0001-01-01", "1600-02-29", "2000-01-01"]
TIMES = [*DAYS, "1999-12-31 23:59:59.999999", "2026-04-03 17:30:10.5", "294276-12-31 23:59:59.999999"]
TEXTS = ["", " ", "\\N", "\\.", 'a\t"b"\r\n\\', "é😀", "PGCOPY\n"]
# By type, an expression for random values, and edge cases.
BINARY = {
    "bool": ("random() < 0.5", []),
    "int2": ("(random() - 0.5) * 6e4", ["-32768", "32767", "-1"]),
    "int4": ("(random() - 0.5) * 4e9", ["-2147483648", "2147483647"]),
    "int8": ("(random() - 0.5) * 1e19", ["-9223372036854775808", "9223372036854775807"]),
    "numeric": (
        "round(((random() - 0.5) * 10 ^ (random() * 40 - 20))::numeric, (random() * 30 - 5)::int)",
        ["NaN", "Infinity", "-Infinity", "0", "0.00000", "10000", "1e40", "1e-40", "-0.0001", "100000001.00010"],
    ),
    "numeric(9,2)": ("random() * 1000", ["19.90"]),
    "text": ("md5(random()::text)", TEXTS),
    "varchar(9)": ("n", TEXTS),
    "char(9)": ("n", TEXTS),
    "char(40)": ("repeat(' x', mod(n, 21))", [*TEXTS, "é" * 20, "é" * 40, "x" * 40]),
    "char(250)": ("n", TEXTS),
    "bpchar": ("n || '        '", TEXTS),
    "bytea": ("decode(md5(random()::text), 'hex')", ["", "\\x00ffff"]),
    "uuid": ("md5(random()::text)", []),
    "jsonb": ("jsonb_build_object('n', n)", ["null", '"text"', "1.50", '{"$oid": "a"}', "[]"]),
    "date": ("date '2000-01-01' + (random() * 6e6 - 2e6)::int", [*DAYS, "5874897-12-31"]),
    "timestamp": ("to_timestamp((random() - 0.3) * 5e11)", TIMES),
    "timestamptz": ("to_timestamp((random() - 0.3) * 5e9)", TIMES),
}
TEXT = BINARY | {
    "float8": ("random()", ["NaN", "-0", "1e23", "5e-324"]),
    "interval": ("random() * interval '-3 years 5 days'", []),
    "text[]": ("ARRAY[n::text, NULL]", ["{}", '[0:1]={"a b",NULL}']),
    "mood": ("'ok'", ["so\tso"]),
}
ENCODINGS = pytest.mark.parametrize("types", [BINARY, TEXT], ids=["binary", "text"])
NOTE_STATEMENT = "ALTER TABLE t ADD statement text DEFAULT current_query()"


def fill(database, types, key="PRIMARY KEY"):
    columns = ", ".join(f'"{name}" {name}' for name in types)
    database.sql(f"CREATE TYPE mood AS ENUM ('ok', 'so\tso'); CREATE TABLE t (n int {key}, {columns})")
    values = ", ".join(f"coalesce((%s::text[])[n]::{name}, ({sql})::{name})" for name, (sql, _) in types.items())
    database.sql(
        f"SELECT setseed(0); INSERT INTO t SELECT n, {values} FROM generate_series(1, {ROWS - 1}) n",
        *[edges for _, edges in types.values()],
    )
    database.sql("INSERT INTO t VALUES (0)")


def flow(mirror, **fields):
    source = {"name": "shop", "url": mirror.source.url("?changes=*&follow=no")}
    return action(sources=[source], to=[mirror.target.url("?apply=changes&create=yes")], **fields)


def with_backlog(serve, mirror):
    server = serve(action(to=[mirror.target.url("?apply=changes&create=yes")]))
    server.cli("flows", "pause", "orders")
    server.reload(flow(mirror))
    eventually(lambda: server.rows("sources", "ended"), "the source has ended")
    return server


@ENCODINGS
@pytest.mark.parametrize("key", ["PRIMARY KEY", ""])
def test_rows_reach_equal_columns_as_they_were_read(mirror, types, key):
    fill(mirror.source, types, key)
    mirror.load_schema()
    mirror.target.sql(NOTE_STATEMENT)
    mirror.sync("--once")
    ((statement,),) = mirror.target.sql("SELECT DISTINCT statement FROM t")
    assert statement.endswith("(FORMAT binary)" if types is BINARY else "FROM STDIN")


@ENCODINGS
def test_stored_cells_are_found_as_the_events_that_a_file_gets(mirror, serve, types):
    def row_of(event):
        return event.partition(',"ts_ms"')[0]

    fill(mirror.source, types)
    run(mirror.folder, "copy", mirror.source.url("?changes=*&follow=no"), "events.jsonl")
    server = with_backlog(serve, mirror)
    found = server.get("/flows/messages", q='"op":"r"', limit=ROWS)["messages"]
    events = lines(mirror.folder / "events.jsonl")
    assert len(events) == ROWS
    assert [row_of(message["payload"]) for message in reversed(found)] == [row_of(event) for event in events]
    server.cli("flows", "resume", "orders")
    server.expect_receipt(found[7]["id"], "stored")


@pytest.mark.parametrize("types", [BINARY, TEXT, {"float8[]": ("NULL", ["{-0}"])}], ids=["binary", "text", "floats"])
def test_changes_find_the_copied_rows_of_a_keyless_table(mirror, types):
    fill(mirror.source, types, key="")
    mirror.source.sql("ALTER TABLE t REPLICA IDENTITY FULL")
    mirror.drain()
    mirror.source.sql("UPDATE t SET n = -n WHERE n < 20; DELETE FROM t WHERE n < 2 AND n > -2")
    mirror.sync("--no-wait")


def test_a_later_filter_applies_to_stored_cells(mirror, serve):
    fill(mirror.source, BINARY)
    server = with_backlog(serve, mirror)
    server.restart(flow(mirror, when="payload ->> '$.after.n' < 300"))
    server.cli("flows", "resume", "orders")
    server.expect_ledger(in_flight=0)
    mirror.row_filters = {"t": "n < 300"}
    assert mirror.differences() == {}


def test_columns_of_other_types_get_converted_values(mirror):
    mirror.source.sql(f"CREATE TABLE t AS SELECT n, n AS v FROM generate_series(1, {ROWS}) n")
    mirror.target.sql("CREATE TABLE t (v real, n int)")
    mirror.sync("--once")


def test_a_narrower_column_does_not_round(mirror):
    mirror.source.sql(f"CREATE TABLE t AS SELECT (n / 8.0)::numeric(9,3) AS v FROM generate_series(0, {ROWS}) n")
    mirror.target.sql("CREATE TABLE t (v numeric(9,2))")
    assert "which would round 0.125" in mirror.drain("--once", status=1)


def test_a_column_that_is_altered_during_the_copy_keeps_its_values(mirror):
    """The mirror has read the former type, and waits for the table's lock while the type changes."""
    mirror.source.sql(f"CREATE TABLE t AS SELECT n FROM generate_series(1, {ROWS}) n")
    mirror.target.sql("CREATE TABLE t (n int)")
    waiting = "SELECT 1 FROM pg_locks WHERE relation = 't'::regclass AND mode = 'RowExclusiveLock' AND NOT granted"
    mirror.target_url += "?own=no"
    with mirror.target.connect() as migration:
        migration.cursor().execute("LOCK t IN SHARE MODE")
        with mirror.running("--drain", "--once") as running:
            eventually(lambda: mirror.target.sql(waiting), "the rows wait")
            migration.cursor().execute("ALTER TABLE t ALTER n TYPE real")
            migration.commit()
            assert running.wait(60) == 0, running.said()
    assert mirror.differences() == {}


def test_a_text_column_gets_the_padding_of_a_character_column(mirror):
    mirror.source.sql(f"CREATE TABLE t AS SELECT n::char(12) FROM generate_series(1, {ROWS}) n")
    mirror.target.sql("CREATE TABLE t (n text)")
    mirror.sync("--once")


@pytest.mark.parametrize("key", ["ADD PRIMARY KEY (n)", "REPLICA IDENTITY FULL"])
def test_exactly_the_rows_before_a_refused_one_are_stored(mirror, key):
    mirror.source.sql(f"CREATE TABLE t AS SELECT n FROM generate_series(1, 5000) n; ALTER TABLE t {key}")
    mirror.target.sql(f"CREATE TABLE t (n int CONSTRAINT own CHECK (n <> 3210)); ALTER TABLE t {key}")
    with mirror.running("--drain") as running:
        eventually(lambda: "violates check constraint" in running.said(), "the row is refused")
        assert mirror.target.sql("SELECT count(*), max(n) FROM t") == [(3209, 3209)]
        mirror.target.sql("ALTER TABLE t DROP CONSTRAINT own")
        assert running.wait(60) == 0, running.said()
    assert mirror.differences() == {}


def test_many_narrow_rows_are_stored_and_counted_once(mirror):
    mirror.source.sql("CREATE TABLE t AS SELECT n FROM generate_series(1, 400000) n")
    assert "400000 written, 0 waiting" in mirror.drain("--once")
    assert mirror.target.sql("SELECT count(*), count(DISTINCT n) FROM t") == [(400_000, 400_000)]


def rows_of(database, columns, condition="true"):
    texts = ", ".join(f"({column})::text" for column in columns)
    return database.sql(f"SELECT {texts} FROM t WHERE {condition} ORDER BY t.n")


def drain_with_masks(mirror, masks, *flags):
    masks = masks | {"*": '$."*"'}  # accepts the other columns, which repeat masked values and names
    mirror.drain("--once", *flags, *(f"--mask=t.{column}={mask}" for column, mask in masks.items()))


@ENCODINGS
@pytest.mark.parametrize("key", ["PRIMARY KEY", ""])
def test_masks_and_filters_change_only_their_own_cells(mirror, types, key):
    fill(mirror.source, types, key)
    mirror.source.sql("ALTER TABLE t ADD code varchar(9), ADD padded char(9), ADD last text DEFAULT 'secret'")
    mirror.source.sql('UPDATE t SET code = "varchar(9)", padded = "char(9)"')
    mirror.load_schema()
    mirror.target.sql(f"ALTER TABLE t ALTER code TYPE varchar, ALTER padded TYPE varchar; {NOTE_STATEMENT}")
    masks = {"text": "$.code || $.text", "code": "$.code || 'longer than nine'", "padded": "$.padded || '|'"}
    drain_with_masks(mirror, masks | {"date": "NULL", "last": "''"}, "--where=t:$.n <> 20")

    wanted = {"text": "code || text", "code": "code || 'longer than nine'", "padded": "concat(padded) || '|'"}
    wanted |= {"padded": f"CASE WHEN padded IS NOT NULL THEN {wanted['padded']} END", "date": "NULL", "last": "''"}
    columns = {name: f'"{name}"' for name in ["n", *types, *wanted]}
    assert rows_of(mirror.target, columns.values()) == rows_of(mirror.source, (columns | wanted).values(), "n <> 20")
    ((statement,),) = mirror.target.sql("SELECT DISTINCT statement FROM t")
    assert statement.endswith("(FORMAT binary)" if types is BINARY else "FROM STDIN")


@pytest.mark.parametrize(
    ("column", "mask", "wanted"),
    [
        ("n", "$.n + 1000", "n + 1000"),
        ("int4", "iif($.n < 200, NULL, 7)", "CASE WHEN n >= 200 THEN 7 END"),
        ("text", "iif($.n < 200, 'early', $.n)", "CASE WHEN n < 200 THEN 'early' ELSE n::text END"),
        ("uuid", f"'{'0' * 32}'", f"'{'0' * 32}'::uuid"),
        ("jsonb", "'hidden'", """'"hidden"'"""),
    ],
)
def test_masks_of_keys_and_other_types_get_converted_values(mirror, column, mask, wanted):
    fill(mirror.source, BINARY)
    drain_with_masks(mirror, {column: mask})
    columns = {name: f'"{name}"' for name in ["n", *BINARY]}
    assert rows_of(mirror.target, columns.values()) == rows_of(mirror.source, (columns | {column: wanted}).values())


@ENCODINGS
def test_masked_cells_are_found_as_events(mirror, serve, types):
    fill(mirror.source, types)
    server = serve(flow(mirror, masks=["t.text='masked' || $.n"]))
    eventually(lambda: server.rows("sources", "ended"), "the source has ended")
    server.expect_ledger(in_flight=0)
    found = server.get("/flows/messages", q='"n":17,', limit=ROWS)["messages"]
    masked, original = (json.loads(message["payload"]) for message in found)
    assert masked == original | {"after": original["after"] | {"text": "masked17"}}
    server.expect_receipt(found[0]["id"], "stored")
    assert found[0]["id"] in server.cli("messages", "show", found[1]["id"])
