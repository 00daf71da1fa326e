# SPDX-License-Identifier: Apache-2.0
"""What Redis alone has: answers that get lost, other consumers, streams that go, clusters, logins and TLS."""

import subprocess

import pytest
import running  # noqa: F401, I001  where the next ones are
from certificates import Authority
from copying import append_lines, copy_to_each, copying, run_copy
from gate import Gate
from program import BINARY, clean_environment, run_cli
from redis_system import Redis
from system import Message
from waiting import eventually


def lines(file):
    return file.read_bytes().splitlines() if file.exists() else []


def bodies(count):
    return [b'{"n":%d}' % number for number in range(count)]


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    if missing := Redis.missing():
        pytest.skip(missing)
    system = Redis(tmp_path_factory.mktemp("redis"))
    system.start()
    yield system
    system.kill()


def test_is_stored_once_though_the_answer_was_lost(server, tmp_path):
    """Killed between Redis's answer and our note of it."""
    source, stored = tmp_path / "in.jsonl", server.client
    source.write_bytes(bodies(1)[0] + b"\n")
    with Gate(("127.0.0.1", server.port)) as gate:
        addresses = (f"file://{source}?follow=yes", f"redis://127.0.0.1:{gate.port}/answers")
        with copying(tmp_path, *addresses) as copy:
            eventually(lambda: stored.xlen("answers") == 1, "it runs")
            eventually(
                lambda: '"waiting":0' in run_cli("copies", "--json", "--data-dir", tmp_path / "data").stdout,
                "the first answer has passed the gate",
            )
            gate.freeze("down")
            source.write_bytes(b"".join(body + b"\n" for body in bodies(50)))
            eventually(lambda: stored.xlen("answers") > 1, "Redis has stored some")
            copy.kill()
        gate.heal()
        append_lines(source, bodies(51)[50:])
        with copying(tmp_path, *addresses) as copy:
            eventually(lambda: stored.xlen("answers") >= 51, "all are there")
            assert copy.stop() == 0, copy.said()
    assert [message.body for message in server.read("answers")] == bodies(51)


def test_takes_over_what_another_consumer_left(server, tmp_path):
    out = tmp_path / "out.jsonl"
    server.put("left", [Message(body) for body in bodies(3)])
    server.client.xgroup_create("left", "team", id="0")
    server.client.xreadgroup("team", "one that died", {"left": ">"}, count=2)
    with copying(
        tmp_path, f"redis://127.0.0.1:{server.port}/left?group=team&claim_after=300ms", f"file://{out}"
    ) as copy:
        eventually(lambda: sorted(lines(out)) == bodies(3), "all have come")
        eventually(lambda: server.client.xpending("left", "team")["pending"] == 0, "all are acknowledged")
        assert copy.stop() == 0, copy.said()


def test_a_stream_is_deleted_while_it_is_read(server, tmp_path):
    """The new one has the same ids, and its messages are new."""
    out = tmp_path / "out.jsonl"
    with copying(tmp_path, server.source("gone"), f"file://{out}") as copy:
        for times in (1, 2, 3):
            server.put("gone", [Message(body) for body in bodies(5)])
            eventually(lambda times=times: len(lines(out)) == 5 * times, "all have come")
            server.client.delete("gone")
        assert copy.stop() == 0, copy.said()


def test_what_is_no_stream_is_said(server, tmp_path):
    server.client.set("text", "a text")
    with copying(tmp_path, server.source("text"), f"file://{tmp_path}/out.jsonl") as copy:
        eventually(lambda: "is not a stream: the key holds another data type" in copy.said(), "it says so")


def test_a_server_that_may_forget_is_told_of(server, tmp_path):
    config = tmp_path / "tried.toml"
    config.write_text(f'[actions.orders]\nto = ["{server.destination("orders")}"]\n')

    def said():
        command = [BINARY, "--config", config, "check-config", "--connect"]
        done = subprocess.run(command, env=clean_environment({}), capture_output=True, text=True, timeout=20)
        return done.stdout + done.stderr

    assert said().endswith("/orders is there\n")
    server.client.config_set("appendfsync", "everysec")
    assert "/orders: it may lose recent entries if its machine fails: appendfsync is everysec, not always" in said()
    server.client.config_set("appendfsync", "always")
    server.client.config_set("maxmemory", "1gb", "maxmemory-policy", "allkeys-lru")
    assert "maxmemory-policy is allkeys-lru, not noeviction" in said()
    server.client.config_set("maxmemory", "0", "maxmemory-policy", "noeviction")


def test_skipped_ids_are_counted(server, tmp_path):
    append_lines(tmp_path / "in", bodies(5))
    assert "already there" not in run_copy(tmp_path, "in", server.destination("skipped")).said
    assert "5 already there" in run_copy(tmp_path, "in", server.destination("skipped"), "--restart").said


def test_a_source_adapts_to_the_servers_output_limit(server, tmp_path):
    entries = [body.ljust(2000) for body in bodies(1500)]
    server.put("buffered", [Message(body) for body in entries])
    server.client.config_set("client-output-buffer-limit", "normal 1mb 0 0")
    try:
        run_copy(tmp_path, server.source("buffered"), "out", "--drain")
    finally:
        server.client.config_set("client-output-buffer-limit", "normal 0 0 0")
    assert lines(tmp_path / "out") == entries


