// SPDX-License-Identifier: Apache-2.0
// A list that is updated in place.

/** @typedef {Record<string, any>} Row */
/** @typedef {{element: HTMLElement, show: (row: Row) => void}} Part */

/**
 * Keeps the element of each row that stays, and with it the focus.
 * @param {HTMLElement} list
 * @param {(row: Row) => string} key
 * @param {(row: Row) => Part} make
 * @returns {(rows: Row[]) => void}
 */
export function keyedList(list, key, make) {
  /** @type {Map<string, Part>} */
  let parts = new Map();
  return (rows) => {
    const focused = document.activeElement;
    const shown = new Map(rows.map((row) => [key(row), parts.get(key(row)) ?? make(row)]));
    for (const [name, part] of parts) if (!shown.has(name)) part.element.remove();
    rows.forEach((row, index) => {
      const { element, show } = /** @type {Part} */ (shown.get(key(row)));
      show(row);
      if (list.children[index] !== element) list.insertBefore(element, list.children[index] ?? null);
    });
    if (focused instanceof HTMLElement && focused !== document.activeElement) focused.focus({ preventScroll: true }); // its row has moved
    parts = shown;
  };
}
