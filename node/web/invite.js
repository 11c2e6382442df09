// SPDX-License-Identifier: Apache-2.0
// An invitation gives a person a namespace, a quota, and a link that logs them in.

import { call, get, path } from "./api.js";
import { ask, inform } from "./dialog.js";
import { copyButton, copyable, field, h, morph, plural, tick } from "./dom.js";
import { limitFields, readLimits } from "./limits.js";
import { named } from "./list.js";
import { linkFor } from "./login.js";
import { readPeople } from "./people.js";

const DAY = 86400; // A day has this many seconds.
const USUAL_QUOTA = { cpus: 2, memory: 2048, disk: 30 };

/** A second person with the name of a namespace would get the machines of the first. */
function checkAreNew(people, spaces) {
  if (people.length === 0) throw new Error("Enter at least one name.");
  for (const [index, { person, name }] of people.entries()) {
    if (!name) throw new Error(`Write "${person}" in Latin letters.`);
    if (people.findIndex((other) => other.name === name) < index) {
      throw new Error(`Two people would share the namespace ${name}. Change one name.`);
    }
    if (spaces.some((space) => space.name === name)) {
      throw new Error(`The namespace ${name} exists already. Change the name, or choose "New link" in its menu.`);
    }
  }
}

const daysField = () => field("Days until the link expires", "days", { type: "number", min: 1, placeholder: "never" });

/** With `limits`, the namespace must be new. */
async function invite(name, { days, read_only: readOnly }, limits) {
  try {
    const { key, public_url: publicUrl } = await call("POST", path("auth", "namespaces", name, "invitations"),
      { read_only: readOnly?.checked, expires_in: Number(days.value) * DAY || null, limits });
    return { name, url: linkFor(name, key, publicUrl) };
  } catch (error) {
    return { name, failure: error.message };
  }
}

/** After Cancel, it still shows the links that exist already. */
async function inviteEach(people, inviteOne, signal, report) {
  const invited = [];
  for (const { name } of people) {
    if (signal.aborted) break;
    report("Inviting", invited.length, people.length, String);
    invited.push(await inviteOne(name));
  }
  if (invited.length > 0) showLinks(invited);
  return invited;
}

function showLinks(invited) {
  const made = invited.filter((one) => one.url);
  inform(plural(made.length, "invitation"), [
    h("p", null, "Send each link as you would send a password. The page cannot show them again."),
    h("dl", { class: "links" }, invited.map(({ name, url, failure }) => [h("dt", null, name),
      h("dd", null, url ? copyable(url, `the link of ${name}`) : h("span", { class: "why" }, failure))])),
  ], made.length > 1 && copyButton("Copy all", made.map(({ name, url }) => `${name}\t${url}\n`).join("")));
}

/** Returns the names of the new namespaces. */
export async function invitePeople() {
  let invited = [];
  const preview = h("p", { class: "hint" });
  const oninput = ({ target }) => {
    const { people, leftOut } = readPeople(target.value);
    morph(preview, people.length > 0 && `${plural(people.length, "namespace")}: ${people.map(({ name }) => name || "?").join(", ")}`,
      leftOut.length > 0 && `. Left out: ${leftOut.join(" | ")}`);
  };
  await ask("Invite people", [
    field("Names or email addresses", "people", { tag: "textarea", rows: 4, required: true, autofocus: true, oninput },
      "One person on each line, or the rows of a spreadsheet"), preview,
    h("fieldset", null, h("legend", null, "Quota of each"), limitFields(USUAL_QUOTA)), daysField(),
  ], "Invite", async ({ elements }, ...progress) => {
    const { people } = readPeople(elements.people.value);
    checkAreNew(people, await get("/auth/namespaces"));
    invited = await inviteEach(people, (name) => invite(name, elements, readLimits(elements)), ...progress);
  });
  return invited.filter((one) => one.url).map((one) => one.name);
}

/** Makes another link for each of the `spaces`, which exist. */
export async function askNewLinks(spaces, { live }) {
  await ask(`New link for ${named(spaces, "namespace")}`, [h("p", null, "Older links work until you delete their keys."), daysField(),
    tick("It can only read", "read_only", false)], "Make link",
  ({ elements }, ...progress) => inviteEach(spaces, (name) => invite(name, elements), ...progress));
  live.refresh();
}
