// SPDX-License-Identifier: Apache-2.0
// Names an action of the configuration's own: typed, or one of those that the broker has.

import { h, notify } from "./dom.js";
import { nearest } from "./nearest.js";
import { texts } from "./texts.js";

const words = texts.send;
const everywhere = ["log", "mail", "auth", "hit"]; // actions that every broker has

/** @type {string[] | undefined} */
let own; // undefined: the broker has not said it, or not to everybody

/** @param {string} name */
function remark(name) {
  if (!own) return "";
  if (!name) return own.length ? "" : words.noActions;
  const known = [...own, ...everywhere];
  return known.includes(name) ? "" : words.unknownAction(name, nearest(name, known));
}

/** @param {() => void} changed */
export function actionField(changed) {
  const input = h("input", {
    id: "action",
    type: "text",
    maxLength: 48,
    spellcheck: false,
    autocapitalize: "off",
    autocomplete: "off",
    "aria-describedby": "action-state",
  });
  const offered = h("div", { className: "row offered" });
  const state = h("p", { className: "hint", id: "action-state", role: "status" });
  const look = () => {
    const name = input.value.trim();
    state.dataset.tone = name ? "warn" : "";
    notify(state, remark(name));
  };
  input.addEventListener("input", () => (look(), changed()));

  /** @param {string} name */
  function choose(name) {
    input.value = name;
    look();
    changed();
  }

  function show() {
    const names = own ?? [];
    offered.hidden = !names.length;
    offered.replaceChildren(
      ...names.map((name) =>
        h("button", { type: "button", className: "button ghost small", onclick: () => choose(name) }, name)
      ),
    );
    if (!input.value && names.length) choose(names[0]);
    else look();
  }
  show();

  return {
    element: h("div", { className: "field" }, h("label", { htmlFor: "action" }, words.action), input, offered, state),
    input,
    /** @param {string[] | undefined} actions all that the broker has; undefined where it does not say */
    offer(actions) {
      own = actions?.filter((name) => !everywhere.includes(name));
      show();
    },
  };
}
