// SPDX-License-Identifier: Apache-2.0
// This module draws the list of a view, with a filter, sorting, and actions for several rows.

import { action, menu } from "./controls.js";
import { button, h, loading, morph, plural, unseen } from "./dom.js";
import { session } from "./session.js";

const PAGE = 100; // A page has this many rows.
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const MIN_UUID_PREFIX = 8;
const order = new Intl.Collator(undefined, { numeric: true }).compare;

/**
 * Fills `place` with a list, and returns the function that gives it its items, and optionally the keys to select.
 * `columns` are [title, cell of an item, what it is sorted by]. The filter searches the texts that they are sorted by.
 * A fourth entry { isMeasured: true } keeps a column out of that search, and sorts its highest figure first.
 * With { isMinor: true }, a narrow table leaves the column out.
 * `key` and `name` are those of an item. `empty` is shown if there is none. `actions` returns the menu of an item.
 * `several` are [text, function of the chosen items].
 */
export function makeList(place, { noun, columns, key, name, empty, actions = () => [], several = [] }) {
  const count = h("span", { class: "none", role: "status" });
  const [bar, rows] = [h("div", { class: "actions chosen" }), h("div", null, loading())];
  const filter = h("input", { type: "search", name: "filter", placeholder: "Filter", "aria-label": `Filter the ${noun}s`, oninput: draw });
  const top = h("div", { class: "tools", hidden: true }, filter, count, bar);
  const mayChoose = several.length > 0 && session.mayChange;
  let chosen = new Set();
  let all = [];
  let sorting = { column: columns[0], sign: 1 };
  let most = PAGE;
  morph(place, top, rows);
  return (items, selection) => {
    all = items;
    if (selection) [chosen, filter.value] = [new Set(selection), ""];
    draw();
  };

  function matching() {
    const words = filter.value.toLowerCase().split(/\s+/);
    const searched = columns.filter(([, , , kind]) => !kind?.isMeasured);
    const textOf = (item) => [key(item), ...searched.map(([, , value]) => value?.(item))].join(" ").toLowerCase();
    const [, , value] = sorting.column;
    return all.filter((item) => words.every((word) => hasWord(textOf(item), word))).sort((one, other) =>
      sorting.sign * order(value(one) ?? "", value(other) ?? "") || order(name(one), name(other)));
  }

  function draw() {
    if (all.length === 0) filter.value = "";
    const items = matching();
    // An action must not reach a row that the filter hides.
    const keys = new Set(items.map(key));
    for (const one of chosen) if (!keys.has(one)) chosen.delete(one);
    top.hidden = all.length === 0;
    morph(count, items.length < all.length && `${items.length} of `, plural(all.length, noun));
    const picked = items.filter((item) => chosen.has(key(item)));
    morph(bar, picked.length > 0 && [h("strong", null, `${picked.length} selected`),
      several.map(([text, run]) => action(text, () => run(picked), { class: "quiet" }))]);
    if (items.length === 0) return morph(rows, all.length === 0 ? empty : h("p", { class: "none" }, "Nothing matches the filter."));
    return morph(rows, h("table", { class: "list" }, h("caption", null, `The ${noun}s`),
      h("thead", null, h("tr", null, mayChoose && h("td", { class: "choice" }, box("Select all", items)),
        columns.map(heading), h("th", { scope: "col", class: "row-menu" }, unseen("Actions")))),
      h("tbody", null, items.slice(0, most).map(row))),
    items.length > most && h("p", { class: "further" }, button(`Show ${Math.min(PAGE, items.length - most)} more`, () => {
      most += PAGE;
      draw();
    })));
  }

  function box(label, items) {
    const onchange = ({ target }) => {
      for (const item of items) chosen[target.checked ? "add" : "delete"](key(item));
      draw();
    };
    return h("input", { type: "checkbox", "aria-label": label, checked: items.every((item) => chosen.has(key(item))), onchange });
  }

  function heading(column) {
    const [title, , value, kind] = column;
    const firstSign = kind?.isMeasured ? -1 : 1;
    const isPresent = column === sorting.column;
    const sort = () => {
      sorting = { column, sign: isPresent ? -sorting.sign : firstSign };
      draw();
    };
    return h("th", { scope: "col", class: kind?.isMinor && "minor",
      "aria-sort": isPresent && (sorting.sign > 0 ? "ascending" : "descending") },
      value ? button(title, sort, { "aria-label": `Sort by ${title}` }) : h("span", null, title || unseen("Main actions")));
  }

  function row(item) {
    return h("tr", { key: key(item) }, mayChoose && h("td", { class: "choice" }, box(`Select ${name(item)}`, [item])),
      columns.map(([title, cell, , kind], index) => (index === 0 ? h("th", { scope: "row" }, cell(item))
        : h("td", { class: kind?.isMinor && "minor", "data-title": title }, cell(item)))),
      h("td", { class: "row-menu" }, menu(actions(item), name(item))));
  }
}

/** A short word such as "db" occurs in many UUIDs by chance, so only the beginning of a UUID counts. */
function hasWord(text, word) {
  const keepIfTyped = (uuid) => (word.includes(uuid.slice(0, MIN_UUID_PREFIX)) ? uuid : " ");
  return text.replace(UUID, keepIfTyped).includes(word);
}

/** Returns what an empty list shows: a title, a sentence, and the first step. */
export const firstStep = (title, text, step) => h("div", { class: "card empty" }, h("h2", null, title), h("p", null, text), step);

/** Returns the column that only administrators need. */
export const namespaceColumn = () => (session.isAdmin ? [["Namespace", (one) => one.namespace, (one) => one.namespace]] : []);

/** In a class, many machines have the same name, so one in another namespace is shown as "ann/web1". */
const fullName = ({ name, namespace }) => (namespace && namespace !== session.namespace ? `${namespace}/${name}` : name);

/** Returns "web1", "web1 and db", or "5 instances". */
export function named(items, noun) {
  return items.length > 2 ? plural(items.length, noun) : items.map(fullName).join(" and ");
}

/** Returns a line with the names that named() only counts. */
export const nameList = (items) => items.length > 2 && h("strong", { class: "line" }, items.map(fullName).join(", "));

/** Returns a line that names the snapshots that a deletion includes. */
export const snapshotLoss = (snapshots) => snapshots.length > 0 && h("span", { class: "line" }, "These snapshots are deleted: ",
  snapshots.map(({ namespace, instance_name: instance, name }) => fullName({ namespace, name: `${instance}/${name}` })).join(", "));

/**
 * Returns a `submit` for ask() that does `change` to each of the `items`, and then throws an error that names the failures.
 * If it is called again, it repeats only these. After Cancel, it begins no further item, and its error says what was done.
 */
export function forEach(items, change) {
  const done = new Set();
  return async (_form, signal, report) => {
    const failures = [];
    for (const item of items.filter((one) => !done.has(one))) {
      if (signal?.aborted) break;
      if (items.length > 1) report?.("Done", done.size, items.length, String);
      await change(item).then(() => done.add(item),
        ({ message }) => failures.push(items.length > 1 ? `${fullName(item)}: ${message}` : message));
    }
    const reasons = failures.slice(0, 3).join("; ");
    if (signal?.aborted) {
      throw new Error(`Cancelled after ${done.size} of ${items.length}. Done: ${[...done].map(fullName).join(", ") || "none"}. ${reasons}`);
    }
    if (failures.length > 0) throw new Error(`${items.length > 1 ? `${failures.length} of ${items.length} failed. ` : ""}${reasons}`);
  };
}
