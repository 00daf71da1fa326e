# SPDX-License-Identifier: Apache-2.0
"""The module in python/, with the program under test."""

import contextlib
import datetime
import decimal
import inspect
import os
import pathlib
import pickle
import re
import signal
import sqlite3
import subprocess
import sys
import types
import urllib.parse

import pypi
import pytest
from parquet_support import ROOT, install_duckdb, load_pyarrow
from waiting import eventually

sys.path.append(str(ROOT / "python"))

import flexiconnect  # noqa: E402
from flexiconnect._addresses import to_argument  # noqa: E402

BINARY = pathlib.Path(os.environ.get("FLEXI_BINARY", ROOT / "build/quick/flexiconnect")).resolve()
SECRET = "${FLEXICONNECT_SECRET_1}"


@pytest.fixture(autouse=True)
def working_folder(tmp_path, monkeypatch):
    install_duckdb(BINARY)
    for name in [name for name in os.environ if name.startswith("FLEXI_")]:  # the program refuses the tests' own
        monkeypatch.delenv(name)
    monkeypatch.setenv("PATH", str(BINARY.parent), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)
    (tmp_path / "orders.csv").write_text("id,name\n1,Ada\n2,Alan\n")


def sql(path, statement):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        return connection.execute(statement).fetchall()


def start_python(code, *packages):
    """It can import only the standard library, the module and these packages."""
    folders = [pypi.folder_of(package, "--no-compile") for package in packages]
    assert all(folders), f"{packages} could not be installed"
    return subprocess.Popen(
        [sys.executable, "-S", "-c", f"import flexiconnect\n{code}"],
        env=os.environ | {"PYTHONPATH": os.pathsep.join(map(str, [ROOT / "python", *folders]))},
        stderr=subprocess.PIPE,
        text=True,
        start_new_session=True,
    )


def check_members(value, declared):
    assert declared.__required_keys__ <= value.keys()
    for name, member in declared.__annotations__.items():
        for element in getattr(member, "__args__", ()):
            if hasattr(element, "__required_keys__"):
                for each in value[name]:
                    check_members(each, element)


def test_a_frame_keeps_its_types_and_is_the_same_source_each_night(postgresql, pg_database, tmp_path, monkeypatch):
    pyarrow = load_pyarrow()
    frame = pyarrow.table(
        {
            "id": pyarrow.array([1, 2], pyarrow.int32()),
            "zip": ["12345", ""],
            "total": pyarrow.array([decimal.Decimal("19.90"), None], pyarrow.decimal128(12, 2)),
            "ratio": [1.0, 2.0],
            "day": pyarrow.array([None, None], pyarrow.date32()),
            "at": [datetime.datetime(2026, 4, 3, 1, 2, 3, 456, datetime.UTC), None],
            "raw": [b"\x00\xff", None],
        }
    )
    user, password = f"user_{os.urandom(6).hex()}", "p@ss/w:rd+${x} é"
    pg_database.run(f"CREATE ROLE {user} LOGIN SUPERUSER PASSWORD %s", password)
    login = f"{user}:{urllib.parse.quote(password, safe='')}"
    url = f"postgresql+psycopg2://{login}@127.0.0.1:{postgresql.port}/{pg_database.name}"
    options = {"table": "orders", "key": ["id", "ratio"], "silence": "server-not-durable"}

    first = flexiconnect.sync(frame, url, **options)
    check_members(first, flexiconnect.SyncResult)
    assert first["tables"][0]["key"] == ["id", "ratio"]
    assert flexiconnect.read(url, query="SELECT * FROM orders ORDER BY id") == frame

    (tmp_path / "next").mkdir()
    monkeypatch.chdir(tmp_path / "next")
    second = flexiconnect.sync(frame.slice(0, 1), url, **options)
    assert (second["deleted"], second["unchanged"]) == (1, 1)
    assert pg_database.run("SELECT id, zip, total::text FROM orders") == [(1, "12345", "19.90")]
    assert os.listdir() == []

    with pytest.raises(flexiconnect.Error, match="password"):
        flexiconnect.copy(tmp_path / "orders.csv", url.replace(login, f"{user}:wrong"), timeout=100)


def test_a_frame_does_not_delete_the_rows_of_another_source():
    flexiconnect.sync("orders.csv", "shop.db", key={"orders": "id"}, cast={"id": "text"})
    with pytest.raises(flexiconnect.Error, match="--force"):
        flexiconnect.sync(load_pyarrow().table({"id": ["3"], "name": ["Grace"]}), "shop.db", table="orders")
    assert sql("shop.db", "SELECT id FROM orders ORDER BY id") == [("1",), ("2",)]


