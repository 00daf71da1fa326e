# SPDX-License-Identifier: Apache-2.0
"""A mistyped address or password in `copy` and `mirror` loses nothing, and is explained."""

import contextlib
import json
import re
import sqlite3

import pika
import postgresql as postgres
import pytest
from running import running, system  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, run_copy
from flow_support import REJECTED, UNAVAILABLE, lines, make_webhook, until  # noqa: F401
from kafka_system import REAL, Kafka
from mongodb_system import Mongodb
from mqtt_system import Mqtt
from mysql_system import Mysql
from nats_system import Nats, NatsCore
from program import BINARY, clean_environment, run_cli
from redis_system import Redis
from system import Message
from terminal import Terminal

BODIES = [b'{"n":%d}' % number for number in range(3)]
TEXTS = [body.decode() for body in BODIES]
HELD = "nothing is taken from the source"


def started(kind, folder):
    if reason := kind.missing():
        pytest.skip(reason)
    server = kind(folder)
    server.start()
    yield server
    server.end()


@pytest.fixture
def redis(tmp_path_factory):
    yield from started(Redis, tmp_path_factory.mktemp("redis"))


@pytest.fixture
def kafka(tmp_path_factory):
    yield from started(Kafka, tmp_path_factory.mktemp("kafka"))


@pytest.fixture
def shop(pg_database):
    """The address of a database with the table `orders`."""
    pg_database.run("CREATE TABLE orders (n int PRIMARY KEY)")
    return f"postgres://postgres:{postgres.PASSWORD}@127.0.0.1:{pg_database.server.made['port']}/{pg_database.name}"


@pytest.fixture
def channel(vhost):
    with pika.BlockingConnection(pika.URLParameters(vhost.url)) as connection:
        channel = connection.channel()
        channel.confirm_delivery()
        yield channel


@pytest.fixture
def queue(channel, vhost):
    channel.queue_declare("orders", durable=True)
    for number, body in enumerate(BODIES):
        channel.basic_publish("", "orders", body, pika.BasicProperties(message_id=str(number)))
    return f"{vhost.url}?queue=orders"


def copy(folder, *arguments, **options):
    return run_copy(folder, *arguments, "--data-dir=data", **options)


def saved(folder):
    return json.loads(run_cli("copies", "--json", "--data-dir=data", cwd=folder).stdout)


def on_terminal(folder, *arguments):
    return Terminal([BINARY, *arguments, "--data-dir=data"], columns=200, cwd=folder, env=clean_environment({}))


def strand(folder, source, *destinations):
    """Leaves BODIES waiting for one of the destinations, and returns that copy's id."""
    with copying(folder, source, *destinations) as mistaken:
        [found] = until(
            lambda: [each for each in saved(folder) if (each["waiting"] or 0) >= len(BODIES)], "the messages wait"
        )
        assert mistaken.stop() == 1
    return found["id"]


def test_a_mistyped_table_leaves_the_queue_untouched(queue, channel, shop, pg_database, tmp_path):
    for attempt in (1, 2):  # a killed run does not use up the check
        with copying(tmp_path, queue, f"{shop}/ordrs") as mistaken:
            until(lambda attempt=attempt: mistaken.said().count("no such table") >= attempt, "it names the mistake")
            assert attempt == 1 or mistaken.stop() == 1
    assert channel.queue_declare("orders", passive=True).method.message_count == 3
    assert "did you mean orders?" in mistaken.said()
    copy(tmp_path, queue, f"{shop}/orders", "--limit=3")
    assert pg_database.run("SELECT n FROM orders ORDER BY n") == [(0,), (1,), (2,)]


@pytest.mark.parametrize(
    "running", [Redis, Kafka, Nats, NatsCore, Mqtt], indirect=True, ids=lambda kind: kind.__name__.lower()
)
@pytest.mark.extended_if(running=["kafka", "mqtt"])
def test_only_a_source_that_holds_messages_waits(system, redis, tmp_path):
    holds = type(system) not in (NatsCore, Mqtt)
    redis.client.set("out", "not a stream")
    system.create(system.name)
    with copying(tmp_path, system.source(system.name), redis.destination("out")) as first:
        system.put(system.name, [Message(body) for body in BODIES])
        until(lambda: "is not a stream" in first.said(), "it names the failure")
        assert (HELD in first.said(), saved(tmp_path)[0]["waiting"] == 0) == (holds, holds)
        redis.client.delete("out")
        until(lambda: [each.body for each in redis.read("out")] == BODIES, "it continues by itself")


