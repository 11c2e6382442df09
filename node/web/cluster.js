// SPDX-License-Identifier: Apache-2.0
// The status: problems, notices and the latest events. For administrators also the nodes.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { badge, facts, h, link, morph, plural, share, table } from "./dom.js";
import { eventList } from "./events.js";
import { limitsOf } from "./limits.js";
import { askToDelete, contentsOf, whatIsLeft } from "./node_removal.js";
import { session } from "./session.js";
import { lines, watchUsage } from "./usage.js";

const STATUS_PERIOD = 5000; // Each call asks all nodes.

export function showCluster(place, tools) {
  const { live } = tools;
  const [problems, nodes, events] = [h("section", { class: "status", "aria-label": "Status" }), h("div"), h("div")];
  const devices = h("div");
  live.watch(() => get("/devices"), (found) => morph(devices, found.length > 0 && deviceList(found)), () => {}, STATUS_PERIOD);
  morph(place, problems, nodes, devices, h("section", { class: "card" }, h("h2", null, "Latest events"), events));
  const showFigures = session.isAdmin && showNodes(nodes, tools);
  live.watch(() => get("/status"), (status) => {
    morph(problems, verdict(status));
    if (showFigures) showFigures(status.nodes);
  }, () => {}, STATUS_PERIOD);
  live.watch(() => get("/events?limit=8"), (found) => morph(events, eventList(found, true)), () => {}, STATUS_PERIOD);
}

function deviceList(devices) {
  return h("section", { class: "card" }, h("h2", null, "PCI devices"), table("PCI devices", [
    ["Device", (one) => [h("code", null, one.model), " ", one.name]],
    ["Node", (one) => one.node],
    ["State", (one) => [badge(one.state), one.problem && h("span", { class: "why" }, one.problem)]],
    ["Instance", (one) => one.instance_uuid && link(one.instance_uuid.slice(0, 8), "instances", one.instance_uuid)],
  ], devices, (one) => `${one.node} ${one.slots[0]} ${one.state}`));
}

/** Shows text in backquotes as code. */
const withCode = (text) => text.split("`").map((part, index) => (index % 2 ? h("code", null, part) : part));

function verdict({ problems, notices = [], instances, limits, used }) {
  const boxes = (list, kind, mark) => list.map(({ name, causes, remedy }) => h("div", { key: name, class: kind },
    causes.map((cause) => h("strong", { class: "line" }, `${mark}${cause}`)), withCode(remedy)));
  const well = notices.length > 0 ? "All else is well." : "All is well.";
  return [
    boxes(problems, "problem", ""),
    boxes(notices, "notice", "Notice: "),
    problems.length === 0 && h("p", { class: "well" }, `${well} ${plural(instances, "instance")}.`),
    limitsOf({ limits, used }) && h("section", { class: "card", key: "quota" }, h("h2", null, "Quota"), limitsOf({ limits, used })),
  ];
}

/** Returns a function that takes the nodes of /status, with their real load. */
function showNodes(place, tools) {
  const { live } = tools;
  const used = new Map(); // what each node used in the last hour, by its name
  let [nodes, figures, left] = [[], new Map(), new Map()];
  const draw = () => morph(place, summary(nodes), h("div", { class: "cards" },
    nodes.map((node) => card({ ...node, figures: figures.get(node.name), left: left.get(node.name) }, used.get(node.name), tools))));
  live.watch(() => get("/nodes"), (found) => {
    nodes = found;
    for (const { name } of nodes.filter((node) => !used.has(node.name))) {
      used.set(name, null);
      watchUsage(live, "nodes", name, (usage) => {
        used.set(name, usage);
        draw();
      });
    }
    draw();
  });
  const askDrained = () => Promise.all(nodes.filter((node) => node.drained)
    .map(async ({ name }) => [name, await contentsOf(name).catch(() => null)]));
  live.watch(askDrained, (found) => {
    left = new Map(found);
    if (left.size > 0) draw();
  }, () => {}, STATUS_PERIOD);
  return (measured) => {
    figures = new Map(measured.map((node) => [node.name, node.figures]));
    draw();
  };
}

const stateOf = (node) => node.gossip?.state ?? node.state;

function summary(nodes) {
  const sum = (of, what) => nodes.reduce((total, node) => total + (node[of]?.[what] ?? 0), 0);
  const counts = new Map();
  for (const node of nodes) counts.set(stateOf(node), (counts.get(stateOf(node)) ?? 0) + 1);
  const witness = nodes.find((node) => node.gossip?.self)?.name;
  return h("section", { class: "card summary", "aria-label": "Summary" },
    facts([
      ["Nodes", [...counts].map(([state, count]) => `${count} ${state === "alive" ? "up" : state}`).join(", ")],
      ["This page comes from", witness],
      ["Networks served by", nodes.find((node) => node.is_network_node)?.name ?? "none"],
    ]),
    h("div", { class: "shares" },
      share("CPUs reserved", sum("used", "cpus"), sum("limit", "cpus")),
      share("Memory reserved", sum("used", "memory_mb"), sum("limit", "memory_mb"), gib),
      share("Disk reserved", sum("used", "disk_gb"), sum("limit", "disk_gb"), gb)));
}

const gib = (mib) => `${Math.round(mib / 102.4) / 10} GiB`;
const gb = (count) => `${count} GB`;

function card(node, usage, { live, say, act }) {
  const { gossip, used, limit, figures } = node;
  return h("article", { key: node.name, class: "card" },
    h("h2", null, node.name, " ", badge(stateOf(node)),
      node.is_network_node && h("span", { class: "badge role" }, "Serves the networks"),
      node.virt_type === "qemu" && [" ", badge("emulated")],
      node.drained && [" ", badge("drained")]),
    h("div", { class: "shares" },
      figures?.host_cpus && share("Load of its cores", Math.round(figures.host_load * 10) / 10, figures.host_cpus),
      share("Memory reserved", used.memory_mb, limit.memory_mb, gib),
      share("Disk reserved", used.disk_gb, limit.disk_gb, gb)),
    usage?.at.length > 0 && lines(usage, { cpus: figures?.host_cpus, memory: figures?.host_memory_bytes }),
    facts([
      ["Address", node.ip],
      ["Instances", gossip?.instances],
      ["Architecture", node.architecture],
      ["Release", node.release],
      ["Round trip", gossip?.round_trip_ms == null ? null : `${gossip.round_trip_ms.toFixed(2)} ms`],
    ]),
    gossip?.evidence.length > 0 && h("ul", { class: "evidence" }, gossip.evidence.map((seen) =>
      h("li", null, `${seen.witness} found it ${seen.found}: ${seen.paths}`))),
    node.drained && node.left && whatIsLeft(node.name, node.left),
    h("p", { class: "actions" }, link("Events", "events", "nodes", node.name),
      action(node.drained ? "Undrain" : "Drain", drain, { key: "drain", class: "quiet" }),
      ["missing", "stopped"].includes(node.state) && action("Delete", () => remove(node.name), { class: "quiet danger" })));

  function drain() {
    return act(() => call("POST", path("nodes", node.name, node.drained ? "undrain" : "drain")),
      node.drained ? `Node ${node.name} takes instances again` : `Node ${node.name} takes no new instances`);
  }

  async function remove(name) {
    const done = await askToDelete(name).catch((error) => { say(error.message, true); });
    if (!done) return;
    say(`Node ${name} is deleted`);
    live.refresh();
  }
}
