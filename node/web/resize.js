// SPDX-License-Identifier: Apache-2.0
// Asks for other sizes of an instance, and shows how far the restart is that a new size or another node needs.

import { h, progressBar, stepList } from "./dom.js";
import { isEdited } from "./edits.js";
import { fullName } from "./list.js";
import { askToReplace } from "./rebuild.js";
import { labFileNotice, readSizes, sizeFields } from "./restore.js";
import { readSize, sizeField } from "./sizes.js";

const STEPS = { waiting: "Waiting", copying: "Copying the disks", stopping: "Shutting down", finishing: "Finishing", starting: "Starting" };

/** Returns the GB of a disk. The API omits that if the image sets the size, so this subtracts the other disks from the total. */
export const sizeOfDisk = (disk, { disks, disk_total: total }) =>
  disk.size || disks.filter((one) => one !== disk).reduce((rest, { size }) => (size ? rest - size : NaN), total) || null;

export async function askResize(instance, { say, go, live }) {
  const [name, disks] = [fullName(instance), instance.disks.filter(({ type }) => type === "disk")];
  const results = await askToReplace({ verb: "set", title: `Resize ${name}`, button: "Resize", isHarmless: true, bodyOf, content: [
    labFileNotice(instance), sizeFields(instance),
    h("div", { class: "row thirds" },
      disks.map((disk) => sizeField(`Disk ${disk.device}`, disk.device, "G", { value: sizeOfDisk(disk, instance), placeholder: "same" })),
      sizeField("New disk", "new_disk", "G", { placeholder: "none", "data-field": "add_disks[0].size" })),
    h("p", null, "Disks can only grow. The instance keeps its data, name and addresses. ",
      instance.status === "off" ? "It stays off." : h("strong", null, "The guest will be shut down and started again."))] }, [instance]);
  if (!results) return;
  const isUnchanged = results[0].made.verdict === "unchanged";
  say(isUnchanged ? "Nothing was changed" : `Resizing ${name}`);
  live.refresh();
  if (!isUnchanged) go("instances", instance.uuid);

  /** The first dry run comes before the form. */
  function bodyOf(elements) {
    if (!elements.cpus) return {};
    const edited = Object.fromEntries([...elements].filter((one) => one.value && isEdited(one)).map((one) => [one.name, one]));
    const grown = disks.map(({ device }) => edited[device]).filter(Boolean);
    // An error names a disk by its place in the request.
    for (const { device } of disks) elements[device].dataset.field = `disk_sizes[${grown.indexOf(elements[device])}].size`;
    return { ...readSizes(edited), disk_sizes: grown.map((one) => ({ device: one.name, size: readSize(one) })),
      add_disks: edited.new_disk && [{ size: readSize(edited.new_disk) }] };
  }
}

export const stepOf = ({ state, error }) => STEPS[state] ?? h("span", { class: "why" }, `Failed: ${error}`);
export const copiedOf = (restart) => restart.state === "copying" && progressBar("Copied", restart.copied_bytes, restart.total_bytes);

/** Shows the progress of a resize or a move, or why it has failed. */
export function restartOf({ restart, node }) {
  if (!restart) return null;
  if (restart.error) return h("p", { class: "problem" }, `A resize or move failed, so the instance stays as it was: ${restart.error}`);
  const isMove = restart.node !== node || restart.copied_bytes > 0; // The last step is on the new node.
  const steps = Object.keys(STEPS).filter((step) => isMove || !["copying", "finishing"].includes(step));
  return h("section", { class: "card" }, h("h2", null, isMove ? `Moving to ${restart.node}` : "Resizing"),
    stepList(steps.map((step) => STEPS[step]), steps.indexOf(restart.state)), copiedOf(restart));
}
