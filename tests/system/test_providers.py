# SPDX-License-Identifier: Apache-2.0
"""Logins through OpenID Connect providers."""

import concurrent.futures
import contextlib
import html
import json
import re
import shutil
import time

import jwt
import pytest
from account_support import (
    PASSWORD,
    bearer,
    place_of,
    run_ok,
    store_fixture,  # noqa: F401
    totp_code,
    visit_fixture,  # noqa: F401
)
from conftest import embedded_only, envelope, eventually
from cryptography.hazmat.primitives.asymmetric import ec, rsa
from http_client import http_client
from program import run_cli
from provider_support import CLIENT_ID, ScriptedProvider, keycloak, oidc_provider, provider_settings, query_of

pytestmark = embedded_only("it chooses the database itself")
START, LOGIN, LINK = "/account/start-provider", "/account/provider-login", "/me/identities"
GRACE, RETURN_URL = "grace@example.com", "https://app.example.com/login"


@pytest.fixture
def company():
    with contextlib.closing(ScriptedProvider("company")) as provider:
        yield provider


@pytest.fixture
def other():
    with contextlib.closing(ScriptedProvider("other")) as provider:
        yield provider


def come_back(visitor, provider, **claims):
    started = visitor.post(START, provider=provider.name)
    return {"login_token": started["login_token"], "url": provider.authorize(started["url"], **claims)}


def log_in(visitor, provider, **claims):
    return visitor.post(LOGIN, **come_back(visitor, provider, **claims))


def refused(visitor, provider, status, **claims):
    return visitor.refusal("post", LOGIN, status, **come_back(visitor, provider, **claims)).get("code")


def test_an_identity_signs_up_once_and_is_its_issuer_and_subject(visit, store, company, other):
    settings = store | company.settings | other.settings | {"FLEXI_AUTHENTICATION_ADMINISTRATORS": GRACE}
    visitor = visit(**settings)
    replica = visit(**settings) if store else visitor
    assert visitor.request("get", "/account/providers", 200) == [{"name": "company"}, {"name": "other"}]
    response = come_back(visitor, company)
    me = visitor.me(replica.refresh(replica.post(LOGIN, **response)))
    assert (me["email"], me["first_name"], me["signed_up"], me["administrator"]) == (GRACE, "Grace", True, False)
    assert visitor.refusal("post", LOGIN, 403, **response)["code"] == "provider_refused"
    visitor.log_in(GRACE, "", 401)

    assert log_in(visitor, company, email="moved@example.com")["user"]["email"] == GRACE
    assert log_in(visitor, other, email="other@example.com")["user"]["id"] != me["id"]
    assert refused(visitor, company, 409, sub="2") == "account_exists"
    envelope(visitor.admin.put(f"/users/{me['id']}", json={"active": 0}), 200)
    assert refused(visitor, company, 401) is None
    envelope(visitor.admin.delete(f"/users/{me['id']}"), 200)
    assert log_in(visitor, company)["user"]["id"] != me["id"]


def test_only_its_owner_links_an_account_with_an_equal_address(visit, store, company):
    visitor = visit(**store, **company.settings)
    user, stranger = visitor.add_user(GRACE.upper()), visitor.log_in(visitor.add_user()["email"])
    assert refused(visitor, company, 409) == "account_exists"
    session = visitor.log_in(GRACE)
    access, stale = session["access_token"], visitor.refresh(session)["access_token"]
    assert visitor.refusal("post", LINK, 403, stale, **come_back(visitor, company))["code"] == "fresh_login_required"
    visitor.post(LINK, access=access, **come_back(visitor, company))
    visitor.read_mail(user["email"], "The way you log in")
    assert log_in(visitor, company)["user"]["id"] == user["id"]
    for token, subject in ((stranger["access_token"], "1"), (access, "2")):
        assert (
            visitor.refusal("post", LINK, 409, token, **come_back(visitor, company, sub=subject))["code"]
            == "identity_taken"
        )
    identities = visitor.request("get", "/me/credentials", 200, access)["identities"]
    assert identities == [{"issuer": company.issuer, "subject": "1", "provider": "company"}]

    assert visitor.refusal("delete", f"{LINK}/company", 403, stale)["code"] == "fresh_login_required"
    envelope(visitor.http.delete(f"{LINK}/company", headers=bearer(access)), 200)
    assert refused(visitor, company, 409) == "account_exists"
    only = log_in(visitor, company, email="only@example.com")["access_token"]
    assert visitor.refusal("delete", f"{LINK}/company", 409, only)["code"] == "last_credential"


