# SPDX-License-Identifier: Apache-2.0
"""Partitioned folders on disk and on S3, and stores that refuse uploads."""

import base64
import datetime
import decimal
import hashlib
import json
import types
import uuid

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import append_lines, execute_sql, json_lines, run_copy
from duckdb_system import load_duckdb
from mock_api import make_api  # noqa: F401
from s3_server import BUCKET, Minio, error
from test_parquet import pa  # noqa: F401
from test_s3 import mock, pytestmark, store  # noqa: F401

# ruff: noqa: F811

CITIES = ["Köln", "a/b", "../..", "100%41", "50%", "5% off", "a=b?c", "New York+", "", None]
ROWS = [{"n": n, "year": 2025 + n % 2, "city": city} for n, city in enumerate(CITIES)]
INPUT = "".join(json.dumps(row) + "\n" for row in ROWS).encode()


@pytest.fixture(params=["disk", "s3"])
def lake(request, store, tmp_path):
    root = uuid.uuid4().hex

    def put(name, content):
        if request.param == "s3":
            return store.put(f"{root}/{name}", content)
        (tmp_path / root / name).parent.mkdir(parents=True, exist_ok=True)
        return (tmp_path / root / name).write_bytes(content)

    return types.SimpleNamespace(
        put=put,
        kind=request.param,
        url=lambda rest="": store.url(root + rest) if request.param == "s3" else root + rest,
    )


def by_number(rows):
    return sorted(rows, key=lambda row: int(row["n"]))


def read(folder, source):
    return by_number(json_lines(run_copy(folder, source, "-", "--data-dir=data", "--drain").stdout))


@pytest.mark.parametrize("extension", ["parquet", "jsonl"])
def test_our_own_partitions_are_read_again(lake, pa, tmp_path, extension):
    run_copy(tmp_path, "-", lake.url("/year={{ $.year }}/city={{ $.city }}/rows." + extension), stdin=INPUT)
    assert read(tmp_path, lake.url()) == ROWS
    assert read(tmp_path, lake.url()) == []
    assert read(tmp_path, lake.url("/year=2025")) == ROWS[::2]


def test_pyarrow_and_duckdb_read_our_partitions(pa, tmp_path):
    run_copy(tmp_path, "-", "lake/year={{ $.year }}/city={{ $.city }}/?format=parquet", stdin=INPUT)
    assert by_number(pa.parquet.read_table(tmp_path / "lake").to_pylist()) == ROWS
    found = load_duckdb().sql(f"SELECT n, year, city FROM '{tmp_path}/lake/**/*.parquet' ORDER BY n").fetchall()
    assert found == [tuple(row.values()) for row in ROWS]


@pytest.mark.parametrize("extension", ["parquet", "avro"])
def test_partition_columns_reach_typed_destinations(pa, tmp_path, extension):
    run_copy(tmp_path, "-", "lake/m={{ $.n }}/rows." + extension, stdin=b'{"n":1}\n')
    run_copy(tmp_path, "lake", "out.avro", "out.parquet", "out.db?table=t&create=yes")
    for source in ("out.avro", "out.parquet", "out.db?table=t"):
        assert read(tmp_path, source) == [{"n": 1, "m": 1}]


def test_partition_fields_keep_their_values_and_places(lake, pa, tmp_path):
    rows = b'{"zip":"12345","n":1,"v":1.5,"w":1}\n{"zip":"12345","n":2,"v":"true","w":1}\n'
    rows += b'{"zip":"12345","n":3,"v":true,"w":1}\n'
    run_copy(tmp_path, "-", lake.url("/v={{ $.v }}/zip={{ $.zip }}/rows.parquet"), stdin=rows)
    assert sorted(run_copy(tmp_path, lake.url(), "-").stdout.splitlines()) == rows.splitlines()


