// SPDX-License-Identifier: Apache-2.0
// A resize is a restore with other sizes. This card leads through its steps, so that the guest loses no data.

import { get, path } from "./api.js";
import { action } from "./controls.js";
import { h, loading, morph, stepList } from "./dom.js";
import { powerButton } from "./power.js";
import { askRestore } from "./restore.js";
import { takeSnapshot } from "./snapshots.js";

const STEPS = ["Shut down", "Take a snapshot", "Choose the new size"];

/** Returns the index of the present step, its explanation, and its button. */
function nextStep(instance, snapshots, tools) {
  if (instance.status !== "off") return [0, "Shut down the guest so that it flushes its data to disk.", powerButton(instance, tools, true)];
  const fresh = snapshots.findLast((one) => one.state === "created" && !one.has_run_since);
  if (fresh) {
    return [2, `The instance will restart from snapshot ${fresh.name}. Disks can only grow.`,
      action("Choose the size", () => askRestore(fresh, tools, "Resize"), { class: "main" })];
  }
  if (snapshots.some((one) => one.state === "initial")) return [1, "The snapshot is in progress."];
  return [1, "Take a snapshot to carry the data over to the resized instance.",
    action("Take a snapshot", () => takeSnapshot(instance, snapshots, tools), { class: "main" })];
}

export function resizeSteps(tools, { uuid }) {
  const section = h("section", { class: "card resize" }, loading());
  tools.live.watch(() => Promise.all([get(path("instances", uuid)), get(path("instances", uuid, "named-snapshots"))]), (found) => {
    const [index, text, control] = nextStep(...found, tools);
    morph(section, h("h2", null, "Resize"), stepList(STEPS, index), h("p", null, text), h("p", { class: "actions" }, control));
  }, () => morph(section));
  return section;
}
