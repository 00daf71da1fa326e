# SPDX-License-Identifier: Apache-2.0
"""A server's Kafka source that is behind: its backlog stays in Kafka, and what Kafka removes stays visible."""

import pytest
import running  # noqa: F401, I001  extends the import path
from flow_support import UNAVAILABLE, action, make_webhook, serve, until  # noqa: F401
from kafka_system import REAL, kafka  # noqa: F401
from postgresql import PASSWORD
from system import Message


def source_of(server):
    return server.get("/sources")[0]


def pending(server):
    return server.get("/system")["destinations"][0]["pending"]


def test_parts_leave_a_backlog_in_kafka_until_an_outage(kafka, serve, make_webhook):
    count, webhook = 20_000, make_webhook()
    kafka.create("backlog", partitions=4)
    kafka.produce("backlog", [{"value": b"%d" % n, "partition": n % 4} for n in range(count)])

    def flow(parallelism):
        return action(
            sources=[kafka.source("backlog")], to=[{"url": webhook.url, "rate": 200}], parallelism=parallelism
        )

    server = serve(flow(1))
    until(lambda: len(webhook.requests) > 100, "deliveries progress")
    assert pending(server) < 1000
    assert source_of(server)["lag"] > count / 2
    server.reload(flow(4))
    until(lambda: source_of(server)["position"].endswith("in 4 parts"), "more parts have started")
    webhook.always = UNAVAILABLE
    until(lambda: pending(server) > count / 2 and source_of(server).get("lag") == 0, "the outage fills the journal")


@pytest.mark.parametrize("journal", ["embedded", "shared"])
@pytest.mark.extended_if(journal=["shared"])
def test_a_loss_is_still_shown_after_a_restart(request, kafka, serve, make_webhook, journal):
    topic, settings = f"lost-{journal}", {}
    if journal == "shared":
        database = request.getfixturevalue("pg_database")
        url = f"postgres://postgres:{PASSWORD}@127.0.0.1:{database.server.port}/{database.name}"
        settings = {"FLEXI_JOURNAL_URL": url}
    kafka.create(topic)
    kafka.put(topic, [Message(b"0")])
    server = serve(action(sources=[kafka.source(topic)], to=[make_webhook().url], parallelism=1), **settings)
    server.expect_ledger(stored=1)
    server.terminate()
    # Real Kafka removes them for their age, and the mock for exceeding 5 MiB.
    kafka.produce(topic, [{"value": b"1" * 600_000}] * 12)
    if REAL:
        kafka.server.configure(topic, {"retention.ms": "1"})
        until(lambda: not kafka.read(topic), "retention has removed the records")
    lost = 12 - len(kafka.read(topic))
    server.start()
    server.expect_ledger(stored=13 - lost)
    before = until(lambda: "last_loss" in source_of(server) and source_of(server), "the loss is reported")
    server.restart()
    server.expect(lambda: source_of(server), {"lost": lost} | {k: before[k] for k in ("last_loss", "last_loss_at")})
    until(lambda: server.metric("flexi_source_lost_messages") == str(lost), "the metrics have it")
    assert float(server.metric("flexi_source_last_loss_timestamp_seconds")) > 0
    assert "lost messages at" in server.cli("flows")
