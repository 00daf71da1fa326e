# SPDX-License-Identifier: Apache-2.0
"""Syslog and OTLP as sources, with the senders that people use."""

import gzip
import json
import os
import pathlib
import re
import shutil
import socket
import ssl
import subprocess
import sys

import httpx
import pypi
import pytest
from running import System  # noqa: F401, I001  first: it extends the import path
from certificates import Authority
from copying import copying
from flow_support import action, lines, serve, until  # noqa: F401
from listening import PORTS, connect
from otlp_system import export_request
from rabbitmq import make_certificates

SDK = "opentelemetry-exporter-otlp==1.46.2"
TRACE = "0af7651916cd43dd8448eb211c80319c"
SENDER = """
import importlib, sys
from opentelemetry.logs import SeverityNumber
from opentelemetry.sdk.logs import LoggerProvider
from opentelemetry.sdk.logs.export import BatchLogRecordProcessor
from opentelemetry.sdk.resources import Resource
from opentelemetry.sdk.trace import TracerProvider
provider = LoggerProvider(Resource({"service.name": "shop", "host.name": "web-1"}))
provider.add_log_record_processor(BatchLogRecordProcessor(importlib.import_module(f"opentelemetry.exporter.otlp.proto.{sys.argv[1]}.log_exporter").OTLPLogExporter()))
log = provider.get_logger("cart")
with TracerProvider().get_tracer("t").start_as_current_span("s") as span:
    for n in range(600):
        log.emit(body=f"Größe {n}", severity_number=SeverityNumber.ERROR, attributes={"user": "ada", "n": n})
    print(f"{span.get_span_context().trace_id:032x}")
provider.shutdown()
"""


def records(file, count):
    until(lambda: len(lines(file)) >= count, f"{count} records have come")
    return [json.loads(line) if line.startswith("{") else line for line in lines(file)]


def tls_options(folder):
    make_certificates(folder / "tls")
    return f"certificate_file={folder}/tls/server.pem&key_file={folder}/tls/server.key"


@pytest.mark.parametrize(
    "flags", ["--udp --rfc5424", "--tcp --rfc5424 --octet-count", "--udp --rfc3164", "--tcp --rfc3164"]
)
def test_logger_reaches_the_log(serve, flags):
    port = PORTS.take()
    server = serve(action(sources=[f"syslog://127.0.0.1:{port}"], to=["log:"]))
    until(lambda: server.rows("sources", "read") and server.get("/sources")[0].get("lag") == 0, "it listens")
    data = ["--sd-id", "cart@1", "--sd-param", 'user="a\\]da"'] if "5424" in flags else []
    subprocess.run(
        [
            "logger",
            "-n",
            "127.0.0.1",
            "-P",
            str(port),
            *flags.split(),
            *data,
            "-p",
            "local3.err",
            "-t",
            "shop",
            "--id=17",
            "out of stock: ü",
        ],
        check=True,
    )
    [entry] = until(lambda: server.get("/logs", since="2m", field="facility=local3,pid=17"), "the entry is stored")
    assert (entry["name"], entry["severity"], entry["data"]) == ("shop", "error", "out of stock: ü")
    assert entry["fields"].get("structured_data.cart@1.user") == ("a]da" if data else None)


