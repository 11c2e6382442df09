// SPDX-License-Identifier: Apache-2.0
// Copies of an instance's disks, and names that make them images.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { badge, bytes, field, h, morph, table, time } from "./dom.js";
import { askRestore } from "./rebuild.js";

const stateOf = ({ state, error_message: why }, copied) =>
  [badge(state), state === "initial" && copied > 0 && ` ${bytes(copied)} so far`, why && h("span", { class: "why" }, why)];
const imageAction = (blob, tools) => action("Make an image", () => labelBlob(blob, tools), { class: "quiet" });

/** A section that keeps up with the snapshots of one instance. */
export function snapshotsOf(tools, instance) {
  const section = h("section", { class: "card" });
  const look = () => Promise.all(["named-snapshots", "snapshot"].map((kind) => get(path("instances", instance.uuid, kind))));
  tools.live.watch(look, ([named, unnamed]) => morph(section, h("h2", null, "Snapshots"),
    action("Take a snapshot", () => takeSnapshot(instance, named, tools), { class: "quiet" }),
    table("Snapshots", [
      ["Name", (one) => one.name],
      ["Taken", (one) => time(one.created_at)],
      ["Size", (one) => one.size > 0 && bytes(one.size)],
      ["State", (one) => stateOf(one, one.copied_bytes)],
      ["", (one) => actionsFor(instance, one, tools)],
    ], named, (one) => one.artifact_uuid, "A snapshot is a copy of all disks. You can go back to it, also with other sizes."),
    unnamed.length > 0 && [h("h3", null, "Without a name"), table("Snapshots without a name", [
      ["Taken", (one) => time(one.created)],
      ["Disk", (one) => one.device],
      ["State", (one) => stateOf(one, one.progress.bytes)],
      ["", (one) => one.state === "created" && imageAction(one.blob_uuid, tools)],
    ], unnamed, (one) => one.blob_uuid)]),
  () => morph(section));
  return section;
}

function actionsFor(instance, snapshot, tools) {
  const restore = () => askRestore(instance.uuid, snapshot)
    .then((done) => done && tools.changed(`Restoring ${instance.name}`), (error) => tools.say(error.message, true));
  const remove = async () => await confirm("Delete", `the snapshot ${snapshot.name}`, "The instance keeps its disks, but cannot go back.",
    () => call("DELETE", path("instances", instance.uuid, "named-snapshots", snapshot.name))) && tools.changed("The snapshot is deleted");
  const [first] = snapshot.disks;
  return [first && !instance.group_uuid && action("Restore", restore, { class: "quiet" }), " ",
    first && imageAction(first.blob_uuid, tools), " ", action("Delete", remove, { class: "quiet danger" })];
}

async function takeSnapshot({ uuid }, others, { changed }) {
  const last = Math.max(0, ...others.map(({ name }) => Number(/^snapshot-(\d{1,9})$/.exec(name)?.[1] ?? 0)));
  const name = field("Name", "name", { required: true, maxlength: 63, autocomplete: "off", autofocus: true, value: `snapshot-${last + 1}` },
    "It counts for your quota until you delete it");
  const done = await ask("Take a snapshot", name, "Take it", ({ elements }) =>
    call("POST", path("instances", uuid, "named-snapshots"), { name: elements.name.value.trim() }));
  if (done) changed("The snapshot is being taken");
}

/** Asks for a name for a blob, by which disks can be made from it. */
export async function labelBlob(blob, { changed }) {
  let name = "";
  const label = field("Name", "label", { required: true, autocomplete: "off", autofocus: true },
    "A name that exists gets this as its new version");
  const done = await ask("Name the image", label, "Save", ({ elements }) => {
    name = elements.label.value.trim();
    return call("POST", path("label", name), { blob_uuid: blob });
  });
  if (done) changed(`The image ${name} is ready`);
}
