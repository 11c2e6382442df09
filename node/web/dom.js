// SPDX-License-Identifier: Apache-2.0
// Elements, and how they follow what they show. Everything that strangers have written comes through
// h() as text: nothing here or elsewhere makes markup of a string.

// What a reader would not see, or would see in another place than it is: control characters but
// tab and line feed, and those that turn the direction of what follows.
const UNSEEN = /[\u0000-\u0008\u000b-\u001f\u007f-\u009f\u200b-\u200f\u2028-\u202e\u2060-\u2069\ufeff]/g;

/** `text` with a mark in place of each character that is not seen. */
export function visible(text) {
  return String(text).replace(UNSEEN, (c) => {
    const code = c.charCodeAt(0);
    if (code < 0x20) return String.fromCharCode(0x2400 + code);
    return `\u27e8${code.toString(16).padStart(4, "0")}\u27e9`;
  });
}

/**
 * An element. `props`: attributes, where true is an empty one and false, null and undefined are none;
 * functions become its handlers ("onclick"); "key" tells it from its siblings, see morph().
 */
export const h = (tag, props, ...children) => fill(document.createElement(tag), props, children);

/** Likewise one of a drawing. */
const svg = (tag, props, ...children) =>
  fill(document.createElementNS("http://www.w3.org/2000/svg", tag), props, children);

function fill(element, props, children) {
  for (const [name, value] of Object.entries(props ?? {})) {
    if (typeof value === "function") element[name] = value;
    else if (name === "key") element.dataset.key = value;
    else if (value !== false && value != null) element.setAttribute(name, value === true ? "" : value);
  }
  element.append(...nodes(children));
  return element;
}

function nodes(children) {
  return children.flat(Infinity)
    .filter((child) => child != null && child !== false && child !== "")
    .map((child) => (child instanceof Node ? child : document.createTextNode(visible(child))));
}

/** Makes `parent` hold `children`, and keeps what has not changed: focus, scroll and selection stay. */
export function morph(parent, ...children) {
  const keyed = new Map();
  for (const child of parent.children) if (child.dataset.key) keyed.set(child.dataset.key, child);
  const all = nodes(children);
  // If the obsolete ones stayed until the end, all that follow them would have to move.
  const keys = new Set(all.map((one) => one.dataset?.key));
  for (const [key, child] of keyed) if (!keys.has(key)) child.remove();
  let at = parent.firstChild;
  for (const wanted of all) {
    const key = wanted.dataset?.key;
    const old = key ? keyed.get(key) : at;
    keyed.delete(key); // Of two with one key the second is new.
    if (old && !(!key && old.dataset?.key) && alike(old, wanted)) {
      if (old === at || old.contains(document.activeElement)) {
        // An element loses the focus if it is moved, so those before it move instead.
        while (at !== old) at = moveToEnd(at);
        at = at.nextSibling;
      } else {
        parent.insertBefore(old, at);
      }
      become(old, wanted);
    } else {
      parent.insertBefore(wanted, at);
    }
  }
  while (at) {
    const next = at.nextSibling;
    at.remove();
    at = next;
  }
}

/** Returns the node that has followed `node`. */
function moveToEnd(node) {
  const next = node.nextSibling;
  node.parentNode.append(node);
  return next;
}

function alike(old, wanted) {
  return old.nodeType === wanted.nodeType && old.nodeName === wanted.nodeName;
}

const HANDLERS = ["onclick", "onsubmit", "onchange", "oninput"];

function become(old, wanted) {
  if (old.nodeType !== Node.ELEMENT_NODE) {
    if (old.data !== wanted.data) old.data = wanted.data;
    return;
  }
  for (const { name } of [...old.attributes]) {
    // <details> that the reader has opened stay open.
    if (!wanted.hasAttribute(name) && name !== "open") old.removeAttribute(name);
  }
  for (const { name, value } of wanted.attributes) {
    if (old.getAttribute(name) !== value) old.setAttribute(name, value);
  }
  // The handlers of the new one know the object as it is now.
  for (const name of HANDLERS) old[name] = wanted[name];
  // The attribute stops to count once somebody has clicked the box.
  if (old.type === "checkbox") old.checked = wanted.checked;
  morph(old, ...wanted.childNodes);
}

// ---- what views are made of ---------------------------------------------------------------------

/** A table of `items`. A column is [title, cell of an item]; on small screens each row is a card. */
export function table(caption, columns, items, key, none) {
  if (items.length === 0) return h("p", { class: "none" }, none);
  const cells = (item) => columns.map(([title, cell], index) =>
    h(index === 0 ? "th" : "td", { "data-title": title, scope: index === 0 && "row" }, cell(item)));
  return h("table", null,
    h("caption", null, caption),
    h("thead", null, h("tr", null, columns.map(([title]) => h("th", { scope: "col" }, title || unseen("Actions"))))),
    h("tbody", null, items.map((item) => h("tr", { key: key(item) }, cells(item)))));
}

export const loading = (text = "Loading") => h("p", { class: "loading", role: "status" }, `${text} …`);

/** `lines` are drawn in a square of 16. */
export const icon = (lines) => svg("svg", { class: "icon", viewBox: "0 0 16 16", "aria-hidden": "true" }, svg("path", { d: lines }));

/** Text for screen readers only. */
export const unseen = (text) => h("span", { class: "unseen" }, text);

/** A list of facts, [name, value]; those without a value are left out. */
export function facts(rows) {
  return h("dl", { class: "facts" }, rows.filter(([, value]) => value != null && value !== "").map(
    ([name, value]) => h("div", null, h("dt", null, name), h("dd", null, value))));
}

