# SPDX-License-Identifier: Apache-2.0
"""Tables as they really are: rows committed out of order, columns of one's own, and what is missing."""

import contextlib
import pathlib
import subprocess

import psycopg2
import pytest
import running  # noqa: F401, I001  where the next ones are
from certificates import Authority
from copying import append_lines, copy_to_each, copying
from postgresql import programs
from postgres_system import Postgres
from program import BINARY, clean_environment
from waiting import eventually


@pytest.fixture(scope="module")
def server(tmp_path_factory):
    if missing := Postgres.missing():
        pytest.skip(missing)
    system = Postgres(tmp_path_factory.mktemp("postgres"))
    system.start()
    yield system
    system.kill()


def lines(file):
    return file.read_text().splitlines() if file.exists() else []


@contextlib.contextmanager
def transaction(server):
    connection = psycopg2.connect(server.server.dsn_of("postgres"))
    try:
        yield connection
    finally:
        connection.close()


def insert(connection, table, *numbers):
    with connection.cursor() as cursor:
        for number in numbers:
            cursor.execute(f"INSERT INTO {table} (payload) VALUES (%s)", [str(number)])


def test_a_row_that_is_committed_late_is_not_skipped(server, tmp_path):
    server.create("late")
    out = tmp_path / "out"
    with transaction(server) as slow, transaction(server) as quick, transaction(server) as undone:
        insert(slow, "late", 1)
        insert(quick, "late", 2)
        insert(undone, "late", 3)
        insert(slow, "late", 4)
        insert(quick, "late", 5)
        quick.commit()
        with copying(tmp_path, server.source("late"), f"file://{out}") as copy:
            eventually(lambda: lines(out) == ["2", "5"], "it waits for nobody")
            undone.rollback()
            insert(quick, "late", 6)
            quick.commit()
            eventually(lambda: lines(out) == ["2", "5", "6"], "nor later")
            copy.kill()
        with copying(tmp_path, server.source("late"), f"file://{out}") as copy:
            slow.commit()
            eventually(lambda: sorted(lines(out)) == ["1", "2", "4", "5", "6"], "nothing is skipped")
            assert copy.stop() == 0, copy.said()


def test_a_trigger_makes_it_quick(server, tmp_path):
    """The one that docs/connectors/postgres.md has."""
    server.create("told")
    server.run(
        "CREATE FUNCTION tell() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN EXECUTE format('NOTIFY %I', TG_TABLE_NAME); RETURN NULL; END $$"
    )
    server.run("CREATE TRIGGER tell AFTER INSERT ON told EXECUTE FUNCTION tell()")
    out = tmp_path / "out"
    with copying(tmp_path, server.source("told") + "?poll=1h", f"file://{out}") as copy:
        for number in range(1, 4):
            server.run(f"INSERT INTO told (payload) VALUES ('{number}')")
            eventually(lambda number=number: len(lines(out)) == number, "long before the hour is over")
        assert copy.stop() == 0, copy.said()


def test_numbers_that_begin_again_are_new_rows(server, tmp_path):
    server.create("emptied")
    out = tmp_path / "out"
    server.run("INSERT INTO emptied (payload) VALUES ('1'), ('2')")
    with copying(tmp_path, server.source("emptied"), f"file://{out}") as copy:
        eventually(lambda: lines(out) == ["1", "2"], "the first ones")
        server.run("TRUNCATE emptied RESTART IDENTITY")
        server.run("INSERT INTO emptied (payload) VALUES ('1')")
        eventually(lambda: lines(out) == ["1", "2", "1"], "the same again is another one")
        assert copy.stop() == 0, copy.said()


