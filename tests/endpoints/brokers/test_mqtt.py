# SPDX-License-Identifier: Apache-2.0
"""What MQTT alone has: acknowledgements that wait for our queue, topic filters, logins and TLS."""

import contextlib
import re
import sqlite3
import subprocess

import pytest
import running  # noqa: F401, I001  where the next ones are
from certificates import Authority
from copying import append_lines, copy_to_each, copying, run_copy
from frozen_server import stop_while_frozen
from mqtt_system import Mqtt
from system import Message
from waiting import eventually


def lines(file):
    return file.read_bytes().splitlines() if file.exists() else []


@pytest.fixture(scope="module")
def mqtt(tmp_path_factory):
    if missing := Mqtt.missing():
        pytest.skip(missing)
    system = Mqtt(tmp_path_factory.mktemp("mqtt"))
    system.start()
    yield system
    system.end()


@contextlib.contextmanager
def locked(folder):
    """Our queue can take nothing meanwhile."""
    (file,) = folder.glob("data/copies/*/flexiconnect.db")
    with contextlib.closing(sqlite3.connect(file, isolation_level=None, timeout=30)) as database:
        database.execute("BEGIN IMMEDIATE")
        yield
        database.execute("ROLLBACK")


def test_nothing_is_acknowledged_before_our_queue_has_it(mqtt, tmp_path):
    """Killed between what was read and its acknowledgement, it finds the message again."""
    mqtt.create("between")
    out, log = tmp_path / "out.jsonl", mqtt.folder / "server.log"
    with copying(tmp_path, mqtt.source("between"), f"file://{out}") as copy:
        mqtt.put("between", [Message(b'{"n":1}')])
        eventually(lambda: len(lines(out)) == 1, "it runs")
        eventually(lambda: "Received PUBACK from between" in log.read_text(), "the first is acknowledged")
        with locked(tmp_path):
            before = log.read_text().count("Received PUBACK from between")
            mqtt.put("between", [Message(b'{"n":2}')])
            eventually(lambda: "records cannot be saved" in copy.said(), "it has read the message, and can't keep it")
            copy.kill()
            assert log.read_text().count("Received PUBACK from between") == before
    with copying(tmp_path, mqtt.source("between"), f"file://{out}") as copy:
        eventually(lambda: lines(out) == [b'{"n":1}', b'{"n":2}'], "it has come again")
        assert copy.stop() == 0, copy.said()


@pytest.mark.parametrize(("version", "warnings"), [("5", 0), ("3.1.1", 1)])
def test_a_version_without_refusals_causes_a_warning(mqtt, tmp_path, version, warnings):
    said = run_copy(tmp_path, "-", f"mqtt://127.0.0.1:{mqtt.port}/any?version={version}", stdin=b"1\n2\n").said
    assert said.count("counts as delivered") == warnings


def test_a_filter_takes_many_topics(mqtt, tmp_path):
    """`#` is no fragment, and the topic is the key."""
    with copying(tmp_path, f"mqtt://127.0.0.1:{mqtt.port}/house/+/#", mqtt.destination("out")) as copy:
        eventually(lambda: "house/+/#" in (mqtt.folder / "server.log").read_text(), "it has subscribed")
        for topic in ("house/kitchen/heat", "garden/heat", "house/cellar/door/lock"):
            mqtt.put(topic, [Message(b"1")])
        eventually(lambda: len(mqtt.read("out")) == 2, "those below house/ have come")
        assert copy.stop() == 0, copy.said()
    assert mqtt.read("out") == [Message(b"1", b"house/kitchen/heat"), Message(b"1", b"house/cellar/door/lock")]


def test_a_restart_of_the_server_loses_nothing(mqtt, tmp_path):
    """Under way in both directions."""
    mqtt.create("restart")
    bodies = [b'{"n":%d}' % number for number in range(600)]
    with copying(tmp_path, mqtt.source("restart"), mqtt.destination("behind")) as copy:
        mqtt.put("restart", [Message(body) for body in bodies[:300]])
        mqtt.stop()
        mqtt.start()
        mqtt.put("restart", [Message(body) for body in bodies[300:]])
        eventually(lambda: {message.body for message in mqtt.read("behind")} == set(bodies), "all have come")
        assert copy.stop() == 0, copy.said()


