# SPDX-License-Identifier: Apache-2.0
"""What an application's tests do with the mailbox, and a request's own HTML."""

import concurrent.futures

import pytest
from conftest import envelope
from services import MAILBOX, embedded_only
from smtp_port_support import caught, found, make_key

pytestmark = embedded_only(MAILBOX)


@pytest.fixture(autouse=True)
def empty_mailbox(http):
    envelope(http.delete("/mails"), 200)


def send(http, to="you@example.com", subject="subject", message="text", **more):
    envelope(http.post("/send", json={"to": to, "subject": subject, "message": message, **more}), 202)


def subjects(http, **query):
    return [mail["subject"] for mail in found(http, **query)]


@pytest.mark.parametrize("via", ["inproc", "http", "grpc", "rpc", "amqp"])
def test_a_request_brings_its_own_html(http, via):
    html = '<style>p{color:red}</style><p>{{x}} <a href="https://a.example/?a&amp;b">Confirm</a></p>'
    files = [{"name": "a.txt", "content": "eA=="}]
    mail = {"to": "you@example.com", "subject": "own", "html": html, "attachments": files}
    envelope(http.post("/handle", json={"action": "mail", "via": via, "mail": mail}), 202)
    stored = caught(http, wait="20s")
    assert stored["html"] == '<p style="color:red">{{x}} <a href="https://a.example/?a&amp;b">Confirm</a></p>'
    assert stored["plain"] == "{{x}} Confirm (https://a.example/?a&b)"
    assert [file["content"] for file in stored["attachments"]] == ["eA=="]


def test_html_keeps_the_message_and_excludes_a_template(http):
    send(http, message="plain", html="<p>rich")
    assert (caught(http)["plain"], caught(http)["html"]) == ("plain", "<p>rich")
    for wrong in ({"html": "<p>", "template": "mail"}, {"html": ["<p>"]}, {"html": ""}):
        envelope(http.post("/send", json={"to": "you@example.com", "subject": "s"} | wrong), 400)


def test_filters_are_literal_ignore_case_and_page(http):
    send(http, "ann@example.com", "Überweisung 100%", "code 4711")
    send(http, "joann@example.com", "Welcome", "hello", bcc="audit@other.example")
    send(http, "Ann@Example.com", "Welcome back", "code 0815")
    assert subjects(http, to="ANN@example.com") == ["Welcome back", "Überweisung 100%"]
    assert subjects(http, to="@other.example") == ["Welcome"]
    assert subjects(http, subject="überW") == subjects(http, subject="%") == ["Überweisung 100%"]
    assert subjects(http, subject="welcome", text="CODE") == ["Welcome back"]
    first = envelope(http.get("/mails", params={"text": "code", "limit": 1}), 200)
    rest = envelope(http.get("/mails", params={"text": "code", "limit": 1, "cursor": first["next"]}), 200)
    assert (rest["data"][0]["subject"], rest.get("next")) == ("Überweisung 100%", None)
    for wrong in ({"to": ""}, {"wait": "5"}, {"wait": "2m"}, {"recipient": "ann"}):
        envelope(http.get("/mails", params=wrong), 400)
        envelope(http.delete("/mails", params=wrong), 400)
    assert envelope(http.delete("/mails", params={"to": "ann@example.com"}), 200)["data"] == {"deleted": 2}
    assert subjects(http) == ["Welcome"]


def test_a_search_waits_for_its_mail(shared, http):
    send(http, subject="earlier")
    with shared.client() as other, concurrent.futures.ThreadPoolExecutor(1) as pool:
        waiting = pool.submit(subjects, other, subject="awaited", wait="25s")
        assert subjects(http, subject="awaited", wait="100ms") == []
        send(http, subject="another")
        send(http, subject="awaited")
        assert waiting.result() == ["awaited"]


@pytest.mark.extended
def test_a_wait_may_be_longer_than_the_default_timeout(http):
    response = http.get("/mails", params={"wait": "11s"})
    assert envelope(response, 200)["data"] == []
    assert response.elapsed.total_seconds() >= 11


