// SPDX-License-Identifier: Apache-2.0
// The live log, kept alive: where the stream breaks it is opened again.

import { follow } from "./api.js";
import { parseJson } from "./json.js";

const retryMs = 3000;
const gatherMs = 150;  // entries are handed on together, as the page is drawn for each batch

function parse(text) {
  try {
    return parseJson(text, true);
  } catch {
    return undefined;
  }
}

const pause = (signal) =>
  new Promise((resolve) => {
    const timer = setTimeout(resolve, retryMs);
    signal.addEventListener("abort", () => (clearTimeout(timer), resolve()), { once: true });
  });

/** Resolves once the page is seen, or `signal` aborts. */
const seen = (signal) =>
  new Promise((resolve) => {
    const done = new AbortController();
    const look = () => {
      if (document.hidden && !signal.aborted) return;
      done.abort();
      resolve();
    };
    document.addEventListener("visibilitychange", look, { signal: done.signal });
    signal.addEventListener("abort", look, { signal: done.signal });
    look();
  });

/** Aborts with `signal`, and once nobody sees the page: a browser has six connections to a server, for all of its pages together. */
function whileSeen(signal) {
  const view = new AbortController();
  document.addEventListener("visibilitychange", () => document.hidden && view.abort(), { signal: view.signal });
  signal.addEventListener("abort", () => view.abort(), { signal: view.signal });
  return view;
}

/**
 * Until `signal` aborts, while the page is seen.
 * @param opened called when the stream is there; @param came gets new entries, oldest first; @param missed: the list has what the stream has not;
 * @param closed awaited when the stream is not to be had, before it is tried again
 */
export async function followEntries(query, { signal, opened, came, missed, closed }) {
  for (;;) {
    await seen(signal);
    if (signal.aborted) return;
    const view = whileSeen(signal);
    let gathered = [];
    const handOn = () => {
      if (signal.aborted || !gathered.length) return;
      const entries = gathered;
      gathered = [];
      came(entries);
    };
    const timer = setInterval(handOn, gatherMs);
    try {
      await follow(`/logs/tail?${query}`, {
        signal: view.signal,
        opened,
        received(text) {
          const entry = parse(text);
          if (entry?.id) gathered.push(entry);
          else if (entry && "dropped" in entry) missed();  // how many is not known where a logger was away
        },
      });
    } catch {
      // closed() says what there is to be said, whatever the reason.
    }
    clearInterval(timer);
    handOn();
    const unseen = view.signal.aborted;
    view.abort();
    if (signal.aborted) return;
    if (unseen) continue;
    await closed();
    await pause(signal);
  }
}
