// SPDX-License-Identifier: Apache-2.0
// The frame: who is logged in, which view the address asks for, and what is said at its edges.

import { learnRole, Live, path, reports } from "./api.js";
import { showArtifact } from "./artifacts.js";
import { showClient } from "./client.js";
import { showCluster } from "./cluster.js";
import { DOTS } from "./controls.js";
import { closeDialogs, say } from "./dialog.js";
import { button, decoded, h, icon, link, morph } from "./dom.js";
import { showEvents } from "./events.js";
import { showGroup, showGroups } from "./groups.js";
import { showImages } from "./images.js";
import { showInstance } from "./instance.js";
import { showInstances } from "./instances.js";
import { showKeptDisks } from "./kept_disks.js";
import { readInvitation, showLogIn } from "./login.js";
import { showAccount, showNamespace } from "./namespace.js";
import { showNamespaces } from "./namespaces.js";
import { showNetwork, showNetworks } from "./networks.js";
import { showNode } from "./nodes.js";
import { logOut, onLogOutElsewhere, session } from "./session.js";
import { showSnapshots } from "./snapshots.js";
import { CLI_VIEW, finishLogIn, showCliStart, STILL_AT_PROVIDER, takeReply } from "./sso.js";

const PERSON = "M11 4.5a3 3 0 1 1-6 0 3 3 0 0 1 6 0zM2.5 14.5a5.5 5 0 0 1 11 0z";
const PEOPLE = "M8.5 5a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0zM1.5 14a4.5 4.5 0 0 1 9 0z" +
  "M10.5 2.6a2.5 2.5 0 0 1 0 4.8M12 10a4.5 4.5 0 0 1 2.5 4H13";

// The first word of the address -> the title of its view, how it is shown, and one of its objects.
// `icon`: lines in a square of 16. On a phone, the views with `isMinor` are in a menu. Those with `isHidden` have no link.
const VIEWS = {
  instances: { title: "Instances", show: showInstances, one: showInstance,
    icon: "M1.5 2.5h13v8.5h-13zM5.5 14h5M8 11v3" },
  groups: { title: "Groups", show: showGroups, one: showGroup, isMinor: true,
    icon: "M1.5 1.5h5.5v5.5H1.5zM9 1.5h5.5v5.5H9zM1.5 9h5.5v5.5H1.5zM9 9h5.5v5.5H9z" },
  snapshots: { title: "Snapshots", show: showSnapshots,
    icon: "M1.5 4.5h3l1-2h5l1 2h3v9h-13zM10.5 8.8a2.5 2.5 0 1 1-5 0 2.5 2.5 0 0 1 5 0z" },
  deleted: { title: "Deleted", show: showKeptDisks, isMinor: true,
    icon: "M2 4h12M6 4V1.5h4V4M3.5 4l.7 10.5h7.6L12.5 4" },
  images: { title: "Images", show: showImages, one: showArtifact,
    icon: "M8 1.5 14.5 5 8 8.5 1.5 5zM1.5 8 8 11.5 14.5 8M1.5 11 8 14.5l6.5-3.5" },
  networks: { title: "Networks", show: showNetworks, one: showNetwork, isMinor: true,
    icon: "M6 1.5h4v4H6zM1.5 10.5h4v4h-4zM10.5 10.5h4v4h-4zM8 5.5V8M3.5 10.5V8h9v2.5" },
  namespaces: { get title() { return session.isAdmin ? "Namespaces" : session.isParent ? "Class" : "Account"; },
    get show() { return session.managesOthers ? showNamespaces : showAccount; }, one: showNamespace,
    get icon() { return session.managesOthers ? PEOPLE : PERSON; } },
  account: { title: "Account", show: showAccount, isMinor: true, get isHidden() { return !session.isParent; }, icon: PERSON },
  events: { title: "Events", show: showEvents, one: showEvents, isMinor: true,
    icon: "M14.5 8a6.5 6.5 0 1 1-13 0 6.5 6.5 0 0 1 13 0zM8 4.5V8l2.5 1.8" },
  cluster: { title: "Status", show: showCluster, one: showNode, isMinor: true,
    icon: "M1 8.5h3l2-6 4 11 2-5h3" },
  client: { title: "Get sf", show: showClient, isMinor: true,
    icon: "M1.5 2.5h13v11h-13zM4.5 6l2.5 2-2.5 2M8.5 10.5h3" },
};

const main = document.getElementById("main");
const nav = document.querySelector("nav");
const who = document.querySelector(".who");
let live = null;