@pytest.mark.extended
def test_emptying_takes_more_than_one_commit(http):
    with concurrent.futures.ThreadPoolExecutor(8) as pool:
        list(pool.map(lambda _: send(http), range(510)))
    assert envelope(http.delete("/mails"), 200)["data"] == {"deleted": 510}


def test_mailhogs_routes_have_its_shapes(http):
    for number in range(3):
        send(http, f"Zoë <user{number}@example.com>", f"number {number}", "grün")
    page = http.get("/api/v2/messages", params={"start": 1, "limit": 1, "_": "cache"}).json()
    (item,) = page.pop("items")
    assert page == {"total": 3, "count": 1, "start": 1}
    assert list(item) == ["ID", "From", "To", "Content", "Created", "MIME", "Raw"]
    assert item["To"] == [{"Relays": None, "Mailbox": "user1", "Domain": "example.com", "Params": ""}]
    assert item["Content"]["Headers"]["Subject"] == ["number 1"]
    assert item["MIME"]["Parts"][0]["Body"].strip() == "gr=C3=BCn"
    assert http.get(f"/api/v1/messages/{item['ID']}").json() == item == http.get("/api/v1/messages").json()[1]

    def total(kind, query):
        return http.get("/api/v2/search", params={"kind": kind, "query": query}).json()["total"]

    assert [total("to", "R2@"), total("to", "zoë"), total("from", "user"), total("containing", "grün")] == [1, 3, 0, 3]
    assert http.get("/api/v2/search", params={"kind": "cc", "query": "a"}).status_code == 400
    assert http.delete(f"/api/v1/messages/{item['ID']}").content == b""
    assert subjects(http) == ["number 2", "number 0"]
    assert http.delete("/api/v1/messages").status_code == 200
    assert http.get("/api/v2/messages").json() == {"total": 0, "count": 0, "start": 0, "items": []}


def test_the_content_is_as_protected_as_before(http):
    send(http)
    lister = {"Authorization": "Bearer " + make_key(http, "lister", "mails.list")}
    assert http.get("/mails", params={"to": "you"}, headers=lister).status_code == 200
    for method, path in [
        ("GET", "/mails?text=a"),
        ("DELETE", "/mails"),
        ("GET", "/api/v1/messages"),
        ("DELETE", "/api/v1/messages"),
        ("GET", "/api/v1/messages/1"),
        ("DELETE", "/api/v1/messages/1"),
        ("GET", "/api/v2/messages"),
        ("GET", "/api/v2/search?kind=to&query=you"),
    ]:
        for headers in (lister, {"Origin": "https://other.example"}, {"X-Forwarded-For": "192.0.2.1"}):
            assert http.request(method, path, headers=headers).status_code in (401, 403), (method, path, headers)
    for params in ({"text": "a"}, {"format": "mailhog-v1"}):
        envelope(http.post("/handle", json={"action": "mails.list", "mails.list": params}, headers=lister), 400)
    assert subjects(http) == ["subject"]


def test_in_production_mailhogs_clients_give_a_key_as_their_password(make_instance, tmp_path):
    (tmp_path / "token").write_text("t" * 32)
    settings = {
        "FLEXI_PRODUCTION": "true",
        "FLEXI_MAIL_DELIVERY": "mailbox",
        "FLEXI_ADMIN_TOKEN_FILE": tmp_path / "token",
    }
    with make_instance(settings=settings).start().client() as http:
        http.headers["Authorization"] = "Bearer " + "t" * 32
        searcher, lister = make_key(http, "searcher", "mails.search"), make_key(http, "lister", "mails.list")
        del http.headers["Authorization"]
        statuses = [http.get("/api/v2/messages", auth=("x", key)).status_code for key in (searcher, lister, "wrong")]
        assert statuses == [200, 403, 401]
        assert http.get("/mails", auth=("x", lister)).status_code == 401
