# SPDX-License-Identifier: Apache-2.0
"""Failed messages on the page: why they failed, replayed, mended and discarded, one and all."""

import pytest
from conftest import ON_SERVICES, all_logs, envelope, eventually, post_log
from page_support import EMOJI, HOSTILE, PAGE_ALONE, driver, page  # noqa: F401  fixtures
from selenium.webdriver import ActionChains
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.browser


@pytest.fixture
def poison(page, own, unique):  # noqa: F811
    """Makes messages that the queue takes and the logger refuses, as their ids are those of other entries already."""
    page.go("#/failed")

    def make(data="x", name="second"):
        with own.client() as client:
            answer = eventually(lambda: (asked := client.get("/dlq")).status_code == 200 and asked, "the queue's dead letters can be asked for")
            known = {letter["id"] for letter in answer.json()["data"]}
            id = f"{unique}{len(known)}"
            envelope(client.post("/log", json={"name": "first", "data": "x"}, headers={"X-Flexi-Id": id}), 202)
            envelope(post_log(client, name, data, headers={"Idempotency-Key": id}, via="amqp"), 202)
            eventually(lambda: client.get(f"/dlq/{id}").status_code == 200, "it is dead-lettered")
        page.look()
        eventually(lambda: len(page.all(".letter")) == len(known) + 1, "it shows by itself")
        return id

    return make


def letters(own):
    with own.client() as client:
        return envelope(client.get("/dlq"), 200)["data"]


def button(page, text, within=".letter"):  # noqa: F811
    return next(each for each in page.all(f"{within} button") if each.text == text)


def test_a_letter_says_why_it_failed_and_where_it_has_been(page, poison):  # noqa: F811
    id = poison("a lost order")
    letter = page.texts(".letter")[0]
    assert "conflict" in letter and "a lost order" in letter and id in letter and "1 attempt" in letter
    page.all(".letter summary")[0].click()
    eventually(lambda: page.all(".letter-receipt p"), "the receipt shows")
    assert '"data": "a lost order"' in page.texts(".letter pre")[0]
    if ON_SERVICES:
        return  # there the receipt is that of the entry which has the id
    assert page.all(".letter .timeline")
    page.driver.find_element("css selector", ".letter-receipt a").click()
    eventually(lambda: page.all(".view-log") and any(page.values("#log-trace")), "its trace opens in the log")


def test_replay_and_discard(page, poison, own):  # noqa: F811
    poison()
    died = letters(own)[0]["dead_at"]
    button(page, "Replay").click()
    eventually(lambda: "1 message is back in the queue" in page.text("failed-result"), "it says so")
    eventually(lambda: [letter for letter in letters(own) if letter["dead_at"] != died], "it dies again")
    eventually(lambda: page.all(f".letter time[title='{letters(own)[0]['dead_at']}']"), "and is back")
    discard = button(page, "Discard")
    ActionChains(page.driver).double_click(discard).perform()
    assert "permanently" in discard.text and letters(own), "it asks first, and a double click is no answer"
    discard.click()
    eventually(lambda: "Nothing has failed" in page.text("failed-list"), "it is gone")
    assert letters(own) == []


def test_all_at_once(page, poison, own):  # noqa: F811
    ids = {poison() for _ in range(3)}
    died = max(letter["dead_at"] for letter in letters(own))
    for text in ("Replay all", "Replay all of them?"):
        button(page, text, ".view-head").click()
    eventually(lambda: "3 messages are back" in page.text("failed-result"), "it counts them")
    eventually(lambda: {letter["id"] for letter in letters(own) if letter["dead_at"] > died} == ids, "they die again")
    eventually(lambda: len(page.all(".letter")) == 3, "and are back")
    for text in ("Discard all", "Discard all permanently?"):
        button(page, text, ".view-head").click()
    eventually(lambda: "Nothing has failed" in page.text("failed-list"), "all are gone")
    assert letters(own) == []


def test_a_payload_is_mended_and_replayed(page, poison, own):  # noqa: F811
    poison("not what was stored")
    edit = lambda: button(page, "Edit and replay").click()
    edit()
    assert "not what was stored" in page.one("letter-payload").get_attribute("value")
    page.type("letter-payload", '{"name": "first",')
    assert "Not JSON" in page.text("letter-state") and page.one("letter-payload").get_attribute("aria-invalid") == "true"
    button(page, "Replay", "dialog").click()
    assert "not JSON" in page.texts("dialog [role=alert]")[0] and len(letters(own)) == 1
    page.type("letter-payload", '{"name": "first"}')
    button(page, "Replay", "dialog").click()
    eventually(lambda: "data" in page.texts("dialog [role=alert]")[0] and "Not replayed" in page.texts("dialog [role=alert]")[0], "the server's reason shows")
    page.one("letter-payload").send_keys(Keys.ESCAPE)
    eventually(lambda: not page.all("dialog"), "Escape closes it")
    assert len(letters(own)) == 1
    edit()
    page.type("letter-payload", '{"name": "first", "data": "x"}')
    page.one("letter-payload").send_keys(Keys.CONTROL, Keys.ENTER)
    eventually(lambda: "1 message is back" in page.text("failed-result") and not page.all("dialog"), "it is replayed")
    eventually(lambda: "Nothing has failed" in page.text("failed-list"), "and stored this time")
    with own.client() as client:
        assert [entry["name"] for entry in all_logs(client) if entry["name"] in ("first", "second")] == ["first"]


def test_a_new_letter_leaves_an_opened_one_and_a_half_confirmed_one_alone(page, poison, own):  # noqa: F811
    poison("letter 0.")
    page.all(".letter summary")[0].click()
    discard = button(page, "Discard")
    discard.click()
    poison("letter 1.")
    assert "permanently" in discard.text, "the same button still asks"
    assert "letter 0." in page.texts(".letter details[open]")[0]
    discard.click()
    eventually(lambda: [letter["payload"]["data"] for letter in letters(own)] == ["letter 1."], "that one is discarded")
    eventually(lambda: len(page.all(".letter")) == 1, "and no other")


def test_hostile_letters_stay_text(page, poison):  # noqa: F811
    poison("y" * 900_000)
    poison(HOSTILE, HOSTILE)
    page.all(".letter summary")[0].click()
    eventually(lambda: page.all(".letter pre"), "the payload shows")
    page.check_harmless("<img src=x onerror=")
    assert EMOJI in page.texts(".letter pre")[0]
    page.check_widths()
    page.all(".letter summary")[1].click()
    eventually(lambda: page.all(".letter .long-text button"), "the beginning of a long one shows")


@PAGE_ALONE
def test_it_is_accessible_with_a_letter_open_and_being_edited(page, poison):  # noqa: F811
    poison()
    page.all(".letter summary")[0].click()
    eventually(lambda: page.all(".letter .timeline"), "the receipt shows")
    page.check_accessible()
    button(page, "Edit and replay").click()
    page.check_accessible()
