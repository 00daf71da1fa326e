// SPDX-License-Identifier: Apache-2.0
// Charts of the last hours, for one flow or for all.

import { administer } from "./api.js";
import { barChart } from "./bar-chart.js";
import { h } from "./dom.js";
import { texts } from "./texts.js";

const words = texts.flows;
const chartBars = 60;

/** @param {string} [action] @returns {{element: HTMLElement, refresh: () => Promise<void>}} */
export function historyCharts(action) {
  const names = Object.keys(words.charts);
  const charts = names.map((name) =>
    barChart(words.charts[name], { tone: name === "dead_lettered" ? "bad" : "accent" })
  );
  const element = h(
    "section",
    { className: "card flow-charts", id: "flow-charts", "aria-label": words.history, hidden: true },
    ...charts.map((chart) => chart.element),
  );
  async function refresh() {
    const { ok, data } = await administer(
      "GET",
      `/flows/history?${new URLSearchParams(action ? { action } : {})}`,
      undefined,
      { quiet: true },
    );
    element.hidden = !ok || !data.length;
    if (element.hidden) return;
    const end = Date.parse(data.at(-1).at) + 60000;
    const width = 60000 * Math.ceil((end - Date.parse(data[0].at)) / 60000 / chartBars);
    names.forEach((name, index) => {
      /** @type {(a: number, b: number) => number} */
      const combine = name === "backlog" ? Math.max : (a, b) => a + b;
      const bars = Array.from(
        { length: chartBars },
        (_, at) => ({ start: end - (chartBars - at) * width, end: end - (chartBars - at - 1) * width, value: 0 }),
      );
      for (const minute of data) {
        const bar = bars[Math.floor((Date.parse(minute.at) - bars[0].start) / width)];
        bar.value = combine(bar.value, minute[name]);
      }
      const total = bars.reduce((sum, { value }) => combine(sum, value), 0).toLocaleString();
      charts[index].show(bars, name === "backlog" ? words.atMost(total) : total);
    });
  }
  return { element, refresh };
}
