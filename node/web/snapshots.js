// SPDX-License-Identifier: Apache-2.0
// Copies of an instance's disks, and names that make them images.

import { call, get, getAll, path } from "./api.js";
import { forEach } from "./bulk.js";
import { action, menu } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { badge, bytes, field, h, link, loading, morph, table, time } from "./dom.js";
import { firstStep, fullName, makeList, nameList, named, namespaceColumn } from "./list.js";
import { askClone, askRestore } from "./restore.js";
import { scheduleButton, scheduleFacts } from "./snapshot_schedule.js";
import { confirmNewVersion, unchangedImage } from "./upload.js";

const PERIOD = 3000; // The list of all snapshots reads the database.
const PURPOSE = "A snapshot is a copy of all disks. You can restore or clone it, even after its instance is deleted.";

const stateOf = ({ state, flushed, error_message: why }, copied) =>
  [badge(state), state === "initial" && copied > 0 && ` ${bytes(copied)} so far`, why && h("span", { class: "why" }, why),
    flushed === false && h("span", { class: "line hint" }, "Not flushed: recent writes may be missing")];
const sizeOf = ({ size, base_size: base }) => size > 0 &&
  [h("span", { class: "figure" }, bytes(size)), base > 0 && h("span", { class: "line hint" }, `adds to ${bytes(base)}`)];
const nameOf = ({ name, scheduled, in_series: isInSeries }) =>
  [name, scheduled && h("span", { class: "line hint" }, isInSeries ? "scheduled" : "kept until deleted")];
const titleOf = ({ namespace, instance_name: instance, name }) => fullName({ namespace, name: `${instance}/${name}` });
const imageAction = (blob, tools, props) => action("Make an image", () => labelBlob(blob, tools), props);

/** The named snapshots of all instances, also of deleted ones. */
export function showSnapshots(place, tools) {
  const instanceOf = ({ instance_name: name, current_instance_uuid: uuid }) =>
    (uuid ? link(name, "instances", uuid, "snapshots") : [name, " ", badge("deleted")]);
  const show = makeList(place, {
    noun: "snapshot", live: tools.live, key: (one) => one.artifact_uuid, name: titleOf,
    empty: firstStep("No snapshots yet", `${PURPOSE} Take one on an instance's Snapshots tab.`),
    columns: [
      ["Instance", instanceOf, (one) => `${one.instance_name} ${one.current_instance_uuid ? "" : "deleted"}`],
      ["Snapshot", nameOf, (one) => one.name],
      ...namespaceColumn(),
      ["Size", sizeOf, (one) => one.size, { isMeasured: true, isMinor: true }],
      ["Taken", (one) => time(one.created_at), (one) => Math.round(one.created_at), { isMeasured: true }],
      ["State", (one) => stateOf(one, one.copied_bytes)],
      ["", (one) => h("span", { class: "actions" }, buttonsFor(one, tools))],
    ],
    actions: (one) => menuItems(one, tools),
    several: [["Delete", (snapshots) => remove(snapshots, tools)]],
  });
  tools.live.watch(() => getAll("/named-snapshots"), show, undefined, PERIOD);
}

/** A section that keeps up with the snapshots of one instance. */
export function snapshotsOf(tools, instance) {
  const section = h("section", { class: "card" }, loading());
  const look = () => Promise.all([[], ["named-snapshots"], ["snapshot"]].map((part) => get(path("instances", instance.uuid, ...part))));
  tools.live.watch(look, ([now, withName, unnamed]) => morph(section, h("h2", null, "Snapshots"), scheduleFacts(now),
    h("span", { class: "aside" },
      action("Take a snapshot", () => takeSnapshot(instance, withName, tools), { class: "quiet" }), " ", scheduleButton(now, tools)),
    table("Snapshots", [
      ["Name", nameOf],
      ["Taken", (one) => time(one.created_at)],
      ["Size", sizeOf],
      ["State", (one) => stateOf(one, one.copied_bytes)],
      ["", (one) => h("div", { class: "actions" }, buttonsFor(one, tools, instance), menu(menuItems(one, tools), one.name))],
    ], withName, (one) => one.artifact_uuid, PURPOSE),
    unnamed.length > 0 && [h("h3", null, "Without a name"), table("Snapshots without a name", [
      ["Taken", (one) => time(one.created)],
      ["Disk", (one) => one.device],
      ["State", (one) => stateOf(one, one.progress.bytes)],
      ["", (one) => one.state === "created" && imageAction(one.blob_uuid, tools, { class: "quiet" })],
    ], unnamed, (one) => one.blob_uuid)]),
  () => morph(section));
  return section;
}

