# SPDX-License-Identifier: Apache-2.0
"""Three processes under load lose nothing and double nothing, whatever happens to one of them or to their database."""

import json
import signal
import time

import pgbouncer
import postgresql
import pytest

from cluster_support import Feeder, cluster, clustering, database_url, own_cluster  # noqa: F401, isort: skip
from failover_story import Story
from flow_support import action, append, expect_lines, lines, make_webhook, numbered  # noqa: F401
from redis_system import Redis
from running import running, system  # noqa: F401
from system import Message
from waiting import eventually

pytestmark = pytest.mark.skipif(bool(Redis.missing()), reason=Redis.missing())


@pytest.mark.long
@pytest.mark.parametrize("fault", ["replace", "freeze", "cut_off"])
def test_the_owners_fail(cluster, make_webhook, fault):
    with Story(cluster, make_webhook()) as story:
        for label in ("orders@outbox", "orders@plain"):
            getattr(cluster, fault)(cluster.owner(label), story.progress)
            story.progress()
            cluster.settle()
        story.check(faults=4)


@pytest.mark.long
def test_the_database_restarts_and_all_processes_are_rolled(own_cluster, make_webhook):
    with Story(own_cluster, make_webhook()) as story:
        own_cluster.restart_database(meanwhile=story.progress)
        own_cluster.roll(meanwhile=story.progress)
        story.check(faults=2)


@pytest.mark.long
def test_it_works_through_pgbouncer(cluster, make_webhook):
    if reason := pgbouncer.why_not():
        pytest.skip(reason)
    with pgbouncer.Pooler(cluster.server, connections=4) as pooler:
        cluster.url = database_url(pooler.port, cluster.database)
        with Story(cluster, make_webhook()) as story:
            cluster.freeze(cluster.owner("orders@outbox"), story.progress)
            story.progress()
            story.check(faults=2)


@pytest.mark.long
def test_a_cron_time_fires_once_although_its_owner_dies_just_before(cluster, tmp_path):
    out = tmp_path / "out"
    nodes = cluster.start(action(sources=[{"name": "cron", "url": "cron:* * * * *"}], to=[f"file:{out}"]))
    eventually(lambda: time.time() % 60 > 58, "the minute is about to end", seconds=70)
    before = len(lines(out))
    cluster.replace(cluster.owner("orders@cron"))
    eventually(lambda: len(lines(out)) > before, "the time that fell into the takeover has fired", seconds=30)
    cluster.replace(cluster.owner("orders@cron"))
    nodes[0].expect_ledger(in_flight=0)
    assert len(lines(out)) == len(set(lines(out)))


def test_a_frozen_owner_does_not_keep_a_replication_slot(own_cluster):
    for setting in ("wal_level = logical", "wal_sender_timeout = 0", "default_transaction_isolation = serializable"):
        own_cluster.sql(f"ALTER SYSTEM SET {setting}")
    own_cluster.server.stop()
    own_cluster.server.start()
    own_cluster.sql(
        "CREATE TABLE t (n int PRIMARY KEY); CREATE TABLE mirror (LIKE t INCLUDING ALL); INSERT INTO t VALUES (0)"
    )
    source = {"name": "changes", "url": database_url(own_cluster.server.port, "postgres?changes=t")}
    nodes = own_cluster.start(action(sources=[source], to=[own_cluster.table("mirror?apply=changes")]), count=2)

    def change():
        own_cluster.sql("INSERT INTO t SELECT max(n) + 1 FROM t")
        eventually(
            lambda: sorted(own_cluster.sql("TABLE mirror")) == sorted(own_cluster.sql("TABLE t")),
            "the change has arrived",
        )

    change()
    change()
    own_cluster.freeze(own_cluster.owner("orders@changes"), change)
    change()
    assert not any("PostgreSQL 40001" in file.read_text() for node in nodes for file in node.log_files)


def test_any_process_shows_and_resets_the_tables_of_a_mirror(own_cluster):
    server = own_cluster.server
    own_cluster.sql("ALTER SYSTEM SET wal_level = logical")
    server.stop()
    server.start()
    old, new = server.add_database(), server.add_database()
    server.run(
        old, "".join(f"CREATE TABLE {name} (n int PRIMARY KEY); INSERT INTO {name} VALUES (1);" for name in "ab")
    )
    source = {"name": "changes", "url": database_url(server.port, f"{old}?changes=*")}
    nodes = own_cluster.start(
        action(sources=[source], to=[database_url(server.port, f"{new}?apply=changes&create=yes")]), count=2
    )
    eventually(
        lambda: server.run(new, "SELECT 1 FROM pg_tables WHERE tablename = 'b'") and server.run(new, "TABLE b"),
        "the rows have arrived",
    )
    for node in nodes:
        eventually(lambda node=node: node.cli("flows", "list").count("following") == 2, "both tables are shown")
        server.run(new, "UPDATE a SET n = 2; UPDATE b SET n = 2")
        node.cli("sources", "reset", "orders@changes", "--table", "b", "--yes")
        eventually(lambda: server.run(new, "TABLE b") == [(1,)], "the table is copied again")
        assert server.run(new, "TABLE a") == [(2,)]


