# SPDX-License-Identifier: Apache-2.0
"""`inspect` describes every finite source, changes nothing, and ends."""

import contextlib
import json

import pytest
from change_support import logical_server, mongo  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from http_system import MockApi
from lock_support import open_table
from mysql_mirror_support import binlog_server  # noqa: F401
from program import run_cli
from s3_system import S3
from sql_databases import ENGINES, open_database
from waiting import eventually

DIGITS = "(" + " UNION ALL ".join(f"SELECT {n} AS n" for n in range(15)) + ")"


def inspect(folder, *arguments, status=0):
    done = run_cli("inspect", *arguments, "--json", cwd=folder, timeout=90)
    assert done.returncode == status, done.stderr
    return json.loads(done.stdout)


def tables(folder, *arguments, status=0):
    return {table["name"]: table for table in inspect(folder, *arguments, status=status)["tables"]}


def types(table):
    return {column["name"]: column["type"] for column in table["columns"]}


def size(table):
    return table["rows"], table["count"]


@pytest.mark.extended_if(engine=["duckdb"])
@pytest.mark.parametrize("engine", ENGINES)
def test_a_database_and_a_query(request, engine, tmp_path):
    db = open_database(request, engine)
    db.sql("CREATE TABLE orders (id int, shop int, total decimal(8,2), PRIMARY KEY (shop, id))")
    db.sql("INSERT INTO orders VALUES (1, 2, NULL)")
    db.sql(f"CREATE TABLE big AS SELECT a.n FROM {DIGITS} a, {DIGITS} b, {DIGITS} c")
    db.sql("CREATE TABLE other (n int)")
    db.sql("ANALYZE TABLE big" if engine == "mysql" else "ANALYZE")
    files = {path: path.read_bytes() for path in tmp_path.iterdir()}

    big, orders = tables(tmp_path, db.address(), "--include=o*,big", "--exclude=other", "--rows=2").values()
    assert (size(orders), orders["key"]) == ((1, "exact"), ["shop", "id"])
    assert orders["first_rows"] == [{"id": 1, "shop": 2, "total": None}]
    assert types(orders)["total"].endswith("(8,2)")
    assert size(big) == (pytest.approx(15**3, rel=0.3), "exact" if engine == "sqlite" else "estimate")
    assert (len(big["first_rows"]), bool(big["bytes"])) == (2, engine in ("postgres", "mysql"))

    billions = tables(tmp_path, db.address(), "--query=SELECT a.n FROM big a, big b, big c")["query"]
    assert size(billions) == (1001, "at_least")
    empty = tables(tmp_path, db.address(), "--query=SELECT n FROM other")["query"]
    assert (size(empty), list(types(empty))) == ((0, "exact"), ["n"])
    inspect(tmp_path, db.address("", "query=DELETE FROM orders RETURNING id"), status=1)
    assert {path: path.read_bytes() for path in tmp_path.iterdir()} == files
    assert len(db.sql("SELECT * FROM orders")) == 1


def test_a_table_that_was_never_analysed_has_an_estimate(request, tmp_path):
    db = open_database(request, "postgres")
    db.sql("CREATE TABLE t (n int) WITH (autovacuum_enabled = false)")
    db.sql("INSERT INTO t SELECT generate_series(1, 3000); SELECT pg_stat_force_next_flush()")
    eventually(lambda: size(tables(tmp_path, db.address())["t"]) == (3000, "estimate"), "an estimate", seconds=20)


def test_a_table_that_cannot_be_read_hides_no_other(request, tmp_path):
    db = open_database(request, "postgres")
    db.sql("CREATE TABLE a (n int); CREATE SCHEMA s; CREATE TABLE s.b AS SELECT 1 AS n")
    db.sql("CREATE ROLE inspector LOGIN PASSWORD 'x'; GRANT USAGE ON SCHEMA s TO inspector")
    db.sql("GRANT SELECT ON s.b TO inspector")
    found = tables(tmp_path, db.url(login="inspector:x"), status=1)
    assert "permission denied" in found["a"]["error"] and types(found["a"]) == {"n": "integer"}
    assert found["s.b"]["first_rows"] == [{"n": 1}]


