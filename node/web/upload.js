// SPDX-License-Identifier: Apache-2.0
// A file from this computer becomes an image, in pieces, so that its progress is seen.

import { call, path } from "./api.js";
import { ask } from "./dialog.js";
import { bytes, field, h, morph } from "./dom.js";

const PIECE = 4 << 20; // bytes
const ATTEMPTS = 5;
const TOO_EARLY = 406;
const PASSING = [0, 503, 504]; // a line that breaks, or a node that restarts

/** Asks for a file and uploads it. Closing the dialog cancels the upload. */
export async function uploadFile({ changed }) {
  const progress = h("div", { class: "progress" });
  let name = "";
  const done = await ask("Upload a file", [
    field("File", "file", { type: "file", required: true, autofocus: true, onchange: suggest },
      "A disk image or an ISO"),
    field("Name", "name", { required: true, autocomplete: "off", pattern: "[\\w.\\-]+", title: "Letters, digits, dots and hyphens" },
      "An image of this name gets a new version"),
    progress,
  ], "Upload", async (form) => {
    name = form.elements.name.value.trim();
    await send(form.elements.file.files[0], name, form, progress);
  });
  if (!done) return;
  changed(`${name} is uploaded`);
}

function suggest({ target }) {
  const { name } = target.form.elements;
  name.value ||= target.files[0]?.name.replace(/\.(qcow2|img|raw)$/, "").replace(/[^\w.-]+/g, "-") ?? "";
}

async function append(upload, sent, piece, form) {
  for (let attempt = 1; ; attempt++) {
    try {
      // It is unknown how much of the piece has arrived before.
      if (attempt > 1) await call("POST", `${upload}/truncate/${sent}`);
      await call("POST", `${upload}?offset=${sent}`, piece);
      return;
    } catch (error) {
      if (!PASSING.includes(error.status) || attempt === ATTEMPTS || !form.isConnected) throw error;
    }
    await new Promise((resolve) => { setTimeout(resolve, 500 * 2 ** attempt); });
  }
}

/** The node answers "too early" while it inspects the file. */
async function addImage(name, request, form) {
  while (form.isConnected) {
    try {
      return await call("PUT", path("images", name), request);
    } catch (error) {
      if (error.status !== TOO_EARLY) throw error;
    }
    await new Promise((resolve) => { setTimeout(resolve, 250); });
  }
  throw new Error("The upload was ended");
}

async function send(file, name, form, progress) {
  await call("PUT", path("images", name), { dry_run: true });
  const { uuid } = await call("POST", "/upload", { name, size: file.size });
  try {
    for (let sent = 0; sent < file.size; sent = Math.min(sent + PIECE, file.size)) {
      morph(progress, h("span", null, `${bytes(sent)} of ${bytes(file.size)}`),
        h("progress", { max: file.size, value: sent, "aria-label": `Uploading ${name}` }));
      await append(path("upload", uuid), sent, file.slice(sent, sent + PIECE), form);
      if (!form.isConnected) throw new Error("The upload was ended");
    }
    morph(progress, h("span", null, "The file is being inspected"));
    await addImage(name, { upload_uuid: uuid, metadata: { origin: `file ${file.name}` } }, form);
  } catch (error) {
    morph(progress);
    await call("DELETE", path("upload", uuid)).catch(() => {}); // It ends by itself after a day.
    throw error;
  }
}
