# SPDX-License-Identifier: Apache-2.0
"""What Kafka alone has: partitions, logins, and a limit for messages that holds for a whole batch."""

import base64
import contextlib
import json
import random
import shutil
import signal
import subprocess
import time

import pytest
import running  # noqa: F401, I001  knows where the next ones are
import kafka_server
from copying import append_lines, copying, execute_sql, run_copy
from flow_support import expect_lines, make_webhook  # noqa: F401
from kafka_system import ID_HEADER, REAL, kafka  # noqa: F401
from program import BINARY, clean_environment
from system import Message
from waiting import eventually

on_a_real_one = pytest.mark.skipif(not REAL, reason="the imitation has none: make test-services")


def write_lines(folder, values):
    file = folder / "in.jsonl"
    file.write_text("".join(json.dumps(value) + "\n" for value in values))
    return f"file://{file}"


def numbers_in(kafka, topic, partitions=1):
    return [int(message.body) for message in kafka.read(topic, partitions) if message.body != b"foreign"]


def keyed(key, text):
    return {"$message": {"key": key, "text": text}}


@contextlib.contextmanager
def frozen(kafka):
    process = kafka.server.process if REAL else kafka.process
    process.send_signal(signal.SIGSTOP)
    try:
        yield
    finally:
        process.send_signal(signal.SIGCONT)


def test_messages_of_one_key_keep_their_order(kafka, tmp_path):
    kafka.create("one")
    kafka.create("four", partitions=4)
    kafka.put("one", [Message(b"%d" % n, key=b"customer %d" % (n % 7)) for n in range(700)])
    with copying(tmp_path, kafka.source("one"), kafka.destination("four")) as copy:
        got = eventually(lambda: len(got := kafka.read("four", partitions=4)) >= 700 and got, "all have come")
        assert copy.stop() == 0, copy.said()
    assert len(got) == 700
    for customer in range(7):
        assert [int(message.body) for message in got if message.key == f"customer {customer}".encode()] == list(
            range(customer, 700, 7)
        )


def test_each_who_reads_a_topic_gets_all_of_it(kafka, tmp_path):
    kafka.create("shared")
    kafka.put("shared", [Message(b"%d" % n) for n in range(50)])
    first, second = tmp_path / "first", tmp_path / "second"
    with (
        copying(tmp_path, kafka.source("shared"), f"file://{first}"),
        copying(tmp_path, kafka.source("shared"), f"file://{second}"),
    ):
        eventually(
            lambda: all(file.exists() and len(file.read_bytes().split()) == 50 for file in (first, second)),
            "both have all",
        )


def test_a_group_that_begins_at_the_end_leaves_out_nothing_behind_it(kafka, tmp_path):
    kafka.create("latest")
    kafka.put("latest", [Message(b"0")])
    url, out = kafka.source("latest") + "?begin=latest&group=erp", tmp_path / "out"
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: kafka.committed("latest", "erp") == 1, "it has begun")
        copy.kill()
    kafka.put("latest", [Message(b"1"), Message(b"2")])
    with copying(tmp_path, url, f"file://{out}"):
        eventually(lambda: out.exists() and out.read_bytes().split() == [b"1", b"2"], "what came meanwhile is there")


def test_begin_latest_applies_only_to_the_first_run(kafka, tmp_path):
    """A topic that is created again has lost the group's offsets, as one does whose offsets have expired."""
    kafka.create("renewed")
    kafka.put("renewed", [Message(b"0")])
    url = kafka.source("renewed") + "?begin=latest"
    assert "at that group's position" in run_copy(tmp_path, url, "out", "--drain").said
    kafka.recreate("renewed")
    kafka.put("renewed", [Message(b"1"), Message(b"2")])
    run_copy(tmp_path, url, "out", "--drain")
    assert (tmp_path / "out").read_bytes().split() == [b"1", b"2"]


