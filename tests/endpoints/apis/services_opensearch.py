# SPDX-License-Identifier: Apache-2.0
"""docs/connectors/opensearch.md on a real server. `make test-services` runs it on OpenSearch and on Elasticsearch."""

import decimal
import json
import pathlib
import random
import sys
import threading

import pytest
import search_server
from change_support import logical_server, shop  # noqa: F401
from copying import copying, kill_behind_a_delivery, run_copy
from flow_support import action, append
from mock_api import make_api  # noqa: F401
from payloads import message_of, payload_of
from system import Message
from waiting import eventually

sys.path.insert(0, str(pathlib.Path(__file__).parents[2] / "cluster"))

from cluster_support import cluster  # noqa: E402, F401


@pytest.fixture(scope="module")
def search(tmp_path_factory):
    server = search_server.Server(tmp_path_factory.mktemp("search"))
    server.start()
    yield server
    server.kill()


def load(folder, url, *records, failed=0):
    done = run_copy(
        folder,
        "-",
        url,
        stdin="".join(json.dumps(record) + "\n" for record in records).encode(),
        status=int(failed > 0),
    )
    assert f" {failed} failed" in done.said
    return done.said


def change(op, key=None, table="t", **after):
    return {
        "op": op,
        "key": key,
        "after": after,
        "source": {"connector": "postgresql", "schema": "public", "table": table},
    }


def test_the_example_is_killed_and_ends_equal(search, shop, make_api, tmp_path):
    """Each kill comes while a request is held back. It is applied either before the next run, or after all later
    changes."""
    rng, held, late = random.Random(1), threading.Event(), []
    shop.sql(
        "CREATE TABLE products (id int PRIMARY KEY, price numeric, details jsonb, manual jsonb); ALTER TABLE products ALTER manual SET STORAGE EXTERNAL"
    )
    insert = """INSERT INTO products SELECT n, 19.90, '{}', jsonb_build_object('text', repeat(md5(random()::text) || ' ', 100), 'n', 0.12345678901234567890)
                FROM generate_series(%s, %s) n ON CONFLICT (id) DO UPDATE SET manual = excluded.manual"""
    shop.sql(insert, 0, 200)
    search.create("products")
    search.call("PUT", "products/_settings", {"gc_deletes": "1h"})

    def forward(request):
        if request.path == "/_bulk" and held.is_set():
            late.append(request)
            return 504, b"", {}
        return *search.send(request.method, request.target, request.body), {}

    def work():
        for _ in range(15):
            first = rng.randrange(200)
            shop.sql(
                "UPDATE products SET price = price + 1, details = jsonb_build_object('k' || %s, 1) WHERE id / 20 = %s / 20",
                first % 5,
                first,
            )
            shop.sql(rng.choice([insert, "DELETE FROM products WHERE id BETWEEN %s AND %s"]), first, first + 5)

    def rows():
        return {
            str(key): json.loads(row, parse_float=decimal.Decimal)
            for key, row in shop.sql("SELECT id, to_jsonb(p)::text FROM products p")
        }

    addresses = (shop.url("?changes=products"), f"opensearch://{make_api(forward).host}/products?apply=changes")
    for kill in range(4):
        with copying(tmp_path, *addresses) as copy:
            eventually(lambda: search.documents("products") == rows(), "the index equals the table")
            count = len(late)
            held.set()
            if kill == 2:
                shop.sql(f"TRUNCATE products; {insert}", 50, 150)
            work()
            eventually(lambda count=count: len(late) > count, "a request is in flight")
            copy.kill()
        held.clear()
        if kill % 2:
            forward(late[-1])
        work()
    with copying(tmp_path, *addresses, "--drain") as copy:
        copy.finish()
    assert search.documents("products") == rows()
    for request in late:
        forward(request)
    assert search.documents("products") == rows()


def test_only_the_refused_documents_fail(search, tmp_path):
    search.create("typed", dynamic="strict", properties={"n": {"type": "integer"}, "k": {"type": "keyword"}})
    refused = [
        {"n": "x"},
        {"other": 1},
        {"k": "x" * 40_000},
        {"k": "x" * (9 << 20)},
        {"_id": ""},
        {"_id": "x" * 513},
        {"_index": "x"},
        [1],
    ]
    said = load(
        tmp_path,
        search.url("typed"),
        {"_id": 'a/"ä', "n": 1},
        *refused,
        {"_id": {"$oid": "ab" * 12}, "n": 2},
        failed=len(refused),
    )
    assert "failed to parse field [n]" in said
    assert search.documents("typed") == {'a/"ä': {"n": 1}, "ab" * 12: {"n": 2}}