def test_the_rules_of_sign_up_apply_and_reveal_no_account(visit, company):
    closed, visitor = visit(FLEXI_AUTHENTICATION_SIGN_UP="false", **company.settings), visit(**company.settings)
    for each in (closed, visitor):
        each.add_user(GRACE)
    for email in (GRACE, "new@example.com"):
        assert refused(closed, company, 403, email=email) == "identity_not_linked"
        for verified in (False, None, "false", 1):
            assert refused(visitor, company, 403, email=email, email_verified=verified) == "email_not_verified"
    for email in (None, "a@example.com,b@example.com", 7):
        assert refused(visitor, company, 403, email=email) == "email_not_verified"
    company.userinfo = {"sub": "2", "email": "info@example.com", "email_verified": True}
    assert refused(visitor, company, 403, email=None) == "email_not_verified"
    assert log_in(visitor, company, sub="2", email=None)["user"]["email"] == "info@example.com"
    company.userinfo = {"sub": "3", "email": "okta@example.com", "email_verified": True}
    thin = {"email": "okta@example.com", "email_verified": None}
    assert refused(visitor, company, 403, sub="4", **thin) == "email_not_verified"
    assert log_in(visitor, company, sub="3", **thin)["user"]["email"] == "okta@example.com"
    closed.post(LINK, access=closed.log_in(GRACE)["access_token"], **come_back(closed, company))
    log_in(closed, company)

    keys_only = visit(FLEXI_BROKER_AUTH_CALLERS="keys", **company.settings)
    keys_only.post(START, 401, provider="company")
    keys_only.post(LOGIN, 401, **come_back(visitor, company))


def test_a_response_works_only_in_its_browser_and_at_its_providers_address(visit, company, other):
    other.metadata["authorization_response_iss_parameter_supported"] = True
    visitor = visit(**company.settings, **other.settings)
    mine, theirs = come_back(visitor, company), come_back(visitor, company)
    for url in (
        theirs["url"],
        mine["url"].replace("/login/company", "/login/other") + f"&iss={other.issuer}",
        mine["url"] + f"&iss={other.issuer}",
        re.sub(r"code=[^&]*", "error=access_denied", mine["url"]),
    ):
        assert visitor.refusal("post", LOGIN, 403, **mine | {"url": url})["code"] == "provider_refused"
    assert refused(visitor, other, 403) == "provider_refused", "it has promised iss"
    assert "/token" not in company.paths + other.paths
    injected = mine["url"].replace(query_of(mine["url"])["code"][2:], query_of(theirs["url"])["code"][2:])
    assert "invalid_grant" in visitor.refusal("post", LOGIN, 403, **mine | {"url": injected})["message"]
    for url in ("https://app.example.com/login/company/", "https://app.example.com/login/company?next=/", ""):
        visitor.post(START, 400, provider="company", return_url=url)
    visitor.post(START, 404, provider="unknown")
    visitor.post(LOGIN, 400, **mine | {"login_token": "login_"})
    visitor.post(LOGIN, **mine | {"url": mine["url"] + "#_=_"})