def test_a_table_of_ones_own(server, tmp_path):
    """Its rows are JSON objects, both ways; what a message lacks gets its default."""
    server.run(
        "CREATE TABLE people (number serial PRIMARY KEY, name text NOT NULL, size numeric(5,2), seen date DEFAULT '2026-12-21')"
    )
    server.run(
        "CREATE TABLE copies (message_id text UNIQUE, number int, name text NOT NULL, size numeric(5,2), seen date DEFAULT '2026-01-01')"
    )
    server.run("INSERT INTO people (name, size) VALUES ('Müller', 1.80), ('Jo \"J\" \\ Doe', NULL)")
    with copying(tmp_path, server.source("people") + "?cursor=number", server.destination("copies")) as copy:
        eventually(lambda: server.run("SELECT count(*) FROM copies") == [(2,)], "both have come")
        assert copy.stop() == 0, copy.said()
    assert server.run("SELECT number, name, size::text, seen::text FROM copies ORDER BY 1") == [
        (1, "Müller", "1.80", "2026-12-21"),
        (2, 'Jo "J" \\ Doe', None, "2026-12-21"),
    ]
    (tmp_path / "in").write_text(
        '{"name":"one"}\n{"name":null}\n{"name":"two","size":"large"}\n{"nom":"three"}\nfour\n{"size":2,"name":"five"}\n'
    )
    with copying(tmp_path, f"file://{tmp_path}/in", server.destination("copies")) as copy:
        assert copy.wait(60) == 1, copy.said()
    assert "4 failed" in copy.said()
    assert 'has no column "nom"' in copy.said()
    assert server.run("SELECT name, seen::text FROM copies WHERE number IS NULL") == [
        ("one", "2026-01-01"),
        ("five", "2026-01-01"),
    ]


@pytest.mark.parametrize(
    ("table", "made", "said"),
    [
        (
            "missing",
            None,
            'there is no such table. To fix it: CREATE TABLE \\"missing\\" (id bigint GENERATED ALWAYS AS IDENTITY',
        ),
        (
            "bare",
            "CREATE TABLE bare (payload json)",
            'To fix it: ALTER TABLE \\"bare\\" ADD COLUMN \\"our_id\\" text UNIQUE',
        ),
        (
            "loose",
            "CREATE TABLE loose (message_id text, payload json)",
            'To fix it: CREATE UNIQUE INDEX ON \\"loose\\" (\\"message_id\\")',
        ),
    ],
    ids=["table", "column", "index"],
)
def test_says_what_a_table_lacks_and_waits_for_it(server, table, made, said, tmp_path):
    if made:
        server.run(made)
    (tmp_path / "in").write_text("1\n")
    with copying(
        tmp_path, f"file://{tmp_path}/in", server.destination(table) + ("?id=our_id" if table == "bare" else "")
    ) as copy:
        eventually(lambda: said in copy.said(), "it says what would do")
        advice = copy.said().split("To fix it: ")[1].split('","')[0].split('"}')[0].replace("\\", "")
        server.run(advice.split(" (127.0.0.1")[0])
        assert copy.wait(60) == 0, copy.said()
    assert server.run(f"SELECT payload::text FROM {table}") == [("1",)]


def test_a_refused_login_is_named(server, tmp_path):
    server.create("closed")
    with copying(tmp_path, server.source("closed").replace("secret", "wrong"), "-") as copy:
        eventually(lambda: "the server refuses the login: check the user and password" in copy.said(), "it says so")
        assert "flexi-test-wrong" not in copy.said()


def test_check_config_tries_tables_files_and_schedules(server, tmp_path):
    server.create("tried")
    (tmp_path / "in.jsonl").touch()
    sources = [
        server.source("tried"),
        server.source("untried"),
        f"file://{tmp_path}/in.jsonl",
        f"file://{tmp_path}/none.jsonl",
        "cron:0 7 24 12 *?zone=UTC",
    ]
    destinations = [
        server.destination("copy_of_tried"),
        f"file://{tmp_path}/out.jsonl",
        f"file://{tmp_path}/none/out.jsonl",
    ]
    (tmp_path / "flexi.toml").write_text(f"[actions.orders]\nfrom = {sources}\nto = {destinations}\n")
    command = [
        BINARY,
        "--config",
        tmp_path / "flexi.toml",
        "--data-dir",
        tmp_path / "data",
        "check-config",
        "--connect",
    ]
    run = subprocess.run(command, env=clean_environment({}), capture_output=True, text=True, timeout=30)
    assert run.returncode == 3
    there = [line.split("/")[-1] for line in run.stdout.splitlines() if " is there" in line]
    assert there[:2] == ["tried is there", "in.jsonl is there"]
    assert "24 12 * is there, next at " in there[2]
    assert there[3:] == ["out.jsonl is there, as a new file"]
    assert run.stderr.count("there is no such table. To fix it: CREATE TABLE") == 1
    assert run.stderr.count("there is no such table") == 2
    assert run.stderr.count("Check its name and its schema") == 1
    assert run.stderr.count("?create=yes") == 1
    assert "none.jsonl can't be read: No such file or directory" in run.stderr
    assert "none/out.jsonl can't be written: No such file or directory" in run.stderr


