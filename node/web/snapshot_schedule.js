// SPDX-License-Identifier: Apache-2.0
// Shows and changes the schedule of an instance's snapshots.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { facts, field, h, plural, time } from "./dom.js";
import { asShown, askEdit, isEdited } from "./edits.js";
import { wrongField } from "./errors.js";
import { fullName } from "./list.js";
import { DAY, HOUR, readSeconds, timeField } from "./sizes.js";

const hoursOf = (seconds) => Math.round(100 * seconds / HOUR) / 100;
const periodOf = ({ every }) => (every % DAY === 0 ? plural(every / DAY, "day") : plural(hoursOf(every), "hour"));

/** Adds the browser's present offset from UTC to a time that has none. */
function withOffset(typed) {
  if (!/^\d\d?:\d\d$/.test(typed)) return typed;
  const minutes = -new Date().getTimezoneOffset();
  const digits = (number) => String(Math.floor(number)).padStart(2, "0");
  return `${typed}${minutes < 0 ? "-" : "+"}${digits(Math.abs(minutes) / 60)}:${digits(Math.abs(minutes) % 60)}`;
}

export const scheduleInWords = ({ snapshots: schedule }) => schedule &&
  `every ${periodOf(schedule)}${schedule.at ? ` at ${schedule.at}` : ""}, keeping ${schedule.keep}`;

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
    timeField("Hours between snapshots", "every", HOUR, { min: 1, autofocus: true, seconds: schedule?.every },
      "24 takes one each day. Leave this empty to take none"),
    field("Time of day", "at", { autocomplete: "off", placeholder: "any", value: schedule?.at },
      "Such as 02:30, in your time zone. Only for 24 hours, or a multiple"),
    field("Snapshots to keep", "keep", { type: "number", min: 1, max: 1000, required: true, value: schedule?.keep ?? 7 },
      "Each new one displaces the oldest, but none that you took by hand"),
  ], "Save", async ({ elements: { every, at, keep } }) => {
    if (!schedule && every.value === "") throw wrongField(every, "Enter the hours, such as 24.");
    result = await call("PUT", path("instances", instance.uuid, "snapshot-schedule"), {
      every: isEdited(every) ? readSeconds(every) ?? 0 : schedule.every, keep: Number(keep.value),
      at: isEdited(at) ? withOffset(at.value.trim()) || "any" : undefined,
      expect: schedule ? asShown(schedule, "every", "at", "keep") : false }).catch((error) => {
      // The node's words are for programs, which must send an offset from UTC.
      if (error.field !== "at") throw error;
      throw wrongField(at, readSeconds(every) % DAY ? "A time of day needs 24 hours between snapshots, or a multiple of 24."
        : "Enter a time from 00:00 to 23:59, such as 02:30.");
    });
  });
  if (done) changed(result.snapshots ? `${name} gets a snapshot ${scheduleInWords(result)}` : `${name} gets no more scheduled snapshots`);
}
