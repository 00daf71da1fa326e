# SPDX-License-Identifier: Apache-2.0
"""The life of an API key, in SQLite and PostgreSQL."""

import contextlib
import json
import pathlib
import sqlite3
import uuid

import httpx
import pytest
from access_ingresses import bearer
from conftest import EXAMPLE_USER, embedded_only, envelope, eventually, post_log, run_cli

pytestmark = embedded_only("starts its processes itself")
CLOSED = {"FLEXI_BROKER_LOG_CALLERS": "keys"}


def keys(instance, *arguments, code=0):
    done = run_cli("keys", *arguments, settings=instance.settings)
    assert done.returncode == code, done.stderr
    return done


def status_with(instance, key):
    with instance.client() as client:
        return post_log(client, "event", "x", bearer(key)).status_code


def ready(instance):
    with instance.start().client() as client:
        eventually(lambda: client.post("/authenticate", json=EXAMPLE_USER).is_success, "logins work")
    return instance


@pytest.fixture(params=["sqlite", "postgresql"])
def server(request, make_instance):
    return ready(
        make_instance(
            settings=CLOSED
            | ({"DSN": request.getfixturevalue("pg_database").dsn} if request.param == "postgresql" else {})
        )
    )


@pytest.mark.parametrize("by_url", [False, True])
def test_add_list_and_revoke(server, by_url):
    where = ["--url", server.url] if by_url else []
    assert "no keys" in keys(server, "list", *where).stdout and status_with(server, "fxk_0") == 401
    assert "no key named shop" in keys(server, "revoke", "shop", *where, code=1).stderr
    added = keys(server, "add", "shop", "--actions", "log, mial,log", *where)
    key = added.stdout.strip()
    assert "no action mial; did you mean mail?" in added.stderr
    assert status_with(server, key) == 202 and status_with(server, key[:-1]) == 401
    assert "already exists" in keys(server, "add", "shop", "--actions", "log", *where, code=1).stderr
    (listed,) = json.loads(keys(server, "list", "--json", *where).stdout)
    assert listed == {"name": "shop", "actions": ["log", "mial"], "created_at": listed["created_at"]}
    keys(server, "revoke", "shop", *where)
    eventually(lambda: status_with(server, key) == 401, "it is refused", seconds=0 if by_url else 30)


def test_an_unknown_receipt_tells_how_to_find_the_message_of_a_key(server):
    key = keys(server, "add", "shop", "--actions", "log").stdout.strip()
    with server.client() as client:
        envelope(post_log(client, "event", "x", bearer(key) | {"Idempotency-Key": "a1"}), 202)
    assert "'~key:NAME~a1'" in run_cli("receipt", "a1", "--url", server.url).stderr
    assert run_cli("receipt", "~key:shop~a1", "--url", server.url).returncode == 0


def test_invalid_keys_are_not_created(own):
    names = [{"name": name} for name in ("", "a b", "a" * 49, "é", 7)]
    actions = [{"actions": each} for each in ([], "log", ["*"], ["a,b"], [""], ["keys.create"], ["me.get"], None)]
    with own.client() as client:
        for change in [*names, *actions, {"key": "fxk_mine"}]:
            assert (
                next(iter(change))
                in envelope(client.post("/keys", json={"name": "shop", "actions": ["log"]} | change), 400)["message"]
            )
        assert client.get("/keys").json()["data"] == []


def test_a_backup_has_the_keys_but_only_their_digests(own, make_instance, tmp_path):
    key = keys(own, "add", "shop", "--actions", "log", "--url", own.url).stdout.strip()
    assert status_with(own, key) == 202
    assert run_cli("backup", tmp_path / "saved.db", "--data-dir", own.data_dir).returncode == 0
    assert run_cli("restore", tmp_path / "saved.db", "--data-dir", tmp_path / "restored").returncode == 0
    assert status_with(make_instance(data_dir=tmp_path / "restored", settings=CLOSED).start(), key) == 202
    assert [file for file in tmp_path.rglob("*") if file.is_file() and key[4:].encode() in file.read_bytes()] == []


def test_replicas_share_keys_and_revocations(make_instance, pg_database):
    one, other = (ready(make_instance(settings=CLOSED | {"DSN": pg_database.dsn})) for _ in range(2))
    key = keys(one, "add", "shop", "--actions", "log", "--url", one.url).stdout.strip()
    assert status_with(other, key) == 202
    keys(one, "revoke", "shop", "--url", one.url)
    eventually(lambda: status_with(other, key) == 401, "the other replica refuses it")


