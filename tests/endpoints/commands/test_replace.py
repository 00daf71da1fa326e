# SPDX-License-Identifier: Apache-2.0
"""`copy --replace`, and a mirror into folders."""

import contextlib
import datetime
import decimal
import functools
import gzip
import http.server
import socket
import subprocess
import threading

import avro.datafile
import avro.io
import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import copying, run_copy
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY, clean_environment, run_cli
from sql_databases import open_database
from test_table_flags import db, rows, write  # noqa: F401
from waiting import eventually


def read_parquet(path):
    load_pyarrow()
    import pyarrow.parquet

    return pyarrow.parquet.read_table(path)


def visible(folder):
    return sorted(str(path.relative_to(folder)) for path in folder.rglob("[!.]*") if path.is_file())


def test_an_export_follows_its_query(db, tmp_path):
    db.sql("CREATE TABLE t (n int)")
    write(tmp_path, {"totals.sql": "SELECT n FROM t;\n", "totals.csv": "other\nx\n"})
    out = tmp_path / "totals.csv"
    out.chmod(0o664)
    for change, text in {
        "DELETE FROM t": "n\n",
        "INSERT INTO t VALUES (1)": "n\n1\n",
        "UPDATE t SET n = 2": "n\n2\n",
    }.items():
        db.sql(change)
        run_copy(tmp_path, db.address(), "totals.csv", "--query-file", "totals.sql", "--replace", "--strict")
        assert out.read_text() == text
    run_copy(tmp_path, db.address(), "totals.csv", "--query", "SELECT x FROM t", "--replace", status=1)
    assert (out.read_text(), out.stat().st_mode & 0o777) == ("n\n2\n", 0o664)
    assert run_cli("copies", "remove", "--all", cwd=tmp_path).returncode == 0
    assert not list(tmp_path.glob(".*-new"))


def test_a_load_after_drop_table_names_the_flag(db, tmp_path):
    write(tmp_path, {"a.csv": "id\n1\n"})
    load = functools.partial(run_copy, tmp_path, "a.csv", db.address(), "--create")
    load()
    db.sql("DROP TABLE a")
    assert "--replace" in load().said
    load("--replace")
    assert rows(db, "a") == [("1",)]


def test_tables_are_replaced_together_or_not_at_all(db, tmp_path):
    def load(a, b, status=0):
        write(tmp_path, {"exports/a.csv": a, "exports/b.csv": b})
        flags = ["--create", "--replace", "--strict", "--silence", "server-not-durable"]
        return run_copy(tmp_path, "exports/*.csv", db.address(), *flags, status=status)

    db.sql("CREATE TABLE b (n int PRIMARY KEY)")
    db.sql("CREATE VIEW v AS SELECT * FROM b")
    load("id\n1\n2\n", "n\n1\n2\n")
    load("id,x\n2.5,new\n", "n\n2\n3\n")
    for bad, reason in {"n\n4\nfive\n": "row 2", "n\n4\n4\n": "nothing was replaced"}.items():
        assert reason in load("id\n9\n", bad, status=1).said
        assert (rows(db, "a"), rows(db, "v")) == ([("2.5", "new")], [("2",), ("3",)])
    db.sql("DROP TABLE a")
    load("id\n", "n\n")
    assert (rows(db, "a"), rows(db, "v")) == ([], [])


@pytest.mark.slow
def test_many_rows_with_repeated_keys_and_a_late_column(db, tmp_path):
    lines = "".join(f'{{"id":{n % 30_000},"v":{n}}}\n' for n in range(40_000))
    write(tmp_path, {"t.jsonl": lines + '{"id":-1,"v":"text","late":1}\n'})
    for _ in range(2):
        run_copy(tmp_path, "t.jsonl", db.address(), "--create", "--upsert", "id", "--replace")
        found = rows(db, "t")
        assert (len(found), found[0], found[1][1]) == (30_001, ("-1", "text", "1"), "30000")


