# SPDX-License-Identifier: Apache-2.0
"""`upsert=FIELDS` into MongoDB."""

import json

from change_support import mongo  # noqa: F401, I001  first: it extends the import path
from copying import run_copy


def merge(mongo, folder, fields, messages, status=0):
    lines = "\n".join(map(json.dumps, messages)).encode()
    return run_copy(folder, "-", mongo.url(folder.name, f"upsert={fields}"), stdin=lines, status=status).said


def test_a_message_is_merged_into_the_document_with_its_value(mongo, tmp_path):
    people = mongo.database[tmp_path.name]
    people.insert_one({"_id": 1, "email": "a", "name": "Ada", "plan": "free"})
    updates = [{"email": "b", "n": number} for number in range(100)]
    merge(mongo, tmp_path, "email", [{"email": "a", "plan": "$name"}, {"_id": 2, "email": "b", "x": 1}, *updates])
    assert list(people.find().sort("_id")) == [
        {"_id": 1, "email": "a", "name": "Ada", "plan": "$name"},
        {"_id": 2, "email": "b", "x": 1, "n": 99},
    ]


def test_all_fields_must_match_and_have_values(mongo, tmp_path):
    messages = [{"shop": shop, "user": {"id": 7}, "n": n} for n, shop in enumerate(["a", "b", None, "a"])]
    assert '"shop", which has no value' in merge(mongo, tmp_path, "shop,user.id", messages, status=1)
    assert [each["n"] for each in mongo.database[tmp_path.name].find().sort("shop")] == [3, 1]
