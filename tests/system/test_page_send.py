# SPDX-License-Identifier: Apache-2.0
"""Try it: every example by every transport, what the answer tells, and the same request as commands that work."""

import json
import os
import re
import subprocess

import grpc_peers
import pytest
from conftest import BINARY, DIRECT, INPROC, ON_SERVICES, embedded_only, eventually
from page_support import EMOJI, HOSTILE, PAGE_ALONE, RIGHT_TO_LEFT, driver, page  # noqa: F401  fixtures
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.browser
TRICKY = "it's \"quoted\" $HOME `id` \\n !!\n-- " + RIGHT_TO_LEFT + EMOJI


def stations(page):  # noqa: F811
    """The diagram's stations with their states."""
    return dict(page.driver.execute_script("return [...document.querySelectorAll('.way li')].map((each) => [each.querySelector('.station').textContent, each.dataset.state])"))


@pytest.mark.parametrize("preset, status, message, call", [
    ("log", "202", "logger via RabbitMQ", "POST /handle"), ("mail", "202", "Message sent to you@example.com", "POST /handle"),
    ("auth", "202", "Authenticated", "POST /handle"), ("grpc", "202", "logged", "POST /log-gRPC"), ("broker", "200", "Hit the broker", "POST /"),
])
def test_every_example_is_sent_and_answered(page, preset, status, message, call):  # noqa: F811
    page.choose("preset", preset)
    assert page.send() == status
    assert f'"message": "{message}"' in page.text("received")
    assert page.fact("sent", "Call") == call
    assert re.fullmatch(r"[\d.]+ m?s", page.fact("received", "Took"))
    eventually(lambda: set(stations(page).values()) == {"reached"}, "the whole way is drawn as taken")
    if preset != "broker":
        assert page.fact("received", "Transport") and page.fact("received", "Id")


def test_fields_that_nobody_reads_are_named(page):  # noqa: F811
    page.type("payload", '{"name": "event", "data": "d", "level": "warning"}')
    assert page.send() == "202" and page.fact("received", "Not read") == "log.level"


def test_the_way_is_drawn_with_its_times_and_leads_to_the_entry(page):  # noqa: F811
    assert set(stations(page).values()) == {"ahead"}, "before it is sent"
    page.send()
    eventually(lambda: "Stored" in page.text("receipt"), "the receipt says that it is stored")
    assert list(stations(page)) == ["You", "Broker", "RabbitMQ" if ON_SERVICES else "Queue", "Listener", "Logger", "Log store"]
    assert sum(when.endswith("s") for when in page.texts(".way .when")) >= 3
    page.driver.find_element("css selector", "#receipt a").click()
    eventually(lambda: page.all("#log-data") and page.text("log-data") == "Some kind of data", "the entry opens")


@pytest.mark.parametrize("via", [INPROC, "http", "rpc", "grpc", "amqp"])
def test_transport_and_acknowledgement_are_sent(page, via):  # noqa: F811
    page.choose("via", via)
    page.choose("ack", "stored")
    assert page.send() == "202"
    assert f'"via": "{via}"' in page.text("sent") and '"ack": "stored"' in page.text("sent")
    assert page.fact("received", "Transport").startswith(via)
    assert via in page.texts(".way .by")


@embedded_only("ways inside one process")
@pytest.mark.parametrize("own", [{"FLEXI_RPC_LISTEN": "", "FLEXI_GRPC_LISTEN": ""}], indirect=True)
@pytest.mark.parametrize("via", ["rpc", "grpc"])
def test_a_transport_that_is_not_there_shows_the_servers_reason(page, via):  # noqa: F811
    page.choose("via", via)
    assert page.send() == "400"
    assert via in page.text("received") and '"error": true' in page.text("received")
    assert stations(page)["Broker"] == "refused", "it went no further"


def test_a_key_makes_a_duplicate_visible(page):  # noqa: F811
    page.choose("via", DIRECT)
    page.click("key-new")
    key = page.one("key").get_attribute("value")
    assert len(key) >= 16
    page.send()
    assert page.fact("received", "Duplicate") is None and page.fact("sent", "Idempotency-Key") == key
    page.send()
    assert page.fact("received", "Duplicate").startswith("yes")
    page.type("payload", '{"name":"event","data":"other"}')
    assert page.send() == "409"


def test_the_last_sends_are_kept_and_sent_again(page):  # noqa: F811
    page.send()
    page.choose("preset", "auth")
    page.send()
    first = page.all(".history-row")[1]
    first.click()
    assert "logger via RabbitMQ" in page.text("received")
    page.all(".history .again")[1].click()
    eventually(lambda: len(page.all(".history-row")) == 3, "it went once more")
    assert "logger via RabbitMQ" in page.text("received")
    page.go("#/log")
    eventually(lambda: sum("Some kind of data" in entry for entry in page.entries()) == 2, "both are stored")
    page.go("#/send")
    assert len(page.all(".history-row")) == 3 and page.text("received-status") == "202", "a look elsewhere loses nothing"


