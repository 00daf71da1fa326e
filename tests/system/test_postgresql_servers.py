# SPDX-License-Identifier: Apache-2.0
"""PostgreSQL of several servers, of which one takes writes, and behind a pooler."""

import contextlib
import threading

import pgbouncer
import postgresql as postgres
import psycopg2
import pytest
from conftest import envelope, eventually
from test_postgresql import CONTRACT, INDEX_READY, authentication, log_in, part, ready

READ_ONLY = "the database is currently read only"
QUICK = {"FLEXI_POSTGRES_MAX_RECONNECT_DELAY": "500ms"}


@pytest.fixture
def servers():
    """A primary with the contract's users, and a standby that has them, too."""
    if reason := postgres.why_not():
        pytest.skip(reason)
    with postgres.Server() as primary:
        primary.run("postgres", CONTRACT)
        with postgres.Server(standby_of=primary) as standby:
            eventually(
                lambda: standby.run("postgres", "SELECT to_regclass('public.users')")[0][0], "the standby follows"
            )
            yield primary, standby


def dsn_of_both(first, second):
    """The first is asked first."""
    return first.dsn_of("postgres", host="127.0.0.1,127.0.0.1", port=f"{first.port},{second.port}")


def write(client, name):
    """Changes the example user. Quicker than to add one, whose password is hashed."""
    return client.put("/users/1", json={"last_name": name})


def name_at(server):
    return server.run("postgres", "SELECT last_name FROM users WHERE id = 1")[0][0]


def test_writes_go_to_the_primary_wherever_it_stands(servers, make_instance):
    primary, standby = servers
    instance = ready(authentication(make_instance, dsn_of_both(standby, primary), **QUICK).start())
    with instance.client() as client:
        envelope(write(client, "first"), 200)
        eventually(lambda: name_at(standby) == "first", "the standby has it")
        primary.stop()
        eventually(lambda: part(client) == READ_ONLY, "says that no writes are taken")
        assert client.get("/readyz").status_code == 503
        eventually(lambda: "first" in client.get("/users").text, "reads go on")
        assert envelope(write(client, "refused"), 503)["message"] == READ_ONLY
        standby.promote()
        eventually(lambda: write(client, "second").status_code == 200, "writes go to the new primary")
        eventually(lambda: part(client) == "ok", "ready again")
        # The old one comes back as it was, and nobody asks it.
        primary.start()
        envelope(write(client, "third"), 200)
    assert (name_at(primary), name_at(standby)) == ("first", "third")


def test_a_connection_to_what_was_the_primary_is_left(servers, make_instance):
    old, new = servers
    instance = ready(authentication(make_instance, dsn_of_both(old, new), **QUICK).start())
    with instance.client() as client:
        envelope(write(client, "first"), 200)
        eventually(lambda: name_at(new) == "first", "the standby has it")
        new.promote()
        # It stands, with all its connections, and refuses writes with 25006 as a demoted one does.
        old.run("postgres", "ALTER SYSTEM SET default_transaction_read_only = on")
        old.run("postgres", "SELECT pg_reload_conf()")
        eventually(
            lambda: write(client, "second").status_code == 200 and name_at(new) == "second",
            "writes find the new primary",
        )
        eventually(lambda: "second" in client.get("/users").text, "reads follow")
        eventually(lambda: part(client) == "ok", "ready again")


def with_tables(servers, make_instance):
    """The standby, once it has what a process makes on the primary."""
    primary, standby = servers
    ready(authentication(make_instance, primary.dsn_of("postgres")).start()).terminate()
    eventually(
        lambda: standby.run("postgres", "SELECT 1 FROM flexi_migrations WHERE component = 'users'"),
        "the standby has the tables",
    )
    return standby


@pytest.mark.parametrize("more", [{}, {"target_session_attrs": "any"}, {"target_session_attrs": "standby"}])
@pytest.mark.extended_unless(more=[{}])
def test_a_standby_alone_serves_log_ins(servers, make_instance, more):
    standby = with_tables(servers, make_instance)
    instance = ready(authentication(make_instance, standby.dsn_of("postgres", **more), **QUICK).start())
    with instance.client() as client:
        eventually(lambda: log_in(client).status_code == 202, "log-ins are served")
        for _ in range(3):
            assert envelope(write(client, "refused"), 503)["message"] == READ_ONLY
        assert client.get("/readyz").status_code == 200


