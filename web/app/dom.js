// SPDX-License-Identifier: Apache-2.0
// Elements and text. Whatever comes from outside becomes a text node, never markup.

import { parseJson } from "./json.js";
import { texts } from "./texts.js";

export const byId = (id) => document.getElementById(id);

/**
 * A listener that ignores its events until the promise of its last call has settled.
 * @param {(event: Event) => unknown} listener
 * @returns {(event: Event) => Promise<void>}
 */
function oneAtATime(listener) {
  let busy = false;
  return async (event) => {
    if (busy) return event.preventDefault();
    const work = listener(event);
    if (!(work instanceof Promise)) return;
    busy = true;
    await work.finally(() => (busy = false));
  };
}

/**
 * An element with properties, attributes ("aria-…", "data-…"), listeners (on…) and children; strings become text.
 * If `onclick` or `onsubmit` returns a promise, the element does not act again before that has settled.
 */
export function h(tag, properties = {}, ...children) {
  const element = document.createElement(tag);
  for (const [name, value] of Object.entries(properties)) {
    if (value === undefined || value === null) continue;
    if (name === "onclick" || name === "onsubmit") element.addEventListener(name.slice(2), oneAtATime(value));
    else if (name.startsWith("on")) element.addEventListener(name.slice(2), value);
    else if (name.includes("-") || name === "role") element.setAttribute(name, value);
    else element[name] = value;
  }
  element.append(...children.filter((child) => child !== undefined && child !== null && child !== ""));
  return element;
}

/** What a view begins with: its name, a sentence about it (a string, or nothing), and what can be done with all of it. */
export function viewHead(title, ...parts) {
  const about = typeof parts[0] === "string" ? parts.shift() : "";
  return h("header", { className: "view-head" },
    h("div", {}, h("h1", {}, title), about ? h("p", { className: "muted" }, about) : ""),
    parts.length ? h("div", { className: "toolbar" }, ...parts) : "");
}

/** Names and values, as a list. Who has no value is left out; an empty one is a value. */
export const facts = (entries) => h("dl", { className: "facts" }, ...entries.filter(([, value]) => value !== undefined && value !== null).map(([name, value]) => h("div", {}, h("dt", {}, name), h("dd", {}, value))));

/** The parts of an address, which a narrow place may break between them. */
export const jointed = (text) => text.split(/(?<=[/.,@-])|(?=:)/).flatMap((part) => [h("wbr"), part]);

const shownAtOnce = 20000;

/** Any text in a <pre>; of a long one the beginning, and a button for the rest, as a browser takes its time over a megabyte. */
export function textBlock(text, properties = {}) {
  const pre = h("pre", { tabIndex: 0, dir: "auto", ...properties }, text.slice(0, shownAtOnce));
  if (text.length <= shownAtOnce) return pre;
  const all = h("button", { type: "button", className: "button small" }, texts.list.showAll(bytes(text.length)));
  all.addEventListener("click", () => {
    pre.textContent = text;
    pre.focus();
    all.remove();
  });
  return h("div", { className: "long-text" }, pre, all);
}

/** Shows `text` in a notice, or hides the notice where there is none. */
export function notify(element, text) {
  element.hidden = !text;
  if (element.textContent !== (text || "")) element.textContent = text || "";
}

/** A button that asks once more before it does what can't be undone. */
export function sureButton(label, sure, className, action) {
  const button = h("button", { type: "button", className }, label);
  const calm = () => {
    button.textContent = label;
    button.classList.remove("danger");
  };
  button.addEventListener("blur", calm);
  button.addEventListener("click", oneAtATime(() => {
    if (button.textContent === label) {
      button.textContent = sure;
      button.classList.add("danger");
      return;
    }
    calm();
    return action();
  }));
  return button;
}

/** <time> in the reader's own zone; the exact moment on hover. */
export function time(text) {
  const date = new Date(text);
  if (Number.isNaN(date.getTime())) return h("span", {}, String(text ?? ""));
  const clock = date.toLocaleTimeString([], { hour: "2-digit", minute: "2-digit", second: "2-digit" });
  const today = date.toDateString() === new Date().toDateString();
  const day = date.toLocaleDateString([], { day: "numeric", month: "short" });
  return h("time", { dateTime: String(text), title: String(text) }, today ? clock : `${day}, ${clock}`);
}

/** Microseconds since 1970 of an RFC 3339 time; a Date has milliseconds only. NaN where it is none. */
function micros(text) {
  const fraction = /\.(\d+)/.exec(text)?.[1] ?? "";
  return Math.floor(Date.parse(text) / 1000) * 1e6 + Number(fraction.padEnd(6, "0").slice(0, 6));
}

/** The milliseconds between two RFC 3339 times. */
export const between = (first, later) => (micros(later) - micros(first)) / 1000;

/** "12 µs", "0.42 ms", "38 ms", "2.5 s" */
export function duration(milliseconds) {
  if (!Number.isFinite(milliseconds)) return "";
  if (milliseconds >= 10000) return `${Math.round(milliseconds / 1000)} s`;
  if (milliseconds >= 1000) return `${(milliseconds / 1000).toFixed(1)} s`;
  if (milliseconds < 0.1) return `${Math.round(milliseconds * 1000)} µs`;
  return `${milliseconds < 1 ? milliseconds.toFixed(2) : milliseconds < 10 ? milliseconds.toFixed(1) : Math.round(milliseconds)} ms`;
}

/** How long after the first time the later one was. */
export const since = (first, later) => (first === later ? "" : `+${duration(between(first, later))}`);

/** "1.2 MB" */
export function bytes(count) {
  const units = ["B", "kB", "MB", "GB"];
  let at = 0;
  for (; count >= 1000 && at < units.length - 1; ++at) count /= 1000;
  return `${at && count < 10 ? count.toFixed(1) : Math.round(count)} ${units[at]}`;
}

/** JSON with two spaces, or the text as it is. */
export function pretty(text) {
  try {
    return JSON.stringify(parseJson(text, true), null, 2);
  } catch {
    return text;
  }
}

/** As the browser saves any download. */
export function save(name, blob) {
  const url = URL.createObjectURL(blob);
  h("a", { href: url, download: name }).click();
  setTimeout(() => URL.revokeObjectURL(url), 1000);
}

export function debounce(milliseconds, action) {
  let timer;
  return () => {
    clearTimeout(timer);
    timer = setTimeout(action, milliseconds);
  };
}

/** Does it now and every so many seconds, but never twice at once, and not while nobody looks. @returns a function that stops it */
export function whileVisible(seconds, action) {
  let busy = false;
  const act = async () => {
    if (busy || document.visibilityState !== "visible") return;
    busy = true;
    try {
      await action();
    } finally {
      busy = false;
    }
  };
  const timer = setInterval(act, seconds * 1000);
  document.addEventListener("visibilitychange", act);
  act();
  return () => {
    clearInterval(timer);
    document.removeEventListener("visibilitychange", act);
  };
}