def test_the_database_fails_over(own_cluster, tmp_path):
    primary, out = own_cluster.server, tmp_path / "out"
    with postgresql.Server(standby_of=primary) as standby:
        own_cluster.url = database_url(f"{standby.port},127.0.0.1:{primary.port}", "postgres")
        nodes = own_cluster.start(action(to=[f"file:{out}"]), count=2)
        primary.run("postgres", "ALTER SYSTEM SET synchronous_standby_names = '*'")
        primary.run("postgres", "SELECT pg_reload_conf()")
        eventually(
            lambda: primary.run("postgres", "SELECT sync_state FROM pg_stat_replication") == [("sync",)],
            "the standby is synchronous",
        )
        nodes[0].cli("flows", "pause", "orders")
        for number in range(20):
            nodes[number % 2].send({"n": number}, key=f"key-{number}")
        primary.kill()
        standby.promote()
        for number in range(10, 30):
            eventually(
                lambda n=number: nodes[1 - n % 2].post({"n": n}, key=f"key-{n}").status_code == 202,
                "the new primary takes it",
            )
        nodes[1].cli("flows", "resume", "orders")
        expect_lines(out, numbered(0, 30))


def test_while_the_database_is_down_callers_are_refused_and_sources_wait(own_cluster, tmp_path):
    source, out = tmp_path / "in", tmp_path / "out"
    source.write_text('{"n": 0}\n')
    [node] = own_cluster.start(action(sources=[f"file:{source}?follow=yes"], to=[f"file:{out}"]), count=1)
    expect_lines(out, numbered(0, 1))
    own_cluster.server.stop()
    source.open("a").write('{"n": 1}\n')
    for restart in (False, True):
        if restart:
            node.restart()
        answer = node.post({"n": -1})
        assert (answer.status_code, answer.headers.get("Retry-After")) == (503, "1"), answer.text
        eventually(
            lambda: "journal" in node.http.get("/readyz").text and node.http.get("/readyz").status_code == 503,
            "/readyz names the journal",
        )
    assert lines(out) == numbered(0, 1)
    own_cluster.server.start()
    expect_lines(out, numbered(0, 2))
    eventually(lambda: node.post({"n": 2}, key="once").status_code == 202, "callers are accepted again")
    expect_lines(out, numbered(0, 3))


def test_a_commit_whose_answer_is_lost_is_not_repeated(cluster, tmp_path):
    cluster.sql("CREATE TABLE outbox (id serial PRIMARY KEY, payload json); CREATE TABLE plain (place serial, n int)")
    [node] = cluster.start(action(sources=[cluster.table("outbox?poll=10ms")], to=[cluster.table("plain")]), count=1)
    insert = "INSERT INTO outbox (payload) SELECT json_build_object('n', n) FROM generate_series(%s, %s - 1) n"
    with Feeder(lambda first, end: cluster.sql(insert, first, end), pause=0.005) as rows:
        for _ in range(12):
            delivered = cluster.sql("SELECT count(*) FROM plain")
            eventually(
                lambda before=delivered: cluster.sql("SELECT count(*) FROM plain") > before, "rows are delivered"
            )
            node.gate.freeze("down")
            time.sleep(0.05)
            node.gate.cut()
            node.gate.heal()
    eventually(
        lambda: node.http.get("/ledger").json().get("data", {}).get("stored", 0) >= rows.count, "all rows are delivered"
    )
    node.expect_ledger(accepted=rows.count, stored=rows.count)
    assert [n for (n,) in cluster.sql("SELECT n FROM plain ORDER BY place")] == list(range(rows.count))


def messages(first, end):
    return [Message(b'{"n":%d}' % number) for number in range(first, end)]


def test_every_source_outlives_a_killed_reader(system, cluster, tmp_path):
    if not system.is_source or not system.resumes:
        pytest.skip("it keeps nothing for a reader that is away")
    out = tmp_path / "out"
    system.create(system.name)
    if system.scheme == "nats":  # the default of 30 s would only make the test slow
        options = {"durable_name": "members", "ack_wait": 2}
        system.ask(lambda _, jetstream: jetstream.add_consumer(system.name, **options))
    url = system.source(system.name) + ("?group=members" if system.scheme == "nats" else "")
    nodes = cluster.start(action(sources=[{"name": "in", "url": url}], to=[f"file:{out}"]), count=2)
    readers = 2 if system.scheme in ("kafka", "nats", "redis", "amqp") else 1
    eventually(lambda: len(cluster.owners()["orders@in"]) == readers, f"it has {readers} readers")
    with Feeder(lambda first, end: system.put(system.name, messages(first, end)), step=100) as fed:
        for _ in range(2):
            before = len(lines(out))
            eventually(lambda before=before: len(lines(out)) > before, "messages arrive")
            cluster.replace(next(node for node in nodes if node.process.pid in cluster.owners()["orders@in"]))
            nodes.reverse()
            cluster.settle()
    eventually(lambda: len(set(lines(out))) == fed.count, "all messages have arrived")
    nodes[0].expect_ledger(in_flight=0)
    got = [json.loads(line)["n"] for line in lines(out)]
    if system.scheme != "mqtt":  # which has no ids, so that what was not acknowledged is repeated
        assert (got if readers == 1 or system.scheme == "kafka" else sorted(got)) == list(range(fed.count))


