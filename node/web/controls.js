// SPDX-License-Identifier: Apache-2.0
// These controls change something, so a read-only key gets none of them.

import { failureText, say } from "./dialog.js";
import { button, h, icon } from "./dom.js";
import { ApiError } from "./errors.js";
import { session } from "./session.js";

export const DOTS = "M3 8h.01M8 8h.01M13 8h.01";

const isSecondClick = ({ detail }) => detail === 2;

function report(error) {
  if (!(error instanceof ApiError)) throw error;
  say(failureText(error), true);
}

/** Returns a button that changes something, or false for a read-only key. It reports a request of `onclick` that fails. */
export const action = (text, onclick, props) => session.mayChange &&
  button(text, (event) => isSecondClick(event) || Promise.resolve(onclick(event)).catch(report), { key: text, ...props });

/** Returns a button that opens a menu of rare and dangerous `items`. With `about`, it is a small button for that row of a list. */
export function menu(items, about) {
  const offered = items.flat().filter(Boolean);
  return offered.length > 0 && h("details", { class: "menu", key: "menu" },
    h("summary", { class: about ? "button dots" : "button", "aria-label": about && `Actions for ${about}` }, about ? icon(DOTS) : "More"),
    h("div", null, offered));
}

function closeMenu(open, takesFocus) {
  open.open = false;
  if (takesFocus) open.firstChild.focus();
}

// This runs before the handler of an item, so that a dialog later gives the focus back to the menu's button.
document.addEventListener("click", ({ target }) => {
  for (const open of document.querySelectorAll(".menu[open]")) {
    if (!open.firstChild.contains(target)) closeMenu(open, open.contains(target));
  }
}, true);

addEventListener("hashchange", () => document.querySelector(".menu[open]")?.removeAttribute("open"));

// The menu of a low row would open below the edge of the window.
document.addEventListener("toggle", ({ target }) => {
  if (target.matches(".menu[open]")) target.lastChild.scrollIntoView({ block: "nearest" });
}, true);

document.addEventListener("keydown", ({ key }) => {
  const open = document.querySelector(".menu[open]");
  if (key === "Escape" && open) closeMenu(open, true);
});
