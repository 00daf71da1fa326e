# SPDX-License-Identifier: Apache-2.0
"""What 09492ee8 introduced: sync states, load logs, seals, sessions and the Python module."""

import contextlib
import inspect
import json
import os
import pathlib
import sqlite3
import sys
import tarfile

import journal_samples  # isort: skip  # noqa: F401  (it extends the import path)

import data_folders
import pytest
from adbc_system import adbc_address, driver_of
from mirroring import run
from parquet_support import ROOT, install_duckdb, load_pyarrow
from program import BINARY
from syncing import csv_file, refusal, sync
from test_released import compare, make_instance  # noqa: F401

sys.path.append(str(ROOT / "python"))

import flexiconnect  # noqa: E402

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/syncs.tar.xz"))
FOLLOW = ["--cursor=id", "--mask=orders.email='hidden'"]
FILES = ["lake/?format=parquet", "orders.csv", "orders.xlsx"]
LOGIN = {name: data_folders.USER[name] for name in ("email", "password")}

for_each_version = pytest.mark.parametrize("version", VERSIONS)


def sql(path, script):
    with contextlib.closing(sqlite3.connect(path, isolation_level=None)) as connection:
        return [connection.execute(statement).fetchall() for statement in script.split(";")][-1]


def make_shop(folder):
    install_duckdb(BINARY)
    sql(
        folder / "shop.db",
        """CREATE TABLE orders (id integer PRIMARY KEY, email text, total decimal(8,2), placed timestamp);
           INSERT INTO orders VALUES (1, 'a', 1.5, '2026-01-01 10:00:00'), (2, 'b', NULL, NULL), (3, 'c', 3, NULL)""",
    )


def databases():
    return ["out.db", "out.duckdb", adbc_address(driver_of("sqlite"), "loaded.db")]


def pack(folder, archive):
    with tarfile.open(archive, "w:xz") as packed:
        for path in sorted(folder.iterdir()):
            packed.add(path, path.name)


def repeatable(result):
    return {name: value for name, value in result.items() if name not in ("seconds", "diagnostics", "state")}


def test_python_module(tmp_path, monkeypatch):
    make_shop(tmp_path)
    load_pyarrow()
    for name in [name for name in os.environ if name.startswith("FLEXI_")]:  # the program refuses the tests' own
        monkeypatch.delenv(name)
    monkeypatch.setenv("PATH", str(BINARY.parent), prepend=os.pathsep)
    monkeypatch.chdir(tmp_path)
    frame = flexiconnect.read("shop.db", query="SELECT id, email FROM orders")
    calls = {
        "sync": flexiconnect.sync("shop.db", "out.db", cursor="id", mask={"orders.email": "NULL"}),
        "sync a frame": flexiconnect.sync(frame, "out.db", table="frame", key="id", keep=True),
        "copy": flexiconnect.copy("shop.db", "out.jsonl", table="orders"),
        "mirror": flexiconnect.mirror("shop.db", "mirror.db", once=True),
        "verify": flexiconnect.verify("shop.db", "mirror.db"),
        "inspect": flexiconnect.inspect("shop.db"),
        "read": frame.to_pydict(),
    }
    parameters = {
        name: {each.name: f"{each.kind} = {each.default!r}" for each in inspect.signature(function).parameters.values()}
        for name, function in inspect.getmembers(flexiconnect, inspect.isfunction)
    }
    results = {name: repeatable(result) for name, result in calls.items()}
    compare("promises/python", {"names": flexiconnect.__all__, "parameters": parameters, "results": results})


