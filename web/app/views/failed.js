// SPDX-License-Identifier: Apache-2.0
// What the queue gave up on: why, what it was, and what to do with it.

import { administer } from "../api.js";
import { h, sureButton, textBlock, time, viewHead, whileVisible } from "../dom.js";
import { failedResponse } from "../failed-response.js";
import { icon } from "../icons.js";
import { editLetter } from "../letter-editor.js";
import { letterGroups } from "../letter-groups.js";
import { outcomeNotice } from "../outcome.js";
import { pagedList } from "../paged.js";
import { texts } from "../texts.js";
import { timeline } from "../trace.js";

const words = texts.failed;
const previewed = 300;

const which = (letter) => new URLSearchParams({ action: letter.action });
const pathOf = (letter) => `/dlq/${encodeURIComponent(letter.id)}?${which(letter)}`;
const replayOf = (letter) => `/dlq/${encodeURIComponent(letter.id)}/replay?${which(letter)}`;

/** Where the message has been by its receipt, and the way to what was logged of it. */
async function showReceipt(place, letter) {
  const { ok, message, data } = await administer("GET", `/receipts/${encodeURIComponent(letter.id)}?${new URLSearchParams({ action: letter.action })}`);
  const trace = ok && data.trace_id ? h("a", { href: `#/log?${new URLSearchParams({ trace: data.trace_id })}` }, words.inTheLog) : "";
  const parts = ok ? [data.hops?.length ? timeline(data.hops, data.at) : "", h("p", { className: "hint" }, `${texts.receipt.states[data.state] ?? data.state}. `, trace)] : [h("p", { className: "hint" }, texts.receipt.unreadable(message))];
  place.append(...parts);
}

/** The payload in full, and the receipt; made when they are first looked at, as a page of letters may hold megabytes. */
function inside(letter) {
  const details = h("details", {}, h("summary", {}, words.details));
  details.addEventListener("toggle", () => {
    if (details.childElementCount > 1) return;
    const text = typeof letter.payload === "string" ? letter.payload : JSON.stringify(letter.payload, null, 2);
    const receipt = h("div", { className: "letter-receipt" }, h("h2", {}, words.receipt));
    details.append(h("div", { className: "letter-inside" }, textBlock(text, { "aria-label": words.payload, role: "region" }), receipt));
    showReceipt(receipt, letter);
  });
  return details;
}

/** Only a flow's journal keeps each attempt. */
function attempts({ action, id, attempts: count }, hasJournal) {
  const [flow, destination] = String(action).split("@");
  const href = `#/flows/messages/${encodeURIComponent(flow)}/${encodeURIComponent(id)}`;
  const element = h("span", {}, words.attempts(count));
  if (destination) hasJournal.then((has) => has && element.replaceChildren(h("a", { className: "letter-attempts", href }, words.attempts(count))));
  return element;
}

const filterOf = (query) => new URLSearchParams([...query].filter(([name]) => name === "action" || name === "reason"));

