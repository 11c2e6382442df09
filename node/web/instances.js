// SPDX-License-Identifier: Apache-2.0
// All instances.

import { getAll } from "./api.js";
import { action } from "./controls.js";
import { createInstance } from "./create.js";
import { badge, h, link, memory, plural } from "./dom.js";
import { floatingAddressOf } from "./floating.js";
import { firstStep, fullName, makeList, namespaceColumn } from "./list.js";
import { countdown, elapsed } from "./live_time.js";
import { publishedLines } from "./ports.js";
import { actionsForSeveral, menuItems, streamLink } from "./power.js";
import { session } from "./session.js";
import { tagBadges } from "./tags.js";
import { usageColumns, watchAllUsage } from "./usage.js";

export function showInstances(place, tools) {
  const create = () => action("Create instance", () => createInstance(tools), { class: "main" });
  const show = listInstances(place, tools, firstStep("No instances yet",
    "An instance is a virtual machine. Just pick a name, then use it right in your browser.", create()));
  tools.live.watch(() => getAll("/instances"), (instances) => {
    tools.offer(instances.length > 0 && create());
    show(instances);
  });
}

/** The name of the first disk's image, without the folders of a URL. */
export const imageOf = (disks) => disks[0]?.base?.split(/[?#]/)[0].replace(/^label:|.*\//, "") || "blank disk";

export const sizeOf = ({ cpus, memory: mib }) => h("span", { class: "figure" }, `${plural(cpus, "CPU")}, ${memory(mib)}`);

const addressesOf = ({ interfaces }) => interfaces.flatMap((nic) => [nic.floating, nic.ipv4, nic.ipv6]).filter(Boolean);

export const addressLines = ({ interfaces }) => interfaces.map((nic) =>
  [floatingAddressOf(nic), [nic.ipv4, nic.ipv6].filter(Boolean).map((address) => h("span", { class: "line figure" }, address))]);

const publishedOf = ({ interfaces, group_ports: ofGroup = [] }) => [...interfaces.flatMap((nic) => nic.published), ...ofGroup];

const ageOf = ({ created_at: since, created_by: creator }) =>
  since && h("span", { class: "figure" }, elapsed(since, creator && `Created by ${creator}`));

/** Returns the function that gives the list its instances. */
export function listInstances(place, tools, empty, { isOfOneNamespace = false } = {}) {
  const columns = [
    ["Name", (one) => [link(one.name, "instances", one.uuid), " ", tagBadges(one)], (one) => one.name],
    ["State", (one) => [badge(one.status === "running" && one.login?.boot === "panicked" ? "panicked" : one.status),
      one.error_message && h("span", { class: "why", title: one.error_message }, one.error_message),
      one.login?.error && h("span", { class: "why", title: one.login.error }, "cloud-init failed"),
      one.restart && h("span", { class: "line none" }, one.restart.state === "failed" ? "a resize or move failed" : "resizing or moving"),
      one.stop_at && h("span", { class: "line none" }, "stops ", countdown(one.stop_at)),
      one.delete_at && h("span", { class: "line none" }, "deleted ", countdown(one.delete_at))], (one) => one.status],
    ...isOfOneNamespace ? [] : namespaceColumn(),
    ["Addresses", (one) => [addressLines(one), publishedLines(publishedOf(one))], (one) => addressesOf(one).join(" ")],
    ["Image", (one) => imageOf(one.disk_spec), (one) => imageOf(one.disk_spec), { isMinor: true }],
    ["Size", sizeOf, (one) => `${one.memory} ${one.cpus}`, { isMinor: true }],
    ["Age", ageOf, (one) => one.created_at && Math.round(one.created_at), { isMeasured: true }],
    ...usageColumns(),
    ...session.isAdmin ? [["Node", (one) => one.node, (one) => one.node]] : [],
  ];
  const show = makeList(place, {
    noun: "instance", live: !isOfOneNamespace && tools.live, columns, empty, key: (one) => one.uuid, name: fullName, hasTags: true,
    actions: (one) => [streamLink("Console", "console", one), menuItems(one, tools, true)], several: actionsForSeveral(tools),
  });
  let [instances, usage] = [null, new Map()];
  const draw = () => instances && show(instances.map((one) => ({ ...one, usage: usage.get(one.uuid) })));
  watchAllUsage(tools.live, (found) => {
    usage = found;
    draw();
  });
  return (found) => {
    instances = found;
    draw();
  };
}
