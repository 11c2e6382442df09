// SPDX-License-Identifier: Apache-2.0
// The choice of an image in a form.

import { button, field, h } from "./dom.js";
import { session } from "./session.js";
import { isShared } from "./sharing.js";

const DEFAULT_IMAGE = "debian:13";
const MAX_TILES = 11; // The others are shown on request.
const TINTS = 4;
const BRANDS = new Map([["alma", "AlmaLinux"], ["cirros", "CirrOS"], ["rocky", "Rocky Linux"]]);

const isNamed = (one) => ["label", "upload"].includes(one.kind);
const familyOf = ({ name }) => name.split(":")[0];
const compare = new Intl.Collator("en", { numeric: true }).compare;

/** Named images come first, then the distributions with their newest release first, and then the rest. */
function inOrder(images) {
  const rank = (one) => [isNamed(one), one.kind === "short_name", true].indexOf(true);
  return images.toSorted((one, other) =>
    rank(one) - rank(other) || compare(familyOf(one), familyOf(other)) || compare(other.name, one.name));
}

/** "debian:13" becomes "Debian 13". */
function titleOf(shortName) {
  const [family, ...release] = shortName.split(":");
  return [BRANDS.get(family) ?? family[0].toUpperCase() + family.slice(1), ...release].join(" ");
}

function describe({ name, kind, origin, namespace }) {
  if (kind === "short_name") return [titleOf(name), "Distribution"];
  if (kind === "snapshot") return [origin.replace(/^snapshot /, ""), "Snapshot"];
  return [name.replace(/.*\/(?=.)/, ""), namespace === session.namespace ? "Yours" : "Shared with you"];
}

/** Returns a name for `image` that cannot mean an image of the same name in another namespace. */
export const exactNameOf = ({ name, url }) => (url.startsWith("sf://") ? url : name);

export const imageOptions = (images) => inOrder(images).map((one) => h("option", { value: exactNameOf(one) }, describe(one)[0]));

function tile(value, [title, note], { checked, hidden, tint = 0 }) {
  return h("label", { class: "tile", title: value, hidden }, h("input", { type: "radio", name: "image", value, checked }),
    h("span", { class: `initial tint-${tint}`, "aria-hidden": "true", "data-letter": value ? [...title][0] : "+" }),
    h("strong", null, title), h("span", { class: "hint" }, note));
}

/** The field `image` is empty for the tile that asks for a `url`. The newest image that a teacher has shared is the default. */
export function imageTiles(images, wanted) {
  const [newest] = images.filter((one) => isShared(one) && isNamed(one)).sort((one, other) => other.created_at - one.created_at);
  const withName = (name) => images.find((one) => one.name === name);
  const sorted = inOrder(images);
  const chosen = withName(wanted) ?? newest ?? withName(DEFAULT_IMAGE) ?? sorted[0];
  const families = [...new Set(sorted.map(familyOf))];
  const newestOfEach = families.map((family) => sorted.find((one) => familyOf(one) === family));
  const shown = [...new Set([chosen, ...newestOfEach, ...sorted])].slice(0, MAX_TILES);
  const tiles = sorted.map((one) => tile(one.name, describe(one),
    { checked: one === chosen, hidden: !shown.includes(one), tint: 1 + families.indexOf(familyOf(one)) % TINTS }));
  const url = field("URL of the image", "url", { autocomplete: "off", placeholder: "https://…" },
    "For a blank disk, leave this empty and enter a disk size");
  url.hidden = Boolean(chosen);
  const showAll = ({ target }) => {
    for (const one of tiles) one.hidden = false;
    target.parentNode.querySelector(":checked").focus();
    target.remove();
  };
  return [h("fieldset", { class: "tiles", onchange: ({ target }) => { url.hidden = target.value !== ""; } }, h("legend", null, "Image"),
    h("div", null, tiles, tile("", ["Other", "URL or blank disk"], { checked: !chosen })),
    images.length > MAX_TILES && button(`Show all ${images.length} images`, showAll, { class: "link" })), url];
}
