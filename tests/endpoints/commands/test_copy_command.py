# SPDX-License-Identifier: Apache-2.0
"""The flags, messages and exit codes of `copy`, and the commands beside it."""

import contextlib
import json
import os
import pathlib
import pty
import subprocess

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from flow_support import REJECTED, UNAVAILABLE, make_webhook, received  # noqa: F401
from program import BINARY, clean_environment, run_cli
from waiting import eventually


def shell(folder, command):
    done = subprocess.run(
        ["bash", "-c", command],
        cwd=folder,
        env=clean_environment({"F": BINARY}),
        capture_output=True,
        text=True,
        timeout=60,
    )
    return done.stdout


def test_the_summary_counts_everything(tmp_path):
    (tmp_path / "in").write_text('{"k":1,"n":5}\n{"k":1,"n":5}\n{"k":2,"n":0}\n{"k":3,"n":7}\nno JSON\n')
    arguments = ("in?id=k", "out", "--when", "payload ->> '$.n' > 1", "--shape", "payload -> '$.n'")
    summary = json.loads(run_copy(tmp_path, *arguments, "--json", status=1).stdout)
    assert {
        "end": "complete",
        "read": 5,
        "written": 2,
        "filtered": 1,
        "duplicates": 1,
        "failed": 1,
        "waiting": 0,
    }.items() <= summary.items()
    assert (tmp_path / "out").read_text() == "5\n7\n"
    assert (
        "5 messages, 0 waiting, 1 failed, 1 duplicate (5 read, 2 written, 1 filtered)"
        in run_copy(tmp_path, *arguments, "--restart", status=1).said
    )


@pytest.mark.parametrize(
    ("source", "destination"),
    [("missing.csv", "out"), ("file:missing/", "out"), ("*.none", "out"), ("in", "missing/"), ("in", ".")],
)
def test_a_missing_file_or_folder_ends_it(tmp_path, source, destination):
    (tmp_path / "in").write_text("1\n")
    assert "flexiconnect: " in run_copy(tmp_path, source, destination, status=1).said
    assert run_cli("copies", "--json", cwd=tmp_path).stdout == "[]\n"


