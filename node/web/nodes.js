// SPDX-License-Identifier: Apache-2.0
// The list of nodes in the status, and the view of one node.

import { call, get, getAll, path } from "./api.js";
import { action, menu } from "./controls.js";
import { badge, bytes, facts, h, link, loading, morph, share } from "./dom.js";
import { askDrain, askRecovery } from "./evacuation.js";
import { eventsOf } from "./events.js";
import { makeList } from "./list.js";
import { askToDelete, contentsOf, whatIsLeft } from "./node_removal.js";
import { session } from "./session.js";
import { percent, percentColumn, usageGraphs } from "./usage.js";

export const STATUS_PERIOD = 5000; // Each request for the status asks all nodes.

export const stateOf = (node) => (node.gossip?.state ?? node.state).replace("alive", "up");

const badgesOf = (node) => h("span", { class: "badges" }, badge(stateOf(node)), node.drained && badge("drained"),
  node.is_network_node && h("span", { class: "badge role" }, "Network node"));

/** Returns meters for how much of the capacity of `nodes` is reserved for instances. */
export function capacityOf(nodes) {
  const sums = (what) => ["used", "limit"].map((of) => nodes.reduce((total, node) => total + (node[of]?.[what] ?? 0), 0));
  return h("div", { class: "shares" }, share("CPUs reserved", ...sums("cpus")),
    share("Memory reserved", ...sums("memory_mb"), (mib) => bytes(mib * 2 ** 20)),
    share("Disk reserved", ...sums("disk_gb"), (count) => `${count} GB`));
}

/** Returns the function that gives the list its nodes, each with its `figures` from the status. */
export function listNodes(place, tools) {
  return makeList(place, {
    noun: "node", key: (one) => one.name, name: (one) => one.name, actions: (one) => actionsFor(one, tools),
    columns: [
      ["Node", (one) => link(one.name, "cluster", one.name), (one) => one.name],
      ["State", badgesOf, (one) => `${stateOf(one)} ${one.drained ? "drained" : ""}`],
      ["Address", (one) => one.ip, (one) => one.ip, { isMinor: true }],
      ["Instances", (one) => one.gossip?.instances, (one) => one.gossip?.instances, { isMeasured: true }],
      percentColumn("CPU load", ({ figures }) => figures?.host_load / figures?.host_cpus),
      percentColumn("Memory reserved", ({ used, limit }) => used.memory_mb / limit.memory_mb),
      percentColumn("Disk reserved", ({ used, limit }) => used.disk_gb / limit.disk_gb),
    ],
  });
}

function actionsFor({ name, drained, state }, tools) {
  const { act, changed, go } = tools;
  const undrain = () => act(() => call("POST", path("nodes", name, "undrain")), `Node ${name} accepts new instances again`);
  const remove = async () => {
    if (!await askToDelete(name)) return;
    changed(`Deleted node ${name}`);
    go("cluster");
  };
  const isDown = ["missing", "stopped"].includes(state);
  return [isDown && action("Recover", () => askRecovery(name, tools)),
    drained ? action("Undrain", undrain) : action("Drain", () => askDrain(name, tools)),
    isDown && action("Delete", remove, { class: "danger" })];
}

export function showNode(place, tools, name) {
  const { live, rename, offer } = tools;
  if (!session.isAdmin) return morph(place, h("p", { class: "problem" }, "The details of a node are only for administrators."));
  const [top, graphs] = [h("div", null, loading()), h("div")];
  morph(place, top, graphs, eventsOf(live, "nodes", name));
  rename(name);
  return live.watch(look, ({ node, figures, contents, instances }) => {
    const [recover, drain, remove] = actionsFor(node, tools);
    rename(name, badgesOf(node));
    offer(recover, drain, menu([remove]));
    morph(top, node.gossip?.evidence.length > 0 && h("div", { class: "problem" },
      node.gossip.evidence.map((seen) => h("span", { class: "line" }, `${seen.witness} found it ${seen.found}: ${seen.paths}`))),
    contents && h("section", { class: "card" }, h("h2", null, "Drain"),
      contents.instances.length > 0 && action("Move the rest", () => askDrain(name, tools), { class: "quiet" }),
      whatIsLeft(contents, instances)), details(node, figures));
    const size = { cpus: figures.host_cpus, memory: figures.host_memory_bytes };
    if (!graphs.firstChild) graphs.append(usageGraphs(live, path("nodes", name, "usage"), size));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)), STATUS_PERIOD);

  async function look() {
    const [node, status] = await Promise.all([get(path("nodes", name)), get("/status").catch(() => ({}))]);
    return { node, figures: status.nodes?.find((one) => one.name === name)?.figures ?? {},
      contents: node.drained && await contentsOf(name).catch(() => null),
      instances: node.drained && (await getAll("/instances")).filter((one) => one.node === name) };
  }
}

function details(node, figures) {
  const latency = node.gossip?.round_trip_ms;
  return h("section", { class: "card" }, h("h2", null, "Details"), capacityOf([node]), facts([
    ["Address", node.ip], ["Instances", node.gossip?.instances],
    ["CPUs", figures.host_cpus], ["CPU load", figures.host_cpus && percent(figures.host_load / figures.host_cpus)],
    ["Free memory", bytes(figures.host_memory_available_bytes)], ["Free disk space", bytes(figures.storage_free_bytes)],
    ["Architecture", node.architecture], ["Virtualization", { qemu: "emulated", kvm: "KVM" }[node.virt_type]],
    ["Release", node.release], ["Latency", latency == null ? null : `${latency.toFixed(2)} ms`],
  ]));
}