def test_what_it_took_and_we_did_not_note_is_not_sent_again(kafka, tmp_path):
    """As after a kill between its word and our note of it, for all that there is."""
    source, data, before = write_lines(tmp_path, range(500)), tmp_path / "data", tmp_path / "before"
    kafka.kill()
    with copying(tmp_path, source, kafka.destination("noted")) as copy:
        eventually(lambda: "is down" in copy.said(), "it has begun")
        copy.stop()
    assert "500 messages, 500 waiting" in copy.said()
    shutil.copytree(data, before)
    kafka.start()
    kafka.create("noted")
    for _ in range(2):
        with copying(tmp_path, source, kafka.destination("noted")) as copy:
            assert copy.wait(60) == 0, copy.said()
        shutil.rmtree(data)
        shutil.copytree(before, data)
    assert sorted(int(message.body) for message in kafka.read("noted")) == list(range(500))


def test_an_address_is_tried(kafka, tmp_path):
    kafka.create("there", partitions=3)
    kafka.keep_missing("nowhere")
    config = tmp_path / "flexiconnect.toml"
    config.write_text(
        f'[actions.orders]\nfrom = ["{kafka.source("there")}"]\nto = ["{kafka.destination("nowhere")}", "kafka://127.0.0.1:1/orders"]\n'
    )
    command = [BINARY, "--config", config, "check-config", "--connect"]
    done = subprocess.run(command, cwd=tmp_path, env=clean_environment({}), capture_output=True, text=True, timeout=60)
    said = done.stdout + done.stderr
    assert "3 partitions" in said
    assert "kafka://127.0.0.1:1/orders does not answer" in said
    assert "nowhere: there is no such topic" in said


def test_a_missing_topic_is_named(kafka, tmp_path):
    kafka.keep_missing("nowhere")
    with copying(tmp_path, kafka.source("nowhere"), f"file://{tmp_path}/out") as copy:
        eventually(lambda: "there is no such topic" in copy.said(), "it says so", seconds=20)


@on_a_real_one
def test_a_topic_that_is_made_anew_under_way_is_read_from_its_beginning(kafka, tmp_path):
    kafka.create("anew")
    kafka.put("anew", [Message(b"%d" % n) for n in range(5)])
    out = tmp_path / "out"
    with copying(tmp_path, kafka.source("anew"), f"file://{out}") as copy:
        eventually(lambda: out.exists() and len(out.read_bytes().split()) == 5, "the first ones have come")
        kafka.recreate("anew")
        kafka.put("anew", [Message(b"%d" % n) for n in range(100, 110)])
        eventually(
            lambda: {b"%d" % n for n in range(100, 110)} <= set(out.read_bytes().split()), "all of the new one, too"
        )
        assert copy.stop() == 0, copy.said()
    assert len(out.read_bytes().split()) == 15


@on_a_real_one
def test_one_that_is_too_large_holds_up_no_other(kafka, tmp_path):
    kafka.create("large")
    source = write_lines(tmp_path, ["x" * 2_000_000 if n == 10 else n for n in range(20)])
    with copying(tmp_path, source, kafka.destination("large")) as copy:
        eventually(lambda: len(kafka.read("large")) == 19, "the others have come")
        eventually(lambda: "does not accept a message of this size" in copy.said(), "it says why one has not")


@on_a_real_one
@pytest.mark.parametrize("sasl", ["plain", "scram-sha-512"])
def test_logs_in_over_tls(kafka, tmp_path, sasl):
    topic = f"login-{sasl}"
    kafka.create(topic)

    def url(password, authority):
        return f"kafkas://{kafka_server.USER}:{password}@localhost:{kafka.server.secure_port}/{topic}?sasl={sasl}{authority}"

    authority = f"&ca_file={kafka.server.authority.file('ca.pem')}"
    source = write_lines(tmp_path, [1, 2, 3])
    with copying(tmp_path, source, url(kafka_server.PASSWORD, authority)) as copy:
        assert copy.wait(60) == 0, copy.said()
    assert [message.body for message in kafka.read(topic)] == [b"1", b"2", b"3"]
    for wrong, said in (
        (url("guess", authority), "refuses the login"),
        (url(kafka_server.PASSWORD, ""), "certificate verify failed"),
    ):
        with copying(tmp_path, wrong, f"file://{tmp_path}/out") as copy:
            eventually(lambda copy=copy, said=said: said in copy.said(), "it says why not", seconds=20)