function route() {
  const reply = takeReply();
  const invitation = readInvitation(location.hash);
  leaveView(session.open && !invitation);
  if (location.hash.startsWith("#/login")) history.replaceState(null, "", location.pathname);
  if (reply || invitation || !session.open || location.hash === CLI_VIEW) return askToLogIn({ invitation, reply });
  const [name, ...rest] = location.hash.replace(/^#\/?/, "").split("/").map(decoded);
  const view = Object.hasOwn(VIEWS, name) && VIEWS[name];
  if (!view || (rest.length > 0 && !view.one)) {
    const home = session.isAdmin ? "#/cluster" : session.isParent ? "#/namespaces" : "#/instances";
    location.replace(name === "artifacts" ? location.hash.replace("artifacts", "images") : home);
    return null;
  }
  learnRole().then((hasChanged) => hasChanged && route());
  live = new Live();
  frame(name);
  const place = h("div", { class: "view" });
  const object = JSON.stringify([name, rest[0]]);
  const isOtherTab = main.querySelector(".tabs") && main.firstChild.dataset.key === object;
  if (isOtherTab) main.lastChild.replaceWith(place);
  else {
    // Views of one object rename the heading when they know what it is called.
    main.replaceChildren(h("div", { class: "title", key: object }, rest.length > 0 && h("p", { class: "up" }, link(view.title, name)),
      h("h1", null, view.title), h("span", { "aria-live": "polite" }), h("div", { class: "actions" })), place);
    main.focus({ preventScroll: true });
    scrollTo(0, 0);
  }
  const [heading, beside, actions] = [...main.firstChild.children].slice(-3);
  document.title = `${heading.textContent} - Shaken Fist`;
  const tools = { live, say, rename, offer, act, changed, go };
  (rest.length > 0 ? view.one : view.show)(place, tools, ...rest);
  if (isOtherTab) place.querySelector(".tabs [aria-current]")?.focus();
  return null;

  /** Does `what`, and says `done`. */
  async function act(what, done) {
    await what().finally(() => tools.live.refresh());
    say(done);
  }

  /** Says what has changed, and shows it. */
  function changed(text, control) {
    say(text, false, control);
    tools.live.refresh();
  }

  /** Leads to the result of a dialog, unless the user has turned to something else while it was pending. */
  function go(...segments) {
    if (!tools.live.isOver && !document.querySelector("dialog[open]")) location.hash = `#${path(...segments)}`;
  }

  function rename(text, state) {
    morph(heading, text);
    morph(beside, state);
    document.title = `${heading.textContent} - Shaken Fist`;
  }

  /** Sets the buttons beside the heading. */
  function offer(...buttons) {
    morph(actions, buttons);
  }
}

function leaveView(isSameUser) {
  live?.end();
  closeDialogs(isSameUser);
  document.querySelector("#said p:has(button)")?.remove();
  // A warning about a new object must outlast the step to its view. Its source is a path, and it expires by itself.
  for (const source of notes.keys()) if (typeof source !== "string" || !session.open) notes.delete(source);
  note();
}

function frame(current) {
  nav.hidden = who.hidden = false;
  const views = Object.entries(VIEWS).filter(([, { isHidden }]) => !isHidden);
  const entry = ([name, view]) => h("a", { href: `#/${name}`, "aria-current": name === current && "page" }, icon(view.icon), view.title);
  morph(nav, h("ul", null, views.map((one) => h("li", { class: one[1].isMinor && "minor" }, entry(one))),
    h("li", { class: "overflow" }, h("details", { class: "menu" }, h("summary", { "aria-label": "More views" }, icon(DOTS), "More"),
      h("div", null, views.filter(([, { isMinor }]) => isMinor).map(entry))))));
  morph(who, h("span", null, session.namespace, !session.mayChange && " (read-only)"), button("Log out", leave, { class: "quiet" }));
}

function leave() {
  const { isPerson, logoutUrl } = session;
  logOut();
  askToLogIn({ why: isPerson && !logoutUrl ? STILL_AT_PROVIDER : "" });
  if (logoutUrl) location.assign(logoutUrl);
}

function askToLogIn(options) {
  leaveView(false);
  nav.hidden = who.hidden = true;
  if (options.reply) finishLogIn(main, options.reply, route, (why) => askToLogIn({ why }));
  else if (location.hash === CLI_VIEW) showCliStart(main, options.why);
  else showLogIn(main, route, options);
}

// ---- what is said at the edges ------------------------------------------------------------------

const notes = new Map();

/** How things stand, by who notes it, for as long as they do. */
function note(source, text) {
  if (text) notes.set(source, text);
  else notes.delete(source);
  morph(document.getElementById("banner"), [...new Set(notes.values())].map((one) => h("p", null, one)));
}

reports.onNote = note;
reports.onLost = (why) => askToLogIn({ why });
onLogOutElsewhere(route);
addEventListener("hashchange", route);
// The address belongs to the views.
document.querySelector(".skip").addEventListener("click", (event) => {
  event.preventDefault();
  main.focus();
});
route();
