// SPDX-License-Identifier: Apache-2.0
// A form in a dialog: the browser keeps the focus inside, closes it on Escape, and gives the focus back.

import { h, notify } from "./dom.js";
import { texts } from "./texts.js";

let made = 0;

/** An input with its label, and a hint where there is one. */
export function field(label, properties, hint) {
  const id = properties?.id ?? `field-${++made}`;
  const input = h("input", { id, type: "text", autocomplete: "off", spellcheck: false, ...(hint ? { "aria-describedby": `${id}-hint` } : {}), ...properties });
  const element = h("div", { className: "field" }, h("label", { htmlFor: id }, label), input, hint ? h("p", { className: "hint", id: `${id}-hint` }, hint) : "");
  return { element, input };
}

/**
 * Opens the dialog, which goes once its work is done.
 * @param about an element or text below the title; @param submit what the button says
 * @param act does the work; returns what is wrong, which is shown, or nothing
 */
export function formDialog({ title, about, submit, act, className = "" }, ...content) {
  const id = `dialog-${++made}`;
  const refused = h("p", { className: "notice slim", "data-tone": "bad", role: "alert", hidden: true });
  const button = h("button", { type: "submit", className: "button primary" }, submit);
  const dialog = h("dialog", { className, "aria-labelledby": id });
  const form = h("form", { noValidate: true },
    h("div", { className: "dialog-head" }, h("div", {}, h("h2", { id }, title), about ? h("p", { className: "hint" }, about) : "")),
    h("div", { className: "dialog-body" }, refused, ...content),
    h("div", { className: "dialog-foot" }, h("button", { type: "button", className: "button ghost", onclick: () => dialog.close() }, texts.dialog.cancel), button));
  form.addEventListener("submit", async (event) => {
    event.preventDefault();
    if (button.disabled) return;
    button.disabled = true;
    const problem = await act();
    button.disabled = false;
    notify(refused, problem);
    if (!problem) dialog.close();
  });
  dialog.append(form);
  dialog.addEventListener("close", () => dialog.remove());
  document.querySelector(".view").append(dialog);  // it leaves with the view
  dialog.showModal();
  return dialog;
}
