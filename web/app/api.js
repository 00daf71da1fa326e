// SPDX-License-Identifier: Apache-2.0
// The calls to the broker. Nothing here throws for what a server or a network does: the answer says what went wrong.

import { parseJson } from "./json.js";
import { texts } from "./texts.js";

const configured = document.querySelector('meta[name="broker-url"]')?.content;
const base = new URL(configured ? configured.replace(/\/?$/, "/") : ".", document.baseURI);
const timeoutMs = 35000;

let kept = "";
try {
  kept = sessionStorage.getItem("token") || "";
} catch {
  // Without storage the token lives as long as the page.
}

/** What reading and administration are asked with; "" where there is none. session.js says whose it is. */
export const token = () => kept;

export function setToken(value) {
  kept = value.trim();
  try {
    sessionStorage.setItem("token", kept);
  } catch {
    // See above.
  }
}

// The address that the server prints has the token as its fragment, which no request carries. It must not stay in the history.
const tokenInAddress = () => /^#token=([\w.~-]+)$/.exec(location.hash)?.[1];
if (tokenInAddress()) {
  setToken(tokenInAddress());
  history.replaceState(null, "", location.pathname + location.search);
}
addEventListener("hashchange", () => tokenInAddress() && location.reload());

/** Where a path of the broker is, e.g. "/logs?limit=5". */
export const urlOf = (path) => new URL(`.${path}`, base);

export const authorization = () => (kept ? { Authorization: `Bearer ${kept}` } : {});

/** @returns {status, headers, text, duration, failure}; status 0 and `failure` where no answer came. */
export async function call(method, path, { headers = {}, body } = {}) {
  const started = performance.now();
  try {
    const response = await fetch(urlOf(path), { method, headers, body, cache: "no-store", signal: AbortSignal.timeout(timeoutMs) });
    const text = await response.text();
    return { status: response.status, headers: response.headers, text, duration: performance.now() - started };
  } catch (error) {
    const failure = error.name === "TimeoutError" ? texts.api.slow(base.host, timeoutMs / 1000) : texts.api.away(base.host);
    return { status: 0, headers: new Headers(), text: "", duration: performance.now() - started, failure };
  }
}

/**
 * A reading or administering call. @returns {ok, status, message, data, next}; message says what is wrong where not ok.
 * @param body an object, or JSON as it shall go out
 * @param quiet asks for no token where it is refused; @param patience milliseconds that the servers may take; @param exact as for parseJson()
 */
export async function administer(method, path, body, { quiet = false, patience, exact } = {}) {
  const headers = { Accept: "application/json", ...authorization() };
  if (patience) headers["X-Flexi-Timeout-Ms"] = String(patience);
  if (body !== undefined) headers["Content-Type"] = "application/json";
  const answer = await call(method, path, { headers, body: body === undefined || typeof body === "string" ? body : JSON.stringify(body) });
  if (!quiet && (answer.status === 401 || answer.status === 403)) document.dispatchEvent(new CustomEvent("token-wanted", { detail: { status: answer.status } }));
  return judged(answer, exact);
}

/** What an answer of call() says: {ok, status, message, data, next}. */
export function judged({ status, text, failure }, exact) {
  if (failure) return { ok: false, message: failure };
  try {
    const envelope = parseJson(text, exact);
    return { ok: status < 300 && !envelope.error, status, ...envelope };
  } catch {
    return { ok: false, status, message: texts.api.notJson(base.host, status) };
  }
}

/** Whether the broker is there at all, though it may not let this page read what it says. */
export async function reachable() {
  try {
    await fetch(urlOf("/ping"), { mode: "no-cors", cache: "no-store", signal: AbortSignal.timeout(5000) });
    return true;
  } catch {
    return false;
  }
}

/**
 * Reads server-sent events until they end or `signal` aborts; throws where they can't be had, with the
 * answer's status and message. With a `body` it is a POST. A fetch instead of an
 * EventSource, because that one can't send the administrator's token.
 * Source: https://html.spec.whatwg.org/multipage/server-sent-events.html section 9.2.6
 */
export async function follow(path, { signal, opened, received, body }) {
  const headers = { Accept: "text/event-stream", ...authorization(), ...(body === undefined ? {} : { "Content-Type": "application/json" }) };
  const response = await fetch(urlOf(path), { method: body === undefined ? "GET" : "POST", headers, body: body && JSON.stringify(body), cache: "no-store", signal });
  if (!response.ok || !response.body) {
    const { status } = response;
    throw Object.assign(new Error(judged({ status, text: await response.text() }).message), { status });
  }
  opened();
  const reader = response.body.pipeThrough(new TextDecoderStream()).getReader();
  let buffer = "";
  for (;;) {
    const { value, done } = await reader.read();
    if (done) return;
    const blocks = (buffer + value).split(/\r?\n\r?\n/);
    buffer = blocks.pop();
    for (const block of blocks) {
      const data = block.split(/\r?\n/).filter((line) => line.startsWith("data:")).map((line) => line.slice(5).replace(/^ /, ""));
      if (data.length) received(data.join("\n"));
    }
  }
}
