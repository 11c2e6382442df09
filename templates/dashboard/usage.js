// SPDX-License-Identifier: Apache-2.0
// Draws the usage of an instance or a node in the last hour.

import { get, path } from "./api.js";
import { bytes, h, morph, svg } from "./dom.js";

const GAP = 60; // seconds between samples that no line bridges
const [WIDTH, HEIGHT] = [240, 40];

const sum = (a, b) => a.map((value, index) => value + b[index]);
const rate = (value) => `${bytes(value)}/s`;
// A title, its list of figures, and how one of these is written.
const FIGURES = [
  ["CPUs", (usage) => usage.cpus, (value) => value.toFixed(2)],
  ["Memory", (usage) => usage.memory, bytes],
  ["Disk", (usage) => sum(usage.disk_read, usage.disk_written), rate],
  ["Network", (usage) => sum(usage.received, usage.sent), rate],
];

/** Calls `show` with the usage of an instance or node, again and again. */
export function watchUsage(live, kind, ref, show) {
  const PERIOD = 10000; // Nodes look every 20 s.
  // Neither a node that is away nor one of an older release needs a word here.
  live.watch(() => get(path(kind, ref, "usage")).catch(() => null), (usage) => usage && show(usage), undefined, PERIOD);
}

/** A section that keeps up with one instance. */
export function usageOf(live, ref) {
  const place = h("div", null, h("p", { class: "none" }, "The first figures come within a minute."));
  watchUsage(live, "instances", ref, (usage) => usage.at.length > 0 && morph(place, lines(usage)));
  return h("section", { class: "card" }, h("h2", null, "Usage"), place);
}

/** A line for each figure, with the newest in words. */
export function lines(usage) {
  return h("div", { class: "lines" }, FIGURES.map(([title, figures, write]) => {
    const values = figures(usage);
    const now = write(values[values.length - 1]);
    const most = Math.max(...values);
    return h("div", { class: "share" }, h("span", null, title), h("span", { class: "figure" }, now),
      svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
        "aria-label": `${title}: now ${now}, at most ${write(most)} in the last hour` },
      svg("path", { d: draw(usage.at, values, most), "vector-effect": "non-scaling-stroke" })),
      h("span", { class: "scale" }, `${Math.max(Math.round(spanOf(usage.at) / 60), 1)} min, 0 to ${write(most)}`));
  }));
}

const spanOf = (at) => at[at.length - 1] - at[0];

function draw(at, values, most) {
  return values.map((value, index) => {
    const x = WIDTH * (at[index] - at[0]) / (spanOf(at) || 1);
    const y = (HEIGHT - 2) * (1 - value / (most || 1)) + 1;
    const begins = index === 0 || at[index] - at[index - 1] > GAP;
    return `${begins ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
  }).join("");
}
