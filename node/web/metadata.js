// SPDX-License-Identifier: Apache-2.0
// The metadata of any object: names and values of one's own. An instance keeps its tags there, too.

import { call, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { field, h, table, tick } from "./dom.js";
import { addOrReplace, askEdit, unlessPresent } from "./edits.js";
import { wrongField } from "./errors.js";
import { fullName } from "./list.js";
import { tagsOf } from "./tags.js";

// Their values are JSON, and influence the placement of instances.
const STRUCTURED = new Map([["tags", '["web"]'], ["affinity", '{"web": -10}']]);

function parsed(name, text) {
  try {
    return JSON.parse(text);
  } catch {
    throw wrongField("value", `The value of ${name} must be JSON, such as ${STRUCTURED.get(name) ?? '{"role": "db"} or 7'}`);
  }
}

const written = (value) => (typeof value === "string" ? value : JSON.stringify(value));

/** A section with what `object` has; `at` is its address, a list of words. */
export function metadataOf({ changed, act }, at, { metadata }) {
  return h("section", { class: "card" }, h("h2", null, "Metadata"), action("Add metadata", add, { class: "quiet" }),
    table("Metadata", [
    ["Name", ([key]) => key],
    ["Value", ([, value]) => written(value)],
    ["", ([key, value]) => h("span", { class: "actions" },
      action("Change", () => change(key, value), { class: "quiet", "aria-label": `Change the metadata ${key}` }),
      action("Delete", () => act(() => call("DELETE", path(...at, "metadata", key)), `Deleted metadata ${key}`),
        { class: "quiet danger", "aria-label": `Delete the metadata ${key}` }))],
  ], Object.entries(metadata), ([key]) => key, "No metadata. Add notes for people or scripts, such as an owner."));

  function store(name, text, isText, expect) {
    const value = isText && !STRUCTURED.has(name) ? text : parsed(name, text);
    return call("PUT", path(...at, "metadata", name), { value, expect });
  }

  async function add() {
    let [name, outcome] = ["", ""];
    const fields = [field("Name", "key", { required: true, autocomplete: "off", autofocus: true }), valueField("")];
    const done = await ask("Add metadata", fields, "Save", async ({ elements }) => {
      name = elements.key.value.trim();
      outcome = await addOrReplace({ object: `the metadata ${name}`, loss: "Its value will be lost.", field: "key" },
        (mayReplace) => store(name, elements.value.value, true, unlessPresent(mayReplace)));
    });
    if (done) changed(`${outcome} metadata ${name}`);
  }

  async function change(name, value) {
    const done = await askEdit(`Change ${name}`, valueField(written(value)), "Save",
      ({ elements }) => store(name, elements.value.value, typeof value === "string", { value }));
    if (done) changed(`Changed metadata ${name}`);
  }
}

function valueField(text) {
  const area = field("Value", "value", { tag: "textarea", required: true, autofocus: Boolean(text) });
  // As a child, the text would get marks for its invisible characters.
  area.querySelector("textarea").defaultValue = text.replace(/\r\n?/g, "\n");
  return area;
}

/** Only the differences are sent, so tags that others have added meanwhile stay. */
export async function askTags(instance, { changed }) {
  const [present, name] = [tagsOf(instance), fullName(instance)];
  let tags = [];
  const done = await askEdit(`Tags of ${name}`, [
    present.length > 0 && h("fieldset", null, h("legend", null, "Untick a tag to remove it"),
      present.map((tag, index) => tick(tag, `tag-${index}`, true))),
    field("New tags", "tags", { autocomplete: "off", autocapitalize: "none", autofocus: true }, "Separate several with commas"),
  ], "Save", async ({ elements }) => {
    tags = await call("POST", path("instances", instance.uuid, "tags"), {
      add: elements.tags.value.split(",").map((tag) => tag.trim()).filter(Boolean),
      remove: present.filter((tag, index) => !elements[`tag-${index}`].checked),
    });
  });
  if (done) changed(`Tags of ${name}: ${tags.join(", ") || "none"}`);
}
