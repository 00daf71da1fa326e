# SPDX-License-Identifier: Apache-2.0
"""Folders and buckets: files that stay as they are, the place of the state, and the files that `--keep` adds."""

import csv
import gzip
import io
import json
import os
import shutil
import subprocess
import sys
import threading

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
import pypi
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from s3_server import error
from sql_databases import open_database
from syncing import bucket, csv_file, db, refusal, sync, syncing  # noqa: F401

KEEP = ["--cursor=v", "--keep"]
INNER_STATE = ".snapshot.jsonl.flexiconnect-sync"


class Folder:
    def __init__(self, path):
        self.path = path

    def url(self, key, options=""):
        return f"{self.path}/{key}" + (options and f"?{options}")

    def list(self, prefix):
        names = (str(path.relative_to(self.path)) for path in self.path.rglob("*") if path.is_file())
        return sorted(name for name in names if name.startswith(prefix))

    def get(self, key):
        return (self.path / key).read_bytes()

    def put(self, key, body):
        (self.path / key).parent.mkdir(parents=True, exist_ok=True)
        (self.path / key).write_bytes(body)

    def delete(self, key):
        (self.path / key).unlink()


@pytest.fixture(params=["folder", "bucket"])
def store(request, tmp_path):
    install_duckdb(BINARY)
    return Folder(tmp_path / "store") if request.param == "folder" else request.getfixturevalue("bucket")


@pytest.fixture
def shop(request):
    database = open_database(request, "sqlite", "shop")
    database.sql("CREATE TABLE t (id integer PRIMARY KEY, v integer, name text)")
    database.sql("INSERT INTO t VALUES (1, 1, 'a'), (2, 2, 'b')")
    return database


def writings(store, prefix=""):
    """For each file of rows, what changes whenever it is written."""

    def stamp(key):
        if hasattr(store, "client"):  # a real server, whose times have only seconds
            head = store.client.head_object(Bucket="lake", Key=key)
            return head["LastModified"], head["ETag"]
        return store.objects[key].modified if hasattr(store, "objects") else (store.path / key).stat().st_mtime_ns

    return {key: stamp(key) for key in store.list(prefix) if "flexiconnect" not in key and key != ".ready"}


def stored(store, prefix="lake/t/"):
    """The rows of all files, which must have the same columns."""
    found, layouts = [], set()
    for key in store.list(prefix):
        data = gzip.decompress(store.get(key)) if key.endswith(".gz") else store.get(key)
        if key.endswith(".parquet"):
            table = load_pyarrow().parquet.read_table(io.BytesIO(data))
            layouts.add(str(table.schema.remove_metadata()))
            found += table.to_pylist()
        elif ".csv" in key:
            layouts.add(data.splitlines()[0])
            found += csv.DictReader(io.StringIO(data.decode(), newline=""))
        else:
            found += map(json.loads, data.splitlines())
    assert len(layouts) <= 1
    return sorted(" ".join(str(value) for value in row.values() if value not in (None, "")) for row in found)


@pytest.mark.parametrize(
    ("key", "options"),
    [*(("lake/", f"format={kind}") for kind in ("parquet", "avro", "csv")), ("lake/t.jsonl", ""), ("lake/t.xlsx", "")],
)
def test_equal_content_is_not_written_again(tmp_path, store, shop, key, options):
    command = [tmp_path, shop.address(), store.url(key, options)]
    sync(*command)
    first = writings(store)
    assert sync(*command).counts == (0, 0, 0, 2)
    assert writings(store) == first

    [name] = first
    store.put(name, b"edited")
    assert sync(*command).counts == (2, 0, 2, 0)
    assert store.get(name) != b"edited"
    shop.sql("UPDATE t SET name = 'c' WHERE id = 2")
    before = store.get(name)
    assert sync(*command, "--dry-run").counts == sync(*command).counts == (2, 0, 2, 0)
    assert store.get(name) != before


