// SPDX-License-Identifier: Apache-2.0
// Virtual networks, and who has which address in them.

import { call, get, getAll, path } from "./api.js";
import { forEach } from "./bulk.js";
import { action, menu } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { dnsRecordsOf } from "./dns.js";
import { badge, copyable, facts, field, h, link, morph, table, tick } from "./dom.js";
import { floatingAddressOf } from "./floating.js";
import { eventsOf } from "./events.js";
import { firstStep, fullName, makeList, nameList, named, namespaceColumn } from "./list.js";
import { metadataOf } from "./metadata.js";
import { publishedLines } from "./ports.js";
import { askReach, reachFields, reachInWords, readReach } from "./reach.js";
import { session } from "./session.js";

/** The network of floating addresses: it stays, and no instance is in it. */
const FLOATING = "f10a7176-0000-4000-8000-000000000000";

/** Returns the networks that an instance in `namespace` can join. */
export const usableNetworks = (networks, namespace) =>
  networks.filter((one) => one.namespace === namespace && one.state === "created" && one.uuid !== FLOATING);

const services = (one) => (one.bridge ? `LAN on ${one.bridge}`
  : ["dhcp", "nat", "dns"].filter((kind) => one[`provide_${kind}`]).map((kind) => kind.toUpperCase()).join(", "));
const mayManage = (network) => !network.bridge || session.isAdmin;
const mayDelete = (network) => network.state === "created" && network.uuid !== FLOATING && mayManage(network);

/** The instances that the deletion of a network waits for. */
const users = (network) =>
  (network.state === "delete-wait" ? network.waits_for?.join(", ") || "the last of its instances" : null);

export function showNetworks(place, tools) {
  const create = () => action("Create network", () => createNetwork(tools), { class: "main" });
  const show = makeList(place, {
    noun: "network", live: tools.live, key: (one) => one.uuid, name: fullName,
    empty: firstStep("No networks yet", "A network is created with your first instance. Create more to isolate instances.", create()),
    columns: [
      ["Name", (one) => link(one.name, "networks", one.uuid), (one) => one.name],
      ["State", (one) => badge(one.state), (one) => one.state],
      ...namespaceColumn(),
      ["Subnet", (one) => one.netblock, (one) => one.netblock],
      ["Services", services, services],
    ],
    actions: (one) => menuItems(one, tools),
    several: [["Delete", (networks) => remove(networks.filter(mayDelete), tools)]],
  });
  tools.live.watch(() => getAll("/networks"), (networks) => {
    tools.offer(session.isAdmin && action("Create LAN network", () => createLan(tools)), networks.length > 0 && create());
    show(networks);
  });
}

async function createNetwork({ changed }) {
  const done = await ask("Create a network", [
    field("Name", "name", { required: true, autocomplete: "off", autofocus: true, maxlength: 255 }),
    field("Subnet", "netblock", { autocomplete: "off", placeholder: "automatic" },
      "For example 10.0.0.0/24. Networks are isolated from each other"),
    tick("DHCP assigns addresses to guests", "provide_dhcp", true),
    tick("NAT lets guests reach the outside", "provide_nat", true),
    tick("DNS resolves guest names", "provide_dns", true),
    tick("Guests get an IPv6 address, too", "ipv6", false),
    tick("Guests may use any address among themselves", "any_address", false),
    tick("Isolated: guests cannot reach each other", "isolated", false),
    reachFields(null),
  ], "Create", ({ elements }) => call("POST", "/networks", {
    name: elements.name.value, netblock: elements.netblock.value.trim() || "auto",
    provide_dhcp: elements.provide_dhcp.checked, provide_nat: elements.provide_nat.checked, ipv6: elements.ipv6.checked,
    provide_dns: elements.provide_dns.checked, any_address: elements.any_address.checked, reach: readReach(elements),
    isolated: elements.isolated.checked || undefined,
  }));
  if (done) changed("Creating the network");
}

async function createLan({ changed }) {
  const spaces = await get("/auth/namespaces").catch(() => [{ name: session.namespace }]);
  const text = (label, name, props, hint) => field(label, name, { autocomplete: "off", autocapitalize: "none", ...props }, hint);
  const done = await ask("Create a LAN network", [
    h("p", { class: "none" }, "Guests on this network join your LAN directly. They run only on nodes that have the bridge."),
    h("div", { class: "row" }, text("Name", "name", { required: true, autofocus: true }),
      field("Namespace", "namespace",
        { tag: "select", options: spaces.map(({ name }) => h("option", { selected: name === session.namespace }, name)) })),
    h("div", { class: "row" }, text("Bridge", "bridge", { required: true, placeholder: "br0" }),
      text("Subnet", "netblock", { required: true, placeholder: "192.168.1.0/24" })),
    text("Addresses for guests", "range", { required: true, placeholder: "192.168.1.200-192.168.1.239" },
      "The LAN's DHCP server must not hand these out"),
    h("div", { class: "row" }, text("Router", "router", { placeholder: "first address" }),
      text("DNS server", "dns_server", { placeholder: "first address" })),
    tick("Guests may use addresses from the LAN's DHCP server, as appliances do", "any_address", false),
  ], "Create", (form) => call("POST", "/networks", {
    ...Object.fromEntries([...new FormData(form)].map(([name, value]) => [name, value.trim() || undefined])),
    any_address: form.elements.any_address.checked || undefined,
  }));
  if (done) changed("Creating the network");
}

