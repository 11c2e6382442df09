// SPDX-License-Identifier: Apache-2.0
// These questions replace an instance: with fresh disks, with those of a snapshot, or with those from before.

import { call, dryRun, get, path, whenReady } from "./api.js";
import { forEach } from "./bulk.js";
import { ask, withProgress } from "./dialog.js";
import { duration, field, h, loading, morph, tick, time } from "./dom.js";
import { imageOptions } from "./image_tiles.js";
import { nameList, named } from "./list.js";
import { session } from "./session.js";

let isAsking = false; // A second click during the dry runs must not open a second question.

/** A replaced instance has a new UUID, but its view stays. */
export function followRebuild(before, after) {
  if (location.hash.startsWith(`#${path("instances", before)}`)) location.replace(`#${path("instances", after)}`);
}

/** The disks of `after` are from the time `disksFrom`, so they lack a password that was set later. */
export function passOnPassword(before, after, disksFrom) {
  const password = session.passwords.get(before);
  if (password?.since < disksFrom) session.passwords.set(after, password);
}

const tryOut = (route, body) => dryRun(route, body).then(({ change, warnings }) => ({ change, warnings: !change.node ? warnings
  : [...warnings, `Its node lacks the capacity, so it will move to ${change.node}.`] }));
const asTrial = (error) => ({ warnings: [], error });

/** Says what becomes of the present disks. `changes` are the results of dry runs. */
function fateOf(changes) {
  const withDisks = changes.filter((change) => change?.keeps_old_disks !== undefined);
  if (withDisks.length === 0) return null;
  const seconds = Math.min(...withDisks.map((change) => change.undo_seconds ?? 0));
  return h("p", null, seconds > 0 ? `Undo can restore the current disks for up to ${duration(seconds)}.` : "This cannot be undone.");
}

const needsPurge = ({ error }) => error?.reason === "must_purge";
const purgeTick = () => tick("Erase the current disks to make space. This cannot be undone.", "purge");

/** Returns a paragraph for each warning or refusal of the `trials`. Many instances may have the same one. */
function problemsOf(trials) {
  const textsOf = ({ warnings, error }) => (error ? [error.message] : warnings);
  return [...new Set(trials.flatMap(textsOf))].map((text) => h("p", { class: "problem" }, trials.length > 1 &&
    `${named(trials.filter((one) => textsOf(one).includes(text)).map(({ instance }) => instance), "instance")}: `, text));
}

/**
 * Asks with the warnings of the dry runs. A warning that comes later, as for another size, needs a second click.
 * `recheck` throws if `content` is no longer true.
 * `disksFrom` is the time from which the new disks have their password. Returns the results of forEach(), or false.
 */
export async function askToReplace(question, instances) {
  const { verb, title, button, content, describe, disksFrom = 0 } = question;
  const { bodyOf = () => ({}), routeOf = ({ uuid }) => path("instances", uuid, verb) } = question;
  if (isAsking) return false;
  isAsking = true;
  const check = forEach(instances, async (instance) => ({ instance, ...await tryOut(routeOf(instance), bodyOf({})).catch(asTrial) }));
  const checking = instances.length === 1 ? check().then(() => true)
    : withProgress(`Checking ${named(instances, "instance")}`,
      ({ signal, report }) => check(null, signal, report).catch(() => signal.throwIfAborted()));
  if (!await checking.finally(() => { isAsking = false; })) return false;
  const trials = check.results.map(({ made }) => made);
  const shown = new Map(trials.map(({ instance, warnings }) => [instance, warnings]));
  const waiting = h("div");
  const fate = h("div", null, trials.some(needsPurge) ? purgeTick() : !question.isHarmless && fateOf(trials.map(({ change }) => change)));
  const run = forEach(instances, async (instance, { elements }, signal) => {
    const body = { ...bodyOf(elements), purge: elements.purge?.checked || undefined };
    const patiently = (request, isBusy) =>
      whenReady(request, signal, (why) => morph(waiting, loading(why)), isBusy).finally(() => morph(waiting));
    const trial = () => tryOut(routeOf(instance), body);
    const { warnings, error } = await (body.image ? patiently(trial) : trial()).catch(asTrial);
    if (needsPurge({ error }) && !elements.purge) fate.replaceChildren(purgeTick());
    // A dry run changes nothing.
    if (error) throw Object.assign(error, { isUncertain: false });
    const unseen = warnings.filter((one) => !shown.get(instance).includes(one));
    shown.get(instance).push(...unseen);
    if (unseen.length > 0) throw new Error(`${unseen.join(" ")} Click ${button} again to continue.`);
    await question.recheck?.();
    // The nodes verify a snapshot before its restore stops a guest.
    const made = await patiently(() => call("POST", routeOf(instance), body), ({ reason }) => reason === "verifying");
    passOnPassword(instance.uuid, made.uuid, disksFrom);
    followRebuild(instance.uuid, made.uuid);
    return made;
  }, { describe });
  const fields = [nameList(instances), content, fate, problemsOf(trials), waiting];
  return await ask(title, fields, button, run, !question.isHarmless) && run.results;
}

export function askRebuild(instances) {
  const image = field("Image", "image", { tag: "select", options: h("option", { value: "" }, "Same image") });
  get("/images?all=true").then((images) => image.lastChild.append(...imageOptions(images)), () => {});
  return askToReplace({ verb: "rebuild", title: `Rebuild ${named(instances, "instance")}?`, button: "Rebuild", content: [
    h("p", null, "The disks are recreated from the image, and all their data will be lost. The name, addresses and password are kept."),
    image, h("p", null, "To keep the data, take a snapshot first.")],
  disksFrom: Infinity, describe: ({ elements }) => elements.image.selectedOptions[0].label,
  bodyOf: (elements) => ({ image: elements.image?.value || undefined }) }, instances);
}

/** Gives an instance the disks from before its last change, or else the `kept` ones. */
export function askUndo(instances, kept) {
  const names = named(instances, "instance");
  return askToReplace({ verb: "undo", title: kept ? `Bring back the earlier disks of ${names}?` : `Undo the rebuild of ${names}?`,
    button: kept ? "Bring back" : "Undo", content: h("p", null, "This restores the disks and settings from ",
      kept ? time(kept.kept_at) : "before the last rebuild or restore", "."),
    ...kept && { routeOf: () => path("kept-disks", kept.uuid, "restore"), bodyOf: () => ({ replace: true }) } }, instances);
}
