# SPDX-License-Identifier: Apache-2.0
"""Sign-up, resets, changes of address and sessions, with the users in SQLite and in PostgreSQL."""

import contextlib
import hashlib
import json
import re
import sqlite3
from concurrent.futures import ThreadPoolExecutor

import jwt
import pytest
from account_support import (
    OTHER_PASSWORD,
    PASSWORD,
    Visitor,
    bearer,
    new_address,
    self_service_settings,
    start_ready,
)
from conftest import all_logs, embedded_only, envelope, eventually
from flow_support import action
from program import Instance
from scripted_service import Service

pytestmark = embedded_only("it chooses the database itself")
ADMINISTRATORS = ["signs-up@example.com", "moves-in@example.com", "assigned@example.com"]
RULES = {"members": {"callers": ["users"]}, "guarded": {"protected": True}, "plain": {}}


@pytest.fixture(scope="module", params=["sqlite", "postgresql"])
def server(request, tmp_path_factory):
    """`sql(statement)` runs on its users' database, where {} is the prefix of the account tables."""
    folder = tmp_path_factory.mktemp("accounts")
    with contextlib.ExitStack() as stack:
        service = stack.enter_context(contextlib.closing(Service()))
        service.always = (200, b"", {})
        (folder / "actions.toml").write_text("".join(action(name, url=service.url, **RULES[name]) for name in RULES))
        settings = self_service_settings(folder) | {
            "FLEXI_CONFIG": folder / "actions.toml",
            "FLEXI_MAIL_DELIVERY": "mailbox",
            "FLEXI_AUTHENTICATION_ADMINISTRATORS": ",".join(ADMINISTRATORS),
            "FLEXI_AUTHENTICATION_LOCKOUT_FREE_FAILURES": 3,
            "FLEXI_AUTHENTICATION_LOCKOUT_FIRST_DELAY": "10m",
            "FLEXI_AUTHENTICATION_LOCKOUT_FAILURES_PER_CLIENT": 12,
            "FLEXI_AUTHENTICATION_MAILS_PER_ADDRESS": 3,
            "FLEXI_AUTHENTICATION_MAILS_PER_CLIENT": 8,
        }
        instance = Instance(folder, settings=settings)
        if request.param == "postgresql":
            postgresql = request.getfixturevalue("postgresql")
            name = postgresql.add_database()
            stack.callback(postgresql.delete_database, name)
            instance.settings["DSN"] = postgresql.dsn_of(name)
            instance.sql = lambda statement: postgresql.run(name, statement.format("flexi_account_"))
        else:
            instance.sql = lambda statement: run_sqlite(instance, statement.format("account_"))
        start_ready(instance)
        stack.callback(instance.terminate)
        yield instance


def run_sqlite(instance, statement):
    with contextlib.closing(sqlite3.connect(instance.data_dir / "flexiconnect.db", timeout=20)) as database, database:
        return database.execute(statement).fetchall()


@pytest.fixture
def visitor(server):
    with contextlib.closing(Visitor(server)) as opened:
        yield opened


@pytest.fixture
def stranger(server):
    with contextlib.closing(Visitor(server)) as opened:
        yield opened


