# SPDX-License-Identifier: Apache-2.0
"""One action in several parts, on a real Kafka."""

import pytest

pytest.importorskip("confluent_kafka")

from cluster_support import REFUSE_BATCHES, Feeder, cluster, named  # noqa: F401
from confluent_kafka import Consumer, TopicPartition
from flow_support import action, serve, until  # noqa: F401
from parallel_story import Topic, await_parts, real_kafka  # noqa: F401
from s3_server import Mock
from waiting import eventually

KAFKA, TABLE = "kafka://127.0.0.1:1/orders", "postgres://127.0.0.1:1/shop/orders"


@pytest.fixture
def topic(real_kafka, cluster):
    return Topic(real_kafka, cluster)


def rewind_group(topic):
    consumer = Consumer(topic.servers | {"group.id": f"{topic.name}-orders"})
    consumer.commit(offsets=[TopicPartition(topic.name, p, 1) for p in range(topic.partitions)], asynchronous=False)
    consumer.close()


def test_what_parts_cannot_do_safely_is_refused(serve):
    def flow(source=KAFKA, to=TABLE, **fields):
        return action(sources=[source], to=[to], parallelism=2, **fields)

    server = serve("")
    for reason, text in {
        "a Kafka topic": flow("file:in.jsonl"),
        "id=": flow(KAFKA + "?id=n"),
        "apply=changes": flow(to=TABLE + "?apply=changes"),
        "a local file": flow(to="file:out.jsonl"),
        "hook": flow(hook="open"),
        "the action other": flow() + action("other", to=["action:orders"]),
    }.items():
        server.configure(text)
        answer = server.http.post("/system/reload")
        assert answer.status_code != 200 and "orders.parallelism" in answer.text and reason in answer.text


def test_settings_in_an_address_are_explained(serve):
    server = serve("")
    for option, hint in {"parallelism=2": "a setting of the action", "name=shop": "write { name = "}.items():
        server.configure(action(sources=[f"{KAFKA}?{option}"], to=[TABLE]))
        assert hint in server.http.post("/system/reload").text


@pytest.mark.slow
def test_one_process_changes_its_parts_under_load(topic, serve):
    steps = ["where $.n >= 0"]
    server = serve(topic.flow(0, steps=steps))
    with Feeder(topic.put, step=20, pause=0.1):
        until(topic.count, "the group reads")
        for parallelism in (4, 8, 0):
            server.reload(topic.flow(parallelism, steps=steps))
            await_parts(server, parallelism or 1)
            server.crash_and_restart()
            topic.progress()
    topic.check()


@pytest.mark.slow
def test_offsets_that_lag_in_kafka_repeat_nothing(topic, serve):
    server = serve(topic.flow(0))
    for parallelism in (3, 2):
        topic.add(120)
        topic.progress()
        server.terminate()
        rewind_group(topic)
        server.configure(topic.flow(parallelism))
        server.start()
        await_parts(server, parallelism)
    topic.add(60)
    topic.check()


@pytest.mark.slow
def test_a_cluster_divides_a_running_flow_and_survives_faults(topic, cluster):
    nodes = cluster.start(topic.flow(0), count=2)
    with Feeder(topic.put, step=20, pause=0.1):
        until(topic.count, "the group reads")
        nodes[0].restart(topic.flow(4))
        assert "once all processes" in nodes[0].get("/system")["sources"][0]["position"]
        nodes[1].restart(topic.flow(4))
        await_parts(nodes[0], 4)
        until(
            lambda: [row["leases"] for row in nodes[0].get("/system")["processes"] if row["leases"]] == [4, 4], "even"
        )
        topic.add_partition()
        cluster.replace(nodes[0], topic.progress)
        cluster.freeze(nodes[1], topic.progress)
    topic.check()
    nodes[1].expect_ledger(accepted=topic.sent, stored=topic.sent)


@pytest.mark.slow
def test_operators_see_and_control_one_action(topic, cluster):
    def expect(table, **fields):
        for node in nodes:
            assert len(node.get("/system")[table]) == 1
            node.expect(lambda node=node, table=table: node.get("/system")[table][0], fields)

    cluster.sql("ALTER TABLE orders ADD CONSTRAINT late CHECK (n >= 6)")
    first, second = nodes = cluster.start(topic.flow(3), count=2, FLEXI_QUEUE_MAX_MESSAGES=60)
    await_parts(first, 3)
    assert "only from its source" in first.post({}).text
    first.cli("flows", "pause", "orders")
    expect("destinations", state="paused")
    topic.add(300)
    expect("quotas", messages=60, full=True)
    expect("sources", lag=240)
    for node in nodes:
        node.reload(topic.flow(2))
    expect("sources", state="waiting")
    second.cli("flows", "resume", "orders")
    first.expect_ledger(accepted=300, stored=294)
    expect("destinations", pending=0, dead_letters=6)

    cluster.sql("ALTER TABLE orders DROP CONSTRAINT late")
    for letter in second.expect_dead_letters(6):
        assert letter["action"] == "orders@out"
        second.cli("dlq", "replay", letter["id"])
        first.expect_receipt(letter["id"], "stored")
    first.cli("messages", "replay", "--to", "orders@out", "--new-ids", "--yes")
    first.expect_ledger(accepted=600, stored=600)
    assert cluster.sql("SELECT DISTINCT count(*) FROM orders GROUP BY n") == [(2,)]


