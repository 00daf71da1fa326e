# SPDX-License-Identifier: Apache-2.0
"""Identity of endpoints and of bytes between two streams, shown with Redis."""

import pytest
import running  # noqa: F401  first: it extends the import path
from flow_support import action, append, copy, expect_lines, numbered, serve, suggested_command, until  # noqa: F401
from redis_system import Redis, redis
from system import Message


@pytest.fixture
def system(tmp_path_factory):
    if missing := Redis.missing():
        pytest.skip(missing)
    started = Redis(tmp_path_factory.mktemp("redis"))
    started.start()
    yield started
    started.end()


@pytest.mark.parametrize("together", [True, False])
def test_databases_are_different_destinations(system, tmp_path, together):
    append(tmp_path / "in", numbered(0, 5))
    urls = [f"{system.destination('orders')}?database={number}" for number in (1, 2)]
    for destinations in [urls] if together else [urls[:1], urls[1:]]:
        done = copy(tmp_path, "file:in", *destinations)
        assert done.returncode == 0, done.stderr
    assert [redis.Redis(port=system.port, db=number).xlen("orders") for number in range(3)] == [0, 5, 5]


@pytest.mark.parametrize("declared", [True, False])
def test_another_action_name_and_host_name_do_not_read_a_stream_again(system, serve, tmp_path, declared):
    def configuration(name, host, **fields):
        url = f"redis://{host}:{system.port}/orders"
        return action(
            name,
            sources=[{"name": "shop", "url": url} if declared else url],
            to=["file:out?once=no"],
            **(fields if declared else {}),
        )

    messages = [Message(line.encode()) for line in numbered(0, 31)]
    system.put("orders", messages[:26])
    server = serve(configuration("orders", "127.0.0.1"))
    server.expect_ledger(stored=26)
    server.restart(configuration("sales", "localhost", renamed_from="orders"))
    system.put("orders", messages[26:])
    if not declared:
        [waiting] = server.rows("sources", "waiting")
        server.cli(*suggested_command(waiting["because"], "--from"))
    expect_lines(tmp_path / "out", numbered(0, 31))
    assert [group["name"] for group in system.client.xinfo_groups("orders")] == [b"flexiconnect-orders"]


@pytest.mark.parametrize(
    "metadata", [{}, {"key": b"k"}, {"headers": (("trace", b"17"),)}], ids=["bare", "key", "header"]
)
@pytest.mark.parametrize("queue", ["embedded", "rabbitmq"])
def test_bytes_that_resemble_json_are_not_reinterpreted(system, serve, request, metadata, queue):
    messages = [
        Message(body, **metadata) for body in (b' {"a": 1}\n', b" 5", b"1.50 ", b'{"$message":{"text":"x"}}', b"")
    ]
    system.put("in", messages)
    settings = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if queue == "rabbitmq" else {}
    server = serve(action(sources=[system.source("in")], to=[system.destination("out")]), **settings)
    until(lambda: len(system.read("out")) >= len(messages), "all messages have arrived")
    server.terminate()
    assert system.read("out") == messages
