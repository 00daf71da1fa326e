# SPDX-License-Identifier: Apache-2.0
"""The destinations `log:` and `mail:`, and the fields of log entries."""

import json

import pytest
from flow_support import action, append, copy, lines, numbered, serve, until  # noqa: F401
from postgresql import PASSWORD

TRACE = "0af7651916cd43dd8448eb211c80319c"
TIME = "2026-04-03T15:30:00.500000Z"
LINES = {
    '{"time":1775230200500,"level":50,"msg":"pino","req":{"id":7,"tags":["a"]},"price":19.90,"traceId":"'
    + TRACE
    + '"}': {
        "name": "orders",
        "data": "pino",
        "severity": "error",
        "created_at": TIME,
        "trace_id": TRACE,
        "fields": {"req.id": 7, "req.tags": ["a"], "price": 19.9},
    },
    'ts=2026-04-03T17:30:00.5+0200 level=WARN app=shop msg="say \\"hi\\"" user=ada empty=': {
        "name": "shop",
        "data": 'say "hi"',
        "severity": "warn",
        "created_at": TIME,
        "fields": {"user": "ada", "empty": ""},
    },
    "2026-04-03T15:30:00.5+00:00 web-1 sshd[12]: Accepted": {
        "name": "sshd",
        "data": "Accepted",
        "created_at": TIME,
        "fields": {"host": "web-1", "pid": "12"},
    },
    '{"name":"event","data":"as ever"}': {"name": "event", "data": "as ever"},
    '{"time":"soon","n":1}': {"data": '{"time":"soon","n":1}', "fields": {"time": "soon", "n": 1}},
    "2026-04-03T15:30:00Z INFO server: x=1 is wrong": {
        "name": "orders",
        "data": "2026-04-03T15:30:00Z INFO server: x=1 is wrong",
    },
    '{"message":"ecs","log":{"level":"WARN"},"service":{"name":"api"},"trace":{"id":"' + TRACE + '"}}': {
        "name": "api",
        "data": "ecs",
        "severity": "warn",
        "trace_id": TRACE,
        "fields": {"log.level": "WARN", "service.name": "api", "trace.id": TRACE},
    },
    '{"level":"INFO","fields":{"message":"tracing","n":1}}': {
        "data": "tracing",
        "severity": "info",
        "fields": {"message": "tracing", "n": 1},
    },
    r'msg="caf\u00e9 \ud83d\ude00" path="C:\users"': {"data": "café 😀", "fields": {"path": "C:\\users"}},
    **{
        line: {"name": "orders", "data": line}
        for line in [
            "2026-04-03T15:30:00Z Connection refused: retry",
            "2026-04-03T15:30:00+00:00 disk full: /var",
            "Apr  3 15:30:00 Login failed: ada",
        ]
    },
    "2026-04-03T15:30:00.5+00:00 debian kernel: oom": {"name": "kernel", "data": "oom", "fields": {"host": "debian"}},
    "tag=a tag=b": {"data": "tag=a tag=b", "fields": {"tag": "a", "tag#2": "b"}},
    '{"broken": ': {"data": '{"broken": '},
}
JAVA = "12:00:01 failed\njava.lang.IllegalStateException: no\n\tat a.B.c(B.java:1)\nCaused by: x\n\t... 3 more"
PYTHON = '12:00:02 failed\nTraceback (most recent call last):\n  File "a.py", line 1\n\nValueError: no'


def count(server, **query):
    """-1 while the store is not reached yet."""
    return server.http.get("/logs/count", params=query).json().get("data", {}).get("count", -1)


@pytest.fixture(params=["embedded", "mongodb"])
def store(request):
    return request.getfixturevalue("log_database").settings if request.param == "mongodb" else {}


