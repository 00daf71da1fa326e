# SPDX-License-Identifier: Apache-2.0
"""What docs/guides/flows.md promises of every source and destination, on its real server.

Test ids name the system and the mode (see modes.py), so `-k "redis and copy"` selects one combination."""

import concurrent.futures
import functools
import json
import os
import shutil
import subprocess
import time

import pytest
from running import all_systems_except, running, system  # noqa: F401, I001  fixtures, and where the next ones are
from copying import append_lines, copying, kill_behind_a_delivery, run_copy
from modes import FULL_MATRIX, in_modes, run  # noqa: F401
from program import BINARY, clean_environment
from system import Message
from waiting import OUTAGE_SECONDS, eventually

KILLS = int(os.environ.get("FLEXI_TEST_KILLS", 4))  # `make soak` has more
KILL_DELAYS_SECONDS = (0.002, 0, 0.005, 0.015, 0.001, 0.04)

pytestmark = pytest.mark.extended_if(running=["s3"], run=["embedded", "rabbitmq"])
# MongoDB, OpenSearch and DuckDB are large downloads.
essential = pytest.mark.essential_if(run=["copy"], running=all_systems_except("mongodb", "opensearch", "duckdb"))
every_mode = in_modes("copy", "embedded", "rabbitmq")
every_mode_in_soak = in_modes("copy", in_soak=("embedded", "rabbitmq"))


def numbered(count, first=0):
    return [Message(b'{"n":%d}' % number) for number in range(first, first + count)]


def bodies(messages):
    return [message.body for message in messages]


def lines(file):
    return file.read_bytes().splitlines() if file.exists() else []


def source_of(system):
    if not system.is_source:
        pytest.skip("it is no source")
    system.create(system.name)
    return system.source(system.name)


def destination_of(system, name=None):
    if not system.is_destination:
        pytest.skip("it is no destination")
    if system.needs_journal and system.mode == "rabbitmq":
        pytest.skip("it needs the journal")
    system.create(name or system.name)
    return system.destination(name or system.name)


def write_lines(folder, messages):
    file = folder / "in.jsonl"
    file.write_bytes(b"".join(message.body + b"\n" for message in messages))
    return f"file://{file}"


def same(system, got, wanted):
    """All, once, and in order where the system has one."""
    return got == wanted if system.in_order else sorted(got) == sorted(wanted)


def check_delivered(system, got, messages):
    """Nothing is lost, first occurrences are in order, and only at-least-once systems have repeats."""
    first, wanted = list(dict.fromkeys(got)), bodies(messages)
    lost, unexpected = set(wanted) - set(first), set(first) - set(wanted)
    assert not lost, f"{len(lost)} messages are lost"
    assert not unexpected
    repeats = len(got) - len(first)
    assert not (system.stores_once and repeats), f"{repeats} messages are repeated"
    if system.in_order:
        wrong = [index for index, body in enumerate(first) if body != wanted[index]]
        assert not wrong, (
            f"{len(wrong)} messages are out of order, from index {wrong[0]}: {first[wrong[0] : wrong[0] + 5]}"
        )


def wait_for(read, count, flow):
    """Waits until `read()` returns that many distinct messages."""
    try:
        eventually(
            lambda: len(set(read())) >= count or flow.process.poll() is not None, f"{count} messages have arrived"
        )
        assert flow.process.poll() is None, f"the process ended with {flow.process.returncode}"
    except AssertionError as error:
        raise AssertionError(f"{error}; {len(set(read()))} have arrived\n{flow.said()[-4000:]}") from None


def deliver_with_kills(run, folder, source, destination, put, read):
    """Feeds an endless source in steps and kills the process just after it starts writing each time. Returns the
    messages."""

    def last_writes():
        return [file.stat().st_mtime_ns for file in (*folder.glob("data/**/*-wal"), *folder.glob("out.jsonl"))]

    def feed(first, end):
        for step in range(first, end, 300):
            put(messages[step : step + 300])

    kills = KILLS if run is copying or FULL_MATRIX else 1
    messages = numbered(1000 * kills + 100)
    for kill in range(kills):
        first = 1000 * kill
        put(messages[first : first + 100])
        with run(folder, source, destination) as flow, concurrent.futures.ThreadPoolExecutor(1) as feeder:
            wait_for(read, first + 100, flow)
            idle = last_writes()
            feeding = feeder.submit(feed, first + 100, first + 1000)
            eventually(lambda idle=idle: last_writes() != idle, "the process is writing", interval=0.001)
            time.sleep(KILL_DELAYS_SECONDS[kill % len(KILL_DELAYS_SECONDS)])
            flow.kill()
            feeding.result()
    put(messages[-100:])
    with run(folder, source, destination) as flow:
        wait_for(read, len(messages), flow)
        assert flow.stop() == 0, flow.said()
    assert "dead-lettered" not in flow.said()
    return messages


