# SPDX-License-Identifier: Apache-2.0
"""What check-config says about the servers behind the built-in services."""

import socket

import pytest
from flow_support import serve  # noqa: F401
from program import run_cli
from smtp_support import SmtpServer

SETTINGS = ["amqp.url", "mongo.uri", "postgres.dsn", "smtp.host"]


def named_settings(text):
    return sorted(name for line in text.splitlines() if (name := line.partition(":")[0]) in SETTINGS)


def test_unreachable_servers_are_named_if_the_role_uses_them(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"127.0.0.1:{closed.getsockname()[1]}"
        settings = {
            "DSN": f"postgres://me:hush@{address}/a",
            "MONGO_URI": f"mongodb://me:hush@{address}",
            "AMQP_URI": f"amqp://me:hush@{address}",
            "MAIL_HOST": address,
            "FLEXI_PRODUCTION": "false",
        }
        for role, wanted in (([], SETTINGS), (["--role", "broker"], ["amqp.url"])):
            done = run_cli("check-config", "--connect", *role, settings=settings, cwd=tmp_path)
            assert (done.returncode, named_settings(done.stderr)) == (3, wanted), done.stderr
            assert "hush" not in done.stdout + done.stderr


@pytest.mark.slow
def test_reachable_servers_pass_and_get_no_tables(tmp_path, pg_database, log_database, vhost, request):
    smtp = SmtpServer()
    request.addfinalizer(smtp.stop)
    settings = {"DSN": pg_database.dsn, "AMQP_URI": vhost.url, "MAIL_HOST": f"127.0.0.1:{smtp.port}"}
    done = run_cli("check-config", "--connect", settings=settings | log_database.settings, cwd=tmp_path)
    assert (done.returncode, named_settings(done.stdout)) == (0, SETTINGS), done.stderr
    assert not pg_database.server.run(pg_database.name, "SELECT 1 FROM pg_tables WHERE schemaname = 'public'")


def test_production_without_smtp_warns_and_refuses_mail(serve, tmp_path):
    server = serve('production = true\n[broker.mail]\ncallers = ["anyone"]\n')
    assert "mail-not-sent" in server.log()
    mail = {"from": "me@example.com", "to": "you@example.com", "subject": "Hi", "message": "Hello"}
    queued = server.post(mail, "mail", ack="accepted")
    for answer in (server.post(mail, "mail"), queued, server.http.post("/send", json=mail)):
        assert (answer.status_code, "set smtp.host" in answer.text) == (503, True), answer.text
    assert "[mail-not-sent]" in run_cli("check-config", cwd=tmp_path).stderr
    for settings in ({"MAIL_HOST": "127.0.0.1"}, {"FLEXI_MAIL_DELIVERY": "mailbox"}, {"FLEXI_PRODUCTION": "false"}):
        done = run_cli("check-config", settings=settings, cwd=tmp_path)
        assert done.returncode == 0 and "mail-not-sent" not in done.stderr
