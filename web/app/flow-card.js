// SPDX-License-Identifier: Apache-2.0
// One flow's sources and destinations, with their controls.

import { administer } from "./api.js";
import { diagnosticNotice } from "./diagnostics.js";
import { bytes, h, jointed, notify, time } from "./dom.js";
import { failedResponse } from "./failed-response.js";
import { replayDialog } from "./flow-replay.js";
import { tones } from "./flow-trouble.js";
import { formDialog } from "./form-dialog.js";
import { icon } from "./icons.js";
import { keyedList } from "./keyed-list.js";
import { isSteps, perSecond } from "./system-map.js";
import { texts } from "./texts.js";

const words = texts.flows;

/** @typedef {import("./keyed-list.js").Row} Row */
/** @typedef {import("./keyed-list.js").Part} Part */
/** @typedef {{post: (path: string, label: string) => Promise<void>, run: () => Promise<void>, tell: (text: string) => void}} Controls */

/** @param {string} text @param {string} label @param {() => void} onclick */
export const control = (text, label, onclick) =>
  h("button", { type: "button", className: "button ghost small", "aria-label": `${text}: ${label}`, onclick }, text);

/** @param {string} label @param {Controls} controls */
function resetDialog(label, { tell }) {
  const newIds = h("input", { type: "checkbox" });
  const act = async () => {
    const { ok, message } = await administer("POST", "/sources/reset", { label, new_ids: newIds.checked });
    if (ok) tell(`${label}: ${message}`);
    return ok ? "" : message;
  };
  formDialog(
    { title: words.reset, about: words.resetAbout(label), submit: words.reset, act },
    h("label", { className: "row" }, newIds, words.replay.newIds),
  );
}

/** @param {Row} row */
const figuresOf = (row) =>
  [
    perSecond(row.per_second),
    row.pending !== undefined && words.backlog(row.pending),
    row.pending > 0 && words.oldest(texts.system.time(row.oldest_seconds)),
    row.delayed > 0 && words.delayed(row.delayed),
    row.lag !== undefined && words.backlog(row.lag),
    row.lag_seconds > 0 && words.oldest(texts.system.time(row.lag_seconds)),
    row.lag_bytes !== undefined && words.backlog(bytes(row.lag_bytes)),
    row.retained_bytes !== undefined && words.retained(bytes(row.retained_bytes)),
    row.owner && words.owner(row.owner),
  ].filter(Boolean).join(" · ");

/** @returns {Part} the address or the steps of an endpoint */
function definitionPart() {
  const element = h("div", { className: "definition mono" });
  return {
    element,
    show({ address = "", steps = [] }) {
      element.hidden = !address && !steps.length;
      if (element.textContent === address + steps.join("")) return;
      const items = steps.map((/** @type {string} */ text) => h("li", {}, text));
      element.replaceChildren(...(items.length ? [h("ol", { id: "flow-steps" }, ...items)] : jointed(address)));
    },
  };
}

/** @returns {Part} the last run of a job */
function jobPart() {
  const element = h("div", { className: "job" });
  const when = (/** @type {string | undefined} */ at) => at ? time(at) : words.job.none;
  /** @type {(name: string, ...content: (Node | string)[]) => HTMLElement} */
  const line = (name, ...content) => h("p", { className: "hint", dir: "auto" }, `${name}: `, ...content);
  return {
    element,
    show({ job, because = "" }) {
      element.hidden = !job;
      if (!job) return;
      const reason = because.includes(job.last_result) ? "" : `: ${job.last_result}`;
      const failure = [`${words.job.failed} (`, when(job.last_run_at), `)${reason}`];
      const lines = [
        line(words.job.lastSuccess, when(job.last_success_at)),
        line(words.job.lastResult, ...(job.last_run_failed ? failure : [job.last_result ?? words.job.none])),
        line(words.job.nextRun, when(job.next_run_at)),
      ];
      if (lines.map((each) => each.textContent).join("") !== element.textContent) element.replaceChildren(...lines);
    },
  };
}

/** @param {string} label @returns {Part} */
function responsePart(label) {
  const response = failedResponse(label);
  const element = h("div", {}, response.element);
  let reading = false;
  return {
    element,
    async show({ state, pending }) {
      element.hidden = state !== "failing" || !pending;
      if (element.hidden || reading) return;
      reading = true;
      await response.showOldestWaiting();
      reading = false;
    },
  };
}

/**
 * @param {Row} first
 * @param {Controls} controls
 * @returns {Part}
 */
