// SPDX-License-Identifier: Apache-2.0
// Shows and asks which ports a floating address admits, and from which sources.

import { call, path } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { field, h } from "./dom.js";
import { asShown, askEdit, isEdited } from "./edits.js";
import { wrongField } from "./errors.js";

export const sourcesField = (sources) =>
  field("Allowed sources", "from", { autocomplete: "off", value: sources?.join(", "), placeholder: "all" },
    "Allow incoming connections only from these addresses and subnets, for example 203.0.113.0/24");

export const sourcesLoss = (sources) => sources && ` Its list of allowed sources will be deleted: ${sources.join(", ")}.`;

const portsField = (props) => field("Open ports", "ports", { autocomplete: "off", ...props },
  "The ports that accept connections, for example 22,443, 53/udp or 60000-61000. Enter all to open every port.");

/** The fields of a new floating address. */
export const floatingFields = () => [portsField({}), sourcesField(null)];

/** The node would open all ports for a request without them, because the original's clients send such requests. */
export function chosenPorts(elements) {
  const ports = elements.ports.value.trim();
  if (!ports) throw wrongField("ports", "Enter the ports to open at the floating address, for example 22,443, or all.");
  return ports;
}

export function admittedAt({ open_ports: ports, from }) {
  const open = ports ? `${/^[^,-]*$/.test(ports.join()) ? "port" : "ports"} ${ports.join(", ")}` : "all ports";
  return `${open} from ${from?.join(", ") ?? "anybody"}`;
}

/** Shows the floating address of `nic`, and below it what is open there. */
export const floatingAddressOf = (nic) => nic.floating &&
  [h("span", { class: "line figure" }, nic.floating), h("span", { class: "line none" }, admittedAt(nic))];

const float = (nic, request) => call("POST", path("interfaces", nic.uuid, "float"), request);

export async function addFloatingAddress(nic, { changed }) {
  const done = await ask("Add a floating address", [portsField({ autofocus: true }), sourcesField(null)], "Add", ({ elements }) =>
    float(nic, { ports: chosenPorts(elements), from: elements.from.value.trim() || undefined, expect: false }));
  if (done) changed("Added a floating address");
}

export async function removeFloatingAddress(nic, { changed }) {
  const loss = [`It admits ${admittedAt(nic)}. You may not get the same address again.`, sourcesLoss(nic.from)];
  const done = await confirm("Remove", `the floating address ${nic.floating}`, loss,
    () => call("POST", path("interfaces", nic.uuid, "defloat")));
  if (done) changed(`Released floating address ${nic.floating}`);
}

/** Asks which ports are to be open at the floating address of `nic`, and to whom. For a group, `name` and `send` are its own. */
export async function askOpenPorts(nic, { changed }, name = nic.floating,
  send = (changes) => float(nic, { ...changes, expect: { ports: nic.open_ports, ...asShown(nic, "from") } })) {
  const fields = [portsField({ autofocus: true, value: nic.open_ports?.join(", ") ?? "all" }), sourcesField(nic.from)];
  const done = await askEdit(`Open ports of ${name}`, fields, "Save", ({ elements }) => send({
    ports: isEdited(elements.ports) ? chosenPorts(elements) : undefined,
    from: isEdited(elements.from) ? elements.from.value.trim() || "all" : undefined,
  }));
  if (done) changed(`Updated the open ports of ${name}`);
}
