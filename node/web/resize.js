// SPDX-License-Identifier: Apache-2.0
// A resize is a restore with other sizes. This card leads through its steps, so that the guest loses no data.

import { get, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { h, loading, morph, stepList } from "./dom.js";
import { fullName } from "./list.js";
import { powerButton } from "./power.js";
import { askRestore, labFileNotice, readSizes, sizeFields } from "./restore.js";
import { takeSnapshot } from "./snapshots.js";

const STEPS = ["Choose the new size", "Shut down", "Take a snapshot", "Resize"];

/** Returns null if the user cancels. */
async function askSizes(instance) {
  let sizes = null;
  const fields = [sizeFields(instance, "same"), h("p", null, "Disks can only grow. Nothing changes yet.")];
  await ask(`New size of ${fullName(instance)}`, fields, "Continue", ({ elements }) => { sizes = readSizes(elements); });
  return sizes;
}

/** Returns the index of the present step, its explanation, and its button. `choice` keeps the chosen sizes. */
function nextStep(instance, snapshots, choice, tools) {
  if (!choice.sizes) {
    const choose = async () => {
      choice.sizes = await askSizes(instance);
      tools.live.refresh();
    };
    return [0, "The instance keeps its data, name and addresses, but must be shut down for a while.",
      action("Choose the size", choose, { class: "main" })];
  }
  if (instance.status !== "off") return [1, "Shut down the guest so that it flushes its data to disk.", powerButton(instance, tools, true)];
  const fresh = snapshots.findLast((one) => one.state === "created" && !one.has_run_since);
  if (fresh) {
    return [3, `The instance will restart from snapshot ${fresh.name}, with its new size.`,
      action("Resize", () => askRestore(fresh, tools, "Resize", choice.sizes), { class: "main" })];
  }
  if (snapshots.some((one) => one.state === "initial")) return [2, "The snapshot is in progress."];
  return [2, "Take a snapshot to carry the data over to the resized instance.",
    action("Take a snapshot", () => takeSnapshot(instance, snapshots, tools), { class: "main" })];
}

export function resizeSteps(tools, { uuid }) {
  const section = h("section", { class: "card resize" }, loading());
  const choice = { sizes: null };
  tools.live.watch(() => Promise.all([get(path("instances", uuid)), get(path("instances", uuid, "named-snapshots"))]), (found) => {
    const [index, text, control] = nextStep(...found, choice, tools);
    morph(section, h("h2", null, "Resize"), stepList(STEPS, index), labFileNotice(found[0]), h("p", null, text),
      h("p", { class: "actions" }, control));
  }, () => morph(section));
  return section;
}
