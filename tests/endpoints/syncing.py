# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect sync`, run as a script does."""

import contextlib
import json
import subprocess

import pytest
from mirroring import run
from program import BINARY, clean_environment
from s3_system import SERVER
from sql_databases import ENGINES, open_database


FLAGS = ["--json", "--silence=server-not-durable"]


class Result(dict):
    @property
    def counts(self):
        return tuple(self[name] for name in ("inserted", "updated", "deleted", "unchanged"))

    @property
    def codes(self):
        return [each["code"] for each in self["diagnostics"]]

    @property
    def table(self):
        [only] = self["tables"]
        return only


def sync(folder, *arguments, **settings):
    """A run that succeeds without a warning."""
    done = run(folder, "sync", *FLAGS, *map(str, arguments), **settings)
    assert "warning" not in done.stderr, done.stderr
    return Result(json.loads(done.stdout))


def refusal(folder, *arguments):
    """The error of a run that fails at once."""
    done = run(folder, "sync", *FLAGS, "--timeout=100", *map(str, arguments), status=1)
    assert "trying again" not in done.stderr, done.stderr
    return json.loads(done.stdout)["error"]


@contextlib.contextmanager
def syncing(folder, *arguments):
    pipes = {"stdout": subprocess.PIPE, "stderr": subprocess.PIPE, "text": True}
    command = [BINARY, "sync", *FLAGS, *map(str, arguments)]
    with subprocess.Popen(command, cwd=folder, env=clean_environment({}), **pipes) as process:
        try:
            yield process
        finally:
            process.kill()


def csv_file(folder, *lines, name="t.csv"):
    (folder / name).write_text("".join(f"{line}\n" for line in lines))
    return name


def rows(database, selected="*", table="t"):
    return [tuple(row) for row in database.sql(f"SELECT {selected} FROM {table} ORDER BY 1")]


@pytest.fixture(params=ENGINES)
def db(request):
    database = open_database(request, request.param)
    database.engine = request.param
    return database


@pytest.fixture(
    params=[
        "postgres",
        "sqlite",
        "adbc_sqlite",
        *(
            pytest.param(name, marks=pytest.mark.extended)
            for name in ["mysql", "duckdb", "adbc_postgres", "adbc_duckdb"]
        ),
        pytest.param("adbc_clickhouse", marks=pytest.mark.slow),
    ]
)
def dwh(request, tmp_path):
    """Each database that `sync` writes. `load` and `refuse` sync a CSV file, whose lines are separated by |."""
    database = open_database(request, request.param, "dwh")
    database.engine = request.param

    def command(lines, *flags, name="t.csv"):
        return tmp_path, csv_file(tmp_path, *lines.split("|"), name=name), database.address("t"), *flags

    database.load = lambda *arguments, **named: sync(*command(*arguments, **named))
    database.refuse = lambda *arguments, **named: refusal(*command(*arguments, **named))
    database.texts = lambda selected: sorted(" ".join(map(str, row)) for row in rows(database, selected))
    return database


@pytest.fixture
def bucket(tmp_path_factory):
    server = SERVER(tmp_path_factory.mktemp("s3"))
    server.allows_replacing = True
    server.start()
    yield server
    server.kill()
