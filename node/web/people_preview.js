// SPDX-License-Identifier: Apache-2.0
// The preview of a class list. No rule reads every list correctly, so the user picks its columns, and can untick and
// rename each row.

import { field, h, morph, plural, tick } from "./dom.js";
import { wrongField } from "./errors.js";
import { emailOf, readList } from "./people.js";

const LONGEST_NAME = 63;

/**
 * Each namespace begins with `prefix`, and `taken` are the names of those that exist. Returns the `element`, `show`, which
 * takes the text of the list, and `chosen`, which returns the ticked people with their namespace's `name`. If the cluster
 * `hasProvider`, those who will log in there also have an `email`.
 */
export function makePreview(prefix, taken, hasProvider) {
  const [count, list] = [h("p", { class: "hint", role: "status" }), h("ul", { class: "people", hidden: true })];
  // A row keeps its element while its line is in the list, so that edits outlast further typing.
  let rows = new Map();
  const ticked = () => [...rows.values()].filter(({ box }) => box.checked);
  const method = hasProvider && tick("Invite addresses for single sign-on, instead of with a link", "sso", true);
  const emailFor = (person) => (method && method.querySelector("input").checked ? emailOf(person) : undefined);
  const layout = h("div", { onchange: showPeople });
  let table = readList("");
  const picked = () => [...layout.querySelectorAll("input")].flatMap((box, index) => (box.checked ? [index] : []));
  const headingChoice = () => layout.querySelector("select");
  const isUnderstood = () => table.columns.length === 0 || (picked().length > 0 && headingChoice().value !== "");
  return { element: h("div", { onchange: showCount }, method, layout, count, list), show, chosen };

  function showCount() {
    const [all, linked] = [ticked().length, ticked().filter(({ person }) => !emailFor(person)).length];
    const methods = hasProvider ? `: ${all - linked} with single sign-on, ${linked} with a link` : "";
    morph(count, rows.size > 0 && `${plural(all, "namespace")}${methods}. Untick or rename rows as needed.`);
  }

  function show(text) {
    const before = table;
    table = readList(text);
    const shapeOf = ({ columns, hasHeading }) => JSON.stringify([columns, hasHeading]);
    if (shapeOf(table) !== shapeOf(before)) layout.replaceChildren(...table.columns.length > 0 ? layoutFields(table) : []);
    showPeople();
  }

  function showPeople() {
    const before = rows;
    const { people = [], leftOut = [] } = isUnderstood() ? table.read(picked(), headingChoice()?.value === "true") : {};
    const all = [...people.map((one) => ({ ...one, isTicked: true })), ...leftOut];
    rows = new Map();
    for (const one of all) {
      let key = `${Boolean(one.isTicked)} ${one.person}`;
      while (rows.has(key)) key += "\n";
      rows.set(key, before.get(key) ?? makeRow(one));
    }
    for (const { input } of rows.values()) input.value ||= freeName();
    list.replaceChildren(...[...rows.values()].map(({ element }) => element));
    list.hidden = rows.size === 0;
    showCount();
  }

  /** A name in another script gives no namespace. */
  function freeName() {
    const used = new Set([...taken, ...[...rows.values()].map(({ input }) => prefix + input.value)]);
    let number = 1;
    while (used.has(`${prefix}student-${number}`)) number++;
    return `student-${number}`;
  }

  function makeRow({ person, name, isTicked }) {
    const room = Math.max(LONGEST_NAME - prefix.length, 0);
    const input = h("input", { value: name.slice(0, room), maxlength: room, required: true, disabled: !isTicked,
      pattern: "[\\w.\\-]+", autocomplete: "off", autocapitalize: "none",
      title: "Latin letters, digits, dots and hyphens", "aria-label": `Namespace of ${person}` });
    const onchange = () => { input.disabled = !box.checked; };
    const box = h("input", { type: "checkbox", checked: isTicked, onchange, "aria-label": `Invite ${person}` });
    return { person, box, input, element: h("li", null, h("label", null, box, h("span", null, person)), h("span", null, prefix, input)) };
  }

  /** A second person with the name of a namespace would get the machines of the first. */
  function chosen() {
    const people = ticked().map(({ person, input }) => ({ person, email: emailFor(person), input, name: prefix + input.value }));
    if (!isUnderstood()) {
      throw picked().length === 0 ? wrongField("column-0", "Tick the column that names each person.")
        : wrongField("heading", "Choose what the first row is.");
    }
    if (people.length === 0) throw new Error("Enter or tick at least one name.");
    for (const [index, { name, input }] of people.entries()) {
      const refuse = (message) => { throw wrongField(input, message); };
      if (people.findIndex((other) => other.name === name) < index) refuse(`Two people would share the namespace ${name}. Rename one.`);
      if (taken.includes(name)) refuse(`The namespace ${name} already exists. Rename or untick it, or choose "New link" in its menu.`);
    }
    return people;
  }
}

function layoutFields({ columns, hasHeading }) {
  const choices = [[null, "Choose …"], [true, "a heading"], [false, "a person"]];
  const options = choices.map(([value, text]) => h("option", { value: String(value ?? ""), selected: value === hasHeading }, text));
  return [
    h("fieldset", null, h("legend", null, "Tick the columns that name a person"),
      h("div", { class: "row" }, columns.map((title, index) => tick(title || `Column ${index + 1}`, `column-${index}`, false)))),
    field("The first row is", "heading", { tag: "select", options }),
  ];
}
