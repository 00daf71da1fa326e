# SPDX-License-Identifier: Apache-2.0
"""The built binary, started as a user does. FLEXI_BINARY names it."""

import os
import pathlib
import queue
import re
import signal
import subprocess
import threading
import time

import containers
import pytest
from http_client import http_client

ROOT = pathlib.Path(__file__).resolve().parents[2]
BINARY = pathlib.Path(os.environ.get("FLEXI_BINARY", ROOT / "build/quick/flexiconnect")).resolve()
SANITIZER = BINARY.parent.name if BINARY.parent.name in ("asan", "tsan") else None
READY = " is ready at "
START_SECONDS = 20
STOP_SECONDS = 10
# A login else takes a quarter of a second of work; tests of the hash itself say what they want.
CHEAP_HASHES = {"FLEXI_AUTHENTICATION_PASSWORDS_COST": 4}
# Each MySQL connection with TLS would spend 0.1 s on reading the host's bundle of authorities. OpenSSL still finds
# them in their folder.
AUTHORITY_FILE = min(pathlib.Path("/etc/ssl/certs").glob("*.pem"), default=None)
ONE_AUTHORITY = {"SSL_CERT_FILE": str(AUTHORITY_FILE)} if AUTHORITY_FILE else {}
DEVELOPMENT: dict[str, object] = {"FLEXI_PRODUCTION": "false"}
EXAMPLE_USER = {"email": "admin@example.com", "password": "verysecret"}


def clean_environment(settings):
    """Nothing of the developer's own settings reaches the binary: an unknown FLEXI_ variable is an error to it."""
    keep = {
        name: os.environ[name]
        for name in ("PATH", "HOME", "LANG", "TMPDIR", "ASAN_OPTIONS", "TSAN_OPTIONS", "UBSAN_OPTIONS")
        if name in os.environ
    }
    return keep | ONE_AUTHORITY | containers.for_commands() | {name: str(value) for name, value in settings.items()}


def with_stated_production(settings: dict[str, object], folder: pathlib.Path) -> dict[str, object]:
    """A test's server is open, unless its variables or its file name `production`. An empty variable leaves it unset."""
    file = folder / str(settings.get("FLEXI_CONFIG") or "flexiconnect.toml")
    is_in_file = file.is_file() and re.search(rb"^production *=", file.read_bytes(), re.MULTILINE)
    return settings if is_in_file else DEVELOPMENT | settings


def hashing(settings):
    """What a command needs that stores passwords as the server does."""
    return {name: value for name, value in settings.items() if name.startswith("FLEXI_AUTHENTICATION_PASSWORDS_")}


class Instance:
    """One running flexiconnect on a free port with its own data folder; with a role, that service alone."""

    def __init__(self, folder, data_dir=None, settings=None, preexec_fn=None, role=None):
        self.folder = folder
        self.command = [str(BINARY), *([role] if role else [])]
        self.data_dir = data_dir or folder / "data"
        listen = {f"FLEXI_{transport}_LISTEN": "127.0.0.1:0" for transport in ("HTTP", "GRPC", "RPC")}
        # Tests fail logins on purpose, many of them on one server: a test of the lockout sets what it wants.
        patient = {"FLEXI_AUTHENTICATION_LOCKOUT_FREE_FAILURES": 1000}
        self.settings = listen | {"FLEXI_DATA_DIR": self.data_dir} | patient | CHEAP_HASHES | (settings or {})
        self.preexec_fn = preexec_fn
        self.process = None
        self.url = None
        self.log_files = []

    def start(self):
        log = self.folder / f"log-{len(self.log_files)}.jsonl"
        self.log_files.append(log)
        with log.open("wb") as stderr:
            self.process = subprocess.Popen(
                self.command,
                stdout=subprocess.PIPE,
                stderr=stderr,
                stdin=subprocess.DEVNULL,
                cwd=self.folder,
                env=clean_environment(with_stated_production(self.settings, self.folder)),
                preexec_fn=self.preexec_fn,
            )
        lines = queue.Queue()

        def read(stdout=self.process.stdout):
            with stdout:
                for line in stdout:
                    lines.put(line.decode())
            lines.put(None)

        threading.Thread(target=read, daemon=True).start()
        deadline = time.monotonic() + START_SECONDS
        while True:
            try:
                line = lines.get(timeout=max(0, deadline - time.monotonic()))
            except queue.Empty:
                pytest.fail(f"no ready line within {START_SECONDS} s\n{self.log()}")
            if line is None:
                pytest.fail(f"it ended before it was ready, exit code {self.process.wait()}\n{self.log()}")
            if READY in line:
                self.url = line.split(READY, 1)[1].split()[0].rstrip("/")
                return self

    @property
    def page_url(self):
        return self.url

    @property
    def port(self):
        return int(self.url.rsplit(":", 1)[1])

    def client(self, **options):
        return http_client(self.url, **options)

    @property
    def data_dirs(self):
        return [pathlib.Path(self.data_dir)]

    def users(self, *arguments, stdin=""):
        """`flexiconnect users …` on its accounts."""
        return run_cli("users", *arguments, "--data-dir", self.data_dir, stdin=stdin, settings=hashing(self.settings))

    def at(self, path):
        """Whoever answers a call of the contract: here all by one."""
        return self

    def kill(self):
        self.process.kill()
        self.process.wait()

    def terminate(self):
        """SIGTERM; fails unless it ends with 0 in time."""
        self.process.send_signal(signal.SIGTERM)
        try:
            code = self.process.wait(STOP_SECONDS)
        except subprocess.TimeoutExpired:
            self.kill()
            pytest.fail(f"it did not stop within {STOP_SECONDS} s after SIGTERM\n{self.log()}")
        assert code == 0, f"exit code {code} after SIGTERM\n{self.log()}"

    def running(self):
        return self.process is not None and self.process.poll() is None

    def log(self):
        return "\n".join(f"--- {file}\n{file.read_text(errors='replace')[-8000:]}" for file in self.log_files)


def run_cli(*arguments, stdin="", settings=None, timeout=60, cwd=None):
    """The binary as a command; stdout and stderr are text."""
    return subprocess.run(
        [str(BINARY), *map(str, arguments)],
        input=stdin,
        capture_output=True,
        text=True,
        timeout=timeout,
        cwd=cwd,
        env=clean_environment(settings or {}),
    )