def test_values_come_back_unchanged(search, tmp_path):
    messages = [Message(bytes(range(256)), key=b"k", headers=(("h", b"v"),)), Message(b"[1.10]")]
    run_copy(
        tmp_path,
        "-",
        search.url("payloads?payload=p"),
        stdin="".join(payload_of(message) + "\n" for message in messages).encode(),
    )
    assert [message_of(document["p"]) for document in search.documents("payloads").values()] == messages
    text = '{"a": 1,\r\n "b": "x\\n😀", "c": [\n0.12345678901234567890]}'
    load(tmp_path, search.url("exact?key=a,b"), {"$message": {"text": text}})
    assert search.documents("exact") == {'[1,"x\\n😀"]': json.loads(text, parse_float=decimal.Decimal)}


def test_indexes_of_tables_and_templates(search, tmp_path):
    search.call("PUT", f"one/_doc/1?version_type=external&version={2**60}", {"v": "from a faster clock"})
    document = {
        "op": "c",
        "key": {"_id": "7"},
        "after": {"_id": "7", "v": 3},
        "source": {"connector": "mongodb", "collection": "two"},
    }
    changes = [
        change("t", table="absent"),
        change("d", {"id": 1}, "manual"),
        change("c", {"id": 1}, "one", v="new"),
        document,
        change("t", table="*"),
    ]
    load(tmp_path, search.url("?apply=changes"), *changes, failed=1)
    assert (search.documents("one"), search.documents("two")) == ({"1": {"v": "new"}}, {'"7"': {"v": 3}})
    assert 'without "big"' in load(
        tmp_path, search.url("one?apply=changes"), change("u", {"id": 2}) | {"unchanged": ["big"]}
    )
    load(
        tmp_path,
        search.url("{{ $.to }}"),
        *({"to": name} for name in ("manual", ".tasks", "A", "a,b", "routed")),
        failed=4,
    )
    assert list(search.documents("routed").values()) == [{"to": "routed"}]


def resume(folder, url, *changes):
    """What the next run of one copy says."""
    append(folder / "in.jsonl", map(json.dumps, changes))
    (folder / "copy.log").unlink(missing_ok=True)
    with copying(folder, "in.jsonl", url) as copy:
        copy.wait(60)
        return copy.said()


def test_a_deleted_index_is_reported(search, tmp_path):
    url, warning = search.url("lost?apply=changes"), "was deleted or replaced"
    assert warning not in resume(tmp_path, url, change("c", {"id": 1}))
    search.call("DELETE", "lost")
    with copying(tmp_path, "in.jsonl?follow=yes", url) as copy:
        for count in (1, 2):  # while it was stopped, and while it runs
            append(tmp_path / "in.jsonl", [json.dumps(change("u", {"id": count}))])
            eventually(lambda count=count: copy.said().count(warning) == count, "it warns")
            search.call("DELETE", "lost")
    search.call("PUT", "rebuilt", {"aliases": {"lost": {}}})
    assert warning not in resume(tmp_path, url, change("c", {"id": 3}))


def test_a_large_column_of_a_refused_change_is_reported(search, tmp_path):
    url, partial = search.url("toast?apply=changes"), {"unchanged": ["big"]}
    search.create("toast", properties={"n": {"type": "integer"}})
    refused = [
        change("u", {"id": 1}, n="x", big="new"),
        change("u", {"id": 2}, n="x") | partial,
        change("u", {"id": 3}, n="x", big="new"),
    ]
    resume(tmp_path, url, change("c", {"id": 2}, big="old"))
    resume(tmp_path, url, change("c", {"id": 1}, big="old"), *refused)
    said = resume(
        tmp_path,
        url,
        change("u", {"id": 3}, big="newer"),
        *(change("u", {"id": key}, n=1) | partial for key in (1, 2, 3)),
    )
    assert 'toast/1 may have an outdated "big"' in said
    assert said.count("may have an outdated") == 1


def test_a_truncate_of_a_shared_index(search, tmp_path):
    load(tmp_path, search.url("shared?apply=changes&truncate=no"), change("c", {"id": 1}), change("t", table="other"))
    assert search.documents("shared") == {"1": {}}
    assert "add truncate=no" in load(tmp_path, search.url("shared?apply=changes"), change("t"))


