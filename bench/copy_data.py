# SPDX-License-Identifier: Apache-2.0
"""The messages of the copy benchmarks, and the checks of their output."""

import filecmp
import pathlib
import random
import re
import sys

# Bare clients count messages by this suffix, so that they need not parse each one.
SUFFIX = b'.end"}'
MESSAGE = re.compile(rb'\{"n":\d+,"text":"[0-9a-f]+\.end"\}')
TEXT = re.compile(rb'"([0-9a-f]+)\.end')


def write_input(file: pathlib.Path, count: int, size: int = 100) -> pathlib.Path:
    """JSON lines of `size` bytes. The text is random, so that the journal's compression gains little."""
    generator = random.Random(count)
    with file.open("wb") as output:
        for number in range(count):
            line = b'{"n":%d,"text":"%s' % (number, generator.randbytes(size // 2).hex().encode())
            output.write(line[: size - len(SUFFIX)] + SUFFIX + b"\n")
    return file


def size_of(file: pathlib.Path) -> int:
    return file.stat().st_size if file.exists() else 0


class LineCounter:
    """Counts the lines of a growing file, reading each byte once."""

    def __init__(self, file: pathlib.Path) -> None:
        self.file, self.offset, self.lines = file, 0, 0

    def __call__(self) -> int:
        if size_of(self.file) > self.offset:
            with self.file.open("rb") as opened:
                opened.seek(self.offset)
                self.lines += opened.read().count(b"\n")
                self.offset = opened.tell()
        return self.lines


def verify_file(output: pathlib.Path, given: pathlib.Path) -> None:
    if not filecmp.cmp(output, given, shallow=False):
        sys.exit(f"{output} differs from {given}")


def verify_messages(received: bytes | bytearray, given: pathlib.Path) -> None:
    """Each message once, unchanged and in order, within any framing."""
    if MESSAGE.findall(received) != given.read_bytes().splitlines():
        sys.exit(f"the destination's messages differ from {given}")


def verify_peer(received: bytes | bytearray, given: pathlib.Path) -> None:
    """Each message once. The peer may reorder messages, and wraps the rows of a table."""
    if sorted(TEXT.findall(received)) != sorted(TEXT.findall(given.read_bytes())):
        sys.exit(f"the output of mq-bridge differs from {given}")
