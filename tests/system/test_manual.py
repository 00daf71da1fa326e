# SPDX-License-Identifier: Apache-2.0
"""The manual's links, test names and generated pages are current, and its recipes run as written."""

import datetime
import decimal
import json
import os
import re
import shutil
import subprocess
import sys

import pytest
from conftest import BINARY, ROOT, Instance, clean_environment, eventually
from postgresql import PASSWORD
from scripted_service import Service

FENCED = re.compile(r"^ *```(\w*)\n(.*?)^ *```$", re.MULTILINE | re.DOTALL)
FOLDERS = ("docs", "examples", "src", "tests", "bench")
PAGES = sorted([*ROOT.glob("*.md"), *(page for folder in FOLDERS for page in (ROOT / folder).rglob("*.md"))])


def prose(page):
    return FENCED.sub("", page.read_text())


def anchors(page):
    return {
        re.sub(r"[^\w -]", "", title.lower()).replace(" ", "-")
        for title in re.findall(r"^#+ (.+)$", prose(page), re.MULTILINE)
    }


def links(page):
    for path, anchor in re.findall(r"\]\((?!https?:)([^)#]*)#?([^)]*)\)", prose(page)):
        yield (page.parent / path).resolve() if path else page, anchor


def test_links_and_anchors_resolve():
    broken = [
        f"{page.relative_to(ROOT)}: {target}#{anchor}"
        for page in PAGES
        for target, anchor in links(page)
        if not target.exists() or (anchor and anchor not in anchors(target))
    ]
    assert len(PAGES) > 50
    assert broken == []


def test_the_index_links_every_page():
    index = ROOT / "docs/README.md"
    assert set((ROOT / "docs").rglob("*.md")) - {target for target, _ in links(index)} == {index}


def test_pages_that_the_program_and_the_deployment_files_name_exist():
    files = [
        file for folder in ("src", "deploy", "schemas", "web") for file in (ROOT / folder).rglob("*") if file.is_file()
    ]
    named = {name.decode() for file in files for name in re.findall(rb"\bdocs/[a-z/-]+\.md", file.read_bytes())}
    assert len(named) > 10
    assert {name for name in named if not (ROOT / name).exists()} == set()


def test_each_guarantee_names_a_test_that_exists():
    cited = re.findall(
        r"`([\w/]+/test_\w+\.py)`: ((?:`\w+`(?:, )?)+)", (ROOT / "docs/reference/guarantees.md").read_text()
    )
    assert len(cited) > 15
    for file, names in cited:
        for name in re.findall(r"\w+", names):
            assert f"def test_{name}(" in (ROOT / "tests" / file).read_text()


def test_each_guarantee_names_a_unit_test_that_exists():
    cited = re.findall(r"`([A-Z]\w+)\.([A-Z]\w+)`", (ROOT / "docs/reference/guarantees.md").read_text())
    sources = "".join(file.read_text() for file in (ROOT / "src").rglob("*test.cpp"))
    assert cited
    assert [name for suite, name in cited if f"({suite}, {name})" not in sources] == []


def test_the_generated_reference_is_current(tmp_path):
    subprocess.run([sys.executable, ROOT / "tools/reference", BINARY, tmp_path], check=True, timeout=180)
    for name in ("cli.md", "connector-guarantees.md", "functions.md", "metrics.md", "warnings.md"):
        assert (tmp_path / name).read_text() == (ROOT / "docs/reference" / name).read_text(), "run `make reference`"


