// SPDX-License-Identifier: Apache-2.0
// One instance: its state and its actions, and a tab for each of its parts.

import { accessTo, bootOf, isBooting } from "./access.js";
import { get, getAll, path } from "./api.js";
import { menu } from "./controls.js";
import { badge, copyable, facts, h, link, loading, memory, morph, table, time } from "./dom.js";
import { eventsOf } from "./events.js";
import { filesOf, obstacleToFiles } from "./files.js";
import { addressLines, imageOf } from "./instances.js";
import { interfacesOf } from "./interfaces.js";
import { bringBackButton } from "./kept_disks.js";
import { fullName } from "./list.js";
import { metadataOf } from "./metadata.js";
import { consoleOf, screenOf } from "./output.js";
import { portLink, publishedPortsOf, targetOf } from "./ports.js";
import { menuItems, powerButton, stopNotice, streamLink } from "./power.js";
import { followRebuild, passOnPassword } from "./rebuild.js";
import { restartOf, sizeOfDisk } from "./resize.js";
import { session } from "./session.js";
import { scheduleInWords, scheduleProblem } from "./snapshot_schedule.js";
import { snapshotsOf } from "./snapshots.js";
import { showStream } from "./stream.js";
import { tagsOf } from "./tags.js";
import { usageOf } from "./usage.js";

const NOTICES_PERIOD = 10000;

// `now` is drawn at each change of the instance. `once` keeps itself up to date. It is added `when` that holds,
// by default when the instance is built.
const TABS = {
  overview: { title: "Overview",
    now: ({ instance, fetched, notices, ports }, tools) =>
      [bootOf(instance, fetched, notices), accessTo(instance, tools), details(instance, ports)],
    once: ({ live }, instance) => session.mayChange && [consoleOf(live, instance.uuid), screenOf(instance.uuid, fullName(instance))] },
  files: { title: "Files", now: ({ instance }) => obstacleToFiles(instance), once: filesOf,
    when: ({ instance }) => !obstacleToFiles(instance) },
  snapshots: { title: "Snapshots", once: snapshotsOf,
    // A snapshot is the way out for an instance that has failed.
    when: ({ instance }) => instance.status !== "deleted" },
  usage: { title: "Usage", once: ({ live }, instance) => usageOf(live, instance), when: () => true },
  network: { title: "Network", now: networkCards },
  disks: { title: "Disks", now: ({ instance }) => disks(instance) },
  metadata: { title: "Metadata", now: ({ instance }, tools) => metadataOf(tools, ["instances", instance.uuid], instance) },
  events: { title: "Events" },
};

/** The view of an instance. Its `part` is a tab, "console" or "screen". See showStream() for `name`. */
export function showInstance(place, tools, ref, part, name) {
  if (part === "console" || part === "screen") return showStream(place, tools, ref, part, name);
  const { live, rename, offer } = tools;
  const tab = Object.hasOwn(TABS, part) ? TABS[part] : TABS.overview;
  const [problem, now, once] = [h("div"), h("div", null, tab !== TABS.events && loading()), h("div")];
  const links = Object.entries(TABS).map(([key, one]) =>
    h("a", { href: `#${path("instances", ref, key)}`, "aria-current": one === tab && "page" }, one.title));
  morph(place, h("nav", { class: "tabs", "aria-label": "Parts of the instance" }, links), problem,
    h("div", { class: tab === TABS.overview && "columns" }, now, once), tab === TABS.events && eventsOf(live, "instances", ref));
  place.querySelector("[aria-current]").scrollIntoView({ block: "nearest", inline: "center" });
  let [notices, noticesDue] = [[], 0];
  return live.watch(look, show, (error) => morph(place, h("p", { class: "problem" }, error.message)));

  async function look() {
    const instance = await get(path("instances", ref));
    const successor = instance.status === "deleted" && (await getAll("/instances")).find((one) => one.replaces === instance.uuid);
    if (successor) followRebuild(instance.uuid, successor.uuid);
    if (instance.former_uuids?.includes(ref)) {
      if (!session.passwords.has(instance.uuid)) passOnPassword(ref, instance.uuid, Infinity);
      followRebuild(ref, instance.uuid);
    }
    const bases = instance.disk_spec.map((disk) => disk.base?.split("#")[0]);
    const artifacts = instance.status === "starting" ? await getAll("/artifacts") : [];
    // The artifact of a short name has its URL, which the list of images knows.
    const images = artifacts.some((one) => one.state === "initial") ? await get("/images?all=true") : [];
    const urls = [...bases, ...images.filter((one) => bases.includes(one.name)).map((one) => one.url.split("#")[0])];
    const fetched = artifacts.filter((one) => one.state === "initial" && urls.includes(one.source_url.split("#")[0]));
    const showsPorts = [TABS.overview, TABS.network].includes(tab) && instance.interfaces.some((nic) => nic.published.length > 0);
    const ports = showsPorts ? await get(path("instances", ref, "ports")) : [];
    if (tab === TABS.overview && isBooting(instance) && Date.now() >= noticesDue) {
      noticesDue = Date.now() + NOTICES_PERIOD;
      const status = await get(`/status?namespace=${encodeURIComponent(instance.namespace)}`).catch(() => null);
      notices = status?.notices ?? [];
    }
    const group = tab === TABS.network && instance.group_uuid ? await get(path("groups", instance.group_uuid)).catch(() => null) : null;
    return { instance, fetched, notices, ports, group, networks: tab === TABS.network ? await getAll("/networks") : [],
      password: session.passwords.get(instance.uuid) };
  }

  function show(found) {
    const { instance } = found;
    rename(fullName(instance), badge(instance.status));
    offer(streamLink("Console", "console", instance, { class: instance.status === "running" ? "button main" : "button" }),
      powerButton(instance, tools), menu([streamLink("Screen", "screen", instance), menuItems(instance, tools)]));
    morph(problem, instance.error_message && h("p", { class: "problem" }, instance.error_message),
      restartOf(instance), scheduleProblem(instance), stopNotice(instance, tools, { class: "notice" }),
      instance.status === "deleted" &&
        h("p", { class: "notice" }, "This instance was deleted. ", instance.undo_until &&
          ["Its disks are kept until ", time(instance.undo_until), ". ", bringBackButton([instance], tools, { class: "quiet" }), " "],
        "If it has a snapshot, restore it from ", link("Snapshots", "snapshots"), "."));
    morph(now, tab.now?.(found, tools));
    if (!(tab.when?.(found) ?? instance.state === "created")) once.replaceChildren();
    else if (!once.firstChild) morph(once, tab.once?.(tools, instance));
  }
}

