# SPDX-License-Identifier: Apache-2.0
"""Address templates: refused addresses and values, and many targets. test_conformance.py has the recovery of each
destination."""

import json
import shutil
import subprocess

import pytest
from running import running, system  # noqa: F401, I001  first: it extends the import path
from copying import append_lines, copying, json_lines, kill_behind_a_delivery, run_copy
from flow_support import action, make_webhook, serve  # noqa: F401
from program import BINARY, clean_environment, run_cli
from system import Message
from waiting import eventually

LOOPS = [("kafka", "a.b", "a."), ("redis", "ab", "a"), ("nats", "a.>", "a.b."), ("mqtt", "$share/g/+/#", "")]
UNREPEATABLE = [
    "date('NOW')",
    "date(coalesce($.v, 'now'))",
    "unixepoch()",
    "strftime('%Y')",
    "current_date",
    "abs(random())",
]


def records(values):
    return [json.dumps({"v": value, "n": number}).encode() for number, value in enumerate(values)]


def route(folder, values, *arguments, status=0):
    append_lines(folder / "in.jsonl", records(values))
    return run_copy(folder, "in.jsonl", *arguments, status=status)


def numbers_by_file(folder):
    return {
        str(file.relative_to(folder)): [row["n"] for row in json_lines(file.read_bytes())]
        for file in folder.rglob("*.jsonl")
        if file.is_file()
    }


def test_misplaced_templates_are_refused(tmp_path):
    here = "127.0.0.1:1"
    cases = [
        (None, "kafka://{{ $.v }}/t", "only in its topic"),
        (None, "http://127.0.0.1{{ $.v }}/t", "only in its path"),
        (None, f"http://{here}/t?a={{{{ $.v }}}}", "only in its path"),
        (None, "redis://me:{{ $.v }}@" + here + "/t", "only in its stream"),
        (None, f"amqp://{here}/?queue={{{{ $.v }}}}", "only in its routing key"),
        (None, f"postgres://{here}/db/{{{{ $.v }}}}", "cannot have a template"),
        (None, f"kafka://{here}/a b{{{{ $.v }}}}", "only ASCII letters"),
        (None, "file:out/{{ $.v", "without }}"),
        (None, "file:out/{{ nothing($.v) }}", "nothing"),
        (None, "file:out/{{ $.v }}{{ $.n }}", "adjacent"),
        (None, "file:out/{{ $.v }}/../a", "starts with a dot"),
        (None, "file:out/{{ $.v }}?daily=yes", "end the path with an extension"),
        *((None, f"file:out/{{{{ {value} }}}}", "second target") for value in UNREPEATABLE),
        (None, "file:out/{{ strftime('%Y', accepted_at()) || coalesce(date($.v), 'now') }}", None),
        (None, "file:${HIDDEN}", "reference"),
        ("file:{{ $.v }}", "-", "only a destination"),
        ("file:in.jsonl", "file:{{ $.v }}.jsonl", "read again"),
        ("file:logs/", "file:./logs/{{ $.v }}.txt", "read again"),
        ("file:logs/**/[ab]*.log", "file:logs/x/y/{{ $.v }}", "read again"),
        *(
            (f"{scheme}://{here}/{source}", f"{scheme}://{here}/{prefix}{{{{ $.v }}}}", "read again")
            for scheme, source, prefix in LOOPS
        ),
        (f"mqtt://{here}/+/+/c", f"mqtt://{here}/a/{{{{ origin('topic') }}}}", "read again"),
        (f"nats://{here}/a.*", f"nats://{here}/{{{{ replace(origin('topic'), '.', '_') }}}}", None),
        ("file:logs/*.log", "file:logs/{{ $.v }}.txt", None),
        ("file:logs/", "file:logs/{{ $.v }}/all", None),
        (f"mqtt://{here}/a/+", f"mqtt://{here}/a/{{{{ $.v }}}}/b", None),
        ("kafka://127.0.0.1:2/a", f"kafka://{here}/{{{{ $.v }}}}", None),
    ]
    (tmp_path / "flexiconnect.toml").write_text(
        "".join(action(f"a{n}", source and [source], to=[to]) for n, (source, to, _) in enumerate(cases))
    )
    said = run_cli("check-config", cwd=tmp_path, settings={"HIDDEN": "{{ $.v }}"}).stderr.splitlines()
    for number, (_, to, reason) in enumerate(cases):
        problems = "\n".join(line for line in said if f"actions.a{number}." in line)
        assert reason in problems if reason else not problems, (to, said)

    (tmp_path / "flexiconnect.toml").write_text(action(to=["file:out/{{ $.v }}"]))
    assert "journal.url" in run_cli("check-config", cwd=tmp_path, settings={"FLEXI_AMQP_URL": f"amqp://{here}"}).stderr


