// SPDX-License-Identifier: Apache-2.0
// The keys of a namespace: their rights, who has set them, and when they were used.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, table, tick, time } from "./dom.js";
import { addOrReplace } from "./edits.js";
import { wrongField } from "./errors.js";
import { session } from "./session.js";

const DAY = 86400; // A day has this many seconds.
const MIN_KEY_LENGTH = 12;

const isInUse = ({ namespace, name }) => namespace === session.namespace && name === session.keyName;

/** The name of the key is hidden from those who do not manage its namespace. */
const setterOf = ({ set_by: by }) => (by ? [by.namespace, by.key].filter(Boolean).join("/") : "unknown");

/** Explains why buttons are absent, if `isNeeded`. */
export const expiryNotice = (isNeeded) => isNeeded && session.hasExpiringKey && h("p", { class: "notice" },
  `Your key ${session.keyName} expires, so it cannot add or delete keys here. Invitations and the deletion of a namespace need that, too.`);

/** `keys` is the key history of `space`. */
export function keysOf(space, keys, tools) {
  const mayChange = session.managesKeysOf(space);
  return h("section", { class: "card" }, h("h2", null, "Keys"),
    mayChange && action("Add key", () => addKey(space, tools), { class: "quiet" }),
    expiryNotice(!mayChange),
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
  let [keyName, outcome] = ["", ""];
  const done = await ask(`Add a key to ${name}`, [
    field("Name of the key", "key_name", { required: true, autocomplete: "off", autofocus: true }),
    field("Key", "key", { type: "password", required: true, autocomplete: "new-password" }, `At least ${MIN_KEY_LENGTH} characters`),
    tick("It can only read", "read_only", false),
    field("Days until it expires", "days", { type: "number", min: 1, placeholder: "never" }),
  ], "Add", async ({ elements }) => {
    keyName = elements.key_name.value.trim();
    const key = elements.key.value;
    if ([...key].length < MIN_KEY_LENGTH) throw wrongField("key", `Enter at least ${MIN_KEY_LENGTH} characters.`);
    const request = { key_name: keyName, key, read_only: elements.read_only.checked,
      expires_in: Number(elements.days.value) * DAY || null };
    const loss = "Anyone using the old key will be logged out. If the old key expires, the new one does too.";
    outcome = await addOrReplace({ object: `the key ${keyName}`, loss, field: "key_name" },
      (replace) => call("POST", path("auth", "namespaces", name, "keys"), { ...request, replace }));
  });
  if (done) changed(`${outcome} key ${keyName} of ${name}`);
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
