# SPDX-License-Identifier: Apache-2.0
"""Avro on Kafka, judged by Apache's library. With a real Kafka, the registry is Apicurio."""

import base64
import contextlib
import json
from decimal import Decimal

import pytest
import running  # noqa: F401, I001  first: it extends the import path
from avro_cases import Cases, decode, encode, exact_lines, json_form, logical, read_file, record, write_file
from certificates import Authority
from copying import copying, kill_behind_a_delivery, run_copy
from flow_support import lines
from kafka_system import REAL, kafka  # noqa: F401
from schema_registry import Apicurio, Mock
from test_connecting import check_config
from waiting import eventually

NUMBERED = record(n="long")


@pytest.fixture(scope="module")
def registry(kafka, tmp_path_factory):
    with contextlib.closing(Apicurio(tmp_path_factory.mktemp("registry")) if REAL else Mock()) as started:
        yield started


class Topic:
    def __init__(self, kafka, registry, name, folder):
        self.kafka, self.registry, self.name, self.folder, self.runs = kafka, registry, name, folder, 0
        self.url, self.subject = f"{kafka.source(name)}?format=avro&registry={registry.url}", f"{name}-value"
        kafka.create(name)

    def produce(self, values):
        self.kafka.produce(self.name, [{"value": value} for value in values])

    def put(self, schema, data):
        prefix = self.registry.register(self.subject, schema)
        self.produce([prefix + encode(schema, datum) for datum in data])

    def data(self):
        values = [each.value() for each in self.kafka.consume(self.name)]
        schemas = {prefix: self.registry.schema_of(prefix) for prefix in {value[:5] for value in values}}
        return [decode(schemas[value[:5]], value[5:]) for value in values]

    def copy_out(self, options="", to="-", status=0):
        """Peeking spares the wait for a consumer group."""
        return run_copy(self.folder, self.url + options, to, "--peek", "--drain", status=status)

    def copy_in(self, *texts, options="", status=0):
        self.runs += 1
        (self.folder / f"{self.runs}.jsonl").write_text("\n".join(texts) + "\n")
        return run_copy(self.folder, f"{self.runs}.jsonl", self.url + options, status=status).said


@pytest.fixture
def topic(kafka, registry, request, tmp_path):
    return Topic(kafka, registry, request.node.name.replace("_", "-"), tmp_path)


def test_generated_records_are_written_and_read_with_an_evolved_schema(topic, tmp_path):
    cases = Cases("evolution")
    writer = cases.wide_record()
    reader, data = cases.evolved(writer), [cases.datum(writer) for _ in range(20)]
    write_file(tmp_path / "in.avro", writer, data)
    run_copy(tmp_path, "in.avro", topic.url)
    assert topic.data() == data
    assert exact_lines(topic.copy_out().stdout) == json_form(data)
    (tmp_path / "reader.avsc").write_text(json.dumps(reader))
    topic.copy_out("&schema=reader.avsc", "out.avro")
    assert read_file(tmp_path / "out.avro") == (
        reader,
        [decode(writer, encode(writer, datum), reader) for datum in data],
    )


def test_the_latest_schema_applies_its_aliases_and_defaults(topic):
    state = {"type": "enum", "name": "State", "symbols": ["NEW", "OTHER"], "default": "OTHER"}
    old = record(
        "Old",
        name="bytes",
        state=state | {"symbols": ["GONE"], "default": "GONE"},
        at=logical("long", "timestamp-millis"),
    )
    topic.produce([topic.registry.register(topic.subject, old) + b"\2a\0\2"])
    topic.put(record(title="long"), [{"title": 1}])
    topic.put(record(title="string"), [{"title": "b"}])
    total = (logical("bytes", "decimal", precision=5, scale=2), {"default": "\u0007\u00c6"})
    topic.put(
        record(
            title=("string", {"aliases": ["name"]}), state=state, at=logical("long", "timestamp-micros"), total=total
        )
        | {"aliases": ["Old"]},
        [],
    )
    done = topic.copy_out("&schema=latest", status=1)
    assert done.stdout == b'{"title":"a","state":"OTHER","at":"1970-01-01T00:00:00.001Z","total":19.90}\n'
    assert "the writer's long can't be read as string" in done.said and "no valid default" in done.said, done.said


def test_references_are_fetched(topic):
    topic.registry.register("money", record("shop.Money", cents="long"))
    references = [{"name": "shop.Money", "subject": "money", "version": 1}]
    topic.produce([topic.registry.register(topic.subject, record(total="shop.Money"), references=references) + b"\2"])
    assert exact_lines(topic.copy_out().stdout) == [{"total": {"cents": 1}}]