@pytest.mark.extended
def test_a_stream_that_is_read_from_its_end_starts_at_once(channel, vhost, shop, tmp_path):
    channel.queue_declare("events", durable=True, arguments={"x-queue-type": "stream"})
    with copying(tmp_path, f"{vhost.url}?queue=events", f"{shop}/ordrs") as first:
        until(
            lambda: channel.basic_publish("", "events", BODIES[0]) or "no such table" in first.said(),
            "it names the mistake",
        )
        assert saved(tmp_path)[0]["waiting"] > 0


def test_messages_in_another_copy_are_named_and_taken_over(queue, make_webhook, tmp_path):
    other = strand(tmp_path, queue, make_webhook(UNAVAILABLE).address)
    corrected = copy(tmp_path, queue, "out", "--drain", "--json")
    assert json.loads(corrected.stdout)["waiting_elsewhere"] == 3
    assert f"(3 waiting). To deliver them here instead, add --take-over {other}" in corrected.said
    for flags in (["--take-over", other], ["--take-over", other], []):
        assert "holds messages" not in copy(tmp_path, queue, "out", "--drain", *flags).said
        assert lines(tmp_path / "out") == TEXTS
    assert [(each["id"], each["waiting"]) for each in saved(tmp_path)] == [(other, 0)]


def test_messages_are_named_if_the_host_is_spelt_differently(queue, channel, make_webhook, tmp_path):
    other = strand(tmp_path, queue, make_webhook(UNAVAILABLE).address)
    respelt = queue.replace("127.0.0.1", "localhost")
    assert re.search(
        rf"127\.0\.0\.1.*may be this source \(3 waiting\).*--take-over {other}",
        copy(tmp_path, respelt, "out", "--drain").said,
    )
    channel.queue_declare("orders2", durable=True)
    assert "holds messages" not in copy(tmp_path, f"{respelt}2", "out", "--drain").said
    copy(tmp_path, queue, "out", "--drain", "--take-over", other)
    assert lines(tmp_path / "out") == TEXTS


@pytest.mark.parametrize("running", [NatsCore], indirect=True, ids=["natscore"])
def test_a_queue_is_not_emptied_into_a_subject_without_subscribers(system, redis, tmp_path):
    redis.put("orders", [Message(body) for body in BODIES])
    source, server = redis.source("orders"), f"nats://127.0.0.1:{system.port}"
    with copying(tmp_path, source, f"{server}/{system.name}", "--drain") as first:
        until(lambda: "no stream and no subscriber" in first.said(), "it names the mistake")
        system.create(system.name)
        first.finish()
    until(lambda: [each.body for each in system.read(system.name)] == BODIES, "the subscriber gets each once")
    strand(tmp_path, source, f"{server}/nobody")
    assert "3 written" in copy(tmp_path, source, f"{server}/nobody?stream=none", "--drain").said
    assert "1 written" in copy(tmp_path, "-", f"{server}/nobody", stdin=b"1").said


def test_failed_messages_are_taken_over_after_each_repeated_mistake(make_webhook, tmp_path):
    webhook = make_webhook(REJECTED)
    for name in "abc":
        copy(tmp_path, "-", webhook.address, stdin=BODIES[0], status=1)
        flags = re.search(r"--take-over \S+ --retry-failed", copy(tmp_path, "-", name).said)[0]
        copy(tmp_path, "-", name, *flags.split())
        assert lines(tmp_path / name) == TEXTS[:1]


