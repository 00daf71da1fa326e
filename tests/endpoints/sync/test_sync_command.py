# SPDX-License-Identifier: Apache-2.0
"""The sources, files, masks and exits of `sync`."""

import json
import signal
import socket
import threading

import pytest
from change_support import logical_server  # noqa: F401, I001  first: it extends the import path
from mirroring import run
from mock_api import make_api  # noqa: F401
from mysql_mirror_support import binlog_server  # noqa: F401
from sql_databases import open_database
from syncing import bucket, csv_file, db, refusal, rows, sync, syncing  # noqa: F401


@pytest.fixture
def out(request):
    return open_database(request, "sqlite", "out")


@pytest.fixture
def shop(request):
    database = open_database(request, "sqlite", "shop")
    database.sql("CREATE TABLE users (id integer PRIMARY KEY, email text, name text)")
    database.sql("INSERT INTO users VALUES (1, 'ada@example.com', ''), (2, NULL, 'Alan')")
    database.sql("CREATE TABLE orders (id integer PRIMARY KEY, total integer)")
    return database


def test_the_summary(tmp_path):
    csv_file(tmp_path, "id", *range(1_200), name="customers.csv")
    command = [tmp_path, "sync", "customers.csv", "a.db", "--key=id"]
    assert "1,200     1,200" in run(*command, "--dry-run").stdout
    assert not (tmp_path / "a.db").exists()
    run(*command)
    done = run(*command)
    assert (done.stdout + done.stderr).splitlines() == [
        "table       read  inserted  updated  deleted  unchanged",
        "customers  1,200         0        0        0      1,200",
    ]


@pytest.mark.parametrize("destination", ["a.db", "a.jsonl"])
def test_an_empty_file_needs_force_and_an_error_page_more(tmp_path, destination):
    sync(tmp_path, csv_file(tmp_path, "id,n", "1,1"), destination)
    assert "has no rows" in refusal(tmp_path, csv_file(tmp_path), destination)
    assert "shares no column" in refusal(tmp_path, csv_file(tmp_path, "404: Not Found"), destination, "--force")
    assert "has no rows" in refusal(tmp_path, csv_file(tmp_path, "id,n"), destination)
    assert sync(tmp_path, "t.csv", destination, "--force")["deleted"] == 1


def test_a_bad_file_fails_only_its_table_and_a_lost_one_is_named(tmp_path, out):
    csv_file(tmp_path, "id,n", "1,1", "2,2", "3,3,3", name="bad.csv")
    csv_file(tmp_path, "id,n", "1,1")
    assert "bad.csv:4" in refusal(tmp_path, "*.csv", out.address())
    assert rows(out) == [(1, 1)]
    (tmp_path / "t.csv").rename(tmp_path / "bad.csv")
    assert "no longer has t," in str(sync(tmp_path, "*.csv", out.address())["diagnostics"])


@pytest.mark.parametrize("destination", ["a.db", "lake/?format=jsonl"])
def test_no_slip_reveals_a_masked_value(tmp_path, shop, destination):
    command = [tmp_path, shop.address(), destination]
    for mask in ("users.emial=1", "*.Email=1", "user.email=1"):
        assert "mask" in refusal(*command, f"--mask={mask}")
    sync(*command, "--mask=users.email=sha256($.email)")
    assert 'the last run masked "email"' in refusal(*command)
    shop.sql("CREATE TABLE users_bak AS SELECT * FROM users")
    assert "users_bak has the columns of users" in refusal(*command, "--mask=users.email=sha256($.email)")
    assert "the new table users_bak" in refusal(*command, "--mask=*.email=NULL")
    sync(*command, "--mask=*.email=fake_email()", "--include=*,users_bak", FLEXI_MASK_KEY="an example key only")
    shop.sql("ALTER TABLE users RENAME email TO mail")
    assert "has lost the masked field" in refusal(*command, "--mask=*.email=NULL")

    def leaks():
        return any(b"ada@ex" in f.read_bytes() for f in tmp_path.rglob("*") if f.is_file() and f != shop.path)

    assert not leaks()
    sync(*command, "--force")
    assert leaks()


