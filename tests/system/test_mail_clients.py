# SPDX-License-Identifier: Apache-2.0
"""Public programs, unchanged: Django, Nodemailer and swaks send through the SMTP port, and npm's mailhog reads."""

import json
import os
import shutil
import subprocess
import sys

import npm
import pypi
import pytest
from certificates import Authority
from conftest import system
from services import MAILBOX, embedded_only
from smtp_port_support import LISTEN, caught, connect, found, make_key, message, smtp_port

pytestmark = [pytest.mark.slow, embedded_only(MAILBOX)]

DJANGO = """
import json, sys
from django.conf import settings
from django.core import mail
given = json.loads(sys.argv[1])
settings.configure(EMAIL_HOST="localhost", EMAIL_PORT=given["port"], EMAIL_USE_TLS=True, EMAIL_HOST_USER="app",
                   EMAIL_HOST_PASSWORD=given["key"])
message = mail.EmailMultiAlternatives("Grüße", "Schön\\n.\\n", "app@example.com", [given["to"]], ["bcc@example.com"])
message.attach_alternative("<p>Schön</p>", "text/html")
message.attach("Übersicht.pdf", b"%PDF", "application/pdf")
message.send()
"""
NODEMAILER = """
const given = JSON.parse(process.argv[1]);
require("nodemailer")
  .createTransport({ host: "localhost", port: given.port, requireTLS: true, auth: { user: "app", pass: given.key } })
  .sendMail({ from: "app@example.com", to: given.to, bcc: "bcc@example.com", subject: "Grüße", text: "Schön\\n.\\n",
              html: "<p>Schön</p>", attachments: [{ filename: "Übersicht.pdf", content: "%PDF" }] });
"""
MAILHOG = """
const given = JSON.parse(process.argv[1]);
const mailhog = require("mailhog")({ host: "127.0.0.1", port: given.port });
(async () => {
  const { ID, subject, text, html, to } = await mailhog.latestTo("ada@example.com");
  const { attachments } = await mailhog.latestContaining("invoice");
  const seen = { subject, text, html, to, files: attachments.map((file) => file.name) };
  seen.totals = [(await mailhog.messages()).total];
  seen.statuses = [(await mailhog.deleteMessage(ID)).statusCode];
  seen.totals.push((await mailhog.messages(0, 1)).total);
  seen.statuses.push((await mailhog.deleteAll()).statusCode);
  console.log(JSON.stringify(seen));
})();
"""


@pytest.fixture(scope="module")
def authority(tmp_path_factory):
    return Authority(tmp_path_factory.mktemp("authority"))


@pytest.fixture(scope="module")
def shared(request, authority):
    files = authority.sign("smtp", "DNS:localhost")
    tls = {f"FLEXI_SMTP_SERVER_{name.upper()}_FILE": file for name, file in files.items()}
    with system(request, LISTEN | tls) as instance:
        yield instance


@pytest.fixture
def given(shared, http, unique):
    return {"port": smtp_port(shared), "key": make_key(http, unique, "mail"), "to": f"{unique}@example.com"}


def run(*command, **variables):
    environment = os.environ | {name: str(value) for name, value in variables.items()}
    done = subprocess.run(list(map(str, command)), capture_output=True, text=True, timeout=120, env=environment)
    assert done.returncode == 0, done.stdout + done.stderr
    return done.stdout


def run_node(package, script, given, **variables):
    modules = npm.modules_of(package) or pytest.skip(f"not run: npm cannot install {package}")
    return run("node", "--eval", script, json.dumps(given), NODE_PATH=modules, **variables)


def check_mail(http, to):
    mail = caught(http, to=to)
    assert (mail["subject"], mail["plain"].strip(), mail["html"].strip()) == ("Grüße", "Schön\n.", "<p>Schön</p>")
    assert mail["to"] == [to, "bcc@example.com"]
    assert [(file["name"], file["content"]) for file in mail["attachments"]] == [("Übersicht.pdf", "JVBERg==")]
    assert "with ESMTPSA" in mail["source"]


def test_django(http, given, authority):
    folder = pypi.folder_of("django==6.1.4", "--no-compile") or pytest.skip("not run: pip cannot install Django")
    run(sys.executable, "-c", DJANGO, json.dumps(given), PYTHONPATH=folder, SSL_CERT_FILE=authority.file("ca.pem"))
    check_mail(http, given["to"])


def test_nodemailer(http, given, authority):
    run_node("nodemailer@11.4.4", NODEMAILER, given, NODE_EXTRA_CA_CERTS=authority.file("ca.pem"))
    check_mail(http, given["to"])


@pytest.mark.skipif(not shutil.which("swaks"), reason="not run: swaks is not installed (make deps-test)")
@pytest.mark.parametrize("mechanism", ["PLAIN", "LOGIN"])
def test_swaks(http, given, mechanism):
    server = ["--server", "127.0.0.1", "--port", given["port"], "--tls", "--pipeline"]
    login = ["--auth", mechanism, "--auth-user", "app", "--auth-password", given["key"]]
    run("swaks", *server, *login, "--from", "app@example.com", "--to", given["to"], "--body", "from swaks")
    mail = caught(http, to=given["to"], text="from swaks")
    assert "with ESMTPSA" in mail["source"]


def test_the_mailhog_client(shared, http):
    http.delete("/mails")
    http.post("/send", json={"to": "ada@example.com", "subject": "Grüße", "message": "Schön", "html": "<p>Schön"})
    with connect(shared) as client:
        invoice = message("Your invoice")
        invoice.add_attachment(b"%PDF", "application", "pdf", filename="invoice.pdf")
        client.send_message(invoice)
    seen = json.loads(run_node("mailhog@4.16.0", MAILHOG, {"port": shared.port}))
    assert seen == {
        "subject": "Grüße",
        "text": "Schön",
        "html": "<p>Schön",
        "to": "ada@example.com",
        "files": ["invoice.pdf"],
        "totals": [2, 1],
        "statuses": [200, 200],
    }
    assert not found(http)