def test_only_the_changed_files_of_a_template_are_written(tmp_path, store):
    command = [tmp_path, "t.csv", store.url("lake/t/p={{ $.p }}/", "format=parquet")]
    csv_file(tmp_path, "p,n", "a,1", "b,2", "c,3")
    sync(*command)
    first = writings(store)
    csv_file(tmp_path, "p,n", "a,1", "b,5")
    assert sync(*command).counts == (1, 0, 2, 1)
    assert [first[key] == stamp for key, stamp in writings(store).items()] == [True, False]
    csv_file(tmp_path, "p,n", "a,1", "b,x")
    assert sync(*command).counts == (2, 0, 2, 0), "another file's type concerns all"
    assert stored(store) == ["1", "x"]


def test_other_options_or_another_order_are_other_content(tmp_path):
    sync(tmp_path, csv_file(tmp_path, "a,b", "1,2", "3,4"), "out.csv")
    sync(tmp_path, csv_file(tmp_path, "a,b", "3,4", "1,2"), "out.csv")
    assert (tmp_path / "out.csv").read_text() == "a,b\n3,4\n1,2\n"
    sync(tmp_path, "t.csv", "out.csv?delimiter=;")
    assert (tmp_path / "out.csv").read_text() == "a;b\n3;4\n1;2\n"


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_a_table_has_no_order(tmp_path, db):
    db.sql("CREATE TABLE t (id integer PRIMARY KEY); INSERT INTO t VALUES (1), (2)")
    sync(tmp_path, db.address(), "lake/?format=csv")
    db.sql("UPDATE t SET id = 1 WHERE id = 1")
    assert db.sql("SELECT id FROM t") == [(2,), (1,)]
    assert sync(tmp_path, db.address(), "lake/?format=csv").counts == (0, 0, 0, 2)


def test_a_state_within_the_folder_is_read_and_moved_out(tmp_path, store, shop):
    command = [tmp_path, shop.address(), store.url("lake/", "format=jsonl")]
    sync(*command, "--mask=name=1")
    outer, data = store.list("lake/")
    assert (outer, data) == (f"lake/.t{INNER_STATE}", "lake/t/snapshot.jsonl")
    as_of_0_5_0 = {name: value for name, value in json.loads(store.get(outer)).items() if name != "stored"}
    store.put(f"lake/t/{INNER_STATE}", json.dumps(as_of_0_5_0).encode())
    store.delete(outer)
    assert "the last run masked" in refusal(*command)
    sync(*command, "--mask=name=1")
    assert store.list("lake/") == [outer, data]


@pytest.mark.parametrize("denied", [["GET", "PUT"], ["PUT"]])
def test_rights_to_the_folder_alone_are_enough(tmp_path, bucket, shop, denied):
    def deny_outside(request):
        is_inside = (request.key or request.query["prefix"]).startswith("lake/t/")
        return error(403, "AccessDenied") if request.command in denied and not is_inside else None

    bucket.intercept = deny_outside
    command = [tmp_path, shop.address("t"), bucket.url("lake/t/", "format=jsonl"), *KEEP]
    sync(*command)
    shop.sql("INSERT INTO t VALUES (3, 3, 'c')")
    assert sync(*command).counts == (1, 0, 0, 1)
    assert bucket.list("")[0] == f"lake/t/{INNER_STATE}"
    bucket.intercept = lambda request: error(403, "AccessDenied") if request.command == "DELETE" else None
    for _ in range(2):
        assert not sync(*command).table["full_read"]
    assert bucket.get(f"lake/t/{INNER_STATE}") == b""


def test_the_state_of_the_working_directory_stays_within_it(tmp_path, shop):
    (tmp_path / "lake").mkdir()
    sync(tmp_path / "lake", shop.address("t"), "./?format=jsonl")
    assert [path.parent.name for path in tmp_path.rglob("*.flexiconnect-sync")] == ["lake"]


