// SPDX-License-Identifier: Apache-2.0
// The serial console or the screen of one instance, in the whole window.

import { isBooting } from "./access.js";
import { hasReadyAgent } from "./agent.js";
import { call, get, getAll, openStream, path } from "./api.js";
import { action } from "./controls.js";
import { ask } from "./dialog.js";
import { badge, button, copyable, field, h, morph } from "./dom.js";
import { makeKeys } from "./keys.js";
import { fullName } from "./list.js";
import { askNewPassword } from "./password.js";
import { powerButton, stopNotice } from "./power.js";
import { loadScreen } from "./screen.js";
import { recall, remember, session } from "./session.js";
import { loadTerminal } from "./terminal.js";

const LOADERS = { console: loadTerminal, screen: loadScreen };
const REGULAR_END = 1000; // a code of WebSocket
const BROKEN = 1006; // another one: the node has said nothing
const RETRY_PAUSE = 2000; // milliseconds, like the next four
const BOOT_PERIOD = 3000;
const STOP_TIME_PERIOD = 15000;
const LONGEST_OUTAGE = 300000;
const STEADY = 10000; // A connection that ends sooner is part of the same outage.
// Browsers do not show the node's reason if it refuses a WebSocket.
const REFUSED = "The node refused the connection";

/** The login is at hand while it is typed. The prompt may have scrolled away during the boot. */
function showHelp(place, instance, kind) {
  const { uuid, login } = instance;
  const password = session.passwords.get(uuid)?.text;
  morph(place, login?.user && h("span", null, "User ", h("code", null, login.user)),
    password && h("span", null, "Password ", copyable(password, "the password")),
    !password && hasReadyAgent(instance) &&
      action("New password", () => askNewPassword(instance, { changed: () => showHelp(place, instance, kind) }), { class: "link" }),
    kind === "console" &&
      h("span", { class: "none" }, "Press Enter if you see no prompt. In a shell, Fit tells the guest the size of this window."));
}

const nameInUrl = ({ namespace, name }) => `${namespace}/${name}`;

/** Returns the instance `ref`, or the one that has replaced it. The node soon forgets a replaced one, and then only `name` is left. */
async function findCurrent(ref, name) {
  const found = await get(path("instances", ref)).catch((error) => {
    if (error.status !== 404 || !name) throw error;
    return { error };
  });
  if (!found.error && !["deleting", "deleted"].includes(found.status)) return found;
  const wanted = found.error ? name : nameInUrl(found);
  const successor = (await getAll("/instances")).find((one) => one.replaces && one.status !== "deleting" && nameInUrl(one) === wanted);
  if (!successor && found.error) throw found.error;
  return successor ?? found;
}

