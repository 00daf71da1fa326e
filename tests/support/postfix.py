# SPDX-License-Identifier: Apache-2.0
"""A Postfix of a test's own as a strict relay: it judges who speaks to it, and hands what it takes to a server of the
test's, whose verdict is its own."""

import ctypes
import os
import pathlib
import pwd
import shutil
import signal
import subprocess
import tempfile

from rabbitmq import PR_SET_PDEATHSIG, Ports
from waiting import eventually

MASTER = pathlib.Path("/usr/lib/postfix/sbin/master")

MAIN = """compatibility_level = 3.6
maillog_file = {folder}/log
maillog_file_prefixes = {folder}
queue_directory = {folder}/queue
data_directory = {folder}/data
daemon_directory = {daemons}
command_directory = /usr/sbin
mail_owner = postfix
setgid_group = postdrop
myhostname = relay.example.com
mydestination =
alias_maps =
local_recipient_maps =
inet_interfaces = 127.0.0.1
inet_protocols = ipv4
mynetworks = 127.0.0.0/8
smtpd_proxy_filter = 127.0.0.1:{destination}
smtpd_timeout = {idle}s
smtpd_helo_required = yes
smtpd_helo_restrictions = reject_invalid_helo_hostname, reject_non_fqdn_helo_hostname
smtpd_relay_restrictions = permit_mynetworks, reject
smtpd_recipient_restrictions = check_recipient_access inline:{{
  {{ gone@example.com = 550 5.1.1 no such user here }}, {{ later@example.com = 450 4.2.0 greylisted, come back }} }}, permit_mynetworks, reject
smtpd_tls_security_level = may
smtpd_tls_cert_file = {certificate}
smtpd_tls_key_file = {key}
"""

SERVICES = """127.0.0.1:{port} inet n - n - - smtpd
127.0.0.1:{tls_port} inet n - n - - smtpd -o smtpd_tls_wrappermode=yes
rewrite unix - - n - - trivial-rewrite
proxymap unix - - n - - proxymap
tlsmgr unix - - n 1000? 1 tlsmgr
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
"""


def why_not() -> str | None:
    """Why there can be none here; none: there can."""
    if not MASTER.exists():
        return "not run: no Postfix here (make deps-test)"
    return None if os.geteuid() == 0 else "not run: Postfix wants to be started by root"


class Postfix:
    """`with Postfix(destination.port, certificate, key) as relay: relay.port`, `relay.tls_port` (TLS from the start).
    It ends with the process that started it."""

    def __init__(self, destination: int, certificate: pathlib.Path, key: pathlib.Path, idle: int = 30) -> None:
        """`idle`: seconds after which it closes a connection."""
        self.options = {"destination": destination, "certificate": certificate, "key": key, "idle": idle}

    def __enter__(self) -> Postfix:
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="flexi-postfix-"))
        self.folder.chmod(0o755)
        self.ports = Ports()
        self.port, self.tls_port = self.ports.take(), self.ports.take()
        owner = pwd.getpwnam("postfix")
        for name, uid, mode in (
            ("queue", 0, 0o755),
            ("queue/pid", 0, 0o755),
            ("queue/private", owner.pw_uid, 0o700),
            ("queue/public", owner.pw_uid, 0o710),
            ("data", owner.pw_uid, 0o700),
        ):
            (self.folder / name).mkdir()
            (self.folder / name).chmod(mode)
            os.chown(self.folder / name, uid, -1)
        (self.folder / "main.cf").write_text(MAIN.format(folder=self.folder, daemons=MASTER.parent, **self.options))
        (self.folder / "master.cf").write_text(SERVICES.format(port=self.port, tls_port=self.tls_port))
        with (self.folder / "out").open("wb") as out:
            self.process = subprocess.Popen(
                [MASTER, "-s", "-c", self.folder],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                preexec_fn=self.end_with_parent,
            )
        eventually(self.runs, "Postfix runs", 30)
        return self

    def __exit__(self, *_: object) -> None:
        self.process.terminate()
        self.process.wait(20)
        shutil.rmtree(self.folder, ignore_errors=True)

    @staticmethod
    def end_with_parent() -> None:
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGTERM)

    def runs(self) -> bool:
        assert self.process.poll() is None, self.log()
        return "daemon started" in self.log()

    def log(self) -> str:
        return "".join(
            (self.folder / name).read_text(errors="replace") for name in ("out", "log") if (self.folder / name).exists()
        )
