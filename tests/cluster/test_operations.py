# SPDX-License-Identifier: Apache-2.0
"""Any process answers for the whole cluster, and processes with different settings leave each other's flows alone."""

import json
import time

from cluster_support import cluster, database_url, named  # noqa: F401, isort: skip
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    append,
    expect_lines,
    in_seconds,
    lines,
    make_webhook,
    numbered,
    received,
    until,
)
from program import run_cli


def owner_and_other(cluster, label):
    owner = cluster.owner(label)
    return owner, next(node for node in cluster.running() if node is not owner)


def test_any_process_removes_duplicates_and_answers_for_all(cluster, tmp_path):
    out = tmp_path / "out"
    first, second = cluster.start(action(to=named(out=f"file:{out}", copy=f"file:{out}2")), count=2)
    ids = [first.send({"n": number}, key=f"key-{number}") for number in range(5)]
    assert [second.send({"n": number}, key=f"key-{number}") for number in range(5)] == ids
    assert second.post({"n": 9}, key="key-0").status_code == 409
    second.send({"n": 5}, at=in_seconds(1))
    expect_lines(out, numbered(0, 6))
    for node in (first, second):
        node.expect_ledger(accepted=12, stored=12)
        assert node.state_of(ids[3]) == "stored"
        assert [row["id"] for row in json.loads(node.cli("messages", "search", "--field", "n=3", "--json"))] == [ids[3]]
        assert f"/{first.process.pid}" in node.cli("flows", "list") and f"/{second.process.pid}" in node.cli(
            "flows", "list"
        )
        assert sorted((row["leases"], row["self"]) for row in node.get("/system")["processes"]) == [
            (1, False),
            (1, True),
        ]
    owner_and_other(cluster, "orders@out")[1].cli(
        "messages", "replay", "--to", "orders@out", "--field", "n=3", "--new-ids", "--yes"
    )
    expect_lines(out, numbered(0, 6) + numbered(3, 4))


def test_a_caller_gets_the_same_answer_from_a_process_that_does_not_deliver(cluster, make_webhook):
    webhook = make_webhook()
    cluster.start(action(to=named(hook=webhook.url)), count=2)
    with_extra = (200, b'{"error":false,"order_id":4711}', {})
    for response in (
        with_extra,
        (200, b'{"message":"booked","data":{"ticket":7}}', {"Content-Type": "application/json"}),
        REJECTED,
        UNAVAILABLE,
    ):
        webhook.always = response
        near, far = (node.post({"n": 1}, ack="stored") for node in owner_and_other(cluster, "orders@hook"))
        assert (far.status_code, far.json()) == (near.status_code, near.json())
        assert (near.status_code == 202) == (response[0] == 200)


def test_commands_reach_the_owner(cluster, make_webhook, tmp_path):
    webhook, source = make_webhook(REJECTED), tmp_path / "in"
    append(source, numbered(0, 1))
    cluster.start(
        action(sources=named(input=f"file:{source}?follow=yes"), to=named(hook=webhook.url), retry={"first": "1h"}),
        count=2,
    )
    owner, other = owner_and_other(cluster, "orders@hook")
    [letter] = other.expect_dead_letters(1)
    webhook.always = UNAVAILABLE
    other.cli("dlq", "replay", letter["id"])
    assert run_cli("dlq", "replay", letter["id"], "--url", owner.url).returncode == 1
    until(lambda: other.rows("destinations", "failing"), "the other process shows the failure")
    webhook.always = None
    other.cli("flows", "retry", "orders@hook")
    other.expect_ledger(stored=1)

    other.cli("flows", "pause", "orders@hook")
    append(source, numbered(1, 2))
    owner.expect_ledger(stored=1, in_flight=1)
    owner_and_other(cluster, "orders@input")[1].cli("flows", "pause", "orders@input")
    append(source, numbered(2, 3))
    until(lambda: all(node.rows("sources", "paused") for node in cluster.nodes), "both show the source as paused")
    owner.expect_ledger(accepted=2, stored=1)
    other.cli("flows", "resume", "orders")
    owner.expect_ledger(stored=3)
    owner_and_other(cluster, "orders@input")[1].cli("sources", "reset", "orders@input", "--yes", "--new-ids")
    owner.expect_ledger(stored=6)
    assert sorted(received(webhook)[3:]) == sorted(numbered(0, 3)[1:] + numbered(0, 3))


def test_a_rolling_update_parks_only_what_no_process_names(cluster, tmp_path):
    kept, old, new = (f"file:{tmp_path}/{name}" for name in ("kept", "old", "new"))
    first, second = cluster.start(action(to=named(kept=kept, old=old)), count=2)
    updated = action(to=named(kept=kept, new=new)) + action("added", to=[f"file:{tmp_path}/added"])
    first.restart(updated)
    second.restart()
    for number, node in enumerate((first, second)):
        node.send({"n": number})
    for name in ("kept", "old", "new"):
        expect_lines(tmp_path / name, numbered(0, 2))
    second.cli("flows", "pause", "orders@old")
    second.send({"n": 2})
    second.reload(updated)
    until(
        lambda: [row["label"] for row in first.rows("destinations", "parked")] == ["orders@old"],
        "the removed destination is parked",
    )
    assert first.cli("backlog", "discard", "orders@old", "--yes") == "1 discarded\n"
    expect_lines(tmp_path / "new", numbered(0, 3))