// The states of the API whose word for people is another one.
const WORDS = { created: "ready", initial: "preparing", "delete-wait": "deleting", error: "failed", alive: "up" };
const COLOURS = {
  good: ["running", "ready", "up", "complete", "connected", "free"],
  bad: ["failed", "panicked", "dead", "unreachable", "missing", "disconnected", "lost", "unusable", "gone"],
  still: ["off", "deleted", "stopped"],
};

/** A state, in one word; its colour only repeats that. */
export function badge(state) {
  const word = WORDS[state] ?? state;
  const colour = Object.keys(COLOURS).find((name) => COLOURS[name].includes(word)) ?? "between";
  return h("span", { class: `badge ${colour}` }, word[0].toUpperCase() + word.slice(1));
}

/** A part of an address; one that somebody has broken stands for itself. */
export function decoded(part) {
  try {
    return decodeURIComponent(part);
  } catch {
    return part;
  }
}

export function link(text, ...path) {
  return h("a", { href: `#/${path.map(encodeURIComponent).join("/")}` }, text);
}

export function button(text, onclick, props) {
  return h("button", { type: "button", onclick, ...props }, text);
}

/** `text` to read, and to take elsewhere. */
export function copyable(text, called = text) {
  return h("span", { class: "copyable" }, h("code", null, text), " ",
    copyButton("Copy", text, { class: "quiet", "aria-label": `Copy ${called}` }));
}

// A refresh makes the buttons anew, and must not take their answer away.
const justCopied = new Set();

export function copyButton(label, text, props) {
  return button(justCopied.has(text) ? "Copied" : label, async ({ target }) => {
    await copy(text);
    justCopied.add(text);
    target.textContent = "Copied";
    setTimeout(() => {
      justCopied.delete(text);
      if (target.textContent === "Copied") target.textContent = label;
    }, 1500);
  }, props);
}

/** Puts `text` into the clipboard. */
export async function copy(text) {
  if (navigator.clipboard) return navigator.clipboard.writeText(text);
  // Browsers give pages by plain HTTP no clipboard. Copying a selection works there, too.
  const focused = document.activeElement;
  const field = h("textarea", { class: "unseen" });
  field.value = text;
  (document.querySelector("dialog") ?? document.body).append(field);
  field.select();
  document.execCommand("copy");
  field.remove();
  focused?.focus();
  return undefined;
}

/** A field of a form, with its name; `props` are the control's, `hint` says what it takes. */
export function field(label, name, props = {}, hint = null) {
  const { tag = "input", options = [], ...rest } = props;
  const id = `field-${name}`;
  return h("p", { class: "field" }, h("label", { for: id }, label),
    h(tag, { id, name, "aria-describedby": hint && `${id}-hint`, ...rest }, options),
    hint && h("span", { id: `${id}-hint`, class: "hint" }, hint));
}

export function tick(label, name, checked, required = false) {
  return h("p", { class: "field tick" },
    h("label", null, h("input", { type: "checkbox", name, checked, required }), " ", label));
}

/** The form cannot be sent until the user has ticked this. */
export const requiredTick = (label, name) => tick(label, name, false, true);

export const plural = (count, noun) => `${count} ${noun}${count === 1 ? "" : "s"}`;

// ---- figures ------------------------------------------------------------------------------------

export function bytes(count) {
  if (count == null) return "";
  const units = ["B", "KiB", "MiB", "GiB", "TiB"];
  const power = Math.min(Math.floor(Math.log2(Math.max(count, 1)) / 10), units.length - 1);
  const value = count / 2 ** (10 * power);
  return `${value >= 100 || power === 0 ? Math.round(value) : value.toFixed(1)} ${units[power]}`;
}

/** Whole and half GiB are written as such. */
export const memory = (mib) => (mib >= 1024 && mib % 512 === 0 ? `${mib / 1024} GiB` : `${mib} MiB`);

// Swedes write dates as ISO 8601 has them.
const CLOCK = new Intl.DateTimeFormat("sv-SE", { dateStyle: "short", timeStyle: "medium" });

/** When it was, where the reader is. */
export function time(seconds) {
  if (!seconds) return "";
  const date = new Date(seconds * 1000);
  return h("time", { datetime: date.toISOString() }, CLOCK.format(date));
}

const TIME_UNITS = [[86400, "day"], [3600, "hour"], [60, "minute"]];

export function duration(seconds) {
  const [length, unit] = TIME_UNITS.find(([one]) => seconds >= one) ?? [1, "second"];
  return plural(Math.max(0, Math.floor(seconds / length)), unit);
}

export const age = (since) => duration(Date.now() / 1000 - since);

export const stepList = (steps, present) => h("ol", { class: "steps" }, steps.map((step, index) =>
  h("li", { class: index < present && "done", "aria-current": index === present && "step" }, step)));

/** Without a `total`, a spinner shows that work goes on. */
export function progressBar(text, done, total, write = bytes) {
  if (!total) return loading(text);
  return h("div", { class: "progress" }, h("span", null, `${text}: ${write(done)} of ${write(total)}`),
    h("progress", { max: total, value: done, "aria-label": text }));
}

export const FULL = 0.9;

/** How much of `total` is `used`, as a bar beside the figures. `write` gives an amount its unit. */
export function share(label, used, total, write = String) {
  const figures = `${write(used)} of ${write(total)}`;
  return h("div", { class: used >= FULL * total ? "share full" : "share" },
    h("span", null, label), h("span", { class: "figure" }, figures),
    h("meter", { min: 0, max: Math.max(total, 1), value: used, "aria-label": `${label}: ${figures}` }));
}
