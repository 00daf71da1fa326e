# SPDX-License-Identifier: Apache-2.0
"""`status` and `top` during trouble, and what commands and flows take from the configuration file."""

import re
import signal
import socket

import pytest
from flow_support import action, make_webhook, serve, until  # noqa: F401
from program import BINARY, clean_environment, run_cli
from terminal import Terminal

CLEAR = "\x1b[H\x1b[2J"


@pytest.fixture
def closed_url():
    with socket.socket() as reserved:
        reserved.bind(("127.0.0.1", 0))
        yield f"http://127.0.0.1:{reserved.getsockname()[1]}/a/long/path/of/an/unnamed/destination"


def test_status_calls_only_a_service_that_has_answered_healthy(serve, closed_url, make_webhook):
    server = serve(action("price", url=closed_url) + action(to=[closed_url]))

    def state():
        return re.search(r"action price.*\n(?:  .*\n)*?  http  (\w+)", server.cli("status"))[1]

    assert state() == "unused"
    server.post(1, "price")
    until(lambda: state() == "failing", "the transport is failing")
    server.send(1)
    until(lambda: "trouble  1 of 1 destinations failing" in server.cli("status"), "the destination is counted")
    status = server.cli("status")
    assert status.splitlines()[-1].startswith(f"  orders@{closed_url}  "), "the last lines stay on the screen"
    assert re.search("action orders.*a destination is failing", status)
    server.reload(action("price", url=make_webhook().url))
    until(lambda: server.post(1, "price").is_success and state() == "healthy", "it has recovered")


def test_top_fits_the_terminal_with_trouble_first(serve, closed_url):
    server = serve(
        "".join(action(f"flow{number}", to=[f"file:{number}"]) for number in range(12)) + action(to=[closed_url])
    )
    server.send(1)
    until(lambda: server.rows("destinations", "failing"), "it fails")
    for end, status in ((lambda: top.press("q"), 0), (lambda: top.process.terminate(), -signal.SIGTERM)):
        with Terminal(
            [BINARY, "top", "--url", server.url, "--interval=600"], rows=10, columns=70, env=clean_environment({})
        ) as top:
            top.expect("shows all\n")
            rows = top.said().split(CLEAR)[1].split("\n")
            assert len(rows) == 10 and max(map(len, rows)) <= 70
            assert (
                "flows: 13, in trouble: 1" in rows[0]
                and re.search("orders@.*failing", rows[2])
                and rows[8].startswith("8 more rows")
            )
            assert "can't be reached" in rows[3], "the reason is not cut off"
            end()
            assert top.wait() == status and top.echoes()


def test_commands_send_the_configured_token_only_to_the_configured_server(serve, make_webhook, tmp_path):
    (tmp_path / "token").write_text("t" * 32)
    server, other = serve('admin_token_always = true\nadmin_token_file = "token"\n'), make_webhook()

    def run(*arguments):
        return run_cli(*arguments, cwd=tmp_path, settings={"FLEXI_HTTP_LISTEN": f"127.0.0.1:{server.port}"}).returncode

    assert (
        run("status"),
        run("top", "--url", server.url),
        run("users", "list", "--url", f"http://localhost:{server.port}/"),
    ) == (0, 0, 0)
    run("flows", "pause", "orders", "--url", other.address)
    [request] = other.requests
    assert "t" * 32 not in str(request["headers"])


def test_from_takes_plain_paths(serve, tmp_path):
    for name, text in {
        "a.csv": "n\n1\n",
        "b.csv": "n;m\n2;2\n",
        "c.jsonl": "3\n",
        "d,e.jsonl": "4\n",
        "named": "5\n",
    }.items():
        (tmp_path / name).write_text(text)
    # The last two as a variable is split.
    sources = ["a.csv", "b.csv?delimiter=;", "c.jsonl", {"name": "shop", "url": "named"}, "file:d", "e.jsonl"]
    serve(action(sources=sources, to=["file:out"])).expect_ledger(stored=5)
    assert sorted((tmp_path / "out").read_text().split()) == ["3", "4", "5", '{"n":"1"}', '{"n":"2","m":"2"}']
