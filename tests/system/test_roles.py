# SPDX-License-Identifier: Apache-2.0
"""Users' roles, and the audience and discovery document of tokens."""

import contextlib
import json
import os
import sqlite3
import subprocess

import jwt
import npm
import pytest
from account_support import PASSWORD, bearer, new_address, place_of, run_ok, store_fixture, visit_fixture  # noqa: F401
from conftest import ROOT, embedded_only, envelope
from program import run_cli
from scripted_service import Service
from test_openapi import check

pytestmark = embedded_only("it chooses the database itself")
DISCOVERY = "/.well-known/openid-configuration"
EXPRESS = """
const { auth, claimIncludes } = require("express-oauth2-jwt-bearer");
const [issuerBaseURL, ...tokens] = process.argv.slice(1);
const app = require("express")();
app.use(auth({ issuerBaseURL, audience: "shop" }));
app.get("/", claimIncludes("roles", "staff"), (request, response) => response.end());
const server = app.listen(0, "127.0.0.1", async () => {
  for (const token of tokens) {
    const headers = { Authorization: `Bearer ${token}` };
    console.log((await fetch(`http://127.0.0.1:${server.address().port}/`, { headers })).status);
  }
  process.exit();
});
"""


@pytest.fixture
def service():
    """Its `settings` make it the action `refunds`."""
    with contextlib.closing(Service()) as opened:
        opened.always = (200, b"", {})
        callers = "role:staff,role:owner"
        opened.settings = {"FLEXI_ACTIONS_REFUNDS_URL": opened.url, "FLEXI_ACTIONS_REFUNDS_CALLERS": callers}
        yield opened


def set_roles(visitor, user, roles, status=200, **options):
    response = visitor.admin.put(f"/users/{user['id']}/roles", json={"roles": roles}, **options)
    check(response, "put", "/users/{id}/roles")
    return envelope(response, status)


def roles_of(visitor, user):
    return envelope(visitor.admin.get(f"/users/{user['id']}/roles"), 200)["data"]["roles"]


def refund(visitor, session):
    headers = bearer(session["access_token"]) | {"X-Flexi-Caller-Roles": "owner"}
    return visitor.http.post("/handle", json={"action": "refunds", "refunds": {}}, headers=headers).status_code


def claims_of(session):
    return jwt.decode(session["access_token"], options={"verify_signature": False})


def test_a_role_admits_its_users_until_it_is_removed(visit, store, service):
    visitor = visit(**store, **service.settings)
    replica = visit(**store) if store else visitor
    user = visitor.sign_up()
    session = visitor.log_in(user["email"])
    assert "roles" not in claims_of(session) | visitor.me(session)
    assert refund(visitor, session) == 403
    set_roles(replica, user, ["Staff", "staff2", "administrators"])
    assert refund(visitor, session) == 403 and not visitor.me(session)["administrator"]

    set_roles(replica, user, ["staff", "billing", "staff"])
    assert refund(visitor, session) == 202
    assert [request["headers"]["x-flexi-caller-roles"] for request in service.requests] == ["billing,staff"]
    session = visitor.refresh(session)
    for shown in (visitor.me(session), claims_of(session), claims_of(visitor.log_in_without_session(user["email"]))):
        assert shown["roles"] == ["billing", "staff"]

    set_roles(replica, user, [])
    assert refund(visitor, session) == 403
    assert replica.events(user=user["id"], caller="admin") == ["roles_changed"] * 3
    access = visitor.admin.get("/system").json()["data"]["access"]["actions"]
    assert {"action": "refunds", "callers": ["role:owner", "role:staff", "administrators"], "refused": 0} in access


def test_only_its_own_action_assigns_roles(visit, service):
    visitor = visit(**service.settings)
    user = visitor.add_user()
    access = visitor.log_in(user["email"])["access_token"]
    set_roles(visitor, user, ["staff"], 403, headers=bearer(access))
    visitor.request("put", "/me", 400, access, roles=["staff"])
    visitor.post("/account/sign-up", 400, email=new_address(), roles=["staff"])
    envelope(visitor.admin.put(f"/users/{user['id']}", json={"roles": ["staff"]}), 400)
    envelope(visitor.admin.post("/users", json={"email": new_address(), "password": PASSWORD, "roles": ["staff"]}), 400)
    for name, actions, status in (("staff", ["users.update", "refunds"], 403), ("hr", ["users.set_roles"], 200)):
        key = visitor.admin.post("/keys", json={"name": name, "actions": actions}).json()["data"]["key"]
        set_roles(visitor, user, ["staff"], status, headers=bearer(key))
        assert refund(visitor, {"access_token": key}) == 403


def test_the_most_roles_fit_and_bad_ones_are_refused(visit, store, service):
    visitor = visit(**store, **service.settings)
    user = visitor.add_user("ä" * 120 + "@example.com")
    most = [f"{number:048}" for number in range(19)] + ["staff"]
    set_roles(visitor, user, most)
    for bad in (None, "staff", [1], [""], ["a,b"], ["a b"], ["a\r\n"], ["x" * 49], [*most, "more"]):
        assert "roles" in set_roles(visitor, user, bad, 400)["message"]
    set_roles(visitor, {"id": 424242}, ["staff"], 404)
    assert refund(visitor, visitor.log_in(user["email"])) == 202
    assert service.requests[0]["headers"]["x-flexi-caller-roles"] == ",".join(most)
    assert "role:NAME" in run_cli("check-config", settings={"FLEXI_BROKER_LOG_CALLERS": "role:"}).stderr


