# SPDX-License-Identifier: Apache-2.0
"""Steps in `copy` and `try`, and what `when` and `shape` warn of. src/steps/steps_test.cpp has what they compute."""

import functools
import gzip
import json

import pytest
from flow_support import action, append, copy, lines, make_webhook, received, serve, until  # noqa: F401
from program import run_cli


def run_steps(folder, messages, *steps, source="-"):
    return copy(
        folder,
        source,
        "-",
        *(f"--step={step}" for step in steps),
        stdin="".join(message + "\n" for message in messages),
    )


@pytest.fixture
def tried(tmp_path):
    def run(configuration, *arguments, stdin="", status=0):
        (tmp_path / "flexiconnect.toml").write_text(configuration)
        done = run_cli("try", "orders", *arguments, cwd=tmp_path, stdin=stdin)
        assert done.returncode == status, done.stdout + done.stderr
        return done.stdout + done.stderr

    return run


def test_outputs_and_failures_are_counted(tmp_path):
    done = run_steps(tmp_path, ["[19.90,1E+2]", "{}", "[]", '["\\u00e9"]'], "split $", "where $ IS NOT NULL")
    assert done.stdout.splitlines() == ["19.90", "1E+2", '"\\u00e9"']
    assert " 1 failed" in done.stderr and " 3 written" in done.stderr


@pytest.mark.parametrize(
    ("message", "steps", "outputs"),
    [
        ('{"id":1,"c":7}', ["lookup $.c in 'c.csv' by id"], ['{"id":1,"c":7,"name":"Zoë"}']),
        (
            '{"c":"DE"}',
            ["lookup $.c in 'map.json' as $.rate", "lookup $.c in 'c.csv' by id optional"],
            ['{"c":"DE","rate":0.190}'],
        ),
    ],
)
def test_lookup_reads_files(tmp_path, message, steps, outputs):
    (tmp_path / "c.csv").write_bytes("id;name\r\n7;Zoë\r\n".encode("utf-8-sig"))
    (tmp_path / "map.json").write_text('{\n  "DE": 0.190\n}\n')
    done = run_steps(tmp_path, [message], *steps)
    assert (done.returncode, done.stdout.splitlines()) == (0, outputs), done.stderr


@pytest.mark.parametrize(
    ("message", "step", "said"),
    [
        ("{}", "call nobody", "column 6: nobody is not an action"),
        ("{}", "lookup $.a in 'twice.csv' by id", 'twice.csv:3: the key "1" occurs twice'),
        ("{}", "lookup $.a in 'commas.csv?decimal=,' by id", "types=price:number"),
        ('{"a":"9"}', "where $.a > 10", 'stdin:1: step 1, column 7: $.a is the text "9", not a number'),
    ],
)
def test_mistakes_are_named(tmp_path, message, step, said):
    (tmp_path / "commas.csv").write_text("id;price\n1;1.234\n")
    (tmp_path / "twice.csv").write_text("id,name\n1,a\n1,b\n")
    done = run_steps(tmp_path, [message], step)
    assert (done.returncode, done.stdout) == (1, "") and said in done.stderr, done.stderr


def test_a_backlog_with_large_outputs_keeps_its_order(tmp_path):
    sizes = [300_000 if number % 300 < 10 else 1 for number in range(1000)]
    done = run_steps(tmp_path, map(json.dumps, enumerate(sizes)), "text $[0] || hex(zeroblob($[1]))")
    assert done.stdout.splitlines() == [f"{number}{'00' * size}" for number, size in enumerate(sizes)]


def test_a_copy_retries_failures_through_corrected_steps(tmp_path):
    append(tmp_path / "in.jsonl", ["[1,2]", '[3,"4"]'])
    run = functools.partial(copy, tmp_path, "in.jsonl", "out.jsonl")
    assert "in.jsonl:2: step 2" in run("--step=split $", "--step=text $ * 2").stderr
    assert lines(tmp_path / "out.jsonl") == ["2", "4"]
    assert "repeat the --step flags" in run("--retry-failed").stderr
    assert run("--step=split $", "--step=text number($) * 2", "--retry-failed").returncode == 0
    assert lines(tmp_path / "out.jsonl") == ["2", "4", "6", "8"]


@pytest.mark.parametrize(
    ("configuration", "said"),
    [
        (action(to=["action:b"]) + action("b", to=["action:orders"]), "leads back to orders"),
        (action(to=["action:b"]), "not a configured action"),
        (action(url=["http://127.0.0.1:1/"], steps=["remove $.a"]), "only to an action with `to`"),
        ('[amqp]\nurl = "amqp://127.0.0.1:1"\n' + action(to=["file:out"], steps=["remove $.a"]), "set journal.url"),
        (
            action(to=["file:out"], steps=["remove $.a", "where $.a = paid"]),
            "\n    where $.a = paid\n                ^",
        ),
    ],
    ids=range(5),
)
def test_check_config_refuses(tmp_path, configuration, said):
    (tmp_path / "flexiconnect.toml").write_text(configuration)
    done = run_cli("check-config", cwd=tmp_path)
    assert done.returncode == 1 and said in done.stdout + done.stderr, done.stdout + done.stderr


