# SPDX-License-Identifier: Apache-2.0
"""The page with flows: controls, search and tail, dead-letter groups and the map; and the search aids of the Log and
Mail views."""

import contextlib
import json
import sqlite3

import pytest
from flow_support import REJECTED, UNAVAILABLE, action, append, expect_lines, make_webhook, serve, until  # noqa: F401
from page_support import HOSTILE, Page, driver  # noqa: F401
from selenium.webdriver.common.keys import Keys

ORDERS = action(sources=[{"name": "shop", "url": "file:in?follow=yes"}], to=[{"name": "archive", "url": "file:out"}])


@pytest.fixture
def visit(driver):
    pages = []

    def open_page(server, at, **options):
        pages.append(Page(driver, server.url, at=at, **options))
        return pages[-1]

    yield open_page
    pages[-1].leave()


def press(page, selector, times=1):
    element = until(lambda: page.all(selector), f"{selector} is there")[0]
    for _ in range(times):
        element.send_keys(Keys.ENTER)


def test_pause_resume_and_reset_by_keyboard(serve, visit, tmp_path):
    append(tmp_path / "in", ["one"])
    server = serve(ORDERS)
    page = visit(server, "#/flows/flow/orders")
    press(page, '[aria-label="Pause: orders@archive"]')
    until(lambda: page.focused().text == "Resume", "the button keeps the focus")
    assert len(server.rows("destinations", "paused")) == 1
    page.press(Keys.ENTER)
    expect_lines(tmp_path / "out", ["one"])
    press(page, '[aria-label="Reset position: orders@shop"]')
    page.all("dialog input")[0].send_keys(Keys.SPACE)
    press(page, "dialog [type=submit]")
    expect_lines(tmp_path / "out", ["one", "one"])
    until(
        lambda: (page.look(), page.texts("#flow-charts figcaption")[1].split() == ["Delivered", "2"])[1],
        "the chart has both",
    )


@pytest.mark.browser
def test_trouble_is_visible_at_a_glance(serve, make_webhook, visit):
    down, missing = make_webhook(UNAVAILABLE), make_webhook((404, b"", {}))
    down.address += "/api/v2/incoming/orders/of/the/european/shop"
    quiet = "".join(action(f"flow{number:02}", to=[f"file:{number}"]) for number in range(20))
    server = serve(quiet + action(to=[down.address]) + action("refunds", to=[missing.address]))
    server.send(1)
    server.send(1, "refunds")
    server.expect_dead_letters(1)
    until(lambda: len(server.rows("destinations", "failing")) == 2, "both fail")
    server.cli("flows", "pause", "flow19")
    page = visit(server, "", health="3 flows in trouble")
    until(lambda: page.texts("#flow-list th")[:4] == ["orders", "refunds", "flow19", "flow00"], "trouble comes first")
    assert page.text("flows-count").split()[0] == "3"
    page.resize(1280, 720)
    assert page.all("#flow-list tr")[12].rect["y"] < 720
    page.check_accessible()
    page.type("flow-filter", "FAILING refu")
    assert page.texts("#flow-list th") == ["refunds"]
    page.driver.refresh()
    until(lambda: page.text("flow-summary") == "1 of 22 flows, 3 in trouble", "the address keeps the filter")

    press(page, ".flow-dead a")
    press(page, ".letter-attempts")
    until(lambda: "HTTP 404" in page.text("message"), "a dead letter links to its attempts")

    page.go("#/system")
    [problem] = until(
        lambda: [text for text in page.texts("#system-problems li") if "of refunds" in text], "it is a problem"
    )
    assert "1 dead letter" in problem and "wait" not in problem
    assert page.text("system-state") == "3 flows in trouble" and len(page.all("#system-problems li")) == 3
    page.resize(390)
    page.go("#/flows/messages?action=orders")
    until(lambda: page.texts(".undelivered") == [f"Not delivered to {down.address}"], "a phone names the destination")
    page.go("#/flows/flow/orders")
    press(page, '[aria-label^="Replay"]')
    until(lambda: down.address in page.text("replay-count"), "the dialog names it")
    assert page.driver.execute_script(
        "return [...document.querySelectorAll('dialog, .endpoint')].every((each) => each.scrollWidth <= each.clientWidth)"
    )
    page.check_widths()


