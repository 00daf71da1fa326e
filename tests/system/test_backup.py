# SPDX-License-Identifier: Apache-2.0
"""Backup and restore: what a copy holds, what waits in its queue, and files that lie in the way."""

import contextlib
import shutil
import sqlite3

import pytest
from conftest import all_logs, embedded_only, envelope, eventually, post_log, run_cli
from test_cli import OnTerminal, ok
from test_upgrade import DEAD, make_database

pytestmark = embedded_only("the embedded store's files")

UNREACHABLE_SMTP = {
    "MAIL_HOST": "127.0.0.1",
    "MAIL_PORT": "1",
    "MAIL_ENCRYPTION": "none",
    "FROM_ADDRESS": "me@example.com",
    "FLEXI_QUEUE_RETRY_DELAY": "200ms",
    "FLEXI_QUEUE_MAX_RETRY_DELAY": "200ms",
}


@pytest.fixture
def saved(make_instance, tmp_path, unique):
    """A backup in whose queue a mail waits."""
    instance = make_instance(settings=UNREACHABLE_SMTP).start()
    with instance.client() as client:
        mail = {"to": "you@example.com", "subject": unique, "message": "m"}
        envelope(client.post("/handle", json={"action": "mail", "mail": mail, "ack": "accepted", "via": "amqp"}), 202)
    ok(run_cli("backup", tmp_path / "saved.db", "--data-dir", instance.data_dir))
    return tmp_path / "saved.db"


def subjects(client):
    return [mail["subject"] for mail in envelope(client.get("/mails"), 200).get("data", [])]


def test_a_waiting_mail_is_parked_and_replayed(saved, make_instance, tmp_path, unique):
    ok(run_cli("restore", saved, "--queued", "park", "--data-dir", tmp_path / "new"))
    with make_instance(data_dir=tmp_path / "new").start().client() as client:
        letters = envelope(client.get("/dlq"), 200)["data"]
        assert [letter["action"] for letter in letters] == ["mail"] and "backup" in letters[0]["reason"]
        assert subjects(client) == []
        ledger = envelope(client.get("/ledger"), 200)["data"]
        assert ledger["adds_up"] and ledger["dead_lettered"] == 1 and ledger["in_flight"] == 0, ledger
        envelope(client.post(f"/dlq/{letters[0]['id']}/replay"), 200)
        eventually(lambda: subjects(client) == [unique], "it goes out")


@pytest.mark.parametrize("arguments, says", [((), True), (("--queued", "keep"), False)])
def test_a_waiting_mail_goes_out_where_it_is_kept(saved, make_instance, tmp_path, unique, arguments, says):
    restored = run_cli("restore", saved, *arguments, "--data-dir", tmp_path / "new")
    ok(restored)
    assert f"only if their data folder is {tmp_path / 'new'}." in restored.stderr
    assert ("1 message waits in the backup's queue (1 mail)" in restored.stderr) == says and (
        "--queued park" in restored.stderr
    ) == says
    with make_instance(data_dir=tmp_path / "new").start().client() as client:
        eventually(lambda: subjects(client) == [unique], "it goes out")


@pytest.mark.parametrize("answer, parked", [(b"park", True), (b"keep", False)])
def test_a_person_is_asked(saved, tmp_path, answer, parked):
    terminal = OnTerminal("restore", saved, "--data-dir", tmp_path / "new")
    terminal.answer(b"[keep/park] ", b"perhaps")
    terminal.answer(b"[keep/park] ", answer)
    assert terminal.end()[0] == 0
    with contextlib.closing(sqlite3.connect(tmp_path / "new/flexiconnect.db")) as database:
        assert database.execute(
            "SELECT (SELECT count(*) FROM queue_messages), (SELECT count(*) FROM queue_dead)"
        ).fetchone() == ((0, 1) if parked else (1, 0))


