# SPDX-License-Identifier: Apache-2.0
"""Hundreds of flows share threads and connections, and still do not delay each other."""

import contextlib
import json
import os
import resource
import socket

import psycopg2
import psycopg2.extras
import pytest
from running import started  # noqa: I001  first: it extends the import path
from flow_support import lines
from mysql_system import Mysql
from postgres_system import Postgres
from program import SANITIZER, Instance
from redis_system import Redis
from waiting import eventually

MAX_CONNECTIONS = 12
OURS = "FROM pg_stat_activity WHERE backend_type = 'client backend' AND application_name LIKE 'flexiconnect%%'"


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
    instance = Instance(
        folder, settings={"FLEXI_CONFIG": str(folder / "flows.toml"), "FLEXI_QUEUE_RETRY_DELAY": "100ms"}, **options
    ).start()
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


def connections(database, condition="true"):
    return database.run(f"SELECT count(*) {OURS} AND {condition}")[0][0]


def readers(folder, sources):
    return "".join(
        f'[actions.f{n}]\nfrom = ["{source}"]\nto = ["file:{folder}/{n}.jsonl"]\n' for n, source in enumerate(sources)
    )


def expect_rows(folder, flows, count):
    def ids(flow):
        return [json.loads(line)["id"] for line in lines(folder / f"{flow}.jsonl") if line.endswith("}")]

    eventually(
        lambda: all(ids(flow) == list(range(1, count + 1)) for flow in flows),
        f"each flow has read {count} rows once",
        seconds=90,
    )


def test_more_flows_than_the_server_has_connections(database, tmp_path):
    database.run("CREATE TABLE shared (flow int, round int)")
    flows = range(120)
    with serving(tmp_path, hooks(database.destination("shared") for _ in flows)) as (instance, client):
        for number in (1, 2):
            post(client, flows, round=number)
            wanted = [(n, each + 1) for n in flows for each in range(number)]
            eventually(
                lambda wanted=wanted: database.run("SELECT * FROM shared ORDER BY 1, 2") == wanted,
                "each flow has delivered once",
                seconds=60,
            )
            eventually(lambda: 0 < connections(database) <= MAX_CONNECTIONS, "they share few connections")
            database.run(f"SELECT pg_terminate_backend(pid) {OURS}")
        eventually(lambda: threads(instance) <= 50 + 2 * os.cpu_count(), "idle flows hold no threads")


@pytest.mark.extended
def test_a_frozen_server_and_a_locked_table_hold_up_no_other_flow(database, tmp_path):
    database.run("CREATE TABLE locked (flow int); CREATE TABLE free (flow int)")
    with (
        socket.create_server(("127.0.0.1", 0), backlog=500) as frozen,
        contextlib.closing(psycopg2.connect(database.destination("")[:-1])) as locker,
    ):
        locker.cursor().execute("LOCK locked")
        silent = [f"redis://127.0.0.1:{frozen.getsockname()[1]}/s{n}" for n in range(100)]
        with serving(
            tmp_path, hooks([*silent, *[database.destination("locked")] * 14, database.destination("free")])
        ) as (instance, client):
            post(client, range(115))
            eventually(lambda: database.run("SELECT * FROM free") == [(114,)], "the free table has its row", seconds=30)
            eventually(lambda: threads(instance) <= 70 + 2 * os.cpu_count(), "waiting flows hold no threads")
            locker.rollback()
            eventually(lambda: database.run("SELECT count(*) FROM locked") == [(14,)], "the others follow", seconds=60)


@pytest.mark.slow
def test_more_sources_than_the_server_has_connections(database, tmp_path):
    """They read only when notified, also after lost connections and a restart."""
    database.run("CREATE TABLE polled (id int PRIMARY KEY, at timestamptz DEFAULT now())")
    flows = range(120)
    sources = [database.source("polled") + f"?poll=1h&listen=c{n % 3}&cursor={'at' if n % 2 else 'id'}" for n in flows]
    with serving(tmp_path, readers(tmp_path, sources)):
        for number in range(1, 6):
            if number == 3:
                database.run(f"SELECT pg_terminate_backend(pid) {OURS}")
            if number == 4:
                database.kill()
                database.start()
            database.run(f"INSERT INTO polled VALUES ({number}); NOTIFY c0; NOTIFY c1; NOTIFY c2")
            expect_rows(tmp_path, flows, number)
            eventually(lambda: connections(database) <= MAX_CONNECTIONS, "they share few connections")


@pytest.mark.slow
def test_sources_of_a_locked_table_or_a_frozen_server_hold_up_no_other(database, tmp_path):
    database.run("CREATE TABLE held AS SELECT 1 AS id; CREATE TABLE moving AS SELECT 1 AS id")
    with (
        socket.create_server(("127.0.0.1", 0)) as frozen,
        contextlib.closing(psycopg2.connect(database.destination("")[:-1])) as locker,
    ):
        silent = f"postgres://127.0.0.1:{frozen.getsockname()[1]}/shop/orders"
        with serving(
            tmp_path,
            readers(tmp_path, [database.source("held")] * 30 + [database.source("moving")] * 5 + [silent] * 12),
        ) as (_, client):
            expect_rows(tmp_path, range(35), 1)
            locker.cursor().execute("LOCK held; INSERT INTO held VALUES (2)")
            eventually(
                lambda: "the table is locked" in client.get("/sources").text,
                "not all of them wait on a connection",
                seconds=60,
            )
            database.run("INSERT INTO moving VALUES (2)")
            expect_rows(tmp_path, range(30, 35), 2)
            locker.commit()
            expect_rows(tmp_path, range(35), 2)


