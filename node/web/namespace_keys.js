// SPDX-License-Identifier: Apache-2.0
// The keys and people of a namespace: their rights, who has set them, and when they were used.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm, inform } from "./dialog.js";
import { field, h, table, tick, time } from "./dom.js";
import { addOrReplace } from "./edits.js";
import { wrongField } from "./errors.js";
import { inviteByEmail } from "./invite.js";
import { isPerson, session } from "./session.js";
import { DAY, readSeconds, timeField } from "./sizes.js";

const MIN_KEY_LENGTH = 12;

const isInUse = ({ namespace, name }) => namespace === session.namespace && name === session.keyName;

/** The name of the key is hidden from those who do not manage its namespace. */
const setterOf = ({ set_by: by }) => (by ? [by.namespace, by.key].filter(Boolean).join("/") : "unknown");

/** Explains why buttons are absent, if `isNeeded`. */
export const expiryNotice = (isNeeded) => isNeeded && session.hasExpiringKey && h("p", { class: "notice" },
  `Your key ${session.keyName} expires, so it cannot add or delete keys here. Invitations and the deletion of a namespace need that, too.`);

/** `keys` is the key history of `space`. */
export function keysOf(space, keys, provider, tools) {
  const mayChange = session.managesKeysOf(space);
  return h("section", { class: "card" }, h("h2", null, "Keys"),
    mayChange && h("span", { class: "actions" },
      provider && action("Invite a person", () => inviteByEmail(space, tools), { class: "quiet" }),
      action("Add key", () => addKey(space, tools), { class: "quiet" })),
    expiryNotice(!mayChange),
    table("Keys", [
      ["Name", (key) => [h("span", { class: "whole" }, key.name),
        isInUse(key) && [" ", h("span", { class: "badge role" }, "This session")]]],
      ["Rights", (key) => (key.read_only ? "read-only" : "all")],
      ["Expires", (key) => time(key.expires_at) || "never"],
      ["Set", (key) => time(key.set_at) || "unknown"],
      ["Set by", setterOf],
      ["Last used", (key) => time(key.last_used_at) || "not recorded"],
      ["", (key) => mayChange && (isPerson(key.name) ? personActions(space, key, provider, tools)
        : action("Delete", () => removeKey(space, key, tools), { class: "quiet danger", "aria-label": `Delete the key ${key.name}` }))],
    ], keys, (key) => key.name, "No keys. Users need a key to log in to this namespace."),
    keys.length > 0 && h("p", { class: "hint" }, "Last-used times can lag by up to an hour."));
}

const personActions = (space, key, provider, tools) => [
  provider && action("End sessions", () => endSessions(space, key, tools),
    { class: "quiet", "aria-label": `End the sessions of ${key.name}` }), " ",
  action("Remove", () => removePerson(space, key, tools), { class: "quiet danger", "aria-label": `Remove ${key.name}` })];

async function addKey({ name }, { changed }) {
  let [keyName, outcome] = ["", ""];
  const done = await ask(`Add a key to ${name}`, [
    field("Name of the key", "key_name", { required: true, autocomplete: "off", autofocus: true }),
    field("Key", "key", { type: "password", required: true, autocomplete: "new-password" }, `At least ${MIN_KEY_LENGTH} characters`),
    tick("It can only read", "read_only", false),
    timeField("Days until it expires", "days", DAY),
  ], "Add", async ({ elements }) => {
    keyName = elements.key_name.value.trim();
    const key = elements.key.value;
    if ([...key].length < MIN_KEY_LENGTH) throw wrongField("key", `Enter at least ${MIN_KEY_LENGTH} characters.`);
    const request = { key_name: keyName, key, read_only: elements.read_only.checked,
      expires_in: readSeconds(elements.days) };
    const loss = "Anyone using the old key will be logged out. If the old key expires, the new one does too.";
    outcome = await addOrReplace({ object: `the key ${keyName}`, loss, field: "key_name" },
      (replace) => call("POST", path("auth", "namespaces", name, "keys"), { ...request, replace }));
  });
  if (done) changed(`${outcome} key ${keyName} of ${name}`);
}

const getGrants = (namespace, key) => get(path("auth", "namespaces", namespace, "key-history", key.name));