@pytest.mark.browser
def test_a_flow_opens_to_its_details(serve, visit, tmp_path):
    (tmp_path / "secret").write_text("s" * 32)
    with contextlib.closing(sqlite3.connect(tmp_path / "a.db")) as database:
        database.executescript("CREATE TABLE customers (id integer PRIMARY KEY); INSERT INTO customers VALUES (1), (2)")
    mirror = action("shop", sources=["sqlite:a.db?changes=*"], to=["sqlite:b.db?apply=changes&create=yes"])
    server = serve(
        mirror + action(hook="github", hook_secret_file="secret", steps=["where true", "select $.n"], to=["file:out"])
    )
    server.http.post("/hooks/orders", json={})
    server.send({"n": 1})
    page = visit(server, "#/flows")
    press(page, "[data-action=orders] th a")
    until(lambda: page.texts("#flow-steps li") == ["where true", "select $.n"], "the steps are listed")
    until(lambda: "1 refused" in page.texts(".refused")[0], "the refusal is shown")
    assert page.all("#flow-hook code")[0].text == f"{server.url}/hooks/orders"
    until(
        lambda: (page.look(), page.texts("#flow-charts figcaption")[1].split() == ["Delivered", "1"])[1],
        "the charts are its own",
    )
    page.check_accessible()
    page.go("#/flows/flow/shop")
    until(
        lambda: [row.split()[:3:2] for row in page.texts("#flow-tables tbody tr")] == [["customers", "2"]],
        "the tables are listed",
    )
    until(lambda: not any(row["pending"] for row in server.get("/backlogs")), "the rows are delivered")
    with contextlib.closing(sqlite3.connect(tmp_path / "b.db")) as database:
        database.executescript("DELETE FROM customers WHERE id = 1")
        press(page, '[aria-label="Copy again: customers"]')
        press(page, "dialog [type=submit]")
        until(lambda: database.execute("SELECT id FROM customers").fetchall() == [(1,), (2,)], "it is copied again")
    assert not page.one("flow-hook").is_displayed()
    page.check_widths()
    page.go("#/flows/flow/other")
    until(lambda: page.text("flow-missing") == "There is no flow named other.", "a missing flow is explained")


def test_the_tail_shows_payloads_as_text(serve, visit, tmp_path):
    append(tmp_path / "in", ["evil one"])
    page = visit(serve(ORDERS), "#/flows/messages?q=EVIL")
    until(lambda: page.texts("#messages-list mark") == ["evil"], "the match is marked")
    page.click("messages-live")
    append(tmp_path / "in", ["other", HOSTILE])
    until(lambda: len(page.all("#messages-list a")) == 2, "the new match arrives")
    press(page, "#messages-list a")
    until(lambda: page.text("message-payload"), "it opens")
    page.check_harmless()
    page.check_widths()


def test_thirty_equal_failures_are_one_row(serve, make_webhook, visit):
    webhook = make_webhook(REJECTED)
    server = serve(
        action(to=[{"name": "erp", "url": webhook.url}]) + action("refunds", to=[{"name": "bank", "url": webhook.url}])
    )
    for number in range(30):
        server.send(number)
    server.send(0, "refunds")
    server.expect_dead_letters(31)
    page = visit(server, "#/failed", health="2 flows in trouble")
    until(lambda: page.texts(".group-count") == ["30", "1"], "there are two groups")
    page.check_accessible()
    webhook.always = None
    press(page, ".letter-group:last-child a")
    until(lambda: len(page.all(".letter")) == 1 and page.texts(".group-count") == ["1"], "the list has only that group")
    press(page, ".view-head .risky", times=2)
    server.expect_ledger(discarded=1, dead_lettered=30)
    page.go("#/failed")
    until(lambda: page.texts(".group-count") == ["30"], "the other group is left")
    press(page, ".letter-group button", times=2)
    server.expect_ledger(discarded=1, stored=30)


def test_the_map_has_a_row_for_each_of_thirty_actions(serve, visit):
    names = [f"flow{number:02}" for number in range(30)]
    server = serve(
        "".join(
            action(name, sources=[{"name": f"in-{name}", "url": "cron:0 7 24 12 *"}], to=[f"file:{name}"])
            for name in names
        )
    )
    page = visit(server, "#/system")
    rows = until(lambda: page.texts(".flow-row"), "the map is drawn")
    assert [(row.split()[0], row.split()[3]) for row in rows] == [(f"in-{name}", name) for name in names]
    assert len(page.all(".services .service")) == 3
    assert "amqp" not in page.texts(".system-map")[0]
    page.check_widths()


def test_the_log_has_a_histogram_and_marks_matches(serve, visit):
    server = serve()
    for text in ("Café <b>open</b>", "cafe closed", "other"):
        server.send({"name": "event", "data": text}, "log", ack="stored")
    page = visit(server, "#/log?q=CAFE")
    until(lambda: page.texts("#log-list mark") == ["cafe", "Café"], "matches are marked")
    until(lambda: "2 entries" in page.text("log-histogram"), "the histogram counts them")
    page.all('#log-histogram [data-value]:not([data-value="0"])')[-1].click()
    until(lambda: "until=" in page.driver.current_url and page.entries(), "a bar selects its time")


