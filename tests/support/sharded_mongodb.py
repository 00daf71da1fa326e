# SPDX-License-Identifier: Apache-2.0
"""A sharded MongoDB on free ports: a config server, the shards `a` and `b`, and a router."""

import contextlib
import pathlib
import subprocess

import mongodb
from rabbitmq import Ports


class ShardedCluster:
    def __init__(self, folder):
        self.folder, self.ports, self.processes, self.client = folder, Ports(), [], None

    def spawn(self, name, program, *options):
        port = self.ports.take()
        with (self.folder / f"{name}.log").open("ab") as log:
            command = [
                "setpriv",
                "--pdeathsig",
                "KILL",
                program,
                "--bind_ip",
                "127.0.0.1",
                "--port",
                str(port),
                "--nounixsocket",
                *options,
            ]
            self.processes.append(subprocess.Popen(command, stdout=log, stderr=log))
        return f"127.0.0.1:{port}"

    def start(self):
        hosts = self.hosts = {}
        for name, role in (("settings", "--configsvr"), ("a", "--shardsvr"), ("b", "--shardsvr")):
            (self.folder / name).mkdir()
            hosts[name] = self.spawn(
                name,
                mongodb.mongod(),
                role,
                "--replSet",
                name,
                "--dbpath",
                self.folder / name,
                "--wiredTigerCacheSizeGB",
                "0.25",
                "--setParameter=enableTestCommands=1",
            )
        for name, host in hosts.items():
            with contextlib.closing(
                mongodb.client(f"mongodb://{host}/?directConnection=true", serverSelectionTimeoutMS=120_000)
            ) as member:
                member.admin.command("replSetInitiate", {"_id": name, "members": [{"_id": 0, "host": host}]})
        router = self.spawn(
            "router", pathlib.Path(mongodb.mongod()).with_name("mongos"), "--configdb", f"settings/{hosts['settings']}"
        )
        self.url = f"mongodb://{router}/"
        self.client = mongodb.client(self.url, serverSelectionTimeoutMS=120_000)
        for name in "ab":
            self.client.admin.command("addShard", f"{name}/{hosts[name]}", name=name)
        self.client.admin.command("balancerStop")

    def shard(self, database, collection, field, middle):
        """Values below `middle` are on shard a, and the others on b."""
        name, admin = f"{database}.{collection}", self.client.admin
        admin.command("enableSharding", database, primaryShard="a")
        admin.command("shardCollection", name, key={field: 1})
        admin.command("split", name, middle={field: middle})
        admin.command("moveChunk", name, find={field: middle}, to="b")
        return self.client[database][collection]

    def close(self):
        if self.client:
            self.client.close()
        for process in self.processes:
            process.kill()
            process.wait()
