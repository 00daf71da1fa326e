# SPDX-License-Identifier: Apache-2.0
"""`sync NAME`, the settings of single tables, and what a run of many tables prints."""

import json
import re
import socket
from itertools import product

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mysql_mirror_support import binlog_server  # noqa: F401
from program import BINARY, clean_environment
from sql_databases import open_database
from syncing import csv_file, db, refusal, rows, sync  # noqa: F401
from terminal import Terminal
from workbooks import sheets_of

TOTALS = '[actions.shop.tables.totals]\nquery = "SELECT sum(total) AS total FROM orders"\n'


@pytest.fixture
def out(request):
    return open_database(request, "sqlite", "out")


@pytest.fixture
def shop(request):
    database = open_database(request, "sqlite", "shop")
    database.sql("CREATE TABLE users (id integer PRIMARY KEY, email text, name text, password text)")
    database.sql("INSERT INTO users VALUES (1, 'a@example.com', 'Ada', 'x'), (2, 'b@example.com', 'Alan', 'y')")
    database.sql("CREATE TABLE orders (id integer PRIMARY KEY, total integer)")
    database.sql("INSERT INTO orders VALUES (1, 10), (2, 200), (3, 300)")
    database.sql("CREATE TABLE sessions (id integer PRIMARY KEY, password text)")
    return database


@pytest.fixture
def configure(tmp_path, shop, out):
    def write(text="", source=None, destination=None):
        ends = f'from = ["{source or shop.address()}"]\nto = ["{destination or out.address()}"]\n'
        (tmp_path / "flexiconnect.toml").write_text(f"[actions.shop]\nsync = true\n{ends}{text}")

    return write


def names(result):
    return sorted(table["name"] for table in result["tables"])


def columns(database, table):
    return [name for (name,) in database.sql(f"SELECT name FROM pragma_table_info('{table}')")]


def test_a_job_is_the_same_source_as_its_command(tmp_path, shop, out, configure):
    sync(tmp_path, shop.address(), out.address(), "--cursor=id")
    configure('cursor = ["id"]')
    (tmp_path / "flexiconnect.toml").rename(tmp_path / "jobs.toml")
    result = sync(tmp_path, "shop", "--config=jobs.toml", "--include=orders")
    assert (result.counts, result.table["full_read"]) == ((0, 0, 0, 1), False)
    assert not (tmp_path / "flexiconnect-data").exists()


def test_flags_override_settings(tmp_path, shop, out, configure):
    configure('cursor = ["id"]\nkeep = true\ninclude = ["orders", "users"]\ncast = ["total=text", "name=blob"]')
    sync(tmp_path, "shop", "--cast=name=text")
    assert out.sql("SELECT typeof(total), typeof(name) FROM orders, users LIMIT 1") == [("text", "text")]
    shop.sql("DELETE FROM orders WHERE id = 1")
    result = sync(tmp_path, "shop", "--cast=name=text", "--cursor=orders:none")
    assert {table["name"]: table["full_read"] for table in result["tables"]} == {"orders": True, "users": False}
    assert result["deleted"] == 0
    assert sync(tmp_path, "shop", "--include=orders", "--cursor=none", "--keep=false").counts == (0, 0, 1, 2)


def test_no_flag_reveals_what_a_job_hides(tmp_path, out, configure):
    rules = 'masks = ["users.email=1"]\nwhere = ["orders:$.total > 100"]\nexclude = ["sessions"]\n'
    configure(rules + 'steps = ["remove $.password"]')
    flags = ["--mask=users.name=2", "--where=orders:$.id < 3", "--exclude=x*", "--step=set $.n = 0", "--include=*"]
    assert names(sync(tmp_path, "shop", *flags)) == ["orders", "users"]
    assert rows(out, table="orders") == [(2, 200, 0)]
    assert rows(out, table="users") == [(1, 1, 2, 0), (2, 1, 2, 0)]


def test_a_name_that_is_no_job_is_a_wrong_command_line(tmp_path, configure):
    assert "init sync" in run(tmp_path, "sync", "orders.csv", status=2).stderr
    configure('[actions.flow]\nto = ["file:out.jsonl"]')
    result = json.loads(run(tmp_path, "sync", "--json", "shpo", status=2).stdout)
    assert result["end"] == "usage" and "they are shop" in result["error"]
    assert "no sync = true" in run(tmp_path, "sync", "flow", status=2).stderr


