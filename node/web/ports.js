// SPDX-License-Identifier: Apache-2.0
// The ports by which others reach an instance.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { copyButton, field, h, loading, morph, table, tick } from "./dom.js";
import { asShown, askEdit } from "./edits.js";
import { wrongField } from "./errors.js";
import { sourcesField } from "./floating.js";

const PORT = { type: "number", min: 1, max: 65535 };
const PROTOCOLS = [["both", "TCP and UDP"], ["tcp", "TCP"], ["udp", "UDP"]];
const HTTPS_PORTS = [443, 8443];
// These are the ports of SSH, mail, DNS, databases and remote desktops.
const NO_WEB_PORTS = [22, 25, 53, 143, 465, 587, 993, 3306, 3389, 5432, 5900, 6379];

const withPort = (address, port) => (address.includes(":") ? `[${address}]:${port}` : `${address}:${port}`);

const restricted = (at) => at.replace(/ports$/, "restricted-ports");

/** Shows where a published port is reached. It is a link, unless a browser is known to be of no use there. */
export function portLink(address, { port, to, protocol }) {
  const place = withPort(address ?? "", port) + (protocol ? `/${protocol}` : "");
  if (!address || protocol === "udp" || NO_WEB_PORTS.includes(to)) return place;
  const scheme = HTTPS_PORTS.includes(to) || HTTPS_PORTS.includes(port) ? "https" : "http";
  return h("a", { href: `${scheme}://${withPort(address, port)}/`, target: "_blank", rel: "noreferrer" }, place);
}

/** A section that keeps up with the published ports of instance `ref`. */
export function publishedPortsOf(tools, ref) {
  const { live, act } = tools;
  const section = h("section", { class: "card" }, loading());
  const at = path("instances", ref, "ports");
  live.watch(() => get(at), (ports) => morph(section, h("h2", null, "Published ports"),
    action("Publish a port", () => publish(at, tools), { class: "quiet" }),
    table("Published ports", [
      ["Reached at", (one) => (one.public_addresses ?? [one]).map(({ address }) =>
        h("span", { class: "line copyable" }, portLink(address, one), " ",
          copyButton("Copy", withPort(address, one.port),
            { class: "quiet", "aria-label": `Copy ${withPort(address, one.port)}` })))],
      ["Forwards to port", (one) => one.to],
      ["Allowed sources", (one) => one.from?.join(", ") ?? "all"],
      ["", (one) => h("span", { class: "actions" }, sourcesAction(at, one, tools),
        action("Close", () => act(() => call("DELETE", `${at}/${one.port}`), `Closed port ${one.port}`),
          { class: "quiet", "aria-label": `Close port ${one.port}` }))],
    ], ports, (one) => `${one.interface_uuid} ${one.port}`, "A published port lets others reach a service on the instance.")),
  () => morph(section));
  return section;
}

/** A button that asks who may connect to a port that is published at this path. */
export function sourcesAction(at, published, { changed }) {
  const { port, from, network_uuid: network } = published;
  const expect = asShown(published, "to", "protocol", "public", "from");
  const change = async () => await askEdit(`Who may connect to port ${port}`, sourcesField(from), "Save",
    ({ elements }) => call("POST", restricted(at), { port, network, from: elements.from.value.trim() || "all", expect })) &&
      changed(`Updated the sources of port ${port}`);
  return action("Sources", change, { class: "quiet", "aria-label": `Sources of port ${port}` });
}

/** Asks for a port, and publishes it at this path. */
export async function publish(at, { changed }) {
  const fields = [field("Port", "port", { ...PORT, required: true, autofocus: true }, "The port that clients connect to"),
    field("Port of the instance", "to", PORT, "Leave empty to use the same port"),
    field("Protocol", "protocol", { tag: "select", options: PROTOCOLS.map(([value, name]) => h("option", { value }, name)) }),
    tick("Public: each node forwards it from its own address", "public", false), sourcesField(null)];
  let port = 0;
  const done = await ask("Publish a port", fields, "Publish", async ({ elements }) => {
    port = Number(elements.port.value);
    const [from, isPublic] = [elements.from.value.trim(), elements.public.checked];
    const request = { port, to: Number(elements.to.value) || null, protocol: elements.protocol.value, expect: false };
    const sent = from ? call("POST", restricted(at), { ...request, public: isPublic, from })
      : call("POST", isPublic ? at.replace(/ports$/, "public-ports") : at, request);
    await sent.catch((error) => {
      if (error.field !== "expect") throw error;
      throw wrongField("port", `Port ${port} is already published. Close it first, also to add a protocol, or change its sources.`);
    });
  });
  if (done) changed(`Published port ${port}`);
}
