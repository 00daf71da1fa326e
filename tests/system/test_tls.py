# SPDX-License-Identifier: Apache-2.0
"""TLS of HTTP, gRPC and RPC by `[tls]`: served and called, with the certificates of callers, and what is said where
something does not fit."""

import json
import pathlib
import shutil
import ssl
import subprocess
import typing

import httpx
import pytest
from certificates import Authority
from conftest import Instance, all_logs, embedded_only, envelope, eventually, post_log, run_cli
from http_client import http_client
from rabbitmq import reserved_port
from scripted_service import Service

pytestmark = embedded_only("says itself which process has which certificate")
Files = dict[str, pathlib.Path]


@pytest.fixture(scope="module")
def authority(tmp_path_factory: pytest.TempPathFactory) -> Authority:
    return Authority(tmp_path_factory.mktemp("tls"))


@pytest.fixture(scope="module")
def local(authority: Authority) -> Files:
    return authority.sign("local", "DNS:localhost,IP:127.0.0.1")


@pytest.fixture(scope="module")
def public(authority: Authority) -> Files:
    """For the name that others know the service by, and for no address of this machine."""
    return authority.sign("public", "DNS:flexi.example.com")


def tls(files: Files, **more: object) -> dict[str, object]:
    return {
        "FLEXI_TLS_CERTIFICATE_FILE": files["certificate"],
        "FLEXI_TLS_KEY_FILE": files["key"],
        **{f"FLEXI_TLS_{name}": value for name, value in more.items()},
    }


def unverified() -> ssl.SSLContext:
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    return context


@pytest.mark.parametrize("callers_show_one", [False, True])
def test_a_process_with_a_certificate_for_another_name_reaches_itself_every_way(
    make_instance: typing.Callable[..., Instance],
    authority: Authority,
    public: Files,
    unique: str,
    callers_show_one: bool,
) -> None:
    more = {"CLIENT_CA_FILE": authority.file("ca.pem")} if callers_show_one else {}
    instance = make_instance(settings=tls(public, **more)).start()
    assert instance.url.startswith("https://127.0.0.1:")
    context = unverified()
    context.load_cert_chain(public["certificate"], public["key"])
    with instance.client(verify=context) as client:
        for via in ("http", "grpc", "rpc", "amqp", "inproc", "auto"):
            answer = post_log(client, unique, via, via=via, ack="stored")
            envelope(answer, 202)
            assert via == "auto" or answer.headers["x-flexi-way"].startswith(via), answer.headers
        assert sorted(entry["data"] for entry in all_logs(client, name=unique)) == sorted(
            ("http", "grpc", "rpc", "amqp", "inproc", "auto")
        )
    # Who has the server's settings asks it without more.
    at = {**tls(public, **more), "FLEXI_HTTP_LISTEN": instance.url.removeprefix("https://")}
    assert run_cli("healthcheck", settings=at).returncode == 0
    assert unique in run_cli("tail", "--no-follow", "--name", unique, settings=at).stdout


def test_services_call_each_other_over_tls(
    make_instance: typing.Callable[..., Instance], authority: Authority, local: Files, unique: str
) -> None:
    shown = tls(local, CLIENT_CA_FILE=authority.file("ca.pem"), CA_FILE=authority.file("ca.pem"))
    ports = {name: reserved_port() for name in ("GRPC", "RPC")}
    listen = {f"FLEXI_{name}_LISTEN": f"127.0.0.1:{port}" for name, port in ports.items()}
    logger = make_instance(role="logger", settings={**shown, **listen, "FLEXI_STORAGE": "embedded"}).start()
    peers = f"https://localhost:{logger.port},grpcs://localhost:{ports['GRPC']},rpcs://localhost:{ports['RPC']}"
    broker = make_instance(role="broker", settings={**shown, "FLEXI_PEERS_LOGGER": peers}).start()
    with broker.client(verify=authority.believed(local)) as client:
        for via in ("http", "grpc", "rpc"):
            envelope(post_log(client, unique, via, via=via, ack="stored"), 202)
        assert sorted(entry["data"] for entry in all_logs(client, name=unique)) == ["grpc", "http", "rpc"]
        # Each replica is called at its address, and has the service's name in its certificate.
        services = {row["service"]: row for row in envelope(client.get("/system"), 200)["data"]["services"]}
        assert services["logger"]["stores"], services["logger"]
        with client.stream("GET", "/logs/tail", params={"name": unique}) as tail:
            envelope(post_log(client, unique, "told", via="http", ack="stored"), 202)
            line = next(line for line in tail.iter_lines() if line.startswith("data:"))
            assert json.loads(line.removeprefix("data:"))["data"] == "told"
    # Who has no certificate reads that one is wanted, whichever way it calls.
    bare = make_instance(
        role="broker", settings={"FLEXI_PEERS_LOGGER": peers, "FLEXI_TLS_CA_FILE": authority.file("ca.pem")}
    ).start()
    with bare.client() as client:
        for via in ("http", "grpc", "rpc"):
            told = bare.log().count("alert certificate required")
            envelope(post_log(client, unique, via, via=via, ack="stored"), 503)
            eventually(
                lambda told=told: bare.log().count("alert certificate required") > told,
                f"its log says why {via} failed",
            )
    # Without a certificate nobody is served, with another's neither.
    with http_client(logger.url, verify=authority.believed()) as stranger, pytest.raises(httpx.TransportError):
        stranger.get("/healthz")
    others = Authority(authority.folder / "others")
    with (
        http_client(logger.url, verify=authority.believed(others.sign("local", "DNS:localhost"))) as stranger,
        pytest.raises(httpx.TransportError),
    ):
        stranger.get("/healthz")