def test_a_job_has_a_timeout(tmp_path, configure):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        configure('timeout = "200ms"', source=f"http://127.0.0.1:{silent.getsockname()[1]}/t")
        assert "time limit of 200ms" in run(tmp_path, "sync", "shop", status=1).stderr
        assert "time limit of 300ms" in run(tmp_path, "sync", "shop", "--timeout=300ms", status=1).stderr


def test_a_table_has_steps_before_those_of_the_job(tmp_path, shop, out, configure):
    shop.sql('ALTER TABLE orders RENAME TO "all orders"')
    own = '[actions.shop.tables.a]\nname = "all orders"\nsteps = ["set $.id = $.id * 10"]'
    configure(f'steps = ["set $.id = $.id + 1"]\n{own}')
    sync(tmp_path, "shop")
    assert rows(out, "id", '"all orders"') + rows(out, "id", "users") == [(11,), (21,), (31,), (2,), (3,)]
    configure('[actions.shop.tables.user]\nsteps = ["remove $.password"]')
    assert "tables.user names the table user" in refusal(tmp_path, "shop")


def test_a_workbook_holds_several_queries(tmp_path, configure):
    (tmp_path / "top.sql").write_text("SELECT name FROM users WHERE name LIKE 'A%' ORDER BY 1 DESC;")
    top = '[actions.shop.tables.top]\nname = "Top users"\nquery_file = "top.sql"\nsteps = ["where $.name > \'Ada\'"]\n'
    configure(top + TOTALS, destination="report.xlsx")
    assert names(sync(tmp_path, "shop")) == ["Top users", "totals"]
    sheets = sheets_of((tmp_path / "report.xlsx").read_bytes())
    cells = {name: [value for (value,) in sheet] for name, sheet in sheets.items()}
    assert cells == {"Top users": ["name", "Alan"], "totals": ["total", 510]}


def test_which_tables_a_job_with_queries_has(tmp_path, out, configure):
    users = '[actions.shop.tables.users]\nquery = "SELECT id FROM users"\n'
    configure('key = ["users:id"]\n' + TOTALS + users)
    assert names(sync(tmp_path, "shop")) == ["totals", "users"]
    assert names(sync(tmp_path, "shop", "--include=*s")) == ["totals", "users"]
    assert names(sync(tmp_path, "shop", "--include=totals")) == ["totals"]
    assert names(sync(tmp_path, "shop", "--exclude=totals")) == ["users"]
    assert "no table total " in refusal(tmp_path, "shop", "--exclude=total")
    assert "no other query or table" in refusal(tmp_path, "shop", "--query=SELECT 1")
    configure(TOTALS + "[actions.shop.tables.orders]")
    assert names(sync(tmp_path, "shop")) == ["orders", "totals"]
    configure('include = ["*"]\n' + TOTALS + users)
    assert names(sync(tmp_path, "shop")) == ["orders", "sessions", "totals", "users"]
    assert rows(out, table="users") + rows(out, table="totals") == [(1,), (2,), (510,)]


def test_each_database_gives_queries_beside_its_tables(tmp_path, db, out, configure):
    db.sql("CREATE TABLE orders (id integer PRIMARY KEY, total integer, secret text)")
    db.sql("CREATE TABLE unused (id integer PRIMARY KEY, secret text)")
    db.sql("INSERT INTO orders VALUES (1, 10, 'x'), (2, 20, 'y')")
    configure('include = ["*"]\nsteps = ["remove $.secret"]\n' + TOTALS, source=db.address())
    sync(tmp_path, "shop")
    assert rows(out, table="orders") + rows(out, table="totals") == [(1, 10), (2, 20), (30,)]
    assert columns(out, "unused") == ["id"]


@pytest.mark.parametrize(
    ("text", "source", "problem"),
    [
        (TOTALS, "orders.csv", "needs a whole database"),
        ('[actions.shop.tables.t]\nsteps = ["remov $.a"]', None, "tables.t.steps"),
        ('[actions.shop.tables.t]\nquery_file = "none.sql"', None, "none.sql"),
        ('[actions.shop.tables.t]\nqeury = "SELECT 1"', None, "tables.t.query"),
        ('[actions.shop.tables.t]\n[actions.shop.tables.u]\nname = "t"', None, "the same name"),
        ("timeout = 90", None, "must have a unit"),
    ],
)
def test_mistakes_in_the_settings_are_named(tmp_path, configure, text, source, problem):
    configure(text, source)
    assert problem in run(tmp_path, "check-config", status=1).stderr