def source_file(folder, messages):
    (folder / "in").write_text("".join(f"{message}\n" for message in messages))
    return f"file://{folder}/in"


def column(server, sql):
    return [value for (value,) in server.run(sql)]


@pytest.mark.parametrize("count", [10, 100], ids=["insert", "copy"])
@pytest.mark.parametrize("id_type", ["char(36)", "varchar(32)", "uuid", "bytea"])
def test_id_column_types(server, id_type, count, tmp_path):
    server.run(
        f"DROP TABLE IF EXISTS typed; CREATE TABLE typed (id serial, message_id {id_type} UNIQUE, payload char(20))"
    )
    messages = [f'[{number},\t"\\\\"]' for number in range(count)]
    for state in ("first", "second"):  # a new data folder delivers the same ids again
        (tmp_path / state).mkdir()
        with copying(tmp_path / state, source_file(tmp_path, messages), server.destination("typed")) as copy:
            copy.finish()
        assert column(server, "SELECT payload::text FROM typed ORDER BY id") == messages


@pytest.mark.parametrize("id_type", ["varchar(31)", "short_text", "bigint"])
def test_an_id_column_that_is_too_short_is_refused(server, id_type, tmp_path):
    server.run("DROP TABLE IF EXISTS short; DROP DOMAIN IF EXISTS short_text; CREATE DOMAIN short_text AS varchar(10)")
    server.run(f"CREATE TABLE short (id serial, message_id {id_type} UNIQUE, payload json)")
    with copying(tmp_path, source_file(tmp_path, range(100)), server.destination("short")) as copy:
        eventually(lambda: "cannot hold ids of 32 or more characters" in copy.said(), "it names the problem")
        server.run("ALTER TABLE short ALTER message_id TYPE text")
        copy.finish()
    assert column(server, "SELECT payload FROM short ORDER BY id") == list(range(100))


def test_a_value_for_a_generated_column_is_one_dead_letter(server, tmp_path):
    server.run("CREATE TABLE generated (id int GENERATED ALWAYS AS IDENTITY, message_id text UNIQUE, a numeric, b int)")
    messages = ['{"a":1}', '{"a":2,"b":1}', '{"a":50,"id":7}', f'{{"a":{10**30}}}']
    with copying(tmp_path, source_file(tmp_path, messages), server.destination("generated")) as copy:
        assert copy.wait(60) == 1, copy.said()
    assert "1 failed" in copy.said()
    assert "GENERATED ALWAYS" in copy.said()
    assert column(server, "SELECT a FROM generated ORDER BY id") == [1, 2, 10**30]


def test_refused_rows_leave_the_others_in_order(server, tmp_path):
    server.run(
        "CREATE DOMAIN four AS varchar(4); CREATE TABLE picky (id serial, message_id text UNIQUE, payload four UNIQUE CHECK (payload <> '700'))"
    )
    server.run("CREATE FUNCTION refuse() RETURNS trigger LANGUAGE plpgsql AS $$ BEGIN RAISE 'no'; END $$")
    server.run(
        "CREATE TRIGGER refuse BEFORE INSERT ON picky FOR EACH ROW WHEN (NEW.payload = '1500') EXECUTE FUNCTION refuse()"
    )
    with copying(tmp_path, source_file(tmp_path, [99999, *range(3000), 5]), server.destination("picky")) as copy:
        assert copy.wait(60) == 1, copy.said()
    assert "4 failed" in copy.said()
    assert column(server, "SELECT payload::int FROM picky ORDER BY id") == [
        number for number in range(3000) if number not in (700, 1500)
    ]


