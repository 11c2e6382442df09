// SPDX-License-Identifier: Apache-2.0
// The quota of a namespace: what it may take in all, and what it takes. And its budget, from which it gives quotas to its children.

import { call, path } from "./api.js";
import { forEach, showResults } from "./bulk.js";
import { field, h, memory, plural, share, tick } from "./dom.js";
import { asShown, askEdit, isEdited } from "./edits.js";
import { wrongField } from "./errors.js";
import { nameList, named } from "./list.js";
import { session } from "./session.js";
import { readSize, sizeField } from "./sizes.js";

// `write` gives an amount its unit, and `say` makes it a part of a sentence.
const LIMITED = {
  cpus: { label: "CPUs", say: (count) => plural(count, "CPU") },
  memory: { label: "Memory", unit: "M", write: memory, say: (mib) => `${memory(mib)} of memory` },
  disk: { label: "Disk", unit: "G", write: (gb) => `${gb} GB`, say: (gb) => `${gb} GB of disk` },
  instances: { label: "Instances", say: (count) => plural(count, "instance") },
  addresses: { label: "Floating addresses", say: (count) => `${count} floating ${count === 1 ? "address" : "addresses"}` },
  networks: { label: "Networks", say: (count) => plural(count, "network") },
  devices: { label: "PCI devices", unset: "none", say: (count) => plural(count, "PCI device") },
  namespaces: { label: "Namespaces", say: (count) => plural(count, "namespace") },
};
const COMMON = ["cpus", "memory", "disk", "instances", "addresses", "networks"];
const IN_BUDGET = [...COMMON, "namespaces"];

const limitedIn = ({ limits = {}, used }) => Object.keys(LIMITED).filter((name) => used && name in limits);

/** The functions for a quota also take this view of a budget. */
export const asQuota = ({ effective_budget: limits, assigned: used }) => ({ limits, used });

/** A meter for each limit, or nothing if there is none. */
export function limitsOf(space) {
  const meters = limitedIn(space).map((name) => share(LIMITED[name].label, space.used[name], space.limits[name], LIMITED[name].write));
  return meters.length > 0 && h("div", { class: "shares" }, meters);
}

/** A new namespace may use half of the cluster's supply of these. */
export const HALVED = ["cpus", "memory", "disk", "addresses"];
const defaultsOf = (space) => HALVED.filter((name) => `default_${name}_quota` in space);

/** Describes the default quota, if `space` has it. */
export function defaultQuotaOf(space) {
  const amounts = defaultsOf(space).map((name) => LIMITED[name].say(space[`default_${name}_quota`]));
  return amounts.length > 0
    && `half of the cluster, now ${amounts.join(", ")}${space.parent ? `; shared with ${space.parent} and its children` : ""}`;
}

/** Returns the use of the main resources that have no limit, and so no meter. */
export function unlimitedUseOf({ limits, used }) {
  const names = ["cpus", "memory", "disk"].filter((name) => used && !(name in limits));
  return names.length > 0 && h("span", { class: "line" }, names.map((name) => LIMITED[name].say(used[name])).join(", "));
}

/** Returns a card with the budget, if `space` has one. */
export const budgetOf = (space, control) => space.effective_budget && h("section", { class: "card", key: "budget" },
  h("h2", null, "Budget of the class"), control, limitsOf(asQuota(space)),
  h("p", { class: "none" }, "Each namespace is charged its quota or its actual usage, whichever is larger."));

/** What is left of each limit. */
export const leftOf = (space) =>
  Object.fromEntries(limitedIn(space).map((name) => [name, Math.max(space.limits[name] - space.used[name], 0)]));

export function leftInWords(space, of = "quota") {
  const amounts = Object.entries(leftOf(space)).map(([name, amount]) => LIMITED[name].say(amount));
  return amounts.length > 0 && `Remaining ${of}: ${amounts.join(", ")}`;
}

/** Throws unless the budget of `parent` has room for `count` new children with these `limits`, so that no class is half invited. */
export function checkBudget(parent, limits, count) {
  for (const [name, left] of Object.entries(leftOf(asQuota(parent)))) {
    const { say } = LIMITED[name];
    const needed = count * (name === "namespaces" ? 1 : limits[name]);
    if (needed > left) throw wrongField(name, `Budget exceeded: ${say(needed)} needed, ${say(left)} left.`);
  }
}