class Reader:
    """Follows a page in a folder of its own. A TOML block is saved as the configuration; that, or a line
    `flexiconnect`, starts the server."""

    def __init__(self, folder):
        self.folder = folder
        self.variables = {"PATH": f"{BINARY.parent}{os.pathsep}{os.environ['PATH']}"}
        self.server = None

    def start(self):
        self.server = Instance(self.folder, data_dir=self.folder / "flexiconnect-data", settings=self.variables).start()
        # With FLEXI_URL, commands would not read admin_token_file.
        self.variables["FLEXI_HTTP_LISTEN"] = f"127.0.0.1:{self.server.port}"

    def follow(self, text):
        output = ""
        for language, block in FENCED.findall(text):
            if language == "toml":
                (self.folder / "flexiconnect.toml").write_text(block)
            else:
                script = block.removesuffix("\nflexiconnect\n").replace(
                    "localhost:8080", self.server.url if self.server else ""
                )
                done = subprocess.run(
                    ["bash", "-ec", script],
                    cwd=self.folder,
                    env=clean_environment(self.variables),
                    capture_output=True,
                    text=True,
                    timeout=120,
                )
                assert done.returncode == 0, block + done.stdout + done.stderr
                output += done.stdout
            if language == "toml" or block.endswith("\nflexiconnect\n"):
                self.start()
        return output

    def cook(self, recipe, **variables):
        shutil.copytree(ROOT / "examples" / recipe, self.folder, dirs_exist_ok=True)
        self.variables |= variables
        return self.follow((self.folder / "README.md").read_text())

    def records(self, name):
        file = self.folder / name
        return [json.loads(line) for line in file.read_text().splitlines()] if file.exists() else []


@pytest.fixture
def reader(tmp_path):
    made = Reader(tmp_path)
    yield made
    if made.server:
        made.server.terminate()


@pytest.fixture
def receiver():
    made = Service()
    yield made
    made.close()


def url_of(server, database):
    return f"postgres://postgres:{PASSWORD}@127.0.0.1:{server.port}/{database}"


def test_going_to_production(reader):
    settings, commands = (
        (ROOT / "docs/deployment/production.md").read_text().partition("## Without production")[0].split("```sh", 1)
    )
    (reader.folder / "flexiconnect.toml").write_text(FENCED.search(settings)[2])
    output = reader.follow("```sh" + commands)
    assert '"error":false' in output and re.search("mail +any +keys, administrators", output)


def test_the_webhook_relay(reader, receiver):
    assert "refs/heads/main" in reader.cook("webhook-relay", APP_URL=receiver.url)
    eventually(lambda: receiver.requests and reader.records("events.jsonl"), "both destinations have it")
    assert (
        [json.loads(request["body"]) for request in receiver.requests]
        == reader.records("events.jsonl")
        == [{"ref": "refs/heads/main"}]
    )


def test_errors_from_log_files(reader, receiver):
    reader.cook("log-errors", CHAT_URL=receiver.url)
    eventually(lambda: receiver.requests, "the error is posted")
    assert [json.loads(request["body"]) for request in receiver.requests] == [{"text": "Error: payment declined"}]
    with reader.server.client() as client:
        assert client.get("/dlq").status_code == 401
        token = (reader.folder / "admin.token").read_text().strip()
        assert client.get("/dlq", headers={"Authorization": f"Bearer {token}"}).json()["data"] == []


def test_csv_to_a_table(reader, postgresql, pg_database):
    reader.cook("csv-to-table", DATABASE_URL=url_of(postgresql, pg_database.name))
    assert pg_database.run("SELECT * FROM customers ORDER BY id") == [
        (1, "Ada Lovelace", datetime.date(2026, 4, 3), decimal.Decimal("99.90")),
        (2, "Hopper; Grace", datetime.date(2025, 11, 17), None),
    ]


def test_a_database_mirror(reader, own_postgresql, postgresql, pg_database):
    own_postgresql.run("postgres", "ALTER SYSTEM SET wal_level = logical")
    own_postgresql.stop()
    own_postgresql.start()
    reader.cook(
        "database-mirror",
        SOURCE_URL=url_of(own_postgresql, "postgres"),
        MIRROR_URL=url_of(postgresql, pg_database.name),
    )
    assert pg_database.run("SELECT id, amount::text FROM payments ORDER BY id") == [(1, "17.90"), (3, "250")]
    assert own_postgresql.run("postgres", "TABLE pg_replication_slots") == []


def test_a_table_replica(reader, postgresql, pg_database):
    source = postgresql.add_database()
    reader.cook(
        "table-replica", SOURCE_URL=url_of(postgresql, source), REPLICA_URL=url_of(postgresql, pg_database.name)
    )
    postgresql.delete_database(source)
    assert pg_database.run("SELECT id, amount::text FROM invoices ORDER BY id") == [(1, "19.90"), (2, "5"), (3, "250")]
