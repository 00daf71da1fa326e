# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect copy`, run as a user does."""

import contextlib
import json
import pathlib
import signal
import sqlite3
import subprocess

from program import BINARY, clean_environment
from waiting import eventually

STOP_SECONDS = 15


def handles_signal(pid, number):
    mask = pathlib.Path(f"/proc/{pid}/status").read_text().partition("SigCgt:")[2].split()[0]
    return bool(int(mask, 16) & 1 << (number - 1))


class Copy:
    """One run of it. The same source and destinations in the same folder go on where the last run stopped."""

    def __init__(self, folder, source, *destinations, settings=None, binary=BINARY, command="copy"):
        self.log = folder / "copy.log"
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [binary, command, source, *destinations, "--data-dir", folder / "data"],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=folder,
                env=clean_environment(settings or {}),
            )

    def stop(self):
        """Ctrl-C, once the copy has started far enough to handle it; the exit code."""
        eventually(
            lambda: self.process.poll() is not None or handles_signal(self.process.pid, signal.SIGINT),
            "the copy handles SIGINT",
        )
        self.process.send_signal(signal.SIGINT)
        return self.wait()

    def wait(self, seconds=STOP_SECONDS):
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.close()
            raise AssertionError(f"it did not end within {seconds} s\n{self.said()}") from None

    def finish(self):
        """Waits until a finite source has been delivered."""
        assert self.wait(60) == 0, self.said()

    def kill(self):
        """Fails if the copy has already ended, because the test would then not exercise recovery."""
        self.close()
        assert self.process.returncode == -signal.SIGKILL, (
            f"the copy ended with {self.process.returncode} before it was killed\n{self.said()}"
        )

    def close(self):
        self.process.kill()
        self.process.wait()

    def said(self):
        return self.log.read_text()


def copying(folder, source, *destinations, settings=None, binary=BINARY, steps=(), shape=""):
    """Runs it until the block ends, however that ends."""
    flags = [f"--step={step}" for step in steps] + ([f"--shape={shape}"] if shape else [])
    return contextlib.closing(Copy(folder, source, *destinations, *flags, settings=settings, binary=binary))


def append_lines(file, bodies):
    with file.open("ab") as opened:
        opened.write(b"".join(body + b"\n" for body in bodies))


def execute_sql(folder, statement):
    """Runs a statement on the only database below the folder."""
    [file] = folder.glob("data/**/flexiconnect.db")
    with contextlib.closing(sqlite3.connect(file, isolation_level=None)) as database:
        return database.execute(statement).fetchall()


def kill_behind_a_delivery(folder, destination, bodies, run=copying):
    """Delivers the bodies from a file and kills the process while the destination holds records whose delivery is not
    committed.

    This happens twice: at the first delivery, when no cursor has been saved yet, and after committed deliveries."""
    source, failure = folder / "in.jsonl", "delivery progress cannot be saved"
    of_destination = "NEW.cursor NOT IN (SELECT id FROM journal_cursors WHERE instr(identity, CAST('@steps' AS BLOB)))"

    def run_to_the_end():
        with run(folder, f"file://{source}", destination) as flow:
            flow.finish()
            return flow.said().count(failure)

    source.touch()
    failures = run_to_the_end()  # creates the database
    for part in (bodies[: len(bodies) // 3], bodies[len(bodies) // 3 :]):
        execute_sql(
            folder,
            f"CREATE TRIGGER stuck BEFORE INSERT ON journal_deliveries WHEN {of_destination} BEGIN SELECT raise(ABORT, 'stuck'); END",
        )
        append_lines(source, part)
        with run(folder, f"file://{source}", destination) as flow:
            eventually(
                lambda flow=flow, before=failures: flow.said().count(failure) > before, "the commit of a delivery fails"
            )
            flow.kill()
        execute_sql(folder, "DROP TRIGGER stuck")
        failures = run_to_the_end()


def copy_to_each(folder, tries, password):
    """One message to each address, which takes it, or of which is said what is wrong; never the password."""
    source = folder / "in.jsonl"
    source.write_text('{"n":1}\n')
    for number, (url, said) in enumerate(tries):
        own = folder / str(number)
        own.mkdir()
        with copying(own, f"file://{source}", url) as copy:
            if said:
                eventually(lambda copy=copy, said=said: said in copy.said(), f"it says {said}", seconds=20)
            else:
                assert copy.wait(30) == 0, copy.said()
            assert password not in copy.said()


def run_copy(folder, *arguments, stdin=b"", status=0):
    """A copy that ends by itself, with the default data folder. Its output is bytes, and its `said` is standard
    error."""
    done = subprocess.run(
        [BINARY, "copy", *map(str, arguments)],
        cwd=folder,
        env=clean_environment({}),
        input=stdin,
        capture_output=True,
        timeout=90,
    )
    done.said = done.stderr.decode(errors="replace")
    assert done.returncode == status, done.said
    return done


def json_lines(data):
    return [json.loads(line) for line in data.splitlines()]
