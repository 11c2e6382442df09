// SPDX-License-Identifier: Apache-2.0
// The quota of a namespace: what it may take in all, and what it takes.

import { call, path } from "./api.js";
import { ask } from "./dialog.js";
import { field, h, memory, plural, share } from "./dom.js";
import { forEach, nameList, named } from "./list.js";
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
};

const limitedIn = ({ limits = {}, used }) => Object.keys(LIMITED).filter((name) => used && name in limits);

/** A meter for each limit, or nothing if there is none. */
export function limitsOf(space) {
  const meters = limitedIn(space).map((name) => share(LIMITED[name].label, space.used[name], space.limits[name], LIMITED[name].write));
  return meters.length > 0 && h("div", { class: "shares" }, meters);
}

/** What is left of each limit. */
export const leftOf = (space) =>
  Object.fromEntries(limitedIn(space).map((name) => [name, Math.max(space.limits[name] - space.used[name], 0)]));

export function leftInWords(space) {
  const amounts = Object.entries(leftOf(space)).map(([name, amount]) => LIMITED[name].say(amount));
  return amounts.length > 0 && `Left of the quota: ${amounts.join(", ")}`;
}

/** The fields of a quota, with these `limits`. */
export function limitFields(limits) {
  return h("div", { class: "row thirds" }, Object.entries(LIMITED).map(([name, { label, unit, unset = "no limit" }]) =>
    (unit ? sizeField(label, name, unit, { value: limits[name], placeholder: unset })
      : field(label, name, { type: "number", min: 0, value: limits[name], placeholder: unset }))));
}

/** Returns the quota in the `elements` of a form. */
export function readLimits(elements) {
  const readCount = ({ value }) => (value === "" ? null : Number(value));
  return Object.fromEntries(Object.entries(LIMITED).map(([name, { unit }]) => [name, (unit ? readSize : readCount)(elements[name])]));
}

/** Asks for one quota for each of the `spaces`. */
export async function askLimits(spaces, { changed }) {
  const done = await ask(`Quota of ${named(spaces, "namespace")}`,
    [h("p", null, nameList(spaces), "A smaller quota deletes nothing."), limitFields(spaces[0].limits)], "Save",
    (form, ...progress) => forEach(spaces, ({ name }) =>
      call("PUT", path("auth", "namespaces", name, "limits"), readLimits(form.elements)))(form, ...progress));
  if (done) changed("The quota is saved");
}
