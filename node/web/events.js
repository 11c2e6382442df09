// SPDX-License-Identifier: Apache-2.0
// What happened to an object, by kind and number; the part of other views that tells of theirs, too.

import { get, getAll, path } from "./api.js";
import { chosenClass, makeClassFilter } from "./classes.js";
import { field, h, link, loading, morph, table, time } from "./dom.js";
import { fullName } from "./list.js";
import { session } from "./session.js";

const TYPES = { audit: "action", mutate: "change", status: "status", usage: "usage", resources: "resources", prune: "cleanup" };
const LIMITS = [20, 100, 1000];

/** The events of one object, followed. Without an object, all that the user may see. */
export function eventsOf(live, kind, ref) {
  const place = h("div", null, loading());
  const choose = h("form", { class: "filters", onchange: () => live.refresh(), onsubmit: (event) => event.preventDefault() },
    !ref && makeClassFilter(live, () => live.refresh()).select,
    !ref && field("Name", "name", { type: "search" }),
    field("Kind", "type", { tag: "select", options: Object.entries({ "": "all", ...TYPES }).map((type) => option(...type)) }),
    field("At most", "limit", { tag: "select", options: LIMITS.map((limit) => option(limit, limit)) }));
  const ask = () => {
    const query = new URLSearchParams({ limit: choose.elements.limit.value });
    if (choose.elements.type.value) query.set("event_type", choose.elements.type.value);
    if (choose.elements.name?.value.trim()) query.set("name", choose.elements.name.value.trim());
    if (ref) return get(`${path(kind, ref, "events")}?${query}`);
    const { parent, isOwn } = chosenClass();
    if (!parent && !isOwn) return getAll(`/events?${query}`);
    query.set("namespace", parent ?? session.namespace);
    if (parent) query.set("children", true);
    return get(`/events?${query}`);
  };
  live.watch(ask, (events) => morph(place, eventList(events, !ref)),
    (error) => morph(place, error.status === 403 ? error.message : "The events are no longer available."));
  return h("section", { class: "card events" }, ref && h("h2", null, "Events"), choose, place);
}

const option = (value, text) => h("option", { value }, text);

// The cluster's own work has the name of the part of the daemon that did it.
const PARTS = { reconciler: "the cluster", "group keeper": "the cluster", timer: "a timer", "watch for lost nodes": "the cluster" };
const actorOf = ({ by = {} }) => (by.key ? `${by.namespace}/${by.key} from ${by.address}` : PARTS[by.part] ?? by.part ?? by.namespace);

// The kind of an event's object -> the view that shows it.
const VIEWS = { instance: "instances", group: "groups", network: "networks", artifact: "images", namespace: "namespaces" };

function objectOf({ object_type: kind, object, name, namespace }) {
  const text = name && kind !== "namespace" ? fullName({ name, namespace }) : name || object;
  // The event of an interface has the name of its instance.
  const at = kind === "node" ? ["cluster", text] : kind === "interface" ? ["instances", text] : [VIEWS[kind], object];
  return [h("span", { class: "none" }, kind === "artifact" ? "image" : kind), " ", link(text, ...at)];
}

export function eventList(events, withObjects) {
  return table("Events, newest first", [
    ["When", (event) => time(event.timestamp)],
    withObjects && ["Object", objectOf],
    ["What", (event) => h("details", null, h("summary", null, sentence(event)), details(event))],
    withObjects && ["By", actorOf],
  ].filter(Boolean), events, (event) => event.id ?? `${event.timestamp} ${event.message}`, "No matching events.");
}

function sentence({ message, duration }) {
  return [message, duration != null && `, in ${duration.toFixed(duration < 10 ? 1 : 0)} s`];
}

function details(event) {
  const { action, type, fqdn, extra } = event;
  return h("p", null, `By: ${actorOf(event) ?? "unknown"}. Kind: ${TYPES[type] ?? type}. Node: ${fqdn}`,
    action && [". Action: ", h("code", null, action)],
    extra && Object.keys(extra).length > 0 && [". ", h("code", { class: "more" }, JSON.stringify(extra))]);
}

export function showEvents(place, { live }, kind, ref) {
  morph(place, eventsOf(live, kind, ref));
}
