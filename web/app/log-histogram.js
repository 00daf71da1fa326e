// SPDX-License-Identifier: Apache-2.0
// The number of matching log entries over time. Each bar is one count; a bar of the past is counted once for each set of filters.

import { administer } from "./api.js";
import { barChart } from "./bar-chart.js";
import { texts } from "./texts.js";

const minute = 60000;
const mostBars = 30;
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
    const bars = [];
    const counted = new Map();
    for (let start = Math.floor(since / width) * width; start < until; start += width) {
      const bar = { start: filters.has("since") ? Math.max(start, since) : start, end: filters.has("until") ? Math.min(start + width, until) : start + width };
      const query = new URLSearchParams(filters);
      query.set("since", new Date(bar.start).toISOString());
      query.set("until", new Date(bar.end).toISOString());
      const value = known.get(`${query}`) ?? (await administer("GET", `/logs/count?${query}`, undefined, { quiet: true, patience: 1000 })).data?.count;
      if (signal.aborted) return;
      chart.element.hidden = value === undefined;
      if (value === undefined) return;
      if (bar.end < now - minute) counted.set(`${query}`, value);
      bars.push({ ...bar, value });
    }
    known = counted;
    chart.show(bars, texts.log.count(bars.reduce((sum, { value }) => sum + value, 0), false));
  }
  return { element: chart.element, show };
}
