// SPDX-License-Identifier: Apache-2.0
// Draws the usage of an instance or a node in the last hour, and the present usage in lists.

import { get, path } from "./api.js";
import { bytes, h, morph, svg } from "./dom.js";

const GAP = 60; // seconds between samples that no line bridges
const PERIOD = 10000; // Nodes look every 20 s.
const MIB = 2 ** 20;
const SHORTEST_AXIS = 300; // seconds
const CLOCK = new Intl.DateTimeFormat("sv-SE", { timeStyle: "short" });
const [WIDTH, HEIGHT] = [240, 40];

const sum = (a, b) => a.map((value, index) => value + b[index]);
const rate = (value) => `${bytes(value)}/s`;
const cpuCount = (value) => value.toFixed(2);

/** Returns the figures of `usage`. Those with a `total` are drawn against it, and the others against their peak. */
function figuresOf(usage, { cpus, memory, isGuest }) {
  const isReported = usage.guest_memory?.some((value) => value != null);
  return [
    { title: "CPUs", values: usage.cpus, total: cpus, write: cpuCount, writeTotal: String },
    isGuest && !isReported ? { title: "Memory on its node", values: usage.memory, write: bytes, note: "with QEMU; the guest reports none" }
      : { title: "Memory", values: isGuest ? usage.guest_memory : usage.memory, total: memory, write: bytes },
    { title: "Disk", values: sum(usage.disk_read, usage.disk_written), write: rate },
    { title: "Network", values: sum(usage.received, usage.sent), write: rate },
  ];
}

/** Calls `show` with the usage of an instance or node, again and again. */
export function watchUsage(live, kind, ref, show) {
  // Neither a node that is away nor one of an older release needs a word here.
  live.watch(() => get(path(kind, ref, "usage")).catch(() => null), (usage) => usage && show(usage), undefined, PERIOD);
}

/** Calls `show` with the present usage of all instances by their UUID, again and again. */
export function watchAllUsage(live, show) {
  live.watch(() => get("/usage").catch(() => []), (all) => show(new Map(all.map((one) => [one.uuid, one]))), undefined, PERIOD);
}

/** Returns the columns for a list of instances that have their `usage`. QEMU's own work may exceed the guest's CPUs. */
export function usageColumns() {
  const column = (title, word, used, total) => {
    const percent = (one) => (one.status === "running" && one.usage?.[used] != null
      ? Math.min(100, Math.round(100 * one.usage[used] / total(one))) : null);
    const cell = (one) => percent(one) != null && h("span", { class: "use figure", "data-word": word }, `${percent(one)}%`,
      h("meter", { max: 100, value: percent(one), "aria-label": `${title} of ${one.name}` }));
    return [title, cell, percent, { isMeasured: true }];
  };
  return [column("CPU use", "CPU", "busy_cpus", (one) => one.cpus),
    column("Memory use", "Memory", "guest_memory", (one) => one.memory * MIB)];
}

/** A section that keeps up with one instance. */
export function usageOf(live, { uuid, cpus, memory }) {
  const place = h("div", null, h("p", { class: "none" }, "The first figures come within a minute."));
  const size = { cpus, memory: memory * MIB, isGuest: true };
  watchUsage(live, "instances", uuid, (usage) => usage.at.length > 0 && morph(place, lines(usage, size)));
  return h("section", { class: "card" }, h("h2", null, "Usage"), place);
}

/** A line for each figure, with the newest in words. `size` has the machine's CPUs, and its memory in bytes. */
export function lines(usage, size) {
  const end = usage.at.at(-1);
  const start = Math.min(usage.at[0], end - SHORTEST_AXIS);
  return h("div", { class: "lines" }, figuresOf(usage, size).map(({ title, values, total, write, writeTotal = write, note }) => {
    const most = Math.max(...values);
    // The noise of an idle machine stays flat.
    const top = total || Math.max(most, write === rate ? MIB : 1);
    const newest = values.at(-1) == null ? "unknown" : write(Math.min(values.at(-1), top));
    const now = total ? `${newest} of ${writeTotal(total)}` : newest;
    return h("div", { class: "share" }, h("span", null, title), h("span", { class: "figure" }, now),
      svg("svg", { viewBox: `0 0 ${WIDTH} ${HEIGHT}`, preserveAspectRatio: "none", role: "img",
        "aria-label": `${title}: now ${now}, at most ${write(most)} in the last hour` },
      svg("path", { d: draw(usage.at, values, start, top), "vector-effect": "non-scaling-stroke" })),
      h("span", { class: "scale" }, h("time", null, CLOCK.format(start * 1000)), !total && h("span", null, `0 to ${write(top)}`),
        h("time", null, CLOCK.format(end * 1000))),
      note && h("span", { class: "scale" }, note));
  }));
}

function draw(at, values, start, top) {
  return values.map((value, index) => {
    if (value == null) return "";
    const x = WIDTH * (at[index] - start) / (at.at(-1) - start);
    const y = (HEIGHT - 2) * (1 - Math.min(value / top, 1)) + 1;
    const begins = values[index - 1] == null || at[index] - at[index - 1] > GAP;
    return `${begins ? "M" : "L"}${x.toFixed(1)} ${y.toFixed(1)}`;
  }).join("");
}