@pytest.mark.slow
def test_other_programs_read_a_table_by_its_folder(tmp_path, shop):
    install_duckdb(BINARY)
    sync(tmp_path, shop.address(), "parts/v={{ $.v }}/?format=parquet")
    for change in ("SELECT 1", "INSERT INTO t VALUES (3, 3, 'c')", "ALTER TABLE t ADD n integer DEFAULT 7"):
        shop.sql(change)
        sync(tmp_path, shop.address(), "lake/?format=parquet", *KEEP)
    packages = ["polars==2.2.0", "polars-runtime-32==2.2.0", "pyarrow==27.0.0", "duckdb==2.0.1"]
    folders = [str(pypi.folder_of(package, "--no-compile")) for package in packages]
    code = """
import duckdb, polars, pyarrow.parquet
rows = [(1, 1, "a", 7), (2, 2, "b", 7), (3, 3, "c", 7)]
assert sorted(polars.read_parquet("lake/t").rows()) == rows
assert sorted(duckdb.sql("FROM read_parquet('lake/t')").fetchall()) == rows
assert sorted(tuple(row.values()) for row in pyarrow.parquet.read_table("lake/t").to_pylist()) == rows
assert polars.read_parquet("parts").height == 2
"""
    subprocess.run([sys.executable, "-c", code], cwd=tmp_path, env={"PYTHONPATH": os.pathsep.join(folders)}, check=True)


@pytest.mark.parametrize("options", ["format=parquet", "format=jsonl", "format=csv&compression=gzip"])
def test_a_folder_holds_each_version_once(tmp_path, store, shop, options):
    def night(*changes, flags=KEEP):
        for change in changes:
            shop.sql(change)
        machine = tmp_path / f"machine{len(list(tmp_path.iterdir()))}"
        machine.mkdir()
        return sync(machine, shop.address(), store.url("lake/", options), *flags)

    night(flags=[])
    assert night("INSERT INTO t VALUES (3, 3, 'c')").counts == (1, 0, 0, 2), "over a snapshot"
    before = writings(store)
    assert (night().counts, writings(store)) == ((0, 0, 0, 1), before)
    changed = night("UPDATE t SET v = 4, name = 'A' WHERE id = 1", "DELETE FROM t WHERE id = 2")
    assert (changed.counts, changed.table["full_read"]) == ((1, 0, 0, 1), False)
    assert before.items() < writings(store).items() and len(writings(store)) == 3
    assert stored(store) == ["1 1 a", "1 4 A", "2 2 b", "3 3 c"]

    assert night("UPDATE t SET name = 'C' WHERE id = 3", flags=["--keep"]).counts == (0, 1, 0, 1)
    assert stored(store) == ["1 1 a", "1 4 A", "2 2 b", "3 3 C"]
    assert night("ALTER TABLE t ADD n integer DEFAULT 7").table["added"] == ["n"]
    assert stored(store) == ["1 1 a", "1 4 A 7", "2 2 b", "3 3 C 7"]
    night("INSERT INTO t VALUES (5, 5, 'e', 'word')")
    assert night(flags=["--keep"]).counts == (0, 0, 0, 3)
    assert stored(store) == ["1 1 a", "1 4 A 7", "2 2 b", "3 3 C 7", "5 5 e word"]

    for flags in ([], ["--cursor=v"]):
        assert "--keep has added files" in refusal(tmp_path, shop.address(), store.url("lake/", options), *flags)
    assert night(flags=["--cursor=v", "--force"]).counts == (3, 0, 5, 0)
    assert stored(store) == ["1 4 A 7", "3 3 C 7", "5 5 e word"]