def test_a_missing_privilege_waits(server, tmp_path):
    server.create("guarded")
    server.run("CREATE ROLE guest LOGIN PASSWORD 'flexi-test-secret'")
    with copying(
        tmp_path, source_file(tmp_path, range(100)), server.destination("guarded").replace("//postgres:", "//guest:")
    ) as copy:
        eventually(lambda: "lacks a privilege" in copy.said(), "it names the problem")
        server.run("GRANT INSERT, SELECT (message_id) ON guarded TO guest")
        copy.finish()
    assert column(server, "SELECT payload FROM guarded ORDER BY id") == list(range(100))


def test_schema_changes_while_running(server, tmp_path):
    server.run("CREATE TABLE growing (message_id text UNIQUE, a int)")
    with copying(tmp_path, source_file(tmp_path, ['{"a":1}']) + "?follow=yes", server.destination("growing")) as copy:
        eventually(lambda: column(server, "SELECT a FROM growing") == [1], "the first row arrives")
        server.run("ALTER TABLE growing ADD COLUMN b int")
        append_lines(tmp_path / "in", [b'{"a":2,"b":3}'])
        eventually(lambda: column(server, "SELECT b FROM growing WHERE a = 2") == [3], "the new column is used")
        server.run("ALTER TABLE growing RENAME TO hidden")
        append_lines(tmp_path / "in", [b'{"a":3}'])
        eventually(lambda: "no such table" in copy.said(), "it waits for the table")
        server.run("ALTER TABLE hidden RENAME TO growing")
        eventually(lambda: column(server, "SELECT a FROM growing ORDER BY a") == [1, 2, 3], "it resumes")
        assert copy.stop() == 0, copy.said()


def test_a_locked_table_waits_without_piling_up_statements(server, tmp_path):
    server.create("locked")
    with transaction(server) as holder:
        holder.cursor().execute("LOCK locked")
        with copying(tmp_path, source_file(tmp_path, range(100)), server.destination("locked")) as copy:
            eventually(lambda: "in time" in copy.said(), "a statement times out")
            assert len(server.run("SELECT pid FROM pg_locks WHERE NOT granted")) <= 1
            holder.commit()
            copy.finish()
    assert column(server, "SELECT payload FROM locked ORDER BY id") == list(range(100))


def test_bytea_holds_the_bytes_themselves(server, tmp_path):
    values = [bytes(range(256)), b"", None, b'{"$message":{"text":"a"}}', b"x" * 5_000_000]
    for table in ("blobs", "blobs_copy"):
        server.run(f"CREATE TABLE {table} (id serial, message_id text UNIQUE, payload bytea)")
    server.run("INSERT INTO blobs (payload) SELECT unnest(%s::bytea[])", values)
    with copying(tmp_path, server.source("blobs"), server.destination("blobs_copy")) as copy:
        eventually(lambda: column(server, "SELECT count(*) FROM blobs_copy") == [len(values)], "all rows arrive")
        assert copy.stop() == 0, copy.said()
    assert [
        value if value is None else bytes(value)
        for value in column(server, "SELECT payload FROM blobs_copy ORDER BY id")
    ] == values


