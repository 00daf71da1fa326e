# SPDX-License-Identifier: Apache-2.0
"""What the matrix in test_access_matrix.py does not cover: defaults that close an action, the example password, and
what operators are told."""

import hashlib
import hmac
import json

import pytest
from access_ingresses import PROXY, bearer
from conftest import EXAMPLE_USER, envelope, run_cli
from flow_support import action, expect_lines, make_webhook, received, serve, until  # noqa: F401
from test_manual import url_of

TOKEN = "token-of-the-administrator"
WITH_TOKEN = 'admin_token_file = "token"\n'
PRODUCTION = "production = true\n" + WITH_TOKEN
OPEN = "production = false\n"
ALWAYS = OPEN + "admin_token_always = true\n" + WITH_TOKEN
ARCHIVE = ["file:out.jsonl"]
TRUNCATE = {"action": "mirror", "mirror": {"op": "t", "source": {"schema": "public", "table": "invoices"}}}


@pytest.fixture(autouse=True)
def token_file(tmp_path):
    (tmp_path / "token").write_text(TOKEN)


def command(folder, text, *arguments):
    (folder / "flexiconnect.toml").write_text(text)
    return run_cli(*arguments, cwd=folder)


def callers(folder, text):
    done = command(folder, text, "access", "--json")
    assert done.returncode == 0, done.stderr
    return next(row["callers"] for row in json.loads(done.stdout) if row["action"] == "orders")


@pytest.mark.parametrize(
    "source, destination, closed",
    [
        ("postgres://127.0.0.1/shop?changes=orders", "file:out", True),
        ("mongodb://127.0.0.1/shop/orders", "file:out", True),
        ("file:in", "postgres://127.0.0.1/copy?apply=changes", True),
        ("file:in", "mongodb://127.0.0.1/copy?apply=Changes", True),
        ("postgres://127.0.0.1/shop/orders", "file:out", False),
        (None, "postgres://127.0.0.1/copy?apply=changes", False),
    ],
)
def test_database_changes_close_an_action(tmp_path, source, destination, closed):
    text = action(sources=source and [source], to=[destination])
    expected = ["local", "users", "keys", "administrators"] if closed else ["anyone"]
    assert callers(tmp_path, OPEN + text) == expected
    assert callers(tmp_path, command(tmp_path, OPEN + text, "print-config").stdout) == expected
    assert callers(tmp_path, command(tmp_path, text, "print-config").stdout) == ["local", "keys", "administrators"]
    assert "local" not in callers(tmp_path, ALWAYS + text)
    assert callers(tmp_path, OPEN + text + "protected = false") == ["anyone"]
    assert callers(tmp_path, PRODUCTION + text + "protected = false") == ["keys", "administrators"]


def test_a_stranger_cannot_empty_a_mirrors_table(serve, tmp_path, postgresql, pg_database):
    pg_database.run("CREATE TABLE invoices (id int PRIMARY KEY); INSERT INTO invoices VALUES (1)")
    (tmp_path / "in").touch()
    text = action("mirror", ["file:in"], to=[url_of(postgresql, pg_database.name) + "?apply=changes"])
    server = serve(text)
    envelope(server.http.post("/handle", json=TRUNCATE, headers=PROXY), 401)
    assert server.get("/ledger")["accepted"] == 0 and pg_database.run("SELECT id FROM invoices") == [(1,)]
    server.reload(text + "protected = false")
    envelope(server.http.post("/handle", json=TRUNCATE, headers=PROXY), 202)


@pytest.mark.parametrize(
    "text, status", [("", 202), (ALWAYS, 401), (PRODUCTION, 401), (PRODUCTION + 'example_user = "yes"', 202)]
)
def test_the_example_password_from_elsewhere(serve, text, status):
    server = serve(text)
    for via in ("inproc", "http", "grpc", "amqp"):
        envelope(server.post(EXAMPLE_USER, "auth", via=via), 202)
    assert "was used from another machine" not in server.log()
    for login in (EXAMPLE_USER, EXAMPLE_USER | {"email": "ADMIN@Example.com"}):
        envelope(
            server.http.post(
                "/authenticate", json=login, headers=PROXY | {"X-Flexi-Client": "127.0.0.1", "X-Flexi-Id": "a"}
            ),
            status,
        )
        envelope(server.http.post("/handle", json={"action": "auth", "auth": login}, headers=PROXY), status)
    assert (
        server.log().count("was used from another machine" if status == 202 else "the example password is refused") == 1
    )

    changed = {"password": "correct horse battery"}
    assert server.users("reset-password", "1", stdin=changed["password"]).returncode == 0
    envelope(server.http.post("/authenticate", json=EXAMPLE_USER | changed, headers=PROXY), 202)


def deliver(server, secret, body=b'{"n":1}'):
    signature = hmac.new(secret.encode(), body, hashlib.sha256).hexdigest()
    return server.http.post(
        "/hooks/orders",
        content=body,
        headers=PROXY | {"X-GitHub-Delivery": "1", "X-Hub-Signature-256": f"sha256={signature}"},
    )