def test_an_interrupted_copy_fails_and_resumes(tmp_path, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    (tmp_path / "in").write_text("1\n")
    with copying(tmp_path, "in", webhook.address) as copy:
        eventually(lambda: webhook.requests, "it has tried")
        assert copy.stop() == 1
    assert "1 waiting" in copy.said()
    [saved] = json.loads(run_cli("copies", "--json", "--data-dir", "data", cwd=tmp_path).stdout)
    refused = run_cli("copies", "remove", saved["id"], "--data-dir", "data", cwd=tmp_path)
    assert (saved["waiting"], refused.returncode, "--force" in refused.stderr) == (1, 1, True)
    webhook.always = None
    (tmp_path / "in").unlink()
    assert "1 written" in run_copy(tmp_path, "in", webhook.address, "--data-dir", "data", status=1).said


def test_a_broken_pipe_ends_it_and_leaves_nothing(tmp_path):
    (tmp_path / "a").write_text("".join(f"line {number}\n" for number in range(100_000)))
    for command in ("$F copy a - | head -1", "$F copy - - < a | head -1", "$F copy 'a?follow=yes' - | head -1") * 2:
        assert shell(tmp_path, command + "; echo ${PIPESTATUS[0]}") == "line 0\n141\n"
    assert shell(tmp_path, "echo fresh | $F copy - - | $F copy - -") == "fresh\n"


def test_the_advice_for_failed_messages_works(tmp_path, make_webhook):
    webhook = make_webhook(REJECTED)
    (tmp_path / "in").write_text('{"n": 1}\n')
    said = run_copy(tmp_path, "in", webhook.address, status=1).said
    assert all(flag in said for flag in ("--rejects FILE", "--retry-failed", "--discard-failed", "in:1: "))
    said = run_copy(tmp_path, "in", webhook.address, "--rejects", "rejects", status=1).said
    assert "--rejects FILE" not in said and "with --retry-failed" in said
    assert [reject["payload"] for reject in json_lines((tmp_path / "rejects").read_bytes())] == [{"n": 1}]
    webhook.always = None
    run_copy(tmp_path, "in", webhook.address, "--retry-failed")
    assert received(webhook) == ['{"n": 1}'] * 2

    webhook.always = REJECTED
    run_copy(tmp_path, "in", webhook.address, "--restart", status=1)
    run_copy(tmp_path, "in", webhook.address, "--discard-failed")
    run_copy(tmp_path, "in", webhook.address)


def test_rejects_never_overwrites_an_input_or_output(tmp_path):
    (tmp_path / "in").write_text("1\n")
    for name in ("in", "out"):
        assert "--rejects names" in run_copy(tmp_path, "in", "out", "--rejects", name, status=1).said


def test_failed_messages_that_fill_the_quota_end_it(tmp_path):
    (tmp_path / "a.csv").write_text("a,b\n" + "1,2\n" * 50 + "1\n" * 30)
    done = run_cli("copy", "a.csv", "out", cwd=tmp_path, settings={"FLEXI_QUEUE_MAX_MESSAGES": 10})
    assert (done.returncode, "queue.max_messages" in done.stderr) == (1, True)


def test_saved_copies_are_listed_and_removed(tmp_path):
    (tmp_path / "in").write_text("1\n")
    run_copy(tmp_path, "in", "-")
    listing = run_cli("copies", cwd=tmp_path).stdout
    assert f"{tmp_path}/in → -" in listing
    assert run_cli("copies", "remove", "../copies", cwd=tmp_path).returncode == 1
    assert run_cli("copies", "remove", listing.split()[0], cwd=tmp_path).returncode == 0
    assert run_copy(tmp_path, "in", "-").stdout == b"1\n"


def test_a_terminal_shows_a_bar_with_the_time_left(tmp_path, make_webhook):
    webhook = make_webhook(UNAVAILABLE)
    webhook.script.append((200, b"", {}))
    (tmp_path / "in").write_text("1\n2\n")
    screen, terminal = pty.openpty()
    process = subprocess.Popen(
        [BINARY, "copy", "in", webhook.address], cwd=tmp_path, env=clean_environment({}), stderr=terminal
    )
    os.set_blocking(screen, False)
    shown = bytearray()

    def has_bar():
        with contextlib.suppress(BlockingIOError):
            shown.extend(os.read(screen, 4096))
        return b"[##########          ] 50%, " in shown and b" s left, " in shown and b"/s, 2 read, 1 waiting" in shown

    try:
        eventually(has_bar, "the bar", seconds=20)
    finally:
        process.kill()
        process.wait()
        os.close(screen)
        os.close(terminal)


def test_connectors_describe_themselves():
    assert "kafka" in run_cli("connectors").stdout
    shown = run_cli("connectors", "postgresql").stdout
    assert all(word in shown for word in ("upsert", "cursor", "Guarantees"))
    assert "did you mean redis?" in run_cli("connectors", "rediz").stderr
    action, *others = json.loads(run_cli("connectors", "--json").stdout)
    assert (action["name"], action["destination"]) == ("action", [])
    for connector in others:
        role = "destination" if connector["name"] in ("log", "mail", "opensearch") else "source"
        assert len(connector[role]) > 1, connector["name"]
        assert connector["order"] and all(
            f"as_{side}" in connector for side in ("source", "destination") if side in connector
        ), connector["name"]
    page = pathlib.Path(__file__).resolve().parents[3] / "docs/reference/connector-options.md"
    assert run_cli("connectors", "--page").stdout == page.read_text(), "run `make reference`"


@pytest.mark.parametrize(
    ("name", "content"), [("out.csv", "a\n1\n".encode("utf-16")), ("out.json", b'{"a": 1}'), ("out.json", b"[1, 2]")]
)
def test_an_output_that_cannot_be_appended_to_ends_it(tmp_path, name, content):
    (tmp_path / "in").write_text('{"a":2}\n')
    (tmp_path / name).write_bytes(content)
    assert "name another file" in run_copy(tmp_path, "in", name, status=1).said
    assert (tmp_path / name).read_bytes() == content


def test_an_output_that_is_not_created_is_named(tmp_path):
    (tmp_path / "in.csv").write_text("id,name\n")
    assert "out.jsonl was not created" in run_copy(tmp_path, "in.csv", "out.jsonl").said


def test_a_quoted_name_in_a_filter_is_refused(tmp_path):
    done = run_copy(tmp_path, "-", "-", "--when", '"total" > 100', stdin=b'{"total":1}\n', status=1)
    assert (done.stdout, "a field is written $.total" in done.said) == (b"", True), done.said
