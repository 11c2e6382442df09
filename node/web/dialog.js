// SPDX-License-Identifier: Apache-2.0
// Questions: forms and confirmations, in <dialog>, which keeps the keyboard inside and gives the focus
// back to where it was.

import { button, h, morph } from "./dom.js";

/**
 * Asks by a form of `fields`. `submit` is given the form and promises to be done; what it throws is
 * shown in the dialog, which then stays. An error about one of its fields marks that field. True if it was done.
 */
export function ask(title, fields, verb, submit, danger = false) {
  return new Promise((resolve) => {
    const error = h("p", { class: "error", role: "alert" });
    const doIt = h("button", { class: danger ? "danger" : "main" }, verb);
    const form = h("form", { onsubmit }, h("h2", { id: "dialog-title" }, title), fields,
      h("footer", null, error, h("p", { class: "actions" }, button("Cancel", () => dialog.close()), doIt)));
    const dialog = h("dialog", { "aria-labelledby": "dialog-title" }, form);
    let done = false;
    // A browser cannot point to a wrong field that is folded away.
    form.addEventListener("invalid", ({ target }) => target.closest("details")?.setAttribute("open", ""), true);
    dialog.onclose = () => {
      dialog.remove();
      resolve(done);
    };
    document.body.append(dialog);
    dialog.showModal();

    async function onsubmit(event) {
      event.preventDefault();
      doIt.disabled = true;
      morph(error);
      for (const control of form.elements) control.removeAttribute("aria-invalid");
      try {
        await submit(form);
        done = true;
        dialog.close();
      } catch (problem) {
        morph(error, problem.message);
        doIt.disabled = false;
        pointTo(problem.field && form.elements.namedItem(problem.field));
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
}

/** Asks before something is destroyed; `object` is named in the question. */
export function confirm(verb, object, what, act) {
  return ask(`${verb} ${object}?`, h("p", null, what), verb, act, true);
}