def test_only_the_owner_of_an_address_creates_its_account(server, visitor, stranger):
    email = new_address()
    assert "takes no password" in stranger.post("/account/sign-up", 400, email=email, password=OTHER_PASSWORD)
    stranger.post("/account/sign-up", email=email, first_name="Buy pills")
    mail = visitor.read_mail(email, "Confirm")
    assert "pills" not in mail["source"] and "expires in 1 hour" in mail["plain"]
    assert 'href="https://app.example.com/account/link#action=confirm&amp;token=link_' in mail["html"]
    token = visitor.sign_up_token(email, first_name="Ada", last_name="King")
    assert not server.sql(f"SELECT id FROM users WHERE email = '{email}'"), "no other program can see it yet"
    visitor.log_in(email, status=401)

    for weak in ("short", "password123", email):
        visitor.post("/account/confirm", 400, token=token, password=weak)
    visitor.post("/account/reset-password", 401, token=token, password=PASSWORD)
    user = visitor.post("/account/confirm", token=token, password=PASSWORD, last_name="Lovelace")
    assert (user["email"], user["first_name"], user["last_name"], user["active"]) == (email, "Ada", "Lovelace", 1)
    assert visitor.me(visitor.log_in(email)) == user | {"signed_up": True, "administrator": False}

    visitor.admin.delete(f"/users/{user['id']}")
    for used in (token, re.search(r"link_\w+", mail["plain"])[0]):
        visitor.post("/account/confirm", 401, token=used, password=OTHER_PASSWORD)


def test_a_link_that_is_used_at_once_works_once(visitor):
    email = new_address()

    def statuses(path, token):
        with ThreadPoolExecutor(4) as pool:
            uses = pool.map(lambda n: visitor.http.post(path, json={"token": token, "password": PASSWORD + n}), "abcd")
            return sorted(response.status_code for response in uses)

    assert statuses("/account/confirm", visitor.sign_up_token(email)) == [200, 401, 401, 401]
    assert statuses("/account/reset-password", visitor.reset_token(email)) == [200, 401, 401, 401]


def test_answers_do_not_show_who_has_an_account(visitor):
    known, disabled, unknown = visitor.add_user()["email"], visitor.add_user(active=0)["email"], new_address()
    for path in ("/account/forgot-password", "/account/sign-up"):
        assert len({visitor.post(path, email=email) for email in (unknown, disabled, known.upper())}) == 1
    token = visitor.read_token(known, "already have an account")
    visitor.read_mail(known, "Reset")
    visitor.read_mail(unknown, "Confirm")
    assert visitor.unread_mails(disabled) == visitor.unread_mails(unknown) == []
    visitor.post("/account/confirm", 401, token=token, password=OTHER_PASSWORD)
    visitor.post("/account/reset-password", token=token, password=OTHER_PASSWORD)


def test_a_reset_ends_sessions_links_and_the_lockout(visitor):
    email, moved = visitor.add_user()["email"], new_address()
    session = visitor.log_in(email)
    change, earlier, token = visitor.new_email_token(session, moved), *(visitor.reset_token(email) for _ in "ab")
    for password in ("wrong", "wrong", "wrong", PASSWORD):
        visitor.log_in(email, password, 401)
    visitor.post("/account/reset-password", token=token, password=OTHER_PASSWORD)
    visitor.log_in(email, OTHER_PASSWORD)
    visitor.log_in(email, PASSWORD, 401)
    visitor.me(session, 401)
    visitor.refresh(session, 401)
    visitor.post("/account/confirm-email", 401, token=change, current_password=PASSWORD)
    for used in (earlier, token):
        visitor.post("/account/reset-password", 401, token=used, password=PASSWORD)
    assert "link_" not in visitor.read_mail(email, "password was changed")["source"]


@pytest.mark.parametrize(
    "change",
    [
        "UPDATE users SET user_active = 0 WHERE id = ID",
        "UPDATE users SET email = 'x' || email WHERE id = ID",
        "UPDATE users SET password = '$2a$12$1zGLuYDDNvATh4RA4avbKuheAMpb1svexSzrQm7up.bnpwQHs0jNe' WHERE id = ID",
        "DELETE FROM users WHERE id = ID",
        "UPDATE {}links SET expires_at = 1 WHERE user_id = ID",
    ],
    ids=["disabled", "address", "password", "deleted", "expired"],
)
def test_links_end_whichever_program_changes_the_user(server, visitor, change):
    user = visitor.add_user()
    reset, move = (
        visitor.reset_token(user["email"]),
        visitor.new_email_token(visitor.log_in(user["email"]), new_address()),
    )
    server.sql(change.replace("ID", str(user["id"])))
    before = server.sql("SELECT * FROM users ORDER BY id")
    visitor.post("/account/reset-password", 401, token=reset, password=OTHER_PASSWORD)
    visitor.post("/account/confirm-email", 401, token=move, current_password=PASSWORD)
    assert server.sql("SELECT * FROM users ORDER BY id") == before


