// SPDX-License-Identifier: Apache-2.0
// Try it: one form for everything that can be sent; beside it what went out, what came back and the way between.

import { administer, authorization, call, urlOf } from "../api.js";
import { copyButton } from "../clipboard.js";
import { commands } from "../commands.js";
import { duration, facts, h, pretty, textBlock, time, viewHead } from "../dom.js";
import { icon } from "../icons.js";
import { followReceipt, receiptLine, rests } from "../receipt.js";
import { compose, judge, presets } from "../requests.js";
import { sendForm } from "../send-form.js";
import { tabbed } from "../tabs.js";
import { texts } from "../texts.js";
import { readWay, wayDiagram } from "../way.js";

const words = texts.send;
const keptSends = 12;
const longestCommand = 100000;  // Linux takes 128 KiB for one argument

// These outlive the view, as long as the page is open: a look elsewhere loses nothing.
const history = [];
let grpc;
let display;  // of the view that is there now: an answer may come when the one that asked has been left

const toneOf = ({ status }) => (status >= 200 && status < 300 ? "good" : status >= 400 && status < 500 ? "warn" : "bad");

/** Learns where gRPC is served, the contract's port where the broker doesn't say it. @returns the broker's actions with their ways, or undefined */
async function askBroker() {
  const { ok, data } = await administer("GET", "/system", undefined, { quiet: true });
  const endpoint = ok ? data.listening.find(({ via }) => via === "grpc")?.endpoint : undefined;
  // Who listens everywhere is reached where the page's calls go.
  grpc = (endpoint ?? "grpc://0.0.0.0:50001").replace(/\/\/(0\.0\.0\.0|\[::\])/, `//${urlOf("/").hostname}`);
  return ok && Array.isArray(data.actions) ? data.actions : undefined;
}

/** How far a message came and how that ended, by its answer and, once it is there, its receipt: as wayDiagram() wants it. */
function progress({ answer, choice, receipt }) {
  if (!answer) return { reached: "nowhere" };
  const { status, headers } = answer;
  const way = headers.get("X-Flexi-Way");
  if (status < 200 || status >= 300) {
    // Every refusal of the broker's says its kind; any other answer is of something before it.
    if (!headers.get("X-Flexi-Error")) return { reached: "you", end: "failed" };
    if (!way) return { reached: "you", end: "refused" };
    return { reached: "broker", end: status < 500 ? "refused" : "failed" };
  }
  if (receipt?.state === "dead_lettered") return { reached: "listener", end: "refused" };
  if (receipt?.state === "filtered") return { reached: "listener" };
  if (receipt) return { reached: receipt.state === "stored" ? "store" : "queue" };
  return { reached: choice.preset !== "broker" && readWay(way).via === "amqp" ? "queue" : "store" };
}

