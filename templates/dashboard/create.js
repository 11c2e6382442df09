// SPDX-License-Identifier: Apache-2.0
// The form that makes an instance. It offers what is there: images, networks, and the SSH keys of other instances.

import { call, get, path, session } from "./api.js";
import { ask } from "./dialog.js";
import { button, field, h, tick } from "./dom.js";
import { FLOATING } from "./networks.js";

/** Asks for an instance and goes to its view. */
export function createInstance(say) {
  return create(say, "Create an instance", [], "instances", (form) => call("POST", "/instances", bodyOf(form)));
}

/** The same for a group. */
export function createGroup(say) {
  const keep = field("Instances", "keep", { type: "number", required: true, min: 0, max: 500, value: 3 },
    "So many are kept. They are spread over the nodes, and called after the group: web-1, web-2, …");
  return create(say, "Create a group", [keep], "groups", (form) => {
    const { name, namespace, ...instance } = bodyOf(form);
    return call("POST", "/groups", { name, namespace, keep: Number(form.elements.keep.value), instance });
  });
}

async function create(say, title, more, kind, send) {
  const [networks, instances, known] = await Promise.all(["/networks", "/instances", "/images?all=true"].map(
    (list) => get(list).catch((error) => {
      say(error.message);
      return [];
    })));
  const usable = networks.filter((one) => one.state === "created" && one.uuid !== FLOATING);
  const spaces = session.isAdmin ? await get("/auth/namespaces").catch(() => []) : [];
  const keys = [...new Set(instances.filter((one) => one.namespace === session.namespace)
    .map((one) => one.ssh_key?.trim()).filter(Boolean))];
  // The first one is the default, so stored images come before short names.
  const isShort = (image) => Number(image.kind === "short_name");
  const images = known.sort((one, other) => isShort(one) - isShort(other)).map(({ name, origin }) => [name, origin]);
  let made = null;
  const done = await ask(title, [...more, ...fieldsFor(usable, images, keys, spaces)], "Create", async (form) => {
    made = await send(form);
  });
  if (!done) return;
  say(`${made.name} is being created`);
  location.hash = `#${path(kind, made.uuid)}`;
}

/** The networks of a namespace. The first one is chosen. If there is none, the node makes the network "default". */
function networkOptions(networks, namespace) {
  const own = networks.filter((one) => one.namespace === namespace);
  return [...own.map((one) => h("option", { value: one.uuid }, `${one.name} (${one.netblock})`)),
    ...own.length ? [] : [h("option", { value: "default" }, "default (will be made)")],
    h("option", { value: "" }, "none: only its console reaches it")];
}

function fieldsFor(networks, images, keys, spaces) {
  const disks = h("div", null, diskFields(0, "", images[0]?.[0]));
  const onchange = ({ target }) => target.form.elements.network.replaceChildren(...networkOptions(networks, target.value));
  let count = 1;
  return [
    field("Name", "name", { required: true, maxlength: 63, pattern: "[A-Za-z0-9\\-]+", autocomplete: "off", autofocus: true },
      "Letters, digits and hyphens; the guest's host name, too"),
    spaces.length > 1 && field("Namespace", "namespace", { tag: "select", onchange,
      options: spaces.map(({ name }) => h("option", { selected: name === session.namespace }, name)) }),
    h("div", { class: "row" },
      field("CPUs", "cpus", { type: "number", required: true, min: 1, max: 1024, value: 1 }),
      field("Memory, MiB", "memory", { type: "number", required: true, min: 1, value: 1024 })),
    h("fieldset", null, h("legend", null, "Disks"), disks,
      h("datalist", { id: "images" }, images.map(([value, what]) => h("option", { value }, what))),
      button("Add a disk", () => disks.append(diskFields(count++, "1")), { class: "quiet" })),
    h("fieldset", null, h("legend", null, "Network"),
      h("div", { class: "row" },
        field("Network", "network", { tag: "select", options: networkOptions(networks, session.namespace) }),
        field("Address", "address", { autocomplete: "off", placeholder: "any" })),
      tick("With a floating address, reached from outside", "float", false)),
    field("SSH public key", "ssh_key",
      { autocomplete: "off", placeholder: "ssh-ed25519 …", list: "keys", value: keys.length === 1 && keys[0] },
      "Whoever has its private key may log in"),
    h("datalist", { id: "keys" }, keys.map((key) => h("option", { value: key }, key.split(/\s+/).slice(2).join(" ")))),
    field("User data", "user_data", { tag: "textarea", rows: 3, spellcheck: "false" },
      "A script or a cloud-config, as it is"),
    tick("Without the agent that runs commands in the guest", "no_agent", false),
  ];
}

function diskFields(index, size, image) {
  const fields = h("div", { class: "row disk" },
    field("Image", `base-${index}`, { autocomplete: "off", list: "images", value: image, placeholder: "a name, a URL, or none" }),
    field("Size, GB", `size-${index}`, { type: "number", min: 1, value: size, placeholder: "the image and 8 more" }),
    index > 0 && button("Remove", () => fields.remove(), { class: "quiet", "aria-label": `Remove disk ${index + 1}` }));
  return fields;
}

function bodyOf(form) {
  const value = (name) => form.elements[name].value.trim();
  const disk = [...form.querySelectorAll(".disk")].map((row) => {
    const [base, size] = row.querySelectorAll("input");
    return { base: base.value.trim() || null, size: size.value ? Number(size.value) : null, type: "disk", bus: null };
  });
  const nic = { network_uuid: value("network"), float: form.elements.float.checked };
  if (value("address")) nic.address = value("address");
  // The node sizes a first disk that is only an image.
  const image = disk[0].base && !disk[0].size ? disk.shift().base : null;
  return {
    name: value("name"), cpus: Number(value("cpus")), memory: Number(value("memory")), image, disk,
    namespace: form.elements.namespace?.value,
    network: nic.network_uuid ? [nic] : [], ssh_key: value("ssh_key") || null,
    agent: form.elements.no_agent.checked ? false : null,
    user_data: value("user_data") ? base64(form.elements.user_data.value) : null,
  };
}

function base64(text) {
  const bytes = new TextEncoder().encode(text);
  return btoa(Array.from(bytes, (byte) => String.fromCharCode(byte)).join(""));
}