def test_disabling_a_user_ends_sessions_and_links_permanently(visitor):
    user = visitor.add_user()
    session, token = visitor.log_in(user["email"]), visitor.reset_token(user["email"])
    for active in (0, 1):
        envelope(visitor.admin.put(f"/users/{user['id']}", json={"active": active}), 200)
        visitor.me(session, 401)
        visitor.refresh(session, 401)
        visitor.post("/account/reset-password", 401, token=token, password=OTHER_PASSWORD)


@pytest.mark.parametrize("set_by_sql", [0, 1])
def test_no_token_revives_if_another_program_disables_or_enables_its_user(server, visitor, set_by_sql):
    user = visitor.add_user()
    login = visitor.http.post("/authenticate", json={"email": user["email"], "password": PASSWORD})
    session = visitor.log_in(user["email"])
    for active in (0, 1):
        if active == set_by_sql:
            server.sql(f"UPDATE users SET user_active = {active} WHERE id = {user['id']}")
        else:
            envelope(visitor.admin.put(f"/users/{user['id']}", json={"active": active}), 200)
    visitor.me({"access_token": login.headers["x-flexi-token"]}, 401)
    visitor.refresh(session, 401)
    visitor.me(visitor.log_in(user["email"]))


def test_a_login_ends_the_clients_earlier_session(visitor):
    email = visitor.add_user()["email"]
    earlier, other_device = visitor.log_in(email), visitor.log_in(email)
    visitor.post("/account/login", 401, email=email, password="wrong", refresh_token=earlier["refresh_token"])
    visitor.me(earlier)
    for token in (earlier["refresh_token"], earlier["refresh_token"], "damaged", None):
        visitor.me(visitor.post("/account/login", email=email, password=PASSWORD, refresh_token=token))
        visitor.me(earlier, 401)
    visitor.refresh(earlier, 401)
    visitor.me(other_device)


def test_failed_logins_are_limited_across_accounts(visitor, stranger):
    credentials = {"email": visitor.add_user()["email"], "password": PASSWORD}
    for _ in range(12):
        stranger.log_in(new_address(), status=401)
    for path in ("/account/login", "/authenticate"):
        assert "too many logins" in stranger.post(path, 401, **credentials)
    visitor.log_in(**credentials)


def test_a_new_address_needs_the_password_and_a_confirmation(visitor):
    old, new, taken, contested = visitor.add_user()["email"], new_address(), visitor.add_user()["email"], new_address()
    session = visitor.log_in(old)
    access = session["access_token"]
    visitor.post("/me/email", 403, access, email=new, current_password="wrong")
    assert "/me/email" in visitor.request("put", "/me", 400, access, email=new)
    visitor.post("/me/email", 200, access, email=taken, current_password=PASSWORD)
    late = visitor.new_email_token(session, contested)
    visitor.add_user(contested.upper())
    visitor.post("/account/confirm-email", 401, token=late, current_password=PASSWORD)
    token, reset = visitor.new_email_token(session, new), visitor.reset_token(old)
    assert visitor.me(session)["email"] == old

    visitor.post("/account/confirm-email", token=token, current_password=PASSWORD)
    assert visitor.me(session)["email"] == visitor.log_in(new)["user"]["email"] == new
    visitor.post("/account/confirm-email", 401, token=token, current_password=PASSWORD)
    visitor.post("/account/reset-password", 401, token=reset, password=OTHER_PASSWORD)
    visitor.read_mail(old, "address was changed")
    assert visitor.unread_mails(taken) == []


