# SPDX-License-Identifier: Apache-2.0
"""examples/accounts-app and the built-in link page, in Chromium."""

import contextlib
import functools
import http.server
import itertools
import json
import shutil
import threading
import urllib.parse

import pytest
from account_support import ADMIN_TOKEN, MAILBOX, OTHER_PASSWORD, PASSWORD, Visitor, self_service_settings, start_ready
from account_support import totp_code
from account_support import visit_fixture  # noqa: F401
from conftest import ROOT, embedded_only, eventually
from http_client import http_client
from page_support import double_click, driver  # noqa: F401
from provider_support import oidc_provider, provider_settings
from selenium.webdriver.common.by import By

pytestmark = [pytest.mark.browser, embedded_only("it chooses the processes itself")]
EXAMPLE = ROOT / "examples/accounts-app"
EMAIL = "ada@example.com"
IS_SHOWN = "return document.getElementById(arguments[0])?.checkVisibility()"


class Files(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_):
        pass


class Balancer(Files):
    """Sends each request to the next replica."""

    def forward(self):
        body = self.rfile.read(int(self.headers.get("Content-Length", 0)))
        headers = dict(self.headers) | {"X-Forwarded-For": "192.0.2.1"}
        with http_client(next(self.server.replicas)) as client:
            response = client.request(self.command, self.path, content=body, headers=headers)
        self.send_response_only(response.status_code)
        for name, value in response.headers.items():
            self.send_header(name, value)
        self.end_headers()
        self.wfile.write(response.content)

    do_GET = do_POST = do_PUT = do_DELETE = do_OPTIONS = forward  # noqa: N815


@contextlib.contextmanager
def serving(handler):
    with http.server.ThreadingHTTPServer(("127.0.0.1", 0), handler) as server:
        server.url = f"http://127.0.0.1:{server.server_port}"
        threading.Thread(target=server.serve_forever, daemon=True).start()
        try:
            yield server
        finally:
            server.shutdown()


class Tab:
    def __init__(self, browser):
        self.browser = browser

    def fill(self, button, **fields):
        eventually(lambda: self.browser.execute_script(IS_SHOWN, button), f"{button} is shown")
        for name, value in fields.items():
            field = self.browser.find_element(By.ID, name.replace("_", "-"))
            field.clear()
            field.send_keys(value)
        self.browser.find_element(By.ID, button).click()

    def shows(self, text):
        eventually(
            lambda: text in self.browser.execute_script("return document.body?.innerText ?? ''"),
            f"the page shows {text}",
        )

    def refresh_token(self):
        return self.browser.execute_script("return JSON.parse(Object.values(localStorage)[0] ?? '{}').refresh_token")

    def spoil_access_token(self):
        self.browser.execute_script("""
            const [[key, session]] = Object.entries(localStorage);
            localStorage.setItem(key, JSON.stringify({...JSON.parse(session), access_token: "expired"}));""")

    def text_of(self, name):
        return eventually(lambda: self.browser.find_element(By.ID, name).text, f"{name} is shown")


class Site:
    """The example, its balancer and its replicas. `more_settings` gets the application's address."""

    def __init__(self, stack, request, replicas, more_settings=lambda _: {}):
        folder, make_instance = request.getfixturevalue("tmp_path"), request.getfixturevalue("make_instance")
        self.driver, balancer = request.getfixturevalue("driver"), stack.enter_context(serving(Balancer))
        public = shutil.copytree(EXAMPLE / "public", folder / "public")
        index = public / "index.html"
        index.write_text(index.read_text().replace("http://localhost:8080", balancer.url))
        self.url = stack.enter_context(serving(functools.partial(Files, directory=public))).url + "/"

        (folder / "admin.token").write_text(ADMIN_TOKEN)
        settings = {"FLEXI_ADMIN_TOKEN_FILE": folder / "admin.token", "FLEXI_AUTHENTICATION_APP_URL": self.url}
        if replicas > 1:
            settings |= self_service_settings(folder) | MAILBOX | {"DSN": request.getfixturevalue("pg_database").dsn}
        settings |= {"FLEXI_AUTHENTICATION_LINK_URL": f"{balancer.url}/account/link"} | more_settings(self.url)
        self.servers = [make_instance(settings=settings) for _ in range(replicas)]
        for server in self.servers:
            shutil.copy(EXAMPLE / "flexiconnect.toml", server.folder)
            start_ready(server)
        balancer.replicas = itertools.cycle(server.url for server in self.servers)
        self.mailboxes = [stack.enter_context(contextlib.closing(Visitor(server))) for server in self.servers]

    def open_link(self, subject):
        def receivers():
            return [
                each for each in self.mailboxes if any(subject in mail["subject"] for mail in each.unread_mails(EMAIL))
            ]

        [mailbox] = eventually(receivers, "a mail arrives")
        link = mailbox.read_link(EMAIL, subject)
        assert urllib.parse.urlsplit(link).query == "", "no server's log gets the token"
        for address in (link, "about:blank", link):  # the first is a mail scanner's visit
            self.driver.get(address)
        return link

    def written(self, name):
        files = [server.folder / name for server in self.servers]
        return [json.loads(line) for file in files if file.exists() for line in file.read_text().split("\n")[:-1]]


