# SPDX-License-Identifier: Apache-2.0
"""Ordinary files into ordinary tables."""

import datetime
import decimal
import json

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import json_lines, kill_behind_a_delivery, run_copy
from test_postgres import server  # noqa: F401


def rejects(folder):
    return [reject["reason"] for reject in json_lines((folder / "rejects").read_bytes())]


@pytest.mark.parametrize("count", [3, 300], ids=["insert", "copy"])
def test_cells_get_the_types_of_their_columns(server, tmp_path, count):
    server.run(f"CREATE TABLE typed{count} (id int, first_name text, total numeric, day date, paid bool, extra jsonb, seen int DEFAULT 7)")
    rows = ['1;Anna\\;"1.234,50";03.04.2026;yes;"{""a"": [1]}"', "2;;;;;", "3;\\N;5;2026-04-03;f;plain"]
    (tmp_path / "a.csv").write_text("\n".join(["ID;First Name;Total;Day;Paid;Extra", *rows * (count // 3)]))
    run_copy(tmp_path, "a.csv?dates=dmy", server.destination(f"typed{count}") + "?decimal=,")
    day = datetime.date(2026, 4, 3)
    wanted = [(1, "Anna\\", decimal.Decimal("1234.50"), day, True, {"a": [1]}, 7), (2, "", None, None, None, None, 7), (3, "\\N", 5, day, False, "plain", 7)]
    assert server.run(f"SELECT * FROM typed{count}") == wanted * (count // 3)


def test_json_keeps_its_meaning(server, tmp_path):
    server.run("CREATE TYPE pair AS (a int, b text); CREATE TABLE nested (list int[], two pair, doc jsonb, big numeric)")
    (tmp_path / "in").write_text('{"list":[1,2],"two":{"a":1,"b":"x"},"doc":"[1]","big":123456789012345678901234.5}\n{"list":"{3}","two":null}\n')
    run_copy(tmp_path, "in", server.destination("nested"))
    assert server.run("SELECT list, two::text, doc, big::text FROM nested") == [([1, 2], "(1,x)", "[1]", "123456789012345678901234.5"), ([3], None, None, None)]


@pytest.mark.parametrize("key", ["int PRIMARY KEY", "int GENERATED ALWAYS AS IDENTITY PRIMARY KEY"])
def test_an_upsert_applies_a_new_export(server, tmp_path, key):
    server.run(f"DROP TABLE IF EXISTS customers; CREATE TABLE customers (id {key}, name text, message_id text, note text DEFAULT 'kept')")
    server.run("INSERT INTO customers (id, name, message_id) OVERRIDING SYSTEM VALUE VALUES (150, 'old', 'own')")
    for name in ("a", "b"):
        (tmp_path / "customers.csv").write_text("id,name\n" + "".join(f"{number},{name}\n" for number in range(200)) + f"7,{name}7\n7,{name}77\n")
        run_copy(tmp_path, "customers.csv", server.destination("customers") + "?upsert=id")
        assert server.run("SELECT id, name, note FROM customers ORDER BY id") == [(n, name + "77" * (n == 7), "kept") for n in range(200)]
    assert server.run("SELECT message_id FROM customers WHERE id = 150") == [("own",)]


def test_a_rejected_row_names_its_line_column_and_value(server, tmp_path):
    server.run("CREATE TABLE strict (id int PRIMARY KEY, total int CHECK (total >= 0), day date, code varchar(2), paid bool)")
    good = "".join(f"{number},1,,,\n" for number in range(10, 200))
    (tmp_path / "a.csv").write_text("id,total,day,code,paid\n1,n/a,,,\n2,-5,,,\n3,1,03.04.2026,,\n4,1,,abc,\n5,1,,,maybe\n" + good + "10,2,,,\n")
    url = server.destination("strict")
    run_copy(tmp_path, "a.csv", url, "--rejects", "rejects", status=1)
    places = [(2, "total", "n/a"), (3, "total", "-5"), (4, "day", "03.04.2026"), (5, "code", "abc"), (6, "paid", "maybe"), (197, "id", "10")]
    assert [reason.split('" is ')[0] for reason in rejects(tmp_path)] == [f'a.csv:{line}: column "{column}": "{value}' for line, column, value in places]
    assert server.run("SELECT count(*) FROM strict") == [(190,)]
    assert "4 failed" in run_copy(tmp_path, "a.csv", url + "?null=n/a&dates=dmy", "--retry-failed", status=1).said
    assert server.run("SELECT id, total, day::text FROM strict WHERE id < 10 ORDER BY id") == [(1, None, None), (3, 1, "2026-04-03")]


def test_a_rows_own_id_is_kept(server, tmp_path):
    server.run("CREATE TABLE mails (message_id text UNIQUE, size numeric(5,2))")
    (tmp_path / "a.csv").write_text("message_id,size\n<a@x>,1\n<a@x>,1\n<a@x>,2\n,3\n")
    run_copy(tmp_path, "a.csv", server.destination("mails"), "--rejects", "rejects", status=1)
    assert rejects(tmp_path) == ['a.csv:4: column "message_id": "<a@x>" belongs to a row with other values']
    assert server.run("SELECT left(message_id, 5) = '<a@x>', size::int FROM mails ORDER BY size") == [(True, 1), (False, 3)]


def test_a_cursor_row_stores_once(server, tmp_path):
    server.run("CREATE TABLE plain (n int)")
    kill_behind_a_delivery(tmp_path, server.destination("plain"), [b'{"n":%d}' % number for number in range(4000)])
    assert server.run("SELECT n FROM plain") == [(number,) for number in range(4000)]


def test_without_an_envelope_the_value_is_stored(server, tmp_path):
    server.create("values")
    (tmp_path / "in").write_text("".join(json.dumps({"$message": {"key": "k"} | body}) + "\n" for body in ({"json": {"a": 1}}, {"text": "plain"})))
    run_copy(tmp_path, "in", server.destination("values") + "?envelope=no")
    assert server.run('SELECT payload FROM "values" ORDER BY id') == [({"a": 1},), ("plain",)]


def test_a_table_is_drained_into_a_csv_file(server, tmp_path):
    server.run("CREATE TABLE orders (id serial PRIMARY KEY, total numeric, note text); INSERT INTO orders (total, note) VALUES (19.90, 'a,b'), (NULL, '=1')")
    run_copy(tmp_path, server.source("orders"), "orders.csv", "--drain")
    assert (tmp_path / "orders.csv").read_bytes() == b'id,total,note\r\n1,19.90,"a,b"\r\n2,,\'=1\r\n'
