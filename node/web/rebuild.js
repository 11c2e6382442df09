// SPDX-License-Identifier: Apache-2.0
// These questions replace an instance: with fresh disks, with those of a snapshot, or with those from before.

import { call, dryRun, get, path } from "./api.js";
import { ask } from "./dialog.js";
import { bytes, field, h, plural, time } from "./dom.js";
import { forEach, named } from "./list.js";
import { session } from "./session.js";

const UNITS = [[86400, "day"], [3600, "hour"], [60, "minute"]];
let isAsking = false; // A second click during the dry run must not open a second question.

/** A rebuilt instance has a new UUID, but its password and its view stay. */
export function followRebuild(before, after) {
  if (session.passwords.has(before)) session.passwords.set(after, session.passwords.get(before));
  if (location.hash.startsWith(`#${path("instances", before)}`)) location.replace(`#${path("instances", after)}`);
}

function duration(seconds) {
  const [length, unit] = UNITS.find(([one]) => seconds >= one) ?? [1, "second"];
  return plural(Math.max(0, Math.floor(seconds / length)), unit);
}

async function tryOut(verb, { uuid }, body) {
  try {
    return await dryRun(path("instances", uuid, verb), body);
  } catch (error) {
    // A cluster with old nodes rebuilds, but makes no dry run of that.
    return { warnings: [], error: verb === "rebuild" && error.reason === "upgrade_needed" ? null : error };
  }
}

/** Says what becomes of the present disks. */
function fateOf(verb, trials) {
  const withDisks = trials.filter(({ change }) => change?.keeps_old_disks !== undefined);
  if (withDisks.length === 0) return null;
  const seconds = Math.min(...withDisks.map(({ change }) => change.undo_seconds ?? 0));
  const endsEarlier = verb !== "undo" && withDisks.some(({ instance }) => instance.undo_until);
  return h("p", null, seconds > 0 ? `Undo brings the present disks back for up to ${duration(seconds)}.` : "This cannot be undone.",
    endsEarlier && " The disks from before the last rebuild are deleted for good.");
}

/** Asks with the warnings of the dry runs. A warning that comes later, as for another size, needs a second click. */
async function askToReplace({ verb, title, button, content, bodyOf = () => ({}) }, instances) {
  if (isAsking) return false;
  isAsking = true;
  const trials = [];
  for (const instance of instances) trials.push({ instance, ...await tryOut(verb, instance, bodyOf({})) });
  isAsking = false;
  const shown = new Set(trials.flatMap(({ warnings }) => warnings));
  const refusals = trials.filter(({ error }) => error).map(({ instance, error }) => `${instance.name}: ${error.message}`);
  let body;
  const replace = async (instance) => {
    const { warnings, error } = await tryOut(verb, instance, body);
    if (error) throw error;
    const unseen = warnings.filter((one) => !shown.has(one));
    for (const one of unseen) shown.add(one);
    if (unseen.length > 0) throw new Error(`${unseen.join(" ")} Click ${button} again to go on.`);
    followRebuild(instance.uuid, (await call("POST", path("instances", instance.uuid, verb), body)).uuid);
  };
  const run = instances.length === 1 ? () => replace(instances[0]) : forEach(instances, replace);
  const problems = [...shown, ...refusals].map((text) => h("p", { class: "problem" }, text));
  return ask(title, [content, fateOf(verb, trials), problems], button, ({ elements }) => {
    body = bodyOf(elements);
    return run();
  }, true);
}

export function askRebuild(instances) {
  return askToReplace({ verb: "rebuild", title: `Rebuild ${named(instances, "instance")}?`, button: "Rebuild", content: [
    h("p", null, "All data on the disks is lost, and they are made from the image again. The name, the addresses and the password stay."),
    h("p", null, "To keep the data, take a snapshot in the tab Disks. Restore then also changes the sizes.")] }, instances);
}

export function askUndo(instances) {
  return askToReplace({ verb: "undo", title: `Undo the rebuild of ${named(instances, "instance")}?`, button: "Undo",
    content: h("p", null, "It gets the disks and settings from before its last rebuild.") }, instances);
}

export async function askRestore(uuid, snapshot) {
  const instance = await get(path("instances", uuid));
  const size = snapshot.disks[0].disk_size;
  const content = [
    h("p", null, `The snapshot is ${duration(Date.now() / 1000 - snapshot.created_at)} old (`, time(snapshot.created_at), "). ",
      snapshot.has_run_since ? "The guest has run since, and loses what it wrote." : "The guest has not run since."),
    field("CPUs", "cpus", { type: "number", required: true, min: 1, max: 1024, value: instance.cpus }),
    field("Memory in MiB", "memory", { type: "number", required: true, min: 16, value: instance.memory }),
    field("First disk in GB", "disk_size", { type: "number", min: Math.ceil(size / 2 ** 30) },
      `If it is empty, the disk has ${bytes(size)}, as in the snapshot`),
    (session.isAdmin || instance.requested_placement) &&
      field("Node", "placed_on", { autocomplete: "off", placeholder: instance.requested_placement ?? "any" })];
  const numberIn = (control) => Number(control?.value) || null;
  const bodyOf = (elements) => ({ snapshot: snapshot.name, cpus: numberIn(elements.cpus), memory: numberIn(elements.memory),
    disk_size: numberIn(elements.disk_size), placed_on: elements.placed_on?.value.trim() });
  const title = `Restore ${instance.name} to ${snapshot.name}?`;
  return askToReplace({ verb: "restore", title, button: "Restore", content, bodyOf }, [instance]);
}
