# SPDX-License-Identifier: Apache-2.0
"""OpenID Connect providers on loopback: a scripted one, oidc-provider from npm, and Keycloak."""

import base64
import contextlib
import hashlib
import http.server
import json
import os
import subprocess
import tarfile
import threading
import time
import urllib.parse
import uuid

import jwt
import maven
import npm
import pytest
from conftest import eventually
from cryptography.hazmat.primitives.asymmetric import rsa
from http_client import http_client
from rabbitmq import Ports

CLIENT_ID, CLIENT_SECRET = "shop", "a secret: with+signs%"
OIDC_PROVIDER, KEYCLOAK = "oidc-provider@9.17.0", "26.4.7"
# Its own pages load a font from the internet, so this has a page of its own.
OIDC_PROVIDER_SCRIPT = """
const [module, client] = process.argv.slice(1);
const { default: Provider } = await import(module);
const server = (await import("node:http")).createServer().listen(0, "127.0.0.1", () => {
  const issuer = `http://127.0.0.1:${server.address().port}`;
  const provider = new Provider(issuer, {
    clients: [JSON.parse(client)],
    claims: { email: ["email", "email_verified"], profile: ["given_name"] },
    features: { devInteractions: { enabled: false } },
    pkce: { required: () => true },
    findAccount: (_, sub) => ({
      accountId: sub,
      claims: () => ({ sub, email: `${sub}@example.com`, email_verified: true, given_name: "Grace" }),
    }),
  });
  server.on("request", async (request, response) => {
    if (!request.url.startsWith("/interaction/")) return provider.callback()(request, response);
    const accountId = new URL(request.url, issuer).searchParams.get("login");
    response.setHeader("Content-Type", "text/html");
    if (!accountId) return response.end('<form><input id="login" name="login"><button id="allow">Allow</button></form>');
    const grant = new provider.Grant({ accountId, clientId: JSON.parse(client).client_id });
    grant.addOIDCScope("openid email profile");
    await provider.interactionFinished(request, response, { login: { accountId }, consent: { grantId: await grant.save() } });
  });
  console.log(issuer);
});
"""


def provider_settings(name, issuer, return_url, **more):
    fields = {"issuer": issuer, "client_id": CLIENT_ID, "client_secret": CLIENT_SECRET, "return_urls": return_url}
    return {f"FLEXI_AUTHENTICATION_PROVIDERS_{name}_{key}".upper(): value for key, value in (fields | more).items()}


def query_of(url):
    return dict(urllib.parse.parse_qsl(urllib.parse.urlsplit(url).query))


