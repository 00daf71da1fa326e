# SPDX-License-Identifier: Apache-2.0
"""The frame of the page: views at addresses, the bar, colours, sign-in, and a page that lives on when its server does not."""

import re
import time

import httpx
import pytest
from conftest import ROOT, embedded_only, eventually
from page_support import PAGE_ALONE, Page, driver, page  # noqa: F401  fixtures
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.browser
# The welcome screen has no link. test_page_access.py opens it.
VIEWS = re.findall(r'^  (?!welcome)(\w+): \(\) => import\("\./views', (ROOT / "web/app/router.js").read_text(), re.M)


def test_there_are_views():
    assert {"send", "log", "mail", "failed", "system", "lab", "users"} <= set(VIEWS)


@PAGE_ALONE
def test_each_view_has_an_address_a_title_and_a_link(page):  # noqa: F811
    for view in [*VIEWS[1:], VIEWS[0]]:  # it is there already
        page.driver.find_element("css selector", f'nav a[data-view="{view}"]').click()
        eventually(lambda: page.all(f".view-{view} h1"), f"{view} opens")
        assert page.driver.current_url.endswith(f"#/{view}")
        assert page.driver.title == f"{page.texts('nav a[aria-current]')[0].splitlines()[0]} · FlexiConnect"
        assert page.focused().tag == "h1", "a screen reader begins where the view does"


@PAGE_ALONE
def test_back_and_forward_and_a_shared_link(page):  # noqa: F811
    page.go("#/log?name=event")
    page.go("#/mail")
    page.driver.back()
    eventually(lambda: page.all(".view-log"), "back to the log")
    assert page.one("log-name").get_attribute("value") == "event"
    page.driver.forward()
    eventually(lambda: page.all(".view-mail"), "and forward")
    page.driver.get(page.url + "/#/log?name=shared")
    page.driver.refresh()
    eventually(lambda: page.all("#log-name"), "the link opens")
    assert page.one("log-name").get_attribute("value") == "shared"
    page.driver.get(page.url + "/#/nowhere")
    eventually(lambda: page.all(".view-send"), "what is no view is the first one")


@PAGE_ALONE
@pytest.mark.parametrize("view", VIEWS)
def test_each_view_is_accessible(page, view):  # noqa: F811
    page.go(f"#/{view}")
    page.check_accessible()


@PAGE_ALONE
@pytest.mark.timing
def test_the_first_load_is_small_and_quick(page):  # noqa: F811
    """The quickest of several first loads: what else the machine does can only add to one."""

    def load():
        page.driver.get("about:blank")
        page.driver.get(page.url + "/")
        eventually(lambda: page.all("#send"), "the form is there", interval=0.01)
        interactive, size = page.driver.execute_script("""
            const all = [...performance.getEntriesByType('navigation'), ...performance.getEntriesByType('resource')].filter((each) => /\\/$|\\/app\\//.test(each.name));
            return [performance.now(), all.reduce((sum, each) => sum + each.encodedBodySize, 0)];""")
        assert 0 < size < 200_000
        return interactive

    page.driver.execute_cdp_cmd("Network.setCacheDisabled", {"cacheDisabled": True})
    try:
        eventually(lambda: load() < 1000, "it is there within a second")
    finally:
        page.driver.execute_cdp_cmd("Network.setCacheDisabled", {"cacheDisabled": False})


@PAGE_ALONE
def test_no_digit_of_a_number_is_lost(page):  # noqa: F811
    text = '{"order":12345678901234567,"sum":0.5,"small":-3}'
    shown = page.driver.execute_async_script("import('/app/json.js').then(({parseJson}) => arguments[1](JSON.stringify(parseJson(arguments[0]))))", text)
    assert shown == text


@PAGE_ALONE
def test_colours_are_chosen_and_kept(page):  # noqa: F811
    background = lambda: page.driver.execute_script("return getComputedStyle(document.body).backgroundColor")
    seen = {}
    for _ in range(3):
        page.click("theme")
        seen[page.text("theme")] = background()
    assert set(seen) == {"Light colours", "Dark colours", "System colours"} and seen["Light colours"] != seen["Dark colours"]
    while page.text("theme") != "Dark colours":
        page.click("theme")
    page.driver.refresh()
    eventually(lambda: page.all("#theme"), "the page is back")
    assert page.text("theme") == "Dark colours" and background() == seen["Dark colours"]
    page.driver.execute_script("localStorage.clear()")


@PAGE_ALONE
def test_on_a_phone_the_rest_is_behind_more(page):  # noqa: F811
    page.resize(390)
    try:
        more = page.driver.find_element("css selector", ".more")
        system = page.driver.find_element("css selector", 'nav a[data-view="system"]')
        assert not system.is_displayed()
        more.click()
        assert system.is_displayed() and more.get_attribute("aria-expanded") == "true"
        more.send_keys(Keys.ESCAPE)
        assert not system.is_displayed()
        more.click()
        system.click()
        eventually(lambda: page.all(".view-system"), "it opens")
        assert not system.is_displayed()
    finally:
        page.driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})


def test_what_is_down_is_named_and_the_page_lives_on(driver, make_instance):  # noqa: F811
    instance = make_instance().start()
    page = Page(driver, instance.page_url, instance.url)
    assert page.send() == "202"
    broker = instance.at("/handle")
    broker.terminate()
    assert page.send() == "No answer"
    assert "can’t be reached" in page.text("received")
    assert page.texts('.way [data-state="failed"] .station') == ["Broker"], "the way is broken before it"
    eventually(lambda: page.text("health") == "Not reachable" and "can’t be reached" in page.text("trouble"), "the bar says so")
    page.go("#/mail")  # a view that was not open before
    eventually(lambda: "can’t be reached" in page.text("mail-notice"), "the mails say so")
    page.go("#/log")
    eventually(lambda: page.text("log-state") == "Down", "the log says so")
    broker.settings["FLEXI_HTTP_LISTEN"] = f"127.0.0.1:{broker.port}"  # the page knows no other
    broker.start()
    eventually(lambda: page.text("log-state") == "Live", "the log heals")
    eventually(lambda: page.text("health") == "Ready", "the bar, too")
    page.go("#/send")
    assert page.send() == "202"
    assert len(page.all(".history-row")) == 3, "what was sent is still there"
    page.foreign_requests()
    driver.get("about:blank")
    driver.get_log("browser")