def test_a_bad_id_token_logs_nobody_in(visit, company):
    visitor, now = visit(**company.settings), int(time.time())
    foreign = rsa.generate_private_key(65537, 2048)
    cases = [
        *({name: None} for name in ("iss", "aud", "exp", "nonce", "sub")),
        *({name: "another"} for name in ("iss", "aud", "azp", "exp", "nonce")),
        {"aud": [CLIENT_ID, "another"]},
        {"aud": [CLIENT_ID, "another"], "azp": "another"},
        {"aud": ["one", "another"], "azp": CLIENT_ID},
        {"exp": now - 120},
        {"nbf": now + 600},
        {"sub": ""},
        {"sub": "x" * 256},
        {"sign": lambda claims: jwt.encode(claims, None, "none")},
        {"sign": lambda claims: jwt.encode(claims, company.jwk["n"], "HS256", {"kid": company.key_id})},
        {"sign": lambda claims: jwt.encode(claims, foreign, "RS256", {"kid": company.key_id})},
        {"sign": lambda claims: company.sign(claims).rpartition(".")[0] + "."},
        {"sign": lambda _: "not a token"},
        {"sign": lambda _: None},
    ]
    for case in cases:
        assert refused(visitor, company, 403, **case) == "provider_refused", case
    assert visitor.events(client=visitor.ip) == ["provider_login_failed"] * len(cases)
    company.use_key(rsa.generate_private_key(65537, 1024), "RS256")
    assert refused(visitor, company, 403) == "provider_refused"
    company.use_key(ec.generate_private_key(ec.SECP256R1()), "ES256")
    log_in(visitor, company, aud=[CLIENT_ID], azp=CLIENT_ID, exp=now + 300.5, email_verified="true")
    log_in(visitor, company, aud=["project", CLIENT_ID], azp=CLIENT_ID)


def test_a_directory_without_email_verified_or_basic_authentication(visit, company):
    company.metadata["token_endpoint_auth_methods_supported"] = ["client_secret_post"]
    visitor = visit(FLEXI_AUTHENTICATION_PROVIDERS_COMPANY_TRUST_EMAIL="true", **company.settings)
    visitor.add_user("taken@example.com")
    assert refused(visitor, company, 409, email="taken@example.com", email_verified=None) == "account_exists"
    assert log_in(visitor, company, email_verified=None)["user"]["email"] == GRACE


@pytest.mark.parametrize(
    "member, value", [("issuer", "https://login.example.com/{tenantid}"), ("jwks_uri", "ftp://127.0.0.1/keys")]
)
def test_a_bad_discovery_document_is_not_used(visit, company, member, value):
    company.metadata[member] = value
    visitor = visit(**company.settings)
    assert "provider is not available" in visitor.post(START, 503, provider="company")
    eventually(lambda: "discovery document" in visitor.server.log(), "the log has the reason")


@pytest.mark.parametrize(
    "name, value",
    [
        ("issuer", "http://login.example.com"),
        ("client_id", ""),
        ("return_urls", "http://app.example.com/"),
        ("return_urls", RETURN_URL),
    ],
)
def test_unsafe_settings_are_refused(name, value):
    first = provider_settings("a", "https://a.example.com", RETURN_URL)
    second = provider_settings("b", "https://b.example.com", f"{RETURN_URL}/b")
    assert "with+signs" not in run_ok("print-config", settings=first | second).stdout
    done = run_cli(
        "check-config", settings=first | second | {f"FLEXI_AUTHENTICATION_PROVIDERS_B_{name.upper()}": value}
    )
    assert done.returncode != 0 and f"authentication.providers.b.{name}" in done.stderr


@pytest.mark.timing
def test_a_provider_that_hangs_delays_no_other_login(visit, company, other):
    visitor = visit(**company.settings, **other.settings)
    user, responses = visitor.add_user(), [come_back(visitor, company) for _ in range(30)]
    company.answering.clear()
    with concurrent.futures.ThreadPoolExecutor(len(responses)) as pool:
        hanging = [pool.submit(visitor.http.post, LOGIN, json=response) for response in responses]
        assert next(concurrent.futures.as_completed(hanging)).result().status_code == 503, "its queue is bounded"
        visitor.log_in(user["email"])
        log_in(visitor, other, email="other@example.com")
        assert sum(not login.done() for login in hanging) >= 16
        company.answering.set()
    log_in(visitor, company)


def test_a_provider_skips_no_second_factor_and_makes_no_old_login_fresh(visit, store, company):
    visitor = visit(
        FLEXI_AUTHENTICATION_TOTP="true", FLEXI_AUTHENTICATION_TOTP_ROLES="staff", **store, **company.settings
    )
    old = log_in(visitor, company, auth_time=int(time.time()) - 3600)
    assert visitor.refusal("post", "/me/totp", 403, old["access_token"])["code"] == "fresh_login_required"
    assert query_of(visitor.post(START, provider="company", fresh=True)["url"])["max_age"] == "60"

    visitor.set_roles(old["user"], "staff")
    response = come_back(visitor, company)
    secret = visitor.refusal("post", LOGIN, 401, **response)["data"]["totp_secret"]
    codes = visitor.post(LOGIN, **response, totp_secret=secret, otp=totp_code(secret))["recovery_codes"]
    response = come_back(visitor, company)
    for otp, code in (("", "otp_required"), ("12345", "otp_wrong")):
        assert visitor.refusal("post", LOGIN, 401, **response, otp=otp)["code"] == code
    visitor.me(visitor.post(LOGIN, **response, otp=totp_code(secret, 1)))
    assert visitor.refusal("post", LOGIN, 403, **response, otp=codes[0])["code"] == "provider_refused"


