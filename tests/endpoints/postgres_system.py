# SPDX-License-Identifier: Apache-2.0
"""A table of PostgreSQL, as an outbox and as what is filled."""

import weakref

import postgresql
from payloads import message_of, payload_of
from system import System


class Postgres(System):
    scheme = "postgres"
    has_templates = False
    server = None

    @staticmethod
    def missing():
        return postgresql.why_not() or ""

    def start(self):
        if self.server:
            self.server.start()
            return
        self.server = postgresql.Server().begin()
        weakref.finalize(self, self.server.__exit__, None, None, None)

    def kill(self):
        self.server.kill()

    def run(self, sql, *values):
        return self.server.run("postgres", sql, *values)

    def source(self, name):
        return f"postgres://postgres:{postgresql.PASSWORD}@127.0.0.1:{self.server.made['port']}/postgres/{name}"

    destination = source

    def create(self, name):
        self.run(
            f'CREATE TABLE "{name}" (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, message_id text UNIQUE, payload json)'
        )

    def recreate(self, name):
        self.run(f'DROP TABLE "{name}"')
        self.create(name)

    def put(self, name, messages):
        self.run(
            f'INSERT INTO "{name}" (payload) SELECT payload::json FROM unnest(%s::text[]) WITH ORDINALITY AS given(payload, place) ORDER BY place',
            [payload_of(message) for message in messages],
        )

    def read(self, name):
        return [message_of(payload) for (payload,) in self.run(f'SELECT payload::text FROM "{name}" ORDER BY id')]
