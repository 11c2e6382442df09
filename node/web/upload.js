// SPDX-License-Identifier: Apache-2.0
// Sends a file from this computer to the cluster, in pieces, so that its progress is seen.

import { call, get, path, sleep, whenReady } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { field } from "./dom.js";
import { wrongField } from "./errors.js";
import { session } from "./session.js";

const PIECE = 4 << 20; // bytes
const ATTEMPTS = 5;
const PASSING = [0, 502, 503, 504]; // a line that breaks, or a node that restarts

/** Asks before the name in `control` is given to another file, which may be a known `blob`. Returns the blob that it has now. */
export async function confirmNewVersion(control, blob) {
  const name = control.value.trim();
  const isIt = (one) => one.name === name && one.namespace === session.namespace && one.kind !== "short_name";
  const present = (await get("/images?all=true")).find(isIt)?.blob_uuid;
  const effect = `It already exists. ${blob ? "New" : "If this file is different, new"} instances will get it instead.`;
  if (present && present !== blob && !await confirm("Replace", `the image ${name}`, effect, () => {})) {
    throw wrongField(control, "This is already in use.");
  }
  return present;
}

export const unchangedImage = (name) => `The image ${name} is unchanged, because it already has this file`;

/** Asks for a file and uploads it. Closing the dialog cancels the upload. */
export async function uploadFile({ changed }) {
  let [name, isNew] = ["", true];
  const done = await ask("Upload a file", [
    field("File", "file", { type: "file", required: true, autofocus: true, onchange: suggest },
      "A disk image or an ISO"),
    field("Name", "name", { required: true, autocomplete: "off", pattern: "[\\w.\\-]+", title: "Letters, digits, dots and hyphens" }),
  ], "Upload", async ({ elements }, signal, report) => {
    name = elements.name.value.trim();
    const [file] = elements.file.files;
    await call("PUT", path("images", name), { dry_run: true });
    const before = await confirmNewVersion(elements.name);
    const added = await withUpload(file, { name }, { report, signal }, (uuid) => {
      report("Inspecting the file");
      return whenReady(() => call("PUT", path("images", name), { upload_uuid: uuid, metadata: { origin: `file ${file.name}` } }), signal);
    });
    isNew = added.blob_uuid !== before;
  });
  if (done) changed(isNew ? `Uploaded ${name}` : unchangedImage(name));
}

/** The name follows the file, unless the user has typed her own. */
function suggest({ target }) {
  const { name } = target.form.elements;
  const isOwn = name.value && name.value !== name.defaultValue;
  name.defaultValue = target.files[0]?.name.replace(/\.(qcow2|img|raw)$/, "").replace(/[^\w.-]+/g, "-") ?? "";
  if (!isOwn) name.value = name.defaultValue;
}

async function append(upload, sent, piece, signal) {
  for (let attempt = 1; ; attempt++) {
    try {
      // It is unknown how much of the piece has arrived before.
      if (attempt > 1) await call("POST", `${upload}/truncate/${sent}`);
      await call("POST", `${upload}?offset=${sent}`, piece);
      return;
    } catch (error) {
      if (!PASSING.includes(error.status) || attempt === ATTEMPTS || signal.aborted) throw error;
    }
    await sleep(500 * 2 ** attempt);
  }
}

/** Sends `file` to a new upload for the artifact `target`. Returns the result of `finish`, which gets the upload's UUID. */
export async function withUpload(file, target, { report, signal }, finish) {
  const { uuid } = await call("POST", "/upload", { ...target, size: file.size });
  try {
    for (let sent = 0; sent < file.size; sent += PIECE) {
      report(`Uploading ${file.name}`, sent, file.size);
      await append(path("upload", uuid), sent, file.slice(sent, sent + PIECE), signal);
      signal.throwIfAborted();
    }
    return await finish(uuid);
  } catch (error) {
    await call("DELETE", path("upload", uuid)).catch(() => {}); // It expires after a day.
    throw error;
  }
}
