# SPDX-License-Identifier: Apache-2.0
"""The logger on a MongoDB replica set of three members. `make test-services` runs it."""

import collections
import contextlib
import subprocess

import mongodb
import pytest
from load import Load
from parts import eventually
from rabbitmq import Ports
from systems import make_system  # noqa: F401  fixture


class ReplicaSet:
    def __init__(self, folder):
        self.folder, self.port_locks = folder, Ports()
        self.members = dict.fromkeys(self.port_locks.take() for _ in range(3))
        self.url = "mongodb://" + ",".join(f"127.0.0.1:{port}" for port in self.members) + "/?replicaSet=flexi"
        self.client = mongodb.client(self.url, serverSelectionTimeoutMS=60_000)

    def start(self, port):
        data = self.folder / str(port)
        data.mkdir(exist_ok=True)
        options = [
            "--dbpath",
            data,
            "--bind_ip",
            "127.0.0.1",
            "--port",
            str(port),
            "--replSet",
            "flexi",
            "--nounixsocket",
            "--wiredTigerCacheSizeGB",
            "0.25",
        ]
        with (data / "log").open("ab") as log:
            self.members[port] = subprocess.Popen(
                ["setpriv", "--pdeathsig", "KILL", mongodb.mongod(), *options], stdout=log, stderr=log
            )

    def kill(self, port):
        self.members[port].kill()
        self.members[port].wait()

    def initiate(self):
        for port in self.members:
            self.start(port)
        for port in self.members:
            self.ask(port, "ping")
        members = [{"_id": number, "host": f"127.0.0.1:{port}"} for number, port in enumerate(self.members)]
        self.ask(
            port, "replSetInitiate", {"_id": "flexi", "members": members, "settings": {"electionTimeoutMillis": 3000}}
        )
        self.client["start"].get_collection("ready", write_concern=self.all_members()).insert_one({})

    def all_members(self):
        import pymongo

        return pymongo.WriteConcern(w=len(self.members), wtimeout=60_000)

    @staticmethod
    def ask(port, *command):
        with contextlib.closing(
            mongodb.client(f"mongodb://127.0.0.1:{port}/?directConnection=true", serverSelectionTimeoutMS=60_000)
        ) as member:
            return member.admin.command(*command)

    def primary(self):
        return int(self.client.admin.command("ismaster")["me"].rpartition(":")[2])

    def stored(self, _action="log"):
        return collections.Counter(
            entry["data"].split(" ", 1)[0] for entry in self.client["logs"]["logs"].find({"name": "load"})
        )


@pytest.fixture
def replicas(tmp_path):
    if not mongodb.mongod():
        pytest.skip("not run: a replica set needs mongod, or micromamba to install it")
    made = ReplicaSet(tmp_path)
    try:
        made.initiate()
        yield made
    finally:
        made.client.close()
        for port in made.members:
            made.kill(port)


def test_the_primary_is_killed_under_load(replicas, make_system):
    system = make_system(on={"logger": {"MONGO_URI": replicas.url}})
    system.stored = replicas.stored
    with (
        Load(system.broker, fields={"via": "http", "ack": "stored"}) as direct,
        Load(system.broker, pause=0.01) as queued,
    ):
        for _ in range(2):
            direct.wait_for(200)
            primary = replicas.primary()
            replicas.kill(primary)
            direct.wait_for(200, seconds=120)
            replicas.start(primary)
            eventually(
                lambda port=primary: replicas.ask(port, "ismaster").get("secondary"),
                "the member has rejoined",
                seconds=120,
                interval=0.5,
            )
    system.check(direct, queued)


def test_indexes_are_built_while_a_member_is_down(replicas, make_system):
    logs = replicas.client["logs"].get_collection("logs", write_concern=replicas.all_members())
    # An empty collection needs no quorum.
    logs.insert_many([{"name": "earlier", "data": f"entry {number}"} for number in range(1000)])
    replicas.kill(next(port for port in replicas.members if port != replicas.primary()))
    make_system(on={"logger": {"MONGO_URI": replicas.url}})

    def is_searchable():
        import pymongo

        with contextlib.suppress(pymongo.errors.OperationFailure):
            return logs.count_documents({"$text": {"$search": "entry"}}) == 1000
        return False

    def builds():
        return replicas.client.admin.command("currentOp", 1, **{"command.createIndexes": "logs"})["inprog"]

    eventually(is_searchable, "the text index is usable", seconds=90, interval=0.5)
    eventually(lambda: not builds(), "no index build waits", seconds=60, interval=0.5)