function networkCards({ instance, networks, ports, group }, tools) {
  const withNat = [...new Set(instance.interfaces.map((nic) => networks.find(({ uuid }) => uuid === nic.network_uuid)))]
    .filter((one) => one?.provide_nat);
  return [interfacesOf(instance, networks, group, tools),
    instance.state === "created" && withNat.length > 0 && publishedPortsOf(instance, ports, withNat, tools)];
}

function details(instance, ports) {
  const published = [...ports, ...instance.group_ports ?? []].map((one) => h("span", { class: "line" },
    portLink(one.address, one), ` to ${targetOf(one)}`, one.from && ` only from ${one.from.join(", ")}`));
  return h("section", { class: "card", key: "details" }, h("h2", null, "Details"), facts([
    ["Image", imageOf(instance.disk_spec)],
    ["Addresses", instance.interfaces.some((nic) => nic.ipv4) ? addressLines(instance) : "none"],
    ["Published ports", published.length > 0 ? published : null],
    ["CPUs", instance.cpus], ["Memory", memory(instance.memory)], ["Disk", instance.disk_total ? `${instance.disk_total} GB` : null],
    ["Group", instance.group_uuid && link(instance.name.replace(/-\d+$/, ""), "groups", instance.group_uuid)],
    ["Firmware", instance.uefi || instance.machine_type === "virt" ? `UEFI${instance.secure_boot ? ", secure boot" : ""}` : null],
    ["TPM", instance.windows ? ["2.0", instance.tpm_template && `, from ${instance.tpm_template}`] : null],
    ["PCI devices", instance.devices.join(", ")],
    ["Tags", tagsOf(instance).join(", ")], ["Created", time(instance.created_at)], ["Created by", instance.created_by],
    ["Snapshots", scheduleInWords(instance)],
    ["Will be deleted", time(instance.delete_at)], ["Undo until", time(instance.undo_until)],
    ["Namespace", session.managesOthers ? link(instance.namespace, "namespaces", instance.namespace) : null],
    ["Node", session.isAdmin && instance.node ? link(instance.node, "cluster", instance.node) : instance.node],
    ["Agent", instance.agent_state === "not ready (no contact)" ? null : instance.agent_state],
  ]), h("p", { class: "none" }, copyable(instance.uuid, "the UUID")));
}

function disks(instance) {
  const sizeOf = (disk) => (sizeOfDisk(disk, instance) ? `${sizeOfDisk(disk, instance)} GB` : "depends on its image");
  return h("section", { class: "card" }, h("h2", null, "Disks"), table("Disks", [
    ["Device", (disk) => `${disk.device} (${disk.type === "cdrom" ? "CD" : disk.bus})`],
    ["Size", sizeOf],
    ["Image", (disk) => instance.disk_spec[instance.disks.indexOf(disk)]?.base ?? "blank"],
  ], instance.disks, (disk) => disk.device, "No disks."));
}