def test_taking_over_neither_doubles_nor_misdirects(redis, make_webhook, tmp_path):
    source, down = redis.source("orders"), make_webhook(UNAVAILABLE).address
    redis.put("orders", [Message(body) for body in BODIES])
    other = strand(tmp_path, source, "file:good", down)

    def take_over(*arguments, status=1):
        return copy(tmp_path, *arguments, "--drain", "--take-over", other, status=status).said

    assert "another source" in take_over(redis.source("refunds"), "file:good", "fixed")
    assert "as many destinations" in take_over(source, "fixed")
    assert "is destination 1" in take_over(source, "fixed", "file:good")
    copy(tmp_path, source, "a", "b", "--drain")
    assert "twice" in take_over(source, "a", "b")
    with copying(tmp_path, source, "file:good", down) as again:
        until(lambda: "resuming" in again.said(), "it runs")
        assert "is running" in take_over(source, "file:good", "fixed")
    redis.put("orders", [Message(b"4")])
    take_over(source, "file:good", "fixed", status=0)
    assert lines(tmp_path / "good") == lines(tmp_path / "fixed") == [*TEXTS, "4"]


def test_taking_over_keeps_a_copys_own_messages(make_webhook, tmp_path):
    address = make_webhook(REJECTED).address
    copy(tmp_path, "-", address, stdin=b"1", status=1)
    [other] = saved(tmp_path)
    copy(tmp_path, "-", f"{address}/2", stdin=b"2", status=1)
    assert "of its own" in copy(tmp_path, "-", f"{address}/2", "--take-over", other["id"], status=1).said
    assert [each["failed"] for each in saved(tmp_path)] == [1, 1]


def expect_exits(folder, cases, command="copy"):
    append_lines(folder / "in", BODIES)
    for source, destination, hint in cases:
        with on_terminal(folder, command, source, destination, "--drain") as terminal:
            assert (terminal.wait(), terminal.said().count(hint)) == (1, 1), terminal.said()
        done = run_cli(command, source, destination, "--drain", "--no-wait", "--data-dir=data", cwd=folder)
        assert (done.returncode, done.stderr.count(hint)) == (1, 1), done.stderr
    assert saved(folder) == []


def test_mistakes_in_postgres_end_a_first_copy(shop, pg_database, tmp_path):
    mistakes = {
        f"{shop}/ordrs": "did you mean orders?",
        f"{shop}x/orders": f"did you mean {pg_database.name}?",
        f"{shop}/orders".replace(f":{postgres.PASSWORD}@", ":wrong@"): "refuses the login",
    }
    cases = [case for url, hint in mistakes.items() for case in (("in", url, hint), (url, "out", hint))]
    expect_exits(
        tmp_path, [*cases, ("in", f"{shop}/orders".replace(f":{postgres.PASSWORD}@", "@"), "refuses the login")]
    )


def test_a_missing_privilege_or_index_ends_a_first_copy(shop, pg_database, tmp_path):
    role = f"guest_{pg_database.name}"
    pg_database.run(f"""CREATE ROLE {role} LOGIN PASSWORD '{postgres.PASSWORD}'; REVOKE CREATE ON SCHEMA public FROM PUBLIC;
        CREATE TABLE loose (id int, n int); GRANT ALL ON orders TO {role}; CREATE SCHEMA closed""")
    guest = shop.replace("//postgres:", f"//{role}:")
    mistakes = {
        f"{shop}/loose?upsert=n": "CREATE UNIQUE INDEX",
        f"{shop}/loose?id=key": "ADD COLUMN",
        f"{guest}/loose": "it needs INSERT",
        f"{guest}/closed.orders": "it needs USAGE",
        f"{guest}/orders": "GRANT SELECT, INSERT, UPDATE",
        f"{guest}/orders?apply=changes": "GRANT SELECT, INSERT, UPDATE",
        f"{guest}/new?create=yes": "GRANT CREATE ON SCHEMA public",
    }
    expect_exits(
        tmp_path, [*(("in", url, hint) for url, hint in mistakes.items()), (f"{guest}/loose", "out", "it needs SELECT")]
    )
    copy(tmp_path, "in", f"{guest}/orders?upsert=n", "--no-wait")