def test_partition_fields_keep_their_declared_types(pa, tmp_path):
    table = pa.table({"zip": ["12345"], "n": [1], "day": [datetime.date(2026, 1, 2)], "v": [decimal.Decimal("1.50")]})
    pa.parquet.write_table(table, tmp_path / "in.parquet")
    run_copy(tmp_path, "in.parquet", "lake/day={{ $.day }}/zip={{ $.zip }}/v={{ $.v }}/?format=parquet")
    run_copy(tmp_path, "lake", "out.parquet")
    assert pa.parquet.read_table(tmp_path / "out.parquet").equals(table)
    [file] = tmp_path.glob("lake/**/*.parquet")
    stored = pa.parquet.read_metadata(file).metadata[b"flexiconnect.partition"]
    assert stored.startswith(b'{"zip":{"position":0,"value":"12345","type":"text"},')


def test_arrow_may_partition_our_rows_anew(pa, tmp_path):
    run_copy(tmp_path, "-", "lake/year={{ $.year }}/?format=parquet", stdin=INPUT)
    pa.parquet.write_to_dataset(pa.parquet.read_table(tmp_path / "lake"), tmp_path / "new", partition_cols=["year"])
    assert read(tmp_path, "new") == ROWS


@pytest.mark.parametrize("is_of_0_3_0", [True, False])
def test_a_destination_keeps_the_columns_with_which_it_began(pa, tmp_path, is_of_0_3_0):
    def write(number):
        append_lines(tmp_path / "in.jsonl", [b'{"n":1,"k":%d}' % number])
        run_copy(tmp_path, "in.jsonl", "lake/k={{ $.k }}/rows.parquet", "--data-dir=data")
        return pa.parquet.read_schema(tmp_path / f"lake/k={number}/rows.parquet").names

    write(0)
    [[stored]] = execute_sql(tmp_path, "SELECT progress FROM journal_cursors")
    plan = b"\3\0\0\0\7objects"
    assert plan in stored
    if is_of_0_3_0:
        execute_sql(tmp_path, f"UPDATE journal_cursors SET progress = x'{stored.replace(plan, bytes(2)).hex()}'")
    assert write(1) == write(2) == (["n", "k"] if is_of_0_3_0 else ["n"])


def test_a_field_that_differs_from_its_folder_is_kept(pa, tmp_path):
    rows = b'{"n":1,"c":"DE"}\n{"n":2,"c":"de"}\n'
    run_copy(tmp_path, "-", "lake/c={{ lower($.c) }}/?format=parquet", stdin=rows)
    assert read(tmp_path, "lake") == json_lines(rows)


def test_markers_and_other_subfolders_are_skipped(lake, tmp_path):
    for name in ("_SUCCESS", "m=09/_committed_1", "m=09/_started_1", "_temporary/0/m=09/a.jsonl", "done/a.jsonl"):
        lake.put(name, b'{"n":9}\n')
    lake.put("m=09/_mine.csv", b"n\n1\n")
    lake.put("m=10/a.jsonl", b'{"n":2}\n{"n":3,"m":"own"}\n')
    rows = [{"n": "1", "m": "09"}, {"n": 2, "m": "10"}, {"n": 3, "m": "own"}]
    done = run_copy(tmp_path, lake.url(), "-")
    assert json_lines(done.stdout) == rows
    assert "end the path with /**" in done.said
    assert read(tmp_path, lake.url("/**")) == [*rows, {"n": 9}]


@pytest.mark.parametrize("pattern", ["", "/*", "/**"])
def test_the_files_that_windows_hides_are_skipped(lake, tmp_path, pattern):
    for name in ("~$a.xlsx", "Thumbs.db", "desktop.ini"):
        lake.put(name, b'{"n":9}\n')
    lake.put("~a.jsonl", b'{"n":1}\n')
    assert read(tmp_path, lake.url(pattern)) == [{"n": 1}]


@pytest.mark.parametrize("was_empty", [False, True])
def test_a_position_of_0_3_0_keeps_its_files_and_fields(lake, tmp_path, was_empty):
    lake.put("a.jsonl", b'{"n":1}\n')
    read(tmp_path, lake.url())
    new, old = (b"ps1", b"s1") if lake.kind == "s3" else (b"v3 ", b"v2 ")
    [[stored]] = execute_sql(tmp_path, "SELECT CAST(checkpoint AS BLOB) FROM journal_sources")
    assert stored.startswith(new)
    if was_empty:
        lake.put("a.jsonl", b"")
        stored = new + bytes(2 if lake.kind == "s3" else 1)
    execute_sql(tmp_path, f"UPDATE journal_sources SET checkpoint = x'{(old + stored[3:]).hex()}'")
    for number, folder in enumerate(("k=1/", "done/", "")):
        lake.put(folder + "b.jsonl", b'{"n":%d}\n' % number)
        assert read(tmp_path, lake.url()) == ([{"n": number}] if lake.kind == "s3" or not folder else [])


