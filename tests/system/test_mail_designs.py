# SPDX-License-Identifier: Apache-2.0
"""A mail looks as its template does: a browser draws both, on a wide screen, on a phone and in dark mode."""

import base64
import pathlib
import re

import pytest
from conftest import embedded_only, envelope
from page_support import driver  # noqa: F401  fixture

pytestmark = pytest.mark.browser

DESIGNS = {
    file.stem: file.read_text() for file in sorted((pathlib.Path(__file__).parent / "mail_designs").glob("*.html"))
}
VIEWS = {"a wide screen": (800, "light"), "a phone": (360, "light"), "a phone in dark mode": (360, "dark")}
HEIGHT = 420  # of each window: the designs are small
ACROSS = 6

# What no attribute can say: about a <body> that is not written down, under @media and @supports, of what is animated,
# and ::before.
NEEDS_STYLE = {"fragment", "nested-conditions", "progress", "quote", "wide-first"}

# Each design in a window of its own: what @media asks about is that window's width.
SHOW = """
    const [designs, width, height, across, done] = arguments;
    document.documentElement.style.colorScheme = "light dark";
    document.body.style = `margin: 0; font-size: 0; width: ${across * width}px`;
    for (const html of designs) {
        const frame = document.createElement("iframe");
        frame.style = `width: ${width}px; height: ${height}px; border: 0`;
        document.body.append(frame);
        frame.contentDocument.open();  // srcdoc would know no quirks
        frame.contentDocument.write(html);
        frame.contentDocument.close();
    }
    requestAnimationFrame(() => requestAnimationFrame(done));
"""


class Sheet:
    """All designs beside each other in one page."""

    def __init__(self, driver, designs, width, scheme):
        self.driver, self.width, self.names = driver, width, list(designs)
        driver.execute_cdp_cmd(
            "Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
        )
        driver.get("data:text/html,<!DOCTYPE html>")
        driver.execute_async_script(SHOW, list(designs.values()), width, HEIGHT, ACROSS)

    def picture(self, left, top, width, height):
        clip = {"x": left, "y": top, "width": width, "height": height, "scale": 1}
        shot = self.driver.execute_cdp_cmd(
            "Page.captureScreenshot", {"clip": clip, "captureBeyondViewport": True, "optimizeForSpeed": True}
        )
        return base64.b64decode(shot["data"])

    def whole(self):
        return self.picture(0, 0, ACROSS * self.width, -(-len(self.names) // ACROSS) * HEIGHT)

    def each(self):
        return {
            name: self.picture(i % ACROSS * self.width, i // ACROSS * HEIGHT, self.width, HEIGHT)
            for i, name in enumerate(self.names)
        }


def different(driver, before, after, width, scheme):
    """The names of the designs whose pictures differ; a look at the whole sheet is enough where none does."""
    if Sheet(driver, before, width, scheme).whole() == Sheet(driver, after, width, scheme).whole():
        return []
    old, new = Sheet(driver, before, width, scheme).each(), Sheet(driver, after, width, scheme).each()
    return [name for name in before if old[name] != new[name]]


@pytest.fixture
def mails(make_instance, tmp_path):
    """Each design as the mail service made a mail of it."""
    templates = tmp_path / "templates"
    templates.mkdir()
    for name, html in DESIGNS.items():
        (templates / f"{name}.html").write_text(html)
        (templates / f"{name}.txt").write_text(name)
    made = {}
    with make_instance(settings={"FLEXI_MAIL_TEMPLATES_DIR": templates}).start().client() as client:
        for name in DESIGNS:
            sent = client.post("/send", json={"to": "you@example.com", "subject": name, "template": name})
            envelope(sent, 202)
            made[name] = envelope(client.get(f"/mails/{sent.headers['x-flexi-id']}"), 200)["data"]["html"]
    return made


def without_style(mails):
    return {name: re.sub(r"<style.*?</style>", "", html, flags=re.DOTALL) for name, html in mails.items()}


@embedded_only("the mailbox")
def test_a_mail_looks_as_its_template(driver, mails):  # noqa: F811
    assert len(DESIGNS) >= 30
    try:
        for view, (width, scheme) in VIEWS.items():
            assert different(driver, DESIGNS, mails, width, scheme) == [], view
        # Many readers know no <style>. On a wide screen the mail is complete without.
        width, scheme = VIEWS["a wide screen"]
        designs = {name: html for name, html in DESIGNS.items() if name not in NEEDS_STYLE}
        assert different(driver, designs, without_style({name: mails[name] for name in designs}), width, scheme) == []
        assert (
            Sheet(driver, without_style(DESIGNS), width, scheme).whole()
            != Sheet(driver, DESIGNS, width, scheme).whole()
        ), "the pictures show styles"
    finally:
        driver.execute_cdp_cmd("Emulation.setEmulatedMedia", {"features": []})
        driver.get("about:blank")
