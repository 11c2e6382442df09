// SPDX-License-Identifier: Apache-2.0
// Questions: forms and confirmations, in <dialog>, which keeps the keyboard inside and gives the focus
// back to where it was.

import { forgetUnanswered } from "./api.js";
import { button, h, morph, progressBar } from "./dom.js";
import { explain } from "./errors.js";

const UNCERTAIN = "It is not known whether the change was made.";

/** Returns the sentences for a request that has failed. */
export const failureText = ({ message, isUncertain }) => (isUncertain ? `${message}. ${UNCERTAIN}` : message);

/**
 * Asks by a form of `fields`. `submit` is given the form and promises to be done; what it throws is shown in the dialog,
 * which then stays. An error about one of the fields is shown at that field, and its `details` below all of them.
 * `submit` also gets a signal that aborts when the dialog closes, and a function that shows a progressBar().
 * Returns whether it was done. If the user cancels while `submit` runs, that is known only when `submit` ends.
 */
export async function ask(title, fields, verb, submit, danger = false) {
  const open = [...document.querySelectorAll("dialog[open] h2")];
  // The first click may still be loading the form when the second one comes.
  if (open.some((heading) => heading.dataset.title === title)) return false;
  if (open.length === 0) forgetUnanswered();
  const [error, atField] = ["p", "span"].map((tag) => h(tag, { class: "error", role: "alert" }));
  const [inputs, bar, details] = [h("div", null, fields), h("div"), h("div")];
  const doIt = h("button", { class: danger ? "danger" : "main" }, verb);
  const form = h("form", { onsubmit }, h("h2", { "data-title": title }, title), inputs, details,
    h("footer", null, bar, error, h("p", { class: "actions" }, button("Cancel", () => dialog.close()), doIt)));
  const dialog = h("dialog", { "aria-label": title }, form);
  const closed = new AbortController();
  let attempt = null; // the latest call of `submit`
  let [done, wasUncertain] = [false, false];
  let leftOver = ""; // what the user must be told of failed attempts if she gives up
  // A browser cannot point to a wrong field that is folded away.
  form.addEventListener("invalid", ({ target }) => target.closest("details")?.setAttribute("open", ""), true);
  document.body.append(dialog);
  dialog.showModal();
  await new Promise((resolve) => { dialog.onclose = resolve; });
  dialog.remove();
  closed.abort();
  const isLate = doIt.disabled && !done;
  if (isLate) say("Waiting for the result of what was already sent …");
  await attempt;
  if (done && isLate) say("It was too late to cancel.");
  else if (!done && leftOver) say(leftOver, true);
  else if (isLate) say("Cancelled");
  return done;

  function onsubmit(event) {
    event.preventDefault();
    attempt = run();
  }

  async function run() {
    // All rows of one attempt must get the same values.
    doIt.disabled = inputs.inert = true;
    morph(error);
    morph(details);
    atField.remove();
    for (const control of form.elements) control.removeAttribute("aria-invalid");
    try {
      await submit(form, closed.signal, (...state) => morph(bar, progressBar(...state)));
      done = true;
      dialog.close();
    } catch (problem) {
      doIt.disabled = inputs.inert = false;
      morph(bar);
      if (problem.name !== "AbortError") show(problem);
    }
  }

  function show(problem) {
    const { control, text } = explain(problem, form);
    const sentences = [failureText({ message: text, isUncertain: problem.isUncertain }),
      wasUncertain && [404, 406, 409].includes(problem.status) && "Your earlier attempt may have succeeded.",
      problem.field === "expect" && "Close this dialog to see the current state."].filter(Boolean);
    const message = sentences.length > 1 ? [`${sentences[0]}.`, ...sentences.slice(1)].join(" ") : sentences[0];
    wasUncertain ||= problem.isUncertain;
    if (problem.summary || problem.isUncertain || closed.signal.aborted) leftOver = problem.summary ?? message;
    morph(details, problem.details);
    details.firstChild?.scrollIntoView();
    const place = control?.closest?.(".field");
    morph(place ? atField : error, message);
    place?.append(atField);
    if (control) pointTo(control);
    else doIt.focus({ preventScroll: true });
  }
}

function pointTo(control) {
  control.setAttribute("aria-invalid", "true");
  control.closest("details")?.setAttribute("open", "");
  control.focus();
  // The footer may cover the message below it.
  control.scrollIntoView({ block: "center" });
}

/** Shows `content` until the user closes it. `more` are further buttons. */
export function inform(title, content, more, props) {
  const dialog = h("dialog", { "aria-labelledby": "dialog-title", onclose: () => dialog.remove(), ...props },
    h("h2", { id: "dialog-title" }, title), content,
    h("footer", null, h("p", { class: "actions" }, more, button("Close", () => dialog.close(), { class: "main" }))));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => { dialog.addEventListener("close", resolve); });
}

/** Shows `secrets`, such as "the links", which cannot be shown again. So Escape, Back and a reload ask first. */
export async function showOnce(title, secrets, content, more) {
  const oncancel = (event) => {
    event.preventDefault();
    // A browser closes the dialog at a second Escape in any case.
    if (event.cancelable) askToDiscard(event.target);
  };
  const askBeforeUnload = (event) => event.preventDefault();
  addEventListener("beforeunload", askBeforeUnload);
  await inform(title, content, more, { "data-secrets": secrets, oncancel });
  removeEventListener("beforeunload", askBeforeUnload);
}

const askToDiscard = (dialog) =>
  confirm("Discard", dialog.dataset.secrets, "This is the only time that the page can show you this.", () => dialog.close());

/** Closes all dialogs because their view has ended. If it `mayAsk`, those of showOnce() stay until the user agrees. */
export function closeDialogs(mayAsk) {
  for (const dialog of document.querySelectorAll("dialog")) {
    if (!mayAsk || !dialog.dataset.secrets) dialog.close();
  }
  for (const dialog of document.querySelectorAll("dialog[open]")) askToDiscard(dialog);
}

/**
 * Shows a dialog while `work` runs. `work` gets `report`, which takes the arguments of progressBar(), and the `signal`
 * of the button Cancel. Returns false if it was cancelled.
 */
export async function withProgress(title, work) {
  const [closed, bar] = [new AbortController(), h("div")];
  const onclose = () => {
    closed.abort();
    dialog.remove();
  };
  const dialog = h("dialog", { "aria-label": title, onclose }, h("h2", null, title), bar,
    h("footer", null, h("p", { class: "actions" }, button("Cancel", () => dialog.close()))));
  document.body.append(dialog);
  dialog.showModal();
  try {
    await work({ signal: closed.signal, report: (...state) => morph(bar, progressBar(...state)) });
    return true;
  } catch (error) {
    if (!closed.signal.aborted) throw error;
    if (error.summary) say(error.summary, true);
    return false;
  } finally {
    dialog.close();
  }
}

/** Asks before something is destroyed; `object` is named in the question. */
export function confirm(verb, object, what, act) {
  return ask(`${verb} ${object}?`, h("p", null, what), verb, act, true);
}

const TOGETHER = 500; // Messages within this many milliseconds belong to one action.
let [hush, lastSaid] = [0, 0];

/** Something has happened: read out, and shown for a while. A failure stays longer, and a `control` as long as its view. */
export function say(text, isFailure = false, control = null) {
  const said = document.getElementById("said");
  if (Date.now() - lastSaid > TOGETHER) said.replaceChildren();
  lastSaid = Date.now();
  said.append(h("p", { class: isFailure && "failure" }, text, control));
  clearTimeout(hush);
  if (!control) hush = setTimeout(() => said.replaceChildren(), isFailure ? 20000 : 6000);
}
