# SPDX-License-Identifier: Apache-2.0
"""Collections that another program has filled: moving them, and reading them without a full scan."""

import datetime
import hashlib

import bson
import pytest
from conftest import envelope, eventually, run_cli
from test_mongodb import SETTINGS, ready

START = datetime.datetime(2023, 11, 14, tzinfo=datetime.UTC)
CONTRACT = {"name": 1, "data": 1, "created_at": 1, "updated_at": 1}


def documents(texts):
    times = (START + datetime.timedelta(seconds=number) for number in range(len(texts)))
    return [
        {"_id": bson.ObjectId(), "name": "go", "data": text, "created_at": time, "updated_at": time}
        for text, time in zip(texts, times, strict=True)
    ]


def succeed(*arguments, settings):
    done = run_cli(*arguments, settings=settings)
    assert done.returncode == 0, done.stderr
    return done.stdout + done.stderr


def test_export_and_import_keep_the_ids_of_other_programs(log_database, tmp_path):
    logs, file = log_database.logs, tmp_path / "logs.jsonl"
    logs.insert_many(documents([f"entry {number}" for number in range(20)]))
    before = list(logs.find({}, CONTRACT).sort("_id", 1))
    succeed("export", "logs", file, settings=log_database.settings)

    assert "there already" in succeed("import", file, settings=log_database.settings)
    assert list(logs.find({}, CONTRACT).sort("_id", 1)) == before

    logs.delete_many({})
    succeed("import", file, settings=log_database.settings)
    assert list(logs.find({}, CONTRACT).sort("_id", 1)) == before


def test_a_document_that_an_earlier_release_imported_is_not_imported_again(log_database, tmp_path):
    logs, file = log_database.logs, tmp_path / "logs.jsonl"
    (original,) = documents(["entry"])
    hashed = bson.ObjectId(hashlib.sha256(str(original["_id"]).encode()).digest()[:12])
    logs.insert_one(original | {"_id": hashed, "message_id": str(original["_id"])})
    succeed("export", "logs", file, settings=log_database.settings)
    succeed("import", file, settings=log_database.settings)
    assert [document["_id"] for document in logs.find()] == [hashed]


@pytest.fixture
def indexed(make_instance, log_database):
    """A client of a logger whose collection has 20,000 common entries after three rare ones, and the database with its
    profiler on."""
    if log_database.server.is_ferretdb:
        pytest.skip("not run: FerretDB has no text index and no profiler")
    log_database.logs.insert_many(
        documents(
            ["common error_code=7", "common Hauptstraße Straße", "common needle"] + ["common error text"] * 20_000
        )
    )
    log_database.logs.insert_one({"name": "go", "data": "undated", "created_at": "never"})
    instance = ready(make_instance(settings=SETTINGS | log_database.settings).start())
    eventually(lambda: "flexi_text" in log_database.logs.index_information(), "the text index", 60)
    database = log_database.logs.database
    database.command("profile", 2)
    with instance.client() as client:
        yield client, database
    database.command("profile", 0)


def operations(database):
    fields = {"docsExamined": 1, "planSummary": 1}
    return list(
        database["system.profile"]
        .find({"ns": f"{database.name}.logs", "docsExamined": {"$exists": True}}, fields)
        .sort("$natural", 1)
    )


@pytest.mark.parametrize(
    "query, found",
    [
        ("error_code", "common error_code=7"),
        ("Straße", "common Hauptstraße Straße"),
        ("common needle", "common needle"),
    ],
)
def test_the_text_index_finds_whole_words_without_a_scan(indexed, query, found):
    client, database = indexed
    # The cursor of a page that the index has answered.
    by_words = "w" + envelope(client.get("/logs", params={"limit": 1}), 200)["next"]

    def search():
        page = envelope(client.get("/logs", params={"q": query, "cursor": by_words}), 200)
        return "_fts" in operations(database)[-1]["planSummary"] and page

    assert [entry["data"] for entry in eventually(search, "the logger uses the index")["data"]] == [found]
    assert operations(database)[-1]["docsExamined"] < 10


def test_the_last_page_finds_undated_entries_without_a_scan(indexed):
    client, database = indexed
    first = database.logs.find_one({"data": "common needle"})
    cursor = f"d{int(first['created_at'].replace(tzinfo=datetime.UTC).timestamp()) * 1000:016x}ffff{first['_id']}"
    page = envelope(client.get("/logs", params={"cursor": cursor}), 200)["data"]
    assert [entry["data"] for entry in page] == ["common Hauptstraße Straße", "common error_code=7", "undated"]
    assert operations(database)[-1]["docsExamined"] < 10
