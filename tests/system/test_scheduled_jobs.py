# SPDX-License-Identifier: Apache-2.0
"""Actions with `replace` and `schedule`, and the other settings that are flags of `copy`."""

import datetime
import json
import socket

import pytest
from flow_support import UNAVAILABLE, action, copy, lines, make_webhook, serve  # noqa: F401
from program import run_cli
from test_openapi import check
from waiting import eventually

JOB = {"replace": True, "schedule": "0 3 29 2 *?zone=UTC"}


def test_each_run_replaces_and_a_bad_one_is_a_dead_letter(serve, tmp_path):
    (tmp_path / "in").mkdir()
    (tmp_path / "sum.sql").write_text("SELECT sum(n) % 100 AS total FROM t")
    server = serve(
        action("load", ["in/*.csv"], to=["a.db"], create=True, steps=["where $.n > 0"], **JOB)
        + action("sum", ["a.db"], to=["sum.csv"], query_file="sum.sql", **JOB)
        + action("lake", ["a.db?changes=*&follow=no"], to=["lake/?format=csv&apply=changes"], **JOB)
    )
    for n in "12":
        (tmp_path / "in/t.csv").write_text(f"n\n{n}\n-5\n")
        for name in ("load", "sum", "lake"):
            server.expect_receipt(server.send({}, name), "stored")
        assert lines(tmp_path / "sum.csv") + lines(tmp_path / "lake/t/snapshot.csv") == ["total", n, "n", n]
        server.restart()
    (tmp_path / "in/t.csv").write_text("n,m\n3,1\n3,1\n4,5,6\n")
    server.send({}, "load")
    assert "t.csv:4" in server.expect_dead_letters(1)[0]["reason"]
    assert copy(tmp_path, "a.db", "-", "--table", "t").stdout == '{"n":2}\n'


def runs_of(server):
    return server.get("/flows")[0]["destinations"][0]


def test_the_last_runs_are_shown_also_after_a_restart(serve, tmp_path):
    def run(text, state):
        (tmp_path / "in.csv").write_text(text)
        server.send({}, "a")
        return server.expect(lambda: runs_of(server), {"state": state, "pending": 0})["job"]

    server = serve(action("a", ["in.csv"], to=["out.csv"], **JOB))
    assert list(runs_of(server)["job"]) == ["next_run_at"]
    good = run("n,m\n1,2\n", "ok")
    assert (good["last_result"], good["last_run_failed"]) == ("1 read, 1 written", False)
    assert "-02-29T03:00:00" in good["next_run_at"]
    assert "(1 read, 1 written); next run " in " ".join(server.cli("flows").split())

    bad = run("n,m\n3,1\n3,1\n4,5,6\n", "failing")
    assert bad["last_success_at"] == good["last_run_at"] and "in.csv:4" in bad["last_result"]
    server.crash_and_restart()
    assert (runs_of(server)["state"], runs_of(server)["job"]) == ("failing", bad)
    eventually(lambda: server.metric("flexi_job_last_run_failed") == "1", "the metric is sampled")
    assert server.metric("flexi_destination_failing") == "1"
    for name in ("last_success", "last_run", "next_run"):
        at = datetime.datetime.fromisoformat(bad[f"{name}_at"])
        assert float(server.metric(f"flexi_job_{name}_timestamp_seconds")) == at.timestamp()
    assert run("n,m\n1,2\n3,4\n", "ok")["last_result"] == "2 read, 2 written"


def test_a_sync_runs_as_a_job(serve, tmp_path):
    def run(text, state):
        (tmp_path / "t.csv").write_text(text)
        server.cli("send", "a")
        return server.expect(lambda: runs_of(server), {"state": state, "pending": 0})["job"]["last_result"]

    settings = {"sync": True, "schedule": JOB["schedule"], "key": ["id"], "masks": ["v=upper($.v)"]}
    server = serve(action("a", ["t.csv"], to=["a.db"], **settings))
    assert run("id,v\n1,a\n2,b\n", "ok") == "2 read, 2 inserted, 0 updated, 0 deleted"
    assert "repeats the key" in run("id,v\n1,a\n1,b\n", "failing")
    assert run("id,v\n1,c\n", "ok") == "1 read, 0 inserted, 1 updated, 1 deleted"
    assert copy(tmp_path, "a.db", "-", "--table", "t").stdout == '{"id":1,"v":"C"}\n'