def test_lines_become_entries_that_can_be_filtered_by_field(serve, store, tmp_path):
    (tmp_path / "in").write_bytes("\r\n".join(LINES).encode() + b"\r\ncaf\xe9 a\0b\r\n")
    server = serve(action(sources=["file:in?format=lines"], to=["log:"]), **store)
    until(lambda: count(server) == len(LINES) + 1, "all are stored")
    entries = {entry["data"]: entry for entry in server.get("/logs")}
    for wanted in [*LINES.values(), {"data": "caf\\xe9 a\\x00b"}]:
        assert {key: entries[wanted["data"]].get(key) for key in ("fields", "severity", *wanted)} == {
            "fields": None,
            "severity": None,
        } | wanted
    assert '"price":19.90' in server.http.get("/logs").text
    found = {
        "user=ada": ['say "hi"'],
        "req.id=7,price=19.90": ["pino"],
        "pid=12": ["Accepted"],
        "pid=1": [],
        "id=7": [],
        "user=ada,pid=12": [],
        "user=.*": [],
    }
    for field, wanted in found.items():
        assert [entry["data"] for entry in server.get("/logs", field=field)] == wanted, field
        assert server.get("/logs/count", field=field)["count"] == len(wanted)
    assert server.get("/logs/count", field="user=ada", name="sshd")["count"] == 0
    assert server.http.get("/logs", params={"field": "user"}).status_code == 400
    [line] = server.cli("tail", "--no-follow", "--field", "user=ada", "--field", "empty=").splitlines()
    assert line.endswith('say "hi"  {"user":"ada","empty":""}')


def test_tail_prints_a_json_line_without_a_message_once(serve, tmp_path):
    (tmp_path / "in").write_text('{"level":"info","path":"/pay","request":{"ms":1.50}}\n')
    server = serve(action(sources=["file:in?format=lines"], to=["log:"]))
    until(lambda: count(server) == 1, "it is stored")
    assert server.cli("tail", "--no-follow", "--field", "path=/pay").count("/pay") == 1


