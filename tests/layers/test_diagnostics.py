# SPDX-License-Identifier: Apache-2.0
"""Conditions have codes. The linker checks that each reported code is listed; these tests check the rest."""

import pathlib
import re

SOURCE = pathlib.Path(__file__).resolve().parents[2] / "src"


def find(pattern):
    """The matches in each source file that has any."""
    files = [file for file in SOURCE.rglob("*.[ch]pp") if not re.search(r"(test|fuzz|bench|support)$", file.stem)]
    found = {file.relative_to(SOURCE).as_posix(): re.findall(pattern, file.read_text()) for file in files}
    return {name: matches for name, matches in found.items() if matches}


def test_the_listed_codes_are_the_reported_ones():
    conditions = (SOURCE / "core/conditions.inc").read_text()
    listed = re.findall(r'FLEXI_CONDITION\("([a-z0-9-]+)"', conditions)
    reported = {code for codes in find(r'"([^" ]+)"_code\b').values() for code in codes}
    assert listed == sorted(reported)


def test_no_flow_words_a_warning_of_its_own():
    assert [name for name in find(r'[( ]"(?:: )?warning: (?!\[code)') if not name.startswith("apps/cli/")] == []


def test_no_endpoint_wraps_another():
    """A wrapper would hide the optional interfaces, which callers find with dynamic_cast."""
    endpoint = r"core::(?:Source|Destination|ObjectDestination)"
    assert find(rf"(?s)public {endpoint}\b(?:(?!\n}};).)*?\n  [\w :<]*({endpoint}[>&*] \w+_)\b") == {}


def test_no_code_looks_for_words_in_an_error():
    """These two read what SQLite and DuckDB have written, which have no code for it."""
    readers = find(r'error(?:\(\))?(?:\.|->)(?:message|detail)(?:\.(?:r?find|starts_with|ends_with)\(| [!=]= )"')
    assert set(readers) <= {"connectors/sqlite/table_writer.cpp", "formats/parquet/footer.cpp"}
