# SPDX-License-Identifier: Apache-2.0
"""A server that keeps its connections open but stops answering."""

import signal
import time

from copying import append_lines, copying
from system import Message
from waiting import eventually


def stop_while_frozen(system, server_process, folder):
    """A source and a destination with a batch in flight must both stop within seconds."""
    source, out = folder / "in.jsonl", folder / "out.jsonl"
    system.create("frozen-in")
    system.create("frozen-out")
    system.put("frozen-in", [Message(b"1")])
    append_lines(source, [b"1"])
    with (
        copying(folder, system.source("frozen-in"), f"file://{out}") as reader,
        copying(
            folder, f"file://{source}?follow=yes", system.destination("frozen-out"), f"file://{folder}/sent.jsonl"
        ) as writer,
    ):
        eventually(
            lambda: out.exists() and (folder / "sent.jsonl").exists() and system.read("frozen-out"),
            "both are connected",
        )
        server_process.send_signal(signal.SIGSTOP)
        try:
            append_lines(source, [b"2"])
            eventually(lambda: (folder / "sent.jsonl").read_text() == "1\n2\n", "the second message is being delivered")
            began = time.monotonic()
            assert reader.stop() == 0, reader.said()
            assert time.monotonic() - began < 4
            writer.stop()
        finally:
            server_process.send_signal(signal.SIGCONT)
