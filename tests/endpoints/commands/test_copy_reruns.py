# SPDX-License-Identifier: Apache-2.0
"""Running a copy again after its files have changed, and copying several files."""

import gzip
import shutil

import pytest
import running  # noqa: F401, I001  extends the import path
from copying import copying, json_lines, run_copy
from waiting import eventually


def numbered(first, end):
    return "".join(f"line {number}\n" for number in range(first, end))


def test_says_where_it_starts(tmp_path):
    source, out = tmp_path / "in", tmp_path / "out"
    source.write_text(numbered(0, 3))
    assert "starting from the beginning; state is kept in " in run_copy(tmp_path, "in", "out").said
    assert "already copied" in run_copy(tmp_path, "in", "out").said
    source.write_text(numbered(0, 5))
    assert "in: resuming at line 4" in run_copy(tmp_path, "in", "out").said
    assert out.read_text() == numbered(0, 5)
    out.unlink()
    assert "although out does not exist (--restart" in run_copy(tmp_path, "in", "out").said
    for times in (1, 2):
        run_copy(tmp_path, "in", "out", "--restart")
        assert out.read_text() == times * numbered(0, 5)


def test_a_new_export_over_the_old_one_is_read_whole(tmp_path):
    """Only its first row differs, and it is longer."""
    rest = "".join(f"{number},x\n" for number in range(2, 500))
    (tmp_path / "a.csv").write_text("id,v\n1,a\n" + rest)
    run_copy(tmp_path, "a.csv", "-", "out")
    run_copy(tmp_path, "a.csv?id=id", "by-id")
    (tmp_path / "a.csv").write_text("id,v\n0,a\n" + rest + "500,x\n")
    done = run_copy(tmp_path, "a.csv", "-", "out")
    assert (len(json_lines(done.stdout)), "has changed" in done.said) == (500, True)
    assert len((tmp_path / "out").read_text().splitlines()) == 999
    assert "2 written" in run_copy(tmp_path, "a.csv?id=id", "by-id").said


def replace(folder):
    shutil.copy(folder / "in", folder / "new")
    (folder / "new").rename(folder / "in")
    return "in"


def link(folder):
    (folder / "link").symlink_to("in")
    return "link"


def move(folder):
    (folder / "in").rename(folder / "moved")
    return "moved"


@pytest.mark.parametrize(
    "change", [replace, link, move, lambda folder: folder / "." / "in"], ids=["replaced", "linked", "moved", "absolute"]
)
def test_unchanged_content_resumes(tmp_path, change):
    (tmp_path / "in").write_text(numbered(0, 3))
    run_copy(tmp_path, "in", "-")
    name = change(tmp_path)
    with (tmp_path / name).open("a") as source:
        source.write(numbered(3, 4))
    assert run_copy(tmp_path, name, "-").stdout.decode() == numbered(3, 4)


@pytest.mark.parametrize("keeps_state", [True, False])
def test_a_file_recognises_its_source_from_any_directory(tmp_path, keeps_state):
    """It has more lines than the output's journal has ids."""
    (tmp_path / "in").write_text(numbered(0, 70_000))
    (tmp_path / "other").mkdir()
    run_copy(tmp_path, "in", "out", "--limit", 60_000)
    if not keeps_state:
        shutil.rmtree(tmp_path / "flexiconnect-data")
    assert "resuming at line 60001" in run_copy(tmp_path / "other", "../in", "../out").said
    assert "already copied" in run_copy(tmp_path, "in", "out").said
    assert (tmp_path / "out").read_text() == numbered(0, 70_000)


@pytest.mark.parametrize(
    ("name", "begun", "rest"),
    [
        ("a.csv", "id,name,size\n1,a,1\n2,Moni", "tor,24\n"),
        ("a.jsonl", '{"id":"1"}\n{"id":"2","name":"Moni', 'tor"}\n'),
    ],
)
def test_a_half_written_row_waits_for_its_end(tmp_path, name, begun, rest):
    (tmp_path / name).write_text(begun)
    done = run_copy(tmp_path, name, "-", status=1)
    assert (len(json_lines(done.stdout)), "the last line is incomplete" in done.said) == (1, True)
    (tmp_path / name).write_text(begun + rest)
    [row] = json_lines(run_copy(tmp_path, name, "-").stdout)
    assert (row["id"], row["name"]) == ("2", "Monitor")