def test_masks_read_the_sources_row_and_steps_follow(tmp_path, out):
    flags = ["--mask=a=$.b", "--mask=b=$.a", "--where=$.a = 'x'", "--step=set $.c = $.a || $.b", "--cast=id=text"]
    assert sync(tmp_path, csv_file(tmp_path, "id,a,b", "1,x,y", "2,y,x"), out.address(), *flags)["filtered"] == 1
    assert rows(out) == [("1", "y", "x", "yx")]


def test_a_folder_gets_each_table_and_keeps_foreign_files(tmp_path, shop):
    command = [tmp_path, shop.address(), "lake/?format=csv"]
    sync(*command)
    assert (tmp_path / "lake/users/snapshot.csv").read_text() == 'id,email,name\n1,ada@example.com,""\n2,,Alan\n'
    assert (tmp_path / "lake/orders/snapshot.csv").read_text() == "id,total\n"
    mine = tmp_path / csv_file(tmp_path, "id", "1", name="lake/users/mine.csv")
    assert "mine.csv did not come from a sync" in refusal(*command)
    assert "mine.csv did not come from a sync" in refusal(tmp_path, shop.address("users"), mine)
    assert "its own source" in refusal(tmp_path, mine, "lake/users/?format=csv", "--force")
    sync(*command, "--force")
    assert not mine.exists()


def test_s3_has_a_table_for_each_file_in_both_directions(tmp_path, bucket, out):
    for name in "ab":
        bucket.put(f"in/{name}.csv", f"id,name\n1,{name}\n2,\n".encode())
    sync(tmp_path, bucket.url("in/*.csv"), bucket.url("lake/", "format=jsonl"))
    sync(tmp_path, bucket.url("lake/b/"), out.address())
    assert rows(out, "name", "b") == [(None,), ("b",)]
    assert "its own source" in refusal(tmp_path, bucket.url("in/a.csv"), bucket.url("in/a.csv"), "--force")


def test_an_api_continues_after_an_outage(tmp_path, make_api, out):
    def answer(request):
        if "page" not in request.query:
            return 200, [{"id": 1}], {"Link": f'<{api.url}/t?page=2>; rel="next"'}
        return (503, b"", {}) if len(api.requests) == 2 else [{"id": 2}]

    api = make_api(answer)
    sync(tmp_path, f"{api.url}/t", out.address())
    assert rows(out) == [(1,), (2,)]


@pytest.mark.parametrize("destination", ["out.sqlite", "out.jsonl"])
def test_an_older_run_does_not_undo_a_newer_one(tmp_path, make_api, out, destination):
    asked, overtaken = threading.Event(), threading.Event()

    def answer(_):
        if asked.is_set():
            return [{"id": 1, "v": "new"}]
        asked.set()
        overtaken.wait(60)
        return [{"id": 1, "v": "old"}]

    command = [tmp_path, f"{make_api(answer).url}/t", destination]
    with syncing(*command) as older:
        assert asked.wait(60)
        sync(*command)
        overtaken.set()
        assert "another sync has written it" in older.communicate(timeout=60)[1]
    assert older.returncode == 0
    assert rows(out) == [(1, "new")] if destination == "out.sqlite" else "new" in (tmp_path / destination).read_text()


@pytest.mark.parametrize("db", ["postgres", "mysql"], indirect=True)
def test_a_mistake_ends_it_at_once(tmp_path, db):
    wrong_login = db.address().replace("://", "://x")
    for wrong in (wrong_login, db.address() + "x"):
        assert refusal(tmp_path, wrong, "a.db")
        assert refusal(tmp_path, csv_file(tmp_path, "id", "1"), wrong)
    assert refusal(tmp_path, db.address("missing"), "a.db")
    assert refusal(tmp_path, db.address(), "a.csv", "--query=SELECT missing")


def test_other_mistakes(tmp_path, shop):
    csv_file(tmp_path, "id", "1")
    for expected, arguments in {
        "missing.csv": ["missing.csv", "a.db"],
        "--keep needs a key": ["t.csv", "a.db", "--keep"],
        '--key names "di"': ["t.csv", "a.db", "--key=di"],
        "use copy": ["cron:@daily", "a.db"],
        "use copy or mirror": ["t.csv", "log:"],
        "has no table user": [shop.address(), "a.db", "--exclude=user"],
        "remove it from --exclude": [shop.address(), "a.db", "--exclude=dropped"],
        "choose one with --table": [shop.address(), "a.csv"],
        "name the destination's table": [shop.address(), "a.db", "--query=SELECT 1"],
    }.items():
        assert expected in refusal(tmp_path, *arguments)