def test_an_upgrade_needs_no_create_privilege(make_instance, pg_database):
    ready(make_instance(settings={"DSN": pg_database.dsn})).terminate()
    role = "r" + uuid.uuid4().hex
    pg_database.run(f"CREATE ROLE {role} LOGIN PASSWORD 'secret'; GRANT ALL ON ALL TABLES IN SCHEMA public TO {role}")
    server = ready(make_instance(settings={"DSN": pg_database.dsn_with(user=role, password="secret")}))
    assert "0006_api_keys.sql" in keys(server, "add", "shop", "--actions", "log", code=3).stderr


def test_commands_warn_if_the_server_uses_another_database(make_instance, pg_database):
    server = make_instance(settings={"DSN": pg_database.dsn}).start()
    del server.settings["DSN"]
    assert (
        "has no effect" in keys(server, "add", "shop", "--actions", "log").stderr
        and "has no effect" in server.users("list").stderr
    )
    server.terminate()
    assert keys(server.start(), "list").stderr == ""


@pytest.mark.parametrize("own", [{"FLEXI_AUTHENTICATION_ADMINISTRATORS": EXAMPLE_USER["email"]}], indirect=True)
@pytest.mark.parametrize("revoked", ["/keys/reader", "/users/1"])
def test_a_tail_ends_with_its_credential(own, revoked):
    with own.client() as client:
        key = client.post("/keys", json={"name": "reader", "actions": ["logs.tail"]}).json()["data"]["key"]
        headers = bearer(
            key if "keys" in revoked else client.post("/authenticate", json=EXAMPLE_USER).headers["x-flexi-token"]
        )
        with client.stream("GET", "/logs/tail", headers=headers) as tail:
            entries = (line for line in tail.iter_lines() if "confidential" in line)

            def arrives():
                envelope(post_log(client, "event", "confidential", ack="stored"), 202)
                with contextlib.suppress(httpx.RemoteProtocolError):
                    return next(entries, None)

            assert arrives()
            envelope(client.delete(revoked), 200)
            eventually(lambda: not arrives(), "the tail has ended", seconds=10)


def test_the_stored_format(own):
    with contextlib.closing(sqlite3.connect(own.data_dir / "flexiconnect.db", timeout=20)) as database:
        own.terminate()
        database.executescript((pathlib.Path(__file__).parent / "data/api_keys.sql").read_text())
    with own.start().client() as client:
        assert envelope(client.get("/me", headers=bearer("fxk_" + "0" * 48)), 200)["data"]["actions"] == ["mail", "log"]


def test_an_update_changes_the_actions_and_keeps_the_secret(server):
    key = keys(server, "add", "shop", "--actions", "mail", "--url", server.url).stdout.strip()
    keys(server, "add", "other", "--actions", "mail", "--url", server.url)
    assert status_with(server, key) == 403
    done = keys(server, "update", "shop", "--actions", "log,mial", "--url", server.url)
    assert "may now call log,mial" in done.stdout and "did you mean mail?" in done.stderr
    assert status_with(server, key) == 202
    assert "no key named" in keys(server, "update", "nobody", "--actions", "log", code=1).stderr
    assert "cannot manage keys" in keys(server, "update", "shop", "--actions", "keys.update", code=1).stderr
    with server.client() as client:
        assert client.put("/keys/shop", json={"actions": ["mail"]}, headers=bearer(key)).status_code == 403
    keys(server, "update", "shop", "--actions", "auth")
    assert [each["actions"] for each in json.loads(keys(server, "list", "--json").stdout)] == [["mail"], ["auth"]]


def test_a_tail_ends_when_its_key_loses_the_action(make_instance):
    with ready(make_instance()).client() as client:
        key = client.post("/keys", json={"name": "reader", "actions": ["logs.tail"]}).json()["data"]["key"]
        with client.stream("GET", "/logs/tail", headers=bearer(key)) as stream:
            envelope(client.put("/keys/reader", json={"actions": ["log"]}), 200)
            post_log(client, "event", "confidential")
            with contextlib.suppress(httpx.RemoteProtocolError):
                assert not any("confidential" in line for line in stream.iter_lines())