@pytest.mark.parametrize("version", ["5", "3.1.1"])
def test_a_retained_message_arrives_once(mqtt, tmp_path, version):
    topic, out, wanted = f"retained/{version}", tmp_path / "out.jsonl", [b"0"]
    mqtt.reader.publish(topic, b"0", qos=1, retain=True).wait_for_publish()
    for start in (1, 2, 3):
        with copying(tmp_path, f"mqtt://127.0.0.1:{mqtt.port}/{topic}?version={version}", f"file://{out}") as copy:
            eventually(
                lambda start=start: (mqtt.folder / "server.log").read_text().count(f"{topic} (QoS 1)") == start,
                "it has subscribed",
            )
            wanted.append(b"%d" % start)
            mqtt.put(topic, [Message(wanted[-1])])
            eventually(lambda: wanted[-1] in lines(out), "the live message has arrived")
            assert copy.stop() == 0, copy.said()
    assert lines(out) == wanted


def test_a_control_character_in_a_header_fails_only_that_message(mqtt, tmp_path):
    append_lines(tmp_path / "in.jsonl", [b"1", rb'{"$message":{"headers":{"note":"a\tb"},"json":2}}', b"3"])
    with copying(tmp_path, f"file://{tmp_path}/in.jsonl", mqtt.destination("tab")) as copy:
        copy.wait(30)
    assert "1 failed" in copy.said()
    assert mqtt.read("tab") == [Message(b"1"), Message(b"3")]


def test_a_server_without_qos_1_is_reported(mqtt, tmp_path):
    system = Mqtt(tmp_path)
    system.extra = f"listener {(port := system.ports.take())} 127.0.0.1\nallow_anonymous true\nmax_qos 0\n"
    system.start()
    try:
        with copying(
            tmp_path,
            f"mqtt://127.0.0.1:{port}/in",
            f"mqtt://127.0.0.1:{port}/out",
            settings={"FLEXI_LOG_FORMAT": "json"},
        ) as copy:
            eventually(lambda: "grants only QoS 0" in copy.said(), "the source warns")
            system.put("in", [Message(b"1")])
            eventually(lambda: "does not allow QoS 1" in copy.said(), "the destination waits")
            assert "dead-lettered" not in copy.said()
    finally:
        system.end()


def test_a_server_that_retains_nothing_is_reported(mqtt, tmp_path):
    system = Mqtt(tmp_path)
    system.extra = "retain_available false\n"
    system.start()
    append_lines(tmp_path / "in", [b"1"])
    try:
        with copying(tmp_path, f"file://{tmp_path}/in", system.destination("state") + "&retain=yes") as copy:
            eventually(lambda: "does not retain messages" in copy.said(), "the destination waits")
    finally:
        system.end()


def test_a_server_that_restricts_client_ids(mqtt, tmp_path):
    system = Mqtt(tmp_path)
    system.extra = "clientid_prefixes the-\n"
    system.start()
    try:
        copy_to_each(
            tmp_path,
            [(system.destination("ids") + "&client_id=the-copy", ""), (system.destination("ids"), "client_id")],
            "no secret",
        )
        assert system.read("ids") == [Message(b'{"n":1}')]
    finally:
        system.end()


def test_a_lost_session_is_reported(mqtt, tmp_path):
    mqtt.create("forgotten")
    with copying(tmp_path, mqtt.source("forgotten"), f"file://{tmp_path}/out.jsonl") as copy:
        eventually(
            lambda: (mqtt.folder / "server.log").read_text().count("Sending SUBACK to forgotten") == 2,
            "it has subscribed",
        )
        mqtt.put("forgotten", [Message(b"1")])
        eventually(lambda: lines(tmp_path / "out.jsonl"), "the message has arrived")
        assert "no longer has the session" not in copy.said()
        mqtt.kill()
        mqtt.start()
        eventually(lambda: "no longer has the session" in copy.said(), "the loss is reported")


