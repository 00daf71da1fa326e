# SPDX-License-Identifier: Apache-2.0
"""What only NATS has: streams that forget ids, logins, TLS, and `check-config --connect`, which tries an address."""

import contextlib
import subprocess
import time

import certificates
import pytest
import running  # noqa: F401, I001  where the next ones are
import nats_users
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from flow_support import action, serve  # noqa: F401
from nats_system import Nats
from program import BINARY, clean_environment
from system import Message
from waiting import eventually


@contextlib.contextmanager
def serving(folder, *arguments):
    if missing := Nats.missing():
        pytest.skip(missing)
    folder.mkdir()
    server = Nats(folder, *arguments)
    server.start()
    try:
        yield server
    finally:
        server.kill()


@pytest.fixture
def nats(tmp_path):
    with serving(tmp_path / "nats") as server:
        yield server


def numbered(count):
    return [Message(b'{"n":%d}' % number) for number in range(count)]


def lines(file):
    return file.read_bytes().splitlines() if file.exists() else []


def tried(folder, *urls):
    """What `check-config --connect` says of a destination for each of them."""
    config = folder / "tried.toml"
    config.write_text(f"[actions.orders]\nto = {list(urls)}\n")
    command = [BINARY, "--config", config, "check-config", "--connect"]
    began = time.monotonic()
    run = subprocess.run(command, cwd=folder, env=clean_environment({}), capture_output=True, text=True, timeout=20)
    assert time.monotonic() - began < 7
    return run.returncode, run.stdout + run.stderr


def test_each_who_reads_a_stream_gets_all_of_it(nats, tmp_path):
    nats.create("orders")
    nats.put("orders", numbered(50))
    first, second = tmp_path / "first.jsonl", tmp_path / "second.jsonl"
    with (
        copying(tmp_path, nats.source("orders"), f"file://{first}"),
        copying(tmp_path, nats.source("orders"), f"file://{second}"),
    ):
        eventually(lambda: len(lines(first)) == len(lines(second)) == 50, "both have all")


def test_a_stream_that_has_forgotten_the_ids_stores_once(nats, tmp_path):
    nats.ask(lambda _, jetstream: jetstream.add_stream(name="orders", subjects=["orders"], duplicate_window=0.1))
    source = tmp_path / "in.jsonl"
    bodies = [message.body for message in numbered(3000)]
    for first in (0, 1000, 2000):
        append_lines(source, bodies[first : first + 1000])
        with copying(tmp_path, f"file://{source}?follow=yes", nats.destination("orders")) as copy:
            eventually(lambda first=first: len(nats.read("orders")) > first, "it goes on")
            copy.kill()
    with copying(tmp_path, f"file://{source}", nats.destination("orders")) as copy:
        copy.finish()
    assert [message.body for message in nats.read("orders")] == bodies


def test_what_it_took_without_our_queue_is_stored_once_too(nats, tmp_path):
    nats.ask(lambda _, jetstream: jetstream.add_stream(name="orders", subjects=["orders"], duplicate_window=0.1))
    bodies = [message.body for message in numbered(4000)]
    kill_behind_a_delivery(tmp_path, nats.destination("orders"), bodies)
    stored = [message.body for message in nats.read("orders")]
    assert len(stored) == len(bodies)
    assert stored == bodies


def test_a_message_that_is_too_large_is_refused_alone(nats, tmp_path):
    nats.create("orders")
    source = tmp_path / "in.jsonl"
    source.write_bytes(b'{"n":1}\n"' + b"x" * 1_100_000 + b'"\n{"n":2}\n')
    with copying(tmp_path, f"file://{source}", nats.destination("orders")) as copy:
        copy.wait(30)
    assert "1 failed" in copy.said()
    assert [message.body for message in nats.read("orders")] == [b'{"n":1}', b'{"n":2}']


def test_an_address_is_tried(nats, tmp_path):
    nats.create("orders")
    here = f"nats://127.0.0.1:{nats.port}"
    code, said = tried(tmp_path, f"{here}/orders", f"{here}/nobody", f"http://127.0.0.1:{nats.port}/x")
    assert code == 0, said
    assert f"actions.orders.to: {here}/orders is there, stream orders\n" in said
    assert f"{here}/nobody is there, core NATS" in said
    assert f"http://127.0.0.1:{nats.port}/x is there\n" in said
    code, said = tried(tmp_path, f"{here}/orders?stream=OTHER")
    assert (code, "there is no stream OTHER" in said) == (3, True), said
    nats.kill()
    code, said = tried(tmp_path, f"{here}/orders", f"http://127.0.0.1:{nats.port}/x")
    assert code == 3
    assert said.count("can't be reached") == 2, said


