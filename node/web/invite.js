// SPDX-License-Identifier: Apache-2.0
// An invitation gives a person a namespace, a quota, and either a link that logs them in or access by single sign-on.

import { call, get, getProvider, path, randomHex } from "./api.js";
import { ask, failureText, inform, showOnce } from "./dialog.js";
import { copyButton, copyable, field, h, plural, tick } from "./dom.js";
import { asQuota, checkBudget, leftInWords, limitFields, readLimits } from "./limits.js";
import { named } from "./list.js";
import { linkFor, sharedPageUrl } from "./login.js";
import { makePreview } from "./people_preview.js";
import { session } from "./session.js";

const DAY = 86400; // A day has this many seconds.
const USUAL_QUOTA = { cpus: 2, memory: 2048, disk: 30 };
const USUAL_IF_BUDGETED = { instances: 2, addresses: 0, networks: 1 };

const daysField = (subject = "link") => field(`Days until the ${subject} expires`, "days",
  { type: "number", min: 1, placeholder: session.hasExpiringKey ? "with your key" : "never" });

/** With `limits` in `more`, the namespace must be new. */
async function invite(name, { days, read_only: readOnly }, more) {
  const { key, email, reach, public_url: publicUrl } = await call("POST", path("auth", "namespaces", name, "invitations"),
    { read_only: readOnly?.checked, expires_in: Number(days.value) * DAY || null, ...more });
  return { email, reach, url: email ? sharedPageUrl(publicUrl) : linkFor(name, key, publicUrl) };
}

function describeFailure(error, email) {
  const remedy = email ? " If the namespace exists, the invitation does too." : " If the namespace exists, use New link in its menu.";
  return failureText(error) + (error.isUncertain ? remedy : "");
}

/** After Cancel, it still shows the links that exist already. */
async function inviteEach(people, inviteOne, signal, report) {
  const invited = [];
  for (const { name, person, email } of people) {
    if (signal.aborted) break;
    report("Inviting", invited.length, people.length, String);
    const outcome = await inviteOne(name, email).catch((error) => ({ failure: describeFailure(error, email) }));
    invited.push({ name, person, ...outcome });
  }
  if (invited.length > 0) showLinks(invited);
  // Only a complete run counts as done.
  if (invited.length < people.length) {
    throw Object.assign(new Error("Cancelled"), { summary: `Cancelled after ${invited.length} of ${people.length}.` });
  }
  return invited;
}

/** Returns a row for a spreadsheet, which would run a cell that begins like a formula. */
const rowOf = ({ name, url, person }) =>
  `${[name, url, person].filter(Boolean).map((cell) => cell.replace(/\s+/g, " ").replace(/^[=+@-]/, "'$&")).join("\t")}\n`;

function showLinks(invited) {
  const made = invited.filter((one) => one.url);
  const reaches = new Set(made.map(({ reach }) => (reach ? reach.join(", ") || "nothing" : "everything")));
  const title = plural(made.length, "invitation") + (made.length < invited.length ? `, ${invited.length - made.length} failed` : "");
  const [page, hasLinks] = [made.find((one) => one.email)?.url, made.some((one) => !one.email)];
  const content = [
    page && h("div", { class: "links" }, "People with single sign-on need no secret. Tell them to log in here:",
      copyable(page, "the page's URL")),
    hasLinks && h("p", null, "Treat each link like a password. The links will not be shown again."),
    h("dl", { class: "links" }, invited.map(({ name, person, email, url, failure }) => [
      h("dt", null, h("strong", null, name), person && h("span", { class: "none" }, ` ${email ?? person}`)),
      !email && h("dd", null, url ? copyable(url, `the link of ${name}`) : h("span", { class: "why" }, failure))])),
    reaches.size === 1 && h("p", { class: "hint" }, `Their guests may reach: ${[...reaches][0]}. An administrator can change that.`),
  ];
  const more = made.length > 1 && copyButton("Copy all", made.map(rowOf).join(""));
  if (page && !hasLinks) inform(title, content, more);
  else showOnce(title, "the links", content, more);
}

/** Invites people as children of the namespace `parent`, if that is given. Returns the names of the new namespaces. */
export async function invitePeople(parent) {
  const readParent = () => (parent ? get(path("auth", "namespaces", parent)) : {});
  const [spaces, manager, provider] = await Promise.all([get("/auth/namespaces"), readParent(), getProvider()]);
  const budget = manager.effective_budget ?? {};
  const quota = { ...USUAL_QUOTA, ...Object.fromEntries(Object.entries(USUAL_IF_BUDGETED).filter(([name]) => name in budget)) };
  const preview = makePreview(parent ? `${parent}.` : "", spaces.map(({ name }) => name), Boolean(provider));
  let invited = [];
  await ask(parent ? `Invite people to ${parent}` : "Invite people", [
    field("Names or email addresses", "people", { tag: "textarea", rows: 4, required: true, autofocus: true,
      oninput: ({ target }) => preview.show(target.value) }, "One person per line, or paste rows from a spreadsheet"), preview.element,
    h("fieldset", null, h("legend", null, "Quota per person"), limitFields(quota, budget),
      h("p", { class: "hint" }, leftInWords(asQuota(manager), "budget"))), daysField(provider ? "invitation" : "link"),
  ], "Invite", async ({ elements }, ...progress) => {
    const [people, limits] = [preview.chosen(), readLimits(elements)];
    checkBudget(await readParent(), limits, people.length);
    const more = { limits, parent: session.isAdmin ? parent : undefined };
    invited = await inviteEach(people, (name, email) => invite(name, elements, { ...more, email }), ...progress);
  });
  return invited.filter((one) => one.url).map((one) => one.name);
}

/** Invites one person to a namespace that exists. */
export async function inviteByEmail({ name }, { live }) {
  await ask(`Invite a person to ${name}`, [
    field("Email address", "email", { type: "email", required: true, autocomplete: "off", autofocus: true },
      "As at the provider of single sign-on"),
    daysField("invitation"), tick("The person can only read", "read_only", false)], "Invite",
  async ({ elements }) => {
    const email = elements.email.value;
    showLinks([{ name, person: email, ...await invite(name, elements, { email }) }]);
  });
  live.refresh();
}

/** Makes another link for each of the `spaces`, which exist. */
export async function askNewLinks(spaces, { live }) {
  await ask(`New link for ${named(spaces, "namespace")}`, [
    h("p", null, "Existing links keep working until you delete their keys."), daysField(),
    tick("It can only read", "read_only", false)], "Make link",
  ({ elements }, ...progress) =>
    inviteEach(spaces, (name) => invite(name, elements, { key_name: `invited-${randomHex(4)}` }), ...progress));
  live.refresh();
}