def test_a_frame_without_columns_is_an_empty_frame():
    pyarrow = load_pyarrow()
    flexiconnect.sync(pyarrow.table({"id": [1]}), "shop.db", table="t", key="id")
    flexiconnect.sync(pyarrow.table({}), "shop.db", table="t", key="id", keep=True)
    flexiconnect.copy(pyarrow.table({}), "shop.db", table="t", create=True)
    with pytest.raises(flexiconnect.Error, match="--force"):
        flexiconnect.sync(pyarrow.table({}), "shop.db", table="t", key="id")
    assert sql("shop.db", "SELECT * FROM t") == [(1,)]
    assert flexiconnect.sync(pyarrow.table({}), "shop.db", table="t", key="id", force=True)["deleted"] == 1


@pytest.mark.slow
def test_a_pandas_index_is_kept_unless_it_only_numbers_the_rows():
    code = """
import pandas
frame = pandas.DataFrame({"id": [7, 8, 9], "ratio": [0.5, None, 2.0]})
flexiconnect.sync(frame.iloc[[0, 2, 1]], "shop.db", table="numbered")
flexiconnect.sync(frame.set_index("id"), "shop.db", table="named")
flexiconnect.sync(frame.set_index("id", drop=False), "shop.db", table="twice")
flexiconnect.sync(frame.set_axis(["a", "b", "c"]), "shop.db", table="labelled")
"""
    assert "Traceback" not in start_python(code, "pandas==3.1.2", "pyarrow==27.0.0").communicate(timeout=300)[1]
    for table in ("numbered", "named", "twice"):
        assert sql("shop.db", f"SELECT * FROM {table} ORDER BY id") == [(7, 0.5), (8, None), (9, 2.0)]
    assert sql("shop.db", 'SELECT "index" FROM labelled ORDER BY id') == [("a",), ("b",), ("c",)]


@pytest.mark.slow
def test_periods_and_bins_are_text_and_a_series_is_a_table():
    code = """
import pandas
frame = pandas.DataFrame({"month": pandas.PeriodIndex(["2024-01", None], freq="M"), "total": [5, 50]})
frame["size"] = pandas.cut(frame.total, [0.5, 9.5])
flexiconnect.sync(frame, "shop.db", table="t")
flexiconnect.sync(frame.groupby("month").total.sum(), "shop.db", table="sums")
"""
    assert "Traceback" not in start_python(code, "pandas==3.1.2", "pyarrow==27.0.0").communicate(timeout=300)[1]
    assert sql("shop.db", "SELECT * FROM t ORDER BY total") == [("2024-01", 5, "(0.5, 9.5]"), (None, 50, None)]
    assert sql("shop.db", "SELECT month, total FROM sums") == [("2024-01", 5)]


@pytest.mark.slow
def test_the_url_of_an_engine_is_a_source_or_a_destination():
    code = """
import sqlalchemy
shop, mirror, copy = (sqlalchemy.create_engine(f"sqlite:///{name}.db").url for name in ("shop", "mirror", "copy"))
flexiconnect.sync("orders.csv", shop, key="id")
flexiconnect.mirror(shop, mirror, once=True)
flexiconnect.verify(shop, mirror)
flexiconnect.copy("orders.csv", copy, create=True)
"""
    assert "Traceback" not in start_python(code, "sqlalchemy==2.1.11").communicate(timeout=300)[1]
    for name in ("mirror.db", "copy.db"):
        assert sql(name, "SELECT count(*) FROM orders") == [(2,)]


@pytest.mark.slow
def test_polars_needs_no_pyarrow():
    code = 'import polars\nflexiconnect.sync(polars.DataFrame({"id": [1], "zip": ["12345"]}), "shop.db", table="t")'
    code += '\nflexiconnect.sync(polars.DataFrame(), "shop.db", table="t", key="id", keep=True)'
    assert (
        "Traceback" not in start_python(code, "polars==2.2.0", "polars-runtime-32==2.2.0").communicate(timeout=300)[1]
    )
    assert sql("shop.db", "SELECT * FROM t") == [(1, "12345")]


def test_dictionaries_keep_their_values():
    def records():
        at = datetime.datetime(2024, 1, 2, 3, 4, 5, tzinfo=datetime.UTC)
        yield {"id": 1, "total": decimal.Decimal("12345678901234567.89"), "at": at, "day": at.date(), "zip": "007"}
        yield {"id": 2, "total": float("nan"), "ok": True, "tags": [{"é": None}], "count": "12"}

    load_pyarrow()
    assert flexiconnect.sync(records(), "shop.duckdb", table="t", key="id")["inserted"] == 2
    first, second = flexiconnect.read("shop.duckdb", table="t").sort_by("id").to_pylist()
    assert first.items() >= next(records()).items()
    assert (second["total"], second["ok"], second["count"]) == (None, True, "12") and "é" in str(second["tags"])
    assert flexiconnect.sync([next(records())], "shop.duckdb", table="t")["deleted"] == 1
    flexiconnect.sync([{"data": [{"n": 1}, {"n": 2}]}], "shop.db", table="t")
    assert sql("shop.db", "SELECT data FROM t") == [('[{"n":1},{"n":2}]',)]


