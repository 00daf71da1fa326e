# SPDX-License-Identifier: Apache-2.0
"""What f8354382 introduced: roles, second factors, partitions, the states of folders, and created objects."""

import json
import lzma
import os
import pathlib
import re
import subprocess

import journal_samples  # isort: skip  # noqa: F401  (it extends the import path)

import data_folders
import pytest
from change_support import logical_server  # noqa: F401
from oathtool import totp_code
from parquet_support import install_duckdb
from program import BINARY
from syncing import csv_file, sync
from test_cut_over import command
from test_released import make_instance  # noqa: F401
from test_released_syncs import LOGIN, pack, sql
from test_whole_schema import NIGHTLY, move, old_server  # noqa: F401

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/partitions.tar.xz"))
TOTP = {"FLEXI_AUTHENTICATION_TOTP": "true"}
PARTITIONED = ["out.db", "lake/?format=parquet"]
# A view's fingerprint has object ids, which a dump does not keep.
FUNCTION = "CREATE FUNCTION {}() RETURNS int LANGUAGE sql AS 'SELECT 1';"

pytestmark = pytest.mark.parametrize("version", VERSIONS)


def load_partition(folder, destination, region, *lines):
    source = csv_file(folder, "id,total", *lines, name=f"{region}.csv")
    return sync(folder, source, destination, "--table=orders", "--key=id", f"--partition=region={region}")


def names_of(move):
    """What differs between two runs of a test."""
    return {"SOURCE_NAME": move.source.name, "OWNER_NAME": move.source.owner}


class TestRecord:
    __test__ = bool(RECORDED)

    def test_accounts(self, version, make_instance, tmp_path):
        folder = tmp_path / "sample"
        instance = make_instance(data_dir=folder / "data", settings=TOTP).start()
        with instance.client() as client:
            user = client.post("/users", json=data_folders.USER).json()["data"]
            assert client.put(f"/users/{user['id']}/roles", json={"roles": ["billing", "staff"]}).is_success
            token = client.post("/account/login", json=LOGIN).json()["data"]["access_token"]
            client.headers["Authorization"] = f"Bearer {token}"
            secret = client.post("/me/totp").json()["data"]["totp_secret"]
            enrolled = client.post("/me/totp/confirm", json={"totp_secret": secret, "otp": totp_code(secret)})
        instance.kill()
        codes = enrolled.json()["data"]["recovery_codes"]
        (folder / "factor.json").write_text(json.dumps({"secret": secret, "recovery_code": codes[0]}))
        pack(folder, HERE / version / "accounts.tar.xz")

    def test_partitions(self, version, tmp_path):
        install_duckdb(BINARY)
        for destination in PARTITIONED:
            load_partition(tmp_path, destination, "eu", "1,10", "2,20")
            load_partition(tmp_path, destination, "us", "3,30")
        pack(tmp_path, HERE / version / "partitions.tar.xz")

    def test_created_objects(self, version, move):
        move.source.sql(FUNCTION.format("kept") + FUNCTION.format("dropped"))
        command(move, *NIGHTLY)
        dump = subprocess.check_output(["pg_dump", "--inserts", move.target.url()], text=True)
        for placeholder, name in names_of(move).items():
            dump = dump.replace(name, placeholder)
        dump = re.sub(r"(?m)^\\.*\n", "", dump)
        (HERE / version / "created_objects.sql.xz").write_bytes(lzma.compress(dump.encode()))


class TestResume:
    __test__ = not RECORDED

    def test_a_user_keeps_roles_and_a_second_factor(self, version, make_instance, tmp_path):
        data = data_folders.unpack(HERE / version / "accounts.tar.xz", tmp_path)
        factor = json.loads((tmp_path / "factor.json").read_text())
        with make_instance(data_dir=data, settings=TOTP).start().client() as client:
            assert client.post("/account/login", json=LOGIN).status_code == 401
            for otp in (totp_code(factor["secret"], 1), factor["recovery_code"]):
                session = client.post("/account/login", json=LOGIN | {"otp": otp})
                assert session.status_code == 200, session.text
            me = client.get("/me", headers={"Authorization": "Bearer " + session.json()["data"]["access_token"]})
        assert me.json()["data"]["roles"] == ["billing", "staff"]

    def test_a_partition_changes_alone(self, version, tmp_path):
        install_duckdb(BINARY)
        data_folders.unpack(HERE / version / "partitions.tar.xz", tmp_path)
        for destination in PARTITIONED:
            assert not load_partition(tmp_path, destination, "us", "3,30").table["created"]
            load_partition(tmp_path, destination, "eu", "1,11")
        sync(tmp_path, "lake/", "lake.db", "--table=orders")
        for database in ("out.db", "lake.db"):
            stored = sql(tmp_path / database, "SELECT id, total, region FROM orders ORDER BY id")
            assert stored == [(1, 11, "eu"), (3, 30, "us")]

    def test_created_objects_are_still_ours(self, version, move):
        dump = lzma.decompress((HERE / version / "created_objects.sql.xz").read_bytes()).decode()
        for placeholder, name in names_of(move).items():
            dump = dump.replace(placeholder, name)
        move.target.as_admin(dump)
        move.target.sql("DELETE FROM flexiconnect_tables; DELETE FROM t")  # its writer was another server's mirror
        move.target.sql(FUNCTION.format("own"))
        move.source.sql(FUNCTION.format("kept"))
        command(move, *NIGHTLY)
        names = move.target.sql("SELECT proname::text FROM pg_proc WHERE pronamespace = 'public'::regnamespace")
        assert sorted(names) == [("kept",), ("own",)]
