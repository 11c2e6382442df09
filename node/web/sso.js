// SPDX-License-Identifier: Apache-2.0
// Single sign-on: the visit to the provider, and what follows the return. Only this tab knows of the attempt, so any node can
// redeem the code.

import { getProvider, logIn, randomHex, redeemCode } from "./api.js";
import { say } from "./dialog.js";
import { button, copyable, duration, h, loading, morph } from "./dom.js";
import { hasLoggedOut, recall, remember } from "./session.js";

/** `sf login` sends people to this view. */
export const CLI_VIEW = "#/sso/cli";
export const STILL_AT_PROVIDER = "You are still logged in at the provider of single sign-on. On a shared computer, log out there, too.";
const ATTEMPT = "shakenfist.sso";

const redirectUri = () => location.origin + location.pathname;

async function challengeFor(verifier) {
  const digest = await crypto.subtle.digest("SHA-256", new TextEncoder().encode(verifier));
  return btoa(String.fromCharCode(...new Uint8Array(digest))).replaceAll("+", "-").replaceAll("/", "_").replaceAll("=", "");
}

async function visit(provider) {
  const attempt = { state: randomHex(16), nonce: randomHex(16), verifier: randomHex(32), view: location.hash, began: Date.now() };
  const url = new URL(provider.authorization_endpoint);
  const query = { response_type: "code", client_id: provider.client_id, redirect_uri: redirectUri(), scope: "openid email profile",
    state: attempt.state, nonce: attempt.nonce, code_challenge: await challengeFor(attempt.verifier), code_challenge_method: "S256" };
  if (hasLoggedOut()) Object.assign(query, { prompt: "login", max_age: 0 });
  for (const [name, value] of Object.entries(query)) url.searchParams.set(name, value);
  remember(ATTEMPT, attempt);
  location.assign(url);
}

/** Browsers compute the challenge only for pages with HTTPS. */
export const offerProvider = (provider) => (isSecureContext
  ? h("p", null, button("Log in with single sign-on", () => visit(provider), { class: "main" }),
    h("span", { class: "hint line" }, `at ${new URL(provider.authorization_endpoint).host}`))
  : h("p", { class: "notice" }, "Single sign-on works only if you open this page with HTTPS."));

/** Takes the provider's reply out of the address bar, and puts back the view that was open. Returns null if there is no reply. */
export function takeReply() {
  const query = new URLSearchParams(location.search);
  if (!query.has("code") && !query.has("error")) return null;
  const attempt = recall(ATTEMPT);
  const isOurs = Boolean(attempt) && attempt.state === query.get("state");
  if (isOurs) remember(ATTEMPT, null);
  history.replaceState(null, "", location.pathname + (isOurs ? attempt.view : ""));
  // Anybody can make a link with a code or an error text.
  if (!isOurs) return { failure: "This login was not started in this tab, or is already over. Log in again." };
  if (!query.has("error")) return { ...attempt, code: query.get("code") };
  const reason = [query.get("error"), query.get("error_description")].filter(Boolean).join(": ");
  return { failure: `The provider has refused the login: ${reason}` };
}

function showCard(place, title) {
  const body = h("div");
  document.title = `${title} - Shaken Fist`;
  place.replaceChildren(h("div", { class: "log-in card" }, h("h1", null, title), body));
  return body;
}

/** A link alone must not produce a token, so this waits for a click. */
export async function showCliStart(place, why) {
  const body = showCard(place, "Log in to sf");
  const provider = await getProvider();
  morph(body, h("p", null, "Log in to get a token for ", h("code", null, "sf login"), "."), h("p", { class: "error", role: "alert" }, why),
    provider ? offerProvider(provider) : h("p", { class: "notice" }, "Single sign-on is not available. Use a key instead."));
}

/** Anybody can invite any address, so a person must see who it was. */
const invitationOf = ({ invited_by: by, read_only: readOnly }) =>
  [by?.namespace && `invited by ${[by.key, by.namespace].filter(Boolean).join(" of ")}`, readOnly && "read-only"]
    .filter(Boolean).join(", ");

const tokenView = (membership, { email, expires_in: lifetime }) => [
  h("p", null, `This token logs in as ${email} to `, h("strong", null, membership.namespace), ` for up to ${duration(lifetime)}.`,
    h("span", { class: "hint line" }, invitationOf(membership))),
  h("div", { class: "links" }, copyable(membership.token, "the token")),
  h("p", { class: "notice" }, "Paste it at the prompt of sf login in your own terminal. Never send it to anybody.")];

/** Whether the provider has authenticated her during this attempt. It counts whole seconds. */
const isFresh = ({ auth_age: age }, { began }) => age !== null && age <= Math.ceil((Date.now() - began) / 1000);

/** Redeems the code in `reply`. Calls `done` after the login, or else `fail` with the reason. */
export async function finishLogIn(place, reply, done, fail) {
  if (reply.failure) return fail(reply.failure);
  const isForCli = reply.view === CLI_VIEW;
  const body = showCard(place, isForCli ? "Log in to sf" : "Log in");
  // Only sf can set up the provider, so the remedies that name it stay in the message.
  const report = (problem) => body.isConnected && fail(problem.fullMessage ?? problem.message);
  morph(body, loading("Logging in"));
  const person = await redeemCode({ code: reply.code, code_verifier: reply.verifier, nonce: reply.nonce, redirect_uri: redirectUri(),
    for_cli: isForCli }).catch((problem) => { report(problem); });
  if (!person || !body.isConnected) return undefined;
  if (!hasLoggedOut() || isFresh(person, reply)) return choose();
  // Some providers ignore both prompt and max_age, and vouch for whoever has used this browser last.
  return morph(body,
    h("p", null, "You would log in as ", h("strong", null, person.email), ". The provider may have kept an earlier login."),
    h("p", null, button("Continue", choose), " ", button("That is not me", decline)));

  function decline() {
    fail(person.logout_url ? "" : `${person.email} is still logged in at the provider. Log out there, and then log in again.`);
    if (person.logout_url) location.assign(person.logout_url);
  }

  function choose() {
    if (person.namespaces.length === 1) return enter(person.namespaces[0]);
    return morph(body, h("p", null, `Choose a namespace for ${person.email}.`), person.namespaces.map((one) =>
      h("p", null, button(one.namespace, () => enter(one)), h("span", { class: "hint line" }, invitationOf(one)))));
  }

  async function enter(membership) {
    if (isForCli) return morph(body, tokenView(membership, person));
    return logIn(membership.namespace, membership.token, person.logout_url).then(() => {
      done();
      say([`Logged in to ${membership.namespace} as ${person.email}`, invitationOf(membership)].filter(Boolean).join(", "));
    }, report);
  }
}