def test_a_receipt_that_could_not_be_read_is_asked_for_again(page):  # noqa: F811
    page.driver.execute_script("window.kept = fetch; window.fetch = (url, ...rest) => String(url).includes('/receipts/') ? Promise.reject(new TypeError('cut')) : window.kept(url, ...rest)")
    page.send()
    eventually(lambda: "can’t be read" in page.text("receipt"), "the reason shows")
    page.driver.execute_script("window.fetch = window.kept")
    page.go("#/log")
    page.go("#/send")
    eventually(lambda: "Stored" in page.text("receipt"), "it is stored by now")


@PAGE_ALONE
def test_the_payload_is_checked_while_typing(page):  # noqa: F811
    page.type("payload", '{"name": "x",')
    assert page.text("payload-state").startswith("Not JSON") and page.one("payload").get_attribute("aria-invalid") == "true"
    page.click("send")
    assert page.focused().id == "payload"
    assert page.all(".history-row") == []
    page.type("payload", '{"name": "x"}')
    assert "“data” is missing" in page.text("payload-state")
    assert page.send() == "400" and "data" in page.text("received")
    page.click("payload-reset")
    assert page.text("payload-state") == "Valid JSON."


@PAGE_ALONE
def test_the_keyboard_is_enough(page):  # noqa: F811
    page.driver.find_element("css selector", 'input[name="preset"][value="log"]').send_keys(Keys.ARROW_RIGHT)
    assert '"subject"' in page.one("payload").get_attribute("value")
    page.one("payload").send_keys(Keys.CONTROL, Keys.ENTER)
    eventually(lambda: page.text("received-status") == "202", "it is sent")
    tab = page.driver.find_element("css selector", '[data-tab="request"]')
    tab.send_keys(Keys.ARROW_RIGHT)
    assert page.focused().text == "curl" and page.text("sent").startswith("curl -i")


def command(page, name):  # noqa: F811
    page.driver.find_element("css selector", f'[data-tab="{name}"]').click()
    return page.driver.execute_script("return document.querySelector('#sent pre').textContent")


def run(text, tmp_path):
    """As pasted into a terminal."""
    for name, program in (("flexiconnect", BINARY), ("grpcurl", grpc_peers.go_tool("grpcurl")[0])):
        if program and not (tmp_path / name).exists():
            (tmp_path / name).symlink_to(program)
    done = subprocess.run(["bash", "-c", text], capture_output=True, text=True, timeout=60, cwd=tmp_path, env={"PATH": f"{tmp_path}:{os.environ['PATH']}", "HOME": str(tmp_path)})
    assert done.returncode == 0, f"{text}\n{done.stdout}{done.stderr}"
    return done.stdout


@pytest.mark.parametrize("name", ["curl", "grpcurl", "flexiconnect"])
def test_the_commands_do_what_the_page_does(page, own, unique, tmp_path, name):  # noqa: F811
    if name == "grpcurl" and not grpc_peers.go_tool("grpcurl")[0]:
        pytest.skip(grpc_peers.go_tool("grpcurl")[1])
    said = {"curl": "202", "grpcurl": '"message"', "flexiconnect": "202"}[name]
    page.type("payload", json.dumps({"name": unique, "data": TRICKY}, ensure_ascii=False))
    page.choose("ack", "stored")
    page.type("key", unique)
    assert said in run(command(page, name), tmp_path)
    page.choose("preset", "grpc")
    page.type("payload", json.dumps({"name": unique, "data": "by gRPC"}))
    page.type("key", "")
    eventually(lambda: "by gRPC" in command(page, name), "the command follows the form")
    assert {"curl": "/log-gRPC", "grpcurl": "x-flexi-ack: stored", "flexiconnect": "--ack stored"}[name] in command(page, name)
    run(command(page, name), tmp_path)
    with own.client() as client:
        entries = client.get("/logs", params={"name": unique}).json()["data"]
        assert [entry["data"] for entry in entries] == ["by gRPC", TRICKY]
    for preset, expected in (("auth", "admin@example.com"), ("mail", "Message sent to you@example.com"), ("broker", "")):
        page.choose("preset", preset)
        assert expected in run(command(page, name), tmp_path)


def test_hostile_and_large_payloads_stay_text(page):  # noqa: F811
    page.type("payload", json.dumps({"name": "hostile", "data": HOSTILE}, ensure_ascii=False))
    assert page.send() == "202"
    as_json = json.dumps(HOSTILE, ensure_ascii=False)
    assert as_json in page.text("sent")
    page.check_harmless(as_json)
    page.type("payload", json.dumps({"name": "large", "data": "x" * 1_000_000}))
    assert page.send() == "202"
    button = page.driver.find_element("css selector", "#sent .long-text button")
    assert "1.0 MB" in button.text
    button.click()
    assert len(page.driver.execute_script("return document.querySelector('#sent pre').textContent")) > 1_000_000
    assert "too long" in command(page, "curl")
    page.type("payload", json.dumps({"name": "larger", "data": "x" * (1 << 20)}))
    assert page.send() == "400", "over the limit the server says so"


@PAGE_ALONE
def test_it_is_accessible_once_something_was_sent(page):  # noqa: F811
    page.send()
    page.choose("via", "rpc")
    page.send()
    page.type("payload", "{")
    page.check_accessible()
