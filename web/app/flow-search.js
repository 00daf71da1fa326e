// SPDX-License-Identifier: Apache-2.0
// The search over the messages of all flows, with a live tail. `#/flows/messages/<action>/<id>` has one open; the query holds the filters.

import { administer } from "./api.js";
import { debounce, h, jointed, notify, time, whileVisible } from "./dom.js";
import { anyAction, messageParts, statePill } from "./flow-message.js";
import { replayDialog } from "./flow-replay.js";
import { highlighted } from "./highlight.js";
import { icon } from "./icons.js";
import { steadyRows } from "./steady.js";
import { texts } from "./texts.js";

const words = texts.flows.search;
const typed = ["q", "key", "field", "since", "until"];
const pageSize = 50;
const shownAtMost = 1000;
const previewed = 300;

/** @typedef {{id: string, action: string, at: string, payload: string, destinations: {label: string, state: string}[]}} Message a row of GET /flows/messages */
/** @typedef {{path: string[], query: URLSearchParams}} Address */

/** The part of a payload around its first match. @param {string} payload @param {string} text */
function excerpt(payload, text) {
  const terms = text.split(/\s+/);
  const start = Math.max(0, payload.toLowerCase().indexOf(terms[0].toLowerCase()) - 30);
  return [start ? "…" : "", ...highlighted(payload.slice(start, start + previewed), terms)];
}

/**
 * @param {(address: string, options?: {replace: boolean}) => void} go
 * @param {(text: string) => void} tell
 * @param {(answer?: {status?: number, message: string}) => void} failed
 * @returns {{element: HTMLElement, update: (address: Address) => void, leave: () => void}}
 */
