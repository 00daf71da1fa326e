# SPDX-License-Identifier: Apache-2.0
"""A TCP proxy on loopback that makes a server seem far away, and counts each connection's round trips."""

import contextlib
import queue
import socket
import threading
import time
import urllib.parse

CHUNK = 65536


class DistantServer:
    """`on_request` gets each chunk that a client sends before the server does, and may block. `on_answer` precedes
    each chunk in the other direction."""

    def __init__(self, url, round_trip_seconds=0.0, bytes_per_second=None):
        self.port = urllib.parse.urlsplit(url).port
        self.delay, self.rate = round_trip_seconds / 2, bytes_per_second
        self.connections = self.round_trips = 0
        self.on_request = lambda chunk: None
        self.on_answer = lambda: None
        self.lock, self.sockets = threading.Lock(), []
        self.listener = socket.create_server(("127.0.0.1", 0))

    def __enter__(self):
        threading.Thread(target=self.accept, daemon=True).start()
        return self

    def __exit__(self, *_):
        self.listener.shutdown(socket.SHUT_RDWR)
        self.listener.close()
        self.cut()

    def route(self, url):
        """Without TLS, so that `on_request` can read the statements."""
        url = url.replace(f":{self.port}/", f":{self.listener.getsockname()[1]}/")
        return url + ("&" if "?" in url else "?") + "sslmode=disable"

    def cut(self):
        with self.lock:
            sockets, self.sockets = self.sockets, []
        for each in sockets:
            with contextlib.suppress(OSError):
                each.shutdown(socket.SHUT_RDWR)
            each.close()

    def accept(self):
        with contextlib.suppress(OSError):
            while True:
                client, _ = self.listener.accept()
                self.link(client, socket.create_connection(("127.0.0.1", self.port)))

    def link(self, client, server):
        was_answered = threading.Event()
        was_answered.set()

        def note_request(chunk):
            with self.lock:
                self.round_trips += was_answered.is_set()
            was_answered.clear()
            self.on_request(chunk)

        def note_answer(_):
            was_answered.set()
            self.on_answer()

        for each in (client, server):  # before cut() can close it
            each.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with self.lock:
            self.connections += 1
            self.sockets += [client, server]
        for source, target, note in ((client, server, note_request), (server, client, note_answer)):
            under_way = queue.Queue(64)
            threading.Thread(target=self.receive, args=(source, under_way), daemon=True).start()
            threading.Thread(target=self.deliver, args=(under_way, target, note), daemon=True).start()

    def receive(self, source, under_way):
        with contextlib.suppress(OSError):
            while chunk := source.recv(CHUNK):
                under_way.put((time.monotonic() + self.delay, chunk))
        under_way.put((0, b""))

    def deliver(self, under_way, target, note):
        for due, chunk in iter(under_way.get, (0, b"")):
            time.sleep(max(due - time.monotonic(), 0) + (len(chunk) / self.rate if self.rate else 0))
            try:
                note(chunk)
            except Exception:
                self.cut()  # or the client would wait for ever
                raise
            with contextlib.suppress(OSError):
                target.sendall(chunk)
        with contextlib.suppress(OSError):
            target.shutdown(socket.SHUT_RDWR)


def once_at(marker, action, skipped=0):
    """An `on_request` that acts before a request with this text is passed on."""
    seen, lock = [], threading.Lock()

    def on_request(chunk):
        with lock:
            if marker not in chunk:
                return
            seen.append(chunk)
            is_due = len(seen) == skipped + 1
        if is_due:
            action()

    on_request.seen = seen
    return on_request
