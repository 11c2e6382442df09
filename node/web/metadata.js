// SPDX-License-Identifier: Apache-2.0
// The metadata of any object: names and values of one's own.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { field, h, table } from "./dom.js";

// Their values are JSON, and influence the placement of instances.
const STRUCTURED = { tags: '["web"]', affinity: '{"web": -10}' };
function parsed(name, text) {
  try {
    return JSON.parse(text);
  } catch {
    throw new Error(`The value of ${name} must be JSON, such as ${STRUCTURED[name] ?? '{"role": "db"} or 7'}`);
  }
}

const written = (value) => (typeof value === "string" ? value : JSON.stringify(value));

/** A section with what `object` has; `at` is its address, a list of words. */
export function metadataOf({ live, say, act }, at, { metadata }) {
  return h("section", { class: "card" }, h("h2", null, "Metadata"), action("Add metadata", () => set("", ""), { class: "quiet" }),
    table("Metadata", [
    ["Name", ([key]) => key],
    ["Value", ([, value]) => written(value)],
    ["", ([key, value]) => h("span", { class: "actions" },
      action("Change", () => set(key, value), { class: "quiet", "aria-label": `Change the metadata ${key}` }),
      action("Delete", () => act(() => call("DELETE", path(...at, "metadata", key)), `Deleted metadata ${key}`),
        { class: "quiet danger", "aria-label": `Delete the metadata ${key}` }))],
  ], Object.entries(metadata), ([key]) => key, "No metadata. Add notes for people or scripts, such as an owner."));

  async function set(key, value) {
    // Several lines stay several lines.
    const area = field("Value", "value", { tag: "textarea", required: true, autofocus: Boolean(key) });
    area.querySelector("textarea").value = written(value);
    const done = await ask(key ? `Change ${key}` : "Add metadata", [
      field("Name", "key", { required: true, autocomplete: "off", value: key, readonly: Boolean(key), autofocus: !key }), area,
    ], "Save", ({ elements }) => {
      const name = elements.key.value.trim();
      const { value: text } = elements.value;
      const isText = typeof value === "string" && !(name in STRUCTURED);
      return call("PUT", path(...at, "metadata", name), { value: isText ? text : parsed(name, text) });
    });
    if (!done) return;
    say("Saved the metadata");
    live.refresh();
  }
}
