// SPDX-License-Identifier: Apache-2.0
// The DNS records of a network: names besides those of its instances.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, morph, table } from "./dom.js";
import { addOrReplace, unlessPresent } from "./edits.js";

/** A section that keeps up with the records of a network. */
export function dnsRecordsOf({ live, changed }, uuid) {
  const section = h("section", { class: "card" });
  const records = path("networks", uuid, "dns");
  live.watch(() => get(records), (list) => morph(section,
    h("h2", null, "DNS records"),
    action("Add DNS record", add, { class: "quiet" }),
    table("DNS records", [
      ["Name", (one) => one.name],
      ["Address", (one) => one.value],
      ["", (one) => action("Delete", () => remove(one), { class: "quiet danger", "aria-label": `Delete the DNS record ${one.name}` })],
    ], list, (one) => one.name, "No custom records. Instance names resolve automatically.")));
  return section;

  async function add() {
    let [name, outcome] = ["", ""];
    const done = await ask("Add a DNS record", [
      field("Name", "name", { required: true, autocomplete: "off", autofocus: true, placeholder: "db.internal" }),
      field("Address", "value", { required: true, autocomplete: "off", placeholder: "10.0.0.9" }),
    ], "Add", async ({ elements }) => {
      name = elements.name.value.trim();
      const value = elements.value.value.trim();
      outcome = await addOrReplace({ object: `the DNS record ${name}`, loss: `It will point to ${value} instead.`, field: "name" },
        (mayReplace) => call("POST", records, { name, value, expect: unlessPresent(mayReplace) }));
    });
    if (done) changed(`${outcome} DNS record ${name}`);
  }

  async function remove({ name }) {
    const done = await confirm("Delete", `the DNS record ${name}`, "Instances will no longer resolve this name.",
      () => call("DELETE", records, { name }));
    if (done) changed(`Deleted DNS record ${name}`);
  }
}
