# SPDX-License-Identifier: Apache-2.0
"""A run with `--partition` owns the rows that have its value, and no others."""

import contextlib
import ctypes
import io
import json
import select

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb, load_pyarrow
from program import BINARY
from sql_databases import open_database
from syncing import bucket, csv_file, dwh, refusal, rows, sync, syncing  # noqa: F401


def test_tenants_share_ids_and_delete_only_their_own_rows(dwh):
    def tenant(name, lines):
        return dwh.load(lines, "--key=id", f"--partition=region={name}", name=f"{name}.csv")

    assert tenant("NA", "id,v|1,a|2,b").table["key"] == ["region", "id"]
    assert tenant("o'c", "id,v|1,c|3,d").counts == (2, 0, 0, 0)
    assert tenant("NA", "id,v|1,e").counts == (0, 1, 1, 0)
    assert "--force" in dwh.refuse("id,v|7,x", "--partition=region=NA", name="other.csv")
    assert "--partition region" in dwh.refuse("id,v,region|1,e,NA", name="NA.csv")
    assert "columns-unrelated" in dwh.refuse("error|try later", "--partition=region=new")
    assert dwh.texts("region, id, v") == ["NA 1 e", "o'c 1 c", "o'c 3 d"]
    assert dwh.load("id,v,region|1,e,NA", "--force", name="NA.csv").counts == (0, 0, 2, 1)
    assert tenant("o'c", "id,v|1,c").counts == (1, 0, 0, 0)


def test_snapshots_without_a_key(dwh):
    dwh.load("sku,n|a,1|a,1", "--partition=day=2026-03-01")
    dwh.load("sku,n|a,2|b,3", "--partition=day=2026-03-02")
    assert dwh.load("sku,n|a,1|a,1", "--partition=day=2026-03-01").counts == (0, 0, 0, 2)
    assert dwh.load("sku,n|a,many", "--partition=day=2026-03-02").counts == (1, 0, 2, 0)
    assert dwh.load("sku,n", "--partition=day=2026-03-03").counts == (0, 0, 0, 0)
    assert "--force" in dwh.refuse("sku,n|a,1")
    assert "--force" in dwh.refuse("sku,n", "--partition=day=2026-03-01")
    assert dwh.texts("day, sku, n") == ["2026-03-01 a 1", "2026-03-01 a 1", "2026-03-02 a many"]


def test_a_backfill_and_a_row_that_moves(dwh):
    dwh.load("id,m,v|1,1,a|2,1,b|3,2,c|4,2,d", "--key=id")
    now = "id,m,v|1,1,A|3,1,c|4,2,D|5,1,e|6,1,f"
    assert 't.csv:4: column "m": "2" is not in the partition m=1' in dwh.refuse(now, "--partition=m=1")
    backfill = ["--partition=m=1", "--where=$.m = 1"]
    assert "if they have moved, add --force" in dwh.refuse(now, *backfill)
    backfill.append("--force")
    assert dwh.load(now, *backfill, "--dry-run").counts == dwh.load(now, *backfill).counts == (2, 2, 1, 0)
    assert dwh.texts("id, m, v") == ["1 1 A", "3 1 c", "4 2 d", "5 1 e", "6 1 f"]
    assert dwh.load(now.removesuffix("|6,1,f")).counts == (0, 1, 1, 3), "the same source needs no --force"


def test_a_key_without_the_column_is_refused(dwh):
    dwh.load("id,v|1,a", "--key=id")
    assert 'lacks the column "region"' in dwh.refuse("id,v|1,b", "--key=id", "--partition=region=eu", "--force")
    assert dwh.texts("*") == ["1 a"]


def test_values_that_only_look_alike_are_different_partitions(dwh):
    values = ["0", "x", "00", "1.10", "1.1"]
    for value in values:
        dwh.load("v|a", f"--partition=p={value}")
    assert dwh.texts("p") == sorted(values)


@pytest.mark.extended_unless(dwh=["postgres"])
def test_partitions_run_at_once(dwh, tmp_path):
    if dwh.engine == "adbc_clickhouse":
        pytest.skip("only one process can open chDB")
    for count in (300, 200):
        source = csv_file(tmp_path, "id,v", *(f"{number},{count}" for number in range(count)))
        with contextlib.ExitStack() as stack:
            command = [tmp_path, source, dwh.address("t"), "--key=id"]
            runs = [stack.enter_context(syncing(*command, f"--partition=p={name}")) for name in "abc"]
            said = [run.communicate(timeout=120) for run in runs]
        assert [run.returncode for run in runs] == [0, 0, 0], said
        assert dwh.texts("p, id, v") == sorted(f"{name} {number} {count}" for name in "abc" for number in range(count))


@pytest.mark.extended
@pytest.mark.parametrize("dwh", ["adbc_duckdb"], indirect=True)
def test_a_run_waits_for_a_file_that_another_is_creating(dwh, tmp_path):
    libc, closed = ctypes.CDLL(None), 0x18  # IN_CLOSE
    file = tmp_path / "dwh.duckdb"
    dwh.load("id|2")
    finished = file.rename(tmp_path / "finished.duckdb")
    file.write_bytes(b"")
    with open(libc.inotify_init(), "rb", buffering=0) as events:
        libc.inotify_add_watch(events.fileno(), bytes(file), closed)
        with syncing(tmp_path, csv_file(tmp_path, "id", "1"), dwh.address("t")) as run:
            for _ in range(4):  # more than one attempt needs
                assert select.select([events], [], [], 20)[0], run.communicate(timeout=60)
                events.read(4096)
            finished.replace(file)
            said = run.communicate(timeout=60)
    assert run.returncode == 0, said
    assert dwh.texts("id") == ["1"]


