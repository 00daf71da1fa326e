# SPDX-License-Identifier: Apache-2.0
"""Errors that no connector lists: one record that fails is isolated, a destination that fails loses nothing, and slow
links get smaller batches."""

import contextlib
import json
import random
import time
import urllib.parse

import psycopg2
import pytest
from running import started  # noqa: I001  first: it extends the import path
from copying import append_lines, copying
from gate import Gate
from kafka_system import REAL, Kafka
from mongodb_system import Mongodb
from postgres_system import Postgres
from redis_system import Redis
from waiting import eventually

QUICK_RETRIES = {"FLEXI_QUEUE_RETRY_DELAY": "20ms", "FLEXI_QUEUE_RETRY_FACTOR": "1"}
SET_ASIDE, NAMED = "fails although the destination works", "also fails alone"


@pytest.fixture(scope="module")
def database(tmp_path_factory):
    with started(Postgres, tmp_path_factory.mktemp("postgres")) as system:
        system.run(
            "CREATE FUNCTION broken() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'broken' USING ERRCODE = 'XX000'; END $$"
        )
        yield system


def create_failing_table(database, name, condition):
    database.run(f"""CREATE TABLE {name} (n int PRIMARY KEY);
        CREATE TRIGGER broken BEFORE INSERT ON {name} FOR EACH ROW WHEN ({condition}) EXECUTE FUNCTION broken();
        ALTER TABLE {name} ENABLE ALWAYS TRIGGER broken""")


def numbers(database, table):
    return [n for (n,) in database.run(f"SELECT n FROM {table} ORDER BY n")]


def copy_of(folder, values, destination):
    append_lines(folder / "in.jsonl", [json.dumps(value).encode() for value in values])
    return copying(folder, "in.jsonl", destination, settings=QUICK_RETRIES)


def test_rows_that_alone_raise_an_unknown_error_are_set_aside(database, tmp_path):
    create_failing_table(database, "few", "NEW.n IN (0, 70, 71)")
    with copy_of(tmp_path, [{"n": n} for n in range(200)], database.destination("few")) as copy:
        assert copy.wait(60) != 0
        assert SET_ASIDE in copy.said()
        assert "3 failed" in copy.said()
    assert numbers(database, "few") == [n for n in range(200) if n not in (0, 70, 71)]


def test_rows_wait_if_all_raise_it(database, tmp_path):
    create_failing_table(database, "every", "true")
    with copy_of(tmp_path, [{"n": n} for n in range(50)], database.destination("every")) as copy:
        eventually(lambda: NAMED in copy.said(), "the first row is named")
        database.run("DROP TRIGGER broken ON every")
        copy.finish()
    assert numbers(database, "every") == list(range(50))


def test_a_change_is_named_and_never_skipped(database, tmp_path):
    create_failing_table(database, "mirror", "NEW.n = 7")
    changes = [
        {"op": "c", "key": {"n": n}, "before": None, "after": {"n": n}, "source": {"table": "mirror"}}
        for n in range(20)
    ]
    with copy_of(tmp_path, changes, database.destination("mirror?apply=changes&triggers=replica")) as copy:
        eventually(lambda: NAMED in copy.said(), "the change is named")
        assert numbers(database, "mirror") == list(range(7))
        database.run("DROP TRIGGER broken ON mirror")
        copy.finish()
    assert numbers(database, "mirror") == list(range(20))


@pytest.mark.slow
@pytest.mark.parametrize("option", ["upsert=n", "apply=changes"])
def test_a_row_that_always_times_out_is_named_and_kept(database, tmp_path, option):
    database.run("DROP TABLE IF EXISTS contended; CREATE TABLE contended (n int PRIMARY KEY)")
    rows = [{"n": n} for n in range(3)]
    changes = [{"op": "c", "key": row, "before": None, "after": row, "source": {"table": "contended"}} for row in rows]
    with contextlib.closing(psycopg2.connect(database.server.dsn_of("postgres"))) as holder:
        holder.cursor().execute("INSERT INTO contended VALUES (1)")
        with copy_of(
            tmp_path, rows if option == "upsert=n" else changes, database.destination(f"contended?{option}")
        ) as copy:
            eventually(
                lambda: NAMED in copy.said() and numbers(database, "contended") == [0], "the row is named", seconds=60
            )
            holder.rollback()
            copy.finish()
    assert numbers(database, "contended") == [0, 1, 2]


def check_oversized_record(system, folder):
    values = [{"n": n, "text": "x" * (1_100_000 if n == 12 else 100_000)} for n in range(24)]
    system.create("big")
    with copy_of(folder, values, system.destination("big")) as copy:
        assert copy.wait(240) != 0
        assert SET_ASIDE in copy.said()
    assert [json.loads(message.body)["n"] for message in system.read("big")] == [n for n in range(24) if n != 12]


def test_redis_closes_the_connection_on_a_large_record(tmp_path):
    with started(Redis, tmp_path) as system:
        system.client.config_set("client-query-buffer-limit", "1mb")
        check_oversized_record(system, tmp_path)


@pytest.mark.skipif(not REAL, reason="the imitation has none: make test-services")
def test_kafka_closes_the_connection_on_a_large_record(tmp_path):
    with started(Kafka, tmp_path) as system:
        system.kill()
        with system.server.settings.open("a") as properties:
            properties.write("\nsocket.request.max.bytes=1000000\n")
        system.start()
        check_oversized_record(system, tmp_path)


@pytest.mark.extended
def test_a_document_that_an_index_cannot_hold_is_set_aside(tmp_path):
    with started(Mongodb, tmp_path) as system:
        system.database.hashed.create_index([("n", "hashed")])
        with copy_of(tmp_path, [{"n": 1}, {"n": [2, 3]}, {"n": 4}], system.url("hashed")) as copy:
            assert copy.wait(60) != 0
            assert SET_ASIDE in copy.said()
        assert [document["n"] for document in system.database.hashed.find()] == [1, 4]


@pytest.mark.parametrize("kind", [Mongodb, Postgres, Redis])
@pytest.mark.extended
def test_batches_shrink_for_a_slow_link(kind, tmp_path):
    def throttle(chunk):
        time.sleep(len(chunk) / 500_000)
        return chunk

    values = [{"n": n, "text": random.Random(n).randbytes(100_000).hex()} for n in range(40)]
    with started(kind, tmp_path) as system:
        system.create("slow")
        url = system.destination("slow") + ("&directConnection=true" if kind is Mongodb else "")
        port = urllib.parse.urlsplit(url).port
        with Gate(("127.0.0.1", port)) as gate:
            gate.filter(lambda: throttle)
            with copy_of(tmp_path, values, url.replace(f":{port}", f":{gate.port}")) as copy:
                assert copy.wait(180) == 0, copy.said()
        assert [json.loads(message.body) for message in system.read("slow")] == values