def test_what_the_first_format_had_queued_is_parked(make_instance, tmp_path):
    make_database(tmp_path / "old.db")
    ok(run_cli("restore", tmp_path / "old.db", "--queued", "park", "--data-dir", tmp_path / "new"))
    with make_instance(data_dir=tmp_path / "new").start().client() as client:
        letters = envelope(client.get("/dlq"), 200)["data"]
        assert len(letters) == 12 and DEAD in {letter["id"] for letter in letters}
        assert all_logs(client, name="queued") == []
        assert ok(run_cli("dlq", "replay", "--all", "--url", str(client.base_url).rstrip("/"))) == "12 replayed\n"
        eventually(lambda: len(all_logs(client, name="queued")) == 10, "they are stored")
        eventually(lambda: envelope(client.get("/ledger"), 200)["data"]["adds_up"], "the ledger adds up")


def test_a_backup_says_what_is_elsewhere(own, tmp_path):
    """Nobody is asked at these addresses."""
    elsewhere = {
        "DSN": "host=127.0.0.1 port=1 user=me password=s3cret dbname=users",
        "MONGO_URI": "mongodb://me:s3cret@127.0.0.1:1",
    }
    both = run_cli("backup", tmp_path / "both.db", "--data-dir", own.data_dir, settings=elsewhere)
    assert ok(both) == f"saved to {tmp_path / 'both.db'}\n"
    for words in (
        "included: caught mails, the queue",
        "not included: users",
        "export users",
        "pg_dump",
        "not included: log entries",
        "export logs",
        "mongodump",
    ):
        assert words in both.stderr, both.stderr
    assert "s3cret" not in both.stderr
    one = run_cli(
        "backup", tmp_path / "one.db", "--data-dir", own.data_dir, settings={"MONGO_URI": elsewhere["MONGO_URI"]}
    )
    assert ok(one) and "included: users, " in one.stderr and "not included: users" not in one.stderr
    none = run_cli("backup", tmp_path / "none.db", "--data-dir", tmp_path / "nothing", settings=elsewhere)
    assert none.returncode == 1 and "pg_dump" in none.stderr and "mongodump" in none.stderr
    assert run_cli("backup", tmp_path / "all.db", "--data-dir", own.data_dir).stderr == ""


def killed_with_entries(instance, unique, count=50):
    """They are in the database's log alone."""
    with instance.client() as client:
        for number in range(count):
            envelope(post_log(client, unique, str(number), via="inproc"), 202)
    instance.kill()


def test_a_start_without_the_database_keeps_its_log(make_instance, tmp_path, unique):
    folder = tmp_path / "data"
    killed_with_entries(make_instance(data_dir=folder).start(), unique)
    database, log = folder / "flexiconnect.db", folder / "flexiconnect.db-wal"
    before = log.read_bytes()
    shutil.move(database, tmp_path / "moved.db")
    refused = make_instance(data_dir=folder)
    with pytest.raises(pytest.fail.Exception):
        refused.start()
    assert refused.process.wait(10) == 1 and f"{database} is missing" in refused.log()
    assert log.read_bytes() == before and not database.exists()
    shutil.move(tmp_path / "moved.db", database)
    with make_instance(data_dir=folder).start().client() as client:
        assert len(all_logs(client, name=unique)) == 50


def test_a_restore_beside_another_databases_log(make_instance, tmp_path, unique):
    other = tmp_path / "other.db"
    one = make_instance().start()
    with one.client() as client:
        for number in range(3):
            envelope(post_log(client, unique, str(number), via="inproc"), 202)
        ok(run_cli("backup", other, "--data-dir", one.data_dir))
    folder = tmp_path / "data"
    killed_with_entries(make_instance(data_dir=folder).start(), "stray")
    (folder / "flexiconnect.db").unlink()
    restored = run_cli("restore", other, "--data-dir", folder)
    assert ok(restored) and "flexiconnect.db-wal.old" in restored.stderr
    with contextlib.closing(sqlite3.connect(folder / "flexiconnect.db")) as database:
        assert database.execute("PRAGMA integrity_check").fetchall() == [("ok",)]
    with make_instance(data_dir=folder).start().client() as client:
        assert sorted(entry["data"] for entry in all_logs(client, name=unique)) == ["0", "1", "2"]
        assert all_logs(client, name="stray") == []
