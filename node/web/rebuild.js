// SPDX-License-Identifier: Apache-2.0
// These questions replace an instance: with fresh disks, with those of a snapshot, or with those from before.

import { call, dryRun, get, path, sleep } from "./api.js";
import { forEach } from "./bulk.js";
import { ask, withProgress } from "./dialog.js";
import { duration, field, h, loading, morph } from "./dom.js";
import { imageOptions } from "./image_tiles.js";
import { nameList, named } from "./list.js";
import { session } from "./session.js";

const TOO_EARLY = 406;
const [IMAGE_PAUSE, IMAGE_PATIENCE] = [1000, 30 * 60000]; // milliseconds

let isAsking = false; // A second click during the dry runs must not open a second question.

/** A replaced instance has a new UUID, but its view stays. */
export function followRebuild(before, after) {
  if (location.hash.startsWith(`#${path("instances", before)}`)) location.replace(`#${path("instances", after)}`);
}

/** The disks of `after` are from the time `disksFrom`, so they lack a password that was set later. */
function passOnPassword(before, after, disksFrom) {
  const password = session.passwords.get(before);
  if (password?.since < disksFrom) session.passwords.set(after, password);
}

const tryOut = (route, body) => dryRun(route, body).catch((error) => ({ warnings: [], error }));

/** Says what becomes of the present disks. */
function fateOf(verb, trials) {
  const withDisks = trials.filter(({ change }) => change?.keeps_old_disks !== undefined);
  if (withDisks.length === 0) return null;
  const seconds = Math.min(...withDisks.map(({ change }) => change.undo_seconds ?? 0));
  const endsEarlier = verb !== "undo" && withDisks.some(({ instance }) => instance.undo_until);
  return h("p", null,
    seconds > 0 ? `Undo can restore the current disks for up to ${duration(seconds)}.` : "This cannot be undone.",
    endsEarlier && " The disks from before the last rebuild will be permanently deleted.");
}

/** Returns a paragraph for each warning or refusal of the `trials`. Many instances may have the same one. */
function problemsOf(trials) {
  const textsOf = ({ warnings, error }) => (error ? [error.message] : warnings);
  return [...new Set(trials.flatMap(textsOf))].map((text) => h("p", { class: "problem" }, trials.length > 1 &&
    `${named(trials.filter((one) => textsOf(one).includes(text)).map(({ instance }) => instance), "instance")}: `, text));
}

/** Returns the first result of `attempt` whose error is not "too early". A node answers that while it fetches an image. */
async function whenReady(attempt, signal, onWait) {
  for (const end = Date.now() + IMAGE_PATIENCE; ; await sleep(IMAGE_PAUSE)) {
    const trial = await attempt();
    signal.throwIfAborted();
    if (trial.error?.status !== TOO_EARLY || Date.now() > end) return trial;
    onWait(trial.error.message);
  }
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
  const check = forEach(instances, async (instance) => ({ instance, ...await tryOut(routeOf(instance), bodyOf({})) }));
  const checking = instances.length === 1 ? check().then(() => true)
    : withProgress(`Checking ${named(instances, "instance")}`,
      ({ signal, report }) => check(null, signal, report).catch(() => signal.throwIfAborted()));
  if (!await checking.finally(() => { isAsking = false; })) return false;
  const trials = check.results.map(({ made }) => made);
  const shown = new Map(trials.map(({ instance, warnings }) => [instance, warnings]));
  const waiting = h("div");
  const run = forEach(instances, async (instance, { elements }, signal) => {
    const body = bodyOf(elements);
    const attempt = () => tryOut(routeOf(instance), body);
    const { warnings, error } = await (body.image ? whenReady(attempt, signal, (why) => morph(waiting, loading(why))) : attempt());
    morph(waiting);
    // A dry run changes nothing.
    if (error) throw Object.assign(error, { isUncertain: false });
    const unseen = warnings.filter((one) => !shown.get(instance).includes(one));
    shown.get(instance).push(...unseen);
    if (unseen.length > 0) throw new Error(`${unseen.join(" ")} Click ${button} again to continue.`);
    await question.recheck?.();
    signal.throwIfAborted();
    const made = await call("POST", routeOf(instance), body);
    passOnPassword(instance.uuid, made.uuid, disksFrom);
    followRebuild(instance.uuid, made.uuid);
    return made;
  }, { describe });
  const fields = [nameList(instances), content, !question.isHarmless && fateOf(verb, trials), problemsOf(trials), waiting];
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

export function askUndo(instances) {
  return askToReplace({ verb: "undo", title: `Undo the rebuild of ${named(instances, "instance")}?`, button: "Undo",
    content: h("p", null, "This restores the disks and settings from before the last rebuild.") }, instances);
}
