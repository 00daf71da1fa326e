# SPDX-License-Identifier: Apache-2.0
"""Servers that tests of several folders need. Only for tests that ask for them."""

import collections
import contextlib
import fcntl
import functools
import gc
import inspect
import json
import os
import pathlib
import sys
import uuid

import pytest

sys.path.insert(0, str(pathlib.Path(__file__).parent / "support"))
# The tests of connectors import their helpers, and each other, by name.
ENDPOINTS = pathlib.Path(__file__).parent / "endpoints"
sys.path += [str(folder) for folder in (ENDPOINTS, *sorted(ENDPOINTS.glob("[a-z]*/"))) if folder.is_dir()]

import case_markers  # noqa: E402
import gate as gates  # noqa: E402
import mongodb as mongo  # noqa: E402
import postgresql as postgres  # noqa: E402
import rabbitmq as rabbit  # noqa: E402
import sampling  # noqa: E402
import selection  # noqa: E402
from waiting import eventually  # noqa: E402

os.environ.setdefault("FLEXI_TEST_IN_MEMORY", "yes")  # see supervised.server_folder

# CI leaves these out unless they are essential, and the browser tests too. Each is the start of a test's id.
SLOW = (
    "chaos/test_destinations.py",
    "chaos/test_kills.py",
    "chaos/test_mails.py",
    "chaos/test_outages.py",
    "chaos/test_queues.py",
    "cluster/test_database_trouble.py",
    "cluster/test_deployed_settings.py",
    "cluster/test_failover.py",
    "cluster/test_upgrade_under_load.py",
    "deploy/test_deb.py",
    "deploy/test_proxy_recipe.py::test_25_mib",
    "deploy/test_proxy_updates.py",
    "deploy/test_systemd.py",
    "endpoints/documents/test_mongodb_recovery.py",
    "endpoints/common/test_conformance.py::test_order_is_kept_through_an_outage",
    "endpoints/common/test_conformance.py::test_our_process_is_killed_while",
    "endpoints/common/test_cron.py::test_comes_every_minute",
    "endpoints/mirrors/test_verify.py::test_tells_lag",
    "endpoints/mirrors/test_verify.py::test_with_mongodb",
    "endpoints/mirrors/test_verify_types.py::test_converted_values_are_equal_and_changed_ones_are_not[mongodb-",
    "endpoints/mirrors/test_verify_types.py::test_converted_values_are_equal_and_changed_ones_are_not[mysql-",
    "endpoints/tables/test_sqlite.py::test_a_mirror_of_a_collection",
    "endpoints/tables/test_sqlite.py::test_a_mirror_of_postgres",
    "style/",
    "system/test_amqp_outage.py",
    "tools/",
)


def pytest_addoption(parser):
    parser.addoption("--select", action="append", default=[], metavar="PREFIX[@PATTERN]", help="run only these tests (tests/support/selection.py)")
    parser.addoption("--sample", metavar="SEED", help="run a fifth of the cases of each test (tests/support/sampling.py)")


def pytest_ignore_collect(collection_path, config):
    if config.option.select and collection_path.is_file():
        return not selection.selects_file(config.option.select, str(collection_path.relative_to(config.rootpath))) or None
    return None


def pytest_configure(config):
    """A make that a test starts must not inherit the flags of the make that runs the tests."""
    for name in ("MAKEFLAGS", "MFLAGS", "MAKELEVEL"):
        os.environ.pop(name, None)
    if config.option.sample:
        config.pluginmanager.register(Sampler())


@pytest.hookimpl(hookwrapper=True)
def pytest_collection():
    """The collected tests live to the end, so the garbage collector need not scan them again and again."""
    gc.disable()
    yield
    gc.freeze()
    gc.enable()


@pytest.hookimpl(hookwrapper=True)
def pytest_runtest_makereport(item, call):
    """A failed test shows what the binary logged."""
    outcome = yield
    report = outcome.get_result()
    if report.when == "call" and report.failed:
        for instance in getattr(item, "flexi_instances", []):
            report.sections.append((f"log of {instance.url}", instance.log()))
        if vhost := getattr(item, "flexi_vhost", None):
            with contextlib.suppress(Exception):  # an error here would end the whole run
                queues = vhost.listed("queues", "name", "consumers", "messages_ready", "messages_unacknowledged")
                report.sections.append(("queues of RabbitMQ", "\n".join(map(str, queues))))


