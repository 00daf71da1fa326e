# SPDX-License-Identifier: Apache-2.0
"""Users of NATS by signed tokens, as `nsc` makes them. Source: github.com/nats-io/nkeys and jwt, version 2"""

import base64
import binascii
import json
import pathlib
import subprocess
from typing import Any

OPERATOR, ACCOUNT, USER, SEED = 14 << 3, 0, 20 << 3, 18 << 3  # first bytes: O…, A…, U…, S…
DER_OF_SEED = bytes.fromhex("302e020100300506032b657004220420")  # RFC 8410


def encode(first: bytes, key: bytes) -> str:
    text = first + key
    return base64.b32encode(text + binascii.crc_hqx(text, 0).to_bytes(2, "little")).decode().rstrip("=")


def part(value: bytes) -> str:
    return base64.urlsafe_b64encode(value).decode().rstrip("=")


class Key:
    """An Ed25519 key, used by openssl."""

    def __init__(self, folder: pathlib.Path, name: str, kind: int) -> None:
        self.folder, self.kind, self.file = folder, kind, folder / f"{name}.der"
        self.run("genpkey", "-algorithm", "ed25519", "-outform", "DER", "-out", self.file)
        self.seed = self.file.read_bytes().removeprefix(DER_OF_SEED)
        self.name = encode(
            bytes([kind]), self.run("pkey", "-inform", "DER", "-in", self.file, "-pubout", "-outform", "DER")[-32:]
        )

    def run(self, *arguments: str | pathlib.Path) -> bytes:
        return subprocess.run(["openssl", *arguments], check=True, capture_output=True).stdout

    def secret(self) -> str:
        return encode(bytes([SEED | self.kind >> 5, (self.kind & 31) << 3]), self.seed)

    def sign(self, subject: Key, claims: dict[str, Any]) -> str:
        body = {
            "jti": "test",
            "iat": 1,
            "iss": self.name,
            "name": "test",
            "sub": subject.name,
            "nats": claims | {"version": 2},
        }
        text = part(b'{"typ":"JWT","alg":"ed25519-nkey"}') + "." + part(json.dumps(body).encode())
        signed = self.folder / "signed"
        signed.write_text(text)
        return (
            text
            + "."
            + part(self.run("pkeyutl", "-sign", "-keyform", "DER", "-inkey", self.file, "-rawin", "-in", signed))
        )


def make_user(folder: pathlib.Path) -> tuple[pathlib.Path, pathlib.Path]:
    """The settings of a server, and the credentials file of a user of it."""
    operator, user = Key(folder, "operator", OPERATOR), Key(folder, "user", USER)
    account, system = Key(folder, "account", ACCOUNT), Key(folder, "system", ACCOUNT)
    everything = {"subs": -1, "data": -1, "payload": -1}
    limits = everything | {"imports": -1, "exports": -1, "wildcards": True, "conn": -1, "leaf": -1}
    preload = "\n".join(
        f'{each.name}: "{operator.sign(each, {"type": "account", "limits": limits})}"' for each in (account, system)
    )
    settings = folder / "server.conf"
    settings.write_text(
        f'operator: "{operator.sign(operator, {"type": "operator"})}"\nsystem_account: {system.name}\nresolver: MEMORY\nresolver_preload {{\n{preload}\n}}\n'
    )
    credentials = folder / "user.creds"
    token = account.sign(user, {"type": "user", "pub": {}, "sub": {}} | everything)
    credentials.write_text(
        f"-----BEGIN NATS USER JWT-----\n{token}\n------END NATS USER JWT------\n\n"
        f"-----BEGIN USER NKEY SEED-----\n{user.secret()}\n------END USER NKEY SEED------\n"
    )
    return settings, credentials
