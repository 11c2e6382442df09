// SPDX-License-Identifier: Apache-2.0
// What happened to an object, by kind and number; the part of other views that tells of theirs, too.

import { get, path } from "./api.js";
import { chosenClass, makeClassFilter } from "./classes.js";
import { button, field, h, link, loading, morph, table, time } from "./dom.js";
import { fullName } from "./list.js";
import { session } from "./session.js";

const TYPES = { audit: "action", mutate: "change", status: "status", usage: "usage", resources: "resources", prune: "cleanup" };
const [PAGE, PAGE_OF_OBJECT] = [50, 20]; // events

/** The events of one object, followed. Without an object, all that the user may see. */
export function eventsOf(live, kind, ref) {
  const [place, limit] = [h("div", null, loading()), ref ? PAGE_OF_OBJECT : PAGE];
  let turned = []; // the id of the last event on each newer page
  const turnTo = (pages) => {
    turned = pages;
    live.refresh();
  };
  const filters = h("form", { class: "filters", onchange: () => turnTo([]), onsubmit: (event) => event.preventDefault(),
    oninput: ({ target }) => target.value || turnTo([]) },
    !ref && [makeClassFilter(live, () => live.refresh()).select, field("Name", "name", { type: "search" }),
      field("By", "by", { type: "search", placeholder: "person, key or namespace" }),
      field("From", "since", { type: "date" }), field("Through", "until", { type: "date" })],
    field("Kind", "event_type", { tag: "select", options: Object.entries({ "": "all", ...TYPES }).map((type) => option(...type)) }));
  const ask = async () => {
    // One more than a page shows whether there are older ones.
    const query = { ...readFilters(filters.elements), limit: limit + 1, before: turned.at(-1) };
    if (query.until <= (query.since ?? 0)) return [];
    return ref ? get(`${path(kind, ref, "events")}?${encoded(query)}`) : search(query);
  };
  live.watch(ask, (events) => morph(place, eventList(events.slice(0, limit), !ref), h("p", { class: "further" },
    turned.length > 0 && button("Newer", () => turnTo(turned.slice(0, -1)), { key: "newer" }), " ",
    events.length > limit && button("Older", () => turnTo([...turned, events[limit - 1].id]), { key: "older" }))),
  (error) => morph(place, error.status === 403 ? error.message : "The events are no longer available."));
  return h("section", { class: "card events" }, ref && h("h2", null, "Events"), filters, place);
}

/** The days are those of the reader's time zone, as in the list. */
function readFilters({ name, by, since, until, event_type: type }) {
  const momentOf = (day, time) => (day?.value ? Math.max(0, Date.parse(`${day.value}T${time}`) / 1000) : undefined);
  return { name: name?.value.trim(), by: by?.value.trim(), event_type: type.value, since: momentOf(since, "00:00"),
    until: momentOf(until, "24:00") };
}

const encoded = (query) => new URLSearchParams(Object.entries(query).filter(([, value]) => value));

/** Searches the chosen class. The column By has one word for several parts of the cluster, and that word works as a filter. */
async function search(query) {
  const { parent, isOwn } = chosenClass();
  const scope = parent ? { namespace: parent, children: true } : isOwn ? { namespace: session.namespace } : { children: session.isParent };
  const parts = Object.keys(PARTS).filter((part) => PARTS[part] === query.by);
  const lists = await Promise.all((parts.length > 0 ? parts : [query.by]).map((by) => get(`/events?${encoded({ ...query, ...scope, by })}`)
    // The name may be that of a namespace that does not exist.
    .catch((error) => (query.name && [400, 404].includes(error.status) ? [] : Promise.reject(error)))));
  return lists.flat().sort((one, other) => other.id - one.id);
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