def test_exports_and_backups_carry_identities(visit, store, company, tmp_path):
    source, target = (visit(FLEXI_EXAMPLE_USER="no", **company.settings, **where) for where in ({}, store))
    user = source.add_user()
    source.post(LINK, access=source.log_in(user["email"])["access_token"], **come_back(source, company))
    run_ok("export", "users", tmp_path / "first", "--from", place_of(source))
    run_ok("import", tmp_path / "first", "--to", place_of(target))
    run_ok("export", "users", tmp_path / "second", "--from", place_of(target))
    lines = [json.loads(line) for line in (tmp_path / "second").read_text().splitlines()]
    assert [line["identities"] for line in lines if line["type"] == "restriction"] == [{company.issuer: "1"}]
    run_ok("backup", tmp_path / "saved.db", "--data-dir", source.server.data_dir)
    run_ok("restore", tmp_path / "saved.db", "--data-dir", tmp_path / "restored")
    for visitor in (target, visit(FLEXI_DATA_DIR=tmp_path / "restored", **company.settings)):
        assert log_in(visitor, company)["user"]["id"] == user["id"]


def test_an_identity_does_not_pass_to_the_next_user_of_an_id(visit, pg_database, company):
    visitor = visit(DSN=pg_database.dsn, FLEXI_EXAMPLE_USER="no", **company.settings)
    former = log_in(visitor, company)["user"]["id"]
    pg_database.run(
        f"TRUNCATE users; INSERT INTO users (id, email, user_active) VALUES ({former}, 'next@example.com', 1)"
    )
    assert log_in(visitor, company)["user"]["email"] == GRACE


def check_real_provider(visitor, issuer, submit):
    """`submit` fills in the provider's page, and returns the response."""
    ids = set()
    for fresh in (False, True):
        started = visitor.post(START, provider="company", fresh=fresh)
        with http_client(issuer) as browser:
            response = browser.get(started["url"])
            while not (url := response.headers.get("location", "")).startswith(RETURN_URL):
                response = browser.get(response.url.join(url)) if url else submit(browser, response)
        session = visitor.post(LOGIN, login_token=started["login_token"], url=url)
        assert (session["user"]["email"], session["user"]["first_name"]) == (GRACE, "Grace")
        assert (
            "invalid_grant"
            in visitor.refusal("post", LOGIN, 403, login_token=started["login_token"], url=url)["message"]
        )
        ids.add(visitor.me(session)["id"])
    assert len(ids) == 1


@pytest.mark.extended
def test_oidc_provider(visit):
    def submit(browser, page):
        assert page.is_success, page.text
        return browser.get(page.url, params={"login": "grace"})

    with oidc_provider(RETURN_URL) as issuer:
        check_real_provider(visit(**provider_settings("company", issuer, RETURN_URL)), issuer, submit)


@pytest.mark.slow
@pytest.mark.skipif(not shutil.which("mvn"), reason="not run: Keycloak needs Java and Maven")
def test_keycloak(visit, tmp_path):
    def submit(browser, page):
        assert page.is_success and page.request.method == "GET", page.text
        action = html.unescape(re.search(r'action="([^"]+)"', page.text)[1])
        # Browsers send secure cookies to loopback, but Python does not.
        cookies = "; ".join(f"{cookie.name}={cookie.value}" for cookie in browser.cookies.jar)
        return browser.post(action, data={"username": "grace", "password": PASSWORD}, headers={"Cookie": cookies})

    with keycloak(tmp_path, RETURN_URL, PASSWORD) as issuer:
        check_real_provider(visit(**provider_settings("company", issuer, RETURN_URL)), issuer, submit)