@pytest.mark.parametrize("replicas", [1, 2], ids=["development", "production-with-two-replicas"])
def test_from_sign_up_to_logout(driver, request, replicas):  # noqa: F811
    with contextlib.ExitStack() as stack:
        site, tab = Site(stack, request, replicas), Tab(driver)
        application, mailboxes, open_link = site.url, site.mailboxes, site.open_link
        driver.get(application)
        tab.fill("sign-up", email=EMAIL)
        tab.shows("open the link")
        link = open_link("Confirm")
        tab.fill("submit", password="short")
        tab.shows("at least 8")
        tab.fill("submit", password=PASSWORD)
        tab.shows("Your account is ready")
        assert "link_" not in driver.current_url
        driver.get(link)
        tab.shows("already used")
        assert not driver.find_element(By.ID, "form").is_displayed()

        driver.get(application)
        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.fill("save", first_name="Ada")
        tab.shows("Hello, Ada")
        before = tab.refresh_token()
        tab.spoil_access_token()
        driver.refresh()
        tab.shows("Hello, Ada")
        assert tab.refresh_token() not in (before, None)

        mailboxes[-1].post("/account/forgot-password", email=EMAIL)
        open_link("Reset")
        tab.fill("submit", password=OTHER_PASSWORD)
        tab.shows("Your password has been changed")
        driver.get(application)
        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.shows("invalid credentials")
        tab.fill("forgot-password", email="nobody@example.com")
        tab.shows("if this address has an account")
        tab.fill("log-in", email=EMAIL, password=OTHER_PASSWORD)
        tab.shows("Hello, Ada")

        session = {"refresh_token": tab.refresh_token()}
        visitor, moved = mailboxes[0], "moved@example.com"
        access = visitor.log_in(EMAIL, OTHER_PASSWORD)["access_token"]
        visitor.post("/me/email", access=access, email=moved, current_password=OTHER_PASSWORD)
        driver.get(visitor.read_link(moved, "Confirm your new"))
        tab.fill("submit", password=PASSWORD)
        tab.shows("password is wrong")
        tab.fill("submit", password=OTHER_PASSWORD)
        tab.shows("address has been changed")

        driver.get(application)
        tab.fill("log-out")
        tab.shows("Forgot password")
        assert tab.refresh_token() is None
        mailboxes[0].refresh(session, 401)
        assert [line for line in driver.get_log("browser") if line["source"] in ("javascript", "console-api")] == []


def test_staff_from_invitation_to_deletion_in_production_with_two_replicas(driver, request):  # noqa: F811
    with contextlib.ExitStack() as stack:

        def with_provider(url):
            return provider_settings("company", stack.enter_context(oidc_provider(url)), url)

        site, tab = Site(stack, request, 2, with_provider), Tab(driver)
        admin = site.mailboxes[0]
        user = admin.admin.post("/users/invite", json={"email": EMAIL}).json()["data"]
        site.open_link("Example application: You are invited")
        tab.shows("Create your account")
        tab.fill("submit", password=PASSWORD)
        tab.shows("Your account is ready")
        tab.shows("Continue to Example application")
        tab.fill("back")

        tab.fill("log-in-with-company")
        tab.fill("allow", login="ada")
        tab.shows("this address has an account")
        assert driver.current_url == site.url
        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.fill("refund")
        tab.shows("requires a role")
        tab.fill("link-company")
        tab.shows("provider linked")

        admin.set_roles(user, "staff")
        driver.refresh()
        tab.fill("log-in-with-company")
        tab.shows("Add this key")
        secret = tab.text_of("secret")
        tab.fill("send-code", otp="12345")
        tab.shows("code is wrong")
        tab.fill("send-code", otp=totp_code(secret))
        recovery_code = tab.text_of("recovery-codes").split()[-1]
        tab.fill("refund")
        tab.shows("refund issued")
        assert eventually(lambda: site.written("refunds.jsonl"), "the refund arrives") == [{"order": 17}]

        first = driver.current_window_handle
        driver.switch_to.new_window("tab")
        driver.get(site.url)
        tab.fill("log-out")
        tab.shows("Forgot password")
        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.fill("send-code", otp=totp_code(secret, 1))
        tab.fill("save", first_name="Ada")
        tab.shows("Hello, Ada")
        tab.fill("log-out")
        tab.shows("Forgot password")
        driver.close()
        driver.switch_to.window(first)
        tab.shows("Forgot password")

        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.fill("send-code", otp=recovery_code)
        tab.shows("Hello, Ada")
        tab.fill("delete")
        driver.switch_to.alert.accept()
        tab.shows("Forgot password")
        eventually(
            lambda: "deleted" in [change["event"] for change in site.written("user-changes.jsonl")],
            "the deletion arrives",
        )

        tab.fill("log-in-with-company")
        tab.shows("Hello, Grace")
        tab.fill("add-totp")
        tab.shows("Add this key")
        tab.fill("send-code", otp=totp_code(tab.text_of("secret")))
        tab.shows("Save these recovery codes")
        assert [line for line in driver.get_log("browser") if line["source"] in ("javascript", "console-api")] == []


