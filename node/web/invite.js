// SPDX-License-Identifier: Apache-2.0
// An invitation gives a person a namespace, a quota, and either a link that logs them in or access by single sign-on.

import { call, get, getProvider, path, randomHex } from "./api.js";
import { forEach } from "./bulk.js";
import { ask, inform, showOnce } from "./dialog.js";
import { copyButton, copyable, field, h, plural, tick } from "./dom.js";
import { asQuota, checkBudget, HALVED, leftInWords, limitFields, readLimits } from "./limits.js";
import { named } from "./list.js";
import { linkFor, sharedPageUrl } from "./login.js";
import { makePreview } from "./people_preview.js";
import { reachInWords } from "./reach.js";
import { session } from "./session.js";
import { DAY, readSeconds, timeField } from "./sizes.js";

const USUAL_QUOTA = { cpus: 2, memory: 2048, disk: 30 };
const USUAL_IF_BUDGETED = { instances: 2, addresses: 0, networks: 1 };

const daysField = (subject = "link") => timeField(`Days until the ${subject} expires`, "days", DAY,
  { placeholder: session.hasExpiringKey ? "with your key" : "never" });

/** With `limits` in `more`, the namespace must be new. */
async function invite(name, { days, read_only: readOnly }, more) {
  const { key, email, reach, public_url: publicUrl } = await call("POST", path("auth", "namespaces", name, "invitations"),
    { read_only: readOnly?.checked, expires_in: readSeconds(days), ...more });
  return { email, reach, url: email ? sharedPageUrl(publicUrl) : linkFor(name, key, publicUrl) };
}

/**
 * Invites those of the `people` whose name is not yet in the set `invited`, and adds them to it. After Cancel or a failure, it
 * still shows the links that exist.
 */
async function inviteEach(people, invited, inviteOne, ...attempt) {
  const run = forEach(people.filter(({ name }) => !invited.has(name)), (one) => inviteOne(one).catch((error) => {
    const remedy = one.email ? "so does the invitation" : "use New link in its menu";
    if (error.isUncertain) error.message += `. If ${one.name} exists now, ${remedy}`;
    throw error;
  }));
  await run(...attempt).finally(() => {
    const made = run.results.filter(({ isDone }) => isDone).map((one) => ({ ...one.item, ...one.made }));
    for (const { name } of made) invited.add(name);
    if (made.length > 0) showLinks(made);
  });
}

/** Returns a row for a spreadsheet, which would run a cell that begins like a formula. */
const rowOf = ({ name, url, person }) =>
  `${[name, url, person].filter(Boolean).map((cell) => cell.replace(/\s+/g, " ").replace(/^[=+@-]/, "'$&")).join("\t")}\n`;

function showLinks(made) {
  const reaches = new Set(made.map(({ reach }) => reachInWords(reach)));
  const title = plural(made.length, "invitation");
  const [page, hasLinks] = [made.find((one) => one.email)?.url, made.some((one) => !one.email)];
  const content = [
    page && h("div", { class: "links" }, "People with single sign-on need no secret. Tell them to log in here:",
      copyable(page, "the page's URL")),
    hasLinks && h("p", null, "Treat each link like a password. The links will not be shown again."),
    h("dl", { class: "links" }, made.map(({ name, person, email, url }) => [
      h("dt", null, h("strong", null, name), person && h("span", { class: "none" }, ` ${email ?? person}`)),
      !email && h("dd", null, copyable(url, `the link of ${name}`))])),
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
  const invited = new Set();
  await ask(parent ? `Invite people to ${parent}` : "Invite people", [
    field("Names or email addresses", "people", { tag: "textarea", rows: 4, required: true, autofocus: true,
      oninput: ({ target }) => preview.show(target.value) }, "One person per line, or paste rows from a spreadsheet"), preview.element,
    h("fieldset", null, h("legend", null, "Quota per person"), limitFields(quota, budget, parent ? [] : HALVED),
      h("p", { class: "hint" }, leftInWords(asQuota(manager), "budget"))), daysField(provider ? "invitation" : "link"),
  ], "Invite", async (form, ...progress) => {
    const [people, limits] = [preview.chosen(), readLimits(form.elements)];
    checkBudget(await readParent(), limits, people.filter(({ name }) => !invited.has(name)).length);
    // A null would remove the default quota.
    const given = Object.fromEntries(Object.entries(limits).filter(([, amount]) => amount !== null));
    const more = { limits: given, parent: session.isAdmin ? parent : undefined };
    await inviteEach(people, invited, ({ name, email }) => invite(name, form.elements, { ...more, email }), form, ...progress);
  });
  return [...invited];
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
  const invited = new Set();
  await ask(`New link for ${named(spaces, "namespace")}`, [
    h("p", null, "Existing links keep working until you delete their keys."), daysField(),
    tick("It can only read", "read_only", false)], "Make link",
  (form, ...progress) =>
    inviteEach(spaces, invited, ({ name }) => invite(name, form.elements, { key_name: `invited-${randomHex(4)}` }), form, ...progress));
  live.refresh();
}
