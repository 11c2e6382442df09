// SPDX-License-Identifier: Apache-2.0
// The namespaces with their quotas: all of them for an administrator, and her class for a teacher.

import { call, get, getAll, path, sleep } from "./api.js";
import { forEach } from "./bulk.js";
import { chosenClass } from "./classes.js";
import { action } from "./controls.js";
import { createForEach } from "./create_each.js";
import { ask } from "./dialog.js";
import { field, h, link, morph, plural, requiredTick } from "./dom.js";
import { asShown, askEdit } from "./edits.js";
import { wrongField } from "./errors.js";
import { askNewLinks, invitePeople } from "./invite.js";
import { askBudget, askLimits, budgetOf, defaultQuotaOf, limitsOf, unlimitedUseOf } from "./limits.js";
import { firstStep, makeList, nameList, named, snapshotLoss } from "./list.js";
import { expiryNotice } from "./namespace_keys.js";
import { askReach } from "./reach.js";
import { session } from "./session.js";
import { HOUR, readSeconds, timeField } from "./sizes.js";

const PERIOD = 5000; // The node reads the usage from the database.
const ATTEMPTS = 60;

/** The namespace whose class is shown, and gets the invited people. */
const shownParent = () => (session.isAdmin ? chosenClass().parent : session.namespace);
const mayInvite = () => session.managesKeysOf({ parent: session.isParent && session.namespace });

export function showNamespaces(place, tools) {
  const { live, offer } = tools;
  const [budget, list] = [h("div"), h("div")];
  let invited = []; // The list selects them as soon as it has them all.
  morph(place, expiryNotice(!mayInvite()), budget, list);
  offer(session.isAdmin && action("Create namespace", () => create(tools)),
    mayInvite() && action("Invite people", invite, { class: "main" }));
  const show = makeList(list, {
    noun: "namespace", key: (one) => one.name, name: (one) => one.name, actions: (one) => namespaceActions(one, tools),
    live: session.isAdmin && live, namespaceOf: (one) => one,
    empty: firstStep("Nobody is in your class yet", "Each person that you invite gets a namespace, a quota from your budget, and a link."),
    columns: [
      ["Name", (one) => [link(one.name, "namespaces", one.name), one.budget && [" ", h("span", { class: "badge role" }, "Has a budget")]],
        (one) => one.name],
      ...session.isAdmin ? [["Parent", (one) => one.parent, (one) => one.parent]] : [],
      ["Instances", (one) => one.instances, (one) => one.instances],
      ["Keys", (one) => one.keys.length, (one) => one.keys.length],
      ["Usage", (one) => [limitsOf(one), unlimitedUseOf(one),
        !limitsOf(one) && h("span", { class: "none" }, defaultQuotaOf(one) ? "default quota" : "no quota")]],
    ],
    several: actionsForSeveral(tools),
  });
  list.addEventListener("change", ({ target }) => target.name === "class" && live.refresh());
  live.watch(async () => ({ spaces: await look(), invited, parent: shownParent() }), ({ spaces, parent }) => {
    const hasInvited = invited.length > 0 && invited.every((name) => spaces.some((one) => one.name === name));
    morph(budget, budgetOf(spaces.find(({ name }) => name === parent) ?? {}));
    show(spaces.filter((one) => session.governs(one)), hasInvited && invited.splice(0));
  }, undefined, PERIOD);

  async function invite() {
    invited = await invitePeople(shownParent());
    live.refresh();
  }
}

async function look() {
  const [spaces, instances] = await Promise.all([get("/auth/namespaces?usage=true"), getAll("/instances")]);
  const byOwner = Map.groupBy(instances, ({ namespace }) => namespace);
  return spaces.map((space) => ({ ...space, instances: byOwner.get(space.name)?.length ?? 0 }));
}

