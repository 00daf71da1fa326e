# SPDX-License-Identifier: Apache-2.0
"""Alerts about destinations."""

import json

from flow_support import UNAVAILABLE, action, make_webhook, serve, until  # noqa: F401
from test_alerts import QUICK


def alerts_of(recipient):
    return [json.loads(request["body"]) for request in recipient.requests]


def test_a_failing_destination_does_not_hide_anothers_backlog(serve, make_webhook):
    recipient = make_webhook()
    to = [
        {"name": "down", "url": make_webhook(UNAVAILABLE).url},
        {"name": "slow", "url": make_webhook("late").url, "timeout": "1m"},
    ]
    server = serve(action(to=to), **QUICK, FLEXI_ALERTS_TO=recipient.url)
    server.send({})
    until(
        lambda: "waiting: orders@slow" in [alert["cause"] for alert in alerts_of(recipient)],
        "the slow destination has an alert",
    )
    assert "waiting: orders@down" not in [alert["cause"] for alert in alerts_of(recipient)]


def test_the_alert_of_a_removed_destination_ends(serve, make_webhook):
    recipient = make_webhook()
    server = serve(
        action(to=[{"name": "erp", "url": "http://127.0.0.1:1/in"}, "file:out"]), **QUICK, FLEXI_ALERTS_TO=recipient.url
    )
    server.send({})
    until(lambda: recipient.requests, "it alerts")
    server.reload(action(to=["file:out"]))
    server.cli("backlog", "discard", "orders@erp", "--yes")
    until(
        lambda: all({alert["cause"]: alert["over"] for alert in alerts_of(recipient)}.values()), "every alert is over"
    )


def test_a_retried_alert_keeps_its_id(serve, make_webhook):
    recipient = make_webhook()
    recipient.script.append(UNAVAILABLE)
    server = serve(action(to=[make_webhook((410, b"", {})).url]), **QUICK, FLEXI_ALERTS_TO=recipient.url)
    server.send({})
    until(lambda: len(recipient.requests) >= 2, "it is sent again")
    assert recipient.ids()[0] == recipient.ids()[1]
    until(
        lambda: any("is paused: it answered 410" in alert["text"] for alert in alerts_of(recipient)),
        "the pause has an alert",
    )
