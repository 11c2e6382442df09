// SPDX-License-Identifier: Apache-2.0
// Copies of an instance's disks, and names that make them images.

import { call, get, path } from "./api.js";
import { action } from "./controls.js";
import { ask, confirm } from "./dialog.js";
import { badge, bytes, field, h, morph, table, time } from "./dom.js";

/** A section that keeps up with the snapshots of one instance. */
export function snapshotsOf(tools, ref) {
  const section = h("section", { class: "card" });
  const at = path("instances", ref, "snapshot");
  tools.live.watch(() => get(at), (snapshots) => morph(section, h("h2", null, "Snapshots"),
    action("Take a snapshot", () => takeSnapshot(at, tools), { class: "quiet" }),
    table("Snapshots", [
      ["Taken", (one) => time(one.created)],
      ["Disk", (one) => one.device],
      ["State", (one) => [badge(one.state), one.state === "initial" && ` ${bytes(one.progress.bytes)} so far`,
        one.error_message && h("span", { class: "why" }, one.error_message)]],
      ["", (one) => one.state === "created" && action("Make an image", () => labelBlob(one.blob_uuid, tools), { class: "quiet" })],
    ], snapshots, (one) => one.blob_uuid, "A snapshot is a copy of the disks. You can make an image of it for other instances.")),
  () => morph(section));
  return section;
}

/** Returns the oldest snapshot of each disk that has as many as it may keep. */
async function findDisplaced(at) {
  const taken = (await get(at)).filter((one) => one.state === "created");
  const oldest = taken.filter((one) => one === taken.find(({ uuid }) => uuid === one.uuid));
  const artifacts = await Promise.all(oldest.map(({ uuid }) => get(path("artifacts", uuid))));
  return oldest.filter((_, index) => Object.keys(artifacts[index].blobs).length >= artifacts[index].max_versions);
}

async function takeSnapshot(at, { act, changed, say }) {
  const [take, done] = [() => call("POST", at, { all: true }), "The snapshot is being taken"];
  let displaced;
  try {
    displaced = await findDisplaced(at);
  } catch (error) {
    return say(error.message, true);
  }
  if (displaced.length === 0) return act(take, done);
  const loss = displaced.map((one) => [`This deletes the snapshot of ${one.device} from `, time(one.created), ". "]);
  return await confirm("Replace", "the oldest snapshot", [...loss.flat(), "To keep it, make an image of it first."], take) && changed(done);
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
