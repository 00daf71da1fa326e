// SPDX-License-Identifier: Apache-2.0
// Every action as its sources and destinations, with their controls, and charts of the last hours.

import { administer } from "./api.js";
import { barChart } from "./bar-chart.js";
import { bytes, h, jointed, notify, time, whileVisible } from "./dom.js";
import { replayDialog } from "./flow-replay.js";
import { formDialog } from "./form-dialog.js";
import { icon } from "./icons.js";
import { isSteps, perSecond } from "./system-map.js";
import { texts } from "./texts.js";

const words = texts.flows;
/** @type {Record<string, string>} */
const tones = { ok: "good", read: "good", failing: "bad", paused: "warn", waiting: "warn", parked: "warn" };
const chartBars = 60;

/** @typedef {Record<string, any>} Row an action, source or destination of GET /flows */
/** @typedef {{element: HTMLElement, show: (row: Row) => void}} Part */
/** @typedef {{post: (path: string, label: string) => void, tell: (text: string) => void}} Controls */

/**
 * Keeps the element of each row that stays, and with it the focus.
 * @param {HTMLElement} list
 * @param {(row: Row) => string} key
 * @param {(row: Row) => Part} make
 * @returns {(rows: Row[]) => void}
 */
function keyedList(list, key, make) {
  /** @type {Map<string, Part>} */
  let parts = new Map();
  return (rows) => {
    const shown = new Map(rows.map((row) => [key(row), parts.get(key(row)) ?? make(row)]));
    for (const [name, part] of parts) if (!shown.has(name)) part.element.remove();
    rows.forEach((row, index) => {
      const { element, show } = /** @type {Part} */ (shown.get(key(row)));
      show(row);
      if (list.children[index] !== element) list.insertBefore(element, list.children[index] ?? null);
    });
    parts = shown;
  };
}

/** @param {string} text @param {string} label @param {() => void} onclick */
const control = (text, label, onclick) => h("button", { type: "button", className: "button ghost small", "aria-label": `${text}: ${label}`, onclick }, text);

/** @param {string} label @param {Controls} controls */
function resetDialog(label, { tell }) {
  const newIds = h("input", { type: "checkbox" });
  const act = async () => {
    const { ok, message } = await administer("POST", "/sources/reset", { label, new_ids: newIds.checked });
    if (ok) tell(`${label}: ${message}`);
    return ok ? "" : message;
  };
  formDialog({ title: words.reset, about: words.resetAbout(label), submit: words.reset, act }, h("label", { className: "row" }, newIds, words.replay.newIds));
}

/** @param {Row} row */
const figuresOf = (row) =>
  [
    perSecond(row.per_second),
    row.pending !== undefined && words.backlog(row.pending),
    row.pending > 0 && words.oldest(texts.system.time(row.oldest_seconds)),
    row.delayed > 0 && words.delayed(row.delayed),
    row.lag !== undefined && words.lag(row.lag.toLocaleString()),
    row.lag_bytes !== undefined && words.lag(bytes(row.lag_bytes)),
    row.retained_bytes !== undefined && words.retained(bytes(row.retained_bytes)),
    row.owner && words.owner(row.owner),
  ].filter(Boolean).join(" · ");

/**
 * @param {Row} first
 * @param {Controls} controls
 * @returns {Part}
 */
function endpoint({ label, source, destination }, controls) {
  const state = h("span", { className: "pill" });
  const [figures, why, note] = ["hint number", "why", "hint"].map((className) => h("p", { className, dir: "auto" }));
  const dead = h("a", { href: `#/failed?${new URLSearchParams({ action: label })}` });
  let paused = false;
  const pause = control(words.pause, label, () => controls.post(paused ? "/flows/resume" : "/flows/pause", label));
  const retry = control(words.retry, label, () => controls.post("/flows/retry", label));
  const other = source
    ? control(words.reset, label, () => resetDialog(label, controls))
    : control(words.replay.open, label, () => replayDialog([label], {}, controls.tell));
  const element = h(
    "li",
    { className: "endpoint", "data-label": label },
    h("div", { className: "row" }, h("strong", { className: "mono grow" }, ...jointed(source ?? destination)), state),
    figures,
    why,
    note,
    h("div", { className: "toolbar" }, pause, retry, other, dead),
  );
  return {
    element,
    show(row) {
      paused = row.state === "paused";
      state.dataset.tone = tones[row.state] ?? "quiet";
      notify(state, words.states[row.state] ?? row.state);
      notify(figures, figuresOf(row));
      notify(why, row.because);
      notify(dead, row.dead_letters && words.dead(row.dead_letters));
      notify(pause, paused ? words.resume : words.pause);
      pause.setAttribute("aria-label", `${pause.textContent}: ${label}`);
      pause.hidden = ["parked", "waiting"].includes(row.state);
      other.hidden = pause.hidden || Boolean(source && !row.position);
      retry.hidden = !destination || row.state !== "failing";
      if (row.held_until) note.replaceChildren(`${words.heldUntil} `, time(row.held_until));
      else if (row.last_error && !row.because) note.replaceChildren(`${words.lastError} `, time(row.last_error_at), `: ${row.last_error}`);
      else note.replaceChildren(row.position ? words.position(row.position) : "");
      note.hidden = !note.textContent;
    },
  };
}

