# SPDX-License-Identifier: Apache-2.0
"""Uses the Python client of openapi-generator; see services_clients.py."""

import json
import re
import sys

import openapi_client as api

url, payload, *reads = sys.argv[1:]
anonymous = api.ContractApi(api.ApiClient(api.Configuration(host=url)))
login = anonymous.handle_with_http_info(
    api.HandleRequest(action="auth", auth=api.Credentials(email="admin@example.com", password="verysecret"))
)
token = {name.lower(): value for name, value in login.headers.items()}["x-flexi-token"]
client = api.ApiClient(api.Configuration(host=url, access_token=token))
contract, administration = api.ContractApi(client), api.AdministrationApi(client)
seen = {"login": login.data, "me": contract.me().data.email}

anonymous.handle(
    api.HandleRequest(action="log", ack=api.Ack.STORED, log=api.LogEntry(name="event", data="Grüße")),
    idempotency_key="entry",
)
seen["receipt"] = administration.get_receipt("entry").data.state
mail = api.Mail(
    to=api.Addresses(["ann@example.com", "bob@example.com"]),
    bcc=api.Addresses("archive@example.com"),
    subject="Hello",
    message="Hello",
)
seen["mail"] = anonymous.send(mail, idempotency_key="letter").message

order = api.HandleRequest(action="orders", additional_properties={"orders": json.loads(payload)})
try:
    anonymous.handle(order)
except api.ApiException as error:
    seen["anonymous"] = error.status
seen["order"] = contract.handle(order)
seen["new_user_active"] = administration.create_user(
    api.CreateUserRequest(email="ada@example.com", password="a long password", active=api.Active(False))
).data.active

for name, *arguments in (read.split("=") for read in reads):
    call = getattr(administration, re.sub("([A-Z])", r"_\1", name).lower())
    seen[name] = call(*(int(each) if each.isdigit() else each for each in arguments))
seen["operations"] = [name for group in dir(api) if group.endswith("Api") for name in dir(getattr(api, group))]
print(json.dumps(client.sanitize_for_serialization(seen)))