def test_a_sync_needs_no_schedule_and_remembers_its_runs_and_tables(serve, tmp_path):
    def run(text, state):
        (tmp_path / "in/b.csv").write_text(text)
        server.cli("send", "a")
        return server.expect(lambda: runs_of(server), {"state": state, "pending": 0})["job"]

    (tmp_path / "in").mkdir()
    (tmp_path / "in/a.csv").write_text("id\n1\n2\n")
    server = serve(action("a", ["in/*.csv"], to=["a.db"], sync=True, key=["id"]))
    assert (server.get("/flows")[0]["sources"], runs_of(server)["job"]) == ([], {})
    good = run("id,n\n1,1\n", "ok")
    bad = run("id,n\n1,1\n1,2\n", "failing")
    assert [each["failed"] for each in bad["runs"]] == [True, False]
    failed, synced = bad["tables"]
    assert (failed["name"], failed["last_success_at"]) == ("b", good["last_run_at"]) and "key" in failed["error"]
    assert (synced["name"], synced["unchanged"], synced["last_success_at"]) == ("a", 2, bad["last_run_at"])
    server.crash_and_restart()
    assert runs_of(server)["job"] == bad


def test_a_sync_ends_at_its_timeout(serve):
    with socket.create_server(("127.0.0.1", 0)) as api:
        address = f"http://127.0.0.1:{api.getsockname()[1]}/items#timeout=5m"
        server = serve(action("a", [address], to=["out.csv"], sync=True, timeout="200ms"))
        server.send({}, "a")
        assert "the timeout of 200ms has passed" in server.expect_dead_letters(1)[0]["reason"]


@pytest.mark.slow
def test_a_job_outlasts_an_outage_of_its_api(serve, make_webhook, tmp_path):
    """A run gives up after 30 seconds."""
    api, locked = make_webhook(UNAVAILABLE), make_webhook((401, b"", {}))
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        urls = {"busy": api.address, "gone": f"http://127.0.0.1:{closed.getsockname()[1]}/t", "locked": locked.address}
        jobs = [action(name, [f"{url}#method=POST"], to=[f"{name}.csv"], sync=True) for name, url in urls.items()]
        server = serve("".join(jobs))
        runs = {name: server.send({}, name) for name in urls}
        eventually(
            lambda: all(flow["destinations"][0]["job"].get("last_run_failed") for flow in server.get("/flows")),
            "each has failed",
            seconds=90,
        )
        api.always = (200, b'[{"n":1}]', {})
        server.expect_receipt(runs["busy"], "stored")
        assert [server.state_of(runs[name]) for name in ("gone", "locked")] == ["queued", "dead_lettered"]
    assert lines(tmp_path / "busy.csv") == ["n", "1"]


def test_the_preview_of_a_job_has_what_its_run_writes(serve, tmp_path):
    rows = {"users": {"id": 1, "email": "a@x", "password": "p", "Pin": "7"}, "orders": {"id": 2, "email": "b@x"}}
    (tmp_path / "in").mkdir()
    for table, row in rows.items():
        (tmp_path / f"in/{table}.jsonl").write_text(json.dumps(row) + "\n")
    rules = {"masks": ["users.email=upper($.email)"], "where": ["orders:$.id < 5"], "exclude_columns": ["users.pin"]}
    server = serve(
        action("a", ["in/*.jsonl"], to=["a.db"], sync=True, steps=["set $.seen = $.email"], **rules)
        + action("a.tables.users", steps=["remove $.password"])
    )
    run = server.send({}, "a")
    server.expect_receipt(run, "stored")
    for table, row in rows.items():
        written = copy(tmp_path, "a.db", "-", "--table", table).stdout
        answer = server.http.post("/flows/try", json={"action": "a", "table": table, "payload": json.dumps(row)})
        check(answer, "post", "/flows/try")
        [record] = answer.json()["data"]["inputs"][0]["destinations"][0]["records"]
        tried = json.loads(run_cli("try", "a", f"in/{table}.jsonl", "--json", "--table", table, cwd=tmp_path).stdout)
        assert json.loads(record["payload"]) == json.loads(written)
        assert tried["inputs"] == answer.json()["data"]["inputs"]
    for request, advice in (({"payload": "{}"}, "orders or users"), ({"id": run}, "only starts a run")):
        assert advice in server.http.post("/flows/try", json={"action": "a"} | request).json()["message"]