@pytest.mark.slow
def test_parts_keep_their_ids_through_a_reset_and_a_rename(topic, cluster, serve):
    cluster.sql("ALTER TABLE orders ADD message_id text UNIQUE")
    ends = {"sources": named(topic=topic.url), "to": named(out=cluster.table("orders"))}
    topic.add(60)
    server = serve(action(**ends))
    server.expect_ledger(stored=60)
    server.reload(action(**ends, parallelism=3))
    await_parts(server, 3)
    server.reload(action("sales", **ends, parallelism=3, renamed_from="orders"))
    server.cli("sources", "reset", "sales@topic", "--yes")
    server.expect_ledger(stored=120)
    assert topic.count() == 60
    assert [flow["action"] for flow in server.get("/flows")] == ["sales"]


@pytest.mark.slow
@pytest.mark.parametrize("steps", [[], ["where $.n >= 0"]])
def test_a_replay_keeps_the_order_across_changes_of_parts(topic, cluster, steps):
    [node] = cluster.start(topic.flow(0, steps=steps), count=1, FLEXI_QUEUE_MAX_MESSAGES=120)
    for parallelism in (3, 2):
        topic.add(60)
        topic.progress()
        node.reload(topic.flow(parallelism, steps=steps))
        await_parts(node, parallelism)
    topic.add(60)
    topic.check()
    node.expect_ledger(in_flight=0)
    cluster.sql("TRUNCATE orders")
    node.cli("messages", "replay", "--to", "orders@out", "--yes")
    topic.check()


@pytest.mark.slow
def test_new_messages_do_not_overtake_a_replay(topic, cluster, serve):
    topic.add(60)
    server = serve(topic.flow(1))
    server.expect_ledger(stored=60)
    server.reload(topic.flow(3))
    await_parts(server, 3)
    server.cli("flows", "pause", "orders@out")
    cluster.sql("TRUNCATE orders; ALTER TABLE orders ADD connection int DEFAULT pg_backend_pid()")
    server.cli("messages", "replay", "--to", "orders@out", "--yes")
    topic.add(60)
    server.expect_ledger(accepted=180)
    server.cli("flows", "resume", "orders@out")
    topic.check()
    assert cluster.sql("SELECT DISTINCT count(DISTINCT connection) FROM orders GROUP BY p") == [(1,)]


@pytest.mark.slow
def test_another_group_reads_all_again_and_a_replay_has_each_message_once(topic, cluster, serve):
    topic.add(60)
    server = serve(topic.flow(0))
    topic.check()
    server.reload(topic.flow(3))
    await_parts(server, 3)
    topic.add(60)
    topic.check()
    server.reload(topic.flow(3, options="-again"))
    server.expect_ledger(accepted=240, stored=240)
    cluster.sql("TRUNCATE orders")
    server.cli("messages", "replay", "--to", "orders@out", "--yes")
    server.expect_ledger(accepted=360, stored=360)
    topic.check()


@pytest.mark.slow
def test_the_lag_stays_known_under_load_and_idle_parts_are_reported(topic, serve):
    server = serve(topic.flow(7))
    await_parts(server, 7)
    with Feeder(topic.put, step=6, pause=0.05):
        while topic.sent < 300:
            assert "lag" in server.get("/system")["sources"][0]
    assert "set parallelism = 6" in str(server.get("/system"))


@pytest.mark.slow
def test_parts_create_one_table_and_share_keys(topic, cluster, serve):
    for n in range(1200):
        p = n % topic.partitions
        topic.producer.produce(topic.name, f'{{"id":{n // 6 * (-1) ** p % 200},"c{p}":{n}}}', partition=p)
    topic.producer.flush(30)
    server = serve(topic.flow(6, to=[cluster.table("created?create=yes&upsert=id")]))
    eventually(lambda: server.get("/ledger")["stored"] == 1200, "deadlocks are retried", interval=0.5)
    assert topic.count("created") == 200


