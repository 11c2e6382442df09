// SPDX-License-Identifier: Apache-2.0
// The keys of a namespace: their rights, who has set them, and when they were used.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, table, tick, time } from "./dom.js";
import { session } from "./session.js";

const DAY = 86400; // A day has this many seconds.

const isInUse = ({ namespace, name }) => namespace === session.namespace && name === session.keyName;

/** The name of the key is hidden from those who do not manage its namespace. */
const setterOf = ({ set_by: by }) => (by ? [by.namespace, by.key].filter(Boolean).join("/") : "unknown");

/** `keys` is the key history of `space`. */
export function keysOf(space, keys, tools) {
  const mayChange = session.managesKeysOf(space);
  return h("section", { class: "card" }, h("h2", null, "Keys"),
    mayChange && action("Add key", () => addKey(space, tools), { class: "quiet" }),
    table("Keys", [
      ["Name", (key) => [key.name, isInUse(key) && [" ", h("span", { class: "badge role" }, "This session")]]],
      ["Rights", (key) => (key.read_only ? "read-only" : "all")],
      ["Expires", (key) => time(key.expires_at) || "never"],
      ["Set", (key) => time(key.set_at) || "unknown"],
      ["Set by", setterOf],
      ["Last used", (key) => time(key.last_used_at) || "not recorded"],
      ["", (key) => mayChange && action("Delete", () => removeKey(space, key, tools),
        { class: "quiet danger", "aria-label": `Delete the key ${key.name}` })],
    ], keys, (key) => key.name, "No keys. Users need a key to log in to this namespace."),
    keys.length > 0 && h("p", { class: "hint" }, "Last-used times can lag by up to an hour."));
}

async function addKey({ name }, { changed }) {
  const done = await ask(`Add a key to ${name}`, [
    field("Name of the key", "key_name", { required: true, autocomplete: "off", autofocus: true },
      "Replaces any existing key with this name"),
    field("Key", "key", { type: "password", required: true, autocomplete: "new-password" }),
    tick("It can only read", "read_only", false),
    field("Days until it expires", "days", { type: "number", min: 1, placeholder: "never" }),
  ], "Add", ({ elements }) => call("POST", path("auth", "namespaces", name, "keys"), {
    key_name: elements.key_name.value.trim(), key: elements.key.value, read_only: elements.read_only.checked,
    expires_in: Number(elements.days.value) * DAY || null,
  }));
  if (done) changed(`Added a key to ${name}`);
}

/** Names the access that outlasts a key. */
function describeGrants({ keys, trusts, untraced_keys: untraced }) {
  const granted = [...keys.map(({ namespace, name }) => `the key ${name} of ${namespace}`),
    ...trusts.map(({ namespace, trusted }) => `the trust of ${namespace} in ${trusted}`)];
  return (granted.length > 0 || untraced.length > 0) && h("span", { class: "line notice" },
    granted.length > 0 && ["These were set with this key, directly or indirectly, and keep working until you delete them:",
      granted.map((text) => h("strong", { class: "line" }, text))],
    untraced.length > 0 && h("span", { class: "line" }, `It may also have set these keys of unknown origin: ${untraced.join(", ")}`));
}

async function removeKey({ name, keys }, key, { changed, say }) {
  const grants = await get(path("auth", "namespaces", name, "key-history", key.name)).catch((error) => { say(error.message, true); });
  if (!grants) return;
  const consequences = [
    isInUse(key) ? "You are logged in with this key, and will be logged out." : "Anyone using this key will be logged out.",
    keys.length === 1 && ` This is the last key: users cannot log in to ${name} until its manager adds a new one.`,
    describeGrants(grants),
  ];
  const done = await confirm("Delete", `the key ${key.name} of ${name}`, consequences,
    () => call("DELETE", path("auth", "namespaces", name, "keys", key.name)));
  if (done) changed(`Deleted key ${key.name}`);
}
