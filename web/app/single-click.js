// SPDX-License-Identifier: Apache-2.0
// One gesture acts once. The first click may move or replace what is under the pointer, so the rest of a double click
// is dropped wherever it lands.

/** @param {Event} event */
function drop(event) {
  event.preventDefault();
  event.stopImmediatePropagation();
}

/** Also drops the repeats of a held Enter key, which would press a button or submit a form again. */
export function dropRepeatedClicks() {
  let beganOnButton = false;
  addEventListener("click", (event) => event.detail > 1 && drop(event), { capture: true });
  // The second press would take the focus from a dialog or a question that the first has opened.
  addEventListener("mousedown", (event) => {
    if (event.detail <= 1) beganOnButton = event.target instanceof Element && event.target.closest("button") !== null;
    else if (beganOnButton) event.preventDefault();
  }, { capture: true });
  addEventListener("keydown", (event) => {
    const addsLine = event.target instanceof HTMLTextAreaElement && !event.ctrlKey && !event.metaKey;
    if (event.repeat && event.key === "Enter" && !addsLine) drop(event);
  }, { capture: true });
}