def test_the_owner_of_an_address_cannot_confirm_it_for_a_strangers_account(visitor, stranger):
    email, account = new_address(), stranger.sign_up()
    session = stranger.log_in(account["email"])
    token = stranger.new_email_token(session, email)
    assert "current_password" in visitor.post("/account/confirm-email", 400, token=token)
    for status in (403, 403, 403, 429):
        visitor.post("/account/confirm-email", status, token=token, current_password=OTHER_PASSWORD)
    assert stranger.me(session)["email"] == account["email"]
    stranger.log_in(email, status=401)


def test_users_change_their_own_names_only(visitor):
    access = visitor.log_in(visitor.add_user(first_name="Ada", last_name="King")["email"])["access_token"]
    changed = visitor.request("put", "/me", 200, access, last_name="O'Lövelace")
    assert (changed["first_name"], changed["last_name"]) == ("Ada", "O'Lövelace")
    for bad in ({"id": 1}, {"active": 1}, {"first_name": "a\nb"}, {"last_name": "x" * 256}):
        visitor.request("put", "/me", 400, access, **bad)


def age_rotations(server, user):
    for session_id, rotations in server.sql(f"SELECT id, rotations FROM {{}}sessions WHERE user_id = {user['id']}"):
        long_ago = re.sub(r"\d+:", "1:", rotations)
        server.sql(f"UPDATE {{}}sessions SET rotations = '{long_ago}' WHERE id = '{session_id}'")


@pytest.mark.parametrize("logs_out_with", ["previous", "successor"])
def test_a_lost_response_to_a_refresh_logs_nobody_out(server, visitor, logs_out_with):
    user = visitor.add_user()
    first = visitor.log_in(user["email"])
    lost = visitor.refresh(first)
    age_rotations(server, user)
    for _ in range(10):
        previous = visitor.refresh(first)
        assert previous["refresh_token"] == lost["refresh_token"]
    visitor.me(previous)
    successor = visitor.refresh(previous)
    assert visitor.refresh(first)["refresh_token"] == successor["refresh_token"], "a slower tab"

    tokens = {"previous": previous, "successor": successor}
    visitor.post("/account/logout", refresh_token=tokens[logs_out_with]["refresh_token"])
    for token in tokens.values():
        visitor.refresh(token, 401)
    assert "refresh_token_reused" not in visitor.events(user=user["id"])


def test_tabs_share_a_session_and_later_reuse_ends_it(server, visitor):
    user = visitor.add_user()
    first, other_device = visitor.log_in(user["email"]), visitor.log_in(user["email"])
    with ThreadPoolExecutor(6) as pool:
        tabs = list(pool.map(visitor.refresh, [first] * 6))
    assert len({tab["refresh_token"] for tab in tabs} - {first["refresh_token"]}) == 1
    latest = visitor.refresh(tabs[0])
    assert visitor.refresh(first)["refresh_token"] == latest["refresh_token"] != tabs[0]["refresh_token"]

    age_rotations(server, user)
    visitor.me(latest)
    visitor.refresh(first, 401)
    visitor.refresh(latest, 401)
    visitor.me(latest, 401)
    visitor.me(visitor.refresh(other_device))
    assert visitor.events(user=user["id"])[-1] == "refresh_token_reused"