def test_a_file_belongs_to_its_host_unless_it_is_shared(cluster, tmp_path):
    configuration = action("own", [f"file:{tmp_path}/in?follow=yes"], to=named(out=f"file:{tmp_path}/out"))
    configuration += action(
        "both", [f"file:{tmp_path}/shared?follow=yes&shared=yes"], to=[f"file:{tmp_path}/all?shared=yes"]
    )
    append(tmp_path / "in", numbered(0, 1))
    append(tmp_path / "shared", numbered(0, 3))
    nodes = [cluster.add(configuration, FLEXI_JOURNAL_HOST=host).start() for host in ("north", "south")]
    # The same path stands for a file on each host, so its line is read twice.
    expect_lines(tmp_path / "out", numbered(0, 1) * 2)
    nodes[0].terminate()
    append(tmp_path / "shared", numbered(3, 5))
    expect_lines(tmp_path / "all", numbered(0, 5))
    [stranded] = until(lambda: nodes[1].rows("destinations", "failing"), "the file of the other host has no owner")
    assert "belongs to the host north" in stranded["because"]


def test_a_clean_stop_hands_over_before_the_lease_ends(cluster, tmp_path):
    cluster.start(action(to=named(out=f"file:{tmp_path}/out")), count=2, FLEXI_JOURNAL_LEASE="10m")
    owner, other = owner_and_other(cluster, "orders@out")
    owner.terminate()
    other.send({"n": 0}, ack="stored")


def test_idle_flows_cost_no_queries_or_connections_of_their_own(cluster, tmp_path):
    def measure(flows):
        node.reload("".join(action(f"flow{number}", to=[f"file:{tmp_path}/out{number}"]) for number in range(flows)))
        cluster.settle()
        count = [0]

        def count_statements(chunk):
            count[0] += chunk.count(b"S\0\0\0\4")  # the Sync message that ends each one
            return chunk

        node.gate.filter(lambda: count_statements)
        node.gate.cut()
        time.sleep(1)
        before, started = count[0], time.monotonic()
        time.sleep(2)
        return (count[0] - before) / (time.monotonic() - started)

    node = cluster.add("")
    node.settings["FLEXI_JOURNAL_URL"] += "?sslmode=disable"
    node.start()
    assert 0 < measure(100) <= 20  # a poll every 100 ms
    assert (
        cluster.sql(
            "SELECT count(*) FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'flexiconnect journal'"
        )[0][0]
        <= 5
    )


def test_the_embedded_journal_moves_to_postgresql(cluster, make_webhook, tmp_path):
    webhook, source, out = make_webhook(REJECTED), tmp_path / "in", tmp_path / "out"
    configuration = action(
        sources=named(input=f"file:{source}?follow=yes"), to=named(out=f"file:{out}", hook=webhook.url)
    )
    append(source, numbered(0, 2))
    node = cluster.add(configuration)
    url = node.settings.pop("FLEXI_JOURNAL_URL")
    node.start().expect_ledger(stored=2, dead_lettered=2)
    node.cli("flows", "pause", "orders")
    known = node.send({"n": 2}, key="known")
    node.send({"n": 3}, at=in_seconds(3600))

    def run(*command, **settings):
        done = run_cli(
            *command,
            "--data-dir",
            node.data_dir,
            cwd=node.folder,
            settings=settings | {"FLEXI_HTTP_LISTEN": "127.0.0.1:0"},
        )
        return done.returncode, done.stdout + done.stderr

    assert run("journal", "move", FLEXI_JOURNAL_URL=url)[0] == 1  # the server is running
    node.terminate()
    assert "flexiconnect journal move" in run(FLEXI_JOURNAL_URL=url)[1]
    for _ in range(2):
        assert run("journal", "move", FLEXI_JOURNAL_URL=url) == (
            0,
            "moved: flows 1, sources 1, undelivered messages 4, dead letters 2\n",
        )
    assert "has been moved to PostgreSQL" in run()[1]

    [other] = cluster.start(configuration, count=1)
    other.expect_ledger(accepted=8, stored=2, dead_lettered=2, in_flight=4)
    assert other.send({"n": 2}, key="known") == known
    webhook.always = None
    other.cli("flows", "resume", "orders")
    append(source, numbered(4, 5))
    expect_lines(out, numbered(0, 3) + numbered(4, 5))
    assert run("journal", "clear", "--yes") == (0, "cleared\n")
    assert "already has flows" in run("journal", "move", FLEXI_JOURNAL_URL=url)[1]


def test_what_rabbitmq_still_holds_is_drained(cluster, vhost, tmp_path):
    out = tmp_path / "missing/out"
    node = cluster.add(action(to=[f"file:{out}"]), FLEXI_AMQP_URL=vhost.url)
    url = node.settings.pop("FLEXI_JOURNAL_URL")
    node.start().send({"n": 0})
    node.settings["FLEXI_JOURNAL_URL"] = url
    node.restart()
    node.send({"n": 1})
    out.parent.mkdir()
    until(lambda: sorted(lines(out)) == numbered(0, 2), "both messages have arrived")
    assert cluster.sql("SELECT accepted FROM flexi_journal_cursors") == [(1,)]


def test_check_config_warns_of_a_single_reader_and_tries_the_journal(cluster, tmp_path):
    (tmp_path / "flexiconnect.toml").write_text(action(sources=["cron:* * * * *"], to=["-"]))
    url = database_url(cluster.server.port, cluster.database)

    def check(*flags, **settings):
        done = run_cli("check-config", *flags, cwd=tmp_path, settings=settings)
        return done.stdout + done.stderr

    assert "needs a single reader" in check(FLEXI_AMQP_URL="amqp://127.0.0.1")
    assert "warning" not in check() + check(FLEXI_AMQP_URL="amqp://127.0.0.1", FLEXI_JOURNAL_URL=url)
    assert "its tables are created at the first start" in check("--connect", FLEXI_JOURNAL_URL=url)
    refused = check("--connect", FLEXI_JOURNAL_URL=url.replace("flexi-test", "wrong"))
    assert "check the user and password in journal.url" in refused and "wrong" not in refused
