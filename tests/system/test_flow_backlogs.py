# SPDX-License-Identifier: Apache-2.0
"""A backlog belongs to one destination. It follows a name, and is parked when its destination is removed."""

import subprocess

import pytest
from flow_support import (  # noqa: F401
    REJECTED,
    UNAVAILABLE,
    action,
    copy,
    expect_lines,
    in_seconds,
    lines,
    make_webhook,
    numbered,
    received,
    serve,
    suggested_command,
    until,
)
from program import BINARY, clean_environment, run_cli

UNREACHABLE = "file:missing/out"
LABEL = f"orders@{UNREACHABLE}"
on_reload_and_restart = pytest.mark.parametrize("change", ["reload", "restart"])


def with_backlog(server):
    for number in range(5):
        server.send({"n": number}, key=f"key-{number}")
    return server


def parked(server):
    return [row["pending"] for row in server.rows("destinations", "parked")]


@on_reload_and_restart
def test_a_backlog_follows_a_named_destination_to_another_port(serve, make_webhook, change):
    old, new = make_webhook(UNAVAILABLE), make_webhook()
    server = with_backlog(serve(action(to=[{"name": "erp", "url": old.url}])))
    getattr(server, change)(action(to=[{"name": "erp", "url": new.url}]))
    ledger = server.expect_ledger(accepted=5, stored=5)
    assert sorted(received(new)) == numbered(0, 5)
    assert [line["action"] for line in ledger["lines"] if line["accepted"]] == ["orders@erp"]
    assert [row["destination"] for row in server.get("/receipts/key-0")["destinations"]] == ["erp"]


RENAMES = {
    "action": (UNREACHABLE, action("sales", to=[UNREACHABLE], renamed_from="orders")),
    "name": (
        {"name": "old", "url": "file:elsewhere/out"},
        action(to=[{"name": "new", "url": UNREACHABLE, "renamed_from": "old"}]),
    ),
    "address": (
        "file:elsewhere/out",
        action(to=[{"name": "new", "url": UNREACHABLE, "renamed_from": "file:elsewhere/out"}]),
    ),
    "first-name": (UNREACHABLE, action(to=[{"name": "new", "url": UNREACHABLE}])),
    "spelling": (UNREACHABLE, action(to=["file:./missing/out"])),
}


@on_reload_and_restart
@pytest.mark.parametrize("rename", RENAMES)
def test_a_backlog_survives_a_rename(serve, tmp_path, change, rename):
    before, after = RENAMES[rename]
    server = with_backlog(serve(action(to=[before])))
    getattr(server, change)(after)
    server.crash_and_restart()
    assert parked(server) == []
    (tmp_path / "missing").mkdir()
    expect_lines(tmp_path / "missing/out", numbered(0, 5))
    server.expect_ledger(accepted=5, stored=5)


@on_reload_and_restart
@pytest.mark.parametrize("name", ["orders", "sales"])
def test_a_backlog_without_a_destination_is_parked_until_it_is_reassigned(serve, tmp_path, change, name):
    server = with_backlog(serve(action(to=[UNREACHABLE])))
    getattr(server, change)(action(name, to=["file:out", "file:bystander"]))
    assert parked(server) == [5]
    server.crash_and_restart()
    server.expect_ledger(in_flight=5, dead_lettered=0)
    reason = server.expect_receipt("key-0", "queued")["reason"]
    assert LABEL in server.cli(*suggested_command(reason, "list"))
    server.cli("backlog", "reassign", LABEL, f"{name}@file:out")
    expect_lines(tmp_path / "out", numbered(0, 5))
    server.expect_ledger(accepted=5, stored=5)
    server.expect_receipt("key-0", "stored")
    assert parked(server) == lines(tmp_path / "bystander") == []


def test_a_reload_suggests_how_to_reassign_a_backlog(serve, tmp_path):
    server = with_backlog(serve(action(to=["file:missing/Ann's orders"])))
    [note] = server.reload(action(to=["file:out"]))["data"]["notes"]
    server.cli(*suggested_command(note.replace("DESTINATION", "orders@file:out"), "reassign"))
    expect_lines(tmp_path / "out", numbered(0, 5))


@pytest.mark.parametrize("destination", ["kept", "moved", "removed"])
def test_a_request_in_flight_during_a_reload_completes_once(serve, make_webhook, destination):
    old, new = make_webhook("late"), make_webhook()
    server = serve(action(to=[{"name": "erp", "url": old.url}]))
    server.send({})
    until(lambda: old.requests, "the request is in flight")
    entry = {
        "name": "other" if destination == "removed" else "erp",
        "url": old.url if destination == "kept" else new.url,
    }
    server.reload(action(to=[entry, "file:out"]))
    old.release.set()
    server.expect_ledger(accepted=1, stored=1)
    assert (len(old.requests), len(new.requests)) == (1, 0)


def test_delayed_messages_and_dead_letters_are_reassigned_too(serve, make_webhook, tmp_path):
    server = serve(action(to=[{"name": "erp", "url": make_webhook(REJECTED).url}]))
    server.expect_receipt(server.send({"n": 1}, key="dead"), "dead_lettered")
    server.send({"n": 0}, at=in_seconds(2))
    server.reload(action(to=["file:out"]))
    server.cli("backlog", "reassign", "orders@erp", "orders@file:out")
    expect_lines(tmp_path / "out", numbered(0, 1))
    server.cli("dlq", "replay", "dead")
    expect_lines(tmp_path / "out", numbered(0, 2))
    server.expect_ledger(accepted=2, stored=2)


