// SPDX-License-Identifier: Apache-2.0
// This question uploads the same files to several guests.

import { forEach } from "./bulk.js";
import { ask } from "./dialog.js";
import { bytes, field, tick } from "./dom.js";
import { checkSize, findExisting, listDirectory, MAX_FILE_SIZE, putFiles } from "./guest_files.js";
import { nameList, named } from "./list.js";

const PARALLEL = 4; // A browser has six connections to a node, and the lists need some.

/** Returns the results of forEach(), or false. */
export async function askUpload(instances) {
  const run = forEach(instances, uploadTo, { parallel: PARALLEL, describe });
  return await ask(`Upload to ${named(instances, "instance")}`, [
    nameList(instances),
    field("Files", "files", { type: "file", multiple: true, required: true, autofocus: true }, `Up to ${bytes(MAX_FILE_SIZE)} each`),
    field("Directory", "directory", { value: "~", required: true, autocomplete: "off", autocapitalize: "none" },
      "~ is the home directory of each guest's login user, who will own the files"),
    tick("Replace files that exist", "replace", false),
  ], "Upload", (form, ...progress) => {
    [...form.elements.files.files].forEach(checkSize);
    return run(form, ...progress);
  }) && run.results;
}

const describe = ({ elements: { files, directory } }) =>
  `${[...files.files].map(({ name }) => name).join(", ")} in ${directory.value.trim()}`;

/** A guest gets none of the files if it would lose one of its own. */
async function uploadTo(instance, { elements }, signal) {
  const [files, mayReplace] = [[...elements.files.files], elements.replace.checked];
  const { directory } = await listDirectory(instance, elements.directory.value.trim(), signal);
  const { existing } = await findExisting(instance, directory, files, signal);
  if (existing.length > 0 && !mayReplace) throw new Error(`${directory} already contains ${existing.map(({ name }) => name).join(", ")}`);
  await putFiles(instance, directory, files, mayReplace ? files : [], { signal, report: () => {} });
}