export function mount(root) {
  const left = new AbortController();
  const followed = new Set();  // sends whose receipts are being asked for
  let shown;  // a send of the history; until there is one, what the form would send

  const title = h("h2", { id: "sent-title" });
  const status = h("span", { className: "pill", id: "received-status", hidden: true });
  const received = h("div", { id: "received", className: "panel-body" });
  const way = h("div", { id: "way" });
  const receiptPlace = h("div", { id: "receipt", role: "status" });
  const past = h("ol", { id: "history", className: "plain" });

  const sent = tabbed({ label: words.formsLabel, names: words.forms, id: "sent", className: "panel-body", show: showForm });
  const copy = copyButton(() => formOf(sent.selected), () => sent.panel.querySelector("pre"));

  function formOf(name) {
    const { choice, request } = shown ?? planned();
    if (name === "request") return request.body;
    if (request.body.length > longestCommand) return words.tooLong;
    try {
      return commands({ ...choice, request }, grpc ?? "grpc://localhost:50001")[name];
    } catch {
      return judge(presets[choice.preset], choice.payload).error;  // a payload that is no JSON yet
    }
  }

  function showForm(name, panel) {
    const { request } = shown ?? planned();
    const extra = Object.entries(request.headers).filter(([header]) => /^(idempotency-key|x-flexi)/i.test(header));
    panel.replaceChildren(...(name === "request" ? [facts([[words.call, `${request.method} ${request.path}`], ...extra])] : []), textBlock(formOf(name), { dir: "ltr" }));
  }

  function planned() {
    const choice = form.choice();
    return { choice, request: compose(choice) };
  }

  function showWay() {
    const { choice, answer, receipt } = shown ?? planned();
    const said = answer?.headers.get("X-Flexi-Way");
    const usual = choice.preset === "grpc" ? "grpc" : choice.action === "log" && !choice.via && choice.ack !== "stored" ? "amqp;queue=any" : choice.via;
    way.replaceChildren(wayDiagram({
      action: choice.preset === "broker" ? "" : choice.action || "other", way: said ?? usual, hops: receipt?.hops, ...progress({ answer, choice, receipt }),
    }));
  }

  function showReceived() {
    status.hidden = !shown;
    if (!shown) {
      received.replaceChildren(h("p", { className: "empty" }, words.nothingYet));
      return;
    }
    const { answer } = shown;
    const header = (name) => answer.headers.get(name);
    status.dataset.tone = toneOf(answer);
    status.textContent = answer.failure ? words.noAnswer : String(answer.status);
    received.replaceChildren(
      facts([
        [words.took, duration(answer.duration)],
        [words.wayFact, header("X-Flexi-Way")],
        [words.id, header("X-Flexi-Id")],
        [words.duplicate, header("X-Flexi-Duplicate") === "true" ? words.duplicateYes : undefined],
        [words.ignored, header("X-Flexi-Ignored")],
        [words.remarks, header("X-Flexi-Remarks")],
        [words.errorKind, header("X-Flexi-Error")],
        [words.maybeSent, header("X-Flexi-Sent") === "maybe" ? words.maybeSentYes : undefined],
        [words.retryAfter, header("Retry-After") && `${header("Retry-After")} s`],
      ]),
      textBlock(answer.failure ?? pretty(answer.text)));
  }

  function showReceipt() {
    const { receipt, problem } = shown ?? {};
    receiptPlace.replaceChildren(receipt ? receiptLine({ ...receipt, action: shown.choice.action }) : h("p", { className: "receipt" }, problem ?? (shown ? "" : words.planned)));
  }

  function showHistory() {
    past.replaceChildren(...history.map((send) =>
      h("li", {},
        h("button", { type: "button", className: "history-row", "aria-pressed": String(send === shown), onclick: () => show(send) },
          h("span", { className: "pill", "data-tone": toneOf(send.answer) }, send.answer.failure ? "–" : String(send.answer.status)),
          h("span", { className: "what clip" }, send.choice.preset === "other" ? send.choice.action : words.presets[send.choice.preset]),
          h("span", { className: "muted mono clip" }, send.answer.headers.get("X-Flexi-Way") ?? ""),
          h("span", { className: "muted number" }, duration(send.answer.duration)),
          h("span", { className: "muted when" }, time(send.at))),
        h("button", { type: "button", className: "button bare small again", title: words.again, "aria-label": words.again, onclick: () => submit(send.choice) }, icon("refresh")))));
    if (!history.length) past.replaceChildren(h("li", { className: "empty" }, words.historyEmpty));
  }

  function show(send) {
    shown = send;
    title.textContent = send ? words.sent : words.toSend;
    sent.select(sent.selected ?? "request");
    showReceived();
    showWay();
    showReceipt();
    showHistory();
    if (send) follow(send);
  }

  /** Asks where a message is until it rests; again whenever it is looked at. */
  async function follow(send) {
    const id = send.answer.headers.get("X-Flexi-Id");
    // A login is answered and gone: there is nothing to be found of it.
    if (!id || send.answer.status !== 202 || !presets[send.choice.preset].kept || rests(send.receipt) || followed.has(send)) return;
    followed.add(send);
    await followReceipt(id, {
      action: send.choice.action,
      signal: left.signal,
      told(news) {
        Object.assign(send, { problem: undefined }, news);
        if (send !== shown) return;
        showWay();
        showReceipt();
      },
    });
    followed.delete(send);
  }

  async function submit(choice) {
    if (received.hasAttribute("aria-busy")) return;
    form.busy(true);
    received.setAttribute("aria-busy", "true");
    const request = compose(choice);
    const at = new Date().toISOString();
    const answer = await call(request.method, request.path, { ...request, headers: { ...request.headers, ...authorization() } });
    if (answer.status === 401 && choice.action !== "auth") document.dispatchEvent(new CustomEvent("token-wanted", { detail: { status: 401 } }));
    received.removeAttribute("aria-busy");
    form.busy(false);
    const send = { choice, request, answer, at };
    history.unshift(send);
    history.splice(keptSends);
    display(send);
    // On a phone the answer is below the form.
    if (way.getBoundingClientRect().top > innerHeight - 160) way.parentElement.scrollIntoView();
  }

  const form = sendForm({ changed: () => shown === undefined && sent.selected && show(), submit });
  root.append(
    viewHead(words.title, words.about),
    form.what,
    h("div", { className: "send-columns" },
      form.form,
      h("div", { className: "stack" },
        h("section", { className: "card way-card", "aria-label": words.way }, way, receiptPlace),
        h("div", { className: "exchange" },
          h("section", { className: "card panel", "aria-labelledby": "sent-title" }, h("div", { className: "card-head" }, title, copy), sent.tabs, sent.panel),
          h("section", { className: "card panel", "aria-labelledby": "received-title", "aria-live": "polite" },
            h("div", { className: "card-head" }, h("h2", { id: "received-title" }, words.received), status), received)),
        h("section", { className: "card history", "aria-labelledby": "history-title" }, h("h2", { id: "history-title" }, words.history), past))));
  display = show;
  show(history[0]);
  askBroker().then((actions) => {
    if (left.signal.aborted) return;
    form.offer(actions);
    sent.select(sent.selected);
  });
  return { update() {}, leave: () => left.abort() };
}