def test_a_parked_backlog_is_discarded_and_counted(serve):
    server = with_backlog(serve(action(to=[UNREACHABLE])))
    server.restart("")
    server.cli("backlog", "discard", LABEL)
    server.crash_and_restart()
    server.expect_ledger(accepted=5, discarded=5)
    server.expect_receipt("key-0", "discarded")
    assert parked(server) == []


def test_a_destination_that_returns_gets_its_backlog_but_not_the_messages_in_between(serve, tmp_path):
    both = action(to=[UNREACHABLE, "file:out"], retention="0")
    server = with_backlog(serve(both))
    server.reload(action(to=["file:out"], retention="0"))
    server.expect_receipt(server.send({"n": -1}), "stored")
    (tmp_path / "missing").mkdir()
    server.restart(both)
    server.send({"n": 5})
    expect_lines(tmp_path / "missing/out", numbered(0, 6))
    server.expect_ledger(accepted=13, stored=13)


def test_a_backlog_in_the_journal_is_delivered_after_a_move_to_rabbitmq(serve, tmp_path, vhost):
    with_backlog(serve(action(to=[UNREACHABLE]))).terminate()
    (tmp_path / "missing").mkdir()
    server = serve(FLEXI_AMQP_URL=vhost.url)
    expect_lines(tmp_path / "missing/out", numbered(0, 5))
    server.expect_ledger(accepted=5, stored=5)
    server.terminate()


@pytest.mark.parametrize("before", ["url", "to"])
def test_a_backlog_is_kept_when_an_action_changes_between_url_and_to(serve, make_webhook, before):
    webhook = make_webhook(UNAVAILABLE)
    forms = {"url": action(url=webhook.url), "to": action(to=[webhook.url])}
    server = serve(forms[before])
    server.send({"n": 0}, via="amqp", ack="accepted")
    server.restart(forms["to" if before == "url" else "url"])
    webhook.always = None
    server.expect_receipt(server.send({"n": 1}, via="amqp", ack="accepted"), "stored")
    server.restart(forms[before])
    server.expect_ledger(accepted=2, stored=2)


def test_a_wrong_label_changes_nothing(serve):
    server = with_backlog(serve(action(to=[UNREACHABLE])))
    assert run_cli("backlog", "discard", LABEL, "--url", server.url).returncode == 1, "it is not parked"
    server.reload(action(to=["file:out"]))
    for arguments, valid in (
        (("discard", "orders@typo"), LABEL),
        (("reassign", LABEL, "orders@typo"), "orders@file:out"),
    ):
        refused = run_cli("backlog", *arguments, "--url", server.url)
        assert (refused.returncode, valid in refused.stderr) == (1, True), refused.stderr
    assert parked(server) == [5]


def test_webhooks_that_differ_in_their_query_are_different_destinations(serve, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    first, second = f"{webhook.address}?tenant=a", f"{webhook.address}?tenant=b"
    server = serve(action(to=[first]))
    server.send({"n": 0})
    server.restart(action(to=[second, first]))
    server.send({"n": 1}, key="both")
    webhook.always = None
    server.expect_ledger(accepted=3, stored=3)
    assert {(request["path"][-1], request["body"]) for request in webhook.requests} == {
        ("a", b'{"n": 0}'),
        ("a", b'{"n": 1}'),
        ("b", b'{"n": 1}'),
    }
    assert len({row["destination"] for row in server.get("/receipts/both")["destinations"]}) == 2


def test_a_backlog_follows_a_rotated_token_which_is_never_stored(serve, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    server = with_backlog(serve(action(to=[f"{webhook.address}?token=old-s3cret"])))
    server.configure(action(to=[f"{webhook.address}?token=new-s3cret"]))
    said = server.cli("reload")
    assert "backlog" in said
    webhook.always = None
    server.expect_ledger(stored=5)
    assert webhook.requests[-1]["path"].endswith("new-s3cret")
    assert "s3cret" not in said + server.http.get("/system").text + server.log()
    assert not any(b"s3cret" in file.read_bytes() for file in server.data_dir.glob("flexiconnect.db*"))


def test_copies_that_differ_in_their_query_share_no_state(make_webhook, tmp_path):
    webhook = make_webhook(UNAVAILABLE)
    command = [BINARY, "copy", "-", f"{webhook.address}?tenant=a", "--data-dir", "data"]
    with subprocess.Popen(command, cwd=tmp_path, env=clean_environment({}), stdin=subprocess.PIPE) as first:
        try:
            first.stdin.write(b'"for a"\n')
            first.stdin.close()
            until(lambda: webhook.requests, "the message for a is waiting")
        finally:
            first.terminate()
    webhook.always = None
    webhook.requests.clear()
    assert copy(tmp_path, "-", f"{webhook.address}?tenant=b", stdin='"for b"\n').returncode == 0
    assert copy(tmp_path, "-", f"{webhook.address}?tenant=a").returncode == 0
    assert [(request["path"][-1], request["body"]) for request in webhook.requests] == [
        ("b", b'"for b"'),
        ("a", b'"for a"'),
    ]