def test_a_value_cannot_leave_its_folder(tmp_path):
    out, outside = tmp_path / "out", tmp_path / "outside"
    outside.mkdir()
    out.mkdir()
    (out / "link").symlink_to(outside)
    (out / "taken").touch()
    refused = {
        "..": "starts with '.'",
        "a/b": "contains '/'",
        "a\0b": "control character",
        "": "is empty",
        "x" * 231: "230 bytes",
        "x" * 256: "255 bytes",
    }
    refused |= {"link": "symbolic link", "taken": "not a folder", None: "null"}
    accepted = ["DE", "a b?once=no", "%2F", "~", "-", "Köln", "x" * 230]
    route(tmp_path, [*accepted, *refused], "out/{{ $.v }}/all.jsonl", "--rejects", "rejects", status=1)
    assert numbers_by_file(out) == {f"{value}/all.jsonl": [number] for number, value in enumerate(accepted)}
    assert not list(outside.iterdir())
    assert all(reason in (tmp_path / "rejects").read_text() for reason in refused.values())


def test_two_values_are_not_confused(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"a":"x","b":"y-z"}\n{"a":"x-y","b":"z"}\n')
    assert (
        "another separator"
        in run_copy(
            tmp_path, "in.jsonl", "out/{{ $.a }}-{{ coalesce($.b, '://?a=%41') }}.csv?delimiter=;", status=1
        ).said
    )
    assert (tmp_path / "out/x-y-z.csv").read_text().split() == ["a;b", "x;y-z"]


def test_times_may_have_separators(tmp_path):
    (tmp_path / "in.jsonl").write_text('{"n":0,"app":"web-1","t":"2026-03-04T05:06:07Z","f":"%Y/x"}\n')
    names = [
        "{{ format_time($.t, '%Y/%m/%d') }}/{{ $.app }}",
        "{{ $.app }}-{{ date($.t) }}",
        "{{ date($.t) }}-{{ $.app }}",
    ]
    run_copy(tmp_path, "in.jsonl", *(f"out/{name}.jsonl" for name in names))
    for value in ("format_time($.t, '%Y/../../x')", "format_time($.t, '%Y/') || $.f", "strftime('%Y/' || $.f, $.t)"):
        assert "cannot be part of" in run_copy(tmp_path, "in.jsonl", f"out/{{{{ {value} }}}}.jsonl", status=1).said
    assert set(numbers_by_file(tmp_path / "out")) == {
        "2026/03/04/web-1.jsonl",
        "web-1-2026-03-04.jsonl",
        "2026-03-04-web-1.jsonl",
    }


def test_a_bridge_keeps_the_levels_of_a_topic(system, tmp_path):
    if system.scheme not in ("mqtt", "nats"):
        pytest.skip("its topics have no levels")
    topic = f"in{system.name}.a/b.c"
    system.create_targets(f"in{system.name}", "", ["a/b.c"])
    url = system.create_targets(system.name, "{{ origin('topic') }}", [topic])
    with copying(tmp_path, system.source(topic), url):
        system.put(topic, [Message(b"1")])
        eventually(lambda: [each.body for each in system.read_target(system.name, topic)] == [b"1"], "it arrives")


def test_many_files_need_few_descriptors_and_recognise_repeats(tmp_path):
    append_lines(tmp_path / "in.jsonl", records([number % 200 for number in range(600)]))
    for _ in range(2):
        command = ["prlimit", "--nofile=200", BINARY, "copy", "in.jsonl", "out/{{ $.v }}.jsonl", "--data-dir", "data"]
        done = subprocess.run(
            command, cwd=tmp_path, env=clean_environment({}), capture_output=True, text=True, timeout=60
        )
        assert done.returncode == 0, done.stderr
        assert numbers_by_file(tmp_path / "out") == {
            f"{value}.jsonl": [value, value + 200, value + 400] for value in range(200)
        }
        shutil.rmtree(tmp_path / "data")
        (tmp_path / "out/7.jsonl").unlink()
    assert not list(tmp_path.rglob("*{*"))


