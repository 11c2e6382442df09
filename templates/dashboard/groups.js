// SPDX-License-Identifier: Apache-2.0
// Groups of instances, and their members.

import { call, get, path, session } from "./api.js";
import { createGroup } from "./create.js";
import { ask, confirm } from "./dialog.js";
import { badge, button, copyable, facts, field, h, link, morph, plural, table } from "./dom.js";
import { eventsOf } from "./events.js";
import { metadataOf } from "./metadata.js";
import { publish } from "./ports.js";

function reachedAt(group, port) {
  const isPublic = group.published.some((one) => one.port === port && one.public);
  const places = isPublic ? group.public_addresses ?? [] : [group];
  return places.map(({ address }) => `${address ?? ""}:${port}`).join(", ");
}

export function showGroups(place, { live, say }) {
  const list = h("div");
  morph(place, h("div", { class: "tools" }, button("Create group", () => createGroup(say), { class: "main" })), list);
  live.watch(() => get("/groups"), (groups) => morph(list, rows(groups)));
}

const howMany = (group) => `${group.members_serving} of ${group.keep}` +
  (group.members_serving > group.members_ready ? ` (${group.members_serving - group.members_ready} outdated)` : "");
const problemOf = (group) => group.problem && h("span", { class: "why" }, group.problem);

function rows(groups) {
  const columns = [
    ["Name", (one) => link(one.name, "groups", one.uuid)],
    ["Ready", (one) => [badge(one.complete ? "complete" : "changing"), " ", howMany(one), problemOf(one)]],
    ["CPUs", (one) => one.instance.cpus],
    ["Memory", (one) => h("span", { class: "figure" }, `${one.instance.memory} MiB`)],
    ["Ports", (one) => one.published.map(({ port }) => port).join(", ")],
  ];
  if (session.isAdmin) columns.splice(1, 0, ["Namespace", (one) => one.namespace]);
  return table(plural(groups.length, "group"), columns, groups, (one) => one.uuid,
    "There are none here. The instances of a group are replaced when they fail or their node is lost.");
}

export function showGroup(place, tools, ref) {
  const { live, rename, act, say } = tools;
  const [top, members, notes] = [h("div"), h("div"), h("div")];
  morph(place, top, members, notes);
  live.watch(() => get(path("groups", ref)), (group) => {
    rename(group.name);
    morph(top, h("p", { class: "states" }, badge(group.complete ? "complete" : "changing"), " ", copyable(group.uuid)),
      h("p", { class: "actions" },
        button("Change the number", () => resize(group), { class: "main" }),
        button("Change the instances", () => change(group)),
        button("Publish a port", () => publish(path("groups", ref, "ports"), act)),
        button("Undo the last change", () => act(() => call("POST", path("groups", ref, "undo")),
          `Group ${group.name} goes back`)),
        button("Replace all", () => confirm("Replace", `all instances of ${group.name}`, "One by one, they get fresh disks.",
          () => call("POST", path("groups", ref, "roll")))),
        button("Delete", () => remove(group), { class: "danger" })),
      problemOf(group),
      facts([["Ready", howMany(group)], ["Namespace", group.namespace], ["CPUs", group.instance.cpus],
        ["Memory", `${group.instance.memory} MiB`],
        ["Images", group.instance.disk.map((disk) => disk.base ?? "none").join(", ")],
        ["Published ports", group.published.length === 0 ? null : group.published.map(({ port, to }) => h("span", { class: "line" },
          `${reachedAt(group, port)} to ${to} `, button("Close", () => act(() => call("DELETE", path("groups", ref, "ports", port)),
            `Port ${port} is closed`), { class: "quiet", "aria-label": `Close port ${port}` })))]]));
    morph(members, h("h2", null, "Members"), table("Members", [
      ["Name", (one) => link(one.name, "instances", one.uuid)],
      ["State", (one) => [badge(one.state), one.reason && h("span", { class: "why" }, one.reason)]],
      ["Addresses", (one) => one.addresses?.join(", ")],
      ["Node", (one) => one.node],
    ], group.members, (one) => one.uuid, "It has none."));
    morph(notes, metadataOf(tools, ["groups", group.uuid], group));
  }, (error) => morph(top, h("p", { class: "error" }, error.message)));
  place.append(eventsOf(live, "groups", ref));

  async function resize(group) {
    const keep = field("Instances", "keep", { type: "number", min: 0, max: 500, required: true, autofocus: true, value: group.keep });
    const done = await ask(`How many instances of ${group.name}?`, keep, "Save", ({ elements }) =>
      call("POST", path("groups", ref), { keep: Number(elements.keep.value) }));
    if (done) act(async () => {}, `Group ${group.name} is being changed`);
  }

  async function change({ name, instance }) {
    const [first, ...others] = instance.disk;
    const fields = [h("p", null, "They are replaced one by one, with fresh disks."),
      field("Image", "base", { autocomplete: "off", autofocus: true, value: first.base }),
      field("CPUs", "cpus", { type: "number", min: 1, required: true, value: instance.cpus }),
      field("Memory, MiB", "memory", { type: "number", min: 1, required: true, value: instance.memory })];
    const done = await ask(`Change the instances of ${name}`, fields, "Replace", ({ elements: { base, cpus, memory } }) =>
      call("POST", path("groups", ref), { instance: { cpus: Number(cpus.value), memory: Number(memory.value),
        disk: [{ ...first, base: base.value.trim() || null }, ...others] } }), true);
    if (done) act(async () => {}, `Group ${name} is being changed`);
  }

  async function remove(group) {
    const done = await confirm("Delete", `group ${group.name}`, "Its instances go with it, and nothing brings their disks back.",
      () => call("DELETE", path("groups", ref)));
    if (!done) return;
    say(`Group ${group.name} is deleted`);
    location.hash = "#/groups";
  }
}