def test_callers_send_fields_and_a_tail_filters_by_them(serve):
    server = serve()
    with server.http.stream("GET", "/logs/tail", params={"field": "user.id=2"}) as stream:
        for number, via in enumerate(["inproc", "http", "grpc", "rpc", "amqp"] * 2):
            server.send(
                {"name": "a", "data": via, "fields": {"user": {"id": 1 + number // 5}}}, "log", via=via, ack="stored"
            )
        events = (json.loads(line[5:]) for line in stream.iter_lines() if line.startswith("data:"))
        assert [next(events)["fields"] for _ in range(5)] == [{"user.id": 2}] * 5
    assert server.get(f"/logs/{server.send({'name': 'a', 'data': 'b', 'fields': [1]}, 'log', ack='stored')}")[
        "fields"
    ] == {"value": "[1]"}


def test_each_line_is_stored_once_and_in_order_despite_kills(serve, store, tmp_path):
    server = serve(action(sources=["file:in?follow=yes"], to=["log:?name=counted&parse=no"]), **store)
    for end in (1500, 3000):
        append(tmp_path / "in", numbered(end - 1500, end))
        until(lambda end=end: count(server) > end - 1500, "it has begun")
        server.crash_and_restart()
    until(
        lambda: server.get("/flows")[0]["destinations"][0]["pending"] == 0 and count(server, name="counted") == 3000,
        "all are stored",
    )
    assert [entry["data"] for entry in server.get("/logs", limit=500)] == numbered(2500, 3000)[::-1]
    server.expect_ledger(in_flight=0, dead_lettered=0)


def test_a_refused_entry_leaves_the_rest_of_its_batch_stored_and_tailed(serve, store, tmp_path):
    server = serve(action(sources=["file:in?follow=yes&format=lines"], to=["log:"]), **store)
    until(lambda: count(server) == 0, "the store is reached")
    with server.http.stream("GET", "/logs/tail") as stream:
        append(tmp_path / "in", ["first", "\x01" * 600_000, "last"])  # over 3 MiB as JSON
        events = (json.loads(line[5:]) for line in stream.iter_lines() if line.startswith("data:"))
        assert {next(events)["data"], next(events)["data"]} == {"first", "last"}
    assert "bytes long as JSON" in server.expect_dead_letters(1)[0]["reason"]
    assert [entry["data"] for entry in server.get("/logs")] == ["last", "first"]


@pytest.mark.parametrize("mode, more", [("yes", ["plain", "12:00:03 last"]), ("time", ["12:00:03 last"])])
def test_a_stack_trace_is_one_message(tmp_path, mode, more):
    (tmp_path / "in").write_text(f"{JAVA}\n{PYTHON}\nplain\n\n12:00:03 last\n".replace("\n", "\r\n"))
    assert copy(tmp_path, f"file:in?multiline={mode}", "file:out").returncode == 0
    got = [json.loads(line)["$message"]["text"] if line.startswith("{") else line for line in lines(tmp_path / "out")]
    assert got == [JAVA, PYTHON + ("\nplain" if mode == "time" else ""), *more]


def test_lines_without_a_time_are_joined_only_to_an_entry_that_has_one(tmp_path):
    trace = JAVA.removeprefix("12:00:01 ")
    append(tmp_path / "in", ["one", "two", trace, "three", "12:00:03 four", "five"])
    assert copy(tmp_path, "file:in?multiline=time", "file:out").returncode == 0
    got = [json.loads(line)["$message"]["text"] if line.startswith("{") else line for line in lines(tmp_path / "out")]
    assert got == ["one", "two", trace, "three", "12:00:03 four\nfive"]


def test_the_last_trace_of_a_followed_file_is_not_held_back(serve, tmp_path):
    append(tmp_path / "in", [JAVA])
    server = serve(action(sources=["file:in?follow=yes&multiline=yes"], to=["log:"]))
    assert [entry["data"] for entry in until(lambda: server.get("/logs"), "it is stored")] == [JAVA]


@pytest.mark.parametrize("buffer", ["journal", "rabbitmq"])
def test_a_new_row_sends_a_mail(serve, pg_database, request, tmp_path, buffer):
    (tmp_path / "templates").mkdir()
    for extension in ("html", "txt"):
        (tmp_path / f"templates/welcome.{extension}").write_text("Hello {{name}}")
    pg_database.server.run(pg_database.name, "CREATE TABLE customers (id serial PRIMARY KEY, email text, name text)")
    rows = [
        ("ada@example.com", "<b>Ada</b> {email}\r\nBcc: x@example.com"),
        ("a@example.com, b@example.com", "two"),
        ("grace@example.com", "Grace"),
    ]
    pg_database.server.run(pg_database.name, "INSERT INTO customers (email, name) VALUES %s, %s, %s", *rows)
    table = f"postgres://postgres:{PASSWORD}@127.0.0.1:{pg_database.server.port}/{pg_database.name}/customers"
    to = [
        "mail:?to={email}&subject=Welcome, {name}&template=welcome",
        "mail:?to=sales@example.com&subject=Customer {id}",
        "log:",
    ]
    queue = {"FLEXI_AMQP_URL": request.getfixturevalue("vhost").url} if buffer == "rabbitmq" else {}
    server = serve(action(sources=[table], to=to), FLEXI_MAIL_TEMPLATES_DIR=tmp_path / "templates", **queue)
    until(lambda: len(server.get("/mails")) == 5 and count(server, name="orders") == 3, "the mails are sent")
    assert "one plain address" in server.expect_dead_letters(1)[0]["reason"]
    mails = {mail["subject"]: server.get(f"/mails/{mail['id']}") for mail in server.get("/mails")}
    assert mails.keys() == {
        "Welcome, <b>Ada</b> {email}  Bcc: x@example.com",
        "Welcome, Grace",
        "Customer 1",
        "Customer 2",
        "Customer 3",
    }
    assert "Hello Grace" in json.dumps(mails["Welcome, Grace"]) and "grace@example.com" in json.dumps(
        mails["Welcome, Grace"]["to"]
    )
    assert str(server.log()).count("each causes a mail") == 1


def test_an_empty_table_causes_no_warning_of_mails(serve, pg_database):
    pg_database.server.run(pg_database.name, "CREATE TABLE customers (id serial PRIMARY KEY, payload json, other int)")
    table = f"postgres://postgres:{PASSWORD}@127.0.0.1:{pg_database.server.port}/{pg_database.name}/customers"
    server = serve(action(sources=[table], to=["mail:?to=sales@example.com&subject=New"]))
    until(lambda: "only its column" in str(server.log()), "the source has begun")
    pg_database.server.run(pg_database.name, """INSERT INTO customers (payload) VALUES ('{"n":1}')""")
    until(lambda: server.get("/mails"), "the mail is sent")
    assert "each causes a mail" not in str(server.log())


def test_a_message_may_be_a_whole_mail(serve):
    server = serve(action(to=["mail:"]))
    server.send({"to": "ada@example.com", "subject": "Hi", "message": "Hello"}, ack="stored")
    server.send({"to": "ada@example.com"})
    assert "subject is required" in server.expect_dead_letters(1)[0]["reason"]
    assert [mail["subject"] for mail in server.get("/mails")] == ["Hi"]


def test_copy_says_that_they_need_a_server(tmp_path):
    assert "one of its actions" in copy(tmp_path, "-", "log:").stderr
