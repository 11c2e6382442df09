// SPDX-License-Identifier: Apache-2.0
// Groups of instances, and their members.

import { call, get, getAll, path } from "./api.js";
import { forEach } from "./bulk.js";
import { action, menu } from "./controls.js";
import { createGroup } from "./create.js";
import { confirm } from "./dialog.js";
import { badge, copyable, facts, field, h, link, morph, table } from "./dom.js";
import { asShown, askEdit, isEdited } from "./edits.js";
import { eventsOf } from "./events.js";
import { imageOf, sizeOf } from "./instances.js";
import { firstStep, fullName, makeList, nameList, named, namespaceColumn } from "./list.js";
import { checkFields, checkInWords, checkRoom, chosenCheck } from "./members.js";
import { metadataOf } from "./metadata.js";
import { portLink, publish, sourcesAction } from "./ports.js";
import { readSize, sizeField } from "./sizes.js";

function reachedAt(group, port) {
  const places = port.public ? group.public_addresses ?? [] : [group];
  return places.map(({ address }, index) => [index > 0 && ", ", portLink(address, port)]);
}

const howMany = (group) => `${group.members_serving} of ${group.keep}` +
  (group.members_serving > group.members_ready ? ` (${group.members_serving - group.members_ready} outdated)` : "");
const stateOf = (group) => (group.complete ? "ready" : "changing");

export function showGroups(place, tools) {
  const create = () => action("Create group", () => createGroup(tools), { class: "main" });
  const show = makeList(place, {
    noun: "group", live: tools.live, key: (one) => one.uuid, name: fullName,
    empty: firstStep("No groups yet",
      "A group runs a set number of identical instances, and replaces any that fail or lose their node.", create()),
    columns: [
      ["Name", (one) => link(one.name, "groups", one.uuid), (one) => one.name],
      ["State", (one) => [badge(stateOf(one)), one.problem && h("span", { class: "why" }, one.problem)], stateOf],
      ...namespaceColumn(),
      ["Members", howMany, (one) => one.keep],
      ["Image", (one) => imageOf(one.instance.disk), (one) => imageOf(one.instance.disk)],
      ["Size", (one) => sizeOf(one.instance), (one) => one.instance.memory],
      ["Ports", (one) => one.published.map(({ port, protocol }) => `:${port}${protocol ? `/${protocol}` : ""}`).join(", ")],
    ],
    actions: (one) => [action("Scale", () => resize(one, tools)), menuItems(one, tools)],
    several: [["Delete", (groups) => remove(groups, tools)]],
  });
  tools.live.watch(() => getAll("/groups"), (groups) => {
    tools.offer(groups.length > 0 && create());
    show(groups);
  });
}

function menuItems(group, tools) {
  const replace = async (verb, object, route) =>
    await confirm(verb, object, "Instances are replaced one at a time. All data on their disks will be lost.",
    () => call("POST", path("groups", group.uuid, route), { expect: asShown(group, "instance") })) &&
      tools.changed(`Updating group ${fullName(group)}`);
  return [
    action("Publish a port", () => publish(path("groups", group.uuid, "ports"), tools)),
    action("Change the health check", () => changeCheck(group, tools)),
    action("Change the instances", () => change(group, tools), { class: "danger" }),
    action("Undo the last change", () => replace("Undo", `the last change of ${fullName(group)}`, "undo"), { class: "danger" }),
    action("Replace all", () => replace("Replace", `all instances of ${fullName(group)}`, "roll"), { class: "danger" }),
    action("Delete", () => remove([group], tools), { class: "danger" }),
  ];
}

export function showGroup(place, tools, ref) {
  const { live, rename, offer } = tools;
  const top = h("div");
  morph(place, top, eventsOf(live, "groups", ref));
  live.watch(() => get(path("groups", ref)), (group) => {
    rename(fullName(group), badge(stateOf(group)));
    offer(action("Scale", () => resize(group, tools), { class: "main" }), menu(menuItems(group, tools)));
    morph(top, group.problem && h("p", { class: "problem" }, group.problem), details(group, tools),
      h("section", { class: "card" }, h("h2", null, "Members"), table("Members", [
        ["Name", (one) => link(one.name, "instances", one.uuid)],
        ["State", (one) => [badge(one.state), one.reason && h("span", { class: "line none" }, one.reason)]],
        ["Addresses", (one) => one.addresses?.join(", ")],
        ["Node", (one) => one.node],
      ], group.members, (one) => one.uuid, "No members.")),
      metadataOf(tools, ["groups", group.uuid], group));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));
}