@pytest.mark.parametrize(
    ("engine", "rule"), [("postgres", "ON DELETE CASCADE"), ("postgres", "DEFERRABLE"), ("mysql", "ON DELETE CASCADE")]
)
def test_foreign_keys_hold_and_never_cascade(request, tmp_path, engine, rule):
    db = open_database(request, engine)
    db.sql("CREATE TABLE users (id int PRIMARY KEY)")
    db.sql(f"CREATE TABLE orders (u int, CONSTRAINT buyer FOREIGN KEY (u) REFERENCES users (id) {rule})")
    for n, flags in ((1, []), (2, ["--replace"])):
        write(tmp_path, {"in/orders.csv": f"u\n{n}\n", "in/users.csv": f"id\n{n}\n"})
        run_copy(tmp_path, "in", db.address(), *flags)
    write(tmp_path, {"users.csv": "id\n2\n3\n", "bad/users.csv": "id\n3\n", "bad/orders.csv": "u\n9\n"})
    run_copy(tmp_path, "users.csv", db.address(), "--replace")
    for bad in ("bad/users.csv", "bad/orders.csv"):
        assert "buyer" in run_copy(tmp_path, bad, db.address(), "--replace", status=1).said
    assert (rows(db, "users"), rows(db, "orders")) == ([("2",), ("3",)], [("2",)])


@pytest.mark.slow
def test_parents_are_loaded_first(db, tmp_path):
    db.sql("CREATE TABLE users (id int PRIMARY KEY)")
    db.sql("CREATE TABLE orders (u int, FOREIGN KEY (u) REFERENCES users (id))")
    write(tmp_path, {"in/orders.csv": "u\n1\n", "in/users.csv": "id\n1\n"})
    run_copy(tmp_path, "in", db.address(), "--replace")
    assert rows(db, "orders") == [("1",)]


@pytest.mark.slow
def test_a_lasting_outage_ends_the_run(tmp_path):
    write(tmp_path, {"out.csv": "old\n"})
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        source = f"postgres://u@127.0.0.1:{closed.getsockname()[1]}/shop/t"
        assert "nothing was replaced" in run_copy(tmp_path, source, "out.csv", "--replace", status=1).said
    assert (tmp_path / "out.csv").read_text() == "old\n"


def test_readers_see_the_old_rows_during_the_load_and_after_a_kill(request, tmp_path):
    db = open_database(request, "postgres")
    db.sql("""CREATE TABLE t (n int); INSERT INTO t VALUES (1); GRANT SELECT ON t TO PUBLIC;
        CREATE TABLE gate AS SELECT 1;
        CREATE FUNCTION hold() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN
          WHILE EXISTS (TABLE gate) LOOP PERFORM pg_sleep(0.05); END LOOP; RETURN NULL; END $$;
        CREATE TRIGGER hold AFTER INSERT ON t EXECUTE FUNCTION hold()""")
    write(tmp_path, {"t.csv": "n\n2\n"})
    with copying(tmp_path, "t.csv", db.address(), "--replace") as copy:
        eventually(lambda: db.sql("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'PgSleep'"), "it has inserted")
        assert rows(db, "t") == [("1",)]
        copy.kill()
    db.sql("DELETE FROM gate")
    assert rows(db, "t") == [("1",)]
    run_copy(tmp_path, "t.csv", db.address(), "--replace", "--data-dir", "data")
    assert rows(db, "t WHERE has_table_privilege('public', 't', 'SELECT')") == [("2",)]


@pytest.mark.parametrize("end", ["kill", "terminate"])
def test_an_unfinished_run_leaves_the_file(tmp_path, end):
    write(tmp_path, {"out": "old\n", "in": "other\n"})
    command = [BINARY, "copy", "-", "out", "--replace"]
    with subprocess.Popen(command, cwd=tmp_path, env=clean_environment({}), stdin=subprocess.PIPE, bufsize=0) as copy:
        copy.stdin.write(b"partial\n")
        eventually((tmp_path / ".out.flexiconnect-new/out").exists, "it is writing")
        assert "another copy is replacing" in run_copy(tmp_path, "in", "out", "--replace", status=1).said
        getattr(copy, end)()
        copy.stdin.close()
        assert copy.wait(30) != 0
    assert (tmp_path / "out").read_text() == "old\n"
    run_copy(tmp_path, *command[2:], stdin=b"new\n")
    assert (tmp_path / "out").read_text() == "new\n"