def test_the_last_line_of_an_open_file_waits(tmp_path):
    with (tmp_path / "in").open("w") as writer:
        writer.write("one\ntw")
        writer.flush()
        assert run_copy(tmp_path, "in", "-", status=1).stdout == b"one\n"
        writer.write("o")
    assert run_copy(tmp_path, "in", "-").stdout == b"two\n"


@pytest.mark.parametrize(("more", "wanted"), [("\nthree\n", b"three\n"), ("o\n", b"twoo\n")])
def test_a_last_line_that_was_continued_is_read_in_full(tmp_path, more, wanted):
    (tmp_path / "in").write_text("one\ntwo")
    run_copy(tmp_path, "in", "-")
    (tmp_path / "in").write_text("one\ntwo" + more)
    assert run_copy(tmp_path, "in", "-").stdout == wanted


@pytest.mark.parametrize("source", ["exports", "exports/part-*", "file:exports/?format=auto"])
def test_several_files_are_read_in_order_and_once(tmp_path, source):
    folder = tmp_path / "exports"
    folder.mkdir()
    (folder / ".hidden").write_text("0\n")
    (folder / "part-10.jsonl.gz").write_bytes(gzip.compress(b'{"n":"10"}\n'))
    (folder / "part-2.csv").write_text("n,x\n2,a\n2\n")
    (folder / "part-1.jsonl").write_text('{"n":"1"}\n')
    done = run_copy(tmp_path, source, "-", "--discard-failed", status=1)
    assert [row["n"] for row in json_lines(done.stdout)] == ["1", "2", "10"]
    assert "exports/part-2.csv:3: " in done.said
    (folder / "part-1.jsonl.gz").write_bytes(gzip.compress((folder / "part-1.jsonl").read_bytes()))
    (folder / "part-1.jsonl").unlink()
    (folder / "part-3.json").write_text('[{"n":"3"}]')
    assert json_lines(run_copy(tmp_path, source, "-").stdout) == [{"n": "3"}]


def test_a_literal_name_wins_over_a_pattern(tmp_path):
    (tmp_path / "a[1]").write_text("literal\n")
    (tmp_path / "a1").write_text("match\n")
    assert run_copy(tmp_path, "a[1]", "-").stdout == b"literal\n"


def test_a_pattern_that_the_shell_has_expanded_is_refused(tmp_path):
    for name in ("a.csv", "b.csv"):
        (tmp_path / name).write_text("n\n1\n")
    assert "quote the pattern" in run_copy(tmp_path, "a.csv", "b.csv", "out.jsonl", status=1).said
    assert (tmp_path / "b.csv").read_text() == "n\n1\n"


@pytest.mark.long
def test_new_files_are_picked_up(tmp_path):
    out = tmp_path / "out"
    with copying(tmp_path, "drop/*.csv?follow=yes", "out") as copy:
        eventually(lambda: "waiting for it" in copy.said(), "it has started")
        (tmp_path / "drop").mkdir()
        for count, text in enumerate(["n\n1\n", "n\n2"], 1):
            (tmp_path / f"drop/{count}.csv").write_text(text)
            eventually(
                lambda count=count: out.exists() and len(out.read_text().splitlines()) == count, "the file's row"
            )
        assert copy.stop() == 0, copy.said()
    assert json_lines(out.read_bytes()) == [{"n": "1"}, {"n": "2"}]


def test_a_preview_does_not_suppress_the_copy(tmp_path):
    (tmp_path / "a.csv").write_text("a,b\n1,2\n")
    run_copy(tmp_path, "a.csv", "out.jsonl", "--peek", "--shape", "payload -> 'a'")
    run_copy(tmp_path, "a.csv", "out.jsonl")
    assert json_lines((tmp_path / "out.jsonl").read_bytes()) == ["1", {"a": "1", "b": "2"}]


