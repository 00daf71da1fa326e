# SPDX-License-Identifier: Apache-2.0
"""A sender of OTLP as JSON over HTTP."""

import httpx
from listening import Listening, connect


def export_request(bodies, **record):
    return {
        "resourceLogs": [{"scopeLogs": [{"logRecords": [{"body": {"stringValue": body}} | record for body in bodies]}]}]
    }


class Otlp(Listening):
    scheme = "otlp"

    def put(self, name, messages):
        if messages:
            connect(self.port).close()
            request = export_request(message.body.decode() for message in messages)
            httpx.post(
                f"http://127.0.0.1:{self.port}/v1/logs", json=request, timeout=30, trust_env=False
            ).raise_for_status()
