# SPDX-License-Identifier: Apache-2.0
"""Several real processes that share a journal in PostgreSQL, and the faults that they must survive."""

import contextlib
import os
import pathlib
import re
import shutil
import signal
import subprocess
import sys
import threading

import pytest

for folder in ("system", "endpoints"):
    sys.path.insert(0, str(pathlib.Path(__file__).parent.parent / folder))

import postgresql  # noqa: E402
from flow_support import FAST_RETRIES, FlowServer  # noqa: E402
from waiting import eventually  # noqa: E402

LEASE_SECONDS = 3
MANUAL = pathlib.Path(__file__).parents[2] / "docs/deployment/cluster.md"
REFUSE_BATCHES = """
CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS 'BEGIN RAISE disk_full; END';
CREATE TRIGGER refuse BEFORE INSERT ON flexi_journal_batches FOR EACH ROW EXECUTE FUNCTION refuse()"""


def named(**urls):
    return [{"name": name, "url": url} for name, url in urls.items()]


def database_url(port, database):
    return f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{port}/{database}"


class Cluster:
    """Each node reaches the journal through a gate of its own, unless `url` names another way."""

    def __init__(self, folder, server, database, make_gate):
        self.folder, self.server, self.database, self.make_gate = folder, server, database, make_gate
        self.nodes, self.url = [], None
        self.binary = None  # of the nodes that are added; None: the current program

    def sql(self, statement, *values):
        return self.server.run(self.database, statement, *values)

    def table(self, name):
        return f"{database_url(self.server.port, self.database)}/{name}"

    def add(self, configuration, **settings):
        """A node that is not started yet."""
        folder = self.folder / f"node-{len(self.nodes)}"
        folder.mkdir()
        gate = None if self.url else self.make_gate(("127.0.0.1", self.server.port))
        journal = {
            "FLEXI_JOURNAL_URL": self.url or database_url(gate.port, self.database),
            "FLEXI_JOURNAL_LEASE": f"{LEASE_SECONDS}s",
        }
        node = FlowServer(
            folder, settings=FAST_RETRIES | journal | {"FLEXI_THREADS": 1, "FLEXI_EXAMPLE_USER": "no"} | settings
        )
        node.gate = gate
        node.command[0] = self.binary or node.command[0]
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
        rows = [
            row
            for row in system["sources"] + system["destinations"]
            if row["state"] not in ("parked", "paused", "waiting")
        ]
        return {
            row["label"]: {int(name.rpartition("/")[2]) for name in row.get("owner", "").split(", ") if name}
            for row in rows
        }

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
        eventually(
            lambda: all(pids and node.process.pid not in pids for pids in self.owners(other).values()),
            "the others have taken over",
        )

    def await_readiness(self, reason=None):
        """Waits until each node is ready, or else names the journal and this reason."""

        def is_reported(node):
            answer = node.http.get("/readyz")
            return (
                answer.status_code == 503 and "journal" in answer.text and reason in answer.text
                if reason
                else answer.status_code == 200
            )

        for node in self.running():
            eventually(lambda node=node: is_reported(node), f"/readyz reports {reason or 'ok'}")

    def backends(self):
        return {
            pid
            for (pid,) in self.sql(
                "SELECT pid FROM pg_stat_activity WHERE datname = current_database() AND application_name = 'flexiconnect journal'"
            )
        }

    def shell(self, command):
        variables = {
            "PATH": f"{postgresql.programs()}:{os.environ['PATH']}",
            "FLEXI_JOURNAL_URL": self.url or database_url(self.server.port, self.database),
        }
        done = subprocess.run(
            command,
            shell=True,
            cwd=self.folder,
            env=os.environ | variables,
            capture_output=True,
            text=True,
            timeout=120,
        )
        assert done.returncode == 0, done.stderr

    def run_from_manual(self, program):
        [command] = re.findall(rf"^{program} .*", MANUAL.read_text(), re.MULTILINE)
        self.shell(command)

    def restore(self, options="--clean"):
        """Not in one transaction, so running nodes see every intermediate state."""
        self.shell(f'pg_restore {options} --dbname="$FLEXI_JOURNAL_URL" journal.dump')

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

    def lose_standby(self, _node=None, meanwhile=lambda: None):
        # For each node: journal.connections, the heartbeat, and a replacement that has just connected.
        seen, bound = set(), len(self.nodes) * 6

        def has_reconnected_often():
            current = self.backends()
            assert len(current) <= bound
            seen.update(current)
            return len(seen) > bound + 4

        self.sql("ALTER SYSTEM SET synchronous_standby_names = 'missing'")
        try:
            self.sql("SELECT pg_reload_conf()")
            eventually(
                has_reconnected_often, "more connections have timed out than may be open", seconds=90, interval=0.3
            )
            self.await_readiness("synchronous standby")
        finally:
            self.sql("ALTER SYSTEM RESET synchronous_standby_names")
            self.sql("SELECT pg_reload_conf()")
        self.await_readiness()
        meanwhile()

    def fill_disk(self, _node=None, meanwhile=lambda: None):
        """Only the error of a full disk, and only under load."""
        self.sql(REFUSE_BATCHES)
        self.await_readiness("disk is full")
        self.sql("DROP FUNCTION refuse CASCADE")
        self.await_readiness()
        meanwhile()

    def respell_hosts(self, node, meanwhile=lambda: None):
        """Restarts it with the other spelling of each named endpoint's host."""
        spellings = {"127.0.0.1": "localhost", "localhost": "127.0.0.1"}
        settings = (node.folder / "flexiconnect.toml").read_text()
        node.restart(
            re.sub(r'(url = "postgres://[^@]*@)([^:]+)', lambda found: found[1] + spellings[found[2]], settings)
        )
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
    """Calls `put(first, end)` for consecutive numbers until the block ends. A call that raises one of `retried` is
    repeated."""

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