def test_mails_are_searched_marked_as_read_and_deleted(serve, visit):
    server = serve()
    for subject in ("Invoice 1", "Invoice 2", *(f"Welcome {number}" for number in range(60))):
        server.send({"to": "you@example.com", "subject": subject, "message": "text"}, "mail", ack="stored")
    page = visit(server, "#/mail")
    page.type("mail-search", "invoice")
    until(
        lambda: page.texts(".mail-row.unread strong") == ["Invoice 2", "Invoice 1"],
        "mails beyond the first page are found",
    )
    press(page, ".mail-row")
    until(lambda: page.texts(".mail-row.unread strong") == ["Invoice 1"], "the open one is read")
    page.click("mail-unread")
    until(lambda: page.texts(".mail-row strong") == ["Invoice 1"], "only the unread one is listed")
    press(page, "#mail-delete-matches", times=2)
    until(lambda: page.text("mail-outcome") == "1 mail deleted.", "only the match is deleted")
    page.click("mail-unread")
    page.type("mail-search", "")
    press(page, "#mail-delete-all", times=2)
    until(lambda: page.text("mail-outcome") == "61 mails deleted.", "all are deleted")
    assert server.get("/mails") == []


HOLD_NEXT_PREVIEW = """
    const original = fetch;
    window.fetch = async (url, options) => {
      if (!String(url).endsWith("/flows/try")) return original(url, options);
      window.fetch = original;
      const text = await (await original(url, options)).text();
      await new Promise((resolve) => window.release = resolve);
      return {status: 200, text: () => text};
    };"""


def test_steps_are_previewed_while_one_types(serve, visit, tmp_path):
    steps = ["split $.lines as $.line", "select $.line"]
    server = serve(action(steps=steps, to=[{"name": "archive", "url": "file:out"}]))
    sent = server.send({"lines": [1, 2]})
    outputs = ['{"line":1}', '{"line":2}']
    expect_lines(tmp_path / "out", outputs)
    page = visit(server, "#/flows/flow/orders")
    until(lambda: page.all('.flow-steps [data-label="orders@steps"]'), "the steps are between sources and destinations")
    page.go(f"#/flows/messages/orders/{sent}")
    press(page, ".message-outputs a")
    until(lambda: page.fact("message", "Made from") == sent, "an output links its input")
    press(page, ".message-link")
    until(lambda: page.text("message-title") == sent, "the input opens")
    press(page, "#message-preview")
    until(lambda: page.texts(".preview-destination pre") == outputs, "the retained message is previewed")
    assert page.values("#preview-steps") == ["\n".join(steps)]

    page.type("preview-steps", "where true\n\nset $.a = '🚀' || 'open")
    until(lambda: page.text("preview-error").startswith("Step 2, column 18"), "the error names its place")
    assert (page.texts("#preview-error mark"), page.text("preview-results")) == (["'"], "")
    press(page, "#preview-error button")
    assert (
        page.driver.execute_script("return document.activeElement.value.slice(document.activeElement.selectionStart)")
        == "'open"
    )

    press(page, "#preview-paste")
    page.driver.execute_script(HOLD_NEXT_PREVIEW)
    page.type("preview-payload", json.dumps({"text": HOSTILE}))
    until(lambda: page.driver.execute_script("return Boolean(window.release)"), "an answer is held back")
    page.type("preview-steps", "text $.text")
    until(lambda: page.texts(".preview-destination pre") == [HOSTILE], "the pasted message is previewed")
    page.driver.execute_script("release()")
    assert page.text("preview-error") == "", "the stale answer is ignored"
    page.check_harmless()
    page.check_accessible()
    expect_lines(tmp_path / "out", outputs)


def test_a_job_is_previewed_with_the_rules_of_a_table(serve, visit):
    job = action("shop", ["shop.db"], to=["a.db"], sync=True, masks=["users.email=NULL"], steps=["set $.n = 1"])
    page = visit(serve(job + action("shop.tables.users", steps=["remove $.password"])), "#/flows/preview")
    until(lambda: page.values("#preview-steps") == ["set $.n = 1"], "the job's steps can be edited")
    page.type("preview-payload", '{"email":"a@x","password":"p"}')
    until(lambda: page.texts(".preview-destination pre") == ['{"email":null,"n":1}'], "nothing private is left")
    assert page.values("#preview-table") == ["users"]
    page.type("preview-table", "orders")
    until(lambda: "a@x" in "".join(page.texts(".preview-destination pre")), "another table has no mask")


def test_each_destination_shows_what_it_got(serve, make_webhook, visit):
    erp = make_webhook()
    erp.script.append(REJECTED)
    server = serve(action(to=[{"name": "archive", "url": "file:out"}, {"name": "erp", "url": erp.url}]))
    sent = server.send([5000])
    server.expect_dead_letters(1)
    server.http.post(f"/dlq/{sent}/replay", json={"payload": [500]})
    server.expect_ledger(stored=2)
    page = visit(server, f"#/flows/messages/orders/{sent}")
    until(
        lambda: [json.loads(text) for text in page.texts(".delivery > pre")] == [[5000], [500]],
        "both payloads are shown",
    )
    assert not page.all("#message-payload")


