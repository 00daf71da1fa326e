# SPDX-License-Identifier: Apache-2.0
"""Every control of the page that changes something acts once on a double click."""

import contextlib
import sqlite3

import pytest
from conftest import EXAMPLE_USER, eventually
from flow_support import REJECTED, UNAVAILABLE, action, append, make_webhook, serve, until  # noqa: F401
from page_support import Page, double_click, driver  # noqa: F401
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.browser
PASSWORD = "the analytical engine"
CHECKED = object()

# Lists the requests that change something. While `held` is a promise, their responses wait for it.
RECORD = """
    const original = fetch;
    Object.assign(window, {changes: [], pending: 0});
    window.fetch = async (url, options = {}) => {
      const path = new URL(url).pathname;
      const onlyReads = path === "/flows/try" || (path === "/flows/replay" && !options.body.includes("confirm"));
      const changing = (options.method ?? "GET") !== "GET" && !onlyReads;
      if (changing) changes.push(`${options.method} ${path}`);
      pending += 1;
      try {
        if (changing) await window.held;
        const response = await original(url, options);
        if (path !== "/lab/runs") await response.clone().text();
        return response;
      } finally {
        setTimeout(() => (pending -= 1), 30);
      }
    };"""
FIND = """
    const [selector, text] = arguments;
    return [...document.querySelectorAll(`${selector} button`)]
      .findLast((each) => each.checkVisibility() && (each.innerText.trim() || each.ariaLabel) === text);"""


class Clicker(Page):
    def __init__(self, *arguments, **options):
        super().__init__(*arguments, **options)
        self.driver.execute_script(RECORD)

    def button(self, text, within="body"):
        """The last one."""
        return until(lambda: self.driver.execute_script(FIND, within, text), f"{text} is there")

    def settle(self):
        eventually(lambda: self.driver.execute_script("return pending === 0"), "every request is answered")

    def changes(self):
        self.settle()
        return self.driver.execute_script("return changes.splice(0)")

    def twice(self, text, within="body"):
        """The second click comes after the first has had its effect. Returns what both have requested."""
        self.button(text, within)
        self.settle()  # what is still loading may move it
        double_click(self.driver, self.button(text, within), self.settle)
        return self.changes()

    def confirm(self, text, question, within="body"):
        assert self.twice(text, within) == [], "a double click does not answer the question"
        return self.twice(question, within)

    def dialog(self, opener, *values, within="body"):
        assert self.twice(opener, within) == []
        for field, value in zip(self.all("dialog input"), values, strict=False):
            if value is CHECKED:
                field.click()
            else:
                self.type(field.get_attribute("id"), value)
        changes = self.twice(self.texts("dialog [type=submit]")[0], "dialog")
        until(lambda: not self.all("dialog"), "it closes")
        return changes


@pytest.fixture
def visit(driver):
    pages = []

    def open_page(server, at, **options):
        pages.append(Clicker(driver, server.url, at=at, **options))
        return pages[-1]

    yield open_page
    driver.execute_script("sessionStorage.clear()")
    pages[-1].leave()


def test_users_and_keys(serve, visit):
    server = serve()
    page = visit(server, "#/users")
    assert page.dialog("Add a user", "ada@example.com", "Ada", "L", PASSWORD) == ["POST /users"]
    [ada] = server.get("/users/details", search="ada@")
    user, row = f"/users/{ada['id']}", f'[data-id="{ada["id"]}"]'
    assert page.twice("Disable", row) == page.twice("Enable", row) == [f"PUT {user}"]
    assert page.dialog("New password", PASSWORD + "s", within=row) == [f"POST {user}/password"]
    assert page.confirm("Delete", "Delete permanently?", row) == [f"DELETE {user}"]
    assert page.dialog("Add key", "shop", "log") == ["POST /keys"]
    assert page.confirm("Revoke", "Revoke permanently?") == ["DELETE /keys/shop"]


def test_administrators_are_asked_before_they_disable_themselves(serve, visit):
    page = visit(serve(FLEXI_AUTHENTICATION_ADMINISTRATORS=EXAMPLE_USER["email"]), "#/users")
    page.click("who")
    for field, value in zip(page.all(".sign-in input"), EXAMPLE_USER.values(), strict=False):
        page.type(field.get_attribute("id"), value)
    assert page.twice("Sign in", ".sign-in") == ["POST /account/login"]
    until(lambda: "(you)" in page.text("users-list"), "they are signed in")
    assert page.twice("Disable") == [] and "your own account" in page.texts("dialog h2")[0]
    assert page.twice("Disable", "dialog") == ["PUT /users/1"]


