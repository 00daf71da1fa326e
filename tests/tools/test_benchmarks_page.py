# SPDX-License-Identifier: Apache-2.0
"""The benchmarks page holds one run, and its chart includes the races that are lost."""

import importlib
import pathlib
import xml.etree.ElementTree as ET

import pytest

COPIES = "| copy | ratio |\n|---|---|\n| a & b | 0.25 × `psql`, 2.00 × mq-bridge, 0.50 × file → file |\n\n"
CHANGES = "| flow; peer | × peer |\n|---|---|\n| syslog; rsyslog | 1.50 |\n\n"
ROUTES = [("A → B", "0.50"), ("B → A", "2.00"), ("A with gaps → B", "0.70")]
MATRIX = "### Tables\n\n" + "".join(f"| {route} | 9 | 9 | {ratio} × DuckDB |\n" for route, ratio in ROUTES)
COPY_MATRIX = "### Copies\n\n| A → B | 9 | 9 | 0.10 × DuckDB |\n\n"
PARTS = ["sync_matrix", "matrix", "copies", "changes"]


def test_only_a_complete_run_of_one_program_is_written(tmp_path, monkeypatch):
    monkeypatch.syspath_prepend(pathlib.Path(__file__).resolve().parents[2] / "bench")
    page, file = importlib.import_module("page"), tmp_path / "page.md"
    file.write_text(f"title\n{page.BEGIN}former\n{page.END}method\n")
    (tmp_path / "flexiconnect").write_text("first")
    (page.Results(tmp_path).folder / "copies").write_text(COPIES)
    (tmp_path / "flexiconnect").write_text("second")
    results = page.Results(tmp_path)
    (results.folder / "changes").write_text(CHANGES)
    (results.folder / "sync_matrix").write_text(MATRIX)
    (results.folder / "matrix").write_text(COPY_MATRIX)
    with pytest.raises(SystemExit, match=r"no result: copies$"):
        results.write(file, PARTS)
    assert "former" in file.read_text()

    (results.folder / "copies").write_text(COPIES)
    results.write(file, PARTS)
    assert "former" not in file.read_text()
    assert file.read_text().endswith(f"{COPY_MATRIX}{COPIES}{CHANGES}{page.END}method\n")
    labels = [shape.text for shape in ET.parse(tmp_path / "page.svg").getroot() if shape.text]
    assert labels[3:] == ["a & b (mq-bridge)", "2.00 ×", "syslog (rsyslog)", "1.50 ×", "a & b (psql)", "0.25 ×"]
    cells = {shape.text: shape for shape in ET.parse(tmp_path / "matrix.svg").getroot() if "×" in (shape.text or "")}
    assert list(cells) == ["0.50 ×", "2.00 ×"]
    assert float(cells["0.50 ×"].get("x")) > float(cells["2.00 ×"].get("x"))
    assert float(cells["0.50 ×"].get("y")) < float(cells["2.00 ×"].get("y"))
