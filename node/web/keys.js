// SPDX-License-Identifier: Apache-2.0
// These buttons stand for the keys that a phone's keyboard lacks.

import { button, h } from "./dom.js";

// Each key has a text, a code, and perhaps a name for screen readers.
const KEYS = [["Esc", 27], ["Tab", 9], ["←", 37, "Left"], ["↓", 40, "Down"], ["↑", 38, "Up"], ["→", 39, "Right"]];
const CONTROL_BITS = 0x1f;

/** `press` gets the code of a key. Returns the `row` of buttons, and `modify`, which applies Ctrl to the next character. */
export function makeKeys(press, focus) {
  const isHeld = () => ctrl.getAttribute("aria-pressed") === "true";
  const ctrl = button("Ctrl", () => {
    ctrl.setAttribute("aria-pressed", !isHeld());
    focus();
  }, { "aria-pressed": "false" });
  // A button that took the focus would close the phone's keyboard.
  const row = h("p", { class: "keys", role: "group", "aria-label": "Keys", onmousedown: (event) => event.preventDefault() },
    ctrl, KEYS.map(([text, code, name]) => button(text, () => press(code), { "aria-label": name })));

  function modify(typed) {
    if (!isHeld() || typed.length !== 1) return typed;
    ctrl.setAttribute("aria-pressed", false);
    return /[ @-z]/.test(typed) ? String.fromCharCode(typed.charCodeAt(0) & CONTROL_BITS) : typed;
  }
  return { row, modify };
}