def test_printed_settings_are_the_same_job(tmp_path, configure):
    configure('timeout = "1h"\n' + TOTALS)
    (tmp_path / "flexiconnect.toml").write_text(run(tmp_path, "print-config").stdout)
    assert names(sync(tmp_path, "shop")) == ["totals"]


def test_remove_concerns_the_tables_that_have_the_column(tmp_path, shop, out):
    sync(tmp_path, shop.address(), out.address(), "--step=remove $.password", "--strict")
    assert [columns(out, table) for table in ("users", "sessions")] == [["id", "email", "name"], ["id"]]
    csv_file(tmp_path, '{"id":1,"card":{"number":4,"kind":"a"}}', name="a.jsonl")
    csv_file(tmp_path, '{"id":1}', name="b.jsonl")
    sync(tmp_path, "*.jsonl", out.address(), "--step=remove $.card.number", "--strict")
    assert rows(out, "card", "a") == [('{"kind":"a"}',)]
    assert "--strict" in refusal(tmp_path, "*.jsonl", out.address(), "--step=remove $.card.numbr", "--strict")


def test_remove_is_refused_if_a_column_would_stay(tmp_path, shop, out):
    command = [tmp_path, shop.address(), out.address()]
    assert 'hides the column "pasword"' in refusal(*command, "--step=remove $.pasword")
    assert columns(out, "users") == []
    shop.sql("ALTER TABLE orders ADD Password text")
    assert "did you mean Password?" in refusal(*command, "--step=remove $.password")
    assert columns(out, "orders") == []


def test_a_first_run_has_one_note_for_its_tables(tmp_path, out):
    for number in range(12):
        csv_file(tmp_path, "id", "1", name=f"t{number:02}.csv")
    [note] = run(tmp_path, "sync", "*.csv", out.address()).stderr.splitlines()
    assert "[table-created] created 12 tables: t00, t01" in note and "t09 and 2 more" in note
    csv_file(tmp_path, "id", "1", name="u.csv")
    [note] = sync(tmp_path, "*.csv", out.address())["diagnostics"]
    assert note["problem"] == "created with the columns id integer"


@pytest.mark.parametrize("kind", ["database", "files"])
def test_a_terminal_shows_the_progress_of_all_tables(tmp_path, shop, out, kind):
    for name in "abc":
        csv_file(tmp_path, "n", *"1234", name=f"{name}.csv")
    source, total = (shop.address(), 5) if kind == "database" else ("*.csv", 15)
    command = [BINARY, "sync", source, out.address()]
    with Terminal(command, columns=50, cwd=tmp_path, env=clean_environment({})) as terminal:
        assert terminal.wait() == 0
        lines = re.findall(r"\x1b\[K(table \d[^\r\n]*)", terminal.said())
    assert lines[0].startswith(f"table 1 of 3: 0 of about {total} rows; reading ")
    assert re.match(rf"table 3 of 3: {5 if kind == 'database' else 12} rows, [\d,]+/s; writing ", lines[-1])
    assert max(map(len, lines)) < 50


def test_variables_keep_the_commas_of_their_entries(tmp_path, configure, out):
    configure()
    settings = {
        "FLEXI_ACTIONS_SHOP_KEY": "orders:total,id",
        "FLEXI_ACTIONS_SHOP_WHERE": "orders:$.total IN (10, 300)",
        "FLEXI_ACTIONS_SHOP_MASKS": "users.name=substr($.name, 1, 2),orders.total=max($.total, 20)",
        "FLEXI_ACTIONS_SHOP_TABLES_USERS_STEPS": "remove $.password, $.email",
    }
    keys = {table["name"]: table["key"] for table in sync(tmp_path, "shop", **settings)["tables"]}
    assert (keys["orders"], keys["users"]) == (["total", "id"], ["id"])
    assert rows(out, "*", "orders") == [(1, 20), (3, 300)]
    assert rows(out, "*", "users") == [(1, "Ad"), (2, "Al")]


def test_a_run_of_one_table_is_not_disturbed_by_the_settings_of_others(tmp_path, configure):
    configure('cursor = ["orders:id"]\ncast = ["users.id=text"]\ninclude = ["*"]\n' + TOTALS)
    sync(tmp_path, "shop")
    for chosen in ("orders", "orders,s*"):
        result = sync(tmp_path, "shop", f"--include={chosen}")
        assert result.codes == []
        assert "read in full" not in str(result)


