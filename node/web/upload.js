// SPDX-License-Identifier: Apache-2.0
// Sends a file from this computer to the cluster, in pieces, so that its progress is seen.

import { call, get, path, sleep } from "./api.js";
import { ask, confirm } from "./dialog.js";
import { field } from "./dom.js";
import { wrongField } from "./errors.js";
import { session } from "./session.js";

const PIECE = 4 << 20; // bytes
const ATTEMPTS = 5;
const TOO_EARLY = 406;
const PASSING = [0, 502, 503, 504]; // a line that breaks, or a node that restarts

/** Asks before the name in `control` is given to another file. The image keeps its earlier versions. */
export async function confirmNewVersion(control) {
  const name = control.value.trim();
  const isIt = (one) => one.name === name && one.namespace === session.namespace && one.kind !== "short_name";
  if (!(await get("/images?all=true")).some(isIt)) return;
  const agrees = await confirm("Replace", `the image ${name}`, "It already exists. New instances will get this file instead.", () => {});
  if (!agrees) throw wrongField(control, "This is already in use.");
}

/** Asks for a file and uploads it. Closing the dialog cancels the upload. */
export async function uploadFile({ changed }) {
  let name = "";
  const done = await ask("Upload a file", [
    field("File", "file", { type: "file", required: true, autofocus: true, onchange: suggest },
      "A disk image or an ISO"),
    field("Name", "name", { required: true, autocomplete: "off", pattern: "[\\w.\\-]+", title: "Letters, digits, dots and hyphens" }),
  ], "Upload", async ({ elements }, signal, report) => {
    name = elements.name.value.trim();
    const [file] = elements.file.files;
    await call("PUT", path("images", name), { dry_run: true });
    await confirmNewVersion(elements.name);
    await withUpload(file, { name }, { report, signal }, (uuid) => {
      report("Inspecting the file");
      return addImage(name, { upload_uuid: uuid, metadata: { origin: `file ${file.name}` } }, signal);
    });
  });
  if (!done) return;
  changed(`Uploaded ${name}`);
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