def test_folders_lose_stale_files_and_keep_foreign_ones(tmp_path):
    install_duckdb(BINARY)
    write(tmp_path, {"by/README": "mine"})
    arguments = ["in.csv", "by/{{ $.k }}.csv", "parts/?format=parquet", "--replace"]
    for text, status in (("k,n\na,1\nb,2\n", 0), ("k,n\nb,3\n", 0), ("k,n\nc,4\nc,5\nd,5,6\n", 1)):
        write(tmp_path, {"in.csv": text})
        run_copy(tmp_path, *arguments, status=status)
    assert visible(tmp_path / "by") == ["README", "b.csv"]
    assert read_parquet(tmp_path / "parts").to_pylist() == [{"k": "b", "n": 3}]
    (tmp_path / "by/photos").mkdir()
    assert "also has the folder photos" in run_copy(tmp_path, *arguments, status=1).said


def test_empty_files_are_valid(tmp_path):
    install_duckdb(BINARY)
    for text in ("a,b\n1,2\n", "a,b\n"):
        write(tmp_path, {"in.csv": text})
        run_copy(tmp_path, "in.csv", "o.parquet", "o.avro", "o.json", "o.jsonl", "o.csv.gz", "--replace")
    assert read_parquet(tmp_path / "o.parquet").to_pydict() == {"a": [], "b": []}
    with avro.datafile.DataFileReader((tmp_path / "o.avro").open("rb"), avro.io.DatumReader()) as reader:
        assert list(reader) == []
    assert [(tmp_path / name).read_text() for name in ("o.json", "o.jsonl")] == ["[]\n", ""]
    assert gzip.decompress((tmp_path / "o.csv.gz").read_bytes()).splitlines() == [b"a,b"]


def test_a_plain_copy_after_a_replacement_doubles_nothing(request, tmp_path):
    db = open_database(request, "sqlite")
    arguments = ["t.csv", db.address(), "out.csv", "--create", "--data-dir", "data"]
    for text, flags in (("n\n1\n", []), ("n\n2\n", ["--replace"]), ("n\n2\n3\n", [])):
        write(tmp_path, {"t.csv": text})
        run_copy(tmp_path, *arguments, *flags)
    assert "--replace" in run_copy(tmp_path, *arguments).said
    assert (rows(db, "t"), (tmp_path / "out.csv").read_text()) == ([("2",), ("3",)], "n\n2\n3\n")
    [mark] = tmp_path.glob("data/copies/*/replaced")
    mark.with_name("replacing").touch()
    assert "no position to resume at" in run_copy(tmp_path, *arguments, status=1).said
    assert "use --replace" in run_copy(tmp_path, *arguments, "--restart").said


@pytest.mark.parametrize("engine", ["mysql", "postgres", "sqlite"])
def test_a_mirror_writes_a_folder_for_each_table(request, tmp_path, engine):
    install_duckdb(BINARY)
    db = open_database(request, engine)
    db.sql("CREATE TABLE orders (id int PRIMARY KEY, total decimal(10,2), day date)")
    db.sql("CREATE TABLE notes (n int)")
    db.sql("INSERT INTO orders VALUES (1, 19.25, '2026-04-03')")
    arguments = ["mirror", db.address(), "lake/?format=parquet", "--once"]
    for change, notes in {"INSERT INTO notes VALUES (7), (7)": [7, 7], "DELETE FROM notes": []}.items():
        db.sql(change)
        done = run_cli(*arguments, cwd=tmp_path)
        assert done.returncode == 0, done.stderr
        assert read_parquet(tmp_path / "lake/notes").to_pydict() == {"n": notes}
    order = (1, decimal.Decimal("19.25"), datetime.date(2026, 4, 3))
    assert [tuple(row.values()) for row in read_parquet(tmp_path / "lake/orders").to_pylist()] == [order]
    assert open_database(request, "duckdb").sql(f"FROM '{tmp_path}/lake/orders/*.parquet'") == [order]
    assert "--once" in run_cli(*arguments[:-1], cwd=tmp_path).stderr
    write(tmp_path, {"lake/orders/other.parquet": ""})
    assert "was not written by a mirror" in run_cli(*arguments, cwd=tmp_path).stderr


