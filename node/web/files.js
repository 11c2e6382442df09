// SPDX-License-Identifier: Apache-2.0
// The tab Files of an instance. It shows names and sizes, and never a file's content.

import { hasReadyAgent } from "./agent.js";
import { confirm, withProgress } from "./dialog.js";
import { button, bytes, h, icon, loading, morph, table, time } from "./dom.js";
import { checkSize, findExisting, getFile, joinPath, listDirectory, MAX_ENTRIES, MAX_FILE_SIZE, putFiles } from "./guest_files.js";
import { firstStep, fullName, named } from "./list.js";
import { session } from "./session.js";

const ICONS = { directory: "M1.5 3h5L8 5h6.5v8.5h-13z", file: "M3.5 1.5h6l3 3v10h-9zM9.5 1.5v3h3", up: "M8 13V3M3.5 7.5 8 3l4.5 4.5" };
const SAVE_TIME = 60000; // The browser gets this many milliseconds to begin saving a download.

/** Returns why the files of `instance` are unavailable, or null. */
export function obstacleToFiles(instance) {
  if (!session.mayChange) return firstStep("No access to files", "A read-only key cannot use the guest agent.");
  if (instance.windows) return firstStep("No access to files", "File transfer is only available for Linux guests.");
  if (hasReadyAgent(instance)) return null;
  if (!["starting", "running"].includes(instance.status)) return firstStep("The instance is not running", "Start it to transfer files.");
  return instance.has_agent ? firstStep("Waiting for the guest agent", "The agent starts after boot if the image has cloud-init.")
    : firstStep("No guest agent", "File transfer requires the agent, and this instance was created without it.");
}

export function filesOf(tools, instance) {
  const address = h("input", { name: "directory", "aria-label": "Directory", autocomplete: "off", autocapitalize: "none" });
  const picker = h("input", { type: "file", name: "files", multiple: true, hidden: true, onchange: uploadPicked });
  const showsHidden = h("input", { type: "checkbox", onchange: draw });
  const uploadButton = button("Upload files", () => picker.click(), { class: "main" });
  const [error, list] = [h("p", { class: "error", role: "alert" }), h("div")];
  const fail = (problem) => {
    morph(error, problem.message);
    error.scrollIntoView({ block: "nearest" });
  };
  let listing = { directory: "", entries: [] };
  let [request, hasTyped] = [null, false];
  tools.live.atEnd(() => request.abort());
  open("~");
  return h("section", { class: "card files", "aria-label": "Files" },
    h("form", { class: "tools", onsubmit, oninput: ({ target }) => { hasTyped ||= target === address; } },
      button(icon(ICONS.up), () => open(joinPath(listing.directory, "..")), { "aria-label": "Parent directory" }),
      address, h("button", null, "Open"), uploadButton, picker),
    h("p", { class: "tools hint" },
      h("span", null, `Up to ${bytes(MAX_FILE_SIZE)} per file. New files belong to ${instance.login?.user ?? "the login user"}.`),
      h("label", null, showsHidden, " Show hidden files")), error, list);

  function onsubmit(event) {
    event.preventDefault();
    open(address.value);
  }

  /** Returns whether the directory is shown now. A path that the user has begun to type meanwhile stays. */
  async function open(directory) {
    request?.abort();
    request = new AbortController();
    const { signal } = request;
    hasTyped = false;
    morph(error);
    morph(list, loading());
    uploadButton.disabled = true;
    const found = await listDirectory(instance, directory, signal).catch((problem) => { if (!signal.aborted) fail(problem); });
    if (signal.aborted) return false;
    listing = found ?? listing;
    if (!hasTyped) address.value = listing.directory;
    uploadButton.disabled = !listing.directory;
    draw();
    return Boolean(found);
  }

  function draw() {
    const { directory, entries } = listing;
    const onDownload = (entry) => save(instance, directory, entry).then(() => morph(error), fail);
    morph(list, directory && entryTable(entries.filter(({ name, kind }) => kind && (showsHidden.checked || !name.startsWith("."))),
      ({ name }) => open(joinPath(directory, name)), onDownload),
    entries.length >= MAX_ENTRIES && h("p", { class: "none" }, `The list is limited to ${MAX_ENTRIES} entries.`));
  }

  async function uploadPicked() {
    const files = [...picker.files];
    picker.value = "";
    if (address.value !== listing.directory && !await open(address.value)) return;
    const problem = await upload(instance, listing.directory, files, tools).catch((thrown) => thrown);
    if (list.isConnected) open(listing.directory);
    if (problem) fail(problem);
  }
}

function entryTable(entries, onOpen, onDownload) {
  const isFile = ({ kind }) => kind === "file";
  entries.sort((one, other) => isFile(one) - isFile(other) || one.name.localeCompare(other.name, undefined, { numeric: true }));
  return table("Files", [
    ["Name", (one) => [icon(ICONS[one.kind]), isFile(one) ? one.name : button(one.name, () => onOpen(one), { class: "link" })]],
    ["Size", (one) => isFile(one) && h("span", { class: "figure" }, bytes(one.size))],
    ["Modified", (one) => time(one.modified)],
    ["", (one) => isFile(one) && button("Download", () => onDownload(one), { class: "quiet", "aria-label": `Download ${one.name}` })],
  ], entries, (one) => one.name, "No files here yet.");
}

function describeLoss(existing, links) {
  const files = existing.filter((one) => !links.includes(one));
  return [files.length > 0 && `This overwrites ${files.map(({ name }) => name).join(", ")} in the guest. Owner and permissions are kept. `,
    ...links.map(({ name }) => `${name} is a symbolic link. The link will be replaced by a file; its target is not changed. `)];
}

async function upload(instance, directory, files, { say }) {
  files.forEach(checkSize);
  await withProgress(`Upload to ${directory}`, async (progress) => {
    progress.report("Checking the directory");
    const { existing, links } = await findExisting(instance, directory, files, progress.signal);
    if (existing.length > 0 && !await confirm("Replace", named(existing, "file"), describeLoss(existing, links), () => {})) return;
    await putFiles(instance, directory, files, existing, progress);
    say(`Uploaded ${named(files, "file")}`);
  });
}

function save(instance, directory, entry) {
  return withProgress(`Download from ${fullName(instance)}`, async (progress) => {
    const href = URL.createObjectURL(await getFile(instance, directory, entry, progress));
    h("a", { href, download: entry.name }).click();
    setTimeout(() => URL.revokeObjectURL(href), SAVE_TIME);
  });
}
