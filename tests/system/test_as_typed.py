# SPDX-License-Identifier: Apache-2.0
"""Files and values as people save and type them: the same result as of clean ones, or what is wrong, and where."""

import hashlib
import json
import re
import subprocess
from base64 import b64encode
from pathlib import Path
from typing import Any

import httpx
import pytest
from conftest import BINARY, ROOT, all_logs, clean_environment, embedded_only, envelope, post_log, run_cli, stored_hash

MARK = b"\xef\xbb\xbf"  # what Windows' editors put before a text
SAVED = {
    "as it is": lambda text: text.encode(),
    "with a mark": lambda text: MARK + text.encode(),
    "with Windows' line ends": lambda text: text.replace("\n", "\r\n").encode() + b"\r\n",
    "as UTF-16": lambda text: text.encode("utf-16"),
}
JSON_HEADER = {"Content-Type": "application/json"}


@pytest.mark.parametrize("saved", SAVED)
def test_a_settings_file_is_read_however_it_was_saved(tmp_path: Path, saved: str) -> None:
    (tmp_path / "flexiconnect.toml").write_bytes(SAVED[saved]('log_level = "DEBUG"\n[http]\nlisten = "localhost"\n'))
    printed = run_cli("print-config", cwd=tmp_path)
    assert printed.returncode == 0, printed
    assert 'log_level = "debug"' in printed.stdout and 'listen = "localhost:8080"' in printed.stdout


def test_a_value_without_quotes_is_shown_with_them(tmp_path: Path) -> None:
    (tmp_path / "flexiconnect.toml").write_text("[http]\nlisten = 127.0.0.1:9000\n")
    checked = run_cli("check-config", cwd=tmp_path)
    assert checked.returncode == 1
    assert (
        "flexiconnect.toml: line 2, column " in checked.stderr and 'write listen = "127.0.0.1:9000"' in checked.stderr
    )


@embedded_only("one process, which wants its token on loopback, too")
@pytest.mark.parametrize("saved", SAVED)
def test_a_token_is_the_same_however_it_was_saved(make_instance: Any, tmp_path: Path, saved: str) -> None:
    token = tmp_path / "token"
    token.write_bytes(SAVED[saved]("the administrator's \n"))
    instance = make_instance(settings={"FLEXI_ADMIN_TOKEN_FILE": token, "FLEXI_ADMIN_TOKEN_ALWAYS": "YES"}).start()
    with instance.client(headers={"Authorization": "Bearer the administrator's"}) as client:
        envelope(client.get("/logs"), 200)
    assert run_cli("status", "--url", instance.url, "--token-file", token).returncode == 0


@pytest.mark.parametrize("saved", SAVED)
def test_a_payload_is_sent_however_it_was_saved(shared: Any, http: httpx.Client, unique: str, saved: str) -> None:
    payload = SAVED[saved](json.dumps({"name": unique, "data": "ü"}, ensure_ascii=False))
    command = [str(BINARY), "send", "log", "--payload", "-", "--ack", "stored", "--url", shared.url]
    sent = subprocess.run(command, input=payload, capture_output=True, timeout=60, env=clean_environment({}))
    assert sent.returncode == 0, sent
    assert [entry["data"] for entry in all_logs(http, name=unique)] == ["ü"]


def test_a_mistake_in_json_is_named_by_its_place(shared: Any, http: httpx.Client) -> None:
    refused = http.post("/handle", content=b'{"action": "log",\n "log": {"name": "a", }}', headers=JSON_HEADER)
    assert "line 2, column 23: a comma before } is not allowed" in envelope(refused, 400)["message"]
    sent = run_cli("send", "log", "--payload", "{'name': 1}", "--url", shared.url)
    assert sent.returncode == 2 and "line 1, column 2: strings must be quoted with \", not with '" in sent.stderr


def test_a_time_on_the_command_line_may_have_its_unit(shared: Any, unique: str) -> None:
    sent = run_cli("send", "log", f"name={unique}", "data=x", "--timeout-ms", "5s", "--url", f'"{shared.url}"')
    assert sent.returncode == 0, sent
    refused = run_cli("tail", "--reconnect-for", "soon", "--url", shared.url)
    assert refused.returncode == 2 and 'must be a time such as 30s or 5m, not "soon"' in refused.stderr


def test_an_unknown_action_is_told_by_the_nearest(shared: Any) -> None:
    sent = run_cli("send", "lgo", "a=b", "--url", shared.url)
    assert sent.returncode == 1
    assert "unknown action (400)" in sent.stderr and "did you mean log?" in sent.stderr
    assert "the actions are auth, log, mail" in run_cli("send", "telegram", "a=b", "--url", shared.url).stderr


def test_times_in_filters(http: httpx.Client, unique: str) -> None:
    envelope(post_log(http, unique, "x", ack="stored"), 202)
    entry = all_logs(http, name=unique)[0]["created_at"]

    def found(**times: str) -> tuple[int, str]:
        body = envelope(http.get("/logs", params={"name": unique} | times), 200)
        return len(body["data"]), body["message"]

    assert found(since="1h") == (1, "ok") and found(until="1 hour ago") == (0, "ok")
    # A "+" in a URL is a blank.
    assert envelope(http.get(f"/logs?name={unique}&since={entry[:19]}+00:00"), 200)["data"]
    assert found(since=entry[:16]) == (1, f"since is taken as UTC: {entry[:16]}:00.000000Z")
    assert found(since="yesterday")[0] == 1
    assert "since: a time must look like" in envelope(http.get("/logs", params={"since": "soon"}), 400)["message"]


