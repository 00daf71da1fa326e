# SPDX-License-Identifier: Apache-2.0
"""What is particular to S3. `store` is SeaweedFS in `make test-services`; `mock` injects faults."""

import gzip
import json
import re
import subprocess
import threading
import urllib.parse

import pytest
import running  # noqa: F401, I001  where the next ones are
from certificates import Authority
from copying import append_lines, copying, json_lines, run_copy
from program import BINARY, Instance, clean_environment
from s3_server import KEY_ID, SECRET, Mock, error
from s3_system import S3, SERVER
from waiting import eventually

pytestmark = pytest.mark.skipif(bool(S3.missing()), reason=S3.missing())


def started(server):
    server.start()
    yield server
    server.kill()


@pytest.fixture(scope="module")
def store(tmp_path_factory):
    yield from started(SERVER(tmp_path_factory.mktemp("s3")))


@pytest.fixture
def mock():
    yield from started(Mock())


def rows(*bounds):
    return b"".join(b'{"n":"%d"}\n' % number for number in range(*bounds))


def check_config(folder, *flags, source=None, to="-", **variables):
    """Its exit code and output. HOME hides the developer's own profiles."""
    settings = (
        {"HOME": folder, "FLEXI_ACTIONS_A_TO": to} | ({"FLEXI_ACTIONS_A_FROM": source} if source else {}) | variables
    )
    done = subprocess.run(
        [BINARY, "check-config", *flags],
        cwd=folder,
        env=clean_environment(settings),
        capture_output=True,
        text=True,
        timeout=60,
    )
    assert "secret+" not in urllib.parse.unquote(done.stdout + done.stderr)
    return done.returncode, done.stdout + done.stderr


def test_text_formats_and_unusual_keys(store, tmp_path):
    folder = "formats/a b+c=ä&<%41>~"
    places = {
        "1": "",
        "2/": "format=csv&compression=gzip",
        "3/": "format=json&compression=zstd",
        "4.tsv": "",
        "5.jsonl.gz": "",
        "6/": "format=lines",
    }
    run_copy(
        tmp_path,
        "-",
        *(store.url(f"{urllib.parse.quote(folder)}/{key}", options) for key, options in places.items()),
        stdin=rows(3),
    )
    keys = store.list("formats/")
    names = [re.sub(r"\d{8}T\d{6}Z-0{12}-[0-9a-f]{12}", "*", key.removeprefix(folder)) for key in keys]
    assert names == ["/1/*.jsonl", "/2/*.csv.gz", "/3/*.json.zst", "/4.tsv", "/5.jsonl.gz", "/6/*.txt"]
    assert gzip.decompress(store.get(keys[1])).split() == [b"n", b"0", b"1", b"2"]
    assert run_copy(tmp_path, store.url(urllib.parse.quote(folder) + "/**"), "-").stdout == rows(3) * 6


def test_a_named_object_is_never_replaced(store, tmp_path):
    run_copy(tmp_path, "-", store.url("named/o.jsonl"), stdin=rows(2))
    assert (
        "named/o.jsonl exists and is never replaced"
        in run_copy(tmp_path, "-", store.url("named/o.jsonl"), stdin=rows(2, 4)).said
    )
    assert store.read("named/") == rows(4)
    assert run_copy(tmp_path, store.url("named/o.jsonl"), "-").stdout == rows(2)


def test_size_quota_and_end_of_input_each_write_objects(store, tmp_path):
    (tmp_path / "in.jsonl").write_bytes(rows(1000, 1450))
    to = store.url("size/", "max_age=1h&max_bytes=1200")
    run_copy(tmp_path, "in.jsonl", to, "--step", "where true")
    assert [store.get(key).count(b"\n") for key in store.list("size/")] == [100, 100, 100, 100, 50]
    with copying(
        tmp_path, "in.jsonl", store.url("quota/", "max_age=1h"), settings={"FLEXI_QUEUE_MAX_MESSAGES": 200}
    ) as copy:
        copy.finish()
    assert store.read("quota/") == store.read("size/") == rows(1000, 1450)


