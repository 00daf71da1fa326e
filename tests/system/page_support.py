# SPDX-License-Identifier: Apache-2.0
"""The page in Debian's chromium, as a person uses it. A test file imports `driver` and `page`, which are fixtures."""

import json
import pathlib
import types

import axe
import pytest
from conftest import embedded_only, eventually
from selenium import webdriver
from selenium.webdriver.chrome.options import Options
from selenium.webdriver.chrome.service import Service
from selenium.webdriver.common.action_chains import ActionChains
from selenium.webdriver.common.by import By

CHROMIUM, DRIVER = pathlib.Path("/usr/bin/chromium"), pathlib.Path("/usr/bin/chromedriver")
FLAGS = ["--headless", "--no-sandbox", "--disable-gpu", "--disable-background-networking", "--disable-component-update", "--disable-sync", "--disable-default-apps",
         "--no-first-run", "--disable-dev-shm-usage", "--window-size=1360,1000"]
PAGE_ALONE = embedded_only("the page alone, wherever its broker is")
WIDTHS = [320, 390, 768, 1024, 1360]

# What strangers may send. None of it may become markup, move the page about, or stop it.
MARKUP = "<img src=x onerror=\"document.title='pwned'\"><script>document.title='pwned'</script>"
RIGHT_TO_LEFT = "\u202eevil\u202c שלום عالم"
EMOJI = "👩‍👩‍👧‍👦🏳️‍🌈 \U0001f9d1\U0001f3fd‍🚀"
HOSTILE = f"{MARKUP} {RIGHT_TO_LEFT} {EMOJI}"


def start_chromium(folder, *flags):
    options = Options()
    options.binary_location = str(CHROMIUM)
    for flag in [*FLAGS, *flags, f"--user-data-dir={folder}"]:
        options.add_argument(flag)
    options.set_capability("goog:loggingPrefs", {"browser": "ALL", "performance": "ALL"})
    return webdriver.Chrome(service=Service(str(DRIVER)), options=options)


def double_click(driver, element, between):
    """Two presses at one place, as a mouse reports them. The second follows once `between` has returned."""
    x, y = driver.execute_script("""
        arguments[0].scrollIntoView({block: "center"});
        const {left, top, width, height} = arguments[0].getBoundingClientRect();
        return [left + width / 2, top + height / 2];""", element)
    for count in (1, 2):
        for kind in ("mousePressed", "mouseReleased"):
            driver.execute_cdp_cmd("Input.dispatchMouseEvent", {"type": kind, "x": x, "y": y, "button": "left", "clickCount": count})
        if count == 1:
            between()


