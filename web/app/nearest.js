// SPDX-License-Identifier: Apache-2.0

/**
 * How many letters must be put in, left out or changed to make one word of the other.
 * @param {string} one
 * @param {string} other
 */
function distance(one, other) {
  let row = Array.from({ length: other.length + 1 }, (_, index) => index);
  for (const letter of one) {
    const next = [row[0] + 1];
    for (let at = 1; at < row.length; ++at) {
      next.push(Math.min(next[at - 1] + 1, row[at] + 1, row[at - 1] + (letter === other[at - 1] ? 0 : 1)));
    }
    row = next;
  }
  return row[other.length];
}

/**
 * The one of `names` that somebody who typed `word` is likely to have meant; undefined where none is near.
 * @param {string} word
 * @param {string[]} names
 */
export function nearest(word, names) {
  const found =
    names.map((name) => ({ name, far: distance(word.toLowerCase(), name.toLowerCase()) })).sort((a, b) =>
      a.far - b.far
    )[0];
  return found && found.far <= (word.length > 4 ? 2 : 1) ? found.name : undefined;
}