def test_interleaved_targets_get_one_object_each(store, tmp_path):
    padding = "x" * 20_000  # more than the spool keeps in memory
    records = [{"n": number, "p": padding} for number in range(600)] + [{"n": 0, "other": 1}, {"n": 29, "other": 1}, {}]
    append_lines(tmp_path / "in.jsonl", [json.dumps(record).encode() for record in records])
    said = run_copy(tmp_path, "in.jsonl", store.url("many/k={{ 10 + $.n % 30 }}/", "format=csv"), status=1).said
    assert " 3 failed" in said
    assert "in.jsonl:602" in said
    wanted = [["n,p", *(f"{number},{padding}" for number in range(first, 600, 30))] for first in range(30)]
    assert [store.get(key).decode().split() for key in store.list("many/")] == wanted


def test_patterns_and_paged_listings(store, tmp_path):
    count = 10 if SERVER is Mock else 1010
    for number in range(count):
        store.put(f"paged/{number:04}.jsonl", rows(number, number + 1))
    for key in ("paged/deep/er/x.jsonl", "paged/.hidden.jsonl", "paged/other.txt"):
        store.put(key, rows(1))
    assert run_copy(tmp_path, store.url("paged/*.jsonl"), "-").stdout == rows(count)
    found = run_copy(tmp_path, store.url("paged/**/[xy].jsonl"), "-", "--step", "select origin('file') as f").stdout
    assert json_lines(found) == [{"f": "s3://lake/paged/deep/er/x.jsonl"}]
    assert "no object matches" in run_copy(tmp_path, store.url("paged/*.csv"), "-", status=1).said


def test_late_and_replaced_objects_are_read_once(mock, tmp_path):
    mock.put("b", rows(1))
    mock.put("c", rows(1, 2))
    assert run_copy(tmp_path, mock.url(""), "-").stdout == rows(2)
    mock.put("a", rows(2, 3), modified=1000)
    mock.put("b", rows(1), modified=2e9)
    mock.put("c", b"replaced between the listing and the download\n")
    mock.intercept = lambda request: mock.put("c", rows(3, 4)) if request.key == "c" else None
    assert run_copy(tmp_path, mock.url(""), "-").stdout == rows(2, 4)


def test_a_damaged_object_holds_up_no_other(mock, tmp_path):
    objects = {
        "a.gz": gzip.compress(rows(9))[:-6],
        "b.json": b'[{"n":"0"},',
        "c.csv": b"n\n",
        "d": b"",
        "e": b"forbidden",
        "f.csv": b"n\n1",
        "g.zip": b"PK",
    }
    for key, body in objects.items():
        mock.put(key, body)
    mock.intercept = lambda request: request.key == "e" and error(403, "AccessDenied")
    done = run_copy(tmp_path, mock.url(""), "-", status=1)
    assert done.stdout == rows(2)
    assert "4 objects can't be read" in done.said
    assert run_copy(tmp_path, mock.url(""), "-", status=1).stdout == b""


@pytest.mark.extended
def test_an_endless_line_is_refused(mock, tmp_path):
    mock.put("bomb.gz", gzip.compress(b"first\n") + gzip.compress(b"x" * (1 << 20)) * 4000)
    assert (
        "s3://lake/bomb.gz:2: the record has more than 64 MiB"
        in run_copy(tmp_path, mock.url("bomb.gz"), "-", status=1).said
    )


@pytest.mark.extended
def test_a_broken_download_resumes(mock, tmp_path):
    body = rows(40_000)
    mock.put("a.jsonl", body)
    broken = [(200, body[:400_005], {"content-length": len(body), "connection": "close"})]
    mock.intercept = lambda request: request.key and broken and broken.pop()
    assert run_copy(tmp_path, mock.url(""), "-").stdout == body


@pytest.mark.parametrize("may_read", [True, False])
@pytest.mark.extended_if(may_read=[False])
def test_a_kill_between_two_objects_and_new_settings(mock, tmp_path, may_read):
    held, killed = threading.Event(), threading.Event()

    def intercept(request):
        if request.command == "PUT" and request.key.startswith("1/") and not held.is_set():
            held.set()
            killed.wait(60)
            return error(503, "SlowDown")
        return request.command == "GET" and not may_read and error(403, "AccessDenied")

    mock.intercept, key = intercept, "{{ number($.n) % 2 }}/"
    (tmp_path / "in.jsonl").write_bytes(rows(10))
    with copying(tmp_path, "in.jsonl", mock.url(key, "max_age=1h")) as copy:
        eventually(lambda: held.is_set() and mock.list("0/"), "one of two objects is stored")
        copy.kill()
    killed.set()
    append_lines(tmp_path / "in.jsonl", rows(10, 11).split())
    with copying(tmp_path, "in.jsonl", mock.url(key, "format=csv&header=no")) as copy:
        copy.finish()
    assert [mock.get(key).split() for key in mock.list("")] == [rows(0, 10, 2).split(), [b"10"], rows(1, 10, 2).split()]


