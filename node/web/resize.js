// SPDX-License-Identifier: Apache-2.0
// A resize is a restore with other sizes. This card leads through its steps, so that the guest loses no data.

import { get, path } from "./api.js";
import { action } from "./controls.js";
import { h, loading, memory, morph, plural, stepList } from "./dom.js";
import { askEdit } from "./edits.js";
import { wrongField } from "./errors.js";
import { checkQuota } from "./limits.js";
import { fullName } from "./list.js";
import { powerButton } from "./power.js";
import { askRestore, labFileNotice, readSizes, sizeFields } from "./restore.js";
import { recall, remember } from "./session.js";
import { takeSnapshot } from "./snapshots.js";

const STEPS = ["Choose the new size", "Shut down", "Take a snapshot", "Resize"];

/** The chosen sizes outlast a visit to another tab, and a reload. */
const itemOf = ({ uuid }) => `shakenfist.resize.${uuid}`;

/** The restore checks this too, but only after the guest was shut down for it. */
async function checkSizes(instance, sizes) {
  const disk = firstDiskOf(instance);
  if (sizes.disk_size && sizes.disk_size < disk) throw wrongField("disk_size", `Enter at least ${disk}G, because a disk cannot shrink.`);
  const space = await get(path("auth", "namespaces", instance.namespace));
  // With a stop time, an instance that is off does not count against the quota.
  const counts = instance.status !== "off" || !space.stop_after;
  const growth = (name) => (sizes[name] ?? instance[name]) - (counts ? instance[name] : 0);
  checkQuota(space, { cpus: growth("cpus"), memory: growth("memory"), disk: sizes.disk_size ? sizes.disk_size - disk : 0 },
    { disk: "disk_size" });
}

/** Returns the size in GB. Only the total is known for a disk that has the size of its image. */
const firstDiskOf = ({ disks, disk_total: total }) =>
  disks.find(({ type }) => type === "disk")?.size ?? (disks.length === 1 ? total : 0);

async function askSizes(instance, { live }) {
  const disk = firstDiskOf(instance);
  const fields = [sizeFields({ ...instance, ...recall(itemOf(instance)) }, disk ? `${disk}G` : "same"),
    h("p", null, "Disks can only grow. Nothing changes yet.")];
  await askEdit(`New size of ${fullName(instance)}`, fields, "Continue", async ({ elements }, signal) => {
    const sizes = readSizes(elements);
    await checkSizes(instance, sizes);
    signal.throwIfAborted();
    remember(itemOf(instance), sizes);
  });
  live.refresh();
}

const sizesInWords = (instance, { cpus, memory: mib, disk_size: disk }) =>
  [plural(cpus ?? instance.cpus, "CPU"), `${memory(mib ?? instance.memory)} of memory`, disk && `${disk} GB of disk`]
    .filter(Boolean).join(", ");

/** Returns the index of the present step, its explanation, and its button. */
function nextStep(instance, snapshots, sizes, tools) {
  if (!sizes) {
    return [0, "The instance keeps its data, name and addresses, but must be shut down for a while.",
      action("Choose the size", () => askSizes(instance, tools), { class: "main" })];
  }
  if (instance.status !== "off") return [1, "Shut down the guest so that it flushes its data to disk.", powerButton(instance, tools, true)];
  const fresh = snapshots.findLast((one) => one.state === "created" && !one.has_run_since);
  if (fresh) {
    return [3, `The instance will restart from snapshot ${fresh.name}, with its new size.`,
      action("Resize", () => askRestore(fresh, tools, "Resize", sizes), { class: "main" })];
  }
  if (snapshots.some((one) => one.state === "initial")) return [2, "The snapshot is in progress."];
  return [2, "Take a snapshot to carry the data over to the resized instance.",
    action("Take a snapshot", () => takeSnapshot(instance, snapshots, tools), { class: "main" })];
}

export function resizeSteps(tools, { uuid }) {
  const section = h("section", { class: "card resize" }, loading());
  tools.live.watch(() => Promise.all([get(path("instances", uuid)), get(path("instances", uuid, "named-snapshots"))]), (found) => {
    const [instance, snapshots] = found;
    const sizes = recall(itemOf(instance));
    const [index, text, control] = nextStep(instance, snapshots, sizes, tools);
    morph(section, h("h2", null, "Resize"), stepList(STEPS, index), labFileNotice(instance),
      sizes && h("p", null, `New size: ${sizesInWords(instance, sizes)}.`), h("p", null, text),
      h("p", { class: "actions" }, control, sizes && action("Change the size", () => askSizes(instance, tools))));
  }, () => morph(section));
  return section;
}
