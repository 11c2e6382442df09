// SPDX-License-Identifier: Apache-2.0
// These cards show a guest's output without a connection to it: the end of its console's log, and screenshots.

import { get, path } from "./api.js";
import { action } from "./controls.js";
import { h, morph } from "./dom.js";
import { ApiError } from "./errors.js";

const TAIL = 65536; // The page shows this many bytes of the console.
// These sequences move a terminal's cursor, colour its text or set its title. They are of no use on a page.
// eslint-disable-next-line no-control-regex
const TERMINAL = /\u001b(\[[0-9;?]*[ -/]*[@-~]|[\]P][^\u0007\u001b\n]*\u0007?|[()][A-Z0-9]|\\|[=>78])/g;

export function consoleOf(live, ref) {
  const text = h("pre", { class: "console", tabindex: 0, role: "log", "aria-live": "off", "aria-label": "Console output" });
  const follow = h("input", { type: "checkbox", checked: true });
  const read = () => {
    if (!text.isConnected) throw new ApiError(404, "The instance is gone", { reason: "not_found" });
    return get(`${path("instances", ref, "consoledata")}?length=${TAIL}&mark_boot=true`, "text");
  };
  queueMicrotask(() => live.watch(read, (output) => {
    morph(text, output.replace(TERMINAL, "").replace(/\r+\n/g, "\n").replace(/\r/g, "\n"));
    if (follow.checked) text.scrollTop = text.scrollHeight;
  }, () => {}));
  return h("section", { class: "card" }, h("h2", null, "Console output"),
    h("label", { class: "aside" }, follow, " Follow"), text);
}

export function screenOf(ref, name) {
  const place = h("div", { class: "screen" });
  let last = null;
  const take = async () => {
    morph(place, h("p", { role: "status" }, "Taking a screenshot …"));
    try {
      const blob = await get(path("instances", ref, "screenshot"));
      const picture = await get(path("blobs", blob, "data"), "blob");
      if (last) URL.revokeObjectURL(last);
      last = URL.createObjectURL(new Blob([picture], { type: "image/png" }));
      place.replaceChildren(h("img", { src: last, alt: `The screen of ${name}, ${new Date().toLocaleTimeString("sv-SE")}` }));
    } catch (error) {
      morph(place, h("p", { class: "error", role: "alert" }, error.message));
    }
  };
  return h("section", { class: "card" }, h("h2", null, "Screen"), action("Take a screenshot", take, { class: "quiet" }), place);
}
