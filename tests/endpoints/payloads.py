# SPDX-License-Identifier: Apache-2.0
"""Messages as JSON, where a system holds nothing else."""

import base64
import json

from system import Message


def payload_of(message):
    """As docs/guides/flows.md says under "What a message is"."""
    about = {}
    if message.key:
        about["key"] = message.key.decode()
    if message.headers:
        about["headers"] = {name: value.decode() for name, value in message.headers}
    try:
        about["json"] = json.loads(message.body)
    except ValueError:
        about["base64"] = base64.b64encode(message.body).decode()
    return message.body.decode() if about.keys() == {"json"} else json.dumps({"$message": about}, separators=(",", ":"))


def message_of(payload):
    """The same way back."""
    if not payload.startswith('{"$message"'):
        return Message(payload.encode())
    about = json.loads(payload)["$message"]
    if "json" in about:
        body = json.dumps(about["json"], separators=(",", ":")).encode()
    else:
        body = about["text"].encode() if "text" in about else base64.b64decode(about["base64"])
    headers = tuple((name, value.encode()) for name, value in about.get("headers", {}).items())
    return Message(body, about.get("key", "").encode(), headers)