def test_mistakes_in_sqlite_and_mirrors_end_a_first_run(shop, pg_database, tmp_path):
    with contextlib.closing(sqlite3.connect(tmp_path / "shop.db")) as database:
        database.execute("CREATE TABLE orders (n integer PRIMARY KEY)")
    expect_exits(tmp_path, [("in", "shop.db?table=ordrs", "did you mean orders?")])
    expect_exits(
        tmp_path,
        [
            ("shop.db", f"{shop}x", f"did you mean {pg_database.name}?"),
            ("shop.db?changes=ordrs", shop, "did you mean orders?"),
        ],
        "mirror",
    )


def expect_suggested_key(folder, table):
    """The address `table` ends with ? or &."""
    said = copy(folder, "-", f"{table}create=yes&upsert=orderid", stdin=b'{"order_id":1}\n', status=1).said
    assert 'names the field "orderid", which the message does not have (did you mean order_id?)' in said


def test_a_mistyped_key_of_a_new_table_gets_a_suggestion(shop, tmp_path):
    for table in (f"{shop}/new?", "shop.db?table=new&"):
        expect_suggested_key(tmp_path, table)


def test_a_mistyped_extension_causes_a_warning(tmp_path):
    mistakes = {
        "o.parqet": "parquet",
        "o.parq": "parquet",
        "o.cvs": "csv",
        "o.CVS.gz": "csv",
        "o.josn": "json",
        "o.arvo": "avro",
    }
    for name, meant in mistakes.items():
        assert f"(did you mean .{meant}?" in copy(tmp_path, "-", name, stdin=b'{"n":1}\n').said
    for name in (
        "o",
        "o.log",
        "o.txt",
        "o.out",
        "o.error",
        "o.jsonl",
        "o.json",
        "o.tsv",
        "o.csv.1",
        "p.cvs?format=lines",
        "file:q.cvs",
    ):
        assert "did you mean" not in copy(tmp_path, "-", name, stdin=b'{"n":1}\n').said


def test_a_missing_redis_stream_ends_a_first_copy_or_is_a_warning(redis, tmp_path):
    redis.put("orders", [Message(b"1")])
    wrong_login = redis.destination("orders").replace("//", "//nobody:wrong@")
    expect_exits(tmp_path, [(redis.source("ordrs"), "out", "did you mean orders?"), ("in", wrong_login, "WRONGPASS")])
    assert not redis.client.exists("ordrs")
    for flag in ("--peek", "--drain"):
        assert "no such stream (did you mean orders?)" in copy(tmp_path, redis.source("ordrs"), "out", flag).said
    copy(tmp_path, "in", redis.destination("new"), "--no-wait")


@pytest.mark.slow
def test_a_login_that_may_not_write_ends_a_first_copy(redis, tmp_path):
    redis.client.execute_command("ACL", "SETUSER", "reader", "on", ">pw", "~*", "+@all", "-@write", "-@scripting")
    append_lines(tmp_path / "in", BODIES)
    with on_terminal(tmp_path, "copy", "in", redis.destination("orders").replace("//", "//reader:pw@")) as terminal:
        assert terminal.wait() == 1
        assert "will not pass by itself" in terminal.said()


def test_mistakes_in_rabbitmq_end_a_first_copy(vhost, tmp_path):
    expect_exits(tmp_path, [("in", f"{vhost.url}?queue=ordrs", "there is no queue")])


@pytest.mark.extended
def test_mistakes_in_kafka_end_a_first_copy(kafka, tmp_path):
    kafka.create("orders")
    kafka.keep_missing("ordrs")
    expect_exits(tmp_path, [("in", kafka.destination("ordrs"), "did you mean orders?")])


@pytest.mark.parametrize("running", [Mongodb], indirect=True, ids=["mongodb"])
@pytest.mark.extended
def test_mistakes_in_mongodb_end_a_first_copy(system, tmp_path):
    system.database["suppliers"].insert_one({})
    url = system.url("suppliers")
    cases = [
        (url.replace("suppliers", "supliers"), "out", "did you mean suppliers?"),
        (url.replace("/shop/", "/shopp/"), "out", "did you mean shop?"),
        ("in", url.replace("@", "x@"), "refuses the login"),
    ]
    expect_exits(tmp_path, cases)


