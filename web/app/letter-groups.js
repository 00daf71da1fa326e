// SPDX-License-Identifier: Apache-2.0
// Dead letters grouped by destination and reason.

import { administer } from "./api.js";
import { h, notify, sureButton, time } from "./dom.js";
import { texts } from "./texts.js";

const words = texts.failed;

/** @typedef {{action: string, reason: string, count: number, last_at: string}} Group */

/**
 * @param {{replay: (filter: URLSearchParams) => void, discard: (filter: URLSearchParams) => void}} actions
 * @returns {{element: HTMLElement, refresh: (action: string) => Promise<void>}}
 */
export function letterGroups({ replay, discard }) {
  const list = h("ul", { className: "plain rows", id: "failed-groups" });
  const partial = h("p", { className: "hint", hidden: true });
  const element = h(
    "section",
    { className: "card", "aria-labelledby": "failed-groups-title", hidden: true },
    h("div", { className: "card-head" }, h("h2", { id: "failed-groups-title" }, words.groups)),
    list,
    partial,
  );
  /** @type {Map<string, HTMLElement>} */
  let rows = new Map();

  /** @param {Group} group */
  function row({ action, reason }) {
    const filter = new URLSearchParams({ action, reason });
    return h(
      "li",
      { className: "letter-group" },
      h("strong", { className: "number group-count" }),
      h(
        "div",
        { className: "letter-what" },
        h("a", { href: `#/failed?${filter}`, dir: "auto" }, reason || words.noReason),
        h(
          "p",
          { className: "hint letter-facts" },
          h("span", { className: "tag" }, action),
          h("span", { className: "group-time" }),
        ),
      ),
      h(
        "div",
        { className: "toolbar" },
        sureButton(words.replayGroup, words.replayAllSure, "button small", () => replay(filter)),
        sureButton(words.discardGroup, words.discardSure, "button ghost small risky", () => discard(filter)),
      ),
    );
  }

  /** Rows keep their elements and their places, so that a button does not move away between its two clicks. @param {string} action */
  async function refresh(action) {
    const { ok, message, data } = await administer(
      "GET",
      `/dlq/groups?${new URLSearchParams(action ? { action } : {})}`,
      undefined,
      { quiet: true },
    );
    if (!ok) return;
    const shown = new Map();
    for (const group of data) {
      const key = JSON.stringify([group.action, group.reason]);
      const item = rows.get(key) ?? list.appendChild(row(group));
      item.querySelector(".group-count").textContent = group.count.toLocaleString();
      item.querySelector(".group-time").replaceChildren(`${words.lastFailed} `, time(group.last_at));
      shown.set(key, item);
    }
    for (const [key, item] of rows) if (!shown.has(key)) item.remove();
    rows = shown;
    notify(partial, message === "ok" ? "" : message);
    element.hidden = !rows.size;
  }
  return { element, refresh };
}
