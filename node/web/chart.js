// SPDX-License-Identifier: Apache-2.0
// Line charts over time, drawn by Chart.js.

import { addToHead, library } from "./library.js";

const MAX_GAP = 60; // No line bridges more seconds between two samples.
const MIN_SPAN = 300; // seconds
const [MINUTES, SECONDS] = ["short", "medium"].map((timeStyle) => new Intl.DateTimeFormat("sv-SE", { timeStyle }));
const SERIES_COLOURS = ["--link", "--full"];

export const loadCharts = async () => window.Chart ?? library("chart.js", (src) => addToHead("script", { src }));

export const removeChart = (canvas) => window.Chart?.getChart(canvas)?.destroy();

function useRoundTimes(scale) {
  const step = [60, 120, 300].find((seconds) => scale.max - scale.min <= 6 * seconds) ?? 600;
  scale.ticks = [];
  for (let value = Math.ceil(scale.min / step) * step; value <= scale.max; value += step) scale.ticks.push({ value });
}

/** Draws or updates the `series`, which are values at the times `at`, by their label. `write` gives a value its unit. */
export function drawChart(canvas, at, { series, top, write }) {
  const style = getComputedStyle(canvas);
  const colour = (name) => style.getPropertyValue(name).trim();
  const [min, max] = [Math.min(at[0], at.at(-1) - MIN_SPAN), at.at(-1)];
  const axis = (ticks) =>
    ({ type: "linear", grid: { color: colour("--line"), borderColor: colour("--edge") }, ticks: { color: colour("--soft"), ...ticks } });
  window.Chart.defaults.font.family = style.fontFamily;
  const chart = window.Chart.getChart(canvas) ?? new window.Chart(canvas, { type: "line", options: { maintainAspectRatio: false } });
  Object.entries(series).forEach(([label, values], index) => {
    const line = colour(SERIES_COLOURS[index]);
    // A new dataset would lose the tooltip.
    chart.data.datasets[index] = Object.assign(chart.data.datasets[index] ?? {}, {
      label, data: values.map((y, sample) => ({ x: at[sample], y })), spanGaps: MAX_GAP, fill: true,
      borderColor: line, backgroundColor: `${line}1f`, pointBackgroundColor: line, borderWidth: 1.5, pointRadius: at.length > 1 ? 0 : 3,
    });
  });
  chart.options = {
    animation: false, maintainAspectRatio: false, interaction: { mode: "index", intersect: false },
    scales: {
      x: { min, max, afterBuildTicks: useRoundTimes,
        ...axis({ maxRotation: 0, autoSkipPadding: 16, callback: (time) => MINUTES.format(time * 1000) }) },
      y: { min: 0, max: top, ...axis({ count: 5, callback: (value) => write(value) }) },
    },
    plugins: {
      legend: { display: false },
      tooltip: { callbacks: {
        title: ([{ parsed }]) => SECONDS.format(parsed.x * 1000),
        label: ({ dataset, parsed }) => ` ${dataset.label}: ${write(parsed.y)}`,
      } },
    },
  };
  chart.update();
}
