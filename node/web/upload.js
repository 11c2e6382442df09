// SPDX-License-Identifier: Apache-2.0
// A file from this computer becomes an artifact, in pieces, so that its progress is seen.

import { call, path } from "./api.js";
import { ask } from "./dialog.js";
import { bytes, field, h, morph } from "./dom.js";

const PIECE = 4 << 20; // bytes
const ATTEMPTS = 5;
const PASSING = [0, 503, 504]; // a line that breaks, or a node that restarts

/** Asks for a file and uploads it. Closing the dialog cancels the upload. */
export async function uploadFile({ changed }) {
  const progress = h("div", { class: "progress" });
  let name = "";
  const done = await ask("Upload a file", [
    field("File", "file", { type: "file", required: true, autofocus: true, onchange: suggest },
      "A disk image, an ISO, or any other file"),
    field("Name", "name", { required: true, autocomplete: "off", pattern: "[\\w.\\-]+", title: "Letters, digits, dots and hyphens" },
      "The list of images has it by this name"),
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

async function send(file, name, form, progress) {
  const { uuid } = await call("POST", "/upload", { name, size: file.size });
  try {
    for (let sent = 0; sent < file.size; sent = Math.min(sent + PIECE, file.size)) {
      morph(progress, h("span", null, `${bytes(sent)} of ${bytes(file.size)}`),
        h("progress", { max: file.size, value: sent, "aria-label": `Uploading ${name}` }));
      await append(path("upload", uuid), sent, file.slice(sent, sent + PIECE), form);
      if (!form.isConnected) throw new Error("The upload was ended");
    }
    await call("POST", path("artifacts", "upload", name), { upload_uuid: uuid });
  } catch (error) {
    morph(progress);
    await call("DELETE", path("upload", uuid)).catch(() => {}); // It ends by itself after a day.
    throw error;
  }
}
