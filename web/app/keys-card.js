// SPDX-License-Identifier: Apache-2.0
// API keys, for an administrator.

import { administer } from "./api.js";
import { copyButton } from "./clipboard.js";
import { h, notify, sureButton, time } from "./dom.js";
import { field, formDialog } from "./form-dialog.js";
import { texts } from "./texts.js";

const words = texts.keys;

/** @returns {{element: HTMLElement, refresh: () => Promise<void>}} */
export function keysCard() {
  const notice = h("p", { className: "notice slim", id: "keys-notice", role: "status", hidden: true });
  const secret = h("code", { id: "keys-secret", className: "grow" });
  const created = h(
    "div",
    { className: "row", hidden: true },
    secret,
    copyButton(() => secret.textContent, () => secret),
  );
  const list = h("ul", { className: "plain", id: "keys-list" });
  const hint = h("p", { className: "hint" });
  const add = h("button", { type: "button", className: "button", id: "keys-add", onclick: create }, words.add);
  const head = h("div", { className: "card-head" }, h("h2", {}, words.title), add);
  const element = h(
    "section",
    { className: "card keys", "aria-label": words.title },
    head,
    notice,
    created,
    list,
    hint,
  );
  let shown = "";

  /** @param {string} text @param {boolean} ok @param {string} key */
  function tell(text, ok, key = "") {
    notice.dataset.tone = ok ? "good" : "bad";
    notify(notice, text);
    secret.textContent = key;
    created.hidden = !key;
  }

  /** @param {{name: string, actions: string[], created_at: string}} key */
  function rowOf(key) {
    const revoke = async () => {
      const { ok, message } = await administer("DELETE", `/keys/${encodeURIComponent(key.name)}`);
      tell(ok ? words.isRevoked(key.name) : message, ok);
      await refresh();
    };
    const button = sureButton(words.revoke, words.revokeSure, "button ghost small risky", revoke);
    return h(
      "li",
      { className: "row" },
      h("strong", {}, key.name),
      h("span", { className: "mono grow" }, key.actions.join(", ")),
      time(key.created_at),
      button,
    );
  }

  async function refresh() {
    const { ok, message, data } = await administer("GET", "/keys", undefined, { quiet: true });
    notify(hint, !ok ? message : data.length ? "" : words.none);
    if (!ok || shown === JSON.stringify(data)) return;
    shown = JSON.stringify(data);
    list.replaceChildren(...data.map(rowOf));
  }

  function create() {
    const name = field(words.name, {}, words.nameHint);
    const actions = field(words.actions, {}, words.actionsHint);
    const act = async () => {
      const answer = await administer("POST", "/keys", {
        name: name.input.value.trim(),
        actions: actions.input.value.split(/[\s,]+/).filter(Boolean),
      });
      if (!answer.ok) return answer.message;
      tell(words.isAdded(answer.data.name), true, answer.data.key);
      await refresh();
    };
    formDialog(
      { title: words.add, about: "", submit: words.add, act },
      h("div", { className: "stack" }, name.element, actions.element),
    );
    name.input.focus();
  }

  return { element, refresh };
}