def test_a_service_of_ones_own_is_called_over_tls(
    make_instance: typing.Callable[..., Instance], authority: Authority, local: Files
) -> None:
    service = Service()
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(local["certificate"], local["key"])
    service.server.socket = context.wrap_socket(service.server.socket, server_side=True)
    try:
        believed, named = make_instance, {"FLEXI_ACTIONS_DO_URL": f"https://localhost:{service.port}/v1/do"}
        right = believed(settings={**named, "FLEXI_TLS_CA_FILE": authority.file("ca.pem")}).start()
        wrong = believed(settings=named).start()
        with right.client() as client:
            assert (
                envelope(client.post("/handle", json={"action": "do", "do": {"a": 1}, "via": "http"}), 202)["data"]["n"]
                == 1
            )
        assert (
            json.loads(service.requests[0]["body"]) == {"a": 1}
            and service.requests[0]["headers"]["host"] == f"localhost:{service.port}"
        )
        with wrong.client() as client:
            envelope(client.post("/handle", json={"action": "do", "do": {"a": 2}, "via": "http"}), 503)
        assert "put its issuer in tls.ca_file" in wrong.log()
        assert len(service.requests) == 1
    finally:
        service.close()


def test_a_new_certificate_is_served_without_a_restart(
    make_instance: typing.Callable[..., Instance], authority: Authority, local: Files, tmp_path: pathlib.Path
) -> None:
    files = {name: shutil.copy(file, tmp_path) for name, file in local.items()}
    instance = make_instance(settings=tls(files)).start()

    def served() -> str:
        return ssl.get_server_certificate(("127.0.0.1", instance.port))

    assert served() == local["certificate"].read_text()
    renewed = authority.sign("renewed", "DNS:localhost,IP:127.0.0.1")
    for name, file in renewed.items():
        shutil.copy(file, files[name])
    eventually(lambda: served() == renewed["certificate"].read_text(), "the new one is served")
    pathlib.Path(files["key"]).write_text("broken")
    eventually(
        lambda: served() and "can't be used; the previous ones remain in use" in instance.log(),
        "a broken one is told of",
    )
    assert served() == renewed["certificate"].read_text()


def test_plain_text_at_a_port_of_tls_is_told_so(make_instance: typing.Callable[..., Instance], local: Files) -> None:
    secure, plain = make_instance(settings=tls(local)).start(), make_instance().start()
    with http_client(f"http://127.0.0.1:{secure.port}") as client:
        assert envelope(client.get("/ping"), 400)["message"] == "this port speaks TLS: use https://"
    asked = run_cli("status", "--url", f"https://127.0.0.1:{plain.port}")
    assert asked.returncode == 3 and "wrong version number" in asked.stderr, asked


def wrong_files(authority: Authority, local: Files, case: str) -> tuple[dict[str, object], str]:
    other = authority.sign("other", "DNS:localhost")
    if case == "missing":
        return tls(
            local | {"certificate": pathlib.Path("/no/such.pem")}
        ), "tls.certificate_file: can't read /no/such.pem"
    if case == "mismatched":
        return tls(
            local | {"key": other["key"]}
        ), f"tls.key_file: {other['key']} is not the key of {local['certificate']}"
    if case == "expired":
        old = authority.sign("old", "DNS:localhost", days=-1)
        return tls(old), f"tls.certificate_file: {old['certificate']} expired on "
    if case == "swapped":
        return tls(
            {"certificate": local["key"], "key": local["certificate"]}
        ), f"tls.certificate_file: {local['key']} is not a PEM file of the required kind"
    if case == "alone":
        return {
            "FLEXI_TLS_CERTIFICATE_FILE": local["certificate"]
        }, "tls.key_file: is missing: a certificate and its key must be set together"
    return {"FLEXI_TLS_CLIENT_CA_FILE": authority.file("ca.pem")}, "tls.client_ca_file: requires certificate_file"


@pytest.mark.parametrize("case", ["missing", "mismatched", "expired", "swapped", "alone", "callers"])
def test_files_that_do_not_do_are_named_before_and_at_the_start(
    authority: Authority, local: Files, tmp_path: pathlib.Path, case: str
) -> None:
    settings, message = wrong_files(authority, local, case)
    for arguments in (["check-config"], []):
        done = run_cli(*arguments, settings=settings | {"FLEXI_HTTP_LISTEN": "127.0.0.1:0"}, cwd=tmp_path)
        assert done.returncode == 1 and message in done.stderr, done


def test_curl_as_the_documentation_has_it(
    make_instance: typing.Callable[..., Instance], authority: Authority, local: Files
) -> None:
    instance = make_instance(settings=tls(local)).start()
    asked = subprocess.run(
        ["curl", "-sS", "--cacert", authority.file("ca.pem"), f"https://localhost:{instance.port}/ping"],
        capture_output=True,
        text=True,
        check=False,
    )
    assert asked.returncode == 0 and asked.stdout, asked