def test_rsyslog_forwards_over_tls(tmp_path):
    rsyslogd = shutil.which("rsyslogd", path=os.environ["PATH"] + ":/usr/sbin")
    if not rsyslogd:
        pytest.skip("rsyslogd is missing")
    port, relay_port, tls = PORTS.take(), PORTS.take(), tmp_path / "tls"
    url = f"syslogs://127.0.0.1:{port}?{tls_options(tmp_path)}&ca_file={tls}/ca.pem"
    (tmp_path / "rsyslog.conf").write_text(f"""
        global(DefaultNetstreamDriverCAFile="{tls}/ca.pem" DefaultNetstreamDriverCertFile="{tls}/client.pem" DefaultNetstreamDriverKeyFile="{tls}/client.key")
        module(load="imptcp")
        input(type="imptcp" address="127.0.0.1" port="{relay_port}" ruleset="relay")
        ruleset(name="relay") {{
          action(type="omfwd" target="127.0.0.1" port="{port}" protocol="tcp" TCP_Framing="octet-counted" template="RSYSLOG_SyslogProtocol23Format"
                 StreamDriver="gtls" StreamDriverMode="1" StreamDriverAuthMode="x509/name" StreamDriverPermittedPeers="localhost")
        }}
        *.* stop""")
    with copying(tmp_path, url, "file:out") as copy:
        with connect(port) as plain:
            plain.sendall(b"<13>not encrypted\n")
        until(lambda: "TLS handshake" in copy.said(), "a sender without TLS is reported")
        with subprocess.Popen([rsyslogd, "-n", "-f", tmp_path / "rsyslog.conf", "-i", tmp_path / "pid"]) as relay:
            try:
                with connect(relay_port) as connection:
                    connection.sendall(
                        b"".join(b"<14>1 2026-04-03T17:30:00+02:00 web-1 shop - - - n %d\n" % n for n in range(500))
                    )
                got = records(tmp_path / "out", 500)
            finally:
                relay.kill()
    shared = {
        "time": "2026-04-03T15:30:00.000000Z",
        "severity": "info",
        "facility": "user",
        "host": "web-1",
        "app": "shop",
    }
    assert sorted(got, key=lambda record: int(record["message"][2:])) == [
        shared | {"message": f"n {n}"} for n in range(500)
    ]


def test_malformed_syslog_is_kept_as_text(tmp_path):
    port = PORTS.take()
    malformed = ["12 apples", "<999>too high", "<13>1 yesterday host app - - - text", '<13>1 - - - - - [open a="b']
    with copying(tmp_path, f"syslog://127.0.0.1:{port}", "file:out"):
        with connect(port) as connection:
            connection.sendall(
                "\r\n".join(malformed).encode()
                + b"\n13 <13>two\nlines<13>caf\xe9\0"
                + b"x" * 300_000
                + b"\n<13>no line end"
            )
        got = records(tmp_path / "out", 9)
    assert got[:4] == malformed
    assert [record["message"] for record in (got[4], got[5], got[8])] == ["two\nlines", "caf\\xe9", "no line end"]
    assert got[6] + got[7] == "x" * 300_000


