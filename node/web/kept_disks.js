// SPDX-License-Identifier: Apache-2.0
// The nodes keep the disks of deleted and replaced instances for a while. This view lists them, and brings them back.

import { call, getAll, path, whenReady } from "./api.js";
import { forEach, INSTANCE_STATES, showResults } from "./bulk.js";
import { action } from "./controls.js";
import { nameField } from "./create.js";
import { withProgress } from "./dialog.js";
import { badge, h, link, time } from "./dom.js";
import { firstStep, fullName, makeList, named, namespaceColumn } from "./list.js";
import { countdown } from "./live_time.js";
import { askToReplace, askUndo, passOnPassword } from "./rebuild.js";
import { readSizes, sizeFields } from "./restore.js";

const PERIOD = 3000; // The list reads the database.
const NO_ROOM = 507;

const routeOf = ({ uuid }) => path("kept-disks", uuid, "restore");
const instanceOf = (kept) => ({ uuid: kept.current_instance_uuid ?? kept.uuid, name: kept.instance_name, namespace: kept.namespace });
const isOfDeleted = (kept) => !kept.current_instance_uuid;
const causeOf = ({ name }) => name.split("-")[0]; // deleted, replaced or moved

export function showKeptDisks(place, tools) {
  const restore = async (kept) => (isOfDeleted(kept) ? bringBack([instanceOf(kept)], tools)
    : follow(await askUndo([instanceOf(kept)], kept), tools));
  const show = makeList(place, {
    noun: "item", live: tools.live, key: (one) => one.uuid, name: (one) => `${fullName(instanceOf(one))}, ${causeOf(one)}`,
    empty: firstStep("Nothing to bring back", "When an instance is deleted, rebuilt or restored, its disks are kept here for a while."),
    columns: [
      ["Instance", (one) => (isOfDeleted(one) ? one.instance_name : link(one.instance_name, "instances", one.current_instance_uuid)),
        (one) => one.instance_name],
      ...namespaceColumn(),
      ["Disks", (one) => [badge(causeOf(one)), " ", time(one.kept_at)], (one) => Math.round(one.kept_at), { isMeasured: true }],
      ["Size", (one) => `${one.disk_total} GB`, (one) => one.disk_total, { isMeasured: true, isMinor: true }],
      ["Erased", (one) => countdown(one.kept_until)],
      ["", (one) => action("Bring back", () => restore(one), { class: "quiet" })],
    ],
    several: [["Bring back", (all) => bringBack(newestOfDeleted(all).map(instanceOf), tools), isOfDeleted]],
  });
  tools.live.watch(() => getAll("/kept-disks"), (all) => show(all.toReversed()), undefined, PERIOD);
}

/** An instance that was rebuilt before its deletion has several rows, but can come back only once. */
const newestOfDeleted = (all) => [...Map.groupBy(all.filter(isOfDeleted), (one) => fullName(instanceOf(one))).values()]
  .map((ofOne) => ofOne.reduce((newest, one) => (one.kept_at > newest.kept_at ? one : newest)));

/** Returns the button that takes back the deletion of `instances`. The message or dialog that holds it is then outdated. */
export const bringBackButton = (instances, tools, props) => action("Bring back", ({ target }) => {
  target.closest("dialog")?.close();
  target.closest("#said p")?.remove();
  return bringBack(instances, tools);
}, props);

/** This destroys nothing, so it asks only if an instance cannot come back as it was. */
async function bringBack(instances, tools) {
  const run = forEach(instances, async (instance, _form, signal) => {
    const made = await whenReady(() => call("POST", routeOf(instance), {}), signal);
    passOnPassword(instance.uuid, made.uuid, Infinity);
    return made;
  });
  // The results have the errors.
  await withProgress(`Bringing back ${named(instances, "instance")}`, ({ signal, report }) => {
    report("Waiting for the node");
    return run(null, signal, report).catch(() => {});
  });
  tools.live.refresh();
  if (instances.length > 1) return showResults("Bring back", run.results, INSTANCE_STATES);
  const [{ error }] = run.results;
  if (!error) return follow(run.results, tools);
  if (error.reason === "name_in_use" || error.status === NO_ROOM) return follow(await askForChanges(instances[0], error), tools);
  return error.name !== "AbortError" && Promise.reject(error);
}

function askForChanges(instance, { status }) {
  const [name, advice] = status === NO_ROOM ? [instance.name, "It does not fit now. Choose a smaller size, or make room first."]
    : [`${instance.name}-old`, `Another instance is now called ${instance.name}, so this one needs a new name.`];
  return askToReplace({ title: `Bring back ${fullName(instance)}`, button: "Bring back", isHarmless: true, disksFrom: Infinity, routeOf,
    content: [h("p", null, advice), nameField(name), sizeFields({})],
    bodyOf: (elements) => ({ name: elements.name?.value ?? name, ...readSizes(elements) }) }, [instance]);
}

function follow(results, { say, go }) {
  if (!results) return;
  say(`Bringing back ${fullName(results[0].made)}`);
  go("instances", results[0].made.uuid);
}
