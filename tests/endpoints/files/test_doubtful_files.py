# SPDX-License-Identifier: Apache-2.0
"""Input files whose rows could be missed without an error."""

import running  # noqa: F401, I001  extends the import path
from copying import append_lines, copying, json_lines, run_copy
from waiting import eventually


def test_a_header_that_looks_like_data(tmp_path):
    for text, warns in {
        b"18.09.2017;SHOP;-33,87\n19.09.2017;RENT;-1.500,00\n": True,
        b"SHOP,-33.87\nRENT,1.5\n": True,
        b"shop;18.09.2017;19.09.2017\nA;1,5;2\n": False,
    }.items():
        assert (
            "warning: [csv-header-doubtful]" in run_copy(tmp_path, "file:-?format=csv", "-", stdin=text).said
        ) == warns


def test_the_advice_on_a_doubtful_header_gives_the_rows(tmp_path):
    for advice, text in {
        "skip=1": b"Who\t\tWhat\t\na\tb\tc\td\n1\t2\t3\t4\n",
        "delimiter=;": b"a;b;c;d\n1;2;3;4\n",
    }.items():
        assert f"add ?{advice}" in run_copy(tmp_path, "file:-?format=tsv", "-", stdin=text).said
        done = run_copy(tmp_path, f"file:-?format=tsv&{advice}", "-", "--strict", stdin=text)
        assert json_lines(done.stdout) == [{"a": "1", "b": "2", "c": "3", "d": "4"}]


def test_rows_that_leave_out_their_last_cells(tmp_path):
    text = b"a,b,c\n1,2\n3,4\n5\n6,7,8\n"
    assert "short_rows=yes" in run_copy(tmp_path, "file:-?format=csv&skip=0", "-", stdin=text, status=1).said
    done = run_copy(tmp_path, "file:-?format=csv&short_rows=yes", "-", "--strict", stdin=text)
    rows = [[row[name] for name in "abc"] for row in json_lines(done.stdout)]
    assert rows == [["1", "2", None], ["3", "4", None], ["5", None, None], ["6", "7", "8"]]


def test_stray_quotes_do_not_merge_tsv_rows(tmp_path):
    def cells(text, options=""):
        done = run_copy(tmp_path, "file:-?format=tsv" + options, "-", stdin=b"n\tv\n" + text)
        return [row["v"] for row in json_lines(done.stdout)]

    assert cells(b'1\t"a\n2\tb\n3\t5"\n') == ['"a', "b", '5"']
    unclear = b'1\t"a\n2\t5"\n'
    assert cells(unclear) == ['"a', '5"']
    for text, warns in {unclear: True, b'"1\ta\n2\t5"\n': False, b'1\t"a\n2"\t5\n': False}.items():
        done = run_copy(tmp_path, "file:-?format=tsv", "-", stdin=b"n\tv\n" + text)
        assert ["\t".join(row.values()) for row in json_lines(done.stdout)] == text.decode().splitlines()
        assert ("[csv-quotes-doubtful]" in done.said) == warns
    assert cells(b'0\t"x\ny"\n' + unclear) == ["x\ny", "a\n2\t5"]
    assert cells(unclear, "&quotes=no") == ['"a', '5"']
    assert cells(unclear, "&escape=none") == ["a\n2\t5"]


def test_a_lookup_in_a_pattern_notices_a_new_file(tmp_path):
    def has_found(name):
        append_lines(tmp_path / "in.jsonl", [b'{"k":"1"}', b'{"k":"2"}'])
        return (tmp_path / "out.jsonl").exists() and name in (tmp_path / "out.jsonl").read_text()

    (tmp_path / "t1.csv").write_text("k,name\n1,Ada\n")
    with copying(tmp_path, "in.jsonl?follow=yes", "out.jsonl", steps=["lookup $.k in 't*.csv' by k optional"]):
        eventually(lambda: has_found("Ada"), "the first file is used")
        (tmp_path / "t2.csv").write_text("k,name\n2,Alan\n")
        eventually(lambda: has_found("Alan"), "the new file is used")