function buttonsFor(snapshot, tools, instance) {
  return snapshot.state === "created" && [!instance?.group_uuid && action("Restore", () => askRestore(snapshot, tools), { class: "quiet" }),
    action("Clone", () => askClone(snapshot, tools), { class: "quiet" })];
}

function menuItems(snapshot, tools) {
  return [snapshot.disks.length > 0 && imageAction(snapshot.disks[0].blob_uuid, tools),
    action("Delete", () => remove([snapshot], tools), { class: "danger" })];
}

async function remove(snapshots, { changed }) {
  const items = snapshots.map((one) => ({ uuid: one.artifact_uuid, name: titleOf(one) }));
  const orphans = snapshots.filter((one) => !one.current_instance_uuid).map(titleOf);
  const loss = orphans.length === 0 ? "Instances keep their current disks."
    : `The instance of ${orphans.join(", ")} was deleted, so this may be the last copy of its data.`;
  const names = items.length === 1 ? `the snapshot ${items[0].name}` : named(items, "snapshot");
  const run = forEach(items, ({ uuid }) => call("DELETE", path("named-snapshots", uuid)));
  if (!await confirm("Delete", names, [nameList(items), loss], run)) return;
  changed(`Deleted ${names}, which freed ${bytes(run.results.reduce((sum, { made }) => sum + made.freed, 0))}`);
}

async function takeSnapshot(instance, others, { changed }) {
  const last = Math.max(0, ...others.map(({ name }) => Number(/^snapshot-(\d{1,9})$/.exec(name)?.[1] ?? 0)));
  if (await askSnapshots([instance], `snapshot-${last + 1}`)) changed(`Taking a snapshot of ${fullName(instance)}`);
}

/** Returns 2027-01-31-1405, which no instance is likely to have yet. */
const nameOfNow = () => new Date().toLocaleString("sv-SE").replace(" ", "-").replace(/:(\d\d):\d\d/, "$1");

/** Returns the results of forEach(), or false. */
export async function askSnapshots(instances, value = nameOfNow()) {
  const name = field("Name", "name", { maxlength: 63, autocomplete: "off", autofocus: true, value, placeholder: nameOfNow() },
    "A snapshot counts against the namespace's quota until it is deleted");
  const nameIn = ({ elements }) => elements.name.value.trim() || elements.name.placeholder;
  const run = forEach(instances, ({ uuid }, form) => call("POST", path("instances", uuid, "named-snapshots"), { name: nameIn(form) }),
    { describe: nameIn });
  return await ask(`Take a snapshot of ${named(instances, "instance")}`, [nameList(instances), name], "Take it", run) && run.results;
}

/** Makes showResults() follow the snapshots of askSnapshots(). */
export const SNAPSHOT_STATES =
  { look: () => getAll("/named-snapshots"), isOf: (one, { made }) => one.artifact_uuid === made?.artifact_uuid,
    pendingIn: ({ state }) => state === "initial" && "in progress" };

/** Asks for a name for a blob, by which disks can be made from it. */
export async function labelBlob(blob, { changed }) {
  let [name, isNew] = ["", true];
  const label = field("Name", "label", { required: true, autocomplete: "off", autofocus: true });
  const done = await ask("Name the image", label, "Save", async ({ elements }) => {
    name = elements.label.value.trim();
    isNew = await confirmNewVersion(elements.label, blob) !== blob;
    return call("POST", path("label", name), { blob_uuid: blob });
  });
  if (done) changed(isNew ? `Saved image ${name}` : unchangedImage(name));
}
