// SPDX-License-Identifier: Apache-2.0
// What POST /flows/try reports: the records after each step, and each destination's result.

import { facts, h, textBlock } from "./dom.js";
import { texts } from "./texts.js";

/** @typedef {Record<string, any>} Row */
/** @typedef {{step: number, column: number, message: string}} StepError both numbers count from 1; 0 is unknown */

const words = texts.flows.preview;
const shownRecords = 20;
/** @type {Record<string, string>} */
const tones = { delivered: "good", failed: "bad" };

/** @param {string} text @param {string} [tone] */
const pill = (text, tone = "quiet") => h("span", { className: "pill", "data-tone": tone }, text);

/** @param {string} text @param {number} column in code points */
function markedAt(text, column) {
  if (!column) return [text];
  const characters = [...text];
  return [
    characters.slice(0, column - 1).join(""),
    h("mark", {}, characters[column - 1] ?? " "),
    characters.slice(column).join(""),
  ];
}

/** @param {StepError} error @param {string[]} steps @param {() => void} onclick moves the caret to the error */
export function stepError({ step, column, message }, steps, onclick) {
  const notice = h(
    "div",
    { className: "notice slim", "data-tone": "bad" },
    h("p", {}, step ? `${words.place(step, column)}: ` : "", message),
  );
  if (steps[step - 1] === undefined) return notice;
  notice.append(
    h("pre", {}, ...markedAt(steps[step - 1], column)),
    h("button", { type: "button", className: "button small", onclick }, words.goToError),
  );
  return notice;
}

/** The payload is not reformatted, because steps decide its exact text. @param {Row} record */
function recordItem({ payload, key, type, headers = [], state, target, reason }) {
  const named = facts([
    [words.target, target || undefined],
    [texts.flows.message.key, key],
    [texts.flows.message.type, type || undefined],
    ...headers.map((/** @type {Row} */ { name, value }) => [name, value ?? ""]),
  ]);
  return h(
    "li",
    {},
    state && h("p", { className: "hint" }, pill(words.states[state] ?? state, tones[state]), " ", reason),
    typeof payload === "string" ? textBlock(payload, { dir: "ltr" }) : "",
    named.childElementCount ? named : "",
  );
}

/** @param {string} kind @param {string} title @param {Row[]} records @param {number} [count] @param {HTMLElement | string} [badge] */
function stage(kind, title, records, count = records.length, badge = pill(words.count(count))) {
  const shown = records.slice(0, shownRecords);
  return h(
    "section",
    { className: `preview-stage preview-${kind}` },
    h("h3", { className: "row" }, h("span", { className: "grow" }, title), badge),
    shown.length ? h("ol", { className: "plain" }, ...shown.map(recordItem)) : "",
    count > shown.length ? h("p", { className: "hint" }, words.more(count - shown.length)) : "",
  );
}

/** @param {Row} result one of `inputs` @param {string[]} stepTexts @returns {HTMLElement[]} */
export function inputParts({ input, steps = [], error, destinations = [] }, stepTexts) {
  const passed = error?.step ? steps.slice(0, error.step - 1) : steps;
  return [
    stage("input", words.input, [input], 1, ""),
    ...passed.map((/** @type {Row} */ { step, records, count }, /** @type {number} */ index) =>
      stage("step", `${index + 1}. ${step}`, records, count)
    ),
    ...(error?.step
      ? [stage("step", `${error.step}. ${stepTexts[error.step - 1]}`, [], 0, pill(words.states.failed, "bad"))]
      : []),
    ...destinations.map((/** @type {Row} */ { label, records }) =>
      stage("destination", words.to(label), records, records.length, records.length ? "" : undefined)
    ),
  ];
}
