// SPDX-License-Identifier: Apache-2.0

/**
 * Tells when the rows of a list should stay where they are: while a mouse is on them, the keyboard has one, or a reader has scrolled down to them.
 * @param {HTMLElement} place the list with all that belongs to it
 * @param {{signal: AbortSignal, released: () => void}} options `released` is called when they may move again
 * @returns {() => boolean} whether they should stay now
 */
export function steadyRows(place, { signal, released }) {
  let underMouse = false;
  let before = false;
  const held = () =>
    underMouse || place.querySelector(":focus-visible") !== null || place.getBoundingClientRect().top < 0;

  function look() {
    const now = held();
    if (before && !now) released();
    before = now;
  }

  // Not when it enters: the page may have come to a mouse that rests.
  place.addEventListener("pointermove", (event) => {
    underMouse = event.pointerType === "mouse";
    look();
  });
  place.addEventListener("pointerleave", () => {
    underMouse = false;
    look();
  });
  place.addEventListener("focusin", look);
  place.addEventListener("focusout", () => setTimeout(look)); // the focus may go to the next row
  addEventListener("scroll", look, { signal, passive: true });
  return held;
}
