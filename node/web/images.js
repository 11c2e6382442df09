// SPDX-License-Identifier: Apache-2.0
// This view shows the images that disks can be made from, and the other files that the cluster keeps.

import { call, get, getAll, path } from "./api.js";
import { askToDelete, progressOf } from "./artifacts.js";
import { action } from "./controls.js";
import { createInstance } from "./create.js";
import { ask, confirm } from "./dialog.js";
import { badge, bytes, field, h, link, morph, plural, table, tick, time } from "./dom.js";
import { firstStep, makeList } from "./list.js";
import { session } from "./session.js";
import { isShared, sharingAction } from "./sharing.js";
import { labelBlob } from "./snapshots.js";
import { uploadFile } from "./upload.js";

const PERIOD = 3000; // The period is long, because the list of images reads the database.

const isOurs = (image) => image.artifact_uuid && image.namespace === session.namespace;
// An image that nobody has described has its kind as its origin.
const ORIGINS = { label: "named here", upload: "uploaded", snapshot: "a snapshot" };
const hostOf = (url) => /^https?:\/\/([^/]+)/.exec(url)?.[1];
const originOf = ({ origin, url }) => hostOf(origin) ?? hostOf(url) ?? (Object.hasOwn(ORIGINS, origin) ? ORIGINS[origin] : origin);
const sharingOf = (image) => (image.shared ? "Shared" : isShared(image) ? "Shared with the class" : "");
const usersOf = ({ instances, groups }) =>
  [instances.length > 0 && plural(instances.length, "instance"), groups.length > 0 && plural(groups.length, "group")].filter(Boolean)
    .join(", ");

export function showImages(place, tools) {
  const { live, offer } = tools;
  const [pending, list, others, uploads] = [h("div"), h("div"), h("div"), h("div")];
  morph(place, pending, list, others, uploads);
  offer(action("Fetch a URL", () => fetchImage(tools)), action("Upload a file", () => uploadFile(tools), { class: "main" }));
  const show = makeList(list, {
    noun: "image", key: (one) => `${one.name} ${one.url}`, name: (one) => one.name,
    empty: firstStep("No images yet", "Instance disks are created from images. Upload one, or fetch one from a URL."),
    columns: [
      ["Name", (one) => [one.artifact_uuid ? link(one.name, "images", one.artifact_uuid) : one.name,
        one.missing && [" ", badge("missing")]], (one) => one.name],
      ["Origin", originOf, originOf],
      ["Size", (one) => h("span", { class: one.size ? "figure" : "none" }, bytes(one.size) || "fetched on first use"), (one) => one.size],
      ["Used by", usersOf, (one) => one.instances.length],
      ["Shared", (one) => isShared(one) && h("span", { class: "badge role" }, sharingOf(one)), sharingOf],
    ],
    actions: (one) => [action("Create instance", () => createInstance(tools, one.name)),
      one.blob_uuid && action("Give it a name", () => labelBlob(one.blob_uuid, tools)),
      isOurs(one) && sharingAction({ ...one, uuid: one.artifact_uuid }, tools),
      isOurs(one) && action("Delete", () => remove([one], tools), { class: "danger" })],
    several: [["Delete", (images) => remove(images.filter(isOurs), tools)]],
  });
  live.watch(() => Promise.all([get("/images?all=true"), getAll("/artifacts")]), ([images, artifacts]) => {
    show(images);
    const rest = artifacts.filter(({ uuid }) => !images.some((one) => one.artifact_uuid === uuid));
    morph(pending, filesOf("Not ready", rest.filter((one) => one.state !== "created")));
    morph(others, filesOf("Other files", rest.filter((one) => one.state === "created")));
  }, undefined, PERIOD);
  live.watch(() => get("/upload"), (found) => morph(uploads, uploadsOf(found, tools)), undefined, PERIOD);
}

function filesOf(title, artifacts) {
  return artifacts.length > 0 && h("section", { class: "card" }, h("h2", null, title), table(title, [
    ["Source", (one) => link(one.source_url, "images", one.uuid)],
    ["Namespace", (one) => one.namespace],
    ["State", (one) => [badge(one.blobs[one.index]?.missing ? "missing" : one.state), one.state === "initial" && progressOf(one),
      one.error_message && h("span", { class: "why" }, one.error_message)]],
    ["Size", (one) => bytes(one.blobs[one.index]?.size)],
  ], artifacts, (one) => one.uuid));
}

function uploadsOf(uploads, { changed }) {
  const end = async ({ uuid }) =>
    await confirm("Delete", `upload ${uuid}`, "It may still be in progress.", () => call("DELETE", path("upload", uuid))) &&
      changed(`Deleted upload ${uuid}`);
  return uploads.length > 0 && h("section", { class: "card" }, h("h2", null, "Unfinished uploads"), table("Unfinished uploads", [
    ["Upload", (one) => h("code", null, one.uuid)],
    ["Namespace", (one) => one.namespace],
    ["Node", (one) => one.node],
    ["Started", (one) => time(one.created_at)],
    ["", (one) => action("Delete", () => end(one), { class: "quiet danger", "aria-label": `Delete upload ${one.uuid}` })],
  ], uploads, (one) => one.uuid));
}

async function fetchImage({ changed }) {
  const done = await ask("Fetch an image", [
    field("URL", "url", { type: "url", required: true, autofocus: true, placeholder: "https://…" },
      "A cached URL is fetched again only if the file has changed"),
    session.isAdmin && tick("Share it with all namespaces", "shared", false),
  ], "Fetch", ({ elements }) => call("POST", "/artifacts", { url: elements.url.value.trim(), shared: elements.shared?.checked ?? false }));
  if (done) changed("Fetching the image");
}

function remove(images, tools) {
  if (images.length === 0) return tools.say("Cannot delete: none of the selected images is stored in your namespace");
  return askToDelete(images.map((one) => ({ ...one, uuid: one.artifact_uuid })), tools);
}