def test_a_run_reads_only_the_files_that_may_have_its_rows(tmp_path, bucket, shop):
    def downloads(change):
        keys = []
        bucket.intercept = lambda request: keys.append(request.key) if request.command == "GET" else None
        shop.sql(change)
        sync(tmp_path, shop.address(), bucket.url("lake/", "format=jsonl"), *KEEP)
        return [key.removeprefix("lake/t/") for key in keys if key.endswith(".jsonl")]

    assert downloads("SELECT 1") == downloads("SELECT 2") == downloads("INSERT INTO t VALUES (4, 4, 'd')") == []
    assert downloads("INSERT INTO t VALUES (3, 3, 'late')") == ["update-000001.jsonl"]
    assert stored(bucket) == ["1 1 a", "2 2 b", "3 3 late", "4 4 d"]


@pytest.mark.parametrize("is_applied", [False, True])
@pytest.mark.parametrize("fatal_write", range(5))
def test_a_kill_doubles_and_loses_nothing(tmp_path, bucket, shop, fatal_write, is_applied):
    command = [tmp_path, shop.address(), bucket.url("lake/", "format=csv"), *KEEP]
    sync(*command)
    shop.sql("INSERT INTO t VALUES (3, 3, 'c')")
    sync(*command)
    shop.sql("ALTER TABLE t ADD n integer DEFAULT 7")
    shop.sql("INSERT INTO t VALUES (4, 4, 'd', 8)")
    writes, is_reached, is_killed = iter(range(100)), threading.Event(), threading.Event()

    def hold(request):
        if request.command == "GET" or next(writes) != fatal_write:
            return None
        if is_applied:
            request.apply()
        is_reached.set()
        is_killed.wait(60)
        return error(500, "InternalError")

    bucket.intercept = hold
    with syncing(*command):
        assert is_reached.wait(60)
    is_killed.set()
    shop.sql("INSERT INTO t VALUES (5, 5, 'e', 9)")
    sync(*command)
    assert stored(bucket) == ["1 1 a 7", "2 2 b 7", "3 3 c 7", "4 4 d 8", "5 5 e 9"]
    assert not sync(*command).table["full_read"]


@pytest.mark.parametrize("held_write", range(3))
def test_overlapping_runs_add_a_row_once(tmp_path, bucket, shop, held_write):
    command = [tmp_path, shop.address(), bucket.url("lake/", "format=jsonl"), *KEEP]
    sync(*command)
    shop.sql("INSERT INTO t VALUES (3, 3, 'c')")
    writes, is_held, may_pass = iter(range(100)), threading.Event(), threading.Event()

    def hold(request):
        if request.command == "PUT" and next(writes) == held_write:
            is_held.set()
            may_pass.wait(60)

    bucket.intercept = hold
    with syncing(*command) as older:
        assert is_held.wait(60)
        shop.sql("INSERT INTO t VALUES (4, 4, 'd')")
        sync(*command)
        may_pass.set()
        said = older.communicate(timeout=120)
    assert older.returncode == 0, said
    assert stored(bucket) == ["1 1 a", "2 2 b", "3 3 c", "4 4 d"]


def test_lost_files_and_a_lost_state_are_made_good(tmp_path, store, shop):
    command = [tmp_path, shop.address(), store.url("lake/", "format=parquet"), *KEEP]
    sync(*command)
    shop.sql("INSERT INTO t VALUES (3, 3, 'c')")
    sync(*command)
    store.delete("lake/t/snapshot.parquet")
    assert sync(*command).counts == (2, 0, 0, 1)
    store.delete(store.list("lake/.t")[0])
    shop.sql("DELETE FROM t WHERE id = 1")
    assert "To add to its rows, add --force" in refusal(*command)
    assert sync(*command, "--force").counts == (0, 0, 0, 2)
    assert stored(store) == ["1 1 a", "2 2 b", "3 3 c"]