/** The view of `kind`: "console" or "screen". Its URL gets the instance's `name`, so that a bookmark outlasts a rebuild. */
export function showStream(place, tools, ref, kind, name) {
  const { live, rename } = tools;
  const state = h("div", { class: "connection", role: "status" });
  const surface = h("div", { class: "surface", role: "application", "aria-label": `The ${kind}. Press Ctrl+Alt+Home to leave it.` });
  const input = [button("Paste", paste), kind === "screen" ? button("Ctrl-Alt-Del", () => use("pressCtrlAltDel")) : button("Fit", fit)];
  const keys = makeKeys((code) => use("press", code), () => use("focus"));
  let connection = {}; // the present one: its stream, and its view, which is a terminal or a screen
  const help = h("p", { class: "help" });
  const stopTime = h("div");
  let latest = null; // the instance

  morph(place, state, h("p", { class: "actions", role: "group", "aria-label": "Actions" },
    button("Reconnect", () => connect()), input, document.fullscreenEnabled && button("Full screen", toggleFullScreen),
    button("Close", () => { location.hash = `#${path("instances", ref)}`; })),
  h("div", { class: "above" }, stopTime, help, kind === "console" && keys.row), surface);
  surface.addEventListener("keydown", leave, true);
  live.atEnd(() => {
    replace({});
    if (document.fullscreenElement) document.exitFullscreen();
  });
  rename(kind);
  connect();
  live.watch(followBoot, showLogin, undefined, BOOT_PERIOD);
  live.watch(() => get(path("instances", ref)).catch(() => null), showStopTime, undefined, STOP_TIME_PERIOD);

  /** After a click on its button, the keyboard belongs to the guest again. */
  function showStopTime(instance) {
    if (!instance) return;
    morph(stopTime, stopNotice(instance, tools, { class: "help", onclick: () => use("focus") }),
      instance.status === "off" && h("p", { class: "help" }, "This instance is off. Start it, and then reconnect.",
        powerButton(instance, tools)));
  }

  function showLogin(instance) {
    latest = instance ?? latest;
    if (instance) showHelp(help, instance, kind);
  }

  /** The login user and the agent appear during the boot. The state of the connection already shows any error. */
  function followBoot() {
    const isIncomplete = latest && (isBooting(latest) || (latest.login?.from_agent && !hasReadyAgent(latest)));
    return isIncomplete && connection.stream?.readyState === WebSocket.OPEN ? get(path("instances", ref)).catch(() => null) : null;
  }

  // A connection of this page that is still open may be taken over without a question.
  function connect(take = connection.stream?.readyState === WebSocket.OPEN) {
    replace({});
    tell("connecting");
    return attempt(take);
  }

  /** During an `outage`, the last view stays until the node gives a ticket. */
  async function attempt(take, outage) {
    let present = connection;
    try {
      const [open, instance] = await Promise.all([LOADERS[kind](), findCurrent(ref, name)]);
      if (connection !== present) return;
      [ref, name] = [instance.uuid, nameInUrl(instance)];
      history.replaceState(history.state, "", `#${path("instances", ref, kind, name)}`);
      rename(`${fullName(instance)}: ${kind}`);
      showLogin(instance);
      const ticket = await call("POST", path("instances", ref, "ticket"), { to: kind, take });
      if (connection !== present) return;
      present = replace({ stream: openStream(ticket.path), sizeItem: `shakenfist.console.${instance.uuid}` });
      present.view = open(surface, present.stream, { size: recall(present.sizeItem), modify: keys.modify });
      follow(present.stream, outage);
    } catch (error) {
      if (connection !== present) return;
      if (outage && (error.status === 0 || error.status >= 500)) retry(outage);
      // The node may not have noticed yet that this page's last connection is broken.
      else if (outage?.code === BROKEN && error.field === "take") retry(outage, true);
      // Somebody else uses the console. The rest of that message is for the command line.
      else if (error.field === "take") tell("disconnected", outage?.why ?? error.message.split(";")[0], true);
      else tell("disconnected", error.message);
    }
  }

  function follow(stream, outage) {
    let openedAt = null;
    stream.addEventListener("open", () => {
      openedAt = Date.now();
      tell("connected");
      use("focus");
    });
    stream.addEventListener("close", ({ code, reason }) => {
      if (connection.stream !== stream) return;
      live.refresh(); // The instance may have been stopped.
      if (code === REGULAR_END) return tell("disconnected", reason || "The instance closed the connection");
      if (!openedAt) return outage ? retry(outage) : tell("disconnected", REFUSED);
      const since = outage && Date.now() - openedAt < STEADY ? outage.since : Date.now();
      retry({ since, code, why: reason || "The connection was lost" });
    });
  }

  /** The page never takes a console from somebody else by itself. */
  function retry(outage, inUse = false) {
    if (Date.now() - outage.since > LONGEST_OUTAGE) return tell("disconnected", outage.why, inUse);
    tell("connecting", outage.why, inUse);
    connection.timer = setTimeout(() => attempt(false, outage), RETRY_PAUSE);
  }

  function replace(next) {
    clearTimeout(connection.timer);
    connection.view?.close();
    connection.stream?.close();
    surface.replaceChildren();
    connection = next;
    return next;
  }

  /** Calls a function of the view, which then has the keyboard. */
  function use(method, ...values) {
    connection.view?.[method](...values);
    connection.view?.focus();
  }

  function tell(what, why = "", inUse = false) {
    morph(state, badge(what), why && h("span", { class: "why" }, why),
      inUse && button("Take over", () => connect(true), { class: "quiet" }));
    for (const one of input) one.hidden = what !== "connected";
  }

  async function paste() {
    // Browsers give pages by plain HTTP no clipboard, and users may refuse it.
    let text = await navigator.clipboard?.readText().catch(() => "");
    if (!text) {
      await ask("Paste", field("Text", "text", { tag: "textarea", rows: 8, required: true, autofocus: true, spellcheck: "false" },
        kind === "screen" && "The text is typed using a US keyboard layout"), "Paste", ({ elements }) => { text = elements.text.value; });
    }
    if (text) use("paste", text);
  }

  async function fit() {
    const advice = h("p", null, "This types an ", h("code", null, "stty"), " command that tells the guest the size of this window. ",
      "The guest must be at a shell prompt. Repeat this whenever long lines wrap incorrectly.");
    await ask("Fit the console to the window", advice, "Type it", () => remember(connection.sizeItem, connection.view.fit()));
    use("focus");
  }

  async function toggleFullScreen() {
    if (document.fullscreenElement) {
      await document.exitFullscreen();
    } else {
      await document.documentElement.requestFullscreen();
      // Then the guest also gets Esc and Alt+Tab. Only Chromium can do this, and only for pages by HTTPS.
      await navigator.keyboard?.lock?.();
    }
    use("focus");
  }

  /** A way out for the keyboard: everything else goes to the guest. */
  function leave(event) {
    if (!event.ctrlKey || !event.altKey || event.code !== "Home") return;
    event.preventDefault();
    event.stopPropagation();
    place.querySelector("button").focus();
    dispatchEvent(new Event("blur")); // Then noVNC releases Ctrl and Alt in the guest.
  }
}
