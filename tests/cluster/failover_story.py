# SPDX-License-Identifier: Apache-2.0
"""A table and callers feed every kind of destination, while the test injects faults."""

import collections
import contextlib
import datetime
import itertools
import json
import random

import httpx
import psycopg2

from cluster_support import Feeder  # isort: skip
from flow_support import action, lines
from redis_system import Redis
from waiting import eventually

KEYS = 7
OUTBOX = """
INSERT INTO outbox (number, payload)
SELECT n, json_build_object('$message', json_build_object('key', (n %% {keys})::text, 'json', json_build_object('n', n, 'k', n %% {keys})))
FROM generate_series(%s, %s - 1) n ON CONFLICT DO NOTHING"""
TABLES = """
CREATE TABLE outbox (id bigint GENERATED ALWAYS AS IDENTITY PRIMARY KEY, number int UNIQUE, payload json);
CREATE TABLE plain (place bigint GENERATED ALWAYS AS IDENTITY, n int, k int);
CREATE TABLE latest (k int PRIMARY KEY, n int);
CREATE TABLE called (n int)"""


class Story(contextlib.ExitStack):
    def __init__(self, cluster, webhook):
        super().__init__()
        self.cluster, self.webhook, self.redis, self.file = (
            cluster,
            webhook,
            Redis(cluster.folder),
            cluster.folder / "out.jsonl",
        )

    def __enter__(self):
        cluster = self.cluster
        self.redis.start()
        self.callback(self.redis.end)
        cluster.sql(TABLES)
        to = {
            "plain": cluster.table("plain"),
            "latest": cluster.table("latest?upsert=k"),
            "redis": self.redis.destination("out"),
            "file": f"file:{self.file}",
        }
        cluster.start(
            action(
                "orders",
                [{"name": "outbox", "url": cluster.table("outbox?poll=50ms")}],
                to=[{"name": name, "url": url} for name, url in to.items()],
            )
            + action(
                "hooks",
                [cluster.table("outbox?poll=50ms")],
                to=[{"name": "hook", "url": self.webhook.url}],
                when="payload ->> 'n' % 10 = 0",
            )
            + action("calls", to=[{"name": "table", "url": cluster.table("called")}])
            + action("ticks", [{"name": "cron", "url": "cron:* * * * *"}], to=[f"file:{cluster.folder}/ticks"])
        )
        self.load = self.enter_context(contextlib.ExitStack())
        self.rows = self.load.enter_context(Feeder(self.insert, step=20, retried=psycopg2.OperationalError))
        self.calls = self.load.enter_context(
            Feeder(self.call, step=1, pause=0.02, retried=(httpx.HTTPError, ConnectionError))
        )
        self.progress()
        return self

    def insert(self, first, end):
        self.cluster.sql(OUTBOX.format(keys=KEYS), first, end)

    def call(self, number, _):
        """A caller that repeats its key at any node until one accepts it."""
        message, key = {"action": "calls", "calls": {"n": number}}, {"Idempotency-Key": f"call-{number}"}
        answer = httpx.post(
            f"{random.choice(self.cluster.nodes).url}/handle", json=message, headers=key, timeout=1, trust_env=False
        )
        if answer.status_code == 503:
            raise ConnectionError(answer.text)
        assert answer.status_code == 202, answer.text

    def progress(self):
        """Waits until the table has rows that are inserted from now on."""
        wanted = self.rows.count + 40
        eventually(lambda: self.cluster.sql("SELECT count(*) FROM plain")[0][0] >= wanted, "rows are delivered")

    def check(self, faults):
        self.load.close()
        cluster, numbers = self.cluster, list(range(self.rows.count))

        def is_delivered():
            answer = cluster.nodes[0].http.get("/ledger").json().get("data", {})
            counts = collections.Counter()
            for line in answer.get("lines", []):
                counts[line["action"]] += line["stored"]
            return min(
                counts[label]
                for label in ("orders@plain", "orders@latest", "orders@redis", "orders@file", "hooks@hook")
            ) >= len(numbers) and (counts["calls@table"] >= self.calls.count and answer["adds_up"])

        eventually(is_delivered, "the ledger counts all messages as stored")
        assert [n for (n,) in cluster.sql("SELECT n FROM plain ORDER BY place")] == numbers
        assert sorted(n for (n,) in cluster.sql("SELECT n FROM latest")) == numbers[-KEYS:]
        assert [json.loads(message.body)["n"] for message in self.redis.read("out")] == numbers
        assert [json.loads(line)["n"] for line in lines(self.file)] == numbers
        assert sorted(n for (n,) in cluster.sql("SELECT n FROM called")) == list(range(self.calls.count))
        ticks = [
            datetime.datetime.fromisoformat(json.loads(line)["planned"]) for line in lines(cluster.folder / "ticks")
        ]
        assert all(later - earlier == datetime.timedelta(minutes=1) for earlier, later in itertools.pairwise(ticks))
        posted = [json.loads(request["body"])["n"] for request in self.webhook.requests]
        assert set(posted) == set(numbers[::10])
        assert len(posted) - len(set(posted)) <= KEYS * faults
        for key in range(KEYS):
            first_arrivals = [n for n in dict.fromkeys(posted) if n % KEYS == key]
            assert first_arrivals == sorted(first_arrivals)
