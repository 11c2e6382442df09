// SPDX-License-Identifier: Apache-2.0
// This module draws the list of a view, with a filter, sorting, and actions for several rows.

import { makeClassFilter } from "./classes.js";
import { action, menu } from "./controls.js";
import { button, h, loading, morph, plural, unseen } from "./dom.js";
import { keepForBack, session } from "./session.js";
import { makeTagFilter, tagsOf } from "./tags.js";

const PAGE = 100; // A page has this many rows.
const SCREENFUL = 20; // rows
const TYPING_PAUSE = 300; // milliseconds
const UUID = /[0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12}/g;
const MIN_UUID_PREFIX = 8;
const MAX_BESIDE_FILTER = 4; // buttons
const order = new Intl.Collator(undefined, { numeric: true }).compare;

/**
 * Fills `place` with a list, and returns the function that gives it its items, and optionally the keys to select.
 * `columns` are [title, cell of an item, what it is sorted by]. The filter searches the texts that they are sorted by.
 * A fourth entry { isMeasured: true } keeps a column out of that search, and sorts its highest figure first.
 * With { isMinor: true }, a narrow table leaves the column out.
 * `key` and `name` are those of an item. `empty` is shown if there is none. `actions` returns the menu of an item.
 * `several` are [text, function of the chosen items, optionally whether it is offered for an item].
 * With `live`, it has the filter for classes, which goes by `namespaceOf` an item. With `hasTags`, it has that for tags.
 */
export function makeList(place, options) {
  const { noun, columns, key, name, empty, actions = () => [], several = [], live } = options;
  const { namespaceOf = (item) => ({ name: item.namespace }) } = options;
  const classes = live ? makeClassFilter(live, () => all && draw()) : null;
  const tags = options.hasTags ? makeTagFilter(draw) : null;
  const count = h("span", { class: "none", role: "status" });
  const mayChoose = several.length > 0 && session.mayChange;
  // Many buttons have a line of their own from the start, so that the first tick does not move the rows.
  const bar = h("div", { class: mayChoose && several.length > MAX_BESIDE_FILTER ? "actions chosen wide" : "actions chosen" });
  const rows = h("div", null, loading());
  const filter = h("input", { type: "search", name: "filter", placeholder: "Filter", "aria-label": `Filter the ${noun}s`,
    value: history.state?.filter, oninput: drawWhileTyping, onchange: () => keepForBack({ filter: filter.value }) });
  const top = h("div", { class: "tools", hidden: true }, classes?.select, tags?.select, filter, count, bar);
  let chosen = new Set();
  let all = null;
  // Only new items or another order need these again, and no keystroke in the filter.
  let [sorted, texts] = [null, new Map()];
  let sorting = { column: columns[0], sign: 1 };
  let most = PAGE;
  let typing = null; // a timer
  morph(place, top, rows);
  return (items, selection) => {
    [all, sorted, texts] = [items, null, new Map()];
    tags?.offer(items);
    if (selection) [chosen, filter.value] = [new Set(selection), ""];
    draw();
  };

  function textOf(item) {
    if (!texts.has(item)) {
      const values = columns.filter(([, , , kind]) => !kind?.isMeasured).map(([, , value]) => value?.(item));
      texts.set(item, searchable([key(item), ...values, ...tags ? tagsOf(item) : []].join(" ")));
    }
    return texts.get(item);
  }

  function inOrder() {
    const [, , value] = sorting.column;
    return all.map((item) => ({ item, value: value(item) ?? "", name: name(item) }))
      .sort((one, other) => sorting.sign * order(one.value, other.value) || order(one.name, other.name)).map(({ item }) => item);
  }

  function matching() {
    const words = filter.value.toLowerCase().split(/\s+/).filter(Boolean);
    sorted ??= inOrder();
    return sorted.filter((item) => (classes?.includes(namespaceOf(item)) ?? true) && (tags?.includes(item) ?? true) &&
      words.every((word) => hasWord(textOf(item), word)));
  }

  /** A whole page takes too long for each keystroke, so the rows below the window follow in the next pause. */
  function drawWhileTyping() {
    clearTimeout(typing);
    typing = setTimeout(() => {
      typing = null;
      draw();
    }, TYPING_PAUSE);
    draw();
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
      several.filter(([, , isOffered = () => true]) => picked.some(isOffered))
        .map(([text, run]) => action(text, () => run(picked), { class: "quiet" }))]);
    if (items.length === 0) return morph(rows, all.length === 0 ? empty : h("p", { class: "none" }, "Nothing matches the filter."));
    return morph(rows, h("table", { class: "list" }, h("caption", null, `The ${noun}s`),
      h("thead", null, h("tr", null, mayChoose && h("td", { class: "choice" }, box("Select all", items)),
        columns.map(heading), h("th", { scope: "col", class: "row-menu" }, unseen("Actions")))),
      h("tbody", null, items.slice(0, typing ? SCREENFUL : most).map(row))),
    !typing && items.length > most && h("p", { class: "further" }, button(`Show ${Math.min(PAGE, items.length - most)} more`, () => {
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
      sorted = null;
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

function searchable(text) {
  const whole = text.toLowerCase();
  return { whole, withoutUuids: whole.replace(UUID, " ") };
}

/** A short word such as "db" occurs in many UUIDs by chance, so only the beginning of a UUID counts. */
function hasWord({ whole, withoutUuids }, word) {
  const keepIfTyped = (uuid) => (word.includes(uuid.slice(0, MIN_UUID_PREFIX)) ? uuid : " ");
  return withoutUuids.includes(word) || (whole.includes(word) && whole.replace(UUID, keepIfTyped).includes(word));
}

/** Returns what an empty list shows: a title, a sentence, and the first step. */
export const firstStep = (title, text, step) => h("div", { class: "card empty" }, h("h2", null, title), h("p", null, text), step);

/** Returns the column that only administrators and teachers need. */
export const namespaceColumn = () => (session.managesOthers ? [["Namespace", (one) => one.namespace, (one) => one.namespace]] : []);

/** In a class, many machines have the same name, so one in another namespace is shown as "ann/web1". */
export const fullName = ({ name, namespace }) => (namespace && namespace !== session.namespace ? `${namespace}/${name}` : name);

/** Returns "web1", "web1 and db", or "5 instances". */
export function named(items, noun) {
  return items.length > 2 ? plural(items.length, noun) : items.map(fullName).join(" and ");
}

/** Returns a line with the names that named() only counts. */
export const nameList = (items) => items.length > 2 && h("strong", { class: "line" }, items.map(fullName).join(", "));

/** Returns a line that names the snapshots that a deletion includes. */
export const snapshotLoss = (snapshots) => snapshots.length > 0 && h("span", { class: "line" }, "These snapshots will be deleted: ",
  snapshots.map(({ namespace, instance_name: instance, name }) => fullName({ namespace, name: `${instance}/${name}` })).join(", "));
