// SPDX-License-Identifier: Apache-2.0
// This view shows one namespace with its quota, its instances and its keys.

import { call, get, path } from "./api.js";
import { action, menu } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { facts, field, h, link, morph, table, tick, time } from "./dom.js";
import { listInstances } from "./instances.js";
import { limitsOf } from "./limits.js";
import { namespaceActions } from "./namespaces.js";
import { session } from "./session.js";

const DAY = 86400; // A day has this many seconds.

/** A user's own namespace is her account. */
export function showAccount(place, tools) {
  const [own, others] = [h("div"), h("div")];
  morph(place, own, others);
  showNamespace(own, tools, session.namespace);
  tools.rename("Account", h("span", { class: "badge role" }, session.namespace));
  tools.live.watch(() => get("/auth/namespaces"), (spaces) => morph(others, spaces.length > 1 &&
    h("section", { class: "card" }, h("h2", null, "Namespaces that trust you"), h("p", { class: "actions" },
      spaces.filter(({ name }) => name !== session.namespace).map(({ name }) => link(name, "namespaces", name))))));
}

export function showNamespace(place, tools, name) {
  const { live, rename, offer } = tools;
  const [quota, instances, keys] = [h("div"), h("div"), h("div")];
  morph(place, quota, session.isAdmin && h("section", { class: "part" }, h("h2", null, "Instances"), instances), keys);
  rename(name);
  live.watch(() => get(path("auth", "namespaces", name)), (space) => {
    const [newLink, setQuota, remove] = namespaceActions(space, tools);
    offer(newLink, setQuota, menu([remove]));
    morph(quota, h("section", { class: "card" }, h("h2", null, "Quota"), limitsOf(space) || h("p", { class: "none" }, "It has no limits."),
      facts([["May reach outside", space.reach && (space.reach.join(", ") || "nothing")], ["Public ports", space.public_ports],
        ["Trusts", space.trust.full.filter((other) => other !== "system").join(", ")]])));
    morph(keys, keysOf(space, tools));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));
  if (!session.isAdmin) return;
  const show = listInstances(instances, tools, [], h("p", { class: "none" }, "It has none."));
  live.watch(() => get("/instances"), (all) => show(all.filter((one) => one.namespace === name)));
}

const isInUse = ({ name }, key) => name === session.namespace && key === session.keyName;

function keysOf(space, tools) {
  const rights = (key) => space.lesser_keys[key] ?? {};
  return h("section", { class: "card" }, h("h2", null, "Keys"),
    session.managesKeys && action("Add key", () => addKey(space, tools), { class: "quiet" }),
    table("Keys", [
      ["Name", (key) => [key, isInUse(space, key) && [" ", h("span", { class: "badge role" }, "This session")]]],
      ["Created", (key) => time(space.keys_created_at?.[key]) || "unknown"],
      ["Rights", (key) => (rights(key).read_only ? "read-only" : "all")],
      ["Expires", (key) => time(rights(key).expires_at) || "never"],
      ["", (key) => session.managesKeys &&
        action("Delete", () => removeKey(space, key, tools), { class: "quiet danger", "aria-label": `Delete the key ${key}` })],
    ], space.keys, (key) => key, "It has none, so nobody can log in to it."));
}

async function addKey({ name }, { changed }) {
  const done = await ask(`Add a key to ${name}`, [
    field("Name of the key", "key_name", { required: true, autocomplete: "off", autofocus: true }, "It replaces a key of the same name"),
    field("Key", "key", { type: "password", required: true, autocomplete: "new-password" }),
    tick("It can only read", "read_only", false),
    field("Days until it expires", "days", { type: "number", min: 1, placeholder: "never" }),
  ], "Add", ({ elements }) => call("POST", path("auth", "namespaces", name, "keys"), {
    key_name: elements.key_name.value.trim(), key: elements.key.value, read_only: elements.read_only.checked,
    expires_in: Number(elements.days.value) * DAY || null,
  }));
  if (done) changed("The key is added");
}

async function removeKey({ name, keys }, key, { changed }) {
  const consequences = [
    isInUse({ name }, key) ? "You are logged in with this key, and will be logged out."
      : "Everybody who is logged in with this key is logged out.",
    keys.length === 1 && ` It is the last key: nobody can log in to ${name} until an administrator makes a new one.`,
  ];
  const done = await confirm("Delete", `the key ${key} of ${name}`, consequences,
    () => call("DELETE", path("auth", "namespaces", name, "keys", key)));
  if (done) changed(`Key ${key} is deleted`);
}
