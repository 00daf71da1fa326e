# SPDX-License-Identifier: Apache-2.0
"""Half-finished mirrors into each database end equal to their source. mirror_samples.py describes the samples.

The tests also pass with the recorded version itself, which shows that the samples are restored faithfully."""

import itertools
import os
import pathlib

import mirror_samples as samples  # isort: skip  (it extends the import path)

import mirror_targets as targets
import pytest
from change_support import mongo, start_logical_server  # noqa: F401
from mirror_samples import COLUMNS, ENGINES, FEW_ROWS, MANY_ROWS, STATES, TABLES
from mysql_mirror_support import binlog_server  # noqa: F401
from waiting import eventually

HERE = pathlib.Path(__file__).parent
RECORDED = os.environ.get("FLEXI_RECORD_RELEASED")
VERSIONS = [RECORDED] if RECORDED else sorted(path.parent.name for path in HERE.glob("*/mirrors.tar.xz"))
POSTGRESQL_VERSION = "15"

each_sample = pytest.mark.parametrize(("engine", "state"), list(itertools.product(ENGINES, STATES)))
masked_sample = pytest.mark.parametrize(("engine", "state"), [("postgres", "masked")])
HAS_NO_MASKS = "df10e19e"


@pytest.fixture(scope="module", params=VERSIONS)
def recording(request, tmp_path_factory):
    """The folder of the samples, and the cluster with their sources."""
    folder, archive = tmp_path_factory.mktemp("mirrors"), HERE / request.param / "mirrors.tar.xz"
    with start_logical_server() as cluster:
        if (samples.data_of(cluster) / "PG_VERSION").read_text().strip() != POSTGRESQL_VERSION:
            pytest.skip(f"not run: the samples have the files of PostgreSQL {POSTGRESQL_VERSION}")
        if not RECORDED:
            samples.unpack(archive, folder, cluster)
        yield folder, cluster
        if RECORDED:
            samples.pack(folder, cluster, archive)


@pytest.fixture
def mirror(request, recording, engine, state):
    parent, cluster = recording
    folder = parent / f"{engine}_{state}_{request.node.callspec.params['recording']}"
    folder.mkdir(exist_ok=True)
    open_target = {
        "postgres": lambda: targets.Postgres(cluster, f"mirror_{state}"),
        "mysql": lambda: targets.Mysql(request.getfixturevalue("binlog_server"), folder),
        "sqlite": lambda: targets.Sqlite(folder),
        "mongodb": lambda: targets.Mongodb(request.getfixturevalue("mongo"), folder),
    }[engine]
    made = samples.Mirror(folder, state, targets.Postgres(cluster, folder.name), open_target())
    yield made
    if made.server:
        print(made.server.log())
        made.server.kill()


def catch_up(mirror, mark):
    """Changes are applied in order, so all earlier ones have arrived when a new row has."""
    mirror.source.sql("INSERT INTO customers VALUES (%s, 0, 'mark')", mark)
    eventually(lambda: (mark,) in mirror.target.rows("customers", ["id"]), "the last change is applied")
    mirror.server.expect_ledger(in_flight=0, dead_lettered=0)


def most_records(mirror):
    """Only the interrupted snapshot of a table without a key starts again."""
    changes, marks_and_control_events = 3 * len(TABLES), 11
    unread_tables = sum(not mirror.count_applied_rows(table) for table in TABLES if table != "notes")
    further_tables = (unread_tables - 1) * (FEW_ROWS + 2)  # jobs read in any order; each has two control events
    rows_and_changes = {
        "keyed_snapshot": MANY_ROWS + 4 * FEW_ROWS + changes,
        "keyless_snapshot": mirror.count("accepted") + MANY_ROWS + FEW_ROWS + further_tables + changes,
        "changes": 5 * FEW_ROWS + 4 * changes,
    }
    return rows_and_changes[mirror.state] + marks_and_control_events


class TestRecord:
    __test__ = RECORDED not in (None, "27efd14", "be9ed59", "eb534be1")

    @each_sample
    def test_mirror(self, mirror, engine):
        mirror.source.create()
        if engine == "postgres":
            mirror.target.create()
        mirror.record()

    @masked_sample
    @pytest.mark.skipif(RECORDED == HAS_NO_MASKS, reason="that version has no masks")
    def test_masked_mirror(self, mirror):
        mirror.source.create()
        mirror.target.create()
        mirror.record_masked()


class TestResume:
    __test__ = not RECORDED

    @each_sample
    def test_it_ends_equal_and_still_owns_its_tables(self, mirror, engine):
        mirror.target.restore()
        assert mirror.differing_tables(["customers", "events"]) == ["customers", "events"]
        limit = most_records(mirror)
        server = mirror.start()
        catch_up(mirror, -1)
        assert mirror.differing_tables() == []
        assert mirror.count("accepted") <= limit, "a snapshot was repeated, which would hide lost and doubled rows"

        server.restart()
        mirror.change(5)
        for table in TABLES:
            mirror.source.sql(f"ALTER TABLE {table} ADD added int; INSERT INTO {table} VALUES (-9, 1, 'new', 7)")
        mirror.source.sql("TRUNCATE items, notes")
        catch_up(mirror, -2)
        assert mirror.differing_tables(columns=[*COLUMNS, "added"]) == []
        if engine == "postgres":
            eventually(lambda: mirror.target.sql("SELECT to_regclass('by_total')")[0][0], "the index is built")

    @masked_sample
    def test_a_mask_still_applies_and_still_guards_its_table(self, mirror):
        if mirror.folder.name.endswith(HAS_NO_MASKS):
            pytest.skip("that version has no masks")
        server = mirror.start(rules=samples.MASK_RULES)
        catch_up(mirror, -1)
        masked = "SELECT id, encode(sha256(convert_to(name, 'UTF8')), 'hex') FROM items WHERE id % 7 != 0 ORDER BY id"
        assert mirror.target.sql("SELECT id, name FROM items ORDER BY id") == mirror.source.sql(masked)
        assert mirror.differing_tables() == ["items"]

        mirror.source.sql("ALTER TABLE items RENAME name TO title; INSERT INTO items VALUES (-9, 1, 'secret')")
        eventually(lambda: "was renamed or dropped" in server.log(), "the mirror stops at the new name")
        assert mirror.target.sql("SELECT * FROM items WHERE id = -9") == []