def test_dictionaries_that_fail_change_nothing():
    def interrupted():
        yield {"id": 3}
        raise ConnectionError

    flexiconnect.sync([{"id": 1}], "shop.db", table="t")
    for source, error, message in [
        (interrupted(), ConnectionError, None),
        ([{"id": 3}, {"id": {4}}], TypeError, "row 2 of the source: id: a set"),
        ([{"id": float("inf")}], ValueError, "infinite"),
        ([(3,)], TypeError, "must be a dictionary"),
        ({"id": [3]}, TypeError, "iterable of dictionaries"),
        ([], flexiconnect.Error, "has no rows"),
    ]:
        with pytest.raises(error, match=message):
            flexiconnect.sync(source, "shop.db", table="t")
    assert sql("shop.db", "SELECT * FROM t") == [(1,)]


def test_a_job_is_run_by_its_name(tmp_path):
    (tmp_path / "jobs.toml").write_text('[actions.load]\nsync = true\nfrom = ["orders.csv"]\nto = ["shop.db"]')
    assert flexiconnect.sync("load", config="jobs.toml", where="$.id = 2")["filtered"] == 1
    assert sql("shop.db", "SELECT * FROM orders") == [(2, "Alan")]
    with pytest.raises(flexiconnect.UsageError, match="name of a configured job"):
        flexiconnect.sync("orders.csv")


def test_only_read_needs_pyarrow():
    python = start_python('flexiconnect.sync("orders.csv", "shop.db")\nflexiconnect.read("shop.db")')
    assert python.communicate(timeout=120)[1].endswith("pip install pyarrow\n")
    assert sql("shop.db", "SELECT count(*) FROM orders") == [(2,)]


def test_copy_mirror_verify_and_inspect():
    copied = flexiconnect.copy("orders.csv", [pathlib.Path("-shop.db")], create=True, upsert="id")
    check_members(copied, flexiconnect.CopyResult)
    check_members(flexiconnect.mirror("-shop.db", "sqlite+pysqlite:///mirror.db", once=True), flexiconnect.MirrorResult)
    check_members(flexiconnect.verify("-shop.db", "mirror.db"), flexiconnect.VerifyResult)
    inspected = flexiconnect.inspect("mirror.db", rows=1, include=["orders"])
    check_members(inspected, flexiconnect.InspectResult)
    assert inspected["tables"][0]["first_rows"] == [{"id": 1, "name": "Ada"}]

    sql("mirror.db", "DELETE FROM orders WHERE id = 2")
    with pytest.raises(flexiconnect.MismatchError, match="orders") as caught:
        flexiconnect.verify("-shop.db", "mirror.db", wait=0)
    error = pickle.loads(pickle.dumps(caught.value))  # as a process pool does
    assert (error.code, error.result["tables"][0]["missing"]) == ("different", 1)


def test_a_cut_over_and_its_findings():
    flexiconnect.sync("orders.csv", "old.db", key="id")
    sql("old.db", "CREATE VIEW totals AS SELECT 1")
    with pytest.raises(flexiconnect.Error, match="do not switch"):
        flexiconnect.mirror("old.db", "new.db", cut_over=True, quiet_period=0.01)
    with pytest.raises(flexiconnect.MismatchError, match="views: totals"):
        flexiconnect.verify("old.db", "new.db", strict=True)
    flexiconnect.verify("old.db", "new.db", strict=True, silence="not-copied")
    moved = flexiconnect.mirror("old.db", "new.db", cut_over=True, quiet_period=0.01, wait=5, silence="not-copied")
    check_members(moved, flexiconnect.MirrorResult)
    with pytest.raises(flexiconnect.Error, match="sealed"):
        flexiconnect.mirror("old.db", "new.db", once=True)