def test_every_destination_outlives_a_frozen_owner(system, cluster, tmp_path):
    if not system.is_destination or not system.stores_once:
        pytest.skip("it stores at least once")
    source = tmp_path / "in"
    source.touch()
    system.create(system.name)
    nodes = cluster.start(
        action(sources=[f"file:{source}?follow=yes"], to=[{"name": "out", "url": system.destination(system.name)}]),
        count=2,
    )

    def put(first, end):
        with source.open("ab") as file:
            file.write(b"".join(message.body + b"\n" for message in messages(first, end)))

    def progress():
        before = len(system.read(system.name))
        eventually(lambda: len(system.read(system.name)) > before, "messages arrive")

    with Feeder(put, step=5, pause=0.01) as fed:
        progress()
        # A process that is frozen while it holds a file's lock blocks that file.
        cluster.freeze(cluster.owner("orders@out"), progress if system.has_server else lambda: None)
        progress()
    nodes[0].expect_ledger(stored=fed.count)
    got = system.read(system.name)
    if not system.fences:
        got = list(dict.fromkeys(got))
    assert got == messages(0, fed.count) if system.in_order else sorted(got) == sorted(messages(0, fed.count))


@pytest.mark.parametrize("kind", ["plain", "latest?upsert=k", "redis"])
def test_a_write_that_was_held_up_is_fenced(cluster, make_gate, tmp_path, kind):
    """The former owner's request reaches the destination only after its successor has written later records."""
    cluster.sql("CREATE TABLE plain (place serial, k int, n int); CREATE TABLE latest (k int PRIMARY KEY, n int)")
    redis = Redis(tmp_path)
    redis.start()
    port, direct = (
        (redis.port, redis.destination("out")) if kind == "redis" else (cluster.server.port, cluster.table(kind))
    )
    gate = make_gate(("127.0.0.1", port))

    def read():
        if kind == "redis":
            return [json.loads(message.body)["n"] for message in redis.read("out")]
        return [
            n
            for (n,) in cluster.sql("SELECT n FROM plain ORDER BY place" if kind == "plain" else "SELECT n FROM latest")
        ]

    try:
        [first] = cluster.start(
            action(to=[{"name": "out", "url": direct.replace(f":{port}/", f":{gate.port}/")}]), count=1
        )
        first.send({"k": 1, "n": 0}, ack="stored")
        gate.freeze("up")
        first.send({"k": 1, "n": 1})
        time.sleep(0.2)
        first.process.send_signal(signal.SIGSTOP)
        second = cluster.add(action(to=[{"name": "out", "url": direct}])).start()
        second.send({"k": 1, "n": 2})
        eventually(lambda: read()[-1] == 2, "the successor has delivered")
        gate.heal()
        first.process.send_signal(signal.SIGCONT)
        eventually(lambda: cluster.owners(first)["orders@out"] == {second.process.pid}, "the former owner has noticed")
        assert read() == ([2] if "upsert" in kind else [0, 1, 2])
        if kind == "redis":
            [fence] = redis.client.keys("*@fence:*")
            redis.client.set(fence, 2**53)
        else:
            cluster.sql("UPDATE flexiconnect_cursors SET last_offset = last_offset + 1 WHERE writer LIKE '%/fence'")
        second.send({"k": 1, "n": 3})
        eventually(
            lambda: "another process now owns" in json.dumps(second.get("/flows")),
            "a write with an earlier token is refused",
        )
        assert read()[-1] == 2
    finally:
        redis.end()


@pytest.mark.long
def test_templated_targets_outlive_a_killed_owner(system, cluster, tmp_path):
    if not (system.is_destination and system.has_templates and system.stores_once and system.in_order):
        pytest.skip("it has no templates, or promises less")
    source = tmp_path / "in"
    source.touch()
    url = system.create_targets(system.name, "{{ $.n % 2 }}", ["0", "1"])
    nodes = cluster.start(action(sources=[f"file:{source}?follow=yes"], to=[{"name": "out", "url": url}]), count=2)
    with Feeder(lambda first, end: append(source, numbered(first, end)), step=10) as fed:
        eventually(lambda: system.read_target(system.name, "1"), "messages arrive")
        cluster.replace(cluster.owner("orders@out"))
    nodes[0].expect_ledger(stored=fed.count, in_flight=0)
    for value in (0, 1):
        assert [message.body.decode() for message in system.read_target(system.name, value)] == numbered(0, fed.count)[
            value::2
        ]


@pytest.mark.long
def test_the_standby_and_the_disk_fail_while_hosts_are_respelled(own_cluster, make_webhook):
    with Story(own_cluster, make_webhook()) as story:
        for fault in ("respell_hosts", "lose_standby", "restart_database", "fill_disk", "respell_hosts"):
            getattr(own_cluster, fault)(own_cluster.nodes[0], story.progress)
        story.check(faults=3)
