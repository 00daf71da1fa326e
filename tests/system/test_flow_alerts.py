# SPDX-License-Identifier: Apache-2.0
"""Alerts about destinations."""

import json
import socket

import pytest
from flow_support import UNAVAILABLE, action, make_webhook, serve, until  # noqa: F401
from test_alerts import QUICK
from waiting import eventually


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


def test_a_reload_ends_no_alert_but_a_delivery_does(serve, make_webhook):
    recipient, erp = make_webhook(), make_webhook(UNAVAILABLE)
    server = serve(action(to=[{"name": "erp", "url": erp.url}]), **QUICK, FLEXI_ALERTS_TO=recipient.url)
    server.send({})
    until(lambda: recipient.requests, "it alerts")
    blocked = make_webhook("late")
    server.reload(action(to=[{"name": "erp", "url": blocked.url, "timeout": "1m"}]))
    until(lambda: blocked.requests, "another attempt has begun")
    assert server.rows("destinations", "failing")
    blocked.release.set()
    until(lambda: alerts_of(recipient)[-1]["over"], "the alert is over")
    assert [alert["over"] for alert in alerts_of(recipient)] == [False, True]


@pytest.mark.slow
def test_the_alert_of_a_job_lasts_while_it_is_retried(serve, make_webhook):
    recipient = make_webhook()
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        source = f"postgres://127.0.0.1:{closed.getsockname()[1]}/shop/orders"
        job = action(sources=[source], to=["out.csv"], replace=True, schedule="0 3 29 2 *?zone=UTC")
        server = serve(job, **QUICK, FLEXI_ALERTS_TO=recipient.url)
        server.send({})

        def last_error_at():
            return server.get("/system")["destinations"][0].get("last_error_at")

        first = eventually(last_error_at, "a run has failed", seconds=60)
        eventually(lambda: last_error_at() != first, "the next has failed too", seconds=60)
    assert any("can't be delivered" in alert["text"] for alert in alerts_of(recipient))
    assert not any(alert["over"] for alert in alerts_of(recipient))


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
