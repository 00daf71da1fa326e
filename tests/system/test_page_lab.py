# SPDX-License-Identifier: Apache-2.0
"""The transport lab on the page: a race with its charts and figures, stopped, saved and refused."""

import csv

import pytest
from conftest import DIRECT, eventually
from page_support import PAGE_ALONE, Page, driver, page  # noqa: F401  fixtures
from selenium.webdriver.common.keys import Keys

pytestmark = pytest.mark.browser


@pytest.fixture
def lab(page):  # noqa: F811
    page.go("#/lab")
    eventually(lambda: page.all("#lab-start"), "the form is there")
    return page


def set_up(page, **numbers):  # noqa: F811
    for name, value in numbers.items():
        page.type(page.driver.find_element("name", name).get_attribute("id"), str(value))


def drawn(page, index):  # noqa: F811
    """Whether a chart has anything but its ground in it."""
    return page.driver.execute_script("""
        const canvas = document.querySelectorAll('canvas')[arguments[0]];
        return canvas.width > 0 && canvas.getContext('2d').getImageData(0, 0, canvas.width, canvas.height).data.some((value) => value !== 0);""", index)


def ways(page):  # noqa: F811
    return page.texts("#lab-results tbody th")


def test_a_race_is_drawn_counted_and_saved(lab, tmp_path):
    lab.driver.execute_cdp_cmd("Browser.setDownloadBehavior", {"behavior": "allow", "downloadPath": str(tmp_path)})
    chosen = lab.values("input[name=ways]")
    assert {DIRECT, "http", "grpc", "rpc", "amqp"} == set(chosen)
    set_up(lab, rate=20, seconds=2)
    # On a busy machine, the race can end between two looks of the driver.
    lab.driver.execute_script("""
        new MutationObserver(() => {
            if (document.getElementById("lab-stop")?.textContent.trim() === "Stop") window.wasUnderWay = true;
        }).observe(document.body, {subtree: true, childList: true, characterData: true});""")
    lab.click("lab-start")
    eventually(lambda: ways(lab) == chosen and lab.driver.execute_script("return window.wasUnderWay"), "it is under way")
    eventually(lambda: "was quickest" in lab.text("lab-verdict") and lab.text("lab-stop") == "Again", "it ends with a verdict", seconds=40)
    assert drawn(lab, 0) and drawn(lab, 1)
    for button in lab.all(".results .card-head button"):
        button.send_keys(Keys.ENTER)  # what a browser shows of a download may lie over a mouse's place
    table = eventually(lambda: (tmp_path / "flexiconnect-lab.csv").exists() and (tmp_path / "flexiconnect-lab.csv").read_text(), "the figures are saved")
    rows = list(csv.DictReader(table.splitlines()))
    assert [row["via"] for row in rows] == chosen and all(row["answered"] == row["copies_stored"] for row in rows), rows
    assert all(sum(int(row[name]) for name in ("answered", "errors", "missed")) == 40 for row in rows), rows
    picture = eventually(lambda: (tmp_path / "flexiconnect-lab.png").exists() and (tmp_path / "flexiconnect-lab.png").read_bytes(), "the picture, too")
    assert picture.startswith(b"\x89PNG")
    lab.driver.find_element("css selector", "#lab-results a").click()
    eventually(lambda: len(lab.entries()) == int(rows[0]["answered"]), "its messages are in the log")


def run_another(lab):
    """The server has one race at a time, and may take a moment to see that a reader has gone."""
    set_up(lab, rate=10, seconds=1)

    def run():
        lab.click("lab-start")
        eventually(lambda: lab.one("lab-start").is_enabled(), "it ends, or is refused", seconds=40)
        return "was quickest" in lab.text("lab-verdict")

    eventually(run, "the next one runs")


def test_a_race_is_stopped(lab):
    set_up(lab, rate=10, seconds=30)
    lab.click("lab-start")
    eventually(lambda: ways(lab), "it is under way")
    lab.click("lab-stop")
    eventually(lambda: lab.text("lab-verdict") == "Stopped" and lab.one("lab-start").is_enabled(), "it has stopped")
    run_another(lab)


def test_leaving_ends_the_race(lab):
    set_up(lab, rate=10, seconds=30)
    lab.click("lab-start")
    eventually(lambda: ways(lab), "it is under way")
    lab.go("#/log")
    lab.go("#/lab")
    eventually(lambda: lab.all("#lab-start"), "the form is there again")
    run_another(lab)


def test_leaving_before_the_charts_are_there_starts_no_race(lab):
    set_up(lab, rate=10, seconds=30)
    lab.driver.execute_script("document.querySelector('#lab-start').click(); location.hash = '#/log'")
    eventually(lambda: lab.all(".view-log"), "it is left")
    lab.go("#/lab")
    eventually(lambda: lab.all("#lab-start"), "the form is there again")
    run_another(lab)


def test_the_servers_limits_are_shown(lab):
    lab.type("lab-text", "x" * 100_000)
    lab.click("lab-start")
    eventually(lambda: "The race can’t start" in lab.text("lab-notice") and "lab.max_payload_bytes" in lab.text("lab-notice"), "the reason shows")
    assert not any(canvas.is_displayed() for canvas in lab.all("canvas")), "and no empty charts"
    for choice in lab.all("input[name=ways]"):
        choice.click()
    lab.click("lab-start")
    assert lab.text("lab-notice") == "Choose a transport."


@PAGE_ALONE
def test_it_is_accessible_with_results(lab):
    set_up(lab, rate=10, seconds=1)
    lab.click("lab-start")
    eventually(lambda: "was quickest" in lab.text("lab-verdict"), "it ends", seconds=40)
    lab.check_accessible()


def test_strangers_are_asked_to_sign_in(driver, make_instance, tmp_path):  # noqa: F811
    (tmp_path / "token").write_text("s3cret-token")
    instance = make_instance(settings={"FLEXI_ADMIN_TOKEN_FILE": tmp_path / "token", "FLEXI_ADMIN_TOKEN_ALWAYS": "true"}).start()
    page = Page(driver, instance.page_url, instance.url, at="#/lab")  # noqa: F811
    eventually(lambda: page.all(".sign-in form") and not page.all("#lab-start"), "it asks who that is")
    page.leave()
