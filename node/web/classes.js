// SPDX-License-Identifier: Apache-2.0
// A class is the children of a namespace with a budget. The tab remembers the chosen class, and all its lists show only that.

import { get } from "./api.js";
import { h, morph } from "./dom.js";
import { recall, remember, session } from "./session.js";

const PERIOD = 10000;

const item = () => `shakenfist.class.${session.namespace}`;

/** The choice is {} for all namespaces, { parent } for a class, or { isOwn: true } for the user's own namespace. */
export const chosenClass = () => (session.managesOthers && recall(item())) || {};
export const chooseClass = (choice) => remember(item(), choice);

/**
 * Returns a `select` for the class, and `includes`, which says whether a namespace is in it. Calls `onchange` when
 * either has changed. Until the classes are known, a chosen one includes nothing.
 */
export function makeClassFilter(live, onchange) {
  let [spaces, known, choice] = [new Map(), "", chosenClass()];
  const select = h("select", { name: "class", "aria-label": "Class", hidden: true, onchange: () => {
    choose(JSON.parse(select.value));
    onchange();
  } });
  if (session.managesOthers) live.watch(() => get("/auth/namespaces"), learn, undefined, PERIOD);
  return { select, includes };

  function choose(wanted) {
    choice = wanted;
    chooseClass(choice);
  }

  function learn(found) {
    // `onchange` may refresh the view, which calls this again.
    if (known === JSON.stringify(found)) return;
    known = JSON.stringify(found);
    spaces = new Map(found.map((one) => [one.name, one]));
    const parents = found.filter(({ name, budget }) => budget && (session.isAdmin || name === session.namespace));
    const choices = [["All namespaces", {}], [`Only ${session.namespace}`, { isOwn: true }],
      ...parents.map(({ name }) => [`Class ${name}`, { parent: name }])];
    morph(select, choices.map(([text, one]) => h("option", { value: JSON.stringify(one) }, text)));
    select.value = JSON.stringify(chosenClass());
    select.hidden = parents.length === 0;
    // The chosen class may have ended.
    if (select.hidden || !select.value) {
      choose({});
      select.selectedIndex = 0;
    }
    onchange();
  }

  function includes({ name, parent = spaces.get(name)?.parent }) {
    return choice.isOwn ? name === session.namespace : !choice.parent || parent === choice.parent;
  }
}