@pytest.mark.parametrize("root", ["record", "union"])
def test_a_schema_with_references_is_kept(kafka, registry, tmp_path, root):
    def reference(name):
        return {"name": f"shop.{name}", "subject": f"{root}-{name}", "version": 1}

    unit = {"type": "enum", "name": "Unit", "namespace": "shop", "symbols": ["EUR"]}
    price = record("Price", cents="int", unit="Unit") | {"namespace": "shop", "doc": "net"}
    inlined = price | record("Price", cents="int", unit=unit)
    schema, standalone, body = ["string", "shop.Price"], ["string", inlined], b"\2\2\0"
    if root == "record":
        schema, standalone, body = (
            record(a="shop.Price", b="shop.Price"),
            record(a=inlined, b="shop.Price"),
            b"\2\0\4\0",
        )
    registry.register(f"{root}-Unit", unit)
    registry.register(f"{root}-Price", price, references=[reference("Unit")])
    topic, same = (Topic(kafka, registry, f"{root}-{name}", tmp_path) for name in ("given", "same"))
    topic.produce([registry.register(topic.subject, schema, references=[reference("Price")]) + body])
    with contextlib.closing(Mock()) as other:
        other.register(f"{root}-Price", record("shop.Price", cents="long", unit="string"))
        foreign = Topic(kafka, other, f"{root}-foreign", tmp_path)
        run_copy(tmp_path, topic.url, same.url, foreign.url, "out.avro", "--peek", "--drain")
        for target, wanted in ((same, schema), (foreign, standalone)):
            [message] = (each.value() for each in kafka.consume(target.name))
            assert (target.registry.schema_of(message), message[5:]) == (wanted, body)
    assert registry.ask("GET", f"/subjects/{same.subject}/versions/latest")["references"] == [reference("Price")]
    assert read_file(tmp_path / "out.avro") == (standalone, [decode(standalone, body)])


def test_a_message_that_is_not_avro_fails_alone(topic):
    prefix = topic.registry.register(topic.subject, NUMBERED)
    topic.produce([prefix + b"\2", b'{"n":2}', b"\0\0\1\0\0\2", prefix, prefix + b"\2\2", prefix + b"\6"])
    done = topic.copy_out(status=1)
    assert exact_lines(done.stdout) == [{"n": 1}, {"n": 3}]
    for text in ("offset 1: it is not Avro", "no schema with the id 65536", "is damaged", "data follows"):
        assert text in done.said, done.said


def test_nothing_is_rounded_or_dropped_to_fit_a_schema(topic):
    optional = {
        "total": logical("bytes", "decimal", precision=4, scale=2),
        "ratio": "float",
        "at": logical("long", "timestamp-millis"),
    }
    topic.put(
        record(
            n="int", unit=("string", {"default": "kg"}), **{name: ["null", kind] for name, kind in optional.items()}
        ),
        [],
    )
    fields = [
        '"more":1',
        '"total":1.999',
        '"total":100',
        '"ratio":16777217',
        '"at":"2026-04-03T17:30:00"',
        '"at":"2026-04-03T17:30:00.0001Z"',
        '"unit":5',
        '"n":2',
    ]
    wrong = [f'{{"n":1,{field}}}' for field in fields] + ['{"n":2147483648}', '{"n":1.5}', '{"n":"1"}', "{}", "[]"]
    said = topic.copy_in(
        *reversed(wrong), '{"at":"2026-04-03T17:30:00+02:00","n":1e1,"total":-19.9,"ratio":2}', status=1
    )
    assert json_form(topic.data()) == [
        {"n": 10, "unit": "kg", "total": Decimal("-19.90"), "ratio": 2, "at": "2026-04-03T15:30:00Z"}
    ]
    assert 'field "more" is not in the Avro schema' in said and 'field "total": 1.999 does not fit' in said, said


def test_a_derived_schema_grows_as_far_as_the_registry_allows(topic):
    topic.copy_in('{"n":1,"o":{"a":null}}')
    topic.registry.require(topic.subject, "BACKWARD")
    topic.copy_in('{"n":1.5,"o":{"a":"x","b":[1]}}')
    topic.registry.require(topic.subject, "FULL")
    assert "schema is refused" in topic.copy_in('{"n":"text"}', '{"n":3,"new":true}', status=1)
    assert topic.data() == [
        {"n": 1, "o": {"a": None}},
        {"n": 1.5, "o": {"a": "x", "b": [1]}},
        {"n": 3, "o": None, "new": True},
    ]


def test_keys_headers_and_tombstones_pass(topic, kafka, registry, tmp_path):
    key, value = (
        registry.register(f"{topic.name}-key", "string") + b"\2k",
        registry.register(topic.subject, "bytes") + b"raw",
    )
    kafka.produce(
        topic.name,
        [{"key": key, "value": value, "headers": [("h", b"1")]}, {"key": key, "value": None}, {"value": value}],
    )
    other = Topic(kafka, registry, "keyed", tmp_path)
    new_key = registry.register("keyed-key", ["null", "string"]) + b"\2\2k"
    topic.copy_out("&key_format=avro", f"{other.url}&key_format=avro&subject={topic.subject}")
    copied = kafka.consume("keyed")
    assert [(each.key(), each.value()) for each in copied] == [(new_key, value), (new_key, None), (None, value)]
    assert ("h", b"1") in copied[0].headers()