/**
 * @param {Row} first
 * @param {Controls} controls
 * @returns {Part}
 */
function flowCard({ action }, controls) {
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
  const element = h(
    "section",
    { className: "card flow", "data-action": action, "aria-label": action },
    h(
      "div",
      { className: "card-head" },
      h("h2", {}, action),
      full,
      refusing,
      h("a", { href: `#/flows/preview?${new URLSearchParams({ action })}`, "aria-label": `${words.preview.open}: ${action}` }, words.preview.open),
      h("a", { href: `#/flows/messages?${new URLSearchParams({ action })}` }, words.messagesOf(action)),
    ),
    refused,
    h("div", { className: "flow-ends" }, h("div", {}, sources, callers), icon("arrow"), middle, destinations),
  );
  return {
    element,
    show(flow) {
      showSources(flow.sources);
      showSteps(flow.destinations.filter(isSteps));
      showDestinations(flow.destinations.filter((/** @type {Row} */ row) => !isSteps(row)));
      middle.hidden = !steps.childElementCount;
      callers.hidden = flow.sources.length > 0;
      sources.hidden = !callers.hidden;
      full.hidden = !flow.full;
      notify(refusing, flow.refusing && texts.access.refusing);
      notify(refused, flow.refused && texts.access.refused(flow));
    },
  };
}

/** @returns {{element: HTMLElement, refresh: () => Promise<void>}} */
function historyCharts() {
  const names = Object.keys(words.charts);
  const charts = names.map((name) => barChart(words.charts[name], { tone: name === "dead_lettered" ? "bad" : "accent" }));
  const element = h(
    "section",
    { className: "card flow-charts", id: "flow-charts", "aria-label": words.history, hidden: true },
    ...charts.map((chart) => chart.element),
  );
  async function refresh() {
    const { ok, data } = await administer("GET", "/flows/history", undefined, { quiet: true });
    element.hidden = !ok || !data.length;
    if (element.hidden) return;
    const end = Date.parse(data.at(-1).at) + 60000;
    const width = 60000 * Math.ceil((end - Date.parse(data[0].at)) / 60000 / chartBars);
    names.forEach((name, index) => {
      /** @type {(a: number, b: number) => number} */
      const combine = name === "backlog" ? Math.max : (a, b) => a + b;
      const bars = Array.from({ length: chartBars }, (_, at) => ({ start: end - (chartBars - at) * width, end: end - (chartBars - at - 1) * width, value: 0 }));
      for (const minute of data) {
        const bar = bars[Math.floor((Date.parse(minute.at) - bars[0].start) / width)];
        bar.value = combine(bar.value, minute[name]);
      }
      const total = bars.reduce((sum, { value }) => combine(sum, value), 0).toLocaleString();
      charts[index].show(bars, name === "backlog" ? words.atMost(total) : total);
    });
  }
  return { element, refresh };
}

/**
 * @param {(text: string, tone?: string) => void} tell shows the outcome of a command
 * @param {(answer?: {status?: number, message: string}) => void} failed called with each answer of GET /flows that is an error, and with nothing after a good one
 * @returns {{element: HTMLElement, leave: () => void}}
 */
export function flowOverview(tell, failed) {
  const charts = historyCharts();
  const cards = h("div", { className: "stack", id: "flow-list" });
  const empty = h("section", { className: "card empty", hidden: true }, icon("flows"), h("strong", {}, words.none), words.noneHint);
  /** @type {Controls} */
  const controls = {
    tell,
    async post(path, label) {
      const { ok, message } = await administer("POST", path, { label });
      tell(`${label}: ${message}`, ok ? "good" : "bad");
      await refresh();
    },
  };
  const show = keyedList(cards, ({ action }) => action, (flow) => flowCard(flow, controls));
  let version = 0;

  async function refresh() {
    const mine = ++version;
    const answer = await administer("GET", "/flows", undefined, { quiet: true });
    if (mine !== version) return;
    failed(answer.ok ? undefined : answer);
    cards.classList.toggle("stale", !answer.ok);
    if (!answer.ok) return;
    show(answer.data);
    empty.hidden = answer.data.length > 0;
  }

  const stops = [whileVisible(2, refresh), whileVisible(10, charts.refresh)];
  return { element: h("div", { className: "stack" }, charts.element, cards, empty), leave: () => stops.forEach((stop) => stop()) };
}