def test_a_server_routes_to_files_and_webhooks(serve, make_webhook, tmp_path):
    webhook, token = make_webhook(), "T0KEN0123456789abcdef"
    files = "file:out/%7B%7B{{ coalesce($.v,  'a,file:/../*#') }}.jsonl"
    server = serve(
        FLEXI_ACTIONS_ORDERS_TO=f"{files}, {webhook.address}/{token}/{{{{ coalesce($.v, 'A@b?c/1') }}}}/new?x=1"
    )
    for value in ("..", "a b?c#@ä"):
        server.send({"v": value})
    assert all("starts with '.'" in letter["reason"] for letter in server.expect_dead_letters(2))
    server.expect_ledger(in_flight=0)
    assert json_lines((tmp_path / "out/{{a b?c#@ä.jsonl").read_bytes()) == [{"v": "a b?c#@ä"}]
    [request] = webhook.requests
    assert request["path"].endswith(f"/{token}/a%20b%3Fc%23%40%C3%A4/new?x=1")
    labels = {row["label"] for row in server.get("/system")["destinations"]}
    assert labels == {f"orders@{files}", f"orders@{webhook.address}/%2A%2A%2A/{{{{ coalesce($.v, 'A@b?c/1') }}}}/new"}


def test_bad_targets(system, tmp_path):
    """They become dead letters, and hold up no other."""
    if not system.is_destination or not system.has_templates:
        pytest.skip("it has no templates")
    url = system.create_targets(system.name, "{{ $.v }}", ["good"])
    (tmp_path / "flexiconnect.toml").write_text(action(to=[url]))
    checked = run_cli("check-config", "--connect", cwd=tmp_path)
    assert checked.returncode == 0, checked.stdout + checked.stderr
    (tmp_path / "flexiconnect.toml").unlink()
    bad = {
        "amqp": ["#", "x" * 255],
        "kafka": ["a b", "x" * 249, "missing"],
        "mqtt": ["+", "#", "a/b", "\u0085"],
        "nats": ["*", ">", "a.b", "a b", *(["missing"] if system.stores_once else [])],
        "redis": ["{a}", "text"],
    }.get(system.scheme, ["..", "a/b"])
    if system.scheme == "kafka":
        system.keep_missing(f"{system.name}.missing")
    if system.scheme == "redis":
        system.client.set(f"{system.name}.text", "x")
    route(tmp_path, [*bad, "good", *bad, "good"], url, "--rejects", "rejects", status=1)
    assert len((tmp_path / "rejects").read_bytes().splitlines()) == 2 * len(bad)
    eventually(lambda: len(system.read_target(system.name, "good")) == 2, "the others have arrived")


@pytest.mark.long
@pytest.mark.extended
def test_more_topics_than_stay_open(system, tmp_path):
    if system.scheme != "kafka":
        pytest.skip("only Kafka has its targets in the checkpoint")
    values = [str(number) for number in range(12)]
    wanted = records(values * 3)
    url = system.create_targets(system.name, "{{ $.v }}", values) + "?max_topics=8"
    kill_behind_a_delivery(tmp_path, url, wanted)
    for value in (0, 3, 7, 8, 11):
        assert [message.body for message in system.read_target(system.name, value)] == wanted[value::12]
    assert run_copy(tmp_path, "in.jsonl", url).said.count("raise the option max_topics") == 1


def test_a_fixed_destination_that_a_wildcard_reads_is_warned_of(tmp_path):
    cases = [
        ("mqtt", "a/#", "a/b", True),
        ("mqtt", "a/+", "a/b/c", False),
        ("nats", "a.*", "a.b", True),
        ("nats", "a.>", "b.a", False),
    ]
    flows = [
        action(f"a{n}", [f"{scheme}://127.0.0.1:1/{source}"], to=[f"{scheme}://127.0.0.1:1/{to}"])
        for n, (scheme, source, to, _) in enumerate(cases)
    ]
    (tmp_path / "flexiconnect.toml").write_text("".join(flows))
    done = run_cli("check-config", cwd=tmp_path)
    assert done.returncode == 0, done.stderr
    warned = "".join(line for line in done.stderr.splitlines() if "loop forever" in line)
    assert [f"[messages-loop] actions.a{n}: " in warned for n in range(len(cases))] == [loops for *_, loops in cases]
