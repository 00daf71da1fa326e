# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect mirror`."""

import contextlib
import json
import os
import pty
import shlex
import termios

import postgresql
from change_support import logical_server, other, remedy, shop  # noqa: F401, I001  first: it extends the import path
from mirroring import mirroring, run
from waiting import eventually

TABLES = "".join(
    f"CREATE TABLE {name} (id int PRIMARY KEY, n int); INSERT INTO {name} VALUES (1, 1), (2, 2);" for name in "abc"
)


def test_other_patterns_resume_the_same_mirror(shop, other, tmp_path):
    def drain(*flags):
        summary = json.loads(
            run(tmp_path, "mirror", shop.url("?sslmode=disable"), other.url(), "--drain", "--json", *flags).stdout
        )
        assert len(shop.slots()) == 1
        return summary["read"], summary["written"], {table["name"]: table["copied_rows"] for table in summary["tables"]}

    shop.sql(TABLES)
    assert drain("--include=a") == (2, 2, {"a": 2})
    assert drain("--exclude=c", "--step=where true") == (2, 2, {"a": 0, "b": 2})
    assert drain("--include=a", "--include=c", "--restart")[2] == {"a": 2, "c": 2}


def test_the_command_that_verify_prints_repairs_the_table(shop, other, tmp_path):
    shop.sql(TABLES)
    arguments = shop.url(), other.url(), "--exclude", "c*", "--data-dir", "it's here"
    assert "no state" in run(tmp_path, "mirror", *arguments, "--snapshot=a", status=1).stderr
    run(tmp_path, "mirror", *arguments, "--drain")
    assert "typo" in run(tmp_path, "mirror", *arguments, "--snapshot=typo", status=1).stderr
    other.sql("UPDATE b SET n = 0; UPDATE b SET id = 3 WHERE id = 2")
    said = run(tmp_path, "verify", *arguments, "--wait=0", status=1).stdout
    assert '  different {"id":1}: n\n  missing {"id":2}\n  extra {"id":3}\n' in said and postgresql.PASSWORD not in said
    [command] = [shlex.split(line) for line in said.splitlines() if line.startswith("  flexiconnect ")]
    said = run(
        tmp_path, *command[1:], "--drain", SOURCE_PASSWORD=postgresql.PASSWORD, DESTINATION_PASSWORD=postgresql.PASSWORD
    ).stderr
    assert "b: 2 rows read" in said and "a: 2" not in said
    assert sorted(other.sql("TABLE b")) == [(1, 1), (2, 2)]


def test_a_plan_and_a_refusal_change_nothing(shop, other, tmp_path):
    shop.sql(TABLES + "CREATE VIEW v AS TABLE a; CREATE TABLE keyless (n int)")
    other.sql("CREATE TABLE a AS SELECT generate_series(1, 50000) id; CREATE TABLE b (id int)")
    plan = json.loads(
        run(tmp_path, "mirror", shop.url(), other.url(), "--dry-run", "--json", "--exclude=keyless").stdout
    )
    assert {table["name"]: table["destination"] for table in plan["tables"]} == {
        "a": "has rows",
        "b": "is empty",
        "c": "will be created",
    }
    said = run(tmp_path, "mirror", shop.url(), other.url(), "--dry-run", status=1).stdout
    assert "views: " in said and "REPLICA IDENTITY FULL" in said
    assert (
        "same database"
        in run(tmp_path, "mirror", shop.url(), shop.url().replace("127.0.0.1", "localhost"), status=1).stderr
    )
    assert "several" in run(tmp_path, "mirror", shop.url(), other.url("/a"), status=1).stderr
    assert not list(tmp_path.iterdir())
    assert run(tmp_path, "mirror", shop.url(), other.url(), status=1).stderr.count("REPLICA IDENTITY FULL") == 1
    assert not shop.slots()


def test_a_plan_lists_the_problems_of_the_server_the_user_and_the_tables(pg_database, tmp_path):
    user = f"owner_{pg_database.name}"
    pg_database.run(f"CREATE ROLE {user} LOGIN PASSWORD 'secret'")
    pg_database.run("CREATE TABLE keyless (n int)")
    pg_database.run(f"ALTER TABLE keyless OWNER TO {user}")
    source = f"postgres://{user}:secret@127.0.0.1:{pg_database.server.port}/{pg_database.name}"
    plan = json.loads(run(tmp_path, "mirror", source, "out.db", "--dry-run", "--json", status=1).stdout)
    for problem, fix in zip(plan["problems"], ["wal_level", "REPLICATION", "REPLICA IDENTITY FULL"], strict=True):
        assert fix in problem


def test_a_plan_estimates_a_table_that_was_never_analysed(shop, other, tmp_path):
    def estimate():
        plan = json.loads(run(tmp_path, "mirror", shop.url(), other.url(), "--dry-run", "--json").stdout)
        return plan["tables"][0]["estimated_rows"]

    shop.sql("CREATE TABLE t (id int PRIMARY KEY) WITH (autovacuum_enabled = false)")
    shop.sql("INSERT INTO t SELECT generate_series(1, 200); SELECT pg_stat_force_next_flush()")
    assert eventually(estimate, "the server counts the rows", seconds=20) == 200


def test_a_narrow_terminal_shows_the_remedy_whole_and_once(shop, other, tmp_path):
    shop.sql('CREATE TABLE "T" (id int PRIMARY KEY, "New" int); INSERT INTO "T" VALUES (1, 1)')
    other.sql('CREATE TABLE "T" (id int PRIMARY KEY, "Old" int)')
    screen, terminal = pty.openpty()
    termios.tcsetwinsize(terminal, (24, 100))
    os.set_blocking(screen, False)
    shown = bytearray()

    def said():
        with contextlib.suppress(BlockingIOError):
            shown.extend(os.read(screen, 1 << 16))
        return shown.decode().replace("\r", "\n")

    with (
        open(screen),
        open(terminal),
        mirroring(tmp_path, shop.url(), other.url("?create=no"), "--drain", stderr=terminal) as process,
    ):
        eventually(lambda: said().count("retrying") >= 3, "it retries")
        other.sql(remedy(said()))
        assert process.wait(30) == 0
        assert said().count("RENAME COLUMN") == 1


def test_rabbitmq_cannot_be_the_buffer(shop, other, tmp_path):
    (tmp_path / "flexiconnect.toml").write_text(f'[actions.shop]\nto = ["{other.url("?apply=changes&create=yes")}"]\n')
    run(tmp_path, "check-config")
    done = run(tmp_path, "check-config", status=1, FLEXI_AMQP_URL=f"amqp://127.0.0.1:{shop.server.port}")
    assert "journal.url" in done.stdout + done.stderr