def test_an_empty_table_gets_its_first_rows(tmp_path, store, shop):
    command = [tmp_path, shop.address(), store.url("lake/", "format=parquet"), *KEEP]
    shop.sql("DELETE FROM t")
    sync(*command)
    first = writings(store)
    sync(*command)
    assert writings(store) == first != {}
    shop.sql("INSERT INTO t VALUES (1, NULL, 'a')")
    assert [sync(*command).counts for _ in range(2)] == [(1, 0, 0, 0), (0, 0, 0, 1)]
    assert stored(store) == ["1 a"]


@pytest.mark.parametrize("kind", ["parquet", "csv", "tsv", "jsonl"])
@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_old_rows_keep_their_values_when_their_file_is_written_again(tmp_path, db, kind):
    install_duckdb(BINARY)
    db.sql(
        """CREATE TABLE t (id uuid PRIMARY KEY, v timestamptz, a numeric(9,2), b numeric, c float8, d bytea, e jsonb,
        f integer[], g varchar(9), h text, i date, j boolean, k interval, l time, m real);
        INSERT INTO t VALUES (lpad('1', 32, '0')::uuid, '2020-01-01 10:00:00.25Z', 1.50, 0.125, -1e-7, '\\x00ff',
        '{"a":[1]}', '{1,NULL}', '', E'=1,"\\\\"\\n', '2020-02-29', true, '-1 day', '10:00', 0.1);
        INSERT INTO t (id, v, e, h) VALUES (lpad('2', 32, '0')::uuid, '2020-01-01Z', 'null', ' 007')"""
    )
    command = [tmp_path, db.address(), f"lake/?format={kind}", *KEEP]
    sync(*command)
    db.sql("INSERT INTO t (id, v) VALUES (lpad('3', 32, '0')::uuid, '2020-01-02Z')")
    snapshot = tmp_path / f"lake/t/snapshot.{kind}"
    written = snapshot.stat().st_mtime_ns
    assert sync(*command).counts == (1, 0, 0, 1) and snapshot.stat().st_mtime_ns == written
    db.sql("ALTER TABLE t ADD z integer")
    assert sync(*command).counts == (0, 0, 0, 3)
    sync(tmp_path, db.address(), f"plain/?format={kind}")
    if kind == "parquet":
        assert stored(Folder(tmp_path)) == stored(Folder(tmp_path), "plain/t/")
    elif kind != "jsonl":
        assert (tmp_path / f"plain/t/snapshot.{kind}").read_bytes().startswith(snapshot.read_bytes())


def test_an_api_adds_its_changes(tmp_path, make_api):
    items = [{"id": 1, "v": 10}, {"id": 2, "v": 20}]
    api = make_api(lambda request: [item for item in items if item["v"] >= int(request.query.get("since", 0))])
    command = [tmp_path, f"{api.url}/t#since_param=since", "lake/t/?format=jsonl", "--key=id", *KEEP]
    sync(*command)
    items[0]["v"] = 30
    assert not sync(*command).table["full_read"]
    assert stored(Folder(tmp_path)) == ["1 10", "1 30", "2 20"]


def test_what_keep_refuses(tmp_path):
    csv_file(tmp_path, "id,n", "1,a", "1,a", "2,b")
    assert "--keep needs a key" in refusal(tmp_path, "t.csv", "lake/?format=csv", "--keep")
    for destination in ("out.csv", "lake/{{ $.n }}/?format=csv", "lake/?format=avro", "lake/?format=csv&header=no"):
        assert "--keep needs" in refusal(tmp_path, "t.csv", destination, "--key=id", "--keep")
    command = [tmp_path, "t.csv", "lake/?format=csv", "--key=id", "--keep"]
    assert sync(*command).counts == (2, 0, 0, 0)
    csv_file(tmp_path, "id,n", "3,c", "3,d")
    assert "t.csv:3 repeats the key (id) of t.csv:2" in refusal(*command)
    csv_file(tmp_path, "id,n", "3,c", ",d")
    assert "t.csv:3: the key (id) is empty" in refusal(*command)
    csv_file(tmp_path, "id", "1", name="u.csv")
    assert "erase values of n" in refusal(tmp_path, "u.csv", *command[2:])
    assert stored(Folder(tmp_path), "lake/") == ["1 a", "2 b"]


