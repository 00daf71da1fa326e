# SPDX-License-Identifier: Apache-2.0
"""Notations from Vector, Logstash and Fluent Bit either work or are reported."""

import subprocess

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import BINARY, clean_environment, run_copy
from mock_api import make_api  # noqa: F401

# ruff: noqa: F811

EVENT = b'{"t":"2026-03-04T05:06:07.250Z","id.orig_h":"10.0.0.1"}\n'


@pytest.mark.parametrize("name", ["app-%Y-%m-%d.log", "file:%{host}.log", "date=%F/{{ date($.t) }}.log"])
def test_a_placeholder_in_a_name_warns(tmp_path, name):
    assert "[placeholder-literal]" in run_copy(tmp_path, "-", name, stdin=EVENT).said


@pytest.mark.parametrize("name", ["{{ format_time($.t, '%Y-%m') }}.log", "K%F6ln.log", "file:100%25"])
def test_other_percent_signs_do_not_warn(tmp_path, name):
    assert "warning" not in run_copy(tmp_path, "-", name, stdin=EVENT).said


def test_a_template_in_a_header_warns(tmp_path, make_api):
    entry = f'url = "{make_api(lambda _: {}).url}"\nheaders.X-Title = "{{{{ $.title }}}}"'
    (tmp_path / "flexiconnect.toml").write_text(f"[[actions.alerts.to]]\n{entry}\n")
    done = subprocess.run(
        [BINARY, "check-config"], cwd=tmp_path, env=clean_environment({}), capture_output=True, text=True, check=True
    )
    assert "the header X-Title is sent with" in done.stderr


def test_a_poll_interval_in_the_query_warns(tmp_path, make_api):
    api = make_api(lambda _: [1])
    assert "[option-in-query]" in run_copy(tmp_path, api.url + "/?count=3&every=1m", "-").said


def test_a_column_without_a_type_is_listed_by_its_name(tmp_path):
    done = run_copy(tmp_path, "-", "a.db", "--create", "--table=t", stdin=b'{"closed":null,"n":1}\n')
    assert "columns closed, n integer" in done.said
