# SPDX-License-Identifier: Apache-2.0
"""A table of MariaDB or MySQL, through a login and verified TLS."""

import zlib

import mysql_server
from payloads import message_of, payload_of
from system import System


def table_of(name):
    """Names have at most 64 characters."""
    return f"{name[:40]}-{zlib.crc32(name.encode())}"


class Mysql(System):
    scheme = "mysql"
    has_templates = False
    server = None
    missing = staticmethod(mysql_server.why_not)

    def start(self):
        if self.server:
            self.server.start()
            return
        self.server = mysql_server.Server().__enter__()
        self.server.run(None, "CREATE DATABASE shop CHARSET utf8mb4")

    def kill(self):
        self.server.kill()

    def end(self):
        self.server.__exit__()

    def destination(self, name):
        return self.server.url(
            f"shop/{table_of(name)}?payload=payload&sslmode=verify-full&sslrootcert={self.server.authority.file('ca.pem')}"
        )

    def source(self, name):
        return self.destination(name) + "&poll=50ms"

    def create(self, name):
        self.server.run(
            "shop",
            f"CREATE TABLE `{table_of(name)}` (id bigint AUTO_INCREMENT PRIMARY KEY, message_id varbinary(255) UNIQUE, payload longtext)",
        )

    def recreate(self, name):
        self.server.run("shop", f"DROP TABLE `{table_of(name)}`")
        self.create(name)

    def put(self, name, messages):
        with self.server.connect("shop") as connection:
            connection.cursor().executemany(
                f"INSERT INTO `{table_of(name)}` (payload) VALUES (%s)", [payload_of(message) for message in messages]
            )

    def read(self, name):
        return [
            message_of(payload)
            for (payload,) in self.server.run("shop", f"SELECT payload FROM `{table_of(name)}` ORDER BY id")
        ]