def test_the_preview_of_a_job_with_one_table_needs_no_name(tmp_path):
    (tmp_path / "flexiconnect.toml").write_text(action("a", ["t.csv"], to=["a.db"], sync=True, masks=["v=upper($.v)"]))
    tried = json.loads(run_cli("try", "a", "--json", "--whole", stdin='{"v":"x"}', cwd=tmp_path).stdout)
    assert tried["inputs"][0]["destinations"][0]["records"][0]["payload"] == '{"v":"X"}'


def test_a_pause_cancels_the_run_and_a_resume_repeats_it(serve, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as api:
        api.settimeout(30)
        address = f"http://127.0.0.1:{api.getsockname()[1]}/items#timeout=5m"
        server = serve(action("a", [address], to=["out.csv"], **JOB))
        run = server.send({}, "a")
        with api.accept()[0] as unanswered:
            server.cli("flows", "pause", "a")
            unanswered.settimeout(30)
            assert unanswered.makefile("rb").read().startswith(b"GET")  # until the run closes it
        assert (runs_of(server)["state"], runs_of(server)["job"]) == ("paused", {})
        server.cli("flows", "resume", "a")
        with api.accept()[0] as answered:
            assert runs_of(server)["state"] == "ok"
            answered.recv(65536)
            answered.sendall(b'HTTP/1.1 200 OK\r\nContent-Length: 9\r\n\r\n[{"n":1}]')
            server.expect_receipt(run, "stored")
    assert lines(tmp_path / "out.csv") == ["n", "1"]


def test_an_error_page_is_a_dead_letter(serve, tmp_path):
    (tmp_path / "in.csv").write_text("404: Not Found")
    (tmp_path / "out.csv").write_text("n\n1\n")
    server = serve(action("a", ["in.csv"], to=["out.csv"], **JOB))
    server.send({}, "a")
    assert "in.csv shares no column" in server.expect_dead_letters(1)[0]["reason"]
    assert lines(tmp_path / "out.csv") == ["n", "1"]


@pytest.mark.slow
def test_a_long_run_is_no_outage_and_is_repeated_after_a_crash(serve, tmp_path):
    (tmp_path / "a.db").touch()
    query = "WITH RECURSIVE t(n) AS (SELECT 1 UNION ALL SELECT n + 1 FROM t LIMIT 5000000) SELECT max(n) AS n FROM t"
    server = serve(action("a", ["a.db"], to=["out.csv"], query=query, **JOB))
    run = server.send({}, "a")
    eventually((tmp_path / ".out.csv.flexiconnect-new").exists, "the run has begun")
    server.crash_and_restart()
    server.expect_receipt(run, "stored")
    assert lines(tmp_path / "out.csv") == ["n", "5000000"]
    assert "a destination is down" not in str(server.log())


def test_a_flow_takes_the_table_settings(serve, tmp_path):
    server = serve(action(to=["a.db"], table="t", create=True, upsert="id"))
    for value in "xy":
        server.expect_receipt(server.send({"id": 1, "v": value}), "stored")
    assert copy(tmp_path, "a.db", "-", "--table", "t").stdout == '{"id":1,"v":"y"}\n'


def test_mistakes_are_named(tmp_path):
    for advice, fields in {
        "require each other": {"replace": True},
        "cron:often": JOB | {"schedule": "often"},
        "none.sql": {"query_file": "none.sql"},
    }.items():
        (tmp_path / "flexiconnect.toml").write_text(action("a", ["in.csv"], to=["out.csv"], **fields))
        done = run_cli("check-config", cwd=tmp_path)
        assert done.returncode != 0 and advice in done.stderr, done.stderr


@pytest.mark.slow
def test_the_schedule_starts_a_run(serve, tmp_path):
    (tmp_path / "in.csv").write_text("n\n1\n")
    (tmp_path / "out.csv").write_text("old\n")
    serve(action("a", ["in.csv"], to=["out.csv"], replace=True, schedule="* * * * *"))
    eventually(lambda: lines(tmp_path / "out.csv") == ["n", "1"], "the next minute has come", seconds=90)