const limitsOfReach = ({ name, reach, reachable }) => [
  reach && (name === "sf-jobs" ? "the list of its namespace or the cluster, unless you have set its own"
    : "its own list, which Change reach sets"),
  JSON.stringify(reach) !== JSON.stringify(reachable) && "its namespace's reach, which an administrator can change",
].filter(Boolean).join("; ") || null;

function menuItems(network, tools) {
  const changeReach = () => askReach(network, { name: fullName(network), at: path("networks", network.uuid) }, tools);
  return [network.provide_nat && action("Change reach", changeReach),
    mayDelete(network) && action("Delete", () => remove([network], tools), { class: "danger" })];
}

export function showNetwork(place, tools, ref) {
  const { live, rename, offer, act } = tools;
  const [top, who, names, notes] = [h("div"), h("div"), h("div"), h("div")];
  morph(place, top, who, names, notes, eventsOf(live, "networks", ref));
  live.watch(() => get(path("networks", ref)), (network) => {
    rename(fullName(network), badge(network.state));
    offer(network.state === "delete-wait" && mayManage(network) && action("Keep this network", () => act(
      () => call("POST", path("networks", network.uuid, "undelete")),
      `Cancelled the deletion of network ${network.name}`), { class: "main" }),
    menu(menuItems(network, tools)));
    if (network.provide_dns && !names.hasChildNodes()) names.append(dnsRecordsOf(tools, network.uuid));
    const reach = network.provide_nat ? network.reachable : !network.bridge && [];
    morph(top, h("section", { class: "card" }, h("h2", null, "Details"),
      facts([["Waits for", users(network)], ["Subnet", network.netblock], ["IPv6 subnet", network.netblock6],
        ["Services", services(network) || "none"], ["Router", network.router], ["DNS server", network.dns_server],
        ["May reach outside", reachInWords(reach)], ["Limited by", limitsOfReach(network)],
        ["Outside address", network.floating_gateway],
        ["Addresses of guests", network.range ? h("span", { class: "line" }, network.range, network.any_address && ", or any from the LAN")
          : network.any_address ? "any" : null],
        ["Isolated", network.isolated ? "guests cannot reach each other" : null],
        ["Namespace", network.namespace], ["VXLAN", network.bridge ? null : network.vxid]]),
      h("p", { class: "none" }, copyable(network.uuid, "the UUID"))));
    morph(notes, metadataOf(tools, ["networks", network.uuid], network));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));
  const look = () => Promise.all([get(path("networks", ref, "addresses")), get(path("networks", ref, "interfaces")), getAll("/instances")]);
  live.watch(look, (found) => morph(who, addressesOf(...found)), () => morph(who));
}

function addressesOf(addresses, interfaces, instances) {
  const called = new Map(instances.map((one) => [one.uuid, one.name]));
  const ofGroups = Map.groupBy(instances.flatMap((one) => one.group_ports ?? []), (port) => port.interface_uuid);
  const others = addresses.filter(({ address }) => !interfaces.some((nic) => nic.ipv4 === address || nic.floating === address));
  const userOf = ({ user: [kind, uuid], comment }) => (comment || link(called.get(uuid) ?? uuid, `${kind}s`, uuid));
  return [
    h("section", { class: "card" }, h("h2", null, "Instances"), table("Instances", [
      ["Instance", (nic) => link(called.get(nic.instance_uuid) ?? nic.instance_uuid, "instances", nic.instance_uuid)],
      ["Address", (nic) => [nic.ipv4 ?? "none", nic.ipv6 && h("div", null, nic.ipv6),
        publishedLines([...nic.published, ...ofGroups.get(nic.uuid) ?? []])]],
      ["Floating address", (nic) => floatingAddressOf(nic) ?? "none"],
      ["MAC", (nic) => h("code", null, nic.macaddr)],
    ], interfaces, (nic) => nic.uuid, "No instances on this network.")),
    h("section", { class: "card" }, h("h2", null, "Other addresses"), table("Other addresses", [
      ["Address", (one) => one.address], ["Kind", (one) => one.type], ["Use", userOf],
    ], others, (one) => one.address, "No other addresses.")),
  ];
}

async function remove(networks, { changed, say, go }) {
  if (networks.length === 0) return say("None of the selected networks can be deleted");
  const names = named(networks, "network");
  const waiting = [];
  const instances = await getAll("/instances");
  const inUse = networks.map((network) => {
    const its = instances.filter(({ interfaces }) => interfaces.some((nic) => nic.network_uuid === network.uuid));
    return its.length > 0 && h("span", { class: "line" }, `${fullName(network)} is used by ${its.map(fullName).join(", ")}.`);
  });
  const done = await confirm("Delete", names, [nameList(networks), inUse, inUse.some(Boolean)
    ? "These instances stay. No other can join, and the network is deleted with the last of them." : "No instance is affected."],
    forEach(networks, async ({ uuid }) => {
    const left = await call("DELETE", path("networks", uuid));
    if (left.state === "delete-wait") waiting.push(`Network ${left.name} will be deleted after ${users(left)}`);
  }));
  if (done && waiting.length === 0) go("networks");
  return done && changed(waiting.slice(0, 3).join(". ") || `Deleted ${names}`);
}