def test_refusals_and_lost_answers_double_nothing(mock, tmp_path):
    answers = [
        lambda request: mock.put(request.key, b"another writer's\n"),
        lambda _: (200, b"<html>", {}),
        lambda request: request.apply() and error(500, "InternalError"),
    ]
    mock.intercept = lambda request: request.command == "PUT" and answers and answers.pop(0)(request)
    run_copy(tmp_path, "-", mock.url("o.jsonl"), stdin=rows(5))
    assert mock.read("") == b"another writer's\n" + rows(5)


@pytest.mark.extended
def test_a_frozen_server_does_not_delay_a_stop(mock, tmp_path):
    frozen, released = set(), threading.Event()

    def freeze(request):
        if request.key == "in/b" or request.command == "PUT":
            frozen.add(request.command)
            released.wait(60)

    mock.intercept = freeze
    mock.put("in/a", rows(1))
    mock.put("in/b", rows(1))
    with copying(tmp_path, mock.url("in/"), mock.url("out/", "max_age=1ms")) as copy:
        eventually(lambda: len(frozen) == 2, "a download and an upload are frozen")
        assert copy.stop() != 0
    released.set()


def test_a_caller_that_waits_gets_an_object_at_once(mock, tmp_path):
    instance = Instance(tmp_path, settings={"FLEXI_ACTIONS_ORDERS_TO": mock.url("", "max_age=1h")}).start()
    try:
        with instance.client() as client:
            for number, ack in enumerate(("accepted", "stored")):
                assert (
                    client.post("/handle", json={"action": "orders", "ack": ack, "orders": {"n": number}}).status_code
                    == 202
                )
        assert [json_lines(mock.get(key)) for key in mock.list("")] == [[{"n": 0}, {"n": 1}]]
    finally:
        instance.kill()


def test_credentials(mock, tmp_path):
    asked, login = [], {"AccessKeyId": KEY_ID, "SecretAccessKey": SECRET, "Token": "to/ken="}

    def provide(request):
        if request.bucket == "lake":
            return "authorization" not in request.headers and request.apply()
        asked.append(request.path)
        proof = (
            request.headers.get("x-aws-ec2-metadata-token")
            or request.headers.get("authorization")
            or request.body.decode().rpartition("Token=")[2]
        )
        answers = {
            ("PUT", "/latest/api/token", ""): "proof",
            ("GET", "/latest/meta-data/iam/security-credentials/", "proof"): "role",
            ("GET", "/latest/meta-data/iam/security-credentials/role", "proof"): json.dumps(login),
            ("GET", "/agent", "proof"): json.dumps(login),
            ("POST", "/sts", "proof"): "".join(f"<{name}>{value}</{name}>" for name, value in login.items()).replace(
                "Token", "SessionToken"
            ),
        }
        return 200, answers[request.command, request.path, proof].encode(), {}

    def connect(options="", **variables):
        services = {"AWS_EC2_METADATA_SERVICE_ENDPOINT": mock.endpoint, "AWS_ENDPOINT_URL_STS": f"{mock.endpoint}/sts"}
        return check_config(tmp_path, "--connect", source=mock.url("", options, login=""), **services, **variables)

    mock.intercept, mock.token, mock.region = provide, login["Token"], "eu-west-1"
    (tmp_path / ".aws").mkdir()
    (tmp_path / ".aws/config").write_text(
        "[default]\nregion=eu-west-1\n[profile p]\nregion = eu-west-1\ns3 =\n  region = x\n[profile r]\nrole_arn = a\n"
    )
    (tmp_path / ".aws/credentials").write_text(
        f"[p]\r\naws_access_key_id = {KEY_ID}\r\naws_secret_access_key={SECRET}\r\naws_session_token={mock.token}"
    )
    (tmp_path / "token").write_text("proof\n")
    assert "set AWS_ACCESS_KEY_ID" in connect()[1]
    assert "role_arn is not supported" in connect(AWS_PROFILE="r")[1]
    assert connect(AWS_ACCESS_KEY_ID=KEY_ID, AWS_SECRET_ACCESS_KEY=SECRET, AWS_SESSION_TOKEN=mock.token)[0] == 0
    assert connect("profile=p", AWS_ACCESS_KEY_ID="ignored")[0] == 0
    assert connect("credentials=none")[0] == 0
    assert asked == []
    assert connect("credentials=instance")[0] == 0
    assert (
        connect(
            AWS_CONTAINER_CREDENTIALS_FULL_URI=f"{mock.endpoint}/agent", AWS_CONTAINER_AUTHORIZATION_TOKEN_FILE="token"
        )[0]
        == 0
    )
    assert connect(AWS_WEB_IDENTITY_TOKEN_FILE="token", AWS_ROLE_ARN="arn:role")[0] == 0
    assert "add region=eu-west-1" in connect("profile=p&region=us-west-2")[1]


