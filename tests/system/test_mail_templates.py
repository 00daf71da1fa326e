# SPDX-License-Identifier: Apache-2.0
"""Templates of one's own, and what is said of their variables."""

import pytest
from conftest import embedded_only, envelope, run_cli


@pytest.fixture
def templates(tmp_path):
    folder = tmp_path / "templates"
    folder.mkdir()
    (folder / "receipt.html").write_text(
        '<p>{{name}} pays {{price}}</p>{{#note}}<p>{{note}}</p>{{/note}}<a href="{{phone}}">Call us</a>'
    )
    (folder / "receipt.txt").write_text("{{name}} pays {{price}}")
    return folder


@pytest.fixture
def own(make_instance, templates):
    return make_instance(settings={"FLEXI_MAIL_TEMPLATES_DIR": templates}).start()


def mail(**data):
    return {"to": "you@example.com", "subject": "Your receipt", "template": "receipt", "data": data}


@embedded_only("the mailbox")
@pytest.mark.parametrize("via", ["inproc", "http", "grpc", "rpc", "amqp"])
def test_what_may_be_misspelt_is_named_by_every_way(own, via):
    with own.client() as client:
        right = client.post(
            "/handle",
            json={
                "action": "mail",
                "via": via,
                "ack": "stored",
                "mail": mail(name="Ann", price=19.9, phone="tel:+491234"),
            },
        )
        wrong = client.post(
            "/handle",
            json={
                "action": "mail",
                "via": via,
                "ack": "stored",
                "mail": mail(nmae="Ann", price=19.9, phone="tel:+491234"),
            },
        )
    for answer in (right, wrong):
        envelope(answer, 202)
        assert answer.headers["x-flexi-way"].startswith(via)
    assert "x-flexi-remarks" not in right.headers, "the note is optional"
    assert wrong.headers["x-flexi-remarks"] == "no value for name; no variable for nmae"
    assert own.log().count("no value for name; no variable for nmae") == 1


@embedded_only("the mailbox")
def test_numbers_keep_their_digits(own):
    body = '{"action": "mail", "mail": {"to": "you@example.com", "subject": "s", "template": "receipt", "data": {"name": "Ann", "price": 19.90, "phone": "tel:+491234"}}}'
    with own.client() as client:
        sent = client.post("/handle", content=body, headers={"Content-Type": "application/json"})
        envelope(sent, 202)
        kept = envelope(client.get(f"/mails/{sent.headers['x-flexi-id']}"), 200)["data"]
    assert kept["plain"] == "Ann pays 19.90"
    assert kept["html"] == '<p>Ann pays 19.90</p><a href="tel:+491234">Call us</a>'


def test_check_config_lists_the_variables(templates, tmp_path):
    checked = run_cli("check-config", settings={"FLEXI_MAIL_TEMPLATES_DIR": templates}, cwd=tmp_path)
    assert checked.returncode == 0, checked.stderr
    assert "template receipt has the variables name, note, phone, price\n" in checked.stdout
    assert "template mail has the variables message\n" in checked.stdout


@embedded_only("the mailbox")
def test_the_command_line_tells_it(own):
    sent = run_cli(
        "send", "mail", "--url", own.url, "to=you@example.com", "subject=s", "message=Hello", "template=receipt"
    )
    assert sent.returncode == 0, sent.stderr
    assert "no value for name, phone, price; no variable for message" in sent.stderr
