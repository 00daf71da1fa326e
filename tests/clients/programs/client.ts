// SPDX-License-Identifier: Apache-2.0
// Uses the typescript-fetch client of openapi-generator; see services_clients.py.

import * as api from "./index.ts";

const [basePath, payload, ...reads] = Deno.args;
const anonymous = new api.ContractApi(new api.Configuration({ basePath }));
const login = await anonymous.handleRaw({ handleRequest: { action: "auth", auth: { email: "admin@example.com", password: "verysecret" } } });
const configuration = new api.Configuration({ basePath, accessToken: login.raw.headers.get("X-Flexi-Token")! });
const contract = new api.ContractApi(configuration);
const administration = new api.AdministrationApi(configuration);
const seen: Record<string, unknown> = { login: await login.value(), me: (await contract.me()).data.email };

await anonymous.handle({ handleRequest: { action: "log", ack: "stored", log: { name: "event", data: "Grüße" } }, idempotencyKey: "entry" });
seen.receipt = (await administration.getReceipt({ id: "entry" })).data.state;
const mail = { to: ["ann@example.com", "bob@example.com"], bcc: "archive@example.com", subject: "Hello", message: "Hello" };
seen.mail = (await anonymous.send({ mail, idempotencyKey: "letter" })).message;

const handleRequest: api.HandleRequest = { action: "orders", orders: JSON.parse(payload) };
seen.anonymous = await anonymous.handle({ handleRequest }).catch((error: api.ResponseError) => error.response.status);
seen.order = await contract.handle({ handleRequest });
const createUserRequest = { email: "ada@example.com", password: "a long password", active: false };
seen.new_user_active = (await administration.createUser({ createUserRequest })).data.active;

for (const [name, id] of reads.map((read) => read.split("="))) {
  seen[name] = await Reflect.get(administration, name).call(administration, id && { id });
}
seen.operations = [api.ContractApi, api.AdministrationApi, api.AccountsApi, api.WebhooksApi, api.ProcessApi].flatMap((group) => Object.getOwnPropertyNames(group.prototype));
console.log(JSON.stringify(seen));
