# SPDX-License-Identifier: Apache-2.0
"""An ordinary user installs the wheel outside the checkout, and gets the command and the module."""

import functools
import os
import pathlib
import signal
import subprocess
import sys
import tempfile

import pypi
import pytest
from deb_package import BINARY, ROOT
from readme_examples import check_readme

pytestmark = pytest.mark.slow

NOBODY = {"user": 65534, "group": 65534, "extra_groups": []} if os.geteuid() == 0 else {}
PYTHON = os.path.realpath(sys.executable)  # other users may be unable to reach the virtual environment
PROGRAM = """
import flexiconnect
flexiconnect.sync("orders.parquet", "shop.duckdb", key="id")
print(flexiconnect.inspect("shop.duckdb")["tables"][0]["first_rows"])
"""


@pytest.fixture(scope="module")
def home():
    """Other users cannot enter pytest's own folders."""
    with tempfile.TemporaryDirectory(prefix="wheel home ") as name:
        os.chown(name, NOBODY.get("user", -1), -1)
        pathlib.Path(name, "orders.csv").write_text("id,name\n1,Ada\n")
        yield pathlib.Path(name)


@pytest.fixture(scope="module")
def wheel(home):
    subprocess.run([ROOT / "tools/archive", BINARY.parent, home], check=True)
    subprocess.run([ROOT / "tools/wheel", "--level=0", *home.glob("*.tar.gz")], check=True, umask=0o022)
    [path] = home.glob("*.whl")
    return path


@pytest.fixture(scope="module")
def start(home):
    variables = {"HOME": str(home), "PATH": "/usr/bin:/bin"}
    return functools.partial(subprocess.Popen, cwd=home, env=variables, stdout=subprocess.PIPE, text=True, **NOBODY)


def output(process):
    printed, _ = process.communicate(timeout=600)
    assert process.returncode == 0, printed
    return printed


@pytest.fixture(scope="module")
def scripts(home, wheel, start):
    output(start([PYTHON, "-m", "venv", "--without-pip", "venv"]))
    output(start([PYTHON, "-m", "pip", "--python=venv/bin/python", "install", "--no-index", wheel]))
    return home / "venv/bin"


def test_pip_installs_the_command_and_the_module(scripts, start):
    output(start([scripts / "flexiconnect", "sync", "orders.csv", "orders.parquet"]))
    assert output(start([scripts / "python", "-c", PROGRAM])) == "[{'id': 1, 'name': 'Ada'}]\n"


def test_the_command_becomes_the_program_with_the_hosts_certificates(scripts, start):
    ports = [f"--{transport}-listen=127.0.0.1:0" for transport in ("http", "grpc", "rpc")]
    with start([scripts / "flexiconnect", *ports]) as server:
        try:
            assert any(" is ready at " in line for line in server.stdout)
            variables = output(start(["cat", f"/proc/{server.pid}/environ"])).split("\0")
        finally:
            server.send_signal(signal.SIGTERM)
    assert server.returncode == 0
    assert "SSL_CERT_FILE=/etc/ssl/certs/ca-certificates.crt" in variables


def test_the_command_runs_the_readme(scripts):
    check_readme(scripts / "flexiconnect")


def test_uvx_runs_it(home, wheel, start):
    folder = pypi.folder_of("uv==0.14.1", "--no-deps")
    assert folder, "uv could not be installed"
    subprocess.run(["install", folder / "bin/uv", folder / "bin/uvx", home], check=True)
    uvx = [home / "uvx", "--offline", "--no-config", f"--python={PYTHON}", "--from", wheel]
    assert "orders: 1 row" in output(start([*uvx, "flexiconnect", "inspect", "orders.csv"]))
