# SPDX-License-Identifier: Apache-2.0
"""What was written against the last release goes on working, and so does what any release has stored. See README.md.

FLEXI_RECORD_RELEASED=<commit> records the program in FLEXI_BINARY instead, with the schemas in FLEXI_RECORD_SCHEMAS."""

import fnmatch
import json
import os
import pathlib

import data_folders
import program
import promises
import pytest
from scripted_service import Service
from waiting import eventually

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/embedded.tar.xz"))

# The places where the program differs on purpose, and why. The changelog has an upgrade step for each.
CORRECTED = {
    "bindings: logs_topic log.* flexi.log": "log.# takes these levels, and any other",
    "HTTP: *FlowPreview*warnings*": "`diagnostics` has them",
}


@pytest.fixture
def make_instance(tmp_path):
    made = []

    def make(**options):
        folder = tmp_path / f"instance-{len(made)}"
        folder.mkdir()
        made.append(program.Instance(folder, **options))
        return made[-1]

    yield make
    for instance in made:
        if instance.running():
            instance.terminate()


def gone(old, new, place=""):
    """Places in what was promised that are not there any more, or say something else. What is new is no matter."""
    if any(fnmatch.fnmatch(place, one) for one in CORRECTED):
        return
    if isinstance(old, dict) and isinstance(new, dict):
        for name, value in old.items():
            inner = f"{place}: {name}" if place else name
            yield from gone(value, new.get(name, "gone"), inner)
    elif isinstance(old, list) and isinstance(new, list):
        yield from (f"{place}: {one} is gone" for one in old if not any(not list(gone(one, other)) for other in new))
    elif old != new:
        yield f"{place} was {old!r}, is {new!r}"


def compare(name, found):
    file = HERE / f"{name}.json"
    if RECORDED:
        file.parent.mkdir(parents=True, exist_ok=True)
        file.write_text(json.dumps(found, indent=1, ensure_ascii=False, sort_keys=True) + "\n")
        return
    assert list(gone(json.loads(file.read_text()), found)) == []


class TestPromises:
    def test_command_line(self):
        compare("promises/command_line", promises.command_line())

    def test_settings(self, tmp_path):
        compare("promises/settings", promises.settings())
        file = HERE / "promises/settings.toml"
        if RECORDED:
            file.write_text(promises.settings_file())
        checked = program.run_cli("check-config", "--config", file, cwd=tmp_path)
        assert checked.returncode == 0, checked.stdout + checked.stderr

    def test_schemas(self):
        compare(
            "promises/schemas",
            promises.schemas(
                pathlib.Path(os.environ["FLEXI_RECORD_SCHEMAS"]) if RECORDED else promises.ROOT / "schemas"
            ),
        )

    def test_routes(self, make_instance):
        compare(
            "promises/routes", promises.answers(make_instance(settings={"FLEXI_QUEUE_RETRY_DELAY": "50ms"}).start())
        )

    def test_ways(self, make_instance, vhost):
        instance = make_instance(settings={"FLEXI_AMQP_URL": vhost.url}).start()
        with instance.client() as client:
            eventually(lambda: client.get("/readyz").status_code == 200, "RabbitMQ is connected", 60)
        compare("promises/ways", promises.ways(instance, vhost.url))
        declared = promises.declared(vhost)
        for version in VERSIONS:  # its queues may still be there
            compare(f"{version}/rabbitmq", declared)


@pytest.mark.skipif(not RECORDED, reason="records")
@pytest.mark.parametrize("kind", data_folders.KINDS)
def test_record_data(make_instance, kind):
    data_folders.record(make_instance, HERE / RECORDED / f"{kind}.tar.xz", kind)


@pytest.mark.skipif(bool(RECORDED), reason="is being recorded")
@pytest.mark.parametrize("version", VERSIONS)
class TestData:
    def test_what_was_stored_is_there_and_what_waited_is_done_once(self, version, make_instance, tmp_path):
        data = data_folders.unpack(HERE / version / "embedded.tar.xz", tmp_path)
        service = Service()
        instance = make_instance(data_dir=data, settings=data_folders.embedded_settings(service.port)).start()
        with instance.client() as client:

            def got():
                return sorted(
                    (json.loads(request["body"]) for request in service.requests), key=lambda order: order["order"]
                )

            eventually(lambda: len(service.requests) >= len(data_folders.ORDERS), "the orders arrive")
            eventually(lambda: client.get("/ledger").json()["data"]["in_flight"] == 0, "nothing is in flight")
            assert got() == data_folders.ORDERS
            assert [entry["data"] for entry in client.get("/logs", params={"name": "released"}).json()["data"]] == [
                promises.ENTRY["data"]
            ]
            assert [mail["subject"] for mail in client.get("/mails").json()["data"]] == [promises.MAIL["subject"]]
            assert len(client.get("/dlq").json()["data"]) == 1
            for user in (data_folders.USER, program.EXAMPLE_USER):
                assert (
                    client.post("/authenticate", json={name: user[name] for name in ("email", "password")}).status_code
                    == 202
                )
        service.close()

    def test_what_was_spooled_reaches_rabbitmq_and_its_store(self, version, make_instance, tmp_path, vhost):
        data = data_folders.unpack(HERE / version / "spool.tar.xz", tmp_path)
        with make_instance(data_dir=data, settings={"FLEXI_AMQP_URL": vhost.url}).start().client() as client:

            def stored():
                return sorted(
                    entry["data"] for entry in client.get("/logs", params={"name": "released"}).json()["data"]
                )

            eventually(lambda: stored() == data_folders.TEXTS, "the entries are stored once", 60)
            eventually(lambda: len(client.get("/mails").json()["data"]) == 1, "the mail is there")
