# SPDX-License-Identifier: Apache-2.0
"""Random schemas, writes, migrations and kills. The mirror may stop only for a table without a replica identity.

FLEXI_MIRROR_SEEDS=FIRST-LAST selects the seeds. A seed repeats the statements, but not the moments of the kills.
"""

import os
import random

import pytest
from change_support import logical_server, remedy  # noqa: F401, I001  first: it extends the import path
from mirror_support import LOST_CHANGES, mirror  # noqa: F401
from random_application import TABLES, Application
from waiting import eventually

FIRST, LAST = (int(seed) for seed in os.environ.get("FLEXI_MIRROR_SEEDS", "1-3").split("-"))


def publish_new_tables(mirror, application):
    """As the owner of a publication would. The row filter names a column of every replica identity."""
    for (table,) in application.rows(TABLES):
        application.define(f"ALTER PUBLICATION own ADD TABLE ONLY {table} WHERE (id % 3 <> 0)")
        mirror.row_filters[table] = "id % 3 <> 0"


def work(application):
    for _ in range(application.random.randint(1, 3)):
        application.write(12)
        application.migrate()


def work_and_kill(mirror, application, moment):
    """Small batches make the kill likely to fall within a snapshot or a transaction."""
    with mirror.running(FLEXI_QUEUE_MAX_MESSAGES=application.random.choice([20, 100, 100_000])) as running:
        eventually(lambda: moment(running) or running.process.poll() is not None, "it has started")
        work(application)
        running.kill()
        application.history.append(running.said())


@pytest.mark.parametrize("seed", range(FIRST, LAST + 1))
def test_a_mirror_ends_equal_and_verify_finds_a_planted_difference(mirror, seed):
    with mirror.source.connect() as connection:
        application = Application(connection, random.Random(seed))
        if seed % 4 == 0:  # a superuser writes as a replica, and suspends nothing
            mirror.target_url = mirror.target.url()
        has_publication = seed % 6 == 3
        if seed % 3 == 2:
            mirror.load_schema()
        if has_publication:
            generated = ", publish_generated_columns = stored" if connection.server_version >= 180000 else ""
            mirror.source.sql(f"CREATE PUBLICATION own WITH (publish_via_partition_root = true{generated})")
            mirror.source_url += "?publication=own"
            publish_new_tables(mirror, application)
        is_streaming = "SELECT 1 FROM pg_replication_slots WHERE active AND database = current_database()"
        try:
            # A dump is outdated if the source migrates before the mirror has seen its tables.
            if seed % 3 == 2:
                mirror.sync()
            else:
                work_and_kill(mirror, application, lambda running: "snapshot of" in running.said())
            for turn in range(4):
                if turn > 0 and application.random.random() < 0.5:
                    work_and_kill(mirror, application, lambda _: application.rows(is_streaming))
                else:
                    work(application)
                if has_publication:
                    publish_new_tables(mirror, application)
                elif application.random.random() < 0.1:
                    application.define(f"CREATE TABLE bare{turn} (id int, a text)")
                    stopped = mirror.drain(status=1)
                    application.write(12, f"bare{turn}")
                    # Warnings about the backlog may follow the error, and their SQL is for the destination.
                    error = next(line for line in stopped.splitlines() if f"bare{turn} has no replica identity" in line)
                    mirror.source.sql(remedy(error))
                application.history.append(said := mirror.sync())
                is_reported = "lacks part of its definition" in said or "is not restored" in said
                assert not (differences := mirror.differences("rules")) or is_reported, differences
        finally:
            (mirror.folder / "history.sql").write_text(";\n".join(application.history))

        assert LOST_CHANGES not in "".join(application.history)
        assert (equal := mirror.verify()).returncode == 0, equal.stdout + equal.stderr
        table = application.random.choice(application.tables())
        planted = f"DELETE FROM {table} WHERE (tableoid, ctid) = (SELECT tableoid, ctid FROM {table} LIMIT 1)"
        mirror.target.sql(
            f"SET session_replication_role = replica; {planted}; INSERT INTO audit VALUES (-1, 'planted')"
        )
        found = mirror.verify()
        names = [name.replace('"', "") for name in mirror.differences()]
        assert found.returncode == 1, found.stdout + found.stderr
        assert found.stdout.count("--snapshot") == len(names), found.stdout
        mirror.sync(*(f"--snapshot={name}" for name in names))