def test_files_of_others_stay_although_they_match(tmp_path):
    write(tmp_path, {"in.csv": "k\na\n", "by/budget.csv": "mine", "by/a.csv": "old", "parts/mine.avro": "mine"})
    arguments = ["in.csv", "by/{{ $.k }}.csv", "parts/?format=avro", "--replace"]
    assert "nothing was replaced" in run_copy(tmp_path, *arguments, "--strict", status=1).said
    for _ in range(2):
        said = run_copy(tmp_path, *arguments).said
        assert "[file-kept] by/budget.csv" in said and "[file-kept] parts/mine.avro" in said
    assert [(tmp_path / "by" / name).read_text() for name in ("a.csv", "budget.csv")] == ["k\na\n", "mine"]
    assert visible(tmp_path / "parts")[1:] == ["mine.avro"]


def test_an_unquoted_pattern_overwrites_no_export(tmp_path):
    for name in "ab":
        write(tmp_path, {"in.csv": f"k\n{name}\n"})
        run_copy(tmp_path, "in.csv", f"{name}.csv", "--replace")
    said = run_copy(tmp_path, "a.csv", "b.csv", "shop.db", "--create", "--replace", status=1).said
    assert "quote the pattern" in said and (tmp_path / "b.csv").read_text() == "k\nb\n"
    for _ in range(2):
        run_copy(tmp_path, "a.csv", "c.csv", "shop.db", "--create", "--replace")


def test_a_database_is_not_replaced_as_a_file(tmp_path):
    write(tmp_path, {"t.csv": "n\n1\n"})
    run_copy(tmp_path, "t.csv", "shop.db", "--create")
    assert "is a database" in run_copy(tmp_path, "t.csv", "file:shop.db", "--replace", status=1).said


def test_a_folder_without_files_empties_nothing(tmp_path):
    (tmp_path / "in").mkdir()
    write(tmp_path, {"out.csv": "old\n", "in/2026/t.csv": "n\n1\n"})
    assert "has no files" in run_copy(tmp_path, "in", "out.csv", "--replace", status=1).said
    assert (tmp_path / "out.csv").read_text() == "old\n"


def test_the_first_page_of_several_is_not_published(tmp_path):
    write(tmp_path, {"out.csv": "old\n", "list.json": '{"data":[{"n":1}],"has_more":true}'})
    handler = functools.partial(http.server.SimpleHTTPRequestHandler, directory=tmp_path)
    with http.server.HTTPServer(("127.0.0.1", 0), handler) as api, contextlib.ExitStack() as stack:
        threading.Thread(target=api.serve_forever).start()
        stack.callback(api.shutdown)
        arguments = [f"http://127.0.0.1:{api.server_port}/list.json#items=$.data", "out.csv", "--replace"]
        assert "--silence pages-missed" in run_copy(tmp_path, *arguments, status=1).said
        assert (tmp_path / "out.csv").read_text() == "old\n"
        run_copy(tmp_path, *arguments, "--silence", "pages-missed")
    assert (tmp_path / "out.csv").read_text() == "n\n1\n"


def test_warnings_name_the_destination(tmp_path):
    write(tmp_path, {"in.jsonl": '{"a":1}\n{"a":"x"}\n'})
    said = run_copy(tmp_path, "in.jsonl", "o.avro", "p/?format=avro", "o.cvs", "--replace").said
    assert "warning" in said and "flexiconnect-new" not in said
