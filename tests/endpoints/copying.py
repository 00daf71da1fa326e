# SPDX-License-Identifier: Apache-2.0
"""`flexiconnect copy`, run as a user does."""

import contextlib
import signal
import sqlite3
import subprocess

from program import BINARY, clean_environment
from waiting import eventually

STOP_SECONDS = 15


class Copy:
    """One run of it. The same source and destinations in the same folder go on where the last run stopped."""

    def __init__(self, folder, source, *destinations, settings=None):
        self.log = folder / "copy.log"
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                [BINARY, "copy", source, *destinations, "--data-dir", folder / "data"],
                stdin=subprocess.DEVNULL,
                stdout=log,
                stderr=log,
                cwd=folder,
                env=clean_environment(settings or {}),
            )

    def stop(self):
        """Ctrl-C; the exit code."""
        self.process.send_signal(signal.SIGINT)
        return self.wait()

    def wait(self, seconds=STOP_SECONDS):
        try:
            return self.process.wait(seconds)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"it did not end within {seconds} s\n{self.said()}") from None

    def kill(self):
        self.process.kill()
        self.process.wait()

    def said(self):
        return self.log.read_text()


@contextlib.contextmanager
def copying(folder, source, *destinations, settings=None):
    """Runs it until the block ends, however that ends."""
    copy = Copy(folder, source, *destinations, settings=settings)
    try:
        yield copy
    finally:
        if copy.process.poll() is None:
            copy.kill()


def kill_behind_a_delivery(folder, destination, bodies):
    """Copies them from a file, with a kill at the worst moment: the destination has messages that the data folder has not noted."""
    source = folder / "in.jsonl"

    def copy_to_the_end():
        with copying(folder, f"file://{source}", destination) as copy:
            assert copy.wait(60) == 0, copy.said()

    def alter(statement):
        [file] = folder.glob("data/copies/*/flexiconnect.db")
        with contextlib.closing(sqlite3.connect(file)) as database:
            database.execute(statement)

    source.touch()
    copy_to_the_end()  # makes the database
    alter(f"CREATE TRIGGER stuck BEFORE INSERT ON queue_ids WHEN new.seq > {len(bodies) * 2 // 3} BEGIN SELECT raise(ABORT, 'stuck'); END")
    source.write_bytes(b"".join(body + b"\n" for body in bodies))
    with copying(folder, f"file://{source}", destination) as copy:
        eventually(lambda: "a source waits for the queue" in copy.said(), "nothing more is noted")
        copy.kill()
    alter("DROP TRIGGER stuck")
    copy_to_the_end()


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
