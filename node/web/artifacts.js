// SPDX-License-Identifier: Apache-2.0
// One image or other file, with its versions.

import { call, get, getAll, path } from "./api.js";
import { forEach } from "./bulk.js";
import { action, menu } from "./controls.js";
import { confirm } from "./dialog.js";
import { badge, bytes, copyable, facts, h, link, morph, table, time } from "./dom.js";
import { eventsOf } from "./events.js";
import { fullName, nameList, named } from "./list.js";
import { metadataOf } from "./metadata.js";
import { isShared, sharingAction } from "./sharing.js";
import { labelBlob } from "./snapshots.js";

/** How far the fetch of an artifact is. */
export function progressOf(artifact) {
  const { bytes: done, total_bytes: total } = artifact.progress;
  const said = total > 0 ? `${bytes(done)} of ${bytes(total)}` : done > 0 ? `${bytes(done)} so far` : "waiting to start";
  return h("div", { class: "progress" }, h("span", null, said),
    h("progress", { max: Math.max(total, 1), value: total > 0 ? done : null, "aria-label": `Fetching ${artifact.source_url}` }));
}

/** Asks before `artifacts` are deleted, each with its `uuid`, `name` and number of `versions`. They have one `namespace`. */
export async function askToDelete(artifacts, { changed, go }) {
  const images = await get(`/images?all=true&namespace=${encodeURIComponent(artifacts[0].namespace)}`);
  // The cluster would fetch the others again.
  const groups = images.filter((one) => !["short_name", "url"].includes(one.kind))
    .filter((one) => artifacts.some(({ uuid }) => uuid === one.artifact_uuid)).flatMap((one) => one.groups);
  const names = named(artifacts, "image");
  const done = await confirm("Delete", names, [nameList(artifacts),
    artifacts.map((one) => one.versions > 1 && `All ${one.versions} versions of ${fullName(one)} will be deleted. `),
    "Existing instances keep their disks.",
    groups.length > 0 && ` These groups will be unable to create new members: ${groups.join(", ")}.`],
  forEach(artifacts, ({ uuid }) => call("DELETE", path("artifacts", uuid))));
  if (!done) return;
  changed(`Deleted ${names}`);
  go("images");
}

export function showArtifact(place, tools, ref) {
  const { live, rename, offer } = tools;
  const top = h("div");
  morph(place, top, eventsOf(live, "artifacts", ref));
  // Only the owner of a shared artifact can change it.
  const managed = get("/auth/namespaces").then((spaces) => spaces.map((one) => one.name), () => []);
  const dates = new Map(); // by blob
  const look = async () => {
    const [artifact, names, instances] = await Promise.all([get(path("artifacts", ref)), managed, getAll("/instances")]);
    const versions = await Promise.all(Object.entries(artifact.blobs).reverse().map(async ([index, blob]) => {
      if (!dates.get(blob.uuid)) dates.set(blob.uuid, (await get(path("blobs", blob.uuid)).catch(() => ({}))).fetched_at);
      const users = instances.filter(({ uuid }) => blob.instances.includes(uuid)).map((one) => [fullName(one), one.uuid]);
      return { ...blob, index, users, date: dates.get(blob.uuid) };
    }));
    return { artifact, names, versions };
  };
  live.watch(look, ({ artifact, names, versions }) => {
    const isOurs = artifact.state !== "deleted" && names.includes(artifact.namespace);
    const name = artifact.source_url.split(/[?#]/)[0].replace(/.*\/(?=.)/, "");
    rename(fullName({ name, namespace: artifact.namespace }), badge(artifact.state));
    const remove = () => askToDelete([{ ...artifact, name, versions: versions.length }], tools);
    offer(isOurs && [sharingAction({ ...artifact, name }, tools), menu([action("Delete", remove, { class: "danger" })])]);
    morph(top, artifact.error_message && h("p", { class: "problem" }, artifact.error_message),
      h("section", { class: "card" }, h("h2", null, "Details"), artifact.state === "initial" && progressOf(artifact),
        facts([["Source", h("span", { class: "line" }, artifact.source_url)], ["Namespace", artifact.namespace],
          ["Kind", artifact.artifact_type], ["Versions to keep", artifact.max_versions],
          ["Shared", artifact.shared ? "with all namespaces" : isShared(artifact) ? `with the class of ${artifact.namespace}` : "no"]]),
        h("p", { class: "none" }, copyable(artifact.uuid, "the UUID"))),
      versionsOf({ ...artifact, name }, versions, isOurs, tools), isOurs && metadataOf(tools, ["artifacts", artifact.uuid], artifact));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));
}

function versionsOf(artifact, versions, isOurs, tools) {
  const remove = async ({ index }) => await confirm("Delete", `version ${index} of ${fullName(artifact)}`,
    ["Existing instances keep their disks.", index === versions[0].index && ` New ones will get version ${versions[1].index}.`],
    () => call("DELETE", path("artifacts", artifact.uuid, "versions", index))) && tools.changed(`Deleted version ${index}`);
  return h("section", { class: "card" }, h("h2", null, "Versions"), table("Versions, newest first", [
    ["Version", (one) => [one.index, one.missing && [" ", badge("missing")]]], ["Created", (one) => time(one.date)],
    ["Size", (one) => h("span", { class: "figure" }, bytes(one.size))],
    ["Virtual size", (one) => h("span", { class: "figure" }, bytes(one["virtual size"]))],
    ["Used by", (one) => h("span", { class: "more" },
      one.users.map(([name, uuid]) => h("span", { class: "line" }, link(name, "instances", uuid))))],
    ["SHA-256", (one) => h("code", null, one.sha256)],
    ["", (one) => h("span", { class: "actions" },
      action("Give it a name", () => labelBlob(one.uuid, tools), { class: "quiet", "aria-label": `Give it a name: version ${one.index}` }),
      isOurs && versions.length > 1 &&
        action("Delete", () => remove(one), { class: "quiet danger", "aria-label": `Delete version ${one.index}` }))],
  ], versions, (one) => one.index, "No versions yet."));
}