function details(group, tools) {
  const { act } = tools;
  const ports = group.published.map((one) => h("span", { class: "line" }, reachedAt(group, one), ` to ${one.to} `,
    one.from && `only from ${one.from.join(", ")} `, sourcesAction(path("groups", group.uuid, "ports"), one, tools),
    action("Close", () => act(() => call("DELETE", path("groups", group.uuid, "ports", one.port)), `Closed port ${one.port}`),
      { class: "quiet", "aria-label": `Close port ${one.port}` })));
  return h("section", { class: "card" }, h("h2", null, "Details"),
    facts([["Members in service", howMany(group)], ["Image", imageOf(group.instance.disk)], ["Size", sizeOf(group.instance)],
      ["A member is ready when", checkInWords(group.ready)], ["Namespace", group.namespace],
      ["Published ports", ports.length > 0 ? ports : null]]),
    h("p", { class: "none" }, copyable(group.uuid, "the UUID")));
}

const wholeRequest = ({ name, keep, surge, ready, instance, metadata, published }) =>
  ({ name, keep, surge, ready, instance, metadata, ports: published });

async function changeCheck(group, { changed }) {
  const { uuid, ready } = group;
  const done = await askEdit(`Health check of ${fullName(group)}`, checkFields(ready), "Save", ({ elements }) =>
    call("POST", path("groups", uuid), { ready: chosenCheck(elements, ready), expect: { ready } }));
  if (done) changed(`Updated the health check of ${fullName(group)}`);
}

async function resize(group, { changed }) {
  const [{ uuid, keep }, name] = [group, fullName(group)];
  const number = field("Instances", "keep", { type: "number", min: 0, max: 500, required: true, autofocus: true, value: keep },
    "Scaling down deletes instances and their disks");
  const done = await askEdit(`How many instances of ${name}?`, number, "Save", async ({ elements }, signal) => {
    const wanted = Number(elements.keep.value);
    if (wanted > keep) await checkRoom({ ...wholeRequest(group), keep: wanted }, uuid);
    signal.throwIfAborted();
    await call("POST", path("groups", uuid), { keep: wanted, expect: { keep } });
  });
  if (done) changed(`Updating group ${name}`);
}

async function change(group, { changed }) {
  const [{ uuid, instance }, name] = [group, fullName(group)];
  const [first, ...others] = instance.disk;
  const fields = [h("p", null, "Instances are replaced one at a time. All data on their disks will be lost."),
    field("Image", "base", { autocomplete: "off", autofocus: true, value: first.base }),
    field("CPUs", "cpus", { type: "number", min: 1, required: true, value: instance.cpus }),
    sizeField("Memory", "memory", "M", { required: true, value: instance.memory })];
  const done = await askEdit(`Change the instances of ${name}`, fields, "Replace", async ({ elements }, signal) => {
    const { base, cpus, memory } = elements;
    const disk = [{ ...first, base: base.value.trim() || null }, ...others];
    const wanted = { ...isEdited(cpus) && { cpus: Number(cpus.value) }, ...isEdited(memory) && { memory: readSize(memory) },
      ...isEdited(base) && { disk } };
    await checkRoom({ ...wholeRequest(group), instance: { ...instance, ...wanted } }, uuid);
    signal.throwIfAborted();
    await call("POST", path("groups", uuid), { instance: wanted, expect: { instance } });
  }, true);
  if (done) changed(`Updating group ${name}`);
}

async function remove(groups, { changed, go }) {
  const names = named(groups, "group");
  const done = await confirm("Delete", names, [nameList(groups), "This also deletes all members and the data on their disks."],
    forEach(groups, ({ uuid }) => call("DELETE", path("groups", uuid))));
  if (!done) return;
  changed(`Deleted ${names}`);
  go("groups");
}
