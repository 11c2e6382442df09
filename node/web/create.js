// SPDX-License-Identifier: Apache-2.0
// The form that makes an instance or a group. It needs only a name, and offers the images and networks that are there.

import { call, get, getAll, path } from "./api.js";
import { ask } from "./dialog.js";
import { button, field, h, morph, tick } from "./dom.js";
import { wrongField } from "./errors.js";
import { chosenPorts, floatingFields } from "./floating.js";
import { exactNameOf, imageTiles } from "./image_tiles.js";
import { leftOf, leftInWords } from "./limits.js";
import { fullName } from "./list.js";
import { checkFields, checkRoom, chosenCheck } from "./members.js";
import { usableNetworks } from "./networks.js";
import { keepSshKey, lastSshKey, session } from "./session.js";
import { readSize, sizeField } from "./sizes.js";

const USUAL_MEMORY = 1024;
const USUAL_MEMBERS = 3;
const USUAL_DISK = 12; // GB of a vendor's image with its spare room
const LEAST_MEMORY = 128;

/** Asks for an instance and goes to its view. `image` is chosen at first. */
export function createInstance(tools, image) {
  const keyHint = "Without a key, a console password is generated";
  return create(tools, { title: "Create an instance", kind: "instances", image, keyHint }, async (body) => {
    const made = await call("POST", "/instances", { ...body, password: !body.ssh_key && !body.windows, unique_name: true });
    keepPassword(made);
    return made;
  });
}

/** A first password is older than any snapshot of its instance. */
export function keepPassword({ uuid, password }) {
  if (password) session.passwords.set(uuid, { text: password, since: 0 });
}

/** The same for a group. */
export function createGroup(tools) {
  const more = (left, memory) => {
    const fitting = [USUAL_MEMBERS, left.instances, left.cpus, left.memory / memory, left.disk / USUAL_DISK].filter(Number.isFinite);
    return [field("Instances", "keep", { type: "number", required: true, min: 0, max: 500, value: Math.floor(Math.min(...fitting)) || 1 },
      "Spread across the nodes and named after the group: web-1, web-2, …"), checkFields()];
  };
  return create(tools, { title: "Create a group", kind: "groups", more, keyHint: "Authorized on all members of the group" },
    async ({ name, namespace, ...instance }, elements, signal) => {
      const request = { name, namespace, keep: Number(elements.keep.value), ready: chosenCheck(elements), instance };
      await checkRoom(request);
      signal.throwIfAborted();
      return call("POST", "/groups", request);
    });
}

async function create({ say, live, go }, form, send) {
  const lists = [getAll("/networks"), getAll("/instances"), get("/images?all=true"), get("/auth/namespaces"), get("/devices")];
  const [networks, instances, images, all, devices] = await Promise.all(lists);
  const spaces = all.filter((one) => one.name === session.namespace || session.governs(one));
  const found = { networks, instances, images, devices, spaces, space: await spaceOf(session.namespace) };
  let made = null;
  const done = await ask(form.title, fieldsFor(form, found), "Create", async ({ elements }, signal) => {
    // In another namespace, the name alone may mean another image.
    const isElsewhere = (elements.namespace?.value ?? session.namespace) !== session.namespace;
    const image = isElsewhere && images.find(({ name }) => name === elements.image.value);
    const body = bodyOf(elements, image ? exactNameOf(image) : undefined);
    made = await send(body, elements, signal);
    keepSshKey(made.namespace, body.ssh_key);
  });
  live.refresh();
  if (!done) return;
  say(`Created ${fullName(made)}`);
  go(form.kind, made.uuid);
}

const spaceOf = (name) => get(path("auth", "namespaces", name)).catch(() => ({ limits: {} }));

/** The networks of a namespace. The first one is chosen. If there is none, the node makes the network "default". */
function networkOptions(networks, namespace) {
  const own = usableNetworks(networks, namespace).sort((one, other) => (other.name === "default") - (one.name === "default"));
  const option = (one) => h("option", { value: one.uuid }, `${one.name} (${one.bridge ? "LAN, " : ""}${one.netblock})`);
  // A guest joins the LAN only by choice.
  const [meshes, lans] = [own.filter((one) => !one.bridge), own.filter((one) => one.bridge)];
  return [...meshes.length > 0 ? meshes.map(option) : [h("option", { value: "default" }, "default")], ...lans.map(option),
    h("option", { value: "" }, "none")];
}

function deviceField(devices) {
  const usable = devices.filter(({ state }) => ["free", "taken"].includes(state));
  const options = [...new Map(usable.map(({ model, name }) => [model, name]))].map(([model, name]) => {
    const free = usable.filter((one) => one.model === model && one.state === "free").length;
    return h("option", { value: model }, `${name ?? model} (${free} free)`);
  });
  return options.length > 0 && field("PCI device", "device", { tag: "select", options: [h("option", { value: "" }, "none"), options] });
}

export const nameField = (value) => field("Name", "name", { required: true, maxlength: 63, pattern: "[A-Za-z0-9\\-]+", value,
  title: "Letters, digits and hyphens", autocomplete: "off", autocapitalize: "none", autofocus: true },
"Used as the hostname: letters, digits and hyphens");

