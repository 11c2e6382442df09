// SPDX-License-Identifier: Apache-2.0
// Lists, writes and reads the files of a guest, through its agent. The scripts also run in BusyBox.

import { awaitOperation, runScript } from "./agent.js";
import { call, download, path, randomHex } from "./api.js";
import { bytes } from "./dom.js";
import { withUpload } from "./upload.js";

/** The browser holds a download in memory, and the agent does nothing else during a transfer. */
export const MAX_FILE_SIZE = 256 * 2 ** 20;
export const MAX_ENTRIES = 2000;
const MAX_INLINE_SIZE = 64 * 2 ** 10;
const KINDS = { 4: "directory", 8: "file" }; // by the first hexadecimal digit of the mode

// If the guest has not reported its login user $1, this is the account that New password changes.
const FIND_USER = `user=$(grep -m 1 "^$1:" /etc/passwd || grep -m 1 '^[^:]*:[^:]*:1000:' /etc/passwd || grep -m 1 ^root: /etc/passwd)`;

// Arguments: USER DIRECTORY. A name may contain a line end but no slash, so slashes end the records.
const LIST = `${FIND_USER}
cd "$(echo "$user" | cut -d: -f6)" 2>/dev/null || cd /
cd -- "$2" 2>/dev/null || { printf '%s is not a directory' "$2" >&2; exit 1; }
pwd -P
echo //
find . -mindepth 1 -maxdepth 1 -exec stat -L -c '%f %s %Y %n/' {} + 2>/dev/null | head -n ${MAX_ENTRIES}`;

// Arguments: PATH...
const EXIST = `for path; do
  if test -d "$path"; then printf '%s is a directory' "$path" >&2; exit 1; fi
  if test -L "$path"; then echo link; elif test -e "$path"; then echo file; else echo free; fi
done`;

// Arguments: USER PART PATH MAY_REPLACE
const INSTALL = `${FIND_USER}
if test -e "$3" || test -L "$3" && test "$4" != true; then
  printf '%s was created during the upload. Upload again to replace it.' "$3" >&2; exit 1
fi
owner=$(echo "$user" | cut -d: -f3,4) mode=644
if test -f "$3" && test ! -L "$3"; then owner=$(stat -c %u:%g "$3") mode=$(stat -c %a "$3"); fi
chown -h "$owner" "$2"
chmod "$mode" "$2"
mv -fT "$2" "$3"`;

const userOf = (instance) => instance.login?.user ?? "";

export const joinPath = (directory, name) => `${directory.replace(/\/$/, "")}/${name}`;

export function checkSize({ name, size }) {
  if (size > MAX_FILE_SIZE) throw new Error(`${name} is larger than ${bytes(MAX_FILE_SIZE)}. Copy it with sf cp.`);
}

/** A relative path begins at the home of the login user. Returns the absolute `directory` and its `entries`. */
export async function listDirectory(instance, wanted, signal) {
  const output = await runScript(instance, LIST, [userOf(instance), wanted.replace(/^~(?=\/|$)/, ".") || "."], signal);
  const [directory, records = ""] = output.split("\n//\n");
  const entries = [...records.matchAll(/^([\da-f])[\da-f]{3} (\d+) (-?\d{1,12}) \.\/([^/]+)\/$/gm)]
    .map(([, kind, size, modified, name]) => ({ name, kind: KINDS[kind], size: Number(size), modified: Number(modified) }));
  return { directory, entries };
}

/** Returns those of the `files` whose name is taken in `directory` as `existing`, and those taken by a symbolic link as `links`. */
export async function findExisting(instance, directory, files, signal) {
  const lines = (await runScript(instance, EXIST, files.map(({ name }) => joinPath(directory, name)), signal)).split("\n");
  return { existing: files.filter((file, index) => lines[index] !== "free"),
    links: files.filter((file, index) => lines[index] === "link") };
}

async function putInline(instance, file, target) {
  const content = btoa(Array.from(new Uint8Array(await file.arrayBuffer()), (byte) => String.fromCharCode(byte)).join(""));
  return call("POST", path("instances", instance.uuid, "agent", "write"), { ...target, content });
}

async function putAsBlob(instance, file, target, name, progress) {
  const artifact = await withUpload(file, { name, artifact_type: "other" }, progress,
    (uuid) => call("POST", path("artifacts", "upload", name), { upload_uuid: uuid, artifact_type: "other" }))
    .catch((error) => {
      if (error.reason === "quota_exceeded") {
        error.message += `. A file over ${bytes(MAX_INLINE_SIZE)} is stored temporarily in the cluster, ` +
          "so it counts against the disk quota. Use sf cp to avoid this";
      }
      throw error;
    });
  // The operation keeps the data that it needs.
  return call("POST", path("instances", instance.uuid, "agent", "put"), { ...target, blob_uuid: artifact.blob_uuid })
    .finally(() => call("DELETE", path("artifacts", artifact.uuid)).catch(() => {}));
}

/** Those of the `files` that are `replaceable` may exist. `progress` is that of withProgress(). An error says which have arrived. */
export async function putFiles(instance, directory, files, replaceable, progress) {
  for (const [index, file] of files.entries()) {
    const name = `for-instance-${randomHex(8)}`;
    try {
      progress.signal.throwIfAborted();
      await putFile(instance, directory, { file, name }, replaceable.includes(file), progress);
    } catch (error) {
      const names = (some) => some.map((one) => one.name).join(", ");
      const arrived = index > 0 ? ` Uploaded: ${names(files.slice(0, index))}. Not uploaded: ${names(files.slice(index))}.` : "";
      if (error.name === "AbortError" && !arrived) throw error;
      const why = error.name === "AbortError" ? "cancelled" : error.message.replace(new RegExp(`\\.?${name}`, "g"), () => file.name);
      const message = `${file.name}: ${why.replace(/\.$/, "")}.${arrived}`;
      throw Object.assign(new Error(message), arrived && { summary: message });
    }
  }
}

/** The file has the temporary `name` until it is complete. */
async function putFile(instance, directory, { file, name }, mayReplace, progress) {
  const part = joinPath(directory, `.${name}`);
  const target = { path: part, mode: "0600" };
  const operation = file.size > MAX_INLINE_SIZE ? await putAsBlob(instance, file, target, name, progress)
    : await putInline(instance, file, target);
  progress.report(`Writing ${file.name} in the guest`);
  try {
    await awaitOperation(operation.uuid, progress.signal);
    progress.signal.throwIfAborted();
    await runScript(instance, INSTALL, [userOf(instance), part, joinPath(directory, file.name), String(mayReplace)]);
  } catch (error) {
    runScript(instance, 'rm -f "$1"', [part]).catch(() => {});
    throw error;
  }
}

/** Returns the content of an entry of listDirectory(), as a Blob. */
export async function getFile(instance, directory, { name, size }, { report, signal }) {
  checkSize({ name, size });
  report(`Reading ${name} in the guest`);
  const operation = await call("POST", path("instances", instance.uuid, "agent", "read"), { path: joinPath(directory, name) });
  const { content, content_blob: blob } = await awaitOperation(operation.uuid, signal);
  if (content !== undefined) {
    return new Blob([Uint8Array.from(atob(content), (letter) => letter.charCodeAt(0))], { type: "application/octet-stream" });
  }
  if (!blob) throw new Error(`The download of ${name} is no longer available on the node. Try again.`);
  return download(path("blobs", blob, "data"), (count) => {
    checkSize({ name, size: count }); // The file may have grown since it was listed.
    report(`Downloading ${name}`, count, Math.max(size, count));
  }, signal);
}