def test_what_the_dsn_says_of_its_server_wins(servers, make_instance):
    standby = with_tables(servers, make_instance)
    instance = ready(
        authentication(make_instance, dsn_of_both(*servers) + " target_session_attrs=standby", **QUICK).start()
    )
    with instance.client() as client:
        envelope(client.get("/users"), 200)
        assert envelope(write(client, "refused"), 503)["message"] == READ_ONLY
    asked = "SELECT count(*) FROM pg_stat_activity WHERE application_name = 'flexiconnect'"
    assert servers[0].run("postgres", asked) == [(0,)] and standby.run("postgres", asked)[0][0] >= 1


def test_a_write_that_its_commit_refuses_is_refused(pg_database, make_instance):
    pg_database.run(CONTRACT)
    pg_database.run(
        "CREATE TABLE orders (of_user integer REFERENCES users DEFERRABLE INITIALLY DEFERRED); INSERT INTO orders VALUES (1)"
    )
    with ready(authentication(make_instance, pg_database.dsn).start()).client() as client:
        refused = envelope(client.delete("/users/1"), 400)
        assert refused["message"] == "the change violates a foreign key constraint"
        assert [user["id"] for user in client.get("/users").json()["data"]] == [1]
        pg_database.run("DELETE FROM orders")
        envelope(client.delete("/users/1"), 200)
        assert client.get("/users").json()["data"] == []


@pytest.mark.skipif(pgbouncer.why_not() is not None, reason=str(pgbouncer.why_not()))
def test_a_pooler_of_transactions_may_stand_between(pg_database, postgresql, make_instance):
    with pgbouncer.Pooler(postgresql) as pooler:
        dsn = pooler.dsn_of(pg_database.name)
        instances = [
            authentication(make_instance, dsn, FLEXI_EXAMPLE_USER="yes", FLEXI_POSTGRES_STATEMENT_TIMEOUT="700ms")
            for _ in range(3)
        ]
        threads = [threading.Thread(target=instance.start) for instance in instances]
        for thread in threads:
            thread.start()
        for thread in threads:
            thread.join()
        for instance in instances:
            ready(instance)
        eventually(lambda: pg_database.run(INDEX_READY), "the index is made")
        pg_database.run("INSERT INTO users (email) SELECT 'user-' || n || '@example.com' FROM generate_series(0, 59) n")
        ids = dict(pg_database.run("SELECT email, id FROM users"))
        failed = []

        def work(number):
            """Changes, reads and removes accounts, each by another process than the last."""
            with contextlib.ExitStack() as stack:
                clients = [stack.enter_context(instance.client()) for instance in instances]
                for turn in range(10):
                    place = f"/users/{ids[f'user-{10 * number + turn}@example.com']}"
                    answers = [
                        clients[number % 3].put(place, json={"last_name": f"Of {number}"}),
                        clients[(number + 1) % 3].get(place),
                        clients[(number + 2) % 3].delete(place),
                    ]
                    if {answer.status_code for answer in answers} != {200} or f"Of {number}" not in answers[1].text:
                        failed.append([answer.text for answer in answers])

        workers = [threading.Thread(target=work, args=(number,)) for number in range(6)]
        for worker in workers:
            worker.start()
        for worker in workers:
            worker.join()
        assert not failed, failed[:3]

        # A statement that waits is given up after its time, and that ends with the transaction: whoever has the
        # server's process next has its own.
        holder = psycopg2.connect(pg_database.dsn)
        with holder, instances[0].client() as client:
            holder.cursor().execute("LOCK TABLE users IN ACCESS EXCLUSIVE MODE")
            envelope(client.get("/users"), 504)
        holder.close()
        with psycopg2.connect(dsn) as others:
            for _ in range(10):
                with others.cursor() as cursor:
                    cursor.execute(
                        "SELECT current_setting('statement_timeout'), current_setting('client_connection_check_interval')"
                    )
                    assert cursor.fetchall() == [("0", "0")]
                others.commit()
        others.close()
        assert pg_database.run(
            "SELECT count(*) FROM pg_locks WHERE locktype = 'advisory' AND database = (SELECT oid FROM pg_database WHERE datname = current_database())"
        ) == [(0,)]
        assert pg_database.run("SELECT email FROM users") == [("admin@example.com",)]
        for instance in instances:
            instance.terminate()
