# SPDX-License-Identifier: Apache-2.0
"""A data folder of the first format: the program of today reads it, finishes what was under way in it, and its ledger adds up."""

import lzma
import pathlib
import sqlite3

import pytest
from conftest import EXAMPLE_USER, all_logs, envelope, eventually, run_cli

DATA = pathlib.Path(__file__).parent / "data"
QUEUED, DEAD = "01930000-0000-7000-8000-000000000064", "01930000-0000-7000-8000-00000000006e"


def make_database(file, content="first_format.sql"):
    file.parent.mkdir(parents=True, exist_ok=True)
    database = sqlite3.connect(file)
    database.executescript((DATA / content).read_text())
    database.close()


def at_rest(client):
    read = lambda: envelope(client.get("/ledger"), 200)["data"]
    return eventually(lambda: (lambda one: one["in_flight"] == 0 and not one["moving"] and one)(read()), "nothing is in flight", seconds=60, interval=0.1)


def line(read, action, way):
    return next(one for one in read["lines"] if (one["action"], one["way"]) == (action, way))


@pytest.fixture(params=["started on it", "restored from its backup"])
def upgraded(request, make_instance, tmp_path):
    data_dir = tmp_path / "old"
    if request.param == "started on it":
        make_database(data_dir / "flexiconnect.db")
    else:
        make_database(tmp_path / "backup.flexi")
        restored = run_cli("restore", tmp_path / "backup.flexi", "--data-dir", data_dir)
        assert restored.returncode == 0, restored.stderr
    return make_instance(data_dir=data_dir).start()


def test_what_the_first_format_held_is_read_drained_and_replayed(upgraded):
    with upgraded.client() as client:
        read = at_rest(client)
        by_name = lambda name: sorted(entry["data"] for entry in all_logs(client, name=name))
        assert by_name("stored") == ["stored 0", "stored 1"]
        assert by_name("queued") == [f"queued {number}" for number in range(10)]
        assert {mail["subject"] for mail in client.get("/mails").json()["data"]} == {"caught mail", "queued mail"}
        assert envelope(client.get("/logs", params={"q": "stored"}), 200)["data"], "words of old entries are found"
        caught = next(mail for mail in client.get("/mails").json()["data"] if mail["subject"] == "caught mail")
        assert envelope(client.get(f"/mails/{caught['id']}"), 200)["data"]["plain"] == "caught"
        envelope(client.post("/authenticate", json=EXAMPLE_USER), 202)

        # The ledger begins with the upgrade, and each message that was under way then is one.
        assert read["adds_up"] and read["unaccounted"] == 0, read
        logs, mails = line(read, "log", "amqp"), line(read, "mail", "amqp")
        assert (logs["accepted"], logs["stored"], logs["dead_lettered"]) == (11, 10, 1), logs
        assert (mails["accepted"], mails["stored"]) == (1, 1), mails

        assert [letter["id"] for letter in envelope(client.get("/dlq"), 200)["data"]] == [DEAD]
        envelope(client.post(f"/dlq/{DEAD}/replay"), 200)
        eventually(lambda: by_name("dead") == ["dead 10"], "the dead letter is stored")
        read = at_rest(client)
        logs = line(read, "log", "amqp")
        assert read["adds_up"] and (logs["accepted"], logs["stored"], logs["dead_lettered"]) == (11, 11, 0), read
        found = envelope(client.get(f"/receipts/{QUEUED}"), 200)["data"]
        assert found["state"] == "stored" and found["way"] == "amqp", found
    assert run_cli("ledger", "--url", upgraded.url).returncode == 0


def test_accounts_that_share_an_email_open_and_import_whole(make_instance, tmp_path):
    """Made by the version that still took the second of them; the export, too."""
    passwords = {1: "the first password", 2: "the second password"}
    settings = {"FLEXI_AUTHENTICATION_ADMINISTRATORS": "Boss@example.com", "FLEXI_AUTHENTICATION_PASSWORDS_COST": 4}  # as they are hashed
    make_database(tmp_path / "old/flexiconnect.db", "shared_emails.sql")
    imported = run_cli("import", DATA / "shared_emails.jsonl", "--to", tmp_path / "new")
    assert imported.returncode == 0 and "imported 2 users" in imported.stdout, imported.stdout + imported.stderr
    for folder in ("old", "new"):
        instance = make_instance(data_dir=tmp_path / folder, settings=settings).start()
        assert "1 boss@example.com, 2 Boss@example.com" in instance.log()
        with instance.client() as client:
            for email, owner in (("boss@example.com", 1), ("Boss@example.com", 2), ("BOSS@EXAMPLE.COM", 1)):
                answer = client.post("/authenticate", json={"email": email, "password": passwords[owner]})
                assert envelope(answer, 202)["data"]["id"] == owner
                me = envelope(client.get("/me", headers={"Authorization": "Bearer " + answer.headers["x-flexi-token"]}), 200)["data"]
                assert me["administrator"] is (owner == 1), me
            envelope(client.put("/users/2", json={"first_name": "Second"}), 200)
            envelope(client.post("/users", json={"email": "BOSS@example.com", "password": "another password"}), 409)


def test_a_second_start_changes_nothing(upgraded):
    with upgraded.client() as client:
        before = at_rest(client)
    upgraded.terminate()
    upgraded.start()
    with upgraded.client() as client:
        after = at_rest(client)
        assert after["adds_up"] and after["accepted"] == before["accepted"] and after["stored"] == before["stored"]
    upgraded.terminate()
    database = sqlite3.connect(upgraded.data_dir / "flexiconnect.db")
    versions = dict(database.execute("SELECT component, version FROM schema_versions"))
    database.close()
    assert versions.keys() >= {"users", "logs", "queue", "mailbox", "idempotency", "ledger"} and versions["queue"] > 1, versions