@pytest.mark.parametrize(
    ("read", "written"),
    [("outer_view", "parent"), ("parent", "child"), ("child", "parent"), ("function_view", "child")],
)
def test_late_commits_in_views_and_partitions(server, read, written, tmp_path):
    server.run("""DROP TABLE IF EXISTS parent CASCADE;
        CREATE TABLE parent (id serial, payload json) PARTITION BY RANGE (id); CREATE TABLE child PARTITION OF parent DEFAULT;
        CREATE VIEW inner_view AS TABLE parent; CREATE VIEW outer_view AS TABLE inner_view;
        CREATE FUNCTION all_rows() RETURNS SETOF parent LANGUAGE sql AS 'TABLE parent'; CREATE VIEW function_view AS SELECT * FROM all_rows()""")
    out = tmp_path / "out"
    with transaction(server) as slow, copying(tmp_path, server.source(read) + "?poll=20ms", f"file://{out}") as copy:
        insert(slow, written, 1)
        for number in "234":
            server.run(f"INSERT INTO parent (payload) VALUES ('{number}')")
            eventually(lambda number=number: number in lines(out), "later rows arrive")
        slow.commit()
        eventually(lambda: lines(out) == list("2341"), "the late row arrives")
        assert copy.stop() == 0, copy.said()


def test_a_materialized_view_is_refused(server, tmp_path):
    server.run("CREATE MATERIALIZED VIEW frozen AS SELECT 1 AS id")
    with copying(tmp_path, server.source("frozen"), "-") as copy:
        eventually(lambda: "late commits cannot be detected" in copy.said(), "it gives the reason")


def dump_and_restore(server, table):
    dsn = server.server.dsn_of("postgres")
    dump = subprocess.check_output([f"{programs()}/pg_dump", "--clean", "--table", table, dsn])
    subprocess.run(
        [f"{programs()}/psql", "--no-psqlrc", "--set", "ON_ERROR_STOP=1", dsn],
        input=dump,
        check=True,
        capture_output=True,
    )


MAINTENANCE = {
    "setval": ("SELECT setval('kept_id_seq', max(id)) FROM kept", 1),
    "setval_next": ("SELECT setval('kept_id_seq', max(id) + 1, false) FROM kept", 1),
    "reused_numbers": ("DELETE FROM kept WHERE id > 2; SELECT setval('kept_id_seq', max(id)) FROM kept", 5),
    "refilled": ("TRUNCATE kept RESTART IDENTITY", 30),
    "vacuum": ("VACUUM FULL kept", 1),
    "restore": (None, 2),
}


@pytest.mark.parametrize(("statement", "added"), MAINTENANCE.values(), ids=MAINTENANCE)
def test_only_new_rows_arrive_after_maintenance(server, statement, added, tmp_path):
    def add_and_read(first, last):
        server.run(f"INSERT INTO kept (payload) SELECT to_json(generate_series({first}, {last}))")
        if first == 1:
            server.run("SELECT setval('kept_id_seq', 20)")
        with copying(tmp_path, server.source("kept"), "file:out") as copy:
            eventually(lambda: str(last) in lines(tmp_path / "out"), "the newest row arrives")
            assert copy.stop() == 0, copy.said()
        assert lines(tmp_path / "out") == [str(number) for number in range(1, last + 1)]

    server.run("DROP TABLE IF EXISTS kept")
    server.create("kept")
    add_and_read(1, 5)
    if statement:
        server.run(statement)
    else:
        dump_and_restore(server, "kept")
    add_and_read(6, 5 + added)


@pytest.mark.parametrize(
    ("statement", "warnings"),
    [
        ("DELETE FROM refilled; SELECT setval('refilled_id_seq', 1, false)", 1),
        ("DELETE FROM refilled; ALTER SEQUENCE refilled_id_seq RESTART", 1),
        ("DELETE FROM refilled", 0),
        ("UPDATE refilled SET is_sent = true", 0),
    ],
)
@pytest.mark.parametrize("is_running", [False, True])
def test_a_sequence_that_was_set_back_and_has_caught_up_causes_a_warning(
    server, tmp_path, statement, warnings, is_running
):
    url, out = server.source("refilled") + "?poll=1h", tmp_path / "out"
    server.run(
        "DROP TABLE IF EXISTS refilled; CREATE TABLE refilled (id serial PRIMARY KEY, payload int, is_sent boolean)"
    )
    server.run("INSERT INTO refilled (payload) SELECT generate_series(1, 3)")
    with contextlib.ExitStack() as stack:
        copy = stack.enter_context(copying(tmp_path, url, "file:out"))
        eventually(lambda: "3" in lines(out), "the first rows arrive")
        assert is_running or copy.stop() == 0
        server.run(
            f"BEGIN; LOCK refilled; {statement}; INSERT INTO refilled (payload) SELECT generate_series(4, 9); NOTIFY refilled; COMMIT"
        )
        if not is_running:
            copy = stack.enter_context(copying(tmp_path, url, "file:out"))
        eventually(lambda: "9" in lines(out), "the newest row arrives")
        assert copy.stop() == 0
        # A running source may happen to see the sequence while it is low, and then misses nothing.
        is_complete = lines(out) == [str(number) for number in range(1, 10)]
        assert (is_complete, copy.said().count("row 3 has changed")) in {(True, 0), (not warnings, warnings)}


