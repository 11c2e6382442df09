// SPDX-License-Identifier: Apache-2.0
// Draws the usage of an instance or a node in the last hour, and the present usage in lists.

import { get, getAll, nodeTime, path } from "./api.js";
import { drawChart, loadCharts, removeChart } from "./chart.js";
import { bytes, FULL, h, loading, morph } from "./dom.js";

const PERIOD = 10000; // Nodes look every 20 s.
const MAX_AGE = 90; // seconds, after which a sample no longer shows the present
const MIB = 2 ** 20;

const rate = (value) => `${bytes(value)}/s`;
/** CPU use is always a share of the machine's own CPUs. */
export const percent = (ratio) => `${Math.round(100 * ratio)}%`;

/** Returns the graphs of `usage`. Those with a `total` are drawn against it, and the others against their peak. */
function graphsOf(usage, { cpus, memory, isGuest }) {
  const isReported = usage.guest_memory?.some((value) => value != null);
  return [
    { title: "CPU use", series: { Busy: usage.cpus.map((busy) => (cpus ? Math.min(1, busy / cpus) : null)) }, write: percent },
    isGuest && !isReported ? { title: "Memory", series: { "On its node, with QEMU": usage.memory }, write: bytes }
      : { title: "Memory", series: { Used: isGuest ? usage.guest_memory : usage.memory }, total: memory, write: bytes },
    { title: "Disk", series: { Read: usage.disk_read, Written: usage.disk_written }, write: rate },
    { title: "Network", series: { Received: usage.received, Sent: usage.sent }, write: rate },
  ];
}

/** Calls `show` with the present usage of all instances by their UUID, again and again. */
export function watchAllUsage(live, show) {
  live.watch(() => getAll("/usage").catch(() => []), (all) => show(new Map(all.map((one) => [one.uuid, one]))), undefined, PERIOD);
}

/** Returns a column of meters for a list. A cell is empty if the `ratio` of its item is not a number. */
export function percentColumn(title, ratio) {
  const figure = (one) => (Number.isFinite(ratio(one)) ? Math.round(100 * ratio(one)) : null);
  const cell = (one) => figure(one) != null && h("span", { class: ratio(one) >= FULL ? "use figure full" : "use figure" },
    percent(ratio(one)), h("meter", { max: 100, value: figure(one), "aria-label": `${title} of ${one.name}` }));
  return [title, cell, figure, { isMeasured: true }];
}

/** Returns the columns for a list of instances that have their `usage`. QEMU's own work may exceed the guest's CPUs. */
export function usageColumns() {
  const ratio = ({ status }, used, total) => (status === "running" && used != null ? Math.min(1, used / total) : null);
  return [percentColumn("CPU use", (one) => ratio(one, one.usage?.busy_cpus, one.cpus)),
    percentColumn("Memory use", (one) => ratio(one, one.usage?.guest_memory, one.memory * MIB))];
}

export function usageOf(live, { uuid, cpus, memory }) {
  const isRunning = () => get(path("instances", uuid)).then(({ status }) => status === "running", () => false);
  return usageGraphs(live, path("instances", uuid, "usage"), { cpus, memory: memory * MIB, isGuest: true }, isRunning);
}

/** Returns graphs that keep up with the usage at the path `source`. `size` has the machine's CPUs, and its memory in bytes. */
export function usageGraphs(live, source, size, isRunning = () => true) {
  const [note, grid] = [h("div", null, loading()), h("div", { class: "graphs" })];
  const libraryError = loadCharts().then(() => null, (error) => error.message);
  // A canvas does not follow the colour scheme by itself.
  const dark = matchMedia("(prefers-color-scheme: dark)");
  dark.onchange = () => live.refresh();
  live.atEnd(() => {
    dark.onchange = null;
    grid.querySelectorAll("canvas").forEach(removeChart);
  });
  const look = async () => {
    // A node that is down needs no banner here.
    const [usage, runs, error] = await Promise.all([get(source).catch(() => null), isRunning(), libraryError]);
    return { usage, error, isCurrent: runs && usage?.at.at(-1) > nodeTime() - MAX_AGE };
  };
  live.watch(look, ({ usage, error, isCurrent }) => {
    grid.hidden = !usage?.at.length;
    morph(note, grid.hidden ? h("p", { class: "card none" }, "No usage data. A running machine reports within a minute.")
      : [error, !isCurrent && "There are no current figures, because the machine is not running or has yet to report."]
        .map((text) => text && h("p", { class: "notice" }, text)));
    if (grid.hidden) return;
    const graphs = graphsOf(usage, size);
    // All cards come first, because their number sets the width of each graph.
    if (!grid.firstChild) grid.append(...graphs.map(({ title }) => graphCard(title, !error)));
    graphs.forEach((graph, index) => drawGraph(grid.children[index], usage.at, graph, isCurrent));
  }, undefined, PERIOD);
  return h("div", null, note, grid);
}

const graphCard = (title, canDraw) => h("section", { class: "card" }, h("h2", null, title), h("p", { class: "legend" }),
  canDraw && h("div", { class: "plot" }, h("canvas", { role: "img" })));

function drawGraph(card, at, { title, series, total, write }, isCurrent) {
  morph(card.querySelector(".legend"), Object.entries(series).map(([label, values]) =>
    h("span", null, label,
      isCurrent && [`: ${values.at(-1) == null ? "unknown" : write(values.at(-1))}`, total > 0 && ` of ${write(total)}`])));
  const canvas = card.querySelector("canvas");
  if (!canvas) return;
  const peak = Math.max(...Object.values(series).flat());
  canvas.setAttribute("aria-label", `${title}: at most ${write(peak)} in the last hour`);
  // A power of two gives round ticks, and the noise of an idle machine stays flat.
  drawChart(canvas, at, { series, write, top: total || 2 ** Math.ceil(Math.log2(Math.max(peak, write === rate ? MIB : 1))) });
}
