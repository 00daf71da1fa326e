# SPDX-License-Identifier: Apache-2.0
"""SMTP as relays speak it: they take their time, close connections, and refuse some recipients and not others."""

import contextlib
import pathlib
import subprocess
from collections.abc import Callable, Iterator
from typing import Any

import amqp_support
import httpx
import postfix
import pytest
from conftest import Instance, envelope, eventually, run_cli
from smtp_support import SmtpServer

QUICK = {
    "FLEXI_SMTP_DEFERRED_RETRY": "100ms",
    "FLEXI_QUEUE_RETRY_DELAY": "50ms",
    "FLEXI_QUEUE_MAX_RETRY_DELAY": "300ms",
}
WAYS = pytest.mark.parametrize("via", ["inproc", "http", "grpc", "rpc", "amqp"])


@pytest.fixture
def make_sending(make_instance: Callable[..., Instance]) -> Callable[..., Instance]:
    def make(server: SmtpServer, role: str | None = None, **settings: object) -> Instance:
        return make_instance(
            role=role,
            settings={"MAIL_HOST": "127.0.0.1", "MAIL_PORT": server.port, "FROM_ADDRESS": "shop@example.com"}
            | QUICK
            | settings,
        ).start()

    return make


def send(
    client: httpx.Client,
    key: str,
    to: str | list[str],
    via: str = "auto",
    ack: str = "stored",
    timeout_ms: int = 10_000,
    **fields: object,
) -> httpx.Response:
    mail = {"to": to, "subject": key, "message": "Hello"} | fields
    headers = {"Idempotency-Key": key, "X-Flexi-Timeout-Ms": str(timeout_ms)}
    return client.post("/handle", json={"action": "mail", "via": via, "ack": ack, "mail": mail}, headers=headers)


def data_of(client: httpx.Client, path: str) -> dict[str, Any]:
    return envelope(client.get(path), 200)["data"]


# --- they take their time


def test_a_relay_that_takes_longer_than_an_attempt_of_the_queue_gets_the_mail_once(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay, FLEXI_QUEUE_ATTEMPT_TIMEOUT="300ms", FLEXI_QUEUE_MAX_ATTEMPTS=1).client() as client:
        envelope(send(client, "scanned", "slow@example.com", via="amqp", ack="accepted"), 202)
        eventually(lambda: data_of(client, "/receipts/scanned")["state"] == "stored", "it is taken")
        assert relay.taken()["rcpt_tos"] == ["slow@example.com"]
        eventually(
            lambda: data_of(client, "/ledger")["adds_up"] and data_of(client, "/ledger")["in_flight"] == 0,
            "the queue knows it, too",
        )
        assert data_of(client, "/ledger")["dead_lettered"] == 0
        assert data_of(client, "/mails/scanned")["attempts"] == 1
    assert relay.lines.empty(), "sent again"