@pytest.mark.parametrize(("log", "data"), [("_delta_log/0.json", ""), ("metadata/v1.metadata.json", "data/")])
def test_a_table_with_a_log_is_warned_of(lake, pa, tmp_path, log, data):
    pa.parquet.write_table(pa.table({"n": [1]}), tmp_path / "t")
    lake.put(data + "k=a/0.parquet", (tmp_path / "t").read_bytes())
    lake.put(log, b'{"n":9}\n')
    for rest in ("/" + data, "/**/*.parquet"):
        done = run_copy(tmp_path, lake.url(rest), "-")
        assert (done.stdout, done.said.count("[table-log-ignored]")) == (b'{"n":1,"k":"a"}\n', 1)


def test_a_folder_cannot_be_copied_into_its_own_partitions(tmp_path):
    (tmp_path / "lake").mkdir()
    for destination in ("lake/k=1/a.jsonl", "lake/k={{ $.k }}/a.jsonl"):
        assert "read again" in run_copy(tmp_path, "lake", destination, status=1).said


@pytest.mark.slow
def test_object_lock_in_minio(tmp_path):
    server = Minio(tmp_path)
    server.start()
    try:
        for line in (b"1\n", b"2\n"):
            run_copy(tmp_path, "-", server.url("out/a.jsonl"), "--no-wait", stdin=line)
        assert server.client.head_object(Bucket=BUCKET, Key="out/a.jsonl")["ObjectLockMode"] == "COMPLIANCE"
        assert run_copy(tmp_path, server.url("out"), "-").stdout == b"1\n2\n"
    finally:
        server.kill()


def test_object_lock_and_a_store_without_conditional_writes(mock, tmp_path):
    def intercept(request):
        if request.command != "PUT":
            return None
        if "if-none-match" in request.headers:
            return error(501, "NotImplemented")
        if request.headers["content-md5"] != base64.b64encode(hashlib.md5(request.body).digest()).decode():
            return error(400, "InvalidRequest")
        mock.put(request.key, request.body)
        return request.refusal() or (200, b"", {"etag": '"1"'})

    mock.intercept = intercept
    for line in (b"1\n", b"2\n"):
        run_copy(tmp_path, "-", mock.url("a.jsonl"), "--no-wait", stdin=line)
    assert (mock.get("a.jsonl"), mock.read("a")) == (b"1\n", b"1\n2\n")


@pytest.mark.parametrize(
    "kind", ["s3", *(pytest.param(kind, marks=pytest.mark.slow) for kind in ("501", "http", "opensearch"))]
)
def test_a_refused_write_ends_a_first_run(mock, make_api, tmp_path, kind):
    refusal = error(501, "NotImplemented") if kind == "501" else error(403, "AccessDenied")
    mock.intercept = lambda request: refusal if request.command == "PUT" else None
    item = {"status": 403, "error": {"type": "security_exception", "reason": "unauthorized"}}
    api = make_api(
        lambda _: (
            item["status"] if kind == "http" else 200,
            {"version": {"number": "2"}, "items": [{"index": item}]},
            {},
        )
    )
    url = f"{kind}://{api.host}/x" if kind.isalpha() else mock.url("out/")
    (tmp_path / "in.jsonl").write_text("{}\n")
    reason = {"s3": "s3:PutObject", "501": "NotImplemented", "http": "403", "opensearch": "unauthorized"}[kind]
    assert reason in run_copy(tmp_path, "in.jsonl", url, "--no-wait", status=1).said
    refusal, item = None, {"status": 201}
    assert "1 written" in run_copy(tmp_path, "in.jsonl", url, "--no-wait").said
