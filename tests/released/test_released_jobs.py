# SPDX-License-Identifier: Apache-2.0
"""Half-finished jobs in the formats that acdd3a7e introduced end with each row once."""

import json
import os
import pathlib
import signal

from journal_samples import UNCOMMITTED, allow_writes, fail_writes, flow  # isort: skip  (it extends the import path)

import journal_archive
import pytest
from copying import copying, execute_sql
from duckdb_system import connect_duckdb, load_duckdb
from flow_support import UNAVAILABLE, action, append, lines, make_webhook, received, serve, until  # noqa: F401
from journal_archive import murmur64, varint
from kafka_system import kafka  # noqa: F401
from program import BINARY

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/parts.tar.xz"))

pytestmark = pytest.mark.parametrize("version", VERSIONS)


LONG_ROWS = [json.dumps({"n": number, "text": f"{number:08}" * 500}) for number in range(3000)]
DUCKDB_FLOW = flow("load", "file:orders.in?format=csv&follow=yes", shop="duckdb:shop.out?table=orders&create=yes")


def add_orders(folder, first, end):
    append(folder / "orders.in", [f"{n},{n}.10" for n in range(first, end)])


class Parts:
    """A flow with `parallelism`. A third of its topic is delivered, a third is in the journal, and a third is unread."""

    PARTITIONS, GROUP = 4, "released"

    def __init__(self, kafka, webhook):
        self.kafka, self.webhook = kafka, webhook

    def flow(self):
        source = {"name": "topic", "url": f"{self.kafka.source('orders')}?group={self.GROUP}"}
        return action(sources=[source], to=[{"name": "erp", "url": self.webhook.url}], parallelism=2)

    def produce(self, first, end):
        """A checkpoint recognises its partition by the value and time of the last record."""
        self.kafka.produce(
            "orders",
            [
                {"value": str(n), "key": str(n % 4), "partition": n % self.PARTITIONS, "timestamp": 4_000_000_000_000}
                for n in range(first, end)
            ],
        )

    def scope(self):
        """PartCheckpoint::Key::scope. Each mock has a random cluster id."""
        from confluent_kafka import Producer

        cluster = Producer({"bootstrap.servers": self.kafka.address}).list_topics(timeout=30).cluster_id
        return varint(murmur64(f"{cluster}\norders\n{self.GROUP}".encode()) & 0xFFFFFFFF)


@pytest.fixture
def parts(kafka, make_webhook):
    kafka.kill()
    kafka.start()
    kafka.create("orders", Parts.PARTITIONS)
    return Parts(kafka, make_webhook())


class TestRecord:
    __test__ = RECORDED not in (None, "27efd14", "be9ed59", "eb534be1", "df10e19e")

    def test_locators(self, version, tmp_path):
        """The journal has positions in the source instead of its rows."""
        append(tmp_path / "copy.in", LONG_ROWS)
        (tmp_path / "synced").mkdir()
        killer = {
            "LD_PRELOAD": BINARY.parent / "libsync_recorder.so",
            "SYNC_RECORDS": tmp_path / "synced",
            "SYNC_KILL_PATH": "*/copy.out",
            "SYNC_KILL_BEFORE": "",
            "SYNC_KILL_AFTER": 2,
        }
        with copying(tmp_path, "file:copy.in", "file:copy.out", settings=killer) as copy:
            assert copy.wait() == -signal.SIGKILL
        unwritten = "typeof(data) = 'text' AND first_offset >= delivered"
        assert execute_sql(tmp_path, f"SELECT 1 FROM journal_batches, journal_cursors WHERE {unwritten}")
        journal_archive.pack(tmp_path, HERE / version / "copy_locators.tar.xz")

    def test_duckdb(self, version, serve, tmp_path):
        """A third of the rows is loaded, a third is loaded but uncommitted, and a third is unread."""
        load_duckdb()
        append(tmp_path / "orders.in", ["n,total"])
        add_orders(tmp_path, 0, 100)
        server = serve(DUCKDB_FLOW)
        server.expect_ledger(stored=100)
        fail_writes(tmp_path, "deliveries", "INSERT ON journal_deliveries")
        add_orders(tmp_path, 100, 200)
        until(lambda: UNCOMMITTED in server.log(), "the flow is held")
        server.expect_ledger(accepted=200)
        server.kill()
        allow_writes(tmp_path)
        add_orders(tmp_path, 200, 300)
        journal_archive.pack(tmp_path, HERE / version / "duckdb.tar.xz")

    def test_parts(self, version, parts, serve, tmp_path):
        server = serve(parts.flow())
        parts.produce(0, 40)
        server.expect_ledger(stored=40)
        parts.webhook.always = UNAVAILABLE
        parts.produce(40, 80)
        server.expect_ledger(stored=40, in_flight=40)
        server.kill()
        assert execute_sql(tmp_path, "SELECT pending FROM journal_cursors") == [(20,), (20,)]
        (tmp_path / "scope.in").write_bytes(parts.scope())
        journal_archive.pack(tmp_path, HERE / version / "parts.tar.xz")


class TestResume:
    __test__ = not RECORDED

    def test_locators(self, version, tmp_path):
        journal_archive.unpack(HERE / version / "copy_locators.tar.xz", tmp_path)
        for _ in range(2):
            with copying(tmp_path, "file:copy.in", "file:copy.out") as copy:
                copy.finish()
        is_equal = lines(tmp_path / "copy.out") == LONG_ROWS  # spares pytest a diff of megabytes
        assert is_equal

    def test_duckdb(self, version, serve, tmp_path):
        load_duckdb()
        journal_archive.unpack(HERE / version / "duckdb.tar.xz", tmp_path)
        server = serve(DUCKDB_FLOW)
        server.expect_ledger(accepted=300, stored=300)
        server.terminate()
        with connect_duckdb(tmp_path / "shop.out") as database:
            found = database.execute("SELECT n, total::text FROM orders ORDER BY ALL").fetchall()
        assert found == [(n, f"{n}.10") for n in range(300)]

    def test_parts(self, version, parts, serve, tmp_path):
        journal_archive.unpack(HERE / version / "parts.tar.xz", tmp_path)
        old, new = (tmp_path / "scope.in").read_bytes(), parts.scope()
        for source, checkpoint in execute_sql(tmp_path, "SELECT id, CAST(checkpoint AS BLOB) FROM journal_sources"):
            assert old in checkpoint
            replaced = checkpoint.replace(old, new).hex()
            execute_sql(tmp_path, f"UPDATE journal_sources SET checkpoint = x'{replaced}' WHERE id = {source}")
        parts.produce(0, 120)
        serve(parts.flow()).expect_ledger(accepted=120, stored=120)
        numbers = [int(body) for body in received(parts.webhook)]
        for partition in range(Parts.PARTITIONS):
            assert [n for n in numbers if n % Parts.PARTITIONS == partition] == list(range(40 + partition, 120, 4))
