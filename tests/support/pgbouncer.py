# SPDX-License-Identifier: Apache-2.0
"""A PgBouncer of a test's own before a PostgreSQL: transaction mode, and everything else as it comes."""

import ctypes
import os
import shutil
import signal
import subprocess
import tempfile
import pathlib

import postgresql as postgres
import psycopg2
from rabbitmq import PR_SET_PDEATHSIG, Ports
from waiting import eventually

PROGRAM = shutil.which("pgbouncer") or "/usr/sbin/pgbouncer"


def why_not():
    """Why there can be none here; none: there can."""
    return None if os.access(PROGRAM, os.X_OK) else "not run: no PgBouncer here (apt-get install pgbouncer)"


def version():
    number = subprocess.check_output([PROGRAM, "--version"], text=True).split()[1]
    return tuple(int(part) for part in number.split(".")[:2])


class Pooler:
    """`with Pooler(server) as pooler: pooler.dsn_of("users")`. It ends with the process that started it."""

    def __init__(self, server, connections=2, settings="", users=None):
        self.server, self.connections, self.settings = server, connections, settings
        self.passwords = {"postgres": postgres.PASSWORD} | (users or {})

    def __enter__(self):
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="flexi-pgbouncer-"))
        self.ports = Ports()
        self.port = self.ports.take()
        (self.folder / "users").write_text("".join(f'"{user}" "{word}"\n' for user, word in self.passwords.items()))
        (self.folder / "ini").write_text(f"""[databases]
* = host=127.0.0.1 port={self.server.port}
[pgbouncer]
listen_addr = 127.0.0.1
listen_port = {self.port}
unix_socket_dir =
auth_type = scram-sha-256
auth_file = {self.folder}/users
pool_mode = transaction
default_pool_size = {self.connections}
{self.settings}
""")
        if os.geteuid() == 0:  # it refuses to run as root
            for path in (self.folder, *self.folder.iterdir()):
                os.chown(path, postgres.servant().pw_uid, postgres.servant().pw_gid)
        with (self.folder / "log").open("wb") as out:
            self.process = subprocess.Popen(
                [PROGRAM, self.folder / "ini"],
                stdin=subprocess.DEVNULL,
                stdout=out,
                stderr=out,
                cwd=self.folder,
                preexec_fn=self.prepare,
            )
        eventually(self.answers, "PgBouncer answers", 20)
        return self

    def __exit__(self, *_):
        self.process.terminate()
        self.process.wait(20)
        shutil.rmtree(self.folder, ignore_errors=True)

    @staticmethod
    def prepare():
        if os.geteuid() == 0:
            who = postgres.servant()
            os.setgroups([])
            os.setgid(who.pw_gid)
            os.setuid(who.pw_uid)
        ctypes.CDLL(None).prctl(PR_SET_PDEATHSIG, signal.SIGKILL)

    def answers(self):
        assert self.process.poll() is None, self.log()
        try:
            psycopg2.connect(self.dsn_of("postgres"), connect_timeout=2).close()
            return True
        except psycopg2.OperationalError:
            return False

    def dsn_of(self, database, **more):
        return self.server.dsn_of(database, port=self.port, **more)

    def log(self):
        return (self.folder / "log").read_text(errors="replace")[-3000:]
