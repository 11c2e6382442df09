// SPDX-License-Identifier: Apache-2.0
// Asks when an instance is to be deleted.

import { call, nodeTime, path } from "./api.js";
import { h, time } from "./dom.js";
import { asShown, askEdit } from "./edits.js";
import { wrongField } from "./errors.js";
import { fullName } from "./list.js";
import { countdown } from "./live_time.js";
import { HOUR, readSeconds, timeField } from "./sizes.js";

const SOONEST = 60; // seconds

export async function askDeadline(instance, { changed }) {
  const [{ uuid, delete_at: deadline }, name] = [instance, fullName(instance)];
  let result = null;
  const done = await askEdit(`Delete ${name} later`, [
    deadline && h("p", null, "It will be deleted ", countdown(deadline), ", at ", time(deadline), "."),
    timeField("Hours from now", "hours", HOUR, { autofocus: true, seconds: deadline && deadline - nodeTime() },
      "Leave this empty to keep the instance"),
  ], "Save", async ({ elements: { hours } }) => {
    const seconds = readSeconds(hours);
    if (seconds !== null && seconds < SOONEST) throw wrongField(hours, "Enter at least a minute. To delete it now, use Delete.");
    result = await call("POST", path("instances", uuid, "deleteafter"), { delete_after: seconds, expect: asShown(instance, "delete_at") });
  });
  if (done) changed(result.delete_at ? `${name} will be deleted at ${time(result.delete_at).textContent}` : `${name} will be kept`);
}
