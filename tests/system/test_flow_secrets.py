# SPDX-License-Identifier: Apache-2.0
"""Secrets are planted in every setting of a flow that can hold one, and looked for in every output."""

import json

from flow_support import action, make_webhook, serve, until  # noqa: F401
from program import run_cli
from test_alerts import QUICK

PATH_TOKEN = "T0000/B0000/planted0123456789ABCDEFG"
ROUTES = (
    "/system",
    "/system/alerts",
    "/metrics",
    "/ledger",
    "/backlogs",
    "/sources",
    "/flows",
    "/flows/messages",
    "/dlq",
    "/dlq/groups",
    "/readyz",
)
COMMANDS = (
    ["top"],
    ["dlq", "list"],
    ["dlq", "groups"],
    ["ledger"],
    ["messages", "search"],
    ["alerts", "list"],
    ["alerts", "try"],
)


def test_no_output_has_a_secret(serve, make_webhook, tmp_path):
    alerts = make_webhook((200, b"ok", {}))
    echo = make_webhook((400, b'{"message":"planted-header and planted-variable are wrong"}', {}))
    (tmp_path / "key").write_text("planted-file")
    down = "127.0.0.1:1"
    oauth = {
        "token_url": f"http://{down}/token?key=planted-query",
        "client_id": "me",
        "client_secret": "planted-client",
    }
    to = [
        f"http://{down}/services/{PATH_TOKEN}",
        f"http://me:planted-login@{down}/in?api_key=planted-query",
        f"redis://:planted-redis@{down}/stream",
        {
            "url": echo.address + "/${TOKEN}",
            "headers": {"Authorization": "Bearer planted-header", "X-Key": "${file:key}"},
        },
        {"name": "oauth", "url": f"http://{down}/oauth", "oauth": oauth},
    ]
    sources = [f"nats://me:planted-nats@{down}/subject", f"postgres://me:${{TOKEN}}@{down}/shop/orders"]
    settings = QUICK | {"TOKEN": "planted-variable", "FLEXI_ALERTS_TO": f"{alerts.address}/{PATH_TOKEN}"}
    server = serve(action(sources=sources, to=to), **settings)
    message = server.send({})
    server.expect_dead_letters(1)
    until(
        lambda: len(server.rows("destinations", "failing")) == 4 and len(server.rows("sources", "failing")) == 2,
        "the others fail",
    )
    until(lambda: len(alerts.requests) >= 6, "each cause has an alert")

    outputs = {
        path: server.http.get(path).text for path in (*ROUTES, f"/receipts/{message}", f"/flows/messages/{message}")
    }
    for command in [
        *([*each, "--url", server.url] for each in COMMANDS),
        ["print-config"],
        ["check-config", "--connect"],
    ]:
        done = run_cli(*command, cwd=tmp_path, settings=settings)
        outputs[" ".join(command)] = done.stdout + done.stderr
    server.terminate()
    outputs["alerts"] = b"".join(request["body"] for request in alerts.requests).decode()
    outputs["log"] = json.dumps(server.log())
    # The path identifies a destination, so the journal stores it.
    outputs["database"] = (
        (server.data_dir / "flexiconnect.db")
        .read_bytes()
        .decode("latin-1")
        .replace(PATH_TOKEN, "")
        .replace("/planted-variable", "")
    )
    assert all(outputs.values())
    assert {
        name: text[max(text.index("planted") - 80, 0) :][:120] for name, text in outputs.items() if "planted" in text
    } == {}
    assert "planted-variable" in echo.requests[0]["path"]
