// SPDX-License-Identifier: Apache-2.0
// The outcome of a command, at the bottom of the window: it is in sight wherever the page is scrolled, and moves no row.

import { h } from "./dom.js";
import { icon } from "./icons.js";
import { texts } from "./texts.js";

const successShownMs = 10000;

/**
 * A failure stays until it is closed or replaced.
 * @param {string} id
 * @returns {{element: HTMLElement, tell: (text: string, tone?: string) => void}} an empty text closes it
 */
export function outcomeNotice(id) {
  const message = h("p", { id, className: "grow", role: "status" });
  const close = h("button", {
    type: "button",
    className: "button bare small",
    "aria-label": texts.dialog.close,
    onclick: () => tell(""),
  }, icon("close"));
  const element = h("div", { className: "notice outcome", hidden: true }, message, close);
  let timer = 0;

  /** @param {string} text @param {string} [tone] */
  function tell(text, tone = "good") {
    clearTimeout(timer);
    element.dataset.tone = tone;
    element.hidden = !text;
    message.textContent = text;
    if (text && tone === "good") timer = setTimeout(expire, successShownMs);
  }

  /** Not under the mouse, or a click that was meant for it would reach a button below. */
  function expire() {
    if (element.matches(":hover, :focus-within")) timer = setTimeout(expire, successShownMs);
    else element.hidden = true;
  }
  return { element, tell };
}
