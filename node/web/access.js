// SPDX-License-Identifier: Apache-2.0
// How far the boot of an instance is, and how to log in to it.

import { hasReadyAgent, shellQuoted } from "./agent.js";
import { progressOf } from "./artifacts.js";
import { action } from "./controls.js";
import { copyable, facts, h, stepList } from "./dom.js";
import { fullName } from "./list.js";
import { askNewPassword } from "./password.js";
import { session } from "./session.js";

const STEPS = ["Getting the image", "Starting the machine", "Booting", "Ready"];

// The node gives these verdicts on a boot.
const VERDICTS = {
  silent: ["notice", "This boot has printed nothing to the console. Take a screenshot to see why."],
  panicked: ["problem", "The guest had a kernel panic. Read the console output, then force a reboot."],
};

export const isBooting = ({ status, login, has_agent: hasAgent }) =>
  status === "starting" || (status === "running" && hasAgent && login?.boot !== "complete");

/** A cause begins with its nodes: "n1, n2: overloaded". */
const isSlowNode = (node, notices) => notices.some(({ name, causes }) =>
  ["Overloaded", "DiskSlow"].includes(name) && causes.some((cause) => cause.split(": ")[0].split(", ").includes(node)));

/** `fetched` are the artifacts that the instance waits for. Nothing is shown once the boot has succeeded. */
export function bootOf(instance, fetched, notices) {
  const boot = instance.login?.boot ?? "unknown";
  const isStarting = instance.status === "starting";
  if (instance.status === "running" && boot === "stopping") return h("p", { class: "card", key: "stop" }, "The guest is shutting down.");
  if (Object.hasOwn(VERDICTS, boot)) return h("p", { class: VERDICTS[boot][0], key: "verdict", role: "status" }, VERDICTS[boot][1]);
  const error = instance.login?.error;
  if (error) return h("p", { class: "problem", key: "verdict", role: "status" }, `cloud-init failed: ${error}`);
  if (!isBooting(instance)) return null;
  const isSlow = isSlowNode(instance.node, notices);
  const present = isStarting ? Number(fetched.length === 0) : 2;
  return h("section", { class: "card", key: "boot", "aria-label": "Progress of the boot" },
    stepList(STEPS, present),
    fetched.map(progressOf),
    isSlow && h("p", { class: "notice" }, `Node ${instance.node} is overloaded, so the boot may take many minutes.`),
    !isStarting && !isSlow && h("p", { class: "none" }, boot === "configuring" ? "cloud-init is setting up the user and the network."
      : "No status from the guest yet. Images without cloud-init never report one; check the console."));
}

/** Only cloud-init takes the password, and it would have started the agent. */
const hasIgnoredPassword = ({ has_agent: hasAgent, login, agent_state: agent }) =>
  hasAgent && login?.boot === "complete" && !login.from_agent && !agent.startsWith("ready");

function isSsh(entry) {
  const [range, protocol] = String(entry).split("/");
  const [first, last = first] = range.split("-").map(Number);
  return first <= 22 && last >= 22 && protocol !== "udp";
}

export function accessTo(instance, tools) {
  if (!["starting", "running", "paused", "off"].includes(instance.status)) return null;
  const floating = instance.interfaces.find((nic) => nic.floating && (nic.open_ports ?? [22]).some(isSsh))?.floating;
  const hasSsh = (instance.ssh_key || instance.agent_state.startsWith("ready")) && instance.interfaces.some((nic) => nic.ipv4);
  const user = instance.login?.user;
  const password = !hasIgnoredPassword(instance) && session.passwords.get(instance.uuid)?.text;
  return h("section", { class: "card", key: "access" }, h("h2", null, "Log in"),
    hasReadyAgent(instance) && action("New password", () => askNewPassword(instance, tools),
      { class: password || instance.has_password || instance.ssh_key ? "quiet" : "quiet main" }),
    facts([
      ["User", user ? copyable(user, "the user") : h("span", { class: "none" }, "not reported yet")],
      ["Password", password ? copyable(password, "the password") : null],
      ["With sf", hasSsh ? copyable(`sf ssh ${shellQuoted(fullName(instance))}`) : null],
      ["With ssh", instance.ssh_key && floating && user ? copyable(`ssh ${user}@${floating}`) : null],
    ]),
    h("p", { class: "none" }, adviceFor(instance, password)));
}

function adviceFor(instance, password) {
  if (password) return "Save this console password now. It is not shown again after you reload the page.";
  if (instance.has_password && hasIgnoredPassword(instance)) return "The image has no cloud-init, so only its built-in password works.";
  if (instance.has_password && !session.mayChange) return "The password was shown only once, to the instance's creator.";
  if (instance.has_password) return "The password is no longer available. You can reset it while the instance is running.";
  if (session.mayChange && hasReadyAgent(instance)) return "To log in at the console, click New password.";
  if (session.mayChange && instance.has_agent) return "After the instance boots, click New password to get a console password.";
  return "This instance was created without a console password.";
}
