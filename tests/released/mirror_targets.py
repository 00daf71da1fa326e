# SPDX-License-Identifier: Apache-2.0
"""The destinations of mirror_samples.py. Each saves itself in a sample's folder, with the program's own tables."""

import contextlib
import sqlite3

import bson
from change_support import Database
from journal_archive import replace_in_cursors


class SqlTarget:
    def rows(self, table, columns):
        return self.sql(f"SELECT {', '.join(columns)} FROM {table}")

    def save(self):
        """By default the database's own files are packed."""

    def restore(self):
        """See save()."""


class Postgres(SqlTarget, Database):
    def __init__(self, server, name):
        self.server, self.name = server, name

    def create(self):
        """The default strategy would copy the template into the WAL, which is packed too."""
        self.server.run("postgres", f"CREATE DATABASE {self.name} STRATEGY FILE_COPY")


class Sqlite(SqlTarget):
    def __init__(self, folder):
        self.file = folder / "mirror.db"

    def url(self, query):
        return f"sqlite:{self.file}{query}"

    def sql(self, statement):
        with contextlib.closing(sqlite3.connect(self.file, timeout=30)) as database:
            return database.execute(statement).fetchall()


class Mysql(SqlTarget):
    def __init__(self, server, folder):
        self.server, self.name, self.file = server, folder.name, folder / "mirror.sql"
        server.run(None, f"CREATE DATABASE {self.name}")

    def url(self, query):
        return self.server.url(self.name + query)

    def sql(self, statement):
        return self.server.run(self.name, statement)

    def save(self):
        with self.server.connect(self.name) as connection, self.file.open("w") as file:
            for (table,) in self.sql("SHOW TABLES"):
                print(self.sql(f"SHOW CREATE TABLE {table}")[0][1] + ";", file=file)
                for row in self.sql(f"SELECT * FROM {table}"):
                    cells = (f"x'{cell.hex()}'" if isinstance(cell, bytes) else connection.escape(cell) for cell in row)
                    print(f"INSERT INTO {table} VALUES ({', '.join(cells)});", file=file)

    def restore(self):
        self.sql(self.file.read_text().strip())


class Mongodb:
    def __init__(self, system, folder):
        self.server, self.folder, self.database = system.server, folder, system.client[folder.name]

    def url(self, query):
        return f"{self.server.url}{self.database.name}{query}&authSource=admin"

    def rows(self, table, columns):
        def cell(value):
            return value.to_decimal() if isinstance(value, bson.Decimal128) else value

        return [tuple(cell(document.get(name)) for name in columns) for document in self.database[table].find()]

    def uuid_of(self, name):
        [listed] = self.database.list_collections(filter={"name": name})
        return listed["info"]["uuid"].hex()

    def save(self):
        collections = {
            name: {
                "uuid": self.uuid_of(name),
                "indexes": list(self.database[name].list_indexes()),
                "documents": list(self.database[name].find()),
            }
            for name in self.database.list_collection_names()
        }
        (self.folder / "mirror.bson").write_bytes(bson.encode(collections))

    def restore(self):
        """The checkpoint gets the new UUIDs, or the mirror would take the collections for restored ones."""
        for name, saved in bson.decode((self.folder / "mirror.bson").read_bytes()).items():
            self.database.command("createIndexes", name, indexes=saved["indexes"])
            if saved["documents"]:
                self.database[name].insert_many(saved["documents"])
            replace_in_cursors(self.folder, saved["uuid"], self.uuid_of(name))