def test_a_source_needs_only_the_privilege_on_its_columns(server, tmp_path):
    server.run("CREATE TABLE narrow (id serial PRIMARY KEY, payload int, secret text)")
    server.run("CREATE ROLE narrow LOGIN PASSWORD 'narrow'; GRANT SELECT (id, payload) ON narrow TO narrow")
    with copying(
        tmp_path, "postgres://narrow:narrow@" + server.source("narrow").split("@")[1] + "?poll=20ms", "file:out"
    ):
        for number in ("1", "2"):
            server.run(f"INSERT INTO narrow (payload) VALUES ({number})")
            eventually(lambda number=number: number in lines(tmp_path / "out"), "the row arrives")


def test_a_table_with_many_holes_is_replaced_while_running(server, tmp_path):
    server.run("CREATE TABLE holes AS SELECT generate_series(2, 20000, 2) AS id, 1 AS t; CREATE INDEX ON holes (id)")
    wanted = [f'{{"id":{number},"t":1}}' for number in range(2, 20001, 2)]
    with copying(tmp_path, server.source("holes") + "?poll=20ms", "file:out") as copy:
        eventually(lambda: lines(tmp_path / "out") == wanted, "all rows arrive")
        server.run("DROP TABLE holes; CREATE TABLE holes AS SELECT 1 AS id")
        eventually(lambda: lines(tmp_path / "out") == [*wanted, '{"id":1}'], "the new table is read from its start")
        assert copy.stop() == 0, copy.said()


def test_stops_while_the_server_is_frozen(server, tmp_path):
    server.create("stalled")
    server.run("INSERT INTO stalled (payload) VALUES ('1')")
    with copying(tmp_path, server.source("stalled") + "?poll=10ms", "file:out") as copy:
        eventually(lambda: lines(tmp_path / "out") == ["1"], "it reads")
        server.server.freeze()
        try:
            with copying(tmp_path, source_file(tmp_path, [2]), server.destination("stalled")) as writer:
                eventually(lambda: "can't be reached" in writer.said(), "the destination times out")
                writer.stop()
            assert copy.stop() == 0, copy.said()
        finally:
            server.server.thaw()


def test_client_certificate_and_channel_binding(server, tmp_path):
    Authority(tmp_path / "tls").sign("certified", "DNS:localhost")
    server.run("CREATE ROLE certified LOGIN SUPERUSER PASSWORD 'flexi-test-secret'")
    server.create("bound")
    rules = pathlib.Path(*column(server, "SHOW hba_file"))
    rules.write_text("hostssl all certified 127.0.0.1/32 scram-sha-256 clientcert=verify-full\n" + rules.read_text())
    rules.with_name("clients.pem").write_bytes((tmp_path / "tls/ca.pem").read_bytes())
    server.run("ALTER SYSTEM SET ssl_ca_file = 'clients.pem'")
    server.run("SELECT pg_reload_conf()")
    url = (
        server.destination("bound").replace("//postgres:", "//certified:") + "?sslmode=require&channel_binding=require"
    )
    tries = [
        (url, "refuses the login"),
        (f"{url}&sslcert={tmp_path}/tls/certified.pem&sslkey={tmp_path}/tls/certified.key", None),
    ]
    copy_to_each(tmp_path, tries, "flexi-test-secret")