def test_a_truncate_of_several_pages(search, tmp_path):
    load(
        tmp_path,
        search.url("large?apply=changes"),
        *(change("c", {"id": n}) for n in range(12_000)),
        change("t"),
        change("c", {"id": 7}),
    )
    assert search.documents("large") == {"7": {}}


def test_a_data_stream_has_each_message_once(search, tmp_path):
    if search_server.PRODUCT != "opensearch":
        pytest.skip("its data streams are a module that Maven does not have")
    search.call("PUT", "_index_template/stream", {"index_patterns": ["stream"], "data_stream": {}})
    append(tmp_path / "in.jsonl", ['{"@timestamp":"2026-01-01"}'] * 2)
    for flags in ([], ["--restart"]):
        run_copy(tmp_path, "in.jsonl", search.url("stream"), *flags)
    assert len(search.documents("stream")) == 2


@pytest.mark.parametrize("name", ["rolled-alias", "rolled-stream"])
def test_a_kill_before_a_rollover_doubles_nothing(search, tmp_path, name):
    if name == "rolled-alias":
        search.call("PUT", "rolled-000001", {"aliases": {name: {"is_write_index": True}}})
    elif search_server.PRODUCT == "opensearch":
        search.call("PUT", f"_index_template/{name}", {"index_patterns": [name], "data_stream": {}})
        search.call("PUT", f"_data_stream/{name}")
    else:
        pytest.skip("its data streams are a module that Maven does not have")

    def after_a_rollover(*arguments):
        search.call("POST", f"{name}/_rollover")
        return copying(*arguments)

    kill_behind_a_delivery(tmp_path, search.url(name), [b'{"@timestamp":"2026-01-01"}'] * 30, run=after_a_rollover)
    assert len(search.documents(name)) == search.call("GET", f"{name}/_count")["count"] == 30


def alias(verb, index):
    return "POST", "_aliases", {"actions": [{verb: {"indices": index, "alias": "aliased"}}]}


def shard_limit(limit):
    return "PUT", "_cluster/settings", {"persistent": {"cluster.max_shards_per_node": limit}}


FAULTS = {
    "closed": ([("PUT", "closed"), ("POST", "closed/_close")], "index_closed", ("POST", "closed/_open")),
    "blocked": (
        [("PUT", "blocked", {"settings": {"blocks.write": True}})],
        "cluster_block",
        ("PUT", "blocked/_settings", {"blocks.write": False}),
    ),
    "manual-one": ([], "no such index", ("PUT", "manual-one")),
    "piped?pipeline=p": ([], "does not exist", ("PUT", "_ingest/pipeline/p", {"processors": []})),
    "aliased": ([("PUT", "a1"), ("PUT", "a2"), alias("add", ["a1", "a2"])], "no write index", alias("remove", ["a2"])),
    "limited": ([shard_limit(1)], "shards open", shard_limit(None)),
}


@pytest.mark.parametrize("index", FAULTS)
def test_messages_wait_for_a_fault_of_the_index(search, tmp_path, index):
    causes, said, remedy = FAULTS[index]
    for call in causes:
        search.call(*call)
    append(tmp_path / "in.jsonl", ["{}"])
    with copying(tmp_path, "in.jsonl", search.url(index)) as copy:
        eventually(lambda: said in copy.said(), f"it says {said}")
        search.call(*remedy)
        copy.finish()
    assert len(search.documents(index.partition("?")[0])) == 1


def test_a_cluster_polls_an_api_into_an_index(search, cluster, make_api):
    items = []
    api = make_api(lambda request: items[int(request.query.get("from", 0)) :][:10])
    search.create("polled")

    def add_and_compare():
        items.extend([{"n": len(items) + number} for number in range(25)])
        eventually(lambda: list(search.documents("polled").values()) == items, "each item is stored once")

    source = {"name": "api", "url": f"{api.url}#every=100ms&offset_param=from"}
    cluster.start(action(sources=[source], to=[{"name": "index", "url": search.url("polled")}]), count=2)
    add_and_compare()
    cluster.replace(cluster.owner("orders@api"), add_and_compare)
    cluster.settle()
    cluster.freeze(cluster.owner("orders@index"), add_and_compare)
    add_and_compare()