@for_each_version
class TestRecord:
    __test__ = bool(RECORDED)

    def test_syncs(self, version, tmp_path):
        make_shop(tmp_path)
        for destination in databases() + FILES:
            sync(tmp_path, "shop.db", destination, *FOLLOW)
        sync(tmp_path, csv_file(tmp_path, "id,day,paid", "1,24/03/2022,True"), "out.db", "--key=id")
        pack(tmp_path, HERE / version / "syncs.tar.xz")

    def test_sealed_mirror(self, version, tmp_path):
        make_shop(tmp_path)
        run(tmp_path, "mirror", "shop.db", "moved.db", "--once", "--cut-over", "--quiet-period=1s")
        pack(tmp_path, HERE / version / "sealed_mirror.tar.xz")

    def test_sessions(self, version, make_instance, tmp_path):
        folder = tmp_path / "sample"
        instance = make_instance(data_dir=folder / "data").start()
        with instance.client() as client:

            def token(path, **body):
                return client.post(path, json=body).json()["data"]["refresh_token"]

            assert client.post("/users", json=data_folders.USER).is_success
            tokens = {name: token("/account/login", **LOGIN) for name in ("new", "refreshed", "ended")}
            tokens["refreshed"] = token("/account/refresh", refresh_token=tokens["refreshed"])
            assert client.post("/account/logout", json={"refresh_token": tokens["ended"]}).is_success
        instance.kill()
        (folder / "tokens.json").write_text(json.dumps(tokens))
        pack(folder, HERE / version / "sessions.tar.xz")


@for_each_version
class TestResume:
    __test__ = not RECORDED

    @pytest.fixture
    def synced(self, version, tmp_path):
        install_duckdb(BINARY)
        data_folders.unpack(HERE / version / "syncs.tar.xz", tmp_path)
        return tmp_path

    def test_a_table_keeps_its_position_its_masks_and_its_rows(self, synced):
        for destination in databases():
            assert "the last run masked" in refusal(synced, "shop.db", destination)
            assert sync(synced, "shop.db", destination, *FOLLOW).counts == (0, 0, 0, 1)
            assert sync(synced, "shop.db", destination, FOLLOW[1]).counts == (0, 0, 0, 3)

    def test_a_table_keeps_purged_rows_when_its_source_gains_a_column(self, synced):
        sql(synced / "shop.db", "DELETE FROM orders WHERE id = 1; ALTER TABLE orders ADD note int")
        for destination in databases():
            assert "--force" in refusal(synced, "shop.db", destination, *FOLLOW, "--mask=orders.total=NULL")
            assert sync(synced, "shop.db", destination, *FOLLOW).counts == (0, 0, 0, 2)

    def test_files_are_still_ours(self, synced):
        for destination in FILES:
            assert "the last run masked" in refusal(synced, "shop.db", destination)
            assert not sync(synced, "shop.db", destination, *FOLLOW).table["created"]

    def test_a_file_keeps_its_key_and_its_order_of_day_and_month(self, synced):
        sync(synced, csv_file(synced, "id,day,paid", "2,01/02/2022,False"), "out.db", "--keep")
        assert sql(synced / "out.db", "SELECT * FROM t") == [(1, "2022-03-24", 1), (2, "2022-02-01", 0)]

    def test_a_mirror_stays_sealed(self, version, tmp_path):
        data_folders.unpack(HERE / version / "sealed_mirror.tar.xz", tmp_path)
        sql(tmp_path / "moved.db", "DELETE FROM orders WHERE id > 1")
        for command in (["mirror", "--once", "--no-wait"], ["sync", "--force"]):
            assert "sealed" in run(tmp_path, *command, "shop.db", "moved.db", status=1).stderr
        assert sql(tmp_path / "moved.db", "SELECT id FROM orders") == [(1,)]

    def test_sessions_continue(self, version, make_instance, tmp_path):
        data = data_folders.unpack(HERE / version / "sessions.tar.xz", tmp_path)
        sql(data / "flexiconnect.db", "UPDATE account_sessions SET expires_at = 2 * expires_at")  # the sample ages
        with make_instance(data_dir=data).start().client() as client:
            statuses = {
                name: client.post("/account/refresh", json={"refresh_token": token}).status_code
                for name, token in json.loads((tmp_path / "tokens.json").read_text()).items()
            }
        assert statuses == {"new": 200, "refreshed": 200, "ended": 401}
