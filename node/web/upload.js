// SPDX-License-Identifier: Apache-2.0
// Sends a file from this computer to the cluster, in pieces, so that its progress is seen.

import { call, path, sleep } from "./api.js";
import { ask } from "./dialog.js";
import { field, h, morph, progressBar } from "./dom.js";

const PIECE = 4 << 20; // bytes
const ATTEMPTS = 5;
const TOO_EARLY = 406;
const PASSING = [0, 503, 504]; // a line that breaks, or a node that restarts

/** Asks for a file and uploads it. Closing the dialog cancels the upload. */
export async function uploadFile({ changed }) {
  const progress = h("div");
  let name = "";
  const done = await ask("Upload a file", [
    field("File", "file", { type: "file", required: true, autofocus: true, onchange: suggest },
      "A disk image or an ISO"),
    field("Name", "name", { required: true, autocomplete: "off", pattern: "[\\w.\\-]+", title: "Letters, digits, dots and hyphens" },
      "If an image with this name exists, this adds a new version"),
    progress,
  ], "Upload", async ({ elements }, signal) => {
    name = elements.name.value.trim();
    const [file] = elements.file.files;
    const report = (...state) => morph(progress, progressBar(...state));
    await call("PUT", path("images", name), { dry_run: true });
    await withUpload(file, { name }, { report, signal }, (uuid) => {
      report("Inspecting the file");
      return addImage(name, { upload_uuid: uuid, metadata: { origin: `file ${file.name}` } }, signal);
    }).finally(() => morph(progress));
  });
  if (!done) return;
  changed(`Uploaded ${name}`);
}

function suggest({ target }) {
  const { name } = target.form.elements;
  name.value ||= target.files[0]?.name.replace(/\.(qcow2|img|raw)$/, "").replace(/[^\w.-]+/g, "-") ?? "";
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

/** The node answers "too early" while it inspects the file. */
async function addImage(name, request, signal) {
  while (!signal.aborted) {
    try {
      return await call("PUT", path("images", name), request);
    } catch (error) {
      if (error.status !== TOO_EARLY) throw error;
    }
    await sleep(250);
  }
  throw signal.reason;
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