def test_logouts_and_expiry_end_both_tokens(server, visitor):
    user, bystander = visitor.add_user(), visitor.log_in(visitor.add_user()["email"])
    credentials = {"email": user["email"], "password": PASSWORD}
    sessions = [visitor.log_in(user["email"]) for _ in range(5)]
    single = {"access_token": visitor.http.post("/authenticate", json=credentials).headers["x-flexi-token"]}
    third = jwt.decode(sessions[2]["access_token"], options={"verify_signature": False})["sid"]
    endings = [
        lambda: visitor.post("/account/logout", refresh_token=sessions[0]["refresh_token"]),
        lambda: visitor.post("/me/logout", access=sessions[1]["access_token"]),
        lambda: server.sql(f"UPDATE {{}}sessions SET expires_at = 1 WHERE id = '{third}'"),
    ]
    for session, end in zip(sessions, endings, strict=False):
        visitor.me(session)
        end()
        visitor.me(session, 401)
        visitor.refresh(session, 401)
    endings[0]()
    visitor.post("/me/logout", 400, single["access_token"])

    visitor.post("/me/logout-all", access=sessions[3]["access_token"])
    visitor.me(single, 401)
    visitor.me(sessions[4], 401)
    visitor.refresh(sessions[4], 401)
    visitor.me(bystander)
    visitor.me(visitor.refresh(visitor.log_in(user["email"])))
    visitor.me({"access_token": visitor.http.post("/authenticate", json=credentials).headers["x-flexi-token"]})


def test_a_changed_password_replaces_the_callers_session_and_ends_the_others(visitor):
    email = visitor.add_user()["email"]
    own, other = visitor.log_in(email), visitor.log_in(email)
    new = visitor.post("/me/password", access=own["access_token"], current_password=PASSWORD, password=OTHER_PASSWORD)
    visitor.me(visitor.refresh(new))
    visitor.refresh(own, 401)
    visitor.refresh(other, 401)
    visitor.read_mail(email, "password was changed")


def test_users_who_signed_up_reach_only_actions_that_name_users(visitor):
    def reached(user):
        headers = bearer(visitor.log_in(user["email"])["access_token"])
        statuses = {
            name: visitor.http.post("/handle", json={"action": name, name: {}}, headers=headers).status_code
            for name in (*RULES, "users.list")
        }
        assert set(statuses.values()) <= {202, 403}
        return {name for name, status in statuses.items() if status == 202}

    assert reached(visitor.sign_up()) == {"members"}
    assert reached(visitor.add_user()) == {"members", "guarded"}


def test_a_chosen_address_administers_only_after_a_grant(visitor):
    def administers(email):
        return visitor.http.get("/users", headers=bearer(visitor.log_in(email)["access_token"])).is_success

    signs_up, moves_in, assigned = ADMINISTRATORS
    mover = visitor.add_user()
    token = visitor.new_email_token(visitor.log_in(mover["email"]), moves_in)
    visitor.post("/account/confirm-email", token=token, current_password=PASSWORD)
    for user in (visitor.sign_up(signs_up), mover | {"email": moves_in}):
        envelope(visitor.admin.put(f"/users/{user['id']}", json=user), 200)
        envelope(visitor.admin.post(f"/users/{user['id']}/grant", json={"email": new_address()}), 409)
        assert not administers(user["email"])
        envelope(visitor.admin.post(f"/users/{user['id']}/grant", json={"email": user["email"]}), 200)
        assert administers(user["email"])
    envelope(visitor.admin.put(f"/users/{visitor.sign_up()['id']}", json={"email": assigned}), 200)
    assert administers(assigned)


def test_mails_are_limited_per_address_and_per_client(visitor, stranger):
    email = new_address()
    for spelling in (email, email.upper(), email.replace("@", "+1@")):
        stranger.post("/account/sign-up", email=spelling)
    refused = visitor.http.post("/account/sign-up", json={"email": email})
    assert refused.status_code == 429 and 3000 < int(refused.headers["retry-after"]) <= 3600
    for status in (200, 200, 200, 200, 200, 429):
        stranger.post("/account/forgot-password", status, email=new_address())
    visitor.post("/account/forgot-password", email=email)


def test_resets_for_a_similar_address_leave_the_owners_limit(visitor, stranger):
    email = visitor.add_user()["email"]
    for _ in range(3):
        stranger.post("/account/forgot-password", email=email.replace("@", "+1@"))
    for _ in range(3):
        visitor.reset_token(email)
    stranger.post("/account/forgot-password", 429, email=email.upper())


