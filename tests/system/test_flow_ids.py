# SPDX-License-Identifier: Apache-2.0
"""The source option id=: duplicates are dropped and counted, and nothing else is dropped."""

import json

import pytest
from flow_support import action, append, copy, digest, expect_lines, lines, make_webhook, serve  # noqa: F401

BY_ID = action(sources=["file:in?follow=yes&id=k"], to=["file:out"])
PAIRS = [json.dumps({"k": number // 2}) for number in range(1000)]
FIRST, CHANGED = '{"k": 1, "v": "first"}', '{"k": 1, "v": "changed"}'


@pytest.mark.parametrize("destinations", [["file:out"], ["file:out?once=no", "file:second"]], ids=["one", "two"])
def test_a_copy_counts_duplicates(tmp_path, destinations):
    append(tmp_path / "in", PAIRS)
    done = copy(tmp_path, "file:in?id=k", *destinations)
    assert done.returncode == 0, done.stderr
    assert lines(tmp_path / "out") == PAIRS[::2]
    assert "0 waiting, 0 failed, 500 duplicates" in done.stderr


def test_a_later_copy_remembers_the_ids(tmp_path):
    for _ in range(2):
        append(tmp_path / "in", PAIRS)
        assert copy(tmp_path, "file:in?id=k", "file:out?once=no").returncode == 0
    assert lines(tmp_path / "out") == PAIRS[::2]


def test_a_server_counts_duplicates_also_after_a_crash(serve, tmp_path):
    append(tmp_path / "in", PAIRS)
    server = serve(BY_ID)
    server.expect_ledger(accepted=500, stored=500, duplicates=500)
    server.crash_and_restart()
    append(tmp_path / "in", PAIRS)
    server.expect_ledger(accepted=500, stored=500, duplicates=1500)
    assert lines(tmp_path / "out") == PAIRS[::2]


@pytest.mark.parametrize("same_batch", [True, False])
def test_another_payload_under_a_known_id_is_a_dead_letter_that_can_be_replayed(serve, tmp_path, same_batch):
    append(tmp_path / "in", [FIRST, CHANGED] if same_batch else [FIRST])
    server = serve(BY_ID)
    server.expect_receipt(digest("orders", "1"), "stored")
    append(tmp_path / "in", [CHANGED] if same_batch else [CHANGED, CHANGED])
    server.expect_ledger(accepted=2, stored=1, dead_lettered=1, duplicates=1)
    [letter] = server.get("/dlq")
    assert letter["id"] != digest("orders", "1")
    assert digest("orders", "1") in letter["reason"]
    server.cli("dlq", "replay", letter["id"])
    expect_lines(tmp_path / "out", [FIRST, CHANGED])
    server.expect_ledger(accepted=2, stored=2)


def test_the_dead_letter_of_a_copy_is_replayed_as_its_summary_suggests(tmp_path):
    append(tmp_path / "in", [FIRST, CHANGED])
    done = copy(tmp_path, "file:in?id=k", "file:out")
    assert (done.returncode, "1 failed" in done.stderr) == (1, True), done.stderr
    assert "--retry-failed" in done.stderr
    assert copy(tmp_path, "file:in?id=k", "file:out", "--retry-failed").returncode == 0
    assert lines(tmp_path / "out") == [FIRST, CHANGED]


@pytest.mark.parametrize("field", [{"k": ""}, {"k": None}, {}], ids=["empty", "null", "absent"])
def test_an_empty_id_is_no_id(tmp_path, field):
    rows = [json.dumps(field | {"n": number // 2}) for number in range(6)]
    append(tmp_path / "in", rows)
    done = copy(tmp_path, "file:in?id=k", "file:out")
    assert (done.returncode, "6 messages, 0 waiting, 0 failed, 0 duplicates" in done.stderr) == (0, True)
    assert lines(tmp_path / "out") == rows


def test_an_empty_csv_cell_is_no_id(tmp_path):
    append(tmp_path / "in", ["k,n", ",1", "7,2", ",3", "7,2"])
    assert copy(tmp_path, "file:in?format=csv&id=k", "file:out").returncode == 0
    assert [json.loads(line)["n"] for line in lines(tmp_path / "out")] == ["1", "2", "3"]


def test_a_new_data_folder_reads_the_same_ids(serve, make_webhook, tmp_path):
    webhook = make_webhook()
    append(tmp_path / "in", ["1", "1", "2"])
    for folder in ("first", "second"):
        server = serve(action(sources=["file:in"], to=[webhook.url, "file:out"]), FLEXI_DATA_DIR=folder)
        server.expect_ledger(stored=6)
        server.terminate()
    assert sorted(webhook.ids()) == sorted([*set(webhook.ids())] * 2)
    assert {len(bytes.fromhex(each)) for each in webhook.ids()} == {16}
    assert lines(tmp_path / "out") == ["1", "1", "2"]