def pytest_itemcollected(item):
    if case_markers.applies("essential", item):
        item.add_marker(pytest.mark.essential)
    if item.nodeid.startswith(SLOW) or item.get_closest_marker("browser"):
        item.add_marker(pytest.mark.slow)
    elif case_markers.applies("extended", item):
        item.add_marker(pytest.mark.slow)
        item.add_marker(pytest.mark.extended)


@functools.cache
def has_module_fixture(module):
    """A test may ask for one by name while it runs. If such tests were spread over the workers, each would start the module's servers."""
    fixtures = (getattr(each, "_pytestfixturefunction", None) for each in vars(module).values() if inspect.isfunction(each))
    return any(fixture and fixture.scope == "module" for fixture in fixtures)


def group_of(item):
    """Whose tests one worker runs one after another, since they share what is costly to start; None: any worker may run it at any time."""
    if "restartable_rabbitmq" in item.fixturenames:
        return "restartable_rabbitmq"
    if "connector_servers" in item.fixturenames:
        return item.callspec.params["running"].__name__.lower()
    fixtures = item._fixtureinfo.name2fixturedefs.values()
    is_shared = has_module_fixture(item.module) or any(each[-1].scope == "module" for each in fixtures)
    return item.path.stem if is_shared else None


class Sampler:
    """A plugin of its own, because it must come after the selection by markers."""

    @pytest.hookimpl(trylast=True)
    def pytest_collection_modifyitems(self, config, items):
        kept = sampling.sample(items, config.option.sample)
        config.hook.pytest_deselected(items=list(set(items) - set(kept)))
        items[:] = kept


@pytest.hookimpl(tryfirst=True)
def pytest_collection_modifyitems(config, items):
    """What takes long comes first: at the end no worker is to be left alone with it."""
    if config.option.select:
        items[:] = [item for item in items if selection.selects_test(config.option.select, item)]
    if "PYTEST_XDIST_WORKER" not in os.environ:
        return
    groups = {item: group_of(item) for item in items}
    for item, group in groups.items():
        if group:
            item.add_marker(pytest.mark.xdist_group(group))
    sizes = collections.Counter(groups.values())
    items.sort(key=lambda item: (groups[item] != "restartable_rabbitmq", groups[item] is None, -sizes[groups[item]], not item.get_closest_marker("long")))


def started_once(tmp_path_factory, kind=rabbit, name="rabbitmq"):
    """One for all workers of this run, gone with the process that began them."""
    if "PYTEST_XDIST_WORKER" in os.environ:
        folder, owner = tmp_path_factory.getbasetemp().parent, os.getppid()
    else:
        folder, owner = tmp_path_factory.getbasetemp(), os.getpid()
    with (folder / f"{name}.lock").open("w") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        known = folder / f"{name}.json"
        if not known.exists():
            known.write_text(json.dumps(kind.Server().begin(watched_pid=owner).made))
        return kind.Server(json.loads(known.read_text()))


@pytest.fixture(scope="session")
def connector_servers():
    """The started systems of endpoints/running.py, by class. All modules share them, and one worker runs all tests of a system."""
    started = {}
    yield started
    for system in started.values():
        system.end()


@pytest.fixture(scope="session")
def rabbitmq(tmp_path_factory):
    """The RabbitMQ of this test run, shared: nobody stops it, sets an alarm or changes its settings. A test that does wants own_rabbitmq."""
    if reason := rabbit.why_not():
        pytest.skip(reason)
    return rabbit.Server.from_environment() or started_once(tmp_path_factory)


@pytest.fixture
def vhost(rabbitmq, request):
    """A vhost of this test's own; `vhost.url`, `vhost.name`, `vhost.listed("queues", "name")`."""
    own = request.node.flexi_vhost = Vhost(rabbitmq, "test-" + uuid.uuid4().hex)
    yield own
    rabbitmq.delete_vhost(own.name)