class ScriptedProvider(http.server.ThreadingHTTPServer):
    """It checks the client, PKCE and the return address, and issues whatever ID token a test wants."""

    daemon_threads = True
    request_queue_size = 64

    def __init__(self, name):
        super().__init__(("127.0.0.1", 0), ProviderRequest)
        self.name, self.issuer = name, f"http://127.0.0.1:{self.server_port}"
        self.return_url = f"https://app.example.com/login/{name}"
        self.settings = provider_settings(name, self.issuer, self.return_url)
        self.metadata = {
            "issuer": self.issuer,
            "authorization_endpoint": f"{self.issuer}/authorize?tenant=1",
            "token_endpoint": f"{self.issuer}/token",
            "jwks_uri": f"{self.issuer}/keys",
            "userinfo_endpoint": f"{self.issuer}/userinfo",
        }
        self.grants, self.userinfo, self.paths = {}, {}, []
        self.answering = threading.Event()
        self.answering.set()
        self.use_key(rsa.generate_private_key(65537, 2048), "RS256")
        threading.Thread(target=self.serve_forever, args=(0.05,), daemon=True).start()

    def use_key(self, key, algorithm):
        self.key, self.algorithm, self.key_id = key, algorithm, uuid.uuid4().hex
        numbers = key.public_key().public_numbers()

        def encoded(name, size):
            return jwt.utils.base64url_encode(getattr(numbers, name).to_bytes(size, "big")).decode()

        if algorithm == "ES256":
            self.jwk = {"kty": "EC", "crv": "P-256", "x": encoded("x", 32), "y": encoded("y", 32)}
        else:
            self.jwk = {"kty": "RSA", "n": encoded("n", key.key_size // 8), "e": encoded("e", 3)}

    def sign(self, claims):
        return jwt.encode(claims, self.key, self.algorithm, {"kid": self.key_id})

    def authorize(self, url, sign=None, **claims):
        """The address at which the browser comes back. A claim that is None is left out."""
        asked, code, now = query_of(url), f"4/{uuid.uuid4().hex}", int(time.time())
        assert (asked["tenant"], asked["response_type"], asked["code_challenge_method"]) == ("1", "code", "S256")
        usual = {"iss": self.issuer, "aud": CLIENT_ID, "nonce": asked["nonce"], "iat": now, "exp": now + 300}
        usual |= {"sub": "1", "email": "grace@example.com", "email_verified": True, "given_name": "Grace"}
        token = (sign or self.sign)({name: value for name, value in (usual | claims).items() if value is not None})
        self.grants[code] = asked | {"id_token": token}
        return asked["redirect_uri"] + "?" + urllib.parse.urlencode({"code": code, "state": asked["state"]})

    def redeem(self, form, authorization):
        grant = self.grants.pop(form["code"], None)
        client = [form.get("client_id"), form.get("client_secret")]
        if "token_endpoint_auth_methods_supported" not in self.metadata:
            client = [
                urllib.parse.unquote_plus(part) for part in base64.b64decode(authorization[6:]).decode().split(":")
            ]
        challenge = jwt.utils.base64url_encode(hashlib.sha256(form["code_verifier"].encode()).digest()).decode()
        if client != [CLIENT_ID, CLIENT_SECRET]:
            return 401, {"error": "invalid_client"}
        if not grant or (grant["code_challenge"], grant["redirect_uri"]) != (challenge, form["redirect_uri"]):
            return 400, {"error": "invalid_grant"}
        return 200, {"id_token": grant["id_token"], "access_token": "opaque", "token_type": "Bearer"}

    def close(self):
        self.answering.set()
        self.shutdown()
        self.server_close()


class ProviderRequest(http.server.BaseHTTPRequestHandler):
    def do_GET(self):
        provider = self.server
        keys = {"keys": [{"kty": "OKP"}, 7, provider.jwk | {"kid": provider.key_id}]}
        self.answer(200, {"/keys": keys, "/userinfo": provider.userinfo}.get(self.path, provider.metadata))

    def do_POST(self):
        form = query_of("?" + self.rfile.read(int(self.headers["Content-Length"])).decode())
        self.answer(*self.server.redeem(form, self.headers.get("Authorization", "")))

    def answer(self, status, body):
        self.server.paths.append(self.path)
        self.server.answering.wait(60)
        with contextlib.suppress(OSError):
            self.send_response(status)
            self.end_headers()
            self.wfile.write(json.dumps(body).encode())

    def log_message(self, *_):
        pass


@contextlib.contextmanager
def running(command, **options):
    with subprocess.Popen(command, stdin=subprocess.DEVNULL, **options) as process:
        try:
            yield process
        finally:
            process.terminate()


@contextlib.contextmanager
def oidc_provider(return_url):
    """Yields its issuer. Any name logs in, as NAME@example.com."""
    modules = npm.modules_of(OIDC_PROVIDER) or pytest.skip(f"not run: npm cannot install {OIDC_PROVIDER}")
    client = json.dumps({"client_id": CLIENT_ID, "client_secret": CLIENT_SECRET, "redirect_uris": [return_url]})
    script = ["--input-type=module", "--eval", OIDC_PROVIDER_SCRIPT, modules / "oidc-provider/lib/index.js", client]
    with running(["node", *script], stdout=subprocess.PIPE, text=True, env={"PATH": os.environ["PATH"]}) as process:
        yield next(line for line in process.stdout if line.startswith("http://")).strip()


@contextlib.contextmanager
def keycloak(folder, return_url, password):
    """Yields the issuer of a realm with the user grace."""
    artifact = f"-Dartifact=org.keycloak:keycloak-quarkus-dist:{KEYCLOAK}:tar.gz"
    archives = maven.BUILD / f"keycloak-{KEYCLOAK}"
    if not any(archives.glob("*.tar.gz")):
        subprocess.run(
            ["mvn", "--batch-mode", "--quiet", "dependency:copy", artifact, f"-DoutputDirectory={archives}"],
            cwd=folder,
            check=True,
        )
    with tarfile.open(next(archives.glob("*.tar.gz"))) as archive:
        archive.extractall(folder)
    home = folder / f"keycloak-{KEYCLOAK}"
    user = {"username": "grace", "email": "grace@example.com", "emailVerified": True, "enabled": True}
    user |= {"firstName": "Grace", "lastName": "Hopper", "credentials": [{"type": "password", "value": password}]}
    client = {"clientId": CLIENT_ID, "secret": CLIENT_SECRET, "redirectUris": [return_url]}
    client["attributes"] = {"pkce.code.challenge.method": "S256"}
    (home / "data/import").mkdir(parents=True)
    (home / "data/import/company-realm.json").write_text(
        json.dumps({"realm": "company", "enabled": True, "clients": [client], "users": [user]})
    )
    ports = Ports()
    port = ports.take()
    command = [home / "bin/kc.sh", "start-dev", "--import-realm", "--http-host=127.0.0.1", f"--http-port={port}"]
    environment = os.environ | {"JAVA_OPTS_APPEND": "-XX:TieredStopAtLevel=1"}
    with (folder / "keycloak.log").open("w") as log, running(command, stdout=log, stderr=log, env=environment):
        eventually(lambda: "Listening on" in (folder / "keycloak.log").read_text(), "Keycloak listens", 300)
        issuer = f"http://127.0.0.1:{port}/realms/company"
        with http_client(issuer) as probe:
            eventually(lambda: probe.get("/.well-known/openid-configuration").is_success, "the realm exists", 120)
        yield issuer
