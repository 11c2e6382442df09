// SPDX-License-Identifier: Apache-2.0
// The DNS records of a network: names besides those of its instances.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, morph, table } from "./dom.js";

/** A section that keeps up with the records of network `ref`. */
export function dnsRecordsOf({ live, say }, ref) {
  const section = h("section", { class: "card" });
  const records = path("networks", ref, "dns");
  live.watch(() => get(records), (list) => morph(section,
    h("h2", null, "DNS records"),
    action("Add DNS record", add, { class: "quiet" }),
    table("DNS records", [
      ["Name", (one) => one.name],
      ["Address", (one) => one.value],
      ["", (one) => action("Delete", () => remove(one), { class: "quiet danger", "aria-label": `Delete the DNS record ${one.name}` })],
    ], list, (one) => one.name, "No custom records. Instance names resolve automatically.")));
  return section;

  function tell(done, text) {
    if (!done) return;
    say(text);
    live.refresh();
  }

  async function add() {
    tell(await ask("Add a DNS record", [
      field("Name", "name", { required: true, autocomplete: "off", autofocus: true, placeholder: "db.internal" }),
      field("Address", "value", { required: true, autocomplete: "off", placeholder: "10.0.0.9" }),
    ], "Add", ({ elements }) => call("POST", records,
      { name: elements.name.value.trim(), value: elements.value.value.trim() })), "Added the DNS record");
  }

  async function remove({ name }) {
    tell(await confirm("Delete", `the DNS record ${name}`, "Instances will no longer resolve this name.",
      () => call("DELETE", records, { name })), `Deleted DNS record ${name}`);
  }
}
