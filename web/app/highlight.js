// SPDX-License-Identifier: Apache-2.0
// Marks search terms in a text. As in the log search, case and accents are ignored.

import { h } from "./dom.js";

/** @param {string} text */
export const folded = (text) => text.normalize("NFD").replace(/\p{M}/gu, "").toLowerCase();

/**
 * @param {string} text
 * @param {string[]} terms
 * @returns {(string | HTMLElement)[]} text nodes and <mark> elements
 */
export function highlighted(text, terms) {
  const wanted = terms.map(folded).filter(Boolean);
  if (!wanted.length) return [text];
  const characters = text.match(/\P{M}\p{M}*|\p{M}+/gu) ?? [];
  const parts = characters.map(folded);
  const characterAt = parts.flatMap((part, index) => Array(part.length).fill(index));
  const haystack = parts.join("");
  const marked = characters.map(() => false);
  for (const term of wanted) {
    for (let at = haystack.indexOf(term); at >= 0; at = haystack.indexOf(term, at + term.length)) {
      marked.fill(true, characterAt[at], characterAt[at + term.length - 1] + 1);
    }
  }
  const nodes = [];
  for (let start = 0, end = 1; start < characters.length; end += 1) {
    if (marked[end] === marked[start]) continue;
    const run = characters.slice(start, end).join("");
    nodes.push(marked[start] ? h("mark", {}, run) : run);
    start = end;
  }
  return nodes;
}
