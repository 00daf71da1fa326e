# SPDX-License-Identifier: Apache-2.0
"""The SMTP port, with Python's smtplib and email as the judges. smtp_session_test has the protocol's corners."""

import base64
import concurrent.futures
import email.policy
import itertools
import smtplib
import socket

import pytest
from certificates import Authority
from conftest import envelope, eventually, run_cli, system
from services import embedded_only
from smtp_port_support import LISTEN, caught, connect, found, make_key, message, smtp_port, without_received

pytestmark = embedded_only("starts its processes itself")
EVERY_BYTE = bytes(byte for byte in range(256) if byte not in b"\r\n")
BCC = b"bCC: hidden@example.com,\r\n other@example.com\r\n"
RAW = b"To: header@example.com\r\nSubject: raw\r\n" + BCC + b"\r\n.\r\n..\r\nBcc: text\r\n" + EVERY_BYTE + b"\r\n"


@pytest.fixture(scope="module")
def shared(request):
    with system(request, LISTEN) as instance:
        yield instance


def relay_to(smtp):
    return {"MAIL_HOST": "127.0.0.1", "MAIL_PORT": smtp.port}


def refusal(call, *arguments):
    with pytest.raises(smtplib.SMTPResponseException) as refused:
        call(*arguments)
    return refused.value.smtp_code


def test_a_mail_is_stored_unchanged_for_the_recipients_of_its_envelope(shared, http, unique):
    with connect(shared) as client:
        assert {"pipelining", "size", "8bitmime", "smtputf8", "auth"} <= set(client.esmtp_features)
        client.sendmail("", [f"{unique}@example.com", "jörg@bücher.example"], RAW, ["SMTPUTF8", "BODY=8BITMIME"])
    mail = caught(http, to=f"{unique}@example.com")
    assert (mail["from"], mail["to"]) == ("", [f"{unique}@example.com", "jörg@xn--bcher-kva.example"])
    assert without_received(base64.b64decode(mail["source_base64"])) == RAW
    assert envelope(http.get(f"/receipts/{mail['id']}"), 200)["data"]["state"] == "stored"
    eventually(lambda: http.get("/logs", params={"q": unique}).json()["data"], "the mail's log entry")


def test_the_mailbox_reads_what_pythons_email_writes(shared, http, unique):
    text, name = "Grüße = " + "lang " * 30 + "\n.\nEnde\n", "Übersicht " * 9 + '"1".bin'
    encodings = itertools.product(("utf-8", "iso-8859-1"), ("8bit", "quoted-printable", "base64"))
    with connect(shared) as client:
        for number, (charset, encoding) in enumerate(encodings):
            sent = message(f"{unique}-{number} " + "Grüße 世界 " * 9 + "!")
            sent.set_content(text, charset=charset, cte=encoding)
            sent.add_alternative(f"<p>{text}", subtype="html", charset=charset, cte=encoding)
            sent.get_payload()[1].add_related(b"\x89PNG", "image", "png", cid="<logo>")
            sent.add_attachment(EVERY_BYTE, "application", "octet-stream", filename=name)
            sent.add_attachment("notes\n", filename="notes.txt")
            client.send_message(sent)
            mail = caught(http, subject=f"{unique}-{number}", text="GRÜßE = lang")
            assert (mail["subject"], mail["plain"], mail["html"]) == (sent["subject"], text, f"<p>{text}")
            files = [(a["name"], a.get("content_id"), base64.b64decode(a["content"])) for a in mail["attachments"]]
            assert files == [("", "logo", b"\x89PNG"), (name, None, EVERY_BYTE), ("notes.txt", None, b"notes\r\n")]


def test_lines_may_end_in_cr_cr_lf(shared, http, unique):
    sent = f"To: b@example.com\r\nSubject: {unique}\r\n\r\none\r\n.\r\ntwo\r\n".encode()
    with connect(shared) as client:
        client.sendmail("a@example.com", "b@example.com", sent.replace(b"\n", b"\r\n"))
    assert without_received(caught(http, subject=unique)["source"].encode()) == sent


@pytest.mark.parametrize("mechanism", ["plain", "login"])
@pytest.mark.parametrize("password", ["any word", ""])
def test_the_mailbox_takes_a_dummy_login_but_no_revoked_key(shared, http, unique, mechanism, password):
    with connect(shared) as client:
        login = (mechanism, getattr(client, f"auth_{mechanism}"))
        client.user, client.password = "app", make_key(http, unique, "mail")
        envelope(http.delete(f"/keys/{unique}"), 200)
        assert refusal(client.auth, *login) == 535
        client.password = password
        client.auth(*login)
        client.send_message(message(unique))
    assert caught(http, subject=unique)


