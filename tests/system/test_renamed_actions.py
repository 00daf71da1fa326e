# SPDX-License-Identifier: Apache-2.0
"""The queued requests of an action with a `url` follow its new name. If nothing takes them, the log says so."""

import pytest
from conftest import eventually
from flow_support import action, serve  # noqa: F401
from scripted_service import Service


@pytest.fixture
def stopped_service():
    """Has the port on which a test starts the service later."""
    service = Service()
    service.close()
    return service


def expect_delivery(stopped_service, ids):
    service = Service(port=stopped_service.port)
    try:
        eventually(lambda: set(service.ids()) == ids, "the queued requests arrive")
    finally:
        service.close()


def test_queued_requests_follow_a_rename(make_instance, stopped_service, tmp_path):
    file = tmp_path / "actions.toml"
    file.write_text(action("book", url=stopped_service.url))
    instance = make_instance(settings={"FLEXI_CONFIG": file, "FLEXI_QUEUE_RETRY_DELAY": "100ms"}).start()
    with instance.client() as client:
        requests = [{"action": "book", "ack": "accepted", "book": {"n": number}} for number in range(5)]
        ids = {client.post("/handle", json=request).headers["x-flexi-id"] for request in requests}
    instance.terminate()
    file.write_text(action("reserve", url=stopped_service.url, renamed_from="book"))
    instance.start()
    expect_delivery(stopped_service, ids)


@pytest.mark.parametrize("edit", ["removed", "renamed", "flow"])
def test_requests_without_a_receiver_are_named_and_kept(serve, stopped_service, edit):
    url = stopped_service.url
    server = serve(action("book", url=url))
    ids = {server.send({"n": number}, "book", ack="accepted") for number in range(5)}
    server.reload({"removed": "", "renamed": action("other", url=url), "flow": action("book", to=[url])}[edit])
    eventually(lambda: "queue-not-served" in server.log_files[-1].read_text(), "the log names them")
    server.reload(action("reserve", url=url, renamed_from="book"))
    expect_delivery(stopped_service, ids)
    server.expect_ledger(accepted=5, stored=5)
