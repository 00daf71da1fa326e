# SPDX-License-Identifier: Apache-2.0
"""A systemd-journald in namespaces of its own, with private /run, /var/log and settings."""

import os
import pathlib
import shutil
import socket
import struct
import subprocess
import uuid

from kafka_server import die_with_the_test
from program import BINARY
from system import System
from waiting import eventually

DAEMON = pathlib.Path("/lib/systemd/systemd-journald")
SHIFTED_CLOCK = BINARY.parent / "libshifted_clock.so"
UNSHARE = ["unshare", "--mount", "--net"]
SCRIPT = f"""set -e
mount -t tmpfs none /run
mount --bind log /var/log
mount --bind etc /etc/systemd
mount --bind machine-id /etc/machine-id
[ ! -e /dev/kmsg ] || mount --bind /dev/null /dev/kmsg
mount --bind boot-id /proc/sys/kernel/random/boot_id
mkdir -p /run/systemd/journal
touch /run/systemd/journal/flushed
LD_PRELOAD=$SHIFTED_CLOCK exec {DAEMON}
"""
SETTINGS = "[Journal]\nStorage=persistent\nReadKMsg=no\nAudit=\nRateLimitBurst=0\nForwardToWall=no\nSystemKeepFree=1M\n"


class Journald(System):
    scheme = "journald"
    is_destination = has_server = False
    keeps = frozenset()

    @staticmethod
    def missing():
        has_files = DAEMON.exists() and os.path.exists("/etc/machine-id")
        can_run = has_files and subprocess.run([*UNSHARE, "true"], capture_output=True).returncode == 0
        return "" if can_run else "it needs systemd, and the right to create namespaces"

    def start(self):
        self.directory = self.folder / "log/journal"
        self.directory.mkdir(parents=True)
        (self.folder / "etc").mkdir(exist_ok=True)
        (self.folder / "etc/journald.conf").write_text(SETTINGS)
        (self.folder / "machine-id").write_text(uuid.uuid4().hex + "\n")
        self.boot()

    def boot(self, clock_shift_seconds=0):
        (self.folder / "boot-id").write_text(f"{uuid.uuid4()}\n")
        shift = {"SHIFTED_CLOCK": str(SHIFTED_CLOCK), "CLOCK_SHIFT_SECONDS": str(clock_shift_seconds)}
        assert SHIFTED_CLOCK.exists() or not clock_shift_seconds, "build the target shifted_clock"
        self.process = subprocess.Popen(
            [*UNSHARE, "sh", "-c", SCRIPT],
            cwd=self.folder,
            env=os.environ | (shift if clock_shift_seconds else {}),
            preexec_fn=die_with_the_test,
        )
        process = pathlib.Path(f"/proc/{self.process.pid}")
        eventually(lambda: "journal" in (process / "comm").read_text(), "its namespaces are set up")
        eventually((process / "root/run/systemd/journal/io.systemd.journal").exists, "journald has started")
        self.control("--sync")

    def reboot(self, clock_shift_seconds=0, renumbers=False):
        """journald numbers its entries anew if it cannot continue the last file, for example because that is damaged."""
        self.process.terminate()
        self.process.wait()
        for last in list(self.directory.glob("*/system.journal")) if renumbers else []:
            last.rename(last.with_name(f"system@{uuid.uuid4().hex[:16]}-{uuid.uuid4().hex[:16]}.journal~"))
        self.boot(clock_shift_seconds)

    def kill(self):
        self.process.kill()
        self.process.wait()

    def control(self, *arguments):
        command = ["nsenter", "--mount", f"--target={self.process.pid}", "journalctl", *arguments]
        return subprocess.run(command, check=True, capture_output=True, text=True, timeout=30).stdout

    def source(self, name, options="format=text"):
        return f"journald:?directory={self.directory}&app={name}&{options}"

    def recreate(self, name):
        self.kill()
        shutil.rmtree(self.directory)
        self.start()

    def send(self, name, entries):
        """Each entry is a list of b"NAME=value". It returns once they are stored."""
        marker = uuid.uuid4().hex
        entries = [[*entry, b"SYSLOG_IDENTIFIER=" + name.encode()] for entry in entries]
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as sender:
            sender.connect(f"/proc/{self.process.pid}/root/run/systemd/journal/socket")
            for entry in [*entries, [b"MESSAGE=" + marker.encode()]]:
                pairs = (field.split(b"=", 1) for field in entry)
                sender.send(b"".join(b"%b\n%b%b\n" % (key, struct.pack("<Q", len(text)), text) for key, text in pairs))
        eventually(lambda: marker in self.control(f"MESSAGE={marker}"), "journald has stored them")

    def put(self, name, messages):
        self.send(name, [[b"MESSAGE=" + message.body] for message in messages])
