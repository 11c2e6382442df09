// SPDX-License-Identifier: Apache-2.0
// Asks what the guests of a network may reach outside.

import { field, h } from "./dom.js";
import { wrongField } from "./errors.js";

// The API has null for no limit.
const CHOICES = {
  everything: { text: "everything that its namespace may reach", reach: null },
  internet: { text: "the internet", reach: ["internet"] },
  nothing: { text: "nothing", reach: [] },
  list: { text: "a list" },
};
// These would be taken for host names.
const NO_DESTINATION = /^(everything|anything|all|nothing|none)$/i;

export function reachFields(reach) {
  const chosen = Object.keys(CHOICES).find((name) => JSON.stringify(CHOICES[name].reach) === JSON.stringify(reach ?? null)) ?? "list";
  const list = field("Destinations", "destinations", { autocomplete: "off", value: chosen === "list" && reach.join(", ") },
    "Domain names, subnets and the word internet, separated by commas");
  list.hidden = chosen !== "list";
  const options = Object.entries(CHOICES).map(([value, { text }]) => h("option", { value, selected: value === chosen }, text));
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