def test_mails_that_wait_for_a_connection_have_made_no_attempt(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(
        relay, FLEXI_SMTP_CONNECTIONS=1, FLEXI_QUEUE_ATTEMPT_TIMEOUT="300ms", FLEXI_QUEUE_MAX_ATTEMPTS=1
    ).client() as client:
        for number in range(4):
            envelope(send(client, f"mail-{number}", "slow@example.com", via="amqp", ack="accepted"), 202)
        assert {str(relay.taken(60).message["subject"]) for _ in range(4)} == {f"mail-{number}" for number in range(4)}
        eventually(lambda: data_of(client, "/ledger")["in_flight"] == 0, "the queue knows it, too")
        assert data_of(client, "/ledger")["adds_up"] and client.get("/dlq").json()["data"] == []
    assert relay.lines.empty(), "sent again"


@pytest.mark.parametrize("transport", ["http", "grpc", "rpc"])
@pytest.mark.extended_unless(transport=["http"])
def test_through_rabbitmq_and_services_of_their_own_it_is_the_same(
    make_smtp, make_sending, make_instance, vhost, transport
):
    relay = make_smtp()
    service = make_sending(relay, role="mail", FLEXI_STORAGE="embedded")
    endpoint = next(word for word in service.log().replace('"', " ").split() if word.startswith(f"{transport}://"))
    rabbitmq = amqp_support.settings(
        vhost.url,
        FLEXI_PEERS_MAIL=endpoint,
        FLEXI_PEERS_ORDER=transport,
        FLEXI_AMQP_ATTEMPT_TIMEOUT="900ms",
        FLEXI_AMQP_MAX_ATTEMPTS=1,
    )
    apart = {"FLEXI_GRPC_LISTEN": "", "FLEXI_RPC_LISTEN": ""}
    broker = amqp_support.ready(make_instance(role="broker", settings=rabbitmq).start())
    amqp_support.ready(make_instance(role="listener", settings=rabbitmq | apart).start())
    with broker.client() as client:
        envelope(send(client, "scanned", ["slow@example.com", GONE["address"]], via="amqp", ack="accepted"), 202)
        eventually(lambda: data_of(client, "/receipts/scanned")["state"] == "stored", "it is taken")
        assert data_of(client, "/receipts/scanned")["refused"] == [GONE]
        assert relay.taken()["rcpt_tos"] == ["slow@example.com"]
        eventually(lambda: data_of(client, "/ledger")["in_flight"] == 0, "RabbitMQ has nothing left")
        assert client.get("/dlq").json()["data"] == []
    assert relay.lines.empty(), "sent again"


def test_who_waits_has_an_answer_at_his_deadline_and_the_mail_goes_on(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay).client() as client:
        waits = send(client, "patient", "slow@example.com", timeout_ms=500)
        assert "still being sent" in envelope(waits, 504)["message"]
        assert waits.headers["retry-after"] and waits.headers["x-flexi-sent"] == "maybe"
        meanwhile = send(client, "patient", "slow@example.com", timeout_ms=500)
        assert meanwhile.status_code == 503
        eventually(
            lambda: send(client, "patient", "slow@example.com").headers.get("x-flexi-duplicate") == "true",
            "it has arrived, and is not sent again",
        )
    assert relay.told()["looking"] and relay.taken() and relay.lines.empty()


@pytest.mark.parametrize("goodbye", ["421", "cut", "421taken"])
def test_a_kept_connection_that_the_relay_closes_is_no_failure(make_smtp, make_sending, goodbye):
    relay = make_smtp("--goodbye", goodbye)
    with make_sending(relay, FLEXI_SMTP_CONNECTIONS=1).client() as client:
        for number in range(3):
            envelope(send(client, f"mail-{number}", "you@example.com"), 202)
            assert relay.taken()["connections"] == number + 1
    assert relay.all_taken() == []


# --- they refuse one recipient, and not the others


GONE = {"address": "refuse@example.com", "answer": "550 5.1.1 no such user here", "waiting": False}
LATER = {"address": "deferonce@example.com", "answer": "451 4.3.0 try again later", "waiting": True}


@WAYS
def test_one_refused_recipient_of_three_keeps_the_mail_from_nobody_else(make_smtp, make_sending, via):
    relay = make_smtp()
    to = ["you@example.com", GONE["address"], LATER["address"]]
    with make_sending(relay).client() as client:
        answer = envelope(send(client, "three", to, via=via), 202)
        assert answer["message"] == "Message sent to " + ", ".join(to)
        assert answer["data"] == {"refused": [GONE, LATER]}
        first, second = relay.taken(), relay.taken()
        assert (first["rcpt_tos"], second["rcpt_tos"]) == (["you@example.com"], [LATER["address"]]), (
            "who waited got it alone"
        )
        assert first.content == second.content
        eventually(lambda: data_of(client, "/mails/three")["refused"] == [GONE], "the ledger knows that he has it")
        assert (
            data_of(client, "/receipts/three")["refused"] == [GONE]
            and data_of(client, "/receipts/three")["state"] == "stored"
        )
        assert client.get("/mails").json()["data"][0]["refused"] == [GONE]
        again = send(client, "three", to, via=via)
        assert again.headers["x-flexi-duplicate"] == "true"
        if via != "amqp":  # the queue knows the id itself, and asks nobody
            assert envelope(again, 202)["data"] == {"refused": [GONE]}
        eventually(lambda: data_of(client, "/ledger")["adds_up"], "the ledger adds up")
    assert relay.all_taken() == []


def test_what_was_only_accepted_says_so_in_its_receipt(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay).client() as client:
        assert "data" not in envelope(
            send(client, "queued", ["you@example.com", GONE["address"]], via="amqp", ack="accepted"), 202
        )
        eventually(lambda: data_of(client, "/receipts/queued").get("refused") == [GONE], "the receipt names him")
        assert client.get("/dlq").json()["data"] == []


def test_all_refused_is_400_and_names_each(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay).client() as client:
        message = envelope(send(client, "none", ["refuse@example.com", "refuse2@example.com"]), 400)["message"]
        assert "refuse@example.com: 550 5.1.1 no such user here; refuse2@example.com: 550" in message
    assert relay.all_taken() == []


def test_who_waits_gets_it_also_when_the_process_dies(make_smtp, make_sending):
    relay = make_smtp()
    instance = make_sending(relay, FLEXI_SMTP_DEFERRED_RETRY="1s")
    with instance.client() as client:
        assert envelope(send(client, "outlived", ["you@example.com", LATER["address"]]), 202)["data"] == {
            "refused": [LATER]
        }
    instance.kill()
    assert relay.taken()["rcpt_tos"] == ["you@example.com"]
    instance.start()
    assert relay.taken()["rcpt_tos"] == [LATER["address"]]
    with instance.client() as client:
        eventually(lambda: "refused" not in data_of(client, "/mails/outlived"), "nobody is left")


@pytest.mark.parametrize("queued", ["keep", "park"])
def test_a_backup_may_be_older_than_the_mail_that_somebody_waited_for(make_smtp, make_sending, tmp_path, queued):
    relay = make_smtp()
    instance = make_sending(relay, FLEXI_SMTP_DEFERRED_RETRY="1h")
    with instance.client() as client:
        envelope(send(client, "saved", ["you@example.com", LATER["address"]]), 202)
    assert run_cli("backup", tmp_path / "saved.db", "--data-dir", instance.data_dir).returncode == 0
    assert "(1 mail)" in run_cli("restore", tmp_path / "saved.db", "--data-dir", tmp_path / "asked").stderr
    assert run_cli("restore", tmp_path / "saved.db", "--queued", queued, "--data-dir", tmp_path / "new").returncode == 0
    with make_sending(relay, FLEXI_DATA_DIR=tmp_path / "new").client() as client:
        assert data_of(client, "/mails/saved")["refused"] == [LATER | {"waiting": queued == "keep"}]


def test_who_is_refused_in_the_end_is_told_apart_from_who_waits(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay).client() as client:
        envelope(send(client, "end", ["you@example.com", "deferrefuse@example.com", "defer@example.com"]), 202)

        def gone() -> dict[str, Any]:
            return {one["address"]: one for one in data_of(client, "/mails/end")["refused"]}

        eventually(lambda: not gone()["deferrefuse@example.com"]["waiting"], "the relay does not want him any more")
        assert "550 5.1.1 no such user here" in gone()["deferrefuse@example.com"]["answer"]
        assert gone()["defer@example.com"]["waiting"]


# --- what goes with a mail


def test_the_command_line_names_them(make_smtp, make_sending):
    relay = make_smtp()
    instance = make_sending(relay, FLEXI_SMTP_DEFERRED_RETRY="1h")
    with instance.client() as client:
        envelope(send(client, "shown", ["you@example.com", GONE["address"], LATER["address"]]), 202)
    shown = run_cli("receipt", "shown", "--url", instance.url).stdout
    assert (
        f"{GONE['address']} did not receive it: {GONE['answer']}" in shown
        and f"{LATER['address']} waits: {LATER['answer']}" in shown
    )


def test_one_person_gets_one_mail(make_smtp, make_sending):
    relay = make_smtp()
    with make_sending(relay).client() as client:
        envelope(
            send(
                client, "case", "Ann <Ann@Example.com>; Bob <b@example.com>,", cc="ann@example.com", bcc="B@EXAMPLE.COM"
            ),
            202,
        )
    assert relay.taken()["rcpt_tos"] == ["Ann@Example.com", "b@example.com"]


@WAYS
def test_an_inline_image_belongs_to_the_text(make_smtp, make_sending, tmp_path, via):
    templates = tmp_path / "templates"
    templates.mkdir()
    (templates / "logo.html").write_text('<p>{{message}}</p><img src="cid:logo">')
    (templates / "logo.txt").write_text("{{message}}")
    relay = make_smtp()
    files = [
        {"name": "logo.png", "content": "data:image/png;base64,UE5H", "content_id": "logo"},
        {"name": "a.txt", "content_type": 'text/plain; charset="utf-8"', "content": "QQ\n"},
    ]
    with make_sending(relay, FLEXI_MAIL_TEMPLATES_DIR=templates).client() as client:
        envelope(send(client, "logo", "you@example.com", via=via, template="logo", attachments=files), 202)
    message = relay.taken().message
    assert 'src="cid:logo"' in message.get_body(("html",)).get_content()
    [image] = [part for part in message.walk() if part["content-id"]]
    assert (
        image["content-id"],
        image.get_content_type(),
        image.get_content_disposition(),
        image.get_payload(decode=True),
    ) == (
        "<logo>",
        "image/png",
        "inline",
        b"PNG",
    )
    [file] = message.iter_attachments()
    assert (file.get_filename(), file.get_payload(decode=True)) == ("a.txt", b"A")


def test_a_caught_mail_shows_its_files(own):
    with own.client() as client:
        files = [
            {"name": "a.txt", "content_type": "text/plain", "content": "QQ=="},
            {"name": "logo.png", "content_type": "image/png", "content": "UE5H", "content_id": "<logo>"},
        ]
        envelope(send(client, "caught", "you@example.com", attachments=files), 202)
        assert data_of(client, "/mails/caught")["attachments"] == [
            {"name": "logo.png", "content_type": "image/png", "content_id": "logo", "bytes": 3, "content": "UE5H"},
            {"name": "a.txt", "content_type": "text/plain", "bytes": 1, "content": "QQ=="},
        ]
        envelope(send(client, "bare", "you@example.com"), 202)
        assert "attachments" not in data_of(client, "/mails/bare")


# --- settings


def test_what_kubernetes_sets_for_services_of_these_names_is_no_setting(make_smtp, make_instance):
    relay = make_smtp()
    links = {
        "MAIL_PORT": "tcp://10.0.0.7:25",
        "FLEXI_PORT": "tcp://10.0.0.8:80",
        "FLEXI_SERVICE_HOST": "10.0.0.8",
        "FLEXI_PORT_80_TCP_ADDR": "10.0.0.8",
    }
    instance = make_instance(settings=links | {"MAIL_HOST": f"127.0.0.1:{relay.port}"}).start()
    with instance.client() as client:
        envelope(send(client, "linked", "you@example.com"), 202)
    assert relay.taken()
    assert instance.log().count("Kubernetes") == 1


# --- Postfix


@pytest.fixture(scope="module")
def certificate(tmp_path_factory: pytest.TempPathFactory) -> pathlib.Path:
    folder = tmp_path_factory.mktemp("tls")
    subprocess.run(
        [
            "openssl",
            "req",
            "-x509",
            "-newkey",
            "ec",
            "-pkeyopt",
            "ec_paramgen_curve:prime256v1",
            "-nodes",
            "-days",
            "2",
            "-subj",
            "/CN=localhost",
            "-addext",
            "subjectAltName=DNS:localhost",
            "-keyout",
            "key.pem",
            "-out",
            "cert.pem",
        ],
        cwd=folder,
        check=True,
        capture_output=True,
    )
    return folder


@pytest.fixture
def make_postfix(make_smtp, certificate) -> Iterator[Callable[..., tuple[postfix.Postfix, SmtpServer]]]:
    """The relay, and where its mails arrive."""
    if reason := postfix.why_not():
        pytest.skip(reason)
    with contextlib.ExitStack() as running:

        def make(**options: int) -> tuple[postfix.Postfix, SmtpServer]:
            destination = make_smtp()
            return running.enter_context(
                postfix.Postfix(destination.port, certificate / "cert.pem", certificate / "key.pem", **options)
            ), destination

        yield make


def test_postfix_takes_mails_slowly_and_for_some_recipients(make_postfix, make_sending):
    relay, destination = make_postfix()
    with make_sending(relay, FLEXI_QUEUE_ATTEMPT_TIMEOUT="300ms", FLEXI_QUEUE_MAX_ATTEMPTS=1).client() as client:
        envelope(send(client, "scanned", "slow@example.com", via="amqp", ack="accepted"), 202)
        answer = envelope(send(client, "some", ["you@example.com", "gone@example.com", "later@example.com"]), 202)
        gone, later = answer["data"]["refused"]
        assert (
            gone["address"] == "gone@example.com"
            and "550 5.1.1 <gone@example.com>: Recipient address rejected: no such user here" in gone["answer"]
            and not gone["waiting"]
        )
        assert later["address"] == "later@example.com" and "greylisted" in later["answer"] and later["waiting"]
        assert "no such user here" in envelope(send(client, "none", "gone@example.com"), 400)["message"]
        eventually(lambda: data_of(client, "/receipts/scanned")["state"] == "stored", "it is taken", 60)
    taken = {str(mail.message["subject"]): mail["rcpt_tos"] for mail in (destination.taken(), destination.taken())}
    assert taken == {"scanned": ["slow@example.com"], "some": ["you@example.com"]}
    assert destination.all_taken() == []


def test_postfix_closes_a_kept_connection_and_nobody_notices(make_postfix, make_sending):
    relay, destination = make_postfix(idle=1)
    with make_sending(relay).client() as client:
        for number in range(3):
            envelope(send(client, f"mail-{number}", "you@example.com"), 202)
            assert str(destination.taken().message["subject"]) == f"mail-{number}"
            eventually(
                lambda number=number: relay.log().count("timeout after") > number, "it closes the connection", 30
            )
    assert destination.all_taken() == []


def test_postfix_over_tls_and_what_is_said_where_port_and_mode_do_not_fit(make_postfix, make_sending, certificate):
    relay, destination = make_postfix()
    secure = {"MAIL_HOST": "localhost", "FLEXI_SMTP_CA_FILE": certificate / "cert.pem"}
    for encryption, port in (("ssl", relay.tls_port), ("tls", relay.port)):
        with make_sending(relay, **secure, MAIL_PORT=port, MAIL_ENCRYPTION=encryption).client() as client:
            envelope(send(client, encryption, "you@example.com"), 202)
            assert str(destination.taken().message["subject"]) == encryption
    with make_sending(relay, **secure, MAIL_ENCRYPTION="ssl").client() as client:
        message = envelope(send(client, "wrong", "you@example.com"), 503)["message"]
        assert f"port {relay.port} does not use implicit TLS" in message and "tls (STARTTLS) for 587" in message
    assert destination.all_taken() == []
