// SPDX-License-Identifier: Apache-2.0
// The rules of all forms that change an object. An edit sends only what the user has changed, and never creates. An
// addition replaces nothing without a question. The node checks both by the request's field `expect`.

import { ask, confirm, failureText, say } from "./dialog.js";
import { wrongField } from "./errors.js";

/** Whether the user has changed a control since its form opened. */
export function isEdited(control) {
  if ("varies" in control.dataset) return !control.indeterminate;
  if (control.type === "checkbox") return control.checked !== control.defaultChecked;
  if (control.options) return control.selectedIndex !== Math.max(0, [...control.options].findIndex((one) => one.defaultSelected));
  return control.value !== control.defaultValue;
}

/** Returns the `expect` of an edit: these fields of `object`, as the form has shown them. */
export const asShown = (object, ...fields) => Object.fromEntries(fields.map((name) => [name, object[name] ?? null]));

/** Works like ask(), but submits nothing and returns false if the user has changed nothing. */
export async function askEdit(title, fields, verb, submit, danger) {
  let hasEdits = false;
  let partlyDone = ""; // what an earlier attempt has changed before it failed
  const done = await ask(title, fields, verb, async (form, ...progress) => {
    hasEdits = [...form.querySelectorAll("input, select, textarea")].some(isEdited);
    try {
      if (hasEdits) await submit(form, ...progress);
    } catch (error) {
      partlyDone = error.summary ?? (error.isUncertain ? failureText(error) : partlyDone);
      throw error;
    }
  }, danger);
  if (done && !hasEdits) say(partlyDone || "Nothing was changed", Boolean(partlyDone));
  return done && hasEdits;
}

/**
 * Calls `send(false)`, which must fail with name_in_use rather than replace `object`. In that case it asks, with the `loss`
 * that this means, and calls `send(true)`. Returns "Added" or "Replaced". `field` is the control with the object's name.
 */
export async function addOrReplace({ object, loss, field }, send) {
  try {
    await send(false);
    return "Added";
  } catch (error) {
    if (error.reason !== "name_in_use") throw error;
  }
  if (!await confirm("Replace", object, `It already exists. ${loss}`, () => {})) throw wrongField(field, "This is already in use.");
  await send(true);
  return "Replaced";
}

/** Returns the `expect` for the `send` of addOrReplace(). */
export const unlessPresent = (mayReplace) => (mayReplace ? undefined : false);
