// SPDX-License-Identifier: Apache-2.0
// The ports by which others reach an instance.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { copyButton, field, h, link, table, tick } from "./dom.js";
import { asShown, askEdit } from "./edits.js";
import { wrongField } from "./errors.js";
import { sourcesField, sourcesLoss } from "./floating.js";

const PORT = { type: "number", min: 1, max: 65535 };
const PROTOCOLS = [["both", "TCP and UDP"], ["tcp", "TCP"], ["udp", "UDP"]];
const HTTPS_PORTS = [443, 8443];
// These are the ports of SSH, mail, DNS, databases and remote desktops.
const NO_WEB_PORTS = [22, 25, 53, 143, 465, 587, 993, 3306, 3389, 5432, 5900, 6379];

/** Returns the number of a published port, or its range. */
export const numbersOf = ({ port, last_port: last }) => (last ? `${port}-${last}` : `${port}`);
export const targetOf = (one) => (one.last_port ? numbersOf(one) : one.to);

/** Shows the published `ports` of an interface below its address, and who may connect to them. */
export const publishedLines = (ports) => ports.map((one) => h("span", { class: "line none" },
  `published ${numbersOf(one)}${one.protocol ? `/${one.protocol}` : ""} from ${one.from?.join(", ") ?? "anybody"}`));

const withPort = (address, port) => (address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`);

/** Shows where a published port is reached. It is a link, unless a browser is known to be of no use there. */
export function portLink(address, published) {
  const { port, to, protocol } = published;
  const place = withPort(address ?? "", numbersOf(published)) + (protocol ? `/${protocol}` : "");
  if (!address || protocol === "udp" || published.last_port || NO_WEB_PORTS.includes(to)) return place;
  const scheme = HTTPS_PORTS.includes(to) || HTTPS_PORTS.includes(port) ? "https" : "http";
  return h("a", { href: `${scheme}://${withPort(address, port)}/`, target: "_blank", rel: "noreferrer" }, place);
}

/**
 * Returns the card with the published `ports` of `instance`, and those of its group. `networks` are those on which it can
 * publish. If there are several, each row names its own.
 */
export function publishedPortsOf(instance, ports, networks, tools) {
  const at = path("instances", instance.uuid, "ports");
  const networkOf = (one) => networks.length > 1 && networks.find(({ uuid }) => uuid === one.network_uuid)?.name;
  return h("section", { class: "card", key: "ports" }, h("h2", null, "Published ports"),
    action("Publish a port", () => publish(at, tools, networks), { class: "quiet" }),
    table("Published ports", [
      ["Reached at", (one) => (one.public_addresses ?? [one]).map(({ address }) =>
        h("span", { class: "line copyable" }, portLink(address, one), " ",
          copyButton("Copy", withPort(address, numbersOf(one)),
            { class: "quiet", "aria-label": `Copy ${withPort(address, numbersOf(one))}` })))],
      networks.length > 1 && ["Network", networkOf],
      ["Forwards to port", targetOf],
      ["Allowed sources", (one) => one.from?.join(", ") ?? "all"],
      ["", (one) => h("span", { class: "actions" },
        ports.includes(one) ? portActions(at, one, tools, networkOf(one)) : link("Published by its group", "groups", instance.group_uuid))],
    ].filter(Boolean), [...ports, ...instance.group_ports ?? []], (one) => `${one.interface_uuid} ${one.port}`,
    "A published port lets others reach a service on the instance."));
}

/** Returns the buttons of a port that is published at the path `at`. `networkName` tells it from others with its number. */
export function portActions(at, published, { changed }, networkName) {
  const { port, last_port: lastPort, from, network_uuid: network } = published;
  const name = `port ${numbersOf(published)}${networkName ? ` on ${networkName}` : ""}`;
  const expect = asShown(published, "to", "protocol", "public", "from");
  const change = async () => await askEdit(`Who may connect to ${name}`, sourcesField(from), "Save",
    ({ elements }) => call("POST", at, { port, last_port: lastPort, network, from: elements.from.value.trim() || "all", expect })) &&
      changed(`Updated the sources of ${name}`);
  const close = async () => await confirm("Close", name, ["It will accept no more connections.", sourcesLoss(from)],
    () => call("DELETE", `${at}/${numbersOf(published)}`, { network })) && changed(`Closed ${name}`);
  return [action("Sources", change, { class: "quiet", "aria-label": `Sources of ${name}` }),
    action("Close", close, { class: "quiet", "aria-label": `Close ${name}` })];
}

/** Asks for a port, and publishes it at this path, on one of the `networks` if they are given. */
export async function publish(at, { changed }, networks = []) {
  const fields = [field("Port", "port", { ...PORT, required: true, autofocus: true }, "The port that clients connect to"),
    networks.length > 1 &&
      field("Network", "network", { tag: "select", options: networks.map(({ uuid, name }) => h("option", { value: uuid }, name)) }),
    field("Last port", "last_port", PORT, "To publish a range, whose ports keep their numbers"),
    field("Port of the instance", "to", PORT, "Leave empty to use the same port"),
    field("Protocol", "protocol", { tag: "select", options: PROTOCOLS.map(([value, name]) => h("option", { value }, name)) }),
    tick("Public: each node forwards it from its own address", "public", false), sourcesField(null)];
  let port = "";
  const done = await ask("Publish a port", fields, "Publish", async ({ elements }) => {
    const range = { port: Number(elements.port.value), last_port: Number(elements.last_port.value) || undefined };
    port = numbersOf(range);
    const request = { ...range, to: Number(elements.to.value) || null, protocol: elements.protocol.value, network: elements.network?.value,
      public: elements.public.checked, from: elements.from.value.trim() || null, expect: false };
    await call("POST", at, request).catch((error) => {
      if (error.field !== "expect") throw error;
      throw wrongField("port", `Port ${port} is already published. Close it first, also to add a protocol, or change its sources.`);
    });
  });
  if (done) changed(`Published port ${port}`);
}
