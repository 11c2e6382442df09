// SPDX-License-Identifier: Apache-2.0
// These questions make an instance from a snapshot: the same guest again, or a clone.

import { call, get, path } from "./api.js";
import { keepPassword, nameField } from "./create.js";
import { ask } from "./dialog.js";
import { age, bytes, field, h, time } from "./dom.js";
import { fullName } from "./list.js";
import { askToReplace } from "./rebuild.js";
import { lastSshKey, session } from "./session.js";
import { readSize, sizeField } from "./sizes.js";

const MAX_NAME = 63;

/** `disk` describes the present size of the first disk, if that can change. */
export const sizeFields = ({ cpus, memory }, disk) => h("div", { class: "row sizes" },
  field("CPUs", "cpus", { type: "number", min: 1, max: 1024, value: cpus, placeholder: "same" }),
  sizeField("Memory", "memory", "M", { value: memory, placeholder: "same" }),
  disk && sizeField("Disk", "disk_size", "G", { placeholder: disk }));

export const readSizes = ({ cpus, memory, disk_size: disk }) =>
  ({ cpus: Number(cpus?.value) || undefined, memory: readSize(memory) ?? undefined, disk_size: readSize(disk) ?? undefined });

const overrideFields = (snapshot, settings = {}) => [sizeFields(settings, bytes(snapshot.disks[0].disk_size)),
  session.isAdmin && field("Node", "placed_on", { autocomplete: "off", placeholder: settings.requested_placement ?? "any" })];

const readOverrides = (elements) => ({ ...readSizes(elements), placed_on: elements.placed_on?.value.trim() || undefined });

export const labFileNotice = ({ metadata: { "sf-apply": file } }) => file && h("p", { class: "notice" },
  `This instance belongs to the lab file ${file}. If you change its size, write the same size into that file, `,
  "or the next sf apply will try to change it back.");

const instanceOf = ({ namespace, instance_name: name }) => fullName({ namespace, name });

const ageOf = (snapshot) => [`The snapshot is ${age(snapshot.created_at)} old (`, time(snapshot.created_at), "). "];

const flushNotice = ({ flushed }) => flushed === false &&
  h("p", { class: "notice" }, "The snapshot may be missing recent writes because the guest did not flush its file systems.");

async function restoreLiving(snapshot) {
  const instance = await get(path("instances", snapshot.current_instance_uuid));
  const loss = snapshot.has_run_since ? "The guest has run since then, and its changes will be lost." : "The guest has not run since then.";
  let knowsOfLoss = snapshot.has_run_since;
  const recheck = async () => {
    const snapshots = await get(path("instances", instance.uuid, "named-snapshots"));
    if (knowsOfLoss || !snapshots.find(({ name }) => name === snapshot.name)?.has_run_since) return;
    knowsOfLoss = true;
    throw new Error("The guest was started meanwhile, and its changes will be lost. Click Restore again to continue.");
  };
  return askToReplace({ verb: "restore", button: "Restore", title: `Restore ${fullName(instance)} from ${snapshot.name}?`,
    disksFrom: snapshot.created_at, recheck,
    content: [h("p", null, ageOf(snapshot), loss), flushNotice(snapshot), labFileNotice(instance), overrideFields(snapshot, instance)],
    bodyOf: (elements) => ({ snapshot: snapshot.name, ...readOverrides(elements) }) }, [instance]);
}

function restoreDeleted(snapshot) {
  const name = snapshot.instance_name;
  return askToReplace({ button: "Restore", title: `Restore ${instanceOf(snapshot)} from ${snapshot.name}?`, isHarmless: true,
    content: [h("p", null, ageOf(snapshot), "The deleted instance will be restored with its disks, settings and password."),
      nameField(name), overrideFields(snapshot)],
    disksFrom: snapshot.created_at, routeOf: () => path("named-snapshots", snapshot.artifact_uuid, "restore"),
    bodyOf: (elements) => ({ name: elements.name?.value, ...readOverrides(elements) }) }, [{ name, uuid: snapshot.instance_uuid }]);
}

export async function askRestore(snapshot, { say, go }) {
  const restore = snapshot.current_instance_uuid ? restoreLiving : restoreDeleted;
  const results = await restore(snapshot);
  if (!results) return;
  say(`Restoring ${instanceOf(snapshot)} from ${snapshot.name}`);
  go("instances", results[0].made.uuid);
}

export async function askClone(snapshot, { say, go }) {
  let made = null;
  const done = await ask(`Clone ${instanceOf(snapshot)} from ${snapshot.name}`, [
    h("p", null, "The clone gets the snapshot's disks, but its own addresses and host keys."), flushNotice(snapshot),
    nameField(`${snapshot.instance_name}-copy`.slice(0, MAX_NAME)), overrideFields(snapshot),
    field("SSH public key (optional)", "ssh_key", { autocomplete: "off", value: lastSshKey(snapshot.namespace) },
      "Without a key, a console password is generated. Keys already on the disks keep working"),
  ], "Clone", async ({ elements }) => {
    const key = elements.ssh_key.value.trim() || null;
    made = await call("POST", path("named-snapshots", snapshot.artifact_uuid, "clone"),
      { name: elements.name.value, ssh_key: key, password: !key, ...readOverrides(elements) });
    keepPassword(made);
  });
  if (!done) return;
  say(`Created ${fullName(made)}`);
  go("instances", made.uuid);
}