def matching(search, index, **query):
    search.call("POST", f"{index}/_refresh")
    return sorted(hit["_id"] for hit in search.call("POST", f"{index}/_search", {"query": query})["hits"]["hits"])


def field_types(search, index):
    _, newest = max(search.call("GET", f"{index}/_mapping").items())
    return {name: field.get("type") for name, field in newest["mappings"]["properties"].items()}


def test_types_of_cells_survive(search, tmp_path):
    header, options = "id;price;zip;code;at;late;note\n", "?types=zip:text,code:text&decimal=,&dates=dmy"
    (tmp_path / "a.csv").write_text(header + "1;9;10115;2026-04-03;03.04.2026 17:30;;x\n2;100;80331;2026-04-04;;;\n")
    (tmp_path / "b.csv").write_text(header + "3;50,50;01067;none;01.05.2026;5;\n4;n/a;1;x;;;\n")
    run_copy(tmp_path, "a.csv" + options, search.url("cells?key=id"), "--strict")
    said = run_copy(tmp_path, "b.csv" + options, search.url("cells?key=id")).said
    assert '"n/a" is not indexed' in said
    numbers, texts = dict.fromkeys(["id", "price", "late"], "double"), dict.fromkeys(["zip", "code", "note"], "text")
    assert field_types(search, "cells") == numbers | texts | {"at": "date"}
    assert matching(search, "cells", range={"price": {"gt": 50}}) == ["2", "3"]
    assert matching(search, "cells", range={"at": {"gt": "2026-04-03T17:00", "lt": "2026-04-04"}}) == ["1"]
    assert matching(search, "cells", term={"price.keyword": "n/a"}) == ["4"]
    assert [row["note"] for row in search.documents("cells").values()] == ["x", "", "", ""]


def test_types_of_json_numbers_survive(search, tmp_path):
    url = search.url("numbers?key=k")
    load(tmp_path, url, {"k": "a", "items": [{"price": 5}], "total": 1234567.88, "big": 2**60, "v": "2026-04-03"})
    load(tmp_path, url, {"k": "b", "items": [{"price": 5.5}], "total": 1234567.89, "big": 2**60 + 1, "v": "beta"})
    for name, bound in {"items.price": 5, "total": 1234567.88, "big": 2**60}.items():
        assert matching(search, "numbers", range={name: {"gt": bound}}) == ["b"], name
    assert "is rounded" in load(tmp_path, url, {"k": "c", "total": 2**53 + 1})


def test_types_of_a_table_survive(search, shop, tmp_path):
    shop.sql("CREATE TABLE t AS SELECT 1 id, 5::numeric price, '2026-04-03'::text code, now() at, true paid")
    run_copy(tmp_path, shop.url("/t"), search.url("rows"), "--drain")
    assert field_types(search, "rows") == {
        "id": "long",
        "price": "double",
        "code": "text",
        "at": "date",
        "paid": "boolean",
    }


def test_types_of_the_user_stay(search, tmp_path):
    template = {"mappings": {"properties": {"n": {"type": "integer"}, "closed": {"dynamic": False, "type": "object"}}}}
    search.call("PUT", "_index_template/own", {"index_patterns": ["own"], "template": template})
    assert "loses its fraction" in load(tmp_path, search.url("own"), {"n": 1.5, "m": 1, "closed": {"a": 1}})
    assert field_types(search, "own") == {"n": "integer", "m": "double", "closed": "object"}
    search.create("ruled", dynamic_templates=[{"all": {"match": "*", "mapping": {"type": "keyword"}}}])
    for index, options, wanted in (("ruled", "", "keyword"), ("guessed", "?mapping=server", "long")):
        load(tmp_path, search.url(index + options), {"n": 1})
        assert field_types(search, index) == {"n": wanted}
    load(tmp_path, search.url("{{ $.to }}"), {"to": "manual-typed", "n": 1}, failed=1)


def test_types_survive_a_rollover(search, tmp_path):
    search.call("PUT", "series-000001", {"aliases": {"series": {"is_write_index": True}}})
    append(tmp_path / "in.jsonl", ['{"n":1}'])
    with copying(tmp_path, "in.jsonl?follow=yes", search.url("series")):
        eventually(lambda: search.documents("series"), "the first arrives")
        search.call("POST", "series/_rollover")
        append(tmp_path / "in.jsonl", ['{"n":2}'])
        eventually(lambda: search.documents("series-000002"), "the second arrives")
    assert field_types(search, "series") == {"n": "double"}
