# SPDX-License-Identifier: Apache-2.0
"""Several real processes that share a journal in PostgreSQL, and the faults that they must survive."""

import contextlib
import pathlib
import shutil
import signal
import sys
import threading

import pytest

for folder in ("system", "endpoints"):
    sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / folder))

import postgresql  # noqa: E402
from flow_support import FAST_RETRIES, FlowServer  # noqa: E402
from waiting import eventually  # noqa: E402

LEASE_SECONDS = 3


def database_url(port, database):
    return f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{port}/{database}"


class Cluster:
    """Each node reaches the journal through a gate of its own, unless `url` names another way."""

    def __init__(self, folder, server, database, make_gate):
        self.folder, self.server, self.database, self.make_gate = folder, server, database, make_gate
        self.nodes, self.url = [], None

    def sql(self, statement, *values):
        return self.server.run(self.database, statement, *values)

    def table(self, name):
        return f"{database_url(self.server.port, self.database)}/{name}"

    def add(self, configuration, **settings):
        """A node that is not started yet."""
        folder = self.folder / f"node-{len(self.nodes)}"
        folder.mkdir()
        gate = None if self.url else self.make_gate(("127.0.0.1", self.server.port))
        journal = {"FLEXI_JOURNAL_URL": self.url or database_url(gate.port, self.database), "FLEXI_JOURNAL_LEASE": f"{LEASE_SECONDS}s"}
        node = FlowServer(folder, settings=FAST_RETRIES | journal | {"FLEXI_THREADS": 1, "FLEXI_EXAMPLE_USER": "no"} | settings)
        node.gate = gate
        node.configure(configuration)
        self.nodes.append(node)
        return node

    def start(self, configuration, count=3, **settings):
        nodes = [self.add(configuration, **settings).start() for _ in range(count)]
        self.settle()
        return nodes

    def running(self):
        return [node for node in self.nodes if node.running()]

    def owners(self, asked=None):
        """The process ids by label, as one node reports them."""
        system = (asked or self.running()[0]).get("/system")
        rows = [row for row in system["sources"] + system["destinations"] if row["state"] not in ("parked", "paused", "waiting")]
        return {row["label"]: {int(name.rpartition("/")[2]) for name in row.get("owner", "").split(", ") if name} for row in rows}

    def settle(self):
        """Waits until all nodes name the same running owners."""

        def agreed():
            views = [self.owners(node) for node in self.running()]
            alive = {node.process.pid for node in self.running()}
            return all(view == views[0] for view in views) and all(pids and pids <= alive for pids in views[0].values())

        eventually(agreed, "every endpoint has an owner")

    def owner(self, label):
        [pid] = eventually(lambda: self.owners().get(label), f"{label} has an owner")
        return next(node for node in self.nodes if node.process and node.process.pid == pid)

    def await_takeover(self, node):
        other = next(each for each in self.running() if each is not node)
        eventually(lambda: all(pids and node.process.pid not in pids for pids in self.owners(other).values()), "the others have taken over")

    # Faults. Each returns with all nodes running again.

    def replace(self, node, meanwhile=lambda: None):
        node.kill()
        shutil.rmtree(node.data_dir)
        self.await_takeover(node)
        meanwhile()
        node.start()

    def freeze(self, node, meanwhile=lambda: None):
        node.process.send_signal(signal.SIGSTOP)
        try:
            self.await_takeover(node)
            meanwhile()
        finally:
            node.process.send_signal(signal.SIGCONT)

    def cut_off(self, node, meanwhile=lambda: None):
        node.gate.freeze()
        self.await_takeover(node)
        meanwhile()
        node.gate.heal()

    def restart_database(self, _node=None, meanwhile=lambda: None):
        self.server.kill()
        self.server.start()
        meanwhile()

    def roll(self, _node=None, meanwhile=lambda: None):
        for node in self.nodes:
            node.restart()
            meanwhile()

    def close(self):
        for node in self.nodes:
            if node.http:
                node.http.close()
            if node.running():
                node.kill()


@contextlib.contextmanager
def clustering(request, server, database):
    made = Cluster(request.getfixturevalue("tmp_path"), server, database, request.getfixturevalue("make_gate"))
    request.node.flexi_instances = made.nodes
    with contextlib.closing(made):
        yield made


@pytest.fixture
def cluster(request, pg_database, make_gate):
    with clustering(request, pg_database.server, pg_database.name) as made:
        yield made


@pytest.fixture
def own_cluster(request, own_postgresql, make_gate):
    """Its database may be stopped."""
    with clustering(request, own_postgresql, "postgres") as made:
        yield made


class Feeder(contextlib.AbstractContextManager):
    """Calls `put(first, end)` for consecutive numbers until the block ends. A call that raises one of `retried` is repeated."""

    def __init__(self, put, step=50, pause=0.05, retried=()):
        self.put, self.step, self.pause, self.retried = put, step, pause, retried
        self.count, self.failure, self.over = 0, None, threading.Event()
        self.thread = threading.Thread(target=self.feed, daemon=True)

    def feed(self):
        must_repeat = False
        while not self.over.wait(self.pause) or must_repeat:
            try:
                self.put(self.count, self.count + self.step)
                self.count, must_repeat = self.count + self.step, False
            except self.retried:
                must_repeat = True
                threading.Event().wait(0.05)
            except Exception as failure:
                self.failure = failure
                return

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.over.set()
        self.thread.join(60)
        assert not self.failure and not self.thread.is_alive(), self.failure