@pytest.mark.slow
def test_mysql_sources_share_connections(tmp_path):
    with started(Mysql, tmp_path) as mysql:
        run, flows = mysql.server.run, range(24)
        run("shop", "CREATE TABLE polled (id int PRIMARY KEY, at timestamp(6) DEFAULT now(6))")
        others = "SELECT id FROM information_schema.processlist WHERE db = 'shop' AND id <> connection_id()"
        with serving(
            tmp_path,
            readers(tmp_path, [mysql.server.url(f"shop/polled?cursor={'at' if n % 2 else 'id'}") for n in flows]),
        ):
            for number in (1, 2, 3):
                if number == 3:
                    mysql.kill()
                    mysql.start()
                run("shop", f"INSERT INTO polled (id) VALUES ({number})")
                expect_rows(tmp_path, flows, number)
                eventually(
                    lambda: len(run("shop", others)) <= MAX_CONNECTIONS, "they share few connections", seconds=30
                )


@pytest.mark.slow
def test_a_missing_standby_is_named_and_backends_do_not_pile_up(database, tmp_path):
    def set_standby(name):
        database.run(f"ALTER SYSTEM SET synchronous_standby_names = '{name}'")
        database.run("SELECT pg_reload_conf()")

    def commits_wait():
        with contextlib.suppress(psycopg2.ProgrammingError):  # the last one is still running
            witness.poll()
            cursor.execute("INSERT INTO witness DEFAULT VALUES")
        return database.run("SELECT 1 FROM pg_stat_activity WHERE wait_event = 'SyncRep'")

    database.run("CREATE TABLE replicated (message_id text UNIQUE, flow int); CREATE TABLE witness ()")
    flows = range(30)
    with (
        serving(tmp_path, hooks(database.destination("replicated") for _ in flows)) as (_, client),
        contextlib.closing(psycopg2.connect(database.destination("")[:-1], async_=True)) as witness,
    ):
        psycopg2.extras.wait_select(witness)
        cursor = witness.cursor()
        set_standby("missing")
        try:
            eventually(commits_wait, "the setting applies")
            post(client, flows)
            eventually(
                lambda: all(
                    "synchronous standby" in row.get("because", "") for row in client.get("/backlogs").json()["data"]
                ),
                "each names it",
                seconds=60,
            )
            # Under load, some time out before they are found.
            assert connections(database, "wait_event = 'SyncRep'") <= 2 * MAX_CONNECTIONS
        finally:
            set_standby("")
        eventually(
            lambda: database.run("SELECT flow FROM replicated ORDER BY 1") == [(n,) for n in flows],
            "each is stored once",
            seconds=90,
        )


def test_only_some_idle_destinations_keep_their_connection(tmp_path):
    flows = range(45)
    with (
        started(Redis, tmp_path) as redis,
        serving(tmp_path, hooks(redis.destination("out") for _ in flows)) as (_, client),
    ):
        for number in (1, 2):
            post(client, flows, round=number)
            eventually(
                lambda number=number: redis.client.xlen("out") == number * len(flows), "each has delivered", seconds=60
            )
            eventually(
                lambda: len(redis.client.client_list()) <= 32 + 1,
                "the others close long before the idle time-out",
                seconds=15,
            )


@pytest.mark.skipif(SANITIZER is not None, reason="sanitizers need the address space")
def test_a_thread_limit_is_named_and_other_flows_go_on(tmp_path):
    limit = 45 + 2 * os.cpu_count()

    def limit_threads():
        """Root is exempt from RLIMIT_NPROC, so this limits the room for their stacks. Only whole stacks fit, which
        leaves some for the heap."""
        resource.setrlimit(resource.RLIMIT_STACK, (2 << 30, 2 << 30))
        resource.setrlimit(resource.RLIMIT_AS, ((2 * limit + 2) << 30, (2 * limit + 2) << 30))

    out = tmp_path / "out.jsonl"
    sources = "".join(
        f'[actions.s{n}]\nfrom = ["cron:0 0 29 2 *"]\nto = ["file:{tmp_path}/{n}.jsonl"]\n' for n in range(limit)
    )
    with serving(tmp_path, hooks([f"file:{out}"]) + sources, preexec_fn=limit_threads) as (instance, client):
        eventually(lambda: "allows no more threads" in client.get("/sources").text, "the sources name the limit")
        eventually(
            lambda: any("allows no more threads" in file.read_text() for file in instance.log_files), "so does the log"
        )
        post(client, [0])
        eventually(lambda: out.exists() and b"flow" in out.read_bytes(), "the hook's message is delivered")