def test_tail_takes_the_readers_clock(shared: Any, http: httpx.Client, unique: str) -> None:
    envelope(post_log(http, unique, "x", ack="stored"), 202)
    minute = all_logs(http, name=unique)[0]["created_at"][:16].replace("T", " ")

    def shown(since: str, zone: str) -> str:
        return run_cli(
            "tail", "--no-follow", "--name", unique, "--since", since, "--url", shared.url, settings={"TZ": zone}
        ).stdout

    assert unique in shown(minute, "UTC")
    assert unique in shown(minute, "TST-2"), "two hours before that"
    assert unique not in shown(minute, "TST2"), "two hours later"


def test_figures_have_no_exponents(shared: Any, http: httpx.Client, unique: str) -> None:
    for number in range(3):
        envelope(post_log(http, unique, str(number), ack="stored"), 202)
    printed = run_cli("status", "--url", shared.url)
    assert printed.returncode == 0 and re.search(r"\d/s", printed.stdout)
    assert not re.search(r"\dE[-+]?\d", printed.stdout), printed.stdout


def write_users(file: Path, hashes: dict[str, Any]) -> None:
    """What `export users` would write, by hand, with the hashes of other programs."""
    lines = [{"type": "export", "version": 1, "what": "users", "from": "a test"}]
    for number, (email, password) in enumerate(hashes.items(), 100):
        lines.append({"type": "user", "id": number, "email": email, "first_name": "", "last_name": "", "password": password, "active": 1,
                      "created_at": "2026-01-01T00:00:00Z", "updated_at": "2026-01-01T00:00:00Z"})  # fmt: skip
    text = "".join(json.dumps(line) + "\n" for line in lines)
    end = {"type": "end", "users": len(hashes), "logs": 0, "sha256": hashlib.sha256(text.encode()).hexdigest()}
    file.write_text(text + json.dumps(end) + "\n")


def test_a_long_hash_goes_into_a_wide_column_only(pg_database: Any, tmp_path: Path) -> None:
    file = tmp_path / "users.jsonl"
    long = (
        "pbkdf2_sha256$1000$salt$" + b64encode(hashlib.pbkdf2_hmac("sha256", b"correct horse", b"salt", 1000)).decode()
    )
    write_users(file, {"long@example.com": long, "short@example.com": "bcrypt$$2b$04$" + "a" * 53})
    narrow = run_cli("import", file, "--to", pg_database.dsn)
    assert narrow.returncode == 1 and "imported 1 users" in narrow.stdout, narrow
    assert "user 100 (long@example.com)" in narrow.stderr and "widen_password.sql" in narrow.stderr
    pg_database.run((ROOT / "schemas/postgres/optional/widen_password.sql").read_text())
    wide = run_cli(
        "import", file, "--to", pg_database.dsn, settings={"FLEXI_AUTHENTICATION_WIDE_PASSWORD_COLUMN": "true"}
    )
    assert wide.returncode == 0 and "imported 1 users" in wide.stdout and "there already: 1 users" in wide.stdout, wide
    stored = [password for (password,) in pg_database.run("SELECT password FROM users ORDER BY id")]
    assert stored[0].startswith("$pbkdf2-sha256$i=1000$") and stored[1].startswith("$2b$04$")


@embedded_only("it imports into the data folder")
def test_accounts_of_other_programs_log_in_and_get_a_hash_of_ours(own: Any, tmp_path: Path) -> None:
    def derived(salt: bytes) -> str:
        return b64encode(hashlib.pbkdf2_hmac("sha256", b"correct horse", salt, 1000)).decode()

    file = tmp_path / "users.jsonl"
    write_users(file, {
        "django@example.com": "pbkdf2_sha256$1000$salt$" + derived(b"salt"),
        "keycloak@example.com": {
            "type": "password",
            "secretData": json.dumps({"value": derived(b"saltsalt"), "salt": b64encode(b"saltsalt").decode(), "additionalParameters": {}}),
            "credentialData": json.dumps({"hashIterations": 1000, "algorithm": "pbkdf2-sha256", "additionalParameters": {}}),
        },
        "old@example.com": "$6$rounds=5000$salt$whatever",
    })  # fmt: skip
    imported = run_cli("import", file, "--data-dir", own.data_dir)
    assert imported.returncode == 0 and "imported 3 users" in imported.stdout, imported
    assert (
        "user 102 (old@example.com): a hash that begins with $6$" in imported.stderr
        and "1 users can't log in" in imported.stderr
    )
    with own.client() as client:
        for email in ("django@example.com", "keycloak@example.com"):
            assert stored_hash(own, email).startswith("$pbkdf2-sha256$")
            for password, status in (("wrong horse", 401), ("correct horse", 202)):
                envelope(client.post("/authenticate", json={"email": email, "password": password}), status)
    own.terminate()
    assert stored_hash(own, "django@example.com").startswith("$2b$04$"), "renewed by the login"