def test_a_flood_is_slowed_down_on_tcp_and_counted_on_udp(serve, tmp_path):
    port, line = PORTS.take(), b"<13>" + b"x" * 8000 + b"\n"
    server = serve(action(sources=[f"syslog://127.0.0.1:{port}"], to=["file:out"]), FLEXI_QUEUE_MAX_MESSAGES=100)
    server.cli("flows", "pause", "orders")
    with connect(port) as stream, socket.socket(type=socket.SOCK_DGRAM) as datagrams:
        stream.settimeout(2)
        streamed = 0
        with pytest.raises(TimeoutError):
            while streamed < 1 << 28:
                streamed += stream.send(line[streamed % len(line) :])
        for _ in range(3000):
            datagrams.sendto(line, ("127.0.0.1", port))
        server.cli("flows", "resume", "orders")
    until(lambda: "UDP" in server.get("/sources")[0].get("last_loss", ""), "the loss is reported")
    [lost] = [
        int(float(row.split()[-1]))
        for row in server.http.get("/metrics").text.splitlines()
        if row.startswith("flexi_source_lost_total")
    ]
    server.expect_ledger(stored=-(-streamed // len(line)) + 3000 - lost)


@pytest.mark.parametrize(
    "protocol, compression, secure",
    [("http", "gzip", False), ("grpc", "gzip", False), ("grpc", "", True), ("http", "", True)],
)
@pytest.mark.extended_if(protocol=["grpc"], secure=[False])
@pytest.mark.extended_if(protocol=["http"], secure=[True])
def test_the_opentelemetry_sdk_reaches_the_log(serve, tmp_path, protocol, compression, secure):
    if not (packages := pypi.folder_of(SDK)):
        pytest.skip(f"{SDK} can't be installed from PyPI")
    port = PORTS.take()
    url = f"otlps://127.0.0.1:{port}?{tls_options(tmp_path)}&" if secure else f"otlp://127.0.0.1:{port}?"
    server = serve(action(sources=[url + "token=${TOKEN}"], to=["log:"]), TOKEN="s3cret")
    connect(port).close()
    settings = {
        "ENDPOINT": f"https://localhost:{port}" if secure else f"http://127.0.0.1:{port}",
        "HEADERS": "authorization=Bearer%20s3cret",
    }
    settings |= {"CERTIFICATE": f"{tmp_path}/tls/ca.pem"} if secure else {"COMPRESSION": compression}
    environment = {"PYTHONPATH": str(packages)} | {
        f"OTEL_EXPORTER_OTLP_{name}": value for name, value in settings.items()
    }
    sent = subprocess.run(
        [sys.executable, "-S", "-c", SENDER, protocol], env=environment, capture_output=True, text=True, timeout=60
    )
    assert (sent.returncode, sent.stderr) == (0, "")
    until(
        lambda: server.get("/logs/count", name="shop", trace=sent.stdout.strip(), severity="error")["count"] == 600,
        "all are stored",
    )
    [entry] = server.get("/logs", field="user=ada,n=599,resource.host.name=web-1")
    assert entry["data"] == "Größe 599"
    assert "s3cret" not in server.http.get("/system").text


def test_otlp_json_and_wrong_requests(tmp_path):
    port = PORTS.take()
    good = export_request(
        ["a"],
        timeUnixNano="1775230200000000001",
        severityNumber=14,
        traceId=TRACE.upper(),
        spanId="b7ad6b7169203331",
        future=1,
    )
    with copying(tmp_path, f"otlp://127.0.0.1:{port}?token=s3cret&max_body_bytes=10kB", "file:out"):
        connect(port).close()
        with httpx.Client(
            base_url=f"http://127.0.0.1:{port}", headers={"Authorization": "Bearer s3cret"}, trust_env=False
        ) as client:

            def status(content, path="/v1/logs", **headers):
                return client.post(
                    path,
                    content=content,
                    headers={"content-type": "application/json"} | {k.replace("_", "-"): v for k, v in headers.items()},
                ).status_code

            body = json.dumps(good).encode()
            assert status(body, authorization="Bearer wrong!") == 401
            assert status(body, "/v1/traces") == 404
            assert status(body, content_type="text/plain") == status(body, content_encoding="br") == 415
            assert (
                status(body[:-1])
                == status(b'{"message":"hello"}')
                == status(b"\xff\xff", content_type="application/x-protobuf")
                == 400
            )
            assert (
                status(b" " * 2_000_000)
                == status(iter([b" " * 20_000]))
                == status(gzip.compress(b" " * 20_000), content_encoding="gzip")
                == 413
            )
            assert status(b"{}") == status(iter([gzip.compress(body)]), content_encoding="gzip") == 200
        wanted = {
            "time": "2026-04-03T15:30:00.000000Z",
            "severity": "warn",
            "message": "a",
            "trace_id": TRACE,
            "span_id": "b7ad6b7169203331",
        }
        assert records(tmp_path / "out", 1) == [wanted]


def test_otlp_answers_only_for_what_is_stored(serve, tmp_path):
    port = PORTS.take()
    server = serve(
        action(sources=[f"otlp://127.0.0.1:{port}?format=text"], to=["file:out"]), FLEXI_QUEUE_MAX_MESSAGES=2
    )
    server.cli("flows", "pause", "orders")
    connect(port).close()
    first, second = (
        httpx.post(f"http://127.0.0.1:{port}/v1/logs", json=export_request(bodies), trust_env=False)
        for bodies in ("abc", "d")
    )
    assert (first.status_code, second.status_code, second.headers["Retry-After"]) == (200, 503, "1")
    server.crash_and_restart()
    server.cli("flows", "resume", "orders")
    server.expect_ledger(accepted=3, stored=3)
    assert lines(tmp_path / "out") == list("abc")


def test_tls_senders_that_write_and_close_lose_nothing(tmp_path):
    port, authority = PORTS.take(), Authority(tmp_path / "tls")
    files, context = authority.sign("server", "DNS:localhost"), authority.believed()
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    with copying(
        tmp_path,
        f"syslogs://127.0.0.1:{port}?format=text&certificate_file={files['certificate']}&key_file={files['key']}",
        "file:out",
    ):
        for _ in range(3):
            with context.wrap_socket(connect(port), server_hostname="localhost") as sender:
                sender.sendall(b"<13>%s\n" % (b"x" * 200) * 3000)
        assert len(records(tmp_path / "out", 9000)) == 9000


def nested(numbers, content):
    """Protobuf fields, the outermost first."""

    def varint(number):
        return bytes([number]) if number < 128 else bytes([number & 127 | 128]) + varint(number >> 7)

    for number in reversed(numbers):
        content = varint(number << 3 | 2) + varint(len(content)) + content
    return content


def post_logs(port, body, encoding="json"):
    connect(port).close()
    headers = {"content-type": f"application/{encoding}"}
    return httpx.post(
        f"http://127.0.0.1:{port}/v1/logs", content=body, headers=headers, trust_env=False, verify=False, timeout=60
    ).status_code


@pytest.mark.extended
def test_otlp_refuses_masses_of_empty_parts_in_bounded_memory(tmp_path):
    port = PORTS.take()
    with copying(tmp_path, f"otlp://127.0.0.1:{port}", "file:out") as copy:

        def peak_mib():
            return (
                int(re.search(r"VmHWM:\s*(\d+)", pathlib.Path(f"/proc/{copy.process.pid}/status").read_text())[1]) >> 10
            )

        assert post_logs(port, b"{}") == 200
        before = peak_mib()
        for parents, field in (([1, 2], 2), ([1, 2, 2], 6), ([], 15)):  # records, attributes, unknown fields
            assert post_logs(port, nested(parents, nested([field], b"") * 4_000_000), "x-protobuf") == 413
        assert peak_mib() - before < 300  # sanitizers keep freed memory
        assert post_logs(port, b'{"resourceLogs":[{"scopeLogs":[{"logRecords":[%s{}]}]}]}' % (b"{}," * 400_000)) == 413


def test_otlp_keeps_strings_that_are_cut_within_a_character(tmp_path):
    port = PORTS.take()
    body = (
        json.dumps(export_request(["a\ud83d", "\ude00\ud83d😀", "\\ud83d", "CUT"]))
        .encode()
        .replace(b"CUT", "é€".encode()[:-1])
    )
    with copying(tmp_path, f"otlp://127.0.0.1:{port}", "file:out"):
        assert post_logs(port, body) == 200
        assert [record["message"] for record in records(tmp_path / "out", 4)] == [
            "a\\ud83d",
            "\\ude00\\ud83d😀",
            "\\ud83d",
            "é\\xe2\\x82",
        ]


def test_otlp_reads_the_former_field_names(tmp_path):
    port, logs = PORTS.take(), [{"body": {"stringValue": "a"}}]
    scope = nested([1, 1], b"cart") + nested([2, 5, 1], b"a")
    with copying(tmp_path, f"otlp://127.0.0.1:{port}", "file:out"):
        for name, status in (("logRecords", 200), ("logs", 200), ("records", 400)):
            libraries = [{"instrumentationLibrary": {"name": "cart"}, name: logs}]
            assert post_logs(port, json.dumps({"resourceLogs": [{"instrumentationLibraryLogs": libraries}]})) == status
        assert post_logs(port, nested([1, 1000], scope), "x-protobuf") == 200
        assert post_logs(port, nested([1], nested([2], scope) + nested([1000], scope)), "x-protobuf") == 200
        assert records(tmp_path / "out", 4) == [{"message": "a", "scope": "cart"}] * 4
