// SPDX-License-Identifier: Apache-2.0
// This card shows the network interfaces of an instance.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { field, h, link, table } from "./dom.js";
import { asShown } from "./edits.js";
import { addFloatingAddress, askOpenPorts, floatingAddressOf, removeFloatingAddress } from "./floating.js";
import { usableNetworks } from "./networks.js";

const isOnLan = (nic, networks) => networks.some(({ uuid, bridge }) => bridge && uuid === nic.network_uuid);

/** `group` is that of a member. It decides what the floating addresses that it gives admit. */
export function interfacesOf(instance, networks, group, tools) {
  const { changed } = tools;
  const isFromGroup = (nic) => nic.floating && group?.instance.network?.[instance.interfaces.indexOf(nic)]?.float;
  const nameOf = (uuid) => networks.find((one) => one.uuid === uuid)?.name ?? uuid;
  const add = async () => {
    const options = usableNetworks(networks, instance.namespace).map(({ uuid, name }) => h("option", { value: uuid }, name));
    const done = await ask("Add an interface", field("Network", "network", { tag: "select", required: true, options }), "Add",
      // The condition keeps a retry from adding a second one.
      ({ elements }) => call("POST", path("instances", instance.uuid, "interfaces"),
        { network: { network_uuid: elements.network.value }, expect: asShown(instance, "interfaces") }));
    if (done) changed("Attaching the interface");
  };
  return h("section", { class: "card" }, h("h2", null, "Interfaces"),
    instance.state === "created" && action("Add an interface", add, { class: "quiet" }),
    table("Interfaces", [
      ["Network", (nic) => link(nameOf(nic.network_uuid), "networks", nic.network_uuid)],
      ["Address", (nic) => [nic.ipv4 ?? "none", nic.ipv6 && h("div", null, nic.ipv6)]],
      ["MAC", (nic) => h("code", null, nic.macaddr)],
      ["Floating address", (nic) => floatingAddressOf(nic) ?? "none"],
      ["", (nic) => nic.ipv4 && !isOnLan(nic, networks) && h("span", { class: "actions" }, isFromGroup(nic)
        ? link("Set by its group", "groups", group.uuid)
        : [nic.floating ? action("Open ports", () => askOpenPorts(nic, tools), { class: "quiet" })
          : action("Add floating address", () => addFloatingAddress(nic, tools), { class: "quiet" }),
        nic.floating && action("Remove floating address", () => removeFloatingAddress(nic, tools), { class: "quiet" })])],
    ], instance.interfaces, (nic) => nic.uuid, "No interfaces. The instance has no network access; use its console."));
}
