# SPDX-License-Identifier: Apache-2.0
"""The settings of sources and destinations: named entries, renames, retention, and secrets in addresses."""

import tomllib

import pytest
from flow_support import action, serve  # noqa: F401  fixture
from program import run_cli

ERP = {"name": "erp", "url": "file:out"}


def run_with(folder, text, command, **settings):
    (folder / "flexiconnect.toml").write_text(text)
    return run_cli(command, cwd=folder, settings=settings)


def test_printed_settings_can_be_read_again(tmp_path):
    to = [
        ERP | {"renamed_from": "old"},
        "http://127.0.0.1:1/in?tenant=a",
        {"url": "http://127.0.0.1:1/in?tenant=b", "renamed_from": "file:b"},
    ]
    printed = run_with(
        tmp_path, action(to=to, renamed_from="sales", retention=0, retention_max_bytes="2MiB"), "print-config"
    ).stdout
    orders = tomllib.loads(printed)["actions"]["orders"]
    assert (orders["to"], orders["renamed_from"], orders["retention_max_bytes"]) == (to, "sales", 2 << 20)
    assert run_with(tmp_path, printed, "print-config").stdout == printed


def test_the_environment_replaces_named_entries(tmp_path):
    printed = run_with(tmp_path, action(to=[ERP]), "print-config", FLEXI_ACTIONS_ORDERS_TO="file:a,b,file:c").stdout
    assert tomllib.loads(printed)["actions"]["orders"]["to"] == ["file:a,b", "file:c"]


@pytest.mark.parametrize(
    ("text", "problem"),
    [
        (action(to=[ERP | {"nmae": "x"}]), "unknown key"),
        (action(to=[{"name": "erp"}]), "without url"),
        (action(to=[ERP | {"name": 7}]), "not a string"),
        (action(to=[7]), "strings or tables"),
        (action(to=[ERP | {"name": "a@b"}]), "must begin with a letter"),
        (action(to=[ERP, ERP | {"url": "file:other"}]), "must be unique"),
        (action(to=[ERP, {"url": "file:other", "renamed_from": "erp"}]), "only one owner"),
        (action(to=[ERP, "file:./out"]), "twice"),
        (action(sources=["file:./out"], to=[ERP]), "a source of this action"),
        (action(sources=["file:in", "file:./in"], to=[ERP]), "listed twice"),
        (action(to=[ERP], renamed_from="orders"), "still configured"),
        (
            action(to=[ERP], renamed_from="old") + action("sales", to=[ERP], renamed_from="old"),
            "only one can take over",
        ),
        (action(to=[ERP], retention=7), "must have a unit"),
    ],
)
def test_invalid_settings_are_refused(tmp_path, text, problem):
    checked = run_with(tmp_path, text, "check-config")
    assert checked.returncode != 0
    assert problem in checked.stderr


def test_a_reload_notices_a_changed_name(serve):  # noqa: F811
    server = serve(action(to=[ERP]))
    assert server.reload(action(to=[ERP]))["data"] == {"added": [], "changed": [], "removed": [], "needs_restart": []}
    assert server.reload(action(to=[ERP | {"name": "billing"}]))["data"]["changed"] == ["orders"]
    assert [row["label"] for row in server.get("/backlogs")] == ["orders@billing"]


@pytest.mark.parametrize(
    "address",
    [
        "postgres://shop:planted@127.0.0.1:1/shop/orders",
        "https://127.0.0.1:1/in?tenant=a&api_key=planted",
        "https://127.0.0.1:1/services/T0/B0/planted0123456789ABCDEFG",
    ],
)
def test_secrets_in_addresses_are_not_printed(tmp_path, address):
    text = action(sources=["amqp://me:planted@127.0.0.1:1?queue=q"], to=[address]) + action(
        "sales", to=[ERP | {"renamed_from": address}]
    )
    printed = run_with(tmp_path, text, "print-config", FLEXI_ALERTS_TO=address)
    assert printed.returncode == 0, printed.stderr
    assert "planted" not in printed.stdout + printed.stderr
    assert '# from = ["amqp://***@127.0.0.1:1?queue=q"]  (set)' in printed.stdout


def test_an_action_with_a_signed_hook_needs_a_token_from_other_machines(serve, tmp_path):  # noqa: F811
    token = "t" * 32
    (tmp_path / "token").write_text(token)
    (tmp_path / "secret").write_text("s" * 32)
    text = action(to=[ERP], hook="github", hook_secret_file="secret")
    server = serve(text, FLEXI_ADMIN_TOKEN_FILE=tmp_path / "token")

    def status(**headers):
        return server.http.post("/handle", json={"action": "orders", "orders": {}}, headers=headers).status_code

    assert status() == 202
    assert status(Forwarded="for=unknown") == 401
    assert status(Forwarded="for=unknown", Authorization=f"Bearer {token}") == 202
    assert "protected" not in tomllib.loads(run_with(tmp_path, text, "print-config").stdout)["actions"]["orders"]
    server.reload(text + "protected = false\n")
    assert status(Forwarded="for=unknown") == 202