@on_a_real_one
def test_oauth_tokens_are_fetched_and_refreshed(kafka, make_webhook, tmp_path):
    def issue(_):
        parts = ({"alg": "none"}, {"sub": "erp", "iat": time.time() - 1, "exp": time.time() + 6})
        token = "".join(
            base64.urlsafe_b64encode(json.dumps(part).encode()).decode().rstrip("=") + "." for part in parts
        )
        return 200, json.dumps({"access_token": token, "expires_in": 6}).encode(), {}

    kafka.create("oauth")
    issuer = make_webhook(issue)
    options = f"sasl=oauthbearer&oauth.token_url={issuer.address}&oauth.scope=kafka&oauth.extensions=cluster=one"
    url = f"kafkas://erp:hidden@localhost:{kafka.server.secure_port}/oauth?{options}&ca_file={kafka.server.authority.file('ca.pem')}"
    with copying(tmp_path, write_lines(tmp_path, [1]) + "?follow=yes", url), copying(tmp_path, url, "file:out"):
        expect_lines(tmp_path / "out", ["1"])
        kafka.kill()
        fetched = len(issuer.requests)
        eventually(lambda: len(issuer.requests) >= fetched + 4, "the first tokens have expired", seconds=60)
        kafka.start()
        append_lines(tmp_path / "in.jsonl", [b"2"])
        eventually(lambda: (tmp_path / "out").read_text() == "1\n2\n", "both have logged in again", seconds=120)
    assert issuer.requests[0]["body"] == b"grant_type=client_credentials&scope=kafka"
    assert issuer.requests[0]["headers"]["authorization"] == "Basic " + base64.b64encode(b"erp:hidden").decode()


def test_a_refused_oauth_client_ends_a_first_copy(kafka, make_webhook, tmp_path):
    issuer = make_webhook((401, b'{"error":"invalid_client"}', {}))
    url = kafka.destination("oauth").partition("?")[0].replace("//", "//erp:hidden@") + "?sasl=oauthbearer"
    source = write_lines(tmp_path, [1])
    assert "oauth.token_url=" in run_copy(tmp_path, source, url, "--no-wait", status=1).said
    said = run_copy(tmp_path, source, f"{url}&oauth.token_url={issuer.address}", "--no-wait", status=1).said
    assert "401 (invalid_client)" in said and "hidden" not in said


@on_a_real_one
def test_logs_in_with_a_bearer_token(kafka, tmp_path):
    kafka.create("bearer")
    options = "sasl=oauthbearer&rdkafka.enable.sasl.oauthbearer.unsecure.jwt=true&rdkafka.sasl.oauthbearer.config=principal=erp"
    url = f"kafkas://localhost:{kafka.server.secure_port}/bearer?{options}&ca_file={kafka.server.authority.file('ca.pem')}"
    with copying(tmp_path, write_lines(tmp_path, [1, 2]), url) as copy:
        copy.finish()
    out = tmp_path / "out"
    with copying(tmp_path, url, f"file://{out}"):
        eventually(lambda: out.exists() and out.read_bytes() == b"1\n2\n", "the records are read back")


def test_generated_records_are_copied_unchanged(kafka, tmp_path):
    generator = random.Random(1)

    def nullable():
        return generator.choice([None, b"", b' {"a": 1}\n', generator.randbytes(generator.randrange(1, 300))])

    headers = [
        [(generator.choice("abc"), nullable()) for _ in range(generator.choice([0, 1, 3, 70]))] for _ in range(200)
    ]
    headers += [[("large", b"x" * 9000)], [("content-type", b"application/json")]]
    records = [
        {"value": nullable(), "key": nullable(), "headers": each, "timestamp": 1_700_000_000_000 + n}
        for n, each in enumerate(headers)
    ]
    for topic in ("generated", "generated-copy"):
        kafka.create(topic, config={"retention.ms": "-1"})
    kafka.produce("generated", records)
    with copying(tmp_path, kafka.source("generated"), kafka.destination("generated-copy")):
        copies = eventually(
            lambda: len(got := kafka.consume("generated-copy")) >= len(records) and got, "all records have arrived"
        )
    assert all(each.headers()[0][0] == ID_HEADER for each in copies)
    assert [
        {"value": each.value(), "key": each.key(), "headers": each.headers()[1:], "timestamp": each.timestamp()[1]}
        for each in copies
    ] == records