def test_failures_have_the_programs_codes(tmp_path):
    (tmp_path / "short.csv").write_text("id,name\n1,Ada\n2,Alan\n3\n")
    with pytest.raises(flexiconnect.Error, match="1 of the messages failed") as caught:
        flexiconnect.copy("short.csv", "out.jsonl")
    assert (caught.value.code, caught.value.result["written"]) == ("failed", 2)
    with pytest.raises(flexiconnect.Error) as caught:
        flexiconnect.copy("orders.csv", "%Y-%m-%d.jsonl", strict=True)
    assert caught.value.warnings == ["placeholder-literal"]
    with pytest.raises(flexiconnect.UsageError, match="--timeout"):
        flexiconnect.sync("orders.csv", "shop.db", timeout="soon")
    with pytest.raises(flexiconnect.TimedOutError):
        flexiconnect.copy("orders.csv?follow=yes", "followed.jsonl", timeout=datetime.timedelta(seconds=0.2))


@pytest.mark.parametrize("arguments", [{"include": []}, {"key": []}, {"table": ""}, {"source": "-"}])
def test_arguments_that_would_change_their_meaning_are_refused(arguments):
    with pytest.raises(flexiconnect.UsageError, match="is empty|standard input"):
        flexiconnect.sync(**{"source": "orders.csv", "destination": "shop.db"} | arguments)


@pytest.mark.parametrize("send", [os.kill, os.killpg], ids=["notebook", "terminal"])
def test_ctrl_c_stops_the_job(tmp_path, send):
    code = """
import signal
signal.signal(signal.SIGINT, signal.default_int_handler)  # a shell's background job ignores it
flexiconnect.copy("orders.csv?follow=yes", "out.jsonl")
"""
    output = tmp_path / "out.jsonl"
    with start_python(code) as python:
        try:
            eventually(lambda: output.exists() and "Alan" in output.read_text(), "the copy is running")
            send(python.pid, signal.SIGINT)
            assert python.wait(90) == -signal.SIGINT
            with pytest.raises(ProcessLookupError):
                os.killpg(python.pid, 0)
        finally:
            with contextlib.suppress(ProcessLookupError):
                os.killpg(python.pid, signal.SIGKILL)


def test_a_killed_program_is_an_error_and_had_no_password_in_its_arguments(tmp_path, monkeypatch):
    program = tmp_path / "flexiconnect"
    program.write_text('#!/bin/sh\necho "$@" > arguments\nkill -9 $$\n')
    program.chmod(0o755)
    monkeypatch.setenv("PATH", str(tmp_path))
    with pytest.raises(flexiconnect.Error, match="signal 9") as caught:
        flexiconnect.sync("mysql://a:one@db/shop", "postgres://b:two@db/shop")
    assert caught.value.code == "aborted"
    assert (tmp_path / "arguments").read_text().split()[2:] == [
        "mysql://a:${FLEXICONNECT_SECRET_1}@db/shop",
        "postgres://b:${FLEXICONNECT_SECRET_2}@db/shop",
    ]


@pytest.mark.parametrize(
    ("address", "argument", "values"),
    [
        ("mysql+pymysql://me@corp:a@b%2F@db:1/shop", f"mysql://me@corp:{SECRET}@db:1/shop", ["a@b/"]),
        ("mongodb+srv://${file:/user}:pw@db/shop", f"mongodb+srv://${{file:/user}}:{SECRET}@db/shop", ["pw"]),
        (
            "https://api/x?key=id#oauth.client_secret=s&a=b",
            f"https://api/x?key=id#oauth.client_secret={SECRET}&a=b",
            ["s"],
        ),
        ("postgres://me:${PASSWORD}@db/shop", None, []),
        ("postgres://db:5432/shop?query=SELECT 'a@b'", None, []),
        ("postgres+tls://db/shop", None, []),
        ("sqlite:///srv/shop.db", None, []),
        (types.SimpleNamespace(render_as_string=lambda hide_password: "sqlite:////srv/a.db"), "sqlite:/srv/a.db", []),
    ],
)
def test_addresses(address, argument, values):
    secrets = {}
    assert to_argument(address, secrets) == (argument or address)
    assert list(secrets.values()) == values


@pytest.mark.parametrize("name", ["sync", "read", "copy", "mirror", "verify", "inspect"])
def test_every_keyword_is_a_flag(name):
    usage = subprocess.check_output([BINARY, "sync" if name == "read" else name, "--help"], text=True)
    flags = {flag.replace("-", "_") for flag in re.findall(r"^  --([a-z-]+)", usage, re.MULTILINE)}
    assert set(inspect.getfullargspec(getattr(flexiconnect, name)).kwonlyargs) <= flags


def test_it_does_not_hide_a_generated_grpc_client(tmp_path):
    (tmp_path / "flexiconnect/v1").mkdir(parents=True)
    (tmp_path / "flexiconnect/v1/client.py").write_text("print('found')")
    command = [sys.executable, "-c", "import flexiconnect.v1.client; flexiconnect.sync"]
    assert subprocess.check_output(command, env={"PYTHONPATH": str(ROOT / "python")}) == b"found\n"