def test_failed_messages(serve, make_webhook, visit):
    def fail(count):
        webhook.always = REJECTED
        for number in range(count):
            server.send({"n": number})
        ids = [letter["id"] for letter in server.expect_dead_letters(count)]
        webhook.always = None
        return ids

    def show(count):
        until(lambda: (page.look(), len(page.all(".letter")) == count)[1], "they are listed")

    webhook = make_webhook()
    server = serve(action(to=[webhook.url]))
    page = visit(server, "#/failed")
    first, second, third, _ = fail(4)
    show(4)
    top = ".letter:first-child"
    assert page.twice("Replay", top) == [f"POST /dlq/{first}/replay"]
    assert page.dialog("Edit and replay", within=top) == [f"POST /dlq/{second}/replay"]
    assert page.confirm("Discard", "Discard permanently?", top) == [f"DELETE /dlq/{third}"]
    for text, question, within, request in (
        ("Replay group", "Replay all of them?", ".letter-group", "POST /dlq/replay"),
        ("Discard group", "Discard permanently?", ".letter-group", "DELETE /dlq"),
        ("Replay all", "Replay all of them?", ".view-head", "POST /dlq/replay"),
        ("Discard all", "Discard all permanently?", ".view-head", "DELETE /dlq"),
    ):
        show(1)
        assert page.confirm(text, question, within) == [request]
        server.expect_ledger(in_flight=0)
        fail(1)


def test_mails_and_sending(serve, visit):
    server = serve()
    page = visit(server, "#/send")
    page.choose("preset", "mail")
    assert page.twice("Send") == page.twice("Send again") == page.twice("Send") == ["POST /handle"]
    last, middle, first = (mail["id"] for mail in server.get("/mails"))
    page.go(f"#/mail/{last}")
    assert page.twice("Release") == [f"POST /mails/{last}/release"]
    assert page.confirm("Delete", "Delete permanently?") == [f"DELETE /mails/{last}"]
    page.go(f"#/mail/{first}")
    page.button("Release")
    page.click("mail-unread")
    assert page.confirm("Delete the matches", "Delete permanently?") == [f"DELETE /mails/{middle}"]
    page.click("mail-unread")
    assert page.confirm("Delete all", "Delete permanently?") == [f"DELETE /mails/{first}"]
    page.go("#/lab")
    page.button("Start")
    page.type(page.all("[name=seconds]")[0].get_attribute("id"), "60")
    page.type(page.all("[name=rate]")[0].get_attribute("id"), "1")
    assert page.twice("Start") == ["POST /lab/runs"]
    assert page.twice("Stop") == []
    assert page.twice("Again") == ["POST /lab/runs"]


def test_flows(serve, make_webhook, visit, tmp_path):
    append(tmp_path / "in.csv", ["n", "1"])
    with contextlib.closing(sqlite3.connect(tmp_path / "a.db")) as database:
        database.executescript("CREATE TABLE t (id integer PRIMARY KEY); INSERT INTO t VALUES (1)")
    server = serve(
        action(sources=["file:in.csv?follow=yes"], to=[make_webhook(UNAVAILABLE).url])
        + action("job", ["in.csv"], to=["out.csv"], sync=True)
        + action("shop", ["sqlite:a.db?changes=*"], to=["sqlite:b.db?apply=changes&create=yes"])
    )
    until(lambda: server.rows("destinations", "failing"), "the webhook fails")
    page = visit(server, "#/flows/flow/orders", health="1 flow failing")
    assert page.twice("Retry now") == ["POST /flows/retry"]
    assert page.twice("Pause") + page.twice("Resume") == ["POST /flows/pause", "POST /flows/resume"]
    assert page.dialog("Replay…") == ["POST /flows/replay"]
    assert page.dialog("Reset position", CHECKED) == ["POST /sources/reset"]
    page.go("#/flows/flow/shop")
    assert page.dialog("Copy again") == ["POST /sources/reset"]
    page.go("#/flows/flow/job")
    assert page.twice("Run now") == ["POST /handle"]

    page.driver.execute_script("window.held = new Promise((resolve) => (window.release = resolve))")
    page.button("Run now").send_keys(Keys.ENTER, Keys.ENTER)
    page.driver.execute_script("release()")
    assert page.changes() == ["POST /handle"], "nor does it act again while the server is slow"
    held_key = {"type": "keyDown", "key": "Enter", "text": "\r", "windowsVirtualKeyCode": 13, "autoRepeat": True}
    page.driver.execute_cdp_cmd("Input.dispatchKeyEvent", held_key)
    assert page.changes() == [], "or while a key is held down"
