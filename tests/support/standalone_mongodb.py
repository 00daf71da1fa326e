# SPDX-License-Identifier: Apache-2.0
"""A MongoDB without replication on a free port."""

import contextlib
import shutil
import subprocess

import mongodb
from rabbitmq import Ports
from supervised import server_folder


class StandaloneServer:
    def __init__(self, has_login, program=None):
        self.program = program or mongodb.mongod()
        self.folder, self.has_login, self.ports = server_folder("standalone"), has_login, Ports()
        self.port = self.ports.take()
        self.url = f"mongodb://127.0.0.1:{self.port}/"
        self.start()
        if has_login:
            with contextlib.closing(self.connect()) as first:
                first.admin.command("createUser", mongodb.USER, pwd=mongodb.PASSWORD, roles=["root"])
            self.url = self.url_of(mongodb.USER)
        self.client = self.connect()
        self.version = self.client.server_info()["versionArray"]

    def url_of(self, user):
        return f"mongodb://{user}:{mongodb.PASSWORD}@127.0.0.1:{self.port}/"

    def connect(self):
        return mongodb.client(self.url, serverSelectionTimeoutMS=120_000)

    def start(self):
        command = ["setpriv", "--pdeathsig", "KILL", self.program, "--dbpath", self.folder, "--nounixsocket"]
        command += ["--bind_ip", "127.0.0.1", "--port", str(self.port)]
        command += ["--journalCommitInterval", "500", "--auth" if self.has_login else "--noauth"]
        with (self.folder / "log").open("ab") as log:
            self.process = subprocess.Popen(command, stdout=log, stderr=log)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def close(self):
        self.client.close()
        self.kill()
        shutil.rmtree(self.folder)
