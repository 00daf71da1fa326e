// SPDX-License-Identifier: Apache-2.0
// One message: its payload, headers and origin, and a timeline for each destination.

import { bytes, duration, facts, h, pretty, textBlock, time } from "./dom.js";
import { texts } from "./texts.js";

/** @typedef {Record<string, any>} Row */

const words = texts.flows.message;
/** @type {Record<string, string>} */
const tones = { delivered: "good", waiting: "warn", dead: "bad", expired: "bad" };

/** @param {string} state @param {string} [text] */
export const statePill = (state, text = words.states[state]) =>
  h("span", { className: "pill", "data-tone": tones[state] ?? "quiet" }, text);

/** In an address, stands for the action of a message that may belong to any. */
export const anyAction = "-";

/** @param {string} id */
const messageLink = (id) =>
  h("a", { className: "message-link", href: `#/flows/messages/${anyAction}/${encodeURIComponent(id)}` }, id);

/** @param {Record<string, any>} event */
function eventRow({ event, at, attempt, error, status, duration_ms: took, response }) {
  const what = event === "failed"
    ? [words.attempt(attempt), status && `HTTP ${status}`, took && duration(took)].filter(Boolean).join(" · ")
    : (words.events[event] ?? words.states[event]);
  return h(
    "li",
    {},
    time(at),
    h(
      "div",
      {},
      h("strong", {}, what),
      error ? h("p", { className: "hint", dir: "auto" }, error) : "",
      response ? textBlock(response) : "",
    ),
  );
}

/**
 * @param {Record<string, any>} message of GET /flows/messages/{id}
 * @returns {HTMLElement[]}
 */
export function messageParts(message) {
  const headers = (message.headers ?? []).map((/** @type {Row} */ { name, value }) => [name, value]);
  // After a correction, no payload is that of all destinations.
  const differs = message.destinations.some((/** @type {Row} */ { payload }) => payload !== undefined);
  const destinations = message.destinations.map((
    /** @type {Row} */ { label, state, reason, timeline, outputs, payload },
  ) =>
    h(
      "section",
      { className: "delivery", "data-label": label },
      h("h3", { className: "row" }, h("span", { className: "grow" }, label), statePill(state)),
      differs ? textBlock(pretty(payload ?? message.payload), { className: "own-payload" }) : "",
      reason && !timeline.some((/** @type {Row} */ { error }) => error === reason)
        ? h("p", { className: "hint", dir: "auto" }, reason)
        : "",
      h("ol", { className: "plain events" }, ...timeline.map(eventRow)),
      outputs?.length
        ? facts([[words.outputs, h("div", { className: "message-outputs" }, ...outputs.map(messageLink))]])
        : "",
    )
  );
  const preview = h(
    "a",
    {
      className: "button small",
      id: "message-preview",
      href: `#/flows/preview?${new URLSearchParams({ action: message.action, id: message.id })}`,
    },
    texts.flows.preview.open,
  );
  return [
    message.payload === undefined || differs
      ? h("p", { className: "hint" }, differs ? words.corrected : words.deleted)
      : textBlock(pretty(message.payload), { id: "message-payload" }),
    ...(message.payload_base64 ? [h("p", { className: "hint" }, words.binary)] : []),
    ...(message.payload === undefined ? [] : [h("div", { className: "toolbar" }, preview)]),
    ...destinations,
    facts([
      [words.action, message.action],
      [words.input, message.input ? messageLink(message.input) : undefined],
      [words.origin, message.origin],
      [words.file, message.file],
      [words.line, message.line],
      [words.key, message.key],
      [words.type, message.type],
      [words.size, message.bytes === undefined ? undefined : bytes(message.bytes)],
    ]),
    ...(headers.length ? [h("div", {}, h("h3", {}, words.headers), facts(headers))] : []),
  ];
}