def wait_for_subscriber(system, messages):
    """A destination without storage is read by a subscriber, which receives the last messages a moment later."""
    if not system.stores_once:
        eventually(
            lambda: set(bodies(system.read(system.name))) == set(bodies(messages)), "the subscriber has all messages"
        )


@every_mode_in_soak
@essential
def test_comes_in(system, run, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    messages, before = numbered(300), 200 if system.resumes else 0
    system.put(system.name, messages[:before])
    with run(tmp_path, url, f"file://{out}") as flow:
        eventually(lambda: len(lines(out)) >= before, "what was there has come")
        system.put(system.name, messages[before:])
        eventually(lambda: len(lines(out)) >= 300, "what came later, too")
        assert flow.stop() == 0, flow.said()
    assert same(system, lines(out), bodies(messages))


def test_a_record_has_its_origin(system, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    names = {"file": "file"} | dict.fromkeys(["syslog", "otlp", "tcp", "udp"], "sender")
    names |= dict.fromkeys(["kafka", "nats", "mqtt", "redis", "amqp"], "topic")
    if not (name := names.get(url.partition(":")[0])):
        pytest.skip("its records have no origin")
    wanted = {"file": url.removeprefix("file://").partition("?")[0], "sender": "127.0.0.1", "topic": system.name}[name]
    with copying(tmp_path, url, f"file://{out}", "--step", f"select origin('{name}') as origin") as flow:
        system.put(system.name, [Message(b"{}", key=system.name.encode() if url.startswith("amqp") else b"")])
        wait_for(lambda: lines(out), 1, flow)
    assert json.loads(lines(out)[0]) == {"origin": wanted}


@every_mode_in_soak
@essential
def test_goes_out(system, run, tmp_path):
    url, messages = destination_of(system), numbered(300)
    with run(tmp_path, write_lines(tmp_path, messages), url) as flow:
        if run is not copying:  # the ledger does not count deliveries from RabbitMQ
            wait_for(lambda: system.read(system.name), len(messages), flow)
        flow.finish()
    wait_for_subscriber(system, messages)
    assert same(system, bodies(system.read(system.name)), bodies(messages))


@every_mode_in_soak
def test_is_taken_up_where_it_stopped(system, run, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it keeps nothing for who is away")
    for number in range(3):
        system.put(system.name, numbered(10, 10 * number))
        with run(tmp_path, url, f"file://{out}") as flow:
            eventually(lambda number=number: len(lines(out)) >= 10 * (number + 1), "it goes on")
            assert flow.stop() == 0, flow.said()
    assert same(system, lines(out), bodies(numbered(30)))


@every_mode
@pytest.mark.extended_if(run=["rabbitmq"], running=all_systems_except("file", "kafka"))
@essential
def test_a_message_comes_through_whole(system, run, tmp_path):
    url, behind = source_of(system), f"{system.name}-2"
    to = destination_of(system, behind)
    messages = [Message(b'{"a": 1.0}')]
    if "key" in system.keeps:
        messages.append(Message(b'{"a":2}', key=b"customer 7"))
    if "headers" in system.keeps:
        messages.append(Message(b'{"a":3}', headers=(("trace", b"17"), ("x-kind", "Größe".encode()))))
    if "bytes" in system.keeps:
        messages.append(Message(bytes(range(256))))
        messages.append(Message(b"two\nlines"))
    with run(tmp_path, url, to) as flow:
        system.put(system.name, messages)
        eventually(lambda: len(system.read(behind)) >= len(messages), "all have come")
        assert flow.stop() == 0, flow.said()
    assert same(system, system.read(behind), messages)


@every_mode_in_soak
@pytest.mark.extended_unless(running=["file", "kafka", "postgres", "sqlite"])
def test_a_source_made_anew_brings_new_messages(system, run, tmp_path):
    """Its numbers begin again, and its messages are no duplicates."""
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it has no numbers")
    system.put(system.name, numbered(5))
    with run(tmp_path, url, f"file://{out}") as flow:
        eventually(lambda: len(lines(out)) >= 5, "the first ones have come")
        assert flow.stop() == 0, flow.said()
    system.recreate(system.name)
    # There, the same content is the same file or table.
    again = numbered(5, 1 if system.scheme in ("file", "sqlite", "mysql") else 0)
    again = numbered(5, 5) if system.scheme == "http" else again  # polled items are known only by their content
    system.put(system.name, again)
    with run(tmp_path, url, f"file://{out}") as flow:
        eventually(lambda: len(lines(out)) >= 10, "those of the new one, too")
        assert flow.stop() == 0, flow.said()
    assert same(system, lines(out), bodies(numbered(5) + again))


@every_mode
@essential
def test_our_process_is_killed_while_messages_come_in(system, run, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it keeps nothing for who is away")
    messages = deliver_with_kills(
        run, tmp_path, url, f"file://{out}", lambda step: system.put(system.name, step), lambda: lines(out)
    )
    check_delivered(system, lines(out), messages)


@every_mode
def test_our_process_is_killed_while_messages_go_out(system, run, tmp_path):
    url, file = destination_of(system), tmp_path / "in.jsonl"
    source = f"file://{file}?follow=yes"
    messages = deliver_with_kills(
        run, tmp_path, source, url, lambda step: append_lines(file, bodies(step)), lambda: system.read(system.name)
    )
    check_delivered(system, bodies(system.read(system.name)), messages)


@in_modes("embedded")
def test_a_reset_source_is_read_again_under_its_ids(system, run, tmp_path):
    if not system.resumes or system.scheme in ("amqp", "mqtt"):
        pytest.skip("it keeps no history")
    url, out, messages = source_of(system), tmp_path / "out.jsonl", numbered(50)
    system.put(system.name, messages)
    with run(tmp_path, url, f"file://{out}") as flow:
        flow.reset_source(delivered=50)
    assert lines(out) == bodies(messages)


@in_modes("embedded")
def test_what_a_reset_source_reads_again_is_skipped(system, run, tmp_path):
    if not system.stores_once or system.scheme in ("kafka", "s3"):
        pytest.skip("it does not remember ids")
    url, messages = destination_of(system), numbered(50)
    with run(tmp_path, write_lines(tmp_path, messages) + "?follow=yes", url) as flow:
        flow.reset_source(delivered=50)
    check_delivered(system, bodies(system.read(system.name)), messages)


@in_modes("rabbitmq")
@pytest.mark.extended_unless(running=["file", "kafka"])
def test_what_a_source_queues_again_after_a_crash_is_stored_once(system, run, tmp_path):
    """The data folder is set back, as if the process had died between RabbitMQ's confirmation and saving the source's
    position."""
    if not system.stores_once:
        pytest.skip("it does not recognise repeats")
    url, file, messages = destination_of(system), tmp_path / "in.jsonl", numbered(300)

    def deliver(first, end):
        append_lines(file, bodies(messages[first:end]))
        with run(tmp_path, f"file://{file}?follow=yes", url) as flow:
            wait_for(lambda: system.read(system.name), end, flow)
            assert flow.stop() == 0, flow.said()

    def database_files(folder):
        return list(folder.glob("flexiconnect.db*"))

    data, saved = tmp_path / "data", tmp_path / "saved"
    deliver(0, 100)
    saved.mkdir()
    for each in database_files(data):
        shutil.copy(each, saved)
    deliver(100, 200)
    for each in database_files(data):
        each.unlink()
    shutil.copytree(saved, data, dirs_exist_ok=True)
    deliver(200, 300)
    check_delivered(system, bodies(system.read(system.name)), messages)


@in_modes("copy", "embedded")  # with RabbitMQ as the queue there is no journal
@pytest.mark.extended_if(running=["mqttold"])
@pytest.mark.extended_if(run=["embedded"], running=all_systems_except("file", "postgres"))
@essential
def test_our_process_is_killed_between_a_delivery_and_its_note(system, run, tmp_path):
    messages = numbered(4000)
    kill_behind_a_delivery(tmp_path, destination_of(system), bodies(messages), run)
    wait_for_subscriber(system, messages)
    check_delivered(system, bodies(system.read(system.name)), messages)


@in_modes("copy", in_soak=("embedded",))
@pytest.mark.extended_unless(running=["file", "kafka", "postgres", "sqlite"])
def test_split_and_routed(system, run, tmp_path):
    """The outputs of one input share a position. The process is killed between a delivery and its commit."""
    if not system.is_destination:
        pytest.skip("it is no destination")
    values = ["0", "1", "2"] if system.has_templates else [None]
    url = (
        system.create_targets(system.name, "{{ coalesce($.n % 3, '?&/#@:, }}') }}", values)
        if system.has_templates
        else destination_of(system)
    )
    # The padding spreads them over two deliveries, which are limited in bytes, and `shape` removes it again.
    inputs = [
        json.dumps({"all": list(range(first, first + 60)), "padding": "x" * 100_000}).encode() for first in (0, 60, 120)
    ]
    kill_behind_a_delivery(
        tmp_path, url, inputs, functools.partial(run, steps=["split $.all as $.n"], shape="json_object('n', $.n)")
    )
    for index, value in enumerate(values):
        read = (
            functools.partial(system.read_target, system.name, value)
            if value
            else functools.partial(system.read, system.name)
        )
        wanted = numbered(180)[index :: len(values)]
        if not system.stores_once:
            eventually(
                lambda read=read, wanted=wanted: len(set(read())) >= len(wanted), "the subscriber has all messages"
            )
        check_delivered(system, bodies(read()), wanted)


@every_mode_in_soak
def test_its_server_is_killed(system, run, tmp_path):
    """Under way in both directions: from one topic of it to another."""
    if not system.has_server or not system.survives:
        pytest.skip("it has no server, or one that forgets")
    url, behind = source_of(system), f"{system.name}-2"
    to = destination_of(system, behind)
    messages = numbered(2000)
    system.put(system.name, messages[:200])
    with run(tmp_path, url, to) as flow:
        wait_for(lambda: system.read(behind), 100, flow)
        system.put(system.name, messages[200:1000])
        system.kill()
        system.start()
        system.put(system.name, messages[1000:])
        wait_for(lambda: system.read(behind), len(messages), flow)
        assert flow.stop() == 0, flow.said()
    check_delivered(system, bodies(system.read(behind)), messages)


@pytest.mark.outage
@every_mode_in_soak
def test_order_is_kept_through_an_outage(system, run, tmp_path):
    """Messages keep arriving before, during and after the outage of the destination."""
    if not system.has_server or not system.survives:
        pytest.skip("it has no server, or one that forgets")
    url, file, messages = destination_of(system), tmp_path / "in.jsonl", numbered(500)

    def trickle(part, seconds):
        for message in part:
            append_lines(file, [message.body])
            time.sleep(seconds / len(part))

    append_lines(file, bodies(messages[:100]))
    with run(tmp_path, f"file://{file}?follow=yes", url) as flow:
        wait_for(lambda: system.read(system.name), 100, flow)
        system.kill()
        trickle(messages[100:400], OUTAGE_SECONDS + 1)
        system.start()
        trickle(messages[400:], 0.5)
        wait_for(lambda: system.read(system.name), len(messages), flow)
        assert flow.stop() == 0, flow.said()
    check_delivered(system, bodies(system.read(system.name)), messages)


@pytest.mark.extended_unless(running=["file", "kafka", "postgres", "sqlite"])
def test_a_copy_peeks_limits_drains_and_restarts(system, tmp_path):
    if not system.resumes:
        pytest.skip("it has no position")
    url, messages = source_of(system), numbered(300)

    def read(*flags):
        return run_copy(tmp_path, url, "-", *flags).stdout.splitlines()

    system.put(system.name, messages)
    can_read_again = system.scheme not in ("amqp", "mqtt")
    if can_read_again:
        assert read("--peek", "--limit", 5) == bodies(messages[:5])
        assert read("--peek") == bodies(messages)
    else:
        assert "side effects" in run_copy(tmp_path, url, "-", "--peek", status=1).said
        assert "--restart" in run_copy(tmp_path, url, "-", "--restart", status=1).said
    assert read("--limit", 7) == bodies(messages[:7])
    assert read("--drain") == bodies(messages[7:])
    assert read("--drain") == []
    if can_read_again:
        assert read("--drain", "--restart") == bodies(messages)


@pytest.mark.extended_if(running=["amqp", "mongodb"])
def test_a_server_that_is_away_is_named(system, tmp_path):
    if not system.has_server:
        pytest.skip("it has no server")
    url = source_of(system) if system.is_source else write_lines(tmp_path, numbered(1))
    to = f"file://{tmp_path}/out.jsonl" if system.is_source else destination_of(system)
    system.kill()
    try:
        with copying(tmp_path, url, to) as copy:
            eventually(
                lambda: any(
                    "127.0.0.1" in line and not line.startswith("warning: [nats-") for line in copy.said().splitlines()
                ),
                "the failure names the server",
                seconds=15,
            )
            assert copy.stop() == (0 if system.is_source else 1), copy.said()  # 1: a message is waiting
    finally:
        system.start()


@pytest.mark.extended_if(running=["amqp", "mongodb"])
def test_check_config_says_whether_it_is_there(system, tmp_path):
    source = f'from = ["{source_of(system)}"]\n' if system.is_source else ""
    (tmp_path / "flexiconnect.toml").write_text(
        f'[actions.orders]\n{source}to = ["{destination_of(system, "behind") if system.is_destination else "-"}"]\n'
    )

    def check():
        run = subprocess.run(
            [BINARY, "check-config", "--connect"],
            cwd=tmp_path,
            env=clean_environment({}),
            capture_output=True,
            text=True,
            timeout=20,
        )
        said = run.stdout + run.stderr
        return run.returncode, said.count(" is there") - said.count(" - is there"), said

    code, found, said = check()
    assert (code, found) == (0, system.is_source + system.is_destination), said
    if not system.has_server:
        return
    system.kill()
    try:
        code, found, said = check()
        assert (code, found) == (3, 0), said
    finally:
        system.start()