def test_recovery_codes_outlast_a_double_click_but_no_logout(driver, request):  # noqa: F811
    with contextlib.ExitStack() as stack:
        site, tab = Site(stack, request, 1), Tab(driver)
        admin = site.mailboxes[0]
        user = admin.admin.post("/users", json={"email": EMAIL, "password": PASSWORD}).json()["data"]
        admin.set_roles(user, "staff")
        driver.get(site.url)
        tab.fill("log-in", email=EMAIL, password=PASSWORD)
        tab.shows("Add this key")
        driver.find_element(By.ID, "otp").send_keys(totp_code(tab.text_of("secret")))
        driver.execute_script("window.pressed = []; addEventListener('submit', (e) => pressed.push(e.submitter.id))")
        double_click(driver, driver.find_element(By.ID, "send-code"), lambda: tab.shows("Hello"))
        double_click(driver, driver.find_element(By.ID, "refund"), lambda: tab.shows("refund issued"))
        assert driver.execute_script("return pressed") == ["send-code", "refund"]
        code = tab.text_of("recovery-codes").split()[-1]

        first = driver.current_window_handle
        driver.switch_to.new_window("tab")
        driver.get(site.url)
        tab.fill("log-out")
        tab.shows("Forgot password")
        driver.close()
        driver.switch_to.window(first)
        tab.shows("Forgot password")
        assert code not in driver.page_source


def test_the_link_page_has_the_applications_name_and_texts(driver, visit, tmp_path):  # noqa: F811
    names = json.loads((ROOT / "src/services/authentication/page/link.json").read_text())
    texts = {name: f"<{name.upper()}>" for name in names} | {"language": "de", "back": "Zurück zu {app_name}"}
    (tmp_path / "texts.json").write_text(json.dumps(texts))
    name, url = "<b>Ada</b> $& Söhne", "https://shop.example.com/?a=1&b=2"
    visitor = visit(
        FLEXI_AUTHENTICATION_APP_NAME=name,
        FLEXI_AUTHENTICATION_APP_URL=url,
        FLEXI_AUTHENTICATION_LINK_TEXTS_FILE=tmp_path / "texts.json",
    )
    assert visitor.http.get("/account/link.json").json() == names
    link = f"{visitor.server.url}/account/link#action=confirm&token={visitor.sign_up_token(EMAIL)}"
    tab = Tab(driver)
    driver.get(link)
    tab.fill("submit", password="short")
    tab.shows("<PASSWORD_REFUSED>")
    shown = [line.strip() for line in driver.find_element(By.TAG_NAME, "main").text.splitlines()]
    assert set(shown) - set(texts.values()) == {name}
    assert driver.title == f"{name}: <CONFIRM_HEADING>"
    assert driver.find_element(By.TAG_NAME, "html").get_attribute("lang") == "de"
    assert driver.find_element(By.CSS_SELECTOR, "form [autocomplete=username]").get_attribute("value") == EMAIL
    tab.fill("submit", password=PASSWORD)
    for text in ("<CONFIRM_DONE>", "<LINK_ENDED>"):
        tab.shows(text)
        assert driver.find_element(By.LINK_TEXT, f"Zurück zu {name}").get_attribute("href") == url
        driver.get(link)
