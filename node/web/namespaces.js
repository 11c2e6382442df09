// SPDX-License-Identifier: Apache-2.0
// All namespaces with their quotas, for administrators.

import { call, get, path, sleep } from "./api.js";
import { action } from "./controls.js";
import { createForEach } from "./create_each.js";
import { ask, confirm } from "./dialog.js";
import { field, h, link, plural } from "./dom.js";
import { askNewLinks, invitePeople } from "./invite.js";
import { askLimits, limitsOf } from "./limits.js";
import { forEach, makeList, nameList, named, snapshotLoss } from "./list.js";
import { session } from "./session.js";

const PERIOD = 5000; // Each namespace with a quota takes a call.
const ATTEMPTS = 60;

export function showNamespaces(place, tools) {
  const { live, offer } = tools;
  let invited = []; // The list selects them as soon as it has them all.
  offer(action("Create namespace", () => create(tools)),
    session.managesKeys && action("Invite people", invite, { class: "main" }));
  const show = makeList(place, {
    noun: "namespace", key: (one) => one.name, name: (one) => one.name, actions: (one) => namespaceActions(one, tools),
    columns: [
      ["Name", (one) => link(one.name, "namespaces", one.name), (one) => one.name],
      ["Instances", (one) => one.instances, (one) => one.instances],
      ["Keys", (one) => one.keys.length, (one) => one.keys.length],
      ["Quota", (one) => limitsOf(one) || h("span", { class: "none" }, "no quota")],
    ],
    several: actionsForSeveral(tools),
  });
  live.watch(async () => ({ spaces: await look(), invited }), ({ spaces }) => {
    const hasInvited = invited.length > 0 && invited.every((name) => spaces.some((one) => one.name === name));
    show(spaces, hasInvited && invited.splice(0));
  }, undefined, PERIOD);

  async function invite() {
    invited = await invitePeople();
    live.refresh();
  }

  // Only the answer about a single namespace says what is used.
  async function look() {
    const [spaces, instances] = await Promise.all([get("/auth/namespaces"), get("/instances")]);
    return Promise.all(spaces.map(async (space) => ({
      ...Object.keys(space.limits).length > 0 ? await get(path("auth", "namespaces", space.name)) : space,
      instances: instances.filter((one) => one.namespace === space.name).length,
    })));
  }
}

/** "Select all" includes the namespace system, which must not get the quota of a class. */
function actionsForSeveral(tools) {
  const actions = [["Create instances", createForEach], ["Set quota", askLimits],
    ...session.managesKeys ? [["New links", askNewLinks], ["Delete", remove]] : []];
  return actions.map(([text, run]) => [text, (spaces) => {
    const others = spaces.filter(({ name }) => name !== "system");
    return others.length > 0 ? run(others, tools) : tools.say("Use the menu of the namespace system for that");
  }]);
}

/** The items of the menu of a namespace. */
export function namespaceActions(space, tools) {
  return [
    session.managesKeys && action("New link", () => askNewLinks([space], tools)),
    session.isAdmin && action("Set quota", () => askLimits([space], tools)),
    session.isAdmin && session.managesKeys && space.name !== "system" &&
      action("Delete", () => remove([space], tools), { class: "danger" }),
  ];
}

async function create({ changed }) {
  const done = await ask("Create a namespace", field("Name", "namespace", { required: true, autocomplete: "off", autofocus: true },
    "It has no key until you add one"), "Create",
  ({ elements }) => call("POST", "/auth/namespaces", { namespace: elements.namespace.value.trim() }));
  if (done) changed("The namespace is created");
}

/** Deletes a namespace with all that is in it. Its nodes need a moment for the instances. */
async function removeOne({ name }) {
  for (let attempt = 1; attempt <= ATTEMPTS; attempt++) {
    const cleaned = await call("DELETE", "/objects", { confirm: true, namespace: name, with_namespace: true });
    if (cleaned.namespace_deleted) return;
    await sleep(1000);
  }
  throw new Error(`The instances of ${name} are still being deleted. Is their node down? Try again later.`);
}

async function remove(spaces, { changed }) {
  const names = named(spaces, "namespace");
  const contentOf = async (route) => (await get(route)).filter(({ namespace }) => spaces.some(({ name }) => name === namespace));
  const [instances, snapshots] = await Promise.all(["/instances", "/named-snapshots"].map(contentOf));
  const done = await confirm("Delete", spaces.length > 1 ? names : `namespace ${names}`,
    [nameList(spaces),
      `This deletes ${plural(instances.length, "instance")} with all data on the disks, and all groups, networks, images and keys. `,
      "It cannot be undone.", snapshotLoss(snapshots)],
    forEach(spaces, removeOne));
  if (!done) return;
  changed(`Deleted ${names}`);
  location.hash = "#/namespaces";
}