def test_a_query_that_a_run_leaves_out_has_not_left_the_source(tmp_path, configure):
    configure(TOTALS + TOTALS.replace("tables.totals", "tables.again"))
    sync(tmp_path, "shop")
    assert sync(tmp_path, "shop", "--include=totals").codes == []


def two_tables(request, folder, kind):
    """@return the address of a source in which only `users` has email and seen, and the settings that it needs"""
    if kind == "files":
        (folder / "users.csv").write_text("uid,email,seen\n1,a@example.com,5\n")
        (folder / "orders.csv").write_text("id,total\n1,10\n2,20\n")
        return "*.csv", ""
    source = open_database(request, "sqlite", "in")
    source.sql("CREATE TABLE people (uid integer PRIMARY KEY, email text, seen integer)")
    source.sql("INSERT INTO people VALUES (1, 'a@example.com', 5)")
    source.sql("CREATE TABLE sales (id integer PRIMARY KEY, total integer)")
    source.sql("INSERT INTO sales VALUES (1, 10), (2, 20)")
    settings = 'include = ["*"]\n'
    for table, name in (("people", "users"), ("sales", "orders")):
        if kind == f"{name} is a query":
            settings += f'exclude = ["{table}"]\ntables.{name}.query = "SELECT * FROM {table}"\n'
        else:
            source.sql(f"ALTER TABLE {table} RENAME TO {name}")
    return source.address(), settings


SOURCES = ["files", "tables", "users is a query", "orders is a query"]
SETTINGS_FOR_USERS = [
    'key = ["users:uid"]',
    'key = ["use*:uid"]',
    'cursor = ["users:seen"]',
    'cursor = ["seen"]',
    'masks = ["users.email=1"]',
    'masks = ["*.email=1"]',
    'where = ["users:$.seen > 1"]',
    'exclude_columns = ["users.email"]',
    'exclude_columns = ["*.email"]',
    'cast = ["users.seen=text"]',
    'steps = ["remove $.email"]',
    'tables.users.steps = ["remove $.email"]',
]
# Without a catalog, these apply to every table.
SETTINGS_BY_CATALOG = ['key = ["uid"]', 'cast = ["seen=text"]']


@pytest.mark.parametrize(
    ("kind", "setting"), [*product(SOURCES, SETTINGS_FOR_USERS), *product(["tables"], SETTINGS_BY_CATALOG)]
)
def test_a_table_that_flags_choose_is_synced_as_in_the_whole_job(request, tmp_path, kind, setting):
    source, settings = two_tables(request, tmp_path, kind)
    job = f'[actions.shop]\nsync = true\nfrom = ["{source}"]\nto = ["copy.db"]\n{settings}{setting}\n'
    (tmp_path / "flexiconnect.toml").write_text(job)

    def outcomes(*flags):
        result = sync(tmp_path, "shop", *flags)
        return {table["name"]: table for table in result["tables"]}, set(result.codes)

    outcomes()
    whole, whole_codes = outcomes()
    for flag, name in (("--include=orders", "orders"), ("--exclude=users", "orders"), ("--include=users", "users")):
        chosen, codes = outcomes(flag)
        assert chosen == {name: whole[name]}
        assert codes <= whole_codes


@pytest.mark.parametrize("kind", ["files", "tables"])
@pytest.mark.parametrize("flag", ["--mask=*.{}=1", "--cursor={}"])
def test_only_the_tables_of_a_job_excuse_a_column_that_a_run_lacks(request, tmp_path, out, configure, kind, flag):
    source, _ = two_tables(request, tmp_path, kind)
    configure(source=source)
    assert "sene" in refusal(tmp_path, "shop", "--include=orders", flag.format("sene"))
    configure('exclude = ["users"]', source=source)
    assert "seen" in refusal(tmp_path, "shop", "--include=orders", flag.format("seen"))
    assert "seen" in refusal(tmp_path, source, out.address(), "--include=orders", flag.format("seen"))


@pytest.mark.parametrize("flag", ["--exclude=again", "--include=t*"])
def test_no_flag_excuses_a_misspelt_exclusion_of_a_query(tmp_path, configure, flag):
    configure('exclude = ["total"]\n' + TOTALS + TOTALS.replace("tables.totals", "tables.again"))
    assert "no table total " in refusal(tmp_path, "shop", flag)
