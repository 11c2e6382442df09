// SPDX-License-Identifier: Apache-2.0
// Asks what the guests of a network or a namespace may reach outside.

import { call } from "./api.js";
import { field, h } from "./dom.js";
import { asShown, askEdit } from "./edits.js";
import { wrongField } from "./errors.js";

// The API has null for no limit.
const CHOICES = {
  everything: { reach: null },
  internet: { text: "the internet", reach: ["internet"] },
  nothing: { text: "nothing", reach: [] },
  list: { text: "a list" },
};
// These would be taken for host names.
const NO_DESTINATION = /^(everything|anything|all|nothing|none)$/i;

export const reachInWords = (reach) => (reach ? reach.join(", ") || "nothing" : "everything");

/** Asks for the reach of `object`, which is called `name` and is at the path `at`. See reachFields() for `everything`. */
export async function askReach(object, { name, at, everything, note }, { changed }) {
  const done = await askEdit(`What ${name} may reach`, [note, reachFields(object.reach, everything)], "Change",
    ({ elements }) => call("PUT", `${at}/reach`, { reach: readReach(elements), expect: asShown(object, "reach") }));
  if (done) changed(`Updated the reach of ${name}`);
}

/** `everything` describes the choice without a limit. */
export function reachFields(reach, everything = "everything that its namespace may reach") {
  const chosen = Object.keys(CHOICES).find((name) => JSON.stringify(CHOICES[name].reach) === JSON.stringify(reach ?? null)) ?? "list";
  const list = field("Destinations", "destinations", { autocomplete: "off", value: chosen === "list" && reach.join(", ") },
    "Domain names, subnets and the word internet, separated by commas");
  list.hidden = chosen !== "list";
  const options = Object.entries(CHOICES).map(([value, { text = everything }]) => h("option", { value, selected: value === chosen }, text));
  const onchange = ({ target }) => { list.hidden = target.value !== "list"; };
  return [field("May reach outside", "reach", { tag: "select", options, onchange }), list];
}

export function readReach({ reach, destinations }) {
  if (reach.value !== "list") return CHOICES[reach.value].reach;
  const words = destinations.value.split(/[\s,]+/).filter(Boolean);
  if (words.length === 0) throw wrongField(destinations, "Enter at least one destination.");
  const word = words.find((one) => NO_DESTINATION.test(one));
  if (word) throw wrongField(destinations, `“${word}” is not a destination. Choose it in the menu above.`);
  return words;
}
