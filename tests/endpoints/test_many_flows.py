# SPDX-License-Identifier: Apache-2.0
"""Hundreds of flows share threads and connections, and still do not delay each other."""

import contextlib
import os
import resource
import socket

import psycopg2
import pytest
import running  # noqa: F401, I001  where the next ones are
from postgres_system import Postgres
from program import BINARY, Instance
from waiting import eventually

MAX_CONNECTIONS = 12


@pytest.fixture(scope="module")
def database(tmp_path_factory):
    if missing := Postgres.missing():
        pytest.skip(missing)
    system = Postgres(tmp_path_factory.mktemp("postgres"))
    system.start()
    yield system
    system.kill()


@contextlib.contextmanager
def serving(folder, config, **options):
    (folder / "flows.toml").write_text(config)
    instance = Instance(folder, settings={"FLEXI_CONFIG": str(folder / "flows.toml"), "FLEXI_QUEUE_RETRY_DELAY": "100ms"}, **options).start()
    try:
        with instance.client() as client:
            yield instance, client
    finally:
        instance.kill()


def hooks(destinations):
    return "".join(f'[actions.f{n}]\nhook = "open"\nto = ["{to}"]\n' for n, to in enumerate(destinations))


def post(client, flows, **fields):
    for n in flows:
        assert client.post(f"/hooks/f{n}", json={"flow": n, **fields}).status_code == 200


def threads(instance):
    return len(os.listdir(f"/proc/{instance.process.pid}/task"))


def test_more_flows_than_the_server_has_connections(database, tmp_path):
    database.run("CREATE TABLE shared (flow int, round int)")
    flows = range(120)
    with serving(tmp_path, hooks(database.destination("shared") for _ in flows)) as (instance, client):
        for number in (1, 2):
            post(client, flows, round=number)
            wanted = [(n, each + 1) for n in flows for each in range(number)]
            eventually(lambda wanted=wanted: database.run("SELECT * FROM shared ORDER BY 1, 2") == wanted, "each flow has delivered once", seconds=60)
            ours = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND pid <> pg_backend_pid()"
            eventually(lambda ours=ours: 0 < database.run(f"SELECT count(*) {ours}")[0][0] <= MAX_CONNECTIONS, "they share few connections")
            database.run(f"SELECT pg_terminate_backend(pid) {ours}")
        eventually(lambda: threads(instance) <= 50 + 2 * os.cpu_count(), "idle flows hold no threads")


def test_a_frozen_server_and_a_locked_table_hold_up_no_other_flow(database, tmp_path):
    database.run("CREATE TABLE locked (flow int); CREATE TABLE free (flow int)")
    with socket.create_server(("127.0.0.1", 0), backlog=500) as frozen, contextlib.closing(psycopg2.connect(database.destination("")[:-1])) as locker:
        locker.cursor().execute("LOCK locked")
        silent = [f"redis://127.0.0.1:{frozen.getsockname()[1]}/s{n}" for n in range(100)]
        with serving(tmp_path, hooks([*silent, *[database.destination("locked")] * 14, database.destination("free")])) as (instance, client):
            post(client, range(115))
            eventually(lambda: database.run("SELECT * FROM free") == [(114,)], "the free table has its row", seconds=30)
            eventually(lambda: threads(instance) <= 70 + 2 * os.cpu_count(), "waiting flows hold no threads")
            locker.rollback()
            eventually(lambda: database.run("SELECT count(*) FROM locked") == [(14,)], "the others follow", seconds=60)


@pytest.mark.skipif(BINARY.parent.name in ("asan", "tsan"), reason="sanitizers need the address space")
def test_a_thread_limit_is_named_and_other_flows_go_on(tmp_path):
    limit = 45 + 2 * os.cpu_count()

    def limit_threads():
        """Root is exempt from RLIMIT_NPROC, so this limits the room for their stacks. Only whole stacks fit, which leaves some for the heap."""
        resource.setrlimit(resource.RLIMIT_STACK, (2 << 30, 2 << 30))
        resource.setrlimit(resource.RLIMIT_AS, ((2 * limit + 2) << 30, (2 * limit + 2) << 30))

    out = tmp_path / "out.jsonl"
    sources = "".join(f'[actions.s{n}]\nfrom = ["cron:0 0 29 2 *"]\nto = ["file:{tmp_path}/{n}.jsonl"]\n' for n in range(limit))
    with serving(tmp_path, hooks([f"file:{out}"]) + sources, preexec_fn=limit_threads) as (instance, client):
        eventually(lambda: "allows no more threads" in client.get("/sources").text, "the sources name the limit")
        eventually(lambda: any("allows no more threads" in file.read_text() for file in instance.log_files), "so does the log")
        post(client, [0])
        eventually(lambda: out.exists() and b"flow" in out.read_bytes(), "the hook's message is delivered")