def test_hooks_and_the_page_stay_open_and_flows_keep_their_services(serve, tmp_path):
    closed = '[broker.log]\ncallers = ["nobody"]\n' + action(
        hook="github", hook_secret_file="token", callers=["nobody"], to=ARCHIVE
    )
    server = serve(PRODUCTION + closed + action("form", hook="open", to=["log:"]))
    for path in ("/", "/app/app.js", "/openapi.yaml"):
        assert server.http.get(path, headers=PROXY).status_code == 200
    assert (
        deliver(server, TOKEN).status_code == server.http.post("/hooks/form", json={"message": "hi"}).status_code == 200
    )
    expect_lines(tmp_path / "out.jsonl", ['{"n":1}'])
    until(lambda: server.http.get("/logs", headers=bearer(TOKEN)).json().get("data"), "the flow has logged")
    envelope(server.post({}, "form"), 401)
    assert envelope(server.http.post("/", headers=bearer(TOKEN)), 200)["message"] == "Hit the broker"


def test_refusals_are_counted_logged_and_alerted(serve, make_webhook):
    receiver = make_webhook()
    alerts = f'[alerts]\nto = ["{receiver.address}"]\nafter = 0\ninterval = "50ms"\n'
    server = serve(alerts + action(hook="github", hook_secret_file="token", hook_max_body_bytes=1024, to=ARCHIVE))
    assert server.get("/flows")[0]["refused"] == 0
    assert [deliver(server, "wrong").status_code for _ in range(20)] == [401] * 20
    until(
        lambda: any("requests for orders were refused" in text and "signature" in text for text in received(receiver)),
        "an alert is sent",
    )
    envelope(server.http.post("/handle", json={"action": "orders", "orders": 1}, headers=PROXY), 401)
    assert deliver(server, TOKEN, b"x" * 2000).status_code == 413

    (flow,) = server.get("/flows")
    assert flow["refused"] == 22 and flow["refusing"] and "hook_max_body_bytes" in flow["last_refusal"]
    assert 'flexi_access_refused_total{action="orders"} 22' in server.http.get("/metrics").text
    assert server.log().count('"request refused"') == 1
    assert "22 refused" in server.cli("flows", "list") and "refused  orders  22" in server.cli("status")


def test_unknown_names_reveal_nothing_and_create_no_labels(serve):
    server = serve(PRODUCTION)
    for number in range(5):
        envelope(server.post({}, f"guess{number}"), 401)
        envelope(server.http.post(f"/hooks/guess{number}"), 404)
    metrics = server.http.get("/metrics", headers=bearer(TOKEN)).text
    assert 'flexi_access_refused_total{action="(other)"} 5' in metrics and "guess" not in metrics


def test_a_reload_changes_the_callers(serve):
    server = serve(action(to=ARCHIVE))
    for rule, status in ((["nobody"], 403), (["keys"], 401), (["anyone"], 202)):
        server.reload(action(to=ARCHIVE, callers=rule))
        envelope(server.post({}), status)


def test_an_empty_variable_opens_nothing(serve):
    envelope(serve(action(to=ARCHIVE, callers=["nobody"]), FLEXI_ACTIONS_ORDERS_CALLERS="").post({}), 403)


def test_what_is_open_is_listed(serve, tmp_path):
    actions = action(hook="open", to=ARCHIVE) + action("secret", protected=True, to=["file:other"])
    listing = "without a credential: log, mail, orders, /hooks/orders (to require keys, set production"
    assert "open to" not in command(tmp_path, actions, "check-config").stdout
    public = '[grpc]\nlisten = "0.0.0.0:50001"\n' + actions
    assert listing in command(tmp_path, OPEN + public, "check-config").stdout
    assert "credential: /hooks/orders\n" in command(tmp_path, public, "check-config").stdout
    sources = action(
        "logs", ["syslog://0.0.0.0:5514", "syslog://127.0.0.1:5515", "otlp://0.0.0.0:4318?token=abc"], to=["log:"]
    )
    assert (
        "credential: syslog://0.0.0.0:5514, /hooks/orders\n"
        in command(tmp_path, PRODUCTION + actions + sources, "check-config").stdout
    )
    server = serve(ALWAYS + actions)
    assert listing in server.log()
    assert server.http.get("/system", headers=bearer(TOKEN)).json()["data"]["access"]["open"] == [
        "log",
        "mail",
        "orders",
        "/hooks/orders",
    ]


def test_local_commands_take_the_token_from_the_settings(serve, tmp_path):
    server = serve(PRODUCTION)
    assert run_cli("status", cwd=tmp_path, settings={"FLEXI_HTTP_LISTEN": f"127.0.0.1:{server.port}"}).returncode == 0
    assert "401" in run_cli("status", "--url", server.url, cwd=tmp_path).stderr, (
        "another server is not shown this one's token"
    )


@pytest.mark.parametrize(
    "text, role, problem",
    [
        (action(to=ARCHIVE, callers=["shop"]), [], "key:NAME"),
        (action(to=ARCHIVE, callers=["anyone", "users"]), [], "must be the only entry"),
        (action(to=ARCHIVE, callers=["anyone"], protected=True), [], "conflicts with protected"),
        (action(to=ARCHIVE, callers=["key:fxk_" + "0" * 48]), [], "write its name instead"),
        (action(to=ARCHIVE) + "production = true", [], "move it above"),
        (action(to=ARCHIVE, callers=[]), [], "is empty"),
        ("production = true", ["--role", "broker"], "admin_token_file: is required"),
        (OPEN + '[broker.mail]\ncallers = ["keys"]', ["--role", "mail"], "admin_token_file: is required"),
        ("", ["--role", "broker"], "admin_token_file: is required"),
        (action(to=ARCHIVE, max_delayed_per_user=1), [], "users cannot delay a flow"),
    ],
)
def test_mistakes_in_the_settings(tmp_path, text, role, problem):
    done = command(tmp_path, text, "check-config", *role)
    assert done.returncode == 1 and problem in done.stderr, done.stderr
