// SPDX-License-Identifier: Apache-2.0
// The namespaces that the caller manages, with their quotas.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, link, plural } from "./dom.js";
import { askNewLink, invitePeople } from "./invite.js";
import { askLimits, limitsOf } from "./limits.js";
import { makeList } from "./list.js";
import { session } from "./session.js";

const PERIOD = 5000; // Each namespace with a quota takes a call.

export function showNamespaces(place, tools) {
  const { live, offer } = tools;
  offer(session.isAdmin && [action("Create namespace", () => create(tools)),
    session.managesKeys && action("Invite people", () => invitePeople(tools), { class: "main" })]);
  const show = makeList(place, {
    noun: "namespace", key: (one) => one.name, name: (one) => one.name, actions: (one) => namespaceActions(one, tools),
    columns: [
      ["Name", (one) => link(one.name, "namespaces", one.name), (one) => one.name],
      ["Instances", (one) => h("span", { class: "figure" }, plural(one.instances, "instance")), (one) => one.instances],
      ["Keys", (one) => h("span", { class: "figure" }, plural(one.keys.length, "key")), (one) => one.keys.length],
      ["Quota", (one) => limitsOf(one) || h("span", { class: "none" }, "no quota")],
    ],
    several: session.isAdmin ? [["Set quota", (spaces) => askLimits(spaces, tools)]] : [],
  });
  live.watch(look, show, undefined, PERIOD);

  // Only the answer about a single namespace says what is used.
  async function look() {
    const [spaces, instances] = await Promise.all([get("/auth/namespaces"), get("/instances")]);
    return Promise.all(spaces.map(async (space) => ({
      ...Object.keys(space.limits).length > 0 ? await get(path("auth", "namespaces", space.name)) : space,
      instances: instances.filter((one) => one.namespace === space.name).length,
    })));
  }
}

/** The items of the menu of a namespace. */
export function namespaceActions(space, tools) {
  return [
    session.managesKeys && action("New link", () => askNewLink(space, tools)),
    session.isAdmin && action("Set quota", () => askLimits([space], tools)),
    session.isAdmin && session.managesKeys && space.name !== "system" && action("Delete", () => remove(space, tools), { class: "danger" }),
  ];
}

async function create({ changed }) {
  const done = await ask("Create a namespace", field("Name", "namespace", { required: true, autocomplete: "off", autofocus: true },
    "It has no key until you add one"), "Create", ({ elements }) => call("POST", "/auth/namespaces", { namespace: elements.namespace.value.trim() }));
  if (done) changed("The namespace is there");
}

async function remove({ name }, { changed }) {
  const done = await confirm("Delete", `namespace ${name}`, "Delete its instances and networks first. Its images and keys are deleted with it.",
    () => call("DELETE", path("auth", "namespaces", name)));
  if (!done) return;
  changed(`Namespace ${name} is deleted`);
  location.hash = "#/namespaces";
}
