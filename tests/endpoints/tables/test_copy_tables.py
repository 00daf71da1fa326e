# SPDX-License-Identifier: Apache-2.0
"""Ordinary files into ordinary tables."""

import datetime
import decimal
import json
import os
import re

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, kill_behind_a_delivery, run_copy
from test_postgres import server  # noqa: F401
from waiting import eventually


def rejects(folder):
    return [reject["reason"] for reject in json_lines((folder / "rejects").read_bytes())]


@pytest.mark.parametrize("count", [3, 300], ids=["insert", "copy"])
def test_cells_get_the_types_of_their_columns(server, tmp_path, count):
    server.run(
        f"CREATE TABLE typed{count} (id int, first_name text, total numeric, day date, paid bool, extra jsonb, seen int DEFAULT 7)"
    )
    rows = ['1;Anna\\;"1.234,50";03.04.2026;yes;"{""a"": [1]}"', "2;;;;;", "3;\\N;5;2026-04-03;f;plain"]
    (tmp_path / "a.csv").write_text("\n".join(["ID;First Name;Total;Day;Paid;Extra", *rows * (count // 3)]))
    run_copy(tmp_path, "a.csv?dates=dmy", server.destination(f"typed{count}") + "?decimal=,")
    day = datetime.date(2026, 4, 3)
    wanted = [
        (1, "Anna\\", decimal.Decimal("1234.50"), day, True, {"a": [1]}, 7),
        (2, "", None, None, None, None, 7),
        (3, "\\N", 5, day, False, "plain", 7),
    ]
    assert server.run(f"SELECT * FROM typed{count}") == wanted * (count // 3)


def test_json_keeps_its_meaning(server, tmp_path):
    server.run(
        "CREATE TYPE pair AS (a int, b text); CREATE TABLE nested (list int[], two pair, doc jsonb, big numeric)"
    )
    (tmp_path / "in").write_text(
        '{"list":[1,2],"two":{"a":1,"b":"x"},"doc":"[1]","big":123456789012345678901234.5}\n{"list":"{3}","two":null}\n'
    )
    run_copy(tmp_path, "in", server.destination("nested"))
    assert server.run("SELECT list, two::text, doc, big::text FROM nested") == [
        ([1, 2], "(1,x)", "[1]", "123456789012345678901234.5"),
        ([3], None, None, None),
    ]


def test_an_array_of_json_causes_a_warning_whose_remedy_keeps_it(server, tmp_path):
    server.run(
        "CREATE TABLE lists (id int PRIMARY KEY, v jsonb[]); CREATE TABLE copied_lists (LIKE lists INCLUDING ALL)"
    )
    server.run("INSERT INTO lists VALUES (1, ARRAY['[1,2]', '[3,4]']::jsonb[]), (2, '{{1,2},{3,4}}')")
    assert (
        "read a view that casts the column to text" in run_copy(tmp_path, server.source("lists"), "-", "--drain").said
    )
    server.run("CREATE VIEW lists_as_text AS SELECT id, v::text FROM lists")
    assert (
        "casts the column"
        not in run_copy(
            tmp_path, server.source("lists_as_text"), server.destination("copied_lists") + "?upsert=id", "--drain"
        ).said
    )
    assert server.run("SELECT v::text FROM copied_lists ORDER BY id") == [('{"[1, 2]","[3, 4]"}',), ("{{1,2},{3,4}}",)]


@pytest.mark.parametrize("key", ["int PRIMARY KEY", "int GENERATED ALWAYS AS IDENTITY PRIMARY KEY"])
def test_an_upsert_applies_a_new_export(server, tmp_path, key):
    server.run(
        f"DROP TABLE IF EXISTS customers; CREATE TABLE customers (id {key}, name text, message_id text, note text DEFAULT 'kept')"
    )
    server.run("INSERT INTO customers (id, name, message_id) OVERRIDING SYSTEM VALUE VALUES (150, 'old', 'own')")
    for name in ("a", "b"):
        (tmp_path / "customers.csv").write_text(
            "id,name\n" + "".join(f"{number},{name}\n" for number in range(200)) + f"7,{name}7\n7,{name}77\n"
        )
        run_copy(tmp_path, "customers.csv", server.destination("customers") + "?upsert=id")
        assert server.run("SELECT id, name, note FROM customers ORDER BY id") == [
            (n, name + "77" * (n == 7), "kept") for n in range(200)
        ]
    assert server.run("SELECT message_id FROM customers WHERE id = 150") == [("own",)]


def test_a_rejected_row_names_its_line_column_and_value(server, tmp_path):
    server.run(
        "CREATE TABLE strict (id int PRIMARY KEY, total int CHECK (total >= 0), day date, code varchar(2), paid bool)"
    )
    good = "".join(f"{number},1,,,\n" for number in range(10, 200))
    (tmp_path / "a.csv").write_text(
        "id,total,day,code,paid\n1,n/a,,,\n2,-5,,,\n3,1,03.04.2026,,\n4,1,,abc,\n5,1,,,maybe\n" + good + "10,2,,,\n"
    )
    url = server.destination("strict")
    run_copy(tmp_path, "a.csv", url, "--rejects", "rejects", status=1)
    places = [
        (2, "total", "n/a"),
        (3, "total", "-5"),
        (4, "day", "03.04.2026"),
        (5, "code", "abc"),
        (6, "paid", "maybe"),
        (197, "id", "10"),
    ]
    assert [reason.split('" is ')[0] for reason in rejects(tmp_path)] == [
        f'a.csv:{line}: column "{column}": "{value}' for line, column, value in places
    ]
    assert server.run("SELECT count(*) FROM strict") == [(190,)]
    assert "4 failed" in run_copy(tmp_path, "a.csv", url + "?null=n/a&dates=dmy", "--retry-failed", status=1).said
    assert server.run("SELECT id, total, day::text FROM strict WHERE id < 10 ORDER BY id") == [
        (1, None, None),
        (3, 1, "2026-04-03"),
    ]


def test_a_rows_own_id_is_kept(server, tmp_path):
    server.run("CREATE TABLE mails (message_id text UNIQUE, size numeric(5,2))")
    (tmp_path / "a.csv").write_text("message_id,size\n<a@x>,1\n<a@x>,1\n<a@x>,2\n,3\n")
    run_copy(tmp_path, "a.csv", server.destination("mails"), "--rejects", "rejects", status=1)
    assert rejects(tmp_path) == ['a.csv:4: column "message_id": "<a@x>" belongs to a row with other values']
    assert server.run("SELECT left(message_id, 5) = '<a@x>', size::int FROM mails ORDER BY size") == [
        (True, 1),
        (False, 3),
    ]


def test_a_cursor_row_stores_once(server, tmp_path):
    server.run("CREATE TABLE plain (n int)")
    kill_behind_a_delivery(tmp_path, server.destination("plain"), [b'{"n":%d}' % number for number in range(4000)])
    assert server.run("SELECT n FROM plain") == [(number,) for number in range(4000)]


def test_without_an_envelope_the_value_is_stored(server, tmp_path):
    server.create("values")
    (tmp_path / "in").write_text(
        "".join(
            json.dumps({"$message": {"key": "k"} | body}) + "\n" for body in ({"json": {"a": 1}}, {"text": "plain"})
        )
    )
    run_copy(tmp_path, "in", server.destination("values") + "?envelope=no")
    assert server.run('SELECT payload FROM "values" ORDER BY id') == [({"a": 1},), ("plain",)]


def test_a_table_is_drained_into_a_csv_file(server, tmp_path):
    server.run(
        "CREATE TABLE orders (id serial PRIMARY KEY, total numeric, note text); INSERT INTO orders (total, note) VALUES (19.90, 'a,b'), (NULL, '=1')"
    )
    run_copy(tmp_path, server.source("orders"), "orders.csv", "--drain")
    assert (tmp_path / "orders.csv").read_bytes() == b'id,total,note\r\n1,19.90,"a,b"\r\n2,,\'=1\r\n'


@pytest.mark.parametrize("limit", [[], ["--limit", "3"]])
@pytest.mark.parametrize(
    ("numbers", "problem"),
    [("(1), (2), (3), (3), (4)", "is 3 in several rows"), ("(1), (NULL)", "is NULL in some rows")],
)
def test_a_cursor_that_would_skip_rows_is_refused_with_advice_that_works(server, tmp_path, numbers, problem, limit):
    server.run(f"DROP TABLE IF EXISTS lines; CREATE TABLE lines (id int); INSERT INTO lines VALUES {numbers}")
    for _ in range(2):
        said = run_copy(tmp_path, server.source("lines"), "-", "--drain", *limit, status=1).said
        assert problem in said
    server.run(said.rpartition("If there is none: ")[2].splitlines()[0])
    rows = json_lines(run_copy(tmp_path, server.source("lines") + "?cursor=position", "-", "--peek").stdout)
    assert [(row["id"],) for row in rows] == server.run("SELECT id FROM lines ORDER BY position")


def test_draining_a_missing_table_ends(server, tmp_path):
    assert "there is no such table" in run_copy(tmp_path, server.source("mistyped"), "-", "--drain", status=1).said


def test_the_servers_output_settings_change_no_value(server, tmp_path):
    server.run("CREATE TABLE exact (id serial, days daterange, span interval, ratio real, raw bytea)")
    server.run("INSERT INTO exact VALUES (1, '[2026-04-03,2026-07-06)', '-1 day -2 hours', 1.2345678, 'A')")
    server.run("CREATE ROLE exotic LOGIN SUPERUSER PASSWORD 'secret'")
    for setting in (
        "datestyle = 'SQL, DMY'",
        "intervalstyle = sql_standard",
        "extra_float_digits = -3",
        "bytea_output = escape",
    ):
        server.run(f"ALTER ROLE exotic SET {setting}")
    url = "postgres://exotic:secret@" + server.source("exact").rpartition("@")[2]
    wanted = {
        "id": 1,
        "days": "[2026-04-03,2026-07-06)",
        "span": "-1 days -02:00:00",
        "ratio": 1.2345678,
        "raw": "\\x41",
    }
    assert json_lines(run_copy(tmp_path, url, "-", "--peek").stdout) == [wanted]


@pytest.mark.parametrize("count", [1, 100], ids=["insert", "copy"])
def test_money_is_read_like_any_number(server, tmp_path, count):
    server.run(f"CREATE TABLE prices{count} (id int, price money)")
    (tmp_path / "a.csv").write_text("id;price\n" + "1;1,50\n2;$2.50\n" * count)
    assert "decimal=," in run_copy(tmp_path, "a.csv", server.destination(f"prices{count}"), status=1).said
    run_copy(tmp_path, "a.csv?decimal=,", server.destination(f"prices{count}"), "--retry-failed")
    assert (
        server.run(f"SELECT id, price::numeric::text FROM prices{count} ORDER BY id")
        == [(1, "1.50")] * count + [(2, "2.50")] * count
    )


def test_compact_dates_and_dollars_follow_the_options(server, tmp_path):
    server.run("CREATE TABLE compact (day date, price money)")
    (tmp_path / "a.csv").write_text("day;price\n030426;$1,50\n03042026;($1.234,50)\n20260403;-$2,5\n")
    run_copy(tmp_path, "a.csv?dates=dmy&decimal=,", server.destination("compact"))
    (tmp_path / "b.csv").write_text("day;price\n030426;1\n2026-04-03;$1,50\n")
    said = run_copy(tmp_path, "b.csv", server.destination("compact"), status=1).said
    assert "?dates=dmy" in said and "?decimal=," in said
    assert server.run("SELECT day::text, price::numeric::text FROM compact") == [
        ("2026-04-03", price) for price in ("1.50", "-1234.50", "-2.50")
    ]


def test_dates_in_arrays_and_ranges_are_not_guessed(server, tmp_path):
    server.run("CREATE TABLE periods (days date[], span tsrange)")
    rows = ["{03/04/2026};", ";[2026-04-03,5.6.2026)", "{2026-04-03,NULL};[2026-04-03 10:00:00.5,)"]
    (tmp_path / "a.csv").write_text("\n".join(["days;span", *rows]) + "\n")
    run_copy(tmp_path, "a.csv?delimiter=;", server.destination("periods"), "--rejects", "rejects", status=1)
    assert ["ambiguous date" in reason for reason in rejects(tmp_path)] == [True, True]
    assert server.run("SELECT days::text FROM periods") == [("{2026-04-03,NULL}",)]


@pytest.mark.parametrize("kind", ["table", "file"])
def test_the_summary_says_what_a_destination_already_had(server, tmp_path, kind):
    server.create(f"known_{kind}")
    destination = server.destination("known_table") if kind == "table" else "out.jsonl"
    for name, said in (("a", "0 filtered)"), ("b", "1 already there")):
        (tmp_path / f"{name}.csv").write_text(f"id,value\n1,{name}\n")
        assert said in run_copy(tmp_path, f"{name}.csv?id=id", destination).said


@pytest.mark.parametrize("steps", [[], ["--step", "set $.tax = number($.tax)"]], ids=["table", "steps"])
def test_a_retry_uses_the_corrected_options_of_the_source(server, tmp_path, steps):
    table = f"corrected{len(steps)}"
    server.run(f"CREATE TABLE {table} (amount numeric, tax numeric)")
    (tmp_path / "a.csv").write_text("amount;tax\n1.234;1,5\n")
    run_copy(tmp_path, "a.csv?decimal=.", server.destination(table), *steps, status=1)
    run_copy(tmp_path, "a.csv?decimal=,", server.destination(table), *steps, "--retry-failed")
    assert server.run(f"SELECT amount::text, tax::text FROM {table}") == [("1234", "1.5")]


def test_a_row_stored_without_a_format_is_judged_by_the_first_file(server, tmp_path):
    """0.2.0 stored every row like this one of a file with commas."""
    server.run("CREATE TABLE former (amount numeric)")
    (tmp_path / "b.csv").write_text("amount,id\n1.234,1\n")
    run_copy(tmp_path, "*.csv", server.destination("former"), status=1)
    server.run("ALTER TABLE former ADD id int")
    (tmp_path / "a.csv").write_text("amount;id\n2;2\n")
    os.utime(tmp_path / "a.csv", (0, 0))
    (tmp_path / "c.csv").write_text("amount,id\n3.456,3\n")
    assert (
        '"1.234" is ambiguous'
        in run_copy(tmp_path, "*.csv", server.destination("former"), "--retry-failed", status=1).said
    )
    assert server.run("SELECT amount::text FROM former ORDER BY id") == [("2",), ("3.456",)]


def test_a_point_in_a_file_with_semicolons_is_not_guessed(server, tmp_path):
    server.run("CREATE TABLE amounts (id int, amount numeric)")
    (tmp_path / "a.csv").write_text("id;amount\n1;1.234\n2;0.125\n3;12.5\n")
    assert '"1.234" is ambiguous' in run_copy(tmp_path, "a.csv?types=amount:number", "-", "--peek", status=1).said
    assert '"1.234" is ambiguous' in run_copy(tmp_path, "a.csv", server.destination("amounts"), status=1).said
    run_copy(tmp_path, "a.csv?decimal=,", server.destination("amounts"), "--retry-failed")
    (tmp_path / "b.csv").write_text("id,amount\n4,1.234\n")
    run_copy(tmp_path, "b.csv", server.destination("amounts"))
    assert server.run("SELECT amount::text FROM amounts ORDER BY id") == [("1234",), ("0.125",), ("12.5",), ("1.234",)]


def test_a_cell_named_payload_goes_into_that_column(server, tmp_path):
    server.run("CREATE TABLE events (kind text, payload jsonb)")
    (tmp_path / "a.csv").write_text('kind,payload\npaid,"{""total"": 5}"\n')
    (tmp_path / "b.csv").write_text("kind,total\npaid,5\n")
    run_copy(tmp_path, "*.csv", server.destination("events"))
    assert server.run("SELECT * FROM events") == [("paid", {"total": 5}), (None, {"kind": "paid", "total": "5"})]


def test_a_misspelt_upsert_key_ends_the_copy(server, tmp_path):
    server.run("CREATE TABLE keyed (id int PRIMARY KEY)")
    (tmp_path / "a.csv").write_text("id\n1\n")
    assert (
        'names the column "di"'
        in run_copy(tmp_path, "a.csv", server.destination("keyed") + "?upsert=di", status=1).said
    )


def test_rows_that_a_trigger_moves_to_a_child_table_are_stored_once(server, tmp_path):
    server.run("""
        CREATE TABLE routed (message_id text UNIQUE, payload json);
        CREATE TABLE routed_child () INHERITS (routed);
        CREATE FUNCTION route() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN INSERT INTO routed_child VALUES (NEW.*); RETURN NULL; END $$;
        CREATE TRIGGER route BEFORE INSERT ON routed FOR EACH ROW EXECUTE FUNCTION route()""")
    kill_behind_a_delivery(tmp_path, server.destination("routed"), [b"%d" % number for number in range(600)])
    assert server.run("SELECT payload::text::int FROM routed_child") == [(number,) for number in range(600)]


@pytest.mark.parametrize(
    ("option", "status", "said"),
    [("INCREMENT -1", 1, "has a descending sequence"), ("CACHE 20", 0, " CACHE 1"), ("CYCLE", 0, " NO CYCLE")],
)
def test_a_sequence_that_can_skip_rows_is_reported(server, tmp_path, option, status, said):
    table = "numbered_" + option.split()[0].lower()
    server.run(f"CREATE TABLE {table} (id int GENERATED ALWAYS AS IDENTITY ({option}), payload json)")
    assert said in run_copy(tmp_path, server.source(table), "-", "--drain", status=status).said


def test_every_warning_about_a_table_is_reported(server, tmp_path):
    server.run("CREATE TABLE risky (id int GENERATED ALWAYS AS IDENTITY (CACHE 20 CYCLE), a jsonb[], b json[])")
    said = run_copy(tmp_path, server.source("risky") + "?payload=body", "-", "--drain").said
    for warning in (" CACHE 1", " NO CYCLE", 'no column "body"', '"a" is jsonb[]', '"b" is json[]'):
        assert warning in said


def test_a_table_with_a_payload_column_is_replicated_with_payload_none(server, tmp_path):
    server.run(
        "CREATE TABLE notices (id int PRIMARY KEY, topic text, payload jsonb); CREATE TABLE replica (LIKE notices INCLUDING ALL)"
    )
    server.run("""INSERT INTO notices VALUES (1, 'a', '{"id":77}'), (2, 'b', '{"id":77}')""")
    source = server.source("notices")
    assert (
        'only its column "payload" is read, not "topic" (add ?payload=none'
        in run_copy(tmp_path, source, "-", "--peek").said
    )
    assert (
        'it has no column "body", so whole rows are read'
        in run_copy(tmp_path, source + "?payload=body", "-", "--peek").said
    )
    assert "warning" not in run_copy(tmp_path, source + "?payload=payload", "-", "--peek").said
    assert (
        "warning"
        not in run_copy(
            tmp_path, source + "?payload=none", server.destination("replica") + "?upsert=id", "--drain"
        ).said
    )
    assert server.run("TABLE replica") == server.run("TABLE notices")


def test_failures_of_a_corrected_file_are_told_apart(server, tmp_path):
    server.run("CREATE TABLE corrected (id int PRIMARY KEY, price numeric(4, 2))")
    file, url = tmp_path / "Bestände (1).csv", server.destination("corrected") + "?upsert=id"
    file.write_text("id,price\n1,1990\n")
    said = run_copy(tmp_path, file.name, url, status=1).said
    assert ("\nBestände (1).csv:2: " in said, "use --restart" in said, "earlier runs" in said) == (True, True, False), (
        said
    )
    file.write_text("id,price\n1,19.90\n")
    assert (
        "1 message failed in earlier runs. If you have corrected the source since, use --discard-failed"
        in run_copy(tmp_path, file.name, url, status=1).said
    )
    assert "earlier runs" not in run_copy(tmp_path, file.name, url, "--discard-failed").said
    assert server.run("SELECT price::text FROM corrected") == [("19.90",)]


def test_the_advice_for_a_missing_right_to_the_cursor_table_works(server, tmp_path):
    server.run(
        "CREATE ROLE loader LOGIN PASSWORD 'flexi-test-secret'; CREATE SCHEMA locked; CREATE TABLE locked.rows (n int)"
    )
    server.run("GRANT USAGE ON SCHEMA locked TO loader; GRANT INSERT ON locked.rows TO loader")
    (tmp_path / "in").write_text('{"n":1}\n')
    with copying(tmp_path, "in", server.destination("locked.rows").replace("//postgres:", "//loader:")) as copy:
        advice = eventually(
            lambda: re.search(r"CREATE TABLE IF NOT EXISTS .*? TO ROLE", copy.said()), "it says what to do"
        )
        server.run(advice[0].replace("\\", "").replace("TO ROLE", "TO loader"))
        assert copy.wait(60) == 0, copy.said()
    assert server.run("TABLE locked.rows") == [(1,)]


def test_a_failure_names_a_long_path_in_full(server, tmp_path):
    server.run("CREATE TABLE deep (n int)")
    file = tmp_path / ("a" * 120) / ("b" * 120) / "rows.csv"
    file.parent.mkdir(parents=True)
    file.write_text("n\nseven\n")
    assert f"\n{file}:2: " in run_copy(tmp_path, str(file), server.destination("deep"), status=1).said


def test_the_advice_after_correcting_an_option_of_the_destination_works(server, tmp_path):
    server.run("CREATE TABLE totals (id int PRIMARY KEY, total numeric)")
    (tmp_path / "in.csv").write_text("id,total\n1,5\n2,n/a\n")
    assert "add ?null=n/a" in run_copy(tmp_path, "in.csv", server.destination("totals"), status=1).said
    corrected = ("in.csv", server.destination("totals") + "?null=n/a")
    assert "only the destination or its options, use --retry-failed" in run_copy(tmp_path, *corrected, status=1).said
    run_copy(tmp_path, *corrected, "--retry-failed")
    assert server.run("SELECT id, total::int FROM totals ORDER BY id") == [(1, 5), (2, None)]


@pytest.mark.parametrize("count", [1, 300], ids=["insert", "copy"])
def test_a_value_that_its_column_changes_is_warned_of_once(server, tmp_path, count):
    server.run(
        f"CREATE TABLE narrow{count} (price numeric(6,2), day date, at timestamp, precise timestamptz, utc timestamp, exact numeric(6,2))"
    )
    fitting = "1.50,2026-04-03,2026-04-03 10:00,2026-04-03T10:00:00.123456+02:00,2026-04-03T10:00:00Z,1.500\n"
    changed = "1.005,2026-04-03 10:00,2026-04-03T10:00+02:00,2026-04-03T10:00:00.1234567Z,2026-04-03 10:00+00:00,2\n"
    for name, option, expected in (("a.csv", "", ["at", "day", "precise", "price"]), ("b.csv", "?round=yes", [])):
        (tmp_path / name).write_text("price,day,at,precise,utc,exact\n" + fitting * count + changed * 2)
        said = run_copy(tmp_path, name, server.destination(f"narrow{count}") + option).said
        assert sorted(re.findall(r'column "(\w+)".*round=yes', said)) == expected, said
    assert server.run(f"SELECT count(*) FROM narrow{count} WHERE price = 1.01 AND at = '2026-04-03 10:00'") == [(4,)]


@pytest.mark.parametrize("key", ["serial", "int GENERATED ALWAYS AS IDENTITY"])
def test_a_sequence_that_is_left_behind_is_warned_of(server, tmp_path, key):
    server.run(f'DROP TABLE IF EXISTS "Numbered"; CREATE TABLE "Numbered" (id {key} PRIMARY KEY, n int)')
    url = server.destination("Numbered") + "?upsert=id"
    (statement,) = re.findall("run: (.*)", run_copy(tmp_path, "-", url, stdin=b'{"id":7,"n":1}\n').said)
    server.run(statement)
    assert "sequence" not in run_copy(tmp_path, "-", url, stdin=b'{"id":7,"n":2}\n').said
    assert server.run('INSERT INTO "Numbered" DEFAULT VALUES RETURNING id') == [(8,)]


@pytest.mark.parametrize("option", ["", "?upsert=id"])
def test_a_replayed_upsert_is_warned_of(server, tmp_path, option):
    server.run("DROP TABLE IF EXISTS replayed; CREATE TABLE replayed (id int PRIMARY KEY, n smallint)")
    (tmp_path / "a.csv").write_text("id,n\n1,70000\n2,2\n")
    arguments = tmp_path, "a.csv", server.destination("replayed") + option
    assert "overwrites later changes" not in run_copy(*arguments, status=1).said
    server.run("ALTER TABLE replayed ALTER n TYPE int")
    assert run_copy(*arguments, "--retry-failed").said.count("overwrites later changes") == bool(option)