@pytest.mark.parametrize("engine", ["postgres", pytest.param("mysql", marks=pytest.mark.extended)])
def test_a_lock_ends_at_the_timeout(request, engine, tmp_path):
    with open_table(request, engine) as table, table.locked():
        result = inspect(tmp_path, table.url(), "--timeout=300ms", status=1)
    assert result["end"] == "timed_out" and "aborted" not in result["error"]


@pytest.mark.extended
def test_collections(mongo, tmp_path):
    mongo.database["people"].insert_many([{"n": 1}] + [{"n": 1.5, "tags": ["a"]} for _ in range(1500)])
    people = tables(tmp_path, mongo.url(""))["people"]
    assert (size(people), people["key"]) == ((1501, "estimate"), ["_id"])
    assert types(people) == {"_id": "objectId", "n": "decimal", "tags": "json"}
    assert "no such" in inspect(tmp_path, mongo.url("nobody"), status=1)["error"]


def test_each_file_is_a_table(tmp_path):
    (tmp_path / "a.csv").write_text("id,zip,day,total\n1,007,2026-01-02,1\n2,,,2.5\n")
    (tmp_path / "bad.csv").write_text("x,y\n1,2\n1,2\n1,2,3\n")
    (tmp_path / "header.csv").write_text("x,y\n")
    (tmp_path / "long.jsonl").write_text('{"n":1}\n' * 5000)
    (tmp_path / "text.log").write_bytes(b"caf\xe9\n")
    a, bad, header, long, text = tables(tmp_path, ".", status=1).values()
    assert types(a) == {"id": "integer", "zip": "text", "day": "date", "total": "decimal"}
    assert (size(a), size(long), long["bytes"]) == ((2, "exact"), (1001, "at_least"), 40000)
    assert "line 4" in bad["error"]
    assert types(header) == {"x": "unknown", "y": "unknown"}
    assert text["first_rows"][0].startswith("caf")
    assert list(tables(tmp_path, "*.csv", "--exclude=b*")) == ["a", "header"]
    assert "did you mean header?" in inspect(tmp_path, ".", "--include=heder", status=1)["error"]
    for missing in ("none.csv", "none.db", "none.duckdb"):
        assert missing in inspect(tmp_path, missing, status=1)["error"]
    assert len(list(tmp_path.iterdir())) == 5


def test_a_typed_file_has_its_declared_types(tmp_path):
    run_copy(tmp_path, "-", "t.parquet", "--cast=n=int16", stdin=b'{"n":1}\n')
    assert tables(tmp_path, "t.parquet")["t"]["columns"] == [{"name": "n", "type": "int16", "inferred": False}]


def test_the_parts_of_a_folder_are_one_table(tmp_path):
    for name in ("parts/part-1.csv", "parts/20260102.csv", "years/year=1/a.csv", "years/year=2/b.csv"):
        (tmp_path / name).parent.mkdir(parents=True, exist_ok=True)
        (tmp_path / name).write_text("id,v\n1,x\n")
    for folder in ("parts", "years"):
        assert [size(table) for table in tables(tmp_path, folder).values()] == [(2, "exact")]
    assert list(tables(tmp_path, "parts", "--include=*")) == ["20260102", "part-1"]


def test_an_api_without_a_last_page(tmp_path):
    def answer(request):
        first = int(request.query.get("from", 0))
        page = json.dumps([{"id": first + n} for n in range(400)], indent=1).encode()
        return 200, page, {"Link": f"<?from={first + 400}>; rel=next"}

    with contextlib.closing(MockApi(answer)) as api:
        [items] = tables(tmp_path, f"{api.url}/items").values()
    assert (items["count"], types(items), items["first_rows"][0]) == ("at_least", {"id": "integer"}, {"id": 0})


@pytest.mark.skipif(bool(S3.missing()), reason=S3.missing())
def test_objects(tmp_path, request):
    store = S3(tmp_path).server
    store.start()
    request.addfinalizer(store.kill)
    store.put("in/a.csv", b"id,v\n1,x\n")
    store.put("in/b.csv", b"id,v\n2,y\n")
    [table] = tables(tmp_path, store.url("in/", "format=csv")).values()
    assert (types(table), table["bytes"]) == ({"id": "integer", "v": "text"}, 18)