@pytest.mark.slow
def test_begin_latest_and_a_recreated_topic(topic, cluster, serve):
    topic.add(60)
    server = serve(topic.flow(2, options="&begin=latest"))
    await_parts(server, 2)
    topic.add(6)
    server.expect_ledger(accepted=6, stored=6)
    server.terminate()
    cluster.sql("TRUNCATE orders")
    topic.kafka.delete(topic.name)
    topic.kafka.create(topic.name, topic.partitions)
    topic.connect()
    topic.put(0, 120)
    server.start()
    topic.check()


@pytest.mark.slow
def test_a_deleted_group_repeats_nothing(topic, serve):
    topic.add(60)
    server = serve(topic.flow(2))
    topic.check()
    topic.kafka.delete_group(f"{topic.name}-orders")
    topic.add(60)
    topic.check()
    server.expect_ledger(accepted=120)


@pytest.mark.slow
def test_another_member_of_the_group_is_reported(topic, serve):
    member = Consumer(topic.servers | {"group.id": f"{topic.name}-orders", "enable.auto.commit": False})
    member.subscribe([topic.name])
    until(lambda: member.poll(0.1) or member.assignment(), "it has joined")
    topic.add(60)
    server = serve(topic.flow(2))
    [row] = eventually(lambda: server.rows("sources", "failing"), "the source fails", interval=0.5)
    assert "another reader uses the consumer group" in row["because"] and topic.count() == 0
    member.close()
    topic.check()


@pytest.mark.slow
def test_a_change_of_parts_does_not_wait_for_max_age(topic, serve, request):
    store = Mock()
    store.start()
    request.addfinalizer(store.kill)
    to = [store.url("lake/", "max_age=1h")]
    topic.add(60)
    server = serve(topic.flow(3, to=to))
    server.expect_ledger(accepted=60, stored=0)
    server.reload(topic.flow(2, to=to))
    await_parts(server, 2)
    assert [store.get(key).count(b"\n") for key in store.list("lake/")] == [20, 20, 20]


@pytest.mark.slow
def test_the_parked_backlog_of_all_parts_is_reassigned(topic, cluster):
    nodes = cluster.start(topic.flow(3, to=named(old=cluster.table("missing")), retention=0), count=2)
    topic.add(600)
    nodes[0].expect_ledger(accepted=600)
    eventually(lambda: topic.group_lag() == 0, "the journal has the messages, because their destination fails")
    for node in nodes:
        node.reload(topic.flow(3, retention=0))
    [parked] = until(lambda: nodes[0].rows("destinations", "parked"), "it is parked")
    assert parked["pending"] == 600
    nodes[0].cli("backlog", "reassign", "orders@old", "orders@out")
    topic.add(600)
    topic.check()


def crash_with_unwritten_batches(topic, cluster):
    """The table refuses the rows, and the journal refuses to replace their positions by them."""
    cluster.sql("ALTER TABLE orders RENAME TO hidden")
    [node] = cluster.start(topic.flow(2, retention="0s"), count=1)
    await_parts(node, 2)
    cluster.sql(REFUSE_BATCHES.replace("INSERT", "UPDATE"))
    topic.add(600)
    node.expect_ledger(accepted=600)
    node.get("/flows/messages")  # a search skips them
    node.kill()
    [(unwritten,)] = cluster.sql(
        "SELECT sum(end_offset - first_offset) FROM flexi_journal_batches WHERE get_byte(data, 0) = 0"
    )
    assert topic.group_lag() >= unwritten > 0
    cluster.sql("DROP FUNCTION refuse CASCADE; ALTER TABLE hidden RENAME TO orders")
    return node, int(unwritten)


@pytest.mark.slow
def test_positions_are_read_again_after_a_crash(topic, cluster):
    node, _ = crash_with_unwritten_batches(topic, cluster)
    node.start()
    topic.add(600)
    topic.check()
    node.expect(lambda: node.get("/system")["quotas"][0], {"messages": 0, "bytes": 0})


@pytest.mark.slow
def test_positions_that_kafka_no_longer_has_become_dead_letters(topic, cluster):
    node, unwritten = crash_with_unwritten_batches(topic, cluster)
    topic.kafka.delete(topic.name)
    topic.kafka.create(topic.name, topic.partitions)
    topic.connect()
    topic.add(60)
    node.start()
    eventually(lambda: topic.count() == 660 - unwritten, "the others arrive", interval=0.5)
    node.expect_ledger(accepted=660, dead_lettered=unwritten, in_flight=0)
    assert "read again after a crash" in node.get("/dlq")[0]["reason"]
    assert cluster.sql("SELECT DISTINCT pending_bytes FROM flexi_journal_cursors") == [(0,)]
