// SPDX-License-Identifier: Apache-2.0
// These actions apply to one instance in its view or its row, or to several in a list.

import { hasReadyAgent } from "./agent.js";
import { call, path } from "./api.js";
import { forEach, INSTANCE_STATES, showResults } from "./bulk.js";
import { action } from "./controls.js";
import { askDeadline } from "./deadline.js";
import { confirm, withProgress } from "./dialog.js";
import { duration, h, link } from "./dom.js";
import { askUpload } from "./hand_out.js";
import { bringBackButton } from "./kept_disks.js";
import { nameList, named } from "./list.js";
import { countdown } from "./live_time.js";
import { askTags } from "./metadata.js";
import { askNewPassword } from "./password.js";
import { askRebuild, askUndo } from "./rebuild.js";
import { askResize } from "./resize.js";
import { session } from "./session.js";
import { askSnapshots, SNAPSHOT_STATES } from "./snapshots.js";

const UNSAVED = "Any data that the guest has not yet written to disk will be lost.";
const isBuilt = (one) => one.power_state !== "initial" && !["deleting", "deleted"].includes(one.status);
const isOn = (one) => ["running", "paused"].includes(one.status);
const isReplaceable = (one) => !one.group_uuid && !["starting", "deleting", "deleted"].includes(one.status);

/** Asks the node whether it would keep the disks. Without its response, the question promises nothing. */
async function lossOfDeletion(instances) {
  const steps = instances.map(({ uuid }) => ({ kind: "instance", uuid }));
  const outcomes = await call("POST", "/dry-run", { steps }).catch(() => null);
  if (!outcomes) return "The data on the disks may be lost for good.";
  const kept = outcomes.filter((one) => one.undo_seconds > 0);
  if (kept.length === 0) return "All data on the disks will be lost. It can only be restored from a snapshot.";
  const lost = outcomes.filter((one) => !kept.includes(one)).map(({ step }) => instances[step]);
  return [`The disks are kept for up to ${duration(kept[0].undo_seconds)}. Until then, you can bring them back from the Deleted view.`,
    lost.length > 0 && ` This does not apply to ${named(lost, "instance")}, whose data will be lost.`];
}

// `fits` says which instances can take the action, and `needs` says so in words where the state does not. An action with a
// `loss` asks first. A `question` makes its own calls, and returns the results of forEach(). `states` are for showResults().
const ACTIONS = {
  start: { text: "Start", verb: "poweron", done: "Starting", fits: (one) => isBuilt(one) && !isOn(one) },
  keep: { text: "Keep running", verb: "poweron", done: "Postponed the stop of", fits: (one) => one.status === "running" && one.stop_at },
  stop: { text: "Shut down", verb: "poweroffsoft", done: "Shutting down", fits: (one) => one.status === "running",
    states: { ...INSTANCE_STATES, pendingIn: (one) => isOn(one) && "still running" } },
  resume: { text: "Resume", verb: "unpause", done: "Resumed", fits: (one) => one.status === "paused" },
  reboot: { text: "Reboot", verb: "rebootsoft", done: "Rebooting", fits: (one) => one.status === "running" },
  pause: { text: "Pause", verb: "pause", done: "Paused", fits: (one) => one.status === "running" },
  off: { text: "Power off", verb: "poweroff", done: "Powered off", fits: isOn, loss: `This is like pulling the plug. ${UNSAVED}` },
  reset: { text: "Force a reboot", verb: "reboothard", done: "Rebooting", fits: (one) => one.status === "running",
    loss: `This is like pressing the reset button. ${UNSAVED}` },
  rebuild: { text: "Rebuild", done: "Rebuilding", fits: isReplaceable, question: askRebuild,
    needs: "a fully created instance that is not in a group" },
  snapshot: { text: "Snapshot", done: "Taking a snapshot of", fits: isBuilt, question: askSnapshots, states: SNAPSHOT_STATES },
  upload: { text: "Upload", done: "Uploaded to", fits: (one) => hasReadyAgent(one) && !one.windows, question: askUpload,
    needs: "a running Linux guest with the agent", states: {} },
  undo: { text: "Undo the rebuild", done: "Undoing the rebuild of", fits: (one) => isReplaceable(one) && one.undo_until,
    question: askUndo },
  remove: { text: "Delete", done: "Deleting", fits: (one) => !["deleting", "deleted"].includes(one.status),
    loss: lossOfDeletion },
};