@pytest.mark.parametrize("setting", ["none", "listed network", "keys only"])
def test_a_dummy_login_neither_relays_nor_replaces_a_key(make_instance, smtp, setting):
    settings = {
        "none": relay_to(smtp),
        "listed network": relay_to(smtp) | {"FLEXI_SMTP_SERVER_RELAY_NETWORKS": "127.0.0.1"},
        "keys only": {"FLEXI_BROKER_MAIL_CALLERS": "key:shop"},
    }
    with connect(make_instance(settings=LISTEN | settings[setting]).start()) as client:
        assert refusal(client.login, "app", "dummy") == 535


def test_size_is_what_the_port_takes(shared, http, unique):
    with connect(shared) as client:
        size = int(client.esmtp_features["size"])
        head = f"Subject: {unique}\r\n\r\n".encode()
        largest = head + b"x" * (size - len(head) - 2) + b"\r\n"
        assert refusal(client.sendmail, "a@example.com", "b@example.com", b"x" + largest) == 552
        client.sendmail("a@example.com", "b@example.com", largest)
    assert envelope(http.delete("/mails", params={"subject": unique}), 200)["data"] == {"deleted": 1}


def test_http_gets_no_mail_through(shared, http, unique):
    body = f"EHLO a\r\nMAIL FROM:<a@b.c>\r\nRCPT TO:<{unique}@b.c>\r\nDATA\r\n\r\n.\r\n"
    with socket.create_connection(("127.0.0.1", smtp_port(shared)), timeout=20) as connection:
        connection.sendall(f"POST / HTTP/1.1\r\nHost: localhost\r\n\r\n{body}".encode())
        assert [line[:3] for line in connection.makefile("rb")] == [b"220", b"421"]
    assert not found(http, to=unique)


def test_what_got_a_250_survives_a_kill(make_instance):
    instance = make_instance(settings=LISTEN).start()

    def send(sender):
        with connect(instance) as client:
            for number in range(10):
                client.send_message(message(f"{sender}-{number}"))

    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        list(pool.map(send, range(4)))
    instance.kill()
    with instance.start().client() as http:
        subjects = sorted(mail["subject"] for mail in found(http))
    assert subjects == [f"{sender}-{number}" for sender in range(4) for number in range(10)]


def test_connections_and_time_are_limited_and_a_stop_is_announced(make_instance):
    instance = make_instance(settings=LISTEN | {"FLEXI_SMTP_SERVER_MAX_CONNECTIONS": 1}).start()
    first = connect(instance)
    assert refusal(connect, instance) == 421
    instance.terminate()
    assert first.getreply()[0] == 421

    instance.settings["FLEXI_SMTP_SERVER_TIMEOUT"] = "200ms"
    with socket.create_connection(("127.0.0.1", smtp_port(instance.start())), timeout=20) as connection:
        connection.sendall(b"HELO a\r\nMAIL FROM:<a@b.c>\r\nRCPT TO:<d@b.c>\r\nDATA\r\nunfinished\n.\n")
        assert [line[:3] for line in connection.makefile("rb")] == [b"220", b"250", b"250", b"250", b"354", b"421"]
    with instance.client() as http:
        assert not found(http)


def test_relaying_needs_a_key_that_may_send_mail(make_instance, smtp):
    instance = make_instance(settings=LISTEN | relay_to(smtp)).start()
    with instance.client() as http, connect(instance) as client:
        assert refusal(client.send_message, message("anonymous")) == 530
        client.user, client.password = "app", make_key(http, "logs", "log")
        assert refusal(client.auth, "PLAIN", client.auth_plain) == 535
        client.login("app", make_key(http, "shop", "mail"))
        client.sendmail("", ["one@example.com", "two@example.com"], RAW)
        taken = smtp.taken()
        assert without_received(taken.content) == RAW.replace(BCC, b"")
        assert (taken["mail_from"], taken["rcpt_tos"]) == ("<>", ["one@example.com", "two@example.com"])

        client.sendmail("a@example.com", "b@example.com", b"\r\nbare\n.\r\nline\r.\rends\r\n")
        assert without_received(smtp.taken().content) == b"\r\nbare\r\n.\r\nline\r\n.\r\nends\r\n"

        envelope(http.delete("/keys/shop"), 200)
        assert refusal(client.send_message, message("revoked")) == 530


