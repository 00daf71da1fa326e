# SPDX-License-Identifier: Apache-2.0
"""Fixtures that start the built binary as a user does; see README.md."""

import contextlib
import sqlite3
import uuid

import containers
import pytest
import smtp_support
from program import BINARY, CHEAP_HASHES, EXAMPLE_USER, ROOT, Instance, clean_environment, hashing, run_cli  # noqa: F401  for tests, too
from services import DIRECT, INPROC, ON_SERVICES, QUEUE_WAY, Destinations, Services, embedded_only, leave_out, summary  # noqa: F401  for tests, too
from waiting import eventually  # noqa: F401  for tests, too


@pytest.fixture(scope="session", autouse=True)
def binary_is_there():
    if not BINARY.exists():
        pytest.exit(f"{BINARY} is not there: build it (make build), or name it in FLEXI_BINARY", returncode=2)


def pytest_collection_modifyitems(config, items):
    if ON_SERVICES:
        leave_out(config, items, *([containers.why_left_out] if containers.ON_CONTAINERS else []))


def pytest_sessionfinish(session):
    if hasattr(session.config, "workeroutput"):
        session.config.workeroutput["flexi_left_out"] = getattr(session.config, "flexi_left_out", {})


@pytest.hookimpl(optionalhook=True)
def pytest_testnodedown(node, error):
    """With xdist a worker collects, and each the same."""
    node.config.flexi_left_out = getattr(node, "workeroutput", {}).get("flexi_left_out", {})


def pytest_terminal_summary(terminalreporter, config):
    for line in summary(config):
        terminalreporter.write_line(line)


@pytest.fixture
def make_instance(tmp_path, request):
    """Makes instances; those that still run at the end must stop cleanly. With FLEXI_TEST_ON=services one without a role is six processes
    on real servers."""
    made, destinations = [], []
    request.node.flexi_instances = made

    def make(**options):
        folder = options.pop("folder", tmp_path / f"instance-{len(made)}")
        folder.mkdir(parents=True, exist_ok=True)
        if ON_SERVICES and not options.get("role"):
            unknown = set(options) - {"settings"}
            assert not unknown, f"a test with {unknown} is about one process: mark it embedded_only"
            destinations.append(Destinations(request))
            made.append(Services(Instance, folder, destinations[-1], options.get("settings")))
        else:
            made.append(Instance(folder, **options))
        return made[-1]

    yield make
    problems = []
    for instance in made:
        if instance.running():
            try:
                instance.terminate()
            except BaseException as problem:  # stop the others too
                problems.append(problem)
    for each in destinations:
        each.close()
    if problems:
        raise problems[0]


@pytest.fixture
def own(make_instance, request):
    """An instance of this test's own, with the settings of an indirect parameter where there is one."""
    return make_instance(settings=getattr(request, "param", None)).start()


@contextlib.contextmanager
def system(request, settings=None):
    """One that runs for a whole module, as make_instance's for one test."""
    folder = request.getfixturevalue("tmp_path_factory").mktemp("system")
    destinations = Destinations(request) if ON_SERVICES else None
    instance = (Services(Instance, folder, destinations, settings) if destinations else Instance(folder, settings=settings)).start()
    yield instance
    assert instance.running(), f"it died\n{instance.log()}"
    instance.terminate()
    if destinations:
        destinations.close()


@pytest.fixture(scope="module")
def shared(request):
    """One instance for the tests of a module that leave it as they found it, apart from new entries."""
    if containers.ON_CONTAINERS:
        instance = containers.Containers()
        yield instance
        assert instance.running(), f"a container died\n{instance.log()}"
        return
    with system(request) as instance:
        yield instance


@pytest.fixture
def http(shared):
    with shared.client() as client:
        yield client


@pytest.fixture
def make_smtp():
    """SMTP servers of this test's own, which end with it."""
    if reason := smtp_support.why_not():
        pytest.skip(reason)
    made = []

    def make(*arguments):
        made.append(smtp_support.SmtpServer(*arguments))
        return made[-1]

    yield make
    for server in made:
        server.stop()


@pytest.fixture
def smtp(make_smtp):
    return make_smtp()


@pytest.fixture
def unique():
    """A word that no other test uses."""
    return "u" + uuid.uuid4().hex


def stored_hash(instance, email=EXAMPLE_USER["email"]):
    if ON_SERVICES:
        places = instance.destinations
        return places.postgresql.run(places.users, "SELECT password FROM users WHERE email = %s", email)[0][0]
    with sqlite3.connect(instance.data_dir / "flexiconnect.db", timeout=20) as db:
        return db.execute("SELECT password FROM users WHERE email = ?", (email,)).fetchone()[0]


def envelope(response, status, error=None, error_data=False):
    """The contract's envelope, checked; `data` and `next` are there only where they hold something."""
    assert response.status_code == status, f"{response.status_code} {response.text}"
    assert response.headers["content-type"].split(";")[0] == "application/json"
    body = response.json()
    assert set(body) <= {"error", "message", "data", "next"}, body
    assert body["error"] is (status >= 400 if error is None else error), body
    assert isinstance(body["message"], str) and body["message"], body
    if status >= 400:
        assert ("data" in body) == error_data, body
        assert response.headers.get("x-flexi-error"), response.headers
    return body


def all_logs(client, **query):
    """Every log entry, page by page."""
    entries, cursor = [], None
    while True:
        parameters = query | {"limit": 500} | ({"cursor": cursor} if cursor else {})
        body = envelope(client.get("/logs", params=parameters), 200)
        entries += body["data"]
        cursor = body.get("next")
        if not cursor:
            return entries


def post_log(client, name, data, headers=None, **fields):
    return client.post("/handle", json={"action": "log", **fields, "log": {"name": name, "data": data}}, headers=headers)