/**
 * The fields of the resources with these `names`. A child must have a limit for each resource in the `budget`.
 * A limit of null differs among several namespaces.
 */
function fieldsOf(names, limits, budget = {}, placeholders = {}) {
  return h("div", { class: "row thirds" }, names.map((name) => {
    const { label, unit, unset = "no limit" } = LIMITED[name];
    const props = { value: limits[name], required: name in budget,
      placeholder: limits[name] === null ? "varies" : !(name in budget) && (placeholders[name] ?? unset) };
    return unit ? sizeField(label, name, unit, props) : field(label, name, { type: "number", min: 0, ...props });
  }));
}

/** The fields of a quota, with these `limits`. The `halved` resources have the default. Only administrators give devices. */
export const limitFields = (limits, budget, halved) => fieldsOf(session.isAdmin ? [...COMMON, "devices"] : COMMON, limits, budget,
  Object.fromEntries(halved.map((name) => [name, "half of the cluster"])));

/** Returns the quota or the budget in the `elements` of a form, as far as their controls are `isWanted`. */
export function readLimits(elements, isWanted = () => true) {
  const readCount = ({ value }) => (value === "" ? null : Number(value));
  return Object.fromEntries(Object.entries(LIMITED).filter(([name]) => elements[name] && isWanted(elements[name]))
    .map(([name, { unit }]) => [name, (unit ? readSize : readCount)(elements[name])]));
}

/** Sends the limits that the user has changed to the `route` "limits" or "budget". */
function sendChanges(space, route, elements) {
  const changes = readLimits(elements, isEdited);
  const expect = asShown(space[route] ?? {}, ...Object.keys(changes));
  const nested = elements.nested && isEdited(elements.nested) ? elements.nested.checked : undefined;
  return call("PUT", path("auth", "namespaces", space.name, route), { ...changes, nested_virtualization: nested, expect });
}

const limitsInWords = (limits) => Object.entries(limits).map(([name, amount]) =>
  (amount === null ? `${LIMITED[name].label}: ${LIMITED[name].unset ?? "no limit"}` : LIMITED[name].say(amount))).join(", ");

/** If the `spaces` differ, the box is neither checked nor unchecked until the user clicks it. */
function nestedField(spaces) {
  const allowed = new Set(spaces.map((one) => one.nested_virtualization));
  const element = tick("Allow nested virtualization", "nested", !allowed.has(false));
  const box = element.querySelector("input");
  box.indeterminate = box.toggleAttribute("data-varies", allowed.size > 1);
  return element;
}

/** Asks for changes to the quota of each of the `spaces`. */
export async function askLimits(spaces, { changed }) {
  const [first] = spaces;
  const common = Object.fromEntries(Object.keys(LIMITED).map((name) =>
    [name, spaces.every(({ limits }) => limits[name] === first.limits[name]) ? first.limits[name] : null]));
  const run = forEach(spaces, async (space, { elements }) => sendChanges(space, "limits", elements),
    { describe: ({ elements }) => limitsInWords(readLimits(elements, isEdited)) });
  const done = await askEdit(`Quota of ${named(spaces, "namespace")}`, [
    h("p", null, nameList(spaces), "Only the limits that you change are set. Lowering a quota does not delete anything."),
    limitFields(common, {}, HALVED.filter((name) => spaces.every((one) => defaultsOf(one).includes(name)))),
    session.isAdmin && nestedField(spaces)], "Save", run);
  if (done && new Set(run.results.map(({ got }) => got)).size > 1) showResults("Quota", run.results);
  if (done) changed(`Updated the quota of ${named(spaces, "namespace")}`);
}

export async function askBudget(space, { changed }) {
  const { name, budget } = space;
  const done = await askEdit(`Budget of ${name}`, [
    h("p", null, `With a budget, ${name} can invite a class, and use and delete everything in its namespaces. `,
      "Their combined quotas must fit within the budget."),
    fieldsOf(IN_BUDGET, budget ?? {}),
    h("p", { class: "hint" }, `An empty field defaults to the quota of ${name}. Clear all fields to remove the budget.`),
  ], "Save", ({ elements }) => sendChanges(space, "budget", elements));
  if (done) changed(`Updated the budget of ${name}`);
}