/** "Select all" includes the namespace system, which must not get the quota of a class. */
function actionsForSeveral(tools) {
  const actions = [["Create instances", createForEach], ["Set quota", askLimits],
    ...mayInvite() ? [["New links", askNewLinks], ["Delete", remove]] : []];
  return actions.map(([text, run]) => [text, (spaces) => {
    const others = spaces.filter(({ name }) => name !== "system");
    return others.length > 0 ? run(others, tools) : tools.say("Bulk actions skip the system namespace. Use its own menu");
  }]);
}

/** The items of the menu of a namespace. */
export function namespaceActions(space, tools) {
  const isTenant = space.name !== "system";
  return [
    session.managesKeysOf(space) && action("New link", () => askNewLinks([space], tools)),
    session.governs(space) && action("Set quota", () => askLimits([space], tools)),
    session.isAdmin && isTenant && !space.parent && action("Delegate a budget", () => askBudget(space, tools)),
    // A child has the reach and the time limit of its parent.
    session.isAdmin && !space.parent && action("Change reach", () => askReach(space,
      { name: space.name, at: routeOf(space), everything: "everything, including your LAN", note: classNote(space) }, tools)),
    session.isAdmin && !space.parent && action("Set a time limit", () => askTimeLimit(space, tools)),
    session.governs(space) && session.managesKeysOf(space) && isTenant &&
      action("Delete", () => remove([space], tools), { class: "danger" }),
  ];
}

const routeOf = ({ name }) => path("auth", "namespaces", name);
const classNote = ({ budget }) => budget && h("p", null, "This also applies to its class.");

async function askTimeLimit(space, { changed }) {
  const done = await askEdit(`Time limit of ${space.name}`, [classNote(space),
    timeField("Hours until an instance stops", "hours", HOUR, { autofocus: true, seconds: space.stop_after },
      "Counted from each start, and from now for running instances. Leave this empty for no limit")], "Save",
  ({ elements }) => call("PUT", `${routeOf(space)}/stop-after`,
    { stop_after: readSeconds(elements.hours), expect: asShown(space, "stop_after") }));
  if (done) changed(`Updated the time limit of ${space.name}`);
}

async function create({ changed }) {
  const done = await ask("Create a namespace", field("Name", "namespace", { required: true, autocomplete: "off", autofocus: true },
    "Users cannot log in to it until you add a key"), "Create",
  async ({ elements }) => {
    const namespace = elements.namespace.value.trim();
    // The API would return the existing namespace unchanged, as if it had created it.
    const isTaken = (await get("/auth/namespaces")).some(({ name }) => name === namespace);
    if (isTaken) throw wrongField("namespace", `The namespace ${namespace} already exists.`);
    await call("POST", "/auth/namespaces", { namespace });
  });
  if (done) changed("Created the namespace");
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

async function remove(chosen, { changed, go }) {
  const names = named(chosen, "namespace");
  const isIn = (spaces, name) => spaces.some((one) => one.name === name);
  const [all, ...contents] = await Promise.all([get("/auth/namespaces"), getAll("/instances"), getAll("/named-snapshots")]);
  const children = all.filter(({ name, parent }) => isIn(chosen, parent) && !isIn(chosen, name));
  // A parent can be deleted only after its children.
  const spaces = [...chosen, ...children].sort((one, other) => !one.parent - !other.parent);
  const [instances, snapshots] = contents.map((list) => list.filter(({ namespace }) => isIn(spaces, namespace)));
  const withClass = children.length > 0 && requiredTick(`Delete the class, too: ${children.map(({ name }) => name).join(", ")}`, "class");
  const done = await ask(`Delete ${chosen.length > 1 ? names : `namespace ${names}`}?`, [withClass, h("p", null, nameList(chosen),
    `This deletes ${plural(instances.length, "instance")} and all disk data, groups, networks, images and keys. `,
    "It also erases the disks that are kept for an undo. This cannot be undone.", snapshotLoss(snapshots))],
  "Delete", forEach(spaces, removeOne), true);
  if (!done) return;
  changed(`Deleted ${names}`);
  go("namespaces");
}
