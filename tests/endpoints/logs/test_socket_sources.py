# SPDX-License-Identifier: Apache-2.0
"""The sources tcp: and udp:."""

import socket
import ssl
import struct

import pytest
import running  # noqa: F401, I001  extends the import path
from certificates import Authority
from copying import copying, run_copy
from flow_support import action, expect_lines, serve  # noqa: F401
from listening import PORTS, connect
from tcp_system import send_datagrams


@pytest.mark.parametrize(
    ("form", "sent", "wanted", "reason"),
    [
        (
            "lines",
            b'12 <3> a\r\n\n{"n": 1.0}\n' + b"x" * 1500 + b"\nlast",
            ["12 <3> a", '{"n": 1.0}', "last"],
            "longer",
        ),
        (
            "json",
            b'{"a":"}"}{"b":\n 1.0}\0[{"c":[1]},\n{}] []{"cut":"\n{"d":1}',
            ['{"a":"}"}', '{"b":1.0}', '{"c":[1]}', "{}", '{"d":1}'],
            "complete",
        ),
        ("json", b'{"a":"' + b"{}" * 700 + b'"}\n{"b":1}', ['{"b":1}'], "longer"),
    ],
    ids=["lines", "json", "long json"],
)
def test_a_stream_is_split_and_bad_parts_are_dead_letters(serve, tmp_path, form, sent, wanted, reason):
    port = PORTS.take()
    server = serve(action(sources=[f"tcp://127.0.0.1:{port}?format={form}&max_message_bytes=1024"], to=["file:out"]))
    for count, size in enumerate((len(sent), 1), 1):
        with connect(port) as connection:
            for at in range(0, len(sent), size):
                connection.sendall(sent[at : at + size])
        expect_lines(tmp_path / "out", wanted * count)
    server.expect_ledger(stored=2 * len(wanted))
    assert {reason in letter["reason"] for letter in server.get("/dlq")} == {True}


def test_a_line_that_a_reset_has_cut_is_a_dead_letter(serve, tmp_path):
    port = PORTS.take()
    server = serve(action(sources=[f"tcp://127.0.0.1:{port}"], to=["file:out"]))
    with connect(port) as connection:
        connection.sendall(b"total=12345\ntotal=12")
        expect_lines(tmp_path / "out", ["total=12345"])
        connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
    [letter] = server.expect_dead_letters(1)
    assert "the connection broke" in letter["reason"]
    expect_lines(tmp_path / "out", ["total=12345"])


def test_a_datagram_ends_its_last_message(tmp_path):
    port = PORTS.take()
    with copying(tmp_path, f"udp://127.0.0.1:{port}", "file:out"):
        send_datagrams(port, [b"a:1|c\nb:2|c", b"", b"x" * 60_000])
        expect_lines(tmp_path / "out", ["a:1|c", "b:2|c", "x" * 60_000])


def test_lines_arrive_over_tls(tmp_path):
    port, authority = PORTS.take(), Authority(tmp_path / "tls")
    files = "certificate_file={certificate}&key_file={key}".format(**authority.sign("server", "DNS:localhost"))
    context = ssl.create_default_context(cafile=authority.file("ca.pem"))
    with (
        copying(tmp_path, f"tcps://127.0.0.1:{port}?{files}", "file:out"),
        context.wrap_socket(connect(port), server_hostname="localhost") as connection,
    ):
        connection.sendall(b"secret\n")
        expect_lines(tmp_path / "out", ["secret"])


def test_the_port_is_required(tmp_path):
    assert "and a port" in run_copy(tmp_path, "tcp://127.0.0.1", "-", status=1).said