const send = ({ verb }, { uuid }) => (verb ? call("POST", path("instances", uuid, verb)) : call("DELETE", path("instances", uuid)));

async function perform(chosen, instances, tools) {
  const { act, changed, say, live } = tools;
  const fitting = instances.filter(chosen.fits);
  const why = chosen.needs && `requires ${chosen.needs}`;
  if (fitting.length === 0) return say(`${chosen.text} is not available for the selected instances${why ? `: ${why}` : ""}`);
  const done = `${chosen.done} ${named(fitting, "instance")}`;
  if (instances.length === 1 && !chosen.question && !chosen.loss) return act(() => send(chosen, fitting[0]), done);
  const results = await (chosen.question?.(fitting) ?? sendToAll(chosen, fitting));
  if (!results) return undefined;
  const kept = chosen === ACTIONS.remove ? results.map(({ made }) => made).filter((one) => one.undo_until) : [];
  const undo = kept.length > 0 && bringBackButton(kept, tools);
  if (instances.length === 1) return changed(done, undo);
  live.refresh();
  const skipped = instances.filter((one) => !fitting.includes(one)).map((item) => ({ item, why }));
  return showResults(chosen.text, [...results, ...skipped], chosen.states ?? INSTANCE_STATES, undo);
}

async function sendToAll(chosen, instances) {
  const run = forEach(instances, (one) => send(chosen, one));
  const names = named(instances, "instance");
  if (chosen.loss) {
    const loss = chosen.loss instanceof Function ? await chosen.loss(instances) : chosen.loss;
    return await confirm(chosen.text, names, [nameList(instances), loss], run) && run.results;
  }
  // The results have the errors.
  await withProgress(`${chosen.done} ${names}`, ({ signal, report }) => run(null, signal, report).catch(() => {}));
  return run.results;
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
    ...buttonsFor([...inList ? ["start", "keep", "stop", "resume"] : [], "reboot", "pause"], instance, tools),
    hasReadyAgent(instance) && action("New password", () => askNewPassword(instance, tools)),
    session.mayChange && isBuilt(instance) && link("Snapshots", "instances", instance.uuid, "snapshots"),
    isBuilt(instance) && isReplaceable(instance) && action("Resize", () => askResize(instance, tools)),
    ACTIONS.remove.fits(instance) && action("Tags", () => askTags(instance, tools)),
    ACTIONS.remove.fits(instance) && action("Delete later", () => askDeadline(instance, tools)),
    ...buttonsFor(["off", "reset", "rebuild", "undo", "remove"], instance, tools),
  ];
}

/** Returns the actions for several rows of a list. */
export const actionsForSeveral = (tools) => ["start", "keep", "stop", "off", "snapshot", "upload", "rebuild", "remove"].map((name) =>
  [ACTIONS[name].text, (instances) => perform(ACTIONS[name], instances, tools), name === "keep" ? ACTIONS.keep.fits : undefined]);

/** Returns the time until the instance is stopped, with the button that postpones that. */
export const stopNotice = (instance, tools, props) => instance.stop_at && h("p", { key: "stop", ...props },
  h("span", null, "This instance stops ", countdown(instance.stop_at), ". Its disks are kept."), " ",
  buttonsFor(["keep"], instance, tools, { class: "quiet" }));

/** Returns a link to the `part` "console" or "screen", if the instance is on and the key may use it. */
export function streamLink(text, part, instance, props) {
  return session.mayChange && isOn(instance) && h("a", { key: part, href: `#${path("instances", instance.uuid, part)}`, ...props }, text);
}
