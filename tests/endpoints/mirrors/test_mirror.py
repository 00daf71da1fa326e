# SPDX-License-Identifier: Apache-2.0
"""A seeded random workload, with kills and outages on both sides, ends with source and mirror equal. FLEXI_TEST_SEED
selects another."""

import os
import random

import pytest
from change_support import logical_server, mongo, other, shop  # noqa: F401, I001  first: it extends the import path
from copying import Copy
from waiting import eventually

SEED = int(os.environ.get("FLEXI_TEST_SEED", 1))
KEYS, SNAPSHOT_ROWS = 40, 8000


class Table:
    def __init__(self, database):
        self.database, self.server, self.port = database, database.server, database.server.port
        database.sql("CREATE TABLE items (id int PRIMARY KEY, n int, body text NOT NULL)")

    def urls(self):
        return self.database.url("?changes=items"), self.database.url("/items?apply=changes")

    def fill(self, rows):
        self.database.sql("INSERT INTO items SELECT n, 0, repeat('x', 200) FROM unnest(%s) n", list(rows))

    def change(self, changes):
        statements = {
            "put": "INSERT INTO items VALUES (%(key)s, %(n)s, %(body)s) ON CONFLICT (id) DO UPDATE SET n = %(n)s, body = %(body)s",
            "update": "UPDATE items SET n = %(n)s WHERE id = %(key)s",
            "unset": "UPDATE items SET n = NULL WHERE id = %(key)s",
            "move": "UPDATE items SET id = %(to)s WHERE id = %(key)s AND NOT EXISTS (SELECT FROM items WHERE id = %(to)s)",
            "delete": "DELETE FROM items WHERE id = %(key)s",
            "clear": "TRUNCATE items",
        }
        with self.database.connect() as connection, connection.cursor() as cursor:
            for change in changes:
                cursor.execute(statements[change["kind"]], change)
                if change["n"] % 3 == 0:
                    connection.commit()
            connection.commit()

    def read(self):
        return sorted(self.database.sql("TABLE items"))

    def restart(self):
        self.server.kill()
        self.server.start()


class Collection:
    def __init__(self, mongo, name):
        self.mongo, self.items, self.port = mongo, mongo.database[name], mongo.server.address[1]
        mongo.create(name)

    def urls(self):
        return (self.mongo.url(self.items.name, "directConnection=true" + more) for more in ("", "&apply=changes"))

    def fill(self, rows):
        self.items.insert_many({"_id": key, "n": 0, "body": "x" * 200} for key in rows)

    def change(self, changes):
        for change in changes:
            kind, key = change["kind"], {"_id": change["key"]}
            if kind == "put":
                self.items.replace_one(key, {"n": change["n"], "body": change["body"]}, upsert=True)
            elif kind in ("update", "move", "unset"):
                self.items.update_one(key, {"$unset" if kind == "unset" else "$set": {"n": change["n"]}})
            elif kind == "delete":
                self.items.delete_one(key)
            else:
                self.items.drop()

    def read(self):
        return [
            (document["_id"], document.get("n"), document.get("body")) for document in self.items.find().sort("_id")
        ]

    def restart(self):
        self.mongo.kill()
        self.mongo.start()


def random_changes(rng, count):
    def key():
        return rng.randrange(KEYS) + rng.choice((0, SNAPSHOT_ROWS - KEYS // 2))  # at both ends of the snapshot

    kinds = rng.choices(("put", "update", "unset", "move", "delete"), (5, 4, 1, 2, 2), k=count)
    return [
        {
            "kind": kind,
            "key": key(),
            "to": key(),
            "n": rng.randrange(10**6),
            "body": rng.randbytes(rng.choice((4, 4000))).hex(),
        }
        for kind in kinds
    ]


@pytest.mark.long
@pytest.mark.parametrize("kinds", ["postgres-postgres", "postgres-mongodb", "mongodb-postgres", "mongodb-mongodb"])
@pytest.mark.extended_unless(kinds=["postgres-postgres"])
def test_source_and_mirror_end_equal(kinds, request, make_gate, tmp_path):
    def side(kind, fixture):
        made = request.getfixturevalue(fixture if kind == "postgres" else "mongo")
        return Table(made) if kind == "postgres" else Collection(made, f"{kinds}-{fixture}")

    rng = random.Random(SEED)
    source, mirror = map(side, kinds.split("-"), ("shop", "other"), strict=True)
    gates = [make_gate(("127.0.0.1", each.port)) for each in (source, mirror)]
    (source_url, _), (_, mirror_url) = source.urls(), mirror.urls()
    urls = [
        url.replace(f":{each.port}/", f":{gate.port}/")
        for url, each, gate in zip((source_url, mirror_url), (source, mirror), gates, strict=True)
    ]
    source.fill(range(SNAPSHOT_ROWS))
    # So that the workload meets a partial snapshot.
    assert Copy(tmp_path, *urls, "--limit", str(SNAPSHOT_ROWS // 3)).wait(60) == 0
    source.change(random_changes(rng, 40))
    copy = Copy(tmp_path, *urls)

    def kill():
        nonlocal copy
        copy.kill()
        copy = Copy(tmp_path, *urls)

    def expect_equal():
        wanted = source.read()
        try:
            eventually(lambda: mirror.read() == wanted, "they are equal", seconds=90, interval=0.2)
        except AssertionError:
            raise AssertionError(
                f"seed {SEED}: {[row[:2] for row in set(mirror.read()) ^ set(wanted)][:20]}\n{copy.said()[-3000:]}"
            ) from None

    try:
        for fault in [kill, *rng.sample([kill, kill, gates[0].cut, gates[1].cut, source.restart, mirror.restart], 6)]:
            source.change(random_changes(rng, 40))
            fault()
            source.change(random_changes(rng, 20))
        expect_equal()
        source.change([*random_changes(rng, 10), {"kind": "clear", "n": 1, "key": 0}, *random_changes(rng, 40)])
        expect_equal()
    finally:
        copy.close()
