# SPDX-License-Identifier: Apache-2.0
"""A sender of syslog over TCP."""

from listening import Listening, connect


class Syslog(Listening):
    scheme = "syslog"

    def put(self, name, messages):
        if messages:
            with connect(self.port) as connection:
                connection.sendall(b"".join(message.body + b"\n" for message in messages))
