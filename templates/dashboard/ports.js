// SPDX-License-Identifier: Apache-2.0
// The ports by which others reach an instance.

import { call, get, path } from "./api.js";
import { ask } from "./dialog.js";
import { button, copyable, field, h, morph, table, tick } from "./dom.js";

const PORT = { type: "number", min: 1, max: 65535 };

/** A section that keeps up with the published ports of instance `ref`. */
export function publishedPortsOf({ live, act }, ref) {
  const section = h("section");
  const at = path("instances", ref, "ports");
  live.watch(() => get(at), (ports) => morph(section, h("h2", null, "Published ports"),
    table("Published ports", [
      ["Reached at", (one) => (one.public_addresses ?? [one]).map(({ address }) =>
        h("span", { class: "line" }, copyable(`${address}:${one.port}`)))],
      ["Leads to port", (one) => one.to],
      ["", (one) => button("Close", () => act(() => call("DELETE", `${at}/${one.port}`), `Port ${one.port} is closed`),
        { class: "quiet", "aria-label": `Close port ${one.port}` })],
    ], ports, (one) => `${one.interface_uuid} ${one.port}`, "None. They need no address of their own."),
    button("Publish a port", () => publish(at, act), { class: "quiet" })), () => morph(section));
  return section;
}

/** Asks for a port, and publishes it at this path. */
export async function publish(at, act) {
  const fields = [field("Port", "port", { ...PORT, required: true, autofocus: true }, "That others use, for TCP and UDP"),
    field("Port of the instance", "to", PORT, "If it is another one"),
    tick("Public: each node answers it at its own address", "public", false)];
  let port = 0;
  const done = await ask("Publish a port", fields, "Publish", ({ elements }) => {
    port = Number(elements.port.value);
    const route = elements.public.checked ? at.replace(/ports$/, "public-ports") : at;
    return call("POST", route, { port, to: Number(elements.to.value) || null });
  });
  if (done) act(async () => {}, `Port ${port} is published`);
}

/** Asks which ports are to be open at the floating address of `nic`. */
export async function openPorts(nic, act) {
  const ports = field("Ports", "ports", { autocomplete: "off", autofocus: true, value: nic.open_ports?.join(", "), placeholder: "all" },
    "Only these let connections in, like 22, 443");
  const done = await ask(`Open ports of ${nic.floating}`, ports, "Save", ({ elements }) => {
    const chosen = elements.ports.value.split(/[\s,]+/).filter(Boolean);
    return call("POST", path("interfaces", nic.uuid, "float"), { ports: chosen.length > 0 ? chosen : "all" });
  });
  if (done) act(async () => {}, "The open ports are saved");
}
