# SPDX-License-Identifier: Apache-2.0
"""`parse grok`, `parse nginx` and quotes in `parse logfmt`."""

import json
import pathlib
import re

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import run_copy

ACCESS = '2001:db8::1 - ada [10/Oct/2026:13:55:36 +0000] "GET /a?b=1 HTTP/1.1" 200 - "-" "curl/8"'
SAMPLES = {
    "IP": ["10.0.0.255", "::1", "fe80::", "::ffff:1.2.3.4", "1:2:3:4:5:6:7:8", "fe80::1:abcd%eth0"],
    "IPORHOST": ["1.2.3.4.example.com", "db"],
    "TIMESTAMP_ISO8601": ["2026-12-31T23:59:60.5+01:00", "2026-04-03 15:30:00,123"],
    "LOGLEVEL": ["WARNING", "error", "Critical"],
    "URI": ["https://ada@example.com:8443/a/b.c?d=1&e"],
    "DATESTAMP": ["2026/04/03 15:30:00", "31.12.2026 01:02:03"],
    "MONTH": ["September", "Feb"],
    "MAC": ["00:1a:2B:3c:4d:5e"],
    "QS": [r'"a \" b"'],
}


def parse(folder, step, line, status=0):
    done = run_copy(folder, "-", "-", f"--step=parse {step}", stdin=line.encode(), status=status)
    return done.said if status else json.loads(done.stdout)


@pytest.mark.parametrize(
    ("step", "line", "fields"),
    [
        ("nginx", ACCESS, {"client": "2001:db8::1", "status": 200}),
        ("grok '%{COMBINEDAPACHELOG}'", ACCESS, {"clientip": "2001:db8::1", "request": "/a?b=1", "bytes": None}),
        (
            "grok '%{SYSLOGLINE}'",
            "Apr  3 15:30:00 web sshd[17]: a: b",
            {"program": "sshd", "pid": "17", "message": "a: b"},
        ),
        (r"grok '%{INT:a:int} %{NUMBER:[b][c]:float} (?<d>\w+)'", "+007 -.50 x", {"a": 7, "b.c": -0.5, "d": "x"}),
        ("grok '(%{INT:a:int}|%{WORD:a}) %{INT:b} %{INT:b}'", "x 1 2", {"a": "x", "b": ["1", "2"]}),
        (
            "logfmt",
            r"""a='it's "x" y=1' b='' c='90s d='e\' f'""",
            {"a": 'it\'s "x" y=1', "b": "", "c": "'90s", "d": "e' f"},
        ),
    ],
)
def test_lines_become_fields(tmp_path, step, line, fields):
    assert parse(tmp_path, step, line).items() >= fields.items()


@pytest.mark.parametrize("name", SAMPLES)
def test_a_pattern_takes_the_whole_value(tmp_path, name):
    found = parse(
        tmp_path, "grok '" + f"%{{{name}:v}}[^|]*[|]" * len(SAMPLES[name]) + "'", " |".join([*SAMPLES[name], ""])
    )["v"]
    assert (found if isinstance(found, list) else [found]) == SAMPLES[name]


def test_every_pattern_is_valid(tmp_path):
    source = pathlib.Path(__file__).parents[3] / "src/formats/fields/grok_patterns.cpp"
    names = re.findall(r'\{"(\w+)",', source.read_text())
    assert parse(tmp_path, "grok '" + "|".join(f"%{{{name}:v}}" for name in names) + "'", "word")["v"] == "word"


@pytest.mark.parametrize(
    ("pattern", "said"),
    [
        ("%{NUMBR:a}", "did you mean NUMBER"),
        ("%{INT:a", "without its }"),
        ("%{INT}", "with fields"),
        ("%{INT:a:date}", "int or float"),
        ("%{NUMBER:a:int}", "use the type float"),
        ("%{IP:a}", "does not match"),
    ],
)
def test_mistakes_are_named(tmp_path, pattern, said):
    assert said in parse(tmp_path, f"grok '{pattern}'", "1.2.3.456 std::cout", status=1)