@pytest.mark.extended
def test_each_topic_of_a_template_has_its_subject(kafka, registry, tmp_path):
    north, south = (Topic(kafka, registry, f"region.{name}", tmp_path) for name in ("north", "south"))
    (tmp_path / "in.csv").write_text("to,n\nnorth,1\nsouth,007\n")
    run_copy(tmp_path, "in.csv", north.url.replace("north", "{{ $.to }}"))
    assert (north.data(), south.data()) == ([{"to": "north", "n": 1}], [{"to": "south", "n": "007"}])


def test_a_kill_repeats_nothing(topic, tmp_path):
    (tmp_path / "order.avsc").write_text(json.dumps(NUMBERED))
    kill_behind_a_delivery(tmp_path, topic.url + "&schema=order.avsc", [b'{"n":%d}' % n for n in range(30)])
    assert topic.data() == [{"n": n} for n in range(30)]


@pytest.mark.parametrize(
    "status, message",
    [(503, "answered 503"), (404, "does not answer like"), (200, "does not answer like")],
    ids=["503", "404", "200"],
)
@pytest.mark.extended_unless(status=[404])
def test_a_destination_waits_for_the_registry(kafka, tmp_path, status, message):
    with contextlib.closing(Mock()) as mock:
        topic, mock.failure = Topic(kafka, mock, f"waiting-{status}", tmp_path), (status, "a proxy's page")
        (tmp_path / "in.jsonl").write_text('{"n":1}\n{"n":2}\n')
        with copying(tmp_path, "in.jsonl", topic.url) as copy:
            eventually(lambda: message in copy.said(), "the outage is reported")
            mock.failure = None
            copy.finish()
        assert topic.data() == [{"n": 1}, {"n": 2}]


@pytest.mark.extended
def test_a_source_waits_for_the_registry_and_survives_a_kill(kafka, tmp_path):
    with contextlib.closing(Mock()) as mock:
        topic, out = Topic(kafka, mock, "outage", tmp_path), tmp_path / "out.jsonl"
        first, second = (mock.register(topic.subject, schema) for schema in (NUMBERED, record(n="int")))
        topic.produce([first + b"\0"])
        with copying(tmp_path, topic.url, "out.jsonl") as copy:
            eventually(lambda: lines(out), "it reads")
            mock.failure = (404, "a proxy's page")
            topic.produce([first + b"\2", second + b"\4", first + b"\6"])
            eventually(lambda: "does not answer like" in copy.said(), "the outage is reported")
            mock.failure = None
            eventually(lambda: len(lines(out)) >= 4, "it resumes")
            copy.kill()
        topic.produce([second + b"\10"])
        run_copy(tmp_path, topic.url, "out.jsonl", "--drain", "--data-dir", "data")
        assert exact_lines(out.read_text()) == [{"n": n} for n in range(5)]


def test_the_registry_has_a_login_and_tls(kafka, tmp_path):
    authority, login = Authority(tmp_path / "tls"), "key:s3/cr+et"
    with contextlib.closing(
        Mock(authority.sign("server", "IP:127.0.0.1"), "Basic " + base64.b64encode(login.encode()).decode())
    ) as mock:
        mock.url = mock.url.replace("//", f"//{login}@")
        topic, trust = Topic(kafka, mock, "secured", tmp_path), f"&registry_ca_file={authority.file('ca.pem')}"
        said = topic.copy_in('{"n":1}', options=trust)
        assert exact_lines(topic.copy_out(trust).stdout) == [{"n": 1}]
        wrong = [
            topic.url,
            topic.url.replace("key:", "other:") + trust,
            topic.url + trust + "&schema=latest&subject=none",
        ]
        checked = check_config(tmp_path, wrong, "--connect")
    for text in ("certificate", "answered 401", 'no subject "none"'):
        assert text in checked.stderr, checked.stderr
    assert "cr+et" not in said + checked.stdout + checked.stderr
    assert not [file for file in tmp_path.glob("*/**/*") if file.is_file() and b"cr+et" in file.read_bytes()]


def test_wrong_options_are_named(tmp_path):
    (tmp_path / "bad.avsc").write_text('{"type":"record","name":"A"}')
    avro = "format=avro&registry=http://127.0.0.1:8081"
    wrong = {
        "format=avro": "registry=http",
        "subject=a": "require format=avro",
        avro + "&schema=lates": "auto, latest or a file",
        avro + "&schema=bad.avsc": "lacks the fields",
    }
    errors = check_config(tmp_path, [f"kafka://127.0.0.1/orders?{options}" for options in wrong]).stderr
    assert all(text in errors for text in wrong.values()), errors