@pytest.mark.parametrize("dwh", ["sqlite"], indirect=True)
def test_a_note_names_the_flag(dwh):
    dwh.load("id,v|1,a|2,b", "--key=id")
    assert "partition-suggested" in dwh.load("id,v|1,a|2,b", "--where=$.id = 1").codes
    assert "partition-suggested" in dwh.load("id,v|1,c", "--keep", name="us.csv").codes
    assert "partition-suggested" not in dwh.load("id,v|1,d", "--keep", name="us.csv").codes


def test_the_key_of_several_tables_takes_the_column_of_a_step(request, tmp_path):
    shop = open_database(request, "sqlite")
    for name in "ab":
        shop.sql(f"CREATE TABLE {name} AS SELECT 1 AS id")
    done = sync(tmp_path, shop.address(), "out.db", "--step=set $.shop = 'eu'", "--key=shop,id")
    assert [table["key"] for table in done["tables"]] == [["shop", "id"]] * 2


@pytest.mark.parametrize("dwh", ["sqlite"], indirect=True)
def test_the_states_of_a_partition_keep_their_form(dwh):
    dwh.load("id,v,pin|1,a,7", "--key=id", "--partition=Region=eu", "--exclude-column=pin")
    states = {name: json.loads(state) for name, state in rows(dwh, "name, state", "flexiconnect_syncs")}
    assert (
        states["t"].items() >= {"run": 1, "partition_column": "region", "shared_run": 0, "has_other_rows": True}.items()
    )
    assert states["t/region=eu"].items() >= {"run": 1, "adds_partition": True, "excluded": ["pin"]}.items()


def test_a_folder_gets_a_subfolder_for_each_partition(tmp_path):
    install_duckdb(BINARY)
    load_pyarrow()
    import pyarrow.parquet

    def stored():
        return sorted(tuple(row.values()) for row in pyarrow.parquet.read_table(tmp_path / "t").to_pylist())

    lake = "t/?format=parquet"
    sync(tmp_path, csv_file(tmp_path, "id", "1"), lake, "--partition=p=a/b")
    sync(tmp_path, csv_file(tmp_path, "id,p", "1,c", "2,c"), lake, "--partition=p=c")
    assert sync(tmp_path, csv_file(tmp_path, "id", "1"), lake, "--partition=p=a/b").counts == (0, 0, 0, 1)
    assert "--force" in refusal(tmp_path, csv_file(tmp_path, "id,p", "1,c", "2,c"), lake)
    assert stored() == [(1, "a/b"), (1, "c"), (2, "c")]
    assert list((tmp_path / "t").rglob(".*")) == []
    sync(tmp_path, "t.csv", lake, "--force")
    assert "read twice" in refusal(tmp_path, "t.csv", lake, "--partition=p=c", "--force")
    assert stored() == [(1, "c"), (2, "c")]
    assert "--partition needs" in refusal(tmp_path, "t.csv", "out.csv", "--partition=p=c")


def test_partitions_in_a_bucket(tmp_path, bucket):
    command = [tmp_path, csv_file(tmp_path, "id", "1"), bucket.url("t/") + "&format=csv"]
    for name in "ab":
        sync(*command, f"--partition=p={name}")
    assert "--force" in refusal(*command)
    assert bucket.get("t/p=b/snapshot.csv").split() == [b"id,p", b"1,b"]
    sync(*command, "--force")
    assert list(bucket.list("t/")) == ["t/snapshot.csv"]


def test_a_new_partition_reports_a_missing_column(dwh):
    dwh.load("id,n|1,5", "--partition=d=1")
    assert "missing n" in dwh.refuse("id|1", "--partition=d=2", "--strict", name="u.csv")


@pytest.mark.parametrize("flags", [[], ["--keep", "--key=id"]])
@pytest.mark.parametrize("store", ["folder", "bucket"])
@pytest.mark.extended_unless(store=["folder"])
def test_parquet_partitions_share_their_columns(request, tmp_path, store, flags):
    install_duckdb(BINARY)
    load_pyarrow()
    import pyarrow.parquet

    server = store == "bucket" and request.getfixturevalue("bucket")

    def command(day, *lines):
        lake = server.url("t/") + "&format=parquet" if server else "t/?format=parquet"
        return tmp_path, csv_file(tmp_path, *lines, name=f"{day}.csv"), lake, f"--partition=d={day}", *flags

    def stored():
        files = [io.BytesIO(server.get(key)) for key in server.list("t/")] if server else tmp_path.glob("t/*/*")
        whole = pyarrow.concat_tables(pyarrow.parquet.ParquetFile(file).read() for file in files)  # needs one schema
        return sorted(tuple(row.values()) for row in whole.to_pylist())

    sync(*command(0, "id,p"))
    sync(*command(1, "id,p", "1,10"))
    sync(*command(2, "id,p", "2,10.75"))
    assert stored() == [(1, 10), (2, 10.75)]
    assert "to text in all partitions" in refusal(*command(3, "id,p", "3,tbc"))
    with syncing(*command(3, "id,q", "3,a")) as one, syncing(*command(4, "id,p", "4,0.125")) as other:
        assert [json.loads(run.communicate(timeout=120)[0])["error"] for run in (one, other)] == ["", ""]
    sync(*command(1, "id,p", "1,11"))
    assert sync(*command(1, "id,p", "1,11")).counts == (0, 0, 0, 1)
    assert stored() == [(1, 11, None), (2, 10.75, None), (3, None, "a"), (4, 0.125, None)]
    name = ".t.partitions.flexiconnect-sync"
    state = json.loads(server.get(name) if server else (tmp_path / name).read_bytes())
    assert "d=1/snapshot.parquet" in state["stored"]["files"]