def test_entries_with_an_index_of_words_are_found_by_parts_of_words(make_instance, tmp_path):
    """The file is one that the program before made: 12 entries, 4 of them named mail, 3 of one trace."""
    file = tmp_path / "old/flexiconnect.db"
    file.parent.mkdir()
    file.write_bytes(lzma.decompress((DATA / "index_of_words.db.xz").read_bytes()))
    instance = make_instance(data_dir=file.parent)
    for _ in range(2):
        with instance.start().client() as client:
            found = lambda **query: len(envelope(client.get("/logs", params=query), 200)["data"])
            assert found(q="time") == 12 and found(q="out lag 11") == 1 and found(q="shipped") == 12 and found(q="absent") == 0
            assert found(name="mail") == 4 and found(name="mail", q="hip") == 4 and found(trace="4bf92f3577b34da6a3ce929d0e0e4736") == 3
            assert envelope(client.get("/logs/count", params={"name": "mail"}), 200)["data"] == {"count": 4}
        instance.terminate()
    database = sqlite3.connect(file)
    assert database.execute("SELECT count(*) FROM sqlite_schema WHERE name LIKE 'log_fts%'").fetchone() == (0,)
    database.close()


def test_entries_from_before_there_were_severities(make_instance, tmp_path):
    """The file is one that the program before made: six entries by the keys order-0 to order-5, every other named mail."""
    file = tmp_path / "old/flexiconnect.db"
    file.parent.mkdir()
    file.write_bytes(lzma.decompress((DATA / "log_entries.db.xz").read_bytes()))
    instance = make_instance(data_dir=file.parent)
    send = lambda client, number, **more: client.post(
        "/log", json={"name": "shop", "data": f"order {number} was shipped"} | more, headers={"Idempotency-Key": f"order-{number}"}
    )
    with instance.start().client() as client:
        assert len(all_logs(client)) == 6 and not any("severity" in entry for entry in all_logs(client))
        assert len(all_logs(client, name="mail")) == 3 and len(all_logs(client, q="order shipped")) == 6
        assert all_logs(client, severity="error") == []
        assert send(client, 0).headers["x-flexi-duplicate"] == "true"
        envelope(send(client, 2, severity="error"), 409)
        envelope(send(client, 6, severity="error"), 202)
    instance.terminate()
    with instance.start().client() as client:
        assert [entry["id"] for entry in all_logs(client, severity="error")] == ["order-6"]
        assert send(client, 6, severity="error").headers["x-flexi-duplicate"] == "true"


def test_the_ledger_of_sent_mails_goes_on(make_instance, smtp, tmp_path):
    """The file is one that the program before made: a mail that was sent, one that was refused, and one that its process died of."""
    file = tmp_path / "old/flexiconnect.db"
    file.parent.mkdir()
    file.write_bytes(lzma.decompress((DATA / "sent_mails.db.xz").read_bytes()))
    mail = lambda key, to: {"json": {"from": "me@example.com", "to": to, "subject": key, "message": "Hello"}, "headers": {"Idempotency-Key": key}}
    with make_instance(data_dir=file.parent, settings={"MAIL_HOST": "127.0.0.1", "MAIL_PORT": smtp.port}).start().client() as client:
        states = {one["id"]: one["state"] for one in envelope(client.get("/mails"), 200)["data"]}
        assert states == {"sent": "sent", "refused": "unsent", "died": "undecided"}
        assert client.post("/send", **mail("sent", "you@example.com")).headers["x-flexi-duplicate"] == "true"
        some = envelope(client.post("/send", **mail("new", "you@example.com, refuse@example.com")), 202)
        assert some["data"]["refused"][0]["address"] == "refuse@example.com"
    assert str(smtp.taken().message["subject"]) == "new" and smtp.all_taken() == []


def test_messages_for_destinations_and_for_later_go_on(make_instance, tmp_path):
    """The file is one that commit 7a360ee made: two messages wait for a destination that was down, one for its time, and one has failed for good."""
    file = tmp_path / "old/flexiconnect.db"
    file.parent.mkdir()
    file.write_bytes(lzma.decompress((DATA / "deliveries.db.xz").read_bytes()))
    with sqlite3.connect(file) as database:  # otherwise the finished ids expire as soon as the queue is idle
        database.execute("UPDATE queue_ids SET kept_since = strftime('%s') * 1000000")
    database.close()
    instance = make_instance(data_dir=file.parent, settings={"FLEXI_ACTIONS_ORDERS_TO": "http://127.0.0.1:1/orders", "FLEXI_QUEUE_MAX_ATTEMPTS": "1000"}).start()
    with instance.client() as client:
        receipt = lambda key: envelope(client.get(f"/receipts/{key}"), 200)["data"]
        delayed = receipt("delayed")
        assert delayed["state"] in ("queued", "stored"), delayed
        assert delayed.get("at", "2026-12-23") >= "2026-12-23"
        waiting = receipt("0db957e38dad14d274eca11c4ea520dd")
        assert waiting["hops"][0]["at"] == "from:file:/tmp/sample/in.jsonl"
        states = {each["destination"]: each for each in waiting["destinations"]}
        assert {name: each["state"] for name, each in states.items()} == {"http://127.0.0.1:1/orders": "queued", "file:/tmp/sample/orders.jsonl": "stored"}
        destination = states["http://127.0.0.1:1/orders"]
        assert destination["attempts"] >= 5
        assert destination["reason"]
        assert [letter["id"] for letter in envelope(client.get("/dlq"), 200)["data"]] == ["refused"]
