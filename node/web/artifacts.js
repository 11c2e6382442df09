// SPDX-License-Identifier: Apache-2.0
// One image or other file, with its versions.

import { call, get, path } from "./api.js";
import { action, menu } from "./controls.js";
import { confirm } from "./dialog.js";
import { badge, bytes, copyable, facts, h, link, morph, table } from "./dom.js";
import { eventsOf } from "./events.js";
import { fullName } from "./list.js";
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

export function showArtifact(place, tools, ref) {
  const { live, say, rename, offer, go } = tools;
  const top = h("div");
  morph(place, top, eventsOf(live, "artifacts", ref));
  // Only the owner of a shared artifact can change it.
  const managed = get("/auth/namespaces").then((spaces) => spaces.map((one) => one.name), () => []);
  live.watch(() => Promise.all([get(path("artifacts", ref)), managed]), ([artifact, names]) => {
    const isOurs = artifact.state !== "deleted" && names.includes(artifact.namespace);
    const name = artifact.source_url.split(/[?#]/)[0].replace(/.*\/(?=.)/, "");
    rename(fullName({ name, namespace: artifact.namespace }), badge(artifact.state));
    offer(isOurs &&
      [sharingAction({ ...artifact, name }, tools), menu([action("Delete", () => remove(artifact, name), { class: "danger" })])]);
    morph(top, artifact.error_message && h("p", { class: "problem" }, artifact.error_message),
      h("section", { class: "card" }, h("h2", null, "Details"), artifact.state === "initial" && progressOf(artifact),
        facts([["Source", h("span", { class: "line" }, artifact.source_url)], ["Namespace", artifact.namespace],
          ["Kind", artifact.artifact_type], ["Versions to keep", artifact.max_versions],
          ["Shared", artifact.shared ? "with all namespaces" : isShared(artifact) ? `with the class of ${artifact.namespace}` : "no"]]),
        h("p", { class: "none" }, copyable(artifact.uuid, "the UUID"))),
      versionsOf(artifact, tools), isOurs && metadataOf(tools, ["artifacts", artifact.uuid], artifact));
  }, (error) => morph(place, h("p", { class: "problem" }, error.message)));

  async function remove({ uuid }, name) {
    if (!await confirm("Delete", name, "Existing instances keep their disks.", () => call("DELETE", path("artifacts", uuid)))) return;
    say(`Deleted ${name}`);
    go("images");
  }
}

function versionsOf(artifact, tools) {
  const versions = Object.entries(artifact.blobs).map(([index, blob]) => ({ index, ...blob })).reverse();
  return h("section", { class: "card" }, h("h2", null, "Versions"), table("Versions, newest first", [
    ["Version", (one) => [one.index, one.missing && [" ", badge("missing")]]], ["Size", (one) => bytes(one.size)],
    ["Virtual size", (one) => bytes(one["virtual size"])],
    ["Used by", (one) => h("span", { class: "more" },
      one.instances.map((uuid) => h("span", { class: "line" }, link(uuid.slice(0, 8), "instances", uuid))))],
    ["SHA-256", (one) => h("code", null, one.sha256)],
    ["", (one) => action("Give it a name", () => labelBlob(one.uuid, tools),
      { class: "quiet", "aria-label": `Give it a name: version ${one.index}` })],
  ], versions, (one) => one.uuid, "No versions yet."));
}