@pytest.fixture(scope="session")
def restartable_rabbitmq():
    """For own_rabbitmq: a start takes 5 s of work, so one after another has it (see pytest_collection_modifyitems)."""
    if reason := rabbit.why_not():
        pytest.skip(reason)
    with rabbit.Server() as server:
        yield server


@pytest.fixture
def own_rabbitmq(restartable_rabbitmq):
    """A RabbitMQ that this test alone has now, and may stop, kill and start: `.stop() .start() .kill() .freeze() .thaw()`; `.url` is a vhost of its own."""
    own = Vhost(restartable_rabbitmq, "own-" + uuid.uuid4().hex)
    yield own
    own.thaw()
    own.start()
    own.delete_vhost(own.name)


@pytest.fixture(scope="session")
def postgresql(tmp_path_factory):
    """The PostgreSQL of this test run, shared: nobody stops it. A test that does wants own_postgresql."""
    if reason := postgres.why_not():
        pytest.skip(reason)
    return postgres.Server.from_environment() or started_once(tmp_path_factory, postgres, "postgresql")


@pytest.fixture
def pg_database(postgresql):
    """A database of this test's own: `.dsn`, `.run(sql, *values)`, `.dsn_with(port=gate.port)`."""
    own = PgDatabase(postgresql, postgresql.add_database())
    yield own
    postgresql.delete_database(own.name)


@pytest.fixture
def own_postgresql():
    """A PostgreSQL of this test's own, which it may stop, kill and start: `.stop() .start() .kill() .freeze() .thaw()`."""
    if reason := postgres.why_not():
        pytest.skip(reason)
    with postgres.Server() as server:
        yield server


@pytest.fixture(scope="session")
def mongodb(tmp_path_factory):
    """The MongoDB of this test run, shared: nobody stops it. A test that does wants own_mongodb."""
    if "FLEXI_TEST_MONGO_URI" not in os.environ and (reason := mongo.why_not()):
        pytest.skip(reason)
    try:
        return mongo.Server.from_environment() or started_once(tmp_path_factory, mongo, "mongodb")
    except mongo.Unavailable as why:
        pytest.skip(str(why))


@pytest.fixture
def own_mongodb():
    """A MongoDB of this test's own, which it may stop, kill and start: `.stop() .start() .kill() .freeze() .thaw()`."""
    if reason := mongo.why_not():
        pytest.skip(reason)
    try:
        server = mongo.Server().begin()
    except mongo.Unavailable as why:
        pytest.skip(str(why))
    yield server
    server.__exit__()


def dropped(client, database):
    """MongoDB 4.2 refuses while it builds an index."""
    from pymongo.errors import OperationFailure

    try:
        client.drop_database(database)
    except OperationFailure as error:
        if "background operation" not in str(error):
            raise
        return False
    return True


@pytest.fixture
def log_database(mongodb):
    """A database of this test's own; `.settings` for the binary, `.logs` its collection of pymongo's, `.name`."""
    with contextlib.closing(mongodb.client()) as client:
        name = "test-" + uuid.uuid4().hex
        yield mongo.Database(mongodb, client, name)
        eventually(lambda: dropped(client, name), "the database is dropped")


@pytest.fixture
def make_gate():
    """Gates to (host, port), open until the test ends."""
    made = []

    def make(target):
        made.append(gates.Gate(target).__enter__())
        return made[-1]

    yield make
    for each in made:
        each.__exit__()


class Vhost:
    def __init__(self, server, name):
        self.server, self.name = server, name
        self.url = server.add_vhost(name)

    def url_through(self, gate):
        return self.server.url_of(self.name, gate.port)

    def listed(self, what, *columns):
        return self.server.listed(what, *columns, vhost=self.name)

    def __getattr__(self, name):
        """The server's."""
        return getattr(self.server, name)


class PgDatabase:
    def __init__(self, server, name):
        self.server, self.name = server, name
        self.dsn = server.dsn_of(name)

    def dsn_with(self, **more):
        return self.server.dsn_of(self.name, **more)

    def run(self, sql, *values):
        return self.server.run(self.name, sql, *values)