def test_every_exit_has_a_result(tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(60)
        command = [f"http://127.0.0.1:{silent.getsockname()[1]}/t", "a.db"]
        with syncing(tmp_path, *command) as process, silent.accept()[0]:
            process.send_signal(signal.SIGTERM)
            assert json.loads(process.communicate(timeout=60)[0])["end"] == "interrupted"
        timed_out = run(tmp_path, "sync", "--json", *command, "--timeout=200ms", status=1)
    assert json.loads(timed_out.stdout)["end"] == "timed_out"
    assert json.loads(run(tmp_path, "sync", "--json", status=2).stdout)["error"]
    assert not (tmp_path / "a.db").exists()


@pytest.mark.slow
def test_an_outage_ends_it_after_some_retries(tmp_path):
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        address = f"postgres://127.0.0.1:{closed.getsockname()[1]}/shop"
        assert run(tmp_path, "sync", address, "a.db", status=1).stderr.count("trying again") == 5


def test_the_first_format_of_the_state_is_read(tmp_path, shop, out):
    state = (
        '{"version":1,"run":3,"rows":1,"has_other_rows":false,"source":"file:jan.csv","job":"","table":"jan","settings":'
        '"1","position":"","digests":["0"],"key":["id"],"columns":["id"],"missing":[],"masks":["email"],"files":[]}'
    )
    out.sql(f"CREATE TABLE flexiconnect_syncs AS SELECT 'users' AS name, '{state}' AS state")
    out.sql("CREATE TABLE users AS SELECT 9 AS id")
    assert "the last run masked" in refusal(tmp_path, shop.address("users"), out.address())
    masks = ["--mask=email=NULL", "--silence=not-masked"]
    assert "came from file:jan.csv" in refusal(tmp_path, shop.address("users"), out.address(), *masks)


def test_a_state_remembers_what_its_kept_rows_need(tmp_path, out):
    source = csv_file(tmp_path, '{"id":"1.0"}', name="t.jsonl")
    command = [tmp_path, source, out.address(), "--key=id", "--cursor=id"]
    sync(*command)
    members = '{"rules":"1","is_followed":true,"numeric_key":["id"]}'
    out.sql(f"UPDATE flexiconnect_syncs SET state = json_patch(state, '{members}')")
    csv_file(tmp_path, '{"id":"1"}', name=source)
    assert "a changed query" in refusal(*command)
    assert "stored twice" in refusal(*command, "--keep")
    members = '{"rules":"none","key_types":["date"]}'
    out.sql(f"UPDATE flexiconnect_syncs SET state = json_patch(state, '{members}')")
    assert "new type" in refusal(*command)


def test_an_unquoted_pattern_is_a_wrong_command_line(tmp_path):
    assert "in quotes" in run(tmp_path, "sync", "t.csv", "u.csv", "a.db", status=2).stderr


@pytest.mark.parametrize(
    "second", [(404, b"", {}), {"data": [], "total": 2}, {"data": [{"id": 3}], "incomplete_results": True}]
)
def test_a_list_that_is_cut_short_deletes_nothing(tmp_path, make_api, out, second):
    pages = {str(n): {"count": 1, "data": [{"id": n}], "total": 2} for n in (1, 2)}
    api = make_api(lambda request: pages.get(request.query["page"], {"data": []}))
    command = [tmp_path, f"{api.url}/t?page=1#items=$.data&page_param=page", out.address()]
    sync(*command)
    pages["2"] = second
    assert "pages-missed" in refusal(*command)
    assert rows(out) == [(1,), (2,)]


@pytest.mark.parametrize(
    ("paging", "announces", "status", "is_last"),
    [
        ("cursor=$.to&cursor_param=page", False, 200, True),
        ("cursor=$.data[-1].next&cursor_param=page", True, 204, True),
        ("page_param=page", True, 404, True),
        ("page_param=page", False, 200, False),
        ("page_param=page", False, 404, False),
    ],
)
def test_a_blank_page_ends_a_list_only_if_nothing_says_otherwise(
    tmp_path, make_api, out, paging, announces, status, is_last
):
    count = 2 if is_last else 3
    pages = {str(n): {"data": [{"id": n, "next": n + 1}]} for n in range(1, count + 1)}
    pages["1"] |= {"to": 2, "has_more": True} if announces else {"to": 2}
    api = make_api(lambda request: pages.get(request.query["page"], (204, b"", {})))
    command = [tmp_path, f"{api.url}/t?page=1#items=$.data&{paging}", out.address()]
    sync(*command)
    pages["2"] = (status, b"", {})
    assert "page 2 is blank or missing" in refusal(*command)
    assert len(rows(out)) == count


@pytest.mark.parametrize("db", ["postgres"], indirect=True)
def test_rows_that_a_policy_hides_are_not_deleted(tmp_path, db, out):
    db.sql("CREATE TABLE t AS SELECT generate_series(1, 3) AS id; CREATE POLICY first ON t USING (id = 1)")
    [(reader,)] = db.sql("SELECT current_database()")
    db.sql(f"CREATE ROLE {reader} LOGIN PASSWORD 'x'; GRANT SELECT ON t TO {reader}")
    source = db.url(login=f"{reader}:x")
    sync(tmp_path, source, out.address())
    db.sql("ALTER TABLE t ENABLE ROW LEVEL SECURITY")
    for flags in ([], ["--query=SELECT * FROM t", "--force"]):
        assert "--silence rows-hidden" in refusal(tmp_path, source, out.address("t"), *flags)
    replaced = run(tmp_path, "copy", source, out.address(), "--table=t", "--replace", status=1)
    assert "--silence rows-hidden" in replaced.stderr
    assert len(rows(out)) == 3
    run(tmp_path, "copy", source, "t.jsonl", "--strict", "--query=SELECT * FROM t")
    sync(tmp_path, source, out.address(), "--silence=rows-hidden")
    assert rows(out) == [(1,)]


def test_a_folder_names_a_table_that_the_source_has_lost(tmp_path, shop):
    command = [tmp_path, shop.address(), "lake/?format=parquet"]
    sync(*command)
    assert "table-left" not in str(sync(*command, "--exclude=users"))
    shop.sql("DROP TABLE users")
    assert "no longer has users," in str(sync(*command)["diagnostics"])


def test_it_gives_no_advice_about_a_stored_position(tmp_path, make_api):
    api = make_api(
        lambda request: (404, b"", {}) if request.query else (200, [{"id": 1}], {"Link": "<?p=2>; rel=next"})
    )
    error = refusal(tmp_path, f"{api.url}/t", "a.db")
    assert "404" in error and "--restart" not in error
    said = run(tmp_path, "sync", csv_file(tmp_path, "n", *range(30), "tbc"), "a.db").stderr
    assert "column-is-text" in said and "?null=" in said and "--restart" not in said
    quoted = csv_file(tmp_path, '{"n":1}', '{"n":"12"}', name="quoted.jsonl")
    assert "number($.price)" in run(tmp_path, "sync", quoted, "a.db").stderr


def test_a_file_in_a_new_folder_must_share_a_key(tmp_path, out):
    def night(name, command, *ids):
        (tmp_path / name).mkdir()
        return command(tmp_path / name, csv_file(tmp_path / name, "id", *ids), out.address(), "--key=id")

    night("first", sync, 1, 2)
    night("second", sync, 2, 3)
    assert "another folder" in night("other", refusal, 4)
    assert rows(out) == [(2,), (3,)]
    out.sql("INSERT INTO t VALUES (9)")
    assert "it has rows that did not come from" in night("third", refusal, 2, 3)


def test_a_folder_of_tables_is_read_back(tmp_path, shop, out):
    shop.sql("INSERT INTO orders VALUES (7, 12)")
    run(tmp_path, "sync", shop.address(), "lake/?format=parquet")
    run(tmp_path, "sync", "lake/*/snapshot.parquet", out.address())
    for table in ("users", "orders"):
        assert out.sql(f"SELECT * FROM {table}") == shop.sql(f"SELECT * FROM {table}")
