# SPDX-License-Identifier: Apache-2.0
"""An address that can't be says so at once."""

import subprocess

import pytest
import running  # noqa: F401, I001  where the next ones are
from program import BINARY, clean_environment, run_cli


@pytest.mark.parametrize(
    ("source", "destination", "said"),
    [
        ("orders.jsonl", "-", "orders.jsonl: can't be read: No such file or directory"),
        ("a.csv?delimeter=;", "-", "did you mean delimiter?"),
        ("file:a?skip=1", "-", "add format=csv"),
        ("a.csv?types=total", "-", "write COLUMN:TYPE"),
        ("file:a", "file:./a", "is also a source of this action"),
        ("*.csv", "all.csv", "would be read again"),
        ("gopher://host/x", "-", "cannot be a source: a source begins with "),
        ("postgress://host/x/t", "-", "cannot be a source (did you mean postgres?)"),
        ("-", "gopher://host/x", "cannot be a destination: a destination begins with "),
        ("file:a?folow=yes", "-", 'has no option "folow": the options are '),
        ("file:a", "file:a", "is also a source of this action"),
    ],
)
def test_is_refused(source, destination, said, tmp_path):
    run = subprocess.run(
        [BINARY, "copy", source, destination],
        cwd=tmp_path,
        env=clean_environment({}),
        capture_output=True,
        text=True,
        timeout=20,
    )
    assert run.returncode == 1
    assert said in run.stderr


@pytest.mark.parametrize(
    "password", ["Tr0ub/dor3", "Tr0ub@dor3/xy", "Tr0ub@dor3?xy", "Tr0ub/dor3?x=y", "Tr0ub?dor3", "Tr0ub#dor3"]
)
@pytest.mark.parametrize("scheme", ["postgres", "redis", "https"])
def test_no_part_of_a_password_without_escapes_is_shown(scheme, password, tmp_path):
    url = f"{scheme}://app:{password}@127.0.0.1:1/shop/orders"
    (tmp_path / "flexiconnect.toml").write_text(f'[actions.orders]\nto = ["{url}"]\n')
    for arguments, folder in ((["check-config"], tmp_path), (["copy", "-", url], tmp_path.parent)):
        run = subprocess.run(
            [BINARY, *arguments],
            cwd=folder,
            env=clean_environment({}),
            input="",
            capture_output=True,
            text=True,
            timeout=20,
        )
        assert (run.returncode, "in user and password write %" in run.stderr) == (1, True), run.stderr
        assert not any(part in run.stderr + run.stdout for part in ("Tr0ub", "dor3"))


@pytest.mark.parametrize("command", ["copy", "mirror"])
def test_a_jdbc_url_is_refused_without_its_password(command, tmp_path):
    said = run_cli(
        command, "jdbc:mysql://me:secret@db.test/shop", tmp_path / "out.db", "--data-dir", tmp_path / "data"
    ).stderr
    assert 'remove "jdbc:"' in said and "secret" not in said