def test_expired_credentials_are_loaded_again(mock, tmp_path):
    file, mock.token = tmp_path / "credentials", "new"
    file.write_text(f"[default]\naws_access_key_id={KEY_ID}\naws_secret_access_key={SECRET}\naws_session_token=old\n")
    (tmp_path / "in.jsonl").write_bytes(rows(1))
    with copying(
        tmp_path, "in.jsonl", mock.url("", login=""), settings={"HOME": tmp_path, "AWS_SHARED_CREDENTIALS_FILE": file}
    ) as copy:
        eventually(lambda: "renew the credentials" in copy.said(), "the token is refused")
        append_lines(file, [b"aws_session_token=new"])
        copy.finish()
    assert mock.read("") == rows(1)


def test_connect_notices_an_unusable_temporary_folder(mock, tmp_path):
    absent = str(tmp_path / "absent")
    for endpoint in (
        {"to": mock.url("orders/")},
        {"to": f"file:{tmp_path}/?format=avro"},
        {"to": f"file:{tmp_path}/orders.avro"},
        {"to": f"file:{tmp_path}/{{{{ $.day }}}}.avro"},
        {"source": mock.url("*.avro")},
    ):
        assert check_config(tmp_path, "--connect", **endpoint)[0] == 0
        code, said = check_config(tmp_path, "--connect", **endpoint, TMPDIR=absent)
        assert code != 0, endpoint
        assert absent in said
        assert "set TMPDIR" in said
    assert check_config(tmp_path, "--connect", source=mock.url("*.csv"), TMPDIR=absent)[0] == 0


def test_mistakes_name_their_remedy(store, tmp_path):
    assert (
        "check the secret key" in check_config(tmp_path, "--connect", to=store.url("", login=f"{KEY_ID}:secret+2@"))[1]
    )
    assert "create the bucket" in check_config(tmp_path, "--connect", to=store.url("", bucket="pond"))[1]
    assert "names no bucket" in check_config(tmp_path, to=store.url("lake", bucket="store:9000"))[1]
    assert (
        "set journal.url"
        in check_config(tmp_path, to=store.url(""), FLEXI_AMQP_URL=f"amqp://127.0.0.1:{store.port}")[1]
    )
    for source, to in (("in", "in/out"), ("**/*.jsonl", "{{ $.n }}/"), ("in/*.csv", "in/all.csv")):
        assert "could be read again" in check_config(tmp_path, source=store.url(source), to=store.url(to))[1]
    assert check_config(tmp_path, source=store.url("in/*"), to=store.url("in/out"))[0] == 0


@pytest.mark.filterwarnings("ignore:Unverified HTTPS")
def test_tls(tmp_path, request):
    authority = Authority(tmp_path)
    server = SERVER(tmp_path, authority.sign("server", "IP:127.0.0.1"))
    server.start()
    request.addfinalizer(server.kill)
    assert "certificate" in check_config(tmp_path, "--connect", to=server.url("tls/"))[1]
    url = server.url("tls/", f"ca_file={authority.file('ca.pem')}")
    run_copy(tmp_path, "-", url, stdin=rows(3))
    assert run_copy(tmp_path, url, "-").stdout == rows(3)


def test_csv_merges_null_and_empty_text(mock, tmp_path):
    for second, warnings in ((b'"x"', 0), (b'""', 1)):
        said = run_copy(
            tmp_path, "-", mock.url("cells/", "format=csv"), stdin=b'{"n":1,"a":null}\n{"n":2,"a":%s}\n' % second
        ).said
        assert said.count('"a" has both null and empty text') == warnings
