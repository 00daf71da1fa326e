# SPDX-License-Identifier: Apache-2.0
"""Certificates for tests: an authority, and what it signs."""

import os
import pathlib
import ssl
import subprocess

AUTHORITY_USAGE = ("-addext", "keyUsage=keyCertSign,cRLSign")  # Python rejects an authority without it
KEY = ("-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:prime256v1", "-nodes")


def openssl(folder: pathlib.Path, *arguments: str) -> None:
    environment = os.environ | {"SSL_CERT_FILE": os.devnull}  # signing would spend 0.1 s on the host's authorities
    subprocess.run(["openssl", *arguments], cwd=folder, env=environment, check=True, capture_output=True)


class Authority:
    """`folder` gets <name>.pem and <name>.key of the authority and of each certificate."""

    def __init__(self, folder: pathlib.Path, name: str = "ca") -> None:
        self.folder, self.name = folder, name
        folder.mkdir(parents=True, exist_ok=True)
        openssl(
            folder,
            "req",
            "-x509",
            *AUTHORITY_USAGE,
            *KEY,
            "-days",
            "2",
            "-subj",
            f"/CN={name}",
            "-keyout",
            f"{name}.key",
            "-out",
            f"{name}.pem",
        )

    def file(self, name: str) -> pathlib.Path:
        return self.folder / name

    def sign(self, name: str, names: str, days: int = 2) -> dict[str, pathlib.Path]:
        """@param names of the certificate, e.g. "DNS:localhost,IP:127.0.0.1"; with negative days it has expired"""
        openssl(
            self.folder,
            "req",
            *KEY,
            "-subj",
            f"/CN={name}",
            "-addext",
            f"subjectAltName={names}",
            "-keyout",
            f"{name}.key",
            "-out",
            f"{name}.csr",
        )
        signing = (
            "-CA",
            f"{self.name}.pem",
            "-CAkey",
            f"{self.name}.key",
            "-CAcreateserial",
            "-days",
            str(days),
            "-copy_extensions",
            "copy",
        )
        openssl(self.folder, "x509", "-req", "-in", f"{name}.csr", *signing, "-out", f"{name}.pem")
        return {"certificate": self.file(f"{name}.pem"), "key": self.file(f"{name}.key")}

    def believed(self, shown: dict[str, pathlib.Path] | None = None) -> ssl.SSLContext:
        """For clients: believes this authority alone."""
        context = ssl.create_default_context(cafile=str(self.file(f"{self.name}.pem")))
        if shown:
            context.load_cert_chain(shown["certificate"], shown["key"])
        return context