def test_login_and_certificate(tmp_path):
    if missing := Redis.missing():
        pytest.skip(missing)
    authority = Authority(tmp_path / "ca")
    certificate = authority.sign("server", "DNS:localhost")
    system = Redis(tmp_path)
    port, ca = system.ports.take(), authority.file("ca.pem")
    system.options = {
        "tls-port": port,
        "tls-cert-file": certificate["certificate"],
        "tls-key-file": certificate["key"],
        "tls-ca-cert-file": ca,
        "tls-auth-clients": "no",
    }
    system.start()
    try:
        system.client.acl_setuser("erp", enabled=True, passwords=["+p@ss"], keys=["*"], commands=["+@all"])
        system.client.acl_setuser("default", enabled=True, nopass=True, keys=["*"], commands=["+@all"])
        tries = [
            (f"rediss://erp:p%40ss@localhost:{port}/secret?ca_file={ca}", ""),
            (f"rediss://erp:wrong@localhost:{port}/secret?ca_file={ca}", "WRONGPASS"),
            (f"rediss://erp:p%40ss@127.0.0.1:{port}/secret?ca_file={ca}", "the certificate is not for 127.0.0.1"),
            (f"rediss://erp:p%40ss@localhost:{port}/secret", "certificate"),
        ]
        copy_to_each(tmp_path, tries, "p@ss")
        assert [message.body for message in system.read("secret")] == [b'{"n":1}']
    finally:
        system.kill()


def test_finds_who_takes_writes(server, tmp_path):
    """Not a replica that is named first."""
    replica = Redis(tmp_path)
    replica.options = {"replicaof": f"127.0.0.1 {server.port}"}
    replica.start()
    try:
        eventually(lambda: replica.client.info("replication")["master_link_status"] == "up", "it follows")
        source = tmp_path / "in.jsonl"
        source.write_bytes(b"\n".join(bodies(10)))
        hosts = f"127.0.0.1:{replica.port},127.0.0.1:{server.port}"
        with copying(tmp_path, f"file://{source}", f"redis://{hosts}/written") as copy:
            assert copy.wait(30) == 0, copy.said()
            assert "is down" not in copy.said()
        out = tmp_path / "out.jsonl"
        with copying(tmp_path, f"redis://{hosts}/written", f"file://{out}") as copy:
            eventually(lambda: lines(out) == bodies(10), "it is read there, too")
            assert copy.stop() == 0, copy.said()
    finally:
        replica.kill()


def test_finds_the_node_of_a_cluster(tmp_path):
    """That it is sent to by the one that it knows."""
    if missing := Redis.missing():
        pytest.skip(missing)
    nodes = []
    try:
        for name in ("first", "second"):
            folder = tmp_path / name
            folder.mkdir()
            nodes.append(Redis(folder))
            nodes[-1].options = {"cluster-enabled": "yes", "cluster-port": nodes[-1].ports.take()}
            nodes[-1].start()
        first, second = (node.client for node in nodes)
        second.execute_command("CLUSTER", "ADDSLOTSRANGE", 0, 16383)
        second.execute_command("CLUSTER", "BUMPEPOCH")
        first.execute_command("CLUSTER", "MEET", "127.0.0.1", nodes[1].port, nodes[1].options["cluster-port"])
        eventually(lambda: "ok" in str(first.execute_command("CLUSTER INFO")), "the nodes know each other")
        source = tmp_path / "in.jsonl"
        source.write_bytes(b"\n".join(bodies(10)))
        with copying(tmp_path, f"file://{source}", nodes[0].destination("orders")) as copy:
            assert copy.wait(30) == 0, copy.said()
        assert [message.body for message in nodes[1].read("orders")] == bodies(10)

        (tmp_path / "flexi.toml").write_text(f'[actions.a]\nto = ["{nodes[0].destination("orders")}"]\n')
        checked = run_cli("--config", "flexi.toml", "check-config", "--connect", cwd=tmp_path)
        assert checked.returncode == 0, checked.stderr

        slot, owner = first.execute_command("CLUSTER", "KEYSLOT", "moving"), first.execute_command("CLUSTER", "MYID")
        eventually(lambda: owner in second.execute_command("CLUSTER", "NODES"), "the second node knows the first")
        second.execute_command("CLUSTER", "SETSLOT", slot, "MIGRATING", owner)
        with copying(tmp_path, f"file://{source}", nodes[1].destination("moving")) as copy:
            eventually(lambda: "ASK" in copy.said(), "messages wait during the migration")
            second.execute_command("CLUSTER", "SETSLOT", slot, "STABLE")
            copy.finish()
        assert [message.body for message in nodes[1].read("moving")] == bodies(10)

        first.execute_command("CLUSTER", "REPLICATE", second.execute_command("CLUSTER", "MYID"))
        eventually(lambda: first.info("replication")["role"] == "slave", "the first node is a replica")
        run_copy(tmp_path, source, nodes[0].destination("replicated"))
        assert run_copy(tmp_path, nodes[0].source("replicated"), "-", "--drain").stdout.splitlines() == bodies(10)
    finally:
        for node in nodes:
            node.kill()


def test_a_lost_group_is_reported(server, tmp_path):
    server.put("regrouped", [Message(b"a")])
    arguments = (server.destination("regrouped") + "?group=ours", "-", "--drain")
    assert ["has been lost" in run_copy(tmp_path, *arguments).said for _ in range(2)] == [False, False]
    server.client.xgroup_destroy("regrouped", "ours")
    assert "has been lost" in run_copy(tmp_path, *arguments).said


def test_a_message_beyond_the_servers_limit_is_a_dead_letter(server, tmp_path):
    append_lines(tmp_path / "in", [b"before", b"x" * 1_500_000, b"after"])
    server.client.config_set("proto-max-bulk-len", "1mb")
    try:
        assert "proto-max-bulk-len" in run_copy(tmp_path, "in", server.destination("limited"), status=1).said
    finally:
        server.client.config_set("proto-max-bulk-len", "512mb")
    assert [message.body for message in server.read("limited")] == [b"before", b"after"]
