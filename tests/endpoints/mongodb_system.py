# SPDX-License-Identifier: Apache-2.0
"""A collection of MongoDB, as an outbox and as what is filled."""

import weakref

import mongodb
from payloads import message_of, payload_of
from system import System
from waiting import eventually


class Mongodb(System):
    scheme = "mongodb"
    has_templates = False
    server = None

    @staticmethod
    def missing():
        return "" if mongodb.mongod() else "not run: change streams need mongod, which micromamba installs"

    def start(self):
        if self.server:
            self.server.start()
        else:
            self.server = mongodb.Server().begin()
            weakref.finalize(self, self.server.__exit__, None, None, None)
            self.client = self.server.client(
                w="majority", journal=True, serverSelectionTimeoutMS=30_000, heartbeatFrequencyMS=500
            )
            self.database, self.created_at = self.client["shop"], {}
        eventually(lambda: self.client.admin.command("isMaster")["ismaster"], "the server is the primary")

    def kill(self):
        self.server.kill()

    def end(self):
        self.client.close()
        self.kill()

    def url(self, path, query=""):
        return f"{self.server.url}shop/{path}".rstrip("/") + "?authSource=admin" + (query and f"&{query}")

    def source(self, name):
        return self.url(name, "payload=payload")

    destination = source

    def create(self, name):
        if name not in self.database.list_collection_names():
            self.database.create_collection(name)
            self.created_at[name] = self.client.admin.command("ping")["operationTime"]

    def recreate(self, name):
        self.database.drop_collection(name)
        self.create(name)

    def put(self, name, messages):
        if messages:
            self.database[name].insert_many({"payload": payload_of(message)} for message in messages)

    def read(self, name):
        """From the oplog, because recovery after a crash changes a collection's natural order."""
        with self.database[name].watch(
            start_at_operation_time=self.created_at[name], max_await_time_ms=1, batch_size=10_000
        ) as inserts:
            return [
                message_of(next(inserts)["fullDocument"]["payload"])
                for _ in range(self.database[name].count_documents({}))
            ]