def test_recovery_finds_its_records_among_foreign_ones(kafka, tmp_path):
    kafka.create("hundred", partitions=100)
    source, url = write_lines(tmp_path, [keyed("k", "0")]), kafka.destination("hundred")
    with copying(tmp_path, source, url) as copy:
        copy.finish()
    append_lines(tmp_path / "in.jsonl", [json.dumps(keyed("k", str(n))).encode() for n in range(1, 2000)])
    execute_sql(
        tmp_path, "CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries BEGIN SELECT raise(ABORT, 'stuck'); END"
    )
    with copying(tmp_path, source, url) as copy:
        eventually(lambda: "delivery progress cannot be saved" in copy.said(), "a batch is in doubt")
        copy.kill()
    execute_sql(tmp_path, "DROP TRIGGER stuck")
    assert len(numbers_in(kafka, "hundred", 100)) > 1
    kafka.put("hundred", [Message(b"foreign", key=b"k")] * 6000)
    with copying(tmp_path, source, url) as copy:
        copy.finish()
    assert numbers_in(kafka, "hundred", 100) == list(range(2000))
    assert len({record.partition() for record in kafka.consume("hundred", 100)}) == 1, (
        "the key selects the same partition as in Java"
    )


def test_a_batch_that_outlasts_its_timeout_is_stored_once(kafka, tmp_path):
    kafka.create("late")
    with copying(tmp_path, write_lines(tmp_path, [0]) + "?follow=yes", kafka.destination("late")) as copy:
        eventually(lambda: kafka.read("late"), "the producer is connected")
        with frozen(kafka):
            append_lines(tmp_path / "in.jsonl", [b"%d" % n for n in range(1, 500)])
            eventually(lambda: "does not answer" in copy.said(), "the delivery times out")
        append_lines(tmp_path / "in.jsonl", [b"500"])
        eventually(lambda: 500 in numbers_in(kafka, "late"), "delivery resumes")
    assert numbers_in(kafka, "late") == list(range(501))


def test_stops_while_the_broker_is_frozen(kafka, tmp_path):
    kafka.create("frozen")
    out = tmp_path / "out"
    with (
        copying(tmp_path, write_lines(tmp_path, [0]) + "?follow=yes", kafka.destination("frozen")) as writer,
        copying(tmp_path, kafka.source("frozen"), f"file://{out}") as reader,
    ):
        eventually(lambda: out.exists() and out.read_bytes(), "both are connected", interval=0.005)
        with frozen(kafka):
            append_lines(tmp_path / "in.jsonl", [b"1"])
            reader.process.terminate()
            assert reader.wait(12) == 0, reader.said()
            writer.process.terminate()
            writer.wait(12)


def test_records_removed_before_they_were_read_are_reported(kafka, tmp_path):
    kafka.create("expired")
    kafka.put("expired", [Message(b"0")])
    url, out = kafka.source("expired") + "?group=expired", tmp_path / "out"
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: kafka.committed("expired", "expired") == 1, "the first record is acknowledged")
        assert copy.stop() == 0, copy.said()
    assert "were removed" not in copy.said()
    # Real Kafka removes them for their age, and the mock for exceeding 5 MiB.
    kafka.produce("expired", [{"value": b"x" * 600_000}] * 12)
    if REAL:
        kafka.server.configure("expired", {"retention.ms": "1"})
        eventually(lambda: not kafka.read("expired"), "retention has removed the records")
    last_removed = 12 - len(kafka.read("expired"))
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: f"removed offsets 1 to {last_removed} of partition 0" in copy.said(), "the loss is reported")


