# SPDX-License-Identifier: Apache-2.0
"""`copy --replace` keeps the old content if a file or download is not a new version of it."""

import contextlib
import gzip

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from copying import run_copy
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from parquet_support import install_duckdb
from program import BINARY
from s3_server import Mock
from sql_databases import ENGINES, open_database
from test_table_flags import rows, write

GOOD = "id,name\n1,Ada\n"
LOGIN_PAGE = "<!DOCTYPE html>\n<html>\n<body>Sign in</body>\n</html>\n"
UNRELATED = [
    ("csv", "404: Not Found"),
    ("csv", ""),
    ("csv", LOGIN_PAGE),
    ("json", '{"error":"rate limit"}'),
    ("json", ""),
    ("jsonl", '{"error":"rate limit"}\n'),
    ("jsonl", "404: Not Found\n"),
]
EMPTY = [("csv", "id,name\n"), ("csv", "id,name"), ("json", "[]"), ("jsonl", "")]


def expect_refusal(folder, *arguments, **options):
    said = run_copy(folder, *arguments, "--replace", status=1, **options).said
    assert "nothing was replaced" in said and "--silence columns-unrelated" in said, said
    return said


def contents(folder):
    return {path: path.read_bytes() for path in folder.rglob("[!.]*") if path.is_file()}


@pytest.fixture
def offer(request, tmp_path, make_api):
    """Puts a text where the source reads it. Gives the address, and the bytes for standard input."""
    with contextlib.ExitStack() as stack:

        def put(extension, text):
            name, data = f"in.{extension}", text.encode()
            if request.param == "stdin":
                return f"file:-?format={extension}", data
            if request.param == "http":
                return make_api(lambda _: (200, data, {"Content-Type": "text/plain"})).url + "/" + name, b""
            if request.param == "s3":
                store = Mock()
                store.start()
                stack.callback(store.kill)
                store.put(name, data)
                return store.url(name), b""
            if request.param == "gzip":
                name, data = name + ".gz", gzip.compress(data)
            (tmp_path / name).write_bytes(data)
            return f"i?.{extension}" if request.param == "pattern" else name, b""

        yield put


@pytest.mark.parametrize("offer", ["disk", "gzip", "pattern", "stdin", "http", "s3"], indirect=True)
@pytest.mark.extended_unless(offer=["disk", "http"])
def test_each_source_tells_an_error_from_an_empty_result(offer, tmp_path):
    old = '{"id":1,"name":"Ada"}\n'
    for extension, text in UNRELATED + EMPTY:
        write(tmp_path, {"out.jsonl": old})
        source, stdin = offer(extension, text)
        is_empty = (extension, text) in EMPTY
        if is_empty:
            run_copy(tmp_path, source, "out.jsonl", "--replace", "--strict", stdin=stdin)
        else:
            expect_refusal(tmp_path, source, "out.jsonl", stdin=stdin)
        assert (tmp_path / "out.jsonl").read_text() == ("" if is_empty else old), (extension, text)


@pytest.mark.parametrize("engine", ENGINES)
@pytest.mark.extended_unless(engine=["sqlite"])
def test_a_table_keeps_its_rows_and_columns(request, tmp_path, engine):
    db = open_database(request, engine)
    write(tmp_path, {"t.csv": GOOD})
    run_copy(tmp_path, "t.csv", db.address(), "--create", "--replace")
    for text, flags in (("404: Not Found", []), ("", []), (LOGIN_PAGE, ["--create"])):
        write(tmp_path, {"t.csv": text})
        assert "t.csv" in expect_refusal(tmp_path, "t.csv", db.address(), *flags)
        assert rows(db, "t") == [("1", "Ada")]
    write(tmp_path, {"t.csv": "other\nx\n"})
    run_copy(tmp_path, "t.csv", db.address(), "--create", "--replace", "--silence", "columns-unrelated")
    assert rows(db, "t") == [("None", "None", "x")]


@pytest.mark.parametrize(
    "to",
    [
        "out/a.csv",
        "out/a.csv?delimiter=;",
        "out/a.tsv.gz",
        "out/a.json",
        "out/a.avro",
        "out/a.parquet",
        "out/?format=parquet",
        "out/id={{ $.id }}/?format=avro",
        "out/{{ $.id }}.csv",
    ],
)
@pytest.mark.extended_unless(to=["out/a.csv", "out/a.avro", "out/{{ $.id }}.csv"])
def test_files_and_folders_keep_their_rows(tmp_path, to):
    if "parquet" in to:
        install_duckdb(BINARY)
    write(tmp_path, {"in.csv": GOOD, "bad.csv": "404: Not Found"})
    (tmp_path / "out").mkdir()
    for _ in range(2):
        run_copy(tmp_path, "in.csv", to, "--replace")
    before = contents(tmp_path / "out")
    expect_refusal(tmp_path, "bad.csv", to)
    assert contents(tmp_path / "out") == before


def test_steps_neither_hide_an_error_nor_make_one(tmp_path):
    arguments = ["in.csv", "out.csv", "--step", "select $.Nr as id, 'shop' as origin"]
    for text, result in (("Nr\n1\n", "1"), ("Nr\n2\n", "2"), (LOGIN_PAGE, None), ("Not Found", None), ("", None)):
        write(tmp_path, {"in.csv": text})
        if result:
            run_copy(tmp_path, *arguments, "--replace", "--strict")
        else:
            expect_refusal(tmp_path, *arguments)
        assert (tmp_path / "out.csv").read_text() == f"id,origin\n{result or 2},shop\n"
    write(tmp_path, {"in.csv": "Nr\n"})
    run_copy(tmp_path, *arguments, "--replace", "--strict")
    assert (tmp_path / "out.csv").read_text() == "id,origin\n"


def test_one_bad_file_of_several_keeps_all_tables(request, tmp_path):
    db = open_database(request, "sqlite")
    for flags in ([], ["--table", "both"]):
        write(tmp_path, {"in/a.csv": GOOD, "in/b.csv": GOOD})
        run_copy(tmp_path, "in", db.address(), "--create", "--replace", *flags)
        for text in ("", "404: Not Found"):
            write(tmp_path, {"in/a.csv": "id,name\n2,Alan\n", "in/b.csv": text})
            assert "in/b.csv" in expect_refusal(tmp_path, "in", db.address(), "--create", *flags)
    assert rows(db, "a") + rows(db, "b") == rows(db, '"both"') == [("1", "Ada")] * 2


@pytest.mark.parametrize("engine", ["postgres", "mysql", "sqlite"])
@pytest.mark.extended_unless(engine=["sqlite"])
def test_a_payload_column_has_the_fields_of_its_messages(request, tmp_path, engine):
    db = open_database(request, engine)
    to = db.address("t", "create=yes&payload=body")
    for n in "12":
        write(tmp_path, {"in.jsonl": f'{{"n":{n}}}\n'})
        run_copy(tmp_path, "in.jsonl", to, "--replace")
    write(tmp_path, {"in.jsonl": '{"error":"rate limit"}\n'})
    expect_refusal(tmp_path, "in.jsonl", to)
    assert "2" in str(db.sql("SELECT body FROM t"))