def test_the_command_sets_prints_and_clears_roles(visit, store, tmp_path):
    visitor = visit(**store)
    user = visitor.add_user()
    settings = store | {"FLEXI_ADMIN_TOKEN_FILE": tmp_path / "admin.token"}
    for place in (("--data-dir", visitor.server.data_dir), ("--url", visitor.server.url)):
        command = ("users", "roles", user["email"], *place)
        assert run_ok(*command, "--set", "staff,billing", settings=settings).stdout == "billing,staff\n"
        assert run_cli(*command, "--set", "", settings=settings).returncode != 0
        assert json.loads(run_ok(*command, "--json", settings=settings).stdout) == ["billing", "staff"]
        run_ok(*command, "--clear", settings=settings)
        assert roles_of(visitor, user) == []


def test_an_import_gives_roles_only_to_their_user_and_only_once(visit, store, tmp_path):
    source, target = visit(FLEXI_EXAMPLE_USER="no"), visit(FLEXI_EXAMPLE_USER="no", **store)
    skipped, plain, staff = (source.add_user() for _ in range(3))
    other, deleted = (target.add_user() for _ in range(2))
    for visitor, user in ((source, skipped), (source, staff), (target, deleted)):
        set_roles(visitor, user, ["staff"])
    envelope(target.admin.delete(f"/users/{deleted['id']}"), 200)
    run_ok("export", "users", tmp_path / "users", "--from", place_of(source))
    assert "1 in the file were skipped" in run_cli("import", tmp_path / "users", "--to", place_of(target)).stderr
    assert [roles_of(target, user) for user in (other, plain, staff)] == [[], [], ["staff"]]
    set_roles(target, staff, [])
    assert "2 in the file were skipped" in run_cli("import", tmp_path / "users", "--to", place_of(target)).stderr
    assert roles_of(target, staff) == []


def test_roles_keep_their_stored_format(visit, tmp_path):
    run_ok("backup", tmp_path / "saved.db", "--data-dir", visit().server.data_dir)
    with contextlib.closing(sqlite3.connect(tmp_path / "saved.db")) as database, database:
        database.execute("INSERT INTO account_states (user_id, roles) VALUES (1, 'billing,staff')")
    run_ok("restore", tmp_path / "saved.db", "--data-dir", tmp_path / "new")
    assert run_ok("users", "roles", 1, "--data-dir", tmp_path / "new").stdout == "billing,staff\n"


def test_roles_in_a_database_that_others_own_and_write(visit, pg_database):
    user = visit(DSN=pg_database.dsn, FLEXI_EXAMPLE_USER="no").sign_up()
    role = f"app_{pg_database.name}".replace("-", "_")
    pg_database.run(f"CREATE ROLE {role} LOGIN PASSWORD 'secret'")
    pg_database.run(f"GRANT ALL ON ALL TABLES IN SCHEMA public TO {role}")
    visitor = visit(DSN=pg_database.dsn_with(user=role, password="secret"))
    assert "0008_roles.sql" in set_roles(visitor, user, ["staff"], 503)["message"]
    session = visitor.log_in(user["email"])
    pg_database.run((ROOT / "schemas/postgres/0008_roles.sql").read_text())
    set_roles(visitor, user, ["staff"])
    assert visitor.me(session)["roles"] == ["staff"]

    pg_database.run(f"TRUNCATE users; INSERT INTO users (id, email) VALUES ({user['id']}, 'next@example.com')")
    assert roles_of(visitor, user) == []
    set_roles(visitor, user, ["guest"])
    assert roles_of(visitor, user) == ["guest"]


def test_there_is_no_audience_or_discovery_until_they_are_configured(visit, tmp_path):
    plain = visit()
    assert "aud" not in claims_of(plain.log_in(plain.add_user()["email"]))
    assert "token_issuer" in plain.request("get", DISCOVERY, 404)

    issuer = "https://api.example.com/v1/"
    visitor = visit(FLEXI_AUTHENTICATION_TOKEN_ISSUER=issuer, FLEXI_AUTHENTICATION_TOKEN_AUDIENCE="shop")
    response = visitor.http.get(DISCOVERY)
    check(response, "get", DISCOVERY)
    assert (response.json()["issuer"], response.json()["jwks_uri"]) == (issuer, f"{issuer}.well-known/jwks.json")
    claims = claims_of(visitor.log_in(visitor.add_user()["email"]))
    assert claims.pop("aud") == "shop"
    key = (tmp_path / "token.pem").read_text()
    for audience, status in ((None, 200), ("shop", 200), (["blog", "shop"], 200), ("blog", 401), (["blog"], 401)):
        visitor.me({"access_token": jwt.encode(claims | ({"aud": audience} if audience else {}), key, "ES256")}, status)


@pytest.mark.extended
def test_express_finds_the_key_and_checks_roles(visit):
    packages = ("express@5.3.0", "express-oauth2-jwt-bearer@1.10.0")
    modules = [npm.modules_of(name) or pytest.skip(f"not run: npm cannot install {name}") for name in packages]
    visitor = visit(FLEXI_AUTHENTICATION_TOKEN_AUDIENCE="shop")
    staff, customer, server = visitor.add_user(), visitor.add_user(), visitor.server
    set_roles(visitor, staff, ["staff"])
    sessions = [visitor.log_in(user["email"]) for user in (staff, customer)]
    server.terminate()
    server.settings["FLEXI_HTTP_LISTEN"] = f"127.0.0.1:{server.port}"
    server.settings["FLEXI_AUTHENTICATION_TOKEN_ISSUER"] = server.url
    server.start()
    tokens = [visitor.refresh(session)["access_token"] for session in sessions]
    environment = {"PATH": os.environ["PATH"], "NODE_PATH": os.pathsep.join(map(str, modules))}
    command = ["node", "--eval", EXPRESS, server.url, *tokens]
    done = subprocess.run(command, env=environment, capture_output=True, text=True, timeout=60, check=False)
    assert done.stdout.split() == ["200", "401"], done.stderr