def test_an_address_is_one_recipient(visitor):
    bad = ["", "a", "a,b@example.com", "a<b@example.com>", "a@example.com;b", "a@example.com\r\nBcc: b", "a\0@b.c"]
    for email in (*bad, "a@exämple.com", "a%b.org@example.com", "x" * 65 + "@example.com", 1, None):
        assert "email" in visitor.post("/account/sign-up", 400, email=email)


def test_the_log_has_the_events_and_nothing_has_the_secrets(server, visitor):
    user = visitor.sign_up()
    visitor.log_in(user["email"], "a wrong guess", 401)
    visitor.log_in("a password in the wrong field", status=401)
    session = visitor.refresh(visitor.log_in(user["email"]))
    visitor.request("put", "/me", 200, session["access_token"], first_name="Ada")
    visitor.post("/account/reset-password", token=visitor.reset_token(user["email"]), password=OTHER_PASSWORD)
    visitor.admin.put(f"/users/{user['id']}", json={"active": 0})
    expected = {"signed_up", "login_failed", "name_changed", "reset_requested", "password_reset"}
    eventually(lambda: set(visitor.events(user=user["id"], client=visitor.ip)) == expected, "the events are logged")
    assert visitor.events(user=user["id"], caller="admin") == ["user_updated"]

    email = visitor.add_user()["email"]
    session, token = visitor.log_in(email), visitor.reset_token(email)
    receipts = [visitor.admin.get(f"/receipts/{mail}").json() for mail in visitor.seen_mails]
    tables = [server.sql(f"SELECT * FROM {{}}{table}") for table in ("links", "sessions", "tallies")]
    everything = json.dumps([all_logs(visitor.admin), receipts, tables]) + server.log_files[0].read_text()
    refresh = session["refresh_token"]
    for secret in (PASSWORD, OTHER_PASSWORD, "wrong guess", "wrong field", token[-32:], refresh[8:40], refresh[-32:]):
        assert secret not in everything


def test_administrators_search_and_page(visitor):
    def pages(**query):
        while True:
            page = envelope(visitor.admin.get("/users", params=query), 200)
            yield [user["id"] for user in page["data"]]
            if "next" not in page:
                return
            query["cursor"] = page["next"]

    ids = [visitor.add_user(first_name="Zoë", last_name=name)["id"] for name in ("Quux", "100%_", "Quuxley", "quux")]
    assert list(pages(search="zOë qUUx", limit=2)) == [[ids[0], ids[2]], [ids[3]]]
    assert list(pages(search="%_")) == [[ids[1]]]
    assert list(pages(search="' OR 1=1 --")) == [[]]
    everyone = sorted(user["id"] for user in visitor.admin.get("/users").json()["data"])
    assert [each for page in pages(limit=3) for each in page] == everyone
    assert [each for page in pages(search="@EXAMPLE.com") for each in page] == everyone


def test_sessions_and_links_keep_their_stored_format(server, visitor):
    def digest(text):
        return hashlib.sha256(text.encode()).hexdigest()

    user = visitor.add_user()
    stamp = jwt.decode(visitor.log_in(user["email"])["access_token"], options={"verify_signature": False})["stamp"]
    key, secret, salt, link, future = "a" * 32, "b" * 64, "c" * 32, "link_" + "d" * 64, 8 * 10**15
    current = f"refresh_{key}{digest(salt + secret)}"
    session = (digest(key)[:32], user["id"], stamp, digest(current), f"{future}:{salt}", future)
    server.sql(f"INSERT INTO {{}}sessions VALUES {session}")
    assert visitor.refresh({"refresh_token": f"refresh_{key}{secret}"})["refresh_token"] == current
    row = (digest(link), "reset-password", user["id"], digest(stamp + user["email"]), user["email"], "", "", future)
    server.sql(f"INSERT INTO {{}}links VALUES {row}")
    visitor.post("/account/reset-password", token=link, password=OTHER_PASSWORD)
