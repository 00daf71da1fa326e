# SPDX-License-Identifier: Apache-2.0
"""API keys, refusals and open actions on the page, in production."""

import pytest
from access_ingresses import bearer
from conftest import eventually, post_log
from flow_support import action, serve  # noqa: F401
from page_support import Page, driver  # noqa: F401
from test_page_users import fill
from test_production import ARCHIVE, PRODUCTION, TOKEN, deliver, token_file  # noqa: F401

pytestmark = pytest.mark.browser


@pytest.fixture
def server(serve):
    return serve(
        PRODUCTION
        + action(hook="github", hook_secret_file="token", to=ARCHIVE)
        + action("form", callers=["anyone"], to=["log:"])
    )


@pytest.fixture
def signed_in(driver, server):
    page = Page(driver, server.page_url, server.url, at="#/users")
    eventually(lambda: page.all(".sign-in summary"), "it asks for a sign-in")[0].click()
    page.type(page.all(".sign-in details input")[0].get_attribute("id"), TOKEN)
    page.all(".sign-in details [type=submit]")[0].click()
    eventually(lambda: "There are no keys" in "".join(page.texts(".keys")), "the keys show")
    yield page
    page.driver.execute_script("sessionStorage.clear()")
    page.leave()


def test_a_key_is_shown_once_and_revoked(signed_in, server):
    signed_in.click("keys-add")
    fill(signed_in, "shop", "mail, log")
    eventually(lambda: signed_in.all("#keys-list li") and not signed_in.all("dialog"), "it is listed")
    key = signed_in.text("keys-secret")
    assert post_log(server.http, "event", "x", bearer(key)).status_code == 202
    signed_in.check_accessible()
    signed_in.check_widths()

    signed_in.driver.refresh()
    (revoke,) = eventually(lambda: signed_in.all("#keys-list button"), "it is listed again")
    assert key not in signed_in.driver.page_source
    signed_in.driver.execute_script("arguments[0].click(); arguments[0].click()", revoke)
    eventually(lambda: not signed_in.all("#keys-list li"), "it is gone")
    assert post_log(server.http, "event", "x", bearer(key)).status_code == 401


def test_refusals_and_open_actions_show_and_try_it_sends_the_token(signed_in, server):
    deliver(server, "wrong")
    signed_in.go("#/flows")
    eventually(lambda: "1 refused" in "".join(signed_in.texts("[data-action=orders] .why")), "the flow shows it")
    signed_in.go("#/system")
    eventually(lambda: "signature" in "".join(signed_in.texts("#system-problems")), "it is a problem")
    assert signed_in.text("system-open") == "Open to other machines without a credential: form."
    signed_in.go("#/send")
    signed_in.choose("preset", "log")
    signed_in.send()
    eventually(lambda: server.http.get("/logs", headers=bearer(TOKEN)).json()["data"], "the entry is stored")
    assert TOKEN not in signed_in.driver.page_source


def test_a_visitor_starts_at_the_sign_in_and_then_learns_that_no_mail_leaves(driver, server):
    page = Page(driver, server.page_url, server.url, at="")
    assert page.all(".view-welcome .sign-in") and not page.all("#send")
    page.check_accessible()
    page.all(".sign-in summary")[0].click()
    page.type(page.all(".sign-in details input")[0].get_attribute("id"), TOKEN)
    page.all(".sign-in details [type=submit]")[0].click()
    eventually(lambda: page.all(".view-flows") and not page.all(".sign-in"), "the start view opens")
    page.go("#/system")
    eventually(lambda: page.text("system-problems").count("mails are refused") == 1, "it is a problem")
    page.driver.execute_script("sessionStorage.clear()")
    page.leave()


def test_the_printed_address_signs_in_and_leaves_no_token_in_the_history(driver, serve):
    server = serve(FLEXI_PRODUCTION="")
    token = (server.data_dir / "admin.token").read_text().strip()
    page = Page(driver, server.page_url, server.url, at=f"#token={token}")
    assert token not in page.driver.current_url
    page.go("#/users")
    eventually(lambda: "There are no keys" in "".join(page.texts(".keys")), "the keys show")
    page.driver.execute_script("sessionStorage.clear()")
    page.leave()
