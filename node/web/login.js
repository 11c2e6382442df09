// SPDX-License-Identifier: Apache-2.0
// This module shows the login form, and fills it in from an invitation.

import { getProvider, logIn, pageUrl } from "./api.js";
import { decoded, field, h, morph } from "./dom.js";
import { session } from "./session.js";
import { offerProvider } from "./sso.js";

/** Returns the URL at which other people reach this page. */
export function sharedPageUrl(publicUrl) {
  const isTunnel = /^(localhost|127\..*|\[::1\])$/.test(location.hostname);
  return pageUrl(publicUrl ?? (isTunnel ? session.node : null));
}

/** Returns the link that opens this page logged in. Browsers send no fragment, so the key reaches no log of a proxy. */
export const linkFor = (namespace, key, publicUrl) => `${sharedPageUrl(publicUrl)}#/login/${encodeURIComponent(namespace)}/${key}`;

/** Returns the namespace and the key in an invitation, which is a link or a line with `sf login`. Returns null for any other text. */
export function readInvitation(text) {
  const inLink = /#\/login\/([^/\s]+)\/([\w%~.-]*[\w%~-])/.exec(text);
  if (inLink) return { namespace: decoded(inLink[1]), key: decoded(inLink[2]) };
  const flag = (name) => new RegExp(`--${name}[=\\s]+(?:"([^"]*)"|'([^']*)'|(\\S+))`).exec(text)?.slice(1).find(Boolean);
  return /\bsf\s+login\s/.test(text) && flag("key") ? { namespace: flag("namespace") ?? "system", key: flag("key") } : null;
}

/** Fills `place` with the form, and calls `done` after the login. An `invitation` is sent at once. */
export function showLogIn(place, done, { why = "", invitation = null } = {}) {
  document.title = "Log in - Shaken Fist";
  const error = h("p", { class: "error", role: "alert" }, why);
  const form = h("form", { class: "log-in card", onsubmit, oninput },
    h("h1", null, "Log in"),
    field("Namespace", "namespace", { required: true, autocomplete: "username", value: session.namespace, autocapitalize: "none" },
      "Or paste your invitation here"),
    field("Key", "key", { type: "password", required: true, autocomplete: "current-password" }),
    error, h("p", null, h("button", { class: "main" }, "Log in")));
  const { namespace, key } = form.elements;
  place.replaceChildren(form);
  (session.namespace ? key : namespace).focus();
  getProvider().then((provider) => provider && addProvider(provider));
  if (invitation) {
    namespace.value = invitation.namespace;
    attempt(invitation, "This invitation has expired or was revoked, or the link is incomplete. Ask for a new one.");
  }

  function addProvider(provider) {
    const offer = offerProvider(provider);
    form.querySelector(".main").classList.toggle("main", !isSecureContext);
    form.firstChild.after(error, offer, h("h2", null, "Or with a key"));
    if (!key.value && namespace.value === session.namespace) offer.querySelector("button")?.focus();
  }

  function oninput({ target, data, inputType }) {
    // Only pasted text counts, because a line that is still being typed has only a part of its key.
    const pasted = (data?.length !== 1 && !inputType?.startsWith("delete")) && readInvitation(target.value);
    if (pasted) [namespace.value, key.value] = [pasted.namespace, pasted.key];
  }

  function onsubmit(event) {
    event.preventDefault();
    attempt({ namespace: namespace.value.trim(), key: key.value }, "Unknown namespace or wrong key");
  }

  async function attempt(login, refusal) {
    try {
      await logIn(login.namespace, login.key);
      done();
    } catch (problem) {
      morph(error, problem.status === 401 ? refusal : problem.message);
      // The link has left the address bar, so the form keeps its key for another attempt.
      if (problem.status !== 401) key.value = login.key;
      key.select();
    }
  }
}
