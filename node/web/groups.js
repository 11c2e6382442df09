// SPDX-License-Identifier: Apache-2.0
// Groups of instances, and their members.

import { call, get, getAll, path } from "./api.js";
import { forEach } from "./bulk.js";
import { action, menu } from "./controls.js";
import { createGroup } from "./create.js";
import { confirm } from "./dialog.js";
import { badge, copyable, facts, field, h, link, memory, morph, table } from "./dom.js";
import { asShown, askEdit, isEdited } from "./edits.js";
import { wrongField } from "./errors.js";
import { eventsOf } from "./events.js";
import { admittedAt, askOpenPorts } from "./floating.js";
import { imageOf, sizeOf } from "./instances.js";
import { firstStep, fullName, makeList, nameList, named, namespaceColumn } from "./list.js";
import { checkFields, checkInWords, checkRoom, chosenCheck } from "./members.js";
import { metadataOf } from "./metadata.js";
import { numbersOf, portActions, portLink, publish, targetOf } from "./ports.js";
import { readSize, sizeField } from "./sizes.js";

const REPLACEMENT = "Instances are replaced one at a time. All data on their disks will be lost.";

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
      ["Ports", (one) => one.published.map((port) => `:${numbersOf(port)}${port.protocol ? `/${port.protocol}` : ""}`).join(", ")],
    ],
    actions: (one) => [action("Scale", () => resize(one, tools)), menuItems(one, tools)],
    several: [["Delete", (groups) => remove(groups, tools)]],
  });
  tools.live.watch(() => getAll("/groups"), (groups) => {
    tools.offer(groups.length > 0 && create());
    show(groups);
  });
}

/** Returns a line for each setting that the node would change. An undo leaves alone what is open at floating addresses. */
async function effectOfUndo(group) {
  const request = { ...wholeRequest(group), instance: group.previous_instance, replace: true };
  const change = await call("PUT", path("groups", group.uuid), { ...request, dry_run: true }).catch((error) => ({ error }));
  if (change.error) return h("span", { class: "line notice" }, `The earlier settings could not be checked: ${change.error.message}`);
  const inWords = (field, value) => (field === "memory" ? memory(value) : JSON.stringify(value ?? "none").replaceAll('"', ""));
  const lines = change.differences.filter((one) => !one.in_place).map(({ field: name, from, to }) => {
    const setting = name.replace("instance.", "").replaceAll("_", " ");
    return h("strong", { class: "line" }, `${setting}: from ${inWords(setting, from)} back to ${inWords(setting, to)}`);
  });
  return lines.length > 0 ? lines : "The settings stay as they are. ";
}

function menuItems(group, tools) {
  const replace = async (verb, object, route, effect) =>
    await confirm(verb, object, [effect, REPLACEMENT],
      () => call("POST", path("groups", group.uuid, route), { expect: asShown(group, "instance") })) &&
      tools.changed(`Updating group ${fullName(group)}`);
  return [
    action("Publish a port", () => publish(path("groups", group.uuid, "ports"), tools)),
    action("Change the health check", () => changeCheck(group, tools)),
    action("Change the instances", () => change(group, tools), { class: "danger" }),
    group.previous_instance && action("Undo the last change",
      async () => replace("Undo", `the last change of ${fullName(group)}`, "undo", await effectOfUndo(group)), { class: "danger" }),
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
  const ports = group.published.map((one) => h("span", { class: "line" }, reachedAt(group, one), ` to ${targetOf(one)} `,
    one.from && `only from ${one.from.join(", ")} `, portActions(path("groups", group.uuid, "ports"), one, tools)));
  const floating = (group.instance.network ?? []).map((nic, index) => nic.float && floatingLine(group, index, tools)).filter(Boolean);
  return h("section", { class: "card" }, h("h2", null, "Details"),
    facts([["Members in service", howMany(group)], ["Image", imageOf(group.instance.disk)], ["Size", sizeOf(group.instance)],
      ["A member is ready when", checkInWords(group.ready)], ["Namespace", group.namespace],
      ["Published ports", ports.length > 0 ? ports : null], ["Floating addresses admit", floating.length > 0 ? floating : null]]),
    h("p", { class: "none" }, copyable(group.uuid, "the UUID")));
}

/** A group has the lists of its request as they were written, which may be a text. */
const listOf = (written) => (String(written ?? "all") === "all" ? null : String(written).split(/\s*,\s*/));

function floatingLine(group, index, tools) {
  const { network } = group.instance;
  const nic = { open_ports: listOf(network[index].open_ports), from: listOf(network[index].from) };
  // A POST would also replace the members if their image has a newer version. A PUT replaces none unless it is told to.
  const send = async ({ ports = network[index].open_ports, from = network[index].from }) => {
    const now = await get(path("groups", group.uuid));
    if (JSON.stringify(now.instance.network) !== JSON.stringify(network)) {
      throw wrongField("expect", `The group ${group.name} was changed in the meantime`);
    }
    const instance = { ...now.instance, network: network.with(index, { ...network[index], open_ports: ports, from }) };
    await call("PUT", path("groups", group.uuid), { ...wholeRequest(now), instance });
  };
  return h("span", { class: "line" }, network.length > 1 && `interface ${index + 1}: `, admittedAt(nic), " ",
    action("Open ports", () => askOpenPorts(nic, tools, fullName(group), send), { class: "quiet" }));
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
  const fields = [h("p", null, REPLACEMENT),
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