function endpoint({ label, source, destination }, controls) {
  const state = h("span", { className: "pill" });
  const [figures, why, note] = ["hint number", "why", "hint"].map((className) => h("p", { className, dir: "auto" }));
  const dead = h("a", { href: `#/failed?${new URLSearchParams({ action: label })}` });
  const [definition, response, job] = [definitionPart(), responsePart(label), jobPart()];
  let paused = false;
  const pause = control(words.pause, label, () => controls.post(paused ? "/flows/resume" : "/flows/pause", label));
  const retry = control(words.retry, label, () => controls.post("/flows/retry", label));
  const run = control(words.job.run, label, controls.run);
  const other = source
    ? control(words.reset, label, () => resetDialog(label, controls))
    : control(words.replay.open, label, () => replayDialog([label], {}, controls.tell));
  const element = h(
    "li",
    { className: "endpoint", "data-label": label },
    h("div", { className: "row" }, h("strong", { className: "mono grow" }, ...jointed(source ?? destination)), state),
    definition.element,
    figures,
    why,
    job.element,
    response.element,
    note,
    h("div", { className: "toolbar" }, run, pause, retry, other, dead),
  );
  return {
    element,
    show(row) {
      definition.show(row);
      response.show(row);
      job.show(row);
      paused = row.state === "paused";
      state.dataset.tone = tones[row.state] ?? "quiet";
      notify(state, words.states[row.state] ?? row.state);
      notify(figures, figuresOf(row));
      notify(why, row.because);
      notify(dead, row.dead_letters && words.dead(row.dead_letters));
      notify(pause, paused ? words.resume : words.pause);
      pause.setAttribute("aria-label", `${pause.textContent}: ${label}`);
      pause.hidden = ["parked", "waiting"].includes(row.state);
      run.hidden = !row.job || paused;
      other.hidden = pause.hidden || Boolean(row.job) || Boolean(source && !row.position);
      retry.hidden = !destination || row.state !== "failing" || Boolean(row.job && !row.pending);
      if (row.held_until) note.replaceChildren(`${words.heldUntil} `, time(row.held_until));
      else if (row.last_error && !row.because) {
        note.replaceChildren(`${words.lastError} `, time(row.last_error_at), `: ${row.last_error}`);
      } else note.replaceChildren(row.position ? words.position(row.position) : "");
      note.hidden = !note.textContent;
    },
  };
}

/**
 * @param {Row} first
 * @param {Controls} controls
 * @returns {Part}
 */
export function flowCard({ action }, controls) {
  const [sources, steps, destinations] = [words.sources, words.steps, words.destinations].map((name) =>
    h("ul", { className: "plain endpoints", "aria-label": `${name}: ${action}` })
  );
  const [showSources, showSteps, showDestinations] = [sources, steps, destinations].map((list) =>
    keyedList(list, ({ label }) => label, (row) => endpoint(row, controls))
  );
  const callers = h("p", { className: "endpoint hint" }, words.callers);
  const middle = h("div", { className: "flow-steps" }, steps, icon("arrow"));
  const full = h("span", { className: "pill", "data-tone": "bad" }, words.full);
  const refusing = h("span", { className: "pill", "data-tone": "warn" });
  const refused = h("p", { className: "notice slim refused" });
  const diagnostics = h("div", {});
  const element = h(
    "section",
    { className: "card flow", "data-action": action, "aria-label": action },
    h(
      "div",
      { className: "card-head" },
      h("h2", { tabIndex: -1 }, action),
      full,
      refusing,
      h("a", {
        href: `#/flows/preview?${new URLSearchParams({ action })}`,
        "aria-label": `${words.preview.open}: ${action}`,
      }, words.preview.open),
      h("a", { href: `#/flows/messages?${new URLSearchParams({ action })}` }, words.messagesOf(action)),
    ),
    refused,
    diagnostics,
    h("div", { className: "flow-ends" }, h("div", {}, sources, callers), icon("arrow"), middle, destinations),
  );
  return {
    element,
    show(flow) {
      const notices = h("div", {}, ...(flow.diagnostics ?? []).map(diagnosticNotice));
      // Replacing equal text would clear the user's selection.
      if (notices.textContent !== diagnostics.textContent) diagnostics.replaceChildren(...notices.children);
      showSources(flow.sources);
      showSteps(flow.destinations.filter(isSteps));
      showDestinations(flow.destinations.filter((/** @type {Row} */ row) => !isSteps(row)));
      middle.hidden = !steps.childElementCount;
      callers.hidden = flow.sources.length > 0;
      sources.hidden = !callers.hidden;
      full.hidden = !flow.full;
      full.textContent = flow.disk_full ? words.diskFull : words.full;
      notify(refusing, flow.refusing && texts.access.refusing);
      notify(
        refused,
        flow.refused && words.refused(flow.refused, time(flow.last_refusal_at).textContent, flow.last_refusal),
      );
    },
  };
}