@on_a_real_one
def test_a_rebalance_loses_and_repeats_nothing(kafka, tmp_path):
    kafka.create("rebalanced", partitions=4)
    url, files, sent = kafka.source("rebalanced") + "?group=rebalanced", [tmp_path / "first", tmp_path / "second"], []

    def feed_until_written(file):
        numbers = range(len(sent), len(sent) + 200)
        kafka.put("rebalanced", [Message(b"%d" % n, key=b"%d" % n) for n in numbers])
        sent.extend(numbers)
        return file.exists() and file.stat().st_size

    def received():
        return sorted(int(line) for file in files for line in file.read_bytes().split())

    with copying(tmp_path, url, f"file://{files[0]}"):
        eventually(lambda: feed_until_written(files[0]), "the first member reads")
        with copying(tmp_path, url, f"file://{files[1]}"):
            eventually(lambda: feed_until_written(files[1]), "the second member reads")
            eventually(lambda: set(received()) == set(sent), "all records have arrived")
    assert received() == sent


@on_a_real_one
def test_order_is_kept_with_a_small_message_limit(kafka, tmp_path):
    kafka.create("small", partitions=3, config={"max.message.bytes": "65536"})
    oversized = {0, 1500, 1501}
    source = write_lines(
        tmp_path, [keyed(f"k{n % 7}", str(n).ljust(70_000 if n in oversized else 1000)) for n in range(3000)]
    )
    with copying(tmp_path, source, kafka.destination("small")) as copy:
        copy.wait(60)
    assert " 3 failed" in copy.said()
    got = numbers_in(kafka, "small", 3)
    for key in range(7):
        assert [n for n in got if n % 7 == key] == [n for n in range(key, 3000, 7) if n not in oversized]


@on_a_real_one
def test_a_compacted_topic_refuses_only_keyless_records(kafka, tmp_path):
    kafka.create("compacted", config={"cleanup.policy": "compact"})
    source = write_lines(tmp_path, [keyed(f"k{n}", str(n)) if n % 100 else n for n in range(300)])
    with copying(tmp_path, source, kafka.destination("compacted")) as copy:
        copy.wait(60)
    assert " 3 failed" in copy.said() and "requires a key" in copy.said()
    assert numbers_in(kafka, "compacted") == [n for n in range(300) if n % 100]


@on_a_real_one
@pytest.mark.parametrize(
    ("topic", "config", "option"),
    [("strict", {"message.timestamp.before.max.ms": "60000"}, ""), ("now", {}, "?timestamp=now")],
)
def test_old_timestamps_are_replaced(kafka, tmp_path, topic, config, option):
    kafka.create(f"{topic}-old", config={"retention.ms": "-1"})
    kafka.create(topic, config=config)
    kafka.produce(f"{topic}-old", [{"value": b"%d" % n, "timestamp": 1000} for n in range(20)])
    with copying(tmp_path, kafka.source(f"{topic}-old"), kafka.destination(topic) + option) as copy:
        eventually(lambda: numbers_in(kafka, topic) == list(range(20)), "all records have arrived")
        assert copy.stop() == 0
        assert copy.said().count("gets the current time") == (not option)
    assert all(record.timestamp()[1] > 1000 for record in kafka.consume(topic))


@on_a_real_one
@pytest.mark.parametrize("codec", ["gzip", "snappy", "lz4", "zstd"])
def test_compresses(kafka, tmp_path, codec):
    kafka.create(codec, config={"max.message.bytes": "65536"})
    with copying(
        tmp_path, write_lines(tmp_path, ["x" * 200_000]), f"{kafka.destination(codec)}?compression={codec}"
    ) as copy:
        copy.finish()
    assert [json.loads(message.body) for message in kafka.read(codec)] == ["x" * 200_000]


@on_a_real_one
def test_records_wait_for_a_missing_topic(kafka, tmp_path):
    """Both before the topic is first created and after it is deleted."""
    with copying(tmp_path, write_lines(tmp_path, []) + "?follow=yes", kafka.destination("awaited")) as copy:
        for failures, numbers in enumerate((range(100), range(100, 200))):
            append_lines(tmp_path / "in.jsonl", [b"%d" % n for n in numbers])
            eventually(lambda failures=failures: copy.said().count("is down") > failures, "the records wait")
            kafka.create("awaited")
            eventually(lambda numbers=numbers: numbers_in(kafka, "awaited") == list(numbers), "they arrive in order")
            kafka.server.delete("awaited")
    assert "there is no such topic" in copy.said()
