// SPDX-License-Identifier: Apache-2.0
// Shows and changes the schedule of an instance's snapshots.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { facts, field, h, plural, time } from "./dom.js";
import { askEdit, isEdited } from "./edits.js";
import { wrongField } from "./errors.js";
import { fullName } from "./list.js";

const HOUR = 3600;
const DAY = 24 * HOUR;

const hoursOf = (seconds) => Math.round(100 * seconds / HOUR) / 100;
const periodOf = ({ every }) => (every % DAY === 0 ? plural(every / DAY, "day") : plural(hoursOf(every), "hour"));

export const scheduleInWords = ({ snapshots: schedule }) => schedule && `every ${periodOf(schedule)}, keeping ${schedule.keep}`;

export const scheduleProblem = ({ snapshots: schedule }) => schedule?.error &&
  h("p", { class: "problem" }, `The scheduled snapshot has failed: ${schedule.error}. It is retried at `, time(schedule.next_at), ".");

export const scheduleFacts = (instance) => instance.snapshots &&
  facts([["Schedule", scheduleInWords(instance)], ["Last", time(instance.snapshots.last_at)], ["Next", time(instance.snapshots.next_at)]]);

export const scheduleButton = (instance, tools) => !instance.group_uuid && !instance.lease &&
  action("Schedule", () => askSchedule(instance, tools), { class: "quiet" });

async function askSchedule(instance, { changed }) {
  const [schedule, name] = [instance.snapshots, fullName(instance)];
  let result = null;
  const done = await askEdit(`Schedule snapshots of ${name}`, [
    field("Hours between snapshots", "every", { type: "number", min: 1, step: "any", autofocus: true, placeholder: "never",
      value: schedule && hoursOf(schedule.every) }, "24 takes one each day. Leave this empty to take none"),
    field("Snapshots to keep", "keep", { type: "number", min: 1, max: 1000, required: true, value: schedule?.keep ?? 7 },
      "Each new one displaces the oldest, but none that you took by hand"),
  ], "Save", async ({ elements: { every, keep } }) => {
    if (!schedule && every.value === "") throw wrongField(every, "Enter the hours, such as 24.");
    result = await call("PUT", path("instances", instance.uuid, "snapshot-schedule"), {
      every: isEdited(every) ? Math.round(every.value * HOUR) : schedule.every, keep: Number(keep.value),
      expect: { snapshots: schedule ?? null } });
  });
  if (done) changed(result.snapshots ? `${name} gets a snapshot ${scheduleInWords(result)}` : `${name} gets no more scheduled snapshots`);
}