def test_a_listed_network_relays_and_an_outage_loses_nothing(make_instance, smtp):
    settings = {"FLEXI_SMTP_SERVER_RELAY_NETWORKS": "127.0.0.0/8", "FLEXI_QUEUE_RETRY_DELAY": "50ms"}
    instance = make_instance(settings=LISTEN | relay_to(smtp) | settings).start()
    smtp.stop()
    with connect(instance) as client:
        client.send_message(message("later"))
    instance.kill()
    smtp.start()
    instance.start()
    assert smtp.taken(timeout=60).message["subject"] == "later"


def test_production_needs_a_key_and_offers_starttls(make_instance, tmp_path):
    authority = Authority(tmp_path)
    files = authority.sign("smtp", "DNS:localhost")
    (tmp_path / "token").write_text("t" * 32)
    administrator = {"Authorization": "Bearer " + "t" * 32}
    settings = {
        "FLEXI_PRODUCTION": "true",
        "FLEXI_MAIL_DELIVERY": "mailbox",
        "FLEXI_ADMIN_TOKEN_FILE": tmp_path / "token",
        "FLEXI_BROKER_MAIL_CALLERS": "key:shop",
        "FLEXI_SMTP_SERVER_RELAY_NETWORKS": "127.0.0.1",
        "FLEXI_SMTP_SERVER_CERTIFICATE_FILE": files["certificate"],
        "FLEXI_SMTP_SERVER_KEY_FILE": files["key"],
    }
    instance = make_instance(settings=LISTEN | settings).start()
    with instance.client(headers=administrator) as http, connect(instance) as client:
        client.starttls(context=authority.believed())
        assert refusal(client.send_message, message("anonymous")) == 530
        assert refusal(client.login, "app", make_key(http, "other", "mail")) == 535
        client.login("app", make_key(http, "shop", "mail"))
        client.send_message(message("secure"))
        assert "with ESMTPSA" in caught(http)["source"]


@pytest.mark.parametrize(
    "settings, problem",
    [
        ({"FLEXI_SMTP_SERVER_LISTEN": "127.0.0.1:1025", "MAIL_HOST": "localhost"}, "every mail would loop"),
        ({"FLEXI_SMTP_SERVER_RELAY_NETWORKS": "office"}, "not an address or a network"),
        (LISTEN | {"AMQP_URI": "amqp://localhost", "FLEXI_SMTP_SERVER_MAX_MESSAGE_BYTES": "5MB"}, "max_payload_bytes"),
    ],
)
def test_settings_that_cannot_work_are_refused(settings, problem, tmp_path):
    done = run_cli("check-config", settings=settings, cwd=tmp_path)
    assert done.returncode != 0
    assert problem in done.stdout + done.stderr


@pytest.mark.extended
@pytest.mark.parametrize("way", ["HTTP", "GRPC", "RPC"])
def test_separate_services_catch_for_anyone_and_relay_for_listed_clients(make_instance, smtp, way):
    def start_pair(mail_settings, broker_settings):
        with socket.create_server(("127.0.0.1", 0)) as probe:
            address = f"127.0.0.1:{probe.getsockname()[1]}"
        alone = {"FLEXI_PEERS_LOGGER": "", "FLEXI_PEERS_AUTHENTICATION": ""}
        own = {"FLEXI_STORAGE": "embedded", f"FLEXI_{way}_LISTEN": address}
        make_instance(role="mail", settings=alone | own | mail_settings).start()
        peers = {"FLEXI_PEERS_MAIL": f"{way.lower()}://{address}"}
        return make_instance(role="broker", settings=alone | LISTEN | peers | broker_settings).start()

    broker = start_pair({}, {})
    with broker.client() as http, connect(broker) as client:
        largest = RAW + b"x" * (int(client.esmtp_features["size"]) - len(RAW) - 2) + b"\r\n"
        client.sendmail("a@example.com", [f"{n:064}@{'d' * 60}.example.com" for n in range(100)], largest)
        assert without_received(base64.b64decode(caught(http, text="xxx", wait="5s")["source_base64"])) == largest
        assert http.get("/api/v2/messages").json()["total"] == 1
        assert http.delete("/api/v1/messages").content == b""
        assert not found(http)

    with connect(start_pair(relay_to(smtp), {})) as client:
        assert refusal(client.send_message, message("anonymous")) == 550
        client.login("app", "dummy")
        assert refusal(client.send_message, message("dummy")) == 550
    with connect(start_pair(relay_to(smtp), {"FLEXI_SMTP_SERVER_RELAY_NETWORKS": "127.0.0.1"})) as client:
        sent = message("listed").as_bytes(policy=email.policy.SMTP)
        client.sendmail("a@example.com", "b@example.com", sent)
    assert without_received(smtp.taken().content) == sent
