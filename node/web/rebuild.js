// SPDX-License-Identifier: Apache-2.0
// These questions replace an instance: with fresh disks, with those of a snapshot, or with those from before.

import { call, dryRun, path } from "./api.js";
import { ask } from "./dialog.js";
import { duration, h } from "./dom.js";
import { forEach, nameList, named } from "./list.js";
import { session } from "./session.js";

let isAsking = false; // A second click during the dry run must not open a second question.

/** A rebuilt instance has a new UUID, but its password and its view stay. */
export function followRebuild(before, after) {
  if (session.passwords.has(before)) session.passwords.set(after, session.passwords.get(before));
  if (location.hash.startsWith(`#${path("instances", before)}`)) location.replace(`#${path("instances", after)}`);
}

async function tryOut(verb, route, body) {
  try {
    return await dryRun(route, body);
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

/**
 * Asks with the warnings of the dry runs. A warning that comes later, as for another size, needs a second click.
 * Returns the last new instance, or false.
 */
export async function askToReplace(question, instances) {
  const { verb, title, button, content, bodyOf = () => ({}), routeOf = ({ uuid }) => path("instances", uuid, verb) } = question;
  if (isAsking) return false;
  isAsking = true;
  const trials = [];
  for (const instance of instances) trials.push({ instance, ...await tryOut(verb, routeOf(instance), bodyOf({})) });
  isAsking = false;
  const shown = new Set(trials.flatMap(({ warnings }) => warnings));
  const refusals = trials.filter(({ error }) => error).map(({ instance, error }) => `${instance.name}: ${error.message}`);
  let body, made;
  const replace = async (instance, signal) => {
    const { warnings, error } = await tryOut(verb, routeOf(instance), body);
    if (error) throw error;
    const unseen = warnings.filter((one) => !shown.has(one));
    for (const one of unseen) shown.add(one);
    if (unseen.length > 0) throw new Error(`${unseen.join(" ")} Click ${button} again to go on.`);
    signal?.throwIfAborted();
    made = await call("POST", routeOf(instance), body);
    followRebuild(instance.uuid, made.uuid);
  };
  const run = instances.length === 1 ? (_form, signal) => replace(instances[0], signal) : forEach(instances, replace);
  const problems = [...shown, ...refusals].map((text) => h("p", { class: "problem" }, text));
  const fields = [nameList(instances), content, !question.isHarmless && fateOf(verb, trials), problems];
  return await ask(title, fields, button, (form, ...progress) => {
    body = bodyOf(form.elements);
    return run(form, ...progress);
  }, !question.isHarmless) && made;
}

export function askRebuild(instances) {
  return askToReplace({ verb: "rebuild", title: `Rebuild ${named(instances, "instance")}?`, button: "Rebuild", content: [
    h("p", null, "All data on the disks is lost, and they are made from the image again. The name, the addresses and the password stay."),
    h("p", null, "To keep the data, take a snapshot first.")] }, instances);
}

export function askUndo(instances) {
  return askToReplace({ verb: "undo", title: `Undo the rebuild of ${named(instances, "instance")}?`, button: "Undo",
    content: h("p", null, "It gets the disks and settings from before its last rebuild.") }, instances);
}