/** `space` is the namespace that is selected at first, and `spaces` are those to choose from. */
export function fieldsFor({ more, image, keyHint }, { images, space, networks = [], instances = [], devices = [], spaces = [] }) {
  let offeredKey = lastSshKey(space.name);
  const quota = h("p", { class: "hint quota" }, leftInWords(space));
  const onchange = async ({ target }) => {
    const { network, ssh_key: key } = target.form.elements;
    const isUntouched = key.value === offeredKey;
    offeredKey = lastSshKey(target.value);
    if (isUntouched) key.value = offeredKey;
    network.replaceChildren(...networkOptions(networks, target.value));
    morph(quota, leftInWords(await spaceOf(target.value)));
  };
  const left = leftOf(space).memory ?? Infinity;
  const memory = left < LEAST_MEMORY ? USUAL_MEMORY : Math.min(USUAL_MEMORY, left);
  const keys = new Set(instances.filter((one) => one.namespace === session.namespace).map((one) => one.ssh_key?.trim()).filter(Boolean));
  return [
    nameField(),
    spaces.length > 1 && field("Namespace", "namespace", { tag: "select", onchange,
      options: spaces.map(({ name }) => h("option", { selected: name === session.namespace }, name)) }),
    more?.(leftOf(space), memory),
    imageTiles(images, image),
    h("div", { class: "row sizes" },
      field("CPUs", "cpus", { type: "number", required: true, min: 1, max: 1024, value: 1 }),
      sizeField("Memory", "memory", "M", { required: true, value: memory }),
      sizeField("Disk", "size", "G", { placeholder: "image + 8G" })),
    (session.isAdmin || space.limits.devices > 0) && deviceField(devices),
    quota,
    field("SSH public key (optional)", "ssh_key", { autocomplete: "off", placeholder: "ssh-ed25519 …", list: "keys", value: offeredKey },
      keyHint),
    h("datalist", { id: "keys" }, [...keys].map((key) => h("option", { value: key }, key.split(/\s+/).slice(2).join(" ")))),
    rareFields(networks),
  ];
}

/** Shows `fields` only while the `box` is ticked. */
function tickWith(box, fields) {
  const place = h("div", { hidden: true }, fields);
  box.addEventListener("change", ({ target }) => { place.hidden = !target.checked; });
  return [box, place];
}

const templateField = (label, name, flag) => field(label, name, { autocomplete: "off", autocapitalize: "none", placeholder: "new" },
  `For an imported guest: the name that its file got from sf image add ${flag}`);

function rareFields(networks) {
  const disks = h("div");
  let count = 0;
  return h("details", { class: "rare" }, h("summary", null, "More options"),
    disks, h("p", null, button("Add a disk", () => disks.append(diskFields(++count)), { class: "quiet" })),
    h("div", { class: "row" },
      field("Network", "network", { tag: "select", options: networkOptions(networks, session.namespace) }),
      field("Address", "address", { autocomplete: "off", placeholder: "any" })),
    tickWith(tick("Add a floating address, which is reached from outside", "float", false), floatingFields()),
    field("User data", "user_data", { tag: "textarea", rows: 3, spellcheck: "false" }, "A script or a cloud-config"),
    tickWith(tick("Windows guest: use secure boot, a TPM, and devices that need no extra drivers", "windows", false),
      [templateField("State of the TPM", "tpm_template", "--tpm"), templateField("UEFI variables", "nvram_template", "--nvram")]),
    tick("Leave out the agent, which runs commands and sets new passwords", "no_agent", false));
}

function diskFields(number) {
  const fields = h("div", { class: "row disk" },
    field(`Image of disk ${number + 1}`, `base-${number}`, { autocomplete: "off", placeholder: "blank" }),
    sizeField("Size", `size-${number}`, "G", { value: 1 }),
    button("Remove", () => fields.remove(), { class: "quiet", "aria-label": `Remove disk ${number + 1}` }));
  return fields;
}

export function bodyOf(elements, image = elements.image.value) {
  const value = (name) => elements[name].value.trim();
  const diskOf = (base, size) => ({ base: base.trim() || null, size: readSize(size), type: "disk", bus: null });
  const disk = [...elements.name.form.querySelectorAll(".disk")]
    .map((row) => row.querySelectorAll("input")).map(([source, size]) => diskOf(source.value, size));
  const template = (name) => (elements.windows.checked && value(name).replace(/^(?=[^:]+$)/, "label:")) || undefined;
  const base = image || value("url");
  if (!base && !value("size")) throw wrongField("url", "Enter the URL of an image, or the size of a blank disk.");
  // The node sizes a first disk that is only an image.
  if (value("size")) disk.unshift(diskOf(base, elements.size));
  const nic = { network_uuid: value("network"), float: elements.float.checked, address: value("address") || undefined };
  if (!nic.network_uuid && (nic.float || nic.address)) throw wrongField("network", "Select a network to assign an address.");
  if (nic.float) Object.assign(nic, { open_ports: chosenPorts(elements), from: value("from") || undefined });
  return {
    name: value("name"), cpus: Number(value("cpus")), memory: readSize(elements.memory), image: value("size") ? null : base, disk,
    namespace: elements.namespace?.value,
    network: nic.network_uuid ? [nic] : [], ssh_key: value("ssh_key") || null,
    devices: elements.device?.value ? [elements.device.value] : [], windows: elements.windows.checked,
    tpm_template: template("tpm_template"), nvram_template: template("nvram_template"), agent: elements.no_agent.checked ? false : null,
    user_data: value("user_data") ? base64(elements.user_data.value) : null,
  };
}

function base64(text) {
  const bytes = new TextEncoder().encode(text);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