const inWords = (keys, trusts) => [...keys.map(({ namespace, name }) => `the key ${name} of ${namespace}`),
  ...trusts.map(({ namespace, trusted }) => `the trust of ${namespace} in ${trusted}`)];

/** Names the access that outlasts a key or a person, whatever the user chooses. `origin` says how they have set it. */
function describeGrants({ ssh_keys: sshKeys = [], untraced_keys: untraced }, origin) {
  return (sshKeys.length > 0 || untraced.length > 0) && h("span", { class: "line notice" },
    sshKeys.length > 0 && [`These were added ${origin}, and keep working until you remove them:`,
      sshKeys.map(({ name, object_type: type, namespace, object }) =>
        h("strong", { class: "line" }, `the SSH key ${name} in the ${type} ${namespace}/${object}`))],
    untraced.length > 0 && h("span", { class: "line" },
      `These keys of unknown origin may also have been set ${origin}: ${untraced.join(", ")}`));
}

/** Deletes the key or the person `name` at `route`. If it has set other keys or trusts, this asks what becomes of them. */
async function deleteAccess(route, name) {
  try {
    return await call("DELETE", route);
  } catch (error) {
    if (error.reason !== "has_added") throw error;
  }
  const plan = await call("DELETE", route, { with_added: true, dry_run: true });
  const choice = (value, label) => h("p", { class: "field tick" },
    h("label", null, h("input", { type: "radio", name: "added", value, required: true }), " ", label));
  let deletion = null;
  await ask(`${name} has added other access`, [
    h("p", null, `Whoever had ${name} may still use these:`,
      inWords(plan.deleted_keys, plan.deleted_trusts).map((text) => h("strong", { class: "line" }, text))),
    choice("with_added", "Delete them, too"), choice("keep_added", "Keep them"),
  ], "Continue", async ({ elements }) => { deletion = await call("DELETE", route, { [elements.added.value]: true }); }, true);
  if (!deletion) throw new DOMException("Cancelled", "AbortError");
  return deletion;
}

function alsoDeleted({ deleted_keys: keys, deleted_trusts: trusts }) {
  return keys.length + trusts.length > 0 ? `, and deleted ${inWords(keys, trusts).join(", ")}` : "";
}

async function removeKey({ name, keys }, key, { changed }) {
  const grants = await getGrants(name, key);
  const consequences = [
    isInUse(key) ? "You are logged in with this key, and will be logged out." : "Anyone using this key will be logged out.",
    keys.length === 1 && ` This is the last key: users cannot log in to ${name} until its manager adds a new one.`,
    describeGrants(grants, "with this key"),
  ];
  let deletion = {};
  const done = await confirm("Delete", `the key ${key.name} of ${name}`, consequences,
    async () => { deletion = await deleteAccess(path("auth", "namespaces", name, "keys", key.name), key.name); });
  if (done) changed(`Deleted key ${key.name}${alsoDeleted(deletion)}`);
}

async function endSessions({ name }, key, { changed }) {
  const done = await confirm("End", `the sessions of ${key.name}`,
    `This person is logged out of ${name} in every browser and in sf, and can then log in again.`,
    () => call("POST", path("auth", "namespaces", name, "invitations"), { email: key.name, replace: true }));
  if (done) changed(`Ended the sessions of ${key.name}`);
}

async function removePerson({ name }, key, { changed }) {
  const grants = await getGrants(name, key);
  const origin = `by ${key.name}`;
  let removal = {};
  const done = await ask(`Remove ${key.name} from ${name}?`, [
    h("p", null, isInUse(key) ? "You will be logged out" : "This person will be logged out", ", and cannot log in here again.",
      describeGrants(grants, origin)),
    session.isAdmin && !session.hasExpiringKey && tick("Remove from all namespaces", "everywhere", false),
  ], "Remove", async ({ elements }) => {
    removal = await deleteAccess(elements.everywhere?.checked ? path("auth", "sso", "users", key.name)
      : path("auth", "namespaces", name, "keys", key.name), key.name);
  }, true);
  if (!done) return;
  const outcome = `Removed ${key.name} from ${removal.namespaces?.join(", ") || name}${alsoDeleted(removal)}`;
  changed(outcome);
  // The question has named only what she has set from this namespace.
  const left = removal.namespaces && describeGrants(removal, origin);
  if (left) inform(outcome, h("p", null, left));
}