export function mount(root, { query: first }) {
  let filter = filterOf(first);
  const notice = h("p", { className: "notice slim", id: "failed-notice", role: "status", hidden: true });
  const { element: result, tell } = outcomeNotice("failed-result");
  const rows = h("ul", { className: "plain rows", id: "failed-list", "aria-label": words.label });
  const more = h("button", { type: "button", className: "button ghost wide", id: "failed-more", hidden: true }, texts.list.more);
  const hasJournal = administer("GET", "/system", undefined, { quiet: true }).then(({ data }) => data?.queue?.kind !== "rabbitmq" || data.processes?.length > 0);
  let left = false;

  async function act(method, path, letter, done) {
    const answer = await administer(method, path);
    if (answer.ok || answer.status === 404) list.drop(letter);  // 404: somebody else was quicker
    await refresh();
    if (answer.ok) tell(done);
    else tell(words.didNotWork(answer.message), "bad");
  }

  /** As many as there are: the server answers in parts, and leaves alone what has failed once more since. */
  async function sweep(method, path, done, selected = filter) {
    const query = new URLSearchParams([["all", "true"], ...selected]);
    let letters = 0;
    let answer;
    for (const button of all) button.disabled = true;
    do {
      answer = await administer(method, `${path}?${query}`);
      letters += answer.data?.letters ?? 0;
      if (answer.data) query.set("before", answer.data.before);
      tell(answer.ok ? done(letters) : words.didNotWork(answer.message), answer.ok ? "good" : "bad");
    } while (answer.ok && answer.data.more && !left);
    for (const button of all) button.disabled = false;
    await refresh();
  }

  const row = (letter) => {
    const replay = () => act("POST", replayOf(letter), letter, words.replayed(1));
    const edit = () => editLetter(letter, replayOf(letter), () => {
      list.drop(letter);
      tell(words.replayed(1));
      list.refresh();
    });
    const payload = typeof letter.payload === "string" ? letter.payload : JSON.stringify(letter.payload);
    const response = failedResponse(String(letter.action));
    const element = h("li", { className: "letter", "data-id": letter.id },
      h("div", { className: "letter-what" },
        h("p", { className: "reason" }, String(letter.reason)),
        ...(letter.answer === undefined ? [] : [h("div", { className: "failed-response" }, h("p", { className: "hint" }, words.response()), textBlock(JSON.stringify(letter.answer)))]),
        h("p", { className: "preview clip", dir: "auto" }, payload.slice(0, previewed)),
        response.element,
        h("p", { className: "hint letter-facts" }, h("span", { className: "tag" }, String(letter.action)),
          attempts(letter, hasJournal), h("span", {}, `${words.accepted} `, time(letter.accepted_at)), h("span", {}, `${words.dead} `, time(letter.dead_at)),
          h("bdi", { className: "mono clip", title: letter.id }, letter.id))),
      h("div", { className: "toolbar" },
        h("button", { type: "button", className: "button small", onclick: replay }, words.replay),
        h("button", { type: "button", className: "button ghost small", onclick: edit }, words.edit),
        sureButton(words.discard, words.discardSure, "button ghost small risky", () => act("DELETE", pathOf(letter), letter, words.discarded(1)))),
      inside(letter));
    if (String(letter.action).includes("@")) hasJournal.then((has) => has && response.showOnceVisible(element, letter.id));
    return element;
  };

  const list = pagedList({
    read: (cursor) => administer("GET", `/dlq?${new URLSearchParams([...filter, ...(cursor ? [["cursor", cursor]] : [])])}`, undefined, { exact: true }),
    list: rows, more, notice, row,
    key: (letter) => `${letter.action} ${letter.id} ${letter.dead_at}`,
    empty: h("div", {}, icon("check"), h("strong", {}, words.none)), failing: words.unreadable,
  });
  const all = [
    sureButton(words.replayAll, words.replayAllSure, "button", () => sweep("POST", "/dlq/replay", words.replayed)),
    sureButton(words.discardAll, words.discardAllSure, "button ghost risky", () => sweep("DELETE", "/dlq", words.discarded)),
  ];
  const groups = letterGroups({
    replay: (group) => sweep("POST", "/dlq/replay", words.replayed, group),
    discard: (group) => sweep("DELETE", "/dlq", words.discarded, group),
  });
  const filtered = h("p", { className: "hint letter-filter", id: "failed-filter" });
  root.append(viewHead(words.title, words.about, ...all), result,
    h("div", { className: "stack" }, groups.element, h("section", { className: "card", "aria-label": words.title }, filtered, notice, rows, more)));

  function showFilter() {
    filtered.hidden = !`${filter}`;
    filtered.replaceChildren(words.only([...filter.values()].join(": ")), " ", h("a", { href: "#/failed" }, words.showAll));
  }

  // One after the other: RabbitMQ hides a letter from other readers while it is being listed.
  async function refresh() {
    await list.refresh();
    for (const button of all) button.hidden = !rows.querySelector(".letter");
    await groups.refresh(filter.get("action") ?? "");
  }

  showFilter();
  const stop = whileVisible(5, refresh);
  return {
    async update({ query }) {
      filter = filterOf(query);
      showFilter();
      await list.restart();
      await refresh();
    },
    leave() {
      left = true;
      stop();
    },
  };
}
