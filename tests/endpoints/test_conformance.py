# SPDX-License-Identifier: Apache-2.0
"""What docs/endpoints.md promises of every source and destination, on its real server."""

import collections
import os
import subprocess

import pytest
from running import running, system  # noqa: F401, I001  fixtures, and where the next ones are
from copying import copying, kill_behind_a_delivery
from program import BINARY, clean_environment
from system import Message
from waiting import eventually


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
    system.create(name or system.name)
    return system.destination(name or system.name)


def write_lines(folder, messages):
    file = folder / "in.jsonl"
    file.write_bytes(b"".join(message.body + b"\n" for message in messages))
    return f"file://{file}"


def same(system, got, wanted):
    """All, once, and in order where the system has one."""
    return got == wanted if system.in_order else sorted(got) == sorted(wanted)


def check_stored(system, messages):
    """None is lost, and none is there twice where that is promised."""
    counts = collections.Counter(bodies(system.read(system.name)))
    assert set(counts) == set(bodies(messages)), "something is lost"
    if system.stores_once:
        assert max(counts.values()) == 1, f"{sum(count > 1 for count in counts.values())} are there twice"


def test_comes_in(system, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    messages, before = numbered(300), 200 if system.resumes else 0
    system.put(system.name, messages[:before])
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: len(lines(out)) >= before, "what was there has come")
        system.put(system.name, messages[before:])
        eventually(lambda: len(lines(out)) >= 300, "what came later, too")
        assert copy.stop() == 0, copy.said()
    assert same(system, lines(out), bodies(messages))


def test_goes_out(system, tmp_path):
    url, messages = destination_of(system), numbered(300)
    with copying(tmp_path, write_lines(tmp_path, messages), url) as copy:
        assert copy.wait(60) == 0, copy.said()
    assert same(system, bodies(system.read(system.name)), bodies(messages))


def test_is_taken_up_where_it_stopped(system, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it keeps nothing for who is away")
    for number in range(3):
        system.put(system.name, numbered(10, 10 * number))
        with copying(tmp_path, url, f"file://{out}") as copy:
            eventually(lambda number=number: len(lines(out)) >= 10 * (number + 1), "it goes on")
            assert copy.stop() == 0, copy.said()
    assert same(system, lines(out), bodies(numbered(30)))


def test_a_message_comes_through_whole(system, tmp_path):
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
    with copying(tmp_path, url, to) as copy:
        system.put(system.name, messages)
        eventually(lambda: len(system.read(behind)) >= len(messages), "all have come")
        assert copy.stop() == 0, copy.said()
    assert sorted(system.read(behind)) == sorted(messages)


def test_a_source_made_anew_brings_new_messages(system, tmp_path):
    """Its numbers begin again, and its messages are no duplicates."""
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it has no numbers")
    system.put(system.name, numbered(5))
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: len(lines(out)) >= 5, "the first ones have come")
        assert copy.stop() == 0, copy.said()
    system.recreate(system.name)
    system.put(system.name, numbered(5))
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: len(lines(out)) >= 10, "those of the new one, too")
        assert copy.stop() == 0, copy.said()
    assert sorted(lines(out)) == sorted(bodies(numbered(5)) * 2)


KILLS = int(os.environ.get("FLEXI_TEST_KILLS", 4))  # `make soak` has more


def test_our_process_is_killed_while_messages_come_in(system, tmp_path):
    url, out = source_of(system), tmp_path / "out.jsonl"
    if not system.resumes:
        pytest.skip("it keeps nothing for who is away")
    messages = numbered(1000 * KILLS)
    system.put(system.name, messages)
    for kill in range(KILLS):
        with copying(tmp_path, url, f"file://{out}") as copy:
            eventually(lambda kill=kill: len(lines(out)) > 700 * kill, "it goes on")
            copy.kill()
    with copying(tmp_path, url, f"file://{out}") as copy:
        eventually(lambda: len(set(lines(out))) == len(messages), "nothing is lost")
        assert copy.stop() == 0, copy.said()
    assert not system.stores_once or len(lines(out)) == len(messages), "some are there twice"
    assert copy.said().count("dead-lettered") == 0


def test_our_process_is_killed_while_messages_go_out(system, tmp_path):
    url, messages = destination_of(system), numbered(1000 * KILLS)
    source = write_lines(tmp_path, messages)
    for kill in range(KILLS):
        with copying(tmp_path, source, url) as copy:
            eventually(lambda kill=kill: len(system.read(system.name)) > 700 * kill or copy.process.poll() is not None, "it goes on")
            copy.kill()
    with copying(tmp_path, source, url) as copy:
        assert copy.wait(60) == 0, copy.said()
    check_stored(system, messages)


def test_our_process_is_killed_between_a_delivery_and_its_note(system, tmp_path):
    messages = numbered(4000)
    kill_behind_a_delivery(tmp_path, destination_of(system), bodies(messages))
    if not system.stores_once:  # as a subject that somebody listens to, who hears the last ones a moment later
        eventually(lambda: set(bodies(system.read(system.name))) == set(bodies(messages)), "all are heard")
    check_stored(system, messages)


def test_its_server_is_killed(system, tmp_path):
    """Under way in both directions: from one topic of it to another."""
    if not system.has_server or not system.survives:
        pytest.skip("it has no server, or one that forgets")
    url, behind = source_of(system), f"{system.name}-2"
    to = destination_of(system, behind)
    messages = numbered(2000)
    system.put(system.name, messages[:1000])
    with copying(tmp_path, url, to) as copy:
        eventually(lambda: len(system.read(behind)) > 100, "it goes on")
        system.kill()
        system.start()
        system.put(system.name, messages[1000:])
        eventually(lambda: len(set(system.read(behind))) == len(messages), "nothing is lost")
        assert copy.stop() == 0, copy.said()
    got = bodies(system.read(behind))
    assert not system.stores_once or len(got) == len(messages)


def test_a_server_that_is_away_is_named(system, tmp_path):
    if not system.has_server:
        pytest.skip("it has no server")
    url = source_of(system) if system.is_source else write_lines(tmp_path, numbered(1))
    to = f"file://{tmp_path}/out.jsonl" if system.is_source else destination_of(system)
    system.kill()
    try:
        with copying(tmp_path, url, to) as copy:
            eventually(lambda: "127.0.0.1" in copy.said(), "it says which server", seconds=15)
            assert copy.stop() == 0, copy.said()
    finally:
        system.start()


def test_check_config_says_whether_it_is_there(system, tmp_path):
    source = f'from = ["{source_of(system)}"]\n' if system.is_source else ""
    (tmp_path / "flexiconnect.toml").write_text(f'[actions.orders]\n{source}to = ["{destination_of(system, "behind") if system.is_destination else "-"}"]\n')

    def check():
        run = subprocess.run([BINARY, "check-config", "--connect"], cwd=tmp_path, env=clean_environment({}), capture_output=True, text=True, timeout=20)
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
