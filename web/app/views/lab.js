// SPDX-License-Identifier: Apache-2.0
// Races the transports with the same message, and draws how they do as it comes.

import { administer, follow } from "../api.js";
import { h, notify, viewHead, whileVisible } from "../dom.js";
import { icon } from "../icons.js";
import { labCharts } from "../lab-charts.js";
import { labForm } from "../lab-form.js";
import { resultsTable, saveCsv, savePng, verdict } from "../lab-results.js";
import { signInCard } from "../sign-in-card.js";
import { texts } from "../texts.js";

const words = texts.lab;

/** By which transports callers may send a log entry here. Each has a colour of its own, which lasts. */
function waysOf({ actions }) {
  const vias = actions.find(({ action }) => action === "log").ways.filter(({ forbidden }) => !forbidden).map(({ via }) => via);
  vias.forEach((via, index) => document.documentElement.style.setProperty(`--way-${via}`, `var(--series-${index % 8})`));
  return vias;
}

export function mount(root) {
  const notice = h("p", { className: "notice slim", id: "lab-notice", role: "alert", hidden: true });
  const result = h("h2", { id: "lab-verdict" }, words.results);
  const table = resultsTable();
  const tools = [
    h("button", { type: "button", className: "button ghost small", onclick: () => latest && saveCsv(latest) }, words.csv),
    h("button", { type: "button", className: "button ghost small", hidden: true, onclick: () => latest && savePng(latest, charts.canvases) }, words.png),
  ];
  const progress = h("progress", { "aria-label": words.progress, max: 1, value: 0 });
  const stop = h("button", { type: "button", className: "button", id: "lab-stop", onclick: () => void (busy ? running.abort() : start()) }, words.stop);
  const underWay = h("div", { className: "card row under-way", hidden: true }, progress, stop);
  const card = h("section", { className: "card results", "aria-labelledby": "lab-verdict", hidden: true }, h("div", { className: "card-head" }, h("div", { className: "grow", role: "status" }, result), ...tools), table.element);
  const before = h("div", { className: "card empty" }, icon("lab"), h("strong", {}, words.ready), words.readyHint);
  const results = h("div", { className: "stack" }, before, underWay, card);
  const columns = h("div", { className: "lab-columns" });
  root.append(viewHead(words.title, words.about), notice, columns);

  let form;
  let charts;
  let latest;
  let running = new AbortController();
  let busy = false;
  const left = new AbortController();

  async function open() {
    const answer = await administer("GET", "/system", undefined, { quiet: true });
    if (left.signal.aborted) return;
    const refused = answer.status === 401 || answer.status === 403;
    notify(notice, answer.ok || refused ? "" : words.refused(answer.message));
    if (!answer.ok && !refused) return;  // it is asked again
    stopAsking();
    if (refused) return refuse(answer);
    form = labForm(waysOf(answer.data), start);
    columns.replaceChildren(form.element, results);
  }

  function refuse(answer) {
    columns.replaceChildren();
    root.append(signInCard(words.why, answer));
  }

  async function loadCharts() {
    if (charts) return;
    try {
      charts = await labCharts();
      card.before(charts.element);
      tools[1].hidden = false;
    } catch {
      notify(notice, words.noCharts);  // the figures are there without them
    }
  }

  /** The strip with the progress stays, so that nothing moves when the race ends. */
  function setBusy(yes) {
    busy = yes;
    form.running(yes);
    stop.textContent = yes ? words.stop : words.again;
  }

  async function start() {
    const plan = form.plan();
    notify(notice, plan.ways.length ? "" : words.noWay);
    if (!plan.ways.length) return;
    setBusy(true);
    await loadCharts();
    if (left.signal.aborted) return charts?.leave();
    running = new AbortController();
    left.signal.addEventListener("abort", () => running.abort());
    latest = undefined;
    let traces = {};
    const received = (text) => {
      const event = JSON.parse(text);
      if (event.type === "started") {
        traces = Object.fromEntries(event.ways.map(({ via, trace_id: trace }) => [via, trace]));
        charts?.clear(plan.ways, event.bounds_ms, plan.seconds);
        return;
      }
      latest = event;
      progress.value = Math.min(1, (event.elapsed_ms ?? 0) / 1000 / plan.seconds);
      charts?.show(event);
      table.show(event);
      if (event.type === "done") result.textContent = verdict(event);
      else if (progress.value === 1) result.textContent = words.counting;
    };
    try {
      await follow("/lab/runs", { signal: running.signal, body: plan, received, opened() {
        before.hidden = true;
        card.hidden = underWay.hidden = false;
        result.textContent = words.running;
        underWay.scrollIntoView({ block: "nearest" });
      } });
      if (latest?.type !== "done") notify(notice, words.brokenOff);
    } catch (error) {
      if (left.signal.aborted) return;
      if (running.signal.aborted) result.textContent = words.stopped;
      else if (error.status === 401) return refuse({ status: error.status, message: error.message });
      else notify(notice, words.refused(error.message));
    }
    if (latest) table.show(latest, traces);
    setBusy(false);
  }

  const stopAsking = whileVisible(2, open);
  return {
    update() {},
    leave() {
      left.abort();
      stopAsking();
      charts?.leave();
    },
  };
}
