// SPDX-License-Identifier: Apache-2.0
// A request of the page as commands for a terminal. What stands in them is quoted for a POSIX shell.

import { token, urlOf } from "./api.js";
import { parseJson } from "./json.js";

const quote = (text) => (/^[\w@%+=:,./-]+$/.test(text) ? text : `'${text.replaceAll("'", "'\\''")}'`);
const lines = (...parts) => parts.filter(Boolean).join(" \\\n  ");
const root = () => urlOf("/").href.replace(/\/$/, "");
const compact = (text) => JSON.stringify(parseJson(text, true));
// The page's own token is never shown.
const credential = () => token() && '-H "Authorization: Bearer $TOKEN"';
const allText = (value) => value !== null && typeof value === "object" && Object.values(value).every((each) => typeof each === "string");

function curl({ request: { method, path, headers, body } }) {
  const named = Object.entries(headers).filter(([name]) => name !== "Accept");
  return lines(`curl -i -X ${method} ${quote(urlOf(path).href)}`, credential(), ...named.map(([name, value]) => `-H ${quote(`${name}: ${value}`)}`), `--data-binary ${quote(body)}`);
}

/** The payload's own message of schemas/flexiconnect/v1 where it fits, else its JSON. */
function handleRequest({ action, payload }) {
  const value = JSON.parse(payload);
  const field = { log: "log", auth: "credentials", mail: "mail" }[action];
  return JSON.stringify(field && allText(value) ? { [field]: value } : { action, json: compact(payload) });
}

function grpcurl(choice, grpc) {
  const { preset, payload, via, ack, key } = choice;
  const start = grpc.startsWith("grpcs://") ? "grpcurl" : "grpcurl -plaintext";
  const address = quote(grpc.replace(/^grpcs?:\/\//, ""));
  const header = (name, value) => value && `-H ${quote(`${name}: ${value}`)}`;
  if (preset === "broker") return `${start} ${address} grpc.health.v1.Health/Check`;
  if (preset === "grpc")
    return lines(start, credential(), header("x-flexi-ack", "stored"), header("idempotency-key", key), `-d ${quote(`{"logEntry":${compact(payload)}}`)}`,
      `${address} logs.LogService/WriteLog`);
  return lines(start, credential(), header("x-flexi-via", via), header("x-flexi-ack", ack), header("idempotency-key", key), `-d ${quote(handleRequest(choice))}`,
    `${address} flexiconnect.v1.Broker/Handle`);
}

function cli({ preset, action, payload, via, ack, key }) {
  const url = /^http:\/\/(localhost|127\.0\.0\.1):8080$/.test(root()) ? "" : `--url ${quote(root())}`;
  if (preset === "broker") return lines("flexiconnect healthcheck", url);
  const [by, when] = preset === "grpc" ? ["grpc", "stored"] : [via, ack];
  const options = [by && `--via ${by}`, when && `--ack ${when}`, key && `--key ${quote(key)}`, url];
  const { password, ...value } = JSON.parse(payload) ?? {};
  // On a command line a password is seen by others on the machine; the command reads it from its input.
  if (action === "auth" && allText(value) && typeof password === "string")
    return lines(`printf '%s\\n' ${quote(password)} | flexiconnect send auth`, ...Object.entries(value).map(([name, text]) => quote(`${name}=${text}`)), ...options);
  const plain = allText(value) && password === undefined && Object.keys(value).length > 0 && Object.keys(value).every((name) => /^\w+$/.test(name));
  const fields = plain ? Object.entries(value).map(([name, text]) => quote(`${name}=${text}`)) : [`--payload ${quote(compact(payload))}`];
  return lines(`flexiconnect send ${action}`, ...fields, ...options);
}

/**
 * @param choice as for compose(), with its `request`
 * @param grpc where gRPC is served, as "grpc://host:port"
 * @returns the texts by the commands' names
 */
export const commands = (choice, grpc) => ({ curl: curl(choice), grpcurl: grpcurl(choice, grpc), flexiconnect: cli(choice) });