def test_a_flow_shows_its_warnings(serve, visit, tmp_path):
    append(tmp_path / "in", ['{"<b>note":null}', '{"<b>note":""}'])
    server = serve(action(sources=["file:in?follow=yes"], to=["file:out.csv?format=csv"]))
    page = visit(server, "#/flows/flow/orders")
    [text] = until(lambda: page.texts(".diagnostic"), "the warning is shown")
    assert text.startswith('warning: [csv-null-ambiguous] file:out.csv: the column "<b>note" has both')
    page.check_accessible()


def test_a_failed_delivery_shows_the_address_and_the_response(serve, make_webhook, visit):
    erp = make_webhook((503, b"back at <b>noon</b>", {}))
    server = serve(action(to=[{"name": "erp", "url": erp.address.replace("//", "//me:s3cret@") + "?token=s3cret"}]))
    server.send(1)
    until(lambda: server.rows("destinations", "failing"), "it fails")
    page = visit(server, "#/flows/flow/orders", health="1 flow failing")
    until(lambda: page.texts(".failed-response pre") == ["back at <b>noon</b>"], "the flow shows the response")
    until(lambda: page.texts(".definition") == [erp.address], "it shows the address without secrets")
    erp.always = (422, b'{"missing":["vat"]}', {})
    server.expect_dead_letters(1)
    page.go("#/failed")
    until(
        lambda: page.texts(".failed-response > *") == ["Response: HTTP 422", '{"missing":["vat"]}'],
        "so does the letter",
    )
    page.go("#/system")
    until(lambda: page.text("system-state") == "1 flow in trouble", "a dead letter counts in every view")


def test_listed_and_live_log_rows_keep_their_digits(serve, visit, tmp_path):
    line, shown = '{"msg":"paid","user":9007199254740993,"total":19.90}', "paid user=9007199254740993 total=19.90"
    append(tmp_path / "in", [line])
    server = serve(action(sources=["file:in?format=lines&follow=yes"], to=["log:"]))
    until(lambda: server.get("/logs"), "it is stored")
    page = visit(server, "#/log")
    until(lambda: page.texts(".entry-data"), "it is listed")
    append(tmp_path / "in", [line])
    until(lambda: len(page.texts(".entry-data")) == 2, "the next one arrives")
    assert page.texts(".entry-data") == [shown, shown]


def test_parsed_log_rows_show_their_fields(serve, visit, tmp_path):
    append(tmp_path / "in", ['{"path":"/<b>","status":502}', "msg=slow status=504", "msg=fine status=200"])
    page = visit(serve(action(sources=["file:in?format=lines"], to=["log:"])), "#/log?field=status>=500")
    until(lambda: sorted(page.texts(".entry-data")) == ["path=/<b> status=502", "slow status=504"], "they are shown")


@pytest.mark.extended
def test_a_job_shows_its_runs(serve, visit, tmp_path):
    append(tmp_path / "in.jsonl", ['{"n":1}'])
    server = serve(action(sources=["in.jsonl"], to=["out.csv"], replace=True, schedule="0 3 29 2 *"))
    server.expect_receipt(server.send({}), "stored")
    page = visit(server, "#/flows/flow/orders")
    success, result, next_run = until(lambda: page.texts(".job p"), "the runs are shown")
    assert result == "Last result: 1 read, 1 written" and "none" not in success and "29" in next_run


@pytest.mark.browser
def test_a_sync_is_run_from_the_page_and_a_success_ends_its_trouble(serve, visit, tmp_path):
    def run_now(text, runs):
        (tmp_path / "t.csv").write_text(text)
        press(page, '[aria-label="Run now: orders@sync"]')
        until(lambda: page.texts("#job-runs tbody .pill") == runs, "the run is listed")
        page.look()
        return page.texts("#job-tables tbody tr > *")

    server = serve(action(sources=["t.csv"], to=["a.db"], sync=True, key=["id"]))
    page = visit(server, "#/flows/flow/orders")
    name, outcome, last_success, problem = run_now("id,n\n1,1\n1,2\n", ["Failed"])
    assert (name, outcome, last_success) == ("t", "Failed", "none") and "key" in problem
    assert run_now("id,n\n1,1\n2,2\n", ["OK", "Failed"])[3:] == ["2", "2", "0", "0", "0"]
    page = visit(server, "#/flows")
    until(lambda: page.texts("#flow-list .pill") == ["OK"], "the flow is in no trouble")
    until(lambda: page.all('#health[data-tone="good"]'), "nor is the system")
    server.expect_dead_letters(1)
