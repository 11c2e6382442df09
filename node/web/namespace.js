// SPDX-License-Identifier: Apache-2.0
// This view shows one namespace with its quota, its budget, its instances and its keys.

import { get, getAll, getProvider, path } from "./api.js";
import { chooseClass } from "./classes.js";
import { menu } from "./controls.js";
import { button, facts, h, link, morph } from "./dom.js";
import { listInstances } from "./instances.js";
import { budgetOf, defaultQuotaOf, limitsOf, unlimitedUseOf } from "./limits.js";
import { timeSpan } from "./live_time.js";
import { keysOf } from "./namespace_keys.js";
import { namespaceActions } from "./namespaces.js";
import { reachInWords } from "./reach.js";
import { session } from "./session.js";

/** A user's own namespace is her account. */
export function showAccount(place, tools) {
  const [own, others] = [h("div"), h("div")];
  morph(place, own, others);
  showNamespace(own, tools, session.namespace);
  tools.rename("Account", h("span", { class: "badge role" }, session.namespace));
  tools.live.watch(() => get("/auth/namespaces"), (spaces) => {
    const trusting = spaces.filter((one) => one.name !== session.namespace && !session.governs(one));
    morph(others, trusting.length > 0 && h("section", { class: "card" }, h("h2", null, "Namespaces that trust you"),
      h("p", { class: "actions" }, trusting.map(({ name }) => link(name, "namespaces", name)))));
  });
}

export function showNamespace(place, tools, name) {
  const { live, rename, offer } = tools;
  const [top, list, keys] = [h("div"), h("div"), h("div")];
  const instances = h("section", { class: "part", hidden: true }, h("h2", null, "Instances"), list);
  morph(place, top, instances, keys);
  rename(name);
  const route = path("auth", "namespaces", name);
  const provider = getProvider();
  // The rest of the view also works while the database is down.
  live.watch(() => Promise.all([get(route), get(`${route}/key-history`).catch(() => null), provider]), ([space, history, sso]) => {
    const [newLink, setQuota, ...rare] = namespaceActions(space, tools);
    offer(newLink, setQuota, menu(rare));
    morph(top, managerOf(space), quotaOf(space), budgetOf(space, button("Show the class", () => showClass(name), { class: "quiet" })));
    morph(keys, history ? keysOf(space, history, sso, tools)
      : h("p", { class: "card none" }, "The list of keys is currently unavailable."));
    instances.hidden = !session.governs(space);
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));
  if (!session.managesOthers) return;
  const show = listInstances(list, tools, h("p", { class: "none" }, "No instances."), { isOfOneNamespace: true });
  live.watch(() => getAll("/instances"), (all) => show(all.filter((one) => one.namespace === name)));
}

function showClass(parent) {
  if (session.isAdmin) chooseClass({ parent });
  location.hash = "#/namespaces";
}

const managerOf = ({ parent }) => parent && parent !== session.namespace && h("p", { class: "card", key: "manager" },
  "This namespace is managed by ", session.isAdmin ? link(parent, "namespaces", parent) : h("strong", null, parent),
  ", which sets its quota, and can use and delete everything in it, including consoles, files and keys.");

const quotaOf = (space) => h("section", { class: "card" }, h("h2", null, "Quota"),
  limitsOf(space) || (!defaultQuotaOf(space) && h("p", { class: "none" }, "No limits are set.")),
  facts([["Default quota", defaultQuotaOf(space) || null], ["Nested virtualization", space.nested_virtualization ? "allowed" : null],
    [defaultQuotaOf(space) ? "In use" : "In use without a limit", unlimitedUseOf(space) || null],
    ["Time limit", space.stop_after ? `instances stop ${timeSpan(space.stop_after)} after each start` : "none"],
    ["May reach outside", reachInWords(space.reach)], ["Public ports", space.public_ports],
    ["Trusts", space.trust.full.filter((other) => other !== "system").join(", ")]]));
