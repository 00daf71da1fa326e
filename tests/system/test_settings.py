# SPDX-License-Identifier: Apache-2.0
"""Settings as people mistype them: nothing is lost, opened or shown by one."""

import json
import pathlib
import socket
import tomllib

import pytest
from conftest import all_logs, embedded_only, envelope, eventually, post_log, run_cli
from test_durability import DIRECT

SECRET = "cret"


def events(instance):
    return [json.loads(line) for line in instance.log_files[-1].read_text().splitlines() if line.startswith("{")]


def announced(instance):
    return [event for event in events(instance) if event["event"].startswith("retention will remove more than half")]


@embedded_only("the retention of what is kept in the data folder")
def test_a_first_retention_that_would_take_most_says_so_and_waits(make_instance, unique):
    instance = make_instance().start()
    with instance.client() as client:
        for number in range(40):
            envelope(post_log(client, "order", f"{unique}-{number}", **DIRECT), 202)
            if number < 4:
                mail = {"from": "me@example.com", "to": "you@example.com", "subject": str(number), "message": unique}
                envelope(client.post("/handle", json={"action": "mail", "mail": mail}), 202)
        there = len(all_logs(client))
        mails = len(client.get("/mails").json()["data"])
    instance.terminate()
    assert mails == 4
    instance.settings |= {"FLEXI_LOGS_RETENTION_AGE": "1ms", "FLEXI_MAILBOX_RETENTION_AGE": "1ms"}
    instance.start()
    eventually(lambda: len(announced(instance)) == 2, "both are announced", 30, 0.05)
    by_setting = {("logs" if "logs." in event["to_keep_them"] else "mails"): event for event in announced(instance)}
    assert f"{there} of {there} log entries" in by_setting["logs"]["removes"] and "order" in by_setting["logs"]["whose"]
    assert "4 of 4 caught mails" in by_setting["mails"]["removes"] and "me@example.com" in by_setting["mails"]["whose"]
    assert {event["begins_in"] for event in announced(instance)} == {"10m"}
    instance.terminate()
    del instance.settings["FLEXI_LOGS_RETENTION_AGE"], instance.settings["FLEXI_MAILBOX_RETENTION_AGE"]
    with instance.start().client() as client:
        assert len(all_logs(client)) == there, "whoever stops it in time has lost nothing"
        assert len(client.get("/mails").json()["data"]) == mails


def test_a_number_without_its_unit_is_refused(tmp_path):
    for name, value in {
        "FLEXI_LOGS_RETENTION_AGE": "30",
        "FLEXI_MONGO_RETENTION": "90",
        "FLEXI_MAILBOX_RETENTION_AGE": "7",
        "FLEXI_LOGS_RETENTION_MAX_BYTES": "500",
    }.items():
        done = run_cli("check-config", settings={name: value}, cwd=tmp_path)
        assert (done.returncode, name in done.stderr, "must have a unit" in done.stderr) == (1, True, True), done


def test_the_manual_has_every_setting_as_it_is():
    page = pathlib.Path(__file__).resolve().parents[2] / "docs/reference/settings.md"
    assert page.read_text() == run_cli("print-config", "--page").stdout, "`make reference` writes it"


def test_the_settings_that_most_people_need(tmp_path):
    settings = {"FLEXI_SMTP_HOST": "mail.example.com", "FLEXI_HTTP_MAX_CONNECTIONS": "7"}
    common = run_cli("print-config", "--common", settings=settings, cwd=tmp_path).stdout
    (tmp_path / "flexiconnect.toml").write_text(common)
    found = tomllib.loads(common)
    assert found["smtp"]["host"] == "mail.example.com" and found["http"].keys() == {
        "listen",
        "allowed_origins",
        "trusted_proxies",
    }
    assert "queue" in found and "lab" not in found, "a group is left out where nobody needs any of it"
    everything = tomllib.loads(run_cli("print-config", cwd=tmp_path).stdout)
    assert everything["smtp"]["host"] == "mail.example.com" and len(everything["http"]) > 10


@pytest.mark.parametrize("endpoint", ["http://127.0.0.1:99999", "http://127.0.0.1:8083/logs"])
def test_an_endpoint_is_wrong_in_the_same_words_before_and_at_the_start(tmp_path, endpoint):
    settings = {"FLEXI_PEERS_LOGGER": endpoint, "FLEXI_PRODUCTION": "false"}
    checked = run_cli("check-config", "--role", "broker", settings=settings, cwd=tmp_path)
    started = run_cli("broker", settings=settings, cwd=tmp_path)
    assert checked.returncode == started.returncode == 1, (checked, started)
    assert checked.stderr == started.stderr
    assert checked.stderr.startswith("peers.logger: ") and endpoint in checked.stderr


def test_what_only_the_start_can_tell_ends_it_cleanly(tmp_path):
    (tmp_path / "ca.pem").write_text("-----BEGIN CERTIFICATE-----\nnot one\n-----END CERTIFICATE-----\n")
    settings = {
        "FLEXI_PEERS_LOGGER": "grpcs://127.0.0.1:1",
        "FLEXI_GRPC_CLIENT_CA_FILE": "ca.pem",
        "FLEXI_HTTP_LISTEN": "127.0.0.1:0",
    }
    started = run_cli("broker", settings=settings, cwd=tmp_path)
    assert started.returncode == 1 and "ca.pem" in started.stderr, started


@pytest.fixture
def closed_port():
    """One that refuses connections for as long as it is held."""
    with socket.socket() as held:
        held.bind(("127.0.0.1", 0))
        yield held.getsockname()[1]


@pytest.mark.parametrize("variable, url, escape", [
    ("DSN", "postgresql://app:s@cret@127.0.0.1/users", "%40 for @"),
    ("DSN", "postgresql://app:12/cret@127.0.0.1/users", "%2F for /"),
    ("MONGO_URI", "mongodb://app:12/cret@127.0.0.1", "%2F for /"),
    ("MONGO_URI", "mongodb://app:s:cret@127.0.0.1", "%3A for :"),
])  # fmt: skip
def test_a_password_that_lacks_an_escape_is_not_repeated(tmp_path, variable, url, escape):
    for command in (("check-config",), ("export", "all", "file"), ()):
        done = run_cli(*command, settings={variable: url}, cwd=tmp_path)
        assert done.returncode == 1 and escape in done.stderr, done
        assert SECRET not in done.stderr + done.stdout


@embedded_only("it names its own PostgreSQL")
def test_what_may_be_a_password_is_shown_nowhere(make_instance, closed_port):
    """An @ behind the host may belong to a database's name, and then works."""
    instance = make_instance(
        settings={"DSN": f"postgresql://127.0.0.1:{closed_port}/s@cret", "FLEXI_LOG_FORMAT": "json"}
    ).start()
    with instance.client() as client:
        eventually(
            lambda: any("%40" in json.dumps(event) for event in events(instance)),
            "the log says what to write",
            30,
            0.05,
        )
        assert "%40" in client.get("/system").text
        assert SECRET not in client.get("/system").text + client.get("/readyz").text
    assert SECRET not in instance.log_files[-1].read_text()