def test_check_config_notices_a_subject_that_the_named_stream_lacks(nats, tmp_path):
    nats.create("invoices")
    assert tried(tmp_path, nats.source("invoices") + "?stream=invoices")[0] == 0
    code, said = tried(tmp_path, nats.source("invocies") + "?stream=invoices")
    assert (code, "does not have this subject" in said) == (3, True), said


@pytest.mark.parametrize(
    ("options", "warned"),
    [
        ("", "loses messages if no JetStream stream"),
        ("?stream=none", "disconnected subscribers miss messages"),
        ("?stream=ORDERS", None),
    ],
)
def test_core_nats_is_warned_of(options, warned, tmp_path):
    (tmp_path / "flexiconnect.toml").write_text(
        f'[actions.orders]\nfrom = ["nats://localhost/orders{options}"]\nto = ["-"]\n'
    )
    run = subprocess.run(
        [BINARY, "check-config"], cwd=tmp_path, env=clean_environment({}), capture_output=True, text=True, timeout=20
    )
    assert run.returncode == 0
    assert (
        ("] actions.orders: nats://localhost/orders: it " in run.stderr and warned in run.stderr)
        if warned
        else run.stderr == ""
    )


def test_a_copy_to_a_subject_without_a_stream_warns(nats, tmp_path):
    assert (
        "loses messages if no JetStream stream"
        in run_copy(tmp_path, "-", f"nats://127.0.0.1:{nats.port}/unstored", stdin=b"1\n").said
    )


def test_logins(tmp_path):
    with serving(tmp_path / "users", "--user", "me", "--pass", "s@crет") as server:
        here = f"127.0.0.1:{server.port}/orders"
        assert tried(tmp_path, f"nats://me:s%40crет@{here}")[0] == 0
        for login in ("", "me:wrong@", "token@"):
            code, said = tried(tmp_path, f"nats://{login}{here}")
            assert (code, "refuses the login" in said, "wrong" in said) == (3, True, False), said
    with serving(tmp_path / "tokens", "--auth", "secret") as server:
        assert tried(tmp_path, f"nats://secret@127.0.0.1:{server.port}/orders")[0] == 0


def test_a_credentials_file_is_a_login(tmp_path):
    settings, credentials = nats_users.make_user(tmp_path)
    with serving(tmp_path / "nats", "-c", settings) as server:
        here = f"nats://127.0.0.1:{server.port}/orders"
        code, said = tried(tmp_path, f"{here}?credentials_file={credentials}")
        assert code == 0, said
        assert tried(tmp_path, here)[0] == 3


def test_tls_believes_only_whom_it_should(tmp_path):
    authority = certificates.Authority(tmp_path / "certificates")
    for names, right in (("IP:127.0.0.1", True), ("DNS:other.example.com", False)):
        signed = authority.sign("server", names)
        with serving(
            tmp_path / names.partition(":")[0], "--tls", "--tlscert", signed["certificate"], "--tlskey", signed["key"]
        ) as server:
            here = f"natss://127.0.0.1:{server.port}/orders"
            believed = f"{here}?ca_file={authority.file('ca.pem')}"
            assert (tried(tmp_path, believed)[0] == 0) == right
            assert tried(tmp_path, here)[0] == 3, "a stranger signed it"
            assert tried(tmp_path, f"{here}?verify=no")[0] == 0


def test_subjects_with_the_same_default_consumer_name_are_both_read(nats, serve, tmp_path):  # noqa: F811
    nats.ask(lambda _, jetstream: jetstream.add_stream(name="ALIKE", subjects=["alike.>"]))
    subjects, wanted = ["alike.a.b", "alike.a_b"], []
    server = serve(action(sources=[nats.source(subject) for subject in subjects], to=["file:out"]))
    for number in range(2):
        for subject in subjects:
            wanted.append(f"{subject} {number}".encode())
            nats.put(subject, [Message(wanted[-1])])
        eventually(lambda: sorted(lines(tmp_path / "out")) == sorted(wanted), "each subject arrives once")
        server.restart()