@pytest.mark.parametrize(
    ("mode", "authority", "query", "connects"),
    [
        ("verify-ca", None, "", False),
        ("verify-ca", "other-ca.pem", "", False),
        ("verify-ca", "ca.pem", "", True),
        ("verify-ca", None, "?sslmode=prefer", True),
        ("", "ca.pem", "?sslmode=verify-ca", True),
        ("disable", None, "?channel_binding=require", True),
    ],
)
def test_tls_variables_apply_unless_the_address_overrides_them(server, tmp_path, mode, authority, query, connects):
    server.run("DROP TABLE IF EXISTS verified")
    server.create("verified")
    certificates = pathlib.Path(*column(server, "SHOW ssl_cert_file")).parent
    variables = {"PGSSLMODE": mode} | ({"PGSSLROOTCERT": certificates / authority} if authority else {})
    (tmp_path / "in").write_text("1\n")
    with copying(tmp_path, "in", server.destination("verified") + query, settings=variables) as copy:
        if connects:
            copy.finish()
        else:
            eventually(lambda: "certificate verify failed" in copy.said(), "the certificate is refused")
    assert column(server, "SELECT count(*) FROM verified") == [int(connects)]


def test_invalid_text_in_a_database_without_an_encoding(server, tmp_path):
    """The source names the row and waits, and resumes once it is corrected."""
    server.run("CREATE DATABASE legacy ENCODING SQL_ASCII LOCALE 'C' TEMPLATE template0")
    server.server.run(
        "legacy",
        r"CREATE TABLE notes (id bigint PRIMARY KEY, payload text); INSERT INTO notes VALUES (1, 'a'), (2, 'b'), (3, E'caf\xe9'), (4, 'd')",
    )
    with copying(tmp_path, server.source("notes").replace("/postgres/", "/legacy/") + "?poll=10ms", "file:out") as copy:
        eventually(lambda: "the row after id 2 is not valid UTF-8" in copy.said(), "the cause is reported")
        server.server.run(
            "legacy",
            "UPDATE notes SET payload = convert_from(convert(payload::bytea, 'LATIN1', 'UTF8'), 'SQL_ASCII') WHERE id = 3",
        )
        eventually(lambda: lines(tmp_path / "out") == ["a", "b", "café", "d"], "it resumes")


def test_the_options_of_libpq_reach_the_server(server, tmp_path):
    """Another search_path is another destination, which gets the file again."""
    (tmp_path / "in.jsonl").write_text('{"n":1}\n')
    for schema in ("north", "south"):
        server.run(
            f"CREATE SCHEMA {schema}; CREATE TABLE {schema}.sessions (n int, client text DEFAULT current_setting('application_name'))"
        )
        options = f"?connect_timeout=10&application_name=shop&target_session_attrs=prefer-standby&options=-c%20search_path%3D{schema}"
        with copying(tmp_path, "in.jsonl", server.destination("sessions") + options) as copy:
            copy.finish()
        assert server.run(f"SELECT * FROM {schema}.sessions") == [(1, "shop")]


def test_the_options_of_other_clients_apply(server, tmp_path):
    columns = "(n int, is_encrypted boolean DEFAULT is_encrypted())"
    server.run(f"""CREATE FUNCTION is_encrypted() RETURNS boolean LANGUAGE sql AS 'SELECT ssl FROM pg_stat_ssl WHERE pid = pg_backend_pid()';
        CREATE SCHEMA shadow; CREATE TABLE shadow.prisma {columns}; CREATE TABLE prisma {columns}""")
    for number, ssl in enumerate(["true", "false"]):
        append_lines(tmp_path / "in.jsonl", [b'{"n":%d}' % number])
        with copying(
            tmp_path,
            "in.jsonl",
            server.destination(f"prisma?ssl={ssl}&client_encoding=utf8&schema=public&options=-csearch_path%3Dshadow"),
        ) as copy:
            copy.finish()
    assert server.run("SELECT * FROM public.prisma ORDER BY n") == [(0, True), (1, False)]