def test_try_shows_each_step_and_checks_expectations(tried, tmp_path):
    (tmp_path / "in.csv").write_text("land;total\nDE;1.234,5\nFR;2\n")
    flow = action(
        sources=["file:in.csv?format=csv&decimal=,&follow=yes"],
        steps=["where $.total > 100", "key $.land"],
        to=["file:out/{{ key }}"],
    )
    shown = tried(flow, "in.csv")
    assert (
        "  1. where $.total > 100\n    filtered\n" in shown
        and 'out/DE ← {"land":"DE","total":"1.234,5"}  key: DE' in shown
    )
    assert tried(flow, "--live") == tried(flow, stdin=(tmp_path / "in.csv").read_text()) == shown
    (tmp_path / "lines").write_text('{"land": "D\\u0045", "total": "1.234,5"}\r\n')
    (tmp_path / "saved").write_text(tried(flow, "in.csv", "--json"))
    for expected in ("lines", "saved"):
        assert "as expected" in tried(flow, "in.csv", "--expect", expected)
        assert "result 2 differs" in tried(flow.replace("100", "1"), "in.csv", "--expect", expected, status=1)
    assert "out/de" in tried(flow.replace("key $.land", "key lower($.land)"), "in.csv", "--expect", "saved", status=1)
    assert {file.name for file in tmp_path.iterdir()} == {"in.csv", "flexiconnect.toml", "lines", "saved"}
    assert "cannot be peeked" in tried(
        action(sources=["amqp://127.0.0.1:1?queue=a"], to=["file:out"]), "--live", status=1
    )


def test_try_calls_a_service_only_on_request(tried, make_webhook, tmp_path):
    service = make_webhook((200, b'{"error":false,"message":"ok","data":{"b":1.0},"c":2}', {}))
    flow = action(steps=["call geo"], to=["file:out"]) + action("geo", url=[service.url])
    assert "--answer" in tried(flow, stdin='{"a":1}', status=1)
    assert '{"a":1,"z":5}' in tried(flow, "--answer", '{"z":5}', stdin='{"a":1}')
    assert service.requests == []
    assert '{"a":1,"c":2,"b":1.0}' in tried(flow, "--call", stdin='{"a":1}')
    assert run_steps(tmp_path, ['{"a":1}'], "call geo").stdout == '{"a":1,"c":2,"b":1.0}\n'


def test_a_destinations_own_shape_is_shown_and_warned_of(tried, tmp_path):
    flow = action(
        shape="json_remove(payload, '$.password')",
        to=[{"url": "file:out", "shape": "json_object('all', json(payload))"}],
    )
    assert tried(flow, stdin='{"password":1}') == '{"all":{"password":1}}\n'
    done = run_cli("check-config", cwd=tmp_path)
    assert "its own shape replaces the action's" in done.stdout + done.stderr


@pytest.mark.parametrize(
    ("expression", "result"),
    [
        ("payload ->> '$.long'", "0.12345678901234567"),
        ("json_extract(payload, '$.paid')", "true"),
        ("(payload ->> 'n') / 2", "0.5"),
        ("(SELECT sum(value) FROM json_each(payload, '$.list'))", "3"),
    ],
)
def test_shape_means_what_a_step_means(tmp_path, expression, result):
    message = '{"n":1,"list":[1,2],"long":0.12345678901234567,"paid":true}\n'
    for flag in (f"--shape=json_object('a', {expression})", f"--step=select {expression} as a"):
        assert copy(tmp_path, "-", "-", flag, stdin=message).stdout == f'{{"a":{result}}}\n'


def test_when_and_shape_read_the_action_and_a_gzip_body(serve, make_webhook):
    shaped, relayed, body = make_webhook(), make_webhook(), gzip.compress(b'{"id":7}')
    to = [
        {"url": shaped.url, "shape": "json_array(action, $.id)"},
        {"url": relayed.url, "when": "action = 'orders' AND payload ->> 'id' = 7"},
    ]
    server = serve(action(hook="open", when="action = 'orders'", to=to))
    assert server.http.post(
        "/hooks/orders", content=body, headers={"Content-Encoding": "gzip", "Content-Type": "text/plain"}
    ).is_success
    until(lambda: shaped.requests and relayed.requests, "both have the message")
    headers = shaped.requests[0]["headers"]
    assert (received(shaped), headers["content-type"], headers.get("content-encoding")) == (
        ['["orders",7]'],
        "application/json",
        None,
    )
    assert (relayed.requests[0]["body"], relayed.requests[0]["headers"]["content-encoding"]) == (body, "gzip")