class Page:
    def __init__(self, driver, url, broker_url=None, at="#/send", health="Ready"):
        self.driver, self.url = driver, url
        self.own_urls = (url, broker_url or url)
        driver.get("about:blank")
        for log in ("browser", "performance"):
            driver.get_log(log)  # what the page of the test before left
        driver.get(f"{url}/{at}")
        eventually(lambda: self.all("#view .view > *") and self.text("health") == health, f"the view is there, and the page says {health}")

    def go(self, address):
        """As a click on a link to it; the view is there when this returns."""
        view = address.removeprefix("#/").split("/")[0].split("?")[0]
        self.driver.execute_script("location.hash = arguments[0]", address)
        eventually(lambda: self.driver.find_elements(By.CSS_SELECTOR, f".view-{view}"), f"{address} opens")

    def look(self):
        """As a reader who comes back to the page: what it asks for every few seconds, it asks for now."""
        self.driver.execute_script("document.dispatchEvent(new Event('visibilitychange'))")

    def all(self, selector):
        return self.driver.find_elements(By.CSS_SELECTOR, selector)

    def one(self, id):
        return self.driver.find_element(By.ID, id)

    def text(self, id):
        """Of the element, "" where there is none (yet)."""
        return next(iter(self.texts(f"#{id}")), "")

    def texts(self, selector):
        """Of all that match, in one call: a list may change between two."""
        return self.driver.execute_script("return [...document.querySelectorAll(arguments[0])].map((element) => element.innerText.trim())", selector)

    def choose(self, name, value):
        self.driver.find_element(By.CSS_SELECTOR, f'input[name="{name}"][value="{value}"]').click()

    def type(self, id, text):
        # Set at once and announced as typing would: chromedriver can't type every character.
        self.driver.execute_script("arguments[0].value = arguments[1]; for (const type of ['input', 'change']) arguments[0].dispatchEvent(new Event(type, {bubbles: true}));",
                                   self.one(id), text)

    def click(self, id):
        self.one(id).click()

    def send(self):
        """Sends what the form of "Try it" holds, and waits for the answer. @returns its status"""
        self.driver.execute_script("window.lastSend = document.querySelector('.history-row')")
        self.click("send")
        eventually(lambda: self.driver.execute_script("return !document.querySelector('#send').disabled && document.querySelector('.history-row') !== window.lastSend"), "an answer shows")
        return self.text("received-status")

    def fact(self, place, name):
        """What a list of facts says under a name."""
        return self.driver.execute_script("""
            const row = [...document.querySelectorAll(`#${arguments[0]} .facts div`)].find((row) => row.firstChild.textContent === arguments[1]);
            return row ? row.lastChild.textContent : null;""", place, name)

    def entries(self):
        return self.texts("#log-list .entry")

    def open_entry(self, index=0):
        """Found and clicked in one step: a list that is read anew may be drawn anew in between."""
        self.driver.execute_script("document.querySelectorAll('#log-list .entry')[arguments[0]].click()", index)

    def values(self, selector):
        """Of all inputs that match, in one call."""
        return self.driver.execute_script("return [...document.querySelectorAll(arguments[0])].map((input) => input.value)", selector)

    def focused(self):
        """Id, tag and text of what has the focus, in one call: it may be gone at the next. The body, which has it when nothing has, has no text."""
        return types.SimpleNamespace(**self.driver.execute_script("""
            const element = document.activeElement;
            return {id: element.id, tag: element.localName, text: element === document.body ? "" : element.innerText.trim()};"""))

    def press(self, key):
        ActionChains(self.driver).send_keys(key).perform()

    def resize(self, width, height=900):
        self.driver.execute_cdp_cmd("Emulation.setDeviceMetricsOverride", {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": width < 700})

    def problems(self):
        """What the browser's console complains of, broken policies too; answers of 4xx that a test provokes are the network's."""
        return [line["message"] for line in self.driver.get_log("browser") if line["level"] in ("SEVERE", "WARNING") and line["source"] != "network"]

    def foreign_requests(self):
        urls = []
        for line in self.driver.get_log("performance"):
            message = json.loads(line["message"])["message"]
            if message["method"] == "Network.requestWillBeSent":
                urls.append(message["params"]["request"]["url"])
        assert any(url.startswith(self.url) for url in urls), "requests are seen at all"
        return [url for url in urls if not url.startswith((*self.own_urls, "data:", "about:", "chrome:", "blob:"))]

    def check_accessible(self):
        """By axe-core, in both colours; and no sideways scrolling at any width."""
        checker = axe.script()
        if not checker:
            pytest.skip(f"not run: {axe.PACKAGE} can't be installed from PyPI")
        try:
            for theme in ("light", "dark"):
                self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": theme}, {"name": "prefers-reduced-motion", "value": "reduce"}]})
                complaints = axe.complaints(self.driver, checker)
                assert complaints == [], f"{theme}: {complaints}"
        finally:
            self.driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
        self.check_widths()

    def check_widths(self):
        try:
            for width in WIDTHS:
                self.resize(width)
                wide = self.driver.execute_script("""
                    if (document.documentElement.scrollWidth <= innerWidth) return [];
                    return [...document.querySelectorAll('body *')].filter((element) => element.getBoundingClientRect().right > innerWidth + 1).map((element) => element.outerHTML.slice(0, 90));""")
                assert wide == [], f"wider than {width}: {wide}"
        finally:
            self.driver.execute_cdp_cmd("Emulation.clearDeviceMetricsOverride", {})

    def check_harmless(self, text=MARKUP):
        """A stranger's markup is on the page, and as text only."""
        assert text in self.driver.execute_script("return document.body.innerText + [...document.querySelectorAll('input, textarea')].map((input) => input.value).join(' ')")
        assert self.all("main img, main script, dialog img, dialog script") == []
        assert "pwned" not in self.driver.title

    def leave(self):
        """What every test ends with: nothing was complained of, and nothing left the host."""
        problems, foreign, title = self.problems(), self.foreign_requests(), self.driver.title
        self.driver.get("about:blank")
        assert problems == []
        assert foreign == []
        assert title.endswith("FlexiConnect")


@pytest.fixture(scope="module")
def driver(tmp_path_factory):
    missing = [str(path) for path in (CHROMIUM, DRIVER) if not path.exists()]
    if missing:
        pytest.skip(f"{', '.join(missing)} not installed (make deps)")
    driver = start_chromium(tmp_path_factory.mktemp("chromium"))
    yield driver
    driver.quit()


@pytest.fixture
def page(driver, own):
    page = Page(driver, own.page_url, own.url)
    yield page
    page.leave()