def test_says_that_correcting_a_file_repeats_its_good_rows(tmp_path):
    source = tmp_path / "in.csv"
    source.write_text("id,name\n1,Ada\n2,Grace,extra\n")
    assert (
        "a correction of the file, all rows are written again, so first remove the output"
        in run_copy(tmp_path, "in.csv", "out.jsonl", status=1).said
    )
    unchanged = run_copy(tmp_path, "in.csv", "out.jsonl", status=1).said
    assert "the source has nothing new" in unchanged and "already copied" not in unchanged
    source.write_text("id,name\n1,Ada\n2,Grace\n")
    (tmp_path / "out.jsonl").unlink()
    assert "unchanged records are read again too" in run_copy(tmp_path, "in.csv", "out.jsonl", "--discard-failed").said
    assert [row["id"] for row in json_lines((tmp_path / "out.jsonl").read_bytes())] == ["1", "2"]


@pytest.mark.parametrize("flags", [["--step", "where true"], ["--when", "1"], ["--shape", "json_quote(payload)"]])
def test_changed_steps_cause_one_warning(tmp_path, flags):
    (tmp_path / "in").write_text(numbered(0, 3))
    warned = [
        "--shape has changed" in run_copy(tmp_path, "in", "out", *each).said
        for each in ([], [], flags, flags, ["--restart"])
    ]
    assert warned == [False, False, True, False, False]


@pytest.mark.parametrize(
    ("read", "write"), [("?types=n:number", ""), ("?charset=windows-1252", ""), ("", "?escape_formulas=no")]
)
def test_changed_format_options_cause_one_warning(tmp_path, read, write):
    (tmp_path / "in.csv").write_text("n,name\n1,a\n")
    plain, changed = ["in.csv", "out.csv"], [f"in.csv{read}", f"out.csv{write}"]
    runs = (plain, ["in.csv?follow=no", "out.csv"], changed, changed, [*plain, "--restart"])
    assert ["a format option has changed" in run_copy(tmp_path, *each).said for each in runs] == [
        False,
        False,
        True,
        False,
        False,
    ]


def test_the_digests_of_a_copy_keep_their_stored_format(tmp_path):
    (tmp_path / "in.csv").write_text("n,name\n1,a\n")
    run_copy(tmp_path, "in.csv?types=n:number", "out.csv?escape_formulas=no")
    [record] = json_lines(next(tmp_path.glob("**/copy.json")).read_bytes())
    assert (record["steps_digest"], record["format_digest"]) == (
        "390feabc786e369e55b904251d643b52",
        "3fac3d7da2e66135584b3f0760c223e6",
    )


@pytest.mark.parametrize("name", ["out.jsonl", "out.avro"])
def test_says_that_a_removed_output_gets_only_new_messages(tmp_path, name):
    def is_reported(count):
        (tmp_path / "in.jsonl").write_text('{"n":1}\n' * count)
        return "no longer has the messages" in run_copy(tmp_path, "in.jsonl", name, "by/{{ $.n }}.jsonl", "-").said

    assert not is_reported(1) and not is_reported(2)
    (tmp_path / name).unlink()
    assert is_reported(3) and not is_reported(4)


def test_targets_that_the_file_system_merges_cause_a_warning(tmp_path):
    """A hard link stands in for a file system that ignores case."""
    (tmp_path / "merged").mkdir()
    (tmp_path / "merged/de.jsonl").touch()
    (tmp_path / "merged/DE.jsonl").hardlink_to(tmp_path / "merged/de.jsonl")
    for folder in ("apart", "merged"):
        said = run_copy(tmp_path, "-", folder + "/{{ $.c }}.jsonl", stdin=b'{"c":"de"}\n{"c":"DE"}\n').said
        assert ("ignores case" in said) == (folder == "merged")