def test_the_first_format_of_the_file_state_is_read(tmp_path):
    command = [tmp_path, csv_file(tmp_path, "id,v", "1,5"), "lake/?format=csv", "--key=id", *KEEP]
    sync(*command)
    state = tmp_path / ".lake.snapshot.csv.flexiconnect-sync"
    shutil.rmtree(tmp_path / "lake")
    Folder(tmp_path).put("lake/snapshot.csv", b"unread")
    os.utime(tmp_path / "lake/snapshot.csv", ns=(0, 1_000))
    sample = (
        '{"files":{"snapshot.csv":{"version":"6-1000","rows":1,"newest":"00000000000000000005"}},'
        '"cursor":"v","types":"","header":["id","v"],"recent":["2au63p1z9vxft"]}'
    )
    state.write_text(json.dumps(json.loads(state.read_text()) | {"stored": json.loads(sample)}))
    csv_file(tmp_path, "id,v", "1,5", "2,6")
    assert sync(*command).counts == (1, 0, 0, 1)
    assert (tmp_path / "lake/snapshot.csv").read_bytes() == b"unread"


@pytest.mark.parametrize("format", ["parquet", "csv", "jsonl"])
@pytest.mark.parametrize("types", [("timestamp", "timestamptz"), ("timestamptz", "timestamp")], ids="-".join)
def test_a_version_is_stored_once_after_its_cursor_gets_another_type(request, tmp_path, format, types):
    install_duckdb(BINARY)
    source = open_database(request, "postgres")
    source.sql(f"CREATE TABLE t (id int PRIMARY KEY, v {types[0]}); INSERT INTO t VALUES (1, '2020-01-01 10:00Z')")
    command = [tmp_path, source.address("t"), f"lake/?format={format}", *KEEP]
    sync(*command)
    source.sql("INSERT INTO t VALUES (2, '2020-01-02 10:00Z')")
    sync(*command)
    source.sql(f"ALTER TABLE t ALTER v TYPE {types[1]} USING v AT TIME ZONE 'UTC'")
    assert sync(*command)["inserted"] == 0
    assert sync(*command).counts[:3] == (0, 0, 0)
    sync(tmp_path, f"lake/*.{format}", "all.jsonl", "--table=t")
    lines = (tmp_path / "all.jsonl").read_text().splitlines()
    assert sorted(int(json.loads(line)["id"]) for line in lines) == [1, 2]


@pytest.mark.parametrize("flags", [["--key=id", "--cursor=v"], ["--key=v"]], ids=["cursor", "key"])
def test_a_version_is_stored_once_in_any_spelling_of_its_time(tmp_path, flags):
    for time in ("2020-01-01 10:00:00", "2020-01-01T10:00:00.000000", "2020-01-01T10:00:00Z"):
        sync(tmp_path, csv_file(tmp_path, "id,v", f"1,{time}"), "lake/?format=csv", "--keep", *flags)
        assert [path.read_text().count("\n") for path in (tmp_path / "lake").glob("*.csv")] == [2]


def test_a_followed_source_is_read_like_any_other(store, tmp_path):
    def command(pattern, options="follow=yes"):
        return tmp_path, store.url(pattern, options), "a.db", "--table=t", "--key=id", "--keep"

    store.put("in/other.txt", b"x\n")
    for pattern in ("in/*.csv", "in/a.csv"):
        assert "follow=yes" not in refusal(*command(pattern))
    store.put("in/a.csv", b"id\n1\n2")
    assert sync(*command("in/*.csv")).counts == (2, 0, 0, 0)
    assert sync(*command("in/*.csv", "")[:-1]).counts == (0, 0, 0, 2)
