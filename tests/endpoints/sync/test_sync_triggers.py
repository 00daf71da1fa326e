# SPDX-License-Identifier: Apache-2.0
"""Exit code 0 means equal, also if the destination has triggers."""

from pathlib import Path
from typing import Any

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401

pytestmark = pytest.mark.parametrize("db", ["postgres", "mysql", "sqlite"], indirect=True)


def create_trigger(db: Any, event: str, statement: str) -> None:
    body = f"BEGIN {statement}; END"
    if db.engine == "postgres":
        db.sql(f"CREATE FUNCTION f() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN {statement}; RETURN NEW; END $$")
        body = "EXECUTE FUNCTION f()"
    db.sql(f"CREATE TRIGGER f {event} FOR EACH ROW {body}")


@pytest.mark.parametrize("reference", ["", ", FOREIGN KEY (post) REFERENCES posts (id)"], ids=["alone", "referring"])
def test_replies_are_not_counted_twice(request: pytest.FixtureRequest, tmp_path: Path, db: Any, reference: str) -> None:
    forum = open_database(request, "sqlite", "forum")
    for end in (forum, db):
        end.sql("CREATE TABLE posts (id bigint PRIMARY KEY, answers bigint)")
        end.sql(f"CREATE TABLE replies (id bigint PRIMARY KEY, post bigint{reference})")
    create_trigger(db, "AFTER INSERT ON replies", "UPDATE posts SET answers = answers + 1 WHERE id = NEW.post")
    forum.sql("INSERT INTO posts VALUES (1, 2)")
    forum.sql("INSERT INTO replies VALUES (1, 1), (2, 1)")

    def command(options: str = "") -> list[Any]:
        return [tmp_path, forum.address(), db.address(options=options)]

    if reference:  # otherwise the replies may be written first, and then the result is equal
        error = refusal(*command())
        assert 'changes its column "answers"' in error and "?triggers=all" in error
        assert rows(db, table="posts") == rows(db, table="replies") == []
    if db.engine == "mysql":
        assert "cannot turn its triggers off" in refusal(*command("triggers=none"))
        sync(*command("triggers=all"))
        sync(*command())
    else:
        sync(*command("triggers=none"))
    assert rows(db, table="posts") == [(1, 2)]

    # The trigger is on again, and now changes a row that the run does not write.
    forum.sql("INSERT INTO replies VALUES (3, 1)")
    assert 'changes its column "answers"' in refusal(*command())
    sync(*command("triggers=all"))
    assert len(rows(db, table="replies")) == 3


@pytest.mark.parametrize("key", ["PRIMARY KEY", ""])
def test_a_trigger_may_fill_only_the_users_own_columns(tmp_path: Path, db: Any, key: str) -> None:
    db.sql(f"CREATE TABLE t (id bigint {key}, v bigint, own bigint)")
    if db.engine == "sqlite":
        create_trigger(db, "AFTER INSERT ON t", "UPDATE t SET own = 7 WHERE id = NEW.id")
    else:
        create_trigger(db, "BEFORE INSERT ON t", "SET NEW.own = 7" if db.engine == "mysql" else "NEW.own = 7")
    assert "?triggers=all" in refusal(tmp_path, csv_file(tmp_path, "id,v,own", "1,1,1"), db.address("t"))
    assert rows(db) == []
    sync(tmp_path, csv_file(tmp_path, "id,v", "1,1"), db.address("t"))
    assert rows(db) == [(1, 1, 7)]


def test_a_job_takes_the_option(tmp_path: Path, db: Any) -> None:
    job = '[actions.j]\nsync = true\nfrom = ["{}"]\nto = ["{}"]\n'
    source = csv_file(tmp_path, "id", "1")
    (tmp_path / "flexiconnect.toml").write_text(job.format(source, db.address("t", "triggers=none")))
    assert sync(tmp_path, "j")["inserted"] == 1
    assert "must be auto, none or all" in refusal(tmp_path, source, db.address("t", "triggers=off"))
