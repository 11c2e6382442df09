// SPDX-License-Identifier: Apache-2.0
// The status: problems, notices and the latest events. For administrators also the nodes.

import { get, getAll } from "./api.js";
import { age, badge, facts, h, link, loading, morph, plural, table } from "./dom.js";
import { eventList } from "./events.js";
import { limitsOf } from "./limits.js";
import { fullName } from "./list.js";
import { capacityOf, listNodes, stateOf, STATUS_PERIOD } from "./nodes.js";
import { session } from "./session.js";

export function showCluster(place, tools) {
  const { live } = tools;
  const [problems, nodes, events] = [h("section", { class: "status", "aria-label": "Status" }, loading()), h("div"), h("div")];
  const devices = h("div");
  live.watch(lookAtDevices, (found) => morph(devices, found.length > 0 && deviceList(found)), () => {}, STATUS_PERIOD);
  morph(place, problems, nodes, devices, h("section", { class: "card" }, h("h2", null, "Latest events"), events));
  const showFigures = session.isAdmin && showNodes(nodes, tools);
  live.watch(() => get("/status"), (status) => {
    morph(problems, verdict(status));
    if (showFigures) showFigures(status);
  }, () => {}, STATUS_PERIOD);
  live.watch(() => getAll("/events?limit=8"), (found) => morph(events, eventList(found, true)), () => {}, STATUS_PERIOD);
}

async function lookAtDevices() {
  const devices = await get("/devices");
  const instances = devices.some((one) => one.instance_uuid) ? await getAll("/instances") : [];
  return devices.map((one) => ({ ...one, user: instances.find(({ uuid }) => uuid === one.instance_uuid) }));
}

function deviceList(devices) {
  return h("section", { class: "card" }, h("h2", null, "PCI devices"), table("PCI devices", [
    ["Device", (one) => [h("code", null, one.model), " ", one.name]],
    ["Node", (one) => one.node],
    ["State", (one) => [badge(one.state), one.problem && h("span", { class: "why" }, one.problem)]],
    ["Instance", (one) => one.user && link(fullName(one.user), "instances", one.user.uuid)],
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

/** Returns a function that takes the status. The nodes have a request of their own, which a dead node does not delay. */
function showNodes(place, tools) {
  const [top, list] = [h("div", { class: "columns summary" }), h("div")];
  morph(place, top, list);
  const show = listNodes(list, tools);
  let [nodes, status] = [null, null];
  const draw = () => {
    if (!nodes) return;
    morph(top, summary(nodes), h("section", { class: "card" }, h("h2", null, "Data protection"), status ? dataFacts(status) : loading()));
    const figures = new Map(status?.nodes.map((node) => [node.name, node.figures]));
    show(nodes.map((node) => ({ ...node, figures: figures.get(node.name) })));
  };
  tools.live.watch(() => get("/nodes"), (found) => {
    nodes = found;
    draw();
  });
  return (found) => {
    status = found;
    draw();
  };
}

function summary(nodes) {
  const counts = new Map();
  for (const node of nodes) counts.set(stateOf(node), (counts.get(stateOf(node)) ?? 0) + 1);
  return h("section", { class: "card" }, h("h2", null, "Capacity"), capacityOf(nodes), facts([
    ["Nodes", [...counts].map(([state, count]) => `${count} ${state}`).join(", ")],
    ["Network node", nodes.find((node) => node.is_network_node)?.name ?? "none"],
    ["Page served by", nodes.find((node) => node.gossip?.self)?.name],
  ]));
}

/** These are the lines of `sf status`. */
function dataFacts({ nodes, own_database: isManaged, saved_at: savedAt }) {
  const all = nodes.map((node) => node.figures).filter((figures) => figures.host_cpus > 0);
  const replicas = Math.max(0, ...all.map((one) => one.database_hosts));
  const up = Math.max(0, ...all.map((one) => one.database_up * Math.max(one.database_replicas ?? 0, 1)));
  const missing = all.filter((one) => one.backup_missing > 0).length;
  const daily = missing > 0 ? `today's backup is missing on ${missing} of ${plural(replicas, "node")}`
    : "daily, on each node with a replica";
  return facts([
    ["Database", `${up} of ${plural(replicas, "replica")} up`],
    ["Database backups", isManaged === false ? "not managed (external database)" : isManaged && daily],
    ["Last full backup", savedAt === 0 ? withCode("never; run `sudo sf-node backup --to DIRECTORY`") : savedAt && `${age(savedAt)} ago`],
    ["Mesh", all.length > 0 && all.every((one) => one.mesh_encrypted) ? "encrypted" : "not encrypted"],
  ]);
}
