# SPDX-License-Identifier: Apache-2.0
"""Uses the client of openapi-python-client; see services_clients.py."""

import importlib
import json
import pkgutil
import re
import sys

from flexi_connect_client import AuthenticatedClient, Client, api
from flexi_connect_client.api.administration import create_user, get_receipt
from flexi_connect_client.api.contract import handle, me, send
from flexi_connect_client.models import Ack, Credentials, HandleRequest, LogEntry, Mail, CreateUserRequest

url, payload, *reads = sys.argv[1:]
anonymous = Client(url)
login = handle.sync_detailed(
    client=anonymous,
    body=HandleRequest(action="auth", auth=Credentials(email="admin@example.com", password="verysecret")),
)
client = AuthenticatedClient(url, token=login.headers["X-Flexi-Token"])
seen = {"login": login.parsed.to_dict(), "me": me.sync(client=client).data.email}

handle.sync(
    client=anonymous,
    body=HandleRequest(action="log", ack=Ack.STORED, log=LogEntry(name="event", data="Grüße")),
    idempotency_key="entry",
)
seen["receipt"] = get_receipt.sync("entry", client=client).data.state
mail = Mail(to=["ann@example.com", "bob@example.com"], bcc="archive@example.com", subject="Hello", message="Hello")
seen["mail"] = send.sync(client=anonymous, body=mail, idempotency_key="letter").message

order = HandleRequest(action="orders")
order["orders"] = json.loads(payload)
seen["anonymous"] = handle.sync_detailed(client=anonymous, body=order).status_code
seen["order"] = handle.sync(client=client, body=order).to_dict()
seen["new_user_active"] = create_user.sync(
    client=client, body=CreateUserRequest(email="ada@example.com", password="a long password", active=False)
).data.active

operations = {
    found.name.rpartition(".")[2]: importlib.import_module(found.name)
    for found in pkgutil.walk_packages(api.__path__, f"{api.__name__}.")
}
for name, *arguments in (read.split("=") for read in reads):
    answer = operations[re.sub("([A-Z])", r"_\1", name).lower()].sync(*arguments, client=client)
    seen[name] = [each.to_dict() for each in answer] if isinstance(answer, list) else answer.to_dict()
seen["operations"] = list(operations)
print(json.dumps(seen))
