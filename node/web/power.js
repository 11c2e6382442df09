// SPDX-License-Identifier: Apache-2.0
// These actions apply to one instance in its view or its row, or to several in a list.

import { hasReadyAgent } from "./agent.js";
import { call, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { field, h, link } from "./dom.js";
import { forEach, nameList, named } from "./list.js";
import { askNewPassword } from "./password.js";
import { askRebuild, askUndo } from "./rebuild.js";
import { session } from "./session.js";

const UNSAVED = "Data that the guest has not written to its disks yet is lost.";
const isBuilt = (one) => one.power_state !== "initial" && !["deleting", "deleted"].includes(one.status);
const isOn = (one) => ["running", "paused"].includes(one.status);
const isReplaceable = (one) => !one.group_uuid && !["starting", "deleting", "deleted"].includes(one.status);

// `fits` says which instances can take the action. An action with a `loss` asks first, and a `question` makes its own calls.
const ACTIONS = {
  start: { text: "Start", verb: "poweron", done: "Starting", fits: (one) => isBuilt(one) && !isOn(one) },
  stop: { text: "Shut down", verb: "poweroffsoft", done: "Shutting down", fits: (one) => one.status === "running" },
  resume: { text: "Resume", verb: "unpause", done: "Resumed", fits: (one) => one.status === "paused" },
  reboot: { text: "Reboot", verb: "rebootsoft", done: "Rebooting", fits: (one) => one.status === "running" },
  pause: { text: "Pause", verb: "pause", done: "Paused", fits: (one) => one.status === "running" },
  off: { text: "Power off", verb: "poweroff", done: "Powered off", fits: isOn, loss: `This is like pulling the plug. ${UNSAVED}` },
  reset: { text: "Force a reboot", verb: "reboothard", done: "Rebooting", fits: (one) => one.status === "running",
    loss: `This is like pressing the reset button. ${UNSAVED}` },
  rebuild: { text: "Rebuild", done: "Rebuilding", fits: isReplaceable, question: askRebuild },
  undo: { text: "Undo the rebuild", done: "Bringing back", fits: (one) => isReplaceable(one) && one.undo_until, question: askUndo },
  remove: { text: "Delete", done: "Deleting", fits: (one) => !["deleting", "deleted"].includes(one.status),
    loss: "All data on the disks is lost. Only a snapshot can bring it back." },
};

const send = ({ verb }, { uuid }) => (verb ? call("POST", path("instances", uuid, verb)) : call("DELETE", path("instances", uuid)));

async function perform(chosen, instances, { act, changed, say }) {
  const fitting = instances.filter(chosen.fits);
  if (fitting.length === 0) return say(`${chosen.text} is not possible for any of these`);
  const names = named(fitting, "instance");
  if (chosen.question) return await chosen.question(fitting) && changed(`${chosen.done} ${names}`);
  const run = forEach(fitting, (one) => send(chosen, one));
  if (!chosen.loss) return act(run, `${chosen.done} ${names}`);
  return await confirm(chosen.text, names, [nameList(fitting), chosen.loss], run) && changed(`${chosen.done} ${names}`);
}

function buttonsFor(names, instance, tools, props) {
  return names.map((name) => ACTIONS[name]).filter(({ fits }) => fits(instance)).map((one) =>
    action(one.text, () => perform(one, [instance], tools), { class: (one.loss || one.question) && "danger", ...props }));
}

/** Returns the button that starts or stops `instance`. It is the main one if the instance does not run. */
export const powerButton = (instance, tools, isMain = instance.status !== "running") =>
  buttonsFor(["start", "stop", "resume"], instance, tools, { class: isMain && "main" });

/** Returns the items of the menu of `instance`. In a list, they include its power button. */
export function menuItems(instance, tools, inList = false) {
  return [
    ...buttonsFor([...inList ? ["start", "stop", "resume"] : [], "reboot", "pause"], instance, tools),
    hasReadyAgent(instance) && action("New password", () => askNewPassword(instance, tools)),
    session.mayChange && isBuilt(instance) && link("Snapshots", "instances", instance.uuid, "snapshots"),
    session.mayChange && isBuilt(instance) && isReplaceable(instance) && link("Resize", "instances", instance.uuid, "resize"),
    ACTIONS.remove.fits(instance) && action("Delete later", () => askEnd(instance, tools)),
    ...buttonsFor(["off", "reset", "rebuild", "undo", "remove"], instance, tools),
  ];
}

/** Returns the actions for several rows of a list. */
export const actionsForSeveral = (tools) => ["start", "stop", "rebuild", "remove"].map((name) =>
  [ACTIONS[name].text, (instances) => perform(ACTIONS[name], instances, tools)]);

/** Returns a link to the `part` "console" or "screen", if the instance is on and the key may use it. */
export function streamLink(text, part, instance, props) {
  return session.mayChange && isOn(instance) && h("a", { key: part, href: `#${path("instances", instance.uuid, part)}`, ...props }, text);
}

async function askEnd({ name, uuid }, { changed }) {
  const hours = field("Hours from now", "hours", { type: "number", min: 0, step: "any", autofocus: true, placeholder: "never" });
  const done = await ask(`Delete ${name} later`, hours, "Save", ({ elements }) =>
    call("POST", path("instances", uuid, "deleteafter"), { delete_after: Math.round(elements.hours.value * 3600) || null }));
  if (done) changed(`The deadline of ${name} is saved`);
}