@pytest.mark.parametrize("version", ["5", "3.1.1"])
@pytest.mark.parametrize(("limit", "published"), [(1000, 1234), (1000, 999), (600, 750), (0, 2500)])
def test_messages_that_a_full_queue_drops_are_reported(mqtt, tmp_path, version, limit, published):
    system, out = Mqtt(tmp_path), tmp_path / "out.jsonl"
    system.queue_limit, system.version = limit, version
    system.start()
    kept = min(published, limit or published)

    def publish_backlog():
        for first in range(0, published, 100):
            system.put("full", [Message(b"%d" % number) for number in range(first, min(first + 100, published))])

    try:
        system.create("full")
        publish_backlog()
        said = run_copy(tmp_path, system.source("full"), out, "--drain").said
        assert (len(lines(out)), said.count("may have been dropped")) == (kept, kept == 1000)
        publish_backlog()
        with copying(tmp_path, system.source("full"), out) as copy:
            eventually(lambda: len(lines(out)) == 2 * kept, "the backlog has arrived")
            system.put("full", [Message(b"later")])
            eventually(lambda: lines(out)[-1] == b"later", "a later message has arrived")
            assert copy.stop() == 0
            assert sum(map(int, re.findall(r'"records":(\d+)', copy.said()))) == published - kept
    finally:
        system.end()


def test_stops_while_the_server_is_frozen(mqtt, tmp_path):
    stop_while_frozen(mqtt, mqtt.process, tmp_path)


def test_login_and_certificate(tmp_path):
    if missing := Mqtt.missing():
        pytest.skip(missing)
    authority = Authority(tmp_path / "ca")
    server = authority.sign("server", "DNS:localhost")
    passwords = tmp_path / "passwords"
    subprocess.run(["mosquitto_passwd", "-c", "-b", passwords, "sensor", "p@ss"], check=True)
    system = Mqtt(tmp_path)
    system.extra = f"""
listener {(port := system.ports.take())} 127.0.0.1
certfile {server["certificate"]}
keyfile {server["key"]}
allow_anonymous false
password_file {passwords}
"""
    system.start()
    try:
        ca = authority.file("ca.pem")
        tries = [
            (f"mqtts://sensor:p%40ss@localhost:{port}/secret?ca_file={ca}", ""),
            (f"mqtts://sensor:wrong@localhost:{port}/secret?ca_file={ca}", "authori"),
            (f"mqtts://sensor:p%40ss@127.0.0.1:{port}/secret?ca_file={ca}", "host name verification failed"),
            (f"mqtts://sensor:p%40ss@localhost:{port}/secret", "certificate verify failed"),
        ]
        copy_to_each(tmp_path, tries, "p@ss")
        assert [message.body for message in system.read("secret")] == [b'{"n":1}']
    finally:
        system.end()


@pytest.mark.parametrize("version, share", [("5", "$share/team/"), ("3.1.1", "")])
def test_a_named_session_no_longer_delivers_its_former_topic(mqtt, tmp_path, version, share):
    old, new, log = f"former{version}", f"current{version}", mqtt.folder / "server.log"
    address = f"mqtt://127.0.0.1:{mqtt.port}/%s/#?client_id=moved{version}&version={version}"
    with copying(tmp_path, address % old, "file:first"):
        eventually(lambda: f"{old}/#" in log.read_text(), "it has subscribed")
    mqtt.put(f"{old}/a", [Message(b"queued")])
    with copying(tmp_path, address % (share + new), "file:out") as copy:
        eventually(lambda: f"{new}/#" in log.read_text(), "it has subscribed")
        mqtt.put(f"{old}/a", [Message(b"live")])
        mqtt.put(f"{new}/a", [Message(b"wanted")])
        eventually(lambda: b"wanted" in b"".join(lines(tmp_path / "out")), "the new topic arrives")
        assert len(lines(tmp_path / "out")) == 1
        eventually(lambda: f"such as {old}/a, are skipped" in copy.said(), "it warns")
        eventually(lambda: f"UNSUBSCRIBE from moved{version}" in log.read_text(), "it unsubscribes")
