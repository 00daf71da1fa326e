# SPDX-License-Identifier: Apache-2.0
"""Real ADBC drivers. The program uses them, while each database's own client is the judge."""

import functools
import json
import os
import subprocess
import sys
import sysconfig
import urllib.parse

import pypi
import pytest
from program import SANITIZER
from system import System

ADBC_ENDS = ["adbc_postgres", "adbc_sqlite", "adbc_duckdb"]
CHDB_CLIENT = """
import sys, chdb.session
with chdb.session.Session(sys.argv[1]) as session:
    print(session.query(sys.stdin.read(), "JSONCompactEachRow") or "")
"""


class Adbc(System):
    """It carries no stream of messages. The laws and sync/test_adbc*.py cover its tables."""

    scheme = "adbc"
    is_source = is_destination = has_server = has_templates = False


@functools.cache
def installed(package):
    folder = pypi.folder_of(package, "--no-deps", "--no-compile", platform=os.environ.get("FLEXI_TEST_WHEEL_PLATFORM"))
    assert folder, f"{package} could not be installed"
    return folder


def driver_of(engine):
    if engine == "duckdb":
        return engine  # the program has it
    name = engine.replace("postgres", "postgresql")
    return installed(f"adbc-driver-{name}==1.13.0") / f"adbc_driver_{name}/libadbc_driver_{name}.so"


def adbc_address(driver, uri, table="", options=""):
    parameters = [f"uri={urllib.parse.quote(str(uri), safe=':/@')}", table and f"table={table}", options]
    return f"adbc:{driver}?{'&'.join(filter(None, parameters))}"


class ThroughAdbc:
    """One of sql_databases.py, with another address."""

    def __init__(self, database, engine):
        self.database = database
        uri = database.url("?sslmode=disable") if engine == "postgres" else database.path
        self.address = functools.partial(adbc_address, driver_of(engine), uri)

    def __getattr__(self, name):
        return getattr(self.database, name)


class Clickhouse:
    """ClickHouse's engine in a folder, which one process at a time can open."""

    release = "chdb-core==26.12.0"

    def __init__(self, folder):
        if SANITIZER:
            pytest.skip("sanitizers refuse RTLD_DEEPBIND, which chDB needs")
        self.folder, self.package = folder, installed(self.release)
        # This build of the driver needs Python's symbols, so an empty library links the two.
        self.driver = driver = folder.with_name("_chdb.so")
        python_folder, version = sysconfig.get_config_vars("LIBDIR", "LDVERSION")
        libraries = [self.package / "chdb/_chdb.abi3.so", f"{python_folder}/libpython{version}.so.1.0"]
        search_path = f"-rpath={self.package}/chdb:{python_folder}"
        subprocess.run(["ld", "-shared", "-o", driver, search_path, *libraries], check=True)
        self.address = functools.partial(adbc_address, driver, f"chdb://{folder}")

    def sql(self, statement):
        command, settings = [sys.executable, "-c", CHDB_CLIENT, self.folder], {"PYTHONPATH": str(self.package)}
        printed = subprocess.check_output(command, input=statement.encode(), env=settings, timeout=120)
        return [tuple(json.loads(line, parse_float=str)) for line in printed.splitlines() if line]
