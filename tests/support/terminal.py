# SPDX-License-Identifier: Apache-2.0
"""A command on a pseudo-terminal."""

import contextlib
import os
import pty
import subprocess
import termios

from waiting import eventually


class Terminal:
    def __init__(self, command, rows=24, columns=80, **options):
        self.screen, self.device = pty.openpty()
        termios.tcsetwinsize(self.device, (rows, columns))
        os.set_blocking(self.screen, False)
        self.shown = bytearray()
        # Tests that a script runs in the background inherit an ignored SIGINT, unlike a command on a terminal.
        command = ["/usr/bin/env", "--default-signal=INT", *command]
        self.process = subprocess.Popen(command, stdin=self.device, stdout=self.device, stderr=self.device, **options)

    def __enter__(self):
        return self

    def __exit__(self, *_):
        self.process.kill()
        self.process.wait()
        os.close(self.screen)
        os.close(self.device)

    def said(self):
        with contextlib.suppress(BlockingIOError):
            while True:
                self.shown.extend(os.read(self.screen, 1 << 16))
        return self.shown.decode(errors="replace").replace("\r\n", "\n")

    def expect(self, text, times=1):
        eventually(lambda: self.said().count(text) >= times, f"it prints {text}", seconds=30)

    def press(self, keys):
        os.write(self.screen, keys.encode())

    def echoes(self):
        return bool(termios.tcgetattr(self.device)[3] & termios.ECHO)

    def wait(self):
        def has_ended():
            self.said()  # a full terminal would block it
            return self.process.poll() is not None

        eventually(has_ended, "it ends", seconds=30)
        return self.process.returncode