export function flowSearch(go, tell, failed) {
  /** @type {URLSearchParams} */
  let filters;
  /** @type {string[]} */
  let open = [];
  /** @type {{action: string, destinations: {label: string, state: string}[]}[]} */
  let flows = [];
  let [older, tail, version] = ["", "", 0];
  const left = new AbortController();

  /** @param {string[]} path @param {URLSearchParams} query */
  const address = (path, query = filters) =>
    `#/flows/${["messages", ...path].map(encodeURIComponent).join("/")}${`${query}` && `?${query}`}`;

  const inputs = Object.fromEntries(
    typed.map((
      name,
    ) => [
      name,
      h("input", {
        id: `messages-${name}`,
        type: "search",
        placeholder: words.fields[name],
        "aria-label": words.fields[name],
        autocomplete: "off",
        spellcheck: false,
      }),
    ]),
  );
  inputs.action = h("select", { id: "messages-action", "aria-label": words.action });
  inputs.state = h(
    "select",
    { id: "messages-state", "aria-label": words.state },
    h("option", { value: "" }, words.anyState),
    ...Object.entries(texts.flows.message.states).map(([value, text]) => h("option", { value }, text)),
  );
  const apply = () =>
    left.signal.aborted ||
    go(
      address(
        [],
        new URLSearchParams(
          Object.entries(inputs).map(([name, { value }]) => [name, value.trim()]).filter(([, value]) => value),
        ),
      ),
      {
        replace: true,
      },
    );
  const live = h("input", { type: "checkbox", id: "messages-live" });
  const replay = h("button", { type: "button", className: "button", id: "messages-replay" }, words.replay);
  replay.addEventListener("click", () => {
    const chosen = flows.filter(({ action }) => !filters.has("action") || action === filters.get("action"));
    replayDialog(
      chosen.flatMap((flow) => flow.destinations.filter(({ state }) => state !== "parked").map(({ label }) => label)),
      Object.fromEntries(filters),
      tell,
    );
  });

  const notice = h("p", { className: "notice slim", id: "messages-notice", role: "status", hidden: true });
  const list = h("ol", { className: "plain entries", id: "messages-list", "aria-label": words.label });
  const empty = h("p", { className: "empty", hidden: true }, h("strong", {}, words.none), words.noneHint);
  const more = h("button", {
    type: "button",
    className: "button ghost wide",
    id: "messages-more",
    hidden: true,
    onclick: () => loadOlder(),
  }, texts.list.more);
  const listCard = h("section", { className: "card", "aria-label": words.label }, notice, list, empty, more);
  const detail = h("section", {
    className: "card detail",
    id: "message",
    hidden: true,
    "aria-labelledby": "message-title",
  });
  const split = h("div", { className: "split" }, listCard, detail);
  const held = steadyRows(listCard, { signal: left.signal, released() {} });

  /** @param {Message} message */
  function row({ id, action, at, payload, destinations }) {
    const states = [...new Set(destinations.map(({ state }) => state))];
    const undelivered = destinations.filter(({ state }) => state === "waiting" || state === "dead").map(({ label }) =>
      label.slice(label.indexOf("@") + 1)
    );
    return h(
      "li",
      { "data-id": id },
      h(
        "a",
        { className: "entry", href: address([action, id]) },
        time(at),
        h("span", { className: "tag clip" }, action),
        h("span", { className: "entry-data mono", dir: "auto" }, ...excerpt(payload, filters.get("q") ?? "")),
        h("span", { className: "toolbar" }, ...states.map((state) => statePill(state))),
        undelivered.length
          ? h("span", { className: "hint undelivered" }, texts.flows.undelivered, ...jointed(undelivered.join(", ")))
          : "",
      ),
    );
  }

  /** @param {Record<string, string>} range @returns the answer, or nothing if it failed or the filters have changed */
  async function ask(range) {
    const mine = version;
    const answer = await administer(
      "GET",
      `/flows/messages?${new URLSearchParams({ ...Object.fromEntries(filters), ...range })}`,
      undefined,
      { quiet: true },
    );
    if (mine !== version) return undefined;
    notify(notice, answer.status === 400 || answer.status === 404 ? answer.message : "");
    failed(answer.ok || !notice.hidden ? undefined : answer);
    return answer.ok ? answer : undefined;
  }

  /** The server answers after a limited time, possibly with no row, so this goes on until a page is full. */
  async function loadOlder() {
    const wanted = list.childElementCount + pageSize;
    more.hidden = true;
    do {
      const answer = await ask(older ? { cursor: older } : {});
      if (!answer) return;
      list.append(...answer.data.messages.map(row));
      if (!older) tail = answer.data.tail;
      older = answer.next ?? "";
    } while (older && list.childElementCount < wanted);
    more.hidden = !older;
    empty.hidden = list.childElementCount > 0;
  }

  async function loadNewer() {
    if (!live.checked || !tail || held()) return;
    const answer = await ask({ after: tail, limit: "500" });
    if (!answer) return;
    tail = answer.data.tail;
    for (const message of answer.data.messages) list.prepend(row(message));
    if (list.childElementCount > shownAtMost) return restart();
    empty.hidden = list.childElementCount > 0;
  }

  function restart() {
    version += 1;
    older = tail = "";
    empty.hidden = true;
    list.replaceChildren();
    return loadOlder();
  }

  function showFilters() {
    const actions = new Set([...flows.map(({ action }) => action), ...filters.getAll("action")]);
    inputs.action.replaceChildren(
      h("option", { value: "" }, words.anyAction),
      ...[...actions].map((value) => h("option", { value }, value)),
    );
    for (const [name, input] of Object.entries(inputs)) {
      if (document.activeElement !== input || !typed.includes(name)) input.value = filters.get(name) ?? "";
    }
    replay.disabled = !flows.length;
  }

  async function showDetail() {
    const shown = open;
    const [action, id] = shown;
    split.classList.toggle("open", Boolean(id));
    detail.hidden = !id;
    if (!id) return;
    const query = new URLSearchParams(action === anyAction ? {} : { action });
    const { ok, message, data } = await administer("GET", `/flows/messages/${encodeURIComponent(id)}?${query}`);
    if (shown !== open) return;
    const title = h("h2", { id: "message-title", className: "mono", tabIndex: -1 }, id);
    const close = h("a", {
      className: "button bare small close",
      href: address([]),
      "aria-label": words.close,
      title: words.close,
    }, icon("close"));
    detail.replaceChildren(
      h("div", { className: "detail-head" }, h("div", { className: "row" }, title, close)),
      h(
        "div",
        { className: "detail-body" },
        ...(ok ? messageParts(data) : [h("p", { className: "notice slim" }, message)]),
      ),
    );
    title.focus({ preventScroll: true });
  }

  administer("GET", "/flows", undefined, { quiet: true }).then((/** @type {{data?: typeof flows}} */ { data }) => {
    flows = data ?? [];
    showFilters();
  });
  const stop = whileVisible(1, loadNewer);
  const form = h("div", {
    className: "message-filters",
    role: "search",
    "aria-label": words.filters,
    oninput: debounce(300, apply),
  }, ...Object.values(inputs));
  return {
    element: h(
      "div",
      {},
      form,
      h(
        "div",
        { className: "toolbar message-tools" },
        h("label", { className: "row" }, live, words.live),
        h("span", { className: "hint grow" }, texts.flows.timeHint),
        replay,
      ),
      split,
    ),
    update({ path, query }) {
      const [closed, changed] = [open[1], `${query}` !== filters?.toString()];
      filters = query;
      open = path;
      showFilters();
      if (changed) restart();
      showDetail();
      if (closed && !open.length && !changed) list.querySelector(`[data-id="${CSS.escape(closed)}"] a`)?.focus();
    },
    leave() {
      version += 1;
      left.abort();
      stop();
    },
  };
}
