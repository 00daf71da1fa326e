// SPDX-License-Identifier: Apache-2.0
// The number of matching log entries over time. Each bar is one count; a bar of the past is counted once for each set of filters.

import { administer } from "./api.js";
import { barChart } from "./bar-chart.js";
import { texts } from "./texts.js";

const minute = 60000;
const mostBars = 30;
const countsAtOnce = 3;
const widths = [1, 2, 5, 15, 60, 180, 720, 1440, 10080, 43200].map((minutes) => minutes * minute);

/**
 * @param {(bar: import("./bar-chart.js").Bar) => void} chosen
 * @returns {{element: HTMLElement, show: (filters: URLSearchParams, signal: AbortSignal) => Promise<void>}}
 */
export function logHistogram(chosen) {
  const chart = barChart(texts.log.histogram, { chosen });
  chart.element.id = "log-histogram";
  /** @type {Map<string, number>} */
  let known = new Map();

  /** @param {URLSearchParams} filters @param {AbortSignal} signal */
  async function show(filters, signal) {
    const now = Date.now();
    const until = Date.parse(filters.get("until") ?? "") || now;
    const since = Math.min(Date.parse(filters.get("since") ?? "") || until - 120 * minute, until - 1);
    const width = widths.find((each) => (until - since) / each <= mostBars) ?? Math.ceil((until - since) / mostBars);
    /** @type {import("./bar-chart.js").Bar[]} */
    const bars = [];
    for (let start = Math.floor(since / width) * width; start < until; start += width) {
      bars.push({
        start: filters.has("since") ? Math.max(start, since) : start,
        end: filters.has("until") ? Math.min(start + width, until) : start + width,
        value: 0,
      });
    }
    const counted = new Map();
    /** @param {import("./bar-chart.js").Bar} bar @returns {Promise<boolean>} whether it has its value */
    async function count(bar) {
      const query = new URLSearchParams({
        ...Object.fromEntries(filters),
        since: new Date(bar.start).toISOString(),
        until: new Date(bar.end).toISOString(),
      });
      bar.value = known.get(`${query}`) ??
        (await administer("GET", `/logs/count?${query}`, undefined, { quiet: true, patience: 1000 })).data?.count;
      if (bar.end < now - minute) counted.set(`${query}`, bar.value);
      return bar.value !== undefined;
    }
    for (let first = 0; first < bars.length; first += countsAtOnce) {
      const complete = (await Promise.all(bars.slice(first, first + countsAtOnce).map(count))).every(Boolean);
      if (signal.aborted) return;
      if (!complete) return chart.clear(texts.log.noHistogram);
    }
    known = counted;
    chart.show(bars, texts.log.count(bars.reduce((sum, { value }) => sum + value, 0), false));
  }
  return { element: chart.element, show };
}
