// SPDX-License-Identifier: Apache-2.0
// Questions: forms and confirmations, in <dialog>, which keeps the keyboard inside and gives the focus
// back to where it was.

import { button, h, morph, progressBar } from "./dom.js";

/**
 * Asks by a form of `fields`. `submit` is given the form and promises to be done; what it throws is
 * shown in the dialog, which then stays. An error about one of its fields marks that field, and its `details` are shown
 * below the fields. True if it was done.
 * `submit` also gets a signal that aborts when the dialog closes, and a function that shows a progressBar().
 */
export function ask(title, fields, verb, submit, danger = false) {
  return new Promise((resolve) => {
    const error = h("p", { class: "error", role: "alert" });
    const [bar, details] = [h("div"), h("div")];
    const doIt = h("button", { class: danger ? "danger" : "main" }, verb);
    const form = h("form", { onsubmit }, h("h2", { id: "dialog-title" }, title), fields, details,
      h("footer", null, bar, error, h("p", { class: "actions" }, button("Cancel", () => dialog.close()), doIt)));
    const dialog = h("dialog", { "aria-labelledby": "dialog-title" }, form);
    const closed = new AbortController();
    let done = false;
    // A browser cannot point to a wrong field that is folded away.
    form.addEventListener("invalid", ({ target }) => target.closest("details")?.setAttribute("open", ""), true);
    dialog.onclose = () => {
      dialog.remove();
      closed.abort();
      resolve(done);
    };
    document.body.append(dialog);
    dialog.showModal();

    async function onsubmit(event) {
      event.preventDefault();
      doIt.disabled = true;
      morph(error);
      morph(details);
      for (const control of form.elements) control.removeAttribute("aria-invalid");
      try {
        await submit(form, closed.signal, (...state) => morph(bar, progressBar(...state)));
        done = true;
        dialog.close();
      } catch (problem) {
        if (closed.signal.aborted && problem.name !== "AbortError") say(problem.message, true);
        morph(bar);
        morph(error, problem.message);
        morph(details, problem.details);
        details.firstChild?.scrollIntoView();
        doIt.disabled = false;
        pointTo(typeof problem.field === "string" ? form.elements.namedItem(problem.field) : problem.field);
      }
    }
  });
}

function pointTo(control) {
  if (!(control instanceof HTMLElement)) return;
  control.setAttribute("aria-invalid", "true");
  control.closest("details")?.setAttribute("open", "");
  control.focus();
}

/** Shows `content` that cannot be shown again, so a first Escape does not close it. `more` are further buttons. */
export function inform(title, content, more) {
  const dialog = h("dialog",
    { "aria-labelledby": "dialog-title", onclose: () => dialog.remove(), oncancel: (event) => event.preventDefault() },
    h("h2", { id: "dialog-title" }, title), content,
    h("footer", null, h("p", { class: "actions" }, more, button("Close", () => dialog.close(), { class: "main" }))));
  document.body.append(dialog);
  dialog.showModal();
  return new Promise((resolve) => { dialog.addEventListener("close", resolve); });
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
    if (closed.signal.aborted) return false;
    throw error;
  } finally {
    dialog.close();
  }
}

/** Asks before something is destroyed; `object` is named in the question. */
export function confirm(verb, object, what, act) {
  return ask(`${verb} ${object}?`, h("p", null, what), verb, act, true);
}

let hush = 0;

/** Something has happened: read out, and shown for a while. A failure stays longer. */
export function say(text, isFailure = false) {
  const said = document.getElementById("said");
  morph(said, h("p", { class: isFailure && "failure" }, text));
  clearTimeout(hush);
  hush = setTimeout(() => said.replaceChildren(), isFailure ? 20000 : 6000);
}