@pytest.mark.parametrize("running", [Mysql], indirect=True, ids=["mysql"])
@pytest.mark.extended
def test_mistakes_in_mysql_end_a_first_copy(system, tmp_path):
    system.server.run("shop", "CREATE TABLE suppliers (n int PRIMARY KEY)")
    url = system.server.url
    mistakes = {
        url("shop/supliers"): "did you mean suppliers?",
        url("shopp/suppliers"): "did you mean shop?",
        url("shop/suppliers").replace("@", "x@"): "denied",
    }
    expect_exits(
        tmp_path, [case for wrong, hint in mistakes.items() for case in (("in", wrong, hint), (wrong, "out", hint))]
    )
    expect_suggested_key(tmp_path, url("shop/new") + "?")


def test_a_script_waits_for_a_table_and_so_does_a_later_run(shop, pg_database, tmp_path):
    append_lines(tmp_path / "in", BODIES[:1])
    with copying(tmp_path, "in", f"{shop}/ordrs") as script:
        until(lambda: "did you mean orders?" in script.said(), "it warns")
        pg_database.run("ALTER TABLE orders RENAME TO ordrs")
        script.finish()
    pg_database.run("ALTER TABLE ordrs RENAME TO orders")
    append_lines(tmp_path / "in", [BODIES[1], b'{"n":"many"}'])
    with on_terminal(tmp_path, "copy", "in", f"{shop}/ordrs") as terminal:
        terminal.expect("retrying", times=2)
        pg_database.run("ALTER TABLE orders RENAME TO ordrs")
        assert terminal.wait() == 1
        assert (terminal.said().count("did you mean"), terminal.said().count("is not a")) == (1, 1)
        assert not re.search(r"/s, \d+ read[^\r]*\n", terminal.said()), "nothing is appended to the progress line"


@pytest.mark.skipif(REAL, reason="only the mock creates topics automatically")
def test_a_queue_does_not_wait_for_a_topic_that_the_broker_creates(redis, kafka, tmp_path):
    redis.put("orders", [Message(body) for body in BODIES])
    assert "3 written" in copy(tmp_path, redis.source("orders"), kafka.destination("new"), "--drain", "--no-wait").said


def test_a_terminal_shows_a_webhooks_failure_once(make_webhook, tmp_path):
    append_lines(tmp_path / "in", BODIES)
    with on_terminal(tmp_path, "copy", "in", make_webhook(UNAVAILABLE).address) as terminal:
        terminal.expect("retrying", times=2)
        terminal.expect("answered 503")
        assert terminal.said().count("answered 503") == 1


def test_a_missing_table_names_create_first(shop, tmp_path):
    (tmp_path / "new.csv").write_text("id,name\n1,Ada\n")
    assert "Add --create" in copy(tmp_path, "new.csv", shop, status=1).said.splitlines()[0]
    said = copy(tmp_path, "new.csv", f"{shop}/new", "--no-wait", status=1).said
    assert re.search("add --create .* CREATE TABLE .* only if you want each message whole", said)
    assert "CREATE TABLE" not in copy(tmp_path, "new.csv", f"{shop}/new?upsert=id", "--no-wait", status=1).said


@pytest.mark.parametrize(
    ("flags", "hints"),
    [
        (["--null", "NA", "--decimal=,"], ["null=NA", "decimal=,"]),
        (["--escape-formulas", "no", "--follow"], ["escape_formulas=no", "follow=yes"]),
        (["--null", "#N/A"], ["null=VALUE"]),
        (["--nonsense", "--table", "t"], []),
    ],
)
def test_an_option_of_addresses_that_is_typed_as_a_flag_gets_a_hint(tmp_path, flags, hints):
    assert re.findall(r"'ADDRESS\?(.*?)'", copy(tmp_path, "a.csv", "b.csv", *flags, status=2).said) == hints


def test_a_renamed_file_is_reported_once_in_plain_text(tmp_path):
    (tmp_path / "a.csv").write_text("id,name\n1,Ada\n")
    copy(tmp_path, "a.csv", "out.jsonl")
    (tmp_path / "a.csv").rename(tmp_path / "b.csv")
    said = copy(tmp_path, "a.csv", "out.jsonl", status=1).said
    assert said == "flexiconnect: a.csv: can't be read: No such file or directory\n"
