// SPDX-License-Identifier: Apache-2.0
// A small bar chart over time, made of plain elements.

import { h } from "./dom.js";
import { texts } from "./texts.js";

/** @typedef {{start: number, end: number, value: number}} Bar times are milliseconds since 1970 */

/** @param {number} at @param {boolean} withDay */
const clock = (at, withDay) =>
  new Date(at).toLocaleString([], {
    ...(withDay ? { day: "numeric", month: "short" } : {}),
    hour: "2-digit",
    minute: "2-digit",
  });

/**
 * @param {string} title
 * @param {{tone?: string, chosen?: (bar: Bar) => void}} options `chosen` is called for a click on a bar
 * @returns {{element: HTMLElement, show: (bars: Bar[], summary: string) => void, clear: (why: string) => void}}
 */
export function barChart(title, { tone = "accent", chosen } = {}) {
  const summary = h("span", { className: "hint number" });
  const plot = h("div", { className: "bars", role: "img", "aria-label": title, "data-tone": tone });
  const axis = h("div", { className: "bar-axis hint", "aria-hidden": "true" });
  const element = h(
    "figure",
    { className: "bar-chart" },
    h("figcaption", {}, h("strong", {}, title), summary),
    plot,
    axis,
  );
  plot.classList.toggle("clickable", Boolean(chosen));
  return {
    element,
    clear(why) {
      summary.textContent = why;
      plot.setAttribute("aria-label", title);
      plot.replaceChildren();
      axis.replaceChildren();
    },
    show(bars, text) {
      const highest = Math.max(0, ...bars.map(({ value }) => value));
      const [start, end] = [bars[0].start, bars[bars.length - 1].end];
      const withDay = end - start > 12 * 3600000;
      summary.textContent = text;
      plot.setAttribute("aria-label", texts.chart.label(title, clock(start, withDay), clock(end, withDay), highest));
      plot.replaceChildren(...bars.map((bar) => {
        const fill = h("span");
        fill.style.height = bar.value ? `${Math.max(4, (100 * bar.value) / highest)}%` : "0";
        return h("span", {
          title: `${clock(bar.start, withDay)}: ${bar.value.toLocaleString()}`,
          "data-value": bar.value,
          onclick: () => chosen?.(bar),
        }, fill);
      }));
      axis.replaceChildren(h("span", {}, clock(start, withDay)), h("span", {}, clock(end, withDay)));
    },
  };
}
